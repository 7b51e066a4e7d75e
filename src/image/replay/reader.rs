//! Reads the items of a log in order: counts each record, checks it and hands it to the [`Replay`].

use super::context::ReplayContext;
use super::observer::EventFilter;
use super::parallel::{self, RecordRun, ReplayItem, RunRecords};
use super::tally::{Tally, TypeTally};
use super::transactions::ImageBuilder;
use crate::base::error::Location;
use crate::base::ids::Uuid;
use crate::base::problem::{Code, DataLoss, Defect, Severity};
use crate::image::conflict::record_location;
use crate::image::decoded::{DecodedRecord, highest_version, retired_acl_record_defect, type_name};
use crate::image::rewind::Base;
use crate::image::{Image, Provenance};
use crate::kafka::levels::{self, METADATA_VERSION, MetadataVersionText};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::log::{Batch, HEADER_SIZE, IDLE_RECORD_SIZE, PartitionChange, Record, RecordErrorKind};
use crate::record::{
    self, ControlRecord, FeatureLevelRecord, Frame, MetadataRecord, NoOpRecord, ParsedRecord,
    PartitionChangeRecord, PartitionRecord, UserScramCredentialRecord,
};
use crate::source::RecordRef;
use std::ops::Range;

impl<'a> ReplayContext<'a> {
    pub(super) fn read_batches(&mut self, mut batches: Range<usize>, replay: &mut ImageBuilder) {
        let log = self.log;
        if let Some(base) = Base::of(log) {
            let snapshot_end = log.segment_batch_indexes().start.min(batches.end);
            self.read_rewound_snapshot(batches.start..snapshot_end, base, replay);
            batches.start = batches.start.max(snapshot_end);
        }

        for resumed in log.resumptions().iter().map(|resumption| &resumption.log) {
            let gap_end = resumed.first_applied_offset().plus(-1);
            if let Some(last_inferred) = log.trusted_batch_at(gap_end)
                && batches.contains(&last_inferred.index)
                && log.is_within_cutoff(gap_end)
                && let Some(base) = Base::of(resumed)
            {
                self.read_records(batches.start..last_inferred.index + 1, replay);
                self.resume_after(&last_inferred, &base.image, replay);
                batches.start = last_inferred.index + 1;
            }
        }
        self.read_records(batches, replay);
    }

    /// Continues with `base`, the state before the first record after a gap.
    fn resume_after(&mut self, last_inferred: &Batch<'_>, base: &Image, replay: &mut ImageBuilder) {
        if let Some(Ok(record)) = last_inferred.records().next() {
            self.observer.on_resume(record.reference, replay.image(), base);
        }
        self.result.last_metadata_version =
            base.features().metadata_version().map(|(level, _)| level);
        replay.resume_from(base, self.observer);
    }

    fn read_records(&mut self, batches: Range<usize>, replay: &mut ImageBuilder) {
        let log = self.log;
        let events = self.observer.event_filter();
        let mut consume = |item| self.read_item(item, replay);
        match events {
            // Decoding ahead costs memory, while this observer itself may need very little.
            EventFilter::All => parallel::read_sequential(log, batches, false, &mut consume),
            EventFilter::BulkNewPartitions | EventFilter::SkipRoutineChanges => {
                parallel::read(log, batches, &mut consume)
            }
            EventFilter::NoPartitions => {
                parallel::read_without_partitions(log, batches, &mut consume)
            }
        }
        replay.flush_deferred(self);
        self.observer.between_batches(replay.image());
    }

    /// The base takes the place of the snapshot's records, and comes with its last batch.
    fn read_rewound_snapshot(
        &mut self,
        batches: Range<usize>,
        base: &Base,
        replay: &mut ImageBuilder,
    ) {
        for batch in self.log.folded_batches_in(batches) {
            self.observer.on_batch(&batch);
            if batch.index + 1 == self.log.segment_batch_indexes().start {
                self.result.start_from(
                    &base.result,
                    base.image.features().metadata_version().map(|(level, _)| level),
                );
                replay.start_from(&base.image);
                replay.image().announce(self.observer);
            }
        }
    }

    fn tally(&mut self, batch: &Batch<'_>) -> &mut Tally {
        if batch.in_snapshot() {
            &mut self.result.snapshot_tally
        } else {
            &mut self.result.log_tally
        }
    }

    /// Counts a record. `kind` is `None` if its type is unreadable.
    fn count_record(&mut self, batch: &Batch<'_>, control: bool, kind: Option<i16>, bytes: u64) {
        self.observer.on_record();
        match kind {
            Some(kind) => self.tally(batch).add(control, kind, TypeTally { records: 1, bytes }),
            None => self.tally(batch).unreadable_type.add_record(bytes),
        }
    }

