//! Whether the given copies can elect a leader.

use super::Copy;
use crate::ids::{NodeId, Uuid};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The voters. In a dynamic quorum, a voter is identified by node id and directory id.
#[derive(Debug)]
pub(super) struct Votes {
    pub(super) voters: BTreeSet<NodeId>,
    directories: BTreeMap<NodeId, Uuid>,
}

impl Votes {
    /// The voters according to a copy.
    pub(super) fn of(copy: &Copy<'_>) -> Self {
        let set = copy.state.image().quorum().voters();
        let known = set.into_iter().flat_map(|set| &set.voters).filter(|voter| voter.directory != Uuid::ZERO);
        Self { voters: copy.voters(), directories: known.map(|voter| (voter.id, voter.directory)).collect() }
    }

    /// The voter that owns this copy, if any.
    pub(super) fn voter(&self, copy: &Copy<'_>) -> Option<NodeId> {
        let node = copy.node().filter(|node| self.voters.contains(node))?;
        let is_other = self.directories.get(&node).zip(copy.directory()).is_some_and(|(wanted, own)| *wanted != own);
        (!is_other).then_some(node)
    }
}

/// The votes available among the copies.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Election {
    /// All voters; empty if unknown.
    pub voters: Vec<NodeId>,
    /// Voters whose disk is here.
    pub here: Vec<NodeId>,
    /// The votes needed to elect a leader; 0 if the voters or the owners of the disks are unknown.
    pub needed: usize,
    /// Copies with a voter's node id but a different directory id. They can only be observers.
    pub other_disk: Vec<usize>,
    /// Voters whose disk is in another voter's machine.
    pub swapped: Vec<NodeId>,
    /// Former voters that are not brokers either.
    pub removed: Vec<NodeId>,
    /// Controllers that never had a vote.
    pub observers: Vec<NodeId>,
    /// The directory ids of the voters, in a dynamic quorum.
    pub directories: BTreeMap<NodeId, Uuid>,
}

impl Election {
    /// Counts the votes, using the voter set of the furthest copy.
    pub(super) fn of(furthest: &Copy<'_>, members: &[usize], copies: &[Copy<'_>]) -> Self {
        let votes = Votes::of(furthest);
        let image = furthest.state.image();
        let (quorum, cluster) = (image.quorum(), image.cluster());
        let dynamic = quorum.voter_history().iter().flat_map(|set| &set.voters).map(|voter| voter.id);
        let fixed = quorum.leaders().iter().flat_map(|leader| leader.voters.iter().copied());
        let ever: BTreeSet<NodeId> = dynamic.chain(fixed).collect();
        let (mut removed, mut observers) = (BTreeSet::new(), BTreeSet::new());
        let (mut here, mut other_disk, mut swapped) = (BTreeSet::new(), Vec::new(), BTreeSet::new());
        for &at in members {
            let Some(copy) = copies.get(at) else { continue };
            if let Some(voter) = votes.voter(copy) {
                here.insert(voter);
            } else if copy.node().is_some_and(|node| votes.voters.contains(&node)) {
                other_disk.push(at);
                let owner = votes.directories.iter().find(|(_, directory)| Some(**directory) == copy.directory());
                swapped.extend(owner.map(|(owner, _)| *owner));
            } else if let Some(node) = copy.node().filter(|node| !cluster.brokers().contains_key(&node.0)) {
                if ever.contains(&node) {
                    removed.insert(node);
                } else if cluster.controllers().contains_key(&node.0) {
                    observers.insert(node);
                }
            }
        }
        let Votes { voters, directories } = votes;
        let majority = voters.len().div_euclid(2).saturating_add(1);
        let is_unnamed = members.iter().filter_map(|at| copies.get(*at)).any(|copy| copy.node().is_none());
        let is_unknown = voters.is_empty() || is_unnamed && here.len() < majority;
        let needed = if is_unknown { 0 } else { majority };
        Self {
            voters: voters.into_iter().collect(),
            here: here.into_iter().collect(),
            needed,
            other_disk,
            swapped: swapped.into_iter().collect(),
            removed: removed.into_iter().collect(),
            observers: observers.into_iter().collect(),
            directories,
        }
    }

    /// Whether the voters that are here can elect a leader. True if unknown.
    pub fn is_possible(&self) -> bool {
        self.here.len() >= self.needed
    }
}

/// Groups the copies of a static quorum by the voter list in their quorum-state. Empty if all agree.
// Kafka: QuorumState of 3.x refuses to start with other voters in its configuration.
pub(super) fn voter_lists(members: &[usize], copies: &[Copy<'_>]) -> Vec<(Vec<NodeId>, Vec<usize>)> {
    let all = members.iter().filter_map(|at| Some((*at, copies.get(*at)?)));
    let mut newest: BTreeMap<NodeId, (usize, &Copy<'_>)> = BTreeMap::new();
    for (at, copy) in all.filter(|(_, copy)| copy.state.image().quorum().voters().is_none()) {
        let Some(node) = copy.node() else { continue };
        if newest.get(&node).is_none_or(|(_, known)| copy.reach() > known.reach()) {
            newest.insert(node, (at, copy));
        }
    }
    let mut lists: BTreeMap<Vec<NodeId>, Vec<usize>> = BTreeMap::new();
    for (at, copy) in newest.into_values() {
        let beside = copy.log.side_files().quorum_state.as_ref();
        let Some(mut voters) = beside.and_then(|state| state.current_voters.clone()) else { continue };
        voters.sort_unstable();
        if !voters.is_empty() {
            lists.entry(voters).or_default().push(at);
        }
    }
    if lists.len() > 1 { lists.into_iter().collect() } else { Vec::new() }
}
