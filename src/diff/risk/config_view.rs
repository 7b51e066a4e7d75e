//! The effective configs of one side of a comparison, each with the place that it comes from.

use super::topic_defaults::DefaultGroup;
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey, ConfigReader, Scope};
use crate::kafka::secrets::is_hidden_value;
use crate::log::ServerProperties;
use crate::model::effective_configs::{
    ConfigLink, ConfigSource, DynamicEdits, EffectiveConfigs, Setting,
};
use crate::model::known::{Known, KnownImage, KnownTopic};
use crate::model::nodes::quorum_routes::QuorumRoutes;
use crate::model::nodes::{EventTime, NodeHistory};
use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

type ConfigOnNode = (&'static str, i32);

/// How sure it is that a node runs with a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Standing {
    Known,
    /// The node's static configs decide, and no input shows them. The value is only a guess.
    Unseen,
    /// The broker has replaced its static value with seven days, or may have (KAFKA-17584).
    Dropped,
}

/// A value in effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Resolved {
    /// `None` for null.
    pub(super) value: Option<String>,
    source: ConfigSource,
    /// The key at that source, which may be a synonym.
    key: String,
    pub(super) standing: Standing,
    /// Whether none of the node's static configs for this value is known.
    pub(super) is_guessed: bool,
    /// The static config that the broker has dropped, or may have.
    dropped: Option<Setting>,
}

impl Resolved {
    fn new(link: Option<ConfigLink>) -> Self {
        let Some(link) = link else { return Self::known(ConfigSource::Default, None) };
        let is_guessed = link.is_guessed();
        let is_unseen =
            is_guessed || (!link.is_known() && link.setting.source != ConfigSource::Default);
        let standing = if is_unseen { Standing::Unseen } else { Standing::Known };
        Self { standing, is_guessed, ..Self::of_setting(link.setting) }
    }

    fn of_setting(Setting { source, key, value, .. }: Setting) -> Self {
        // What a broker reports is what its file said.
        let source = if source == ConfigSource::BrokerStatic { ConfigSource::File } else { source };
        Self { key, ..Self::known(source, value) }
    }

    fn known(source: ConfigSource, value: Option<String>) -> Self {
        let standing = Standing::Known;
        Self { value, source, key: String::new(), standing, is_guessed: false, dropped: None }
    }

    pub(super) fn is_unseen(&self) -> bool {
        self.standing == Standing::Unseen
    }

    /// Whether no input shows the value, or its text only stands for it.
    pub(super) fn is_unknown(&self) -> bool {
        self.is_unseen() || self.value.as_deref().is_some_and(is_hidden_value)
    }

    pub(super) fn is_dynamic(&self) -> bool {
        self.source < ConfigSource::BrokerStatic
    }

    /// The value if the broker did not have KAFKA-17584.
    pub(super) fn as_configured(self: Arc<Self>) -> Arc<Self> {
        match &self.dropped {
            Some(setting) => Arc::new(Self::of_setting(setting.clone())),
            None => self,
        }
    }

    /// A value that the topic itself sets.
    pub(super) fn of_topic(value: String) -> Arc<Self> {
        Arc::new(Self::known(ConfigSource::Topic, Some(value)))
    }

    /// Whether this key at this source supplies the value. Static configs are
    /// [`ConfigSource::File`].
    pub(super) fn is_from(&self, source: ConfigSource, key: &str) -> bool {
        self.source == source && self.key == key
    }
}

/// The configs of a state, and of the states that further changes would lead to.
#[derive(Debug)]
pub(super) struct ConfigView<'a> {
    pub(super) image: KnownImage<'a>,
    pub(super) files: &'a [ServerProperties],
    pub(super) edits: DynamicEdits,
    history: OnceLock<NodeHistory>,
    quorum_routes: OnceLock<Known<QuorumRoutes<'a>>>,
    /// By topic config and node. Every topic asks for the same few values.
    inherited: Mutex<HashMap<ConfigOnNode, Known<Arc<Resolved>>>>,
    /// By topic config.
    pub(super) default_groups: Mutex<HashMap<&'static str, Known<Arc<[DefaultGroup]>>>>,
}

impl<'a> ConfigView<'a> {
    pub(super) fn new(image: KnownImage<'a>, files: &'a [ServerProperties]) -> Self {
        Self {
            image,
            files,
            edits: DynamicEdits::new(),
            history: OnceLock::new(),
            quorum_routes: OnceLock::new(),
            inherited: Mutex::default(),
            default_groups: Mutex::default(),
        }
    }

    /// Sets or deletes a dynamic config.
    pub(super) fn edit(&mut self, resource: &ConfigResource, key: &str, value: Option<&str>) {
        let edits = self.edits.entry(resource.clone()).or_default();
        edits.insert(key.to_owned(), value.map(str::to_owned));
        if resource.kind == ConfigResourceType::BROKER.0 {
            self.inherited = Mutex::default();
            self.default_groups = Mutex::default();
        }
    }

