//! An operator such as Strimzi writes every credential again and again.

use super::{decompress, pack};
use crate::cli::inputs::archives::write_tar;
use crate::cli::inputs::stdin::run_with_stdin;
use crate::cli::{arg, command, items, kraftlens, run_json};
use crate::support::builder::{LogBuilder, WRITE_TIME, cluster, config, scram};
use crate::support::project;
use flate2::Compression;
use flate2::write::GzEncoder;
use kraftlens::internal::record::RecordBuilder;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

fn credential(user: &str, salt: u8, key: u8) -> RecordBuilder {
    scram(user, 2, salt, 4096).set("StoredKey", &[key; 64][..]).set("ServerKey", &[key; 64][..])
}

/// Writes a node with one batch for each list of records.
fn write_node(node: &Path, batches: &[Vec<RecordBuilder>]) -> PathBuf {
    let mut log = LogBuilder::from_timed(cluster().iter().map(|record| (WRITE_TIME, record)));
    for batch in batches {
        log.append(WRITE_TIME, batch);
    }
    log.write(&node.join("__cluster_metadata-0"));
    fs::write(node.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
    node.to_owned()
}

fn masked(node: &Path) -> PathBuf {
    pack(node, &node.with_extension("tgz"), false)
}

/// The copies `start`, `quiet`, `rotated` and `restarted`. See tests/data/running/README.md.
fn hourly_copies() -> tempfile::TempDir {
    let temp = tempfile::tempdir().unwrap();
    let file = fs::File::open(project().join("tests/data/running/rewritten-credentials.tar.zst"));
    tar::Archive::new(zstd::Decoder::new(file.unwrap()).unwrap()).unpack(temp.path()).unwrap();
    temp
}

/// The number of fields that differ in each change.
fn changed_field_counts(before: &Path, after: &Path) -> Value {
    let answer = run_json(&["diff", arg(before), arg(after), "--only", "settings"]);
    items(&answer["changes"]).iter().map(|change| items(&change["fields"]).len()).collect()
}

#[test]
fn bundles_show_which_rewrites_changed_a_key_or_a_salt() {
    let copies = hourly_copies();
    let dirs = ["start", "quiet", "rotated", "restarted"].map(|name| copies.path().join(name));
    let bundles = dirs.each_ref().map(|dir| masked(dir));

    // Nothing, then both keys of one user, then the salt and both keys of all ten.
    for (hour, expected) in [json!([]), json!([2]), json!(vec![3; 10])].iter().enumerate() {
        for before in [&dirs[hour], &bundles[hour]] {
            for after in [&dirs[hour + 1], &bundles[hour + 1]] {
                assert_eq!(changed_field_counts(before, after), *expected, "{before:?} {after:?}");
            }
        }
    }
    let history = |path| kraftlens(["history", arg(path), "-v"]).out;
    assert_eq!(history(&dirs[3]).matches("new password").count(), 1);
    assert_eq!(history(&bundles[3]), history(&dirs[3]));
}

#[test]
fn secret_is_unknown_across_a_gap() {
    let copies = hourly_copies();
    let start = masked(&copies.path().join("start"));
    let quiet = copies.path().join("quiet");
    let gate = || kraftlens(["diff", arg(&start), arg(&masked(&quiet)), "--fail-on", "low"]).status;
    assert_eq!(gate(), 0);

    // Kafka deletes what precedes the newest snapshot.
    let metadata = quiet.join("__cluster_metadata-0");
    let segment = metadata.join("00000000000126000000.log");
    let bytes = fs::read(&segment).unwrap();
    let start_of_rest = memchr::memmem::find(&bytes, &126_000_640_i64.to_be_bytes()).unwrap();
    fs::write(metadata.join("00000000000126000640.log"), &bytes[start_of_rest..]).unwrap();
    fs::remove_file(segment).unwrap();
    for end in [126_000_000, 126_000_160] {
        fs::remove_file(metadata.join(format!("{end:020}-0000000057.checkpoint"))).unwrap();
    }
    assert_eq!(gate(), 2);
    for (gate, status) in [("--fail-on=any", 2), ("--fail-on=topic-removed", 0)] {
        assert_eq!(kraftlens(["diff", arg(&start), arg(&masked(&quiet)), gate]).status, status);
    }
}

#[test]
fn credential_differs_only_if_its_salt_or_its_keys_changed_once() {
    for (salts_and_keys, status) in [
        (&[(1, 1), (1, 1)][..], 0),
        (&[(1, 2), (1, 2)], 1),
        (&[(2, 2), (2, 3)], 1),
        (&[(1, 2), (1, 1)], 2),
        (&[(2, 2), (1, 1)], 2),
    ] {
        let temp = tempfile::tempdir().unwrap();
        let mut batches = vec![vec![credential("ann", 1, 1)]];
        let before = masked(&write_node(&temp.path().join("before"), &batches));
        batches.extend(salts_and_keys.iter().map(|it| vec![credential("ann", it.0, it.1)]));
        let after = masked(&write_node(&temp.path().join("after"), &batches));
        let ran = kraftlens(["diff", arg(&before), arg(&after)]);
        assert_eq!(ran.status, status, "{salts_and_keys:?}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn marks_do_not_show_that_a_password_is_shared_or_used_again() {
    let bundles = [[1, 1, 2, 1], [3, 4, 5, 6]].map(|keys| {
        let temp = tempfile::tempdir().unwrap();
        let users = ["ann", "ben", "ann", "ann"].into_iter().zip(keys);
        let records = users.map(|(user, key)| credential(user, 9, key)).collect();
        decompress(&masked(&write_node(&temp.path().join("node"), &[records])))
    });
    assert!(bundles[0] == bundles[1]);
}

#[test]
fn partly_masked_property_differs_only_in_its_visible_part() {
    let temp = tempfile::tempdir().unwrap();
    let node = write_node(&temp.path().join("node"), &[]);
    let write_file = |providers: &str| {
        let text = format!("node.id=1\nlog.dirs=/node\nconfig.providers={providers}\n");
        fs::write(node.join("server.properties"), text).unwrap();
    };
    write_file("strimzienv,strimzidir");
    let bundle = masked(&node);
    assert_eq!(changed_field_counts(&bundle, &node), json!([]));

    write_file("strimzienv");
    assert_eq!(changed_field_counts(&bundle, &node), json!([1]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn metadata_that_compresses_too_well_ends_the_command_unless_it_is_in_a_bundle() {
    let temp = tempfile::tempdir().unwrap();
    let archive_of = |name: &str, record: RecordBuilder| {
        let node = write_node(&temp.path().join(name), &vec![vec![record; 100]; 450]);
        let path = node.with_extension("tar.gz");
        write_tar(&node, GzEncoder::new(fs::File::create(&path).unwrap(), Compression::fast()));
        path
    };

    let archive = archive_of("configs", config(2, "t", "retention.ms", Some("86400000")));
    for words in [&["info"][..], &["verify"], &["history"], &["report", "--out", "-"]] {
        let output = command().args(words).arg(&archive).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{words:?}");
        assert!(output.stdout.is_empty(), "{words:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("unpack"), "{words:?}");
    }

    let bundle = fs::read(masked(&temp.path().join("configs"))).unwrap();
    let report = run_with_stdin(&["report", "-", "--out", "-"], bundle.as_slice());
    assert_eq!(report.status, 0, "{}", report.err);

    // A credential that is merely repeated needs no memory.
    let archive = archive_of("credentials", credential("ann", 1, 1));
    assert_eq!(kraftlens(["list", "topics", arg(&archive)]).status, 0);
}

/// Users keep bundles for years. If reading one ever takes more memory than its padding pays for,
/// change the reader and not this file.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn padded_bundle_of_the_first_release_can_still_be_read() {
    let temp = tempfile::tempdir().unwrap();
    let bundle = temp.path().join("bundle.tar.gz");
    let saved = fs::File::open(project().join("tests/data/running/padded-by-0.1.0.tar.gz.zst"));
    fs::write(&bundle, zstd::decode_all(saved.unwrap()).unwrap()).unwrap();

    let report = command().args(["report", "--out", "-"]).arg(&bundle).output().unwrap();
    assert!(report.status.success(), "{}", String::from_utf8_lossy(&report.stderr));

    let configs = run_json(&["list", arg(&bundle), "configs", "--where", "name = retention.ms"]);
    assert_eq!(configs["rows"][0]["value"], "86400000");
}
