//! `diff`: its exit status, its words on stderr, and its text.

use super::{arg, json_of, kraftlens, segment_of};
use crate::support::{has_facts, project, samples};
use kraftlens::record::record;

fn sample() -> String {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    arg(&path).to_owned()
}

#[test]
fn the_status_is_that_of_diff() {
    let folder = tempfile::tempdir().unwrap();
    let level =
        record("FeatureLevelRecord", 0).set("Name", "metadata.version").set("FeatureLevel", 25i16).to_bytes().unwrap();
    let whole = folder.path().join("whole");
    segment_of(&whole, std::slice::from_ref(&level));
    // The bytes behind its one good record are damaged, so that nothing differs in what can be read.
    let damaged = folder.path().join("damaged");
    segment_of(&damaged, &[level.clone(), level]);
    let file = damaged.join("00000000000000000000.log");
    let mut bytes = std::fs::read(&file).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(&file, bytes).unwrap();
    let (path, whole, damaged) = (sample(), arg(&whole), arg(&damaged));
    for (args, status, word) in [
        (vec![whole, whole], 0, ""),
        (vec![whole, damaged], 2, "unreadable"),
        (vec![&path, damaged], 1, "error"),
        (vec![&path, "--from", "100", "--to", "200"], 1, ""),
        (vec![&path, "--from", "100", "--to", "200", "--only", "token"], 0, ""),
        (vec![&path], 2, "--from"),
        (vec![&path, "--to", "100"], 2, "--from"),
        (vec![&path, &path, "--at", "100"], 2, "'--at'"),
        (vec![&path, &path, "--only", "topcs"], 2, " topics?"),
        (vec![&path, "no/such/path"], 2, "no/such/path"),
    ] {
        let mut all = vec!["diff"];
        all.extend(&args);
        let ran = kraftlens(&all);
        assert_eq!(ran.status, status, "{args:?}: {}", ran.err);
        assert!(ran.err.contains(word), "{args:?}: {}", ran.err);
        if status == 0 {
            assert_eq!((ran.out.as_str(), ran.err.as_str()), ("", ""), "{args:?}");
        }
    }
}

#[test]
fn text_is_marked_line_by_line() {
    let path = sample();
    let ran = kraftlens([
        "diff",
        &path,
        "--from",
        "100",
        "--to",
        "200",
        "--only",
        "topic,controller,/image/cluster/brokers/1",
        "-v",
    ]);
    let text = ran.out.replace(&*project().to_string_lossy(), "");
    insta::assert_snapshot!("diff", text);
    let total = json_of(&["diff", &path, "--from", "100"])["total"].as_u64().unwrap();
    let few = kraftlens(["diff", &path, "--from", "100", "--limit", "2", "-v"]).out;
    assert!(has_facts(&few, &[&(total - 2).to_string(), "more"]), "{few}");
    let all = kraftlens(["diff", &path, "--from", "100", "--only", "/image/cluster/brokers/1", "--all"]);
    assert!(has_facts(&all.out, &["before", "offset 79", "epoch 1"]), "{}", all.out);
}

#[test]
fn secrets_are_told_to_differ_and_not_shown() {
    let every = samples().join("every-record");
    let dynamic = sample();
    for format in ["text", "json", "jsonl"] {
        let diff = |more: &[&str]| {
            let mut args = vec!["diff", &dynamic, arg(&every), "--all", "--format", format];
            args.extend(more);
            kraftlens(&args).out
        };
        let (masked, revealed) = (diff(&[]), diff(&["--reveal"]));
        assert!(masked.contains("[redacted]"), "{format}");
        assert!(!revealed.contains("[redacted]"), "{format}");
    }
}

/// In the 4.4.0 sample `doomed` was created again, voter 3003 removed and all brokers shut down. `--at 100` is
/// before all of it.
#[test]
fn risks_come_by_danger_with_a_reason_each() {
    let path = sample();
    let diff = |more: &[&str]| {
        let mut args = vec!["diff", &path, "--from", "100", "--risk"];
        args.extend(more);
        kraftlens(&args)
    };
    let text = diff(&[]).out;
    let parts = ["high risk", "medium risk", "low risk", "no known risk"];
    let places: Vec<_> = parts.iter().map(|part| text.find(&format!("\n{part}\n"))).collect();
    assert!(places.iter().all(Option::is_some) && places.is_sorted(), "{places:?}");
    let objects: Vec<&str> = text.lines().collect();
    let objects: Vec<&[&str]> = objects.chunk_by(|_, line| line.starts_with("  ")).collect();
    for (object, codes) in [
        ("! topic doomed ", &["topic-recreated"][..]),
        ("- voter 3003 ", &["voter-removed"]),
        ("~ partition orders-0 ", &["partition-offline", "isr-shrunk"]),
        ("~ broker 1 ", &["broker-fenced"]),
        ("- ACL w9P2GP9zSYOlUlZ1Nyc9Ig ", &["acl-closed"]),
    ] {
        let lines = objects.iter().find(|lines| lines[0].starts_with(object)).expect(object);
        let risks = lines.iter().filter_map(|line| line.strip_prefix("  risk ")?.strip_suffix(')')?.rsplit('(').next());
        assert_eq!(risks.collect::<Vec<_>>(), codes, "{object}");
    }
    // The worst that fit, and how many are left out.
    let few = diff(&["--limit", "1"]).out;
    assert!(few.contains("topic-recreated") && !few.contains("voter-removed"), "{few}");
    assert!(has_facts(&few, &["39 more"]), "{few}");
    let summary = diff(&["--stat"]).out;
    let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    let rows: Vec<String> = summary.lines().map(words).collect();
    let row = "medium broker-fenced 3".to_owned();
    assert!(rows.contains(&row), "{summary}");
    let lines = diff(&["--format", "jsonl"]).out;
    let first: serde_json::Value = serde_json::from_str(lines.lines().next().unwrap()).unwrap();
    assert_eq!(first["risks"][0]["code"], "topic-recreated");
    assert_eq!(first["risks"][0]["danger"], "high");
}

