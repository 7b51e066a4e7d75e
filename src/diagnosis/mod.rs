//! What is wrong with a cluster, why, and what to do: the diagnosis that all commands share.
//!
//! Only causes are problems. Their consequences are counted under them.

mod backup;
mod damage;
mod disks;
#[cfg(test)]
mod schema;
mod situation;

pub use backup::Backup;
pub use disks::{first_problem, judge_disks, look};
pub use situation::Situation;

use crate::audit::Audit;
use crate::ids::{Offset, Timestamp};
use crate::image::Image;
use crate::log::{FileKind, Log};
use crate::problem::{Code, Consequence, ConsequenceKind, Fix, Lost, Problem, Problems, Severity};
use crate::source::RecordRef;
use crate::text::{Thousands, counted};
use crate::verify::{Does, hindrances};
use serde::{Serialize, Serializer};
use std::cmp::Reverse;
use std::path::Path;

/// The health of a cluster, according to one copy of its metadata.
#[derive(Clone, Debug, PartialEq)]
pub struct Diagnosis {
    /// Whether it ran, was stopped, or never started.
    pub situation: Situation,
    /// What is wrong: what stops a node first, then errors, then warnings.
    pub problems: Vec<Cause>,
    /// How many problems need no action.
    pub infos: u64,
    /// Whether all checks ran, so that the absence of problems means a healthy cluster.
    pub is_complete: bool,
    /// Whether the state before a shutdown is unknown.
    pub is_unknown: bool,
    /// Replaces "Nothing is wrong" when that would overstate it, although no action is needed.
    pub caveat: Option<String>,
}

impl Diagnosis {
    pub fn of(audit: &Audit) -> Self {
        let all = judged(audit);
        let needs_action = |problem: &&Problem| problem.severity > Severity::Info;
        let raised = all
            .iter()
            .filter(needs_action)
            .count()
            .saturating_sub(audit.problems().into_iter().filter(needs_action).count());
        let mut problems = Cause::group(all);
        for cause in &mut problems {
            let code = cause.problem.code;
            let all = audit.read.counts().filter(|(other, ..)| *other == code).map(|(.., count)| count);
            let kept = audit.read.kept().iter().filter(|problem| problem.code == code).count() as u64;
            let uncounted = all.fold(0, u64::saturating_add).saturating_sub(kept);
            cause.more = cause.more.saturating_add(uncounted);
        }
        // A file damaged by a bad archive may be fine on the node.
        let is_archive = |problem: &Problem| problem.code == Code::BadArchive;
        let files: Vec<_> =
            audit.read.kept().iter().filter(|problem| is_archive(problem)).map(|p| &p.place.file).collect();
        problems.retain(|cause| is_archive(&cause.problem) || !files.contains(&&cause.problem.place.file));
        problems.sort_by_key(|cause| !is_archive(&cause.problem));
        let offline = audit.judged().image().topics().sums().offline as u64;
        problems.iter_mut().for_each(|cause| cause.offline = offline);
        Self {
            situation: Situation::of(audit),
            problems,
            infos: audit.count(Severity::Info).saturating_sub(raised as u64),
            caveat: caveat(audit),
            is_complete: audit.is_ruled,
            is_unknown: audit.shutdown.as_ref().is_some_and(|(_, before)| {
                let brokers = before.image().cluster().brokers();
                !brokers.is_empty() && brokers.values().all(|broker| broker.fenced)
            }),
        }
    }

    /// The first line of an answer.
    pub fn headline(&self) -> String {
        let situation = self.situation.words();
        match self.problems.first() {
            None if self.is_unknown => {
                format!("{situation} These files do not show the state before that.")
            }
            None if !self.is_complete
                || matches!(self.situation, Situation::NeverStarted | Situation::AwaitingLeader) =>
            {
                situation
            }
            None => format!("{situation} {}", self.caveat.as_deref().unwrap_or("Nothing is wrong.")),
            Some(_) => self.first().unwrap_or(situation),
        }
    }

    /// The first problem as a sentence. A rule problem is preceded by the shutdown, if the cluster has stopped since.
    pub fn first(&self) -> Option<String> {
        let first = self.problems.first()?;
        let is_of_state = first.problem.evidence.is_some();
        Some(match self.situation {
            Situation::Stopped { .. } if is_of_state => format!("{} {}", self.situation.words(), first.sentence()),
            _ => first.sentence(),
        })
    }

    /// The highest severity among the problems.
    pub fn worst(&self) -> Option<Severity> {
        self.problems.iter().map(|cause| cause.problem.severity).max()
    }
}

/// A diagnosis in JSON.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Told<'a> {
    #[serde(flatten)]
    situation: &'a Situation,
    /// The first line of the text.
    headline: String,
    /// What is wrong, once for each cause: what stops a node first, then errors, then warnings.
    problems: &'a [Cause],
}

