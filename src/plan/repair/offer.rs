//! Where a repair with new metadata belongs among the steps by hand.

use super::{
    NoteSection, Reason, RecoverOptions, Refusal, Repair, choose_repair_after_preparations,
};
use crate::base::problem::{Code, Command, Severity, SubjectId};
use crate::diagnosis::{Cause, Diagnosis, NotChecked, Scope, Unchecked};
use crate::evidence::{Cluster, ForkKind, NodeIndex};
use crate::kafka::levels;
use crate::plan::{Action, Assessment, Condition, RecoverArgument, Safety, Step};
use crate::predict::ReplicaFate;
use itertools::Itertools as _;
use serde::Serialize;

/// A simpler way than a repair with new metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum SimplerRepair {
    /// Start the nodes as they are.
    PlainStart,
    /// Follow the steps of `audit`.
    ByHand,
    /// The plan fixes none of the problems that `audit` reports, and a start loses nothing more.
    NoEffect,
}

/// Adds `recover` to a plan whose steps lose data or do not bring the cluster back, if a repair can
/// be chosen from the same files.
pub(in crate::plan) fn offer_repair(assessment: &mut Assessment) {
    if offer_repair_without_lost_voters(assessment) {
        return;
    }

    let cluster = &assessment.cluster;
    if !assessment.steps_fall_short()
        || assessment.diagnosis.worst_severity_once_started().is_none()
        || cluster.has_unfinished_recovery()
        || !cluster.foreign_voters.is_empty()
        || cluster.new_voter_list().is_some_and(|list| !list.is_on_all_nodes)
        || cluster.log_dirs().next().is_none()
    {
        return;
    }

    let mut options = assessment.evident_options();
    if !options.topics_to_undelete.is_empty() && !may_want_to_undelete(&assessment.diagnosis) {
        return;
    }
    let other_sides = other_sides_of_split_brain(cluster);
    if !other_sides.is_empty() {
        options.source_copy = Some(cluster.best_node().path().to_owned());
    }

    match try_repair(cluster, &mut options) {
        // It would only create an empty cluster, as a start does.
        Ok(repair) if repair.source.is_none() && repair.topics.is_empty() => {}
        Ok(repair) => {
            let steps = &mut assessment.plan.steps;
            let index = insert_step(steps, &options, repair);
            for nodes in other_sides.into_iter().rev() {
                if let Some(step) = step_for_other_side(&options, cluster, &nodes) {
                    steps.insert(index + 1, step);
                }
            }
        }
        Err(Refusal { reason: Reason::MissingNodeOrDisk, .. }) => {
            let gap = "the remaining log directories of all nodes (they may allow a more complete \
                 recovery)";
            assessment.diagnosis.not_checked.push(NotChecked::new(Unchecked::LogDirs, gap));
        }
        Err(_) => {}
    }
}

/// Turns the advice to recover without the lost voters into a command, if these files are enough
/// for that. Returns false if the plan has no such advice.
fn offer_repair_without_lost_voters(assessment: &mut Assessment) -> bool {
    let mut options = assessment.evident_options();
    let Assessment { cluster, plan, .. } = assessment;
    let mut steps = plan.steps.iter_mut();
    let Some(step) = steps.find(|step| step.advises_recover() && step.is_for_lost_voters()) else {
        return false;
    };

    options.topics_to_undelete.clear();
    options.lost_nodes = cluster.absent_voters().iter().map(|id| id.0).collect();
    if let Ok(repair) = try_repair(cluster, &mut options) {
        step.action = to_action(&options, repair);
    }
    true
}

/// A deletion is most likely as it was meant, unless the nodes were stopped just after it, and no
/// error accounts for that.
fn may_want_to_undelete(diagnosis: &Diagnosis) -> bool {
    diagnosis.worst_severity_once_started() != Some(Severity::Error)
        && diagnosis.actionable_causes().any(|cause| cause.problem.code == Code::DeletedTopicData)
}

