//! The `diff` command: exit status, messages on stderr, and text output.

use crate::cli::{arg, kraftlens, run_json, write_raw_segment};
use crate::support::{has_facts, project, samples};
use kraftlens::internal::record::record;

fn sample() -> String {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    arg(&path).to_owned()
}

#[test]
fn exit_status_follows_diff_convention() {
    let dir = tempfile::tempdir().unwrap();
    let level = record("FeatureLevelRecord", 0)
        .set("Name", "metadata.version")
        .set("FeatureLevel", 25i16)
        .to_bytes()
        .unwrap();
    let intact = dir.path().join("whole");
    write_raw_segment(&intact, std::slice::from_ref(&level));
    // The bytes after the first record are damaged, so the readable part equals the intact log.
    let damaged = dir.path().join("damaged");
    write_raw_segment(&damaged, &[level.clone(), level]);
    let file = damaged.join("00000000000000000000.log");
    let mut bytes = std::fs::read(&file).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&file, bytes).unwrap();
    let path = sample();
    let intact = arg(&intact);
    let damaged = arg(&damaged);
    for (args, status, expected) in [
        (vec![intact, intact], 0, ""),
        (vec![intact, damaged], 2, "the comparison is incomplete"),
        (vec![&path, damaged], 2, "crc-mismatch"),
        (vec![&path, "--from", "100", "--to", "200"], 1, ""),
        (vec![&path, "--from", "102", "--to", "196", "--only", "token"], 0, ""),
        (vec![&path], 2, "--from"),
        (vec![&path, "--to", "100"], 2, "--from"),
        (vec![&path, &path, "--at", "100"], 2, "'--at'"),
        (vec![&path, &path, "--only", "topcs"], 2, " topics?"),
        // Partitions 3 and 4 are added to payments at 105 and 106.
        (vec![&path, "--from", "104", "--to", "106", "--only", "topics,configs,acls"], 1, ""),
        (vec![&path, "--from", "104", "--to", "106", "--only", "topic:pay*"], 1, ""),
        (vec![&path, "--from", "104", "--to", "106", "--ignore", "topic:pay*"], 0, ""),
        (
            vec![
                &path,
                "--from",
                "104",
                "--to",
                "106",
                "--only",
                "topic:orders,/image/delegationToken",
            ],
            0,
            "",
        ),
        (vec![&path, &path, "--ignore", "topic:absent"], 0, ""),
        (vec![&path, &path, "--only", "topic:paymnets"], 2, "topic:payments?"),
        (vec![&path, &path, "--only", "/image/topics/byName/paymnets"], 2, "nothing matches"),
        (vec![&path, &path, "--only", "partition:orders-6"], 2, "nothing matches"),
        (vec![&path, &path, "--only", "config:TOPIC"], 2, "config:TOPIC:*"),
        (vec![&path, &path, "--only", ""], 2, "empty"),
        (vec![&path, &path, "--ignore", "/image/topcs"], 2, "/image/topcs"),
        (vec![&path, "--from", "06:04:51", "--to", "06:04:51.000"], 0, ""),
        (vec![&path, "no/such/path"], 2, "no/such/path"),
    ] {
        let mut all = vec!["diff"];
        all.extend(&args);
        let ran = kraftlens(&all);
        assert_eq!(ran.status, status, "{args:?}: {}", ran.err);
        assert!(ran.err.contains(expected), "{args:?}: {}", ran.err);
        if status == 0 {
            assert_eq!((ran.out.as_str(), ran.err.as_str()), ("", ""), "{args:?}");
        }
    }
}

#[test]
fn verbose_text_marks_each_line() {
    let path = sample();
    let ran = kraftlens([
        "diff",
        &path,
        "--from",
        "100",
        "--to",
        "200",
        "--only",
        "topic:doomed,controller,/image/cluster/brokers/1",
        "-v",
    ]);
    let text = ran.out.replace(&*project().to_string_lossy(), "");
    insta::assert_snapshot!("diff", text);
    let all =
        kraftlens(["diff", &path, "--from", "100", "--only", "/image/cluster/brokers/1", "-vv"]);
    assert!(has_facts(&all.out, &["before", "offset 79", "epoch 1"]), "{}", all.out);
}

