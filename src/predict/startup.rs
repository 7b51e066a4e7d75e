//! Predicts what Kafka would do with a node's metadata at its next start, given all its defects together.

use super::{read_loop, reapplied_records};
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::{Code, DataLoss, Defect, Defects, Severity, StartupEffect};
use crate::evidence::{LogEnd, Node};
use crate::image::State;
use crate::log::{Batch, FileKind, Log, LogFile};
use serde::Serialize;
use std::borrow::Borrow;
use std::path::Path;
use std::sync::Arc;

/// How a node's start goes.
#[derive(Clone, Debug, PartialEq)]
pub struct Startup {
    /// In order. Empty if Kafka would load everything.
    pub events: Vec<StartupEvent>,
    /// The end of its log after Kafka's recovery, which is what it stands for election with.
    pub log_end: LogEnd,
}

/// Something that Kafka does at a start, besides loading.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct StartupEvent {
    pub effect: StartupEffect,
    /// The kind of defect that leads to it.
    pub code: Code,
    #[serde(skip)]
    pub location: Location,
    /// Completes the sentence "Kafka ...".
    pub description: String,
    /// The records that it loses.
    #[serde(skip)]
    pub lost: Option<DataLoss>,
}

impl StartupEvent {
    fn new(effect: StartupEffect, defect: &Defect, description: impl Into<String>) -> Self {
        Self {
            effect,
            code: defect.code,
            location: defect.location.clone(),
            description: description.into(),
            lost: None,
        }
    }

    /// Whether the node does not come up, or comes up without a part of its state, because of its metadata directory.
    fn fails_log(&self) -> bool {
        use StartupEffect::{DropsLog, StartsEmpty, Truncates};
        let is_identity = self.location.file.as_ref().is_some_and(|file| file.ends_with("meta.properties"));
        !matches!(self.effect, Truncates | DropsLog | StartsEmpty) && !is_identity && !self.code.depends_on_release()
    }
}

impl Startup {
    pub fn predict(node: &Node) -> Self {
        let events = startup_events(&node.log, node.defects());
        let (epoch, mut end) = match node.log.recovery() {
            Some(Ok(recovery)) if node.log.until().is_none() => (recovery.epoch, recovery.end),
            _ => node.log_end(),
        };
        // Without an index Kafka keeps the segments after a truncated one, but cannot read past the missing records.
        for event in events.iter().filter(|event| event.effect == StartupEffect::Truncates) {
            end = event.lost.as_ref().and_then(|lost| lost.offsets).map_or(end, |(first, _)| end.min(first));
        }
        let epoch = node.log.batch_at_offset(end.plus(-1)).map_or(epoch, |batch| batch.header().epoch.min(epoch));
        Self { events, log_end: (epoch, end) }
    }

    /// Whether no release of Kafka comes up on this log with all that is in it.
    pub(crate) fn log_fails(&self) -> bool {
        self.events.iter().any(StartupEvent::fails_log)
    }

    /// The offset after the last record that the node gets to apply.
    pub(crate) fn applied_end(&self) -> Offset {
        let is_at_record = |event: &&StartupEvent| {
            event.fails_log() && matches!(event.effect, StartupEffect::FailsAtRecord | StartupEffect::FailsReading)
        };
        let in_log = |event: &&StartupEvent| {
            event.location.file.as_ref().is_some_and(|file| file.extension().is_some_and(|end| end == "log"))
        };
        self.events
            .iter()
            .filter(is_at_record)
            .filter(in_log)
            .filter_map(|event| event.location.offset)
            .fold(self.log_end.1, Offset::min)
    }

    /// The events that keep the node from starting, or cost it records. `defects` are those of its files.
    pub(crate) fn blockers<'a>(&'a self, defects: &'a [impl Borrow<Defect>]) -> impl Iterator<Item = &'a StartupEvent> {
        self.events.iter().filter(|event| {
            let mut here =
                defects.iter().map(Borrow::borrow).filter(|defect| defect.location == event.location).peekable();
            match event.effect {
                StartupEffect::Truncates => event.lost.is_some(),
                StartupEffect::DropsLog => event.lost.is_some() || here.any(|defect| defect.lost.is_some()),
                // Below error severity, only some releases stop.
                StartupEffect::FailsAtRecord => {
                    here.peek().is_none() || here.any(|defect| defect.severity == Severity::Error)
                }
                // The defect itself already reports this.
                StartupEffect::StartsEmpty => false,
                _ => true,
            }
        })
    }
}

