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
//! Null equals only null and the empty list, and is neither less nor greater than any value. It can
//! also be written as it is displayed: `none`, `-`, or Kafka's -1 for broker ids. A test on a value
//! that is not exactly known may be `undecided`.
//!
//! Values compare as they sort (`value_order`), except that a number is neither less nor greater
//! than a text. The value of a config or quota can be compared with an amount such as `7d` or `1G`.
//! That of a config is compared as Kafka reads it, and a pattern matches either spelling.
//!
//! The parser builds `Clause`s, and refuses the names that cannot exist. `impossible` then checks
//! the tests against each other, before they become the `Expression` that is evaluated.

mod amount;
mod any_type;
mod broad_values;
mod clause;
mod error;
mod impossible;
mod lexer;
mod literal;
mod names;
mod parser;
mod surroundings;
#[cfg(test)]
mod tests;
mod undecided;
mod unlisted;

pub(crate) use surroundings::{Clock, Surroundings};
pub(crate) use {error::FilterError, lexer::quote_value, undecided::Match};

use super::row::Row;
use super::rows::Table;
use super::schema::Schema;
use super::value_order::{
    OrderedValue, as_amount_beside, as_kafka_reads, as_set, have_order, value_order,
};
use crate::base::text::GlobPattern;
use crate::model::{Field, Id, Kind, Object, Value, ValueFormat};
use amount::Amount;
use std::cmp::Ordering;
use std::collections::BTreeSet;

/// A parsed filter, type-checked against the columns of its rows.
#[derive(Debug)]
pub struct Filter(Expression);

impl Filter {
    /// Parses a filter for rows of `kind`.
    ///
    /// # Errors
    /// Fails on a syntax error, an invalid field, operator or value, a relative time, or a test
    /// that can never match. The error includes the position.
    pub fn parse(text: &str, kind: Kind) -> Result<Self, FilterError> {
        Self::parse_for(text, Schema::Objects(kind), &Surroundings::NONE)
    }

    /// Like [`Self::parse`], for any rows.
    pub(crate) fn parse_for(
        text: &str,
        schema: Schema,
        surroundings: &Surroundings<'_>,
    ) -> Result<Self, FilterError> {
        Ok(Self::parse_all(&[text], schema, surroundings)?.remove(0))
    }

    /// Parses conditions that a row must all meet.
    pub(crate) fn parse_all(
        texts: &[impl AsRef<str>],
        schema: Schema,
        surroundings: &Surroundings<'_>,
    ) -> Result<Vec<Self>, FilterError> {
        let clauses = texts.iter().map(|text| parser::parse(text.as_ref(), schema, surroundings));
        let clauses: Vec<_> = clauses.collect::<Result<_, _>>()?;
        impossible::check(&clauses, schema)?;
        Ok(clauses.into_iter().map(|clause| Self(clause.into_expression())).collect())
    }

    /// A substring search in the topic name of topics or partitions. It ignores case unless `text`
    /// contains an uppercase letter. `topic-3` also finds a partition.
    pub(crate) fn from_search(text: &str, kind: Kind) -> Self {
        let fields = searched_fields(kind);
        let anywhere = Predicate::Search(fields.clone(), Substring::new(text));
        let mut alternatives = vec![Expression::Predicate(anywhere)];

        // Kafka's messages name a partition as `orders-3`, which no single field contains.
        if kind == Kind::Partition
            && let Some((topic, number)) = text.rsplit_once('-')
            && let Ok(number) = number.parse::<i32>()
            && let Ok(field) = kind.field("partition")
        {
            let number = Operand::Literal(number.into());
            let partition = Operand::Field(field);
            let suffix = Substring { is_suffix: true, ..Substring::new(topic) };
            alternatives.push(Expression::All(vec![
                Expression::Predicate(Predicate::Search(fields, suffix)),
                Expression::Predicate(Predicate::Compare(partition, Comparison::Equal, number)),
            ]));
        }
        Self(Expression::Any(alternatives))
    }

