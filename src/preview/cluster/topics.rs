//! Creates, grows and deletes topics, and moves their replicas.
//!
//! Kafka: `ReplicationControlManager`.

use super::topic_names::TopicNames;
use super::{Cluster, stand_in_id};
use crate::base::ids::Uuid;
use crate::base::text::{Thousands, counted};
use crate::diff::expect::Assignment;
use crate::image::{BrokerState, ConfigResource, Image, PartitionView, StandIns, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::features::ELR_VERSION;
use crate::kafka::releases::Release;
use crate::kafka::{is_legal_topic_name, levels};
use crate::model::Id;
use crate::model::availability::{inherited_min_isr, topic_min_isr};
use crate::model::effective_configs::keys::{
    CLEANUP_POLICY, DEFAULT_REPLICATION_FACTOR, Key, MIN_ISR, NUM_PARTITIONS,
};
use crate::model::effective_configs::{EffectiveConfigs, NO_NODE};
use crate::preview::request::{Layout, NewPartitions, NewTopic, TopicPattern};
use crate::preview::{PreviewError, Stop, refuse};
use crate::record::{RecordBuilder, record};
use itertools::Itertools as _;
use std::collections::{BTreeSet, HashMap};

// Kafka: QuorumController.MAX_RECORDS_PER_USER_OP.
const MAX_NEW_PARTITIONS: usize = 10_000;
const LIMITS_RECORDS_SINCE: Release = Release::new(3, 6);

/// Stands in for a default replication factor that no input shows. It is no risk by itself.
const USUAL_REPLICAS: usize = 3;

/// The registered brokers, which no command changes.
pub(super) struct Brokers {
    /// The most harmless first, so that a stand-in has only the risks of every placement.
    ids: Vec<i32>,
    up: BTreeSet<i32>,
    /// The directory that a new replica gets at first.
    directories: HashMap<i32, Uuid>,
}

impl Brokers {
    pub(super) fn new(image: &Image, configs: EffectiveConfigs<'_>) -> Self {
        let mut brokers =
            Self { ids: Vec::new(), up: BTreeSet::new(), directories: HashMap::new() };
        for (id, broker) in image.cluster().brokers() {
            brokers.ids.push(*id);
            if broker.state() == BrokerState::Active {
                brokers.up.insert(*id);
            }
            // Kafka: ClusterControlManager.defaultDir.
            let view = image.broker_view(broker);
            let only = view.and_then(|view| view.log_dirs.iter().exactly_one().ok());
            brokers.directories.insert(*id, only.unwrap_or(Uuid::UNASSIGNED));
        }

        brokers.ids.sort_by_cached_key(|id| {
            let compacts = configs.get(CLEANUP_POLICY, *id).map(|policy| policy.compacts);
            let min_isr = configs.get(MIN_ISR, *id).known().copied();
            // An unknown value comes after the harmless one, and before those that are a risk.
            let by_policy = (compacts.known() == Some(&true), compacts.may_be(&true));
            let by_min_isr = (min_isr.unwrap_or(1), min_isr.is_none());
            (!brokers.up.contains(id), by_policy, by_min_isr)
        });
        brokers
    }

    /// The stand-ins before the first command.
    pub(super) fn to_stand_ins(&self, image: &Image) -> StandIns {
        let views = image.cluster().brokers().values().filter_map(|it| image.broker_view(it));
        let has_racks = !views.map(|view| view.registration.rack.map(|it| it.to_str())).all_equal();
        let running =
            if self.up.is_empty() { self.ids.iter().copied().collect() } else { self.up.clone() };
        StandIns { running, has_racks, ..StandIns::default() }
    }

    fn place(&self, replicas: usize) -> Result<Vec<i32>, Stop> {
        let Some(brokers) = self.ids.get(..replicas) else {
            let count = counted(self.ids.len(), "broker is", "brokers are");
            return refuse(format!("the replication factor is {replicas}, but {count} registered"));
        };
        Ok(brokers.to_vec())
    }

    fn check_registered<'b>(&self, ids: impl IntoIterator<Item = &'b i32>) -> Result<(), Stop> {
        match ids.into_iter().find(|id| !self.directories.contains_key(id)) {
            Some(id) => refuse(format!("broker {id} is not registered")),
            None => Ok(()),
        }
    }

    fn directory(&self, broker: i32) -> Uuid {
        self.directories.get(&broker).copied().unwrap_or(Uuid::UNASSIGNED)
    }
}

