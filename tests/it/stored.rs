//! The files that a release wrote must open whole in every later one.
//!
//! A failure here is never a reason to write `tests/data/stored` again: users have such files.

use crate::cli::{arg, items, kraftlens, only_cluster};
use crate::support::{project, samples, sha256, subdirs, unpack, walk};
use kraftlens::internal::evidence::log_dirs::PartitionDir;
use parquet::file::reader::{FileReader as _, SerializedFileReader};
use parquet::schema::types::TypePtr;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use tempfile::{TempDir, tempdir};

fn stored(name: &str) -> PathBuf {
    project().join("tests/data/stored").join(name)
}

fn unpack_gzip(name: &str) -> TempDir {
    let dir = tempdir().unwrap();
    let file = flate2::read::GzDecoder::new(File::open(stored(name)).unwrap());
    tar::Archive::new(file).unpack(dir.path()).unwrap();
    dir
}

#[test]
fn stored_files_are_unchanged() {
    let sums = fs::read_to_string(stored("SHA256SUMS")).unwrap();
    for line in sums.lines() {
        let (sum, name) = line.split_once("  ").unwrap();
        let bytes = fs::read(stored(name)).unwrap();
        assert_eq!(sha256(&bytes), sum, "{name}");
    }
    // The two others are the list itself and the README.
    assert_eq!(walk(&stored("")).len(), sums.lines().count() + 2);
}

/// Whether `new` has each key of `old`, with the same value. It may have more.
fn includes(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            old.iter().all(|(key, old)| new.get(key).is_some_and(|new| includes(new, old)))
        }
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| includes(new, old))
        }
        _ => new == old,
    }
}

#[test]
fn every_key_of_a_bundled_summary_is_read() {
    let mut lines = Vec::new();
    for bundle in ["damaged.tar.gz", "running.tar.gz", "proven.tar.gz", "doubted.tar.gz"] {
        let dir = unpack_gzip(bundle);
        for file in walk(dir.path()).iter().filter(|file| file.ends_with("summaries.jsonl")) {
            lines.extend(fs::read_to_string(file).unwrap().lines().map(str::to_owned));
        }
    }

    assert_eq!(lines.len(), 18 + 16 + 18 + 14);
    for line in lines {
        let read: PartitionDir = serde_json::from_str(&line).unwrap();
        let read = serde_json::to_value(read).unwrap();
        assert!(includes(&read, &serde_json::from_str(&line).unwrap()), "{line}\nbecame {read}");
    }
}

/// The codes of these problems and of their symptoms.
fn all_codes(problems: &Value) -> Vec<&str> {
    let mut codes = Vec::new();
    for problem in items(problems) {
        codes.extend(problem["code"].as_str());
        if problem["symptoms"].is_array() {
            codes.extend(all_codes(&problem["symptoms"]));
        }
    }
    codes
}

#[test]
fn damaged_bundle_shows_all_of_its_damage() {
    let cluster = only_cluster(&["audit", arg(&stored("damaged.tar.gz"))]);
    let found = all_codes(&cluster["problems"]);
    for code in [
        "crc-mismatch",
        "missing-replica",
        "corrupt-replica",
        "missing-segments",
        "no-topic-id",
        "wrong-owner",
        "misnamed-file",
        "bad-side-file",
        "overlapping-segments",
    ] {
        assert!(found.contains(&code), "{code} is not among {found:?}");
    }
    assert_eq!(cluster["plan"]["safety"], "do-not-start");
}

#[test]
fn padded_bundle_has_the_state_of_its_node() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let bundle = stored("padded.tar.gz");
    let output = kraftlens(["diff", arg(&bundle), arg(&node)]);
    assert_eq!(output.status, 0, "{}{}", output.out, output.err);
}

#[test]
fn bundle_has_the_configs_of_other_nodes() {
    let bundle = stored("with-other-nodes.tar.gz");
    let output = kraftlens(["audit", arg(&bundle)]);
    let mismatch = "log.retention.hours is 24 on running node 3, but 72 in server.properties";
    assert!(output.out.contains(mismatch), "{}{}", output.out, output.err);
}

#[test]
fn manifest_tells_of_the_running_node_and_the_full_disk() {
    let cluster = only_cluster(&["audit", arg(&stored("running.tar.gz"))]);
    let found = all_codes(&cluster["problems"]);
    // The first is reported only for a node that ran. The others need to know whose disk it is.
    for code in ["old-last-record", "no-identity", "disk-full"] {
        assert!(found.contains(&code), "{code} is not among {found:?}");
    }
}

/// Without the places, the doubts or a summary's `producerIdStart`, this start would be unproven.
#[test]
fn bundle_with_proofs_still_proves_its_start() {
    let bundle = stored("proven.tar.gz");
    let output = kraftlens(["verify", arg(&bundle), "--require-safe-start"]);
    assert_eq!(output.status, 0, "{}{}", output.out, output.err);
    assert!(!output.out.contains("whether these copies were taken from"), "{}", output.out);
}

