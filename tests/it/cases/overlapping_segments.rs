//! The cleaner has merged offsets 0-11 of orders-0 into segment 0, which keeps offsets 8 and 11. An
//! old segment 4 lies beside it.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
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

// Checked with Kafka 4.4.0: it truncates segment 4, and deletes segment 12.
#[test]
fn damage_in_a_covered_segment_endangers_the_later_ones() {
    let damages: [fn(&mut Vec<u8>); 2] =
        [|bytes| bytes.truncate(bytes.len() - 20), |bytes| bytes[70] ^= 1];
    for damage in damages {
        let temp = tempfile::tempdir().unwrap();
        let node = copy_node(temp.path());
        let covered = node.join("orders-0").join(OLD_NAME);
        let mut bytes = fs::read(&covered).unwrap();
        damage(&mut bytes);
        fs::write(&covered, bytes).unwrap();
        fs::remove_file(node.join(".kafka_cleanshutdown")).unwrap();
        fs::remove_file(node.join("recovery-point-offset-checkpoint")).unwrap();

        let answer = only_cluster(&["audit", "--deep", arg(&node)]);
        assert_eq!(answer["start"]["verdict"], "do-not-start");
        let loss = &answer["start"]["loss"]["messages"][0];
        assert_eq!(loss["atRisk"][0]["lastOffset"], 13, "{loss}");
        assert!(items(&loss["gone"]).is_empty());
        assert_eq!(kraftlens(["recover", "--deep", arg(&node)]).status, 2);

        fs::remove_file(&covered).unwrap();
        assert_eq!(kraftlens(["audit", "--deep", arg(&node)]).status, 0);
    }
}

#[test]
fn recovery_names_the_overlap_that_it_leaves() {
    for (name, is_named) in [("left-over", true), ("compacted", false)] {
        let node = case("partitions/old-segment-beside-compacted").join(name);
        let answer = run_json(&["recover", arg(&node)]).to_string();
        assert_eq!(answer.contains("\"overlapping-segments\""), is_named, "{answer}");
    }
}

/// Offset 11 may be right, or a damaged 3.
#[test]
fn recovery_refuses_to_cut_a_batch_that_compaction_may_explain() {
    let temp = tempfile::tempdir().unwrap();
    let node = copy_node(temp.path());
    let mut bytes = fs::read(node.join(MERGED)).unwrap();
    bytes[..8].copy_from_slice(&2i64.to_be_bytes());
    fs::write(node.join(MERGED), bytes).unwrap();
    fs::write(node.join(MERGED).with_extension("timeindex"), []).unwrap();

    assert!(codes(&only_cluster(&["audit", arg(&node)])).contains(&"overlapping-segments"));
    assert_eq!(kraftlens(["recover", arg(&node)]).status, 2);
}
