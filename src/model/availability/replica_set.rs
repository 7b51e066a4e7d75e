//! Membership tests on a partition's broker lists.

use crate::record::Array;
use std::collections::HashSet;

/// Up to this many ids, a linear search is fastest.
const MAX_LINEAR_SEARCH: usize = 32;

/// A broker list prepared for lookups. Real lists are short. The long ones of a hostile log are
/// hashed, so comparing two lists never takes quadratic time.
#[derive(Debug)]
pub(crate) struct ReplicaSet<'a> {
    list: Array<'a, i32>,
    hashed: Option<HashSet<i32>>,
}

impl<'a> ReplicaSet<'a> {
    #[inline(always)]
    pub(crate) fn new(list: Array<'a, i32>) -> Self {
        Self { list, hashed: (list.len() > MAX_LINEAR_SEARCH).then(|| list.iter().collect()) }
    }

    #[inline(always)]
    pub(crate) fn contains(&self, id: i32) -> bool {
        match &self.hashed {
            Some(hashed) => hashed.contains(&id),
            None => self.list.iter().any(|other| other == id),
        }
    }

    #[inline(always)]
    pub(crate) fn contains_all(&self, others: Array<'_, i32>) -> bool {
        others.iter().all(|id| self.contains(id))
    }
}

#[inline]
pub(crate) fn has_duplicates(list: Array<'_, i32>) -> bool {
    if list.len() > MAX_LINEAR_SEARCH {
        let mut seen = HashSet::new();
        return list.iter().any(|id| !seen.insert(id));
    }
    // Fast path: ids that differ in their low six bits cannot be duplicates.
    let mut seen = 0u64;
    let may_repeat = list.iter().any(|id| {
        let before = seen;
        seen |= 1 << (id & 63);
        seen == before
    });
    let is_duplicate = |(n, id)| list.iter().take(n).any(|other| other == id);
    may_repeat && list.iter().enumerate().any(is_duplicate)
}
