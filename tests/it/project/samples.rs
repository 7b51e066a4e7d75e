//! The samples and goldens are complete and unmodified, and correspond to each other.

use crate::support::{files, is_data_partition, samples, trees, walk};
use std::path::{Path, PathBuf};

/// The samples with goldens. The demo and its two snapshots have a script instead, the broken
/// cluster has a drill, the aged one has a story, and the patched clusters have their answers.
fn written_by_kafka() -> impl Iterator<Item = PathBuf> {
    walk(&samples())
        .into_iter()
        .filter(|path| !path.starts_with(samples().join("demo")))
        .filter(|path| !path.ends_with("before.checkpoint") && !path.ends_with("after.checkpoint"))
        .filter(|path| !path.starts_with(samples().join("broken")))
        .filter(|path| !path.starts_with(samples().join("aged")))
        .filter(|path| !path.starts_with(samples().join("decommissioned-by-fork")))
        .filter(|path| !path.starts_with(samples().join("static-configs-by-draft")))
}

fn is_metadata(path: &Path) -> bool {
    let name = path.file_name().unwrap().to_str().unwrap();
    let dir = path.parent().unwrap();
    let second_bootstrap =
        name == "bootstrap.checkpoint" && dir.join(".kafka_cleanshutdown").exists();
    (name.ends_with(".log") || name.ends_with(".checkpoint"))
        && !is_data_partition(dir)
        && !second_bootstrap
}

#[test]
fn metadata_files_and_goldens_correspond() {
    let metadata: Vec<_> = written_by_kafka().filter(|path| is_metadata(path)).collect();
    assert_eq!(metadata.len(), 58);
    for kind in ["records.jsonl", "dump.txt"] {
        let mut read: Vec<_> = files(kind).into_iter().map(|file| file.sample).collect();
        read.sort();
        assert_eq!(read, metadata, "{kind}");
    }
    assert_eq!(files("shell.jsonl").len(), 2);
    assert_eq!(trees().len(), 25);
    for tree in trees() {
        assert!(tree.sample.is_dir(), "{}", tree.name());
    }
}

#[test]
fn dumps_use_relative_file_names() {
    for dump in files("dump.txt") {
        let name = dump.sample.file_name().unwrap().to_str().unwrap().to_owned();
        assert_eq!(dump.text().lines().next(), Some(format!("Dumping ./{name}").as_str()));
    }
}

/// Whether this is the meta.properties that gives a made-up sample its cluster id.
fn is_hand_written(path: &Path) -> bool {
    let name = path.strip_prefix(samples()).unwrap().to_str().unwrap();
    name.starts_with("server-properties/")
        || (path.ends_with("meta.properties") && !name.starts_with("kafka-"))
}

/// A checkout that translates line ends or drops a file makes every other comparison meaningless.
#[test]
fn sample_sizes_are_unchanged() {
    let bytes: u64 = written_by_kafka()
        .filter(|path| !path.ends_with("README.md") && !path.ends_with("change.sh"))
        .filter(|path| !is_hand_written(path))
        .map(|path| path.metadata().unwrap().len())
        .sum();
    assert_eq!(bytes, 2_245_938);
}
