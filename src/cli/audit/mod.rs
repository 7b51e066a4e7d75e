//! `audit`: rules over one or several states.

mod json;
mod junit;
mod sarif;

use super::common::{At, Common};
use super::console::Console;
use super::copies;
use super::explain;
use super::fail_on::FailOn;
use super::given::GivenArgs;
use super::outcome::{Answer, Failure, Outcome, complain, usage};
use super::preflight::release;
use super::unread::closed_words;
use crate::audit::{Audit, Baseline, Effort, Parameters, is_of_copy};
use crate::diagnosis::{Cause, Diagnosis, defer_to_plan, judged, look, merge_copies, wait_for_leader};
use crate::error::{Error, ErrorKind, Place, Result};
use crate::ids::Timestamp;
use crate::image::State;
use crate::kafka::releases::Release;
use crate::log::Log;
use crate::overview::{Comparison, Kin, namesakes};
use crate::page::{Page, Row, Tone, test_for};
use crate::preflight::Given;
use crate::problem::{Code, ConsequenceKind, Problem, Severity};
use crate::text::{Thousands, counted, parse_time};
use clap::{Args, ValueEnum};
use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Show what is wrong, causes first, and what to do
///
/// If the cluster was shut down, its state before the shutdown is checked. `kraftlens explain CODE` describes a problem
/// in detail.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens audit /var/lib/kafka
  kraftlens audit /var/lib/kafka --rule offline-partition,under-min-isr
  kraftlens audit /var/lib/kafka --baseline accepted.json -o sarif")]
pub(crate) struct AuditArgs {
    /// Directories, files or archives; each is checked separately
    #[arg(default_value = ".", hide_default_value = true, value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// Show the evidence for each problem, and info-level problems
    #[arg(long, short = 'v')]
    all: bool,

    /// Report only these problems
    #[arg(long, value_name = "CODE,...", value_delimiter = ',')]
    rule: Vec<String>,

    /// Do not report these problems
    #[arg(long, value_name = "CODE,...", value_delimiter = ',')]
    ignore: Vec<String>,

    /// Hide the problems listed in this file
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,

    /// Save the current problems for use with --baseline
    #[arg(long, value_name = "FILE", conflicts_with = "baseline")]
    write_baseline: Option<PathBuf>,

    /// Exit with 1 for problems of this severity or worse
    #[arg(long, value_enum, value_name = "SEVERITY", default_value_t = FailOn::Warning)]
    fail_on: FailOn,

    /// Use this as the current time [default: time of the last record]
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    now: Option<Timestamp>,

    /// Kafka release of the controllers, such as 4.4
    #[arg(long, value_name = "RELEASE", value_parser = release)]
    release: Option<Release>,

    #[command(flatten)]
    given: GivenArgs,

    #[command(flatten)]
    pub(crate) at: At,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = AuditFormat::Text)]
    format: AuditFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum AuditFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// SARIF 2.1.0, for code scanning and the like
    Sarif,
    /// `JUnit` XML: one suite per PATH, one test case per rule
    Junit,
}

struct Audited {
    path: PathBuf,
    audit: Audit,
    /// Whether the comparison of the copies has a plan to repair this one.
    has_plan: bool,
    /// What is wrong between the copies of its cluster. Only the copy that represents the cluster has it.
    between: Option<Problem>,
}

impl Audited {
    /// Its problems, without steps that contradict the plan.
    fn problems(&self) -> Vec<Problem> {
        let mut all = judged(&self.audit);
        let folder = self.audit.state.image().log().folder().unwrap_or(&self.path);
        if self.has_plan {
            all.iter_mut().for_each(|problem| defer_to_plan(problem, folder));
        }
        all
    }
}

