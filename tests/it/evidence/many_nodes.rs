//! Nodes share the batches that they have in common, and that changes nothing about any of them.
//!
//! The reference is each node read by itself from its directory.

use crate::cli::{arg, kraftlens};
use crate::support::large::nodes::{
    CHANGE_INTERVAL, SharedLog, batch, config_record, version_record, write_snapshot,
};
use crate::support::random_history::random::Random;
use crate::support::{sweep, walk};
use kraftlens::internal::base::ids::Offset;
use kraftlens::internal::evidence::{collect, overlap};
use kraftlens::internal::history::log_activity::LogActivity;
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions};
use std::fs;
use std::path::{Path, PathBuf};

const NODE_COUNT: usize = 4;
const BATCH_COUNT: usize = 9_000;
/// A batch that changes a config.
const CHANGE: usize = 6 * CHANGE_INTERVAL;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    None,
    /// In this byte of the batch at this offset.
    FlippedBit(usize, usize),
    /// Another value under a valid CRC.
    ForgedBatch,
    /// A later leader has written all batches from there on.
    Fork,
}

/// The CRC covers neither the offset, which ends in byte 7, nor the epoch, which ends in byte 15.
const FAULTS: [Fault; 7] = [
    Fault::None,
    Fault::FlippedBit(CHANGE, 70),
    Fault::FlippedBit(CHANGE + 300, 40),
    Fault::FlippedBit(CHANGE + 1, 7),
    Fault::FlippedBit(CHANGE + 300, 15),
    Fault::ForgedBatch,
    Fault::Fork,
];

/// Returns the metadata directories. Node `odd` has the fault.
fn write_cluster(root: &Path, log: &SharedLog, odd: usize, fault: Fault) -> Vec<PathBuf> {
    let mut faulty = log.clone();
    match fault {
        Fault::None => {}
        Fault::FlippedBit(offset, byte) => faulty.batches[offset][byte] ^= 2,
        Fault::ForgedBatch => faulty.batches[CHANGE] = batch(CHANGE, &config_record(1)),
        Fault::Fork => faulty.batches[CHANGE..].iter_mut().for_each(|batch| batch[15] += 1),
    }
    (0..NODE_COUNT).map(|id| if id == odd { &faulty } else { log }.write_node(root, id)).collect()
}

fn open_alone(dir: &Path) -> Log {
    Log::open(dir, &LogOptions::default()).unwrap()
}

#[track_caller]
fn assert_same_content(log: &Log, alone: &Log, case: &str) {
    assert_eq!(log.batch_count(), alone.batch_count(), "{case}");
    for (one, other) in log.batches().zip(alone.batches()) {
        assert_eq!(one.bytes(), other.bytes(), "{case}");
        assert_eq!(one.position(), other.position(), "{case}");
        assert_eq!(one.is_trusted(), other.is_trusted(), "{case}");
        assert_eq!(one.may_be_applied(), other.may_be_applied(), "{case}");
    }

    let [defects, expected] = [log, alone].map(|log| {
        let defects = log.defects().stored().iter();
        Vec::from_iter(defects.map(|it| (it.code, it.location.position, it.location.offset)))
    });
    assert_eq!(defects, expected, "{case}");
    let [activity, expected] = [log, alone].map(|log| format!("{:?}", LogActivity::from_log(log)));
    assert_eq!(activity, expected, "{case}");
}

