//! The single pass over a log: counts records, applies them and collects defects.

use super::conflict::{Conflict, place};
use super::observer::{Hears, Observer};
use super::parallel::{Alike, Item, Run};
use super::replay::{Replay, Transaction, TransactionEnd};
use super::tally::{Tally, TypeTally};
use super::unapplied::Unapplied;
use super::{DecodedRecord, Image, METADATA_VERSION, Provenance};
use super::{directories, retired_records, unsupported_by_level};
use crate::bytes::{Fault, Malformed};
use crate::error::Place;
use crate::ids::{Offset, Uuid};
use crate::kafka::levels;
use crate::log::{Batch, Log, Record, RecordDefect};
use crate::problem::{Code, Defect, Defects, Lost, Severity, StartupEffect};
use crate::record::{
    self, FeatureLevelRecord, Frame, FrameFault, MetadataRecord, PartitionChangeRecord, PartitionRecord, Reading,
    Unread,
};
use crate::schema::{Field, Schemas, Type};
use crate::source::RecordRef;
use crate::text::{Quoted, counted};
use std::collections::BTreeSet;

/// Consumes a log's items in order and accumulates the results.
pub(super) struct Reader<'a, O> {
    log: &'a Log,
    batch: Option<Batch<'a>>,
    pub(super) learnt: Learnt,
    pub(super) observer: O,
}

/// The results accumulated during a pass.
#[derive(Clone, Debug)]
pub(super) struct Learnt {
    /// Defects with records. Byte-level defects are stored in the log.
    pub(super) defects: Defects,
    pub(super) checkpoint: Tally,
    pub(super) tally: Tally,
    pub(super) unapplied: Unapplied,
    /// The first offset in the files, if earlier records are missing.
    begins_at: Option<Offset>,
    /// The level of metadata.version last read, in a transaction or not.
    level: Option<i16>,
    /// Whether a record that may set that level was not understood.
    level_unread: bool,
    /// The (type, version, level) combinations already reported as too new for the level.
    ahead: BTreeSet<(i16, i16, i16)>,
    /// Decides whether a decoded record is applied.
    pub(super) takes: fn(&Reading<'_>) -> bool,
}

impl Learnt {
    /// The initial value, before the first record.
    pub(super) fn nothing(log: &Log, takes: fn(&Reading<'_>) -> bool) -> Self {
        Self {
            defects: Defects::default(),
            checkpoint: Tally::default(),
            tally: Tally::default(),
            unapplied: Unapplied::default(),
            begins_at: begins_at(log),
            level: None,
            level_unread: may_hide_level(log),
            ahead: BTreeSet::new(),
            takes,
        }
    }
}

impl<'a, O: Observer> Reader<'a, O> {
    /// Reports a record that cannot be applied, or is applied with a warning.
    pub(super) fn conflict(&mut self, conflict: Conflict) {
        let explained = self.learnt.begins_at.filter(|_| conflict.may_lack_history());
        let (at, applied) = (conflict.record(), conflict.is_applied());
        let mut defect = conflict.defect(self.log);
        if let Some(start) = explained {
            if self.log.folder().is_none() {
                // The node itself has the files that are missing here.
                (defect.kafka, defect.rest_loads) = (None, None);
            }
            defect.severity = defect.severity.min(Severity::Warning);
            defect.summary.push_str(&format!("; it may be older than offset {start}, and that history is missing"));
        }
        self.observer.refused(at, &defect, applied);
        self.learnt.defects.push(defect);
    }

    /// Creates a reader that resumes from `learnt`.
    pub(super) fn new(log: &'a Log, learnt: Learnt, observer: O) -> Self {
        Self { log, batch: None, learnt, observer }
    }

    fn tally(&mut self, batch: &Batch<'_>) -> &mut Tally {
        if batch.in_checkpoint() { &mut self.learnt.checkpoint } else { &mut self.learnt.tally }
    }

    /// Counts a record. `kind` is `None` if its type is unreadable.
    fn count(&mut self, batch: &Batch<'_>, control: bool, kind: Option<i16>, bytes: u64) {
        self.observer.record();
        match kind {
            Some(kind) => self.tally(batch).add(control, kind, TypeTally { records: 1, bytes }),
            None => self.tally(batch).unframed.add(bytes),
        }
    }

