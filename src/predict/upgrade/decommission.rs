//! Requests to decommission or unregister a controller.

use super::KafkaVariant;
use super::cluster_features::{ClusterFeatures, VoterSource};
use super::request::RetirementKind;
use crate::kafka::levels::{
    CONTROLLER_REGISTRATION, CONTROLLER_UNREGISTRATION, MetadataVersionText,
};
use serde::Serialize;

/// What the active controller does with such a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RetirementOutcome {
    /// It writes a RegisterControllerRecord with the decommission entry.
    Decommissions,
    /// It writes an UnregisterControllerRecord.
    Unregisters,
    /// It writes nothing, because the controller is decommissioned already.
    Unchanged,
    /// Refused: metadata.version is below 3.7-IV0, or below 4.4-IV2 for unregistering.
    LevelTooLow,
    /// Refused: stock Kafka cannot decommission a controller.
    NeedsPatch,
    /// Refused: the id has no registration.
    NotRegistered,
    /// Refused: it is the active controller.
    ActiveController,
    /// Refused by patched Kafka: the id is in `controller.quorum.voters`.
    StaticVoter,
    /// It is a voter of a dynamic quorum. Patched Kafka refuses only if the active controller still
    /// has the id in `controller.quorum.voters`, and that file was not given.
    Unknown,
}

/// The answer to one request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Retirement {
    pub kind: RetirementKind,
    pub id: i32,
    pub outcome: RetirementOutcome,
    /// Whether it is a voter, which makes an accepted request unsafe; null if the files do not name
    /// the voters.
    #[serde(rename = "voter")]
    pub is_voter: Option<bool>,
    /// Why it is refused or unsafe, or else what is written, as a clause.
    #[serde(rename = "summary")]
    pub message: String,
    /// Whether it is accepted and safe only unless `controller.quorum.voters` has the controller,
    /// and that list was not seen.
    #[serde(skip)]
    pub depends_on_unseen_voters: bool,
}

impl Retirement {
    /// Decides a request, and applies it to `cluster` if Kafka accepts it.
    // Kafka: QuorumController.unregisterController and ClusterControlManager.unregisterController.
    pub(crate) fn decide(
        kind: RetirementKind,
        id: i32,
        variants: &[KafkaVariant],
        cluster: &mut ClusterFeatures,
    ) -> Self {
        let level = cluster.metadata_version.unwrap_or(0);
        let needed = if kind == RetirementKind::Decommission {
            CONTROLLER_REGISTRATION
        } else {
            CONTROLLER_UNREGISTRATION
        };
        let is_static_voter = cluster.static_voters.ids.contains(&id);
        let may_be_static_voter =
            cluster.static_voters.source == VoterSource::Unknown && cluster.is_voter(id);
        let knows_voters =
            cluster.live_voters.is_some() || cluster.static_voters.source != VoterSource::Unknown;
        let voter = knows_voters.then(|| cluster.is_voter(id));
        // Controllers register only from Kafka 3.7 on.
        let is_only_broker = cluster.brokers.contains_key(&id)
            && !cluster.controllers.contains_key(&id)
            && !voter.unwrap_or(cluster.controllers.is_empty());
        let lacks_patch =
            kind == RetirementKind::Decommission && !variants.contains(&KafkaVariant::Patched);

        let outcome = match cluster.controllers.get(&id) {
            _ if is_only_broker => RetirementOutcome::NotRegistered,
            None if lacks_patch && voter != Some(true) => RetirementOutcome::NotRegistered,
            _ if lacks_patch => RetirementOutcome::NeedsPatch,
            _ if level < needed => RetirementOutcome::LevelTooLow,
            _ if cluster.active_controller.id() == Some(id) => RetirementOutcome::ActiveController,
            _ if is_static_voter && kind == RetirementKind::Decommission => {
                RetirementOutcome::StaticVoter
            }
            None => RetirementOutcome::NotRegistered,
            _ if may_be_static_voter && kind == RetirementKind::Decommission => {
                RetirementOutcome::Unknown
            }
            Some(_) if level >= CONTROLLER_UNREGISTRATION => RetirementOutcome::Unregisters,
            Some(controller) if controller.decommissioned => RetirementOutcome::Unchanged,
            Some(_) => RetirementOutcome::Decommissions,
        };

        let message = match outcome {
            RetirementOutcome::LevelTooLow => {
                let needed = MetadataVersionText(needed);
                let level = MetadataVersionText(level);
                format!("that needs metadata.version {needed}, and the cluster is at {level}")
            }
            RetirementOutcome::NotRegistered if is_only_broker => "it is a broker".to_owned(),
            RetirementOutcome::NotRegistered => {
                "no controller is registered with that ID".to_owned()
            }
            RetirementOutcome::NeedsPatch => "that needs the patch for KAFKA-20295".to_owned(),
            RetirementOutcome::ActiveController => "it is the active controller".to_owned(),
            RetirementOutcome::StaticVoter => "it is in controller.quorum.voters".to_owned(),
            RetirementOutcome::Unknown => "it is a voter".to_owned(),
            _ if is_static_voter => {
                "it is a static voter: upgrades would fail until it registers again".to_owned()
            }
            _ if voter == Some(true) => {
                "it is a voter: Kafka could then finalize a level that it does not support"
                    .to_owned()
            }
            RetirementOutcome::Decommissions => {
                format!("a RegisterControllerRecord would mark controller {id} as decommissioned")
            }
            RetirementOutcome::Unregisters if kind == RetirementKind::Decommission => {
                "the patch is for Kafka 4.0 to 4.3, and only promises that its port to 4.4 will \
                 delete the registration. To be sure that it is deleted, use --unregister"
                    .to_owned()
            }
            RetirementOutcome::Unregisters => {
                "an UnregisterControllerRecord would delete its registration".to_owned()
            }
            RetirementOutcome::Unchanged => {
                "it is already decommissioned, so nothing would be written".to_owned()
            }
        };
        // Kafka reads that list in a dynamic quorum too, to check upgrades and for the patch.
        let is_written =
            matches!(outcome, RetirementOutcome::Decommissions | RetirementOutcome::Unregisters);
        let depends_on_unseen_voters =
            is_written && cluster.static_voters.source == VoterSource::Unknown;
        if is_written {
            retire(id, cluster);
        }
        Self { kind, id, outcome, is_voter: voter, message, depends_on_unseen_voters }
    }

