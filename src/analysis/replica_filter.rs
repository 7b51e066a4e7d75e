//! Whether brokers are in a list of a partition.

use crate::record::Array;
use std::collections::HashSet;

/// Up to this many ids a list is walked for each question, which is faster than anything else.
const SHORT: usize = 32;

/// A list of brokers that is asked for ids. Replicas are few; a list as only a hostile log has it is
/// hashed, so that two of them are never compared with each other one by one.
#[derive(Debug)]
pub struct Among<'a> {
    list: Array<'a, i32>,
    long: Option<HashSet<i32>>,
}

impl<'a> Among<'a> {
    /// Of a list.
    #[inline(always)]
    pub fn of(list: Array<'a, i32>) -> Self {
        Self { list, long: (list.len() > SHORT).then(|| list.iter().collect()) }
    }

    /// Whether an id stands in it.
    #[inline(always)]
    pub fn has(&self, id: i32) -> bool {
        match &self.long {
            Some(long) => long.contains(&id),
            None => self.list.iter().any(|other| other == id),
        }
    }

    /// Whether all ids of another list stand in it.
    #[inline(always)]
    pub fn has_all(&self, others: Array<'_, i32>) -> bool {
        others.iter().all(|id| self.has(id))
    }
}

/// Whether an id comes twice in a list.
pub fn repeats(list: Array<'_, i32>) -> bool {
    if list.len() > SHORT {
        let mut seen = HashSet::new();
        return list.iter().any(|id| !seen.insert(id));
    }
    // Ids that differ in their last six bits differ.
    let mut seen = 0u64;
    let may_repeat = list.iter().any(|id| {
        let before = seen;
        seen |= 1 << (id & 63);
        seen == before
    });
    let twice = |(n, id)| list.iter().take(n).any(|other| other == id);
    may_repeat && list.iter().enumerate().any(twice)
}
