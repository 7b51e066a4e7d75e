//! Fields of brokers and controllers.

use super::topics::DirectoryId;
use super::{Field, FieldType as T};
use crate::base::ids::NodeId;
use crate::image::METADATA_VERSION;
use crate::kafka::{decommission, levels};
use crate::model::analysis::{ControllerLifecycle, ControllerState, EventTime, RangeForm};
use crate::model::{DerivedState, Id, Object, ObjectData, Value, ValueSink};
use crate::record::{MetadataRecord, Text};

const ENDPOINTS: Field = Field::new("endpoints", T::Endpoints, "", "endpoints by listener name").read(|o, to| {
    to.fields();
    visit_registration(o, &mut |entry| {
        if let RegistrationEntry::Endpoint(name, host, port, protocol) = entry {
            to.name(&name.to_str());
            to.scalar(&Value::Endpoint(host.to_str().into_owned(), port, Some(protocol)));
        }
    });
    to.end();
});

const FEATURES: Field =
    Field::new("features", T::Ranges, "levels", "supported range of each feature; 7+ has no upper limit").read(
        |o, to| {
            to.fields();
            visit_registration(o, &mut |entry| {
                if let RegistrationEntry::Feature(name, min, max) = entry
                    && !is_decommission_entry(name, (min, max))
                {
                    to.name(&name.to_str());
                    to.scalar(&Value::Range(min, max));
                }
            });
            to.end();
        },
    );

const RELEASE: Field =
    Field::new("release", T::Text, "", "Kafka release, inferred from the supported metadata.version range")
        .compute(|o, to| to.put(metadata_version_range(o).and_then(|(_, max)| infer_release(max))));

const VERSION_MIN: Field = Field::new("metadataVersionMin", T::Number, "level", "lowest metadata.version it supports")
    .compute(|o, to| to.put(metadata_version_range(o).map(|(min, _)| min)));

const VERSION_MAX: Field = Field::new("metadataVersionMax", T::Number, "level", "highest metadata.version it supports")
    .compute(|o, to| to.put(metadata_version_range(o).map(|(_, max)| max)));

pub(crate) static BROKER: &[Field] = &[
    Field::new("id", T::Number, "broker id", "its node.id").usual().identity().read(write_node_id),
    // Kafka: BrokerRegistrationState: fenced takes precedence over controlled shutdown.
    Field::new("status", T::Text, "", "active, fenced, or in controlled shutdown")
        .one_of(|| vec!["active", "fenced", "in controlled shutdown"])
        .usual()
        .compute(|o, to| {
            let ObjectData::Broker(broker) = o.data() else {
                return to.null();
            };
            to.put(broker.state().describe());
        }),
    Field::new("fenced", T::Bool, "", "fenced: cannot lead partitions or serve clients")
        .read(|o, to| to.put(o.broker().map(|b| b.broker.fenced))),
    Field::new("inControlledShutdown", T::Bool, "", "controlled shutdown in progress")
        .read(|o, to| to.put(o.broker().map(|b| b.broker.in_controlled_shutdown))),
    Field::new("epoch", T::Number, "broker epoch", "broker epoch of this registration")
        .usual()
        .volatile()
        .read(|o, to| to.put(o.broker().map(|b| b.broker.epoch))),
    Field::new("incarnationId", T::Id, "", "the process that registered")
        .volatile()
        .read(|o, to| to.put(o.broker().map(|b| b.broker.incarnation))),
    Field::new("rack", T::Text, "", "its broker.rack")
        .usual()
        .read(|o, to| to.put(o.broker().and_then(|b| b.registration.rack))),
    ENDPOINTS.usual(),
    RELEASE.usual(),
    VERSION_MIN,
    VERSION_MAX,
    FEATURES,
    Field::new("isMigratingZkBroker", T::Bool, "", "it runs on ZooKeeper and is being migrated")
        .read(|o, to| to.put(o.broker().map(|b| b.registration.is_migrating_zk_broker.value()))),
    Field::new("logDirs", T::Ids, "", "its log directories").read(|o, to| {
        // Kafka: BrokerRegistration sorts them.
        let mut dirs: Vec<_> = o.broker().into_iter().flat_map(|b| b.log_dirs.iter()).collect();
        dirs.sort_by(crate::base::ids::Uuid::java_cmp);
        to.all(dirs.into_iter().map(DirectoryId));
    }),
    Field::new("cordonedLogDirs", T::Ids, "", "directories that take no new replicas; null if not reported").read(
        |o, to| match o.broker().and_then(|b| b.cordoned) {
            Some(dirs) => to.all(dirs.iter().map(DirectoryId)),
            None => to.null(),
        },
    ),
    Field::new("fencedSince", T::Time, "", "when it was fenced; null in JSON if only a snapshot shows it")
        .derive(|o, d, to| to.put(d.written_at(o, |o| Some(o.broker().filter(|b| b.broker.fenced)?.broker.fenced_by)))),
    Field::new("registeredSince", T::Time, "", "when it last registered; null in JSON if only a snapshot shows it")
        .derive(|o, d, to| to.put(d.written_at(o, |o| Some(o.broker()?.broker.registration)))),
    Field::new("leads", T::Number, "partitions", "partitions that it leads")
        .usual()
        .derive(|o, d, to| to.put(broker_id(o).map(|id| d.broker_load(id).leaders))),
    Field::new("replicaCount", T::Number, "replicas", "replicas that are assigned to it")
        .usual()
        .derive(|o, d, to| to.put(broker_id(o).map(|id| d.broker_load(id).replicas))),
    Field::new(
        "staticConfigs",
        T::Number,
        "keys",
        "number of static configs reported; null if it does not report them",
    )
    .usual()
    .compute(|o, to| to.put(o.broker().and_then(|b| b.registration.static_configs.present()).map(|all| all.len()))),
    Field::new("staticConfigsSize", T::Size, "bytes", "names and values of its static configs").compute(|o, to| {
        let reported = o.broker().and_then(|b| b.registration.static_configs.present());
        let size = |value: Option<Text<'_>>| value.map_or(0, |value| value.bytes().len());
        let all = reported.map(|all| all.iter().map(|c| c.name.bytes().len().saturating_add(size(c.value))).sum());
        to.scalar(&all.map_or(Value::Null, |bytes: usize| Value::Size(bytes as u64)));
    }),
];

