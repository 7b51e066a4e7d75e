//! What is known of configs. An unknown config never falls through to a default.

use super::{Known, KnownImage, KnownTopic, NotKnown};
use crate::base::ids::Offset;
use crate::image::rewind::Key;
use crate::image::{ConfigResource, FieldSet};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey, Scope};
use crate::kafka::features::ELR_VERSION;
use crate::log::ServerProperties;
use crate::model::Kind;
use crate::model::effective_configs::{
    ConfigLink, ConfigSource, DurationSource, EffectiveConfigs, fallback_of_listener_key,
    synonyms_of,
};
use crate::model::nodes::possible_releases;
use crate::source::RecordRef;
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
        self.unknown_if(|it| {
            self.image.lacks_topic_of(resource) && it.may_have_topic_named(&resource.name)
        })?;
        Ok(None)
    }

    /// How often the log has changed a masked secret after an offset, if it may be the same again.
    /// `record` has set it last.
    pub(crate) fn count_undoable_changes(self, after: Offset, record: RecordRef) -> Option<usize> {
        self.image.log().count_undoable_secret_changes(after, record)
    }

    /// False only if it is known to have none.
    pub(crate) fn has_acls(self) -> bool {
        !self.image.acls().is_empty() || self.require_all(Kind::Acl).is_err()
    }

    pub(crate) fn has_elr(self) -> Known<bool> {
        self.require_object(|| Key::Feature(ELR_VERSION.into()))?;
        Ok(self.image.features().level(ELR_VERSION) > 0)
    }

    /// The link of [`EffectiveConfigs::chain`] that gives a node its value. `None` for null.
    pub(crate) fn effective_link(
        self,
        effective: EffectiveConfigs<'_>,
        node: i32,
        key: &str,
    ) -> Known<Option<ConfigLink>> {
        let chain = effective.chain(node, key);
        let link = chain.usable().next();

        let config = configs::definition(ConfigResourceType::BROKER, key);
        let mut unknown =
            self.first_unknown_source(node, &[synonyms_of(key), &[key]].concat(), config);
        if let Some(bare_key) = fallback_of_listener_key(key)
            && link.is_none_or(|link| link.setting.key == bare_key)
        {
            // At any source, the listener's key would come before the bare one.
            if unknown.is_some() {
                return Err(NotKnown);
            }
            unknown = self.first_unknown_source(node, &[bare_key], config);
        }
        unless_overridden(link, unknown)
    }

    /// The resolver for [`Self::inherited_link`].
    pub(crate) fn effective_configs(self, files: &'a [ServerProperties]) -> EffectiveConfigs<'a> {
        EffectiveConfigs::from_files(self.image, files)
    }

    /// Like [`Self::effective_link`], for [`EffectiveConfigs::inherited_chain`].
    pub(crate) fn inherited_link(
        self,
        effective: EffectiveConfigs<'_>,
        node: i32,
        config: &ConfigKey,
    ) -> Known<Option<ConfigLink>> {
        let unknown = self.first_unknown_source(node, &config.broker_synonyms, Some(config));
        unless_overridden(effective.inherited_chain(node, config.name).usable().next(), unknown)
    }

    /// Where a broker gets the default of a topic config from, going by the configs that are known.
    /// Another one could only have made it drop a static duration even earlier.
    pub(crate) fn duration_source(
        self,
        effective: EffectiveConfigs<'_>,
        broker: i32,
        key: &str,
    ) -> DurationSource {
        let config = configs::exact_definition(Scope::Topic, key);
        let synonyms = config.map_or(&[][..], |config| &config.broker_synonyms);
        match self.first_unknown_source(broker, synonyms, None) {
            // The worse of the two cases, if this is the earlier state.
            Some(ConfigSource::Broker | ConfigSource::ClusterDefault) => DurationSource::Dynamic,
            _ => effective.duration_source(broker, key),
        }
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

fn unless_overridden(
    link: Option<&ConfigLink>,
    unknown: Option<ConfigSource>,
) -> Known<Option<ConfigLink>> {
    if unknown.is_some_and(|source| link.is_none_or(|link| source <= link.setting.source)) {
        return Err(NotKnown);
    }
    Ok(link.cloned())
}
