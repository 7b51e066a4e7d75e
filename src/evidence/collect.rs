//! Finds the nodes in a set of paths, and decides which directories and files belong to which node.

use super::bundle_manifest::{Manifest, open_unless_damaged_bundle};
use super::cluster_membership::{IdCollision, find_id_collisions, group_by_cluster};
use super::{Cluster, Node};
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::problem::{Code, Defect};
use crate::base::sort::{sort_by, sort_by_key};
use crate::evidence::log_dirs::{LogDir, registered_dirs};
use crate::kafka::secrets::{is_masked_or_from_provider, redact_free_text};
use crate::log::{
    BUNDLED_SERVER_PROPERTIES, DiscoveredPaths, Log, LogOptions, METADATA_DIR, ServerProperties,
    discover,
};
use crate::source::{Storage, default_to_current_dir};
use itertools::Itertools as _;
use rayon::prelude::*;
use std::collections::HashSet;
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// More than any cluster has. Comparing logs takes quadratic time, and an archive can hold many
/// tiny ones.
const MAX_NODES: usize = 1000;

/// Everything that was found in a set of paths.
#[derive(Debug, Default)]
pub struct Evidence {
    /// Those with a cluster.id first.
    pub clusters: Vec<Cluster>,
    /// Clusters that share a cluster.id.
    pub cluster_id_collisions: Vec<IdCollision>,
    /// Paths that may hold a node, but could not be read. They could contradict any conclusion
    /// about the others.
    pub read_errors: Vec<Error>,
    /// Given paths that hold nothing of Kafka's, each with the reason.
    pub non_kafka_path_errors: Vec<Error>,
}

impl Evidence {
    /// The evidence of one log by itself. This is how an earlier state is judged: today's disks say
    /// nothing about it.
    pub fn from_log(log: Arc<Log>, config: Option<ServerProperties>) -> Self {
        let mut node = Node::from_log(log);
        node.config = config;
        Self { clusters: vec![Cluster::new(vec![Arc::new(node)])], ..Self::default() }
    }
}

/// Finds all nodes in directories, files and archives, and groups them by cluster. `configs` are
/// `server.properties` files that were given; they take the place of those that are found. Nothing
/// is replayed for a single node.
pub fn collect(paths: &[PathBuf], configs: &[ServerProperties], options: &LogOptions) -> Evidence {
    let mut collector =
        Collector { options, discovery: DiscoveredPaths::default(), evidence: Evidence::default() };
    collector.preload_archives(paths);
    for path in paths {
        collector.search(path);
    }
    configs.iter().for_each(|config| collector.search_configured_disks(config));
    let mut manifests = std::mem::take(&mut collector.discovery.manifests);
    let mut nodes = collector.load_nodes();
    manifests.extend(
        nodes.iter().filter_map(|node| Manifest::find_above(node.log.storage(), node.path())),
    );
    collector.apply_manifests(collector.deduplicate(manifests), &mut nodes);
    if let [node] = nodes.as_mut_slice() {
        collector.add_given_empty_disks(node, paths);
    }
    assign_configs(&mut nodes, configs);
    nodes.iter_mut().for_each(|node| collector.add_configured_disks(node));
    // An unformatted disk looks like a node of its own until a formatted node claims it.
    let place = |dir: &LogDir| dir.storage.canonical(&dir.path);
    let claimed: HashSet<_> =
        nodes.iter().flat_map(Node::unformatted_extra_disks).map(place).collect();
    let is_claimed =
        |dirs: &[LogDir]| !dirs.is_empty() && dirs.iter().all(|dir| claimed.contains(&place(dir)));
    nodes.retain(|node| node.log.dir().is_some() || !is_claimed(&node.log_dirs));
    sort_by(&mut nodes, |a, b| (a.id(), a.path()).cmp(&(b.id(), b.path())));
    let mut evidence = collector.evidence;
    evidence.clusters = group_by_cluster(nodes.into_iter().map(Arc::new).collect())
        .into_iter()
        .map(Cluster::new)
        .collect();
    evidence.cluster_id_collisions = find_id_collisions(&evidence.clusters);
    if evidence.clusters.is_empty() {
        evidence.read_errors.append(&mut evidence.non_kafka_path_errors);
    }
    evidence
}

