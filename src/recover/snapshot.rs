//! Writes the repaired state as one snapshot, in the record versions of the cluster's
//! metadata.version.

use super::features::FeatureLevels;
use super::nodes::NodePlanner;
use super::source_selection::MetadataCopies;
use super::topics::TopicDefinition;
use super::{NoteCode, Notes, Reason, RecoverOptions, Refusal};
use crate::base::ids::Timestamp;
use crate::image::{Image, METADATA_VERSION};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::features::ELR_VERSION;
use crate::kafka::levels;
use crate::log::writer::SnapshotWriter;
use crate::model::Id;
use crate::model::availability::MIN_ISR_KEY;
use crate::record::{Fields, KRaftVersionRecord, RecordBuilder, VotersRecord, fields, record};
use crate::source::RecordRef;
use std::collections::BTreeSet;

/// How far the next producer id is above every known one. It covers ids that were handed out but
/// are in no log's end.
const PRODUCER_ID_MARGIN: i64 = 1_000_000;

/// All that goes into the snapshot.
pub(super) struct SnapshotContent<'a> {
    pub copies: &'a MetadataCopies<'a>,
    pub nodes: &'a NodePlanner<'a>,
    pub topics: &'a [TopicDefinition],
    pub features: &'a FeatureLevels,
}

fn encode(record: &RecordBuilder) -> Result<Vec<u8>, Refusal> {
    record.to_bytes().map_err(|error| {
        Reason::Inconsistent.refuse(error, "`kraftlens audit` may show where the value comes from")
    })
}

fn config_record(kind: ConfigResourceType, name: &str, key: &str, value: &str) -> RecordBuilder {
    record("ConfigRecord", 0)
        .set("ResourceType", kind.0)
        .set("ResourceName", name)
        .set("Name", key)
        .set("Value", value)
}

