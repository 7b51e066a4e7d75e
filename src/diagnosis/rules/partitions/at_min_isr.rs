use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("at-min-isr", Severity::Info, CHECK, {
    title: "Partitions that can lose no more replicas",
    summary: SummaryTemplate::WithNames(
        "partition", "{has|have} exactly min.insync.replicas replicas in sync",
    ),
    meaning:
        "If one more broker stops, even for a restart, writes with acks=all fail. kafka-topics \
         --at-min-isr-partitions also counts partitions with a single replica and those without a \
         leader, which are left out here.",
    advice:
        "Bring missing replicas back before the next restart. If all replicas are in sync, the \
         partition has no headroom: add replicas, or lower min.insync.replicas.",
    kafka_references:
        "TopicCommand.PartitionDescription.isAtMinIsrPartitions, Partition.isAtMinIsr",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| {
        partition.isr_count() == partition.min_isr.0
            && partition.state.replica_count() > 1
            && !partition.state.is_offline()
    },
    describe: |partition| {
        let detail = format!("{}, {}", partition.describe_isr(), partition.describe_min_isr());
        (partition.state.isr_record(), detail)
    },
    consequences: &[(ConsequenceKind::Custom("all replicas in sync"), |partition| {
        partition.state.isr_count() == partition.state.replica_count()
    })],
    add_fixes: None,
};
