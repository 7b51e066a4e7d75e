//! Actions with their commands, for the fixes that several rules share. Each fits
//! [`Violations::add_fix_per_object`].

use super::{Check, Context, PartitionContext, PartitionName, Severity, Violations};
use crate::base::ids::NodeId;
use crate::base::problem::{Fix, FixAction};
use crate::base::text::{Thousands, join_all_with_noun, join_with_noun};
use crate::image::{BrokerState, Image};
use crate::kafka::admin_commands::{AdminCommand, ConfigChange, UpgradeType};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::DangerousConfig;
use crate::kafka::features::ELR_VERSION;
use crate::kafka::levels::CONTROLLER_UNREGISTRATION;
use crate::model::Id;
use crate::model::nodes::ids::broker_and_voter_ids;
use crate::model::nodes::{ConfigRoute, admin_endpoints, newer_config_tool_needed};
use crate::predict::upgrade::{RetirementKind, VoterSource};

/// The condition for removing a node.
pub(crate) const IF_NODE_GONE: &str = "if it never comes back";

/// The warning before an ACL that had no effect is replaced by one that has.
pub(crate) const IF_ACL_MAY_APPLY: &str = "if you accept that the ACL then takes effect, which could open access or cut off clients and nodes";

/// The warning before a broker config is changed, if it needs one.
pub(crate) fn broker_config_warning(key: &str) -> Option<&'static str> {
    DangerousConfig::of(ConfigResourceType::BROKER, key).map(DangerousConfig::warning)
}

// Checked with Kafka 4.4.0: a controller that gets only the authorizer refuses all brokers.
pub(crate) fn enable_authorizer_fix(context: &Context<'_>) -> Fix {
    let action = "add the principal that the nodes use among themselves to super.users on all \
         brokers and controllers. Only then give them all the same authorizer.class.name, and \
         restart them one at a time";
    Fix::restart(broker_and_voter_ids(context.image()), action).dangerous(
        "if you accept that this cuts off any node or client that neither super.users nor an ACL \
         allows",
    )
}

/// What is left for an offline partition if the brokers that it waits for have lost their data.
/// It is one of `offline_count` such partitions.
pub(crate) fn lost_data_fix(
    context: &Context<'_>,
    name: PartitionName<'_>,
    offline_count: u64,
) -> Option<Fix> {
    let PartitionName(topic, id) = name;
    let view = context.image().partition_view(topic.partition(id)?);
    let replicas = view.replicas.iter().map(NodeId);
    if view.replicas.len() < 2 {
        let restore = FixAction::RestoreOnlyReplica {
            partition: name.to_string(),
            brokers: replicas.collect(),
        };
        return Some(Fix::from(restore).when("if a broker's data is lost"));
    }

    // A replica that came back empty has a way to keep the messages: see replaced-directory.
    let is_replaced = |broker| {
        let found = context.replaced_replicas.get(&(topic.id(), id, broker));
        found.is_some_and(|(replica, contents)| !replica.has_led && contents.suggests_loss())
    };
    if view.replicas.iter().any(is_replaced) {
        return None;
    }

    if !view.replicas.iter().any(|id| context.brokers.state(id) == BrokerState::Active) {
        let is_complete = |id| view.isr.iter().chain(view.elr.iter()).any(|member| member == id);
        let behind = Vec::from_iter(replicas.filter(|id| !is_complete(id.0)));
        if behind.is_empty() {
            return None;
        }
        let start = format!(
            "start {}. A replica of {name} that is behind can then become the leader, but only \
             in an unclean election",
            join_all_with_noun("broker", &behind)
        );
        return Some(Fix::start(behind, start).last_resort(
            "if all complete replicas are lost, and you accept losing the messages that the new \
             leader lacks",
        ));
    }

    // With several ELR members, other complete replicas are down as well. Kafka does not elect the
    // longest log, so replicas that survived can lose messages too.
    let warning = if view.eligible_replicas().count() < 2 {
        "if a broker's data is lost, and you accept losing the messages that the new leader lacks"
    } else {
        "if the data of all these brokers is lost, and you accept losing the messages that the \
         new leader lacks"
    };
    let mut action = "run an unclean election".to_owned();
    if let count @ 2.. = offline_count {
        action += &format!(". This command is for one of the {} partitions", Thousands(count));
    }
    let election = AdminCommand::ElectUnclean { topic: topic.name().to_string(), partition: id };
    Some(Fix::new(action).command(context.admin_command(election)).last_resort(warning))
}

