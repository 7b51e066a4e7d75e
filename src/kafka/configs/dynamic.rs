//! Which dynamic configs brokers accept.
//!
//! Kafka: `DynamicBrokerConfig`, and the validators of its configs.

use super::{
    ALLOW_EVERYONE_KEY, ConfigKey, SUPER_USERS_KEY, Scope, definition, exact_definition,
    valid_values,
};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::releases::{NEWEST_RELEASE, Release, ReleaseRange};
use serde::Deserialize;

/// The widest level at which a broker config can be set without a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum UpdateMode {
    ClusterWide,
    PerBroker,
    /// Per broker, and with a listener prefix.
    // Kafka: DynamicBrokerConfig.DYNAMIC_SECURITY_CONFIGS.
    PerListener,
}

/// The update modes, as Kafka's documentation names them.
// Kafka: DynamicBrokerConfig.dynamicConfigUpdateModes.
pub(crate) const UPDATE_MODES: [&str; 3] = [READ_ONLY, PER_BROKER, CLUSTER_WIDE];
const READ_ONLY: &str = "read-only";
const PER_BROKER: &str = "per-broker";
const CLUSTER_WIDE: &str = "cluster-wide";

/// One of [`UPDATE_MODES`]. `None` unless all of these releases are known to have that one.
pub(crate) fn update_mode(key: &str, releases: ReleaseRange) -> Option<&'static str> {
    let config = definition(ConfigResourceType::BROKER, key)?;
    if releases.newest > NEWEST_RELEASE
        || !config.exists_in_release(releases.oldest)
        || !config.exists_in_release(releases.newest)
    {
        return None;
    }

    let since = config.dynamic_since.and_then(|release| release.parse::<Release>().ok());
    match config.dynamic {
        None => Some(READ_ONLY),
        Some(_) if since > Some(releases.newest) => Some(READ_ONLY),
        Some(_) if since > Some(releases.oldest) => None,
        Some(UpdateMode::PerBroker | UpdateMode::PerListener) => Some(PER_BROKER),
        Some(UpdateMode::ClusterWide) => Some(CLUSTER_WIDE),
    }
}

/// Whether brokers of all these releases are known to accept a cluster-wide default for a key.
pub(crate) fn is_cluster_wide(key: &str, releases: ReleaseRange) -> bool {
    update_mode(key, releases) == Some(CLUSTER_WIDE)
}

/// The sizes of thread pools.
// Kafka: DynamicThreadPool, DynamicListenerConfig and LogCleaner.
pub(crate) const THREAD_COUNT_KEYS: [&str; 6] = [
    "background.threads",
    "log.cleaner.threads",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
];

/// Whether a broker accepts this change of a thread count: it can at most be halved or doubled.
// Kafka: DynamicThreadPool.validateReconfiguration.
pub(crate) fn can_resize_thread_pool(from: u32, to: u32) -> bool {
    (from / 2..=from.saturating_mul(2)).contains(&to)
}

/// Returns why a broker ignores a per-broker or cluster-wide dynamic config, or `None` unless
/// that is certain in all of these releases. Keys of plugins accept any value.
pub(crate) fn why_broker_ignores(
    key: &str,
    value: &str,
    is_cluster_wide: bool,
    releases: ReleaseRange,
) -> Option<String> {
    const STATIC_ONLY: &str = "it is read from the configuration file only";
    // Kafka: StandardAuthorizer is not Reconfigurable.
    if [ALLOW_EVERYONE_KEY, SUPER_USERS_KEY].contains(&key) {
        return Some("the authorizer does not apply dynamic changes".to_owned());
    }

    let exact_definition = exact_definition(Scope::Broker, key);
    if let Some(exact) = exact_definition {
        if !exact.exists_in_any(releases) {
            return Some(format!("Kafka {} has no such config", releases.newest));
        }
        let since = exact.dynamic_since.and_then(|release| release.parse::<Release>().ok());
        match exact.dynamic {
            // Kafka accepts only the keys that are dynamic, and later releases have more of them.
            None if releases.newest > NEWEST_RELEASE => {}
            None => return Some(STATIC_ONLY.to_owned()),
            Some(_) if since > Some(releases.newest) => return Some(STATIC_ONLY.to_owned()),
            Some(UpdateMode::PerListener) => {
                return Some(
                    "it has to be set for a listener, as listener.name.LISTENER.KEY".to_owned(),
                );
            }
            Some(_) => {}
        }
    }

    // This also finds a key behind a listener prefix.
    let level = definition(ConfigResourceType::BROKER, key)?.dynamic;
    if is_cluster_wide && matches!(level, Some(UpdateMode::PerBroker | UpdateMode::PerListener)) {
        return Some("it has to be set per broker".to_owned());
    }
    valid_values::dynamic_value_error(exact_definition?, value, releases)
}

