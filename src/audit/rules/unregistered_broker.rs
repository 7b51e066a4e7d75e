use crate::audit::{Check, Context, Rule, Standing, Summary, Violations, Watcher};
use crate::ids::NodeId;
use crate::image::{Change, METADATA_VERSION};
use crate::kafka::levels;
use crate::model::Id;
use crate::problem::{ConsequenceKind, Fix, RuleCode, Severity};
use crate::source::RecordRef;
use crate::text::listed;
use std::collections::BTreeMap;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "unregistered-broker", severity: Severity::Error },
    title: "Replicas on brokers that are not registered",
    says: Summary::Named("broker", ["has replicas, but is not registered", "have replicas, but are not registered"]),
    meaning: "The broker was unregistered, or never registered, but partitions still list it as a replica, a member \
              of the ISR, or even the leader. Kafka does not take an unregistered broker out of partitions.",
    advice: "Start the broker with its disk: it registers again. If it is gone, move its replicas to other brokers \
             with kafka-reassign-partitions.sh.",
    kafka: "ClusterControlManager, UnregisterBrokerRecord",
    messages: &[],
    check: Check::Log(|| Box::new(Unregistered::default())),
};

/// The last registration of each broker that was unregistered.
#[derive(Default)]
struct Unregistered(BTreeMap<i32, RecordRef>);

impl Watcher for Unregistered {
    fn change(&mut self, _: RecordRef, change: &Change) {
        if let Change::Broker { id, before: Some(before), after: None } = change {
            self.0.insert(*id, before.registration);
        }
    }

    fn finish(self: Box<Self>, context: &Context<'_>, hits: &mut Violations<'_>) {
        // Kafka: ClusterControlManager.registerBroker refuses a broker that does not support a finalized level.
        let level = context.image().features().metadata_version().map_or(0, |(level, _)| level);
        let is_behind = |at: RecordRef| {
            let mut features = context.image().records().broker(at).into_iter().flat_map(|r| r.features.iter());
            features.any(|feature| feature.name == *METADATA_VERSION && feature.max_supported_version < level)
        };
        let needed = self.0.iter().filter(|(id, _)| context.placements.contains_key(id));
        let away = needed.filter(|(id, _)| context.brokers.standing(**id) == Standing::Unregistered);
        let behind: Vec<i32> = away.filter(|(_, at)| is_behind(**at)).map(|(id, _)| *id).collect();
        if let Some(release) = levels::first_release(level).filter(|_| !behind.is_empty()) {
            hits.fix(Fix::new(format!(
                "first install Kafka {release} or later on broker {}: the release that it last ran cannot register at \
                 this metadata.version",
                listed(&behind)
            )));
        }
        check(context, hits);
    }
}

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
    let Some((topic, id)) = first else { return hits.advise() };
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