pub(crate) static CONTROLLER: &[Field] = &[
    Field::new("id", T::Number, "controller id", "its node.id").usual().identity().read(write_node_id),
    Field::new("state", T::Text, "", "leader, voter, not a voter, decommissioned; registered if voters are unknown")
        .one_of(|| ControllerState::ALL.map(ControllerState::name).into())
        .usual()
        .derive(|o, d, to| to.put(lifecycle(o, d).map(|lifecycle| lifecycle.state.name()))),
    Field::new("since", T::Time, "", "when it entered that state; null in JSON if that was before the log begins")
        .usual()
        .derive(|o, d, to| to.put(lifecycle(o, d).and_then(|lifecycle| lifecycle.since))),
    RELEASE.usual(),
    Field::new("upgrades", T::Text, "", "the upgrades that it blocks or blocked; null for a voter")
        .usual()
        .derive(|o, d, to| to.put(lifecycle(o, d).and_then(ControllerLifecycle::describe_upgrades))),
    Field::new("life", T::Texts, "", "when it registered, joined and left the voters, and was decommissioned").derive(
        |o, d, to| {
            let events = lifecycle(o, d).into_iter().flat_map(|lifecycle| &lifecycle.events);
            to.all(events.map(|(event, since)| format!("{event} {since}")));
        },
    ),
    Field::new("decommissioned", T::Bool, "", "its registration says that it was decommissioned")
        .read(|o, to| to.put(controller(o).map(|c| c.decommission.is_some()))),
    Field::new(
        "decommissionedSince",
        T::Time,
        "",
        "when it was decommissioned; null in JSON if only a snapshot shows it",
    )
    .derive(|o, d, to| to.put(decommissioned_at(o, d))),
    Field::new("decommissionedAt", T::Number, "offset", "the record or snapshot that decommissioned it")
        .derive(|o, d, to| to.put(decommissioned_at(o, d).map(|since| since.offset))),
    Field::new("decommissionedBy", T::Number, "controller id", "the leader that wrote it")
        .derive(|o, d, to| to.put(decommissioned_at(o, d).and_then(|since| d.node_history().leader_at(since)))),
    Field::new("decommissionedRanges", T::Text, "", "feature ranges in that registration: kept, permissive or none")
        .one_of(|| RangeForm::ALL.map(RangeForm::name).into())
        .compute(|o, to| match o.record().filter(|_| controller(o).is_some_and(|c| c.decommission.is_some())) {
            Some(MetadataRecord::RegisterController(r)) => to.put(RangeForm::from_registration(r).name()),
            _ => to.null(),
        }),
    Field::new("voter", T::Bool, "", "it is a voter; null if the files do not name the voters").derive(|o, d, to| {
        let voters = Some(d.state().image().quorum().voter_ids()).filter(|voters| !voters.is_empty());
        to.put(voters.zip(controller(o)).map(|(voters, c)| voters.contains(&NodeId(c.id))));
    }),
    Field::new("incarnationId", T::Id, "", "the process that registered")
        .volatile()
        .read(|o, to| to.put(controller(o).map(|c| c.incarnation))),
    Field::new("zkMigrationReady", T::Bool, "", "it was ready for the ZooKeeper migration").read(|o, to| {
        to.put(match o.record() {
            Some(MetadataRecord::RegisterController(r)) => Some(r.zk_migration_ready),
            _ => None,
        });
    }),
    ENDPOINTS,
    VERSION_MIN,
    VERSION_MAX,
    FEATURES,
];