#[test]
fn changed_secrets_are_masked() {
    let every = samples().join("every-record");
    let dynamic = sample();
    for format in ["text", "json", "jsonl", "csv"] {
        let diff = |more: &[&str]| {
            let mut args = vec!["diff", &dynamic, arg(&every), "--exact", "--format", format];
            args.extend(more);
            kraftlens(&args).out
        };
        let masked = diff(&[]);
        let revealed = diff(&["--reveal"]);
        assert!(masked.contains("[redacted]"), "{format}");
        assert!(!revealed.contains("[redacted]"), "{format}");
    }
}

/// In the 4.4.0 sample `doomed` was created again, voter 3003 removed and all brokers shut down.
/// `--at 100` is before all of it.
#[test]
fn risks_have_levels_and_reasons() {
    let path = sample();
    let diff = |more: &[&str]| {
        let mut args = vec!["diff", &path, "--from", "100"];
        args.extend(more);
        kraftlens(&args)
    };
    let text = diff(&["-v"]).out;
    let level = |line: &str| {
        ["high  ", "medium  ", "low  ", "        + "].iter().position(|it| line.starts_with(it))
    };
    let mut levels: Vec<usize> = text.lines().filter_map(level).collect();
    levels.sort_unstable();
    levels.dedup();
    assert_eq!(levels, [0, 1, 2, 3], "{text}");
    let answer = run_json(&["diff", &path, "--from", "100"]);
    for (object, codes) in [
        ("topic:doomed", &["topic-recreated", "config-changed"][..]),
        ("voter:3003", &["quorum-too-small", "voter-removed"]),
        ("partition:orders-0", &["partition-offline", "isr-shrunk"]),
        ("broker:1", &["broker-fenced"]),
        ("acl:w9P2GP9zSYOlUlZ1Nyc9Ig", &["locked-out", "acl-closed"]),
    ] {
        let change = answer["changes"]
            .as_array()
            .unwrap()
            .iter()
            .find(|change| change["object"] == object)
            .expect(object);
        assert_eq!(
            change["risks"]
                .as_array()
                .unwrap()
                .iter()
                .map(|risk| &risk["code"])
                .collect::<Vec<_>>(),
            codes
        );
        assert!(text.contains(codes[0]), "{text}");
    }
    // With -v, text has a row for each change of the JSON.
    assert!(text.starts_with(&format!("Found {} changes.", answer["total"])), "{text}");
    let fenced = serde_json::json!({"level": "medium", "code": "broker-fenced", "count": 3});
    assert!(answer["risks"].as_array().unwrap().contains(&fenced), "{}", answer["risks"]);
    let lines = diff(&["--format", "jsonl"]).out;
    let level = |line| {
        serde_json::from_str::<serde_json::Value>(line).unwrap()["risks"][0]["level"].clone()
    };
    let mut levels: Vec<_> = lines.lines().map(level).collect();
    assert_eq!(answer["total"], levels.len());
    levels.sort_by_key(ToString::to_string);
    levels.dedup();
    assert_eq!(serde_json::json!(levels), serde_json::json!(["high", "low", "medium", null]));
}

#[test]
fn script_for_two_clusters_is_guarded() {
    let other = samples().join("kafka-4.3.1-dynamic/controller-3001");
    let path = sample();
    let other = arg(&other).to_owned();
    let ids = [&other, &path].map(|path| run_json(&["info", path])["clusters"][0]["id"].take());
    let ids = ids.each_ref().map(|id| id.as_str().unwrap());
    let ran = kraftlens(["diff", &other, &path, "--format", "commands"]);
    assert!(has_facts(&ran.err, &ids), "{}", ran.err);
    let guard = r#"if [ "${OTHER_CLUSTER:-}" != yes ]"#;
    let guard_index = ran.out.find(guard);
    let first = ran.out.find("kafka-topics.sh");
    assert!(guard_index.is_some() && guard_index < first, "{}", ran.out);
    let ran = kraftlens(["diff", &path, &path, "--from", "0", "--format", "commands"]);
    assert!(!ran.err.contains(ids[1]) && !ran.out.contains(guard));
    assert!(ran.out.contains("before the first data record"));
}

