//! Tree paths as text: components joined by `/`, double-quoted where needed to round-trip.

use super::escape;
use std::borrow::Cow;

/// Quotes a component if it is empty, is `.` or `..`, contains a slash or invisible characters, or
/// starts with a quote. Inside quotes, quotes and backslashes are backslash-escaped, and invisible
/// characters are written as by `Escaped`.
pub fn quote(name: &str) -> Cow<'_, str> {
    let is_visible = |part| matches!(escape(part), Cow::Borrowed(_));
    let is_plain = !name.is_empty()
        && name != "."
        && name != ".."
        && !name.contains('/')
        && !name.starts_with('"')
        && name.split('\\').all(is_visible);
    if is_plain {
        return Cow::Borrowed(name);
    }
    let inner = escape(name).replace('"', "\\\"");
    Cow::Owned(format!("\"{inner}\""))
}

/// Appends a component to a path.
pub(crate) fn push(path: &mut String, name: &str) {
    if !path.ends_with('/') {
        path.push('/');
    }
    path.push_str(&quote(name));
}

/// A component of a user-entered path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Component {
    /// Quoted: a literal name.
    Quoted(String),
    /// Unquoted: a name, or a pattern if no child has that name.
    Unquoted(String),
}

/// Splits a path at unquoted slashes. Empty components and `.` are dropped, and `..` removes the
/// previous component but stops at the root, as in MetadataShell
/// (`CommandUtils.stripDotPathComponents`).
pub fn split(path: &str) -> Vec<Component> {
    let mut components = Vec::new();
    let mut rest = path;
    while !rest.is_empty() {
        if let Some(open) = rest.strip_prefix('"')
            && let Some((name, after)) = parse_quoted(open)
        {
            components.push(Component::Quoted(name));
            rest = after;
            continue;
        }
        let (component, after) = rest.split_once('/').unwrap_or((rest, ""));
        match component {
            "" | "." => {}
            ".." => {
                components.pop();
            }
            _ => components.push(Component::Unquoted(component.to_owned())),
        }
        rest = after;
    }
    components
}

/// Reads up to the closing quote, which must end the component.
fn parse_quoted(text: &str) -> Option<(String, &str)> {
    let mut name = String::new();
    let mut chars = text.chars();
    loop {
        match chars.next()? {
            '"' => {
                return matches!(chars.next(), None | Some('/')).then_some((name, chars.as_str()));
            }
            '\\' => name.push(parse_escape(&mut chars)?),
            c => name.push(c),
        }
    }
}

/// Parses an escape sequence after its backslash.
fn parse_escape(chars: &mut std::str::Chars<'_>) -> Option<char> {
    let digits: String = match chars.next()? {
        'n' => return Some('\n'),
        'r' => return Some('\r'),
        't' => return Some('\t'),
        'x' => [chars.next()?, chars.next()?].into_iter().collect(),
        'u' if chars.next()? != '{' => return None,
        'u' => chars.take_while(|c| *c != '}').collect(),
        c => return Some(c),
    };
    char::from_u32(u32::from_str_radix(&digits, 16).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unquoted(name: &str) -> Component {
        Component::Unquoted(name.to_owned())
    }

    #[test]
    fn dots_and_empty_components_are_dropped() {
        assert_eq!(split("/a//./b/../c/"), [unquoted("a"), unquoted("c")]);
        assert_eq!(split("../../a"), [unquoted("a")]);
        assert_eq!(split("/"), []);
    }

    #[test]
    fn quoted_components_round_trip() {
        for name in [
            "",
            ".",
            "..",
            "a/b",
            "\"x",
            "\\\"/",
            "plain",
            "a\"b",
            "a\\b",
            "a\nb",
            "\\n",
            "a\\\n\t",
            "\u{1b}[2J",
            "\u{202e}x\u{200b}",
        ] {
            let mut path = String::from("/image");
            push(&mut path, name);
            push(&mut path, "end");
            let read = split(&path);
            let back = match &read[1] {
                Component::Quoted(back) | Component::Unquoted(back) => back,
            };
            assert_eq!((read.len(), back.as_str()), (3, name), "{path}");
        }
    }

    #[test]
    fn unclosed_quote_is_literal() {
        assert_eq!(split("\"a/b"), [unquoted("\"a"), unquoted("b")]);
    }
}
