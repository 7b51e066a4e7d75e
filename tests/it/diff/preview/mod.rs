//! `diff --preview`: a change is rated before it is made.

mod expect;
mod harms;
mod recorded;
mod refusals;
mod requests;
mod stand_ins;
mod syntax;

use crate::cli::{RunOutput, arg, items, kraftlens};
use crate::support::builder::*;
use crate::support::{case, samples};
use itertools::Itertools as _;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const KAFKA_3_9: i16 = 21;
const KAFKA_4_1: i16 = 27;
const MONTH: &str = "2592000000";

const CUT_LEDGER: &str = "kafka-configs --alter --topic ledger --add-config retention.ms=1000";

/// Three brokers that support this level, and a few topics and users.
fn records(level: i16) -> Vec<RecordBuilder> {
    let mut all = vec![feature("metadata.version", KAFKA_3_9)];
    for (id, rack) in [(1, "a"), (2, "b"), (3, "c")] {
        all.push(broker(id, 3, level, rack, &[]));
    }
    all.extend([
        topic("ledger", T),
        partition(T, 0, &[1, 2, 3]),
        partition(T, 1, &[2, 3, 1]),
        config(2, "ledger", "retention.ms", Some(MONTH)),
        config(4, "", "log.retention.ms", Some(MONTH)),
        config(4, "1", "listener.name.ext.ssl.key.password", Some("hunter2")),
        quota(&[("user", Some("alice"))], "producer_byte_rate", Some(1e6)),
        acl(ALLOW, ("ledger", 3), ("User:alice", "*"), 3, 3),
        acl(DENY, ("led", 4), ("User:bob", "*"), 4, 2),
        scram("alice", 2, 2, 8192),
    ]);
    for (name, id) in [("pay.eu", 0x51), ("pay-eu", 0x52), ("pay.europe", 0x53)] {
        let id = Uuid([id; 16]);
        all.extend([topic(name, id), partition(id, 0, &[1, 2, 3])]);
    }
    all
}

struct Cluster {
    temp: TempDir,
    records: Vec<RecordBuilder>,
    path: PathBuf,
}

impl Cluster {
    fn new() -> Self {
        Self::with(KAFKA_4_1, &[])
    }

    fn with(level: i16, more: &[RecordBuilder]) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("before");
        let records = [&records(level), more].concat();
        write(&path, &records);
        Self { temp, records, path }
    }

    fn at(path: &Path) -> Self {
        Self { temp: tempfile::tempdir().unwrap(), records: Vec::new(), path: path.to_owned() }
    }

    /// Runs `diff` on this cluster, with the file as its last argument.
    fn diff(&self, options: &[&str], file: impl AsRef<[u8]>) -> RunOutput {
        let path = self.temp.path().join("change.sh");
        std::fs::write(&path, file).unwrap();
        let mut output = kraftlens([&["diff", arg(&self.path)], options, &[arg(&path)]].concat());
        output.err = output.err.replace(arg(&path), "FILE");
        output
    }

    fn preview(&self, file: impl AsRef<[u8]>, options: &[&str]) -> RunOutput {
        self.diff(&[options, &["--preview"]].concat(), file)
    }

    fn json(&self, file: impl AsRef<[u8]>, options: &[&str]) -> Value {
        let output = self.preview(file, &[options, &["-o", "json"]].concat());
        serde_json::from_str(&output.out).expect(&output.err)
    }

    /// The changes of a file that Kafka accepts, with its defaults for static configs.
    #[track_caller]
    fn changes(&self, file: impl AsRef<[u8]>) -> Vec<String> {
        let document = self.json(file, &["--assume", "defaults"]);
        assert_eq!(items(&document["preview"]["refusals"]), [] as [Value; 0]);
        summarize(&document)
    }

    /// The same cluster after these records.
    fn after(&self, changes: &[RecordBuilder]) -> PathBuf {
        let path = tempfile::tempdir_in(self.temp.path()).unwrap().keep();
        write(&path, &[&self.records, changes].concat());
        path
    }
}

