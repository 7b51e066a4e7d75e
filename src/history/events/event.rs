//! The events in the history of a cluster.

use super::effects::shared_outages::SharedOutage;
use super::effects::{Effect, PartitionEffects};
use crate::base::ids::{Epoch, NodeId, Offset, Timestamp, Uuid};
use crate::base::problem::Severity;
use crate::base::text::named;
use crate::diff::{Action, RiskCode};
use crate::history::silence::LONG_SILENCE_MS;
use crate::history::{Elapsed, EventSubject};
use crate::log::Reset;
use crate::model::{Id, Kind, ObjectKey, Value};
use ClusterEventKind as K;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A record, and when it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PointInTime {
    /// The offset of the record.
    pub offset: Offset,
    /// The timestamp of its batch.
    pub time: Timestamp,
}

impl PointInTime {
    /// Milliseconds from `earlier` to this point, never negative. A new leader's clock may be
    /// behind, so only offsets are ordered.
    pub(crate) fn millis_since(self, earlier: Self) -> i64 {
        self.time.millis_since(earlier.time).max(0)
    }
}

/// Something that happened to a cluster, with its effects on partitions.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterEvent {
    pub(crate) kind: ClusterEventKind,
    /// Its first record. The state before the event is at the preceding offset.
    pub start: PointInTime,
    /// Its last record.
    pub end: PointInTime,
    /// If it only shows in a snapshot after a gap, or in a fencing after a silence, when that
    /// begins. It happened between then and `start`.
    pub not_before: Option<Timestamp>,
    /// Whether it is the loss of a broker that was recorded after a silence.
    pub(crate) follows_silence: bool,
    /// Whether it is the fencing of a broker that led nothing, which may have been stopped cleanly.
    // Kafka: BrokerHeartbeatManager.calculateNextBrokerState then skips the controlled shutdown.
    pub(crate) may_be_clean_stop: bool,
    pub effects: PartitionEffects,
    /// If it took a broker out of service: the outages that later events caused in that broker's
    /// partitions, by the first offset of each such event.
    pub(super) shared_outages: BTreeMap<Offset, SharedOutage>,
    /// The effects of which `shared_outages` may lack some, as not every partition is known.
    pub(super) uncounted_shares: BTreeSet<Effect>,
    /// How long the broker stayed down, the leader led, or the restart took. `None` for events
    /// without a duration.
    pub duration: Option<Elapsed>,
    /// What it unfolds to, in log order: the steps of a restart, the members of a group, the
    /// configs of a topic.
    pub children: Vec<Self>,
    /// Set if a node registered with another release than before.
    pub(crate) release_change: Option<ReleaseChange>,
    /// What else a node registered differently than before, one phrase each, unescaped.
    pub(crate) registration_changes: Vec<String>,
    /// Of a rolling restart: the most brokers that were down at once, if there were several.
    pub(crate) overlap: Option<Box<Overlap>>,
    /// Whether its own object is selected. It may be reported anyway, for its effects or its
    /// children.
    pub(crate) is_object_selected: bool,
    /// Whether it is about a topic that was created before the files begin, or before a gap.
    pub(crate) is_object_unseen: bool,
    /// Whether it deletes a topic that had no configs. `children` only has the selected ones.
    pub(crate) had_no_configs: bool,
    /// Whether it removes an object of which only the ID is known, and that may be a selected one.
    pub(crate) is_uncertain: bool,
}

