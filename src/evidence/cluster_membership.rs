//! Groups nodes by cluster. The records decide, and cluster.id is only a fallback: ids get copied
//! from web pages, reused when a cluster is reformatted, and written in different forms.

use super::{Cluster, Node, normalize_cluster_id};
use crate::base::ids::{NodeId, Offset, Timestamp};
use crate::base::sort::{sort_by, sort_by_key};
use crate::diff::{are_different_clusters, share_any_id};
use crate::evidence::copies::split_lineages;
use crate::evidence::divergence::fork::are_clones;
use crate::evidence::log_dirs::registered_dirs;
use crate::kafka::hosts::is_loopback;
use crate::log::{Fit, LogFile, STATIC_VOTERS_KEY};
use crate::model::nodes::admin_endpoints;
use itertools::Itertools;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Two clusters with the same cluster.id, as indexes into the list of clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct IdCollision {
    /// The one whose log begins first or, if they share a beginning, ends first.
    pub older: usize,
    /// The other.
    pub newer: usize,
    /// How they are related.
    pub relation: ClusterRelation,
    /// The last offset that they have in common.
    #[serde(rename = "lastCommonOffset")]
    pub last_common: Option<Offset>,
}

/// How two clusters with the same cluster.id are related.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ClusterRelation {
    /// One ended before the other began.
    Replaced,
    /// One ended before the other began, on the same single node: it was reformatted.
    #[serde(rename = "formatted-again")]
    Reformatted,
    /// They share a beginning: one continued from a copy of the other.
    Cloned,
    /// Unrelated: the id was used twice.
    #[serde(rename = "strangers")]
    Unrelated,
}

type NodeGroup = Vec<Arc<Node>>;

fn cluster_id(node: &Node) -> Option<&str> {
    normalize_cluster_id(node.cluster_id()?)
}

/// Groups nodes by cluster. Clusters with an id come first, and the nodes of each are sorted by id
/// and path.
pub(super) fn group_by_cluster(mut nodes: NodeGroup) -> Vec<NodeGroup> {
    if nodes.len() < 2 {
        return nodes.into_iter().map(|node| vec![node]).collect();
    }
    // Empty disks come last, when the clusters that they might belong to are known.
    sort_by_key(&mut nodes, |node| (cluster_id(node).is_none(), !node.has_records()));
    let mut groups: Vec<NodeGroup> = Vec::new();
    for node in nodes {
        let named = groups
            .iter()
            .filter(|group| group.iter().any(|other| cluster_id(other).is_some()))
            .count();
        let verdicts = groups
            .iter()
            .map(|group| group.iter().find_map(|other| is_same_cluster_by_records(&node, other)));
        let verdicts: Vec<Option<bool>> = verdicts.collect();
        let by_id = || {
            let shares_id = |group: &NodeGroup| {
                group.iter().any(|other| cluster_id(other) == cluster_id(&node))
            };
            let matches =
                |group: &NodeGroup| shares_id(group) || cluster_id(&node).is_none() && named <= 1;
            groups
                .iter()
                .zip(&verdicts)
                .position(|(group, verdict)| verdict.is_none() && matches(group))
        };
        match verdicts.iter().position(|verdict| *verdict == Some(true)).or_else(by_id) {
            Some(index) => groups[index].push(node),
            None => groups.push(vec![node]),
        }
    }
    let mut groups: Vec<NodeGroup> = groups.into_iter().flat_map(split_clones).collect();
    for index in (0..groups.len()).rev() {
        let nodes = groups.remove(index);
        match groups.iter_mut().find(|cluster| are_reformatted_members(cluster, &nodes)) {
            Some(cluster) => cluster.extend(nodes),
            None => groups.insert(index, nodes),
        }
    }
    for group in &mut groups {
        sort_by(group, |a, b| (a.id(), a.path()).cmp(&(b.id(), b.path())));
    }
    sort_by_key(&mut groups, |group| {
        let id = group.iter().find_map(|node| cluster_id(node)).map(str::to_owned);
        (id.is_none(), id, group[0].path().to_owned())
    });
    groups
}

