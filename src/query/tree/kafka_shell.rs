//! Emulates the tree that kafka-metadata-shell 4.3.1 builds from one file: only `image` and `local`, with Kafka's names
//! and only the records that release can read.

use super::{Completions, Node, Pattern, Tree, is_known_mechanism, names};
use crate::base::text::java_cmp;
use crate::image::{DecodedRecord, METADATA_VERSION, Provenance, State};
use crate::kafka::levels::{self, Level};
use crate::kafka::releases::Release;
use crate::kafka::{codes, configs};
use crate::log::{Batch, Log};
use crate::model::Id;
use crate::record::{MetadataRecord, ParsedRecord};
use std::sync::Arc;

/// The emulated release: the newest with a published shell.
const RELEASE: Release = Release::new(4, 3);

#[derive(Clone, Copy, Debug)]
pub struct ShellTree<'a> {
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
    Unreachable,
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

/// Reads a file as the 4.3.1 shell does, skipping records it cannot read, config keys it drops and levels it does not
/// know. With `--schema` or `--assume-compatible`, every record that can be decoded counts as readable.
pub fn read_as_shell(log: Arc<Log>) -> State {
    match log.has_only_built_in_schemas() {
        true => State::read_filtered(log, |parsed| is_readable(parsed) && is_applied(&parsed.record)),
        false => State::read_filtered(log, |parsed| is_applied(&parsed.record)),
    }
}

/// Whether the release can read a record.
fn is_readable(parsed: &ParsedRecord<'_>) -> bool {
    let (api_key, version) = (parsed.frame.api_key, parsed.frame.version);
    let is_known = |first: &Level| levels::first_release_knowing(first.level).is_some_and(|release| release <= RELEASE);
    !levels::is_draft(api_key, version) && levels::first_to_write(api_key, version).is_none_or(is_known)
}

/// Whether a record that the release can read changes its image.
fn is_applied(record: &MetadataRecord<'_>) -> bool {
    match record {
        // Kafka: SupportedConfigChecker, in ConfigurationsDelta.replay.
        MetadataRecord::Config(r) => {
            let resource = codes::ConfigResourceType(r.resource_type);
            configs::survives_replay_in(RELEASE, resource, &r.name.to_str())
        }
        // Kafka: MetadataVersion.fromFeatureLevel rejects levels that the release does not define.
        MetadataRecord::FeatureLevel(r) if r.name == METADATA_VERSION => {
            r.feature_level >= levels::lowest_supported(RELEASE)
                && levels::first_release_knowing(r.feature_level).is_some_and(|first| first <= RELEASE)
        }
        _ => true,
    }
}

// Kafka: SnapshotFileReader delivers each batch as if it were committed to a log, and Batch.data counts only the
// readable records.
fn provenance(log: &Log) -> Provenance {
    let batch_provenance = |batch: Batch<'_>| {
        if batch.header().is_control() || !batch.is_applied() {
            return None;
        }
        let read = batch.records().flatten().filter(|record| match DecodedRecord::decode(log, record) {
            DecodedRecord::Typed(parsed) if log.has_only_built_in_schemas() => is_readable(&parsed),
            DecodedRecord::SuppliedOnly(_) => true,
            other => other.parsed().is_some(),
        });
        let last = i64::try_from(read.count()).ok()?.checked_sub(1).filter(|n| *n >= 0)?;
        Some(Provenance {
            offset: batch.header().base_offset.plus(last),
            epoch: batch.header().epoch,
            time: batch.header().max_timestamp,
        })
    };
    log.batches().rev().find_map(batch_provenance).unwrap_or(Provenance::EMPTY)
}

impl<'a> ShellTree<'a> {
    /// Wraps the tree of a state from [`read_as_shell`], or of any other state.
    pub fn new(tree: Tree<'a>) -> Self {
        let provenance = provenance(tree.state().image().log());
        Self { tree, provenance }
    }

    pub(crate) fn is_directory(&self, node: &ShellNode) -> bool {
        match node {
            ShellNode::Node(node) => node.is_directory(),
            ShellNode::CommitId | ShellNode::Unreachable => false,
        }
    }