    fn read_item(&mut self, item: ReplayItem<'a>, replay: &mut ImageBuilder) {
        if let ReplayItem::BatchStart(batch) = item {
            if batch.folded_count > 0 {
                self.read_folded_batches(&batch, replay);
            }
            self.tally(&batch).batch_count += 1;
            self.observer.between_batches(replay.image());
            self.observer.on_batch(&batch);
            replay.begin_batch();
            if let Some(defect) = batch.check_not_empty() {
                self.report_defect(defect, replay);
            }
            self.batch = Some(batch);
            return;
        }
        let Some(batch) = self.batch else { return };
        match item {
            ReplayItem::RecordRun(run) => self.read_run(&batch, run, replay),
            ReplayItem::Credentials => self.read_credentials(&batch, replay),
            ReplayItem::Record(record) if batch.header.is_control() => {
                self.read_control_record(&batch, &record, replay);
            }
            ReplayItem::Record(record) => self.read_metadata_record(&batch, &record, replay),
            // The log has already reported the cause.
            ReplayItem::Malformed(error) if error.kind == RecordErrorKind::NotDecompressed => {}
            ReplayItem::Malformed(error) => {
                self.report_defect(batch.record_error_defect(&error), replay)
            }
            ReplayItem::BatchStart(_) => {}
        }
    }

    /// Accounts for the idle batches that were left out before `batch`.
    fn read_folded_batches(&mut self, batch: &Batch<'a>, replay: &mut ImageBuilder) {
        // A transaction holds back each of its records, even these.
        if replay.in_transaction() {
            for folded in batch.folded() {
                parallel::read_batch(folded, false, &mut |item| self.read_item(item, replay));
            }
            return;
        }

        let count = batch.folded_count as u64;
        let records = TypeTally { records: count, bytes: count * IDLE_RECORD_SIZE };
        let tally = self.tally(batch);
        tally.batch_count += count;
        tally.add(false, NoOpRecord::API_KEY, records);
    }

    /// Reads a batch of the segments that has only credentials.
    fn read_credentials(&mut self, batch: &Batch<'_>, replay: &mut ImageBuilder) {
        let header = &batch.header;
        let is_only_counted = !batch.is_applied()
            && self.log.is_within_cutoff(header.last_offset())
            && self.observer.event_filter() != EventFilter::All;
        if is_only_counted {
            let tally = TypeTally {
                records: header.record_count.unsigned_abs().into(),
                bytes: u64::from(header.length).saturating_sub(HEADER_SIZE as u64),
            };
            self.tally(batch).add(false, UserScramCredentialRecord::API_KEY, tally);
            return;
        }

        for record in batch.records().map_while(Result::ok) {
            if self.log.is_within_cutoff(record.offset) {
                self.read_metadata_record(batch, &record, replay);
            }
        }
    }

    /// Adds a defect, after those of all earlier records.
    fn report_defect(&mut self, defect: Defect, replay: &mut ImageBuilder) {
        replay.flush_deferred(self);
        self.result.record_defects.push(defect);
    }

    fn read_run(&mut self, batch: &Batch<'_>, run: RecordRun<'_>, replay: &mut ImageBuilder) {
        let RecordRun { version, first_record, last_offset, tally, records } = run;
        match records {
            RunRecords::PartitionChanges(changes) => {
                self.check_record_version(
                    first_record,
                    PartitionChangeRecord::API_KEY,
                    version,
                    replay,
                );
                self.tally(batch).add(false, PartitionChangeRecord::API_KEY, tally);
                if self.observer.event_filter() == EventFilter::SkipRoutineChanges {
                    self.defer_partition_changes(changes, replay);
                } else {
                    changes.iter().for_each(|change| self.read_partition_change(change, replay));
                }
            }
            RunRecords::Partitions(topic, mut partitions, counts) => {
                self.check_record_version(first_record, PartitionRecord::API_KEY, version, replay);
                self.tally(batch).add(false, PartitionRecord::API_KEY, tally);
                if self.observer.event_filter() != EventFilter::All
                    && !self.observer.watches_topic(topic)
                {
                    partitions = replay.try_add_partitions_bulk(topic, partitions, counts, self);
                }
                for partition in partitions {
                    self.observer.on_record();
                    if self.accepts_partition(topic, partition.id(), replay) {
                        replay.apply_partition(batch.in_snapshot(), topic, partition, self);
                    }
                }
            }
        }
        if !batch.in_snapshot() {
            replay.set_provenance_if_committed(Provenance::in_batch(batch, last_offset));
        }
    }

