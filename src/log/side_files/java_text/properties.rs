//! The syntax of properties files. No crate has Java's exact rules together with line numbers.

/// Any other space, such as U+00A0, is part of a key or a value.
const WHITESPACE: [char; 3] = [' ', '\t', '\x0c'];

/// One setting. Its key and value can be secrets.
pub(crate) struct Property {
    /// The line of its key, counted from 1.
    pub line: usize,
    pub key: String,
    pub value: String,
    /// The value with its escapes, one character for each byte.
    pub written_value: String,
    /// The same in the lines that backslashes have joined. Empty if it is on one line.
    pub written_lines: Vec<String>,
}

/// Parses properties, with comments, escapes, backslash continuations, and `=`, `:` or white space
/// as the separator. They are in the file's order, and Java keeps the last of a repeated key.
///
/// # Errors
/// When an escape is invalid.
// Java: Properties.load(InputStream).
pub(crate) fn parse_properties(bytes: &[u8]) -> Result<Vec<Property>, String> {
    let text: String = bytes.iter().copied().map(char::from).collect();
    let mut properties = Vec::new();
    let mut joined = String::new();
    let mut line_ends = Vec::new();
    let mut first_line = 0;

    // The empty line ends a continuation at the end of the file.
    for (number, line) in (1..).zip(super::lines(&text).chain([""])) {
        let line = line.trim_start_matches(WHITESPACE);
        if joined.is_empty() {
            if line.is_empty() || line.starts_with(['#', '!']) {
                continue;
            }
            first_line = number;
        }

        joined.push_str(line);
        let backslash_count = line.chars().rev().take_while(|c| *c == '\\').count();
        if backslash_count & 1 == 1 {
            joined.pop();
            line_ends.push(joined.len());
            continue;
        }

        let property = parse_property(&joined, first_line, &line_ends);
        properties.push(property.ok_or_else(|| describe_bad_escape(first_line))?);
        joined.clear();
        line_ends.clear();
    }
    Ok(properties)
}

/// `line_ends` has the positions in `text` at which a backslash has joined the next line.
fn parse_property(text: &str, line: usize, line_ends: &[usize]) -> Option<Property> {
    let (key, rest) = unescape_until(text, |c| c == '=' || c == ':' || WHITESPACE.contains(&c))?;
    let rest = rest.trim_start_matches(WHITESPACE);
    let rest = rest.trim_prefix(['=', ':']).trim_start_matches(WHITESPACE);
    let (value, _) = unescape_until(rest, |_| false)?;

    let mut written_lines = Vec::new();
    let mut start = text.len().saturating_sub(rest.len());
    for &end in line_ends {
        // The others are before the value.
        if end >= start {
            written_lines.push(text.get(start..end)?.to_owned());
            start = end;
        }
    }
    if !written_lines.is_empty() {
        written_lines.push(text.get(start..)?.to_owned());
    }
    Some(Property { line, key, value, written_value: rest.to_owned(), written_lines })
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
    let mut units = Vec::new();
    let mut chars = text.chars();
    loop {
        let rest = chars.as_str();
        let unit = match chars.next() {
            Some('\\') => match chars.next()? {
                'u' => {
                    let (hex, after) = chars.as_str().split_at_checked(4)?;
                    chars = after.chars();
                    if hex.starts_with('+') {
                        return None;
                    }
                    u16::from_str_radix(hex, 16).ok()?
                }
                't' => u16::from(b'\t'),
                'n' => u16::from(b'\n'),
                'r' => u16::from(b'\r'),
                'f' => 0x0c,
                c => c as u16,
            },
            Some(c) if !is_terminator(c) => c as u16,
            _ => return Some((String::from_utf16_lossy(&units), rest)),
        };
        units.push(unit);
    }
}

/// A line in ASCII that Java reads as this key and value.
// Java: Properties.store.
pub(crate) fn format_property(key: &str, value: &str) -> String {
    format!("{}={}\n", escape(key, true), escape(value, false))
}

fn escape(text: &str, is_key: bool) -> String {
    let escape_unit = |(index, unit): (usize, u16)| match u8::try_from(unit).map(char::from) {
        Ok(c @ ('=' | ':' | ' ')) if is_key || index == 0 => format!("\\{c}"),
        Ok(c @ ' '..='~') if c != '\\' => c.to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    text.encode_utf16().enumerate().map(escape_unit).collect()
}
