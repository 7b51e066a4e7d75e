use super::stopping_broker::{STUCK_AFTER_MS, describe_leaderships, ms_in_shutdown};
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("stuck-shutdown", Severity::Warning, Check::State(check), {
    title: "Brokers stuck in controlled shutdown",
    summary: SummaryTemplate::WithNames(
        "broker", "{has|have} been in controlled shutdown for ten minutes or more",
    ),
    meaning:
        "A controlled shutdown takes seconds, or minutes if many leaders have to move. Then the \
         broker stops and is fenced. This one was never fenced: either it hangs but still sends \
         heartbeats, or it stopped and cannot register again.",
    advice:
        "Check whether the process is running. If so, its log shows why it hangs. Partitions \
         that it still leads have no other replica in sync. If it leads nothing, it may be \
         killed. If it was started again and does not register, see KAFKA-19047.",
    kafka_references:
        "BrokerRegistration.inControlledShutdown, BrokerHeartbeatManager, KAFKA-19047",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for broker in context.registered_brokers() {
        let Some(duration) =
            ms_in_shutdown(context, broker).filter(|duration| *duration >= STUCK_AFTER_MS)
        else {
            continue;
        };
        let placement = context.broker_partition_counts(broker.id);
        let in_sync = match placement.in_sync {
            0 => String::new(),
            count => {
                format!("; in sync with {}", counted(Thousands(count), "partition", "partitions"))
            }
        };
        let since = context.format_since(broker.shutdown_change_record);
        let leads = describe_leaderships(&placement);
        let detail = format!("{since}, for {}; {leads}{in_sync}", HumanDuration(duration));
        violations.add(Id::Broker(broker.id), broker.shutdown_change_record, detail);
    }
    if !context.has_fenced_broker() {
        violations.add_consequence(
            ConsequenceKind::Offline,
            context.down_broker_impact.offline,
            None,
        );
        violations.add_isr_consequences(context.down_broker_impact);
    }
}
