//! Risks from changes to dynamic configs, static configs and quotas.

use super::{Action, Difference, RiskAssessor, RiskCode as R, RiskList, Value};
use crate::image::{ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{
    Scope, definition, exact_definition as defined, inheriting_topic_configs,
};
use std::collections::BTreeSet;

impl RiskAssessor<'_> {
    pub(super) fn assess_config(
        &self,
        difference: &Difference,
        resource: &ConfigResource,
        key: &str,
        found: &mut RiskList,
    ) {
        let kind = ConfigResourceType(resource.kind);
        // The configs of a topic matter only if both states have the topic.
        let has_topic = |image: &Image| image.topics().by_name(&resource.name).is_some();
        if kind == ConfigResourceType::TOPIC && !(has_topic(self.before) && has_topic(self.after)) {
            return;
        }
        let Some([old, new]) = values_or_report_secret(difference, found) else { return };
        let effective = |image: &Image, explicit: Option<&Value>| match explicit {
            Some(value) => EffectiveValue::explicit(value.as_text()),
            None => EffectiveValue::inherited(inherited_value(image, resource, key)),
        };
        let mut before = effective(self.before, old);
        // Kafka: a local retention of -2 means the topic's total retention. A broker's default has
        // no single total.
        if let (Some(total), Some(-2)) = (key.strip_prefix("local."), before.number()) {
            let record = self.before.configs().get(resource).and_then(|configs| configs.get(total));
            let explicit =
                record.and_then(|record| self.before.config_value(*record)).map(String::from);
            before = EffectiveValue::inherited(
                explicit.or_else(|| inherited_value(self.before, resource, total)),
            );
        }
        assess_config_change(kind, key, &before, &effective(self.after, new), found);
    }
}

pub(super) fn assess_static_config(difference: &Difference, key: &str, found: &mut RiskList) {
    // A key that appears or disappears indicates different software, not necessarily a different
    // value.
    if difference.action != Action::Changed {
        return;
    }
    let Some(values) = values_or_report_secret(difference, found) else { return };
    let default = definition(ConfigResourceType::BROKER, key)
        .and_then(|definition| definition.default_value());
    let [before, after] = values.map(|value| match value.and_then(Value::as_text) {
        None => EffectiveValue::inherited(default.map(str::to_owned)),
        text => EffectiveValue::explicit(text),
    });
    assess_config_change(ConfigResourceType::BROKER, key, &before, &after, found);
}

/// The old and the new value. `None` if they are not selected, or if they are secret, which is
/// reported.
fn values_or_report_secret<'a>(
    difference: &'a Difference,
    found: &mut RiskList,
) -> Option<[Option<&'a Value>; 2]> {
    let values = difference.old_and_new("value");
    let is_secret = values.iter().any(|value| matches!(value, Some(Value::Secret(_))));
    found.add_if(is_secret, R::SecretChanged);
    (!is_secret && values != [None, None]).then_some(values)
}

fn assess_config_change(
    kind: ConfigResourceType,
    key: &str,
    old: &EffectiveValue,
    new: &EffectiveValue,
    found: &mut RiskList,
) {
    // The bare name of `listener.name.LISTENER.KEY`.
    let name = definition(kind, key).map_or(key, |definition| definition.name);
    if kind == ConfigResourceType::BROKER {
        let topic_config = inheriting_topic_configs(name).next();
        assess_storage_config(topic_config.map_or(name, |config| config.name), old, new, found);
        assess_security(name, old, new, found);
    } else {
        assess_storage_config(name, old, new, found);
    }
}

/// The effective value in one of the two states.
struct EffectiveValue {
    /// None if unknown.
    value: Option<String>,
    /// Whether it is set explicitly rather than inherited.
    is_explicit: bool,
}

impl EffectiveValue {
    fn explicit(value: Option<&str>) -> Self {
        Self { value: value.map(str::to_owned), is_explicit: true }
    }

    fn inherited(value: Option<String>) -> Self {
        Self { value, is_explicit: false }
    }

    fn number(&self) -> Option<i64> {
        self.value.as_deref()?.trim().parse().ok()
    }

