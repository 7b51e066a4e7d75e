//! The values to try for a config that is not known, and the words for some of them.

use super::{DRASTIC_FACTOR, describe_value};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{ConfigKey, DangerousConfig, Type};
use crate::model::effective_configs::keys::{CLEANUP_POLICY, ConfigType as _, UNCLEAN_ELECTION};
use itertools::Itertools as _;

/// The text of a config. `None` for null.
pub(in crate::diff::risk) type Text = Option<String>;

const POLICIES: [&str; 3] = ["delete", "compact", "compact,delete"];
const CLIENT_AUTH_VALUES: [&str; 2] = ["none", "required"];
const FLAGS: [&str; 2] = ["true", "false"];

/// Enough values to reach every risk of a change to `other` if `is_former`, and otherwise from it.
/// Where a rating changes at a number, they have both of its neighbors.
fn candidate_values(config: &ConfigKey, other: Option<&str>, is_former: bool) -> Vec<Text> {
    let texts = |words: &[&str]| Vec::from_iter(words.iter().map(|it| Some((*it).to_owned())));
    let mut values = match config.kind {
        Type::Boolean => texts(&FLAGS),
        Type::Double => texts(&["0", "1"]),
        Type::Int | Type::Short | Type::Long => {
            let numbers = candidate_numbers(config, other.and_then(parse_number), is_former);
            numbers.into_iter().map(|number| Some(number.to_string())).collect()
        }
        _ if config.name == CLEANUP_POLICY.name => texts(&POLICIES),
        _ if config.name == "ssl.client.auth" => texts(&CLIENT_AUTH_VALUES),
        Type::String | Type::List | Type::Class | Type::Password => texts(&["", "another value"]),
    };
    values.push(other.map(str::to_owned));
    values
}

fn candidate_numbers(config: &ConfigKey, other: Option<i64>, is_former: bool) -> Vec<i64> {
    let mut numbers = vec![1, i64::MAX];
    let danger = DangerousConfig::of(ConfigResourceType::TOPIC, config.name);
    let is_retention = danger == Some(DangerousConfig::Retention);
    if is_retention {
        numbers.push(-1);
    }

    let Some(other @ 1..) = other else { return numbers };
    numbers.extend([other - 1, other.saturating_add(1)]);
    if is_retention && is_former {
        let longer = other.saturating_mul(DRASTIC_FACTOR);
        numbers.extend([longer - 1, longer]);
    } else if is_retention {
        let shorter = other / DRASTIC_FACTOR;
        numbers.extend([shorter, shorter + 1]);
    }
    numbers
}

fn parse_number(text: &str) -> Option<i64> {
    i64::from_text(text.trim_ascii())
}

/// The brokers' value of a config, in the first state or in the second.
#[derive(Clone, Copy)]
pub(in crate::diff::risk) struct BrokersValue {
    pub(in crate::diff::risk) config: &'static ConfigKey,
    pub(in crate::diff::risk) is_former: bool,
}

impl BrokersValue {
    /// `other` is the value in the other state.
    pub(in crate::diff::risk) fn candidates(self, other: Option<&str>) -> Vec<Text> {
        candidate_values(self.config, other, self.is_former)
    }

    /// A clause that is true for the `meant` candidates, and false for the `others`.
    pub(in crate::diff::risk) fn describe(
        self,
        other_state: &Text,
        meant: &[&Text],
        others: &[&Text],
    ) -> String {
        let key = self.config.broker_synonyms.first().copied().unwrap_or(self.config.name);
        let already = if self.is_former { "already " } else { "" };
        let words = meant.iter().map(|text| text.as_deref().filter(|text| is_word(text)));
        if let Some(words) = words.collect::<Option<Vec<_>>>() {
            let owners = if key == UNCLEAN_ELECTION.name { "nodes" } else { "brokers" };
            return format!("the {owners}' {key} is {}", words.iter().unique().join(" or "));
        }

        match self.describe_range(&limits(meant), &limits(others)) {
            Range::Exact(bound) if key == "log.retention.ms" => {
                format!("the brokers {already}keep {bound}")
            }
            Range::Exact(bound) => format!("the brokers' {key} is {already}{bound}"),
            Range::Rough(words) => format!("the brokers' {key} is {words}"),
            Range::None if meant.iter().all(|text| text.as_deref() == Some("-1")) => {
                format!("the brokers' {key} is unlimited")
            }
            Range::None if meant == [other_state] => {
                format!("the brokers' {key} {already}has this value")
            }
            Range::None => format!("the brokers set {key} to another value"),
        }
    }

    /// Both lists are sorted.
    fn describe_range(self, meant: &[i64], others: &[i64]) -> Range {
        let (Some(&least), Some(&most)) = (meant.first(), meant.last()) else { return Range::None };
        let (Some(&least_other), Some(&most_other)) = (others.first(), others.last()) else {
            return Range::Rough("limited");
        };

        // Of two neighbors, the even one is the round number that somebody has set.
        let (words, bound) = if most < least_other {
            if most + 1 < least_other {
                return Range::Rough("far lower");
            }
            if most % 2 == 0 { ("at most", most) } else { ("less than", least_other) }
        } else if least > most_other {
            if least - 1 > most_other {
                return Range::Rough("far higher");
            }
            if least % 2 == 0 { ("at least", least) } else { ("more than", most_other) }
        } else if least == most {
            ("exactly", least)
        } else {
            return Range::None;
        };
        match describe_value(self.config.name, &bound.to_string()) {
            Some(bound) => Range::Exact(format!("{words} {bound}")),
            None => Range::None,
        }
    }
}

/// Where some numbers lie among the others.
enum Range {
    /// `less than 10 minutes`.
    Exact(String),
    Rough(&'static str),
    None,
}

/// Any other text may be a secret.
fn is_word(text: &str) -> bool {
    POLICIES.contains(&text) || FLAGS.contains(&text) || CLIENT_AUTH_VALUES.contains(&text)
}

/// The numbers, in order. A negative one stands for no limit, and is left out.
fn limits(texts: &[&Text]) -> Vec<i64> {
    let numbers = texts.iter().filter_map(|text| parse_number(text.as_deref()?));
    numbers.filter(|number| *number >= 0).sorted_unstable().collect()
}
