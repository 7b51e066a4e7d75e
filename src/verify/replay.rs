//! Verifies each snapshot by replaying the log up to its end and comparing the states.
//!
//! If they differ, nodes that start from the snapshot diverge from nodes that replay the log. Kafka never compares the
//! two.

use crate::diff::{Action, Difference, Selection, diff};
use crate::error::{Place, Result};
use crate::ids::{Epoch, Offset};
use crate::image::{Records, State};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs;
use crate::log::{Base, FileKind, Log, Moment, Options, Trust};
use crate::model::{FieldChange, Id, Value};
use crate::problem::{Code, Problem, Problems, Severity};
use std::convert::Infallible;
use std::path::Path;
use std::sync::Arc;

/// The result of verifying one snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proof {
    pub path: Arc<Path>,
    /// Its end offset, exclusive.
    pub end: Offset,
    /// The epoch in its name.
    pub epoch: Epoch,
    pub verdict: Verdict,
}

/// How a snapshot compares to the replayed log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    Equal {
        /// The first offset that was replayed.
        from: Offset,
    },
    Differs {
        /// The first offset that was replayed.
        from: Offset,
        /// How many objects differ for no known reason.
        unexplained: u64,
        /// How many differ because of known limits of this metadata.version or of Kafka's snapshot writer.
        explained: u64,
    },
    /// The comparison was impossible, for the given reason.
    Unproven(String),
}

/// Verifies up to `most` of the newest finished snapshots in a directory, oldest first. Reports each difference as a
/// problem. Rereads the log for every snapshot.
///
/// # Errors
/// Same as [`Log::open`].
pub fn prove(path: &Path, options: &Options, most: usize, problems: &mut Problems) -> Result<Vec<Proof>> {
    let options = Options { at: None, trust: Trust::Checked, ..options.clone() };
    let log = Log::open(path, &options)?;
    let used = log.checkpoint().map(|file| Arc::clone(file.path()));
    let passed = log.passed_over().iter().map(|file| Arc::clone(&file.path));
    let mut checkpoints: Vec<(Offset, Epoch, Arc<Path>)> = used
        .into_iter()
        .chain(passed)
        .filter_map(|path| match FileKind::of_finished_checkpoint(&path)? {
            // The 0-0 snapshot comes from format, not from the log.
            FileKind::Checkpoint { end, epoch } if end > Offset(0) => Some((end, epoch, path)),
            _ => None,
        })
        .collect();
    checkpoints.sort();
    checkpoints.drain(..checkpoints.len().saturating_sub(most));
    let mut proofs = Vec::new();
    for (end, epoch, checkpoint) in checkpoints {
        let verdict = one(path, &log, &options, (end, &checkpoint), problems);
        proofs.push(Proof { path: checkpoint, end, epoch, verdict });
    }
    Ok(proofs)
}

fn one(
    path: &Path,
    log: &Log,
    options: &Options,
    (end, checkpoint): (Offset, &Arc<Path>),
    problems: &mut Problems,
) -> Verdict {
    if log.folder().is_none() {
        return Verdict::Unproven("it was given without its directory, which has the log".into());
    }
    match log.log_end() {
        Some(log_end) if log_end >= end => {}
        Some(log_end) => {
            let last = log_end.plus(-1);
            return Verdict::Unproven(format!("the log ends at offset {last}, before it does"));
        }
        None => return Verdict::Unproven("there is no log".into()),
    }
    let up_to = Options { at: Some(Moment::Offset(end.plus(-1))), base: Base::Earliest, ..options.clone() };
    let replayed = match Log::open(path, &up_to) {
        Ok(replayed) => Arc::new(replayed),
        Err(error) => return Verdict::Unproven(error.to_string()),
    };
    if replayed.checkpoint().is_some_and(|base| base.path() == checkpoint) {
        return Verdict::Unproven("the log before it is gone, and no older snapshot is there".into());
    }
    let written = match Log::open(checkpoint, options) {
        Ok(written) => State::read(Arc::new(written)),
        Err(error) => return Verdict::Unproven(format!("it cannot be read: {error}")),
    };
    let from = replayed.apply_from();
    let replayed = State::read(replayed);
    let lost = |state: &State| state.problems().is_damaged();
    let damaged = if lost(&written) {
        Some("the snapshot is damaged")
    } else if lost(&replayed) {
        Some("the log is damaged before the snapshot ends, so the replay may be incomplete")
    } else {
        None
    };
    let writer = Writer::of(&replayed);
    let (mut explained, mut unexplained) = (0u64, 0u64);
    let mut found = |difference: Difference| {
        let cause = writer.cause(&difference);
        match cause {
            Some(_) => explained = explained.saturating_add(1),
            None => unexplained = unexplained.saturating_add(1),
        }
        problems.push(problem(&difference, cause, damaged, &replayed, &written, checkpoint));
        Ok::<_, Infallible>(())
    };
    let Ok(()) = diff(&replayed, &written, &Selection::of_snapshot(), &mut found);
    match (explained, unexplained) {
        (0, 0) => Verdict::Equal { from },
        _ => Verdict::Differs { from, unexplained, explained },
    }
}

/// Models what Kafka's snapshot writer cannot represent at a state's feature levels.
// Kafka: ImageWriterOptions.handleLoss, PartitionRegistration.toRecord.
struct Writer<'a> {
    records: Records<'a>,
    level: i16,
    elr: bool,
}

