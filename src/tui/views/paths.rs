//! The nodes that `find`, or a pattern, leads to.

use super::listing::{ListRow, ListView, Listing, RowSource};
use super::{Target, View, split_args};
use crate::base::text::{Thousands, escape};
use crate::query::tree::Node;
use crate::tui::data::context::Context;
use crate::tui::layout::Placement;
use crate::tui::task::TaskProgress;
use crate::tui::widgets::grid::Column;

/// The tree of a large cluster has millions of nodes.
const MAX_LISTED: usize = 20_000;

#[derive(Debug)]
struct Paths {
    title: String,
    roots: Vec<Node>,
    recursive: bool,
}

/// Lists `roots` and, if `recursive`, everything below them.
pub(crate) fn open(title: String, roots: Vec<Node>, recursive: bool, context: &Context) -> Box<dyn View> {
    ListView::open(Paths { title, roots, recursive }, context)
}

impl RowSource for Paths {
    fn title(&self) -> String {
        escape(&self.title).into_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::subject(""), Column::text("")]
    }

    fn placement(&self) -> Placement {
        Placement::BelowIfTall
    }

    fn load(&self, context: &Context, _: bool, progress: &TaskProgress) -> Option<Listing> {
        let tree = context.tree();
        let (mut rows, mut pending) = (Vec::new(), self.roots.iter().rev().cloned().collect::<Vec<_>>());
        while let Some(node) = pending.pop() {
            if rows.len() == MAX_LISTED {
                let summary = format!("the first {}; give a longer path", Thousands(MAX_LISTED as u64));
                return Some(Listing::new(rows, "").with_summary(summary));
            }
            progress.advance(0).then_some(())?;
            if self.recursive && node.is_directory() {
                pending.extend(tree.children(&node).into_iter().rev().map(|child| child.node));
            }
            let note = tree.annotation(&node);
            let row =
                ListRow::new(context.status(&note), [tree.path(&node), note.text]).styled(1, crate::tui::theme::DIM);
            rows.push(row.with_node(node.clone()).with_target(Target::InTree(node)));
        }
        Some(Listing::new(rows, "none"))
    }

    fn command_line(&self, context: &Context) -> Vec<String> {
        let paths = self.roots.iter().map(|node| context.tree().path(node));
        split_args(if self.recursive { "find" } else { "cat" }).into_iter().chain(paths).collect()
    }
}
