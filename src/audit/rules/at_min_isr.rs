use crate::audit::{Check, Rule, Summary};
use crate::problem::{ConsequenceKind, RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "at-min-isr", severity: Severity::Info },
    title: "Partitions that can lose no more replicas",
    says: Summary::Named(
        "partition",
        ["has exactly min.insync.replicas replicas in sync", "have exactly min.insync.replicas replicas in sync"],
    ),
    meaning: "If one more broker stops, even for a restart, writes with acks=all fail. kafka-topics \
              --at-min-isr-partitions also counts partitions with a single replica and those without a leader, which \
              are left out here.",
    advice: "Bring missing replicas back before the next restart. If all replicas are in sync, the partition has no \
             headroom: add replicas, or lower min.insync.replicas.",
    kafka: "TopicCommand.PartitionDescription.isAtMinIsrPartitions, Partition.isAtMinIsr",
    messages: &[],
    check: Check::Partitions {
        breaks: |case| {
            case.isr() == case.min_isr.0 && case.partition.replica_count() > 1 && !case.partition.is_offline()
        },
        tell: |case| {
            let of = case.partition.replica_count();
            let what = format!("{} of {of} in sync, {}", case.isr(), case.wanted());
            (case.partition.isr_record(), what)
        },
        parts: &[(ConsequenceKind::Group("all replicas in sync"), |case| {
            case.partition.isr_count() == case.partition.replica_count()
        })],
        fixes: None,
    },
};
