//! The operands of a command that reads one log, whose files may be given one by one.

use super::input_path;
use crate::cli::context::Context;
use crate::cli::exit_status::{Failure, usage_error};
use crate::history::ObjectName;
use crate::log::{
    FileGroups, FileKind, LogOptions, discover, has_described_configs, has_kafka_name, is_log_file,
    may_be_config, may_be_log_file,
};
use crate::source::{ArchiveCache, Storage, is_archive};
use clap::{Arg, Command};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

/// Splits the operands after PATH into more paths, and at most one OBJECT. Returns
/// the path that stands for all.
pub(crate) fn path_and_object(
    path: &Path,
    more: &[PathBuf],
    ctx: &Context,
) -> Result<(PathBuf, Option<ObjectName>), Failure> {
    let mut paths = vec![path.to_owned()];
    let mut objects = Vec::new();
    for operand in more {
        if operand == path || is_path(operand) {
            paths.push(input_path::resolve(operand));
        } else {
            objects.push(operand.to_string_lossy());
        }
    }

    let object = match objects.as_slice() {
        [] => None,
        [text] => {
            let parsed = text.parse();
            Some(parsed.map_err(|why| usage_error(format!("invalid OBJECT '{text}': {why}")))?)
        }
        [_, extra, ..] => return Err(usage_error(format!("unexpected argument '{extra}'"))),
    };
    Ok((first_input(&paths, ctx)?, object))
}

/// The path that stands for all of `paths`, which are read like a directory that has just these.
/// Fails if one of them does not exist.
pub(crate) fn first_input(paths: &[PathBuf], ctx: &Context) -> Result<PathBuf, Failure> {
    let inputs = ctx.file_groups.distinct_inputs(paths);
    if inputs.len() > 1 {
        for input in inputs.iter().filter(|input| Storage::Disk.is_missing(input)) {
            ctx.open_storage(input)?;
        }
    }
    Ok(inputs.into_iter().next().unwrap_or_else(|| PathBuf::from(".")))
}

/// For a command whose operands after PATH are words of its own: removes those that are more paths
/// from the command line, and puts the path that stands for all in the place of PATH. Returns all
/// paths, or none if there is only PATH.
///
/// This runs before clap, which cannot tell two lists of operands apart, and would take the options
/// after a second path of `shell` for part of its command.
pub(crate) fn take_more_paths(
    program: &Command,
    args: &mut Vec<OsString>,
    archives: &ArchiveCache,
) -> Vec<PathBuf> {
    let after_program = operand_indexes(program, args.get(1..).unwrap_or_default());
    let operands: Vec<usize> = after_program.into_iter().map(|index| index + 1).collect();
    let [name, path, ref words @ ..] = operands[..] else { return Vec::new() };

    let is_input = |index: &usize| is_more_input(program, Path::new(&args[*index]));
    let is_no_log_dir = |index: &usize| {
        let path = Path::new(&args[*index]);
        Storage::Disk.is_file(path) || holds_only_snapshots(path)
    };
    let words = words.iter().copied();
    let more: Vec<usize> = match args[name].to_str() {
        Some("access" | "preflight") => words.filter(is_input).collect(),
        // A log directory is a part that can fail.
        Some("whatif") => words.filter(is_no_log_dir).filter(is_input).collect(),
        // The rest is a command, which may have paths of its own. With `--snapshot`, all of it is.
        Some("shell") if !has_snapshot_option(program, args) => {
            words.take_while(is_input).collect()
        }
        _ => Vec::new(),
    };
    if more.is_empty() {
        return Vec::new();
    }

    let mut paths = vec![input_path::resolve(Path::new(&args[path]))];
    paths.extend(more.iter().map(|index| input_path::resolve(Path::new(&args[*index]))));
    for index in more.into_iter().rev() {
        args.remove(index);
    }
    let options = LogOptions { archives: archives.clone(), ..LogOptions::default() };
    let groups = FileGroups::new(&paths).sharing_archives_with(&options);
    if let Some(first) = groups.distinct_inputs(&paths).into_iter().next() {
        args[path] = first.into();
    }
    paths
}