struct Collector<'a> {
    options: &'a LogOptions,
    discovery: DiscoveredPaths,
    evidence: Evidence,
}

impl Collector<'_> {
    /// Decompresses the bundles of a cluster in parallel. Errors come back when each is opened.
    fn preload_archives(&self, paths: &[PathBuf]) {
        if paths.len() > 1 {
            let files = paths.par_iter().filter(|path| Storage::Disk.is_file(path));
            files.for_each(|path| drop(self.options.open_storage(path)));
        }
    }

    fn search(&mut self, path: &Path) {
        let files = match open_unless_damaged_bundle(path, self.options) {
            Ok(files) => files,
            Err(error) => return self.evidence.read_errors.push(error),
        };
        self.discovery.manifests.extend(Manifest::find_above(&files, path));
        if !files.is_dir(path) && path.ends_with("server.properties") {
            return self.discovery.server_properties_files.push(path.to_owned());
        }
        let mut found = match files.is_dir(path).then(|| discover(&files, path)) {
            Some(Ok(found)) => found,
            Some(Err(error)) => return self.evidence.read_errors.push(error),
            None => DiscoveredPaths::default(),
        };
        self.preload_archives(&found.archives);
        for archive in std::mem::take(&mut found.archives) {
            // Most archives near a Kafka installation are something else.
            match open_unless_damaged_bundle(&archive, self.options)
                .and_then(|files| discover(&files, &archive))
            {
                Ok(inside) => found.append(inside),
                Err(error) => self.evidence.read_errors.push(error),
            }
        }
        if found.has_kafka_data() || !found.unreadable_dirs.is_empty() {
            return self.discovery.append(found);
        }
        self.discovery.server_properties_files.append(&mut found.server_properties_files);
        // A single file, or an error that says what it is instead.
        match Log::open(path, self.options) {
            Ok(log) => self
                .discovery
                .single_files
                .push(log.files().first().map_or(path, |file| &file.path).to_owned()),
            Err(error) if is_not_kafka_data(&error, &files, path) => {
                self.evidence.non_kafka_path_errors.push(error)
            }
            Err(error) => self.evidence.read_errors.push(error),
        }
    }

    /// Searches all formatted disks of a node, if one was found at the very path that its
    /// configuration names.
    fn search_configured_disks(&mut self, config: &ServerProperties) {
        let found: HashSet<_> =
            self.discovery.log_dirs.iter().map(|dir| Storage::Disk.canonical(dir)).collect();
        let is_formatted =
            |dir: &&Path| dir.is_absolute() && Storage::Disk.is_file(&dir.join("meta.properties"));
        let (given, others): (Vec<_>, Vec<_>) = config
            .metadata_and_log_dirs()
            .into_iter()
            .filter(is_formatted)
            .partition(|dir| found.contains(&Storage::Disk.canonical(dir)));
        others.into_iter().filter(|_| !given.is_empty()).for_each(|dir| self.search(dir));
    }

    fn load_nodes(&mut self) -> Vec<Node> {
        let found = std::mem::take(&mut self.discovery);
        let denied = found
            .unreadable_dirs
            .iter()
            .map(|dir| Error::io(io::ErrorKind::PermissionDenied.into(), dir));
        self.evidence.read_errors.extend(denied);
        let mut logs = self.deduplicate(
            [found.metadata_dirs, found.empty_metadata_dirs, found.single_files].concat(),
        );
        if let Some(first) = logs.get(MAX_NODES) {
            let message = format!(
                "more than {MAX_NODES} copies of the metadata; give a subdirectory to see the rest"
            );
            self.evidence.read_errors.push(Error::io(io::Error::other(message), first));
            logs.truncate(MAX_NODES);
        }
        let mut log_dirs = found.log_dirs;
        log_dirs.extend(logs.iter().filter_map(|path| self.parent_log_dir(path)));
        let read = self
            .deduplicate(log_dirs)
            .into_par_iter()
            .map(|path| LogDir::read(&path, self.options));
        let (mut dirs, errors): (Vec<LogDir>, Vec<Error>) =
            read.collect::<Vec<_>>().into_iter().partition_result();
        self.evidence.read_errors.extend(errors);
        let mut nodes = Vec::new();
        for path in &logs {
            let index = self
                .parent_log_dir(path)
                .and_then(|parent| dirs.iter().position(|dir| *dir.path == parent));
            // A second copy of the metadata inside a log directory is only a copy.
            let is_own = |dir: &LogDir| {
                dir.metadata_dir.as_ref().is_none_or(|own| own.file_name() == path.file_name())
            };
            let log_dir =
                index.filter(|&index| is_own(&dirs[index])).map(|index| dirs.remove(index));
            self.load_node(Some(path), log_dir.into_iter().collect(), &mut nodes);
        }
        dirs.retain(|dir| dir.properties().is_some() || dir.metadata_dir.is_none());
        sort_by_key(&mut dirs, |dir| dir.properties().is_none());
        for dir in dirs {
            match find_owning_node_index(&nodes, &dir) {
                Some(owner)
                    if nodes[owner].log_dirs.iter().any(|own| is_packed_twice(own, &dir)) => {}
                Some(owner) => nodes[owner].log_dirs.push(dir),
                None if nodes.len() < 2 * MAX_NODES => self.load_node(None, vec![dir], &mut nodes),
                None => {}
            }
        }
        if let [node] = nodes.as_mut_slice() {
            self.add_sibling_disks(node);
        }
        for node in &mut nodes {
            node.config = self.find_config(node);
        }
        for path in found.server_properties_files {
            self.add_unformatted_node(&path, &mut nodes);
        }
        nodes
    }

    /// Gives the nodes of a bundle their unformatted disks. If the bundle was changed, that is
    /// their first problem.
    fn apply_manifests(&mut self, manifests: Vec<PathBuf>, nodes: &mut [Node]) {
        let load = |path: PathBuf| {
            (
                Manifest::load_and_verify_files(
                    &self.storage_for(path.parent().unwrap_or(&path)),
                    &path,
                ),
                path,
            )
        };
        for (manifest, path) in manifests.into_par_iter().map(load).collect::<Vec<_>>() {
            let root = path.parent().unwrap_or(&path);
            let files = self.storage_for(root);
            let is_inside = |path: &Path| files.canonical(path).starts_with(files.canonical(root));
            let own = nodes.iter_mut().filter(|node| is_inside(node.path()));
            match manifest {
                Ok(manifest) => own.for_each(|node| {
                    let first = node.log_dirs.first().map(|dir| files.canonical(&dir.path));
                    for (disk, owner) in manifest.disk_owners.iter().take(MAX_NODES) {
                        let is_below = Path::new(disk)
                            .components()
                            .all(|part| matches!(part, Component::Normal(_)));
                        let disk = root.join(disk);
                        if first == Some(files.canonical(&root.join(owner)))
                            && (is_inside(&disk) || is_below && files.is_missing(&disk))
                        {
                            self.add_unformatted_disk(node, &disk);
                        }
                    }
                }),
                Err(message) => {
                    let defect =
                        Defect::new(Code::BadArchive, Location::file(&*path), message.clone());
                    own.for_each(|node| node.bundle_defect = Some(defect.clone()));
                    self.evidence.read_errors.push(Error::io(io::Error::other(message), root));
                }
            }
        }
    }

    /// Adds a log directory that has no identity, unless the node has it already.
    fn add_unformatted_disk(&mut self, node: &mut Node, path: &Path) {
        let files = self.options.open_storage(path).unwrap_or_else(|_| node.log.storage().clone());
        if node.log_dirs.iter().all(|own| files.canonical(&own.path) != files.canonical(path)) {
            match LogDir::read_or_empty(files, path, self.options) {
                Ok(dir) => node.log_dirs.push(dir),
                Err(error)
                    if self
                        .evidence
                        .read_errors
                        .iter()
                        .any(|known| known.location() == error.location()) => {}
                Err(error) => self.evidence.read_errors.push(error),
            }
            self.evidence
                .non_kafka_path_errors
                .retain(|error| error.location().file.as_deref() != Some(path));
        }
    }

    /// Adds given paths that look like empty log directories, if the broker has registered more
    /// disks than are here.
    fn add_given_empty_disks(&mut self, node: &mut Node, paths: &[PathBuf]) {
        let Some(id) = node.id().filter(|_| !node.log_dirs.is_empty()) else { return };
        let is_disk_marker = |entry: &PathBuf| {
            ["lost+found", "remote-log-index-cache"].iter().any(|name| entry.ends_with(name))
        };
        for path in paths {
            let files = self.storage_for(path);
            // A mount point has a marker too, beside the log directory.
            let is_empty = |all: Vec<PathBuf>| {
                let (markers, others): (Vec<_>, Vec<_>) = all.into_iter().partition(is_disk_marker);
                others.iter().all(|entry| !markers.is_empty() && !files.is_dir(entry))
            };
            if self
                .evidence
                .non_kafka_path_errors
                .iter()
                .any(|error| error.location().file.as_deref() == Some(path))
                && files.list(path).is_ok_and(is_empty)
                && registered_dirs(node.state().image(), id.0).len() > node.log_dirs.len()
            {
                self.add_unformatted_disk(node, path);
            }
        }
    }

    fn load_node(&mut self, metadata: Option<&Path>, dirs: Vec<LogDir>, nodes: &mut Vec<Node>) {
        match Node::load(metadata, dirs, self.options) {
            Ok(node) => nodes.push(node),
            Err(error) => self.evidence.read_errors.push(error),
        }
    }

    /// Sorts paths, and keeps one of those that lead to the same place.
    fn deduplicate(&self, mut paths: Vec<PathBuf>) -> Vec<PathBuf> {
        let mut seen = HashSet::new();
        paths.retain(|path| seen.insert(self.storage_for(path).canonical(path)));
        paths.sort();
        paths
    }

    fn storage_for(&self, path: &Path) -> Storage {
        self.options.open_storage(path).unwrap_or_default()
    }

    /// The log directory around a metadata directory, unless that is only a copy of the metadata.
    fn parent_log_dir(&self, metadata: &Path) -> Option<PathBuf> {
        let files = self.storage_for(metadata);
        let parent =
            default_to_current_dir(&files.parent(metadata).filter(|_| files.is_dir(metadata))?)
                .to_owned();
        let is_named = metadata
            .file_name()
            .is_none_or(|name| name.to_string_lossy().starts_with("__cluster_metadata"));
        (is_named && files.is_file(&parent.join("meta.properties"))).then_some(parent)
    }

    /// The log directories in the same directory as `dir`.
    fn sibling_log_dirs(&self, dir: &Path) -> Vec<PathBuf> {
        let files = self.storage_for(dir);
        let canonical = files.canonical(dir);
        let listed =
            files.parent(dir).and_then(|parent| files.list(default_to_current_dir(&parent)).ok());
        let mut paths = listed.unwrap_or_default();
        paths.retain(|path| {
            files.is_file(&path.join("meta.properties")) && files.canonical(path) != canonical
        });
        paths.sort();
        paths
    }

    /// Completes a node of which one disk was given with its other disks, if they are mounted
    /// beside it.
    fn add_sibling_disks(&self, node: &mut Node) {
        let [own] = node.log_dirs.as_slice() else { return };
        let is_same_node = |path: &PathBuf| {
            let other = crate::log::MetaProperties::load(
                &self.storage_for(path),
                &path.join("meta.properties"),
            );
            other.ok().flatten().zip(own.properties()).is_some_and(|(other, own)| {
                (other.node_id, &other.cluster_id) == (own.node_id, &own.cluster_id)
                    && (other.directory_id != own.directory_id || own.directory_id.is_none())
            })
        };
        let siblings = self.sibling_log_dirs(&own.path).into_iter().filter(is_same_node);
        let siblings = siblings.filter_map(|path| LogDir::read(&path, self.options).ok());
        let (with_log, data): (Vec<_>, Vec<_>) =
            siblings.partition(|dir| dir.metadata_dir.is_some());
        if node.log.dir().is_none() {
            let owner = with_log.into_iter().find_map(|dir| {
                let owner =
                    Node::load(dir.metadata_dir.clone().as_deref(), vec![dir], self.options)
                        .ok()?;
                registered_dirs(owner.state().image(), own.node_id()?)
                    .contains(&own.directory_id()?)
                    .then_some(owner)
            });
            let Some(mut owner) = owner else { return };
            owner.log_dirs.append(&mut node.log_dirs);
            *node = owner;
        } else if !with_log.is_empty() {
            // The data directories could belong to either copy.
            return;
        }
        node.log_dirs.extend(data);
    }

    /// The `server.properties` in or beside a node's log directory. One that other nodes share must
    /// name this node.
    fn find_config(&self, node: &Node) -> Option<ServerProperties> {
        if let Ok(given) = ServerProperties::load(
            node.log.storage(),
            &node.bundled_config_dir()?.join(BUNDLED_SERVER_PROPERTIES),
        ) {
            return Some(given);
        }
        let dir = &node.log_dirs.first()?.path;
        let files = self.storage_for(dir);
        let parent = files.parent(dir);
        let candidates =
            [Some(dir.to_path_buf()), parent.clone(), parent.map(|parent| parent.join("config"))];
        let mut paths = candidates.into_iter().flatten().map(|dir| dir.join("server.properties"));
        let config = paths.find_map(|path| ServerProperties::load(&files, &path).ok())?;
        let is_own = |path: &PathBuf| {
            node.log_dirs.iter().any(|dir| dir.path.file_name() == path.file_name())
        };
        let may_be_own = |named: &&Path| {
            named.file_name() == files.canonical(dir).file_name()
                || is_masked_or_from_provider(named.to_str())
        };
        let is_named = config.metadata_and_log_dirs().iter().any(may_be_own);
        let is_alone = || is_named && self.sibling_log_dirs(dir).iter().all(is_own);
        // The directory was renamed, or the file has a typo. The one in `config` may just be
        // Kafka's example.
        let is_absent = |named: &&Path| {
            !config.path.ends_with("config/server.properties")
                && files.is_missing(&dir.with_file_name(named.file_name().unwrap_or_default()))
        };
        let has_same_id = config.node_id() == node.id().map(|id| id.0);
        (has_same_id && (is_named || config.metadata_and_log_dirs().iter().all(is_absent))
            || is_alone())
        .then_some(config)
    }

    /// Whether a directory exists, and has nothing but what a new or wiped disk has.
    fn is_blank_disk(&self, dir: &Path) -> bool {
        let is_marker = |path: &PathBuf| path.ends_with("lost+found") || path.ends_with(".lock");
        self.storage_for(dir).list(dir).is_ok_and(|entries| entries.iter().all(is_marker))
    }

    /// Adds the unformatted and missing disks of a node's configuration. In a copy, blank ones are
    /// looked for beside its first.
    fn add_configured_disks(&mut self, node: &mut Node) {
        let (Some(config), Some(first)) =
            (&node.config, node.log_dirs.first().map(|dir| dir.path.clone()))
        else {
            return;
        };
        let files = self.storage_for(&first);
        let dirs: Vec<PathBuf> = config
            .metadata_and_log_dirs()
            .into_iter()
            .filter(|dir| !is_masked_or_from_provider(dir.to_str()))
            .map(Path::to_owned)
            .collect();
        let is_in_place = dirs
            .iter()
            .any(|dir| dir.is_absolute() && files.canonical(dir) == files.canonical(&first));
        for dir in dirs {
            let path = if is_in_place {
                dir
            } else {
                first.with_file_name(dir.file_name().unwrap_or_default())
            };
            let is_unformatted = ["meta.properties", METADATA_DIR]
                .iter()
                .all(|name| files.is_missing(&path.join(name)));
            if is_in_place
                && path.is_absolute()
                && is_unformatted
                && node.meta_properties().is_some()
                || self.is_blank_disk(&path)
            {
                self.add_unformatted_disk(node, &redact_nonexistent_suffix(&files, &path));
            }
        }
    }

    /// Adds the node of a `server.properties` whose log directory is beside it, and is blank.
    fn add_unformatted_node(&mut self, path: &Path, nodes: &mut Vec<Node>) {
        let files = self.storage_for(path);
        let Ok(config) = ServerProperties::load(&files, path) else { return };
        let dir = config
            .metadata_and_log_dirs()
            .first()
            .and_then(|dir| Some(path.with_file_name(dir.file_name()?)));
        let is_new =
            |dir: &PathBuf| self.is_blank_disk(dir) && nodes.iter().all(|node| node.path() != dir);
        // A node with other disks gets its blank ones in `add_configured_disks`.
        let is_taken = nodes.iter().any(|node| {
            node.config
                .as_ref()
                .is_some_and(|own| files.canonical(&own.path) == files.canonical(path))
        });
        let Some(dir) = dir.filter(|dir| is_new(dir) && !is_taken) else { return };
        let node = LogDir::read(&dir, self.options)
            .and_then(|dir| Node::load(None, vec![dir], self.options));
        if let (Ok(mut node), Some(_)) = (node, config.node_id()) {
            node.config = Some(config);
            nodes.push(node);
        }
    }
}

