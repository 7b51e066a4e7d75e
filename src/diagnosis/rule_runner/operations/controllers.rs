//! Controllers that are joining, leaving, or stopped for a restart.

use super::{EarlierRegistrations, MAX_LEAVE_MS, Operation};
use crate::base::ids::Timestamp;
use crate::diagnosis::rules::framework::*;
use crate::image::Controller;
use crate::model::nodes::EventTime;

pub(super) fn find(context: &Context<'_>, earlier: &EarlierRegistrations) -> Vec<Operation> {
    let mut operations = Vec::new();
    for controller in non_voters(context) {
        operations.extend(find_join_or_leave(context, controller, earlier));
    }
    for voter in context.image().quorum().voter_ids() {
        operations.extend(find_stop(context, voter));
    }
    operations
}

/// The controllers of which the metadata does not show whether they are new or retired.
pub(super) fn find_possibly_new(context: &Context<'_>) -> Vec<i32> {
    let possibly_new = non_voters(context).into_iter().filter(|it| may_be_new(context, it));
    possibly_new.map(|controller| controller.id).collect()
}

/// The registered controllers that neither vote nor are decommissioned. Only a dynamic quorum
/// changes its voters while it runs (KIP-853), so there are none in a static one.
fn non_voters<'a>(context: &Context<'a>) -> Vec<&'a Controller> {
    let mut found: Vec<&Controller> = Vec::new();
    let Some(set) = context.image().quorum().voters() else { return found };
    for controller in context.image().cluster().controllers().values() {
        let is_voter = set.voters.iter().any(|voter| voter.id.0 == controller.id);
        if !is_voter && controller.decommission_record.is_none() {
            found.push(controller);
        }
    }
    found
}

fn find_join_or_leave(
    context: &Context<'_>,
    controller: &Controller,
    earlier: &EarlierRegistrations,
) -> Option<Operation> {
    let id = controller.id;
    let presence = controller_presence(context, id);
    let is_alive = presence.is_some_and(Presence::is_alive);

    let removal = find_removal(context, NodeId(id));
    if let Some(removal) = removal
        && !context.has_controller_registered_since(id, removal)
    {
        return Operation::new(OperationKind::ControllerLeaving(id), removal, context);
    }

    // A retired controller also registers again, from the temporary node that unblocks an upgrade.
    let may_be_retired = removal.is_some()
        || earlier.controllers.contains_key(&id)
        || !may_be_new(context, controller);
    let has_caught_up =
        matches!(presence, Some(Presence::Following | Presence::Running { has_caught_up: true }));
    let kind = OperationKind::ControllerJoining { id, has_caught_up, may_be_retired };
    let joining = Operation::new(kind, controller.registration, context)?;

    // Controllers send no heartbeats. Without its files, only a recent first registration suggests
    // that one is alive.
    let is_fresh = presence.is_none()
        && !may_be_retired
        && joining.start.is_exact
        && joining.elapsed_ms < MAX_LEAVE_MS;
    (is_alive || is_fresh).then_some(joining)
}

/// What a node's files show about its controller. A node that gave up that role keeps its ID, so a
/// broker's files count only if its `server.properties` still has the role.
fn controller_presence(context: &Context<'_>, id: i32) -> Option<Presence> {
    let is_controller = match context.file_with_roles(id) {
        Some(file) => file.is_controller(),
        None => !context.node(id).is_broker,
    };
    if is_controller { context.presence(id) } else { None }
}

/// Whether nothing in the metadata shows that a controller without a vote is retired.
fn may_be_new(context: &Context<'_>, controller: &Controller) -> bool {
    // A voter with a new disk is removed, restarted, and added again.
    let id = controller.id;
    let removal = find_removal(context, NodeId(id));
    if removal.is_some_and(|removal| !context.has_controller_registered_since(id, removal))
        || registered_in_static_quorum(context, controller)
    {
        return false;
    }

    // Nobody adds a controller on an older release than the voters have.
    let voters = context.image().quorum().voter_ids();
    let releases = voters.iter().map(|voter| context.node(voter.0).release);
    let oldest = releases.filter(|release| release.max_level > 0).min();
    Some(context.node(controller.id).release) >= oldest
}

/// A static quorum has no controllers that wait to be added.
fn registered_in_static_quorum(context: &Context<'_>, controller: &Controller) -> bool {
    let Some((_, record)) = context.image().quorum().kraft_version() else { return false };
    let Some(made_dynamic) = context.log().origin(record) else { return false };
    let Some(registered) = context.log().origin(controller.registration) else { return false };
    !made_dynamic.in_snapshot && registered.offset < made_dynamic.offset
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