/// Whether the records of two nodes show one cluster or two. `None` if they show neither.
fn is_same_cluster_by_records(one: &Node, other: &Node) -> Option<bool> {
    let shared = one.overlap_with(other);
    let ids = cluster_id(one).zip(cluster_id(other));
    let diverge = shared.first_difference.is_some() || shared.first_harmless_difference.is_some();
    match shared.first_difference {
        // Different ids alone may be a wrong meta.properties. If the logs also diverge, these are
        // two clusters.
        _ if diverge && ids.is_some_and(|(one, other)| one != other) => Some(false),
        _ if shared.common_record_count > 0 => Some(true),
        _ if is_join_assumed(one, other)
            && (diverge || one.log.fit_with(&other.log) == Fit::Contradicted) =>
        {
            Some(false)
        }
        // Nodes of one quorum may each have continued alone from the start.
        Some(difference) if difference.offset == Offset(0) => {
            let times = one.time_span().zip(other.time_span());
            let is_apart =
                times.is_some_and(|((from, to), (since, until))| to < since || until < from);
            Some(!is_apart && initial_voters(one) == initial_voters(other))
        }
        _ if are_foreign_by_state(one, other) => Some(false),
        _ => None,
    }
}

/// Whether one of two copies is loose files, and nothing connects them: no folder, cluster.id,
/// record or ID.
pub(super) fn is_join_assumed(one: &Node, other: &Node) -> bool {
    let folders = [one, other].map(|node| node.log.files().last().and_then(LogFile::folder));
    (one.is_loose() || other.is_loose())
        && (one.has_records() && other.has_records())
        && folders[0] != folders[1]
        && (cluster_id(one).is_none() || cluster_id(other).is_none())
        && one.log.fit_with(&other.log) != Fit::Confirmed
        && !share_any_id(one.state().image(), other.state().image())
}

/// The sentence for two files or folders that are read together without any proof.
pub(super) fn describe_assumed_join(paths: [&Path; 2]) -> String {
    let [one, other] = paths.map(Path::display);
    format!(
        "This assumes that {one} and {other} are from the same cluster. If they are not, pass each \
         by itself."
    )
}

impl Cluster {
    /// Says so if some of its loose files are only assumed to belong with the others.
    pub(crate) fn describe_assumed_join(&self) -> Option<String> {
        let in_one_log = self.nodes.iter().find_map(|node| node.log.assumed_join());
        in_one_log.or_else(|| self.find_unconnected_copies()).map(describe_assumed_join)
    }

    /// Two copies between which no chain of others leads.
    fn find_unconnected_copies(&self) -> Option<[&Path; 2]> {
        let mut unreached: Vec<_> = self.nodes.iter().filter(|node| node.has_records()).collect();
        let start = unreached.pop()?;
        let mut reached = vec![start];
        while let Some(node) = reached.pop() {
            reached.extend(unreached.extract_if(.., |other| !is_join_assumed(node, other)));
        }
        Some([unreached.first()?.path(), start.path()])
    }
}

/// Without a cluster.id or a common record, the ids in the states decide.
fn are_foreign_by_state(one: &Node, other: &Node) -> bool {
    // The ids that they share may be in the files that were left out.
    let is_partial = |node: &Node| {
        node.is_loose() && !node.log.segments().is_empty() && node.log.find_break().is_some()
    };
    let lacks_id = one.meta_properties().is_none() || other.meta_properties().is_none();
    lacks_id
        && !is_partial(one)
        && !is_partial(other)
        && are_different_clusters(one.state().image(), other.state().image())
}