    /// The children of a directory in Java string order. Names may be empty or duplicated.
    pub(crate) fn children(&self, node: &ShellNode) -> Vec<(String, ShellNode)> {
        let ShellNode::Node(node) = node else {
            return Vec::new();
        };
        let known = |name: &str, node| (name.to_owned(), ShellNode::Node(node));
        match node {
            Node::Root => vec![known("image", Node::Image), known("local", Node::Local)],
            Node::Local => vec![("commitId".to_owned(), ShellNode::CommitId), known("version", Node::Version)],
            Node::Quotas => {
                let quotas = self.tree.state().image().quotas();
                let mut list: Vec<_> = quotas
                    .iter()
                    .map(|(entity, _)| {
                        let plain = entity.without_defaults();
                        let node = if !plain.is_empty() && quotas.get(&plain).is_some() {
                            ShellNode::Node(Node::Entity(plain))
                        } else {
                            ShellNode::Unreachable
                        };
                        (names::kafka_entity(entity), node)
                    })
                    .collect();
                list.sort_by(|a, b| java_cmp(&a.0, &b.0));
                list
            }
            _ => {
                let children = self.tree.children(node).into_iter();
                children
                    .filter(|child| Self::is_visible(&child.node))
                    .map(|child| (child.name, ShellNode::Node(child.node)))
                    .collect()
            }
        }
    }

    fn is_visible(node: &Node) -> bool {
        !matches!(node, Node::Mechanism(mechanism) if !is_known_mechanism(*mechanism))
    }

    /// Looks up a child by name, including unlisted ones.
    pub(crate) fn child(&self, node: &ShellNode, name: &str) -> Option<ShellNode> {
        match node {
            ShellNode::Node(Node::Root | Node::Local | Node::Quotas) => {
                let mut listed = self.children(node).into_iter();
                listed
                    .find(|(listed, child)| listed == name && *child != ShellNode::Unreachable)
                    .map(|(_, child)| child)
            }
            ShellNode::Node(node) => {
                let child = self.tree.child(node, name)?;
                Self::is_visible(&child).then_some(ShellNode::Node(child))
            }
            ShellNode::CommitId | ShellNode::Unreachable => None,
        }
    }

    /// The children whose names start with `prefix`, as in [`Tree::complete`]. The flag marks directories.
    pub(crate) fn complete(&self, node: &ShellNode, prefix: &str, limit: usize) -> Completions<bool> {
        match node {
            ShellNode::Node(node @ (Node::TopicsBy(_) | Node::Topic(..))) => self.tree.complete(node, prefix, limit),
            node => {
                let mut completions = Completions::new(limit);
                for (name, child) in self.children(node) {
                    if child != ShellNode::Unreachable && name.starts_with(prefix) {
                        completions.add(&name, || self.is_directory(&child));
                    }
                }
                completions.sorted()
            }
        }
    }

    /// The text of a leaf, without its final newline.
    pub fn text(&self, node: &ShellNode) -> String {
        match node {
            ShellNode::Node(Node::Object(Id::Provenance)) => super::kafka_text::provenance_text(self.provenance),
            ShellNode::Node(Node::Version) => env!("CARGO_PKG_VERSION").to_owned(),
            ShellNode::Node(node) => self.tree.kafka_text(node).unwrap_or_default(),
            // Kafka: AppInfoParser reports this for a build without a commit id.
            ShellNode::CommitId => "unknown".to_owned(),
            ShellNode::Unreachable => String::new(),
        }
    }

    /// Resolves `path` against the working directory `from` and returns the matches in listing order. There is no
    /// quoting: the path is split only at slashes (`CommandUtils.splitPath`), and components without wildcards are
    /// literal (`GlobVisitor`).
    pub fn find(&self, from: &[String], path: &str) -> Vec<ShellEntry> {
        let mut found = vec![ShellEntry { path: Vec::new(), node: ShellNode::Node(Node::Root) }];
        for component in components(from, path) {
            let pattern = Pattern::new(&component);
            let mut next = Vec::new();
            for entry in &found {
                let child_entry = |name: String, node: ShellNode| ShellEntry {
                    path: entry.path.iter().cloned().chain([name]).collect(),
                    node,
                };
                match &pattern {
                    None => next
                        .extend(self.child(&entry.node, &component).map(|node| child_entry(component.clone(), node))),
                    Some(pattern) => next.extend(
                        self.children(&entry.node)
                            .into_iter()
                            .filter(|(name, node)| *node != ShellNode::Unreachable && pattern.matches(name))
                            .map(|(name, node)| child_entry(name, node)),
                    ),
                }
            }
            found = next;
        }
        found
    }
}

/// Splits a path, resolving `.` and `..` before any lookup (`CommandUtils.stripDotPathComponents`).
fn components(from: &[String], path: &str) -> Vec<String> {
    let mut components = if path.starts_with('/') { Vec::new() } else { from.to_vec() };
    for component in path.split('/') {
        match component {
            "" | "." => {}
            ".." => {
                components.pop();
            }
            name => components.push(name.to_owned()),
        }
    }
    components
}
