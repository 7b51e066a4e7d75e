//! Fields of topics and partitions.

use super::{Field, FieldType as T};
use crate::image::{BrokerList, ConfigResource, Partition};
use crate::kafka::codes::{ConfigResourceType, MirrorState};
use crate::kafka::configs::{self, ConfigKey, Scope, Type};
use crate::model::availability::{MIN_ISR_KEY, OfflineCause};
use crate::model::effective_configs::{ConfigSource, MAIN_TOPIC_KEYS, TopicCell};
use crate::model::{
    DerivedState, Object, ObjectData, PossibleValues, Value, ValueSink, WriteValue,
};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::LazyLock;

pub(super) static TOPIC: &[Field] = &[
    Field::text("name", "its name").default_column().read(|o, to| to.put(o.topic_name())),
    Field::new("id", T::Uuid, "", "its ID").default_column().read(|o, to| to.put(o.id().topic())),
    Field::text("mirrorName", "the cluster mirror that it is in; a draft of Kafka 4.5")
        .read(|o, to| to.put(mirror_name_and_state(o).map(|(name, _)| name))),
    Field::text("mirrorDesiredState", "desired mirror state: MIRRORING, PAUSED or STOPPED")
        .read(|o, to| to.put(mirror_name_and_state(o).map(|(_, state)| state.to_string()))),
    Field::number("partitions", "partitions", "how many partitions it has")
        .default_column()
        .derive(|o, to| to.put(o.topic().map(|t| t.partitions().len()))),
    Field::number(
        "replicationFactor",
        "replicas",
        "replicas of its first partition, as kafka-topics.sh reports it",
    )
    .default_column()
    .derive(|o, to| {
        let first = o.topic().and_then(|t| t.partitions().first());
        to.put(first.map(|first| o.records().replication_factor(first)))
    }),
    Field::number("replicaCount", "replicas", "replicas of all its partitions together").derive(
        |o, to| {
            to.put(
                o.topic()
                    .map(|t| t.partitions().iter().map(Partition::replica_count).sum::<usize>()),
            )
        },
    ),
    Field::number("offline", "partitions", "partitions without a leader")
        .default_column()
        .derive(|o, to| write_partition_count(o, to, Partition::is_offline)),
    Field::number(
        "underReplicated",
        "partitions",
        "partitions with fewer in-sync replicas than replicas",
    )
    .default_column()
    .derive(|o, to| write_partition_count(o, to, Partition::is_under_replicated)),
    Field::number(
        "underMinIsr",
        "partitions",
        "partitions that are offline or below min.insync.replicas; null if unknown",
    )
    .estimated_by(estimate_count_under_min_isr)
    .default_column()
    .derive_from_state(|o, d, to| match count_under_min_isr(o, d) {
        Some((known, 0)) => to.put(known),
        Some((0, _)) => to.guess(&Value::Unknown),
        Some((known, _)) => to.guess(&Value::AtLeast(known as u64)),
        None => to.null(),
    }),
    Field::number("reassigning", "partitions", "partitions that are being reassigned")
        .default_column()
        .derive(|o, to| write_partition_count(o, to, Partition::is_reassigning)),
    Field::number("configs", "keys", "dynamic configs of the topic").derive_from_state(
        |o, d, to| {
            to.put(o.topic().map(|t| {
                d.state().image().configs().for_topic(t.name()).map_or(0, |configs| configs.len())
            }));
        },
    ),
    Field::number("retention.ms", "ms", "the effective value; -1 for no limit, null if unknown")
        .in_unit_of_key()
        .topic_config(),
    Field::number(
        "retention.bytes",
        "bytes",
        "the effective value; -1 for no limit, null if unknown",
    )
    .in_unit_of_key()
    .topic_config(),
    Field::text("cleanup.policy", "the effective policies, sorted; null if unknown").topic_config(),
    Field::number(MIN_ISR_KEY, "replicas", "the effective value; null if unknown").topic_config(),
    Field::new(
        "configsDiffer",
        T::Texts,
        "",
        "those of these four in which its brokers differ; the column has the least safe value",
    )
    .estimated_by(estimate_differing_configs)
    .derive_from_state(|o, d, to| {
        to.put_all(MAIN_TOPIC_KEYS.into_iter().filter(|key| config_cell(key, o, d).differs));
    }),
    Field::flag("nameTaken", "another topic has its name, and this one is only found by id")
        .derive_from_state(|o, d, to| {
            to.put(o.topic().map(|topic| !d.state().image().topics().is_reachable_by_name(topic)))
        }),
];

