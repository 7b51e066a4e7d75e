//! Dynamic configs and quotas.

use super::{Difference, RevertCommand, RevertPhase, RevertPlanner, TEMP_FILE_VARIABLE};
use crate::base::problem::ConfigEdit;
use crate::base::sort::{sort_by, sort_by_key};
use crate::base::text::join_and;
use crate::diff::{StepOrder, decides_what_is_kept};
use crate::image::{ConfigResource, QuotaEntity};
use crate::kafka::admin_commands::{AdminCommand, ConfigChange};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{
    DangerousConfig, PROVIDERS_KEY, Scope, THREAD_COUNT_KEYS, exact_definition,
};
use crate::kafka::secrets::is_masked_value;
use crate::model::Value;
use crate::model::nodes::ConfigRoute;
use crate::predict::config_hazards::Hazard;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// An entity as Kafka's tools address it: (type, name) pairs, with `None` for the default.
type ConfigEntity = Vec<(&'static str, Option<String>)>;

const VALUE_NOT_SELECTED: &str = "its value is not part of the comparison";

/// The keys that one command changes. Kafka accepts all of them, or none.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ConfigBatch {
    entity: ConfigEntity,
    keys: BatchKeys,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum BatchKeys {
    /// The config providers and their settings, on which other values depend.
    Providers,
    Ordinary,
    /// Kafka checks these against each other, so they are run or skipped together.
    Retention,
    /// The same goes for listeners and their security.
    Listeners,
    /// Kafka may refuse it, and would refuse the others with it.
    ThreadCount(Arc<str>),
    /// Deleting it fails once it is gone.
    NewQuota(Arc<str>),
}

#[derive(Debug, Default)]
pub(super) struct ConfigEdits {
    /// `None` for quotas.
    resource: Option<ConfigResource>,
    /// The quotas that it is a high risk to restore.
    risky_quotas: BTreeSet<Arc<str>>,
    to_set: BTreeMap<Arc<str>, String>,
    to_delete: Vec<Arc<str>>,
}

impl RevertPlanner<'_> {
    pub(super) fn restore_config(
        &mut self,
        difference: &Difference,
        resource: &ConfigResource,
        key: &Arc<str>,
    ) {
        let kind = ConfigResourceType(resource.kind);
        let mut is_of_created_topic = false;
        if kind == ConfigResourceType::TOPIC {
            let existed = self.before.topics().by_name(&resource.name).is_some();
            let exists = self.after.topics().by_name(&resource.name).is_some();
            match (existed, exists, self.topics.has_command(&resource.name)) {
                (true, true, _) => {}
                (true, false, true) => is_of_created_topic = true,
                // Deleting the topic deletes its configs.
                (false, _, true) => return,
                (_, true, false) => return self.leave_over(difference, "the topic is new"),
                (_, false, false) => return self.leave_over(difference, "the topic is gone"),
            }
        }

        // Kafka: a throttle lists its replicas as PARTITION:BROKER.
        let is_of_one_broker = kind == ConfigResourceType::BROKER && !resource.name.is_empty();
        let names_brokers = is_of_one_broker || key.ends_with(".replication.throttled.replicas");
        if self.options.is_cross_cluster && names_brokers {
            let reason = "it applies to individual brokers, and the clusters have different ones";
            self.left_over.insert(format!("config {key}: {reason}"));
            return;
        }

        let Some(entity) = config_entity(resource) else {
            return self.leave_over(difference, "Kafka's tools do not support this resource type");
        };
        let value = match self.former_value(difference, kind, key) {
            Ok(value) => value,
            Err(reason) => return self.leave_over(difference, reason),
        };
        if let Some(reason) = self.why_kafka_refuses(&entity, key, value.as_deref()) {
            return self.leave_over(difference, reason);
        }

        if is_of_created_topic
            && let Some(value) = &value
            && self.create_with_config(difference, &resource.name, key, value)
        {
            return;
        }

        let danger = DangerousConfig::of(kind, key);
        let keys = if kind == ConfigResourceType::BROKER && THREAD_COUNT_KEYS.contains(&&**key) {
            BatchKeys::ThreadCount(key.clone())
        } else if kind == ConfigResourceType::BROKER && key.starts_with(PROVIDERS_KEY) {
            BatchKeys::Providers
        } else if decides_what_is_kept(kind, key) {
            BatchKeys::Retention
        } else if matches!(danger, Some(DangerousConfig::Addresses | DangerousConfig::Security)) {
            BatchKeys::Listeners
        } else {
            BatchKeys::Ordinary
        };
        let edits = self.config_edits.entry(ConfigBatch { entity, keys }).or_default();
        edits.resource = Some(resource.clone());
        edits.add(key, value);
    }

    /// The value to set, `None` to delete the key, or why the tool can do neither.
    fn former_value(
        &self,
        difference: &Difference,
        kind: ConfigResourceType,
        key: &str,
    ) -> Result<Option<String>, &'static str> {
        // Kafka: ConfigCommand.validatePropsKey, and commas separate the keys to delete.
        let is_plain = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'$' | b'.' | b'_' | b'-');
        if key.is_empty() || !key.bytes().all(is_plain) {
            return Err("Kafka's tools do not accept this key");
        }

        let is_known = match Scope::from_resource_type(kind) {
            Some(Scope::Broker) | None => true,
            Some(scope) => exact_definition(scope, key).is_some_and(|it| it.is_in_latest_release()),
        };
        match difference.field("value").map(|field| &field.before) {
            Some(None) => Ok(None),
            Some(Some(Value::Secret(value))) if is_masked_value(value) => {
                Err("the first state is masked, and lacks the value")
            }
            Some(Some(Value::Secret(_))) if !self.options.reveals_secrets => {
                Err("the value is a secret; add --reveal to restore it")
            }
            Some(Some(_)) if !is_known => {
                Err("the newest Kafka release rejects this config as unknown")
            }
            Some(Some(Value::Text(value) | Value::Secret(value))) => Ok(Some(value.clone())),
            _ => Err(VALUE_NOT_SELECTED),
        }
    }

    /// Why the brokers of the second state would refuse a change, if they would.
    fn why_kafka_refuses(
        &self,
        entity: &ConfigEntity,
        key: &str,
        value: Option<&str>,
    ) -> Option<&'static str> {
        match ConfigRoute::find(&to_change(entity, &[(key, value)]), self.after) {
            ConfigRoute::Brokers => None,
            ConfigRoute::Controllers => {
                Some("the node is not up as a broker, so this needs --bootstrap-controller")
            }
            ConfigRoute::NeedsRunningBroker(_) | ConfigRoute::NeedsRegistration(_) => {
                Some("Kafka accepts this only while that broker is running")
            }
            ConfigRoute::InvalidNodeId => Some("Kafka's tools reject this broker ID"),
            ConfigRoute::NeedsElrDisabled => {
                Some("Kafka refuses this while eligible leader replicas are enabled")
            }
        }
    }

    pub(super) fn restore_quota(
        &mut self,
        difference: &Difference,
        entity: &QuotaEntity,
        key: &Arc<str>,
    ) {
        let Some(entity) = quota_entity(entity) else {
            return self.leave_over(difference, "Kafka's tools do not support this entity type");
        };
        // Kafka: QuotaConfig of 4.4.0.
        let known: &[&str] = if entity.iter().any(|(kind, _)| *kind == "ips") {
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
            return self.leave_over(difference, "Kafka has no such quota");
        }

        let (keys, value) = match difference.field("value").map(|field| &field.before) {
            Some(None) => (BatchKeys::NewQuota(key.clone()), None),
            Some(Some(Value::Real(value))) if value.is_finite() => {
                (BatchKeys::Ordinary, Some(value.to_string()))
            }
            Some(Some(_)) => {
                return self.leave_over(difference, "Kafka's tools accept only finite numbers");
            }
            None => return self.leave_over(difference, VALUE_NOT_SELECTED),
        };
        let edits = self.config_edits.entry(ConfigBatch { entity, keys }).or_default();
        edits.add(key, value);
        if self.rater.is_undoing_high_risk(difference) {
            edits.risky_quotas.insert(key.clone());
        }
    }

    /// Rates the edits in the order in which they run, and gives the risky ones their own commands.
    pub(super) fn add_config_commands(&mut self) {
        let mut batches = Vec::from_iter(std::mem::take(&mut self.config_edits));
        sort_by_key(&mut batches, |(batch, edits)| batch.phase(edits));
        self.fully_configured.has_pending_deletion =
            self.commands.contains_key(&RevertPhase::DeleteTopics);

        let mut partitions = self.after.topics().iter().flat_map(|topic| topic.partitions());
        self.is_reassigning = partitions.any(|partition| partition.is_reassigning());

        let mut retention_steps = Vec::new();
        for (batch, edits) in &batches {
            if let (BatchKeys::Retention, Some(resource)) = (&batch.keys, &edits.resource) {
                retention_steps.extend(edits.steps().into_iter().map(|step| (resource, step)));
            }
        }
        let mut order = StepOrder::new(self.after_state, self.server_properties, retention_steps);

        // A step that has to wait is tried again, for as long as any other gets its turn.
        let mut waiting = Vec::from_iter(&batches);
        waiting
            .retain(|(batch, edits)| !self.add_batch(batch, edits, batch.phase(edits), &mut order));
        loop {
            let count = waiting.len();
            let phase = RevertPhase::PostponedConfigs;
            waiting.retain(|(batch, edits)| !self.add_batch(batch, edits, phase, &mut order));
            if waiting.len() == count {
                break;
            }
        }
        for (batch, edits) in waiting {
            let reason = "restoring it could delete messages that both states keep";
            self.leave_steps_over(batch, &edits.steps(), reason);
        }
    }

    /// Returns false, and does nothing, if the batch cannot run yet.
    fn add_batch(
        &mut self,
        batch: &ConfigBatch,
        edits: &ConfigEdits,
        phase: RevertPhase,
        order: &mut StepOrder<'_>,
    ) -> bool {
        let steps = edits.steps();
        let is_linked = matches!(
            batch.keys,
            BatchKeys::Providers | BatchKeys::Retention | BatchKeys::Listeners
        );
        let mut plain = ConfigEdits::default();
        let mut guarded = ConfigEdits::default();
        let mut warnings = Vec::new();
        for together in steps.chunks(if is_linked { steps.len() } else { 1 }) {
            // The script cancels no reassignment, so that would go on at full speed.
            if self.is_reassigning
                && let [(key, None)] = together
                && key.contains(".replication.throttled.")
            {
                self.leave_steps_over(batch, together, "cancel or finish the reassignment first");
                continue;
            }

            let broker_edits = to_change(&batch.entity, together).broker_edits();
            let hazards = self.find_hazards(&broker_edits);
            if let Some(hazard) = hazards.iter().find(|hazard| !is_acceptable(hazard)) {
                self.leave_steps_over(batch, together, &hazard.to_string());
                continue;
            }
            if let (BatchKeys::Retention, Some(resource)) = (&batch.keys, &edits.resource)
                && !order.try_steps(resource, together)
            {
                return false;
            }

            // A value that has lost its provider is invalid, so a default would apply instead.
            let is_safe = hazards.is_empty()
                && phase != RevertPhase::DeleteProviders
                && self.try_without_guard(edits, together);
            if is_safe {
                self.configured.apply(&broker_edits);
            }
            self.fully_configured.apply(&broker_edits);
            warnings.extend(hazards);

            let part = if is_safe { &mut plain } else { &mut guarded };
            for (key, value) in together {
                part.add(key, value.map(str::to_owned));
            }
        }

        for (part, is_dangerous) in [(plain, false), (guarded, true)] {
            if !part.steps().is_empty() {
                let mut command = RevertCommand { is_dangerous, ..batch.command(&part) };
                if is_dangerous && !warnings.is_empty() {
                    command.purpose += &format!(", although {}", join_and(&warnings));
                }
                self.add_command(phase, command);
            }
        }
        true
    }

    /// Whether some of these edits need no guard. If so, later steps are rated on top of them.
    fn try_without_guard(&mut self, edits: &ConfigEdits, steps: &[(&str, Option<&str>)]) -> bool {
        let Some(resource) = &edits.resource else {
            return steps.iter().all(|(key, _)| !edits.risky_quotas.contains(*key));
        };
        let needs_guarded_topic = resource.kind == ConfigResourceType::TOPIC.0
            && self.topics.is_creation_guarded(&resource.name);
        !needs_guarded_topic && self.rater.try_config_steps(resource, steps)
    }

    fn leave_steps_over(&mut self, batch: &ConfigBatch, steps: &[(&str, Option<&str>)], why: &str) {
        let entity = describe_entity(&batch.entity);
        for (key, _) in steps {
            self.left_over.insert(format!("config {key} of {entity}: {why}"));
        }
    }

    /// The hazards of the next step, whether or not the guarded ones before it are run.
    fn find_hazards(&self, edits: &[ConfigEdit]) -> Vec<Hazard> {
        let mut hazards = self.configured.find_hazards(edits);
        for hazard in self.fully_configured.find_hazards(edits) {
            if !hazards.contains(&hazard) {
                hazards.push(hazard);
            }
        }
        hazards
    }
}

