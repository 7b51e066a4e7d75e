use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::checks::{Certainty, OLDEST_CHECKED_RELEASE, Settings};

pub(crate) const RULE: Rule = rule!("invalid-static-config",
    Severity::Warning, Check::State(check), {
    title: "Reported static configs with invalid values",
    summary: SummaryTemplate::WithCount(
        "static config(s) {has a value|have values} that would prevent Kafka from starting",
    ),
    meaning:
        "The broker reported a value that its own release, and every later one, rejects in \
         server.properties. Either it runs a modified build, or it would fail to restart. Use \
         `kraftlens preflight` to find values that only a newer release rejects.",
    advice: "Correct the value in the broker's server.properties before you restart it.",
    kafka_references: "ConfigDef.parse, RegisterBrokerRecord, KIP-1326",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let configs = &context.broker_reported_configs;
    for broker in context.registered_brokers() {
        let Some(reported) = configs.reported_static_configs(broker.id) else { continue };
        let release = context.node(broker.id).release.known().unwrap_or(OLDEST_CHECKED_RELEASE);

        let shown = reported.iter().filter(|(_, it)| !it.is_masked() && !configs.should_redact(it));
        let values = shown.filter_map(|(key, setting)| Some((&**key, setting.value.as_deref()?)));
        for mistake in Settings::from_report(values).find_mistakes_since(release) {
            if mistake.certainty == Certainty::Certain
                && let Some((key, setting)) = reported.get_key_value(mistake.key.as_str())
            {
                let value = setting.value.as_deref().unwrap_or_default();
                let id = Id::StaticConfig(broker.id, Arc::clone(key));
                violations.add(id, broker.registration, format!("{value}: {}", mistake.fault));
            }
        }
    }
}
