//! A persistent append-only list: old versions keep their length and share items with new ones.

use std::ops::Range;
use std::sync::Arc;

/// Items in immutable runs. Each run is at least twice as long as the next, so there are few runs and appending copies
/// little.
#[derive(Debug)]
pub(super) struct Runs<T>(Vec<Run<T>>);

#[derive(Debug)]
struct Run<T> {
    start: usize,
    items: Arc<Vec<T>>,
}

// Deriving would require T: Clone.
impl<T> Clone for Run<T> {
    fn clone(&self) -> Self {
        Self { start: self.start, items: Arc::clone(&self.items) }
    }
}

impl<T> Clone for Runs<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> From<Vec<T>> for Runs<T> {
    fn from(items: Vec<T>) -> Self {
        Self(vec![Run { start: 0, items: Arc::new(items) }])
    }
}

impl<T> Runs<T> {
    pub(super) fn len(&self) -> usize {
        self.0.last().map_or(0, Run::end)
    }

    #[inline]
    pub(super) fn get(&self, index: usize) -> Option<&T> {
        let run = match self.0.as_slice() {
            [only] => only,
            runs => {
                let after = runs.partition_point(|run| run.start <= index);
                runs.get(after.checked_sub(1)?)?
            }
        };
        run.items.get(index.checked_sub(run.start)?)
    }

    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.0.iter().flat_map(|run| run.items.iter())
    }

    /// The items in `range`, clamped to the list.
    pub(super) fn range(&self, range: Range<usize>) -> impl DoubleEndedIterator<Item = &T> {
        self.slices(range).flat_map(|(_, items)| items)
    }

    /// Like `slice::partition_point` over `range`, but returns an index into the whole list.
    #[inline]
    pub(super) fn partition_point(&self, range: Range<usize>, mut is_before: impl FnMut(&T) -> bool) -> usize {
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
        self.0.iter().filter_map(move |run| {
            let from = range.start.max(run.start);
            let to = range.end.min(run.end());
            let inside = from.checked_sub(run.start)?..to.checked_sub(run.start)?;
            let items = run.items.get(inside)?;
            (!items.is_empty()).then_some((from, items))
        })
    }
}

impl<T: Clone> Runs<T> {
    /// The same list with more items at its end.
    pub(super) fn with(&self, more: Vec<T>) -> Self {
        if more.is_empty() {
            return self.clone();
        }
        let mut runs = self.0.clone();
        let mut items = more;
        while let Some(last) = runs.pop_if(|last| last.items.len() < items.len().saturating_mul(2)) {
            let mut joined = Vec::with_capacity(last.items.len().saturating_add(items.len()));
            joined.extend_from_slice(&last.items);
            joined.append(&mut items);
            items = joined;
        }
        let start = runs.last().map_or(0, Run::end);
        runs.push(Run { start, items: Arc::new(items) });
        Self(runs)
    }
}

impl<T> Run<T> {
    fn end(&self) -> usize {
        self.start.saturating_add(self.items.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_runs_is_a_list() {
        let mut runs = Runs::from((0..5).collect::<Vec<usize>>());
        let first = runs.clone();
        for n in 5..200 {
            runs = runs.with(vec![n]);
            assert!(runs.0.len() <= 9, "{} runs for {n}", runs.0.len());
        }
        runs = runs.with((200..300).collect());
        assert_eq!((first.len(), runs.len()), (5, 300));
        assert!(runs.iter().copied().eq(0..300));
        assert!((0..300).all(|n| runs.get(n) == Some(&n)));
        assert_eq!(runs.get(300), None);
        assert!(runs.range(3..260).copied().eq(3..260));
        assert!(runs.range(290..400).rev().copied().eq((290..300).rev()));
        for n in [0, 3, 7, 180, 259, 260, 299] {
            let found = runs.partition_point(3..260, |item| *item < n);
            assert_eq!(found, n.clamp(3, 260), "{n}");
        }
    }
}
