//! The nodes of one cluster: which of their logs agree, which is the one to keep, and who votes.

mod best_copy;
pub(super) mod choices;
mod commit_point;
pub(super) mod copy_identity;
mod current_copy;
mod joined_history;
pub(super) mod new_voter_list;
pub(super) mod node_names;
pub(super) mod opener;
pub(super) mod placement;
pub(super) mod profile;
pub(super) mod restored_copy;
mod turns;

use super::log_dirs::LogDir;
use super::node::{Node, NodeIndex, normalize_cluster_id};
use crate::base::error::{Location, PermissionDenied};
use crate::base::ids::{NodeId, Offset, Timestamp, Uuid};
use crate::evidence::divergence::damaged_header::find_damaged_header;
use crate::evidence::divergence::fork::{Fork, find_fork};
use crate::log::{Break, ServerProperties};
use itertools::Itertools;
use rayon::prelude::*;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

/// The nodes of one cluster that are here. A single copy is a cluster with one node.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// Never empty. Sorted by node id and path.
    pub nodes: Vec<Arc<Node>>,
    /// The nodes, grouped by the records that they have. The history with the newest log comes
    /// first.
    pub lineages: Vec<LogLineage>,
    /// One for each pair of histories.
    pub forks: Vec<Fork>,
    /// Pairs of nodes with no offset in common, so that a shared history is assumed and not proven.
    pub non_overlapping_pairs: Vec<(NodeIndex, NodeIndex)>,
    /// Batches whose offset or epoch is damaged, as another copy shows. The CRC covers neither.
    pub damaged_headers: BTreeMap<NodeIndex, Location>,
    /// The copy to keep: the newest intact one of the history that has the best claim.
    pub best_node_index: NodeIndex,
    /// Bundles of nodes that have registered or won an election since. They do not show what a
    /// start would do.
    pub outdated_bundles: Vec<NodeIndex>,
    /// Copies whose node's `server.properties` names another one, or may name an empty or restored
    /// one.
    pub(crate) unused_copies: Vec<NodeIndex>,
    /// The copies to judge, of nodes that have several with an equal claim.
    pub(crate) preferred_copies: Vec<NodeIndex>,
    /// How many older copies of a series were given too, and are not among the nodes.
    pub superseded_copy_count: usize,
    /// The `server.properties` that were given or found for nodes whose directories are not here.
    pub other_configs: Vec<ServerProperties>,
    /// What its nodes have described of their static configs. No node starts with these.
    pub(in crate::evidence) described_configs: Vec<ServerProperties>,
    /// Files or sections that were found, and contradict each other or the metadata. None is used.
    pub(crate) rival_configs: Vec<ServerProperties>,
    /// Those that were found and not used, although one of its nodes may run with them.
    pub(crate) ignored_configs: Vec<ServerProperties>,
    /// Each `meta.properties` that was ignored because it lies beside the folders of nodes.
    pub(crate) loose_meta_properties: Vec<PathBuf>,
    /// Those of the superseded copies that have a node ID, newest first.
    pub(crate) superseded_copies: Vec<SupersededCopy>,
    /// What this user may not read of it.
    pub denied_paths: BTreeMap<PathBuf, PermissionDenied>,
    /// Whether a path that was given with it could not be read. That may be one of its nodes.
    pub(crate) has_unreadable_input: bool,
    /// Whether an archive in a log directory was not read. The nodes are judged without it.
    pub(crate) has_unread_archive: bool,
    /// The archives in the log directories of running nodes.
    pub(crate) unopened_archives: Vec<PathBuf>,
    /// The nodes of other clusters that the `server.properties` of its nodes list as voters, each
    /// with its path.
    pub(crate) foreign_voters: BTreeMap<NodeId, PathBuf>,
}

/// An older copy in a series.
#[derive(Clone, Debug)]
pub(crate) struct SupersededCopy {
    pub id: NodeId,
    pub last_record: Timestamp,
    pub path: PathBuf,
}

/// Nodes whose logs differ only in length.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct LogLineage {
    /// Indexes of nodes, the newest log first.
    #[serde(rename = "copies")]
    pub nodes: Vec<NodeIndex>,
    /// Offsets below this one are known to be committed.
    pub committed_below: Offset,
    /// How that is known; null if no offset is.
    pub commit_proof: Option<CommitProof>,
}

/// Why offsets count as committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum CommitProof {
    /// A snapshot has them.
    Snapshot,
    /// All voters have them, so whoever is elected does.
    AllVoters,
    /// A majority of the voters has them, and the last is from the newest epoch.
    Majority,
}

