//! The operations in progress: changes that have begun, and that Kafka or an operator has yet to
//! finish.
//!
//! The list is made once for each audit. Rules ask it, so that a change that makes progress is not
//! reported as a failure, and [`Operation::is_stuck`] alone decides when it is one.

mod brokers;
mod controllers;
mod describe;
mod partitions;
mod restarts;
mod upgrade;

pub(super) use brokers::find_crashed_leaders;
pub(crate) use describe::{OperationEntry, describe_in_one_sentence};
pub(crate) use restarts::EarlierRegistrations;

use crate::base::ids::NodeId;
use crate::diagnosis::rules::framework::Context;
use crate::evidence::{Cluster, RunState};
use crate::history::shutdown::Shutdown;
use crate::history::{BrokerPhase, Reassignment};
use crate::kafka::timing::{MAX_LAG_MS, MAX_RESTART_MS};
use crate::model::nodes::EventTime;
use crate::source::RecordRef;
use std::collections::BTreeMap;

const MINUTE_MS: i64 = 60_000;
const DAY_MS: i64 = 24 * 60 * MINUTE_MS;

/// How long a broker may take to load its logs while others serve the clients.
const MAX_BROKER_START_MS: i64 = 10 * MINUTE_MS;
/// How long it may take until the first broker of a cluster serves clients.
const MAX_CLUSTER_START_MS: i64 = 2 * MINUTE_MS;
/// A controlled shutdown takes seconds, or minutes if the broker leads many partitions.
const MAX_BROKER_STOP_MS: i64 = 10 * MINUTE_MS;
/// How long a controller may follow the log before somebody adds it to the voters.
const MAX_JOIN_MS: i64 = 10 * MINUTE_MS;
/// How long a node that has left may stay registered.
pub(crate) const MAX_LEAVE_MS: i64 = DAY_MS;
/// How long it may take to copy a disk's replicas from their leaders.
const MAX_REFILL_MS: i64 = DAY_MS;
/// Operators run the new release for some days before they raise metadata.version.
const MAX_UPGRADE_MS: i64 = 14 * DAY_MS;

/// A change that has begun and not ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// What is changing, and on which nodes or partitions.
    pub kind: OperationKind,
    /// The record with which it began.
    pub start: EventTime,
    /// For how many milliseconds the cluster has run since then.
    pub elapsed_ms: i64,
}

/// What is changing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OperationKind {
    /// A broker is in controlled shutdown, has just stopped for a restart, or is starting.
    Broker {
        /// Its node.id.
        id: i32,
        /// As in the broker's current interval of `history`. Never `Up`.
        phase: BrokerPhase,
        /// Whether no other broker is up.
        is_alone: bool,
    },
    /// A broker has stopped without any replicas, and is still registered.
    BrokerLeaving(i32),
    /// A controller follows the log, and is not a voter yet.
    ControllerJoining {
        /// Its node.id.
        id: i32,
        /// Whether its own files show that its log is up to date.
        has_caught_up: bool,
        /// Whether it may instead be the temporary node of a retired controller.
        may_be_retired: bool,
    },
    /// A controller was removed from the voters, and is still registered.
    ControllerLeaving(i32),
    /// A voter that is not a broker was shut down, while other nodes run.
    VoterStopped(i32),
    /// A broker came back with a new log directory, and is copying its replicas from their leaders.
    Refill {
        /// The broker's node.id.
        broker: i32,
        /// How many partitions are still waiting for it.
        partition_count: u64,
    },
    /// Partitions are being moved. Those that wait for a broker that is down are listed separately.
    Reassignment {
        /// As in the intervals of `history`.
        moved: Box<Reassignment>,
        /// The brokers that they wait for, and that are down and not restarting.
        blocked_by: Vec<i32>,
    },
    /// Nodes were restarted on a newer release, and metadata.version has not been raised yet.
    Upgrade {
        /// Such as `4.4`.
        release: String,
        /// The brokers and voters that still run an older one.
        remaining: Vec<i32>,
    },
    /// The whole cluster was stopped, or is being stopped.
    ClusterStopped,
    /// It was started again, and no broker is serving clients yet.
    ClusterStarting,
}