/// According to kafka-dump-log, in the 4.4.0 sample `doomed` is created again at 140, partitions
/// are added to `payments`, and `orders` stays.
#[test]
fn summary_groups_changes_by_object() {
    let path = sample();
    let ran = kraftlens(["diff", &path, "--from", "100", "--to", "158"]);
    assert_eq!(ran.status, 1, "{}", ran.err);
    insta::assert_snapshot!("by_object", ran.out);
}

/// The topic is created and loses its only replica within these seconds.
#[test]
fn offline_partition_of_new_topic_is_named() {
    let ran = kraftlens(["diff", &sample(), "--from", "06:04:51", "--to", "06:04:58"]);
    let line = ran.out.lines().find(|line| line.contains("__transaction_state-1")).expect(&ran.out);
    assert!(has_facts(line, &["high", "offline"]), "{line}");
}

/// After a recovery, a later state can have a lower offset.
#[test]
fn reverse_order_needs_time_to_agree() {
    let path = |name| format!("tests/data/cases/copies/node-reset-to-old-image/{name}");
    for (second, is_reversed) in [("friday", false), ("vm-image", true)] {
        let ran = kraftlens(["diff", &path("thursday"), &path(second)]);
        assert_eq!((ran.out + &ran.err).contains("Swap"), is_reversed, "{second}");
    }
}

#[test]
fn damaged_state_is_not_taken_for_the_older_one() {
    let copy = tempfile::tempdir().unwrap();
    let segment = copy.path().join("00000000000000000000.log");
    let intact = "sample-snapshots/transactions/00000000000000000000.log";
    let mut bytes = std::fs::read(intact).unwrap();
    // Damage here leaves a state with a lower offset and an earlier time.
    let position = bytes.len() * 8 / 10;
    bytes[position] ^= 1;
    std::fs::write(&segment, bytes).unwrap();

    let ran = kraftlens(["diff", intact, crate::cli::arg(&segment)]);
    assert_eq!(ran.status, 2, "{}", ran.err);
    assert!(!(ran.out + &ran.err).contains("Swap"));
}

#[test]
fn fail_on_sets_minimum_risk() {
    // Brokers were fenced, which is medium, and a config was removed, which is low.
    for (only, statuses) in [
        ("topics", [1, 1, 1]),
        ("brokers", [0, 1, 1]),
        // Kafka's default is another value.
        ("config:compression.type", [0, 0, 1]),
        ("producer-ids", [0, 0, 0]),
    ] {
        let status = |risk| {
            kraftlens(["diff", &sample(), "--from", "100", "--only", only, "--fail-on", risk, "-q"])
                .status
        };
        assert_eq!(["high", "medium", "low"].map(status), statuses, "{only}");
        assert_eq!(["any", "never"].map(status), [1, 0], "{only}");
    }
}

