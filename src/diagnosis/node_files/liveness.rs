//! Which nodes run, and which should but have written nothing for too long.

use crate::base::error::Location;
use crate::base::ids::{NodeId, Timestamp};
use crate::base::problem::{Code, Fix, Note, Problem};
use crate::base::text::{HumanDuration, HumanTime, capitalize, counted};
use crate::diagnosis::{Cause, Diagnosis, Scope, Situation};
use crate::evidence::{Cluster, Node, NodeIndex, RunState, state_changing_records};
use crate::kafka::timing::MAX_LAG_MS;
use std::path::Path;

/// How old the last record of a node may be.
#[derive(Clone, Copy, Debug)]
pub struct MaxAge {
    /// The limit, in milliseconds.
    pub millis: i64,
    /// The time from which it counts back.
    pub now: Timestamp,
}

const CHECK_BACKUP_JOB: &str = "check the backup job";
const CHECK_QUORUM: &str = "check that the quorum has a leader and that this node can reach it";

/// Reports the nodes that show no sign of life.
pub(in crate::diagnosis) fn check_liveness(
    cluster: &Cluster,
    max_age: Option<MaxAge>,
) -> Vec<Cause> {
    let mut causes = Vec::from_iter(note_copy_order(cluster));
    if let Some(max_age) = max_age {
        causes.extend(max_age.check(cluster));
    } else {
        causes.extend(check_stopped_majority(cluster).or_else(|| check_cut_off_nodes(cluster)));
    }
    causes
}

/// Whether the node that knows the latest epoch was looking for a leader, and was not shut down.
pub(in crate::diagnosis) fn ends_without_leader(cluster: &Cluster) -> bool {
    let best = cluster.best_node();
    if best.log.cutoff_offset().is_some() {
        return false;
    }

    let nodes = cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]);
    let files = nodes.filter_map(|node| Some((node, node.log.side_files().quorum_state.as_ref()?)));
    let latest = files.max_by_key(|(_, file)| (file.leader_epoch, file.leader_id));
    latest.is_some_and(|(node, file)| {
        file.leader_id.0 < 0
            && file.leader_epoch >= best.log_end().0
            && matches!(node.run_state(), RunState::Running | RunState::KilledOrCopied)
    })
}

impl MaxAge {
    /// An error for each node whose newest copy is too old.
    pub(crate) fn check(self, cluster: &Cluster) -> Vec<Cause> {
        let mut nodes = cluster.one_copy_per_node();
        if nodes.is_empty() {
            nodes.push(cluster.best_node_index);
        }

        let mut causes = Vec::new();
        for index in nodes {
            let node = &cluster.nodes[index];
            if let Some(mut cause) =
                self.check_copy(node.id(), node.path(), node.last_record_time())
            {
                cause.nodes.push(index);
                cause.problem.fixes = fixes_for_old_log(cluster, index);
                causes.push(cause);
            }
        }

        // The copies of one node can stop while those of the others continue.
        let brokers = cluster.best_node().state().image().cluster().brokers();
        let voters = cluster.voters().ids;
        for (id, (last, path)) in &cluster.superseded_nodes {
            if (voters.contains(id) || brokers.contains_key(&id.0))
                && let Some(mut cause) = self.check_copy(Some(*id), path, Some(*last))
            {
                cause.problem.fixes.push(Fix::new(CHECK_BACKUP_JOB));
                causes.push(cause);
            }
        }
        causes
    }

    fn check_copy(self, id: Option<NodeId>, path: &Path, last: Option<Timestamp>) -> Option<Cause> {
        let name = id.map_or_else(|| "this node's metadata".to_owned(), |id| format!("node {id}"));
        let summary = match last.map(|last| self.now.millis_since(last)) {
            Some(age) if age <= self.millis => return None,
            Some(age) => format!(
                "the last record of {name} is {} old, but --max-age allows only {}",
                HumanDuration::in_seconds(age),
                HumanDuration(self.millis)
            ),
            None => format!("{name} has no timestamped record to check against --max-age"),
        };

        let mut problem = Problem::new(Code::OldLastRecord, Location::file(path), summary);
        if let Some(last) = last {
            let written = format!("The last record was written at {}.", HumanTime(last));
            problem.notes.push(Note::Remark(written));
        }
        Some(Cause { summary_names_nodes: true, ..Cause::new(problem, Scope::Node, []) })
    }
}

fn fixes_for_old_log(cluster: &Cluster, index: NodeIndex) -> Vec<Fix> {
    let node = &cluster.nodes[index];
    if is_cut_off(node) || node.is_live() {
        return vec![Fix::new(CHECK_QUORUM)];
    }

    let check_node =
        Fix::new("check whether Kafka is running on this node, and if not, why it stopped");
    if node.log.storage().archive().is_some() {
        vec![Fix::new(CHECK_BACKUP_JOB), check_node.when("if this copy was made recently")]
    } else {
        vec![check_node, Fix::new(CHECK_BACKUP_JOB).when("if this is a backup")]
    }
}

