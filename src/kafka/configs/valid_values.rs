//! Which config values a broker accepts.
//!
//! Kafka: `ConfigDef.parseType`, in `configs.json` the validators of `LogConfig` in 4.4.0, and in
//! `validators.json` those of `AbstractKafkaConfig`, each under the first sampled release that has
//! it.

use super::{ConfigKey, Scope, Type, all, exact_definition};
use crate::kafka::releases::{NEWEST_RELEASE, Release, ReleaseRange};
use crate::kafka::secrets::is_masked_value;
use foldhash::HashMap;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The minimum segment.bytes from 4.1 on, and before 4.1.
// Kafka: KAFKA-19080.
const MIN_SEGMENT_BYTES: i64 = 1_048_576;
const OLD_MIN_SEGMENT_BYTES: i64 = 14;

/// What a validator accepts beyond the config's type.
#[derive(Clone, Debug, PartialEq)]
enum Validator {
    Anything,
    /// An inclusive range. Kafka compares as doubles, also for integers.
    Range(f64, f64),
    OneOf(Vec<&'static str>),
}

impl Validator {
    /// Parses a validator as Kafka prints it: `[1,...]`, `[0,...,0.5]` or `[compact, delete]`.
    fn parse(text: &'static str) -> Option<Self> {
        let items: Vec<&str> =
            text.strip_circumfix('[', ']')?.split(',').map(str::trim_ascii).collect();
        Some(match items.as_slice() {
            [min, "..."] => Self::Range(min.parse().ok()?, f64::INFINITY),
            [min, "...", max] => Self::Range(min.parse().ok()?, max.parse().ok()?),
            _ => Self::OneOf(items),
        })
    }

    fn for_topic(key: &str) -> Self {
        exact_definition(Scope::Topic, key)
            .and_then(|definition| Self::parse(definition.accepts?))
            .unwrap_or(Self::Anything)
    }

    fn for_broker(key: &str, release: Release) -> Self {
        // Its validator does not print a range, and is that of the topic config.
        if key == GZIP_LEVEL_KEY {
            return Self::for_topic(key);
        }
        // The ranges were first sampled in 3.6.
        let release = release.max(Release::new(3, 6));
        let mut known = BROKER_VALIDATORS.get(key).into_iter().flatten();
        let found = known.rfind(|(since, _)| **since <= release);
        found.map_or(Self::Anything, |(_, validator)| validator.clone())
    }
}

const GZIP_LEVEL_KEY: &str = "compression.gzip.level";

/// The topic configs of the newest release.
static TOPIC_VALIDATORS: LazyLock<HashMap<&str, (&ConfigKey, Validator)>> = LazyLock::new(|| {
    let current = all().iter().filter(|it| it.scope == Scope::Topic && it.is_in_latest_release());
    current.map(|it| (it.name, (it, Validator::for_topic(it.name)))).collect()
});

static BROKER_VALIDATORS: LazyLock<BTreeMap<&str, BTreeMap<Release, Validator>>> =
    LazyLock::new(|| {
        #[derive(Deserialize)]
        struct Entry<'a> {
            name: &'a str,
            accepts: BTreeMap<&'a str, &'a str>,
        }
        let entries: Vec<Entry<'static>> = serde_json::from_str(include_str!("validators.json"))
            .expect("the validators are part of the program, and a test reads them");
        let parse = |(release, text): (&str, &'static str)| {
            Some((release.parse().ok()?, Validator::parse(text)?))
        };
        entries
            .into_iter()
            .map(|entry| (entry.name, entry.accepts.into_iter().filter_map(parse).collect()))
            .collect()
    });

/// The release that began to reject a topic config value which earlier ones accept.
pub(crate) fn first_release_rejecting(key: &str, value: &str) -> Option<Release> {
    let bytes: i64 = value.trim_ascii().parse().ok()?;
    let is_small = (OLD_MIN_SEGMENT_BYTES..MIN_SEGMENT_BYTES).contains(&bytes);
    (key == "segment.bytes" && is_small).then_some(Release::new(4, 1))
}

/// Returns why a broker of the newest release rejects a topic config value, or `None` if it accepts
/// it. Unknown keys accept any value.
pub(crate) fn topic_value_error(key: &str, value: &str) -> Option<String> {
    let (definition, validator) = TOPIC_VALIDATORS.get(key)?;
    if first_release_rejecting(key, value).is_some() {
        return Some(format!(
            "Kafka 4.1 and later require at least {MIN_SEGMENT_BYTES} (earlier releases: \
             {OLD_MIN_SEGMENT_BYTES})"
        ));
    }
    find_value_error(definition, value, validator)
}

