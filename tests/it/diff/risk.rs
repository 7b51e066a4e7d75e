//! Every kind of risk, by a change of a small cluster that brings it.

use crate::made::*;
use crate::nodes::differences;
use kraftlens::diff::{RiskCode as R, Risks, Selection};
use kraftlens::ids::Uuid;
use kraftlens::record::{RecordBuilder, record};
use std::collections::BTreeSet;

/// What changes, and the risks of all that differs by it, the worst of each difference first.
fn changes() -> Vec<(Vec<RecordBuilder>, &'static [R])> {
    let gone = || record("RemoveTopicRecord", 0).set("TopicId", T);
    let set = |key: &str, value: &str| config(2, "t", key, Some(value));
    let of_broker = |of: &str, key: &str, value: &str| config(4, of, key, Some(value));
    let registered =
        |protocol, level, rack, configs: &[(&str, Option<&str>)]| vec![broker(1, protocol, level, rack, configs)];
    let reports = |key: &str, value: Option<&'static str>| {
        let change = |(name, old)| (name, if name == key { value } else { old });
        registered(3, 33, "a", &REPORTED.map(change))
    };
    let unset = |key: &str| config(2, "t", key, None);
    vec![
        (vec![gone()], &[R::TopicRemoved]),
        (
            vec![
                gone(),
                topic("t", U),
                partition(U, 0, &[1, 2, 3]),
                set("cleanup.policy", "compact"),
                set("min.insync.replicas", "2"),
                set("remote.storage.enable", "true"),
                set("retention.ms", "86400000"),
            ],
            &[R::TopicRecreated],
        ),
        // The configs of the former are gone with it, and the latter has fewer replicas.
        (
            vec![gone(), topic("t", U), partition(U, 0, &[3, 1])],
            &[R::TopicRecreated, R::ReplicasLost, R::CleanupChanged, R::MinIsrLowered, R::RemoteStorageDisabled],
        ),
        (vec![topic("t", T), partition(T, 0, &[1, 2, 3])], &[R::PartitionRemoved]),
        (vec![change(0).set("Leader", -1).set("Isr", vec![1])], &[R::PartitionOffline, R::IsrShrunk]),
        (
            vec![change(0).set("Leader", 3).set("Isr", vec![3]).set("LeaderRecoveryState", 1i8)],
            &[R::UncleanElection, R::UnderMinIsr, R::IsrShrunk],
        ),
        (vec![change(0).set("Isr", vec![1, 2])], &[R::IsrShrunk]),
        (
            vec![change(0).set("Replicas", vec![1, 2]).set("Isr", vec![1, 2]).set("Directories", vec![D1, D1])],
            &[R::ReplicasLost, R::IsrShrunk],
        ),
        // One that is on its way out does not count; as many come in, none is lost.
        (vec![change(0).set("RemovingReplicas", vec![3])], &[R::ReplicasLost]),
        (
            vec![
                change(0)
                    .set("Replicas", vec![1, 2, 3, 4])
                    .set("Directories", vec![D1, D1, D1, D1])
                    .set("AddingReplicas", vec![4])
                    .set("RemovingReplicas", vec![3]),
            ],
            &[],
        ),
        (
            vec![
                change(0)
                    .set("Replicas", vec![4, 5, 6])
                    .set("Isr", vec![4, 5, 6])
                    .set("Leader", 4)
                    .set("Directories", vec![D1, D1, D1]),
            ],
            &[R::ReplicasReplaced],
        ),
        (vec![change(0).set("Directories", vec![D1, Uuid::LOST, D1])], &[R::ReplicaDirectoryLost]),
        (vec![set("min.insync.replicas", "1")], &[R::MinIsrLowered]),
        (vec![set("min.insync.replicas", "3")], &[]),
        // Without its own setting the default of Kafka holds.
        (vec![unset("min.insync.replicas")], &[R::MinIsrLowered]),
        (vec![of_broker("", "min.insync.replicas", "2"), unset("min.insync.replicas")], &[]),
        (reports("min.insync.replicas", Some("1")), &[R::MinIsrLowered]),
        (reports("min.insync.replicas", None), &[R::MinIsrLowered]),
        (reports("default.replication.factor", Some("2")), &[R::DefaultReplicationLowered]),
        (reports("super.users", Some("User:eve")), &[R::AuthorizationChanged]),
        // That it is not reported may mean anything.
        (registered(3, 33, "a", &[]), &[]),
        (vec![of_broker("", "unclean.leader.election.enable", "TRUE")], &[R::UncleanElectionEnabled]),
        (vec![set("unclean.leader.election.enable", "true")], &[R::UncleanElectionEnabled]),
        (vec![set("retention.ms", "1000")], &[R::RetentionShortened]),
        (vec![set("retention.ms", "-1")], &[]),
        (vec![set("local.retention.ms", "1000")], &[R::RetentionShortened]),
        (vec![set("local.retention.ms", "-2")], &[]),
        (vec![set("local.retention.ms", "86400000")], &[]),
        (vec![set("local.retention.ms", "86399999")], &[R::RetentionShortened]),
        (vec![set("retention.ms", "-1"), set("local.retention.ms", "86400001")], &[]),
        (vec![set("local.retention.bytes", "86400000")], &[R::RetentionShortened]),
        (vec![set("retention.bytes", "5")], &[R::RetentionShortened]),
        (vec![of_broker("", "log.retention.hours", "1")], &[R::RetentionShortened]),
        (vec![set("cleanup.policy", "delete")], &[R::CleanupChanged]),
        (vec![set("cleanup.policy", "compact,delete")], &[R::CleanupChanged]),
        (vec![set("max.message.bytes", "1000")], &[R::MessageSizeLowered]),
        (vec![set("compression.type", "zstd")], &[]),
        (vec![unset("remote.storage.enable")], &[R::RemoteStorageDisabled]),
        (vec![of_broker("1", "ssl.client.auth", "none")], &[R::ListenerWeakened]),
        (vec![of_broker("1", "ssl.keystore.password", "other")], &[R::SecretChanged]),
        (vec![of_broker("1", "sasl.enabled.mechanisms", "PLAIN")], &[R::SecurityConfigChanged]),
        (vec![of_broker("", "listener.name.ext.sasl.enabled.mechanisms", "PLAIN")], &[R::SecurityConfigChanged]),
        (vec![no_acl(DENY)], &[R::DenyRemoved]),
        (vec![no_acl(ALLOW)], &[R::AclClosed]),
        (vec![acl(U, ("t", 3), ("User:eve", "*"), 4, 3)], &[R::AclOpened]),
        (vec![acl(U, ("t", 3), ("User:eve", "*"), 4, 2)], &[R::AclClosed]),
        (vec![acl(ALLOW, ("t", 3), ("User:*", "*"), 3, 3)], &[R::AclOpened, R::AclClosed]),
        (vec![scram("alice", 2, 2, 4096)], &[R::ScramWeakened]),
        (vec![scram("alice", 2, 9, 8192)], &[R::ScramChanged]),
        (vec![no_scram("alice", 2)], &[R::ScramWeakened]),
        (vec![no_scram("alice", 1)], &[R::ScramRemoved]),
        (vec![scram("eve", 2, 9, 8192)], &[R::ScramAdded]),
        (vec![token("new", "User:eve")], &[R::TokenAdded]),
        (vec![record("RemoveDelegationTokenRecord", 0).set("TokenId", "old")], &[R::TokenRemoved]),
        (registered(2, 33, "a", &REPORTED), &[R::ListenerWeakened]),
        (registered(3, 25, "a", &REPORTED), &[R::SoftwareOlder]),
        (registered(3, 34, "a", &REPORTED), &[]),
        (registered(3, 33, "b", &REPORTED), &[R::RackChanged]),
        (vec![controller(3000, 0, false)], &[R::ListenerWeakened]),
        (vec![controller(3000, 3, true)], &[R::Decommissioned]),
        (vec![controller(3001, 3, false)], &[R::Recommissioned]),
        (vec![record("UnregisterControllerRecord", 0).set("ControllerId", 3000)], &[R::ControllerRemoved]),
        (vec![record("UnregisterBrokerRecord", 0).set("BrokerId", 1).set("BrokerEpoch", 10i64)], &[R::BrokerRemoved]),
        (
            vec![
                record("BrokerRegistrationChangeRecord", 2)
                    .set("BrokerId", 1)
                    .set("BrokerEpoch", 10i64)
                    .set("Fenced", 1i8)
                    .set("LogDirs", vec![D1]),
            ],
            &[R::LogDirectoryLost, R::BrokerFenced],
        ),
        (vec![voters(&[(3000, 1, "c0"), (3001, 2, "c1")])], &[R::VoterRemoved]),
        (
            vec![voters(&[(3000, 1, "c0"), (3001, 9, "c1"), (3002, 3, "elsewhere"), (3003, 4, "c3")])],
            &[R::VoterReplaced, R::VoterMoved, R::VoterAdded],
        ),
        (vec![feature("metadata.version", 23)], &[R::FeatureLowered]),
        // 4.3-IV0 changed metadata.
        (vec![feature("metadata.version", 30)], &[R::FeatureRaised]),
        (vec![feature("group.version", 0)], &[R::FeatureLowered]),
        (vec![feature("share.version", 1)], &[]),
        (vec![record("KRaftVersionRecord", 0).set("KRaftVersion", 1i16)], &[R::FeatureRaised]),
        (vec![producer_ids(4000)], &[R::ProducerIdsWentBack]),
        (vec![producer_ids(6000)], &[]),
        (vec![record("ZkMigrationStateRecord", 0).set("ZkMigrationState", 1i8)], &[R::MigrationChanged]),
        (vec![quota(&[("user", Some("alice"))], "producer_byte_rate", Some(10.0))], &[R::QuotaTightened]),
        (vec![quota(&[("user", Some("alice"))], "producer_byte_rate", None)], &[R::QuotaLoosened]),
        (vec![quota(&[("user", None)], "producer_byte_rate", Some(1.0))], &[R::QuotaTightened]),
    ]
}

