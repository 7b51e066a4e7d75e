//! The filter lexer.

use super::error::FilterError;
use crate::log::java_text::is_invisible;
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
const SYMBOLS: [&str; 14] =
    ["==", "=~", "!=", "!~", "<=", ">=", "<>", "=", "<", ">", "~", "(", ")", ","];

/// Splits `text` into tokens. The last one is always `End`.
pub(super) fn tokenize(text: &str) -> Result<Vec<Token>, FilterError> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let start = text.len() - rest.len();
        let (kind, length) =
            if let Some(symbol) = SYMBOLS.iter().find(|symbol| rest.starts_with(**symbol)) {
                (TokenKind::Symbol(symbol), symbol.len())
            } else if matches!(first, '"' | '\'') {
                let unclosed = || FilterError::new(&(start..text.len()), "unclosed quote");
                lex_quoted(rest, first)
                    .ok_or_else(|| unclosed().with_hint(format!("add the closing {first}")))?
            } else if first == '!' {
                return Err(FilterError::new(&(start..start + 1), "! is not an operator")
                    .with_hint("use not, != or !~"));
            } else {
                let length = word_length(rest);
                check_characters(&rest[..length], start)?;
                (TokenKind::Word(rest[..length].to_owned()), length)
            };
        tokens.push(Token { kind, span: start..start + length });
        rest = rest[length..].trim_start();
    }
    tokens.push(Token { kind: TokenKind::End, span: text.len()..text.len() });
    Ok(tokens)
}

fn word_length(rest: &str) -> usize {
    // Commas inside braces belong to a glob: orders-{a,b}.
    let mut is_in_braces = false;
    let ends = |c: char| {
        is_in_braces = c == '{' || is_in_braces && c != '}';
        c.is_whitespace() || "()<>=!~,\"'".contains(c) && !(is_in_braces && c == ',')
    };
    rest.find(ends).unwrap_or(rest.len())
}

/// Refuses what a chat or an editor puts in place of a quote or a hyphen. As a part of a word, it
/// would only keep the value from matching.
fn check_characters(word: &str, start: usize) -> Result<(), FilterError> {
    for (index, c) in word.char_indices() {
        let (message, hint) = match c {
            '`' | '´' | '‘'..='‟' | '«' | '»' | '‹' | '›' | '′' | '″' | '＂' | '＇' => {
                (format!("{c} is not a quote here"), "use straight quotes: \" or '")
            }
            '\u{2010}'..='\u{2015}' | '\u{2212}' | '\u{ff0d}' => (
                format!("{c} is not a hyphen"),
                "type - instead, or quote the value if it is meant",
            ),
            _ if is_invisible(c) => ("this is an invisible character".to_owned(), "delete it"),
            _ => continue,
        };
        let span = start + index..start + index + c.len_utf8();
        return Err(FilterError::new(&span, message).with_hint(hint));
    }
    Ok(())
}

/// Quotes a text for a filter. Double quotes are safe inside a shell's single quotes.
pub(crate) fn quote_value(text: &str) -> String {
    if !text.contains(['"', '\\']) {
        return format!("\"{text}\"");
    }
    if !text.contains('\'') {
        return format!("'{text}'");
    }
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// Lexes a quoted value and returns it with its length, quotes included. In double quotes, `\"`,
/// `\\`, `\n`, `\r` and `\t` are escapes; other backslashes are kept for regular expressions.
/// Single quotes have no escapes.
fn lex_quoted(rest: &str, quote: char) -> Option<(TokenKind, usize)> {
    let mut value = String::new();
    let mut chars = rest.char_indices().skip(1);
    while let Some((position, c)) = chars.next() {
        if c == quote {
            return Some((TokenKind::Quoted(value), position + 1));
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
            other => value.extend(['\\', other]),
        }
    }
    None
}
