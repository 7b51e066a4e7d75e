//! `find`: the paths of nodes.

use super::entries::{
    ListingArgs, TreeEntryJson, TreeResult, WorkingDir, begin_tree_entry_rows, end_tree_entry_rows,
    walk,
};
use crate::cli::output::console::Console;
use crate::render::formats::rows::RowFormat;

pub(super) fn show(
    args: &ListingArgs,
    cwd: WorkingDir<'_>,
    console: &mut Console<'_>,
) -> TreeResult {
    let tree = &cwd.tree;
    let (nodes, mut shortfall) = cwd.find_or_report_missing(&args.entries.nodes, ".", console);
    for node in &nodes {
        shortfall.depends_on(tree.doubt_about_paths_below(node));
    }

    let mut rows = begin_tree_entry_rows(args.format, &cwd, shortfall, console.out)?;
    for node in &nodes {
        walk(tree, node, &mut tree.path(node), &mut |node, path| match args.format {
            RowFormat::Text => writeln!(console.out, "{path}"),
            _ => rows.write(&TreeEntryJson::new(tree, node, path), console.out),
        })?;
    }
    end_tree_entry_rows(rows, tree, console.out)?;
    Ok(shortfall)
}
