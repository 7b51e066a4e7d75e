//! Predicts what Kafka would do with a node's metadata at its next start, given all its defects
//! together.

mod read_loop;
mod reapplied_records;
pub mod replay_bugs;

use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::problem::{Code, DataLoss, Defect, Defects, Problem, Severity, StartupEffect};
use crate::evidence::{LogEnd, Node};
use crate::image::State;
use crate::log::{Batch, FileKind, Log, file_name};
use crate::record::MirrorTopicStateChangeRecord;
use serde::Serialize;
use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;

/// How a node's start goes.
#[derive(Clone, Debug, PartialEq)]
pub struct StartupPrediction {
    /// In order. Empty if Kafka would load everything.
    pub events: Vec<StartupEvent>,
    /// The end of its log after Kafka's recovery, which is what it stands for election with.
    pub recovered_log_end: LogEnd,
}

/// Something that Kafka does at a start, besides loading.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct StartupEvent {
    /// What Kafka does.
    pub effect: StartupEffect,
    /// The kind of defect that leads to it.
    pub code: Code,
    /// Where it happens.
    #[serde(skip)]
    pub location: Location,
    /// What Kafka would do, in one or more complete sentences.
    #[serde(rename = "summary")]
    pub description: String,
    /// A shorter description without the location and the lost offsets, for a problem that shows
    /// those itself.
    #[serde(skip)]
    pub local_description: Option<String>,
    /// The records that it loses.
    #[serde(skip)]
    pub lost: Option<DataLoss>,
}

impl StartupEvent {
    pub(super) fn new(
        effect: StartupEffect,
        code: Code,
        location: Location,
        description: String,
    ) -> Self {
        Self { effect, code, location, description, local_description: None, lost: None }
    }

    fn from_defect(effect: StartupEffect, defect: &Defect, description: impl Into<String>) -> Self {
        Self::new(effect, defect.code, defect.location.clone(), description.into())
    }

    /// Whether the node does not come up, or comes up without a part of its state, because of its
    /// metadata directory.
    fn makes_log_unusable(&self) -> bool {
        use StartupEffect::{DropsLog, StartsEmpty, Truncates};
        let is_identity =
            self.location.file.as_ref().is_some_and(|file| file.ends_with("meta.properties"));
        !matches!(self.effect, Truncates | DropsLog | StartsEmpty)
            && !is_identity
            && !self.code.depends_on_release()
    }
}

impl StartupPrediction {
    /// Predicts the next start of a node from its files.
    pub fn predict(node: &Node) -> Self {
        // The recovery lists the directory again, which may have been removed since it was read.
        let is_still_there = node.log.dir().is_some_and(|dir| node.log.storage().is_dir(dir));
        let recovery =
            if is_still_there { node.log.simulate_recovery().and_then(Result::ok) } else { None };
        let events = startup_events(
            &node.log,
            node.defects(),
            recovery.as_ref().is_some_and(|log| log.is_dropped_for_snapshot),
        );
        let (epoch, end) = match recovery {
            Some(recovery) if node.log.cutoff_offset().is_none() => (recovery.epoch, recovery.end),
            _ => node.log_end(),
        };
        // Without an index Kafka keeps the segments after a truncated one, but cannot read past the
        // missing records.
        let end = truncated_ranges(&events).map(|(first, _)| first).fold(end, Offset::min);
        let epoch = node
            .log
            .trusted_batch_at(end.plus(-1))
            .map_or(epoch, |batch| batch.header.epoch.min(epoch));
        Self { events, recovered_log_end: (epoch, end) }
    }

    /// Whether no release of Kafka comes up on this log with all that is in it.
    pub(crate) fn is_log_unusable(&self) -> bool {
        self.events.iter().any(StartupEvent::makes_log_unusable)
    }

    /// The offset after the last record that the node gets to apply.
    pub(crate) fn applied_end_offset(&self) -> Offset {
        let is_at_record = |event: &&StartupEvent| {
            event.makes_log_unusable()
                && matches!(
                    event.effect,
                    StartupEffect::FailsAtRecord | StartupEffect::FailsAtBatch
                )
        };
        let in_log = |event: &&StartupEvent| {
            event
                .location
                .file
                .as_ref()
                .is_some_and(|file| file.extension().is_some_and(|end| end == "log"))
        };
        let events = self.events.iter().filter(is_at_record).filter(in_log);
        events.filter_map(|event| event.location.offset).fold(self.recovered_log_end.1, Offset::min)
    }

