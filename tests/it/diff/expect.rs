//! `diff --expect`: a change is held to its plan.

use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::builder::*;
use crate::support::random_history::History;
use crate::support::{samples, sweep};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const RETENTION: &str = "config:TOPIC:t/retention.ms";

/// The small cluster, before and after some changes.
struct Change {
    temp: TempDir,
    before: PathBuf,
    after: PathBuf,
}

impl Change {
    fn new(changes: &[RecordBuilder]) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let before = temp.path().join("before");
        let after = temp.path().join("after");
        write(&before, &cluster());
        write(&after, &[&cluster(), changes].concat());
        Self { temp, before, after }
    }

    fn diff(&self, options: &[&str]) -> RunOutput {
        kraftlens([&["diff", arg(&self.before), arg(&self.after)], options].concat())
    }

    fn plan(&self) -> String {
        self.diff(&["-o", "jsonl"]).out
    }

    fn expect(&self, plan: impl AsRef<[u8]>, options: &[&str]) -> RunOutput {
        let file = self.temp.path().join("plan");
        std::fs::write(&file, plan).unwrap();
        let mut output = self.diff(&[&["--expect", arg(&file)], options].concat());
        output.err = output.err.replace(arg(&file), "PLAN");
        output
    }

    /// The status, and then each deviation with its object.
    fn judge(&self, plan: impl ToString, options: &[&str]) -> String {
        summarize(&self.expect(plan.to_string(), &[options, &["-o", "json"]].concat()))
    }
}

fn summarize(output: &RunOutput) -> String {
    let document: Value = serde_json::from_str(&output.out).expect(&output.err);
    assert_eq!(
        document["matches"],
        [json!(true), json!(false), json!(null)][output.status as usize]
    );
    let mut text = output.status.to_string();
    for row in document["deviations"].as_array().unwrap() {
        let [deviation, object] = ["deviation", "object"].map(|key| row[key].as_str().unwrap());
        text += &format!(", {deviation} {object}");
    }
    text
}

fn retention(value: Option<&str>) -> RecordBuilder {
    config(2, "t", "retention.ms", value)
}

fn remove_topic(id: Uuid) -> RecordBuilder {
    record("RemoveTopicRecord", 0).set("TopicId", id)
}

fn moved(number: i32, replicas: &[i32]) -> RecordBuilder {
    partition_change(number)
        .set("Replicas", replicas.to_vec())
        .set("Isr", replicas.to_vec())
        .set("Leader", replicas[0])
        .set("Directories", vec![D1; replicas.len()])
}

/// Changes of every kind of setting. Kafka would generate `id`.
fn ticket(id: u8) -> Vec<RecordBuilder> {
    let new = Uuid([id; 16]);
    vec![
        topic("new", new),
        partition(new, 0, &[1, 2]),
        config(2, "new", "cleanup.policy", Some("compact,delete")),
        retention(Some("3600000")),
        config(2, "t", "min.insync.replicas", None),
        moved(1, &[3, 2, 1]),
        quota(&[("user", Some("CN=a,O=b")), ("client-id", None)], "request_percentage", Some(1.5)),
        acl(Uuid([id + 1; 16]), ("new", 3), ("User:eve", "*"), 3, 3),
        remove_acl(DENY),
        remove_scram("alice", 1),
        feature("metadata.version", 30),
        feature("group.version", 0),
        broker(2, 2, 33, "x", &[]),
    ]
}

#[test]
fn a_rehearsal_with_other_ids_is_the_plan() {
    let rehearsal = Change::new(&ticket(0x50));
    let real = Change::new(&ticket(0x60));
    assert_eq!(real.judge(rehearsal.plan(), &[]), "0");
    assert_eq!(real.judge(rehearsal.diff(&["-o", "json"]).out, &[]), "0");
    assert_eq!(real.judge(rehearsal.diff(&["-o", "jsonl", "--exact"]).out, &[]), "0");
}

