//! `ls`: the names in a directory of nodes.

use super::common::{At, Common};
use super::console::{Console, Tone};
use super::nodes::{self, Here, JsonNodes, NodeFormat, NodeJson};
use super::outcome::{Answer, Failure};
use super::{layout, shell};
use crate::text::{Escaped, PadRight, display_width, escape};
use crate::tree::{Node, Tree, push_component, quote};
use clap::Args;
use std::io;
use std::path::PathBuf;

/// List entries of the metadata tree, and flag problems
///
/// Uses the names and layout of kafka-metadata-shell. `-o kafka` omits the annotations.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens ls /var/lib/kafka
  kraftlens ls /var/lib/kafka /image/cluster/controllers
  kraftlens ls /var/lib/kafka '/image/cluster/*' -o json")]
pub(crate) struct LsArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// A path (/image/topics) or an object (topic:orders) [default: /]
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

/// A line of a listing.
struct Entry {
    name: String,
    note: Option<(Tone, String)>,
}

pub(crate) fn run(args: &LsArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    if args.compat {
        return shell::batch(&args.path, "ls", &args.nodes, common, console);
    }
    nodes::answer(&args.path, common, |here| show(args, here, console))
}

/// Returns true if part of the request failed; the error is already on stderr.
pub(crate) fn show(args: &LsArgs, here: Here<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
    let tree = here.tree;
    let (found, failed) = here.resolve(&args.nodes, console);
    let found: Vec<Node> = found.into_iter().flat_map(|(_, nodes)| nodes).collect();
    match args.format {
        NodeFormat::Text | NodeFormat::Kafka => shell(&tree, &found, args.format, console)?,
        NodeFormat::Json | NodeFormat::Jsonl => {
            let mut json = JsonNodes::begin(args.format, console.out)?;
            for node in &found {
                listing(&tree, node, &mut json, console)?;
            }
            json.end(console.out)?;
        }
    }
    Ok(failed)
}

/// The shell's batch layout (`LsCommandHandler`): leaves as one block, then a block for each directory.
fn shell(tree: &Tree<'_>, found: &[Node], format: NodeFormat, console: &mut Console<'_>) -> io::Result<()> {
    let entry = |name: String, node: &Node| Entry {
        note: nodes::note(tree, node).filter(|_| format == NodeFormat::Text),
        name,
    };
    let (folders, leaves): (Vec<_>, Vec<_>) = found.iter().partition(|node| node.is_directory());
    let leaves: Vec<Entry> = leaves.into_iter().map(|node| entry(tree.name(node), node)).collect();
    let headings = !leaves.is_empty() || folders.len() > 1;
    block(&leaves, format, console)?;
    let mut first = leaves.is_empty();
    for folder in folders {
        let children: Vec<Entry> =
            tree.children(folder).into_iter().map(|child| entry(child.name, &child.node)).collect();
        // Kafka: an empty directory shows nothing, and yet the next one is no longer the first.
        let is_first = std::mem::take(&mut first);
        if children.is_empty() {
            continue;
        }
        if headings {
            if !is_first {
                writeln!(console.out)?;
            }
            let name = shown(&tree.name(folder), format, console.terminal);
            writeln!(console.out, "{}:", console.paint.text(Tone::Heading, name))?;
        }
        block(&children, format, console)?;
    }
    Ok(())
}

fn block(entries: &[Entry], format: NodeFormat, console: &mut Console<'_>) -> io::Result<()> {
    const WIDEST: usize = 40;
    /// Columns are of no use to names of this length, and all of them at once may not fit in memory.
    const ONE_A_LINE: usize = 4096;
    let terminal = console.terminal;
    let show = |entry: &Entry| shown(&entry.name, format, terminal);
    let is_plain = |entry: &Entry| entry.note.is_none() && entry.name.len() < ONE_A_LINE;
    if entries.iter().all(is_plain) {
        let names: Vec<String> = entries.iter().map(show).collect();
        return layout::columns(&names, console.columns, console.out);
    }
    let noted = entries.iter().filter(|entry| entry.note.is_some());
    let width = noted.map(|entry| display_width(&show(entry))).filter(|width| *width <= WIDEST).max().unwrap_or(0);
    for entry in entries {
        let name = show(entry);
        match &entry.note {
            Some((tone, note)) => {
                let note = console.paint.text(*tone, Escaped(note));
                writeln!(console.out, "{}  {note}", PadRight(&name, width))?;
            }
            None => writeln!(console.out, "{name}")?,
        }
    }
    Ok(())
}

/// A name as it can be typed after its directory's path; Kafka's form is the bare name.
fn shown(name: &str, format: NodeFormat, terminal: bool) -> String {
    match format {
        NodeFormat::Kafka if terminal => escape(name).into_owned(),
        NodeFormat::Kafka => name.to_owned(),
        _ if name == "/" => name.to_owned(),
        _ => quote(name).into_owned(),
    }
}

fn listing(tree: &Tree<'_>, node: &Node, json: &mut JsonNodes, console: &mut Console<'_>) -> io::Result<()> {
    let path = tree.path(node);
    let mut one = NodeJson::of(tree, node, &path);
    let children = if node.is_directory() { tree.children(node) } else { Vec::new() };
    let paths: Vec<String> = children
        .iter()
        .map(|child| {
            let mut below = path.clone();
            push_component(&mut below, &child.name);
            below
        })
        .collect();
    if one.directory {
        let all = children.iter().zip(&paths);
        one.children = Some(all.map(|(child, path)| NodeJson::of(tree, &child.node, path)).collect());
    }
    json.node(&one, console.out)
}
