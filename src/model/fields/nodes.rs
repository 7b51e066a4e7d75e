//! Fields of brokers and controllers.

use super::topics::{any_if_unknown, put_if_known};
use super::{Field, FieldType as T};
use crate::base::ids::{NodeId, Uuid};
use crate::base::text::ByteSize;
use crate::image::{Broker, Controller, METADATA_VERSION};
use crate::kafka::decommission_marker::{DECOMMISSIONED_FEATURE, MARKER_VERSION_RANGE};
use crate::kafka::levels::NodeRelease;
use crate::model::nodes::{
    BrokerPhase, ControllerLifecycle, ControllerState, EventTime, FeatureRangeRewrite,
};
use crate::model::value::DirectoryId;
use crate::model::{DerivedState, Id, Object, ObjectData, Value, ValueSink};
use crate::record::{MetadataRecord, Text};

const ENDPOINTS: Field = Field::new("endpoints", T::Endpoints, "", "endpoints by listener name")
    .read(|o, to| {
        let value = |host: Text<'_>, port, protocol| {
            Value::Endpoint(host.to_str().into_owned(), port, Some(protocol))
        };
        to.put_named(
            o.endpoints()
                .into_iter()
                .map(|(name, host, port, code)| (name.to_str(), value(host, port, code))),
        );
    });

const FEATURE_RANGES: Field = Field::new(
    "features",
    T::FeatureRanges,
    "levels",
    "supported range of each feature; 7+ has no upper limit",
)
.read(write_features);

const RELEASE: Field =
    Field::text("release", "Kafka release, inferred from the supported metadata.version range")
        .derive(|o, to| to.put(registered_release(o)));

const METADATA_VERSION_MIN: Field =
    Field::number("metadataVersionMin", "level", "lowest metadata.version it supports")
        .derive(|o, to| to.put(metadata_version_range(o).map(|(min, _)| min)));

const METADATA_VERSION_MAX: Field =
    Field::number("metadataVersionMax", "level", "highest metadata.version it supports")
        .derive(|o, to| to.put(metadata_version_range(o).map(|(_, max)| max)));

pub(super) static BROKER: &[Field] = &[
    Field::number("id", "broker ID", "its node.id")
        .default_column()
        .identity()
        .read(|o, to| to.put(extract!(o.id(), Id::Broker(id) => *id))),
    Field::text("state", "up, shutting down, shut down, down or starting; in filters, down also matches the other fenced ones")
        .one_of(|| BrokerPhase::ALL.map(BrokerPhase::label).into())
        .default_column()
        .derive(|o, to| to.put(broker(o).map(|b| BrokerPhase::of(b, o.records()).label()))),
    Field::time("since", "when it entered that state; null in JSON if only a snapshot shows it")
        .derive_from_history(|o, d, to| to.put(d.broker_state_since(o))),
    Field::flag("fenced", "fenced: cannot lead partitions or serve clients")
        .read(|o, to| to.put(broker(o).map(|b| b.fenced))),
    Field::flag("inControlledShutdown", "controlled shutdown in progress")
        .read(|o, to| to.put(broker(o).map(|b| b.in_controlled_shutdown))),
    Field::number("epoch", "broker epoch", "broker epoch of this registration")
        .default_column()
        .volatile()
        .read(|o, to| to.put(broker(o).map(|b| b.epoch))),
    Field::new("incarnationId", T::Uuid, "", "the process that registered")
        .volatile()
        .read(|o, to| to.put(o.broker().map(|b| b.broker.incarnation))),
    Field::text("rack", "its broker.rack")
        .default_column()
        .read(|o, to| to.put(o.broker().and_then(|b| b.registration.rack))),
    ENDPOINTS.default_column(),
    RELEASE.default_column(),
    METADATA_VERSION_MIN,
    METADATA_VERSION_MAX,
    FEATURE_RANGES,
    Field::flag("isMigratingZkBroker", "it runs on ZooKeeper and is being migrated")
        .read(|o, to| to.put(o.broker().map(|b| b.registration.is_migrating_zk_broker.value()))),
    Field::new("logDirs", T::Uuids, "", "its log directories").read(|o, to| {
        // Kafka: BrokerRegistration sorts them.
        let listed = broker(o).and_then(|b| o.records().log_dirs(b));
        let mut dirs = Vec::from_iter(listed.unwrap_or_default());
        dirs.sort_by(Uuid::java_cmp);
        to.put_all(dirs.into_iter().map(DirectoryId));
    }),
    Field::new(
        "cordonedLogDirs",
        T::Uuids,
        "",
        "directories that take no new replicas; null if not reported",
    )
    .read(|o, to| {
        to.put(
            o.broker()
                .and_then(|b| b.cordoned_dirs)
                .map(|dirs| Vec::from_iter(dirs.iter().map(DirectoryId))),
        )
    }),
    Field::time(
        "registeredSince",
        "when it last registered; null in JSON if only a snapshot shows it",
    )
    .derive_from_history(|o, d, to| {
        to.put(d.time_of_record(o, |o| Some(o.broker()?.broker.registration)))
    }),
    Field::number("leads", "partitions", "partitions that it leads")
        .default_column()
        .derive_from_state(|o, d, to| to.put(broker(o).map(|b| d.broker_load(b.id).leader_count))),
    Field::number("replicaCount", "replicas", "replicas that are assigned to it")
        .default_column()
        .derive_from_state(|o, d, to| to.put(broker(o).map(|b| d.broker_load(b.id).replica_count))),
    Field::number(
        "staticConfigs",
        "keys",
        "number of static configs reported; null if it does not report them",
    )
    .default_column()
    .derive(|o, to| {
        to.put(
            o.broker().and_then(|b| b.registration.static_configs.present()).map(|all| all.len()),
        )
    }),
    Field::new("staticConfigsSize", T::Size, "bytes", "names and values of its static configs")
        .derive(|o, to| {
            let reported = o.broker().and_then(|b| b.registration.static_configs.present());
            let size = |value: Option<Text<'_>>| value.map_or(0, |value| value.bytes().len());
            let sum = reported.map(|all| {
                all.iter().map(|config| config.name.bytes().len() + size(config.value)).sum()
            });
            to.put(sum.map(|bytes: usize| ByteSize(bytes as u64)));
        }),
];

