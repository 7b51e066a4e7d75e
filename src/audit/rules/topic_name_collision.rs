use crate::audit::{Check, Context, Rule, Violations};
use crate::image::Topic;
use crate::model::Id;
use crate::problem::{RuleCode, Severity};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "topic-name-collision", severity: Severity::Warning },
    title: "Topics whose names collide in metrics",
    says: ["topic has a name that collides with another topic's", "topics have names that collide with other topics"],
    meaning: "Metric names do not distinguish a period from an underscore, so both topics report under one name. \
              Kafka refuses to create the second topic, so these were created some other way.",
    advice: "Read metrics of these topics with care, and move one of them to another name.",
    kafka: "Topic.unifyCollisionChars, ReplicationControlManager.createTopics",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let topics = context.image().topics();
    // Only a name with one of both can collide.
    let suspect = |name: &Arc<str>| name.contains(['.', '_']);
    let mut unified: BTreeMap<String, Vec<&Arc<Topic>>> = BTreeMap::new();
    for (name, topic) in topics.named().filter(|(name, _)| suspect(name)) {
        unified.entry(name.replace('.', "_")).or_default().push(topic);
    }
    for mut alike in unified.into_values().filter(|alike| alike.len() > 1) {
        alike.sort_by(|a, b| a.name().cmp(b.name()));
        let first = alike.first().map(|topic| Arc::clone(topic.name()));
        for topic in alike.iter().skip(1) {
            let what = format!("collides with {}", first.as_deref().unwrap_or_default());
            hits.add(&Id::Topic(topic.id()), topic.record(), what);
        }
    }
}
