//! One partition: what `PartitionRegistration` does, held in 48 bytes.
//!
//! A partition keeps handles, not values: the record that created it, the record that last changed it,
//! and, only where these two do not tell it, for each field the record that set that field.

use super::conflict::Conflict;
use super::lists::{BrokerList, Named};
use super::records::{PartitionSource, Records};
use crate::ids::{Epoch, NodeId, Uuid};
use crate::problem::Code;
use crate::record::{self, Array, Field, PartitionChangeRecord, PartitionRecord};
use crate::source::RecordRef;

/// The state of one partition. Lists of replicas are not here: see [`PartitionView`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partition {
    base: RecordRef,
    last: RecordRef,
    fields: Option<Box<FieldOrigins>>,
    id: i32,
    leader: i32,
    leader_epoch: i32,
    partition_epoch: i32,
    replicas: u16,
    isr: u16,
    /// The low half of [`Named`].
    named: u16,
    flags: u16,
}

/// For each field of a partition, the record that set it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FieldOrigins {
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
    fn all(record: RecordRef) -> Self {
        Self {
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
const PREFERRED: u16 = 8;
const HAS_ELR: u16 = 16;
const UNDER_REPLICATED: u16 = 32;
/// Without [`FieldOrigins`]: the last record set the ISR, and not the one that created the partition.
const LAST_SET_ISR: u16 = 64;
/// The same of the leader.
const LAST_SET_LEADER: u16 = 128;
/// Above these bits of the flags stands the high half of [`Named`].
const NAMED_FROM: u32 = 8;
const _: () = assert!(NAMED_FROM + Named::BITS <= 2 * u16::BITS);

impl Partition {
    /// Its number in the topic.
    pub fn id(&self) -> i32 {
        self.id
    }

    /// The leader, -1 for none.
    pub fn leader(&self) -> NodeId {
        NodeId(self.leader)
    }

    /// `leaderEpoch`: rises with every record that sets a leader, also the same one; from metadata.version 35 on
    /// records give it, and it may rise alone and by more than one.
    pub fn leader_epoch(&self) -> Epoch {
        Epoch(self.leader_epoch)
    }

    /// `partitionEpoch`: rises with every change record.
    pub fn partition_epoch(&self) -> Epoch {
        Epoch(self.partition_epoch)
    }

    /// Whether it has no leader: Kafka's offline partition (`PartitionRegistration.hasLeader`).
    pub fn is_offline(&self) -> bool {
        self.leader == -1
    }

    /// Whether the leader of an unclean election has not finished recovering.
    pub fn is_recovering(&self) -> bool {
        self.flags & RECOVERING != 0
    }

    /// Whether replicas are being added or removed.
    pub fn is_reassigning(&self) -> bool {
        self.flags & (ADDING | REMOVING) != 0
    }

    /// Whether the first replica leads; leaderless partitions do not count as such.
    pub fn has_preferred_leader(&self) -> bool {
        self.flags & PREFERRED != 0
    }

    /// Whether ELR or last known ELR hold anyone.
    pub fn has_elr(&self) -> bool {
        self.flags & HAS_ELR != 0
    }

    /// Whether the ISR is smaller than the replicas, those being added left out (`TopicCommand`).
    pub fn is_under_replicated(&self) -> bool {
        self.flags & UNDER_REPLICATED != 0
    }

    /// How many replicas it has, up to 65535.
    pub fn replica_count(&self) -> usize {
        usize::from(self.replicas)
    }

    /// How many of them are in sync, up to 65535.
    pub fn isr_count(&self) -> usize {
        usize::from(self.isr)
    }

    /// The PartitionRecord that created it.
    pub fn created(&self) -> RecordRef {
        self.base
    }

    /// The record that last changed it.
    pub fn last(&self) -> RecordRef {
        self.last
    }

    /// The record since which it has this leader, or none. One that only names the same again, for another epoch,
    /// does not count.
    pub fn leader_record(&self) -> RecordRef {
        self.origins().leader
    }

    /// The record that set the ISR it has.
    pub fn isr_record(&self) -> RecordRef {
        self.origins().isr
    }

    /// The record that set the directories of its replicas.
    pub(super) fn directories_record(&self) -> RecordRef {
        self.origins().directories
    }

    /// What is kept of the ids in its lists.
    #[inline]
    pub(super) fn named(&self) -> Named {
        Named(u32::from(self.named) | u32::from(self.flags >> NAMED_FROM) << u16::BITS)
    }

    /// The record that set a list.
    #[inline]
    pub(super) fn set_by(&self, list: BrokerList) -> RecordRef {
        let from = self.origins();
        match list {
            BrokerList::Replicas => from.replicas,
            BrokerList::Isr => from.isr,
            BrokerList::Removing => from.removing,
            BrokerList::Adding => from.adding,
            BrokerList::Elr => from.elr,
            BrokerList::LastKnownElr => from.last_known_elr,
        }
    }

    /// The partition that a PartitionRecord makes.
    #[inline(always)]
    pub(super) fn of(at: RecordRef, record: &PartitionRecord<'_>) -> Result<Self, Conflict> {
        let state = record.leader_recovery_state.value();
        if !(0..=1).contains(&state) {
            return Err(bad_recovery_state(at, state));
        }
        let named = record.directories.value();
        let count = record.replicas.len();
        if let Directories::Named(named) = directories(Some(named), count)
            && named.len() != count
        {
            return Err(directory_count(at, count, named.len()));
        }
        let (elr, last_known_elr) = (
            record.eligible_leader_replicas.value().unwrap_or_default(),
            record.last_known_elr.value().unwrap_or_default(),
        );
        let mut partition = Self {
            base: at,
            last: at,
            fields: None,
            id: record.partition_id,
            leader: record.leader,
            leader_epoch: record.leader_epoch,
            partition_epoch: record.partition_epoch,
            replicas: 0,
            isr: 0,
            named: 0,
            flags: 0,
        };
        partition.note_shape(&Shape {
            replicas: count,
            isr: record.isr.len(),
            adding: record.adding_replicas.len(),
            removing: record.removing_replicas.len(),
            elr: elr.len().saturating_add(last_known_elr.len()),
            preferred: record.replicas.first().unwrap_or(-1),
            recovering: state == 1,
            named: Named::of(
                record.replicas,
                [&record.isr, &record.removing_replicas, &record.adding_replicas, &elr, &last_known_elr],
            ),
        });
        Ok(partition)
    }

    /// Applies a change record.
    ///
    /// # Errors
    /// When it does not fit; the partition is then as before.
    // Kafka: PartitionRegistration.merge, field by field: null keeps, present (even empty) replaces.
    pub(super) fn merge(
        &mut self,
        at: RecordRef,
        record: &PartitionChangeRecord<'_>,
        records: Records<'_>,
    ) -> Result<(), Conflict> {
        let state = record.leader_recovery_state.value();
        if !(-1..=1).contains(&state) {
            return Err(bad_recovery_state(at, state));
        }
        let mut from = self.origins();
        let before = PartitionView::read(self, records);
        let replicas = set(at, record.replicas, &mut from.replicas, before.replicas);
        let isr = set(at, record.isr, &mut from.isr, before.isr);
        let removing = set(at, record.removing_replicas, &mut from.removing, before.removing);
        let adding = set(at, record.adding_replicas, &mut from.adding, before.adding);
        let elr = set(at, record.eligible_leader_replicas, &mut from.elr, before.elr);
        let last_known_elr = set(at, record.last_known_elr, &mut from.last_known_elr, before.last_known_elr);
        let given = record.directories.value();
        if given.is_some() {
            from.directories = at;
        }
        let named = given.map_or(before.directories, |given| directories(Some(given), replicas.len()));
        if let Directories::Named(named) = named
            && named.len() != replicas.len()
        {
            return Err(directory_count(at, replicas.len(), named.len())
                .against(from.directories, format!("{} directories", named.len())));
        }
        let shape = Shape {
            replicas: replicas.len(),
            isr: isr.len(),
            adding: adding.len(),
            removing: removing.len(),
            elr: elr.len().saturating_add(last_known_elr.len()),
            preferred: replicas.first().unwrap_or(-1),
            recovering: if state == -1 { self.is_recovering() } else { state == 1 },
            named: Named::of(replicas, [&isr, &removing, &adding, &elr, &last_known_elr]),
        };
        let leader = record.leader.value();
        if leader != -2 {
            if leader != self.leader {
                from.leader = at;
            }
            self.leader = leader;
            self.leader_epoch = self.leader_epoch.wrapping_add(1);
        }
        if let Field::Present(given) = record.leader_epoch {
            self.leader_epoch = given;
        }
        self.note_shape(&shape);
        self.changed(at, from);
        Ok(())
    }

    /// Empties ELR and last known ELR, as a ClearElrRecord does.
    pub(super) fn clear_elr(&mut self, at: RecordRef) {
        let from = FieldOrigins { elr: at, last_known_elr: at, ..self.origins() };
        self.flags &= !HAS_ELR;
        self.changed(at, from);
    }

    /// Notes the record that changed it, and those that set its fields now.
    fn changed(&mut self, at: RecordRef, from: FieldOrigins) {
        self.partition_epoch = self.partition_epoch.wrapping_add(1);
        self.last = at;
        self.fields = None;
        self.flags &= !(LAST_SET_ISR | LAST_SET_LEADER);
        for (set_by, flag) in [(from.isr, LAST_SET_ISR), (from.leader, LAST_SET_LEADER)] {
            self.flags |= if set_by == at { flag } else { 0 };
        }
        // A list of its own is for those that were changed several times, or in more than their ISR and leader.
        if self.origins() != from {
            self.fields = Some(Box::new(from));
        }
    }

    fn origins(&self) -> FieldOrigins {
        if let Some(fields) = &self.fields {
            return **fields;
        }
        let by_last = |flag| if self.flags & flag == 0 { self.base } else { self.last };
        FieldOrigins { isr: by_last(LAST_SET_ISR), leader: by_last(LAST_SET_LEADER), ..FieldOrigins::all(self.base) }
    }

    #[inline]
    fn note_shape(&mut self, shape: &Shape) {
        let count = |n: usize| u16::try_from(n).unwrap_or(u16::MAX);
        self.replicas = count(shape.replicas);
        self.isr = count(shape.isr);
        let Named(named) = shape.named;
        self.named = named as u16;
        let high = (named >> u16::BITS) as u16;
        let flag = |is_set: bool, flag: u16| if is_set { flag } else { 0 };
        self.flags = high << NAMED_FROM
            | flag(shape.recovering, RECOVERING)
            | flag(shape.adding > 0, ADDING)
            | flag(shape.removing > 0, REMOVING)
            | flag(self.leader == shape.preferred, PREFERRED)
            | flag(shape.elr > 0, HAS_ELR)
            | flag(shape.isr < shape.replicas.saturating_sub(shape.adding), UNDER_REPLICATED);
    }
}

/// The list of a change record and its handle, or what was there before.
fn set<'a>(
    at: RecordRef,
    given: Field<Option<Array<'a, i32>>>,
    from: &mut RecordRef,
    before: Array<'a, i32>,
) -> Array<'a, i32> {
    let Some(given) = given.value() else { return before };
    *from = at;
    given
}

