//! The one way to ask for a config: [`EffectiveConfigs::get`] turns the winner of a chain into a
//! typed value, and says how well it is known.

mod assumptions;
mod config;
pub(crate) mod keys;
mod shared;
mod unseen;

pub(crate) use config::Config;
pub(crate) use shared::SharedUnseen;
pub(crate) use unseen::{UnseenConfigs, WhyUnseen};

use super::chain::ValueCertainty;
use super::resolution::{broker_synonyms, setting_name};
use super::{ConfigChain, ConfigLink, ConfigSource, DEFAULT_DURATION_MS};
use super::{EffectiveConfigs, NO_NODE, Setting};
use crate::image::Topic;
use crate::kafka::configs::{self, Scope, has_provider_variable};
use crate::kafka::releases::Release;
use crate::kafka::secrets::is_secret_static_config;
use crate::log::ServerProperties;
use crate::model::nodes::possible_releases;
use itertools::Itertools as _;
use keys::{AUTHORIZER, ConfigType, Key, STANDARD_AUTHORIZER};
use std::sync::Arc;

impl<'a> EffectiveConfigs<'a> {
    /// The value that a node runs with. If no source shows it, the likeliest is the one that
    /// `--assume defaults` gives. Use [`NO_NODE`] for a node whose ID is unknown.
    pub(crate) fn get<T: ConfigType>(&self, key: Key<T>, node: i32) -> Config<T> {
        self.get_from(key, node, |chain| chain)
    }

    /// The same once `adjust` has changed the chain, as [`ConfigChain::without_dynamic`] does.
    pub(crate) fn get_from<T: ConfigType>(
        &self,
        key: Key<T>,
        node: i32,
        adjust: impl Fn(ConfigChain) -> ConfigChain,
    ) -> Config<T> {
        let read = |configs: &Self| {
            let chain = adjust(match key.scope {
                Scope::Topic => configs.inherited_chain(node, key.name),
                _ => configs.chain(node, key.name),
            });
            configs.read_link(key, node, chain.without_guessed_files().winner())
        };
        if self.file(node).is_none_or(|file| file.described().is_none()) {
            return read(self);
        }
        let [in_file, described] = self.split_sources().map(|configs| read(&configs));
        self.reconcile(key, node, in_file, described).unwrap_or_else(|| read(self))
    }

    /// Whether a node's describe output puts the value of a broker config in doubt. Its chain is
    /// then only that of its file.
    pub(crate) fn is_file_disputed(&self, node: i32, key: &str) -> bool {
        if self.file(node).is_none_or(|file| file.described().is_none()) {
            return false;
        }
        let Some(config) = configs::exact_definition(Scope::Broker, setting_name(key)) else {
            return false;
        };
        let text = self.get(Key::<Option<String>>::of_node(config.name), node);
        let value = text.map(|text| text.as_deref().map(|it| config.canonical(it)));
        value.unseen().is_some_and(UnseenConfigs::is_pending_edit)
    }

    /// The value of a node that has both a file and a describe output. `None` if neither shows it.
    fn reconcile<T: ConfigType>(
        &self,
        key: Key<T>,
        node: i32,
        in_file: Config<T>,
        described: Config<T>,
    ) -> Option<Config<T>> {
        let name = broker_key(key);
        let is_set = |config: &Config<T>| {
            config.unseen().is_some_and(|it| !it.reasons().all(WhyUnseen::is_fillable))
        };
        let text_in_file = self.file(node).and_then(|file| file.get(name));
        match (in_file.known(), described.known()) {
            (Some(next), Some(running)) => {
                let unseen = UnseenConfigs::of_key(name, node, WhyUnseen::PendingEdit, None);
                Some(Config::one_of(running.clone(), [next.clone()], &Arc::new(unseen)))
            }
            // It is set with --override.
            (Some(_), None) if is_set(&described) && text_in_file.is_none() => Some(described),
            (Some(_), None) => Some(in_file),
            // What a provider has supplied may be a secret, unless it cannot be a text.
            (None, Some(_)) if text_in_file.is_some_and(has_provider_variable) => {
                let is_text = key.parse("any text").is_some();
                Some(if is_text { in_file } else { described })
            }
            (None, Some(_)) => Some(described),
            (None, None) => [in_file, described].into_iter().find(is_set),
        }
    }

