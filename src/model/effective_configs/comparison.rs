//! Whether nodes differ in a broker config. Rules, tables, pages and grids all ask
//! [`BrokerConfigs::compare`].

use super::broker_configs::{definition, synonyms_of};
use super::resolution::{scale, unit_factor};
use super::{BrokerConfigs, ConfigSource, ConfigValue, Setting};
use crate::base::sort::sorted_by_key;
use crate::base::text::{join_and, named};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{
    self, ALLOW_EVERYONE_KEY, BOOTSTRAP_SERVERS_KEY, ConfigReader, PROTOCOL_MAP_KEY,
    SUPER_USERS_KEY, parse_protocol_map,
};
use crate::kafka::secrets;
use crate::log::STATIC_VOTERS_KEY;
use itertools::Itertools;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

const RACK_KEY: &str = "broker.rack";

/// The lists whose order means nothing.
const UNORDERED_LISTS: [&str; 6] = [
    BOOTSTRAP_SERVERS_KEY,
    "group.coordinator.rebalance.protocols",
    "log.cleanup.policy",
    "metric.reporters",
    "sasl.enabled.mechanisms",
    "ssl.enabled.protocols",
];

/// The brokers that share a value, by ascending id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BrokersWithValue {
    pub value: ConfigValue,
    pub brokers: Vec<i32>,
}

named! {
    /// How a key compares between nodes, most notable first.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub(crate) enum ConfigAgreement {
        /// Nodes are known to run with values that mean different things.
        Differs = "differs",
        /// A dynamic config singles out a broker, but its value cannot be compared with the
        /// others'.
        Unknown = "unknown",
        /// The static values differ, but are overridden.
        DiffersOverridden = "overridden",
        /// A difference would mean nothing: each node has its own value by nature, Kafka does not
        /// read the key, or it is compared under a synonym.
        PerNode = "per-node",
        Same = "same",
    }
}

/// One key on all nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeyComparison {
    pub key: Arc<str>,
    pub agreement: ConfigAgreement,
    /// The static values, the most common first. Brokers whose static configs are all unknown are
    /// left out.
    pub static_groups: Vec<BrokersWithValue>,
    /// The effective values, the most common first.
    pub effective_groups: Vec<BrokersWithValue>,
    /// The nodes that apply a dynamic config, by its source and then by ascending id.
    pub dynamic_overrides: BTreeMap<ConfigSource, Vec<i32>>,
    /// A key with the same meaning that takes precedence on all brokers: `log.retention.ms` for
    /// `log.retention.hours`.
    pub overriding_synonym: Option<&'static str>,
    /// Whether only files set it, and Kafka does not read it from them. A plugin may.
    pub is_unread: bool,
    /// The values of the nodes that the key does not concern.
    pub uncompared_groups: Vec<BrokersWithValue>,
}

