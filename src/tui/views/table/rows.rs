//! Filters and sorts the rows of a table, and tracks the selection.

use super::{SavedSelection, Scope, TableView};
use crate::model::Id;
use crate::query::table::{Filter, RowIndex, select, sort};
use crate::query::tree::{Node, Tree};
use crate::tui::data::context::{Context, OwnedTable};
use std::ops::Range;
use std::sync::Arc;

/// Which rows there are.
#[derive(Debug)]
pub(super) enum RowSet {
    /// These of the table, in its order.
    Range(Range<RowIndex>),
    /// Those that a filter left, or in another order.
    Listed(Arc<Vec<RowIndex>>),
}

impl RowSet {
    /// The position of a row among them.
    pub(super) fn index_of(&self, row: RowIndex) -> Option<usize> {
        match self {
            Self::Range(row_range) => row_range.contains(&row).then(|| row.saturating_sub(row_range.start) as usize),
            Self::Listed(rows) => rows.iter().position(|other| *other == row),
        }
    }
}

/// What a task found.
#[derive(Debug)]
pub(super) struct QueryResult {
    pub(super) owned_table: Arc<OwnedTable>,
    pub(super) rows: RowSet,
    /// How many there would be without the filter.
    pub(super) total: usize,
}

impl TableView {
    pub(super) fn len(&self) -> usize {
        match self.result.as_ref().map(|result| &result.rows) {
            Some(RowSet::Range(row_range)) => row_range.len(),
            Some(RowSet::Listed(rows)) => rows.len(),
            None => 0,
        }
    }

    /// The row at a place of what is shown.
    pub(super) fn row(&self, index: usize) -> Option<RowIndex> {
        match &self.result.as_ref()?.rows {
            RowSet::Listed(rows) => rows.get(index).copied(),
            RowSet::Range(row_range) => row_range.clone().nth(index),
        }
    }

    fn id(&self, index: usize) -> Option<Id> {
        let (row, result) = (self.row(index)?, self.result.as_ref()?);
        result.owned_table.with_dependent(|_, table| Some(table.cursor().seek(row)?.id().clone()))
    }

    pub(super) fn node(&self, index: usize, context: &Context) -> Option<Node> {
        Some(context.tree().node(self.id(index)?))
    }

    /// Recomputes the rows, in the background unless the table is cached and unfiltered. Cancels earlier work.
    pub(super) fn run_query(&mut self, context: &Context) {
        self.task = None;
        let (kind, scope) = (self.kind, self.scope.clone());
        let filter = self.filter_input.filter(kind);
        let sorted = self.sorted;
        let has_condition = scope.as_ref().is_some_and(|scope| scope.topic.is_none());
        if filter.is_none()
            && sorted.is_none()
            && !has_condition
            && let Some(owned_table) = context.cached_table(kind)
        {
            let row_range = row_range(&owned_table, scope.as_ref());
            let result = QueryResult { owned_table, total: row_range.len(), rows: RowSet::Range(row_range) };
            self.set_result(result, context);
            return;
        }
        let shared = context.clone();
        self.task = Some(context.executor.spawn(move |progress| {
            let owned_table = shared.table(kind);
            let row_range = row_range(&owned_table, scope.as_ref());
            let advance = |done| progress.advance(done);
            let rows = owned_table.with_dependent(|_, table| {
                let conditions: Vec<_> = scope
                    .iter()
                    .filter(|scope| scope.topic.is_none())
                    .filter_map(|scope| Filter::parse(&scope.condition, kind).ok())
                    .collect();
                let mut all = row_range.len();
                let mut rows = None;
                progress.set_total(row_range.len());
                if !conditions.is_empty() {
                    let saved = select(table, row_range.clone(), &conditions, &advance)?;
                    all = saved.len();
                    rows = Some(saved);
                }
                if let Some(filter) = filter {
                    progress.set_total(row_range.len());
                    let filters: Vec<_> = conditions.into_iter().chain([filter]).collect();
                    rows = Some(select(table, row_range.clone(), &filters, &advance)?);
                }
                if let Some(sorted) = sorted {
                    let unsorted = match rows {
                        Some(rows) => rows,
                        None => row_range.clone().collect(),
                    };
                    progress.set_total(unsorted.len());
                    rows = Some(sort(table, unsorted, &[sorted], &advance)?);
                }
                Some((all, rows.map_or(RowSet::Range(row_range), |rows| RowSet::Listed(rows.into()))))
            });
            let (all, rows) = rows?;
            Some(QueryResult { owned_table, rows, total: all })
        }));
    }

    /// Selects the row of a node. Returns whether there is one.
    pub(super) fn select_node(&mut self, node: &Node) -> bool {
        let index = self.result.as_ref().and_then(|result| {
            let id = node.object()?;
            result.rows.index_of(result.owned_table.with_dependent(|_, table| table.find_row(&id))?)
        });
        self.list.select(index.unwrap_or(self.list.cursor()));
        index.is_some()
    }

    /// Shows what was found, at the row that was selected where it is still there.
    pub(super) fn set_result(&mut self, result: QueryResult, context: &Context) {
        let before = self.anchor.or_else(|| self.row(self.list.cursor()));
        let index = before.and_then(|row| result.rows.index_of(row));
        self.result = Some(result);
        self.list.fit(self.len(), 0);
        if std::mem::take(&mut self.select_first) && self.saved_selection.is_none() {
            self.list.select(0);
            return;
        }
        let Some(saved) = &mut self.saved_selection else {
            self.list.select(index.unwrap_or(0));
            return;
        };
        let node = context.tree().find(&saved.path).into_iter().next();
        let index = saved.index;
        if node.is_some_and(|node| self.select_node(&node)) {
            self.saved_selection = None;
            return;
        }
        // The object does not exist in this state. Keep the cursor, and look again in the next one.
        self.list.select(index);
        if let Some(saved) = &mut self.saved_selection {
            saved.index = self.list.cursor();
        }
    }

    /// The selection to restore in another state.
    pub(super) fn save_selection(&self, context: &Context) -> Option<SavedSelection> {
        let index = self.list.cursor();
        let pending = self.saved_selection.as_ref().filter(|saved| saved.index == index);
        if pending.is_some() || self.result.is_none() {
            return self.saved_selection.clone();
        }
        let tree = Tree::new(self.result.as_ref()?.owned_table.borrow_owner(), context.secrets);
        let path = tree.path(&tree.node(self.id(index)?));
        Some(SavedSelection { path, index })
    }
}

/// The positions of the rows that may be shown.
fn row_range(owned_table: &OwnedTable, scope: Option<&Scope>) -> Range<RowIndex> {
    owned_table.with_dependent(|_, table| match scope.and_then(|scope| scope.topic) {
        Some(topic) => table.topic_rows(topic),
        None => table.rows(),
    })
}
