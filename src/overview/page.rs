//! The screen that fits 15 lines: the answer, why, what to do, and whose copy this is.

use super::comparison::Answer;
use super::copies::{Copy, Kin, reach};
use super::report::{Report, below};
use crate::diagnosis::{Cause, Situation, capital, sentence};
use crate::ids::Offset;
use crate::page::{Page, Row, Tone, about, consequences, steps};
use crate::problem::Severity;
use crate::text::{Thousands, counted, listed, shell_word};
use crate::tree::level_name;
use std::cmp::Reverse;
use std::path::Path;

/// What the page shows besides the copies, and how long it may be.
#[derive(Default)]
pub(crate) struct Extras<'a> {
    /// Warnings about incomplete states, which come first.
    pub(crate) warnings: &'a [String],
    /// How the clusters are related.
    pub(crate) notes: &'a [String],
    pub(crate) unread: &'a [String],
    /// The line limit, before wrapping.
    pub(crate) lines: usize,
}

/// Keeps `most` rows, the last of which counts the others.
fn shorten(rows: &mut Vec<Row>, most: usize) {
    if rows.len() > most {
        let more = rows.split_off(most.saturating_sub(1)).len();
        rows.push(Row::new("", format!("and {more} more: --all shows them")));
    }
}

/// A highlighted row.
fn noted(label: &str, words: impl Into<String>) -> Row {
    Row::new(label, words).toned(Tone::Notice)
}

/// The page for all copies below a path, grouped by cluster.
pub(crate) fn page(path: &Path, copies: &[Copy<'_>], all: &[Kin], extras: &Extras<'_>) -> Page {
    let Extras { warnings, notes, unread, mut lines } = *extras;
    let mut page = Page::default();
    if let Some((first, rest)) = warnings.split_first() {
        page.line(first, Tone::Bad);
        page.line(rest.join(" "), None);
        lines = lines.saturating_sub(2);
    }
    let clusters = copies.chunk_by(|_, next| matches!(next, Copy::Other(..))).zip(all);
    let clusters = clusters.filter_map(|(copies, kin)| Cluster::of(path, copies, kin.compared.as_ref()));
    let mut clusters: Vec<Cluster<'_>> = clusters.collect();
    let mut rows: Vec<Row> = unread.iter().map(|one| noted("not read", one)).collect();
    shorten(&mut rows, lines / 4);
    if let [cluster] = clusters.as_slice() {
        cluster.print(rows, lines, &mut page);
    } else {
        clusters.sort_by_key(|cluster| Reverse(cluster.severity()));
        let (words, tone) = of_several(&clusters, notes.is_empty());
        page.line(words, tone);
        page.gap();
        let mut notes: Vec<Row> = notes.iter().map(|note| noted("note", note)).collect();
        shorten(&mut notes, lines / 4);
        rows.extend(clusters.iter().map(Cluster::row));
        shorten(&mut rows, lines.saturating_sub(2).saturating_sub(notes.len()));
        rows.extend(notes);
        page.rows(rows);
    }
    page
}

/// The answer on several clusters, the worst first.
fn of_several(clusters: &[Cluster<'_>], is_calm: bool) -> (String, Option<Tone>) {
    let count = counted(clusters.len(), "cluster", "clusters");
    let bad = clusters.iter().filter(|cluster| cluster.severity() > Some(Severity::Info)).count();
    let Some(worst) = clusters.first().filter(|_| bad > 0) else {
        let is_checked = clusters.iter().flat_map(|cluster| cluster.copies).all(|copy| copy.report().audited);
        let words = match (is_checked, is_calm) {
            (true, true) => "Nothing is wrong with any of them.",
            (true, false) => "None has a problem on its own.",
            (false, _) => "No damage was found.",
        };
        return (format!("{count} are here. {words}"), Some(Tone::Heading));
    };
    let have = if bad == 1 { "has a problem:" } else { "have problems; the worst is" };
    let name = name(worst.path, worst.furthest);
    let what = match worst.at_odds() {
        Some(bad) => bad.headline.clone(),
        None => worst.chief.diagnosis.problems.first().map_or_else(String::new, Cause::short),
    };
    (format!("{bad} of {count} {have} {name}. {what}"), worst.tone())
}

/// The copies of one cluster.
struct Cluster<'a> {
    path: &'a Path,
    /// The furthest first.
    copies: &'a [Copy<'a>],
    furthest: &'a Report,
    /// The one with the worst problem, the furthest where none has any.
    chief: &'a Report,
    compared: Option<&'a Answer>,
}