impl ConfigEdits {
    /// Sets a key, or with `None` deletes it.
    fn add(&mut self, key: &str, value: Option<String>) {
        match value {
            Some(value) => drop(self.to_set.insert(key.into(), value)),
            None => self.to_delete.push(key.into()),
        }
    }

    fn steps(&self) -> Vec<(&str, Option<&str>)> {
        let to_set = self.to_set.iter().map(|(key, value)| (&**key, Some(value.as_str())));
        to_set.chain(self.to_delete.iter().map(|key| (&**key, None))).collect()
    }
}

/// Each step sets a key, or with `None` deletes it.
fn to_change(entity: &ConfigEntity, steps: &[(&str, Option<&str>)]) -> ConfigChange {
    let mut change = ConfigChange { entity: entity.clone(), ..ConfigChange::default() };
    for &(key, value) in steps {
        match value {
            Some(value) => change.set.push((key.to_owned(), value.to_owned())),
            None => change.delete.push(key.to_owned()),
        }
    }
    change
}

/// Whether the guard of the script is enough. Any other hazard takes a preparation.
fn is_acceptable(hazard: &Hazard) -> bool {
    matches!(hazard, Hazard::RefusedWrites { .. } | Hazard::RefusedOnStartup { .. })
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

impl ConfigBatch {
    fn phase(&self, edits: &ConfigEdits) -> RevertPhase {
        let only_sets = edits.to_delete.is_empty();
        match self.entity.as_slice() {
            _ if self.keys == BatchKeys::Providers && !only_sets => RevertPhase::DeleteProviders,
            [("topics", _)] if only_sets => RevertPhase::SetTopicConfigs,
            [("topics", _)] => RevertPhase::DeleteTopicConfigs,
            [("brokers", None)] => RevertPhase::ChangeClusterDefaults,
            [("brokers", _)] if only_sets => RevertPhase::SetBrokerConfigs,
            [("brokers", _)] => RevertPhase::DeleteBrokerConfigs,
            _ => RevertPhase::OtherConfigsAndQuotas,
        }
    }

    fn command(&self, edits: &ConfigEdits) -> RevertCommand {
        let ConfigEdits { to_set, to_delete, .. } = edits;
        let mut change = ConfigChange {
            entity: self.entity.clone(),
            delete: to_delete.iter().map(ToString::to_string).collect(),
            ..ConfigChange::default()
        };
        let mut file_content = None;
        if to_set.values().all(|value| fits_add_config_option(value)) {
            change.set = to_set.iter().map(|(key, it)| (key.to_string(), it.clone())).collect();
        } else {
            change.add_config_file = Some(TEMP_FILE_VARIABLE.to_owned());
            file_content = Some(format_properties(to_set));
        }

        let keys = join_and(to_set.keys().chain(to_delete).sorted());
        RevertCommand {
            purpose: format!("restore {keys} of {}", describe_entity(&self.entity)),
            admin: AdminCommand::AlterConfigs(change),
            file_content,
            is_dangerous: false,
            fails_if_repeated: matches!(self.keys, BatchKeys::NewQuota(_)),
        }
    }
}

/// `topic orders`, or `user alice and the default client`.
fn describe_entity(entity: &ConfigEntity) -> String {
    join_and(entity.iter().map(|(plural, name)| {
        let kind = plural.trim_end_matches('s');
        match name {
            Some(name) => format!("{kind} {name}"),
            None if kind == "broker" => "all brokers".to_owned(),
            None => format!("the default {kind}"),
        }
    }))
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
