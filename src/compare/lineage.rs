//! Groups copies by cluster. The records decide, and cluster.id is only a fallback: ids get copied from web pages,
//! reused when a cluster is reformatted, and written in different forms.

use super::Copy;
use super::overlap::overlap;
use crate::ids::{NodeId, Offset, Timestamp};
use crate::log_dirs::registered;
use serde::Serialize;
use std::collections::BTreeSet;

/// Two clusters with the same cluster.id, as indexes into the list of clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Namesakes {
    /// The one whose log begins first or, if they share a beginning, ends first.
    pub older: usize,
    /// The other.
    pub newer: usize,
    /// How they are related.
    pub relation: Relation,
    /// The last offset that they have in common.
    pub last_common: Option<Offset>,
}

/// How two clusters with the same cluster.id are related.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    /// One ended before the other began.
    Replaced,
    /// One ended before the other began, on the same single node: it was reformatted.
    FormattedAgain,
    /// They share a beginning: one continued from a copy of the other.
    Cloned,
    /// Unrelated: the id was used twice.
    Strangers,
}

/// Whether two copies belong to the same cluster, judging by their records.
#[derive(PartialEq, Eq)]
enum Kinship {
    Same,
    Other,
    Unknown,
}

/// Normalizes a cluster.id: some installations of 3.7 wrote `Some(id)`.
pub(super) fn plain(id: &str) -> Option<&str> {
    let id = id.trim();
    let id = id.strip_prefix("Some(").and_then(|id| id.strip_suffix(')')).unwrap_or(id);
    (!id.is_empty()).then_some(id)
}

