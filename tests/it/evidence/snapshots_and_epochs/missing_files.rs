//! Missing files and a damaged newest snapshot: what the other files can replace, and what they
//! show about the loss. The directory is from a real 4.4.0 node, with snapshots up to offset 157
//! and a log up to 235, as the name of its producer state snapshot shows.

use super::{Report, describe, report, serious_problems};
use crate::support::{has_facts, project, samples};
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::base::problem::{Code, Defect, Severity, StartupEffect};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions, TrustMode};
use kraftlens::internal::query::tree::{Secrets, Tree};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const LOG: &str = "00000000000000000000.log";
const NEWEST: &str = "00000000000000000158-0000000001.checkpoint";
const OLDER: &str = "00000000000000000080-0000000001.checkpoint";
const PRODUCER_SNAPSHOT: &str = "00000000000000000236.snapshot";

struct NodeCopy(tempfile::TempDir);

impl NodeCopy {
    fn from_dir(dir: &Path) -> Self {
        let copy = tempfile::tempdir().unwrap();
        let to = copy.path().join("__cluster_metadata-0");
        fs::create_dir(&to).unwrap();
        for entry in fs::read_dir(dir).unwrap() {
            let entry = entry.unwrap();
            fs::write(to.join(entry.file_name()), fs::read(entry.path()).unwrap()).unwrap();
        }
        Self(copy)
    }

    fn node() -> Self {
        Self::from_dir(&samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0"))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join("__cluster_metadata-0").join(name)
    }

    fn without(self, names: &[&str]) -> Self {
        for name in names {
            fs::remove_file(self.path(name)).unwrap();
        }
        self
    }

    fn flipped(self, name: &str, byte: usize) -> Self {
        let mut bytes = fs::read(self.path(name)).unwrap();
        bytes[byte] ^= 1;
        fs::write(self.path(name), bytes).unwrap();
        self
    }

    fn report(&self) -> Report {
        report(&self.path(""))
    }

    fn log(&self, trust: TrustMode) -> Arc<Log> {
        let options = LogOptions { trust, ..LogOptions::default() };
        Arc::new(Log::open(&self.path(""), &options).unwrap())
    }

    /// The tree as Kafka's metadata shell prints it.
    fn tree(&self) -> Vec<String> {
        let state = State::read(self.log(TrustMode::VerifiedOnly));
        let tree = Tree::new(&state, Secrets::Revealed);
        let mut nodes = vec![kraftlens::internal::query::tree::Node::Image];
        let mut lines = Vec::new();
        while let Some(node) = nodes.pop() {
            lines.extend(tree.metadata_shell_text(&node).map(|text| format!("{node:?} {text}")));
            nodes.extend(tree.children(&node).into_iter().map(|child| child.node));
        }
        lines
    }
}

fn missing(report: &Report) -> &Defect {
    let mut all = report.problems.stored().iter();
    let found = all.find(|f| f.code == Code::MissingLogEnd);
    found.unwrap_or_else(|| panic!("{}", describe(report)))
}

#[test]
fn deleted_log_is_reported() {
    let gone = NodeCopy::node().without(&[LOG]).report();
    let problem = missing(&gone);
    assert_eq!(problem.severity, Severity::Error);
    assert!(problem.location.file.as_ref().unwrap().ends_with(PRODUCER_SNAPSHOT));
    let lost = problem.lost.as_ref().unwrap();
    assert_eq!(lost.first_and_last_offset, Some((Offset(158), Offset(235))));
    assert!(gone.is_damaged());
    assert_eq!(gone.effects(), [StartupEffect::StartsEmpty]);

    // Without the producer snapshot the log's end is unknown, but quorum-state shows that a log
    // existed.
    let less = NodeCopy::node().without(&[LOG, PRODUCER_SNAPSHOT]).report();
    let problem = missing(&less);
    assert_eq!((problem.severity, &problem.lost), (Severity::Warning, &None));

    // A directory with only snapshots is treated as a copy of the snapshots.
    let rest = ["quorum-state", "leader-epoch-checkpoint", "partition.metadata"];
    let alone = NodeCopy::node().without(&[LOG, PRODUCER_SNAPSHOT]).without(&rest).report();
    assert!(alone.is_healthy(), "{}", describe(&alone));
}

#[test]
fn zeroed_log_reports_lost_offsets() {
    let copy = NodeCopy::node();
    fs::write(copy.path(LOG), vec![0; 100_000]).unwrap();
    let report = copy.report();
    let codes: Vec<_> = serious_problems(&report).into_iter().map(|f| f.1).collect();
    assert!(codes.contains(&Code::ZeroTail), "{}", describe(&report));
    let lost = missing(&report).lost.as_ref().unwrap();
    assert_eq!(lost.first_and_last_offset, Some((Offset(158), Offset(235))));
    assert!(report.is_damaged());
}

#[test]
fn deleted_middle_segment_is_reported() {
    let case = project()
        .join("tests/data/cases/segments/three-segments-two-snapshots/node/__cluster_metadata-0");
    let segments: Vec<_> = fs::read_dir(&case)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|name| name.ends_with(".log"))
        .collect();
    let mut sorted = segments.clone();
    sorted.sort();
    let [_, middle, last] = &sorted[..] else { panic!("{sorted:?}") };
    let report = NodeCopy::from_dir(&case).without(&[middle]).report();
    assert!(report.is_damaged(), "{}", describe(&report));
    // A missing last segment is detected by its index.
    let copy = NodeCopy::from_dir(&case).without(&[last]);
    fs::write(copy.path(&last.replace("log", "index")), []).unwrap();
    let report = copy.report();
    assert!(
        missing(&report).location.file.as_ref().unwrap().ends_with(last.replace("log", "index"))
    );
}

