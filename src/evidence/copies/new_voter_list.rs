//! The voters of the next election, where they are not those of the last one.
// Kafka: KRaftControlRecordStateMachine.lastVoterSet. A node without records goes by the snapshot
// that formatting wrote, or by its configuration, whichever voters the others' logs have.

use crate::base::ids::NodeId;
use crate::evidence::{Cluster, Node, NodeIndex, Voters};

/// A list of voters that the nodes would start with, and that the log does not have yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NewVoterList {
    pub voters: Voters,
    /// The listed nodes that have no records, and are not among the log's voters.
    pub newcomers: Vec<NodeIndex>,
    /// Whether the quorum is static, all its old and new voters are here, and no node is known to
    /// have another list. Only then can a startup be planned.
    pub is_on_all_nodes: bool,
    /// The nodes whose `quorum-state` still has another list.
    pub stale_nodes: Vec<NodeIndex>,
    /// Whether a listed node has records, and those that have none are a majority.
    pub has_empty_majority: bool,
}

impl NewVoterList {
    /// Whether only the startup is left to do.
    pub(crate) fn is_complete(&self) -> bool {
        self.is_on_all_nodes && self.stale_nodes.is_empty()
    }
}

impl Cluster {
    /// The voters that would elect the leader if the nodes were started on these files.
    pub(crate) fn voters_at_start(&self) -> Voters {
        self.new_voter_list().map_or_else(|| self.voters(), |list| list.voters)
    }

    /// The list that decides the next election, if the log has another. It does once the change is
    /// complete on all nodes, or as soon as empty nodes could elect a leader with it. Until then, a
    /// different list may be a mistake in one file, which the rule `static-voters` reports.
    pub(crate) fn new_voter_list(&self) -> Option<NewVoterList> {
        // A change involves several nodes, so there is no reason to replay a single log yet.
        if self.nodes.len() == 1 {
            return None;
        }
        // The files beside the log do not go back in time with it.
        let best = self.best_node();
        if !best.has_records() || best.log.cutoff_offset().is_some() {
            return None;
        }

        let logged = self.voters();
        let mut complete = None;
        for index in self.one_copy_per_node() {
            let node = &self.nodes[index];
            let ids = listed_voters(node);
            if ids == logged.ids || node.id().is_none_or(|id| !ids.contains(&id)) {
                continue;
            }

            let list = self.assess_voter_list(ids, &logged);
            if list.has_empty_majority && list.newcomers.contains(&index) {
                return Some(list);
            }
            if list.is_complete() {
                complete = Some(list);
            }
        }
        complete
    }

    /// The nodes without records and without a `server.properties`, if they could elect a leader
    /// against the voters that have records. Only that file shows whether a node is a new voter.
    pub(crate) fn possible_new_voters(&self) -> Vec<NodeId> {
        if !self.best_node().has_records() {
            return Vec::new();
        }
        let voters = self.voters().ids;

        let mut empty_voter_count = 0;
        let mut possible = Vec::new();
        for index in self.one_copy_per_node() {
            let node = &self.nodes[index];
            let Some(id) = node.id() else { continue };
            if node.has_records() {
                continue;
            }
            if voters.contains(&id) {
                empty_voter_count += 1;
            } else if node.config.is_none() && !node.has_voter_set() {
                possible.push(id);
            }
        }

        let votes_with_records = voters.len().saturating_sub(empty_voter_count);
        if possible.len() + empty_voter_count > votes_with_records { possible } else { Vec::new() }
    }

    fn assess_voter_list(&self, ids: Vec<NodeId>, logged: &Voters) -> NewVoterList {
        let voters = Voters { ids, ..Voters::default() };
        let present = self.one_copy_per_node();
        let mut listed = present.clone();
        listed.retain(|&index| voters.contains(&self.nodes[index]));

        let mut empty = listed.clone();
        empty.retain(|&index| !self.nodes[index].has_records());
        let has_empty_majority = empty.len() >= voters.majority() && empty.len() < listed.len();
        let mut newcomers = empty;
        newcomers
            .retain(|&index| self.nodes[index].id().is_none_or(|id| !logged.ids.contains(&id)));

        let all_agree = present.iter().all(|index| {
            let own = listed_voters(&self.nodes[*index]);
            own == voters.ids || (own.is_empty() && !listed.contains(index))
        });
        let are_all_here = listed.len() == voters.ids.len() && self.absent_voters().is_empty();
        let is_static = !present.iter().any(|&index| self.nodes[index].has_voter_set());
        let is_on_all_nodes = is_static && are_all_here && all_agree;

        let mut stale_nodes = present;
        stale_nodes.retain(|&index| {
            let remembered = voters_in_quorum_state(&self.nodes[index]);
            !remembered.is_empty() && remembered != voters.ids
        });
        NewVoterList { voters, newcomers, is_on_all_nodes, stale_nodes, has_empty_majority }
    }
}

/// The voters that a node would start with, sorted. Without its `server.properties`, those that it
/// last ran with. Empty if they are unknown.
fn listed_voters(node: &Node) -> Vec<NodeId> {
    if node.has_voter_set() {
        return node.voter_ids();
    }
    let Some(file) = &node.config else { return voters_in_quorum_state(node) };
    let mut ids: Vec<NodeId> = file.static_voters().into_iter().flatten().map(NodeId).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// Sorted, and empty if the node has no such file.
fn voters_in_quorum_state(node: &Node) -> Vec<NodeId> {
    let file = node.log.side_files().quorum_state.as_ref();
    let mut ids = file.and_then(|file| file.current_voters.clone()).unwrap_or_default();
    ids.sort_unstable();
    ids
}