    /// The events that keep the node from starting, or cost it records. `problems` are those of its
    /// files.
    pub(crate) fn harmful_events<'a>(
        &'a self,
        problems: &'a [Problem],
    ) -> impl Iterator<Item = &'a StartupEvent> {
        self.events.iter().filter(|event| {
            let mut here =
                problems.iter().filter(|problem| problem.location == event.location).peekable();
            match event.effect {
                StartupEffect::Truncates => event.lost.is_some(),
                StartupEffect::DropsLog => {
                    event.lost.is_some() || here.any(|problem| problem.lost.is_some())
                }
                // Below error severity, only some releases stop.
                StartupEffect::FailsAtRecord => {
                    here.peek().is_none() || here.any(|problem| problem.severity == Severity::Error)
                }
                // The defect itself already reports this.
                StartupEffect::StartsEmpty => false,
                _ => true,
            }
        })
    }
}

/// The first and last offset of each part of the log that a start cuts off.
pub(crate) fn truncated_ranges(events: &[StartupEvent]) -> impl Iterator<Item = (Offset, Offset)> {
    let truncations = events.iter().filter(|event| event.effect == StartupEffect::Truncates);
    truncations.filter_map(|event| event.lost.as_ref()?.first_and_last_offset)
}

/// Returns what Kafka would do with a log that has these defects, in order. `drops_log` is from
/// [`Log::simulate_recovery`].
// Kafka: KafkaRaftLog.createLog and recoverSnapshots, then RecordsSnapshotReader and
// RecordsIterator.
fn startup_events(log: &Log, defects: &Defects, drops_log: bool) -> Vec<StartupEvent> {
    // A single segment cannot predict a start: the earlier files may still be on the node.
    if defects.is_empty() || defects.counts().any(|(code, ..)| code == Code::PartialLog) {
        return Vec::new();
    }
    // Nor can a damaged archive: the node may have whatever is missing from it.
    if log.archive_damage().is_some() {
        return Vec::new();
    }

    let refusals = defects.stored().iter().filter(|defect| prevents_start(log, defect));
    let mut events: Vec<_> = refusals
        .map(|defect| {
            StartupEvent::from_defect(
                StartupEffect::Refuses,
                defect,
                "Kafka would refuse to start.",
            )
        })
        .collect();
    for effect in [StartupEffect::Hangs, StartupEffect::SwapsSegment] {
        events.extend(
            defects.stored().iter().filter(|defect| defect.startup_effect == Some(effect)).map(
                |defect| {
                    let description = defect.kafka_behavior.clone().unwrap_or_default();
                    StartupEvent {
                        lost: defect.lost.clone(),
                        ..StartupEvent::from_defect(effect, defect, description)
                    }
                },
            ),
        );
    }
    events.extend(predict_truncation(log, defects));
    let latest = latest_snapshot_by_name(log);
    let is_dropped = drops_log && !log.segments().is_empty();
    if is_dropped && let Some((_, end, path)) = &latest {
        events.push(dropped_log_event(log, *end, path));
    }
    if let Some((_, _, path)) = &latest {
        events.extend(predict_snapshot_load(log, path, defects));
    }
    if log.segments().is_empty() {
        events.extend(predict_empty_start(log, defects));
    }
    if !is_dropped {
        events.extend(read_loop::find_read_loop(log));
        events.extend(reapplied_records::find_reapply_failure(log));
    }
    events.extend(predict_replay(log, defects, is_dropped));
    events
}

/// The event for a log whose segments are gone.
fn predict_empty_start(log: &Log, defects: &Defects) -> Option<StartupEvent> {
    let missing = defects.stored().iter().find(|defect| defect.code == Code::MissingLogEnd)?;
    let description = match log.snapshot() {
        Some(snapshot) => {
            let end = snapshot.kind.snapshot_end()?;
            format!(
                "Kafka would silently begin an empty log at offset {end}. Everything after the \
                 snapshot would be lost."
            )
        }
        None => "Kafka would silently start an empty cluster.".to_owned(),
    };
    let event = StartupEvent::from_defect(StartupEffect::StartsEmpty, missing, description);
    Some(StartupEvent { lost: missing.lost.clone(), ..event })
}