impl Operation {
    fn new(kind: OperationKind, record: RecordRef, context: &Context<'_>) -> Option<Self> {
        let start = EventTime::from(&context.log().origin(record)?);
        Some(Self { kind, start, elapsed_ms: context.cluster_uptime_ms_since(record) })
    }

    /// The shutdown with which a log ends, or the start after it.
    pub(crate) fn from_shutdown(shutdown: &Shutdown) -> Self {
        let kind = if shutdown.has_reregistered_broker() {
            OperationKind::ClusterStarting
        } else {
            OperationKind::ClusterStopped
        };
        let point = shutdown.last_event;
        let start =
            EventTime { offset: point.offset, time: point.time, is_exact: true, after: None };
        Self { kind, start, elapsed_ms: shutdown.ms_after_last_departure }
    }

    /// Whether it should have ended by now. What it waits for is then a problem.
    pub fn is_stuck(&self) -> bool {
        use BrokerPhase::{ShuttingDown, Starting};
        use OperationKind as K;
        let limit_ms = match &self.kind {
            K::Broker { phase: Starting, is_alone: true, .. } | K::ClusterStarting => {
                MAX_CLUSTER_START_MS
            }
            K::Broker { phase: Starting, .. } => MAX_BROKER_START_MS,
            K::Broker { phase: ShuttingDown, .. } => MAX_BROKER_STOP_MS,
            K::Broker { .. } | K::VoterStopped(_) => MAX_RESTART_MS,
            K::BrokerLeaving(_) | K::ControllerLeaving(_) => MAX_LEAVE_MS,
            K::ControllerJoining { .. } => MAX_JOIN_MS,
            K::Refill { .. } => MAX_REFILL_MS,
            K::Upgrade { .. } => MAX_UPGRADE_MS,
            // The metadata does not show how much has been copied, and a throttled move takes days.
            K::Reassignment { blocked_by, .. } => return !blocked_by.is_empty(),
            K::ClusterStopped => return false,
        };
        self.elapsed_ms >= limit_ms
    }

    /// The node that it is about, if it is about a single one.
    pub fn node(&self) -> Option<i32> {
        use OperationKind as K;
        match self.kind {
            K::Broker { id, .. }
            | K::BrokerLeaving(id)
            | K::ControllerJoining { id, .. }
            | K::ControllerLeaving(id)
            | K::VoterStopped(id)
            | K::Refill { broker: id, .. } => Some(id),
            K::Reassignment { .. } | K::Upgrade { .. } | K::ClusterStopped | K::ClusterStarting => {
                None
            }
        }
    }
}

/// All operations of a cluster, stuck or not.
#[derive(Clone, Debug, Default)]
pub struct Operations {
    /// At most one for each broker, by its ID.
    of_brokers: BTreeMap<i32, Operation>,
    others: Vec<Operation>,
    /// The controllers without a vote that may be new, whether or not they are seen to be joining.
    possibly_new_controllers: Vec<i32>,
}

impl Operations {
    /// `context` must have the counts of the pass over all partitions.
    pub(crate) fn find(context: &Context<'_>, earlier: &EarlierRegistrations) -> Self {
        let mut all = Self { of_brokers: brokers::find(context), ..Self::default() };
        all.others.extend(partitions::find_refills(context, earlier));
        all.others.extend(partitions::find_reassignments(context, &all));
        all.others.extend(controllers::find(context, earlier));
        all.possibly_new_controllers = controllers::find_possibly_new(context);
        all.others.extend(upgrade::find(context, earlier));
        all
    }

    /// Adds a shutdown of the cluster, which has ended whatever single nodes were doing.
    pub(crate) fn add_shutdown(&mut self, shutdown: &Shutdown) {
        self.of_brokers.retain(|_, it| matches!(it.kind, OperationKind::BrokerLeaving(_)));
        self.others.retain(|it| !matches!(it.kind, OperationKind::VoterStopped(_)));
        self.others.insert(0, Operation::from_shutdown(shutdown));
    }

    /// Those of brokers first, by ID.
    pub fn iter(&self) -> impl Iterator<Item = &Operation> {
        self.of_brokers.values().chain(&self.others)
    }

