//! Emulates the tree that kafka-metadata-shell 4.3.1 builds from one file: only `image` and `local`, with Kafka's names
//! and only the records that release can read.

use super::{Matching, Node, Pattern, Tree, is_known_mechanism, names};
use crate::image::{DecodedRecord, METADATA_VERSION, Provenance, State};
use crate::kafka::levels::{self, Level};
use crate::kafka::releases::Release;
use crate::kafka::{codes, configs};
use crate::log::{Batch, Log};
use crate::model::Id;
use crate::record::{MetadataRecord, Reading};
use crate::text::java_cmp;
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
pub struct ShellPlace {
    pub path: Vec<String>,
    pub node: ShellNode,
}

impl ShellPlace {
    /// The last component; `/` for the root.
    pub fn name(&self) -> &str {
        self.path.last().map_or("/", String::as_str)
    }
}

/// Reads a file as the 4.3.1 shell does, skipping records it cannot read, config keys it drops and levels it does not
/// know. With `--schema` or `--assume-compatible`, every record that can be decoded counts as readable.
pub fn read_as_shell(log: Arc<Log>) -> State {
    match log.has_only_built_in_schemas() {
        true => State::read_taking(log, |reading| is_read(reading) && applies(&reading.record)),
        false => State::read_taking(log, |reading| applies(&reading.record)),
    }
}

/// Whether the release can read a record.
fn is_read(reading: &Reading<'_>) -> bool {
    let (api_key, version) = (reading.frame.api_key, reading.frame.version);
    let is_known = |first: &Level| levels::first_known(first.level).is_some_and(|release| release <= RELEASE);
    !levels::is_draft(api_key, version) && levels::first_to_write(api_key, version).is_none_or(is_known)
}

/// Whether a record that the release can read changes its image.
fn applies(record: &MetadataRecord<'_>) -> bool {
    match record {
        // Kafka: SupportedConfigChecker, in ConfigurationsDelta.replay.
        MetadataRecord::Config(r) => {
            let resource = codes::ConfigResourceType(r.resource_type);
            configs::kept_on_replay_of(RELEASE, resource, &r.name.to_str())
        }
        // Kafka: MetadataVersion.fromFeatureLevel rejects levels that the release does not define.
        MetadataRecord::FeatureLevel(r) if r.name == METADATA_VERSION => {
            r.feature_level >= levels::lowest(RELEASE)
                && levels::first_known(r.feature_level).is_some_and(|first| first <= RELEASE)
        }
        _ => true,
    }
}

// Kafka: SnapshotFileReader delivers each batch as if it were committed to a log, and Batch.data counts only the
// readable records.
fn provenance(log: &Log) -> Provenance {
    let of_batch = |batch: Batch<'_>| {
        if batch.header().is_control() || !batch.is_applied() {
            return None;
        }
        let read = batch.records().flatten().filter(|record| match DecodedRecord::of(log, record) {
            DecodedRecord::Typed(reading) if log.has_only_built_in_schemas() => is_read(&reading),
            DecodedRecord::Named(_) => true,
            other => other.reading().is_some(),
        });
        let last = i64::try_from(read.count()).ok()?.checked_sub(1).filter(|n| *n >= 0)?;
        Some(Provenance {
            offset: batch.header().base_offset.plus(last),
            epoch: batch.header().epoch,
            time: batch.header().max_timestamp,
        })
    };
    log.batches().rev().find_map(of_batch).unwrap_or(Provenance::EMPTY)
}

impl<'a> ShellTree<'a> {
    /// Wraps the tree of a state from [`read_as_shell`], or of any other state.
    pub fn new(tree: Tree<'a>) -> Self {
        let provenance = provenance(tree.state().image().log());
        Self { tree, provenance }
    }

    pub fn is_directory(&self, node: &ShellNode) -> bool {
        match node {
            ShellNode::Node(node) => node.is_directory(),
            ShellNode::CommitId | ShellNode::Unreachable => false,
        }
    }

    /// The children of a directory in Java string order. Names may be empty or duplicated.
    pub fn children(&self, node: &ShellNode) -> Vec<(String, ShellNode)> {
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
                    .filter(|child| Self::has(&child.node))
                    .map(|child| (child.name, ShellNode::Node(child.node)))
                    .collect()
            }
        }
    }

    fn has(node: &Node) -> bool {
        !matches!(node, Node::Mechanism(mechanism) if !is_known_mechanism(*mechanism))
    }

    /// Looks up a child by name, including unlisted ones.
    pub fn child(&self, node: &ShellNode, name: &str) -> Option<ShellNode> {
        match node {
            ShellNode::Node(Node::Root | Node::Local | Node::Quotas) => {
                let mut listed = self.children(node).into_iter();
                listed
                    .find(|(listed, child)| listed == name && *child != ShellNode::Unreachable)
                    .map(|(_, child)| child)
            }
            ShellNode::Node(node) => {
                let child = self.tree.child(node, name)?;
                Self::has(&child).then_some(ShellNode::Node(child))
            }
            ShellNode::CommitId | ShellNode::Unreachable => None,
        }
    }

    /// The children whose names start with `prefix`, as in [`Tree::matching`]. The flag marks directories.
    pub fn matching(&self, node: &ShellNode, prefix: &str, most: usize) -> Matching<bool> {
        match node {
            ShellNode::Node(node @ (Node::TopicsBy(_) | Node::Topic(..))) => self.tree.matching(node, prefix, most),
            node => {
                let mut matching = Matching::new(most);
                for (name, child) in self.children(node) {
                    if child != ShellNode::Unreachable && name.starts_with(prefix) {
                        matching.take(&name, || self.is_directory(&child));
                    }
                }
                matching.sorted()
            }
        }
    }

    /// The text of a leaf, without its final newline.
    pub fn text(&self, node: &ShellNode) -> String {
        match node {
            ShellNode::Node(Node::Object(Id::Provenance)) => super::kafka::provenance(self.provenance),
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
    pub fn find(&self, from: &[String], path: &str) -> Vec<ShellPlace> {
        let mut found = vec![ShellPlace { path: Vec::new(), node: ShellNode::Node(Node::Root) }];
        for component in components(from, path) {
            let pattern = Pattern::new(&component);
            let mut next = Vec::new();
            for place in &found {
                let below = |name: String, node: ShellNode| ShellPlace {
                    path: place.path.iter().cloned().chain([name]).collect(),
                    node,
                };
                match &pattern {
                    None => next.extend(self.child(&place.node, &component).map(|node| below(component.clone(), node))),
                    Some(pattern) => next.extend(
                        self.children(&place.node)
                            .into_iter()
                            .filter(|(name, node)| *node != ShellNode::Unreachable && pattern.matches(name))
                            .map(|(name, node)| below(name, node)),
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
