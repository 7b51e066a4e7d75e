//! Replicas whose right to lead is older than their log directory. Every command asks here.
//!
//! A broker that starts on a new disk creates its replicas there, empty, and reports where they
//! are. Usually they then catch up with a leader. But the last replica in the ISR or the ELR keeps
//! its place, and is elected with whatever it has.
// Kafka: ReplicationControlManager.handleAssignReplicasToDirs. Checked with 3.9.1 and 4.3.1.

use super::Standings;
use crate::base::ids::{Epoch, Offset, Uuid};
use crate::image::{
    Change, EventFilter, Observer, PartialChange, Partition, PartitionView, PartlyKnown,
    RecordResolver, ReplayPass,
};
use crate::log::Log;
use crate::record::MetadataRecord;
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A topic ID, a partition number and a broker ID.
pub(crate) type ReplicaKey = (Uuid, i32, i32);

/// A replica's change of directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DirectoryChange {
    pub(crate) old: Uuid,
    pub(crate) new: Uuid,
}

impl DirectoryChange {
    /// Whether the broker has the new directory in place of the old one. A first ID is no
    /// replacement, and neither is a move between two of its `registered` directories.
    pub(crate) fn is_replacement(self, registered: &[Uuid]) -> bool {
        !self.old.is_reserved() && !registered.contains(&self.old) && registered.contains(&self.new)
    }
}

/// A replica that got a new directory while no other broker led its partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ReplacedReplica {
    pub(crate) directories: DirectoryChange,
    /// The record that took it out of the old directory.
    pub(crate) record: RecordRef,
    /// The offset of that record.
    pub(crate) offset: Option<Offset>,
    /// The partition's leader epoch at that time.
    pub(crate) leader_epoch: Epoch,
    /// Whether it has been elected since, so that its log is now the partition's.
    pub(crate) has_led: bool,
    is_electable: bool,
    /// Whether [`DirectoryHistory::partition_changed`] has reported it.
    is_announced: bool,
}

impl ReplacedReplica {
    /// Whether messages of this leader epoch in the new directory show that it was copied there.
    pub(crate) fn is_copy_if_it_has(&self, epoch: Epoch) -> bool {
        epoch < self.leader_epoch
    }

    fn is_proven_copy(
        &self,
        (topic, partition, _): ReplicaKey,
        records: RecordResolver<'_>,
    ) -> bool {
        let Some(data) = records.partition_data() else { return false };
        let oldest = data.oldest_leader_epoch(self.directories.new, topic, partition);
        oldest.is_some_and(|epoch| self.is_copy_if_it_has(epoch))
    }
}

/// What the records show of the brokers' log directories, and of the replicas that changed theirs.
#[derive(Clone, Debug, Default)]
pub(crate) struct DirectoryHistory {
    registered: BTreeMap<i32, Vec<Uuid>>,
    candidates: BTreeMap<ReplicaKey, ReplacedReplica>,
    /// For each broker, the unregistered directories that have taken a replica from a registered
    /// one since it last registered.
    intruders: BTreeMap<i32, BTreeSet<Uuid>>,
    /// The brokers that have taken a replica back from such a directory.
    contested_brokers: BTreeSet<i32>,
    /// Changes up to this offset may have been missed.
    unseen_until: Offset,
}

impl DirectoryHistory {
    /// Replays `log` one change at a time, which is several times slower than reading its state.
    pub(crate) fn replay(log: &Arc<Log>) -> Self {
        let history = Self { unseen_until: log.first_applied_offset().plus(-1), ..Self::default() };
        let mut pass = ReplayPass::new(log, Recorder { log, history });
        pass.read_all();
        pass.finish_with_observer().1.history
    }

    /// Whether a change takes a log directory from a broker. Without one, nothing is replaced.
    pub(crate) fn drops_directory(change: &Change, records: RecordResolver<'_>) -> bool {
        let Change::Broker { before: Some(before), after, .. } = change else { return false };
        let Some(after) = after else { return true };
        if before.log_dirs_record == after.log_dirs_record {
            return false;
        }

        let kept: BTreeSet<Uuid> = records.log_dirs(after).unwrap_or_default().iter().collect();
        records.log_dirs(before).unwrap_or_default().iter().any(|id| !kept.contains(&id))
    }

