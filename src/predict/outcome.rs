//! The outcome of a start: which nodes come up, who can lead, and what is lost.
//!
//! An outcome is complete when it is made, and [`verdict`](super::verdict) judges it. A question
//! about a change is an edit of the evidence, and then the same function.

use super::data_loss::data_ahead::{DataAhead, find_data_ahead};
use super::no_segments::lacks_all_segments;
use super::node_start::{NodeStart, StartChecks};
use super::partition_start::{IncompleteReplica, PartitionOutcome, predict_partitions};
use super::verdict::StartContext;
use super::{Loss, MissingInput, QuorumElection};
use crate::base::offset_set::OffsetSet;
use crate::base::sort::sort_by;
use crate::evidence::inventory::Inventory;
use crate::evidence::log_dirs::missing_records_error;
use crate::evidence::{Assumed, Assumption, Cluster, Node, NodeIndex};
use crate::image::{Image, State};
use crate::log::Log;
use crate::model::availability::{ReplacedReplica, ReplicaKey};
use rayon::prelude::*;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How a cluster is started. The default is all nodes at once, as they are.
#[derive(Clone, Copy, Debug, Default)]
pub struct Scenario<'a> {
    /// The cluster before its files were edited. Metadata that only it has counts as lost.
    pub before_edits: Option<&'a Cluster>,
    /// The voters that elect a leader before any other node starts.
    pub first_voters: Option<&'a [NodeIndex]>,
    /// The brokers that start only once the others have given the partitions their leaders.
    pub late_brokers: &'a [NodeIndex],
    /// The part that the voters play whose files are not here.
    pub absent_voters: AbsentVoters,
    /// The state before the cluster was shut down, which shows the brokers that were down already.
    pub before_shutdown: Option<&'a Image>,
    /// A longer log that leads to the metadata to keep.
    pub history: Option<&'a Log>,
    /// The replicas that `replaced-directory` reports.
    pub(crate) replaced_replicas: Option<&'a BTreeMap<ReplicaKey, ReplacedReplica>>,
    /// What is known about configurations and releases.
    pub checks: Option<&'a StartChecks>,
    /// Whether an unclean.leader.election.enable that was not seen is taken to be true.
    pub tries_unclean_elections: bool,
}

/// The part that voters play in a start if their files are not here.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AbsentVoters {
    /// The voters here elect the leader.
    #[default]
    Follow,
    /// The voters here elect the leader, but need their votes, or could overrule newer logs.
    AreAffected,
    /// One of them may be the leader, with the records that the voters here lack.
    MayLead,
}

/// What happens when Kafka is started on the evidence. Where that depends on a race, the worst.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// How each node starts, by [`NodeIndex`].
    pub nodes: Vec<NodeStart>,
    /// The election of the active controller.
    pub quorum: QuorumOutcome,
    /// The metadata that the cluster continues from.
    pub surviving_state: State,
    /// The partitions with an incomplete replica, by topic and number.
    pub partitions: Vec<PartitionOutcome>,
    /// The partition directories that are newer than all metadata.
    pub data_ahead: Vec<DataAhead>,
    /// What is lost, once whatever keeps a node from starting is out of the way.
    pub loss: Loss,
    /// The harmless explanations that all this rests on, by kind and path.
    pub assumptions: Vec<Assumed>,
    /// Set if this is only a part of the cluster. The rest could still lose data, or cause a loss.
    pub missing_input: Option<MissingInput>,
    /// Whether every `.log` file is gone.
    pub(crate) lacks_all_segments: bool,
    pub(super) context: StartContext,
}

/// The election of the active controller.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct QuorumOutcome {
    /// The indexes of the nodes that the voters here can elect, the newest log first.
    #[serde(rename = "leaderCopies")]
    pub possible_leaders: Vec<NodeIndex>,
    /// Whether a majority of the voters comes up. Null if that depends on voters that are not here.
    pub has_majority: Option<bool>,
}

/// Predicts a start of the nodes that are here. It reads no partition again.
pub fn outcome(cluster: &Cluster, scenario: &Scenario<'_>) -> Outcome {
    Outcome::new(&QuorumElection::new(cluster), scenario)
}

