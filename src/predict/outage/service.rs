//! What clients get from a partition while some of its replicas are away.
// Kafka: ReplicationControlManager.generateLeaderAndIsrUpdates and
// PartitionChangeBuilder.tryElection.

use super::{FailedComponents, Impact, Readiness, RemainingVoters};
use crate::base::broker_map::BrokerMap;
use crate::base::ids::Uuid;
use crate::evidence::log_dirs::registered_dirs;
use crate::image::{BrokerState, Image, Partition, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::log::ServerProperties;
use crate::model::availability::{
    MinIsrResolver, ReplicaSet, Standing, Standings, UncleanElectionPolicy, elect, has_duplicates,
    is_directory_online, required_isr_count,
};
use crate::model::effective_configs::{Config, ConfigSource, EffectiveConfigs, PerBroker};
use crate::model::nodes::quorum_routes::QuorumRoutes;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A cluster as it runs, or as it would after a start.
#[derive(Debug)]
pub struct ServingCluster<'a> {
    pub(crate) image: &'a Image,
    pub(super) configs: EffectiveConfigs<'a>,
    pub(super) readiness: Readiness,
    pub(crate) unclean_policy: UncleanElectionPolicy<'a>,
    pub(super) is_elr_enabled: bool,
    pub(super) routes: QuorumRoutes<'a>,
    min_isr: MinIsrResolver<'a>,
    inherited_min_isr: PerBroker<InheritedMinIsr>,
    brokers: BrokerMap<RegisteredBroker>,
}

/// A leader's min.insync.replicas for the topics that set none.
#[derive(Clone, Copy, Debug)]
struct InheritedMinIsr {
    value: (i32, ConfigSource),
    is_guessed: bool,
}

/// What matters about a broker for each of its replicas.
#[derive(Debug, Default)]
struct RegisteredBroker {
    /// Whether it is neither fenced nor shutting down.
    is_active: bool,
    /// Whether its files keep it from serving.
    is_down: bool,
    /// Those that have not failed.
    log_dirs: Vec<Uuid>,
}

impl<'a> ServingCluster<'a> {
    /// For a question about an outage, which `--assume` can settle. `files` are those of any nodes.
    pub fn new(image: &'a Image, files: &'a [ServerProperties], readiness: Readiness) -> Arc<Self> {
        let configs = EffectiveConfigs::from_files(image, files).with_assumptions();
        Arc::new(Self::from_configs(configs, readiness, MinIsrResolver::from_configs(configs)))
    }

    /// For the steps of a plan, once unclean elections have been disabled for these topics.
    pub(crate) fn with_protected_topics(
        image: &'a Image,
        files: &'a [ServerProperties],
        readiness: Readiness,
        topics: &BTreeSet<&'a str>,
    ) -> Arc<Self> {
        let configs = EffectiveConfigs::from_files(image, files);
        let mut cluster =
            Self::from_configs(configs, readiness, MinIsrResolver::for_guard(configs));
        cluster.unclean_policy.disable_for(topics);
        Arc::new(cluster)
    }

    fn from_configs(
        configs: EffectiveConfigs<'a>,
        readiness: Readiness,
        min_isr: MinIsrResolver<'a>,
    ) -> Self {
        let image = configs.image;
        let inherited_min_isr = PerBroker::new(configs.configured_brokers(), |leader| {
            let value = min_isr.resolve(None, leader);
            InheritedMinIsr { value, is_guessed: min_isr.is_guessed(leader) }
        });
        let brokers = read_brokers(image, &readiness);
        Self {
            image,
            configs,
            readiness,
            unclean_policy: UncleanElectionPolicy::new(image, configs),
            is_elr_enabled: image.features().level(ELR_VERSION) > 0,
            min_isr,
            inherited_min_isr,
            routes: QuorumRoutes::from_configs(configs),
            brokers,
        }
    }

