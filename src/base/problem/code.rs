//! Problem codes, each with its severity and its meaning.

use super::Severity;
use serde::Serialize;
use std::fmt;

/// The code of an audit rule. It is defined next to the rule, so that each rule's file is
/// self-contained.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RuleCode {
    /// The text form: lower case, words joined by hyphens.
    pub id: &'static str,
    /// The severity of its problems.
    pub severity: Severity,
}

/// What a code is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Layer {
    /// The bytes of batches and files.
    Log,
    /// The meaning of record values.
    Record,
    /// Records that cannot be applied.
    Image,
    /// Log directories, compared with the metadata.
    LogDirs,
    /// The nodes of a cluster, compared with each other.
    Quorum,
    /// What an audit rule checks.
    Rule,
}

macro_rules! codes {
    ($(
        [$layer:ident]
        $(
            $(#[doc = $doc:literal])+
            $name:ident = $text:literal, $severity:ident;
        )+
    )*) => {
        /// The stable code of a kind of problem. The text form is part of the JSON interface.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum Code {
            $($($(#[doc = $doc])+ $name,)+)*
            /// A problem found by an audit rule.
            Rule(RuleCode),
        }

        impl Code {
            /// All codes except those of audit rules, ordered by the layer that reports them.
            pub const ALL: &'static [Self] = &[$($(Self::$name,)+)*];

            pub(crate) fn layer(self) -> Layer {
                match self {
                    $($(Self::$name)|+ => Layer::$layer,)*
                    Self::Rule(_) => Layer::Rule,
                }
            }

            /// The text form: lower case, words joined by hyphens.
            pub fn as_str(self) -> &'static str {
                match self {
                    $($(Self::$name => $text,)+)*
                    Self::Rule(rule) => rule.id,
                }
            }

            /// The default severity, which individual problems can override.
            pub fn severity(self) -> Severity {
                match self {
                    $($(Self::$name => Severity::$severity,)+)*
                    Self::Rule(rule) => rule.severity,
                }
            }

            /// A one-sentence description. Empty for audit rules, which provide their own.
            pub fn description(self) -> &'static str {
                match self {
                    $($(Self::$name => concat!($($doc),+).trim_ascii(),)+)*
                    Self::Rule(_) => "",
                }
            }
        }
    };
}

codes! {
    [Log]
    /// The CRC-32C stored in a batch does not match its bytes.
    CrcMismatch = "crc-mismatch", Error;
    /// Fewer bytes remain than the last batch declares.
    TruncatedBatch = "cut-batch", Warning;
    /// The file ends in zero bytes.
    ZeroTail = "zero-tail", Warning;
    /// Bytes that are not the start of a batch.
    NotABatch = "not-a-batch", Error;
    /// A batch whose magic byte is not 2.
    UnsupportedMagic = "unsupported-magic", Error;
    /// A batch whose records cannot be decompressed.
    BadCompression = "bad-compression", Error;
    /// A batch whose records expand beyond the limit.
    BatchTooLarge = "batch-too-large", Error;
    /// A record whose frame (lengths, deltas, headers) does not fit its batch.
    BadRecordFrame = "bad-record-frame", Error;
    /// Fewer or more records in a batch than its header declares.
    RecordCountMismatch = "record-count-mismatch", Error;
    /// A record with a key, headers or a timestamp delta, which Kafka's Raft reader rejects.
    UnexpectedRecordForm = "unexpected-record-form", Warning;
    /// Offsets that are missing between two batches.
    OffsetGap = "offset-gap", Error;
    /// A batch that begins before the previous one ended.
    OffsetOverlap = "offset-overlap", Error;
    /// A batch whose base offset does not fit between its neighbors.
    MisnumberedBatch = "misnumbered-batch", Error;
    /// A leader epoch lower than that of an earlier batch.
    EpochDecreases = "epoch-falls", Error;
    /// A segment whose first offset does not match its name.
    SegmentNameMismatch = "name-mismatch", Error;
    /// A snapshot without its footer.
    NoFooter = "no-footer", Error;
    /// A snapshot that does not begin with its header.
    NoHeader = "no-header", Error;
    /// Segments that were given one by one, without the files that have the records before them.
    PartialLog = "partial-log", Info;
    /// The log starts above 0 and no snapshot covers its start.
    NoBaseSnapshot = "state-before-unknown", Error;
    /// No batch in any file: a log that was never written, or one that was lost.
    EmptyLog = "empty-log", Info;
    /// A snapshot with a header and a footer, but no data.
    EmptySnapshot = "hollow-snapshot", Error;
    /// A snapshot whose epochs, offsets or times do not match its name or the log.
    SnapshotIdMismatch = "snapshot-mismatch", Error;
    /// A snapshot that ends inside a batch of the log.
    SnapshotInsideBatch = "snapshot-inside-batch", Info;
    /// A snapshot that does not match the log replayed up to its end.
    SnapshotDiffersFromLog = "snapshot-differs", Error;
    /// Other files in the directory show that the end of the log is missing.
    MissingLogEnd = "missing-end", Error;
    /// A snapshot that is ahead of the log.
    SnapshotAhead = "snapshot-ahead", Info;
    /// A segment or snapshot that cannot be opened.
    UnreadableFile = "unreadable-file", Error;
    /// A file that you do not have permission to read, although Kafka might.
    NotPermitted = "not-permitted", Warning;
    /// An epoch that does not begin with a leader change record, or has two of them.
    LeaderChangeMismatch = "leader-change-mismatch", Warning;
    /// A file such as quorum-state that contradicts the log.
    SideFileMismatch = "side-file-mismatch", Warning;
    /// An archive, or a member of it, that is truncated or damaged, or has a member twice.
    BadArchive = "bad-archive", Error;
    /// A file in a metadata directory whose name has no offset, or the wrong one.
    MisnamedFile = "misnamed-file", Error;
    /// A file such as quorum-state or meta.properties that cannot be parsed.
    BadSideFile = "bad-side-file", Error;

    [Record]
    /// A value whose frame is not version 1.
    BadValueFrame = "bad-frame", Error;
    /// A record in the Kafka 2.8 preview format.
    PreviewFrame = "preview-frame", Error;
    /// A record type that no known release has.
    UnknownRecordType = "unknown-record-type", Warning;
    /// A known record type with a version newer than any known one.
    UnknownRecordVersion = "unknown-record-version", Warning;
    /// A record body that cannot be decoded.
    BadRecord = "bad-record", Error;
    /// Bytes left over after a record body.
    LeftoverBytes = "leftover-bytes", Warning;
    /// A tagged field that the schema does not know.
    UnknownTag = "unknown-tag", Info;
    /// A string that is not UTF-8.
    BadUtf8 = "bad-utf8", Warning;
    /// A record of a type that does not belong here.
    MisplacedRecord = "misplaced-record", Warning;
    /// A control record of an unknown type, or one that cannot be decoded.
    BadControlRecord = "bad-control-record", Error;

    [Image]
    /// A record for a topic that does not exist.
    UnknownTopic = "unknown-topic", Error;
    /// A change to a partition that does not exist.
    UnknownPartition = "unknown-partition", Error;
    /// A record for a broker that is not registered.
    UnknownBroker = "unknown-broker", Error;
    /// A record for a controller that is not registered.
    UnknownController = "unknown-controller", Error;
    /// A removal of an ACL that does not exist.
    UnknownAcl = "unknown-acl", Error;
    /// A broker record whose epoch is not the registered one.
    BrokerEpochMismatch = "broker-epoch-mismatch", Error;
    /// Two topics with the same name.
    DuplicateTopicName = "duplicate-topic-name", Error;
    /// A topic is created with the ID of an existing one.
    DuplicateTopicId = "duplicate-topic-id", Error;
    /// A field with a value that Kafka rejects.
    InvalidValue = "invalid-value", Error;
    /// A partition with different numbers of replicas and directories.
    DirectoryCountMismatch = "directory-count-mismatch", Error;
    /// A transaction record where it is not allowed.
    BadTransaction = "bad-transaction", Error;
    /// Records after an abort in the same batch: Kafka's image loader applies the aborted ones.
    RecordsAfterAbort = "aborted-transaction-returns", Warning;
    /// A transaction that is still open at the end.
    OpenTransaction = "open-transaction", Info;
    /// A record removed something that was not there; Kafka's controller stops at it.
    RemovesAbsentObject = "removes-nothing", Error;
    /// The metadata.version is not recorded.
    NoMetadataVersion = "no-metadata-version", Warning;
    /// A record of a version that the finalized metadata.version does not write yet.
    PrematureRecordVersion = "version-ahead-of-level", Warning;
    /// A feature level that some or all releases do not support: their controllers stop at it.
    UnsupportedLevel = "unsupported-level", Warning;
    /// A state with objects that its own metadata.version has no records for: no controller starts
    /// with it.
    UnrepresentableState = "unwritable-state", Error;
    /// A record in a version that no release reads yet: their controllers stop at it.
    DraftVersion = "draft-version", Info;
    /// A log directory ID that two brokers have registered: a controller stops at the second.
    SharedDirectoryId = "shared-directory", Error;

    [LogDirs]
    /// Log directories whose identities conflict, so that the broker refuses to start.
    IdentityMismatch = "identity-mismatch", Error;
    /// A log directory without `meta.properties`.
    NoMetaProperties = "no-identity", Error;
    /// A log directory that is not where `server.properties` says, but inside or beside that place.
    MisplacedLogDir = "misplaced-log-directory", Error;
    /// A log directory without a directory.id.
    NoDirectoryId = "no-directory-id", Info;
    /// A log directory of a node that the metadata does not know.
    UnregisteredNode = "unregistered-node", Warning;
    /// A log directory that its broker has not registered.
    UnregisteredDirectory = "unregistered-directory", Warning;
    /// A registered directory that is not among the broker's log directories.
    MissingLogDir = "absent-directory", Warning;
    /// Log directories whose topics are all unknown to the metadata.
    ForeignMetadata = "foreign-metadata", Error;
    /// A directory in a log directory that does not belong to a partition.
    UnexpectedDirectory = "unexpected-directory", Error;
    /// Several directories of one partition.
    DuplicateDirectory = "duplicate-directory", Error;
    /// The directory of a partition that the metadata does not have, or not on this broker.
    OrphanDirectory = "orphan-directory", Warning;
    /// The directory of a partition without its topic ID.
    NoTopicId = "no-topic-id", Warning;
    /// The directory of a partition with the name of one topic and the ID of another.
    MisnamedDirectory = "misnamed-directory", Warning;
    /// A replica in a different directory than the metadata says.
    WrongLogDir = "wrong-directory", Info;
    /// A directory that a broker renamed to -stray, and that Kafka never deletes.
    StrayDirectory = "stray-directory", Info;
    /// A replica without a directory, or without its newest messages.
    MissingReplica = "missing-replica", Warning;
    /// A replica that is missing segments before the end of its log, which neither retention nor
    /// compaction explains.
    MissingSegments = "missing-segments", Warning;
    /// A replica with invalid bytes in place of committed messages, or with a wrong checkpoint.
    CorruptReplica = "corrupt-replica", Warning;
    /// Log directories without any segments, either for the metadata or for topics.
    NoSegments = "no-segments", Error;
    /// A log directory from before the last run of its broker.
    OutdatedDisk = "outdated-disk", Warning;
    /// A time index that ends long before the messages of its segment.
    StaleTimeIndex = "stale-time-index", Error;
    /// Expired segments that retention cannot delete, because an older one has a future timestamp.
    StuckRetention = "stuck-retention", Warning;
    /// Segments of a partition cover the same offsets.
    OverlappingSegments = "overlapping-segments", Warning;
    /// A replica with committed messages that a later leader has replaced.
    DivergedReplica = "diverged-replica", Error;
    /// Replicas with different messages at the same offset and leader epoch.
    ReplicasDiffer = "replicas-differ", Error;
    /// A segment with aborted transactions that its transaction index lacks.
    MissingTransactionIndex = "missing-transaction-index", Warning;
    /// A log directory on a file system without free space.
    DiskFull = "disk-full", Error;
    /// A directory or symlink that could not be read.
    UnreadableDirectory = "unread-directory", Warning;

    /// Partition directories that have seen leader epochs which the metadata lacks.
    MetadataBehindData = "metadata-behind-data", Error;
    /// The `-delete` directories of a deleted topic, which still have its messages.
    DeletedTopicData = "deleted-topic-data", Info;
    /// A running node without a record for a minute, or one older than --max-age allows.
    OldLastRecord = "old-last-record", Error;
    /// A node's own files were left open, and no process is using them.
    KilledNode = "killed-node", Error;
    /// The log directory of a broker in ZooKeeper mode.
    ZookeeperDirectory = "zookeeper-directory", Info;
    /// A file or directory that the Kafka user cannot access.
    WrongOwner = "wrong-owner", Error;
    /// A file or directory whose mode denies access to its owner, the Kafka user.
    WrongMode = "wrong-mode", Error;

    [Quorum]
    /// A start that would lose data, although no single file has an error.
    UnsafeStart = "unsafe-start", Error;
    /// SCRAM users that a node loses when it replays its log.
    LostUsers = "lost-users", Error;
    /// A sound log that the node's release cannot replay.
    ReplayFailure = "replay-failure", Error;
    /// A recovery plan that is applied only on some nodes, or only in part.
    PartlyAppliedPlan = "partly-applied-plan", Error;
    /// Two groups of nodes that each continued with their own log.
    SplitBrain = "split-brain", Error;
    /// Voters that were reformatted and began a new log, while other nodes have the old one.
    ReformattedVoter = "reformatted-voter", Error;
    /// A voter that was restored to an earlier state and continued from there.
    RolledBackVoter = "node-reset", Warning;
    /// The end of a log that the other nodes replaced, and that was probably never committed.
    UncommittedTail = "uncommitted-tail", Info;
    /// Logs that differ, but lead to the same state.
    HarmlessFork = "harmless-fork", Info;
    /// Files that give two versions of what was committed.
    Contradiction = "contradiction", Error;
    /// A cluster that was restored, wiped or repaired between two copies.
    LogReset = "log-reset", Warning;
    /// Records that none of the copies of a node has.
    HistoryGap = "history-gap", Warning;
    /// Logs that were copied one after another from a running quorum.
    CopiedWhileRunning = "copied-while-running", Info;
    /// Logs that have no offset in common.
    DisjointLogs = "unconnected-logs", Info;
    /// A batch whose offset or epoch differs from that of the same batch on another node.
    BatchHeadersDiffer = "damaged-header", Error;
    /// Records that a majority of the voters lacks.
    RecordsAtRisk = "records-at-risk", Error;
    /// Nodes that do not have enough votes to elect a leader.
    TooFewVoters = "too-few-voters", Error;
    /// A voter without a metadata log, in a cluster that has one.
    EmptyVoter = "empty-voter", Warning;
    /// A voter that was the last leader, and whose quorum-state no longer shows that.
    ForgottenElection = "forgotten-election", Warning;
    /// A node that was formatted with --standalone, in a cluster that has other voters.
    StandaloneVoter = "standalone-voter", Error;
    /// Voters that were started, but have never had a leader.
    NeverElected = "never-elected", Warning;
    /// Nodes of one cluster with different cluster IDs.
    ClusterIdMismatch = "cluster-id-mismatch", Error;
    /// Two log directories with the same node ID.
    DuplicateNodeId = "duplicate-node-id", Error;
    /// A node with a metadata log in two of its log directories.
    TwoMetadataLogs = "two-metadata-logs", Error;
    /// Nodes of a static quorum that were started with different voters.
    VoterListsDiffer = "voter-lists-differ", Error;
    /// Snapshots with the same name, but different states.
    SnapshotsDisagree = "snapshots-disagree", Error;
    /// A follower's log that ends inside a batch of the leader.
    LogEndsInsideBatch = "log-ends-inside-batch", Error;
}

impl Code {
    /// Whether the code means that a record could not be decoded.
    pub(crate) fn is_undecodable_record(self) -> bool {
        matches!(
            self,
            Self::BadValueFrame
                | Self::PreviewFrame
                | Self::UnknownRecordType
                | Self::UnknownRecordVersion
                | Self::BadRecord
                | Self::LeftoverBytes
        )
    }

    /// Whether a node that stops at such a problem may start with another release of Kafka, so that
    /// no file is at fault.
    pub(crate) fn depends_on_release(self) -> bool {
        matches!(
            self,
            Self::PreviewFrame
                | Self::UnknownRecordType
                | Self::UnknownRecordVersion
                | Self::NoMetadataVersion
                | Self::UnsupportedLevel
                | Self::UnrepresentableState
                | Self::DraftVersion
        )
    }

    /// Whether the code means that bytes or records are damaged, lost or not understood, as opposed
    /// to a problem in a readable state, in the log directories or between nodes. `--strict`
    /// depends on this.
    pub(crate) fn is_data_damage(self) -> bool {
        let is_harmless = matches!(
            self,
            Self::PartialLog
                | Self::EmptyLog
                | Self::SnapshotInsideBatch
                | Self::SnapshotDiffersFromLog
                | Self::SnapshotAhead
                | Self::RecordsAfterAbort
                | Self::OpenTransaction
                | Self::NoMetadataVersion
                | Self::PrematureRecordVersion
                | Self::UnsupportedLevel
                | Self::UnrepresentableState
                | Self::DraftVersion
                | Self::SharedDirectoryId
        );
        let is_found_by_reading = matches!(self.layer(), Layer::Log | Layer::Record | Layer::Image);

        self == Self::NoMetaProperties || (is_found_by_reading && !is_harmless)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl Serialize for Code {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}
