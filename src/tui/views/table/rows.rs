//! Filters and sorts the rows of a table, and tracks the selection.

use super::{Kept, Scope, TableView};
use crate::model::Id;
use crate::table::{Filter, Row, select, sort};
use crate::tree::{Node, Tree};
use crate::tui::world::{Sheet, World};
use std::ops::Range;
use std::sync::Arc;

/// Which rows there are.
#[derive(Debug)]
pub(super) enum Rows {
    /// These of the table, in its order.
    Places(Range<Row>),
    /// Those that a filter left, or in another order.
    Chosen(Arc<Vec<Row>>),
}

impl Rows {
    /// The position of a row among them.
    pub(super) fn place(&self, row: Row) -> Option<usize> {
        match self {
            Self::Places(places) => places.contains(&row).then(|| row.saturating_sub(places.start) as usize),
            Self::Chosen(rows) => rows.iter().position(|other| *other == row),
        }
    }
}

/// What a task found.
#[derive(Debug)]
pub(super) struct Found {
    pub(super) sheet: Arc<Sheet>,
    pub(super) rows: Rows,
    /// How many there would be without the filter.
    pub(super) all: usize,
}

impl TableView {
    pub(super) fn len(&self) -> usize {
        match self.found.as_ref().map(|found| &found.rows) {
            Some(Rows::Places(places)) => places.len(),
            Some(Rows::Chosen(rows)) => rows.len(),
            None => 0,
        }
    }

    /// The row at a place of what is shown.
    pub(super) fn row(&self, place: usize) -> Option<Row> {
        match &self.found.as_ref()?.rows {
            Rows::Chosen(rows) => rows.get(place).copied(),
            Rows::Places(places) => places.clone().nth(place),
        }
    }

    fn id(&self, place: usize) -> Option<Id> {
        let (row, found) = (self.row(place)?, self.found.as_ref()?);
        found.sheet.with_dependent(|_, table| Some(table.cursor().at(row)?.id().clone()))
    }

    pub(super) fn node(&self, place: usize, world: &World) -> Option<Node> {
        Some(world.tree().node(self.id(place)?))
    }

    /// Recomputes the rows, in the background unless the table is cached and unfiltered. Cancels earlier work.
    pub(super) fn search(&mut self, world: &World) {
        self.task = None;
        let (kind, scope) = (self.kind, self.scope.clone());
        let filter = self.typed.filter(kind);
        let sorted = self.sorted;
        let test = scope.as_ref().is_some_and(|scope| scope.topic.is_none());
        if filter.is_none()
            && sorted.is_none()
            && !test
            && let Some(sheet) = world.cached_sheet(kind)
        {
            let places = places(&sheet, scope.as_ref());
            let found = Found { sheet, all: places.len(), rows: Rows::Places(places) };
            self.take(found, world);
            return;
        }
        let shared = world.clone();
        self.task = Some(world.work.start(move |watch| {
            let sheet = shared.sheet(kind);
            let places = places(&sheet, scope.as_ref());
            let go_on = |done| watch.go_on(done);
            let rows = sheet.with_dependent(|_, table| {
                let tests: Vec<_> = scope
                    .iter()
                    .filter(|scope| scope.topic.is_none())
                    .filter_map(|scope| Filter::parse(&scope.test, kind).ok())
                    .collect();
                let mut all = places.len();
                let mut rows = None;
                watch.expect(places.len());
                if !tests.is_empty() {
                    let kept = select(table, places.clone(), &tests, &go_on)?;
                    all = kept.len();
                    rows = Some(kept);
                }
                if let Some(filter) = filter {
                    watch.expect(places.len());
                    let filters: Vec<_> = tests.into_iter().chain([filter]).collect();
                    rows = Some(select(table, places.clone(), &filters, &go_on)?);
                }
                if let Some(sorted) = sorted {
                    let unsorted = match rows {
                        Some(rows) => rows,
                        None => places.clone().collect(),
                    };
                    watch.expect(unsorted.len());
                    rows = Some(sort(table, unsorted, &[sorted], &go_on)?);
                }
                Some((all, rows.map_or(Rows::Places(places), |rows| Rows::Chosen(rows.into()))))
            });
            let (all, rows) = rows?;
            Some(Found { sheet, rows, all })
        }));
    }

    /// Selects the row of a node. Returns whether there is one.
    pub(super) fn select_node(&mut self, node: &Node) -> bool {
        let place = self.found.as_ref().and_then(|found| {
            let id = node.object()?;
            found.rows.place(found.sheet.with_dependent(|_, table| table.row_of(&id))?)
        });
        self.list.select(place.unwrap_or(self.list.cursor()));
        place.is_some()
    }

    /// Shows what was found, at the row that was selected where it is still there.
    pub(super) fn take(&mut self, found: Found, world: &World) {
        let before = self.anchor.or_else(|| self.row(self.list.cursor()));
        let place = before.and_then(|row| found.rows.place(row));
        self.found = Some(found);
        self.list.fit(self.len(), 0);
        if std::mem::take(&mut self.at_top) && self.kept.is_none() {
            self.list.select(0);
            return;
        }
        let Some(kept) = &mut self.kept else {
            self.list.select(place.unwrap_or(0));
            return;
        };
        let node = world.tree().find(&kept.path).into_iter().next();
        let place = kept.place;
        if node.is_some_and(|node| self.select_node(&node)) {
            self.kept = None;
            return;
        }
        // The object does not exist in this state. Keep the cursor, and look again in the next one.
        self.list.select(place);
        if let Some(kept) = &mut self.kept {
            kept.place = self.list.cursor();
        }
    }

    /// The selection to restore in another state.
    pub(super) fn to_keep(&self, world: &World) -> Option<Kept> {
        let place = self.list.cursor();
        let waits = self.kept.as_ref().filter(|kept| kept.place == place);
        if waits.is_some() || self.found.is_none() {
            return self.kept.clone();
        }
        let tree = Tree::new(self.found.as_ref()?.sheet.borrow_owner(), world.secrets);
        let path = tree.path(&tree.node(self.id(place)?));
        Some(Kept { path, place })
    }
}

/// The positions of the rows that may be shown.
fn places(sheet: &Sheet, scope: Option<&Scope>) -> Range<Row> {
    sheet.with_dependent(|_, table| match scope.and_then(|scope| scope.topic) {
        Some(topic) => table.rows_of_topic(topic),
        None => table.rows(),
    })
}