fn prevents_start(log: &Log, defect: &Defect) -> bool {
    match defect.code {
        Code::BadSideFile | Code::NoMetaProperties => true,
        Code::MisnamedFile => defect.severity == Severity::Error,
        // Kafka checks only the names, so even a damaged snapshot that covers the log start passes.
        Code::NoBaseSnapshot => {
            latest_snapshot_by_name(log).is_none() && log.cutoff_offset().is_none()
        }
        Code::SideFileMismatch => {
            defect.location.file.as_ref().is_some_and(|file| file.ends_with("partition.metadata"))
        }
        _ => defect.startup_effect == Some(StartupEffect::Refuses),
    }
}

/// The event for the first damage in the segments, at which Kafka truncates the log.
fn predict_truncation(log: &Log, defects: &Defects) -> Option<StartupEvent> {
    let truncation = log.startup_truncation()?;
    let location = &truncation.location;
    let position = location.position.unwrap_or_default();
    let last =
        log.segments().iter().flat_map(|file| log.file_batches(file)).rfind(Batch::has_valid_crc);
    // Batches found only by scanning damaged bytes are lost too, but records that a snapshot covers
    // are not.
    let (first_salvageable, salvageable_end) = salvageable_range(log, defects).unzip();
    let snapshot_end = latest_snapshot_by_name(log).map_or(Offset(0), |(_, end, _)| end);
    let from = location.offset.or(first_salvageable).map(|from| from.max(snapshot_end));
    let lost = from.zip(last.map(|batch| batch.header.next_offset()).max(salvageable_end));
    let lost =
        lost.filter(|(from, end)| from < end).map(|(from, end)| DataLoss::from_offsets(from..end));
    let leaves_nothing =
        position == Position(0) && log.snapshot().is_none() && log.segments().len() == 1;
    let loss = match lost.as_ref().and_then(|lost| lost.first_and_last_offset) {
        Some((first, last)) if first == last => format!("Offset {first} would be lost."),
        Some((first, last)) => format!("Offsets {first}-{last} would be lost."),
        None if leaves_nothing => "The log would then be empty, as on a new node.".to_owned(),
        None => "No complete batch would be lost.".to_owned(),
    };
    // Kafka: LogLoader recovers a segment that has no index separately, before it recovers the
    // whole log.
    let index = location.file.as_ref().map(|file| file.with_extension("index"));
    let index =
        index.filter(|index| truncation.deleted_segment_count > 0 && !log.storage().is_file(index));
    let later_segments = match &index {
        Some(index) => format!(
            " but keep the later segments, because {} is missing. That would leave a gap in the \
             log",
            file_name(index)
        ),
        None => truncation.describe_deletions(),
    };
    let name = location.file.as_deref().map(file_name).unwrap_or_default();
    let place =
        if log.is_shifted(location) { String::new() } else { format!(" at byte {position}") };
    let mut description = format!("Kafka would truncate {name}{place}{later_segments}.");
    let mut local = format!("On startup, Kafka would truncate this segment{later_segments}.");
    if index.is_none() {
        description = format!("{description} {loss}");
        local = format!("{local} {loss}");
    }
    let event = StartupEvent::new(
        StartupEffect::Truncates,
        Code::CrcMismatch,
        location.clone(),
        description,
    );
    Some(StartupEvent { lost, local_description: Some(local), ..event })
}

/// The offset range, end exclusive, of the batches found only by scanning damaged bytes.
fn salvageable_range(log: &Log, defects: &Defects) -> Option<(Offset, Offset)> {
    let in_log =
        |defect: &&Defect| defect.location.file.as_ref().is_some_and(|file| log.has_segment(file));
    let damaged = defects.stored().iter().filter(|defect| defect.code == Code::NotABatch);
    let salvageable = damaged.filter(in_log).flat_map(|defect| &defect.salvageable_batches);
    let spans = salvageable.filter(|o| o.verified_crc.is_some()).map(|o| o.first_and_last_offset);
    spans.map(|(first, last)| (first, last.plus(1))).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}

