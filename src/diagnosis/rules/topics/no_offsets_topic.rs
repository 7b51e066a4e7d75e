use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("no-offsets-topic", Severity::Warning, Check::State(check), {
    title: "Too few brokers to create the topic for consumer offsets",
    summary: SummaryTemplate::WithCount("internal topic(s) cannot be created"),
    meaning:
        "Kafka creates __consumer_offsets when the first consumer group forms, but only if there \
         are as many brokers as offsets.topic.replication.factor, which is 3 by default. Until \
         then, producers work, and consumers in a group wait without an error. Transactions need \
         __transaction_state in the same way. This is checked once the cluster has a topic, and \
         only if the static configs of its brokers are known.",
    advice: "Add brokers, or lower the replication factors of the internal topics and restart.",
    kafka_references: "offsets.topic.replication.factor, transaction.state.log.replication.factor",
    properties: [NeedsStaticConfigs],
});

const OFFSETS_TOPIC: &str = "__consumer_offsets";
const OFFSETS_KEY: &str = "offsets.topic.replication.factor";
const TRANSACTIONS_KEY: &str = "transaction.state.log.replication.factor";

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let topics = context.image().topics();
    if topics.is_empty() || topics.by_name(OFFSETS_TOPIC).is_some() {
        return;
    }
    let broker_count = context.registered_brokers().count();
    let Some(needed) = lowest_factor(context, OFFSETS_KEY) else { return };
    if needed <= broker_count {
        return;
    }

    let brokers = counted(broker_count, "broker", "brokers");
    let detail = format!("{OFFSETS_KEY} is {needed}, but the cluster has only {brokers}");
    let topic = Subject::new(SubjectId::Topic(OFFSETS_TOPIC.to_owned())).named(OFFSETS_TOPIC);
    violations.add_subject(topic, None, detail);
    violations
        .set_summary(format!("no consumer group can form: {OFFSETS_TOPIC} cannot be created"));

    let mut lines = vec![format!("{OFFSETS_KEY}={broker_count}")];
    if topics.by_name("__transaction_state").is_none()
        && lowest_factor(context, TRANSACTIONS_KEY).is_some_and(|needed| needed > broker_count)
    {
        violations.add_note("Transactions would fail for the same reason.");
        lines.push(format!("{TRANSACTIONS_KEY}={broker_count}"));
        lines.push("transaction.state.log.min.isr=1".to_owned());
    }
    violations.add_fix(format!("add brokers, or set {} and restart", join_and(lines)));
}

/// Any broker may be asked to create the topic, and uses its own value. `None` if there is no
/// broker, or the value of one is unknown.
fn lowest_factor(context: &Context<'_>, key: &str) -> Option<usize> {
    let factors = context.registered_brokers().map(|broker| factor(context, broker.id, key));
    factors.min().flatten()
}

fn factor(context: &Context<'_>, broker: i32, key: &str) -> Option<usize> {
    let mut files = context.server_properties.into_iter().chain(context.node_configs);
    let file = files.find(|file| file.node_id() == Some(broker) && file.is_broker());
    let value = match (file, file.and_then(|file| file.get(key))) {
        (_, Some(value)) => value,
        (Some(file), None) if file.is_complete() => "3",
        _ => {
            let reported = context.broker_configs.reported_static_configs(broker)?;
            reported.get(key)?.value.as_deref()?
        }
    };
    value.trim().parse().ok()
}
