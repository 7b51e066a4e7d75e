//! The nodes that `find`, or a pattern, leads to.

use crate::base::text::Thousands;
use crate::query::tree::{Node, Tree};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme;
use crate::tui::views::list_view::{ListRow, ListView, Listing};
use crate::tui::views::{Target, View};
use crate::tui::widgets::grid::Column;

/// The tree of a large cluster has millions of nodes.
const MAX_LISTED_NODES: usize = 20_000;

/// Lists the nodes that `find_roots` returns and, if `recursive`, everything below them.
pub(crate) fn open(
    title: &str,
    recursive: bool,
    find_roots: impl Fn(&Tree<'_>) -> Result<Vec<Node>, String> + Send + Sync + 'static,
) -> Box<dyn View> {
    ListView::open(
        title,
        [Column::name("path"), Column::text("note")].map(Column::with_hidden_title).into(),
        &[],
        move |ctx, _, progress| {
            let tree = ctx.tree();
            let roots = match find_roots(&tree) {
                Ok(roots) => roots,
                Err(reason) => return Some(Listing::new(Vec::new(), reason)),
            };
            let mut command_line = vec![if recursive { "find" } else { "cat" }.to_owned()];
            command_line.extend(roots.iter().map(|node| tree.path(node)));
            Some(Listing { command_line, ..load(roots, recursive, ctx, progress)? })
        },
    )
    .accepting_unknowns()
}

fn load(
    mut pending: Vec<Node>,
    recursive: bool,
    ctx: &Context,
    progress: &TaskProgress,
) -> Option<Listing> {
    let tree = ctx.tree();
    let mut rows = Vec::new();
    pending.reverse();
    while let Some(node) = pending.pop() {
        if rows.len() == MAX_LISTED_NODES {
            let summary =
                format!("the first {}; enter a longer path", Thousands(MAX_LISTED_NODES as u64));
            return Some(Listing::new(rows, "").with_summary(summary));
        }
        progress.continue_unless_canceled()?;
        if recursive && node.is_directory() {
            pending.extend(tree.children(&node).into_iter().rev().map(|child| child.node));
        }
        let note = tree.annotation(&node);
        let row = ListRow::new(ctx.node_status(&node, &note), [tree.path(&node), note.text])
            .with_cell_style(1, theme::DIM);
        rows.push(row.with_node_details(node.clone()).with_target(Target::NodeInTree(node)));
    }
    Some(Listing::new(rows, "none"))
}
