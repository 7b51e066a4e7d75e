//! Which config values a broker accepts.
//!
//! Kafka: the validators of `LogConfig` and `AbstractKafkaConfig` in 4.4.0, and `ConfigDef.parseType`.

use super::{Config, Scope, Type, config};

const ANY: i64 = i64::MAX;

/// The minimum and maximum of numeric configs with a narrower range than their type.
const BOUNDS: &[(&str, i64, i64)] = &[
    ("background.threads", 1, ANY),
    ("compression.gzip.level", -1, 9),
    ("compression.lz4.level", 1, 17),
    ("compression.zstd.level", -131_072, 22),
    ("delete.retention.ms", 0, ANY),
    ("file.delete.delay.ms", 0, ANY),
    ("flush.messages", 1, ANY),
    ("flush.ms", 0, ANY),
    ("group.consumer.assignment.interval.ms", 0, ANY),
    ("group.coordinator.cached.buffer.max.bytes", 524_288, ANY),
    ("group.share.assignment.interval.ms", 0, ANY),
    ("group.streams.assignment.interval.ms", 0, ANY),
    ("index.interval.bytes", 0, ANY),
    ("local.retention.bytes", -2, ANY),
    ("local.retention.ms", -2, ANY),
    ("log.cleaner.backoff.ms", 0, ANY),
    ("log.cleaner.delete.retention.ms", 0, ANY),
    ("log.cleaner.io.buffer.size", 0, ANY),
    ("log.cleaner.max.compaction.lag.ms", 1, ANY),
    ("log.cleaner.min.compaction.lag.ms", 0, ANY),
    ("log.cleaner.threads", 0, ANY),
    ("log.flush.interval.messages", 1, ANY),
    ("log.index.interval.bytes", 0, ANY),
    ("log.index.size.max.bytes", 4, ANY),
    ("log.local.retention.bytes", -2, ANY),
    ("log.local.retention.ms", -2, ANY),
    ("log.message.timestamp.after.max.ms", 0, ANY),
    ("log.message.timestamp.before.max.ms", 0, ANY),
    ("log.remote.copy.lag.bytes", -1, ANY),
    ("log.remote.copy.lag.ms", -1, ANY),
    ("log.segment.bytes", 1_048_576, ANY),
    ("log.segment.delete.delay.ms", 0, ANY),
    ("max.compaction.lag.ms", 1, ANY),
    ("max.connection.creation.rate", 0, ANY),
    ("max.connections", 0, ANY),
    ("max.connections.per.ip", 0, ANY),
    ("max.decompressed.message.bytes", 1, 2_147_483_639),
    ("max.message.bytes", 0, ANY),
    ("message.max.bytes", 0, ANY),
    ("message.timestamp.after.max.ms", 0, ANY),
    ("message.timestamp.before.max.ms", 0, ANY),
    ("min.compaction.lag.ms", 0, ANY),
    ("min.insync.replicas", 1, ANY),
    ("num.io.threads", 1, ANY),
    ("num.network.threads", 1, ANY),
    ("num.recovery.threads.per.data.dir", 1, ANY),
    ("num.replica.fetchers", 1, ANY),
    ("producer.id.expiration.ms", 1, ANY),
    ("remote.copy.lag.bytes", -1, ANY),
    ("remote.copy.lag.ms", -1, ANY),
    ("remote.fetch.max.wait.ms", 1, ANY),
    ("remote.list.offsets.request.timeout.ms", 1, ANY),
    ("remote.log.index.file.cache.total.size.bytes", 1, ANY),
    ("remote.log.manager.copier.thread.pool.size", 1, ANY),
    ("remote.log.manager.copy.max.bytes.per.second", 1, ANY),
    ("remote.log.manager.expiration.thread.pool.size", 1, ANY),
    ("remote.log.manager.fetch.max.bytes.per.second", 1, ANY),
    ("remote.log.manager.follower.thread.pool.size", 1, ANY),
    ("remote.log.reader.threads", 1, ANY),
    ("retention.ms", -1, ANY),
    ("segment.bytes", SEGMENT, ANY),
    ("segment.index.bytes", 4, ANY),
    ("segment.jitter.ms", 0, ANY),
    ("segment.ms", 1, ANY),
    ("share.coordinator.cached.buffer.max.bytes", 524_288, ANY),
];

/// The minimum segment.bytes from 4.1 on, and before 4.1.
// Kafka: KAFKA-19080.
const SEGMENT: i64 = 1_048_576;
const OLD_SEGMENT: i64 = 14;

