//! An old snapshot beside a copy whose records begin later, but before its own oldest snapshot.
//! sample-snapshots/aged/README.md says what happened to this cluster.

use super::{ask, run, text};
use crate::cli::{arg, codes, items, kraftlens, only_cluster};
use crate::support::builder::{self, WRITE_TIME, batch_bytes, feature, producer_ids};
use crate::support::{copy_dir, project, sweep};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{segment_name, snapshot_name};
use kraftlens::internal::record::record;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

/// `kept` has the records from offset 679 on, and no snapshot before 1452.
const BEFORE_THE_GAP: &str = "00000000000000000663-0000000001.checkpoint";
const AMONG_THE_RECORDS: &str = "00000000000000000698-0000000001.checkpoint";

fn aged(folder: &str) -> PathBuf {
    project().join("sample-snapshots/aged").join(folder)
}

fn snapshot(name: &str) -> PathBuf {
    aged("whole/__cluster_metadata-0").join(name)
}

fn kept_with(name: &str) -> TempDir {
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&aged("kept"), &temp.path().join("kept"));
    fs::copy(snapshot(name), temp.path().join(name)).unwrap();
    temp
}

/// Some fields of each row in a list of an answer.
fn facts(path: &Path, question: &str, list: &str, keys: &[&str]) -> Vec<Value> {
    let answer = ask(path, question);
    let of_row = |row: &Value| keys.iter().map(|key| row[*key].clone()).collect();
    items(&answer[list]).iter().map(of_row).collect()
}

#[test]
fn only_the_offsets_that_no_file_has_are_a_gap() {
    let both = kept_with(BEFORE_THE_GAP);
    let keys = ["firstOffset", "lastOffset"];
    for question in ["history", "access --from 0"] {
        let gaps = facts(both.path(), question, "gaps", &keys);
        assert_eq!(gaps, [json!([null, 662]), json!([663, 678])], "{question}");
    }

    let receipt = &ask(both.path(), "verify")["receipts"][0];
    assert_eq!(items(&receipt["gaps"]).len(), 1);
    assert_eq!(receipt["gaps"][0]["lastOffset"], 678);
}

#[test]
fn the_history_after_the_gap_is_that_of_the_later_copy() {
    let both = kept_with(BEFORE_THE_GAP);
    let keys =
        ["offset", "event", "durationMs", "moved", "offline", "offlineMs", "before", "after"];
    for question in ["history", "history broker:6", "history --from 1000 --to 1100"] {
        let expected = facts(&aged("kept"), question, "events", &keys);
        assert!(expected.iter().any(|event| event[1] == "broker-down"), "{question}");
        assert_eq!(facts(both.path(), question, "events", &keys), expected, "{question}");
    }

    let [mut found, mut expected] = [both.path(), &aged("kept")].map(|path| {
        let intervals = ask(path, "history")["intervals"].take();
        items(&intervals).to_vec()
    });
    for intervals in [&mut found, &mut expected] {
        // The leader of one epoch leads through a gap.
        intervals
            .retain(|it| it["interval"] != "leader" && it["firstOffset"].as_i64() >= Some(679));
    }
    assert!(expected.iter().any(|it| it["interval"] == "offline"), "{expected:?}");
    assert_eq!(found, expected);

    let leaders = |path: &Path| facts(path, "list epoch-leaders", "rows", &["epoch", "leader"]);
    assert_eq!(leaders(both.path()), [json!([2, 4])]);
    assert_eq!(leaders(both.path()), leaders(&aged("kept")));
}

/// Most idle records are left out of a joined log, but not those at which a snapshot ends.
#[test]
fn the_records_may_come_from_a_newer_copy_than_their_snapshot() {
    let all = kept_with(BEFORE_THE_GAP);
    let idle = "00000000000000001323-0000000002.checkpoint";
    fs::copy(snapshot(idle), all.path().join(idle)).unwrap();

    let gaps = facts(all.path(), "history", "gaps", &["firstOffset", "lastOffset"]);
    assert_eq!(gaps, [json!([null, 662]), json!([663, 678])]);

    let question = "list topics --columns id,partitions --at 700";
    assert_eq!(ask(all.path(), question)["rows"], ask(&aged("kept"), question)["rows"]);
}