fn initial_voters(node: &Node) -> BTreeSet<NodeId> {
    let first = node.state().image().quorum().leader_history().first();
    first.map_or_else(BTreeSet::new, |leader| leader.voters.iter().copied().collect())
}

/// Splits off histories that were started from a copy, and have been a cluster of their own since.
fn split_clones(nodes: NodeGroup) -> Vec<NodeGroup> {
    let mut clusters: Vec<Vec<NodeGroup>> = Vec::new();
    for history in split_lineages(&nodes).0 {
        let history: NodeGroup =
            history.into_iter().map(|index| Arc::clone(&nodes[index])).collect();
        match clusters
            .iter_mut()
            .find(|cluster| !cluster.iter().any(|other| are_clones(other, &history)))
        {
            Some(cluster) => cluster.push(history),
            None => clusters.push(vec![history]),
        }
    }
    clusters.into_iter().map(|cluster| cluster.concat()).collect()
}

/// Whether `cluster` is waiting for exactly these nodes, although their records or their cluster.id
/// say otherwise. That is how a node looks that was formatted again.
fn are_reformatted_members(cluster: &NodeGroup, nodes: &NodeGroup) -> bool {
    let Some(newest) = cluster
        .iter()
        .filter(|node| !node.voter_ids().is_empty())
        .max_by_key(|node| node.log_end())
    else {
        return false;
    };
    let image = newest.state().image();
    nodes.iter().all(|node| {
        let Some(id) = node.id() else { return false };
        if node.uses_zookeeper() {
            return false;
        }

        let is_absent = cluster.iter().all(|other| other.id().is_some_and(|other| other != id));
        let is_missing_voter = is_absent && newest.voter_ids().contains(&id);
        if node.has_records() {
            let addresses = admin_endpoints(node.state().image()).controllers;
            let has_same_addresses =
                !addresses.is_empty() && addresses == admin_endpoints(image).controllers;
            return is_missing_voter
                && (cluster_id(node) == cluster_id(newest) || has_same_addresses);
        }
        let is_registered =
            node.directory_id().is_some_and(|dir| registered_dirs(image, id.0).contains(&dir));
        // A new broker, or one on a new disk, shows its cluster only by the controllers that it is
        // configured with.
        let is_missing_broker = is_absent
            && (image.cluster().brokers().contains_key(&id.0) || node.is_blank())
            && cluster.iter().any(|other| have_same_controllers(node, other));
        let is_same_quorum = newest.has_records() || node.voter_ids() == newest.voter_ids();
        node.damage_error_and_warning_counts().0 == 0
            && (is_registered || is_missing_broker || (is_missing_voter && is_same_quorum))
    })
}

/// The nodes that the cluster at `index` is configured to add to its static quorum, although they
/// have the log of another cluster.
pub(super) fn find_foreign_voters(clusters: &[Cluster], index: usize) -> BTreeMap<NodeId, PathBuf> {
    let cluster = &clusters[index];
    let mut found = BTreeMap::new();
    if clusters.len() < 2 || !cluster.best_node().has_records() {
        return found;
    }
    if cluster.node_with_voter_set().state().image().quorum().voters().is_some() {
        return found;
    }

    let mut known = node_ids(cluster);
    known.extend(cluster.voters().ids);
    for member in cluster.one_copy_per_node() {
        let member = &cluster.nodes[member];
        let listed = member.config.as_ref().and_then(|file| file.static_voters().ok());
        for id in listed.into_iter().flatten().map(NodeId).filter(|id| !known.contains(id)) {
            let mut nodes = clusters.iter().flat_map(|other| &other.nodes);
            if let Some(node) = nodes.find(|node| is_listed_stranger(member, id, node)) {
                found.insert(id, node.path().to_owned());
            }
        }
    }
    found
}