pub(super) static BROKER_EXTRAS: &[Field] = &[
    Field::flag(Field::CAN_STOP, "`whatif ID` passes for it; false if it is down, null if unknown")
        .estimated_by(|_, o, d| any_if_unknown(can_stop(o, d)))
        .derive_from_state(|o, d, to| put_if_known(can_stop(o, d), to)),
    Field::new("overrides", T::Texts, "", "the keys of the dynamic configs that are set for it")
        .derive_from_state(|o, d, to| {
            let name = broker(o).map(|broker| broker.id.to_string());
            let mut all = d.state().image().configs().for_brokers();
            let configs = all.find(|(resource, _)| Some(&*resource.name) == name.as_deref());
            to.put_all(
                configs.into_iter().flat_map(|(_, configs)| configs.keys()).map(|key| &**key),
            );
        }),
];

fn can_stop(object: &Object<'_>, derived: &DerivedState<'_>) -> Option<bool> {
    derived.stop_verdicts()?.get(&broker(object)?.id).copied()
}

pub(super) static CONTROLLER: &[Field] = &[
    Field::number("id", "controller ID", "its node.id")
        .default_column()
        .identity()
        .read(|o, to| to.put(extract!(o.id(), Id::Controller(id) => *id))),
    Field::text(
        "state",
        "leader, voter, not a voter, decommissioned; registered if voters are unknown",
    )
    .one_of(|| ControllerState::ALL.map(ControllerState::name).into())
    .default_column()
    .derive_from_state(|o, d, to| to.put(lifecycle(o, d).map(|lifecycle| lifecycle.state.name()))),
    Field::time(
        "since",
        "when it entered that state; null in JSON if that was before the log begins",
    )
    .default_column()
    .derive_from_state(|o, d, to| {
        to.put(lifecycle(o, d).and_then(|lifecycle| lifecycle.state_since))
    }),
    Field::text("release", "Kafka release with which it last registered by itself")
        .default_column()
        .derive_from_state(|o, d, to| {
            // A decommission replaces the ranges that show the release.
            let before_mark = || {
                let max_level =
                    d.node_history().self_reported_max_metadata_version(controller(o)?.id)?;
                NodeRelease { max_level }.describe()
            };
            to.put(registered_release(o).or_else(before_mark));
        }),
    Field::text("upgrades", "the upgrades that it blocks; null for a voter")
        .default_column()
        .derive_from_state(|o, d, to| {
            to.put(lifecycle(o, d).and_then(ControllerLifecycle::describe_blocked_upgrades))
        }),
    Field::new(
        "life",
        T::Texts,
        "",
        "when it registered, joined and left the voters, and was decommissioned",
    )
    .derive_from_state(|o, d, to| {
        let events = lifecycle(o, d).into_iter().flat_map(|lifecycle| &lifecycle.events);
        to.put_all(events.map(|(event, since)| format!("{event} {since}")));
    }),
    Field::flag("decommissioned", "its registration says that it was decommissioned")
        .read(|o, to| to.put(controller(o).map(|c| c.decommission_record.is_some()))),
    Field::time(
        "decommissionedSince",
        "when it was decommissioned; null in JSON if only a snapshot shows it",
    )
    .derive_from_state(|o, d, to| to.put(decommissioned_at(o, d))),
    Field::number(
        "decommissionedOffset",
        "offset",
        "the record or snapshot that decommissioned it",
    )
    .derive_from_state(|o, d, to| to.put(decommissioned_at(o, d).map(|since| since.offset))),
    Field::number("decommissionedBy", "controller ID", "the leader that wrote it")
        .derive_from_state(|o, d, to| {
            to.put(
                decommissioned_at(o, d).and_then(|since| d.node_history().quorum_leader_at(since)),
            )
        }),
    Field::text(
        "decommissionedRanges",
        "feature ranges in that registration: kept, permissive or none",
    )
    .one_of(|| FeatureRangeRewrite::ALL.map(FeatureRangeRewrite::name).into())
    .derive(|o, to| {
        let is_decommissioned = controller(o).is_some_and(|c| c.decommission_record.is_some());
        if is_decommissioned && let Some(MetadataRecord::RegisterController(r)) = o.record() {
            to.put(FeatureRangeRewrite::from_registration(r).name());
        } else {
            to.null();
        }
    }),
    Field::flag("voter", "it is a voter; null if the files do not name the voters")
        .derive_from_state(|o, d, to| {
            let voters =
                Some(d.state().image().quorum().voter_ids()).filter(|voters| !voters.is_empty());
            to.put(voters.zip(controller(o)).map(|(voters, c)| voters.contains(&NodeId(c.id))));
        }),
    Field::new("incarnationId", T::Uuid, "", "the process that registered")
        .volatile()
        .read(|o, to| to.put(controller(o).map(|c| c.incarnation))),
    Field::flag("zkMigrationReady", "it was ready for the ZooKeeper migration").read(
        |o, to| match o.record() {
            Some(MetadataRecord::RegisterController(r)) => to.put(r.zk_migration_ready),
            _ => to.null(),
        },
    ),
    ENDPOINTS,
    METADATA_VERSION_MIN,
    METADATA_VERSION_MAX,
    FEATURE_RANGES,
];

