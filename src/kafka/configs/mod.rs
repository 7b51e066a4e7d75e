//! Every config definition of Kafka 3.3 to 4.4. `tests/judges/live/config_definitions.py` writes
//! those of brokers and topics from the jars of each release.
//!
//! Kafka: the `ConfigDef` of `AbstractKafkaConfig` (broker), `LogConfig` (topic), `GroupConfig` and
//! `ClientMetricsConfigs`.

mod assumptions;
pub mod checks;
mod dangerous;
mod dynamic;
mod reported;
mod roles;
mod units;
mod unread_keys;
mod valid_values;

pub(crate) use assumptions::{assumable_key, parse_assumptions};
pub(crate) use dangerous::{DangerousConfig, risk_rank};
pub(crate) use dynamic::{
    THREAD_COUNT_KEYS, UPDATE_MODES, can_resize_thread_pool, is_cluster_wide, update_mode,
    why_broker_ignores, why_change_is_refused,
};
pub(crate) use reported::parse_reported_value;
pub(crate) use roles::{
    BOOTSTRAP_SERVERS_KEY, BROKERS_DEFER_TO_CONTROLLER, CONTROLLER_NAMES_KEY, ConfigReader,
    PROTOCOL_MAP_KEY, is_in_example_of_controller, may_differ_by_node, must_match,
    parse_protocol_map, reader_of,
};
pub(crate) use unread_keys::{
    CorrectedLine, WrongKey, find_wrong_key, has_capitalized_listener, is_read_from_file,
};
pub(crate) use valid_values::{
    first_release_rejecting, has_provider_variable, is_known_word, parse_java_double,
    topic_value_error,
};

use super::codes::ConfigResourceType;
use super::releases::{NEWEST_RELEASE, Release, ReleaseRange};
use crate::base::text::{JavaDouble, named};
use itertools::Itertools as _;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The settings of StandardAuthorizer, which are not among the broker's definitions.
pub(crate) const ALLOW_EVERYONE_KEY: &str = "allow.everyone.if.no.acl.found";
pub(crate) const SUPER_USERS_KEY: &str = "super.users";

pub(crate) const PROVIDERS_KEY: &str = "config.providers";

// Kafka: QuotaConfig.
pub(crate) const QUOTA_KEYS: [&str; 5] = [
    "producer_byte_rate",
    "consumer_byte_rate",
    "request_percentage",
    "controller_mutation_rate",
    "connection_creation_rate",
];

pub(crate) const AUTO_JOIN_KEY: &str = "controller.quorum.auto.join.enable";

/// The principals in one entry of `super.users`. There are several if commas or spaces stand where
/// Kafka expects semicolons. The commas in the name of a certificate separate nothing.
// Kafka: StandardAuthorizer.getConfiguredSuperUsers.
pub(crate) fn split_joined_principals(entry: &str) -> Vec<&str> {
    const SEPARATORS: [char; 2] = [',', ' '];
    let mut principals = Vec::new();
    let mut start = 0;
    for (index, _) in entry.match_indices("User:") {
        let before = &entry[start..index];
        if before.ends_with(SEPARATORS) {
            principals.push(before.trim_end_matches(SEPARATORS));
            start = index;
        }
    }
    principals.push(&entry[start..]);
    principals
}

/// Where a config may be set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Scope {
    /// Brokers and controllers, also their `server.properties`.
    Broker,
    /// Topics.
    Topic,
    /// Subscriptions of client metrics.
    ClientMetrics,
    /// Consumer, share and streams groups.
    Group,
}

impl Scope {
    /// The scope for a config resource type; `None` for broker loggers and unknown types.
    pub(crate) fn from_resource_type(resource: ConfigResourceType) -> Option<Self> {
        match resource {
            ConfigResourceType::BROKER => Some(Self::Broker),
            ConfigResourceType::TOPIC => Some(Self::Topic),
            ConfigResourceType::CLIENT_METRICS => Some(Self::ClientMetrics),
            ConfigResourceType::GROUP => Some(Self::Group),
            _ => None,
        }
    }
}

named! {
    /// The type of a config's value.
    // Kafka: ConfigDef.Type.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
    #[serde(rename_all = "lowercase")]
    #[allow(missing_docs, reason = "the names say it")]
    pub enum Type {
        Boolean = "BOOLEAN",
        String = "STRING",
        Int = "INT",
        Short = "SHORT",
        Long = "LONG",
        Double = "DOUBLE",
        List = "LIST",
        Class = "CLASS",
        /// Never to be shown.
        Password = "PASSWORD",
    }
}

