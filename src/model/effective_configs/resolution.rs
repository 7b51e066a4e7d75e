//! The one resolver of configs: [`EffectiveConfigs::chain`] follows a key through all its synonyms
//! and sources. Everything else in this module reads such chains.

use super::broker_configs::definition;
use super::chain::{ConfigChain, ConfigLink, ValueCertainty};
use crate::base::text::named;
use crate::image::{ConfigResource, Image, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope, Type};
use crate::kafka::releases::ReleaseRange;
use crate::kafka::secrets::{has_stray_entry, is_hidden_value, is_masked_value};
use crate::log::{AssumedConfigs, ServerProperties};
use crate::model::nodes::{NodeHistory, possible_releases};
use crate::source::RecordRef;
use serde::Serialize;
use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::sync::OnceLock;

named! {
    /// Where a config is set, highest precedence first.
    // Kafka: ConfigEntry.ConfigSource.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum ConfigSource {
        /// A dynamic config of the topic.
        Topic = "topic" => "the topic",
        /// A dynamic config of the broker.
        Broker = "broker" => "the leading broker's dynamic config",
        /// The dynamic default of all brokers.
        ClusterDefault = "cluster-default" => "the cluster default",
        /// A static config that the broker reported from its configuration file.
        BrokerStatic = "broker-static" => "the leading broker's static config",
        /// A configuration file supplied along with the log.
        File = "file" => "the given configuration file",
        /// Not set anywhere, so Kafka's default applies.
        Default = "default" => "Kafka's default",
    }
}

impl ConfigSource {
    /// Its name in a table, for a value that is not certain.
    pub(crate) fn assumed_name(self) -> &'static str {
        if self == Self::Default { "assumed-default" } else { "assumed-static" }
    }

    /// All results of `name` and [`Self::assumed_name`].
    pub(crate) fn names_with_assumed() -> Vec<&'static str> {
        let assumed = [Self::Default, Self::File].map(Self::assumed_name);
        Self::ALL.map(Self::name).into_iter().chain(assumed).collect()
    }
}

/// A config value from one source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Where it is set.
    pub source: ConfigSource,
    /// The key used at that source. For a topic config, this may be the broker-level synonym.
    pub key: String,
    /// The value, in the unit of the requested key; `None` for null.
    pub value: Option<String>,
    /// The record that set the value, if any.
    pub record: Option<RecordRef>,
    /// Whether its file shows that a secret may be joined to the value.
    pub(crate) has_stray_entry: bool,
}

impl Setting {
    /// Whether its value was left out of a masked bundle.
    pub(crate) fn is_masked(&self) -> bool {
        self.value.as_deref().is_some_and(is_masked_value)
    }

    /// Whether its text only stands for the value, which is masked or comes from a config provider.
    pub(crate) fn is_hidden(&self) -> bool {
        self.value.as_deref().is_some_and(is_hidden_value)
    }

    pub(crate) fn new(
        source: ConfigSource,
        key: &str,
        value: Option<String>,
        record: Option<RecordRef>,
    ) -> Self {
        Self { source, key: key.to_owned(), value, record, has_stray_entry: false }
    }

    /// A static config from a broker's registration.
    pub(crate) fn from_registration(
        key: &str,
        value: Option<Cow<'_, str>>,
        record: Option<RecordRef>,
    ) -> Self {
        Self::new(ConfigSource::BrokerStatic, key, value.map(Cow::into_owned), record)
    }

    /// Whether it is a reported password, which is null whether it is set or not, and so says
    /// nothing.
    pub(crate) fn is_withheld(&self) -> bool {
        self.source == ConfigSource::BrokerStatic
            && self.value.is_none()
            && configs::definition(ConfigResourceType::BROKER, &self.key)
                .is_some_and(|known| known.kind == Type::Password)
    }

    /// Kafka's default for a key in the newest of these releases; `None` if none of them has the
    /// key.
    pub(crate) fn kafka_default(
        resource: ConfigResourceType,
        key: &str,
        releases: ReleaseRange,
    ) -> Option<Self> {
        // Kafka: StandardAuthorizer.getDefaultResult.
        if resource == ConfigResourceType::BROKER && key == configs::ALLOW_EVERYONE_KEY {
            return Some(Self::new(ConfigSource::Default, key, Some("false".to_owned()), None));
        }

        let known = configs::definition(resource, key).filter(|it| it.exists_in_any(releases))?;
        let value = known.default_in(releases.newest).map(str::to_owned);
        Some(Self::new(ConfigSource::Default, key, value, None))
    }

