//! Hints for a mistyped command, or arguments in the wrong order.

use super::args::operands::{operand_indexes, takes_more_paths};
use super::exit_status::Failure;
use crate::base::text::{distance_if_similar, shell_quote, similar_names};
use crate::log::has_kafka_name;
use crate::model::Kind;
use crate::source::Storage;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command};
use itertools::Itertools as _;
use std::os::fd::AsFd as _;
use std::os::unix::fs::FileTypeExt as _;
use std::path::Path;

const DUMP_LOG_HINT: &str =
    "in place of kafka-dump-log and its options, run `kraftlens records FILE... -o dump-log`";

/// The error for a bare word that names neither a command nor a file. Anything else is a path.
/// `word` is one of `args`.
pub(super) fn unknown_command(program: &Command, word: &str, args: &[String]) -> Option<Failure> {
    let is_bare_word = !word.is_empty() && word.chars().all(|c| c.is_ascii_alphabetic());
    let is_table = Kind::from_table_name(word).is_some();
    if !(is_bare_word || is_table) || program.find_subcommand(word).is_some() || exists(word) {
        return None;
    }

    let message = format!("unknown command '{word}'");
    if is_table {
        let hint = format!("to print that table, run: {}", list_command(word, args));
        return Some(Failure::Other { message, hint: Some(hint) });
    }

    let names = program.get_subcommands().map(Command::get_name);
    let similar = names.filter_map(|name| Some((distance_if_similar(word, name)?, name)));
    let hint = match similar.min() {
        _ if word == "compare" => "`verify` compares copies of a log; `diff` compares two states",
        Some((_, nearest)) => {
            let message = format!("{message}; did you mean '{nearest}'?");
            return Some(Failure::Other { message, hint: None });
        }
        None => "no file has that name either; for the commands, run `kraftlens --help`",
    };
    Some(Failure::Other { message, hint: Some(hint.to_owned()) })
}

/// `list`, with the arguments that were given to `kind` as if it were a command.
fn list_command(kind: &str, args: &[String]) -> String {
    let mut words = Vec::from_iter(args.iter().map(String::as_str));
    if let Some(index) = words.iter().position(|word| *word == kind) {
        words.remove(index);
    }

    // The kind goes after the paths, if those come first.
    let path_count =
        words.iter().take_while(|word| **word == "-" || !word.starts_with('-')).count();
    words.insert(path_count, kind);
    format!("kraftlens list {}", words.into_iter().map(shell_quote).join(" "))
}

/// The same command with what `records` has for `--offset` and `-o json`. `None` if it has neither.
fn corrected_records_command(args: &[String]) -> Option<String> {
    let mut words = Vec::new();
    let mut is_corrected = false;
    let mut rest = args.iter().map(String::as_str).peekable();
    while let Some(arg) = rest.next() {
        let (flag, value) = match arg.split_once('=') {
            Some((flag, value)) => (flag, Some(value)),
            None if arg == "-ojson" => ("-o", Some("json")),
            None => (arg, None),
        };
        match (flag, value.or(rest.peek().copied())) {
            ("--offset", Some(offset)) => words.extend(["--from", offset, "--to", offset]),
            ("-o" | "--format", Some("json")) => words.extend(["-o", "jsonl"]),
            _ => {
                words.push(arg);
                continue;
            }
        }

        is_corrected = true;
        if value.is_none() {
            rest.next();
        }
    }
    is_corrected.then(|| format!("kraftlens {}", words.into_iter().map(shell_quote).join(" ")))
}

fn exists(arg: &str) -> bool {
    Storage::Disk.size(Path::new(arg)).is_some()
}

/// A hint, for arguments without the program's own name.
pub(super) fn usage_hint(program: &Command, args: &[String]) -> Option<String> {
    hint_with_path_check(program, args, &exists)
}

/// Replaces clap's suggestions for the command `name`, which go by a few shared letters, with ours.
pub(super) fn replace_suggestions(program: &Command, name: &str, error: &mut clap::Error) {
    error.remove(ContextKind::Suggested);
    error.remove(ContextKind::SuggestedValue);
    // The usage has the option that clap suggests.
    if error.remove(ContextKind::SuggestedArg).is_some() {
        error.remove(ContextKind::Usage);
    }

    if let Some(hint) = option_hint(program, name, error) {
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![hint.into()]));
    }
}

