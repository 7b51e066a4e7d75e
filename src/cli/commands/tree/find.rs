//! `find`: the paths of nodes.

use super::entries::{self, NodeFormat, NodeJson, WorkingDir};
use crate::base::text::Escaped;
use crate::cli::args::global::{AtArg, GlobalArgs};
use crate::cli::commands::shell;
use crate::cli::outcome::{CommandResult, Failure};
use crate::cli::output::console::Console;
use crate::query::tree::{Node, Tree, push_component};
use clap::Args;
use std::io;
use std::path::PathBuf;

/// Print the paths of entries and of everything below them
///
/// Prints one path per line. Unusual names are quoted, so that every path can be passed to `cat`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens find /var/lib/kafka '/image/topics/byName/*orders*'
  kraftlens find /var/lib/kafka /image/configs | grep min.insync")]
pub(crate) struct FindArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// Path or object to start at [default: /]
    #[arg(value_name = "ENTRY", default_value = ".", hide_default_value = true)]
    nodes: Vec<String>,

    /// Print what kafka-metadata-shell 4.3.1 prints, byte for byte
    #[arg(long, conflicts_with = "format")]
    pub(crate) compat: bool,

    #[command(flatten)]
    pub(crate) at: AtArg,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = NodeFormat::Text)]
    format: NodeFormat,
}

pub(crate) fn run(args: &FindArgs, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    if args.compat {
        return shell::run_compat(&args.path, "find", &args.nodes, common, console);
    }
    entries::with_tree(&args.path, common, |cwd| show(args, cwd, console))
}

/// Returns true if part of the request failed; the error is already on stderr.
pub(crate) fn show(args: &FindArgs, cwd: WorkingDir<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
    let tree = cwd.tree;
    let (matches, failed) = cwd.resolve(&args.nodes, console);
    if args.format == NodeFormat::Kafka {
        for (argument, nodes) in &matches {
            for node in nodes {
                // Kafka: paths begin with the argument as it was typed, wildcards included.
                write_kafka_paths(&tree, node, &mut (*argument).to_owned(), console)?;
            }
        }
    } else {
        let mut json = match args.format {
            NodeFormat::Text => None,
            format => Some(entries::node_writer(format, console.out)?),
        };
        for node in matches.iter().flat_map(|(_, nodes)| nodes) {
            let mut path = tree.path(node);
            walk(&tree, node, &mut path, &mut |node, path| match &mut json {
                None => writeln!(console.out, "{path}"),
                Some(json) => json.write(&NodeJson::new(&tree, node, path), console.out),
            })?;
        }
        if let Some(json) = json {
            json.end(&(), console.out)?;
        }
    }
    Ok(failed)
}

/// Hands a node and all below it to `each`, with their paths, parents first. The path is built on the
/// way down: asking the tree for each would cost a search among its siblings.
fn walk(
    tree: &Tree<'_>,
    node: &Node,
    path: &mut String,
    visit: &mut dyn FnMut(&Node, &str) -> io::Result<()>,
) -> io::Result<()> {
    visit(node, path)?;
    if !node.is_directory() {
        return Ok(());
    }
    let length = path.len();
    for child in tree.children(node) {
        push_component(path, &child.name);
        walk(tree, &child.node, path, visit)?;
        path.truncate(length);
    }
    Ok(())
}

/// The same as Kafka's shell prints it: nothing is quoted.
fn write_kafka_paths(tree: &Tree<'_>, node: &Node, path: &mut String, console: &mut Console<'_>) -> io::Result<()> {
    if console.is_terminal {
        writeln!(console.out, "{}", Escaped(path))?;
    } else {
        writeln!(console.out, "{path}")?;
    }
    if !node.is_directory() {
        return Ok(());
    }
    let length = path.len();
    for child in tree.children(node) {
        // Kafka: a slash at the end of what was typed is doubled, but for the root's.
        if path != "/" {
            path.push('/');
        }
        path.push_str(&child.name);
        write_kafka_paths(tree, &child.node, path, console)?;
        path.truncate(length);
    }
    Ok(())
}