#[test]
fn a_state_after_the_gap_is_as_partly_known_as_in_the_later_copy() {
    let both = kept_with(BEFORE_THE_GAP);
    let question = "list partitions --columns topicId,partition,leader,isr --at 720";
    assert_eq!(ask(both.path(), question)["rows"], ask(&aged("kept"), question)["rows"]);
    assert_eq!(run(both.path(), "audit --at 720").status, 2);
}

#[test]
fn a_value_from_before_the_gap_is_not_taken_for_the_one_after_it() {
    let question = "history config:TOPIC:ledger --to 03:31:53";
    let keys = ["before", "after"];
    let across_gap = facts(kept_with(BEFORE_THE_GAP).path(), question, "events", &keys);
    assert_eq!(across_gap, facts(&aged("kept"), question, "events", &keys));
    assert_ne!(
        across_gap,
        facts(&aged("whole"), &format!("{question} --from 679"), "events", &keys)
    );
}

#[test]
fn a_topic_keeps_its_name_across_the_gap() {
    let both = kept_with(BEFORE_THE_GAP);
    let deletion = |path: &Path| {
        let mut events = facts(path, "history topic:invoices", "events", &["event", "offset"]);
        events.retain(|event| event[0] == "topic-deleted");
        events
    };
    assert_eq!(deletion(both.path()).len(), 1);
    assert_eq!(deletion(both.path()), deletion(&aged("whole")));

    // Its page shows it as it was before the gap.
    let page = run(both.path(), "cat topic:invoices");
    assert_eq!(page.status, 0, "{}", page.err);
    assert!(page.out.contains("(offset 662)"), "{}", page.out);
}

/// `invoices` is deleted between the offsets 700 and 800.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_moment_after_the_gap_has_the_names_that_the_history_has() {
    let both = kept_with(BEFORE_THE_GAP);
    let topics = |path: &Path| {
        let mut rows = facts(path, "list topics --at 700", "rows", &["id", "name"]);
        rows.sort_by_key(Value::to_string);
        rows
    };
    assert_eq!(topics(both.path()), topics(&aged("whole")));
    assert_ne!(topics(&aged("kept")), topics(&aged("whole")));

    // Its partitions may have changed in the gap, so it must not look empty.
    let invoices = facts(both.path(), "list topic:invoices --at 700", "rows", &["partitions"]);
    assert_eq!(invoices, [json!([null])]);
    assert!(text(both.path(), "cat topic:invoices --at 700").contains("still exists"));

    let period = "--from 700 --to 800";
    for selection in ["topic:invoices", "acls"] {
        let question = format!("diff {period} --only {selection}");
        let changes = |path: &Path| facts(path, &question, "changes", &["object", "action"]);
        assert!(!changes(both.path()).is_empty(), "{selection}");
        assert_eq!(changes(both.path())[0], changes(&aged("whole"))[0], "{selection}");
    }
    assert!(!text(both.path(), &format!("diff {period}")).contains("not in these files"));
    let gate = format!("diff {period} --only topic:archive --fail-on topic-removed");
    assert_eq!(run(both.path(), &gate).status, 0);
}

/// The cluster is idle from 03:34:02 on, and its controller writes a record twice a second.
#[test]
fn a_moment_in_an_idle_time_has_the_idle_records() {
    let audit = |paths: &[&str]| {
        only_cluster(&[&["audit"], paths, &["--at", "2027-01-01T03:36:20Z", "-v"]].concat())
    };
    let [whole, kept, after_roll] = ["whole", "kept", "after-roll"].map(aged);
    let expected = audit(&[arg(&whole)]);

    for other in [after_roll, snapshot(BEFORE_THE_GAP), snapshot(AMONG_THE_RECORDS)] {
        let found = audit(&[arg(&kept), arg(&other)]);
        assert_eq!(found["last"], expected["last"], "{other:?}");
        assert_eq!(codes(&found), codes(&expected), "{other:?}");
    }
}

#[test]
fn a_later_loose_snapshot_does_not_move_a_moment() {
    let later = aged("after-roll/__cluster_metadata-0/00000000000000001603-0000000002.checkpoint");
    let cluster = only_cluster(&["audit", arg(&aged("kept")), arg(&later), "--at", "1300"]);
    assert_eq!(cluster["last"]["offset"], 1300);
}

