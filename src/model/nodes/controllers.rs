//! Each controller's role, its history, and the upgrades that its registration blocks.

use crate::base::ids::NodeId;
use crate::base::sort::sorted_by_key;
use crate::base::text::named;
use crate::image::Image;
use crate::kafka::decommission_marker::DECOMMISSIONED_FEATURE;
use crate::kafka::levels::{CONTROLLER_REGISTRATION, CONTROLLER_UNREGISTRATION, NodeRelease};
use crate::log::ServerProperties;
use crate::model::nodes::feature_update::cluster_features::{ClusterFeatures, ClusterOverrides};
use crate::model::nodes::feature_update::{BlockedUpgrades, find_blocked_upgrades};
use crate::model::nodes::node_history::max_metadata_version;
use crate::model::nodes::{ControllerEvent, EventTime, NodeHistory};
use crate::record::RegisterControllerRecord;
use std::cell::LazyCell;
use std::collections::BTreeSet;

named! {
    /// What a controller is to the quorum, in display order.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum ControllerState {
        /// The last leader that the log or `quorum-state` names.
        Leader = "leader",
        /// A voter that is not the leader.
        Voter = "voter",
        /// The files do not name the voters.
        RoleUnknown = "registered",
        /// Registered, but not among the voters.
        NotAVoter = "not a voter",
        /// Decommissioned, and yet a voter: it is ignored in decisions about levels that it must be
        /// able to read.
        DecommissionedVoter = "decommissioned voter",
        /// Its registration has the entry `__decommissioned_controller` (KAFKA-20295).
        Decommissioned = "decommissioned",
        /// A former voter or controller without a registration.
        Unregistered = "removed",
    }
}

named! {
    /// The feature ranges with which patched Kafka rewrote a registration (KAFKA-20295).
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum FeatureRangeRewrite {
        /// The ranges that the controller registered.
        Original = "kept",
        /// Ranges up to 32767, for the features that the patched release knew.
        Permissive = "permissive",
        /// No ranges, which Kafka reads as 0 to 0.
        Missing = "none",
    }
}

impl FeatureRangeRewrite {
    pub(crate) fn from_registration(registration: &RegisterControllerRecord<'_>) -> Self {
        let features =
            registration.features.iter().filter(|feature| feature.name != *DECOMMISSIONED_FEATURE);
        match features.map(|feature| feature.max_supported_version).max() {
            None => Self::Missing,
            Some(i16::MAX) => Self::Permissive,
            Some(_) => Self::Original,
        }
    }
}

/// The voters that have no registration as a controller. Empty if registrations are unknown.
pub(crate) fn unregistered_voters(image: &Image) -> Vec<i32> {
    let registered = image.cluster().controllers();
    let level = image.features().metadata_version().map(|(level, _)| level);
    // A log that has just begun has no registrations yet.
    if level < Some(CONTROLLER_REGISTRATION) || registered.is_empty() {
        return Vec::new();
    }

    let voters = image.quorum().voter_ids().into_iter().map(|id| id.0);
    voters.filter(|id| !registered.contains_key(id)).collect()
}

/// A present or former controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerLifecycle {
    /// Its node id.
    pub id: i32,
    /// Its role at the end of the log.
    pub state: ControllerState,
    /// When it entered that state, if the files show it.
    pub state_since: Option<EventTime>,
    /// What happened to it, in log order; at most the last 64 events.
    pub events: Vec<(ControllerEvent, EventTime)>,
    /// The highest metadata.version that its software supports, if a registration of its own shows
    /// that.
    pub max_metadata_version: Option<i16>,
    /// Whether the cluster's metadata.version lets Kafka delete a registration (KIP-1312).
    can_unregister: bool,
    /// `None` for a voter, and without a registration.
    blocked_upgrades: Option<BlockedUpgrades>,
}

