//! A partition: the equivalent of `PartitionRegistration` in 48 bytes.
//!
//! Instead of its lists, a partition stores handles of the records that set them. A small Bloom
//! filter over the broker IDs usually shows that a broker is not a replica without decoding them.

use super::broker_lists::{self, BrokerBloomFilter, BrokerList};
use crate::base::ids::{Epoch, NodeId, Uuid};
use crate::base::problem::Code;
use crate::image::FieldSet;
use crate::image::conflict::Conflict;
use crate::image::record_resolver::RecordResolver;
use crate::kafka::codes::leader_recovery as recovery;
use crate::kafka::codes::{NO_LEADER, NO_LEADER_CHANGE};
use crate::record::{self, Array, Field, MetadataRecord, PartitionChangeRecord, PartitionRecord};
use crate::source::RecordRef;

/// The state of one partition. Lists of replicas are not here: see [`PartitionView`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partition {
    packed_origins: PackedOrigins,
    id: i32,
    leader: i32,
    leader_epoch: i32,
    partition_epoch: i32,
    replica_count: u16,
    isr_count: u16,
    /// The low half of [`BrokerBloomFilter`].
    broker_filter_low_bits: u16,
    flags: u16,
}

/// [`FieldOrigins`] in the space of three handles.
#[derive(Clone, Debug, PartialEq, Eq)]
enum PackedOrigins {
    /// Only the ISR and the leader have changed, as they do when brokers restart.
    /// [`ISR_CHANGED_LAST`] says which did last.
    Compact {
        created: RecordRef,
        isr: RecordRef,
        leader: RecordRef,
    },
    Full(Box<FieldOrigins>),
}

/// The first and the last record of a partition, and the record that set each field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FieldOrigins {
    created: RecordRef,
    last: RecordRef,
    replicas: RecordRef,
    isr: RecordRef,
    removing: RecordRef,
    adding: RecordRef,
    directories: RecordRef,
    elr: RecordRef,
    last_known_elr: RecordRef,
    leader: RecordRef,
}

impl FieldOrigins {
    fn all_set_by(record: RecordRef) -> Self {
        Self {
            created: record,
            last: record,
            replicas: record,
            isr: record,
            removing: record,
            adding: record,
            directories: record,
            elr: record,
            last_known_elr: record,
            leader: record,
        }
    }
}

const RECOVERING: u16 = 1;
const ADDING: u16 = 2;
const REMOVING: u16 = 4;
const HAS_PREFERRED_LEADER: u16 = 8;
const HAS_ELR_OR_LAST_KNOWN: u16 = 16;
const UNDER_REPLICATED: u16 = 32;
const ISR_CHANGED_LAST: u16 = 64;
const LAST_LEADER_REELECTED: u16 = 128;
/// The flag bits from this one up store the high part of [`BrokerBloomFilter`].
const BROKER_FILTER_SHIFT: u32 = 8;
const _: () = assert!(BROKER_FILTER_SHIFT + BrokerBloomFilter::BITS <= 2 * u16::BITS);

impl Partition {
    /// Its number in the topic.
    pub fn id(&self) -> i32 {
        self.id
    }

    /// The leader, -1 for none.
    pub fn leader(&self) -> NodeId {
        NodeId(self.leader)
    }

    /// `leaderEpoch`: incremented by every record that sets a leader, even the same one. From
    /// metadata.version 35 on, records carry it explicitly, so it can increase without a leader
    /// change and by more than one.
    pub fn leader_epoch(&self) -> Epoch {
        Epoch(self.leader_epoch)
    }

    /// `partitionEpoch`: incremented by every change record.
    pub fn partition_epoch(&self) -> Epoch {
        Epoch(self.partition_epoch)
    }

    /// Whether it has no leader: Kafka's offline partition (`PartitionRegistration.hasLeader`).
    pub(crate) fn is_offline(&self) -> bool {
        self.leader == NO_LEADER
    }

    /// Whether the leader of an unclean election has not finished recovering.
    pub(crate) fn is_recovering(&self) -> bool {
        self.flags & RECOVERING != 0
    }

    /// Whether it is recovering because its last known leader was elected again (KIP-966). A
    /// snapshot does not show that.
    pub(crate) fn has_reelected_last_leader(&self) -> bool {
        self.flags & LAST_LEADER_REELECTED != 0
    }

