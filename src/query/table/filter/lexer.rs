//! The filter lexer.

use super::error::ParseError;
use std::ops::Range;

/// A token and its byte range in the input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Token {
    pub(super) kind: TokenKind,
    pub(super) span: Range<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TokenKind {
    /// A bare word: a column, a keyword or a value.
    Word(String),
    /// A quoted value.
    Quoted(String),
    /// `(`, `)`, `,` or an operator.
    Symbol(&'static str),
    End,
}

/// Each operator must come before its own prefixes.
const SYMBOLS: [&str; 14] = ["==", "=~", "!=", "!~", "<=", ">=", "<>", "=", "<", ">", "~", "(", ")", ","];

/// Splits `text` into tokens. The last one is always `End`.
pub(super) fn tokenize(text: &str) -> Result<Vec<Token>, ParseError> {
    let mut tokens = Vec::new();
    let mut position = 0usize;
    while let Some(rest) = text.get(position..)
        && let Some(first) = rest.chars().next()
    {
        let (kind, length) = if first.is_whitespace() {
            position = position.saturating_add(first.len_utf8());
            continue;
        } else if let Some(symbol) = SYMBOLS.iter().find(|symbol| rest.starts_with(**symbol)) {
            (TokenKind::Symbol(symbol), symbol.len())
        } else if matches!(first, '"' | '\'') {
            quoted(rest, first).ok_or_else(|| {
                ParseError::new(position..text.len(), "unclosed quote").hint(format!("add the closing {first}"))
            })?
        } else {
            // Commas inside braces belong to a glob: orders-{a,b}.
            let mut is_in_braces = false;
            let ends = |c: char| {
                is_in_braces = c == '{' || is_in_braces && c != '}';
                c.is_whitespace() || "()<>=!~,\"'".contains(c) && !(is_in_braces && c == ',')
            };
            match rest.find(ends) {
                // A lone exclamation mark.
                Some(0) => {
                    let end = position.saturating_add(first.len_utf8());
                    return Err(
                        ParseError::new(position..end, format!("{first} is not an operator")).hint("use not, != or !~")
                    );
                }
                Some(length) => (word(rest, length), length),
                None => (word(rest, rest.len()), rest.len()),
            }
        };
        let end = position.saturating_add(length);
        tokens.push(Token { kind, span: position..end });
        position = end;
    }
    tokens.push(Token { kind: TokenKind::End, span: text.len()..text.len() });
    Ok(tokens)
}

fn word(rest: &str, length: usize) -> TokenKind {
    TokenKind::Word(rest.get(..length).unwrap_or_default().to_owned())
}

/// Lexes a quoted value and returns it with its length, quotes included. In double quotes, `\"`, `\\`, `\n`, `\r` and
/// `\t` are escapes; other backslashes are kept for regular expressions. Single quotes have no escapes.
fn quoted(rest: &str, quote: char) -> Option<(TokenKind, usize)> {
    let mut value = String::new();
    let mut chars = rest.char_indices().skip(1);
    while let Some((position, c)) = chars.next() {
        if c == quote {
            return Some((TokenKind::Quoted(value), position.saturating_add(1)));
        }
        if c != '\\' || quote == '\'' {
            value.push(c);
            continue;
        }
        match chars.next()?.1 {
            c @ ('"' | '\\') => value.push(c),
            'n' => value.push('\n'),
            'r' => value.push('\r'),
            't' => value.push('\t'),
            other => {
                value.push('\\');
                value.push(other);
            }
        }
    }
    None
}