    pub(super) fn item(&mut self, item: Item<'a>, replay: &mut Replay) {
        if let Item::Batch(batch) = item {
            self.tally(&batch).add_batch();
            self.observer.batch(&batch);
            replay.begin_batch();
            if let Some(defect) = batch.without_records() {
                self.found(defect, replay);
            }
            self.batch = Some(batch);
            return;
        }
        let Some(batch) = self.batch else { return };
        match item {
            Item::Run(run) => self.run(&batch, run, replay),
            Item::Record(record) if batch.header().is_control() => {
                self.control(&batch, &record, replay);
            }
            Item::Record(record) => self.data(&batch, &record, replay),
            // The log has already reported the cause.
            Item::Fault(fault) if fault.what == RecordDefect::NotInflated => {}
            Item::Fault(fault) => self.found(batch.fault(&fault), replay),
            Item::Batch(_) => {}
        }
    }

    /// Adds a defect, after those of all earlier records.
    fn found(&mut self, defect: Defect, replay: &mut Replay) {
        replay.catch_up(self);
        self.learnt.defects.push(defect);
    }

    fn run(&mut self, batch: &Batch<'_>, run: Run, replay: &mut Replay) {
        let Run { version, first, last, tally, records } = run;
        match records {
            Alike::Changes(changes) => {
                self.check_version(first, PartitionChangeRecord::API_KEY, version, replay);
                self.tally(batch).add(false, PartitionChangeRecord::API_KEY, tally);
                replay.changes(changes, self);
            }
            Alike::Partitions(topic, mut partitions, sums) => {
                self.check_version(first, PartitionRecord::API_KEY, version, replay);
                self.tally(batch).add(false, PartitionRecord::API_KEY, tally);
                if self.observer.hears() != Hears::All {
                    partitions = replay.new_partitions(topic, partitions, sums, self);
                }
                for partition in partitions {
                    self.observer.record();
                    if self.takes(topic, partition.id(), replay) {
                        replay.partition(batch.in_checkpoint(), topic, partition, self);
                    }
                }
            }
        }
        if !batch.in_checkpoint() {
            replay.reached(reached(batch, last));
        }
    }

    #[inline]
    fn takes(&self, topic: Uuid, partition: i32, replay: &Replay) -> bool {
        replay.in_transaction() || self.observer.takes_partition(topic, partition)
    }

    fn control(&mut self, batch: &Batch<'_>, record: &Record<'_>, replay: &mut Replay) {
        let key = record.key().unwrap_or_default();
        let read = record::read_control(key, record.value().unwrap_or_default());
        let kind = record::control_type(key).unwrap_or(-1);
        let bytes = u64::from(record.length());
        let in_checkpoint = batch.in_checkpoint();
        self.count(batch, true, Some(kind), bytes);
        match read {
            Ok(control) => {
                let old = !in_checkpoint && record.offset() < self.log.apply_from();
                // Skip voter sets older than the snapshot, but keep the leaders of all epochs.
                if !old || matches!(control, record::ControlRecord::LeaderChange(_)) {
                    replay.control(record.reference(), batch.header().epoch, &control, self);
                }
                // Kafka: RecordsIterator throws on control types that Raft does not write.
                let why = match control {
                    record::ControlRecord::Unknown { .. } => "which no release writes",
                    record::ControlRecord::Abort { .. } | record::ControlRecord::Commit { .. } => {
                        "the end of a producer's transaction, which metadata never has"
                    }
                    _ => return,
                };
                self.learnt.defects.push(
                    Defect::new(
                        Code::BadControlRecord,
                        self.place(record),
                        format!("control record of type {kind}, {why}"),
                    )
                    .kafka("its Raft reader stops here"),
                );
            }
            Err(fault) => {
                let defect = Defect::new(Code::BadControlRecord, self.place(record), fault.to_string())
                    .lost(one(record, in_checkpoint))
                    .kafka("its Raft reader stops here");
                self.found(defect, replay);
            }
        }
    }

