use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::THREAD_COUNT_KEYS;

pub(crate) const RULE: Rule = rule!("refused-thread-count", Severity::Warning, CHECK, {
    title: "Dynamic thread counts that a broker would reject on restart",
    summary: SummaryTemplate::WithCount("dynamic thread count(s) would be rejected on restart"),
    meaning:
        "A broker can at most double or halve a thread count in one step. On startup, it goes \
         straight from the value in server.properties to the latest dynamic value. If that step is \
         too large, it ignores all dynamic configs at the same level (per-broker or cluster-wide). \
         Kafka 4.1 and later start from the values in the latest snapshot instead.",
    advice: "Set the value in server.properties.",
    kafka_references:
        "DynamicThreadPool.validateReconfiguration, \
         DynamicBrokerConfig.readDynamicBrokerConfigsFromSnapshot",
    properties: [NeedsStaticConfigs, FatalConfig],
});

const CHECK: Check = Check::Log { should_keep: sets_thread_count, max_changes: usize::MAX, check };

fn sets_thread_count(change: &Change) -> bool {
    matches!(change, Change::Config { key, .. } if THREAD_COUNT_KEYS.contains(&&**key))
}

fn check(context: &Context<'_>, kept: &CollectedChanges, violations: &mut Violations<'_>) {
    let mut reported = HashSet::new();
    let mut refusing: BTreeMap<(&str, u32), Vec<i32>> = BTreeMap::new();
    let is_dynamic =
        |key: &&str| context.image().configs().for_brokers().any(|(_, all)| all.contains_key(*key));
    let keys = THREAD_COUNT_KEYS.into_iter().filter(is_dynamic);
    for (key, broker) in keys.cartesian_product(context.registered_brokers().map(|b| b.id)) {
        let settings = context.configs.broker_settings(broker, key);
        let Some(setting) = settings.first() else { continue };
        let name = match setting.source {
            ConfigSource::Broker => broker.to_string(),
            ConfigSource::ClusterDefault => String::new(),
            _ => continue,
        };
        let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: name.into() };
        let runs_4_1_or_later =
            context.node(broker).release.max_level >= levels::HIGHEST_LEVEL_IN_4_1;
        let saved =
            if runs_4_1_or_later { value_in_snapshot(context, kept, &resource, key) } else { None };
        let is_known = saved.is_some()
            || context.open_static_config(Key::<i32>::of_node(key), broker, violations).is_some();
        let refused = context.configs.refused_resize_on_startup(broker, key, saved.as_deref());
        let Some((start, requested)) = refused else { continue };

        let id = Id::Config(resource, key.into());
        refusing.entry((key, requested)).or_default().push(broker);
        if !reported.insert(id.clone()) {
            continue;
        }
        let low = requested.div_ceil(2);
        let high = requested.saturating_mul(2);
        let unless = if is_known {
            String::new()
        } else {
            format!(" unless server.properties sets it to between {low} and {high}")
        };
        violations.set_summary_if_one(format!(
            "broker {broker} would reject {key}={requested} on restart{unless}"
        ));
        let detail = format!(
            "set to {requested}, but broker {broker} starts with {start}, and would also ignore \
             the other dynamic configs at the same level"
        );
        violations.add(id, setting.record, detail);
    }

    for ((key, count), brokers) in refusing {
        let names = join_all_with_noun("broker", &brokers);
        let set =
            format!("set {key}={count} in server.properties on {names} before the next restart");
        violations.add_fix(Fix::new(set).setting_in_files(&brokers, key, &count.to_string()));
    }
}

/// The value of a config in the newest snapshot.
fn value_in_snapshot(
    context: &Context<'_>,
    kept: &CollectedChanges,
    owner: &ConfigResource,
    name: &str,
) -> Option<String> {
    let end = context.activity().snapshots.last().map(|snapshot| snapshot.end);
    let (record, _) = kept.changes.iter().rfind(|(record, change)| {
        let Change::Config { resource, key, .. } = change else { return false };
        resource == owner
            && **key == *name
            && context.log().origin(*record).is_some_and(|o| o.in_snapshot || Some(o.offset) < end)
    })?;
    context.image().config_value(*record).map(|value| value.to_string())
}
