//! `cat`: the fields of tree entries.

use super::common::{At, Common};
use super::console::{Console, Tone};
use super::nodes::{self, Here, JsonNodes, NodeFormat, NodeJson};
use super::outcome::{Answer, Failure};
use super::shell;
use crate::model::{Derived, Id};
use crate::page::details;
use crate::tree::Node;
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
    pub(crate) at: At,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = NodeFormat::Text)]
    format: NodeFormat,
}

pub(crate) fn run(args: &CatArgs, common: &Common, console: &mut Console<'_>) -> Answer {
    if args.compat {
        return shell::batch(&args.path, "cat", &args.nodes, common, console);
    }
    nodes::answer(&args.path, common, |here| show(args, here, console))
}

/// Returns true if part of the request failed; the error is already on stderr.
pub(crate) fn show(args: &CatArgs, here: Here<'_>, console: &mut Console<'_>) -> Result<bool, Failure> {
    let tree = here.tree;
    let derived = Derived::of(tree.state()).with_history();
    let (found, mut failed) = here.resolve(&args.nodes, console);
    let nodes = found.into_iter().flat_map(|(_, nodes)| nodes);
    match args.format {
        NodeFormat::Text => {
            let mut any = false;
            for node in nodes {
                let path = tree.path(&node);
                if is_plain_directory(&node) {
                    nodes::complain_of_directory(&path, console);
                    failed = true;
                    continue;
                }
                if std::mem::replace(&mut any, true) {
                    writeln!(console.out)?;
                }
                writeln!(console.out, "{}", console.paint.text(Tone::Heading, &path))?;
                // The fields of topics and nodes say more than their note.
                let is_described = matches!(node.object(), Some(Id::Topic(_) | Id::Broker(_) | Id::Controller(_)));
                if let Some((tone, note)) = nodes::note(&tree, &node).filter(|_| !is_described) {
                    let why = tree.why_offline(&node).map_or_else(String::new, |why| format!(": {why}"));
                    let note = format!("{}{why}", crate::text::escape(&note));
                    writeln!(console.out, "  {}", console.paint.text(tone, note))?;
                }
                console.show(&details(&tree, &node, &derived, args.verbose))?;
            }
        }
        NodeFormat::Json | NodeFormat::Jsonl => {
            let mut json = JsonNodes::begin(args.format, console.out)?;
            for node in nodes {
                let path = tree.path(&node);
                if is_plain_directory(&node) {
                    nodes::complain_of_directory(&path, console);
                    failed = true;
                    continue;
                }
                let mut one = NodeJson::of(&tree, &node, &path);
                one.fields = Some(tree.fields(&node, &derived));
                json.node(&one, console.out)?;
            }
            json.end(console.out)?;
        }
        NodeFormat::Kafka => {
            for node in nodes {
                if let Some(text) = tree.kafka_text(&node) {
                    nodes::kafka_text(&text, console)?;
                    continue;
                }
                let path = tree.path(&node);
                if node.is_directory() {
                    nodes::complain_of_directory(&path, console);
                } else {
                    nodes::complain_of_no_kafka_text(&path, console);
                }
                failed = true;
            }
        }
    }
    Ok(failed)
}

/// A directory without fields of its own.
fn is_plain_directory(node: &Node) -> bool {
    let tells = matches!(node, Node::Topic(..) | Node::Resource(_) | Node::Entity(_) | Node::BrokerStaticConfigs(_));
    node.is_directory() && !tells
}
