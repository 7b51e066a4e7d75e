//! The keys of a `server.properties` that Kafka does not read. It accepts any key, because plugins
//! take their settings from the same file, so a wrong name goes unnoticed.

use super::units::{Unit, split_unit};
use super::{ALLOW_EVERYONE_KEY, SUPER_USERS_KEY, Scope, Type, all, definition, exact_definition};
use crate::kafka::codes::ConfigResourceType;
use crate::log::java_text::without_invisible;
use itertools::Itertools as _;

/// What Kafka's own components and drafts read, outside the broker's list of configs. An entry that
/// ends in a dot is a prefix.
// Kafka: StandardAuthorizer, JmxReporter, AbstractConfig.instantiateConfigProviders and
// RemoteLogManagerConfig.
const COMPONENT_KEYS: [&str; 9] = [
    ALLOW_EVERYONE_KEY,
    "client.configs.max.bytes",
    "client.configs.policy.class.name",
    "config.providers.",
    "metrics.context.",
    "metrics.jmx.",
    "rlmm.config.",
    "rsm.config.",
    SUPER_USERS_KEY,
];

/// The beginnings of keys that a component reads only after a prefix, each with that prefix.
// Kafka: TopicBasedRemoteLogMetadataManagerConfig, which gets only the keys with its prefix.
const PREFIXED_KEYS: [(&str, &str); 5] = [
    ("remote.log.metadata.admin.", "rlmm.config."),
    ("remote.log.metadata.common.client.", "rlmm.config."),
    ("remote.log.metadata.consumer.", "rlmm.config."),
    ("remote.log.metadata.producer.", "rlmm.config."),
    ("remote.log.metadata.topic.", "rlmm.config."),
];

/// Keys that people expect brokers to have, each with the one that they do have.
const LOOK_ALIKES: [(&str, &str); 2] = [
    ("max.request.size", "message.max.bytes"),
    ("replication.factor", "default.replication.factor"),
];

/// The words that people add to a key without meaning another setting. Any other first word may be
/// the prefix of a plugin.
const FILLER_WORDS: [&str; 10] =
    ["class", "config", "default", "enable", "kafka", "log", "name", "server", "time", "topic"];
/// The first words that people leave out. Without any other, a key may well be that of a client.
const OMITTED_FIRST_WORDS: [&str; 6] = ["auto", "controller", "default", "log", "num", "ssl"];
/// The last words that people leave out. Any other says what the value stands for.
const OMITTED_LAST_WORDS: [&str; 5] = ["class", "enable", "location", "name", "names"];

/// With more typos, a key could as well be that of a plugin or of a later release.
const MAX_TYPOS: usize = 2;
/// Short keys are similar by chance, so they are allowed only one typo.
const MAX_SHORT_KEY_LEN: usize = 10;

