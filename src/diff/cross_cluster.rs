//! Compares two different clusters by name, ignoring values that are inherently cluster-specific.

use super::{Action, Difference};
use crate::image::Image;
use crate::kafka::configs::is_node_specific;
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
    have_topics && !share_any_id(before, after)
}

fn share_any_id(before: &Image, after: &Image) -> bool {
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

/// Strips the cluster-specific parts of a difference. Returns `None` if nothing remains.
pub(super) fn strip_cluster_specific(mut difference: Difference) -> Option<Difference> {
    let kind = difference.kind();
    let is_node_config =
        matches!(&difference.id, Id::StaticConfig(_, key) if is_node_specific(key));
    if !is_comparable_across_clusters(kind)
        || is_node_config
        || difference.action == Action::IdChanged
    {
        return None;
    }
    let count =
        |value: &Option<Value>| if let Some(Value::List(all)) = value { all.len() } else { 0 };
    // The number of replicas is comparable, but their placement is not.
    difference.fields.retain(|field| {
        is_cross_cluster_field(kind, &field.name)
            && (kind != Kind::Partition || count(&field.before) != count(&field.after))
    });
    if difference.action == Action::Recreated {
        difference.action = Action::Changed;
        // A partition keeps the id by which its counterpart is found.
        difference.former_id.take_if(|_| kind == Kind::Topic);
    }
    (difference.action != Action::Changed || !difference.fields.is_empty()).then_some(difference)
}