/// The definition of a config.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfigKey {
    /// Where it may be set.
    pub scope: Scope,
    /// Its key.
    pub name: &'static str,
    /// The value type in the latest release that has this config.
    #[serde(rename = "type")]
    pub kind: Type,
    /// Whether Kafka checks its values, beyond the type. KIP-1326 proposes to report these.
    #[serde(rename = "validator")]
    pub has_validator: bool,
    /// The default in the last release that has it, as Kafka prints it; `None` if it is null or
    /// the config is required.
    #[serde(rename = "default")]
    pub printed_default: Option<&'static str>,
    /// Each earlier default, under the last release that has it.
    #[serde(default)]
    earlier_defaults: BTreeMap<&'static str, Option<&'static str>>,
    /// Whether a value must be given.
    #[serde(default)]
    pub required: bool,
    /// The first release that has it, such as `3.3.2`.
    #[serde(rename = "first")]
    pub first_release: &'static str,
    /// The last release that has it, such as `3.9.2`.
    #[serde(rename = "last")]
    pub last_release: &'static str,
    /// For a topic config, the broker configs that give its default, highest precedence first.
    #[serde(default)]
    pub broker_synonyms: Vec<&'static str>,
    /// For a topic config, the range or the words that Kafka accepts, as it prints them: `[1,...]`.
    accepts: Option<&'static str>,
    /// For a broker config, where it can be set without a restart. `None` if it is only read at
    /// startup.
    dynamic: Option<dynamic::UpdateMode>,
    /// The first release in which `dynamic` holds, if that is not `first_release`.
    dynamic_since: Option<&'static str>,
}

/// The releases from which the ranges in `validators.json` and the checks were taken.
pub(crate) const SAMPLED_RELEASES: [Release; 8] = [
    Release::new(3, 3),
    Release::new(3, 6),
    Release::new(3, 9),
    Release::new(4, 0),
    Release::new(4, 1),
    Release::new(4, 2),
    Release::new(4, 3),
    NEWEST_RELEASE,
];

impl ConfigKey {
    /// Whether a release has this config. Later releases are treated like the newest.
    pub(crate) fn exists_in_release(&self, release: Release) -> bool {
        self.first_release.parse().is_ok_and(|first: Release| first <= release)
            && !self.is_removed_as_of(release)
    }

    /// Whether any of these releases has this config.
    pub(crate) fn exists_in_any(&self, releases: ReleaseRange) -> bool {
        self.first_release.parse().is_ok_and(|first: Release| first <= releases.newest)
            && !self.is_removed_as_of(releases.oldest)
    }

    /// Whether a release has dropped this config.
    pub(crate) fn is_removed_as_of(&self, release: Release) -> bool {
        !self.is_in_latest_release()
            && self.last_release.parse().is_ok_and(|last: Release| last < release)
    }

