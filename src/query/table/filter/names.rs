//! Refuses a text or a pattern that no value of its column can match.

use super::Matcher;
use super::error::FilterError;
use super::surroundings::Surroundings;
use crate::base::text::{GlobPattern, distance_if_similar, similar_names};
use crate::kafka::codes::{ConfigResourceType, ScramMechanism};
use crate::kafka::configs::{self, QUOTA_KEYS};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::kafka::{features, is_legal_topic_name};
use crate::model::{Field, Kind};
use crate::query::table::schema::Schema;
use std::ops::Range;

/// A hint names only the nearest value of an enumeration that has more.
const MAX_LISTED_VALUES: usize = 8;
/// With more typos, a key could as well be that of a plugin or of a later release.
const MAX_TYPOS: usize = 2;
/// How a code that Kafka does not define is shown: `unknown (99)`.
const UNKNOWN_CODE: &str = "unknown (";

type Result<T> = std::result::Result<T, FilterError>;

/// What all values of a text column have in common.
enum Form {
    /// `features.*` stands for every name that begins that way.
    OneOf(Vec<&'static str>),
    Topic,
    /// `orders-3`.
    Partition,
    /// `topic:orders`.
    Object,
    /// `User:alice`.
    Principal,
    /// The key of a config or quota, or the name of a feature or a mechanism.
    Key,
    Any,
}

/// Checks what is written at one place, for one column or for the elements of a list.
pub(super) struct NameCheck<'a> {
    field: &'static Field,
    form: Form,
    span: &'a Range<usize>,
    /// Quotes say that an unusual text is meant.
    is_quoted: bool,
}

