//! The incomplete replicas of an outcome: what happened, and who is hurt.
//!
//! It decides nothing about data. One kind of fault is one cause, however many replicas have it.

use crate::base::offset_set::OffsetSet;
use crate::base::problem::{MissingVolume, Note, Subjects};
use crate::base::sort::sort_by_key;
use crate::diagnosis::backup_fix;
use crate::diagnosis::causes::lossy_election::stop_before_election;
use crate::diagnosis::findings::framework::*;
use crate::diagnosis::rule_runner::operations::Operations;
use crate::evidence::Assumption;
use crate::predict::{IncompleteReplica, PartitionOutcome, ReplicaFault, ReplicaRecovery};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

const MAX_LISTED_PARTITIONS: usize = 100;

const HANGING_TRANSACTIONS: &str = "__transaction_state is affected, so open transactions could \
    hang and block read_committed consumers. After the startup, check with \
    `kafka-transactions.sh find-hanging`.";

/// A backup may be older than the replica, so a restore replaces no directory.
// Checked with Kafka 3.9.2: a compacted topic regained deleted keys, overlapping segments hid
// messages, and the indexes of a running broker made retention delete the restored segment.
const RESTORE: &str = "with the broker stopped, add only the .log files whose offsets the replica \
    lacks, without their index files. Never do that for a compacted topic. First move any files \
    with the same offset in their name to SAVE_DIR, a directory outside log.dirs. Run `kraftlens \
    audit` again before you start the broker";

/// The replicas with the same fault and the same harm.
#[derive(Clone, Debug, PartialEq)]
pub struct IncompleteReplicas {
    /// What happened to them.
    pub fault: ReplicaFault,
    /// What that costs.
    pub harm: Harm,
    /// Their partitions, the largest loss first. Each has only these of its replicas.
    pub partitions: Vec<PartitionOutcome>,
    /// If the harm is a loss, how many messages are known to be gone or at risk.
    pub lost_messages: Option<u64>,
    /// Whether there are other copies of a node, which were not searched for messages.
    pub has_unsearched_copies: bool,
    /// Whether they are harmless, and all on new disks that their brokers are still filling.
    pub are_being_refilled: bool,
}

impl IncompleteReplicas {
    /// By fault, and within a fault the worst harm first.
    pub(in crate::diagnosis) fn find(
        facts: &ClusterFacts<'_>,
        operations: &Operations,
    ) -> Vec<Self> {
        let mut groups: BTreeMap<(ReplicaFault, Harm), Vec<PartitionOutcome>> = BTreeMap::new();
        for partition in &facts.outcome.partitions {
            let kind = |replica: &IncompleteReplica| (replica.fault, Harm::new(replica));
            for wanted in partition.replicas.iter().map(kind).sorted().dedup() {
                let mut part = partition.clone();
                part.replicas.retain(|replica| kind(replica) == wanted);
                groups.entry(wanted).or_default().push(part);
            }
        }

        let mut all = Vec::new();
        for ((fault, harm), mut partitions) in groups {
            sort_by_key(&mut partitions, |partition| Reverse(partition.lost_count()));
            let counts = partitions.iter().map(PartitionOutcome::lost_count);
            let lost_messages = (harm == Harm::Loss).then(|| counts.fold(0, u64::saturating_add));
            let has_unsearched_copies = facts.cluster.has_unsearched_copies();
            let mut replicas = partitions.iter().flat_map(|partition| &partition.replicas);
            let are_being_refilled = harm == Harm::None
                && replicas.all(|replica| operations.refill(replica.broker).is_some());
            all.push(Self {
                fault,
                harm,
                partitions,
                lost_messages,
                has_unsearched_copies,
                are_being_refilled,
            });
        }
        all
    }
}

/// What a fault costs, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Harm {
    /// Messages are gone or at risk.
    Loss,
    /// They are, unless this is true.
    PossibleLoss(Assumption),
    /// Kafka repairs it.
    None,
}

