//! Compares two different clusters by name, ignoring values that are inherently cluster-specific.

use super::{Action, Difference};
use crate::image::{ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::is_node_specific;
use crate::log::ServerProperties;
use crate::model::effective_configs::setting_name;
use crate::model::{Id, Kind, Value};
use std::collections::HashSet;

/// Whether two states are from different clusters: their cluster ids differ, or both have topics
/// but they share no topic, ACL, directory or incarnation id.
pub(crate) fn are_different_clusters(before: &Image, after: &Image) -> bool {
    let id = |image: &Image| image.log().side_files().cluster_id().map(str::to_owned);
    if id(before).zip(id(after)).is_some_and(|(one, other)| one != other) {
        return true;
    }
    let have_topics = !before.topics().is_empty() && !after.topics().is_empty();
    // The IDs that they share may be among the unknown ones.
    let is_known = before.unknowns().is_none() && after.unknowns().is_none();
    is_known && have_topics && !share_any_id(before, after)
}

/// Whether two states have a topic, ACL, directory or incarnation id in common.
pub(crate) fn share_any_id(before: &Image, after: &Image) -> bool {
    let directories = |image: &Image| {
        let brokers =
            image.cluster().brokers().values().filter_map(|broker| image.broker_view(broker));
        brokers
            .flat_map(|view| view.log_dirs.iter().chain([view.broker.incarnation]))
            .collect::<HashSet<_>>()
    };
    before.topics().iter().any(|topic| after.topics().by_id(topic.id()).is_some())
        || before.acls().keys().any(|id| after.acls().contains_key(id))
        || !directories(before).is_disjoint(&directories(after))
}

/// Whether objects of a kind mean anything in another cluster.
pub(super) fn is_comparable_across_clusters(kind: Kind) -> bool {
    !matches!(kind, Kind::ProducerIds | Kind::Token | Kind::EpochLeader | Kind::Provenance)
}

/// Whether a field, or a subfield, means anything in another cluster.
pub(super) fn is_cross_cluster_field(kind: Kind, name: &str) -> bool {
    const ID_FIELDS: [&str; 5] =
        ["directoryId", "epoch", "incarnationId", "logDirs", "cordonedLogDirs"];
    const STATUS_FIELDS: [&str; 3] = ["fenced", "inControlledShutdown", "zkMigrationReady"];
    match kind {
        Kind::Topic => name != "id",
        Kind::Partition => name == "replicas",
        Kind::Broker | Kind::Controller | Kind::Voter => {
            !(name.starts_with("endpoints")
                || ID_FIELDS.contains(&name)
                || STATUS_FIELDS.contains(&name))
        }
        Kind::Scram => name == "iterations",
        _ => true,
    }
}

/// Whether it is a static config whose value is an ID, an address or a path.
pub(super) fn is_local_config(id: &Id) -> bool {
    const ENDINGS: [&str; 8] =
        [".voters", ".servers", ".connect", ".url", ".location", ".path", ".dir", ".dirs"];
    let Id::StaticConfig(_, key) = id else { return false };
    is_node_specific(key) || ENDINGS.iter().any(|ending| key.ends_with(ending))
}

/// The object that stands for a default of topics, wherever and under whichever synonym it is set.
pub(super) fn topic_default_id(key: &str) -> Id {
    let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: "".into() };
    Id::Config(resource, setting_name(key).into())
}

/// The file of another cluster to compare `file` with: one with the same roles or else a shared
/// one, and if possible with the same node ID.
pub(super) fn find_counterpart<'a>(
    file: &ServerProperties,
    others: &'a [ServerProperties],
) -> Option<&'a ServerProperties> {
    let has_other_roles = |other: &ServerProperties| {
        other.is_broker() != file.is_broker() || other.is_controller() != file.is_controller()
    };
    let alike = others.iter().filter(|other| {
        !has_other_roles(other)
            || (other.may_be_of_broker() && file.may_be_of_broker())
            || (other.is_controller() && file.is_controller())
    });
    // Most keys of a combined node are those of its broker.
    alike.min_by_key(|other| {
        (has_other_roles(other), !other.is_broker(), other.node_id() != file.node_id())
    })
}

/// Strips the cluster-specific parts of a difference. Returns `None` if nothing remains.
pub(super) fn strip_cluster_specific(mut difference: Difference) -> Option<Difference> {
    let kind = difference.kind();
    if !is_comparable_across_clusters(kind)
        || is_local_config(&difference.id)
        || difference.action == Action::IdChanged
    {
        return None;
    }

    // The number of replicas is comparable, but their placement is not. During a reassignment, they
    // include those that are leaving.
    let count =
        |value: Option<&Value>| if let Some(Value::List(all)) = value { all.len() } else { 0 };
    let [old, new] = difference.old_and_new("replicas").map(count);
    let [old_leaving, new_leaving] = difference.old_and_new("removingReplicas").map(count);
    let has_same_count = old + new_leaving == new + old_leaving;
    difference.fields.retain(|field| {
        is_cross_cluster_field(kind, &field.name) && (kind != Kind::Partition || !has_same_count)
    });
    if difference.action == Action::Recreated {
        difference.action = Action::Changed;
        // A partition keeps the id by which its counterpart is found.
        difference.former_id.take_if(|_| kind == Kind::Topic);
    }
    (difference.action != Action::Changed || !difference.fields.is_empty()).then_some(difference)
}
