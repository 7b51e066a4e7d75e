//! The effective configs of one side of a comparison, each with the place that it comes from.

use super::access::NodeAccess;
use super::topic_defaults::DefaultGroup;
use super::values::Text;
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey, ConfigReader, Scope};
use crate::kafka::secrets::is_hidden_value;
use crate::log::ServerProperties;
use crate::model::effective_configs::keys::{ConfigType, Key, MIN_ISR};
use crate::model::effective_configs::{
    Config, ConfigLink, ConfigSource, DynamicEdits, EffectiveConfigs, PerBroker, Setting,
    UnseenConfigs, WhyUnseen,
};
use crate::model::known::{Known, KnownImage, KnownTopic};
use crate::model::nodes::quorum_routes::QuorumRoutes;
use crate::model::nodes::{EventTime, NodeHistory};
use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

type ByNode = HashMap<i32, Known<Arc<Resolved>>>;

/// What a config is on some nodes, wherever it is set.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Reading {
    /// As its source has it, or else Kafka's default.
    pub(super) text: Text,
    pub(super) value: Config<Text>,
    /// Whether the broker has replaced its static value with seven days, or may have (KAFKA-17584).
    pub(super) is_dropped: bool,
}

impl Reading {
    pub(super) fn known(text: Text) -> Self {
        Self { value: text.clone().into(), text, is_dropped: false }
    }

    /// `text` is that of the link which the resolver has read.
    fn new(text: Text, value: Config<Text>) -> Self {
        // An invalid text is a risk by itself, and KAFKA-17584 has rules of its own. No file would
        // tell the exact release.
        let is_rated_as_it_is = |why: &WhyUnseen| {
            matches!(why, WhyUnseen::Invalid | WhyUnseen::MayBeDropped | WhyUnseen::UnknownRelease)
        };
        if value.unseen().is_none_or(|unseen| unseen.reasons().all(is_rated_as_it_is)) {
            return Self::known(value.known().cloned().unwrap_or(text));
        }
        Self { text, value, is_dropped: false }
    }

    /// Whether no input shows the value.
    pub(super) fn is_unseen(&self) -> bool {
        self.value.is_fillable()
    }

    /// Whether it is set, but masked or from a config provider.
    pub(super) fn is_hidden(&self) -> bool {
        self.value.unseen().is_some_and(|it| !it.is_fillable() && !it.is_pending_edit())
    }

    pub(super) fn is_certain(&self) -> bool {
        self.value.known().is_some() && !self.is_dropped
    }

    /// What follows from its value. `others` are enough values to give every result.
    pub(super) fn test<T: ConfigType>(
        &self,
        key: Key<T>,
        others: impl IntoIterator<Item = T>,
        test: impl Fn(&T) -> bool,
    ) -> Config<bool> {
        let parse = |text: &Text| text.as_deref().and_then(|it| key.parse(it)).unwrap_or_default();
        self.value.map(parse).map_among(others, test)
    }
}

/// A value in effect, and where it comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Resolved {
    pub(super) reading: Arc<Reading>,
    source: ConfigSource,
    /// The key at that source, which may be a synonym.
    key: String,
    /// Whether none of the node's static configs for this value is known.
    pub(super) is_guessed: bool,
    /// The static config that the broker has dropped, or may have.
    dropped: Option<Setting>,
}

impl Resolved {
    /// `value` is what the resolver makes of the link, if it knows the key.
    fn new(link: Option<ConfigLink>, value: Option<Config<Text>>) -> Self {
        let mut resolved = match link {
            // One broker's file says nothing about another's.
            Some(link) if link.is_guessed() && link.setting.source == ConfigSource::File => {
                let default = value.clone().and_then(|it| it.open(&mut UnseenConfigs::default()));
                Self { is_guessed: true, ..Self::known(ConfigSource::Default, default) }
            }
            Some(link) => Self { is_guessed: link.is_guessed(), ..Self::of_setting(link.setting) },
            None => Self::known(ConfigSource::Default, None),
        };
        if let Some(value) = value {
            resolved.reading = Arc::new(Reading::new(resolved.reading.text.clone(), value));
        }
        resolved
    }

