//! Replays records in order, holding back those of metadata transactions (KIP-868) until they end.
//!
//! Follows the controller (`OffsetControlManager`): aborted records are never applied. The image loaders of brokers
//! (`MetadataBatchLoader`) differ in one case, which is reported.

use super::conflict::Conflict;
use super::observer::Observer;
use super::partition::Partition;
use super::reader::Reader;
use super::records::Records;
use super::sums::PartitionSums;
use super::topics::Waiting;
use super::{Image, Provenance};
use crate::ids::{Epoch, Uuid};
use crate::log::Log;
use crate::problem::Code;
use crate::record::{ControlRecord, MetadataRecord};
use crate::source::RecordRef;
use std::sync::Arc;

/// Builds an image from records, one at a time.
#[derive(Clone, Debug)]
pub struct Replay {
    image: Image,
    /// Deferred partition changes. Always empty between reads.
    waiting: Vec<Waiting>,
    open: Option<Open>,
    closed: Vec<Transaction>,
    aborted_in_batch: Option<usize>,
}

#[derive(Clone, Debug)]
struct Open {
    begin: RecordRef,
    name: Option<String>,
    held: Vec<RecordRef>,
}

/// A metadata transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The name from the BeginTransactionRecord.
    pub name: Option<String>,
    /// The BeginTransactionRecord.
    pub begin: RecordRef,
    /// The number of records, excluding the begin and end records.
    pub records: usize,
    pub end: TransactionEnd,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransactionEnd {
    /// Its records apply, all at once.
    Committed(RecordRef),
    /// Its records never apply.
    Aborted {
        /// The AbortTransactionRecord.
        record: RecordRef,
        /// The reason given by the controller.
        reason: Option<String>,
    },
    /// It has no end in the log: its records are pending.
    Open,
}

impl Replay {
    /// Starts a replay on top of `image`.
    pub fn new(image: Image) -> Self {
        Self { image, waiting: Vec::new(), open: None, closed: Vec::new(), aborted_in_batch: None }
    }

    /// Switches the image to a log that contains all of the current one at the same positions.
    pub(super) fn go_on(&mut self, log: Arc<Log>) {
        self.image.log = log;
    }

    /// The image so far, excluding pending records.
    pub fn image(&self) -> &Image {
        &self.image
    }

    /// The image, and all transactions in the order they began, an open one last.
    pub fn finish(mut self) -> (Image, Vec<Transaction>) {
        self.image.topics.settle();
        if let Some(open) = self.open.take() {
            self.closed.push(open.closed(TransactionEnd::Open));
        }
        (self.image, self.closed)
    }

    pub fn in_transaction(&self) -> bool {
        self.open.is_some()
    }

    /// The records of the transaction that is open, in order.
    pub fn pending(&self) -> &[RecordRef] {
        self.open.as_ref().map_or(&[], |open| &open.held)
    }

    /// Signals the start of a batch.
    pub fn begin_batch(&mut self) {
        self.aborted_in_batch = None;
    }

    /// Updates the image's provenance, unless a transaction is open.
    pub fn reached(&mut self, provenance: Provenance) {
        if self.open.is_none() {
            self.image.provenance = provenance;
        }
    }

