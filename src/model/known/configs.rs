//! What is known of configs. An unknown config never falls through to a default.

use super::{Known, KnownImage, KnownTopic, Unknown};
use crate::image::rewind::Key;
use crate::image::{ConfigResource, FieldSet};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey};
use crate::log::ServerProperties;
use crate::model::Kind;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs, Setting};
use crate::model::nodes::possible_releases;
use std::borrow::Cow;
use std::collections::BTreeSet;

impl<'a> KnownImage<'a> {
    /// The dynamic config that a resource itself sets.
    pub(crate) fn config(
        self,
        resource: &ConfigResource,
        key: &str,
    ) -> Known<Option<Cow<'a, str>>> {
        if let Some(record) = self.image.configs().get(resource).and_then(|all| all.get(key)) {
            return Ok(self.image.config_value(*record));
        }
        self.require_object(|| Key::Config(resource.clone(), key.into()))?;
        // The configs of a deleted topic are gone with it.
        self.unknown_if(|it| it.has_nameless_topic() && self.image.lacks_topic_of(resource))?;
        Ok(None)
    }

    /// Like [`EffectiveConfigs::broker_settings`], up to the first source that is unknown.
    pub(crate) fn broker_settings(
        self,
        files: &[ServerProperties],
        node: i32,
        key: &str,
    ) -> Known<Vec<Setting>> {
        let settings = EffectiveConfigs::from_files(self.image, files).broker_settings(node, key);
        let config = configs::definition(ConfigResourceType::BROKER, key);
        settings_before(self.first_unknown_source(node, &[key], config), settings)
    }

    /// Like [`EffectiveConfigs::inherited_topic_settings`], up to the first source that is unknown.
    pub(crate) fn inherited_topic_settings(
        self,
        files: &[ServerProperties],
        node: i32,
        config: &ConfigKey,
    ) -> Known<Vec<Setting>> {
        let effective = EffectiveConfigs::from_files(self.image, files);
        let unknown = self.first_unknown_source(node, &config.broker_synonyms, Some(config));
        settings_before(unknown, effective.inherited_topic_settings(node, config.name))
    }

    /// Whether a known registration, or one of the files, shows a node's static value of a key.
    pub(crate) fn knows_static_config(
        self,
        files: &[ServerProperties],
        node: i32,
        key: &str,
    ) -> bool {
        EffectiveConfigs::from_files(self.image, files).knows_static_config(node, key)
    }

    /// Fails if a registration is unknown that may have had static configs.
    pub(crate) fn require_static_configs(self) -> Known<()> {
        self.unknown_if(|it| it.may_hide(Kind::StaticConfig) && it.are_static_configs_reported())
    }

    /// The topic configs for which a dynamic default is unknown on any of these brokers.
    pub(crate) fn unknown_topic_defaults(self, brokers: &BTreeSet<i32>) -> Vec<&'static str> {
        let mut keys = Vec::new();
        for config in configs::all().iter().filter(|it| !it.broker_synonyms.is_empty()) {
            let is_unknown = brokers.iter().any(|id| {
                let source = self.first_unknown_source(*id, &config.broker_synonyms, None);
                matches!(source, Some(ConfigSource::Broker | ConfigSource::ClusterDefault))
            });
            if is_unknown {
                keys.push(config.name);
            }
        }
        keys
    }

    /// The source of highest precedence at which any of these synonyms is unknown on a node.
    /// `config` has their default.
    pub(super) fn first_unknown_source(
        self,
        node: i32,
        keys: &[&str],
        config: Option<&ConfigKey>,
    ) -> Option<ConfigSource> {
        let unknowns = self.image.unknowns()?;

        let places =
            [(ConfigSource::Broker, node.to_string()), (ConfigSource::ClusterDefault, "".into())];
        for (source, name) in places {
            let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: name.into() };
            if keys.iter().any(|key| self.config(&resource, key).is_err()) {
                return Some(source);
            }
        }

        // A registration shows the broker's release, and may have its static configs.
        if self.broker(node, FieldSet::REGISTRATION).is_ok() {
            None
        } else if unknowns.are_static_configs_reported() {
            Some(ConfigSource::BrokerStatic)
        } else if config?.default_changes_within(possible_releases(self.image, node)) {
            Some(ConfigSource::Default)
        } else {
            None
        }
    }
}

impl KnownTopic<'_> {
    /// The owner of its configs.
    pub(crate) fn config_resource(self) -> ConfigResource {
        ConfigResource { kind: ConfigResourceType::TOPIC.0, name: self.name().clone() }
    }
}

fn settings_before(
    unknown: Option<ConfigSource>,
    mut settings: Vec<Setting>,
) -> Known<Vec<Setting>> {
    let Some(unknown) = unknown else { return Ok(settings) };
    settings.retain(|setting| setting.source < unknown);
    if settings.is_empty() { Err(Unknown) } else { Ok(settings) }
}