    /// Whether replicas are being added or removed.
    pub(crate) fn is_reassigning(&self) -> bool {
        self.flags & (ADDING | REMOVING) != 0
    }

    /// Whether the first replica leads; leaderless partitions do not count as such.
    pub fn has_preferred_leader(&self) -> bool {
        self.flags & HAS_PREFERRED_LEADER != 0
    }

    /// Whether the ELR or the last known ELR is non-empty.
    pub(crate) fn has_elr_or_last_known(&self) -> bool {
        self.flags & HAS_ELR_OR_LAST_KNOWN != 0
    }

    /// Whether the ISR is smaller than the replica set, not counting replicas being added
    /// (`TopicCommand`).
    pub(crate) fn is_under_replicated(&self) -> bool {
        self.flags & UNDER_REPLICATED != 0
    }

    /// The number of replicas, capped at 65535.
    pub fn replica_count(&self) -> usize {
        usize::from(self.replica_count)
    }

    /// The number of in-sync replicas, capped at 65535.
    pub(crate) fn isr_count(&self) -> usize {
        usize::from(self.isr_count)
    }

    /// The PartitionRecord that created it.
    #[inline]
    pub fn creation_record(&self) -> RecordRef {
        self.origins().created
    }

    /// The record that last changed it.
    #[inline]
    pub fn last_record(&self) -> RecordRef {
        self.origins().last
    }

    /// The record that last changed or removed the leader. Records that repeat the same leader for
    /// a new epoch are ignored.
    pub(crate) fn leader_record(&self) -> RecordRef {
        self.origins().leader
    }

    /// Whether its last record has elected another leader.
    pub(crate) fn has_new_leader(&self) -> bool {
        !self.is_offline() && self.leader_record() == self.last_record()
    }

    /// The record that set the current ISR.
    pub(crate) fn isr_record(&self) -> RecordRef {
        self.origins().isr
    }

    /// Whether it follows from `before` as in everyday operation: without an unclean election, and
    /// with epochs that rise as they should.
    #[inline]
    pub(crate) fn is_routine_change_from(&self, before: &Self) -> bool {
        let leads = (self.leader, self.leader_epoch);
        let may_be_unclean =
            self.is_recovering() && (!before.is_recovering() || self.leader != before.leader);
        !may_be_unclean
            && self.partition_epoch > before.partition_epoch
            && (self.leader_epoch > before.leader_epoch
                || leads == (before.leader, before.leader_epoch))
    }

    /// The record that set the directories of its replicas.
    pub(crate) fn directories_record(&self) -> RecordRef {
        self.origins().directories
    }

    /// The record that set its replicas.
    pub(crate) fn replicas_record(&self) -> RecordRef {
        self.origins().replicas
    }

    /// The last record that began, ended or canceled a reassignment, if the replay saw one.
    pub(crate) fn last_reassignment_record(&self) -> Option<RecordRef> {
        let origins = self.origins();
        let last = origins.replicas.max(origins.adding).max(origins.removing);
        (last != origins.created).then_some(last)
    }

    /// The filter over the broker ids in its lists.
    #[inline]
    fn broker_filter(&self) -> BrokerBloomFilter {
        BrokerBloomFilter(
            u32::from(self.broker_filter_low_bits)
                | u32::from(self.flags >> BROKER_FILTER_SHIFT) << u16::BITS,
        )
    }

    /// The record that set a list.
    #[inline]
    fn list_record(&self, list: BrokerList) -> RecordRef {
        let origins = self.origins();
        match list {
            BrokerList::Replicas => origins.replicas,
            BrokerList::Isr => origins.isr,
            BrokerList::Removing => origins.removing,
            BrokerList::Adding => origins.adding,
            BrokerList::Elr => origins.elr,
            BrokerList::LastKnownElr => origins.last_known_elr,
        }
    }

