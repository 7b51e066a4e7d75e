//! The complete answers of `audit` to disasters, so that a change to a problem or a step shows up
//! in review.

use super::command;
use crate::support::{case, project, subdirs, unpack};
use std::path::Path;

/// For each code about quorums and log directories, a case that has it. The other codes head the
/// answer to a drill, are in [`PACKED`], or need damage that only their own tests make.
const CASES: [(&str, &str); 28] = [
    ("cluster-id-mismatch", "quorum/voter-only-in-quorum-state"),
    ("contradiction", "copies/missing-end-beside-a-trifle"),
    ("duplicate-directory", "disks/foreign-dir-beside-log-dir"),
    ("empty-voter", "quorum/empty-disk-beside-a-lagging-one"),
    ("foreign-metadata", "snapshots/older-than-every-topic"),
    ("harmless-fork", "disks/strays-of-one-node/one-node"),
    ("identity-mismatch", "disks/identity-mismatch"),
    ("log-ends-inside-batch", "copies/same-records-other-batches"),
    ("log-reset", "copies/node-reformatted"),
    ("missing-replica", "disks/copy-of-a-running-broker"),
    ("never-elected", "elections/started-but-never-elected/no-leader"),
    ("no-directory-id", "migration/kraft-on-zookeeper-disk"),
    ("no-identity", "disks/nested-log-dirs/no-identity"),
    ("no-segments", "disks/only-node-without-log-files/topics"),
    ("no-topic-id", "disks/partition-without-topic-id"),
    ("node-reset", "copies/node-reset-to-old-image"),
    ("orphan-directory", "disks/partitions-differ-from-metadata"),
    ("outdated-disk", "disks/epochs-without-messages/restored"),
    ("snapshots-disagree", "snapshots/older-than-every-topic"),
    ("two-metadata-logs", "disks/two-metadata-dirs"),
    ("uncommitted-tail", "elections/last-election-on-one-node"),
    ("unconnected-logs", "records/broker-epoch-mismatch"),
    ("unexpected-directory", "disks/wrong-file-given"),
    ("unregistered-directory", "disks/new-data-disk-beside-the-metadata/one-node"),
    ("unregistered-node", "quorum/one-voter-left-of-three"),
    ("unsafe-start", "brokers/healthy-restarts"),
    ("voter-lists-differ", "quorum/static-quorum-scaled-out"),
    ("zookeeper-directory", "migration/kraft-on-zookeeper-disk/as-zookeeper-left-it"),
];

/// Like [`CASES`], with an archive below `tests` and a directory in it.
const PACKED: [(&str, &str, &str); 4] = [
    ("copied-while-running", "running/moments.tar.zst", "copied-node-by-node"),
    ("corrupt-replica", "drills/clusters.tar.zst", "backup-started-once"),
    ("deleted-topic-data", "drills/clusters.tar.zst", "topic-deleted"),
    ("diverged-replica", "chaos/incident-moments.tar.zst", "busy/unclean"),
];

/// What `audit` prints for a directory. It runs in the parent, so that paths are the same on every
/// machine.
fn audit(dir: &Path, options: &[&str]) -> String {
    let name = dir.file_name().unwrap().to_str().unwrap();
    let args = [&["audit", name], options].concat();
    let output = command().current_dir(dir.parent().unwrap()).args(&args).output().unwrap();

    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    format!("$ kraftlens {}\n{text}\n[{}]\n", args.join(" "), output.status)
}

/// The shortest answer that shows the code. Notes and symptoms need `-v`.
fn audit_showing(code: &str, dir: &Path) -> String {
    let label = format!("[{code}]");
    let brief = audit(dir, &[]);
    if brief.contains(&label) {
        return brief;
    }

    let verbose = audit(dir, &["-v"]);
    assert!(verbose.contains(&label), "{} no longer has {code}:\n{verbose}", dir.display());
    verbose
}

fn assert_reviewed(name: &str, text: &str) {
    let mut settings = insta::Settings::clone_current();
    settings.set_snapshot_path("snapshots/disasters");
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);
    settings.bind(|| insta::assert_snapshot!(name, text));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn drills_read_as_reviewed() {
    let temp = tempfile::tempdir().unwrap();
    let drills = unpack(&project().join("tests/data/drills/clusters.tar.zst"), "", temp.path());
    for drill in subdirs(&drills) {
        let name = drill.file_name().unwrap().to_str().unwrap().replace('.', "_");
        assert_reviewed(&format!("drill_{name}"), &audit(&drill, &[]));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn codes_about_quorums_and_log_directories_read_as_reviewed() {
    for (code, name) in CASES {
        assert_reviewed(code, &audit_showing(code, &case(name)));
    }

    for (code, archive, name) in PACKED {
        let temp = tempfile::tempdir().unwrap();
        let dir = unpack(&project().join("tests/data").join(archive), name, temp.path());
        assert_reviewed(code, &audit_showing(code, &dir));
    }
}

#[test]
fn mistakes_in_several_configs_name_each_node_and_line() {
    let temp = tempfile::tempdir().unwrap();
    let dir =
        unpack(&project().join("tests/data/drills/clusters.tar.zst"), "topic-deleted", temp.path());
    let edit = |node: &str, change: fn(String) -> String| {
        let file = dir.join(node).join("server.properties");
        let text = std::fs::read_to_string(&file).unwrap();
        std::fs::write(file, change(text)).unwrap();
    };

    edit("broker-4", |text| format!("queued.max.requests=0\n{text}"));
    edit("broker-5", |text| format!("queued.max.requests=0\n{text}"));
    edit("broker-6", |text| format!("# A comment\nqueued.max.requests=0\n{text}"));
    edit("broker-4", |text| text.replace(",3@controller-3.example:9303", ""));
    edit("broker-5", |text| text.replace(",2@controller-2.example:9302", ""));

    assert_reviewed("configs_of_several_nodes", &audit(&dir, &[]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn saved_disasters_fit_the_schema() {
    let mut dirs = Vec::from_iter(CASES.map(|(_, name)| case(name)));
    let temp = tempfile::tempdir().unwrap();
    for archive in ["drills/clusters", "chaos/misleading", "running/moments"] {
        let into = temp.path().join(archive);
        std::fs::create_dir_all(&into).unwrap();
        let archive = project().join(format!("tests/data/{archive}.tar.zst"));
        dirs.extend(subdirs(&unpack(&archive, "", &into)));
    }
    for dir in dirs {
        super::json_schemas::assert_valid_check("audit", &dir);
    }
}