impl BrokerConfigs<'_> {
    /// Compares every key that is set on any node: those that differ first, and then by name.
    pub(crate) fn compare_all(&self) -> Vec<KeyComparison> {
        let mut keys: BTreeSet<_> = self.broker_ids().flat_map(|id| self.keys(id)).collect();
        for (key, value) in self.other_files.values().flat_map(|file| file.entries()) {
            if secrets::is_setting(key, value) {
                keys.insert(key.into());
            }
        }
        let comparisons = keys.into_iter().map(|key| self.compare(key));
        sorted_by_key(comparisons, |comparison| comparison.agreement)
    }

    /// Compares one key between the nodes that it concerns.
    pub(crate) fn compare(&self, key: Arc<str>) -> KeyComparison {
        let all_nodes: BTreeSet<i32> =
            self.broker_ids().chain(self.other_files.keys().copied()).collect();
        let nodes = self.nodes_to_compare(&key, &all_nodes);
        let leading_synonym = self.leading_synonym(&key, &nodes);

        let mut hidden_values = Vec::new();
        let mut statics = Vec::new();
        let mut effective = Vec::new();
        let mut dynamic_overrides: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for &node in &nodes {
            let mut static_value = match self.static_setting(node, &key) {
                Some(setting) => self.comparable_value(&setting, &mut hidden_values),
                None => canonical(&key, self.static_value(node, &key)),
            };
            if let Some(dynamic) = self.applied_dynamic_setting(node, &key) {
                dynamic_overrides.entry(dynamic.source).or_default().push(node);
                effective.push((node, self.comparable_value(&dynamic, &mut hidden_values)));
            } else {
                if static_value == ConfigValue::Null && leading_synonym == Some(&*key) {
                    static_value = self.value_of_later_synonym(node, &key);
                }
                effective.push((node, static_value.clone()));
            }
            if self.knows_static_configs(node) {
                statics.push((node, static_value));
            }
        }

        // Racks are supposed to differ, but Kafka cannot spread the replicas of a broker without
        // one.
        let lacks_a_rack = &*key == RACK_KEY && has_set_and_unset(&effective);
        if lacks_a_rack {
            for (_, value) in effective.iter_mut().chain(&mut statics) {
                if let ConfigValue::Text(rack) = value {
                    "set".clone_into(rack);
                }
            }
        }

        // Nodes may have other listeners, but one name must stand for one protocol.
        let conflicts = conflicting_listeners(&key, &effective);
        if !conflicts.is_empty() {
            keep_only_listeners(&conflicts, &mut effective);
            keep_only_listeners(&conflicts, &mut statics);
        }

        let uncompared = all_nodes.difference(&nodes).map(|&id| (id, self.value_of(id, &key)));
        let mut comparison = KeyComparison {
            agreement: ConfigAgreement::PerNode,
            static_groups: group_by_value(&key, statics),
            effective_groups: group_by_value(&key, effective),
            overriding_synonym: self.overriding_synonym(&key),
            is_unread: dynamic_overrides.is_empty()
                && !nodes.iter().any(|id| self.is_read(*id, &key)),
            uncompared_groups: group_by_value(&key, uncompared.collect()),
            dynamic_overrides,
            key: Arc::clone(&key),
        };

        let name = definition(&key).map_or(&*key, |known| known.name);
        let is_per_node =
            configs::may_differ_by_node(name) && !lacks_a_rack && conflicts.is_empty();
        let is_compared_as_synonym = leading_synonym.is_some_and(|leading| leading != &*key)
            && comparison.overriding_synonym.is_none();
        if !is_per_node && !is_compared_as_synonym && !comparison.is_unread {
            comparison.agreement = judge_values(&comparison);
        }
        comparison
    }

    /// Like [`Self::compare`], under the synonym that stands for the key if it has one.
    pub(crate) fn compare_with_synonyms(&self, key: &str) -> KeyComparison {
        let leading = self.leading_synonym(key, &self.broker_ids().collect());
        self.compare(leading.unwrap_or(key).into())
    }

    /// A setting's value as it is compared. `hidden_values` collects those of one key that are
    /// hidden only as a precaution.
    fn comparable_value(&self, setting: &Setting, hidden_values: &mut Vec<String>) -> ConfigValue {
        let shown = self.display_value(setting);
        let text = setting.value.as_deref().unwrap_or_default().trim();
        if shown != ConfigValue::Secret
            || secrets::is_evident_secret(ConfigResourceType::BROKER, &setting.key, text)
            || secrets::is_masked_or_from_provider(Some(text))
            || setting.record.is_some_and(|record| !self.image.records().has_valid_crc(record))
        {
            return canonical(&setting.key, shown);
        }

        let index = hidden_values.iter().take_while(|other| *other != text).count();
        if index == hidden_values.len() {
            hidden_values.push(text.to_owned());
        }
        ConfigValue::Hidden(index)
    }

    fn nodes_to_compare(&self, key: &str, all_nodes: &BTreeSet<i32>) -> BTreeSet<i32> {
        let is_broker = |id: &i32| self.role(*id) == "broker";
        let has_controller = all_nodes.iter().any(|id| self.is_controller(*id));
        let controllers_agree = || {
            let values =
                all_nodes.iter().filter(|id| !is_broker(id)).map(|id| self.value_of(*id, key));
            values.filter(ConfigValue::is_comparable).all_equal()
        };

        let mut nodes = all_nodes.clone();
        match configs::reader_of(key) {
            // Whoever sets it on another node expects it to have an effect.
            ConfigReader::Controllers | ConfigReader::ControllersForNewTopics if has_controller => {
                nodes.retain(|id| self.acts_on(*id, key) || self.sets_in_file(*id, key))
            }
            ConfigReader::Brokers if self.find_misplaced(key).is_some() => {
                nodes.retain(|id| is_broker(id) || self.sets_in_file(*id, key))
            }
            ConfigReader::Brokers => nodes.retain(is_broker),
            ConfigReader::EachNode if controllers_agree() => nodes.retain(is_broker),
            _ => {}
        }

        nodes.retain(|id| self.has_listener_of(*id, key));
        // During an upgrade, only some releases may have the key.
        if definition(key).is_some() && nodes.iter().any(|id| self.is_read(*id, key)) {
            nodes.retain(|id| self.is_read(*id, key));
        }
        nodes
    }

    /// False if a key begins with `listener.name.LISTENER.`, and the node's file lacks that
    /// listener.
    fn has_listener_of(&self, node: i32, key: &str) -> bool {
        let prefixed = key.strip_prefix("listener.name.").and_then(|rest| rest.split_once('.'));
        let Some((listener, _)) = prefixed else { return true };
        let Some(listeners) = self.file(node).and_then(|file| file.get_list("listeners")) else {
            return true;
        };
        let mut names = listeners.iter().filter_map(|entry| entry.split_once("://"));
        names.any(|(name, _)| name.eq_ignore_ascii_case(listener))
    }

    pub(super) fn applied_dynamic_setting(&self, node: i32, key: &str) -> Option<Setting> {
        let setting = self.effective_setting(node, key)?;
        (setting.source < ConfigSource::BrokerStatic).then_some(setting)
    }

    /// A node's effective value, regardless of synonyms.
    fn value_of(&self, node: i32, key: &str) -> ConfigValue {
        let value = match self.applied_dynamic_setting(node, key) {
            Some(dynamic) => self.display_value(&dynamic),
            None => self.static_value(node, key),
        };
        canonical(key, value)
    }

    fn has_value(&self, node: i32, key: &str) -> bool {
        self.effective_setting(node, key).is_some_and(|setting| setting.value.is_some())
    }

    /// Of a key and its synonyms, the first that has a value on any node. They are all compared
    /// under that name, and in its unit.
    // Kafka: AbstractKafkaConfig.logRetentionTimeMillis takes the first of its synonyms that is not
    // null.
    fn leading_synonym(&self, key: &str, nodes: &BTreeSet<i32>) -> Option<&'static str> {
        let mut synonyms = synonyms_of(key).iter().copied();
        synonyms.find(|name| nodes.iter().any(|id| self.has_value(*id, name)))
    }

    fn overriding_synonym(&self, key: &str) -> Option<&'static str> {
        let mut earlier = synonyms_of(key).iter().copied().take_while(|name| *name != key);
        earlier.find(|name| self.broker_ids().all(|id| self.has_value(id, name)))
    }

    /// What a node uses in place of a key that is null, in the unit of that key.
    fn value_of_later_synonym(&self, node: i32, key: &str) -> ConfigValue {
        for name in synonyms_of(key).iter().skip_while(|name| **name != key).skip(1) {
            match self.static_value(node, name) {
                ConfigValue::Null => {}
                ConfigValue::Text(text) => {
                    return ConfigValue::Text(scale(&text, unit_factor(name, key)));
                }
                hidden => return hidden,
            }
        }
        ConfigValue::Null
    }
}