impl ControllerLifecycle {
    /// All controllers that are or were registered or voters, by state and then by id. `files` may
    /// name the static voters.
    pub fn all(image: &Image, history: &NodeHistory, files: &[ServerProperties]) -> Vec<Self> {
        let overrides = ClusterOverrides::from_files(image, files).unwrap_or_default();
        let blocked = LazyCell::new(|| {
            find_blocked_upgrades(&ClusterFeatures::from_image(image, &overrides))
        });

        let mut voters: BTreeSet<i32> = image.quorum().voter_ids().iter().map(|id| id.0).collect();
        // A static quorum names its voters only in elections, which no snapshot keeps.
        if voters.is_empty() {
            voters.extend(history.voters.iter().map(|id| id.0));
        }
        let registered = image.cluster().controllers();
        let ids: BTreeSet<i32> = registered
            .keys()
            .chain(&voters)
            .chain(history.controller_events.keys())
            .copied()
            .collect();
        let level = image.features().metadata_version().map(|(level, _)| level);
        // The image may know of a later election than the history, or of none.
        let elected = history.leader_changes.last().map(|(leader, _)| *leader);
        let last_leader = image.last_leader().or(elected);
        let lifecycle = |id: i32| {
            let controller = registered.get(&id);
            let leadership =
                history.leader_changes.last().copied().filter(|(leader, _)| *leader == NodeId(id));
            let state = match (
                controller.map(|controller| controller.decommission_record.is_some()),
                voters.contains(&id),
            ) {
                (Some(true), true) => ControllerState::DecommissionedVoter,
                (Some(true), false) => ControllerState::Decommissioned,
                (_, true) if last_leader == Some(NodeId(id)) => ControllerState::Leader,
                (_, true) => ControllerState::Voter,
                (Some(false), false) if voters.is_empty() => ControllerState::RoleUnknown,
                (Some(false), false) => ControllerState::NotAVoter,
                (None, false) => ControllerState::Unregistered,
            };
            let mut events =
                Vec::from(history.controller_events.get(&id).cloned().unwrap_or_default());
            // A snapshot has the voters before the registrations, which is not the order in which
            // they happened.
            events.sort_by_key(|(event, since)| {
                (since.offset, !since.is_exact && *event != ControllerEvent::Registered)
            });
            let entered = events
                .iter()
                .rfind(|(event, _)| state.is_entered_by(*event))
                .map(|(_, since)| *since);
            let since = if state == ControllerState::Leader {
                leadership.map(|(_, since)| since)
            } else {
                entered
            };
            let registration =
                controller.and_then(|node| image.records().controller_record(node.registration));
            let registered_max = registration.as_ref().and_then(max_metadata_version);
            Self {
                id,
                state,
                state_since: since,
                events,
                max_metadata_version: registered_max
                    .or_else(|| history.self_reported_max_metadata_version(id)),
                can_unregister: level >= Some(CONTROLLER_UNREGISTRATION),
                blocked_upgrades: state
                    .may_be_retired()
                    .then(|| blocked.get(&id).copied().unwrap_or_default()),
            }
        };
        sorted_by_key(ids.into_iter().map(lifecycle), |lifecycle| lifecycle.state)
    }

    /// The release that [`Self::max_metadata_version`] shows.
    pub(crate) fn describe_release(&self) -> Option<String> {
        NodeRelease { max_level: self.max_metadata_version? }.describe()
    }

    /// What its registration means for upgrades. `None` for voters, which are upgraded with the
    /// cluster.
    pub(crate) fn describe_blocked_upgrades(&self) -> Option<String> {
        let blocked = self.blocked_upgrades?.describe();
        Some(blocked.unwrap_or_else(|| "blocks no known upgrade".to_owned()))
    }

    /// What can be done about a registration that is no longer needed, as a sentence.
    pub(crate) fn cleanup_advice(&self) -> Option<&'static str> {
        Some(match self.state {
            ControllerState::DecommissionedVoter => {
                "Restart it so that upgrades check it again, or remove it from the voters."
            }
            ControllerState::Decommissioned if self.can_unregister => "It can be unregistered now.",
            ControllerState::Decommissioned => {
                "It can be unregistered once metadata.version is 4.4-IV2 or later."
            }
            ControllerState::NotAVoter if self.can_unregister => {
                "If it will not come back, unregister it."
            }
            ControllerState::NotAVoter => {
                "If it will not come back, patched Kafka can decommission it."
            }
            _ => return None,
        })
    }
}

impl ControllerState {
    /// Whether it has a registration that an upgrade of the cluster may not renew.
    fn may_be_retired(self) -> bool {
        !matches!(self, Self::Leader | Self::Voter | Self::Unregistered)
    }

    fn is_entered_by(self, event: ControllerEvent) -> bool {
        match self {
            Self::Leader | Self::Voter => event == ControllerEvent::AddedAsVoter,
            Self::Decommissioned | Self::DecommissionedVoter => {
                event == ControllerEvent::Decommissioned
            }
            Self::RoleUnknown | Self::NotAVoter | Self::Unregistered => true,
        }
    }
}
