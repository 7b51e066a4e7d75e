//! Rules on what ordinary operations leave behind, and on the files of several nodes.

use super::{audit_records, fixes, problem};
use crate::support::builder::*;
use itertools::Itertools as _;
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::base::problem::Severity::{self, Error, Info, Warning};
use kraftlens::internal::diagnosis::rule_runner::operations::Presence;
use kraftlens::internal::diagnosis::rule_runner::{Audit, AuditOptions};
use kraftlens::internal::log::ServerProperties;
use kraftlens::internal::record::{RecordBuilder, record};

/// Audits the base cluster and `more`, one record per second, with these `server.properties`.
fn audit_with(more: &[RecordBuilder], files: &[String]) -> Audit {
    let mut options = AuditOptions::default();
    for text in files {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        options.node_configs.push(ServerProperties::read_from_disk(file.path()).unwrap());
    }
    let records: Vec<_> = (0..).zip([&cluster(), more].concat()).collect();
    audit_records(&records, &options)
}

/// The file of a broker, or of a controller from id 3000 on.
fn file(id: i32, lines: &str) -> String {
    let role = if id < 3000 { "broker" } else { "controller" };
    format!("node.id={id}\nprocess.roles={role}\n{lines}\n")
}

fn severity(audit: &Audit, code: &str) -> Option<Severity> {
    let mut problems = audit.rule_problems.iter();
    problems.find(|problem| problem.code.as_str() == code).map(|problem| problem.severity)
}

fn minutes(count: usize) -> Vec<RecordBuilder> {
    vec![record("NoOpRecord", 0); count * 60]
}

/// Every set of replicas, under every way to put four brokers into two racks or none.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn single_rack_counts_the_replicated_partitions_that_one_rack_takes_down() {
    let replica_sets: Vec<Vec<i32>> = (0..4).powerset().skip(1).collect();
    for racks in (0..4).map(|_| ["", "a", "b"]).multi_cartesian_product() {
        let mut records = vec![feature("metadata.version", 29), topic("t", T)];
        records.extend((0..).zip(&racks).map(|(id, rack)| broker(id, 3, 33, rack, &[])));
        records.extend((0..).zip(&replica_sets).map(|(id, replicas)| partition(T, id, replicas)));
        let audit = audit_records(&(0..).zip(records).collect_vec(), &AuditOptions::default());

        // A rack of n brokers has 2^n - n - 1 subsets of two or more.
        let sizes = ["a", "b"].map(|name| racks.iter().filter(|rack| **rack == name).count());
        let expected: usize =
            if sizes.contains(&0) { 0 } else { sizes.iter().map(|n| (1 << n) - n - 1).sum() };
        assert_eq!(super::reported_objects("single-rack", &audit).len(), expected, "{racks:?}");
    }
}

/// The records of kafka-reassign-partitions.sh with --execute --throttle, and later with --verify.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn throttle_is_a_warning_only_well_after_its_reassignment() {
    const LIST: &str = "follower.replication.throttled.replicas";
    const RATE: &str = "follower.replication.throttled.rate";
    let begin = partition_change(0).set("RemovingReplicas", vec![3]);
    let end = partition_change(0).set("RemovingReplicas", Vec::<i32>::new());
    let steps = [
        (vec![config(2, "t", LIST, Some("*"))], None),
        (vec![config(4, "2", RATE, Some("10000"))], Some(Info)),
        (minutes(11), Some(Info)),
        (vec![config(2, "t", LIST, Some("0:2"))], Some(Info)),
        (vec![begin], None),
        (minutes(11), None),
        (vec![end], Some(Info)),
        (minutes(9), Some(Info)),
        (minutes(2), Some(Warning)),
        // A replica that falls behind is the very harm, and no sign of a new move.
        (vec![partition_change(0).set("Isr", vec![1, 3])], Some(Warning)),
        (vec![config(2, "t", LIST, Some(""))], None),
    ];

    let mut records = Vec::new();
    for (index, (more, expected)) in steps.into_iter().enumerate() {
        records.extend(more);
        assert_eq!(severity(&audit_with(&records, &[]), "leftover-throttle"), expected, "{index}");
    }
}

#[test]
fn only_an_empty_broker_is_leaving() {
    // Real Kafka skips the controlled shutdown of a broker that leads nothing.
    for (id, was_shut_down, expected) in [(4, true, true), (4, false, true), (3, true, false)] {
        let up = broker(id, 3, 33, "c", &[]);
        let down = up.clone().set("Fenced", true).set("InControlledShutdown", was_shut_down);
        let audit = if was_shut_down {
            audit_with(&[down], &[])
        } else {
            audit_with(&[up, super::brokers::fence(id)], &[])
        };
        assert_eq!(severity(&audit, "stale-broker"), expected.then_some(Info));
        assert_eq!(severity(&audit, "broker-down").is_none(), expected);
    }
}