fn write_node_id(object: &Object<'_>, to: &mut dyn ValueSink) {
    match object.id() {
        Id::Broker(id) | Id::Controller(id) | Id::Voter(id) => to.put(*id),
        _ => to.null(),
    }
}

fn broker_id(object: &Object<'_>) -> Option<i32> {
    match object.id() {
        Id::Broker(id) => Some(*id),
        _ => None,
    }
}

fn controller<'a>(object: &Object<'a>) -> Option<&'a crate::image::Controller> {
    match object.data() {
        ObjectData::Controller(controller) => Some(controller),
        _ => None,
    }
}

fn lifecycle<'d>(object: &Object<'_>, derived: &'d DerivedState<'_>) -> Option<&'d ControllerLifecycle> {
    derived.controller_lifecycle(controller(object)?.id)
}

fn decommissioned_at(object: &Object<'_>, derived: &DerivedState<'_>) -> Option<EventTime> {
    controller(object)?.decommission.and_then(|_| lifecycle(object, derived)?.since)
}

/// An entry common to broker and controller registrations.
enum RegistrationEntry<'a> {
    /// Name, host, port, and the code of the security protocol.
    Endpoint(Text<'a>, Text<'a>, u16, i16),
    /// Name, lowest and highest level.
    Feature(Text<'a>, i16, i16),
}

fn visit_registration<'a>(object: &Object<'a>, visit: &mut dyn FnMut(RegistrationEntry<'a>)) {
    if let Some(broker) = object.broker() {
        let r = &broker.registration;
        r.end_points
            .iter()
            .for_each(|e| visit(RegistrationEntry::Endpoint(e.name, e.host, e.port, e.security_protocol)));
        r.features
            .iter()
            .for_each(|f| visit(RegistrationEntry::Feature(f.name, f.min_supported_version, f.max_supported_version)));
    } else if let Some(MetadataRecord::RegisterController(r)) = object.record() {
        r.end_points
            .iter()
            .for_each(|e| visit(RegistrationEntry::Endpoint(e.name, e.host, e.port, e.security_protocol)));
        r.features
            .iter()
            .for_each(|f| visit(RegistrationEntry::Feature(f.name, f.min_supported_version, f.max_supported_version)));
    }
}

/// Whether this is the decommissioning feature entry with its usual range, which is shown as a separate field.
fn is_decommission_entry(name: Text<'_>, range: (i16, i16)) -> bool {
    name == *decommission::DECOMMISSIONED && range == decommission::DECOMMISSIONED_RANGE
}

/// The levels of metadata.version that a node supports.
fn metadata_version_range(object: &Object<'_>) -> Option<(i16, i16)> {
    let mut found = None;
    visit_registration(object, &mut |entry| {
        if let RegistrationEntry::Feature(name, min, max) = entry
            && name.bytes() == METADATA_VERSION.as_bytes()
        {
            found = found.or(Some((min, max)));
        }
    });
    found
}

/// The release whose highest metadata.version is `max`.
fn infer_release(max: i16) -> Option<String> {
    if let Some((release, _)) = levels::releases().find(|(_, latest)| *latest == max) {
        return Some(release.to_string());
    }
    // No release ends at this level: it is a development build, or unstable versions are enabled.
    let (level, first) = (levels::level(max)?, levels::first_release_knowing(max)?.to_string());
    Some(match level.name.split_once("-IV") {
        Some((level_release, _)) if level_release != first => format!("{first} unstable or {level_release}"),
        _ => first,
    })
}
