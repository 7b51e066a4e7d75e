//! The rows of the tree: those of opened directories only, flat, parents before children. The cursor
//! and the top count rows that are shown; a filter hides rows, it never closes any.

use crate::query::tree::{Child, Node, Tree};
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::matcher::Matcher;
use std::collections::HashSet;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TreeRow {
    /// 0 for the root.
    pub(super) depth: u16,
    /// Its name, raw.
    pub(super) name: String,
    /// What it represents.
    pub(super) node: Node,
    /// Whether it has children rather than a value.
    pub(super) is_directory: bool,
    /// Whether its children are rows.
    pub(super) is_open: bool,
    /// Whether its children are shown whatever the filter says: it was opened under it.
    shows_all: bool,
}

/// What a filter leaves.
#[derive(Clone, Debug)]
struct FilteredRows {
    rows: Vec<usize>,
    hits: usize,
}

/// The rows with cursor and top.
#[derive(Clone, Debug)]
pub(super) struct TreeRows {
    rows: Vec<TreeRow>,
    pub(super) filter: Matcher,
    shown: Option<FilteredRows>,
    pub(super) list: ListCursor,
}

impl TreeRows {
    /// The rows of the root and of these directories, where they are reachable from it.
    pub(super) fn new(tree: &Tree<'_>, open: &HashSet<Node>) -> Self {
        let mut rows = vec![TreeRow {
            depth: 0,
            name: "/".to_owned(),
            node: Node::Root,
            is_directory: true,
            is_open: true,
            shows_all: false,
        }];
        fill(tree, &Node::Root, 1, open, &mut rows);
        Self { rows, filter: Matcher::default(), shown: None, list: ListCursor::default() }
    }

    /// How many rows are shown; never 0, for the root always is.
    pub(super) fn len(&self) -> usize {
        self.shown.as_ref().map_or(self.rows.len(), |shown| shown.rows.len())
    }

    /// How many rows the filter found, when there is one.
    pub(super) fn hits(&self) -> Option<usize> {
        self.shown.as_ref().map(|shown| shown.hits)
    }

    /// A row that is shown, by its index.
    pub(super) fn get(&self, line: usize) -> Option<&TreeRow> {
        self.rows.get(self.index(line)?)
    }

    /// The selected row.
    pub(super) fn selected(&self) -> Option<&TreeRow> {
        self.get(self.list.cursor())
    }

    pub(super) fn opened(&self) -> HashSet<Node> {
        let open = self.rows.iter().filter(|row| row.is_open);
        open.map(|row| row.node.clone()).collect()
    }

    fn index(&self, line: usize) -> Option<usize> {
        match &self.shown {
            Some(shown) => shown.rows.get(line).copied(),
            None => Some(line),
        }
    }

    /// The place at which a row is shown.
    fn line_of(&self, index: usize) -> Option<usize> {
        match &self.shown {
            Some(shown) => shown.rows.binary_search(&index).ok(),
            None => (index < self.rows.len()).then_some(index),
        }
    }

    /// Selects a row by its index, the last one when there is none.
    pub(super) fn select(&mut self, line: usize) {
        self.list.fit(self.len(), 0);
        self.list.select(line);
    }

    /// Opens the selected directory. Returns whether that changed anything.
    pub(super) fn open(&mut self, tree: &Tree<'_>) -> bool {
        let Some(index) = self.index(self.list.cursor()) else {
            return false;
        };
        let filtered = self.shown.is_some();
        let Some(row) = self.rows.get_mut(index) else {
            return false;
        };
        if !row.is_directory {
            return false;
        }
        let changed = !row.is_open || (filtered && !row.shows_all);
        row.shows_all |= filtered;
        if !row.is_open {
            self.open_index(tree, index);
        }
        if changed && filtered {
            self.refilter(index);
        }
        changed
    }

    fn open_index(&mut self, tree: &Tree<'_>, index: usize) {
        let Some(row) = self.rows.get_mut(index) else {
            return;
        };
        if row.is_open || !row.is_directory {
            return;
        }
        row.is_open = true;
        let depth = row.depth.saturating_add(1);
        let children = tree.children(&row.node);
        let after = index.saturating_add(1);
        self.rows.splice(after..after, children.into_iter().map(|child| new_row(child, depth)));
    }

    /// Closes the selected directory. Returns whether it was open; the root never closes.
    pub(super) fn close(&mut self) -> bool {
        let Some(index) = self.index(self.list.cursor()).filter(|index| *index > 0) else {
            return false;
        };
        let end = self.subtree_end(index);
        let Some(row) = self.rows.get_mut(index).filter(|row| row.is_open) else {
            return false;
        };
        row.is_open = false;
        row.shows_all = false;
        self.rows.drain(index.saturating_add(1)..end);
        if self.shown.is_some() {
            self.refilter(index);
        }
        true
    }

    /// The index after the last row below this one.
    fn subtree_end(&self, index: usize) -> usize {
        let Some(depth) = self.rows.get(index).map(|row| row.depth) else {
            return index;
        };
        let below = self.rows.iter().skip(index.saturating_add(1));
        let count = below.take_while(|row| row.depth > depth).count();
        index.saturating_add(1).saturating_add(count)
    }

