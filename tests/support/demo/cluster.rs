//! A small model of Kafka's controller: each method writes the records that Kafka writes for that
//! event.

use super::Edition;
use super::disk::{MetadataLog, directory_id, uuid};
use crate::support::builder::{feature, feature_range};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::kafka::configs::{self, Scope};
use kraftlens::internal::kafka::decommission_marker::DECOMMISSIONED_FEATURE;
use kraftlens::internal::kafka::features::supported_ranges;
use kraftlens::internal::kafka::releases::Release;
use kraftlens::internal::record::{Fields, RecordBuilder, fields, record};
use std::collections::BTreeMap;
use std::path::PathBuf;

// Kafka: ResourceType, PatternType and AclOperation.
pub(super) const TOPIC: i8 = 2;
pub(super) const GROUP: i8 = 3;
pub(super) const LITERAL: i8 = 3;
pub(super) const PREFIXED: i8 = 4;
pub(super) const ALL: i8 = 2;
pub(super) const READ: i8 = 3;
pub(super) const WRITE: i8 = 4;
pub(super) const DESCRIBE: i8 = 8;

/// The ConfigResource type of brokers; that of topics is [`TOPIC`].
const BROKER: i8 = 4;
const NO_LEADER: i32 = -1;

/// Monday, 2026-12-07, 00:00 UTC.
const MIDNIGHT: i64 = 1_796_601_600_000;
const HOUR: i64 = 3_600_000;
/// metadata.max.idle.interval.ms. Kafka's default of 500 would make the log 5 MB.
const IDLE_INTERVAL: i64 = 30_000;

#[derive(Default)]
struct Broker {
    /// Its server.properties.
    file: BTreeMap<&'static str, String>,
    /// The last registration, without the fields that change afterwards.
    registration: Option<RecordBuilder>,
    epoch: i64,
    fenced: bool,
    shutting_down: bool,
}

struct Controller {
    release: Release,
    incarnation: Uuid,
    decommissioned: bool,
    /// The first offset in its log; `None` if it has the whole day.
    log_start: Option<Offset>,
}

struct Partition {
    replicas: Vec<i32>,
    isr: Vec<i32>,
    leader: i32,
    leader_epoch: i32,
    epoch: i32,
}

pub(super) struct DemoCluster {
    edition: Edition,
    now: i64,
    next_snapshot: Option<i64>,
    log: MetadataLog,
    leader: i32,
    voters: Vec<i32>,
    features: BTreeMap<&'static str, i16>,
    controllers: BTreeMap<i32, Controller>,
    brokers: BTreeMap<i32, Broker>,
    topics: BTreeMap<&'static str, Vec<Partition>>,
    /// The last record of each config, by resource name and key.
    configs: BTreeMap<(&'static str, &'static str), RecordBuilder>,
    /// The last record of each user, ACL and quota.
    security: BTreeMap<String, RecordBuilder>,
    next_producer_id: i64,
}

impl DemoCluster {
    pub(super) fn new(edition: Edition) -> Self {
        Self {
            edition,
            now: MIDNIGHT,
            next_snapshot: None,
            log: MetadataLog::new(Offset(482_000), Epoch(5)),
            leader: NO_LEADER,
            voters: Vec::new(),
            features: BTreeMap::new(),
            controllers: BTreeMap::new(),
            brokers: BTreeMap::new(),
            topics: BTreeMap::new(),
            configs: BTreeMap::new(),
            security: BTreeMap::new(),
            next_producer_id: 0,
        }
    }

    /// Replaces everything so far with a snapshot. From here on there is one every hour.
    pub(super) fn start_log(&mut self, time: &str) {
        self.now = parse_time(time);
        self.append(&[record("NoOpRecord", 0)]);
        self.snapshot();
        self.log.delete_batches();
    }

    /// Lets the cluster idle until `time`, given as `HH:MM:SS`.
    pub(super) fn advance_to(&mut self, time: &str) -> &mut Self {
        let time = parse_time(time);
        assert!(time >= self.now, "the script goes back in time");
        while self.log.last_append.0 + IDLE_INTERVAL <= time {
            self.now = self.log.last_append.0 + IDLE_INTERVAL;
            self.append(&[record("NoOpRecord", 0)]);
            if self.next_snapshot.is_some_and(|due| due <= self.now) {
                self.snapshot();
            }
        }
        self.now = time;
        self
    }