impl Serialize for Diagnosis {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        Told { situation: &self.situation, headline: self.headline(), problems: &self.problems }.serialize(to)
    }
}

/// Reports a cause that several copies share only for the first. Removes and returns the causes in `repaired`
/// directories, for which the comparison of the copies has one plan.
pub fn merge_copies<'a>(copies: impl Iterator<Item = &'a mut Diagnosis>, repaired: &[&Path]) -> Vec<Cause> {
    let is_same = |one: &Problem, other: &Problem| {
        (one.code, one.severity, &one.summary) == (other.code, other.severity, &other.summary)
            && one.fixes.iter().map(|step| step.when).eq(other.fixes.iter().map(|step| step.when))
    };
    let (mut covered, mut seen) = (Vec::new(), Vec::<&mut Cause>::new());
    for Diagnosis { problems, .. } in copies {
        covered.extend(problems.extract_if(.., |cause| is_repaired(&cause.problem, repaired)));
        problems.retain(|Cause { problem, also, .. }| {
            let first = seen.iter_mut().find(|first| is_same(&first.problem, problem) && first.also.starts_with(also));
            let (Some(first), Some(file)) = (first, &problem.place.file) else { return true };
            if first.problem.place != problem.place {
                first.also.push(format!("the same in {}", file.display()));
            }
            false
        });
        seen.extend(problems);
    }
    covered
}

/// Refers to the plan that repairs `folder`. Steps that are right for a copy alone can lose what only that copy has.
pub fn defer_to_plan(problem: &mut Problem, folder: &Path) {
    if is_repaired(problem, &[folder]) {
        let what = "Start no node yet. Follow the steps of `kraftlens compare` for these copies.".to_owned();
        problem.fixes = vec![Fix::new(what)];
    }
}

/// Whether a problem goes away when the logs or identities of these directories are repaired.
fn is_repaired(problem: &Problem, repaired: &[&Path]) -> bool {
    let file = problem.place.file.as_ref().filter(|file| repaired.iter().any(|dir| file.starts_with(dir)));
    let is_damage = problem.evidence.is_none() && problem.severity == Severity::Error;
    file.is_some_and(|file| {
        is_damage && file.extension().is_some_and(|end| end == "log") || problem.code == Code::IdentityMismatch
    })
}

fn caveat(audit: &Audit) -> Option<String> {
    let log = audit.shown().image().log();
    let has = |code| audit.read.counts().any(|(other, ..)| other == code);
    let offline = audit.judged().image().topics().sums().offline as u64;
    Some(if has(Code::DraftVersion) {
        "Only a development build can start on this log: controllers up to Kafka 4.4 stop.".to_owned()
    } else if has(Code::UnsupportedLevel)
        && audit.shown().problems().counts().any(|(code, ..)| code == Code::UnsupportedLevel)
    {
        "Kafka 4.x cannot start on this log until a snapshot covers its old metadata.version.".to_owned()
    } else if offline > 0 {
        format!("{} waiting for a broker.", counted(Thousands(offline), "partition was", "partitions were"))
    } else if has(Code::AbsentDirectory) {
        "Part of this broker's data is not here, and was not checked.".to_owned()
    } else if log.folder().is_some_and(|folder| folder != log.path()) && log.side_files().meta_properties.is_none() {
        "Nothing is wrong with the log, but a node cannot start without meta.properties, which is not here.".to_owned()
    } else {
        return None;
    })
}

/// All problems of an audit, ranked by their effect on the next start, with the steps that are safe here.
pub fn judged(audit: &Audit) -> Vec<Problem> {
    let state = audit.shown();
    let mut all = at_start(audit.problems().into_iter().cloned().collect(), state.image().log(), state.problems());
    loads_part(&mut all, audit);
    damage::complete(&mut all, state.image());
    // Nothing in the state can be fixed before there is a leader.
    let blocks = |problem: &Problem| crate::audit::means_no_leader(problem.code);
    if all.iter().any(blocks) {
        all.sort_by_key(|p| {
            !(blocks(p) && p.because.is_none() || p.severity == Severity::Error && crate::audit::is_of_copy(p))
        });
        all.iter_mut().for_each(wait_for_leader);
    }
    all
}

/// Like `judged`, for the problems that `verify` found in the files of an image.
pub fn judge_files(problems: &Problems, image: &Image) -> Vec<Problem> {
    let mut all = problems.kept().to_vec();
    all.sort_by_key(|problem| Reverse(problem.severity));
    let mut all = at_start(all, image.log(), problems);
    damage::complete(&mut all, image);
    all
}

