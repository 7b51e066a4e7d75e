use crate::audit::fixes::RESTORE_DISK;
use crate::audit::{Check, Directory, Rule, Summary};
use crate::problem::{ConsequenceKind, RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "lost-directory", severity: Severity::Error },
    title: "Replicas in a log directory that failed",
    says: Summary::Named(
        "partition",
        ["has a replica in a log directory that failed", "have replicas in log directories that failed"],
    ),
    meaning: "The broker reported the directory as failed (the reserved id LOST), and cannot serve these replicas. \
              They stay offline until the directory is back or they are moved.",
    advice: "Repair or replace the disk and restart the broker: replicas whose directory is lost are copied again \
             from their leaders. Or move them to other brokers with kafka-reassign-partitions.sh.",
    kafka: "DirectoryId.LOST, ReplicationControlManager.handleAssignReplicasToDirs, KIP-858",
    messages: &[],
    check: Check::Partitions {
        breaks: |case| case.has(Directory::Lost),
        tell: |case| {
            let on = case.context.brokers.words(case.replicas_in(Directory::Lost));
            (case.partition.last(), format!("lost on broker {on}"))
        },
        parts: &[(ConsequenceKind::Offline, |case| case.partition.is_offline())],
        fixes: Some(|_, hits| hits.fix_part(ConsequenceKind::Offline, RESTORE_DISK)),
    },
};
