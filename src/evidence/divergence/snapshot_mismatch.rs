//! Checks that snapshots with the same id contain the same state on every node.
//!
//! Each node writes its own snapshot from the same records, so the bytes differ but the content
//! should not. If it does, nodes that start from them diverge permanently, even if their logs
//! agree.

use crate::base::ids::Offset;
use crate::base::sort::sort_by_key;
use crate::diff::{Difference, Selection, diff};
use crate::evidence::snapshots_and_epochs::topic_with_extra_config;
use crate::evidence::{Cluster, NodeIndex};
use crate::image::State;
use crate::log::{FileKind, Log};
use std::collections::{BTreeMap, HashSet};
use std::path::Path;
use std::sync::Arc;

const MAX_LISTED: usize = 10;

/// Two snapshots with the same id but different content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotMismatch {
    /// The first node that has the snapshot and the node that differs, each with its file.
    pub files: [(NodeIndex, Arc<Path>); 2],
    /// Whether only the first has the voters of a dynamic quorum, so that the second is wrong.
    pub lacks_voters: bool,
    /// How many objects differ.
    pub differing_object_count: u64,
    /// The tree paths of the first ten.
    pub first_object_paths: Vec<String>,
}

/// Compares each snapshot with the first one that has the same id in its history. Skips damaged
/// snapshots, so that damage is not reported as a difference. This reads every snapshot that two
/// nodes share.
pub fn compare_snapshots(cluster: &Cluster) -> Vec<SnapshotMismatch> {
    let mut by_id = BTreeMap::<_, Vec<(NodeIndex, Arc<Path>)>>::new();
    // The nodes of a simulated recovery share their files.
    let mut seen = HashSet::new();
    for (index, node) in cluster.nodes.iter().enumerate() {
        for path in node.log.snapshot_paths() {
            // format writes the 0-0 snapshot independently on each node.
            if let Some(FileKind::Snapshot { snapshot_end, epoch }) =
                FileKind::from_finished_snapshot_path(path)
                && snapshot_end > Offset(0)
                && seen.insert(path)
            {
                let history = cluster.lineage_of(index).nodes[0];
                by_id
                    .entry((history, snapshot_end, epoch))
                    .or_default()
                    .push((index, Arc::clone(path)));
            }
        }
    }
    let open = |(node, path): (NodeIndex, Arc<Path>)| {
        let log = Log::open(&path, cluster.nodes[node].log.options()).ok()?;
        Some(((node, path), log))
    };
    let read = |(file, log)| {
        Some((file, State::read(Arc::new(log))))
            .filter(|(_, state)| !state.defects().has_damage_errors())
    };
    let mut mismatches = Vec::new();
    for files in by_id.into_values().filter(|files| files.len() > 1) {
        let mut logs: Vec<_> = files.into_iter().filter_map(open).collect();
        // Nodes of one release mostly write the same records in the same order, and then no replay
        // is needed.
        if logs.array_windows().all(|[(_, a), (_, b)]| record_values(a).eq(record_values(b))) {
            continue;
        }
        // A snapshot without the voters must not be the one that the others are held against.
        sort_by_key(&mut logs, |(_, log)| !has_voters_record(log));
        let mut readable = logs.into_iter().filter_map(read);
        let Some((first, expected)) = readable.next() else { continue };
        let has_voters = |state: &State| state.image().quorum().voters().is_some();
        for (other, state) in readable {
            let mut mismatch = SnapshotMismatch {
                files: [first.clone(), other],
                lacks_voters: has_voters(&expected) && !has_voters(&state),
                differing_object_count: 0,
                first_object_paths: Vec::new(),
            };
            let Ok(()) = diff(
                &expected,
                &state,
                &Selection::for_snapshot_contents(),
                &mut |difference: Difference| {
                    // The rule `orphan-topic-config` reports these.
                    if topic_with_extra_config(&difference).is_some() {
                        return Ok(());
                    }
                    mismatch.differing_object_count += 1;
                    if mismatch.first_object_paths.len() < MAX_LISTED {
                        mismatch.first_object_paths.push(difference.path());
                    }
                    Ok::<_, !>(())
                },
            );
            if mismatch.differing_object_count > 0 {
                mismatches.push(mismatch);
            }
        }
    }
    mismatches
}

/// A snapshot's first batch has its header, and in a dynamic quorum also kraft.version and the
/// voters.
fn has_voters_record(log: &Log) -> bool {
    log.batches().next().is_some_and(|batch| batch.records().count() > 1)
}

fn record_values(log: &Log) -> impl Iterator<Item = Option<&[u8]>> {
    log.batches().flat_map(|batch| batch.records()).map(|record| record.ok()?.value)
}
