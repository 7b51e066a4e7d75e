//! The filtered lines of a table, and the cursor.

use super::list::List;

#[derive(Debug)]
pub(super) struct Filtered {
    /// What is looked for.
    pub(super) filter: String,
    /// The indexes of the matching lines.
    shown: Vec<usize>,
    pub(super) list: List,
}

impl Filtered {
    /// Nothing yet, below some lines that always stay.
    pub(super) fn under(heads: usize) -> Self {
        Self { filter: String::new(), shown: Vec::new(), list: List::under(heads) }
    }

    /// Applies the filter, keeping the selection if it still matches.
    pub(super) fn apply_filter<'c>(&mut self, all: impl Iterator<Item = &'c [String]>) {
        let before = self.chosen();
        let wanted = self.filter.to_lowercase();
        let has = |cells: &[String]| cells.iter().any(|cell| cell.to_lowercase().contains(&wanted));
        self.shown = all.enumerate().filter(|(_, cells)| has(cells)).map(|(at, _)| at).collect();
        self.list.settle(self.shown.len(), 0);
        if !self.choose(|at| Some(at) == before) {
            self.list.choose(0);
        }
    }

    /// Selects the first line whose place passes a test. Returns whether there is one.
    pub(super) fn choose(&mut self, test: impl Fn(usize) -> bool) -> bool {
        let found = self.shown.iter().position(|at| test(*at));
        self.list.choose(found.unwrap_or(self.list.cursor()));
        found.is_some()
    }

    /// The position of the selected line.
    pub(super) fn chosen(&self) -> Option<usize> {
        self.shown.get(self.list.cursor()).copied()
    }

    /// The positions of the lines that are on the screen.
    pub(super) fn on_screen(&self, height: usize) -> impl Iterator<Item = usize> {
        self.shown.iter().skip(self.list.top()).take(height).copied()
    }

    /// `4`, or `2 of 4 with broker`.
    pub(super) fn count(&self, all: usize) -> String {
        match self.filter.is_empty() {
            true => all.to_string(),
            false => format!("{} of {all} with {}", self.shown.len(), crate::text::escape(&self.filter)),
        }
    }

    pub(super) fn settle(&mut self, height: usize) {
        self.list.settle(self.shown.len(), height);
    }
}
