//! Which replicas can become the leader of a partition when their brokers start: each one that the
//! controller would elect if its broker were the first to return.
// Kafka: ReplicationControlManager.handleBrokerShutdown.

use super::unclean_setting::unclean_policy_on_start;
use crate::base::ids::Timestamp;
use crate::evidence::inventory::Inventory;
use crate::evidence::{Cluster, NodeIndex, RunState};
use crate::image::{Image, Partition, State, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::kafka::timing::DEFAULT_SESSION_TIMEOUT_MS;
use crate::model::availability::{Standing, Standings, UncleanElectionPolicy, has_lost_directory};
use crate::predict::Scenario;

pub(super) struct LeaderElection<'a> {
    inventory: &'a Inventory<'a>,
    /// The metadata of the other voters that can become the active controller.
    rival_states: &'a [State],
    /// See [`Scenario::late_brokers`].
    late_brokers: &'a [NodeIndex],
    unclean_policy: UncleanElectionPolicy<'a>,
    /// Whether so many voters are known to be down that there is no active controller.
    is_quorum_down: bool,
}

impl<'a> LeaderElection<'a> {
    pub(super) fn new(
        cluster: &'a Cluster,
        inventory: &'a Inventory<'a>,
        rival_states: &'a [State],
        scenario: &Scenario<'a>,
    ) -> Self {
        let mut unclean_policy = unclean_policy_on_start(cluster, inventory.image);
        if scenario.tries_unclean_elections {
            unclean_policy.settle_default(true);
        }
        Self {
            inventory,
            rival_states,
            late_brokers: scenario.late_brokers,
            unclean_policy,
            is_quorum_down: is_quorum_down(cluster),
        }
    }

    /// Whether the brokers that run may have come back from a power failure, and be waiting to
    /// register. An active controller would have fenced them, and they would accept no writes.
    /// `written` is the time of a partition's last message.
    pub(super) fn may_await_quorum(&self, written: Option<Timestamp>) -> bool {
        let last_record = self.inventory.image.provenance().time;
        self.is_quorum_down
            && written.is_none_or(|it| it.millis_since(last_record) <= DEFAULT_SESSION_TIMEOUT_MS)
    }

    /// The ids of the brokers that can lead before they have caught up with another, sorted.
    pub(super) fn possible_leaders(&self, topic: &Topic, partition: &Partition) -> Vec<i32> {
        let mut brokers = self.candidates(self.inventory.image, topic, partition);

        // A controller that lacks the last records still has brokers in the ISR that had left it.
        for image in self.rival_states.iter().map(State::image) {
            if let Some(topic) = image.topics().by_id(topic.id())
                && let Some(earlier) = topic.partition(partition.id())
                && earlier.partition_epoch() != partition.partition_epoch()
            {
                brokers.extend(self.candidates(image, topic, earlier));
            }
        }

        brokers.sort_unstable();
        brokers.dedup();
        brokers
    }

    /// Like [`Self::possible_leaders`], but an unknown setting counts as allowing an unclean
    /// election.
    pub(super) fn leaders_under_any_config(
        &self,
        topic: &Topic,
        partition: &Partition,
    ) -> Vec<i32> {
        let view = self.inventory.image.partition_view(partition);
        if self.unclean_policy.of_topic(topic).is_none()
            && !view.isr.iter().any(|id| self.is_running(id))
        {
            return view.replicas.iter().collect();
        }
        self.possible_leaders(topic, partition)
    }

    /// The brokers that are elected for certain if they start before the other replicas.
    pub(super) fn sure_leaders(&self, partition: &Partition) -> Vec<i32> {
        let image = self.inventory.image;
        let view = image.partition_view(partition);
        if view.isr.iter().any(|id| self.is_running(id)) {
            return Vec::new();
        }

        // Checked with Kafka 4.3.1: after a crash, the last leader waits for the eligible replicas.
        let is_elr_enabled = image.features().level(ELR_VERSION) > 0;
        let standings = Standings::new(&view, is_elr_enabled);
        let mut brokers: Vec<i32> = view.replicas.iter().collect();
        brokers.retain(|&id| match standings.of(id) {
            Standing::InSync | Standing::Eligible => {
                !is_elr_enabled || was_stopped_cleanly(self.inventory, id) == Some(true)
            }
            Standing::LastKnownLeader => true,
            Standing::OutOfSync => false,
        });
        brokers
    }

    /// The running brokers that the controller is about to elect, unless they are stopped.
    // Kafka: the leader balancing also elects a leader for a partition that has none.
    pub(super) fn awaiting_election(&self, partition: &Partition) -> Vec<i32> {
        if !partition.is_offline() {
            return Vec::new();
        }
        let image = self.inventory.image;
        let view = image.partition_view(partition);
        let mut brokers = Vec::from_iter(view.isr.iter().chain(view.elr.iter()));
        brokers.retain(|&id| self.may_be_running(id));
        for (id, directory) in view.replicas.iter().zip(view.directories.iter()) {
            brokers.retain(|&it| it != id || !has_lost_directory(id, directory, image));
        }
        brokers
    }

