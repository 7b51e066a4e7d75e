//! Predicts what Kafka would do with a directory at its next start, given all problems together.

use crate::error::Place;
use crate::ids::{Epoch, Offset, Position};
use crate::image::STOPS_ALL;
use crate::log::{Batch, FileKind, HANGS, Log, LogFile, REFUSES, STANDS_DOWN, SWAPS, TAKES_FOR_END, WITHOUT_LEVEL};
use crate::problem::{Code, Lost, Problem, Problems, Severity};
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;

/// Something that Kafka does at start.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub does: Does,
    pub place: Place,
    /// A description that completes the sentence "Kafka ...".
    pub words: String,
    /// The data that this step loses.
    pub lost: Option<Lost>,
}

/// What Kafka does at a place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Does {
    /// It does not start.
    Refuses,
    /// It opens the log and never comes up.
    Hangs,
    /// It truncates a segment and deletes all later ones.
    CutsLog,
    /// It replaces segments with a swap file.
    SwapsSegment,
    /// It deletes all segments because a snapshot is ahead of them.
    DropsLog,
    /// It creates an empty log because there is none.
    BeginsLog,
    /// It stops while it loads the snapshot.
    StopsLoading,
    /// It loads an incomplete snapshot.
    LoadsPart,
    /// Its Raft reader stops at a batch.
    StopsReading,
    /// A controller stops at a record.
    StopsAtRecord,

    /// A controller stops after loading the log.
    StopsAtState,
}

/// Returns what Kafka would do, in order. Empty if it would load everything.
// Kafka: KafkaRaftLog.createLog and recoverSnapshots, then RecordsSnapshotReader and RecordsIterator.
pub(super) fn steps(log: &Log, problems: &Problems) -> Vec<Step> {
    // A single segment cannot predict a start: the earlier files may still be on the node.
    if problems.counts().any(|(code, ..)| code == Code::HistoryMissing) {
        return Vec::new();
    }
    let all = problems.kept().iter();
    let refused = all.filter_map(|problem| refuses(log, problem));
    let mut steps: Vec<Step> = refused.chain(hangs(problems)).collect();
    steps.extend(swaps(problems));
    let left = cut(log, problems, &mut steps);
    let latest = latest_checkpoint(log);
    let dropped = latest.as_ref().is_some_and(|latest| drops(latest, left, log, &mut steps));
    if let Some((_, _, path)) = &latest {
        steps.extend(loads(path, problems));
    }
    if log.segments().is_empty() {
        steps.extend(begins(log, problems));
    }
    if !dropped {
        steps.extend(super::read_loop::stops(log));
        steps.extend(super::reapplied_records::stops(log));
    }
    steps.extend(stops(log, problems, dropped));
    steps
}

/// The steps that keep a node from starting, or cost it records.
pub fn hindrances(log: &Log, problems: &Problems) -> Vec<Step> {
    if problems.is_empty() {
        return Vec::new();
    }
    let mut steps = steps(log, problems);
    steps.retain(|step| {
        let mut here = problems.kept().iter().filter(|problem| problem.place == step.place).peekable();
        match step.does {
            Does::CutsLog => step.lost.is_some(),
            Does::DropsLog => step.lost.is_some() || here.any(|problem| problem.lost.is_some()),
            // Below error severity, only some releases stop.
            Does::StopsAtRecord => here.peek().is_none() || here.any(|problem| problem.severity == Severity::Error),
            // The problem itself already reports this.
            Does::BeginsLog => false,
            _ => true,
        }
    });
    steps
}

/// The step for a log whose segments are gone.
fn begins(log: &Log, problems: &Problems) -> Option<Step> {
    let gone = problems.kept().iter().find(|f| f.code == Code::MissingEnd)?;
    let words = match log.checkpoint() {
        Some(snapshot) => {
            let end = snapshot.kind().end()?;
            format!("silently begins an empty log at offset {end}; what came after the snapshot is lost")
        }
        None => "silently starts an empty cluster".to_owned(),
    };
    Some(Step { does: Does::BeginsLog, words, place: gone.place.clone(), lost: gone.lost.clone() })
}

fn refuses(log: &Log, problem: &Problem) -> Option<Step> {
    let topic_id = |f: &Problem| {
        let name = f.place.file.as_ref().and_then(|path| path.file_name());
        name.is_some_and(|name| name == "partition.metadata")
    };
    let refuses = match problem.code {
        Code::BadSideFile | Code::NoIdentity => true,
        Code::MisnamedFile => problem.severity == Severity::Error,
        // Kafka checks only the names, so even a damaged snapshot that covers the log start passes.
        Code::StateBeforeUnknown => latest_checkpoint(log).is_none(),
        Code::SideFileMismatch => topic_id(problem),
        Code::UnreadableFile | Code::MisnumberedBatch | Code::OffsetOverlap | Code::NameMismatch => {
            problem.kafka.as_deref() == Some(REFUSES)
        }
        _ => false,
    };
    refuses.then(|| Step {
        does: Does::Refuses,
        place: problem.place.clone(),
        words: "refuses to start".to_owned(),
        lost: None,
    })
}