/// Whether `node` has records, and is the one that the file of `member` means by `id`. Unrelated
/// clusters use the same node IDs, so something else has to connect the two.
fn is_listed_stranger(member: &Node, id: NodeId, node: &Node) -> bool {
    let has_same_cluster_id = cluster_id(node).is_some() && cluster_id(node) == cluster_id(member);
    if node.id() != Some(id) || !node.has_records() {
        return false;
    }
    if have_same_controllers(member, node) {
        return true;
    }
    if !has_same_cluster_id {
        return false;
    }

    // Cluster IDs get copied too, so a node that only gives itself other hosts may be a namesake.
    match (named_host_of_voter(member, id), named_host_of_voter(node, id)) {
        (Some(listed), Some(own)) => listed.eq_ignore_ascii_case(own) || listens_on(node, listed),
        _ => true,
    }
}

fn listens_on(node: &Node, host: &str) -> bool {
    let Some(file) = &node.config else { return false };
    let mut listeners = file.addresses("listeners").chain(file.addresses("advertised.listeners"));
    listeners.any(|(_, own, _)| own.eq_ignore_ascii_case(host))
}

/// The host that a node's file has for a static voter. `None` for loopback, which any node has.
fn named_host_of_voter(node: &Node, voter: NodeId) -> Option<&str> {
    let mut entries = node.config.as_ref()?.addresses(STATIC_VOTERS_KEY);
    let (_, host, _) = entries.find(|(id, ..)| id.is_some_and(|id| id.parse() == Ok(voter.0)))?;
    if is_loopback(host) { None } else { Some(host) }
}

/// Finds the clusters that share an id, or a beginning.
pub(super) fn find_id_collisions(clusters: &[Cluster]) -> Vec<IdCollision> {
    clusters
        .iter()
        .enumerate()
        .array_combinations()
        .filter_map(|[one, other]| find_collision(one, other))
        .collect()
}

fn find_collision(
    (index, one): (usize, &Cluster),
    (other_index, other): (usize, &Cluster),
) -> Option<IdCollision> {
    let id = one.id().and_then(normalize_cluster_id);
    if id != other.id().and_then(normalize_cluster_id) {
        return None;
    }
    let time_span = cluster_time_span(one)?;
    let other_time_span = cluster_time_span(other)?;
    let last_common =
        one.best_node().overlap_with(other.best_node()).last_common.map(|(offset, _)| offset);
    if id.is_none() && last_common.is_none() {
        return None;
    }
    let is_first = if last_common.is_some() {
        time_span.1 <= other_time_span.1
    } else {
        time_span.0 <= other_time_span.0
    };
    let (older, newer) = if is_first { (index, other_index) } else { (other_index, index) };
    let has_ended =
        if is_first { time_span.1 < other_time_span.0 } else { other_time_span.1 < time_span.0 };

    let ids = node_ids(one);
    let other_ids = node_ids(other);
    let relation = if last_common.is_some() {
        ClusterRelation::Cloned
    } else if !has_ended || ids.is_disjoint(&other_ids) {
        ClusterRelation::Unrelated
    } else if ids == other_ids && ids.len() == 1 {
        ClusterRelation::Reformatted
    } else {
        ClusterRelation::Replaced
    };
    Some(IdCollision { older, newer, relation, last_common })
}

fn have_same_controllers(one: &Node, other: &Node) -> bool {
    let Some((one, other)) = one.config.as_ref().zip(other.config.as_ref()) else { return false };
    let keys = ["controller.quorum.voters", "controller.quorum.bootstrap.servers"];
    keys.iter().any(|key| one.get(key).is_some() && one.get(key) == other.get(key))
}

fn cluster_time_span(cluster: &Cluster) -> Option<(Timestamp, Timestamp)> {
    let spans = cluster.nodes.iter().filter_map(|node| node.time_span());
    spans.reduce(|(first, last), (from, to)| (first.min(from), last.max(to)))
}

fn node_ids(cluster: &Cluster) -> BTreeSet<NodeId> {
    cluster.nodes.iter().filter_map(|node| node.id()).collect()
}
