//! The problems of files that Kafka's user may not use.

use super::log_dir_entries::opens_checkpoint;
use crate::base::error::Location;
use crate::base::problem::{Code, Defect, StartupEffect};
use crate::evidence::Node;
use crate::evidence::log_dirs::{CLEANER, LogDir, OFFSET_CHECKPOINTS, WrongOwner, needed_access};
use crate::source::{EntryKind, FilePermissions};
use std::path::PathBuf;

/// Reports the first such file of each disk. One `chown -R` repairs the rest too.
// Checked with Kafka 4.4.0: a failure of the disk with the metadata stops the node, that of another
// disk does not.
pub(super) fn check_owners(node: &Node) -> Vec<Defect> {
    let Some(user) = node.kafka_user() else { return Vec::new() };
    let mut disks = node.log_dirs.iter().map(|dir| wrong_owner_in_log_dir(node, dir, user));
    let first = wrong_owner_in_metadata_dir(node, user).or(disks.next().flatten());
    let refusal = first.map(|found| {
        let kafka =
            format!("Kafka would refuse to start as user {}. No data is damaged.", user.uid);
        to_defect(found).startup_effect(StartupEffect::Refuses, kafka)
    });
    let kafka = format!(
        "Running as user {}, Kafka would take the log directory offline. No data is damaged.",
        user.uid
    );
    refusal
        .into_iter()
        .chain(disks.flatten().map(|found| to_defect(found).kafka_behavior(&kafka)))
        .collect()
}

fn names_that_kafka_opens(node: &Node) -> Vec<&'static str> {
    let checkpoints = OFFSET_CHECKPOINTS.into_iter().chain([CLEANER]);
    let opened = checkpoints.filter(|name| opens_checkpoint(node, name));
    ["meta.properties", ".lock"].into_iter().chain(opened).collect()
}

fn to_defect((path, WrongOwner { name, uid, mode, kafka_uid }): (PathBuf, WrongOwner)) -> Defect {
    let summary = format!(
        "user {uid} owns {name} with mode {mode:04o}, but user {kafka_uid} owns other files"
    );
    Defect::new(Code::WrongOwner, Location::file(path), summary)
        .identified_by((uid, name, mode, kafka_uid))
}

// Kafka: LogLoader.removeTempFilesAndCollectSwapFiles wants to read every file, also one that it
// never loads.
fn wrong_owner_in_metadata_dir(
    node: &Node,
    user: FilePermissions,
) -> Option<(PathBuf, WrongOwner)> {
    let files = node.log.storage();
    let dir = node.log.dir()?;
    let entries = files
        .entries(dir)
        .unwrap_or_default()
        .into_iter()
        .filter(|entry| entry.kind == EntryKind::File);
    let paths = entries.map(|entry| entry.path).chain([dir.to_owned()]);
    let found =
        paths.filter_map(|path| WrongOwner::check(files, &path, user).map(|owner| (path, owner)));
    found.min_by(|a, b| a.0.cmp(&b.0))
}

fn wrong_owner_in_log_dir(
    node: &Node,
    dir: &LogDir,
    user: FilePermissions,
) -> Option<(PathBuf, WrongOwner)> {
    dir.properties()?;
    // Root often makes the directory for a copy of the files, but hardly puts the configuration
    // beside it.
    let is_original = node.config.is_some() || dir.kafka_user.is_none();
    // Another owner may be Kafka's real user, and Kafka may be a member of any group but root's.
    let is_root_only = dir
        .storage
        .permissions(&dir.path)
        .is_some_and(|access| access.uid == 0 && (access.gid == 0 || access.mode & 0o020 == 0));
    let itself = (is_original && is_root_only).then(|| dir.path.to_path_buf());
    let bootstrap = dir.metadata_dir.is_some().then_some("bootstrap.checkpoint");
    let names = names_that_kafka_opens(node).into_iter().chain(bootstrap);
    let in_partitions = dir
        .partitions
        .iter()
        .filter_map(|partition| Some((partition.wrong_owner.as_deref()?, &*partition.name)));
    let paths = itself.into_iter().chain(names.map(|name| dir.path.join(name)));
    let found = paths
        .filter_map(|path| WrongOwner::check(&dir.storage, &path, user).map(|owner| (path, owner)));
    found.chain(in_partitions.map(|(owner, name)| (dir.path.join(name), owner.clone()))).next()
}

/// Reports the first file of each disk that Kafka's user owns, and still may not use. Copies are
/// not judged, since they are often made read-only.
// Checked with Kafka 4.4.0: it does not start on a log directory with mode 0555.
pub(super) fn check_modes(node: &Node) -> Vec<Defect> {
    let Some(user) = node.kafka_user() else { return Vec::new() };
    if !node.is_in_place() {
        return Vec::new();
    }
    node.log_dirs.iter().filter_map(|dir| find_wrong_mode(node, dir, user.uid)).collect()
}

fn find_wrong_mode(node: &Node, dir: &LogDir, uid: u32) -> Option<Defect> {
    let mut paths = vec![dir.path.to_path_buf()];
    paths.extend(names_that_kafka_opens(node).into_iter().map(|name| dir.path.join(name)));
    if let Some(metadata) = &dir.metadata_dir {
        paths.push(metadata.clone());
        paths.extend(dir.storage.list(metadata).unwrap_or_default());
    }
    let in_use = dir.partitions.iter().filter(|partition| partition.suffix.is_none());
    paths.extend(in_use.map(|partition| dir.path.join(&*partition.name)));

    let denied = paths.into_iter().filter_map(|path| {
        let mode = dir.storage.permissions(&path).filter(|owner| owner.uid == uid)?.mode;
        let lacking = !(mode >> 6) & 0o7;
        (lacking != 0 && lacking & needed_access(&dir.storage, &path) != 0).then_some((path, mode))
    });
    let (path, mode) = denied.min()?;

    let summary = format!(
        "{} has mode {mode:04o}, which denies its owner the access that Kafka needs",
        path.display()
    );
    let kafka = format!(
        "Running as user {uid}, Kafka would not be able to use the log directory. No data is \
         damaged."
    );
    Some(Defect::new(Code::WrongMode, Location::file(path), summary).kafka_behavior(&kafka))
}
