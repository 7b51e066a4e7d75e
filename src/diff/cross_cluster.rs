//! Compares two different clusters by name, ignoring values that are inherently cluster-specific.

use super::{Action, Difference};
use crate::image::Image;
use crate::kafka::configs::is_node_specific;
use crate::model::{Id, Kind, Value};
use std::collections::HashSet;

/// Whether two states are from different clusters: their cluster ids differ, or both have topics but they share no
/// topic, ACL, directory or incarnation id.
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
        let brokers = image.cluster().brokers().values();
        let all = brokers.filter_map(|broker| image.broker(broker)).flat_map(|view| {
            let log_dirs = view.log_dirs.iter().collect::<Vec<_>>();
            log_dirs.into_iter().chain([view.broker.incarnation])
        });
        all.collect::<HashSet<_>>()
    };
    before.topics().iter().any(|topic| after.topics().by_id(topic.id()).is_some())
        || before.acls().iter().any(|(id, _)| after.acls().get(id).is_some())
        || !directories(before).is_disjoint(&directories(after))
}

/// Strips the cluster-specific parts of a difference. Returns `None` if nothing remains.
pub(super) fn strip_cluster_specific(mut difference: Difference) -> Option<Difference> {
    let kind = difference.kind();
    let is_cluster_specific = match &difference.id {
        Id::StaticConfig(_, key) => is_node_specific(key),
        _ => matches!(kind, Kind::ProducerIds | Kind::Token | Kind::EpochLeader | Kind::Provenance),
    };
    if is_cluster_specific || difference.action == Action::Renumbered {
        return None;
    }
    difference.fields.retain(|field| match (kind, &*field.name) {
        (Kind::Topic, name) => name != "id",
        // The replica count is comparable across clusters, but placement is not.
        (Kind::Partition, "replicas") => list_len(&field.before) != list_len(&field.after),
        (Kind::Partition, _) => false,
        (Kind::Broker | Kind::Controller | Kind::Voter, name) => {
            !name.starts_with("endpoints")
                && !matches!(
                    name,
                    "directoryId"
                        | "epoch"
                        | "fenced"
                        | "inControlledShutdown"
                        | "incarnationId"
                        | "logDirs"
                        | "cordonedLogDirs"
                        | "zkMigrationReady"
                )
        }
        (Kind::Scram, name) => name == "iterations",
        _ => true,
    });
    if difference.action == Action::Recreated {
        difference.action = Action::Changed;
        difference.former_id = None;
    }
    (difference.action != Action::Changed || !difference.fields.is_empty()).then_some(difference)
}

fn list_len(value: &Option<Value>) -> usize {
    match value {
        Some(Value::List(all)) => all.len(),
        _ => 0,
    }
}