impl Outcome {
    pub(crate) fn new(election: &QuorumElection<'_>, scenario: &Scenario<'_>) -> Self {
        let cluster = election.cluster;
        let mut inventory = take_inventory(cluster);
        if let Some(before) = scenario.before_edits {
            inventory.keep_proofs_of(&take_inventory(before));
        }

        let indexes = cluster.node_indexes().into_par_iter();
        let nodes: Vec<_> = indexes
            .map(|index| NodeStart::predict(election, &inventory, index, scenario.checks))
            .collect();

        let mut voters = election.voting_nodes();
        voters.retain(|&node| election.has_usable_log(node));
        if let Some(first) = scenario.first_voters {
            voters.retain(|node| first.contains(node));
        } else if let Some(running) = election.running_majority(&voters) {
            voters = running;
        }
        let quorum = QuorumOutcome {
            possible_leaders: election.possible_leaders(&voters),
            has_majority: has_majority(election, &nodes),
        };

        let leader = worst_leader(election, &quorum);
        let surviving_state = election.state_after_start(leader);
        let rivals = quorum.possible_leaders.iter().map(|&node| election.state_after_start(node));
        let rivals: Vec<State> = rivals.collect();
        let predictions = predict_partitions(cluster, &inventory, &rivals, scenario);
        let partitions = predictions.incomplete;
        let data_ahead = find_data_ahead(cluster, &inventory);

        let original = scenario.before_edits.unwrap_or(cluster);
        let mut loss = Loss::default();
        // No node starts on a single file.
        if !cluster.one_copy_per_node().is_empty() {
            let end = election.startups[leader].applied_end_offset();
            loss.add_lost_records(original, &surviving_state, end);
        }
        loss.may_reuse_ids_or_epochs |= !data_ahead.is_empty();
        let is_metadata_stale = !loss.offsets.is_empty() || !data_ahead.is_empty();
        loss.add_lost_replicas(cluster, &surviving_state, is_metadata_stale);
        loss.messages = partitions.iter().filter_map(PartitionOutcome::message_loss).collect();
        loss.tails = predictions.tails;

        let mut assumptions = assumptions_about_nodes(election);
        assumptions.extend(predictions.assumptions);
        sort_by(&mut assumptions, |a, b| (a.assumption, &a.path).cmp(&(b.assumption, &b.path)));

        let last_served = scenario.before_shutdown.unwrap_or(inventory.image);
        let context = StartContext::new(election, scenario, &quorum, last_served);
        let missing_input = MissingInput::find(cluster, predictions.has_unseen_replica);
        let lacks_all_segments = lacks_all_segments(cluster, &loss);
        Self {
            nodes,
            quorum,
            surviving_state,
            partitions,
            data_ahead,
            loss,
            assumptions,
            missing_input,
            lacks_all_segments,
            context,
        }
    }

    /// Whether every node comes up with all its disks, a leader is not ruled out, and nothing is
    /// lost or in doubt, apart from the epoch of a batch that no follower has to fetch.
    pub fn is_intact(&self) -> bool {
        self.nodes.iter().all(|node| node.obstacles.is_empty())
            && self.quorum.has_majority != Some(false)
            && self.data_ahead.is_empty()
            && self.loss.is_empty()
            && self.incomplete_replicas().all(|(_, replica)| {
                replica.is_harmless() || replica.doubt == Some(Assumption::OnlyEpochDamaged)
            })
    }

    /// Whether the election of some replica would cost messages that a disk still has.
    pub fn endangers_messages(&self) -> bool {
        self.incomplete_replicas().any(|(_, replica)| replica.makes_start_unsafe())
    }

    /// The brokers whose start can cost messages that are still on a disk. One that runs has
    /// started already, and stopping it could cost the quorum.
    pub(crate) fn brokers_that_erase_messages(&self) -> BTreeSet<NodeIndex> {
        let mut nodes = BTreeSet::new();
        for (_, replica) in self.incomplete_replicas() {
            if replica.makes_start_unsafe() {
                nodes.insert(replica.node);
            }
        }
        for partition in &self.partitions {
            nodes.extend(partition.last_copies.iter().map(|(node, _)| *node));
        }
        nodes.retain(|node| !self.context.running_nodes.contains(node));
        nodes
    }

    /// Each replica that lacks something, with its partition.
    pub fn incomplete_replicas(
        &self,
    ) -> impl Iterator<Item = (&PartitionOutcome, &IncompleteReplica)> {
        self.partitions.iter().flat_map(|partition| {
            partition.replicas.iter().map(move |replica| (partition, replica))
        })
    }
}