impl Harm {
    fn new(replica: &IncompleteReplica) -> Self {
        match replica.doubt {
            _ if replica.is_harmless() => Self::None,
            Some(doubt) => Self::PossibleLoss(doubt),
            None => Self::Loss,
        }
    }
}

impl PartitionOutcome {
    fn lacks(&self) -> OffsetSet {
        self.replicas.iter().flat_map(|replica| replica.lacks.ranges()).cloned().collect()
    }

    fn endangered(&self) -> OffsetSet {
        self.replicas.iter().flat_map(|replica| replica.endangers.ranges()).cloned().collect()
    }

    fn lost_count(&self) -> u64 {
        self.endangered().union(&self.gone).count()
    }

    fn location(&self) -> Location {
        let replica = &self.replicas[0];
        let path = replica.path.as_deref().or(replica.renamed_dir.as_deref());
        path.map(Location::file).unwrap_or_default()
    }

    fn to_subject(&self) -> Subject {
        let ids: Vec<i32> = self.replicas.iter().map(|replica| replica.broker).sorted().collect();
        let offsets = self.lacks().union(&self.endangered());
        let mut description = format!("on {}", join_with_noun("broker", &ids));
        if !offsets.is_empty() {
            description = format!("{} {description}", offsets.describe());
        }

        if let [IncompleteReplica { truncated_at: Some(damage), .. }] = &self.replicas[..] {
            description += &format!(
                ", where segment {} has invalid bytes from byte {}",
                damage.segment, damage.position
            );
        }

        let id = SubjectId::Replicas {
            topic: self.topic.clone(),
            partition: self.partition,
            brokers: ids.into_iter().map(NodeId).collect(),
        };
        let event = offsets.ranges().last().map(|range| range.end.plus(-1));
        let lost_count = event.map(|_| offsets.count());
        Subject { event, lost_count, description, location: self.location(), ..Subject::new(id) }
    }
}

