//! Which config values a broker accepts.
//!
//! Kafka: `ConfigDef.parseType`, the validators of `LogConfig` in 4.4.0, and in `validators.json` those of
//! `AbstractKafkaConfig`, each under the first sampled release that has it.

use super::{Config, Scope, Type, config};
use crate::kafka::releases::Release;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::sync::LazyLock;

const ANY: i64 = i64::MAX;

/// The minimum and maximum of numeric topic configs with a narrower range than their type.
const BOUNDS: &[(&str, i64, i64)] = &[
    ("compression.gzip.level", -1, 9),
    ("compression.lz4.level", 1, 17),
    ("compression.zstd.level", -131_072, 22),
    ("delete.retention.ms", 0, ANY),
    ("file.delete.delay.ms", 0, ANY),
    ("flush.messages", 1, ANY),
    ("flush.ms", 0, ANY),
    ("index.interval.bytes", 0, ANY),
    ("local.retention.bytes", -2, ANY),
    ("local.retention.ms", -2, ANY),
    ("max.compaction.lag.ms", 1, ANY),
    ("max.decompressed.message.bytes", 1, 2_147_483_639),
    ("max.message.bytes", 0, ANY),
    ("message.timestamp.after.max.ms", 0, ANY),
    ("message.timestamp.before.max.ms", 0, ANY),
    ("min.compaction.lag.ms", 0, ANY),
    ("min.insync.replicas", 1, ANY),
    ("remote.copy.lag.bytes", -1, ANY),
    ("remote.copy.lag.ms", -1, ANY),
    ("retention.ms", -1, ANY),
    ("segment.bytes", SEGMENT, ANY),
    ("segment.index.bytes", 4, ANY),
    ("segment.jitter.ms", 0, ANY),
    ("segment.ms", 1, ANY),
];

/// The minimum segment.bytes from 4.1 on, and before 4.1.
// Kafka: KAFKA-19080.
const SEGMENT: i64 = 1_048_576;
const OLD_SEGMENT: i64 = 14;

