//! The padding of masks hides the length of a password, and shifts the bytes after it.

use super::{decompress, pack};
use crate::assessed::{assess_paths, codes};
use crate::cli::{arg, kraftlens, run_json};
use crate::support::builder::{broker, cluster, config, producer_ids, write};
use crate::support::{project, samples};
use std::fs;
use std::path::{Path, PathBuf};

const SEGMENT: &str = "data/__cluster_metadata-0/00000000000000000000.log";

/// A node with the password in a dynamic config, a registration and its `server.properties`.
fn write_node(node: &Path, password: &str) -> PathBuf {
    let reported = [("a.sk", Some(password)), ("num.io.threads", Some("8")), ("b.sk", Some("b"))];
    let secrets =
        [config(4, "", "ssl.key.password", Some(password)), broker(4, 3, 33, "d", &reported)];
    let records = [&cluster()[..], &secrets, &[producer_ids(7000), producer_ids(8000)]].concat();
    write(node.join(SEGMENT).parent().unwrap(), &records);
    fs::write(node.join("data/meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
    fs::write(node.join("server.properties"), format!("node.id=1\nssl.key.password={password}\n"))
        .unwrap();
    node.to_owned()
}

fn masked(node: &Path) -> PathBuf {
    pack(node, &node.with_extension("tgz"), false)
}

#[test]
fn bundle_shows_a_length_only_in_steps_of_64_bytes() {
    let temp = tempfile::tempdir().unwrap();
    let bundle = |length: usize| {
        fs::read(masked(&write_node(&temp.path().join("node"), &"x".repeat(length)))).unwrap()
    };
    assert!(bundle(1) == bundle(64) && bundle(65) == bundle(128));
    assert!(bundle(64) != bundle(65));
}

#[test]
fn padded_records_agree_with_their_originals() {
    // These need longer varints, and the last is Kafka's limit for a string.
    for length in [9, 120, 32_767] {
        let temp = tempfile::tempdir().unwrap();
        let node = write_node(&temp.path().join("node"), &"x".repeat(length));
        let bundle = masked(&node);
        let other = write_node(&temp.path().join("other"), &"x".repeat(length));
        fs::remove_file(other.join("server.properties")).unwrap();
        fs::write(other.join("data/meta.properties"), "version=1\nnode.id=2\ncluster.id=c\n")
            .unwrap();

        let [packed, original] = [bundle, node].map(|path| assess_paths(&[path, other.clone()]));
        let is_about_logs = |code: &&str| !code.contains("config") && !code.contains("secret");
        let [packed, original] = [&packed, &original]
            .map(|it| Vec::from_iter(codes(it).into_iter().filter(is_about_logs)));
        assert_eq!(packed, original, "{length}");
    }
}

#[test]
fn password_that_cannot_fit_a_mask_is_another_record() {
    let temp = tempfile::tempdir().unwrap();
    let bundle = masked(&write_node(&temp.path().join("node"), "short"));
    let other = write_node(&temp.path().join("other"), &"x".repeat(65));
    fs::remove_file(other.join("server.properties")).unwrap();
    fs::write(other.join("data/meta.properties"), "version=1\nnode.id=2\ncluster.id=c\n").unwrap();
    let both = assess_paths(&[bundle, other]);
    assert!(codes(&both).contains(&"split-brain"), "{:?}", codes(&both));
}

#[test]
fn bundle_without_padding_agrees_with_a_new_one_and_with_the_node() {
    let temp = tempfile::tempdir().unwrap();
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let old = project().join("tests/data/running/unpadded-masks.tar.gz");
    let new = pack(&node, &temp.path().join("new.tgz"), false);
    let again = pack(&old, &temp.path().join("again.tgz"), false);
    assert!(memchr::memmem::find(&decompress(&old), &[0x7f; 100]).is_none());

    let history = kraftlens(["history", arg(&old)]).out;
    for other in [&new, &again, &node] {
        assert_eq!(run_json(&["diff", arg(&old), arg(other)])["differs"], false, "{other:?}");
        // Both are of one node, and of the same moment.
        assert_eq!(codes(&assess_paths(&[old.clone(), other.clone()])), ["duplicate-node-id"]);
    }
    assert_eq!(kraftlens(["history", arg(&new)]).out, history);
}

#[test]
fn only_a_bundle_with_padding_needs_the_new_format() {
    let temp = tempfile::tempdir().unwrap();
    let plain = temp.path().join("plain");
    write(&plain, &[producer_ids(7000)]);
    for (node, version) in [(plain, 1), (write_node(&temp.path().join("node"), "x"), 2)] {
        let tar = String::from_utf8_lossy(&decompress(&masked(&node))).into_owned();
        assert!(tar.contains(&format!("\"version\": {version},\n  \"kraftlensVersion\"")));
    }
}

#[test]
fn no_step_names_a_shifted_byte() {
    let temp = tempfile::tempdir().unwrap();
    let plain = temp.path().join("plain");
    write(plain.join(SEGMENT).parent().unwrap(), &cluster()[..2]);
    for (node, is_shifted) in [(plain, false), (write_node(&temp.path().join("node"), "x"), true)] {
        let mut bytes = fs::read(node.join(SEGMENT)).unwrap();
        bytes.extend([0; 3]);
        fs::write(node.join(SEGMENT), &bytes).unwrap();

        let out = kraftlens(["verify", arg(&masked(&node)), "-ojson"]).out;
        assert!(out.contains("zero-tail"), "{out}");
        assert_eq!(out.contains("audit the node's own files"), is_shifted, "{out}");
        assert_eq!(out.contains(" bytes, copy it again"), !is_shifted, "{out}");
        assert_eq!(out.contains(&format!("more than {} bytes", bytes.len())), !is_shifted);
    }
}

#[test]
fn damage_after_padding_is_reported_at_its_offset() {
    let temp = tempfile::tempdir().unwrap();
    let node = write_node(&temp.path().join("node"), "x");
    let mut bytes = fs::read(node.join(SEGMENT)).unwrap();
    *bytes.iter_mut().nth_back(100).unwrap() ^= 1;
    fs::write(node.join(SEGMENT), bytes).unwrap();

    let bundle = masked(&node);
    let [original, packed] = [&node, &bundle].map(|path| {
        let found = run_json(&["list", arg(path), "problems", "--where=code=crc-mismatch"]);
        found["rows"][0]["offset"].as_i64().unwrap()
    });
    assert_eq!(packed, original);
    let out = kraftlens(["verify", arg(&bundle), "-ojson"]).out;
    assert!(out.contains("Masking has shifted") && !out.contains(".log at byte"), "{out}");
}
