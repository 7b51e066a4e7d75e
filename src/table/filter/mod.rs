//! The filter language of `--where` and the browser.
//!
//! ```text
//! expression = expression "or" expression | expression "and" expression | "not" expression
//!            | "(" expression ")" | test
//! test       = FIELD                                        a boolean field
//!            | operand ("=" "!=" "<" "<=" ">" ">=") operand
//!            | FIELD ("~" "!~") GLOB | FIELD "=~" REGEX
//!            | FIELD "is" ["not"] "null"
//!            | operand ["not"] "in" ("(" value, ... ")" | LIST)
//!            | FIELD ["not"] "contains" operand
//! operand    = FIELD | "len" "(" LIST ")" | value
//! ```
//!
//! Null equals only null and the empty list, and is neither less nor greater than any value, so a test is always true
//! or false. Null can also be written as it is displayed: `none`, `-`, or Kafka's -1 for broker ids.

mod error;
mod lex;
mod parse;
#[cfg(test)]
mod tests;

pub use error::FilterError;

use super::order::value_order;
use super::rows::Table;
use crate::model::{Field, Form, Kind, Object, Value};
use crate::text::Pattern;
use std::cmp::Ordering;

/// A parsed filter, type-checked against the fields of one kind.
#[derive(Debug)]
pub struct Filter(Expression);

impl Filter {
    /// Parses a filter for rows of `kind`.
    ///
    /// # Errors
    /// Fails on a syntax error or an invalid field, operator or value. The error includes the position.
    pub fn parse(text: &str, kind: Kind) -> Result<Self, FilterError> {
        parse::parse(text, kind).map(Self)
    }

    /// A substring search: in the topic name for topics and partitions, otherwise in all default columns. It ignores
    /// case unless `text` contains an uppercase letter. `topic-3` also finds a partition. A glob must match the whole
    /// value.
    pub fn containing(text: &str, kind: Kind) -> Self {
        let fields = searched_fields(kind);
        if let Some(glob) = Pattern::new(text) {
            let matches = |field| Expression::Test(Test::Matches(field, Matcher::Glob(glob.clone())));
            return Self(Expression::Any(fields.into_iter().map(matches).collect()));
        }
        let one_partition = text.rsplit_once('-').filter(|_| kind == Kind::Partition).and_then(|(topic, number)| {
            let number = Operand::Literal(number.parse::<i32>().ok()?.into());
            let partition = Operand::Field(kind.field("partition").ok()?);
            Some(Expression::All(vec![
                Expression::Test(Test::Has(fields.clone(), Part::ending(topic))),
                Expression::Test(Test::Compare(partition, Comparison::Equal, number)),
            ]))
        });
        let anywhere = Expression::Test(Test::Has(fields, Part::new(text)));
        Self(Expression::Any([anywhere].into_iter().chain(one_partition).collect()))
    }

    /// A search for a regular expression, in the same columns as [`Filter::containing`].
    pub fn matching(regex: &regex::Regex, kind: Kind) -> Self {
        let matches = |field| Expression::Test(Test::Matches(field, Matcher::Regex(regex.clone())));
        Self(Expression::Any(searched_fields(kind).into_iter().map(matches).collect()))
    }

    /// The result of the filters for all partitions of `object`'s topic, or `None` if it depends on the partition.
    pub(super) fn keep_alike<'a>(filters: &[Self], table: &Table<'a>, object: &Object<'a>) -> Option<bool> {
        all_of(filters.iter().map(|filter| filter.0.holds_alike(table, object)))
    }

    /// Whether a row is kept.
    pub fn keeps<'a>(&self, table: &Table<'a>, object: &Object<'a>) -> bool {
        self.0.holds(table, object)
    }
}

impl std::ops::Not for Filter {
    type Output = Self;

    fn not(self) -> Self {
        Self(Expression::Not(Box::new(self.0)))
    }
}

/// The fields that a search without a field name looks at.
fn searched_fields(kind: Kind) -> Vec<&'static Field> {
    match kind {
        // The first field is the topic name.
        Kind::Topic | Kind::Partition => kind.fields().take(1).collect(),
        _ => kind.fields().filter(|field| field.usual).collect(),
    }
}

/// Nesting is bounded by the parser.
#[derive(Debug)]
enum Expression {
    All(Vec<Self>),
    Any(Vec<Self>),
    Not(Box<Self>),
    Test(Test),
}

