//! The text typed at `/`. It is searched for as it was typed, except that a leading `!` negates it,
//! `|` separates alternatives, and `^` and `$` tie one to the start and the end of a value. Quotes
//! make a text of what would be a condition.

use itertools::Itertools as _;
use regex::{Regex, RegexBuilder};
use std::ops::Range;

/// The limit on a compiled expression, in bytes.
const COMPILED_REGEX_LIMIT: usize = 1 << 20;

pub(crate) const QUOTES: [char; 2] = ['"', '\''];

/// Ignores case unless the text has an uppercase letter. The empty text matches everything.
#[derive(Clone, Debug, Default)]
pub(crate) struct Matcher {
    text: String,
    pub(crate) negated: bool,
    pub(crate) syntax: Syntax,
}

#[derive(Clone, Debug, Default)]
pub(crate) enum Syntax {
    #[default]
    Empty,
    /// A substring, and the expression that finds it.
    Literal(Regex),
    /// Alternatives or anchors.
    Regex(Regex),
}

impl Matcher {
    pub(crate) fn new(text: &str) -> Self {
        let mut matcher = Self {
            text: text.to_owned(),
            negated: text.trim().starts_with('!'),
            syntax: Syntax::Empty,
        };
        let pattern = matcher.pattern();
        // While `a|b` is being typed, `a|` must not match everything.
        let alternatives = pattern.split('|').filter(|it| !it.is_empty());
        let expression = alternatives.map(alternative_regex).join("|");
        if expression.is_empty() {
            return matcher;
        }

        let is_literal = expression == regex::escape(pattern);
        let compiled = RegexBuilder::new(&expression)
            .case_insensitive(!pattern.contains(char::is_uppercase))
            .size_limit(COMPILED_REGEX_LIMIT)
            .build();
        matcher.syntax = match compiled {
            Ok(regex) if is_literal => Syntax::Literal(regex),
            Ok(regex) => Syntax::Regex(regex),
            Err(_) => Syntax::Empty,
        };
        matcher
    }

    /// The text as it was typed.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// The text without its `!` and its quotes.
    pub(crate) fn pattern(&self) -> &str {
        let text = self.text.trim();
        let text = text.trim_prefix('!');
        match text.strip_prefix(QUOTES) {
            Some(rest) => rest.trim_suffix(QUOTES),
            None => text,
        }
    }

    /// Whether the text has the form `key=value`, and no quotes. It may be meant as a condition.
    pub(crate) fn is_key_and_value(&self) -> bool {
        let (key, rest) = split_after_name(self.text.trim());
        !key.is_empty() && rest.starts_with('=')
    }

    pub(crate) fn is_empty(&self) -> bool {
        matches!(self.syntax, Syntax::Empty)
    }

    /// A matcher for each word, if it is plain text with several.
    pub(crate) fn split_into_words(&self) -> Option<Vec<Self>> {
        let is_plain = matches!(self.syntax, Syntax::Literal(_)) && !self.negated;
        let words: Vec<Self> = self.pattern().split_whitespace().map(Self::new).collect();
        (is_plain && words.len() > 1).then_some(words)
    }

    /// The bytes of `text` that the pattern matches, regardless of negation.
    pub(crate) fn find(&self, text: &str) -> Option<Range<usize>> {
        match &self.syntax {
            Syntax::Empty => None,
            Syntax::Literal(regex) | Syntax::Regex(regex) => {
                regex.find(text).map(|found| found.range())
            }
        }
    }

    /// Whether a row with these cells is shown.
    pub(crate) fn accepts_row(&self, cells: impl IntoIterator<Item = impl AsRef<str>>) -> bool {
        self.is_empty()
            || cells.into_iter().any(|cell| self.find(cell.as_ref()).is_some()) != self.negated
    }
}

fn alternative_regex(text: &str) -> String {
    let (start, text) = text.strip_prefix('^').map_or(("", text), |rest| ("^", rest));
    let (text, end) = text.strip_suffix('$').map_or((text, ""), |rest| (rest, "$"));
    format!("{start}{}{end}", regex::escape(text))
}

/// Whether a text begins as a condition of `--where` does, whatever the columns are. `leader=3`
/// does not count, because that is also how records and configs are written.
pub(crate) fn looks_like_condition(text: &str) -> bool {
    const OPERATORS: [&str; 6] = ["!=", "!~", "=~", "<", ">", "~"];
    const SPACED_OPERATORS: [&str; 6] =
        [" =", " in (", " not in (", " is null", " is not null", " contains "];

    let mut text = text.trim();
    while let Some(rest) = ["(", "!", "not ", "len("].iter().find_map(|it| text.strip_prefix(it)) {
        text = rest.trim_start();
    }

    let (name, rest) = split_after_name(text);
    let rest = rest.trim_start_matches(')');
    // As in `2 in isr`.
    if name.parse::<i64>().is_ok() && (rest.starts_with(" in ") || rest.starts_with(" not in ")) {
        return true;
    }
    name.ends_with(char::is_alphanumeric)
        && (OPERATORS.iter().any(|operator| rest.trim_start().starts_with(operator))
            || SPACED_OPERATORS.iter().any(|operator| rest.starts_with(operator)))
}

/// The word that would name the list if a text began like `inv* in topics`.
pub(crate) fn list_searched_by(text: &str) -> Option<&str> {
    match text.split_whitespace().collect_vec()[..] {
        [_, "in", list, ..] | [_, "not", "in", list, ..] => Some(list),
        _ => None,
    }
}

/// The first word of a text, which may be the name of a column, and what follows it.
pub(crate) fn split_after_name(text: &str) -> (&str, &str) {
    let is_name_char = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '.');
    text.split_at(text.find(|c| !is_name_char(c)).unwrap_or(text.len()))
}

#[cfg(test)]
mod tests {
    use super::{Matcher, looks_like_condition};

    #[test]
    fn conditions_differ_from_texts_by_their_operators() {
        for text in ["id = 3", "id =", "id>3", "not (len(isr) < 2)", "a.b != 1", "id in (1, 2)"] {
            assert!(looks_like_condition(text), "{text}");
        }
        for text in ["2 in isr", "2 not in isr", "!id = 3"] {
            assert!(looks_like_condition(text), "{text}");
        }
        for text in
            ["leader=3", "is in sync", "'id = 3'", "not a voter", "user=<default>", "a->b", "<"]
        {
            assert!(!looks_like_condition(text), "{text}");
        }
    }

    #[test]
    fn text_is_searched_for_as_it_was_typed() {
        let names = ["orders", "Payments", "a.b", "a(b"];
        for (text, expected) in [
            ("", "orders Payments a.b a(b"),
            ("!", "orders Payments a.b a(b"),
            ("pay", "Payments"),
            ("Ord", ""),
            ("!ord", "Payments a.b a(b"),
            ("ord|pay", "orders Payments"),
            ("!ord|pay", "a.b a(b"),
            ("ord|", "orders"),
            ("^a", "a.b a(b"),
            ("s$", "orders Payments"),
            ("a.*b", ""),
            ("a.b", "a.b"),
            ("a(", "a(b"),
            ("[ab]", ""),
            ("'a(b'", "a(b"),
        ] {
            let matcher = Matcher::new(text);
            let kept: Vec<&str> =
                names.into_iter().filter(|name| matcher.accepts_row([name])).collect();
            assert_eq!(kept.join(" "), expected, "{text}");
        }
    }
}
