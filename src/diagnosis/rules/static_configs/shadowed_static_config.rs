use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{THREAD_COUNT_KEYS, can_resize_thread_pool, definition};
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::model::effective_configs::{ConfigValue, ForgottenSetting, Setting};
use crate::model::nodes::ConfigRoute;
use std::cell::LazyCell;

pub(crate) const RULE: Rule = rule!("shadowed-static-config", Severity::Info, Check::State(check), {
    title: "Static configs overridden by a dynamic config",
    summary: SummaryTemplate::WithCount(
        "static config(s) {is|are} overridden by {a dynamic config|dynamic configs}",
    ),
    meaning:
        "A dynamic config overrides server.properties, even after a restart, so editing the file \
         has no effect. This is reported when the value in the file is neither Kafka's default nor \
         the value that most other brokers use. It is a warning if a broker has dropped a duration \
         in hours or minutes, as Kafka up to 3.8.0 does with any dynamic default of topics.",
    advice:
        "Removing the line from server.properties changes nothing. Letting the file's value \
         apply can delete messages, open access or cut off a node, depending on the key.\n\
         Do not delete a cluster-wide default for the sake of one broker, because the others \
         would lose it too.",
    kafka_references: "DynamicBrokerConfig, RegisterBrokerRecord, KAFKA-17584",
});

/// The default of both retention.ms and segment.ms.
const DEFAULT_DURATION_MS: i64 = 7 * 24 * 3_600_000;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if !check_forgotten(context, violations) {
        check_overridden(context, violations);
    }
}

/// Returns whether it has found any.
fn check_forgotten(context: &Context<'_>, violations: &mut Violations<'_>) -> bool {
    // Each of these has a broker config in hours or minutes too.
    const TOPIC_KEYS: [(&str, &str); 2] =
        [("retention.ms", "log.retention.ms"), ("segment.ms", "log.roll.ms")];
    if context.overrides.is_past_state || context.image().configs().for_brokers().next().is_none() {
        return false;
    }

    let mut brokers_by_line: BTreeMap<_, Vec<i32>> = BTreeMap::new();
    for ((topic_key, broker_key), broker) in
        TOPIC_KEYS.into_iter().cartesian_product(context.registered_brokers().map(|it| it.id))
    {
        let Some(forgotten) = context.configs.forgotten_setting(broker, topic_key) else {
            continue;
        };
        let key = forgotten.setting.key.as_str();
        let value = forgotten.setting.value.as_deref();
        let Some(millis) = value.and_then(|it| it.trim().parse::<i64>().ok()) else { continue };
        if !context.configs.knows_static_config(broker, key) {
            continue;
        }

        let verb = if forgotten.is_certain { "ignores" } else { "may ignore" };
        let detail = describe_forgotten(context, &forgotten);
        let id = Id::StaticConfig(broker, key.into());
        if violations.add_lazy(|| (id, forgotten.trigger.record, detail)) {
            violations
                .set_summary_if_one(format!("broker {broker} {verb} {key} because of KAFKA-17584"));
            brokers_by_line.entry((broker_key, millis)).or_default().push(broker);
        }
    }
    if brokers_by_line.is_empty() {
        return false;
    }

    violations.set_severity(Severity::Warning);
    violations.set_summary_template(SummaryTemplate::WithCount(
        "static config(s) may be ignored because of KAFKA-17584",
    ));
    for ((key, millis), brokers) in brokers_by_line {
        let brokers = join_all_with_noun("broker", &brokers);
        let mut fix = Fix::new(format!(
            "set {key}={millis} in server.properties on {brokers} and restart, or upgrade to \
             Kafka 3.9 or later"
        ));
        if (0..DEFAULT_DURATION_MS).contains(&millis) {
            fix = fix.dangerous(broker_config_warning(key));
        }
        violations.add_fix(fix);
    }
    true
}

fn describe_forgotten(context: &Context<'_>, forgotten: &ForgottenSetting) -> String {
    let trigger = &forgotten.trigger;
    let when = trigger.record.map(|record| context.format_at(record)).unwrap_or_default();
    let mut text = format!(
        "the broker has used Kafka's default of 7 days since {} was set dynamically {when}, \
         although its tools still show the value in its file",
        trigger.key
    );
    if !forgotten.is_certain {
        text = format!("unless its patch release has the fix, {text}");
    }
    text
}

