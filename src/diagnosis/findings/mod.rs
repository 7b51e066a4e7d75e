//! The checks of the quorum, the log directories and the replicas, one per file.
//!
//! A finding holds facts. Its file has the check that finds it, and the `Report` that grades and
//! words it. Later stages match on [`Finding`] and read its fields. To add a check across nodes,
//! declare its module and list it under `across_nodes` below.

mod histories {
    pub(super) mod contradiction;
    pub(super) mod damaged_header;
    pub(super) mod fork_sides;
    pub(super) mod harmless_fork;
    pub(super) mod history_gap;
    pub(super) mod log_ends_inside_batch;
    pub(super) mod log_reset;
    pub(super) mod node_reset;
    pub(super) mod reformatted_voter;
    pub(super) mod snapshots_disagree;
    pub(super) mod split_brain;
    pub(super) mod uncommitted_tail;
    pub(super) mod unconnected_logs;
}

mod quorum {
    pub(super) mod cluster_id_mismatch;
    pub(super) mod duplicate_node_id;
    pub(super) mod empty_voter;
    pub(super) mod forgotten_election;
    pub(super) mod never_elected;
    pub(super) mod no_first_voter;
    pub(super) mod records_at_risk;
    pub(super) mod standalone_voter;
    pub(super) mod too_few_voters;
    pub(super) mod two_metadata_logs;
    pub(super) mod voter_lists_differ;
    pub(super) mod voter_without_identity;
}

mod nodes {
    pub(super) mod copied_while_running;
    pub(super) mod interrupted_apply;
    pub(super) mod killed_node;
    pub(super) mod not_permitted;
    pub(super) mod old_last_record;
    pub(super) mod partly_applied_plan;
    pub(super) mod too_new_record;
    pub(super) mod unsafe_start;
}

mod log_dirs {
    pub(super) mod absent_directory;
    pub(super) mod blank_disk;
    pub(super) mod disk_full;
    pub(super) mod empty_log;
    pub(super) mod no_directory_id;
    pub(super) mod no_segments;
    pub(super) mod partitions_without_metadata;
    pub(super) mod unregistered_directory;
    pub(super) mod unregistered_node;
    pub(super) mod zookeeper_directory;
}

mod partition_dirs {
    pub(super) mod deleted_topic_data;
    pub(super) mod duplicate_directory;
    pub(super) mod foreign_metadata;
    pub(super) mod metadata_behind_data;
    pub(super) mod misnamed_directory;
    pub(super) mod missing_transaction_index;
    pub(super) mod no_topic_id;
    pub(super) mod orphan_directory;
    pub(super) mod overlapping_segments;
    pub(super) mod replicas_differ;
    pub(super) mod stray_directory;
    pub(super) mod strayed_topics;
    pub(super) mod stuck_retention;
    pub(super) mod unread_directory;
    pub(super) mod wrong_directory;
}

mod framework;
mod incomplete_replicas;
mod restarts;

pub(crate) use framework::{ClusterFacts, DirFacts, NodeFacts, Symptom};
pub use histories::fork_sides::ForkSides;
pub use incomplete_replicas::Harm;
pub use log_dirs::disk_full::{TopicUsage, Usage};
pub use nodes::old_last_record::Silence;
pub use partition_dirs::metadata_behind_data::NewerData;
pub use partition_dirs::orphan_directory::{FormerTopic, OrphanReason};
pub use partition_dirs::stray_directory::StrayOrigin;
pub use quorum::too_few_voters::LostVote;
pub(super) use restarts::check_restarts;
pub use restarts::lost_users::LossStage;

use super::Scope;
use crate::base::ids::Offset;
use crate::base::problem::{Code, CodeHelp, Problem};
use crate::evidence::{Cluster, NodeIndex};
use framework::{QuorumCheck, Report, findings};

findings! {
    // These run if there are several nodes, and are reported in this order.
    across_nodes: [
        nodes::partly_applied_plan => PartlyAppliedPlan,
        histories::damaged_header => DamagedHeader,
        histories::split_brain => SplitBrain,
        histories::reformatted_voter => ReformattedVoter,
        histories::node_reset => NodeReset,
        histories::harmless_fork => HarmlessFork,
        histories::uncommitted_tail => UncommittedTail,
        quorum::standalone_voter => StandaloneVoter,
        quorum::cluster_id_mismatch => ClusterIdMismatch,
        quorum::duplicate_node_id => DuplicateNodeId,
        quorum::two_metadata_logs => TwoMetadataLogs,
        quorum::voter_lists_differ => VoterListsDiffer,
        quorum::records_at_risk => RecordsAtRisk,
        quorum::too_few_voters => TooFewVoters,
        quorum::empty_voter => EmptyVoter,
        quorum::forgotten_election => ForgottenElection,
        quorum::never_elected => NeverElected,
        histories::snapshots_disagree => SnapshotsDisagree,
        histories::log_ends_inside_batch => LogEndsInsideBatch,
        quorum::voter_without_identity => VoterWithoutIdentity,
        histories::unconnected_logs => UnconnectedLogs,
        histories::contradiction => ContradictingFiles,
    ],
    // `diagnose` calls these, and `node_files` calls those of one node's log directories.
    others: [
        nodes::copied_while_running => CopiedWhileRunning,
        histories::log_reset => LogReset,
        histories::history_gap => HistoryGap,
        nodes::killed_node => KilledNode,
        nodes::old_last_record => OldLastRecord,
        nodes::too_new_record => TooNewRecord,
        nodes::unsafe_start => UnsafeStart,
        quorum::no_first_voter => NoFirstVoter,
        incomplete_replicas => IncompleteReplicas,
        log_dirs::absent_directory => AbsentDirectory,
        log_dirs::blank_disk => BlankDisk,
        log_dirs::disk_full => DiskFull,
        log_dirs::empty_log => EmptyLog,
        log_dirs::no_directory_id => NoDirectoryId,
        log_dirs::no_segments => NoSegments,
        log_dirs::partitions_without_metadata => PartitionsWithoutMetadata,
        log_dirs::unregistered_directory => UnregisteredDirectory,
        log_dirs::unregistered_node => UnregisteredNode,
        log_dirs::zookeeper_directory => ZookeeperDirectory,
        nodes::interrupted_apply => InterruptedApply,
        nodes::not_permitted => NotPermitted,
        partition_dirs::deleted_topic_data => DeletedTopicData,
        partition_dirs::duplicate_directory => DuplicateDirectory,
        partition_dirs::foreign_metadata => ForeignMetadata,
        partition_dirs::metadata_behind_data => MetadataBehindData,
        partition_dirs::misnamed_directory => MisnamedDirectory,
        partition_dirs::missing_transaction_index => MissingTransactionIndex,
        partition_dirs::no_topic_id => NoTopicId,
        partition_dirs::orphan_directory => OrphanDirectory,
        partition_dirs::overlapping_segments => OverlappingSegments,
        partition_dirs::replicas_differ => ReplicasDiffer,
        partition_dirs::stray_directory => StrayDirectory,
        partition_dirs::strayed_topics => StrayedTopics,
        partition_dirs::stuck_retention => StuckRetention,
        partition_dirs::unread_directory => UnreadDirectory,
        partition_dirs::wrong_directory => WrongDirectory,
        restarts::lost_users => LostUsers,
        restarts::replay_failure => ReplayFailure,
        restarts::returning_configs => ReturningConfigs,
    ],
}
