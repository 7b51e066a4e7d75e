use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::why_broker_ignores;
use crate::model::effective_configs::NO_NODE;

pub(crate) const RULE: Rule = rule!("ignored-broker-config",
    Severity::Warning, Check::State(check), {
    title: "Dynamic configs that brokers ignore",
    summary: SummaryTemplate::WithCount("dynamic broker config(s) {has|have} no effect"),
    meaning:
        "The value is invalid, the key cannot be set at this level, or the brokers' release does \
         not have it. Brokers then fall back to the cluster-wide default, and then to \
         server.properties.",
    advice: "Delete the config if you do not need it. That changes nothing for the brokers.",
    kafka_references: "DynamicBrokerConfig, AbstractKafkaConfig",
    properties: [ApacheKafkaOnly],
});

/// During an upgrade, a default may be meant for only some of the brokers.
fn why_all_ignore(
    context: &Context<'_>,
    resource: &ConfigResource,
    key: &str,
    value: &str,
) -> Option<String> {
    let configs = &context.broker_configs;
    if let Ok(broker) = resource.name.parse() {
        return why_broker_ignores(key, value, false, configs.releases(broker));
    }

    let mut reason = None;
    let brokers = configs.broker_ids().pad_using(1, |_| NO_NODE);
    for releases in brokers.map(|id| configs.releases(id)).dedup() {
        reason = Some(why_broker_ignores(key, value, resource.name.is_empty(), releases)?);
    }
    reason
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    for (resource, configs) in image.configs().for_brokers() {
        for (key, &record) in configs.iter() {
            let Some(value) = image.config_value(record) else {
                continue;
            };
            let Some(why) = why_all_ignore(context, resource, key, &value) else {
                continue;
            };
            violations.add_lazy(|| {
                let shown =
                    match context.redact_if_secret(ConfigResourceType::BROKER, key, &value, record)
                    {
                        "" => "an empty value",
                        value => value,
                    };
                let config = Id::Config(resource.clone(), key.clone());
                (config, Some(record), format!("set to {shown}, but {why}"))
            });
        }
    }
    violations.add_fix_per_object(None, delete_config_fix);
}
