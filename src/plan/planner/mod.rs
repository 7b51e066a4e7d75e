//! Builds a plan in fixed phases: stop, back up, repair files and identities, start the voters that
//! may lead, wait, start the rest, run admin commands.
//!
//! The planner only chooses the file edits and the order of startup. To learn what they would lose,
//! it simulates a startup on the edited files, which gives an [`Outcome`].

mod absent_voters;
mod advice;
mod guard;
mod identity;
mod late_brokers;
mod new_voters;
mod replica_repair;
mod restart;
mod unsafe_start;

use super::node_repair::{
    fall_back_to_snapshot, has_wrong_snapshot, simulate_node_repair, simulate_partition_file_repair,
};
use super::{Action, Condition, FileEdit, Plan, Safety, Simulation, Step};
use crate::base::problem::{Code, DefectSpecialCase, FixAction, Severity};
use crate::diagnosis::{Cause, Diagnosis, Scope, Situation};
use crate::evidence::{Cluster, ForkKind, NewVoterList, NodeIndex, Voters, state_changing_records};
use crate::predict::{
    AbsentVoters, Loss, Outcome, QuorumElection, Scenario, UnknownReason, Verdict, verdict,
};
use replica_repair::{simulate_replica_repair, simulate_restore};
use std::path::Path;

/// Finds the steps that resolve a diagnosis. If the files are intact, no edits are simulated.
pub fn plan(cluster: &Cluster, diagnosis: &Diagnosis) -> Plan {
    let mut planner = Planner {
        cluster,
        diagnosis,
        voters: cluster.voters_at_start(),
        new_list: new_voters::find_list_to_plan(cluster),
        present_nodes: cluster.one_copy_per_node(),
        simulation: Simulation::new(cluster),
        nodes_covered_by_steps: Vec::new(),
        plan: Plan {
            safety: Safety::Unknown,
            simulated_safety: Safety::Unknown,
            missing_input: None,
            steps: Vec::new(),
            backup: None,
            loss: Loss::default(),
        },
        verdict: None,
    };
    planner.add_steps();
    planner.plan.set_safety(planner.verdict.as_ref(), diagnosis);
    planner.plan
}

struct Planner<'a> {
    cluster: &'a Cluster,
    diagnosis: &'a Diagnosis,
    voters: Voters,
    /// Set if these are not the log's voters, and the controllers have to change over together.
    new_list: Option<NewVoterList>,
    /// The nodes whose files were passed, with one copy of each.
    present_nodes: Vec<NodeIndex>,
    simulation: Simulation,
    /// The nodes whose metadata problems the steps already handle, so they need no general advice.
    nodes_covered_by_steps: Vec<NodeIndex>,
    plan: Plan,
    /// The [`verdict`] on starting the cluster after the steps. It is `None` if the nodes only join
    /// a leader whose files were not passed, because that cannot be simulated.
    verdict: Option<Verdict>,
}

