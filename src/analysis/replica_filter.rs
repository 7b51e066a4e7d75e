//! Membership tests on a partition's broker lists.

use crate::record::Array;
use std::collections::HashSet;

/// Up to this many ids, a linear search is fastest.
const SHORT: usize = 32;

/// A broker list prepared for lookups. Real lists are short. The long ones of a hostile log are hashed, so comparing
/// two lists never takes quadratic time.
#[derive(Debug)]
pub struct Among<'a> {
    list: Array<'a, i32>,
    long: Option<HashSet<i32>>,
}

impl<'a> Among<'a> {
    #[inline(always)]
    pub fn of(list: Array<'a, i32>) -> Self {
        Self { list, long: (list.len() > SHORT).then(|| list.iter().collect()) }
    }

    /// Whether the list contains `id`.
    #[inline(always)]
    pub fn has(&self, id: i32) -> bool {
        match &self.long {
            Some(long) => long.contains(&id),
            None => self.list.iter().any(|other| other == id),
        }
    }

    /// Whether the list contains all of `others`.
    #[inline(always)]
    pub fn has_all(&self, others: Array<'_, i32>) -> bool {
        others.iter().all(|id| self.has(id))
    }
}

/// Whether the list contains a duplicate id.
pub fn repeats(list: Array<'_, i32>) -> bool {
    if list.len() > SHORT {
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
    let twice = |(n, id)| list.iter().take(n).any(|other| other == id);
    may_repeat && list.iter().enumerate().any(twice)
}