fn judge_values(comparison: &KeyComparison) -> ConfigAgreement {
    let is_overridden = comparison.overriding_synonym.is_some();
    let is_singled_out = comparison.dynamic_overrides.contains_key(&ConfigSource::Broker);
    if count_comparable(&comparison.effective_groups) > 1 && !is_overridden {
        ConfigAgreement::Differs
    } else if is_singled_out && comparison.effective_groups.len() > 1 {
        ConfigAgreement::Unknown
    } else if count_comparable(&comparison.static_groups) > 1 {
        ConfigAgreement::DiffersOverridden
    } else {
        ConfigAgreement::Same
    }
}

fn count_comparable(groups: &[BrokersWithValue]) -> usize {
    groups.iter().filter(|group| group.value.is_comparable()).count()
}

fn has_set_and_unset(values: &[(i32, ConfigValue)]) -> bool {
    let comparable = values.iter().filter(|(_, value)| value.is_comparable());
    !comparable.map(|(_, value)| *value == ConfigValue::Null).all_equal()
}

/// If `key` is the protocol map: the listeners that these values give more than one protocol.
fn conflicting_listeners(key: &str, values: &[(i32, ConfigValue)]) -> BTreeSet<String> {
    if key != PROTOCOL_MAP_KEY {
        return BTreeSet::new();
    }

    let mut entries = BTreeSet::new();
    for (_, value) in values {
        if let ConfigValue::Text(text) = value
            && value.is_comparable()
        {
            entries.extend(parse_protocol_map(text));
        }
    }
    entries.into_iter().map(|(listener, _)| listener).duplicates().collect()
}

