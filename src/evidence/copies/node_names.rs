//! What the nodes of a cluster are called in messages.

use crate::base::ids::NodeId;
use crate::base::text::{capitalize, join_all_with_noun, join_and, join_with_noun};
use crate::evidence::{Cluster, NodeIndex};
use std::path::Path;

impl Cluster {
    /// Whether some of its files are in an archive or a bundle, whether packed or unpacked.
    pub(crate) fn has_archive_or_bundle(&self) -> bool {
        let has_archive = self.nodes.iter().any(|node| node.log.storage().archive().is_some());
        let has_bundle = self.nodes.iter().any(|node| node.bundled_at.is_some());
        // Only these give away a bundle whose manifest was deleted.
        let has_summaries = self.log_dirs().any(|disk| disk.has_only_summaries);

        has_archive || has_bundle || has_summaries
    }

    /// A path for an instruction. One in an archive or a bundle exists on no node, so it is cut to
    /// begin with the name of its log directory.
    pub(crate) fn path_on_node<'a>(&self, path: &'a Path) -> &'a Path {
        if !self.has_archive_or_bundle() {
            return path;
        }
        let disk = self.log_dirs().find(|disk| path.starts_with(&disk.path));
        let outside = disk.and_then(|disk| disk.path.parent());
        outside.and_then(|outside| path.strip_prefix(outside).ok()).unwrap_or(path)
    }

    /// A node's path, without the directories that all nodes have in common.
    pub(crate) fn path_label(&self, node: NodeIndex) -> String {
        strip_common_prefix(self.nodes[node].path(), self.nodes.iter().map(|node| node.path()))
    }

    /// A label for a sentence, in which a bare `data` would pass for a word.
    fn label_in_sentence(&self, node: NodeIndex) -> String {
        let label = self.path_label(node);
        if capitalize(&label) == label { label } else { label + "/" }
    }

    /// `node 1`, or the label if the id is unknown or several copies have it.
    pub(crate) fn node_name(&self, node: NodeIndex) -> String {
        self.node_names(&[node])
    }

    /// The IDs of these copies. One whose ID is unknown is left out.
    pub(crate) fn node_ids(&self, nodes: &[NodeIndex]) -> Vec<NodeId> {
        nodes.iter().filter_map(|&node| self.nodes[node].id()).collect()
    }

    /// `nodes 1 and 2`, or their labels if an id is unknown or several copies have it.
    pub(crate) fn node_names(&self, nodes: &[NodeIndex]) -> String {
        self.names_with_noun("node", nodes)
    }

    /// Like [`Self::node_names`], for voters: `controllers 1 and 2`.
    pub(crate) fn controller_names(&self, nodes: &[NodeIndex]) -> String {
        self.names_with_noun("controller", nodes)
    }

    /// Like [`Self::node_names`], for instructions: each node is spelled out.
    pub(crate) fn all_node_names(&self, nodes: &[NodeIndex]) -> String {
        match self.sorted_unique_ids(nodes) {
            Some(ids) => join_all_with_noun("node", &ids),
            None if self.nodes.len() == 1 => "this node".to_owned(),
            None => join_and(nodes.iter().map(|&node| self.label_in_sentence(node))),
        }
    }

    /// Whether a node has an ID that no other copy has.
    pub(crate) fn has_unique_id(&self, node: NodeIndex) -> bool {
        self.sorted_unique_ids(&[node]).is_some()
    }

    /// `None` if one of the nodes has no ID, or shares it with another copy.
    pub(crate) fn sorted_unique_ids(&self, nodes: &[NodeIndex]) -> Option<Vec<i32>> {
        let unique_id = |&node: &NodeIndex| {
            let id = self.nodes[node].id()?;
            let copies = self.nodes.iter().filter(|other| other.id() == Some(id));
            (copies.count() == 1).then_some(id.0)
        };
        let mut ids = nodes.iter().map(unique_id).collect::<Option<Vec<_>>>()?;
        ids.sort_unstable();
        Some(ids)
    }

    fn names_with_noun(&self, noun: &str, nodes: &[NodeIndex]) -> String {
        match self.sorted_unique_ids(nodes) {
            Some(ids) => join_with_noun(noun, &ids),
            None if self.nodes.len() == 1 => "this node".to_owned(),
            None => join_and(nodes.iter().map(|&node| self.label_in_sentence(node))),
        }
    }
}

/// `path` without the leading directories that it shares with all of `others`, or in full if
/// nothing would be left.
pub(crate) fn strip_common_prefix<'a>(
    path: &Path,
    others: impl Iterator<Item = &'a Path>,
) -> String {
    let shared = |other: &Path| path.iter().zip(other).take_while(|(a, b)| a == b).count();
    let rest: std::path::PathBuf =
        path.iter().skip(others.map(shared).min().unwrap_or(0)).collect();
    if rest == Path::new("") { path } else { &rest }.to_string_lossy().into_owned()
}