/// Marks the steps that use Kafka's admin tools, which time out while there is no leader.
pub fn wait_for_leader(problem: &mut Problem) {
    for step in problem.fixes.iter_mut().filter(|fix| fix.command.as_ref().is_some_and(|command| command.needs_leader))
    {
        step.when.get_or_insert(Fix::ELECTED);
    }
}

/// Describes what a node misses when it starts from an incomplete snapshot, and attributes the missing records to that
/// snapshot.
fn loads_part(all: &mut [Problem], audit: &Audit) {
    let Some(part) = all.iter().position(|problem| problem.code == Code::NoFooter && problem.kafka.is_some()) else {
        return;
    };
    let place = all.get(part).map(|part| part.place.clone());
    for problem in all.iter_mut().filter(|problem| problem.code == Code::StateBeforeUnknown) {
        problem.because = place.clone().map(|place| (place, "the snapshot that has them is incomplete".to_owned()));
    }
    let used = audit.state.image().log().checkpoint().and_then(|file| file.path().file_name());
    if let (Some(part), Some((loaded, topics)), Some(used)) = (all.get_mut(part), audit.loads, used) {
        let kafka = part.kafka.take().unwrap_or_default();
        part.kafka = Some(format!("{kafka}: {loaded} of {topics} topics"));
        if part.fixes.is_empty() {
            let name = part.place.file.as_deref().and_then(Path::file_name).unwrap_or_default().display();
            let used = used.display();
            let what = format!(
                "move {name} and all *.log files out of the directory: Kafka then starts from {used}, which has all \
                 {topics} topics, and later changes are lost"
            );
            part.fixes.push(Fix::new(what).when(Fix::ALONE));
        }
    }
}

/// Moves problems that hinder a start to the front, makes them errors, and adds what Kafka does.
fn at_start(mut all: Vec<Problem>, log: &Log, found: &Problems) -> Vec<Problem> {
    let mut first: Vec<Problem> = Vec::new();
    for step in hindrances(log, found) {
        let here =
            all.iter().enumerate().filter(|(_, problem)| problem.place == step.place && problem.evidence.is_none());
        let worst = here.max_by_key(|(at, problem)| (problem.code.severity(), Reverse(*at))).map(|(at, _)| at);
        // A record that is applied twice has no problem of its own.
        let reapplied = || {
            all.iter().position(|problem| step.does == Does::StopsAtRecord && problem.code == Code::SnapshotInsideBatch)
        };
        let Some(at) = worst.or_else(reapplied) else { continue };
        let mut problem = all.remove(at);
        problem.severity = Severity::Error;
        problem.kafka = Some(step.words.clone());
        problem.lost = problem.lost.take().or_else(|| step.lost.clone());
        // Damage that spans several batches hides the rest of the segment, which then looks like a missing end.
        if matches!(problem.code, Code::CrcMismatch | Code::NotABatch) {
            let last = |lost: &Option<Lost>| Some(lost.as_ref()?.offsets?.1);
            let is_hidden = |other: &&mut Problem| match other.code {
                Code::NotABatch => other.place.file == problem.place.file,
                Code::MissingEnd => last(&other.lost).is_some_and(|end| Some(end) <= last(&step.lost)),
                _ => false,
            };
            for other in all.iter_mut().filter(is_hidden) {
                other.because = Some((problem.place.clone(), problem.summary.clone()));
            }
        }
        first.push(problem);
    }
    first.extend(all);
    first
}

/// A problem, grouped with similar problems and its consequences.
#[derive(Clone, Debug, PartialEq)]
pub struct Cause {
    pub problem: Problem,
    /// Summaries of the first few grouped problems.
    pub also: Vec<String>,
    /// How many more there are.
    pub more: u64,
    /// How many partitions are offline for any reason; 0 if not counted.
    pub offline: u64,
}

impl Cause {
    /// Groups problems by cause, leaving out those that need no action.
    pub fn group(all: Vec<Problem>) -> Vec<Self> {
        /// Enough to see what they have in common.
        const NAMED: usize = 2;
        let mut causes: Vec<Self> = Vec::new();
        for problem in all.into_iter().filter(|problem| problem.severity > Severity::Info) {
            match causes.iter_mut().find(|cause| cause.explains(&problem)) {
                Some(cause) if cause.problem.code == Code::MissingEnd && problem.code == Code::CutBatch => {}
                Some(cause) if problem.code == Code::OrphanDirectory && problem.because.is_some() => {
                    cause.count_stray()
                }
                Some(cause) if cause.also.len() < NAMED && !cause.also.contains(&problem.summary) => {
                    cause.also.push(cause.other(problem))
                }
                Some(cause) => cause.more = cause.more.saturating_add(1),
                None => causes.push(Self { problem, also: Vec::new(), more: 0, offline: 0 }),
            }
        }
        causes
    }

