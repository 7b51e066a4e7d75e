//! The `explain` texts for problems found while reading.

use super::Code;

/// A problem's cause, how Kafka reacts, and what to do, all in complete sentences.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CodeHelp {
    pub meaning: &'static str,
    pub kafka_behavior: &'static str,
    pub advice: &'static str,
    /// Additional advice for when there are other controllers. May be empty.
    pub multi_controller_advice: &'static str,
}

const fn help(
    meaning: &'static str,
    kafka_behavior: &'static str,
    advice: &'static str,
) -> CodeHelp {
    CodeHelp { meaning, kafka_behavior, advice, multi_controller_advice: "" }
}

impl CodeHelp {
    const fn multi_controller_advice(self, multi_controller_advice: &'static str) -> Self {
        Self { multi_controller_advice, ..self }
    }
}

const BYTES_CHANGED: &str = "The bytes changed after they were written, because of a faulty disk, \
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
const AUDIT_ALL_NODES: &str = "Do not start any node yet. Run `kraftlens audit` on the \
    directories of all nodes together, and follow its steps.";
const NOT_WRITTEN_BY_KAFKA: &str = "The data is readable, but Kafka does not write it this way. \
    Another program created or edited the file.";
const KAFKA_READS_NORMALLY: &str = "Kafka reads it normally.";
const NO_ACTION_NEEDED: &str = "No action is needed.";
const RENAMES_TO_STRAY: &str = "On startup, the broker renames the directory to *-stray and stops \
    serving it. Releases before 3.7 may delete it.";
const SAVE_PARTITION_DIR: &str =
    "If you need the data, back up the directory before starting the broker.";
const REFUSES_TO_START: &str = "Kafka refuses to start.";