    /// What a resource itself sets.
    pub(super) fn dynamic_value(
        &self,
        resource: &ConfigResource,
        key: &str,
    ) -> Known<Option<String>> {
        if let Some(edited) = self.edited(resource, key) {
            return Ok(edited.clone());
        }
        Ok(self.image.config(resource, key)?.map(Cow::into_owned))
    }

    fn edited(&self, resource: &ConfigResource, key: &str) -> Option<&Option<String>> {
        self.edits.get(resource)?.get(key)
    }

    /// What a topic itself sets.
    pub(super) fn topic_override(&self, topic: KnownTopic<'_>, key: &str) -> Known<Option<String>> {
        self.dynamic_value(&topic.config_resource(), key)
    }

    /// The value of a topic config on a node.
    pub(super) fn of_topic(
        &self,
        topic: KnownTopic<'_>,
        node: i32,
        key: &str,
    ) -> Known<Arc<Resolved>> {
        if let Some(value) = self.topic_override(topic, key)? {
            return Ok(Resolved::of_topic(value));
        }
        self.default_of_topics(node, key)
    }

    /// The same for a topic that does not set it.
    pub(super) fn default_of_topics(&self, node: i32, key: &str) -> Known<Arc<Resolved>> {
        match configs::exact_definition(Scope::Topic, key) {
            Some(config) => self.inherited(config, node),
            None => Ok(Arc::new(Resolved::new(None))),
        }
    }

    /// The value of a topic config on a node, for the topics that do not set it.
    pub(super) fn inherited(&self, config: &'static ConfigKey, node: i32) -> Known<Arc<Resolved>> {
        let mut cache = self.inherited.lock().unwrap_or_else(PoisonError::into_inner);
        let entry = cache.entry((config.name, node));
        entry.or_insert_with(|| self.resolve_inherited(config, node).map(Arc::new)).clone()
    }

    fn resolve_inherited(&self, config: &ConfigKey, node: i32) -> Known<Resolved> {
        let effective = self.effective();
        let mut value = Resolved::new(self.image.inherited_link(effective, node, config)?);
        if !value.is_guessed
            && let Some(dropped) = effective.dropped_setting(node, config.name)
        {
            value.standing = Standing::Dropped;
            value.dropped = Some(dropped);
        }
        Ok(value)
    }

    fn effective(&self) -> EffectiveConfigs<'_> {
        self.image.effective_configs(self.files).with_edits(&self.edits).with_history(&self.history)
    }

    /// When a broker that may have KAFKA-17584 first saw a default of topics change since it
    /// started. It may then keep seven days, whatever its file says now.
    pub(super) fn exposed_to_bug_since(&self, broker: i32) -> Option<EventTime> {
        self.effective().find_default_change_on_old_broker(broker)
    }

    /// Whether it has seen such a change, or may have before the log begins.
    pub(super) fn may_keep_seven_days(&self, broker: i32) -> bool {
        self.exposed_to_bug_since(broker).is_some()
            || self.effective().may_have_dropped_retention_earlier(broker)
    }

    /// The value of a broker config on a node.
    pub(super) fn of_node(&self, node: i32, key: &str) -> Known<Resolved> {
        Ok(Resolved::new(self.image.effective_link(self.files, &self.edits, node, key)?))
    }

    /// Whether a broker's file is among the inputs, and so whom the nodes log in as.
    pub(super) fn has_broker_file(&self) -> bool {
        self.files.iter().any(ServerProperties::may_be_of_broker)
    }

    /// Whether [`Self::of_node`] is known, and not just assumed to be Kafka's default.
    pub(super) fn knows(&self, node: i32, key: &str) -> Known<bool> {
        Ok(self.of_node(node, key)?.source != ConfigSource::Default
            || self.image.knows_static_config(self.files, node, key))
    }

    /// Whether a node's file shows that it lacks the role which reads a broker config.
    pub(super) fn is_for_other_role(&self, node: i32, key: &str) -> bool {
        let Some(file) = self.file_of(node) else { return false };
        match configs::reader_of(key) {
            ConfigReader::Brokers => !file.may_be_of_broker(),
            ConfigReader::Controllers => file.is_only_broker(),
            _ => false,
        }
    }

    pub(super) fn quorum_routes(&self) -> Known<&QuorumRoutes<'a>> {
        let routes = self.quorum_routes.get_or_init(|| self.image.quorum_routes(self.files));
        routes.as_ref().map_err(Clone::clone)
    }

    /// The `server.properties` that was given for a node.
    pub(super) fn file_of(&self, node: i32) -> Option<&'a ServerProperties> {
        self.files.iter().find(|file| file.node_id() == Some(node))
    }
}