pub(crate) fn unregister_broker_fix(object: &Id) -> Option<(String, AdminCommand)> {
    let Id::Broker(id) = object else { return None };
    Some((format!("unregister broker {id}"), AdminCommand::UnregisterBroker(NodeId(*id))))
}

/// Adds the fixes that unregister the controllers among the objects, or decommission them where
/// metadata.version does not allow that yet. A voter gets none: it has to leave the quorum first.
pub(crate) fn add_retire_controller_fixes(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    when: impl Into<Option<&'static str>>,
) {
    let kind = if can_unregister_controllers(context) {
        RetirementKind::Unregister
    } else {
        RetirementKind::Decommission
    };

    let mut ids = Vec::new();
    for object in violations.first_ids() {
        if let Id::Controller(id) | Id::Voter(id) = object
            && !context.image().quorum().voter_ids().contains(&NodeId(*id))
        {
            ids.push(*id);
        }
    }

    let when = when.into();
    for step in context.voter_changes().prepare_stop(&ids) {
        violations.add_fix(step.when(when));
    }
    violations.add_steps_per_controller(when, |id| {
        if !ids.contains(&id) {
            return Vec::new();
        }
        vec![context.voter_changes().retire(kind, id, false)]
    });
}

/// Adds the steps that come before a restart of `nodes`, if a voter is among them.
pub(crate) fn add_restart_preparations(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    nodes: &[i32],
) {
    if context.image().quorum().voter_ids().iter().any(|voter| nodes.contains(&voter.0)) {
        for step in context.voter_changes().prepare_restarts() {
            violations.add_fix(step);
        }
    }
}

pub(crate) fn can_unregister_controllers(context: &Context<'_>) -> bool {
    context.metadata_version() >= CONTROLLER_UNREGISTRATION
}

/// Names the brokers that are up without any replica, which people expect to take over.
pub(crate) fn add_empty_brokers_fact(context: &Context<'_>, violations: &mut Violations<'_>) {
    let empty = context.empty_brokers();
    if !empty.is_empty() {
        let brokers = join_with_noun("broker", &empty);
        violations.add_note(format!(
            "There are no replicas on {brokers}, and Kafka does not rebalance automatically."
        ));
    }
}

/// Adds the steps that take the voter among the objects out of the quorum.
pub(crate) fn add_remove_voter_fixes(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    when: &'static str,
) {
    let Some(&(Id::Voter(id) | Id::Controller(id))) = violations.first_ids().first() else {
        return;
    };
    if has_voters_only_from_observer(context) {
        let fix = format!(
            "run `kraftlens audit` with a controller's directory too. Only a broker's own list \
             shows that node {id} is a voter"
        );
        return violations.add_fix_when(when, fix);
    }

    let is_listed = context.cluster_features().static_voters.ids.contains(&id);
    for step in context.voter_changes().remove_voter(id, is_listed) {
        violations.add_fix_when(when, step);
    }

    // Each removal changes what the next one takes.
    if violations.first_ids().len() > 1 {
        violations.add_fix_when(when, "run `kraftlens audit` again for the next voter");
    }
}

/// Once the last election has left the log, a broker's `quorum-state` has the voters of its own
/// config, which may have been edited ahead of the controllers'.
fn has_voters_only_from_observer(context: &Context<'_>) -> bool {
    let quorum = context.image().quorum();
    let Some((owner, _)) = context.node_and_directory_id else { return false };
    let voters = quorum.voter_ids();
    quorum.voters().is_none()
        && quorum.leader_history().is_empty()
        && context.cluster_features().static_voters.source != VoterSource::CommandLine
        && !context.given_nodes.iter().chain([&owner]).any(|node| voters.contains(node))
}