    /// The leader in the metadata, unless its files show that it has stopped.
    pub(super) fn current_leader(&self, partition: &Partition) -> Option<i32> {
        let leader = partition.leader().0;
        let registration = self.inventory.image.cluster().brokers().get(&leader)?;
        let files = self.inventory.brokers.get(&leader);
        let has_stopped = files.is_some_and(|broker| broker.run_state == RunState::Stopped);
        if registration.fenced || has_stopped { None } else { Some(leader) }
    }

    fn candidates(&self, image: &Image, topic: &Topic, partition: &Partition) -> Vec<i32> {
        // While an in-sync replica runs, a broker that starts has to catch up with it.
        let view = image.partition_view(partition);
        let running: Vec<i32> = view.isr.iter().filter(|&id| self.is_running(id)).collect();
        if !running.is_empty() {
            return running;
        }

        // The controller fences the dead brokers in any order. The last one stays in the ISR, or
        // is the last known leader (KIP-966), and leads when it is back, whatever it has lost.
        // Checked with Kafka 4.4.0: starting the intact brokers first does not prevent that.
        let is_elr_enabled = image.features().level(ELR_VERSION) > 0;
        let standings = Standings::new(&view, is_elr_enabled);
        let mut clean: Vec<i32> = view.replicas.iter().collect();
        clean.retain(|&id| match standings.of(id) {
            // A broker stays eligible only if it can prove a clean shutdown.
            Standing::Eligible if was_stopped_cleanly(self.inventory, id) == Some(false) => false,
            standing => standing.is_electable(false),
        });

        // If none may prove that, the controller waits for the last known leader.
        if view.isr.is_empty()
            && view.elr.iter().all(|id| was_stopped_cleanly(self.inventory, id) != Some(true))
        {
            let standings = standings.without_elr();
            clean.extend(view.replicas.iter().filter(|&id| standings.of(id).is_electable(false)));
        }

        // Without any of those, the partition is offline until an operator has any replica elected.
        if !clean.is_empty() && !self.unclean_policy.is_enabled(topic) {
            return clean;
        }

        // An unclean election takes whichever replica is back first.
        let mut all: Vec<i32> = view.replicas.iter().collect();
        if clean.iter().any(|&id| !self.is_late(id)) {
            all.retain(|&id| !self.is_late(id));
            all.append(&mut clean);
        }
        all
    }

    fn is_late(&self, id: i32) -> bool {
        let broker = self.inventory.brokers.get(&id);
        broker.is_some_and(|broker| self.late_brokers.contains(&broker.index))
    }

    /// A copy that was not closed counts, as long as the metadata has its broker up.
    pub(super) fn may_be_running(&self, id: i32) -> bool {
        let is_up = self.inventory.image.cluster().brokers().get(&id).is_some_and(|it| !it.fenced);
        let files = self.inventory.brokers.get(&id);
        self.is_running(id) || (is_up && files.is_some_and(|it| !it.node.is_known_to_be_down()))
    }

    pub(super) fn is_running(&self, id: i32) -> bool {
        self.inventory.brokers.get(&id).is_some_and(|broker| broker.run_state == RunState::Running)
    }
}

fn is_quorum_down(cluster: &Cluster) -> bool {
    // A copy or a bundle cannot show that its node is dead, but the silence of the others does.
    let running = cluster.running_nodes();
    let is_silent = !running.is_empty() && running.iter().all(|&it| cluster.nodes[it].is_cut_off());
    let mut down = cluster.one_copy_per_node();
    down.retain(|&index| {
        let node = &cluster.nodes[index];
        node.is_known_to_be_down() || (is_silent && !node.is_running())
    });
    let down = cluster.node_ids(&down);

    let voters = cluster.voters();
    let left = voters.ids.iter().filter(|id| !down.contains(id)).count();
    !voters.ids.is_empty() && left < voters.majority()
}

/// `None` if the broker's disks are not here.
// Kafka: LogManager.readBrokerEpochFromCleanShutdownFiles needs the same epoch in all log.dirs,
// and ClusterControlManager.registerBroker compares it with the last registration.
pub(super) fn was_stopped_cleanly(inventory: &Inventory<'_>, id: i32) -> Option<bool> {
    let broker = inventory.brokers.get(&id).filter(|broker| broker.shows_replicas())?;
    let Some(registered) = inventory.image.cluster().brokers().get(&id) else {
        return Some(false);
    };
    let mut data_disks = broker.node.log_dirs.iter().filter(|disk| {
        let registered = disk.directory_id().and_then(|dir| broker.disk_presence(dir));
        registered.is_some() || !disk.has_only_metadata() || broker.node.log_dirs.len() == 1
    });
    Some(data_disks.all(|disk| disk.clean_shutdown_broker_epoch == Some(registered.epoch)))
}