    /// Builds a partition from a PartitionRecord.
    #[inline(always)]
    pub(crate) fn from_record(
        handle: RecordRef,
        record: &PartitionRecord<'_>,
    ) -> Result<Self, Conflict> {
        let state = record.leader_recovery_state.value();
        if !matches!(state, recovery::RECOVERED | recovery::RECOVERING) {
            return Err(recovery_state_conflict(handle, state));
        }
        let listed = record.directories.value();
        let count = record.replicas.len();
        if let Directories::Listed(listed) = classify_directories(Some(listed), count)
            && listed.len() != count
        {
            return Err(directory_count_mismatch(handle, count, listed.len()));
        }
        let elr = record.eligible_leader_replicas.value().unwrap_or_default();
        let last_known_elr = record.last_known_elr.value().unwrap_or_default();
        let mut partition = Self {
            packed_origins: PackedOrigins::Compact { created: handle, isr: handle, leader: handle },
            id: record.partition_id,
            leader: record.leader,
            leader_epoch: record.leader_epoch,
            partition_epoch: record.partition_epoch,
            replica_count: 0,
            isr_count: 0,
            broker_filter_low_bits: 0,
            flags: 0,
        };
        partition.store_list_summary(&ListSummary {
            replicas: count,
            isr: record.isr.len(),
            adding: record.adding_replicas.len(),
            removing: record.removing_replicas.len(),
            elr_and_last_known_count: elr.len() + last_known_elr.len(),
            has_preferred_leader: is_preferred_leader(record.leader, record.replicas),
            recovering: state == recovery::RECOVERING,
            broker_filter: BrokerBloomFilter::from_replicas(record.replicas).with_lists([
                record.isr,
                record.removing_replicas,
                record.adding_replicas,
                elr,
                last_known_elr,
            ]),
        });
        Ok(partition)
    }

    /// Applies a change record.
    ///
    /// # Errors
    /// When the change is invalid. The partition is then unchanged.
    // Kafka: PartitionRegistration.merge, field by field: null keeps, present (even empty)
    // replaces.
    #[inline(always)]
    pub(crate) fn merge(
        &mut self,
        handle: RecordRef,
        record: &PartitionChangeRecord<'_>,
        records: RecordResolver<'_>,
    ) -> Result<(), Conflict> {
        self.merge_fields(handle, record, records, true)
    }

    /// Like [`Self::merge`], but nothing is concluded from the `unknown` fields.
    pub(in crate::image) fn merge_over_placeholders(
        &mut self,
        handle: RecordRef,
        record: &PartitionChangeRecord<'_>,
        records: RecordResolver<'_>,
        unknown: FieldSet,
    ) -> Result<(), Conflict> {
        // Kafka writes these only to change them.
        if unknown.has_any(FieldSet::LEADER) && record.leader.value() != NO_LEADER_CHANGE {
            self.leader = NO_LEADER_CHANGE;
            self.flags &= !HAS_PREFERRED_LEADER;
        }
        if unknown.has_any(FieldSet::RECOVERY) {
            self.flags &= !RECOVERING;
        }

        let knows_directories = !unknown.has_any(FieldSet::REPLICAS | FieldSet::DIRECTORIES);
        self.merge_fields(handle, record, records, knows_directories)?;
        if unknown.has_any(FieldSet::ISR | FieldSet::ELR | FieldSet::LAST_KNOWN_ELR) {
            self.flags &= !LAST_LEADER_REELECTED;
        }
        Ok(())
    }

    /// Undoes what a change record does to the epochs.
    pub(in crate::image) fn count_epochs_back(&mut self, sets_leader: bool) {
        self.partition_epoch = self.partition_epoch.wrapping_sub(1);
        self.leader_epoch = self.leader_epoch.wrapping_sub(sets_leader.into());
    }

    pub(in crate::image) fn set_partition_epoch(&mut self, epoch: i32) {
        self.partition_epoch = epoch;
    }

