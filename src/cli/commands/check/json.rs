//! The one JSON document of `info`, `audit` and `verify`, and its problems as rows.

use super::partly_known::PartlyKnownEntry;
use super::{CheckReport, ServerLogAnswer};
use crate::answers::check::{ClusterAnswer, copy_to_keep};
use crate::base::error::Error;
use crate::base::ids::{NodeId, Offset, Uuid};
use crate::base::problem::{Command, Problem, Severity};
use crate::cli::args::contradictions::StateCaveats;
use crate::diagnosis::config_files::ConfigFilesAudit;
use crate::diagnosis::rule_runner::operations::{Operation, OperationEntry};
use crate::diagnosis::{BackupStatus, Cause, Disproved, NotChecked, Proof, Scope, Situation};
use crate::evidence::RunState;
use crate::evidence::inventory::Presence;
use crate::evidence::series::Receipt;
use crate::evidence::{Assumed, Cluster, CopyIdentity, Fork, IdCollision, LogLineage, NodeIndex};
use crate::plan::{Action, Assessment, Condition, Plan, Safety};
use crate::predict::{Loss, MissingInput, StartupEvent};
use crate::predict::{PartitionOutcome, QuorumOutcome, StartCondition, Verdict};
use crate::render::formats::caveats::{Caveats, Envelope};
use crate::render::formats::json;
use crate::render::formats::rows::{RowFormat, RowWriter};
use crate::render::roles;
use serde::Serialize;
use std::io::{self, Write};
use std::path::Path;

#[derive(Default, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct Document<'a> {
    clusters: Vec<ClusterEntry<'a>>,
    /// Clusters that share a cluster.id.
    collisions: &'a [IdCollision],
    /// Paths that may hold a node, but could not be read, each with the reason.
    unreadable: Vec<UnreadablePath>,
    /// From `verify`, for each cluster that is here in bundles or in copies from different times.
    receipts: &'a [Receipt],
    /// From `audit --server-log`.
    #[serde(rename = "serverLog")]
    server_log: Option<&'a ServerLogAnswer>,
    /// From `audit` of nothing but server.properties files.
    #[serde(rename = "configFiles")]
    config_files: Option<&'a ConfigFilesAudit>,
    /// From `info --at`, in place of a cluster, if that state is only partly known.
    #[serde(rename = "partlyKnown", skip_serializing_if = "Option::is_none")]
    partly_known: Option<PartlyKnownEntry<'a>>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct UnreadablePath {
    path: String,
    /// Why it could not be read.
    summary: String,
}

impl UnreadablePath {
    fn new(error: &Error) -> Self {
        let path = error.location().file.as_deref().map(Path::to_string_lossy);
        Self { path: path.unwrap_or_default().into_owned(), summary: error.kind().to_string() }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct ClusterEntry<'a> {
    id: Option<&'a str>,
    #[serde(flatten)]
    envelope: Envelope<'a>,
    /// The first line of `info`. An error in the server log takes the place of an all-clear.
    headline: String,
    /// That of the worst selected problem; null if there is no warning or error.
    severity: Option<Severity>,
    #[serde(flatten)]
    situation: &'a Situation,
    /// The changes that have begun and not ended.
    operations: Vec<OperationEntry<'a>>,
    /// What the command selects, worst first, including info-level notes.
    problems: Vec<ProblemEntry<'a>>,
    /// From `audit -v` and `verify -v`: what a node only seems to have when it is checked alone.
    disproved: &'a [Disproved],
    /// How many warnings and errors the command or its filters leave out.
    hidden: usize,
    /// How many objects and places the baseline accepts.
    accepted: u64,
    /// What happens if all nodes are started as they are.
    start: StartEntry<'a>,
    plan: PlanEntry<'a>,
    /// What the files could not show.
    #[serde(rename = "notSeen")]
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    not_checked: &'a [NotChecked],
    /// The index of the copy to keep.
    best_copy: NodeIndex,
    /// How many older copies were given too, and were not judged.
    superseded_copies: usize,
    /// Empty if they are unknown.
    voters: Vec<NodeId>,
    /// Voters of which no disk is here.
    absent_voters: Vec<NodeId>,
    histories: &'a [LogLineage],
    forks: &'a [Fork],
    /// One for each node, or for each backup of a node. `copy` and `copies` are indexes into it.
    copies: Vec<CopyEntry<'a>>,
}

/// A problem that nothing else explains, with those that it explains.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ProblemEntry<'a> {
    #[serde(flatten)]
    problem: &'a Problem,
    /// The IDs of the nodes on which it was found. Empty for a problem of the cluster's state.
    nodes: Vec<NodeId>,
    /// The copies in which it was found.
    copies: &'a [NodeIndex],
    scope: Scope,
    /// Problems that follow from it, or repeat it in another place.
    symptoms: &'a [Problem],
    /// How many more problems of its code were counted, but not kept.
    omitted: u64,
}