    /// A search for a regular expression, in the same columns as [`Filter::from_search`].
    pub(crate) fn from_regex(regex: &regex::Regex, kind: Kind) -> Self {
        let matches =
            |field| Expression::Predicate(Predicate::Matches(field, Matcher::Regex(regex.clone())));
        Self(Expression::Any(searched_fields(kind).into_iter().map(matches).collect()))
    }

    /// The result of the filters for all partitions of `object`'s topic, or `None` if it depends on
    /// the partition.
    pub(super) fn eval_all_for_topic<'a>(
        filters: &[Self],
        table: &Table<'a>,
        object: &Object<'a>,
    ) -> Option<bool> {
        let test = |it: &Predicate| it.is_same_per_topic().then(|| it.eval(&table.row(object)));
        three_valued_and(filters.iter().map(|filter| filter.0.eval_three_valued(&test)))
    }

    /// The texts that the filter tests a field for, with `=` or `in`.
    pub(crate) fn texts_asked_of(&self, field_name: &str) -> Vec<&str> {
        let mut values = Vec::new();
        let mut pending = vec![&self.0];
        while let Some(expression) = pending.pop() {
            match expression {
                Expression::All(parts) | Expression::Any(parts) => pending.extend(parts),
                Expression::Predicate(Predicate::Compare(
                    Operand::Field(field),
                    Comparison::Equal,
                    Operand::Literal(value),
                )) if field.name == field_name => values.push(value),
                Expression::Predicate(Predicate::OneOf(field, set)) if field.name == field_name => {
                    values.extend(set.iter().map(|value| &value.0));
                }
                _ => {}
            }
        }

        let mut texts = Vec::new();
        for value in values {
            if let Value::Text(text) = value {
                texts.push(text.as_str());
            }
        }
        texts
    }

    /// Whether the filter asks for this text with a pattern for the field, outside of a negation.
    pub(crate) fn has_pattern_matching(&self, field_name: &str, text: &str) -> bool {
        let mut pending = vec![&self.0];
        while let Some(expression) = pending.pop() {
            match expression {
                Expression::All(parts) | Expression::Any(parts) => pending.extend(parts),
                Expression::Predicate(Predicate::Matches(field, matcher))
                    if field.name == field_name && matcher.matches_text(text) =>
                {
                    return true;
                }
                Expression::Predicate(Predicate::Contains(field, Operand::Literal(part)))
                    if field.name == field_name
                        && part.as_text().is_some_and(|part| text.contains(part)) =>
                {
                    return true;
                }
                _ => {}
            }
        }
        false
    }

    /// Whether the filter tests this field.
    pub(crate) fn uses(&self, field: &Field) -> bool {
        self.0.uses(field)
    }

    /// Whether a row passes the filter.
    pub(crate) fn matches<'a>(&self, table: &Table<'a>, object: &Object<'a>) -> bool {
        self.0.eval(&table.row(object))
    }
}

impl std::ops::Not for Filter {
    type Output = Self;

    fn not(self) -> Self {
        Self(Expression::Not(Box::new(self.0)))
    }
}

/// The first field of a topic or partition, which is the name of the topic.
fn searched_fields(kind: Kind) -> Vec<&'static Field> {
    kind.fields().take(1).collect()
}

/// Nesting is bounded by the parser.
#[derive(Debug)]
enum Expression {
    All(Vec<Self>),
    Any(Vec<Self>),
    Not(Box<Self>),
    Predicate(Predicate),
}