/// Reports the voters that do not run, if the others are too few to elect a leader.
fn check_stopped_majority(cluster: &Cluster) -> Option<Cause> {
    let running = cluster.running_nodes();
    let first = &cluster.nodes[*running.first()?];
    let voters = cluster.voters();
    let mut stopped = cluster.one_copy_per_node();
    stopped.retain(|index| voters.contains(&cluster.nodes[*index]) && !running.contains(index));
    if stopped.is_empty() || voters.ids.len() >= stopped.len() + voters.majority() {
        return None;
    }

    // A copy holds no lock either, although its node may be running on another machine.
    let are_originals = stopped.iter().all(|&index| cluster.nodes[index].is_in_place());
    if !are_originals && !running.iter().all(|&index| is_cut_off(&cluster.nodes[index])) {
        return None;
    }

    let names = cluster.all_node_names(&stopped);
    let is = if stopped.len() == 1 { "is" } else { "are" };
    let summary = format!("{names} {is} not running, so the quorum has no majority");
    let ids = stopped.iter().filter_map(|&index| cluster.nodes[index].id());
    let problem = Problem::new(Code::OldLastRecord, Location::file(first.path()), summary)
        .kafka_behavior(
            "Without an active controller, no partition can get a new leader, and no metadata can \
             change.",
        )
        .fix(Fix::start(ids, format!("start {names}")));
    Some(Cause { summary_names_nodes: true, ..Cause::new(problem, Scope::Node, []) })
}

/// Reports the nodes that run, but get no records.
fn check_cut_off_nodes(cluster: &Cluster) -> Option<Cause> {
    let mut nodes = cluster.running_nodes();
    nodes.retain(|&index| is_cut_off(&cluster.nodes[index]));
    let first = &cluster.nodes[*nodes.first()?];

    let age = nodes.iter().filter_map(|&index| cluster.nodes[index].last_record_age_ms()).min()?;
    let (is, has) = if nodes.len() == 1 { ("is", "has") } else { ("are", "have") };
    let summary = format!(
        "{} {is} running, but {has} received no metadata for {}",
        cluster.node_names(&nodes),
        HumanDuration::in_seconds(age)
    );
    let problem = Problem::new(Code::OldLastRecord, Location::file(first.path()), summary)
        .kafka_behavior("Either the quorum has no leader, or that leader cannot be reached.")
        .fix(Fix::new("check that a majority of the voters are running and reachable"))
        .fix(
            Fix::new("compare this machine's clock with the leader's")
                .when("if the quorum is healthy"),
        );
    Some(Cause { summary_names_nodes: true, ..Cause::new(problem, Scope::Node, nodes) })
}

fn is_cut_off(node: &Node) -> bool {
    let gets_records = node.sighting.as_ref().is_some_and(|sighting| sighting.is_log_growing);
    if gets_records || node.last_record_age_ms() <= Some(MAX_LAG_MS) {
        return false;
    }
    let file = node.log.side_files().quorum_state.as_ref();
    file.is_some_and(|file| file.leader_id.0 < 0) || gets_idle_records(node)
}

/// The leader's metadata.max.idle.interval.ms decides, and only its records are sure to show that.
fn gets_idle_records(node: &Node) -> bool {
    let interval = node.config.as_ref().and_then(|file| file.get("metadata.max.idle.interval.ms"));
    let mut records = node.log.applicable_batches().rev().flat_map(|batch| batch.records());
    interval != Some("0") && records.any(|record| record.is_ok_and(|record| record.is_no_op()))
}

/// Notes changes that only some copies have, if the order of copying explains that.
fn note_copy_order(cluster: &Cluster) -> Option<Cause> {
    if cluster.nodes.len() == 1 || cluster.has_running_node() {
        return None;
    }
    let first =
        cluster.one_copy_per_node().into_iter().min_by_key(|&it| cluster.nodes[it].log_end())?;
    if !cluster.is_keeping_up(first) {
        return None;
    }
    let (_, shortest) = cluster.nodes[first].log_end();
    let newest = cluster.best_node();
    state_changing_records(&newest.log, shortest).next()?;

    let name = cluster.node_name(cluster.best_node_index);
    let (_, end) = newest.log_end();
    let records = counted(end.0.saturating_sub(shortest.0), "more record", "more records");
    let summary = format!("{name} was copied last, and has up to {records}");
    let fix = Fix::new(format!("include {name} among the first voters that you start"))
        .when("if the nodes are down");
    let problem = Problem::new(Code::CopiedWhileRunning, Location::file(newest.path()), summary);
    Some(Cause::new(problem.fix(fix), Scope::Quorum, [cluster.best_node_index]))
}

/// Says which nodes run, and how old their last record is. `None` if none does.
pub(crate) fn describe_running_nodes(cluster: &Cluster) -> Option<String> {
    let indexes = cluster.running_nodes();
    let nodes = indexes.iter().map(|&index| &cluster.nodes[index]);
    let sighting =
        nodes.clone().filter_map(|node| node.sighting.as_ref()).min_by_key(|it| it.time)?;

    let names = capitalize(&cluster.node_names(&indexes));
    let is_one = indexes.len() == 1;
    let mut text = if sighting.is_from_bundle {
        let were = if is_one { "was" } else { "were" };
        format!("{names} {were} running when bundled at {}", HumanTime(sighting.time))
    } else {
        format!("{names} {} running", if is_one { "is" } else { "are" })
    };

    if let Some(age) = nodes.filter_map(|node| node.last_record_age_ms()).max() {
        let is = if sighting.is_from_bundle { "was" } else { "is" };
        let age = HumanDuration::in_seconds(age);
        text += &if is_one {
            format!(", and its last record {is} {age} old")
        } else {
            format!(", and the last record of each {is} at most {age} old")
        };
    }
    Some(text + ".")
}

impl Diagnosis {
    /// Whether the nodes run, or else how the log ends, in a sentence or two.
    pub(crate) fn describe_situation(&self) -> String {
        let Some(running) = &self.running_nodes_summary else { return self.situation.describe() };
        match self.situation {
            Situation::Running { .. } => running.clone(),
            Situation::Stopped { since, .. } => {
                format!("{running} The brokers began to shut down at {}.", HumanTime(since.time))
            }
            _ => format!("{running} {}", self.situation.describe()),
        }
    }
}
