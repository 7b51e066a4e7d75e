//! The rows of a list. Those of a long one are built when they come into view.

use super::ListRow;
use crate::base::text::escape;
use crate::tui::widgets::text_filter::Matcher;
use itertools::Itertools as _;
use ratatui::text::Line;
use std::borrow::Cow;
use std::sync::OnceLock;

/// No escaped text has it.
const TEXT_SEPARATOR: &str = "\n";

pub(in crate::tui::views) enum ListRows {
    Built(Vec<ListRow>),
    OnDemand {
        rows: Vec<UnbuiltRow>,
        build: Box<dyn Fn(usize) -> ListRow + Send + Sync>,
    },
    /// Has only the rows that were in view.
    Outdated(Vec<UnbuiltRow>),
}

pub(in crate::tui::views) struct UnbuiltRow {
    /// What a filter searches, beginning with the cells.
    texts: Box<str>,
    built: OnceLock<Box<ListRow>>,
}

impl UnbuiltRow {
    /// `texts` are the row's cells and search texts, not escaped.
    pub(in crate::tui::views) fn new(texts: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let mut escaped = texts.into_iter().map(|text| escape(text.as_ref()).into_owned());
        let texts = escaped.join(TEXT_SEPARATOR).as_str().into();
        Self { texts, built: OnceLock::new() }
    }
}

impl Default for ListRows {
    fn default() -> Self {
        Self::Built(Vec::new())
    }
}

impl std::fmt::Debug for ListRows {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} rows", self.len())
    }
}

impl ListRows {
    pub(super) fn len(&self) -> usize {
        match self {
            Self::Built(rows) => rows.len(),
            Self::OnDemand { rows, .. } | Self::Outdated(rows) => rows.len(),
        }
    }

    /// A list that is built on demand hides no rows at its end, and gets none.
    pub(in crate::tui::views) fn add_hint(&mut self, text: &str) {
        if let Self::Built(rows) = self {
            rows.push(ListRow::hint(text));
        }
    }

    /// Frees what the rows are built from, which may be a whole state that is no longer shown.
    /// `visible` are the indexes of those that stay on the screen until the new ones are there.
    pub(super) fn release_source(&mut self, visible: impl Iterator<Item = usize>) {
        /// Up to this many rows are all built, so that nothing is lost.
        const MAX_KEPT_ROWS: usize = 1_000;
        if self.len() <= MAX_KEPT_ROWS {
            if let Self::OnDemand { rows, build } = self {
                *self = Self::Built((0..rows.len()).map(&**build).collect());
            }
            return;
        }

        for index in visible {
            self.get(index);
        }
        if let Self::OnDemand { rows, .. } = self {
            *self = Self::Outdated(std::mem::take(rows));
        }
    }

    /// For a row on the screen. It stays built.
    pub(super) fn get(&self, index: usize) -> Option<&ListRow> {
        match self {
            Self::Built(rows) => rows.get(index),
            Self::OnDemand { rows, build } => {
                Some(&**rows.get(index)?.built.get_or_init(|| Box::new(build(index))))
            }
            Self::Outdated(rows) => rows.get(index)?.built.get().map(Box::as_ref),
        }
    }

    /// For a pass over all rows, which must not keep them.
    pub(super) fn get_once(&self, index: usize) -> Option<Cow<'_, ListRow>> {
        match self {
            Self::Built(rows) => rows.get(index).map(Cow::Borrowed),
            Self::OnDemand { rows, build } => rows.get(index).map(|_| Cow::Owned(build(index))),
            Self::Outdated(_) => None,
        }
    }

    pub(super) fn matches(&self, index: usize, matcher: &Matcher) -> bool {
        match self {
            Self::Built(rows) => matcher.accepts_row(rows[index].texts()),
            Self::OnDemand { rows, .. } | Self::Outdated(rows) => {
                matcher.accepts_row(rows[index].texts.split(TEXT_SEPARATOR))
            }
        }
    }

    pub(super) fn has_first_cell(&self, index: usize, cell: Option<&Line<'static>>) -> bool {
        match self {
            Self::Built(rows) => rows[index].grid_row.cells.first() == cell,
            Self::OnDemand { rows, .. } | Self::Outdated(rows) => cell.is_some_and(|cell| {
                rows[index].texts.split(TEXT_SEPARATOR).next() == Some(cell.to_string().as_str())
            }),
        }
    }
}
