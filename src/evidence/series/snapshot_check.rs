//! Compares the snapshots of each copy with its log, and with the same snapshots in other copies.
//!
//! Most snapshots are in several copies, so a replay is needed only for a pair of snapshots whose
//! records have not been seen before.

use super::join::{is_intact_snapshot, is_no_op};
use crate::base::ids::{NodeId, Offset, Timestamp};
use crate::diff::Difference;
use crate::evidence::divergence::altered::version_of;
use crate::evidence::snapshots_and_epochs::{
    Check, Fingerprint, PassedChecks, find_configs_of_only_one, find_unexplained_differences,
    topic_with_extra_config,
};
use crate::history::{Contradiction, ContradictionKind, PointInTime, Version};
use crate::image::State;
use crate::log::{Batch, BatchSource, FileKind, JoinedBatch, JoinedParts, Log, LogFile};
use crate::model::Id;
use crate::source::RecordRef;
use itertools::Itertools as _;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::BuildHasher as _;
use std::path::Path;
use std::sync::Arc;

/// What has been compared so far.
#[derive(Debug, Default)]
pub(super) struct SnapshotCheck {
    /// Seeded at random, so that nobody can prepare two snapshots with the same fingerprint.
    hasher: foldhash::quality::RandomState,
    /// The fingerprints of two states that were compared. `None` is the empty state.
    compared: HashSet<(Option<u64>, u64)>,
    passed: PassedChecks,
    /// The sum of the hashes of a snapshot's records, by its content.
    record_hashes: HashMap<Fingerprint, u64>,
    /// Those of the copy that was checked last.
    recent: Vec<Snapshot>,
    /// The topic configs that only some nodes have, each with a snapshot that has it.
    pub(super) leftover_configs: BTreeMap<String, Arc<Path>>,
}

#[derive(Debug)]
struct Snapshot {
    file: LogFile,
    node: Option<NodeId>,
    /// Its last record.
    last: PointInTime,
    /// Of its end and its records, in any order: nodes write them in different orders.
    fingerprint: u64,
    /// Of its bytes, wherever it ends.
    content: Option<Fingerprint>,
}

impl SnapshotCheck {
    pub(super) fn check(&mut self, log: &Log) -> Vec<Contradiction> {
        // A folder of snapshots has nothing to compare them with.
        if log.dir().is_some() && log.segments().is_empty() {
            return Vec::new();
        }
        let snapshots = log.snapshot_paths().filter_map(|path| self.open(log, path));
        let snapshots = snapshots.sorted_by_key(|it| it.last.offset).collect_vec();

        let mut found = Vec::new();
        let mut base: Option<&Snapshot> = None;
        for snapshot in &snapshots {
            let pair = (base.map(|it| it.fingerprint), snapshot.fingerprint);
            if !self.compared.contains(&pair)
                && let Some(batches) = batches_between(log, base, snapshot)
            {
                self.compared.insert(pair);
                found.extend(self.compare_with_replay(log, base, &batches, snapshot));
            }

            // A snapshot id can recur after a restore, but not with the same time.
            if let Some(twin) = self.recent.iter().find(|it| it.last == snapshot.last)
                && twin.fingerprint != snapshot.fingerprint
                && self.compared.insert((Some(twin.fingerprint), snapshot.fingerprint))
            {
                found.extend(compare_twins([twin, snapshot], log, &mut self.leftover_configs));
            }
            base = Some(snapshot);
        }
        self.recent = snapshots;
        found
    }

    /// Compares a snapshot with the state that `batches` lead to from `base`.
    fn compare_with_replay(
        &self,
        log: &Log,
        base: Option<&Snapshot>,
        batches: &[Batch<'_>],
        snapshot: &Snapshot,
    ) -> Option<Contradiction> {
        let key = || {
            let base = match base {
                Some(base) => Some(base.content?),
                None => None,
            };
            let end = snapshot.last.offset.plus(1);
            let changes = self.passed.fingerprint_changes(batches.iter().copied(), end);
            Some(Check::Succession { base, changes, snapshot: snapshot.content? })
        };

        let mut found = None;
        self.passed.passes(key(), || {
            let expected = replay(log, base, batches.iter().map(to_joined).collect());
            let loaded = replay(log, Some(snapshot), Vec::new());
            let differences = find_differences(&expected, &loaded);
            found = to_contradiction(differences, [&expected, &loaded], snapshot);
            found.is_none()
        });
        found
    }

    /// `None` for a damaged snapshot, which is reported as such.
    fn open(&mut self, log: &Log, path: &Path) -> Option<Snapshot> {
        let end = FileKind::from_finished_snapshot_path(path)?.snapshot_end()?;
        let node = log.side_files().meta_properties.as_ref().and_then(|file| file.node_id);
        let opened;
        let mut log = log;
        if log.snapshot().is_none_or(|file| *file.path != *path) {
            opened = Log::open(path, log.options()).ok()?;
            log = &opened;
        }
        if end == Offset(0) || !is_intact_snapshot(log) {
            return None;
        }

        let file = log.snapshot()?;
        let content = self.passed.fingerprint_snapshot(log);
        let fingerprint =
            self.hash_records(log, content)?.wrapping_add(self.hasher.hash_one(end.0));
        let last = PointInTime { offset: end.plus(-1), time: file.last_contained_time? };
        Some(Snapshot { file: file.clone(), node, last, fingerprint, content })
    }

    /// `None` if a record is malformed.
    fn hash_records(&mut self, log: &Log, content: Option<Fingerprint>) -> Option<u64> {
        if let Some(known) = content.and_then(|content| self.record_hashes.get(&content)) {
            return Some(*known);
        }
        let mut sum = 0u64;
        for batch in log.file_batches(log.snapshot()?).filter(|batch| !batch.header.is_control()) {
            for record in batch.records() {
                sum = sum.wrapping_add(self.hasher.hash_one(record.ok()?.value));
            }
        }
        self.record_hashes.extend(content.map(|content| (content, sum)));
        Some(sum)
    }
}

/// The batches that lead from `base`, or from offset 0, to a snapshot, without the NoOpRecords.
/// `None` unless the log has all of them.
fn batches_between<'a>(
    log: &'a Log,
    base: Option<&Snapshot>,
    to: &Snapshot,
) -> Option<Vec<Batch<'a>>> {
    let mut next = base.map_or(Offset(0), |it| it.last.offset.plus(1));
    let first_index = log.trusted_batch_at(next)?.index;
    let last_index = log.trusted_batch_at(to.last.offset).map(|batch| batch.index);
    let mut batches = Vec::new();
    for batch in log.folded_batches_in(first_index..last_index? + 1) {
        if !batch.may_be_applied() || (batch.folded_count == 0 && batch.header.base_offset != next)
        {
            return None;
        }
        if !is_no_op(&batch) {
            batches.push(batch);
        }
        next = batch.header.next_offset();
    }
    (next == to.last.offset.plus(1)).then_some(batches)
}

