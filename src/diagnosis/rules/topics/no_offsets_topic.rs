use crate::diagnosis::rules::framework::*;
use crate::kafka::features::SHARE_VERSION;
use crate::log::ServerProperties;

pub(crate) const RULE: Rule = rule!("no-offsets-topic", Severity::Warning, Check::State(check), {
    title: "Too few brokers to create an internal topic",
    summary: SummaryTemplate::WithCount("internal topic(s) cannot be created"),
    meaning:
        "Kafka creates __consumer_offsets when the first consumer group forms, but only if there \
         are as many brokers as offsets.topic.replication.factor, which is 3 by default. Until \
         then, producers work, and consumers in a group wait without an error. The topics for \
         transactions, share groups and tiered storage have their own replication factors. They \
         get only a note, since the cluster may not use these features. This is checked once the \
         cluster has a topic, and only if the static configs of its brokers are known.",
    advice: "Add brokers, or lower the replication factors of the internal topics and restart.",
    kafka_references: "offsets.topic.replication.factor, transaction.state.log.replication.factor",
    properties: [NeedsStaticConfigs],
});

const DEFAULT_FACTOR: usize = 3;

/// A topic that Kafka creates when it is first needed.
struct InternalTopic {
    name: &'static str,
    factor_key: &'static str,
    /// Its default of 2 has to be lowered along with the replication factor.
    min_isr_key: Option<&'static str>,
    /// What happens without the topic, as a clause.
    effect: &'static str,
}

const OFFSETS: InternalTopic = InternalTopic {
    name: "__consumer_offsets",
    factor_key: "offsets.topic.replication.factor",
    min_isr_key: None,
    effect: "no consumer group can form",
};

const TRANSACTIONS: InternalTopic = InternalTopic {
    name: "__transaction_state",
    factor_key: "transaction.state.log.replication.factor",
    min_isr_key: Some("transaction.state.log.min.isr"),
    effect: "transactions would fail",
};

const SHARE_GROUPS: InternalTopic = InternalTopic {
    name: "__share_group_state",
    factor_key: "share.coordinator.state.topic.replication.factor",
    min_isr_key: Some("share.coordinator.state.topic.min.isr"),
    effect: "share groups would get no messages",
};

// Kafka: TopicBasedRemoteLogMetadataManagerConfig.
const REMOTE_LOG: InternalTopic = InternalTopic {
    name: "__remote_log_metadata",
    factor_key: "rlmm.config.remote.log.metadata.topic.replication.factor",
    min_isr_key: None,
    effect: "tiered storage would not work",
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let topics = context.image().topics();
    if topics.is_empty() {
        return;
    }
    let broker_count = context.registered_brokers().count();
    let brokers = counted(broker_count, "broker", "brokers");

    // Only the configs show which of these topics the cluster would create.
    if broker_count < DEFAULT_FACTOR {
        context.open_broker_configs(violations);
    }

    let mut blocked = Vec::new();
    for topic in enabled_topics(context) {
        if topics.by_name(topic.name).is_some() {
            continue;
        }
        let Some(needed) = lowest_factor(context, &topic, violations) else { continue };
        if needed <= broker_count {
            continue;
        }
        let detail =
            format!("{} is {needed}, but the cluster has only {brokers}", topic.factor_key);
        let subject = Subject::new(SubjectId::Topic(topic.name.to_owned())).named(topic.name);
        if violations.add_subject(subject, None, detail) {
            blocked.push(topic);
        }
    }
    let Some(first) = blocked.first() else { return };

    // Nearly every cluster has consumer groups, but the log does not show who needs the others.
    let summary = format!("{}: {} cannot be created", first.effect, first.name);
    if first.name == OFFSETS.name {
        violations.set_summary(summary);
    } else {
        violations.set_summary_if_one(summary);
        violations.set_severity(Severity::Info);
    }

    let mut lines = Vec::new();
    for topic in &blocked {
        lines.push(format!("{}={broker_count}", topic.factor_key));
        lines.extend(topic.min_isr_key.map(|key| format!("{key}=1")));
    }
    let set = format!("add brokers, or set {} and restart", join_and(lines));
    violations.add_fix(Fix::restart(broker_ids(context.image()), set));
}

/// The topics that this cluster would create on demand, the one for consumer offsets first.
fn enabled_topics(context: &Context<'_>) -> Vec<InternalTopic> {
    let mut topics = vec![OFFSETS, TRANSACTIONS];
    if context.image().features().level(SHARE_VERSION) > 0 {
        topics.push(SHARE_GROUPS);
    }
    if context.static_configs.iter().any(has_default_remote_log_metadata_manager) {
        topics.push(REMOTE_LOG);
    }
    topics
}

fn has_default_remote_log_metadata_manager(file: &ServerProperties) -> bool {
    file.is_broker_with_tiered_storage()
        && file.get("remote.log.metadata.manager.class.name").is_none()
        && file.get("remote.log.metadata.manager.impl.prefix").is_none()
}

/// Any broker may be asked to create the topic, and uses its own value. `None` if there is no
/// broker, or the value of one is unknown.
fn lowest_factor(
    context: &Context<'_>,
    topic: &InternalTopic,
    violations: &mut Violations<'_>,
) -> Option<usize> {
    // The key of tiered storage is a plugin's, and so has no default of Kafka's.
    let key = Key::<Option<i32>>::of_node(topic.factor_key);
    let mut factors = Vec::new();
    for broker in context.registered_brokers() {
        // Many clusters never use the others, so their absence is no sign of trouble.
        let value = if topic.name == OFFSETS.name {
            context.open_static_config(key, broker.id, violations)
        } else {
            context.configs.get(key, broker.id).known().copied()
        };
        factors.push(value.map(|it| it.map_or(DEFAULT_FACTOR, |factor| factor.max(0) as usize)));
    }
    factors.into_iter().min().flatten()
}
