//! Builds a plan in fixed phases: stop, back up, repair files and identities, start the voters that
//! may lead, wait, start the rest, run admin commands.

use super::node_repair::{fall_back_to_snapshot, simulate_node_repair};
use super::{Action, Condition, FileEdit, Plan, Safety, Simulation, Step};
use crate::base::ids::{NodeId, Offset};
use crate::base::problem::{Code, Fix, Severity};
use crate::base::sort::sort_by_key;
use crate::base::text::sentence_to_clause;
use crate::diagnosis::rule_runner::means_no_quorum_leader;
use crate::diagnosis::{Cause, Diagnosis, Scope, Situation};
use crate::evidence::{Cluster, ForkKind, Node, NodeIndex, Voters};
use crate::image::State;
use crate::kafka::admin_commands::AdminCommand;

use crate::model::nodes::admin_endpoints;
use crate::predict::{
    Loss, Outcome, QuorumElection, ReplicaFate, Scenario, StartupPrediction, truncated_ranges,
};
use std::sync::Arc;

/// Finds the steps that resolve a diagnosis. A cluster whose files are sound simulates nothing.
pub fn plan(cluster: &Cluster, diagnosis: &Diagnosis) -> Plan {
    let mut planner = Planner {
        cluster,
        diagnosis,
        voters: cluster.voters(),
        present_nodes: cluster.one_copy_per_node(),
        simulation: Simulation::new(cluster),
        nodes_covered_by_steps: Vec::new(),
        plan: Plan::default(),
    };
    if cluster.partly_applied_recovery().is_some() {
        planner.plan.safety = Safety::DoNotStart;
        planner.push(Action::Stop { nodes: planner.present_nodes.clone() }, None);
        return planner.plan;
    }
    let needs_repair = diagnosis.actionable_causes().any(|cause| match cause.scope {
        Scope::Quorum | Scope::Files => true,
        Scope::Node if cause.problem.code == Code::REPLACED_VOTER_DIRECTORY => {
            cause.nodes.iter().any(|&node| !cluster.nodes[node].has_records())
        }
        Scope::Node => matches!(
            cause.problem.code,
            Code::MissingLogEnd | Code::NoMetaProperties | Code::BadSideFile
        ),
        Scope::State => false,
    });
    // Where disks are in the wrong machines, every id that the plan would use is in doubt.
    if needs_repair && !planner.present_nodes.is_empty() && !planner.has_swapped_disks() {
        planner.plan_repair();
    } else {
        planner.plan_start_without_repair();
    }
    planner.replace_lost_voters();
    planner.end_plan_before_masked_copy();
    planner.add_fixes();
    planner.plan
}

struct Planner<'a> {
    cluster: &'a Cluster,
    diagnosis: &'a Diagnosis,
    voters: Voters,
    /// The nodes that a start would run.
    present_nodes: Vec<NodeIndex>,
    simulation: Simulation,
    /// The nodes whose metadata files the steps take care of.
    nodes_covered_by_steps: Vec<NodeIndex>,
    plan: Plan,
}

/// How the nodes come up after the edits.
struct RestartOrder {
    /// The nodes that have to be down before the first edit.
    to_stop: Vec<NodeIndex>,
    /// The voters to start first. Any leader that they elect has all that can be kept.
    voters_to_start_first: Vec<NodeIndex>,
    /// The nodes that drop their log once there is a leader, and fetch it again.
    to_refetch: Vec<NodeIndex>,
}