    /// Selects the directory that the selected row is in.
    pub(super) fn select_parent(&mut self) {
        let Some(index) = self.index(self.list.cursor()) else {
            return;
        };
        let depth = self.rows.get(index).map_or(0, |row| row.depth);
        let before = self.rows.get(..index).unwrap_or_default();
        if let Some(parent) = before.iter().rposition(|row| row.depth < depth) {
            self.select(self.line_of(parent).unwrap_or(0));
        }
    }

    /// Selects the first shown child of the selected row. Returns whether there is one.
    pub(super) fn select_first_child(&mut self) -> bool {
        let depth = self.selected().map_or(0, |row| row.depth);
        let next = self.list.cursor().saturating_add(1);
        let is_child = self.get(next).is_some_and(|row| row.depth > depth);
        if is_child {
            self.select(next);
        }
        is_child
    }

    /// Expands the path to a node and selects it, or its nearest ancestor. Clears a filter that hides it. Returns
    /// whether it exists.
    pub(super) fn reveal(&mut self, tree: &Tree<'_>, node: &Node) -> bool {
        let mut path = Vec::new();
        let mut current = node.clone();
        while current != Node::Root {
            let parent = tree.parent(&current);
            path.push(current);
            current = parent;
        }
        let mut index = 0;
        let mut found = true;
        for step in path.iter().rev() {
            self.open_index(tree, index);
            let (from, end) = (index.saturating_add(1), self.subtree_end(index));
            let below = self.rows.get(from..end).unwrap_or_default();
            match below.iter().position(|row| row.node == *step) {
                Some(position) => index = from.saturating_add(position),
                None => {
                    found = false;
                    break;
                }
            }
        }
        if self.shown.is_some() {
            self.shown = Some(self.filtered());
        }
        if self.line_of(index).is_none() {
            self.set_filter("");
        }
        self.select(self.line_of(index).unwrap_or(0));
        found
    }

    /// Shows only matching rows and their ancestors, and moves to the next match.
    pub(super) fn set_filter(&mut self, filter: &str) {
        if filter == self.filter.text() {
            return;
        }
        let index = self.index(self.list.cursor()).unwrap_or(0);
        self.filter = Matcher::new(filter);
        for row in &mut self.rows {
            row.shows_all = false;
        }
        if self.filter.is_empty() {
            self.shown = None;
            self.select(index);
            return;
        }
        self.refilter(index);
        if !self.selected().is_some_and(|row| self.is_hit(row)) {
            self.select_hit(true);
        }
    }

    /// Selects a row by its index or the nearest one shown after it.
    fn refilter(&mut self, index: usize) {
        let shown = self.filtered();
        let line = shown.rows.partition_point(|shown| *shown < index);
        self.shown = Some(shown);
        self.select(line);
    }

    /// The index of the selected row, to come back to with [`TreeRows::select_index`] while no directory is
    /// opened or closed.
    pub(super) fn selected_index(&self) -> usize {
        self.index(self.list.cursor()).unwrap_or(0)
    }

    /// Selects a row by its index, the first one when it is not shown.
    pub(super) fn select_index(&mut self, index: usize) {
        self.select(self.line_of(index).unwrap_or(0));
    }

    fn is_hit(&self, row: &TreeRow) -> bool {
        !self.filter.is_empty() && self.filter.keeps([&row.name])
    }

    /// Selects the next or previous hit, wrapping around.
    pub(super) fn select_hit(&mut self, forward: bool) {
        let cursor = self.list.cursor();
        let mut hits = (cursor + 1..self.len())
            .chain(0..cursor)
            .filter(|line| self.get(*line).is_some_and(|row| self.is_hit(row)));
        let hit = if forward { hits.next() } else { hits.next_back() };
        self.select(hit.unwrap_or(cursor));
    }

    fn filtered(&self) -> FilteredRows {
        struct Ancestor {
            index: usize,
            depth: u16,
            shown: bool,
            shows_all: bool,
        }
        let mut rows = Vec::new();
        let mut hits = 0usize;
        let mut ancestors: Vec<Ancestor> = Vec::new();
        for (index, row) in self.rows.iter().enumerate() {
            while ancestors.last().is_some_and(|a| a.depth >= row.depth) {
                ancestors.pop();
            }
            let hit = self.is_hit(row);
            hits = hits.saturating_add(usize::from(hit));
            let covered = ancestors.last().is_some_and(|a| a.shows_all);
            let shown = hit || covered || index == 0;
            if shown {
                for a in ancestors.iter_mut().filter(|a| !a.shown) {
                    a.shown = true;
                    rows.push(a.index);
                }
                rows.push(index);
            }
            if row.is_open {
                ancestors.push(Ancestor { index, depth: row.depth, shown, shows_all: row.shows_all || covered });
            }
        }
        FilteredRows { rows, hits }
    }
}

fn new_row(child: Child, depth: u16) -> TreeRow {
    TreeRow {
        depth,
        is_directory: child.node.is_directory(),
        name: child.name,
        node: child.node,
        is_open: false,
        shows_all: false,
    }
}

fn fill(tree: &Tree<'_>, node: &Node, depth: u16, open: &HashSet<Node>, rows: &mut Vec<TreeRow>) {
    for child in tree.children(node) {
        let mut row = new_row(child, depth);
        row.is_open = row.is_directory && open.contains(&row.node);
        let inside = row.is_open.then(|| row.node.clone());
        rows.push(row);
        if let Some(node) = inside {
            fill(tree, &node, depth.saturating_add(1), open, rows);
        }
    }
}