pub(super) static PARTITION: &[Field] = &[
    Field::text("topic", "name of its topic")
        .default_column()
        .same_per_topic()
        .identity()
        .read(|o, to| to.put(o.topic().map(|t| &**t.name()))),
    Field::new("topicId", T::Uuid, "", "ID of its topic")
        .same_per_topic()
        .identity()
        .read(|o, to| to.put(o.id().topic())),
    Field::number("partition", "number", "its number in the topic")
        .default_column()
        .identity()
        .number_from_partition(|p| Some(p.id().into())),
    Field::number("leader", "broker ID", "its leader; null when it is offline")
        .default_column()
        .number_from_partition(|p| if p.is_offline() { None } else { Some(p.leader().0.into()) }),
    Field::broker_list(
        "replicas",
        BrokerList::Replicas,
        "its replicas, the preferred leader first",
    )
    .default_column(),
    Field::broker_list("isr", BrokerList::Isr, "its in-sync replicas").default_column(),
    Field::broker_list("addingReplicas", BrokerList::Adding, "replicas that a reassignment adds"),
    Field::broker_list(
        "removingReplicas",
        BrokerList::Removing,
        "replicas that a reassignment removes",
    ),
    Field::broker_list("elr", BrokerList::Elr, "eligible leader replicas"),
    Field::broker_list(
        "lastKnownElr",
        BrokerList::LastKnownElr,
        "last known eligible leader replicas",
    ),
    Field::new("directories", T::Uuids, "", "log directory of each replica").directory_list(),
    Field::text("leaderRecoveryState", "RECOVERED, or RECOVERING after an unclean election")
        .one_of(|| vec!["RECOVERED", "RECOVERING"])
        .read(|o, to| {
            to.put(
                o.partition().map(|p| if p.is_recovering() { "RECOVERING" } else { "RECOVERED" }),
            )
        }),
    Field::number("leaderEpoch", "epoch", "increases with every election")
        .default_column()
        .volatile()
        .number_from_partition(|p| Some(p.leader_epoch().0.into())),
    Field::number("partitionEpoch", "epoch", "increases with every change record")
        .default_column()
        .volatile()
        .number_from_partition(|p| Some(p.partition_epoch().0.into())),
    Field::time(
        "leaderSince",
        "when its leader last changed; null in JSON if only a snapshot shows it",
    )
    .same_for_snapshot_objects()
    .derive_from_history(|o, d, to| {
        to.put(d.time_of_record(o, |o| Some(o.partition()?.leader_record())))
    }),
    Field::number("replicaCount", "replicas", "how many replicas it has")
        .count_from_partition(Partition::replica_count),
    Field::number("isrCount", "replicas", "how many replicas are in sync")
        .count_from_partition(Partition::isr_count),
    Field::number("minIsr", "replicas", "the effective min.insync.replicas; null if unknown")
        .estimated_by(|_, o, d| any_if_unknown(min_isr(o, d)))
        .default_column()
        .derive_from_state(|o, d, to| put_if_known(min_isr(o, d), to)),
    Field::text(
        "minIsrFrom",
        "where that is set: topic, broker (that leads), cluster-default, broker-static, file or \
         default; assumed-default or assumed-static if it is not certain",
    )
    .one_of(ConfigSource::names_with_assumed)
    .derive_from_state(|o, d, to| to.put(min_isr_source(o, d))),
    Field::flag("offline", "it has no leader")
        .derive(|o, to| to.put(o.partition().map(Partition::is_offline))),
    Field::text("offlineReason", "why it has no leader; the wording may change").derive_from_state(
        |o, d, to| {
            let cause = o.partition().and_then(|p| OfflineCause::find(p, d.state().image()));
            to.put(cause.map(|cause| cause.to_string()));
        },
    ),
    Field::flag("leaderNotLive", "its leader is fenced or not registered").derive_from_state(
        |o, d, to| {
            to.put(o.partition().map(|p| !p.is_offline() && !d.is_broker_unfenced(p.leader().0)))
        },
    ),
    Field::flag(
        "underReplicated",
        "fewer in-sync replicas than replicas, not counting those being added",
    )
    .derive(|o, to| to.put(o.partition().map(Partition::is_under_replicated))),
    Field::flag(
        "underMinIsr",
        "offline, or too few in-sync replicas for acks=all; null if unknown",
    )
    .estimated_by(|_, o, d| any_if_unknown(under_min_isr(o, d)))
    .derive_from_state(|o, d, to| put_if_known(under_min_isr(o, d), to)),
    Field::flag("atMinIsr", "exactly minIsr in-sync replicas; null if unknown")
        .estimated_by(|_, o, d| any_if_unknown(at_min_isr(o, d)))
        .derive_from_state(|o, d, to| put_if_known(at_min_isr(o, d), to)),
    Field::number("preferredLeader", "broker ID", "its first replica")
        .derive(|o, to| to.put(o.partition_view().and_then(|v| v.replicas.first()))),
    Field::flag("notPreferredLeader", "its first replica does not lead it")
        .derive(|o, to| to.put(o.partition().map(|p| !p.has_preferred_leader()))),
    Field::flag("reassigning", "replicas are being added or removed")
        .derive(|o, to| to.put(o.partition().map(Partition::is_reassigning))),
];