/// A sorted line for each change, with its risks. An ACL is named by what it says.
fn summarize(document: &Value) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let describe = |change: &Value| {
        let mut object = text(&change["object"]);
        if change["kind"] == "acl" {
            let values = items(&change["fields"]).iter().map(|field| {
                text(if field["after"].is_null() { &field["before"] } else { &field["after"] })
            });
            object = values.collect_vec().join(" ");
        }
        let risks = items(&change["risks"]).iter().map(|risk| text(&risk["code"])).join(",");
        let mut line = format!("{} {object} [{risks}]", text(&change["action"]));
        if let Some(number) = change["undoneLine"].as_u64() {
            line += &format!(" from line {number}");
        }
        line
    };
    items(&document["changes"]).iter().map(describe).sorted().collect()
}

fn remove_topic(id: Uuid) -> RecordBuilder {
    record("RemoveTopicRecord", 0).set("TopicId", id)
}

/// A script of most kinds of changes, and the records that Kafka writes for it.
fn ticket() -> (&'static str, Vec<RecordBuilder>) {
    let script = "\
        kafka-topics --create --topic new --partitions 2 --replication-factor 3 --config \
            min.insync.replicas=3\n\
        kafka-topics --alter --topic ledger --partitions 3\n\
        kafka-topics --delete --topic pay-eu\n\
        kafka-configs --alter --topic ledger --add-config retention.ms=86400000\n\
        kafka-configs --alter --user alice --add-config producer_byte_rate=10\n\
        kafka-configs --alter --user alice --delete-config SCRAM-SHA-512\n\
        kafka-acls --add --allow-principal User:eve --operation Write --topic ledger\n\
        kafka-acls --remove --force --deny-principal User:bob --operation Write --topic led \
            --resource-pattern-type prefixed\n";
    let records = vec![
        topic("new", U),
        config(2, "new", "min.insync.replicas", Some("3")),
        partition(U, 0, &[3, 1, 2]),
        partition(U, 1, &[2, 1, 3]),
        partition(T, 2, &[3, 2, 1]),
        remove_topic(Uuid([0x52; 16])),
        config(2, "ledger", "retention.ms", Some("86400000")),
        quota(&[("user", Some("alice"))], "producer_byte_rate", Some(10.0)),
        remove_scram("alice", 2),
        acl(Uuid([0x61; 16]), ("ledger", 3), ("User:eve", "*"), 4, 3),
        remove_acl(DENY),
    ];
    (script, records)
}

#[test]
fn a_preview_has_the_changes_and_risks_of_the_real_diff() {
    let cluster = Cluster::new();
    let (script, records) = ticket();
    let after = cluster.after(&records);
    let selections: [&[&str]; 4] =
        [&[], &["--only", "settings"], &["--only", "topic:ledger"], &["--where", "risk = high"]];
    for selection in selections {
        let command = ["diff", arg(&cluster.path), arg(&after), "-o", "json"];
        let real = kraftlens([&command, selection].concat());
        let real = summarize(&serde_json::from_str(&real.out).expect(&real.err));
        assert!(real.len() > 2, "{real:?}");
        assert_eq!(summarize(&cluster.json(script, selection)), real, "{selection:?}");
    }
}

#[test]
fn the_first_line_says_that_it_is_a_preview_and_of_when() {
    let demo = Cluster::at(&samples().join("kafka-4.4.0-dynamic/controller-3001"));
    for format in ["text", "markdown"] {
        let output = demo.preview("kafka-topics --delete --topic orders", &["-o", format]);
        let first = output.out.lines().next().expect(&output.err);
        assert!(first.starts_with("Preview as of 20"), "{first}");
        assert!(first.ends_with("UTC: found 1 change. Risk: 1 high."), "{first}");
        assert_eq!(output.status, 1);
    }
}

