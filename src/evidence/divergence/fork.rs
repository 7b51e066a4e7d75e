//! Finds where two histories diverge, and why.

use crate::base::ids::{NodeId, Offset};
use crate::base::text::join_and;
use crate::evidence::divergence::overlap::{RecordDifference, have_equal_states};
use crate::evidence::{Node, NodeIndex};
use crate::image::EpochLeader;
use itertools::Itertools as _;
use serde::Serialize;
use std::collections::HashSet;
use std::sync::Arc;

/// An isolated leader resigns well within this time, so a longer tail was committed.
pub(in crate::evidence) const MAX_RESIGNATION_MS: i64 = 60_000;

/// Two histories that diverge.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Fork {
    /// The index of the newest node of each history. The first would win an election.
    #[serde(rename = "copies")]
    pub newest_per_side: [NodeIndex; 2],
    /// The first offset at which their records differ.
    pub offset: Offset,
    /// The last offset that they have in common, if any.
    #[serde(rename = "lastCommonOffset")]
    pub last_common: Option<Offset>,
    /// How the two histories came about.
    pub kind: ForkKind,
    /// Whether both end in the same state, so that either can be given up without loss.
    pub has_equal_states: bool,
    /// The one of these two whose history has no claim to be kept, if the files show that.
    #[serde(rename = "rejectedCopy")]
    pub node_to_discard: Option<NodeIndex>,
    /// The evidence for `kind`, for people.
    pub reasons: Vec<String>,
}

/// Why two histories diverge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ForkKind {
    /// The second has a tail that is not known to be committed. It truncates that when it follows
    /// the first.
    UncommittedTail,
    /// Both sides were treated as committed, or one epoch has two leaders.
    SplitBrain,
    /// The rejected side is a new log, which its nodes began after they were formatted again.
    Reformatted,
    /// A disk was restored to an earlier state and continued from there. The rejected side is its
    /// former future.
    #[serde(rename = "reset")]
    DiskRolledBack,
}

/// Whether the same node continues in both histories at the same time. A node that truncates an old
/// leader's tail never extends it, so one history must have started from a copy of the other.
pub(crate) fn are_clones(left: &[Arc<Node>], right: &[Arc<Node>]) -> bool {
    let left_node = &left[0];
    let right_node = &right[0];
    let Some(difference) = left_node.overlap_with(right_node).first_difference else {
        return false;
    };
    let ids = |side: &[Arc<Node>]| -> HashSet<Option<NodeId>> {
        side.iter()
            .filter(|node| node.log_end().1 > difference.offset)
            .map(|node| node.id())
            .collect()
    };
    let shared: Vec<_> = ids(left).intersection(&ids(right)).copied().collect();
    let leaders = first_leader_from(left_node, difference.offset)
        .zip(first_leader_from(right_node, difference.offset));
    let is_split =
        shared == [None] && leaders.is_some_and(|(one, other)| have_disjoint_votes(one, other));
    // A copy without meta.properties may be of any node, and one leader does not write an offset
    // twice.
    let may_be_same = difference.left.1 == difference.right.1
        && ids(left).union(&ids(right)).any(Option::is_none);
    if shared.is_empty() && !may_be_same
        || is_split
        || is_sole_voter_rollback(left_node, right_node, &difference)
    {
        return false;
    }
    let is_alone = [left_node, right_node].iter().all(|node| node.voter_ids().len() == 1);
    let (old, (begun, _), new) = if difference.left.1 < difference.right.1 {
        (left_node, difference.right, right_node)
    } else {
        (right_node, difference.left, left_node)
    };
    let begun = new.log.origin(begun).map_or(i64::MAX, |origin| origin.time.0);
    let ended = old.state().image().provenance().time.0;
    difference.left.1 == difference.right.1
        || is_alone
        || ended > begun.saturating_add(MAX_RESIGNATION_MS)
}

/// Which of two nodes had written its last record before the other wrote the first that differs: 0
/// or 1.
fn side_that_ended_first(
    left: &Node,
    right: &Node,
    difference: &RecordDifference,
) -> Option<usize> {
    let ends_before = |old: &Node, new: &Node, record| {
        new.log
            .origin(record)
            .is_some_and(|origin| old.state().image().provenance().time < origin.time)
    };
    [ends_before(left, right, difference.right.0), ends_before(right, left, difference.left.0)]
        .iter()
        .position(|is| *is)
}

/// Whether these are two lives of the only voter's disk, one after the other.
fn is_sole_voter_rollback(left: &Node, right: &Node, difference: &RecordDifference) -> bool {
    let is_same_disk = left.directory_id().is_some() && left.directory_id() == right.directory_id();
    is_same_disk
        && left.voter_ids().len() == 1
        && side_that_ended_first(left, right, difference).is_some()
}

