//! The single pass over a log: counts records, applies them and collects defects.

use super::observer::{EventFilter, Observer};
use super::parallel::{RecordRun, ReplayItem, RunRecords};
use super::tally::{Tally, TypeTally};
use super::transactions::{Replay, Transaction, TransactionEnd};
use super::unapplied::UnappliedRecords;
use crate::base::bytes::{CursorError, CursorErrorKind};
use crate::base::error::Location;
use crate::base::ids::{Offset, Uuid};
use crate::base::problem::{Code, DataLoss, Defect, Defects, Severity, StartupEffect};
use crate::base::text::{Quoted, counted};
use crate::image::checks::{retired_records, shared_directories, unsupported_by_level};
use crate::image::conflict::{Conflict, record_location};
use crate::image::{DecodedRecord, Image, METADATA_VERSION, Provenance};
use crate::kafka::levels;
use crate::log::{Batch, Log, Record, RecordErrorKind};
use crate::record::schema::{Field, Schemas, Type};
use crate::record::{
    self, FeatureLevelRecord, Frame, FrameError, MetadataRecord, ParseError, ParsedRecord, PartitionChangeRecord,
    PartitionRecord,
};
use crate::source::RecordRef;
use std::collections::BTreeSet;

/// Consumes a log's items in order and accumulates the results.
pub(crate) struct Reader<'a, O> {
    log: &'a Log,
    batch: Option<Batch<'a>>,
    pub(crate) result: ReplayResult,
    pub(crate) observer: O,
}

/// The results accumulated during a pass.
#[derive(Clone, Debug)]
pub(crate) struct ReplayResult {
    /// Defects with records. Byte-level defects are stored in the log.
    pub(crate) defects: Defects,
    pub(crate) snapshot_tally: Tally,
    pub(crate) log_tally: Tally,
    pub(crate) unapplied: UnappliedRecords,
    /// The first offset in the files, if earlier records are missing.
    history_start: Option<Offset>,
    /// The level of metadata.version last read, in a transaction or not.
    level: Option<i16>,
    /// Whether a record that may set that level was not understood.
    level_may_be_missed: bool,
    /// The (type, version, level) combinations already reported as too new for the level.
    reported_versions: BTreeSet<(i16, i16, i16)>,
    /// Decides whether a decoded record is applied.
    pub(crate) filter: fn(&ParsedRecord<'_>) -> bool,
}

impl ReplayResult {
    /// The initial value, before the first record.
    pub(crate) fn new(log: &Log, filter: fn(&ParsedRecord<'_>) -> bool) -> Self {
        Self {
            defects: Defects::default(),
            snapshot_tally: Tally::default(),
            log_tally: Tally::default(),
            unapplied: UnappliedRecords::default(),
            history_start: history_start(log),
            level: None,
            level_may_be_missed: may_hide_level(log),
            reported_versions: BTreeSet::new(),
            filter,
        }
    }
}

impl<'a, O: Observer> Reader<'a, O> {
    /// Reports a record that cannot be applied, or is applied with a warning.
    pub(crate) fn report_conflict(&mut self, conflict: Conflict) {
        let history_start_offset = self.result.history_start.filter(|_| conflict.may_lack_history());
        let (handle, applied) = (conflict.record(), conflict.is_applied());
        let mut defect = conflict.into_defect(self.log);
        if let Some(start) = history_start_offset {
            if self.log.dir().is_none() {
                // The node itself has the files that are missing here.
                (defect.kafka, defect.rest_loads) = (None, None);
            }
            defect.severity = defect.severity.min(Severity::Warning);
            defect.summary.push_str(&format!("; it may be older than offset {start}, and that history is missing"));
        }
        self.observer.conflict(handle, &defect, applied);
        self.result.defects.push(defect);
    }

    /// Creates a reader that resumes from `learnt`.
    pub(crate) fn new(log: &'a Log, result: ReplayResult, observer: O) -> Self {
        Self { log, batch: None, result, observer }
    }

    fn tally(&mut self, batch: &Batch<'_>) -> &mut Tally {
        if batch.in_snapshot() { &mut self.result.snapshot_tally } else { &mut self.result.log_tally }
    }

    /// Counts a record. `kind` is `None` if its type is unreadable.
    fn count(&mut self, batch: &Batch<'_>, control: bool, kind: Option<i16>, bytes: u64) {
        self.observer.record();
        match kind {
            Some(kind) => self.tally(batch).add(control, kind, TypeTally { records: 1, bytes }),
            None => self.tally(batch).unframed.add(bytes),
        }
    }