impl SnapshotContent<'_> {
    // Kafka: MetadataImage.write has this order.
    pub(super) fn to_snapshot_bytes(
        &self,
        options: &RecoverOptions,
        notes: &mut Notes,
    ) -> Result<Vec<u8>, Refusal> {
        let time = self
            .copies
            .source_image()
            .map_or(Timestamp(0), |image| image.provenance().time.max(Timestamp(0)));
        let control = self.quorum_records()?;
        let control: Vec<(i16, &[u8])> =
            control.iter().map(|(kind, value)| (*kind, value.as_slice())).collect();
        let mut writer = SnapshotWriter::new(self.nodes.snapshot_id.1, time, time, &control);
        let mut push = |record: RecordBuilder| encode(&record).map(|value| writer.push(&value));
        let others =
            self.features.other_features.iter().map(|(name, level)| (name.as_str(), *level));
        for (name, level) in
            [(METADATA_VERSION, self.features.metadata_version.level)].into_iter().chain(others)
        {
            push(record("FeatureLevelRecord", 0).set("Name", name).set("FeatureLevel", level))?;
        }
        self.nodes.brokers.iter().try_for_each(|id| push(self.broker_record(*id)))?;
        for topic in self.topics {
            push(record("TopicRecord", 0).set("Name", &topic.name).set("TopicId", topic.id))?;
            self.partition_records(topic).try_for_each(&mut push)?;
            topic.configs.iter().try_for_each(|(key, value)| {
                push(config_record(ConfigResourceType::TOPIC, &topic.name, key, value))
            })?;
        }
        // Kafka: ActivationRecordsGenerator sets it for a new cluster, since eligible leader
        // replicas depend on it.
        if self.features.is_guess && self.features.other_features.contains_key(ELR_VERSION) {
            let value = self.nodes.static_config_values(MIN_ISR_KEY).next().unwrap_or("1");
            push(config_record(ConfigResourceType::BROKER, "", MIN_ISR_KEY, value))?;
        }
        push(
            record("ProducerIdsRecord", 0)
                .set("BrokerId", -1)
                .set("NextProducerId", self.next_producer_id()?),
        )?;
        if let Some(image) = self.copies.source_image() {
            let handles = self.records_to_copy(image, options, notes);
            for value in handles.into_iter().filter_map(|handle| image.log().record_value(handle)) {
                writer.push(value);
            }
        }
        Ok(writer.finish())
    }

    fn quorum_records(&self) -> Result<Vec<(i16, Vec<u8>)>, Refusal> {
        if self.nodes.voter_endpoints.is_empty() {
            return Ok(Vec::new());
        }
        let voters = self.nodes.voter_endpoints.iter().map(|(id, endpoints)| {
            let endpoints = endpoints.iter().map(|(name, host, port)| {
                fields().set("Name", name).set("Host", host).set("Port", *port)
            });
            fields()
                .set("VoterId", *id)
                .set("VoterDirectoryId", self.nodes.metadata_dir_id(*id))
                .set("Endpoints", endpoints.collect::<Vec<_>>())
                .set(
                    "KRaftVersionFeature",
                    fields().set("MinSupportedVersion", 0).set("MaxSupportedVersion", 1),
                )
        });
        Ok(vec![
            (
                KRaftVersionRecord::TYPE,
                encode(&record("KRaftVersionRecord", 0).set("KRaftVersion", 1))?,
            ),
            (
                VotersRecord::TYPE,
                encode(&record("VotersRecord", 0).set("Voters", voters.collect::<Vec<_>>()))?,
            ),
        ])
    }

    /// A broker as after a crash: unfenced, so that its partitions get other leaders if it does not
    /// start.
    fn broker_record(&self, id: i32) -> RecordBuilder {
        let level = self.features.metadata_version;
        let range = |name: &str, min: i16, max: i16| {
            fields()
                .set("Name", name)
                .set("MinSupportedVersion", min)
                .set("MaxSupportedVersion", max)
        };
        let mut new = record("RegisterBrokerRecord", level.broker_record_version)
            .set("BrokerId", id)
            .set("Fenced", false);
        if level.level >= levels::DIRECTORY_ASSIGNMENT {
            new = new.set("LogDirs", self.nodes.data_dir_ids(id));
        }
        let old = self
            .copies
            .source_image()
            .and_then(|image| image.broker_view(image.cluster().brokers().get(&id)?));
        let Some(old) = old.map(|view| view.registration) else {
            let others =
                self.features.other_features.iter().map(|(name, level)| range(name, 0, *level));
            let features: Vec<Fields> =
                others.chain([range(METADATA_VERSION, level.level, level.level)]).collect();
            return new.set("Features", features).set("Rack", None::<&str>);
        };
        let endpoints = old.end_points.iter().map(|own| {
            let address = fields()
                .set("Name", &*own.name.to_str())
                .set("Host", &*own.host.to_str())
                .set("Port", own.port);
            address.set("SecurityProtocol", own.security_protocol)
        });
        let features = old.features.iter().map(|own| {
            range(&own.name.to_str(), own.min_supported_version, own.max_supported_version)
        });
        new.set("IncarnationId", old.incarnation_id)
            .set("BrokerEpoch", old.broker_epoch)
            .set("EndPoints", endpoints.collect::<Vec<_>>())
            .set("Features", features.collect::<Vec<_>>())
            .set("Rack", old.rack.map(|rack| rack.to_str().into_owned()))
    }

    fn partition_records(&self, topic: &TopicDefinition) -> impl Iterator<Item = RecordBuilder> {
        let version = self.features.metadata_version.partition_record_version;
        topic.partitions.iter().map(move |(number, own)| {
            let new = record("PartitionRecord", version)
                .set("PartitionId", *number)
                .set("TopicId", topic.id)
                .set("Replicas", own.replicas.clone())
                .set("Isr", own.isr.clone())
                .set("Leader", own.isr.first().copied().unwrap_or(-1))
                .set("LeaderEpoch", own.leader_epoch.0)
                .set("PartitionEpoch", own.partition_epoch.0);
            if version > 0 { new.set("Directories", own.directories.clone()) } else { new }
        })
    }

    fn next_producer_id(&self) -> Result<i64, Refusal> {
        let logged = self
            .copies
            .branch_tips
            .iter()
            .filter_map(|copy| Some(copy.image().next_producer_id()?.0));
        let used = self
            .nodes
            .disks
            .iter()
            .flat_map(|disk| &disk.summaries)
            .filter_map(|log| log.max_producer_id);
        let highest = logged.chain(used).max().unwrap_or(0).max(0);
        highest
            .checked_add(2 * PRODUCER_ID_MARGIN)
            .map(|next| next - PRODUCER_ID_MARGIN)
            .ok_or_else(|| {
                Reason::Inconsistent.refuse(
                    format!("no producer ids are left above {highest}"),
                    "a client has made up its id: find its partition",
                )
            })
    }

    /// The records that are copied as they are. Each of their types has only one version.
    fn records_to_copy(
        &self,
        image: &Image,
        options: &RecoverOptions,
        notes: &mut Notes,
    ) -> Vec<RecordRef> {
        let controllers = image
            .cluster()
            .controllers()
            .values()
            .filter(|own| !options.lost_nodes.contains(&own.id));
        let mut handles: Vec<RecordRef> = controllers.map(|own| own.registration).collect();
        handles.extend(image.zk_migration().map(|(_, handle)| handle));
        let names: BTreeSet<&str> = self.topics.iter().map(|topic| &*topic.name).collect();
        for (resource, configs) in image.configs().iter() {
            let is_topic = resource.kind == ConfigResourceType::TOPIC.0;
            for (key, handle) in
                configs.iter().filter(|_| !is_topic || !names.contains(&*resource.name))
            {
                if is_topic || options.drop_configs.iter().any(|own| **own == **key) {
                    let subject = Id::Config(resource.clone(), key.clone()).selector_text(None);
                    notes.add(
                        NoteCode::DroppedConfig,
                        subject,
                        if is_topic { "its topic does not exist" } else { "" },
                    );
                } else {
                    handles.push(*handle);
                }
            }
        }
        handles.extend(
            image.quotas().iter().flat_map(|(_, quotas)| quotas.values()).map(|quota| quota.record),
        );
        handles.extend(image.acls().values());
        handles.extend(image.scram().values());
        handles.extend(image.delegation_tokens().values());
        handles
    }
}