#[test]
fn the_gate_decides_the_status() {
    let cluster = Cluster::new();
    let longer = "kafka-configs --alter --topic ledger --add-config retention.ms=-1";
    let same = format!("kafka-configs --alter --topic ledger --add-config retention.ms={MONTH}");
    assert_eq!(cluster.preview(CUT_LEDGER, &["--fail-on", "high"]).status, 1);
    assert_eq!(cluster.preview(longer, &["--fail-on", "high"]).status, 0);
    assert_eq!(cluster.preview(longer, &[]).status, 1);

    // An unchanged second copy would be in doubt as a stale one.
    let output = cluster.preview(same, &["--fail-on", "high"]);
    assert_eq!((output.status, &*output.err), (0, ""));
    assert!(output.out.ends_with(": passes --fail-on high.\nNo differences.\n"), "{}", output.out);
}

#[test]
fn the_approval_of_a_new_acl_stays_with_that_acl() {
    let cluster = Cluster::new();
    let open =
        |topic: &str| format!("kafka-acls --add --allow-principal 'User:*' --topic {topic}\n");
    let document = cluster.json(open("pay-eu"), &[]);
    let approval = ["--ignore", document["changes"][0]["object"].as_str().unwrap()];

    let edited = cluster.json(open("ledger") + &open("pay-eu"), &approval);
    let changes = summarize(&edited);
    assert!(changes.len() == 1 && changes[0].contains("ledger"), "{changes:?}");
}

#[test]
fn options_that_make_no_sense_for_a_preview_are_refused() {
    let cluster = Cluster::new();
    let second = arg(&cluster.path);
    let all: [&[&str]; 6] = [
        &["-o", "commands"],
        &[second],
        &["--to", "5"],
        &["--by-name"],
        &["--reveal"],
        &["--expect", second],
    ];
    for options in all {
        let output = cluster.preview(CUT_LEDGER, options);
        assert_eq!((output.status, &*output.out), (2, ""), "{options:?}");
    }
}

#[test]
fn an_earlier_state_can_be_previewed() {
    let cluster = Cluster::with(KAFKA_4_1, &[remove_topic(T)]);
    let before_deletion = (cluster.records.len() - 2).to_string();
    let document = cluster.json(CUT_LEDGER, &["--from", &before_deletion]);
    assert_eq!(summarize(&document), ["changed config:TOPIC:ledger/retention.ms [retention-cut]"]);
    assert_eq!(items(&cluster.json(CUT_LEDGER, &[])["preview"]["refusals"]).len(), 1);
}

#[test]
fn a_damaged_state_is_not_previewed() {
    let output = Cluster::at(&samples().join("broken")).preview(CUT_LEDGER, &[]);
    assert_eq!((output.status, &*output.out), (2, ""));
    assert!(output.err.contains("cannot tell what FILE would do"), "{}", output.err);
}

#[test]
fn what_kafka_chooses_is_left_out() {
    let cluster = Cluster::new();
    let script = "kafka-topics --create --topic new --partitions 1 --replication-factor 3\n\
                  kafka-topics --alter --topic ledger --partitions 3";
    let document = cluster.json(script, &["--exact"]);
    let fields = items(&document["changes"]).iter().flat_map(|change| items(&change["fields"]));
    let names = fields.map(|field| field["name"].as_str().unwrap()).collect_vec();
    assert!(names.contains(&"name"), "{names:?}");
    for name in ["id", "replicas", "isr", "leader", "directories"] {
        assert!(!names.contains(&name), "{names:?}");
    }
    assert_eq!(document["caveats"][0]["isDoubt"], false, "{document}");

    let output = cluster.preview(script.lines().next().unwrap(), &["--fail-on", "low"]);
    let all = output.out + &output.err;
    assert!(all.contains("1 partition, replication factor 3"), "{all}");
    assert!(all.contains("Kafka chooses the brokers of new partitions"), "{all}");
    assert_eq!(output.status, 0, "{all}");

    let assigned =
        cluster.preview("kafka-topics --create --topic new --replica-assignment 3:1:2", &[]);
    assert!(assigned.out.contains("1 partition on brokers 3, 1 and 2"), "{}", assigned.out);
}