impl Planner<'_> {
    fn push(&mut self, action: Action, only_if: impl Into<Option<Condition>>) {
        let is_empty = match &action {
            Action::Stop { nodes } | Action::Start { nodes } => nodes.is_empty(),
            Action::Backup { paths } => paths.is_empty(),
            Action::AuditWithBrokers { brokers } => brokers.is_empty(),
            _ => false,
        };
        self.plan.steps.extend((!is_empty).then(|| Step { action, only_if: only_if.into() }));
    }

    /// Adds the simulated edits, except those on nodes that drop their log anyway.
    fn push_edits(&mut self, except: &[NodeIndex], only_if: Option<&Condition>) {
        for (node, edit) in
            self.simulation.edits().to_vec().into_iter().filter(|(node, _)| !except.contains(node))
        {
            self.push(Action::Edit { node, edit }, only_if.cloned());
        }
    }

    /// Ends the plan before it copies masked metadata. Half a repair may be unsafe, so its earlier
    /// edits go too.
    fn end_plan_before_masked_copy(&mut self) {
        let nodes = &self.cluster.nodes;
        let source = |step: &Step| match &step.action {
            Action::ReplaceVoter { source, .. } => Some(*source),
            Action::Edit { edit: FileEdit::CopyLog { from, .. }, .. } => {
                nodes.iter().position(|node| node.metadata_dir().as_ref() == Some(from))
            }
            _ => None,
        };
        let masked = |step: &Step| {
            Some((source(step).filter(|&node| nodes[node].log.is_masked())?, step.only_if.clone()))
        };
        let Some((node, only_if)) = self.plan.steps.iter().find_map(masked) else { return };
        let steps = &mut self.plan.steps;
        let first_edit = steps
            .iter()
            .position(|step| source(step).is_some() || matches!(step.action, Action::Edit { .. }));
        steps.truncate(first_edit.unwrap_or_default());
        self.push(Action::UseOriginal { node }, only_if);
    }

    /// Makes the rest of the plan depend on the voters that are not here.
    fn require_audit_of_absent_voters(&mut self) {
        self.plan.safety = Safety::DependsOnAbsentVoters;
        self.push(Action::AuditWithVoters { voters: self.cluster.absent_voters() }, None);
    }

    fn present_nodes_where(&self, predicate: impl Fn(NodeIndex) -> bool) -> Vec<NodeIndex> {
        self.present_nodes.iter().copied().filter(|&node| predicate(node)).collect()
    }

    fn nodes_with_problem(&self, code: Code) -> Vec<NodeIndex> {
        let causes = self.diagnosis.actionable_causes().filter(|cause| cause.problem.code == code);
        causes.flat_map(|cause| cause.nodes.iter().copied()).collect()
    }

    /// The current nodes that have a voter's node id, whatever their disk.
    fn present_voters(&self) -> Vec<NodeIndex> {
        self.present_nodes_where(|node| {
            self.cluster.nodes[node].id().is_some_and(|id| self.voters.ids.contains(&id))
        })
    }

    /// The current nodes, without controllers that were removed from the voters.
    fn nodes_to_start(&self) -> Vec<NodeIndex> {
        let removed = self
            .diagnosis
            .causes
            .iter()
            .filter(|cause| cause.problem.code == Code::REMOVED_CONTROLLER);
        let removed: Vec<NodeIndex> =
            removed.flat_map(|cause| cause.nodes.iter().copied()).collect();
        self.present_nodes_where(|node| {
            !removed.contains(&node) && !self.cluster.nodes[node].uses_zookeeper()
        })
    }

    fn has_swapped_disks(&self) -> bool {
        self.present_nodes.iter().map(|&node| &self.cluster.nodes[node]).any(|node| {
            let mut voters = self.voters.directory_ids.iter();
            voters.any(|(id, directory)| {
                node.directory_id() == Some(*directory) && node.id() != Some(*id)
            })
        })
    }

    /// Whether voters that are not here may have records that no node here has.
    fn may_have_absent_voters(&self) -> bool {
        self.voters.ids.is_empty() || !self.cluster.absent_voters().is_empty()
    }

    /// The brokers of `state` that are no voters, and of which no disk is here.
    fn absent_brokers(&self, state: &State) -> Vec<NodeId> {
        let brokers = state.image().cluster().brokers().keys();
        let is_in_input = |id| self.cluster.nodes.iter().any(|node| node.id() == Some(id));
        brokers
            .map(|id| NodeId(*id))
            .filter(|id| !self.voters.ids.contains(id) && !is_in_input(*id))
            .collect()
    }

    /// The metadata needs no repair, but a start may still cost partitions.
    fn plan_start_without_repair(&mut self) {
        if self.forbid_start_if_lossy(&self.diagnosis.outcome)
            || self.diagnosis.worst_severity().is_some()
        {
            return;
        }
        let is_stopped = matches!(self.diagnosis.situation, Situation::Stopped { .. });
        if is_stopped
            && self.present_nodes.len() > 1
            && self.present_voters().len() >= self.voters.majority()
        {
            self.push(Action::Start { nodes: self.nodes_to_start() }, None);
        }
    }

    fn plan_repair(&mut self) {
        for node in self.present_nodes.clone() {
            self.simulation =
                simulate_node_repair(self.simulation.clone(), node, &self.diagnosis.causes);
        }
        for node in self.nodes_with_problem(Code::TwoMetadataLogs) {
            self.simulate_edit(node, self.drop_log_edit(node));
        }
        for node in self.present_nodes.clone() {
            self.fix_meta_properties(node, false);
        }
        let repaired = self.simulation.cluster();
        let election = QuorumElection::new(&repaired);
        let to_refetch = self.nodes_needing_refetch(&election);
        let mut intact = election.voting_nodes();
        intact.retain(|node| !to_refetch.contains(node) && repaired.nodes[*node].has_records());
        let can_others_elect =
            intact.len() + self.cluster.absent_voters().len() >= self.voters.majority();
        let has_fork = self
            .cluster
            .forks
            .iter()
            .any(|fork| matches!(fork.kind, ForkKind::SplitBrain | ForkKind::Reformatted))
            && self.cluster.damaged_headers.is_empty();
        if self.may_have_absent_voters()
            && (can_others_elect || self.voters.ids.is_empty())
            && !has_fork
        {
            let is_complete = election
                .newest_usable_node()
                .is_some_and(|node| self.predict_metadata_loss(&election, node).is_empty());
            if intact.len() < self.voters.majority() || !is_complete {
                return self.plan_with_absent_voters(&election, &to_refetch);
            }
        }
        if election.newest_usable_node().is_none()
            && let Some(next) = fall_back_to_snapshot(&self.simulation, repaired.best_node_index)
        {
            self.simulation = next;
        }
        let repaired = self.simulation.cluster();
        let election = QuorumElection::new(&repaired);
        match election.newest_usable_node() {
            Some(source) => {
                let mut restart = self.prepare_restart(&election, source, has_fork);
                self.remove_stale_quorum_state(&mut restart);
                self.plan_restart(&restart);
            }
            None => self.plan_without_usable_log(&election),
        }
    }

    fn simulate_edit(&mut self, node: NodeIndex, edit: FileEdit) {
        if let Some(next) = self.simulation.with_edit(node, edit) {
            self.simulation = next;
        }
    }

    /// Gives a disk that holds nothing of value the identity that the cluster expects. With
    /// `must_act_as_voter`, any disk of a voter gets that voter's directory id.
    fn fix_meta_properties(&mut self, index: NodeIndex, must_act_as_voter: bool) {
        let node = self.simulation.node(index);
        let (Some(dir), Some(id), Some(cluster_id)) =
            (node.log_dirs.first(), node.id(), self.cluster.id())
        else {
            return;
        };
        let is_reformatted = self.nodes_with_problem(Code::ReformattedVoter).contains(&index);
        let is_blank = (!node.has_records() || is_reformatted)
            && node.log_dirs.len() == 1
            && dir.partitions.is_empty()
            && !self
                .diagnosis
                .actionable_causes()
                .any(|cause| is_replica_loss(cause) && cause.nodes.contains(&index));
        let voter = self.voters.directory_ids.get(&id).copied();
        let directory = voter
            .filter(|_| must_act_as_voter || node.meta_properties().is_none())
            .or(node.directory_id());
        let is_right = node.cluster_id() == Some(cluster_id) && directory == node.directory_id();
        let may_change = is_blank && self.cluster.best_node().has_records()
            || must_act_as_voter && node.cluster_id() == Some(cluster_id);
        if is_right || !may_change || node.uses_zookeeper() {
            return;
        }
        let mut lines = vec![
            "version=1".to_owned(),
            format!("cluster.id={cluster_id}"),
            format!("node.id={id}"),
        ];
        lines.extend(directory.map(|directory| format!("directory.id={directory}")));
        self.simulate_edit(
            index,
            FileEdit::WriteMetaProperties { path: dir.path.join("meta.properties"), lines },
        );
    }

    /// The current nodes that must not start with the log that they have.
    fn nodes_needing_refetch(&self, election: &QuorumElection<'_>) -> Vec<NodeIndex> {
        let cluster = election.cluster;
        let source = election.newest_usable_node();
        let standalone = self.nodes_with_problem(Code::StandaloneVoter);
        let has_diverged = |node: NodeIndex| {
            let side = cluster.lineage_of(node).nodes[0];
            let is_tail = cluster.forks.iter().any(|fork| {
                fork.kind == ForkKind::UncommittedTail && fork.newest_per_side[1] == side
            });
            !cluster.agrees_with_best(node) && !is_tail
        };
        self.present_nodes_where(|node| {
            !election.has_usable_log(node)
                || has_diverged(node)
                || standalone.contains(&node)
                || source.is_some_and(|source| election.fails_to_fetch_from(node, source))
        })
    }

    /// The plan if the voters that are not here can have a leader without the damaged nodes. That
    /// they have one is not enough: it may lack records that only these nodes have.
    fn plan_with_absent_voters(&mut self, election: &QuorumElection<'_>, to_refetch: &[NodeIndex]) {
        let affected = self.present_nodes_where(|node| {
            let own = &self.cluster.nodes[node];
            let end = election.startups[node].recovered_log_end.1;
            let repaired = &election.cluster.nodes[node];
            let is_empty_voter = self.voters.contains(own)
                && !repaired.has_records()
                && self.cluster.best_node().has_records();
            let mut loss = Loss::default();
            loss.add_lost_records(&Cluster::new(vec![Arc::clone(own)]), repaired.state(), end);
            let has_lost = repaired
                .log
                .find_record_loss_defect()
                .is_some_and(|missing| missing.code == Code::MissingLogEnd)
                || !loss.is_empty();
            to_refetch.contains(&node)
                || is_empty_voter
                || has_lost
                || self.loses_quorum_state(node)
        });
        let edited = self.edited_nodes();
        let all: Vec<NodeIndex> = self
            .cluster
            .node_indexes()
            .filter(|node| affected.contains(node) || edited.contains(node))
            .collect();
        if all.is_empty() {
            return self.plan_start_without_repair();
        }
        self.push(Action::Stop { nodes: self.current_copies(&all) }, None);
        self.push_backup(&all);
        let mut condition = None;
        if !affected.is_empty() {
            self.require_audit_of_absent_voters();
            let known = self
                .cluster
                .nodes
                .iter()
                .zip(self.diagnosis.outcome.nodes.iter().map(|start| &start.metadata))
                .filter_map(last_known_offset)
                .max();
            condition = Some(
                known.map_or(Condition::HasLeader, |offset| Condition::LeaderHasOffset { offset }),
            );
        }
        self.push_edits(to_refetch, condition.as_ref());
        self.push_drop_log_steps(to_refetch, condition.clone());
        self.push(Action::Start { nodes: self.current_copies(&all) }, condition);
        self.nodes_covered_by_steps = all;
    }

    /// Whether an edit removes a voter's quorum-state. It could then vote twice in one epoch.
    fn loses_quorum_state(&self, node: NodeIndex) -> bool {
        let removes_it = |edit: &FileEdit| {
            edit.moved_away_paths().iter().any(|path| path.ends_with("quorum-state"))
        };
        let is_voter = self.voters.ids.len() != 1
            && (self.voters.ids.is_empty() || self.present_voters().contains(&node));
        is_voter
            && self.simulation.edits().iter().any(|(own, edit)| *own == node && removes_it(edit))
    }

    fn edited_nodes(&self) -> Vec<NodeIndex> {
        self.cluster
            .node_indexes()
            .filter(|node| self.simulation.edits().iter().any(|(own, _)| own == node))
            .collect()
    }

    fn current_copies(&self, nodes: &[NodeIndex]) -> Vec<NodeIndex> {
        let id = |node: NodeIndex| self.cluster.nodes[node].id();
        self.present_nodes_where(|node| nodes.iter().any(|&other| id(other) == id(node)))
    }

    fn push_backup(&mut self, nodes: &[NodeIndex]) {
        let dirs = nodes.iter().filter_map(|&node| self.cluster.nodes[node].log.dir());
        self.push(Action::Backup { paths: dirs.map(Into::into).collect() }, None);
    }

    /// Adds the steps after which these nodes fetch the whole log from the leader.
    fn push_drop_log_steps(&mut self, nodes: &[NodeIndex], condition: Option<Condition>) {
        for &node in nodes {
            self.push(Action::Edit { node, edit: self.drop_log_edit(node) }, condition.clone());
        }
    }

    fn drop_log_edit(&self, node: NodeIndex) -> FileEdit {
        FileEdit::MoveAway { paths: self.cluster.nodes[node].metadata_dir().into_iter().collect() }
    }

    /// Makes sure that a majority of the voters can elect a leader with the log of `source`.
    fn prepare_restart(
        &mut self,
        election: &QuorumElection<'_>,
        source: NodeIndex,
        has_fork: bool,
    ) -> RestartOrder {
        let mut to_refetch = self.nodes_needing_refetch(election);
        let mut intact = election.voting_nodes();
        intact.retain(|node| {
            !to_refetch.contains(node) && election.cluster.nodes[*node].has_records()
        });
        let is_complete = |node: &NodeIndex| election.first_missing_change(*node, source).is_none();
        let majority = self.voters.majority();
        // A voter that has forgotten its vote joins later, if the others can do without it.
        let with_vote_state: Vec<NodeIndex> =
            intact.iter().copied().filter(|&node| !self.loses_quorum_state(node)).collect();
        if with_vote_state.len() >= majority && with_vote_state.iter().any(is_complete) {
            intact = with_vote_state;
        }
        if intact.len() >= majority && intact.iter().any(is_complete) {
            let mut first = intact;
            if !election.possible_leaders(&first).iter().all(is_complete) {
                // A bare majority cannot elect a leader without the vote of its newest log.
                sort_by_key(&mut first, |&node| {
                    std::cmp::Reverse(election.startups[node].recovered_log_end)
                });
                first.truncate(majority);
                first.sort_unstable();
            }
            let edited = self.edited_nodes();
            let must_stop_all = self.diagnosis.has_code(Code::VoterListsDiffer)
                || first.iter().any(|&node| self.loses_quorum_state(node));
            let is_stopped = |node: &NodeIndex| {
                has_fork
                    || to_refetch.contains(node)
                    || edited.contains(node)
                    || self.present_voters().contains(node)
                        && (must_stop_all || !first.contains(node))
            };
            let stopped: Vec<NodeIndex> = self.cluster.node_indexes().filter(is_stopped).collect();
            return RestartOrder {
                to_stop: self.current_copies(&stopped),
                voters_to_start_first: first,
                to_refetch,
            };
        }
        // Checked with Kafka 4.4.0: voters on new disks with a copy of a broker's log elect a
        // leader, and lose nothing.
        let first = self.present_voters();
        for &node in &first {
            self.fix_meta_properties(node, true);
            let dirs = election.cluster.nodes[source]
                .metadata_dir()
                .zip(election.cluster.nodes[node].metadata_dir());
            if let Some((from, to)) =
                dirs.filter(|_| to_refetch.contains(&node) || !is_complete(&node))
            {
                self.simulate_edit(node, FileEdit::CopyLog { from, to });
            }
        }
        to_refetch.retain(|node| !first.contains(node));
        RestartOrder {
            to_stop: self.present_nodes.clone(),
            voters_to_start_first: first,
            to_refetch,
        }
    }

    /// A voter without its quorum-state must not hear from the others that it is their leader.
    // Checked with Kafka 4.4.0: it stops, with "leader ... is inconsistent with current leader".
    fn remove_stale_quorum_state(&mut self, restart: &mut RestartOrder) {
        let leader_of = |node: NodeIndex| {
            Some(self.simulation.node(node).log.side_files().quorum_state.as_ref()?.leader_id)
        };
        let first = restart.voters_to_start_first.iter().copied();
        let leader_unknown_ids = first.clone().filter(|&node| leader_of(node).is_none());
        let leader_unknown_ids: Vec<_> =
            leader_unknown_ids.filter_map(|node| self.cluster.nodes[node].id()).collect();
        let followers: Vec<NodeIndex> = first
            .filter(|&node| leader_of(node).is_some_and(|id| leader_unknown_ids.contains(&id)))
            .collect();
        for node in followers {
            let paths = self
                .simulation
                .node(node)
                .metadata_dir()
                .map(|dir| dir.join("quorum-state"))
                .into_iter()
                .collect();
            self.simulate_edit(node, FileEdit::MoveAway { paths });
            restart.to_stop =
                self.current_copies(&[restart.to_stop.clone(), self.present_voters()].concat());
        }
    }

    /// Checks the restart for the worst leader that could win, and adds its steps.
    fn plan_restart(&mut self, restart: &RestartOrder) {
        let edited = self.simulation.cluster();
        let election = QuorumElection::new(&edited);
        let scenario = Scenario {
            before_edits: Some(self.cluster),
            first_voters: Some(&restart.voters_to_start_first),
        };
        let outcome = Outcome::new(&election, &scenario);
        let leaders = &outcome.quorum.possible_leaders;
        // With too few voters here, the others have to join.
        let leader = leaders
            .last()
            .copied()
            .or_else(|| election.newest_usable_node().filter(|_| self.may_have_absent_voters()));
        let Some(leader) = leader else { return self.plan_without_usable_log(&election) };
        let surviving = &outcome.surviving_state;
        let mut remaining_nodes = self.nodes_to_start();
        remaining_nodes.retain(|node| !restart.voters_to_start_first.contains(node));
        let is_refused = self.forbid_start_if_lossy(&outcome);
        let has_work = !self.simulation.edits().is_empty()
            || !restart.to_stop.is_empty()
            || self.diagnosis.actionable_causes().any(|cause| cause.problem.lost.is_some());
        if !is_refused && !has_work {
            return;
        }
        if !is_refused {
            self.push(Action::Stop { nodes: restart.to_stop.clone() }, None);
            let stops_all = restart.to_stop.len() == self.present_nodes.len();
            let saves_all = stops_all || self.diagnosis.has_code(Code::RecordsAtRisk);
            let needs_backup = |node: &NodeIndex| {
                saves_all
                    || self.diagnosis.actionable_causes().any(|cause| cause.nodes.contains(node))
            };
            self.push_backup(&self.cluster.node_indexes().filter(needs_backup).collect::<Vec<_>>());
            if self.may_have_absent_voters()
                && (stops_all || self.diagnosis.has_code(Code::EmptyVoter))
            {
                self.require_audit_of_absent_voters();
            }
        }
        let is_copy = |(_, edit): &(NodeIndex, FileEdit)| matches!(edit, FileEdit::CopyLog { .. });
        let copies_log = self.simulation.edits().iter().any(is_copy);
        if copies_log {
            self.push(Action::AuditWithBrokers { brokers: self.absent_brokers(surviving) }, None);
        }
        let absent = Condition::VotersLost { voters: self.cluster.absent_voters() };
        let condition = match self.plan.safety {
            Safety::DoNotStart => Some(Condition::LossAccepted),
            Safety::DependsOnAbsentVoters => Some(absent),
            Safety::Safe => None,
        };
        self.push_edits(&restart.to_refetch, condition.as_ref());
        // A broker that reaches a controller with the wrong log truncates its own, so the
        // controllers go first.
        let waits_for_leader = !restart.to_refetch.is_empty()
            || !remaining_nodes.is_empty() && copies_log
            || remaining_nodes.iter().any(|node| self.present_voters().contains(node));
        let nodes = if waits_for_leader {
            restart.voters_to_start_first.clone()
        } else {
            self.nodes_to_start()
        };
        self.push(Action::Start { nodes }, condition.clone());
        if waits_for_leader {
            let offset = election.startups[leader].recovered_log_end.1.plus(-1);
            let command = AdminCommand::DescribeQuorum.command(&admin_endpoints(surviving.image()));
            self.push(Action::WaitForLeader { offset, command }, condition.clone());
            self.push_drop_log_steps(&restart.to_refetch, condition.clone());
            self.push(Action::Start { nodes: remaining_nodes }, condition);
        }
        self.nodes_covered_by_steps = self.present_nodes.clone();
    }

    /// The plan if no node has a log to go on from.
    fn plan_without_usable_log(&mut self, election: &QuorumElection<'_>) {
        let outcome = Outcome::new(
            election,
            &Scenario { before_edits: Some(self.cluster), first_voters: None },
        );
        let is_lost = |node: NodeIndex| {
            !election.has_usable_log(node)
                || self.cluster.nodes[node].log.find_record_loss_defect().is_some()
        };
        if !self.forbid_start_if_lossy(&outcome) && self.present_nodes.iter().copied().any(is_lost)
        {
            self.plan_do_not_start(self.present_nodes.clone(), true);
        } else if self.plan.safety == Safety::Safe {
            let nodes = self.edited_nodes();
            self.push(Action::Stop { nodes: nodes.clone() }, None);
            self.push_edits(&[], None);
            self.push(Action::Start { nodes: nodes.clone() }, None);
            self.nodes_covered_by_steps = nodes;
        }
    }

    /// What the metadata loses if `leader` is elected.
    fn predict_metadata_loss(&self, election: &QuorumElection<'_>, leader: NodeIndex) -> Loss {
        let end = election.startups[leader].applied_end_offset();
        let mut loss = Loss::default();
        loss.add_lost_records(self.cluster, &election.state_after_start(leader), end);
        loss
    }

    /// Turns the plan into "do not start" if its loss is one that nobody asked for.
    fn forbid_start_if_lossy(&mut self, outcome: &Outcome) -> bool {
        self.plan.loss = outcome.loss.clone();
        let surviving = &outcome.surviving_state;
        let brokers = self.diagnosis.audited_state.image().cluster().brokers();
        // A broker that was down may have missed the deletion of a topic, in records that are gone
        // by now.
        let was_up = |node: NodeIndex| {
            self.cluster.nodes[node]
                .id()
                .and_then(|id| brokers.get(&id.0))
                .is_none_or(|b| !b.fenced)
        };
        let is_certain =
            !self.may_have_absent_voters() || surviving.image().provenance().offset < Offset(0);
        let strays = self
            .plan
            .loss
            .replicas
            .iter()
            .filter(|replica| replica.fate == ReplicaFate::RenamedToStray);
        let has_strays = is_certain && strays.clone().any(|replica| was_up(replica.node));
        let brokers_missing_data = self.present_nodes_where(|node| {
            outcome
                .incomplete_replicas()
                .any(|(_, replica)| replica.node == node && replica.makes_start_unsafe())
        });
        if !self.plan.loss.offsets.is_empty()
            || !outcome.data_ahead.is_empty()
            || has_strays && !self.cluster.best_node().has_records()
        {
            self.plan_do_not_start(
                self.present_nodes.clone(),
                !self.diagnosis.has_code(Code::SplitBrain),
            );
        } else if has_strays || !brokers_missing_data.is_empty() {
            let is_strayed =
                |node| has_strays && strays.clone().any(|replica| replica.node == node);
            self.plan_do_not_start(
                self.present_nodes_where(|node| {
                    brokers_missing_data.contains(&node) || is_strayed(node)
                }),
                false,
            );
        }
        self.plan.safety == Safety::DoNotStart
    }

    fn plan_do_not_start(&mut self, nodes: Vec<NodeIndex>, should_find_copy: bool) {
        self.plan.safety = Safety::DoNotStart;
        let has_data =
            |&node: &NodeIndex| self.plan.loss.replicas.iter().any(|replica| replica.node == node);
        let paths = self.cluster.node_indexes().flat_map(|index| {
            let node = &self.cluster.nodes[index];
            let log_dirs = node
                .log_dirs
                .iter()
                .filter(move |_| has_data(&index))
                .map(|dir| dir.path.to_path_buf());
            log_dirs.chain(node.log.dir().filter(|_| !has_data(&index)).map(Into::into))
        });
        let paths = paths.collect();
        self.nodes_covered_by_steps = nodes.clone();
        self.push(Action::Stop { nodes }, None);
        self.push(Action::Backup { paths }, None);
        if !self.cluster.absent_voters().is_empty() {
            self.push(Action::AuditWithVoters { voters: self.cluster.absent_voters() }, None);
        } else if should_find_copy && self.cluster.best_node().log.dir().is_some() {
            self.push(Action::FindCopy, None);
        }
    }

    /// Adds the way to a majority if too few voters are here, and the others may be gone.
    // Checked with Kafka 4.4.0: new disks with the ids of lost voters and a copy of the log elect a
    // leader.
    fn replace_lost_voters(&mut self) {
        let absent = self.cluster.absent_voters();
        // That no controller is here raises no alarm, but those who have lost them all need the way
        // back.
        let has_only_observers =
            self.diagnosis.has_code(Code::TooFewVoters) && self.present_voters().is_empty();
        let is_needed =
            has_only_observers || !self.nodes_with_problem(Code::TooFewVoters).is_empty();
        if !is_needed || absent.is_empty() || self.plan.safety == Safety::DoNotStart {
            return;
        }
        if self.plan.has_only_advice_steps() {
            self.require_audit_of_absent_voters();
        }
        let missing = self.voters.majority().saturating_sub(self.present_voters().len());
        for &voter in absent.iter().take(missing).filter(|_| self.cluster.best_node().has_records())
        {
            let directory_id = self.voters.directory_ids.get(&voter).copied();
            let action =
                Action::ReplaceVoter { voter, directory_id, source: self.cluster.best_node_index };
            self.push(action, Condition::VotersLost { voters: absent.clone() });
        }
    }

    /// Adds the advice of the problems that the steps so far leave open. What a start depends on
    /// goes before it.
    fn add_fixes(&mut self) {
        let has_no_leader = self.diagnosis.actionable_causes().any(|cause| {
            means_no_quorum_leader(cause.problem.code)
                || cause.scope == Scope::Quorum && cause.problem.severity == Severity::Error
        });
        let starts =
            |step: &Step| step.only_if.is_some() || matches!(step.action, Action::Start { .. });
        let mut first_start =
            self.plan.steps.iter().position(starts).unwrap_or(self.plan.steps.len());
        for (cause_index, cause) in
            self.diagnosis.causes.iter().enumerate().filter(|(_, cause)| cause.needs_action())
        {
            for fix in self.remaining_fixes(cause) {
                let needs_leader = fix.command.as_ref().is_some_and(|command| command.needs_leader);
                let needs_running_cluster = cause.scope == Scope::State || needs_leader;
                if self.plan.safety == Safety::DoNotStart
                    && (needs_running_cluster || !fix.brokers_to_start.is_empty())
                {
                    continue;
                }
                let nodes = if matches!(cause.scope, Scope::Files | Scope::Node) {
                    cause.nodes.clone()
                } else {
                    Vec::new()
                };
                let is_same = |step: &Step| matches!(&step.action, Action::Fix { fix: other, nodes: same, .. } if *other == fix && *same == nodes);
                if !self.plan.has_only_advice_steps() && self.plan.steps.iter().any(is_same) {
                    continue;
                }
                let only_if = (needs_leader && has_no_leader && fix.when.is_none())
                    .then_some(Condition::HasLeader);
                // The fixes of one problem keep their order.
                let has_same_cause = |step: &Step| matches!(step.action, Action::Fix { cause_index: other, .. } if other == cause_index);
                let is_late = needs_running_cluster
                    || self.plan.steps[first_start..].iter().any(has_same_cause);
                let position = if is_late { self.plan.steps.len() } else { first_start };
                self.plan.steps.insert(
                    position,
                    Step { action: Action::Fix { cause_index, nodes, fix }, only_if },
                );
                first_start += usize::from(!is_late);
            }
        }
    }

    fn remaining_fixes(&self, cause: &Cause) -> Vec<Fix> {
        let edits = || {
            self.plan.steps.iter().filter_map(|step| match &step.action {
                Action::Edit { node, edit } => Some((node, edit)),
                _ => None,
            })
        };
        let has_new_identity = |node| {
            edits().any(|(own, edit)| {
                own == node && matches!(edit, FileEdit::WriteMetaProperties { .. })
            })
        };
        let code = cause.problem.code;
        let is_identity_problem = matches!(
            code,
            Code::ClusterIdMismatch | Code::NoMetaProperties | Code::REPLACED_VOTER_DIRECTORY
        );
        if is_identity_problem && cause.nodes.iter().all(has_new_identity) {
            return Vec::new();
        }
        // The general advice for a code says less than steps that were made for these nodes.
        let has_steps = !self.plan.has_only_advice_steps();
        let is_handled = match cause.scope {
            Scope::Quorum => has_steps,
            Scope::Files => {
                let is_handled = |node: &NodeIndex| {
                    self.nodes_covered_by_steps.contains(node) || !self.present_nodes.contains(node)
                };
                has_steps && cause.nodes.iter().all(is_handled) && !code.depends_on_release()
            }
            Scope::Node => edits()
                .flat_map(|(_, edit)| edit.moved_away_paths())
                .any(|path| Some(&**path) == cause.problem.location.file.as_deref()),
            Scope::State => false,
        };
        match code.help().filter(|_| cause.problem.fixes.is_empty() && !is_handled) {
            Some(help) => vec![Fix::new(sentence_to_clause(help.advice))],
            None => cause.problem.fixes.clone(),
        }
    }
}

/// Whether a cause is that a broker lacks replicas which no other broker can simply refill.
fn is_replica_loss(Cause { problem, .. }: &Cause) -> bool {
    problem.severity == Severity::Error
        && matches!(problem.code, Code::MissingReplica | Code::MissingLogDir)
}

/// The last offset that a node has, or is known to have had.
fn last_known_offset((node, startup): (&Arc<Node>, &StartupPrediction)) -> Option<Offset> {
    let defects = node.defects().stored().iter();
    let defects = defects
        .filter(|defect| defect.code == Code::MissingLogEnd || defect.startup_effect.is_some());
    let lost = defects.filter_map(|defect| defect.lost_offsets());
    let ends = lost.chain(truncated_ranges(&startup.events)).map(|(_, last)| last);
    ends.chain([node.log_end().1.plus(-1)]).max().filter(|offset| *offset >= Offset(0))
}