    /// The directories of the voters. The newest voter is two records behind.
    pub(super) fn into_files(self) -> BTreeMap<PathBuf, Vec<u8>> {
        let mut files = BTreeMap::new();
        for &id in &self.voters {
            let (start, lag) = match self.controllers[&id].log_start {
                Some(start) => (start, 2),
                None => (self.log.first_snapshot(), 0),
            };
            files.extend(self.log.node_files(id, self.leader, start, lag));
        }
        files
    }

    fn append(&mut self, records: &[RecordBuilder]) {
        self.log.append(Timestamp(self.now), records);
    }

    // Kafka: MetadataImage.write.
    fn snapshot(&mut self) {
        let mut records = vec![feature("metadata.version", self.features["metadata.version"])];
        let others = self.features.iter().filter(|(name, _)| **name != "metadata.version");
        records.extend(others.map(|(name, level)| feature(name, *level)));
        records.extend(self.brokers.values().map(Broker::to_record));
        records.extend(self.controllers.iter().map(|(id, controller)| controller.to_record(*id)));
        records.extend(
            self.topics.iter().flat_map(|(name, partitions)| topic_records(name, partitions)),
        );
        records.extend(self.configs.values().chain(self.security.values()).cloned());
        let producer_ids =
            record("ProducerIdsRecord", 0).set("BrokerId", -1).set("BrokerEpoch", -1i64);
        records.push(producer_ids.set("NextProducerId", self.next_producer_id));
        let control =
            [record("KRaftVersionRecord", 0).set("KRaftVersion", 1i16), self.voters_record()];
        self.log.snapshot(Timestamp(self.now), control, &records);
        self.next_snapshot = Some(self.now - self.now % HOUR + HOUR);
    }

    // The quorum

    pub(super) fn elect(&mut self, leader: i32) {
        let voter = |id: &i32| fields().set("VoterId", *id);
        let voters: Vec<Fields> = self.voters.iter().map(voter).collect();
        let granting: Vec<Fields> =
            self.voters.iter().filter(|id| **id != self.leader).map(voter).collect();
        self.leader = leader;
        self.log.builder.epoch.0 += 1;
        let change = record("LeaderChangeMessage", 0).set("LeaderId", leader);
        self.append(&[change.set("Voters", voters).set("GrantingVoters", granting)]);
    }

    pub(super) fn set_voters(&mut self, voters: &[i32]) {
        self.voters = voters.to_vec();
        self.append(&[self.voters_record()]);
    }

    fn voters_record(&self) -> RecordBuilder {
        let voter = |&id: &i32| {
            fields()
                .set("VoterId", id)
                .set("VoterDirectoryId", directory_id(id))
                .set("Endpoints", [controller_endpoint(id)])
                .set(
                    "KRaftVersionFeature",
                    fields().set("MinSupportedVersion", 0i16).set("MaxSupportedVersion", 1i16),
                )
        };
        record("VotersRecord", 0).set("Voters", self.voters.iter().map(voter).collect::<Vec<_>>())
    }

    pub(super) fn start_controller(&mut self, id: i32) {
        self.start_controller_on(id, self.edition.release);
    }

    pub(super) fn start_controller_on(&mut self, id: i32, release: Release) {
        let log_start =
            self.controllers.get(&id).map_or(self.log.newest_snapshot(), |known| known.log_start);
        let incarnation = uuid(&format!("controller {id} at {}", self.now));
        let controller = Controller { release, incarnation, decommissioned: false, log_start };
        self.append(&[controller.to_record(id)]);
        self.controllers.insert(id, controller);
    }

    /// Writes the registration again, with its feature ranges unchanged plus the decommission
    /// entry.
    pub(super) fn decommission(&mut self, id: i32) {
        self.controllers.get_mut(&id).unwrap().decommissioned = true;
        self.append(&[self.controllers[&id].to_record(id)]);
    }

    pub(super) fn set_feature(&mut self, name: &'static str, level: i16) {
        self.features.insert(name, level);
        self.append(&[feature(name, level)]);
    }

    /// Raises metadata.version. Running brokers then amend their registrations with what the new
    /// level can hold.
    // Kafka: BrokerRegistrationTracker. An amended registration keeps its incarnation id and epoch.
    pub(super) fn upgrade(&mut self) {
        self.set_feature("metadata.version", self.edition.level);
        for id in self.brokers.keys().copied().collect::<Vec<_>>() {
            self.now += 150;
            self.register_broker(id);
        }
    }

    // Brokers

    /// Changes a broker's server.properties. The log shows this only when the broker registers
    /// again.
    pub(super) fn edit_file(&mut self, id: i32, key: &'static str, value: &str) {
        self.brokers.entry(id).or_default().file.insert(key, value.to_owned());
    }