    /// The replicas that Kafka has elected, or would elect, on a directory that replaced theirs.
    pub(crate) fn replaced_replicas(&self) -> BTreeMap<ReplicaKey, ReplacedReplica> {
        let mut replicas = self.candidates.clone();
        replicas.retain(|key, _| self.replaced_replica(*key).is_some());
        replicas
    }

    /// One of [`Self::replaced_replicas`].
    pub(crate) fn replaced_replica(&self, key: ReplicaKey) -> Option<&ReplacedReplica> {
        let (_, _, broker) = key;
        let replica = self.candidates.get(&key)?;
        let would_lead =
            replica.is_electable && replica.directories.is_replacement(self.directories_of(broker));
        (replica.has_led || would_lead).then_some(replica)
    }

    /// Whether the replay saw every change of directory after `offset`.
    pub(crate) fn is_complete_after(&self, offset: Offset) -> bool {
        self.unseen_until <= offset
    }

    /// Whether two processes with this ID have taken turns to report where its replicas are.
    pub(crate) fn is_contested(&self, broker: i32) -> bool {
        self.contested_brokers.contains(&broker)
    }

    fn directories_of(&self, broker: i32) -> &[Uuid] {
        self.registered.get(&broker).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn broker_changed(&mut self, change: &Change, records: RecordResolver<'_>) {
        let Change::Broker { id, before, after: Some(after) } = change else { return };
        if before.as_ref().is_some_and(|it| it.log_dirs_record == after.log_dirs_record) {
            return;
        }
        self.registered.insert(*id, records.log_dirs(after).unwrap_or_default().iter().collect());
        self.intruders.remove(id);
        self.contested_brokers.remove(id);
    }

    /// Returns whether the change gives the partition a replaced replica.
    #[inline]
    pub(crate) fn partition_changed(
        &mut self,
        topic: Uuid,
        before: &Partition,
        after: &Partition,
        records: RecordResolver<'_>,
    ) -> bool {
        if self.candidates.is_empty() && before.directories_record() == after.directories_record() {
            return false;
        }

        if before.directories_record() != after.directories_record() {
            self.note_directories(topic, before, after, records);
        }
        self.follow_candidates(topic, after, records)
    }

    fn note_directories(
        &mut self,
        topic: Uuid,
        before: &Partition,
        after: &Partition,
        records: RecordResolver<'_>,
    ) {
        let old_view = records.partition_view(before);
        let new_view = records.partition_view(after);
        let record = after.last_record();
        // In a gap between two copies, the replica may have caught up with another.
        let may_have_followed = after.replica_count() > 1 && records.is_inferred(record);
        if old_view.replicas != new_view.replicas || may_have_followed {
            return;
        }

        let trusted = BTreeSet::from_iter(PartlyKnown::whole(before).complete_replicas(records));
        let directories = old_view.directories.iter().zip(new_view.directories.iter());
        for (broker, (old, new)) in old_view.replicas.iter().zip(directories) {
            // A first ID says nothing about the disk.
            if old == new || matches!(old, Uuid::ZERO | Uuid::UNASSIGNED) {
                continue;
            }
            let directories = DirectoryChange { old, new };
            self.note_contest(broker, directories);

            if trusted.contains(&broker) && !has_other_leader(before, broker) {
                let replica = ReplacedReplica {
                    directories,
                    record,
                    offset: records.offset(record),
                    leader_epoch: before.leader_epoch(),
                    has_led: false,
                    is_electable: false,
                    is_announced: false,
                };
                self.add_candidate((topic, after.id(), broker), replica);
            }
        }
    }

    fn add_candidate(&mut self, key: ReplicaKey, replica: ReplacedReplica) {
        let (_, _, broker) = key;
        let DirectoryChange { old, new } = replica.directories;
        let registered = self.directories_of(broker);
        let is_planned = registered.contains(&old) && registered.contains(&new);

        // A starting broker can report its replicas before its registration is accepted, so it is
        // too early to ask whether this is a replacement.
        match self.candidates.get_mut(&key) {
            // The original disk is back.
            Some(earlier) if earlier.directories.old == new => _ = self.candidates.remove(&key),
            Some(earlier) if !earlier.has_led => earlier.directories.new = new,
            _ if is_planned || old.is_reserved() => {}
            _ => _ = self.candidates.insert(key, replica),
        }
    }

    /// Returns whether one of the partition's candidates has just turned out to be replaced.
    fn follow_candidates(
        &mut self,
        topic: Uuid,
        partition: &Partition,
        records: RecordResolver<'_>,
    ) -> bool {
        let keys = (topic, partition.id(), i32::MIN)..=(topic, partition.id(), i32::MAX);
        let mut cleared = Vec::new();
        let mut is_news = false;
        for (&key, replica) in self.candidates.range_mut(keys).filter(|(_, it)| !it.has_led) {
            let (_, _, broker) = key;
            let registered = self.registered.get(&broker);
            let is_replaced = registered.is_some_and(|it| replica.directories.is_replacement(it));
            let leads = partition.leader().0 == broker;

            // Under another leader, it has to fetch all messages before it rejoins the ISR.
            let was_only_moved = leads && !is_replaced && replica.record != partition.last_record();
            if has_other_leader(partition, broker)
                || was_only_moved
                || replica.is_proven_copy(key, records)
            {
                cleared.push(key);
                continue;
            }

            replica.has_led = leads && is_replaced;
            replica.is_electable = is_electable(&records.partition_view(partition), broker);
            if is_replaced && replica.is_electable && !replica.is_announced {
                replica.is_announced = true;
                is_news = true;
            }
        }

        for key in cleared {
            self.candidates.remove(&key);
        }
        is_news
    }

    // Checked with Kafka 4.3.1: a process whose registration is refused still reports its replicas,
    // and the registered broker then corrects that.
    fn note_contest(&mut self, broker: i32, DirectoryChange { old, new }: DirectoryChange) {
        let Some(registered) = self.registered.get(&broker) else { return };
        if registered.contains(&new) {
            if self.intruders.get(&broker).is_some_and(|intruders| intruders.contains(&old)) {
                self.contested_brokers.insert(broker);
            }
        } else if registered.contains(&old) && !new.is_reserved() {
            self.intruders.entry(broker).or_default().insert(new);
        }
    }
}

fn has_other_leader(partition: &Partition, broker: i32) -> bool {
    !partition.is_offline() && partition.leader().0 != broker
}

fn is_electable(view: &PartitionView<'_>, broker: i32) -> bool {
    // Without the ELR feature, its lists are empty.
    Standings::new(view, true).of(broker).is_electable(!view.isr.is_empty())
}

struct Recorder<'a> {
    log: &'a Log,
    history: DirectoryHistory,
}

impl Observer for Recorder<'_> {
    fn event_filter(&self) -> EventFilter {
        EventFilter::BulkNewPartitions
    }

    fn on_change(&mut self, _: RecordRef, change: &Change) {
        let records = RecordResolver::from_log(self.log);
        if let Change::Partition { topic, before: Some(before), after } = change {
            self.history.partition_changed(*topic, before, after, records);
        } else {
            self.history.broker_changed(change, records);
        }
    }

    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        if let PartialChange::Set(change) = change {
            return self.on_change(record, change);
        }

        let records = RecordResolver::from_log(self.log);
        if matches!(change, PartialChange::Partition { before: Some(_), .. })
            && let Some(MetadataRecord::PartitionChange(change)) = records.read(record)
            && change.directories.value().is_some()
            && let Some(origin) = self.log.origin(record)
        {
            self.history.unseen_until = origin.offset;
        }
    }
}
