//! What one replica lacks, why, and what follows from that at a start.

use super::{PartitionStart, first_recovered_damage, offsets_after_start};
use crate::base::ids::Offset;
use crate::base::offset_set::OffsetSet;
use crate::evidence::inventory::{BrokerInventory, Presence};
use crate::evidence::log_dirs::{DamageKind, SegmentDamage, TopicIdFile};
use crate::evidence::partition_assessment::{Replica, ReplicaCopy};
use crate::evidence::{Assumption, NodeIndex, RunState};
use crate::image::Partition;
use serde::Serialize;
use std::path::PathBuf;

/// A replica that lacks its directory, or committed messages. A follower that merely lags is one
/// only if it can be elected.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct IncompleteReplica {
    /// The id of its broker.
    pub broker: i32,
    /// The index of that node.
    #[serde(rename = "copy")]
    pub node: NodeIndex,
    /// What happened to it.
    pub fault: ReplicaFault,
    /// The committed offsets that it is known to lack once it is opened.
    pub lacks: OffsetSet,
    /// The offsets that a disk has now, and that a start can lose because of it.
    pub endangers: OffsetSet,
    /// Whether it keeps invalid bytes at which consumers stop, so that they miss new messages too.
    pub blocks_consumers: bool,
    /// Whether it gets back what it lacks.
    pub recovery: ReplicaRecovery,
    /// A harmless explanation that the files cannot rule out.
    pub doubt: Option<Assumption>,
    /// Whether it looks like a copy of a running broker that was made before those of the others.
    /// That cluster would then lack nothing, but a start on these files is no safer for it.
    pub may_be_earlier_copy: bool,
    /// Whether the controller is about to elect it, which only the stop of its broker prevents.
    #[serde(skip)]
    pub awaits_election: bool,
    /// The invalid bytes at which Kafka would truncate it, with a warning in its log.
    #[serde(skip)]
    pub truncated_at: Option<SegmentDamage>,
    /// Its directory, if it has one.
    #[serde(skip)]
    pub path: Option<PathBuf>,
    /// A `-stray` or `-delete` directory on its broker with all that exists of the partition.
    #[serde(skip)]
    pub renamed_dir: Option<PathBuf>,
    /// The log directory of another copy of its broker that has later messages.
    #[serde(skip)]
    pub newer_backup: Option<PathBuf>,
}

/// What happened to a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ReplicaFault {
    /// Its disk is gone, or was replaced.
    NoDisk,
    /// Its disk is from before the last run of its broker.
    OutdatedDisk,
    /// Its directory is gone.
    NoDirectory,
    /// Its `partition.metadata` is gone, so the broker takes it out of use.
    NoTopicId,
    /// Its log ends too early.
    ShortLog,
    /// It lacks messages before the end of its log.
    MissingSegments,
    /// It has invalid bytes in the place of messages.
    Corrupt,
    /// A batch has another leader epoch than the list of its log has for it.
    WrongEpoch,
    /// Its `leader-epoch-checkpoint` has another epoch than its last batch.
    WrongEpochList,
    /// A time index is wrong, so that retention deletes messages too early.
    StaleTimeIndex,
    /// It has committed messages that a later leader has replaced.
    Diverged,
    /// Its checkpointed log start offset is one that the partition never reached.
    WrongLogStart,
    /// Its directory has the log of another partition.
    Misplaced,
}

/// Whether a replica gets back what it lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ReplicaRecovery {
    /// It copies the messages from the leader, and cannot lead before that.
    Copied,
    /// No disk has them, so a start loses nothing more.
    Lost,
    /// A disk has them, or may have. They are lost if this replica leads, which it can.
    AtRisk,
}

impl IncompleteReplica {
    /// Whether Kafka repairs it without loss.
    pub fn is_harmless(&self) -> bool {
        self.recovery == ReplicaRecovery::Copied
    }

    /// Whether messages are lost or at risk, and nothing else explains the files.
    pub fn is_certain_loss(&self) -> bool {
        !self.is_harmless() && self.doubt.is_none()
    }