/// Returns why a node of `release` does not start with this value in its `server.properties`, or
/// `None` if it does. Only the type, range and allowed words are checked, and not how configs
/// depend on each other.
pub(super) fn static_value_error(
    definition: &ConfigKey,
    value: &str,
    release: Release,
) -> Option<String> {
    // Kafka: a ConfigProvider replaces variables before the value is parsed.
    // A masked value needs no exception: what is checked here is only masked if it is invalid.
    if !definition.exists_in_release(release) || value.contains("${") {
        return None;
    }
    find_value_error(definition, value, &Validator::for_broker(definition.name, release))
        .or_else(|| empty_entry_error(definition, value, release))
}

// Kafka: ConfigDef.ValidList, which checks every list from 4.2 on (KIP-1161), and
// ControllerQuorumBootstrapServersValidator.
fn empty_entry_error(definition: &ConfigKey, value: &str, release: Release) -> Option<String> {
    const REQUIRED: [&str; 6] = [
        "listeners",
        "advertised.listeners",
        "controller.listener.names",
        "log.dir",
        "log.dirs",
        "process.roles",
    ];
    let name = definition.name;
    let is_checked = release >= Release::new(4, 2) || name == "controller.quorum.bootstrap.servers";
    let is_required = REQUIRED.contains(&name)
        || name.ends_with(".assignors")
        || name.ends_with(".rebalance.protocols");
    let reason = match value.trim_ascii() {
        "" if is_required => "it must not be empty",
        list if list.contains(',')
            && list.split(',').any(|entry| entry.trim_ascii().is_empty()) =>
        {
            "it has an extra comma"
        }
        _ => return None,
    };
    (is_checked && definition.kind == Type::List).then(|| reason.to_owned())
}

/// Whether the default of a broker config has this word, or some release allows it there, in any
/// case.
pub(crate) fn is_known_word(definition: &ConfigKey, word: &str) -> bool {
    let validators = BROKER_VALIDATORS.get(definition.name).into_iter().flat_map(BTreeMap::values);
    let allowed = validators.flat_map(|validator| {
        if let Validator::OneOf(allowed) = validator { &allowed[..] } else { &[] }
    });
    let defaults = definition.default_value().unwrap_or_default().split(',');
    allowed.copied().chain(defaults).any(|known| known.trim_ascii().eq_ignore_ascii_case(word))
}

/// Returns why the brokers of all these releases reject the value of a dynamic config. `None` if
/// any of them may accept it.
pub(super) fn dynamic_value_error(
    definition: &ConfigKey,
    value: &str,
    releases: ReleaseRange,
) -> Option<String> {
    // A bundle masks a variable whose path looks like a secret.
    if has_provider_variable(value) || is_masked_value(value) {
        return None;
    }
    // The ranges of a release that we do not know may be wider.
    if releases.newest > NEWEST_RELEASE {
        return find_value_error(definition, value, &Validator::Anything);
    }

    let error_in = |release| {
        find_value_error(definition, value, &Validator::for_broker(definition.name, release))
    };
    error_in(releases.oldest)?;
    error_in(releases.newest)
}

/// Like [`dynamic_value_error`], for a config of a topic, a group or client metrics.
pub(super) fn resource_value_error(
    definition: &ConfigKey,
    value: &str,
    releases: ReleaseRange,
) -> Option<String> {
    // Only the ranges of topics are known, and those of other releases may be wider.
    let has_known_ranges = definition.scope == Scope::Topic
        && releases.oldest >= Release::new(3, 6)
        && releases.newest <= NEWEST_RELEASE;
    if !has_known_ranges {
        return find_value_error(definition, value, &Validator::Anything);
    }
    if first_release_rejecting(definition.name, value) > Some(releases.oldest) {
        return None;
    }
    topic_value_error(definition.name, value)
}

/// Whether a config provider supplies a value, or a part of it (KIP-421).
// Kafka: ConfigTransformer replaces only ${PROVIDER:KEY} and ${PROVIDER:PATH:KEY}.
pub(crate) fn has_provider_variable(value: &str) -> bool {
    let mut variables = value.split("${").skip(1).filter_map(|rest| rest.split_once('}'));
    variables.any(|(name, _)| name.contains(':'))
}