    pub(crate) fn read_item(&mut self, item: ReplayItem<'a>, replay: &mut Replay) {
        if let ReplayItem::Batch(batch) = item {
            self.tally(&batch).add_batch();
            self.observer.batch(&batch);
            replay.begin_batch();
            if let Some(defect) = batch.check_not_empty() {
                self.report(defect, replay);
            }
            self.batch = Some(batch);
            return;
        }
        let Some(batch) = self.batch else { return };
        match item {
            ReplayItem::RecordRun(run) => self.read_run(&batch, run, replay),
            ReplayItem::Record(record) if batch.header().is_control() => {
                self.read_control_record(&batch, &record, replay);
            }
            ReplayItem::Record(record) => self.read_metadata_record(&batch, &record, replay),
            // The log has already reported the cause.
            ReplayItem::Fault(fault) if fault.kind == RecordErrorKind::NotDecompressed => {}
            ReplayItem::Fault(fault) => self.report(batch.record_error_defect(&fault), replay),
            ReplayItem::Batch(_) => {}
        }
    }

    /// Adds a defect, after those of all earlier records.
    fn report(&mut self, defect: Defect, replay: &mut Replay) {
        replay.flush_deferred(self);
        self.result.defects.push(defect);
    }

    fn read_run(&mut self, batch: &Batch<'_>, run: RecordRun, replay: &mut Replay) {
        let RecordRun { version, first, last, tally, records } = run;
        match records {
            RunRecords::Changes(changes) => {
                self.check_version(first, PartitionChangeRecord::API_KEY, version, replay);
                self.tally(batch).add(false, PartitionChangeRecord::API_KEY, tally);
                replay.defer_changes(changes, self);
            }
            RunRecords::Partitions(topic, mut partitions, counts) => {
                self.check_version(first, PartitionRecord::API_KEY, version, replay);
                self.tally(batch).add(false, PartitionRecord::API_KEY, tally);
                if self.observer.event_filter() != EventFilter::All {
                    partitions = replay.new_partitions(topic, partitions, counts, self);
                }
                for partition in partitions {
                    self.observer.record();
                    if self.accepts_partition(topic, partition.id(), replay) {
                        replay.apply_partition(batch.in_snapshot(), topic, partition, self);
                    }
                }
            }
        }
        if !batch.in_snapshot() {
            replay.set_provenance(provenance_at(batch, last));
        }
    }

    #[inline]
    fn accepts_partition(&self, topic: Uuid, partition: i32, replay: &Replay) -> bool {
        replay.in_transaction() || self.observer.accepts_partition(topic, partition)
    }

    fn read_control_record(&mut self, batch: &Batch<'_>, record: &Record<'_>, replay: &mut Replay) {
        let key = record.key().unwrap_or_default();
        let read = record::read_control(key, record.value().unwrap_or_default());
        let kind = record::control_type(key).unwrap_or(-1);
        let bytes = u64::from(record.length());
        let in_snapshot = batch.in_snapshot();
        self.count(batch, true, Some(kind), bytes);
        match read {
            Ok(control) => {
                let old = !in_snapshot && record.offset() < self.log.apply_from();
                // Skip voter sets older than the snapshot, but keep the leaders of all epochs.
                if !old || matches!(control, record::ControlRecord::LeaderChange(_)) {
                    replay.apply_control_record(record.reference(), batch.header().epoch, &control, self);
                }
                // Kafka: RecordsIterator throws on control types that Raft does not write.
                let reason = match control {
                    record::ControlRecord::Unknown { .. } => "which no release writes",
                    record::ControlRecord::Abort { .. } | record::ControlRecord::Commit { .. } => {
                        "the end of a producer's transaction, which metadata never has"
                    }
                    _ => return,
                };
                self.result.defects.push(
                    Defect::new(
                        Code::BadControlRecord,
                        self.record_location(record),
                        format!("control record of type {kind}, {reason}"),
                    )
                    .kafka("its Raft reader stops here"),
                );
            }
            Err(fault) => {
                let defect = Defect::new(Code::BadControlRecord, self.record_location(record), fault.to_string())
                    .lost(lost_record(record, in_snapshot))
                    .kafka("its Raft reader stops here");
                self.report(defect, replay);
            }
        }
    }