#[test]
fn bundle_with_doubts_shows_what_its_original_files_showed() {
    let output = kraftlens(["audit", arg(&stored("doubted.tar.gz"))]);
    for fact in [
        "num.io.threads has a no-break space",
        "broker.rack has 'ü' in UTF-8",
        "empty time index",
        "take the newest segment for empty",
        ".swap files",
        "log.retention.bytes=1000",
        "the rest of the server.properties of node 1",
        "a server.properties that the bundle of nodes 1, 4 and 5 has left out",
    ] {
        assert!(output.out.contains(fact), "{fact} is not in {}", output.out);
    }
}

#[test]
fn every_line_of_an_expected_change_is_understood() {
    let before = samples().join("before.checkpoint");
    let after = samples().join("after.checkpoint");
    let expect =
        |file| kraftlens(["diff", arg(&before), arg(&after), "--expect", arg(&stored(file))]);

    let rehearsed = expect("rehearsed.jsonl");
    assert_eq!(rehearsed.status, 0, "{}{}", rehearsed.out, rehearsed.err);

    // The samples lack three of its seven changes, and have a quota besides.
    let typed = expect("typed.jsonl");
    assert_eq!(typed.status, 1, "{}{}", typed.out, typed.err);
    assert!(typed.out.contains("1 extra and 3 missing"), "{}", typed.out);
}

#[test]
fn baseline_accepts_the_same_problems() {
    let demo = samples().join("demo");
    assert_eq!(kraftlens(["audit", arg(&demo)]).status, 1);

    let output = kraftlens(["audit", arg(&demo), "--baseline", arg(&stored("baseline.json"))]);
    assert_eq!(output.status, 0, "{}{}", output.out, output.err);
}

/// The bytes of each file, by its path from `root`. `apply` creates the lock file.
fn contents(root: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let files = walk(root).into_iter().filter(|file| !file.ends_with(".lock"));
    files
        .map(|file| (file.strip_prefix(root).unwrap().to_owned(), fs::read(&file).unwrap()))
        .collect()
}

/// The cluster of the stored plan, `before` it or with it `applied`.
fn unpack_cluster(state: &str, into: &TempDir) -> PathBuf {
    unpack(&stored("repaired-cluster.tar.zst"), state, into.path())
}

fn apply_on_all_nodes(cluster: &Path, options: &[&str]) {
    let plan = stored("repair.plan");
    for node in subdirs(cluster) {
        let (_, id) = arg(&node).rsplit_once('-').unwrap();
        let dir = node.join("data");
        let args = ["apply", arg(&plan), "--node", id, arg(&dir), "--yes"];
        let output = kraftlens([&args, options].concat());
        assert_eq!(output.status, 0, "node {id}: {}{}", output.out, output.err);
    }
}

#[test]
fn plan_gives_the_files_that_its_release_gave() {
    let dir = tempdir().unwrap();
    let cluster = unpack_cluster("before", &dir);
    let applied = unpack_cluster("applied", &dir);
    assert!(contents(&cluster) != contents(&applied));

    apply_on_all_nodes(&cluster, &[]);
    assert!(contents(&cluster) == contents(&applied));
}

#[test]
fn undo_restores_every_byte_from_a_stored_backup() {
    let dir = tempdir().unwrap();
    let cluster = unpack_cluster("applied", &dir);

    apply_on_all_nodes(&cluster, &["--undo"]);
    assert!(contents(&cluster) == contents(&unpack_cluster("before", &dir)));
}

/// The columns of the only export of a table.
fn columns(table: &Path) -> Vec<TypePtr> {
    let [file] = walk(table).try_into().unwrap();
    let reader = SerializedFileReader::new(File::open(file).unwrap()).unwrap();
    reader.metadata().file_metadata().schema().get_fields().to_vec()
}

/// The judge `fleet` runs the guide's queries on the first together with new ones.
#[test]
fn new_exports_have_every_table_and_column_of_the_stored_ones() {
    let new = tempdir().unwrap();
    let output = kraftlens(["export", arg(&samples().join("demo")), "--out", arg(new.path())]);
    assert_eq!(output.status, 0, "{}", output.err);

    for name in ["export.tar.gz", "export-with-epochs.tar.gz"] {
        let old = unpack_gzip(name);
        let tables = subdirs(&old.path().join("fleet"));
        assert_eq!(tables.len(), 25);
        for table in tables {
            let new_columns = columns(&new.path().join(table.file_name().unwrap()));
            for column in columns(&table) {
                assert!(new_columns.contains(&column), "{}: {column:?}", table.display());
            }
        }
    }
}
