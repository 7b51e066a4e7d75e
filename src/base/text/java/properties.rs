//! Parses Java properties files, such as `meta.properties` and `server.properties`.

use std::collections::BTreeMap;

/// Any other space, such as U+00A0, is part of a key or a value.
const WHITESPACE: [char; 3] = [' ', '\t', '\x0c'];

/// Parses properties, with comments, escapes, backslash continuations, and `=`, `:` or whitespace
/// as the separator. The last value of a repeated key wins.
///
/// # Errors
/// When an escape is invalid.
// Java: Properties.load.
pub fn parse_properties(text: &str) -> Result<BTreeMap<String, String>, String> {
    let entries = parse_numbered_properties(text)?;
    Ok(entries.into_iter().map(|(key, (_, value))| (key, value)).collect())
}

/// Like [`parse_properties`]. Each value comes with the line of its key, counted from 1.
pub(crate) fn parse_numbered_properties(
    text: &str,
) -> Result<BTreeMap<String, (usize, String)>, String> {
    let mut entries = BTreeMap::new();
    let mut lines = (1..).zip(text.lines().flat_map(|line| line.split('\r')));
    while let Some((number, line)) = lines.next() {
        let mut line = line.trim_start_matches(WHITESPACE).to_owned();
        if line.is_empty() || line.starts_with(['#', '!']) {
            continue;
        }
        while line.chars().rev().take_while(|c| *c == '\\').count() & 1 == 1 {
            line.pop();
            let (_, next) = lines.next().unwrap_or_default();
            line.push_str(next.trim_start_matches(WHITESPACE));
        }
        let (key, rest) =
            unescape_until(&line, |c| c == '=' || c == ':' || WHITESPACE.contains(&c))
                .ok_or_else(|| describe_bad_escape(number))?;
        let rest = rest.trim_start_matches(WHITESPACE);
        let rest = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start_matches(WHITESPACE);
        let (value, _) =
            unescape_until(rest, |_| false).ok_or_else(|| describe_bad_escape(number))?;
        entries.insert(key, (number, value));
    }
    Ok(entries)
}

/// It has no backslash, which would be escaped when it is printed.
fn describe_bad_escape(line: usize) -> String {
    format!(
        "Kafka refuses line {line}, which has a malformed Unicode escape; double each backslash, \
         or use forward slashes in a path"
    )
}

/// Unescapes up to the first unescaped terminator. `None` if a Unicode escape is malformed.
fn unescape_until(text: &str, is_terminator: impl Fn(char) -> bool) -> Option<(String, &str)> {
    if !text.contains('\\') {
        let (plain, rest) = text.split_at(text.find(is_terminator).unwrap_or(text.len()));
        return Some((plain.to_owned(), rest));
    }
    let mut out = Vec::new();
    let mut chars = text.chars();
    loop {
        let rest = chars.as_str();
        match chars.next() {
            None => return Some((String::from_utf16_lossy(&out), "")),
            Some(c) if is_terminator(c) => return Some((String::from_utf16_lossy(&out), rest)),
            Some('\\') => match chars.next() {
                Some('u') => {
                    let (hex, after) = chars.as_str().split_at_checked(4)?;
                    let unit = u16::from_str_radix(hex, 16).ok()?;
                    out.push(unit);
                    chars = after.chars();
                }
                Some('t') => out.push(u16::from(b'\t')),
                Some('n') => out.push(u16::from(b'\n')),
                Some('r') => out.push(u16::from(b'\r')),
                Some('f') => out.push(0x0c),
                Some(c) => out.extend(c.encode_utf16(&mut [0; 2]).iter()),
                None => {}
            },
            Some(c) => out.extend(c.encode_utf16(&mut [0; 2]).iter()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::parse_properties;

    #[test]
    fn properties_parse_like_java() {
        let text =
            "# a comment\n! another\r\n  a = 1\nb\\:c:2\\\n   3\nd e\\u0041\\t\\\\\n\nempty\n";
        let entries = parse_properties(text).unwrap();
        let pair = |key: &str| entries.get(key).map(String::as_str);
        assert_eq!(pair("a"), Some("1"));
        assert_eq!(pair("b:c"), Some("23"));
        assert_eq!(pair("d"), Some("eA\t\\"));
        assert_eq!(pair("empty"), Some(""));
        assert_eq!(entries.len(), 4);
        // A continuation ends at a blank line, and CRLF is no blank line.
        assert_eq!(parse_properties("a=1\\\n\nb=2").unwrap()["a"], "1");
        assert_eq!(parse_properties("a=1\\\r\n2").unwrap()["a"], "12");
        assert_eq!(parse_properties("\x0c\u{a0}a=\u{a0}1").unwrap()["\u{a0}a"], "\u{a0}1");
        assert!(parse_properties("a=\\u00").is_err());
    }
}
