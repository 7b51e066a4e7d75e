use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{DangerousConfig, first_release_rejecting};
use crate::kafka::releases::Release;

pub(crate) const RULE: Rule = rule!("refused-topic-config", Severity::Error, Check::State(check), {
    title: "Topic configs that prevent brokers from starting",
    summary: SummaryTemplate::WithCount(
        "invalid topic config(s) would prevent every broker from starting",
    ),
    meaning:
        "On startup, a broker reads the configs of all topics, even those it does not host, and \
         exits with \"Error starting LogManager\" if a value is invalid. Running brokers keep \
         working until their next restart. A value that was valid when it was set can break an \
         upgrade if the new release has a higher minimum. Values are checked against the \
         release that the brokers run, or else Kafka 4.4.",
    advice:
        "Set a valid value before you restart or upgrade any broker. \
         Another retention or cleanup policy can delete messages, and so can the inherited one.\n\
         With metadata.version 3.7-IV0 or later, the controllers accept this change even when \
         no broker is up.",
    kafka_references:
        "LogConfig, LogManager.fetchTopicConfigOverrides, BrokerMetadataPublisher, KAFKA-19080",
    properties: [ApacheKafkaOnly, FatalConfig],
});

/// How many topics get a command of their own.
const MAX_TOPICS_WITH_FIX: usize = 5;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let mut topics: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut may_have_failed = false;
    for refused in image.invalid_topic_configs() {
        // What only a later release rejects is a matter for `preflight`.
        let first_rejecting = first_release_rejecting(refused.key, &refused.value);
        if let Some(first) = first_rejecting
            && context.broker_release().is_some_and(|release| release < first)
        {
            continue;
        }

        may_have_failed |= !first_rejecting.is_some_and(|first| runs_older_release(context, first));

        let is_new = violations.add_lazy(|| {
            let shown = context.redact_if_secret(
                ConfigResourceType::TOPIC,
                refused.key,
                &refused.value,
                refused.record,
            );
            let key = Id::Config(refused.resource.clone(), refused.key.clone());
            (key, Some(refused.record), format!("{shown}: {}", refused.reason))
        });
        if is_new {
            topics.entry(&*refused.resource.name).or_default().push(&**refused.key);
        }
    }

    let is_sent_to_controllers =
        may_have_failed && add_fixes_for_failed_brokers(context, violations);
    for (topic, keys) in topics.iter().take(MAX_TOPICS_WITH_FIX) {
        let change = ConfigChange {
            entity: vec![("topics", Some((*topic).to_owned()))],
            delete: keys.iter().map(|key| (*key).to_owned()).collect(),
            is_sent_to_controllers,
            ..ConfigChange::default()
        };
        let action = format!("delete {} from topic {topic}", join_and(keys));
        // The topic then inherits the brokers' value.
        let danger =
            keys.iter().find_map(|key| DangerousConfig::of(ConfigResourceType::TOPIC, key));
        for fix in config_change_fixes(image, action, change) {
            violations.add_fix(fix.dangerous(danger.map(DangerousConfig::warning)));
        }
    }
    if let more @ 1.. = topics.len().saturating_sub(MAX_TOPICS_WITH_FIX) {
        violations
            .add_fix(format!("do the same for {}", counted(more, "more topic", "more topics")));
    }
}

/// Whether the cluster is up, and no broker has registered with `release` or a later one yet.
fn runs_older_release(context: &Context<'_>, release: Release) -> bool {
    let brokers = context.image().cluster().brokers();
    let is_older = |id: &i32| context.node(*id).release.known().is_some_and(|it| it < release);
    brokers.values().any(|broker| !broker.fenced) && brokers.keys().all(is_older)
}

/// Adds what it takes to change a config while no broker starts. Returns whether the change then
/// goes to the controllers.
fn add_fixes_for_failed_brokers(context: &Context<'_>, violations: &mut Violations<'_>) -> bool {
    // Kafka: clients find controllers by their registrations.
    if context.metadata_version() < levels::CONTROLLER_REGISTRATION {
        violations.add_fix(Fix::restart(
            [],
            "roll one broker back to the release that allowed the value, then change the config \
             through that broker",
        ));
        return false;
    }

    // Kafka: a combined node exits when its broker fails.
    if context.image().quorum().voter_ids().iter().any(|id| context.node(id.0).is_broker) {
        violations.add_fix(
            "first set process.roles=controller on the combined nodes, and leave only the \
             controller listener in listeners",
        );
    }
    true
}
