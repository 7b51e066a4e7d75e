//! The configs of all brokers side by side, and where each value comes from.

use super::RACK_KEY;
use super::chain::{ConfigChain, ConfigLink, ValueCertainty};
use super::resolution::{NodeStatics, setting_name, static_setting};
use super::thread_counts::parse_count;
use crate::image::{Broker, ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey, THREAD_COUNT_KEYS};
use crate::kafka::releases::{Release, ReleaseRange};
use crate::kafka::secrets::{self, REDACTED};
use crate::log::ServerProperties;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs, Setting};
use crate::model::nodes::{NodeHistory, NodeRole, possible_releases};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// What is said of a key that only a plugin could read.
pub(crate) const NOT_READ: &str = "not read by Kafka";

/// Stands for any broker. What the log sets for all of them applies even without one.
pub(crate) const NO_NODE: i32 = -1;

/// The static and dynamic configs of the registered brokers.
///
/// Each static config comes from a broker's registration (KIP-1326, a draft), or else from its
/// `server.properties`. Without either, it is unknown.
#[derive(Clone, Debug)]
pub(crate) struct BrokerConfigs<'a> {
    pub(super) image: &'a Image,
    effective: EffectiveConfigs<'a>,
    /// Read only if a broker may have dropped a static config (KAFKA-17584).
    history: Arc<OnceLock<NodeHistory>>,
    pub(super) brokers: BTreeMap<i32, StaticSources<'a>>,
    /// The files of the other nodes: dedicated controllers, and brokers that have not registered.
    /// They take part only in comparisons.
    pub(super) other_files: BTreeMap<i32, &'a ServerProperties>,
    releases_by_node: BTreeMap<i32, ReleaseRange>,
    /// The releases that any broker may run.
    pub(crate) broker_releases: ReleaseRange,
    /// The keys of the thread pools that brokers start with different sizes.
    uneven_thread_pools: OnceLock<Vec<&'static str>>,
    /// Whether secrets are compared and shown like other values.
    pub(crate) reveals_secrets: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct StaticSources<'a> {
    /// `None` if the registration has no such list, which is not the same as an empty one.
    pub(super) from_registration: Option<BTreeMap<Arc<str>, Setting>>,
    /// The rack that it registered with, if its file has another.
    pub(super) outdated_rack: Option<Setting>,
    file: Option<&'a ServerProperties>,
}

impl StaticSources<'_> {
    fn keys(&self) -> impl Iterator<Item = &str> {
        let reported = self.from_registration.iter().flat_map(BTreeMap::keys).map(|key| &**key);
        reported.chain(self.file.into_iter().flat_map(setting_keys))
    }

    /// What the broker's registration shows of a key.
    pub(super) fn reported(&self, key: &str) -> Option<&Setting> {
        let listed = self.from_registration.as_ref().and_then(|all| all.get(key));
        listed.or_else(|| self.outdated_rack.as_ref().filter(|rack| rack.key == key))
    }

    /// The value as it was written. `None` if it is unset or unknown.
    fn text(&self, key: &str) -> Option<&str> {
        match self.reported(key) {
            Some(reported) => reported.value.as_deref(),
            None => self.file?.get(key),
        }
    }
}

/// A broker's value for a key, as far as it may be shown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum ConfigValue {
    Text(String),
    /// Secrets are not compared, so that not even their equality shows.
    Secret,
    /// Hidden only as a precaution. Within one comparison, equal values have the same number.
    Hidden(usize),
    /// Not set, and without a default.
    Null,
    /// Neither reported nor in a given file.
    Unknown,
}

impl<'a> BrokerConfigs<'a> {
    /// Each of `files` belongs to the broker or controller that its `node.id` names.
    pub(crate) fn new(image: &'a Image, files: &'a [ServerProperties]) -> Self {
        let brokers = image.cluster().brokers().values().map(|broker| {
            let setting = |key: &str, value| {
                Setting::from_registration(key, value, Some(broker.registration))
            };
            let reported = image.records().static_configs(broker);
            let from_registration = reported.map(|all| {
                all.iter().map(|(key, value)| ((*key).into(), setting(&key, value))).collect()
            });
            let file = files.iter().find(|file| file.node_id() == Some(broker.id));
            let outdated_rack = file.and_then(|file| find_outdated_rack(image, broker, file));
            (broker.id, StaticSources { from_registration, outdated_rack, file })
        });
        let mut brokers: BTreeMap<_, _> = brokers.collect();

        // Without any registration, only the files say which brokers there are.
        if brokers.is_empty() {
            for file in files.iter().filter(|file| file.is_broker()) {
                if let Some(id) = file.node_id() {
                    let file = Some(file);
                    brokers.insert(id, StaticSources { file, ..StaticSources::default() });
                }
            }
        }

        let mut other_files = BTreeMap::new();
        for file in files.iter().filter(|file| file.is_controller() || file.is_broker()) {
            if let Some(id) = file.node_id().filter(|id| !brokers.contains_key(id)) {
                other_files.insert(id, file);
            }
        }

        let nodes = brokers.keys().chain(other_files.keys());
        let releases_by_node: BTreeMap<_, _> =
            nodes.map(|&id| (id, possible_releases(image, id))).collect();
        let of_brokers = brokers.keys().filter_map(|id| releases_by_node.get(id).copied());
        let broker_releases = of_brokers.reduce(ReleaseRange::union);
        Self {
            image,
            effective: EffectiveConfigs::from_files(image, files),
            history: Arc::default(),
            broker_releases: broker_releases.unwrap_or_else(|| possible_releases(image, NO_NODE)),
            brokers,
            other_files,
            releases_by_node,
            uneven_thread_pools: OnceLock::new(),
            reveals_secrets: false,
        }
    }

