//! Turns a diagnosis into one ordered list of steps for the whole cluster, and simulates the steps
//! before they are shown.
//!
//! Only this module advises changing a file or starting a voter. Its steps are manual ones: stop,
//! start and wait; move and copy files; change ownership and `meta.properties`; run Kafka's own
//! tools. If these cannot save the partition data, the advice is not to start, and `repair` chooses
//! new metadata that can.

mod backup_first;
mod broker_start;
mod describe;
mod findings;
mod node_repair;
mod planner;
mod premises;
mod recover_argument;
pub(crate) mod repair;
pub mod revert;
mod running;
mod simulation;
mod stops;
pub(crate) mod upgrade;

pub use crate::predict::Safety;
pub(crate) use broker_start::{EarlierSteps, StartAdvisor};
pub(crate) use describe::instructions::{
    IF_DATA_IS_LOST, Instruction, InstructionOptions, SEE_LAST_RESORTS,
};
pub(crate) use describe::{describe_fix, with_condition};
pub(crate) use findings::{add_gaps_of_trails, find_newest_cluster};
pub use planner::plan;
pub(crate) use premises::Premises;
pub use recover_argument::RecoverArgument;
pub use repair::Preparation;
pub use running::assess_until_confirmed;
pub(crate) use simulation::Simulation;

use crate::base::ids::{NodeId, Offset, Uuid};
use crate::base::problem::{Command, Fix, FixAction, When};
use crate::base::text::{serialize_path, serialize_paths};
use crate::diagnosis::{DiagnoseOptions, Diagnosis, diagnose};
use crate::evidence::{Cluster, NodeIndex};
use crate::image::Progress;
use crate::log::has_metadata_dir_name;
use crate::predict::{Loss, MissingInput, UnknownReason, Verdict, choose_worst_copies};
use crate::source::is_apple_double;
use serde::Serialize;
use std::path::PathBuf;

/// The steps for one cluster, in the order in which to take them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Whether the steps lose nothing. It is `Safe` only with a [`Proof`] for the start after them.
    ///
    /// [`Proof`]: crate::diagnosis::Proof
    pub safety: Safety,
    /// The same, as far as the simulation of the nodes that were passed shows.
    simulated_safety: Safety,
    /// The missing input, if that is the only reason why [`Self::safety`] is unknown.
    pub missing_input: Option<MissingInput>,
    /// Empty if there is nothing to do.
    pub steps: Vec<Step>,
    /// The backup that comes first if a partition is in danger. It may be in several lists, or in
    /// none.
    pub(crate) backup: Option<Fix>,
    /// What the steps would lose. If the plan is not to start, this is the loss of the best
    /// startup.
    pub loss: Loss,
}

/// One thing to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// What to do.
    pub action: Action,
    /// The step's own condition. [`Plan::condition`] also considers whether the files are copies.
    pub only_if: Option<Condition>,
}

impl Step {
    /// Follows the advice of a cause. The condition of the fix becomes that of the step.
    fn for_cause(cause_index: usize, nodes: Vec<NodeIndex>, mut fix: Fix) -> Self {
        let only_if = fix.when.take().map(Condition::from);
        Self { action: Action::Fix { cause_index, nodes, fix }, only_if }
    }

    /// Advice that belongs to the whole plan. It is shown with the first problem.
    fn advice(fix: Fix) -> Self {
        Self::for_cause(0, Vec::new(), fix)
    }

    fn fix(&self) -> Option<&Fix> {
        if let Action::Fix { fix, .. } = &self.action { Some(fix) } else { None }
    }

    /// The reverse of [`Self::for_cause`].
    fn into_fix(self) -> Option<Fix> {
        let Action::Fix { fix, .. } = self.action else { return None };
        Some(Fix { when: self.only_if.as_ref().and_then(Condition::to_when), ..fix })
    }

    fn cause_index(&self) -> Option<usize> {
        if let Action::Fix { cause_index, .. } = self.action { Some(cause_index) } else { None }
    }

    /// Whether the step is part of a startup that loses data.
    fn starts_with_loss(&self) -> bool {
        self.only_if == Some(Condition::LossAccepted)
    }

    /// Whether it is the advice to run `recover`, in words.
    fn advises_recover(&self) -> bool {
        let Action::Fix { fix, .. } = &self.action else { return false };
        matches!(fix.action, FixAction::Recover(_))
    }

    /// Whether the step is only for the case that voters are permanently lost.
    fn is_for_lost_voters(&self) -> bool {
        matches!(self.only_if, Some(Condition::VotersLost { .. }))
    }

