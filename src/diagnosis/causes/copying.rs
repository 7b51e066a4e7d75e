//! Errors that may be in the copy, and not on the node.
//!
//! They remain errors, because somebody may start Kafka on these very files. But the owner of a
//! healthy cluster must learn in the first lines that there may be nothing to repair.

use crate::base::problem::{Code, Severity};
use crate::base::text::join_and;
use crate::diagnosis::findings::Finding;
use crate::diagnosis::rules::Property;
use crate::diagnosis::{Cause, Diagnosis};
use crate::evidence::{Cluster, Node, NodeIndex, RunState};
use crate::image::Partition;
use crate::predict::{IncompleteReplica, PartitionOutcome, ReplicaFault};
use itertools::Itertools as _;

const IF_STILL_RUNNING: &str = "If these are copies of a cluster that is still running";

// Kafka: Snapshots.createTempFile gives a snapshot mode 0600, unlike the segments.
const SNAPSHOTS_LEFT_OUT: &str = "Copies often lack the *.checkpoint files, because only the \
    Kafka user can read them. If the node has them, copy it again as that user.";

impl Diagnosis {
    /// A line for a log that ends before its newest snapshot, if that is only a note. The files look
    /// the same after either cause.
    pub(crate) fn describe_short_log(&self, cluster: &Cluster) -> Option<String> {
        let is_ahead = |it: &&Cause| it.problem.code == Code::SnapshotAhead && !it.needs_action();
        let cause = self.causes.iter().find(is_ahead)?;
        let node = &cluster.nodes[*cause.nodes.first()?];
        // Whoever picks single files may just have left out the later segments.
        if node.is_loose() {
            return None;
        }

        let segment = node.log.segments().last()?;
        let advice = match node.log.last_unshifted_position(segment) {
            Some(_) => "To tell which, audit the node's own files.".to_owned(),
            None => format!(
                "If {} has more than {} bytes on the node, copy it again.",
                segment.path.display(),
                segment.size
            ),
        };
        Some(format!(
            "The log ends before its newest snapshot, as in a copy that was cut short, or on a \
             follower that has just fetched one. {advice}"
        ))
    }

    /// A line that says how copying may have caused its worst problems.
    pub(crate) fn describe_doubt_about_copy(&self, cluster: &Cluster) -> Option<String> {
        let worst = self.worst_severity()?;
        let noun = if worst == Severity::Error { "error" } else { "warning" };
        let causes = self.actionable_causes().filter(|it| it.problem.severity == worst);
        let causes: Vec<&Cause> = causes.collect();
        if causes.iter().any(|cause| may_have_left_out_snapshots(cause, cluster)) {
            return Some(SNAPSHOTS_LEFT_OUT.to_owned());
        }

        let (doubtful, others): (Vec<_>, Vec<_>) =
            causes.into_iter().partition(|cause| may_come_from_copying(cause, cluster));
        if doubtful.is_empty() || self.shutdown.is_some() {
            return None;
        }
        if others.is_empty() && worst == Severity::Error {
            let subject = if doubtful.len() == 1 { "this error does" } else { "these errors do" };
            return Some(format!(
                "{IF_STILL_RUNNING}, {subject} not affect it. The steps are only for starting \
                 Kafka on these files."
            ));
        }

        // The sentence must not seem to cover a certain error with the same code.
        let mut codes: Vec<Code> = doubtful.iter().map(|it| it.problem.code).unique().collect();
        codes.retain(|code| others.iter().all(|other| other.problem.code != *code));
        let subject = match codes.as_slice() {
            [] => return None,
            [code] => format!("the {noun} {code} does"),
            _ => format!("the {noun}s {} do", join_and(&codes)),
        };
        Some(format!("{IF_STILL_RUNNING}, {subject} not affect it."))
    }
}

