//! Writes the repaired state as one snapshot, in the record versions of the cluster's
//! metadata.version.

use super::{NoteCode, Reason, RecoverOptions, Refusal};
use crate::base::ids::Timestamp;
use crate::image::{Image, METADATA_VERSION};
use crate::kafka::codes::{ConfigResourceType, NO_LEADER};
use crate::kafka::features::ELR_VERSION;
use crate::kafka::levels;
use crate::log::writer::SnapshotWriter;
use crate::model::Id;
use crate::model::availability::MIN_ISR_KEY;
use crate::plan::repair::{Repair, TopicDefinition};
use crate::record::{Fields, KRaftVersionRecord, RecordBuilder, VotersRecord, fields, record};
use crate::source::RecordRef;
use std::collections::BTreeSet;

/// The first version of `RegisterBrokerRecord` with `StaticConfigs`.
const STATIC_CONFIGS_VERSION: i16 = 5;

// Kafka: MetadataImage.write has this order.
pub(super) fn write_snapshot(
    repair: &mut Repair<'_>,
    options: &RecoverOptions,
) -> Result<Vec<u8>, Refusal> {
    let mut writer = begin_snapshot(repair)?;
    let features = &repair.features;
    writer.push(&encode(&feature_record(METADATA_VERSION, features.metadata_version.level))?);
    for (name, level) in &features.other_features {
        writer.push(&encode(&feature_record(name, *level))?);
    }
    for id in &repair.members.brokers {
        writer.push(&encode(&broker_record(repair, *id))?);
    }
    for topic in &repair.topics {
        write_topic(&mut writer, topic, features.metadata_version.partition_record_version)?;
    }

    // Kafka: ActivationRecordsGenerator sets it for a new cluster, since eligible leader replicas
    // depend on it.
    if features.is_guess && features.other_features.contains_key(ELR_VERSION) {
        let value = repair.disks.static_config_values(MIN_ISR_KEY).next().unwrap_or("1");
        writer.push(&encode(&config_record(ConfigResourceType::BROKER, "", MIN_ISR_KEY, value))?);
    }
    let producer_ids = record("ProducerIdsRecord", 0)
        .set("BrokerId", -1)
        .set("NextProducerId", repair.next_producer_id);
    writer.push(&encode(&producer_ids)?);

    if let Some(image) = repair.source_image {
        let handles = records_to_copy(image, repair, options);
        for value in handles.into_iter().filter_map(|handle| image.log().record_value(handle)) {
            writer.push(value);
        }
    }
    Ok(writer.finish())
}

fn encode(record: &RecordBuilder) -> Result<Vec<u8>, Refusal> {
    record.to_bytes().map_err(|error| {
        Reason::Inconsistent.refuse(error, "`kraftlens audit` may show where the value comes from")
    })
}

/// The header, and the control records of a dynamic quorum.
fn begin_snapshot(repair: &Repair<'_>) -> Result<SnapshotWriter, Refusal> {
    let (_, epoch) = repair.snapshot_id;
    let time = repair.source.as_ref().map_or(Timestamp(0), |source| source.time.max(Timestamp(0)));
    if repair.members.voter_endpoints.is_empty() {
        return Ok(SnapshotWriter::new(epoch, time, time, &[]));
    }

    let version = encode(&record("KRaftVersionRecord", 0).set("KRaftVersion", 1))?;
    let voters = encode(&voters_record(repair))?;
    let control = [(KRaftVersionRecord::TYPE, &*version), (VotersRecord::TYPE, &*voters)];
    Ok(SnapshotWriter::new(epoch, time, time, &control))
}

fn voters_record(repair: &Repair<'_>) -> RecordBuilder {
    let mut voters = Vec::new();
    for (id, endpoints) in &repair.members.voter_endpoints {
        let endpoints = endpoints
            .iter()
            .map(|endpoint| endpoint_fields(&endpoint.name, &endpoint.host, endpoint.port));
        let voter = fields()
            .set("VoterId", *id)
            .set("VoterDirectoryId", repair.disks.metadata_dir_id(*id))
            .set("Endpoints", endpoints.collect::<Vec<_>>())
            .set("KRaftVersionFeature", supported_range(0, 1));
        voters.push(voter);
    }
    record("VotersRecord", 0).set("Voters", voters)
}

fn endpoint_fields(name: &str, host: &str, port: u16) -> Fields {
    fields().set("Name", name).set("Host", host).set("Port", port)
}

fn supported_range(min: i16, max: i16) -> Fields {
    fields().set("MinSupportedVersion", min).set("MaxSupportedVersion", max)
}

fn feature_record(name: &str, level: i16) -> RecordBuilder {
    record("FeatureLevelRecord", 0).set("Name", name).set("FeatureLevel", level)
}

fn config_record(kind: ConfigResourceType, name: &str, key: &str, value: &str) -> RecordBuilder {
    record("ConfigRecord", 0)
        .set("ResourceType", kind.0)
        .set("ResourceName", name)
        .set("Name", key)
        .set("Value", value)
}

