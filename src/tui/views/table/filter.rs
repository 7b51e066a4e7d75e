//! What is typed at `/` over a table: a text to find, or a condition as `--where` takes it.

use super::column_title;
use crate::base::ids::Timestamp;
use crate::base::text::escape;
use crate::diagnosis::rule_runner::code_names;
use crate::model::{Field, FieldType, Kind};
use crate::query::table::{Clock, Filter, Schema, Surroundings, quote_value};
use crate::tui::widgets::text_filter::{
    Matcher, QUOTES, Syntax, list_searched_by, looks_like_condition, split_after_name,
};

/// A filter that is being typed or stays.
#[derive(Debug, Default)]
pub(super) struct FilterInput {
    pub(super) matcher: Matcher,
    parsed: ParsedFilter,
}

#[derive(Debug, Default, PartialEq, Eq)]
enum ParsedFilter {
    #[default]
    Empty,
    /// Rows that have this text.
    Text(String),
    /// Rows that meet the condition, as `--where` takes it.
    Condition(String),
    /// An incomplete condition, with the escaped error.
    Invalid(String),
}

impl FilterInput {
    /// Parses the input. Returns whether the rows need updating.
    pub(super) fn set_if_changed(&mut self, text: &str, kind: Kind) -> bool {
        if text == self.matcher.text() {
            return false;
        }
        let was_off = !self.is_active();
        self.matcher = Matcher::new(text);
        self.parsed = classify(text.trim(), kind);
        !was_off || self.is_active()
    }

    /// Whether it leaves out rows.
    pub(super) fn is_active(&self) -> bool {
        matches!(self.parsed, ParsedFilter::Text(_) | ParsedFilter::Condition(_))
    }

    /// Whether it is a text, and no condition.
    pub(super) fn is_text(&self) -> bool {
        matches!(self.parsed, ParsedFilter::Text(_))
    }

    /// The escaped parse error.
    pub(super) fn error(&self) -> Option<&str> {
        match &self.parsed {
            ParsedFilter::Invalid(message) => Some(message),
            _ => None,
        }
    }

    /// `with ord`, `where leader = 3`; escaped.
    pub(super) fn describe(&self) -> String {
        match &self.parsed {
            ParsedFilter::Text(text) => format!("with {}", escape(text)),
            _ => format!("where {}", escape(self.matcher.text().trim())),
        }
    }

    /// A text that is looked for in every cell, which no [`Filter`] can do.
    pub(super) fn cell_matcher(&self) -> Option<Matcher> {
        match &self.parsed {
            ParsedFilter::Text(text) => Some(Matcher::new(text)),
            _ => None,
        }
    }

    /// A condition, or the search of the names that comes before that of the cells. Relative times
    /// count from `now`, and may turn out to be invalid only with it.
    pub(super) fn resolve(&mut self, kind: Kind, now: Timestamp) -> Option<Filter> {
        match &self.parsed {
            ParsedFilter::Text(text) if !searches_names_first(text, kind) => None,
            ParsedFilter::Text(text) => {
                let matcher = Matcher::new(text);
                let filter = match &matcher.syntax {
                    Syntax::Empty => return None,
                    _ if replica_on_broker_condition(matcher.pattern(), kind).is_some() => {
                        return Filter::parse(&self.as_condition(kind)?, kind).ok();
                    }
                    Syntax::Regex(regex) => Filter::from_regex(regex, kind),
                    Syntax::Literal(_) => Filter::from_search(matcher.pattern(), kind),
                };
                Some(if matcher.negated { !filter } else { filter })
            }
            ParsedFilter::Condition(condition) => {
                match parse_condition(condition, kind, Clock::LastRecord(&|| Some(now))) {
                    Ok(filter) => Some(filter),
                    Err(error) => {
                        self.parsed = ParsedFilter::Invalid(error);
                        None
                    }
                }
            }
            ParsedFilter::Empty | ParsedFilter::Invalid(_) => None,
        }
    }

    /// The same as `--where` takes it; none for a text that is looked for in several columns.
    pub(super) fn as_condition(&self, kind: Kind) -> Option<String> {
        let (column, matcher) = match (&self.parsed, kind) {
            (ParsedFilter::Condition(condition), _) => return Some(condition.clone()),
            (ParsedFilter::Text(text), _) if !searches_names_first(text, kind) => return None,
            (ParsedFilter::Text(text), Kind::Topic) => ("name", Matcher::new(text)),
            (ParsedFilter::Text(text), Kind::Partition) => ("topic", Matcher::new(text)),
            _ => return None,
        };
        let text = matcher.pattern();
        let any_case = if text.contains(char::is_uppercase) { "" } else { "(?i)" };
        let named = match &matcher.syntax {
            Syntax::Empty => return None,
            Syntax::Literal(regex) | Syntax::Regex(regex) => {
                format!("{column} =~ {}", quote_value(&format!("{any_case}{regex}")))
            }
        };
        let condition = replica_on_broker_condition(text, kind).unwrap_or(named);
        Some(if matcher.negated { format!("not ({condition})") } else { condition })
    }
}

/// These tables can have millions of rows, and formatting all their cells takes seconds. A word is
/// nearly always part of a name, so the other columns are searched only if no name has it.
fn searches_names_first(text: &str, kind: Kind) -> bool {
    let is_word = text.contains(char::is_alphabetic);
    match kind {
        Kind::Topic => is_word,
        Kind::Partition => {
            is_word || replica_on_broker_condition(Matcher::new(text).pattern(), kind).is_some()
        }
        _ => false,
    }
}