/// Returns what Kafka would do with a log that has these defects, in order.
// Kafka: KafkaRaftLog.createLog and recoverSnapshots, then RecordsSnapshotReader and RecordsIterator.
pub(crate) fn startup_events(log: &Log, defects: &Defects) -> Vec<StartupEvent> {
    // A single segment cannot predict a start: the earlier files may still be on the node.
    if defects.is_empty() || defects.counts().any(|(code, ..)| code == Code::HistoryMissing) {
        return Vec::new();
    }
    let refusals = defects.stored().iter().filter(|defect| is_refused(log, defect));
    let mut events: Vec<_> =
        refusals.map(|defect| StartupEvent::new(StartupEffect::Refuses, defect, "refuses to start")).collect();
    for effect in [StartupEffect::Hangs, StartupEffect::SwapsSegment] {
        events.extend(defects.stored().iter().filter(|defect| defect.effect == Some(effect)).map(|defect| {
            let description = defect.kafka.clone().unwrap_or_default();
            StartupEvent { lost: defect.lost.clone(), ..StartupEvent::new(effect, defect, description) }
        }));
    }
    let remaining = predict_truncation(log, defects, &mut events);
    let latest = latest_snapshot(log);
    let is_dropped = latest.as_ref().is_some_and(|latest| predict_dropped_log(latest, remaining, log, &mut events));
    if let Some((_, _, path)) = &latest {
        events.extend(predict_snapshot_load(log, path, defects));
    }
    if log.segments().is_empty() {
        events.extend(predict_empty_start(log, defects));
    }
    if !is_dropped {
        events.extend(read_loop::find_read_loop(log));
        events.extend(reapplied_records::find_reapplied_record(log));
    }
    events.extend(predict_replay(log, defects, is_dropped));
    events
}

/// The event for a log whose segments are gone.
fn predict_empty_start(log: &Log, defects: &Defects) -> Option<StartupEvent> {
    let missing = defects.stored().iter().find(|defect| defect.code == Code::MissingEnd)?;
    let description = match log.snapshot() {
        Some(snapshot) => {
            let end = snapshot.kind().end()?;
            format!("silently begins an empty log at offset {end}; what came after the snapshot is lost")
        }
        None => "silently starts an empty cluster".to_owned(),
    };
    Some(StartupEvent {
        lost: missing.lost.clone(),
        ..StartupEvent::new(StartupEffect::StartsEmpty, missing, description)
    })
}

fn is_refused(log: &Log, defect: &Defect) -> bool {
    match defect.code {
        Code::BadSideFile | Code::NoIdentity => true,
        Code::MisnamedFile => defect.severity == Severity::Error,
        // Kafka checks only the names, so even a damaged snapshot that covers the log start passes.
        Code::StateBeforeUnknown => latest_snapshot(log).is_none() && log.until().is_none(),
        Code::SideFileMismatch => {
            defect.location.file.as_ref().is_some_and(|file| file.ends_with("partition.metadata"))
        }
        _ => defect.effect == Some(StartupEffect::Refuses),
    }
}

