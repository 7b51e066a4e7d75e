//! The nodes that `find`, or a pattern, leads to.

use super::grid::Column;
use super::listing::{ListView, Listing, Row, Source};
use super::{Target, View, arguments};
use crate::text::{Thousands, escape};
use crate::tree::Node;
use crate::tui::layout::Placement;
use crate::tui::work::Watch;
use crate::tui::world::World;

/// The tree of a large cluster has millions of nodes.
const MAX_LISTED: usize = 20_000;

#[derive(Debug)]
struct Paths {
    title: String,
    roots: Vec<Node>,
    recursive: bool,
}

/// Lists `roots` and, if `recursive`, everything below them.
pub(in crate::tui) fn open(title: String, roots: Vec<Node>, recursive: bool, world: &World) -> Box<dyn View> {
    ListView::open(Paths { title, roots, recursive }, world)
}

impl Source for Paths {
    fn title(&self) -> String {
        escape(&self.title).into_owned()
    }

    fn columns(&self) -> Vec<Column> {
        vec![Column::subject(""), Column::text("")]
    }

    fn placement(&self) -> Placement {
        Placement::BelowIfTall
    }

    fn load(&self, world: &World, _: bool, watch: &Watch) -> Option<Listing> {
        let tree = world.tree();
        let (mut rows, mut pending) = (Vec::new(), self.roots.iter().rev().cloned().collect::<Vec<_>>());
        while let Some(node) = pending.pop() {
            if rows.len() == MAX_LISTED {
                let summary = format!("the first {}; give a longer path", Thousands(MAX_LISTED as u64));
                return Some(Listing::new(rows, "").with_summary(summary));
            }
            watch.go_on(0).then_some(())?;
            if self.recursive && node.is_directory() {
                pending.extend(tree.children(&node).into_iter().rev().map(|child| child.node));
            }
            let note = tree.note(&node);
            let row = Row::new(world.status(&note), [tree.path(&node), note.words]).styled(1, crate::tui::theme::DIM);
            rows.push(row.with_node(node.clone()).leading_to(Target::InTree(node)));
        }
        Some(Listing::new(rows, "none"))
    }

    fn command_line(&self, world: &World) -> Vec<String> {
        let paths = self.roots.iter().map(|node| world.tree().path(node));
        arguments(if self.recursive { "find" } else { "cat" }).into_iter().chain(paths).collect()
    }
}