    /// A default for the size of new topics, on each node that may be the one to apply it.
    pub(crate) fn get_for_new_topics(&self, key: Key<i32>) -> impl Iterator<Item = Config<i32>> {
        let image = self.image;
        let mut controllers = Vec::from_iter(image.quorum().voter_ids().iter().map(|id| id.0));
        if controllers.is_empty() {
            controllers.extend(image.cluster().controllers().keys());
        }
        if controllers.is_empty() {
            controllers.push(NO_NODE);
        }

        // Kafka: from 4.3 on, the forwarding broker fills in what it sets (KIP-1211).
        let of_brokers = image.cluster().brokers().keys().filter_map(move |&id| {
            if possible_releases(image, id).newest < Release::new(4, 3) {
                return None;
            }
            let value = self.get(key, id);
            let chain = self.chain(id, key.name);
            let is_set =
                chain.winner().is_some_and(|it| it.setting.source != ConfigSource::Default);
            (is_set || value.known().is_none()).then_some(value)
        });
        controllers.into_iter().map(move |id| self.get(key, id)).chain(of_brokers)
    }

    /// The value of a topic config on one broker.
    pub(crate) fn get_for_topic<T: ConfigType>(
        &self,
        key: Key<T>,
        topic: &str,
        broker: i32,
    ) -> Config<T> {
        self.read_override(key, topic).unwrap_or_else(|| self.get(key, broker))
    }

    /// What a topic itself sets.
    pub(crate) fn get_override<T: ConfigType>(
        &self,
        key: Key<T>,
        topic: &Topic,
    ) -> Option<Config<T>> {
        self.read_override(key, topic.name())
    }

    fn read_override<T: ConfigType>(&self, key: Key<T>, topic: &str) -> Option<Config<T>> {
        let setting = self.dynamic_setting(ConfigSource::Topic, topic, key.name)?;
        let link = ConfigLink::new(setting, key.name, ValueCertainty::Known);
        Some(self.read_link(key, NO_NODE, Some(&link)))
    }

