//! Finds where two histories diverge, and distinguishes an uncommitted tail from a split brain.

use super::{Copy, Overlap, overlap};
use crate::ids::{NodeId, Offset};
use crate::image::EpochLeader;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Two histories that diverge.
#[derive(Clone, Debug)]
pub struct Fork {
    /// The furthest copy of the first history.
    pub left: usize,
    /// The furthest copy of the second history.
    pub right: usize,
    /// What they share, and the first record that differs.
    pub overlap: Overlap,
    pub reading: Reading,
    /// The evidence for `reading`.
    pub reasons: Vec<String>,
    /// The copy whose side continues under a leader elected without a majority of the pre-fork voters.
    pub usurped: Option<usize>,
}

impl Fork {
    /// Whether a copy is one of the two.
    pub fn names(&self, copy: usize) -> bool {
        self.left == copy || self.right == copy
    }
}

/// The interpretation of a fork.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reading {
    /// One side has a tail that is not known to be committed. The node truncates it when it follows the other side's
    /// leader.
    UncommittedTail {
        /// The copy with the tail.
        copy: usize,
    },
    /// Both sides were treated as committed, or one epoch has two leaders.
    SplitBrain,
}

/// Whether the same node continues in both histories. A node that truncates an old leader's tail never extends it, so
/// one history must have started from a copy of the other.
pub(super) fn are_clones(left: &[&Copy<'_>], right: &[&Copy<'_>]) -> bool {
    /// An isolated leader resigns well within this many milliseconds.
    const MEANWHILE: i64 = 60_000;
    let (Some(l), Some(r)) = (left.first(), right.first()) else { return false };
    let Some(difference) = overlap(l.log, r.log).difference else { return false };
    let nodes = |side: &[&Copy<'_>]| -> BTreeSet<Option<NodeId>> {
        side.iter().filter(|copy| copy.end > difference.offset).map(|copy| copy.node()).collect()
    };
    let (one, other) = (nodes(left), nodes(right));
    let mut shared = one.intersection(&other);
    let is_known = shared.clone().any(Option::is_some);
    if shared.next().is_none() {
        return false;
    }
    if let (false, Some(one), Some(other)) = (is_known, election(l, difference.offset), election(r, difference.offset))
        && apart(one, other)
    {
        return false;
    }
    let is_alone = [l, r].iter().all(|copy| copy.voters().len() == 1);
    let (old, (begun, _), new) = match difference.left.1 < difference.right.1 {
        true => (l, difference.right, r),
        false => (r, difference.left, l),
    };
    let begun = new.log.origin(begun).map_or(i64::MAX, |origin| origin.time.0);
    let ended = old.state.image().provenance().time.0;
    difference.left.1 == difference.right.1 || is_alone || ended > begun.saturating_add(MEANWHILE)
}

type Sides<'c, 'a> = (Vec<&'c Copy<'a>>, Vec<&'c Copy<'a>>);

