//! Adds the advice for the problems that the simulated steps do not resolve.

use super::Planner;
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, FixAction, MissingVolume, Precaution, Severity, When};
use crate::base::text::sentence_to_clause;
use crate::diagnosis::rules::Property;
use crate::diagnosis::{Cause, Scope, Situation};
use crate::evidence::NodeIndex;
use crate::plan::{Action, Condition, FileEdit, Step};
use std::collections::HashSet;

impl Planner<'_> {
    /// Inserts the fixes that a startup depends on before the first start step, and appends those
    /// that need a running cluster.
    pub(super) fn add_fixes(&mut self) {
        self.add_backup_before_start();

        let first_start =
            self.plan.steps.iter().position(|step| {
                step.only_if.is_some() || matches!(step.action, Action::Start { .. })
            });
        let mut before_start = first_start.unwrap_or(self.plan.steps.len());

        for (cause_index, cause) in self.diagnosis.causes.iter().enumerate() {
            let mut is_after_start = false;
            let fixes = self.remaining_fixes(cause);
            let guard = find_guard_of_start(&fixes);
            let mut fixes: Vec<Fix> =
                fixes.into_iter().flat_map(|fix| self.check_start(fix)).collect();
            let is_urgent = self.has_urgent_fix(&fixes);
            if is_urgent && self.is_start_forbidden() && fixes.iter().any(Fix::is_urgent_stop) {
                fixes.push(Fix::inspect("run `kraftlens audit` again before you start the broker"));
            }

            for fix in fixes {
                // Copies may be those of a cluster that is still running.
                let is_urgent = is_urgent || (fix.is_urgent() && self.may_have_running_broker());
                let needs_running_cluster =
                    !is_urgent && (cause.scope == Scope::State || needs_leader(&fix));
                if needs_running_cluster && self.is_start_forbidden() && !self.can_elect(&fix) {
                    continue;
                }
                let comes_first = fix.when.is_none() && self.may_only_lack_a_disk(cause);
                let is_numbered = !self.plan.has_only_advice_steps();
                let is_mount = fix.is_mount() && is_numbered;
                let guards_start = is_numbered && guard.as_ref() == Some(&fix);
                let Some(step) = self.fix_step(cause_index, fix) else { continue };

                // The fixes of one problem keep their order.
                is_after_start |= needs_running_cluster;
                if is_mount {
                    if !self.join_earlier_mount(&step) {
                        self.plan.steps.insert(self.first_mount_index().min(before_start), step);
                        before_start += 1;
                    }
                } else if guards_start {
                    // The numbered steps start the nodes earlier than the problem's own fix would.
                    self.plan.steps.insert(self.first_mount_index().min(before_start), step);
                    before_start += 1;
                } else if is_after_start {
                    self.plan.steps.push(step);
                } else {
                    self.plan.steps.insert(if comes_first { 0 } else { before_start }, step);
                    before_start += 1;
                }
            }
        }
    }

    /// Whether these fixes belong before any start, because they keep a node from doing harm. If
    /// nothing runs and nothing may start, they are not needed.
    fn has_urgent_fix(&self, fixes: &[Fix]) -> bool {
        fixes.iter().any(Fix::is_urgent)
            && (self.cluster.has_running_node() || !self.is_start_forbidden())
    }

    fn may_have_running_broker(&self) -> bool {
        let mut nodes = self.present_nodes.iter().map(|&node| &self.cluster.nodes[node]);
        matches!(self.diagnosis.situation, Situation::Running { .. })
            && !nodes.all(|node| node.is_known_to_be_down())
    }

    /// Whether a fix is an unclean election in a cluster that is running. It needs no start, and may
    /// be the only way to end the outage without stopping the other nodes.
    fn can_elect(&self, fix: &Fix) -> bool {
        matches!(fix.when, Some(When::LastResort(_)))
            && needs_leader(fix)
            && self.cluster.has_running_node()
    }

    /// Puts the backup of the replicas that a start may truncate before the simulated steps.
    /// Without such steps, it stays with the problems that have it among their fixes.
    fn add_backup_before_start(&mut self) {
        let mut backup = self.diagnosis.backup_before_start.as_ref().map(|backup| &backup.fix);
        if backup.is_none() {
            let causes = self.diagnosis.actionable_causes();
            let mended = causes.filter(|cause| self.gets_its_empty_replicas_filled(cause));
            backup = mended.flat_map(|cause| &cause.problem.fixes).find(|it| it.asks_for_backup());
        }

        let Some(backup) = backup else { return };
        if self.plan.has_only_advice_steps()
            || backup.nodes().iter().all(|&id| self.is_backed_up_by_steps(id))
        {
            return;
        }
        self.plan.steps.insert(self.first_change_index(), Step::advice(backup.clone()));
    }

    fn is_backed_up_by_steps(&self, id: NodeId) -> bool {
        let mut always_taken = self.plan.steps.iter().filter(|step| step.only_if.is_none());
        always_taken.any(|step| step.action.backs_up(id, self.cluster))
    }

    /// Merges a step that mounts a volume into an earlier one, if that has the same fix or mounts a
    /// volume on the same nodes. Returns false if there is no such step.
    fn join_earlier_mount(&mut self, mount: &Step) -> bool {
        let Action::Fix { fix: wanted, nodes: more, .. } = &mount.action else { return false };
        for step in &mut self.plan.steps {
            if let Action::Fix { fix, nodes, .. } = &mut step.action
                && (fix == wanted || (fix.is_mount() && nodes == more))
            {
                nodes.extend(more);
                nodes.sort_unstable();
                nodes.dedup();
                return true;
            }
        }
        false
    }

    /// The index of the first step after the initial ones that stop nodes.
    fn first_change_index(&self) -> usize {
        let steps = self.plan.steps.iter();
        steps.take_while(|step| matches!(step.action, Action::Stop { .. })).count()
    }

    /// A mount also follows the backup of replicas that may be truncated.
    fn first_mount_index(&self) -> usize {
        let index = self.first_change_index();
        let next = self.plan.steps.get(index).filter(|step| step.only_if.is_none());
        index + usize::from(next.and_then(Step::fix).is_some_and(Fix::asks_for_backup))
    }

    /// Whether the metadata log may just be in a log directory that was not passed. The other log
    /// directories of a healthy node never have it, so the operator should look before stopping it.
    fn may_only_lack_a_disk(&self, cause: &Cause) -> bool {
        cause.problem.code == Code::MissingLogEnd
            && !cause.nodes.is_empty()
            && cause
                .nodes
                .iter()
                .all(|&node| self.cluster.nodes[node].may_have_metadata_elsewhere())
    }

    /// Keeps or drops a fix that starts nodes, or puts an audit before it. Its rule has seen only
    /// the metadata, but whether a startup is safe also depends on the log directories.
    fn check_start(&self, mut fix: Fix) -> Vec<Fix> {
        let wanted = fix.nodes_to_start();
        if wanted.is_empty() {
            return vec![fix];
        }
        if self.is_start_forbidden() || wanted.iter().all(|&id| self.is_started_by_steps(id)) {
            return Vec::new();
        }

        // Voters that come back with empty or outdated disks can elect one of themselves.
        let mut unseen = self.cluster.absent_voters();
        unseen.retain(|id| wanted.contains(id));
        if unseen.is_empty() || !self.lacks_leader() {
            return vec![fix];
        }
        let audit = Action::AuditWithVoters { voters: unseen.clone() }.describe(self.cluster);
        let kind = Precaution::Check { to_pass: unseen, to_back_up: Vec::new() };
        let check = Fix { when: fix.when, ..Fix::precaution(kind, audit) };

        // A fix has room for only one condition, and its own may be a warning.
        if fix.when.is_some()
            && let FixAction::Start { instruction, .. } = &mut fix.action
        {
            *instruction += ". Do that only if the audit shows no risk";
            return vec![check, fix];
        }
        vec![check, fix.when(Fix::IF_NO_RISK)]
    }

    fn is_started_by_steps(&self, id: NodeId) -> bool {
        self.plan.steps.iter().any(|step| match &step.action {
            Action::Start { nodes } if step.only_if.is_none() => {
                nodes.iter().any(|&node| self.cluster.nodes[node].id() == Some(id))
            }
            _ => false,
        })
    }

    fn starts_nodes_in_any_case(&self) -> bool {
        let mut always_taken = self.plan.steps.iter().filter(|step| step.only_if.is_none());
        always_taken.any(|step| matches!(step.action, Action::Start { .. }))
    }

    /// Adds only the fixes that finish an interrupted `apply`. Any other fix would change files
    /// that the recovery plan depends on.
    pub(super) fn add_steps_to_finish_apply(&mut self) {
        for (cause_index, cause) in self.diagnosis.causes.iter().enumerate() {
            if cause.problem.code != Code::PartlyAppliedPlan {
                continue;
            }
            for fix in &cause.problem.fixes {
                let step = Step::for_cause(cause_index, cause.nodes.clone(), fix.clone());
                self.plan.steps.push(step);
            }
        }
    }

    /// Turns a fix into a step. Returns `None` if the numbered steps already include it.
    fn fix_step(&self, cause_index: usize, fix: Fix) -> Option<Step> {
        if let Some((brokers @ [_, ..], _)) = fix.backup_contents()
            && brokers.iter().all(|&id| self.is_backed_up_by_steps(id))
        {
            return None;
        }

        let cause = &self.diagnosis.causes[cause_index];
        let node_to_format = match fix.action {
            FixAction::Format { node, .. } => node,
            _ => None,
        };
        let nodes = match cause.scope {
            _ if node_to_format.is_some() => {
                self.present_nodes_where(|node| self.cluster.nodes[node].id() == node_to_format)
            }
            _ if fix.is_precaution() && !fix.nodes().is_empty() => Vec::new(),
            // Such a cure is for the whole cluster, or names its nodes.
            _ if cause.is_replay_bug() && !matches!(fix.action, FixAction::EditFiles(_)) => {
                Vec::new()
            }
            Scope::Files | Scope::Node => cause.nodes.clone(),
            Scope::Quorum if fix.is_mount() => cause.nodes.clone(),
            Scope::Quorum | Scope::State => Vec::new(),
        };

        let must_wait = needs_leader(&fix) && fix.when.is_none() && self.lacks_leader();
        let mut step = Step::for_cause(cause_index, nodes, fix);
        if must_wait {
            step.only_if = Some(Condition::HasLeader);
        }
        // The unformatted directory may be the only thing that prevents the unsafe startup.
        if node_to_format.is_some() && self.is_start_forbidden() {
            step.only_if = Some(Condition::LossAccepted);
        }

        let is_repeated = self.plan.steps.iter().any(|earlier| is_same_advice(earlier, &step));
        (!is_repeated || self.plan.has_only_advice_steps()).then_some(step)
    }

    fn lacks_leader(&self) -> bool {
        self.diagnosis.actionable_causes().any(|cause| {
            cause.problem.code.has(Property::MeansNoLeader)
                || (cause.scope == Scope::Quorum && cause.problem.severity == Severity::Error)
        })
    }

    fn remaining_fixes(&self, cause: &Cause) -> Vec<Fix> {
        if !cause.needs_action() {
            return Vec::new();
        }
        let mut fixes = self.fixes_not_in_steps(cause);

        // The steps assume that the disk is lost. If it is only unmounted, they would write to the
        // mount point and abandon its data, so the advice to mount it always stays.
        let mut all = cause.problems().flat_map(|problem| &problem.fixes);
        if !fixes.iter().any(Fix::is_mount)
            && let Some(mount) = all.find(|fix| fix.is_mount())
        {
            fixes.insert(0, mount.clone());
        }
        fixes
    }

    fn fixes_not_in_steps(&self, cause: &Cause) -> Vec<Fix> {
        if self.gets_its_empty_replicas_filled(cause) {
            // The steps are only for the nodes' own files, and a copied broker may still be running.
            let mut fixes = cause.problem.fixes.clone();
            fixes.retain(Fix::is_urgent);
            // The original disk may have messages that no other replica had fetched.
            fixes.push(Fix::mount(MissingVolume::OriginalDisk));
            return fixes;
        }
        if self.gets_new_identity(cause)
            || self.gets_its_messages(cause)
            || self.gets_its_replicas_replaced(cause)
            || self.gets_its_files_mended(cause)
            || self.gets_its_restart(cause)
        {
            return Vec::new();
        }

        let mut fixes = cause.problem.fixes.clone();
        // Another audit would only lead to the steps that start the brokers.
        if cause.problem.code == Code::OFFLINE_PARTITION && self.starts_nodes_in_any_case() {
            fixes.retain(|fix| !matches!(fix.action, FixAction::Inspect { .. }));
            return fixes;
        }

        // Fall back on the code's general advice, unless there are specific steps for these nodes.
        if fixes.is_empty()
            && !self.is_covered_by_steps(cause)
            && let Some(help) = cause.problem.code.help()
        {
            let advice = sentence_to_clause(help.advice);
            fixes.push(if help.edits_files { Fix::edit_files(advice) } else { Fix::new(advice) });
        }

        // An empty disk that has replaced a lost one must be formatted before its broker can start.
        if cause.problem.code == Code::MissingLogDir {
            let blank = cause.symptoms.iter().filter(|it| it.code == Code::NoMetaProperties);
            let mut for_disks: Vec<Fix> = Vec::new();
            for fix in blank.flat_map(|disk| &disk.fixes) {
                if !for_disks.contains(fix) {
                    for_disks.push(fix.clone());
                }
            }
            if !for_disks.is_empty() {
                return for_disks;
            }
        }
        fixes
    }

    fn gets_new_identity(&self, cause: &Cause) -> bool {
        let is_about_identity = matches!(
            cause.problem.code,
            Code::ClusterIdMismatch | Code::NoMetaProperties | Code::REPLACED_VOTER_DIRECTORY
        ) || (cause.scope == Scope::Files
            && cause
                .problem
                .location
                .file
                .as_ref()
                .is_some_and(|file| file.ends_with("meta.properties")));
        is_about_identity
            && cause.nodes.iter().all(|&node| {
                self.planned_edits().any(|(edited, edit)| {
                    let FileEdit::WriteMetaProperties { path, .. } = edit else { return false };
                    edited == node && path.ends_with("meta.properties")
                })
            })
    }

    /// Whether a cause is about replicas that came back empty and have not led, and the steps copy
    /// the longest replica over those that would erase messages.
    fn gets_its_empty_replicas_filled(&self, cause: &Cause) -> bool {
        if cause.problem.code != Code::REPLACED_DIRECTORY {
            return false;
        }
        let topics = self.diagnosis.audited_state.image().topics();
        let is_started = cause.problem.faulty_nodes.iter().all(|&id| self.is_started_by_steps(id));
        let mut is_any_filled = false;
        for (&(topic_id, number, broker), replica) in &self.diagnosis.replaced_replicas {
            let Some(topic) = topics.by_id(topic_id) else { continue };
            if replica.has_led {
                return false;
            }
            let name = format!("{}-{number}", topic.name());
            is_any_filled |= self.planned_edits().any(|(node, edit)| {
                matches!(edit, FileEdit::CopyLog { to, .. } if to.ends_with(&name))
                    && self.cluster.nodes[node].id() == Some(NodeId(broker))
            });
        }
        // The simulation has shown that the others need no copy.
        is_any_filled && is_started && self.diagnosis.outcome.missing_input.is_none()
    }

    /// Whether a cause is a failed disk, and the steps start its brokers on their files as they are
    /// now.
    fn gets_its_restart(&self, cause: &Cause) -> bool {
        cause.problem.code == Code::FAILED_DIRECTORY
            && !cause.problem.faulty_nodes.is_empty()
            && cause.problem.faulty_nodes.iter().all(|&id| self.is_started_by_steps(id))
    }

    /// Whether a cause is about malformed files, and the steps replace or remove each of them.
    fn gets_its_files_mended(&self, cause: &Cause) -> bool {
        cause.omitted_count == 0
            && cause.problems().all(|problem| {
                let Some(file) = problem.location.file.as_deref() else { return false };
                problem.code == Code::BadSideFile
                    && self.planned_edits().any(|(_, edit)| match edit {
                        FileEdit::WriteMetaProperties { path, .. } => path.parent() == Some(file),
                        _ => edit.moved_away_paths().iter().any(|path| path == file),
                    })
            })
    }

    /// Whether a cause endangers messages, and the steps save all of them.
    fn gets_its_messages(&self, cause: &Cause) -> bool {
        let Some(replicas) = cause.incomplete_replicas() else { return false };
        let losses = self.plan.loss.messages.iter();
        let still_lost: HashSet<&str> = losses.map(|loss| &*loss.partition).collect();
        replicas.lost_messages > Some(0)
            && replicas.partitions.iter().all(|partition| !still_lost.contains(&*partition.name()))
    }

    /// Whether a cause is about replicas, and the steps copy a good one over each of them.
    fn gets_its_replicas_replaced(&self, cause: &Cause) -> bool {
        let Some(fault) = cause.incomplete_replicas().map(|it| it.fault) else { return false };
        let all = self.diagnosis.outcome.incomplete_replicas().map(|(_, replica)| replica);
        all.filter(|replica| replica.fault == fault).all(|replica| {
            self.planned_edits().any(|(_, edit)| {
                matches!(edit, FileEdit::CopyLog { to, .. } if replica.path.as_ref() == Some(to))
            })
        })
    }

    fn is_covered_by_steps(&self, cause: &Cause) -> bool {
        if self.plan.has_only_advice_steps() {
            // For a wrong snapshot, the only step may be the advice to run `recover`.
            return cause.problem.code == Code::SnapshotDiffersFromLog
                && !self.nodes_covered_by_steps.is_empty();
        }
        match cause.scope {
            Scope::Quorum => true,
            Scope::Node if cause.problem.code == Code::UnsafeStart => true,
            Scope::Files => {
                let mut current =
                    cause.nodes.iter().filter(|node| self.present_nodes.contains(node));
                current.all(|node| self.nodes_covered_by_steps.contains(node))
                    && !cause.problem.code.depends_on_release()
            }
            Scope::Node => {
                let mut alike = cause.problems().filter(|it| it.code == cause.problem.code);
                alike.all(|problem| {
                    let Some(file) = &problem.location.file else { return false };
                    self.planned_edits().any(|(_, edit)| edit.removes(file))
                })
            }
            Scope::State => false,
        }
    }

    fn planned_edits(&self) -> impl Iterator<Item = (NodeIndex, &FileEdit)> {
        self.plan.steps.iter().filter_map(|step| match &step.action {
            Action::Edit { node, edit } => Some((*node, edit)),
            _ => None,
        })
    }
}

/// The wait that a problem puts directly before its start, such as to keep the clients stopped.
fn find_guard_of_start(fixes: &[Fix]) -> Option<Fix> {
    let [wait, _] = fixes.array_windows().find(|[wait, start]| {
        matches!(wait.action, FixAction::Wait(_))
            && wait.when.is_none()
            && !start.nodes_to_start().is_empty()
    })?;
    Some(wait.clone())
}

/// Whether two steps have the same fix for the same nodes, whichever causes they are for.
fn is_same_advice(a: &Step, b: &Step) -> bool {
    let Action::Fix { fix, nodes, .. } = &a.action else { return false };
    let Action::Fix { fix: other_fix, nodes: other_nodes, .. } = &b.action else { return false };
    fix == other_fix && nodes == other_nodes && a.only_if == b.only_if
}

fn needs_leader(fix: &Fix) -> bool {
    fix.command_to_run().is_some_and(|command| command.needs_leader)
}