pub(crate) fn run(args: &AuditArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    let parameters = args.parameters(common)?;
    let mut outcome = Outcome::default();
    let mut all = Vec::new();
    let mut take = |path: &Path, log: Result<Arc<Log>>| match log {
        Ok(log) => {
            let audit = look(&log, &parameters, Effort::Full, &());
            audit.iter().for_each(|audit| common.warnings.add(audit.shown()));
            all.extend(audit.map(|audit| Audited { path: path.to_owned(), audit, has_plan: false, between: None }));
        }
        Err(error) => {
            complain(&error, console.err);
            outcome.failed = true;
        }
    };
    match args.paths.as_slice() {
        // With --at only one copy is read.
        [path] if common.at.is_none() => {
            let closed = copies::each(path, common, &mut take)?;
            closed_words(&closed).into_iter().for_each(|words| common.note(words));
        }
        [path] => take(path, Ok(common.open(path)?)),
        paths => paths.iter().for_each(|path| take(path, common.open(path))),
    }
    // Several paths are checked separately.
    let comparison = (args.paths.len() == 1 && all.len() > 1).then(|| {
        let paths: Vec<String> = all.iter().map(|audited| audited.path.to_string_lossy().into_owned()).collect();
        let states: Vec<State> = all.iter().map(|audited| audited.audit.shown().clone()).collect();
        Comparison::of(&paths, &states, &common.options(), common.reveal, outcome.failed)
    });
    let mut clusters = comparison.as_ref().map(Kin::of).unwrap_or_default();
    let alone: Vec<usize> = (0..all.len()).filter(|at| clusters.iter().all(|kin| !kin.copies.contains(at))).collect();
    clusters.extend(alone.into_iter().map(|at| Kin { copies: vec![at], compared: None }));
    // Cluster problems come from the newest copy; in the others they may be out of date.
    for at in clusters.iter().flat_map(|cluster| cluster.copies.iter().skip(1)) {
        if let Some(audited) = all.get_mut(*at) {
            audited.audit.ruled.retain(is_of_copy);
        }
    }
    for (at, audited) in all.iter_mut().enumerate() {
        audited.has_plan = clusters.iter().flat_map(|kin| &kin.compared).any(|answer| answer.repairs.contains(&at));
        audited.between = clusters.iter().find(|kin| kin.copies.first() == Some(&at)).and_then(|kin| {
            let answer = kin.compared.as_ref().filter(|_| parameters.wants(Code::Compare))?;
            let problem = Problem::new(Code::Compare, Place::file(args.paths.first()?.as_path()), &answer.headline);
            Some(Problem { severity: answer.severity?, fixes: answer.steps.clone(), ..problem })
        });
        if audited.between.take_if(|problem| parameters.baseline.has_between(problem)).is_some() {
            audited.audit.accepted = audited.audit.accepted.saturating_add(1);
            audited.audit.is_ruled = false;
        }
    }
    if let Some(path) = &args.write_baseline {
        let baseline = Baseline::of(all.iter().map(|audited| &audited.audit));
        let baseline =
            all.iter().flat_map(|audited| &audited.between).fold(baseline, Baseline::with_between).to_json()?;
        let io = |error| Error::new(ErrorKind::Io(error), Place::file(path.as_path()));
        // Never overwrite anything but a baseline: it could be the log.
        if path.exists() && (!path.is_file() || read_baseline(path).is_err()) {
            return Err(usage(format!("{} exists and is not a baseline: choose another name", path.display())));
        }
        std::fs::write(path, baseline + "\n").map_err(io)?;
    }
    match args.format {
        AuditFormat::Text => console.show(&page(&all, &clusters, comparison.as_ref(), args, common))?,
        AuditFormat::Json => json::print(&all, comparison.as_ref(), console)?,
        AuditFormat::Sarif => sarif::write(&all, console.out)?,
        AuditFormat::Junit => junit::write(&all, &parameters, args.fail_on, console.out)?,
    }
    let between = all.iter().flat_map(|audited| &audited.between).map(|problem| problem.severity);
    let worst = all
        .iter()
        .filter_map(|audited| judged(&audited.audit).iter().map(|problem| problem.severity).max())
        .chain(between)
        .max();
    outcome.negative = worst.is_some_and(|worst| args.fail_on.counts(worst));
    if common.strict {
        for audited in &all {
            outcome.problems.extend(audited.audit.state.problems().clone());
        }
    }
    Ok(outcome)
}