impl Report for IncompleteReplicas {
    const SCOPE: Scope = Scope::Node;
    const HELP: &'static [(Code, CodeHelp)] = &[
        (
            Code::MissingReplica,
            help(
                "A disk failed or is not mounted, the directory or its newest segments were \
             deleted, or there was a power failure. A log can also look too short if it was \
             copied from a running broker.",
                "The broker creates an empty replica and fetches the data from the leader. If \
             this was the only complete replica, its messages are lost.",
                "Back up the partition on every broker. Then, unless the topic is compacted, add only \
             the .log files whose offsets the replica lacks, without their index files. Run \
             `kraftlens audit` again before you start the broker.",
            )
            .editing_files(),
        ),
        (
            Code::MissingSegments,
            help(
                "Segment files were deleted or emptied, often to free up space. A topic that used \
             to be compacted has similar gaps without having lost anything.",
                "Kafka does not notice, and never fetches them again. While this replica is the \
             leader, consumers skip those messages, and followers delete everything before \
             its first segment.",
                "Check whether the topic is or was compacted. If not, back up the replica, and add \
             only the missing .log files from a backup or another replica, without their index \
             files. Run `kraftlens audit` again before you start the broker.",
            )
            .editing_files(),
        ),
        (
            Code::OutdatedDisk,
            help(
                "The log directory was restored from a backup or volume snapshot, or an old copy \
             of it was audited together with newer copies of the other nodes.",
                "Kafka opens the old logs without a warning. After a cold start, these replicas \
             can become leaders, and the others then truncate their newer messages.",
                "Mount the current volume if it still exists. Otherwise, run `kraftlens audit` on \
             all nodes together before starting any of them.",
            ),
        ),
        (
            Code::StaleTimeIndex,
            help(
                "The index was damaged, or was copied from a running broker to one that was shut \
             down cleanly.",
                "Kafka determines a segment's age from its time index, so retention deletes the \
             messages immediately.",
                "Stop the broker and move the .index and .timeindex files elsewhere. Kafka \
             rebuilds them.",
            )
            .editing_files(),
        ),
        (
            Code::DivergedReplica,
            help(
                "A replica that was missing messages became the leader while this broker was down.",
                "This replica truncates its log to match the leader's as soon as its broker \
             starts.",
                "Back up the partition directory first: it may be the only one that has these \
             messages.",
            ),
        ),
        (
            Code::CorruptReplica,
            help(
                "A segment, its leader-epoch-checkpoint or the replica's log start offset was \
             damaged on disk.",
                "After an unclean shutdown, the broker truncates the log at that batch. \
             Otherwise, consumers fail when they reach it.",
                "Back up the directory. Then, unless the topic is compacted, move the segment and its \
             index files elsewhere, and add only its .log file from a backup or another replica. \
             Run `kraftlens audit` again before you start the broker.",
            )
            .editing_files(),
        ),
    ];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.replicas().map(|replica| replica.node).sorted().dedup().collect()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let location = self.partitions[0].location();
        let behavior = format!("{} {}", self.describe_harm(), self.kafka_behavior());
        let severity = match self.harm {
            Harm::Loss => Severity::Error,
            Harm::None if self.are_being_refilled => Severity::Info,
            Harm::None | Harm::PossibleLoss(_) => Severity::Warning,
        };
        let mut problem = Problem::new(code_of(self.fault), location, self.describe_fault())
            .severity(severity)
            .kafka_behavior(behavior);

        let listed = self.partitions.iter().take(MAX_LISTED_PARTITIONS);
        let listed = listed.map(PartitionOutcome::to_subject).collect();
        problem.subjects = Subjects { count: self.partitions.len() as u64, listed };
        problem.fixes = [self.urgent_fixes(cluster), self.fixes()].concat();
        self.note_last_copies(&mut problem);
        let mut topics = self.partitions.iter().map(|partition| &partition.topic);
        if self.harm != Harm::None && topics.any(|topic| topic == "__transaction_state") {
            problem.notes.push(Note::Remark(HANGING_TRANSACTIONS.to_owned()));
        }
        problem
    }

    fn explains(&self, symptom: &Symptom<'_>) -> bool {
        match self.fault {
            ReplicaFault::NoTopicId => symptom.is_local(&[Code::NoTopicId]),
            ReplicaFault::NoDisk => {
                let of_new_disk = [Code::NoMetaProperties, Code::UnregisteredDirectory];
                symptom.is_local(&[Code::MissingLogDir])
                    || (self.harm == Harm::Loss && symptom.is_local(&of_new_disk))
            }
            _ => false,
        }
    }

    fn restates(&self, symptom: Code) -> bool {
        match self.fault {
            ReplicaFault::NoTopicId => symptom == Code::NoTopicId,
            ReplicaFault::NoDisk => {
                matches!(symptom, Code::MissingLogDir | Code::UnregisteredDirectory)
            }
            _ => false,
        }
    }
}

impl IncompleteReplicas {
    /// Each of them.
    pub fn replicas(&self) -> impl Iterator<Item = &IncompleteReplica> {
        self.partitions.iter().flat_map(|partition| &partition.replicas)
    }

    fn are_all_truncated(&self) -> bool {
        self.replicas().all(|replica| replica.truncated_at.is_some())
    }

    fn sum(&self, count: impl Fn(&PartitionOutcome) -> u64) -> u64 {
        self.partitions.iter().map(count).fold(0, u64::saturating_add)
    }

