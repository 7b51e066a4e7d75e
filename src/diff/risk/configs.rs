//! Follows a changed config to the effective values that it changes, wherever it was set.

use super::config_view::{Reading, Resolved};
use super::topic_configs::{TopicChange, TopicRisks, highest_min_isr_of};
use super::values::ValueChange;
use super::{Action, Difference, Reach, RiskAssessor, RiskCode as R, RiskList, Value};
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey, DangerousConfig, Scope};
use crate::kafka::secrets::is_secret_config;
use crate::model::Id;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::{ConfigSource, NO_NODE};
use crate::model::known::{Known, KnownTopic, NotKnown, is_any_true};
use std::sync::Arc;

pub(super) const UNCLEAN_ELECTION_KEY: &str = "unclean.leader.election.enable";

/// A key at the place where it is set.
#[derive(Clone, Copy, Debug)]
pub(super) enum ConfigPlace<'a> {
    Dynamic(&'a ConfigResource, &'a str),
    /// In the `server.properties` of a node, or in what it reports of that.
    Static(i32, &'a str),
    /// Wherever the brokers of two clusters have this default for topics.
    TopicDefault(&'a str),
}

impl<'a> ConfigPlace<'a> {
    pub(super) fn key(self) -> &'a str {
        match self {
            Self::Dynamic(_, key) | Self::Static(_, key) | Self::TopicDefault(key) => key,
        }
    }

    fn resource_type(self) -> ConfigResourceType {
        match self {
            Self::Dynamic(resource, _) => ConfigResourceType(resource.kind),
            Self::Static(..) | Self::TopicDefault(_) => ConfigResourceType::BROKER,
        }
    }

    /// The topic config to which this broker config gives its default.
    pub(super) fn inheriting_config(self) -> Option<&'static ConfigKey> {
        if self.resource_type() != ConfigResourceType::BROKER {
            return None;
        }
        configs::inheriting_topic_configs(self.key()).next()
    }

    /// Whether this broker config supplies a value.
    fn supplies(self, value: &Resolved) -> bool {
        let source = match self {
            Self::Dynamic(resource, _) if resource.name.is_empty() => ConfigSource::ClusterDefault,
            Self::Dynamic(..) => ConfigSource::Broker,
            Self::Static(..) => ConfigSource::File,
            Self::TopicDefault(_) => return true,
        };
        value.is_from(source, self.key())
    }
}

/// The old and the new value of a topic config, which may be equal, on some nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Transition {
    pub(super) config: &'static str,
    pub(super) old: Arc<Reading>,
    pub(super) new: Arc<Reading>,
    pub(super) nodes: Vec<i32>,
    /// Whether these are the values of some topics in two clusters.
    pub(super) is_by_name: bool,
}

impl Transition {
    pub(super) fn between(config: &ConfigKey, old: &Resolved, new: &Resolved) -> Self {
        let mut old = Arc::clone(&old.reading);
        let mut new = Arc::clone(&new.reading);
        // Nothing suggests that a static config has changed, if the same is known in both states.
        let is_same_guess = old.value.known().is_none() && old == new;
        if is_same_guess || (old.is_unseen() && new.is_unseen()) {
            old = Arc::new(Reading::known(old.text.clone()));
            new = Arc::new(Reading::known(new.text.clone()));
        }
        Self { config: config.name, old, new, nodes: Vec::new(), is_by_name: false }
    }

    /// With Kafka's default for what is not known.
    pub(super) fn values(&self) -> ValueChange<'static> {
        let [old, new] = [&self.old, &self.new].map(|side| side.text.as_deref());
        ValueChange::new(ConfigResourceType::TOPIC, self.config, old, new)
    }

    pub(super) fn may_differ(&self) -> bool {
        self.old.is_unseen() != self.new.is_unseen()
            || self.old.is_dropped != self.new.is_dropped
            || self.values().rate().is_some()
    }

    /// Adds a node to the transition with the same values, or else starts one.
    pub(super) fn add_to(mut self, all: &mut Vec<Self>, node: i32) {
        match all.iter_mut().find(|other| other.old == self.old && other.new == self.new) {
            Some(same) => same.nodes.push(node),
            None => {
                self.nodes.push(node);
                all.push(self);
            }
        }
    }
}