/// `doomed` is deleted at 104 and created again at 140. The log ends at 06:05:09.
#[test]
fn gate_does_not_pass_by_mistake() {
    let path = sample();
    let static_quorum = samples().join("kafka-3.9.2-static/controller-3001");
    let snapshot = format!("{path}/{:020}-0000000001.checkpoint", 158);
    let other = samples().join("demo/controller-3001");
    let paths = [
        ("LOG", &*path),
        ("STATIC", arg(&static_quorum)),
        ("SNAPSHOT", &snapshot),
        ("OTHER", arg(&other)),
    ];
    for (line, status) in [
        ("LOG --from 103 --to 104 --only replicas --fail-on high", 1),
        ("LOG --from 103 --to 104 --only partitions --fail-on high", 1),
        ("LOG --from 103 --to 157 --only partition:doomed-0 --fail-on high", 1),
        ("LOG --from 104 --to 107 --only replicas --fail-on topic-removed", 0),
        ("LOG --from 2027-01-01", 2),
        ("LOG --from 2026-11-30T06:05:10Z", 2),
        ("LOG --from 2026-11-30T06:05:09Z --only acls", 0),
        ("LOG --from 100 --to 2027-01-01 --only tokens", 2),
        ("LOG --from 100 --to 2027-01-01", 1),
        ("LOG --from 100 --to 2026-11-30T06:05:15Z --only tokens", 0),
        ("SNAPSHOT --from 500", 2),
        ("SNAPSHOT LOG --from 157 --to 157", 0),
        // In this order the deletion looks like a creation.
        ("LOG --from 104 --to 103 --fail-on high --ignore single-replica", 2),
        ("LOG --from 104 --to 103", 1),
        ("LOG --from 79 --only topic:orders --ignore topics", 2),
        ("LOG --from 79 --only topics --ignore partitions", 1),
        ("LOG --from 79 --only features.metadata.versoin", 2),
        ("LOG --from 79 --only features.metadata.version", 1),
        ("LOG --from 79 --only static-configs", 2),
        ("OTHER --from end --only static-configs", 0),
        ("STATIC --from 5 --only voters", 2),
        ("LOG --from 230 --only voters", 0),
        ("LOG STATIC --by-name --only isr", 2),
        ("LOG STATIC --by-name --only replicas", 1),
    ] {
        let args = line
            .split(' ')
            .map(|arg| paths.iter().find(|(name, _)| *name == arg).map_or(arg, |(_, path)| path));
        let ran = kraftlens(["diff", "-q"].into_iter().chain(args));
        assert_eq!(
            (ran.status, ran.err.is_empty() || status == 1),
            (status, status < 2),
            "{line}: {}",
            ran.err
        );
    }
    let answer = run_json(&["diff", &path, "--from", "2027-01-01"]);
    assert!(answer["differs"].is_null() && answer["gaps"][0]["from"].is_string(), "{answer}");
}

#[test]
fn truncated_snapshot_is_damage_not_deletion() {
    let temp = tempfile::tempdir().unwrap();
    let snapshot = |end: i64| format!("{}/{end:020}-0000000001.checkpoint", sample());
    let old = snapshot(80);
    let truncated = temp.path().join("tuesday.checkpoint");
    std::fs::write(&truncated, &std::fs::read(snapshot(158)).unwrap()[..3000]).unwrap();
    for (first, second, side) in
        [(&*old, arg(&truncated), "after"), (arg(&truncated), &*old, "before")]
    {
        let answer = run_json(&["diff", first, second]);
        assert_eq!(
            (&answer["damage"][0]["state"], &answer["damage"][0]["code"]),
            (&side.into(), &"no-footer".into())
        );
        assert!(
            answer["total"] == 0 && answer["differs"].is_null() && answer["withheld"] != 0,
            "{answer}"
        );
        assert_ne!(run_json(&["diff", first, second, "--include-damaged"])["total"], 0);
        for more in [
            &[][..],
            &["--include-damaged"],
            &["--fail-on", "never"],
            &["--only", "topic:orders", "-q"],
        ] {
            assert_eq!(kraftlens([&["diff", first, second], more].concat()).status, 2, "{more:?}");
        }
    }
    let lines = kraftlens(["tree", arg(&truncated), "-o", "lines"]);
    assert_eq!(lines.status, 1);
    assert!(lines.err.contains("[no-footer]"), "{}", lines.err);

    // An intact snapshot may have any file name; its time comes from its header.
    let renamed = temp.path().join("monday.checkpoint");
    std::fs::write(&renamed, std::fs::read(&old).unwrap()).unwrap();
    let answer = run_json(&["diff", &old, arg(&renamed)]);
    assert!(answer["differs"] == false && answer["after"]["time"].is_string(), "{answer}");
    assert_eq!(answer["after"]["time"], answer["before"]["time"]);
}