/// The steps in which a node waits forever for missing records.
fn hangs(problems: &Problems) -> impl Iterator<Item = Step> {
    let all = problems.kept().iter().filter(|problem| problem.kafka.as_deref() == Some(HANGS));
    all.map(|problem| Step {
        does: Does::Hangs,
        place: problem.place.clone(),
        words: "opens the log, then hangs waiting for the missing records".to_owned(),
        lost: problem.lost.clone(),
    })
}

/// The steps for pending segment swaps.
fn swaps(problems: &Problems) -> impl Iterator<Item = Step> {
    let all = problems.kept().iter();
    let swaps = all.filter(|problem| problem.kafka.as_deref() == Some(SWAPS));
    swaps.map(|problem| Step {
        does: Does::SwapsSegment,
        place: problem.place.clone(),
        words: format!("takes {} in place of the segments that it covers", name(&problem.place)),
        lost: None,
    })
}

/// Adds the truncation step, if any. Returns the end offset and last epoch of the log after a start.
fn cut(log: &Log, problems: &Problems, steps: &mut Vec<Step>) -> (Option<Offset>, Option<Epoch>) {
    let last = |before: Option<&Place>| {
        let is_cut = |file: &LogFile| before.is_some_and(|cut| cut.file.as_ref() == Some(file.path()));
        // Take all batches before the truncation point.
        let is_later = |file: &&LogFile| before.is_some_and(|cut| Some(file.path()) > cut.file.as_ref());
        let files = log.segments().iter().take_while(|file| !is_later(file));
        // Kafka: LeaderEpochFileCache keeps the latest epoch, also when a batch of an earlier one follows.
        let mut epoch = None;
        files
            .flat_map(|file| {
                let to = before.filter(|_| is_cut(file)).and_then(|cut| cut.position);
                log.batches_of(file).take_while(move |batch| to.is_none_or(|to| batch.position() < to))
            })
            .filter(Batch::is_crc_right)
            .inspect(|batch| epoch = epoch.max(Some(batch.header().epoch)))
            .last()
            .map(|batch| batch.header().last_offset().plus(1))
            .zip(epoch)
    };
    let all = last(None);
    let Some(cut) = log.kafka_cut() else {
        return (all.map(|a| a.0).or(log.log_end()), all.map(|a| a.1));
    };
    let left = last(Some(&cut.place));
    let begin = left.map(|l| l.0).or(cut.place.offset);
    // Records covered by a snapshot are not lost.
    let kept = latest_checkpoint(log).map_or(Offset(0), |(_, end, _)| end);
    // Batches found only by scanning damaged bytes are lost too.
    let (first, end) = found(log, problems).unzip();
    let lost =
        begin.or(first).map(|begin| begin.max(kept)).zip(all.map(|a| a.0).max(end)).filter(|(from, end)| from < end);
    let lost = lost.map(|(from, end)| Lost {
        records: u64::try_from(end.0.saturating_sub(from.0)).ok(),
        offsets: Some((from, end.plus(-1))),
        bytes: None,
    });
    let later = match cut.segments {
        0 => String::new(),
        1 => " and deletes the later segment".to_owned(),
        n => format!(" and deletes {n} later segments"),
    };
    let gone = match &lost {
        Some(Lost { offsets: Some((from, to)), .. }) if from == to => {
            format!(": offset {from} is lost")
        }
        Some(Lost { offsets: Some((from, to)), .. }) => {
            format!(": offsets {from} to {to} are lost")
        }
        _ if empties(log, left.is_none()) => ": the log is then empty, as on a new node".to_owned(),
        _ => ", and loses no whole batch".to_owned(),
    };
    // Kafka: LogLoader recovers a segment that has no index separately, before it recovers the whole log.
    let index = cut.place.file.as_ref().map(|file| file.with_extension("index"));
    let kept = match index.filter(|index| cut.segments > 0 && !log.storage().is_file(index)) {
        Some(index) => {
            format!(
                " (without {}, as here, it keeps the later segments, after missing records)",
                name(&Place::file(index))
            )
        }
        None => String::new(),
    };
    let position = cut.place.position.unwrap_or_default();
    steps.push(Step {
        does: Does::CutsLog,
        place: cut.place.clone(),
        words: format!("truncates {} at byte {position}{later}{gone}{kept}", name(&cut.place)),
        lost,
    });
    (begin, left.map(|l| l.1))
}

