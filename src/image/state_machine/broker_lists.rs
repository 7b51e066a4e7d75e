//! A partition's broker lists, optimized for membership tests over millions of partitions.

use crate::record::{Array, PartitionChangeRecord};

/// Selects one of a partition's broker lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokerList {
    /// All replicas; the first is the preferred leader.
    Replicas,
    /// In-sync replicas.
    Isr,
    /// Replicas that a reassignment removes.
    Removing,
    /// Replicas that a reassignment adds.
    Adding,
    /// Eligible leader replicas (KIP-966).
    Elr,
    /// Last known eligible leader replicas.
    LastKnownElr,
}

/// A filter over the broker ids in all of a partition's lists: 23 bits indexed by id modulo 23,
/// plus a bit that says whether the filter is exact. It avoids most record reads, which cost more
/// than any other work on a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct BrokerBloomFilter(pub(crate) u32);

impl BrokerBloomFilter {
    /// The total number of bits used.
    pub(crate) const BITS: u32 = Self::ID_BITS + 1;
    const ID_BITS: u32 = 23;
    /// Set if every id is in `0..ID_BITS` and every list contains only replicas.
    const EXACT_FLAG: u32 = 1 << Self::ID_BITS;

    #[inline(always)]
    pub(crate) fn from_replicas(replicas: Array<'_, i32>) -> Self {
        Self(Self::id_bits(replicas) ^ Self::EXACT_FLAG)
    }

    /// Adds the ids in the other lists.
    #[inline(always)]
    pub(crate) fn with_lists(self, [a, b, c, d, e]: [Array<'_, i32>; 5]) -> Self {
        let replica_bits = self.0 & !Self::EXACT_FLAG;
        let all = replica_bits
            | Self::id_bits(a)
            | Self::id_bits(b)
            | Self::id_bits(c)
            | Self::id_bits(d)
            | Self::id_bits(e);
        if all == replica_bits { self } else { Self(all & !Self::EXACT_FLAG) }
    }

    /// Returns the bits for these ids, plus the next higher bit if any id is negative or too large
    /// for a bit of its own.
    #[inline(always)]
    fn id_bits(list: Array<'_, i32>) -> u32 {
        let mut bits = 0;
        for id in list {
            bits |= Self::bit(id) | u32::from(id.cast_unsigned() >= Self::ID_BITS) << Self::ID_BITS;
        }
        bits
    }

    #[inline]
    fn bit(broker: i32) -> u32 {
        1 << (broker.cast_unsigned() % Self::ID_BITS)
    }

    /// Whether a broker is in a list; `None` if the record must be read to decide.
    #[inline]
    pub(super) fn contains_if_known(self, list: BrokerList, broker: i32) -> Option<bool> {
        if self.0 & Self::bit(broker) == 0 {
            return Some(false);
        }
        match self.0 & Self::EXACT_FLAG {
            0 => None,
            _ if broker.cast_unsigned() >= Self::ID_BITS => Some(false),
            _ => (list == BrokerList::Replicas).then_some(true),
        }
    }
}

/// The list that a change sets, if it does.
#[inline(always)]
pub(crate) fn list_set_by_change<'a>(
    record: &PartitionChangeRecord<'a>,
    list: BrokerList,
) -> Option<Array<'a, i32>> {
    match list {
        BrokerList::Replicas => record.replicas.value(),
        BrokerList::Isr => record.isr.value(),
        BrokerList::Removing => record.removing_replicas.value(),
        BrokerList::Adding => record.adding_replicas.value(),
        BrokerList::Elr => record.eligible_leader_replicas.value(),
        BrokerList::LastKnownElr => record.last_known_elr.value(),
    }
}
