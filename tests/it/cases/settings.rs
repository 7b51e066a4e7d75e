//! Settings that do more, or less, than they seem to. tests/data/answers/README.md says what Kafka
//! did with these clusters.

use super::absent_configs::outline;
use super::proofs::{bundle, gate};
use crate::cli::{arg, codes, kraftlens, only_cluster};
use crate::support::builder::{batch_bytes, config};
use crate::support::{project, unpack};
use kraftlens::{Epoch, Offset, Timestamp};
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// A folder of tests/data/answers/settings.tar.zst.
pub(super) fn saved(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/answers/settings.tar.zst"), name, temp.path());
    (temp, dir)
}

fn append_line(file: &Path, line: &str) {
    let text = fs::read_to_string(file).unwrap();
    fs::write(file, format!("{text}{line}\n")).unwrap();
}

/// The status of `--require-safe-start`.
fn gate_status(dir: &Path) -> i64 {
    gate(&[dir])[0].as_i64().unwrap()
}

#[test]
fn a_dynamic_config_from_a_provider_is_not_ignored() {
    for moment in ["before", "set", "set-4.1", "stopped"] {
        let (_temp, dir) = saved(&format!("retention-from-provider/{moment}"));
        assert_eq!(codes(&only_cluster(&["audit", arg(&dir)])), [""; 0], "{moment}");
    }
}

#[test]
fn a_retention_from_a_provider_is_unknown() {
    let (_temp, dir) = saved("retention-from-provider/stopped");
    let page = kraftlens(["cat", arg(&dir), "orders"]).out;
    assert!(page.contains("unknown, from ${file:limits.txt:keep}"), "{page}");

    let verified = kraftlens(["verify", arg(&dir)]);
    assert_eq!(verified.status, 0);
    assert!(!verified.out.contains("delete"), "{}", verified.out);
}

#[test]
fn a_change_from_or_to_a_retention_from_a_provider_passes_no_gate() {
    let (_temp, dir) = saved("retention-from-provider");
    for [old, new] in [["set", "deleted"], ["before", "set"]] {
        let [old, new] = [old, new].map(|moment| dir.join(moment));
        let diff = |level| kraftlens(["diff", arg(&old), arg(&new), "--fail-on", level]);
        assert_eq!(diff("low").status, 1);

        let high = diff("high");
        let text = high.out + &high.err;
        assert_eq!(high.status, 2, "{text}");
        assert!(text.contains("retention-cut"), "{text}");
        assert!(!text.contains("--server-properties"), "{text}");
    }
}

#[test]
fn a_revert_deletes_a_provider_after_its_values_and_only_on_request() {
    let (_temp, dir) = saved("retention-from-provider");
    let [old, new] = ["before", "set"].map(|moment| dir.join(moment));
    let script = kraftlens(["diff", arg(&old), arg(&new), "-ocommands"]).out;
    let steps = ["guarded 'restore log.retention.ms", "guarded 'restore config.providers and"];
    assert!(steps.map(|step| script.find(step).expect(&script)).is_sorted(), "{script}");

    let script = kraftlens(["diff", arg(&new), arg(&old), "-ocommands", "--reveal"]).out;
    let steps = ["run 'restore config.providers and", "guarded 'restore log.retention.ms"];
    assert!(steps.map(|step| script.find(step).expect(&script)).is_sorted(), "{script}");
}

#[test]
fn a_start_covers_the_configs_and_the_release_of_every_voter() {
    for name in ["on-node-5", "half-upgraded"] {
        let (_temp, dir) = saved(&format!("next-controller/{name}"));
        assert_ne!(gate(&[&dir])[0], 0, "{name}");

        let steps = outline(&only_cluster(&["audit", arg(&dir)]));
        let position = |prefix| steps.iter().position(|step| step.starts_with(prefix)).unwrap();
        assert!(position("wait-for-leaders") < position("start [6]"), "{name}: {steps:?}");
    }
}

#[test]
fn a_start_is_safe_if_no_voter_allows_unclean_elections() {
    for name in ["unset", "all-old"] {
        let (_temp, dir) = saved(&format!("next-controller/{name}"));
        assert_eq!(gate(&[&dir]), json!([0, null]), "{name}");
    }
}

#[test]
fn a_voters_unclean_setting_from_a_provider_is_not_taken_for_false() {
    for (value, is_safe) in [("${file:limits.txt:unclean}", false), ("false", true)] {
        let (_temp, dir) = saved("next-controller/unset");
        let setting = config(4, "5", "unclean.leader.election.enable", Some(value));
        let batch = batch_bytes(Offset(80), Epoch(1), Timestamp(1_799_063_182_000), &[setting]);
        for node in ["node-4", "node-5"] {
            let log = dir.join(node).join("data/__cluster_metadata-0/00000000000000000000.log");
            fs::write(&log, [fs::read(&log).unwrap(), batch.clone()].concat()).unwrap();
        }
        assert_eq!(gate(&[&dir])[0] == 0, is_safe, "{value}");
    }
}

#[test]
fn a_topic_shows_the_unclean_setting_of_any_voter() {
    let (_temp, dir) = saved("next-controller/on-node-5");
    let columns = "--columns=unclean.leader.election.enable";
    let table = kraftlens(["list", arg(&dir), "topics", columns, "-ocsv"]).out;
    assert_eq!(table.lines().last(), Some("true"));
}

#[test]
fn a_segment_that_ends_with_late_messages_is_not_overdue() {
    for (name, status) in [("one-segment", 0), ("three-segments", 0), ("edited", 2)] {
        let (_temp, dir) = saved(&format!("late-messages/{name}"));
        assert_eq!(gate_status(&dir), status, "{name}");
    }
}

#[test]
fn a_topic_expires_by_the_time_index_even_if_that_is_padded() {
    let (_temp, dir) = saved("late-messages/one-segment");
    let index = dir.join("data/orders-0/00000000000000000000.timeindex");
    for padding in [0, 12 * 300] {
        let file = fs::OpenOptions::new().write(true).open(&index).unwrap();
        file.set_len(file.metadata().unwrap().len() + padding).unwrap();

        let partition = index.parent().unwrap();
        let summary = crate::evidence::partition_summary::read(partition);
        let thirty_days = 30 * 24 * 3_600_000;
        let lead = summary.indexed_timestamp.unwrap() - summary.max_timestamp.unwrap();
        assert!((lead - thirty_days).abs() < 3_600_000, "{lead}");
    }

    let (_temp, dir) = saved("late-messages/one-segment");
    let page = kraftlens(["verify", arg(&dir)]).out;
    assert!(page.contains("A start after 2027-01-15"), "{page}");
}

#[test]
fn a_compaction_lag_explains_a_log_that_was_never_cleaned() {
    let (_temp, dir) = saved("compaction-lag");
    assert_eq!(gate_status(&dir.join("lag")), 0);
    assert_eq!(gate_status(&dir.join("no-lag")), 2);

    // The segment is older than this.
    append_line(&dir.join("no-lag/server.properties"), "log.cleaner.min.compaction.lag.ms=1");
    assert_eq!(gate_status(&dir.join("no-lag")), 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_bundle_has_what_retention_and_compaction_go_by() {
    for (name, status) in [
        ("late-messages/one-segment", 0),
        ("late-messages/three-segments", 0),
        ("late-messages/edited", 2),
        ("compaction-lag/lag", 0),
        ("compaction-lag/no-lag", 2),
    ] {
        let (_temp, dir) = saved(name);
        let out = tempfile::tempdir().unwrap();
        assert_eq!(gate_status(&bundle(&dir, &out)), status, "{name}");
    }
}
