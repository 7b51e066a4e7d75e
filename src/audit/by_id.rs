//! A map keyed by broker id, fast enough for several lookups on each of millions of partitions.

use foldhash::HashMap;

/// Low ids, the only ones in most clusters, are indexed directly.
#[derive(Debug)]
pub(super) struct ById<T> {
    low: Vec<Option<T>>,
    others: HashMap<i32, T>,
}

impl<T> Default for ById<T> {
    fn default() -> Self {
        const LOW: usize = 1024;
        Self { low: std::iter::repeat_with(|| None).take(LOW).collect(), others: HashMap::default() }
    }
}

impl<T> ById<T> {
    #[inline]
    pub(super) fn get(&self, id: i32) -> Option<&T> {
        match usize::try_from(id).ok().and_then(|place| self.low.get(place)) {
            Some(found) => found.as_ref(),
            None => self.others.get(&id),
        }
    }

    /// Returns the value for `id`, inserting the default if there is none.
    #[inline]
    pub(super) fn entry(&mut self, id: i32) -> &mut T
    where
        T: Default,
    {
        match usize::try_from(id).ok().and_then(|place| self.low.get_mut(place)) {
            Some(found) => found.get_or_insert_default(),
            None => self.others.entry(id).or_default(),
        }
    }

    /// Iterates in unspecified order.
    pub(super) fn into_iter(self) -> impl Iterator<Item = (i32, T)> {
        let low = (0..).zip(self.low).filter_map(|(id, found)| Some((id, found?)));
        low.chain(self.others)
    }
}