/// What was meant by a key that Kafka does not read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum WrongKey {
    /// It is a topic config. Its broker config has another name, or there is none.
    TopicConfig { broker_key: Option<&'static str> },
    /// The known keys that are closest to it. Several may be one setting in different units.
    Misspelled(Vec<&'static str>),
    /// It resembles these keys, but differs in a word that may change its meaning.
    Similar(Vec<&'static str>),
    /// It is the key of one listener, whose name is not in lower case.
    Capitalized,
    /// Its component reads it only after this prefix.
    LacksPrefix(&'static str),
    /// It only looks like a known key, because it has an invisible character.
    Invisible,
}

/// The line that means what a line with a wrong key was meant to. Kafka may still reject its value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct CorrectedLine {
    pub key: String,
    /// The value in the unit of `key`. `None` if it stays as it is.
    pub converted_value: Option<i64>,
}

impl WrongKey {
    /// The broker configs that may have been meant.
    pub(crate) fn meant_keys(&self) -> &[&'static str] {
        match self {
            Self::TopicConfig { broker_key } => broker_key.as_slice(),
            Self::Misspelled(names) | Self::Similar(names) => names,
            Self::Capitalized | Self::LacksPrefix(_) | Self::Invisible => &[],
        }
    }

    /// `None` if it is not clear which setting was meant, or in which unit.
    pub(crate) fn correct(&self, key: &str, value: &str) -> Option<CorrectedLine> {
        let rename = |key: &str| Some(CorrectedLine { key: key.to_owned(), converted_value: None });
        let names = match self {
            Self::Capitalized => return rename(&key.to_ascii_lowercase()),
            Self::Invisible => return rename(&without_invisible(key)),
            Self::TopicConfig { broker_key } => return rename((*broker_key)?),
            Self::Similar(_) | Self::LacksPrefix(_) => return None,
            Self::Misspelled(names) => names,
        };
        if !names.iter().map(|name| split_unit(name).0).all_equal() {
            return None;
        }

        let key = with_dots(key);
        if let Some(name) = names.iter().find(|name| has_same_unit(&key, name)) {
            return rename(name);
        }

        // The largest unit gives the number that is easiest to check.
        let written_unit = split_unit(&key).1?;
        let amount = value.trim_ascii().parse().ok()?;
        let converted = names
            .iter()
            .filter_map(|name| Some((written_unit.convert(amount, split_unit(name).1?)?, *name)));
        let (amount, name) = converted.min()?;
        Some(CorrectedLine { key: name.to_owned(), converted_value: Some(amount) })
    }
}

/// Whether a wrong key ends in the unit of the known key `name`, or neither has one.
fn has_same_unit(key: &str, name: &str) -> bool {
    /// With a typo, a shorter word could be another unit, such as `mb` or `mo` for `ms`.
    const MIN_RECOGNIZABLE_LEN: usize = 5;
    let written = last_word(key);
    let expected = last_word(name);
    if written == expected || has_same_letters(key, name) {
        return true;
    }

    match (Unit::parse(written), Unit::parse(expected)) {
        (None, None) => true,
        (None, Some(_)) => {
            expected.len() >= MIN_RECOGNIZABLE_LEN
                && written.get(..1) == expected.get(..1)
                && strsim::osa_distance(written, expected) == 1
        }
        (written, expected) => written == expected,
    }
}

/// Whether any known release reads this key from a `server.properties`.
pub(crate) fn is_read_from_file(key: &str) -> bool {
    let matches = |known: &&str| key == *known || (known.ends_with('.') && key.starts_with(known));
    let is_known = definition(ConfigResourceType::BROKER, key).is_some();
    (is_known && !has_capitalized_listener(key)) || COMPONENT_KEYS.iter().any(matches)
}

/// Whether it is a known key behind a prefix such as `listener.name.EXTERNAL.`.
// Kafka: ListenerName.configPrefix and saslMechanismConfigPrefix are in lower case.
pub(crate) fn has_capitalized_listener(key: &str) -> bool {
    key.starts_with("listener.name.")
        && key.contains(|c: char| c.is_ascii_uppercase())
        && definition(ConfigResourceType::BROKER, key).is_some()
}

/// `None` if Kafka reads the key, or if it resembles none of Kafka's and so may be a plugin's.
pub(crate) fn find_wrong_key(key: &str) -> Option<WrongKey> {
    if is_read_from_file(key) {
        return None;
    }
    if let Some((_, prefix)) = PREFIXED_KEYS.iter().find(|(start, _)| key.starts_with(start)) {
        return Some(WrongKey::LacksPrefix(prefix));
    }
    if is_read_from_file(&without_invisible(key)) {
        return Some(WrongKey::Invisible);
    }
    if has_capitalized_listener(key) {
        return Some(WrongKey::Capitalized);
    }
    if let Some(topic_config) = exact_definition(Scope::Topic, key) {
        let broker_key = topic_config.broker_synonyms.first().copied();
        return Some(WrongKey::TopicConfig { broker_key });
    }

    let key = with_dots(key);
    find_respelled(&key)
        .or_else(|| find_in_other_unit(&key))
        .or_else(|| find_with_typos(&key))
        .or_else(|| find_with_added_word(&key))
        .or_else(|| find_with_missing_word(&key))
        .or_else(|| find_with_replaced_word(&key))
}

/// `logRetentionHours` and `LOG_RETENTION_HOURS` become `log.retention.hours`.
fn with_dots(key: &str) -> String {
    let mut dotted = String::new();
    let mut follows_lower_case = false;
    for letter in without_invisible(key).trim_ascii().chars() {
        if follows_lower_case && letter.is_ascii_uppercase() {
            dotted.push('.');
        }
        dotted.push(if matches!(letter, '_' | '-') { '.' } else { letter.to_ascii_lowercase() });
        follows_lower_case = letter.is_ascii_lowercase() || letter.is_ascii_digit();
    }
    dotted
}

fn last_word(key: &str) -> &str {
    key.rsplit('.').next().unwrap_or(key)
}

fn has_same_letters(key: &str, name: &str) -> bool {
    let letters = name.bytes().filter(|byte| *byte != b'.').map(|byte| byte.to_ascii_lowercase());
    key.bytes().filter(|byte| *byte != b'.').eq(letters)
}

/// The keys that Kafka reads from a `server.properties`, without any listener's prefix.
pub(super) fn known_keys() -> impl Iterator<Item = &'static str> {
    let of_brokers = all().iter().filter(|it| it.scope == Scope::Broker).map(|it| it.name);
    of_brokers.chain(COMPONENT_KEYS.into_iter().filter(|name| !name.ends_with('.')))
}

/// The known key with these very letters, or the one for which people commonly write them.
fn broker_key_for(key: &str) -> Option<&'static str> {
    if let Some(name) = known_keys().find(|name| has_same_letters(key, name)) {
        return Some(name);
    }
    if let Some(&(_, name)) = LOOK_ALIKES.iter().find(|(wrong, _)| *wrong == key) {
        return Some(name);
    }

    // Many broker configs are a topic config with this prefix, so people expect that of all.
    let topic_config = exact_definition(Scope::Topic, key.trim_prefix("log."))?;
    topic_config.broker_synonyms.first().copied()
}

