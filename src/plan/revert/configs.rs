//! Dynamic configs and quotas.

use super::RevertPhase::{Configs, Quotas};
use super::{
    Difference, RevertCommand, RevertPhase, RevertPlanner, RevertStep, TEMP_FILE_VARIABLE,
};
use crate::base::sort::sort_by;
use crate::image::{ConfigResource, QuotaEntity};
use crate::kafka::admin_commands::{AdminCommand, ConfigChange};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{Scope, exact_definition as defined};
use crate::kafka::secrets::is_masked_value;
use crate::model::Value;
use crate::model::nodes::ConfigRoute;
use std::collections::BTreeMap;
use std::sync::Arc;

/// An entity as Kafka's tools address it: (type, name) pairs, with `None` for the default.
pub(super) type ConfigEntity = Vec<(&'static str, Option<String>)>;

/// Settings of one target.
#[derive(Debug, Default)]
pub(super) struct ConfigEdits {
    to_set: BTreeMap<Arc<str>, String>,
    to_delete: Vec<Arc<str>>,
    /// Whether a value that is set may make Kafka delete records.
    may_delete_records: bool,
}

impl RevertPlanner<'_> {
    pub(super) fn restore_config(
        &mut self,
        difference: &Difference,
        resource: &ConfigResource,
        key: &Arc<str>,
    ) {
        let kind = ConfigResourceType(resource.kind);
        if kind == ConfigResourceType::TOPIC
            && self.before.topics().by_name(&resource.name).is_none()
        {
            // The topic is new, and deleting it also deletes its configs.
            return;
        }
        let Some(target) = config_entity(resource) else {
            return self.add_note(
                Configs,
                difference,
                "Kafka's tools do not support this resource type",
            );
        };
        // The script connects to brokers, and takes care of eligible leader replicas itself.
        let change = ConfigChange { entity: target.clone(), ..ConfigChange::default() };
        match ConfigRoute::find(&change, self.after) {
            ConfigRoute::Controllers => {
                let reason = "the node is not up as a broker, so this needs --bootstrap-controller";
                return self.add_note(Configs, difference, reason);
            }
            ConfigRoute::NeedsRunningBroker(_) | ConfigRoute::NeedsRegistration(_) => {
                return self.add_note(
                    Configs,
                    difference,
                    "Kafka accepts this only while that broker is running",
                );
            }
            ConfigRoute::Brokers | ConfigRoute::InvalidNodeId | ConfigRoute::NeedsElrDisabled => {}
        }
        // Kafka: ConfigCommand.validatePropsKey, and commas separate the keys to delete.
        let plain = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'$' | b'.' | b'_' | b'-');
        if key.is_empty() || !key.bytes().all(plain) {
            return self.add_note(Configs, difference, "Kafka's tools do not accept this key");
        }
        let known = match Scope::from_resource_type(kind) {
            Some(Scope::Broker) | None => true,
            Some(scope) => defined(scope, key).is_some_and(|config| config.is_in_latest_release()),
        };
        let reason = match difference.field("value").map(|field| &field.before) {
            Some(None) => return self.add_config_edit(Configs, target, key, None),
            Some(Some(Value::Secret(value))) if is_masked_value(value) => {
                "the first state is masked, and lacks the value"
            }
            Some(Some(Value::Secret(_))) if !self.reveals_secrets => {
                "the value is a secret; add --reveal to restore it"
            }
            Some(Some(_)) if !known => "the newest Kafka release rejects this config as unknown",
            Some(Some(Value::Text(value) | Value::Secret(value))) => {
                let has_data = kind != ConfigResourceType::TOPIC
                    || self.after.topics().by_name(&resource.name).is_some();
                if has_data && (key.contains("retention.") || key.ends_with("cleanup.policy")) {
                    self.config_edits
                        .entry((Configs, target.clone()))
                        .or_default()
                        .may_delete_records = true;
                }
                return self.add_config_edit(Configs, target, key, Some(value.clone()));
            }
            _ => return,
        };
        self.add_note(Configs, difference, reason);
    }

    pub(super) fn restore_quota(
        &mut self,
        difference: &Difference,
        entity: &QuotaEntity,
        key: &Arc<str>,
    ) {
        let Some(target) = quota_entity(entity) else {
            return self.add_note(
                Quotas,
                difference,
                "Kafka's tools do not support this entity type",
            );
        };
        // Kafka: QuotaConfig of 4.4.0.
        let known: &[&str] = if target.iter().any(|(kind, _)| *kind == "ips") {
            &["connection_creation_rate"]
        } else {
            &[
                "consumer_byte_rate",
                "controller_mutation_rate",
                "producer_byte_rate",
                "request_percentage",
            ]
        };
        if !known.contains(&&**key) {
            return self.add_note(Quotas, difference, "Kafka has no such quota");
        }
        match difference.field("value").map(|field| &field.before) {
            Some(None) => self.add_config_edit(Quotas, target, key, None),
            Some(Some(Value::Real(value))) if value.is_finite() => {
                self.add_config_edit(Quotas, target, key, Some(value.to_string()));
            }
            Some(Some(_)) => {
                self.add_note(Quotas, difference, "Kafka's tools accept only finite numbers")
            }
            None => {}
        }
    }

    fn add_config_edit(
        &mut self,
        phase: RevertPhase,
        target: ConfigEntity,
        key: &Arc<str>,
        value: Option<String>,
    ) {
        let edits = self.config_edits.entry((phase, target)).or_default();
        match value {
            Some(value) => drop(edits.to_set.insert(key.clone(), value)),
            None => edits.to_delete.push(key.clone()),
        }
    }
}

