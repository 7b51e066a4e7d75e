//! The text typed at `/`: a substring, a glob or a regular expression, negated by a leading `!` as
//! in k9s.

use crate::base::text::GlobPattern;
use regex::{Regex, RegexBuilder};
use std::ops::Range;

/// The limit on a compiled expression, in bytes.
const COMPILED_REGEX_LIMIT: usize = 1 << 20;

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
    /// Must match a whole name.
    Glob(GlobPattern),
    Regex(Regex),
}

impl Matcher {
    /// An expression that is not valid, perhaps because it is still being typed, is a substring.
    pub(crate) fn new(text: &str) -> Self {
        let mut matcher = Self {
            text: text.to_owned(),
            negated: text.trim().starts_with('!'),
            syntax: Syntax::Empty,
        };
        let pattern = matcher.pattern();
        let compile = |regex: &str| {
            let any_case = !pattern.contains(char::is_uppercase);
            RegexBuilder::new(regex)
                .case_insensitive(any_case)
                .size_limit(COMPILED_REGEX_LIMIT)
                .build()
                .ok()
        };
        let is_regex =
            pattern.contains(['|', '^', '$', '(', '[', '+', '\\']) || pattern.contains(".*");
        if !pattern.is_empty() {
            let regex = match field_equals_regex(pattern) {
                Some(regex) => compile(&regex).map(Syntax::Regex),
                None if is_regex => compile(pattern).map(Syntax::Regex),
                None => None,
            };
            let syntax = regex.or_else(|| GlobPattern::new(pattern).map(Syntax::Glob));
            matcher.syntax = syntax
                .or_else(|| compile(&regex::escape(pattern)).map(Syntax::Literal))
                .unwrap_or_default();
        }
        matcher
    }

    /// The text as it was typed.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// The text without its `!`.
    pub(crate) fn pattern(&self) -> &str {
        let text = self.text.trim();
        text.strip_prefix('!').unwrap_or(text)
    }

    pub(crate) fn is_empty(&self) -> bool {
        matches!(self.syntax, Syntax::Empty)
    }

    /// The bytes of `text` that the pattern matches, regardless of negation.
    pub(crate) fn find(&self, text: &str) -> Option<Range<usize>> {
        match &self.syntax {
            Syntax::Empty => None,
            Syntax::Literal(regex) | Syntax::Regex(regex) => {
                regex.find(text).map(|found| found.range())
            }
            Syntax::Glob(glob) => glob.matches(text).then_some(0..text.len()),
        }
    }

    /// Whether a row with these cells is shown.
    pub(crate) fn accepts_row(&self, cells: impl IntoIterator<Item = impl AsRef<str>>) -> bool {
        self.is_empty()
            || cells.into_iter().any(|cell| self.find(cell.as_ref()).is_some()) != self.negated
    }
}

/// For `leader = 3`, an expression that finds it in rows that are only text, such as `leader=3`.
fn field_equals_regex(pattern: &str) -> Option<String> {
    let (field, value) = pattern.split_once(" = ")?;
    let is_field = !field.is_empty() && field.chars().all(|c| c.is_alphanumeric() || c == '.');
    let [field, value] = [field, value].map(regex::escape);
    is_field.then(|| format!(r"\b{field}[ =:]+{value}\b"))
}

#[cfg(test)]
mod tests {
    use super::Matcher;

    #[test]
    fn filters_as_k9s_does() {
        let names = ["orders", "Payments", "a.b", "a(b"];
        for (text, expected) in [
            ("", "orders Payments a.b a(b"),
            ("!", "orders Payments a.b a(b"),
            ("pay", "Payments"),
            ("Ord", ""),
            ("!ord", "Payments a.b a(b"),
            ("ord|pay", "orders Payments"),
            ("!ord|pay", "a.b a(b"),
            ("^a.*b$", "a.b a(b"),
            ("a.b", "a.b"),
            ("a(", "a(b"),
            ("*s", "orders Payments"),
        ] {
            let matcher = Matcher::new(text);
            let kept: Vec<&str> =
                names.into_iter().filter(|name| matcher.accepts_row([name])).collect();
            assert_eq!(kept.join(" "), expected, "{text}");
        }
    }
}