/// Whether truncating before the first batch leaves nothing.
fn empties(log: &Log, before_all: bool) -> bool {
    before_all && log.checkpoint().is_none() && log.segments().len() == 1
}

/// The offset range, end exclusive, of the batches found only by scanning damaged bytes.
fn found(log: &Log, problems: &Problems) -> Option<(Offset, Offset)> {
    let in_log = |f: &&Problem| {
        let file = f.place.file.as_ref();
        file.is_some_and(|file| log.segments().iter().any(|s| s.path() == file))
    };
    let holes = problems.kept().iter().filter(|f| f.code == Code::NotABatch);
    let offered = holes.filter(in_log).flat_map(|f| &f.offered);
    let spans = offered.filter(|o| o.crc.is_some()).map(|o| o.offsets);
    spans.map(|(first, last)| (first, last.plus(1))).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}

fn name(place: &Place) -> String {
    let name = place.file.as_ref().and_then(|path| path.file_name());
    name.unwrap_or_default().to_string_lossy().into_owned()
}

/// The snapshot that Kafka would load. It chooses by name and does not check for a footer.
fn latest_checkpoint(log: &Log) -> Option<(Epoch, Offset, Arc<Path>)> {
    let start = log.segments().first().and_then(|file| match file.kind() {
        FileKind::Segment { base } => Some(base),
        _ => None,
    });
    let used = log.checkpoint().map(|file| Arc::clone(file.path()));
    let passed = log.passed_over().iter().map(|p| Arc::clone(&p.path));
    used.into_iter()
        .chain(passed)
        .filter_map(|path| match FileKind::of_finished_checkpoint(&path)? {
            FileKind::Checkpoint { end, epoch } => Some((epoch, end, path)),
            _ => None,
        })
        // Snapshots that end before the log starts are deleted first.
        .filter(|(_, end, _)| start.is_none_or(|start| *end >= start))
        .max_by_key(|(epoch, end, _)| (*epoch, *end))
}

fn drops(
    (epoch, end, path): &(Epoch, Offset, Arc<Path>),
    (log_end, last): (Option<Offset>, Option<Epoch>),
    log: &Log,
    steps: &mut Vec<Step>,
) -> bool {
    if log.segments().is_empty() || end.0 == 0 {
        return false;
    }
    let ahead = match last {
        Some(last) => epoch > &last || (*epoch == last && log_end.is_some_and(|e| *end > e)),
        None => true,
    };
    if !ahead {
        return false;
    }
    let lost = log.log_end().filter(|log_end| log_end > end).map(|log_end| Lost {
        records: u64::try_from(log_end.0.saturating_sub(end.0)).ok(),
        offsets: Some((*end, log_end.plus(-1))),
        bytes: None,
    });
    let place = Place::file(Arc::clone(path));
    steps.push(Step {
        does: Does::DropsLog,
        words: format!(
            "deletes the whole log and begins it again at offset {end}: {} is ahead of what is left",
            name(&place)
        ),
        place,
        lost,
    });
    true
}

/// The step for a snapshot that fails to load, or loads only in part.
fn loads(path: &Arc<Path>, problems: &Problems) -> Option<Step> {
    let own = |f: &&Problem| f.place.file.as_ref() == Some(path);
    let first = |codes: &[Code]| {
        let mut all = problems.kept().iter().filter(own);
        all.find(|f| codes.contains(&f.code) && f.kafka.as_deref() != Some(TAKES_FOR_END))
    };
    let place = Place::file(Arc::clone(path));
    let file = name(&place);
    let stops = first(&[
        Code::CrcMismatch,
        Code::ZeroTail,
        Code::NotABatch,
        Code::UnsupportedMagic,
        Code::UnreadableFile,
        Code::NoHeader,
    ]);
    if let Some(problem) = stops {
        return Some(Step {
            does: Does::StopsLoading,
            words: format!("stops while it loads {file}"),
            place: problem.place.clone(),
            lost: None,
        });
    }
    let part = first(&[Code::HollowSnapshot, Code::NoFooter])?;
    // A snapshot that ends at byte 0 has no batches.
    let hollow = part.code == Code::NoFooter && part.place.position == Some(Position(0));
    let (does, words) = match part.code {
        _ if hollow => (Does::StopsLoading, format!("stops while it loads {file}")),
        _ if part.kafka.as_deref() == Some(WITHOUT_LEVEL) => (Does::StopsLoading, WITHOUT_LEVEL.to_owned()),
        Code::HollowSnapshot => (Does::LoadsPart, format!("silently loads {file} as an empty state")),
        _ => (Does::LoadsPart, format!("silently loads what is there of {file}")),
    };
    Some(Step { does, words, place: part.place.clone(), lost: part.lost.clone() })
}

