//! Rules on partitions.

use super::brokers::{fence, registration};
use super::{Example, audit_records, cluster, problem, reported_objects};
use crate::support::builder::*;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::diagnosis::rule_runner::AuditOptions;
use kraftlens::internal::record::{RecordBuilder, record};

/// Moves partition 0 to these replicas and directories.
fn moved(replicas: [i32; 3], directories: [Uuid; 3]) -> RecordBuilder {
    partition_change(0).set("Replicas", replicas.to_vec()).set("Directories", directories.to_vec())
}

/// Elects a leader that lacked records.
fn unclean() -> RecordBuilder {
    partition_change(0).set("Leader", 3).set("Isr", vec![3]).set("LeaderRecoveryState", 1i8)
}

fn recovered() -> RecordBuilder {
    partition_change(0).set("LeaderRecoveryState", 0i8)
}

pub(super) fn examples() -> Vec<Example> {
    let offline = |isr: &[i32]| partition_change(0).set("Leader", -1).set("Isr", isr.to_vec());
    let mut all = vec![
        Example {
            rule: "offline-partition",
            violating: vec![offline(&[])],
            expected: &["t-0: 1 2 3"],
            // It waits for a broker that is down, which is the problem.
            near_miss: vec![fence(1), offline(&[1])],
        },
        Example {
            rule: "offline-partition",
            violating: vec![
                config(2, "t", "unclean.leader.election.enable", Some("true")),
                fence(1),
                offline(&[1]),
            ],
            expected: &["t-0: active 2 unclean.leader.election.enable 1 down lost"],
            near_miss: vec![],
        },
        Example {
            rule: "unavailable-partition",
            violating: vec![fence(1)],
            expected: &["t-0: 1 down"],
            near_miss: vec![partition_change(0).set("Leader", 2), fence(1)],
        },
        Example {
            rule: "under-min-isr",
            violating: vec![partition_change(0).set("Isr", vec![1])],
            expected: &["t-0: 1 3 2 2 3"],
            near_miss: vec![partition_change(0).set("Isr", vec![1, 2])],
        },
        Example {
            rule: "at-min-isr",
            violating: vec![partition_change(0).set("Isr", vec![1, 2])],
            expected: &["t-0: 2 3 2"],
            near_miss: vec![offline(&[1, 2])],
        },
        Example {
            rule: "under-replicated-partition",
            violating: vec![partition_change(0).set("Isr", vec![1, 2])],
            expected: &["t-0: 2 3 3"],
            // A replica that a reassignment is still adding does not count as out of sync.
            near_miss: vec![
                moved([1, 2, 3], [D1; 3]).set("Isr", vec![1, 2]).set("AddingReplicas", vec![3]),
            ],
        },
        Example {
            rule: "recovering-partition",
            violating: vec![unclean()],
            expected: &["t-0: 3"],
            near_miss: vec![unclean(), recovered()],
        },
        Example {
            rule: "unclean-election",
            violating: vec![unclean(), recovered()],
            expected: &["t-0: 3 2023-11-14 22:13:45"],
            near_miss: vec![partition_change(0).set("Leader", 3).set("Isr", vec![3]), recovered()],
        },
        Example {
            rule: "decreasing-epoch",
            violating: vec![partition_change(0).set("Leader", 2), partition(T, 0, &[1, 2, 3])],
            expected: &["t-0: 0 1 0 1 2023-11-14 22:13:46"],
            near_miss: vec![partition(T, 0, &[1, 2, 3])],
        },
        Example {
            rule: "invalid-partition",
            violating: vec![partition_change(0).set("Isr", vec![2, 9])],
            expected: &["t-0: ISR outside ISR"],
            near_miss: vec![partition_change(0).set("Isr", vec![2, 1])],
        },
    ];
    all.extend(directories());
    all
}

