//! PATH as people type it. Readers go by the name of a Kafka directory and by what lies beside it,
//! which `.`, `..` and a link do not show.

use crate::log::{
    METADATA_DIR, MetaProperties, ServerProperties, contains_metadata, file_name, has_kafka_name,
};
use crate::source::{Storage, default_to_current_dir};
use clap::Command;
use clap::builder::{PathBufValueParser, TypedValueParser as _, ValueParser};
use std::path::{Component, Path, PathBuf};

/// Makes every PATH of a command go through [`resolve`].
pub(crate) fn with_resolved_paths(command: Command) -> Command {
    // Either operand of `list` may be its PATH, so it resolves that itself.
    if command.get_name() == "list" {
        return command;
    }

    let command = command.mut_args(|arg| {
        let is_input = ["path", "paths"].contains(&arg.get_id().as_str());
        if is_input && arg.get_value_parser().type_id() == ValueParser::path_buf().type_id() {
            return arg.value_parser(PathBufValueParser::new().map(|path| resolve(&path)));
        }
        arg
    });
    command.mut_subcommands(with_resolved_paths)
}

/// The same place, spelled so that Kafka's files and directories have their real names. Any other
/// path stays as it was typed.
pub(crate) fn resolve(typed: &Path) -> PathBuf {
    let storage = Storage::Disk;
    if storage.is_link(typed) && storage.is_file(typed) && !has_kafka_name(typed) {
        // Only its real name says where a snapshot ends.
        let real = storage.canonical(typed);
        if has_kafka_name(&real) {
            return real;
        }
    }
    if !storage.is_dir(typed) {
        return typed.to_owned();
    }

    // This drops a trailing slash, which would hide a link.
    let path: PathBuf = typed.components().collect();
    if hides_kafka_dir(&path) {
        return resolve(&storage.canonical(&path));
    }

    // The log directory around a metadata directory is read too. The latter may be a link.
    if let Some((parent, name)) = path.parent().zip(path.file_name())
        && hides_kafka_dir(default_to_current_dir(parent))
        && is_metadata_dir(&path)
    {
        return storage.canonical(default_to_current_dir(parent)).join(name);
    }
    path
}

/// Whether a path leads to a metadata directory or log directory under another name.
fn hides_kafka_dir(path: &Path) -> bool {
    let storage = Storage::Disk;
    let is_dots =
        matches!(path.components().next_back(), Some(Component::CurDir | Component::ParentDir));
    if !is_dots && !storage.is_link(path) {
        return false;
    }

    let real = storage.canonical(path);
    real != path
        && (is_log_dir(&real) || is_metadata_dir(&real))
        && (is_dots || !is_part_of_installation(path, &real))
}

fn is_metadata_dir(dir: &Path) -> bool {
    let storage = Storage::Disk;
    file_name(dir) == METADATA_DIR
        || storage.is_file(&dir.join("quorum-state"))
        || contains_metadata(&storage, dir)
}

fn is_log_dir(dir: &Path) -> bool {
    let storage = Storage::Disk;
    storage.is_file(&dir.join("meta.properties")) || storage.is_dir(&dir.join(METADATA_DIR))
}

/// Whether Kafka itself uses the link, so that the files of the node are beside the link and not
/// beside its target.
fn is_part_of_installation(link: &Path, target: &Path) -> bool {
    let storage = Storage::Disk;
    let home = default_to_current_dir(link.parent().unwrap_or(link));
    if link.ends_with(METADATA_DIR) && storage.is_file(&home.join("meta.properties")) {
        return true;
    }

    let configs = ServerProperties::USUAL_PATHS
        .map(|name| ServerProperties::load(&storage, &home.join(name)).ok());
    let is_configured = configs.iter().flatten().any(|config| {
        config.metadata_and_log_dirs().iter().any(|dir| dir.file_name() == link.file_name())
    });
    is_configured || has_other_disk_beside(home, target)
}

/// Whether `home` has another log directory of the node that `disk` belongs to, and `disk` is
/// somewhere else.
fn has_other_disk_beside(home: &Path, disk: &Path) -> bool {
    let storage = Storage::Disk;
    let identity = |dir: &Path| {
        let file = MetaProperties::load(&storage, &dir.join("meta.properties")).ok()??;
        Some((file.cluster_id, file.node_id))
    };
    let Some(node) = identity(disk) else { return false };
    if disk.parent() == Some(&storage.canonical(home)) {
        return false;
    }

    let neighbors = storage.list(home).unwrap_or_default();
    neighbors
        .iter()
        .any(|dir| identity(dir).as_ref() == Some(&node) && storage.canonical(dir) != disk)
}