/// The snapshot that Kafka would load. It chooses by name and does not check for a footer.
fn latest_snapshot_by_name(log: &Log) -> Option<(Epoch, Offset, Arc<Path>)> {
    let start = log.segments().first().and_then(|file| file.kind.base_offset());
    log.snapshot_paths()
        .cloned()
        .filter_map(|path| match FileKind::from_finished_snapshot_path(&path)? {
            FileKind::Snapshot { snapshot_end, epoch } => Some((epoch, snapshot_end, path)),
            _ => None,
        })
        // Snapshots that end before the log starts are deleted first.
        .filter(|(_, end, _)| start.is_none_or(|start| *end >= start))
        .max_by_key(|(epoch, end, _)| (*epoch, *end))
}

/// The event for a snapshot that ends at `end`, and is ahead of what recovery leaves of the log.
fn dropped_log_event(log: &Log, end: Offset, snapshot: &Path) -> StartupEvent {
    let lost = log
        .segments_end()
        .filter(|log_end| *log_end > end)
        .map(|log_end| DataLoss::from_offsets(end..log_end));
    let location = Location::file(snapshot);
    let name = file_name(snapshot);
    let description = format!(
        "Kafka would delete the entire log and restart it at offset {end}, because {name} is ahead \
         of what is left."
    );
    StartupEvent {
        local_description: Some(format!("On startup, {description}")),
        effect: StartupEffect::DropsLog,
        code: Code::SnapshotAhead,
        location,
        description,
        lost,
    }
}

/// The event for a snapshot that fails to load, or loads only in part.
fn predict_snapshot_load(log: &Log, path: &Arc<Path>, defects: &Defects) -> Option<StartupEvent> {
    use Code::{
        CrcMismatch, EmptySnapshot, NoFooter, NoHeader, NotABatch, UnreadableFile,
        UnsupportedMagic, ZeroTail,
    };
    let first = |codes: &[Code]| {
        let mut in_file =
            defects.stored().iter().filter(|defect| defect.location.file.as_ref() == Some(path));
        in_file.find(|defect| {
            codes.contains(&defect.code)
                && defect.startup_effect != Some(StartupEffect::LoadsPartialSnapshot)
        })
    };
    let file = file_name(path);
    let fails = |defect| {
        StartupEvent::from_defect(
            StartupEffect::FailsInSnapshot,
            defect,
            format!("Kafka would fail while loading {file}."),
        )
    };
    if let Some(defect) =
        first(&[CrcMismatch, ZeroTail, NotABatch, UnsupportedMagic, UnreadableFile, NoHeader])
    {
        return Some(fails(defect));
    }
    let part = first(&[EmptySnapshot, NoFooter])?;
    let loads = |description| {
        StartupEvent::from_defect(StartupEffect::LoadsPartialSnapshot, part, description)
    };
    let event = if part.code == NoFooter && part.location.position == Some(Position(0)) {
        fails(part)
    } else if part.startup_effect == Some(StartupEffect::FailsInSnapshot) {
        StartupEvent::from_defect(
            StartupEffect::FailsInSnapshot,
            part,
            part.kafka_behavior.clone().unwrap_or_default(),
        )
    } else if part.code == EmptySnapshot {
        loads(format!("Kafka would silently load {file} as an empty state."))
    } else {
        let count = |log: Log| State::read(Arc::new(log)).image().topics().len();
        let counts = log.reopen_as_kafka().ok().map(|loaded| (count(loaded), count(log.clone())));
        let topics = counts
            .filter(|(loaded, all)| loaded < all)
            .map(|(loaded, all)| format!(" ({loaded} of {all} topics)"));
        loads(format!(
            "Kafka would silently load only part of {file}{}.",
            topics.unwrap_or_default()
        ))
    };
    Some(StartupEvent { lost: part.lost.clone(), ..event })
}