/// Whether [`take_more_paths`] applies to a command.
pub(crate) fn takes_more_paths(command: &str) -> bool {
    ["access", "preflight", "shell", "whatif"].contains(&command)
}

/// Whether an operand after PATH is one more path, and not a word of the command.
fn is_more_input(program: &Command, operand: &Path) -> bool {
    let text = operand.to_string_lossy();
    if text.contains('/') || Storage::Disk.is_file(operand) {
        return holds_metadata(operand);
    }

    // A word such as `cluster`, `4.0` or `history` keeps its meaning, even if a directory has that
    // name.
    let has_meaning = text == "cluster"
        || text.starts_with(|first: char| first.is_ascii_digit())
        || text.contains(':')
        || program.find_subcommand(operand).is_some();
    !has_meaning && Storage::Disk.is_dir(operand) && holds_only_snapshots(operand)
}

/// Only clap can tell an option of `shell` from one of the command that it runs.
fn has_snapshot_option(program: &Command, args: &[OsString]) -> bool {
    let Ok(matches) = program.clone().try_get_matches_from(args) else { return false };
    matches.subcommand_matches("shell").is_some_and(|shell| shell.contains_id("snapshot"))
}

/// Whether a path is a snapshot, or a directory with snapshots that has no segment and is no log
/// directory.
pub(crate) fn holds_only_snapshots(path: &Path) -> bool {
    let is_snapshot = |file: &Path| FileKind::from_finished_snapshot_path(file).is_some();
    if !Storage::Disk.is_dir(path) {
        return is_snapshot(path);
    }

    let Ok(found) = discover(&Storage::Disk, path) else { return false };
    let mut files = found.loose_files;
    for dir in &found.metadata_dirs {
        files.extend(Storage::Disk.list(dir).unwrap_or_default());
    }
    found.log_dirs.is_empty() && !files.is_empty() && files.iter().all(|file| is_snapshot(file))
}

/// The positions of the arguments that are neither options nor their values. `args` is without the
/// name of the program.
pub(crate) fn operand_indexes(program: &Command, args: &[impl AsRef<OsStr>]) -> Vec<usize> {
    let of_commands = program.get_subcommands().flat_map(Command::get_arguments);
    let flags: Vec<_> = program.get_arguments().chain(of_commands).collect();

    let mut indexes = Vec::new();
    let mut is_value = false;
    for (index, arg) in args.iter().enumerate() {
        let text = arg.as_ref().to_string_lossy();
        if !is_value && !text.starts_with('-') {
            indexes.push(index);
        }
        is_value = text.starts_with('-') && flags.iter().any(|flag| expects_value(flag, &text));
    }
    indexes
}

/// A bare word is the name of a topic, even if an unrelated file has that name too.
pub(crate) fn is_path(operand: &Path) -> bool {
    if has_kafka_name(operand) {
        return true;
    }

    let is_bare_word = operand.file_name() == Some(operand.as_os_str());
    Storage::Disk.size(operand).is_some()
        && (!is_bare_word
            || may_be_log_file(operand)
            || may_be_config(operand)
            || has_described_configs(&Storage::Disk, operand)
            || holds_metadata(operand))
}

/// Whether a word names a segment, a snapshot, an archive, or a directory with Kafka's files.
pub(crate) fn holds_metadata(operand: &Path) -> bool {
    // `/` and `.` are also paths in the tree.
    if operand.file_name().is_none() {
        return false;
    }
    if Storage::Disk.is_dir(operand) {
        return discover(&Storage::Disk, operand).is_ok_and(|found| found.has_kafka_data());
    }
    is_log_file(&Storage::Disk, operand) || is_archive(operand)
}

/// Whether a word is this flag, and the next word its value.
pub(crate) fn expects_value(flag: &Arg, token: &str) -> bool {
    let is_named = match token.strip_prefix("--") {
        Some(name) => flag.get_long() == Some(name),
        None => token.strip_prefix('-').is_some_and(|name| name.chars().eq(flag.get_short())),
    };
    is_named && flag.get_action().takes_values()
}
