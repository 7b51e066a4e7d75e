//! Replays records in order, holding back those of metadata transactions (KIP-868) until they end.
//!
//! Follows the controller (`OffsetControlManager`): aborted records are never applied. The image
//! loaders of brokers (`MetadataBatchLoader`) differ in one case, which is reported.

use super::context::ReplayContext;
use super::repeats::Repeats;
use crate::base::ids::{Epoch, Uuid};
use crate::base::problem::Code;
use crate::image::conflict::Conflict;
use crate::image::record_resolver::RecordResolver;
use crate::image::state_machine::partition::Partition;
use crate::image::state_machine::partition_counts::PartitionCounts;
use crate::image::state_machine::topics::DeferredPartitionChange;
use crate::image::state_machine::transaction::{Transaction, TransactionEnd};
use crate::image::{Image, Observer, PartialChange, Provenance};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::log::{Log, PartitionChange, Record};
use crate::record::{ControlRecord, MetadataRecord, MetadataRecord as R};
use crate::source::RecordRef;
use std::sync::Arc;

/// Builds an image from records, one at a time.
#[derive(Clone, Debug)]
pub(crate) struct ImageBuilder {
    image: Image,
    /// Deferred partition changes. Always empty between reads.
    deferred_changes: Vec<DeferredPartitionChange>,
    /// The image gets the last repeat of a credential only when its run or the pass ends.
    repeats: Repeats,
    open_transaction: Option<OpenTransaction>,
    closed_transactions: Vec<Transaction>,
    transaction_aborted_in_batch: Option<usize>,
}

#[derive(Clone, Debug)]
struct OpenTransaction {
    begin: RecordRef,
    name: Option<String>,
    pending_records: Vec<RecordRef>,
}

impl ImageBuilder {
    /// Starts a replay on top of `image`.
    pub(crate) fn new(image: Image) -> Self {
        Self {
            image,
            deferred_changes: Vec::new(),
            repeats: Repeats::default(),
            open_transaction: None,
            closed_transactions: Vec::new(),
            transaction_aborted_in_batch: None,
        }
    }

    /// Switches the image to a log that contains all of the current one at the same positions.
    pub(crate) fn switch_log(&mut self, log: Arc<Log>) {
        self.image.log = log;
    }

    /// Replaces the objects with those of `base`.
    pub(super) fn start_from(&mut self, base: &Image) {
        let log = Arc::clone(&self.image.log);
        self.image = Image { log, provenance: self.image.provenance, ..base.clone() };
    }

    /// Makes unknown what is unknown in `base`, the state after a gap.
    pub(super) fn resume_from(&mut self, base: &Image, observer: &dyn Observer) {
        self.end_all_repeats();
        self.image.resume_from(base, observer);
    }

    /// The image so far, excluding pending records.
    pub(crate) fn image(&self) -> &Image {
        &self.image
    }

    /// The image, and all transactions in the order they began, an open one last.
    pub(crate) fn finish(mut self) -> (Image, Vec<Transaction>) {
        self.flush_repeats();
        self.image.topics.shrink_to_fit();
        if let Some(open) = self.open_transaction.take() {
            self.closed_transactions.push(open.to_transaction(TransactionEnd::Open));
        }
        (self.image, self.closed_transactions)
    }

    pub(crate) fn in_transaction(&self) -> bool {
        self.open_transaction.is_some()
    }

    /// The records of the transaction that is open, in order.
    pub(crate) fn pending_records(&self) -> &[RecordRef] {
        self.open_transaction.as_ref().map_or(&[], |open| &open.pending_records)
    }

    /// Signals the start of a batch.
    pub(crate) fn begin_batch(&mut self) {
        self.transaction_aborted_in_batch = None;
    }

    /// Updates the image's provenance, unless a transaction is open.
    pub(crate) fn set_provenance_if_committed(&mut self, provenance: Provenance) {
        if self.open_transaction.is_none() {
            self.image.provenance = provenance;
        }
    }