/// A column for each topic config that [`TOPIC`] lacks.
pub(super) static TOPIC_CONFIGS: LazyLock<Vec<Field>> = LazyLock::new(|| {
    let keys = configs::all().iter().filter(|config| config.scope == Scope::Topic);
    keys.filter(|config| !MAIN_TOPIC_KEYS.contains(&config.name)).map(config_field).collect()
});

pub(super) static PARTITION_EXTRAS: &[Field] =
    &[Field::new("racks", T::Texts, "", "the racks of its replicas, each once")
        .estimated_by(|_, o, d| {
            let mut replicas = o.partition_view()?.replicas.iter();
            replicas.any(|id| d.rack(id).is_none()).then_some(PossibleValues::Any)
        })
        .derive_from_state(|o, d, to| {
            let replicas = o.partition_view().into_iter().flat_map(|view| view.replicas.iter());
            to.put_all(BTreeSet::from_iter(replicas.filter_map(|id| d.rack(id)?)).into_iter());
        })];

fn config_field(config: &'static ConfigKey) -> Field {
    let value_type = match config.kind {
        Type::Boolean => T::Bool,
        Type::Int | Type::Short | Type::Long => T::Number,
        Type::Double => T::Real,
        Type::String | Type::List | Type::Class | Type::Password => T::Text,
    };
    let unit = ["ms", "bytes"].into_iter().find(|unit| config.name.ends_with(unit));
    let description = "the effective value; null if unknown";
    let field = Field::new(config.name, value_type, unit.unwrap_or_default(), description);
    Field { has_unit_of_key: unit.is_some(), ..field }.topic_config()
}

fn config_cell<'d>(
    key: &str,
    object: &Object<'_>,
    derived: &'d DerivedState<'_>,
) -> Cow<'d, TopicCell> {
    let Some((topic, column)) = object.topic().zip(derived.topic_column(key)) else {
        return Cow::Owned(TopicCell::exact(Value::Null));
    };
    let image = derived.state().image();
    let overrides = object.topic_configs.get_or_init(|| {
        let resource =
            ConfigResource { kind: ConfigResourceType::TOPIC.0, name: topic.name().clone() };
        image.configs().get(&resource).cloned()
    });
    let cell = column.with_overrides(image, topic, overrides.as_deref());
    match key.strip_prefix("local.") {
        // Kafka: LogConfig.localRetentionMs and localRetentionBytes.
        Some(total) if cell.value == Value::Int(-2) => {
            let mut of_total = config_cell(total, object, derived);
            if cell.possible.is_some() {
                of_total.to_mut().possible = Some(PossibleValues::Any);
            }
            of_total
        }
        _ => cell,
    }
}

pub(super) fn write_config(
    key: &str,
    object: &Object<'_>,
    derived: Option<&DerivedState<'_>>,
    sink: &mut dyn ValueSink,
) {
    let cell = derived.map(|derived| config_cell(key, object, derived));
    match cell.as_ref().map(|cell| &cell.value) {
        Some(Value::Unknown) => sink.guess(&Value::Unknown),
        value => sink.put(value),
    }
}

