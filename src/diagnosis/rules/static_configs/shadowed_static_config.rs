use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::definition;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::model::availability::{MIN_ISR_KEY, UNCLEAN_ELECTION_KEY};
use crate::model::effective_configs::keys::{MIN_ISR, RETENTION_MS, UNCLEAN_ELECTION};
use crate::model::effective_configs::{
    DEFAULT_DURATION_MS, FORGETTABLE_KEYS, Setting, describe_value, setting_name,
};
use crate::model::nodes::NodeHistory;
use std::cell::LazyCell;

pub(crate) const RULE: Rule = rule!("shadowed-static-config", Severity::Info, Check::State(check), {
    title: "Static configs overridden by a dynamic config",
    summary: SummaryTemplate::WithCount(
        "static config(s) {is|are} overridden by {a dynamic config|dynamic configs}",
    ),
    meaning:
        "A dynamic config overrides server.properties, even after a restart. This is a warning if \
         it lowers min.insync.replicas or allows unclean elections. It is also a warning if a \
         broker has dropped a duration in hours or minutes, as Kafka up to 3.8.0 does when any \
         dynamic default of topics is set or deleted.",
    advice: "No action is needed if the effective value is the one that you want.",
    kafka_references: "DynamicBrokerConfig, RegisterBrokerRecord, KAFKA-17584",
    properties: [AdviceOnlyInspects],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let has_forgotten = check_forgotten(context, violations);
    let mut summaries = Vec::new();
    for key in [MIN_ISR_KEY, UNCLEAN_ELECTION_KEY] {
        summaries.extend(check_weakened(context, key, violations));
    }

    if !summaries.is_empty() {
        if has_forgotten {
            summaries.push("a duration may be ignored because of KAFKA-17584".to_owned());
        }
        violations.set_severity(Severity::Warning);
        violations.set_summary(summaries.join("; "));
    } else if !has_forgotten && !check_pending_restart(context, violations) {
        check_overridden(context, violations);
    }
}

/// Reports the brokers on which a dynamic config makes messages less safe than their files ask for.
/// Returns a summary if there are any.
fn check_weakened(
    context: &Context<'_>,
    key: &str,
    violations: &mut Violations<'_>,
) -> Option<String> {
    let configs = context.open_broker_configs(violations);
    let mut first = None;
    for broker in configs.broker_ids() {
        if let Some(configured) = configs.static_setting(broker, key)
            && let Some(effective) = configs.effective_setting(broker, key)
            && is_weaker(context, &effective, &configured)
            && add_override(context, broker, &configured, &effective, violations)
        {
            first.get_or_insert((configured, effective));
        }
    }
    let (configured, effective) = first?;
    let wanted = configs.display_value(&configured).to_string();

    // If the files disagree, nothing shows which of them is right for the whole cluster.
    let known = configs.broker_ids().filter(|id| configs.knows_static_value(*id, key));
    let mut values = known.map(|id| Some(configs.display_value(&configs.static_setting(id, key)?)));
    if effective.source == ConfigSource::ClusterDefault && values.all_equal() {
        let action = format!("set the cluster-wide default of {key} to {wanted}");
        let change = ConfigChange::set("brokers", None, key, &wanted);
        for fix in config_change_fixes(context.image(), action, change) {
            violations.add_fix(fix);
        }
    }

    if key == UNCLEAN_ELECTION_KEY {
        return Some(
            "unclean elections are allowed, although server.properties forbids them".into(),
        );
    }
    if let Some(origin) = describe_default_of_controller(context, &effective) {
        violations.add_note(origin);
    }
    let needed = configs.display_value(&effective).to_string();
    let replicas = if needed == "1" { "replica" } else { "replicas" };
    Some(format!(
        "writes with acks=all need only {needed} {replicas}, although server.properties asks for \
         {wanted}"
    ))
}

fn is_weaker(context: &Context<'_>, effective: &Setting, configured: &Setting) -> bool {
    let Some(actual) = context.redacted_value(effective) else { return false };
    let Some(wanted) = context.redacted_value(configured) else { return false };
    if configured.key == UNCLEAN_ELECTION_KEY {
        // A broker reports `false` even if nobody has set it.
        return configured.source == ConfigSource::File
            && UNCLEAN_ELECTION.parse(&wanted) == Some(false)
            && UNCLEAN_ELECTION.parse(&actual) == Some(true);
    }
    let values = MIN_ISR.parse(&actual).zip(MIN_ISR.parse(&wanted));
    values.is_some_and(|(actual, wanted)| actual < wanted)
}

/// Explains a min.insync.replicas that nobody may have set.
// Kafka: ConfigurationControlManager.maybeGenerateElrSafetyRecords.
fn describe_default_of_controller(context: &Context<'_>, effective: &Setting) -> Option<String> {
    let feature = context.log().origin(context.image().features().record(ELR_VERSION)?)?;
    let config = context.log().origin(effective.record?)?;
    if !context.elr_enabled || config.time != feature.time {
        return None;
    }
    let took = if config.in_snapshot { "may have taken" } else { "took" };
    Some(format!(
        "Kafka {took} this default from the active controller when it enabled eligible leader \
         replicas."
    ))
}

/// Returns false if the baseline accepts it.
fn add_override(
    context: &Context<'_>,
    broker: i32,
    configured: &Setting,
    effective: &Setting,
    violations: &mut Violations<'_>,
) -> bool {
    let value = context.broker_configs.display_value(configured);
    let actual = context.broker_configs.display_value(effective);
    let source = match effective.source {
        ConfigSource::Broker => "its dynamic config",
        _ => "the cluster-wide default",
    };
    let since = effective.record.map(|record| context.format_since(record)).unwrap_or_default();

    let [value, shown] = [&value, &actual].map(|it| describe_value(&effective.key, it, &[]));
    let detail = format!("set to {value}, but {source} has been {shown} {since}");
    let id = Id::StaticConfig(broker, configured.key.as_str().into());
    violations.add_with_value(id, actual.to_string(), configured.record, detail)
}

/// Returns whether it has found any.
fn check_forgotten(context: &Context<'_>, violations: &mut Violations<'_>) -> bool {
    if context.overrides.is_past_state {
        return false;
    }

    let history = LazyCell::new(|| NodeHistory::read(context.image()));
    let mut brokers_by_line: BTreeMap<_, Vec<i32>> = BTreeMap::new();
    for ((topic_key, broker_key), broker) in
        FORGETTABLE_KEYS.into_iter().cartesian_product(context.registered_brokers().map(|it| it.id))
    {
        let Some(forgotten) = context.configs.forgettable_setting(broker, topic_key) else {
            continue;
        };
        let key = forgotten.setting.key.as_str();
        let value = forgotten.setting.value.as_deref();
        let Some(millis) = value.and_then(|it| Some(RETENTION_MS.parse(it)?.to_number())) else {
            continue;
        };
        if !context.configs.knows_static_config(broker, key) {
            continue;
        }

        let trigger = context.configs.find_changed_topic_default(broker);
        let cause = match &trigger {
            Some(trigger) => {
                let when = trigger.record.map(|it| context.format_at(it)).unwrap_or_default();
                format!("{} was set dynamically {when}", trigger.key)
            }
            None => match context.configs.find_deleted_topic_default(&history, broker) {
                Some(it) => format!("the dynamic {} was deleted {}", it.key, it.time),
                None => continue,
            },
        };

        let verb = if forgotten.is_certain { "ignores" } else { "may ignore" };
        let detail = describe_forgotten(&cause, forgotten.is_certain);
        let id = Id::StaticConfig(broker, key.into());
        if violations.add_lazy(|| (id, trigger.and_then(|it| it.record), detail)) {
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
        let names = join_all_with_noun("broker", &brokers);
        let mut fix = Fix::restart(
            to_node_ids(&brokers),
            format!(
                "set {key}={millis} in server.properties on {names} and restart, or upgrade to \
             Kafka 3.9 or later"
            ),
        );
        if (0..DEFAULT_DURATION_MS).contains(&millis) {
            fix = fix.dangerous(broker_config_warning(key));
        }
        violations.add_fix(fix.setting_in_files(&brokers, key, &millis.to_string()));
    }
    true
}

/// Reports the old brokers whose retention in milliseconds may have been added to their file after
/// they had dropped their hours. Returns whether it has found any.
fn check_pending_restart(context: &Context<'_>, violations: &mut Violations<'_>) -> bool {
    const KEY: &str = "log.retention.ms";
    if context.overrides.is_past_state {
        return false;
    }

    let configs = context.broker_configs.effective();
    let mut brokers = Vec::new();
    for broker in context.registered_brokers().map(|it| it.id) {
        let Some(setting) = context.broker_configs.effective_setting(broker, KEY) else { continue };
        if let Some(time) = configs.find_change_awaiting_restart(broker, &setting) {
            let detail = format!(
                "a default of topics changed {time}. If the file had only hours or minutes then, \
                 the broker may keep 7 days until it restarts"
            );
            if violations.add_lazy(|| (Id::StaticConfig(broker, KEY.into()), None, detail)) {
                brokers.push(broker);
            }
        }
    }
    if brokers.is_empty() {
        return false;
    }

    let names = join_all_with_noun("broker", &brokers);
    violations.set_summary(format!("{names} may need a restart to use {KEY} (KAFKA-17584)"));
    violations.add_fix_when(
        "if you added that line after their last start",
        Fix::restart(
            brokers.iter().copied().map(NodeId),
            format!("restart {names} before you delete a topic's retention"),
        ),
    );
    true
}

fn describe_forgotten(cause: &str, is_certain: bool) -> String {
    let mut text = format!(
        "the broker has used Kafka's default of 7 days since {cause}, although its tools still \
         show the value in its file"
    );
    if !is_certain {
        text = format!("unless its patch release has the fix, {text}");
    }
    text
}

fn check_overridden(context: &Context<'_>, violations: &mut Violations<'_>) {
    let configs = &context.broker_configs;
    let keys: BTreeSet<_> = context
        .image()
        .configs()
        .for_brokers()
        .flat_map(|(_, configs)| configs.keys())
        .map(|key| setting_name(key))
        .collect();
    for key in keys {
        let common = LazyCell::new(|| configs.compare(key).static_groups.into_iter().next());
        for broker in configs.broker_ids() {
            let chain = configs.chain(broker, key);
            let Some(winner) = chain.winner().filter(|link| link.is_dynamic()) else { continue };
            let Some(shadowed) = chain.usable().find(|link| !link.is_dynamic()) else { continue };
            let effective = &winner.setting;
            let configured = &shadowed.setting;
            let Some(text) = &shadowed.as_written().value else { continue };
            // The bare key behind a listener's key still applies to the other listeners.
            if configured.source == ConfigSource::Default || setting_name(&configured.key) != key {
                continue;
            }

            let value = configs.display_value(configured);
            let effective_value = configs.display_value(effective);
            // A value is deliberate if it differs from Kafka's default or from most other brokers.
            let is_default =
                definition(ConfigResourceType::BROKER, &configured.key).is_some_and(|known| {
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
                || [configured, effective].iter().any(|setting| setting.is_masked())
                || is_default && !is_outlier()
            {
                continue;
            }

            // `check_weakened` has seen these, and the baseline has accepted them.
            let is_about_durability = [MIN_ISR_KEY, UNCLEAN_ELECTION_KEY].contains(&key);
            if !(is_about_durability && is_weaker(context, effective, configured)) {
                add_override(context, broker, configured, effective, violations);
            }
        }
    }
}