/// The part of a configured path that does not exist may be a remark, and the path goes into
/// bundles and reports.
fn redact_nonexistent_suffix(files: &Storage, path: &Path) -> PathBuf {
    let existing = path.ancestors().find(|dir| files.is_dir(dir)).unwrap_or(Path::new(""));
    let missing = path.strip_prefix(existing).unwrap_or(path).to_string_lossy();
    if missing.is_empty() { path.to_owned() } else { existing.join(redact_free_text(&missing)) }
}

/// Whether a path failed to open only because it is something else, which a directory search would
/// skip too.
fn is_not_kafka_data(error: &Error, files: &Storage, path: &Path) -> bool {
    let is_named = path.extension().is_some_and(|extension| extension == "checkpoint");
    let is_damaged = files.archive().is_some() && !files.archive_defects(path).is_empty();
    matches!(error.kind(), ErrorKind::NoMetadata | ErrorKind::NotMetadata { .. })
        && !is_named
        && !is_damaged
}

/// Whether two archives have the same disk. The bundle of one disk also has the disks beside it.
fn is_packed_twice(one: &LogDir, other: &LogDir) -> bool {
    let archives = one.storage.archive().zip(other.storage.archive());
    archives.is_some_and(|(one, other)| one.path() != other.path())
        && (one.path.file_name(), one.directory_id())
            == (other.path.file_name(), other.directory_id())
        && one
            .partitions
            .iter()
            .map(|dir| &dir.name)
            .eq(other.partitions.iter().map(|dir| &dir.name))
}

