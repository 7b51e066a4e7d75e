//! A merge join of two sorted iterators.

use std::cmp::Ordering;
use std::iter::Peekable;

/// Joins two iterators sorted by key, yielding each key with its value on each side.
pub(super) fn merge<K: Ord, V>(
    before: impl Iterator<Item = (K, V)>,
    after: impl Iterator<Item = (K, V)>,
) -> impl Iterator<Item = (K, Option<V>, Option<V>)> {
    Merge { before: before.peekable(), after: after.peekable() }
}

struct Merge<A: Iterator, B: Iterator> {
    before: Peekable<A>,
    after: Peekable<B>,
}

impl<K: Ord, V, A, B> Iterator for Merge<A, B>
where
    A: Iterator<Item = (K, V)>,
    B: Iterator<Item = (K, V)>,
{
    type Item = (K, Option<V>, Option<V>);

    fn next(&mut self) -> Option<Self::Item> {
        let order = match (self.before.peek(), self.after.peek()) {
            (Some(a), Some(b)) => a.0.cmp(&b.0),
            (Some(_), None) => Ordering::Less,
            (None, _) => Ordering::Greater,
        };
        match order {
            Ordering::Less => self.before.next().map(|(key, a)| (key, Some(a), None)),
            Ordering::Greater => self.after.next().map(|(key, b)| (key, None, Some(b))),
            Ordering::Equal => {
                let (key, a) = self.before.next()?;
                Some((key, Some(a), self.after.next().map(|(_, b)| b)))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::merge;

    #[test]
    fn every_key_comes_once_and_in_order() {
        let before = [(1, 'a'), (3, 'a'), (4, 'a')];
        let after = [(2, 'b'), (3, 'b'), (5, 'b'), (6, 'b')];
        let all: Vec<_> = merge(before.into_iter(), after.into_iter()).collect();
        assert_eq!(
            all,
            [
                (1, Some('a'), None),
                (2, None, Some('b')),
                (3, Some('a'), Some('b')),
                (4, Some('a'), None),
                (5, None, Some('b')),
                (6, None, Some('b')),
            ]
        );
    }
}