/// The older snapshot and the log together contain everything that the damaged snapshot had.
#[test]
fn damaged_snapshot_is_skipped_for_older_one() {
    let intact = NodeCopy::node().tree();
    assert!(intact.len() > 50, "{intact:?}");
    for (copy, from) in [
        (NodeCopy::node().flipped(NEWEST, 300), Some(OLDER)),
        // A log that starts at offset 0 needs no snapshot.
        (NodeCopy::node().flipped(NEWEST, 300).flipped(OLDER, 300), None),
        (NodeCopy::node().flipped(NEWEST, 300).without(&[OLDER]), None),
    ] {
        let log = copy.log(TrustMode::VerifiedOnly);
        let base = log.snapshot().map(|file| Arc::clone(&file.path));
        assert_eq!(base.is_some(), from.is_some());
        assert!(from.is_none_or(|from| base.unwrap().ends_with(from)));
        assert_eq!(copy.tree(), intact);
        let message = log.damage_handling_note().unwrap();
        assert!(has_facts(&message, &[NEWEST, "damaged"]), "{message}");
        // The damage is still reported, once, and Kafka is predicted to fail in that snapshot.
        let report = copy.report();
        let newest = report.problems.stored().iter().filter(|f| {
            f.code == Code::CrcMismatch
                && f.location.file.as_ref().is_some_and(|f| f.ends_with(NEWEST))
        });
        assert_eq!(newest.count(), 1, "{}", describe(&report));
        assert!(report.effects().contains(&StartupEffect::FailsInSnapshot));
    }
}

#[test]
fn damaged_snapshot_is_used_without_alternative() {
    // Without the log, and with one that ends before the snapshot does.
    let truncated = NodeCopy::node().flipped(NEWEST, 300);
    let log = fs::read(truncated.path(LOG)).unwrap();
    fs::write(truncated.path(LOG), &log[..6000]).unwrap();
    for copy in [NodeCopy::node().flipped(NEWEST, 300).without(&[LOG]), truncated] {
        let log = copy.log(TrustMode::VerifiedOnly);
        assert!(log.snapshot().unwrap().path.ends_with(NEWEST));
        let message = log.damage_handling_note().unwrap();
        assert!(message.contains("--include-damaged"), "{message}");
    }
    // With `TrustMode::AllReadable`, the damaged snapshot is used even if there is an alternative.
    let untrusted = NodeCopy::node().flipped(NEWEST, 300).log(TrustMode::AllReadable);
    assert!(untrusted.snapshot().unwrap().path.ends_with(NEWEST));
}
