//! Who can win an election among the nodes that are here, and which records the winner would lack.
// Kafka: KafkaRaftClient.handleVoteRequest grants a vote to any candidate whose log is at least as
// new as its own. It compares the log that a node has now, whatever it once acknowledged
// (KAFKA-14205).

use super::StartupPrediction;
use crate::base::ids::Offset;
use crate::base::problem::{Code, Severity};
use crate::base::sort::sort_by_key;
use crate::evidence::{Cluster, NodeIndex, Voters, state_changing_records};
use crate::history::shutdown::Shutdown;
use crate::image::DecodedRecord;
use crate::log::Record;
use std::cmp::Reverse;

/// The nodes of a cluster as they enter an election.
#[derive(Clone, Debug)]
pub struct QuorumElection<'a> {
    /// The nodes.
    pub cluster: &'a Cluster,
    /// According to the copy to keep, unless the nodes would start with a new list.
    pub voters: Voters,
    /// How each node starts, by [`NodeIndex`].
    pub startups: Vec<StartupPrediction>,
}

impl<'a> QuorumElection<'a> {
    /// Predicts the start of every node.
    pub fn new(cluster: &'a Cluster) -> Self {
        let startups = cluster.nodes.iter().map(|node| StartupPrediction::predict(node)).collect();
        Self { cluster, voters: cluster.voters_at_start(), startups }
    }

    /// The nodes here that have a vote, whether or not they can start.
    pub fn voting_nodes(&self) -> Vec<NodeIndex> {
        let mut nodes = self.cluster.one_copy_per_node();
        nodes.retain(|&node| self.voters.contains(&self.cluster.nodes[node]));
        nodes
    }

    /// Whether a node gets past opening its log, with a state that lacks nothing up to the log's
    /// end.
    pub(crate) fn has_usable_log(&self, node: NodeIndex) -> bool {
        !self.startups[node].is_log_unusable() && !self.cluster.damaged_headers.contains_key(&node)
    }

    /// The node whose log is the newest after a start, among the usable ones of the history to
    /// keep.
    pub(crate) fn newest_usable_node(&self) -> Option<NodeIndex> {
        let cluster = self.cluster;
        let is_usable = |&node: &NodeIndex| {
            let copy = &cluster.nodes[node];
            copy.has_records()
                && copy.log.dir().is_some()
                && cluster.agrees_with_best(node)
                && self.has_usable_log(node)
        };
        let rank = |&node: &NodeIndex| {
            (
                self.startups[node].recovered_log_end,
                self.startups[node].events.is_empty(),
                node == cluster.best_node_index,
            )
        };
        cluster.node_indexes().rev().filter(is_usable).max_by_key(rank)
    }

    /// Those of `voters` that run and keep up, if they are a majority. They have a leader then,
    /// which any other voter follows when it starts.
    pub(crate) fn running_majority(&self, voters: &[NodeIndex]) -> Option<Vec<NodeIndex>> {
        let cluster = self.cluster;
        let mut running = voters.to_vec();
        running.retain(|&node| cluster.nodes[node].is_running() && cluster.is_keeping_up(node));
        let has_one_history = voters.iter().all(|&node| cluster.agrees_with_best(node));
        (has_one_history && running.len() >= self.voters.majority()).then_some(running)
    }

    /// The nodes that can become leader if exactly these voters run, the newest log first. Empty if
    /// they are too few.
    pub(crate) fn possible_leaders(&self, running: &[NodeIndex]) -> Vec<NodeIndex> {
        let log_end = |node: NodeIndex| self.startups[node].recovered_log_end;
        let mut nodes = running.to_vec();
        sort_by_key(&mut nodes, |&node| Reverse(log_end(node)));
        // The majority with the oldest logs elects the newest of these.
        let worst =
            nodes.len().checked_sub(self.voters.majority()).map(|index| log_end(nodes[index]));
        nodes.retain(|&node| worst.is_some_and(|worst| log_end(node) >= worst));
        nodes
    }