/// Groups the copies by cluster. Clusters with an id come first.
pub(super) fn group(copies: &[Copy<'_>]) -> Vec<Vec<usize>> {
    let id = |at: usize| copies.get(at).and_then(Copy::cluster).and_then(plain);
    let mut order: Vec<usize> = (0..copies.len()).collect();
    order.sort_by_key(|at| (id(*at).is_none(), copies.get(*at).map(Copy::name)));
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for at in order {
        let Some(own) = copies.get(at) else { continue };
        let mut of_id = None;
        let mut same = None;
        let named = groups.iter().filter(|group| group.iter().any(|at| id(*at).is_some())).count();
        for (place, group) in groups.iter().enumerate() {
            let kinship = group.iter().filter_map(|at| copies.get(*at)).map(|other| kinship(own, other));
            match kinship.into_iter().find(|kinship| *kinship != Kinship::Unknown) {
                Some(Kinship::Same) => {
                    same = Some(place);
                    break;
                }
                Some(_) => {}
                None => {
                    let shares = group.iter().any(|other| id(*other) == id(at));
                    let alone = id(at).is_none() && named <= 1;
                    of_id = of_id.or((shares || alone).then_some(place));
                }
            }
        }
        match same.or(of_id).and_then(|place| groups.get_mut(place)) {
            Some(group) => group.push(at),
            None => groups.push(vec![at]),
        }
    }
    join_misformatted(&mut groups, copies);
    for group in &mut groups {
        group.sort_unstable();
    }
    groups.sort_by_key(|group| {
        let named = group.iter().find_map(|at| id(*at));
        (named.is_none(), named)
    });
    groups
}

/// Moves empty disks that were formatted with the wrong cluster.id to the cluster that expects them: as a voter that is
/// otherwise missing, or as a registered log directory.
fn join_misformatted(groups: &mut Vec<Vec<usize>>, copies: &[Copy<'_>]) {
    let expects = |cluster: &[usize], disk: &Copy<'_>| {
        let mut members = cluster.iter().filter_map(|at| copies.get(*at));
        let newest = members.clone().filter(|copy| copy.end > Offset(0)).max_by_key(|copy| copy.reach());
        let (Some(newest), Some(node)) = (newest, disk.node()) else { return false };
        let is_registered = disk.directory().is_some_and(|id| registered(newest.state.image(), node.0).contains(&id));
        let is_missing =
            newest.voters().contains(&node) && members.all(|copy| copy.node().is_some_and(|id| id != node));
        disk.end <= Offset(0) && disk.errors == 0 && (is_registered || is_missing)
    };
    for at in (0..groups.len()).rev() {
        let disks = groups.remove(at);
        let fits = |cluster: &[usize]| disks.iter().filter_map(|at| copies.get(*at)).all(|disk| expects(cluster, disk));
        match groups.iter_mut().find(|cluster| fits(cluster)) {
            Some(cluster) => cluster.extend(disks),
            None => groups.insert(at, disks),
        }
    }
}

fn kinship(one: &Copy<'_>, other: &Copy<'_>) -> Kinship {
    let shared = overlap(one.log, other.log);
    let ids = one.cluster().and_then(plain).zip(other.cluster().and_then(plain));
    match shared.difference {
        // Different ids alone may be a wrong meta.properties. If the logs also diverge, these are two clusters.
        Some(_) if ids.is_some_and(|(one, other)| one != other) => Kinship::Other,
        _ if shared.same > 0 => Kinship::Same,
        // The logs differ in their very first record.
        Some(difference) if difference.offset == Offset(0) => {
            let apart = |(from, to): (Timestamp, Timestamp), (since, until)| to < since || until < from;
            let times = one.times().zip(other.times());
            match times.is_some_and(|(one, other)| apart(one, other)) || first_voters(one) != first_voters(other) {
                true => Kinship::Other,
                // Nodes of one quorum that each continued alone from the start.
                false => Kinship::Same,
            }
        }
        _ => Kinship::Unknown,
    }
}

fn first_voters(copy: &Copy<'_>) -> BTreeSet<NodeId> {
    let first = copy.state.image().quorum().leaders().first();
    first.map_or_else(BTreeSet::new, |leader| leader.voters.iter().copied().collect())
}

/// The clusters that share an id, or a beginning.
pub(super) fn namesakes(groups: &[Vec<usize>], copies: &[Copy<'_>]) -> Vec<Namesakes> {
    let of = |group: &Vec<usize>| {
        let members: Vec<&Copy<'_>> = group.iter().filter_map(|at| copies.get(*at)).collect();
        let times = members.iter().filter_map(|copy| copy.times());
        let span = times.reduce(|all, one| (all.0.min(one.0), all.1.max(one.1)))?;
        let id = members.iter().find_map(|copy| plain(copy.cluster()?));
        let nodes: BTreeSet<_> = members.iter().filter_map(|copy| copy.node()).collect();
        let furthest = members.into_iter().max_by_key(|copy| copy.reach())?;
        Some((id, span, nodes, furthest))
    };
    let all: Vec<_> = groups.iter().map(of).collect();
    let mut found = Vec::new();
    for (at, one) in all.iter().enumerate() {
        for (other_at, other) in all.iter().enumerate().skip(at.saturating_add(1)) {
            let (Some((id, span, nodes, copy)), Some((other_id, other_span, other_nodes, other))) = (one, other) else {
                continue;
            };
            if id != other_id {
                continue;
            }
            let last_common = overlap(copy.log, other.log).last_common.map(|(offset, _)| offset);
            if id.is_none() && last_common.is_none() {
                continue;
            }
            let first = match last_common {
                Some(_) => span.1 <= other_span.1,
                None => span.0 <= other_span.0,
            };
            let (older, newer) = if first { (at, other_at) } else { (other_at, at) };
            let ended = if first { span.1 < other_span.0 } else { other_span.1 < span.0 };
            // It is a replacement only if some node was in both.
            let relation = match ended && !nodes.is_disjoint(other_nodes) {
                _ if last_common.is_some() => Relation::Cloned,
                true if nodes == other_nodes && nodes.len() == 1 => Relation::FormattedAgain,
                true => Relation::Replaced,
                false => Relation::Strangers,
            };
            found.push(Namesakes { older, newer, relation, last_common });
        }
    }
    found
}