/// Compares two histories, each given by its nodes, newest first. `left` is the one further ahead.
pub(crate) fn find_fork(
    all_nodes: &[Arc<Node>],
    left: &[NodeIndex],
    right: &[NodeIndex],
) -> Option<Fork> {
    let nodes = [left[0], right[0]];
    let left_node = &all_nodes[left[0]];
    let right_node = &all_nodes[right[0]];
    let shared = left_node.overlap_with(right_node);
    let difference = shared.first_difference?;
    let offset = difference.offset;
    let mut fork = Fork {
        newest_per_side: nodes,
        offset,
        last_common: shared.last_common.map(|(offset, _)| offset),
        kind: ForkKind::SplitBrain,
        has_equal_states: have_equal_states(left_node.state(), right_node.state()),
        node_to_discard: None,
        reasons: Vec::new(),
    };

    // Two histories that follow each other in time never competed.
    if let Some(side) = side_that_ended_first(left_node, right_node, &difference) {
        let old = nodes[side];
        let new = nodes[1 - side];
        if is_sole_voter_rollback(left_node, right_node, &difference) {
            return Some(Fork {
                kind: ForkKind::DiskRolledBack,
                node_to_discard: Some(old),
                ..fork
            });
        }
        let old_voters = all_nodes[old].voter_ids();
        let has_same_voters = all_nodes[new].voter_ids().iter().all(|id| old_voters.contains(id));
        if offset == Offset(0) && !shared.has_same_tail && has_same_voters {
            return Some(Fork { kind: ForkKind::Reformatted, node_to_discard: Some(new), ..fork });
        }
    }

    // Raft: any two majorities of a voter set overlap, an epoch has one leader, and a leader has
    // every committed record. Each proof of a split brain is a violation of one of these.
    fork.reasons.extend(prove_two_leaders(&difference));
    fork.reasons.extend(prove_disjoint_votes(left_node, right_node, offset));
    let minorities = nodes
        .into_iter()
        .filter_map(|node| Some((node, prove_minority(&all_nodes[node], offset)?)));
    if let Ok((node, proof)) = minorities.exactly_one() {
        fork.node_to_discard = Some(node);
        fork.reasons.push(proof);
    }
    let snapshot_end = right.iter().filter_map(|&node| all_nodes[node].snapshot_end()).max();
    if let Some(end) = snapshot_end
        && end > offset
    {
        let last = end.plus(-1);
        fork.reasons.push(format!(
            "the older side has a snapshot up to offset {last}, and snapshots contain only \
             committed records"
        ));
    }

    if fork.reasons.is_empty() {
        let last = right_node.log_end().1.plus(-1);
        let (_, epoch) = difference.right;
        fork.kind = ForkKind::UncommittedTail;
        fork.reasons.push(format!(
            "there is no evidence that offsets {offset}-{last} of epoch {epoch} were committed"
        ));
    }
    Some(fork)
}

// Kafka: a follower truncates where its epochs diverge from the leader's, and assumes that earlier
// records match.
fn prove_two_leaders(difference: &RecordDifference) -> Option<String> {
    let RecordDifference { offset, left: (_, epoch), right: (_, other_epoch) } = difference;
    if epoch != other_epoch {
        return None;
    }
    Some(format!(
        "both records at offset {offset} have epoch {epoch}, but an epoch can have only one \
         leader. Kafka compares only epochs, so a restart will not fix this"
    ))
}

/// Later elections than the first prove nothing: the voters may have been replaced one by one.
fn prove_disjoint_votes(left: &Node, right: &Node, offset: Offset) -> Option<String> {
    let one = first_leader_from(left, offset)?;
    let other = first_leader_from(right, offset)?;
    if !have_disjoint_votes(one, other) {
        return None;
    }
    Some(format!("{}, and {}", describe_votes(one), describe_votes(other)))
}

/// The typical case is a node that was started with a different voter list and elected itself.
fn prove_minority(node: &Node, offset: Offset) -> Option<String> {
    let leader = first_leader_from(node, offset)?;
    let voters = static_voters_before(node, offset)?;
    let granted = leader.granting_voters.iter().filter(|id| voters.contains(id)).count();
    if leader.granting_voters.is_empty() || granted > voters.len() / 2 {
        return None;
    }
    let votes = describe_votes(leader);
    Some(format!("{votes}, which is not a majority of the previous voters ({})", join_and(voters)))
}

fn describe_votes(leader: &EpochLeader) -> String {
    let voters = join_and(&leader.granting_voters);
    format!("leader {} of epoch {} got votes only from {voters}", leader.leader, leader.epoch)
}

/// The first leader whose epoch begins at this offset or later.
fn first_leader_from(node: &Node, from: Offset) -> Option<&Arc<EpochLeader>> {
    let mut leaders = node.state().image().quorum().leader_history().iter();
    leaders.find(|leader| {
        let origin = node.log.origin(leader.record);
        origin.is_some_and(|origin| !origin.in_snapshot && origin.offset >= from)
    })
}

/// The voters of a static quorum before offset `offset`. `None` for a dynamic quorum, whose voters
/// may have changed since the last election.
fn static_voters_before(node: &Node, offset: Offset) -> Option<&[NodeId]> {
    let quorum = node.state().image().quorum();
    let earlier = |leader: &&Arc<EpochLeader>| {
        let origin = node.log.origin(leader.record);
        origin.is_some_and(|origin| origin.in_snapshot || origin.offset < offset)
    };
    let last = quorum.leader_history().iter().rev().find(earlier);
    let known = last.filter(|last| quorum.voters().is_none() && !last.voters.is_empty())?;
    Some(&known.voters)
}

/// Whether no node voted in both elections, so that they cannot belong to one quorum.
fn have_disjoint_votes(one: &EpochLeader, other: &EpochLeader) -> bool {
    let [one, other] =
        [one, other].map(|leader| leader.granting_voters.iter().collect::<HashSet<_>>());
    !one.is_empty() && !other.is_empty() && one.is_disjoint(&other)
}
