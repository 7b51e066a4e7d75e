//! Plans for a quorum with *absent* voters, whose files were not passed. They may be healthy, so
//! the plan must not assume that they are lost.

use super::Planner;
use crate::base::ids::{NodeId, Offset};
use crate::base::problem::{BrokerReturn, Code, Downtime, Fix, FixAction, Precaution};
use crate::base::text::join_all_with_noun;
use crate::diagnosis::needs_absent_votes;
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::kafka::admin_commands::AdminCommand;
use crate::model::nodes::admin_endpoints;
use crate::plan::{Action, Condition, RecoverArgument, Step};
use crate::predict::{
    AbsentVoters, Loss, QuorumElection, StartupPrediction, UnknownReason, Verdict,
    truncated_ranges, verdict,
};
use itertools::Itertools as _;
use std::sync::Arc;

impl Planner<'_> {
    /// Whether the repair has to rely on the absent voters. It does if the intact voters that were
    /// passed cannot elect a leader with all records, but could form a majority with the absent
    /// ones.
    pub(super) fn depends_on_absent_voters(&self, election: &QuorumElection<'_>) -> bool {
        let intact = self.intact_voters(election).len();
        let majority = self.voters.majority();
        let can_others_elect =
            self.voters.ids.is_empty() || intact + self.cluster.absent_voters().len() >= majority;
        if !self.cluster.may_have_absent_voters() || !can_others_elect || self.has_rival_logs() {
            return false;
        }
        let Some(newest) = election.newest_usable_node() else { return true };

        let mut loss = Loss::default();
        let end = election.startups[newest].applied_end_offset();
        loss.add_lost_records(self.cluster, &election.state_after_start(newest), end);
        intact < majority || !loss.is_empty()
    }

    /// Plans to repair the given nodes and let them rejoin the quorum. A node may discard its log
    /// only once the leader has the same records, because it could have the only copy of some.
    pub(super) fn plan_with_absent_voters(&mut self, election: &QuorumElection<'_>) {
        let to_refetch = self.nodes_needing_refetch(election);
        let dependent = self.present_nodes_where(|node| {
            to_refetch.contains(&node) || self.needs_leader(election, node)
        });
        let mut nodes = [dependent.clone(), self.simulation.touched_nodes()].concat();
        nodes.sort_unstable();
        nodes.dedup();

        // The absent controllers cannot restore messages that a broker has lost.
        if nodes.is_empty() || !self.diagnosis.outcome.brokers_that_erase_messages().is_empty() {
            return self.plan_start_without_repair();
        }
        self.plan.loss.messages = self.diagnosis.outcome.loss.messages.clone();
        self.plan.loss.tails = self.diagnosis.outcome.loss.tails.clone();

        self.push(Action::Stop { nodes: self.current_copies(&nodes) }, None);
        self.push_backup(&nodes);
        let mut condition = None;
        if dependent.is_empty() {
            // An absent voter may be the leader, and have the records that these nodes lack.
            self.verdict = Some(verdict(&self.predict_start(election, AbsentVoters::MayLead)));
        } else {
            self.push_audit_of_absent_voters();
            condition = Some(self.leader_has_all_records());
        }
        self.push_edits(&to_refetch, condition.as_ref());
        self.push_drop_log_steps(&to_refetch, condition.as_ref());
        self.push(Action::Start { nodes: self.current_copies(&nodes) }, condition);
        self.nodes_covered_by_steps = nodes;
    }

    /// Whether a node must wait until the others have elected a leader, because it lacks records or
    /// has forgotten its vote even after the edits.
    fn needs_leader(&self, election: &QuorumElection<'_>, index: NodeIndex) -> bool {
        let original = &self.cluster.nodes[index];
        let repaired = &election.cluster.nodes[index];
        let is_empty_voter = self.voters.contains(original)
            && !repaired.has_records()
            && self.cluster.best_node().has_records();
        let defect = repaired.log.find_record_loss_defect();
        let lacks_end = defect.is_some_and(|defect| defect.code == Code::MissingLogEnd);

        let mut loss = Loss::default();
        let (_, end) = election.startups[index].recovered_log_end;
        loss.add_lost_records(&Cluster::new(vec![Arc::clone(original)]), repaired.state(), end);

        is_empty_voter || lacks_end || !loss.is_empty() || self.loses_quorum_state(index)
    }

    fn leader_has_all_records(&self) -> Condition {
        let nodes = self.cluster.nodes.iter().zip(&self.diagnosis.outcome.nodes);
        match nodes.filter_map(|(node, start)| last_known_offset(node, &start.metadata)).max() {
            Some(offset) => Condition::LeaderHasOffset { offset },
            None => Condition::HasLeader,
        }
    }

    pub(super) fn push_audit_of_absent_voters(&mut self) {
        self.push(Action::AuditWithVoters { voters: self.cluster.absent_voters() }, None);
    }

    pub(super) fn is_waiting_for_absent_voters(&self) -> bool {
        self.verdict == Some(Verdict::Unknown(UnknownReason::AbsentVoters))
    }

    /// The role of the absent voters if the nodes are started without a repair: either their votes
    /// are needed, or they follow the leader that the given voters elect.
    pub(super) fn part_of_absent_voters(&self) -> AbsentVoters {
        if self.needs_absent_votes() { AbsentVoters::AreAffected } else { AbsentVoters::Follow }
    }

    pub(super) fn needs_absent_votes(&self) -> bool {
        needs_absent_votes(self.cluster, &self.diagnosis.causes)
    }

    /// Adds the steps that restore a majority, in case the absent voters are lost for good.
    // Checked with Kafka 4.4.0: new nodes with the IDs of the lost voters and a copy of the log
    // elect a leader.
    pub(super) fn replace_lost_voters(&mut self) {
        if !self.needs_absent_votes() || self.is_start_forbidden() {
            return;
        }

        if self.plan.has_only_advice_steps() {
            self.push_audit_of_absent_voters();
        }
        if !self.cluster.best_node().has_records() {
            return;
        }

        // Back up the log first, because it may be the only copy that is left.
        if !self.plan.steps.iter().any(|step| matches!(step.action, Action::Backup { .. })) {
            self.push_backup(&[self.cluster.best_node_index]);
        }

        let absent = self.cluster.absent_voters();
        let if_lost = Some(Condition::VotersLost { voters: absent.clone() });
        if absent.iter().any(|&voter| self.was_broker(voter)) {
            return self.push_recovery_without(&absent, if_lost);
        }

        let missing = self.voters.majority().saturating_sub(self.present_voters().len());
        let (replaced, others) = absent.split_at(missing.min(absent.len()));
        if replaced.is_empty() {
            return;
        }

        let stopped_brokers = self.protect_absent_brokers(if_lost.as_ref());
        for &voter in replaced {
            let directory_id = self.voters.directory_ids.get(&voter).copied();
            let action =
                Action::ReplaceVoter { voter, directory_id, source: self.cluster.best_node_index };
            self.push(action, if_lost.clone());
        }
        self.push_steps_after_replacement(others, stopped_brokers, if_lost);
    }

    /// The log that a stand-in gets may be older than the brokers' copies. Its ISRs can then
    /// include replicas that have since fallen behind. Returns the brokers that it stops.
    // Checked with Kafka 3.9.2 and 4.4.0: such a replica was elected, and the others truncated.
    fn protect_absent_brokers(&mut self, if_lost: Option<&Condition>) -> Vec<NodeId> {
        let brokers = self.absent_brokers(self.cluster.best_node().state().image());
        if brokers.is_empty() {
            return brokers;
        }

        let audit = Action::AuditWithBrokers { brokers: brokers.clone() };
        if self.plan.steps.iter().all(|step| step.action != audit) {
            self.push(audit, None);
        }

        // Brokers accept writes without a quorum, so the backup has to follow the stop.
        let names = join_all_with_noun("broker", &brokers);
        let (are, their) = if brokers.len() == 1 { ("is", "its") } else { ("are", "their") };
        let stop = format!(
            "make sure that {names} {are} stopped until there is a leader again, unless you can \
             pass {their} log directories"
        );
        let backup = format!(
            "back up the log directories of {names}. Outdated metadata can make Kafka truncate \
             {their} replicas"
        );
        let everything = Precaution::Backup { brokers: brokers.clone(), partitions: Vec::new() };
        for fix in [
            Fix::stop(Downtime::OutOfService, brokers.clone(), stop),
            Fix::precaution(everything, backup),
        ] {
            self.plan.steps.push(Step { only_if: if_lost.cloned(), ..Step::advice(fix) });
        }
        brokers
    }

    /// Whether a node is registered as a broker, or still has replicas.
    fn was_broker(&self, id: NodeId) -> bool {
        let image = self.cluster.best_node().state().image();
        let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
        image.cluster().brokers().contains_key(&id.0)
            || partitions.any(|it| image.partition_view(it).replicas.contains(&id.0))
    }

    /// A new node with the ID of a lost broker has empty replicas, which can be elected. So these
    /// voters get no stand-in.
    // Checked with Kafka 3.9.2 and 4.4.0: the survivor then truncated all of its messages.
    fn push_recovery_without(&mut self, lost: &[NodeId], only_if: Option<Condition>) {
        // Brokers accept writes without a quorum, so an earlier backup could miss some.
        let nodes = self.cluster.node_ids(&self.present_nodes);
        let stop = Fix::stop(Downtime::OutOfService, nodes, "stop all nodes");
        self.plan.steps.push(Step { only_if: only_if.clone(), ..Step::advice(stop) });

        let mut paths = Vec::new();
        for &index in &self.present_nodes {
            let node = &self.cluster.nodes[index];
            if node.partition_dirs().next().is_some() {
                let disks = node.log_dirs.iter().filter(|disk| disk.exists);
                paths.extend(disks.map(|disk| disk.path.to_path_buf()));
            }
        }
        self.push(Action::Backup { paths }, only_if.clone());

        let options = lost.iter().map(|id| RecoverArgument::LostNode(id.0)).join(" ");
        let recover = format!(
            "back up the log directories of every surviving broker, and run \
             `kraftlens recover {options}` on the log directories of all surviving nodes"
        );
        let advice = Step::advice(FixAction::Recover(recover).into());
        self.plan.steps.push(Step { only_if, ..advice });
    }

    /// Once there is a leader, starts the `stopped_brokers` again, and advises replacing the
    /// `others`, the remaining lost voters. A bare majority would not survive another failure.
    fn push_steps_after_replacement(
        &mut self,
        others: &[NodeId],
        stopped_brokers: Vec<NodeId>,
        only_if: Option<Condition>,
    ) {
        let best = self.cluster.best_node();
        let command = AdminCommand::DescribeQuorum.command(&admin_endpoints(best.state().image()));
        let offset = best.log_end().1.plus(-1);
        self.push(Action::WaitForLeader { offset, command }, only_if.clone());
        if !stopped_brokers.is_empty() {
            let start = Fix::bring_back(stopped_brokers, BrokerReturn::WithExistingData);
            self.plan.steps.push(Step { only_if: only_if.clone(), ..Step::advice(start) });
        }
        if others.is_empty() {
            return;
        }

        let voters = join_all_with_noun("voter", others);
        let instruction = if self.voters.directory_ids.is_empty() {
            format!("replace {voters} with a newly formatted node of the same node.id and address")
        } else {
            format!(
                "take {voters} out of the quorum and add new controllers, with the \
                 remove-controller and add-controller commands of kafka-metadata-quorum.sh"
            )
        };
        self.plan.steps.push(Step { only_if, ..Step::advice(Fix::new(instruction)) });
    }
}

/// The last offset that a node has, or is known to have had.
fn last_known_offset(node: &Node, startup: &StartupPrediction) -> Option<Offset> {
    let mut last = node.log_end().1.plus(-1);
    for defect in node.defects().stored() {
        if (defect.code == Code::MissingLogEnd || defect.startup_effect.is_some())
            && let Some((_, lost)) = defect.lost_offsets()
        {
            last = last.max(lost);
        }
    }
    for (_, truncated) in truncated_ranges(&startup.events) {
        last = last.max(truncated);
    }
    (last >= Offset(0)).then_some(last)
}