/// The allowed values of a topic config, or of each item if it is a list.
const WORDS: &[(&str, &[&str])] = &[
    ("cleanup.policy", &["compact", "delete"]),
    ("compression.type", &["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]),
    ("message.timestamp.type", &["CreateTime", "LogAppendTime"]),
];

/// What a validator accepts beyond the config's type.
#[derive(Clone, Debug, PartialEq)]
enum Accepts {
    Anything,
    /// An inclusive range. Kafka compares as doubles, also for integers.
    Range(f64, f64),
    OneOf(Vec<&'static str>),
}

impl Accepts {
    /// Parses a validator as Kafka prints it: `[1,...]`, `[0,...,0.5]` or `[compact, delete]`.
    fn parse(text: &'static str) -> Option<Self> {
        let items: Vec<&str> = text.strip_prefix('[')?.strip_suffix(']')?.split(',').map(str::trim).collect();
        Some(match items.as_slice() {
            [min, "..."] => Self::Range(min.parse().ok()?, f64::INFINITY),
            [min, "...", max] => Self::Range(min.parse().ok()?, max.parse().ok()?),
            _ => Self::OneOf(items),
        })
    }

    fn for_topic(key: &str) -> Self {
        if let Some((_, min, max)) = BOUNDS.iter().find(|(name, ..)| *name == key) {
            Self::Range(*min as f64, if *max == ANY { f64::INFINITY } else { *max as f64 })
        } else if let Some((_, allowed)) = WORDS.iter().find(|(name, _)| *name == key) {
            Self::OneOf(allowed.to_vec())
        } else if key.ends_with(".ratio") {
            Self::Range(0.0, 1.0)
        } else {
            Self::Anything
        }
    }

    /// `None` for `release` means the newest.
    fn for_broker(key: &str, release: Option<Release>) -> Self {
        // Its validator does not print a range, and is that of the topic config.
        if key == GZIP_LEVEL {
            return Self::for_topic(key);
        }
        let mut known = BROKER_VALIDATORS.get(key).into_iter().flatten();
        let found = known.rfind(|(since, _)| release.is_none_or(|release| **since <= release));
        found.map_or(Self::Anything, |(_, accepts)| accepts.clone())
    }
}

const GZIP_LEVEL: &str = "compression.gzip.level";

static BROKER_VALIDATORS: LazyLock<BTreeMap<&str, BTreeMap<Release, Accepts>>> = LazyLock::new(|| {
    #[derive(Deserialize)]
    struct Entry<'a> {
        name: &'a str,
        accepts: BTreeMap<&'a str, &'a str>,
    }
    let entries: Vec<Entry<'static>> = serde_json::from_str(include_str!("validators.json"))
        .expect("the validators are part of the program, and a test reads them");
    let parse = |(release, text): (&str, &'static str)| Some((release.parse().ok()?, Accepts::parse(text)?));
    entries.into_iter().map(|entry| (entry.name, entry.accepts.into_iter().filter_map(parse).collect())).collect()
});

/// Returns why a broker of the newest release rejects a topic config value, or `None` if it accepts it. Unknown keys
/// accept any value.
pub fn refusal(key: &str, value: &str) -> Option<String> {
    let definition = config(Scope::Topic, key).filter(|definition| definition.is_current())?;
    if key == "segment.bytes" && value.trim().parse().is_ok_and(|bytes| (OLD_SEGMENT..SEGMENT).contains(&bytes)) {
        return Some(format!("Kafka 4.1 and later require at least {SEGMENT} (earlier releases: {OLD_SEGMENT})"));
    }
    check(definition, value, &Accepts::for_topic(key))
}

/// Returns why a node of `release` does not start with this value in its `server.properties`, or `None` if it does.
/// Only the type, range and allowed words are checked, and not how configs depend on each other.
pub fn static_refusal(definition: &Config, value: &str, release: Release) -> Option<String> {
    // Kafka: a ConfigProvider replaces variables before the value is parsed.
    if !definition.in_release(release) || value.contains("${") {
        return None;
    }
    check(definition, value, &Accepts::for_broker(definition.name, Some(release)))
}

/// Like [`refusal`], for a dynamic broker config.
pub(super) fn dynamic_refusal(definition: &Config, value: &str) -> Option<String> {
    check(definition, value, &Accepts::for_broker(definition.name, None))
}

fn check(definition: &Config, value: &str, accepts: &Accepts) -> Option<String> {
    // Java trims every character up to the space.
    let value = value.trim_matches(|c| c <= ' ');
    let integer =
        |bits: u8, parsed: Option<f64>| parsed.ok_or_else(|| format!("it must be a whole number of {bits} bits"));
    let number = match definition.kind {
        Type::Short => integer(16, value.parse::<i16>().ok().map(f64::from)),
        Type::Int => integer(32, value.parse::<i32>().ok().map(f64::from)),
        Type::Long => integer(64, value.parse::<i64>().ok().map(|number| number as f64)),
        // Java allows a type suffix.
        Type::Double => {
            let bare = value.strip_suffix(['f', 'F', 'd', 'D']).unwrap_or(value);
            bare.parse().map_err(|_| "it must be a number".to_owned())
        }
        Type::Boolean if value.eq_ignore_ascii_case("true") || value.eq_ignore_ascii_case("false") => return None,
        Type::Boolean => return Some("it must be true or false".to_owned()),
        Type::List if value.is_empty() => return None,
        Type::List if definition.name.ends_with(".throttled.replicas") => return throttled(value),
        Type::List => return value.split(',').find_map(|item| one_of(item.trim(), accepts)),
        Type::String => return one_of(value, accepts),
        Type::Class | Type::Password => return None,
    };
    match (number, accepts) {
        (Err(reason), _) => Some(reason),
        (Ok(0.0), _) if definition.name == GZIP_LEVEL => Some("it must be -1, or 1 to 9".to_owned()),
        // NaN passes Java's range check too, because both comparisons are false.
        (Ok(number), Accepts::Range(min, _)) if number < *min => Some(format!("it must be {min} or more")),
        (Ok(number), Accepts::Range(_, max)) if number > *max => Some(format!("it must be {max} or less")),
        _ => None,
    }
}

fn one_of(word: &str, accepts: &Accepts) -> Option<String> {
    let Accepts::OneOf(allowed) = accepts else { return None };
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

    /// Reads the file by itself, and tries each bound in each release from the one that has it to the next change.
    #[test]
    fn every_broker_range_takes_its_bounds_and_refuses_what_lies_beyond() {
        let entries: Vec<serde_json::Value> = serde_json::from_str(include_str!("validators.json")).unwrap();
        for entry in &entries {
            let definition = config(Scope::Broker, entry["name"].as_str().unwrap()).unwrap();
            let mut tried = 0;
            for release in super::super::SAMPLED.into_iter().filter(|release| definition.in_release(*release)) {
                let mut ranges = entry["accepts"].as_object().unwrap().iter();
                let found = ranges.rfind(|(since, _)| since.parse::<Release>().unwrap() <= release);
                let Some((_, range)) = found else { continue };
                let items: Vec<&str> = range.as_str().unwrap().trim_matches(['[', ']']).split(',').collect();
                let beyond = |bound: &str, sign: i64| match definition.kind {
                    Type::Double => (bound.parse::<f64>().unwrap() + sign as f64 * 0.001).to_string(),
                    _ => (bound.parse::<i64>().unwrap() + sign).to_string(),
                };
                let (inside, outside) = match items[..] {
                    [min, "..."] => (vec![min], vec![beyond(min, -1)]),
                    [min, "...", max] => (vec![min, max], vec![beyond(min, -1), beyond(max, 1)]),
                    _ => (items.clone(), vec!["other".to_owned()]),
                };
                let name = definition.name;
                for value in inside {
                    assert_eq!(static_refusal(definition, value, release), None, "{name}={value} on {release}");
                }
                for value in outside {
                    assert!(static_refusal(definition, &value, release).is_some(), "{name}={value} on {release}");
                }
                tried += 1;
            }
            assert!(tried > 0, "{}", definition.name);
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