impl Planner<'_> {
    fn add_steps(&mut self) {
        let as_they_are = self.diagnosis.simulated.clone();
        if as_they_are == Verdict::UnfinishedRecovery {
            self.verdict = Some(as_they_are);
            self.push(Action::Stop { nodes: self.present_nodes.clone() }, None);
            return self.add_steps_to_finish_apply();
        }

        if matches!(
            as_they_are,
            Verdict::Unknown(UnknownReason::NoSegments) | Verdict::ForeignVoter
        ) || self.awaits_new_list()
        {
            // There is nothing to repair: either the data is gone, or only a setting is wrong.
            self.verdict = Some(as_they_are);
        } else {
            self.pass_new_list_to_absent_brokers();
            self.plan_start();
        }
        self.replace_lost_voters();
        self.end_plan_before_masked_copy();
        self.add_fixes();
    }

    /// The scenario in which all nodes start at the same time, on the edited files.
    fn scenario(&self, absent_voters: AbsentVoters) -> Scenario<'_> {
        Scenario {
            before_edits: Some(self.cluster),
            before_shutdown: Some(self.diagnosis.audited_state.image()),
            history: Some(&self.diagnosis.history),
            replaced_replicas: Some(&self.diagnosis.replaced_replicas),
            absent_voters,
            ..Scenario::default()
        }
    }

    fn predict_start(&self, election: &QuorumElection<'_>, absent_voters: AbsentVoters) -> Outcome {
        Outcome::new(election, &self.scenario(absent_voters))
    }

    fn plan_start(&mut self) {
        // If disks are in the wrong machines, a repair cannot trust any of their IDs. And if a log
        // directory is misplaced, only the operator knows which one Kafka should use.
        let is_misplaced = !self.nodes_with_problem(Code::MisplacedLogDir).is_empty();
        if self.present_nodes.is_empty() || self.has_swapped_disks() || is_misplaced {
            return self.plan_start_without_repair();
        }

        let needs_edits =
            self.diagnosis.actionable_causes().any(|cause| self.may_need_edits(cause));
        if let Some(restored) = simulate_restore(self.cluster, &self.diagnosis.outcome) {
            self.simulation = restored;
            self.plan_repair();
        } else if !needs_edits && let Some((brokers, outcome)) = self.find_late_brokers() {
            self.plan_late_start(brokers, &outcome);
        } else if let Some(repaired) =
            simulate_replica_repair(self.cluster, &self.diagnosis.outcome)
        {
            self.simulation = repaired;
            self.plan_repair();
        } else if needs_edits || self.needs_newest_leader() {
            self.plan_repair();
        } else {
            self.plan_start_without_repair();
        }
    }

    /// Whether the voter with the newest log should be made the leader. That is so if messages are
    /// at risk and another possible leader lacks the last records, which may have changed an ISR.
    fn needs_newest_leader(&self) -> bool {
        let outcome = &self.diagnosis.outcome;
        let [newest, .., oldest] = outcome.quorum.possible_leaders[..] else { return false };
        let (_, end) = outcome.nodes[oldest].metadata.recovered_log_end;
        outcome.endangers_messages()
            && state_changing_records(&self.cluster.nodes[newest].log, end).next().is_some()
    }

    fn may_need_edits(&self, cause: &Cause) -> bool {
        let code = cause.problem.code;
        match cause.scope {
            Scope::Quorum => true,
            Scope::Files => cause.nodes.iter().any(|&node| !self.cluster.nodes[node].is_loose()),
            Scope::Node if code == Code::REPLACED_VOTER_DIRECTORY => {
                cause.nodes.iter().any(|&node| !self.cluster.nodes[node].has_records())
            }
            Scope::Node if cause.problem.special_case == Some(DefectSpecialCase::AppleDouble) => {
                true
            }
            Scope::Node => {
                matches!(
                    code,
                    Code::MissingLogEnd
                        | Code::NoMetaProperties
                        | Code::BadSideFile
                        | Code::UnexpectedDirectory
                )
            }
            Scope::State => false,
        }
    }

    /// Plans to start the nodes on their files as they are. That can still lose partitions.
    fn plan_start_without_repair(&mut self) {
        let outcome = &self.diagnosis.outcome;
        if self.may_lose_only_uncommitted_records() {
            let election = QuorumElection::new(self.cluster);
            self.verdict = Some(verdict(&self.predict_start(&election, AbsentVoters::MayLead)));
            return;
        }
        if self.needs_absent_votes() {
            let election = QuorumElection::new(self.cluster);
            return self.judge(&self.predict_start(&election, AbsentVoters::AreAffected));
        }
        self.judge(outcome);
        if self.new_list.is_some() {
            return self.start_with_new_list();
        }

        // `broker_start` adds an order or a condition for each proof that is missing.
        let is_stopped = matches!(self.diagnosis.situation, Situation::Stopped { .. })
            || self.has_only_own_files_at_rest();
        let comes_back = outcome.is_intact() && outcome.quorum.has_majority == Some(true);
        if is_stopped
            && comes_back
            && self.diagnosis.simulated.loses_nothing()
            && self.diagnosis.proofs.show_intact_cluster()
            && self.present_nodes.len() > 1
            && self.is_start_the_next_step()
        {
            self.push(Action::Start { nodes: self.nodes_to_start() }, None);
        }
    }

    /// A problem usually leaves the steps to its own fixes, and `broker_start` adds the precautions
    /// for the start after them. If a warning can wait, an order is clearer as numbered steps.
    fn is_start_the_next_step(&self) -> bool {
        let Some(severity) = self.diagnosis.severity_for_start else { return true };
        let risks_messages =
            !self.plan.loss.tails.is_empty() || !self.diagnosis.removals.is_empty();

        // Such a fix would end up after the start, where it is too late.
        let mut fixes = self.diagnosis.actionable_causes().flat_map(|cause| &cause.problem.fixes);
        let has_earlier_fix = fixes.any(|fix| fix.is_precaution() || fix.is_urgent_stop());
        severity < Severity::Error && risks_messages && !has_earlier_fix
    }

    /// Whether no node runs, although the log ends without a shutdown, as after a power cut.
    fn has_only_own_files_at_rest(&self) -> bool {
        self.diagnosis.has_code(Code::KilledNode)
            && !self.cluster.has_running_node()
            && self.present_nodes.iter().all(|&node| self.cluster.nodes[node].is_in_place())
    }

    /// Whether the only records at risk may never have been committed. No file or quorum has a
    /// problem, but some node has records that the given voters lack. A leader whose files were not
    /// passed may have sent them to an observer before committing them.
    fn may_lose_only_uncommitted_records(&self) -> bool {
        !self.diagnosis.outcome.loss.offsets.is_empty()
            && self.cluster.may_have_absent_voters()
            && self.diagnosis.actionable_causes().all(|cause| cause.scope == Scope::State)
    }

    fn plan_repair(&mut self) {
        self.simulate_local_repairs();
        if self.lacks_voters_with_right_state() {
            return self.plan_without_right_state();
        }

        let repaired = self.simulation.cluster();
        let election = QuorumElection::new(&repaired);
        if self.depends_on_absent_voters(&election) {
            return self.plan_with_absent_voters(&election);
        }

        if election.newest_usable_node().is_none()
            && let Some(next) = fall_back_to_snapshot(&self.simulation, repaired.best_node_index)
        {
            self.simulation = next;
        }
        let repaired = self.simulation.cluster();
        let election = QuorumElection::new(&repaired);
        match election.newest_usable_node() {
            Some(source) => self.plan_restart_from(&election, source),
            None => self.plan_without_usable_log(&election),
        }
    }

    /// Whether a node's snapshot contradicts its log even after the edits.
    fn keeps_wrong_snapshot(&self, node: NodeIndex) -> bool {
        has_wrong_snapshot(&self.diagnosis.causes, node)
            && self.simulation.node(node).contradicting_log().is_some()
    }

    /// Whether so many voters keep a wrong snapshot that the others cannot elect a leader.
    fn lacks_voters_with_right_state(&self) -> bool {
        let mut wrong = self.present_voters();
        wrong.retain(|&node| self.keeps_wrong_snapshot(node));
        !wrong.is_empty() && wrong.len() + self.voters.majority() > self.voters.ids.len()
    }

    /// No step by hand helps, so this drops the edits and advises new metadata.
    fn plan_without_right_state(&mut self) {
        self.simulation = Simulation::new(self.cluster);
        self.plan_start_without_repair();
        if !self.is_start_forbidden() {
            self.verdict = Some(Verdict::Unknown(UnknownReason::Problems));
        }

        let recover = "stop all nodes, and run `kraftlens recover`, which follows the log. Moving \
             the newest snapshot away would not help";
        self.plan.steps.push(Step::advice(FixAction::Recover(recover.to_owned()).into()));
        self.nodes_covered_by_steps = self.present_nodes.clone();
    }

    /// Simulates the repairs that need no files from another node.
    fn simulate_local_repairs(&mut self) {
        for node in self.present_nodes.clone() {
            self.simulation =
                simulate_node_repair(self.simulation.clone(), node, &self.diagnosis.causes);
            let image = self.cluster.best_node().state().image();
            if let Some(next) = simulate_partition_file_repair(&self.simulation, node, image) {
                self.simulation = next;
            }
        }
        self.forget_old_list();
        for node in self.nodes_with_problem(Code::TwoMetadataLogs) {
            self.simulate_edit(node, self.drop_log_edit(node));
        }
        for node in self.present_nodes.clone() {
            self.give_blank_disk_its_identity(node);
            self.format_blank_voter(node);
            self.restore_lost_identity(node);
        }
    }

    /// Plans for a cluster in which no node has a usable metadata log.
    fn plan_without_usable_log(&mut self, election: &QuorumElection<'_>) {
        self.judge(&self.predict_start(election, self.part_of_absent_voters()));
        if self.is_start_forbidden() {
            return;
        }

        // A startup without any log loses nothing, so this cluster must be new.
        let nodes = self.simulation.touched_nodes();
        self.push(Action::Stop { nodes: nodes.clone() }, None);
        self.push_edits(&[], None);
        self.push(Action::Start { nodes: nodes.clone() }, None);
        self.nodes_covered_by_steps = nodes;
    }

    /// Ends the plan before it would copy masked metadata to a node, and asks for the original
    /// files. The earlier edits are removed too, because half a repair may be unsafe.
    fn end_plan_before_masked_copy(&mut self) {
        let masked = self.plan.steps.iter().find_map(|step| {
            let node = self.copied_node(&step.action)?;
            self.cluster.nodes[node].log.is_masked().then(|| (node, step.only_if.clone()))
        });
        let Some((node, only_if)) = masked else { return };

        let first_edit = self.plan.steps.iter().position(|step| {
            matches!(step.action, Action::Edit { .. }) || step.is_for_lost_voters()
        });
        self.plan.steps.truncate(first_edit.unwrap_or_default());
        self.push(Action::UseOriginal { node }, only_if);
    }

    /// The node whose metadata a step copies.
    fn copied_node(&self, action: &Action) -> Option<NodeIndex> {
        match action {
            Action::ReplaceVoter { source, .. } => Some(*source),
            Action::Edit { edit, .. } => self.source_of_metadata(edit),
            _ => None,
        }
    }

    fn source_of_metadata(&self, edit: &FileEdit) -> Option<NodeIndex> {
        let FileEdit::CopyLog { from, .. } = edit else { return None };
        self.cluster
            .node_indexes()
            .find(|&node| self.simulation.node(node).metadata_dir().as_ref() == Some(from))
    }
}