    fn data(&mut self, batch: &Batch<'_>, record: &Record<'_>, replay: &mut Replay) {
        let value = record.value().unwrap_or_default();
        let bytes = u64::from(record.length());
        let in_checkpoint = batch.in_checkpoint();
        let apply_from = self.log.apply_from();
        let offset = record.offset();
        if !in_checkpoint && offset < apply_from {
            let kind = Frame::parse(value).ok().map(|frame| frame.api_key);
            self.count(batch, false, kind, bytes);
            return;
        }
        let at = record.reference();
        let meaning = DecodedRecord::of(self.log, record);
        let frame = meaning.frame();
        let kind = frame.map(|frame| frame.api_key);
        self.count(batch, false, kind, bytes);
        match meaning.reading() {
            Some(reading) => {
                if let MetadataRecord::FeatureLevel(level) = &reading.record
                    && level.name.bytes() == METADATA_VERSION.as_bytes()
                {
                    self.learnt.level = Some(level.feature_level);
                }
                if let Some(frame) = frame {
                    self.check_version(at, frame.api_key, frame.version, replay);
                }
                let is_taken = match &reading.record {
                    MetadataRecord::Partition(r) => self.takes(r.topic_id, r.partition_id, replay),
                    MetadataRecord::PartitionChange(r) => self.takes(r.topic_id, r.partition_id, replay),
                    _ => true,
                };
                if !is_taken || !(self.learnt.takes)(reading) {
                    // Filtered out by the caller.
                } else if in_checkpoint {
                    replay.checkpoint_record(at, &reading.record, self);
                } else {
                    replay.record(at, &reading.record, self);
                }
                if let (DecodedRecord::Typed(_), MetadataRecord::AccessControl(_)) = (&meaning, &reading.record) {
                    self.found(withdrawn_defect(self.place(record)), replay);
                }
            }
            None => {
                self.learnt.unapplied.add(at, &meaning, self.learnt.level);
                self.learnt.level_unread |= kind.is_none_or(|key| key == FeatureLevelRecord::API_KEY);
            }
        }
        if let Some(mut defect) = meaning.defect(|| self.place(record)) {
            if meaning.is_missed() {
                defect = defect.lost(one(record, in_checkpoint));
                self.observer.unread(at, &defect);
            }
            self.found(defect, replay);
        }
        if !in_checkpoint {
            replay.reached(reached(batch, offset));
        }
    }