    /// A node's complete file, for a question that reads all of its keys.
    pub(crate) fn open_file(
        &self,
        node: i32,
        unseen: &mut UnseenConfigs,
    ) -> Option<&'a ServerProperties> {
        let file = self.file(node).filter(|file| file.is_complete());
        if file.is_none() {
            unseen.merge(&UnseenConfigs::of_file(node, self.why_no_source(node)));
        }
        file
    }

    /// The same for a question about how the file is written, which no other source answers.
    pub(crate) fn open_file_text(
        &self,
        node: i32,
        unseen: &mut UnseenConfigs,
    ) -> Option<&'a ServerProperties> {
        let why = match self.file(node) {
            Some(file) if !file.is_file() => WhyUnseen::OnlyDescribed,
            Some(file) if file.is_complete() => return Some(file),
            _ => self.why_no_source(node),
        };
        unseen.merge(&UnseenConfigs::of_file_text(node, why));
        None
    }

    /// What a node has described, for a question about how that differs from its file.
    pub(crate) fn open_section(
        &self,
        node: i32,
        unseen: &mut UnseenConfigs,
    ) -> Option<&'a ServerProperties> {
        let section = self.file(node).and_then(ServerProperties::section);
        if section.is_none() {
            unseen.merge(&UnseenConfigs::of_key(unseen::SECTION, node, WhyUnseen::NoSource, None));
        }
        section
    }

    fn read_link<T: ConfigType>(
        &self,
        key: Key<T>,
        node: i32,
        link: Option<&ConfigLink>,
    ) -> Config<T> {
        let name = broker_key(key);
        let text = link.and_then(|link| link.setting.value.as_deref());
        let value = text.map_or_else(T::from_null, |text| key.parse(text));

        let why = match (self.find_doubt(name, node, link), value) {
            (None, Some(value)) => return value.into(),
            (None, None) => WhyUnseen::Invalid,
            (Some(why), _) => why,
        };

        // The text of a hidden value is not the value.
        let shows_value = why.is_fillable() || why == WhyUnseen::MayBeDropped;
        let is_default = link.is_none_or(|link| link.setting.source == ConfigSource::Default);
        let text = match text {
            _ if key.name == AUTHORIZER.name && self.has_acls() && (is_default || !shows_value) => {
                Some(STANDARD_AUTHORIZER)
            }
            text if shows_value => text,
            _ => configs::exact_definition(key.scope, key.name).and_then(|it| it.default_value()),
        };
        let likeliest = text.and_then(|text| key.parse(text)).unwrap_or_default();

        let suggestion = configs::has_common_default(name).then(|| text.unwrap_or_default());
        let is_droppable = why == WhyUnseen::MayBeDropped;
        let unseen = Arc::new(UnseenConfigs::of_key(name, node, why, suggestion));
        if is_droppable {
            return Config::one_of(likeliest, key.parse(&DEFAULT_DURATION_MS.to_string()), &unseen);
        }
        match T::all_values() {
            all if all.is_empty() => Config::unknown(likeliest, unseen),
            all => Config::one_of(likeliest, all, &unseen),
        }
    }

    /// Why a node may not run with the winner of its chain. `key` is the broker config.
    fn find_doubt(&self, key: &str, node: i32, link: Option<&ConfigLink>) -> Option<WhyUnseen> {
        let Some(link) = link else {
            return (!self.knows_static_config(node, key)).then(|| self.why_no_source(node));
        };
        self.note_use(node, link);

        if let Some(why) = self.why_hidden(node, &link.setting) {
            return Some(why);
        }
        if link.is_known() {
            None
        } else if link.may_be_dropped() {
            Some(WhyUnseen::MayBeDropped)
        } else if link.setting.source == ConfigSource::Default
            && (!link.is_guessed() || self.file(node).is_some_and(ServerProperties::is_complete))
        {
            Some(WhyUnseen::UnknownRelease)
        } else {
            Some(self.why_no_source(node))
        }
    }

    fn why_hidden(&self, node: i32, setting: &Setting) -> Option<WhyUnseen> {
        let text = setting.value.as_deref()?;
        if has_provider_variable(text) {
            return Some(WhyUnseen::FromProvider);
        }

        let is_static = matches!(setting.source, ConfigSource::BrokerStatic | ConfigSource::File);
        let is_hidden = setting.is_hidden()
            || setting.has_stray_entry
            || (setting.key == AUTHORIZER.name && setting.is_secret_on_broker())
            || (is_static && is_secret_static_config(&setting.key, text))
            || setting.record.is_some_and(|record| !self.image.records().has_valid_crc(record));
        if !is_hidden {
            return None;
        }
        let file = if setting.source == ConfigSource::File { self.file(node) } else { None };
        Some(WhyUnseen::Masked(file.map(|file| Arc::clone(&file.path))))
    }

    fn why_no_source(&self, node: i32) -> WhyUnseen {
        match self.file(node) {
            Some(file) => WhyUnseen::Excerpt(Arc::clone(&file.path)),
            None if self.has_files() => WhyUnseen::OnlyOtherNodes,
            None => WhyUnseen::NoSource,
        }
    }

    /// [`Self::get`] for every broker, for a loop over topics or partitions.
    pub(crate) fn get_per_broker<T: ConfigType>(&self, key: Key<T>) -> PerBroker<Config<T>> {
        PerBroker::new(self.configured_brokers(), |broker| self.get(key, broker))
    }

    /// The registered brokers, and those whose configs have outlived their registration.
    pub(crate) fn configured_brokers(&self) -> impl Iterator<Item = i32> {
        let with_configs = self.image.configs().for_brokers();
        let with_configs = with_configs.filter_map(|(resource, _)| resource.name.parse().ok());
        self.image.cluster().brokers().keys().copied().chain(with_configs)
    }
}

/// The key that a user would set on the nodes.
fn broker_key<T>(key: Key<T>) -> &'static str {
    match key.scope {
        Scope::Topic => broker_synonyms(key.name).first().copied().unwrap_or(key.name),
        _ => setting_name(key.name),
    }
}

/// Something that is resolved once for each broker, since there may be a million topics.
#[derive(Clone, Debug)]
pub(crate) struct PerBroker<V> {
    by_broker: foldhash::HashMap<i32, V>,
    of_others: V,
}

impl<V> PerBroker<V> {
    pub(crate) fn new(
        brokers: impl IntoIterator<Item = i32>,
        mut resolve: impl FnMut(i32) -> V,
    ) -> Self {
        let by_broker = brokers.into_iter().unique().map(|id| (id, resolve(id))).collect();
        Self { by_broker, of_others: resolve(NO_NODE) }
    }

    #[inline]
    pub(crate) fn of(&self, broker: i32) -> &V {
        self.by_broker.get(&broker).unwrap_or(&self.of_others)
    }

    /// Those of the brokers that it was made for, in any order.
    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.by_broker.values()
    }
}
