//! Steps, conditions and losses in English. Text is output only: nothing reads it back.

mod first_steps;
pub(super) mod instructions;
pub(super) mod path_names;
mod shell_commands;

use super::{
    Action, Assessment, Condition, FileEdit, Plan, Preparation, RecoverArgument, Safety, Step,
};
use crate::base::problem::{Code, Command, Fix, FixAction, When};
use crate::base::text::{
    Detail, ShortForm, Thousands, counted, join_all_with_noun, join_and, sentence_to_clause,
};
use crate::diagnosis::{Cause, count_strayed_messages, describe_objects};
use crate::evidence::{Cluster, NodeIndex};
use crate::log::file_name;
use crate::predict::{Loss, MessageLoss, MissingInput, ReplicaFate, Verdict};
use itertools::Itertools as _;
use path_names::{PathNames, USE_OWN_FILES, quote};
use std::collections::BTreeSet;
use std::path::Path;

const KAFKA_USER: &str = "the Kafka user";

/// `if it never comes back, unregister broker 2`. The instruction may be a full sentence.
pub(crate) fn with_condition(condition: &str, instruction: &str) -> String {
    format!("{condition}, {}", sentence_to_clause(instruction))
}

/// Running nodes by their ids. Unlike in other lists, none is left out.
pub(super) fn format_node_ids(cluster: &Cluster, nodes: &[NodeIndex]) -> String {
    if is_every_given_node(cluster, nodes) {
        return "all nodes".to_owned();
    }
    list_node_ids(cluster, nodes)
}

fn is_every_given_node(cluster: &Cluster, nodes: &[NodeIndex]) -> bool {
    nodes.len() > 1 && nodes.len() == cluster.one_copy_per_node().len()
}

/// Whether the step that starts these nodes says "all nodes". It must not seem to include a voter
/// whose start was not simulated.
pub(super) fn starts_all_nodes(cluster: &Cluster, nodes: &[NodeIndex]) -> bool {
    is_every_given_node(cluster, nodes) && !cluster.may_have_absent_voters()
}

fn list_node_ids(cluster: &Cluster, nodes: &[NodeIndex]) -> String {
    let ids: Option<Vec<String>> =
        nodes.iter().map(|&node| Some(cluster.nodes[node].id()?.to_string())).collect();
    match ids.as_deref() {
        Some(ids @ [_, ..]) => join_all_with_noun("node", ids),
        _ => cluster.all_node_names(nodes),
    }
}

impl Plan {
    /// The step at `index` as an instruction with its condition, without a capital or a full stop.
    /// Names are not escaped for a terminal. Panics if there is no such step.
    pub fn describe_step(&self, index: usize, cluster: &Cluster) -> String {
        let action = self.steps[index].action.describe(cluster);
        match self.condition(index, cluster) {
            Some(condition) => with_condition(&condition.describe(), &action),
            None => action,
        }
    }
}

impl Step {
    /// Shortens any long list in a sentence about this step.
    fn shorten(&self, text: String, detail: Detail) -> String {
        match self.fix() {
            Some(fix) => fix.shorten(text, detail),
            None => text,
        }
    }

    pub(super) fn describe_condition(&self) -> Option<String> {
        self.only_if.as_ref().map(Condition::describe)
    }
}