/// The condition for the partitions of a broker, where a text may be its id.
fn replica_on_broker_condition(text: &str, kind: Kind) -> Option<String> {
    let id: i32 = text.parse().ok().filter(|id| *id >= 0)?;
    (kind == Kind::Partition).then(|| format!("{id} in replicas"))
}

/// What may be typed over a table.
pub(super) fn hint(kind: Kind) -> &'static str {
    match kind {
        Kind::Partition => "orders, orders-3, a broker's id, offline, or a condition: leader = 3",
        Kind::Topic => "text in any column, !name, a|b, or a condition: partitions > 10",
        Kind::Broker => "text in any column, or a condition: state = down, canStop",
        _ => "text in any column, or a condition: some column = 3",
    }
}

/// Whether a text is a valid condition, or has a column and an operator. Other words and phrases,
/// such as `not a voter`, are more likely to be searched for.
pub(super) fn is_comparison(text: &str, kind: Kind) -> bool {
    let (_, rest) = split_after_name(text);
    match classify(text, kind) {
        ParsedFilter::Condition(_) => true,
        ParsedFilter::Invalid(_) => {
            rest.starts_with('=') || looks_like_condition(text) || list_searched_by(text).is_some()
        }
        ParsedFilter::Empty | ParsedFilter::Text(_) => false,
    }
}

/// Why a text is no valid condition; escaped.
pub(super) fn condition_error(text: &str, kind: Kind) -> Option<String> {
    parse_condition(text, kind, Clock::NotRead).err()
}

/// The error is escaped.
fn parse_condition(text: &str, kind: Kind, clock: Clock<'_>) -> Result<Filter, String> {
    let surroundings = Surroundings { clock, problem_codes: code_names };
    Filter::parse_for(text, Schema::Objects(kind), &surroundings).map_err(|error| error.to_line())
}

fn classify(text: &str, kind: Kind) -> ParsedFilter {
    if text.is_empty() {
        return ParsedFilter::Empty;
    }
    if text.starts_with(QUOTES) {
        return ParsedFilter::Text(Matcher::new(text).pattern().to_owned());
    }
    if kind == Kind::Topic && counts_partitions_with_flag(text) {
        return ParsedFilter::Condition(format!("{text} > 0"));
    }
    let text = &replace_column_title(text, kind);
    let Some(error) = condition_error(text, kind) else {
        return ParsedFilter::Condition(text.clone());
    };
    let (first, rest) = split_after_name(text);
    // A column's name alone is a word like any other, and `user=<default>` is a quota's entity.
    let has_operator = rest.starts_with([' ', '=']) && !rest.starts_with("=<");
    let column = kind.field(first).is_ok() && has_operator;
    let keyword = ["not", "len"].contains(&first) && rest.starts_with([' ', '(']);
    if column
        || keyword
        || list_searched_by(text).is_some_and(|name| kind.field(name).is_ok())
        || looks_like_condition(text)
        || text.starts_with('(') && text.contains(' ')
    {
        return ParsedFilter::Invalid(error);
    }
    ParsedFilter::Text(text.to_owned())
}

/// Whether a word such as `offline` is a flag of partitions, which a topic has a count of.
fn counts_partitions_with_flag(word: &str) -> bool {
    let has_type = |kind: Kind, wanted| kind.field(word).is_ok_and(|it| it.value_type == wanted);
    has_type(Kind::Partition, FieldType::Bool) && has_type(Kind::Topic, FieldType::Number)
}

fn starts_with_comparison(text: &str) -> bool {
    [" =", " !=", " <", " >", " ~"].iter().any(|operator| text.starts_with(operator))
}

/// Turns `RF = 1`, as the table's heading suggests it, into `replicationFactor = 1`.
fn replace_column_title(text: &str, kind: Kind) -> String {
    if condition_error(text, kind).is_none() {
        return text.to_owned();
    }

    let with_name = |field: &Field| {
        let rest =
            text.strip_prefix(&column_title(field)).filter(|rest| starts_with_comparison(rest))?;
        Some(format!("{}{rest}", field.name))
    };
    kind.fields().find_map(with_name).unwrap_or_else(|| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn input_is_classified_as_text_or_condition() {
        use ParsedFilter::{Condition, Empty, Text};
        let text = |text: &str| Text(text.to_owned());
        for (typed, parsed) in [
            ("", Empty),
            ("orders", text("orders")),
            ("orders-3", text("orders-3")),
            ("leader = 3", Condition("leader = 3".to_owned())),
            ("leader=3 and not underMinIsr", Condition("leader=3 and not underMinIsr".to_owned())),
            ("underMinIsr", Condition("underMinIsr".to_owned())),
            ("\"leader", text("leader")),
            ("'leader = 3'", text("leader = 3")),
            ("leader", text("leader")),
            ("topic.events", text("topic.events")),
            ("not", text("not")),
            ("nothing", text("nothing")),
            ("日本", text("日本")),
        ] {
            assert_eq!(classify(typed, Kind::Partition), parsed, "{typed}");
        }
        assert_eq!(classify("created > -1d", Kind::Topic), Condition("created > -1d".to_owned()));
        assert!(matches!(classify("a* in racks", Kind::Partition), ParsedFilter::Invalid(_)));
        assert_eq!(classify("RF = 1", Kind::Topic), Condition("RF = 1".to_owned()));
        for typed in
            ["leader=x", "leader =", "leader = x", "(leader = 3", "not lead = 3", "boss = 3"]
        {
            let classify = classify(typed, Kind::Partition);
            assert!(matches!(classify, ParsedFilter::Invalid(_)), "{typed}: {classify:?}");
        }
    }
}