/// Audits the base cluster and more records, with what one node's files show about its process.
fn audit_with_presence(more: &[RecordBuilder], node: i32, presence: Presence) -> Audit {
    let records: Vec<_> = (0..).zip(cluster().into_iter().chain(more.iter().cloned())).collect();
    let node_presence = [(NodeId(node), presence)].into();
    audit_records(&records, &AuditOptions { node_presence, ..AuditOptions::default() })
}

#[test]
fn stopped_voter_is_a_note_for_five_minutes() {
    for (presence, expected) in [
        (Presence::Stopped { lag_ms: 299_000 }, Some(Info)),
        (Presence::Stopped { lag_ms: 300_000 }, Some(Warning)),
        (Presence::Absent, None),
    ] {
        let audit = audit_with_presence(&[], 3000, presence);
        assert_eq!(severity(&audit, "stopped-voter"), expected, "{presence:?}");
    }
}

#[test]
fn fenced_broker_whose_process_runs_is_not_started() {
    for (presence, is_started) in
        [(Presence::Running { has_caught_up: true }, false), (Presence::Absent, true)]
    {
        let audit = audit_with_presence(&[super::brokers::fence(3)], 3, presence);
        let advice = fixes(problem(&audit, "broker-down"));
        assert_eq!(advice.contains("start broker 3"), is_started, "{advice}");
    }
}

#[test]
fn offline_partition_is_an_error_at_once_if_the_cluster_is_seen_to_run() {
    let stop = super::brokers::fence(3).set("InControlledShutdown", 1i8);
    let offline = partition(U, 0, &[3]).set("Leader", -1);
    let records = [topic("u", U), offline, stop];
    for (presence, expected) in
        [(Presence::Running { has_caught_up: true }, Error), (Presence::Following, Warning)]
    {
        let audit = audit_with_presence(&records, 1, presence);
        assert_eq!(severity(&audit, "broker-down"), Some(expected), "{presence:?}");
    }
}

#[test]
fn broker_that_came_after_a_crash_may_be_a_replacement() {
    let crash = super::brokers::fence(3);
    let arrival = broker(4, 3, 33, "c", &[]);
    for (records, expected) in [([crash.clone(), arrival.clone()], true), ([arrival, crash], false)]
    {
        let advice = fixes(problem(&audit_with(&records, &[]), "broker-down"));
        assert_eq!(advice.contains("kafka-reassign-partitions.sh"), expected, "{advice}");
    }
}

