//! Hints for a mistyped command, or arguments in the wrong order.

use super::shell::words::is_awaited;
use crate::text::{distance, shell_word};
use clap::Command;
use std::path::Path;

/// Commands that take several paths, so that a second one is no mistake.
const OF_SEVERAL: &[&str] = &["audit", "compare", "diff", "info", "verify"];

/// A hint, for arguments without the program's own name.
pub(super) fn hint(all: &Command, args: &[String]) -> Option<String> {
    hint_where(all, args, &|word| Path::new(word).exists())
}

fn hint_where(all: &Command, args: &[String], exists: &dyn Fn(&str) -> bool) -> Option<String> {
    let is_command = |word: &str| all.find_subcommand(word).is_some();
    let of_commands = all.get_subcommands().flat_map(Command::get_arguments);
    let flags: Vec<_> = all.get_arguments().chain(of_commands).collect();
    let takes_value = |word: &String| flags.iter().any(|flag| is_awaited(flag, word));
    let before = std::iter::once(None).chain(args.iter().map(Some));
    let mut words = args
        .iter()
        .zip(before)
        .filter(|(word, before)| !word.starts_with('-') && !before.is_some_and(takes_value))
        .map(|(word, _)| word);
    let (first, second, third) = (words.next()?, words.next(), words.next());
    if !is_command(first) {
        if let (Some(command), true) = (second.filter(|second| is_command(second)), exists(first)) {
            let path = shell_word(first);
            return Some(format!("the command comes first: kraftlens {command} {path}"));
        }
        let near = all.get_subcommands().filter_map(|command| {
            let name = command.get_name();
            Some((distance(first, name)?, name))
        });
        return match near.min() {
            _ if exists(first) => None,
            Some((_, near)) => Some(format!("did you mean the command `{near}`?")),
            // A path alone is to be browsed.
            None => second.is_some().then(|| format!("there is no command {first}; `kraftlens --help` lists them")),
        };
    }
    if first == "list" {
        let (path, kind) = (second.filter(|second| exists(second))?, third?);
        return Some(format!("KIND comes first: kraftlens list {kind} {}", shell_word(path)));
    }
    let (word, path) = (second?, third.filter(|third| exists(third))?);
    if !exists(word) && first != "whatif" {
        let (path, word) = (shell_word(path), shell_word(word));
        return Some(format!("PATH comes first: kraftlens {first} {path} {word}"));
    }
    (!OF_SEVERAL.contains(&first.as_str())).then(|| format!("{first} takes one PATH; `compare` takes several"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_may_have_been_meant_is_shown() {
        for (args, wanted) in [
            ("inof DIR", "did you mean the command `info`?"),
            ("verfy", "did you mean the command `verify`?"),
            ("DIR info", "the command comes first: kraftlens info DIR"),
            ("list --at 7 DIR topics", "KIND comes first: kraftlens list topics DIR"),
            ("list topics DIR", ""),
            ("history -o json payments-0 DIR", "PATH comes first: kraftlens history DIR payments-0"),
            ("info DIR DIR", ""),
            ("growth DIR DIR", "growth takes one PATH; `compare` takes several"),
            ("diff DIR DIR", ""),
            // Skip the values of flags.
            ("audit DIR --baseline DIR", ""),
            ("--schema DIR info DIR", ""),
            ("info DIR", ""),
            ("info nowhere", ""),
            ("DIR", ""),
            ("/some/where/else", ""),
        ] {
            let args: Vec<String> = args.split(' ').map(str::to_owned).collect();
            let found = hint_where(&super::super::command(), &args, &|word| word == "DIR");
            assert_eq!(found.unwrap_or_default(), wanted, "{args:?}");
        }
    }
}