    /// Whether its broker is known to have no directory of it, not even a renamed one.
    pub(crate) fn has_no_directory(&self) -> bool {
        matches!(self.fault, ReplicaFault::NoDisk | ReplicaFault::NoDirectory)
            && self.renamed_dir.is_none()
            && self.doubt.is_none()
    }

    /// Whether a start of its broker can destroy messages.
    pub fn makes_start_unsafe(&self) -> bool {
        self.recovery == ReplicaRecovery::AtRisk && self.doubt.is_none()
    }

    /// Whether it loses messages that others have, even if nobody starts anything.
    pub(crate) fn is_about_to_lose_messages(&self) -> bool {
        self.awaits_election && self.makes_start_unsafe() && !self.endangers.is_empty()
    }
}

impl PartitionStart<'_> {
    /// `None` if a replica is fine, or if the files do not show it. A broker without a registration
    /// counts too: it registers again when it starts, and keeps its replicas.
    pub(super) fn find_incomplete(&self, replica: &Replica<'_>) -> Option<IncompleteReplica> {
        let broker = self.inventory.brokers.get(&replica.broker)?;
        // Without its topic id, a directory loses whatever it has.
        let is_strayed = replica
            .unread_dir
            .is_some_and(|dir| dir.topic_id == TopicIdFile::Missing && dir.may_have_messages());
        if replica.is_unknown() && !is_strayed {
            return None;
        }

        let copy = replica.copy.as_ref();
        let lacks = self.lacking_offsets(broker, copy);
        let can_lead = self.possible_leaders.contains(&broker.id);
        // The running replicas leave a dead one behind, even before it is fenced.
        let must_be_complete = can_lead || (replica.is_in_sync && !self.has_running_leader());
        let misplaced = self.assessment.misplaced.iter().find(|copy| copy.broker == broker.id);
        let fault = match copy {
            Some(copy) => self.find_fault(copy, &lacks, must_be_complete)?,
            None if misplaced.is_some() => ReplicaFault::Misplaced,
            None if is_strayed => ReplicaFault::NoTopicId,
            None => explain_absence(broker, replica),
        };

        // A follower only fetches what comes after its end. It joins the ISR without the rest, and
        // may lead from then on.
        let never_fetched = copy.map(|copy| never_fetched(copy, &lacks)).unwrap_or_default();
        let stays_wrong = matches!(fault, ReplicaFault::Misplaced | ReplicaFault::WrongLogStart);
        let lacks_as_leader = if can_lead || stays_wrong { &lacks } else { &never_fetched };
        let mut endangers = lacks_as_leader.intersection(&self.existing);
        if let Some(copy) = copy {
            endangers = endangers.union(&copy.diverged);
        }

        let blocked_from = copy.and_then(first_blocking_offset);
        if let Some(offset) = blocked_from {
            endangers = endangers.union(&self.existing.at_or_above(offset));
        }

        let has_wrong_epochs =
            matches!(fault, ReplicaFault::WrongEpoch | ReplicaFault::WrongEpochList);
        let blocks_readers = blocked_from.is_some() || has_wrong_epochs;
        let recovery = if !endangers.is_empty() || blocks_readers {
            ReplicaRecovery::AtRisk
        } else if can_lead || !never_fetched.is_empty() {
            self.recovery_without_known_source(&lacks)
        } else if self.is_on_no_disk(&lacks) {
            ReplicaRecovery::Lost
        } else {
            ReplicaRecovery::Copied
        };
        let mut incomplete = IncompleteReplica {
            broker: broker.id,
            node: broker.index,
            fault,
            lacks,
            endangers,
            blocks_consumers: blocked_from.is_some(),
            recovery,
            truncated_at: copy.and_then(first_recovered_damage).cloned(),
            doubt: None,
            awaits_election: self.awaiting_election.contains(&broker.id)
                && !self.awaits_election_on_new_disk(broker),
            may_be_earlier_copy: may_be_earlier_copy(broker, replica, fault),
            path: copy.or(misplaced).map(ReplicaCopy::path),
            renamed_dir: None,
            newer_backup: replica.newer_backup.map(|disk| disk.path.to_path_buf()),
        };
        if !incomplete.is_harmless() {
            incomplete.renamed_dir = self.find_renamed_dir(broker.id);
        }
        incomplete.doubt = self.find_doubt(&incomplete, broker, copy);
        Some(incomplete)
    }

    fn has_running_leader(&self) -> bool {
        let mut leaders =
            self.possible_leaders.iter().filter_map(|id| self.inventory.brokers.get(id));
        leaders.any(|broker| broker.run_state == RunState::Running)
    }

    fn lacking_offsets(
        &self,
        broker: &BrokerInventory<'_>,
        copy: Option<&ReplicaCopy<'_>>,
    ) -> OffsetSet {
        let mut expected = self.assessment.committed.clone();
        let Some(copy) = copy else { return expected };

        // Without the other replicas, whatever it once had may have been committed.
        if self.has_unknown_in_sync_replica() {
            let start = expected.start().unwrap_or(copy.start);
            expected = expected.union(&OffsetSet::from(start..copy.former_end));
        }
        if broker.run_state == RunState::Running
            && (self.may_have_grown_since_read(broker) || self.awaits_election_on_new_disk(broker))
        {
            expected = expected.below(copy.end);
        }
        expected.without(&offsets_after_start(copy))
    }

    /// Whether `replaced-directory` stops this broker at once, and then fills its replica. The steps
    /// for a short log would come before that stop, and compete with that copy.
    fn awaits_election_on_new_disk(&self, broker: &BrokerInventory<'_>) -> bool {
        let (topic_id, number) = self.id;
        let all = self.scenario.replaced_replicas;
        all.and_then(|all| all.get(&(topic_id, number, broker.id))).is_some_and(|it| !it.has_led)
    }

    /// Whether a leader may have appended messages after a running broker's replica was read.
    // Checked with Kafka 4.4.0: a last known leader that runs on an empty disk is elected as soon as
    // the eligible replicas return from a crash, and they truncate all that they have.
    fn may_have_grown_since_read(&self, broker: &BrokerInventory<'_>) -> bool {
        // It was read just now, so only a leader that runs too can be ahead for that reason.
        if broker.node.is_live() {
            return self.leader.is_some_and(|id| {
                self.inventory.brokers.get(&id).is_none_or(|it| it.run_state == RunState::Running)
            });
        }

        // A bundle may be from before the outage, which its own metadata then lacks.
        if self.leader.is_some() || !broker.node.has_records() {
            return true;
        }
        let (topic_id, number) = self.id;
        let topic = broker.node.state().image().topics().by_id(topic_id);
        !topic.and_then(|topic| topic.partition(number)).is_some_and(Partition::is_offline)
    }

    /// `None` if a directory is as it should be.
    fn find_fault(
        &self,
        copy: &ReplicaCopy<'_>,
        lacks: &OffsetSet,
        must_be_complete: bool,
    ) -> Option<ReplicaFault> {
        let may_lack_more = !self.assessment.is_end_known || self.has_unknown_in_sync_replica();
        // In a rolling restart, a broker is back before the next node is bundled.
        let may_have_returned = copy.disk.storage.archive().is_some() && self.has_running_leader();
        if copy.is_outdated && !may_have_returned && (may_lack_more || !lacks.is_empty()) {
            return Some(ReplicaFault::OutdatedDisk);
        }
        if copy.has_wrong_log_start {
            return Some(ReplicaFault::WrongLogStart);
        }
        if !copy.diverged.is_empty() {
            return Some(ReplicaFault::Diverged);
        }

        let Some(first) = lacks.start() else { return self.find_uncounted_damage(copy) };
        let is_cut_early =
            first_recovered_damage(copy).is_some_and(|damage| damage.offsets.start < copy.end);
        // Without a segment, a topic ID would bring nothing back.
        if copy.dir.topic_id == TopicIdFile::Missing && copy.dir.has_segment() {
            Some(ReplicaFault::NoTopicId)
        } else if copy.expires_early_below > Some(first) {
            Some(ReplicaFault::StaleTimeIndex)
        } else if is_cut_early || !lacks.intersection(&copy.corrupt).is_empty() {
            Some(ReplicaFault::Corrupt)
        } else if first < copy.end {
            Some(ReplicaFault::MissingSegments)
        } else if must_be_complete || copy.end < copy.former_end {
            Some(ReplicaFault::ShortLog)
        } else {
            // It lags, and the controller knows that.
            None
        }
    }

    /// Damage that does harm, although no file shows a committed offset in its place.
    fn find_uncounted_damage(&self, copy: &ReplicaCopy<'_>) -> Option<ReplicaFault> {
        if first_blocking_offset(copy) >= Some(copy.start) {
            return Some(ReplicaFault::Corrupt);
        }
        if self.blocks_follower(copy) {
            return Some(ReplicaFault::WrongEpoch);
        }
        if keeps_wrong_epoch_list(copy) {
            return Some(ReplicaFault::WrongEpochList);
        }
        if self.assessment.is_end_known || !copy.has_damaged_end() {
            return copy.wrong_epochs().next().map(|_| ReplicaFault::WrongEpoch);
        }
        match copy.summary.damage.last()?.kind {
            DamageKind::Missing => Some(ReplicaFault::MissingSegments),
            DamageKind::Corrupt | DamageKind::Torn => Some(ReplicaFault::Corrupt),
        }
    }

    // Checked with Kafka 4.4.0: no follower gets past a batch whose epoch is above its leader's,
    // and writes time out.
    fn blocks_follower(&self, leader: &ReplicaCopy<'_>) -> bool {
        let Some(wrong) = leader.wrong_epochs().last() else { return false };
        let mut known = self.assessment.replicas.iter().filter(|replica| !replica.is_unknown());
        let must_be_fetched = known.any(|replica| {
            let end = replica.copy.as_ref().and_then(|copy| offsets_after_start(copy).end());
            end <= Some(wrong.offset)
        });
        must_be_fetched && self.possible_leaders.contains(&leader.broker)
    }

    // Checked with Kafka 4.4.0: if the list of a leader denies its last batch, the followers
    // truncate their logs over and over, and writes time out. A follower with such a list can stay
    // out of sync, and an only replica works.
    fn can_have_followers(&self, broker: i32) -> bool {
        self.assessment.replicas.len() > 1 && self.possible_leaders.contains(&broker)
    }

    fn is_on_no_disk(&self, offsets: &OffsetSet) -> bool {
        !offsets.is_empty()
            && offsets.intersection(&self.existing).is_empty()
            && !self.has_unknown_replica()
    }

    /// For a replica that can lead, if no disk here has what it lacks.
    fn recovery_without_known_source(&self, lacks: &OffsetSet) -> ReplicaRecovery {
        if self.has_unknown_in_sync_replica() {
            return ReplicaRecovery::AtRisk;
        }
        // A high watermark lags, so only another replica can show that there were no messages.
        let has_source = self.complete_copies().next().is_some();
        if lacks.is_empty() && self.assessment.is_end_known && has_source {
            return ReplicaRecovery::Copied;
        }
        // Even a replica that is out of sync may have most of the messages.
        if self.has_unknown_replica() { ReplicaRecovery::AtRisk } else { ReplicaRecovery::Lost }
    }

    fn find_renamed_dir(&self, broker: i32) -> Option<PathBuf> {
        let renamed = self.assessment.spare_copies.iter().find(|copy| {
            copy.broker == broker
                && copy.dir.suffix.is_some()
                && self.existing.without(&copy.holds).is_empty()
        });
        renamed.map(ReplicaCopy::path)
    }

    fn find_doubt(
        &self,
        replica: &IncompleteReplica,
        broker: &BrokerInventory<'_>,
        copy: Option<&ReplicaCopy<'_>>,
    ) -> Option<Assumption> {
        if replica.blocks_consumers {
            return None;
        }
        match (replica.fault, copy) {
            (ReplicaFault::NoDirectory, _)
                if !self.inventory.has_partitions()
                    && broker.node.log.dir().is_some()
                    && !broker.shows_all_files =>
            {
                Some(Assumption::LeftOutOfCopy)
            }
            // If another replica has the messages, a start can destroy them, however they came to
            // be missing here.
            (ReplicaFault::ShortLog, Some(copy))
                if replica.endangers.is_empty()
                    && lacks_only_open_tail(broker, copy)
                    && copy.checkpointed.recovery_point <= Some(copy.end) =>
            {
                Some(Assumption::CopiedWhileRunning)
            }
            (ReplicaFault::MissingSegments, Some(copy))
                if copy.has_unexplained_start
                    && copy.summary.former_start.is_none()
                    && replica.endangers.is_empty()
                    && replica.lacks.end() <= Some(copy.summary.start_offset) =>
            {
                Some(Assumption::RecordsDeleted)
            }
            (ReplicaFault::MissingSegments, Some(copy))
                if broker.node.config.is_none()
                    && replica.endangers.is_empty()
                    && copy.summary.damage.is_empty()
                    && copy.summary.lost_prefix().is_none() =>
            {
                Some(Assumption::MayBeCompacted)
            }
            (ReplicaFault::WrongEpoch, Some(copy)) if !self.blocks_follower(copy) => {
                Some(Assumption::OnlyEpochDamaged)
            }
            (ReplicaFault::WrongEpochList, _) if !self.can_have_followers(broker.id) => {
                Some(Assumption::OnlyEpochDamaged)
            }
            // The start of this log moves, and its checkpoint may have been copied last.
            (ReplicaFault::WrongLogStart, Some(copy))
                if broker.run_state == RunState::KilledOrCopied && copy.start > Offset(0) =>
            {
                Some(Assumption::CopiedWhileRunning)
            }
            // No leader repairs these.
            (
                ReplicaFault::MissingSegments
                | ReplicaFault::Corrupt
                | ReplicaFault::WrongEpoch
                | ReplicaFault::WrongEpochList
                | ReplicaFault::StaleTimeIndex
                | ReplicaFault::WrongLogStart
                | ReplicaFault::Misplaced
                | ReplicaFault::Diverged,
                _,
            ) => None,
            _ if self.may_be_led_elsewhere(broker.id) => Some(Assumption::OthersMayRun),
            _ => None,
        }
    }

    fn may_be_led_elsewhere(&self, broker: i32) -> bool {
        let mut others = self.assessment.replicas.iter().filter(|other| other.broker != broker);
        self.leader.is_some() && others.any(|other| other.is_in_sync && other.is_unknown())
    }

    /// Why a replica without a directory is no fault, if its broker has yet to create it.
    pub(super) fn explain_new_replica(&self, replica: &Replica<'_>) -> Option<Assumption> {
        if replica.copy.is_some() || replica.unread_dir.is_some() {
            return None;
        }
        let broker = self.inventory.brokers.get(&replica.broker)?;
        let (topic_id, partition) = self.id;
        if broker.node.is_changing(topic_id, partition) {
            return Some(Assumption::BeingChanged);
        }
        if self.was_never_opened(broker, replica) {
            return Some(Assumption::NeverCommitted);
        }

        let can_wait = !replica.is_in_sync
            && !self.possible_leaders.contains(&broker.id)
            && replica.presence == Presence::Gone
            && explain_absence(broker, replica) == ReplicaFault::NoDirectory
            && self.assessment.gone().is_empty();
        if !can_wait || !broker.node.has_records() {
            return None;
        }
        let known = broker.node.state().image().topics().by_id(topic_id);
        let is_new = known.and_then(|topic| topic.partition(partition)).is_none();
        is_new.then_some(Assumption::CreatedWhileDown)
    }

    /// Whether a broker has fetched the record that creates a replica, but no broker has acted on
    /// it. They do so only once it is committed.
    // Kafka: ReplicaManager.checkpointHighWatermarks lists every open partition every five seconds.
    fn was_never_opened(&self, broker: &BrokerInventory<'_>, replica: &Replica<'_>) -> bool {
        // Only on the disk with the metadata log are the checkpoints as recent as the record.
        let Some(disk) = broker.node.log_dirs.first() else { return false };
        if broker.run_state == RunState::Stopped
            || disk.metadata_dir.is_none()
            || disk.directory_id() != Some(replica.directory)
            || self.assessment.copies().next().is_some()
            || self.assessment.replicas.iter().any(|it| it.high_watermark.is_some())
        {
            return false;
        }

        let (topic_id, number) = self.id;
        let image = broker.node.state().image();
        let Some(topic) = image.topics().by_id(topic_id) else { return false };
        let created =
            topic.partition(number).and_then(|it| image.log().origin(it.creation_record()));
        created.is_some_and(|it| !it.in_snapshot && it.epoch == image.provenance().epoch)
            && disk.checkpoints.has_high_watermarks()
            && disk.checkpoints.get(topic.name(), number).reached().is_none()
    }
}

