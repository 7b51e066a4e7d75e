//! Nodes that run while they are read. Their files are not one moment.
//!
//! What Kafka changes within an instant is read again ([`reread_mismatches`]). What takes it
//! longer, such as creating or moving a replica, is known from the last records of the metadata
//! ([`Sighting`]).

mod changing_partitions;
mod copies;
mod killed;
mod new_partitions;
mod reread;

pub(crate) use new_partitions::NewPartitions;
pub(crate) use reread::reread_mismatches;

use super::{Node, RunState};
use crate::base::ids::{Timestamp, Uuid};
use crate::kafka::timing::MAX_LAG_MS;
use crate::log::{DirListing, LiveProbe, Log, LogOptions};
use changing_partitions::ChangingPartitions;
use rayon::prelude::*;
use std::sync::Arc;

/// That a node was seen to run.
#[derive(Clone, Debug)]
pub struct Sighting {
    /// When, by the clock of the machine that read its files.
    pub time: Timestamp,
    /// Whether a bundle has recorded it, so that the node may have stopped since.
    pub is_from_bundle: bool,
    /// Whether its log was seen to grow. Unlike the age of a record, this depends on no clock.
    pub(crate) is_log_growing: bool,
    changing: Arc<ChangingPartitions>,
}

impl Sighting {
    pub(super) fn new(time: Timestamp, is_from_bundle: bool) -> Self {
        Self { time, is_from_bundle, is_log_growing: false, changing: Arc::default() }
    }
}

impl Node {
    /// Whether it runs, or did so when its bundle was packed.
    pub fn is_running(&self) -> bool {
        self.sighting.is_some() || self.log_dirs.iter().any(|dir| dir.is_locked)
    }

    /// Whether these are the very files that it is running on.
    pub(crate) fn is_live(&self) -> bool {
        self.sighting.as_ref().is_some_and(|sighting| !sighting.is_from_bundle)
    }

    /// When the leader wrote the last record that it has. `None` if the files have no such time.
    pub fn last_record_time(&self) -> Option<Timestamp> {
        let last_batch = self.log.applicable_batches().next_back();
        let in_log = last_batch.map(|batch| batch.header.max_timestamp);
        let in_snapshot = self.log.snapshot().and_then(|file| file.last_contained_time);
        in_log.max(in_snapshot).filter(|time| time.0 > 0 && self.has_records())
    }

    /// The age of that record in milliseconds, when the node was seen to run.
    pub fn last_record_age_ms(&self) -> Option<i64> {
        Some(self.sighting.as_ref()?.time.millis_since(self.last_record_time()?).max(0))
    }

    /// Whether it runs, but no longer gets the records that an active controller writes.
    pub(crate) fn is_cut_off(&self) -> bool {
        let gets_records = self.sighting.as_ref().is_some_and(|sighting| sighting.is_log_growing);
        if gets_records || self.last_record_age_ms() <= Some(MAX_LAG_MS) {
            return false;
        }
        let file = self.log.side_files().quorum_state.as_ref();
        file.is_some_and(|file| file.leader_id.0 < 0) || self.gets_idle_records()
    }

    /// The leader's metadata.max.idle.interval.ms decides, and only its records are sure to show that.
    fn gets_idle_records(&self) -> bool {
        let file = self.config.as_ref();
        let interval = file.and_then(|file| file.get("metadata.max.idle.interval.ms"));
        let mut records = self.log.applicable_batches().rev().flat_map(|batch| batch.records());
        interval != Some("0") && records.any(|record| record.is_ok_and(|record| record.is_no_op()))
    }

    /// Whether it may be in the middle of creating, moving or deleting a partition. Its directories
    /// then prove nothing about that one.
    pub(crate) fn is_changing(&self, topic_id: Uuid, partition: i32) -> bool {
        self.sighting.as_ref().is_some_and(|it| it.changing.contains(topic_id, partition))
            || self.new_partitions.contains(topic_id, partition)
    }
}

