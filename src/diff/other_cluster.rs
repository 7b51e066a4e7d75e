//! Compares two different clusters by name, ignoring values that are inherently cluster-specific.

use super::{Action, Difference};
use crate::image::Image;
use crate::kafka::configs::is_of_one_node;
use crate::model::{Id, Kind, Value};
use std::collections::HashSet;

/// Whether two states are from different clusters: their cluster ids differ, or both have topics but they share no
/// topic, ACL, directory or incarnation id.
pub fn are_of_two_clusters(before: &Image, after: &Image) -> bool {
    let id = |image: &Image| image.log().side_files().cluster_id().map(str::to_owned);
    if id(before).zip(id(after)).is_some_and(|(one, other)| one != other) {
        return true;
    }
    let have_topics = !before.topics().is_empty() && !after.topics().is_empty();
    have_topics && !have_anything_in_common(before, after)
}

fn have_anything_in_common(before: &Image, after: &Image) -> bool {
    let directories = |image: &Image| {
        let brokers = image.cluster().brokers().values();
        let all = brokers.filter_map(|broker| image.broker(broker)).flat_map(|view| {
            let own = view.log_dirs.iter().collect::<Vec<_>>();
            own.into_iter().chain([view.broker.incarnation])
        });
        all.collect::<HashSet<_>>()
    };
    before.topics().iter().any(|topic| after.topics().by_id(topic.id()).is_some())
        || before.acls().iter().any(|(id, _)| after.acls().get(id).is_some())
        || !directories(before).is_disjoint(&directories(after))
}

/// Strips the cluster-specific parts of a difference. Returns `None` if nothing remains.
pub(super) fn by_name(mut difference: Difference) -> Option<Difference> {
    let kind = difference.kind();
    let is_of_one = match &difference.id {
        Id::StaticConfig(_, key) => is_of_one_node(key),
        _ => matches!(kind, Kind::ProducerIds | Kind::Token | Kind::EpochLeader | Kind::Provenance),
    };
    if is_of_one || difference.action == Action::Renumbered {
        return None;
    }
    difference.fields.retain(|field| match (kind, &*field.name) {
        (Kind::Topic, name) => name != "id",
        // The replica count is comparable across clusters, but placement is not.
        (Kind::Partition, "replicas") => count(&field.before) != count(&field.after),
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
        difference.former = None;
    }
    (difference.action != Action::Changed || !difference.fields.is_empty()).then_some(difference)
}

fn count(value: &Option<Value>) -> usize {
    match value {
        Some(Value::List(all)) => all.len(),
        _ => 0,
    }
}
