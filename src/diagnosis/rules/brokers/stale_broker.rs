use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("stale-broker", Severity::Warning, Check::State(check), {
    title: "Registered brokers that appear to be gone",
    summary: SummaryTemplate::WithNames(
        "broker", "{is|are} still registered but {appears|appear} to be gone",
    ),
    meaning:
        "The broker has been down for at least a day while the cluster kept running, and no \
         partition depends on it. It stays registered, so it still limits which upgrades Kafka \
         accepts.",
    advice:
        "If the broker is not coming back, reassign its replicas with \
         kafka-reassign-partitions.sh, then unregister it.",
    kafka_references: "ClusterControlManager, UnregisterBrokerRecord",
});

/// How long a broker must be down to be called gone: a day, in milliseconds.
const MIN_DOWNTIME_MS: i64 = 86_400_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut with_replicas = Vec::new();
    let mut is_any_down = false;
    for broker in context.registered_brokers() {
        let placement = context.broker_partition_counts(broker.id);
        if is_stale_broker(context, broker, &placement) {
            let detail = format!(
                "{}; fenced {}",
                describe_replicas(&placement),
                context.format_since(broker.fenced_change_record)
            );
            violations.add(Id::Broker(broker.id), broker.fenced_change_record, detail);
            if placement.first_partition.is_some() {
                with_replicas.push(broker.id);
            }
        } else {
            is_any_down |= broker.fenced && !context.is_drained(broker);
        }
    }
    // Otherwise broker-down counts these partitions.
    if !is_any_down {
        violations.add_isr_consequences(context.down_broker_impact);
        if context.down_broker_impact.under_min_isr > 0 && !with_replicas.is_empty() {
            violations.set_severity(Severity::Error);
        }
    }
    if !with_replicas.is_empty() {
        let action = format!(
            "reassign the replicas on {} with kafka-reassign-partitions.sh",
            join_all_with_noun("broker", &with_replicas)
        );
        violations.add_fix_when(IF_NODE_GONE, action);
    }
    violations.add_fix_per_object(IF_NODE_GONE, unregister_broker_fix);
}

/// Whether a broker has been down for a long time and no partition depends on it.
pub(super) fn is_stale_broker(
    context: &Context<'_>,
    broker: &Broker,
    placement: &BrokerPartitionCounts<'_>,
) -> bool {
    let downtime = || context.cluster_uptime_ms_since(broker.fenced_change_record);
    broker.fenced && !placement.is_in_isr_or_elr() && downtime() >= MIN_DOWNTIME_MS
}

fn describe_replicas(placement: &BrokerPartitionCounts<'_>) -> String {
    match (placement.first_partition, placement.replicas) {
        (None, _) => "has no replicas and is safe to unregister".to_owned(),
        (Some(first), 0) => format!("is still part of the reassignment of {first}"),
        (Some(first), 1) => format!("still holds a replica of {first}"),
        (Some(first), many) => {
            format!("still holds {} replicas, including {first}", Thousands(many))
        }
    }
}