/// Finds out which nodes run, and reads again what they were changing.
pub(super) fn observe(nodes: &mut [Node], options: &LogOptions) {
    if let Some(probe) = options.internal.live_probe.as_deref() {
        nodes.par_iter_mut().for_each(|node| observe_live_node(node, probe, options));
    }

    for index in 0..nodes.len() {
        let Some(mut sighting) = nodes[index].sighting.take() else { continue };
        let node = &nodes[index];
        let peers = nodes.iter().filter(|other| other.cluster_id() == node.cluster_id());
        if peers.clone().any(|other| has_stopped_since(other, &sighting)) {
            continue;
        }

        let newest = peers.max_by_key(|other| other.log_end()).unwrap_or(node);
        let since = Timestamp(sighting.time.0.saturating_sub(MAX_LAG_MS));
        let (_, end) = node.log_end();
        if node.partition_dirs().next().is_some() {
            sighting.changing = Arc::new(ChangingPartitions::read(&newest.log, since, end));
        }

        nodes[index].sighting = Some(sighting);
        for disk in &mut nodes[index].log_dirs {
            disk.is_locked = true;
        }
    }

    for index in 0..nodes.len() {
        let node = &nodes[index];
        let peers: Vec<&Node> =
            nodes.iter().filter(|other| other.cluster_id() == node.cluster_id()).collect();
        let found = NewPartitions::find(node, &peers);
        nodes[index].new_partitions = Arc::new(found);
    }
}

/// Last night's bundle must not pass for a running node beside the disks of today's crash.
fn has_stopped_since(node: &Node, sighting: &Sighting) -> bool {
    sighting.is_from_bundle
        && !node.is_running()
        && node.last_record_time().is_some_and(|last| last.millis_since(sighting.time) > MAX_LAG_MS)
}

fn observe_live_node(node: &mut Node, probe: &dyn LiveProbe, options: &LogOptions) {
    if node.sighting.is_some() {
        return;
    }
    let mut is_log_outdated = false;
    if !node.is_running() {
        if !is_log_growing(node, probe) {
            return;
        }
        is_log_outdated = true;
    }

    for disk in &mut node.log_dirs {
        disk.is_locked = true;
        is_log_outdated |= disk.reread_changed_partitions(options);
    }

    // The metadata comes last, so that no directory is newer than the records that explain it.
    if is_log_outdated && let Ok(log) = Log::open(node.log.path(), options) {
        node.replace_log(log);
    }
    let mut sighting = Sighting::new(probe.now(), false);

    // Old records are no sign of trouble if this machine's clock is ahead of the leader's.
    let age_ms = node.last_record_time().map(|last| sighting.time.millis_since(last));
    if age_ms > Some(MAX_LAG_MS) && !options.follow {
        sighting.is_log_growing = wait_for_record(&node.log, probe);
    }
    node.sighting = Some(sighting);
}

/// Some mounts do not show locks. This waits only if the log was written to a moment ago.
fn is_log_growing(node: &Node, probe: &dyn LiveProbe) -> bool {
    const MAX_SILENCE_MS: u64 = 10_000;
    if node.log.storage().archive().is_some() {
        return false;
    }
    if has_grown(&node.log) {
        return true;
    }

    let silence_ms = node.last_record_time().map(|last| probe.now().0.abs_diff(last.0));
    if silence_ms.is_none_or(|ms| ms > MAX_SILENCE_MS)
        || node.run_state() != RunState::KilledOrCopied
    {
        return false;
    }
    wait_for_record(&node.log, probe)
}

/// Whether a record arrives within a few pauses.
// Kafka: the active controller writes a NoOpRecord twice a second (KIP-835).
fn wait_for_record(log: &Log, probe: &dyn LiveProbe) -> bool {
    const MAX_PAUSES: u32 = 4;
    for _ in 0..MAX_PAUSES {
        probe.pause();
        if has_grown(log) || has_rolled(log) {
            return true;
        }
    }
    false
}

fn has_grown(log: &Log) -> bool {
    // A log that is followed leaves out an unfinished batch, and so is shorter than its file.
    !log.options().follow
        && log.segments().last().is_some_and(|it| log.storage().size(&it.path) > Some(it.size))
}

fn has_rolled(log: &Log) -> bool {
    let listing = log.dir().and_then(|dir| DirListing::load(log.storage(), dir).ok());
    let Some((_, newest)) = listing.as_ref().and_then(|it| it.segments.last()) else {
        return false;
    };
    !log.has_segment(newest) && log.ignored_files().iter().all(|file| *file.path != **newest)
}
