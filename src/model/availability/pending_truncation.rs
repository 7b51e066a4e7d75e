//! Replicas outside the ISR that may have messages which their leader lacks.
//!
//! A follower truncates its log to match the leader's as soon as it fetches. That costs committed
//! messages if, since it left the ISR, a replica was elected that did not have them all.
// Kafka: AbstractFetcherThread.truncateOnFetchResponse. Checked with 4.4.0.

use super::election::is_directory_online;
use super::{ElectionLoss, ReplacedReplica, ReplicaKey};
use crate::base::ids::{Epoch, Uuid};
use crate::image::{
    Change, EventFilter, FieldSet, Image, Observer, PartialChange, Partition, PartlyKnown,
    RecordResolver, ReplayPass,
};
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// A topic ID and a partition number.
pub(crate) type PartitionKey = (Uuid, i32);

/// Why a leader may lack messages that a follower has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TruncationCause {
    /// A replica was elected from outside the ISR.
    UncleanElection,
    /// The same, and it had just come back on a new disk.
    UncleanElectionOnNewDisk,
    /// A [`ReplacedReplica`] was elected, or is about to be.
    ReplacedDirectory,
}

impl TruncationCause {
    /// Whether the leader began without any messages, unless somebody copied them to its disk.
    pub(crate) fn is_empty_leader(self) -> bool {
        self != Self::UncleanElection
    }
}

/// What a follower has missed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PendingTruncation {
    pub(crate) cause: TruncationCause,
    /// The last leader epoch before the election. Later ones belong to the new history.
    pub(crate) last_old_epoch: Epoch,
    /// Whether it could fetch at any moment, as of the end of the log.
    pub(crate) is_running: bool,
}

impl PendingTruncation {
    fn new(cause: TruncationCause, last_old_epoch: Epoch) -> Self {
        Self { cause, last_old_epoch, is_running: false }
    }
}

/// The replicas that have not been in the ISR since one of the `unclean` elections, or since a
/// replica was `replaced`. One that is running in `image` counts only after the election of a
/// replica on a new disk.
///
/// If there may be any, this replays the records of their partitions once more.
pub(crate) fn find_pending_truncations(
    image: &Image,
    unclean: &BTreeSet<PartitionKey>,
    replaced: &BTreeMap<ReplicaKey, ReplacedReplica>,
) -> BTreeMap<ReplicaKey, PendingTruncation> {
    let mut suspects = unclean.clone();
    suspects.extend(replaced.keys().map(|&(topic, number, _)| (topic, number)));
    suspects.retain(|&key| {
        find_partition(image, key).is_some_and(|it| it.isr_count() < it.replica_count())
    });

    let mut found = BTreeMap::new();
    if !suspects.is_empty() {
        let tracker = Tracker {
            records: image.records(),
            suspects: &suspects,
            replaced,
            on_new_disk: BTreeMap::new(),
            behind: BTreeMap::new(),
        };
        let mut pass = ReplayPass::new(image.log(), tracker);
        pass.read_all();
        found = pass.finish_with_observer().1.behind;
        found.retain(|&(topic, number, broker), truncation| {
            let Some(partition) = find_partition(image, (topic, number)) else { return false };
            truncation.is_running = !is_stopped(image, partition, broker);

            // Until the election, the steps that stop the new replica's broker have the backup.
            let mut on_new_disks = replaced.range(replica_keys((topic, number)));
            let has_empty_leader = truncation.cause.is_empty_leader()
                && on_new_disks.all(|(_, replica)| replica.has_led);

            outside_isr(partition, image.records()).contains(&broker)
                && (has_empty_leader || !truncation.is_running)
        });
    }

    // The mark of an election is still there if the election itself is no longer in the log.
    for topic in image.topics().iter() {
        for partition in topic.partitions() {
            if !ElectionLoss::cannot_be_ruled_out(partition, image.records()) {
                continue;
            }
            let cause = TruncationCause::UncleanElection;
            let truncation = PendingTruncation::new(cause, previous_epoch(partition));
            for broker in stopped_followers(image, partition) {
                found.entry((topic.id(), partition.id(), broker)).or_insert(truncation);
            }
        }
    }
    found
}

fn find_partition(image: &Image, (topic, number): PartitionKey) -> Option<&Partition> {
    image.topics().by_id(topic)?.partition(number)
}

fn replica_keys((topic, number): PartitionKey) -> RangeInclusive<ReplicaKey> {
    (topic, number, i32::MIN)..=(topic, number, i32::MAX)
}

/// The brokers of a partition's replicas that are neither running nor in its ISR.
fn stopped_followers(image: &Image, partition: &Partition) -> Vec<i32> {
    let mut brokers = outside_isr(partition, image.records());
    brokers.retain(|id| is_stopped(image, partition, *id));
    brokers
}

/// Whether a replica fetches nothing until its broker is started, or restarted with its disk.
fn is_stopped(image: &Image, partition: &Partition, id: i32) -> bool {
    let Some(broker) = image.cluster().brokers().get(&id) else { return true };
    if broker.fenced {
        return true;
    }

    let view = image.partition_view(partition);
    let mut replicas = view.replicas.iter().zip(view.directories.iter());
    let Some((_, directory)) = replicas.find(|(replica, _)| *replica == id) else { return false };
    let registered = image.records().log_dirs(broker).unwrap_or_default();
    !is_directory_online(directory, registered.iter())
}