    #[inline(always)]
    fn merge_fields(
        &mut self,
        handle: RecordRef,
        record: &PartitionChangeRecord<'_>,
        records: RecordResolver<'_>,
        checks_directories: bool,
    ) -> Result<(), Conflict> {
        let state = record.leader_recovery_state.value();
        if !matches!(state, recovery::NO_CHANGE | recovery::RECOVERED | recovery::RECOVERING) {
            return Err(recovery_state_conflict(handle, state));
        }
        let mut origins = self.origins();
        let change = (handle, record, records);
        let leader = if record.leader.value() == NO_LEADER_CHANGE {
            self.leader
        } else {
            record.leader.value()
        };
        // The record with the replicas is far away in memory, and most changes can do without it.
        let is_known =
            self.replica_count < u16::MAX && (leader == self.leader || self.has_preferred_leader());
        let (replicas, has_preferred_leader, filter) =
            if is_known && record.replicas.value().is_none() {
                (
                    self.replica_count(),
                    leader == self.leader && self.has_preferred_leader(),
                    self.broker_filter(),
                )
            } else {
                let replicas = self.merge_list(change, BrokerList::Replicas, &mut origins.replicas);
                (
                    replicas.len(),
                    is_preferred_leader(leader, replicas),
                    BrokerBloomFilter::from_replicas(replicas),
                )
            };
        let isr = self.merge_list(change, BrokerList::Isr, &mut origins.isr);
        let removing = self.merge_list(change, BrokerList::Removing, &mut origins.removing);
        let adding = self.merge_list(change, BrokerList::Adding, &mut origins.adding);
        let elr = self.merge_list(change, BrokerList::Elr, &mut origins.elr);
        let last_known_elr =
            self.merge_list(change, BrokerList::LastKnownElr, &mut origins.last_known_elr);
        if record.directories.value().is_some() {
            origins.directories = handle;
        }
        if checks_directories
            && (origins.directories == handle || origins.replicas == handle)
            && let ids = record
                .directories
                .value()
                .or_else(|| read_directories(origins.directories, records))
            && let Directories::Listed(listed) = classify_directories(ids, replicas)
            && listed.len() != replicas
        {
            return Err(directory_count_mismatch(handle, replicas, listed.len())
                .conflicts_with(origins.directories, format!("{} directories", listed.len())));
        }
        let summary = ListSummary {
            replicas,
            isr: isr.len(),
            adding: adding.len(),
            removing: removing.len(),
            elr_and_last_known_count: elr.len() + last_known_elr.len(),
            has_preferred_leader,
            recovering: if state == recovery::NO_CHANGE {
                self.is_recovering()
            } else {
                state == recovery::RECOVERING
            },
            broker_filter: filter.with_lists([isr, removing, adding, elr, last_known_elr]),
        };
        let has_reelected = summary.recovering && self.stays_with_last_leader(leader, records);
        if record.leader.value() != NO_LEADER_CHANGE {
            if leader != self.leader {
                origins.leader = handle;
            }
            self.leader = leader;
            self.leader_epoch = self.leader_epoch.wrapping_add(1);
        }
        if let Field::Present(epoch) = record.leader_epoch {
            self.leader_epoch = epoch;
        }
        self.store_list_summary(&summary);
        if has_reelected {
            self.flags |= LAST_LEADER_REELECTED;
        }
        self.finish_change(handle, origins);
        Ok(())
    }

    /// Whether, after a change to `leader`, only the last known leader has led since the recovery
    /// began.
    // Kafka: PartitionChangeBuilder.canElectLastKnownLeader.
    #[cold]
    fn stays_with_last_leader(&self, leader: i32, records: RecordResolver<'_>) -> bool {
        if self.is_recovering() && !self.has_reelected_last_leader() {
            return false;
        }
        if leader == self.leader || leader == NO_LEADER {
            return self.has_reelected_last_leader();
        }

        let elr = read_list(self, BrokerList::Elr, records);
        self.isr_count == 0
            && read_list(self, BrokerList::LastKnownElr, records).iter().eq([leader])
            && (elr.is_empty() || elr.iter().any(|id| id == leader))
    }

