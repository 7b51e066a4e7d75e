//! The column `canStop` and the first line of `whatif` say for all brokers what `whatif ID` says
//! for one.

use crate::cli::{arg, kraftlens};
use crate::support::builder::{T, broker, config, feature, partition, topic, write};
use crate::support::random_history::History;
use crate::support::{copy_dir, project, samples, subdirs, sweep, unpack};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::tui::HeadlessApp;
use serde_json::Value;
use std::collections::{BTreeMap, HashSet};
use std::path::Path;

type Verdicts = BTreeMap<i64, Option<bool>>;

fn parse_rows(lines: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn to_verdicts(rows: &[Value]) -> Verdicts {
    rows.iter().map(|row| (row["id"].as_i64().unwrap(), row["canStop"].as_bool())).collect()
}

/// Compares the column with `whatif ID` for each broker, and returns it.
#[track_caller]
fn check_column(path: &Path, options: &[&str]) -> Verdicts {
    let list = ["list", arg(path), "brokers", "--columns", "id,fenced,canStop", "-o", "jsonl"];
    let rows = parse_rows(&kraftlens([&list, options].concat()).out);
    for row in &rows {
        let id = row["id"].to_string();
        let whatif = kraftlens([&["whatif", arg(path), &id], options].concat());
        let expected = match whatif.status {
            _ if row["fenced"] == true => Some(false),
            0 => Some(true),
            1 => Some(false),
            _ => None,
        };
        assert_eq!(row["canStop"].as_bool(), expected, "{path:?} {id}: {}", whatif.out);
    }
    to_verdicts(&rows)
}

fn column_of_browser(path: &Path) -> Verdicts {
    let mut browser = HeadlessApp::open(path).unwrap();
    browser.wait_for_screen();
    for keys in [":list brokers", "<Enter>", "a"] {
        browser.press(keys).wait_for_screen();
    }
    to_verdicts(&parse_rows(&browser.saved_rows().unwrap()))
}

/// Brokers 1 to `count`. Those in `needed` have the only replica of a partition.
fn write_cluster(dir: &Path, count: i32, needed: &[i32]) {
    let mut records = vec![feature("metadata.version", 25)];
    for id in 1..=count {
        records.push(broker(id, 3, 25, "a", &[]).set("LogDirs", vec![Uuid([id as u8; 16])]));
    }
    records.push(topic("t", T));
    records.push(config(2, "t", "min.insync.replicas", Some("1")));
    for (number, &id) in (0..).zip(needed) {
        records.push(partition(T, number, &[id]).set("Directories", vec![Uuid([id as u8; 16])]));
    }
    write(dir, &records);
}

#[test]
fn whatif_names_every_broker_that_can_stop() {
    let dir = tempfile::tempdir().unwrap();
    write_cluster(dir.path(), 14, &[2, 4, 6, 8, 10, 12, 14]);
    let out = kraftlens(["whatif", arg(dir.path())]).out;
    assert!(out.starts_with("Brokers 1, 3, 5, 7, 9, 11 and 13 can be shut down"), "{out}");
}

#[test]
fn only_a_query_that_names_the_column_has_it() {
    let dir = tempfile::tempdir().unwrap();
    write_cluster(dir.path(), 2, &[2]);
    let path = arg(dir.path());
    assert!(!kraftlens(["list", path, "brokers", "-o", "json"]).out.contains("canStop"));

    let stoppable = kraftlens(["list", path, "brokers", "--where", "canStop", "-o", "jsonl"]);
    assert_eq!(Vec::from_iter(parse_rows(&stoppable.out).iter().map(|row| &row["id"])), [1]);
    let gate = kraftlens(["list", path, "brokers", "--where", "not canStop", "--fail-on-match"]);
    assert_eq!(gate.status, 1);

    let other = tempfile::tempdir().unwrap();
    write_cluster(other.path(), 2, &[1]);
    assert!(!kraftlens(["diff", path, arg(other.path()), "-o", "json"]).out.contains("canStop"));
}

#[test]
fn a_file_that_was_not_read_leaves_no_yes() {
    let dir = tempfile::tempdir().unwrap();
    let node = dir.path().join("node-1");
    write_cluster(&node.join("__cluster_metadata-0"), 2, &[2]);
    std::fs::write(node.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
    assert_eq!(check_column(dir.path(), &[]), [(1, Some(true)), (2, Some(false))].into());

    std::fs::write(dir.path().join("node-2.tar.xz"), b"\xfd7zXZ\0 and more").unwrap();
    assert_eq!(check_column(dir.path(), &[]), [(1, None), (2, None)].into());
    assert_eq!(column_of_browser(dir.path()), [(1, None), (2, None)].into());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn an_unseen_min_isr_leaves_the_column_and_its_gate_open() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/answers/unseen.tar.zst");
    let folder = unpack(&archive, "guessed", dir.path());
    let before = folder.join("before");
    assert_eq!(check_column(&before, &[])[&12], None);
    let files = folder.join("files");
    assert_eq!(check_column(&before, &["--server-properties", arg(&files)])[&12], Some(false));

    for test in ["canStop", "not canStop"] {
        let gate = kraftlens(["list", arg(&before), "brokers", "--where", test, "--fail-on-match"]);
        assert_eq!(gate.status, 2, "{test}: {}", gate.out);
        assert!(gate.err.contains("`kraftlens whatif PATH 11` says why"), "{}", gate.err);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_column_is_the_status_of_whatif_on_the_samples() {
    let mut paths = subdirs(&samples());
    for group in ["aged", "decommissioned-by-fork"] {
        paths.extend(subdirs(&samples().join(group)));
    }

    let mut seen = HashSet::new();
    for path in sweep::one_in(3, paths) {
        let verdicts = check_column(&path, &[]);
        if !verdicts.is_empty() {
            assert_eq!(column_of_browser(&path), verdicts, "{path:?}");
        }
        seen.extend(verdicts.into_values());
    }
    for offset in ["700", "1044", "1100"] {
        seen.extend(check_column(&samples().join("aged/kept"), &["--at", offset]).into_values());
    }
    assert!(seen.len() == 3 || !sweep::is_full(), "{seen:?}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_node_that_was_killed_leaves_no_yes() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let node = dir.path().join("node");
    copy_dir(&unpack(&archive, "busy/calm/controller-1", &dir.path().join("all")), &node);
    std::fs::write(node.join("data/.lock"), "").unwrap();
    assert_eq!(check_column(&node, &[])[&4], Some(true));

    // With its own paths in its file, it is no longer a copy.
    let file = node.join("server.properties");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, format!("{text}\nlog.dirs={}\n", node.join("data").display())).unwrap();
    assert_eq!(check_column(&node, &[])[&4], None);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_column_is_the_status_of_whatif_on_generated_clusters() {
    let mut seen = HashSet::new();
    for seed in sweep::requested_seeds().unwrap_or(0..=sweep::quick_or_full(39, 299)) {
        let dir = tempfile::tempdir().unwrap();
        History::new(seed).write(dir.path());
        seen.extend(check_column(dir.path(), &[]).into_values());
    }
    assert!(seen.len() == 3 || sweep::requested_seeds().is_some(), "{seen:?}");
}
