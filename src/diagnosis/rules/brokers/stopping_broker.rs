use crate::diagnosis::rules::framework::*;
use crate::history::shutdown::keeps_running_unchanged;

pub(crate) const RULE: Rule = rule!("stopping-broker", Severity::Info, Check::State(check), {
    title: "Brokers in controlled shutdown",
    summary: SummaryTemplate::WithNames("broker", "{is|are} in controlled shutdown"),
    meaning:
        "The broker has asked to shut down, and the controller is moving leadership of its \
         partitions to other brokers. It is fenced once that is done. A shutdown that takes ten \
         minutes or more is reported as stuck-shutdown.",
    advice:
        "If the broker is being restarted, no action is needed. Any partitions it still leads have \
         no other in-sync replica, and will go offline when it stops.",
    kafka_references: "BrokerRegistration.inControlledShutdown, BrokerHeartbeatManager",
});

/// For less than a minute, offline partitions may be the beginning of an orderly stop.
pub(super) const MIN_OUTAGE_MS: i64 = 60_000;
/// After this many milliseconds a shutdown counts as stuck: 10 minutes.
pub(super) const STUCK_AFTER_MS: i64 = 600_000;

/// Milliseconds that the broker has been in controlled shutdown; `None` if it is not shutting down.
pub(super) fn ms_in_shutdown(context: &Context<'_>, broker: &Broker) -> Option<i64> {
    (broker.in_controlled_shutdown && !broker.fenced)
        .then(|| context.cluster_uptime_ms_since(broker.shutdown_change_record))
}

pub(super) fn describe_leaderships(placement: &BrokerPartitionCounts<'_>) -> String {
    match placement.leaderships {
        0 => "no longer leads any partitions".to_owned(),
        count => format!("still leads {}", counted(Thousands(count), "partition", "partitions")),
    }
}

/// Whether a broker began its controlled shutdown a while ago, and others still serve clients.
/// Partitions that wait for it are then an outage. For a few seconds that is how every cluster
/// looks that is being shut down.
pub(super) fn is_shutdown_an_outage(context: &Context<'_>, broker: &Broker) -> bool {
    broker.in_controlled_shutdown
        && context.cluster_uptime_ms_since(broker.shutdown_change_record) >= MIN_OUTAGE_MS
        && context.registered_brokers().any(|other| !other.fenced && !other.in_controlled_shutdown)
}

/// Of an earlier state, the later records show at once that offline partitions are an outage.
pub(super) fn will_stay_offline(context: &Context<'_>) -> bool {
    context.overrides.is_past_state
        && context.down_broker_impact.offline > 0
        && keeps_running_unchanged(context.image(), MIN_OUTAGE_MS)
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for broker in context.registered_brokers() {
        if ms_in_shutdown(context, broker)
            .is_some_and(|ms_in_shutdown| ms_in_shutdown < STUCK_AFTER_MS)
        {
            let detail = describe_leaderships(&context.broker_partition_counts(broker.id));
            violations.add(Id::Broker(broker.id), broker.shutdown_change_record, detail);
        }
    }
    if !context.has_fenced_broker() {
        violations.add_consequence(
            ConsequenceKind::Offline,
            context.down_broker_impact.offline,
            None,
        );
        violations.add_isr_consequences(context.down_broker_impact);
        let is_outage = context.down_broker_impact.offline > 0
            && context.registered_brokers().any(|broker| is_shutdown_an_outage(context, broker));
        if is_outage || will_stay_offline(context) {
            violations.set_severity(Severity::Error);
        }
    }
}