impl<'a> Cluster<'a> {
    fn of(path: &'a Path, copies: &'a [Copy<'a>], compared: Option<&'a Answer>) -> Option<Self> {
        let furthest = copies.first()?.report();
        // A removed controller is not a problem for the other nodes.
        let is_off =
            |cause: &&Cause| copies.len() > 1 && cause.problem.code == crate::problem::Code::REMOVED_CONTROLLER;
        let worst = |report: &&Report| {
            let causes = report.diagnosis.problems.iter().filter(|cause| !is_off(cause));
            causes.map(|cause| cause.problem.severity).max()
        };
        let chief = copies.iter().map(Copy::report).rev().max_by_key(worst)?;
        Some(Self { path, copies, furthest, chief, compared })
    }

    /// The answer in a sentence.
    fn headline(&self, is_calm: bool) -> String {
        let diagnosis = &self.chief.diagnosis;
        if let Some(bad) = self.at_odds() {
            return bad.headline.clone();
        }
        match self.first() {
            Some(first) => first,
            None if matches!(diagnosis.situation, Situation::NeverStarted | Situation::AwaitingLeader)
                && self.furthest.quorum.leader.is_some() =>
            {
                "A leader was elected, but it has written nothing yet: there is no cluster state here.".to_owned()
            }
            None if is_calm && (self.copies.len() == 1 || diagnosis.caveat.is_some()) => diagnosis.headline(),
            None if is_calm && self.copies.iter().all(|copy| copy.report().audited) => {
                format!("{} No copy is damaged.", diagnosis.situation.words())
            }
            None => diagnosis.situation.words(),
        }
    }

    fn tone(&self) -> Option<Tone> {
        self.severity().and_then(Tone::of)
    }

    fn severity(&self) -> Option<Severity> {
        self.at_odds().and_then(|bad| bad.severity).or_else(|| self.chief.diagnosis.worst())
    }

    /// A disagreement between the copies, which outranks the problems of any one.
    fn at_odds(&self) -> Option<&Answer> {
        self.compared.filter(|compared| compared.is_bad())
    }

    /// The first problem of a copy, with its name where that is not the furthest one.
    fn first(&self) -> Option<String> {
        let first = self.chief.diagnosis.first()?;
        let is_furthest = std::ptr::eq(self.chief, self.furthest);
        Some(if is_furthest { first } else { format!("{}: {first}", name(self.path, self.chief)) })
    }

    /// Its row in a list of clusters.
    fn row(&self) -> Row {
        let notes = self.notes();
        let mut words = self.headline(notes.is_empty());
        let is_said = self.at_odds().is_some() || !self.chief.diagnosis.problems.is_empty();
        if let Some(note) = notes.first().filter(|_| !is_said) {
            words = format!("{words} {}", sentence(&format!("{}: {}", note.label, note.words)));
        }
        if let more @ 1.. = self.copies.len().saturating_sub(1) {
            words = format!("{words} ({})", counted(Thousands(more as u64), "more copy", "more copies"));
        }
        Row::new(name(self.path, self.furthest), words).toned(self.tone())
    }

    /// The page for a single cluster. Lines go to the steps first, then to the facts, other notes, the list of copies, and
    /// the evidence.
    fn print(&self, mut notes: Vec<Row>, lines: usize, page: &mut Page) {
        notes.extend(self.notes());
        let is_calm = notes.is_empty() && self.at_odds().is_none() && self.cause().is_none();
        page.line(self.headline(is_calm), self.tone().unwrap_or(Tone::Heading));
        let next = self.next(is_calm);
        let (steps, mut evidence) = (self.steps(), self.cause().map(about).unwrap_or_default());
        // The headline and the empty lines.
        let fixed = if is_calm { 2 } else { 3 };
        let room = lines.saturating_sub(fixed).saturating_sub(next.is_some().into()).saturating_sub(steps.len());
        let wanted = notes.len().saturating_add(evidence.len().min(1));
        let mut facts = facts(self.path, self.copies, self.furthest, room.saturating_sub(wanted));
        facts.truncate(room.saturating_sub(notes.len().min(2)));
        let room = room.saturating_sub(facts.len());
        shorten(&mut notes, room);
        let room = room.saturating_sub(notes.len());
        // The consequences say more than an incomplete list of objects.
        if let Some(cause) =
            self.cause().filter(|cause| evidence.len() > room && !cause.problem.consequences.is_empty())
        {
            evidence = consequences(&cause.problem).collect();
        }
        evidence.truncate(room);
        next.into_iter().for_each(|next| page.line(next, None));
        for rows in [[evidence, steps, notes].concat(), facts].into_iter().filter(|rows| !rows.is_empty()) {
            page.gap();
            page.rows(rows);
        }
    }

    /// The problem in the headline, unless that is about a disagreement between copies.
    fn cause(&self) -> Option<&Cause> {
        self.chief.diagnosis.problems.first().filter(|_| self.at_odds().is_none())
    }

    /// The steps that are not in the second line.
    fn steps(&self) -> Vec<Row> {
        let Some(Cause { problem, .. }) = self.cause() else {
            return self.at_odds().map(Answer::rows).unwrap_or_default();
        };
        steps(problem)
            .skip(problem.fixes.iter().take_while(|step| step.when.is_none() && step.command.is_none()).count())
            .collect()
    }

    /// What to do, or what comes next.
    fn next(&self, is_calm: bool) -> Option<String> {
        let report = self.chief;
        let first = report.diagnosis.problems.first();
        if self.at_odds().is_some() {
            return None;
        }
        if let Some(first) = first {
            let steps = first.problem.fixes.iter().take_while(|step| step.when.is_none() && step.command.is_none());
            let all: Vec<String> = steps.map(|step| sentence(&step.action)).collect();
            return (!all.is_empty()).then(|| all.join(" "));
        }
        let partitions = &report.objects.partitions;
        // Even intact copies can lose records, if lagging nodes start without the others.
        if self.copies.len() > 1 && self.copies.iter().any(|copy| reach(copy.report()).1 >= 0) {
            let path = self.path.to_string_lossy();
            let path = shell_word(&path);
            return Some(match self.compared {
                Some(compared) => compared.headline.clone(),
                None => format!("`kraftlens compare {path}` says whether they agree, and which node to start first."),
            });
        }
        match report.diagnosis.situation {
            Situation::NeverStarted | Situation::AwaitingLeader => {
                let features = &report.features;
                let level = features.metadata_version.as_ref().map(|level| level.level).or(features.of_format)?;
                let level = level_name(level);
                let voters: Vec<String> = report.quorum.voters.iter().map(|voter| voter.id.to_string()).collect();
                Some(match voters.as_slice() {
                    [] => format!(
                        "In a new cluster the first leader writes metadata.version {level}. In an existing one this \
                         node copies the log from the leader."
                    ),
                    [one] => format!("The first leader writes metadata.version {level} and the voter {one}."),
                    all => format!("The first leader writes metadata.version {level} and the voters {}.", listed(all)),
                })
            }
            Situation::Stopped { how: crate::activity::Stop::Clean, .. }
                if is_calm && partitions.offline == 0 && report.diagnosis.caveat.is_none() =>
            {
                let whose = match partitions.partitions {
                    0 => return None,
                    1 => "the only partition gets its leader".to_owned(),
                    2 => "both partitions get their leaders".to_owned(),
                    all => format!("all {} partitions get their leaders", Thousands(all)),
                };
                Some(format!("When the brokers start, {whose} back without loss."))
            }
            _ => None,
        }
    }

    /// Other problems and notes, most important first.
    fn notes(&self) -> Vec<Row> {
        let mut rows = Vec::new();
        let at_odds = self.at_odds();
        let problems = if at_odds.is_some() { &[] } else { self.chief.diagnosis.problems.as_slice() };
        if let Some(second) = problems.get(1) {
            let label = match problems.len().saturating_sub(1) {
                1 => "also".to_owned(),
                more => format!("{more} more problems"),
            };
            let named: Vec<String> =
                problems.iter().skip(1).take(2).map(|cause| sentence(&cause.problem.summary)).collect();
            let second = &second.problem;
            let row = Row::new(label, named.join(" ")).toned(Tone::of(second.severity));
            rows.push(row.leading_to("/problems"));
        }
        let parted = self.copies.iter().filter_map(|copy| match copy {
            Copy::Other(_, _, parted) => *parted,
            Copy::Furthest(_) => None,
        });
        if let Some(first) = parted.min() {
            rows.push(noted("copies", format!("different records from offset {first} on")));
        }
        rows.extend(self.furthest.reading.note.iter().map(|note| noted("read", note)));
        let unchecked = self.copies.iter().filter(|copy| !copy.report().audited).count();
        if unchecked > 0 && self.copies.len() > 1 {
            let words = format!(
                "{}; run `kraftlens audit` to check them for cluster problems",
                counted(unchecked, "copy", "copies")
            );
            rows.push(noted("not checked", words));
        }
        let more = self.copies.iter().flat_map(|copy| &copy.report().notes);
        rows.extend(more.map(|words| noted("note", words)));
        let is_told = |copy: &&Report| at_odds.is_none() && std::ptr::eq(*copy, self.chief);
        for copy in self.copies.iter().map(Copy::report).filter(|copy| !is_told(copy)) {
            let news = copy.diagnosis.problems.iter().map(|own| &own.problem);
            let news = news.clone().find(|own| problems.iter().all(|known| known.problem.code != own.code));
            if let Some(own) = news {
                rows.push(Row::new(name(self.path, copy), capital(&own.summary)).toned(Tone::of(own.severity)));
            }
        }
        rows
    }
}

/// Where a copy is, without the name that all metadata directories have.
fn name(path: &Path, report: &Report) -> String {
    let below = below(path, report);
    below.strip_suffix("/__cluster_metadata-0").unwrap_or(&below).to_owned()
}

/// Whose copy this is, and of what. Each copy gets a row if all rows fit in `room`.
fn facts(path: &Path, copies: &[Copy<'_>], report: &Report, room: usize) -> Vec<Row> {
    let id = match report.subject.cluster_id.as_deref() {
        Some("") => "id empty",
        Some(id) => id,
        None => "id unknown",
    };
    let level = report.features.metadata_version.as_ref().map(|level| format!(", metadata.version {}", level.name));
    let is_empty = matches!(
        report.diagnosis.situation,
        Situation::NeverStarted | Situation::AwaitingLeader | Situation::LogGone | Situation::NoLeader { last: None }
    );
    let level = level.filter(|_| !is_empty);
    let cluster = Row::new("cluster", format!("{id}{}", level.unwrap_or_default()));
    let mut rows = vec![cluster.leading_to("/image/features")];
    if let [_] = copies {
        rows.push(Row::new("this copy", node(report) + &up_to(report)).leading_to("/files"));
    } else if copies.len().saturating_add(if is_empty { 1 } else { 4 }) > room {
        let words = format!("{}; the state below is from {}{}", copies.len(), name(path, report), up_to(report));
        rows.push(Row::new("copies", words));
    } else {
        rows.extend(copies.iter().map(|copy| {
            let copy = copy.report();
            let up_to = match (&copy.diagnosis.situation, reach(copy).1) {
                (Situation::NeverStarted, _) => ", never started".to_owned(),
                (_, offset) if offset < 0 => ", no records".to_owned(),
                (_, offset) => format!(", up to offset {offset}"),
            };
            Row::new(name(path, copy), node(copy) + &up_to)
        }));
    }
    if !is_empty {
        rows.push(Row::new("quorum", quorum(report)).leading_to("/quorum"));
        rows.push(Row::new("brokers", brokers(report)).leading_to("/image/cluster/brokers"));
        let objects = &report.objects;
        let partitions = counted(Thousands(objects.partitions.partitions), "partition", "partitions");
        let offline = match objects.partitions.offline {
            0 => String::new(),
            // Nothing here says how they were before.
            _ if is_stopped(report) => String::new(),
            offline => format!(", {} offline", Thousands(offline)),
        };
        let words = match objects.topics {
            0 => "none".to_owned(),
            topics => format!("{} with {partitions}{offline}", Thousands(topics as u64)),
        };
        rows.push(Row::new("topics", words).leading_to("/image/topics"));
    }
    rows
}

fn node(report: &Report) -> String {
    match report.subject.node_id {
        Some(id) if report.roles.is_empty() => format!("node {id}"),
        Some(id) => format!("node {id} ({})", report.roles.join(" and ")),
        None => format!("unknown node ({})", report.unidentified),
    }
}

fn up_to(report: &Report) -> String {
    let last = report.log.as_ref().map(|log| log.last.offset);
    match (report.subject.offset, last) {
        (Offset(-1), _) => String::new(),
        (offset, Some(last)) if report.reading.asked_up_to.is_some_and(|asked| asked < last) => {
            format!(", up to offset {offset} as requested; the log has records up to {last}")
        }
        (offset, _) => format!(", up to offset {offset}"),
    }
}

fn quorum(report: &Report) -> String {
    let quorum = &report.quorum;
    let leader = quorum.leader.as_ref().map(|leader| leader.id);
    let dynamic = quorum.voters.iter().map(|voter| voter.id);
    let voters: Vec<i32> = dynamic.chain(quorum.static_voters.iter().copied()).collect();
    let name = |id: &i32| if leader == Some(*id) { format!("{id} (last leader)") } else { id.to_string() };
    let named: Vec<String> = voters.iter().map(name).collect();
    let other = leader.filter(|id| !voters.contains(id)).map(|id| format!("; last leader {id}"));
    let words = match named.as_slice() {
        [] if quorum.kind == "static" => "voters are in controller.quorum.voters of each node".to_owned(),
        [] => "voters unknown: their records are missing".to_owned(),
        [one] => format!("voter {one}"),
        all => format!("voters {}", listed(all)),
    };
    words + &other.unwrap_or_default()
}

/// Whether the cluster is shut down and its earlier state is unknown.
fn is_stopped(report: &Report) -> bool {
    let is_stopped = matches!(report.diagnosis.situation, Situation::Stopped { .. });
    is_stopped && report.down.len() == report.brokers.registered
}

/// Those that were up before a shutdown, and those that were not.
fn brokers(report: &Report) -> String {
    let (all, down) = (report.brokers.registered, report.down.as_slice());
    let until = match report.diagnosis.situation {
        Situation::Stopped { .. } => " until the shutdown",
        Situation::Starting { .. } => " before the restart",
        _ => "",
    };
    let up = all.saturating_sub(down.len());
    match (all, up) {
        (0, _) => "none registered".to_owned(),
        _ if is_stopped(report) => format!("{all}, all stopped"),
        (_, 0) => format!("{all}, none up"),
        (1, _) => format!("1, up{until}"),
        _ if up == all => format!("{all}, all up{until}"),
        _ => {
            let ids: Vec<String> = down.iter().map(ToString::to_string).collect();
            format!("{all}: {up} up{until}, {} down ({})", down.len(), listed(&ids))
        }
    }
}