#[test]
fn a_table_of_past_elections_names_its_gaps() {
    let both = kept_with(BEFORE_THE_GAP);
    let gaps = |path: &Path, table: &str| {
        facts(path, &format!("list {table}"), "gaps", &["firstOffset", "lastOffset"])
    };
    assert_eq!(gaps(both.path(), "epoch-leaders"), [json!([663, 678])]);
    assert!(gaps(both.path(), "topics").is_empty());
    assert!(gaps(&aged("whole"), "epoch-leaders").is_empty());

    let gate = "list epoch-leaders --where epoch>2 --fail-on-match";
    assert_eq!(run(both.path(), gate).status, 2);
    assert_eq!(run(&aged("whole"), gate).status, 0);
}

#[test]
fn a_page_from_before_the_gap_does_not_claim_to_be_the_last_state() {
    // The config of `drafts` changed after the snapshot.
    let both = kept_with(BEFORE_THE_GAP);
    let page = text(both.path(), "cat topic:drafts");
    assert!(page.contains("last known state") && !page.contains("no log"), "{page}");
    let page = text(both.path(), "cat topic:drafts --at 662");
    assert!(!page.contains("no log"), "{page}");

    let page = text(&aged("whole"), "cat topic:drafts");
    assert!(page.contains("its last state"), "{page}");
    let page = text(&snapshot(BEFORE_THE_GAP), "cat topic:drafts");
    assert!(page.contains("no log"), "{page}");
}

/// The ACL that lets bob write is older than `kept`, which removes it soon after offset 720.
#[test]
fn an_acl_keeps_its_rule_across_the_gap() {
    let both = kept_with(BEFORE_THE_GAP);
    let status = |path: &Path, when: &str| {
        let settings = crate::cli::AUTHORIZER;
        run(path, &format!("access User:bob topic:ledger --operation write {settings} {when}"))
            .status
    };
    assert_eq!(status(&aged("whole"), "--at 700"), 0);
    assert_eq!(status(&aged("kept"), "--at 700"), 2);
    assert_eq!(status(both.path(), "--at 700"), 0);

    let acls = |path: &Path| facts(path, "list acls --at 700", "rows", &["id", "principal"]);
    assert_eq!(acls(both.path()), acls(&aged("whole")));

    assert_eq!(status(both.path(), "--from 690 --to 700"), 0);
    assert_eq!(status(both.path(), "--at 800"), 1);
}

#[test]
fn a_broker_that_restarted_in_a_gap_has_not_been_up_since_before_it() {
    let since = |path: &Path| {
        facts(path, "list brokers --columns id,since", "rows", &["id", "since"]).remove(0)
    };
    let temp = tempfile::tempdir().unwrap();
    let early = temp.path().join("early");
    copy_dir(&aged("whole"), &early);
    copy_dir(&aged("after-roll"), &temp.path().join("after-roll"));

    // It did not restart between offsets 1480 and 1500.
    assert!(since(&early)[1].is_string());
    assert_eq!(since(temp.path()), since(&early));

    // It registered again at offset 804, which is now in the gap.
    let first_removed = segment_name(Offset(679));
    for entry in fs::read_dir(early.join("__cluster_metadata-0")).unwrap() {
        let entry = entry.unwrap();
        if entry.file_name().to_str().unwrap() >= first_removed.as_str() {
            fs::remove_file(entry.path()).unwrap();
        }
    }
    assert!(since(&early)[1].is_string());
    assert_eq!(since(temp.path()), json!([4, null]));
}

