//! The range of each numeric config in which clients and brokers keep working. Kafka accepts far
//! more, such as one connection for a whole broker.

use crate::kafka::configs::{ConfigKey, parse_java_double};

const SECOND: f64 = 1000.0;
const MINUTE: f64 = 60.0 * SECOND;
const DAY: f64 = 24.0 * 60.0 * MINUTE;
const KIB: f64 = 1024.0;
const MIB: f64 = 1024.0 * KIB;

/// In bytes per second. Below it, a client or a background task no longer gets anywhere.
pub(in crate::diff::risk) const MIN_BYTE_RATE: f64 = 100_000.0;

/// Whether a config moves out of its range, or further out of it.
///
/// `name` is that of the topic config, if there is one. `old` is `None` if it is not a number.
pub(super) fn leaves_working_range(
    name: &str,
    definition: Option<&ConfigKey>,
    old: Option<f64>,
    new: f64,
) -> bool {
    if is_switched_off(name, new) {
        return false;
    }
    let is_lower = old.is_none_or(|old| new < old || is_switched_off(name, old));
    let is_higher = old.is_none_or(|old| new > old);

    let floor = explicit_floor(name).or_else(|| floor_from_default(definition?));
    (is_lower && floor.is_some_and(|floor| new < floor))
        || (is_higher && ceiling(name).is_some_and(|ceiling| new > ceiling))
}

/// Whether a value stands for no limit, or for a choice that Kafka makes.
fn is_switched_off(name: &str, value: f64) -> bool {
    value < 0.0 || (name == "connections.max.reauth.ms" && value == 0.0)
}

/// A floor of zero says that every value works.
fn explicit_floor(name: &str) -> Option<f64> {
    Some(match name {
        // A producer's batches have up to 16 KiB by default, and its requests up to 1 MiB.
        "max.message.bytes" | "max.decompressed.message.bytes" => 64.0 * KIB,
        "socket.request.max.bytes" | "queued.max.request.bytes" => MIB,
        "message.timestamp.after.max.ms"
        | "message.timestamp.before.max.ms"
        | "message.timestamp.difference.max.ms" => MINUTE,

        // Each segment takes file descriptors and memory maps, until the broker runs out of them.
        "segment.bytes" | "internal.segment.bytes" => 8.0 * MIB,
        "segment.ms" | "max.compaction.lag.ms" => MINUTE,
        // A consumer that is slower than this misses deletions.
        "delete.retention.ms" => MINUTE,

        "max.connections" => 200.0,
        "max.connections.per.ip" => 20.0,
        "max.connection.creation.rate" => 5.0,
        "connections.max.idle.ms" | "connections.max.reauth.ms" => 10.0 * SECOND,
        "num.io.threads" | "num.network.threads" => 2.0,
        "queued.max.requests" => 10.0,

        // Kafka: kafka-reassign-partitions.sh asks for a throttle of at least 1 KB/s. Replicas in
        // the ISR are not throttled.
        "leader.replication.throttled.rate"
        | "follower.replication.throttled.rate"
        | "replica.alter.log.dirs.io.max.bytes.per.second" => KIB,
        "log.cleaner.io.max.bytes.per.second"
        | "remote.log.manager.copy.max.bytes.per.second"
        | "remote.log.manager.fetch.max.bytes.per.second" => MIN_BYTE_RATE,

        // Brokers refuse a client that asks for more, and these are the clients' defaults.
        "group.max.session.timeout.ms" => 45.0 * SECOND,
        "transaction.max.timeout.ms" => MINUTE,
        // A producer retries for two minutes, and relies on its ID meanwhile.
        "producer.id.expiration.ms" => 2.0 * MINUTE,
        "group.max.size"
        | "group.consumer.max.size"
        | "group.share.max.size"
        | "group.streams.max.size"
        | "share.fetch.max.fetch.records" => 10.0,

        // An ordinary pause would fence a broker, or shrink an ISR.
        "broker.session.timeout.ms" | "replica.lag.time.max.ms" => 3.0 * SECOND,
        "server.max.startup.time.ms" => MINUTE,
        "transaction.state.log.min.isr" | "share.coordinator.state.topic.min.isr" => 2.0,

        // These cost throughput at worst.
        "flush.messages" | "flush.ms" | "max.incremental.fetch.session.cache.slots" => 0.0,
        // The newest snapshot, and the log after it, are always kept.
        "metadata.max.retention.bytes" | "metadata.max.retention.ms" => 0.0,
        _ => return None,
    })
}

/// A value that is a thousand times too small has usually been given in the wrong unit.
fn floor_from_default(definition: &ConfigKey) -> Option<f64> {
    /// What is waited for, or a lower bound, may well be zero.
    const MAY_BE_ZERO: [&str; 12] = [
        "backoff", "delay", "interval", "jitter", "lag", "level", "linger", "min", "ratio",
        "refresh", "replicas", "wait",
    ];
    let default = parse_java_double(definition.default_value()?)?;
    let has_word = |word: &str| definition.name.split('.').any(|part| part == word);
    if default <= 0.0 || MAY_BE_ZERO.into_iter().any(has_word) {
        return None;
    }
    if has_word("timeout") {
        return Some(default / 10.0);
    }
    // A thousandth is itself too small.
    Some(default / 999.0)
}

fn ceiling(name: &str) -> Option<f64> {
    Some(match name {
        // Nothing is compacted or deleted any more, and the disks fill up.
        "min.cleanable.dirty.ratio" => 0.99,
        "log.cleaner.backoff.ms" | "log.retention.check.interval.ms" => DAY,
        // Brokers refuse a consumer with the default session timeout.
        "group.min.session.timeout.ms" => 45.0 * SECOND,
        // The default session would expire between two heartbeats.
        "broker.heartbeat.interval.ms" => 8.0 * SECOND,
        "num.partitions" => 1000.0,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::codes::ConfigResourceType;
    use crate::kafka::configs::{self, DangerousConfig, Scope};

    /// No fraction of such a default is small, so somebody has to decide.
    #[test]
    fn every_config_without_a_limit_by_default_has_a_floor() {
        let mut undecided = Vec::new();
        for config in configs::all() {
            let is_inherited = configs::inheriting_topic_configs(config.name).next().is_some();
            if config.scope == Scope::Broker && is_inherited {
                continue;
            }
            let default = config.default_value().and_then(parse_java_double);
            let is_unlimited = default.is_some_and(|it| it > 2e9 || it == -1.0);
            let is_limit = config.name.contains("max") || config.name.starts_with("flush");
            let danger = DangerousConfig::of(ConfigResourceType::TOPIC, config.name);
            if is_unlimited
                && is_limit
                && danger != Some(DangerousConfig::Retention)
                && explicit_floor(config.name).is_none()
            {
                undecided.push(config.name);
            }
        }
        assert_eq!(undecided, [] as [&str; 0]);
    }

    #[test]
    fn kafkas_defaults_are_in_range() {
        for config in configs::all() {
            if let Some(default) = config.default_value().and_then(parse_java_double) {
                assert!(
                    !leaves_working_range(config.name, Some(config), None, default),
                    "{config:?}"
                );
            }
        }
    }
}