impl Action {
    pub(super) fn describe(&self, cluster: &Cluster) -> String {
        match self {
            Self::Stop { nodes } => {
                format!("stop {} and disable automatic restarts", format_node_ids(cluster, nodes))
            }
            Self::Backup { paths } => PathNames::new(cluster).describe_backup(paths),
            Self::AuditWithVoters { voters } if voters.is_empty() => {
                "run `kraftlens audit` on the log directories of all controllers together"
                    .to_owned()
            }
            Self::AuditWithVoters { voters } => {
                format!(
                    "run `kraftlens audit` again, and pass the log directories of {} too",
                    join_all_with_noun("voter", voters)
                )
            }
            Self::AuditWithBrokers { brokers } => format!(
                "run `kraftlens audit` again, and pass the log directories of {} too. Their \
                 metadata may be newer",
                join_all_with_noun("broker", brokers)
            ),
            Self::VerifyDeep => {
                "run `kraftlens verify --deep` on the same paths, because the data to \
                 copy was not checked. If it shows other steps, follow those instead"
                    .to_owned()
            }
            Self::FindCopy => {
                "look for intact metadata on a broker or in a backup, and audit again with its path"
                    .to_owned()
            }
            Self::UseOriginal { node } => format!(
                "run `kraftlens audit` again with the original files of {}, or a bundle made \
                 with --reveal. The recovery needs its metadata, and this copy is masked",
                cluster.node_name(*node)
            ),
            Self::Recover { preparations, options, .. } => {
                describe_recover(cluster, preparations, options)
            }
            Self::Edit { node, edit } => describe_edit(cluster, *node, edit),
            Self::Start { nodes } if starts_all_nodes(cluster, nodes) => {
                "start all nodes".to_owned()
            }
            Self::Start { nodes } => format!("start {}", list_node_ids(cluster, nodes)),
            Self::WaitForLeader { offset, .. } => {
                format!(
                    "wait until there is a leader and a majority of the voters are past offset \
                     {offset}"
                )
            }
            Self::ReplaceVoter { voter, directory_id, source } => {
                let directory =
                    directory_id.map_or_else(String::new, |id| format!(" and directory.id={id}"));
                let log = cluster.nodes[*source].metadata_dir().unwrap_or_default();
                format!(
                    "copy {} and the meta.properties next to it to a new log directory, and set \
                     node.id={voter}{directory} there. Do both as {KAFKA_USER}. Start that node \
                     before any broker",
                    PathNames::new(cluster).with_node(&log)
                )
            }
            Self::Fix { fix, nodes, .. } if nodes.is_empty() || cluster.nodes.len() == 1 => {
                describe_fix(fix, cluster)
            }
            Self::Fix { fix: Fix { action: FixAction::Mount(volume), .. }, nodes, .. } => {
                volume.describe_mount(&format!("it on {}", cluster.all_node_names(nodes)))
            }
            Self::Fix { fix, nodes, .. } => {
                let on_nodes = format!("on {}", cluster.all_node_names(nodes));
                with_condition(&on_nodes, &describe_fix(fix, cluster))
            }
        }
    }

    /// Whether it is a repair that brings deleted topics back.
    pub(super) fn undeletes(&self) -> bool {
        let Self::Recover { options, .. } = self else { return false };
        options.iter().any(|option| matches!(option, RecoverArgument::Undelete(_)))
    }

    /// The command that carries out the step, or shows when it is done.
    pub(crate) fn command(&self) -> Option<Command> {
        match self {
            Self::WaitForLeader { command, .. } => Some(command.clone()),
            Self::Fix { fix, .. } => fix.command_to_run().cloned(),
            Self::Recover { command, options, .. } => {
                let mut command = command.clone();
                command.argv.extend(options.iter().map(ToString::to_string));
                command.argv.extend(["--out", "recovery.plan"].map(String::from));
                Some(command)
            }
            _ => None,
        }
    }
}

/// A fix without its condition and its command.
pub(crate) fn describe_fix(fix: &Fix, cluster: &Cluster) -> String {
    let changes_files = matches!(fix.action, FixAction::EditFiles(_) | FixAction::Format { .. });
    if changes_files && cluster.has_archive_or_bundle() {
        return format!("{}. {USE_OWN_FILES}", fix.text());
    }
    fix.text()
}

fn describe_edit(cluster: &Cluster, node: NodeIndex, edit: &FileEdit) -> String {
    let names = PathNames::new(cluster);
    let mut text = format!("as {}, ", edit.user());
    if let Some(file) = edit.overwritten_file(&cluster.nodes[node]) {
        text += &format!("move the old {} out of the log directory, and ", file_name(file));
    }
    text += &edit.describe(&names);

    if edit.copies_partitions_from_bundle(cluster) {
        text += ". Copy from the original directory, because a bundle has no messages";
    }
    names.on_node(node, text)
}

fn describe_recover(
    cluster: &Cluster,
    preparations: &[Preparation],
    options: &[RecoverArgument],
) -> String {
    let mut text = "with all nodes stopped, ".to_owned();
    if !preparations.is_empty() {
        text += &format!("as {KAFKA_USER}, ");
        let names = PathNames::new(cluster);
        text += &preparations.iter().map(|it| it.describe(&names)).join(", ");
        text += ", then ";
    }
    text += "create a recovery plan";
    if cluster.nodes.iter().any(|node| node.log.is_masked()) {
        text += " from bundles made with --reveal";
    }

    if options.contains(&RecoverArgument::Release) {
        text += " (VERSION is your Kafka release)";
    }
    text
}