/// Why some copies are not judged, and why some logs may be shorter than others.
fn assumptions_about_nodes(election: &QuorumElection<'_>) -> Vec<Assumed> {
    let cluster = election.cluster;
    let mut all = Vec::new();
    if cluster.nodes.len() == 1 {
        return all;
    }

    let current = cluster.one_copy_per_node();
    for (index, node) in cluster.nodes.iter().enumerate() {
        if cluster.outdated_bundles.contains(&index) {
            all.push(Assumed::new(Assumption::RestartedSinceBundled, node.path()));
        } else if !current.contains(&index) && node.metadata_dir().is_some() {
            all.push(Assumed::new(Assumption::UnusedCopy, node.path()));
        }
    }

    let best = cluster.best_node();
    let (_, end) = best.log_end();
    for index in election.voting_nodes() {
        let node = &cluster.nodes[index];
        let behind = OffsetSet::from(node.log_end().1..end);
        if !behind.is_empty() && cluster.is_keeping_up(index) {
            all.push(Assumed::new(Assumption::ReadEarlier, node.path()).covering(behind));
        }
    }
    if let Some(limit) = election.commit_limit().filter(|limit| *limit < end) {
        let assumed = Assumed::new(Assumption::NeverCommitted, best.path());
        all.push(assumed.covering(OffsetSet::from(limit..end)));
    }
    all
}

/// Compares the disks with the metadata to keep. What a leader with less metadata would cost
/// besides is in the lost records and the strayed replicas.
pub(crate) fn take_inventory(cluster: &Cluster) -> Inventory<'_> {
    let state = cluster.best_node().state();
    let current = cluster.one_copy_per_node();
    let nodes = current.iter().map(|&index| (index, &*cluster.nodes[index]));
    let mut inventory =
        Inventory::of_nodes(nodes.filter(|(_, node)| applies_to(state, node)), state.image());

    let others = cluster.node_indexes().filter(|index| !current.contains(index));
    inventory.add_backups(others.map(|index| &*cluster.nodes[index]));
    inventory
}

/// The metadata to compare a node's log directories with: that to keep, or its own if that has
/// diverged or is an older copy. `None` if the metadata that Kafka would use is not here.
pub(crate) fn metadata_for_node(cluster: &Cluster, index: NodeIndex) -> Option<&State> {
    let node = &cluster.nodes[index];
    let follows_best = cluster.agrees_with_best(index) && !cluster.is_older_copy(index);
    let source = if follows_best { cluster.best_node() } else { node };
    applies_to(source.state(), node).then_some(source.state())
}

fn applies_to(state: &State, node: &Node) -> bool {
    let image = state.image();
    if image.provenance().offset.0 < 0 && missing_records_error(state).is_none() {
        return false;
    }
    // The migration has yet to copy the topics.
    if image.awaits_migration() || (node.uses_zookeeper() && image.topics().is_empty()) {
        return false;
    }

    // A broker catches up with the leader before it looks at its partitions.
    let voters = image.quorum().voter_ids();
    let owner = image.log().side_files().meta_properties.as_ref().and_then(|file| file.node_id);
    let is_observer = owner.is_some_and(|id| !voters.is_empty() && !voters.contains(&id));
    !(is_observer && image.cluster().brokers().is_empty())
}

fn has_majority(election: &QuorumElection<'_>, nodes: &[NodeStart]) -> Option<bool> {
    let up = election.voting_nodes().into_iter().filter(|&node| nodes[node].comes_up()).count();
    count_votes(up, election.cluster.absent_voters().len(), election.voters.ids.len())
}

/// Whether the voters that are `up` are a majority. `None` if that depends on the `unknown` ones,
/// or if no voter is known.
pub(super) fn count_votes(up: usize, unknown: usize, voter_count: usize) -> Option<bool> {
    let majority = voter_count / 2 + 1;
    if up >= majority {
        Some(true)
    } else if up + unknown >= majority || voter_count == 0 {
        None
    } else {
        Some(false)
    }
}

/// The node whose log the cluster continues from at worst. If the voters here cannot elect one,
/// the log that it would have at best.
fn worst_leader(election: &QuorumElection<'_>, quorum: &QuorumOutcome) -> NodeIndex {
    let Some(newest) = election.newest_usable_node() else {
        return election.cluster.best_node_index;
    };
    match quorum.possible_leaders.last() {
        Some(&worst) if election.first_missing_change(worst, newest).is_some() => worst,
        // A leader that lacks nothing that matters is as good as the newest log.
        _ => newest,
    }
}

impl QuorumElection<'_> {
    /// The state that a node has once Kafka has opened and recovered its log.
    pub(crate) fn state_after_start(&self, index: NodeIndex) -> State {
        let node = &self.cluster.nodes[index];
        let startup = &self.startups[index];

        // No node starts on a single file, so that is not worth a second image.
        if node.metadata_dir().is_some()
            && startup.events.iter().any(|event| !event.code.depends_on_release())
            && let Ok(log) = node.log.reopen_as_kafka()
        {
            let last = startup.applied_end_offset().plus(-1);
            return State::read(Arc::new(log.with_cutoff(Some(last))));
        }
        node.state().clone()
    }
}