/// Reads all nodes at `path`, and compares each one and each pair with those in `dirs`.
fn assert_same_as_alone(path: &Path, dirs: &[PathBuf], case: &str) {
    let evidence = collect(&[path.to_owned()], &[], &LogOptions::default());
    let mut nodes = Vec::from_iter(evidence.clusters.iter().flat_map(|it| &it.nodes));
    nodes.sort_by_key(|node| node.id());
    assert_eq!(nodes.len(), dirs.len(), "{case}");

    let alone = Vec::from_iter(dirs.iter().map(|dir| open_alone(dir)));
    for (node, expected) in nodes.iter().zip(&alone) {
        assert_same_content(&node.log, expected, case);
        let reopened = node.log.reopen(None, BaseSnapshot::Newest).unwrap();
        assert_same_content(&reopened, expected, case);
        for (other, other_alone) in nodes.iter().zip(&alone) {
            // Half of the pairs were compared before, in the other order.
            assert_eq!(node.overlap_with(other), overlap(expected, other_alone), "{case}");
        }
    }
}

#[test]
fn fault_on_any_node_stays_on_that_node() {
    let log = SharedLog::new(BATCH_COUNT);
    for fault in sweep::one_in(7, FAULTS) {
        // The first node is the one that is decoded.
        for odd in [0, 2] {
            let root = tempfile::tempdir().unwrap();
            let dirs = write_cluster(root.path(), &log, odd, fault);
            let case = format!("{fault:?} on node {odd}");
            assert_same_as_alone(root.path(), &dirs, &case);

            let shared = overlap(&open_alone(&dirs[odd]), &open_alone(&dirs[3]));
            // A later record sets the forged config again, so the states end up equal.
            let differs = shared.first_difference.map(|it| it.offset);
            let differs = differs.or(shared.first_harmless_difference);
            if matches!(fault, Fault::ForgedBatch | Fault::Fork) {
                assert_eq!(differs, Some(Offset(CHANGE as i64)), "{case}");
            }
        }
    }
}

#[test]
fn verify_reports_each_fault() {
    let log = SharedLog::new(BATCH_COUNT);
    let verify = |fault| {
        let root = tempfile::tempdir().unwrap();
        write_cluster(root.path(), &log, 2, fault);
        kraftlens(["verify", arg(root.path())]).out
    };

    let [healthy, flipped, forged, forked] =
        [Fault::None, Fault::FlippedBit(CHANGE, 70), Fault::ForgedBatch, Fault::Fork].map(verify);
    let offset = format!("offset {CHANGE}");
    assert!(!healthy.contains(&offset), "{healthy}");
    for report in [flipped, forged, forked] {
        assert!(report.contains(&offset), "{report}");
    }
}

