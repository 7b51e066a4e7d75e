//! The rows of a list. Those of a long one are built when they come into view.

use super::ListRow;
use crate::tui::task::TaskProgress;
use crate::tui::widgets::text_filter::Matcher;
use itertools::Itertools as _;
use std::borrow::Cow;
use std::sync::OnceLock;

/// No escaped text has it.
const TEXT_SEPARATOR: &str = "\n";

/// Builds any row of a list, by its index.
pub(in crate::tui::views) trait RowBuilder: Send + Sync {
    fn row_count(&self) -> usize;

    fn row(&self, index: usize) -> ListRow;

    /// The row's cells and then its search texts, escaped.
    fn texts(&self, index: usize) -> Vec<String> {
        self.row(index).texts().collect()
    }

    /// Escaped.
    fn first_cell(&self, index: usize) -> Option<String> {
        self.texts(index).into_iter().next()
    }
}

struct RowPerItem<T, F>(Vec<T>, F);

impl<T: Send + Sync, F: Fn(&T) -> ListRow + Send + Sync> RowBuilder for RowPerItem<T, F> {
    fn row_count(&self) -> usize {
        self.0.len()
    }

    fn row(&self, index: usize) -> ListRow {
        (self.1)(&self.0[index])
    }
}

#[derive(Default)]
pub(in crate::tui::views) struct ListRows {
    rows: Vec<OnceLock<Box<ListRow>>>,
    /// `None` if all rows are built, or the list is outdated.
    builder: Option<Box<dyn RowBuilder>>,
    /// Whether it has only the rows that were in view.
    is_outdated: bool,
    /// What a filter searches in each row. Empty until there is a filter.
    texts: Vec<Box<str>>,
}

impl From<Vec<ListRow>> for ListRows {
    fn from(rows: Vec<ListRow>) -> Self {
        Self { rows: rows.into_iter().map(|row| Box::new(row).into()).collect(), ..Self::default() }
    }
}

impl std::fmt::Debug for ListRows {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} rows", self.len())
    }
}

impl ListRows {
    pub(in crate::tui::views) fn on_demand(builder: impl RowBuilder + 'static) -> Self {
        let rows = vec![OnceLock::new(); builder.row_count()];
        Self { rows, builder: Some(Box::new(builder)), ..Self::default() }
    }

    /// A row for each item.
    pub(in crate::tui::views) fn of_items<T: Send + Sync + 'static>(
        items: Vec<T>,
        build: impl Fn(&T) -> ListRow + Send + Sync + 'static,
    ) -> Self {
        Self::on_demand(RowPerItem(items, build))
    }

    pub(super) fn len(&self) -> usize {
        self.rows.len()
    }

    pub(super) fn is_outdated(&self) -> bool {
        self.is_outdated
    }

    pub(in crate::tui::views) fn add_hint(&mut self, text: &str) {
        self.rows.push(Box::new(ListRow::hint(text)).into());
    }

    /// Whether [`Self::read_texts`] has to come before a filter.
    pub(super) fn lacks_texts(&self) -> bool {
        (self.builder.is_some() || self.is_outdated) && self.texts.len() < self.len()
    }

    /// Slow, so call it from a task. None if canceled.
    pub(super) fn read_texts(&mut self, progress: &TaskProgress) -> Option<()> {
        let Some(builder) = &self.builder else { return Some(()) };
        for (index, row) in self.rows.iter().enumerate() {
            progress.continue_unless_canceled()?;
            let texts = match row.get() {
                Some(row) => row.texts().join(TEXT_SEPARATOR),
                None => builder.texts(index).join(TEXT_SEPARATOR),
            };
            self.texts.push(texts.as_str().into());
        }
        Some(())
    }

    /// Frees what the rows are built from, which may be a whole state that is no longer shown.
    /// `visible` are the indexes of those that stay on the screen until the new ones are there.
    pub(super) fn release_source(&mut self, visible: impl Iterator<Item = usize>) {
        for index in visible {
            self.get(index);
        }
        self.builder = None;
        self.texts = Vec::new();
        self.is_outdated = self.rows.iter().any(|row| row.get().is_none());
    }

    /// For a row on the screen. It stays built.
    pub(super) fn get(&self, index: usize) -> Option<&ListRow> {
        let row = self.rows.get(index)?;
        match &self.builder {
            Some(builder) => Some(&**row.get_or_init(|| Box::new(builder.row(index)))),
            None => row.get().map(Box::as_ref),
        }
    }

    /// For a pass over all rows, which must not keep them.
    pub(super) fn get_once(&self, index: usize) -> Option<Cow<'_, ListRow>> {
        match self.rows.get(index)?.get() {
            Some(row) => Some(Cow::Borrowed(&**row)),
            None => Some(Cow::Owned(self.builder.as_ref()?.row(index))),
        }
    }

    /// While the texts are being read, every row matches.
    pub(super) fn matches(&self, index: usize, matcher: &Matcher) -> bool {
        if let Some(texts) = self.texts.get(index) {
            return matcher.accepts_row(texts.split(TEXT_SEPARATOR));
        }
        self.lacks_texts() || self.get(index).is_some_and(|row| matcher.accepts_row(row.texts()))
    }

    /// `cell` is escaped.
    pub(super) fn has_first_cell(&self, index: usize, cell: &str) -> bool {
        if let Some(texts) = self.texts.get(index) {
            return texts.split(TEXT_SEPARATOR).next() == Some(cell);
        }
        let first = match self.rows[index].get() {
            Some(row) => row.texts().next(),
            None => self.builder.as_ref().and_then(|builder| builder.first_cell(index)),
        };
        first.as_deref() == Some(cell)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tui::theme::Status;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

    #[test]
    fn rows_are_worded_only_for_the_screen_or_for_a_filter() {
        let built = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&built);
        let mut rows = ListRows::of_items(Vec::from_iter(0..100), move |number| {
            counter.fetch_add(1, Relaxed);
            ListRow::new(Status::Plain, [format!("topic-{number}")])
        });

        assert!((0..100).all(|index| rows.matches(index, &Matcher::default())));
        assert!(rows.get(7).is_some() && rows.has_first_cell(7, "topic-7"));
        assert_eq!(built.load(Relaxed), 1);

        rows.read_texts(&TaskProgress::default()).unwrap();
        let matcher = Matcher::new("-7$|-70");
        let found = Vec::from_iter((0..100).filter(|index| rows.matches(*index, &matcher)));
        assert_eq!(found, [7, 70]);

        rows.release_source(5..7);
        assert!(rows.is_outdated() && rows.get(5).is_some() && rows.get(70).is_none());
    }
}