/// How many causes are shown without `--all`.
const SHOWN: usize = 10;

fn page(all: &[Audited], clusters: &[Kin], comparison: Option<&Comparison>, args: &AuditArgs, common: &Common) -> Page {
    let mut page = Page::default();
    comparison.into_iter().flat_map(namesakes).for_each(|note| page.line(note, Tone::Notice));
    for Kin { copies, compared } in clusters {
        let copies: Vec<&Audited> = copies.iter().filter_map(|at| all.get(*at)).collect();
        let Some((newest, others)) = copies.split_first() else { continue };
        if clusters.len() > 1 {
            page.gap();
            page.line(newest.path.to_string_lossy(), Tone::Quiet);
        }
        let mut diagnosis = Diagnosis::of(&newest.audit);
        if compared.as_ref().is_some_and(|answer| answer.is_bad()) {
            diagnosis.problems.iter_mut().for_each(|cause| wait_for_leader(&mut cause.problem));
        }
        let mut others: Vec<(&Audited, Diagnosis)> =
            others.iter().map(|audited| (*audited, Diagnosis::of(&audited.audit))).collect();
        let repaired = compared.iter().flat_map(|answer| &answer.repairs).filter_map(|at| all.get(*at));
        let mut repaired: Vec<&Path> =
            repaired.map(|copy| copy.audit.state.image().log().folder().unwrap_or(&copy.path)).collect();
        let compared = compared.as_ref().filter(|answer| answer.severity.is_none() || newest.between.is_some());
        let mut each: Vec<_> = std::iter::once(&mut diagnosis).chain(others.iter_mut().map(|(_, own)| own)).collect();
        if compared.is_none() {
            // The plan is hidden, so the damage that it repairs is reported separately.
            for folder in std::mem::take(&mut repaired) {
                let causes = each.iter_mut().flat_map(|own| &mut own.problems);
                causes.for_each(|cause| defer_to_plan(&mut cause.problem, folder));
            }
        }
        let covered = if args.all { Vec::new() } else { merge_copies(each.into_iter(), &repaired) };
        let at_odds = compared.and_then(|answer| Some((answer, answer.severity.filter(is_problem)?)));
        let counts = others.iter().map(|(_, own)| own.problems.len());
        let problems = counts.fold(diagnosis.problems.len(), usize::saturating_add);
        let worst = others.iter().map(|(_, own)| own.worst()).chain([diagnosis.worst(), at_odds.map(|(_, bad)| bad)]);
        match problems.saturating_add(at_odds.is_some().into()) {
            0 => page.line(diagnosis.headline() + args.none_of(&newest.audit), Tone::Heading),
            problems => page.line(diagnosis.situation.with(problems), worst.max().flatten().and_then(Tone::of)),
        }
        match (at_odds, compared) {
            (Some((answer, severity)), _) => {
                page.gap();
                let rows = covered.iter().map(|Cause { problem, .. }| {
                    Row::new(problem.code.as_str(), format!("{}: {}", problem.place, problem.summary))
                });
                page.finding(severity, &answer.headline, rows.chain(answer.rows()).collect(), Code::Compare.as_str());
            }
            (None, Some(answer)) if problems == 0 => page.line(&answer.headline, None),
            (None, _) => {}
        }
        of_copy(newest, &diagnosis, args, common, &mut page);
        for (audited, diagnosis) in others.iter().filter(|(_, own)| !own.problems.is_empty()) {
            page.gap();
            page.line(audited.path.to_string_lossy(), Tone::Quiet);
            of_copy(audited, diagnosis, args, common, &mut page);
        }
    }
    page
}

fn is_problem(severity: &Severity) -> bool {
    *severity > Severity::Info
}

