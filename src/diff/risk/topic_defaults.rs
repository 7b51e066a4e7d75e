//! What topics inherit in two different clusters. Their nodes do not correspond, so each side's
//! brokers are grouped by value, and a topic counts with the least safe value of its replicas.

use super::config_view::{ConfigView, Resolved};
use super::configs::{ConfigPlace, Transition, UNCLEAN_ELECTION_KEY};
use super::values::ValueChange;
use super::{Action, Difference, RiskAssessor, RiskCode};
use crate::diff::cross_cluster::topic_default_id;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey};
use crate::kafka::secrets::is_secret_property;
use crate::model::effective_configs::{NO_NODE, POLICY_KEY};
use crate::model::known::{Known, KnownTopic, Unknown};
use crate::model::{FieldChange, Value};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError};

/// The nodes that give topics the same default, with the same certainty.
#[derive(Debug)]
pub(super) struct DefaultGroup {
    default: Resolved,
    /// Not empty.
    nodes: Vec<i32>,
}

impl ConfigView<'_> {
    /// At least one group.
    fn groups(&self, config: &'static ConfigKey) -> Known<Arc<[DefaultGroup]>> {
        let mut cache = self.default_groups.lock().unwrap_or_else(PoisonError::into_inner);
        cache.entry(config.name).or_insert_with(|| self.group_nodes(config)).clone()
    }

    fn group_nodes(&self, config: &'static ConfigKey) -> Known<Arc<[DefaultGroup]>> {
        let mut groups: Vec<DefaultGroup> = Vec::new();
        for node in self.deciding_nodes(config)? {
            let mut default = Resolved::clone(&*self.inherited(config, node)?);
            default.value = default.value.map(|value| canonical(config, &value));
            let same = groups.iter_mut().find(|it| {
                it.default.value == default.value && it.default.is_guessed == default.is_guessed
            });
            match same {
                Some(group) => group.nodes.push(node),
                None => groups.push(DefaultGroup { default, nodes: vec![node] }),
            }
        }
        Ok(groups.into())
    }

    /// The brokers, or for unclean elections the controllers, any of which may become active.
    fn deciding_nodes(&self, config: &ConfigKey) -> Known<BTreeSet<i32>> {
        let files = self.files.iter();
        let mut nodes = BTreeSet::new();
        if config.name == UNCLEAN_ELECTION_KEY {
            nodes.extend(self.image.controller_ids()?.filter(|id| self.image.may_be_voter(*id)));
            nodes.extend(files.filter(|it| it.is_controller()).filter_map(|it| it.node_id()));
        } else {
            nodes.extend(self.image.possible_broker_ids());
            nodes.extend(files.filter(|it| it.is_broker()).filter_map(|it| it.node_id()));
        }
        if nodes.is_empty() {
            nodes.insert(NO_NODE);
        }
        Ok(nodes)
    }

    /// The defaults that any node is known to have.
    fn known_defaults(&self, config: &'static ConfigKey) -> BTreeSet<String> {
        let Ok(groups) = self.groups(config) else { return BTreeSet::new() };
        let known = groups.iter().filter(|group| !group.default.is_guessed);
        known.filter_map(|group| group.default.value.clone()).collect()
    }

    /// The least safe value of a topic, or of any future one, and a node on which it applies.
    fn least_safe(
        &self,
        config: &'static ConfigKey,
        topic: Option<KnownTopic<'_>>,
    ) -> Known<(Resolved, i32)> {
        let all = self.groups(config)?;
        let mut groups = Vec::new();
        if let Some(topic) = topic
            && config.name != UNCLEAN_ELECTION_KEY
            && !all.iter().map(|group| &group.default.value).all_equal()
        {
            for group in all.iter() {
                if topic.has_replica_on(&group.nodes)? {
                    groups.push(group);
                }
            }
        }
        if groups.is_empty() {
            groups.extend(all.iter());
        }
        if groups.iter().any(|group| !group.default.is_guessed) {
            groups.retain(|group| !group.default.is_guessed);
        }

        let worst = groups.iter().reduce(|worst, group| {
            if is_less_safe(config, &group.default, &worst.default) { group } else { worst }
        });
        let DefaultGroup { default, nodes } = worst.ok_or(Unknown)?;
        let mut resolved = default.clone();
        if let Some(topic) = topic
            && let Some(value) = self.topic_override(topic, config.name)?
        {
            resolved = Arc::unwrap_or_clone(Resolved::of_topic(value));
        } else if config.name == POLICY_KEY {
            let policies = groups.iter().filter_map(|it| it.default.value.as_ref()).join(",");
            resolved.value = Some(canonical(config, &policies));
        }
        Ok((resolved, nodes.first().copied().unwrap_or(NO_NODE)))
    }
}