/// The voters of a quorum. In a dynamic one (KIP-853), a voter is a node id together with a
/// directory id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Voters {
    /// Sorted; empty if they are unknown.
    pub ids: Vec<NodeId>,
    /// Empty in a static quorum.
    pub directory_ids: BTreeMap<NodeId, Uuid>,
}

impl Voters {
    /// The voters according to one node.
    pub(crate) fn from_node(node: &Node) -> Self {
        let voters = node.state().image().quorum().voters().into_iter().flat_map(|set| &set.voters);
        let directories = voters
            .filter(|voter| voter.directory_id != Uuid::ZERO)
            .map(|voter| (voter.id, voter.directory_id));
        Self { ids: node.voter_ids(), directory_ids: directories.collect() }
    }

    /// The number of votes that elect a leader.
    pub fn majority(&self) -> usize {
        self.ids.len() / 2 + 1
    }

    /// Whether a node has a voter's id and, where that matters, its directory id.
    pub(crate) fn contains(&self, node: &Node) -> bool {
        node.id().is_some_and(|id| {
            self.ids.contains(&id)
                && self.directory_ids.get(&id).is_none_or(|dir| node.directory_id() == Some(*dir))
        })
    }
}

impl Cluster {
    /// Compares the logs of a cluster's nodes, of which there must be at least one.
    pub(crate) fn new(nodes: Vec<Arc<Node>>) -> Self {
        let unused_copies = placement::find_unused_copies(&nodes);
        Self::with_unused_copies(nodes, unused_copies)
    }

    /// Like [`Self::new`], after edits. These do not change which directories Kafka uses.
    pub(crate) fn with_unused_copies(nodes: Vec<Arc<Node>>, unused_copies: Vec<NodeIndex>) -> Self {
        let (lineages, non_overlapping_pairs) = split_lineages(&nodes);
        let lineage = |nodes| LogLineage { nodes, committed_below: Offset(0), commit_proof: None };
        let lineages = lineages.into_iter().map(lineage).collect();
        let mut cluster = Self {
            nodes,
            lineages,
            forks: Vec::new(),
            non_overlapping_pairs,
            damaged_headers: BTreeMap::new(),
            best_node_index: 0,
            outdated_bundles: Vec::new(),
            unused_copies,
            preferred_copies: Vec::new(),
            superseded_copy_count: 0,
            other_configs: Vec::new(),
            described_configs: Vec::new(),
            rival_configs: Vec::new(),
            ignored_configs: Vec::new(),
            loose_meta_properties: Vec::new(),
            superseded_copies: Vec::new(),
            denied_paths: BTreeMap::new(),
            has_unreadable_input: false,
            has_unread_archive: false,
            unopened_archives: Vec::new(),
            foreign_voters: BTreeMap::new(),
        };
        // There is nothing to compare, and so no reason to replay the log yet.
        if cluster.nodes.len() == 1 {
            return cluster;
        }

        let headers = cluster
            .node_indexes()
            .filter_map(|node| Some((node, find_damaged_header(node, &cluster.nodes)?)));
        cluster.damaged_headers = headers.collect();
        let pairs = cluster.lineages.iter().map(|lineage| &lineage.nodes).array_combinations();
        cluster.forks =
            pairs.filter_map(|[left, right]| find_fork(&cluster.nodes, left, right)).collect();
        for index in 0..cluster.lineages.len() {
            if let Some((end, proof)) = cluster.find_commit_point(&cluster.lineages[index]) {
                let lineage = &mut cluster.lineages[index];
                lineage.committed_below = end;
                lineage.commit_proof = Some(proof);
            }
        }
        cluster.best_node_index = cluster.choose_best_copy();
        cluster.outdated_bundles = cluster.find_outdated_bundles();
        cluster
    }

    pub(crate) fn node_indexes(&self) -> std::ops::Range<NodeIndex> {
        0..self.nodes.len()
    }

    /// The node with the copy to keep.
    pub fn best_node(&self) -> &Node {
        &self.nodes[self.best_node_index]
    }

    /// Why the copy to keep does not show the cluster as of the last record of all the files: it
    /// is broken, or loose files have later records that no state leads up to.
    pub(crate) fn find_break(&self) -> Option<Break> {
        let best = self.best_node();
        if let Some(found) = best.log.find_break() {
            return Some(found);
        }

        let loose = self.nodes.iter().filter(|node| node.is_loose());
        let mut later = loose.filter(|node| node.log_end() > best.log_end());
        later.find_map(|node| match node.log.find_break()? {
            Break::LeftOut(..) => Some(Break::DetachedAfter(best.log_end().1.plus(-1))),
            other => Some(other),
        })
    }