    fn read_metadata_record(&mut self, batch: &Batch<'_>, record: &Record<'_>, replay: &mut Replay) {
        let value = record.value().unwrap_or_default();
        let bytes = u64::from(record.length());
        let in_snapshot = batch.in_snapshot();
        let apply_from = self.log.apply_from();
        let offset = record.offset();
        if !in_snapshot && offset < apply_from {
            let kind = Frame::parse(value).ok().map(|frame| frame.api_key);
            self.count(batch, false, kind, bytes);
            return;
        }
        let handle = record.reference();
        let decoded = DecodedRecord::decode(self.log, record);
        let frame = decoded.frame();
        let kind = frame.map(|frame| frame.api_key);
        self.count(batch, false, kind, bytes);
        match decoded.parsed() {
            Some(parsed) => {
                if let MetadataRecord::FeatureLevel(level) = &parsed.record
                    && level.name.bytes() == METADATA_VERSION.as_bytes()
                {
                    self.result.level = Some(level.feature_level);
                }
                if let Some(frame) = frame {
                    self.check_version(handle, frame.api_key, frame.version, replay);
                }
                let is_accepted = match &parsed.record {
                    MetadataRecord::Partition(r) => self.accepts_partition(r.topic_id, r.partition_id, replay),
                    MetadataRecord::PartitionChange(r) => self.accepts_partition(r.topic_id, r.partition_id, replay),
                    _ => true,
                };
                if !is_accepted || !(self.result.filter)(parsed) {
                    // Filtered out by the caller.
                } else if in_snapshot {
                    replay.apply_snapshot_record(handle, &parsed.record, self);
                } else {
                    replay.apply_log_record(handle, &parsed.record, self);
                }
                if let (DecodedRecord::Typed(_), MetadataRecord::AccessControl(_)) = (&decoded, &parsed.record) {
                    self.report(withdrawn_defect(self.record_location(record)), replay);
                }
            }
            None => {
                self.result.unapplied.add(handle, &decoded, self.result.level);
                self.result.level_may_be_missed |= kind.is_none_or(|key| key == FeatureLevelRecord::API_KEY);
            }
        }
        if let Some(mut defect) = decoded.defect(|| self.record_location(record)) {
            if decoded.is_lost() {
                defect = defect.lost(lost_record(record, in_snapshot));
                self.observer.undecodable(handle, &defect);
            }
            self.report(defect, replay);
        }
        if !in_snapshot {
            replay.set_provenance(provenance_at(batch, offset));
        }
    }

    /// Reports a record version that the level does not write, once for each type, version and level.
    fn check_version(&mut self, handle: RecordRef, api_key: i16, version: i16, replay: &mut Replay) {
        if levels::is_draft(api_key, version)
            && version <= highest_version(api_key)
            && self.result.reported_versions.insert((api_key, version, i16::MAX))
        {
            let mut defect = Defect::new(
                Code::DraftVersion,
                record_location(self.log, handle),
                format!("{} of version {version}, a draft that no release up to 4.4 reads", type_name(api_key)),
            )
            .kafka("a controller of these releases stops at this record, and so does a broker that cannot decode it");
            defect.rest_loads = Some(true);
            self.report(defect, replay);
        }
        let Some(level) = self.result.level else {
            return;
        };
        if levels::writes(level, api_key, version) || !self.result.reported_versions.insert((api_key, version, level)) {
            return;
        }
        let Some(first) = levels::first_to_write(api_key, version) else {
            return;
        };
        let defect = Defect::new(
            Code::VersionAheadOfLevel,
            record_location(self.log, handle),
            format!(
                "{} of version {version} at metadata.version {}; levels below {} ({}) do not write it",
                type_name(api_key),
                levels::LevelText(level),
                first.level,
                first.name
            ),
        )
        .values(format!("metadata.version {} or later", first.level), level.to_string())
        .kafka("a release that only knows the finalized level cannot read the record");
        self.report(if version == 0 { defect.severity(Severity::Info) } else { defect }, replay);
    }

    fn record_location(&self, record: &Record<'_>) -> Location {
        record_location(self.log, record.reference())
    }