/// A broker as after a crash: unfenced, so that its partitions get other leaders if it does not
/// start.
fn broker_record(repair: &Repair<'_>, id: i32) -> RecordBuilder {
    let level = repair.features.metadata_version;
    let image = repair.source_image;
    let view = image.and_then(|image| image.broker_view(image.cluster().brokers().get(&id)?));
    let old = view.map(|view| view.registration);

    // No metadata.version has reported configs yet (KIP-1326). Nodes that wrote them can read them.
    let reported = old.as_ref().and_then(|old| old.static_configs.present());
    let version =
        if reported.is_some() { STATIC_CONFIGS_VERSION } else { level.broker_record_version };
    let mut new = record("RegisterBrokerRecord", version).set("BrokerId", id).set("Fenced", false);
    if let Some(reported) = reported {
        let configs = reported.iter().map(|config| {
            let value = config.value.map(|value| value.to_str().into_owned());
            fields().set("Name", &*config.name.to_str()).set("Value", value)
        });
        new = new.set("StaticConfigs", configs.collect::<Vec<_>>());
    }
    if level.level >= levels::DIRECTORY_ASSIGNMENT {
        new = new.set("LogDirs", repair.disks.data_dir_ids(id));
    }

    let Some(old) = old else {
        return new.set("Features", finalized_ranges(repair)).set("Rack", None::<&str>);
    };

    let endpoints = old.end_points.iter().map(|endpoint| {
        endpoint_fields(&endpoint.name.to_str(), &endpoint.host.to_str(), endpoint.port)
            .set("SecurityProtocol", endpoint.security_protocol)
    });
    let features = old.features.iter().map(|feature| {
        supported_range(feature.min_supported_version, feature.max_supported_version)
            .set("Name", &*feature.name.to_str())
    });
    new.set("IncarnationId", old.incarnation_id)
        .set("BrokerEpoch", old.broker_epoch)
        .set("EndPoints", endpoints.collect::<Vec<_>>())
        .set("Features", features.collect::<Vec<_>>())
        .set("Rack", old.rack.map(|rack| rack.to_str().into_owned()))
}

/// The least that a broker without a registration has to support.
fn finalized_ranges(repair: &Repair<'_>) -> Vec<Fields> {
    let mut ranges = Vec::new();
    for (name, level) in &repair.features.other_features {
        ranges.push(supported_range(0, *level).set("Name", name));
    }
    let level = repair.features.metadata_version.level;
    ranges.push(supported_range(level, level).set("Name", METADATA_VERSION));
    ranges
}

fn write_topic(
    writer: &mut SnapshotWriter,
    topic: &TopicDefinition,
    partition_version: i16,
) -> Result<(), Refusal> {
    let name = &topic.name;
    writer.push(&encode(&record("TopicRecord", 0).set("Name", name).set("TopicId", topic.id))?);

    for (number, assignment) in &topic.partitions {
        let mut partition = record("PartitionRecord", partition_version)
            .set("PartitionId", *number)
            .set("TopicId", topic.id)
            .set("Replicas", assignment.replicas.clone())
            .set("Isr", assignment.isr.clone())
            .set("Leader", assignment.isr.first().copied().unwrap_or(NO_LEADER))
            .set("LeaderEpoch", assignment.leader_epoch.0)
            .set("PartitionEpoch", assignment.partition_epoch.0);
        if partition_version > 0 {
            partition = partition.set("Directories", assignment.directories.clone());
        }
        writer.push(&encode(&partition)?);
    }

    for (key, value) in &topic.configs {
        writer.push(&encode(&config_record(ConfigResourceType::TOPIC, name, key, value))?);
    }
    Ok(())
}

/// The records that are copied as they are. Each of their types has only one version.
fn records_to_copy(
    image: &Image,
    repair: &mut Repair<'_>,
    options: &RecoverOptions,
) -> Vec<RecordRef> {
    let mut handles = Vec::new();
    for controller in image.cluster().controllers().values() {
        let is_decommissioned = controller.decommission_record.is_some();
        if is_decommissioned || !options.lost_nodes.contains(&controller.id) {
            handles.push(controller.registration);
        }
    }
    handles.extend(image.zk_migration().map(|(_, handle)| handle));
    handles.extend(configs_to_copy(image, repair, options));

    let quotas = image.quotas().iter().flat_map(|(_, quotas)| quotas.values());
    handles.extend(quotas.map(|quota| quota.record));
    handles.extend(image.acls().values());
    handles.extend(image.scram().values());
    handles.extend(image.delegation_tokens().values());
    handles
}

/// Those of a topic are written with the topic.
fn configs_to_copy(
    image: &Image,
    repair: &mut Repair<'_>,
    options: &RecoverOptions,
) -> Vec<RecordRef> {
    let topics: BTreeSet<&str> = repair.topics.iter().map(|topic| &*topic.name).collect();
    let mut handles = Vec::new();
    for (resource, configs) in image.configs().iter() {
        let is_topic = resource.kind == ConfigResourceType::TOPIC.0;
        if is_topic && topics.contains(&*resource.name) {
            continue;
        }

        for (key, handle) in configs.iter() {
            let subject = Id::Config(resource.clone(), key.clone()).selector_text(None);
            if is_topic {
                repair.notes.add(NoteCode::DroppedConfig, subject, "its topic does not exist");
            } else if options.drop_configs.iter().any(|dropped| **dropped == **key) {
                repair.notes.add(NoteCode::DroppedConfig, subject, "");
            } else {
                handles.push(*handle);
            }
        }
    }
    handles
}