impl FileEdit {
    /// The user who should make the edit. Root would follow any link that Kafka's user has planted,
    /// and could leave files that Kafka cannot read.
    pub(super) fn user(&self) -> &'static str {
        if matches!(self, Self::ChangeOwner { .. }) { "root" } else { KAFKA_USER }
    }

    fn describe(&self, names: &PathNames<'_>) -> String {
        match self {
            Self::MoveAway { paths } => {
                format!("move {} out of the log directory", names.all_local(paths))
            }
            Self::Rename { from, to } => {
                format!(
                    "rename {} to {}",
                    names.local(from),
                    quote(Path::new(to.file_name().unwrap_or_default()))
                )
            }
            Self::CopyLog { from, to } => {
                format!(
                    "move any existing {} out of the log directory, and put a copy of {} in its \
                     place",
                    names.local(to),
                    names.with_node(from)
                )
            }
            Self::RestoreLogDir { from, to } => {
                format!(
                    "move everything out of {}, and copy the contents of {} into it",
                    names.local(to),
                    names.with_node(from)
                )
            }
            Self::WriteMetaProperties { path, lines } => {
                format!("write {} with one line each for {}", names.local(path), join_and(lines))
            }
            Self::DeleteAppleDoubles { path } => {
                format!("delete all ._* files in and below {}", names.local(path))
            }
            Self::ChangeOwner { path, uid } => {
                format!(
                    "make the Kafka user the owner of {} again with `chown -R {uid}`",
                    names.local(path)
                )
            }
        }
    }
}

impl Condition {
    /// A clause that begins with "if" or "once".
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::HasLeader => "once there is a leader".to_owned(),
            Self::LeaderHasOffset { offset } => format!("if a running leader has offset {offset}"),
            Self::VotersLost { voters } if voters.len() == 1 => {
                format!("if {} is permanently lost", join_all_with_noun("voter", voters))
            }
            Self::VotersLost { voters } => {
                format!("if {} are permanently lost", join_all_with_noun("voter", voters))
            }
            Self::Checked => "once you have done that check or backup".to_owned(),
            Self::ConfigsChecked => Fix::IF_NO_RISK.to_owned(),
            Self::ConfigsUnchanged => {
                "if no server.properties has changed since the cluster last ran".to_owned()
            }
            Self::LossAccepted => "if you accept the loss".to_owned(),
            Self::KeepsOtherSide { nodes } => {
                format!(
                    "if you would rather keep the metadata of {}",
                    join_all_with_noun("node", nodes)
                )
            }
            Self::NotCopies => {
                "if you passed the node's own files, or a complete copy made after it stopped"
                    .to_owned()
            }
            Self::NoLeader => When::NoLeader.clause().to_owned(),
            Self::Dangerous { clause, .. } | Self::Other { clause } => (*clause).to_owned(),
        }
    }
}

impl Assessment {
    /// `Do not start node 1.`, if starting on these files is unsafe, or if it would fail and the
    /// plan keeps nodes stopped. Nodes that are already running are not named.
    pub(crate) fn verdict_warning(&self) -> Option<String> {
        if matches!(self.diagnosis.verdict, Verdict::CannotStart(_)) {
            return self.plan.do_not_start_warning(&self.cluster);
        }
        if !self.diagnosis.verdict.forbids_start() {
            return None;
        }
        let warning = self.plan.do_not_start_warning(&self.cluster);
        if warning.is_none() && !self.cluster.has_running_node() {
            return Some("Do not start Kafka on these files.".to_owned());
        }
        warning
    }

    /// What matters most about the steps, in a sentence or two that follow the headline. `None` if
    /// the steps speak for themselves.
    pub(crate) fn plan_summary(&self) -> Option<String> {
        let mut sentences = Vec::new();
        let warning = self.plan.do_not_start_warning(&self.cluster);
        let has_warning = warning.is_some();
        let (needs_warning, prospect) = self.plan.describe_prospect(&self.cluster, has_warning);
        if needs_warning && self.verdict_warning().is_none() {
            sentences.extend(warning);
        }
        sentences.extend(prospect);
        if sentences.is_empty() {
            return None;
        }
        Some(sentences.join(" "))
    }

    /// One phrase for each kind of loss in the plan. Each completes "You could lose". The replicas
    /// of a deleted topic count only if a problem says that the deletion may be a mistake.
    pub(crate) fn describe_loss(&self, detail: Detail) -> Vec<String> {
        self.plan.loss.describe(&self.cluster, self.names_deletions(), detail)
    }

    /// Whether incomplete replicas are all that [`Self::describe_loss`] is about.
    pub(crate) fn loses_only_messages(&self) -> bool {
        let loss = &self.plan.loss;
        let mut fates = loss.replicas.iter().map(|replica| replica.fate);
        let loses_replicas = if self.names_deletions() {
            !loss.replicas.is_empty()
        } else {
            fates.any(|fate| fate != ReplicaFate::Deleted)
        };
        loss.offsets.is_empty() && !loses_replicas && !loss.may_reuse_ids_or_epochs
    }