    /// Whether a topic without its own min.insync.replicas rejects writes with this ISR.
    pub(super) fn refuses_writes(&self, isr: LedIsr) -> Config<bool> {
        let size = i32::try_from(isr.size).unwrap_or(i32::MAX);
        let inherited = self.min_isr.inherited(isr.leader);
        inherited.map_among(1..=isr.highest_min_isr, |min_isr| size < *min_isr)
    }

    /// Whether a topic is so healthy that the loss of no single broker can have an [`Impact`] on it.
    /// This is much faster than to try each, and says no where it would take a closer look.
    pub(super) fn can_lose_any_broker(&self, topic: &Topic) -> bool {
        let ids = (topic.id(), i32::MIN)..=(topic.id(), i32::MAX);
        if self.readiness.incomplete_replicas.range(ids).next().is_some() {
            return false;
        }
        let min_isr = self.min_isr.topic_override(topic);
        topic.partitions().iter().all(|partition| self.can_lose_any_replica(partition, min_isr))
    }

    fn can_lose_any_replica(&self, partition: &Partition, topic_min_isr: Option<i32>) -> bool {
        let view = self.image.records().partition_view(partition);
        let in_sync = ReplicaSet::new(view.isr);
        let remaining = i32::try_from(view.replicas.len()).unwrap_or(i32::MAX) - 1;
        let can_take_over = |(id, directory): (i32, Uuid)| {
            let Some(broker) = self.brokers.get(id) else { return false };
            broker.is_active
                && !broker.is_down
                && in_sync.contains(id)
                && is_directory_online(directory, broker.log_dirs.iter().copied())
                && !self.readiness.offline_disks.contains(&directory)
                && topic_min_isr.unwrap_or_else(|| self.inherited_min_isr.of(id).value.0)
                    <= remaining
        };

        let mut replicas = view.replicas.iter().zip(view.directories.iter());
        remaining > 0
            && view.directories.iter().count() == view.replicas.len()
            && !has_duplicates(view.replicas)
            && replicas.all(can_take_over)
    }

    /// Whether a majority of the voters works as things are. `None` if that is unknown.
    pub(crate) fn has_majority(&self) -> Option<bool> {
        RemainingVoters::predict(self, &FailedComponents::default()).has_majority
    }
}

fn read_brokers(image: &Image, readiness: &Readiness) -> BrokerMap<RegisteredBroker> {
    let mut brokers = BrokerMap::default();
    for broker in image.cluster().brokers().values() {
        *brokers.entry(broker.id) = RegisteredBroker {
            is_active: broker.state() == BrokerState::Active,
            is_down: readiness.is_down(broker.id),
            log_dirs: registered_dirs(image, broker.id),
        };
    }
    brokers
}

/// All that decides whether a partition accepts writes under its leader's min.insync.replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct LedIsr {
    pub(super) leader: i32,
    pub(super) size: usize,
    /// The most that an unseen value is taken to be.
    pub(super) highest_min_isr: i32,
}

pub(super) struct Replica {
    pub(super) broker: i32,
    directory: Uuid,
    standing: Standing,
    /// Whether the controller would elect it: its broker is active, and its directory is online.
    is_active: bool,
    /// Whether its files keep its broker from serving it.
    is_down: bool,
    /// Whether its disk has less than the controller believes.
    is_incomplete: bool,
    /// Whether it is stopped, and may have messages that the leader lacks.
    may_have_last_copy: bool,
    /// Whether it is on a part that is assumed to fail.
    is_away: bool,
}

/// What clients get from one partition.
#[derive(Clone, Copy)]
pub(super) struct Service {
    pub(super) leader: Option<i32>,
    /// Whether that leader lacks committed messages.
    pub(super) lacks_messages: bool,
    /// Whether writes with acks=all succeed.
    takes_writes: bool,
    /// Whether a replica that can lead without loss exists, if only on a broker that is down.
    has_complete_replica: bool,
    /// Whether one of those is on a broker that is up.
    has_active_complete_replica: bool,
    /// Whether a replica is away that may have messages which the leader lacks.
    lacks_possible_last_copy: bool,
    /// min.insync.replicas on the leader, and its source.
    pub(super) min_isr: (i32, ConfigSource),
    /// If writes succeed with a min.insync.replicas that is only assumed, the size of the ISR.
    isr_size_for_assumed_min: Option<usize>,
}