    pub(crate) fn check_final_state(&mut self, image: &Image, transactions: &[Transaction]) {
        // An open transaction is normal if reading stopped before the end of the log.
        let open = transactions.last().filter(|t| t.end == TransactionEnd::Open);
        if let Some(open) = open.filter(|_| !self.log.has_later_records()) {
            let name = Quoted(open.name.as_deref().unwrap_or("without a name"));
            let message =
                format!("transaction {name} is open, with {} pending", counted(open.records, "record", "records"));
            let defect = Defect::new(Code::OpenTransaction, record_location(self.log, open.begin), message);
            let level = image.features().metadata_version().map(|(level, _)| level);
            // Kafka: ActivationRecordsGenerator.recordsForNonEmptyLog.
            let known = level.is_none_or(|level| level >= levels::TRANSACTIONS);
            self.result.defects.push(if known {
                defect.kafka("the next controller aborts it when it becomes active")
            } else {
                defect
                    .severity(Severity::Error)
                    .kafka("a controller stops when it becomes active: metadata.version is too low for transactions")
            });
        }
        let known = self.result.history_start.is_none() && !self.result.level_may_be_missed;
        // Kafka: if the image is empty, a new leader writes the bootstrap records, whatever the log contains.
        let begun = !image.is_empty() || (open.is_some() && !self.log.has_later_records());
        if image.features().metadata_version().is_none() && known && begun {
            let used = self.log.snapshot().map(|file| file.path());
            // No release writes these without a metadata.version.
            let is_recent = image.features().others().next().is_some() || !image.cluster().controllers().is_empty();
            let partial_snapshot_codes = [Code::NoFooter, Code::EmptySnapshot];
            let mut all = self.log.defects().stored().iter();
            let message = if all.any(|f| partial_snapshot_codes.contains(&f.code) && f.location.file.as_ref() == used) {
                "metadata.version is not recorded in the readable part of the snapshot"
            } else if self.log.defects().counts().any(|(code, ..)| code == Code::OffsetGap) {
                "metadata.version is not recorded in the readable part of the log"
            } else if open.is_some() {
                "metadata.version is not recorded outside the transaction that never ended"
            } else if is_recent {
                "the record of metadata.version is missing, although a recent Kafka wrote this log"
            } else {
                "metadata.version is not recorded, as in logs that 3.0 to 3.2 wrote"
            };
            let defect = Defect::new(Code::NoMetadataVersion, Location::default(), message);
            self.result.defects.push(if is_recent {
                defect.severity(Severity::Error).kafka("a controller of 4.x stops on it: unknown metadata version")
            } else {
                defect.kafka("3.x assumes 3.0-IV1 (1); a controller of 4.x stops on it: unknown metadata version")
            });
        }
        unsupported_by_level::report(self.log, image, &mut self.result.defects);
        shared_directories::report_shared(self.log, image, &mut self.result.defects);
        if let Some(set) = image.quorum().voters() {
            let voters: BTreeSet<i32> = set.voters.iter().map(|v| v.id.0).collect();
            for (controller, mark) in image.decommissioned_controllers() {
                if voters.contains(&controller.id) {
                    let id = controller.id;
                    self.result.defects.push(
                        Defect::new(
                            Code::DecommissionedVoter,
                            record_location(self.log, mark.since),
                            format!("controller {id} is decommissioned but is still a live voter"),
                        )
                        .conflicts_with(record_location(self.log, set.record), format!("voters with {id} among them"))
                        .kafka("a level may be finalized that this voter cannot read"),
                    );
                }
            }
        }
    }
}

/// Whether damage may hide a record that sets the level. Missing offsets do not count, because Kafka lacks those
/// records too.
fn may_hide_level(log: &Log) -> bool {
    let mut all = log.defects().stored().iter();
    all.any(|defect| defect.code != Code::OffsetGap && log.hides_records(defect))
}

/// The first offset in the files, if earlier records are missing.
fn history_start(log: &Log) -> Option<Offset> {
    let missing = |f: &&Defect| matches!(f.code, Code::HistoryMissing | Code::StateBeforeUnknown);
    log.defects().stored().iter().find(missing)?.location.offset
}

/// The loss of one record.
fn lost_record(record: &Record<'_>, in_snapshot: bool) -> DataLoss {
    // Offsets inside a snapshot are not log offsets.
    let offset = record.offset();
    DataLoss {
        records: Some(1),
        offsets: (!in_snapshot).then_some((offset, offset)),
        bytes: Some(u64::from(record.length())),
    }
}

fn provenance_at(batch: &Batch<'_>, offset: Offset) -> Provenance {
    Provenance { offset, epoch: batch.header().epoch, time: batch.header().max_timestamp }
}

pub(crate) fn type_name(api_key: i16) -> &'static str {
    Schemas::builtin().metadata(api_key).map_or("record", |schema| schema.name())
}

/// Builds the defect for unknown tagged fields. `name` is the record type's name.
pub(crate) fn unknown_tags_defect(location: Location, name: &str, tags: u32) -> Defect {
    let tags = counted(tags, "tagged field", "tagged fields");
    let message = format!("{name} with {tags} that no known release writes");
    Defect::new(Code::UnknownTag, location, message).kafka("ignores them, and drops them from the next snapshot")
}

/// What Kafka does with a record that it cannot decode.
// Kafka: the Raft client decodes all records, whoever they are for.
const STOPS_EVERY_NODE: &str =
    "no node starts with this record in its log, and a running node stops when it fetches it";

/// Builds the defect for a record that cannot be decoded.
pub(crate) fn parse_error_defect(location: Location, error: &ParseError<'_>) -> Defect {
    let mut kafka = Some(STOPS_EVERY_NODE);
    let body = |malformed: &CursorError| format!("{malformed}, at byte {} of its value", malformed.position);
    let mut defect = match error {
        ParseError::Frame(FrameError::Preview) => Defect::new(
            Code::PreviewFrame,
            location,
            "record of the 2.8 preview format, which Kafka cannot upgrade and no later release reads",
        )
        .values("frame version 1", "frame version 0"),
        ParseError::Frame(FrameError::Malformed(
            _,
            CursorError { position: 0, kind: CursorErrorKind::UnexpectedEnd { left: 0, .. } },
        )) => {
            // Kafka: RecordsIterator throws before the value is decoded.
            kafka = Some("its Raft reader stops at this record");
            Defect::new(Code::BadFrame, location, "a record without a value")
        }
        ParseError::Frame(fault) => Defect::new(Code::BadFrame, location, format!("record value: {fault}")),
        ParseError::UnknownType(frame) => Defect::new(
            Code::UnknownRecordType,
            location,
            format!(
                "unknown record type {} (version {}){}",
                frame.api_key,
                frame.version,
                retired_records::describe_retired_type(frame.api_key)
                    .map_or_else(String::new, |description| format!(": {description}"))
            ),
        ),
        ParseError::UnknownVersion(frame) => {
            // Kafka: AbstractApiMessageSerde; the generated readers check versions of nested structs only.
            let has_nested_structs = has_nested_structs(frame.api_key);
            kafka = Some(STOPS_EVERY_NODE).filter(|_| has_nested_structs);
            let defect = Defect::new(
                Code::UnknownRecordVersion,
                location,
                format!(
                    "{} has version {}, which is newer than any known version",
                    type_name(frame.api_key),
                    frame.version
                ),
            )
            .values(
                format!("version {} at most", highest_version(frame.api_key)),
                format!("version {}", frame.version),
            );
            if has_nested_structs {
                defect
            } else {
                defect.kafka("reads it as the highest version it knows; a controller stops if that fails")
            }
        }
        ParseError::Body(frame, malformed) => {
            let defect = Defect::new(
                Code::BadRecord,
                location,
                format!("{} of version {}: {}", type_name(frame.api_key), frame.version, body(malformed)),
            );
            match malformed.kind {
                // Kafka: the generated readers ignore the size of a known tag and read the value by its type.
                CursorErrorKind::TagSize { size, used, .. } => {
                    kafka = None;
                    defect
                        .values(counted(used, "byte", "bytes"), counted(size, "byte", "bytes"))
                        .kafka("ignores this size and uses the field's own type")
                }
                _ => defect,
            }
        }
        ParseError::Leftover(frame, _, left) => Defect::new(
            Code::LeftoverBytes,
            location,
            format!(
                "{} of version {} with {} after its end: {}",
                type_name(frame.api_key),
                frame.version,
                counted(left.len(), "byte", "bytes"),
                retired_records::describe_old_layout(frame)
                    .unwrap_or_else(|| "a different layout with the same version number".to_owned())
            ),
        )
        .values("0 bytes left", counted(left.len(), "byte left", "bytes left")),
    };
    if let Some(kafka) = kafka {
        defect.rest_loads = Some(true);
        defect = defect.startup_effect(StartupEffect::FailsReading, kafka);
    }
    defect
}

/// AccessControlRecord is decoded with the schema of 3.3 and 3.4, where it had no effect.
fn withdrawn_defect(location: Location) -> Defect {
    let description = retired_records::describe_retired_type(6).unwrap_or_default();
    let mut defect =
        Defect::new(Code::UnknownRecordType, location, format!("record of type 6 version 0: {description}"))
            .kafka("up to 3.4 it has no effect; a controller of 3.5 and later stops at this record");
    defect.rest_loads = Some(true);
    defect
}

/// Whether a record type has an untagged list of structs.
fn has_nested_structs(api_key: i16) -> bool {
    let is_struct_list = |field: &Field| {
        matches!(&field.kind, Type::Array(item) if matches!(**item, Type::Struct(_))) && field.tagged.is_empty()
    };
    let schema = Schemas::builtin().metadata(api_key);
    schema.is_some_and(|schema| schema.layout.fields.iter().any(is_struct_list))
}

fn highest_version(api_key: i16) -> i16 {
    Schemas::builtin().metadata(api_key).map_or(-1, |schema| schema.versions.highest())
}
