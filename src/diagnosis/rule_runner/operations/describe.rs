//! Operations in words and in JSON. All texts are unescaped.

use super::{Operation, OperationKind as K};
use crate::base::text::{HumanDuration, Thousands, counted, join_and, join_with_noun, to_sentence};
use crate::history::BrokerPhase;
use crate::model::nodes::EventTime;
use serde::Serialize;

/// An operation in progress.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct OperationEntry<'a> {
    /// docs/json.md lists the values.
    operation: &'static str,
    /// The node that it is about. For a reassignment, the brokers that get replicas; for an
    /// upgrade, the nodes that still run the old release.
    nodes: Vec<i32>,
    /// The first 100 partitions of a reassignment.
    partition_names: &'a [String],
    start: EventTime,
    /// For how long the cluster has run since then.
    duration_ms: i64,
    /// Whether it should have ended by now.
    stuck: bool,
    /// For people; the wording may change.
    summary: String,
    /// The condition on which it ends, for people.
    ends_when: &'static str,
}

impl Operation {
    pub(crate) fn to_entry(&self) -> OperationEntry<'_> {
        let (nodes, partition_names) = match &self.kind {
            K::Reassignment { moved, .. } => {
                (moved.adding.iter().copied().collect(), &moved.partitions.first_names[..])
            }
            K::Upgrade { remaining, .. } => (remaining.clone(), &[][..]),
            _ => (Vec::from_iter(self.node()), &[][..]),
        };
        OperationEntry {
            operation: self.kind_name(),
            nodes,
            partition_names,
            start: self.start,
            duration_ms: self.elapsed_ms,
            stuck: self.is_stuck(),
            summary: self.describe(),
            ends_when: self.end_condition(),
        }
    }

    /// The name of its kind in JSON. Where `history` has an interval for it, the names are the
    /// same.
    pub fn kind_name(&self) -> &'static str {
        match self.kind {
            K::Broker { phase, .. } => phase.name(),
            K::BrokerLeaving(_) => "broker-leaving",
            K::ControllerJoining { .. } => "controller-joining",
            K::ControllerLeaving(_) => "controller-leaving",
            K::VoterStopped(_) => "voter-stopped",
            K::Refill { .. } => "refill",
            K::Reassignment { .. } => "reassignment",
            K::Upgrade { .. } => "upgrade",
            K::ClusterStopped => "cluster-stopped",
            K::ClusterStarting => "cluster-starting",
        }
    }

    /// What has to happen for it to end, as a clause.
    fn end_condition(&self) -> &'static str {
        match self.kind {
            K::Broker { phase: BrokerPhase::ShuttingDown, .. } => {
                "the broker has handed over its leaderships, and is fenced"
            }
            K::Broker { phase: BrokerPhase::Starting, .. } => {
                "the broker has loaded its logs, and is unfenced"
            }
            K::Broker { .. } => "the broker is started, and registers again",
            K::BrokerLeaving(_) => "the broker is unregistered",
            K::ControllerJoining { .. } => "the controller is added to the voters",
            K::ControllerLeaving(_) => "the controller is unregistered",
            K::VoterStopped(_) => "the controller is started",
            K::Refill { .. } => "the broker is back in the ISR of its partitions",
            K::Reassignment { .. } => "the target replicas are in the ISR",
            K::Upgrade { .. } => "all nodes run the new release, and metadata.version is raised",
            K::ClusterStopped => "the nodes are started",
            K::ClusterStarting => "a broker has loaded its logs, and is unfenced",
        }
    }

    /// One line: `broker 5 has been starting for 40s`.
    pub(crate) fn describe(&self) -> String {
        let at_least = if self.start.is_exact { "" } else { "at least " };
        let elapsed = format!("{at_least}{}", HumanDuration::in_seconds(self.elapsed_ms));
        match &self.kind {
            K::Broker { id, phase: BrokerPhase::Starting, .. } => {
                format!("broker {id} has been starting for {elapsed}")
            }
            K::Broker { id, phase: BrokerPhase::ShuttingDown, .. } => {
                format!("broker {id} has been shutting down for {elapsed}")
            }
            // Only a snapshot shows it, and no log follows that.
            K::Broker { id, phase: BrokerPhase::StoppedCleanly, .. }
                if !self.start.is_exact && self.elapsed_ms == 0 =>
            {
                format!("broker {id} was shut down before this snapshot")
            }
            K::Broker { id, phase: BrokerPhase::StoppedCleanly, .. } => {
                format!("broker {id} was shut down {elapsed} ago")
            }
            // Until it registers again, nothing shows that it is coming back.
            K::Broker { id, .. } => format!("broker {id} has been down for {elapsed}"),
            K::BrokerLeaving(id) => format!(
                "broker {id} stopped {elapsed} ago and has no replicas, but is still registered"
            ),
            K::ControllerJoining { id, has_caught_up: true, .. } => {
                format!("controller {id} has caught up, but is not a voter yet")
            }
            K::ControllerJoining { id, .. } => {
                format!("controller {id} registered {elapsed} ago, but is not a voter yet")
            }
            K::ControllerLeaving(id) => {
                format!("controller {id} left the quorum {elapsed} ago, but is still registered")
            }
            K::VoterStopped(id) => format!("controller {id} was shut down {elapsed} ago"),
            K::Refill { broker, partition_count } => format!(
                "broker {broker} has been refilling a new log directory for {elapsed} ({} to go)",
                counted(Thousands(*partition_count), "partition", "partitions")
            ),
            K::Reassignment { moved, blocked_by } => {
                let subject = match moved.partitions.count {
                    1 => format!("{} is", join_and(&moved.partitions.first_names)),
                    2 | 3 => format!("{} are", join_and(&moved.partitions.first_names)),
                    count => format!("{} partitions are", Thousands(count)),
                };
                let direction = moved.describe_direction();
                if blocked_by.is_empty() {
                    return format!("{subject} moving{direction}, for {elapsed} so far");
                }
                format!(
                    "{subject} waiting for {} to move{direction}",
                    join_with_noun("broker", blocked_by)
                )
            }
            K::Upgrade { release, remaining } if remaining.is_empty() => {
                format!(
                    "all nodes run Kafka {release}, but metadata.version has not been raised yet"
                )
            }
            K::Upgrade { release, remaining } => {
                format!(
                    "the upgrade to Kafka {release} has yet to reach {}",
                    join_with_noun("node", remaining)
                )
            }
            K::ClusterStopped => format!("the cluster was stopped {}", self.start),
            K::ClusterStarting => format!("the cluster has been starting for {elapsed}"),
        }
    }

    /// A few words: `broker 5 is starting`.
    fn title(&self) -> String {
        match &self.kind {
            K::Broker { id, phase: BrokerPhase::Starting, .. } => {
                format!("broker {id} is starting")
            }
            K::Broker { id, phase: BrokerPhase::ShuttingDown, .. } => {
                format!("broker {id} is shutting down")
            }
            K::Broker { id, phase: BrokerPhase::StoppedCleanly, .. } => {
                format!("broker {id} has just been shut down")
            }
            K::Broker { id, .. } => format!("broker {id} may be restarting"),
            K::BrokerLeaving(id) => format!("broker {id} is down and has no replicas"),
            K::ControllerJoining { id, .. } => format!("controller {id} is joining"),
            K::ControllerLeaving(id) => format!("controller {id} has left the quorum"),
            K::VoterStopped(id) => format!("controller {id} has just been shut down"),
            K::Refill { broker, .. } => format!("broker {broker} is refilling a new log directory"),
            K::Reassignment { moved, .. } => {
                let partitions =
                    counted(Thousands(moved.partitions.count), "partition is", "partitions are");
                format!("{partitions} being reassigned")
            }
            K::Upgrade { release, .. } => format!("an upgrade to Kafka {release} is under way"),
            K::ClusterStopped => "the cluster is stopped".to_owned(),
            K::ClusterStarting => "the cluster is starting".to_owned(),
        }
    }
}

/// `Broker 5 is starting, and 2 partitions are being reassigned.` `None` without operations.
pub(crate) fn describe_in_one_sentence(operations: &[&Operation]) -> Option<String> {
    let clause = match operations {
        [] => return None,
        [only] => only.title(),
        [first, second] if first.node().is_some() && first.node() == second.node() => {
            second.title()
        }
        [first, second] => format!("{}, and {}", first.title(), second.title()),
        [first, others @ ..] => {
            format!("{}, and {} other operations are in progress", first.title(), others.len())
        }
    };
    Some(to_sentence(&clause))
}
