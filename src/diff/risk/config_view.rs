//! The effective configs of one side of a comparison, each with the place that it comes from.

use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey, Scope};
use crate::log::ServerProperties;
use crate::model::effective_configs::{ConfigSource, Setting};
use crate::model::known::{Known, KnownImage, KnownTopic};
use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

type ConfigOnNode = (&'static str, i32);

/// A value in effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Resolved {
    /// `None` for null.
    pub(super) value: Option<String>,
    source: ConfigSource,
    /// The key at that source, which may be a synonym.
    key: String,
    /// Whether the node's static configs, which decide here, are unknown.
    pub(super) is_assumed: bool,
}

impl Resolved {
    fn new(setting: Option<Setting>) -> Self {
        let Setting { source, key, value, .. } =
            setting.unwrap_or_else(|| Setting::new(ConfigSource::Default, "", None, None));
        // What a broker reports is what its file said.
        let source = if source == ConfigSource::BrokerStatic { ConfigSource::File } else { source };
        Self { value, source, key, is_assumed: false }
    }

    /// A value that the topic itself sets.
    pub(super) fn of_topic(value: String) -> Arc<Self> {
        Arc::new(Self::new(Some(Setting::new(ConfigSource::Topic, "", Some(value), None))))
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
    image: KnownImage<'a>,
    files: &'a [ServerProperties],
    /// Dynamic configs that replace those of the image. `None` deletes one.
    edits: BTreeMap<ConfigResource, BTreeMap<String, Option<String>>>,
    /// By topic config and node. Every topic asks for the same few values.
    inherited: Mutex<HashMap<ConfigOnNode, Known<Arc<Resolved>>>>,
}

impl<'a> ConfigView<'a> {
    pub(super) fn new(image: KnownImage<'a>, files: &'a [ServerProperties]) -> Self {
        Self { image, files, edits: BTreeMap::new(), inherited: Mutex::default() }
    }

    /// Sets or deletes a dynamic config.
    pub(super) fn edit(&mut self, resource: &ConfigResource, key: &str, value: Option<&str>) {
        let edits = self.edits.entry(resource.clone()).or_default();
        edits.insert(key.to_owned(), value.map(str::to_owned));
        if resource.kind == ConfigResourceType::BROKER.0 {
            self.inherited = Mutex::default();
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
    ) -> Known<Option<String>> {
        if let Some(value) = self.topic_override(topic, key)? {
            return Ok(Some(value));
        }
        let Some(config) = configs::exact_definition(Scope::Topic, key) else { return Ok(None) };
        Ok(self.inherited(config, node)?.value.clone())
    }

    /// The value of a topic config on a node, for the topics that do not set it.
    pub(super) fn inherited(&self, config: &'static ConfigKey, node: i32) -> Known<Arc<Resolved>> {
        let mut cache = self.inherited.lock().unwrap_or_else(PoisonError::into_inner);
        let entry = cache.entry((config.name, node));
        entry.or_insert_with(|| self.resolve_inherited(config, node).map(Arc::new)).clone()
    }

    fn resolve_inherited(&self, config: &ConfigKey, node: i32) -> Known<Resolved> {
        let mut settings = self.image.inherited_topic_settings(self.files, node, config)?;
        // Only the first synonym can be set dynamically.
        if let Some(key) = config.broker_synonyms.first() {
            self.apply_edits(&mut settings, node, key)?;
        }

        let first = settings.into_iter().next();
        let file = self.file_of(node).map_or(&[][..], std::slice::from_ref);
        let is_known = |key| self.image.knows_static_config(file, node, key);
        let is_assumed = first.as_ref().is_none_or(|it| it.source >= ConfigSource::File)
            && !config.broker_synonyms.iter().copied().all(is_known);
        Ok(Resolved { is_assumed, ..Resolved::new(first) })
    }

    /// The value of a broker config on a node.
    pub(super) fn of_node(&self, node: i32, key: &str) -> Known<Resolved> {
        let mut settings = self.image.broker_settings(self.files, node, key)?;
        self.apply_edits(&mut settings, node, key)?;
        let first = settings.into_iter().find(|setting| setting.value.is_some());

        // Kafka: AbstractConfig.valuesWithPrefixOverride. The connection limits of a listener apply
        // in addition to the broker's.
        if first.as_ref().is_none_or(|setting| setting.source == ConfigSource::Default)
            && let Some(bare) = configs::definition(ConfigResourceType::BROKER, key)
            && bare.name != key
            && !bare.name.starts_with("max.connection")
        {
            return self.of_node(node, bare.name);
        }
        Ok(Resolved::new(first))
    }

    /// Whether [`Self::of_node`] is known, and not just assumed to be Kafka's default.
    pub(super) fn knows(&self, node: i32, key: &str) -> Known<bool> {
        Ok(self.of_node(node, key)?.source != ConfigSource::Default
            || self.image.knows_static_config(self.files, node, key))
    }

    /// The `server.properties` that was given for a node.
    pub(super) fn file_of(&self, node: i32) -> Option<&'a ServerProperties> {
        self.files.iter().find(|file| file.node_id() == Some(node))
    }

    fn apply_edits(&self, settings: &mut Vec<Setting>, node: i32, key: &str) -> Known<()> {
        let places =
            [(ConfigSource::Broker, node.to_string()), (ConfigSource::ClusterDefault, "".into())];
        for (source, name) in places {
            let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: name.into() };
            let Some(value) = self.edited(&resource, key) else { continue };

            settings.retain(|setting| setting.source != source);
            let setting = Setting::new(source, key, value.clone(), None);
            let releases = self.image.releases(node)?;
            if value.is_some() && setting.why_ignored(releases).is_none() {
                settings.insert(settings.partition_point(|other| other.source < source), setting);
            }
        }
        Ok(())
    }
}
