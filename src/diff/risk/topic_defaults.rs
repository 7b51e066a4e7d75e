//! What topics inherit in two different clusters. Their nodes do not correspond, so each side's
//! brokers are grouped by value, and a topic is rated by each value that one of its replicas has.

use super::config_view::{ConfigView, Resolved};
use super::configs::{ConfigPlace, Transition, UNCLEAN_ELECTION_KEY};
use super::values::possible_config_risks;
use super::{Action, Difference, RiskAssessor, RiskCode, Side};
use crate::diff::cross_cluster::topic_default_id;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey};
use crate::kafka::secrets::is_secret_property;
use crate::model::effective_configs::{MAIN_TOPIC_KEYS, NO_NODE};
use crate::model::known::{Known, KnownTopic, NotKnown};
use crate::model::{FieldChange, Value};
use itertools::{Itertools as _, iproduct};
use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError};

/// The nodes that give topics the same default, with the same certainty.
#[derive(Clone, Debug)]
pub(super) struct DefaultGroup {
    default: Resolved,
    nodes: Vec<i32>,
}

/// What the topics of two clusters inherit, as far as it is not known.
#[derive(Debug, Default)]
pub(crate) struct UnknownDefaults {
    /// In the first cluster and in the second.
    pub(crate) nodes: [BTreeSet<i32>; 2],
    /// The risks that a difference could have in those that count.
    pub(crate) risks: BTreeSet<RiskCode>,
}

impl DefaultGroup {
    fn is_among(&self, others: &[Self]) -> bool {
        others.iter().any(|other| other.default.text() == self.default.text())
    }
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
            let default = self.inherited(config, node)?.to_canonical(config);
            let same = groups.iter_mut().find(|it| {
                it.default.text() == default.text() && it.default.is_guessed == default.is_guessed
            });
            match same {
                Some(group) => group.nodes.push(node),
                None => groups.push(DefaultGroup { default, nodes: vec![node] }),
            }
        }
        Ok(groups.into())
    }

    /// The brokers, or for unclean elections the controllers, any of which may become active.
    pub(super) fn deciding_nodes(&self, config: &ConfigKey) -> Known<BTreeSet<i32>> {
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
        known.filter_map(|group| group.default.text().map(str::to_owned)).collect()
    }

    fn nodes_with_unknown_default(&self, config: &'static ConfigKey) -> Vec<i32> {
        let Ok(groups) = self.groups(config) else { return Vec::new() };
        let unknown = groups.iter().filter(|group| group.default.is_guessed);
        let mut nodes = Vec::from_iter(unknown.flat_map(|group| &group.nodes).copied());

        // A node that has not registered yet gives no topic anything.
        let mut registered = self.image.possible_broker_ids();
        registered.extend(self.image.controller_ids().into_iter().flatten());
        nodes.retain(|node| registered.contains(node));
        nodes
    }

    /// Whether a file or a registration shows the static configs of any broker.
    fn has_broker_statics(&self) -> bool {
        let mut brokers = self.image.possible_broker_ids().into_iter();
        self.has_broker_file()
            || brokers.any(|broker| self.image.reports_static_configs(broker) == Ok(true))
    }

    /// The values of a topic on the brokers of its replicas, or those of any future topic.
    fn values_of(
        &self,
        config: &'static ConfigKey,
        topic: Option<KnownTopic<'_>>,
        is_default_unknown: bool,
    ) -> Known<Vec<DefaultGroup>> {
        if let Some(topic) = topic
            && let Some(value) = self.own_value(&topic.config_resource(), config.name)?
        {
            let default = value.to_canonical(config);
            return Ok(vec![DefaultGroup { default, nodes: self.image.possible_broker_ids() }]);
        }
        if is_default_unknown {
            return Err(NotKnown);
        }

        let all = self.groups(config)?;
        let mut groups = Vec::new();
        if let Some(topic) = topic
            && config.name != UNCLEAN_ELECTION_KEY
            && !all.iter().map(|group| group.default.text()).all_equal()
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
        Ok(groups.into_iter().cloned().collect())
    }
}

/// The groups whose value is not among `others`, or all if there is no such group.
fn distinct_or_all<'g>(
    groups: &'g [DefaultGroup],
    others: &[DefaultGroup],
) -> Vec<&'g DefaultGroup> {
    let mut distinct = Vec::from_iter(groups);
    distinct.retain(|group| !group.is_among(others));
    if distinct.is_empty() { Vec::from_iter(groups) } else { distinct }
}

/// A default of topics as it is shown: `1 or 2`.
fn default_value<'v>(key: &str, values: impl IntoIterator<Item = &'v String> + Copy) -> Value {
    let text = values.into_iter().join(" or ");
    let is_secret = values.into_iter().any(|value| is_secret_property(key, value));
    if is_secret { Value::Secret(text) } else { Value::Text(text) }
}

fn default_difference(key: &str, action: Action, values: [Value; 2]) -> Difference {
    let [before, after] = values.map(Some);
    Difference {
        id: topic_default_id(key),
        former_id: None,
        topic_name: None,
        action,
        before_record: None,
        after_record: None,
        fields: vec![FieldChange { name: "value".into(), before, after, is_volatile: false }],
    }
}

fn inheritable_configs() -> impl Iterator<Item = &'static ConfigKey> {
    configs::all().iter().filter(|config| !config.broker_synonyms.is_empty())
}

