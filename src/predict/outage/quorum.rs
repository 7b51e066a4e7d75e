//! Whether the controllers keep a majority without some of them.
// Kafka: VoterSet and LeaderState.updateHighWatermark require more than half of the voters.

use super::ServingCluster;
use super::component::{FailedComponents, voter_ids};
use crate::base::ids::NodeId;
use crate::image::Image;
use crate::model::nodes::quorum_routes::voter_set::find_shared_addresses;
use crate::model::nodes::unregistered_voters;
use crate::predict::outcome::count_votes;
use itertools::Itertools as _;
use serde::Serialize;
use std::collections::BTreeSet;

/// The voters that an outage leaves.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct RemainingVoters {
    /// All voters; empty if unknown.
    pub all: Vec<i32>,
    /// The voters not known to be gone.
    pub remaining: Vec<i32>,
    /// Remaining voters that may be in a failed rack: the metadata has no racks for controllers.
    #[serde(rename = "unknownRack")]
    pub voters_with_unknown_rack: Vec<i32>,
    /// The voters that are down, that have neither registered nor been seen to run, or whose own
    /// files show that they cannot start or cannot vote.
    pub broken: Vec<i32>,
    /// Those of them that have neither registered nor been seen to run.
    #[serde(skip)]
    pub(crate) unregistered: Vec<i32>,
    /// Remaining voters without a registration that only their broker shows to be running.
    #[serde(skip)]
    pub(super) possible_brokers: Vec<i32>,
    /// Remaining voters whose files were not given. They are assumed to work.
    pub not_seen: Vec<i32>,
    /// Remaining voters whose copies end before the state. They may have stopped, or have been
    /// copied earlier, and are assumed to work.
    pub behind: Vec<i32>,
    /// An address that several voters of a dynamic quorum have, so that they cannot reconnect.
    pub shared_address: Option<String>,
    /// The size of a majority.
    pub majority: usize,
    /// Whether the leader is gone; `None` if unknown.
    pub leader_gone: Option<bool>,
    /// Whether a majority remains; `None` if unknown.
    pub has_majority: Option<bool>,
}

impl RemainingVoters {
    pub(super) fn predict(cluster: &ServingCluster<'_>, failed: &FailedComponents) -> Self {
        let image = cluster.image;
        let all = voter_ids(image);
        let mut unregistered = unregistered_voters(image);
        let mut possible_brokers = unregistered.clone();
        unregistered.retain(|id| !is_seen_to_run(*id, cluster));
        let mut down = cluster.readiness.down_voters(image);
        down.extend(&unregistered);
        let mut broken = all.clone();
        broken.retain(|id| down.contains(id) || cluster.readiness.without_vote.contains(id));
        let mut remaining = all.clone();
        remaining.retain(|id| !failed.controllers.contains(id));

        let voting = remaining.iter().copied().filter(|id| !broken.contains(id));
        possible_brokers
            .retain(|id| voting.clone().contains(id) && may_be_only_broker(*id, cluster));
        let in_any_rack = voting.clone().filter(|id| failed.voters_with_unknown_rack.contains(id));
        let behind = voting.clone().filter(|id| may_have_stopped(*id, cluster));
        let not_seen = voting.filter(|id| cluster.readiness.unseen_voters.contains(&NodeId(*id)));
        let leader_gone = match image.last_leader().map(|id| id.0) {
            Some(id) if failed.voters_with_unknown_rack.contains(&id) => None,
            leader => Some(leader.is_some_and(|id| failed.controllers.contains(&id))),
        };

        let mut quorum = Self {
            majority: if all.is_empty() { 0 } else { all.len() / 2 + 1 },
            voters_with_unknown_rack: in_any_rack.collect(),
            not_seen: not_seen.collect(),
            behind: behind.collect(),
            shared_address: find_shared_addresses(image).into_iter().next().map(|it| it.address),
            all,
            remaining,
            broken,
            unregistered,
            possible_brokers,
            leader_gone,
            has_majority: None,
        };
        let unknown = if quorum.is_at_risk() {
            quorum.votes()
        } else {
            quorum.voters_with_unknown_rack.iter().chain(&quorum.possible_brokers).unique().count()
        };
        quorum.has_majority = count_votes(quorum.votes() - unknown, unknown, quorum.all.len());
        quorum
    }

    /// How many of the remaining voters are not known to be broken.
    pub(crate) fn votes(&self) -> usize {
        self.remaining.iter().filter(|id| !self.broken.contains(id)).count()
    }

    /// Whether too many voters are broken for a majority, even if none fails.
    pub(crate) fn has_lost_majority_already(&self) -> bool {
        self.all.len() < self.majority + self.broken.len()
    }

    pub(super) fn loses_voter(&self) -> bool {
        self.remaining.len() < self.all.len()
    }

    /// Whether a voter fails, and the majority then needs one that may be only a broker.
    pub(crate) fn needs_possible_brokers(&self) -> bool {
        self.loses_voter()
            && self.votes() >= self.majority
            && self.votes() < self.majority + self.possible_brokers.len()
    }

    /// Whether the leader fails in a quorum that only open connections hold together.
    pub(crate) fn is_at_risk(&self) -> bool {
        self.shared_address.is_some() && self.leader_gone != Some(false)
    }

    /// The voters that are only assumed to work, if a voter fails and the majority then needs them.
    pub(super) fn unconfirmed_voters_in_majority(&self) -> BTreeSet<i32> {
        let unconfirmed: BTreeSet<i32> =
            self.not_seen.iter().chain(&self.behind).copied().collect();
        let are_needed = self.loses_voter()
            && self.has_majority != Some(false)
            && self.votes() < self.majority + unconfirmed.len();
        if are_needed { unconfirmed } else { BTreeSet::new() }
    }
}

/// A voter without a registration may not exist at all. But one whose registration has timed out
/// never tries again, and votes all the same (KAFKA-20247).
fn is_seen_to_run(voter: i32, cluster: &ServingCluster<'_>) -> bool {
    let ServingCluster { image, readiness, routes, .. } = cluster;
    if image.last_leader() == Some(NodeId(voter)) {
        return true;
    }
    // The other nodes may list a broker as a voter by mistake.
    if routes.is_only_broker(voter) {
        return false;
    }

    let last_epoch = readiness.last_epochs.get(&voter);
    has_unfenced_broker(voter, image)
        || last_epoch.is_some_and(|epoch| *epoch >= image.provenance().epoch)
}

/// A broker that is up and has a current log need not be a controller.
fn may_be_only_broker(voter: i32, cluster: &ServingCluster<'_>) -> bool {
    let ServingCluster { image, routes, .. } = cluster;
    let has_led = image.quorum().leader_history().iter().any(|it| it.leader == NodeId(voter));
    image.cluster().brokers().contains_key(&voter)
        && image.last_leader() != Some(NodeId(voter))
        && !has_led
        && !routes.is_controller(voter)
}

fn has_unfenced_broker(voter: i32, image: &Image) -> bool {
    image.cluster().brokers().get(&voter).is_some_and(|broker| !broker.fenced)
}

/// The metadata does not record that a controller stops. Only a combined node's broker shows that
/// its process still runs.
fn may_have_stopped(voter: i32, cluster: &ServingCluster<'_>) -> bool {
    let ServingCluster { image, readiness, .. } = cluster;
    if has_unfenced_broker(voter, image) {
        return false;
    }
    readiness.log_ends.get(&voter).is_some_and(|end| *end <= image.provenance().offset)
}