    /// Registers a broker, unfences it, and lets its replicas catch up.
    pub(super) fn start_broker(&mut self, id: i32) {
        let broker = self.brokers.get_mut(&id).unwrap();
        (broker.epoch, broker.fenced, broker.shutting_down) = (self.log.builder.end.0, true, false);
        self.register_broker(id);

        self.now += 2_100;
        let mut records = vec![self.set_fenced(id, false)];
        records.extend(self.change_partitions(|p| {
            (p.leader == NO_LEADER && p.isr == [id]).then(|| (id, vec![id]))
        }));
        self.append(&records);

        self.now += 14_000;
        let lags = |p: &Partition| p.replicas.contains(&id) && !p.isr.contains(&id);
        let records =
            self.change_partitions(|p| lags(p).then(|| (p.leader, [&p.isr[..], &[id]].concat())));
        self.append(&records);
    }

    fn register_broker(&mut self, id: i32) {
        let is_upgraded = self.features["metadata.version"] == self.edition.level;
        let reports = is_upgraded && self.edition.reports_static_configs;
        let version = if reports { 5 } else { 3 + i16::from(is_upgraded) };
        let broker = self.brokers.get_mut(&id).unwrap();
        let host = format!("kafka-{id}.shop.example");
        let endpoint = fields().set("Name", "CLIENTS").set("Host", &host).set("Port", 9092u16);
        let mut registration = record("RegisterBrokerRecord", version)
            .set("BrokerId", id)
            .set("IncarnationId", uuid(&format!("broker {id} in epoch {}", broker.epoch)))
            .set("BrokerEpoch", broker.epoch)
            .set("EndPoints", [endpoint.set("SecurityProtocol", 3i16)])
            .set("Features", feature_ranges(self.edition.release))
            .set("Rack", format!("zone-{}", ["a", "b", "c"][id as usize - 1]))
            .set("LogDirs", [directory_id(id)]);
        if reports {
            registration = registration.set("StaticConfigs", broker.static_configs(id, &host));
        }
        broker.registration = Some(registration);
        let record = broker.to_record();
        self.append(&[record]);
    }

    /// A controlled shutdown: the broker hands over its partitions, and is then fenced.
    pub(super) fn shut_down_broker(&mut self, id: i32) {
        self.brokers.get_mut(&id).unwrap().shutting_down = true;
        let mut records = vec![self.broker_change(id, 1).set("InControlledShutdown", 1i8)];
        records.extend(self.remove_from_isr(id));
        self.append(&records);
        self.now += 1_900;
        self.fence_broker(id);
    }

    // Kafka: ReplicationControlManager.handleBrokerFenced.
    pub(super) fn fence_broker(&mut self, id: i32) {
        let mut records = self.remove_from_isr(id);
        records.push(self.set_fenced(id, true));
        self.append(&records);
    }

    fn set_fenced(&mut self, id: i32, fenced: bool) -> RecordBuilder {
        self.brokers.get_mut(&id).unwrap().fenced = fenced;
        self.broker_change(id, 0).set("Fenced", if fenced { 1i8 } else { -1 })
    }

    fn broker_change(&self, id: i32, version: i16) -> RecordBuilder {
        record("BrokerRegistrationChangeRecord", version)
            .set("BrokerId", id)
            .set("BrokerEpoch", self.brokers[&id].epoch)
    }

    pub(super) fn allocate_producer_ids(&mut self, broker: i32) {
        self.next_producer_id += 1000;
        let block = record("ProducerIdsRecord", 0)
            .set("BrokerId", broker)
            .set("NextProducerId", self.next_producer_id);
        self.append(&[block.set("BrokerEpoch", self.brokers[&broker].epoch)]);
    }

    // Topics