    /// Returns a list after the change. If the change sets the list, points `origins` at the
    /// change.
    #[inline(always)]
    fn merge_list<'a>(
        &self,
        (handle, record, records): (RecordRef, &PartitionChangeRecord<'a>, RecordResolver<'a>),
        list: BrokerList,
        origins: &mut RecordRef,
    ) -> Array<'a, i32> {
        let Some(brokers) = broker_lists::list_set_by_change(record, list) else {
            return read_list(self, list, records);
        };
        *origins = handle;
        brokers
    }

    /// Empties ELR and last known ELR, as a ClearElrRecord does.
    pub(crate) fn clear_elr(&mut self, handle: RecordRef) {
        let origins = FieldOrigins { elr: handle, last_known_elr: handle, ..self.origins() };
        self.flags &= !HAS_ELR_OR_LAST_KNOWN;
        self.finish_change(handle, origins);
    }

    /// Bumps the partition epoch, and stores the changing record and the new field origins.
    #[inline(always)]
    fn finish_change(&mut self, handle: RecordRef, origins: FieldOrigins) {
        self.partition_epoch = self.partition_epoch.wrapping_add(1);
        let origins = FieldOrigins { last: handle, ..origins };
        self.flags = self.flags & !ISR_CHANGED_LAST
            | if origins.isr == handle { ISR_CHANGED_LAST } else { 0 };
        self.packed_origins = PackedOrigins::Compact {
            created: origins.created,
            isr: origins.isr,
            leader: origins.leader,
        };
        if self.origins() != origins {
            self.packed_origins = PackedOrigins::Full(Box::new(origins));
        }
    }

    #[inline(always)]
    fn origins(&self) -> FieldOrigins {
        match self.packed_origins {
            PackedOrigins::Compact { created, isr, leader } => {
                let last = if self.flags & ISR_CHANGED_LAST == 0 { leader } else { isr };
                FieldOrigins { last, isr, leader, ..FieldOrigins::all_set_by(created) }
            }
            PackedOrigins::Full(ref origins) => **origins,
        }
    }

    #[inline]
    fn store_list_summary(&mut self, summary: &ListSummary) {
        let count = |n: usize| u16::try_from(n).unwrap_or(u16::MAX);
        self.replica_count = count(summary.replicas);
        self.isr_count = count(summary.isr);
        let BrokerBloomFilter(filter) = summary.broker_filter;
        self.broker_filter_low_bits = filter as u16;
        let high = (filter >> u16::BITS) as u16;
        let flag = |is_set: bool, flag: u16| if is_set { flag } else { 0 };
        self.flags = high << BROKER_FILTER_SHIFT
            | flag(summary.recovering, RECOVERING)
            | flag(summary.adding > 0, ADDING)
            | flag(summary.removing > 0, REMOVING)
            | flag(summary.has_preferred_leader, HAS_PREFERRED_LEADER)
            | flag(summary.elr_and_last_known_count > 0, HAS_ELR_OR_LAST_KNOWN)
            | flag(summary.isr < summary.replicas.saturating_sub(summary.adding), UNDER_REPLICATED);
    }
}

#[inline(always)]
fn is_preferred_leader(leader: i32, replicas: Array<'_, i32>) -> bool {
    leader == replicas.first().unwrap_or(NO_LEADER)
}

struct ListSummary {
    replicas: usize,
    isr: usize,
    adding: usize,
    removing: usize,
    elr_and_last_known_count: usize,
    has_preferred_leader: bool,
    recovering: bool,
    broker_filter: BrokerBloomFilter,
}

/// The directories of a partition's replicas, by position.
#[derive(Clone, Copy, Debug)]
pub enum Directories<'a> {
    /// No record named any: every replica counts as MIGRATING.
    AllMigrating {
        /// How many replicas the partition has.
        replica_count: usize,
    },
    /// The directories listed in a record.
    Listed(Array<'a, Uuid>),
}

impl<'a> Directories<'a> {
    pub(crate) fn is_listed(self) -> bool {
        matches!(self, Self::Listed(_))
    }

    /// One id for each replica.
    pub(crate) fn iter(self) -> impl Iterator<Item = Uuid> + 'a {
        let (count, listed) = match self {
            Self::AllMigrating { replica_count } => (replica_count, Array::EMPTY),
            Self::Listed(listed) => (listed.len(), listed),
        };
        (0..count).map(move |n| listed.get(n).unwrap_or(Uuid::ZERO))
    }
}

/// A partition with its lists, read from the records that set them.
#[derive(Clone, Copy, Debug)]
pub struct PartitionView<'a> {
    /// Its scalar state.
    pub partition: &'a Partition,
    /// Replicas; the first is the preferred leader.
    pub replicas: Array<'a, i32>,
    /// In-sync replicas.
    pub isr: Array<'a, i32>,
    /// Replicas that a reassignment removes.
    pub removing: Array<'a, i32>,
    /// Replicas that a reassignment adds.
    pub adding: Array<'a, i32>,
    /// Eligible leader replicas (KIP-966).
    pub elr: Array<'a, i32>,
    /// Last known eligible leader replicas.
    pub last_known_elr: Array<'a, i32>,
    /// The directory of each replica.
    pub directories: Directories<'a>,
}

