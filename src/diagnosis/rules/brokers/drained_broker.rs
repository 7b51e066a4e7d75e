use super::stale_broker::is_stale_broker;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("drained-broker", Severity::Info, Check::State(check), {
    title: "Brokers that were drained and shut down",
    summary: SummaryTemplate::WithNames(
        "broker", "{was|were} shut down and {has|have} no replicas",
    ),
    meaning:
        "This is the normal result of scaling down, and no partition is affected. However, the \
         broker is still registered, so Kafka can assign new replicas to it and still checks it \
         before upgrades.",
    advice: "If the broker is not coming back, unregister it.",
    kafka_references: "ClusterControlManager, StripedReplicaPlacer, UnregisterBrokerRecord",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for broker in context.registered_brokers().filter(|broker| context.is_drained(broker)) {
        if !is_stale_broker(context, broker, &context.broker_partition_counts(broker.id)) {
            let detail = format!("shut down {}", context.format_at(broker.fenced_change_record));
            violations.add(Id::Broker(broker.id), broker.fenced_change_record, detail);
        }
    }
    violations.add_fix_per_object(IF_NODE_GONE, unregister_broker_fix);
}