/// Reduces protocol maps to these listeners, and drops the nodes that have none of them.
fn keep_only_listeners(listeners: &BTreeSet<String>, values: &mut Vec<(i32, ConfigValue)>) {
    values.retain_mut(|(_, value)| {
        let ConfigValue::Text(text) = value else { return false };
        let mut map = parse_protocol_map(text);
        map.retain(|listener, _| listeners.contains(listener));
        *text = map.iter().map(|(listener, protocol)| format!("{listener}:{protocol}")).join(",");
        !map.is_empty()
    });
}

/// One spelling for the values that mean the same, beyond what their type says.
pub(super) fn canonical(key: &str, value: ConfigValue) -> ConfigValue {
    let ConfigValue::Text(text) = &value else { return value };
    if !value.is_comparable() {
        return value;
    }

    let name = definition(key).map_or(key, |known| known.name);
    ConfigValue::Text(match name {
        ALLOW_EVERYONE_KEY => text.to_ascii_lowercase(),
        SUPER_USERS_KEY => sorted_entries(text.split(';')).join(";"),
        // A host may have several names, so only the IDs count.
        STATIC_VOTERS_KEY => {
            let ids = text.split(',').map(|voter| voter.split_once('@').map_or(voter, |it| it.0));
            sorted_entries(ids).join(",")
        }
        _ if UNORDERED_LISTS.contains(&name) => sorted_entries(text.split(',')).join(","),
        _ => return value,
    })
}

fn sorted_entries<'t>(entries: impl Iterator<Item = &'t str>) -> Vec<&'t str> {
    entries.map(str::trim).filter(|entry| !entry.is_empty()).sorted().dedup().collect()
}

/// Groups brokers by value: known values first, then the largest group, then Kafka's default.
fn group_by_value(key: &str, values: Vec<(i32, ConfigValue)>) -> Vec<BrokersWithValue> {
    let by_value = values.into_iter().map(|(broker, value)| (value, broker)).into_group_map();
    let groups = by_value.into_iter().map(|(value, brokers)| BrokersWithValue { value, brokers });
    sorted_by_key(groups, |BrokersWithValue { value, brokers }| {
        let is_default = match (value, definition(key)) {
            (ConfigValue::Text(text), Some(definition)) => definition.is_default(text),
            _ => false,
        };
        (!value.is_comparable(), Reverse(brokers.len()), !is_default, brokers.first().copied())
    })
}

