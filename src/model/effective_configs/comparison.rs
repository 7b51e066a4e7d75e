//! Whether nodes differ in a broker config. Rules, tables, pages and grids all ask
//! [`BrokerConfigs::compare`].

use super::broker_configs::definition;
use super::resolution::{setting_name, synonyms_of};
use super::{BrokerConfigs, ConfigChain, ConfigSource, ConfigValue};
use crate::base::sort::sorted_by_key;
use crate::base::text::{humanize_config_value, join_and, join_with_noun, named};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{
    self, ALLOW_EVERYONE_KEY, BOOTSTRAP_SERVERS_KEY, ConfigReader, PROTOCOL_MAP_KEY,
    SUPER_USERS_KEY, parse_protocol_map,
};
use crate::kafka::secrets;
use crate::log::STATIC_VOTERS_KEY;
use crate::model::nodes::NodeRole;
use itertools::Itertools;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

pub(crate) const RACK_KEY: &str = "broker.rack";

/// The lists whose order means nothing.
const UNORDERED_LISTS: [&str; 6] = [
    BOOTSTRAP_SERVERS_KEY,
    "group.coordinator.rebalance.protocols",
    "log.cleanup.policy",
    "metric.reporters",
    "sasl.enabled.mechanisms",
    "ssl.enabled.protocols",
];

/// The settings in which one broker's override is drift, because all replicas of a partition need
/// the same value. Other overrides, such as thread counts and throttles, are deliberate.
const NOT_TUNED_PER_BROKER: [&str; 5] = [
    "log.cleanup.policy",
    "log.retention.bytes",
    "log.retention.ms",
    "message.max.bytes",
    "min.insync.replicas",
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
        /// A difference would mean nothing: each node has its own value by nature, or Kafka does
        /// not read the key.
        PerNode = "per-node",
        Same = "same",
    }
}

/// One setting on all nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeyComparison {
    /// Its first synonym, whose unit all values have.
    pub key: Arc<str>,
    pub agreement: ConfigAgreement,
    /// The static values, the most common first. Brokers whose static configs are all unknown are
    /// left out.
    pub static_groups: Vec<BrokersWithValue>,
    /// The effective values, the most common first.
    pub effective_groups: Vec<BrokersWithValue>,
    /// The nodes that apply a dynamic config, by its source and then by ascending id.
    pub dynamic_overrides: BTreeMap<ConfigSource, Vec<i32>>,
    /// Whether only files set it, and Kafka does not read it from them. A plugin may.
    pub is_unread: bool,
    /// The values of the nodes that the key does not concern.
    pub uncompared_groups: Vec<BrokersWithValue>,
}

