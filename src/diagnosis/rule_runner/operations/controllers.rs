//! Controllers that are joining, leaving, or stopped for a restart.

use super::{MAX_LEAVE_MS, Operation};
use crate::base::ids::Timestamp;
use crate::diagnosis::rules::framework::*;
use crate::image::Controller;
use crate::model::nodes::EventTime;

pub(super) fn find(context: &Context<'_>) -> Vec<Operation> {
    let voters = context.image().quorum().voter_ids();
    let mut operations = Vec::new();
    for controller in context.image().cluster().controllers().values() {
        if !voters.contains(&NodeId(controller.id)) && controller.decommission_record.is_none() {
            operations.extend(find_join_or_leave(context, controller));
        }
    }
    for voter in voters {
        operations.extend(find_stop(context, voter));
    }
    operations
}

/// Only a dynamic quorum changes its voters while it runs (KIP-853).
fn find_join_or_leave(context: &Context<'_>, controller: &Controller) -> Option<Operation> {
    context.image().quorum().voters()?;
    let id = controller.id;
    let presence = context.presence(id);
    let is_alive = presence.is_some_and(Presence::is_alive);
    let registered = context.log().origin(controller.registration)?;

    if let Some(removal) = find_removal(context, NodeId(id)) {
        // A voter with a new disk is removed, restarted, and added again.
        let has_returned = is_alive && registered.offset > context.log().origin(removal)?.offset;
        if !has_returned {
            return Operation::new(OperationKind::ControllerLeaving(id), removal, context);
        }
    }

    let has_caught_up =
        matches!(presence, Some(Presence::Following | Presence::Running { has_caught_up: true }));
    let kind = OperationKind::ControllerJoining { id, has_caught_up };
    let joining = Operation::new(kind, controller.registration, context)?;

    // Controllers send no heartbeats. Without its files, only a recent registration suggests that
    // one is alive. Nobody adds a controller on an older release than the voters have.
    let voters = context.image().quorum().voter_ids();
    let releases = voters.iter().map(|voter| context.node(voter.0).release);
    let oldest = releases.filter(|release| release.max_level > 0).min();
    let is_fresh = presence.is_none()
        && joining.start.is_exact
        && joining.elapsed_ms < MAX_LEAVE_MS
        && Some(context.node(id).release) >= oldest;
    (is_alive || is_fresh).then_some(joining)
}

/// The record with which a node last left the voters. Before a quorum became dynamic, only its
/// elections named them.
fn find_removal(context: &Context<'_>, id: NodeId) -> Option<RecordRef> {
    let quorum = context.image().quorum();
    let sets = quorum.voter_history();
    match sets.iter().rposition(|set| set.voters.iter().any(|voter| voter.id == id)) {
        Some(last) => sets.get(last + 1).map(|set| set.record),
        None => {
            let elections = quorum.leader_history();
            let last = elections.iter().rposition(|election| election.voters.contains(&id))?;
            let next = elections.get(last + 1).map(|election| election.record);
            next.or(sets.first().map(|set| set.record))
        }
    }
}

/// The log does not record that a controller stops, so this takes its files. The stop of a combined
/// node is an operation of its broker.
fn find_stop(context: &Context<'_>, voter: NodeId) -> Option<Operation> {
    let Presence::Stopped { lag_ms } = context.presence(voter.0)? else { return None };
    if context.image().cluster().brokers().contains_key(&voter.0) {
        return None;
    }

    let elapsed_ms = lag_ms.max(0);
    let end = context.image().provenance();
    let time = Timestamp(end.time.0.saturating_sub(elapsed_ms));
    let start = EventTime { offset: end.offset, time, is_exact: true, after: None };
    Some(Operation { kind: OperationKind::VoterStopped(voter.0), start, elapsed_ms })
}
