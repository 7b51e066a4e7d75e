//! Replicas that have all offsets, and would still give consumers the wrong messages.

use crate::assessed::{assess_path, codes, edits, find, finding, ids};
use crate::cli::{arg, codes as reported_codes, kraftlens, only_cluster};
use crate::recover::Drill;
use kraftlens::Severity;
use kraftlens::internal::log::writer::BatchWriter;
use kraftlens::internal::plan::{Action, Safety};
use kraftlens::{Epoch, Offset, Timestamp};
use std::fs;

const MISSING_INDEX: &str = "missing-transaction-index";
const DIFFER: &str = "replicas-differ";

fn has_deep_problem(drill: &Drill, code: &str) -> bool {
    reported_codes(&only_cluster(&["audit", "--deep", arg(drill.root())])).contains(&code)
}

/// Kafka 4.4.0 served the aborted message without this file, and did not rebuild it.
#[test]
fn deleted_transaction_index_is_found_or_named_as_not_checked() {
    let drill = Drill::long_segment();
    assert_eq!(kraftlens(["audit", "--deep", arg(drill.root())]).status, 0);

    fs::remove_file(drill.orders_file(4, "txnindex")).unwrap();
    let deep = kraftlens(["audit", "--deep", arg(drill.root())]);
    assert_eq!(deep.status, 1);
    assert!(deep.out.contains(MISSING_INDEX) && deep.out.contains(".index files"), "{}", deep.out);

    let shallow = kraftlens(["audit", arg(drill.root())]).out;
    assert!(shallow.contains("transaction indexes"), "{shallow}");
}

#[test]
fn index_that_kafka_rebuilds_is_no_problem() {
    for file in ["orders-0/00000000000000000000.index", ".kafka_cleanshutdown"] {
        let drill = Drill::long_segment();
        fs::remove_file(drill.orders_file(4, "txnindex")).unwrap();
        drill.remove(&format!("broker-4/data/{file}"));
        assert!(!has_deep_problem(&drill, MISSING_INDEX), "{file}");
    }
}

#[test]
fn no_rebuild_is_advised_that_would_truncate_a_segment() {
    let flip_bit: fn(&mut Vec<u8>) = |bytes| bytes[30_000] ^= 1;
    let insert_between_batches: fn(&mut Vec<u8>) = |bytes| bytes.insert(29_769, 0);
    for damage in [flip_bit, insert_between_batches] {
        let drill = Drill::long_segment();
        fs::remove_file(drill.orders_file(4, "txnindex")).unwrap();
        let mut bytes = fs::read(drill.orders_file(4, "log")).unwrap();
        damage(&mut bytes);
        fs::write(drill.orders_file(4, "log"), bytes).unwrap();

        let page = kraftlens(["audit", "--deep", "-v", arg(drill.root())]).out;
        assert!(page.contains(MISSING_INDEX) && !page.contains(".index files"), "{page}");
    }
}

#[test]
fn corrupt_batch_casts_no_doubt_on_the_offset_index() {
    let drill = Drill::long_segment();
    let mut bytes = fs::read(drill.orders_file(4, "log")).unwrap();
    bytes[30_000] ^= 1;
    fs::write(drill.orders_file(4, "log"), bytes).unwrap();

    let page = kraftlens(["audit", "--deep", arg(drill.root())]).out;
    assert!(page.contains("corrupt-replica") && !page.contains("index"), "{page}");
}

#[test]
fn unread_replica_is_checked_before_it_is_copied_to_a_crashed_broker() {
    let drill = Drill::long_segment();
    drill.remove("broker-6/data/orders-0");
    let has_check = || {
        let answer = assess_path(drill.root());
        assert!(!edits(&answer).is_empty());
        answer.plan.steps.iter().any(|step| step.action == Action::VerifyDeep)
    };
    assert!(!has_check());

    drill.remove("broker-5/data/.kafka_cleanshutdown");
    drill.remove("broker-6/data/.kafka_cleanshutdown");
    assert!(has_check());
}

#[test]
fn replica_that_contradicts_the_others_is_an_error() {
    let drill = Drill::long_segment();
    drill.alter_last_message(5);
    let answer = assess_path(drill.root());
    assert_eq!(codes(&answer), [DIFFER]);
    assert_eq!(find(&answer, DIFFER).unwrap().severity, Severity::Error);
    assert_ne!(answer.plan.safety, Safety::Safe);
    let found = finding!(answer, ReplicasDiffer);
    assert!(found.has_majority);
    assert_eq!(ids(&answer.cluster, &found.nodes), [5]);

    // Of two, either may be the wrong one.
    drill.remove("broker-6");
    let answer = assess_path(drill.root());
    let found = finding!(answer, ReplicasDiffer);
    assert!(!found.has_majority);
    assert_eq!(ids(&answer.cluster, &found.nodes), [4, 5]);
}

#[test]
fn longer_replica_is_compared_where_the_others_end() {
    for is_altered in [false, true] {
        let drill = Drill::long_segment();
        if is_altered {
            drill.alter_last_message(4);
        }

        let path = drill.orders_file(4, "log");
        let mut bytes = fs::read(&path).unwrap();
        let last = Drill::last_batch(&bytes).start;
        let epoch = i32::from_be_bytes(bytes[last + 12..last + 16].try_into().unwrap());
        let batch = BatchWriter::new(Offset(1024), Epoch(epoch), Timestamp(0));
        batch.record(None, Some(b"uncommitted")).write(&mut bytes);
        fs::write(path, bytes).unwrap();
        assert_eq!(find(&assess_path(drill.root()), DIFFER).is_some(), is_altered);
    }
}

/// Each broker's cleaner removes records and sets delete horizons at its own time.
#[test]
fn batch_that_the_cleaner_has_rewritten_is_not_compared() {
    let remove_record: fn(&mut [u8]) = |batch| batch[60] -= 1;
    let set_delete_horizon: fn(&mut [u8]) = |batch| batch[22] |= 0x40;
    for clean in [remove_record, set_delete_horizon] {
        let drill = Drill::long_segment();
        drill.rewrite_last_batch(4, clean);
        assert!(find(&assess_path(drill.root()), DIFFER).is_none());
    }
}

#[test]
fn bundle_is_the_same_for_other_messages() {
    let summaries = [false, true].map(|is_altered| {
        let drill = Drill::long_segment();
        if is_altered {
            drill.alter_last_message(4);
        }
        let answer = assess_path(&drill.path("broker-4"));
        let dirs = &answer.cluster.nodes[0].log_dirs[0].partitions;
        serde_json::to_string(dirs).unwrap()
    });
    assert_eq!(summaries[0], summaries[1]);
}
