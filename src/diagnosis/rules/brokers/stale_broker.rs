use crate::diagnosis::rule_runner::operations::MAX_LEAVE_MS;
use crate::diagnosis::rules::directory_assignment::ineffective_cordon::CORDON_KEY;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("stale-broker", Severity::Warning, Check::State(check), {
    title: "Registered brokers that appear to be gone",
    summary: SummaryTemplate::WithNames(
        "broker", "{is|are} still registered but {appears|appear} to be gone",
    ),
    meaning:
        "The broker is down, and no partition depends on it. It stays registered, so Kafka can \
         assign new replicas to it, and it still limits which upgrades Kafka accepts. A broker \
         without replicas is the normal result of scaling down, and only a note at first. After \
         a day of downtime, any broker that no partition depends on is a warning.",
    advice:
        "Find out whether the broker is coming back. If not, reassign its replicas with \
         kafka-reassign-partitions.sh, then unregister it.",
    kafka_references: "ClusterControlManager, UnregisterBrokerRecord",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut with_replicas = Vec::new();
    let mut cordoned = Vec::new();
    let mut is_any_stale = false;
    for broker in context.registered_brokers() {
        let placement = context.broker_partition_counts(broker.id);
        let is_stale = is_stale_broker(context, broker, &placement);
        is_any_stale |= is_stale;
        if is_stale || context.operations.is_leaving(broker.id) {
            let detail = format!(
                "{}; fenced {}",
                describe_replicas(&placement),
                context.format_since(broker.fenced_change_record)
            );
            violations.add(Id::Broker(broker.id), broker.fenced_change_record, detail);
            if placement.first_partition.is_some() {
                with_replicas.push(broker.id);
            }
            let name = broker.id.to_string();
            if context.configs.dynamic_setting(ConfigSource::Broker, &name, CORDON_KEY).is_some() {
                cordoned.push(broker.id);
            }
        }
    }

    if !is_any_stale {
        violations.set_severity(Severity::Info);
        violations.set_summary_template(SummaryTemplate::WithNames(
            "broker",
            "{is|are} down and {has|have} no replicas",
        ));
    } else {
        let counts = violations.count_partitions_waiting_for(context, with_replicas.clone());
        if counts.online_under_min_isr.count > 0 {
            violations.set_severity(Severity::Error);
        }
    }
    if !cordoned.is_empty() {
        violations.add_note(format!(
            "Unregistering does not delete {CORDON_KEY} of {}. A new broker with the same ID \
             would inherit the cordon.",
            join_with_noun("broker", &cordoned)
        ));
    }
    if !with_replicas.is_empty() {
        let action = format!(
            "reassign the replicas on {} with kafka-reassign-partitions.sh",
            join_all_with_noun("broker", &with_replicas)
        );
        violations.add_fix_when(IF_NODE_GONE, action);
    }
    violations.add_fix_per_object(IF_NODE_GONE, |object| {
        // A running broker would register again. A former combined node runs as a controller.
        let Id::Broker(id) = object else { return None };
        let is_running = matches!(context.presence(*id), Some(Presence::Running { .. }));
        if is_running && !context.is_only_controller_now(*id) {
            return None;
        }
        unregister_broker_fix(object)
    });
}

/// Whether a broker has been down for a long time and no partition depends on it.
pub(super) fn is_stale_broker(
    context: &Context<'_>,
    broker: &Broker,
    placement: &BrokerPartitionCounts<'_>,
) -> bool {
    let downtime = || context.cluster_uptime_ms_since(broker.fenced_change_record);
    broker.fenced && !placement.is_in_isr_or_elr() && downtime() >= MAX_LEAVE_MS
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
