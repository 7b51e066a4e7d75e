use super::stuck_shutdown::LONG;
use crate::audit::{Check, Context, Placement, Rule, Summary, Violations};
use crate::image::Broker;
use crate::model::Id;
use crate::problem::{ConsequenceKind, RuleCode, Severity};
use crate::text::Thousands;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "stopping-broker", severity: Severity::Info },
    title: "Brokers in controlled shutdown",
    says: Summary::Named("broker", ["is in controlled shutdown", "are in controlled shutdown"]),
    meaning: "The broker asked to shut down, and the controller is moving its leaderships away. It is fenced when \
              that is done. A shutdown of ten minutes or more is reported as stuck-shutdown.",
    advice: "Nothing, if it is being restarted. Partitions that it still leads have no other replica in sync: they go \
             offline when it stops.",
    kafka: "BrokerRegistration.inControlledShutdown, BrokerHeartbeatManager",
    messages: &[],
    check: Check::State(check),
};

/// Milliseconds that the broker has been in controlled shutdown; `None` if it is not shutting down.
pub(super) fn lasts(context: &Context<'_>, broker: &Broker) -> Option<i64> {
    (broker.in_controlled_shutdown && !broker.fenced).then(|| context.age(broker.shutdown_by))
}

/// Describes how many partitions the broker still leads.
pub(super) fn leads(placed: &Placement<'_>) -> String {
    match placed.leads {
        0 => "no longer leads any partition".to_owned(),
        1 => "still leads 1 partition".to_owned(),
        many => format!("still leads {} partitions", Thousands(many)),
    }
}

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    for broker in context.image().cluster().brokers().values() {
        if lasts(context, broker).is_some_and(|lasts| lasts < LONG) {
            let placed = context.placements.get(&broker.id).copied();
            let what = leads(&placed.unwrap_or_default());
            hits.add(&Id::Broker(broker.id), broker.shutdown_by, what);
        }
    }
    if !context.has_fenced_broker() {
        hits.follows(ConsequenceKind::Offline, context.down.offline, None);
        hits.short_of_replicas(context.down);
    }
}