impl Code {
    /// The detailed explanation; `None` for audit rules, which provide their own.
    #[expect(clippy::too_many_lines, reason = "a table with one row for each code")]
    pub(crate) fn help(self) -> Option<CodeHelp> {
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
                "If you trust the file, raise the limit with --max-batch.",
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
            ),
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
            ),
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
            ),
            Self::SnapshotInsideBatch => help(
                "Kafka only takes snapshots at batch boundaries.",
                "Kafka replays the entire batch, so some records are applied twice. This can stop \
                 a controller.",
                SAVE_COPY,
            )
            .multi_controller_advice("Compare it with another controller's snapshot."),
            Self::SnapshotDiffersFromLog => help(
                "The snapshot does not contain the same objects as the log at that offset.",
                "Kafka starts from the snapshot. Brokers treat the partitions of missing topics \
                 as strays.",
                "If the log is complete, move the snapshot elsewhere before starting the node.",
            )
            .multi_controller_advice("Otherwise, compare it with the other controllers."),
            Self::MissingLogEnd => help(
                "The newest segments are missing, or the *.log files were left out of the copy.",
                "Kafka opens the remaining log without noticing the loss. If no log remains, it \
                 starts an empty cluster, and brokers treat all their partitions as strays.",
                SAVE_COPY,
            )
            .multi_controller_advice(FIND_INTACT_COPY),
            Self::SnapshotAhead => help(
                "A follower that is far behind fetches a snapshot from the leader. A sole voter \
                 cannot do that, so its log was truncated or replaced with an older one.",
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
                "A file was renamed, or added to the directory manually.",
                "Kafka refuses to start, or ignores the file.",
                "Move the file out of the directory, or restore its original name.",
            ),
            Self::BadSideFile => help(
                "The disk was full, or the machine lost power while the file was being written.",
                REFUSES_TO_START,
                "Recreate meta.properties from the node's other log directories. Remove \
                 quorum-state only while the other voters have a leader, because without it the \
                 node could vote twice.",
            ),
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
            Self::DecommissionedVoter => help(
                "The controller was decommissioned but is still a voter.",
                "Patched Kafka skips this controller when it validates a feature upgrade, so it \
                 could finalize a level that this voter cannot read.",
                "Do not upgrade any feature. Restart the controller so that it registers again, \
                 or remove it from the quorum.",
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
                "Mount the correct volume. Do not change the cluster.id of a log directory whose \
                 data you need.",
            ),
            Self::NoMetaProperties => help(
                "The volume is new or not mounted, or meta.properties was deleted or left out of \
                 the copy.",
                REFUSES_TO_START,
                "If the directory contains data, do not format it. Recreate the file with \
                 version=1 and the node.id, cluster.id and directory.id from the node's \
                 registration. If it is empty, check that its volume is mounted.",
            ),
            Self::MisplacedLogDir => help(
                "A backup was unpacked inside the log directory instead of replacing it, or the \
                 directory was renamed and another one took its name.",
                "Kafka opens the configured path. It either refuses to start or uses whatever it \
                 finds there.",
                "Move these files to the configured path, or change log.dirs and \
                 metadata.log.dir. If they are not meant to be used, move them elsewhere and run \
                 the audit again.",
            ),
            Self::NoDirectoryId => help(
                "The directory was formatted by a release before 3.7.",
                "A newer broker adds a directory.id on startup.",
                NO_ACTION_NEEDED,
            ),
            Self::UnregisteredNode => help(
                "The node is new, was unregistered, or belongs to another cluster.",
                "The node registers on startup, with no replicas assigned to it. The partitions \
                 in its log directory become strays.",
                "Check that this is the right log directory and the right metadata.",
            ),
            Self::UnregisteredDirectory => help(
                "The log directory is new, or belongs to another broker.",
                "The broker registers the directory on startup.",
                "Check that this is the right log directory.",
            ),
            Self::MissingLogDir => help(
                "A disk failed or is not mounted, the directory was removed from log.dirs, or you \
                 did not pass all log directories to kraftlens.",
                "The broker recreates the missing replicas and fetches their data from the \
                 leaders.",
                "If the disk holds the only replica of a partition, mount it before starting the \
                 broker.",
            ),
            Self::ForeignMetadata => help(
                "The controllers were reformatted, or the broker is configured with the wrong \
                 controllers.",
                "The broker treats all its partitions as strays, and does not serve them.",
                "Do not start the broker until you have found the metadata that matches its data.",
            ),
            Self::UnexpectedDirectory => help(
                "The log directory contains a subdirectory that is not a partition.",
                "Kafka refuses to start until it is removed.",
                "Move it out of the log directory. If it is a renamed partition, restore its \
                 original name instead.",
            ),
            Self::DuplicateDirectory => help(
                "A replica was being moved between log directories, or was copied manually.",
                "Kafka refuses to start if a partition has two directories.",
                "Keep the one that has all offsets, and move the other out of the log directories.",
            ),
            Self::RecreatedTopic => help(
                "The topic was deleted while the broker was down, and a new topic was created \
                 with the same name.",
                RENAMES_TO_STRAY,
                SAVE_PARTITION_DIR,
            ),
            Self::OrphanDirectory => help(
                "The topic was deleted while the broker was down, or the log directory is from \
                 another cluster.",
                RENAMES_TO_STRAY,
                SAVE_PARTITION_DIR,
            ),
            Self::NotAReplica => help(
                "The replica was reassigned to another broker while this one was down.",
                RENAMES_TO_STRAY,
                SAVE_PARTITION_DIR,
            ),
            Self::NoTopicId => help(
                "The partition.metadata file was deleted, or left out of the copy.",
                RENAMES_TO_STRAY,
                SAVE_PARTITION_DIR,
            ),
            Self::MisnamedDirectory => help(
                "The directory was renamed, or its partition.metadata was copied from another \
                 directory.",
                "The broker loads it under the directory's name, so its real topic cannot find it.",
                "Restore the directory's original name before starting the broker. If that name \
                 is taken, move it out of the log directory instead.",
            ),
            Self::WrongLogDir => help(
                "The replica was moved between log directories manually.",
                "The broker loads it from here, and reports the new directory to the controllers.",
                NO_ACTION_NEEDED,
            ),
            Self::StrayDirectory => help(
                "The broker found a directory that was not in the metadata, and renamed it.",
                "Kafka never deletes it.",
                "Keep it unless you know that the topic was deleted or the replica was \
                 reassigned. It may hold the only remaining data, which `kraftlens recover` can \
                 restore.",
            ),
            Self::MissingReplica => help(
                "A disk failed or is not mounted, the directory or its newest segments were \
                 deleted, or there was a power failure. A log can also look too short if it was \
                 copied from a running broker.",
                "The broker creates an empty replica and fetches the data from the leader. If \
                 this was the only complete replica, its messages are lost.",
                "Restore the directory or its segments before starting the broker.",
            ),
            Self::MissingSegments => help(
                "Segment files were deleted or emptied, often to free up space. A topic that used \
                 to be compacted has similar gaps without having lost anything.",
                "Kafka does not notice, and never fetches them again. While this replica is the \
                 leader, consumers skip those messages, and followers delete everything before \
                 its first segment.",
                "Unless the topic used to be compacted, restore the segments from a backup or \
                 from another replica.",
            ),
            Self::NoSegments => help(
                "They were probably left out of the copy, for example by a *.log ignore rule. \
                 Otherwise, a cleanup script may have mistaken them for text logs and deleted \
                 them.",
                "Kafka starts from the newest snapshot with empty partitions, and only warns \
                 about the index files.",
                "Copy the log directories again, including their .log files. If the originals are \
                 gone too, restore them before starting any node.",
            ),
            Self::OutdatedDisk => help(
                "The log directory was restored from a backup or volume snapshot, or an old copy \
                 of it was audited together with newer copies of the other nodes.",
                "Kafka opens the old logs without a warning. After a cold start, these replicas \
                 can become leaders, and the others then truncate their newer messages.",
                "Mount the current volume if it still exists. Otherwise, run `kraftlens audit` on \
                 all nodes together before starting any of them.",
            ),
            Self::StaleTimeIndex => help(
                "The index was damaged, or was copied from a running broker to one that was shut \
                 down cleanly.",
                "Kafka determines a segment's age from its time index, so retention deletes the \
                 messages immediately.",
                "Stop the broker and move the .index and .timeindex files elsewhere. Kafka \
                 rebuilds them.",
            ),
            Self::StuckRetention => help(
                "A producer sent a message with a timestamp in the future, usually because of a \
                 wrong clock or unit.",
                "Kafka deletes segments oldest first, by their largest timestamp, and stops at the \
                 first one that has not expired. It logs no error, and the partition keeps growing.",
                "Delete the records of that segment with kafka-delete-records.sh, or set \
                 retention.bytes. To reject such messages, set message.timestamp.after.max.ms.",
            ),
            Self::DivergedReplica => help(
                "A replica that was missing messages became the leader while this broker was down.",
                "This replica truncates its log to match the leader's as soon as its broker \
                 starts.",
                "Back up the partition directory first: it may be the only one that has these \
                 messages.",
            ),
            Self::DiskFull => help(
                "The volume was filled by topics with long retention, or by other files. Kafka's \
                 error only names the next file it tried to write, which is often the metadata \
                 log.",
                "Kafka takes the log directory offline, and cannot restart until there is free \
                 space.",
                "Expand the volume or move other files off it, then reduce the retention of the \
                 largest topics. Do not delete anything in __cluster_metadata-0.",
            ),
            Self::CorruptReplica => help(
                "A segment, its leader-epoch-checkpoint or the replica's log start offset was \
                 damaged on disk.",
                "After an unclean shutdown, the broker truncates the log at that batch. \
                 Otherwise, consumers fail when they reach it.",
                "Back up the directory, then restore the segment from a backup or from another \
                 replica.",
            ),
            Self::UnreadableDirectory => help(
                "You do not have permission to read the directory, or it is a symlink, which \
                 kraftlens does not follow.",
                KAFKA_READS_NORMALLY,
                "Run kraftlens as the Kafka user, or with sudo.",
            ),
            Self::OldLastRecord => help(
                "The node is down or disconnected, the quorum has no leader, or the backup job \
                 has stopped. An incorrect clock has the same effect.",
                "By default (metadata.max.idle.interval.ms), the active controller writes a \
                 record twice a second, and every running node fetches it.",
                "Check that the node is running and can reach the quorum. If this is a backup, \
                 check the backup job.",
            ),
            Self::CopiedWhileRunning => help(
                "A follower has records that are missing from the leader's copy, so the leader \
                 was copied first. The only other explanation is a power failure.",
                "Kafka most likely committed these records a moment later.",
                "No action is needed. `kraftlens bundle` records whether a node was running.",
            ),
            Self::MetadataBehindData => help(
                "The metadata was restored from a backup or lost its newest records, while the \
                 partition directories stayed as they were.",
                "Brokers rename the partitions of newer topics to *-stray. Leader epochs and \
                 producer IDs are reused, so writes can fail or be dropped.",
                "Do not start the brokers. Look for newer metadata on any node or in a backup.",
            ),
            Self::DeletedTopicData => help(
                "A topic was deleted shortly before the node was stopped or copied.",
                "The broker deletes these directories one minute after startup.",
                "If the topic was deleted by mistake, back up the directories before starting the \
                 broker.",
            ),
            Self::ZookeeperDirectory => help(
                "meta.properties has version 0, so this broker's topics are defined in ZooKeeper, \
                 not in a metadata log.",
                "In KRaft mode, Kafka accepts the directory, and renames every partition that is \
                 not in its metadata to *-stray.",
                "Run the broker in ZooKeeper mode until it is migrated. Do not delete \
                 meta.properties or format the directory.",
            ),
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
            Self::UnsafeStart => help(
                "Together, these files have data that would be gone after a start. They may be \
                 from different clusters, or from different times.",
                "Kafka continues from the log of the voter that it elects, and discards whatever \
                 does not match that log.",
                "Check that you passed only the current directories of one cluster. If you did, \
                 follow the steps of `kraftlens audit` before you start any node.",
            ),
            Self::PartlyAppliedPlan => help(
                "`kraftlens apply` was interrupted, has not run on every node, or was undone on \
                 some.",
                "A node without the plan starts with its old metadata, and can truncate its \
                 partitions or rename them to *-stray.",
                "Do not start any node. Run `kraftlens apply` wherever it has not finished, or \
                 undo it everywhere.",
            ),
            Self::SplitBrain => help(
                "Two groups of nodes each elected their own leader, usually because \
                 controller.quorum.voters was changed on only some of them.",
                "The side that loses the next election also loses its topics: brokers rename \
                 their partitions to *-stray.",
                AUDIT_ALL_NODES,
            ),
            Self::ReformattedVoter => help(
                "A controller lost its log directory, often because it was on ephemeral storage, \
                 and was reformatted.",
                "Brokers that connect to it truncate their own metadata logs, and rename their \
                 partitions to *-stray.",
                "Stop all nodes, and copy the newest metadata log from a broker to the \
                 controllers. Use persistent volumes.",
            ),
            Self::RolledBackVoter => help(
                "The machine or its disk was restored from an older image, and the node has run \
                 since.",
                "Kafka does not notice. It no longer knows about topics that were created after \
                 the image was taken.",
                "Keep the copy from before the rollback, and recreate any objects that exist only \
                 there.",
            ),
            Self::UncommittedTail => help(
                "A leader wrote records, but a new leader was elected before a majority had \
                 fetched them.",
                "The node truncates them when it follows the new leader.",
                NO_ACTION_NEEDED,
            ),
            Self::HarmlessFork => help(
                "The first voter ran on its own, and the others then elected a leader for the \
                 same epoch.",
                "Kafka does not notice, and all nodes have the same state.",
                NO_ACTION_NEEDED,
            ),
            Self::Contradiction => help(
                "Two copies have different committed records at the same offsets, or a snapshot \
                 differs from the log that leads to it. The checksums are valid, so this is not \
                 disk damage: a file was edited, or it is from a different history.",
                "Kafka never compares these files, and would not notice.",
                "Keep all the files, and find out which one was changed, for example with the \
                 checksums in an earlier receipt. Commands whose answer depends on the difference \
                 exit with status 2.",
            ),
            Self::LogReset => help(
                "Between two copies, the cluster was restored from a backup, formatted again or \
                 repaired. The changes in the older copies did happen, and `kraftlens history` \
                 shows them.",
                "Kafka knows only the current log. Changes after the restored state were undone, \
                 so revoked ACLs and credentials may be valid again.",
                "Use `kraftlens diff` to see what was undone, and keep the older copies. If the \
                 reset was intended, accept it with `kraftlens verify --write-baseline`.",
            ),
            Self::DisjointLogs => help(
                "One copy ends before the other begins, so there is no way to confirm that they \
                 share the same history.",
                "The node that is behind fetches a snapshot from the leader.",
                NO_ACTION_NEEDED,
            ),
            Self::BatchHeadersDiffer => help(
                BYTES_CHANGED,
                "The CRC covers neither the offset nor the epoch, so the node can win an \
                 election and truncate the intact logs.",
                AUDIT_ALL_NODES,
            ),
            Self::RecordsAtRisk => help(
                "A majority of the voters are behind, have new disks, or were restored from a \
                 backup.",
                "If they elect a leader among themselves, the other nodes truncate their logs to \
                 match it.",
                AUDIT_ALL_NODES,
            ),
            Self::TooFewVoters => help(
                "Electing a leader takes a majority of the voters. In a dynamic quorum, a voter \
                 can only vote with the log directory that it registered.",
                "No leader is elected, and commands that change the voters time out.",
                "Bring back the missing voters with their existing data.",
            ),
            Self::EmptyVoter => help(
                "The voter has a new disk, or its metadata directory was removed.",
                "It votes for any candidate, even one that is missing committed records.",
                "Do not start it until the other voters have a leader.",
            ),
            Self::ForgottenElection => help(
                "The last leader's quorum-state file was removed, or restored from a backup.",
                "The node stops if another voter names it as the leader. No records are lost.",
                "Do not start it until the other voters have a leader.",
            ),
            Self::StandaloneVoter => help(
                "The node was formatted with --standalone, which is only for the first voter of \
                 a new cluster.",
                "It elects itself with an empty log, and any healthy voter that follows it \
                 truncates its own log.",
                AUDIT_ALL_NODES,
            ),
            Self::NeverElected => help(
                "The controllers cannot reach or authenticate each other.",
                "They keep requesting votes. In Kafka 4.0 and later, the epoch stays at 0 in the \
                 meantime.",
                "Check the addresses, certificates and authentication settings between the \
                 controllers. Do not reformat them.",
            ),
            Self::ClusterIdMismatch => help(
                "A node was formatted with a different cluster.id, or has a volume from another \
                 cluster.",
                "Nodes reject vote and fetch requests that carry a different cluster.id.",
                "Mount the correct volume. If the log directory holds no data, you can correct \
                 cluster.id in its meta.properties instead.",
            ),
            Self::DuplicateNodeId => help(
                "A disk was cloned, or two nodes were formatted with the same node.id.",
                "The controllers reject the second node that uses an ID.",
                "Find out which node each log directory belongs to. Only one node may run with \
                 that ID.",
            ),
            Self::TwoMetadataLogs => help(
                "metadata.log.dir was changed, and the old metadata directory was left behind.",
                REFUSES_TO_START,
                "Keep the newer one in metadata.log.dir. Move only the other __cluster_metadata-0 \
                 elsewhere.",
            ),
            Self::VoterListsDiffer => help(
                "controller.quorum.voters was changed on some nodes of a static quorum.",
                "Each list has its own majority, so there can be two leaders. Kafka 3.x refuses \
                 a list that differs from quorum-state.",
                "Stop all controllers, configure the same list on each, and delete quorum-state \
                 wherever it has a different list.",
            ),
            Self::SnapshotsDisagree => help(
                "Nodes wrote different states for the same records, or a snapshot comes from \
                 another copy.",
                "Kafka never compares snapshots, so the nodes that load them stay inconsistent \
                 permanently.",
                "Run `kraftlens diff` on the two files, and move the wrong one elsewhere before \
                 starting its node.",
            ),
            Self::LogEndsInsideBatch => help(
                "This node has the same records as the leader, but its batches begin at \
                 different offsets.",
                "The node stops on its first fetch, because the batch it receives begins before \
                 its own log end offset.",
                "Do not start the node until the other voters have a leader. It needs a new copy \
                 of the metadata directory.",
            ),
            Self::Rule(_) => return None,
        })
    }
}