impl<'a> PartitionView<'a> {
    /// The replicas that remain when a reassignment has completed.
    pub(crate) fn target_replicas(&self) -> Vec<i32> {
        let removing: std::collections::BTreeSet<i32> = self.removing.iter().collect();
        self.replicas.iter().filter(|id| !removing.contains(id)).collect()
    }

    /// One of its lists of brokers.
    pub fn list(&self, list: BrokerList) -> Array<'a, i32> {
        match list {
            BrokerList::Replicas => self.replicas,
            BrokerList::Isr => self.isr,
            BrokerList::Removing => self.removing,
            BrokerList::Adding => self.adding,
            BrokerList::Elr => self.elr,
            BrokerList::LastKnownElr => self.last_known_elr,
        }
    }

    /// Whether all fields are equal, whichever records have set them.
    pub(crate) fn has_same_state_as(&self, other: &Self) -> bool {
        let numbers =
            |it: &Partition| (it.leader, it.leader_epoch, it.partition_epoch, it.is_recovering());
        let lists =
            |it: &Self| [it.replicas, it.isr, it.removing, it.adding, it.elr, it.last_known_elr];
        numbers(self.partition) == numbers(other.partition)
            && lists(self) == lists(other)
            && self.directories.iter().eq(other.directories.iter())
    }

    fn read_lists_separately(partition: &'a Partition, records: RecordResolver<'a>) -> Self {
        let list = |list| read_list(partition, list, records);
        let replicas = list(BrokerList::Replicas);
        Self {
            partition,
            replicas,
            isr: list(BrokerList::Isr),
            removing: list(BrokerList::Removing),
            adding: list(BrokerList::Adding),
            elr: list(BrokerList::Elr),
            last_known_elr: list(BrokerList::LastKnownElr),
            directories: classify_directories(
                read_directories(partition.directories_record(), records),
                replicas.len(),
            ),
        }
    }
}