fn find_respelled(key: &str) -> Option<WrongKey> {
    Some(WrongKey::Misspelled(vec![broker_key_for(key)?]))
}

/// `log.retention.days` gives the three keys that Kafka has for that duration.
fn find_in_other_unit(key: &str) -> Option<WrongKey> {
    let (stem, unit) = split_unit(key);
    let mut endings = unit?.names_in_kafka().iter();
    let found = endings.find_map(|ending| broker_key_for(&format!("{stem}.{ending}")))?;

    let (found_stem, found_unit) = split_unit(found);
    let mut names = Vec::new();
    for ending in found_unit?.names_in_kafka() {
        let config = exact_definition(Scope::Broker, &format!("{found_stem}.{ending}"));
        names.extend(config.map(|config| config.name));
    }

    // A rate does not convert like a duration.
    let is_rate = stem.ends_with(".per");
    Some(if is_rate { WrongKey::Similar(names) } else { WrongKey::Misspelled(names) })
}

fn find_with_typos(key: &str) -> Option<WrongKey> {
    let max_typos = if key.len() <= MAX_SHORT_KEY_LEN { 1 } else { MAX_TYPOS };
    let mut candidates = Vec::new();
    let letters = |text: &str| text.bytes().fold(0_u64, |set, byte| set | 1 << (byte % 64));
    let letters_of_key = letters(key);
    for name in known_keys().filter(|name| name.len().abs_diff(key.len()) <= max_typos) {
        // The distance takes long. Each typo adds at most one letter, and removes one.
        if key.is_ascii() && (letters(name) ^ letters_of_key).count_ones() as usize > 2 * max_typos
        {
            continue;
        }
        let typos = strsim::osa_distance(key, name);
        if typos <= max_typos {
            candidates.push((typos, name));
        }
    }

    let closest = candidates.into_iter().min_set_by_key(|(typos, _)| *typos);
    let names = Vec::from_iter(closest.into_iter().map(|(_, name)| name));
    let first = names.first()?;

    // Two typos turn `max` into `min`.
    let mut inner_words = key.split('.').dropping_back(1);
    if inner_words.any(|word| is_qualifier(word) && !first.split('.').contains(&word)) {
        return Some(WrongKey::Similar(names));
    }
    Some(WrongKey::Misspelled(names))
}