impl Service {
    /// The highest min.insync.replicas with which writes still succeed, if the real one was not
    /// seen and the ISR is not as it was `before`.
    pub(super) fn min_isr_assumed_since(self, before: Self) -> Option<usize> {
        if self.isr_size_for_assumed_min == before.isr_size_for_assumed_min {
            return None;
        }
        self.isr_size_for_assumed_min
    }

    /// The worst of what clients had `before`, and have no more.
    pub(super) fn impact_since(self, before: Self, partition: &Partition) -> Option<Impact> {
        let loses_leader = before.leader.is_some() && self.leader.is_none();
        if self.lacks_messages && !before.lacks_messages {
            Some(Impact::UncleanElection)
        } else if loses_leader && !partition.is_offline() {
            Some(Impact::NoLeader)
        } else if loses_leader && before.lacks_messages && !self.loses_complete_replica(before) {
            // It was about to get a leader, but not a complete one.
            Some(Impact::NoLeader)
        } else if loses_leader || self.loses_complete_replica(before) {
            Some(Impact::LosesLastReplica)
        } else if self.lacks_possible_last_copy {
            Some(Impact::PossibleLoss)
        } else if before.takes_writes && !self.takes_writes {
            Some(Impact::UnderMinIsr)
        } else {
            None
        }
    }

    fn loses_complete_replica(self, before: Self) -> bool {
        (before.has_complete_replica && !self.has_complete_replica)
            || (before.has_active_complete_replica && !self.has_active_complete_replica)
    }
}

/// The replicas of one partition of a topic after the other. Each is decoded once, however many
/// failures are tried on it.
pub(super) struct Placement<'c> {
    cluster: &'c ServingCluster<'c>,
    topic_min_isr: Option<i32>,
    /// `None` if that depends on a controller's file that was not seen.
    allows_unclean_election: Option<bool>,
    /// Its topic id and number.
    id: (Uuid, i32),
    leader: i32,
    pub(super) replicas: Vec<Replica>,
}

impl<'c> Placement<'c> {
    pub(super) fn for_topic(cluster: &'c ServingCluster<'c>, topic: &Topic) -> Self {
        Self {
            cluster,
            topic_min_isr: cluster.min_isr.topic_override(topic),
            allows_unclean_election: cluster.unclean_policy.of_topic(topic),
            id: (topic.id(), -1),
            leader: -1,
            replicas: Vec::new(),
        }
    }

    pub(super) fn load(&mut self, partition: &Partition) {
        let ServingCluster { image, readiness, is_elr_enabled, brokers, .. } = self.cluster;
        self.id.1 = partition.id();
        self.leader = partition.leader().0;
        self.replicas.clear();

        let view = image.partition_view(partition);
        let standings = Standings::new(&view, *is_elr_enabled);
        let incomplete = readiness.incomplete_replicas.get(&self.id);
        for (broker, directory) in view.replicas.iter().zip(view.directories.iter()) {
            let has_caught_up = readiness.caught_up.contains(&broker) && !partition.is_offline();
            let is_active = brokers.get(broker).is_some_and(|it| {
                (it.is_active || has_caught_up)
                    && is_directory_online(directory, it.log_dirs.iter().copied())
            });
            let has_rejoined = has_caught_up && is_active;
            self.replicas.push(Replica {
                broker,
                directory,
                standing: if has_rejoined { Standing::InSync } else { standings.of(broker) },
                may_have_last_copy: !is_active
                    && readiness.possible_last_copies.contains(&(self.id.0, self.id.1, broker)),
                is_away: false,
                is_active,
                is_down: readiness.is_down(broker) || readiness.offline_disks.contains(&directory),
                is_incomplete: incomplete.is_some_and(|brokers| brokers.contains(&broker)),
            });
        }
    }

    /// Whether the replica at this position is on one of the `failed` parts.
    pub(super) fn is_on(&self, position: usize, failed: &FailedComponents) -> bool {
        failed.brokers.contains(&self.replicas[position].broker)
            || self.is_in_failed_directory(position, failed)
    }