/// Returns why a request to set a config fails, or `None` unless that is certain in all of these
/// releases. `config` is the definition of `key`, which may have a listener's prefix.
pub(crate) fn why_change_is_refused(
    config: &ConfigKey,
    key: &str,
    value: &str,
    is_cluster_wide: bool,
    releases: ReleaseRange,
) -> Option<String> {
    match (config.scope, config.exists_in_any(releases)) {
        (Scope::Broker, true) => why_broker_ignores(key, value, is_cluster_wide, releases),
        // Kafka: a broker takes a key that it does not know for that of a plugin.
        (Scope::Broker, false) => None,
        (_, true) => valid_values::resource_value_error(config, value, releases),
        (_, false) => Some(format!("Kafka {} has no such config", releases.newest)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Expected results come from starting 4.4.0 brokers with these configs.
    #[test]
    fn ignored_configs_match_real_broker() {
        for (key, value, is_cluster_wide, is_accepted) in [
            // "contains invalid values ..., these configs will be ignored".
            ("num.io.threads", "abc", true, false),
            ("num.io.threads", "-1", true, false),
            ("num.io.threads", "", true, false),
            ("num.io.threads", "12", true, true),
            ("log.cleaner.threads", "abc", false, false),
            ("log.retention.ms", "abc", true, false),
            ("min.insync.replicas", "0", true, false),
            ("compression.type", "bananas", true, false),
            ("message.max.bytes", "-5", true, false),
            ("log.cleanup.policy", "sometimes", true, false),
            ("log.segment.bytes", "1", true, false),
            // "Per-broker configs defined at default cluster level will be ignored".
            ("listeners", "PLAINTEXT://127.0.0.1:0", true, false),
            ("sasl.enabled.mechanisms", "PLAIN", true, false),
            ("listener.name.plaintext.ssl.keystore.location", "/x.jks", true, false),
            ("listener.name.plaintext.ssl.keystore.location", "/x.jks", false, true),
            // "Non-dynamic configs will be ignored".
            ("node.id", "7", true, false),
            ("process.roles", "broker", false, false),
            // "base configs will be ignored".
            ("ssl.keystore.location", "/x.jks", false, false),
            ("some.unknown", "x", true, true),
            // These are accepted without a message, and have no effect.
            ("log.message.format.version", "2.8", true, false),
            ("allow.everyone.if.no.acl.found", "false", true, false),
        ] {
            let found = why_broker_ignores(key, value, is_cluster_wide, only(4, 4));
            assert_eq!(found.is_none(), is_accepted, "{key}={value}: {found:?}");
        }
    }

    #[test]
    fn the_release_decides_what_is_applied() {
        for (key, value, is_applied_by_3_9) in [
            ("log.segment.bytes", "100000", true),
            ("log.message.downconversion.enable", "false", true),
            ("remote.log.reader.threads", "12", false),
            ("follower.fetch.last.tiered.offset.enable", "true", false),
        ] {
            let is_applied = |releases| why_broker_ignores(key, value, true, releases).is_none();
            assert_eq!(is_applied(only(3, 9)), is_applied_by_3_9, "{key}");
            assert_eq!(is_applied(only(4, 4)), !is_applied_by_3_9, "{key}");
        }
    }

    #[test]
    fn what_cannot_be_known_is_not_ignored() {
        let unknown = ReleaseRange::new(Release::new(3, 9), Release::new(4, 4));
        for (key, value, releases, is_ignored) in [
            ("log.retention.ms", "${file:limits.txt:keep}", only(4, 4), false),
            ("log.retention.ms", "${env:DAYS}00000", only(3, 9), false),
            ("log.retention.ms", "\x7f\x7f\x7f", only(4, 4), false),
            ("log.retention.ms", "${KEEP}", only(4, 4), true),
            ("log.retention.hours", "${env:HOURS}", only(4, 4), true),
            ("config.providers", "file", only(3, 3), false),
            ("log.segment.bytes", "100000", unknown, false),
            ("log.segment.bytes", "1", unknown, true),
            ("log.retention.hours", "1", only(4, 5), false),
            ("compression.type", "brotli", only(4, 5), false),
            ("log.retention.ms", "abc", only(4, 5), true),
        ] {
            let found = why_broker_ignores(key, value, false, releases);
            assert_eq!(found.is_some(), is_ignored, "{key}={value}: {found:?}");
        }
    }

    fn only(major: u16, minor: u16) -> ReleaseRange {
        ReleaseRange::only(Release::new(major, minor))
    }
}