    /// Processes one metadata record of the log.
    pub(crate) fn apply_log_record(
        &mut self,
        handle: RecordRef,
        record: &MetadataRecord<'_>,
        context: &mut ReplayContext<'_>,
    ) {
        if let R::BeginTransaction(_) | R::EndTransaction(_) | R::AbortTransaction(_) = record {
            self.flush_deferred(context);
        }
        match record {
            R::BeginTransaction(begin) => {
                if let Some(open) = &self.open_transaction {
                    context.report_conflict(
                        Conflict::new(
                            Code::BadTransaction,
                            handle,
                            "a transaction begins while another is still open",
                        )
                        .identified_by(())
                        .conflicts_with(open.begin, "start of the open transaction")
                        .kafka_behavior(
                            "A controller would stop at this record. Brokers would skip it.",
                        ),
                    );
                    return;
                }
                let name = begin.name.value().map(|name| name.to_str().into_owned());
                self.open_transaction =
                    Some(OpenTransaction { begin: handle, name, pending_records: Vec::new() });
            }
            R::EndTransaction(_) => match self.open_transaction.take() {
                Some(open) => {
                    for &pending in &open.pending_records {
                        if let Some(record) =
                            RecordResolver::from_log(&self.image.log.clone()).read(pending)
                        {
                            self.apply(pending, &record, context);
                        }
                    }
                    let end = TransactionEnd::Committed(handle);
                    self.closed_transactions.push(open.to_transaction(end));
                }
                None => context.report_conflict(unopened_transaction_conflict(handle, "ends")),
            },
            R::AbortTransaction(abort) => match self.open_transaction.take() {
                Some(open) => {
                    if !open.pending_records.is_empty() {
                        self.transaction_aborted_in_batch = Some(self.closed_transactions.len());
                    }
                    let reason = abort.reason.value().map(|text| text.to_str().into_owned());
                    let end = TransactionEnd::Aborted { record: handle, reason };
                    let transaction = open.to_transaction(end);
                    context.observer.on_abort(&transaction, &open.pending_records);
                    self.closed_transactions.push(transaction);
                }
                None => {
                    context.report_conflict(unopened_transaction_conflict(handle, "is aborted"))
                }
            },
            _ => {
                self.report_records_after_abort(handle, context);
                match &mut self.open_transaction {
                    Some(open) => open.pending_records.push(handle),
                    None => self.apply(handle, record, context),
                }
            }
        }
    }

    /// Lets [`Self::try_defer_repeat`] recognize the credential that has just been processed.
    pub(super) fn expect_repeats(&mut self, record: &Record<'_>) {
        if !self.in_transaction() {
            self.repeats.begin_run(record);
        }
    }

    /// Returns whether a record only repeats a credential. If so, it needs no further processing.
    #[inline]
    pub(super) fn try_defer_repeat(&mut self, record: &Record<'_>) -> bool {
        if self.in_transaction() || self.transaction_aborted_in_batch.is_some() {
            return false;
        }
        self.repeats.extend_run(&self.image.log, record)
    }

    /// Makes the last repeat of each credential its origin in the image.
    pub(super) fn flush_repeats(&mut self) {
        let records = RecordResolver::from_log(&self.image.log);
        for handle in self.repeats.take_last_repeats() {
            if let Some(key) = records.read(handle).as_ref().and_then(credential_key) {
                self.image.scram.insert(key, handle);
            }
        }
    }

    /// Makes the next record of each credential an ordinary one again.
    pub(super) fn end_all_repeats(&mut self) {
        self.flush_repeats();
        self.repeats = Repeats::default();
    }

    /// Ends the repeats of the credential that a record is about to replace or remove, if any.
    fn end_repeats(&mut self, record: &MetadataRecord<'_>) {
        if let Some(key) = credential_key(record)
            && let Some(current) = self.image.scram.get_mut(&key)
            && let Some(last_repeat) = self.repeats.end_run(&self.image.log, *current)
        {
            *current = last_repeat;
        }
    }