    /// Reports a record version that the level does not write, once for each type, version and level.
    fn check_version(&mut self, at: RecordRef, api_key: i16, version: i16, replay: &mut Replay) {
        if levels::is_draft(api_key, version)
            && version <= highest_version(api_key)
            && self.learnt.ahead.insert((api_key, version, i16::MAX))
        {
            let mut defect = Defect::new(
                Code::DraftVersion,
                place(self.log, at),
                format!("{} of version {version}, a draft that no release up to 4.4 reads", type_name(api_key)),
            )
            .kafka("a controller of these releases stops at this record, and so does a broker that cannot decode it");
            defect.rest_loads = Some(true);
            self.found(defect, replay);
        }
        let Some(level) = self.learnt.level else {
            return;
        };
        if levels::writes(level, api_key, version) || !self.learnt.ahead.insert((api_key, version, level)) {
            return;
        }
        let Some(first) = levels::first_to_write(api_key, version) else {
            return;
        };
        let defect = Defect::new(
            Code::VersionAheadOfLevel,
            place(self.log, at),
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
        self.found(if version == 0 { defect.severity(Severity::Info) } else { defect }, replay);
    }

    fn place(&self, record: &Record<'_>) -> Place {
        place(self.log, record.reference())
    }

    pub(super) fn closing_defects(&mut self, image: &Image, transactions: &[Transaction]) {
        // An open transaction is normal if reading stopped before the end of the log.
        let open = transactions.last().filter(|t| t.end == TransactionEnd::Open);
        if let Some(open) = open.filter(|_| !self.log.goes_on()) {
            let name = Quoted(open.name.as_deref().unwrap_or("without a name"));
            let words =
                format!("transaction {name} is open, with {} pending", counted(open.records, "record", "records"));
            let defect = Defect::new(Code::OpenTransaction, place(self.log, open.begin), words);
            let level = image.features().metadata_version().map(|(level, _)| level);
            // Kafka: ActivationRecordsGenerator.recordsForNonEmptyLog.
            let known = level.is_none_or(|level| level >= levels::TRANSACTIONS);
            self.learnt.defects.push(if known {
                defect.kafka("the next controller aborts it when it becomes active")
            } else {
                defect
                    .severity(Severity::Error)
                    .kafka("a controller stops when it becomes active: metadata.version is too low for transactions")
            });
        }
        let known = self.learnt.begins_at.is_none() && !self.learnt.level_unread;
        // Kafka: if the image is empty, a new leader writes the bootstrap records, whatever the log contains.
        let begun = !image.is_empty() || (open.is_some() && !self.log.goes_on());
        if image.features().metadata_version().is_none() && known && begun {
            let used = self.log.checkpoint().map(|file| file.path());
            // No release writes these without a metadata.version.
            let is_recent = image.features().others().next().is_some() || !image.cluster().controllers().is_empty();
            let part = [Code::NoFooter, Code::HollowSnapshot];
            let mut all = self.log.defects().kept().iter();
            let words = if all.any(|f| part.contains(&f.code) && f.place.file.as_ref() == used) {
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
            let defect = Defect::new(Code::NoMetadataVersion, Place::default(), words);
            self.learnt.defects.push(if is_recent {
                defect.severity(Severity::Error).kafka("a controller of 4.x stops on it: unknown metadata version")
            } else {
                defect.kafka("3.x assumes 3.0-IV1 (1); a controller of 4.x stops on it: unknown metadata version")
            });
        }
        unsupported_by_level::report(self.log, image, &mut self.learnt.defects);
        directories::shared(self.log, image, &mut self.learnt.defects);
        if let Some(set) = image.quorum().voters() {
            let voters: BTreeSet<i32> = set.voters.iter().map(|v| v.id.0).collect();
            for (controller, mark) in image.marked() {
                if voters.contains(&controller.id) {
                    let id = controller.id;
                    self.learnt.defects.push(
                        Defect::new(
                            Code::MarkedVoter,
                            place(self.log, mark.since),
                            format!("controller {id} is decommissioned but is still a live voter"),
                        )
                        .against(place(self.log, set.record), format!("voters with {id} among them"))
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
    let mut all = log.defects().kept().iter();
    all.any(|defect| defect.code != Code::OffsetGap && log.hides_records(defect))
}

/// The first offset in the files, if earlier records are missing.
fn begins_at(log: &Log) -> Option<Offset> {
    let missing = |f: &&Defect| matches!(f.code, Code::HistoryMissing | Code::StateBeforeUnknown);
    log.defects().kept().iter().find(missing)?.place.offset
}

/// The loss of one record.
fn one(record: &Record<'_>, in_checkpoint: bool) -> Lost {
    // Offsets inside a snapshot are not log offsets.
    let offset = record.offset();
    Lost {
        records: Some(1),
        offsets: (!in_checkpoint).then_some((offset, offset)),
        bytes: Some(u64::from(record.length())),
    }
}

fn reached(batch: &Batch<'_>, offset: Offset) -> Provenance {
    Provenance { offset, epoch: batch.header().epoch, time: batch.header().max_timestamp }
}

pub(super) fn type_name(api_key: i16) -> &'static str {
    Schemas::builtin().metadata(api_key).map_or("record", |schema| schema.name())
}

/// Builds the defect for unknown tagged fields. `name` is the record type's name.
pub fn unknown_tags_defect(place: Place, name: &str, tags: u32) -> Defect {
    let tags = counted(tags, "tagged field", "tagged fields");
    let words = format!("{name} with {tags} that no known release writes");
    Defect::new(Code::UnknownTag, place, words).kafka("ignores them, and drops them from the next snapshot")
}

/// What Kafka does with a record that it cannot decode.
// Kafka: the Raft client decodes all records, whoever they are for.
const STOPS_ALL: &str = "no node starts with this record in its log, and a running node stops when it fetches it";

/// Builds the defect for a record that cannot be decoded.
pub fn unread_defect(place: Place, unread: &Unread<'_>) -> Defect {
    let mut kafka = Some(STOPS_ALL);
    let body = |malformed: &Malformed| format!("{malformed}, at byte {} of its value", malformed.at);
    let mut defect = match unread {
        Unread::Frame(FrameFault::Preview) => Defect::new(
            Code::PreviewFrame,
            place,
            "record of the 2.8 preview format, which Kafka cannot upgrade and no later release reads",
        )
        .values("frame version 1", "frame version 0"),
        Unread::Frame(FrameFault::Malformed(_, Malformed { at: 0, what: Fault::Short { left: 0, .. } })) => {
            // Kafka: RecordsIterator throws before the value is decoded.
            kafka = Some("its Raft reader stops at this record");
            Defect::new(Code::BadFrame, place, "a record without a value")
        }
        Unread::Frame(fault) => Defect::new(Code::BadFrame, place, format!("record value: {fault}")),
        Unread::UnknownType(frame) => Defect::new(
            Code::UnknownRecordType,
            place,
            format!(
                "unknown record type {} (version {}){}",
                frame.api_key,
                frame.version,
                retired_records::withdrawn(frame.api_key).map_or_else(String::new, |was| format!(": {was}"))
            ),
        ),
        Unread::UnknownVersion(frame) => {
            // Kafka: AbstractApiMessageSerde; the generated readers check versions of nested structs only.
            let has_parts = has_parts(frame.api_key);
            kafka = Some(STOPS_ALL).filter(|_| has_parts);
            let defect = Defect::new(
                Code::UnknownRecordVersion,
                place,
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
            if has_parts {
                defect
            } else {
                defect.kafka("reads it as the highest version it knows; a controller stops if that fails")
            }
        }
        Unread::Body(frame, malformed) => {
            let defect = Defect::new(
                Code::BadRecord,
                place,
                format!("{} of version {}: {}", type_name(frame.api_key), frame.version, body(malformed)),
            );
            match malformed.what {
                // Kafka: the generated readers ignore the size of a known tag and read the value by its type.
                Fault::TagSize { size, used, .. } => {
                    kafka = None;
                    defect
                        .values(counted(used, "byte", "bytes"), counted(size, "byte", "bytes"))
                        .kafka("ignores this size and uses the field's own type")
                }
                _ => defect,
            }
        }
        Unread::Leftover(frame, _, left) => Defect::new(
            Code::LeftoverBytes,
            place,
            format!(
                "{} of version {} with {} after its end: {}",
                type_name(frame.api_key),
                frame.version,
                counted(left.len(), "byte", "bytes"),
                retired_records::layout(frame)
                    .unwrap_or_else(|| "a different layout with the same version number".to_owned())
            ),
        )
        .values("0 bytes left", counted(left.len(), "byte left", "bytes left")),
    };
    if let Some(kafka) = kafka {
        defect.rest_loads = Some(true);
        defect = defect.at_start(StartupEffect::FailsReading, kafka);
    }
    defect
}

/// AccessControlRecord is decoded with the schema of 3.3 and 3.4, where it had no effect.
fn withdrawn_defect(place: Place) -> Defect {
    let was = retired_records::withdrawn(6).unwrap_or_default();
    let mut defect = Defect::new(Code::UnknownRecordType, place, format!("record of type 6 version 0: {was}"))
        .kafka("up to 3.4 it has no effect; a controller of 3.5 and later stops at this record");
    defect.rest_loads = Some(true);
    defect
}

/// Whether a record type has an untagged list of structs.
fn has_parts(api_key: i16) -> bool {
    let is_part = |field: &Field| {
        matches!(&field.kind, Type::Array(of) if matches!(**of, Type::Struct(_))) && field.tagged.is_empty()
    };
    let schema = Schemas::builtin().metadata(api_key);
    schema.is_some_and(|schema| schema.layout.fields.iter().any(is_part))
}

fn highest_version(api_key: i16) -> i16 {
    Schemas::builtin().metadata(api_key).map_or(-1, |schema| schema.versions.highest())
}
