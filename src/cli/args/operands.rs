//! The operands of a command that reads one log, whose files may be given one by one.

use super::global::GlobalArgs;
use super::input_path;
use crate::cli::exit_status::{Failure, usage_error};
use crate::history::ObjectName;
use crate::log::{has_kafka_name, may_be_log_file};
use crate::source::Storage;
use std::path::{Path, PathBuf};

/// Splits the operands after PATH into more files of the same log, and at most one OBJECT. Returns
/// the path that stands for the log.
pub(crate) fn path_and_object(
    path: &Path,
    more: &[PathBuf],
    global: &GlobalArgs,
) -> Result<(PathBuf, Option<ObjectName>), Failure> {
    let mut paths = vec![path.to_owned()];
    let mut objects = Vec::new();
    for operand in more {
        if operand == path || is_path(operand, global) {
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
    Ok((only_input(&paths, global)?, object))
}

/// The path that stands for all of `paths`. Fails unless they are one log.
pub(crate) fn only_input(paths: &[PathBuf], global: &GlobalArgs) -> Result<PathBuf, Failure> {
    let inputs = global.file_groups.distinct_inputs(paths);
    let [one, other, ..] = inputs.as_slice() else {
        return Ok(inputs.into_iter().next().unwrap_or_else(|| PathBuf::from(".")));
    };

    // A mistyped path is the better explanation.
    for input in &inputs {
        global.log_options().open_storage(input)?;
    }
    Err(usage_error(format!(
        "{} and {} are not files of one log: pass one of them, or a directory with both",
        one.display(),
        other.display()
    )))
}

/// A bare word is the name of a topic, even if an unrelated file has that name too.
fn is_path(operand: &Path, global: &GlobalArgs) -> bool {
    let is_bare_word = operand.file_name() == Some(operand.as_os_str());
    has_kafka_name(operand)
        || global.file_groups.contains(&input_path::resolve(operand))
        || (Storage::Disk.size(operand).is_some() && (!is_bare_word || may_be_log_file(operand)))
}