struct Shape {
    replicas: usize,
    isr: usize,
    adding: usize,
    removing: usize,
    elr: usize,
    preferred: i32,
    recovering: bool,
    named: Named,
}

/// The directories of a partition's replicas, by position.
#[derive(Clone, Copy, Debug)]
pub enum Directories<'a> {
    /// No record named any: every replica counts as MIGRATING.
    Migrating(usize),
    /// As a record names them.
    Named(Array<'a, Uuid>),
}

impl<'a> Directories<'a> {
    /// One id for each replica.
    pub fn iter(self) -> impl Iterator<Item = Uuid> + 'a {
        let (count, named) = match self {
            Self::Migrating(count) => (count, Array::EMPTY),
            Self::Named(named) => (0, named),
        };
        std::iter::repeat_n(Uuid::ZERO, count).chain(named.iter())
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

    pub(super) fn read(partition: &'a Partition, records: Records<'a>) -> Self {
        // Most were never changed: one record has it all.
        let only = (partition.last == partition.base).then(|| records.value(partition.base)).flatten();
        let whole = only.and_then(|value| {
            record::read_partition(value, |_, record| Self {
                partition,
                replicas: record.replicas,
                isr: record.isr,
                removing: record.removing_replicas,
                adding: record.adding_replicas,
                elr: record.eligible_leader_replicas.value().unwrap_or_default(),
                last_known_elr: record.last_known_elr.value().unwrap_or_default(),
                directories: directories(Some(record.directories.value()), record.replicas.len()),
            })
        });
        if let Some(whole) = whole {
            return whole;
        }
        let at = partition.origins();
        let mut cache = records.partition_cache();
        let replicas = cache.get(at.replicas).replicas();
        Self {
            partition,
            replicas,
            removing: cache.get(at.removing).removing(),
            adding: cache.get(at.adding).adding(),
            elr: cache.get(at.elr).elr(),
            last_known_elr: cache.get(at.last_known_elr).last_known_elr(),
            directories: directories(cache.get(at.directories).directories(), replicas.len()),
            // Last, since it is what changes most.
            isr: cache.get(at.isr).isr(),
        }
    }
}

