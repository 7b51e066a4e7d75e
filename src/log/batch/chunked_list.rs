//! A persistent append-only list: old versions keep their length and share items with new ones.

use std::ops::Range;
use std::sync::Arc;

/// Items in immutable runs. Each run is at least twice as long as the next, so there are few runs and appending copies
/// little.
#[derive(Debug)]
pub(crate) struct ChunkedList<T>(Vec<Chunk<T>>);

#[derive(Debug)]
struct Chunk<T> {
    start: usize,
    items: Arc<Vec<T>>,
}

// Deriving would require T: Clone.
impl<T> Clone for Chunk<T> {
    fn clone(&self) -> Self {
        Self { start: self.start, items: Arc::clone(&self.items) }
    }
}

impl<T> Clone for ChunkedList<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> From<Vec<T>> for ChunkedList<T> {
    fn from(items: Vec<T>) -> Self {
        Self(vec![Chunk { start: 0, items: Arc::new(items) }])
    }
}

impl<T> ChunkedList<T> {
    pub(crate) fn len(&self) -> usize {
        self.0.last().map_or(0, Chunk::end)
    }

    #[inline]
    pub(crate) fn get(&self, index: usize) -> Option<&T> {
        let chunk = match self.0.as_slice() {
            [only] => only,
            chunks => {
                let after = chunks.partition_point(|chunk| chunk.start <= index);
                chunks.get(after.checked_sub(1)?)?
            }
        };
        chunk.items.get(index.checked_sub(chunk.start)?)
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.0.iter().flat_map(|chunk| chunk.items.iter())
    }

    /// The items in `range`, clamped to the list.
    pub(crate) fn range(&self, range: Range<usize>) -> impl DoubleEndedIterator<Item = &T> {
        self.slices(range).flat_map(|(_, items)| items)
    }

    /// Like `slice::partition_point` over `range`, but returns an index into the whole list.
    #[inline]
    pub(crate) fn partition_point(&self, range: Range<usize>, mut is_before: impl FnMut(&T) -> bool) -> usize {
        let end = range.end;
        for (start, items) in self.slices(range) {
            if items.last().is_some_and(|last| !is_before(last)) {
                return start.saturating_add(items.partition_point(is_before));
            }
        }
        end
    }

    /// The parts of the runs within `range`, each with the index of its first item.
    fn slices(&self, range: Range<usize>) -> impl DoubleEndedIterator<Item = (usize, &[T])> {
        self.0.iter().filter_map(move |chunk| {
            let from = range.start.max(chunk.start);
            let to = range.end.min(chunk.end());
            let inside = from.checked_sub(chunk.start)?..to.checked_sub(chunk.start)?;
            let items = chunk.items.get(inside)?;
            (!items.is_empty()).then_some((from, items))
        })
    }
}

impl<T: Clone> ChunkedList<T> {
    /// The same list with more items at its end.
    pub(crate) fn appended(&self, more: Vec<T>) -> Self {
        if more.is_empty() {
            return self.clone();
        }
        let mut chunks = self.0.clone();
        let mut items = more;
        while let Some(last) = chunks.pop_if(|last| last.items.len() < items.len().saturating_mul(2)) {
            let mut joined = Vec::with_capacity(last.items.len().saturating_add(items.len()));
            joined.extend_from_slice(&last.items);
            joined.append(&mut items);
            items = joined;
        }
        let start = chunks.last().map_or(0, Chunk::end);
        chunks.push(Chunk { start, items: Arc::new(items) });
        Self(chunks)
    }
}

impl<T> Chunk<T> {
    fn end(&self) -> usize {
        self.start.saturating_add(self.items.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chunked_list_behaves_like_vec() {
        let mut chunks = ChunkedList::from((0..5).collect::<Vec<usize>>());
        let first = chunks.clone();
        for n in 5..200 {
            chunks = chunks.appended(vec![n]);
            assert!(chunks.0.len() <= 9, "{} runs for {n}", chunks.0.len());
        }
        chunks = chunks.appended((200..300).collect());
        assert_eq!((first.len(), chunks.len()), (5, 300));
        assert!(chunks.iter().copied().eq(0..300));
        assert!((0..300).all(|n| chunks.get(n) == Some(&n)));
        assert_eq!(chunks.get(300), None);
        assert!(chunks.range(3..260).copied().eq(3..260));
        assert!(chunks.range(290..400).rev().copied().eq((290..300).rev()));
        for n in [0, 3, 7, 180, 259, 260, 299] {
            let found = chunks.partition_point(3..260, |item| *item < n);
            assert_eq!(found, n.clamp(3, 260), "{n}");
        }
    }
}
