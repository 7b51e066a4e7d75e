//! The configs that a node keeps of a deleted topic. This is the one difference between healthy
//! nodes that have applied the same records.
// Kafka: ConfigurationsDelta.replay(RemoveTopicRecord) deletes only the configs of the previous
// image, and MetadataBatchLoader puts many batches into one delta while a node catches up.

use crate::diff::{Action, Difference};
use crate::evidence::state_changing_records;
use crate::image::{ConfigResource, Image, State};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::survives_kafka_replay;
use crate::model::Id;
use crate::record::{ConfigRecord, RemoveTopicRecord};
use crate::source::RecordRef;
use itertools::{EitherOrBoth, Itertools as _};
use std::sync::Arc;

/// A topic, and the key of one of its configs.
pub(crate) type TopicConfigKey = (ConfigResource, Arc<str>);

/// The name of the topic, if a difference is that only one side has a config for it.
pub(crate) fn topic_with_extra_config(difference: &Difference) -> Option<&Arc<str>> {
    let Id::Config(resource, _) = &difference.id else { return None };
    let is_on_one_side = matches!(difference.action, Action::Added | Action::Removed);
    (is_on_one_side && resource.kind == ConfigResourceType::TOPIC.0).then_some(&resource.name)
}

/// The topic configs that one of two states of a cluster has from a snapshot, and the other lacks.
/// Empty if the records between their ends may account for that.
pub(crate) fn find_configs_of_only_one(one: &State, other: &State) -> Vec<TopicConfigKey> {
    if one.image().configs().has_keys_of(other.image().configs()) {
        return Vec::new();
    }

    let mut found = Vec::new();
    let pairs = topic_configs(one.image())
        .merge_join_by(topic_configs(other.image()), |(a, _), (b, _)| a.cmp(b));
    for pair in pairs {
        let (holder, ((resource, key), record)) = match pair {
            EitherOrBoth::Both(..) => continue,
            EitherOrBoth::Left(config) => (one, config),
            EitherOrBoth::Right(config) => (other, config),
        };
        let origin = holder.image().log().origin(record);
        if origin.is_some_and(|origin| origin.in_snapshot)
            && survives_kafka_replay(ConfigResourceType::TOPIC, key)
        {
            found.push((resource.clone(), Arc::clone(key)));
        }
    }

    if found.is_empty() || may_differ_by_records(one, other) { Vec::new() } else { found }
}

/// In the order of their topics and keys.
fn topic_configs(image: &Image) -> impl Iterator<Item = ((&ConfigResource, &Arc<str>), RecordRef)> {
    let all = image.configs().iter();
    let of_topics = all.filter(|(resource, _)| resource.kind == ConfigResourceType::TOPIC.0);
    of_topics.flat_map(|(resource, configs)| {
        configs.iter().map(move |(key, record)| ((resource, key), *record))
    })
}

/// Whether one state may have applied a change to a config that the other has not.
fn may_differ_by_records(one: &State, other: &State) -> bool {
    let is_unreliable = |state: &State| {
        state.image().is_incomplete()
            || state.defects().has_damage_errors()
            || state.open_transaction().is_some()
    };
    if is_unreliable(one) || is_unreliable(other) {
        return true;
    }

    let mut images = [one.image(), other.image()];
    images.sort_by_key(|image| image.provenance().offset);
    let [behind, ahead] = images;
    let next = behind.provenance().offset.plus(1);
    if ahead.log().first_applied_offset() > next {
        return true;
    }

    let mut keys = state_changing_records(ahead.log(), next).filter_map(|record| record.api_key());
    keys.any(|key| key == ConfigRecord::API_KEY || key == RemoveTopicRecord::API_KEY)
}