/// Adds the truncation event, if any. Returns the end offset and last epoch of the log after a start.
fn predict_truncation(log: &Log, defects: &Defects, events: &mut Vec<StartupEvent>) -> (Option<Offset>, Option<Epoch>) {
    let last = |before: Option<&Location>| {
        let is_cut = |file: &LogFile| before.is_some_and(|truncation| truncation.file.as_ref() == Some(file.path()));
        // Take all batches before the truncation point.
        let is_later = |file: &&LogFile| before.is_some_and(|truncation| Some(file.path()) > truncation.file.as_ref());
        let files = log.segments().iter().take_while(|file| !is_later(file));
        // Kafka: LeaderEpochFileCache keeps the latest epoch, also when a batch of an earlier one follows.
        let mut epoch = None;
        files
            .flat_map(|file| {
                let to = before.filter(|_| is_cut(file)).and_then(|truncation| truncation.position);
                log.file_batches(file).take_while(move |batch| to.is_none_or(|to| batch.position() < to))
            })
            .filter(Batch::has_valid_crc)
            .inspect(|batch| epoch = epoch.max(Some(batch.header().epoch)))
            .last()
            .map(|batch| batch.header().last_offset().plus(1))
            .zip(epoch)
    };
    let all = last(None);
    let Some(truncation) = log.truncation() else {
        // An empty last segment ends the log at the offset in its name.
        let named = log.segments().last().and_then(|file| match file.kind() {
            FileKind::Segment { base } => Some(base),
            _ => None,
        });
        return (all.map(|a| a.0).or(log.log_end()).max(named), all.map(|a| a.1));
    };
    let remaining = last(Some(&truncation.location));
    let begin = remaining.map(|l| l.0).or(truncation.location.offset);
    // Records covered by a snapshot are not lost.
    let kept = latest_snapshot(log).map_or(Offset(0), |(_, end, _)| end);
    // Batches found only by scanning damaged bytes are lost too.
    let (first, end) = salvageable_range(log, defects).unzip();
    let lost =
        begin.or(first).map(|begin| begin.max(kept)).zip(all.map(|a| a.0).max(end)).filter(|(from, end)| from < end);
    let lost = lost.map(|(from, end)| DataLoss {
        records: u64::try_from(end.0.saturating_sub(from.0)).ok(),
        offsets: Some((from, end.plus(-1))),
        bytes: None,
    });
    let later = match truncation.deleted_segments {
        0 => String::new(),
        1 => " and deletes the later segment".to_owned(),
        n => format!(" and deletes {n} later segments"),
    };
    let loss_text = match &lost {
        Some(DataLoss { offsets: Some((from, to)), .. }) if from == to => {
            format!(": offset {from} is lost")
        }
        Some(DataLoss { offsets: Some((from, to)), .. }) => {
            format!(": offsets {from} to {to} are lost")
        }
        _ if leaves_nothing(log, remaining.is_none()) => ": the log is then empty, as on a new node".to_owned(),
        _ => ", and loses no whole batch".to_owned(),
    };
    // Kafka: LogLoader recovers a segment that has no index separately, before it recovers the whole log.
    let index = truncation.location.file.as_ref().map(|file| file.with_extension("index"));
    let kept = match index.filter(|index| truncation.deleted_segments > 0 && !log.storage().is_file(index)) {
        Some(index) => {
            format!(
                " (without {}, as here, it keeps the later segments, after missing records)",
                file_name(&Location::file(index))
            )
        }
        None => String::new(),
    };
    let position = truncation.location.position.unwrap_or_default();
    events.push(StartupEvent {
        effect: StartupEffect::Truncates,
        code: Code::CrcMismatch,
        location: truncation.location.clone(),
        description: format!(
            "truncates {} at byte {position}{later}{loss_text}{kept}",
            file_name(&truncation.location)
        ),
        lost,
    });
    (begin, remaining.map(|l| l.1))
}

/// Whether truncating before the first batch leaves nothing.
fn leaves_nothing(log: &Log, before_all: bool) -> bool {
    before_all && log.snapshot().is_none() && log.segments().len() == 1
}

/// The offset range, end exclusive, of the batches found only by scanning damaged bytes.
fn salvageable_range(log: &Log, defects: &Defects) -> Option<(Offset, Offset)> {
    let in_log = |f: &&Defect| {
        let file = f.location.file.as_ref();
        file.is_some_and(|file| log.segments().iter().any(|s| s.path() == file))
    };
    let damaged = defects.stored().iter().filter(|f| f.code == Code::NotABatch);
    let salvageable = damaged.filter(in_log).flat_map(|f| &f.salvageable);
    let spans = salvageable.filter(|o| o.crc.is_some()).map(|o| o.offsets);
    spans.map(|(first, last)| (first, last.plus(1))).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}

