use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("at-min-isr", Severity::Info, CHECK, {
    title: "Partitions at min ISR",
    summary: SummaryTemplate::WithNames("partition", "{is|are} at min ISR"),
    meaning:
        "The ISR has exactly min.insync.replicas members. If one more broker stops, even for a \
         restart, writes with acks=all will fail. The --at-min-isr-partitions option of \
         kafka-topics.sh also counts single-replica and offline partitions, which are not included \
         here.",
    advice:
        "Get any missing replicas back into the ISR before the next restart. If all replicas are \
         already in sync, the partition needs more of them to accept writes during a restart.",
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
    consequences: &[(ConsequenceKind::Custom("with all replicas in sync"), |partition| {
        partition.state.isr_count() == partition.state.replica_count()
    })],
    add_fixes: None,
};