fn find_value_error(definition: &ConfigKey, value: &str, validator: &Validator) -> Option<String> {
    let value = crate::log::java_text::trim(value);
    let integer = |bits: u8, parsed: Option<f64>| {
        parsed.ok_or_else(|| format!("it must be a {bits}-bit integer"))
    };
    let number = match definition.kind {
        Type::Short => integer(16, value.parse::<i16>().ok().map(f64::from)),
        Type::Int => integer(32, value.parse::<i32>().ok().map(f64::from)),
        Type::Long => integer(64, value.parse::<i64>().ok().map(|number| number as f64)),
        Type::Double => parse_java_double(value).ok_or_else(|| "it must be a number".to_owned()),
        Type::Boolean
            if value.eq_ignore_ascii_case("true") || value.eq_ignore_ascii_case("false") =>
        {
            return None;
        }
        Type::Boolean => return Some("it must be true or false".to_owned()),
        Type::List if value.is_empty() => return None,
        Type::List if definition.name.ends_with(".throttled.replicas") => {
            return throttled_replicas_error(value);
        }
        Type::List => {
            return value.split(',').find_map(|item| one_of_error(item.trim_ascii(), validator));
        }
        Type::String => return one_of_error(value, validator),
        Type::Class | Type::Password => return None,
    };
    match (number, validator) {
        (Err(reason), _) => Some(reason),
        (Ok(0.0), _) if definition.name == GZIP_LEVEL_KEY => {
            Some("it must be -1, or 1 to 9".to_owned())
        }
        // NaN passes Java's range check too, because both comparisons are false.
        (Ok(number), Validator::Range(min, _)) if number < *min => {
            Some(format!("it must be {min} or more"))
        }
        (Ok(number), Validator::Range(_, max)) if number > *max => {
            Some(format!("it must be {max} or less"))
        }
        _ => None,
    }
}

// Java: Double.parseDouble allows a type suffix.
pub(crate) fn parse_java_double(text: &str) -> Option<f64> {
    text.trim_suffix(['f', 'F', 'd', 'D']).parse().ok()
}

fn one_of_error(value: &str, validator: &Validator) -> Option<String> {
    let Validator::OneOf(allowed) = validator else { return None };
    (!allowed.contains(&value)).then(|| format!("it must be one of {}", allowed.join(", ")))
}

// Kafka: ThrottledReplicaListValidator.
fn throttled_replicas_error(value: &str) -> Option<String> {
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    let pair = |part: &str| {
        let part = part.trim_ascii();
        let pair = part.split_once(':');
        part.is_empty()
            || pair.is_some_and(|(partition, broker)| digits(partition) && digits(broker))
    };
    let is_accepted = value == "*" || value.split(',').all(pair);
    (!is_accepted).then(|| "it must be * or a list of PARTITION:BROKER".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::configs::all;

    // Each was given to LogConfig.fromProps of 4.4.0.
    #[test]
    fn topic_values_are_validated_like_kafka() {
        for (key, value, is_accepted) in [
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
            let error = topic_value_error(key, value);
            assert_eq!(error.is_none(), is_accepted, "{key}={value}: {error:?}");
        }
    }

    /// Reads the file by itself, and tries each bound in each release from the one that has it to
    /// the next change.
    #[test]
    fn broker_ranges_accept_bounds_and_reject_values_beyond() {
        let entries: Vec<serde_json::Value> =
            serde_json::from_str(include_str!("validators.json")).unwrap();
        for entry in &entries {
            let definition =
                exact_definition(Scope::Broker, entry["name"].as_str().unwrap()).unwrap();
            let mut tried = 0;
            for release in super::super::SAMPLED_RELEASES
                .into_iter()
                .filter(|release| definition.exists_in_release(*release))
            {
                let mut ranges = entry["accepts"].as_object().unwrap().iter();
                let found = ranges.rfind(|(since, _)| since.parse::<Release>().unwrap() <= release);
                let Some((_, range)) = found else { continue };
                let items: Vec<&str> =
                    range.as_str().unwrap().trim_matches(['[', ']']).split(',').collect();
                let beyond = |bound: &str, sign: i64| match definition.kind {
                    Type::Double => {
                        (bound.parse::<f64>().unwrap() + sign as f64 * 0.001).to_string()
                    }
                    _ => (bound.parse::<i64>().unwrap() + sign).to_string(),
                };
                let (inside, outside) = match items[..] {
                    [min, "..."] => (vec![min], vec![beyond(min, -1)]),
                    [min, "...", max] => (vec![min, max], vec![beyond(min, -1), beyond(max, 1)]),
                    _ => (items.clone(), vec!["other".to_owned()]),
                };
                let name = definition.name;
                for value in inside {
                    assert_eq!(
                        static_value_error(definition, value, release),
                        None,
                        "{name}={value} on {release}"
                    );
                }
                for value in outside {
                    assert!(
                        static_value_error(definition, &value, release).is_some(),
                        "{name}={value} on {release}"
                    );
                }
                tried += 1;
            }
            assert!(tried > 0, "{}", definition.name);
        }
    }

    #[test]
    fn defaults_are_valid_and_validators_are_known() {
        for config in all().iter().filter(|c| c.scope == Scope::Topic && c.is_in_latest_release()) {
            let name = config.name;
            if let Some(default) = config.default_value() {
                assert_eq!(topic_value_error(name, default), None, "{name}");
            }
            let known = Validator::for_topic(name) != Validator::Anything
                || name.ends_with(".throttled.replicas");
            assert_eq!(config.has_validator, known, "{name}");
        }
    }
}
