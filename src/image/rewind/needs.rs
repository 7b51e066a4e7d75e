//! What must be known of a state to answer a question about it.

use super::Key;
use crate::image::Image;

/// The part of a state that a question takes at its word. It is refused if that is unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Needs {
    #[default]
    Everything,
    /// What a diagnosis reads: everything but SCRAM credentials and quotas. An operator such as
    /// Strimzi keeps adding those, and each new one is unknown in all earlier states.
    Health,
    /// The features, the registrations, the voters and the dynamic configs of brokers.
    BrokerConfigs,
    /// The answer marks each unknown value itself.
    Nothing,
}

impl Needs {
    pub(super) const ALL: [Self; 4] =
        [Self::Everything, Self::Health, Self::BrokerConfigs, Self::Nothing];

    /// Called for each batch of a replay, so it must not visit every unknown object.
    pub(crate) fn are_met_by(self, image: &Image) -> bool {
        let Some(unknowns) = image.unknowns() else { return true };
        match self {
            Self::Everything => false,
            Self::Health => {
                // Quotas and credentials are the last keys.
                let first = unknowns.objects.keys().next();
                matches!(first, Some(Key::Quota(..) | Key::Scram(..)))
                    && unknowns.brokers.is_empty()
                    && unknowns.partitions.is_empty()
            }
            Self::BrokerConfigs => {
                unknowns.knows_nodes() && unknowns.broker_config_keys().next().is_none()
            }
            Self::Nothing => true,
        }
    }
}
