//! `cat`: the fields of tree entries.

use super::entries::{EntryArgs, TreeEntryJson, WorkingDir, begin_tree_entry_rows, listing_note};
use crate::base::text::escape;
use crate::cli::exit_status::{CommandResult, Outcome};
use crate::cli::output::console::{Console, Tone};
use crate::log::ServerProperties;
use crate::model::{DerivedState, Id};
use crate::query::tree::Node;
use crate::render::details_page;
use crate::render::formats::rows::RowFormat;
use clap::{Args, ValueEnum};

/// Show an object, such as a topic with its configs and partitions
///
/// Paths may contain the wildcards ? * and {a,b}; quote them for your shell. A name in double
/// quotes is literal, with the escapes \" \\ and \n.
#[derive(Debug, Args)]
#[command(mut_arg("nodes", |arg| {
    arg.required(true).help("An object (topic:orders) or a path (/image/features/*)")
}))]
#[command(after_help = "\
Examples:
  kraftlens cat /var/lib/kafka topic:orders partition:orders-3
  kraftlens cat /var/lib/kafka '/image/topics/byName/orders/*'
  kraftlens cat /var/lib/kafka '/image/cluster/brokers/*' -o jsonl")]
pub(crate) struct CatArgs {
    #[command(flatten)]
    pub(super) entries: EntryArgs,

    /// Also show empty and derived fields, and the position of the record
    #[arg(short, long)]
    verbose: bool,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = CatFormat::Text)]
    format: CatFormat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum CatFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per entry
    Jsonl,
    /// What Kafka's metadata shell prints
    Kafka,
}

pub(super) fn show(
    args: &CatArgs,
    cwd: WorkingDir<'_>,
    files: &[ServerProperties],
    console: &mut Console<'_>,
) -> CommandResult {
    let tree = &cwd.tree;
    let derived = DerivedState::with_server_properties(tree.state(), files).with_full_replay();
    let (nodes, mut has_failed) = cwd.find_or_report_missing(&args.entries.nodes, ".", console);
    let format = if args.format == CatFormat::Json { RowFormat::Json } else { RowFormat::Jsonl };
    let mut rows = begin_tree_entry_rows(format, console.out)?;
    let mut separator = "";
    for node in &nodes {
        let path = tree.path(node);
        let kafka_text = (args.format == CatFormat::Kafka).then(|| tree.metadata_shell_text(node));
        if let Some(Some(text)) = kafka_text {
            console.writeln_raw_or_escaped(&text)?;
        } else if is_directory_without_fields(node) || (kafka_text.is_some() && node.is_directory())
        {
            let _ = writeln!(console.err, "kraftlens: {path}: is a directory");
            let _ = writeln!(
                console.err,
                "hint: `kraftlens ls` lists what is in it, `tree` shows all below it"
            );
            has_failed = true;
        } else if kafka_text.is_some() {
            let _ = writeln!(
                console.err,
                "kraftlens: {path} is not in Kafka's tree, so it has no text in Kafka's format"
            );
            has_failed = true;
        } else if args.format == CatFormat::Text {
            writeln!(console.out, "{separator}{}", console.paint.colorize(Tone::Heading, &path))?;
            separator = "\n";
            // The fields of topics and nodes say more than their note.
            let is_described =
                matches!(node.object_id(), Some(Id::Topic(_) | Id::Broker(_) | Id::Controller(_)));
            if !is_described && let Some((tone, note)) = listing_note(tree, node) {
                let reason = tree
                    .offline_reason(node)
                    .map_or_else(String::new, |reason| format!(": {reason}"));
                writeln!(
                    console.out,
                    "  {}",
                    console.paint.colorize(tone, format_args!("{}{reason}", escape(&note)))
                )?;
            }
            console.show(&details_page(tree, node, &derived, args.verbose))?;
        } else {
            let fields = Some(tree.fields(node, &derived));
            rows.write(
                &TreeEntryJson { fields, ..TreeEntryJson::new(tree, node, &path) },
                console.out,
            )?;
        }
    }
    rows.end(&(), console.out)?;
    Ok(Outcome::failed_if(has_failed))
}

/// A directory without fields of its own.
fn is_directory_without_fields(node: &Node) -> bool {
    let has_fields = matches!(
        node,
        Node::Topic(..)
            | Node::ConfigResource(_)
            | Node::QuotaEntity(_)
            | Node::BrokerStaticConfigs(_)
    );
    node.is_directory() && !has_fields
}