#[test]
fn lost_record_is_not_reported_as_change() {
    use crate::support::builder::{cluster, config, write};
    let temp = tempfile::tempdir().unwrap();
    let [intact, damaged] = ["intact", "damaged"].map(|name| temp.path().join(name));
    let set = |key, value| config(2, "t", key, Some(value));
    let records = [
        cluster(),
        vec![set("flush.ms", "1"), set("retention.ms", "424242"), set("segment.ms", "2")],
    ]
    .concat();
    write(&intact, &records);
    write(&damaged, &records);
    let segment = damaged.join("00000000000000000000.log");
    let mut bytes = std::fs::read(&segment).unwrap();
    let position = bytes.windows(6).position(|window| window == b"424242").unwrap();
    bytes[position] ^= 1;
    std::fs::write(&segment, bytes).unwrap();
    let answer = run_json(&["diff", arg(&intact), arg(&damaged)]);
    assert!(answer["total"] == 0 && answer["withheld"] == 1, "{answer}");
    // Changes before and after the lost record are still reported.
    let answer = run_json(&["diff", arg(&damaged), "--from", &(cluster().len() - 1).to_string()]);
    assert!(
        answer["total"] == 2
            && answer["withheld"] == 0
            && answer["damage"][0]["code"] == "crc-mismatch",
        "{answer}"
    );
}

#[test]
fn csv_matches_jsonl_rows() {
    let path = sample();
    for args in [
        &["whatif", &path, "2", "--at", "157"][..],
        &["growth", &path],
        &["diff", &path, "--from", "79", "--only", "configs"],
    ] {
        let [csv, jsonl] =
            ["csv", "jsonl"].map(|format| kraftlens([args, &["-o", format]].concat()).out);
        assert!(
            !jsonl.is_empty() && csv.lines().count() == jsonl.lines().count() + 1,
            "{csv}{jsonl}"
        );
    }
    let csv =
        kraftlens(["diff", &path, "--from", "2", "--to", "11", "--only", "configs", "-o", "csv"])
            .out;
    assert_eq!(
        csv.lines().nth(1),
        Some(
            "added,unrated,,config,config:BROKER:/min.insync.replicas,,,,BROKER,,\
             min.insync.replicas,value,,1"
        )
    );
    let csv = kraftlens(["records", &path, "--from", "104", "--to", "104", "-o", "csv"]).out;
    assert!(
        csv.lines().nth(1).unwrap().starts_with("104,1,") && csv.contains(",topic:doomed,"),
        "{csv}"
    );
}

#[test]
fn two_clusters_are_compared_by_name() {
    use crate::support::builder::{D1, D2, T, U, broker, config, feature, partition, topic, write};
    let build = |topic_id, directory, retention: &str| {
        let dir = tempfile::tempdir().unwrap();
        let records = [
            feature("metadata.version", 25),
            broker(1, 3, 25, "a", &[])
                .set("IncarnationId", directory)
                .set("LogDirs", vec![directory]),
            topic("orders", topic_id),
            partition(topic_id, 0, &[1]),
            config(2, "orders", "retention.ms", Some(retention)),
        ];
        write(dir.path(), &records);
        dir
    };
    let one = build(T, D1, "1000");
    let other = build(U, D2, "1000");
    let longer = build(U, D2, "2000");
    let diff = |a: &tempfile::TempDir, b: &tempfile::TempDir, more: &[&str]| {
        let mut args = vec!["diff", arg(a.path()), arg(b.path()), "--format", "json"];
        args.extend(more);
        let ran = kraftlens(&args);
        let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
        (ran.status, answer["byName"] == true, answer["total"].as_u64().unwrap())
    };
    assert_eq!(diff(&one, &other, &["--by-name", "--ignore", "static-configs"]), (0, true, 0));
    // Without the option this may be one cluster that was wiped and set up again.
    assert_eq!(diff(&one, &other, &["--ignore", "static-configs"]), (2, true, 0));
    assert_eq!(diff(&one, &longer, &[]), (1, true, 1));
    let (status, by_name, total) = diff(&one, &other, &["--exact"]);
    assert!(status == 1 && !by_name && total > 0);
    // Within one cluster, objects are not matched by name and every change counts.
    assert_eq!(diff(&other, &longer, &[]), (1, false, 1));
}