/// Gives each node two older snapshots. Only idle batches lie between those of different nodes, so
/// they have the same records, except that `records` supplies those of snapshot `nth` of node 2.
fn write_cluster_with_equal_snapshots(root: &Path, nth: usize, records: &[Vec<u8>]) {
    let log = SharedLog::new(BATCH_COUNT);
    for (id, dir) in write_cluster(root, &log, 0, Fault::None).iter().enumerate() {
        let files = dir.read_dir().unwrap().map(|entry| entry.unwrap().path());
        for file in files.filter(|path| path.extension().unwrap() == "checkpoint") {
            fs::remove_file(file).unwrap();
        }
        for (index, change) in [4, 8, 12].map(|it| it * CHANGE_INTERVAL).into_iter().enumerate() {
            let sound = [version_record(), config_record(change)];
            let records = if (id, index) == (2, nth) { records } else { &sound };
            write_snapshot(dir, change + 10 * (id + 1), records);
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_snapshot_is_checked_although_the_others_are_equal() {
    let run = |command, nth, records: &[Vec<u8>]| {
        let root = tempfile::tempdir().unwrap();
        write_cluster_with_equal_snapshots(root.path(), nth, records);
        let output = kraftlens([command, arg(root.path()), "-o", "json"]);
        output.out + &output.err
    };
    let name_of = |nth: usize| format!("{:020}-", (nth + 1) * 4 * CHANGE_INTERVAL + 31);

    let sound = [version_record(), config_record(12 * CHANGE_INTERVAL)];
    assert!(!run("verify", 2, &sound).contains("snapshot-differs"));
    assert!(!run("history", 2, &sound).contains(&name_of(2)));

    let forged = [version_record(), config_record(1)];
    assert!(run("verify", 2, &forged).contains("snapshot-differs"));
    for nth in [1, 2] {
        let history = run("history", nth, &forged);
        assert!(history.contains(&name_of(nth)), "{history}");
    }

    let undecodable = [version_record(), config_record(1)[..8].to_vec()];
    let report = run("verify", 1, &undecodable);
    assert!(report.contains("in an older snapshot") && report.contains(&name_of(1)), "{report}");
}

/// A crash can leave zeros at the end of a segment. Few stay in the pool, and many move it out.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn archived_segment_keeps_the_zeros_at_its_end() {
    let log = SharedLog::new(BATCH_COUNT);
    for zero_count in [70_000, 5_000_000] {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path().join("nodes");
        let dirs = write_cluster(&root, &log, 0, Fault::None);
        let segments = walk(&dirs[1]).into_iter().filter(|it| it.extension().unwrap() == "log");
        let file = fs::File::options().append(true).open(segments.max().unwrap()).unwrap();
        file.set_len(file.metadata().unwrap().len() + zero_count).unwrap();

        for is_sparse in [false, true] {
            let tar = temp.path().join(format!("{is_sparse}.tar.zst"));
            let encoder = zstd::Encoder::new(fs::File::create(&tar).unwrap(), 1).unwrap();
            let mut builder = tar::Builder::new(encoder.auto_finish());
            builder.sparse(is_sparse);
            builder.append_dir_all(".", &root).unwrap();
            drop(builder);
            assert_same_as_alone(&tar, &dirs, &format!("{zero_count} zeros, sparse: {is_sparse}"));
        }
    }
}

#[test]
fn archives_give_each_node_its_own_bytes_in_any_order() {
    let log = SharedLog::new(BATCH_COUNT);
    let mut random = Random::new(7);
    for fault in sweep::one_in(7, FAULTS) {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path().join("nodes");
        let odd = random.below(NODE_COUNT);
        let dirs = write_cluster(&root, &log, odd, fault);
        let mut members = Vec::new();
        for file in walk(&root) {
            let name = file.strip_prefix(&root).unwrap().display().to_string();
            members.insert(random.below(members.len() + 1), (name, fs::read(file).unwrap()));
        }

        let tar = temp.path().join("nodes.tar.zst");
        let encoder = zstd::Encoder::new(fs::File::create(&tar).unwrap(), 1).unwrap();
        let mut builder = tar::Builder::new(encoder.auto_finish());
        for (name, _) in &members {
            builder.append_path_with_name(root.join(name), name).unwrap();
        }
        drop(builder);
        let zip = temp.path().join("nodes.zip");
        fs::write(&zip, crate::zip::zip(members, true)).unwrap();

        for archive in [tar, zip] {
            let case = format!("{fault:?} on node {odd} in {}", archive.display());
            assert_same_as_alone(&archive, &dirs, &case);
        }
    }
}

/// A mapping shows the new bytes, so the file would equal what is known of it.
#[test]
fn file_that_was_changed_in_place_is_decoded_again() {
    use std::os::unix::fs::FileExt as _;
    let log = SharedLog::new(20_000);
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join("00000000000000000000.log");
    fs::write(&path, log.batches.concat()).unwrap();
    let options = LogOptions::default();
    let before = Log::open(&path, &options).unwrap();
    assert!(before.batches().all(|batch| batch.is_trusted()));

    // The time of a change is only as fine as the kernel's tick.
    std::thread::sleep(std::time::Duration::from_millis(20));
    let position = log.batches[..CHANGE].concat().len() + 70;
    let file = fs::File::options().write(true).open(&path).unwrap();
    file.write_all_at(b"#", position as u64).unwrap();
    let after = Log::open(&path, &options).unwrap();
    assert_eq!(after.batches().position(|batch| !batch.is_trusted()), Some(CHANGE));
}