    /// Whether the replica at this position is in a log directory that fails by itself.
    pub(super) fn is_in_failed_directory(
        &self,
        position: usize,
        failed: &FailedComponents,
    ) -> bool {
        let replica = &self.replicas[position];
        failed.directories.contains(&replica.directory)
            || failed.replicas.contains(&(self.id, replica.broker))
    }

    /// Takes away the replicas at these positions, and puts all others back.
    pub(super) fn take_away(&mut self, positions: &[usize]) {
        for replica in &mut self.replicas {
            replica.is_away = false;
        }
        for position in positions {
            self.replicas[*position].is_away = true;
        }
    }

    /// The replicas that are served.
    pub(super) fn remaining(&self) -> impl Iterator<Item = &Replica> + Clone {
        self.replicas.iter().filter(|replica| !replica.is_down && !replica.is_away)
    }

    /// The replicas that the controller chooses a leader from.
    pub(super) fn acceptable_leaders(&self) -> impl Iterator<Item = &Replica> + Clone {
        self.remaining().filter(|replica| replica.is_active)
    }

    /// The replicas that acknowledge a write.
    pub(super) fn in_sync(&self) -> impl Iterator<Item = &Replica> {
        self.remaining().filter(|it| it.standing == Standing::InSync && !it.is_incomplete)
    }

    /// What clients get once the controller has noticed what is away.
    pub(super) fn service(&self) -> Service {
        self.service_under(self.leader(self.allows_unclean_election == Some(true)))
    }

    /// The same if unclean elections are enabled after all. `None` if the setting is known.
    pub(super) fn service_if_unclean(&self) -> Option<Service> {
        self.allows_unclean_election.is_none().then(|| self.service_under(self.leader(true)))
    }

    fn service_under(&self, leader: Option<&Replica>) -> Service {
        let leader_id = leader.map(|leader| leader.broker);
        let deciding_broker = leader_id.unwrap_or(self.leader);
        let InheritedMinIsr { value: min_isr, is_guessed } = match self.topic_min_isr {
            Some(value) => {
                InheritedMinIsr { value: (value, ConfigSource::Topic), is_guessed: false }
            }
            None => *self.cluster.inherited_min_isr.of(deciding_broker),
        };

        // A leader from outside the ISR becomes its only member.
        let needed =
            required_isr_count(min_isr.0, self.replicas.len(), deciding_broker, self.cluster.image);
        let takes_writes = leader.is_some() && (needed < 2 || self.in_sync().count() >= needed);

        let mut isr_size_for_assumed_min = None;
        if takes_writes && is_guessed {
            isr_size_for_assumed_min = Some(self.in_sync().count().max(1));
        }

        let mut complete = self.replicas.iter().filter(|it| it.is_complete() && !it.is_away);
        let is_led_cleanly = leader.is_some_and(Replica::is_complete);
        Service {
            leader: leader_id,
            lacks_messages: leader.is_some() && !is_led_cleanly,
            takes_writes,
            has_complete_replica: is_led_cleanly || complete.clone().next().is_some(),
            has_active_complete_replica: is_led_cleanly
                || complete.any(|replica| replica.is_active),
            lacks_possible_last_copy: self
                .replicas
                .iter()
                .any(|it| it.is_away && it.may_have_last_copy),
            min_isr,
            isr_size_for_assumed_min,
        }
    }

    fn leader(&self, allows_unclean_election: bool) -> Option<&Replica> {
        if let Some(leader) = self.remaining().find(|replica| replica.broker == self.leader) {
            return Some(leader);
        }

        let has_isr = self.remaining().any(|replica| replica.standing == Standing::InSync);
        let standings = self.acceptable_leaders().map(|replica| (replica, replica.standing));
        elect(standings, has_isr, allows_unclean_election)
    }
}

impl Replica {
    fn is_complete(&self) -> bool {
        self.standing != Standing::OutOfSync && !self.is_incomplete
    }
}
