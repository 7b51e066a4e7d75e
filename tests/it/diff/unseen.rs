//! A gate without `server.properties` fails by Kafka's defaults, and passes only where no file could
//! fail it.

use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::builder::*;
use crate::support::sweep;
use itertools::iproduct;
use kraftlens::internal::record::{RecordBuilder, record};
use std::fs;
use std::path::Path;

const DAY: &str = "86400000";
const SASL_SSL: i16 = 3;

/// Three brokers that report no configs. Topic `t` has three replicas and an ACL, and `u` two
/// replicas and a retention.
fn base() -> Vec<RecordBuilder> {
    let mut records = vec![feature("metadata.version", 21)];
    records.extend([1, 2, 3].map(|id| broker(id, SASL_SSL, 21, "a", &[])));
    records.extend([
        topic("t", T),
        partition(T, 0, &[1, 2, 3]),
        acl(ALLOW, ("t", 3), ("User:app", "*"), 3, 3),
        topic("u", U),
        partition(U, 0, &[1, 2]),
        config(2, "u", "retention.ms", Some("2592000000")),
        scram("kafka", 2, 1, 8192),
    ]);
    records
}

/// Each stands for the files of all brokers.
const FILES: [&str; 7] = [
    "",
    "log.retention.hours=1\nunclean.leader.election.enable=true\nlog.segment.bytes=1048576",
    "log.retention.hours=8760\nmin.insync.replicas=2",
    "log.retention.ms=-1\nallow.everyone.if.no.acl.found=true",
    "log.cleanup.policy=compact,delete\ncompression.type=zstd",
    "log.cleaner.min.compaction.lag.ms=86400000\nlog.cleanup.policy=compact,delete",
    "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\nsasl.enabled.mechanisms=SCRAM-SHA-512\n\
     listener.name.inside.scram-sha-512.sasl.jaas.config=a.B required username=kafka password=x;",
];

fn write_files(dir: &Path, lines: &str) {
    fs::create_dir_all(dir).unwrap();
    for id in 1..=3 {
        let text = format!(
            "process.roles=broker\nnode.id={id}\ncontroller.quorum.voters=9@c:9093\n\
             controller.listener.names=C\nlisteners=INSIDE://:9092\ninter.broker.listener.name=INSIDE\n\
             listener.security.protocol.map=C:SSL,INSIDE:SASL_SSL\nlog.dirs=/data\n\
             authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n{lines}\n"
        );
        fs::write(dir.join(format!("{id}.properties")), text).unwrap();
    }
}

/// What a gate on high risks makes of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rating {
    Harmless,
    /// Harmless with Kafka's defaults, but not with all files.
    Undecided,
    /// High with Kafka's defaults, but not with all files.
    Conditional,
    High,
}

fn changes() -> Vec<(Vec<RecordBuilder>, Rating)> {
    use Rating::{Conditional, Harmless, High, Undecided};
    let set = |topic, key, value| vec![config(2, topic, key, Some(value))];
    let new_topic = |replicas: &[i32]| vec![topic("new", D1), partition(D1, 0, replicas)];
    let shrink = |id, isr: &[i32]| {
        let change = record("PartitionChangeRecord", 0).set("TopicId", id).set("PartitionId", 0);
        vec![change.set("Isr", isr.to_vec())]
    };
    vec![
        (set("t", "retention.ms", DAY), Undecided),
        (set("t", "retention.ms", "600000"), Conditional),
        (set("t", "retention.ms", "-1"), Harmless),
        (set("u", "retention.ms", DAY), High),
        (set("u", "retention.ms", "1209600000"), Harmless),
        (vec![config(2, "u", "retention.ms", None)], Undecided),
        (vec![config(4, "", "log.retention.ms", Some(DAY))], Undecided),
        (set("t", "retention.bytes", "107374182400"), Undecided),
        (set("t", "cleanup.policy", "compact"), Conditional),
        (vec![config(4, "", "unclean.leader.election.enable", Some("true"))], Conditional),
        (set("t", "compression.type", "zstd"), Harmless),
        (set("t", "segment.bytes", "1048576"), Conditional),
        (set("t", "min.compaction.lag.ms", "1000"), Undecided),
        (set("t", "unclean.leader.election.enable", "true"), Conditional),
        (set("t", "unclean.leader.election.enable", "false"), Harmless),
        (set("t", "min.insync.replicas", "1"), Undecided),
        (set("t", "min.insync.replicas", "2"), Harmless),
        (set("t", "min.insync.replicas", "3"), High),
        (vec![config(4, "1", "leader.replication.throttled.rate", Some("50000000"))], Harmless),
        (vec![config(4, "", "num.io.threads", Some("16"))], Harmless),
        (vec![partition(T, 1, &[1, 2, 3])], Undecided),
        (new_topic(&[1, 2]), Undecided),
        (new_topic(&[1, 2, 3]), Harmless),
        (shrink(U, &[1]), Undecided),
        (shrink(T, &[1, 2]), Harmless),
        (vec![acl(D1, ("u", 3), ("User:app", "*"), 3, 3)], Undecided),
        (vec![acl(D1, ("t", 3), ("User:other", "*"), 3, 3)], Harmless),
        // It locks its user out, or opens the topic to all.
        (vec![remove_acl(ALLOW)], High),
        (vec![scram("kafka", 2, 2, 8192)], Undecided),
        (vec![remove_scram("kafka", 2)], Undecided),
        (vec![scram("app", 2, 1, 8192)], Harmless),
    ]
}