#[test]
fn every_change_has_the_risks_that_it_brings_and_no_others() {
    let before = state(&cluster());
    let mut wrong = Vec::new();
    for (change, codes) in changes() {
        let mut records = cluster();
        records.extend(change.clone());
        let after = state(&records);
        let all = differences(&before, &after, &Selection::default());
        assert!(!all.is_empty(), "{change:?}");
        let risks = Risks::between(&before, &after);
        let found: Vec<R> = all
            .iter()
            .flat_map(|difference| risks.of(difference))
            .map(|risk| {
                assert!(!risk.reason.is_empty());
                risk.code
            })
            .collect();
        if found != codes {
            let shown = change.iter().map(|record| format!("{record:?}"));
            let shown = shown.collect::<Vec<_>>().join("\n  ");
            wrong.push(format!("{shown}\n  found {found:?}, not {codes:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_kind_of_risk_is_untried() {
    let tried: BTreeSet<R> = changes().iter().flat_map(|(_, codes)| *codes).copied().collect();
    let untried: Vec<_> = R::ALL.iter().filter(|code| !tried.contains(code)).collect();
    assert_eq!(untried, [] as [&R; 0]);
}

#[test]
fn the_page_lists_every_kind() {
    let page = std::fs::read_to_string(crate::support::project().join("docs/diff.md")).unwrap();
    let rows: Vec<String> = page
        .lines()
        .skip_while(|line| !line.starts_with("| danger |"))
        .skip(2)
        .take_while(|line| line.starts_with("| "))
        .map(str::to_owned)
        .collect();
    let expected =
        R::ALL.iter().map(|code| format!("| {} | `{}` | {} |", code.danger().name(), code.name(), code.reason()));
    assert_eq!(rows, expected.collect::<Vec<_>>());
}

#[test]
fn a_rule_under_another_id_brings_no_risk() {
    let before = state(&cluster());
    let mut records = cluster();
    records.extend([no_acl(ALLOW), acl(U, ("t", 3), ("User:alice", "*"), 3, 3)]);
    let after = state(&records);
    let selection = Selection { volatile: true, ..crate::nodes::only(&["acl"]) };
    let all = differences(&before, &after, &selection);
    assert_eq!(all.len(), 1);
    assert_eq!(Risks::between(&before, &after).of(&all[0]), []);
}

#[test]
fn what_a_selection_leaves_out_brings_no_risk() {
    let before = state(&cluster());
    let mut records = cluster();
    records.push(change(0).set("Isr", vec![1]).set("LeaderRecoveryState", 1i8));
    let after = state(&records);
    let codes = |ignore: &[&str]| -> Vec<R> {
        let selection =
            Selection { ignore: ignore.iter().map(|word| word.parse().unwrap()).collect(), ..Selection::default() };
        let risks = Risks::between(&before, &after);
        let all = differences(&before, &after, &selection);
        let all = all.iter().flat_map(|difference| risks.of(difference));
        all.map(|risk| risk.code).collect()
    };
    assert_eq!(codes(&[]), [R::UncleanElection, R::UnderMinIsr, R::IsrShrunk]);
    assert_eq!(codes(&["isr"]), [R::UncleanElection]);
    assert_eq!(codes(&["isr", "leaderRecoveryState"]), []);
}