/// The steps for the first batch and record that stop a node before the truncation point. `dropped` means that Kafka
/// deletes the whole log.
fn stops(log: &Log, problems: &Problems, dropped: bool) -> Vec<Step> {
    let cut = log.kafka_cut().map(|cut| &cut.place);
    let segment = |file: &Arc<Path>| log.segments().iter().any(|s| s.path() == file);
    let latest = latest_checkpoint(log).map(|(.., path)| path);
    // Kafka loads only the newest snapshot.
    let unread = |file: &Arc<Path>| Some(file) != latest.as_ref() && log.passed_over().iter().any(|p| p.path == *file);
    // Recovery truncates one segment and deletes those after it. Their names sort by offset.
    let is_cut_off = |f: &Problem| {
        cut.is_some_and(|cut| (&f.place.file, f.place.position) >= (&cut.file, cut.position))
            && f.place.file.as_ref().is_some_and(segment)
    };
    let in_log = |f: &Problem| {
        f.place.file.as_ref().is_some_and(segment) && f.place.offset.is_none_or(|offset| offset >= log.apply_from())
    };
    let reading = |f: &&Problem| match f.code {
        Code::UnsupportedMagic | Code::BadCompression | Code::UnexpectedRecordForm | Code::BadControlRecord => {
            in_log(f)
        }
        // A wrong count or delta alone does not stop the reader.
        Code::BadRecordFrame | Code::RecordCountMismatch => f.lost.is_some() && in_log(f),
        _ => false,
    };
    let mut steps = Vec::new();
    let all = || {
        let mut known: Option<(&Arc<Path>, bool)> = None;
        problems.kept().iter().filter(move |problem| {
            let Some(file) = &problem.place.file else {
                return true;
            };
            let (_, comes) = match known.filter(|(known, _)| *known == file) {
                Some(known) => known,
                None => *known.insert((file, !(unread(file) || dropped && segment(file)))),
            };
            comes && !is_cut_off(problem)
        })
    };
    let undecodable = |f: &&Problem| f.kafka.as_deref() == Some(STOPS_ALL);
    let first =
        all().filter(|f| reading(f) || undecodable(f) && f.severity > Severity::Info).min_by_key(|f| f.place.offset);
    if let Some(problem) = first {
        steps.push(Step {
            does: Does::StopsReading,
            words: format!("stops reading at {}: no node starts on this log", offset(&problem.place)),
            place: problem.place.clone(),
            lost: None,
        });
    }
    if let Some(problem) = all().find(|f| f.code == Code::NoMetadataVersion) {
        steps.push(Step {
            does: Does::StopsAtRecord,
            words: "stops as a controller of 4.x".to_owned(),
            place: problem.place.clone(),
            lost: None,
        });
    }
    let at_state = |f: &&Problem| {
        f.code == Code::UnwritableState
            || (f.kafka.as_deref() == Some(STANDS_DOWN) && !dropped)
            || (f.code == Code::OpenTransaction && f.severity == Severity::Error)
    };
    steps.extend(all().filter(at_state).map(|problem| Step {
        does: Does::StopsAtState,
        words: if problem.kafka.as_deref() == Some(STANDS_DOWN) {
            "resigns whenever it becomes the active controller".to_owned()
        } else {
            "stops as a controller after loading the log".to_owned()
        },
        place: problem.place.clone(),
        lost: None,
    }));
    // Report records that only some releases reject separately from those that all reject.
    let by_release = |f: &&Problem| matches!(f.code, Code::UnsupportedLevel | Code::DraftVersion);
    if let Some(problem) = all().find(by_release) {
        steps.push(Step {
            does: Does::StopsAtRecord,
            words: format!("stops as a controller at {} unless its release supports it", offset(&problem.place)),
            place: problem.place.clone(),
            lost: None,
        });
    }
    let stopping = |f: &&Problem| f.rest_loads.is_some() && !by_release(f) && !undecodable(f);
    if let Some(problem) = all().find(stopping) {
        let rest =
            if problem.rest_loads == Some(true) { "the rest would load" } else { "the rest does not load either" };
        steps.push(Step {
            does: Does::StopsAtRecord,
            words: format!("stops as a controller at {}; {rest}", offset(&problem.place)),
            place: problem.place.clone(),
            lost: None,
        });
    }
    steps
}

fn offset(place: &Place) -> String {
    match place.offset {
        Some(offset) => format!("offset {offset}"),
        None => "a record".to_owned(),
    }
}