    /// Why a broker ignores this dynamic broker config, and falls back to the next source. `None`
    /// if it applies it, and for any other source.
    pub(crate) fn why_ignored(&self, releases: ReleaseRange) -> Option<String> {
        let is_cluster_default = self.source == ConfigSource::ClusterDefault;
        if !is_cluster_default && self.source != ConfigSource::Broker {
            return None;
        }
        configs::why_broker_ignores(&self.key, self.value.as_ref()?, is_cluster_default, releases)
    }
}

/// Resolves an image's configs as its nodes do. In each returned list, the first setting is the
/// effective one.
#[derive(Clone, Copy, Debug)]
pub struct EffectiveConfigs<'a> {
    pub(crate) image: &'a Image,
    files: NodeFiles<'a>,
    edits: Option<&'a DynamicEdits>,
    pub(super) history: Option<&'a OnceLock<NodeHistory>>,
    doubts_corrected_files: bool,
    pub(super) assumed: Option<&'a AssumedConfigs>,
    is_compared_with_acls: bool,
    /// Whether what a node has described takes the place of its file.
    prefers_described: bool,
}

/// Dynamic configs that replace those of an image, by resource and key. `None` deletes one.
pub(crate) type DynamicEdits = BTreeMap<ConfigResource, BTreeMap<String, Option<String>>>;

/// The files that supply the static configs which a broker does not report.
#[derive(Clone, Copy, Debug)]
enum NodeFiles<'a> {
    /// That of whichever node is asked about.
    OneNode(Option<&'a ServerProperties>),
    /// Some were passed, but none is that of the node which is asked about.
    OnlyOthers,
    /// Each is that of the node which it names. One that names none stands for all other brokers.
    WholeCluster(&'a [ServerProperties]),
}

/// What is known about the static configs of one node.
pub(super) struct NodeStatics<'a> {
    pub id: i32,
    pub releases: ReleaseRange,
    /// Looks up a key in the node's registration.
    pub reported: &'a dyn Fn(&str) -> Option<Setting>,
    pub file: Option<&'a ServerProperties>,
    /// Another broker's file, which stands in for a missing one.
    pub guessed_file: Option<&'a ServerProperties>,
}

/// What is known of a node's static values for a key and its synonyms, set or not.
struct StaticKnowledge {
    are_all_known: bool,
    /// The key of `--assume` that has filled in any of them.
    assumed_key: Option<&'static str>,
}

/// Kafka's default, for a node that is known not to set the key.
fn default_link(
    resource: ConfigResourceType,
    key: &str,
    name: &str,
    releases: ReleaseRange,
) -> Option<ConfigLink> {
    let setting = Setting::kafka_default(resource, key, releases)?;
    let certainty = match configs::definition(resource, key) {
        // A node that may be too new for a key may have no default for it either.
        Some(known) if known.is_removed_as_of(releases.newest) => ValueCertainty::Guessed,
        Some(known) if !known.is_default_known(releases) => ValueCertainty::Assumed,
        _ => ValueCertainty::Known,
    };
    Some(ConfigLink::new(setting, name, certainty))
}

impl<'a> EffectiveConfigs<'a> {
    /// For questions about one node, whose `server.properties` is `file`.
    pub fn new(image: &'a Image, file: Option<&'a ServerProperties>) -> Self {
        Self::with_files(image, NodeFiles::OneNode(file))
    }

    /// For questions about any node. `files` are those of any nodes, in any order.
    pub fn from_files(image: &'a Image, files: &'a [ServerProperties]) -> Self {
        Self::with_files(image, NodeFiles::WholeCluster(files))
    }

    fn with_files(image: &'a Image, files: NodeFiles<'a>) -> Self {
        Self {
            image,
            files,
            edits: None,
            history: None,
            doubts_corrected_files: false,
            assumed: None,
            is_compared_with_acls: false,
            prefers_described: false,
        }
    }

    /// Fills in what `--assume` says, for the answer to a question. Never use this to prove a start,
    /// or to decide on the guard of a step.
    #[must_use]
    pub(crate) fn with_assumptions(self) -> Self {
        let assumed = self.image.log().assumed_configs();
        Self { assumed: (!assumed.is_empty()).then_some(assumed), ..self }
    }

    /// One resolver for a node's file and one for what it has described, without assumptions.
    pub(super) fn split_sources(self) -> [Self; 2] {
        [false, true].map(|prefers_described| Self { assumed: None, prefers_described, ..self })
    }