    fn of_setting(Setting { source, key, value, .. }: Setting) -> Self {
        // What a broker reports is what its file said.
        let source = if source == ConfigSource::BrokerStatic { ConfigSource::File } else { source };
        Self { key, ..Self::known(source, value) }
    }

    fn known(source: ConfigSource, text: Text) -> Self {
        let reading = Arc::new(Reading::known(text));
        Self { reading, source, key: String::new(), is_guessed: false, dropped: None }
    }

    /// `None` for null.
    pub(super) fn text(&self) -> Option<&str> {
        self.reading.text.as_deref()
    }

    /// With the one spelling of its value.
    pub(super) fn to_canonical(&self, config: &ConfigKey) -> Self {
        let text = self.text().map(|text| config.canonical(text));
        let mut reading = Reading { text: text.clone(), ..Reading::clone(&self.reading) };
        if reading.value.known().is_some() {
            reading.value = text.into();
        }
        Self { reading: Arc::new(reading), ..self.clone() }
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

    /// Whether this key at this source supplies the value. Static configs are
    /// [`ConfigSource::File`].
    pub(super) fn is_from(&self, source: ConfigSource, key: &str) -> bool {
        self.source == source && self.key == key
    }
}

/// What the resolver may fill in where no source shows a static config.
#[derive(Clone, Copy, Debug)]
pub(super) struct Filling {
    /// False for the guards of a revert, which `--assume` must not remove.
    pub(super) uses_assumptions: bool,
    /// Whether either state has ACLs, so that both have an authorizer by default.
    pub(super) has_acls: bool,
}

impl Filling {
    pub(super) const NONE: Self = Self { uses_assumptions: false, has_acls: false };
}

/// The configs of a state, and of the states that further changes would lead to.
#[derive(Debug)]
pub(super) struct ConfigView<'a> {
    pub(super) image: KnownImage<'a>,
    pub(super) files: &'a [ServerProperties],
    pub(super) edits: DynamicEdits,
    pub(super) filling: Filling,
    history: OnceLock<NodeHistory>,
    quorum_routes: OnceLock<Known<QuorumRoutes<'a>>>,
    /// By topic config. Every topic asks for the same few values.
    inherited: Mutex<HashMap<&'static str, ByNode>>,
    /// The partitions ask for this one from all threads.
    min_isr: OnceLock<PerBroker<Config<i32>>>,
    pub(super) node_access: OnceLock<Vec<NodeAccess>>,
    /// By topic config.
    pub(super) default_groups: Mutex<HashMap<&'static str, Known<Arc<[DefaultGroup]>>>>,
}

impl<'a> ConfigView<'a> {
    pub(super) fn new(
        image: KnownImage<'a>,
        files: &'a [ServerProperties],
        filling: Filling,
    ) -> Self {
        Self {
            image,
            files,
            edits: DynamicEdits::new(),
            filling,
            history: OnceLock::new(),
            quorum_routes: OnceLock::new(),
            inherited: Mutex::default(),
            min_isr: OnceLock::new(),
            node_access: OnceLock::new(),
            default_groups: Mutex::default(),
        }
    }