#[test]
fn each_change_that_is_left_out_is_noticed() {
    let all = ticket(0x50);
    let whole = Change::new(&all);
    // The first two make the topic.
    for index in sweep::one_in(3, 2..all.len()) {
        let mut records = all.clone();
        records.remove(index);
        let partial = Change::new(&records);
        let missing = partial.judge(whole.plan(), &[]);
        assert!(missing.starts_with("1, missing") && !missing.contains("extra"), "{missing}");
        let extra = whole.judge(partial.plan(), &[]);
        assert!(extra.starts_with("1, extra") && !extra.contains("missing"), "{extra}");
    }
}

#[test]
fn random_histories_match_their_own_diff_and_no_shorter_one() {
    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("plan");
    let mut passed = 0;
    for seed in 0..sweep::quick_or_full(6, 200) {
        let path = temp.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        let [from, to] =
            [2, 3].map(|it| (history.ends[history.ends.len() * it / 4] - 1).to_string());
        let diff = |options: &[&str]| {
            kraftlens([&["diff", arg(&path), "--from", &from, "--to", &to], options].concat())
        };
        let judge = |lines: &[&str]| {
            std::fs::write(&file, lines.join("\n")).unwrap();
            diff(&["--expect", arg(&file), "-o", "json", "--reveal"])
        };

        let plan = diff(&["--only", "settings", "-o", "jsonl", "--reveal"]).out;
        let lines: Vec<&str> = plan.lines().collect();
        let whole = judge(&lines);
        // These histories also have codes that Kafka does not know, and moves that never end.
        if whole.out.is_empty() {
            assert!(whole.err.contains("unknown"), "seed {seed}: {}", whole.err);
            continue;
        }
        let summary = summarize(&whole);
        let mut deviations = summary.split(", ").skip(1);
        assert!(deviations.all(|it| it.starts_with("running")), "seed {seed}: {}", whole.out);
        passed += 1;

        if let Some(shorter) = lines.get(1..) {
            assert_eq!(judge(shorter).status, 1, "seed {seed}: {}", lines[0]);
        }
    }
    assert!(passed >= 3, "{passed}");
}

#[test]
fn short_lines_are_enough() {
    let plan = r#"
        # OPS-1234
        {"object": "topic:new", "partitions": 1, "replicationFactor": 2}
        {"object": "config:topic:new/cleanup.policy", "after": "delete, compact"}
        {"object": "config:TOPIC:t/retention.ms", "after": 3600000}
        {"object": "config:TOPIC:t/min.insync.replicas", "after": null}
        {"object": "partition:t-1", "after": [3, 2, 1]}
        {"object": "quota:user=CN=a,O=b,client-id=<default>/request_percentage", "after": "1.5"}
        {"object": "acl", "principal": "User:eve", "operation": "Read",
         "resourceType": "topic", "resourceName": "new"}
        {"object": "acl:QUFBQUFBQUFBQUFBQUFBQQ", "action": "removed"}
        {"object": "scram:alice/SCRAM-SHA-256", "action": "removed"}
        {"object": "feature:metadata.version", "after": "4.3-IV0"}
        {"object": "feature:group.version", "action": "removed"}
        {"object": "broker:2", "field": "rack", "after": "x"}
    "#;
    let change = Change::new(&ticket(0x50));
    // The broker's listener has changed too.
    assert_eq!(change.judge(plan, &[]), "1, extra broker:2");
    assert_eq!(change.judge(plan, &["--ignore", "endpoints"]), "0");
}

#[test]
fn values_must_be_the_planned_ones() {
    let change = Change::new(&[retention(Some("3600000"))]);
    let different = format!("1, different {RETENTION}");
    for (line, expected) in [
        (json!({"after": "3600000", "before": 86_400_000}), "0"),
        (json!({"fields": [{"name": "value", "after": 3_600_000}]}), "0"),
        (json!({"value": 3_600_000}), "0"),
        (json!({"action": "changed"}), "0"),
        (json!({"after": 360_000}), &different),
        (json!({"after": 3_600_000, "before": 1}), &different),
        (json!({"after": null}), &different),
        (json!({"action": "added", "after": 3_600_000}), &different),
    ] {
        let mut line = line;
        line["object"] = RETENTION.into();
        assert_eq!(change.judge(&line, &[]), expected, "{line}");
    }

    // The value is right, but it was not changed between these states.
    let line = json!({"object": RETENTION, "after": 86_400_000});
    assert_eq!(Change::new(&[]).judge(line, &[]), format!("1, missing {RETENTION}"));
}

