//! The problems that only the directories of partitions, or those of all voters, can show. A check
//! for one of them does not pass without those.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::ids::NodeId;
use crate::base::problem::Code;
use crate::base::text::{join_and, join_with_noun};
use crate::plan::Assessment;

const CODES_OF_PARTITION_DATA: &[Code] = &[
    Code::CorruptReplica,
    Code::DeletedTopicData,
    Code::DivergedReplica,
    Code::DuplicateDirectory,
    Code::MetadataBehindData,
    Code::MisnamedDirectory,
    Code::MissingReplica,
    Code::MissingSegments,
    Code::NoTopicId,
    Code::OrphanDirectory,
    Code::OverlappingSegments,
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

/// The directories of a cluster that were not passed.
#[derive(Debug, Default)]
pub(crate) struct UnseenDirectories {
    /// If any partition was passed, the question is about those that were.
    lacks_partition_data: bool,
    absent_voters: Vec<NodeId>,
    /// A past state is read from one log, whatever was passed.
    is_past: bool,
}

impl UnseenDirectories {
    pub(crate) fn of(assessment: &Assessment, is_past: bool) -> Self {
        let Assessment { cluster, diagnosis, .. } = assessment;
        let has_topics = !diagnosis.audited_state.image().topics().is_empty();
        let has_partitions = cluster.nodes.iter().any(|it| it.partition_dirs().next().is_some());

        let mut absent_voters = cluster.absent_voters();
        absent_voters.retain(|id| cluster.nodes.iter().all(|node| node.id() != Some(*id)));
        Self { lacks_partition_data: has_topics && !has_partitions, absent_voters, is_past }
    }

    /// A doubt for each kind of them that a selected code needs.
    pub(crate) fn doubts(&self, is_selected: impl Fn(&str) -> bool) -> Vec<Caveat> {
        let mut needs = Vec::new();
        if self.lacks_partition_data {
            let help = "Pass the log directories of the brokers";
            needs.push((CODES_OF_PARTITION_DATA, "partition data".to_owned(), help));
        }
        if !self.absent_voters.is_empty() {
            let what = format!("the metadata of {}", join_with_noun("node", &self.absent_voters));
            needs.push((CODES_OF_ALL_VOTERS, what, "Pass the log directories of all voters"));
        }

        let mut doubts = Vec::new();
        for (codes, what, help) in needs {
            let mut codes = Vec::from_iter(codes.iter().map(|code| code.as_str()));
            codes.retain(|code| is_selected(code));
            if !codes.is_empty() {
                let help =
                    if self.is_past { "That is read only for the latest state" } else { help };
                let summary =
                    format!("{} cannot be checked without {what}. {help}", join_and(codes));
                doubts.push(Caveat::doubt(CaveatCode::NotRead, summary));
            }
        }
        doubts
    }
}