impl RiskAssessor<'_> {
    pub(super) fn place_of<'d>(&self, difference: &'d Difference) -> Option<ConfigPlace<'d>> {
        let has_record = difference.before_record.or(difference.after_record).is_some();
        match &difference.id {
            Id::Config(resource, key)
                if self.is_cross_cluster && !has_record && resource.name.is_empty() =>
            {
                Some(ConfigPlace::TopicDefault(key))
            }
            Id::Config(resource, key) => Some(ConfigPlace::Dynamic(resource, key)),
            Id::StaticConfig(node, key) => Some(ConfigPlace::Static(*node, key)),
            _ => None,
        }
    }

    pub(super) fn assess_config(
        &self,
        difference: &Difference,
        reach: Reach,
        found: &mut RiskList,
    ) -> Known<()> {
        let Some(place) = self.place_of(difference) else { return Ok(()) };
        let values = difference.old_and_new("value");
        if values == [None, None] {
            return Ok(());
        }
        let mut rated = Ok(());
        if let ConfigPlace::Static(node, key) = place {
            // A key that appears in a report or disappears from it indicates different software,
            // not necessarily a different value.
            if difference.action != Action::Changed && !difference.is_in_config_file() {
                return Ok(());
            }
            rated = self.assess_startup(node, key, found);
            rated = rated.and(self.assess_cut_off_nodes(node, Some(key), found));
        }
        rated = rated.and(self.assess_effective_values(place, reach, found));

        for value in values {
            let Some(Value::Secret(text)) = value else { continue };
            if is_secret_config(place.resource_type(), place.key(), text) {
                found.add(R::SecretChanged);
            }
            // A malformed or damaged value is hidden too, and must not show in a risk.
            found.forget_values();
        }
        rated
    }

    /// Rates what the config at this place changes for the topics and the nodes that it reaches.
    pub(super) fn assess_effective_values(
        &self,
        place: ConfigPlace<'_>,
        reach: Reach,
        found: &mut RiskList,
    ) -> Known<()> {
        match place {
            ConfigPlace::Dynamic(resource, key) if resource.kind == ConfigResourceType::TOPIC.0 => {
                self.assess_topic_config(resource, key, found)?
            }
            ConfigPlace::Dynamic(resource, key)
                if resource.kind != ConfigResourceType::BROKER.0 =>
            {
                self.assess_in_isolation(resource, key, found)?
            }
            _ if place.inheriting_config().is_some() => {
                let forgotten = self.assess_dropped_durations(place, reach, found);
                for transition in self.transitions(place)? {
                    let effect = self.assess_inherited(transition, reach);
                    found.append(effect.risks);
                    effect.rated?;
                }
                forgotten?;
            }
            _ => {
                for node in self.nodes_with(place) {
                    let old = self.configs_before.of_node(self.former_node(node), place.key())?;
                    let new = self.configs_after.of_node(node, place.key())?;
                    if place.supplies(&old) || place.supplies(&new) {
                        self.assess_node_config(node, place, [&old, &new], found)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Whether a config of the cleaner or the authorizer is a high risk for a selected topic.
    pub(super) fn endangers_selected_topic(&self, place: ConfigPlace<'_>) -> Known<bool> {
        let resource_type = place.resource_type();
        let is_of_cleaner = place.key().starts_with("log.cleaner.");
        let is_of_authorizer =
            DangerousConfig::of(resource_type, place.key()) == Some(DangerousConfig::Authorization);
        if resource_type != ConfigResourceType::BROKER || !(is_of_cleaner || is_of_authorizer) {
            return Ok(false);
        }

        let mut found = RiskList::default();
        let rated = self.assess_effective_values(place, Reach::AllTopics, &mut found);
        if !found.codes().iter().any(R::is_high) {
            return rated.and(Ok(false));
        }

        let nodes = self.nodes_with(place);
        let is_endangered = |topic: KnownTopic<'_>| {
            if is_of_authorizer {
                return Ok(true);
            }
            is_any_true(nodes.iter().map(|&node| {
                Ok(topic.has_replica_on(&[node])?
                    && self.compacts(topic, node)?.holds.may_be(&true))
            }))
        };
        is_any_true(self.topics_within(Reach::SelectedTopics).map(|topic| is_endangered(topic?)))
    }

    /// For a config of a group or of client metrics, or one that Kafka does not know.
    fn assess_in_isolation(
        &self,
        resource: &ConfigResource,
        key: &str,
        found: &mut RiskList,
    ) -> Known<()> {
        let old = self.configs_before.dynamic_value(resource, key)?;
        let new = self.configs_after.dynamic_value(resource, key)?;
        found.add_if(old != new, R::ConfigChanged);
        Ok(())
    }

    fn assess_topic_config(
        &self,
        resource: &ConfigResource,
        key: &str,
        found: &mut RiskList,
    ) -> Known<()> {
        let Some(topic) = self.topic_after(&resource.name)? else { return Ok(()) };
        let is_new = self.is_new(topic)?;
        if is_new && !is_rated_on_new_topic(key) {
            return Ok(());
        }
        if configs::exact_definition(Scope::Topic, key).is_none() {
            return self.assess_in_isolation(resource, key, found);
        }

        // A new topic had no value, and with both set, the effect would only repeat the difference.
        let omits_effect = is_new
            || (self.configs_before.dynamic_value(resource, key)?.is_some()
                && self.configs_after.dynamic_value(resource, key)?.is_some());
        for transition in self.topic_transitions(topic, key)? {
            let highest_min_isr = || highest_min_isr_of([topic]);
            transition.rate_each_case(&highest_min_isr, found, &mut |values, found| {
                let Some(code) = values.rate() else { return Ok(()) };
                let change = TopicChange { topic, values, nodes: &transition.nodes };
                let mut risks = TopicRisks::default();
                let rated = self.rate_for_topic(&change, code, &mut risks);

                risks.add_to(found, |_| if omits_effect { None } else { values.describe() });
                rated
            })?;
        }
        Ok(())
    }

    /// What a config of a topic, or a default for topics, changes on the nodes where it counts.
    pub(super) fn transitions(&self, place: ConfigPlace<'_>) -> Known<Vec<Transition>> {
        if let ConfigPlace::Dynamic(resource, key) = place
            && resource.kind == ConfigResourceType::TOPIC.0
        {
            let topic = self.topic_after(&resource.name)?;
            return topic.map_or(Ok(Vec::new()), |topic| self.topic_transitions(topic, key));
        }
        let Some(config) = place.inheriting_config() else { return Ok(Vec::new()) };
        if self.side_without_default(config).is_some() {
            return Err(NotKnown);
        }
        if let ConfigPlace::TopicDefault(_) = place {
            return self.inherited_transitions_by_name(config);
        }

        // The same edit in the files of all brokers then has the same effect, and is one row.
        let edited_nodes = match place {
            ConfigPlace::Dynamic(resource, _) if resource.name.is_empty() => {
                self.readers_of(config)
            }
            _ => self.nodes_with(place),
        };
        let mut nodes = self.broker_ids();
        for node in &edited_nodes {
            if !nodes.contains(node) {
                nodes.push(*node);
            }
        }

        let mut transitions = Vec::new();
        let mut supplied_nodes = Vec::new();
        for node in nodes {
            let mut old = self.configs_before.inherited(config, self.former_node(node))?;
            let mut new = self.configs_after.inherited(config, node)?;
            // An edit of a file counts, even while the broker ignores that line.
            if let ConfigPlace::Static(..) = place {
                old = old.as_configured();
                new = new.as_configured();
            }
            if edited_nodes.contains(&node) && (place.supplies(&old) || place.supplies(&new)) {
                supplied_nodes.push(node);
            }
            Transition::between(config, &old, &new).add_to(&mut transitions, node);
        }
        transitions.retain(|it| it.nodes.iter().any(|node| supplied_nodes.contains(node)));
        Ok(transitions)
    }

    fn topic_transitions(&self, topic: KnownTopic<'_>, key: &str) -> Known<Vec<Transition>> {
        let Some(config) = configs::exact_definition(Scope::Topic, key) else {
            return Ok(Vec::new());
        };
        let is_new = self.is_new(topic)?;
        if self.is_cross_cluster && !is_new {
            return self.transitions_by_name(config, Some(topic));
        }

        let resource = topic.config_resource();
        let old_override =
            if is_new { None } else { self.configs_before.own_value(&resource, key)? };
        let new_override = self.configs_after.own_value(&resource, key)?;

        // There may be millions of topics, and their own values are the same on every broker.
        if let (Some(old), Some(new)) = (&old_override, &new_override) {
            let nodes = self.broker_ids();
            return Ok(vec![Transition { nodes, ..Transition::between(config, old, new) }]);
        }

        let mut transitions = Vec::new();
        for node in self.readers_of(config) {
            let old = match &old_override {
                Some(value) => value.clone(),
                None if is_new => self.configs_after.inherited(config, node)?,
                None => self.configs_before.inherited(config, self.former_node(node))?,
            };
            let new = match &new_override {
                Some(value) => value.clone(),
                None => self.default_in_effect(config, node)?,
            };
            Transition::between(config, &old, &new).add_to(&mut transitions, node);
        }
        if transitions.len() <= 1 {
            return Ok(transitions);
        }

        let mut on_replicas = Vec::new();
        for transition in transitions {
            if transition.nodes.iter().any(|node| self.decides_for_all_topics(*node, key))
                || topic.has_replica_on(&transition.nodes)?
            {
                on_replicas.push(transition);
            }
        }
        Ok(on_replicas)
    }

    /// What topics inherit from a broker in the second state. An edit of its file does not bring
    /// back what it had dropped in the first, unless it has restarted.
    fn default_in_effect(&self, config: &'static ConfigKey, broker: i32) -> Known<Arc<Resolved>> {
        let new = self.configs_after.inherited(config, broker)?;
        if new.reading.is_certain()
            && !new.is_dynamic()
            && let Ok(old) = self.configs_before.inherited(config, broker)
            && old.reading.is_dropped
            && let Some(since) = self.configs_after.exposed_to_bug_since(broker)
            && since.offset <= self.before.offset()
        {
            return Ok(old);
        }
        Ok(new)
    }

    /// Whether a node's value of a topic config counts for all topics, and not only for those that
    /// have a replica there.
    // Kafka: ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic.
    pub(super) fn decides_for_all_topics(&self, node: i32, config: &str) -> bool {
        let is_controller = || match self.configs_after.file_of(node) {
            Some(file) => file.is_controller(),
            None => self.after.may_be_voter(node),
        };
        node == NO_NODE || (config == UNCLEAN_ELECTION_KEY && is_controller())
    }

    /// The brokers, and for unclean elections also the controllers that an input names.
    fn readers_of(&self, config: &ConfigKey) -> Vec<i32> {
        let mut nodes = self.broker_ids();
        if config.name == UNCLEAN_ELECTION_KEY {
            for controller in self.configs_after.deciding_nodes(config).unwrap_or_default() {
                if controller != NO_NODE && !nodes.contains(&controller) {
                    nodes.push(controller);
                }
            }
        }
        nodes
    }

    /// The nodes for which a broker config is set.
    pub(super) fn nodes_with(&self, place: ConfigPlace<'_>) -> Vec<i32> {
        match place {
            ConfigPlace::Static(node, _) => vec![node],
            ConfigPlace::TopicDefault(_) => self.broker_ids(),
            ConfigPlace::Dynamic(resource, _) if resource.name.is_empty() => self.broker_ids(),
            ConfigPlace::Dynamic(resource, _) => Vec::from_iter(resource.name.parse().ok()),
        }
    }

    /// The brokers that may be registered. If there are none, one that sets nothing.
    pub(super) fn broker_ids(&self) -> Vec<i32> {
        let ids = self.after.possible_broker_ids();
        if ids.is_empty() { vec![NO_NODE] } else { ids }
    }
}

/// A new topic has no records that a config could remove, but it can have weaker guarantees than it
/// would have inherited.
fn is_rated_on_new_topic(key: &str) -> bool {
    matches!(key, MIN_ISR_KEY | UNCLEAN_ELECTION_KEY)
}

/// Whether a key decides which messages a topic keeps.
pub(crate) fn decides_what_is_kept(resource: ConfigResourceType, key: &str) -> bool {
    use DangerousConfig as D;
    matches!(
        DangerousConfig::of(resource, key),
        Some(
            D::Retention | D::CleanupPolicy | D::Compaction | D::RemoteStorage | D::RemoteDeletion
        )
    )
}
