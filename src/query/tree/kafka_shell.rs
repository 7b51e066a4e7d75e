//! Emulates the tree that kafka-metadata-shell 4.3.1 builds from one file: only `image` and
//! `local`, with Kafka's names and only the records that release can read.

use super::kafka_lines::is_known_to_kafka;
use super::{Completions, GlobPattern, Node, Tree};
use crate::image::{DecodedRecord, METADATA_VERSION, Provenance, State};
use crate::kafka::levels::{self, Level};
use crate::kafka::releases::Release;
use crate::kafka::{codes, configs};
use crate::log::{Batch, Log};
use crate::model::Id;
use crate::record::{MetadataRecord, ParsedRecord};
use std::sync::Arc;

/// The emulated release: the newest with a published shell.
const EMULATED_RELEASE: Release = Release::new(4, 3);

/// The tree as kafka-metadata-shell shows it.
#[derive(Clone, Copy, Debug)]
pub struct KafkaShellTree<'a> {
    tree: Tree<'a>,
    provenance: Provenance,
}

/// A node in the shell's tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShellNode {
    /// A node that also exists in our tree.
    Node(Node),
    /// `/local/commitId`.
    CommitId,
    /// A name that Kafka lists but cannot resolve. Its shell fails on some of these.
    Unresolvable,
}

/// A node and the components that led to it, as they were typed or listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShellEntry {
    pub path: Vec<String>,
    pub node: ShellNode,
}

impl ShellEntry {
    /// The last component; `/` for the root.
    pub(crate) fn name(&self) -> &str {
        self.path.last().map_or("/", String::as_str)
    }
}

/// Reads a file as the 4.3.1 shell does, skipping records it cannot read, config keys it drops and
/// levels it does not know. With `--schema` or `--assume-compatible`, every record that can be
/// decoded counts as readable.
pub fn read_as_kafka_shell(log: Arc<Log>) -> State {
    if !log.uses_only_builtin_schemas() {
        State::read_filtered(log, |parsed| is_applied_by_shell(&parsed.record))
    } else {
        State::read_filtered(log, |parsed| {
            is_readable_by_shell(parsed) && is_applied_by_shell(&parsed.record)
        })
    }
}

/// Whether the release can read a record.
fn is_readable_by_shell(parsed: &ParsedRecord<'_>) -> bool {
    let api_key = parsed.frame.api_key;
    let version = parsed.frame.version;
    let is_known = |first: &Level| {
        levels::first_release_knowing(first.level)
            .is_some_and(|release| release <= EMULATED_RELEASE)
    };
    !levels::is_draft_record(api_key, version)
        && levels::first_level_writing(api_key, version).is_none_or(is_known)
}

/// Whether a record that the release can read changes its image.
fn is_applied_by_shell(record: &MetadataRecord<'_>) -> bool {
    match record {
        // Kafka: SupportedConfigChecker, in ConfigurationsDelta.replay.
        MetadataRecord::Config(r) => {
            let resource = codes::ConfigResourceType(r.resource_type);
            configs::survives_kafka_replay_in(EMULATED_RELEASE, resource, &r.name.to_str())
        }
        // Kafka: MetadataVersion.fromFeatureLevel rejects levels that the release does not define.
        MetadataRecord::FeatureLevel(r) if r.name == METADATA_VERSION => {
            r.feature_level >= levels::lowest_supported_level(EMULATED_RELEASE)
                && levels::first_release_knowing(r.feature_level)
                    .is_some_and(|first| first <= EMULATED_RELEASE)
        }
        _ => true,
    }
}

// Kafka: SnapshotFileReader delivers each batch as if it were committed to a log, and Batch.data
// counts only the readable records.
fn shell_provenance(log: &Log) -> Provenance {
    let batch_provenance = |batch: Batch<'_>| {
        if batch.header.is_control() || !batch.is_applied() {
            return None;
        }
        let read =
            batch.records().flatten().filter(|record| match DecodedRecord::decode(log, record) {
                DecodedRecord::Builtin(parsed) if log.uses_only_builtin_schemas() => {
                    is_readable_by_shell(&parsed)
                }
                DecodedRecord::CustomSchemaNewType(_) => true,
                other => other.parsed().is_some(),
            });
        let last = i64::try_from(read.count()).ok()?.checked_sub(1).filter(|n| *n >= 0)?;
        Some(Provenance::in_batch(&batch, batch.header.base_offset.plus(last)))
    };
    log.batches().rev().find_map(batch_provenance).unwrap_or(Provenance::EMPTY)
}

impl<'a> KafkaShellTree<'a> {
    /// Wraps the tree of a state from [`read_as_kafka_shell`], or of any other state.
    pub fn new(tree: Tree<'a>) -> Self {
        Self { tree, provenance: shell_provenance(tree.state().image().log()) }
    }

