//! Splits a typed line into tokens.

use crate::cli::args::operands::expects_value;
use clap::{Arg, Command};

/// A word, and where in the line it begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Token {
    /// The byte that it begins at.
    pub(super) start: usize,
    /// The word without its shell quotes.
    pub(super) text: String,
    /// Whether the line ends inside it, in open quotes or right after it.
    pub(super) reaches_line_end: bool,
}

/// The indexes of the positional arguments, and the flag that still awaits a value, if any.
pub(crate) fn operands_and_pending_flag<'c>(
    program: &'c Command,
    tokens: &[String],
) -> (Vec<usize>, Option<&'c Arg>) {
    let command = tokens.first().and_then(|name| program.find_subcommand(name));
    let command_flags = command.into_iter().flat_map(Command::get_arguments);
    let flags: Vec<&Arg> = program.get_arguments().chain(command_flags).collect();
    let mut operands = Vec::new();
    let mut pending_flag = None;
    for (index, token) in tokens.iter().enumerate().skip(1) {
        if pending_flag.take().is_some() {
            continue;
        }
        if token.starts_with('-') {
            pending_flag = flags.iter().find(|flag| expects_value(flag, token)).copied();
        } else {
            operands.push(index);
        }
    }
    (operands, pending_flag)
}

/// Whether this is the argument that the shell fills in.
pub(super) fn is_path(argument: &clap::Arg) -> bool {
    ["path", "paths"].contains(&argument.get_id().as_str())
}

/// Where to insert the implicit PATH: after the command, or after the other path of `diff`.
pub(super) fn implicit_path_index(program: &Command, tokens: &[String]) -> Option<usize> {
    let name = tokens.first()?;
    let mut arguments = program.find_subcommand(name)?.get_arguments();
    arguments.find(|argument| is_path(argument))?;

    match operands_and_pending_flag(program, tokens).0.first() {
        Some(first) if name == "diff" => Some(first + 1),
        _ => Some(1),
    }
}

/// Splits at spaces. Double quotes group words and are kept, because they mark a literal path
/// component. Single quotes are removed, and so are double quotes around a whole absolute path.
pub(super) fn split_keeping_double_quotes(line: &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    let mut rest = line.char_indices().peekable();
    while let Some(&(start, first)) = rest.peek() {
        if first.is_whitespace() {
            rest.next();
            continue;
        }
        if first == '\'' {
            let text = rest.by_ref().skip(1).map(|(_, c)| c).take_while(|c| *c != '\'').collect();
            tokens.push(Token { start, text, reaches_line_end: !line[start + 1..].contains('\'') });
            continue;
        }
        let mut text = String::new();
        let mut quoted = false;
        while let Some((_, c)) = rest.next_if(|(_, c)| quoted || !c.is_whitespace()) {
            text.push(c);
            match c {
                '"' => quoted = !quoted,
                '\\' if quoted => text.extend(rest.next().map(|(_, c)| c)),
                _ => {}
            }
        }
        let unquoted = text
            .strip_prefix('"')
            .and_then(|text| text.strip_suffix('"'))
            .filter(|path| path.starts_with('/') && !path.contains('"'));
        if let Some(path) = unquoted {
            text = path.to_owned();
        }
        tokens.push(Token { start, text, reaches_line_end: rest.peek().is_none() });
    }
    tokens
}

/// Splits as the prompt of Kafka's shell does (`DefaultParser` of JLine): quotes of both kinds and
/// backslashes are taken away before a command sees the word.
pub(super) fn split_like_kafka_shell(line: &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    let mut rest = line.char_indices().peekable();
    while let Some(&(start, first)) = rest.peek() {
        if first.is_whitespace() {
            rest.next();
            continue;
        }
        let mut text = String::new();
        let mut quote = None;
        while let Some((_, c)) = rest.next_if(|(_, c)| quote.is_some() || !c.is_whitespace()) {
            match (c, quote) {
                ('\\', _) => text.extend(rest.next().map(|(_, c)| c)),
                (c, Some(open)) if c == open => quote = None,
                ('"' | '\'', None) => quote = Some(c),
                _ => text.push(c),
            }
        }
        tokens.push(Token { start, text, reaches_line_end: rest.peek().is_none() });
    }
    tokens
}

