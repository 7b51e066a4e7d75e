//! Every risk code, each triggered by a change to a small cluster.

use crate::support::builder::*;
use crate::support::sweep;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::diff::{
    AssessedDifference, Comparison, RiskCode as R, RiskLevel, Selection,
};
use kraftlens::internal::image::State;
use kraftlens::internal::log::ServerProperties;
use kraftlens::internal::record::{RecordBuilder, record};
use std::collections::BTreeSet;

fn compare(before: &State, after: &State, selection: &Selection) -> Vec<AssessedDifference> {
    let mut all = Vec::new();
    let files = [ServerProperties::read_from_disk(super::default_properties().as_ref()).unwrap()];
    let comparison = Comparison::new(before, after, selection).with_server_properties(&files);
    let Ok(_) = comparison.run(&mut |change| {
        all.push(change);
        Ok::<_, std::convert::Infallible>(())
    });
    all
}

/// The records of each change, and the risks of all resulting differences, worst first within a
/// difference.
#[expect(clippy::too_many_lines, reason = "a table of changes")]
pub(super) fn changes() -> Vec<(Vec<RecordBuilder>, &'static [R])> {
    let remove_topic = || record("RemoveTopicRecord", 0).set("TopicId", T);
    let set = |key: &str, value: &str| config(2, "t", key, Some(value));
    let broker_config =
        |broker_id: &str, key: &str, value: &str| config(4, broker_id, key, Some(value));
    let registered = |protocol, level, rack, configs: &[(&str, Option<&str>)]| {
        vec![broker(1, protocol, level, rack, configs)]
    };
    let reports = |key: &str, value: Option<&'static str>| {
        let change = |(name, old)| (name, if name == key { value } else { old });
        registered(3, 33, "a", &STATIC_CONFIGS.map(change))
    };
    let unset = |key: &str| config(2, "t", key, None);
    let new_topic = |key: &str, value: &str, default: &str| {
        vec![
            broker_config("", key, default),
            topic("u", U),
            partition(U, 0, &[1, 2, 3]),
            config(2, "u", key, Some(value)),
        ]
    };
    vec![
        (vec![remove_topic()], &[R::TopicRemoved]),
        (
            vec![
                remove_topic(),
                topic("t", U),
                partition(U, 0, &[1, 2, 3]),
                set("cleanup.policy", "compact"),
                set("min.insync.replicas", "2"),
                set("remote.storage.enable", "true"),
                set("retention.ms", "86400000"),
            ],
            &[R::TopicRecreated],
        ),
        // The old topic's configs are deleted with it, and the new topic has fewer replicas.
        (
            vec![remove_topic(), topic("t", U), partition(U, 0, &[3, 1])],
            &[
                R::TopicRecreated,
                R::CleanupPolicyAdded,
                R::RemoteStorageDisabled,
                R::MinIsrLowered,
                R::ConfigChanged,
                // Partition 0 has a risk of its own.
                R::TopicRecreated,
                R::ReplicasReduced,
            ],
        ),
        // A new topic is judged against what it would have inherited.
        (
            new_topic("unclean.leader.election.enable", "true", "false"),
            &[R::UncleanElectionEnabled],
        ),
        (new_topic("unclean.leader.election.enable", "false", "false"), &[]),
        // Only the cluster's default has the risk.
        (new_topic("unclean.leader.election.enable", "true", "true"), &[R::UncleanElectionEnabled]),
        (new_topic("min.insync.replicas", "1", "2"), &[R::MinIsrLowered, R::ConfigChanged]),
        (new_topic("min.insync.replicas", "2", "2"), &[R::ConfigChanged]),
        (new_topic("min.insync.replicas", "3", "2"), &[R::MinIsrAboveReplicas, R::ConfigChanged]),
        (new_topic("min.insync.replicas", "4", "2"), &[R::MinIsrAboveReplicas, R::ConfigChanged]),
        (vec![topic("u", U), partition(U, 0, &[2])], &[R::SingleReplica]),
        (vec![topic("u", U), partition(U, 0, &[2, 3])], &[]),
        (vec![topic("u", U), config(2, "u", "retention.ms", Some("1"))], &[]),
        (vec![topic("t", T), partition(T, 0, &[1, 2, 3])], &[R::PartitionRemoved]),
        (
            vec![partition_change(0).set("Leader", -1).set("Isr", vec![1])],
            &[R::PartitionOffline, R::IsrShrunk],
        ),
        (
            vec![
                partition_change(0)
                    .set("Leader", 3)
                    .set("Isr", vec![3])
                    .set("LeaderRecoveryState", 1i8),
            ],
            &[R::UncleanElection, R::UnderMinIsr, R::IsrShrunk],
        ),
        (vec![partition_change(0).set("Isr", vec![1, 2])], &[R::IsrShrunk]),
        (
            vec![
                partition_change(0)
                    .set("Replicas", vec![1, 2])
                    .set("Isr", vec![1, 2])
                    .set("Directories", vec![D1, D1]),
            ],
            &[R::ReplicasReduced, R::IsrShrunk],
        ),
        // A replica that is being removed does not count, but there is no risk if as many are being
        // added.
        (vec![partition_change(0).set("RemovingReplicas", vec![3])], &[R::ReplicasReduced]),
        (
            vec![
                partition_change(0)
                    .set("Replicas", vec![1, 2, 3, 4])
                    .set("Directories", vec![D1, D1, D1, D1])
                    .set("AddingReplicas", vec![4])
                    .set("RemovingReplicas", vec![3]),
            ],
            &[],
        ),
        (
            vec![
                partition_change(0)
                    .set("Replicas", vec![4, 5, 6])
                    .set("Isr", vec![4, 5, 6])
                    .set("Leader", 4)
                    .set("Directories", vec![D1, D1, D1]),
            ],
            &[R::AllReplicasReplaced],
        ),
        (
            vec![partition_change(0).set("Directories", vec![D1, Uuid::LOST, D1])],
            &[R::ReplicaDirectoryLost],
        ),
        (vec![partition(T, 2, &[1, 2, 3])], &[R::KeyedPartitionsAdded]),
        (
            vec![partition(T, 2, &[1, 2, 3]), set("cleanup.policy", "delete")],
            &[R::PartitionsAdded, R::CleanupPolicyAdded],
        ),
        (vec![set("min.insync.replicas", "1")], &[R::MinIsrLowered]),
        (vec![set("min.insync.replicas", "3")], &[R::MinIsrAboveReplicas]),
        (vec![set("min.insync.replicas", "4")], &[R::MinIsrAboveReplicas]),
        (vec![broker_config("", "max.connections", "0")], &[R::ExtremeValue]),
        (vec![broker_config("", "max.connections", "5000")], &[R::ConfigChanged]),
        // Without the topic's own setting, the default of brokers 2 and 3 applies.
        (vec![unset("min.insync.replicas")], &[R::MinIsrLowered]),
        (
            vec![broker_config("", "min.insync.replicas", "2"), unset("min.insync.replicas")],
            &[R::ConfigChanged],
        ),
        // The only topic has a value of its own.
        (reports("min.insync.replicas", Some("1")), &[R::DefaultWeakened]),
        (reports("min.insync.replicas", None), &[R::DefaultWeakened]),
        (reports("default.replication.factor", Some("2")), &[R::DefaultReplicationLowered]),
        (reports("super.users", Some("User:admin;User:eve")), &[R::AuthorizationChanged]),
        // Nothing shows as which user the nodes connect.
        (reports("super.users", Some("User:eve")), &[R::NodesCutOff, R::AuthorizationChanged]),
        // A broker that reports no static configs may have any values, so there is no risk.
        (registered(3, 33, "a", &[]), &[]),
        (
            vec![broker_config("", "unclean.leader.election.enable", "TRUE")],
            &[R::UncleanElectionEnabled],
        ),
        (vec![set("unclean.leader.election.enable", "true")], &[R::UncleanElectionEnabled]),
        // The topic is only compacted.
        (vec![set("retention.ms", "1000")], &[R::ConfigChanged]),
        (
            vec![set("cleanup.policy", "compact,delete"), set("retention.ms", "1000")],
            &[R::CleanupPolicyAdded, R::RetentionCut],
        ),
        (
            vec![set("cleanup.policy", "delete"), set("retention.ms", "-1")],
            &[R::ConfigChanged, R::ConfigChanged],
        ),
        (vec![set("retention.ms", "-1")], &[R::ConfigChanged]),
        (vec![set("local.retention.ms", "1000")], &[R::RetentionShortened]),
        (vec![set("local.retention.ms", "-2")], &[]),
        (vec![set("local.retention.ms", "86400000")], &[R::ConfigChanged]),
        (vec![set("local.retention.ms", "86399999")], &[R::RetentionShortened]),
        (
            vec![set("retention.ms", "-1"), set("local.retention.ms", "86400001")],
            &[R::ConfigChanged, R::ConfigChanged],
        ),
        (vec![set("local.retention.bytes", "86400000")], &[R::RetentionShortened]),
        (
            vec![set("cleanup.policy", "delete"), set("retention.bytes", "5")],
            &[R::CleanupPolicyAdded, R::RetentionCut],
        ),
        (vec![broker_config("", "log.retention.ms", "3600000")], &[R::DefaultWeakened]),
        // Kafka cannot change this synonym dynamically, so brokers ignore it.
        (vec![broker_config("", "log.retention.hours", "1")], &[]),
        (vec![set("cleanup.policy", "delete")], &[R::CleanupPolicyAdded]),
        (vec![set("cleanup.policy", "compact,delete")], &[R::CleanupPolicyAdded]),
        (vec![set("max.message.bytes", "1000")], &[R::ExtremeValue]),
        (vec![set("max.message.bytes", "500000")], &[R::MessageSizeLowered]),
        (vec![set("compression.type", "zstd")], &[R::ConfigChanged]),
        (vec![set("compression.type", "producer")], &[]),
        (vec![unset("remote.storage.enable")], &[R::RemoteStorageDisabled]),
        (vec![broker_config("1", "ssl.client.auth", "none")], &[R::ListenerWeakened]),
        (vec![broker_config("1", "ssl.keystore.password", "other")], &[R::SecretChanged]),
        (vec![broker_config("1", "sasl.enabled.mechanisms", "PLAIN")], &[R::SecurityConfigChanged]),
        (
            vec![broker_config("1", "listener.name.ext.sasl.enabled.mechanisms", "PLAIN")],
            &[R::SecurityConfigChanged],
        ),
        // Brokers ignore it as a cluster-wide default.
        (vec![broker_config("", "listener.name.ext.sasl.enabled.mechanisms", "PLAIN")], &[]),
        (
            vec![remove_acl(DENY), acl(U, ("pay", 3), ("User:bob", "*"), 4, 3)],
            &[R::AclWidened, R::DenyRemoved, R::AclWidened],
        ),
        (vec![remove_acl(ALLOW)], &[R::LockedOut, R::AclNarrowed]),
        // It is no excuse that the user is gone too, or that another one reads the topic.
        (
            vec![remove_acl(ALLOW), remove_scram("alice", 1), remove_scram("alice", 2)],
            &[
                R::LockedOut,
                R::AclNarrowed,
                R::LockedOut,
                R::ScramRemoved,
                R::LockedOut,
                R::ScramRemoved,
            ],
        ),
        (
            vec![remove_acl(ALLOW), acl(U, ("t", 3), ("User:eve", "*"), 3, 3)],
            &[R::AclWidened, R::LockedOut, R::AclNarrowed],
        ),
        // The topic is gone too, or a prefix takes over.
        (vec![remove_acl(ALLOW), remove_topic()], &[R::TopicRemoved, R::AclNarrowed]),
        (vec![remove_acl(ALLOW), acl(U, ("t", 4), ("User:alice", "*"), 3, 3)], &[R::AclWidened]),
        (
            vec![remove_scram("alice", 1), remove_scram("alice", 2)],
            &[R::LockedOut, R::ScramRemoved, R::LockedOut, R::ScramRemoved],
        ),
        (vec![acl(U, ("t", 3), ("User:eve", "*"), 4, 3)], &[R::AclWidened]),
        (
            vec![acl(U, ("t", 3), ("User:*", "*"), 3, 2)],
            &[R::LockedOut, R::AclClosedWidely, R::AclNarrowed],
        ),
        (vec![acl(ALLOW, ("t", 3), ("User:*", "*"), 3, 3)], &[R::AclOpenedWidely, R::AclWidened]),
        (vec![scram("alice", 2, 2, 4096)], &[R::ScramWeakened]),
        (vec![scram("alice", 2, 9, 8192)], &[R::ScramPasswordChanged]),
        (vec![remove_scram("alice", 2)], &[R::ScramWeakened]),
        (vec![remove_scram("alice", 1)], &[R::ScramRemoved]),
        (vec![scram("eve", 2, 9, 8192)], &[R::ScramAdded]),
        (vec![token("new", "User:eve")], &[R::TokenAdded]),
        (vec![record("RemoveDelegationTokenRecord", 0).set("TokenId", "old")], &[R::TokenRemoved]),
        (registered(2, 33, "a", &STATIC_CONFIGS), &[R::ClientsCutOff, R::ListenerWeakened]),
        (registered(3, 25, "a", &STATIC_CONFIGS), &[R::SoftwareOlder]),
        (registered(3, 34, "a", &STATIC_CONFIGS), &[]),
        (registered(3, 33, "b", &STATIC_CONFIGS), &[R::RackChanged]),
        (vec![controller(3000, 0, false)], &[R::ClientsCutOff, R::ListenerWeakened]),
        (vec![controller(3000, 3, true)], &[R::VoterDecommissioned, R::Decommissioned]),
        (vec![controller(4000, 3, true)], &[R::Decommissioned]),
        (vec![controller(3001, 3, false)], &[R::Recommissioned]),
        (
            vec![record("UnregisterControllerRecord", 0).set("ControllerId", 3000)],
            &[R::VoterDecommissioned, R::ControllerRemoved],
        ),
        (
            vec![record("UnregisterBrokerRecord", 0).set("BrokerId", 1).set("BrokerEpoch", 10i64)],
            &[R::BrokerRemoved],
        ),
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
        (
            vec![
                broker(1, 3, 33, "a", &STATIC_CONFIGS).set("LogDirs", vec![D2]),
                partition_change(0).set("Directories", vec![D2, D1, D1]),
            ],
            &[R::LogDirectoryLost, R::DirectoryReplaced],
        ),
        (vec![voters(&[(3000, 1, "c0"), (3001, 2, "c1")])], &[R::QuorumTooSmall, R::VoterRemoved]),
        (
            vec![voters(&[
                (3000, 1, "c0"),
                (3001, 9, "c1"),
                (3002, 3, "elsewhere"),
                (3003, 4, "c3"),
            ])],
            &[R::VoterReplaced, R::VoterEndpointChanged, R::VoterAdded],
        ),
        (vec![feature("metadata.version", 23)], &[R::FeatureLowered]),
        // 4.3-IV0 changed metadata.
        (vec![feature("metadata.version", 30)], &[R::UpgradeIrreversible]),
        (vec![feature("group.version", 0)], &[R::FeatureLowered]),
        (vec![feature("share.version", 1)], &[R::FeatureRaised]),
        (
            vec![record("KRaftVersionRecord", 0).set("KRaftVersion", 1i16)],
            &[R::UpgradeIrreversible],
        ),
        (vec![producer_ids(4000)], &[R::ProducerIdsWentBack]),
        (
            vec![record("ZkMigrationStateRecord", 0).set("ZkMigrationState", 1i8)],
            &[R::MigrationChanged],
        ),
        (
            vec![quota(&[("user", Some("alice"))], "producer_byte_rate", Some(10.0))],
            &[R::QuotaTooLow],
        ),
        (vec![quota(&[("user", Some("alice"))], "producer_byte_rate", None)], &[R::QuotaLoosened]),
        (vec![quota(&[("user", None)], "producer_byte_rate", Some(1.0))], &[R::QuotaTooLow]),
        (vec![quota(&[("user", None)], "producer_byte_rate", Some(1e6))], &[R::QuotaTightened]),
        // Without her own quota, alice gets the default.
        (
            vec![
                quota(&[("user", None)], "producer_byte_rate", Some(1.0)),
                quota(&[("user", Some("alice"))], "producer_byte_rate", None),
            ],
            &[R::QuotaTooLow, R::QuotaTooLow],
        ),
    ]
}

