//! The cleaner has merged offsets 0-11 of orders-0 into segment 0, which keeps offsets 8 and 11. An
//! old segment 4 lies beside it.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems};
use crate::support::{case, copy_dir, walk};
use std::fs;
use std::path::{Path, PathBuf};

const MERGED: &str = "orders-0/00000000000000000000.log";
const OLD_NAME: &str = "00000000000000000004.log";

fn copy_node(temp: &Path) -> PathBuf {
    let node = temp.join("data");
    copy_dir(&case("partitions/old-segment-beside-compacted/left-over"), &node);
    node
}

fn segments(node: &Path) -> Vec<Vec<u8>> {
    let paths = walk(&node.join("orders-0")).into_iter();
    paths.filter(|path| arg(path).ends_with(".log")).map(|path| fs::read(path).unwrap()).collect()
}

/// Leaves only the first batch in the merged segment, with this base offset.
fn keep_first_batch(node: &Path, offset: i64) {
    let mut bytes = fs::read(node.join(MERGED)).unwrap();
    bytes.truncate(12 + u32::from_be_bytes(bytes[8..12].try_into().unwrap()) as usize);
    bytes[..8].copy_from_slice(&offset.to_be_bytes());
    fs::write(node.join(MERGED), bytes).unwrap();
}

#[test]
fn old_segment_is_named_and_nothing_is_lost() {
    let temp = tempfile::tempdir().unwrap();
    let node = copy_node(temp.path());
    let bundle = temp.path().join("node.tar.gz");
    kraftlens(["bundle", arg(&node), "--out", arg(&bundle)]);

    for path in [&node, &bundle] {
        let answer = only_cluster(&["audit", arg(path)]);
        assert_eq!(codes(&answer), ["overlapping-segments"]);
        assert_eq!(problems(&answer)[0]["severity"], "warning");
        assert!(answer["plan"]["steps"].to_string().contains(OLD_NAME));
        assert!(items(&answer["plan"]["loss"]["messages"]).is_empty());
    }

    let compacted = case("partitions/old-segment-beside-compacted/compacted");
    assert_eq!(kraftlens(["audit", arg(&compacted)]).status, 0);
}

#[test]
fn recovery_keeps_every_segment() {
    let temp = tempfile::tempdir().unwrap();
    let node = copy_node(temp.path());
    let before = segments(&node);

    let plan = temp.path().join("recovery.plan");
    kraftlens(["recover", arg(&node), "--out", arg(&plan)]);
    let output = kraftlens(["apply", arg(&plan), "--node=1", "--yes", arg(&node)]);
    assert_eq!(output.status, 0, "{}", output.err);
    assert_eq!(segments(&node), before);
}

#[test]
fn overlap_that_compaction_does_not_explain_is_an_error_and_moves_no_file() {
    const CHECKPOINT: &str = "cleaner-offset-checkpoint";
    let changes: [fn(&Path); 3] = [
        |node| fs::remove_file(node.join(CHECKPOINT)).unwrap(),
        |node| fs::write(node.join(CHECKPOINT), "0\n1\norders 0 8\n").unwrap(),
        // One flipped bit in the offset of this batch would leave the same files.
        |node| keep_first_batch(node, 8),
    ];
    for change in changes {
        let temp = tempfile::tempdir().unwrap();
        let node = copy_node(temp.path());
        change(&node);

        let answer = only_cluster(&["audit", arg(&node)]);
        assert!(codes(&answer).contains(&"overlapping-segments"));
        assert!(problems(&answer).iter().all(|problem| problem["severity"] == "error"));
        assert!(!answer.to_string().contains(OLD_NAME));

        let plan = temp.path().join("recovery.plan");
        let output = kraftlens(["recover", arg(&node), "--out", arg(&plan)]);
        assert!(!plan.exists() && output.err.contains("orders-0"), "{}", output.err);
    }
}

#[test]
fn time_index_decides_about_a_single_batch() {
    for (indexed_offset, code) in [(8u32, "overlapping-segments"), (0, "corrupt-replica")] {
        let temp = tempfile::tempdir().unwrap();
        let node = copy_node(temp.path());
        keep_first_batch(&node, 8);
        let max_timestamp = &fs::read(node.join(MERGED)).unwrap()[35..43];
        let entry = [max_timestamp, &indexed_offset.to_be_bytes()].concat();
        fs::write(node.join(MERGED).with_extension("timeindex"), entry).unwrap();

        assert_eq!(codes(&only_cluster(&["audit", arg(&node)])), [code]);
    }
}