/// Examples on directory ids. Broker 4 is registered with its own directory.
fn directories() -> Vec<Example> {
    const D4: Uuid = Uuid([0x34; 16]);
    let with = |directory: Uuid| {
        vec![registration(4, 1).set("LogDirs", vec![D4]), moved([1, 2, 4], [D1, D2, directory])]
    };
    let on_new_disk = |departure: RecordBuilder| {
        let new = Uuid([0x99; 16]);
        let start = registration(4, 2).set("LogDirs", vec![new]);
        [with(D4), vec![departure, start, moved([1, 2, 4], [D1, D2, new])]].concat()
    };
    vec![
        Example {
            rule: "failed-directory",
            violating: with(Uuid::LOST),
            expected: &["t-0: failed 4"],
            near_miss: with(D4),
        },
        // A reserved id is not a removed directory.
        Example {
            rule: "removed-directory",
            violating: with(Uuid([0x99; 16])),
            expected: &["t-0: 4"],
            near_miss: with(Uuid::UNASSIGNED),
        },
        Example {
            rule: "removed-directory",
            violating: with(Uuid([0x99; 16])),
            expected: &["t-0: 4"],
            near_miss: with(D4),
        },
        Example {
            rule: "replaced-directory",
            violating: on_new_disk(partition_change(0).set("Leader", -1).set("Isr", vec![4])),
            expected: &["t-0: 4 2023-11-14 22:13:49"],
            near_miss: on_new_disk(partition_change(0).set("Isr", vec![1, 2])),
        },
        Example {
            rule: "foreign-directory",
            violating: with(D2),
            expected: &["t-0: 4"],
            near_miss: with(Uuid([0x99; 16])),
        },
    ]
}

/// Each record differs in one detail from a healthy partition, for which the detailed checks are
/// skipped.
#[test]
fn invalid_partition_is_reported_despite_full_isr() {
    let on = |replicas: &[i32]| partition(T, 7, replicas);
    let found = |record| super::reported("invalid-partition", &[record]).len();
    assert_eq!([found(on(&[1, 2])), found(on(&[1, 65]))], [0, 0]);
    let broken = [
        on(&[1, 1]),
        on(&[1, -5]),
        on(&[1, 2]).set("Leader", 3),
        on(&[1, 2]).set("Isr", vec![1, 3]),
        on(&[1, 2]).set("Isr", vec![1, 2, 3]),
        on(&[1, 2]).set("AddingReplicas", vec![3]),
        on(&[1, 2]).set("RemovingReplicas", vec![3]),
        on(&[1, 2]).set("EligibleLeaderReplicas", vec![2]),
        record("PartitionRecord", 0).set("PartitionId", 7).set("TopicId", T).set("Leader", -1),
    ];
    assert_eq!(broken.map(found), [1; 9]);
}

#[test]
fn baseline_does_not_hide_a_later_election_of_the_same_partition() {
    let elect = |leader: i32| {
        let unclean = partition_change(0).set("Leader", leader).set("Isr", vec![leader]);
        [
            unclean.set("LeaderRecoveryState", 1i8),
            partition_change(0).set("LeaderRecoveryState", 0i8),
        ]
    };
    let audit_elections = |leaders: &[i32], options: &AuditOptions| {
        let all = cluster().into_iter().chain(leaders.iter().flat_map(|leader| elect(*leader)));
        audit_records(&(0..).zip(all).collect::<Vec<_>>(), options)
    };

    let mut options = AuditOptions::default();
    let first = audit_elections(&[3], &options);
    options.baseline.add(problem(&first, "unclean-election"));
    assert_eq!(reported_objects("unclean-election", &audit_elections(&[3], &options)).len(), 0);

    let later = audit_elections(&[3, 2], &options);
    let [second] = &problem(&later, "unclean-election").subjects.listed[..] else { panic!() };
    assert!(second.event > problem(&first, "unclean-election").subjects.listed[0].event);

    let both = audit_elections(&[3, 2], &AuditOptions::default());
    assert_eq!(problem(&both, "unclean-election").summary.matches("t-0").count(), 1);
}

/// After a crash of all brokers, Kafka elects the last leader of every partition again.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn many_harmless_elections_neither_count_nor_hide_a_harmful_one() {
    let elect_after = |last_leader: i32| {
        let offline = partition_change(0).set("Leader", -1).set("Isr", Vec::<i32>::new());
        [offline.set("LastKnownElr", vec![last_leader]), unclean(), recovered()]
    };
    let mut records = cluster();
    for _ in 0..10_001 {
        records.extend(elect_after(3));
    }
    records.extend(elect_after(1));

    let audit = audit_records(&(0..).zip(records).collect::<Vec<_>>(), &AuditOptions::default());
    assert_eq!(reported_objects("unclean-election", &audit).len(), 1);
    assert_eq!(problem(&audit, "unclean-election").subjects.count, 1);
}