impl<'a> DerivedState<'a> {
    /// When a broker entered its state. `None` for any other object.
    pub(crate) fn broker_state_since(&self, object: &Object<'a>) -> Option<EventTime> {
        let phase = BrokerPhase::of(broker(object)?, object.records());
        self.time_of_record(object, |object| Some(phase.first_record(broker(object)?)))
    }
}

fn broker<'a>(object: &Object<'a>) -> Option<&'a Broker> {
    extract!(object.data(), ObjectData::Broker(broker) => broker)
}

fn controller<'a>(object: &Object<'a>) -> Option<&'a Controller> {
    extract!(object.data(), ObjectData::Controller(controller) => controller)
}

fn lifecycle<'d>(
    object: &Object<'_>,
    derived: &'d DerivedState<'_>,
) -> Option<&'d ControllerLifecycle> {
    derived.controller_lifecycle(controller(object)?.id)
}

fn decommissioned_at(object: &Object<'_>, derived: &DerivedState<'_>) -> Option<EventTime> {
    controller(object)?.decommission_record.and_then(|_| lifecycle(object, derived)?.state_since)
}

/// Leaves out the decommission entry with its usual range, which is shown as a separate field.
fn write_features(object: &Object<'_>, to: &mut dyn ValueSink) {
    let mut ranges = object.feature_ranges();
    ranges.retain(|&(name, min, max)| {
        !(name == *DECOMMISSIONED_FEATURE && (min, max) == MARKER_VERSION_RANGE)
    });
    to.put_named(
        ranges.into_iter().map(|(name, min, max)| (name.to_str(), Value::LevelRange(min, max))),
    );
}

fn registered_release(object: &Object<'_>) -> Option<String> {
    let (_, max_level) = metadata_version_range(object)?;
    NodeRelease { max_level }.describe()
}

/// The levels of metadata.version that a node supports.
fn metadata_version_range(object: &Object<'_>) -> Option<(i16, i16)> {
    object
        .feature_ranges()
        .into_iter()
        .find(|(name, ..)| *name == *METADATA_VERSION)
        .map(|(_, min, max)| (min, max))
}