#[test]
fn a_broker_that_registered_in_a_gap_may_have_stopped_again() {
    let temp = tempfile::tempdir().unwrap();
    let broker = || builder::broker(1, 0, 33, "a", &[]);
    let no_op = || record("NoOpRecord", 0);
    let restarted = || broker().set("BrokerEpoch", 20i64).set("Fenced", true);
    let write_snapshot = |dir: &Path, end: i64, broker| {
        let records = [feature("metadata.version", 29), broker];
        let time = Timestamp(WRITE_TIME.0 + end);
        let bytes = builder::snapshot(Epoch(1), time, time, &records).finish();
        fs::write(dir.join(snapshot_name(Offset(end), Epoch(1))), bytes).unwrap();
    };
    let state = || facts(temp.path(), "list brokers --at 30", "rows", &["state"]);

    let log = temp.path().join("later/__cluster_metadata-0");
    fs::create_dir_all(&log).unwrap();
    write_snapshot(temp.path(), 15, broker());
    write_snapshot(&log, 32, restarted());
    let write_segment = |first| {
        let time = Timestamp(WRITE_TIME.0 + 30);
        let mut bytes = batch_bytes(Offset(30), Epoch(1), time, &[first]);
        bytes.extend(batch_bytes(Offset(31), Epoch(1), time, &[no_op()]));
        fs::write(log.join(segment_name(Offset(30))), bytes).unwrap();
    };

    write_segment(no_op());
    assert_eq!(state(), [json!(["down"])]);

    write_segment(restarted());
    assert_eq!(state(), [json!(["starting"])]);
}

#[test]
fn a_leader_is_not_dated_back_across_a_gap() {
    // Controller 5 led epoch 1, and `after-roll` knows only that 4 leads epoch 2.
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&aged("after-roll"), &temp.path().join("after-roll"));
    fs::copy(snapshot(BEFORE_THE_GAP), temp.path().join(BEFORE_THE_GAP)).unwrap();

    let history = ask(temp.path(), "history");
    let leaders: Vec<_> =
        items(&history["intervals"]).iter().filter(|it| it["interval"] == "leader").collect();
    assert_eq!(leaders.len(), 1, "{leaders:?}");
    assert_eq!(leaders[0]["firstOffset"], 1500);
}

#[test]
fn every_command_that_asks_for_an_older_snapshot_takes_it() {
    let kept = aged("kept");
    let older = snapshot(AMONG_THE_RECORDS);
    let backup = tempfile::tempdir().unwrap();
    fs::copy(&older, backup.path().join(AMONG_THE_RECORDS)).unwrap();
    let cases = [
        "audit --at 720",
        "access User:bob topic:ledger --operation write --at 700",
        "whatif 5 --at 720",
        "preflight 4.4 --at 720",
        "shell --at 700 cat /image/topics/byName/invoices/id",
        "tree -o kafka --at 720",
        "list problems --at 720",
        "diff --from 720 --to 910 -o commands",
    ];
    for line in sweep::one_in(4, cases) {
        let mut args: Vec<&str> = line.split(' ').collect();
        args.insert(1, arg(&kept));
        assert_eq!(kraftlens(&args).status, 2, "{line}");

        let expected = run(&aged("whole"), line).status;
        for path in [older.as_path(), backup.path()] {
            let output = kraftlens([&args[..2], &[arg(path)], &args[2..]].concat());
            assert_eq!(output.status, expected, "{line}: {}", output.err);
            assert!(output.status < 2, "{line}: {}", output.err);
        }
    }
}

#[test]
fn a_bare_word_names_a_directory_of_snapshots_unless_it_has_a_meaning() {
    let temp = tempfile::tempdir().unwrap();
    for name in ["kept", "whole"] {
        copy_dir(&aged(name), &temp.path().join(name));
    }
    for name in ["old", "5"] {
        let dir = temp.path().join(name);
        fs::create_dir(&dir).unwrap();
        fs::copy(snapshot(AMONG_THE_RECORDS), dir.join(AMONG_THE_RECORDS)).unwrap();
    }
    let run_in_temp = |line: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kraftlens"));
        command.args(line.split(' ')).current_dir(temp.path()).output().unwrap()
    };

    let access = run_in_temp("access kept old User:bob topic:ledger --operation write --at 720");
    assert_eq!(access.status.code(), Some(0), "{access:?}");
    let whatif = run_in_temp("whatif kept old 5 --at 720");
    assert!(whatif.stdout.starts_with(b"Without node 5"), "{whatif:?}");

    for line in ["whatif kept whole 5", "access kept whole topic:ledger"] {
        let refused = run_in_temp(line);
        let message = String::from_utf8_lossy(&refused.stderr);
        assert_eq!(refused.status.code(), Some(2), "{line}");
        assert!(!message.contains("takes one PATH"), "{message}");
    }
}

