use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::kafka::secrets::REDACTED;
use crate::kafka::tools::{AdminCommand, ConfigChange};
use crate::model::Id;
use std::collections::BTreeSet;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "shadowed-static-config", severity: Severity::Info },
    title: "Static configs that a dynamic config overrides",
    summary: Summary::Counted([
        "static config is overridden by a dynamic config",
        "static configs are overridden by dynamic configs",
    ]),
    meaning: "A dynamic config overrides server.properties, even after a restart, so editing the file has no effect. \
              Reported when the file's value is neither Kafka's default nor what most other brokers use.",
    advice: "Keep one of the two. To make the file apply again, delete the dynamic config with kafka-configs.sh.",
    kafka: "DynamicBrokerConfig, RegisterBrokerRecord",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let reported = &context.static_configs;
    let mut per_broker = BTreeSet::new();
    for shadowed in reported.shadowed(context.image()) {
        let (broker, key) = (shadowed.broker, shadowed.key);
        let file = reported.describe(broker, key, shadowed.static_value);
        let value = shadowed.value.as_deref().unwrap_or(REDACTED);
        per_broker.extend(shadowed.is_per_broker.then(|| (broker, key.to_str().into_owned())));
        let by = if shadowed.is_per_broker { "its dynamic config" } else { "the dynamic cluster default" };
        violations.add(
            &Id::StaticConfig(broker, key.to_str().into()),
            context.registration(broker),
            format!("{file}; the effective value is {value}, {by}"),
        );
    }
    violations.fix_each("to make the file apply", |id| {
        let Id::StaticConfig(broker, key) = id else { return None };
        let name = per_broker.contains(&(*broker, key.to_string())).then(|| broker.to_string());
        let change = ConfigChange::delete("brokers", name.as_deref(), key);
        Some((format!("delete the dynamic {key}"), AdminCommand::AlterConfigs(change)))
    });
}