fn check_overridden(context: &Context<'_>, violations: &mut Violations<'_>) {
    let configs = &context.broker_configs;
    let keys: BTreeSet<_> =
        context.image().configs().for_brokers().flat_map(|(_, configs)| configs.keys()).collect();
    let mut brokers_by_key: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for key in keys {
        let common =
            LazyCell::new(|| configs.compare(key.clone()).static_groups.into_iter().next());
        for broker in configs.broker_ids() {
            let Some(configured) = &configs.static_setting(broker, key) else { continue };
            let Some(text) = &configured.value else { continue };
            let Some(effective) = configs.effective_setting(broker, key) else { continue };

            let value = configs.display_value(configured);
            let effective_value = configs.display_value(&effective);
            // A value is deliberate if it differs from Kafka's default or from most other brokers.
            let is_default = definition(ConfigResourceType::BROKER, key).is_some_and(|known| {
                known.is_default_in(configs.releases(broker).newest, Some(text))
            });
            let is_outlier = || {
                common
                    .as_ref()
                    .is_some_and(|common| common.value != value && common.brokers.len() > 1)
            };
            let is_same = if configs.should_redact(configured) {
                effective.value == configured.value
            } else {
                value == effective_value
            };
            if is_same
                || is_masked_or_from_provider(Some(text))
                || [configured, &effective].iter().any(|setting| setting.is_masked())
                || is_default && !is_outlier()
            {
                continue;
            }

            let by = if effective.source == ConfigSource::Broker {
                "its dynamic config"
            } else {
                "the cluster-wide default"
            };
            let detail =
                format!("set to {value}, but the effective value is {effective_value}, from {by}");
            let id = Id::StaticConfig(broker, key.clone());
            if violations.add_lazy(|| (id, configured.record, detail)) {
                brokers_by_key.entry(key).or_default().push(broker);
            }
        }
    }

    violations
        .add_fix("remove the overridden lines from server.properties to keep the cluster as it is");
    let mut changes = Vec::new();
    for (key, brokers) in brokers_by_key {
        if let Some(change) = change_for_all_brokers(context, key, &brokers) {
            changes.push((key, change));
            continue;
        }
        for &broker in brokers.iter().take(Violations::MAX_NAMED_OBJECTS) {
            changes.extend(change_for_one_broker(context, key, broker).map(|change| (key, change)));
        }
    }
    for (key, (action, change)) in changes.into_iter().take(Violations::MAX_NAMED_OBJECTS) {
        for fix in config_change_fixes(context.image(), action, change) {
            let fix = fix.when("if you want the value in server.properties to apply");
            violations.add_fix(fix.dangerous(broker_config_warning(key)));
        }
    }
}

/// Changes the cluster-wide default, if it overrides one and the same value on every broker.
fn change_for_all_brokers(
    context: &Context<'_>,
    key: &str,
    brokers: &[i32],
) -> Option<(String, ConfigChange)> {
    let configs = &context.broker_configs;
    if brokers.len() < configs.broker_ids().count() {
        return None;
    }
    let mut values = BTreeSet::new();
    for &broker in brokers {
        if configs.effective_setting(broker, key)?.source != ConfigSource::ClusterDefault {
            return None;
        }
        values.insert(settable_static_value(context, key, broker)?);
    }
    let value = values.into_iter().exactly_one().ok()?;

    // The default that eligible leader replicas need can be changed, but not deleted.
    let delete = ConfigChange::delete("brokers", None, key);
    if ConfigRoute::find(&delete, context.image()) == ConfigRoute::NeedsElrDisabled {
        let action = format!("set the cluster-wide default of {key} to {value}");
        return Some((action, ConfigChange::set("brokers", None, key, &value)));
    }
    Some((
        format!("delete the cluster-wide default of {key}, so that all brokers use {value}"),
        delete,
    ))
}

/// Gives a broker the value in its file, and leaves the others as they are.
fn change_for_one_broker(
    context: &Context<'_>,
    key: &str,
    broker: i32,
) -> Option<(String, ConfigChange)> {
    let name = broker.to_string();
    let default = context.configs.dynamic_setting(ConfigSource::ClusterDefault, "", key, 1);
    if default.is_none() {
        if !can_switch_to_static_value(context, key, broker) {
            return None;
        }
        let action = format!("delete the dynamic config {key} of broker {broker}");
        return Some((action, ConfigChange::delete("brokers", Some(&name), key)));
    }

    // Only a config of its own takes precedence over the default.
    let value = settable_static_value(context, key, broker)?;
    let change = ConfigChange::set("brokers", Some(&name), key, &value);
    if ConfigRoute::find(&change, context.image()) == ConfigRoute::NeedsElrDisabled {
        return None;
    }
    Some((format!("set {key}={value} as a dynamic config of broker {broker}"), change))
}

/// A broker's static value, if a command line can have it and the running broker would take it.
fn settable_static_value(context: &Context<'_>, key: &str, broker: i32) -> Option<String> {
    let configs = &context.broker_configs;
    let ConfigValue::Text(value) = configs.display_value(&configs.static_setting(broker, key)?)
    else {
        return None;
    };
    // Kafka: ConfigCommand.parseConfigsToBeAdded gives these characters a meaning.
    let fits_command = !value.contains(['[', ']', '=']);
    (fits_command && can_switch_to_static_value(context, key, broker)).then_some(value)
}

/// A thread pool can only be doubled or halved.
fn can_switch_to_static_value(context: &Context<'_>, key: &str, broker: i32) -> bool {
    let configs = &context.broker_configs;
    let count = |setting: Option<Setting>| setting?.value?.trim().parse::<u32>().ok();
    let from = count(configs.effective_setting(broker, key));
    let to = count(configs.static_setting(broker, key));
    !THREAD_COUNT_KEYS.contains(&key)
        || from.zip(to).is_some_and(|(from, to)| can_resize_thread_pool(from, to))
}
