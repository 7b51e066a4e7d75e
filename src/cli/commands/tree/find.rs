//! `find`: the paths of nodes.

use super::entries::{EntryArgs, NodeJson, WorkingDir, node_writer, walk};
use crate::cli::outcome::Failure;
use crate::cli::output::console::Console;
use crate::render::formats::rows::RowFormat;
use clap::Args;

/// Print the paths of entries and of everything below them
///
/// Prints one path per line. Unusual names are quoted, so that every path can be passed to `cat`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens find /var/lib/kafka '/image/topics/byName/*orders*'
  kraftlens find /var/lib/kafka /image/configs | grep min.insync")]
pub(crate) struct FindArgs {
    #[command(flatten)]
    pub(super) entries: EntryArgs,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = RowFormat::Text)]
    format: RowFormat,
}

pub(super) fn show(args: &FindArgs, cwd: WorkingDir<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
    let tree = &cwd.tree;
    let (nodes, failed) = cwd.resolve(&args.entries.nodes, ".", console);
    let mut rows = node_writer(args.format, console.out)?;
    for node in &nodes {
        walk(tree, node, &mut tree.path(node), &mut |node, path| match args.format {
            RowFormat::Text => writeln!(console.out, "{path}"),
            _ => rows.write(&NodeJson::new(tree, node, path), console.out),
        })?;
    }
    rows.end(&(), console.out)?;
    Ok(failed)
}
