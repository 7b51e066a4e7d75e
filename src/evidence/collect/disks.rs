//! Which log directories belong to which node: by identity, and only failing that by where they
//! are.

use super::configs::beside;
use super::{Collector, MAX_NODES};
use crate::base::error::Error;
use crate::base::ids::NodeId;
use crate::base::sort::sort_by_key;
use crate::evidence::Node;
use crate::evidence::log_dirs::{LogDir, registered_dirs};
use crate::log::{LOG_DIR_ONLY_FILES, METADATA_DIR, MetaProperties};
use crate::source::default_to_current_dir;
use itertools::Itertools as _;
use std::collections::HashSet;
use std::io;
use std::path::{Path, PathBuf};

const LONE_PARTITION_REASON: &str =
    "it is a topic's partition without its log directory; pass the broker's entire log directory";

impl Collector<'_> {
    /// The log directory around a metadata directory, unless that is only a copy of the metadata.
    pub(super) fn parent_log_dir(&self, metadata: &Path) -> Option<PathBuf> {
        let storage = self.storage_for(metadata);
        let name = metadata.file_name();
        let is_named =
            name.is_none_or(|name| name.to_string_lossy().starts_with("__cluster_metadata"));
        if !is_named || !storage.is_dir(metadata) {
            return None;
        }

        let parent = default_to_current_dir(&storage.parent(metadata)?).to_owned();
        let is_log_dir = storage.is_file(&parent.join("meta.properties"))
            || (metadata.ends_with(METADATA_DIR) && self.is_named_by_config(&parent));
        is_log_dir.then_some(parent)
    }

    /// Takes the log directory around a metadata directory out of `dirs`.
    pub(super) fn take_parent_log_dir(
        &self,
        metadata: &Path,
        dirs: &mut Vec<LogDir>,
    ) -> Option<LogDir> {
        let index = match self.parent_log_dir(metadata) {
            Some(parent) => dirs.iter().position(|dir| *dir.path == parent)?,
            // One that has lost its meta.properties is still known by its partitions.
            None => dirs.iter().position(|dir| {
                dir.metadata_dir.as_deref() == Some(metadata) && !dir.partitions.is_empty()
            })?,
        };

        // A second copy of the metadata inside a log directory is only a copy.
        let in_use = dirs[index].metadata_dir.as_ref();
        if in_use.is_some_and(|in_use| in_use.file_name() != metadata.file_name()) {
            return None;
        }
        Some(dirs.remove(index))
    }

    /// Gives each log directory without a metadata log to its node, or makes a node of it.
    pub(super) fn assign_data_disks(&mut self, mut dirs: Vec<LogDir>, nodes: &mut Vec<Node>) {
        dirs.retain(|dir| dir.properties().is_some() || dir.metadata_dir.is_none());
        sort_by_key(&mut dirs, |dir| (dir.properties().is_none(), !self.is_for_metadata(dir)));
        for dir in dirs {
            if let Some(index) =
                nodes.iter().position(|node| self.is_left_beside(&dir, node, nodes))
            {
                nodes[index].unconfigured_dirs.push(dir.path.to_path_buf());
                continue;
            }
            if let Some(partition) = self.find_lone_partition(&dir) {
                let error = Error::io(io::Error::other(LONE_PARTITION_REASON), &partition);
                self.evidence.non_kafka_path_errors.push(error);
                continue;
            }

            let owner = find_owner_by_identity(nodes, &dir, |path| self.is_named_by_config(path))
                .map(|owner| self.find_host_of_surplus_disk(nodes, &dir, owner).unwrap_or(owner))
                .or_else(|| self.find_owner_by_place(nodes, &dir))
                .filter(|&owner| !self.takes_place_of(&dir, &nodes[owner]));
            if let Some(owner) = owner {
                let disks = &mut nodes[owner].log_dirs;
                if !disks.iter().any(|known| is_packed_twice(known, &dir)) {
                    disks.push(dir);
                }
            } else if nodes.len() < 2 * MAX_NODES {
                nodes.extend(self.load_node(None, vec![dir]));
            }
        }
    }

    /// The first partition of a folder that has one topic, and nothing else of a log directory.
    /// Somebody has picked it, so what the folder lacks says nothing about a broker.
    fn find_lone_partition(&self, dir: &LogDir) -> Option<PathBuf> {
        let first = dir.partitions.first()?;
        let has_file = |name: &&str| !dir.storage.is_missing(&dir.path.join(name));
        let has_more = dir.has_lock_file
            || LOG_DIR_ONLY_FILES.iter().any(has_file)
            || dir.partitions.iter().any(|other| other.topic() != first.topic());

        let mut given = self.given_configs.iter().flat_map(|file| file.metadata_and_log_dirs());
        let is_configured = self.is_named_by_config(&dir.path)
            || given.any(|named| named.file_name() == dir.path.file_name());
        if has_more || is_configured { None } else { Some(dir.path.join(&*first.name)) }
    }

    /// The other node that is configured with a disk, if the node whose ID it has lacks none. It is
    /// then a clone or has a wrong ID, and must not make the replicas of that node duplicates.
    fn find_host_of_surplus_disk(
        &self,
        nodes: &[Node],
        dir: &LogDir,
        owner: usize,
    ) -> Option<usize> {
        let owner = &nodes[owner];
        if owner.path().parent() == dir.path.parent() || !self.is_named_by_config(&dir.path) {
            return None;
        }

        let host_id = self.config_near(&dir.path)?.node_id().map(NodeId);
        if host_id == owner.id() || !self.has_all_its_disks(owner) {
            return None;
        }
        nodes.iter().position(|it| it.id() == host_id && it.path().parent() == dir.path.parent())
    }

    /// Whether each directory in the `server.properties` of a node is there, and has its ID.
    fn has_all_its_disks(&self, node: &Node) -> bool {
        let Some(config) = self.config_near(node.path()) else { return false };
        config.metadata_and_log_dirs().into_iter().all(|named| {
            let path = beside(node.path(), named);
            let file =
                MetaProperties::load(&self.storage_for(&path), &path.join("meta.properties"));
            file.is_ok_and(|file| file.is_some_and(|it| it.node_id == node.id()))
        })
    }

    /// Whether the `server.properties` beside a formatted directory has the metadata log in it.
    fn is_for_metadata(&self, dir: &LogDir) -> bool {
        let Some(id) = dir.node_id() else { return false };
        let Some(config) = self.config_near(&dir.path) else { return false };
        let configured = config.metadata_and_log_dirs();
        config.node_id() == Some(id)
            && configured.first().is_some_and(|named| named.file_name() == dir.path.file_name())
    }

    /// Whether a directory without a metadata log is another copy of a node, and no further disk of
    /// it. It was formatted or cleared, and the node's first directory is the backup.
    fn takes_place_of(&self, dir: &LogDir, node: &Node) -> bool {
        if node.log.dir().is_none() || !self.is_for_metadata(dir) {
            return false;
        }
        let Some(config) = self.config_near(&dir.path) else { return false };

        let mut others = config.metadata_and_log_dirs().into_iter().skip(1);
        let are_both_configured = others.any(|named| named.file_name() == node.path().file_name());
        let were_both_used = dir.directory_id() != node.directory_id() && has_registered(node, dir);
        !are_both_configured && !were_both_used
    }

    /// Whether a directory is beside or around the log directories of a node, whose
    /// `server.properties` names others: a saved partition, or the backup of a data disk.
    fn is_left_beside(&self, dir: &LogDir, node: &Node, nodes: &[Node]) -> bool {
        let home = node.path().parent();
        let is_around = home == Some(&*dir.path);
        let is_beside = home == dir.path.parent();
        if !is_around && !is_beside {
            return false;
        }

        let Some(id) = node.id().map(|id| id.0) else { return false };
        if dir.node_id().is_some_and(|owner| owner != id) {
            return false;
        }
        if !self.is_named_by_config(node.path()) || self.is_named_by_config(&dir.path) {
            return false;
        }

        let Some(config) = self.config_near(node.path()) else { return false };
        if config.node_id() != Some(id) {
            return false;
        }
        if is_around {
            return dir.properties().is_none();
        }

        // It may be a configured disk that was renamed in copying, or that of a neighbor.
        let mut configured = config.metadata_and_log_dirs().into_iter();
        if !configured.all(|named| dir.storage.is_dir(&beside(node.path(), named)))
            || nodes.iter().any(|other| other.path().parent() == home && other.id() != node.id())
        {
            return false;
        }

        // A disk that was dropped from log.dirs is a fault of its own.
        let slots = config.log_dirs().into_iter().flatten().count();
        dir.properties().is_none()
            || (1..=slots).contains(&registered_dirs(node.state().image(), id).len())
    }

    /// The only node in the same directory as a disk, if nothing speaks against it.
    fn find_owner_by_place(&self, nodes: &[Node], dir: &LogDir) -> Option<usize> {
        let neighbors = nodes.iter().positions(|node| node.path().parent() == dir.path.parent());
        let index = neighbors.exactly_one().ok()?;
        let node = &nodes[index];
        if node.log_dirs.is_empty() {
            return None;
        }

        let are_configured_together =
            self.is_named_by_config(node.path()) && self.is_named_by_config(&dir.path);
        let belongs = match (dir.node_id(), node.id()) {
            (None, _) => true,
            // A disk of another cluster in the same machine stops the node, so it belongs to it.
            (Some(id), Some(node_id)) => {
                id == node_id.0 && (node.has_records() || are_configured_together)
            }
            (Some(_), None) => are_configured_together || has_registered(node, dir),
        };
        belongs.then_some(index)
    }

    /// The log directories in the same directory as `dir`.
    pub(super) fn sibling_log_dirs(&self, dir: &Path) -> Vec<PathBuf> {
        let storage = self.storage_for(dir);
        let Some(parent) = storage.parent(dir) else { return Vec::new() };
        let place = storage.canonical(dir);

        let mut paths = storage.list(default_to_current_dir(&parent)).unwrap_or_default();
        paths.retain(|path| {
            storage.is_file(&path.join("meta.properties")) && storage.canonical(path) != place
        });
        paths.sort();
        paths
    }

    /// Completes a node of which one disk was given with its other disks, if they are mounted
    /// beside it.
    pub(super) fn add_sibling_disks(&mut self, node: &mut Node) {
        let [given] = node.log_dirs.as_slice() else { return };
        let mut paths = self.sibling_log_dirs(&given.path);
        paths.retain(|path| self.is_other_disk_of_same_node(path, given));
        let siblings = paths.iter().filter_map(|path| LogDir::read(path, self.options).ok());
        let (with_log, data): (Vec<_>, Vec<_>) =
            siblings.partition(|dir| dir.metadata_dir.is_some());

        if node.log.dir().is_none() {
            let mut candidates = with_log
                .into_iter()
                .filter_map(|dir| self.load_node(dir.metadata_dir.clone().as_deref(), vec![dir]));
            let Some(mut owner) = candidates.find(|owner| has_registered(owner, given)) else {
                return;
            };
            owner.log_dirs.append(&mut node.log_dirs);
            *node = owner;
        } else if !with_log.is_empty() {
            // The data directories could belong to either copy.
            return;
        }
        node.log_dirs.extend(data);
    }

    fn is_other_disk_of_same_node(&self, path: &Path, given: &LogDir) -> bool {
        let file = MetaProperties::load(&self.storage_for(path), &path.join("meta.properties"));
        let Ok(Some(other)) = file else { return false };
        let Some(given) = given.properties() else { return false };
        let is_clone = given.directory_id.is_some() && other.directory_id == given.directory_id;
        other.node_id == given.node_id && other.cluster_id == given.cluster_id && !is_clone
    }

    /// Adds a log directory that has no identity, unless the node has it already.
    pub(super) fn add_unformatted_disk(&mut self, node: &mut Node, path: &Path) {
        let storage =
            self.options.open_storage(path).unwrap_or_else(|_| node.log.storage().clone());
        let place = storage.canonical(path);
        if node.log_dirs.iter().any(|known| storage.canonical(&known.path) == place) {
            return;
        }

        let evidence = &mut self.evidence;
        evidence
            .non_kafka_path_errors
            .retain(|error| error.location().file.as_deref() != Some(path));
        match LogDir::read_or_empty(storage, path, self.options) {
            Ok(dir) => node.log_dirs.push(dir),
            Err(error) => {
                if evidence.read_errors.iter().all(|known| known.location() != error.location()) {
                    evidence.read_errors.push(error);
                }
            }
        }
    }

    /// Adds given paths that look like empty log directories, if the broker has registered more
    /// disks than are here.
    pub(super) fn add_given_empty_disks(&mut self, node: &mut Node, paths: &[PathBuf]) {
        let Some(id) = node.id() else { return };
        if node.log_dirs.is_empty() {
            return;
        }
        for path in paths {
            let mut unused = self.evidence.non_kafka_path_errors.iter();
            if unused.any(|error| error.location().file.as_deref() == Some(path))
                && self.is_empty_log_dir(path)
                && registered_dirs(node.state().image(), id.0).len() > node.log_dirs.len()
            {
                self.add_unformatted_disk(node, path);
            }
        }
    }

    fn is_empty_log_dir(&self, path: &Path) -> bool {
        let storage = self.storage_for(path);
        let Ok(entries) = storage.list(path) else { return false };
        let (markers, others): (Vec<_>, Vec<_>) = entries.into_iter().partition(|entry| {
            entry.ends_with("lost+found") || entry.ends_with("remote-log-index-cache")
        });
        if markers.is_empty() {
            return others.is_empty();
        }
        // A mount point has a marker too, beside the log directory.
        !others.iter().any(|entry| storage.is_dir(entry))
    }
}