    fn names_deletions(&self) -> bool {
        let mut problems = self.diagnosis.actionable_causes().flat_map(Cause::problems);
        problems.any(|problem| problem.code == Code::DeletedTopicData)
    }
}

impl Loss {
    fn describe(&self, cluster: &Cluster, names_deletions: bool, detail: Detail) -> Vec<String> {
        let mut phrases = Vec::from_iter(self.describe_metadata(detail));

        if let Some((replicas, topics)) =
            self.describe_replicas(ReplicaFate::RenamedToStray, detail)
        {
            let counts = count_strayed_messages(cluster, self).into_values();
            let messages = match counts.fold(0, u64::saturating_add) {
                0 => "any messages".to_owned(),
                count => counted(Thousands(count), "message", "messages"),
            };
            phrases
                .push(format!("{messages} in {topics} ({replicas} would be renamed to *-stray)"));
        }
        phrases.extend(describe_messages_at_risk(&self.messages, detail));
        if names_deletions
            && let Some((replicas, topics)) = self.describe_replicas(ReplicaFate::Deleted, detail)
        {
            phrases.push(format!(
                "the messages in {topics} (Kafka would finish deleting {replicas}; if that was a \
                 mistake, back up the *-delete directories)"
            ));
        }
        if self.may_reuse_ids_or_epochs {
            phrases.push(
                "new writes, because producer IDs and leader epochs could be reused".to_owned(),
            );
        }
        phrases
    }

    fn describe_metadata(&self, detail: Detail) -> Option<String> {
        let noun = match self.offsets.as_slice() {
            [] => return None,
            [(first, last)] if first == last => "offset",
            _ => "offsets",
        };
        let ranges = self.offsets.iter().map(|(first, last)| {
            if first == last { first.to_string() } else { format!("{first}-{last}") }
        });

        let ranges = ShortForm::of_examples(&Vec::from_iter(ranges));
        let mut text = format!("metadata {noun} {}", ranges.text(detail));
        if !self.objects.is_empty() {
            text += &format!(": {}", describe_objects(&self.objects, detail));
        }
        Some(text)
    }

    /// The count of the replicas with this fate, and the names of their topics.
    fn describe_replicas(&self, fate: ReplicaFate, detail: Detail) -> Option<(String, String)> {
        let replicas = self.replicas.iter().filter(|replica| replica.fate == fate);
        let topics: BTreeSet<&str> = replicas.clone().map(|replica| &*replica.topic).collect();
        let count = counted(Thousands(replicas.count() as u64), "replica", "replicas");
        let names = ShortForm::of_examples(&Vec::from_iter(&topics));
        (!topics.is_empty()).then(|| (count, names.text(detail)))
    }
}

/// What following the steps of a plan preserves.
#[derive(Clone, Copy)]
enum Preserved {
    WhatIsOnDisk,
    /// Other nodes may lose more.
    WhatIsInTheseFiles,
    Metadata,
}

impl Plan {
    /// What the steps achieve, and whether the warning not to start has to come before that.
    fn describe_prospect(&self, cluster: &Cluster, has_warning: bool) -> (bool, Option<String>) {
        let Some(is_lossless) = self.is_recovery_lossless() else {
            if !has_warning || cluster.has_unfinished_recovery() {
                return (true, None);
            }
            return (true, Some(self.describe_safety(cluster).to_owned()));
        };

        let repair = if is_lossless {
            "`kraftlens recover` can repair this without loss"
        } else {
            "`kraftlens recover` can restore what is left"
        };
        if has_warning && self.safety == Safety::DoNotStart {
            (true, Some(format!("{repair}.")))
        } else if !has_warning && self.has_step_for_running_cluster() {
            (false, Some(format!("If the cluster is already down, {repair}.")))
        } else {
            (false, Some(format!("With all nodes stopped, {repair}.")))
        }
    }