/// Commands that take tree paths, in which double quotes have a meaning.
pub(crate) const TREE_PATH_COMMANDS: [&str; 5] = ["cat", "cd", "find", "ls", "tree"];

/// Uses [`split_keeping_double_quotes`] for [`TREE_PATH_COMMANDS`] or an unclosed quote, and else
/// splits like a shell.
pub(super) fn split_prompt_line(line: &str) -> Vec<String> {
    let tokens = into_texts(split_keeping_double_quotes(line));
    let takes_tree_paths = tokens.first().is_none_or(|name| TREE_PATH_COMMANDS.contains(&&**name));
    match shlex::split(line) {
        Some(split) if !takes_tree_paths => split,
        _ => tokens,
    }
}

/// Splits a line before the first `|`, or word that begins with `>`, that is neither quoted nor
/// escaped. Inside a word, `>` may be a comparison.
pub(super) fn split_at_pipe(line: &str) -> Option<(&str, &str)> {
    let mut quote = None;
    let mut chars = line.char_indices();
    while let Some((index, c)) = chars.next() {
        match (c, quote) {
            ('|', None) => return Some(line.split_at(index)),
            ('>', None) if line[..index].ends_with(' ') => return Some(line.split_at(index)),
            ('\\', None | Some('"')) => {
                chars.next();
            }
            ('"' | '\'', None) => quote = Some(c),
            _ if quote == Some(c) => quote = None,
            _ => {}
        }
    }
    None
}

pub(super) fn into_texts(tokens: Vec<Token>) -> Vec<String> {
    tokens.into_iter().map(|token| token.text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split_keeping_quotes(line: &str) -> Vec<String> {
        into_texts(super::split_keeping_double_quotes(line))
    }

    #[test]
    fn double_quotes_stay_in_paths() {
        assert_eq!(split_keeping_quotes("  cat  a  b "), ["cat", "a", "b"]);
        assert_eq!(
            split_keeping_quotes(r#"cat /image/"a b"/c "/image/x y" '"q'"#),
            ["cat", r#"/image/"a b"/c"#, "/image/x y", "\"q"]
        );
        assert_eq!(
            split_keeping_quotes(r#"cat "a\" b" o'brien"#),
            ["cat", r#""a\" b""#, "o'brien"]
        );
        assert_eq!(
            split_keeping_quotes(r"cat clientId(a\(b\)) ''"),
            ["cat", r"clientId(a\(b\))", ""]
        );
    }

    #[test]
    fn other_commands_are_split_like_a_shell() {
        for (line, tokens) in [
            (
                "list partitions --where 'leader = 3'",
                ["list", "partitions", "--where", "leader = 3"].as_slice(),
            ),
            (
                r#"list topics --where "name = 'a b'" "#,
                &["list", "topics", "--where", "name = 'a b'"],
            ),
            (r"list topics --where='name =~ \d\ '", &["list", "topics", r"--where=name =~ \d\ "]),
            (r#"cat /image/"a b""#, &["cat", r#"/image/"a b""#]),
            ("history o'brien", &["history", "o'brien"]),
            ("", &[]),
        ] {
            assert_eq!(split_prompt_line(line), tokens, "{line}");
        }
    }

    // Read from runs of the real prompt.
    #[test]
    fn kafka_prompt_removes_quotes_and_backslashes() {
        assert_eq!(
            into_texts(split_like_kafka_shell(
                r#"cat "/image/p" '/image/prov'enance prov\enance "#
            )),
            ["cat", "/image/p", "/image/provenance", "provenance"]
        );
        assert_eq!(into_texts(split_like_kafka_shell("''")), [""]);
    }

    #[test]
    fn path_is_inserted_after_command_or_first_operand() {
        let program = crate::cli::shell_clap_command();
        for (line, index) in [
            ("info", 1),
            ("list topics --sort name", 1),
            ("list -o csv topics", 1),
            ("diff other --exact", 2),
            ("diff --fail-on high other", 4),
            ("diff --from 3 --to 9", 1),
            ("whatif 3", 1),
        ] {
            assert_eq!(
                implicit_path_index(&program, &split_prompt_line(line)),
                Some(index),
                "{line}"
            );
        }
        assert_eq!(
            implicit_path_index(&program, &split_prompt_line("explain offline-partition")),
            None
        );
    }
}