    fn describe_fault(&self) -> String {
        let ids: Vec<i32> =
            self.replicas().map(|replica| replica.broker).sorted().dedup().collect();
        let brokers = join_with_noun("broker", &ids);
        let has = if ids.len() == 1 { "has" } else { "have" };
        let lacks = if ids.len() == 1 { "lacks" } else { "lack" };
        let partitions = name_partitions(self.partitions.iter()).unwrap_or_default();

        match self.fault {
            ReplicaFault::NoDisk => {
                format!("{brokers} {has} lost the log directory that held {partitions}")
            }
            ReplicaFault::OutdatedDisk => {
                format!(
                    "{brokers} {has} outdated data for {partitions}, as if restored from a backup"
                )
            }
            ReplicaFault::NoDirectory => {
                // A directory of that name may exist, with the log of another topic.
                let replicas =
                    if self.replicas().count() == 1 { "its replica" } else { "replicas" };
                format!("{brokers} {lacks} {replicas} of {partitions}")
            }
            ReplicaFault::NoTopicId => {
                format!("{brokers} {has} no partition.metadata for {partitions}")
            }
            ReplicaFault::ShortLog => {
                // The first line has one count, and that is the loss.
                let lacking = self.sum(|it| it.lacks().count());
                let endangered = self.sum(|it| it.endangered().count());
                if self.harm == Harm::Loss && endangered > 0 && endangered != lacking {
                    return format!("{brokers} {lacks} the latest messages of {partitions}");
                }
                let messages = count_messages(lacking);
                format!("{brokers} {lacks} {messages} at the end of {partitions}")
            }
            ReplicaFault::MissingSegments => format!("{brokers} {lacks} segments of {partitions}"),
            ReplicaFault::Corrupt => format!("{brokers} {has} a damaged segment in {partitions}"),
            ReplicaFault::WrongEpoch => {
                format!("{brokers} {has} a batch with a damaged leader epoch in {partitions}")
            }
            ReplicaFault::WrongEpochList => {
                format!(
                    "{brokers} {has} a leader-epoch-checkpoint that contradicts the log of \
                     {partitions}"
                )
            }
            ReplicaFault::WrongLogStart => {
                format!("{brokers} {has} a log start offset beyond the end of {partitions}")
            }
            ReplicaFault::Misplaced => {
                format!("{brokers} {has} another partition's log in place of {partitions}")
            }
            ReplicaFault::StaleTimeIndex => {
                format!("{brokers} {has} a time index that makes {partitions} look expired")
            }
            ReplicaFault::Diverged => {
                format!(
                    "{brokers} {has} messages in {partitions} that the new leader does not have"
                )
            }
        }
    }

    fn describe_harm(&self) -> String {
        let text = match self.harm {
            Harm::Loss => return self.describe_loss().join(" "),
            Harm::None if self.are_all_truncated() => {
                "Kafka would log a warning, truncate the invalid bytes, and fetch the rest from \
                 the leader"
            }
            Harm::None => "Kafka would fetch the missing data from the leader",
            Harm::PossibleLoss(Assumption::CopiedWhileRunning) => {
                "If the files were copied while Kafka was running, the originals may be complete"
            }
            Harm::PossibleLoss(Assumption::LeftOutOfCopy) => {
                "All partitions may have been left out when the files were copied"
            }
            Harm::PossibleLoss(Assumption::OnlyEpochDamaged) => {
                "If the segment was copied from another partition, its messages are wrong too"
            }
            Harm::PossibleLoss(Assumption::MayBeCompacted) => {
                "This is normal only if server.properties enables compaction"
            }
            Harm::PossibleLoss(assumption) => {
                return format!("This is harmless only if {}.", assumption.describe());
            }
        };
        format!("{text}.")
    }