/// The nodes of each history that competes with the copy to keep, the newest log first.
fn other_sides_of_split_brain(cluster: &Cluster) -> Vec<Vec<NodeIndex>> {
    let mut sides = Vec::new();
    for fork in &cluster.forks {
        if fork.kind == ForkKind::SplitBrain
            && !fork.has_equal_states
            && cluster.damaged_headers.is_empty()
        {
            let others =
                fork.newest_per_side.into_iter().filter(|&it| !cluster.agrees_with_best(it));
            sides.extend(others.map(|node| cluster.lineage_of(node).nodes.clone()));
        }
    }
    sides.into_iter().unique().collect()
}

/// The repair with the metadata of these nodes as its source. `None` if `recover` would refuse.
fn step_for_other_side(
    options: &RecoverOptions,
    cluster: &Cluster,
    nodes: &[NodeIndex],
) -> Option<Step> {
    // One side may need a release that the other must not be given.
    let source_copy = Some(cluster.nodes[nodes[0]].path().to_owned());
    let mut options = RecoverOptions { source_copy, fallback_release: None, ..options.clone() };
    let repair = try_repair(cluster, &mut options).ok()?;

    let mut ids = cluster.node_ids(nodes);
    ids.sort_unstable();
    let only_if = Some(Condition::KeepsOtherSide { nodes: ids });
    Some(Step { action: to_action(&options, repair), only_if })
}

/// Whether no start mends a problem, although none makes it worse.
fn needs_new_metadata(cause: &Cause) -> bool {
    let has_strayed_data = cause
        .problems()
        .any(|problem| problem.code == Code::StrayDirectory && problem.severity == Severity::Error);
    has_strayed_data || cause.fatal_config().is_some()
}

/// Adds a release to `options` if the repair needs one.
fn try_repair<'a>(
    cluster: &'a Cluster,
    options: &mut RecoverOptions,
) -> Result<Repair<'a>, Refusal> {
    let clusters = std::slice::from_ref(cluster);
    let result = choose_repair_after_preparations(clusters, &[], options);
    if !result.as_ref().is_err_and(|refusal| refusal.reason == Reason::NeedsOption) {
        return result;
    }

    // The operator knows the release. Any will show whether that is all that is missing.
    let latest = levels::latest_level_by_release().last();
    options.fallback_release = latest.map(|(release, _)| release.to_string());
    choose_repair_after_preparations(clusters, &[], options)
}

fn to_action(options: &RecoverOptions, repair: Repair<'_>) -> Action {
    let Repair { notes, preparations, .. } = repair;
    let is_lossless = notes.finish().iter().all(|note| note.section != NoteSection::Lost);
    let command = Command::needing_no_cluster(["kraftlens", "recover", "PATH..."]);
    Action::Recover { preparations, command, options: to_arguments(options), is_lossless }
}

/// The step comes before anything that changes a file or starts a node. Returns its index.
fn insert_step(steps: &mut Vec<Step>, options: &RecoverOptions, repair: Repair<'_>) -> usize {
    let action = to_action(options, repair);
    // No other copy could do better.
    if matches!(action, Action::Recover { is_lossless: true, .. }) {
        steps.retain(|step| step.action != Action::FindCopy);
    }

    let precautions = steps.iter().take_while(|step| match &step.action {
        Action::Stop { .. } => step.only_if.is_none(),
        Action::Backup { .. } | Action::FindCopy => true,
        Action::Fix { fix, .. } => fix.is_mount(),
        _ => false,
    });
    let mut index = precautions.count();

    // It takes the place of advice that says the same, and what that has before it stays there.
    if let Some(advice) = steps.iter().position(Step::advises_recover) {
        steps.remove(advice);
        if steps[index..advice].iter().all(|step| matches!(step.action, Action::Fix { .. })) {
            index = advice;
        }
    }

    let clause = "if the deletion was a mistake";
    let only_if = action.undeletes().then_some(Condition::Other { clause });
    steps.insert(index, Step { action, only_if });
    index
}

