//! The operands of a command that reads one log, whose files may be given one by one.

use super::input_path;
use crate::cli::context::Context;
use crate::cli::exit_status::{Failure, usage_error};
use crate::history::ObjectName;
use crate::log::{discover, has_kafka_name, is_log_file, may_be_config, may_be_log_file};
use crate::source::{Storage, is_archive};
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