    /// Creates a topic with a replica of each partition on every broker.
    pub(super) fn create_topic(
        &mut self,
        name: &'static str,
        partitions: usize,
        configs: &[(&'static str, &str)],
    ) {
        const ORDERS: [[i32; 3]; 6] =
            [[1, 2, 3], [2, 3, 1], [3, 1, 2], [1, 3, 2], [2, 1, 3], [3, 2, 1]];
        let placed: usize = self.topics.values().map(Vec::len).sum();
        let replicas: Vec<_> =
            (placed..placed + partitions).map(|n| ORDERS[n % 6].to_vec()).collect();
        self.create_topic_on(name, &replicas, configs);
    }

    pub(super) fn create_topic_on(
        &mut self,
        name: &'static str,
        replicas: &[Vec<i32>],
        configs: &[(&'static str, &str)],
    ) {
        let partition = |replicas: &Vec<i32>| Partition {
            replicas: replicas.clone(),
            isr: replicas.clone(),
            leader: replicas[0],
            leader_epoch: 0,
            epoch: 0,
        };
        let partitions: Vec<_> = replicas.iter().map(partition).collect();
        let mut records = topic_records(name, &partitions);
        // Kafka writes the configs between the topic and its partitions.
        records.splice(
            1..1,
            configs.iter().map(|(key, value)| self.set_config(TOPIC, name, key, value)),
        );
        self.topics.insert(name, partitions);
        self.append(&records);
    }

    pub(super) fn delete_topic(&mut self, name: &str) {
        self.topics.remove(name).unwrap();
        self.configs.retain(|(resource, _), _| *resource != name);
        self.append(&[record("RemoveTopicRecord", 0).set("TopicId", uuid(name))]);
    }

    pub(super) fn elect_preferred_leaders(&mut self) {
        let preferred =
            |p: &Partition| p.isr.contains(&p.replicas[0]).then(|| (p.replicas[0], p.isr.clone()));
        let records = self.change_partitions(preferred);
        self.append(&records);
    }

    // Kafka: PartitionChangeBuilder. Without eligible leader replicas, the last member stays in the
    // ISR.
    fn remove_from_isr(&mut self, broker: i32) -> Vec<RecordBuilder> {
        self.change_partitions(|p| {
            let isr: Vec<i32> = p.isr.iter().copied().filter(|id| *id != broker).collect();
            Some(match p.replicas.iter().find(|id| isr.contains(id)) {
                None => (NO_LEADER, p.isr.clone()),
                Some(&next) if p.leader == broker => (next, isr),
                Some(_) => (p.leader, isr),
            })
        })
    }

    /// Gives each partition the leader and ISR that `change` returns, and returns the records for
    /// what differs.
    fn change_partitions(
        &mut self,
        change: impl Fn(&Partition) -> Option<(i32, Vec<i32>)>,
    ) -> Vec<RecordBuilder> {
        let mut records = Vec::new();
        for (name, partitions) in &mut self.topics {
            for (index, partition) in (0..).zip(partitions) {
                let changed = change(partition)
                    .filter(|new| (new.0, &new.1) != (partition.leader, &partition.isr));
                let Some((leader, isr)) = changed else { continue };
                let mut record = record("PartitionChangeRecord", 2)
                    .set("PartitionId", index)
                    .set("TopicId", uuid(name));
                if isr != partition.isr {
                    record = record.set("Isr", isr.clone());
                }
                if leader != partition.leader {
                    record = record.set("Leader", leader);
                    partition.leader_epoch += 1;
                }
                (partition.leader, partition.isr) = (leader, isr);
                partition.epoch += 1;
                records.push(record);
            }
        }
        records
    }

    // Configs, users, ACLs and quotas

    pub(super) fn set_topic_config(&mut self, topic: &'static str, key: &'static str, value: &str) {
        let record = self.set_config(TOPIC, topic, key, value);
        self.append(&[record]);
    }

    pub(super) fn set_cluster_default(&mut self, key: &'static str, value: &str) {
        let record = self.set_config(BROKER, "", key, value);
        self.append(&[record]);
    }

    fn set_config(
        &mut self,
        kind: i8,
        resource: &'static str,
        key: &'static str,
        value: &str,
    ) -> RecordBuilder {
        let config =
            record("ConfigRecord", 0).set("ResourceType", kind).set("ResourceName", resource);
        let config = config.set("Name", key).set("Value", value);
        self.configs.insert((resource, key), config.clone());
        config
    }

    /// Adds a SCRAM-SHA-512 credential that matches no password.
    pub(super) fn add_user(&mut self, name: &str) {
        let bytes = |what: &str| uuid(&format!("{what} of {name}")).0.repeat(4);
        let credential = record("UserScramCredentialRecord", 0)
            .set("Name", name)
            .set("Mechanism", 2i8)
            .set("Salt", &bytes("salt")[..16])
            .set("StoredKey", &bytes("stored key")[..])
            .set("ServerKey", &bytes("server key")[..])
            .set("Iterations", 8192);
        self.set_security(format!("user {name}"), credential);
    }

    pub(super) fn allow(
        &mut self,
        user: &str,
        operation: i8,
        resource: i8,
        pattern: i8,
        name: &str,
    ) {
        let key = format!("acl {user} {operation} {resource} {name}");
        let acl = record("AccessControlEntryRecord", 0)
            .set("Id", uuid(&key))
            .set("ResourceType", resource)
            .set("ResourceName", name)
            .set("PatternType", pattern)
            .set("Principal", format!("User:{user}"))
            .set("Host", "*")
            .set("Operation", operation)
            .set("PermissionType", 3i8);
        self.set_security(key, acl);
    }

    /// Sets a quota of a user, or the default for all users.
    pub(super) fn set_quota(&mut self, user: Option<&str>, key: &str, value: u32) {
        let entity = fields().set("EntityType", "user").set("EntityName", user);
        let quota = record("ClientQuotaRecord", 0).set("Entity", [entity]).set("Key", key);
        self.set_security(format!("quota {user:?} {key}"), quota.set("Value", f64::from(value)));
    }

    fn set_security(&mut self, key: String, record: RecordBuilder) {
        self.append(std::slice::from_ref(&record));
        self.security.insert(key, record);
    }
}

impl Broker {
    fn to_record(&self) -> RecordBuilder {
        self.registration
            .clone()
            .unwrap()
            .set("Fenced", self.fenced)
            .set("InControlledShutdown", self.shutting_down)
    }

    /// Every config that has a validator, defaults included (KIP-1326).
    fn static_configs(&self, id: i32, host: &str) -> Vec<Fields> {
        let mut file = self.file.clone();
        file.extend([
            ("node.id", id.to_string()),
            ("process.roles", "broker".to_owned()),
            ("listeners", "CLIENTS://:9092".to_owned()),
            ("advertised.listeners", format!("CLIENTS://{host}:9092")),
            ("controller.listener.names", "CONTROLLER".to_owned()),
            ("controller.quorum.bootstrap.servers", "controllers.shop.example:9093".to_owned()),
            ("log.dirs", "/var/lib/kafka/data".to_owned()),
            (
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer".to_owned(),
            ),
            ("sasl.enabled.mechanisms", "SCRAM-SHA-512".to_owned()),
            ("metadata.max.idle.interval.ms", IDLE_INTERVAL.to_string()),
        ]);
        let reported = configs::all()
            .iter()
            .filter(|c| c.scope == Scope::Broker && c.has_validator && c.is_in_latest_release());
        let value = |config: &configs::ConfigKey| {
            file.get(config.name).map(String::as_str).or(config.default_value())
        };
        reported
            .map(|config| fields().set("Name", config.name).set("Value", value(config)))
            .collect()
    }
}

impl Controller {
    fn to_record(&self, id: i32) -> RecordBuilder {
        let mut features = feature_ranges(self.release);
        features.extend(self.decommissioned.then(|| feature_range(DECOMMISSIONED_FEATURE, 1, 1)));
        record("RegisterControllerRecord", 0)
            .set("ControllerId", id)
            .set("IncarnationId", self.incarnation)
            .set("EndPoints", [controller_endpoint(id).set("SecurityProtocol", 1i16)])
            .set("Features", features)
    }
}

fn parse_time(time: &str) -> i64 {
    MIDNIGHT
        + 1000
            * time.split(':').fold(0, |seconds, part| seconds * 60 + part.parse::<i64>().unwrap())
}

fn controller_endpoint(id: i32) -> Fields {
    fields()
        .set("Name", "CONTROLLER")
        .set("Host", format!("controller-{id}.shop.example"))
        .set("Port", 9093u16)
}

fn feature_ranges(release: Release) -> Vec<Fields> {
    supported_ranges(release).map(|(name, min, max)| feature_range(name, min, max)).collect()
}

fn topic_records(name: &str, partitions: &[Partition]) -> Vec<RecordBuilder> {
    let topic = record("TopicRecord", 0).set("Name", name).set("TopicId", uuid(name));
    let partitions = (0..).zip(partitions).map(|(index, partition)| {
        record("PartitionRecord", 2)
            .set("PartitionId", index)
            .set("TopicId", uuid(name))
            .set("Replicas", partition.replicas.clone())
            .set("Isr", partition.isr.clone())
            .set("Leader", partition.leader)
            .set("LeaderEpoch", partition.leader_epoch)
            .set("PartitionEpoch", partition.epoch)
            .set(
                "Directories",
                partition.replicas.iter().map(|id| directory_id(*id)).collect::<Vec<_>>(),
            )
    });
    std::iter::once(topic).chain(partitions).collect()
}