#[derive(Debug)]
enum Predicate {
    IsTrue(&'static Field),
    Compare(Operand, Comparison, Operand),
    CompareAmount(&'static Field, Comparison, Amount),
    OneOf(&'static Field, BTreeSet<OrderedValue>),
    Contains(&'static Field, Operand),
    Matches(&'static Field, Matcher),
    /// A substring search in any of these fields.
    Search(Vec<&'static Field>, Substring),
}

/// A substring to search for.
#[derive(Debug)]
struct Substring {
    text: String,
    ignore_case: bool,
    is_suffix: bool,
}

impl Substring {
    fn new(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            ignore_case: !text.contains(char::is_uppercase),
            is_suffix: false,
        }
    }

    fn occurs_in(&self, text: &str) -> bool {
        let text = text.as_bytes();
        let wanted = self.text.as_bytes();
        if wanted.is_empty() {
            return true;
        }
        let same = |part: &[u8]| {
            if self.ignore_case { part.eq_ignore_ascii_case(wanted) } else { part == wanted }
        };
        if self.is_suffix {
            return same(&text[text.len().saturating_sub(wanted.len())..]);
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
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

#[derive(Debug)]
enum Matcher {
    Glob(GlobPattern),
    Exact(String),
    Regex(regex::Regex),
}

/// Three-valued AND, where `None` means unknown.
fn three_valued_and(parts: impl Iterator<Item = Option<bool>>) -> Option<bool> {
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
    fn uses(&self, field: &Field) -> bool {
        match self {
            Self::All(parts) | Self::Any(parts) => parts.iter().any(|part| part.uses(field)),
            Self::Not(part) => part.uses(field),
            Self::Predicate(predicate) => predicate.fields().any(|used| used.name == field.name),
        }
    }

    /// The result, or `None` if it depends on a predicate for which `test` has none.
    fn eval_three_valued(&self, test: &impl Fn(&Predicate) -> Option<bool>) -> Option<bool> {
        match self {
            Self::All(parts) => {
                three_valued_and(parts.iter().map(|part| part.eval_three_valued(test)))
            }
            Self::Any(parts) => {
                let not = |part: &Self| part.eval_three_valued(test).map(|result| !result);
                three_valued_and(parts.iter().map(not)).map(|none| !none)
            }
            Self::Not(part) => part.eval_three_valued(test).map(|result| !result),
            Self::Predicate(predicate) => test(predicate),
        }
    }

    fn eval(&self, row: &impl Row) -> bool {
        match self {
            Self::All(parts) => parts.iter().all(|part| part.eval(row)),
            Self::Any(parts) => parts.iter().any(|part| part.eval(row)),
            Self::Not(part) => !part.eval(row),
            Self::Predicate(predicate) => predicate.eval(row),
        }
    }
}

impl Predicate {
    fn fields(&self) -> impl Iterator<Item = &'static Field> {
        let mut searched: &[&'static Field] = &[];
        let operands = match self {
            Self::IsTrue(field)
            | Self::Matches(field, _)
            | Self::CompareAmount(field, ..)
            | Self::OneOf(field, _) => [Some(*field), None],
            Self::Compare(left, _, right) => [left.field(), right.field()],
            Self::Contains(field, operand) => [Some(*field), operand.field()],
            Self::Search(fields, _) => {
                searched = fields;
                [None, None]
            }
        };
        operands.into_iter().flatten().chain(searched.iter().copied())
    }

    fn is_same_per_topic(&self) -> bool {
        match self {
            Self::IsTrue(field)
            | Self::Matches(field, _)
            | Self::CompareAmount(field, ..)
            | Self::OneOf(field, _) => field.same_per_topic,
            Self::Compare(left, _, right) => left.is_same_per_topic() && right.is_same_per_topic(),
            Self::Contains(field, operand) => field.same_per_topic && operand.is_same_per_topic(),
            Self::Search(fields, _) => fields.iter().all(|field| field.same_per_topic),
        }
    }

    fn eval(&self, row: &impl Row) -> bool {
        match self {
            Self::IsTrue(field) => row.comparable_value(field) == Value::Bool(true),
            Self::Compare(left, comparison, right)
                if left.has_any_type() || right.has_any_type() =>
            {
                any_type::compare(left, *comparison, right, row)
            }
            Self::Compare(left, comparison, right) => {
                match (left.read_int_without_decoding(row), right.read_int_without_decoding(row)) {
                    // Fast path: most filters on large tables compare integers.
                    (Some(left), Some(right)) => comparison.eval_ints(left, right),
                    _ if left.is_set() || right.is_set() => {
                        comparison.eval(&as_set(left.value(row)), &as_set(right.value(row)))
                    }
                    _ if !comparison.is_equality() => comparison.eval_in_row(
                        row.id(),
                        (left, left.value(row)),
                        (right, right.value(row)),
                    ),
                    _ => comparison.eval(
                        &right.normalize(row.id(), left.value(row)),
                        &left.normalize(row.id(), right.value(row)),
                    ),
                }
            }
            Self::CompareAmount(field, comparison, amount) => {
                match amount.compare(field, row.id(), row.comparable_value(field)) {
                    Some(order) => comparison.accepts(order),
                    None => *comparison == Comparison::NotEqual,
                }
            }
            Self::OneOf(field, values) => values.contains(&OrderedValue(single_value(field, row))),
            Self::Contains(field, operand) => {
                if let Some(Some(number)) = operand.read_int_without_decoding(row)
                    && let Some(has) = row.list_contains_broker(field, number)
                {
                    return has;
                }
                let value = operand.value(row);
                match (row.comparable_value(field), &value) {
                    (Value::List(list), value) if field.has_any_type => {
                        list.iter().any(|it| equal(it, &any_type::read_like(value.clone(), it)))
                    }
                    (Value::List(list), value) => list.iter().any(|v| equal(v, value)),
                    (Value::Text(text), Value::Text(part)) => {
                        text.contains(part.as_str())
                            || is_written_as(field, row, |it| it.contains(part.as_str()))
                    }
                    _ => false,
                }
            }
            Self::Matches(field, matcher) => match row.comparable_value(field) {
                Value::List(list) => list.iter().any(|value| matcher.matches(value)),
                value => {
                    matcher.matches(&value)
                        || is_written_as(field, row, |it| matcher.matches_text(it))
                }
            },
            Self::Search(fields, part) => {
                fields.iter().any(|field| match row.searchable_value(field) {
                    Value::Text(text) => part.occurs_in(&text),
                    value => part.occurs_in(&value.format(ValueFormat::Cell)),
                })
            }
        }
    }
}

/// The value that `=` compares with a name or a number.
fn single_value(field: &Field, row: &impl Row) -> Value {
    if let Some(number) = row.read_int_without_decoding(field) {
        return number.into();
    }
    match row.comparable_value(field) {
        // A table shows a list with one element as that element.
        Value::List(mut list) if field.has_any_type && list.len() == 1 => list.remove(0),
        value => value,
    }
}

/// Tests the spelling of a config's value, which is what the table shows. False for other fields.
fn is_written_as(field: &Field, row: &impl Row, test: impl Fn(&str) -> bool) -> bool {
    field.has_unit_of_key && row.searchable_value(field).as_text().is_some_and(test)
}

impl Operand {
    /// Reads a value that this operand is compared with in the row `id`, by the same rules.
    fn normalize(&self, id: Option<&Id>, value: Value) -> Value {
        match self {
            Self::Field(field) => as_kafka_reads(field, id, value),
            Self::Length(_) | Self::Literal(_) => value,
        }
    }

    fn field(&self) -> Option<&'static Field> {
        match self {
            Self::Field(field) | Self::Length(field) => Some(field),
            Self::Literal(_) => None,
        }
    }

    fn has_any_type(&self) -> bool {
        matches!(self, Self::Field(field) if field.has_any_type)
    }

    fn is_set(&self) -> bool {
        matches!(self, Self::Field(field) if field.is_set())
    }

    fn is_same_per_topic(&self) -> bool {
        match self {
            Self::Field(field) | Self::Length(field) => field.same_per_topic,
            Self::Literal(_) => true,
        }
    }

    /// Fast path for integers. Returns `Some(None)` for null, and `None` if there is no fast path.
    fn read_int_without_decoding(&self, row: &impl Row) -> Option<Option<i64>> {
        match self {
            Self::Field(field) => row.read_int_without_decoding(field),
            Self::Literal(Value::Int(number)) => Some(Some(*number)),
            Self::Literal(Value::Null) => Some(None),
            Self::Length(_) | Self::Literal(_) => None,
        }
    }

    /// Its `value` in the row `id`, as it is ordered against `other`.
    fn amount(&self, id: Option<&Id>, value: Value, other: &Value) -> Value {
        match self {
            Self::Field(field) => as_amount_beside(field, id, value, other),
            Self::Length(_) | Self::Literal(_) => value,
        }
    }

    fn value(&self, row: &impl Row) -> Value {
        match self {
            Self::Field(field) => row.comparable_value(field),
            Self::Length(field) => match row.value(field) {
                Value::List(list) => list.len().into(),
                Value::Fields(fields) => fields.iter().count().into(),
                _ => Value::Null,
            },
            Self::Literal(value) => value.clone(),
        }
    }
}

impl Comparison {
    fn eval(self, left: &Value, right: &Value) -> bool {
        match self {
            Self::Equal => equal(left, right),
            Self::NotEqual => !equal(left, right),
            _ => have_order(left, right) && self.accepts(value_order(left, right)),
        }
    }

    /// Like `eval`, for the values of two operands in the row `id`, where -1 may mean no limit.
    fn eval_in_row(
        self,
        id: Option<&Id>,
        (left, left_value): (&Operand, Value),
        (right, right_value): (&Operand, Value),
    ) -> bool {
        if self.is_equality() {
            return self.eval(&left_value, &right_value);
        }
        let left_amount = left.amount(id, left_value, &right_value);
        self.eval(&left_amount, &right.amount(id, right_value, &left_amount))
    }

    /// Like `eval`, but for integers. `None` means null.
    fn eval_ints(self, left: Option<i64>, right: Option<i64>) -> bool {
        match (self, left, right) {
            (Self::Equal, ..) => left == right,
            (Self::NotEqual, ..) => left != right,
            (_, Some(left), Some(right)) => self.accepts(left.cmp(&right)),
            _ => false,
        }
    }

    /// The same test with its sides swapped.
    fn mirrored(self) -> Self {
        match self {
            Self::Equal | Self::NotEqual => self,
            Self::Less => Self::Greater,
            Self::LessOrEqual => Self::GreaterOrEqual,
            Self::Greater => Self::Less,
            Self::GreaterOrEqual => Self::LessOrEqual,
        }
    }

    fn is_equality(self) -> bool {
        matches!(self, Self::Equal | Self::NotEqual)
    }

    /// Whether it is false for equal values.
    fn is_strict(self) -> bool {
        !self.accepts(Ordering::Equal)
    }

    fn accepts(self, order: Ordering) -> bool {
        match self {
            Self::Equal => order == Ordering::Equal,
            Self::NotEqual => order != Ordering::Equal,
            Self::Less => order == Ordering::Less,
            Self::LessOrEqual => order != Ordering::Greater,
            Self::Greater => order == Ordering::Greater,
            Self::GreaterOrEqual => order != Ordering::Less,
        }
    }
}

fn equal(left: &Value, right: &Value) -> bool {
    // Null and an empty list look the same in a table.
    if let (Value::List(list), Value::Null) | (Value::Null, Value::List(list)) = (left, right) {
        return list.is_empty();
    }
    // JSON has null for a guess, and a test for null is how one finds them.
    if let (other, Value::Null) | (Value::Null, other) = (left, right) {
        return *other == Value::Null || other.is_unknown();
    }
    value_order(left, right) == Ordering::Equal
}

impl Matcher {
    fn matches(&self, value: &Value) -> bool {
        match value {
            Value::Text(text) => self.matches_text(text),
            Value::Uuid(id) | Value::Directory(id) => self.matches_text(&id.to_string()),
            _ => false,
        }
    }

    fn matches_text(&self, text: &str) -> bool {
        match self {
            Self::Glob(pattern) => pattern.matches(text),
            Self::Exact(name) => name == text,
            Self::Regex(regex) => regex.is_match(text),
        }
    }
}