    /// The start, stop, restart or departure of a broker.
    pub(crate) fn of_broker(&self, id: i32) -> Option<&Operation> {
        self.of_brokers.get(&id)
    }

    /// The operation of a broker, if it is in this phase.
    pub(crate) fn broker_in_phase(&self, id: i32, wanted: BrokerPhase) -> Option<&Operation> {
        self.of_broker(id)
            .filter(|it| matches!(it.kind, OperationKind::Broker { phase, .. } if phase == wanted))
    }

    /// Whether a broker is starting, and has not taken too long.
    pub(crate) fn is_starting(&self, id: i32) -> bool {
        self.broker_in_phase(id, BrokerPhase::Starting).is_some_and(|it| !it.is_stuck())
    }

    /// Whether a broker is out of service for a restart or a start that has not taken too long.
    pub(crate) fn is_coming_back(&self, id: i32) -> bool {
        self.of_broker(id)
            .is_some_and(|it| matches!(it.kind, OperationKind::Broker { .. }) && !it.is_stuck())
    }

    /// Whether a broker has stopped, and other brokers have all partitions.
    pub(crate) fn is_leaving(&self, id: i32) -> bool {
        self.of_broker(id).is_some_and(|it| it.kind == OperationKind::BrokerLeaving(id))
    }

    pub(crate) fn joining_controllers(&self) -> impl Iterator<Item = i32> {
        let joining = self
            .others
            .iter()
            .filter(|it| matches!(it.kind, OperationKind::ControllerJoining { .. }));
        joining.filter_map(Operation::node)
    }

    pub(crate) fn is_joining(&self, controller: i32) -> bool {
        self.joining_controllers().any(|id| id == controller)
    }

    /// The controllers of which the files cannot tell whether they are new or retired.
    pub(crate) fn new_or_retired_controllers(&self) -> impl Iterator<Item = i32> {
        self.possibly_new_controllers.iter().copied().filter(|id| !self.is_joining(*id))
    }

    /// The refill of a broker's new log directory, if it has not taken too long.
    pub(crate) fn refill(&self, id: i32) -> Option<&Operation> {
        let mut all = self.others.iter().filter(|it| !it.is_stuck());
        all.find(|it| matches!(it.kind, OperationKind::Refill { broker, .. } if broker == id))
    }
}

/// What a node's own files show about its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// It holds its lock, or its log grows.
    Running {
        /// Whether its log is up to date.
        has_caught_up: bool,
    },
    /// The files are a copy, whose log was up to date and not closed.
    Following,
    /// It was shut down cleanly while other nodes run.
    Stopped {
        /// How many milliseconds its log is behind.
        lag_ms: i64,
    },
    /// It was stopped along with the others, was killed, or its copy is old.
    Absent,
}

impl Presence {
    /// For each node whose files were passed.
    pub(crate) fn of_nodes(cluster: &Cluster) -> BTreeMap<NodeId, Self> {
        let newest = cluster.best_node().last_record_time();
        let has_running_node = cluster.has_running_node();

        let mut all = BTreeMap::new();
        for index in cluster.one_copy_per_node() {
            let node = &cluster.nodes[index];
            let Some(id) = node.id() else { continue };
            let lag_ms =
                newest.zip(node.last_record_time()).map(|(newest, last)| newest.millis_since(last));
            let has_caught_up = lag_ms.is_some_and(|ms| ms <= MAX_LAG_MS);

            let presence = match (node.run_state(), lag_ms) {
                (RunState::Running, _) => Self::Running { has_caught_up },
                // An old backup of a stopped node says nothing about the node today.
                (RunState::Stopped, Some(lag_ms))
                    if has_running_node && (node.is_in_place() || lag_ms < MAX_RESTART_MS) =>
                {
                    Self::Stopped { lag_ms }
                }
                (RunState::KilledOrCopied | RunState::Unknown, _)
                    if has_caught_up && !node.is_in_place() =>
                {
                    Self::Following
                }
                _ => Self::Absent,
            };
            all.insert(id, presence);
        }
        all
    }

    /// Whether the process was alive when the log ends.
    pub(crate) fn is_alive(self) -> bool {
        matches!(self, Self::Running { .. } | Self::Following)
    }
}