fn to_joined(batch: &Batch<'_>) -> JoinedBatch {
    JoinedBatch {
        file: Arc::clone(&batch.file.path),
        source: BatchSource { position: batch.position(), first_offset: batch.header.base_offset },
        last_offset: batch.header.last_offset(),
        time: batch.header.max_timestamp,
        bytes: batch.bytes().into(),
    }
}

fn replay(log: &Log, base: Option<&Snapshot>, batches: Vec<JoinedBatch>) -> State {
    let snapshot = base.map(|it| it.file.clone());
    State::read(Arc::new(log.join(JoinedParts { snapshot, batches, ..JoinedParts::default() })))
}

/// Compares two snapshots with the same ID. Between two nodes, a topic config that only one has is
/// what the rule `orphan-topic-config` reports, so it goes to `leftover_configs` instead.
fn compare_twins(
    [twin, snapshot]: [&Snapshot; 2],
    log: &Log,
    leftover_configs: &mut BTreeMap<String, Arc<Path>>,
) -> Option<Contradiction> {
    let [expected, loaded] = [twin, snapshot].map(|it| replay(log, Some(it), Vec::new()));
    let mut differences = find_differences(&expected, &loaded);

    if twin.node.is_some() && snapshot.node.is_some() && twin.node != snapshot.node {
        differences.retain(|difference| topic_with_extra_config(difference).is_none());
        for (resource, key) in find_configs_of_only_one(&expected, &loaded) {
            let configs = expected.image().configs().get(&resource);
            let is_in_twin = configs.is_some_and(|configs| configs.contains_key(&key));
            let holder = if is_in_twin { twin } else { snapshot };
            let config = Id::Config(resource, key).describe(None);
            leftover_configs.entry(config).or_insert_with(|| Arc::clone(&holder.file.path));
        }
    }
    to_contradiction(differences, [&expected, &loaded], snapshot)
}

/// Empty if either state is incomplete.
fn find_differences(expected: &State, loaded: &State) -> Vec<Difference> {
    let is_incomplete = |state: &State| {
        state.defects().has_damage_errors() || state.newer_kafka_records().count > 0
    };
    if is_incomplete(expected) || is_incomplete(loaded) {
        return Vec::new();
    }
    find_unexplained_differences(expected, loaded)
}

fn to_contradiction(
    differences: Vec<Difference>,
    [expected, loaded]: [&State; 2],
    snapshot: &Snapshot,
) -> Option<Contradiction> {
    let first = differences.first()?;
    let start = differences.iter().map(|it| start_of_doubt(it, expected)).min()?;
    let versions = [
        describe(first, first.after_record, loaded),
        describe(first, first.before_record, expected),
    ];
    Some(Contradiction {
        kind: ContradictionKind::Snapshot,
        from: start.time,
        to: None,
        first_offset: start.offset,
        last_offset: None,
        versions,
        found_at: snapshot.last.offset,
        objects: differences.into_iter().map(|difference| difference.id).collect(),
    })
}

/// The record that last set the object or, if there is none, the start of the replay.
fn start_of_doubt(difference: &Difference, expected: &State) -> PointInTime {
    let log = expected.image().log();
    if let Some(origin) = difference.before_record.and_then(|record| log.origin(record)) {
        return PointInTime { offset: origin.offset, time: origin.time };
    }

    let snapshot_time = log.snapshot().and_then(|file| file.last_contained_time);
    let first_time = log.applicable_batches().next().map(|batch| batch.header.max_timestamp);
    let time = snapshot_time.or(first_time).unwrap_or(Timestamp(0));
    PointInTime { offset: log.first_applied_offset(), time }
}

fn describe(difference: &Difference, record: Option<RecordRef>, state: &State) -> Version {
    let log = state.image().log();
    if let Some(version) = record.and_then(|record| version_of(log, record)) {
        return version;
    }
    let file = log.files().last().map_or(log.path(), |file| &*file.path).display().to_string();
    Version { file, content: format!("no {}", difference.object_description()) }
}