#[test]
fn a_broker_that_is_down_gives_a_new_topic_no_risk() {
    let down = broker(1, 3, KAFKA_4_1, "a", &[]).set("Fenced", true);
    let cluster = Cluster::with(KAFKA_4_1, &[down]);
    for replicas in [2, 3] {
        let script = format!(
            "kafka-topics --create --topic new --partitions 3 --replication-factor {replicas}"
        );
        assert_eq!(cluster.changes(script), ["added topic:new []"]);
    }
}

#[test]
fn the_elr_after_a_reassignment_depends_on_min_isr() {
    let plan = r#"{"version":1,"partitions":[{"topic":"ledger","partition":1,"replicas":[1,2]}]}"#;
    let elr = |level: i16, min_isr: &str| {
        let records = [
            feature("eligible.leader.replicas.version", level),
            config(4, "", "min.insync.replicas", Some(min_isr)),
        ];
        let document = Cluster::with(KAFKA_4_1, &records).json(plan, &[]);
        let mut fields = items(&document["changes"][0]["fields"]).iter();
        fields.find(|field| field["name"] == "elr").map(|field| field["after"].to_string())
    };
    assert_eq!(elr(1, "3").as_deref(), Some("[3]"));
    assert_eq!(elr(1, "2"), None);
    assert_eq!(elr(0, "3"), None);
}

#[test]
fn a_password_is_never_shown_and_cannot_be_guessed() {
    let cluster = Cluster::new();
    let after = cluster.after(&[scram("alice", 2, 3, 4096)]);
    let outputs = |password: &str| {
        let script = format!(
            "kafka-configs --alter --user alice --add-config \
                 'SCRAM-SHA-512=[password={password}]'\n\
             kafka-configs --alter --broker 1 --add-config \
                 listener.name.ext.ssl.key.password={password}\n\
             kafka-configs --alter --user bob --add-config 'SCRAM-SHA-512=[{password}]'\n\
             kafka-configs --alter --topic ledger --add-config a=b,{password}=c\n\
             kafka-configs --alter --topic ledger --add-config retention.ms={password}"
        );
        let mut all = String::new();
        for format in ["text", "json", "csv", "markdown"] {
            let preview = cluster.preview(&script, &["-vv", "-o", format]);
            let expect = cluster.diff(&[arg(&after), "-o", format, "--expect"], &script);
            all += &[preview.out, preview.err, expect.out, expect.err].concat();
        }
        all
    };

    let guessed = outputs("hunter2");
    assert!(guessed.contains("secret-changed") && !guessed.contains("hunter2"), "{guessed}");
    assert_eq!(guessed, outputs("other55"));
}

#[test]
fn a_new_secret_is_a_change_in_a_masked_bundle() {
    let source = Cluster::at(&case("security/same-password-new-salt/before"));
    let bundle = source.temp.path().join("node.tgz");
    assert_eq!(kraftlens(["bundle", arg(&source.path), "--out", arg(&bundle)]).status, 0);

    let script = "kafka-configs --alter --user admin --add-config 'SCRAM-SHA-512=[password=x]'";
    let changes = summarize(&Cluster::at(&bundle).json(script, &[]));
    assert_eq!(changes, ["changed scram:admin/SCRAM-SHA-512 [scram-changed]"]);
}

#[test]
fn only_another_password_cuts_the_nodes_off() {
    let cluster = Cluster::at(&case("security/same-password-new-salt/before"));
    let cuts_off = |password: &str| {
        let script = format!(
            "kafka-configs --alter --user admin --add-config 'SCRAM-SHA-512=[password={password}]'"
        );
        let changes = summarize(&cluster.json(script, &[]));
        assert!(changes[0].starts_with("changed"), "{changes:?}");
        changes[0].contains("nodes-cut-off")
    };
    assert!(cuts_off("typo"));
    assert!(!cuts_off("example-admin"));
}

#[test]
fn other_nodes_do_not_contradict_a_preview() {
    let cluster = Cluster::at(&samples().join("demo"));
    let script = "kafka-configs --alter --topic payments --delete-config retention.ms";
    let output = cluster.preview(script, &["--fail-on", "topic-removed"]);
    assert_eq!(output.status, 0, "{}{}", output.out, output.err);
    assert!(!(output.out + &output.err).contains("disagree"));
}
