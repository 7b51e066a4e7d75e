//! Which dynamic configs brokers accept.
//!
//! Kafka: `DynamicBrokerConfig` of 4.4.0, and the validators of its configs.

use super::{Scope, config, definition, valid_values};
use crate::kafka::codes::ConfigResourceType;

/// Keys that can be set as a cluster-wide default, sorted.
const CLUSTER_WIDE_KEYS: &[&str] = &[
    "background.threads",
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.type",
    "compression.zstd.level",
    "config.providers",
    "errors.deadletterqueue.auto.create.topics.enable",
    "errors.deadletterqueue.topic.name.prefix",
    "follower.fetch.last.tiered.offset.enable",
    "follower.replication.throttled.rate",
    "group.consumer.assignment.interval.ms",
    "group.consumer.assignor.offload.enable",
    "group.coordinator.cached.buffer.max.bytes",
    "group.share.assignment.interval.ms",
    "group.share.assignor.offload.enable",
    "group.streams.assignment.interval.ms",
    "group.streams.assignor.offload.enable",
    "leader.replication.throttled.rate",
    "log.cleaner.backoff.ms",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.delete.retention.ms",
    "log.cleaner.io.buffer.load.factor",
    "log.cleaner.io.buffer.size",
    "log.cleaner.io.max.bytes.per.second",
    "log.cleaner.max.compaction.lag.ms",
    "log.cleaner.min.cleanable.ratio",
    "log.cleaner.min.compaction.lag.ms",
    "log.cleaner.threads",
    "log.cleanup.policy",
    "log.flush.interval.messages",
    "log.flush.interval.ms",
    "log.index.interval.bytes",
    "log.index.size.max.bytes",
    "log.local.retention.bytes",
    "log.local.retention.ms",
    "log.message.timestamp.after.max.ms",
    "log.message.timestamp.before.max.ms",
    "log.message.timestamp.type",
    "log.preallocate",
    "log.remote.copy.lag.bytes",
    "log.remote.copy.lag.ms",
    "log.retention.bytes",
    "log.retention.ms",
    "log.roll.jitter.ms",
    "log.roll.ms",
    "log.segment.bytes",
    "log.segment.delete.delay.ms",
    "max.connection.creation.rate",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
    "max.decompressed.message.bytes",
    "message.max.bytes",
    "metric.reporters",
    "min.insync.replicas",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
    "producer.id.expiration.ms",
    "remote.fetch.max.wait.ms",
    "remote.list.offsets.request.timeout.ms",
    "remote.log.index.file.cache.total.size.bytes",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.copy.max.bytes.per.second",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.manager.fetch.max.bytes.per.second",
    "remote.log.manager.follower.thread.pool.size",
    "remote.log.reader.threads",
    "replica.alter.log.dirs.io.max.bytes.per.second",
    "share.coordinator.cached.buffer.max.bytes",
    "transaction.partition.verification.enable",
    "unclean.leader.election.enable",
];

/// Keys that only take effect when set per broker, sorted.
const PER_BROKER_KEYS: &[&str] = &[
    "cordoned.log.dirs",
    "listener.security.protocol.map",
    "listeners",
    "principal.builder.class",
    "sasl.enabled.mechanisms",
    "sasl.jaas.config",
    "sasl.kerberos.kinit.cmd",
    "sasl.kerberos.min.time.before.relogin",
    "sasl.kerberos.principal.to.local.rules",
    "sasl.kerberos.service.name",
    "sasl.kerberos.ticket.renew.jitter",
    "sasl.kerberos.ticket.renew.window.factor",
    "sasl.login.refresh.buffer.seconds",
    "sasl.login.refresh.min.period.seconds",
    "sasl.login.refresh.window.factor",
    "sasl.login.refresh.window.jitter",
    "sasl.mechanism.inter.broker.protocol",
    "ssl.cipher.suites",
    "ssl.client.auth",
    "ssl.enabled.protocols",
    "ssl.endpoint.identification.algorithm",
    "ssl.engine.factory.class",
    "ssl.key.password",
    "ssl.keymanager.algorithm",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.protocol",
    "ssl.provider",
    "ssl.secure.random.implementation",
    "ssl.trustmanager.algorithm",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

/// The per-broker keys that also need a listener prefix.
// Kafka: DynamicBrokerConfig.DYNAMIC_SECURITY_CONFIGS.
const PER_LISTENER_KEYS: &[&str] = &[
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

/// Returns why a broker of the newest release ignores a per-broker or cluster-wide dynamic config, or `None` if it
/// accepts it. Unknown keys accept any value.
pub(crate) fn ignore_reason(key: &str, value: &str, is_cluster_wide: bool) -> Option<String> {
    let exact_definition = config(Scope::Broker, key).filter(|definition| definition.is_in_latest_release());
    let has_listener_prefix = key.starts_with("listener.name.");
    let is_per_broker = PER_BROKER_KEYS.binary_search(&key).is_ok();
    if exact_definition.is_some() && !is_per_broker && CLUSTER_WIDE_KEYS.binary_search(&key).is_err() {
        return Some("it is read from the configuration file only".to_owned());
    }
    if PER_LISTENER_KEYS.contains(&key) {
        return Some("it has to be set for a listener, as listener.name.LISTENER.KEY".to_owned());
    }
    let bare_name = definition(ConfigResourceType::BROKER, key).map_or(key, |definition| definition.name);
    if is_cluster_wide && (is_per_broker || (has_listener_prefix && PER_BROKER_KEYS.binary_search(&bare_name).is_ok()))
    {
        return Some("it has to be set per broker".to_owned());
    }
    valid_values::dynamic_value_error(exact_definition?, value)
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
            ("log.message.format.version", "2.8", true, true),
        ] {
            let found = ignore_reason(key, value, is_cluster_wide);
            assert_eq!(found.is_none(), is_accepted, "{key}={value}: {found:?}");
        }
    }

    #[test]
    fn names_are_sorted() {
        assert!(CLUSTER_WIDE_KEYS.is_sorted() && PER_BROKER_KEYS.is_sorted());
    }
}