    /// The default in the last release that has this config, as a user would set it:
    /// [`Self::printed_default`] without the brackets around lists.
    pub fn default_value(&self) -> Option<&'static str> {
        self.printed_default.map(|default| self.without_brackets(default))
    }

    /// Like [`Self::default_value`], in this release.
    pub(crate) fn default_in(&self, release: Release) -> Option<&'static str> {
        let earlier = self.parsed_earlier_defaults().filter(|(last, _)| release <= *last);
        match earlier.min() {
            Some((_, default)) => default.map(|default| self.without_brackets(default)),
            None => self.default_value(),
        }
    }

    /// Whether the default changes from one of these releases to the next.
    pub(crate) fn default_changes_within(&self, releases: ReleaseRange) -> bool {
        let mut earlier = self.parsed_earlier_defaults();
        earlier.any(|(last, _)| (releases.oldest..releases.newest).contains(&last))
    }

    /// Whether all of these releases are known to have this config, and with the same default.
    pub(crate) fn is_default_known(&self, releases: ReleaseRange) -> bool {
        releases.newest <= NEWEST_RELEASE
            && self.exists_in_release(releases.oldest)
            && self.exists_in_release(releases.newest)
            && !self.default_changes_within(releases)
    }

    fn parsed_earlier_defaults(&self) -> impl Iterator<Item = (Release, Option<&'static str>)> {
        let earlier = self.earlier_defaults.iter();
        earlier.filter_map(|(last, default)| Some((last.parse().ok()?, *default)))
    }

    fn without_brackets(&self, default: &'static str) -> &'static str {
        if self.kind != Type::List {
            return default;
        }
        default.strip_circumfix('[', ']').unwrap_or(default)
    }

    /// Whether a value means the same as the default of any release.
    pub(crate) fn is_default(&self, value: &str) -> bool {
        let earlier = self.earlier_defaults.values().copied();
        let mut defaults = earlier.chain([self.printed_default]).flatten();
        let value = self.normalize(value);
        defaults.any(|default| self.normalize(self.without_brackets(default)) == value)
    }

    /// Whether a value means the same as the default of this release. `None` stands for null.
    pub(crate) fn is_default_in(&self, release: Release, value: Option<&str>) -> bool {
        let default = self.default_in(release);
        default.map(|it| self.normalize(it)) == value.map(|it| self.normalize(it))
    }

    /// One spelling for all values that mean the same.
    // Kafka: ConfigDef.parseType trims every value and reads booleans in any case.
    pub(crate) fn normalize(&self, value: &str) -> String {
        let value = value.trim_ascii();
        let parsed = match self.kind {
            Type::Boolean => Some(value.to_ascii_lowercase()),
            Type::Int | Type::Short | Type::Long => {
                value.parse::<i64>().ok().map(|number| number.to_string())
            }
            Type::Double => value.parse::<f64>().ok().map(|number| JavaDouble(number).to_string()),
            Type::List => Some(
                value.split(',').map(str::trim_ascii).filter(|item| !item.is_empty()).join(","),
            ),
            Type::String | Type::Class | Type::Password => None,
        };
        parsed.unwrap_or_else(|| value.to_owned())
    }

    /// Like [`Self::normalize`], but also sorts the cleanup policies, whose order means nothing.
    pub(crate) fn canonical(&self, value: &str) -> String {
        let value = self.normalize(value);
        if self.name.ends_with("cleanup.policy") {
            return value.split(',').sorted().dedup().join(",");
        }
        value
    }

    /// Whether the newest known release has this config.
    pub fn is_in_latest_release(&self) -> bool {
        self.last_release.parse().is_ok_and(|last: Release| last >= NEWEST_RELEASE)
    }
}

static CONFIGS: LazyLock<Vec<ConfigKey>> = LazyLock::new(|| {
    let mut configs: Vec<ConfigKey> = serde_json::from_str(include_str!("configs.json"))
        .expect("the definitions are part of the program, and a test reads them");
    configs.sort_by_key(|c| (c.scope, c.name));
    configs
});

/// Every definition, by scope and name.
pub fn all() -> &'static [ConfigKey] {
    &CONFIGS
}

/// The definition of a key in a scope.
pub(crate) fn exact_definition(scope: Scope, name: &str) -> Option<&'static ConfigKey> {
    type ByName = foldhash::HashMap<&'static str, &'static ConfigKey>;
    static BY_SCOPE: LazyLock<BTreeMap<Scope, ByName>> = LazyLock::new(|| {
        let mut by_scope = BTreeMap::<Scope, ByName>::new();
        for config in all() {
            by_scope.entry(config.scope).or_default().insert(config.name, config);
        }
        by_scope
    });
    BY_SCOPE.get(&scope)?.get(name).copied()
}

/// Looks up the definition of a resource's key. A broker key prefixed with
/// `listener.name.LISTENER.`, and optionally a SASL mechanism, uses the definition of the bare key.
pub(crate) fn definition(resource: ConfigResourceType, key: &str) -> Option<&'static ConfigKey> {
    let scope = Scope::from_resource_type(resource)?;
    if let Some(found) = exact_definition(scope, key) {
        return Some(found);
    }
    if scope != Scope::Broker {
        return None;
    }
    let rest = key.strip_prefix("listener.name.")?;
    rest.match_indices('.')
        .take(2)
        .find_map(|(index, _)| exact_definition(scope, rest.get(index + 1..)?))
}

/// Whether a broker config is inherently per-node, so that differences between nodes are expected.
pub(crate) fn is_node_specific(name: &str) -> bool {
    matches!(
        name,
        "node.id"
            | "broker.id"
            | "broker.rack"
            | "process.roles"
            | "listeners"
            | "advertised.listeners"
            | "log.dir"
            | "log.dirs"
            | "metadata.log.dir"
            | "cordoned.log.dirs"
            | "ssl.keystore.location"
    )
}