    /// The messages that it costs, in sentences, the one with the count first.
    pub(crate) fn describe_loss(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        let endangered = self.sum(|it| it.endangered().count());
        if endangered > 0 {
            let messages = count_messages(endangered);
            sentences
                .push(format!("You could lose up to {messages} that {}", self.describe_holders()));
        } else if self.fault == ReplicaFault::WrongEpoch {
            sentences
                .push("Followers could stop at this batch, and writes could then fail".to_owned());
        } else if self.fault == ReplicaFault::WrongEpochList {
            sentences.push(
                "Followers could truncate their logs repeatedly, and writes could then fail"
                    .to_owned(),
            );
        } else if self.replicas().any(|replica| replica.blocks_consumers) {
            sentences.push(
                "Consumers would stop at the invalid bytes and miss all new messages".to_owned(),
            );
        } else if self.replicas().any(|replica| replica.recovery == ReplicaRecovery::AtRisk) {
            sentences.push("You could lose messages that other brokers may still have".to_owned());
        }

        let gone = self.sum(|it| it.gone.count());
        let without_end = name_partitions(self.partitions.iter().filter(|it| !it.is_end_known));
        let messages = counted(Thousands(gone), "message is", "messages are");
        let has_unsearched_copies = self.has_unsearched_copies;
        let searched = if has_unsearched_copies {
            "the log directories that Kafka would use"
        } else {
            "all of these log directories"
        };
        let backups = self.replicas().filter_map(|replica| replica.newer_backup.as_ref());
        let backups: Vec<_> = backups.unique().map(|path| path.display()).collect();
        if self.fault == ReplicaFault::ShortLog && sentences.is_empty() {
            sentences.push("No other replica has them".to_owned());
        } else if gone > 0 && without_end.is_none() {
            sentences.push(format!("{messages} missing from {searched}"));
        } else if gone > 0 {
            sentences.push(format!("At least {messages} missing from {searched}"));
        } else if sentences.is_empty() && without_end.is_some() {
            let text = "No complete replica is left, so the number of lost messages is unknown";
            sentences.push(text.to_owned());
        } else if sentences.is_empty() {
            sentences.push("No complete replica is left".to_owned());
        }
        if backups.is_empty() && has_unsearched_copies && (gone > 0 || without_end.is_some()) {
            sentences
                .push("The other copies that you passed were not searched for messages".to_owned());
        }

        let mut losing = self.partitions.iter().filter(|it| it.lost_count() > 0);
        if losing.any(|it| it.topic == "__consumer_offsets") {
            sentences.push("This includes consumer group offsets".to_owned());
        }

        if !backups.is_empty() {
            sentences.push(format!("The newer messages are in {}", join_and(&backups)));
        }

        // This loss has no count, and may well be the largest.
        if endangered > 0
            && gone == 0
            && let Some(partitions) = without_end
        {
            sentences.push(format!(
                "No complete replica of {partitions} is left, so the number of messages lost \
                 there is unknown"
            ));
        }
        sentences.iter().map(|sentence| format!("{sentence}.")).collect()
    }

    /// Says why a broker whose own replicas are fine must stay down.
    fn note_last_copies(&self, problem: &mut Problem) {
        let endangered = self.partitions.iter().filter(|it| !it.endangered().is_empty());
        let copies = endangered.flat_map(|it| &it.last_copies);
        let paths = Vec::from_iter(copies.map(|(_, path)| path.display()));
        if !paths.is_empty() {
            let deletion = ". Kafka deletes *-delete directories shortly after startup.";
            problem.add_listing("Some of these messages are only in ", &paths, deletion);
        }
    }

    fn describe_holders(&self) -> String {
        let mut ids = Vec::new();
        for it in self.partitions.iter().filter(|it| !it.endangered().is_empty()) {
            // A corrupt replica can have every message, behind the bytes at which consumers stop.
            let complete = it.complete_replicas.iter().map(|(id, _)| *id);
            let others: Vec<i32> = complete
                .filter(|id| it.replicas.iter().all(|replica| replica.broker != *id))
                .collect();
            if others.is_empty() || self.fault == ReplicaFault::Diverged {
                return "are still on disk".to_owned();
            }
            ids.extend(others);
        }
        ids.sort_unstable();
        ids.dedup();
        if self.replicas().any(|replica| ids.contains(&replica.broker)) {
            return "other replicas still have".to_owned();
        }
        let has = if ids.len() == 1 { "has" } else { "have" };
        format!("{} still {has}", join_with_noun("broker", &ids))
    }