/// The node with a disk's node id and either its cluster id or its registration. Of several copies
/// of that node, the nearest, and of those the one that `log.dirs` names.
fn find_owner_by_identity(
    nodes: &[Node],
    dir: &LogDir,
    is_in_log_dirs: impl Fn(&Path) -> bool,
) -> Option<usize> {
    let file = dir.properties()?;
    let id = file.node_id?;
    let candidates = nodes.iter().positions(|node| {
        !node.log_dirs.is_empty()
            && node.id() == Some(id)
            && (node.cluster_id() == file.cluster_id.as_deref() || has_registered(node, dir))
    });
    let nearest = candidates.max_set_by_key(|&index| {
        nodes[index].path().iter().zip(dir.path.iter()).take_while(|(a, b)| a == b).count()
    });
    if nearest.len() > 1
        && let Ok(&named) =
            nearest.iter().filter(|&&index| is_in_log_dirs(nodes[index].path())).exactly_one()
    {
        return Some(named);
    }

    // The bundle of each disk may have the node's metadata again. The first of these is judged.
    let &first = nearest.first()?;
    let is_one_node = nearest[1..].iter().all(|&other| {
        nodes[other].log_end() == nodes[first].log_end()
            && is_packed_twice(&nodes[other].log_dirs[0], &nodes[first].log_dirs[0])
    });
    is_one_node.then_some(first)
}