/// The events for the first batch and record that stop a node before the truncation point.
/// `drops_log` means that Kafka deletes the whole log.
fn predict_replay(log: &Log, defects: &Defects, drops_log: bool) -> Vec<StartupEvent> {
    let truncation = log.startup_truncation().map(|truncation| &truncation.location);
    let is_segment = |file: &Arc<Path>| log.has_segment(file);
    let latest = latest_snapshot_by_name(log).map(|(.., path)| path);
    // Kafka loads only the newest snapshot.
    let ignored: HashSet<_> = log.ignored_files().iter().map(|file| &file.path).collect();
    let is_unread = |file: &Arc<Path>| Some(file) != latest.as_ref() && ignored.contains(file);
    // Recovery truncates one segment and deletes those after it. Their names sort by offset.
    let is_reached = |defect: &&Defect| {
        let is_cut_off = truncation.is_some_and(|truncation| {
            (&defect.location.file, defect.location.position)
                >= (&truncation.file, truncation.position)
        });
        let file = defect.location.file.as_ref();
        file.is_none_or(|file| !(is_unread(file) || (drops_log || is_cut_off) && is_segment(file)))
    };
    let reached: Vec<&Defect> = defects.stored().iter().filter(is_reached).collect();
    let is_in_log = |defect: &Defect| {
        defect.location.file.as_ref().is_some_and(is_segment)
            && defect.location.offset.is_none_or(|offset| offset >= log.first_applied_offset())
    };
    let is_undecodable =
        |defect: &Defect| defect.startup_effect == Some(StartupEffect::FailsAtBatch);
    let stops_reader = |defect: &&Defect| match defect.code {
        Code::UnsupportedMagic
        | Code::BadCompression
        | Code::UnexpectedRecordForm
        | Code::BadControlRecord => is_in_log(defect),
        // A wrong count or delta alone does not stop the reader.
        Code::BadRecordFrame | Code::RecordCountMismatch => {
            defect.lost.is_some() && is_in_log(defect)
        }
        _ => is_undecodable(defect) && defect.severity > Severity::Info,
    };
    let all = || reached.iter().copied();
    let describe_offset = |defect: &Defect| match defect.location.offset.map(Offset::known) {
        Some(Some(offset)) => format!("offset {offset}"),
        Some(None) => "a record of this snapshot".to_owned(),
        None => "a record".to_owned(),
    };
    let mut events = Vec::new();
    if let Some(defect) = all().filter(stops_reader).min_by_key(|defect| defect.location.offset) {
        let description = format!(
            "Kafka would stop reading at {}, so no node can start with this log.",
            describe_offset(defect)
        );
        events.push(StartupEvent::from_defect(StartupEffect::FailsAtBatch, defect, description));
    }
    if let Some(defect) = all().find(|defect| defect.code == Code::NoMetadataVersion) {
        events.push(StartupEvent::from_defect(
            StartupEffect::FailsAtRecord,
            defect,
            "A 4.x controller would fail to start.",
        ));
    }
    for defect in all() {
        let is_open = defect.code == Code::OpenTransaction && defect.severity == Severity::Error;
        let description =
            if defect.startup_effect == Some(StartupEffect::FailsAfterLoading) && !drops_log {
                "The controller would resign every time it becomes active."
            } else if defect.code == Code::UnrepresentableState || is_open {
                "A controller would stop after loading the log."
            } else {
                continue;
            };
        events.push(StartupEvent::from_defect(
            StartupEffect::FailsAfterLoading,
            defect,
            description,
        ));
    }
    // Report records that only some releases reject separately from those that all reject.
    let is_by_release =
        |defect: &&Defect| matches!(defect.code, Code::UnsupportedLevel | Code::DraftVersion);
    if let Some(defect) = all().find(is_by_release) {
        let place = describe_offset(defect);
        let description = if defect.code == Code::DraftVersion {
            let record = log.find_at_location(&defect.location).and_then(|(_, record)| record);
            let kip = match record.and_then(|record| record.api_key()) {
                Some(MirrorTopicStateChangeRecord::API_KEY) => "KIP-1279",
                _ => "KIP-1326",
            };
            format!("Only a build with {kip} can start. Released Kafka would stop at {place}.")
        } else {
            format!("A controller would stop at {place} unless its release supports that record.")
        };
        events.push(StartupEvent::from_defect(StartupEffect::FailsAtRecord, defect, description));
    }
    if let Some(defect) = all()
        .find(|p| p.loads_if_record_skipped.is_some() && !is_by_release(p) && !is_undecodable(p))
    {
        let rest = if defect.loads_if_record_skipped == Some(true) {
            "The rest of the log would load"
        } else {
            "The rest of the log would not load either"
        };
        let description =
            format!("A controller would stop at {}. {rest}.", describe_offset(defect));
        events.push(StartupEvent::from_defect(StartupEffect::FailsAtRecord, defect, description));
    }
    events
}