    /// For a state that is compared with another. If either has ACLs, both are taken to have
    /// StandardAuthorizer.
    #[must_use]
    pub(crate) fn compared_with_acls(self, is_compared_with_acls: bool) -> Self {
        Self { is_compared_with_acls, ..self }
    }

    pub(super) fn has_acls(&self) -> bool {
        self.is_compared_with_acls || !self.image.acls().is_empty()
    }

    pub(super) fn has_files(&self) -> bool {
        match self.files {
            NodeFiles::OneNode(file) => file.is_some(),
            NodeFiles::OnlyOthers => true,
            NodeFiles::WholeCluster(files) => !files.is_empty(),
        }
    }

    /// The files of all nodes.
    pub(crate) fn files(&self) -> &'a [ServerProperties] {
        match self.files {
            NodeFiles::OneNode(Some(file)) => std::slice::from_ref(file),
            NodeFiles::OneNode(None) | NodeFiles::OnlyOthers => &[],
            NodeFiles::WholeCluster(files) => files,
        }
    }

    /// For questions about one node, whose file the caller has picked from [`Self::files`].
    #[must_use]
    pub(crate) fn with_file(self, file: Option<&'a ServerProperties>) -> Self {
        if file.is_none() && self.has_files() {
            return Self { files: NodeFiles::OnlyOthers, ..self };
        }
        Self { files: NodeFiles::OneNode(file), ..self }
    }

    /// For questions about a node for which no file without a `node.id` may stand.
    #[must_use]
    pub(crate) fn with_own_file(self, node: i32) -> Self {
        self.with_file(self.files().iter().find(|file| file.node_id() == Some(node)))
    }

    /// Resolves the configs as they would be after these edits.
    #[must_use]
    pub(crate) fn with_edits(self, edits: &'a DynamicEdits) -> Self {
        Self { edits: Some(edits), ..self }
    }

    pub(super) fn without_edits(self) -> Self {
        Self { edits: None, ..self }
    }

    /// Also counts what a deleted default has made brokers drop (KAFKA-17584), which only the log
    /// shows. It is read into `history` when the first broker that may have this bug is resolved.
    #[must_use]
    pub(crate) fn with_history(self, history: &'a OnceLock<NodeHistory>) -> Self {
        Self { history: Some(history), ..self }
    }

    /// For a question about what the brokers use right now, rather than about a change or a start.
    /// A retention is then not known if it may have been added since a broker dropped its hours,
    /// or if the broker may have dropped it before the log begins.
    #[must_use]
    pub(crate) fn doubting_corrected_files(self) -> Self {
        Self { doubts_corrected_files: true, ..self }
    }

    pub(super) fn file(&self, node: i32) -> Option<&'a ServerProperties> {
        let file = self.find_file(node)?;
        if self.prefers_described { file.described() } else { Some(file) }
    }

    fn find_file(&self, node: i32) -> Option<&'a ServerProperties> {
        match self.files {
            NodeFiles::OneNode(file) => file,
            NodeFiles::OnlyOthers => None,
            NodeFiles::WholeCluster(files) => {
                let is_shared =
                    |file: &&ServerProperties| file.node_id().is_none() && file.may_be_of_broker();
                let of_node = files.iter().find(|file| file.node_id() == Some(node));
                of_node.or_else(|| files.iter().find(is_shared))
            }
        }
    }

    /// A broker's file with the most common value of these synonyms. A dedicated controller's
    /// file is no evidence of what brokers have.
    fn typical_broker_file(&self, keys: &[&str]) -> Option<&'a ServerProperties> {
        let name = keys.first()?;
        let NodeFiles::WholeCluster(files) = self.files else { return None };
        let mut files_by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for file in files.iter().filter(|file| file.may_be_of_broker()) {
            let value =
                keys.iter().find_map(|key| Some(scale(file.get(key)?, unit_factor(key, name))));
            files_by_value.entry(value).or_default().push(file);
        }

        // A tie goes to the first value, so that the order of the files does not matter.
        let most = files_by_value.into_values().min_by_key(|files| Reverse(files.len()))?;
        most.first().copied()
    }

    /// Whether a node's static value of a key is known, because it reported that key or its file
    /// was supplied, or by an assumption. An excerpt of a file says nothing about the keys that it
    /// lacks.
    pub(crate) fn knows_static_config(&self, node: i32, key: &str) -> bool {
        if self.file(node).is_some_and(|file| file.get(key).is_some() || file.is_complete())
            || reported_setting(self.image, node, key).is_some()
        {
            return true;
        }
        let filling = self.find_filling(&[key]);
        filling.inspect(|filling| self.note_use_of_key(node, filling.key, None)).is_some()
    }

    /// The places that give a node its value of a broker config. `key` may be any synonym.
    pub(crate) fn chain(&self, node: i32, key: &str) -> ConfigChain {
        self.with_statics(node, key, |statics| self.resolve(statics, key))
    }

    /// The same for a topic config, in a topic that does not set it.
    // Kafka: KafkaConfigSchema.resolveEffectiveTopicConfig.
    pub(crate) fn inherited_chain(&self, broker: i32, key: &str) -> ConfigChain {
        let name = broker_synonyms(key).first();
        let mut chain = name.map(|name| self.chain(broker, name)).unwrap_or_default();
        if chain.usable().next().is_none() {
            let releases = possible_releases(self.image, broker);
            chain.links.extend(default_link(ConfigResourceType::TOPIC, key, key, releases));
        }
        chain
    }

    /// Whether only a `server.properties` shows what some broker would use without this dynamic
    /// config. A default counts too, since it rests on what the file does not set.
    pub(crate) fn falls_back_to_file(&self, resource: &ConfigResource, key: &str) -> bool {
        let mut brokers = Vec::from_iter(self.image.cluster().brokers().keys().copied());
        let source = match (ConfigResourceType(resource.kind), resource.name.parse()) {
            (ConfigResourceType::TOPIC, _) => ConfigSource::Topic,
            (ConfigResourceType::BROKER, Ok(id)) => {
                brokers = vec![id];
                ConfigSource::Broker
            }
            (ConfigResourceType::BROKER, Err(_)) => ConfigSource::ClusterDefault,
            _ => return false,
        };

        brokers.retain(|id| self.file(*id).is_some());
        brokers.into_iter().any(|id| {
            let chain = match source {
                ConfigSource::Topic => self.inherited_chain(id, key),
                _ => self.chain(id, key).without(source, key),
            };
            chain.winner().is_some_and(|link| {
                link.setting.source >= ConfigSource::File
                    && reported_setting(self.image, id, &link.setting.key).is_none()
            })
        })
    }

    /// Whether [`Self::falls_back_to_file`] holds for any of these dynamic configs.
    pub(crate) fn any_falls_back_to_file<'c>(
        &self,
        configs: impl IntoIterator<Item = (&'c ConfigResource, &'c str)>,
    ) -> bool {
        // There can be a million topics, and all have the same fallbacks.
        let mut topic_keys = HashSet::new();
        for (resource, key) in configs {
            if resource.kind == ConfigResourceType::TOPIC.0 && !topic_keys.insert(key) {
                continue;
            }
            if self.falls_back_to_file(resource, key) {
                return true;
            }
        }
        false
    }

    /// Returns the settings of exactly this broker config as they were written, without its
    /// synonyms, as in DescribeConfigs. Omits settings that the broker ignores.
    pub fn broker_settings(&self, broker: i32, key: &str) -> Vec<Setting> {
        let mut links = self.with_statics(broker, key, |node| self.configured(node, key)).links;
        links.retain(|link| link.setting.key == key && link.why_ignored.is_none());
        links.iter().map(ConfigLink::as_written).collect()
    }

    /// Returns all settings of a topic config, as seen by this broker.
    pub fn topic_settings(&self, topic: &str, broker: i32, key: &str) -> Vec<Setting> {
        let per_topic = self.dynamic_setting(ConfigSource::Topic, topic, key);
        per_topic.into_iter().chain(self.inherited_topic_settings(broker, key)).collect()
    }

    /// Like [`Self::topic_settings`], for a topic without an override.
    pub fn inherited_topic_settings(&self, broker: i32, key: &str) -> Vec<Setting> {
        let chain = self.inherited_chain(broker, key).without_guessed_files();
        chain.usable().map(|link| link.setting.clone()).collect()
    }

    pub(super) fn with_statics<T>(
        &self,
        id: i32,
        key: &str,
        read: impl FnOnce(&NodeStatics<'_>) -> T,
    ) -> T {
        let file = self.file(id);
        let guessed_file =
            if file.is_none() { self.typical_broker_file(synonyms_of(key)) } else { None };
        read(&NodeStatics {
            id,
            releases: possible_releases(self.image, id),
            reported: &|key| reported_setting(self.image, id, key),
            file,
            guessed_file,
        })
    }

    /// [`Self::chain`], for a caller that has looked up the node already.
    pub(super) fn resolve(&self, node: &NodeStatics<'_>, key: &str) -> ConfigChain {
        let mut chain = self.configured(node, key);
        if let Some(forgettable) = chain.forgettable_setting(node.releases.newest) {
            if self.has_seen_new_topic_default(node.id) {
                chain.forget(&forgettable);
            } else if self.doubts_corrected_files && self.has_started_before_log(node.id) {
                chain.doubt_file(ValueCertainty::UnlessDroppedEarlier);
            }
        } else if self.doubts_corrected_files
            && let Some(winner) = chain.winner()
            && winner.assumed_key.is_none()
            && self.find_change_awaiting_restart(node.id, &winner.setting).is_some()
        {
            chain.doubt_file(ValueCertainty::UnlessAddedLater);
        }
        if let Some(winner) = chain.winner() {
            self.note_use(node.id, winner);
        }
        chain
    }

    /// The chain of a node that does not have KAFKA-17584.
    // Kafka: DynamicBrokerConfig.updateCurrentConfig, AbstractKafkaConfig.logRetentionTimeMillis.
    pub(super) fn configured(&self, node: &NodeStatics<'_>, key: &str) -> ConfigChain {
        let name = setting_name(key);
        let keys = match synonyms_of(key) {
            [] => std::slice::from_ref(&key),
            synonyms => synonyms,
        };

        let mut links = Vec::new();
        let id = node.id.to_string();
        for (source, resource) in [(ConfigSource::Broker, &*id), (ConfigSource::ClusterDefault, "")]
        {
            for setting in keys.iter().filter_map(|key| self.dynamic_setting(source, resource, key))
            {
                let why_ignored = setting.why_ignored(node.releases);
                let mut link = ConfigLink::new(setting, name, ValueCertainty::Known);
                link.why_ignored = why_ignored;
                links.push(link);
            }
        }
        let statics = self.add_static_links(node, name, keys, &mut links);

        let fallbacks = match fallback_of_listener_key(key) {
            Some(bare_key) => self.configured(node, bare_key).links,
            None => Vec::from_iter(keys.iter().filter_map(|key| {
                default_link(ConfigResourceType::BROKER, key, name, node.releases)
            })),
        };
        for mut link in fallbacks {
            if !statics.are_all_known {
                link.certainty = ValueCertainty::Guessed;
            } else if link.setting.source == ConfigSource::Default {
                self.confirm_default(&mut link);
            }
            link.assumed_key = link.assumed_key.or(statics.assumed_key);
            links.push(link);
        }
        ConfigChain { links }
    }

    /// Adds the static links of `keys`, which are synonyms.
    fn add_static_links(
        &self,
        node: &NodeStatics<'_>,
        name: &str,
        keys: &[&str],
        links: &mut Vec<ConfigLink>,
    ) -> StaticKnowledge {
        // An excerpt of a file says nothing about the keys that it lacks.
        let is_complete = node.file.is_some_and(ServerProperties::is_complete);
        let shown = |key: &str| static_setting(key, (node.reported)(key), node.file);
        let mut filling = None;
        if self.assumed.is_some() && !is_complete {
            let unshown = Vec::from_iter(keys.iter().copied().filter(|key| shown(key).is_none()));
            filling = self.find_filling(&unshown);
        }

        let mut knowledge = StaticKnowledge { are_all_known: true, assumed_key: None };
        for key in keys {
            let mut setting = shown(key);
            let mut certainty = ValueCertainty::Known;
            if setting.is_some() || is_complete {
                if !knowledge.are_all_known {
                    certainty = ValueCertainty::Assumed;
                }
            } else if let Some(filling) = &filling {
                knowledge.assumed_key = Some(filling.key);
                setting = filling.setting(key);
            } else {
                knowledge.are_all_known = false;
                setting = static_setting(key, None, node.guessed_file);
                certainty = ValueCertainty::Guessed;
            }
            let Some(setting) = setting else { continue };

            let mut link = ConfigLink::new(setting, name, certainty);
            link.assumed_key = knowledge.assumed_key;
            if link.setting.source == ConfigSource::File
                && definition(key).is_some_and(|known| !known.exists_in_any(node.releases))
            {
                link.why_ignored =
                    Some(format!("Kafka {} has no such config", node.releases.newest));
            }
            links.push(link);
        }
        knowledge
    }

    pub(crate) fn dynamic_setting(
        &self,
        source: ConfigSource,
        name: &str,
        key: &str,
    ) -> Option<Setting> {
        let kind = if source == ConfigSource::Topic {
            ConfigResourceType::TOPIC
        } else {
            ConfigResourceType::BROKER
        };
        let resource = ConfigResource { kind: kind.0, name: name.into() };
        if let Some(edited) = self.edits.and_then(|all| all.get(&resource)?.get(key)) {
            return Some(Setting::new(source, key, Some(edited.clone()?), None));
        }
        let record = *self.image.configs().get(&resource)?.get(key)?;
        let value = self.image.config_value(record)?;
        Some(Setting::new(source, key, Some(value.into_owned()), Some(record)))
    }
}

