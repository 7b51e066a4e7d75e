//! Code shared by `ls`, `cat`, `find` and `tree`: ENTRY arguments, formats, and nodes as JSON.

use super::suggest::report_missing;
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::text::Escaped;
use crate::cli::args::global::GlobalArgs;
use crate::cli::outcome::{CommandResult, Failure, Outcome, print_error};
use crate::cli::output::console::{Console, Tone};
use crate::model::{Fields, Id};
use crate::query::tree::{Node, StatusMark, Tree};
use crate::render::formats::rows::{RowFormat, RowWriter};
use clap::ValueEnum;
use serde::Serialize;
use std::borrow::Cow;
use std::io::{self, Write};
use std::path::Path;

/// The formats of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum NodeFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document: {"version": 2, "nodes": [...]}
    Json,
    /// One JSON object a line, without the document around them
    Jsonl,
    /// What Kafka's metadata shell prints
    Kafka,
}

/// What a node is, as JSON has it.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct NodeJson<'a> {
    /// Leads back to the node when given as ENTRY.
    pub(crate) path: &'a str,
    /// Of an object: what tables.json calls it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'static str>,
    /// Whether it has children.
    pub(crate) directory: bool,
    /// What is to be seen of it at a glance: decommissioned, fenced, ...
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) note: Option<String>,
    /// Of cat, and of leaves in tree: those of tables.json.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) fields: Option<Fields>,
    /// Of a directory in ls, without fields and children of their own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) children: Option<Vec<NodeJson<'a>>>,
}

impl<'a> NodeJson<'a> {
    pub(crate) fn new(tree: &Tree<'_>, node: &Node, path: &'a str) -> Self {
        Self {
            path,
            kind: node.object().map(|id| id.kind().name()),
            directory: node.is_directory(),
            note: note(tree, node).map(|(_, note)| note),
            fields: None,
            children: None,
        }
    }
}

/// Starts the output of nodes.
pub(super) fn node_writer(format: NodeFormat, out: &mut dyn Write) -> io::Result<RowWriter> {
    let format = if format == NodeFormat::Json { RowFormat::Json } else { RowFormat::Jsonl };
    RowWriter::begin(format, (&(), "nodes"), &[], out)
}

/// Reads the state at `path` and calls `show` at the root of its tree. `show` returns whether part of the request
/// failed.
pub(crate) fn with_tree(
    path: &Path,
    common: &GlobalArgs,
    show: impl FnOnce(WorkingDir<'_>) -> Result<bool, Failure>,
) -> CommandResult {
    let state = common.leak_on_exit(common.read(path)?);
    let failed = show(WorkingDir::root(Tree::new(&state, common.secrets())))?;
    Ok(Outcome { failed, ..Outcome::new(state.defects()) })
}

/// A tree and the working directory for relative paths.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WorkingDir<'a> {
    pub(crate) tree: Tree<'a>,
    /// A path as [`Tree::path`] writes it.
    pub(crate) path: &'a str,
}

impl<'a> WorkingDir<'a> {
    pub(crate) fn root(tree: Tree<'a>) -> Self {
        Self { tree, path: "/" }
    }

    /// Resolves a typed path against the working directory.
    pub(crate) fn absolute<'p>(&self, typed: &'p str) -> Cow<'p, str> {
        if typed.starts_with('/') {
            typed.into()
        } else {
            format!("{}/{typed}", self.path.trim_end_matches('/')).into()
        }
    }

    /// Resolves each argument, a path or object name, to its nodes. Arguments with no match are reported on stderr and
    /// set the returned flag.
    pub(crate) fn resolve<'p>(
        &self,
        arguments: &'p [String],
        console: &mut Console<'_>,
    ) -> (Vec<(&'p str, Vec<Node>)>, bool) {
        let mut missing = false;
        let mut found = Vec::new();
        for argument in arguments {
            let path = self.absolute(argument);
            let mut nodes = self.tree.find(&path);
            // A bare name is a topic, or else a partition.
            for query in [argument.parse(), format!("partition:{argument}").parse()].into_iter().flatten() {
                if !nodes.is_empty() {
                    break;
                }
                let paths = crate::model::selected_paths(&query, self.tree.state());
                nodes = paths.iter().flat_map(|path| self.tree.find(path)).collect();
            }
            if nodes.is_empty() {
                report_missing(&self.tree, &path, console.err);
                missing = true;
            } else {
                found.push((argument.as_str(), nodes));
            }
        }
        (found, missing)
    }
}

pub(crate) fn report_is_directory(path: &str, console: &mut Console<'_>) {
    let _ = writeln!(console.err, "kraftlens: {path}: is a directory");
    let _ = writeln!(console.err, "hint: `kraftlens ls` lists what is in it, `tree` shows all below it");
}

pub(crate) fn report_not_directory(path: &str, console: &mut Console<'_>) {
    let _ = writeln!(console.err, "kraftlens: {}: not a directory", Escaped(path));
}

/// Reports that a node is not in Kafka's tree.
pub(crate) fn report_no_kafka_text(path: &str, console: &mut Console<'_>) {
    let message = format!("{path} is not in Kafka's tree, so it cannot be printed in Kafka's format");
    print_error(&Error::new(ErrorKind::Usage(message), Location::default()), console.err);
}

/// Prints Kafka's text: verbatim to a file or pipe, and escaped line by line on a terminal.
pub(crate) fn write_kafka_text(text: &str, console: &mut Console<'_>) -> io::Result<()> {
    if !console.is_terminal {
        return writeln!(console.out, "{text}");
    }
    for line in text.split('\n') {
        writeln!(console.out, "{}", Escaped(line))?;
    }
    Ok(())
}

/// The note next to a name in a listing: anything that needs attention, or a description of an ignored file or a
/// problem.
pub(crate) fn note(tree: &Tree<'_>, node: &Node) -> Option<(Tone, String)> {
    // Skip plain directories, whose notes only count their contents.
    node.object()?;
    let note = tree.annotation(node);
    let tone = match note.status {
        Some(StatusMark::Error) => Tone::Error,
        Some(StatusMark::Warning | StatusMark::Decommissioned) => Tone::Warning,
        Some(StatusMark::Good) => return None,
        None if matches!(node, Node::Object(Id::IgnoredFile(_) | Id::Problem(_))) => Tone::Dim,
        None => return None,
    };
    Some((tone, note.text))
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    /// With --format jsonl each line is one of the nodes.
    #[derive(Serialize, schemars::JsonSchema)]
    struct Document {
        nodes: Vec<NodeJson<'static>>,
    }
    crate::cli::json_schemas::check_shared_schema::<Document>("nodes", "ls, cat, find, tree");
}
