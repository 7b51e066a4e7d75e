use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::is_evident_secret;

pub(crate) const RULE: Rule = rule!("reported-secret", Severity::Warning, Check::State(check), {
    title: "Secrets in the static configs that brokers report",
    summary: SummaryTemplate::WithCount(
        "secret(s) {is|are} exposed in the static configs that brokers report",
    ),
    meaning:
        "Brokers must omit the value when they report a sensitive config. This one did not, so the \
         secret is now in every node's metadata log and snapshots, and in any backups of them. \
         Secrets in a file passed with --server-properties are not affected.",
    advice:
        "First find the build or plugin that reports the value, and keep it from doing so. Then \
         rotate the secret, because the old records still contain it.",
    kafka_references: "RegisterBrokerRecord, KIP-1326",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for broker in context.registered_brokers() {
        for (key, setting) in
            context.broker_configs.reported_static_configs(broker.id).into_iter().flatten()
        {
            // A bundle also masks values that only might be secret, so then the key alone decides.
            let is_secret = |value: &str| {
                is_evident_secret(
                    ConfigResourceType::BROKER,
                    key,
                    if setting.is_masked() { "" } else { value },
                )
            };
            if setting.value.as_ref().is_some_and(|value| !value.is_empty() && is_secret(value)) {
                let id = Id::StaticConfig(broker.id, key.clone());
                violations.add(id, broker.registration, "reported with its value");
            }
        }
    }
}
