//! The files that this user may not read. They are neither gone nor damaged.

use super::Collector;
use crate::base::error::{Error, PermissionDenied};
use crate::evidence::Node;
use crate::evidence::log_dirs::{LogDir, TopicIdFile};
use crate::log::{LOG_DIR_ONLY_FILES, METADATA_DIR_SIDE_FILES, MetaProperties, ReadDepth};
use crate::source::{Storage, default_to_current_dir};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

impl Collector<'_> {
    /// Leaves out the disks of a node whose metadata could not be read. By themselves, they would
    /// look like a node that has lost it.
    pub(super) fn remove_nodes_with_denied_metadata(&mut self, nodes: &mut Vec<Node>) {
        if let [node] = nodes.as_slice()
            && node.log.dir().is_none()
            && self.evidence.read_errors.is_empty()
        {
            self.evidence.read_errors.extend(node.log_dirs.first().and_then(find_denied_sibling));
        }

        for path in self.denied_in_search().keys() {
            // A snapshot is two levels below its log directory.
            let identity = path.ancestors().take(3).find_map(|dir| {
                MetaProperties::load(&Storage::Disk, &dir.join("meta.properties")).ok()?
            });
            let owner = identity.and_then(|file| file.node_id);
            nodes.retain(|node| {
                let is_only_disks = node.log.dir().is_none() && !node.log_dirs.is_empty();
                !(is_only_disks && (owner.is_none() || node.id().is_none() || node.id() == owner))
            });
        }
    }

    /// What kept a node or a disk from being read at all. It may belong to any cluster.
    pub(super) fn denied_in_search(&self) -> BTreeMap<PathBuf, PermissionDenied> {
        let denied = self.evidence.read_errors.iter().filter_map(|error| {
            let path = error.location().file.as_deref()?;
            Some((path.to_owned(), error.as_permission_denied()?.clone()))
        });
        denied.collect()
    }
}

/// Why the disk with the metadata may not have been found beside a data disk. A directory of
/// another owner is hardly Kafka's.
fn find_denied_sibling(disk: &LogDir) -> Option<Error> {
    let storage = &disk.storage;
    let owner = storage.permissions(&disk.path)?.uid;
    let mut dirs = storage.list(default_to_current_dir(&storage.parent(&disk.path)?)).ok()?;
    dirs.retain(|dir| {
        !dir.ends_with("lost+found") && storage.permissions(dir).is_some_and(|it| it.uid == owner)
    });
    dirs.sort();

    dirs.iter().find_map(|dir| {
        let identity = dir.join("meta.properties");
        let error = match storage.list(dir) {
            Ok(_) => Error::io(storage.head_and_size(&identity, 0).err()?, &identity),
            Err(error) => Error::io(error, dir),
        };
        error.as_permission_denied().is_some().then_some(error)
    })
}

/// The files of a node that were needed and denied. Of each partition, only the first.
pub(super) fn find_denied_files(node: &Node) -> Vec<(PathBuf, PermissionDenied)> {
    let storage = node.log.storage();
    if storage.archive().is_some() {
        return Vec::new();
    }

    let mut paths = Vec::new();
    if let Some(dir) = node.log.dir() {
        paths.extend(METADATA_DIR_SIDE_FILES.map(|name| dir.join(name)));
        paths.extend(node.log.snapshot_paths().map(|path| path.to_path_buf()));
    }
    if node.config.is_none() && !node.log_dirs.is_empty() {
        paths.push(node.path().with_file_name("server.properties"));
    }
    for disk in &node.log_dirs {
        paths.extend(LOG_DIR_ONLY_FILES.map(|name| disk.path.join(name)));
        // A process that holds the lock itself must not open that file.
        if node.log.options().internal.live_probe.is_some() && !node.is_running() {
            paths.push(disk.path.join(".lock"));
        }
    }

    let mut denied: Vec<_> = paths.iter().filter_map(|path| try_file(storage, path)).collect();
    if node.log.options().internal.partition_depth > ReadDepth::Listing {
        denied.extend(node.log_dirs.iter().flat_map(find_denied_partitions));
    }
    denied
}

/// The first path that this user may not read in each partition of a disk.
pub(crate) fn find_denied_partitions(
    disk: &LogDir,
) -> impl Iterator<Item = (PathBuf, PermissionDenied)> {
    let unread = disk.partitions.iter().filter(|dir| {
        !dir.is_link()
            && (dir.summary.is_none() || matches!(dir.topic_id, TopicIdFile::Unreadable(_)))
    });
    unread.filter_map(|dir| {
        let path = disk.path.join(&*dir.name);
        match disk.storage.list(&path) {
            Ok(files) => files.iter().find_map(|file| try_file(&disk.storage, file)),
            Err(error) => PermissionDenied::from_io_error(&error, &path).map(|why| (path, why)),
        }
    })
}

fn try_file(storage: &Storage, path: &Path) -> Option<(PathBuf, PermissionDenied)> {
    let error = storage.head_and_size(path, 0).err()?;
    Some((path.to_owned(), PermissionDenied::from_io_error(&error, path)?))
}