    pub(crate) fn state(&self) -> &'a State {
        self.tree.state()
    }

    pub(crate) fn is_directory(&self, node: &ShellNode) -> bool {
        matches!(node, ShellNode::Node(node) if node.is_directory())
    }

    /// The children of a directory in Java string order. Names may be empty or duplicated.
    pub(crate) fn children(&self, node: &ShellNode) -> Vec<(String, ShellNode)> {
        let ShellNode::Node(node) = node else { return Vec::new() };
        let known = |name: &str, node| (name.to_owned(), ShellNode::Node(node));
        match node {
            Node::Root => vec![known("image", Node::Image), known("local", Node::Local)],
            Node::Local => vec![
                ("commitId".to_owned(), ShellNode::CommitId),
                known("version", Node::ProgramVersion),
            ],
            _ => {
                let children = self.tree.children_listed_by_kafka(node).into_iter();
                children
                    .map(|(name, child)| {
                        (name, child.map_or(ShellNode::Unresolvable, ShellNode::Node))
                    })
                    .collect()
            }
        }
    }

    fn reachable_children(
        &self,
        node: &ShellNode,
    ) -> impl Iterator<Item = (String, ShellNode)> + use<> {
        self.children(node).into_iter().filter(|(_, child)| *child != ShellNode::Unresolvable)
    }

    /// Looks up a child by name, including unlisted ones.
    pub(crate) fn child(&self, node: &ShellNode, name: &str) -> Option<ShellNode> {
        match node {
            ShellNode::Node(Node::Root | Node::Local | Node::Quotas) => self
                .reachable_children(node)
                .find(|(listed, _)| listed == name)
                .map(|(_, child)| child),
            ShellNode::Node(node) => {
                self.tree.child(node, name).filter(is_known_to_kafka).map(ShellNode::Node)
            }
            ShellNode::CommitId | ShellNode::Unresolvable => None,
        }
    }

    /// The children whose names start with `prefix`, as in [`Tree::complete`].
    pub(crate) fn complete(&self, node: &ShellNode, prefix: &str, limit: usize) -> Completions {
        if let ShellNode::Node(node @ (Node::TopicsBy(_) | Node::Topic(..))) = node {
            return self.tree.complete(node, prefix, limit);
        }
        let children =
            self.reachable_children(node).map(|(name, child)| (name, self.is_directory(&child)));
        Completions::collect(children, prefix, limit)
    }

    /// The text of a leaf, without its final newline.
    pub fn text(&self, node: &ShellNode) -> String {
        match node {
            ShellNode::Node(Node::Object(Id::Provenance)) => {
                super::kafka_text::provenance_text(self.provenance)
            }
            ShellNode::Node(Node::ProgramVersion) => env!("CARGO_PKG_VERSION").to_owned(),
            ShellNode::Node(node) => self.tree.metadata_shell_text(node).unwrap_or_default(),
            // Kafka: AppInfoParser reports this for a build without a commit id.
            ShellNode::CommitId => "unknown".to_owned(),
            ShellNode::Unresolvable => String::new(),
        }
    }

    /// Resolves `path` against the working directory `cwd` and returns the matches in listing
    /// order. There is no quoting: the path is split only at slashes (`CommandUtils.splitPath`),
    /// and components without wildcards are literal (`GlobVisitor`).
    pub fn find(&self, cwd: &[String], path: &str) -> Vec<ShellEntry> {
        let mut found = vec![ShellEntry { path: Vec::new(), node: ShellNode::Node(Node::Root) }];
        for component in resolve_path(cwd, path) {
            let pattern = GlobPattern::new(&component);
            let matching_children = |entry: &ShellEntry| {
                let children: Vec<_> = match &pattern {
                    Some(glob) => self
                        .reachable_children(&entry.node)
                        .filter(|(name, _)| glob.matches(name))
                        .collect(),
                    None => Vec::from_iter(
                        self.child(&entry.node, &component).map(|node| (component.clone(), node)),
                    ),
                };
                let entries = children.into_iter().map(|(name, node)| ShellEntry {
                    path: [&entry.path[..], &[name]].concat(),
                    node,
                });
                entries.collect::<Vec<_>>()
            };
            found = found.iter().flat_map(matching_children).collect();
        }
        found
    }
}

/// Splits a path, resolving `.` and `..` before any lookup (`CommandUtils.stripDotPathComponents`).
fn resolve_path(cwd: &[String], path: &str) -> Vec<String> {
    let mut components = if path.starts_with('/') { Vec::new() } else { cwd.to_vec() };
    for component in path.split('/') {
        match component {
            "" | "." => {}
            ".." => _ = components.pop(),
            name => components.push(name.to_owned()),
        }
    }
    components
}
