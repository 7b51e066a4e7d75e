//! `ls`: the names in a directory of nodes.

use super::entries::{
    ListingArgs, TreeEntryJson, TreeResult, WorkingDir, begin_tree_entry_rows, end_tree_entry_rows,
    listing_note,
};
use crate::cli::output::console::Console;
use crate::cli::output::listing::{ListingEntry, write_listing};
use crate::query::tree::{Node, push_component, quote};
use crate::render::formats::rows::RowFormat;

pub(super) fn show(
    args: &ListingArgs,
    cwd: WorkingDir<'_>,
    console: &mut Console<'_>,
) -> TreeResult {
    let tree = &cwd.tree;
    let (nodes, mut shortfall) = cwd.find_or_report_missing(&args.entries.nodes, ".", console);
    for node in &nodes {
        shortfall.depends_on(tree.doubt_about_children(node));
    }

    if args.format == RowFormat::Text {
        // In a pipe, a note would be taken for a part of the name.
        let has_notes = console.is_terminal || console.paint.is_enabled();
        let entry = |name, node: &Node| {
            let note = if has_notes { listing_note(tree, node) } else { None };
            ListingEntry { name, note: note.map(|(tone, note)| (tone, note.text)) }
        };
        let (dirs, leaves): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| node.is_directory());
        let leaves: Vec<_> =
            leaves.into_iter().map(|node| entry(tree.name(node).into(), node)).collect();
        let dirs = dirs.into_iter().map(|dir| {
            (
                tree.name(dir).into(),
                tree.children(dir)
                    .into_iter()
                    .map(|child| entry(child.name.into(), &child.node))
                    .collect(),
            )
        });
        // Names are shown as they can be typed after their directory's path.
        write_listing(
            &leaves,
            dirs,
            |name| if name == "/" { name.into() } else { quote(name) },
            console,
        )?;
        return Ok(shortfall);
    }
    let mut rows = begin_tree_entry_rows(args.format, &cwd, shortfall, console.out)?;
    for node in &nodes {
        let path = tree.path(node);
        if !node.is_directory() {
            rows.write(&TreeEntryJson::new(tree, node, &path), console.out)?;
            continue;
        }
        let children = tree.children(node);
        let mut paths = vec![path.clone(); children.len()];
        paths.iter_mut().zip(&children).for_each(|(path, child)| push_component(path, &child.name));
        let mut children = children
            .iter()
            .zip(&paths)
            .map(|(child, path)| TreeEntryJson::new(tree, &child.node, path));
        if args.format == RowFormat::Csv {
            children.try_for_each(|child| rows.write(&child, console.out))?;
        } else {
            let dir = TreeEntryJson {
                children: Some(children.collect()),
                ..TreeEntryJson::new(tree, node, &path)
            };
            rows.write(&dir, console.out)?;
        }
    }
    end_tree_entry_rows(rows, tree, console.out)?;
    Ok(shortfall)
}
