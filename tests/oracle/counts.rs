//! Counts of partitions that are offline, short of replicas and so on are those of Kafka's metrics and tools.

use crate::harness;
use crate::random_history::History;
use crate::support::trees;
use kraftlens::analysis::PartitionCounts;
use kraftlens::image::State;

use kraftlens::log::{Log, Options};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const HISTORIES: u64 = 270;

#[test]
fn partitions_are_counted_as_kafka_counts_them() {
    let folder = tempfile::tempdir().unwrap();
    let mut paths: Vec<PathBuf> = trees().into_iter().map(|tree| tree.sample).collect();
    for seed in 20_000..20_000 + HISTORIES {
        let place = folder.path().join(seed.to_string());
        History::new(seed).write(&place);
        paths.push(place);
    }
    let arguments = std::iter::once(OsString::from("counts")).chain(paths.iter().map(OsString::from));
    let kafkas = harness::run(arguments);
    let kafkas: Vec<&str> = kafkas.lines().collect();
    assert_eq!(kafkas.len(), paths.len());
    let mut seen = [0; 7];
    for (path, kafkas) in paths.iter().zip(kafkas) {
        let ours = counts(path);
        for (seen, count) in seen.iter_mut().zip(ours) {
            *seen += count;
        }
        let [all, offline, imbalance, replicated, under, at, unavailable] = ours;
        let ours = format!(
            "partitions={all} offline={offline} imbalance={imbalance} underReplicated={replicated} \
             underMinIsr={under} atMinIsr={at} unavailable={unavailable}"
        );
        assert_eq!(ours, kafkas, "{}", path.display());
    }
    assert!(seen.iter().all(|count| *count > 100), "{seen:?}");
}

/// Those of the state as the log leaves it; the diagnosis looks at the one before a shutdown.
fn counts(path: &Path) -> [u64; 7] {
    let log = Arc::new(Log::open(path, &Options::default()).unwrap());
    let counts = PartitionCounts::of(State::read(log).image());
    [
        counts.partitions,
        counts.offline,
        counts.not_preferred_leader,
        counts.under_replicated,
        counts.under_min_isr,
        counts.at_min_isr,
        counts.offline + counts.leader_not_live,
    ]
}