/// The steps that make a config change in this state: its command if Kafka would accept that, or
/// else what has to happen first.
pub(crate) fn config_change_fixes(
    image: &Image,
    action: String,
    mut change: ConfigChange,
) -> Vec<Fix> {
    let endpoints = admin_endpoints(image);
    let route = ConfigRoute::find(&change, image);
    change.is_sent_to_controllers |= route == ConfigRoute::Controllers;
    let tool_note = newer_config_tool_needed(&change, image).map_or_else(String::new, |release| {
        format!(". This needs the kafka-configs.sh of Kafka {release} or later")
    });

    let text = match route {
        ConfigRoute::Brokers | ConfigRoute::Controllers => {
            return vec![change.into_fix(format!("{action}{tool_note}"), &endpoints)];
        }
        ConfigRoute::NeedsElrDisabled => {
            let disable = vec![(ELR_VERSION.to_owned(), 0)];
            let disable = AdminCommand::UpdateFeatures(UpgradeType::SafeDowngrade, disable);
            let first = "disable eligible leader replicas, which forbid any change to this config";
            return vec![
                Fix::new(first).command(disable.command(&endpoints)),
                change.into_fix(format!("then {action}{tool_note}"), &endpoints),
            ];
        }
        ConfigRoute::NeedsRunningBroker(id) => format!(
            "{action} with kafka-configs.sh once node {id} is up as a broker. Until then, \
             the tool times out{tool_note}"
        ),
        ConfigRoute::NeedsRegistration(id) => format!(
            "{action} with kafka-configs.sh while a broker with ID {id} is running, for example an \
             empty, temporary one. Kafka rejects changes to the configs of an unregistered node\
             {tool_note}"
        ),
        ConfigRoute::InvalidNodeId => {
            format!("ignore it. No command can {action}, because the name is not a node ID")
        }
    };
    vec![Fix { config_edits: change.broker_edits(), ..Fix::new(text) }]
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

/// Says how many more voters may fail while these are down, as a sentence.
pub(crate) fn describe_quorum_margin(context: &Context<'_>, down: &[i32]) -> String {
    let voters = context.image().quorum().voter_ids();
    let is_down = |id: &NodeId| {
        down.contains(&id.0)
            || (context.brokers.state(id.0) == BrokerState::Fenced
                && !context.is_only_controller_now(id.0))
    };
    let left = voters.iter().filter(|id| !is_down(id)).count();
    let needed = voters.len() / 2 + 1;

    let counts =
        format!("The quorum needs {needed} of its {} voters, and has {left} left", voters.len());
    if left == needed {
        format!("{counts}, so losing one more would stop it.")
    } else {
        format!("{counts}.")
    }
}

/// Makes the problem of a partition rule a note, if every partition that violates the rule
/// `awaits_refill`. Returns whether it did.
pub(crate) fn explain_by_refill(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    awaits_refill: impl Fn(&PartitionContext<'_>) -> bool,
) -> bool {
    let Check::Partitions { is_violated, .. } = violations.rule.check else { return false };
    let brokers = context.registered_brokers().map(|broker| broker.id);
    let refilling: Vec<i32> =
        brokers.filter(|id| context.operations.refill(*id).is_some()).collect();
    if refilling.is_empty() || violations.first_ids().is_empty() {
        return false;
    }

    for topic in context.image().topics().iter() {
        let min_isr = context.min_isr.topic_override(topic);
        for state in topic.partitions() {
            let partition = PartitionContext::new(context, topic, state, min_isr);
            if is_violated(&partition) && !awaits_refill(&partition) {
                return false;
            }
        }
    }

    let brokers = join_with_noun("broker", &refilling);
    violations.set_severity(Severity::Info);
    violations
        .set_summary(format!("replicas are being copied to a new log directory on {brokers}"));
    violations.add_fix(Fix::wait(format!(
        "do not stop another broker until the replicas on {} are back in the ISR",
        join_all_with_noun("broker", &refilling)
    )));
    true
}