impl RiskAssessor<'_> {
    /// If only one of two clusters shows its brokers' static configs, what the topics of the other
    /// inherit is unknown. If neither does, a topic's own value is rated as within one cluster.
    pub(in crate::diff) fn without_one_sided_guesses(self) -> Self {
        let sides = [&self.configs_before, &self.configs_after];
        let side_without_statics = match sides.map(ConfigView::has_broker_statics) {
            [false, true] => Some(Side::Before),
            [true, false] => Some(Side::After),
            _ => None,
        };
        Self { side_without_statics, ..self }
    }

    /// The cluster without static configs, unless it shows this default in another way.
    pub(super) fn side_without_default(&self, config: &'static ConfigKey) -> Option<Side> {
        let side = self.side_without_statics?;
        let configs = if side == Side::Before { &self.configs_before } else { &self.configs_after };
        let groups = configs.groups(config).ok()?;

        // A controller's file does show whether elections may be unclean.
        let mut nodes = groups.iter().flat_map(|group| &group.nodes);
        let is_unknown = groups.iter().any(|group| group.default.is_guessed)
            && nodes.all(|node| configs.file_of(*node).is_none());
        is_unknown.then_some(side)
    }

    /// The defaults of each side. `None` unless both have a known one.
    fn known_defaults(&self, config: &'static ConfigKey) -> Option<[BTreeSet<String>; 2]> {
        if self.side_without_default(config).is_some() {
            return None;
        }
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
            || (matches!(place, ConfigPlace::Static(..))
                && self.side_without_default(config).is_some())
    }

    /// Whether it is one of [`Self::topic_default_differences`], with Kafka's default on a side.
    pub(in crate::diff) fn is_kafkas_topic_default(&self, difference: &Difference) -> bool {
        let Some(place @ ConfigPlace::TopicDefault(_)) = self.place_of(difference) else {
            return false;
        };
        let Some(config) = place.inheriting_config() else { return false };
        let values = difference.old_and_new("value").into_iter().flatten();
        values.filter_map(Value::as_text).any(|value| config.is_default(value))
    }

    /// One difference for each default of topics, as if it were set for the whole cluster.
    pub(in crate::diff) fn topic_default_differences(&self) -> Vec<Difference> {
        let mut differences = Vec::new();
        for config in inheritable_configs() {
            let Some(&key) = config.broker_synonyms.first() else { continue };
            if let Some(sides) = self.known_defaults(config).filter(|[old, new]| old != new) {
                let values = sides.map(|values| default_value(key, &values));
                differences.push(default_difference(key, Action::Changed, values));
            }

            let Some(side) = self.side_without_default(config) else { continue };
            let other =
                if side == Side::Before { &self.configs_after } else { &self.configs_before };
            for value in other.known_defaults(config) {
                let known = default_value(key, [&value]);
                let values = match side {
                    Side::Before => [Value::Unknown, known],
                    Side::After => [known, Value::Unknown],
                };
                differences.push(default_difference(key, Action::Set, values));
            }
        }
        differences
    }

    /// The defaults of topics that some node does not show. A key that is missing from a report, or
    /// that the controllers decide, counts only if it is a main one or has a risk that `is_asked_for`.
    pub(in crate::diff) fn find_unknown_defaults(
        &self,
        is_asked_for: &dyn Fn(RiskCode) -> bool,
    ) -> UnknownDefaults {
        let mut unknown = UnknownDefaults::default();
        let sides = [&self.configs_before, &self.configs_after];
        for (config, side) in iproduct!(inheritable_configs(), [0, 1]) {
            let nodes = sides[side].nodes_with_unknown_default(config);
            if nodes.is_empty() {
                continue;
            }

            let risks = possible_config_risks(ConfigResourceType::TOPIC, config.name, None, None);
            let is_silent = |id: &i32| sides[side].image.reports_static_configs(*id) != Ok(true);
            let counts = MAIN_TOPIC_KEYS.contains(&config.name)
                || risks.iter().copied().any(is_asked_for)
                || (config.name != UNCLEAN_ELECTION_KEY && nodes.iter().any(is_silent));
            if counts {
                unknown.risks.extend(risks);
            }
            if counts || !sides[1 - side].known_defaults(config).is_empty() {
                unknown.nodes[side].extend(nodes);
            }
        }
        unknown
    }

    /// The distinct transitions of the topics that inherit a config on both sides.
    pub(super) fn inherited_transitions_by_name(
        &self,
        config: &'static ConfigKey,
    ) -> Known<Vec<Transition>> {
        let mut transitions = Vec::new();
        for topic in self.after.topics() {
            if !self.inherits(topic?, config.name)? {
                continue;
            }
            for transition in self.transitions_by_name(config, Some(topic?))? {
                if !transitions.contains(&transition) {
                    transitions.push(transition);
                }
            }
        }
        if transitions.is_empty() {
            return self.transitions_by_name(config, None);
        }
        Ok(transitions)
    }

    /// From the topic with the same name to `topic`, which is of the second state. Replicas do not
    /// correspond, so each value that went may have become each one that came.
    pub(super) fn transitions_by_name(
        &self,
        config: &'static ConfigKey,
        topic: Option<KnownTopic<'_>>,
    ) -> Known<Vec<Transition>> {
        let former = topic.map_or(Ok(None), |topic| self.before.topic_named(topic.name()))?;
        let unknown = self.side_without_default(config);
        let before =
            self.configs_before.values_of(config, former, unknown == Some(Side::Before))?;
        let after = self.configs_after.values_of(config, topic, unknown == Some(Side::After))?;

        let mut transitions = Vec::new();
        for (old, new) in
            iproduct!(distinct_or_all(&before, &after), distinct_or_all(&after, &before))
        {
            // Two values that both sides have did not replace each other.
            if old.is_among(&after)
                && new.is_among(&before)
                && old.default.text() != new.default.text()
            {
                continue;
            }
            transitions.push(Transition {
                nodes: new.nodes.clone(),
                is_by_name: true,
                ..Transition::between(config, &old.default, &new.default)
            });
        }
        Ok(transitions)
    }
}
