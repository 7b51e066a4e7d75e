//! The lists of brokers of a partition, for whoever asks millions whether a broker is in one.

use super::partition::Partition;
use super::records::Records;
use crate::record::{self, Array, MetadataRecord, PartitionChangeRecord};

/// A list of brokers that a partition has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokerList {
    Replicas,
    /// Those in sync.
    Isr,
    /// Those that a reassignment removes.
    Removing,
    /// Those that a reassignment adds.
    Adding,
    /// Eligible leader replicas (KIP-966).
    Elr,
    /// Last known eligible leader replicas.
    LastKnownElr,
}

/// What a partition keeps of the ids in all its lists, so that few records have to be read to know who is
/// there: a bit for each id, of 23, and whether that shows all. A record in memory costs more than all else that
/// is done with a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Named(pub(super) u32);

impl Named {
    /// How many bits it takes.
    pub(super) const BITS: u32 = Self::IDS + 1;
    const IDS: u32 = 23;
    /// No id is as great as there are bits, and no list has one that is no replica.
    const EXACT: u32 = 1 << Self::IDS;

    #[inline(always)]
    pub(super) fn of(replicas: Array<'_, i32>, [a, b, c, d, e]: [Array<'_, i32>; 5]) -> Self {
        let own = Self::seen(replicas);
        let all = own | Self::seen(a) | Self::seen(b) | Self::seen(c) | Self::seen(d) | Self::seen(e);
        let is_exact = all & Self::EXACT == 0 && all == own;
        Self(all & !Self::EXACT | if is_exact { Self::EXACT } else { 0 })
    }

    /// The bits of some ids, and the bit above them if any id is negative or too great to have its own.
    #[inline(always)]
    fn seen(list: Array<'_, i32>) -> u32 {
        let mut bits = 0;
        for id in list {
            bits |= Self::bit(id) | u32::from(id.cast_unsigned() >= Self::IDS) << Self::IDS;
        }
        bits
    }

    #[inline]
    fn bit(broker: i32) -> u32 {
        1 << (broker.cast_unsigned() % Self::IDS)
    }

    /// Whether a broker is in a list; nothing when only the record shows.
    #[inline]
    fn has(self, list: BrokerList, broker: i32) -> Option<bool> {
        if self.0 & Self::bit(broker) == 0 {
            return Some(false);
        }
        match self.0 & Self::EXACT {
            0 => None,
            _ if broker.cast_unsigned() >= Self::IDS => Some(false),
            _ => (list == BrokerList::Replicas).then_some(true),
        }
    }
}

/// Whether a broker is in a list of a partition. The record is read only where nothing else shows.
#[inline]
pub(super) fn has(partition: &Partition, list: BrokerList, broker: i32, records: Records<'_>) -> bool {
    partition.named().has(list, broker).unwrap_or_else(|| read(partition, list, records).contains(&broker))
}

/// One list by itself. No record is read for one that is known to be empty.
#[inline(always)]
pub(super) fn read<'a>(partition: &Partition, list: BrokerList, records: Records<'a>) -> Array<'a, i32> {
    let is_empty = match list {
        BrokerList::Replicas | BrokerList::Isr => false,
        BrokerList::Removing | BrokerList::Adding => !partition.is_reassigning(),
        BrokerList::Elr | BrokerList::LastKnownElr => !partition.has_elr(),
    };
    if is_empty { Array::EMPTY } else { from_record(partition, list, records) }
}

fn from_record<'a>(partition: &Partition, list: BrokerList, records: Records<'a>) -> Array<'a, i32> {
    let at = partition.set_by(list);
    // Most partitions were never changed: what comes after the list in such a record is not read.
    let place = match list {
        BrokerList::Replicas => Some(0),
        BrokerList::Isr => Some(1),
        BrokerList::Removing => Some(2),
        BrokerList::Adding => Some(3),
        BrokerList::Elr | BrokerList::LastKnownElr => None,
    };
    let value = place.and_then(|place| Some((records.value(at)?, place)));
    let first = value.and_then(|(value, place)| record::partition_list(value, place));
    first.unwrap_or_else(|| match &records.read(at) {
        Some(MetadataRecord::Partition(record)) => match list {
            BrokerList::Replicas => record.replicas,
            BrokerList::Isr => record.isr,
            BrokerList::Removing => record.removing_replicas,
            BrokerList::Adding => record.adding_replicas,
            BrokerList::Elr => record.eligible_leader_replicas.value().unwrap_or_default(),
            BrokerList::LastKnownElr => record.last_known_elr.value().unwrap_or_default(),
        },
        Some(MetadataRecord::PartitionChange(record)) => changed(record, list).unwrap_or_default(),
        // A ClearElrRecord.
        _ => Array::EMPTY,
    })
}

/// The list that a change sets, if it does.
#[inline(always)]
pub(super) fn changed<'a>(record: &PartitionChangeRecord<'a>, list: BrokerList) -> Option<Array<'a, i32>> {
    match list {
        BrokerList::Replicas => record.replicas.value(),
        BrokerList::Isr => record.isr.value(),
        BrokerList::Removing => record.removing_replicas.value(),
        BrokerList::Adding => record.adding_replicas.value(),
        BrokerList::Elr => record.eligible_leader_replicas.value(),
        BrokerList::LastKnownElr => record.last_known_elr.value(),
    }
}
