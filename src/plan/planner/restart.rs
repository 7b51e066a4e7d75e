//! Plans a restart of the quorum in which every possible leader has the log that we want to keep.

use super::Planner;
use crate::base::ids::{NodeId, Offset};
use crate::base::problem::Code;
use crate::base::sort::sort_by_key;
use crate::evidence::NodeIndex;
use crate::image::Image;
use crate::kafka::admin_commands::AdminCommand;
use crate::model::nodes::admin_endpoints;
use crate::plan::{Action, Condition, FileEdit};
use crate::predict::{AbsentVoters, Outcome, QuorumElection, Scenario};
use std::cmp::Reverse;

/// How the nodes come up after the edits.
struct RestartOrder {
    /// The nodes that have to be down before the first edit.
    to_stop: Vec<NodeIndex>,
    /// The voters to start first. Any leader that they elect has every record that can be saved.
    first_voters: Vec<NodeIndex>,
    /// The nodes that drop their log once there is a leader, and fetch it again.
    to_refetch: Vec<NodeIndex>,
}

impl Planner<'_> {
    /// Makes sure that a majority of the voters elects a leader with the log of `source`.
    pub(super) fn plan_restart_from(&mut self, election: &QuorumElection<'_>, source: NodeIndex) {
        let mut order = match self.choose_first_voters(election, source) {
            Some(first_voters) => self.start_intact_voters(election, first_voters),
            None => self.copy_log_to_voters(election, source),
        };
        self.remove_stale_quorum_state(&mut order);
        self.judge_and_add_steps(&order);
    }

    /// Chooses a majority of voters that can only elect a leader with all the changes of `source`.
    /// Returns `None` if too few voters are intact, or if none of them has these changes.
    fn choose_first_voters(
        &self,
        election: &QuorumElection<'_>,
        source: NodeIndex,
    ) -> Option<Vec<NodeIndex>> {
        let majority = self.voters.majority();
        let is_complete = |node: &NodeIndex| election.first_missing_change(*node, source).is_none();

        // A voter that has forgotten its vote joins later, if the others can do without it.
        let intact = self.intact_voters(election);
        let mut with_vote = intact.clone();
        with_vote.retain(|&node| !self.loses_quorum_state(node));
        with_vote.retain(|&node| election.forgotten_followers(node).is_empty());
        let with_newcomers = self.fill_with_newcomers(intact);
        let mut first = [with_vote, with_newcomers]
            .into_iter()
            .find(|voters| voters.len() >= majority && voters.iter().any(is_complete))?;

        // If only a bare majority starts, the voter with the newest log has to vote for the leader,
        // and it never votes for one that is behind it.
        if !election.possible_leaders(&first).iter().all(is_complete) || self.needs_newest_leader()
        {
            sort_by_key(&mut first, |&node| Reverse(election.startups[node].recovered_log_end));
            first.truncate(majority);
            first.sort_unstable();
        }
        Some(first)
    }

    fn start_intact_voters(
        &self,
        election: &QuorumElection<'_>,
        first_voters: Vec<NodeIndex>,
    ) -> RestartOrder {
        let to_refetch = self.nodes_needing_refetch(election);
        if self.has_rival_logs() {
            return RestartOrder { to_stop: self.present_nodes.clone(), first_voters, to_refetch };
        }

        // The first voters may keep running, unless that could give one epoch two leaders.
        let stops_all_voters = self.diagnosis.has_code(Code::VoterListsDiffer)
            || first_voters.iter().any(|&node| self.loses_quorum_state(node));
        let mut to_stop = self.present_voters();
        if !stops_all_voters {
            to_stop.retain(|node| !first_voters.contains(node));
        }
        to_stop.extend(&to_refetch);
        to_stop.extend(self.simulation.touched_nodes());
        RestartOrder { to_stop: self.current_copies(&to_stop), first_voters, to_refetch }
    }

    // Checked with Kafka 4.4.0: voters on new disks with a copy of a broker's log elect a leader,
    // and lose nothing.
    fn copy_log_to_voters(
        &mut self,
        election: &QuorumElection<'_>,
        source: NodeIndex,
    ) -> RestartOrder {
        let nodes = &election.cluster.nodes;
        let mut to_refetch = self.nodes_needing_refetch(election);
        let first_voters = self.present_voters();
        for &voter in &first_voters {
            self.give_voter_its_vote(voter);
            let lacks_changes = election.first_missing_change(voter, source).is_some();
            if (lacks_changes || to_refetch.contains(&voter))
                && let Some(from) = nodes[source].metadata_dir()
                && let Some(to) = nodes[voter].metadata_dir()
            {
                self.simulate_edit(voter, FileEdit::CopyLog { from, to });
            }
        }
        to_refetch.retain(|node| !first_voters.contains(node));
        RestartOrder { to_stop: self.present_nodes.clone(), first_voters, to_refetch }
    }

    /// Removes the `quorum-state` of voters whose last leader has forgotten that it was elected.
    /// Otherwise they would tell that node that it is the leader.
    // Checked with Kafka 4.4.0: it exits with "leader ... is inconsistent with current leader".
    fn remove_stale_quorum_state(&mut self, order: &mut RestartOrder) {
        let edited = self.simulation.cluster();
        let election = QuorumElection::new(&edited);
        let first_voters = order.first_voters.iter();
        let followers: Vec<NodeIndex> =
            first_voters.flat_map(|&node| election.forgotten_followers(node)).collect();

        for &node in &order.first_voters {
            if followers.contains(&node)
                && let Some(dir) = self.simulation.node(node).metadata_dir()
            {
                self.simulate_edit(
                    node,
                    FileEdit::MoveAway { paths: vec![dir.join("quorum-state")] },
                );
                order.to_stop.extend(self.present_voters());
            }
        }
        order.to_stop = self.current_copies(&order.to_stop);
    }

    fn judge_and_add_steps(&mut self, order: &RestartOrder) {
        let edited = self.simulation.cluster();
        let election = QuorumElection::new(&edited);
        let mut absent_voters = self.part_of_absent_voters();
        if self.has_work(order) {
            absent_voters = self.part_during_restart(order);
        }
        let first_voters = Some(order.first_voters.as_slice());
        let outcome =
            Outcome::new(&election, &Scenario { first_voters, ..self.scenario(absent_voters) });

        let mut leader = outcome.quorum.possible_leaders.last().copied();
        // The given voters are not a majority, so the election needs the absent ones.
        if leader.is_none() && self.cluster.may_have_absent_voters() {
            leader = election.newest_usable_node();
        }
        let Some(leader) = leader else { return self.plan_without_usable_log(&election) };

        self.judge_with_nodes_down(&outcome, &order.to_stop);
        if self.is_start_forbidden() {
            // The steps so far stop only the nodes that must not start. The repair needs more.
            let mut nodes = order.to_stop.clone();
            nodes.retain(|node| !self.nodes_covered_by_steps.contains(node));
            self.push(Action::Stop { nodes }, Some(Condition::LossAccepted));
        } else if self.has_work(order) {
            self.push_stop_and_backup(order);
        } else {
            return;
        }

        let (_, end) = election.startups[leader].recovered_log_end;
        self.push_edits_and_starts(order, outcome.surviving_state.image(), end.plus(-1));
        self.nodes_covered_by_steps = self.present_nodes.clone();
    }

    /// The role of the absent voters in a restart. If all given nodes restart, or some voters are
    /// empty, they can elect a leader that overwrites an absent voter's newer log.
    fn part_during_restart(&self, order: &RestartOrder) -> AbsentVoters {
        let may_overrule = order.to_stop.len() == self.present_nodes.len()
            || self.diagnosis.has_code(Code::EmptyVoter);
        if may_overrule && self.cluster.may_have_absent_voters() {
            AbsentVoters::AreAffected
        } else {
            AbsentVoters::Follow
        }
    }

    fn has_work(&self, order: &RestartOrder) -> bool {
        !self.simulation.edits().is_empty()
            || !order.to_stop.is_empty()
            || self.diagnosis.actionable_causes().any(|cause| cause.problem.lost.is_some())
    }

    fn push_stop_and_backup(&mut self, order: &RestartOrder) {
        self.push(Action::Stop { nodes: order.to_stop.clone() }, None);

        let stops_all = order.to_stop.len() == self.present_nodes.len();
        let mut to_save: Vec<NodeIndex> = self.cluster.node_indexes().collect();
        if !stops_all && !self.diagnosis.has_code(Code::RecordsAtRisk) {
            to_save.retain(|node| {
                self.diagnosis
                    .actionable_causes()
                    .any(|cause| cause.nodes.contains(node) && cause.lost_messages().is_none())
            });
        }
        self.push_backup(&to_save);

        if self.is_waiting_for_absent_voters() {
            self.push_audit_of_absent_voters();
        }
    }

    /// `image` is the metadata that the cluster continues from, and `offset` its last record.
    fn push_edits_and_starts(&mut self, order: &RestartOrder, image: &Image, offset: Offset) {
        let mut edits = self.simulation.edits().iter();
        let copies_log = edits.any(|(_, edit)| self.source_of_metadata(edit).is_some());
        if copies_log {
            self.push(Action::AuditWithBrokers { brokers: self.absent_brokers(image) }, None);
        }

        let condition = if self.is_start_forbidden() {
            Some(Condition::LossAccepted)
        } else if self.is_waiting_for_absent_voters() {
            Some(Condition::VotersLost { voters: self.cluster.absent_voters() })
        } else {
            None
        };
        self.push_edits(&order.to_refetch, condition.as_ref());

        // A broker that reaches a controller with the wrong log truncates its own, so the
        // controllers go first.
        let mut later = self.nodes_to_start();
        later.retain(|node| !order.first_voters.contains(node));
        let waits_for_leader = !order.to_refetch.is_empty()
            || (copies_log && !later.is_empty())
            || later.iter().any(|node| self.present_voters().contains(node));
        if !waits_for_leader {
            return self.push(Action::Start { nodes: self.nodes_to_start() }, condition);
        }

        let command = AdminCommand::DescribeQuorum.command(&admin_endpoints(image));
        self.push(Action::Start { nodes: order.first_voters.clone() }, condition.clone());
        self.push(Action::WaitForLeader { offset, command }, condition.clone());
        self.push_drop_log_steps(&order.to_refetch, condition.as_ref());
        self.push(Action::Start { nodes: later }, condition);
    }

    /// The brokers in `image` that are not voters, and whose files were not passed.
    pub(super) fn absent_brokers(&self, image: &Image) -> Vec<NodeId> {
        let mut ids: Vec<NodeId> = image.cluster().brokers().keys().copied().map(NodeId).collect();
        ids.retain(|id| !self.voters.ids.contains(id));
        ids.retain(|&id| self.cluster.nodes.iter().all(|node| node.id() != Some(id)));
        ids
    }
}
