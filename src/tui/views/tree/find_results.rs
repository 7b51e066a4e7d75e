//! The nodes that `find`, or a pattern, leads to.

use crate::base::text::Thousands;
use crate::query::tree::{Node, Tree};
use crate::tui::data::context::Context;
use crate::tui::task::TaskProgress;
use crate::tui::theme;
use crate::tui::views::list_view::{ListRow, ListRows, ListView, Listing};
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
    let mut nodes = Vec::new();
    pending.reverse();
    while nodes.len() < MAX_LISTED_NODES
        && let Some(node) = pending.pop()
    {
        progress.continue_unless_canceled()?;
        if recursive && node.is_directory() {
            pending.extend(tree.children(&node).into_iter().rev().map(|child| child.node));
        }
        nodes.push(node);
    }

    let ctx = ctx.without_tables_and_events();
    let listing = Listing::new(ListRows::of_items(nodes, move |node| row(node, &ctx)), "none");
    if pending.is_empty() {
        return Some(listing);
    }
    let count = Thousands(MAX_LISTED_NODES as u64);
    Some(listing.with_summary(format!("the first {count}; enter a longer path")))
}

fn row(node: &Node, ctx: &Context) -> ListRow {
    let tree = ctx.tree();
    let note = tree.annotation(node);
    ListRow::new(ctx.node_status(node, &note), [tree.path(node), note.text])
        .with_cell_style(1, theme::DIM)
        .with_node_details(node.clone())
        .with_target(Target::NodeInTree(node.clone()))
}