    /// Processes one metadata record of the log.
    pub(super) fn record(
        &mut self,
        at: RecordRef,
        record: &MetadataRecord<'_>,
        reader: &mut Reader<'_, impl Observer>,
    ) {
        use MetadataRecord as R;
        if let R::BeginTransaction(_) | R::EndTransaction(_) | R::AbortTransaction(_) = record {
            self.catch_up(reader);
        }
        match record {
            MetadataRecord::BeginTransaction(begin) => {
                if let Some(open) = &self.open {
                    reader.conflict(
                        Conflict::new(Code::BadTransaction, at, "a transaction begins while another is still open")
                            .against(open.begin, "start of the open transaction")
                            .kafka("a controller stops here; brokers skip this record"),
                    );
                    return;
                }
                let name = begin.name.value().map(|name| name.to_str().into_owned());
                self.open = Some(Open { begin: at, name, held: Vec::new() });
            }
            MetadataRecord::EndTransaction(_) => match self.open.take() {
                Some(open) => {
                    for &held in &open.held {
                        if let Some(record) = Records::new(&self.image.log.clone()).read(held) {
                            self.apply(held, &record, reader);
                        }
                    }
                    let end = TransactionEnd::Committed(at);
                    self.closed.push(open.closed(end));
                }
                None => reader.conflict(outside(at, "ends")),
            },
            MetadataRecord::AbortTransaction(abort) => match self.open.take() {
                Some(open) => {
                    if !open.held.is_empty() {
                        self.aborted_in_batch = Some(self.closed.len());
                    }
                    let reason = abort.reason.value().map(|text| text.to_str().into_owned());
                    let end = TransactionEnd::Aborted { record: at, reason };
                    let transaction = open.closed(end);
                    reader.observer.aborted(&transaction, &open.held);
                    self.closed.push(transaction);
                }
                None => reader.conflict(outside(at, "is aborted")),
            },
            _ => {
                if let Some(aborted) = self.aborted_in_batch.take() {
                    self.report_return(at, aborted, reader);
                }
                match &mut self.open {
                    Some(open) => open.held.push(at),
                    None => self.apply(at, record, reader),
                }
            }
        }
    }

    /// Queues partition changes so that [`Self::catch_up`] can apply them grouped by topic.
    pub(super) fn changes(&mut self, changes: Vec<(Uuid, i32, RecordRef)>, reader: &mut Reader<'_, impl Observer>) {
        /// The queue limit, in entries of 24 bytes.
        const MOST: usize = 1 << 17;
        if let Some((.., first)) = changes.first()
            && let Some(aborted) = self.aborted_in_batch.take()
        {
            self.report_return(*first, aborted, reader);
        }
        if let Some(open) = &mut self.open {
            return open.held.extend(changes.into_iter().map(|(.., at)| at));
        }
        for (topic, partition, at) in changes {
            self.waiting.push(self.image.topics.waiting(self.waiting.len(), topic, partition, at));
        }
        if self.waiting.len() >= MOST {
            self.catch_up(reader);
        }
    }

    /// Applies the deferred changes. Call this before accessing topics or reporting a defect, so that the deferral is
    /// not observable.
    pub(super) fn catch_up(&mut self, reader: &mut Reader<'_, impl Observer>) {
        if self.waiting.is_empty() {
            return;
        }
        let Image { log, topics, .. } = &mut self.image;
        for notable in topics.change_partitions(&mut self.waiting, Records::new(log)) {
            match notable {
                Ok((at, change)) => reader.observer.change(at, &change),
                Err(conflict) => reader.conflict(conflict),
            }
        }
        self.waiting.clear();
    }

    /// Adds partitions in bulk to a topic that has none yet. Returns those that must be applied one by one.
    pub(super) fn new_partitions(
        &mut self,
        topic: Uuid,
        partitions: Vec<Partition>,
        sums: PartitionSums,
        reader: &mut Reader<'_, impl Observer>,
    ) -> Vec<Partition> {
        self.catch_up(reader);
        if self.open.is_some() || self.aborted_in_batch.is_some() {
            return partitions;
        }
        self.image.topics.fill(topic, partitions, sums, |filled| reader.observer.new_partitions(topic, filled))
    }

    /// Processes one decoded and validated partition, from the log or from a snapshot (which has no transactions).
    pub(super) fn partition(
        &mut self,
        in_checkpoint: bool,
        topic: Uuid,
        partition: Partition,
        reader: &mut Reader<'_, impl Observer>,
    ) {
        let at = partition.created();
        if !in_checkpoint {
            if let Some(aborted) = self.aborted_in_batch.take() {
                self.report_return(at, aborted, reader);
            }
            if let Some(open) = &mut self.open {
                return open.held.push(at);
            }
        }
        self.catch_up(reader);
        match self.image.apply_partition(topic, partition) {
            Ok(change) => reader.observer.change(at, &change),
            Err(conflict) => reader.conflict(conflict),
        }
    }

