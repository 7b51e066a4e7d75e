use super::stopping_broker::{STUCK_AFTER_MS, describe_leaderships, ms_in_shutdown};
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("stuck-shutdown", Severity::Warning, Check::State(check), {
    title: "Brokers stuck in controlled shutdown",
    summary: SummaryTemplate::WithNames(
        "broker", "{has|have} been in controlled shutdown for at least ten minutes",
    ),
    meaning:
        "A controlled shutdown normally takes seconds, or minutes if the broker leads many \
         partitions. The broker then stops and is fenced. This broker was never fenced: either it \
         is hung but still sending heartbeats, or it stopped and cannot re-register.",
    advice:
        "Check whether the process is still running, and if so, look in its server log for why it \
         is stuck. Any partitions it still leads have no other in-sync replica. If it leads none, \
         it is safe to kill. If it was restarted and does not register, see KAFKA-19047.",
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
                format!("; in the ISR of {}", counted(Thousands(count), "partition", "partitions"))
            }
        };
        let since = context.format_since(broker.shutdown_change_record);
        let leads = describe_leaderships(&placement);
        let detail =
            format!("shutting down {since} ({}); {leads}{in_sync}", HumanDuration(duration));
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
