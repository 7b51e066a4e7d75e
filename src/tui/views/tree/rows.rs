//! Lists the rows of the tree. A directory can have 100,000 entries, so this runs in the
//! background.

use crate::query::tree::{Node, Tree};
use crate::tui::task::TaskProgress;
use crate::tui::widgets::text_filter::Matcher;
use std::collections::HashSet;

pub(super) struct TreeRow {
    /// 0 for the root.
    pub(super) depth: usize,
    /// Not escaped.
    pub(super) name: String,
    pub(super) node: Node,
    pub(super) is_open: bool,
    pub(super) is_match: bool,
    is_shown: bool,
}

/// The rows of the open directories that the filter leaves, parents before children.
#[derive(Default)]
pub(super) struct TreeRows {
    pub(super) rows: Vec<TreeRow>,
    pub(super) row_to_select: usize,
    pub(super) match_count: usize,
    /// The number of rows without the filter.
    pub(super) unfiltered_count: usize,
}

/// Which rows are wanted.
#[derive(Clone, Default)]
pub(super) struct TreeQuery {
    pub(super) open_dirs: HashSet<Node>,
    pub(super) filter: Matcher,
    /// Directories that were opened under the filter, and so show all their entries.
    pub(super) unfiltered_dirs: HashSet<Node>,
}

impl TreeQuery {
    /// Selects `node` or its nearest ancestor, or with `seek_match` the first match from there on.
    /// None if canceled.
    pub(super) fn run(
        &self,
        tree: &Tree<'_>,
        node: &Node,
        seek_match: bool,
        progress: &TaskProgress,
    ) -> Option<TreeRows> {
        let mut rows = Vec::new();
        self.add_subtree(tree, ("/".to_owned(), Node::Root), 0, self.filter.is_empty(), &mut rows);
        progress.continue_unless_canceled()?;
        let total = rows.len();
        let index = tree
            .self_and_ancestors(node)
            .find_map(|node| rows.iter().position(|row| row.node == node))
            .unwrap_or(0);
        let index = (index..total)
            .chain(0..index)
            .find(|index| seek_match && rows[*index].is_match)
            .unwrap_or(index);
        let row_to_select = rows[..index].iter().filter(|row| row.is_shown).count();
        rows.retain(|row| row.is_shown);
        let match_count = rows.iter().filter(|row| row.is_match).count();
        Some(TreeRows { rows, row_to_select, match_count, unfiltered_count: total })
    }

    /// Adds a node and what is open below it. Returns whether it is shown.
    fn add_subtree(
        &self,
        tree: &Tree<'_>,
        (name, node): (String, Node),
        depth: usize,
        show_all: bool,
        rows: &mut Vec<TreeRow>,
    ) -> bool {
        let index = rows.len();
        let is_open = self.open_dirs.contains(&node);
        let is_match = !self.filter.is_empty()
            && self.filter.accepts_row([&name, &tree.annotation(&node).text]);
        let children = if is_open { tree.children(&node) } else { Vec::new() };
        let show_children = show_all || self.unfiltered_dirs.contains(&node);
        rows.push(TreeRow {
            depth,
            name,
            node,
            is_open,
            is_match,
            is_shown: show_all || is_match || depth == 0,
        });
        for child in children {
            let is_shown = self.add_subtree(
                tree,
                (child.name.into(), child.node),
                depth + 1,
                show_children,
                rows,
            );
            rows[index].is_shown |= is_shown;
        }
        rows[index].is_shown
    }
}