/// Whether a node may well leave a broker config unset. Every node sets its ID, its roles, its
/// listeners and directories, and where the quorum is.
pub(crate) fn has_common_default(name: &str) -> bool {
    let is_about_listeners = name.contains("listener")
        || matches!(name, "security.inter.broker.protocol" | "sasl.mechanism.controller.protocol");
    let is_about_voters = [crate::log::STATIC_VOTERS_KEY, BOOTSTRAP_SERVERS_KEY].contains(&name);
    !is_node_specific(name) && !is_about_listeners && !is_about_voters
}

/// Whether a key is a known non-secret cluster mirror config: either the mirror's own, or a client
/// config that brokers also define.
// Kafka: a draft of 4.5 (KIP-1279).
pub(crate) fn is_non_secret_mirror_key(name: &str) -> bool {
    const MIRROR_KEYS: [&str; 23] = [
        "acls.exclude",
        "acls.include",
        "bootstrap.servers",
        "connections.max.idle.ms",
        "fetch.backoff.ms",
        "fetch.max.bytes",
        "fetch.min.bytes",
        "fetch.response.max.bytes",
        "fetch.wait.max.ms",
        "groups.exclude",
        "groups.include",
        "request.timeout.ms",
        "sasl.mechanism",
        "security.protocol",
        "security.providers",
        "socket.connection.setup.timeout.max.ms",
        "socket.connection.setup.timeout.ms",
        "socket.receive.buffer.bytes",
        "socket.timeout.ms",
        "source.cluster.id",
        "topic.properties.exclude",
        "topics.exclude",
        "topics.include",
    ];
    let is_client_key = name.starts_with("ssl.") || name.starts_with("sasl.");
    let is_public = |config: &ConfigKey| config.kind != Type::Password;
    MIRROR_KEYS.contains(&name)
        || (is_client_key && exact_definition(Scope::Broker, name).is_some_and(is_public))
}

pub(crate) fn inheriting_topic_configs(
    broker_name: &str,
) -> impl Iterator<Item = &'static ConfigKey> {
    // This is asked for every key of every broker.
    static BY_SYNONYM: LazyLock<BTreeMap<&str, &ConfigKey>> = LazyLock::new(|| {
        let pairs = all().iter().flat_map(|c| c.broker_synonyms.iter().map(move |key| (*key, c)));
        pairs.collect()
    });
    BY_SYNONYM.get(broker_name).copied().into_iter()
}

/// Whether Kafka 4.2 and later keep a key of a resource when they replay its record. Other keys
/// stay in the log but never reach an image, and are lost with the next snapshot.
// Kafka: DefaultSupportedConfigChecker of 4.4.0.
pub(crate) fn survives_kafka_replay(resource: ConfigResourceType, name: &str) -> bool {
    match Scope::from_resource_type(resource) {
        Some(Scope::Broker) => true,
        Some(scope) => exact_definition(scope, name).is_some_and(ConfigKey::is_in_latest_release),
        // Only releases that know the type write it, and their checker is not out yet.
        None => resource == ConfigResourceType::CLUSTER_MIRROR,
    }
}