/// Where new partitions go.
enum Placement<'r> {
    Assigned(&'r [Vec<i32>]),
    /// These brokers stand in for those that Kafka chooses.
    Chosen {
        partitions: usize,
        brokers: Vec<i32>,
    },
}

impl Placement<'_> {
    fn len(&self) -> usize {
        match self {
            Self::Assigned(all) => all.len(),
            Self::Chosen { partitions, .. } => *partitions,
        }
    }
}

impl Cluster<'_> {
    pub(super) fn create_topic(&mut self, topic: &NewTopic) -> Result<(), Stop> {
        let name = topic.name.as_str();
        if self.image().topics().by_name(name).is_some() {
            if topic.may_exist {
                return Ok(());
            }
            return refuse(format!("topic {name} already exists"));
        }
        self.check_new_name(name)?;
        let resource = ConfigResource { kind: ConfigResourceType::TOPIC.0, name: name.into() };
        for (key, value) in &topic.configs {
            self.check_value(&resource, key, value)?;
        }

        let id = stand_in_id(&format!("{name}\0{}", self.line));
        let placement = self.place_topic(id, &topic.layout)?;
        self.check_placement(&placement)?;
        self.stand_ins.topics.insert(id);
        self.topic_names().insert(name);
        self.write(Id::Topic(id), &record("TopicRecord", 0).set("Name", name).set("TopicId", id))?;
        for (key, value) in &topic.configs {
            self.write_config(&resource, key, Some(value))?;
        }
        Ok(self.write_partitions(id, 0, &placement)?)
    }

    fn topic_names(&mut self) -> &mut TopicNames {
        self.topic_names.get_or_insert_with(|| TopicNames::new(self.state.image()))
    }

    fn check_new_name(&mut self, name: &str) -> Result<(), Stop> {
        if !is_legal_topic_name(name) || name == "__cluster_metadata" {
            return refuse("that is not a legal name for a topic");
        }

        // Kafka: the names of metrics have an underscore for each dot.
        let pattern = name.as_bytes().chunks(1).map(|character| match character {
            b"." | b"_" => Some(&b"._"[..]),
            other => Some(other),
        });
        match self.topic_names().find(&pattern.collect_vec()).first() {
            Some(other) => refuse(format!("the name {name} collides with that of topic {other}")),
            None => Ok(()),
        }
    }

    fn place_topic<'r>(&mut self, id: Uuid, layout: &'r Layout) -> Result<Placement<'r>, Stop> {
        let (partitions, replicas) = match layout {
            Layout::Assigned(all) => return Ok(Placement::Assigned(all)),
            Layout::Counted { partitions, replicas } => (partitions, replicas),
        };

        let partitions = partitions.or_else(|| self.known_default(NUM_PARTITIONS));
        if partitions.is_none() {
            self.stand_ins.partition_counts.insert(id);
        }
        let replicas = replicas.or_else(|| self.known_default(DEFAULT_REPLICATION_FACTOR));
        if replicas.is_none() {
            self.stand_ins.replication_factors.insert(id);
        }

        let usual = self.brokers.ids.len().clamp(1, USUAL_REPLICAS);
        let brokers = self.brokers.place(replicas.unwrap_or(usual))?;
        Ok(Placement::Chosen { partitions: partitions.unwrap_or(1), brokers })
    }

    fn known_default(&self, key: Key<i32>) -> Option<usize> {
        let configs = self.configs();
        let values = configs.get_for_new_topics(key).map(|value| value.known().copied());
        let value = values.collect::<Option<BTreeSet<i32>>>()?.into_iter().exactly_one().ok()?;
        usize::try_from(value).ok().filter(|count| *count > 0)
    }

    fn check_placement(&self, placement: &Placement<'_>) -> Result<(), Stop> {
        if placement.len() > MAX_NEW_PARTITIONS && self.releases.oldest >= LIMITS_RECORDS_SINCE {
            return refuse("one request can create at most 10,000 partitions");
        }
        match placement {
            Placement::Assigned(all) => self.brokers.check_registered(all.iter().flatten()),
            Placement::Chosen { .. } => Ok(()),
        }
    }

    fn write_partitions(
        &mut self,
        topic: Uuid,
        first: usize,
        placement: &Placement<'_>,
    ) -> Result<(), PreviewError> {
        self.count_objects(placement.len())?;
        let numbers = i32::try_from(first).unwrap_or(i32::MAX)..i32::MAX;
        match placement {
            Placement::Assigned(all) => {
                for (number, brokers) in numbers.zip(*all) {
                    let record = self.new_partition(topic, brokers).set("PartitionId", number);
                    self.write(Id::Partition(topic, number), &record)?;
                }
            }
            Placement::Chosen { partitions, brokers } => {
                let mut record = self.new_partition(topic, brokers);
                for number in numbers.take(*partitions) {
                    self.stand_ins.placements.insert((topic, number));
                    record = record.set("PartitionId", number);
                    self.apply(&record)?;
                }
            }
        }
        Ok(())
    }

    fn new_partition(&self, topic: Uuid, replicas: &[i32]) -> RecordBuilder {
        let mut isr = replicas.to_vec();
        isr.retain(|id| self.brokers.up.contains(id));
        // The request succeeds only if a broker is back by then.
        if isr.is_empty() {
            isr = replicas.to_vec();
        }

        let mut partition = record("PartitionRecord", 1)
            .set("TopicId", topic)
            .set("Replicas", replicas.to_vec())
            .set("Leader", isr[0])
            .set("Isr", isr)
            .set("LeaderEpoch", 0)
            .set("PartitionEpoch", 0);
        let level = self.first.features().metadata_version().map_or(0, |(level, _)| level);
        if level >= levels::DIRECTORY_ASSIGNMENT {
            let directories = replicas.iter().map(|id| self.brokers.directory(*id));
            partition = partition.set("Directories", directories.collect_vec());
        }
        partition
    }

    fn find_topics(&mut self, pattern: &TopicPattern) -> Result<Vec<(String, Uuid)>, Stop> {
        let characters = pattern.characters.iter().map(|it| it.as_ref().map(std::slice::from_ref));
        let names = self.topic_names().find(&characters.collect_vec());
        if names.is_empty() && !pattern.may_be_absent {
            return refuse(describe_absent_topic(&pattern.name()));
        }

        self.count_objects(names.len())?;
        let with_ids = names.into_iter().filter_map(|name| {
            let id = self.image().topics().by_name(&name)?.id();
            Some((name, id))
        });
        Ok(with_ids.collect())
    }

    pub(super) fn delete_topics(&mut self, pattern: &TopicPattern) -> Result<(), Stop> {
        for (name, id) in self.find_topics(pattern)? {
            self.topic_names().remove(&name);
            self.write(Id::Topic(id), &record("RemoveTopicRecord", 0).set("TopicId", id))?;
        }
        Ok(())
    }

    /// Each topic is accepted or refused by itself.
    pub(super) fn add_partitions(&mut self, request: &NewPartitions) -> Result<(), Stop> {
        let mut outcome = Ok(());
        for (name, id) in self.find_topics(&request.topics)? {
            match self.place_new_partitions(&name, id, request) {
                Ok(placement) => {
                    self.lines.insert(Id::Topic(id), self.line);
                    self.stand_ins.partition_counts.remove(&id);
                    self.write_partitions(id, request.total - placement.len(), &placement)?;
                }
                Err(stop) => outcome = outcome.and(Err(stop)),
            }
        }
        outcome
    }

    fn place_new_partitions<'r>(
        &self,
        name: &str,
        id: Uuid,
        request: &'r NewPartitions,
    ) -> Result<Placement<'r>, Stop> {
        let image = self.image();
        let existing = image.topics().by_id(id).map_or(&[][..], |topic| topic.partitions());
        if request.total <= existing.len() {
            let mut count = counted(Thousands(existing.len() as u64), "partition", "partitions");
            if self.stand_ins.partition_counts.contains(&id) {
                count.insert_str(0, "at least ");
            }
            return refuse(format!(
                "topic {name} already has {count}; the new number must be higher"
            ));
        }

        let first = existing.first();
        let replicas = first.map_or(1, |it| image.records().replication_factor(it)).max(1);
        let placement = match &request.assignment {
            None => Placement::Chosen {
                partitions: request.total - existing.len(),
                brokers: self.brokers.place(replicas)?,
            },
            Some(all) if all.len() != request.total => {
                return refuse("--replica-assignment must list every partition, old and new");
            }
            Some(all) => {
                let is_certain = !self.stand_ins.replication_factors.contains(&id)
                    && !existing.iter().any(|partition| partition.is_reassigning());
                if is_certain && all[0].len() != replicas {
                    return refuse(format!("the replication factor of topic {name} is {replicas}"));
                }
                Placement::Assigned(&all[existing.len()..])
            }
        };
        self.check_placement(&placement)?;
        Ok(placement)
    }

    /// Writes the record with which the reassignment would end.
    pub(super) fn reassign(&mut self, assignment: &Assignment) -> Result<(), Stop> {
        let Assignment { topic: name, partition: number, replicas, .. } = assignment;
        let image = self.image();
        let Some(topic) = image.topics().by_name(name) else {
            return refuse(describe_absent_topic(name));
        };
        let Some(partition) = topic.partition(*number) else {
            return refuse(format!("topic {name} has no partition {number}"));
        };
        self.brokers.check_registered(replicas)?;

        // It ends when the new replicas are in sync. Those that stay need not be.
        let old = image.partition_view(partition);
        let stays_behind = |id: i32| {
            let [is_replica, is_new, is_in_sync] =
                [old.replicas, old.adding, old.isr].map(|list| list.iter().any(|it| it == id));
            is_replica && !is_new && !is_in_sync
        };
        let mut isr = replicas.clone();
        isr.retain(|id| !stays_behind(*id));
        if isr.is_empty() {
            isr.clone_from(replicas);
        }

        let id = topic.id();
        let mut change = record("PartitionChangeRecord", 2)
            .set("TopicId", id)
            .set("PartitionId", *number)
            .set("Replicas", replicas.clone())
            .set("AddingReplicas", Vec::<i32>::new())
            .set("RemovingReplicas", Vec::<i32>::new());
        if !partition.is_offline() && !isr.contains(&partition.leader().0) {
            change = change.set("Leader", isr[0]);
        }
        if old.directories.is_listed() {
            let kept =
                HashMap::<i32, Uuid>::from_iter(old.replicas.iter().zip(old.directories.iter()));
            let directory = |id: &i32| kept.get(id).copied().unwrap_or(self.brokers.directory(*id));
            change = change.set("Directories", replicas.iter().map(directory).collect_vec());
        }
        if image.features().level(ELR_VERSION) > 0 {
            change =
                change.set("EligibleLeaderReplicas", self.final_elr(topic, &old, replicas, &isr));
        }
        let is_in_place = !partition.is_reassigning() && old.replicas.iter().eq(replicas.clone());

        self.names_log_dirs |= assignment.names_log_dirs;
        if !is_in_place {
            isr.sort_unstable();
            self.apply(&change.set("Isr", isr))?;
        }
        Ok(())
    }

    /// If a reassignment ends below min ISR, even the brokers that it removes stay in the ELR.
    // Kafka: PartitionChangeBuilder.maybePopulateTargetElr. getTopicEffectiveMinIsr caps the minimum
    // at the replicas of partition 0, which has its old and its new ones while it moves.
    fn final_elr(
        &self,
        topic: &Topic,
        old: &PartitionView<'_>,
        replicas: &[i32],
        isr: &[i32],
    ) -> Vec<i32> {
        let first = self.first.topics().by_id(topic.id()).and_then(|topic| topic.partition(0));
        let cap = match first {
            Some(first) if old.partition.id() != 0 => first.replica_count(),
            _ => old.replicas.iter().chain(replicas.iter().copied()).unique().count(),
        };
        let min_isr = topic_min_isr(self.image(), topic)
            .unwrap_or_else(|| inherited_min_isr(&self.configs(), NO_NODE).0);
        if isr.len() >= usize::try_from(min_isr).unwrap_or(0).min(cap) {
            return Vec::new();
        }
        old.elr.iter().chain(old.isr.iter()).filter(|id| !isr.contains(id)).unique().collect()
    }
}

/// An illegal name may be something else, in the wrong place.
pub(super) fn describe_absent_topic(name: &str) -> String {
    if is_legal_topic_name(name) {
        format!("topic {name} does not exist")
    } else {
        "that is not a legal name for a topic".to_owned()
    }
}
