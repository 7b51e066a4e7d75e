//! Which replicas can become the leader of a partition when their brokers start.
// Kafka: ReplicationControlManager.handleBrokerShutdown, PartitionChangeBuilder.electAnyLeader.

use crate::evidence::inventory::Inventory;
use crate::evidence::{Cluster, RunState};
use crate::image::{Partition, PartitionView, State, Topic};
use crate::model::availability::UncleanElectionPolicy;
use crate::model::effective_configs::EffectiveConfigs;

pub(super) struct LeaderElection<'a> {
    inventory: &'a Inventory<'a>,
    /// The metadata of the other voters that can become the active controller.
    rival_states: &'a [State],
    unclean_policy: UncleanElectionPolicy<'a>,
}

impl<'a> LeaderElection<'a> {
    pub(super) fn new(
        cluster: &'a Cluster,
        inventory: &'a Inventory<'a>,
        rival_states: &'a [State],
    ) -> Self {
        // The controller elects, so its file has the default that counts.
        let voters = cluster.voters();
        let mut controllers = cluster.nodes.iter().filter(|node| voters.contains(node));
        let file = controllers.find_map(|node| node.config.as_ref());
        let configs = EffectiveConfigs::new(inventory.image, file);
        Self { inventory, rival_states, unclean_policy: UncleanElectionPolicy::new(configs) }
    }

    /// The ids of the brokers that can lead before they have caught up with another, sorted.
    pub(super) fn possible_leaders(&self, topic: &Topic, partition: &Partition) -> Vec<i32> {
        let mut brokers = self.candidates(topic, &self.inventory.image.partition_view(partition));

        // A controller that lacks the last records still has brokers in the ISR that had left it.
        for image in self.rival_states.iter().map(State::image) {
            if let Some(topic) = image.topics().by_id(topic.id())
                && let Some(earlier) = topic.partition(partition.id())
                && earlier.partition_epoch() != partition.partition_epoch()
            {
                brokers.extend(self.candidates(topic, &image.partition_view(earlier)));
            }
        }

        brokers.sort_unstable();
        brokers.dedup();
        brokers
    }

    fn candidates(&self, topic: &Topic, view: &PartitionView<'_>) -> Vec<i32> {
        // While an in-sync replica runs, a broker that starts has to catch up with it.
        let running: Vec<i32> = view.isr.iter().filter(|&id| self.is_running(id)).collect();
        if !running.is_empty() {
            return running;
        }
        if self.unclean_policy.is_enabled(topic) {
            return view.replicas.iter().collect();
        }

        // The controller fences the dead brokers in any order. The last one stays in the ISR, or
        // is the last known leader (KIP-966), and leads when it is back, whatever it has lost.
        // Checked with Kafka 4.4.0: starting the intact brokers first does not prevent that.
        let mut candidates: Vec<i32> = view.isr.iter().collect();

        // A broker stays eligible only if it can prove a clean shutdown. If none does, the
        // controller waits for the last known leader.
        candidates
            .extend(view.elr.iter().filter(|&id| self.was_stopped_cleanly(id) != Some(false)));
        let one_stays_eligible =
            view.elr.iter().any(|id| self.was_stopped_cleanly(id) == Some(true));
        if view.isr.is_empty() && !one_stays_eligible {
            candidates.extend(view.last_known_elr.iter());
        }

        // The partition is offline until an operator has any replica elected.
        if candidates.is_empty() {
            return view.replicas.iter().collect();
        }
        candidates
    }

    fn is_running(&self, id: i32) -> bool {
        self.inventory.brokers.get(&id).is_some_and(|broker| broker.run_state == RunState::Running)
    }

    /// `None` if the broker's disks are not here.
    // Kafka: LogManager.readBrokerEpochFromCleanShutdownFiles needs the same epoch in all log.dirs,
    // and ClusterControlManager.registerBroker compares it with the last registration.
    fn was_stopped_cleanly(&self, id: i32) -> Option<bool> {
        let broker = self.inventory.brokers.get(&id).filter(|broker| broker.shows_replicas())?;
        let epoch = self.inventory.image.cluster().brokers().get(&id)?.epoch;
        let mut data_disks = broker.node.log_dirs.iter().filter(|disk| {
            let registered = disk.directory_id().and_then(|dir| broker.disk_presence(dir));
            registered.is_some() || !disk.has_only_metadata() || broker.node.log_dirs.len() == 1
        });
        Some(data_disks.all(|disk| disk.clean_shutdown_broker_epoch == Some(epoch)))
    }
}