#[test]
fn an_empty_plan_allows_only_what_is_no_setting() {
    let election = partition_change(0).set("Leader", 2);
    for plan in ["", "\n# nothing today\n", "[]", r#"{"version": 1, "partitions": []}"#] {
        assert_eq!(Change::new(std::slice::from_ref(&election)).judge(plan, &[]), "0");
        let expected = format!("1, extra {RETENTION}");
        assert_eq!(Change::new(&[retention(None)]).judge(plan, &[]), expected);
    }
    let change = Change::new(&[election]);
    assert_eq!(change.judge("", &["--only", "leader"]), "1, extra partition:t-0");
    assert_eq!(change.judge(change.plan(), &["--only", "leader"]), "0");
    assert_eq!(Change::new(&[]).judge(change.plan(), &[]), "0");
}

#[test]
fn a_selection_narrows_the_plan_too() {
    let plan = Change::new(&ticket(0x50)).plan();
    let change = Change::new(&ticket(0x50)[..3]);
    assert_eq!(change.judge(&plan, &["topic:new", "--ignore", "acls"]), "0");
    assert_eq!(change.judge(&plan, &["topic:new"]), "1, missing acl");
}

#[test]
fn a_topic_is_approved_only_as_planned() {
    let three = json!({"object": "topic:t", "after": {"partitions": 3}});
    let added = partition(T, 2, &[3, 1, 2]);
    assert_eq!(Change::new(std::slice::from_ref(&added)).judge(&three, &[]), "0");
    let too_many = Change::new(&[added, partition(T, 3, &[1, 2, 3])]);
    assert_eq!(too_many.judge(&three, &[]), "1, different topic:t");
    assert_eq!(too_many.judge(&three, &["--only", "partitions"]), "1, different topic:t");

    let mut records = vec![remove_topic(T), topic("t", U)];
    records.extend((0..3).map(|number| partition(U, number, &[1, 2, 3])));
    let recreated = Change::new(&records);
    assert_eq!(recreated.judge(&three, &[]), "1, different topic:t");
    assert_eq!(recreated.judge(recreated.plan(), &[]), "0");

    let deletion = json!({"object": "topic:t", "action": "removed"});
    assert_eq!(Change::new(&[remove_topic(T)]).judge(&deletion, &[]), "0");
    assert_eq!(recreated.judge(&deletion, &[]), "1, different topic:t");

    let creation = json!({"object": "topic:new", "action": "added"});
    let expected = "1, extra config:TOPIC:new/cleanup.policy";
    assert_eq!(Change::new(&ticket(0x50)[..3]).judge(creation, &[]), expected);

    let two = json!({"object": "topic:t", "after": {"replicationFactor": 2}});
    assert_eq!(Change::new(&[moved(0, &[1, 2]), moved(1, &[2, 3])]).judge(&two, &[]), "0");
    assert_eq!(Change::new(&[moved(0, &[1, 2])]).judge(&two, &[]), "1, different topic:t");
}

#[test]
fn a_running_move_is_undecided_unless_it_is_the_wrong_one() {
    let start = partition_change(0).set("RemovingReplicas", vec![3]);
    let throttle = config(4, "1", "leader.replication.throttled.rate", Some("1000"));
    let running = Change::new(&[start, throttle]);
    let plan = |replicas: &[i32], dir: &str| {
        json!({"version": 1, "partitions": [
            {"topic": "t", "partition": 0, "replicas": replicas, "log_dirs": ["any", dir]}]})
    };
    assert_eq!(running.judge(plan(&[1, 2], "any"), &[]), "2, running partition:t-0");
    let wrong = running.judge(plan(&[1, 3], "any"), &["--ignore", "configs"]);
    assert_eq!(wrong, "1, different partition:t-0");

    let done = Change::new(&[moved(0, &[1, 2])]);
    assert_eq!(done.judge(plan(&[1, 2], "any"), &[]), "0");
    assert_eq!(done.judge(plan(&[2, 1], "any"), &[]), "1, different partition:t-0");
    assert_eq!(done.judge(plan(&[1, 2], "/data"), &[]), "2, unknown partition:t-0");
}

