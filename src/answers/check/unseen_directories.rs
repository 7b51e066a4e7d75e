//! The problems that only the directories of partitions, those of all voters, or a directory with
//! its `server.properties` can show. A check for one of them does not pass without those.

use super::{Check, is_past};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::problem::Code;
use crate::base::text::{join_and, join_with_noun};
use crate::diagnosis::findings::DuplicateNodeId;
use crate::diagnosis::rules::metadata_log::missing_snapshot;
use crate::evidence::log_dirs::LogDir;
use crate::evidence::partition_assessment::topic_configs::rules_out_retention;
use crate::evidence::{Assumption, Node};
use crate::model::effective_configs::{EffectiveConfigs, UnseenConfigs};
use crate::plan::Assessment;
use itertools::Itertools as _;

const CODES_OF_PARTITION_DATA: &[Code] = &[
    Code::CorruptReplica,
    Code::DeletedTopicData,
    Code::DivergedReplica,
    Code::DuplicateDirectory,
    Code::MetadataBehindData,
    Code::MisnamedDirectory,
    Code::MissingReplica,
    Code::MissingSegments,
    Code::MissingTransactionIndex,
    Code::NoTopicId,
    Code::OrphanDirectory,
    Code::OverlappingSegments,
    Code::ReplicasDiffer,
    Code::StaleTimeIndex,
    Code::StrayDirectory,
    Code::StuckRetention,
    Code::WrongLogDir,
];

/// What any one voter may have alone, or what takes a comparison between them.
const CODES_OF_ALL_VOTERS: &[Code] = &[
    Code::BatchHeadersDiffer,
    Code::ClusterIdMismatch,
    Code::DisjointLogs,
    Code::DuplicateNodeId,
    Code::EmptyVoter,
    Code::HarmlessFork,
    Code::LogEndsInsideBatch,
    Code::RecordsAtRisk,
    Code::ReformattedVoter,
    Code::RolledBackVoter,
    Code::SnapshotsDisagree,
    Code::SplitBrain,
    Code::StandaloneVoter,
    Code::UncommittedTail,
    Code::VoterListsDiffer,
];

/// What compares a node's directories with its settings.
const CODES_OF_NODE_CONFIG: &[Code] = &[
    Code::IdentityMismatch,
    Code::MisplacedLogDir,
    Code::MissingLogDir,
    Code::NoMetaProperties,
    Code::StuckRetention,
    missing_snapshot::RULE.code(),
];

/// Only its file shows the roles of a node that has no records, and the voters that it would join.
const CODES_OF_NEW_NODES: &[Code] = &[
    Code::DuplicateNodeId,
    Code::RecordsAtRisk,
    Code::NO_VOTERS,
    Code::SERVER_PROPERTIES,
    Code::STATIC_VOTERS,
];

/// A doubt for each kind of directory that a code in `--only` needs, and that was not passed.
pub(super) fn of_selected_codes(check: &Check<'_>, assessment: &Assessment) -> Vec<Caveat> {
    if !check.names_rules() {
        return Vec::new();
    }
    let Assessment { cluster, diagnosis, .. } = assessment;
    let mut needs = Vec::new();

    // If any partition was passed, the question is about those that were.
    let has_topics = !diagnosis.audited_state.image().topics().is_empty();
    if has_topics && cluster.nodes.iter().all(|node| node.partition_dirs().next().is_none()) {
        let help = "Pass the log directories of the brokers";
        needs.push((CODES_OF_PARTITION_DATA, "partition data".to_owned(), help));
    }

    let voters = cluster.voters();
    let mut absent = cluster.absent_voters();
    absent.retain(|id| cluster.nodes.iter().all(|node| node.id() != Some(*id)));
    // Voters that no file names may all be absent.
    if !absent.is_empty() || voters.ids.is_empty() {
        let nodes =
            if absent.is_empty() { "the voters".into() } else { join_with_noun("node", &absent) };
        let what = format!("the metadata of {nodes}");
        let help = "Pass the log directories of all voters";
        needs.push((CODES_OF_ALL_VOTERS, what.clone(), help));
        if voters.ids.len() - absent.len() < voters.majority() {
            needs.push((&[Code::TooFewVoters][..], what, help));
        }
    }

    let without_file = cluster.nodes_without_config();
    let mut new_nodes = without_file.clone();
    new_nodes.retain(|&index| may_be_or_hide_new_node(&cluster.nodes[index]));
    let mut namesakes = DuplicateNodeId::find_undecided(cluster);
    namesakes.retain(|index| !new_nodes.contains(index));
    for (codes, nodes) in [
        (CODES_OF_NODE_CONFIG, without_file),
        (CODES_OF_NEW_NODES, new_nodes),
        (&[Code::DuplicateNodeId][..], namesakes),
    ] {
        if !nodes.is_empty() {
            let what = format!("the server.properties of {}", cluster.node_names(&nodes));
            needs.push((codes, what, ask_for_files(assessment)));
        }
    }

    let mut doubts = Vec::new();
    for (codes, what, mut help) in needs {
        let mut codes = Vec::from_iter(codes.iter().map(|code| code.as_str()));
        codes.retain(|code| check.filter.only_codes.contains(*code));
        if is_past(assessment) {
            help = "That is read only for the latest state";
        }
        if !codes.is_empty() {
            let summary = format!("{} cannot be checked without {what}. {help}", join_and(codes));
            doubts.push(Caveat::doubt(CaveatCode::NotRead, summary));
        }
    }
    if check.filter.only_codes.contains(Code::MissingSegments.as_str()) {
        doubts.extend(find_unseen_retention(assessment).to_doubt());
    }
    doubts
}

fn ask_for_files(assessment: &Assessment) -> &'static str {
    if !assessment.cluster.has_described_configs() {
        return "Pass the files with --server-properties";
    }
    "The output of kafka-configs.sh cannot replace a file here. Pass the files with \
     --server-properties"
}

/// Without the files, a new node that has taken the ID of another looks like an empty disk of that.
fn may_be_or_hide_new_node(node: &Node) -> bool {
    !node.has_records() || node.log_dirs.iter().any(LogDir::is_empty)
}

/// The unknown configs that may have retention turned off where only that explains why a log
/// starts late.
fn find_unseen_retention(Assessment { cluster, diagnosis, .. }: &Assessment) -> UnseenConfigs {
    use Assumption::{Retention, RetentionInProgress, UnconfirmedRetention};
    let assumed = diagnosis.outcome.assumptions.iter().map(|it| (&it.path, it.assumption));
    let logs = assumed
        .filter(|(_, it)| matches!(it, Retention | RetentionInProgress | UnconfirmedRetention))
        .into_group_map();

    let mut unseen = UnseenConfigs::default();
    for node in cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]) {
        let Some(id) = node.id() else { continue };
        let configs = EffectiveConfigs::new(diagnosis.audited_state.image(), node.config.as_ref());
        for (disk, dir) in node.partition_dirs() {
            for &assumption in logs.get(&disk.path.join(&*dir.name)).into_iter().flatten() {
                let guess = rules_out_retention(&configs, assumption, dir.topic(), id.0);
                // Only the file goes into the comparison of replicas, so `--assume` is no help.
                if !guess.is_fillable() || configs.open_file_text(id.0, &mut unseen).is_some() {
                    guess.open(&mut unseen);
                }
            }
        }
    }
    unseen
}
