use crate::analysis::ConfigSource;
use crate::audit::{Check, Lacks, Rule};
use crate::problem::{RuleCode, Severity};

/// Label and advice for partitions with fewer replicas than min.insync.replicas.
pub(super) const FEW_REPLICAS: (&str, &str) = (
    "too few replicas",
    "set min.insync.replicas no higher than the number of replicas, or add replicas with kafka-reassign-partitions.sh",
);

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "under-min-isr", severity: Severity::Error },
    title: "Partitions with fewer in-sync replicas than min.insync.replicas",
    says: [
        "partition is below min.insync.replicas and refuses writes with acks=all",
        "partitions are below min.insync.replicas and refuse writes with acks=all",
    ],
    meaning: "Producers with acks=all get NOT_ENOUGH_REPLICAS. Brokers on 3.7 and later cap the minimum at the \
              replication factor. If brokers are down, see broker-down.",
    advice: "Find out why the other replicas are out of sync. Lowering min.insync.replicas lets producers continue \
             with fewer copies of what they write.",
    kafka: "Partition.isUnderMinIsr, KafkaConfigSchema.resolveEffectiveTopicConfig",
    check: Check::Partitions {
        breaks: |case| case.is_read_only() && matches!(case.lacks(), Lacks::Nothing | Lacks::Other),
        tell: |case| {
            let of = case.partition.replica_count();
            let what = format!("{} of {of} in sync, {}", case.isr(), case.wanted());
            (case.partition.isr_record(), what)
        },
        parts: &[
            (FEW_REPLICAS.0, |case| {
                usize::try_from(case.min_isr.0).is_ok_and(|min| min > case.partition.replica_count())
            }),
            ("Kafka's default of 1", |case| case.min_isr.1 == ConfigSource::Default),
        ],
    },
};