// Adding steps.
impl Planner<'_> {
    /// Adds a step, unless it has nothing to act on. Loose files do not belong to a node, so they
    /// are left out of the steps that stop or start nodes.
    fn push(&mut self, mut action: Action, only_if: Option<Condition>) {
        if let Action::Stop { nodes } | Action::Start { nodes } = &mut action {
            nodes.retain(|&node| !self.cluster.nodes[node].is_loose());
        }
        let is_empty = match &action {
            Action::Stop { nodes } | Action::Start { nodes } => nodes.is_empty(),
            Action::Backup { paths } => paths.is_empty(),
            Action::AuditWithBrokers { brokers } => brokers.is_empty(),
            _ => false,
        };
        if !is_empty {
            self.plan.steps.push(Step { action, only_if });
        }
    }

    /// Adds the simulated edits as steps, except those inside a log that will be fetched again.
    fn push_edits(&mut self, to_refetch: &[NodeIndex], only_if: Option<&Condition>) {
        if self.copies_unchecked_replica() {
            self.push(Action::VerifyDeep, only_if.cloned());
        }
        for (node, edit) in self.simulation.edits().to_vec() {
            let log_dir = self.cluster.nodes[node].metadata_dir();
            let is_in_log = log_dir.is_some_and(|dir| edit.changes_only(&dir));
            if !(is_in_log && to_refetch.contains(&node)) {
                self.push(Action::Edit { node, edit }, only_if.cloned());
            }
        }
    }

    /// Whether an edit copies a replica that was not checked completely. It may be damaged, and
    /// could replace the only intact one.
    fn copies_unchecked_replica(&self) -> bool {
        self.simulation.edits().iter().any(|(_, edit)| match edit {
            FileEdit::CopyLog { from, to } => {
                let mut nodes = self.cluster.nodes.iter();
                nodes.find_map(|node| node.find_partition_dir(from)).is_some_and(|dir| {
                    let is_unread = dir.loaded_summary().is_some_and(|log| log.unread_bytes() > 0);
                    dir.unchecked_bytes > 0 || (is_unread && self.would_be_recovered(to))
                })
            }
            FileEdit::RestoreLogDir { from, .. } => self
                .cluster
                .log_dirs()
                .any(|disk| *disk.path == **from && disk.unchecked_bytes() > 0),
            _ => false,
        })
    }

    /// Whether Kafka would recover this partition directory on startup. It then truncates the log
    /// at damage that the broker of the original never notices, and the followers do the same.
    fn would_be_recovered(&self, dir: &Path) -> bool {
        let mut disks = self.cluster.log_dirs().filter(|disk| dir.parent() == Some(&disk.path));
        disks.any(|disk| !disk.has_clean_shutdown_file && !disk.is_locked)
    }

    fn push_backup(&mut self, nodes: &[NodeIndex]) {
        let dirs = nodes.iter().filter_map(|&node| self.cluster.nodes[node].log.dir());
        self.push(Action::Backup { paths: dirs.map(Into::into).collect() }, None);
    }

    /// Adds the steps after which these nodes fetch the whole log from the leader.
    fn push_drop_log_steps(&mut self, nodes: &[NodeIndex], only_if: Option<&Condition>) {
        for &node in nodes {
            self.push(Action::Edit { node, edit: self.drop_log_edit(node) }, only_if.cloned());
        }
    }

    fn drop_log_edit(&self, node: NodeIndex) -> FileEdit {
        FileEdit::MoveAway { paths: self.cluster.nodes[node].metadata_dir().into_iter().collect() }
    }

    fn simulate_edit(&mut self, node: NodeIndex, edit: FileEdit) {
        if let Some(next) = self.simulation.with_edit(node, edit) {
            self.simulation = next;
        }
    }
}