#[test]
fn states_of_two_clusters_are_told_and_their_script_does_not_run() {
    let other = samples().join("kafka-4.3.1-dynamic/controller-3001");
    let (path, other) = (sample(), arg(&other).to_owned());
    let ids = [&other, &path].map(|path| json_of(&["info", path])["copies"][0]["clusterId"].take());
    let ids = ids.each_ref().map(|id| id.as_str().unwrap());
    let ran = kraftlens(["diff", &other, &path, "--format", "commands"]);
    assert!(has_facts(&ran.err, &ids), "{}", ran.err);
    let guard = r#"if [ "${OTHER_CLUSTER:-}" != yes ]"#;
    let (at, first) = (ran.out.find(guard), ran.out.find("\nkafka-"));
    assert!(at.is_some() && at < first, "{}", ran.out);
    let ran = kraftlens(["diff", &path, &path, "--from", "0", "--format", "commands"]);
    assert!(!ran.err.contains(ids[1]) && !ran.out.contains(guard));
    assert!(ran.out.contains("before the first data record"));
}

/// Facts of the 4.4.0 sample, as kafka-dump-log prints its records: `doomed` is created again at 140, partitions are added
/// to `payments`, `orders` stays.
#[test]
fn changes_are_told_by_object() {
    let path = sample();
    let ran = kraftlens(["diff", &path, "--from", "100", "--to", "158"]);
    assert_eq!(ran.status, 1, "{}", ran.err);
    insta::assert_snapshot!("by_object", ran.out);
}

#[test]
fn two_clusters_are_compared_by_name() {
    use crate::made::{D1, D2, T, U, broker, config, feature, partition, topic, write};
    let of = |topic_id, directory, retention: &str| {
        let folder = tempfile::tempdir().unwrap();
        let records = [
            feature("metadata.version", 25),
            broker(1, 3, 25, "a", &[]).set("IncarnationId", directory).set("LogDirs", vec![directory]),
            topic("orders", topic_id),
            partition(topic_id, 0, &[1]),
            config(2, "orders", "retention.ms", Some(retention)),
        ];
        write(folder.path(), &records);
        folder
    };
    let (one, other, longer) = (of(T, D1, "1000"), of(U, D2, "1000"), of(U, D2, "2000"));
    let diff = |a: &tempfile::TempDir, b: &tempfile::TempDir, more: &[&str]| {
        let mut args = vec!["diff", arg(a.path()), arg(b.path()), "--format", "json"];
        args.extend(more);
        let ran = kraftlens(&args);
        let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
        (ran.status, answer["byName"] == true, answer["total"].as_u64().unwrap())
    };
    assert_eq!(diff(&one, &other, &[]), (0, true, 0));
    assert_eq!(diff(&one, &longer, &[]), (1, true, 1));
    let (status, by_name, total) = diff(&one, &other, &["--all"]);
    assert!(status == 1 && !by_name && total > 0);
    // Of one cluster everything counts.
    assert_eq!(diff(&other, &longer, &[]), (1, false, 1));
}

/// Broker 2 goes down at offset 6 with the only replica of a partition.
#[test]
fn the_last_healthy_state_is_found() {
    use crate::made::{T, U, broker, change, config, feature, partition, topic, write};
    let folder = tempfile::tempdir().unwrap();
    let fence = record("BrokerRegistrationChangeRecord", 0).set("BrokerId", 2).set("BrokerEpoch", 10i64);
    let mut records = vec![
        feature("metadata.version", 25),
        broker(1, 3, 25, "a", &[]),
        // Its own directory: two brokers with one are an error.
        broker(2, 3, 25, "a", &[]).set("LogDirs", vec![U]),
        topic("orders", T),
        partition(T, 0, &[2]).set("Directories", vec![U]),
        config(2, "orders", "retention.ms", Some("1000")),
        fence.set("Fenced", 1i8),
        change(0).set("Leader", -1).set("Isr", Vec::<i32>::new()),
    ];
    records.extend((0..20).map(|n| config(2, "orders", "retention.ms", Some(&n.to_string()))));
    write(folder.path(), &records);
    let ran = kraftlens(["diff", arg(folder.path()), "--from", "last-healthy", "--format", "json"]);
    let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap_or_else(|e| panic!("{e}: {}", ran.err));
    assert_eq!(answer["before"]["offset"], 5);
    let ran = kraftlens(["history", arg(folder.path()), "--from", "last-healthy", "--format", "jsonl"]);
    let first: serde_json::Value = serde_json::from_str(ran.out.lines().next().unwrap()).unwrap();
    assert_eq!((&first["event"], &first["object"]), (&"broker-down".into(), &"broker:2".into()));
}

/// BR-27: brokers 1002 and 1003 are fenced at 12 and 13, which is no error.
#[test]
fn a_healthy_state_has_no_warning_either() {
    let of = |case: &str| {
        let path = project().join(case);
        kraftlens(["diff", arg(&path), "--from", "last-healthy", "--format", "json"])
    };
    let ran = of("tests/cases/BR-27-brokers-that-are-gone");
    let answer: serde_json::Value = serde_json::from_str(&ran.out).unwrap_or_else(|e| panic!("{e}: {}", ran.err));
    assert_eq!(answer["before"]["offset"], 11);
}