/// A hint for an option that the command `name` has refused, but that works in other commands or
/// in other programs. Any other name is the browser.
fn option_hint(program: &Command, name: &str, error: &clap::Error) -> Option<String> {
    let command = program.find_subcommand(name).unwrap_or(program);
    let has_argument = |id: &str| command.get_arguments().any(|arg| arg.get_id() == id);
    let refused = error.get(ContextKind::InvalidArg)?.to_string();
    let value = error.get(ContextKind::InvalidValue).map(ToString::to_string).unwrap_or_default();

    let is_unknown = error.kind() == ErrorKind::UnknownArgument;
    let is_file_as_format = refused.starts_with("--format") && value.contains(['.', '/']);
    if has_argument("out") && (is_file_as_format || is_unknown && refused == "-o") {
        return Some("use --out to say where to write; -o is for formats".to_owned());
    }
    if is_file_as_format {
        return Some(format!(
            "-o chooses a format; to write a file, use > {}",
            shell_quote(&value)
        ));
    }

    if !is_unknown {
        return None;
    }
    if let Some(hint) = habit_hint(command, &refused) {
        return Some(hint);
    }

    let global = program.get_arguments().filter(|arg| arg.is_global_set());
    let options = command.get_arguments().chain(global).filter(|arg| !arg.is_hide_set());
    let similar = similar_names(refused.strip_prefix("--")?, options.filter_map(Arg::get_long));
    similar.first().map(|option| format!("did you mean --{option}?"))
}

/// Our form of an option that people know from Kafka's tools, journalctl, git or kubectl.
fn habit_hint(command: &Command, refused: &str) -> Option<String> {
    let name = command.get_name();
    let has_argument = |id: &str| command.get_arguments().any(|arg| arg.get_id() == id);
    let takes_objects = ["object", "more", "nodes", "resource"].into_iter().any(has_argument);
    let hint = match refused {
        "--since" | "--after" if has_argument("from") => "use --from, as in --from -2h",
        "--until" | "--before" if has_argument("to") => "use --to, as in --to 14:00",
        "--since" | "--after" | "--until" | "--before" => {
            "`kraftlens history PATH --from -2h --to 14:00` shows a period"
        }
        "--topic" if name == "list" => {
            "use topic:NAME in place of the kind, or partitions --where 'topic = NAME'"
        }
        "--topic" if name == "diff" => "use --only topic:NAME",
        "--object" | "--only" | "--topic" if takes_objects || name == "list" => {
            return Some(format!("objects come after PATH: kraftlens {name} PATH topic:NAME"));
        }
        "--topic" => "`kraftlens cat PATH topic:NAME` shows one topic",
        "-n" | "--limit" | "--head" | "--tail" | "--max-messages" if has_argument("limit") => {
            "use -n to limit the rows, and --sort to choose the first ones"
        }
        "-n" | "--limit" | "--head" | "--tail" | "--max-messages" if has_argument("from") => {
            "use --from -1h for the latest part, or pipe the output to head or tail"
        }
        "--json" if has_argument("format") => "-o chooses a format, as in -o json",
        "--snapshot" => "use `kraftlens shell --snapshot FILE`, or pass the file as PATH",
        "--directory" => "pass the directory as PATH, without --directory",
        "--files" | "--cluster-metadata-decoder" | "--skip-record-metadata"
            if name == "records" =>
        {
            DUMP_LOG_HINT
        }
        "--files" => "pass the file or its directory as PATH, without --files",
        "--cluster-metadata-decoder" => DUMP_LOG_HINT,
        _ => return None,
    };
    Some(hint.to_owned())
}

/// Whether a file or another program's output waits on standard input.
pub(super) fn is_stdin_redirected() -> bool {
    let Ok(descriptor) = std::io::stdin().as_fd().try_clone_to_owned() else { return false };
    let metadata = std::fs::File::from(descriptor).metadata();
    metadata.is_ok_and(|it| it.is_file() || it.file_type().is_fifo())
}