/// Adds the problems of one copy.
fn of_copy(
    audited @ Audited { path, audit, .. }: &Audited,
    diagnosis: &Diagnosis,
    args: &AuditArgs,
    common: &Common,
    page: &mut Page,
) {
    let (path, whole) = (path.to_string_lossy(), args.all);
    if whole {
        for problem in audited.problems() {
            page.gap();
            page.problem(&problem, audit.state.image().log().folder());
        }
    }
    let shown = if whole { 0 } else { SHOWN };
    for cause in diagnosis.problems.iter().take(shown) {
        page.gap();
        page.cause(cause, list(cause, audit, &path, common));
    }
    let more = diagnosis.problems.len().saturating_sub(SHOWN);
    let more = (more > 0).then(|| counted(more, "more problem", "more problems"));
    let infos =
        (diagnosis.infos > 0).then(|| counted(Thousands(diagnosis.infos), "info-level note", "info-level notes"));
    let more: Vec<String> = more.into_iter().chain(infos).filter(|_| !whole).collect();
    let accepted = (audit.accepted > 0).then(|| format!("{} accepted by the baseline", Thousands(audit.accepted)));
    if !more.is_empty() {
        page.gap();
        let command = common.hint(&["audit", &path, "--all"]);
        page.line(format!("Also {}: `{command}`", more.join(" and ")), Tone::Quiet);
    }
    if let Some(first) = diagnosis.problems.first() {
        page.gap();
        let words = format!("`kraftlens explain {}` says how Kafka behaves here.", first.problem.code);
        page.line(words, Tone::Quiet);
    }
    accepted.into_iter().for_each(|words| page.line(words, Tone::Quiet));
}

/// The command that lists all partitions of a cause, if the page names only some.
fn list(cause: &Cause, audit: &Audit, path: &str, common: &Common) -> Option<String> {
    const NAMED: u64 = 3;
    let problem = &cause.problem;
    let is_many = problem.evidence.as_ref().is_some_and(|evidence| evidence.count > NAMED);
    let follows = |kind| problem.consequence(kind).is_some_and(|follows| follows.partitions > 1);
    let test = match test_for(problem.code) {
        Some(test) if is_many => test,
        _ if follows(ConsequenceKind::Offline) => "offline",
        _ if follows(ConsequenceKind::OutOfSync) => "underReplicated",
        _ => return None,
    };
    let mut words = vec!["list", "partitions", path, "--where", test];
    // The audit looked at the state before the shutdown.
    let before = audit.shutdown.as_ref().map(|(_, before)| before.image().provenance().offset.to_string());
    words.extend(before.iter().flat_map(|before| ["--at", before]));
    Some(common.hint(&words))
}

impl AuditArgs {
    /// Qualifies a clean result when rules were filtered or a baseline was used.
    fn none_of(&self, audit: &Audit) -> &'static str {
        match (self.rule.as_slice(), self.ignore.as_slice()) {
            ([_, ..], _) => " It has none of these problems.",
            (_, [_, ..]) => " It has no other problems.",
            _ if audit.accepted > 0 => " There are no new problems.",
            _ => "",
        }
    }

    fn parameters(&self, common: &Common) -> std::result::Result<Parameters, Failure> {
        let usual = Parameters::default();
        Ok(Parameters {
            given: Given { release: self.release, voters: self.given.static_voters()?, earlier: common.at.is_some() },
            properties: self.given.properties()?,
            now: self.now,
            only: known(&self.rule)?,
            ignored: known(&self.ignore)?,
            baseline: match &self.baseline {
                Some(path) => read_baseline(path)?,
                None => Baseline::default(),
            },
            objects: match self.write_baseline {
                Some(_) => Baseline::NAMED,
                None => usual.objects,
            },
        })
    }
}

fn read_baseline(path: &Path) -> Result<Baseline> {
    /// More than ten times the largest baseline that an audit writes.
    const MOST: u64 = 64 << 20;
    let text = File::open(path).and_then(|file| std::io::read_to_string(file.take(MOST)));
    let text = text.map_err(|error| Error::io(error, path))?;
    Baseline::parse(&text).map_err(|error| {
        let error = std::io::Error::new(std::io::ErrorKind::InvalidData, error);
        Error::new(ErrorKind::Io(error), Place::file(path))
    })
}

/// Rejects unknown problem codes.
fn known(ids: &[String]) -> std::result::Result<BTreeSet<String>, Failure> {
    ids.iter().map(|id| explain::check(id).map(|()| id.clone())).collect()
}