fn read_directories(handle: RecordRef, records: RecordResolver<'_>) -> Option<Array<'_, Uuid>> {
    match &records.read(handle) {
        Some(MetadataRecord::Partition(record)) => Some(record.directories.value()),
        Some(MetadataRecord::PartitionChange(record)) => record.directories.value(),
        _ => None,
    }
}

// Kafka: PartitionRegistration and DirectoryId.createDirectoriesFrom treat a missing list, an empty
// list and an all-MIGRATING list alike: every replica is MIGRATING.
#[inline(always)]
fn classify_directories(listed: Option<Array<'_, Uuid>>, replica_count: usize) -> Directories<'_> {
    match listed {
        Some(listed) if listed.iter().any(|id| id != Uuid::ZERO) => Directories::Listed(listed),
        _ => Directories::AllMigrating { replica_count },
    }
}

#[cold]
fn recovery_state_conflict(handle: RecordRef, state: i8) -> Conflict {
    Conflict::new(Code::InvalidValue, handle, "a partition has an unknown leader recovery state")
        .identified_by(())
        .expected_found("0 (recovered) or 1 (recovering)", state)
}

#[cold]
fn directory_count_mismatch(handle: RecordRef, replicas: usize, directories: usize) -> Conflict {
    Conflict::new(
        Code::DirectoryCountMismatch,
        handle,
        format!("a partition has {replicas} replicas but {directories} directories"),
    )
    .identified_by((replicas, directories))
    .expected_found(format!("{replicas} directories"), directories)
}

impl<'a> RecordResolver<'a> {
    /// A partition with its lists.
    #[inline(always)]
    pub(crate) fn partition_view(self, partition: &'a Partition) -> PartitionView<'a> {
        // In most partitions only the ISR ever changes, so one record has all the other lists.
        if let PackedOrigins::Compact { created, isr, .. } = partition.packed_origins
            && let Some((_, record)) =
                record::read_partition_fast(self.value(created).unwrap_or_default())
        {
            return PartitionView {
                partition,
                replicas: record.replicas,
                isr: if isr == created {
                    record.isr
                } else {
                    read_list(partition, BrokerList::Isr, self)
                },
                removing: record.removing_replicas,
                adding: record.adding_replicas,
                elr: record.eligible_leader_replicas.value().unwrap_or_default(),
                last_known_elr: record.last_known_elr.value().unwrap_or_default(),
                directories: classify_directories(
                    Some(record.directories.value()),
                    record.replicas.len(),
                ),
            };
        }
        PartitionView::read_lists_separately(partition, self)
    }

    /// The number of replicas, without those that a reassignment is adding.
    // Kafka: TopicCommand.getReplicationFactor.
    pub(crate) fn replication_factor(self, partition: &Partition) -> usize {
        let adding = read_list(partition, BrokerList::Adding, self);
        partition.replica_count().saturating_sub(adding.len())
    }

    /// One list of a partition, without decoding the others.
    pub(crate) fn broker_list(self, partition: &Partition, list: BrokerList) -> Array<'a, i32> {
        read_list(partition, list, self)
    }

    /// Whether two versions of a partition have the same list.
    pub(crate) fn have_same_list(
        self,
        one: &Partition,
        other: &Partition,
        list: BrokerList,
    ) -> bool {
        // The other lists are nearly always empty, which the flags show.
        let needs_decoding = matches!(list, BrokerList::Replicas | BrokerList::Isr);
        (needs_decoding && one.list_record(list) == other.list_record(list))
            || read_list(one, list, self) == read_list(other, list, self)
    }

    /// Whether a broker is in one of a partition's lists. Over millions of partitions, this is
    /// faster than reading the lists.
    #[inline]
    pub fn is_broker_in_list(self, partition: &Partition, list: BrokerList, broker: i32) -> bool {
        partition
            .broker_filter()
            .contains_if_known(list, broker)
            .unwrap_or_else(|| read_list(partition, list, self).contains(&broker))
    }
}

/// Reads a single list, skipping the record if the list is known to be empty.
#[inline(always)]
fn read_list<'a>(
    partition: &Partition,
    list: BrokerList,
    records: RecordResolver<'a>,
) -> Array<'a, i32> {
    let is_empty = match list {
        BrokerList::Replicas | BrokerList::Isr => false,
        BrokerList::Removing | BrokerList::Adding => !partition.is_reassigning(),
        BrokerList::Elr | BrokerList::LastKnownElr => !partition.has_elr_or_last_known(),
    };
    if is_empty { Array::EMPTY } else { decode_list(partition, list, records) }
}

fn decode_list<'a>(
    partition: &Partition,
    list: BrokerList,
    records: RecordResolver<'a>,
) -> Array<'a, i32> {
    let handle = partition.list_record(list);
    // Most partitions never change, so decode their PartitionRecord only as far as the requested
    // list.
    let list_index = match list {
        BrokerList::Replicas => Some(0),
        BrokerList::Isr => Some(1),
        BrokerList::Removing => Some(2),
        BrokerList::Adding => Some(3),
        BrokerList::Elr | BrokerList::LastKnownElr => None,
    };
    let value = records.value(handle).unwrap_or_default();
    if let Some(brokers) = list_index.and_then(|n| record::read_partition_broker_list(value, n)) {
        return brokers;
    }
    if let Some((_, change)) = record::read_partition_change_fast(value) {
        return broker_lists::list_set_by_change(&change, list).unwrap_or_default();
    }
    match &records.read(handle) {
        Some(MetadataRecord::Partition(record)) => match list {
            BrokerList::Replicas => record.replicas,
            BrokerList::Isr => record.isr,
            BrokerList::Removing => record.removing_replicas,
            BrokerList::Adding => record.adding_replicas,
            BrokerList::Elr => record.eligible_leader_replicas.value().unwrap_or_default(),
            BrokerList::LastKnownElr => record.last_known_elr.value().unwrap_or_default(),
        },
        Some(MetadataRecord::PartitionChange(r)) => {
            broker_lists::list_set_by_change(r, list).unwrap_or_default()
        }
        // A ClearElrRecord.
        _ => Array::EMPTY,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_takes_48_bytes() {
        assert_eq!(size_of::<Partition>(), 48);
    }
}