    /// The offset from which `node` lacks changes that `source` has, after both have started.
    /// `None` if all that it lacks is idle records, elections, or the last records of an orderly
    /// shutdown, or if it was only read before these records reached it.
    pub(crate) fn first_missing_change(
        &self,
        node: NodeIndex,
        source: NodeIndex,
    ) -> Option<Offset> {
        let copy = &self.cluster.nodes[node];
        let log = &self.cluster.nodes[source].log;
        let mut from = self.startups[node].recovered_log_end.1;
        let mut end = self.startups[source].recovered_log_end.1;
        if let Some(limit) = self.commit_limit() {
            end = end.min(limit);
        }

        // A follower truncates its log where it diverges from the leader's.
        if !self.cluster.lineage_of(source).nodes.contains(&node)
            && let Some(fork) = self.cluster.nodes[source].first_difference_from(copy)
        {
            from = from.min(fork);
        }
        if from >= end {
            return None;
        }
        let start = log.segments().first().and_then(|file| file.kind.base_offset());
        let has_records_from =
            start.is_some_and(|start| start <= from) && log.segments_end() >= Some(end);
        let is_shutdown = !self.cluster.is_damaged(node)
            && Shutdown::detect(log).is_some_and(|stop| stop.start_offset <= from);
        let matters = |record: Record<'_>| {
            !(is_shutdown
                && DecodedRecord::decode(log, &record)
                    .record_ignoring_trailing_bytes()
                    .is_some_and(|record| Shutdown::may_have_caused(record)))
        };
        let lacks_changes = || {
            state_changing_records(log, from).take_while(|record| record.offset < end).any(matters)
        };
        if copy.has_records() && has_records_from && !lacks_changes() {
            return None;
        }
        let is_on_its_way =
            self.cluster.agrees_with_best(source) && self.cluster.is_keeping_up(node);
        if is_on_its_way { None } else { Some(from) }
    }

    /// An offset from which no record can have been committed, because so many voters had been shut
    /// down that the others were no majority. `None` if the files do not prove that.
    // Checked with Kafka 3.5.1: a leader without a majority does not resign, and keeps appending.
    pub(super) fn commit_limit(&self) -> Option<Offset> {
        if self.cluster.nodes.len() == 1 || self.cluster.lineages.len() > 1 {
            return None;
        }

        let mut voters = self.voting_nodes();
        voters.retain(|&node| self.ends_with_last_shutdown(node));
        let mut ends: Vec<Offset> =
            voters.into_iter().map(|node| self.startups[node].recovered_log_end.1).collect();
        ends.sort_unstable();
        ends.get(self.voters.ids.len().checked_sub(self.voters.majority())?).copied()
    }

    /// Whether a combined node's log has the controlled shutdown of its broker's last run, and so
    /// is neither a backup nor truncated.
    fn ends_with_last_shutdown(&self, index: NodeIndex) -> bool {
        let node = &self.cluster.nodes[index];
        let is_closed = node.log_dirs.iter().any(|disk| disk.has_clean_shutdown_file)
            && node.log_dirs.iter().all(|disk| !disk.has_lock_file);
        if !is_closed || node.damage_error_and_warning_counts() != (0, 0) {
            return false;
        }

        let Some(id) = node.id() else { return false };
        let own = node.state().image().cluster().brokers().get(&id.0);
        let latest = self.cluster.best_node().state().image().cluster().brokers().get(&id.0);
        own.zip(latest)
            .is_some_and(|(own, latest)| own.in_controlled_shutdown && own.epoch == latest.epoch)
    }

    /// The voters that take `node` for their leader, in an epoch that it has forgotten. It stops if
    /// it hears that from one of them before they have elected another.
    // Checked with Kafka 4.4.0: KafkaRaftClient.hasConsistentLeader and
    // QuorumState.transitionToFollower throw an IllegalStateException.
    pub(crate) fn forgotten_followers(&self, node: NodeIndex) -> Vec<NodeIndex> {
        let leader = &self.cluster.nodes[node];
        let remembered = leader.log.side_files().quorum_state.as_ref();
        let remembered_epoch = remembered.map(|state| state.leader_epoch);

        let mut followers = self.voting_nodes();
        followers.retain(|&voter| {
            let state = self.cluster.nodes[voter].log.side_files().quorum_state.as_ref();
            state.is_some_and(|state| {
                Some(state.leader_id) == leader.id() && Some(state.leader_epoch) > remembered_epoch
            })
        });
        followers
    }

    /// Whether a node has yet to fetch a part of the log of `leader` that is damaged or missing.
    /// The leader does not notice that, since it does not read what its snapshot covers.
    // Checked with Kafka 4.4.0: such a broker never gets past an invalid batch, and skips missing
    // records. One without a log fetches the snapshot instead.
    pub(crate) fn must_fetch_damage(&self, node: NodeIndex, leader: NodeIndex) -> bool {
        if !self.cluster.nodes[node].has_records() {
            return false;
        }

        let to_fetch =
            self.startups[node].recovered_log_end.1..self.startups[leader].recovered_log_end.1;
        let source = &self.cluster.nodes[leader];
        source.defects().stored().iter().any(|defect| {
            let is_in_log =
                defect.location.file.as_ref().is_some_and(|file| source.log.has_segment(file));
            let place = defect.location.offset.map(|offset| (offset, offset));
            let is_to_fetch = defect.lost_offsets().or(place).is_some_and(|(first, last)| {
                first.max(to_fetch.start) < last.plus(1).min(to_fetch.end)
            });
            let is_damage = defect.code.is_data_damage() && defect.severity == Severity::Error;
            is_in_log && is_to_fetch && (is_damage || defect.code == Code::UnsupportedMagic)
        })
    }

    /// Whether a node stops when it fetches from `leader`, because its log ends inside one of the
    /// leader's batches.
    // Kafka: UnifiedLog.appendAsFollower refuses a batch that begins before the log's end:
    // "Unexpected offset in append".
    pub(crate) fn fails_to_fetch_from(&self, node: NodeIndex, leader: NodeIndex) -> bool {
        if !self.cluster.agrees_with_best(node) {
            return false;
        }

        let end = self.startups[node].recovered_log_end.1;
        let batch = self.cluster.nodes[leader].log.trusted_batch_at(end);
        batch.is_some_and(|batch| batch.header.base_offset < end)
    }
}