#[test]
fn with_the_snapshot_option_every_operand_of_shell_is_part_of_its_command() {
    let older = snapshot(AMONG_THE_RECORDS);
    let whole = aged("whole");
    let expected = kraftlens(["shell", arg(&older), "diff", arg(&whole)]);
    assert!(expected.status < 2 && !expected.out.is_empty(), "{}", expected.err);

    let in_one_word = format!("--snapshot={}", arg(&older));
    for option in [vec!["--snapshot", arg(&older)], vec!["-s", arg(&older)], vec![&*in_one_word]] {
        let output = kraftlens([&["shell"], &option[..], &["diff", arg(&whole)]].concat());
        assert_eq!(output.out, expected.out, "{option:?}: {}", output.err);
    }
}

#[test]
fn a_diff_joins_only_the_snapshot_that_its_first_state_needs() {
    let is_joined = |first: &Path, second: &Path, from: &str| {
        let output = kraftlens(["diff", arg(first), arg(second), "--from", from, "-o", "json"]);
        let answer: Value = serde_json::from_str(&output.out).expect(&output.err);
        let is_joined = answer["before"]["path"] == answer["after"]["path"];
        assert_eq!(output.err.contains("is read as an older snapshot"), is_joined);
        is_joined
    };
    let older = snapshot(AMONG_THE_RECORDS);
    assert!(is_joined(&aged("kept"), &older, "720"));

    assert!(!is_joined(&aged("kept"), &older, "end"));
    assert!(!is_joined(&aged("whole"), &older, "720"));
    assert!(!is_joined(&older, &aged("whole"), "end"));

    // It is weeks older than `kept`, but of another cluster.
    let demo = project().join("sample-snapshots/demo/controller-3001/__cluster_metadata-0");
    let foreign = demo.join("00000000000000482185-0000000005.checkpoint");
    assert!(is_joined(&aged("kept"), &older, "2027-01-01T03:32:02Z"));
    assert!(!is_joined(&aged("kept"), &foreign, "2027-01-01T03:32:02Z"));
}

#[test]
fn a_snapshot_from_after_the_start_is_the_second_state_of_a_diff() {
    let later = snapshot("00000000000000000857-0000000002.checkpoint");
    let whole = aged("whole");
    let changes = |args: &[&str]| {
        let output =
            kraftlens([&["diff", arg(&whole), "--from", "720", "-o", "json"], args].concat());
        let answer: Value = serde_json::from_str(&output.out).unwrap();
        Vec::from_iter(items(&answer["changes"]).iter().map(|change| change["object"].clone()))
    };
    assert_eq!(changes(&[arg(&later)]), changes(&["--to", "856"]));
    assert_ne!(changes(&[arg(&later)]), changes(&[]));
}

/// Four hours with a change every 30 seconds. Kafka has deleted all snapshots but the last.
#[test]
fn a_snapshot_is_not_missing_beside_a_copy_that_kafka_has_cleaned() {
    let temp = tempfile::tempdir().unwrap();
    let metadata = temp.path().join("node/__cluster_metadata-0");
    fs::create_dir_all(&metadata).unwrap();
    let time = |offset: i64| Timestamp(WRITE_TIME.0 + offset * 30_000);
    let state = |offset: i64| [feature("metadata.version", 29), producer_ids(offset * 1000)];

    let mut segment = Vec::new();
    for offset in 10..490 {
        segment.extend(batch_bytes(Offset(offset), Epoch(1), time(offset), &state(offset)[1..]));
    }
    fs::write(metadata.join(segment_name(Offset(10))), segment).unwrap();
    for (dir, end) in [(temp.path(), 20), (&*metadata, 490)] {
        let writer = builder::snapshot(Epoch(1), time(end - 1), time(end - 1), &state(end - 1));
        fs::write(dir.join(snapshot_name(Offset(end), Epoch(1))), writer.finish()).unwrap();
    }

    let audit = only_cluster(&["audit", arg(temp.path()), "--at", "400"]);
    assert!(!codes(&audit).contains(&"missing-snapshot"), "{audit}");
}