    /// Whether the step has a condition that only the operator can check.
    fn asks_operator(&self) -> bool {
        matches!(
            self.only_if,
            Some(Condition::NoLeader | Condition::Dangerous { .. } | Condition::Other { .. })
        )
    }
}

/// What a step does. A node is given by the index of its copy, since two backups have the same ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case", rename_all_fields = "camelCase")]
pub enum Action {
    /// Stop these nodes, and keep them from restarting.
    Stop {
        /// Never empty.
        #[serde(rename = "copies")]
        nodes: Vec<NodeIndex>,
    },
    /// Copy these directories to a safe place.
    Backup {
        /// Metadata directories, or log directories if partitions are in danger.
        #[serde(serialize_with = "serialize_paths")]
        paths: Vec<PathBuf>,
    },
    /// Diagnose again, with the files of these voters too. Empty if the voters are unknown.
    #[serde(rename = "inspect")]
    AuditWithVoters {
        /// Their node ids.
        voters: Vec<NodeId>,
    },
    /// Diagnose again, with the metadata of these brokers too: it may be newer than the log that
    /// the plan copies.
    #[serde(rename = "inspect-brokers")]
    AuditWithBrokers {
        /// Their node ids; never empty.
        brokers: Vec<NodeId>,
    },
    /// Diagnose again with `--deep`: a replica that the plan copies has data that was not checked.
    VerifyDeep,
    /// Look for a better copy of the metadata than any that is here.
    FindCopy,
    /// Diagnose again with the original files: the repair copies this node's metadata, of which
    /// only a masked copy is here.
    UseOriginal {
        /// The node whose metadata is masked.
        #[serde(rename = "copy")]
        node: NodeIndex,
    },
    /// Plan a repair with new metadata. It takes the place of the later steps, which lose more or
    /// do not bring the cluster back.
    Recover {
        /// What to do first, or `recover` refuses.
        preparations: Vec<Preparation>,
        /// The command line, up to its paths.
        #[serde(skip)]
        command: Command,
        /// The options to add. The operator has to fill in a `VERSION`.
        #[serde(skip)]
        options: Vec<RecoverArgument>,
        /// Whether the repair expects to lose nothing.
        is_lossless: bool,
    },
    /// Change a stopped node's files.
    Edit {
        /// Whose files they are.
        #[serde(rename = "copy")]
        node: NodeIndex,
        /// The change.
        edit: FileEdit,
    },
    /// Start these nodes, and no others yet.
    Start {
        /// Never empty.
        #[serde(rename = "copies")]
        nodes: Vec<NodeIndex>,
    },
    /// Wait until a leader has committed this offset, as the command shows.
    WaitForLeader {
        /// The last offset of the log to keep.
        offset: Offset,
        /// Shows the replication status of the quorum.
        #[serde(skip)]
        command: Command,
    },
    /// Give a new machine the identity of a lost voter, and a copy of a node's log.
    ReplaceVoter {
        /// Its node id.
        voter: NodeId,
        /// Its directory id, in a dynamic quorum (KIP-853).
        directory_id: Option<Uuid>,
        /// The node whose log is copied.
        #[serde(rename = "sourceCopy")]
        source: NodeIndex,
    },
    /// Follow the advice of a problem, which is an index into the causes of the diagnosis.
    Fix {
        /// The index of the problem.
        #[serde(skip)]
        cause_index: usize,
        /// The nodes whose files it is about. Empty if it is about the cluster.
        #[serde(rename = "copies")]
        nodes: Vec<NodeIndex>,
        /// Its advice, without a condition: the step has that. In JSON, its kind.
        #[serde(serialize_with = "serialize_kind")]
        #[cfg_attr(test, schemars(with = "String"))]
        fix: Fix,
    },
}

impl Action {
    /// The IDs of the nodes that it stops or starts, or whose files it is about. A copy whose ID
    /// is unknown is left out.
    pub fn node_ids(&self, cluster: &Cluster) -> Vec<NodeId> {
        let copies = match self {
            Self::Fix { fix, .. } if !fix.nodes().is_empty() => return fix.nodes().to_vec(),
            Self::ReplaceVoter { voter, .. } => return vec![*voter],
            Self::Backup { paths } => &cluster.owners_of(paths),
            Self::Stop { nodes } | Self::Start { nodes } | Self::Fix { nodes, .. } => nodes,
            Self::UseOriginal { node } | Self::Edit { node, .. } => std::slice::from_ref(node),
            _ => &[],
        };
        cluster.node_ids(copies)
    }

