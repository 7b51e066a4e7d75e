use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::is_evident_secret;

pub(crate) const RULE: Rule = rule!("reported-secret", Severity::Warning, Check::State(check), {
    title: "Secrets among the static configs that brokers report",
    summary: SummaryTemplate::WithCount(
        "secret(s) {is|are} among the static configs that brokers report",
    ),
    meaning:
        "A broker must report a sensitive config without its value. This one did not, so the \
         secret is in the metadata log and the snapshots of every node, and in their backups. \
         Secrets in a file given with --server-properties are no problem.",
    advice:
        "Find out which build or plugin reports the value, and stop that first. Then change the \
         secret, because the old records keep it.",
    kafka_references: "RegisterBrokerRecord, KIP-1326",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for broker in context.registered_brokers() {
        for (key, setting) in
            context.broker_reported_configs.reported_static_configs(broker.id).into_iter().flatten()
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