fn may_be_earlier_copy(
    broker: &BrokerInventory<'_>,
    replica: &Replica<'_>,
    fault: ReplicaFault,
) -> bool {
    let Some(copy) = &replica.copy else { return false };
    // Copying one node after another leaves a disk behind the others, but within its broker's run.
    let is_only_behind = match fault {
        ReplicaFault::ShortLog => true,
        ReplicaFault::OutdatedDisk => {
            !broker.is_outdated(copy.disk) && replica.newer_backup.is_none()
        }
        _ => false,
    };
    is_only_behind && !broker.node.is_in_place() && lacks_only_open_tail(broker, copy)
}

/// Whether a short log looks like one that was copied while its broker was writing to it. A loss of
/// power leaves the same files.
fn lacks_only_open_tail(broker: &BrokerInventory<'_>, copy: &ReplicaCopy<'_>) -> bool {
    let summary = copy.summary;
    broker.run_state == RunState::KilledOrCopied
        && summary.newest_segment_base_and_size.is_some()
        && summary.former_end.is_none()
        && summary.damage.iter().all(|damage| damage.kind == DamageKind::Torn)
}

fn explain_absence(broker: &BrokerInventory<'_>, replica: &Replica<'_>) -> ReplicaFault {
    let mut outdated = broker.outdated_disks.iter();
    if broker.disk_presence(replica.directory) == Some(Presence::Gone) {
        ReplicaFault::NoDisk
    } else if outdated.any(|disk| disk.directory_id().is_none_or(|id| id == replica.directory)) {
        ReplicaFault::OutdatedDisk
    } else {
        ReplicaFault::NoDirectory
    }
}