/// Like [`survives_kafka_replay`], for a specific older release (4.2 or later).
pub(crate) fn survives_kafka_replay_in(
    release: Release,
    resource: ConfigResourceType,
    name: &str,
) -> bool {
    match Scope::from_resource_type(resource) {
        Some(Scope::Broker) => true,
        Some(scope) => {
            exact_definition(scope, name).is_some_and(|config| config.exists_in_release(release))
        }
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn definitions_are_read_and_found() {
        assert_eq!(all().len(), 510);
        let password = exact_definition(Scope::Broker, "ssl.key.password").unwrap();
        assert_eq!(password.kind, Type::Password);
        let retention = exact_definition(Scope::Topic, "retention.ms").unwrap();
        assert_eq!((retention.kind, retention.printed_default), (Type::Long, Some("604800000")));
        assert_eq!(
            retention.broker_synonyms,
            ["log.retention.ms", "log.retention.minutes", "log.retention.hours"]
        );
        assert_eq!(exact_definition(Scope::Broker, "retention.ms"), None);
        assert_eq!(exact_definition(Scope::Topic, ""), None);
        assert!(exact_definition(Scope::Broker, "node.id").unwrap().required);
        let names: Vec<_> = inheriting_topic_configs("log.roll.hours").map(|c| c.name).collect();
        assert_eq!(names, ["segment.ms"]);
    }

    #[test]
    fn values_are_compared_with_defaults_by_their_type() {
        let is = |scope, name, value| exact_definition(scope, name).unwrap().is_default(value);
        assert!(is(Scope::Topic, "retention.ms", " 604800000"));
        assert!(!is(Scope::Topic, "retention.ms", "604800001"));
        assert!(!is(Scope::Topic, "retention.ms", "a week"));
        assert!(is(Scope::Topic, "unclean.leader.election.enable", "False"));
        assert!(is(Scope::Topic, "min.cleanable.dirty.ratio", "0.50"));
        assert!(!is(Scope::Broker, "advertised.listeners", ""));
        assert!(is(Scope::Topic, "cleanup.policy", "delete"));
        assert!(!is(Scope::Topic, "cleanup.policy", "compact, delete"));
        assert!(is(Scope::Broker, "config.providers", ""));
    }

    #[test]
    fn each_release_has_its_own_default() {
        let linger = exact_definition(Scope::Broker, "group.coordinator.append.linger.ms").unwrap();
        let defaults = [(3, 9), (4, 0), (4, 1), (4, 2), (5, 0)]
            .map(|(major, minor)| linger.default_in(Release::new(major, minor)).unwrap());
        assert_eq!(defaults, ["10", "5", "5", "-1", "-1"]);

        let is_known = |oldest: &str, newest: &str| {
            linger.is_default_known(ReleaseRange::new(
                oldest.parse().unwrap(),
                newest.parse().unwrap(),
            ))
        };
        assert!(is_known("4.0", "4.1") && is_known("3.9", "3.9"));
        assert!(!is_known("3.9", "4.0") && !is_known("3.7", "3.8") && !is_known("4.4", "4.5"));
    }

    #[test]
    fn listener_key_uses_definition_of_bare_key() {
        let lookup = |key| definition(ConfigResourceType::BROKER, key).map(|c| c.name);
        let location = "ssl.keystore.location";
        assert_eq!(lookup(location), Some(location));
        assert_eq!(lookup("listener.name.ext.ssl.keystore.location"), Some(location));
        let jaas = "listener.name.ext.scram-sha-512.sasl.jaas.config";
        assert_eq!(lookup(jaas), Some("sasl.jaas.config"));
        assert_eq!(lookup("listener.name.a.b.c.ssl.keystore.location"), None);
        assert_eq!(lookup("listener.name.ext"), None);
        let topic = definition(ConfigResourceType::TOPIC, "listener.name.ext.retention.ms");
        assert_eq!(topic, None);
        assert_eq!(definition(ConfigResourceType(99), "retention.ms"), None);
    }

    #[test]
    fn releases_parse_and_keys_are_unique() {
        for pair in all().windows(2) {
            assert_ne!((pair[0].scope, pair[0].name), (pair[1].scope, pair[1].name));
        }
        assert!(all().iter().all(|c| c.exists_in_release(c.first_release.parse().unwrap())));
        let removed = exact_definition(Scope::Topic, "message.format.version").unwrap();
        assert!(
            removed.exists_in_release(Release::new(3, 9))
                && !removed.exists_in_release(Release::new(4, 0))
        );
        let new = exact_definition(Scope::Broker, "mirror.num.replica.fetchers").unwrap();
        assert!(
            !new.exists_in_release(Release::new(4, 4)) && new.exists_in_release(Release::new(4, 5))
        );
        assert!(
            exact_definition(Scope::Broker, "log.dirs")
                .unwrap()
                .exists_in_release(Release::new(4, 5))
        );
    }

    // Brokers of 4.4.0 report 229 keys: those that have a validator.
    #[test]
    fn broker_configs_with_a_validator() {
        let broker = all()
            .iter()
            .filter(|c| c.scope == Scope::Broker && c.exists_in_release(Release::new(4, 4)));
        assert_eq!(broker.filter(|c| c.has_validator).count(), 229);
    }

    // Verified against the real checker for every name here and all resource types.
    #[test]
    fn keys_that_kafka_drops_on_replay() {
        use ConfigResourceType as Resource;
        for (resource, name, survives) in [
            (Resource::TOPIC, "retention.ms", true),
            (Resource::TOPIC, "message.format.version", false),
            (Resource::TOPIC, "nope", false),
            (Resource::BROKER, "nope", true),
            (Resource::GROUP, "share.session.timeout.ms", true),
            (Resource::GROUP, "retention.ms", false),
            (Resource::CLIENT_METRICS, "metrics", true),
            (Resource::BROKER_LOGGER, "kafka", false),
            (Resource(0), "retention.ms", false),
        ] {
            assert_eq!(survives_kafka_replay(resource, name), survives, "{resource} {name}");
        }
    }
}
