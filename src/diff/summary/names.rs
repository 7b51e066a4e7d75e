//! Folds changes that differ only in a name, and words their names.
//!
//! A change that is or may be a high risk shares a row only with its siblings, whose names differ
//! in the last part alone. That row names each of them.

use super::MAX_LISTED;
use crate::base::sort::sort_by_key;
use crate::base::text::{Thousands, join_and, join_examples};
use crate::diff::{AssessedDifference, Difference, RiskCode, RiskLevel};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, Kind};
use itertools::Itertools as _;

const SEPARATORS: [char; 3] = ['.', '-', '_'];
/// Stands for the number that a user shares with its resources.
const USER_NUMBER: &str = "<n>";

/// What the changes in one row have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Fold {
    /// The message, or its part before the name.
    head: String,
    /// The part after the name, if the message has it.
    tail: Option<String>,
    /// What their names have to begin with.
    stem: String,
    is_dangerous: bool,
    /// A message has only the worst risk, and a gate may be about another.
    risks: Vec<RiskCode>,
}

/// What sets a change apart from the others in its row.
#[derive(Debug)]
pub(super) struct Name {
    text: String,
    /// What [`USER_NUMBER`] stands for, if the fold has it.
    user_number: Option<String>,
}

impl Fold {
    /// The fold of a change whose row is about a `kind`, and its own name. `None` if it must not
    /// share a row with other names.
    pub(super) fn of(
        kind: Kind,
        change: &AssessedDifference,
        message: &str,
        is_dangerous: bool,
    ) -> Option<(Self, Name)> {
        let (label, text) = find_name(kind, &change.difference)?;
        let risks = change.all_risks().collect();
        let mut fold = Self { head: message.to_owned(), is_dangerous, risks, ..Self::default() };
        if let Some(label) = label {
            let (head, tail) = message.split_once(&format!("{label}{text}"))?;
            fold.head = format!("{head}{label}");
            fold.tail = Some(tail.to_owned());
        }

        let mut name = Name { text, user_number: None };
        if is_dangerous {
            fold.stem = stem_of(&name.text)?.to_owned();
        } else if kind == Kind::Acl
            && let Some(user) = change.difference.user()
            && let Some(numbered) = fold.take_user_number(user, &name.text)
        {
            name = numbered;
        }
        Some((fold, name))
    }

    /// Runs of a job each have a user and resources with their number, in one namespace. Grants to
    /// other users never share a row, which could not show who has got what.
    fn take_user_number(&mut self, user: &str, resource: &str) -> Option<Name> {
        let user_stem = user.trim_end_matches(|c: char| c.is_ascii_digit());
        let number = &user[user_stem.len()..];
        if number.is_empty() || !has_word(user_stem) {
            return None;
        }

        let mut places = resource.rmatch_indices(number);
        let (before, after) = places.find_map(|(index, _)| {
            let before = &resource[..index];
            let after = &resource[index + number.len()..];
            let is_digit = |c: char| c.is_ascii_digit();
            (!before.ends_with(is_digit) && !after.starts_with(is_digit)).then_some((before, after))
        })?;
        let text = format!("{before}{USER_NUMBER}{after}");

        let (principal_type, rest) = self.head.split_once(&format!(":{user} "))?;
        let namespace = text.split_inclusive(SEPARATORS).next()?;
        self.head = format!("{principal_type}:{user_stem}{USER_NUMBER} {rest}");
        self.stem = namespace.to_owned();
        Some(Name { text, user_number: Some(number.to_owned()) })
    }

    /// The pattern that follows the count in the subject, if there is one, and the message.
    /// `suffix` is added to a message that has no name in it.
    pub(super) fn describe(&self, names: &[Name], suffix: &str) -> (Option<String>, String) {
        let head = &self.head;
        let texts = Vec::from_iter(names.iter().map(|name| name.text.as_str()));
        let (start, end) = common_ends(&texts);
        let parts = distinct(texts.iter().map(|text| &text[start.len()..text.len() - end.len()]));
        let mut list = self.list(&parts);

        let Some(tail) = &self.tail else {
            if start.is_empty() && end.is_empty() {
                return (None, format!("{head}{suffix}: {list}"));
            }
            return (Some(format!("{start}*{end}")), format!("{head}{suffix} (* = {list})"));
        };

        let numbers = distinct(names.iter().filter_map(|name| name.user_number.as_deref()));
        // Not every user has got each of them.
        if numbers.len() > 1 {
            list = list.replace(" and ", " or ");
        }
        // In an ACL, `*` would read as one of Kafka's own wildcards.
        if parts.len() > 1 {
            list = format!("{{{list}}}");
        }
        let message = format!("{head}{start}{list}{end}{tail}");
        let message = match numbers[..] {
            [] => message,
            [only] => message.replace(USER_NUMBER, only),
            _ => format!("{message} (n = {})", self.list(&numbers)),
        };
        (None, message)
    }