    /// Processes one metadata record of a snapshot, where transactions are not allowed.
    pub(super) fn checkpoint_record(
        &mut self,
        at: RecordRef,
        record: &MetadataRecord<'_>,
        reader: &mut Reader<'_, impl Observer>,
    ) {
        match record {
            MetadataRecord::BeginTransaction(_)
            | MetadataRecord::EndTransaction(_)
            | MetadataRecord::AbortTransaction(_) => reader.conflict(Conflict::new(
                Code::BadTransaction,
                at,
                "a transaction record in a snapshot, where it is not allowed",
            )),
            _ => self.apply(at, record, reader),
        }
    }

    /// Processes one control record. They take effect at once, also inside a transaction.
    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    pub(super) fn control(
        &mut self,
        at: RecordRef,
        epoch: Epoch,
        record: &ControlRecord<'_>,
        reader: &mut Reader<'_, impl Observer>,
    ) {
        self.catch_up(reader);
        let quorum = &mut self.image.quorum;
        let change = match record {
            ControlRecord::LeaderChange(change) => quorum.set_leader(at, epoch, change),
            ControlRecord::KRaftVersion(version) => {
                let level = version.kraft_version;
                // Kafka: KRaftVersion.fromFeatureLevel.
                if !(0..=1).contains(&level) {
                    let words = format!("kraft.version {level}, which no release up to 4.4 supports");
                    let conflict = Conflict::new(Code::UnsupportedLevel, at, words).values("0 or 1", level.to_string());
                    reader.conflict(conflict.kafka("refuses to start: unknown KRaft feature level").applied());
                }
                quorum.set_kraft_version(at, level)
            }
            ControlRecord::Voters(voters) => {
                let change = quorum.set_voters(at, voters);
                let kept = quorum.voters().map_or(0, |set| set.voters.len());
                if kept < voters.voters.len() {
                    let words =
                        format!("a set of {} voters, of which the first {kept} are kept here", voters.voters.len());
                    let conflict = Conflict::new(Code::InvalidValue, at, words).applied();
                    reader.conflict(conflict.kafka("has no such limit").goes_on());
                }
                change
            }
            ControlRecord::Abort { .. }
            | ControlRecord::Commit { .. }
            | ControlRecord::SnapshotHeader(_)
            | ControlRecord::SnapshotFooter(_)
            | ControlRecord::Unknown { .. } => return,
        };
        reader.observer.change(at, &change);
    }

    fn apply(&mut self, at: RecordRef, record: &MetadataRecord<'_>, reader: &mut Reader<'_, impl Observer>) {
        use MetadataRecord as R;
        // Controllers interleave these records with partition changes, but they do not touch topics.
        let is_apart = matches!(
            record,
            R::NoOp(_)
                | R::RegisterBroker(_)
                | R::BrokerRegistrationChange(_)
                | R::FenceBroker(_)
                | R::UnfenceBroker(_)
                | R::ProducerIds(_)
                | R::Config(_)
        );
        if !is_apart {
            self.catch_up(reader);
        }
        match self.image.apply(at, record) {
            Ok((change, remark)) => {
                reader.observer.change(at, &change);
                if let Some(remark) = remark {
                    self.catch_up(reader);
                    reader.conflict(remark);
                }
            }
            Err(conflict) => {
                self.catch_up(reader);
                reader.conflict(conflict);
            }
        }
    }

    // Kafka: MetadataBatchLoader forgets that it must drop the aborted records when another record
    // follows before its next flush.
    fn report_return(&self, at: RecordRef, aborted: usize, reader: &mut Reader<'_, impl Observer>) {
        let Some(transaction) = self.closed.get(aborted) else {
            return;
        };
        reader.conflict(
            Conflict::new(
                Code::AbortedTransactionReturns,
                at,
                format!(
                    "records follow an abort in one batch; its {} aborted records are not applied here",
                    transaction.records
                ),
            )
            .against(transaction.begin, "start of the aborted transaction")
            .kafka("controllers revert the aborted records; brokers apply them")
            .applied()
            .goes_on(),
        );
    }
}

impl Open {
    fn closed(&self, end: TransactionEnd) -> Transaction {
        Transaction { name: self.name.clone(), begin: self.begin, records: self.held.len(), end }
    }
}

fn outside(at: RecordRef, verb: &str) -> Conflict {
    Conflict::new(Code::BadTransaction, at, format!("a transaction {verb}, but none is open"))
}