/// Whether the metadata of a node has the registration of a disk.
fn has_registered(node: &Node, dir: &LogDir) -> bool {
    let Some((id, directory)) = dir.node_id().zip(dir.directory_id()) else { return false };
    registered_dirs(node.state().image(), id).contains(&directory)
}

/// Whether two archives have the same disk. The bundle of one disk also has the disks beside it.
pub(crate) fn is_packed_twice(one: &LogDir, other: &LogDir) -> bool {
    let archives = one.storage.archive().zip(other.storage.archive());
    let names = one.partitions.iter().map(|dir| &dir.name);
    archives.is_some_and(|(one, other)| one.path() != other.path())
        && one.path.file_name() == other.path.file_name()
        && one.directory_id() == other.directory_id()
        && names.eq(other.partitions.iter().map(|dir| &dir.name))
}

/// An unformatted disk looks like a node of its own until a formatted node claims it.
pub(super) fn remove_claimed_disks(nodes: &mut Vec<Node>) {
    let place = |dir: &LogDir| dir.storage.canonical(&dir.path);
    let claimed: HashSet<_> =
        nodes.iter().flat_map(Node::unformatted_extra_disks).map(place).collect();
    nodes.retain(|node| {
        let is_only_disks = node.log.dir().is_none() && !node.log_dirs.is_empty();
        !(is_only_disks && node.log_dirs.iter().all(|dir| claimed.contains(&place(dir))))
    });
}