#[test]
fn gate_fails_by_the_defaults_and_is_undecided_only_where_files_could_fail_it() {
    let temp = tempfile::tempdir().unwrap();
    let before = temp.path().join("before");
    let after = temp.path().join("after");
    write(&before, &base());
    for (index, lines) in FILES.iter().enumerate() {
        write_files(&temp.path().join(index.to_string()), lines);
    }

    for (records, expected) in sweep::one_in(8, changes()) {
        write(&after, &[base(), records].concat());
        let gate = ["diff", arg(&before), arg(&after), "--fail-on", "high"];
        let ran = kraftlens(gate);
        let (status, with_files) = match expected {
            Rating::Harmless => (0, vec![0]),
            Rating::Undecided => (2, vec![0, 1]),
            Rating::Conditional => (1, vec![0, 1]),
            Rating::High => (1, vec![1]),
        };
        assert_eq!(ran.status, status, "{}{}", ran.out, ran.err);
        let is_conditional = ran.err.contains("the nodes have Kafka's default for");
        assert_eq!(is_conditional, expected == Rating::Conditional, "{}{}", ran.out, ran.err);

        let assumed = kraftlens([&gate[..], &["--assume", "defaults"]].concat());
        assert_eq!(assumed.status, status % 2, "{}{}", assumed.out, assumed.err);

        let mut statuses = Vec::new();
        for index in 0..FILES.len() {
            let files = temp.path().join(index.to_string());
            statuses.push(
                kraftlens([&gate[..], &["--server-properties", arg(&files)]].concat()).status,
            );
        }
        statuses.sort_unstable();
        statuses.dedup();
        assert_eq!(statuses, with_files, "{}", ran.out);
    }
}

/// Runs `diff` from [`base`] to the same with these records.
fn diff_after(records: Vec<RecordBuilder>, options: &[&str]) -> RunOutput {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["before", "after"].map(|name| temp.path().join(name));
    write(&before, &base());
    write(&after, &[base(), records].concat());
    kraftlens([&["diff", arg(&before), arg(&after)], options].concat())
}

#[test]
fn a_rating_names_its_condition() {
    let mut texts = String::new();
    for (topic, key, value) in [
        ("t", "retention.ms", Some("60000")),
        ("t", "retention.ms", Some("2592000000")),
        ("t", "retention.bytes", Some("500")),
        ("t", "cleanup.policy", Some("compact")),
        ("t", "min.insync.replicas", Some("1")),
        ("u", "retention.ms", None),
    ] {
        let ran = diff_after(vec![config(2, topic, key, value)], &["--fail-on", "high"]);
        texts += &format!("{}{}status {}\n\n", ran.out, ran.err, ran.status);
    }
    insta::assert_snapshot!(texts);
}

#[test]
fn a_stated_bound_is_where_the_gate_changes() {
    for (inherited, status) in [("599999", 0), ("600000", 1)] {
        let assumption = format!("log.retention.ms={inherited}");
        let cut = vec![config(2, "t", "retention.ms", Some("60000"))];
        assert_eq!(diff_after(cut, &["--fail-on", "high", "--assume", &assumption]).status, status);
    }
}

#[test]
fn a_selection_by_risk_goes_by_the_defaults_too() {
    for (retention, options, status) in [
        ("60000", ["--only", "retention-cut"], 1),
        ("60000", ["--where", "risk = high"], 1),
        ("60000", ["--where", "risk = low"], 2),
        ("2592000000", ["--only", "retention-cut"], 2),
        ("2592000000", ["--where", "risk = high"], 2),
        ("-1", ["--where", "risk = high"], 0),
    ] {
        let ran = diff_after(vec![config(2, "t", "retention.ms", Some(retention))], &options);
        assert_eq!(ran.status, status, "{options:?}: {}{}", ran.out, ran.err);
        assert_eq!(ran.err.contains("--assume log.retention.ms="), status == 2, "{}", ran.err);
    }
}