impl KeyComparison {
    /// Whether nodes are known to run with different values.
    pub(crate) fn differs(&self) -> bool {
        self.agreement == ConfigAgreement::Differs
    }

    /// How many nodes are known to run with another value than this one.
    pub(crate) fn count_differing_from(&self, node: i32) -> usize {
        let groups = self.drift_among(|_| true);
        if !groups.iter().any(|group| group.brokers.contains(&node)) {
            return 0;
        }
        let others = groups.iter().filter(|group| !group.brokers.contains(&node));
        others.map(|group| group.brokers.len()).sum()
    }

    /// If the key differs: the effective values that are known, on the nodes that `includes`
    /// selects and that no dynamic config singles out. The most common comes first.
    pub(crate) fn drift_among(&self, includes: impl Fn(i32) -> bool) -> Vec<BrokersWithValue> {
        if !self.differs() {
            return Vec::new();
        }

        let singled_out = self.dynamic_overrides.get(&ConfigSource::Broker);
        let mut values = Vec::new();
        for group in &self.effective_groups {
            if !group.value.is_comparable() {
                continue;
            }
            for &id in &group.brokers {
                if includes(id) && singled_out.is_none_or(|ids| ids.binary_search(&id).is_err()) {
                    values.push((id, group.value.clone()));
                }
            }
        }
        group_by_value(&self.key, values)
    }

    /// The values to show side by side: the static ones, or those in force if the static ones
    /// explain nothing.
    pub(crate) fn displayed_groups(&self) -> &[BrokersWithValue] {
        if count_comparable(&self.static_groups) > 1 {
            &self.static_groups
        } else {
            &self.effective_groups
        }
    }

    /// What the brokers run with: `differs`, `2 everywhere: cluster default`,
    /// `overridden by log.retention.ms`.
    pub(crate) fn describe_effective(&self) -> String {
        if let Some(synonym) = self.overriding_synonym {
            return format!("overridden by {synonym}");
        }
        let overriding =
            self.dynamic_overrides.get(&ConfigSource::Broker).map_or(&[][..], Vec::as_slice);
        match (self.agreement, self.effective_groups.as_slice()) {
            (_, [all]) if !overriding.is_empty() => {
                format!("{} everywhere: dynamic on {}", all.value, join_and(overriding))
            }
            (_, [all]) if !self.dynamic_overrides.is_empty() => {
                format!("{} everywhere: cluster default", all.value)
            }
            (_, [all]) => format!("{} everywhere", all.value),
            (ConfigAgreement::Differs | ConfigAgreement::Unknown, groups)
                if !overriding.is_empty() =>
            {
                let dynamic = groups.iter().filter_map(|group| {
                    let brokers: Vec<_> = group
                        .brokers
                        .iter()
                        .copied()
                        .filter(|id| overriding.contains(id))
                        .collect();
                    (!brokers.is_empty())
                        .then(|| BrokersWithValue { value: group.value.clone(), brokers })
                });
                format!("{}: dynamic {}", self.agreement.name(), join_and(dynamic))
            }
            (ConfigAgreement::Differs, _) => "differs".to_owned(),
            (_, groups) => join_and(groups),
        }
    }
}

/// `8 (1, 2)`, or `8 (998 nodes)`.
impl fmt::Display for BrokersWithValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MAX_LISTED: usize = 6;
        if self.brokers.len() > MAX_LISTED {
            return write!(f, "{} ({} nodes)", self.value, self.brokers.len());
        }
        write!(f, "{} ({})", self.value, self.brokers.iter().format(", "))
    }
}