/// The node to which a log directory without a metadata log belongs: the nearest one with its node
/// id.
fn find_owning_node_index(nodes: &[Node], dir: &LogDir) -> Option<usize> {
    let cluster_id = dir.properties().and_then(|file| file.cluster_id.as_deref());
    let is_sibling = |node: &Node| node.path().parent() == dir.path.parent();
    let is_same_machine = |node: &Node| {
        is_sibling(node) && nodes.iter().filter(|other| is_sibling(other)).count() == 1
    };
    let matches = |node: &Node| match dir.node_id() {
        // A disk of another cluster in the same machine stops the node, so it belongs to it.
        Some(id) => {
            node.id().is_some_and(|own| own.0 == id)
                && (node.cluster_id() == cluster_id || node.has_records() && is_same_machine(node))
        }
        None => is_same_machine(node),
    };
    let shared_depth =
        |node: &Node| node.path().iter().zip(dir.path.iter()).take_while(|(a, b)| a == b).count();
    let candidates =
        || nodes.iter().enumerate().filter(|(_, node)| !node.log_dirs.is_empty() && matches(node));
    let (index, nearest) = candidates().max_by_key(|(_, node)| shared_depth(node))?;
    (candidates().filter(|(_, node)| shared_depth(node) == shared_depth(nearest)).count() == 1)
        .then_some(index)
}

/// Gives each file to the nodes that it names. The only file belongs to the only node, whatever it
/// says.
fn assign_configs(nodes: &mut [Node], configs: &[ServerProperties]) {
    let is_only = nodes.len() == 1 && configs.len() == 1;
    for node in nodes {
        let matches = |config: &&ServerProperties| {
            is_only || config.node_id().is_none_or(|id| node.id().is_some_and(|own| own.0 == id))
        };
        if let Some(config) = configs.iter().find(matches) {
            node.config = Some(config.clone());
        }
    }
}
