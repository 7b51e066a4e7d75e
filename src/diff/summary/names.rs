//! Folds changes that differ only in a name, and words their names.
//!
//! A change that is or may be a high risk shares a row only with its siblings, whose names differ
//! in the last part alone. That row names each of them.

use crate::base::sort::sort_by_key;
use crate::base::text::{Thousands, join_all, join_and};
use crate::diff::{AssessedDifference, Difference, RiskCode};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, Kind};

const SEPARATORS: [char; 3] = ['.', '-', '_'];
/// More numbers than this become a count and a range, even for a high risk.
const MAX_LISTED_NUMBERS: usize = 20;

/// What the changes in one row have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Fold {
    /// For the ACLs of numbered users: the message up to the number.
    lead: String,
    /// The rest of the message, or its part before the name.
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
    /// What follows [`Fold::lead`].
    user_number: String,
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

        let mut user_number = String::new();
        if is_dangerous {
            fold.stem = stem_of(&text)?.to_owned();
        } else if kind == Kind::Acl
            && let Some(number) = fold.take_user_number(&change.difference)
        {
            // Runs of a job each have a user and resources of their own, but in one namespace.
            fold.stem = text.split_inclusive(SEPARATORS).next()?.to_owned();
            user_number = number;
        }
        Some((fold, Name { text, user_number }))
    }

    /// Takes the number of a user such as `ci-run-7` out of the message.
    fn take_user_number(&mut self, difference: &Difference) -> Option<String> {
        let user = difference.user()?;
        let stem = user.trim_end_matches(|c: char| c.is_ascii_digit());
        if stem == user || !has_word(stem) {
            return None;
        }
        let (before, after) = self.head.split_once(&format!(":{user} "))?;
        self.lead = format!("{before}:{stem}");
        self.head = format!(" {after}");
        Some(user[stem.len()..].to_owned())
    }

    /// The pattern that follows the count in the subject, if there is one, and the message.
    /// `suffix` is added to a message that has no name in it.
    pub(super) fn describe(&self, names: &[Name], suffix: &str) -> (Option<String>, String) {
        let Self { lead, head, .. } = self;
        let texts = Vec::from_iter(names.iter().map(|name| name.text.as_str()));
        let (start, end) = common_ends(&texts);
        let parts = distinct(texts.iter().map(|text| &text[start.len()..text.len() - end.len()]));

        // In an ACL, `*` would read as one of Kafka's own wildcards.
        if let Some(tail) = &self.tail {
            let numbers = distinct(names.iter().map(|name| name.user_number.as_str()));
            let [numbers, parts] = [numbers, parts].map(|all| self.list_in_braces(&all));
            return (None, format!("{lead}{numbers}{head}{start}{parts}{end}{tail}"));
        }

        let list = self.list(&parts);
        if start.is_empty() && end.is_empty() {
            return (None, format!("{head}{suffix}: {list}"));
        }
        (Some(format!("{start}*{end}")), format!("{head}{suffix} (* = {list})"))
    }

    fn list(&self, parts: &[&str]) -> String {
        /// Three longer examples would take several lines.
        const LONG_PART_LEN: usize = 32;
        match parts {
            _ if self.is_dangerous => list_every_part(parts),
            [first, others @ ..] if others.len() > 1 && first.len() > LONG_PART_LEN => {
                format!("{first} and {} more", Thousands(others.len() as u64))
            }
            _ => join_and(parts),
        }
    }

    fn list_in_braces(&self, parts: &[&str]) -> String {
        if let [only] = parts { (*only).to_owned() } else { format!("{{{}}}", self.list(parts)) }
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
/// none, since it reaches further than the names beside it.
fn find_name(kind: Kind, difference: &Difference) -> Option<(Option<String>, String)> {
    let text_of = |field| {
        let [old, new] = difference.old_and_new(field);
        Some(new.or(old)?.to_line())
    };
    match &difference.id {
        _ if kind == Kind::Topic => Some((None, difference.topic_name.clone()?)),
        Id::Config(topic, _) if topic.kind == ConfigResourceType::TOPIC.0 => {
            Some((None, topic.name.to_string()))
        }
        Id::Scram(_, user) => Some((None, user.to_string())),
        Id::Quota(..) => Some((Some("user=".to_owned()), difference.user()?.to_owned())),
        Id::Acl(_) => {
            let label = format!(" on {} ", text_of("resourceType")?.to_lowercase());
            Some((Some(label), text_of("resourceName").filter(|name| name != "*")?))
        }
        _ => None,
    }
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

/// `parts` are sorted, with the numbers last.
fn list_every_part(parts: &[&str]) -> String {
    let (words, numbers) = parts.split_at(parts.partition_point(|it| it.parse::<u64>().is_err()));
    match numbers {
        [lowest, .., highest] if numbers.len() > MAX_LISTED_NUMBERS => {
            let count = Thousands(numbers.len() as u64);
            let range = format!("{count} numbers from {lowest} to {highest}");
            join_all(words.iter().copied().chain([range.as_str()]))
        }
        _ => join_all(parts),
    }
}