// Kafka: PartitionRegistration and DirectoryId.createDirectoriesFrom take no list, an empty one and one
// of MIGRATING ids only as the same: MIGRATING for as many replicas as there are.
fn directories(named: Option<Array<'_, Uuid>>, replicas: usize) -> Directories<'_> {
    match named {
        Some(named) if named.iter().any(|id| id != Uuid::ZERO) => Directories::Named(named),
        _ => Directories::Migrating(replicas),
    }
}

fn bad_recovery_state(at: RecordRef, state: i8) -> Conflict {
    Conflict::new(Code::InvalidValue, at, "unknown leader recovery state")
        .values("0 (recovered) or 1 (recovering)", state.to_string())
}

fn directory_count(at: RecordRef, replicas: usize, directories: usize) -> Conflict {
    Conflict::new(Code::DirectoryCountMismatch, at, format!("{replicas} replicas, but {directories} directories"))
        .values(format!("{replicas} directories"), format!("{directories}"))
}

impl<'a> PartitionSource<'a> {
    /// What the record says of one list.
    pub(super) fn list(&self, list: BrokerList) -> Array<'a, i32> {
        match list {
            BrokerList::Replicas => self.replicas(),
            BrokerList::Isr => self.isr(),
            BrokerList::Removing => self.removing(),
            BrokerList::Adding => self.adding(),
            BrokerList::Elr => self.elr(),
            BrokerList::LastKnownElr => self.last_known_elr(),
        }
    }

    fn replicas(&self) -> Array<'a, i32> {
        match self {
            Self::Partition(r) => r.replicas,
            Self::Change(r) => r.replicas.value().unwrap_or_default(),
            Self::Other => Array::default(),
        }
    }

    fn isr(&self) -> Array<'a, i32> {
        match self {
            Self::Partition(r) => r.isr,
            Self::Change(r) => r.isr.value().unwrap_or_default(),
            Self::Other => Array::default(),
        }
    }

    fn removing(&self) -> Array<'a, i32> {
        match self {
            Self::Partition(r) => r.removing_replicas,
            Self::Change(r) => r.removing_replicas.value().unwrap_or_default(),
            Self::Other => Array::default(),
        }
    }

    fn adding(&self) -> Array<'a, i32> {
        match self {
            Self::Partition(r) => r.adding_replicas,
            Self::Change(r) => r.adding_replicas.value().unwrap_or_default(),
            Self::Other => Array::default(),
        }
    }

    // A ClearElrRecord reads as `Other`, and so as empty lists.
    fn elr(&self) -> Array<'a, i32> {
        match self {
            Self::Partition(r) => r.eligible_leader_replicas.value().unwrap_or_default(),
            Self::Change(r) => r.eligible_leader_replicas.value().unwrap_or_default(),
            Self::Other => Array::default(),
        }
    }

    fn last_known_elr(&self) -> Array<'a, i32> {
        match self {
            Self::Partition(r) => r.last_known_elr.value().unwrap_or_default(),
            Self::Change(r) => r.last_known_elr.value().unwrap_or_default(),
            Self::Other => Array::default(),
        }
    }

    fn directories(&self) -> Option<Array<'a, Uuid>> {
        match self {
            Self::Partition(r) => Some(r.directories.value()),
            Self::Change(r) => r.directories.value(),
            Self::Other => None,
        }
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
