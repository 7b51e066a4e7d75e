//! Whether Kafka accepts a config change in a given state, and through which address.
//!
//! Each outcome was checked with Kafka 4.4.0.

use crate::base::ids::NodeId;
use crate::image::Image;
use crate::kafka::admin_commands::ConfigChange;
use crate::kafka::features::ELR_VERSION;
use crate::kafka::levels;
use crate::model::availability::MIN_ISR_KEY;

/// How `kafka-configs.sh` can make a change, or why it cannot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConfigRoute {
    /// With `--bootstrap-server`.
    Brokers,
    /// Only with `--bootstrap-controller`.
    Controllers,
    /// The broker is down, and metadata.version is too old for `--bootstrap-controller`.
    NeedsRunningBroker(i32),
    /// No broker is registered with this ID, and no voter has it.
    NeedsRegistration(i32),
    /// The name of the broker is not a number, so the tool rejects it.
    InvalidNodeId,
    /// Eligible leader replicas forbid this change to min.insync.replicas.
    NeedsElrDisabled,
}

impl ConfigRoute {
    pub(crate) fn find(change: &ConfigChange, image: &Image) -> Self {
        // Kafka: clients find controllers by their registrations (KIP-919).
        let level = image.features().metadata_version().map_or(0, |(level, _)| level);
        let can_reach_controllers = level >= levels::CONTROLLER_REGISTRATION;

        let [("brokers", name)] = change.entity.as_slice() else { return Self::Brokers };
        if image.features().level(ELR_VERSION) > 0 && conflicts_with_elr(change, name.is_some()) {
            return Self::NeedsElrDisabled;
        }
        let Some(name) = name else { return Self::Brokers };

        // Kafka: ConfigCommand.validateBrokerId.
        let Ok(id @ 0..) = name.parse::<i32>() else { return Self::InvalidNodeId };

        // Kafka: KafkaAdminClient sends the request to the broker that it is about, and waits until
        // that one is up. QuorumController.ConfigResourceExistenceChecker knows only brokers and
        // voters.
        match image.cluster().brokers().get(&id) {
            Some(broker) if !broker.fenced => Self::Brokers,
            None if !image.quorum().voter_ids().contains(&NodeId(id)) => {
                Self::NeedsRegistration(id)
            }
            _ if can_reach_controllers => Self::Controllers,
            _ => Self::NeedsRunningBroker(id),
        }
    }
}

// Kafka: ConfigurationControlManager.isDisallowedBrokerMinIsrTransition and
// isDisallowedClusterMinIsrTransition.
fn conflicts_with_elr(change: &ConfigChange, is_for_one_broker: bool) -> bool {
    let deletes = change.delete.iter().any(|key| key == MIN_ISR_KEY);
    let sets = change.set.iter().any(|(key, _)| key == MIN_ISR_KEY);
    deletes || (sets && is_for_one_broker)
}