fn find_with_added_word(key: &str) -> Option<WrongKey> {
    let mut found = Vec::new();
    for name in known_keys() {
        // A line that lacks its `=` would have the secret as that word.
        if let Some((position, word)) = extra_word(key, name)
            && (position > 0 || FILLER_WORDS.contains(&word))
            && exact_definition(Scope::Broker, name).is_none_or(|it| it.kind != Type::Password)
        {
            found.push((name, FILLER_WORDS.contains(&word)));
        }
    }
    from_candidates(&found)
}

fn find_with_missing_word(key: &str) -> Option<WrongKey> {
    let word_count = key.split('.').count();
    if word_count < 2 {
        return None;
    }

    let mut found = Vec::new();
    let mut is_likely_of_broker = false;
    for name in known_keys() {
        let Some((position, word)) = extra_word(name, key) else { continue };
        is_likely_of_broker |= position > 0 || OMITTED_FIRST_WORDS.contains(&word);
        if position == word_count {
            found.push((name, OMITTED_LAST_WORDS.contains(&word)));
        } else {
            found.push((name, !is_qualifier(word)));
        }
    }
    if is_likely_of_broker { from_candidates(&found) } else { None }
}

/// `metadata.log.retention.ms` for `metadata.max.retention.ms`. The wrong word must put the key into
/// one of Kafka's own families, here `metadata.log.`. Any other could be a plugin's or a client's.
fn find_with_replaced_word(key: &str) -> Option<WrongKey> {
    let mut names = Vec::new();
    for ((start, _), (end, _)) in key.match_indices('.').tuple_windows() {
        let family = &key[..=end];
        if !known_keys().any(|name| name.starts_with(family)) {
            break;
        }

        for name in known_keys() {
            let Some(rest) = name.strip_prefix(&key[..=start]) else { continue };
            if rest.strip_suffix(&key[end..]).is_some_and(|word| !word.contains('.')) {
                names.push(name);
            }
        }
    }
    if names.is_empty() { None } else { Some(WrongKey::Similar(names)) }
}

/// Each known key comes with whether the word in which it differs leaves the meaning as it is.
fn from_candidates(found: &[(&'static str, bool)]) -> Option<WrongKey> {
    match found {
        [] => None,
        [(name, true)] => Some(WrongKey::Misspelled(vec![name])),
        _ => Some(WrongKey::Similar(found.iter().map(|(name, _)| *name).collect())),
    }
}

/// The one word that `longer` has beyond those of `shorter`, and its position.
fn extra_word<'a>(longer: &'a str, shorter: &str) -> Option<(usize, &'a str)> {
    // One end is the same. This rules out most pairs, in a file with many unknown keys.
    let ends = |key: &str| [key.bytes().next(), key.bytes().next_back()];
    if longer.len() <= shorter.len() || ends(longer).iter().zip(ends(shorter)).all(|(a, b)| *a != b)
    {
        return None;
    }

    let common = longer.split('.').zip(shorter.split('.'));
    let position = common.take_while(|(one, other)| one == other).count();

    let mut rest = longer.split('.').skip(position);
    let word = rest.next()?;
    rest.eq(shorter.split('.').skip(position)).then_some((position, word))
}

/// Whether a word says which bound a value is, or in which unit.
fn is_qualifier(word: &str) -> bool {
    matches!(word, "min" | "max") || Unit::parse(word).is_some()
}
