use crate::diagnosis::rules::framework::*;
use crate::model::availability::AvailabilityCounts;

pub(crate) const RULE: Rule = rule!("stopping-broker", Severity::Warning, Check::State(check), {
    title: "Brokers in controlled shutdown",
    summary: SummaryTemplate::WithNames("broker", "{is|are} in controlled shutdown"),
    meaning:
        "The broker has asked to shut down, and the controller is moving leadership of its \
         partitions to other brokers. It is fenced once that is done. For the first ten minutes \
         this is a note, unless partitions are offline or reject writes. After that, the broker is \
         either hung but still sending heartbeats, or it stopped and cannot re-register.",
    advice:
        "Check whether the process is still running, and if so, look in its server log for why \
         it is stuck.\n\
         Any partitions it still leads have no other in-sync replica. If it leads none, it is \
         safe to kill.\n\
         If it was restarted and does not register, see KAFKA-19047.",
    kafka_references:
        "BrokerRegistration.inControlledShutdown, BrokerHeartbeatManager, KAFKA-19047",
    properties: [Transient],
});

/// For less than a minute, offline partitions may be the beginning of an orderly stop, which is
/// worth a warning but is no error.
pub(super) const MIN_OUTAGE_MS: i64 = 60_000;

fn describe_leaderships(placement: &BrokerPartitionCounts<'_>) -> String {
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

/// The severity of a stop or a restart of `ids` that has not taken too long. It is routine unless
/// partitions fail because of it. After a stop of the whole cluster, no broker has kept serving.
pub(super) fn severity_of_routine(
    context: &Context<'_>,
    ids: &[i32],
    waiting: &AvailabilityCounts,
) -> Severity {
    if context.is_before_shutdown || waiting.under_min_isr() == 0 {
        return Severity::Info;
    }

    let offset = |record| Some(context.log().origin(record)?.offset);
    let away = ids.iter().filter_map(|id| context.image().cluster().brokers().get(id));
    let departures =
        away.map(|it| if it.fenced { it.fenced_change_record } else { it.shutdown_change_record });
    let last_departure = departures.filter_map(offset).max();

    let has_kept_serving = context.registered_brokers().any(|other| {
        !other.fenced
            && !other.in_controlled_shutdown
            && offset(other.fenced_change_record) <= last_departure
    });
    if has_kept_serving { Severity::Warning } else { Severity::Info }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut stopping = Vec::new();
    let mut stuck = Vec::new();
    for broker in context.registered_brokers() {
        let Some(stop) = context.operations.broker_in_phase(broker.id, BrokerPhase::ShuttingDown)
        else {
            continue;
        };
        let placement = context.broker_partition_counts(broker.id);
        let mut detail = describe_leaderships(&placement);
        if stop.is_stuck() {
            stuck.push(broker.id);
            let since = context.format_since(broker.shutdown_change_record);
            detail =
                format!("shutting down {since} ({}); {detail}", HumanDuration(stop.elapsed_ms));
            if placement.in_sync > 0 {
                let partitions = counted(Thousands(placement.in_sync), "partition", "partitions");
                detail.push_str(&format!("; in the ISR of {partitions}"));
            }
        }
        violations.add(Id::Broker(broker.id), broker.shutdown_change_record, detail);
        stopping.push(broker.id);
    }

    let waiting = violations.count_partitions_waiting_for(context, stopping.iter().copied());
    if stuck.is_empty() {
        violations.set_severity(severity_of_routine(context, &stopping, &waiting));
        violations.add_fix(Fix::wait(
            "wait for it to stop. Any partitions that it still leads have no other in-sync replica, \
             and will then go offline",
        ));
        if waiting.under_min_isr() > 0 {
            let wait = "do not stop another broker until this one is back in the ISR";
            violations.add_fix(Fix::wait(wait));
        }
    } else {
        let is = if stuck.len() == 1 { "is" } else { "are" };
        violations.set_summary(format!(
            "{} {is} stuck in controlled shutdown",
            join_with_noun("broker", &stuck)
        ));
    }

    if waiting.offline.count > 0
        && context.registered_brokers().any(|broker| is_shutdown_an_outage(context, broker))
    {
        violations.set_severity(Severity::Error);
    }
}