#[test]
fn a_secret_is_unknown_and_cannot_be_guessed() {
    let object = "config:BROKER:1/ssl.keystore.password";
    let change = Change::new(&[config(4, "1", "ssl.keystore.password", Some("swordfish"))]);
    let unknown = format!("2, unknown {object}");
    assert_eq!(change.judge(change.plan(), &[]), unknown);
    assert_eq!(change.judge(change.plan(), &["--reveal"]), unknown);
    assert_eq!(change.judge(json!({"object": object, "action": "changed"}), &[]), "0");

    let guess =
        |after: &str, before: &str| json!({"object": object, "after": after, "before": before});
    for change in [&change, &Change::new(&[])] {
        for format in ["text", "json", "csv", "markdown"] {
            let [right, wrong] = [guess("swordfish", "hunter2"), guess("hunter2", "tuna")]
                .map(|plan| change.expect(plan.to_string(), &["-o", format]));
            assert!(!right.out.contains("swordfish") && !right.out.contains("hunter2"));
            assert_eq!((right.status, right.out, right.err), (wrong.status, wrong.out, wrong.err));
        }
    }
    assert_eq!(change.judge(guess("swordfish", "hunter2"), &["--reveal"]), "0");
    let different = format!("1, different {object}");
    assert_eq!(change.judge(guess("tuna", "hunter2"), &["--reveal"]), different);
}