fn file_name(location: &Location) -> String {
    let file_name = location.file.as_ref().and_then(|path| path.file_name());
    file_name.unwrap_or_default().to_string_lossy().into_owned()
}

/// The snapshot that Kafka would load. It chooses by name and does not check for a footer.
fn latest_snapshot(log: &Log) -> Option<(Epoch, Offset, Arc<Path>)> {
    let start = log.segments().first().and_then(|file| match file.kind() {
        FileKind::Segment { base } => Some(base),
        _ => None,
    });
    log.snapshot_paths()
        .cloned()
        .filter_map(|path| match FileKind::from_finished_snapshot_path(&path)? {
            FileKind::Snapshot { end, epoch } => Some((epoch, end, path)),
            _ => None,
        })
        // Snapshots that end before the log starts are deleted first.
        .filter(|(_, end, _)| start.is_none_or(|start| *end >= start))
        .max_by_key(|(epoch, end, _)| (*epoch, *end))
}

fn predict_dropped_log(
    (epoch, end, path): &(Epoch, Offset, Arc<Path>),
    (log_end, last): (Option<Offset>, Option<Epoch>),
    log: &Log,
    events: &mut Vec<StartupEvent>,
) -> bool {
    if log.segments().is_empty() || end.0 == 0 {
        return false;
    }
    let is_ahead = match last {
        Some(last) => epoch > &last || (*epoch == last && log_end.is_some_and(|e| *end > e)),
        None => true,
    };
    if !is_ahead {
        return false;
    }
    let lost = log.log_end().filter(|log_end| log_end > end).map(|log_end| DataLoss {
        records: u64::try_from(log_end.0.saturating_sub(end.0)).ok(),
        offsets: Some((*end, log_end.plus(-1))),
        bytes: None,
    });
    let location = Location::file(Arc::clone(path));
    events.push(StartupEvent {
        effect: StartupEffect::DropsLog,
        code: Code::SnapshotAhead,
        description: format!(
            "deletes the whole log and begins it again at offset {end}: {} is ahead of what is left",
            file_name(&location)
        ),
        location,
        lost,
    });
    true
}

/// The event for a snapshot that fails to load, or loads only in part.
fn predict_snapshot_load(log: &Log, path: &Arc<Path>, defects: &Defects) -> Option<StartupEvent> {
    use Code::{CrcMismatch, EmptySnapshot, NoFooter, NoHeader, NotABatch, UnreadableFile, UnsupportedMagic, ZeroTail};
    let first = |codes: &[Code]| {
        let mut own = defects.stored().iter().filter(|defect| defect.location.file.as_ref() == Some(path));
        own.find(|defect| codes.contains(&defect.code) && defect.effect != Some(StartupEffect::LoadsPartialSnapshot))
    };
    let file = file_name(&Location::file(Arc::clone(path)));
    let fails = |defect| StartupEvent::new(StartupEffect::FailsLoading, defect, format!("stops while it loads {file}"));
    if let Some(defect) = first(&[CrcMismatch, ZeroTail, NotABatch, UnsupportedMagic, UnreadableFile, NoHeader]) {
        return Some(fails(defect));
    }
    let part = first(&[EmptySnapshot, NoFooter])?;
    let loads = |description| StartupEvent::new(StartupEffect::LoadsPartialSnapshot, part, description);
    let event = if part.code == NoFooter && part.location.position == Some(Position(0)) {
        fails(part)
    } else if part.effect == Some(StartupEffect::FailsLoading) {
        StartupEvent::new(StartupEffect::FailsLoading, part, part.kafka.clone().unwrap_or_default())
    } else if part.code == EmptySnapshot {
        loads(format!("silently loads {file} as an empty state"))
    } else {
        let count = |log: Log| State::read(Arc::new(log)).image().topics().len();
        let counts = log.reopen_as_kafka().ok().map(|loaded| (count(loaded), count(log.clone())));
        let topics =
            counts.filter(|(loaded, all)| loaded < all).map(|(loaded, all)| format!(": {loaded} of {all} topics"));
        loads(format!("silently loads what is there of {file}{}", topics.unwrap_or_default()))
    };
    Some(StartupEvent { lost: part.lost.clone(), ..event })
}