    /// The riskier the change, the more names it shows.
    fn list(&self, parts: &[&str]) -> String {
        /// Three longer examples would take several lines.
        const LONG_PART_LEN: usize = 32;
        let is_risky = self.risks.iter().any(|risk| risk.level() <= RiskLevel::Medium);
        let first_of = |count: usize| {
            let more = Thousands((parts.len() - count) as u64);
            format!("{} and {more} more", parts[..count].iter().format(", "))
        };
        match parts {
            _ if self.is_dangerous || (is_risky && parts.len() <= MAX_LISTED) => {
                list_every_part(parts)
            }
            _ if is_risky => first_of(MAX_LISTED),
            [first, _, _, ..] if first.len() > LONG_PART_LEN => first_of(1),
            _ => join_examples(parts),
        }
    }
}

/// Sorted, with the numbers last.
fn distinct<'n>(parts: impl Iterator<Item = &'n str>) -> Vec<&'n str> {
    let mut parts = Vec::from_iter(parts);
    sort_by_key(&mut parts, |part| (part.parse::<u64>().ok(), *part));
    parts.dedup();
    parts
}

/// Whether changes of this object can be folded with those of other names.
pub(in crate::diff) fn has_foldable_name(difference: &Difference) -> bool {
    find_name(difference.kind(), difference).is_some()
}

/// The name, after the words that precede it if it is in the message. A default or a wildcard has
/// none, since it reaches further than the names beside it. Nor does a name count that would read
/// as a pattern, or as several names of a list.
fn find_name(kind: Kind, difference: &Difference) -> Option<(Option<String>, String)> {
    let text_of = |field| {
        let [old, new] = difference.old_and_new(field);
        Some(new.or(old)?.to_line())
    };
    let (label, name) = match &difference.id {
        _ if kind == Kind::Topic => (None, difference.topic_name.clone()?),
        Id::Config(topic, _) if topic.kind == ConfigResourceType::TOPIC.0 => {
            (None, topic.name.to_string())
        }
        Id::Scram(_, user) => (None, user.to_string()),
        Id::Quota(..) => (Some("user=".to_owned()), difference.user()?.to_owned()),
        Id::Acl(_) => {
            let label = format!(" on {} ", text_of("resourceType")?.to_lowercase());
            (Some(label), text_of("resourceName")?)
        }
        _ => return None,
    };
    let is_ambiguous = name.contains(|c: char| c.is_whitespace() || "*,{}<>".contains(c));
    (!is_ambiguous).then_some((label, name))
}

/// A name up to its last part: `ci.run-7.` of `ci.run-7.audit-trail`, and `test-` of `test-7`.
fn stem_of(name: &str) -> Option<&str> {
    let last_separator = name.rfind('.').or_else(|| name.rfind(SEPARATORS))?;
    Some(&name[..=last_separator]).filter(|stem| has_word(stem))
}

fn has_word(text: &str) -> bool {
    text.contains(char::is_alphanumeric)
}

/// The parts that all names begin with, and those that they end with. Something is left between
/// them in each name.
fn common_ends<'n>(names: &[&'n str]) -> (&'n str, &'n str) {
    let first = names.first().copied().unwrap_or_default();
    let separators = || first.match_indices(SEPARATORS).map(|(index, _)| index);

    let mut starts = separators().rev().map(|index| &first[..=index]);
    let start = starts.find(|start| {
        has_word(start) && names.iter().all(|it| it.len() > start.len() && it.starts_with(start))
    });
    let start = start.unwrap_or_default();

    let end = separators().map(|index| &first[index..]).find(|end| {
        let shared = start.len() + end.len();
        names.iter().all(|it| it.len() > shared && it.ends_with(end))
    });
    (start, end.unwrap_or_default())
}

/// `a, 1 to 30 and 42`. A range has no gaps. `parts` are sorted, with the numbers last.
fn list_every_part(parts: &[&str]) -> String {
    let mut items = Vec::new();
    for run in parts.chunk_by(|part, next| is_successor(part, next)) {
        match run {
            [first, _, _, _, _, .., last] => items.push(format!("{first} to {last}")),
            _ => items.extend(run.iter().map(ToString::to_string)),
        }
    }
    join_and(items)
}

/// Whether `next` is the number after `part`, with the same padding.
fn is_successor(part: &str, next: &str) -> bool {
    let successor = part.parse::<u64>().ok().and_then(|number| number.checked_add(1));
    successor.is_some_and(|number| format!("{number:0width$}", width = part.len()) == next)
}
