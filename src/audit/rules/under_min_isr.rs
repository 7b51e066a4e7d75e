use crate::analysis::ConfigSource;
use crate::audit::{Check, Context, Lacks, Rule, Summary, Violations};
use crate::problem::{ConsequenceKind, RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "under-min-isr", severity: Severity::Error },
    title: "Partitions with fewer in-sync replicas than min.insync.replicas",
    says: Summary::Named(
        "partition",
        [
            "is below min.insync.replicas and refuses writes with acks=all",
            "are below min.insync.replicas and refuse writes with acks=all",
        ],
    ),
    meaning: "Producers with acks=all get NOT_ENOUGH_REPLICAS. Brokers on 3.7 and later cap the minimum at the \
              replication factor. If brokers are down, see broker-down.",
    advice: "Find out why the other replicas are out of sync. Lowering min.insync.replicas to the number that is \
             in sync lets producers continue, with fewer copies of what they write.",
    kafka: "Partition.isUnderMinIsr, KafkaConfigSchema.resolveEffectiveTopicConfig",
    messages: &["is insufficient to satisfy the min.isr requirement", "NOT_ENOUGH_REPLICAS"],
    check: Check::Partitions {
        breaks: |case| case.is_read_only() && matches!(case.lacks(), Lacks::Nothing | Lacks::Other),
        tell: |case| {
            let of = case.partition.replica_count();
            let capped = if case.needed() < case.min_isr.0 { format!("{of} needed: ") } else { String::new() };
            let what = format!("{} of {of} in sync, {capped}{}", case.isr(), case.wanted());
            (case.partition.isr_record(), what)
        },
        parts: &[
            (ConsequenceKind::TooFewReplicas, |case| case.partition.isr_count() >= case.partition.replica_count()),
            (ConsequenceKind::Group("Kafka's default of 1"), |case| case.min_isr.1 == ConfigSource::Default),
        ],
        fixes: Some(fixes),
    },
};

fn fixes(_: &Context<'_>, hits: &mut Violations<'_>) {
    let action = "set min.insync.replicas no higher than the number of replicas, or add replicas with \
                  kafka-reassign-partitions.sh";
    hits.fix_part(ConsequenceKind::TooFewReplicas, action);
}
