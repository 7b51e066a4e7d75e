use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("leftover-throttle", Severity::Warning, Check::State(check), {
    title: "Replication throttles left over from a reassignment",
    summary: SummaryTemplate::WithNames(
        "topic", "{is|are} still throttled but not being reassigned",
    ),
    meaning:
        "A reassignment's throttle stays in place until someone removes it. It only slows down \
         replicas that are not in the ISR, so it goes unnoticed until a broker restarts and its \
         replicas struggle to catch up, or never do. This is only a note for the first 10 minutes, \
         or if the throttle covers all replicas (*) of a topic with no known reassignment.",
    advice:
        "Remove the throttle by running kafka-reassign-partitions.sh with --verify and the \
         reassignment's JSON file. If you no longer have the file, delete the configs with \
         kafka-configs.sh.",
    kafka_references: "ReassignPartitionsCommand, ReplicationQuotaManager, KIP-73",
});

/// For leaders and for followers: the topic's list of replicas, and the broker's rate. Neither has
/// an effect without the other.
const LIST_AND_RATE_KEYS: [(&str, &str); 2] = [
    ("leader.replication.throttled.replicas", "leader.replication.throttled.rate"),
    ("follower.replication.throttled.replicas", "follower.replication.throttled.rate"),
];

/// The time to begin a move after setting its throttle, or to remove it after the end.
const GRACE_MS: i64 = 600_000;

struct ThrottledTopic<'a> {
    topic: &'a Topic,
    /// The record that set its list of replicas.
    record: RecordRef,
    /// The lowest rate on any broker, in bytes per second.
    rate: u64,
    /// Whether the list is `*`, which Kafka's tool never writes.
    is_set_by_hand: bool,
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let topics = find_throttled_topics(context);

    // One reassignment can cover many topics, and --verify removes nothing until all are done.
    let mut partitions = topics.values().flat_map(|throttled| throttled.topic.partitions());
    if topics.is_empty() || partitions.any(Partition::is_reassigning) {
        return;
    }

    let mut is_recent = false;
    let mut is_from_reassignment = false;
    for throttled in topics.values() {
        let partitions = throttled.topic.partitions().iter();
        let last_move = partitions.filter_map(Partition::last_reassignment_record).max();
        let last_step = last_move.unwrap_or(throttled.record).max(throttled.record);
        is_recent |= context.cluster_uptime_ms_since(last_step) < GRACE_MS;
        is_from_reassignment |= last_move.is_some() || !throttled.is_set_by_hand;

        violations.add_lazy(|| {
            let rate = ByteSize(throttled.rate);
            let since = context.format_since(throttled.record);
            let detail = format!("throttled to as little as {rate} per second {since}");
            (Id::Topic(throttled.topic.id()), Some(throttled.record), detail)
        });
    }

    // A snapshot by itself shows no ages, and was hardly written within those few minutes.
    let shows_ages = !context.log().segments().is_empty();
    if (is_recent && shows_ages) || !is_from_reassignment {
        violations.set_severity(Severity::Info);
    }
    add_fixes(context, violations);
}

fn find_throttled_topics<'a>(context: &Context<'a>) -> BTreeMap<&'a str, ThrottledTopic<'a>> {
    let image = context.image();
    let mut topics = BTreeMap::new();
    for (list_key, rate_key) in LIST_AND_RATE_KEYS {
        let Some(rate) = lowest_rate(context, rate_key) else { continue };
        for topic in image.topics().iter() {
            let configs = image.configs().for_topic(topic.name());
            let Some(&record) = configs.and_then(|configs| configs.get(list_key)) else { continue };

            let list = image.config_value(record).unwrap_or_default();
            if !list.trim_ascii().is_empty() {
                let is_set_by_hand = list.trim_ascii() == "*";
                let found = ThrottledTopic { topic, record, rate, is_set_by_hand };
                let throttled = topics.entry(&**topic.name()).or_insert(found);
                throttled.rate = throttled.rate.min(rate);
            }
        }
    }
    topics
}

/// `None` if no registered broker has a limit.
fn lowest_rate(context: &Context<'_>, key: &'static str) -> Option<u64> {
    let configs = context.configs;
    let rates = context.registered_brokers().filter_map(|broker| {
        let setting = configs
            .dynamic_setting(ConfigSource::Broker, &broker.id.to_string(), key)
            .or_else(|| configs.dynamic_setting(ConfigSource::ClusterDefault, "", key))?;
        u64::try_from(Key::<i64>::of_node(key).parse(&setting.value?)?).ok()
    });
    // Kafka: the default is Long.MAX_VALUE.
    rates.min().filter(|rate| *rate < i64::MAX as u64)
}

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    violations.add_fix(
        "remove the throttle by running kafka-reassign-partitions.sh with --verify and the \
         reassignment's JSON file",
    );
    violations.add_fix_per_object("if you no longer have that file", |id| {
        let name = context.image().topics().by_id(id.topic()?)?.name();
        let configs = context.image().configs().for_topic(name)?;
        let keys = LIST_AND_RATE_KEYS.into_iter().map(|(list_key, _)| list_key);
        let change = ConfigChange {
            entity: vec![("topics", Some(name.to_string()))],
            delete: keys.filter(|key| configs.contains_key(*key)).map(str::to_owned).collect(),
            ..ConfigChange::default()
        };
        Some((format!("delete the throttle on topic {name}"), AdminCommand::AlterConfigs(change)))
    });
}