    /// Applies the changes of watched or partly known partitions at once, and defers the others.
    fn defer_partition_changes(
        &mut self,
        mut changes: Vec<PartitionChange<'_>>,
        replay: &mut ImageBuilder,
    ) {
        let unknowns = replay.image().unknowns();
        let is_watched = |change: &mut PartitionChange<'_>| {
            record::read_changed_partition(change.value).is_some_and(|(topic, number)| {
                self.observer.watches_topic(topic)
                    || unknowns.is_some_and(|it| it.concerns_partition(topic, number))
            })
        };
        let watched: Vec<_> = changes.extract_if(.., is_watched).collect();
        replay.defer_partition_changes(&changes, self);

        for change in watched {
            if let Some(record) = change.record() {
                let record = MetadataRecord::PartitionChange(record);
                replay.apply_log_record(change.handle, &record, self);
            }
        }
    }

    fn read_partition_change(&mut self, change: &PartitionChange<'_>, replay: &mut ImageBuilder) {
        self.observer.on_record();
        let Some(record) = change.record() else { return };
        let Ok(frame) = Frame::parse(change.value) else { return };
        if self.accepts_partition(record.topic_id, record.partition_id, replay) {
            let record = MetadataRecord::PartitionChange(record);
            let parsed = ParsedRecord { frame, record, unknown_tag_count: 0 };
            if (self.result.record_filter)(&parsed) {
                replay.apply_log_record(change.handle, &parsed.record, self);
            }
        }
    }

    #[inline]
    fn accepts_partition(&self, topic: Uuid, partition: i32, replay: &ImageBuilder) -> bool {
        replay.in_transaction() || self.observer.accepts_partition(topic, partition)
    }

    fn read_control_record(
        &mut self,
        batch: &Batch<'_>,
        record: &Record<'_>,
        replay: &mut ImageBuilder,
    ) {
        let key = record.key.unwrap_or_default();
        let read = record::read_control(key, record.value.unwrap_or_default());
        let kind = record::control_type(key).unwrap_or(-1);
        let bytes = u64::from(record.length);
        let in_snapshot = batch.in_snapshot();
        self.count_record(batch, true, Some(kind), bytes);
        match read {
            Ok(control) => {
                let old = !in_snapshot && record.offset < self.log.first_applied_offset();
                // Skip voter sets older than the snapshot, but keep the leaders of all epochs.
                if !old || matches!(control, ControlRecord::LeaderChange(_)) {
                    replay.apply_control_record(
                        record.reference,
                        batch.header.epoch,
                        &control,
                        self,
                    );
                }
                // Kafka: RecordsIterator throws on control types that Raft does not write.
                let reason = match control {
                    ControlRecord::Unknown { .. } => "which no release writes",
                    ControlRecord::Abort { .. } | ControlRecord::Commit { .. } => {
                        "which ends a producer transaction and never occurs in metadata"
                    }
                    _ => return,
                };
                let message = format!("a control record has type {kind}, {reason}");
                let defect =
                    Defect::new(Code::BadControlRecord, self.record_location(record), message)
                        .identified_by(kind);
                self.result
                    .record_defects
                    .push(defect.kafka_behavior("Kafka's Raft reader would stop here."));
            }
            Err(error) => {
                let defect = Defect::new(
                    Code::BadControlRecord,
                    self.record_location(record),
                    error.to_string(),
                )
                .identified_by(error)
                .lost(single_record_loss(record, in_snapshot))
                .kafka_behavior("Kafka's Raft reader would stop here.");
                self.report_defect(defect, replay);
            }
        }
    }

    fn read_metadata_record(
        &mut self,
        batch: &Batch<'_>,
        record: &Record<'_>,
        replay: &mut ImageBuilder,
    ) {
        let bytes = u64::from(record.length);
        let in_snapshot = batch.in_snapshot();
        if !in_snapshot && record.offset < self.log.first_applied_offset() {
            self.count_record(batch, false, record.api_key(), bytes);
            return;
        }
        let api_key = record.api_key();
        if api_key == Some(UserScramCredentialRecord::API_KEY) && replay.try_defer_repeat(record) {
            self.count_record(batch, false, api_key, bytes);
            replay.set_provenance_if_committed(Provenance::in_batch(batch, record.offset));
            return;
        }

        let handle = record.reference;
        let decoded = DecodedRecord::decode(self.log, record);
        let frame = decoded.frame();
        let kind = frame.map(|frame| frame.api_key);
        self.count_record(batch, false, kind, bytes);
        match decoded.parsed() {
            Some(parsed) => {
                if let MetadataRecord::FeatureLevel(level) = &parsed.record
                    && level.name.bytes() == METADATA_VERSION.as_bytes()
                {
                    self.result.last_metadata_version = Some(level.feature_level);
                    // Each record type is checked against the new level once.
                    replay.end_all_repeats();
                }
                if let Some(frame) = frame {
                    self.check_record_version(handle, frame.api_key, frame.version, replay);
                }
                let is_accepted = match &parsed.record {
                    MetadataRecord::Partition(r) => {
                        self.accepts_partition(r.topic_id, r.partition_id, replay)
                    }
                    MetadataRecord::PartitionChange(r) => {
                        self.accepts_partition(r.topic_id, r.partition_id, replay)
                    }
                    _ => true,
                };
                if !is_accepted || !(self.result.record_filter)(parsed) {
                    // Filtered out by the caller.
                } else if in_snapshot {
                    replay.apply_snapshot_record(handle, &parsed.record, self);
                } else {
                    replay.apply_log_record(handle, &parsed.record, self);
                    if self.may_skip_repeats(record, &decoded) {
                        replay.expect_repeats(record);
                    }
                }
                if let (DecodedRecord::Builtin(_), MetadataRecord::AccessControl(_)) =
                    (&decoded, &parsed.record)
                {
                    self.report_defect(
                        retired_acl_record_defect(self.record_location(record)),
                        replay,
                    );
                }
            }
            None => {
                self.result.newer_kafka_records.add_if_from_newer_kafka(
                    handle,
                    &decoded,
                    self.result.last_metadata_version,
                );
                self.result.may_have_missed_version_record |=
                    kind.is_none_or(|key| key == FeatureLevelRecord::API_KEY);
            }
        }
        if let Some(mut defect) = decoded.defect(|| self.record_location(record)) {
            if decoded.leaves_image_incomplete() {
                defect = defect.lost(single_record_loss(record, in_snapshot));
                self.observer.on_undecodable(handle, &defect);
            }
            self.report_defect(defect, replay);
        }
        if !in_snapshot {
            replay.set_provenance_if_committed(Provenance::in_batch(batch, record.offset));
        }
    }

    /// Whether it sets a credential, and its repeats would give neither an event nor a defect.
    fn may_skip_repeats(&self, record: &Record<'_>, decoded: &DecodedRecord<'_>) -> bool {
        let DecodedRecord::Builtin(parsed) = decoded else { return false };
        let MetadataRecord::UserScramCredential(credential) = &parsed.record else { return false };
        !self.observer.wants_repeats_of(credential.mechanism, &credential.name.to_str())
            && decoded.defect(|| self.record_location(record)).is_none()
    }

    /// Reports a record version that the level does not write, once for each type, version and
    /// level.
    fn check_record_version(
        &mut self,
        handle: RecordRef,
        api_key: i16,
        version: i16,
        replay: &mut ImageBuilder,
    ) {
        if levels::is_draft_record(api_key, version)
            && version <= highest_version(api_key)
            && self.result.reported_too_new_versions.insert((api_key, version, i16::MAX))
        {
            let message = format!(
                "{} version {version} is a draft that no release up to {NEWEST_RELEASE} can read",
                type_name(api_key)
            );
            let mut defect =
                Defect::new(Code::DraftVersion, record_location(self.log, handle), message)
                    .identified_by((api_key, version))
                    .kafka_behavior(
                        "A controller on any of these releases would stop at this record, and so \
                         would a broker that cannot decode it.",
                    );
            defect.loads_if_record_skipped = Some(true);
            self.report_defect(defect, replay);
        }
        let Some(level) = self.result.last_metadata_version else {
            return;
        };
        // An inferred record comes from a snapshot, which may be at a later level.
        if levels::level_writes_record(level, api_key, version)
            || self.batch.is_some_and(|batch| batch.is_inferred())
            || !self.result.reported_too_new_versions.insert((api_key, version, level))
        {
            return;
        }
        let Some(first) = levels::first_level_writing(api_key, version) else {
            return;
        };
        let name = type_name(api_key);
        let current = MetadataVersionText(level);
        let first_name = first.name;
        let first_level = first.level;
        let message = format!(
            "{name} version {version} requires metadata.version {first_level} ({first_name}), but \
             the cluster is at {current}"
        );
        let mut defect =
            Defect::new(Code::PrematureRecordVersion, record_location(self.log, handle), message)
                .identified_by((api_key, version, level))
                .expected_found(
                    format!("metadata.version {} or later", first.level),
                    level.to_string(),
                )
                .kafka_behavior(
                    "A release that supports only the finalized level would not be able to read \
                     the record.",
                );
        defect.needed_level = Some(first_level);
        self.report_defect(
            if version == 0 { defect.severity(Severity::Info) } else { defect },
            replay,
        );
    }

    fn record_location(&self, record: &Record<'_>) -> Location {
        record_location(self.log, record.reference)
    }
}

/// The loss of one record.
fn single_record_loss(record: &Record<'_>, in_snapshot: bool) -> DataLoss {
    // Offsets inside a snapshot are not log offsets.
    let offset = record.offset;
    DataLoss {
        record_count: Some(1),
        first_and_last_offset: (!in_snapshot).then_some((offset, offset)),
        bytes: Some(u64::from(record.length)),
    }
}