fn canonical(config: &ConfigKey, value: &str) -> String {
    let value = config.normalize(value);
    if config.name == POLICY_KEY { value.split(',').sorted().dedup().join(",") } else { value }
}

fn is_less_safe(config: &ConfigKey, one: &Resolved, other: &Resolved) -> bool {
    let [old, new] = [other, one].map(|resolved| resolved.value.as_deref());
    let change = ValueChange::new(ConfigResourceType::TOPIC, config.name, old, new);
    change.rate().is_some_and(|code| code != RiskCode::ConfigChanged)
}

fn inheritable_configs() -> impl Iterator<Item = &'static ConfigKey> {
    configs::all().iter().filter(|config| !config.broker_synonyms.is_empty())
}

impl RiskAssessor<'_> {
    /// The defaults of each side. `None` unless both have a known one.
    fn known_defaults(&self, config: &'static ConfigKey) -> Option<[BTreeSet<String>; 2]> {
        let sides = [&self.configs_before, &self.configs_after].map(|it| it.known_defaults(config));
        sides.iter().all(|values| !values.is_empty()).then_some(sides)
    }

    /// Whether [`Self::topic_default_differences`] stands for a difference in a broker config.
    pub(in crate::diff) fn is_compared_as_topic_default(&self, difference: &Difference) -> bool {
        let Some(place) = self.place_of(difference) else { return false };
        let Some(config) = place.inheriting_config() else { return false };

        // Elections go by the controllers' value, which says nothing about a broker's file.
        if config.name == UNCLEAN_ELECTION_KEY
            && let ConfigPlace::Static(node, _) = place
            && !self.configs_after.deciding_nodes(config).is_ok_and(|it| it.contains(&node))
        {
            return false;
        }
        self.known_defaults(config).is_some()
    }

    /// One difference for each default of topics, as if it were set for the whole cluster.
    pub(in crate::diff) fn topic_default_differences(&self) -> Vec<Difference> {
        let mut differences = Vec::new();
        for config in inheritable_configs() {
            let Some(&key) = config.broker_synonyms.first() else { continue };
            let Some(sides) = self.known_defaults(config).filter(|[old, new]| old != new) else {
                continue;
            };

            let [before, after] = sides.map(|values| {
                let text = values.iter().join(" or ");
                let is_secret = values.iter().any(|value| is_secret_property(key, value));
                Some(if is_secret { Value::Secret(text) } else { Value::Text(text) })
            });
            differences.push(Difference {
                id: topic_default_id(key),
                former_id: None,
                topic_name: None,
                action: Action::Changed,
                before_record: None,
                after_record: None,
                fields: vec![FieldChange {
                    name: "value".into(),
                    before,
                    after,
                    is_volatile: false,
                }],
            });
        }
        differences
    }

    /// For each side, the nodes that do not show a default of topics which the other side shows.
    pub(in crate::diff) fn nodes_with_unknown_defaults(&self) -> [BTreeSet<i32>; 2] {
        let before = &self.configs_before;
        let after = &self.configs_after;
        [(before, after), (after, before)].map(|(side, other)| {
            let mut nodes = BTreeSet::new();
            for config in inheritable_configs().filter(|it| !other.known_defaults(it).is_empty()) {
                let Ok(groups) = side.groups(config) else { continue };
                let unknown = groups.iter().filter(|group| group.default.is_guessed);
                nodes.extend(unknown.flat_map(|group| &group.nodes));
            }
            nodes.remove(&NO_NODE);
            nodes
        })
    }

    /// The distinct transitions of the topics that inherit a config on both sides.
    pub(super) fn transitions_by_name(&self, config: &'static ConfigKey) -> Known<Vec<Transition>> {
        let mut transitions = Vec::new();
        for topic in self.after.topics() {
            if self.inherits(topic?, config.name)? {
                let transition = self.transition_by_name(config, Some(topic?))?;
                if !transitions.contains(&transition) {
                    transitions.push(transition);
                }
            }
        }
        if transitions.is_empty() {
            transitions.push(self.transition_by_name(config, None)?);
        }
        Ok(transitions)
    }

    /// From the topic with the same name to `topic`, which is of the second state.
    pub(super) fn transition_by_name(
        &self,
        config: &'static ConfigKey,
        topic: Option<KnownTopic<'_>>,
    ) -> Known<Transition> {
        let former = topic.map_or(Ok(None), |topic| self.before.topic_named(topic.name()))?;
        let (old, _) = self.configs_before.least_safe(config, former)?;
        let (new, node) = self.configs_after.least_safe(config, topic)?;
        Ok(Transition {
            nodes: vec![node],
            is_by_name: true,
            ..Transition::between(config, &old, &new)
        })
    }
}