#[test]
fn each_change_has_exactly_its_risks() {
    let before = state(&cluster());
    let mut wrong = Vec::new();
    for (change, codes) in sweep::one_in(3, changes()) {
        let mut records = cluster();
        records.extend(change.clone());
        let after = state(&records);
        let all = compare(&before, &after, &Selection::default());
        assert!(!all.is_empty(), "{change:?}");

        let found: Vec<R> = all
            .iter()
            .flat_map(|change| &change.risks)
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

/// Otherwise a gate would pass the same change if it were unrated.
#[test]
fn each_risk_declares_the_changes_that_have_it() {
    let before = state(&cluster());
    for (records, _) in sweep::one_in(3, changes()) {
        let after = state(&[cluster(), records].concat());
        for change in compare(&before, &after, &Selection::default()) {
            for risk in &change.risks {
                let mut parts = change.configs.iter().chain([&change]);
                assert!(parts.any(|it| it.can_have_any_risk(&[risk.code])), "{change:?}");
            }
        }
    }
}

#[test]
fn every_risk_code_is_tested() {
    let mut tested: BTreeSet<R> = changes().iter().flat_map(|(_, codes)| *codes).copied().collect();
    tested.extend(super::effects::edits().into_iter().map(|edit| edit.code));
    // It needs old brokers, which the case `short-retention` has.
    tested.insert(R::RetentionIgnored);
    let untested: Vec<_> = R::ALL.iter().filter(|code| !tested.contains(code)).collect();
    assert_eq!(untested, [] as [&R; 0]);
}

#[test]
fn exactly_the_high_risks_have_a_threshold() {
    for code in R::ALL {
        assert_eq!(code.threshold().is_some(), code.level() == RiskLevel::High, "{code}");
    }
}

#[test]
fn reassignment_is_no_new_replication_factor_in_another_cluster() {
    let by_name = Selection { is_cross_cluster: true, ..Selection::default() };
    let before = state(&cluster());
    for (removing, is_change) in [(vec![3], false), (vec![], true)] {
        let mut records = cluster();
        records.push(
            partition_change(0)
                .set("Replicas", vec![1, 2, 4, 3])
                .set("Directories", vec![D1; 4])
                .set("AddingReplicas", vec![4])
                .set("RemovingReplicas", removing),
        );
        assert_eq!(compare(&before, &state(&records), &by_name).len(), usize::from(is_change));
    }
}

#[test]
fn renumbered_acl_has_no_risk() {
    let before = state(&cluster());
    let mut records = cluster();
    records.extend([remove_acl(ALLOW), acl(U, ("t", 3), ("User:alice", "*"), 3, 3)]);
    let after = state(&records);
    let selection =
        Selection { include_volatile: true, ..crate::support::tree_diff::only(&["acl"]) };
    let all = compare(&before, &after, &selection);
    assert_eq!(all.len(), 1);
    assert_eq!(all[0].risks, []);
}

#[test]
fn ignored_fields_raise_no_risk() {
    let before = state(&cluster());
    let mut records = cluster();
    records.push(partition_change(0).set("Isr", vec![1]).set("LeaderRecoveryState", 1i8));
    let after = state(&records);
    let codes = |ignore: &[&str]| -> Vec<R> {
        let selection = Selection {
            ignore: ignore.iter().map(|word| word.parse().unwrap()).collect(),
            ..Selection::default()
        };

        let all = compare(&before, &after, &selection);
        let all = all.iter().flat_map(|change| &change.risks);
        all.map(|risk| risk.code).collect()
    };
    assert_eq!(codes(&[]), [R::UncleanElection, R::UnderMinIsr, R::IsrShrunk]);
    assert_eq!(codes(&["isr"]), [R::UncleanElection]);
    assert_eq!(codes(&["isr", "leaderRecoveryState"]), []);
}