    /// Takes the nodes whose release is not exactly known to run this one, if it is given.
    #[must_use]
    pub(crate) fn assuming_release(mut self, release: Option<Release>) -> Self {
        let Some(release) = release else { return self };
        for releases in self.releases_by_node.values_mut() {
            if releases.oldest != releases.newest {
                *releases = ReleaseRange::only(release);
            }
        }
        self
    }

    /// See [`EffectiveConfigs::doubting_corrected_files`].
    #[must_use]
    pub(crate) fn doubting_corrected_files(mut self) -> Self {
        self.effective = self.effective.doubting_corrected_files();
        self
    }

    /// See [`EffectiveConfigs::with_assumptions`].
    #[must_use]
    pub(crate) fn with_assumptions(mut self) -> Self {
        self.effective = self.effective.with_assumptions();
        self
    }

    /// The releases that a node may run.
    pub(crate) fn releases(&self, node: i32) -> ReleaseRange {
        self.releases_by_node.get(&node).copied().unwrap_or(self.broker_releases)
    }

    /// Ascending.
    pub(crate) fn broker_ids(&self) -> impl Iterator<Item = i32> {
        self.brokers.keys().copied()
    }

    /// The registered brokers, and those that have only a file so far. Ascending.
    pub(crate) fn present_and_future_broker_ids(&self) -> impl Iterator<Item = i32> {
        let unregistered = self.other_files.iter().filter(|(_, file)| file.is_broker());
        self.broker_ids().merge(unregistered.map(|(id, _)| *id))
    }

    /// A combined node counts as a broker.
    pub(crate) fn role(&self, node: i32) -> NodeRole {
        let is_controller = self.other_files.get(&node).is_some_and(|file| !file.is_broker());
        if is_controller { NodeRole::Controller } else { NodeRole::Broker }
    }

