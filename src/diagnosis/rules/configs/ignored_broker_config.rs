use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{
    ALLOW_EVERYONE_KEY, ConfigReader, SUPER_USERS_KEY, reader_of, why_broker_ignores,
};
use crate::model::effective_configs::{ConfigValue, NO_NODE};
use crate::model::nodes::possible_releases;

pub(crate) const RULE: Rule = rule!("ignored-broker-config",
    Severity::Warning, Check::State(check), {
    title: "Dynamic configs that brokers ignore",
    summary: SummaryTemplate::WithCount("dynamic broker config(s) {has|have} no effect"),
    meaning:
        "The value is invalid, the key cannot be set at this level, or the brokers' release does \
         not have it. Brokers then fall back to the cluster-wide default, and then to \
         server.properties. A value from a config provider is unknown, and is not reported.",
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
    let image = context.image();
    if let Ok(node) = resource.name.parse() {
        return why_broker_ignores(key, value, false, possible_releases(image, node));
    }

    let configs = &context.broker_configs;
    let brokers = configs.broker_ids().pad_using(1, |_| NO_NODE);
    let mut readers = Vec::from_iter(brokers.map(|id| configs.releases(id)));
    // Controllers apply dynamic configs too, and are upgraded at another time.
    if reader_of(key) != ConfigReader::Brokers {
        let voters = image.quorum().voter_ids().into_iter().map(|id| id.0);
        let registered = voters.filter(|id| image.cluster().controllers().contains_key(id));
        readers.splice(..0, registered.map(|id| possible_releases(image, id)));
    }

    let mut reason = None;
    for releases in readers.into_iter().dedup() {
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
            // The bytes of a damaged record do not show what was set.
            if !image.records().has_valid_crc(record) {
                continue;
            }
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

    let is_unproven = |id: &Id| matches!(id, Id::Config(_, key) if may_reach_plugin(context, key));
    let mut condition = None;
    if violations.first_ids().iter().any(is_unproven) {
        condition = Some("if the nodes use no custom authorizer");
    }
    violations.add_fix_per_object(condition, delete_config_fix);
}

/// Whether a key is for the authorizer, and some broker may have one that applies it at run time.
fn may_reach_plugin(context: &Context<'_>, key: &str) -> bool {
    let configs = &context.broker_configs;
    let may_have_plugin = |broker| {
        let class = configs.winning_value(broker, &configs.chain(broker, "authorizer.class.name"));
        let ConfigValue::Text(class) = class else { return true };
        !class.is_empty() && !class.starts_with("org.apache.kafka.")
    };
    [ALLOW_EVERYONE_KEY, SUPER_USERS_KEY].contains(&key)
        && configs.broker_ids().any(may_have_plugin)
}
