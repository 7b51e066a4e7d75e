//! Rules on partitions.

use super::Example;
use super::brokers::{fence, registration};
use crate::made::*;
use kraftlens::ids::Uuid;
use kraftlens::record::{RecordBuilder, record};

/// Puts partition 0 on these, in these directories.
fn moved(replicas: [i32; 3], directories: [Uuid; 3]) -> RecordBuilder {
    change(0).set("Replicas", replicas.to_vec()).set("Directories", directories.to_vec())
}

/// Elects a leader that lacked records.
fn unclean() -> RecordBuilder {
    change(0).set("Leader", 3).set("Isr", vec![3]).set("LeaderRecoveryState", 1i8)
}

fn recovered() -> RecordBuilder {
    change(0).set("LeaderRecoveryState", 0i8)
}

pub(super) fn examples() -> Vec<Example> {
    let offline = |isr: &[i32]| change(0).set("Leader", -1).set("Isr", isr.to_vec());
    let mut all = vec![
        Example {
            rule: "offline-partition",
            breaks: vec![offline(&[])],
            tells: &["t-0: 1 2 3"],
            // It waits for a broker that is down, which is the problem.
            near: vec![fence(1), offline(&[1])],
        },
        Example {
            rule: "offline-partition",
            breaks: vec![config(2, "t", "unclean.leader.election.enable", Some("true")), fence(1), offline(&[1])],
            tells: &["t-0: active 2 unclean.leader.election.enable 1 fenced lost"],
            near: vec![],
        },
        Example {
            rule: "unavailable-partition",
            breaks: vec![fence(1)],
            tells: &["t-0: 1 fenced"],
            near: vec![change(0).set("Leader", 2), fence(1)],
        },
        Example {
            rule: "under-min-isr",
            breaks: vec![change(0).set("Isr", vec![1])],
            tells: &["t-0: 1 3 2"],
            near: vec![change(0).set("Isr", vec![1, 2])],
        },
        Example {
            rule: "at-min-isr",
            breaks: vec![change(0).set("Isr", vec![1, 2])],
            tells: &["t-0: 2 3 2"],
            near: vec![offline(&[1, 2])],
        },
        Example {
            rule: "under-replicated-partition",
            breaks: vec![change(0).set("Isr", vec![1, 2])],
            tells: &["t-0: 2 3 3"],
            // What a reassignment adds is not missed yet.
            near: vec![moved([1, 2, 3], [D1; 3]).set("Isr", vec![1, 2]).set("AddingReplicas", vec![3])],
        },
        Example {
            rule: "recovering-partition",
            breaks: vec![unclean()],
            tells: &["t-0: 3"],
            near: vec![unclean(), recovered()],
        },
        Example {
            rule: "unclean-election",
            breaks: vec![unclean(), recovered()],
            tells: &["t-0: 3 2023-11-14 22:13:45"],
            near: vec![change(0).set("Leader", 3).set("Isr", vec![3]), recovered()],
        },
        Example {
            rule: "falling-epoch",
            breaks: vec![change(0).set("Leader", 2), partition(T, 0, &[1, 2, 3])],
            tells: &["t-0: 0 1 0 1 2023-11-14 22:13:46"],
            near: vec![partition(T, 0, &[1, 2, 3])],
        },
        Example {
            rule: "reassigned-partition",
            breaks: vec![
                registration(4, 1),
                fence(4),
                change(0)
                    .set("Replicas", vec![1, 2, 3, 4])
                    .set("Directories", vec![D1; 4])
                    .set("AddingReplicas", vec![4])
                    .set("RemovingReplicas", vec![1]),
            ],
            tells: &["t-0: adds 4 fenced removes 1 4 fenced"],
            near: vec![moved([3, 2, 1], [D1; 3])],
        },
        Example {
            rule: "broken-partition",
            breaks: vec![change(0).set("Isr", vec![2, 9])],
            tells: &["t-0: ISR outside ISR"],
            near: vec![change(0).set("Isr", vec![2, 1])],
        },
    ];
    all.extend(directories());
    all
}

/// Broker 4 has a directory of its own.
fn directories() -> Vec<Example> {
    const D4: Uuid = Uuid([0x34; 16]);
    let with =
        |directory: Uuid| vec![registration(4, 1).set("LogDirs", vec![D4]), moved([1, 2, 4], [D1, D2, directory])];
    vec![
        Example { rule: "lost-directory", breaks: with(Uuid::LOST), tells: &["t-0: lost 4"], near: with(D4) },
        Example {
            rule: "unassigned-directory",
            breaks: with(Uuid::UNASSIGNED),
            tells: &["t-0: unassigned 4"],
            near: with(Uuid::LOST),
        },
        Example { rule: "removed-directory", breaks: with(Uuid([0x99; 16])), tells: &["t-0: 4"], near: with(D4) },
        Example { rule: "foreign-directory", breaks: with(D2), tells: &["t-0: 4"], near: with(Uuid([0x99; 16])) },
    ]
}

/// Each differs in one thing from the usual partition, which is not examined any further.
#[test]
fn a_partition_can_be_broken_with_all_replicas_in_sync() {
    let on = |replicas: &[i32]| partition(T, 7, replicas);
    let found = |record| super::told("broken-partition", &[record]).len();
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