/// What kind of event it is.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ClusterEventKind {
    /// A controller became the leader of the metadata log (`LeaderChangeMessage`).
    Election {
        leader: NodeId,
        epoch: Epoch,
        previous_leader: Option<NodeId>,
        /// Milliseconds since the previous leader's last record, if the log was silent for that
        /// long.
        no_leader_ms: Option<i64>,
    },
    /// A step in the life of the broker with this id.
    Broker(i32, BrokerChange),
    /// A step in the life of the controller with this id.
    Controller(i32, ControllerChange),
    /// A record set these voters, and the files do not have the earlier ones.
    VotersSet(Vec<i32>),
    /// A broker registered with other static configs than before (KIP-1326). Each key is a child.
    StaticConfigChange { broker: i32 },
    /// The children are the configs that were created or deleted with the topic.
    Topic { change: TopicChange, id: Uuid, name: Arc<str>, partition_count: u64 },
    /// Partitions changed, and no broker event explains it: an election on request, a reassignment,
    /// a slow follower.
    OtherPartitionChanges,
    /// Any other object changed: a config, feature, ACL, quota, credential or token.
    OtherObject(Arc<ObjectUpdate>),
    /// These offsets, both inclusive, are not in the files or are damaged.
    MissingOffsets { first: Offset, last: Offset },
    /// The leader wrote nothing for long, and then went on. It spans the two records around that.
    Silence,
    /// The cluster gave up its log. Earlier events are from the former one.
    Reset(Reset),
    /// A controlled shutdown, a registration and the broker's return.
    Restart { broker: i32 },
    /// Restarts of several brokers, and the leader elections that restore the balance.
    RollingRestart,
    /// Similar events, folded to save lines.
    Group,
}

named! {
    /// A step in the life of a broker.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) enum BrokerChange {
        /// It registered under an id that had no registration.
        FirstRegistered = "broker-registered" => "registered",
        /// A new process registered after the previous one was fenced.
        Started = "broker-started" => "started",
        /// A new process registered while the previous one still counted as up.
        StartedUncleanly = "broker-started-uncleanly" =>
            "restarted without a controlled shutdown",
        /// A new process registered after the previous one was fenced while it led partitions.
        StartedAfterTimeout = "broker-started-uncleanly" =>
            "restarted without a controlled shutdown",
        /// It was unfenced for the first time.
        FirstUp = "broker-up" => "up",
        UpAgain = "broker-up-again" => "up again",
        /// The process that had been fenced was unfenced.
        Resumed = "broker-up-again" => "up again after missed heartbeats, without a restart",
        /// It began a controlled shutdown.
        ShuttingDown = "broker-shutting-down" => "shutting down",
        /// It was fenced at the end of a controlled shutdown.
        StoppedCleanly = "broker-stopped" => "shut down",
        /// It was fenced without a controlled shutdown.
        Down = "broker-down" => "down",
        /// It reported a failed log directory (KIP-858).
        DirectoryFailed = "broker-directory-failed" => "lost a log directory",
        /// The path of a keystore or truststore was set again, to the same value.
        CertificatesReloaded = "broker-certificates-reloaded" => "told to reload certificates",
        Unregistered = "broker-unregistered" => "unregistered",
        /// The record names an id that had no registration.
        UnknownIdUnregistered = "broker-unregistered-unknown" =>
            "unregistered, but had no registration",
    }
}

named! {
    /// What happened to a topic.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) enum TopicChange {
        Created = "topic-created",
        /// It was copied from ZooKeeper, and is older.
        Migrated = "topic-migrated",
        Deleted = "topic-deleted",
        PartitionsAdded = "partitions-added",
    }
}

named! {
    /// A step in the life of a controller.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) enum ControllerChange {
        /// It registered under an id that had no registration.
        FirstRegistered = "controller-registered" => "registered",
        /// A new process registered.
        Restarted = "controller-restarted" => "restarted",
        VoterAdded = "voter-added" => "added to the voters",
        VoterRemoved = "voter-removed" => "removed from the voters",
        /// Patched Kafka marked it with the entry `__decommissioned_controller`, as in the next
        /// two.
        Decommissioned = "controller-decommissioned" =>
            "decommissioned (marked, feature ranges kept)",
        DecommissionedWithoutRanges = "controller-decommissioned" =>
            "decommissioned (marked, without feature ranges)",
        DecommissionedPermissive = "controller-decommissioned" =>
            "decommissioned (marked, with permissive ranges)",
        /// Patched Kafka gave it permissive feature ranges, without that entry.
        DecommissionedByRangesOnly = "controller-decommissioned" =>
            "decommissioned (permissive ranges, not marked)",
        /// It registered normally after it had been decommissioned.
        Recommissioned = "controller-returned" => "back in service after being decommissioned",
        Unregistered = "controller-unregistered" => "unregistered",
        /// The record names an id that had no registration.
        UnknownIdUnregistered = "controller-unregistered-unknown" =>
            "unregistered, but had no registration",
    }
}