    /// Describes a grouped problem: its summary, or its location if the summary is the same.
    fn other(&self, problem: Problem) -> String {
        if self.problem.summary != problem.summary {
            return problem.summary;
        }
        let file = problem.place.file.as_deref();
        // Two log directories may contain directories with the same name.
        let above = file.and_then(|file| file.parent()?.parent());
        let name = file.map(|file| above.and_then(|above| file.strip_prefix(above).ok()).unwrap_or(file));
        match (problem.place.offset, name) {
            (Some(offset), _) => format!("the same at offset {offset}"),
            (None, Some(name)) => format!("the same in {}", name.display()),
            (None, None) => problem.summary,
        }
    }

    /// Counts a partition directory whose topic is only in the missing records.
    fn count_stray(&mut self) {
        let kind = ConsequenceKind::Strayed;
        match self.problem.consequences.iter_mut().find(|follows| follows.kind == kind) {
            Some(strays) => strays.partitions = strays.partitions.saturating_add(1),
            None => self.problem.consequences.push(Consequence { kind, partitions: 1, first: None }),
        }
    }

    fn explains(&self, other: &Problem) -> bool {
        let own = &self.problem;
        // A rule already reports all its objects in one problem.
        let is_read = own.evidence.is_none() && other.evidence.is_none();
        // The fix for one small file may lose data if applied to another.
        let is_kind = own.code == other.code && (own.code != Code::BadSideFile || own.fixes == other.fixes);
        let is_file = own.place.file.as_ref().filter(|file| {
            own.place.file == other.place.file && {
                let name = file.file_name().unwrap_or_default().to_string_lossy();
                own.place == other.place || FileKind::of_name(&name).is_some_and(FileKind::is_checkpoint)
            }
        });
        let follows = other.because.as_ref().is_some_and(|(place, _)| *place == own.place);
        let is_same_cut = own.code == Code::MissingEnd && matches!(other.code, Code::CutBatch | Code::ZeroTail)
            || (own.code, own.severity, other.code) == (Code::ZeroTail, Severity::Error, Code::MissingEnd);
        let lacks_history = own.code == Code::HistoryMissing && other.kafka.is_none();
        let is_early_elr = own.code == Code::ELR_WITHOUT_FEATURE && own.place == other.place;
        follows || is_early_elr || is_read && (is_kind || lacks_history || is_same_cut || is_file.is_some())
    }

    /// The summary as a sentence, plus the number of offline partitions if it causes any.
    pub fn short(&self) -> String {
        let mut words = sentence(&self.problem.summary);
        if let Some(offline) = self.problem.consequence(ConsequenceKind::Offline) {
            let all = self.offline.max(offline.partitions);
            let count = counted(Thousands(all), "partition is", "partitions are");
            let more = match &offline.first {
                Some(name) if all == 1 => format!(": {name}"),
                _ => String::new(),
            };
            words.push_str(&format!(" {count} offline{more}."));
        }
        words
    }

    /// Like `short`, followed by what Kafka does.
    pub fn sentence(&self) -> String {
        let mut words = self.short();
        if let Some(kafka) = &self.problem.kafka {
            words.push_str(&format!(" {}", of_kafka(kafka)));
        }
        words
    }
}

impl Serialize for Cause {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.problem.serialize(to)
    }
}

/// A record, and when it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PointInTime {
    pub offset: Offset,
    pub time: Timestamp,
}

impl PointInTime {
    /// Returns `None` if the record is not in the log.
    pub fn of(log: &Log, record: RecordRef) -> Option<Self> {
        let origin = log.origin(record)?;
        Some(Self { offset: origin.offset, time: origin.time })
    }
}

/// Turns a description of Kafka's behavior into a sentence, prepending "Kafka" unless it has its own subject.
fn of_kafka(words: &str) -> String {
    const SUBJECTS: [&str; 6] = ["a", "an", "the", "no", "controllers", "up"];
    if let Some(rest) = words.strip_prefix("its ") {
        return sentence(&format!("Kafka's {rest}"));
    }
    let first = words.split(' ').next().unwrap_or_default();
    match SUBJECTS.contains(&first) {
        true => sentence(words),
        false => sentence(&format!("Kafka {words}")),
    }
}

/// Capitalizes the text and adds a full stop if needed.
pub fn sentence(words: &str) -> String {
    let end = if words.ends_with(['.', '?', '!']) { "" } else { "." };
    capital(words) + end
}

/// Capitalizes the first word, unless it looks like a name (contains `-` or `.`).
pub fn capital(words: &str) -> String {
    let mut rest = words.chars();
    match rest.next() {
        Some(first)
            if first.is_lowercase() && !words.split(' ').next().is_some_and(|word| word.contains(['-', '.', '+'])) =>
        {
            first.to_uppercase().chain(rest).collect()
        }
        _ => words.to_owned(),
    }
}
