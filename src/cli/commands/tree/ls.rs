//! `ls`: the names in a directory of nodes.

use super::entries::{self, NodeFormat, NodeJson, WorkingDir};
use crate::base::text::{Escaped, PadRight, display_width, escape};
use crate::cli::args::global::{AtArg, GlobalArgs};
use crate::cli::commands::shell;
use crate::cli::outcome::{CommandResult, Failure};
use crate::cli::output::columns;
use crate::cli::output::console::{Console, Tone};
use crate::query::tree::{Node, Tree, push_component, quote};
use crate::render::formats::rows::RowWriter;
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
    pub(crate) at: AtArg,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = NodeFormat::Text)]
    format: NodeFormat,
}

/// A line of a listing.
struct Entry {
    name: String,
    note: Option<(Tone, String)>,
}

pub(crate) fn run(args: &LsArgs, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    if args.compat {
        return shell::run_compat(&args.path, "ls", &args.nodes, common, console);
    }
    entries::with_tree(&args.path, common, |cwd| show(args, cwd, console))
}

/// Returns true if part of the request failed; the error is already on stderr.
pub(crate) fn show(args: &LsArgs, cwd: WorkingDir<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
    let tree = cwd.tree;
    let (found, failed) = cwd.resolve(&args.nodes, console);
    let found: Vec<Node> = found.into_iter().flat_map(|(_, nodes)| nodes).collect();
    match args.format {
        NodeFormat::Text | NodeFormat::Kafka => write_listing(&tree, &found, args.format, console)?,
        NodeFormat::Json | NodeFormat::Jsonl => {
            let mut json = entries::node_writer(args.format, console.out)?;
            for node in &found {
                write_json(&tree, node, &mut json, console)?;
            }
            json.end(&(), console.out)?;
        }
    }
    Ok(failed)
}

/// The shell's batch layout (`LsCommandHandler`): leaves as one block, then a block for each directory.
fn write_listing(tree: &Tree<'_>, found: &[Node], format: NodeFormat, console: &mut Console<'_>) -> io::Result<()> {
    let entry = |name: String, node: &Node| Entry {
        note: entries::note(tree, node).filter(|_| format == NodeFormat::Text),
        name,
    };
    let (dirs, leaves): (Vec<_>, Vec<_>) = found.iter().partition(|node| node.is_directory());
    let leaves: Vec<Entry> = leaves.into_iter().map(|node| entry(tree.name(node), node)).collect();
    let headings = !leaves.is_empty() || dirs.len() > 1;
    write_block(&leaves, format, console)?;
    let mut first = leaves.is_empty();
    for dir in dirs {
        let children: Vec<Entry> = tree.children(dir).into_iter().map(|child| entry(child.name, &child.node)).collect();
        // Kafka: an empty directory shows nothing, and yet the next one is no longer the first.
        let is_first = std::mem::take(&mut first);
        if children.is_empty() {
            continue;
        }
        if headings {
            if !is_first {
                writeln!(console.out)?;
            }
            let name = display_name(&tree.name(dir), format, console.is_terminal);
            writeln!(console.out, "{}:", console.paint.text(Tone::Heading, name))?;
        }
        write_block(&children, format, console)?;
    }
    Ok(())
}

fn write_block(entries: &[Entry], format: NodeFormat, console: &mut Console<'_>) -> io::Result<()> {
    const MAX_NAME_WIDTH: usize = 40;
    /// Columns are of no use to names of this length, and all of them at once may not fit in memory.
    const MAX_COLUMN_NAME_LEN: usize = 4096;
    let terminal = console.is_terminal;
    let show = |entry: &Entry| display_name(&entry.name, format, terminal);
    let is_plain = |entry: &Entry| entry.note.is_none() && entry.name.len() < MAX_COLUMN_NAME_LEN;
    if entries.iter().all(is_plain) {
        let names: Vec<String> = entries.iter().map(show).collect();
        return columns::write_columns(&names, console.columns, console.out);
    }
    let noted = entries.iter().filter(|entry| entry.note.is_some());
    let width =
        noted.map(|entry| display_width(&show(entry))).filter(|width| *width <= MAX_NAME_WIDTH).max().unwrap_or(0);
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
fn display_name(name: &str, format: NodeFormat, terminal: bool) -> String {
    match format {
        NodeFormat::Kafka if terminal => escape(name).into_owned(),
        NodeFormat::Kafka => name.to_owned(),
        _ if name == "/" => name.to_owned(),
        _ => quote(name).into_owned(),
    }
}

fn write_json(tree: &Tree<'_>, node: &Node, json: &mut RowWriter, console: &mut Console<'_>) -> io::Result<()> {
    let path = tree.path(node);
    let mut entry = NodeJson::new(tree, node, &path);
    let children = if node.is_directory() { tree.children(node) } else { Vec::new() };
    let paths: Vec<String> = children
        .iter()
        .map(|child| {
            let mut child_path = path.clone();
            push_component(&mut child_path, &child.name);
            child_path
        })
        .collect();
    if entry.directory {
        let all = children.iter().zip(&paths);
        entry.children = Some(all.map(|(child, path)| NodeJson::new(tree, &child.node, path)).collect());
    }
    json.write(&entry, console.out)
}
