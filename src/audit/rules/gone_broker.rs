use crate::audit::fixes::{GONE, unregister_broker};
use crate::audit::{Check, Context, Placement, Rule, Summary, Violations};
use crate::image::Broker;
use crate::model::Id;
use crate::problem::{Fix, RuleCode, Severity};
use crate::text::{Thousands, listed};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "gone-broker", severity: Severity::Warning },
    title: "Brokers that are registered but seem to be gone",
    says: Summary::Named("broker", ["is registered but seems to be gone", "are registered but seem to be gone"]),
    meaning: "The broker has been down for a day or longer while the cluster kept running, and no partition depends \
              on it. Its registration stays, and still decides which upgrades are accepted.",
    advice: "If the broker will not come back, move its replicas elsewhere with kafka-reassign-partitions.sh, then \
             unregister it.",
    kafka: "ClusterControlManager, UnregisterBrokerRecord",
    messages: &["Invalid update version * Broker * only supports versions"],
    check: Check::State(check),
};

/// How long a broker must be down to be called gone: a day, in milliseconds.
const LONG: i64 = 86_400_000;

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let (mut held, mut is_any_down) = (Vec::new(), false);
    for broker in context.image().cluster().brokers().values() {
        let placed = context.placements.get(&broker.id).copied().unwrap_or_default();
        if is_gone(context, broker, &placed) {
            let what = format!("{}; fenced {}", left(&placed), context.since(broker.fenced_by));
            hits.add(&Id::Broker(broker.id), broker.fenced_by, what);
            held.extend(placed.first.map(|_| broker.id));
        } else {
            is_any_down |= broker.fenced;
        }
    }
    // Otherwise broker-down counts these partitions.
    if !is_any_down {
        hits.short_of_replicas(context.down);
        if context.down.read_only > 0 && !held.is_empty() {
            hits.weigh(Severity::Error);
        }
    }
    if !held.is_empty() {
        let words = format!("move the replicas of {} elsewhere with kafka-reassign-partitions.sh", listed(&held));
        hits.fix(Fix::new(words).when(GONE));
    }
    hits.fix_each(GONE, unregister_broker);
}

/// Whether a broker has been down for a long time and no partition depends on it.
pub(super) fn is_gone(context: &Context<'_>, broker: &Broker, placed: &Placement<'_>) -> bool {
    broker.fenced && !placed.is_needed() && context.age(broker.fenced_by) >= LONG
}

/// Describes the replicas still assigned to the broker.
fn left(placed: &Placement<'_>) -> String {
    match placed.first {
        None => "safe to unregister: it has no replicas".to_owned(),
        Some((topic, id)) if placed.replicas == 1 => {
            format!("still holds a replica of {}-{id}", topic.name())
        }
        Some((topic, id)) if placed.replicas > 0 => {
            let count = Thousands(placed.replicas);
            format!("still holds {count} replicas, starting with {}-{id}", topic.name())
        }
        Some((topic, id)) => format!("a reassignment of {}-{id} still includes it", topic.name()),
    }
}
