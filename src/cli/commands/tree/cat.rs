//! `cat`: the fields of tree entries.

use super::entries::{self, NodeFormat, NodeJson, WorkingDir};
use crate::cli::args::global::{AtArg, GlobalArgs};
use crate::cli::commands::shell;
use crate::cli::outcome::{CommandResult, Failure};
use crate::cli::output::console::{Console, Tone};
use crate::model::{DerivedState, Id};
use crate::query::tree::Node;
use crate::render::details;
use clap::Args;
use std::path::PathBuf;

/// Show an object, such as a topic with its configs and partitions
///
/// Paths may contain the wildcards ? * and {a,b}; quote them for your shell. A name in double quotes is literal, with
/// the escapes \" \\ and \n.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kraftlens cat /var/lib/kafka topic:orders partition:orders-3
  kraftlens cat /var/lib/kafka '/image/topics/byName/orders/*'
  kraftlens cat /var/lib/kafka '/image/cluster/brokers/*' -o jsonl")]
pub(crate) struct CatArgs {
    /// Directory, file or archive to read, or - for stdin
    path: PathBuf,

    /// An object (topic:orders) or a path (/image/topics/byName/orders)
    #[arg(required = true, value_name = "ENTRY")]
    nodes: Vec<String>,

    /// Also show empty and derived fields, and the position of the record
    #[arg(short, long)]
    verbose: bool,

    /// Print what kafka-metadata-shell 4.3.1 prints, byte for byte
    #[arg(long, conflicts_with = "format")]
    pub(crate) compat: bool,

    #[command(flatten)]
    pub(crate) at: AtArg,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = NodeFormat::Text)]
    format: NodeFormat,
}

pub(crate) fn run(args: &CatArgs, common: &GlobalArgs, console: &mut Console<'_>) -> CommandResult {
    if args.compat {
        return shell::run_compat(&args.path, "cat", &args.nodes, common, console);
    }
    entries::with_tree(&args.path, common, |cwd| show(args, cwd, console))
}

/// Returns true if part of the request failed; the error is already on stderr.
pub(crate) fn show(args: &CatArgs, cwd: WorkingDir<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
    let tree = cwd.tree;
    let derived = DerivedState::new(tree.state()).with_history();
    let (matches, mut failed) = cwd.resolve(&args.nodes, console);
    let nodes = matches.into_iter().flat_map(|(_, nodes)| nodes);
    match args.format {
        NodeFormat::Text => {
            let mut has_printed = false;
            for node in nodes {
                let path = tree.path(&node);
                if is_plain_directory(&node) {
                    entries::report_is_directory(&path, console);
                    failed = true;
                    continue;
                }
                if std::mem::replace(&mut has_printed, true) {
                    writeln!(console.out)?;
                }
                writeln!(console.out, "{}", console.paint.text(Tone::Heading, &path))?;
                // The fields of topics and nodes say more than their note.
                let is_described = matches!(node.object(), Some(Id::Topic(_) | Id::Broker(_) | Id::Controller(_)));
                if let Some((tone, note)) = entries::note(&tree, &node).filter(|_| !is_described) {
                    let reason = tree.offline_reason(&node).map_or_else(String::new, |reason| format!(": {reason}"));
                    let note = format!("{}{reason}", crate::base::text::escape(&note));
                    writeln!(console.out, "  {}", console.paint.text(tone, note))?;
                }
                console.show(&details(&tree, &node, &derived, args.verbose))?;
            }
        }
        NodeFormat::Json | NodeFormat::Jsonl => {
            let mut json = entries::node_writer(args.format, console.out)?;
            for node in nodes {
                let path = tree.path(&node);
                if is_plain_directory(&node) {
                    entries::report_is_directory(&path, console);
                    failed = true;
                    continue;
                }
                let mut entry = NodeJson::new(&tree, &node, &path);
                entry.fields = Some(tree.fields(&node, &derived));
                json.write(&entry, console.out)?;
            }
            json.end(&(), console.out)?;
        }
        NodeFormat::Kafka => {
            for node in nodes {
                if let Some(text) = tree.kafka_text(&node) {
                    entries::write_kafka_text(&text, console)?;
                    continue;
                }
                let path = tree.path(&node);
                if node.is_directory() {
                    entries::report_is_directory(&path, console);
                } else {
                    entries::report_no_kafka_text(&path, console);
                }
                failed = true;
            }
        }
    }
    Ok(failed)
}

/// A directory without fields of its own.
fn is_plain_directory(node: &Node) -> bool {
    let has_fields =
        matches!(node, Node::Topic(..) | Node::Resource(_) | Node::Entity(_) | Node::BrokerStaticConfigs(_));
    node.is_directory() && !has_fields
}