    /// What Kafka would do, without what that costs.
    pub(crate) fn kafka_behavior(&self) -> &'static str {
        let can_erase = self.replicas().any(|replica| replica.recovery == ReplicaRecovery::AtRisk);
        match self.fault {
            ReplicaFault::MissingSegments => {
                "Kafka would not notice. While this replica is the leader, consumers would skip \
                 those messages."
            }
            ReplicaFault::Corrupt => {
                "After an unclean shutdown, Kafka would truncate the log at that batch. \
                 Otherwise, consumers would fail when they reach it."
            }
            ReplicaFault::WrongEpoch => {
                "Kafka does not replicate a batch whose epoch is higher than the leader's."
            }
            ReplicaFault::WrongEpochList => {
                "Kafka uses this file to find the offset at which two replicas diverge."
            }
            ReplicaFault::WrongLogStart => {
                "On startup, Kafka would delete all segments of such a replica."
            }
            ReplicaFault::Misplaced => {
                "Kafka would not notice, and could serve the wrong messages."
            }
            ReplicaFault::StaleTimeIndex => {
                "Kafka would delete those segments at its next retention check."
            }
            ReplicaFault::Diverged => {
                "Kafka would truncate these messages as soon as this replica follows the leader."
            }
            ReplicaFault::NoTopicId => {
                "Kafka would rename the directory to *-stray and create an empty one."
            }
            _ if self.replicas().all(|replica| replica.blocks_consumers) => {
                "After a clean shutdown, Kafka would trust the log and append after the invalid \
                 bytes."
            }
            _ if can_erase => {
                "After a cold start, an incomplete replica could become the leader, and the others \
                 would truncate their logs to match it."
            }
            ReplicaFault::NoDisk | ReplicaFault::NoDirectory => {
                "Kafka would recreate missing replicas as empty logs."
            }
            ReplicaFault::OutdatedDisk | ReplicaFault::ShortLog => {
                "Such a replica does not keep Kafka from starting."
            }
        }
    }

    /// The stop of the brokers that Kafka is about to elect without messages that others have.
    fn urgent_fixes(&self, cluster: &Cluster) -> Vec<Fix> {
        let mut brokers = BTreeSet::new();
        let mut topics = BTreeSet::new();
        for partition in &self.partitions {
            for replica in partition.replicas.iter().filter(|it| it.is_about_to_lose_messages()) {
                brokers.insert(NodeId(replica.broker));
                topics.insert(&*partition.topic);
            }
        }
        if brokers.is_empty() {
            return Vec::new();
        }
        stop_before_election(cluster, Vec::from_iter(brokers), topics)
    }

    /// What only a person can do. The plan has the repairs that these files allow.
    fn fixes(&self) -> Vec<Fix> {
        if self.harm == Harm::Loss && self.replicas().any(|it| it.newer_backup.is_some()) {
            return vec![self.restore_fix()];
        }

        let fix = match self.harm {
            Harm::None if self.are_being_refilled => return Vec::new(),
            Harm::None if self.are_all_truncated() => {
                Fix::inspect("check the disk and the system log, unless the machine had crashed")
            }
            Harm::None => Fix::inspect("find out how the files were lost"),
            Harm::PossibleLoss(Assumption::OthersMayRun) => Fix::inspect(
                "run `kraftlens audit` on all brokers together before starting any of them",
            )
            .when("if the other brokers are down too"),
            Harm::PossibleLoss(Assumption::CopiedWhileRunning | Assumption::LeftOutOfCopy) => self
                .restore_fix()
                .when("if these are the original log directories, and a backup has the messages"),
            Harm::PossibleLoss(Assumption::MayBeCompacted) => {
                Fix::inspect("run this again with --server-properties")
            }
            Harm::PossibleLoss(_) if self.fault == ReplicaFault::WrongEpoch => Fix::edit_files(
                "with the broker stopped, move these replicas to SAVE_DIR, a directory outside \
                 log.dirs, and copy the intact ones. Run `kraftlens audit` again before you \
                 start the broker",
            )
            .when("if another broker has an intact replica"),
            Harm::Loss | Harm::PossibleLoss(_) => self.fix_for_loss(),
        };
        let mut fixes = vec![fix];

        // A blank disk has to be formatted first, which its own problem says.
        let are_all_lost = self.replicas().all(|replica| replica.recovery == ReplicaRecovery::Lost);
        if self.harm == Harm::Loss && are_all_lost && self.fault != ReplicaFault::NoDisk {
            let brokers = self.replicas().map(|replica| NodeId(replica.broker)).unique();
            let accept = Fix::start(brokers, "accept the loss, and use these replicas");
            fixes.push(accept.when("if there is no other copy"));
        }
        fixes
    }

    fn restore_fix(&self) -> Fix {
        if self.fault != ReplicaFault::NoDirectory {
            return Fix::edit_files(RESTORE);
        }
        Fix::edit_files(
            "with the broker stopped, copy the missing partition directories, without their index \
             files, into a formatted log directory. First move any directory of the same name to \
             SAVE_DIR, a directory outside log.dirs. Run `kraftlens audit` again before you start \
             the broker",
        )
    }

    fn fix_for_loss(&self) -> Fix {
        match self.fault {
            ReplicaFault::NoDisk | ReplicaFault::OutdatedDisk => {
                Fix::mount(MissingVolume::OriginalDisk)
            }
            ReplicaFault::NoTopicId => {
                Fix::edit_files("copy partition.metadata from another directory of the same topic")
            }
            ReplicaFault::WrongLogStart => Fix::edit_files(
                "set these entries in log-start-offset-checkpoint to 0 before starting the broker",
            ),
            ReplicaFault::StaleTimeIndex => Fix::edit_files(
                "move the .index and .timeindex files of these replicas elsewhere. Kafka will \
                 rebuild them",
            ),
            ReplicaFault::WrongEpochList => Fix::edit_files(
                "move the leader-epoch-checkpoint of these replicas elsewhere while the broker is \
                 stopped",
            ),
            ReplicaFault::Diverged => {
                let brokers =
                    self.replicas().map(|it| NodeId(it.broker)).sorted().dedup().collect();
                let partitions = self.partitions.iter().map(|it| (&*it.topic, it.partition));
                backup_fix(&partitions.collect(), brokers, " before any broker starts")
            }
            _ => self.restore_fix().when("if a backup or another broker has the messages"),
        }
    }
}

