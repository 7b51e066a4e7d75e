//! Changes to whole clusters with their `server.properties`, under each kind of selection.

use crate::cli::{RunOutput, arg, items, kraftlens};
use crate::support::builder::*;
use crate::support::sweep;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::diff::RiskCode as R;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;
use std::path::Path;

const FILE: &str = "\
process.roles=broker
node.id=1
controller.quorum.bootstrap.servers=c0:9093
controller.listener.names=CONTROLLER
listeners=INSIDE://b1:9092,OUTSIDE://b1:9094,OLD://b1:9095
listener.security.protocol.map=CONTROLLER:SSL,INSIDE:SASL_SSL,OUTSIDE:SASL_SSL,OLD:PLAINTEXT
inter.broker.listener.name=INSIDE
sasl.enabled.mechanisms=SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
listener.name.inside.scram-sha-512.sasl.jaas.config=a.Module required username=\"kafka\" password=\"a\";
listener.name.outside.scram-sha-512.sasl.jaas.config=a.Module required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:kafka;User:former
log.dirs=/a,/b
log.retention.hours=168
log.cleaner.enable=true
num.io.threads=8
";

fn group_acl(id: Uuid, group: &str) -> RecordBuilder {
    acl(id, (group, 3), ("User:app", "*"), 3, 3).set("ResourceType", 3i8)
}

/// Broker 1 has topics `t` and `u`, of which `u` sets its retention. Brokers 2 to 4 share a rack.
fn base() -> Vec<RecordBuilder> {
    let mut records = vec![feature("metadata.version", 29)];
    for (id, rack) in [(1, "a"), (2, "b"), (3, "b"), (4, "b"), (5, "c")] {
        records.push(broker(id, 3, 33, rack, &[]));
    }
    records.extend([
        topic("t", T),
        partition(T, 0, &[1, 2, 3, 4, 5]),
        config(2, "t", "min.insync.replicas", Some("3")),
        topic("u", U),
        partition(U, 0, &[1, 2, 3]),
        config(2, "u", "retention.ms", Some("604800000")),
        scram("kafka", 2, 1, 8192),
        scram("app", 1, 1, 8192),
        scram("app", 2, 1, 8192),
        acl(D1, ("t", 3), ("User:app", "*"), 3, 3),
        group_acl(D2, "app"),
        acl(Uuid([77; 16]), ("*", 3), ("User:mirror", "*"), 3, 3),
    ]);
    records
}

/// Compares the base with itself after these records, and after a replacement in the file.
fn diff(changes: &[RecordBuilder], (old, new): (&str, &str), options: &[&str]) -> RunOutput {
    assert!(FILE.contains(old), "{old}");
    let temp = tempfile::tempdir().unwrap();
    let before = temp.path().join("before");
    let after = temp.path().join("after");
    write_node(&before, &base(), FILE);
    write_node(&after, &[&base(), changes].concat(), &FILE.replacen(old, new, 1));
    kraftlens([&["diff", arg(&before), arg(&after)], options].concat())
}

fn write_node(node: &Path, records: &[RecordBuilder], file: &str) {
    write(&node.join("__cluster_metadata-0"), records);
    std::fs::write(node.join("server.properties"), file).unwrap();
    let identity = "version=1\nnode.id=1\ncluster.id=q1Sh-9_ISia_zwGINzRvyQ\n";
    std::fs::write(node.join("meta.properties"), identity).unwrap();
}

fn has_code(output: &RunOutput, code: R) -> bool {
    let answer: Value = serde_json::from_str(&output.out).expect(&output.err);
    let mut risks = items(&answer["changes"]).iter().flat_map(|change| items(&change["risks"]));
    risks.any(|risk| risk["code"] == code.name())
}

const SAME_FILE: (&str, &str) = ("", "");