impl<'a> Writer<'a> {
    fn of(state: &'a State) -> Self {
        let features = state.image().features();
        Self {
            records: state.image().records(),
            level: features.metadata_version().map_or(1, |(level, _)| level),
            elr: features.level("eligible.leader.replicas.version") > 0,
        }
    }

    /// Returns the explanation if the difference is expected.
    fn cause(&self, difference: &Difference) -> Option<String> {
        let gone = difference.action == Action::Removed;
        let only = |names: &[&str]| {
            difference.action == Action::Changed && difference.fields.iter().all(|field| names.contains(&&*field.name))
        };
        let below = |level: i16, what: &str| {
            (self.level < level).then(|| {
                format!("a snapshot at metadata.version {} cannot hold {what}; that needs {level}", self.level)
            })
        };
        match &difference.id {
            Id::Partition(..) if !self.elr && only(&["elr", "lastKnownElr"]) => {
                Some("Kafka's writer leaves ELR out while the feature is off".into())
            }
            Id::Partition(..) if only(&["directories"]) => below(17, "directories of replicas"),
            Id::Broker(_) if only(&["logDirs"]) => below(17, "log directories of brokers"),
            Id::Broker(_) if only(&["cordonedLogDirs"]) => below(30, "cordoned directories"),
            Id::Broker(_) if only(&["isMigratingZkBroker"]) => below(8, "that a broker migrates from ZooKeeper"),
            Id::Config(resource, key) if gone && !configs::kept_on_replay(ConfigResourceType(resource.kind), key) => {
                Some("Kafka 4.2 and later drop keys that they do not know when they load a log".into())
            }
            _ if gone => {
                let first = self.records.first_level(difference.before?)?;
                below(first.level, first.gates)
            }
            _ => None,
        }
    }
}

fn problem(
    difference: &Difference,
    cause: Option<String>,
    damaged: Option<&str>,
    replayed: &State,
    written: &State,
    checkpoint: &Arc<Path>,
) -> Problem {
    let object = difference.path();
    let mut words = match difference.action {
        Action::Added => {
            format!("{object} is in the snapshot but not in the log replayed up to its end")
        }
        Action::Removed => {
            format!("{object} is in the log replayed up to the snapshot's end, but not in the snapshot")
        }
        Action::Recreated => format!("{object} is a different topic in the snapshot than in the log"),
        Action::Renumbered => format!("{object} has a different id in the snapshot than in the log"),
        _ => {
            let names: Vec<&str> = difference.fields.iter().map(|field| &*field.name).collect();
            format!("{object} differs in {}", names.join(", "))
        }
    };
    if let Some(cause) = &cause {
        words.push_str(": ");
        words.push_str(cause);
    }
    let in_checkpoint = difference.after.and_then(|at| written.image().log().origin(at));
    let place = match in_checkpoint {
        Some(origin) => Place::file(origin.file).at(origin.position).offset(origin.offset),
        None => Place::file(Arc::clone(checkpoint)),
    };
    let mut problem = Problem::new(Code::SnapshotDiffers, place.clone(), words);
    let is_volatile = difference.action == Action::Changed && difference.fields.iter().all(|field| field.volatile);
    if cause.is_some() || is_volatile {
        problem = problem.severity(Severity::Info);
    }
    if difference.action == Action::Changed {
        let side = |pick: fn(&FieldChange) -> &Option<Value>| {
            let all = difference.fields.iter().map(|field| {
                let value = pick(field).as_ref();
                let text = value.map_or_else(|| "absent".to_owned(), Value::inline);
                format!("{} {text}", field.name)
            });
            all.collect::<Vec<_>>().join(", ")
        };
        problem = problem.values(side(|field| &field.before), side(|field| &field.after));
    }
    let in_log = difference.before.and_then(|at| replayed.image().log().origin(at));
    if let Some(origin) = in_log {
        let other = Place::file(origin.file).at(origin.position).offset(origin.offset);
        problem = problem.against(other, "the record of the log that last set it");
    }
    if let Some(why) = damaged {
        problem.because = Some((place, why.to_owned()));
    }
    problem.kafka(
        "never compares the two; a node that starts from this snapshot has this state, one that replays the log the \
         other",
    )
}

/// The first partition, config, ACL, quota or user that the log has and a snapshot has lost.
pub fn lost_object(replayed: &State, loaded: &State) -> Option<String> {
    let counts = |state: &State| {
        let image = state.image();
        [
            image.topics().partition_count(),
            image.configs().len(),
            image.acls().len(),
            image.quotas().len(),
            image.scram().len(),
        ]
    };
    if counts(replayed) == counts(loaded) {
        return None;
    }
    let writer = Writer::of(replayed);
    let mut find = |difference: Difference| {
        let id = &difference.id;
        let matters = matches!(id, Id::Partition(..) | Id::Config(..) | Id::Acl(_) | Id::Quota(..) | Id::Scram(..));
        match matters && difference.action == Action::Removed && writer.cause(&difference).is_none() {
            true => Err(id.words(id.topic_name(replayed.image()))),
            false => Ok(()),
        }
    };
    diff(replayed, loaded, &Selection::of_snapshot(), &mut find).err()
}
