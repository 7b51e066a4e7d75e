//! Tab completion.

use super::tokens::{self, Token};
use crate::cli::commands::tree::entries::WorkingDir;
use crate::query::tree::{Completions, quote, split_partial_path};
use rustyline::completion::Pair;

/// What is completed.
pub(super) enum CompletionTarget {
    Command,
    TreePath,
    /// A file on disk.
    File,
    Other,
}

/// The tokens before the one that is completed, the byte where that starts, and its text.
pub(super) fn split_last_token(mut tokens: Vec<Token>, line: &str) -> (Vec<String>, usize, String) {
    let last = tokens.pop_if(|token| token.reaches_line_end);
    let (start, text) = last.map_or((line.len(), String::new()), |token| (token.start, token.text));
    (tokens::into_texts(tokens), start, text)
}

/// What the word after these tokens is.
pub(super) fn classify_next_token(before: &[String]) -> CompletionTarget {
    match before {
        [] => CompletionTarget::Command,
        [man] if man == "man" => CompletionTarget::Command,
        [cd] if cd == "cd" => CompletionTarget::TreePath,
        [first, ..] if matches!(first.as_str(), "cat" | "find" | "ls" | "tree") => {
            CompletionTarget::TreePath
        }
        [first, ..] if matches!(first.as_str(), "diff" | "verify") => CompletionTarget::File,
        _ => CompletionTarget::Other,
    }
}

/// Completes a command name.
pub(crate) fn name_candidates<'n>(names: impl Iterator<Item = &'n str>, prefix: &str) -> Vec<Pair> {
    let names = names.filter(|name| name.starts_with(prefix));
    names.map(|name| Pair { display: name.to_owned(), replacement: format!("{name} ") }).collect()
}

/// Completes a flag or its value.
pub(crate) fn argument_candidates(
    program: &clap::Command,
    before: &[String],
    last: &str,
) -> Vec<Pair> {
    let Some(command) = before.first().and_then(|name| program.find_subcommand(name)) else {
        return Vec::new();
    };
    let (operands, pending_flag) = tokens::operands_and_pending_flag(program, before);
    let mut positionals = command.get_positionals().filter(|arg| !arg.is_hide_set());
    let positional = positionals.nth(operands.len());
    let names: Vec<String> = if last.starts_with("--") {
        let flags =
            program.get_arguments().chain(command.get_arguments()).filter(|arg| !arg.is_hide_set());
        flags.filter_map(|arg| Some(format!("--{}", arg.get_long()?))).collect()
    } else {
        let values =
            pending_flag.or(positional).into_iter().flat_map(clap::Arg::get_possible_values);
        values.map(|value| value.get_name().to_owned()).collect()
    };
    name_candidates(names.iter().map(String::as_str), last)
}

/// Completes a tree path.
pub(crate) fn tree_path_candidates(cwd: WorkingDir<'_>, path: &str) -> Vec<Pair> {
    let (dir, name) = split_partial_path(path);
    let matching = match cwd.tree.find(&cwd.absolute_path(dir)).as_slice() {
        [node] if node.is_directory() => cwd.tree.complete(node, &name, usize::MAX),
        _ => return Vec::new(),
    };
    entry_candidates(matching, dir, quote_component)
}

/// The names in the typed directory that have this prefix. None is left out, because the line
/// editor tells the user how many there are.
pub(super) fn entry_candidates(
    matching: Completions,
    dir: &str,
    escape_name: fn(&str) -> String,
) -> Vec<Pair> {
    let candidate = |(name, is_directory): &(String, bool)| {
        let slash = if *is_directory { "/" } else { "" };
        let end = if matching.total == 1 && !is_directory { " " } else { slash };
        Pair {
            display: format!("{}{slash}", quote(name)),
            replacement: format!("{dir}{}{end}", escape_name(name)),
        }
    };
    matching.first_matches.iter().map(candidate).collect()
}

/// A name as a component of a path at our prompt.
fn quote_component(name: &str) -> String {
    let quoted = quote(name);
    if quoted.starts_with('"')
        || !name.contains(|c: char| c.is_whitespace() || c == '\'' || c == '"')
    {
        return quoted.into_owned();
    }
    let inner = name.replace('\\', "\\\\").replace('"', "\\\"");
    format!("\"{inner}\"")
}

/// A name as a component at Kafka's prompt.
pub(super) fn escape_for_kafka_shell(name: &str) -> String {
    let mut typed = String::with_capacity(name.len());
    for c in name.chars() {
        if c.is_whitespace() || matches!(c, '\\' | '"' | '\'') {
            typed.push('\\');
        }
        typed.push(c);
    }
    typed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_token_is_completed() {
        for (line, before, from, text) in [
            ("", 0, 0, ""),
            ("ca", 0, 0, "ca"),
            ("cat ", 1, 4, ""),
            ("cat /im", 1, 4, "/im"),
            ("cat a /image/\"x y", 2, 6, "/image/\"x y"),
            ("cat a  ", 2, 7, ""),
        ] {
            let (tokens, position, last) =
                split_last_token(tokens::split_keeping_double_quotes(line), line);
            assert_eq!((tokens.len(), position, last.as_str()), (before, from, text), "{line}");
        }
    }

    #[test]
    fn flags_and_values_are_completed() {
        let program = crate::cli::shell_clap_command();
        for (line, expected) in [
            ("list pa", "partitions "),
            ("list topics --format cs", "csv "),
            ("list --format csv epo", "epoch-leaders "),
            ("list topics --whe", "--where "),
            ("list topics --where ", ""),
            ("nothing ", ""),
        ] {
            let (before, _, last) =
                split_last_token(tokens::split_keeping_double_quotes(line), line);
            let found = argument_candidates(&program, &before, &last);
            let found: Vec<&str> = found.iter().map(|pair| &*pair.replacement).collect();
            assert_eq!(found.join("|"), expected, "{line}");
        }
    }

    #[test]
    fn names_with_spaces_are_quoted() {
        assert_eq!(quote_component("clientId(a)"), "clientId(a)");
        assert_eq!(quote_component("clientId(my app)"), "\"clientId(my app)\"");
        assert_eq!(quote_component("a/b"), "\"a/b\"");
    }
}
