//! What is typed at `/` over a table: a text to look for, or a test as `--where` takes it.

use crate::model::Kind;
use crate::table::Filter;
use crate::text::escape;
use crate::tui::matcher::{Matcher, Syntax};

/// A filter that is being typed or stays.
#[derive(Debug, Default)]
pub(super) struct Typed {
    pub(super) matcher: Matcher,
    meaning: Meaning,
}

#[derive(Debug, Default, PartialEq, Eq)]
enum Meaning {
    #[default]
    Nothing,
    /// Rows that have this text.
    Text(String),
    /// Rows that pass the test.
    Test,
    /// An incomplete condition, with the escaped error.
    Wrong(String),
}

impl Typed {
    /// Parses the input. Returns whether the rows need updating.
    pub(super) fn set(&mut self, text: &str, kind: Kind) -> bool {
        if text == self.matcher.text() {
            return false;
        }
        let was_off = !self.is_on();
        self.matcher = Matcher::new(text);
        self.meaning = read(text.trim(), kind);
        !was_off || self.is_on()
    }

    /// Whether it leaves out rows.
    pub(super) fn is_on(&self) -> bool {
        matches!(self.meaning, Meaning::Text(_) | Meaning::Test)
    }

    /// Whether it is a text that is looked for in names.
    pub(super) fn is_text(&self) -> bool {
        matches!(self.meaning, Meaning::Text(_))
    }

    /// The escaped parse error.
    pub(super) fn wrong(&self) -> Option<&str> {
        match &self.meaning {
            Meaning::Wrong(why) => Some(why),
            _ => None,
        }
    }

    /// `with ord`, `where leader = 3`; escaped.
    pub(super) fn describe(&self) -> String {
        match &self.meaning {
            Meaning::Text(text) => format!("with {}", escape(text)),
            _ => format!("where {}", escape(self.matcher.text().trim())),
        }
    }

    pub(super) fn filter(&self, kind: Kind) -> Option<Filter> {
        match &self.meaning {
            Meaning::Text(text) => {
                let matcher = Matcher::new(text);
                let filter = match &matcher.syntax {
                    Syntax::Empty => return None,
                    _ if of_broker(matcher.pattern(), kind).is_some() => {
                        return Filter::parse(&self.as_test(kind)?, kind).ok();
                    }
                    Syntax::Regex(regex) => Filter::matching(regex, kind),
                    Syntax::Literal(_) | Syntax::Glob(_) => Filter::containing(matcher.pattern(), kind),
                };
                Some(if matcher.negated { !filter } else { filter })
            }
            Meaning::Test => Filter::parse(self.matcher.text(), kind).ok(),
            Meaning::Nothing | Meaning::Wrong(_) => None,
        }
    }

    /// The same as `--where` takes it; none for a text that is looked for in several columns.
    pub(super) fn as_test(&self, kind: Kind) -> Option<String> {
        let column = match kind {
            Kind::Topic => "name",
            Kind::Partition => "topic",
            _ => "",
        };
        let matcher = match &self.meaning {
            Meaning::Test => return Some(self.matcher.text().trim().to_owned()),
            Meaning::Text(text) if !column.is_empty() => Matcher::new(text),
            _ => return None,
        };
        let text = matcher.pattern();
        let any_case = if text.contains(char::is_uppercase) { "" } else { "(?i)" };
        let named = match &matcher.syntax {
            Syntax::Empty => return None,
            Syntax::Glob(_) => format!("{column} ~ {}", quoted(text)),
            Syntax::Literal(regex) | Syntax::Regex(regex) => {
                format!("{column} =~ {}", quoted(&format!("{any_case}{regex}")))
            }
        };
        let test = of_broker(text, kind).map_or(named.clone(), |on_broker| format!("{on_broker} or {named}"));
        Some(if matcher.negated { format!("not ({test})") } else { test })
    }
}

/// The test for the partitions of a broker, where a text may be its id.
fn of_broker(text: &str, kind: Kind) -> Option<String> {
    let id: i32 = text.parse().ok().filter(|id| *id >= 0)?;
    (kind == Kind::Partition).then(|| format!("{id} in replicas"))
}

/// What may be typed over a table.
pub(super) fn hint(kind: Kind) -> &'static str {
    match kind {
        Kind::Partition => "orders, orders-3, a broker's id, offline, or a condition: leader = 3",
        Kind::Topic => "part of a name, !name, a|b, or a condition: partitions > 10",
        Kind::Broker => "text in any column, or a condition: fenced",
        _ => "text in any column, or a condition: some column = 3",
    }
}

fn read(text: &str, kind: Kind) -> Meaning {
    if text.is_empty() {
        return Meaning::Nothing;
    }
    // Quotes make a text of what would be a test.
    if let Some(rest) = text.strip_prefix(['"', '\'']) {
        let inner = rest.strip_suffix(['"', '\'']).unwrap_or(rest);
        return Meaning::Text(inner.to_owned());
    }
    let Err(wrong) = Filter::parse(text, kind) else {
        return Meaning::Test;
    };
    let word = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-');
    let first = text.split(|c| !word(c)).next().unwrap_or_default();
    let rest = text.get(first.len()..).unwrap_or_default();
    let column = kind.field(first).is_ok();
    let keyword = ["not", "len"].contains(&first) && !rest.is_empty();
    if column || keyword || text.starts_with('(') && text.contains(' ') {
        let mut why = wrong.message;
        if let Some(hint) = wrong.hint {
            why = format!("{why}: {hint}");
        }
        return Meaning::Wrong(escape(&why).into_owned());
    }
    Meaning::Text(text.to_owned())
}

/// Quotes a text for a filter. Double quotes are safe inside a shell's single quotes.
fn quoted(text: &str) -> String {
    if !text.contains(['"', '\\']) {
        return format!("\"{text}\"");
    }
    if !text.contains('\'') {
        return format!("'{text}'");
    }
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tells_texts_from_tests() {
        use Meaning::{Nothing, Test, Text};
        let text = |text: &str| Text(text.to_owned());
        for (typed, meaning) in [
            ("", Nothing),
            ("orders", text("orders")),
            ("orders-3", text("orders-3")),
            ("leader = 3", Test),
            ("leader=3 and not underMinIsr", Test),
            ("underMinIsr", Test),
            ("\"leader", text("leader")),
            ("'leader = 3'", text("leader = 3")),
            ("not", text("not")),
            ("nothing", text("nothing")),
            ("日本", text("日本")),
        ] {
            assert_eq!(read(typed, Kind::Partition), meaning, "{typed}");
        }
        for typed in ["leader", "leader =", "leader = x", "(leader = 3", "not lead = 3"] {
            let read = read(typed, Kind::Partition);
            assert!(matches!(read, Meaning::Wrong(_)), "{typed}: {read:?}");
        }
    }
}