/// Broker 2 goes down at offset 6 with the only replica of a partition.
#[test]
fn last_healthy_state_is_found() {
    use crate::support::builder::{
        T, U, broker, config, feature, partition, partition_change, topic, write,
    };
    let dir = tempfile::tempdir().unwrap();
    let fence =
        record("BrokerRegistrationChangeRecord", 0).set("BrokerId", 2).set("BrokerEpoch", 10i64);
    let mut records = vec![
        feature("metadata.version", 25),
        broker(1, 3, 25, "a", &[]),
        // Broker 2 needs its own directory id: sharing one with broker 1 would be an error.
        broker(2, 3, 25, "a", &[]).set("LogDirs", vec![U]),
        topic("orders", T),
        partition(T, 0, &[2]).set("Directories", vec![U]),
        config(2, "orders", "retention.ms", Some("1000")),
        fence.set("Fenced", 1i8),
        partition_change(0).set("Leader", -1).set("Isr", Vec::<i32>::new()),
    ];
    records.extend((0..20).map(|n| config(2, "orders", "retention.ms", Some(&n.to_string()))));
    write(dir.path(), &records);
    let ran = kraftlens(["diff", arg(dir.path()), "--from", "last-healthy", "--format", "json"]);
    let answer: serde_json::Value =
        serde_json::from_str(&ran.out).unwrap_or_else(|e| panic!("{e}: {}", ran.err));
    assert_eq!(answer["before"]["offset"], 5);
    let ran =
        kraftlens(["history", arg(dir.path()), "--from", "last-healthy", "--format", "jsonl"]);
    let first: serde_json::Value = serde_json::from_str(ran.out.lines().next().unwrap()).unwrap();
    assert_eq!((&first["event"], &first["object"]), (&"broker-down".into(), &"broker:2".into()));
}

/// Brokers 1002 and 1003 are fenced at offsets 12 and 13, which is not an error.
#[test]
fn last_healthy_precedes_warnings_too() {
    let build = |case: &str| {
        let path = project().join(case);
        kraftlens(["diff", arg(&path), "--from", "last-healthy", "--format", "json"])
    };
    let ran = build("tests/data/cases/brokers/gone-but-registered");
    let answer: serde_json::Value =
        serde_json::from_str(&ran.out).unwrap_or_else(|e| panic!("{e}: {}", ran.err));
    assert_eq!(answer["before"]["offset"], 11);
}

/// The brokers of the demo report static configs from 11:05 on. At 13:08 one of them changes.
#[test]
fn first_report_of_static_configs_is_one_row() {
    let demo = samples().join("demo");
    let text = |from| kraftlens(["diff", arg(&demo), "--from", from, "--only", "static-configs"]);
    let since_morning = text("09:00");
    let since_noon = text("12:00");
    assert_eq!((since_morning.status, since_noon.status), (1, 1));
    assert_eq!(
        since_morning.out.lines().filter(|line| line.starts_with('+')).count(),
        1,
        "{}",
        since_morning.out
    );
    assert!(has_facts(&since_noon.out, &["num.io.threads", "8 -> 2"]), "{}", since_noon.out);
}

#[test]
fn notes_follow_the_order_of_the_paths() {
    let drills = [crate::recover::Drill::healthy(), crate::recover::Drill::new("config-lockout")];
    let [one, other] = drills.each_ref().map(|drill| drill.root().to_str().unwrap());
    for drill in &drills {
        let files = crate::support::walk(drill.root());
        let segment = files.iter().find(|file| {
            file.extension().is_some_and(|it| it == "log")
                && file.parent().unwrap().ends_with("__cluster_metadata-0")
        });
        let mut bytes = std::fs::read(segment.unwrap()).unwrap();
        // Inside the first record.
        bytes[70] ^= 1;
        std::fs::write(segment.unwrap(), bytes).unwrap();
    }
    for (first, second) in [(one, other), (other, one)] {
        // Each path has a damaged copy, so a note says which is read.
        let notes = kraftlens(["diff", first, second]).err;
        assert!(notes.find(first).unwrap() < notes.find(second).unwrap(), "{notes}");
    }
}
