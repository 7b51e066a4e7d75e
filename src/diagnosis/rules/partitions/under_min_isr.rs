use super::shared_broker::name_shared_broker;
use crate::diagnosis::rules::framework::*;
use crate::model::availability::required_isr_count;

pub(crate) const RULE: Rule = rule!("under-min-isr", Severity::Error, CHECK, {
    title: "Partitions under min ISR",
    summary: SummaryTemplate::WithNames(
        "partition", "{is|are} under min ISR and {rejects|reject} writes with acks=all",
    ),
    meaning:
        "The ISR is smaller than min.insync.replicas, so producers with acks=all get \
         NOT_ENOUGH_REPLICAS. Brokers on Kafka 3.7 and later cap the minimum at the replication \
         factor. If brokers are down, see broker-down.",
    advice:
        "Find out why the other replicas are not in the ISR. Lowering min.insync.replicas to the \
         current ISR size lets producers continue, at the cost of durability.",
    kafka_references: "Partition.isUnderMinIsr, KafkaConfigSchema.resolveEffectiveTopicConfig",
    properties: [Transient, FollowsShutdown],
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| {
        partition.rejects_acks_all()
            && matches!(
                partition.degradation_cause(),
                DegradationCause::NotDegraded | DegradationCause::Unexplained
            )
    },
    describe: |partition| {
        let min_isr = partition.min_isr.0;
        let state = partition.state;
        let image = partition.context.image();
        let required = required_isr_count(min_isr, state.replica_count(), state.leader().0, image);
        let capped = if usize::try_from(min_isr) != Ok(required) {
            format!("{required} needed: ")
        } else {
            String::new()
        };
        let mut detail =
            format!("{}, {capped}{}", partition.describe_isr(), partition.describe_min_isr());
        let lagging: Vec<i32> = partition.out_of_sync_replicas().collect();
        if !lagging.is_empty() {
            detail += &format!("; not in the ISR: {}", join_and(&lagging));
        }
        (partition.state.isr_record(), detail)
    },
    consequences: &[
        (ConsequenceKind::ReplicasBelowMinIsr, |partition| {
            partition.state.isr_count() >= partition.state.replica_count()
        }),
        (ConsequenceKind::Custom("with Kafka's default min ISR of 1"), |partition| {
            partition.min_isr.1 == ConfigSource::Default
        }),
    ],
    add_fixes: Some(add_fixes),
};

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    if context.is_before_shutdown {
        let phrase = "{was|were} under min ISR and rejected writes with acks=all";
        violations.set_summary_template(SummaryTemplate::WithNames("partition", phrase));
    }
    name_shared_broker(context, violations);
    // The partitions of under-replicated-partition, which then is a symptom of this problem.
    if !violations.has_consequence(ConsequenceKind::ReplicasBelowMinIsr) {
        violations.count_partitions(context, |partition| partition.has_lagging_replica());
    }

    let action = "lower min.insync.replicas to the replication factor or less, or add replicas \
         with kafka-reassign-partitions.sh";
    let when = "if the replication factor is below min.insync.replicas";
    violations.add_fix_for_consequence(ConsequenceKind::ReplicasBelowMinIsr, when, action);
}
