//! Fields of topics and partitions.

use super::{Field, FieldType as T};
use crate::image::{BrokerList, Partition, Resource, Topic};
use crate::kafka::codes::{ConfigResourceType, MirrorState};
use crate::model::analysis::ConfigSource;
use crate::model::{DerivedState, Object, ObjectData, Value, ValueSink, WriteValue};
use std::borrow::Cow;

pub(crate) static TOPIC: &[Field] = &[
    Field::new("name", T::Text, "", "its name").usual().read(|o, to| to.put(o.topic().map(|t| &**t.name()))),
    Field::new("id", T::Id, "", "its id").usual().read(|o, to| to.put(o.topic().map(Topic::id))),
    Field::new("mirrorName", T::Text, "", "the cluster mirror that it is in; a draft of Kafka 4.5")
        .read(|o, to| to.put(mirror(o).map(|(name, _)| name))),
    Field::new("mirrorDesiredState", T::Text, "", "desired mirror state: MIRRORING, PAUSED or STOPPED")
        .read(|o, to| to.put(mirror(o).map(|(_, state)| state.to_string()))),
    Field::new("partitions", T::Number, "partitions", "how many partitions it has")
        .usual()
        .compute(|o, to| to.put(o.topic().map(|t| t.partitions().len()))),
    Field::new(
        "replicationFactor",
        T::Number,
        "replicas",
        "replicas of its first partition, as kafka-topics.sh reports it",
    )
    .usual()
    .compute(|o, to| to.put(o.topic().and_then(|t| t.partitions().first()).map(Partition::replica_count))),
    Field::new("replicaCount", T::Number, "replicas", "replicas of all its partitions together")
        .compute(|o, to| to.put(o.topic().map(|t| t.partitions().iter().map(Partition::replica_count).sum::<usize>()))),
    Field::new("offline", T::Number, "partitions", "partitions without a leader")
        .usual()
        .compute(|o, to| write_count(o, to, Partition::is_offline)),
    Field::new("underReplicated", T::Number, "partitions", "partitions with fewer in-sync replicas than replicas")
        .usual()
        .compute(|o, to| write_count(o, to, Partition::is_under_replicated)),
    Field::new("underMinIsr", T::Number, "partitions", "partitions that are offline or below min.insync.replicas")
        .usual()
        .derive(|o, d, to| {
            let topic = o.topic();
            let topic_override = topic.and_then(|t| d.min_isr().topic_override(t));
            write_count(o, to, |p| is_under_min_isr(p, d.min_isr().resolve(topic_override, p.leader().0).0));
        }),
    Field::new("reassigning", T::Number, "partitions", "partitions that are being reassigned")
        .usual()
        .compute(|o, to| write_count(o, to, Partition::is_reassigning)),
    Field::new("configs", T::Number, "keys", "dynamic configs of the topic").derive(|o, d, to| {
        let configs = o.topic().map(|topic| {
            let resource = Resource { kind: ConfigResourceType::TOPIC.0, name: topic.name().clone() };
            d.state().image().configs().get(&resource).map_or(0, |configs| configs.len())
        });
        to.put(configs);
    }),
    Field::new("nameTaken", T::Bool, "", "another topic has its name, and this one is only found by id")
        .derive(|o, d, to| to.put(o.topic().map(|topic| !d.state().image().topics().is_reachable_by_name(topic)))),
];