#[test]
fn no_assumption_fills_a_value_from_a_provider() {
    let temp = tempfile::tempdir().unwrap();
    write_files(temp.path(), "config.providers=env\nlog.retention.ms=${env:RETENTION}");
    let options = ["--fail-on", "high", "--assume", "defaults", "--server-properties"];
    let cut = vec![config(2, "t", "retention.ms", Some("60000"))];
    let ran = diff_after(cut, &[&options[..], &[arg(temp.path())]].concat());
    assert!(ran.status == 2 && ran.err.contains("config provider"), "{}{}", ran.out, ran.err);
}

#[test]
fn only_a_file_shows_whom_scram_brokers_log_in_as() {
    for (mechanism, status) in [("PLAIN", 0), ("SCRAM-SHA-512", 2)] {
        let assumption = format!("sasl.mechanism.inter.broker.protocol={mechanism}");
        let options = ["--fail-on", "high", "--assume", &assumption];
        let ran = diff_after(vec![scram("kafka", 2, 2, 8192)], &options);
        assert_eq!(ran.status, status, "{}{}", ran.out, ran.err);
        assert_eq!(ran.err.contains("approve this run"), status == 2, "{}", ran.err);
        assert!(!ran.err.contains("kafka-configs.sh") && !ran.out.contains("Kafka's defaults"));
    }
}

#[test]
fn a_remaining_credential_helps_only_if_the_brokers_accept_it() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["before", "after"].map(|name| temp.path().join(name));
    let records = [base(), vec![scram("app", 1, 1, 8192), scram("app", 2, 1, 8192)]].concat();
    write(&before, &records);
    write(&after, &[records, vec![remove_scram("app", 1)]].concat());

    let gate = ["diff", arg(&before), arg(&after), "--fail-on=high", "--assume=super.users="];
    for (assumption, status) in [
        ("num.io.threads=8", 2),
        ("sasl.enabled.mechanisms=SCRAM-SHA-256", 1),
        ("sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512", 0),
    ] {
        let login = "--assume=sasl.mechanism.inter.broker.protocol=PLAIN";
        let ran = kraftlens([&gate[..], &[login, "--assume", assumption]].concat());
        assert_eq!(ran.status, status, "{assumption}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn an_override_of_the_sasl_mechanisms_fails_if_it_drops_the_default_one() {
    for (key, list, status) in [
        ("listener.name.ext.sasl.enabled.mechanisms", "PLAIN", 1),
        ("sasl.enabled.mechanisms", "PLAIN", 1),
        ("listener.name.ext.sasl.enabled.mechanisms", "GSSAPI,PLAIN", 2),
        ("listener.name.another.sasl.enabled.mechanisms", "PLAIN", 2),
    ] {
        let gate = |options: &[&str]| {
            let options = [&["--fail-on", "high"], options].concat();
            diff_after(vec![config(4, "1", key, Some(list))], &options)
        };
        let ran = gate(&[]);
        assert_eq!(ran.status, status, "{key}={list}: {}{}", ran.out, ran.err);
        let condition = "unless the brokers set sasl.enabled.mechanisms to another value";
        assert_eq!(ran.out.contains(condition), status == 1, "{}", ran.out);
        assert_eq!(gate(&["--assume", "defaults"]).status == 1, status == 1, "{key}={list}");
        assert_ne!(gate(&["--assume", "sasl.enabled.mechanisms=PLAIN"]).status, 1, "{key}={list}");
    }
}

#[test]
fn a_change_is_none_only_if_the_brokers_have_the_same_value() {
    let keystore = "listener.name.inside.ssl.keystore.location";
    for (record, condition) in [
        (config(2, "t", "retention.ms", Some("2592000000")), "already keep exactly 30 days"),
        (config(4, "1", keystore, Some("/new.p12")), "already has this value"),
    ] {
        let ran = diff_after(vec![record], &["-o", "jsonl"]);
        let change: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
        assert!(change["risks"][0]["condition"].as_str().unwrap().ends_with(condition), "{change}");
    }
}

#[test]
fn a_controllers_file_counts_for_unclean_elections() {
    const KEY: &str = "unclean.leader.election.enable";
    let temp = tempfile::tempdir().unwrap();
    let options = ["--fail-on", "high", "--server-properties", arg(temp.path())];
    write_files(temp.path(), &format!("{KEY}=true"));

    for (on_controller, status) in [(true, 0), (false, 1)] {
        let text = format!(
            "process.roles=controller\nnode.id=9\ncontroller.quorum.voters=9@c:9093\n\
             controller.listener.names=C\nlisteners=C://:9093\nlog.dirs=/data\n{KEY}={on_controller}"
        );
        fs::write(temp.path().join("9.properties"), text).unwrap();
        for record in [config(2, "t", KEY, Some("true")), config(4, "", KEY, Some("true"))] {
            let ran = diff_after(vec![record], &options);
            assert_eq!(ran.status, status, "{}{}", ran.out, ran.err);
        }
    }
}

#[test]
fn standby_gets_the_defaults_of_its_new_topics() {
    let temp = tempfile::tempdir().unwrap();
    let prod = temp.path().join("prod");
    let standby = temp.path().join("standby");
    let default = config(4, "", "log.retention.ms", Some("1209600000"));
    write(&prod, &[base(), vec![default.clone()]].concat());

    for (has_default, topic) in iproduct!([false, true], ["topic:t", "topic:u"]) {
        let mut records = base()[..4].to_vec();
        if has_default {
            records.push(default.clone());
        }
        write(&standby, &records);

        let is_inherited = !has_default && topic == "topic:t";
        for format in ["text", "commands"] {
            let options = ["--by-name", "--only", topic, "-o", format];
            let out = kraftlens([&["diff", arg(&prod), arg(&standby)], &options[..]].concat()).out;
            assert_eq!(out.contains("log.retention.ms"), is_inherited, "{out}");
        }
    }
}

#[test]
fn file_of_a_controller_that_has_left_the_quorum_need_not_be_compared() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["before", "after"].map(|name| temp.path().join(name));
    for (voter, status) in [(8, 0), (9, 2)] {
        let mut records = base();
        records.extend([controller(9, SASL_SSL, false), voters(&[(voter, 1, "c")])]);
        write(&before.join("__cluster_metadata-0"), &records);
        write(&after, &records);
        let identity = format!("version=1\nnode.id=9\ncluster.id={T}\n");
        fs::write(before.join("meta.properties"), identity).unwrap();
        fs::write(before.join("server.properties"), "process.roles=controller\nnode.id=9\n")
            .unwrap();

        let ran = kraftlens(["diff", arg(&before), arg(&after), "--only", "settings"]);
        assert_eq!(ran.status, status, "{}", ran.err);
    }
}