fn config_entity(resource: &ConfigResource) -> Option<ConfigEntity> {
    let kind = match ConfigResourceType(resource.kind) {
        ConfigResourceType::TOPIC => "topics",
        ConfigResourceType::BROKER => "brokers",
        ConfigResourceType::CLIENT_METRICS => "client-metrics",
        ConfigResourceType::GROUP => "groups",
        _ => return None,
    };
    let name = match (kind, &*resource.name) {
        ("brokers", "") => None,
        // Kafka: ConfigCommand.validateBrokerId.
        ("brokers", id) if id.parse::<u32>().is_err() => return None,
        (_, "") => return None,
        (_, name) => Some(name.to_owned()),
    };
    Some(vec![(kind, name)])
}

pub(super) fn alter_configs_step(
    target: &[(&'static str, Option<String>)],
    ConfigEdits { to_set, to_delete, may_delete_records }: &ConfigEdits,
) -> RevertStep {
    let file = (!to_set.values().all(|value| fits_add_config_option(value)))
        .then(|| format_properties(to_set));
    let change = ConfigChange {
        entity: target.to_vec(),
        set: match file {
            Some(_) => Vec::new(),
            None => to_set.iter().map(|(key, value)| (key.to_string(), value.clone())).collect(),
        },
        add_config_file: file.as_ref().map(|_| TEMP_FILE_VARIABLE.to_owned()),
        delete: to_delete.iter().map(ToString::to_string).collect(),
        is_sent_to_controllers: false,
    };
    RevertStep::Run(RevertCommand {
        admin: AdminCommand::AlterConfigs(change),
        file_content: file,
        is_destructive: *may_delete_records || !to_delete.is_empty(),
    })
}

/// Whether `--add-config` preserves a value. It splits at commas and equals signs, strips brackets
/// and trims whitespace.
// Kafka: ConfigCommand.parseConfigsToBeAdded.
fn fits_add_config_option(value: &str) -> bool {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b",.-_:;/*+@".contains(&b);
    value.bytes().all(plain) && !value.starts_with(',') && !value.ends_with(',')
}

/// Builds a properties file. `Properties.load` reads Latin-1, so everything but printable ASCII is
/// escaped.
fn format_properties(set: &BTreeMap<Arc<str>, String>) -> String {
    let escape = |(index, unit): (usize, u16)| match unit {
        0x5c => "\\\\".to_owned(),
        0x20 if index == 0 => "\\ ".to_owned(),
        0x20..=0x7e => char::from(unit as u8).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    let line = |(key, value): (_, &String)| {
        format!("{key}={}\n", value.encode_utf16().enumerate().map(escape).collect::<String>())
    };
    set.iter().map(line).collect()
}

// Kafka: ClientQuotaControlManager.validateEntity.
fn quota_entity(entity: &QuotaEntity) -> Option<ConfigEntity> {
    let mut parts = Vec::new();
    for (kind, name) in entity.parts() {
        let kind = match kind {
            "user" => "users",
            "client-id" => "clients",
            "ip" => "ips",
            _ => return None,
        };
        if name == Some("") {
            return None;
        }
        parts.push((kind, name.map(str::to_owned)));
    }
    // Users before clients, by convention.
    sort_by(&mut parts, |a, b| b.0.cmp(a.0));
    let ip = parts.iter().any(|(kind, _)| *kind == "ips");
    // Kafka: an IP entity cannot be combined with other entity types.
    let valid = if ip { parts.len() == 1 } else { !parts.is_empty() };
    valid.then_some(parts)
}
