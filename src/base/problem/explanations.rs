//! The `explain` texts for problems found while reading.

use super::Code;

/// A problem's cause, how Kafka reacts, and what to do, all in complete sentences.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CodeHelp {
    pub meaning: &'static str,
    pub kafka_behavior: &'static str,
    pub advice: &'static str,
    /// Whether the advice is to change files in a log directory.
    pub edits_files: bool,
    /// Additional advice for when there are other controllers. May be empty.
    pub multi_controller_advice: &'static str,
}

pub(crate) const fn help(
    meaning: &'static str,
    kafka_behavior: &'static str,
    advice: &'static str,
) -> CodeHelp {
    CodeHelp { meaning, kafka_behavior, advice, edits_files: false, multi_controller_advice: "" }
}

impl CodeHelp {
    pub(crate) const fn editing_files(self) -> Self {
        Self { edits_files: true, ..self }
    }

    const fn multi_controller_advice(self, multi_controller_advice: &'static str) -> Self {
        Self { multi_controller_advice, ..self }
    }
}

pub(crate) const BYTES_CHANGED: &str = "The bytes changed after they were written, because of a faulty disk, \
    a bad copy or a manual edit.";
const KAFKA_TRUNCATES: &str = "On startup, Kafka truncates the segment at that point and deletes \
    all later segments. A damaged snapshot stops the node.";
const KAFKA_STOPS_AT_BATCH: &str =
    "Kafka stops reading at this batch, so no node can start with this log.";
const SAVE_COPY: &str = "Back up the metadata directory before starting the node.";
const FIND_INTACT_COPY: &str = "Another node may have an intact copy, but starting the nodes in \
    the wrong order can erase it. Run `kraftlens audit` on the directories of all nodes together, \
    and follow its steps.";
const NO_NODE_STARTS: &str = "No node can start with this record in its log, and a running node \
    stops when it fetches it.";
const USE_SAME_RELEASE: &str = "Use the release that wrote the record.";
const FORMATTING_WONT_HELP: &str = "Every controller has the record in its log, so reformatting \
    one of them does not help.";
const EARLIER_RECORD_MISSING: &str =
    "An earlier record is missing or damaged, or a controller wrote an invalid record.";
const STOPS_CONTROLLERS: &str =
    "A controller stops every time it reads this record. Brokers skip it and continue.";
const KEEP_COPY_WITHOUT_RECORD: &str = "Compare the metadata on all controllers with `kraftlens \
    verify`, and keep a copy that does not contain the record. If they all contain it, do not \
    reformat a controller: that does not help.";
const CHECK_MIXED_COPIES: &str = "Check whether files from two different copies were mixed up.";
const COMPARE_COPIES: &str = "Compare the metadata on all controllers with `kraftlens verify` \
    before starting any of them.";
pub(crate) const AUDIT_ALL_NODES: &str = "Do not start any node yet. Run `kraftlens audit` on the \
    directories of all nodes together, and follow its steps.";
const NOT_WRITTEN_BY_KAFKA: &str = "The data is readable, but Kafka does not write it this way. \
    Another program created or edited the file.";
pub(crate) const KAFKA_READS_NORMALLY: &str = "Kafka reads it normally.";
pub(crate) const NO_ACTION_NEEDED: &str = "No action is needed.";
pub(crate) const REFUSES_TO_START: &str = "Kafka refuses to start.";