#[test]
fn one_strict_broker_is_enough_for_a_risk() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after, files] = ["before", "after", "files"].map(|name| temp.path().join(name));
    let first = [base(), vec![acl(D1, ("t", 3), ("User:other", "*"), 3, 3)]].concat();
    write(&before, &first);
    write(&after, &[first, vec![remove_acl(ALLOW)]].concat());
    let gate = |level| {
        let options = ["--fail-on", level, "--server-properties", arg(&files)];
        kraftlens([&["diff", arg(&before), arg(&after)], &options[..]].concat())
    };

    write_files(&files, "super.users=User:app");
    let ran = gate("high");
    assert!(ran.status == 0, "{}{}", ran.out, ran.err);

    let third = files.join("3.properties");
    fs::write(&third, fs::read_to_string(&third).unwrap().replace("User:app", "User:x")).unwrap();
    assert_eq!(gate("high").status, 1);
    assert_eq!(gate("locked-out").status, 1);

    // By default, a broker has no super users.
    fs::remove_file(third).unwrap();
    let ran = gate("high");
    assert!(ran.status == 1 && ran.err.contains("are not super users"), "{}{}", ran.out, ran.err);
}

#[test]
fn one_broker_that_closes_the_topics_without_acls_locks_clients_out() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["before", "after"].map(|name| temp.path().join(name));
    let later = [base(), vec![config(2, "u", "compression.type", Some("zstd"))]].concat();
    for (dir, records) in [(&before, base()), (&after, later)] {
        write_files(dir, "allow.everyone.if.no.acl.found=true");
        for id in 1..=3 {
            let node = dir.join(format!("node-{id}"));
            write(&node.join("data/__cluster_metadata-0"), &records);
            let identity = format!("version=1\nnode.id={id}\ncluster.id={T}\n");
            fs::write(node.join("data/meta.properties"), identity).unwrap();
            let file = dir.join(format!("{id}.properties"));
            fs::rename(file, node.join("server.properties")).unwrap();
        }
    }
    let gate = || kraftlens(["diff", arg(&before), arg(&after), "--fail-on", "locked-out"]);
    assert_eq!(gate().status, 0);

    let third = after.join("node-3/server.properties");
    fs::write(&third, fs::read_to_string(&third).unwrap().replace("=true", "=false")).unwrap();
    let ran = gate();
    assert_eq!(ran.status, 1, "{}{}", ran.out, ran.err);
}
