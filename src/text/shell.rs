//! Shell quoting.

use super::escape::{Escaped, needs_escape};
use std::borrow::Cow;
use std::fmt::Write as _;

/// Quotes a word so that bash reads it back byte for byte, with no expansion and no raw terminal controls. It must not
/// contain NUL, which no argument can.
pub fn shell_word(word: &str) -> Cow<'_, str> {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b"_@%+=:,./-".contains(&b);
    if !word.is_empty() && word.bytes().all(plain) {
        return Cow::Borrowed(word);
    }
    if !word.contains(|c| c != '\\' && needs_escape(c)) {
        // No backslash escapes an apostrophe: page output doubles it, which would end the quotes.
        return Cow::Owned(match word.contains('\'') && !word.contains(['"', '$', '`', '\\', '!']) {
            true => format!("\"{word}\""),
            false => format!("'{}'", word.replace('\'', "'\"'\"'")),
        });
    }
    let mut out = String::from("$'");
    for c in word.chars() {
        match c {
            '\\' => out.push_str(r"\\"),
            '\'' => out.push_str(r"\x27"),
            c if needs_escape(c) => {
                let mut bytes = [0; 4];
                for byte in c.encode_utf8(&mut bytes).bytes() {
                    // Writing into a String cannot fail.
                    let _ = write!(out, "\\x{byte:02x}");
                }
            }
            c => out.push(c),
        }
    }
    out.push('\'');
    Cow::Owned(out)
}

/// Formats a shell comment, escaped so that it stays on one line.
pub fn shell_comment(text: &str) -> String {
    format!("# {}", Escaped(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_quoted_when_a_shell_would_read_them() {
        for (word, quoted) in [
            ("orders", "orders"),
            ("a=b,c:9092/x", "a=b,c:9092/x"),
            ("", "''"),
            ("*", "'*'"),
            ("~", "'~'"),
            ("a b", "'a b'"),
            ("$(rm -rf /)", "'$(rm -rf /)'"),
            ("it's", "\"it's\""),
            ("it's $1", r#"'it'"'"'s $1'"#),
            (r"back\slash", r"'back\slash'"),
            ("näme", "'näme'"),
            ("a\nb", r"$'a\x0ab'"),
            ("\u{1b}[2J'\\", r"$'\x1b[2J\x27\\'"),
            ("x\u{202e}y", r"$'x\xe2\x80\xaey'"),
        ] {
            assert_eq!(shell_word(word), quoted);
        }
        assert_eq!(shell_comment("a\nrm x"), r"# a\nrm x");
    }
}