/// Classifies a fork; `None` if the two do not differ. The left copy is the one further ahead.
// Raft: any two majorities of a voter set overlap, an epoch has one leader, and a leader has every committed record.
// Each proof of a split brain is a violation of one of these.
pub(super) fn read(
    (left, l): (usize, &Copy<'_>),
    (right, r): (usize, &Copy<'_>),
    (left_side, right_side): &Sides<'_, '_>,
    overlap: Overlap,
) -> Option<Fork> {
    let difference = overlap.difference?;
    let at = difference.offset;
    let mut proofs = Vec::new();
    if difference.left.1 == difference.right.1 {
        proofs.push(format!(
            "both records at offset {at} have epoch {}, but an epoch has only one leader",
            difference.left.1
        ));
    }
    let (of_left, of_right) = (election(l, at), election(r, at));
    // Later elections prove nothing: the voters may have been replaced one by one.
    if let (Some(one), Some(other)) = (of_left, of_right)
        && apart(one, other)
    {
        proofs.push(format!(
            "leader {} of epoch {} was elected by {} only, leader {} of epoch {} by {} only: no node voted for both",
            one.leader,
            one.epoch,
            list(&one.granting),
            other.leader,
            other.epoch,
            list(&other.granting),
        ));
    }
    // The typical case is a node that was started with a different voter list and elected itself.
    let sides = [(left, l, of_left), (right, r, of_right)];
    let mut few = sides.into_iter().filter_map(|(side, copy, leader)| {
        let leader = leader.filter(|leader| !leader.granting.is_empty())?;
        let voters = before(copy, difference.offset)?;
        let granted = leader.granting.iter().filter(|id| voters.contains(id));
        (granted.count() <= voters.len().div_euclid(2)).then_some((side, leader, voters))
    });
    let usurped = few.next().filter(|_| few.next().is_none());
    if let Some((_, leader, voters)) = usurped {
        proofs.push(format!(
            "leader {} of epoch {} got votes only from {}, which is not a majority of the earlier voters {}",
            leader.leader,
            leader.epoch,
            list(&leader.granting),
            list(voters),
        ));
    }
    let taken = |side: &[&Copy<'_>]| {
        let ends = side.iter().filter_map(|copy| copy.checkpoint_end());
        ends.max().filter(|end| *end > at)
    };
    if let Some(end) = taken(right_side) {
        let sides = match taken(left_side) {
            Some(_) => "both sides have later snapshots".to_owned(),
            None => format!(
                "a snapshot up to offset {} holds records that the side with the later epoch does not have",
                end.plus(-1)
            ),
        };
        proofs.push(format!("snapshots contain only committed records, and {sides}"));
    }
    let reading = if proofs.is_empty() { Reading::UncommittedTail { copy: right } } else { Reading::SplitBrain };
    let mut reasons = proofs;
    // Kafka: a follower truncates where its epochs diverge from the leader's, and assumes that earlier records match.
    if difference.left.1 == difference.right.1 {
        reasons.push(
            "a restart does not fix it: Kafka compares epochs, not records, and each copy would keep its own"
                .to_owned(),
        );
    }
    if reading != Reading::SplitBrain {
        reasons.push(format!(
            "nothing proves that offsets {at} to {} of epoch {} were committed there; the other side continues in \
             epoch {}",
            r.end.plus(-1),
            difference.right.1,
            difference.left.1
        ));
    }
    Some(Fork { left, right, overlap, reading, reasons, usurped: usurped.map(|(side, ..)| side) })
}

/// The first leader whose epoch begins at this offset or later.
fn election<'a>(copy: &Copy<'a>, from: Offset) -> Option<&'a Arc<EpochLeader>> {
    let mut leaders = copy.state.image().quorum().leaders().iter();
    leaders.find(|leader| {
        let origin = copy.log.origin(leader.record);
        origin.is_some_and(|origin| !origin.in_checkpoint && origin.offset >= from)
    })
}

/// The voters of a static quorum before offset `at`. `None` for a dynamic quorum, whose voters may have changed since
/// the last election.
fn before<'a>(copy: &Copy<'a>, at: Offset) -> Option<&'a [NodeId]> {
    let quorum = copy.state.image().quorum();
    let earlier = |leader: &&Arc<EpochLeader>| {
        let origin = copy.log.origin(leader.record);
        origin.is_some_and(|origin| origin.in_checkpoint || origin.offset < at)
    };
    let last = quorum.leaders().iter().rev().find(earlier);
    let known = last.filter(|last| quorum.voters().is_none() && !last.voters.is_empty())?;
    Some(&known.voters)
}

/// Whether no node voted in both elections, so that they cannot belong to one quorum.
fn apart(one: &EpochLeader, other: &EpochLeader) -> bool {
    let voted: BTreeSet<NodeId> = one.granting.iter().copied().collect();
    !voted.is_empty() && !other.granting.is_empty() && !other.granting.iter().any(|node| voted.contains(node))
}

fn list(nodes: &[NodeId]) -> String {
    let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    nodes.join(", ")
}