    fn is_true(&self) -> bool {
        self.value.as_deref().is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    fn list_items(&self) -> BTreeSet<&str> {
        let value = self.value.as_deref().unwrap_or_default();
        value.split(',').map(str::trim).filter(|part| !part.is_empty()).collect()
    }
}

/// The value of a key that a resource does not set: the dynamic cluster-wide default, or else
/// Kafka's default.
// Kafka: KafkaConfigSchema.resolveEffectiveTopicConfig; static broker configs rank between the two.
fn inherited_value(image: &Image, resource: &ConfigResource, key: &str) -> Option<String> {
    let kind = ConfigResourceType(resource.kind);
    let scope = Scope::from_resource_type(kind)?;
    let definition = defined(scope, key)?;
    let mut names = vec![key];
    match kind {
        ConfigResourceType::TOPIC => names.extend(&definition.broker_synonyms),
        ConfigResourceType::BROKER if !resource.name.is_empty() => {}
        _ => names.clear(),
    }
    let default = ConfigResource { kind: ConfigResourceType::BROKER.0, name: "".into() };
    let dynamic = image.configs().get(&default).and_then(|configs| {
        // Skip broker synonyms that use a different unit.
        let names =
            names.iter().filter(|name| !name.ends_with(".hours") && !name.ends_with(".minutes"));
        let record = names.into_iter().find_map(|name| configs.get(*name))?;
        image.config_value(*record)
    });
    dynamic.map(String::from).or_else(|| definition.default_value().map(str::to_owned))
}

/// Assesses a config change. `name` is the topic config name if there is one, otherwise the broker
/// config name.
fn assess_storage_config(
    name: &str,
    before: &EffectiveValue,
    after: &EffectiveValue,
    found: &mut RiskList,
) {
    let numbers = before.number().zip(after.number());
    let is_lower = numbers.is_some_and(|(before, after)| after < before);
    let gains =
        |policy: &str| after.list_items().contains(policy) && !before.list_items().contains(policy);
    let code = match name {
        "min.insync.replicas" if is_lower => R::MinIsrLowered,
        "unclean.leader.election.enable" if after.is_true() && !before.is_true() => {
            R::UncleanElectionEnabled
        }
        // Kafka: -1 means unlimited; for local retention, -2 means the total retention, which is
        // its upper limit.
        "retention.ms" | "retention.bytes" | "local.retention.ms" | "local.retention.bytes"
            if numbers
                .is_some_and(|(before, after)| after >= 0 && (before < 0 || after < before)) =>
        {
            R::RetentionShortened
        }
        "cleanup.policy" if gains("delete") || gains("compact") => R::CleanupPolicyAdded,
        "remote.storage.enable" if before.is_true() && !after.is_true() => R::RemoteStorageDisabled,
        "max.message.bytes" if is_lower => R::MessageSizeLowered,
        "default.replication.factor" if is_lower => R::DefaultReplicationLowered,
        _ => return,
    };
    // The difference does not show an inherited value, and a file that the log does not know may
    // override it.
    for (verb, side) in [("was", before), ("is", after)] {
        if !side.is_explicit
            && let Some(value) = &side.value
        {
            found.add_with_details(code, format!("the inherited value {verb} {value}"));
            return;
        }
    }
    found.add(code);
}

/// Assesses a change to a broker security config.
fn assess_security(
    name: &str,
    before: &EffectiveValue,
    after: &EffectiveValue,
    found: &mut RiskList,
) {
    const AUTHORIZATION_KEYS: [&str; 4] = [
        "allow.everyone.if.no.acl.found",
        "authorizer.class.name",
        "principal.builder.class",
        "super.users",
    ];
    if AUTHORIZATION_KEYS.contains(&name) {
        return found.add(R::AuthorizationChanged);
    }
    if name == "ssl.client.auth" {
        // Kafka: SslClientAuth.
        let strength = |setting: &EffectiveValue| match setting.value.as_deref().unwrap_or("none") {
            "required" => 2,
            "requested" => 1,
            _ => 0,
        };
        if strength(after) < strength(before) {
            return found.add(R::ListenerWeakened);
        }
    }
    let prefixes = ["ssl.", "sasl.", "security.", "listener.name."];
    let is_security = prefixes.iter().any(|prefix| name.starts_with(prefix))
        || name == "listener.security.protocol.map";
    found.add_if(is_security, R::SecurityConfigChanged);
}

pub(super) fn assess_quota(difference: &Difference, found: &mut RiskList) {
    let limit = |value: Option<&Value>| {
        if let Some(Value::Real(limit)) = value { *limit } else { f64::INFINITY }
    };
    let [old, new] = difference.old_and_new("value").map(limit);
    found.add_if(
        difference.field("value").is_some(),
        if new < old { R::QuotaTightened } else { R::QuotaLoosened },
    );
}