    /// The cluster.id of the copy to keep, or of another one if that is better formed.
    pub fn id(&self) -> Option<&str> {
        let nodes = std::iter::once(self.best_node()).chain(self.nodes.iter().map(Arc::as_ref));
        let ids = nodes.filter_map(|node| Some((node.has_records(), node.cluster_id()?)));
        ids.min_by_key(|(has_records, id)| (!has_records, normalize_cluster_id(id) != Some(id)))
            .map(|(_, id)| id)
    }

    /// The files of its nodes as they were read, followed by the `given` ones of other nodes.
    pub(in crate::evidence) fn files(&self, given: &[ServerProperties]) -> Vec<ServerProperties> {
        let mut files: Vec<_> = self
            .one_copy_per_node()
            .into_iter()
            .filter_map(|node| self.nodes[node].config.clone())
            .collect();

        // A single file is no node that could start, but its configuration counts all the same.
        let given = given.iter().filter(|it| it.is_file());
        for file in self.best_node().config.iter().chain(&self.other_configs).chain(given) {
            if files.iter().all(|known| known.node_id() != file.node_id()) {
                files.push(file.clone());
            }
        }
        files
    }

    /// The nodes that were passed without their `server.properties`.
    pub(crate) fn nodes_without_config(&self) -> Vec<NodeIndex> {
        let mut nodes = self.one_copy_per_node();
        nodes.retain(|&index| self.nodes[index].config.is_none());
        nodes
    }

    /// The voters whose `server.properties` was not passed, whether or not their directories were.
    pub(crate) fn voters_without_config(&self) -> Vec<NodeId> {
        let mut ids = self.voters().ids;
        for node in self.nodes.iter().filter(|node| node.config.is_some()) {
            ids.retain(|id| node.id() != Some(*id));
        }
        for file in &self.other_configs {
            ids.retain(|id| file.node_id() != Some(id.0));
        }
        ids
    }

    /// The copy to keep, unless it lacks the voter set that another copy of its history has.
    // Kafka: kraft.version is never lowered, but a broker's snapshot can lack it and the voters.
    pub(crate) fn node_with_voter_set(&self) -> &Node {
        let history = self.lineage_of(self.best_node_index).nodes.iter();
        let others = history.map(|&index| &*self.nodes[index]);
        let mut nodes = std::iter::once(self.best_node()).chain(others);
        let dynamic = nodes.find(|node| node.has_records() && node.has_voter_set());
        dynamic.unwrap_or_else(|| self.best_node())
    }

    /// The voters, according to [`Self::node_with_voter_set`]. If it does not know them, according
    /// to any node that does.
    pub(crate) fn voters(&self) -> Voters {
        let first = self.node_with_voter_set();
        let nodes = std::iter::once(first).chain(self.nodes.iter().map(Arc::as_ref));
        nodes.map(Voters::from_node).find(|voters| !voters.ids.is_empty()).unwrap_or_default()
    }

    /// Whether a node is here at several times of one history, as in nightly backups. Only its
    /// newest copy is judged.
    pub(crate) fn is_series(&self) -> bool {
        if self.superseded_copy_count > 0 {
            return true;
        }

        if !self.forks.is_empty() {
            return false;
        }
        let history = self.lineage_of(self.best_node_index).nodes.iter();
        let history = history
            .filter(|node| !self.unused_copies.contains(node))
            .map(|&node| &self.nodes[node]);
        let copies = history.filter(|node| node.log.dir().is_some() && node.id().is_some());
        let mut ends = BTreeMap::new();
        for node in copies {
            let other = ends.insert((node.id(), node.directory_id()), node.log_end());
            if other.is_some_and(|end| end != node.log_end()) {
                return true;
            }
        }
        false
    }

    /// The newest copy of each node that has only superseded ones, by ID.
    pub(crate) fn superseded_nodes(&self) -> impl Iterator<Item = &SupersededCopy> {
        let mut newest = BTreeMap::new();
        for copy in &self.superseded_copies {
            if self.nodes.iter().all(|node| node.id() != Some(copy.id)) {
                newest.entry(copy.id).or_insert(copy);
            }
        }
        newest.into_values()
    }

    /// The log directories of all nodes.
    pub(crate) fn log_dirs(&self) -> impl Iterator<Item = &LogDir> {
        self.nodes.iter().flat_map(|node| &node.log_dirs)
    }