// Selecting nodes.
impl Planner<'_> {
    fn present_nodes_where(&self, predicate: impl Fn(NodeIndex) -> bool) -> Vec<NodeIndex> {
        self.present_nodes.iter().copied().filter(|&node| predicate(node)).collect()
    }

    fn nodes_with_problem(&self, code: Code) -> Vec<NodeIndex> {
        let causes = self.diagnosis.actionable_causes().filter(|cause| cause.problem.code == code);
        causes.flat_map(|cause| cause.nodes.iter().copied()).collect()
    }

    /// The present nodes that have a voter's node ID, even if their directory ID is different.
    fn present_voters(&self) -> Vec<NodeIndex> {
        self.present_nodes_where(|node| {
            self.cluster.nodes[node].id().is_some_and(|id| self.voters.ids.contains(&id))
        })
    }

    /// The present nodes, except for removed controllers and for brokers that use ZooKeeper.
    fn nodes_to_start(&self) -> Vec<NodeIndex> {
        self.present_nodes_where(|node| {
            let was_removed = self.diagnosis.causes.iter().any(|cause| {
                cause.problem.code == Code::REMOVED_CONTROLLER && cause.nodes.contains(&node)
            });
            !was_removed && !self.cluster.nodes[node].uses_zookeeper()
        })
    }

    /// The present nodes with the same IDs as `nodes`, which may be older copies such as backups.
    fn current_copies(&self, nodes: &[NodeIndex]) -> Vec<NodeIndex> {
        let ids: Vec<_> = nodes.iter().map(|&node| self.cluster.nodes[node].id()).collect();
        self.present_nodes_where(|node| ids.contains(&self.cluster.nodes[node].id()))
    }

    /// The present nodes that must discard their metadata log and fetch it from the leader.
    fn nodes_needing_refetch(&self, election: &QuorumElection<'_>) -> Vec<NodeIndex> {
        let source = election.newest_usable_node();
        let mut leaders = election.voting_nodes();
        leaders.retain(|&voter| election.has_usable_log(voter));
        let standalone = self.nodes_with_problem(Code::StandaloneVoter);
        // Kafka starts on a log with a gap, but never fetches the missing records.
        let has_gap = |node: NodeIndex| {
            let defect = election.cluster.nodes[node].log.find_record_loss_defect();
            defect.is_some_and(|defect| defect.code == Code::OffsetGap)
        };
        self.present_nodes_where(|node| {
            !election.has_usable_log(node)
                || has_diverged(election.cluster, node)
                || standalone.contains(&node)
                || self.keeps_wrong_snapshot(node)
                || source.is_some_and(|source| has_gap(node) && !has_gap(source))
                || source.is_some_and(|source| election.fails_to_fetch_from(node, source))
                || leaders.iter().any(|&leader| election.must_fetch_damage(node, leader))
        })
    }

    /// The voters whose log is not empty and does not have to be fetched again.
    fn intact_voters(&self, election: &QuorumElection<'_>) -> Vec<NodeIndex> {
        let to_refetch = self.nodes_needing_refetch(election);
        let mut voters = election.voting_nodes();
        voters.retain(|node| {
            !to_refetch.contains(node) && election.cluster.nodes[*node].has_records()
        });
        voters
    }

    /// Whether an edit removes a voter's quorum-state. It could then vote twice in one epoch.
    fn loses_quorum_state(&self, node: NodeIndex) -> bool {
        let votes_with_others = match self.voters.ids.len() {
            0 => true,
            1 => false,
            _ => self.present_voters().contains(&node),
        };
        let edits = self.simulation.edits().iter().filter(|(edited, _)| *edited == node);
        let mut removed = edits.flat_map(|(_, edit)| edit.moved_away_paths());
        votes_with_others && removed.any(|path| path.ends_with("quorum-state"))
    }

    /// Whether two groups of nodes have committed different logs, after a split brain or a
    /// reformat.
    fn has_rival_logs(&self) -> bool {
        let mut forks = self.cluster.forks.iter();
        forks.any(|fork| matches!(fork.kind, ForkKind::SplitBrain | ForkKind::Reformatted))
            && self.cluster.damaged_headers.is_empty()
    }
}

/// Whether a node's log has diverged from the best copy, in a way that Kafka would not truncate.
fn has_diverged(cluster: &Cluster, node: NodeIndex) -> bool {
    let side = cluster.lineage_of(node).nodes[0];
    let mut forks = cluster.forks.iter();
    let is_tail =
        forks.any(|fork| fork.kind == ForkKind::UncommittedTail && fork.newest_per_side[1] == side);
    !cluster.agrees_with_best(node) && !is_tail
}