/// A static config in a broker's registration.
pub(crate) fn reported_setting(image: &Image, broker: i32, key: &str) -> Option<Setting> {
    let broker = image.cluster().brokers().get(&broker)?;
    let value = image.records().static_configs(broker)?.get(key)?;
    Some(Setting::from_registration(key, value, Some(broker.registration)))
}

/// A broker's static config. What it reported comes first, because its file may have been edited
/// since it started.
pub(super) fn static_setting(
    key: &str,
    reported: Option<Setting>,
    file: Option<&ServerProperties>,
) -> Option<Setting> {
    if let Some(setting) = reported
        && !setting.is_withheld()
    {
        return Some(setting);
    }

    // Kafka: KafkaConfig.populateSynonyms copies either ID to the other.
    let other_name = match key {
        "broker.id" => "node.id",
        "node.id" => "broker.id",
        _ => key,
    };
    let file = file?;
    let value = file.get(key).or_else(|| file.get(other_name))?;
    let setting = Setting::new(ConfigSource::File, key, Some(value.to_owned()), None);
    Some(Setting { has_stray_entry: has_stray_entry(file, key), ..setting })
}

/// The broker configs that give a topic config its default, highest precedence first.
pub(super) fn broker_synonyms(topic_key: &str) -> &'static [&'static str] {
    configs::exact_definition(Scope::Topic, topic_key).map_or(&[], |known| &known.broker_synonyms)
}

