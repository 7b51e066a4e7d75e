//! What the outcome of a start says about who can take over when something fails.

use super::component::voter_ids;
use crate::base::ids::{Epoch, NodeId, Offset, Uuid};
use crate::evidence::{Assumption, Cluster, Node};
use crate::image::Image;
use crate::log::ServerProperties;
use crate::model::availability::ReplicaKey;
use crate::model::known::KnownImage;
use crate::predict::{IncompleteReplica, NodeStart, Outcome, ReplicaRecovery};
use std::collections::{BTreeMap, BTreeSet};

/// Where the disks contradict the metadata. The default is that they do not. Nodes are given by
/// their ids.
#[derive(Clone, Debug, Default)]
pub struct Readiness {
    /// The nodes that do not come up at their next start.
    cannot_start: BTreeSet<i32>,
    /// Whether a dynamic config keeps nodes from starting. Those that are up keep running.
    pub(crate) has_fatal_config: bool,
    /// The brokers whose next start makes them look for groups or transactions in other partitions.
    pub(crate) with_old_coordinator_count: BTreeSet<i32>,
    /// The nodes whose process is known to run.
    pub(super) running: BTreeSet<i32>,
    /// The other nodes that were given.
    not_running: BTreeSet<i32>,
    /// Those of them that are known to be dead, in a question about the running cluster.
    killed: BTreeSet<i32>,
    /// The nodes whose disk is not that of a voter.
    pub(super) without_vote: BTreeSet<i32>,
    /// The voters of which no file was given.
    pub(super) unseen_voters: Vec<NodeId>,
    /// The offset after the last record of each node, unless it was seen to keep up with the
    /// leader.
    pub(super) log_ends: BTreeMap<i32, Offset>,
    /// The leader epoch of each node's last record.
    pub(super) last_epochs: BTreeMap<i32, Epoch>,
    /// The log directories that their brokers take offline.
    pub(super) offline_disks: BTreeSet<Uuid>,
    /// By topic id and partition, the brokers that lack committed messages which others have.
    pub(super) incomplete_replicas: BTreeMap<(Uuid, i32), Vec<i32>>,
    /// The replicas that may have messages which their leaders lack.
    pub(crate) possible_last_copies: BTreeSet<ReplicaKey>,
    /// The nodes that are taken to be up and in sync, whatever the files show.
    pub(super) caught_up: BTreeSet<i32>,
}

impl Readiness {
    /// Keeps of an outcome what matters once the cluster runs.
    pub fn new(cluster: &Cluster, outcome: &Outcome) -> Self {
        let mut readiness = Self { unseen_voters: cluster.absent_voters(), ..Self::default() };

        let voters = cluster.voters();
        for index in cluster.one_copy_per_node() {
            let node = &cluster.nodes[index];
            let Some(NodeId(id)) = node.id() else { continue };
            readiness.add_node(id, node, &outcome.nodes[index]);
            if !voters.contains(node) {
                readiness.without_vote.insert(id);
            }

            let (epoch, end) = node.log_end();
            readiness.last_epochs.insert(id, epoch);
            if !node.is_running() || !cluster.is_keeping_up(index) {
                readiness.log_ends.insert(id, end);
            }
        }

        for (partition, replica) in outcome.incomplete_replicas() {
            if depends_on_others(replica) {
                let key = (partition.topic_id, partition.partition);
                readiness.incomplete_replicas.entry(key).or_default().push(replica.broker);
            }
        }
        readiness
    }

    /// The same for a cluster as it runs now, in which nobody has started the killed nodes yet. The
    /// `given` files may be those of any nodes.
    pub(crate) fn before_any_start(
        cluster: &Cluster,
        outcome: &Outcome,
        given: &[ServerProperties],
    ) -> Self {
        let nodes = cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]);
        let killed = nodes.filter(|node| node.was_killed(given)).filter_map(|node| node.id());
        Self { killed: killed.map(|id| id.0).collect(), ..Self::new(cluster, outcome) }
    }

    /// The same once these nodes are up, and have caught up with every leader.
    pub(crate) fn after_catching_up(&self, ids: &BTreeSet<i32>) -> Self {
        Self { caught_up: ids.clone(), ..self.clone() }
    }

    fn add_node(&mut self, id: i32, node: &Node, start: &NodeStart) {
        if !start.comes_up() {
            self.cannot_start.insert(id);
        }
        // An obstacle only counts at the next start.
        if node.is_running() {
            self.running.insert(id);
            return;
        }

        self.not_running.insert(id);
        for obstacle in start.obstacles.iter().filter(|obstacle| !obstacle.stops_node) {
            let Some(file) = &obstacle.defect.location.file else { continue };
            let disk = node.log_dirs.iter().find(|disk| file.starts_with(&disk.path));
            self.offline_disks.extend(disk.and_then(|disk| disk.directory_id()));
        }
    }

    pub(super) fn may_not_restart(&self, id: i32) -> bool {
        self.has_fatal_config || self.cannot_start.contains(&id)
    }

    /// The voters that nobody can count on. The metadata does not record that a controller stops.
    pub(crate) fn down_voters(&self, image: &Image) -> Vec<i32> {
        let view = KnownImage::new(image);
        let is_fenced = |id: &i32| view.is_fenced(*id) == Ok(true);
        let are_combined = view.are_voters_combined() == Ok(true);
        let mut voters = voter_ids(image);
        voters.retain(|id| {
            self.is_down(*id) || (are_combined && is_fenced(id) && !self.running.contains(id))
        });
        voters.retain(|id| !self.caught_up.contains(id));
        voters
    }

    /// Whether nobody can count on a node, although the metadata may have it up.
    pub(crate) fn is_down(&self, id: i32) -> bool {
        if self.caught_up.contains(&id) {
            return false;
        }
        // If none is seen to run, these are copies, or all of them would be started.
        if self.running.is_empty() {
            self.cannot_start.contains(&id) || self.killed.contains(&id)
        } else {
            self.not_running.contains(&id)
        }
    }
}

/// Whether a replica is only complete again once it has copied from another. That the others run is
/// no excuse here, since the question is what happens without them. But a replica that was merely
/// copied before the others lacks nothing in the cluster itself.
fn depends_on_others(replica: &IncompleteReplica) -> bool {
    replica.recovery != ReplicaRecovery::Lost
        && !replica.may_be_earlier_copy
        && matches!(replica.doubt, None | Some(Assumption::OthersMayRun))
}
