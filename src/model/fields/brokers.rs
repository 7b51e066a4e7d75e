//! Fields of brokers and controllers.

use super::topics::Directory;
use super::{Field, Type as T};
use crate::analysis::{ControllerLife, ControllerState, RangeForm, Since};
use crate::ids::NodeId;
use crate::image::METADATA_VERSION;
use crate::kafka::{levels, marks};
use crate::model::{Derived, Id, Object, Part, Sink, Value};
use crate::record::{MetadataRecord, Text};

const ENDPOINTS: Field = Field::new("endpoints", T::Endpoints, "", "endpoints by listener name").read(|o, to| {
    to.fields();
    registration(o, &mut |part| {
        if let Said::Endpoint(name, host, port, protocol) = part {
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
            registration(o, &mut |part| {
                if let Said::Feature(name, min, max) = part
                    && !is_plain_mark(name, (min, max))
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
        .follow(|o, to| to.put(metadata_version(o).and_then(|(_, max)| release(max))));

const VERSION_MIN: Field = Field::new("metadataVersionMin", T::Number, "level", "lowest metadata.version it supports")
    .follow(|o, to| to.put(metadata_version(o).map(|(min, _)| min)));

const VERSION_MAX: Field = Field::new("metadataVersionMax", T::Number, "level", "highest metadata.version it supports")
    .follow(|o, to| to.put(metadata_version(o).map(|(_, max)| max)));

pub(in crate::model) static BROKER: &[Field] = &[
    Field::new("id", T::Number, "broker id", "its node.id").usual().identity().read(id),
    // Kafka: BrokerRegistrationState: fenced takes precedence over controlled shutdown.
    Field::new("status", T::Text, "", "active, fenced, or in controlled shutdown")
        .one_of(|| vec!["active", "fenced", "in controlled shutdown"])
        .usual()
        .follow(|o, to| {
            let Part::Broker(broker) = o.part() else {
                return to.null();
            };
            to.put(broker.standing().words());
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
        dirs.sort_by(crate::ids::Uuid::java_cmp);
        to.all(dirs.into_iter().map(Directory));
    }),
    Field::new("cordonedLogDirs", T::Ids, "", "directories that take no new replicas; null if not reported").read(
        |o, to| match o.broker().and_then(|b| b.cordoned) {
            Some(dirs) => to.all(dirs.iter().map(Directory)),
            None => to.null(),
        },
    ),
    Field::new("fencedSince", T::Time, "", "when it was fenced; null in JSON if only a snapshot shows it")
        .derive(|o, d, to| to.put(d.since(o, |o| Some(o.broker().filter(|b| b.broker.fenced)?.broker.fenced_by)))),
    Field::new("registeredSince", T::Time, "", "when it last registered; null in JSON if only a snapshot shows it")
        .derive(|o, d, to| to.put(d.since(o, |o| Some(o.broker()?.broker.registration)))),
    Field::new("leads", T::Number, "partitions", "partitions that it leads")
        .usual()
        .derive(|o, d, to| to.put(broker_id(o).map(|id| d.load(id).leads))),
    Field::new("replicaCount", T::Number, "replicas", "replicas that are assigned to it")
        .usual()
        .derive(|o, d, to| to.put(broker_id(o).map(|id| d.load(id).replicas))),
    Field::new(
        "staticConfigs",
        T::Number,
        "keys",
        "number of static configs reported; null if it does not report them",
    )
    .usual()
    .follow(|o, to| to.put(o.broker().and_then(|b| b.registration.static_configs.present()).map(|all| all.len()))),
    Field::new("staticConfigsSize", T::Size, "bytes", "names and values of its static configs").follow(|o, to| {
        let reported = o.broker().and_then(|b| b.registration.static_configs.present());
        let size = |value: Option<Text<'_>>| value.map_or(0, |value| value.bytes().len());
        let all = reported.map(|all| all.iter().map(|c| c.name.bytes().len().saturating_add(size(c.value))).sum());
        to.scalar(&all.map_or(Value::Null, |bytes: usize| Value::Size(bytes as u64)));
    }),
];

pub(in crate::model) static CONTROLLER: &[Field] = &[
    Field::new("id", T::Number, "controller id", "its node.id").usual().identity().read(id),
    Field::new("state", T::Text, "", "leader, voter, not a voter, decommissioned; registered if voters are unknown")
        .one_of(|| ControllerState::ALL.map(ControllerState::name).into())
        .usual()
        .derive(|o, d, to| to.put(life(o, d).map(|life| life.state.name()))),
    Field::new("since", T::Time, "", "when it entered that state; null in JSON if that was before the log begins")
        .usual()
        .derive(|o, d, to| to.put(life(o, d).and_then(|life| life.since))),
    RELEASE.usual(),
    Field::new("upgrades", T::Text, "", "the upgrades that it blocks or blocked; null for a voter")
        .usual()
        .derive(|o, d, to| to.put(life(o, d).and_then(ControllerLife::describe_upgrades))),
    Field::new("life", T::Texts, "", "when it registered, joined and left the voters, and was decommissioned").derive(
        |o, d, to| {
            let events = life(o, d).into_iter().flat_map(|life| &life.events);
            to.all(events.map(|(event, since)| format!("{event} {since}")));
        },
    ),
    Field::new("decommissioned", T::Bool, "", "its registration says that it was decommissioned")
        .read(|o, to| to.put(controller(o).map(|c| c.mark.is_some()))),
    Field::new(
        "decommissionedSince",
        T::Time,
        "",
        "when it was decommissioned; null in JSON if only a snapshot shows it",
    )
    .derive(|o, d, to| to.put(decommissioned(o, d))),
    Field::new("decommissionedAt", T::Number, "offset", "the record or snapshot that decommissioned it")
        .derive(|o, d, to| to.put(decommissioned(o, d).map(|since| since.offset))),
    Field::new("decommissionedBy", T::Number, "controller id", "the leader that wrote it")
        .derive(|o, d, to| to.put(decommissioned(o, d).and_then(|since| d.node_history().leader_at(since)))),
    Field::new("decommissionedRanges", T::Text, "", "feature ranges in that registration: kept, permissive or none")
        .one_of(|| RangeForm::ALL.map(RangeForm::name).into())
        .follow(|o, to| match o.record().filter(|_| controller(o).is_some_and(|c| c.mark.is_some())) {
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

fn id(object: &Object<'_>, to: &mut dyn Sink) {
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
    match object.part() {
        Part::Controller(controller) => Some(controller),
        _ => None,
    }
}

fn life<'d>(object: &Object<'_>, derived: &'d Derived<'_>) -> Option<&'d ControllerLife> {
    derived.controller(controller(object)?.id)
}

fn decommissioned(object: &Object<'_>, derived: &Derived<'_>) -> Option<Since> {
    controller(object)?.mark.and_then(|_| life(object, derived)?.since)
}

/// An entry common to broker and controller registrations.
enum Said<'a> {
    /// Name, host, port, and the code of the security protocol.
    Endpoint(Text<'a>, Text<'a>, u16, i16),
    /// Name, lowest and highest level.
    Feature(Text<'a>, i16, i16),
}

fn registration<'a>(object: &Object<'a>, each: &mut dyn FnMut(Said<'a>)) {
    if let Some(broker) = object.broker() {
        let r = &broker.registration;
        r.end_points.iter().for_each(|e| each(Said::Endpoint(e.name, e.host, e.port, e.security_protocol)));
        r.features.iter().for_each(|f| each(Said::Feature(f.name, f.min_supported_version, f.max_supported_version)));
    } else if let Some(MetadataRecord::RegisterController(r)) = object.record() {
        r.end_points.iter().for_each(|e| each(Said::Endpoint(e.name, e.host, e.port, e.security_protocol)));
        r.features.iter().for_each(|f| each(Said::Feature(f.name, f.min_supported_version, f.max_supported_version)));
    }
}

/// Whether this is the decommissioning feature entry with its usual range, which is shown as a separate field.
fn is_plain_mark(name: Text<'_>, range: (i16, i16)) -> bool {
    name == *marks::DECOMMISSIONED && range == marks::DECOMMISSIONED_RANGE
}

/// The levels of metadata.version that a node supports.
fn metadata_version(object: &Object<'_>) -> Option<(i16, i16)> {
    let mut found = None;
    registration(object, &mut |part| {
        if let Said::Feature(name, min, max) = part
            && name.bytes() == METADATA_VERSION.as_bytes()
        {
            found = found.or(Some((min, max)));
        }
    });
    found
}

/// The release whose highest metadata.version is `max`.
fn release(max: i16) -> Option<String> {
    if let Some((release, _)) = levels::releases().find(|(_, latest)| *latest == max) {
        return Some(release.to_string());
    }
    // No release ends at this level: it is a development build, or unstable versions are enabled.
    let (level, first) = (levels::level(max)?, levels::first_known(max)?.to_string());
    Some(match level.name.split_once("-IV") {
        Some((named, _)) if named != first => format!("{first} unstable or {named}"),
        _ => first,
    })
}