/// The broker configs that set the same thing as this one, with itself, highest precedence first.
/// Empty unless topics inherit it.
pub(crate) fn synonyms_of(key: &str) -> &'static [&'static str] {
    configs::inheriting_topic_configs(key).next().map_or(&[], |config| &config.broker_synonyms)
}

/// The one name for a broker config and its synonyms: `log.retention.ms` for `log.retention.hours`.
pub(crate) fn setting_name(key: &str) -> &str {
    synonyms_of(key).first().copied().unwrap_or(key)
}

/// The bare key that applies if `listener.name.LISTENER.KEY` is not set.
// Kafka: AbstractConfig.valuesWithPrefixOverride. ConnectionQuotas applies the limits of a listener
// in addition to the broker's.
pub(crate) fn fallback_of_listener_key(key: &str) -> Option<&'static str> {
    let bare_key = definition(key)?.name;
    (bare_key != key && !bare_key.starts_with("max.connection")).then_some(bare_key)
}

/// The value that a topic itself sets for a key.
pub(crate) fn topic_config_override<'a>(
    image: &'a Image,
    topic: &Topic,
    key: &str,
) -> Option<Cow<'a, str>> {
    image.config_value(*image.configs().for_topic(topic.name())?.get(key)?)
}

/// The factor that converts the unit of a key to that of a synonym that takes precedence.
// Kafka: ServerTopicConfigSynonyms and ConfigSynonym.
pub(crate) fn unit_factor(from_key: &str, to_key: &str) -> i64 {
    let unit_ms = |key: &str| match key.rsplit('.').next() {
        Some("hours") => 3_600_000,
        Some("minutes") => 60_000,
        _ => 1,
    };
    unit_ms(from_key) / unit_ms(to_key)
}

/// Multiplies a numeric value. Non-numeric values and negative ones (no limit) are not scaled.
// Kafka: AbstractKafkaConfig.logRetentionTimeMillis.
pub(crate) fn scale(value: &str, factor: i64) -> String {
    if factor == 1 {
        return value.to_owned();
    }

    let number = value.trim_ascii().parse::<i64>().ok();
    let scaled = number.and_then(|n| if n < 0 { Some(n) } else { n.checked_mul(factor) });
    scaled.map_or_else(|| value.to_owned(), |n| n.to_string())
}