    /// Queues partition changes so that [`Self::flush_deferred`] can apply them grouped by topic.
    pub(crate) fn defer_partition_changes(
        &mut self,
        changes: &[PartitionChange<'_>],
        context: &mut ReplayContext<'_>,
    ) {
        /// The queue limit, in entries of 32 bytes.
        const MAX_DEFERRED: usize = 1 << 17;
        if let Some(first) = changes.first() {
            self.report_records_after_abort(first.handle, context);
        }
        if let Some(open) = &mut self.open_transaction {
            return open.pending_records.extend(changes.iter().map(|change| change.handle));
        }
        for change in changes {
            let queue_index = self.deferred_changes.len();
            self.deferred_changes
                .extend(self.image.topics.new_deferred_change(queue_index, change));
        }
        if self.deferred_changes.len() >= MAX_DEFERRED {
            self.flush_deferred(context);
        }
    }

    /// Applies the deferred changes. Call this before accessing topics or reporting a defect, so
    /// that the deferral is not observable.
    pub(crate) fn flush_deferred(&mut self, context: &mut ReplayContext<'_>) {
        if self.deferred_changes.is_empty() {
            return;
        }
        let Image { log, topics, .. } = &mut self.image;
        for notable in
            topics.apply_deferred_changes(&mut self.deferred_changes, RecordResolver::from_log(log))
        {
            match notable {
                Ok((handle, change)) => context.observer.on_change(handle, &change),
                Err(conflict) => context.report_conflict(conflict),
            }
        }
        self.deferred_changes.clear();
    }

    /// Adds partitions in bulk to a topic that has none yet. Returns those that must be applied one
    /// by one.
    pub(crate) fn try_add_partitions_bulk(
        &mut self,
        topic: Uuid,
        partitions: Vec<Partition>,
        counts: PartitionCounts,
        context: &mut ReplayContext<'_>,
    ) -> Vec<Partition> {
        self.flush_deferred(context);
        if self.open_transaction.is_some() || self.transaction_aborted_in_batch.is_some() {
            return partitions;
        }
        self.image.topics.try_fill_empty_topic(topic, partitions, counts, |filled| {
            context.observer.on_new_partitions(topic, filled)
        })
    }

    /// Processes one decoded and validated partition, from the log or from a snapshot (which has no
    /// transactions).
    pub(crate) fn apply_partition(
        &mut self,
        in_snapshot: bool,
        topic: Uuid,
        partition: Partition,
        context: &mut ReplayContext<'_>,
    ) {
        let handle = partition.creation_record();
        if !in_snapshot {
            self.report_records_after_abort(handle, context);
            if let Some(open) = &mut self.open_transaction {
                return open.pending_records.push(handle);
            }
            if self.image.unknowns().is_some_and(|it| it.concerns_partition(topic, partition.id()))
            {
                return context.observer.on_partial_change(handle, PartialChange::Unseen);
            }
        }
        self.flush_deferred(context);
        match self.image.topics.set_partition(topic, partition) {
            Ok(change) => context.observer.on_change(handle, &change),
            Err(conflict) => context.report_conflict(conflict),
        }
    }

    /// Processes one metadata record of a snapshot, where transactions are not allowed.
    pub(crate) fn apply_snapshot_record(
        &mut self,
        handle: RecordRef,
        record: &MetadataRecord<'_>,
        context: &mut ReplayContext<'_>,
    ) {
        match record {
            R::BeginTransaction(_) | R::EndTransaction(_) | R::AbortTransaction(_) => {
                let message = "the snapshot contains a transaction record, which is not allowed";
                let conflict = Conflict::new(Code::BadTransaction, handle, message);
                context.report_conflict(conflict.identified_by(()));
            }
            _ => self.apply(handle, record, context),
        }
    }

    /// Processes one control record. They take effect at once, also inside a transaction.
    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    pub(crate) fn apply_control_record(
        &mut self,
        handle: RecordRef,
        epoch: Epoch,
        record: &ControlRecord<'_>,
        context: &mut ReplayContext<'_>,
    ) {
        self.flush_deferred(context);
        let quorum = &mut self.image.quorum;
        let change = match record {
            ControlRecord::LeaderChange(change) => quorum.set_leader(handle, epoch, change),
            ControlRecord::KRaftVersion(version) => {
                let level = version.kraft_version;
                // Kafka: KRaftVersion.fromFeatureLevel.
                if !(0..=1).contains(&level) {
                    let message = format!(
                        "kraft.version {level} is not supported by any release up to {NEWEST_RELEASE}"
                    );
                    let conflict = Conflict::new(Code::UnsupportedLevel, handle, message)
                        .identified_by(level)
                        .expected_found("0 or 1", level);
                    context.report_conflict(
                        conflict
                            .kafka_behavior(
                                "Kafka would refuse to start, because the KRaft feature level is \
                                 unknown.",
                            )
                            .mark_applied(),
                    );
                }
                quorum.set_kraft_version(handle, level)
            }
            ControlRecord::Voters(voters) => {
                let change = quorum.set_voters(handle, voters);
                let retained = quorum.voters().map_or(0, |set| set.voters.len());
                if retained < voters.voters.len() {
                    let message = format!(
                        "the voter set has {} voters, of which kraftlens keeps only the first \
                         {retained}",
                        voters.voters.len()
                    );
                    let conflict = Conflict::new(Code::InvalidValue, handle, message)
                        .identified_by(voters.voters.len())
                        .mark_applied();
                    context.report_conflict(
                        conflict
                            .kafka_behavior("Kafka has no such limit.")
                            .mark_controller_continues(),
                    );
                }
                change
            }
            ControlRecord::Abort { .. }
            | ControlRecord::Commit { .. }
            | ControlRecord::SnapshotHeader(_)
            | ControlRecord::SnapshotFooter(_)
            | ControlRecord::Unknown { .. } => return,
        };
        if self.image.note_control_change(&change) {
            context.observer.on_partial_change(handle, PartialChange::Set(&change));
        } else {
            context.observer.on_change(handle, &change);
        }
    }

    fn apply(
        &mut self,
        handle: RecordRef,
        record: &MetadataRecord<'_>,
        context: &mut ReplayContext<'_>,
    ) {
        // Controllers interleave these records with partition changes, but they do not touch
        // topics.
        let is_independent_of_topics = matches!(
            record,
            R::NoOp(_)
                | R::RegisterBroker(_)
                | R::BrokerRegistrationChange(_)
                | R::FenceBroker(_)
                | R::UnfenceBroker(_)
                | R::ProducerIds(_)
                | R::Config(_)
        );
        if !is_independent_of_topics {
            self.flush_deferred(context);
        }
        self.end_repeats(record);
        if self.image.unknowns().is_some() {
            match self.image.redo(handle, record, context.observer) {
                Ok(false) => {}
                Ok(true) => return,
                Err(conflict) => return context.report_conflict(conflict),
            }
        }

        let conflict = match self.image.apply(handle, record) {
            Ok((change, conflict)) => {
                context.observer.on_change(handle, &change);
                conflict
            }
            Err(conflict) => Some(conflict),
        };
        if let Some(conflict) = conflict {
            self.flush_deferred(context);
            context.report_conflict(conflict);
        }
    }

    // Kafka: MetadataBatchLoader forgets that it must drop the aborted records when another record
    // follows before its next flush.
    #[inline(always)]
    fn report_records_after_abort(&mut self, handle: RecordRef, context: &mut ReplayContext<'_>) {
        let Some(aborted) = self.transaction_aborted_in_batch.take() else { return };
        let transaction = &self.closed_transactions[aborted];
        let count = transaction.record_count;
        let message = format!(
            "a batch continues after an abort (kraftlens does not apply its {count} aborted \
             records)"
        );
        context.report_conflict(
            Conflict::new(Code::RecordsAfterAbort, handle, message)
                .identified_by(count)
                .conflicts_with(transaction.begin_record, "start of the aborted transaction")
                .kafka_behavior(
                    "Controllers would revert the aborted records, but brokers would apply them.",
                )
                .mark_applied()
                .mark_controller_continues(),
        );
    }
}

impl OpenTransaction {
    fn to_transaction(&self, end: TransactionEnd) -> Transaction {
        Transaction {
            name: self.name.clone(),
            begin_record: self.begin,
            record_count: self.pending_records.len(),
            end,
        }
    }
}

/// The mechanism and user of the SCRAM credential that a record sets or removes.
fn credential_key(record: &MetadataRecord<'_>) -> Option<(i8, Arc<str>)> {
    match record {
        R::UserScramCredential(r) => Some((r.mechanism, r.name.to_str().into())),
        R::RemoveUserScramCredential(r) => Some((r.mechanism, r.name.to_str().into())),
        _ => None,
    }
}

fn unopened_transaction_conflict(handle: RecordRef, verb: &str) -> Conflict {
    Conflict::new(Code::BadTransaction, handle, format!("a transaction {verb}, but none is open"))
        .identified_by(verb)
}
