//! The directory check shared by all commands that report cluster health.

use super::{Audit, Parameters, audit_with_progress, causes};
use crate::error::Place;
use crate::image::{Progress, State};
use crate::kafka::levels;
use crate::log::{Base, Batch, Log};
use crate::problem::{Code, Problem, Problems, Severity};
use crate::text::listed;
use crate::verify::{check_epochs, check_filled};
use std::sync::Arc;

/// How thorough the check is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// Skips slow checks.
    First,
    /// Runs every check.
    Full,
}

impl Effort {
    /// The size in bytes above which `First` skips the rules: about 250,000 partitions, or what Kafka writes between
    /// two snapshots.
    pub const MOST: u64 = 32 << 20;

    /// Whether the rules should run on this log.
    pub fn takes(self, log: &Log) -> bool {
        self == Self::Full || Self::cost(log) <= Self::MOST
    }

    /// The number of bytes that must be read to build the state.
    pub fn cost(log: &Log) -> u64 {
        let from = log.apply_from();
        let batches = log.segments().iter().flat_map(|file| log.batches_of(file));
        let after = batches.filter(|batch: &Batch<'_>| batch.header().last_offset() >= from);
        let after = after.map(|batch| batch.bytes().len() as u64);
        let snapshot = log.checkpoint().map_or(0, |file| file.size());
        after.fold(snapshot, u64::saturating_add)
    }
}

/// Audits the state that a node starts with: the newest snapshot plus the log after it. History rules see the log from
/// its earliest point, if that yields the same state. Returns `None` if `progress` cancels.
pub fn look(log: &Arc<Log>, parameters: &Parameters, effort: Effort, progress: &dyn Progress) -> Option<Audit> {
    let mut beside = None;
    if let Some(earliest) = earliest(log).filter(|earliest| effort.takes(earliest)) {
        let mut found = audit_with_progress(&earliest, parameters, progress)?;
        if !has_damaged_records(found.state.problems()) {
            let mut start = State::read(Arc::clone(log));
            start.add_problems(check_epochs(&start));
            match Start::of(&found.state, &start) {
                Start::AsTheLog => {
                    found.add(start.problems().clone(), parameters);
                    found.start = Some(start);
                    return Some(found);
                }
                Start::Otherwise(problem) => beside = problem.map(|problem| *problem),
            }
        }
    }
    let mut found = audit_with_progress(log, parameters, progress)?;
    if let Some((snapshot, true)) = &beside {
        causes::lacks_broker(&mut found.ruled, snapshot);
    }
    let beside = beside.map(|(snapshot, _)| snapshot);
    found.add(beside.into_iter().chain(check_filled(log)).collect(), parameters);
    found.loads = loads(&found.state);
    Some(found)
}

/// The loaded and total topic counts, if a node would start from an incomplete snapshot and miss topics.
fn loads(state: &State) -> Option<(usize, usize)> {
    let log = state.image().log();
    let is_part = |(code, ..): (Code, Severity, u64)| matches!(code, Code::NoFooter | Code::HollowSnapshot);
    if log.folder().is_none() || !log.problems().counts().any(is_part) {
        return None;
    }
    let start = State::read(Arc::new(log.as_kafka().ok()?));
    let (loaded, all) = (start.image().topics().len(), state.image().topics().len());
    (loaded < all).then_some((loaded, all))
}

/// Whether the log or a snapshot is damaged. The small files beside them do not affect the history.
fn has_damaged_records(problems: &Problems) -> bool {
    let errors = problems.counts().filter(|(_, severity, _)| *severity == Severity::Error);
    errors.map(|(code, ..)| code).any(|code| code.is_damage() && !matches!(code, Code::NoIdentity | Code::BadSideFile))
}

/// Reopens the log from an earlier snapshot or from its beginning, if that part is undamaged.
fn earliest(log: &Log) -> Option<Arc<Log>> {
    if log.folder().is_none() || log.is_earliest() || has_damaged_records(log.problems()) {
        return None;
    }
    let base = |log: &Log| log.checkpoint().map(|file| Arc::clone(file.path()));
    let earliest = log.again(log.until(), Base::Earliest).ok()?;
    (base(&earliest) != base(log) && !has_damaged_records(earliest.problems())).then(|| Arc::new(earliest))
}

/// How the state that a node starts with compares to a replay of its log.
enum Start {
    AsTheLog,
    /// The newest snapshot yields a different state. Holds the problem, and whether the snapshot lacks brokers.
    Otherwise(Option<Box<(Problem, bool)>>),
}

impl Start {
    fn of(replayed: &State, newest: &State) -> Self {
        let (log, start) = (replayed.image(), newest.image());
        // The log ends before the snapshot or is superseded by it, so there is nothing to compare.
        if log.provenance().offset != start.provenance().offset {
            return Self::Otherwise(None);
        }
        let lost = log.topics().iter().find(|topic| start.topics().by_id(topic.id()).is_none());
        let added = start.topics().iter().find(|topic| log.topics().by_id(topic.id()).is_none());
        let broker = log.cluster().brokers().keys().find(|id| !start.cluster().brokers().contains_key(id));
        let known = start.cluster().controllers();
        let controllers: Vec<i32> =
            log.cluster().controllers().keys().copied().filter(|id| !known.contains_key(id)).collect();
        let other = crate::verify::lost_object(replayed, newest);
        let what = match (lost, added, broker, controllers.as_slice()) {
            (Some(topic), ..) => format!("lacks topic {} ({}), which the log has", topic.name(), topic.id()),
            (_, Some(topic), ..) => format!("has topic {} ({}), which the log does not have", topic.name(), topic.id()),
            (.., Some(broker), _) => format!("lacks broker {broker}, which the log has"),
            _ if other.is_some() => format!("lacks {}, which the log has", other.as_deref().unwrap_or_default()),
            (.., [one]) => format!("lacks controller {one}, which the log has"),
            (.., all @ [_, ..]) => format!("lacks controllers {}, which the log has", listed(all)),
            (None, None, None, []) => return Self::AsTheLog,
        };
        let Some(snapshot) = start.log().checkpoint() else { return Self::Otherwise(None) };
        let name = snapshot.path().file_name().unwrap_or_default().to_string_lossy();
        let place = Place::file(Arc::clone(snapshot.path()));
        let problem = Problem::new(Code::SnapshotDiffers, place, format!("{name} {what}"));
        if lost.or(added).is_some() || broker.is_some() || other.is_some() {
            let problem = problem.kafka(match lost.or(added) {
                Some(_) => "starts from the snapshot, and treats the partitions of missing topics as strays",
                None if broker.is_none() => "silently starts without it",
                None => "starts from the snapshot: brokers that it lacks have to register again",
            });
            let problem = problem.step(match added.is_none() {
                true => format!("move {name} out of the directory before the node starts: the log has everything"),
                false => "compare with the other controllers (`kraftlens compare`) before the node starts".to_owned(),
            });
            return Self::Otherwise(Some(Box::new((problem, broker.is_some()))));
        }
        // Kafka: ImageWriterOptions.handleLoss.
        let level = start.features().metadata_version();
        let can_hold = level.is_some_and(|(level, _)| level >= levels::CONTROLLERS_REGISTER);
        let problem =
            problem.kafka("starts without their registrations; each controller registers again when it starts");
        let problem = match can_hold {
            true => problem
                .severity(Severity::Warning)
                .step("restart each of these controllers that still exists, before the next upgrade"),
            false => problem.severity(Severity::Info),
        };
        Self::Otherwise(Some(Box::new((problem, false))))
    }
}