fn outside_isr(partition: &Partition, records: RecordResolver<'_>) -> Vec<i32> {
    let view = records.partition_view(partition);
    view.replicas.iter().filter(|id| !view.isr.contains(id)).collect()
}

fn previous_epoch(partition: &Partition) -> Epoch {
    Epoch(partition.leader_epoch().0.saturating_sub(1))
}

/// Follows the ISRs of the suspect partitions.
struct Tracker<'a> {
    records: RecordResolver<'a>,
    suspects: &'a BTreeSet<PartitionKey>,
    replaced: &'a BTreeMap<ReplicaKey, ReplacedReplica>,
    /// The brokers whose replica has changed its directory since the partition last had a leader.
    on_new_disk: BTreeMap<PartitionKey, Vec<i32>>,
    behind: BTreeMap<ReplicaKey, PendingTruncation>,
}

impl Tracker<'_> {
    fn partition_changed(&mut self, topic: Uuid, before: &Partition, after: &Partition) {
        if before.is_offline() && before.directories_record() != after.directories_record() {
            self.note_new_disks(topic, before, after);
        }

        let is_election = !after.is_offline() && after.leader() != before.leader();
        if is_election && ElectionLoss::cannot_be_ruled_out(after, self.records) {
            self.note_unclean_election(topic, after);
        }

        // No other replica leads between the replacement and the election of the new replica.
        for (&(_, _, broker), replica) in self.replaced.range(replica_keys((topic, after.id()))) {
            if replica.record == after.last_record() {
                let cause = TruncationCause::ReplacedDirectory;
                let truncation = PendingTruncation::new(cause, replica.leader_epoch);
                self.leave_behind(topic, after, broker, truncation);
            }
        }

        if !after.is_offline() {
            self.on_new_disk.remove(&(topic, after.id()));
        }
        self.forget_caught_up(topic, after);
    }

    fn note_new_disks(&mut self, topic: Uuid, before: &Partition, after: &Partition) {
        let old_view = self.records.partition_view(before);
        let new_view = self.records.partition_view(after);
        if old_view.replicas != new_view.replicas {
            return;
        }

        let directories = old_view.directories.iter().zip(new_view.directories.iter());
        for (broker, (old, new)) in old_view.replicas.iter().zip(directories) {
            if old != new && !old.is_reserved() && !new.is_reserved() {
                self.on_new_disk.entry((topic, after.id())).or_default().push(broker);
            }
        }
    }

    fn note_unclean_election(&mut self, topic: Uuid, partition: &Partition) {
        let leader = partition.leader().0;
        let on_new_disk = self.on_new_disk.get(&(topic, partition.id()));
        let cause = if on_new_disk.is_some_and(|brokers| brokers.contains(&leader)) {
            TruncationCause::UncleanElectionOnNewDisk
        } else {
            TruncationCause::UncleanElection
        };
        let truncation = PendingTruncation::new(cause, previous_epoch(partition));
        self.leave_behind(topic, partition, leader, truncation);
    }

    /// Marks each replica outside the ISR, except the one that takes over.
    fn leave_behind(
        &mut self,
        topic: Uuid,
        partition: &Partition,
        new_leader: i32,
        truncation: PendingTruncation,
    ) {
        for broker in outside_isr(partition, self.records) {
            if broker == new_leader {
                continue;
            }

            // A later election does not bring back what an empty leader lacked.
            let entry = self.behind.entry((topic, partition.id(), broker)).or_insert(truncation);
            entry.last_old_epoch = truncation.last_old_epoch;
            if !entry.cause.is_empty_leader() {
                entry.cause = truncation.cause;
            }
        }
    }

    /// A replica that is back in the ISR has been truncated already.
    fn forget_caught_up(&mut self, topic: Uuid, partition: &Partition) {
        for broker in self.records.partition_view(partition).isr.iter() {
            self.behind.remove(&(topic, partition.id(), broker));
        }
    }
}

impl Observer for Tracker<'_> {
    fn event_filter(&self) -> EventFilter {
        EventFilter::BulkNewPartitions
    }

    fn accepts_partition(&self, topic: Uuid, number: i32) -> bool {
        self.suspects.contains(&(topic, number))
    }

    fn on_change(&mut self, _: RecordRef, change: &Change) {
        if let Change::Partition { topic, before: Some(before), after } = change
            && self.accepts_partition(*topic, after.id())
        {
            self.partition_changed(*topic, before, after);
        }
    }

    fn on_partial_change(&mut self, _: RecordRef, change: PartialChange<'_>) {
        let PartialChange::Partition { topic, before: Some(before), after } = change else {
            return;
        };
        let Some(partition) = after.get(FieldSet::REPLICAS | FieldSet::ISR) else { return };
        if !self.accepts_partition(topic, partition.id()) {
            return;
        }

        if is_unclean_election(before, after, self.records) {
            self.note_unclean_election(topic, partition);
        }
        self.forget_caught_up(topic, partition);
    }
}

/// Whether a change starts the recovery from an election that may have lost messages.
pub(crate) fn is_unclean_election(
    before: PartlyKnown<'_, Partition>,
    after: PartlyKnown<'_, Partition>,
    records: RecordResolver<'_>,
) -> bool {
    ElectionLoss::of_partial_change(before, after, records)
        .is_some_and(|loss| loss != ElectionLoss::Nothing)
}