/// Whether `leader-epoch-checkpoint` contradicts the last batch, even after a start.
// Kafka: after a crash, LogSegment.recover adds the epochs that are higher than all in the list.
fn keeps_wrong_epoch_list(copy: &ReplicaCopy<'_>) -> bool {
    let is_added = !copy.disk.has_clean_shutdown_file && copy.dir.leader_epoch < copy.last_epoch;
    copy.is_last_epoch_denied() && !is_added
}

/// The part of `lacks` that a directory does not get back as a follower.
fn never_fetched(copy: &ReplicaCopy<'_>, lacks: &OffsetSet) -> OffsetSet {
    if copy.dir.topic_id == TopicIdFile::Missing {
        return OffsetSet::default();
    }
    if let Some(damage) = first_recovered_damage(copy) {
        return lacks.below(damage.offsets.start);
    }
    lacks.below(copy.end.max(copy.corrupt.end().unwrap_or_default()))
}

/// Where a directory has invalid bytes that Kafka leaves in place, and appends after.
// Checked with Kafka 4.4.0: after a clean shutdown, neither the messages behind a corrupt batch nor
// new ones behind a torn tail could be read.
fn first_blocking_offset(copy: &ReplicaCopy<'_>) -> Option<Offset> {
    let first = copy.summary.damage.iter().find(|damage| damage.kind != DamageKind::Missing)?;
    let is_being_written = copy.disk.is_locked && first.offsets.start >= copy.end;
    let is_removed =
        first_recovered_damage(copy) == Some(first) || copy.dir.topic_id == TopicIdFile::Missing;
    if is_being_written || is_removed { None } else { Some(first.offsets.start) }
}