/// An outage that the log records is a fact, so it goes before what may only come from copying.
pub(crate) fn put_outage_first(causes: &mut [Cause], cluster: &Cluster) {
    let first_certain = causes.iter().position(|cause| !may_come_from_copying(cause, cluster));
    let Some(index) = first_certain else { return };
    let problem = &causes[index].problem;
    let is_outage =
        problem.code.has(Property::Transient) || problem.code.has(Property::MeansNoLeader);
    if is_outage && problem.severity == Severity::Error {
        causes[..=index].rotate_right(1);
    }
}

fn may_have_left_out_snapshots(cause: &Cause, cluster: &Cluster) -> bool {
    let mut nodes = cause.nodes.iter().map(|&index| &cluster.nodes[index]);
    cause.problem.code == Code::NoBaseSnapshot
        && cause.problem.special_case.is_none()
        && nodes
            .any(|node| !node.has_original_files() && node.log.snapshot_paths().next().is_none())
}

/// Whether copying the nodes of a running cluster at different moments would cause it too.
fn may_come_from_copying(cause: &Cause, cluster: &Cluster) -> bool {
    let fits = match cause.finding() {
        Some(Finding::RecordsAtRisk(_) | Finding::ForgottenElection(_)) => {
            cause.nodes.iter().all(|&node| is_earlier_copy(node, cluster))
        }
        Some(Finding::IncompleteReplicas(found)) => found.partitions.iter().all(|partition| {
            partition.replicas.iter().all(|it| is_earlier_replica(it, partition, cluster))
        }),
        _ => false,
    };
    let newest = cluster.best_node();
    fits && (newest.is_running() || was_open_when_copied(newest))
}

fn was_open_when_copied(node: &Node) -> bool {
    node.run_state() == RunState::KilledOrCopied && !node.is_in_place()
}

/// Whether a node's metadata is intact, and merely ends before that of the newest one.
fn is_earlier_copy(index: NodeIndex, cluster: &Cluster) -> bool {
    let node = &cluster.nodes[index];
    was_open_when_copied(node)
        && node.has_records()
        && node.log_end() < cluster.best_node().log_end()
        && cluster.agrees_with_best(index)
        && !cluster.is_damaged(index)
}

fn is_earlier_replica(
    replica: &IncompleteReplica,
    partition: &PartitionOutcome,
    cluster: &Cluster,
) -> bool {
    // A broker that is down may really have to start on these files.
    let image = cluster.best_node().state().image();
    let is_down = image.cluster().brokers().get(&replica.broker).is_none_or(|it| it.fenced);
    if is_down
        || partition.is_complete_only_on_fenced(image)
        || was_copied_without_leader(replica, partition, cluster)
    {
        return false;
    }
    if replica.may_be_earlier_copy {
        return true;
    }

    match replica.fault {
        ReplicaFault::OutdatedDisk => {
            replica.newer_backup.is_none() && is_earlier_copy(replica.node, cluster)
        }
        ReplicaFault::NoDirectory if is_earlier_copy(replica.node, cluster) => {
            // It was assigned to this broker only after the copy.
            let image = cluster.nodes[replica.node].state().image();
            let topic = image.topics().by_id(partition.topic_id);
            let known = topic.and_then(|topic| topic.partition(partition.partition));
            known.is_none_or(|it| {
                !image.partition_view(it).replicas.iter().contains(&replica.broker)
            })
        }
        _ => false,
    }
}

/// Whether the partition was offline when this replica was copied, and still is. The replica then
/// had no leader to catch up with.
fn was_copied_without_leader(
    replica: &IncompleteReplica,
    outcome: &PartitionOutcome,
    cluster: &Cluster,
) -> bool {
    [&*cluster.nodes[replica.node], cluster.best_node()].iter().all(|node| {
        let topic = node.state().image().topics().by_id(outcome.topic_id);
        topic.and_then(|it| it.partition(outcome.partition)).is_some_and(Partition::is_offline)
    })
}