impl Code {
    /// `None` for the codes of rules and findings, which provide their own.
    #[expect(clippy::too_many_lines, reason = "a table with one row for each code")]
    pub(crate) fn help_for_defect(self) -> Option<CodeHelp> {
        Some(match self {
            Self::CrcMismatch => help(BYTES_CHANGED, KAFKA_TRUNCATES, SAVE_COPY)
                .multi_controller_advice(FIND_INTACT_COPY),
            Self::TruncatedBatch => help(
                "The process or machine stopped during a write, or the files were copied from a \
                 running node.",
                "Kafka truncates the partial batch on startup.",
                "No action is needed if this is the end of the newest segment. If this is a \
                 snapshot or an older segment, look for an intact copy.",
            ),
            Self::ZeroTail => help(
                "The file system had allocated the space, but a crash or power failure came \
                 before the data was written.",
                "Kafka truncates the zero bytes on startup.",
                "No action is needed if this is the end of the newest segment. Otherwise, or if \
                 the file contains only zeros, look for an intact copy before starting the node.",
            )
            .multi_controller_advice("The node fetches the missing records from the leader."),
            Self::NotABatch => help(
                "The file is damaged at this point, or part of it comes from another file.",
                KAFKA_TRUNCATES,
                SAVE_COPY,
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::UnsupportedMagic => help(
                "The file is damaged, or it is not a metadata log.",
                KAFKA_STOPS_AT_BATCH,
                SAVE_COPY,
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::BadCompression
            | Self::BadRecordFrame
            | Self::RecordCountMismatch
            | Self::BadControlRecord => help(BYTES_CHANGED, KAFKA_STOPS_AT_BATCH, SAVE_COPY)
                .multi_controller_advice(FIND_INTACT_COPY),
            Self::BatchTooLarge => help(
                "kraftlens limits decompression, because a small file could otherwise exhaust \
                 memory.",
                "Kafka has no such limit.",
                "Check where the file came from. If you trust it, raise the limit with \
                 --max-batch.",
            ),
            Self::UnexpectedRecordForm => {
                help(NOT_WRITTEN_BY_KAFKA, KAFKA_STOPS_AT_BATCH, SAVE_COPY)
                    .multi_controller_advice(FIND_INTACT_COPY)
            }
            Self::OffsetGap => help(
                "A segment was deleted, truncated, or left out of the copy.",
                "Kafka opens the log and skips the missing records. If no record follows them, \
                 the node hangs.",
                SAVE_COPY,
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::OffsetOverlap => help(
                "The directory contains segments from two different copies, or a segment is \
                 misnamed.",
                "Kafka refuses to start, reads the offsets twice, or reuses them for new records.",
                "Move the files that belong to the other copy elsewhere before starting the node.",
            )
            .editing_files(),
            Self::MisnumberedBatch => help(
                BYTES_CHANGED,
                "Kafka refuses to start, or reads the records at the wrong offsets.",
                SAVE_COPY,
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::EpochDecreases => help(
                "Epochs only increase, so two different logs were spliced together.",
                "Kafka opens the log without an error.",
                CHECK_MIXED_COPIES,
            )
            .multi_controller_advice(COMPARE_COPIES),
            Self::SegmentNameMismatch => help(
                "The file was renamed, or copied under another file's name.",
                "Kafka takes the base offset from the file name. It refuses to start if the \
                 offsets in the file are too far from it.",
                "Rename the file to match its first offset. If that name is taken, move the file \
                 elsewhere.",
            )
            .editing_files(),
            Self::NoFooter => help(
                "The node stopped while writing the snapshot, or the copy is truncated. Objects \
                 may be missing.",
                "Kafka checks only the file name, and silently loads the partial snapshot.",
                "Do not delete older snapshots: one of them may be more complete.",
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::NoHeader => {
                help(BYTES_CHANGED, "The node fails while loading the snapshot.", SAVE_COPY)
                    .multi_controller_advice(FIND_INTACT_COPY)
            }
            Self::PartialLog => help(
                "Only some files of the log were given, and the other records are in the rest.",
                "Kafka always reads the whole directory.",
                "To see the whole state, pass the metadata directory.",
            ),
            Self::NoBaseSnapshot => help(
                "There is a gap between the newest snapshot and the start of the log, or the \
                 snapshots were left out of the copy because only the Kafka user can read them.",
                REFUSES_TO_START,
                "Look for the snapshots in the original directory.",
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::EmptyLog => help(
                "The node has never seen a leader, or it has lost its log.",
                "Kafka starts with an empty log and fetches the records from the leader.",
                "No action is needed for a new node. If the node used to have a log, the other \
                 voters must be running before it starts.",
            ),
            Self::EmptySnapshot => help(
                "The data was lost, or another program wrote the snapshot.",
                "Kafka silently starts with an empty state.",
                SAVE_COPY,
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::SnapshotIdMismatch => help(
                "The snapshot was renamed, or it is from another cluster.",
                "Kafka takes the end offset from the file name. If the snapshot appears to be \
                 ahead of the log, it may delete the entire log.",
                "Move the snapshot elsewhere before starting the node, unless the log begins \
                 where the snapshot ends.",
            )
            .editing_files(),
            Self::SnapshotInsideBatch => help(
                "Kafka only takes snapshots at batch boundaries.",
                "Kafka replays the entire batch, so some records are applied twice. This can stop \
                 a controller.",
                SAVE_COPY,
            )
            .multi_controller_advice("Compare it with another controller's snapshot."),
            Self::SnapshotDiffersFromLog => help(
                "The snapshot does not contain the same objects as the log at that offset.",
                "Kafka starts from the newest snapshot. Brokers treat the partitions of missing \
                 topics as strays.",
                "Audit the log directories of all nodes together before you change anything. Older \
                 snapshots can have the same fault.",
            ),
            Self::MissingLogEnd => help(
                "The newest segments are missing, or the *.log files were left out of the copy.",
                "Kafka opens the remaining log without noticing the loss. If no log remains, it \
                 starts an empty cluster, and brokers treat all their partitions as strays.",
                SAVE_COPY,
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::SnapshotAhead => help(
                "A follower that is far behind fetches a snapshot from the leader. A sole voter \
                 cannot do that, so its log was truncated, replaced with an older one, or not \
                 copied completely.",
                "On startup, Kafka deletes the old segments and continues from the snapshot.",
                "No action is needed for a follower. Otherwise, look for a newer copy of the log \
                 first.",
            ),
            Self::UnreadableFile => help(
                "The disk is faulty, or the file has the wrong owner or permissions.",
                REFUSES_TO_START,
                "Check the system log for disk errors, and check the file's owner and permissions.",
            ),
            Self::NotPermitted => help(
                "You do not have permission to read the file. Kafka runs as another user and may \
                 be unaffected.",
                KAFKA_READS_NORMALLY,
                "Run kraftlens as the Kafka user, or with sudo.",
            ),
            Self::LeaderChangeMismatch => help(
                "Each epoch has one leader and begins with a record that names it. Either two \
                 logs were spliced together, or a node acted as leader without being elected.",
                "Kafka does not check this on startup.",
                CHECK_MIXED_COPIES,
            )
            .multi_controller_advice(COMPARE_COPIES),
            Self::SideFileMismatch => help(
                "The file is older than the log, or from another copy.",
                "Kafka usually keeps the file and trusts it.",
                CHECK_MIXED_COPIES,
            )
            .multi_controller_advice(
                "If the other voters have a leader, the node can fetch everything from it.",
            ),
            Self::BadArchive => help(
                "The archive was not written or copied completely.",
                "The node itself may be fine.",
                "Recreate the archive, or copy it again.",
            ),
            Self::MisnamedFile => help(
                "A file was renamed, or added to the directory manually. Files named ._* come \
                 from a copy that was made on macOS.",
                "Kafka refuses to start, or ignores the file.",
                "Move the file out of the directory, or restore its original name.",
            )
            .editing_files(),
            Self::BadSideFile => help(
                "The disk was full, or the machine lost power while the file was being written.",
                REFUSES_TO_START,
                "Recreate meta.properties from the node's other log directories. Remove \
                 quorum-state only while the other voters have a leader, because without it the \
                 node could vote twice.",
            )
            .editing_files(),
            Self::BadValueFrame | Self::BadRecord | Self::LeftoverBytes => help(
                "The record is damaged, or a release wrote it in a nonstandard format.",
                NO_NODE_STARTS,
                USE_SAME_RELEASE,
            )
            .multi_controller_advice(FORMATTING_WONT_HELP),
            Self::PreviewFrame => help(
                "Kafka 2.8 wrote this log, when KRaft was a preview.",
                "No later release reads it.",
                "Use kraftlens to read it, and set up a new cluster.",
            ),
            Self::UnknownRecordType | Self::UnknownRecordVersion => help(
                "A newer or patched Kafka wrote the record.",
                NO_NODE_STARTS,
                "Use the release that wrote the record. To read it with kraftlens, pass that \
                 release's kafka-metadata jar with --schema.",
            ),
            Self::UnknownTag => help(
                "A newer or patched Kafka wrote the field.",
                "Kafka ignores the field, and leaves it out of the next snapshot.",
                NO_ACTION_NEEDED,
            ),
            Self::BadUtf8 => help(
                BYTES_CHANGED,
                "Kafka replaces the invalid bytes with replacement characters.",
                "Find out who chose this name, and rename the object.",
            ),
            Self::MisplacedRecord => help(
                "Another program wrote the file, or two files were spliced together.",
                "Kafka applies the record like any other.",
                CHECK_MIXED_COPIES,
            )
            .multi_controller_advice(COMPARE_COPIES),
            Self::UnknownTopic
            | Self::UnknownPartition
            | Self::UnknownBroker
            | Self::UnknownController
            | Self::UnknownAcl
            | Self::RemovesAbsentObject => {
                help(EARLIER_RECORD_MISSING, STOPS_CONTROLLERS, SAVE_COPY)
                    .multi_controller_advice(KEEP_COPY_WITHOUT_RECORD)
            }
            Self::BrokerEpochMismatch => help(
                "The record was meant for an earlier or later registration of the broker.",
                STOPS_CONTROLLERS,
                SAVE_COPY,
            )
            .multi_controller_advice(KEEP_COPY_WITHOUT_RECORD),
            Self::DuplicateTopicName | Self::DuplicateTopicId => help(
                "Two controllers were leader at the same time, or two logs were spliced together.",
                "A controller stops at the second record. Brokers keep both topics, but can look \
                 up only one of them by name.",
                SAVE_COPY,
            )
            .multi_controller_advice(KEEP_COPY_WITHOUT_RECORD),
            Self::InvalidValue | Self::DirectoryCountMismatch => help(
                "The record is damaged, or a controller wrote an invalid record.",
                STOPS_CONTROLLERS,
                SAVE_COPY,
            )
            .multi_controller_advice(KEEP_COPY_WITHOUT_RECORD),
            Self::BadTransaction => help(
                "A transaction began inside another one, or ended without having begun.",
                STOPS_CONTROLLERS,
                SAVE_COPY,
            )
            .multi_controller_advice(KEEP_COPY_WITHOUT_RECORD),
            Self::RecordsAfterAbort => help(
                "A batch contains more records after the end of an aborted transaction.",
                "Controllers drop the aborted records. Brokers apply them, so the two disagree.",
                "Restart the brokers after the next snapshot, so that they load the controllers' \
                 state.",
            ),
            Self::OpenTransaction => help(
                "The controller stopped during the transaction, or the files were copied from a \
                 running node.",
                "The next active controller aborts the transaction.",
                NO_ACTION_NEEDED,
            ),
            Self::NoMetadataVersion => help(
                "Kafka 3.0 to 3.2 did not record a metadata.version.",
                "Kafka 3.x assumes 3.0-IV1. A 4.x controller stops.",
                "Upgrade metadata.version on Kafka 3.9 before moving to 4.x.",
            ),
            Self::PrematureRecordVersion => help(
                "The cluster was downgraded to a lower metadata.version, or a patched release \
                 wrote the record.",
                "Releases that know the record can read it. An older release that supports only \
                 the finalized level stops.",
                "Do not start an older release with this log.",
            ),
            Self::UnsupportedLevel => help(
                "The level was set by a newer release, or is too old for Kafka 4.x.",
                "A controller stops at this record if its release does not support the level.",
                "Use a release that supports the level.",
            ),
            Self::UnrepresentableState => help(
                "The state contains objects that require a higher metadata.version, typically \
                 after a downgrade.",
                "No controller can start, because the state cannot be written at that level.",
                "Back up all metadata directories, then go back to a snapshot from before the \
                 downgrade.",
            ),
            Self::DraftVersion => help(
                "A development build wrote the record.",
                "A controller on any released version of Kafka stops at this record, and so does \
                 a broker that cannot decode it.",
                "Use the build that wrote it.",
            ),
            Self::SharedDirectoryId => help(
                "One broker's log directory was copied to another broker, including its \
                 meta.properties.",
                "A controller stops at the second registration. Brokers apply it.",
                "Stop the broker that runs on the copy, and reformat its log directory so that it \
                 gets a new directory.id.",
            ),
            Self::IdentityMismatch => help(
                "A volume from another node or cluster is mounted here, or meta.properties was \
                 copied.",
                REFUSES_TO_START,
                "Mount the correct volume. Change its meta.properties only if you are sure that it \
                 is the correct one.",
            ),
            Self::NoMetaProperties => help(
                "The volume is new or not mounted, or meta.properties was deleted or left out of \
                 the copy.",
                REFUSES_TO_START,
                "Do not format a directory that contains data. Recreate the file with \
                 version=1 and the node.id, cluster.id and directory.id from the node's \
                 registration. If it is empty, check that its volume is mounted.",
            )
            .editing_files(),
            Self::MisplacedLogDir => help(
                "A backup was unpacked inside the log directory instead of replacing it, or the \
                 directory was renamed and another one took its name.",
                "Kafka opens the configured path. It either refuses to start or uses whatever it \
                 finds there.",
                "Move these files to the configured path, or change log.dirs and \
                 metadata.log.dir. If they are not meant to be used, move them elsewhere and run \
                 the audit again.",
            )
            .editing_files(),
            Self::UnexpectedDirectory => help(
                "The log directory contains a subdirectory that is not a partition.",
                "Kafka refuses to start until it is removed.",
                "Move it out of the log directory. If it is a renamed partition, restore its \
                 original name instead.",
            )
            .editing_files(),
            Self::WrongOwner => help(
                "Another user, often root, created the file. Either Kafka once ran as that user, \
                 or the file was copied in.",
                "Unless it runs as root, Kafka takes the log directory offline. If that directory \
                 holds the metadata log, the node stops.",
                "Run chown -R on the log directory to give it back to the Kafka user. Do not \
                 delete anything.",
            ),
            Self::WrongMode => help(
                "The file was restored from a read-only copy, or changed with chmod. kraftlens \
                 checks this only at the path configured in the node's server.properties.",
                "Unless it runs as root, Kafka takes the log directory offline. If that directory \
                 holds the metadata log, the node stops.",
                "Run chmod -R u+rwX on the log directory. Do not delete anything.",
            ),
            _ => return None,
        })
    }
}