fn to_arguments(options: &RecoverOptions) -> Vec<RecoverArgument> {
    let mut args = Vec::new();
    if let Some(path) = &options.source_copy {
        args.push(RecoverArgument::Source(path.clone()));
    }
    for key in &options.drop_configs {
        args.push(RecoverArgument::DropConfig(key.clone()));
    }
    for topic in &options.topics_to_undelete {
        args.push(RecoverArgument::Undelete(topic.clone()));
    }
    for &id in &options.lost_nodes {
        args.push(RecoverArgument::LostNode(id));
    }
    if options.fallback_release.is_some() {
        args.push(RecoverArgument::Release);
    }
    args
}

impl Assessment {
    /// Whether its plan has `recover` as a step.
    pub fn offers_recover(&self) -> bool {
        self.plan.steps.iter().any(|step| matches!(step.action, Action::Recover { .. }))
    }

    /// Gives that step the command line that reads the same files.
    pub(crate) fn set_recover_command(&mut self, line: &Command) {
        // It needs other files then.
        if self.cluster.nodes.iter().any(|node| node.log.is_masked()) {
            return;
        }
        for step in &mut self.plan.steps {
            if let Action::Recover { command, .. } = &mut step.action {
                command.clone_from(line);
            }
        }
    }

    /// A way without new metadata that loses nothing.
    pub(crate) fn simpler_repair(&self) -> Option<SimplerRepair> {
        if self.steps_fall_short() || self.plan.safety_of_given_nodes() != Safety::Safe {
            return None;
        }
        let has_edit =
            self.plan.steps.iter().any(|step| matches!(step.action, Action::Edit { .. }));
        let has_error = self.diagnosis.worst_severity_once_started() == Some(Severity::Error);
        let needs_backup = self.plan.loss.tails.iter().any(|tail| tail.needs_backup());
        if self.diagnosis.outcome.is_intact() && !has_edit && !has_error && !needs_backup {
            return Some(SimplerRepair::PlainStart);
        }

        // A problem of the state takes a running cluster to mend.
        if self.diagnosis.actionable_causes().all(|cause| cause.scope == Scope::State) {
            return None;
        }
        Some(SimplerRepair::ByHand)
    }

    /// Whether the cluster can do without new metadata, and would still have each of its problems.
    /// `remaining` are those of the repaired cluster.
    pub(crate) fn gains_nothing(&self, remaining: &[(Code, Severity)]) -> bool {
        if self.steps_fall_short() || self.diagnosis.worst_severity_once_started().is_none() {
            return false;
        }
        self.diagnosis.actionable_causes().all(|cause| {
            let problem = &cause.problem;
            remaining.iter().any(|&(code, level)| code == problem.code && level >= problem.severity)
        })
    }

    fn steps_fall_short(&self) -> bool {
        self.plan.safety == Safety::DoNotStart
            || !self.plan.loss.is_empty()
            || self.diagnosis.actionable_causes().any(needs_new_metadata)
    }

    /// The options without which a repair would not mend what the diagnosis has found.
    fn evident_options(&self) -> RecoverOptions {
        let mut options = RecoverOptions::default();
        let fatal = self.diagnosis.actionable_causes().filter_map(Cause::fatal_config);
        let keys =
            fatal.flat_map(|problem| problem.subjects.ids()).filter_map(SubjectId::config_key);
        options.drop_configs = keys.unique().map(str::to_owned).collect();

        let loss = &self.plan.loss;
        let loses_only_deleted = self.plan.safety_of_given_nodes() == Safety::Safe
            && !self.diagnosis.actionable_causes().any(needs_new_metadata)
            && loss.offsets.is_empty()
            && loss.replicas.iter().all(|replica| replica.fate == ReplicaFate::Deleted);
        if loses_only_deleted {
            let topics = loss.replicas.iter().map(|replica| replica.topic.clone());
            options.topics_to_undelete = topics.unique().collect();
        }
        options
    }
}