fn hint_with_path_check(
    program: &Command,
    args: &[String],
    exists: &dyn Fn(&str) -> bool,
) -> Option<String> {
    let is_command = |arg: &str| program.find_subcommand(arg).is_some();
    let mut operands = operand_indexes(program, args).into_iter().map(|index| &args[index]);
    let first = operands.next()?;
    let second = operands.next();
    let third = operands.next();
    if !is_command(first) {
        if let Some(command) = second
            && is_command(command)
            && exists(first)
        {
            let path = shell_quote(first);
            return Some(format!("the command comes first: kraftlens {command} {path}"));
        }
        return None;
    }
    if first == "records"
        && let Some(command) = corrected_records_command(args)
    {
        return Some(format!("run: {command}"));
    }
    let takes_several = program
        .find_subcommand(first)?
        .get_positionals()
        .any(|arg| ["paths", "more"].contains(&arg.get_id().as_str()));
    if takes_several
        && second
            .is_some_and(|list| list.contains(',') && !exists(list) && list.split(',').all(exists))
    {
        return Some("separate the files with spaces instead of commas".to_owned());
    }
    let is_log_file = |arg: &String| has_kafka_name(Path::new(arg));
    let takes_one = !takes_several && !takes_more_paths(first);
    if takes_one && second.is_some_and(is_log_file) && third.is_some_and(is_log_file) {
        return Some(format!("{first} takes one PATH: pass the directory of these files"));
    }
    if first == "apply" || first == "list" {
        return None;
    }

    let arg = second?;
    // `/` exists on every machine, but here it is the root of the tree.
    let path = third.filter(|third| exists(third) && *third != "/");
    if first == "shell" && path.is_none() && is_command(arg) && !exists(arg) {
        return Some(format!("PATH comes first: kraftlens shell PATH {arg}"));
    }
    let path = path?;
    // If all its operands are paths, one that does not exist is only mistyped.
    let takes_only_paths = program.find_subcommand(first)?.get_positionals().count() == 1;
    if !exists(arg) && first != "whatif" && !takes_only_paths {
        let path = shell_quote(path);
        let arg = shell_quote(arg);
        return Some(format!("PATH comes first: kraftlens {first} {path} {arg}"));
    }
    if first == "whatif" {
        let hint = "after PATH, whatif reads only files, or a directory of snapshots such as ./old";
        return Some(hint.to_owned());
    }
    if takes_more_paths(first) && !path.contains('/') {
        return Some(format!("if {0} is a path, write ./{0}", shell_quote(path)));
    }
    takes_one.then(|| format!("{first} takes one PATH; `verify` takes several"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn misplaced_arguments_get_hints() {
        for (args, expected) in [
            ("DIR info", "the command comes first: kraftlens info DIR"),
            ("list --at 7 DIR topics", ""),
            ("list topics DIR", ""),
            (
                "history -o json payments-0 DIR",
                "PATH comes first: kraftlens history DIR payments-0",
            ),
            ("shell ls /", "PATH comes first: kraftlens shell PATH ls"),
            ("shell ls /image", "PATH comes first: kraftlens shell PATH ls"),
            ("shell ls DIR", "PATH comes first: kraftlens shell DIR ls"),
            ("shell DIR ls /", ""),
            ("ls DIR /", ""),
            ("info DIR DIR", ""),
            ("growth DIR DIR", "growth takes one PATH; `verify` takes several"),
            ("diff DIR DIR", ""),
            ("diff nowhere DIR", ""),
            ("audit nowhere DIR", ""),
            ("report DIR DIR", ""),
            ("export DIR DIR", ""),
            ("bundle DIR DIR", ""),
            // Skip the values of flags.
            ("audit DIR --baseline DIR", ""),
            ("--schema DIR info DIR", ""),
            ("info DIR", ""),
            ("info nowhere", ""),
            ("DIR", ""),
            ("/some/where/else", ""),
        ] {
            let args: Vec<String> = args.split(' ').map(str::to_owned).collect();
            let exists = |arg: &str| ["DIR", "/"].contains(&arg);
            let found = hint_with_path_check(&super::super::command(), &args, &exists);
            assert_eq!(found.unwrap_or_default(), expected, "{args:?}");
        }
    }
}