    /// What to call these nodes: their role, or `node` if they have different ones.
    pub(crate) fn noun_for(&self, nodes: &[i32]) -> &'static str {
        let role = nodes.iter().map(|id| self.role(*id)).all_equal_value();
        role.map_or("node", NodeRole::name)
    }

    /// Whether a broker's static value of a key is known, be it the default. An excerpt of a file
    /// says nothing about the keys that it lacks.
    pub(crate) fn knows_static_value(&self, broker: i32, key: &str) -> bool {
        self.reported_static_configs(broker).is_some_and(|all| all.contains_key(key))
            || self.file(broker).is_some_and(|file| file.get(key).is_some() || file.is_complete())
    }

    /// The settings that are not written alike on all nodes, or that a dynamic config sets. Most
    /// are the same everywhere, which is much cheaper to see than with [`Self::compare`].
    pub(crate) fn settings_that_may_differ(&self) -> BTreeSet<&str> {
        let mut known = Vec::from_iter(self.brokers.values());
        known.retain(|sources| sources.from_registration.is_some() || sources.file.is_some());

        let mut keys: BTreeSet<&str> = known.iter().flat_map(|sources| sources.keys()).collect();
        keys.extend(self.other_files.values().flat_map(|file| setting_keys(file)));
        keys.retain(|key| {
            let texts = known.iter().map(|sources| sources.text(key));
            !texts.chain(self.other_files.values().map(|file| file.get(key))).all_equal()
        });
        for (_, dynamic) in self.image.configs().for_brokers() {
            keys.extend(dynamic.keys().map(|key| &**key));
        }
        keys.into_iter().map(setting_name).collect()
    }

    /// Whether Kafka itself reads a key from a node's file.
    pub(crate) fn is_read(&self, node: i32, key: &str) -> bool {
        if self.reported_static_configs(node).is_some_and(|all| all.contains_key(key)) {
            return true;
        }
        match definition(key) {
            Some(_) if configs::has_capitalized_listener(key) => false,
            Some(known) => known.exists_in_any(self.releases(node)),
            None => configs::is_read_from_file(key),
        }
    }

    /// Whether a broker reported any static configs, or a file with readable values was given.
    pub(crate) fn knows_static_configs(&self, broker: i32) -> bool {
        self.reported_static_configs(broker).is_some()
            || self.file(broker).is_some_and(|file| !file.is_utf16())
    }

    /// Whether a broker may set keys that neither its report nor a complete file shows.
    pub(crate) fn may_set_other_keys(&self, broker: i32) -> bool {
        self.reported_static_configs(broker).is_none()
            && !self.file(broker).is_some_and(ServerProperties::is_complete)
    }

    /// The static configs in a broker's registration, by key; `None` if it reported none.
    pub(crate) fn reported_static_configs(
        &self,
        broker: i32,
    ) -> Option<&BTreeMap<Arc<str>, Setting>> {
        self.brokers.get(&broker)?.from_registration.as_ref()
    }

    /// The `server.properties` given for a node.
    pub(crate) fn properties_path(&self, node: i32) -> Option<&'a Path> {
        Some(&self.file(node)?.path)
    }

    /// The content of the `server.properties` given for a node.
    pub(crate) fn file(&self, node: i32) -> Option<&'a ServerProperties> {
        self.other_files.get(&node).copied().or_else(|| self.brokers.get(&node)?.file)
    }

    /// The keys that are set for a broker anywhere. If its file was given, these include the keys
    /// that Kafka reads from the files of the other brokers.
    pub(crate) fn keys(&self, broker: i32) -> BTreeSet<Arc<str>> {
        let mut keys: BTreeSet<_> = self
            .reported_static_configs(broker)
            .into_iter()
            .flat_map(BTreeMap::keys)
            .cloned()
            .collect();
        for name in [String::new(), broker.to_string()] {
            let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: name.into() };
            keys.extend(
                self.image
                    .configs()
                    .get(&resource)
                    .into_iter()
                    .flat_map(|configs| configs.keys())
                    .cloned(),
            );
        }
        let assumed = self.effective.assumed.into_iter().flat_map(|it| it.values.keys());
        keys.extend(assumed.map(|key| Arc::from(*key)));
        if let Some(file) = self.file(broker) {
            keys.extend(setting_keys(file).map(Arc::from));
            let files = self.brokers.values().filter_map(|other| other.file);
            for key in files.flat_map(setting_keys) {
                if !keys.contains(key) && self.is_read(broker, key) {
                    keys.insert(key.into());
                }
            }
        }
        keys
    }

    /// Like [`EffectiveConfigs::chain`], but no other node's file stands in for a missing one.
    pub(crate) fn chain(&self, node: i32, key: &str) -> ConfigChain {
        let mut chain = self.resolve(node, key);

        // Only the static configs of all brokers together show this.
        let mut has_refused_step = false;
        for link in &mut chain.links {
            if self.is_too_large_a_step(node, &link.setting) {
                let why = "a thread count can at most be doubled or halved in one step";
                link.why_ignored = Some(why.to_owned());
                has_refused_step = true;
            } else if has_refused_step && link.is_known() {
                // The default may have been changed in several smaller steps.
                link.certainty = ValueCertainty::Assumed;
            }
        }
        chain
    }

    fn resolve(&self, id: i32, key: &str) -> ConfigChain {
        let node = NodeStatics {
            id,
            releases: self.releases(id),
            reported: &|key| self.brokers.get(&id)?.reported(key).cloned(),
            file: self.file(id),
            guessed_file: None,
        };
        self.effective().resolve(&node, key)
    }

    /// Resolves what topics inherit.
    pub(crate) fn effective(&self) -> EffectiveConfigs<'_> {
        self.effective.with_history(&self.history)
    }

    /// Whether a broker cannot go from its static thread count to this cluster default.
    // Kafka: ConfigAdminManager.preprocess validates a default only on the broker that gets the
    // request. If all brokers start with the same count, it was therefore reached in valid steps.
    fn is_too_large_a_step(&self, broker: i32, setting: &Setting) -> bool {
        let key = setting.key.as_str();
        if setting.source != ConfigSource::ClusterDefault || !THREAD_COUNT_KEYS.contains(&key) {
            return false;
        }

        let uneven = self.uneven_thread_pools.get_or_init(|| {
            let is_uneven = |key: &&str| {
                !self.broker_ids().filter_map(|id| self.static_count(id, key)).all_equal()
            };
            THREAD_COUNT_KEYS.into_iter().filter(is_uneven).collect()
        });
        let requested = setting.value.as_deref().and_then(parse_count);
        match (self.static_count(broker, key), requested) {
            (Some(from), Some(to)) => {
                uneven.contains(&key) && !configs::can_resize_thread_pool(from, to)
            }
            _ => false,
        }
    }

    fn static_count(&self, broker: i32, key: &str) -> Option<u32> {
        match self.static_value(broker, key) {
            ConfigValue::Text(text) => parse_count(&text),
            _ => None,
        }
    }

    /// The value that a node has without dynamic configs, be it the default.
    pub(super) fn static_value(&self, node: i32, key: &str) -> ConfigValue {
        self.winning_value(node, &self.resolve(node, key).without_dynamic())
    }

    /// The value that a chain gives its node, as it is shown. A guess counts as unknown.
    pub(crate) fn winning_value(&self, node: i32, chain: &ConfigChain) -> ConfigValue {
        match chain.winner() {
            Some(link) if !link.is_guessed() => self.display_value(&link.setting),
            None if self.file(node).is_some_and(ServerProperties::is_complete) => ConfigValue::Null,
            _ => ConfigValue::Unknown,
        }
    }

    /// The link that a node runs with. `None` if that takes a file which was not given, or if Kafka
    /// does not read the key.
    pub(crate) fn effective_link(&self, node: i32, key: &str) -> Option<ConfigLink> {
        let link = self.chain(node, key).winner()?.clone();
        let is_blind_guess = link.is_guessed() && self.file(node).is_none();
        let is_unread = !link.is_dynamic() && !self.is_read(node, key);
        (!is_blind_guess && !is_unread).then_some(link)
    }

    /// The setting of [`Self::effective_link`].
    pub(crate) fn effective_setting(&self, node: i32, key: &str) -> Option<Setting> {
        Some(self.effective_link(node, key)?.setting)
    }

    /// What a node reported for a key, or else what its file sets.
    pub(crate) fn static_setting(&self, broker: i32, key: &str) -> Option<Setting> {
        let reported = self.brokers.get(&broker).and_then(|sources| sources.reported(key));
        static_setting(key, reported.cloned(), self.file(broker))
    }

    /// Whether a setting's value must be hidden: it is a secret, or its key may be damaged.
    pub(crate) fn should_redact(&self, setting: &Setting) -> bool {
        setting.is_secret_on_broker()
            || setting.record.is_some_and(|record| !self.image.records().has_valid_crc(record))
    }

    /// A setting's value as it is compared and shown.
    pub(crate) fn display_value(&self, setting: &Setting) -> ConfigValue {
        let Some(value) = &setting.value else { return ConfigValue::Null };
        let is_revealed = self.reveals_secrets && !secrets::is_masked_value(value);
        if self.should_redact(setting) && !is_revealed {
            return ConfigValue::Secret;
        }
        let normalized = definition(&setting.key).map(|known| known.normalize(value));
        ConfigValue::Text(normalized.unwrap_or_else(|| value.trim_ascii().to_owned()))
    }
}

