//! Actions with their commands, for the fixes that several rules share. Each fits
//! [`Violations::add_fix_per_object`].

use super::{Context, Violations};
use crate::base::ids::NodeId;
use crate::base::text::join_with_noun;
use crate::kafka::admin_commands::{AdminCommand, ConfigChange};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::CONTROLLER_UNREGISTRATION;
use crate::model::Id;

/// The condition for removing a node.
pub(crate) const IF_NODE_GONE: &str = "if it never comes back";

/// The condition of [`RESTORE_DISK_FIX`] when only some of the partitions are offline.
pub(crate) const IF_OFFLINE: &str = "if a partition is offline";

/// The action for offline partitions whose only complete replica is in a missing log directory.
pub(crate) const RESTORE_DISK_FIX: &str = "restore the log directory and restart the broker, \
    because no other replica is known to be complete. If the directory cannot be restored, any \
    messages that were stored only there are lost";

pub(crate) fn unregister_broker_fix(object: &Id) -> Option<(String, AdminCommand)> {
    let Id::Broker(id) = object else { return None };
    Some((format!("unregister broker {id}"), AdminCommand::UnregisterBroker(NodeId(*id))))
}

/// Unregisters a controller, or decommissions it where metadata.version does not allow that yet. A
/// voter gets no command: it has to leave the quorum first.
pub(crate) fn retire_controller_fix(
    context: &Context<'_>,
    object: &Id,
) -> Option<(String, AdminCommand)> {
    let Id::Controller(id) = object else { return None };
    let id = Some(NodeId(*id)).filter(|id| !context.image().quorum().voter_ids().contains(id))?;
    Some(if can_unregister_controllers(context) {
        (format!("unregister controller {id}"), AdminCommand::UnregisterController(id))
    } else {
        (format!("decommission controller {id}"), AdminCommand::DecommissionController(id))
    })
}

pub(crate) fn can_unregister_controllers(context: &Context<'_>) -> bool {
    context.metadata_version() >= CONTROLLER_UNREGISTRATION
}

/// Whether `controller.quorum.voters` may still list a controller. A dynamic quorum does without
/// that setting, so there a file has to show it.
pub(crate) fn may_be_static_voter(context: &Context<'_>, id: i32) -> bool {
    context.image().quorum().voters().is_none()
        || context.cluster_features().static_voters.ids.contains(&id)
}

/// Names the brokers that are up without any replica, which people expect to take over.
pub(crate) fn add_empty_brokers_fact(context: &Context<'_>, violations: &mut Violations<'_>) {
    let empty = context.empty_brokers();
    if !empty.is_empty() {
        let brokers = join_with_noun("broker", &empty);
        violations.add_fact(
            "no replicas",
            format!(
                "There are no replicas on {brokers}, and Kafka does not rebalance automatically."
            ),
        );
    }
}

/// Adds the fixes that take the voters among the objects out of the quorum.
pub(crate) fn add_remove_voter_fixes(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    when: &'static str,
) {
    let Some(set) = context.image().quorum().voters() else {
        return violations
            .add_fix_when(when, "remove it from controller.quorum.voters on every node");
    };
    violations.add_fix_per_object(when, |object| {
        let (Id::Voter(id) | Id::Controller(id)) = object else { return None };
        let voter = set.voters.iter().find(|voter| voter.id.0 == *id)?;
        let remove =
            AdminCommand::RemoveController { id: voter.id, directory_id: voter.directory_id };
        Some((format!("remove voter {id}"), remove))
    });
}

pub(crate) fn delete_config_fix(object: &Id) -> Option<(String, AdminCommand)> {
    let Id::Config(resource, key) = object else { return None };
    let entity_type = match ConfigResourceType(resource.kind) {
        ConfigResourceType::TOPIC => "topics",
        ConfigResourceType::BROKER => "brokers",
        ConfigResourceType::BROKER_LOGGER => "broker-loggers",
        ConfigResourceType::CLIENT_METRICS => "client-metrics",
        ConfigResourceType::GROUP => "groups",
        _ => return None,
    };
    // Only brokers have a default entity.
    let name = Some(&*resource.name).filter(|name| !name.is_empty());
    let change = (name.is_some() || entity_type == "brokers")
        .then(|| ConfigChange::delete(entity_type, name, key))?;
    Some((format!("delete {}", object.describe(None)), AdminCommand::AlterConfigs(change)))
}
