use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("single-rack", Severity::Warning, CHECK, {
    title: "Partitions with all replicas in one rack",
    summary: SummaryTemplate::WithNames("partition", "{has|have} all replicas in one rack"),
    meaning:
        "If that rack fails, these partitions go offline even though brokers in other racks are \
         up. Kafka only considers racks when it creates a partition, and never moves replicas \
         automatically. Single-replica partitions and those being reassigned are not included.",
    advice:
        "Spread the replicas across racks with kafka-reassign-partitions.sh. Its --generate option \
         proposes a rack-aware assignment.",
    kafka_references: "StripedReplicaPlacer, broker.rack, KIP-36",
});

const CHECK: Check =
    Check::Partitions { is_violated, describe, consequences: &[], add_fixes: Some(add_fixes) };

#[inline(always)]
fn is_violated(partition: &PartitionContext<'_>) -> bool {
    partition.context.racks.only_rack(&partition.view).is_some()
        && !partition.state.is_reassigning()
}

fn describe(partition: &PartitionContext<'_>) -> (RecordRef, String) {
    let rack = partition.context.racks.only_rack(&partition.view).unwrap_or_default();
    let brokers = join_and(partition.view.replicas.iter());
    let detail = format!("on brokers {brokers}, so it would go offline if rack {rack} failed");
    (partition.state.replicas_record(), detail)
}

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    let racks = join_and(context.racks.names());
    violations.add_note(format!("The cluster has racks {racks}."));
    add_empty_brokers_fact(context, violations);
    violations.add_fix("spread the replicas across racks with kafka-reassign-partitions.sh");
}