#[derive(Debug)]
enum Test {
    Is(&'static Field),
    Compare(Operand, Comparison, Operand),
    OneOf(Operand, Vec<Value>),
    Holds(&'static Field, Operand),
    Matches(&'static Field, Matcher),
    /// A substring search in any of these fields.
    Has(Vec<&'static Field>, Part),
}

/// A substring to search for.
#[derive(Debug)]
struct Part {
    text: String,
    any_case: bool,
    at_end: bool,
}

impl Part {
    fn new(text: &str) -> Self {
        Self { text: text.to_owned(), any_case: !text.contains(char::is_uppercase), at_end: false }
    }

    fn ending(text: &str) -> Self {
        Self { at_end: true, ..Self::new(text) }
    }

    fn is_in(&self, text: &str) -> bool {
        let (text, wanted) = (text.as_bytes(), self.text.as_bytes());
        if wanted.is_empty() {
            return true;
        }
        let same = |part: &[u8]| match self.any_case {
            true => part.eq_ignore_ascii_case(wanted),
            false => part == wanted,
        };
        if self.at_end {
            let from = text.len().checked_sub(wanted.len());
            return from.and_then(|from| text.get(from..)).is_some_and(same);
        }
        text.windows(wanted.len()).any(same)
    }
}

#[derive(Debug)]
enum Operand {
    Field(&'static Field),
    Length(&'static Field),
    Literal(Value),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Comparison {
    Equal,
    Unequal,
    Less,
    AtMost,
    Greater,
    AtLeast,
}

#[derive(Debug)]
enum Matcher {
    Glob(Pattern),
    Name(String),
    Regex(regex::Regex),
}

/// Three-valued AND, where `None` means unknown.
fn all_of(parts: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    let mut all = Some(true);
    for part in parts {
        match part {
            Some(false) => return Some(false),
            Some(true) => {}
            None => all = None,
        }
    }
    all
}

impl Expression {
    /// The result for all partitions of `object`'s topic, or `None` if it depends on the partition.
    fn holds_alike<'a>(&self, table: &Table<'a>, object: &Object<'a>) -> Option<bool> {
        match self {
            Self::All(parts) => all_of(parts.iter().map(|part| part.holds_alike(table, object))),
            Self::Any(parts) => {
                let not = |part: &Self| part.holds_alike(table, object).map(|holds| !holds);
                all_of(parts.iter().map(not)).map(|none| !none)
            }
            Self::Not(part) => part.holds_alike(table, object).map(|holds| !holds),
            Self::Test(test) => test.is_of_topic().then(|| test.holds(table, object)),
        }
    }

    fn holds<'a>(&self, table: &Table<'a>, object: &Object<'a>) -> bool {
        match self {
            Self::All(parts) => parts.iter().all(|part| part.holds(table, object)),
            Self::Any(parts) => parts.iter().any(|part| part.holds(table, object)),
            Self::Not(part) => !part.holds(table, object),
            Self::Test(test) => test.holds(table, object),
        }
    }
}

impl Test {
    fn is_of_topic(&self) -> bool {
        match self {
            Self::Is(field) | Self::Matches(field, _) => field.of_topic,
            Self::Compare(left, _, right) => left.is_of_topic() && right.is_of_topic(),
            Self::OneOf(operand, _) => operand.is_of_topic(),
            Self::Holds(field, operand) => field.of_topic && operand.is_of_topic(),
            Self::Has(fields, _) => fields.iter().all(|field| field.of_topic),
        }
    }

    fn holds<'a>(&self, table: &Table<'a>, object: &Object<'a>) -> bool {
        match self {
            Self::Is(field) => table.value(field, object) == Value::Bool(true),
            Self::Compare(left, comparison, right) => match (left.whole(object), right.whole(object)) {
                // Fast path: most filters on large tables compare integers.
                (Some(left), Some(right)) => comparison.holds_for(left, right),
                _ => comparison.holds(&left.value(table, object), &right.value(table, object)),
            },
            Self::OneOf(operand, values) => {
                let value = operand.value(table, object);
                values.iter().any(|v| equal(v, &value))
            }
            Self::Holds(field, operand) => {
                if let Some(Some(number)) = operand.whole(object)
                    && let Some(has) = field.has_broker(object, number)
                {
                    return has;
                }
                let value = operand.value(table, object);
                match (table.value(field, object), &value) {
                    (Value::List(list), value) => list.iter().any(|v| equal(v, value)),
                    (Value::Text(text), Value::Text(part)) => text.contains(part.as_str()),
                    _ => false,
                }
            }
            Self::Matches(field, matcher) => match table.value(field, object) {
                Value::List(list) => list.iter().any(|value| matcher.matches(value)),
                Value::Null => false,
                value => matcher.matches(&value),
            },
            Self::Has(fields, part) => fields.iter().any(|field| match table.value(field, object) {
                Value::Text(text) => part.is_in(&text),
                value => part.is_in(&value.written(Form::Cell)),
            }),
        }
    }
}

impl Operand {
    fn is_of_topic(&self) -> bool {
        match self {
            Self::Field(field) | Self::Length(field) => field.of_topic,
            Self::Literal(_) => true,
        }
    }

    /// Fast path for integers. Returns `Some(None)` for null, and `None` if there is no fast path.
    fn whole(&self, object: &Object<'_>) -> Option<Option<i64>> {
        match self {
            Self::Field(field) => field.whole(object),
            Self::Literal(Value::Int(number)) => Some(Some(*number)),
            Self::Literal(Value::Null) => Some(None),
            Self::Length(_) | Self::Literal(_) => None,
        }
    }

    fn value<'a>(&self, table: &Table<'a>, object: &Object<'a>) -> Value {
        match self {
            Self::Field(field) => table.value(field, object),
            Self::Length(field) => match table.value(field, object) {
                Value::List(list) => list.len().into(),
                _ => Value::Null,
            },
            Self::Literal(value) => value.clone(),
        }
    }
}

impl Comparison {
    fn holds(self, left: &Value, right: &Value) -> bool {
        match self {
            Self::Equal => return equal(left, right),
            Self::Unequal => return !equal(left, right),
            _ => {}
        }
        match (left, right) {
            (Value::Null, _) | (_, Value::Null) => false,
            (Value::Text(left), Value::Text(right)) => text_order(left, right).is_some_and(|order| self.fits(order)),
            _ => self.fits(value_order(left, right)),
        }
    }

    /// Like `holds`, but for integers. `None` means null.
    fn holds_for(self, left: Option<i64>, right: Option<i64>) -> bool {
        match (self, left, right) {
            (Self::Equal, ..) => left == right,
            (Self::Unequal, ..) => left != right,
            (_, Some(left), Some(right)) => self.fits(left.cmp(&right)),
            _ => false,
        }
    }

    fn fits(self, order: Ordering) -> bool {
        match self {
            Self::Equal => order == Ordering::Equal,
            Self::Unequal => order != Ordering::Equal,
            Self::Less => order == Ordering::Less,
            Self::AtMost => order != Ordering::Greater,
            Self::Greater => order == Ordering::Greater,
            Self::AtLeast => order != Ordering::Less,
        }
    }
}

/// Compares text such as config values: numerically if both are numbers, and `None` if only one is.
fn text_order(left: &str, right: &str) -> Option<Ordering> {
    if let (Ok(left), Ok(right)) = (left.parse::<i64>(), right.parse::<i64>()) {
        return Some(left.cmp(&right));
    }
    let number = |text: &str| text.parse::<f64>().ok().filter(|number| number.is_finite());
    match (number(left), number(right)) {
        (Some(left), Some(right)) => left.partial_cmp(&right),
        (None, None) => Some(left.cmp(right)),
        _ => None,
    }
}

fn equal(left: &Value, right: &Value) -> bool {
    // Null and an empty list look the same in a table.
    if let (Value::List(list), Value::Null) | (Value::Null, Value::List(list)) = (left, right) {
        return list.is_empty();
    }
    value_order(left, right) == Ordering::Equal
}

impl Matcher {
    fn matches(&self, value: &Value) -> bool {
        let text = match value {
            Value::Text(text) => text.as_str(),
            Value::Uuid(id) | Value::Directory(id) => return self.matches_text(&id.to_string()),
            _ => return false,
        };
        self.matches_text(text)
    }

    fn matches_text(&self, text: &str) -> bool {
        match self {
            Self::Glob(pattern) => pattern.matches(text),
            Self::Name(name) => name == text,
            Self::Regex(regex) => regex.is_match(text),
        }
    }
}