/// The Kafka releases of a node before and after it restarted, inferred from the levels that it
/// supports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReleaseChange {
    pub before: String,
    pub after: String,
}

/// Brokers that were out of service at the same time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Overlap {
    /// In ascending order.
    pub brokers: Vec<i32>,
    pub start: PointInTime,
    /// Until the first of them was up again.
    pub duration: Elapsed,
}

/// A change to an object that has no event kind of its own.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ObjectUpdate {
    pub id: Id,
    pub subject: EventSubject,
    pub action: Action,
    /// The risk of a new ACL, if no other one decides about the same requests.
    pub acl_risk: Option<RiskCode>,
    /// Whether it was copied from ZooKeeper, and is older.
    pub is_migrated: bool,
    /// What happened, unescaped.
    pub description: String,
    /// The value of a config or quota, or the level of a feature. `None` if the object did not
    /// exist or has no value.
    pub before: Option<Value>,
    pub after: Option<Value>,
}

/// Makes room for one more. Most lists stay at one event, and `push` would begin with four.
pub(super) fn reserve_event(events: &mut Vec<ClusterEvent>) {
    if events.is_empty() {
        events.reserve_exact(1);
    }
}

impl ClusterEvent {
    pub(crate) fn new(kind: ClusterEventKind, point: PointInTime) -> Self {
        Self {
            kind,
            start: point,
            end: point,
            not_before: None,
            follows_silence: false,
            may_be_clean_stop: false,
            effects: PartitionEffects::default(),
            shared_outages: BTreeMap::new(),
            uncounted_shares: BTreeSet::new(),
            duration: None,
            children: Vec::new(),
            release_change: None,
            registration_changes: Vec::new(),
            overlap: None,
            is_object_selected: true,
            is_object_unseen: false,
            had_no_configs: false,
            is_uncertain: false,
        }
    }

    /// Adds a child, with its records and its effects.
    pub(crate) fn add_child(&mut self, child: Self) {
        self.extend_to(child.start, child.end);
        self.effects.add(&child.effects);
        reserve_event(&mut self.children);
        self.children.push(child);
    }

    /// Extends the event to these records.
    pub(crate) fn extend_to(&mut self, first: PointInTime, last: PointInTime) {
        self.start = self.start.min(first);
        self.end = self.end.max(last);
    }

    /// Whether it only folds other events, and has no record of its own.
    pub(crate) fn is_aggregate(&self) -> bool {
        matches!(self.kind, K::Restart { .. } | K::RollingRestart | K::Group)
    }

    /// Whether a broker left without a controlled shutdown. Its record shows when Kafka noticed
    /// that, and clients may have failed earlier.
    pub(crate) fn is_crash(&self) -> bool {
        matches!(self.kind, K::Broker(_, BrokerChange::Down | BrokerChange::StartedUncleanly))
    }

    /// Turns all that is counted from its record into lower bounds.
    pub(super) fn mark_as_recorded_late(&mut self) {
        if let Some(duration) = &mut self.duration {
            duration.may_begin_earlier = true;
        }
        self.effects.mark_as_recorded_late();
    }

    /// Whether it is about a topic of which the files have only the ID.
    pub(crate) fn is_about_nameless_topic(&self) -> bool {
        self.is_object_unseen
            && matches!(&self.kind, K::Topic { id, name, .. } if **name == *id.to_string())
    }

    /// The kind of object that it removes, if the files have nothing but its ID.
    pub(crate) fn kind_removed_by_id(&self) -> Option<Kind> {
        match &self.kind {
            K::Topic { change: TopicChange::Deleted, .. } if self.is_about_nameless_topic() => {
                Some(Kind::Topic)
            }
            K::OtherObject(update) if update.subject.principal.is_none() => {
                Some(update.id.kind()).filter(|kind| matches!(kind, Kind::Acl | Kind::Token))
            }
            _ => None,
        }
    }

    /// Whether it is, or ends, a time in which an outage would have left no record.
    pub(crate) fn may_hide_outage(&self) -> bool {
        match self.kind {
            K::Election { no_leader_ms, .. } => no_leader_ms >= Some(LONG_SILENCE_MS),
            _ => self.is_silence(),
        }
    }

    /// Such an event has no record of its own, and is the cause of nothing.
    pub(crate) fn is_silence(&self) -> bool {
        self.kind == K::Silence
    }

