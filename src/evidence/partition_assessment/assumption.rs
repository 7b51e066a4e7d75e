//! The harmless explanations that are chosen where files do not match.
//!
//! An explanation applies only if its precondition holds, and is then recorded with what it covers.
//! The facts stay as they were read, in
//! [`PartitionSummary`](crate::evidence::log_dirs::PartitionSummary).

use crate::base::offset_set::OffsetSet;
use serde::Serialize;
use std::path::PathBuf;

/// A harmless explanation for a mismatch. The description of each includes its precondition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Assumption {
    /// A replica starts later than another, and a leader-epoch-checkpoint or a
    /// log-start-offset-checkpoint shows that Kafka moved the start there.
    LogStartMoved,
    /// A replica starts later than another, whose oldest segment is past retention.ms.
    Retention,
    /// A log starts later than its leader-epoch-checkpoint. Its files were open, and either Kafka
    /// has renamed the segments to `.deleted`, or retention.ms is an hour or less.
    RetentionInProgress,
    /// The oldest messages of a topic with remote.storage.enable are not on the disk.
    TieredStorage,
    /// A log has a gap, and the log cleaner of some replica got that far, or is at work on this
    /// one.
    Compaction,
    /// An open segment ends in padding, and its topic has preallocate=true.
    Preallocation,
    /// The offset checkpoints have a partition's name, and so does a directory of an earlier topic.
    EarlierTopic,
    /// A leader epoch is not listed, and neither is any for the empty partitions on that disk.
    EpochsWithoutMessages,
    /// A replica that cannot lead has no directory, and its broker's metadata lacks the partition.
    CreatedWhileDown,
    /// A running broker's directory does not match records from the last minute. Or a broker was
    /// killed or copied just after a partition was created, and no replica has messages.
    BeingChanged,
    /// A voter's log is shorter than another, but it was keeping up when it was read.
    ReadEarlier,
    /// Only a minority has the last records, and the other voters had been shut down before them.
    NeverCommitted,
    /// A node is here twice. The other copy is the one in log.dirs, has newer metadata, or else is
    /// the one whose start does more harm.
    UnusedCopy,
    /// A node registered again after its bundle was made, so its disk has changed since.
    RestartedSinceBundled,
    /// A log without a leader-epoch-checkpoint starts above zero. Retention may be enabled, but no
    /// file shows whether those messages were due.
    UnconfirmedRetention,
    /// A compacted topic has a gap that no cleaner-offset-checkpoint covers, and no replica has
    /// those offsets.
    UnconfirmedCompaction,
    /// An in-sync replica is on a broker that is not here, and that may still be running.
    OthersMayRun,
    /// The files were open, and no replica has the last messages, which were not flushed yet.
    CopiedWhileRunning,
    /// No partition directory is here at all, so the copy may have left them out.
    LeftOutOfCopy,
    /// A `server.properties` that is not here may have the topic compacted.
    MayBeCompacted,
    /// A batch and `leader-epoch-checkpoint` disagree about an epoch, which no follower depends on.
    /// The messages may still be the right ones.
    OnlyEpochDamaged,
    /// No replica here has the oldest messages. Retention cannot have removed them, and the file
    /// that would show a DeleteRecords request is missing.
    RecordsDeleted,
}

/// How far the files support an assumption.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Support {
    /// The files show it. It is listed only by `-v` and in JSON.
    Confirmed,
    /// The files cannot tell. It is listed under "Not checked".
    NotChecked,
    /// The files look damaged unless it is true. There is a warning.
    Doubtful,
}

impl Assumption {
    /// How far the files support it, whenever it applies.
    pub fn support(self) -> Support {
        match self {
            Self::LogStartMoved
            | Self::Retention
            | Self::RetentionInProgress
            | Self::TieredStorage
            | Self::Compaction
            | Self::Preallocation
            | Self::EarlierTopic
            | Self::EpochsWithoutMessages
            | Self::CreatedWhileDown
            | Self::BeingChanged
            | Self::ReadEarlier
            | Self::NeverCommitted
            | Self::UnusedCopy
            | Self::RestartedSinceBundled => Support::Confirmed,
            Self::UnconfirmedRetention | Self::UnconfirmedCompaction => Support::NotChecked,
            Self::OthersMayRun
            | Self::CopiedWhileRunning
            | Self::LeftOutOfCopy
            | Self::MayBeCompacted
            | Self::OnlyEpochDamaged
            | Self::RecordsDeleted => Support::Doubtful,
        }
    }

    /// A clause that completes "assumed that" and "whether".
    pub fn describe(self) -> &'static str {
        match self {
            Self::LogStartMoved => "retention or DeleteRecords removed the oldest messages",
            Self::Retention | Self::UnconfirmedRetention => "retention removed the oldest messages",
            Self::RetentionInProgress => "retention was removing the oldest segments",
            Self::TieredStorage => "the oldest messages are in remote storage",
            Self::Compaction | Self::UnconfirmedCompaction | Self::MayBeCompacted => {
                "compaction caused the gaps between segments"
            }
            Self::Preallocation => "the newest segment ends in preallocated space",
            Self::EarlierTopic => "the checkpointed offsets belong to a deleted topic of that name",
            Self::EpochsWithoutMessages => {
                "the broker does not list leader epochs without messages"
            }
            Self::CreatedWhileDown => "the partition was created while the broker was down",
            Self::BeingChanged => "the broker was still creating or moving the replica",
            Self::ReadEarlier => "the log is shorter only because it was read first",
            Self::NeverCommitted => "the last metadata records were never committed",
            Self::UnusedCopy => "Kafka would not be started on this copy of the node",
            Self::RestartedSinceBundled => {
                "a node that has restarted or been elected no longer has the files in its bundle"
            }
            Self::OthersMayRun => "another in-sync replica is running",
            Self::CopiedWhileRunning => "the files were copied while Kafka was running",
            Self::LeftOutOfCopy => "the partitions were left out of the copy",
            Self::OnlyEpochDamaged => "only a leader epoch is damaged",
            Self::RecordsDeleted => "DeleteRecords removed the oldest messages",
        }
    }
}

/// One use of an assumption.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Assumed {
    /// What is assumed.
    pub assumption: Assumption,
    /// How far the files support it.
    pub support: Support,
    /// The partition directory or log directory that it is about. It need not exist.
    #[serde(serialize_with = "crate::base::text::serialize_path")]
    pub path: PathBuf,
    /// The offsets that it accounts for, each range as its first and last offset. Empty if it is
    /// not about particular ones.
    pub offsets: OffsetSet,
}

impl Assumed {
    pub(crate) fn new(assumption: Assumption, path: impl Into<PathBuf>) -> Self {
        let support = assumption.support();
        Self { assumption, support, path: path.into(), offsets: OffsetSet::default() }
    }

    pub(crate) fn covering(self, offsets: OffsetSet) -> Self {
        Self { offsets, ..self }
    }
}