/// The events for the first batch and record that stop a node before the truncation point. `is_dropped` means that
/// Kafka deletes the whole log.
fn predict_replay(log: &Log, defects: &Defects, is_dropped: bool) -> Vec<StartupEvent> {
    let truncation = log.truncation().map(|truncation| &truncation.location);
    let is_segment = |file: &Arc<Path>| log.segments().iter().any(|segment| segment.path() == file);
    let latest = latest_snapshot(log).map(|(.., path)| path);
    // Kafka loads only the newest snapshot.
    let is_unread =
        |file: &Arc<Path>| Some(file) != latest.as_ref() && log.ignored_files().iter().any(|p| p.path == *file);
    // Recovery truncates one segment and deletes those after it. Their names sort by offset.
    let is_reached = |defect: &&Defect| {
        let is_cut_off = truncation.is_some_and(|truncation| {
            (&defect.location.file, defect.location.position) >= (&truncation.file, truncation.position)
        });
        defect
            .location
            .file
            .as_ref()
            .is_none_or(|file| !(is_unread(file) || (is_dropped || is_cut_off) && is_segment(file)))
    };
    let reached: Vec<&Defect> = defects.stored().iter().filter(is_reached).collect();
    let is_in_log = |defect: &Defect| {
        defect.location.file.as_ref().is_some_and(is_segment)
            && defect.location.offset.is_none_or(|offset| offset >= log.apply_from())
    };
    let is_undecodable = |defect: &Defect| defect.effect == Some(StartupEffect::FailsReading);
    let stops_reader = |defect: &&Defect| match defect.code {
        Code::UnsupportedMagic | Code::BadCompression | Code::UnexpectedRecordForm | Code::BadControlRecord => {
            is_in_log(defect)
        }
        // A wrong count or delta alone does not stop the reader.
        Code::BadRecordFrame | Code::RecordCountMismatch => defect.lost.is_some() && is_in_log(defect),
        _ => is_undecodable(defect) && defect.severity > Severity::Info,
    };
    let all = || reached.iter().copied();
    let describe_offset = |defect: &Defect| {
        defect.location.offset.map_or_else(|| "a record".to_owned(), |offset| format!("offset {offset}"))
    };
    let mut events = Vec::new();
    if let Some(defect) = all().filter(stops_reader).min_by_key(|defect| defect.location.offset) {
        let description = format!("stops reading at {}: no node starts on this log", describe_offset(defect));
        events.push(StartupEvent::new(StartupEffect::FailsReading, defect, description));
    }
    if let Some(defect) = all().find(|defect| defect.code == Code::NoMetadataVersion) {
        events.push(StartupEvent::new(StartupEffect::FailsAtRecord, defect, "stops as a controller of 4.x"));
    }
    for defect in all() {
        let is_open = defect.code == Code::OpenTransaction && defect.severity == Severity::Error;
        let description = if defect.effect == Some(StartupEffect::FailsAfterLoading) && !is_dropped {
            "resigns whenever it becomes the active controller"
        } else if defect.code == Code::UnwritableState || is_open {
            "stops as a controller after loading the log"
        } else {
            continue;
        };
        events.push(StartupEvent::new(StartupEffect::FailsAfterLoading, defect, description));
    }
    // Report records that only some releases reject separately from those that all reject.
    let is_by_release = |defect: &&Defect| matches!(defect.code, Code::UnsupportedLevel | Code::DraftVersion);
    if let Some(defect) = all().find(is_by_release) {
        let description =
            format!("stops as a controller at {} unless its release supports it", describe_offset(defect));
        events.push(StartupEvent::new(StartupEffect::FailsAtRecord, defect, description));
    }
    if let Some(defect) = all().find(|p| p.rest_loads.is_some() && !is_by_release(p) && !is_undecodable(p)) {
        let rest =
            if defect.rest_loads == Some(true) { "the rest would load" } else { "the rest does not load either" };
        let description = format!("stops as a controller at {}; {rest}", describe_offset(defect));
        events.push(StartupEvent::new(StartupEffect::FailsAtRecord, defect, description));
    }
    events
}