fn mirror_name_and_state<'a>(object: &Object<'a>) -> Option<(Cow<'a, str>, MirrorState)> {
    let record = match object.data() {
        ObjectData::Topic(topic) => topic.mirror_record(),
        ObjectData::TopicMirrorRecord(record) => record,
        _ => None,
    };
    object.records().mirror_name_and_state(record?)
}

pub(super) fn estimate_config(
    field: &Field,
    object: &Object<'_>,
    derived: &DerivedState<'_>,
) -> Option<PossibleValues> {
    config_cell(field.name, object, derived).possible.clone()
}

fn estimate_differing_configs(
    _: &Field,
    object: &Object<'_>,
    derived: &DerivedState<'_>,
) -> Option<PossibleValues> {
    let mut cells = MAIN_TOPIC_KEYS.into_iter().map(|key| config_cell(key, object, derived));
    cells.any(|it| it.has_unknown_broker && !it.differs).then_some(PossibleValues::Any)
}

/// How many of a topic's partitions are under min ISR, and how many more may be.
fn count_under_min_isr<'a>(
    object: &Object<'a>,
    derived: &DerivedState<'a>,
) -> Option<(usize, usize)> {
    let topic = object.topic()?;
    let topic_override = min_isr_override(object, derived);
    let mut known = 0;
    let mut possible = 0;
    for partition in topic.partitions() {
        match derived.min_isr().is_under(topic_override, partition) {
            Some(is_under) => known += usize::from(is_under),
            None => possible += 1,
        }
    }
    Some((known, possible))
}

fn estimate_count_under_min_isr<'a>(
    _: &Field,
    object: &Object<'a>,
    derived: &DerivedState<'a>,
) -> Option<PossibleValues> {
    let (known, possible) = count_under_min_isr(object, derived)?;
    let [low, high] = [known, known + possible].map(|count| Value::Int(count as i64));
    (possible > 0).then_some(PossibleValues::Between(low, high))
}

fn write_partition_count(
    object: &Object<'_>,
    to: &mut dyn ValueSink,
    predicate: impl Fn(&Partition) -> bool,
) {
    to.put(object.topic().map(|topic| topic.partitions().iter().filter(|p| predicate(p)).count()));
}

#[inline(always)]
fn min_isr_override<'a>(object: &Object<'a>, derived: &DerivedState<'a>) -> Option<i32> {
    let topic = object.topic()?;
    *object.topic_min_isr_override.get_or_init(|| derived.min_isr().topic_override(topic))
}

/// This and the next two are `None` if the leader's static config decides, and was not seen.
#[inline(always)]
fn min_isr<'a>(object: &Object<'a>, derived: &DerivedState<'a>) -> Option<i32> {
    let leader = object.partition()?.leader().0;
    let inherited = || derived.min_isr().inherited(leader).known().copied();
    min_isr_override(object, derived).or_else(inherited)
}

#[inline(always)]
fn under_min_isr<'a>(object: &Object<'a>, derived: &DerivedState<'a>) -> Option<bool> {
    derived.min_isr().is_under(min_isr_override(object, derived), object.partition()?)
}

#[inline(always)]
fn at_min_isr<'a>(object: &Object<'a>, derived: &DerivedState<'a>) -> Option<bool> {
    derived.min_isr().is_at(min_isr_override(object, derived), object.partition()?)
}

#[inline(always)]
pub(super) fn put_if_known(value: Option<impl WriteValue>, to: &mut dyn ValueSink) {
    match value {
        Some(value) => to.put(value),
        None => to.guess(&Value::Unknown),
    }
}

pub(super) fn any_if_unknown<V>(value: Option<V>) -> Option<PossibleValues> {
    value.is_none().then_some(PossibleValues::Any)
}

fn min_isr_source<'a>(object: &Object<'a>, derived: &DerivedState<'a>) -> Option<&'static str> {
    let leader = object.partition()?.leader().0;
    if min_isr_override(object, derived).is_some() {
        return Some(ConfigSource::Topic.name());
    }
    let (source, is_certain) = derived.min_isr().source(leader);
    Some(if is_certain { source.name() } else { source.assumed_name() })
}
