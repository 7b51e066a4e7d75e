use crate::diagnosis::rules::framework::*;
use crate::model::effective_configs::ConfigValue;

pub(crate) const RULE: Rule = rule!("client-push-policy", Severity::Warning, Check::State(check), {
    title: "Brokers with a different client config policy",
    summary: SummaryTemplate::WithNames(
        "broker", "{has|have} a different client config policy than the others",
    ),
    meaning:
        "Clients can push their configs to brokers that set client.configs.policy.class.name (a \
         draft feature). If this setting differs between brokers, the result depends on which \
         broker a client connects to.",
    advice: "Set client.configs.policy.class.name to the same value on every broker.",
    kafka_references: "client.configs.policy.class.name",
});

pub(super) const CLIENT_CONFIGS_POLICY_KEY: &str = "client.configs.policy.class.name";
pub(super) const CLIENT_CONFIGS_MAX_BYTES_KEY: &str = "client.configs.max.bytes";

/// The policy of each broker whose config is known; `None` if the feature is off.
pub(super) fn client_config_policies(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
) -> Vec<(i32, Option<String>)> {
    let configs = context.open_broker_configs(violations);
    let mut policies = Vec::new();
    for id in configs.broker_ids() {
        let policy = effective_value(context, id, CLIENT_CONFIGS_POLICY_KEY);
        if policy.is_some() || configs.knows_static_value(id, CLIENT_CONFIGS_POLICY_KEY) {
            policies.push((id, policy));
        }
    }
    policies
}

/// A broker's value as it may be shown; `None` if it is unknown, unset or empty.
pub(super) fn effective_value(context: &Context<'_>, broker: i32, key: &str) -> Option<String> {
    let configs = &context.broker_configs;
    match configs.display_value(&configs.effective_setting(broker, key)?) {
        ConfigValue::Null => None,
        ConfigValue::Text(text) if text.is_empty() => None,
        value => Some(value.to_string()),
    }
}

/// Reports the brokers that differ from the most common value.
pub(super) fn report_outliers(
    context: &Context<'_>,
    violations: &mut Violations<'_>,
    values: &[(i32, Option<String>)],
) {
    let counts =
        values.iter().filter_map(|(_, value)| value.as_deref()).sorted().dedup_with_count();
    let Some((count, common)) = counts.max() else { return };
    for (broker, value) in values.iter().filter(|(_, value)| value.as_deref() != Some(common)) {
        let detail = format!(
            "{} here, but {common} on {}",
            value.as_deref().unwrap_or("not set"),
            other_brokers(count)
        );
        let record = context.broker_registration(*broker);
        violations.add_with_value(
            Id::Broker(*broker),
            value.clone().unwrap_or_default(),
            record,
            detail,
        );
    }
}

/// `another broker`, or `2 other brokers`.
fn other_brokers(count: usize) -> String {
    if count == 1 { "another broker".to_owned() } else { format!("{count} other brokers") }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let policies = client_config_policies(context, violations);
    report_outliers(context, violations, &policies);
}