/// `orders-0 and 11 other partitions`; `None` if there is none.
fn name_partitions<'a>(
    mut partitions: impl Iterator<Item = &'a PartitionOutcome>,
) -> Option<String> {
    let first = partitions.next()?.name();
    let Some(second) = partitions.next() else { return Some(first) };
    Some(match partitions.count() {
        0 => format!("{first} and {}", second.name()),
        more => format!("{first} and {} other partitions", Thousands(more as u64 + 1)),
    })
}

fn code_of(fault: ReplicaFault) -> Code {
    match fault {
        ReplicaFault::NoDisk => Code::MissingLogDir,
        ReplicaFault::OutdatedDisk => Code::OutdatedDisk,
        ReplicaFault::NoDirectory | ReplicaFault::ShortLog | ReplicaFault::Misplaced => {
            Code::MissingReplica
        }
        ReplicaFault::NoTopicId => Code::NoTopicId,
        ReplicaFault::MissingSegments => Code::MissingSegments,
        ReplicaFault::Corrupt
        | ReplicaFault::WrongEpoch
        | ReplicaFault::WrongEpochList
        | ReplicaFault::WrongLogStart => Code::CorruptReplica,
        ReplicaFault::StaleTimeIndex => Code::StaleTimeIndex,
        ReplicaFault::Diverged => Code::DivergedReplica,
    }
}
