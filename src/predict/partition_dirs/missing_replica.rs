//! Predicts how a replica without a directory recovers its records once the broker has recreated
//! it.

use crate::evidence::log_dirs::LogDir;
use crate::image::{BrokerState, Image, PartitionView, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::model::availability::UncleanElectionPolicy;
use crate::model::effective_configs::EffectiveConfigs;
use crate::record::Array;

/// What happens to the records of a missing replica. The lists contain broker ids.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", content = "from", rename_all = "kebab-case")]
pub enum ReplicaRecovery {
    /// They are copied from the leader.
    Copied,
    /// There is no leader. They are copied once one of these brokers leads.
    #[serde(rename = "later")]
    WaitsForBrokers(Vec<i32>),
    /// There is no leader. The empty replica is elected if its broker starts before these brokers,
    /// which have the records.
    #[serde(rename = "raced")]
    DependsOnStartOrder(Vec<i32>, ElectionRisk),
    /// No other replica is known to have them.
    Lost,
}

/// Why an empty replica may be elected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ElectionRisk {
    /// Its broker shut down cleanly, so the controller treats it as complete.
    CleanShutdown,
    /// unclean.leader.election.enable.
    UncleanElection,
}

/// Models how the controller handles a broker's next start.
#[derive(Debug)]
pub(super) struct BrokerRestart<'a> {
    image: &'a Image,
    broker_id: i32,
    elr_enabled: bool,
    was_clean_shutdown: bool,
    unclean_policy: UncleanElectionPolicy<'a>,
}

impl<'a> BrokerRestart<'a> {
    pub(super) fn new(image: &'a Image, broker_id: i32, dirs: &[LogDir]) -> Self {
        // Kafka: ClusterControlManager.registerBroker checks the previous broker epoch, which
        // LogManager.readBrokerEpochFromCleanShutdownFiles returns only if all log directories have
        // it.
        let epoch = image.cluster().brokers().get(&broker_id).map(|b| b.epoch);
        let clean = |dir: &LogDir| {
            dir.clean_shutdown_broker_epoch.is_some() && dir.clean_shutdown_broker_epoch == epoch
        };
        Self {
            image,
            broker_id,
            elr_enabled: image.features().level(ELR_VERSION) > 0,
            was_clean_shutdown: dirs.iter().all(clean),
            unclean_policy: UncleanElectionPolicy::new(EffectiveConfigs::new(image, None)),
        }
    }

    // Kafka: ReplicationControlManager.handleBrokerShutdown when it registers, handleBrokerUnfenced
    // when it is up.
    pub(super) fn predict_recovery(
        &self,
        topic: &Topic,
        view: &PartitionView<'_>,
    ) -> ReplicaRecovery {
        let leader = view.partition.leader().0;
        if leader != -1 && leader != self.broker_id {
            return ReplicaRecovery::Copied;
        }
        let others = |all: Array<'_, i32>| -> Vec<i32> {
            all.iter().filter(|id| *id != self.broker_id).collect()
        };
        let has = |all: Array<'_, i32>| all.iter().any(|id| id == self.broker_id);

        // The broker leaves the ISR when it registers, unless it is the last member and ELR is off.
        let mut holders = others(view.isr);
        let mut stays_eligible = false;
        if holders.is_empty() {
            if self.elr_enabled {
                stays_eligible = self.was_clean_shutdown && (has(view.isr) || has(view.elr));
                holders = others(view.elr);
            } else {
                stays_eligible = has(view.isr);
            }
        }

        let brokers = self.image.cluster().brokers();
        let is_active =
            |id: &i32| brokers.get(id).is_some_and(|broker| broker.state() == BrokerState::Active);
        if holders.iter().any(is_active) {
            return ReplicaRecovery::Copied;
        }
        // If this replica was not known to be complete either, the others may have just as much.
        let was_complete = has(view.isr) || has(view.elr) || has(view.last_known_elr);
        let sources =
            if holders.is_empty() && !was_complete { others(view.replicas) } else { holders };
        if sources.is_empty() {
            ReplicaRecovery::Lost
        } else if stays_eligible {
            ReplicaRecovery::DependsOnStartOrder(sources, ElectionRisk::CleanShutdown)
        } else if self.unclean_policy.is_enabled(topic) {
            ReplicaRecovery::DependsOnStartOrder(sources, ElectionRisk::UncleanElection)
        } else {
            ReplicaRecovery::WaitsForBrokers(sources)
        }
    }
}