#[test]
fn inter_broker_user_needs_a_credential_of_its_mechanism() {
    let cases = [
        ("SASL_SSL", r#"username="alice" password="x""#, 2, Some(Error)),
        ("SASL_SSL", "password = x username = alice", 2, Some(Error)),
        ("SASL_SSL", r#"username="alice" password="x""#, 1, None),
        ("SASL_SSL", r#"username="alice" password="x username=y""#, 1, None),
        ("SASL_SSL", r#"username="${env:USER}" password="x""#, 2, None),
        ("SASL_SSL", r#"username="id" password="x" tokenauth="true""#, 2, None),
        ("SSL", r#"username="alice" password="x""#, 2, None),
    ];
    for (protocol, options, deleted_mechanism, expected) in cases {
        let lines = format!(
            "inter.broker.listener.name=EXT\nlistener.security.protocol.map=EXT:{protocol}\n\
             sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n\
             listener.name.ext.scram-sha-512.sasl.jaas.config=ScramLoginModule required {options};"
        );
        let audit = audit_with(&[remove_scram("alice", deleted_mechanism)], &[file(2, &lines)]);
        assert_eq!(severity(&audit, "missing-inter-broker-user"), expected, "{lines}");
    }
}

#[test]
fn files_are_compared_by_role() {
    const AUTHORIZER: &str =
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    const DRIFT: &[&str] = &["static-config-drift"];
    const MISMATCH: &[&str] = &["config-mismatch"];
    // Only the files are compared, so broker 1 reports nothing.
    let silent = [broker(1, 3, 33, "a", &[])];
    // The first node has the line, and the second lacks it.
    let cases = [
        (AUTHORIZER, 11, 3000, DRIFT),
        ("inter.broker.listener.name=INT", 1, 3000, MISMATCH),
        ("inter.broker.listener.name=ext", 1, 3000, &[]),
        ("min.insync.replicas=2", 11, 12, DRIFT),
        ("min.insync.replicas=2", 11, 3000, &[]),
        ("min.insync.replicas=1", 11, 12, &[]),
        ("min.insync.replicas=${env:MIN}", 11, 12, &[]),
        ("delete.topic.enable=false", 11, 3000, MISMATCH),
        ("delete.topic.enable=false", 3000, 11, &[]),
        ("delete.topic.enable=TRUE", 3000, 3002, &[]),
        ("num.partitions=6", 3000, 3002, DRIFT),
        ("num.partitions=6", 11, 3000, MISMATCH),
        ("num.io.threads=16", 11, 12, DRIFT),
        ("log.retention.hours=1", 11, 12, DRIFT),
        ("log.retention.minutes=10080", 11, 12, &[]),
        // The cluster default overrides it.
        ("unclean.leader.election.enable=true", 3000, 3002, &[]),
    ];
    for (line, with, without, expected) in cases {
        let complete = |id, line| file(id, &format!("listeners=PLAINTEXT://:9092\n{line}"));
        let audit = audit_with(&silent, &[complete(with, line), complete(without, "")]);
        let mut codes = [DRIFT, MISMATCH].concat();
        codes.retain(|code| severity(&audit, code).is_some());
        assert_eq!(codes, expected, "{line} on {with}, not on {without}");
    }

    // An excerpt says nothing about the keys that it lacks.
    let audit = audit_with(&silent, &[file(11, AUTHORIZER), file(3000, "")]);
    assert_eq!(severity(&audit, "static-config-drift"), None);
}

#[test]
fn tiered_storage_may_be_switched_off_once_no_topic_uses_it() {
    let files = [file(2, ""), file(3000, "")];
    let mut records = vec![topic("__remote_log_metadata", U)];
    assert_eq!(severity(&audit_with(&records, &files), "tiered-storage-mismatch"), Some(Warning));

    records.push(config(2, "t", "remote.storage.enable", None));
    assert_eq!(severity(&audit_with(&records, &files), "tiered-storage-mismatch"), None);
}

#[test]
fn unknown_topic_configs_are_deleted_in_one_command() {
    let keys = ["message.format.version", "message.timestamp.difference.max.ms"];
    let kafka_4_0 = vec![feature_range("metadata.version", 7, 25)];
    let mut records = vec![
        feature("metadata.version", 25),
        controller(3000, 3, false).set("Features", kafka_4_0),
        topic("t", T),
    ];
    records.extend(keys.map(|key| config(2, "t", key, Some("3"))));

    let audit = audit_records(&(0..).zip(records).collect_vec(), &AuditOptions::default());
    let [fix] = &problem(&audit, "dropped-config").fixes[..] else { panic!("not one fix") };
    let argv = &fix.command_to_run().unwrap().argv;
    assert!(argv.ends_with(&["--delete-config".to_owned(), keys.join(",")]), "{argv:?}");
}

#[test]
fn config_of_other_software_gets_no_command_that_deletes_it() {
    let audit = audit_with(&[config(2, "t", "diskless.enable", Some("true"))], &[]);
    let fixes = &problem(&audit, "dropped-config").fixes;
    assert!(fixes.iter().all(|fix| fix.command_to_run().is_none()), "{fixes:?}");
}

/// Kafka 4.0 supports levels up to 25, and 4.2 up to 29.
#[test]
fn registrations_show_whether_a_removed_config_freezes_its_topic() {
    for (max_level, key, expected) in [
        (25, "message.format.version", Warning),
        (29, "message.format.version", Info),
        (25, "confluent.tier.enable", Info),
    ] {
        let records = [
            feature("metadata.version", 25),
            controller(3000, 3, false)
                .set("Features", vec![feature_range("metadata.version", 7, max_level)]),
            broker(1, 3, max_level, "a", &[]),
            topic("t", T),
            config(2, "t", key, Some("3")),
        ];
        let audit = audit_records(&(0..).zip(records).collect_vec(), &AuditOptions::default());
        assert_eq!(severity(&audit, "dropped-config"), Some(expected), "{max_level} {key}");
    }
}

#[test]
fn dynamic_quorum_has_no_static_voters_to_edit() {
    let cases = [
        ("decommissioned-controller", record("NoOpRecord", 0)),
        ("decommissioned-controller", feature("metadata.version", 33)),
        ("returned-controller", controller(3005, 3, false)),
    ];
    for (code, last) in cases {
        let audit = audit_with(&[controller(3005, 3, true), last], &[]);
        assert!(!fixes(problem(&audit, code)).contains("controller.quorum.voters"), "{code}");
    }
}

#[test]
fn controller_below_the_finalized_level_is_not_just_in_the_way_of_upgrades() {
    for (level, expected) in [(21, [Some(Warning), None]), (29, [None, Some(Warning)])] {
        let ranges = vec![feature_range("metadata.version", 7, level)];
        let returned = controller(3005, 3, false).set("Features", ranges);
        let audit = audit_with(&[controller(3005, 3, true), returned], &[]);
        let found = ["unsupported-feature", "stale-controller"].map(|code| severity(&audit, code));
        assert_eq!(found, expected, "{level}");
    }
}
