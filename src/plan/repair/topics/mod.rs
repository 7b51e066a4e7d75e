//! Decides which topics the repaired cluster has, and with which configs.

mod candidates;
mod configs;
mod staleness;

use super::earlier_brokers::EarlierBrokers;
use super::partitions::{Assignment, PartitionPlanner};
use super::topic_ids::{DirsByTopic, FoundDir};
use super::{Disks, Members, MetadataCopies, NoteCode, Notes, RecoverOptions, Refusal};
use crate::base::ids::{NodeId, Uuid};
use crate::evidence::Cluster;
use crate::evidence::inventory::Inventory;
use crate::image::{Image, RecordResolver, ResourceConfigs, Topic};
use crate::kafka::admin_commands::AdminCommand;
use crate::model::effective_configs::keys::{CLEANUP_POLICY, ConfigType, Key};
use crate::record::MetadataRecord;
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) const CONSUMER_OFFSETS_TOPIC: &str = "__consumer_offsets";
const TRANSACTION_STATE_TOPIC: &str = "__transaction_state";

/// A topic as some metadata has it, or as the repair writes it.
#[derive(Clone, Debug, Default)]
pub(crate) struct TopicDefinition {
    pub name: String,
    pub id: Uuid,
    pub configs: BTreeMap<String, String>,
    pub partitions: BTreeMap<i32, Assignment>,
}

/// Where a topic comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TopicOrigin {
    SourceCopy,
    /// Another branch, or the log before the topic was deleted.
    OtherCopy,
    DisksOnly,
}

/// A topic that the repaired cluster may have.
struct Candidate<'a> {
    topic: TopicDefinition,
    origin: TopicOrigin,
    is_deleted: bool,
    /// Sorted by partition.
    dirs: &'a [FoundDir<'a>],
}

pub(super) struct TopicPlanner<'p, 'a> {
    pub copies: &'p MetadataCopies<'a>,
    pub members: &'p Members,
    pub options: &'p RecoverOptions,
    pub backups: &'a [Cluster],
    pub disks: &'p mut Disks<'a>,
    pub notes: &'p mut Notes,
}

impl TopicPlanner<'_, '_> {
    /// Returns the topics by name, and plans what happens to each partition directory.
    pub(super) fn plan(&mut self, dirs: &DirsByTopic<'_>) -> Result<Vec<TopicDefinition>, Refusal> {
        let nodes = self.disks.identified_nodes();
        let no_metadata = Image::empty(Arc::clone(&nodes[0].log));
        let image = self.copies.source_image().unwrap_or(&no_metadata);
        let mut inventory = Inventory::of_nodes(nodes.iter().map(Arc::as_ref).enumerate(), image);
        inventory.is_complete = true;
        let backups = self.backups.iter().flat_map(|cluster| &cluster.nodes);
        inventory.add_backups(backups.map(Arc::as_ref));

        let candidates = self.choose_topics(dirs)?;
        self.check_dropped_configs_exist(&candidates)?;
        let is_stale = self.check_staleness(&candidates, &inventory);
        self.check_no_tiered_topic(&candidates, is_stale)?;

        let chosen = candidates.iter().map(|candidate| candidate.topic.id);
        let handled = dirs.keys().copied().chain(chosen).collect();
        let has_disputed_config = self.copies.note_other_branches(&handled, self.notes);
        let policy = self.config_policy(is_stale || has_disputed_config);

        let earlier_brokers = EarlierBrokers::find(self.disks, image);
        let mut topics = Vec::new();
        for mut candidate in candidates {
            self.place_partitions(&mut candidate, &inventory, is_stale, &earlier_brokers)?;
            self.adjust_configs(&mut candidate, &policy);
            topics.push(candidate.topic);
        }
        if is_stale {
            self.note_what_stale_metadata_hides(&topics);
        }
        self.note_hanging_transactions(&topics);
        Ok(topics)
    }

    /// A transaction never ends if its coordinator forgets it, or a partition loses its marker.
    // Checked with Kafka 4.4.0: read_committed consumers then stop at its first message for good.
    fn note_hanging_transactions(&mut self, topics: &[TopicDefinition]) {
        let has_transactions = topics.iter().any(|topic| topic.name == TRANSACTION_STATE_TOPIC);
        if !has_transactions || !self.notes.may_lose_messages() {
            return;
        }

        let endpoints = self.members.admin_endpoints(self.disks);
        for &id in &self.members.brokers {
            let command = AdminCommand::FindHangingTransactions(NodeId(id)).command(&endpoints);
            let item = self.notes.add(NoteCode::HangingTransactions, format!("broker:{id}"), "");
            item.command = Some(command);
        }
    }

    fn place_partitions(
        &mut self,
        candidate: &mut Candidate<'_>,
        inventory: &Inventory<'_>,
        is_stale: bool,
        earlier_brokers: &EarlierBrokers,
    ) -> Result<(), Refusal> {
        // Kafka numbers the partitions of a topic without gaps.
        let last = candidate.partition_numbers().max().unwrap_or(0);
        let Candidate { topic, origin, is_deleted, .. } = candidate;
        for number in 0..=last {
            let subject = format!("partition:{}-{number}", topic.name);
            if *origin != TopicOrigin::DisksOnly && !topic.partitions.contains_key(&number) {
                self.notes.add(NoteCode::AdoptedPartition, &subject, "");
            }

            let planner = PartitionPlanner {
                copies: self.copies,
                brokers: &self.members.brokers,
                disks: self.disks,
                notes: self.notes,
                topic,
                number,
                subject,
                old: topic.partitions.get(&number).cloned().unwrap_or_default(),
                has_stale_metadata: is_stale || *origin != TopicOrigin::SourceCopy,
                was_deleted: *is_deleted,
                earlier_brokers,
            };
            let assignment = planner.plan(inventory)?;
            topic.partitions.insert(number, assignment);
        }
        Ok(())
    }
}

impl TopicDefinition {
    pub(super) fn new(
        records: RecordResolver<'_>,
        topic: &Topic,
        configs: Option<&ResourceConfigs>,
    ) -> Self {
        let mut partitions = BTreeMap::new();
        for partition in topic.partitions() {
            partitions.insert(partition.id(), Assignment::new(&records.partition_view(partition)));
        }
        let configs = read_configs(records, configs);
        Self { name: topic.name().to_string(), id: topic.id(), configs, partitions }
    }

    fn from_image(image: &Image, id: Uuid) -> Option<Self> {
        let topic = image.topics().by_id(id)?;
        Some(Self::new(image.records(), topic, image.configs().for_topic(topic.name())))
    }

    /// Whether its own configs have it compacted.
    pub(super) fn is_compacted(&self) -> bool {
        self.config(CLEANUP_POLICY).is_some_and(|policy| policy.compacts)
    }

    fn note_subject(&self) -> String {
        format!("topic:{}", self.name)
    }

    /// `None` if the key is not set, or its value is invalid.
    fn config<T: ConfigType>(&self, key: Key<T>) -> Option<T> {
        key.parse(self.configs.get(key.name)?)
    }
}

fn read_configs(
    records: RecordResolver<'_>,
    configs: Option<&ResourceConfigs>,
) -> BTreeMap<String, String> {
    let mut values = BTreeMap::new();
    for (key, handle) in configs.into_iter().flatten() {
        if let Some(MetadataRecord::Config(record)) = records.read(*handle)
            && let Some(value) = record.value
        {
            values.insert(key.to_string(), value.to_str().into_owned());
        }
    }
    values
}
