//! Requests to decommission or unregister a controller.

use super::cluster::{FeatureState, VoterSource};
use crate::base::ids::NodeId;
use crate::base::problem::{Command, Fix};
use crate::base::text::named;
use crate::image::Image;
use crate::kafka::levels::{CONTROLLERS_REGISTER, CONTROLLERS_UNREGISTER, LevelText};
use crate::kafka::tools::{AdminCommand, Endpoints};
use serde::Serialize;

named! {
    /// How a controller is retired.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    #[serde(rename_all = "kebab-case")]
    pub enum RetireKind {
        /// On patched Kafka (KAFKA-20295).
        Decommission = "decommission",
        /// On stock Kafka 4.4 and later (KIP-1312).
        Unregister = "unregister",
    }
}

/// What the active controller does with such a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RetireOutcome {
    /// It writes a RegisterControllerRecord with the decommission entry.
    Decommissions,
    /// It writes an UnregisterControllerRecord.
    Unregisters,
    /// It writes nothing, because the controller is decommissioned already.
    Unchanged,
    /// Refused: metadata.version is below 3.7-IV0, or below 4.4-IV2 for unregistering.
    LevelTooLow,
    /// Refused: the id has no registration.
    NotRegistered,
    /// Refused: it is the active controller.
    ActiveController,
    /// Refused by patched Kafka: the id is in `controller.quorum.voters`.
    StaticVoter,
}

/// The answer to one request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Retirement {
    pub kind: RetireKind,
    pub id: i32,
    pub outcome: RetireOutcome,
    /// Whether it is a voter, which makes an accepted request unsafe; null if the files do not name the voters.
    pub voter: Option<bool>,
    /// Why it is refused or unsafe, or else what is written, as a clause.
    pub message: String,
    /// What to do first.
    pub fixes: Vec<Fix>,
    /// Null if no preparation makes the request work.
    pub command: Option<Command>,
}

impl Retirement {
    /// Decides a request, and applies it to `cluster` if Kafka accepts it.
    // Kafka: QuorumController.unregisterController and ClusterControlManager.unregisterController.
    pub(super) fn decide(
        kind: RetireKind,
        id: i32,
        cluster: &mut FeatureState,
        image: &Image,
        endpoints: &Endpoints,
    ) -> Self {
        use RetireOutcome as Outcome;
        let level = cluster.metadata_version.unwrap_or(0);
        let (needed, request) = match kind {
            RetireKind::Decommission => (CONTROLLERS_REGISTER, AdminCommand::DecommissionController(NodeId(id))),
            RetireKind::Unregister => (CONTROLLERS_UNREGISTER, AdminCommand::UnregisterController(NodeId(id))),
        };
        let is_static_voter = cluster.static_voters.ids.contains(&id);
        let outcome = match cluster.controllers.get(&id) {
            _ if level < needed => Outcome::LevelTooLow,
            _ if cluster.active_controller.id() == Some(id) => Outcome::ActiveController,
            _ if is_static_voter && kind == RetireKind::Decommission => Outcome::StaticVoter,
            None => Outcome::NotRegistered,
            Some(_) if level >= CONTROLLERS_UNREGISTER => Outcome::Unregisters,
            Some(controller) if controller.decommissioned => Outcome::Unchanged,
            Some(_) => Outcome::Decommissions,
        };
        let knows_voters = cluster.live_voters.is_some() || cluster.static_voters.source != VoterSource::Nowhere;
        let voter = knows_voters.then(|| cluster.is_voter(id));

        let message = match outcome {
            Outcome::LevelTooLow => {
                format!("that needs metadata.version {}, and the cluster is at {}", LevelText(needed), LevelText(level))
            }
            Outcome::NotRegistered => "it is not registered".to_owned(),
            Outcome::ActiveController => "it is the active controller".to_owned(),
            Outcome::StaticVoter => "it is in controller.quorum.voters".to_owned(),
            _ if is_static_voter => "it is a static voter: upgrades would fail until it registers again".to_owned(),
            _ if voter == Some(true) => "it is a voter: a level that it cannot read could then be finalized".to_owned(),
            Outcome::Decommissions => "a RegisterControllerRecord adds the decommission entry".to_owned(),
            Outcome::Unregisters => "an UnregisterControllerRecord deletes its registration".to_owned(),
            Outcome::Unchanged => "it is decommissioned already, so nothing is written".to_owned(),
        };
        let is_hopeless = matches!(outcome, Outcome::LevelTooLow | Outcome::NotRegistered);
        let mut fixes = Vec::new();
        if outcome == Outcome::LevelTooLow && level >= CONTROLLERS_REGISTER {
            fixes.push(Fix::new(format!("patched Kafka can decommission it instead: check with --decommission {id}")));
        } else if !is_hopeless {
            fixes.extend(leave_quorum(id, cluster, image, endpoints));
        }

        match (outcome, cluster.controllers.get_mut(&id)) {
            (Outcome::Decommissions, Some(controller)) => controller.decommissioned = true,
            (Outcome::Unregisters, _) => drop(cluster.controllers.remove(&id)),
            _ => {}
        }
        let is_pointless = is_hopeless || outcome == Outcome::Unchanged;
        Self { kind, id, outcome, voter, message, fixes, command: (!is_pointless).then(|| request.command(endpoints)) }
    }

    /// Whether Kafka accepts the request.
    pub(crate) fn is_accepted(&self) -> bool {
        matches!(self.outcome, RetireOutcome::Decommissions | RetireOutcome::Unregisters | RetireOutcome::Unchanged)
    }

    /// Whether Kafka accepts the request although the controller is a voter.
    pub(crate) fn is_unsafe(&self) -> bool {
        self.is_accepted() && self.voter == Some(true)
    }
}

/// The steps that take a controller out of the quorum; none if it is not a voter.
fn leave_quorum(id: i32, cluster: &FeatureState, image: &Image, endpoints: &Endpoints) -> Vec<Fix> {
    if cluster.voters().into_iter().eq([id]) {
        return vec![Fix::new("it is the only voter: add another controller to the quorum, and remove this one")];
    }
    let voters = image.quorum().voters().into_iter().flat_map(|set| &set.voters);
    let remove = voters.filter(|voter| voter.id == NodeId(id)).map(|voter| {
        let command = AdminCommand::RemoveController(voter.id, voter.directory).command(endpoints);
        Fix::new(format!("remove controller {id} from the voters, and stop it")).command(command)
    });
    let edit =
        cluster.static_voters.ids.contains(&id).then(|| {
            Fix::new(format!("take controller {id} out of controller.quorum.voters on every node, and stop it"))
        });
    remove.chain(edit).collect()
}
