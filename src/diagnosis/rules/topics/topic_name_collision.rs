use crate::base::sort::sort_by;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("topic-name-collision",
    Severity::Warning, Check::State(check), {
    title: "Topics whose names collide in metrics",
    summary: SummaryTemplate::WithNames(
        "topic",
        "{has a name that collides with another topic's|have names that collide with other topics}",
    ),
    meaning:
        "Metric names do not distinguish between periods and underscores, so both topics report \
         under the same name. Kafka refuses to create the second topic, so these were created some \
         other way.",
    advice:
        "To separate their metrics, move the data from one of the topics to a topic with a \
         different name.",
    kafka_references: "Topic.unifyCollisionChars, ReplicationControlManager.createTopics",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let topics = context.image().topics();
    // Colliding names are equal once underscores become dots, so at least one of them has an
    // underscore.
    let mut unified: HashMap<String, Vec<&Arc<Topic>>> = HashMap::new();
    for topic in topics
        .iter()
        .filter(|topic| topic.name().contains('_') && topics.is_reachable_by_name(topic))
    {
        let dotted = unified.entry(topic.name().replace('_', "."));
        dotted.or_insert_with_key(|name| Vec::from_iter(topics.by_name(name))).push(topic);
    }
    let colliding: BTreeMap<_, _> =
        unified.into_iter().filter(|(_, alike)| alike.len() > 1).collect();
    for mut alike in colliding.into_values() {
        sort_by(&mut alike, |a, b| a.name().cmp(b.name()));
        for topic in &alike[1..] {
            violations.add(
                Id::Topic(topic.id()),
                topic.record(),
                format!("collides with {}", alike[0].name()),
            );
        }
    }
}