impl<'a> ProblemEntry<'a> {
    fn new(cause: &'a Cause, cluster: &Cluster) -> Self {
        Self {
            problem: &cause.problem,
            nodes: cluster.node_ids(&cause.nodes),
            copies: &cause.nodes,
            scope: cause.scope,
            symptoms: &cause.symptoms,
            omitted: cause.omitted_count,
        }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct StartEntry<'a> {
    /// Whether it is safe to start them as they are. `plan.safety` is for a start after the steps.
    verdict: StartVerdict,
    /// Null if it is safe. Why not to start: `loses-metadata`, `loses-messages`,
    /// `unfinished-recovery` or `foreign-voter`. Why it cannot start: `no-majority`, `fatal-config`
    /// or `node-fails`. Why it is unknown: a code such as `absent-voters`, `absent-partition-data`
    /// or `problems`.
    reason: Option<&'static str>,
    quorum: &'a QuorumOutcome,
    /// The partitions with an incomplete replica.
    partitions: &'a [PartitionOutcome],
    /// What is lost if the worst candidates win the elections.
    loss: &'a Loss,
    /// The harmless explanations that were chosen where files do not match.
    assumptions: &'a [Assumed],
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
enum StartVerdict {
    /// Started on these directories with these configs, Kafka would keep every message, except those
    /// in `loss`, those past their retention, and those that were still being replicated when a
    /// broker stopped.
    Safe,
    /// It depends on what the files do not show, such as voters that are not here.
    Unknown,
    /// The cluster, or one of its nodes, would fail to start.
    CannotStart,
    /// A start would lose data.
    DoNotStart,
}

impl From<&Verdict<Proof>> for StartVerdict {
    fn from(verdict: &Verdict<Proof>) -> Self {
        match verdict {
            Verdict::Safe(_) => Self::Safe,
            Verdict::Unknown(_) => Self::Unknown,
            Verdict::CannotStart(_) => Self::CannotStart,
            Verdict::LosesMessages(_)
            | Verdict::LosesMetadata
            | Verdict::UnfinishedRecovery
            | Verdict::ForeignVoter => Self::DoNotStart,
        }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct PlanEntry<'a> {
    safety: Safety,
    /// Set if `safety` is unknown only because this was not passed. The steps then keep what is on
    /// the nodes that were.
    missing_input: Option<MissingInput>,
    /// What the steps lose. If the plan is not to start, what even the best start would lose.
    loss: &'a Loss,
    steps: Vec<StepEntry<'a>>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct StepEntry<'a> {
    /// For people, with the condition.
    summary: String,
    /// Null exactly if the step is always taken.
    only_if: Option<ConditionEntry>,
    /// Whether the condition `not-copies` applies, also if `onlyIf` has another one.
    needs_original_files: bool,
    action: ActionEntry<'a>,
    /// The command that carries it out, or shows when it is done.
    command: Option<Command>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct ConditionEntry {
    #[serde(flatten)]
    condition: Condition,
    /// For people.
    summary: String,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct ActionEntry<'a> {
    #[serde(flatten)]
    action: &'a Action,
    /// The IDs of the nodes that it stops or starts, or whose files it is about.
    nodes: Vec<NodeId>,
    /// For a `check`, the brokers whose replicas can be backed up instead.
    or_back_up: &'a [NodeId],
}

impl<'a> StepEntry<'a> {
    fn new(plan: &'a Plan, index: usize, cluster: &Cluster) -> Self {
        let step = &plan.steps[index];
        let only_if = plan.condition(index, cluster);
        Self {
            summary: plan.describe_step(index, cluster),
            only_if: only_if.map(|it| ConditionEntry { summary: it.describe(), condition: it }),
            needs_original_files: plan.needs_original_files(index, cluster),
            action: ActionEntry {
                action: &step.action,
                nodes: step.action.node_ids(cluster),
                or_back_up: step.action.backup_instead(),
            },
            command: step.action.command(),
        }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct CopyEntry<'a> {
    #[serde(flatten)]
    subject: CopyIdentity,
    /// `controller`, `broker` or both, from registrations and voters.
    roles: Vec<&'static str>,
    /// Where its log ends once Kafka has opened it, exclusive.
    log_end: Offset,
    /// What Kafka does at its next start, besides loading.
    at_start: &'a [StartupEvent],
    backup: BackupStatus,
    /// The path of its server.properties.
    config: Option<String>,
    log_dirs: Vec<LogDirEntry<'a>>,
    /// The directory IDs that it registered as a broker, each with what the files show of it.
    registered_dirs: &'a [(Uuid, Presence)],
    run_state: RunState,
    /// If it runs: the age of its last record in milliseconds, when it was read or bundled.
    last_record_age_ms: Option<i64>,
    /// Whether nothing that was seen keeps it from starting.
    comes_up: bool,
    /// Each condition of its start, in Kafka's order, with `holds`, `fails` or `not-seen`.
    conditions: Vec<(&'static str, &'static str)>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct LogDirEntry<'a> {
    path: String,
    /// From its meta.properties, like the next two fields.
    cluster_id: Option<&'a str>,
    node_id: Option<i32>,
    directory_id: Option<Uuid>,
    partitions: Vec<PartitionDirEntry<'a>>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct PartitionDirEntry<'a> {
    name: &'a str,
    topic_id: Option<Uuid>,
    /// How it fits the metadata.
    class: &'static str,
    /// What the broker does with it.
    at_start: &'static str,
}

impl<'a> ClusterEntry<'a> {
    fn new(assessment: &'a Assessment, answer: &'a ClusterAnswer, caveats: Caveats<'a>) -> Self {
        let Assessment { cluster, diagnosis, plan } = assessment;
        let causes = answer.selected_causes(assessment);
        let steps =
            (0..plan.steps.len()).map(|index| StepEntry::new(plan, index, cluster)).collect();
        Self {
            id: cluster.id(),
            envelope: Envelope::new(cluster.best_node().state(), caveats),
            headline: answer.headline.text(),
            severity: answer.severity,
            situation: &diagnosis.situation,
            operations: diagnosis.operations.iter().map(Operation::to_entry).collect(),
            hidden: answer.hidden_count,
            accepted: answer.accepted_count,
            problems: causes.map(|cause| ProblemEntry::new(cause, cluster)).collect(),
            disproved: &diagnosis.disproved,
            start: StartEntry {
                verdict: StartVerdict::from(&diagnosis.verdict),
                reason: diagnosis.verdict.reason(),
                quorum: &diagnosis.outcome.quorum,
                partitions: &diagnosis.outcome.partitions,
                loss: &diagnosis.outcome.loss,
                assumptions: &diagnosis.outcome.assumptions,
            },
            plan: PlanEntry {
                safety: plan.safety,
                missing_input: plan.missing_input,
                loss: &plan.loss,
                steps,
            },
            not_checked: &diagnosis.not_checked,
            best_copy: copy_to_keep(assessment).unwrap_or(cluster.best_node_index),
            superseded_copies: cluster.superseded_copy_count,
            voters: cluster.voters().ids,
            absent_voters: cluster.absent_voters(),
            histories: &cluster.lineages,
            forks: &cluster.forks,
            copies: cluster.node_indexes().map(|index| CopyEntry::new(assessment, index)).collect(),
        }
    }
}

impl<'a> CopyEntry<'a> {
    fn new(Assessment { cluster, diagnosis, .. }: &'a Assessment, index: NodeIndex) -> Self {
        let node = &cluster.nodes[index];
        let start = &diagnosis.outcome.nodes[index];
        let startup = &start.metadata;
        let log_dirs =
            node.log_dirs.iter().zip(&start.dirs.classifications).map(|(dir, classifications)| {
                let partitions = dir.partitions.iter().zip(classifications).map(
                    |(partition_dir, classification)| PartitionDirEntry {
                        name: &partition_dir.name,
                        topic_id: partition_dir.valid_topic_id(),
                        class: classification.class.name(),
                        at_start: classification.action.name(),
                    },
                );
                LogDirEntry {
                    path: dir.path.to_string_lossy().into_owned(),
                    cluster_id: dir.properties().and_then(|file| file.cluster_id.as_deref()),
                    node_id: dir.node_id(),
                    directory_id: dir.directory_id(),
                    partitions: partitions.collect(),
                }
            });
        let conditions =
            StartCondition::ALL.iter().map(|&each| (each.name(), start.status(each).name()));
        Self {
            subject: CopyIdentity { node_id: node.id(), ..CopyIdentity::new(node.state()) },
            roles: roles(cluster.profile(index)),
            log_end: startup.recovered_log_end.1,
            at_start: &startup.events,
            backup: BackupStatus::from_state(node.state()),
            config: node.config.as_ref().map(|file| file.path.to_string_lossy().into_owned()),
            log_dirs: log_dirs.collect(),
            registered_dirs: &start.disks,
            run_state: node.run_state(),
            last_record_age_ms: node.last_record_age_ms(),
            comes_up: start.comes_up(),
            conditions: conditions.collect(),
        }
    }
}

/// `caveats` has an entry for each cluster.
pub(super) fn print(
    report: &CheckReport<'_>,
    caveats: &[StateCaveats],
    out: &mut dyn Write,
) -> io::Result<()> {
    let mut clusters = Vec::new();
    for ((assessment, answer), caveats) in report.answers_by_cluster().zip(caveats) {
        clusters.push(ClusterEntry::new(assessment, answer, caveats.as_caveats()));
    }

    let unreadable = report.read_errors.iter().map(UnreadablePath::new).collect();
    json::print(
        &Document {
            clusters,
            collisions: &report.cluster_id_collisions,
            unreadable,
            receipts: &report.receipts,
            server_log: report.server_log.as_ref(),
            config_files: report.config_files.as_ref(),
            partly_known: None,
        },
        out,
    )
}

pub(super) fn print_partly_known(
    entry: PartlyKnownEntry<'_>,
    out: &mut dyn Write,
) -> io::Result<()> {
    json::print(&Document { partly_known: Some(entry), ..Document::default() }, out)
}

/// One row of `-o jsonl`.
#[derive(Serialize)]
struct ProblemRow<'a> {
    cluster: Option<&'a str>,
    /// The IDs of the nodes on which it was found.
    nodes: Vec<NodeId>,
    /// The code of the problem that this one is a symptom of.
    cause: Option<&'static str>,
    #[serde(flatten)]
    problem: &'a Problem,
}

fn rows<'a>(report: &'a CheckReport<'_>) -> impl Iterator<Item = ProblemRow<'a>> {
    let in_clusters = report.all_selected_causes().flat_map(|(cluster, cause)| {
        cause.problems().enumerate().map(move |(index, problem)| ProblemRow {
            cluster: cluster.id(),
            nodes: cluster.node_ids(&cause.nodes),
            cause: (index > 0).then_some(cause.problem.code.as_str()),
            problem,
        })
    });
    let in_files = report.config_file_problems().iter();
    in_clusters.chain(in_files.map(|problem| ProblemRow {
        cluster: None,
        nodes: Vec::new(),
        cause: None,
        problem,
    }))
}

pub(super) fn print_rows(
    report: &CheckReport<'_>,
    format: RowFormat,
    out: &mut dyn Write,
) -> io::Result<()> {
    const CSV_HEADER: &str = "cluster,nodes,severity,code,cause,summary,file,offset";
    let mut writer = RowWriter::begin(format, (&(), ""), CSV_HEADER, out)?;
    rows(report).try_for_each(|row| writer.write(&row, out))
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_shared_schema::<Document<'static>>(
        "audit",
        "info|audit|verify",
    );
}
