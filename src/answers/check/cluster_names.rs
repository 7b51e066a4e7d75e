//! What several clusters on one page are called, and how they are related.

use crate::base::text::{join_and, join_examples};
use crate::evidence::{Cluster, ClusterRelation, IdCollision, strip_common_prefix};
use crate::plan::Assessment;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The cluster's directory or, if it has none to itself, the path of its best copy. What the paths
/// of `all` clusters have in common is left out.
pub(crate) fn cluster_label(assessment: &Assessment, all: &[Assessment]) -> String {
    let cluster = &assessment.cluster;
    let path = exclusive_dir(cluster, all).unwrap_or_else(|| cluster.best_node().path());
    strip_common_prefix(path, node_paths(all))
}

fn node_paths(all: &[Assessment]) -> impl Iterator<Item = &Path> {
    all.iter().flat_map(|assessment| &assessment.cluster.nodes).map(|node| node.path())
}

/// The deepest directory with all nodes of a cluster, if it sets them apart from other clusters.
fn exclusive_dir<'a>(cluster: &'a Cluster, all: &[Assessment]) -> Option<&'a Path> {
    if all.len() < 2 {
        return None;
    }

    let mut dirs = cluster.best_node().path().ancestors();
    let dir = dirs.find(|dir| cluster.nodes.iter().all(|node| node.path().starts_with(dir)))?;
    let nodes_inside = node_paths(all).filter(|path| path.starts_with(dir)).count();
    (nodes_inside == cluster.nodes.len()).then_some(dir)
}

/// Paths that cover all nodes of a cluster and no others, for advice on which nodes to start.
fn covering_labels(cluster: &Cluster, all: &[Assessment]) -> Vec<String> {
    let paths = match exclusive_dir(cluster, all) {
        Some(dir) => vec![dir],
        None => cluster.nodes.iter().map(|node| node.path()).collect(),
    };
    paths.into_iter().map(|path| strip_common_prefix(path, node_paths(all))).collect()
}

/// What clusters that share an id or a beginning have to do with each other, in sentences.
pub(crate) fn describe_id_collisions(
    all: &[Assessment],
    collisions: &[IdCollision],
) -> Vec<String> {
    let mut notes = Vec::new();
    for (newest, earlier) in successions(collisions) {
        notes.push(describe_succession(all, newest, &earlier));
    }

    if let Some(names) = related_clusters(all, collisions, ClusterRelation::Cloned) {
        notes.push(format!(
            "{names} begin with the same records: a copy was started as a separate cluster. Do \
             not start them side by side."
        ));
    }
    if let Some(names) = related_clusters(all, collisions, ClusterRelation::Unrelated) {
        notes.push(format!(
            "{names} share only their cluster.id, so Kafka would not notice if a node connected \
             to the wrong cluster."
        ));
    }
    notes
}

/// For each cluster that no other has replaced, a collision for each cluster that came before it.
///
/// Pairs alone would mislead: the middle one of three clusters is the newer one of a pair too.
fn successions(collisions: &[IdCollision]) -> BTreeMap<usize, Vec<&IdCollision>> {
    let mut replacements = BTreeMap::new();
    for pair in collisions {
        if matches!(pair.relation, ClusterRelation::Replaced | ClusterRelation::Reformatted) {
            replacements.insert(pair.older, pair);
        }
    }

    let mut by_newest: BTreeMap<usize, Vec<&IdCollision>> = BTreeMap::new();
    for &pair in replacements.values() {
        // This ends, because these pairs are all ordered by the start of their logs.
        let mut newest = pair.newer;
        while let Some(next) = replacements.get(&newest) {
            newest = next.newer;
        }
        by_newest.entry(newest).or_default().push(pair);
    }
    by_newest
}

fn describe_succession(all: &[Assessment], newest: usize, earlier: &[&IdCollision]) -> String {
    let newest = join_examples(covering_labels(&all[newest].cluster, all));
    let older =
        join_and(earlier.iter().flat_map(|pair| covering_labels(&all[pair.older].cluster, all)));

    if earlier.iter().all(|pair| pair.relation == ClusterRelation::Reformatted) {
        return format!(
            "This node was reformatted. Its newest files are in {newest}, and the earlier ones \
             are in {older}."
        );
    }
    let others = if earlier.len() == 1 { "one" } else { "ones" };
    format!(
        "A cluster.id was reused. The newest cluster with it is in {newest}. Do not start the \
         older {others} in {older} beside it."
    )
}

fn related_clusters(
    all: &[Assessment],
    collisions: &[IdCollision],
    relation: ClusterRelation,
) -> Option<String> {
    let pairs = collisions.iter().filter(|pair| pair.relation == relation);
    let indexes: BTreeSet<usize> = pairs.flat_map(|pair| [pair.older, pair.newer]).collect();
    if indexes.is_empty() {
        return None;
    }
    Some(join_examples(indexes.into_iter().map(|index| cluster_label(&all[index], all))))
}
