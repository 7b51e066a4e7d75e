//! Code shared by `ls`, `cat`, `find` and `tree`: ENTRY arguments, formats, and nodes as JSON.

use super::suggest::{object_in_path, report_missing};
use crate::answers::tree::Shortfall;
use crate::cli::args::at_flag::AtArg;
use crate::cli::exit_status::Failure;
use crate::cli::output::console::{Console, Tone};
use crate::history::{ObjectName, Presence, ResolvedName};
use crate::model::{Fields, Id, Kind, Selector, UnknownPast};
use crate::query::tree::{Annotation, Node, StatusMark, Tree, push_component};
use crate::render::formats::caveats::{Caveats, Envelope, EnvelopeTail};
use crate::render::formats::rows::{RowFormat, RowWriter};
use crate::render::subject::find_named_nodes;
use serde::Serialize;
use std::borrow::Cow;
use std::io::{self, Write};
use std::path::PathBuf;

const PROBLEMS_NOTE: &str = "/problems lists only what is wrong with the metadata files. For the \
    problems of the cluster, run `kraftlens audit PATH`";

#[derive(Debug, clap::Args)]
pub(crate) struct EntryArgs {
    /// Directory, file or archive to read, or - for stdin
    pub(super) path: PathBuf,

    /// A path (/image/topics) or an object (topic:orders) [default: /]
    #[arg(value_name = "ENTRY")]
    pub(super) nodes: Vec<String>,

    #[command(flatten)]
    pub(crate) at: AtArg,
}

/// The arguments of `ls` and `find`.
#[derive(Debug, clap::Args)]
pub(crate) struct ListingArgs {
    #[command(flatten)]
    pub(super) entries: EntryArgs,

    /// Output format
    #[arg(short = 'o', long, value_enum, default_value_t = RowFormat::Text)]
    pub(super) format: RowFormat,
}

pub(crate) type TreeResult = Result<Shortfall, Failure>;

/// An entry of the tree.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct TreeEntryJson<'a> {
    /// Can be passed as ENTRY.
    pub(crate) path: &'a str,
    /// The kind of object, as in tables.json.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kind: Option<&'static str>,
    /// Whether it has children.
    pub(crate) directory: bool,
    /// A remark such as decommissioned or fenced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) note: Option<String>,
    /// In cat, and for leaves in tree: the fields in tables.json.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) fields: Option<Fields>,
    /// Before the oldest snapshot: the fields that are null because they are unknown.
    #[serde(rename = "unknownFields", skip_serializing_if = "Option::is_none")]
    pub(crate) unknown_fields: Option<Vec<String>>,
    /// In ls: the children of a directory, without their fields and children.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) children: Option<Vec<TreeEntryJson<'a>>>,
}

impl<'a> TreeEntryJson<'a> {
    pub(crate) fn new(tree: &Tree<'_>, node: &Node, path: &'a str) -> Self {
        Self {
            path,
            kind: node.object_id().map(|id| id.kind().name()),
            directory: node.is_directory(),
            note: listing_note(tree, node).map(|(_, note)| note.text),
            fields: None,
            unknown_fields: None,
            children: None,
        }
    }

    pub(super) fn with_fields(self, fields: Fields) -> Self {
        let unknown = fields.iter().filter(|field| field.value.is_unknown());
        let names: Vec<String> = unknown.map(|field| field.name.to_string()).collect();
        let unknown_fields = if names.is_empty() { None } else { Some(names) };
        Self { fields: Some(fields), unknown_fields, ..self }
    }
}

/// Starts the output of [`TreeEntryJson`] rows.
pub(super) fn begin_tree_entry_rows(
    format: RowFormat,
    cwd: &WorkingDir<'_>,
    shortfall: Shortfall,
    out: &mut dyn Write,
) -> io::Result<RowWriter> {
    let others = &[cwd.caveats.others.to_vec(), shortfall.caveats()].concat();
    let envelope = Envelope::new(cwd.tree.state(), Caveats { others, ..cwd.caveats });
    RowWriter::begin(format, (&envelope.head(), "entries"), "path,kind,directory,note", out)
}

pub(super) fn end_tree_entry_rows(
    rows: RowWriter,
    tree: &Tree<'_>,
    out: &mut dyn Write,
) -> io::Result<()> {
    rows.end(&EnvelopeTail::new(tree.state()), out)
}

/// Visits a node and all below it with their paths, parents first. Paths are built on the way down:
/// asking the tree for each would cost a search among its siblings.
pub(super) fn walk(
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

/// A tree and the working directory for relative paths.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WorkingDir<'a> {
    pub(crate) tree: Tree<'a>,
    /// A path as [`Tree::path`] writes it.
    pub(crate) path: &'a str,
    /// What could make the tree wrong.
    pub(crate) caveats: Caveats<'a>,
}

impl<'a> WorkingDir<'a> {
    pub(crate) fn new(tree: Tree<'a>, path: &'a str) -> Self {
        Self { tree, path, caveats: Caveats::default() }
    }