/// A change with a risk, and a near miss without it.
pub(super) struct Edit {
    pub(super) code: R,
    /// The text to replace in the file, its risky replacement, and the other one.
    texts: [&'static str; 3],
    /// The risky records, and the others.
    records: [Vec<RecordBuilder>; 2],
}

pub(super) fn edits() -> Vec<Edit> {
    let in_file = |code, texts| Edit { code, texts, records: Default::default() };
    let in_log =
        |code, risky, other| Edit { code, texts: [""; 3], records: [vec![risky], vec![other]] };
    let deny_describe = |user| acl(DENY, ("*", 3), (user, "*"), 8, 2);
    let min_isr = |value| config(2, "t", "min.insync.replicas", Some(value));
    vec![
        in_file(R::RetentionCut, ["hours=168", "hours=168\nlog.retention.ms=168", "hours=72"]),
        in_file(R::CleanerDisabled, ["enable=true", "enable=false", "enable=TRUE"]),
        in_file(R::DataDirectoryDropped, ["/a,/b", "/a", "/a,/b,/c"]),
        // The metadata log is in the first.
        in_file(R::DataDirectoryDropped, ["/a,/b", "/b,/a", "/b,/a\nmetadata.log.dir=/a"]),
        in_file(R::NodeCannotStart, ["threads=8", "threads=16 # was 8", "threads=16"]),
        // The story `tiered-storage` of follow_advice starts a broker with each.
        in_file(
            R::NodeCannotStart,
            [
                "",
                "remote.log.storage.system.enable=true\n",
                "remote.log.storage.system.enable=true\nremote.log.storage.manager.class.name=a.B\n",
            ],
        ),
        in_file(R::ExtremeValue, ["", "broker.rack=${RACK}\n", "broker.rack=a\n"]),
        in_file(
            R::ExtremeValue,
            ["", "default.replication.factor=6\n", "default.replication.factor=5\n"],
        ),
        in_file(R::NodesCutOff, ["User:kafka;User:former", "User:former", "User:kafka"]),
        // More secure listeners are of no use to the clients of this one.
        in_file(R::ClientsCutOff, [",OLD://b1:9095", "", ",OLD://b9:9095"]),
        in_file(R::ClientsCutOff, ["b1:9094", "b1:9049", "b9:9094"]),
        in_file(R::ClientsCutOff, ["OLD:PLAINTEXT", "OLD:SSL", "OLD:PLAINTEXT,NEW:SSL"]),
        in_file(
            R::ClientsCutOff,
            [
                "",
                "advertised.listeners=INSIDE://b1:9092,OUTSIDE://b1:9094\n",
                "advertised.listeners=INSIDE://b1:9092,OUTSIDE://b1:9094,OLD://b1:${env:PORT}\n",
            ],
        ),
        in_file(
            R::ClientsCutOff,
            [
                "",
                "listener.name.outside.sasl.enabled.mechanisms=PLAIN\n",
                "listener.name.outside.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512\n",
            ],
        ),
        // Broker 3 is registered with the first address.
        in_file(R::ClientsCutOff, ["b1:9094", "host.example:9094", "other.example:9094"]),
        in_file(R::ClientsCutOff, ["OUTSIDE://b1", "OUTSIDE://localhost", "OUTSIDE://b9"]),
        in_file(R::ListenerWeakened, ["name=INSIDE", "name=OLD", "name=OUTSIDE"]),
        in_log(R::NodesCutOff, scram("kafka", 2, 9, 8192), scram("eve", 2, 9, 8192)),
        in_log(R::LockedOut, remove_acl(D2), group_acl(D2, "renamed")),
        // The listeners accept only SCRAM-SHA-512.
        in_log(R::LockedOut, remove_scram("app", 2), remove_scram("app", 1)),
        // The mirror still reads the topic.
        in_log(R::LockedOut, remove_acl(D1), acl(D1, ("t", 4), ("User:app", "*"), 3, 3)),
        in_log(R::LockedOut, deny_describe("User:app"), deny_describe("User:stranger")),
        in_log(R::MinIsrRelaxed, min_isr("2"), min_isr("4")),
        in_log(R::ReplicationLowered, partition(T, 0, &[1, 2, 3, 4]), partition(T, 0, &[1, 2])),
        in_log(R::MinIsrAboveReplicas, partition(T, 0, &[1, 2, 3]), partition(T, 0, &[1, 2, 3, 4])),
        Edit {
            code: R::RackToleranceLost,
            texts: [""; 3],
            records: ["2", "1"].map(|value| vec![min_isr(value), partition(T, 0, &[1, 2, 3, 4])]),
        },
        in_log(R::SingleRack, partition(U, 0, &[2, 3, 4]), partition(U, 0, &[2, 3, 5])),
        in_log(R::ListenerWeakened, broker(2, 0, 33, "b", &[]), broker(2, 3, 33, "c", &[])),
    ]
}

#[test]
fn settings_show_each_risk_and_not_its_near_miss() {
    let options = ["--only", "settings", "-o", "json"];
    for Edit { code, texts: [old, risky_text, other_text], records: [risky, other] } in
        sweep::one_in(5, edits())
    {
        let output = diff(&risky, (old, risky_text), &options);
        assert!(has_code(&output, code), "{code}: {}", output.out);
        let output = diff(&other, (old, other_text), &options);
        assert!(output.status == 1 && !has_code(&output, code), "{code}: {}", output.out);
    }
}

fn has_risk(base: &[RecordBuilder], change: RecordBuilder, file: &str, code: R) -> bool {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["before", "after"].map(|name| temp.path().join(name));
    write_node(&before, base, file);
    write_node(&after, &[base, &[change]].concat(), file);
    has_code(&kraftlens(["diff", arg(&before), arg(&after), "-o", "json"]), code)
}

#[test]
fn first_acl_on_an_open_cluster_cuts_off_nodes_that_use_certificates() {
    const OPEN: &str = "\
process.roles=broker
node.id=1
listeners=SSL://b1:9092
security.inter.broker.protocol=SSL
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
";
    let [all, alter, cluster_action] = [2, 7, 9];
    for (operation, super_users, is_cut_off) in [
        (alter, "", true),
        (all, "", true),
        (cluster_action, "", false),
        (alter, "User:CN=kafka", false),
    ] {
        let first = acl(ALLOW, ("kafka-cluster", 3), ("User:CN=a", "*"), operation, 3)
            .set("ResourceType", 4i8);
        let file = format!("{OPEN}super.users={super_users}\n");
        assert_eq!(has_risk(&base(), first, &file, R::NodesCutOff), is_cut_off, "{operation}");
    }
}

#[test]
fn move_to_two_racks_is_a_risk_only_if_the_loss_of_one_now_stops_writes() {
    for (former, min_isr, is_risk) in
        [([1, 2, 5], "2", true), ([1, 2, 5], "1", false), ([1, 2, 4], "2", false)]
    {
        let mut before = base();
        before.extend([
            partition(U, 0, &former),
            config(2, "u", "min.insync.replicas", Some(min_isr)),
        ]);
        let moved = partition(U, 0, &[1, 2, 3]);
        assert_eq!(has_risk(&before, moved, FILE, R::RackToleranceLost), is_risk, "{former:?}");
    }
}

#[test]
fn pattern_that_matches_nothing_gets_a_note() {
    for (pattern, has_note) in
        [("topic:x*", true), ("topic:t*", false), ("user:x*", true), ("user:a*", false)]
    {
        let output = diff(&[], SAME_FILE, &["--only", pattern, "--fail-on", "high"]);
        assert_eq!((output.status, output.err.contains(pattern)), (0, has_note), "{pattern}");
    }
}

#[test]
fn producer_is_locked_out_without_its_last_transactional_id() {
    let allow_write = |id, name, resource_type: i8| {
        acl(Uuid([id; 16]), (name, 3), ("User:app", "*"), 4, 3).set("ResourceType", resource_type)
    };
    let producer = [base(), vec![allow_write(80, "t", 2), allow_write(81, "old", 5)]].concat();
    let is_locked_out = |changes: Vec<RecordBuilder>| {
        let temp = tempfile::tempdir().unwrap();
        let [before, after] = ["before", "after"].map(|name| temp.path().join(name));
        write_node(&before, &producer, FILE);
        write_node(&after, &[producer.clone(), changes].concat(), FILE);
        has_code(&kraftlens(["diff", arg(&before), arg(&after), "-o", "json"]), R::LockedOut)
    };

    let removal = remove_acl(Uuid([81; 16]));
    assert!(is_locked_out(vec![removal.clone()]));
    assert!(!is_locked_out(vec![removal, allow_write(82, "new", 5)]));
}

#[test]
fn value_from_a_provider_passes_the_gate_only_if_no_value_is_a_high_risk() {
    for (key, status) in [
        ("allow.everyone.if.no.acl.found", 2),
        ("offsets.retention.minutes", 2),
        ("ssl.keystore.location", 0),
        ("ssl.keystore.password", 0),
        ("rsm.config.secret", 0),
    ] {
        let lines =
            format!("config.providers=env\nconfig.providers.env.class=a.B\n{key}=${{env:A}}\n");
        let output = diff(&[], ("", &lines), &["--fail-on", "high"]);
        assert_eq!(output.status, status, "{key}: {}", output.out);
    }
}

#[test]
fn malformed_value_is_hidden_but_is_no_secret() {
    let output = diff(&[], ("threads=8", "threads=16 # hunter2"), &["-o", "json"]);
    assert!(!has_code(&output, R::SecretChanged) && !output.out.contains("hunter2"));
    let output = diff(&[], ("password=\"a\"", "password=\"b\""), &["-o", "json"]);
    assert!(has_code(&output, R::SecretChanged));
}

#[test]
fn topic_is_selected_with_what_it_inherits() {
    let retention = |broker| vec![config(4, broker, "log.retention.ms", Some("1000"))];
    let unregister =
        record("UnregisterBrokerRecord", 0).set("BrokerId", 5).set("BrokerEpoch", 10i64);
    for (changes, edit) in [
        (retention(""), SAME_FILE),
        (retention("1"), SAME_FILE),
        (vec![], ("hours=168", "hours=1")),
        // Only `t` has a replica there.
        (vec![unregister], SAME_FILE),
    ] {
        let reached = diff(&changes, edit, &["--only", "topic:t", "--fail-on", "high"]);
        assert_eq!(reached.status, 1, "{changes:?}: {}{}", reached.out, reached.err);
        let spared = diff(&changes, edit, &["--only", "topic:u"]);
        assert_eq!(spared.status, 0, "{changes:?}: {}{}", spared.out, spared.err);
    }

    // Broker 5 has no file, so it is rated by Kafka's default.
    let limit = [config(4, "5", "message.max.bytes", Some("10"))];
    let status = |topic| diff(&limit, SAME_FILE, &["--only", topic, "--fail-on", "high"]).status;
    assert_eq!(["topic:t", "topic:u"].map(status), [1, 0]);
}

#[test]
fn topic_is_selected_with_the_cleaner_and_the_authorizer() {
    let compacted = [config(2, "t", "cleanup.policy", Some("compact"))];
    let cleaner_off = ("enable=true", "enable=false");
    let output = diff(&compacted, cleaner_off, &["--only", "topic:t", "-o", "json"]);
    assert!(has_code(&output, R::CleanerDisabled), "{}", output.out);
    assert_eq!(diff(&compacted, cleaner_off, &["--only", "topic:u"]).status, 0);

    let authorizer_off = ("authorizer.class", "#authorizer.class");
    let output = diff(&[], authorizer_off, &["--only", "topic:u", "-o", "json"]);
    assert!(has_code(&output, R::AuthorizationChanged), "{}", output.out);
    assert_eq!(diff(&[], (";User:former", ""), &["--only", "topic:u"]).status, 0);
}

#[test]
fn rows_of_a_user_stand_together() {
    // No two of them differ only in a name, so none is folded.
    let mut changes = vec![scram("ann", 1, 1, 8192), scram("bob", 2, 1, 8192)];
    for (id, user, operation) in
        [(41, "User:bob", 3), (42, "User:ann", 3), (43, "User:bob", 4), (44, "User:ann", 4)]
    {
        changes.push(acl(Uuid([id; 16]), ("t", 3), (user, "*"), operation, 3));
    }

    for options in [&[][..], &["-v"]] {
        let text = diff(&changes, SAME_FILE, options).out;
        let rows = text.lines().filter(|line| line.starts_with("medium"));
        let users = Vec::from_iter(rows.map(|row| if row.contains("ann") { "ann" } else { "bob" }));
        assert_eq!(users, ["ann", "ann", "ann", "bob", "bob", "bob"], "{text}");
    }
}

#[test]
fn new_broker_may_take_only_the_address_of_a_fenced_one() {
    let clone = broker(2, 3, 33, "b", &[]).set("BrokerId", 6);
    let fenced = broker(2, 3, 33, "b", &[]).set("Fenced", true);
    for (changes, status) in [(vec![clone.clone()], 1), (vec![fenced, clone], 0)] {
        let output = diff(&changes, SAME_FILE, &["--only", "settings", "--fail-on", "high"]);
        assert_eq!(output.status, status, "{}{}", output.out, output.err);
    }
}

#[test]
fn restart_changes_no_setting() {
    let restarted = broker(2, 3, 34, "b", &[]).set("BrokerEpoch", 99i64).set("Fenced", true);
    let changes = [restarted, broker(6, 3, 33, "b", &[])];
    assert_eq!(diff(&changes, SAME_FILE, &[]).status, 1);
    assert_eq!(diff(&changes, SAME_FILE, &["--only", "settings"]).status, 0);
}

#[test]
fn acl_on_every_topic_does_not_excuse_a_misspelled_one() {
    let changes = [acl(ALLOW, ("*", 3), ("User:eve", "*"), 8, 3)];
    for (term, status) in [("acl:topic:t", 1), ("acl:topic:typo", 2)] {
        assert_eq!(diff(&changes, SAME_FILE, &["--only", term]).status, status, "{term}");
    }
}

#[test]
fn line_says_why() {
    let changes = [
        config(4, "", "log.retention.ms", Some("600000")),
        config(2, "t", "min.insync.replicas", None),
        acl(ALLOW, ("orders.", 4), ("User:eve", "*"), 3, 3),
        acl(DENY, ("orders.*", 3), ("User:eve", "*"), 3, 3),
    ];
    let text = diff(&changes, ("threads=8", "threads=0"), &[]).out;
    insta::assert_snapshot!(text.split("\n\n").nth(1).unwrap());
}

/// The log has no secret config, so only the file can make the gate blind.
#[test]
fn gate_cannot_tell_whether_a_masked_password_in_a_file_changed() {
    let without_passwords = FILE.lines().filter(|line| !line.contains("jaas")).collect::<Vec<_>>();
    for (file, expected) in [(FILE, 2), (&without_passwords.join("\n"), 0)] {
        let temp = tempfile::tempdir().unwrap();
        let node = temp.path().join("node");
        let bundle = temp.path().join("masked.tgz");
        write_node(&node, &base(), file);
        assert_eq!(kraftlens(["bundle", arg(&node), "--out", arg(&bundle)]).status, 0);

        let output = kraftlens(["diff", arg(&bundle), arg(&node), "--fail-on", "secret-changed"]);
        assert_eq!(output.status, expected, "{}{}", output.out, output.err);
    }
}