pub(crate) static PARTITION: &[Field] = &[
    Field::new("topic", T::Text, "", "name of its topic")
        .usual()
        .same_per_topic()
        .identity()
        .read(|o, to| to.put(o.topic().map(|t| &**t.name()))),
    Field::new("topicId", T::Id, "", "id of its topic")
        .same_per_topic()
        .identity()
        .read(|o, to| to.put(o.id().topic())),
    Field::new("partition", T::Number, "number", "its number in the topic")
        .usual()
        .identity()
        .packed(|p| Some(p.id().into())),
    Field::new("leader", T::Number, "broker id", "its leader; null when it is offline")
        .usual()
        .packed(|p| Some(p.leader().0.into()).filter(|_| !p.is_offline())),
    Field::new("replicas", T::Numbers, "broker ids", "its replicas, the preferred leader first")
        .usual()
        .brokers(BrokerList::Replicas),
    Field::new("isr", T::Numbers, "broker ids", "its in-sync replicas").usual().brokers(BrokerList::Isr),
    Field::new("addingReplicas", T::Numbers, "broker ids", "replicas that a reassignment adds")
        .brokers(BrokerList::Adding),
    Field::new("removingReplicas", T::Numbers, "broker ids", "replicas that a reassignment removes")
        .brokers(BrokerList::Removing),
    Field::new("elr", T::Numbers, "broker ids", "eligible leader replicas").brokers(BrokerList::Elr),
    Field::new("lastKnownElr", T::Numbers, "broker ids", "last known eligible leader replicas")
        .brokers(BrokerList::LastKnownElr),
    Field::new("directories", T::Ids, "", "log directory of each replica").directories(),
    Field::new("leaderRecoveryState", T::Text, "", "RECOVERED, or RECOVERING after an unclean election")
        .one_of(|| vec!["RECOVERED", "RECOVERING"])
        .read(|o, to| to.put(o.partition().map(|p| if p.is_recovering() { "RECOVERING" } else { "RECOVERED" }))),
    Field::new("leaderEpoch", T::Number, "epoch", "increases with every election")
        .usual()
        .volatile()
        .packed(|p| Some(p.leader_epoch().0.into())),
    Field::new("partitionEpoch", T::Number, "epoch", "increases with every change record")
        .usual()
        .volatile()
        .packed(|p| Some(p.partition_epoch().0.into())),
    Field::new("leaderSince", T::Time, "", "when its leader last changed; null in JSON if only a snapshot shows it")
        .same_per_snapshot()
        .derive(|o, d, to| to.put(d.written_at(o, |o| Some(o.partition()?.leader_record())))),
    Field::new("replicaCount", T::Number, "replicas", "how many replicas it has")
        .counted(Partition::replica_count)
        .computed(),
    Field::new("isrCount", T::Number, "replicas", "how many replicas are in sync")
        .counted(Partition::isr_count)
        .computed(),
    Field::new("minIsr", T::Number, "replicas", "the effective min.insync.replicas")
        .usual()
        .derive(|o, d, to| to.put(min_isr(o, d).map(|(min, _, _)| min))),
    Field::new(
        "minIsrFrom",
        T::Text,
        "",
        "where that is set: topic, broker (that leads), cluster-default, broker-static, default",
    )
    .one_of(|| ConfigSource::ALL.map(ConfigSource::name).into())
    .derive(|o, d, to| to.put(min_isr(o, d).map(|(_, source, _)| source.name()))),
    Field::new("offline", T::Bool, "", "it has no leader")
        .compute(|o, to| to.put(o.partition().map(Partition::is_offline))),
    Field::new("leaderNotLive", T::Bool, "", "its leader is fenced or not registered")
        .derive(|o, d, to| to.put(o.partition().map(|p| !p.is_offline() && !d.is_live(p.leader().0)))),
    Field::new("underReplicated", T::Bool, "", "fewer in-sync replicas than replicas, not counting those being added")
        .compute(|o, to| to.put(o.partition().map(Partition::is_under_replicated))),
    Field::new("underMinIsr", T::Bool, "", "offline, or fewer in-sync replicas than minIsr")
        .derive(|o, d, to| to.put(min_isr(o, d).map(|(min, _, p)| is_under_min_isr(p, min)))),
    Field::new("atMinIsr", T::Bool, "", "exactly minIsr in-sync replicas")
        .derive(|o, d, to| to.put(min_isr(o, d).map(|(min, _, p)| isr_count(p) == min))),
    Field::new("preferredLeader", T::Number, "broker id", "its first replica")
        .compute(|o, to| to.put(o.partition_view().and_then(|v| v.replicas.first()))),
    Field::new("notPreferredLeader", T::Bool, "", "its first replica does not lead it")
        .compute(|o, to| to.put(o.partition().map(|p| !p.has_preferred_leader()))),
    Field::new("reassigning", T::Bool, "", "replicas are being added or removed")
        .compute(|o, to| to.put(o.partition().map(Partition::is_reassigning))),
];

/// The id of a log directory.
pub(super) struct DirectoryId(pub(super) crate::base::ids::Uuid);

impl WriteValue for DirectoryId {
    fn put(self, to: &mut dyn ValueSink) {
        to.scalar(&Value::Directory(self.0));
    }
}

fn mirror<'a>(object: &Object<'a>) -> Option<(Cow<'a, str>, MirrorState)> {
    let record = match object.data() {
        ObjectData::Topic(topic) => topic.mirror(),
        ObjectData::Mirror(record) => record,
        _ => None,
    };
    object.records().mirror(record?)
}

fn write_count(object: &Object<'_>, to: &mut dyn ValueSink, predicate: impl Fn(&Partition) -> bool) {
    to.put(object.topic().map(|topic| topic.partitions().iter().filter(|p| predicate(p)).count()));
}

fn isr_count(partition: &Partition) -> i32 {
    i32::try_from(partition.isr_count()).unwrap_or(i32::MAX)
}

fn is_under_min_isr(partition: &Partition, min: i32) -> bool {
    partition.is_offline() || isr_count(partition) < min
}

#[inline(always)]
fn min_isr<'a>(object: &Object<'a>, derived: &DerivedState<'a>) -> Option<(i32, ConfigSource, &'a Partition)> {
    let (topic, partition) = (object.topic()?, object.partition()?);
    let topic_override = *object.min_isr.get_or_init(|| derived.min_isr().topic_override(topic));
    let (min, source) = derived.min_isr().resolve(topic_override, partition.leader().0);
    Some((min, source, partition))
}