/// The allowed values of a string config, or of each item in a list config.
const WORDS: &[(&str, &[&str])] = &[
    ("cleanup.policy", &["compact", "delete"]),
    ("compression.type", &["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]),
    ("log.cleanup.policy", &["compact", "delete"]),
    ("log.message.timestamp.type", &["CreateTime", "LogAppendTime"]),
    ("message.timestamp.type", &["CreateTime", "LogAppendTime"]),
];

/// Returns why a broker of the newest release rejects a topic config value, or `None` if it accepts it. Unknown keys
/// accept any value.
pub fn refusal(key: &str, value: &str) -> Option<String> {
    refused_by(config(Scope::Topic, key).filter(|definition| definition.is_current())?, value)
}

/// Like `refusal`, given the definition of a topic config or a dynamic broker config.
pub(super) fn refused_by(definition: &Config, value: &str) -> Option<String> {
    let key = definition.name;
    // Java trims every character up to the space.
    let value = value.trim_matches(|c| c <= ' ');
    match definition.kind {
        Type::Boolean => {
            let is = |word| value.eq_ignore_ascii_case(word);
            (!is("true") && !is("false")).then(|| "it must be true or false".to_owned())
        }
        Type::Short => number(key, value, i64::from(i16::MIN), i64::from(i16::MAX)),
        Type::Int => number(key, value, i64::from(i32::MIN), i64::from(i32::MAX)),
        Type::Long => number(key, value, i64::MIN, i64::MAX),
        Type::Double => ratio(value, key.ends_with("ratio")),
        Type::List if value.is_empty() => None,
        Type::List if key.ends_with(".throttled.replicas") => throttled(value),
        Type::List => value.split(',').find_map(|word| one_of(key, word.trim())),
        Type::String => one_of(key, value),
        Type::Class | Type::Password => None,
    }
}

fn number(key: &str, value: &str, least: i64, greatest: i64) -> Option<String> {
    let Some(number) = value.parse().ok().filter(|n| (least..=greatest).contains(n)) else {
        let bits = greatest.count_ones().saturating_add(1);
        return Some(format!("it must be a whole number of {bits} bits"));
    };
    let (_, from, to) = BOUNDS.iter().find(|(name, ..)| *name == key)?;
    match key {
        "segment.bytes" if (OLD_SEGMENT..SEGMENT).contains(&number) => {
            Some(format!("Kafka 4.1 and later require at least {SEGMENT} (earlier releases: {OLD_SEGMENT})"))
        }
        "compression.gzip.level" if number == 0 => Some("it must be -1, or 1 to 9".to_owned()),
        _ if number < *from => Some(format!("it must be {from} or more")),
        _ if number > *to => Some(format!("it must be {to} or less")),
        _ => None,
    }
}

/// Validates a double. If `part` is set, it must be between 0 and 1.
fn ratio(value: &str, part: bool) -> Option<String> {
    // Java allows a type suffix.
    let bare = value.strip_suffix(['f', 'F', 'd', 'D']).unwrap_or(value);
    match bare.parse::<f64>() {
        // NaN passes Java's range check, because both comparisons are false.
        Ok(ratio) if !part || ratio.is_nan() || (0.0..=1.0).contains(&ratio) => None,
        Ok(_) => Some("it must be 0 to 1".to_owned()),
        Err(_) if part => Some("it must be a number from 0 to 1".to_owned()),
        Err(_) => Some("it must be a number".to_owned()),
    }
}

fn one_of(key: &str, word: &str) -> Option<String> {
    let (_, allowed) = WORDS.iter().find(|(name, _)| *name == key)?;
    (!allowed.contains(&word)).then(|| format!("allowed are {}", allowed.join(", ")))
}

// Kafka: ThrottledReplicaListValidator.
fn throttled(value: &str) -> Option<String> {
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    let pair = |part: &str| {
        let part = part.trim();
        let pair = part.split_once(':');
        part.is_empty() || pair.is_some_and(|(partition, broker)| digits(partition) && digits(broker))
    };
    let taken = value == "*" || value.split(',').all(pair);
    (!taken).then(|| "it must be * or a list of PARTITION:BROKER".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::configs::all;

    // Each was given to LogConfig.fromProps of 4.4.0.
    #[test]
    fn values_are_refused_as_kafka_refuses_them() {
        for (key, value, taken) in [
            ("retention.ms", "forever", false),
            ("retention.ms", " 5 ", true),
            ("retention.ms", "", false),
            ("retention.ms", "+5", true),
            ("retention.ms", "1_000", false),
            ("retention.ms", "-1", true),
            ("retention.ms", "-2", false),
            ("segment.bytes", "16384", false),
            ("segment.bytes", "1048576", true),
            ("segment.bytes", "5000000000", false),
            ("cleanup.policy", "remove", false),
            ("cleanup.policy", "", true),
            ("cleanup.policy", "compact, delete", true),
            ("cleanup.policy", "delete,delete", true),
            ("cleanup.policy", "compact,,delete", false),
            ("compression.type", "ZSTD", false),
            ("compression.type", " zstd ", true),
            ("preallocate", "yes", false),
            ("preallocate", " TRUE ", true),
            ("min.cleanable.dirty.ratio", "1.5", false),
            ("min.cleanable.dirty.ratio", "0.5f", true),
            ("min.cleanable.dirty.ratio", "1e-1", true),
            ("message.timestamp.type", "createTime", false),
            ("min.insync.replicas", "0", false),
            ("compression.gzip.level", "0", false),
            ("compression.gzip.level", "10", false),
            ("compression.gzip.level", "-1", true),
            ("compression.lz4.level", "18", false),
            ("leader.replication.throttled.replicas", "*", true),
            ("leader.replication.throttled.replicas", "1:2,3:4", true),
            ("leader.replication.throttled.replicas", "nope", false),
            ("leader.replication.throttled.replicas", "", true),
            ("leader.replication.throttled.replicas", "*,1:2", false),
            ("local.retention.ms", "-3", false),
            ("no.such.key", "x", true),
            ("message.format.version", "zz", true),
        ] {
            let refused = refusal(key, value);
            assert_eq!(refused.is_none(), taken, "{key}={value}: {refused:?}");
        }
    }

    #[test]
    fn every_default_is_taken_and_every_validator_is_known() {
        for config in all().iter().filter(|c| c.scope == Scope::Topic && c.is_current()) {
            let name = config.name;
            if let Some(default) = config.default_value() {
                assert_eq!(refusal(name, default), None, "{name}");
            }
            let known = BOUNDS.iter().any(|(bound, ..)| *bound == name)
                || WORDS.iter().any(|(words, _)| *words == name)
                || name.ends_with(".throttled.replicas")
                || config.kind == Type::Double;
            assert_eq!(config.validator, known, "{name}");
        }
    }
}