    /// Sets or deletes a dynamic config.
    pub(super) fn edit(&mut self, resource: &ConfigResource, key: &str, value: Option<&str>) {
        let edits = self.edits.entry(resource.clone()).or_default();
        edits.insert(key.to_owned(), value.map(str::to_owned));
        if resource.kind == ConfigResourceType::BROKER.0 {
            self.inherited = Mutex::default();
            self.min_isr = OnceLock::new();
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

    /// The value that a topic itself sets, if any.
    pub(super) fn own_value(
        &self,
        topic: &ConfigResource,
        key: &str,
    ) -> Known<Option<Arc<Resolved>>> {
        let Some(text) = self.dynamic_value(topic, key)? else { return Ok(None) };
        let mut resolved = Resolved::known(ConfigSource::Topic, Some(text));
        if resolved.text().is_some_and(is_hidden_value)
            && let Some(config) = configs::exact_definition(Scope::Topic, key)
            && let Some(value) = self.effective().get_topic_text(config.name, &topic.name)
        {
            resolved.reading = Arc::new(Reading::new(resolved.reading.text.clone(), value));
        }
        Ok(Some(Arc::new(resolved)))
    }

    /// The value of a topic config on a node.
    pub(super) fn of_topic(
        &self,
        topic: &ConfigResource,
        node: i32,
        key: &str,
    ) -> Known<Arc<Resolved>> {
        match self.own_value(topic, key)? {
            Some(value) => Ok(value),
            None => self.default_of_topics(node, key),
        }
    }

    /// The same for a topic that does not set it.
    pub(super) fn default_of_topics(&self, node: i32, key: &str) -> Known<Arc<Resolved>> {
        match configs::exact_definition(Scope::Topic, key) {
            Some(config) => self.inherited(config, node),
            None => Ok(Arc::new(Resolved::new(None, None))),
        }
    }

    /// The value of a topic config on a node, for the topics that do not set it.
    pub(super) fn inherited(&self, config: &'static ConfigKey, node: i32) -> Known<Arc<Resolved>> {
        let mut cache = self.inherited.lock().unwrap_or_else(PoisonError::into_inner);
        let by_node = cache.entry(config.name).or_insert_with(|| self.resolve_for_brokers(config));
        let entry = by_node.entry(node);
        entry.or_insert_with(|| self.resolve_inherited(config, node).map(Arc::new)).clone()
    }

    /// Brokers with the same guess get equal readings, so that a change is rated once for all.
    fn resolve_for_brokers(&self, config: &'static ConfigKey) -> ByNode {
        let brokers = self.image.possible_broker_ids();
        let mut all = Vec::from_iter(brokers.iter().map(|id| self.resolve_inherited(config, *id)));
        let values = all.iter_mut().flatten().map(|it| &mut Arc::make_mut(&mut it.reading).value);
        Config::share_records(values.filter(|value| value.known().is_none()).collect());
        brokers.into_iter().zip(all.into_iter().map(|it| it.map(Arc::new))).collect()
    }

    fn resolve_inherited(&self, config: &'static ConfigKey, node: i32) -> Known<Resolved> {
        let effective = self.effective();
        let link = self.image.inherited_link(effective, node, config)?;
        let mut value = Resolved::new(link, Some(effective.get(Key::of_topic(config.name), node)));
        if !value.is_guessed
            && let Some(dropped) = effective.dropped_setting(node, config.name)
        {
            let reading = Reading::known(value.reading.text.clone());
            value.reading = Arc::new(Reading { is_dropped: true, ..reading });
            value.dropped = Some(dropped);
        }
        Ok(value)
    }

    /// The min ISR on a leader, for the topics that do not set it.
    pub(super) fn inherited_min_isr(&self, leader: i32) -> &Config<i32> {
        self.min_isr.get_or_init(|| self.effective().get_per_broker(MIN_ISR)).of(leader)
    }

    /// It knows nothing of a past that is only partly known. The other methods do.
    pub(super) fn effective(&self) -> EffectiveConfigs<'_> {
        self.effective_with_files(self.files)
    }

    pub(super) fn effective_with_files(
        &self,
        files: &'a [ServerProperties],
    ) -> EffectiveConfigs<'_> {
        let configs = self.image.effective_configs(files).with_edits(&self.edits);
        let configs = configs.with_history(&self.history).compared_with_acls(self.filling.has_acls);
        if self.filling.uses_assumptions { configs.with_assumptions() } else { configs }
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
        let effective = self.effective();
        let link = self.image.effective_link(effective, node, key)?;
        Ok(Resolved::new(link, effective.get_text(key, node)))
    }

    /// Its text, which is empty for null.
    pub(super) fn text_of_node(&self, node: i32, key: &str) -> Known<String> {
        Ok(self.of_node(node, key)?.text().unwrap_or_default().to_owned())
    }

    /// Whether a broker's file is among the inputs.
    pub(super) fn has_broker_file(&self) -> bool {
        self.files.iter().any(ServerProperties::may_be_of_broker)
    }

    /// Whether [`Self::of_node`] is known, and not just assumed to be Kafka's default.
    pub(super) fn knows(&self, node: i32, key: &str) -> Known<bool> {
        Ok(self.of_node(node, key)?.source != ConfigSource::Default
            || self.effective().knows_static_config(node, key))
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
