//! Which nodes run, and whether the files end with a leader.

use crate::base::ids::{Epoch, NodeId, Timestamp};
use crate::base::text::{HumanDuration, HumanTime, capitalize};
use crate::diagnosis::{Diagnosis, Situation};
use crate::evidence::{Cluster, RunState};
use crate::predict::{UnknownReason, Verdict};

/// How old the last record of a node may be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MaxAge {
    /// The limit, in milliseconds.
    pub millis: i64,
    /// The time from which it counts back.
    pub now: Timestamp,
}

/// The nodes whose `quorum-state` is in a later epoch than any that had a leader, with that epoch.
pub(crate) fn find_leaderless_nodes(cluster: &Cluster) -> Vec<(NodeId, Epoch)> {
    let (mut last_led, _) = cluster.best_node().log_end();
    let mut nodes = Vec::new();
    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        let Some(file) = &node.log.side_files().quorum_state else { continue };
        if file.leader_id.0 >= 0 {
            last_led = last_led.max(file.leader_epoch);
        } else if let Some(id) = node.id() {
            nodes.push((id, file.leader_epoch));
        }
    }
    nodes.retain(|(_, epoch)| *epoch > last_led);
    nodes
}

/// Whether every voter was looking for a leader, or else the node that knows the latest epoch, if
/// that was not shut down.
pub(in crate::diagnosis) fn ends_without_leader(cluster: &Cluster) -> bool {
    let best = cluster.best_node();
    if best.log.cutoff_offset().is_some() {
        return false;
    }

    let voters = cluster.voters().ids;
    let leaderless = find_leaderless_nodes(cluster);
    if voters.len() > 1 && voters.iter().all(|voter| leaderless.iter().any(|(id, _)| id == voter)) {
        return true;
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
        let mut situation = if self.has_several_nodes {
            self.situation.describe_for_several_nodes()
        } else {
            self.situation.describe()
        };
        if self.has_several_nodes && self.verdict == Verdict::Unknown(UnknownReason::UnnamedVoters)
        {
            situation += " None of these files names a voter. A quorum needs \
                controller.quorum.voters, or controllers that were formatted with --standalone or \
                --initial-controllers.";
        }

        let Some(running) = &self.running_nodes_summary else { return situation };
        match self.situation {
            Situation::Running { .. } => running.clone(),
            Situation::Stopped { since, .. } => {
                format!("{running} The brokers began to shut down at {}.", HumanTime(since.time))
            }
            _ => format!("{running} {situation}"),
        }
    }
}
