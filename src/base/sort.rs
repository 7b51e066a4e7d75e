//! Stable sorting that is compiled once. `slice::sort_by` is compiled again for each closure, which
//! would be an eighth of our code. It is faster, though, and stays where a list grows with the
//! number of partitions.

use foldhash::HashMap;
use std::cmp::Ordering;
use std::hash::Hash;

/// Like `slice::sort_by`.
pub(crate) fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let sources = sorted_positions(items.len(), &|a, b| compare(&items[a], &items[b]));
    rearrange(items, sources);
}

/// Like `slice::sort_by_key`.
pub(crate) fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(items, |a, b| key(a).cmp(&key(b)));
}

/// Like `Itertools::sorted_by_key`.
pub(crate) fn sorted_by_key<T, K: Ord>(
    items: impl IntoIterator<Item = T>,
    key: impl Fn(&T) -> K,
) -> Vec<T> {
    let mut items = Vec::from_iter(items);
    sort_by_key(&mut items, key);
    items
}

/// Sorts `items` by a pair of [`ranks`] for each, which is much faster than to compare their texts.
pub(crate) fn sort_by_ranks<T>(items: &mut [T], major: &[u32], minor: &[u32]) {
    let keys = major.iter().zip(minor).map(|(a, b)| u64::from(*a) << u32::BITS | u64::from(*b));
    let mut keys: Vec<(u64, usize)> = keys.zip(0..).collect();
    keys.sort_unstable();
    rearrange(items, keys.into_iter().map(|(_, position)| position).collect());
}

/// For each value, how many distinct values are less. Only distinct values are compared.
pub(crate) fn ranks<T: Copy + Hash + Ord>(values: impl Iterator<Item = T>) -> Vec<u32> {
    let mut distinct = Vec::new();
    let mut indexes = HashMap::default();
    let mut found = Vec::with_capacity(values.size_hint().0);
    for value in values {
        found.push(*indexes.entry(value).or_insert_with(|| {
            distinct.push(value);
            distinct.len() - 1
        }));
    }

    let sorted = sorted_positions(distinct.len(), &|a, b| distinct[a].cmp(&distinct[b]));
    let mut ranks = vec![0; distinct.len()];
    for (rank, index) in (0..).zip(sorted) {
        ranks[index] = rank;
    }
    found.into_iter().map(|index| ranks[index]).collect()
}

fn sorted_positions(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut positions = Vec::from_iter(0..len);
    positions.sort_by(|a, b| compare(*a, *b));
    positions
}

/// Puts at each position the item that `sources` names for it.
fn rearrange<T>(items: &mut [T], sources: Vec<usize>) {
    for (from, to) in to_swaps(sources).into_iter().enumerate() {
        items.swap(from, to);
    }
}

/// For each position in turn, the position to swap it with.
fn to_swaps(mut sources: Vec<usize>) -> Vec<usize> {
    for position in 0..sources.len() {
        // An item from an earlier position has been swapped away by then.
        while sources[position] < position {
            sources[position] = sources[sources[position]];
        }
    }
    sources
}

#[cfg(test)]
mod tests {
    #[test]
    fn order_is_that_of_the_standard_stable_sort() {
        for len in 0..200 {
            let mut items = Vec::from_iter((0..len).map(|index| (index * index * len % 23, index)));
            let sorted = super::sorted_by_key(items.clone(), |item| item.0);
            items.sort_by_key(|item| item.0);
            assert_eq!(sorted, items);
        }
    }

    #[test]
    fn ranks_sort_like_their_values() {
        let mut items = Vec::from_iter((0..300).map(|n| ((n * n % 23).to_string(), n * 5 % 7, n)));
        let mut expected = items.clone();
        expected.sort();

        let major = super::ranks(items.iter().map(|item| &item.0));
        let minor = super::ranks(items.iter().map(|item| item.1));
        super::sort_by_ranks(&mut items, &major, &minor);
        assert_eq!(items, expected);
    }
}