#[test]
fn what_the_files_do_not_show_is_unknown() {
    let line = json!({"object": "static-config:2/num.io.threads", "after": 4});
    let expected = "2, unknown static-config:2/num.io.threads";
    assert_eq!(Change::new(&[]).judge(line, &[]), expected);

    let temp = tempfile::tempdir().unwrap();
    let file = temp.path().join("plan");
    std::fs::write(&file, r#"{"object": "topic:lost", "action": "added"}"#).unwrap();
    let broken = samples().join("broken");
    let output =
        kraftlens(["diff", arg(&broken), "--from", "147", "--expect", arg(&file), "-ojson"]);
    let summary = summarize(&output);
    assert!(summary.starts_with("2, ") && summary.ends_with(", unknown topic:lost"), "{summary}");
}

#[test]
fn a_plan_may_be_saved_in_any_usual_way() {
    let change = Change::new(&ticket(0x50));
    let plan = change.plan();
    let lines: Vec<Value> = plan.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let utf16 = format!("\u{feff}{plan}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let variants: [Vec<u8>; 8] = [
        format!("// OPS-1234\n```json\n{plan}```\n").into(),
        format!("\u{feff}{}", plan.replace('\n', "\r\n")).into(),
        format!("# a comment\r{}", plan.replace('\n', "\r")).into(),
        format!("\n\n{}", plan.replace('\n', ", \n\n")).into(),
        format!("{plan}{plan}").into(),
        [b"# gepr\xfcft\n", plan.as_bytes()].concat(),
        serde_json::to_vec_pretty(&lines).unwrap(),
        utf16,
    ];
    let expected = change.expect(&plan, &[]).out;
    for (index, variant) in variants.iter().enumerate() {
        let output = change.expect(variant, &[]);
        assert_eq!((output.status, &output.out), (0, &expected), "{index}: {}", output.err);
    }
}

#[test]
fn mistakes_are_named_with_their_place() {
    let change = Change::new(&ticket(0x50));
    let mut text = String::new();
    for plan in [
        r#"{"object": "config:TOPIC:t/retention.ms", "afer": 1}"#,
        r#"{"object": "confg:TOPIC:t/retention.ms", "after": 1}"#,
        r#"{"object": "config:TOPIC:t/retention.mss", "after": 1}"#,
        r#"{"object": "config:TOPIC:neww/retention.ms", "after": 1}"#,
        r#"{"object": "config:TOPIC:t/retention.ms", "after": "7d"}"#,
        r#"{"object": "topic:t", "partitons": 1}"#,
        r#"{"object": "config:retention.ms", "after": 1}"#,
        r#"{"object": "feature:group.verison", "after": 1}"#,
        r#"{"object": "topic:t"}"#,
        r#"{"object": "topic:t", "after": 3}"#,
        r#"{"object": "topic:t", "action": "remvoed"}"#,
        r#"{"object": "partition:t-0", "field": "replica", "after": [1]}"#,
        r#"{"object": "partition:t-0", "field": "leader", "after": 1}"#,
        r#"{"object": "acl", "principal": "User:a", "operation": "reed"}"#,
        "{\"object\": \"partition:t-0\", \"after\": [1]}\n{\"object\": \"partition:t-0\", \"after\": [2]}",
        "{\"partitions\": [\n  {\"topic\": \"t\", \"partition\": 0}]}",
        "# two lines\n{\"object\": \"topic:t\" \"action\": \"added\"}",
        r#"{"object": "topic:t", "action": "add"#,
        "{“object”: “topic:t”}",
        r#"{"version": 1, "topics": [{"topic": "t"}]}"#,
        "Current partition replica assignment\n{}",
        "action,risk,riskCode",
        "topic:t removed",
    ] {
        let output = change.expect(plan, &[]);
        assert_eq!((output.status, &*output.out), (2, ""), "{plan}");
        text += &format!("{plan}\n{}\n", output.err);
    }
    insta::assert_snapshot!(text);
}

#[test]
fn no_entry_hides_behind_a_fence_or_a_comment() {
    let change = Change::new(&[]);
    let entry = json!({"object": "topic:t", "action": "removed"});
    let labelled = ["``` json\n", "```json-lines title=\"plan\"\n"];
    for start in
        ["```", "```json ", "````json", "```\n``` ", "# OPS-1\u{2028}"].iter().chain(&labelled)
    {
        assert_eq!(
            change.judge(format!("{start}{entry}```"), &[]),
            "1, missing topic:t",
            "{start}"
        );
    }
    assert_eq!(change.judge(format!("# {entry}"), &[]), "0");
}

#[test]
fn a_part_that_is_not_understood_is_refused() {
    let change = Change::new(&[retention(Some("3600000"))]);
    let edited = |edit: &str| change.plan().replacen('{', &format!("{{{edit},"), 1);
    let with_topic = |keys: &str| format!(r#"{{"object": "topic:t", "action": "added", {keys}}}"#);
    let moving = |keys: &str| {
        format!(r#"{{"partitions": [{{"topic": "t", "partition": 0, "replicas": [1], {keys}}}]}}"#)
    };
    for (plan, words) in [
        (with_topic(r#""partition": 12"#), "did you mean partitions?"),
        (with_topic(r#""host": "a""#), "no key 'host'"),
        (with_topic(r#""topic": "u""#), "does not agree"),
        (with_topic(r#""field": ["partitions"]"#), "must be a list"),
        (with_topic(r#""object": "topic:u""#), "'object' occurs twice"),
        (with_topic(r#""after": {"partitions": 1, "partitions": 2}"#), "occurs twice"),
        (edited(r#""afer": 1"#), "did you mean after?"),
        (moving(r#""logdirs": ["/a"]"#), "did you mean log_dirs?"),
        (moving(r#""leader": 1"#), "'leader' has no meaning"),
        (moving(r#""topic": "u""#), "occurs twice"),
        (r#"{"changes": [], "partitions": []}"#.to_owned(), "'partitions' has no meaning"),
        (r#"{"partitions": [], "topics": [{"topic": "t"}]}"#.to_owned(), "'topics' has no"),
        (r#"{"object": "acl:User:a"}"#.to_owned(), "not the ID of an ACL"),
        ("```json {title}\n```".to_owned(), "not valid JSON"),
    ] {
        let output = change.expect(&plan, &[]);
        assert_eq!(output.status, 2, "{plan}");
        assert!(
            output.err.contains("PLAN, line 1") && output.err.contains(words),
            "{}",
            output.err
        );
    }

    // Kafka ignores the keys of other tools.
    assert_eq!(Change::new(&[moved(0, &[1])]).judge(moving(r#""weight": 3"#), &[]), "0");
}

#[test]
fn every_key_that_a_diff_writes_is_understood() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/schema/diff.json");
    let schema: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let keys = schema["properties"].as_object().unwrap().keys();
    let mut document: Value = keys.map(|key| (key.clone(), Value::Null)).collect();
    let mut entry = json!({"object": RETENTION, "after": 1, "kind": "config", "partition": null});
    for key in ["path", "formerPath", "risks", "possibleRisks", "unrated", "beforeOrigin"] {
        entry[key] = Value::Null;
    }
    document["changes"] = json!([entry]);
    assert_eq!(Change::new(&[retention(Some("1"))]).judge(document, &[]), "0");
}

#[test]
fn a_user_called_default_is_not_the_default() {
    let [named, default] = [Some("<default>"), None].map(|user| {
        Change::new(&[quota(
            &[("user", user), ("client-id", None)],
            "request_percentage",
            Some(7.0),
        )])
    });
    assert_eq!(named.judge(named.plan(), &[]), "0");
    assert_eq!(default.judge(default.plan(), &[]), "0");
    assert!(default.judge(named.plan(), &[]).starts_with("1, extra"));
}

#[test]
fn a_plan_in_latin_1_is_refused_at_its_first_such_byte() {
    let plan =
        b"# gepr\xfcft\n{\"object\": \"scram:M\xfcller/SCRAM-SHA-512\", \"action\": \"added\"}";
    let output = Change::new(&[]).expect(plan, &[]);
    assert_eq!(output.status, 2);
    assert!(output.err.contains("line 2, column 20: this text is not in UTF-8"), "{}", output.err);
}

#[test]
fn a_large_file_is_refused_without_being_read() {
    let change = Change::new(&[]);
    let path = change.temp.path().join("large");
    for (start, words) in [(Vec::new(), "expected a JSON object"), (vec![b'\n'; 70_000], "1 GiB")] {
        std::fs::write(&path, start).unwrap();
        std::fs::File::options().write(true).open(&path).unwrap().set_len(8 << 30).unwrap();
        let output = change.diff(&["--expect", arg(&path)]);
        assert!(output.status == 2 && output.err.contains(words), "{}", output.err);
    }

    // The part that is checked first may end anywhere in an entry.
    let change = Change::new(&[retention(Some("1"))]);
    let entry = format!(r#"```{{"object":"{RETENTION}","after":1,"comment":["ü",-1.5e3,true]}}"#);
    for cut in [1, 2, entry.len() - 16, entry.len() - 12, entry.len() - 8, entry.len() - 4] {
        let padding = " ".repeat((64 << 10) - cut);
        assert_eq!(change.judge(format!("{padding}{entry}"), &[]), "0", "{cut}");
    }
}

#[test]
fn the_text_lists_each_deviation() {
    let plan = Change::new(&ticket(0x50)[..9]).plan();
    let mut records = ticket(0x60)[..3].to_vec();
    records.extend([retention(Some("60000")), moved(1, &[3, 1, 2]), remove_scram("alice", 2)]);
    insta::assert_snapshot!(Change::new(&records).expect(plan, &[]).out);
}

/// `tests/judge reassignment` recorded these on Kafka 4.4.0, where `--verify` agreed with them.
#[test]
fn a_real_reassignment_is_held_to_the_file_that_started_it() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/reassignment");
    let judge = |from: &str, to: &str, plan: &str| {
        let plan = dir.join(plan);
        let period = ["--from", from, "--to", to];
        let log = dir.join("log");
        summarize(&kraftlens(
            [&["diff", arg(&log), "--expect", arg(&plan), "-ojson"][..], &period].concat(),
        ))
    };
    let [before, running, throttled, verified, rolled_back] = ["277", "300", "335", "354", "386"];

    let expected =
        "2, running partition:orders-0, running partition:orders-2, running partition:clicks-0";
    assert_eq!(judge(before, running, "move.json"), expected);
    assert!(judge(before, throttled, "move.json").starts_with("1, extra config:"));
    assert_eq!(judge(before, verified, "move.json"), "0");
    assert!(judge(before, verified, "rollback.json").starts_with("1, different"));
    assert_eq!(judge(verified, rolled_back, "rollback.json"), "0");
}