    /// The voters of which no disk is here, or only an outdated bundle. They are unknown, not lost.
    pub(crate) fn absent_voters(&self) -> Vec<NodeId> {
        let mut ids = self.voters().ids;
        for index in self.one_copy_per_node() {
            ids.retain(|id| self.nodes[index].id() != Some(*id));
        }
        ids
    }

    /// Whether voters that are not here may have records that no node here has.
    pub(crate) fn may_have_absent_voters(&self) -> bool {
        self.voters().ids.is_empty() || !self.absent_voters().is_empty()
    }

    /// Whether a recovery plan is half applied, on one node or across the nodes.
    pub(crate) fn has_unfinished_recovery(&self) -> bool {
        self.nodes.iter().any(|node| node.interrupted_apply_dir().is_some())
            || self.partly_applied_recovery().is_some()
    }

    /// A recovery plan that is applied on a node that has not started since, and the nodes on which
    /// it is not.
    pub(crate) fn partly_applied_recovery(&self) -> Option<(&str, Vec<NodeIndex>)> {
        let waiting = self
            .nodes
            .iter()
            .filter(|node| node.log.segments().is_empty())
            .flat_map(|node| &node.log_dirs);
        waiting.flat_map(|dir| &dir.recovery_backup_dirs).find_map(|(plan, _)| {
            let lacks =
                |dir: &LogDir| dir.recovery_backup_dirs.iter().all(|(applied, _)| applied != plan);
            let mut nodes = self.one_copy_per_node();
            nodes.retain(|&node| self.nodes[node].log_dirs.iter().any(lacks));
            (!nodes.is_empty()).then_some((plan.as_str(), nodes))
        })
    }

    /// The history of a node.
    pub(crate) fn lineage_of(&self, node: NodeIndex) -> &LogLineage {
        self.lineages
            .iter()
            .find(|history| history.nodes.contains(&node))
            .unwrap_or(&self.lineages[0])
    }

    /// Whether a node's log differs from the copy to keep only in length.
    pub(crate) fn agrees_with_best(&self, node: NodeIndex) -> bool {
        self.lineage_of(self.best_node_index).nodes.contains(&node)
    }

    /// Whether a node's files have errors, or another copy shows that they do.
    pub(crate) fn is_damaged(&self, node: NodeIndex) -> bool {
        self.nodes[node].damage_error_and_warning_counts().0 > 0
            || self.damaged_headers.contains_key(&node)
    }

    /// The offsets at which other histories leave this one.
    fn fork_offsets(&self, history: &LogLineage) -> impl Iterator<Item = Offset> {
        let newest = history.nodes[0];
        self.forks
            .iter()
            .filter(move |fork| fork.newest_per_side.contains(&newest))
            .map(|fork| fork.offset)
    }
}

/// Groups nodes whose logs differ only in length, newest first. Also returns the pairs that share
/// no offset.
pub(super) fn split_lineages(
    nodes: &[Arc<Node>],
) -> (Vec<Vec<NodeIndex>>, Vec<(NodeIndex, NodeIndex)>) {
    // Comparing the copies replays every log, so do that on all cores first.
    if nodes.len() > 1 {
        nodes.par_iter().for_each(|node| _ = node.state());
    }

    let mut sorted: Vec<NodeIndex> = (0..nodes.len()).collect();
    // A damaged offset or epoch looks like the newest log, and would draw the shorter copies away
    // from the intact one.
    let is_suspect = |node| nodes.len() > 1 && find_damaged_header(node, nodes).is_some();
    sorted.sort_by_cached_key(|&node| {
        (is_suspect(node), Reverse(nodes[node].log_end()), nodes[node].id(), nodes[node].path())
    });
    let mut histories = Vec::<Vec<NodeIndex>>::new();
    let mut unconnected = Vec::new();
    for node in sorted {
        let agrees = |history: &mut Vec<NodeIndex>| {
            let shared = nodes[history[0]].overlap_with(&nodes[node]);
            let is_connected = |other: &NodeIndex| {
                nodes[*other].overlap_with(&nodes[node]).common_record_count > 0
            };
            if shared.first_difference.is_some() {
                return false;
            }
            if shared.common_record_count == 0
                && nodes[node].has_records()
                && !history[1..].iter().any(is_connected)
            {
                unconnected.push((history[0], node));
            }
            history.push(node);
            true
        };
        if !histories.iter_mut().any(agrees) {
            histories.push(vec![node]);
        }
    }
    (histories, unconnected)
}
