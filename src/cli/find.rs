//! `find`: the paths of nodes.

use super::common::{At, Common};
use super::console::Console;
use super::nodes::{self, Here, JsonNodes, NodeFormat, NodeJson};
use super::outcome::{Answer, Failure};
use super::shell;
use crate::text::Escaped;
use crate::tree::{Node, Tree, push_component};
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
    pub(crate) at: At,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = NodeFormat::Text)]
    format: NodeFormat,
}

pub(crate) fn run(args: &FindArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    if args.compat {
        return shell::batch(&args.path, "find", &args.nodes, common, console);
    }
    nodes::answer(&args.path, common, |here| show(args, here, console))
}

/// Returns true if part of the request failed; the error is already on stderr.
pub(crate) fn show(args: &FindArgs, here: Here<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
    let tree = here.tree;
    let (found, failed) = here.resolve(&args.nodes, console);
    if args.format == NodeFormat::Kafka {
        for (argument, nodes) in &found {
            for node in nodes {
                // Kafka: paths begin with the argument as it was typed, wildcards included.
                kafka_paths(&tree, node, &mut (*argument).to_owned(), console)?;
            }
        }
    } else {
        let mut json = match args.format {
            NodeFormat::Text => None,
            format => Some(JsonNodes::begin(format, console.out)?),
        };
        for node in found.iter().flat_map(|(_, nodes)| nodes) {
            let mut path = tree.path(node);
            below(&tree, node, &mut path, &mut |node, path| match &mut json {
                None => writeln!(console.out, "{path}"),
                Some(json) => json.node(&NodeJson::of(&tree, node, path), console.out),
            })?;
        }
        if let Some(json) = json {
            json.end(console.out)?;
        }
    }
    Ok(failed)
}

/// Hands a node and all below it to `each`, with their paths, parents first. The path is built on the
/// way down: asking the tree for each would cost a search among its siblings.
fn below(
    tree: &Tree<'_>,
    node: &Node,
    path: &mut String,
    each: &mut dyn FnMut(&Node, &str) -> io::Result<()>,
) -> io::Result<()> {
    each(node, path)?;
    if !node.is_directory() {
        return Ok(());
    }
    let length = path.len();
    for child in tree.children(node) {
        push_component(path, &child.name);
        below(tree, &child.node, path, each)?;
        path.truncate(length);
    }
    Ok(())
}

/// The same as Kafka's shell prints it: nothing is quoted.
fn kafka_paths(tree: &Tree<'_>, node: &Node, path: &mut String, console: &mut Console<'_>) -> io::Result<()> {
    if console.terminal {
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
        kafka_paths(tree, &child.node, path, console)?;
        path.truncate(length);
    }
    Ok(())
}
