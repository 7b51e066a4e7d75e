use crate::audit::{Check, Context, Rule, Standing, Summary, Violations};
use crate::ids::NodeId;
use crate::model::Id;
use crate::problem::{ConsequenceKind, Fix, RuleCode, Severity};
use crate::text::listed;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "unregistered-broker", severity: Severity::Error },
    title: "Replicas on brokers that are not registered",
    says: Summary::Named("broker", ["has replicas, but is not registered", "have replicas, but are not registered"]),
    meaning: "The broker was unregistered, or never registered, but partitions still list it as a replica, a member \
              of the ISR, or even the leader. Kafka does not take an unregistered broker out of partitions.",
    advice: "Move the replicas to brokers that exist with kafka-reassign-partitions.sh, or start the broker \
              under this id again.",
    kafka: "ClusterControlManager, UnregisterBrokerRecord",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let (mut ids, mut offline, mut first) = (Vec::new(), 0u64, None);
    for (&id, placed) in &context.placements {
        if id >= 0 && context.brokers.standing(id) == Standing::Unregistered {
            hits.add(&Id::Broker(id), None, placed.words());
            if placed.offline > 0 {
                ids.push(id);
                offline = offline.saturating_add(placed.offline);
                first = first.or(placed.first_offline);
            }
        }
    }
    if !context.has_fenced_broker() {
        hits.short_of_replicas(context.down);
    }
    let Some((topic, id)) = first else { return };
    hits.follows(ConsequenceKind::Offline, offline, Some(format!("{}-{id}", topic.name())));
    let (broker, disks) = match ids.as_slice() {
        [_] => ("broker", "its disk: it registers"),
        _ => ("brokers", "their disks: they register"),
    };
    let start =
        format!("start {broker} {} with {disks} again, and the partitions get their leaders back", listed(&ids));
    hits.fix(Fix::new(start).starting(ids.into_iter().map(NodeId)));
    let words = "the records of these partitions are lost; move other replicas with kafka-reassign-partitions.sh";
    hits.fix(Fix::new(words).when("if a disk is lost"));
}