    /// Whether it backs up every log directory of this broker.
    fn backs_up(&self, broker: NodeId, cluster: &Cluster) -> bool {
        let Self::Backup { paths } = self else { return false };
        let current = cluster.one_copy_per_node().into_iter();
        let mut nodes = current.map(|index| &cluster.nodes[index]);
        let Some(node) = nodes.find(|node| node.id() == Some(broker)) else { return false };

        !node.log_dirs.is_empty()
            && node.log_dirs.iter().all(|disk| paths.iter().any(|path| **path == *disk.path))
    }

    /// See [`Fix::backup_instead`].
    pub fn backup_instead(&self) -> &[NodeId] {
        if let Self::Fix { fix, .. } = self { fix.backup_instead() } else { &[] }
    }
}

fn serialize_kind<S: serde::Serializer>(fix: &Fix, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(fix.action.kind())
}

/// A change to a node's files that takes no more than `mv`, `cp`, `chown` or an editor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case", rename_all_fields = "camelCase")]
pub enum FileEdit {
    /// Move files or directories out of the log directory, and keep them.
    MoveAway {
        /// The files or directories.
        #[serde(serialize_with = "serialize_paths")]
        paths: Vec<PathBuf>,
    },

    /// Give a file or directory another name.
    Rename {
        /// The present path.
        #[serde(serialize_with = "serialize_path")]
        from: PathBuf,
        /// The path at which Kafka expects it.
        #[serde(serialize_with = "serialize_path")]
        to: PathBuf,
    },
    /// Put a copy of a metadata or partition directory in the place of another, which is moved away
    /// if it exists.
    CopyLog {
        /// The directory to copy.
        #[serde(serialize_with = "serialize_path")]
        from: PathBuf,
        /// The one to replace.
        #[serde(serialize_with = "serialize_path")]
        to: PathBuf,
    },
    /// Put the contents of a backup into a log directory, whose own contents are moved away. The
    /// directory itself stays, since it is often a mount point.
    RestoreLogDir {
        /// The backup of the log directory.
        #[serde(serialize_with = "serialize_path")]
        from: PathBuf,
        /// The log directory.
        #[serde(serialize_with = "serialize_path")]
        to: PathBuf,
    },
    /// Write a `meta.properties` or a `partition.metadata` with these lines. An existing one is
    /// moved away first.
    #[serde(rename = "write-identity")]
    WriteMetaProperties {
        /// The file.
        #[serde(serialize_with = "serialize_path")]
        path: PathBuf,
        /// Each with a key and a value.
        lines: Vec<String>,
    },
    /// Delete the `._*` files that macOS has left in and below a directory.
    DeleteAppleDoubles {
        /// The directory.
        #[serde(serialize_with = "serialize_path")]
        path: PathBuf,
    },
    /// Give a directory and all in it to this user.
    ChangeOwner {
        /// The directory.
        #[serde(serialize_with = "serialize_path")]
        path: PathBuf,
        /// The user that Kafka runs as.
        uid: u32,
    },
}

impl FileEdit {
    /// Whether the edit changes nothing outside `dir`.
    fn changes_only(&self, dir: &std::path::Path) -> bool {
        match self {
            Self::MoveAway { paths } => paths.iter().all(|path| path.starts_with(dir)),
            Self::Rename { to, .. } | Self::CopyLog { to, .. } => to.starts_with(dir),
            Self::RestoreLogDir { .. }
            | Self::WriteMetaProperties { .. }
            | Self::DeleteAppleDoubles { .. }
            | Self::ChangeOwner { .. } => false,
        }
    }

    /// Whether its source is in a bundle, which has only a summary of each partition.
    fn copies_partitions_from_bundle(&self, cluster: &Cluster) -> bool {
        let log_dir = match self {
            Self::CopyLog { from, .. } if !has_metadata_dir_name(from) => from.parent(),
            Self::RestoreLogDir { from, .. } => Some(from.as_path()),
            _ => None,
        };
        cluster.log_dirs().any(|disk| disk.has_only_summaries && log_dir == Some(&disk.path))
    }

    fn removes(&self, file: &std::path::Path) -> bool {
        match self {
            Self::DeleteAppleDoubles { path } => file.starts_with(path) && is_apple_double(file),
            _ => self.moved_away_paths().iter().any(|path| path == file),
        }
    }