impl BrokerConfigs<'_> {
    /// Compares all that is set on any node: what differs comes first, the riskiest at the top.
    pub(crate) fn compare_all(&self) -> Vec<KeyComparison> {
        let mut keys: BTreeSet<_> = self.broker_ids().flat_map(|id| self.keys(id)).collect();
        for (key, value) in self.other_files.values().flat_map(|file| file.entries()) {
            if secrets::is_setting(key, value) {
                keys.insert(key.into());
            }
        }
        let names: BTreeSet<&str> = keys.iter().map(|key| setting_name(key)).collect();
        sorted_by_key(names.into_iter().map(|name| self.compare(name)), |comparison| {
            let rank = comparison.differs().then(|| configs::risk_rank(&comparison.key));
            (comparison.agreement, rank)
        })
    }

    /// Compares one setting between the nodes that it concerns. `key` may be any synonym.
    pub(crate) fn compare(&self, key: &str) -> KeyComparison {
        let key: Arc<str> = setting_name(key).into();
        let all_nodes: BTreeSet<i32> =
            self.broker_ids().chain(self.other_files.keys().copied()).collect();
        let nodes = self.nodes_to_compare(&key, &all_nodes);

        let mut hidden_values = Vec::new();
        let mut statics = Vec::new();
        let mut effective = Vec::new();
        let mut dynamic_overrides: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for &node in &nodes {
            let chain = self.chain(node, &key);
            if let Some(link) = chain.winner().filter(|link| link.is_dynamic()) {
                dynamic_overrides.entry(link.setting.source).or_default().push(node);
            }
            effective.push((node, self.comparable_value(node, &chain, &mut hidden_values)));
            if self.knows_static_configs(node) {
                let chain = chain.without_dynamic();
                statics.push((node, self.comparable_value(node, &chain, &mut hidden_values)));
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

        let uncompared = all_nodes
            .difference(&nodes)
            .map(|&id| (id, self.comparable_value(id, &self.chain(id, &key), &mut hidden_values)));
        let mut comparison = KeyComparison {
            agreement: ConfigAgreement::PerNode,
            static_groups: group_by_value(&key, statics),
            effective_groups: group_by_value(&key, effective),
            is_unread: dynamic_overrides.is_empty()
                && !nodes.iter().any(|id| self.is_read(*id, &key)),
            uncompared_groups: group_by_value(&key, uncompared.collect()),
            dynamic_overrides,
            key: Arc::clone(&key),
        };

        let name = definition(&key).map_or(&*key, |known| known.name);
        let is_per_node =
            configs::may_differ_by_node(name) && !lacks_a_rack && conflicts.is_empty();
        if !is_per_node && !comparison.is_unread {
            comparison.agreement = judge_values(&comparison);
        }
        comparison
    }

    /// A node's value as it is compared. `hidden_values` collects those of one key that are
    /// hidden only as a precaution.
    fn comparable_value(
        &self,
        node: i32,
        chain: &ConfigChain,
        hidden_values: &mut Vec<String>,
    ) -> ConfigValue {
        let shown = self.winning_value(node, chain);
        let Some(setting) = chain.winner().map(|link| &link.setting) else { return shown };
        let text = setting.value.as_deref().unwrap_or_default().trim_ascii();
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
        let is_broker = |id: &i32| self.role(*id) == NodeRole::Broker;
        let has_controller = all_nodes.iter().any(|id| self.is_controller(*id));
        let controllers_agree = || {
            let controllers = all_nodes.iter().filter(|id| !is_broker(id));
            let values =
                controllers.map(|&id| canonical(key, self.winning_value(id, &self.chain(id, key))));
            values.filter(ConfigValue::is_comparable).all_equal()
        };

        let names = || synonyms_of(key).iter().copied().chain([key]);
        let mut nodes = all_nodes.clone();
        match configs::reader_of(key) {
            // Whoever sets it on another node expects it to have an effect.
            ConfigReader::Controllers | ConfigReader::ControllersForNewTopics if has_controller => {
                nodes.retain(|id| self.acts_on(*id, key) || self.sets_in_file(*id, key))
            }
            ConfigReader::Brokers if names().any(|name| self.find_misplaced(name).is_some()) => {
                nodes.retain(|id| is_broker(id) || names().any(|name| self.sets_in_file(*id, name)))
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

    /// What the nodes run with, or that an override hides their difference.
    pub(crate) fn describe_comparison(&self, comparison: &KeyComparison) -> String {
        let KeyComparison { key, effective_groups: groups, .. } = comparison;
        if comparison.differs() {
            return self.describe_groups(key, comparison.displayed_groups());
        }
        let [all] = groups.as_slice() else { return self.describe_groups(key, groups) };
        let value = describe_value(key, &all.value, groups);
        format!("{value} everywhere, but the static values differ")
    }

    /// `1 hour on broker 3 (dynamic), but 7 days on brokers 1 and 2 (default)`. `groups` has
    /// effective values, the most common first.
    pub(crate) fn describe_groups(&self, key: &str, groups: &[BrokersWithValue]) -> String {
        let mut parts = Vec::new();
        for group in groups {
            let nodes = join_with_noun(self.noun_for(&group.brokers), &group.brokers);
            let mut part = format!("{} on {nodes}", describe_value(key, &group.value, groups));

            let mut sources = group.brokers.iter().map(|id| self.describe_source(*id, key));
            if let Ok(Some(source)) = sources.all_equal_value() {
                part += &format!(" ({source})");
            }
            parts.push(part);
        }
        match parts.as_slice() {
            [common, others @ ..] if !others.is_empty() => {
                format!("{}, but {common}", join_and(others))
            }
            _ => parts.concat(),
        }
    }

    /// Where a node's value comes from, unless that is a static config with this very key.
    fn describe_source(&self, node: i32, key: &str) -> Option<String> {
        let link = self.effective_link(node, key).filter(|it| !it.is_guessed())?;
        match link.setting.source {
            ConfigSource::Topic | ConfigSource::Broker => Some("dynamic".to_owned()),
            ConfigSource::ClusterDefault => Some("cluster default".to_owned()),
            ConfigSource::Default => Some("default".to_owned()),
            _ => Some(link.setting.key).filter(|written| written != key),
        }
    }
}

/// `7 days`, unless another value in `groups` would be rounded to the same.
pub(crate) fn describe_value(
    key: &str,
    value: &ConfigValue,
    groups: &[BrokersWithValue],
) -> String {
    if *value == ConfigValue::Unknown {
        return "unknown".to_owned();
    }

    let amount = |value: &ConfigValue| humanize_config_value(key, &value.to_string());
    let Some(rounded) = amount(value) else { return value.to_string() };
    let mut others = groups.iter().filter(|group| group.value != *value);
    let is_ambiguous = others.any(|group| amount(&group.value).as_ref() == Some(&rounded));
    if is_ambiguous { value.to_string() } else { rounded }
}

fn judge_values(comparison: &KeyComparison) -> ConfigAgreement {
    let is_singled_out = comparison.dynamic_overrides.contains_key(&ConfigSource::Broker);
    if count_comparable(&comparison.effective_groups) > 1 {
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
    entries.map(str::trim_ascii).filter(|entry| !entry.is_empty()).sorted().dedup().collect()
}

/// Groups brokers by value: known values first, then the largest group, then Kafka's default.
fn group_by_value(key: &str, values: Vec<(i32, ConfigValue)>) -> Vec<BrokersWithValue> {
    // log.retention.ms has no default of its own.
    let known = configs::inheriting_topic_configs(key).next().or_else(|| definition(key));
    let by_value = values.into_iter().map(|(broker, value)| (value, broker)).into_group_map();
    let groups = by_value.into_iter().map(|(value, brokers)| BrokersWithValue { value, brokers });
    sorted_by_key(groups, |BrokersWithValue { value, brokers }| {
        let is_default = match (value, known) {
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
    /// selects and that are not tuned on purpose. The most common comes first.
    pub(crate) fn drift_among(&self, includes: impl Fn(i32) -> bool) -> Vec<BrokersWithValue> {
        if !self.differs() {
            return Vec::new();
        }

        let counts_overrides = NOT_TUNED_PER_BROKER.contains(&&*self.key);
        let mut values = Vec::new();
        for group in &self.effective_groups {
            if !group.value.is_comparable() {
                continue;
            }
            for &id in &group.brokers {
                if includes(id) && (counts_overrides || !self.has_override(id)) {
                    values.push((id, group.value.clone()));
                }
            }
        }
        group_by_value(&self.key, values)
    }

    /// Whether a node runs with a dynamic config of its own.
    pub(crate) fn has_override(&self, node: i32) -> bool {
        let nodes = self.dynamic_overrides.get(&ConfigSource::Broker);
        nodes.is_some_and(|ids| ids.binary_search(&node).is_ok())
    }

    /// The values to show side by side: the effective ones, unless only the static ones differ.
    pub(crate) fn displayed_groups(&self) -> &[BrokersWithValue] {
        let groups = match self.agreement {
            ConfigAgreement::Differs => &self.effective_groups,
            ConfigAgreement::DiffersOverridden => &self.static_groups,
            _ => return &self.effective_groups,
        };
        // The known values come first. A node whose value is unknown is not to blame.
        &groups[..count_comparable(groups)]
    }
}

/// `8 on nodes 1 and 2`.
impl fmt::Display for BrokersWithValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on {}", self.value, join_with_noun("node", &self.brokers))
    }
}