    pub(crate) fn is_reset(&self) -> bool {
        matches!(self.kind, K::Reset(_))
    }

    /// The name of its kind in JSON and CSV, such as `broker-down` or `config-changed`.
    pub fn kind_name(&self) -> String {
        let name = match &self.kind {
            K::Election { .. } => "election",
            K::Broker(_, change) => change.name(),
            K::Controller(_, change) => change.name(),
            K::VotersSet(_) => "voters-set",
            K::StaticConfigChange { .. } => "broker-reconfigured",
            K::Topic { change, .. } => change.name(),
            K::OtherPartitionChanges => "partitions-changed",
            K::OtherObject(update) if update.is_migrated => {
                return format!("{}-migrated", update.id.kind());
            }
            K::OtherObject(update) => return format!("{}-{}", update.id.kind(), update.action),
            K::MissingOffsets { .. } => "missing",
            K::Silence => "silence",
            K::Reset(reset) => reset.event_name(),
            K::Restart { .. } => "restart",
            K::RollingRestart => "rolling-restart",
            K::Group => "group",
        };
        name.to_owned()
    }

    /// The object that it is about. `None` if it is about several objects, or none.
    pub(crate) fn object_key(&self) -> Option<ObjectKey> {
        use ControllerChange::{VoterAdded, VoterRemoved};
        let id = match &self.kind {
            K::Election { leader, .. } => Id::Controller(leader.0),
            K::Broker(id, _) | K::StaticConfigChange { broker: id } | K::Restart { broker: id } => {
                Id::Broker(*id)
            }
            K::Controller(id, VoterAdded | VoterRemoved) => Id::Voter(*id),
            K::Controller(id, _) => Id::Controller(*id),
            K::Topic { id, name, .. } => return Some(ObjectKey::new(&Id::Topic(*id), Some(name))),
            K::OtherObject(update) => update.id.clone(),
            K::OtherPartitionChanges => return self.effects.object_key(),
            K::VotersSet(_)
            | K::MissingOffsets { .. }
            | K::Silence
            | K::Reset(_)
            | K::RollingRestart
            | K::Group => {
                return None;
            }
        };
        Some(ObjectKey::new(&id, None))
    }

    /// That object with its principal, and what else identifies it to an auditor.
    pub(crate) fn subject(&self) -> Option<EventSubject> {
        match self.object_update() {
            Some(update) => Some(update.subject.clone()),
            None => Some(EventSubject::new(self.object_key()?, None)),
        }
    }

    /// That object in the notation of [`crate::model::Selector`], unescaped: `broker:2`.
    pub fn selector_text(&self) -> Option<String> {
        self.object_key().map(|key| key.object)
    }

    /// The change, if this is a [`ClusterEventKind::OtherObject`].
    pub(crate) fn object_update(&self) -> Option<&ObjectUpdate> {
        match &self.kind {
            ClusterEventKind::OtherObject(update) => Some(update),
            _ => None,
        }
    }

    /// An error if clients failed or messages may be lost, a warning for other failures, `None`
    /// for routine.
    pub(crate) fn severity(&self) -> Option<Severity> {
        use BrokerChange as B;
        let is_failure = match self.kind {
            K::Broker(_, change) => {
                matches!(
                    change,
                    B::Down | B::StartedUncleanly | B::DirectoryFailed | B::UnknownIdUnregistered
                )
            }
            K::Controller(_, change) => change == ControllerChange::UnknownIdUnregistered,
            K::Reset(_) | K::Silence => true,
            _ => false,
        } || self.effects.count(Effect::DoubtfulElection) > 0;
        let without_children = if self.effects.went_offline > 0
            || self.effects.unclean_elections > 0
            || self.effects.count(Effect::ReplacedReplica) > 0
            || self.effects.count(Effect::RefusedWrites) > 0
            || !self.shared_outages.is_empty()
            || matches!(self.kind, K::MissingOffsets { .. })
        {
            Some(Severity::Error)
        } else {
            (is_failure || !self.effects.lagging_brokers().is_empty()).then_some(Severity::Warning)
        };
        self.children.iter().map(Self::severity).fold(without_children, Option::max)
    }
}