    /// Applies it to `cluster` as an operator would, who first takes the controller out of the
    /// quorum. A voter that is also a broker leaves in both roles.
    pub(crate) fn carry_out(&self, cluster: &mut ClusterFeatures) {
        if self.is_impossible() {
            return;
        }

        if cluster.is_live_voter(self.id) {
            cluster.brokers.remove(&self.id);
        }
        cluster.static_voters.ids.retain(|id| *id != self.id);
        if let Some(voters) = &mut cluster.live_voters {
            voters.retain(|id| *id != self.id);
        }
        if cluster.active_controller.id() == Some(self.id) {
            cluster.replace_leader();
        }
        let can_unregister = cluster.metadata_version >= Some(CONTROLLER_UNREGISTRATION);
        if can_unregister || self.outcome != RetirementOutcome::NeedsPatch {
            retire(self.id, cluster);
        }
    }

    /// Whether Kafka is known to refuse the request.
    pub(crate) fn is_refused(&self) -> bool {
        !self.is_accepted() && self.outcome != RetirementOutcome::Unknown
    }

    /// Whether Kafka accepts the request.
    pub(crate) fn is_accepted(&self) -> bool {
        use RetirementOutcome::{Decommissions, Unchanged, Unregisters};
        matches!(self.outcome, Decommissions | Unregisters | Unchanged)
    }

    /// Whether no preparation makes the request work.
    pub(crate) fn is_impossible(&self) -> bool {
        matches!(self.outcome, RetirementOutcome::LevelTooLow | RetirementOutcome::NotRegistered)
    }

    /// Whether Kafka may accept the request although the controller is a voter.
    pub(crate) fn retires_voter(&self) -> bool {
        !self.is_refused() && self.is_voter == Some(true)
    }
}

fn retire(id: i32, cluster: &mut ClusterFeatures) {
    if cluster.metadata_version >= Some(CONTROLLER_UNREGISTRATION) {
        cluster.controllers.remove(&id);
    } else if let Some(controller) = cluster.controllers.get_mut(&id)
        && !controller.decommissioned
    {
        controller.decommission();
    }
}