impl<'a> NameCheck<'a> {
    pub(super) fn new(
        field: &'static Field,
        (schema, surroundings): (Schema, &Surroundings<'_>),
        span: &'a Range<usize>,
        is_quoted: bool,
    ) -> Self {
        let values = match (schema, field.name) {
            (Schema::Objects(Kind::Problem), "code") => (surroundings.problem_codes)(),
            _ => field.allowed_values(),
        };
        let form = match field.name {
            _ if !values.is_empty() => Form::OneOf(values),
            _ if field.is_topic_name() => Form::Topic,
            "topics" => Form::Topic,
            "partitionNames" | "uncleanPartitions" => Form::Partition,
            "object" | "causeObject" => Form::Object,
            "principal" | "owner" | "requester" | "renewers" => Form::Principal,
            "name" if schema.has_keys() => Form::Key,
            "overrides" => Form::Key,
            _ => Form::Any,
        };
        Self { field, form, span, is_quoted }
    }

    /// Checks a whole value, and returns it in its usual spelling.
    pub(super) fn check_value(&self, text: String) -> Result<String> {
        self.check_no_wildcard(&text)?;
        match &self.form {
            Form::OneOf(values) => return self.find_in_enumeration(values, text),
            Form::Topic => self.check_topic(&text, &text)?,
            Form::Partition => self.check_partition(&text)?,
            Form::Object => self.check_object(&text)?,
            Form::Principal => self.check_principal(&text)?,
            Form::Key => self.check_key(&text)?,
            Form::Any => {}
        }
        Ok(text)
    }

    /// Checks what `contains` looks for in a text.
    pub(super) fn check_part(&self, part: &str) -> Result<()> {
        self.check_no_wildcard(part)?;
        match &self.form {
            Form::Topic => self.check_topic_characters(part, ""),
            Form::OneOf(values) if !has_open_ends(values) => {
                self.check_any_matches(values, part, |value| value.contains(part))
            }
            _ => Ok(()),
        }
    }

    /// Checks a pattern with wildcards, or a regular expression.
    pub(super) fn check_pattern(&self, pattern: &str, matcher: &Matcher) -> Result<()> {
        match (&self.form, matcher) {
            (Form::OneOf(values), Matcher::Glob(glob)) => {
                self.check_any_matches(values, pattern, |value| match value.strip_suffix('*') {
                    Some(prefix) => glob.can_match_prefix(prefix),
                    None => glob.matches(value),
                })
            }
            (Form::OneOf(values), _) if !has_open_ends(values) => {
                self.check_any_matches(values, pattern, |value| matcher.matches_text(value))
            }
            (Form::Topic | Form::Partition, Matcher::Glob(_)) => {
                let has_alternatives = pattern.contains('{');
                let wildcards = if has_alternatives { "*?\\{,}" } else { "*?\\" };
                self.check_topic_characters(pattern, wildcards)
            }
            (Form::Principal, Matcher::Glob(glob)) if !pattern.contains(':') => {
                if glob.can_match_prefix("User:") || glob.can_match_prefix("Group:") {
                    return Ok(());
                }
                Err(self.no_match(pattern).with_hint(format!("add its type: User:{pattern}")))
            }
            (Form::Object, Matcher::Glob(glob)) => {
                let can_match = |kind: &Kind| {
                    glob.matches(kind.name()) || glob.can_match_prefix(&format!("{kind}:"))
                };
                if Kind::ALL.iter().any(can_match) {
                    return Ok(());
                }
                Err(self.no_match(pattern).with_hint(format!("add its kind: topic:{pattern}")))
            }
            _ => Ok(()),
        }
    }

    fn check_no_wildcard(&self, text: &str) -> Result<()> {
        let is_variable =
            text.strip_prefix('$').is_some_and(|it| it.starts_with(char::is_alphabetic));
        if is_variable && !self.is_quoted {
            return Err(FilterError::new(self.span, format!("the shell did not replace {text}"))
                .with_hint(
                    "put the condition in double quotes, or quote this value if it is meant",
                ));
        }
        if GlobPattern::new(text).is_none() || self.may_have_wildcard_characters(text) {
            return Ok(());
        }

        let name = self.field.name;
        Err(FilterError::new(self.span, "wildcards work only after ~ and !~")
            .with_hint(format!("write {name} ~ {text}, or {name} !~ {text}")))
    }

    fn may_have_wildcard_characters(&self, text: &str) -> bool {
        match self.form {
            // Kafka: Topic.validate allows none of the characters of a wildcard.
            Form::OneOf(_) | Form::Topic | Form::Partition | Form::Key => false,
            Form::Object => self.is_quoted && topic_of_object(text).is_none(),
            Form::Principal => self.is_quoted || text.ends_with(":*"),
            Form::Any if self.is_quoted => true,
            // `${...}` is the variable of a config provider.
            Form::Any if self.field.has_unit_of_key => text == "*" || text.contains("${"),
            Form::Any => text == "*" && matches!(self.field.name, "resourceName" | "host"),
        }
    }

    fn find_in_enumeration(&self, values: &[&'static str], text: String) -> Result<String> {
        if let Some(value) = self.field.value_for_kafka_term(&text) {
            return Ok(value.to_owned());
        }
        if let Some(value) = values.iter().find(|value| value.eq_ignore_ascii_case(&text)) {
            return Ok((*value).to_owned());
        }

        if let Some(key) = text.strip_prefix("configs.") {
            self.check_key(key)?;
        }
        let mut prefixes = values.iter().filter_map(|value| value.strip_suffix('*'));
        if text.starts_with(UNKNOWN_CODE) || prefixes.any(|it| text.starts_with(it)) {
            return Ok(text);
        }

        let hint = if self.field.name == "field" && text.contains('.') {
            format!("for a config or a quota, write name = {text}")
        } else {
            suggest_value(&text, values)
        };
        Err(self.never(&text).with_hint(hint))
    }

    fn check_any_matches(
        &self,
        values: &[&'static str],
        pattern: &str,
        matches: impl Fn(&str) -> bool,
    ) -> Result<()> {
        if pattern.contains("unknown") || values.iter().any(|value| matches(value)) {
            return Ok(());
        }
        let letters = pattern.trim_matches(|c: char| !c.is_alphanumeric());
        Err(self.no_match(pattern).with_hint(suggest_value(letters, values)))
    }

    /// `topic` is the part of `text` that names a topic.
    fn check_topic(&self, topic: &str, text: &str) -> Result<()> {
        self.check_topic_characters(topic, "")?;
        if is_legal_topic_name(topic) {
            return Ok(());
        }
        Err(self.never(text).with_hint("Kafka allows no topic with such a name"))
    }

    fn check_topic_characters(&self, text: &str, wildcards: &str) -> Result<()> {
        let is_legal = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
        let Some(illegal) = text.chars().find(|c| !is_legal(*c) && !wildcards.contains(*c)) else {
            return Ok(());
        };

        let hint = match illegal {
            ',' | ';' | '|' => "for several topics, write in (a, b)",
            '^' | '$' | '[' | '+' | '%' => "~ takes ? * and {a,b}, and =~ a regular expression",
            _ => "it has only ASCII letters, digits, '.', '_' and '-'",
        };
        let message = format!("the name of a topic cannot contain '{illegal}'");
        Err(FilterError::new(self.span, message).with_hint(hint))
    }

    fn check_partition(&self, text: &str) -> Result<()> {
        match text.rsplit_once('-') {
            Some((topic, number)) if number.parse::<i32>().is_ok() => self.check_topic(topic, text),
            _ => Err(FilterError::new(self.span, format!("{text} is not a partition"))
                .with_hint(format!("write it as in orders-3, or test for {text} in topics"))),
        }
    }

    fn check_object(&self, text: &str) -> Result<()> {
        let mut parts = text.splitn(3, ':');
        let kind = parts.next().unwrap_or_default();
        let is_well_formed = match (kind, parts.next()) {
            ("config", Some(type_name)) => {
                type_name == "UNKNOWN" || ConfigResourceType::from_name(type_name).is_some()
            }
            (_, Some(_)) => Kind::ALL.iter().any(|it| it.name() == kind),
            (_, None) => [Kind::ProducerIds, Kind::ZkMigration, Kind::Provenance, Kind::Topic]
                .iter()
                .any(|it| it.name() == kind),
        };
        if !is_well_formed {
            return Err(self.never(text).with_hint(
                "write it as in topic:orders, broker:2 or config:TOPIC:orders/retention.ms",
            ));
        }
        topic_of_object(text).map_or(Ok(()), |topic| self.check_topic(topic, text))
    }

    fn check_principal(&self, text: &str) -> Result<()> {
        let name = match text.split_once(':') {
            None => text,
            // Kafka stores such an ACL, but it applies to nobody.
            Some(("user" | "USER", name)) if !self.is_quoted => name,
            Some(_) => return Ok(()),
        };
        Err(FilterError::new(self.span, format!("{text} is not a principal"))
            .with_hint(format!("did you mean User:{name}?")))
    }

    /// Plugins have keys of their own, so only a near miss of one of Kafka's is a mistake.
    fn check_key(&self, key: &str) -> Result<()> {
        if key.is_empty() {
            return Err(self.never(key).with_hint("write a key, such as retention.ms"));
        }
        if self.is_quoted || known_keys().any(|known| known == key) {
            return Ok(());
        }

        let near = known_keys().filter_map(|it| Some((distance_if_similar(key, it)?, it)));
        match near.min() {
            Some((..=MAX_TYPOS, nearest)) => {
                Err(FilterError::new(self.span, format!("Kafka has no {key}")).with_hint(format!(
                    "did you mean {nearest}? To search for this spelling, quote it"
                )))
            }
            _ => Ok(()),
        }
    }

    fn never(&self, text: &str) -> FilterError {
        let text = if text.is_empty() { "empty" } else { text };
        FilterError::new(self.span, format!("{} is never {text}", self.field.name))
    }

    fn no_match(&self, pattern: &str) -> FilterError {
        FilterError::new(self.span, format!("no value of {} matches {pattern}", self.field.name))
    }
}

/// The keys of Kafka's configs and quotas, its features, and its SCRAM mechanisms.
pub(super) fn known_keys() -> impl Iterator<Item = &'static str> {
    let of_configs = configs::all().iter().map(|config| config.name);
    of_configs.chain(QUOTA_KEYS).chain(feature_names()).chain(ScramMechanism::names())
}

pub(super) fn feature_names() -> impl Iterator<Item = &'static str> {
    features::supported_ranges(NEWEST_RELEASE).map(|(name, ..)| name)
}

/// The part of an object's name that can have only the characters of a topic's.
fn topic_of_object(object: &str) -> Option<&str> {
    if let Some(config) = object.strip_prefix("config:TOPIC:") {
        return Some(config.split_once('/').map_or(config, |(topic, _)| topic));
    }
    object.strip_prefix("topic:").or_else(|| object.strip_prefix("partition:"))
}

fn has_open_ends(values: &[&str]) -> bool {
    values.iter().any(|value| value.ends_with('*'))
}

fn suggest_value(text: &str, values: &[&'static str]) -> String {
    match similar_names(text, values.iter().copied()).first() {
        Some(nearest) if values.len() > MAX_LISTED_VALUES => format!("did you mean {nearest}?"),
        _ => format!("it is one of {}", values.join(", ")),
    }
}