    /// The line above the steps.
    pub(crate) fn steps_heading(&self, cluster: &Cluster) -> &'static str {
        match self.is_recovery_lossless() {
            Some(_) if self.has_step_for_running_cluster() => return "Next steps:",
            Some(true) => return "To recover without loss:",
            Some(false) => return "To recover:",
            None => {}
        }
        if self.do_not_start_warning(cluster).is_none() || cluster.has_unfinished_recovery() {
            return "Next steps:";
        }
        match (self.safety_of_given_nodes(), self.preserved()) {
            (Safety::DoNotStart, _) => "To recover:",
            (Safety::Unknown, _) if Self::lacks_only_deep_check(cluster) => "Next steps:",
            (Safety::Unknown, _) => "To find out what is safe:",
            (Safety::Safe, Preserved::WhatIsOnDisk) => {
                "To keep everything that is still on disk, in this order:"
            }
            (Safety::Safe, Preserved::WhatIsInTheseFiles) => {
                "To keep everything that is in these files, in this order:"
            }
            (Safety::Safe, Preserved::Metadata) => "To keep all of the metadata, in this order:",
        }
    }

    /// `Do not start node 1.`, if the plan begins by keeping nodes down.
    pub(crate) fn do_not_start_warning(&self, cluster: &Cluster) -> Option<String> {
        if cluster.has_unfinished_recovery() {
            return Some(
                "Do not start any node until the recovery plan is applied on all nodes, or undone."
                    .to_owned(),
            );
        }
        let nodes = self.nodes_kept_down(cluster)?;
        let stopped = if is_every_given_node(cluster, nodes) {
            "any node".to_owned()
        } else {
            format_node_ids(cluster, nodes)
        };
        let yet = if self.safety == Safety::DoNotStart { "" } else { " yet" };
        Some(format!("Do not start {stopped}{yet}."))
    }

    /// The nodes that the plan keeps stopped: those of the first stop step that includes a node
    /// which is not known to be running.
    pub(super) fn nodes_kept_down(&self, cluster: &Cluster) -> Option<&[NodeIndex]> {
        self.steps.iter().find_map(|step| match &step.action {
            Action::Stop { nodes } if nodes.iter().any(|&it| !cluster.nodes[it].is_running()) => {
                Some(nodes.as_slice())
            }
            _ => None,
        })
    }

    fn describe_safety(&self, cluster: &Cluster) -> &'static str {
        match (self.safety_of_given_nodes(), self.preserved()) {
            (Safety::DoNotStart, _) if self.loss.is_empty() => "There is no safe startup order.",
            (Safety::DoNotStart, _) => "No startup order avoids the loss.",
            (Safety::Unknown, _) if Self::lacks_only_deep_check(cluster) => {
                "Follow the steps in order."
            }
            (Safety::Unknown, _) => "Audit these files together with the other nodes first.",
            (Safety::Safe, Preserved::WhatIsOnDisk) => {
                "Follow the steps in order to keep everything that is still on disk."
            }
            (Safety::Safe, Preserved::WhatIsInTheseFiles) => {
                "Follow the steps in order to keep everything that is in these files."
            }
            (Safety::Safe, Preserved::Metadata) => {
                "Follow the steps in order to keep all of the metadata."
            }
        }
    }

    /// Whether all voters were passed, but some partition data was not checked. The headline then
    /// asks for `--deep`.
    fn lacks_only_deep_check(cluster: &Cluster) -> bool {
        cluster.unchecked_data().is_some() && cluster.absent_voters().is_empty()
    }

    fn preserved(&self) -> Preserved {
        // We cannot predict what a manual fix does to a node's messages.
        let has_manual_fix = self.steps.iter().any(|step| match &step.action {
            Action::Fix { nodes, .. } => !nodes.is_empty() && !step.asks_operator(),
            _ => false,
        });
        if has_manual_fix || !self.loss.is_empty() {
            Preserved::Metadata
        } else if self.missing_input.is_some_and(|input| input != MissingInput::Configs) {
            Preserved::WhatIsInTheseFiles
        } else {
            Preserved::WhatIsOnDisk
        }
    }

    /// `None` if the plan does not depend on `recover`.
    fn is_recovery_lossless(&self) -> Option<bool> {
        let mut steps = self.steps.iter().filter(|step| !step.is_for_lost_voters());
        steps.find_map(|step| match step.action {
            Action::Recover { is_lossless, .. } if !step.action.undeletes() => Some(is_lossless),
            _ => None,
        })
    }

    /// While the cluster runs, one of Kafka's tools may be enough.
    fn has_step_for_running_cluster(&self) -> bool {
        let mut commands = self.steps.iter().filter_map(|step| step.action.command());
        commands.any(|command| command.needs_leader)
    }
}

fn describe_messages_at_risk(all: &[MessageLoss], detail: Detail) -> Option<String> {
    let losses: Vec<_> =
        all.iter().filter(|loss| loss.is_certain && !loss.at_risk.is_empty()).collect();
    let count = losses.iter().map(|loss| loss.at_risk.count()).reduce(u64::saturating_add)?;
    let each =
        losses.iter().map(|loss| format!("{} ({})", loss.partition, loss.at_risk.describe()));
    Some(format!(
        "up to {} in {}",
        counted(Thousands(count), "message", "messages"),
        ShortForm::of_examples(&Vec::from_iter(each)).text(detail)
    ))
}