    /// Resolves a typed path against the working directory.
    pub(crate) fn absolute_path<'p>(&self, typed: &'p str) -> Cow<'p, str> {
        if typed.starts_with('/') {
            typed.into()
        } else {
            format!("{}/{typed}", self.path.trim_end_matches('/')).into()
        }
    }

    /// The nodes that the arguments name by path or as objects, or else those of `default`. An
    /// argument without a match is reported on stderr.
    pub(crate) fn find_or_report_missing(
        &self,
        arguments: &[String],
        default: &str,
        console: &mut Console<'_>,
    ) -> (Vec<Node>, Shortfall) {
        let mut arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        if arguments.is_empty() {
            arguments.push(default);
        }

        let mut found = Vec::new();
        let mut shortfall = Shortfall::default();
        for argument in arguments {
            let lookup = self.look_up(argument);
            shortfall.has_failed |= self.report_if_missing(argument, &lookup, console);
            shortfall.depends_on(self.doubt_about_matches(argument, &lookup));
            // An empty listing must not pass for a healthy cluster.
            if lookup.nodes == [Node::Objects(Kind::Problem)] {
                let _ = console.note(PROBLEMS_NOTE);
            }
            found.extend(lookup.nodes);
        }
        (found, shortfall)
    }

    /// The nodes that the arguments name, or else the working directory.
    pub(super) fn find_all(&self, arguments: &[String]) -> Vec<Node> {
        if arguments.is_empty() {
            return self.tree.find(self.path);
        }
        arguments.iter().flat_map(|argument| self.look_up(argument).nodes).collect()
    }

    /// Takes an argument as a path, or else as the name of an object.
    pub(super) fn look_up(&self, argument: &str) -> Lookup {
        let path = self.absolute_path(argument);
        let mut nodes = self.tree.find(&path);
        let is_path = !nodes.is_empty();
        if !is_path {
            nodes = find_named_nodes(&self.tree, argument);
        }
        if !nodes.is_empty() {
            return Lookup { nodes, is_path, missing_object: None };
        }

        let image = self.tree.state().image();
        let is_object = |name: &ObjectName| match name.selector {
            Selector::Path(_) | Selector::Kind(_) => false,
            _ => !name.is_bare_word() || (self.path == "/" && !argument.contains('/')),
        };
        let missing_object = match argument.parse().ok().filter(is_object) {
            Some(name) => Some(name.resolve(image)),
            // A misspelled path gets a path as its suggestion.
            None => object_in_path(&path).map(|name| name.resolve(image)).filter(|resolved| {
                matches!(resolved.presence, Presence::Removed(_) | Presence::CreatedLater(_))
            }),
        };
        Lookup { nodes, is_path, missing_object }
    }

    /// Set if an argument may have matched other nodes than those that were found.
    pub(super) fn doubt_about_matches(
        &self,
        argument: &str,
        lookup: &Lookup,
    ) -> Option<UnknownPast> {
        let unknowns = self.tree.state().image().unknowns()?;
        if lookup.is_path || (lookup.nodes.is_empty() && lookup.missing_object.is_none()) {
            let (parent, _) = self.tree.first_missing_component(&self.absolute_path(argument))?;
            return self.tree.doubt_about_paths_below(&parent);
        }

        let selector = argument.parse::<ObjectName>().ok()?.selector;
        let names_one_object = matches!(selector, Selector::Named(..) | Selector::Partition(..))
            && selector.names_specific_objects();
        if names_one_object && !lookup.nodes.is_empty() {
            return None;
        }
        let mut kinds = Kind::ALL.into_iter().filter(|kind| selector.can_match(*kind));
        kinds
            .any(|kind| unknowns.may_hide(kind) || unknowns.ids(kind).next().is_some())
            .then_some(UnknownPast::Entries)
    }

    /// Reports an argument without a match on stderr. Returns whether the command has failed.
    pub(super) fn report_if_missing(
        &self,
        argument: &str,
        lookup: &Lookup,
        console: &mut Console<'_>,
    ) -> bool {
        if !lookup.nodes.is_empty() {
            return false;
        }

        let path = self.absolute_path(argument);
        report_missing(&self.tree, &path, lookup.missing_object.as_ref(), console.err);
        // The status of a damaged state says "unknown", and this one "no such object".
        !self.tree.state().has_unaccepted_damage()
    }
}

/// What an ENTRY names.
pub(super) struct Lookup {
    pub(super) nodes: Vec<Node>,
    /// Whether they were found by their path, rather than as objects.
    pub(super) is_path: bool,
    /// If there are no nodes: what the files know of the object, unless the entry is just a path.
    pub(super) missing_object: Option<ResolvedName>,
}

/// The note next to a name in a listing: anything that needs attention, or a description of an
/// ignored file or a problem.
pub(crate) fn listing_note(tree: &Tree<'_>, node: &Node) -> Option<(Tone, Annotation)> {
    // Skip plain directories, whose notes only count their contents.
    node.object_id()?;
    let note = tree.annotation(node);
    let tone = match note.status {
        Some(StatusMark::Error) => Tone::Error,
        Some(StatusMark::Warning | StatusMark::Decommissioned) => Tone::Warning,
        None if matches!(node, Node::Object(Id::IgnoredFile(_) | Id::Problem(_))) => Tone::Dim,
        None if note.is_unknown => Tone::Dim,
        Some(StatusMark::Good) | None => return None,
    };
    Some((tone, note))
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    /// With --format jsonl each line is one of the entries.
    #[derive(Serialize, schemars::JsonSchema)]
    struct Document {
        #[serde(flatten)]
        envelope: Envelope<'static>,
        entries: Vec<TreeEntryJson<'static>>,
    }
    crate::cli::json_schemas::check_shared_schema::<Document>("tree", "ls, cat, find, tree");
}