pub(crate) fn setting_keys(file: &ServerProperties) -> impl Iterator<Item = &str> {
    file.entries().filter(|(key, value)| secrets::is_setting(key, value)).map(|(key, _)| key)
}

pub(super) fn definition(key: &str) -> Option<&'static ConfigKey> {
    configs::definition(ConfigResourceType::BROKER, key)
}

/// Every release registers its rack, so this static config is known even without KIP-1326.
fn find_outdated_rack(image: &Image, broker: &Broker, file: &ServerProperties) -> Option<Setting> {
    // A rack that the file lacks is often passed with --override.
    let configured = file.get(RACK_KEY)?.trim_ascii();
    let registered = image.records().broker_record(broker.registration)?.rack.map(|it| it.to_str());
    if registered.as_deref().unwrap_or_default() == configured
        || secrets::is_masked_or_from_provider(Some(configured))
    {
        return None;
    }
    Some(Setting::from_registration(RACK_KEY, registered, Some(broker.registration)))
}

impl ConfigValue {
    /// Whether it is known well enough to differ from another value. One that is masked or comes
    /// from a config provider could equal any.
    pub(crate) fn is_comparable(&self) -> bool {
        match self {
            Self::Text(text) => !secrets::is_masked_or_from_provider(Some(text)),
            Self::Hidden(_) | Self::Null => true,
            Self::Secret | Self::Unknown => false,
        }
    }
}

impl Setting {
    /// Whether the value of this broker config is hidden.
    pub(crate) fn is_secret_on_broker(&self) -> bool {
        let Some(value) = &self.value else { return false };
        match self.source {
            _ if self.has_stray_entry => true,
            ConfigSource::Default => false,
            ConfigSource::File => secrets::is_secret_property(&self.key, value),
            _ => secrets::is_secret_static_config(&self.key, value),
        }
    }
}

impl fmt::Display for ConfigValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Text(text) if text.is_empty() => "empty",
            Self::Text(text) => text,
            Self::Secret | Self::Hidden(_) => REDACTED,
            Self::Null => "not set",
            Self::Unknown => "not reported",
        })
    }
}