    fn moved_away_paths(&self) -> &[PathBuf] {
        if let Self::MoveAway { paths } = self { paths } else { &[] }
    }
}

/// What only the operator can know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Condition {
    /// The quorum has a leader.
    HasLeader,
    /// The quorum has a leader, which has committed this offset.
    #[serde(rename = "leader-has")]
    LeaderHasOffset {
        /// The last offset that the nodes here are known to have had.
        offset: Offset,
    },
    /// These voters will never return with their disks.
    VotersLost {
        /// Their node ids.
        voters: Vec<NodeId>,
    },
    /// The check or the backup that an earlier step asks for is done.
    Checked,
    /// The audit with the `server.properties` that an earlier step asks for shows no risk.
    ConfigsChecked,
    /// The `server.properties` that were not passed are those that the nodes last ran with.
    ConfigsUnchanged,
    /// The operator accepts the plan's loss.
    LossAccepted,
    /// After a split brain, the operator prefers the metadata of these nodes.
    KeepsOtherSide {
        /// Their node ids.
        nodes: Vec<NodeId>,
    },
    /// These are the node's own files, or a complete copy made after it stopped.
    NotCopies,
    /// The quorum has no leader, so a node that starts takes part in the election.
    NoLeader,
    /// The step can delete messages, open access or cut off a node, and the operator accepts that.
    Dangerous {
        /// Such as `if you accept that this could delete messages`.
        #[serde(skip)]
        clause: &'static str,
        /// See [`When::LastResort`].
        #[serde(skip)]
        is_last_resort: bool,
    },
    /// Something else that only the operator knows.
    Other {
        /// Such as `if the disk is new`.
        #[serde(skip)]
        clause: &'static str,
    },
}

impl From<When> for Condition {
    fn from(when: When) -> Self {
        match when {
            When::NoLeader => Self::NoLeader,
            When::Clause(clause) => Self::Other { clause },
            When::Dangerous(clause) => Self::Dangerous { clause, is_last_resort: false },
            When::LastResort(clause) => Self::Dangerous { clause, is_last_resort: true },
        }
    }
}

impl Condition {
    /// The same condition for a fix. `None` if only the steps of a plan can have it.
    fn to_when(&self) -> Option<When> {
        match *self {
            Self::NoLeader => Some(When::NoLeader),
            Self::Other { clause } => Some(When::Clause(clause)),
            Self::Dangerous { clause, is_last_resort: false } => Some(When::Dangerous(clause)),
            Self::Dangerous { clause, is_last_resort: true } => Some(When::LastResort(clause)),
            _ => None,
        }
    }

    /// Whether its steps give up messages, or prepare for that.
    pub(crate) fn is_last_resort(&self) -> bool {
        matches!(self, Self::Dangerous { is_last_resort: true, .. })
    }
}

impl Plan {
    /// Whether the steps lose nothing on the nodes that were passed. The advice is based on this,
    /// so that passing more healthy nodes does not change it.
    pub fn safety_of_given_nodes(&self) -> Safety {
        self.simulated_safety
    }

    /// `simulated` is the verdict on a start after the steps, which cause [`Self::loss`].
    fn set_safety(&mut self, simulated: Option<&Verdict>, diagnosis: &Diagnosis) {
        self.simulated_safety = simulated.map_or(Safety::Unknown, Verdict::safety);
        self.safety = self.simulated_safety;
        self.missing_input = None;
        if self.simulated_safety != Safety::Safe {
            return;
        }

        let proofs = diagnosis.proofs.after_steps(&diagnosis.causes, &self.loss);
        let proof = match simulated {
            Some(Verdict::Safe(no_loss)) => proofs.complete(*no_loss).map_err(|it| it.reason),
            _ => Err(UnknownReason::Problems),
        };
        if let Err(reason) = proof {
            self.safety = Safety::Unknown;
            let configs = reason.is_lack_of_configs().then_some(MissingInput::Configs);
            self.missing_input = diagnosis.outcome.missing_input.or(configs);
        }
    }

    /// If the plan only says to look for a better copy, adds what to do when there is none.
    fn add_way_on_without_copy(&mut self) {
        let has_way_on = self.steps.iter().any(|step| {
            matches!(step.action, Action::Recover { .. } | Action::UseOriginal { .. })
                || step.starts_with_loss()
        });
        if has_way_on || self.steps.iter().all(|step| step.action != Action::FindCopy) {
            return;
        }

        let action = "run `kraftlens recover` on the log directories of all nodes. It rebuilds the \
            metadata from what is left, or says what else it needs";
        self.steps.push(Step::advice(Fix::new(action).when("if there is no other copy")));
    }

