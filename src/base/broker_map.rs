//! A map keyed by broker id, fast enough for several lookups on each of millions of partitions.

use foldhash::HashMap;

const LOW_ID_COUNT: usize = 1024;

/// Low ids, the only ones in most clusters, are indexed directly.
#[derive(Debug, Default)]
pub(crate) struct BrokerMap<T> {
    low_ids: Vec<Option<T>>,
    other_ids: HashMap<i32, T>,
}

impl<T: Default> BrokerMap<T> {
    #[inline]
    pub(crate) fn get(&self, id: i32) -> Option<&T> {
        match self.low_ids.get(id as usize) {
            Some(slot) => slot.as_ref(),
            None => self.other_ids.get(&id),
        }
    }

    /// Returns the value for `id`, inserting the default if there is none.
    #[inline]
    pub(crate) fn entry(&mut self, id: i32) -> &mut T {
        let index = id as usize;
        if index >= self.low_ids.len() && index < LOW_ID_COUNT {
            self.low_ids.resize_with(index + 1, || None);
        }
        match self.low_ids.get_mut(index) {
            Some(slot) => slot.get_or_insert_default(),
            None => self.other_ids.entry(id).or_default(),
        }
    }

    /// Iterates in unspecified order.
    pub(crate) fn into_iter(self) -> impl Iterator<Item = (i32, T)> {
        let direct = (0..).zip(self.low_ids).filter_map(|(id, slot)| Some((id, slot?)));
        direct.chain(self.other_ids)
    }
}
