//! A gate without `server.properties` is decided exactly where no file could change it.

use crate::cli::{arg, kraftlens};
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

/// Each change with the status of a gate on high risks.
fn changes() -> Vec<(Vec<RecordBuilder>, i32)> {
    let set = |topic, key, value| vec![config(2, topic, key, Some(value))];
    let new_topic = |replicas: &[i32]| vec![topic("new", D1), partition(D1, 0, replicas)];
    let shrink = |id, isr: &[i32]| {
        let change = record("PartitionChangeRecord", 0).set("TopicId", id).set("PartitionId", 0);
        vec![change.set("Isr", isr.to_vec())]
    };
    vec![
        (set("t", "retention.ms", DAY), 2),
        (set("t", "retention.ms", "-1"), 0),
        (set("u", "retention.ms", DAY), 1),
        (set("u", "retention.ms", "1209600000"), 0),
        (vec![config(2, "u", "retention.ms", None)], 2),
        (vec![config(4, "", "log.retention.ms", Some(DAY))], 2),
        (set("t", "retention.bytes", "107374182400"), 2),
        (set("t", "compression.type", "zstd"), 0),
        (set("t", "segment.bytes", "1048576"), 2),
        (set("t", "min.compaction.lag.ms", "1000"), 2),
        (set("t", "unclean.leader.election.enable", "true"), 2),
        (set("t", "unclean.leader.election.enable", "false"), 0),
        (set("t", "min.insync.replicas", "1"), 2),
        (set("t", "min.insync.replicas", "2"), 0),
        (set("t", "min.insync.replicas", "3"), 1),
        (vec![config(4, "1", "leader.replication.throttled.rate", Some("50000000"))], 0),
        (vec![config(4, "", "num.io.threads", Some("16"))], 0),
        (vec![partition(T, 1, &[1, 2, 3])], 2),
        (new_topic(&[1, 2]), 2),
        (new_topic(&[1, 2, 3]), 0),
        (shrink(U, &[1]), 2),
        (shrink(T, &[1, 2]), 0),
        (vec![acl(D1, ("u", 3), ("User:app", "*"), 3, 3)], 2),
        (vec![acl(D1, ("t", 3), ("User:other", "*"), 3, 3)], 0),
        // It locks its user out, or opens the topic to all.
        (vec![remove_acl(ALLOW)], 1),
        (vec![scram("kafka", 2, 2, 8192)], 2),
        (vec![remove_scram("kafka", 2)], 2),
        (vec![scram("app", 2, 1, 8192)], 0),
    ]
}

#[test]
fn gate_is_undecided_exactly_where_the_files_decide() {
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
        assert_eq!(ran.status, expected, "{}{}", ran.out, ran.err);

        let mut statuses = Vec::new();
        for index in 0..FILES.len() {
            let files = temp.path().join(index.to_string());
            statuses.push(
                kraftlens([&gate[..], &["--server-properties", arg(&files)]].concat()).status,
            );
        }
        statuses.sort_unstable();
        statuses.dedup();
        let possible = if expected == 2 { vec![0, 1] } else { vec![expected] };
        assert_eq!(statuses, possible, "{}", ran.out);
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
    assert!(ran.status == 0 && !ran.err.contains("like the others"), "{}{}", ran.out, ran.err);

    let third = files.join("3.properties");
    fs::write(&third, fs::read_to_string(&third).unwrap().replace("User:app", "User:x")).unwrap();
    assert_eq!(gate("high").status, 1);
    assert_eq!(gate("locked-out").status, 1);

    fs::remove_file(third).unwrap();
    let ran = gate("high");
    assert!(ran.status == 0 && ran.err.contains("like the others"), "{}{}", ran.out, ran.err);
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