    /// Whether it has steps for the case that voters are permanently lost.
    pub(crate) fn replaces_voters(&self) -> bool {
        self.steps.iter().any(|step| {
            let rebuilds_quorum =
                matches!(step.action, Action::ReplaceVoter { .. } | Action::Recover { .. })
                    || step.advises_recover();
            rebuilds_quorum && step.is_for_lost_voters()
        })
    }

    /// Whether every step is the advice for one problem, and can be shown under that problem.
    pub(crate) fn has_only_advice_steps(&self) -> bool {
        self.steps.iter().all(|step| matches!(step.action, Action::Fix { .. }))
    }
}

/// The whole answer for one cluster. Every command that judges a cluster renders one of these.
#[derive(Clone, Debug)]
pub struct Assessment {
    /// What is on the disks.
    pub cluster: Cluster,
    /// What is wrong.
    pub diagnosis: Diagnosis,
    /// What to do.
    pub plan: Plan,
}

/// Diagnoses a cluster and plans its repair. Returns `None` if `progress` cancels.
pub fn assess(
    cluster: Cluster,
    options: &DiagnoseOptions,
    progress: &dyn Progress,
) -> Option<Assessment> {
    let mut assessment = assess_by_hand(cluster, options, progress)?;
    revise_plan(&mut assessment);

    let is_past = options.audit_options.overrides.is_past_state
        || assessment.cluster.best_node().log.cutoff_offset().is_some();
    if is_past {
        assessment.remove_steps();
    }
    Some(assessment)
}

/// Runs all passes over a finished plan. The planner itself knows only manual steps, and assumes
/// that the nodes are stopped.
fn revise_plan(assessment: &mut Assessment) {
    // Whether `recover` does better is only known once the steps by hand have been simulated.
    repair::offer_repair(assessment);
    // If `recover` was not offered, the plan may end with the search for a better copy.
    assessment.plan.add_way_on_without_copy();
    // `whatif` has to see all the steps that stop a running node, and `recover` is one of them.
    running::keep_cluster_running(assessment);
    // Only now is it known whether the answer says "Do not start".
    assessment.grade_reason_not_to_start();
    // All starts are known now.
    broker_start::decide_starts(assessment);
    // All steps that need a backup are known now.
    backup_first::insert_backups(assessment);
    // A proven start may make a stop cheaper. No backup has to wait for it.
    stops::price_stops(assessment);
}

/// Like [`assess`], but without trying a repair with new metadata.
pub(crate) fn assess_by_hand(
    mut cluster: Cluster,
    options: &DiagnoseOptions,
    progress: &dyn Progress,
) -> Option<Assessment> {
    choose_worst_copies(&mut cluster);
    let mut diagnosis = diagnose(&cluster, options, progress)?;
    stops::offer_election(&cluster, &mut diagnosis);
    let plan = plan(&cluster, &diagnosis);
    Some(Assessment { cluster, diagnosis, plan })
}

impl Assessment {
    /// The answer in a few sentences: the worst problem, or the situation.
    pub fn headline(&self) -> String {
        self.headline_lines().join(" ")
    }

    /// The headline as separate lines. If starting is unsafe, the first line begins by saying so.
    pub(crate) fn headline_lines(&self) -> Vec<String> {
        let mut lines = self.diagnosis.headline_lines(&self.cluster);
        if let Some(warning) = self.verdict_warning()
            && let Some(first) = lines.first_mut()
        {
            *first = format!("{warning} {first}");
        }
        lines.extend(self.diagnosis.assumed_join.clone());
        lines
    }

    /// The fixes that the plan has for one cause, with their conditions. For a note, this returns
    /// its advice, although that is not among the steps.
    pub(crate) fn fixes_for_cause(
        &self,
        index: usize,
    ) -> impl Iterator<Item = (&Fix, Option<Condition>)> {
        let steps = self.plan.steps.iter().filter_map(move |step| match &step.action {
            Action::Fix { cause_index, fix, .. } if *cause_index == index => {
                Some((fix, step.only_if.clone()))
            }
            _ => None,
        });
        let note = self.diagnosis.causes.get(index).filter(|cause| !cause.needs_action());
        let advice = note.into_iter().flat_map(|cause| &cause.problem.fixes);
        steps.chain(advice.map(|fix| (fix, fix.when.map(Condition::from))))
    }
}
