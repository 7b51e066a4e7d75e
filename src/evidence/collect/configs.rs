//! Which `server.properties` belongs to a node, and which disks it says that the node has.

use super::absent_nodes::{adopt_configs, is_bundled, is_example, is_of_other_host};
use super::{Collector, Evidence};
use crate::base::error::Error;
use crate::base::ids::NodeId;
use crate::base::text::{ShortForm, join_and};
use crate::evidence::NodeProfile;
use crate::evidence::log_dirs::LogDir;
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::definition;
use crate::kafka::hosts::is_wildcard;
use crate::kafka::secrets::{is_masked_or_from_provider, redact_free_path};
use crate::log::{
    BUNDLED_SERVER_PROPERTIES, BUNDLED_UNMATCHED_PROPERTIES, LogOptions, METADATA_DIR,
    ServerProperties, discover,
};
use crate::source::{Storage, default_to_current_dir};
use itertools::Itertools as _;
use std::collections::{BTreeMap, HashSet};
use std::io;
use std::path::{Path, PathBuf};

impl Collector<'_> {
    /// Searches all formatted disks of a node, if one was found at the very path that its
    /// configuration names.
    pub(super) fn search_configured_disks(&mut self, config: &ServerProperties) {
        let found: Vec<_> =
            self.discovery.log_dirs.iter().map(|dir| Storage::Disk.canonical(dir)).collect();
        let mut disks = config.metadata_and_log_dirs();
        disks
            .retain(|dir| dir.is_absolute() && Storage::Disk.is_file(&dir.join("meta.properties")));

        let (given, others): (Vec<_>, Vec<_>) =
            disks.into_iter().partition(|dir| found.contains(&Storage::Disk.canonical(dir)));
        if !given.is_empty() {
            for dir in others {
                self.search(dir);
            }
        }
    }

    /// The `server.properties` in or beside a log directory, whichever node it is for.
    pub(super) fn config_near(&self, dir: &Path) -> Option<ServerProperties> {
        let storage = self.storage_for(dir);
        let mut places = vec![dir.to_owned()];
        if let Some(parent) = storage.parent(dir) {
            places.extend([parent.clone(), parent.join("config")]);
        }
        places.iter().find_map(|place| {
            ServerProperties::load(&storage, &place.join("server.properties")).ok()
        })
    }

    /// Whether the `server.properties` beside a directory has its name among the log directories.
    pub(super) fn is_named_by_config(&self, dir: &Path) -> bool {
        let place = self.storage_for(dir).canonical(dir);
        self.config_near(dir).is_some_and(|config| {
            config
                .metadata_and_log_dirs()
                .iter()
                .any(|named| [place.file_name(), dir.file_name()].contains(&named.file_name()))
        })
    }

    /// A node's own file. `found` are all properties files of the search.
    pub(super) fn find_config(&self, node: &Node, found: &[PathBuf]) -> Option<ServerProperties> {
        let Some(nearest) = self.nearest_config(node) else {
            let mut named = found.to_vec();
            named.retain(|path| path.ends_with("server.properties"));
            return self.config_among_files(node, &named).or_else(|| config_by_path(node, &named));
        };

        // A file that matches the node is better evidence than one that only lies beside it.
        let has_other_id = nearest.node_id().is_some_and(|id| node.id() != Some(NodeId(id)));
        if has_other_id && let Some(matching) = config_by_path(node, found) {
            return Some(matching);
        }
        Some(nearest)
    }

    /// The `server.properties` in or beside a node's log directory. One that other nodes share must
    /// name this node.
    fn nearest_config(&self, node: &Node) -> Option<ServerProperties> {
        let bundled = node.bundled_config_dir()?.join(BUNDLED_SERVER_PROPERTIES);
        if let Ok(given) = ServerProperties::load(node.log.storage(), &bundled) {
            return Some(given);
        }

        let dir = &node.log_dirs.first()?.path;
        let Some(config) = self.config_near(dir) else { return self.config_above(node) };
        // The one in `config` may just be Kafka's example.
        let is_example = config.path.ends_with("config/server.properties");
        if !has_node_configs(&config) {
            // It is no excerpt, but what a template leaves when it fails.
            let belongs = !is_example && self.has_all_sibling_disks(node);
            return belongs.then(|| config.into_complete());
        }

        let configured = config.metadata_and_log_dirs();
        let has_same_id = config.node_id() == node.id().map(|id| id.0);
        let may_be_named = node.log_dirs.iter().any(|disk| self.is_named_by_config(&disk.path))
            || configured.iter().any(|named| is_masked_or_from_provider(named.to_str()));

        // Kafka opens what is at that very path, even the disk of another node.
        let storage = self.storage_for(dir);
        let is_at_its_path = configured.first().is_some_and(|named| {
            named.file_name() == dir.file_name() && leads_beside(&storage, named, dir)
        });

        let belongs = if may_be_named {
            has_same_id || is_at_its_path || self.has_all_sibling_disks(node)
        } else {
            // The directory was renamed, or the file has a typo.
            has_same_id
                && configured
                    .iter()
                    .all(|named| !is_example && storage.is_missing(&beside(dir, named)))
        };
        belongs.then_some(config)
    }

    /// The one of `found` that is in the same folder as the segments and snapshots of a node
    /// without a log directory.
    fn config_among_files(&self, node: &Node, found: &[PathBuf]) -> Option<ServerProperties> {
        if !node.log_dirs.is_empty() {
            return None;
        }
        let storage = node.log.storage();
        let place = node.log.dir().unwrap_or(node.log.path());
        let folder = if storage.is_file(place) { place.parent()? } else { place };

        let path = found.iter().find(|path| path.parent() == Some(folder))?;
        let config = ServerProperties::load(storage, path).ok()?;
        node.id().is_none_or(|id| config.node_id() == Some(id.0)).then_some(config)
    }

    /// The given files, and those that were named inside a passed folder but that no node has
    /// claimed. Such a file takes the place of one that was merely found, which is then unused.
    pub(super) fn prefer_named_configs(&self, nodes: &mut [Node]) -> Vec<ServerProperties> {
        let named = self.find_configs_named_inside_folders();
        let mut configs = self.given_configs.to_vec();

        for (id, files) in group_by_id(self.load_other_configs(&named, &[])) {
            // A file without an ID would apply to every node, and of several any may be a leftover.
            let Some(id) = id else { continue };
            let Ok(mut file) = files.into_iter().exactly_one() else { continue };

            let place = Storage::Disk.canonical(&file.path);
            let mut claimed = nodes.iter().flat_map(|node| &node.config);
            if claimed.any(|other| Storage::Disk.canonical(&other.path) == place)
                || self.given_configs.iter().any(|given| given.node_id() == Some(id))
            {
                continue;
            }

            // A file does not name its cluster, and must not displace that of another one.
            let with_id = nodes.iter().filter(|node| node.id() == Some(NodeId(id)));
            if !with_id.filter_map(Node::cluster_id).all_equal() {
                continue;
            }

            for node in nodes.iter_mut().filter(|node| node.id() == Some(NodeId(id))) {
                node.config = None;
            }
            file.is_attachment = true;
            configs.push(file);
        }
        configs
    }

    /// The given paths that are a `server.properties` inside another given path.
    fn find_configs_named_inside_folders(&self) -> Vec<PathBuf> {
        let mut named = self.given_paths.to_vec();
        named.retain(|path| path.ends_with("server.properties"));
        if named.is_empty() {
            return named;
        }

        let given: HashSet<_> =
            self.given_paths.iter().map(|path| Storage::Disk.canonical(path)).collect();
        named.retain(|path| {
            let folder = Storage::Disk.canonical(&path.with_file_name("."));
            folder.ancestors().any(|dir| given.contains(dir))
        });
        named
    }

    /// The `given` files, and those of `found` that belong to loose files or to an archive beside
    /// them, as they would among the arguments. Beside a log directory, a file that it does not
    /// claim could be an example or an old version, or that of another node.
    pub(super) fn add_unclaimed_configs(
        &mut self,
        given: &[ServerProperties],
        found: &[PathBuf],
        nodes: &[Node],
    ) -> Vec<ServerProperties> {
        let mut configs = given.to_vec();
        if nodes.is_empty() {
            return configs;
        }

        let claimed: Vec<_> = nodes.iter().flat_map(|node| &node.config).chain(given).collect();
        let claimed_ids: HashSet<i32> = claimed.iter().filter_map(|it| it.node_id()).collect();
        let are_all_loose = nodes.iter().all(Node::is_loose);
        let mut usable = Vec::new();
        let mut unused = Vec::new();
        for mut file in self.load_other_configs(found, &claimed) {
            file.is_attachment = true;
            let is_for_free_node = match file.node_id() {
                Some(id) => !claimed_ids.contains(&id),
                // It would apply to every node.
                None => file.has_roles() && nodes.len() == 1 && claimed.is_empty(),
            };
            let is_for_archive = self.given_configs.is_empty()
                && (file.path.ends_with(BUNDLED_UNMATCHED_PROPERTIES)
                    || nodes.iter().any(|node| is_beside_archive(&file, node)));
            if is_for_free_node && (are_all_loose || is_for_archive) && !is_bundled(&file) {
                usable.push(file);
            } else {
                unused.push(file);
            }
        }

        // Of several files with one ID, any may be a leftover. That says nothing against the rest.
        for (_, mut rivals) in group_by_id(usable) {
            if rivals.len() > 1 {
                unused.extend(rivals.extract_if(.., |file| is_unused_example(file, nodes)));
            }
            if rivals.len() == 1 {
                configs.append(&mut rivals);
            } else {
                unused.append(&mut rivals);
            }
        }
        self.unused_configs = unused;
        configs
    }

    /// The files among `found` that a node may run with, except for the `claimed` ones.
    pub(super) fn load_other_configs(
        &self,
        found: &[PathBuf],
        claimed: &[&ServerProperties],
    ) -> Vec<ServerProperties> {
        let mut paths = found.to_vec();
        paths.retain(|path| claimed.iter().all(|file| *file.path != **path));
        if paths.is_empty() {
            return Vec::new();
        }

        // A given file may be a pipe, which must not be opened again.
        let places: HashSet<_> =
            claimed.iter().map(|it| Storage::Disk.canonical(&it.path)).collect();
        let mut files = Vec::new();
        for path in self.deduplicate(paths) {
            let Ok(file) = ServerProperties::load(&self.storage_for(&path), &path) else {
                continue;
            };
            let is_unread = path.ends_with("server.properties") && !has_node_configs(&file);
            if file.may_be_of_node()
                && !is_unread
                && !places.contains(&Storage::Disk.canonical(&path))
            {
                files.push(file);
            }
        }
        files
    }

    /// Uses those of the `unclaimed` files that are for absent nodes, and says why not the others.
    pub(super) fn adopt_or_note_configs(
        &self,
        evidence: &mut Evidence,
        unclaimed: Vec<ServerProperties>,
    ) {
        if unclaimed.is_empty() {
            return;
        }
        let files = adopt_configs(&mut evidence.clusters, unclaimed);
        let rivals = evidence.clusters.iter().flat_map(|cluster| cluster.rival_configs.clone());
        for (id, rivals) in group_by_id(rivals.collect()) {
            evidence.config_notes.push(format!(
                "ignored {}: they differ, but have the same node.id ({}); keep only the one that \
                 the node uses",
                join_and(rivals.iter().map(|file| file.path.display())),
                id.unwrap_or_default()
            ));
        }

        let Some((first, others)) = files.split_first() else { return };
        let is_packed = self.storage_for(&first.path).archive().is_some();
        let advice = if is_packed { "unpack it and pass it" } else { "pass it" };
        let cause = if first.has_invalid_node_id() {
            "its node ID is not a number"
        } else if let [cluster] = evidence.clusters.as_slice()
            && is_of_other_host(first, cluster)
        {
            "the node with its ID is on another host"
        } else {
            "no log directory here is known to use it"
        };
        let mut reason = format!("{cause}; {advice} with --server-properties");
        if !others.is_empty() {
            let paths = Vec::from_iter(others.iter().map(|file| file.path.display()));
            let list = evidence.unused_config_list.insert(ShortForm::of_names(&paths));
            reason += &format!(" (likewise {})", list.full());
        }
        let error = Error::io(io::Error::other(reason), &first.path);

        // Every installation has Kafka's examples, so only the commands that check files name them.
        if !files.iter().all(|file| evidence.clusters.iter().all(|it| is_example(file, it))) {
            evidence.config_notes.push(format!("ignored {error}"));
        }
        evidence.non_kafka_path_errors.push(error);
    }

    /// Reports each `server.properties` among `found` that gave nothing. If a node has claimed the
    /// file, that is a problem of the node instead.
    pub(super) fn report_unread_configs(&mut self, found: &[PathBuf], nodes: &[Node]) {
        for path in self.deduplicate(found.to_vec()) {
            let storage = self.storage_for(&path);
            let has_usual_name = path.ends_with("server.properties");
            let error = match ServerProperties::load(&storage, &path) {
                Ok(file) if has_node_configs(&file) || !has_usual_name => continue,
                Ok(_) => Error::io(io::Error::other("it has no Kafka node configs"), &path),
                Err(error) => error,
            };
            if !has_usual_name {
                // It may be a client's, so it fails no check.
                self.evidence.config_notes.push(format!("ignored {error}"));
                continue;
            }

            let place = storage.canonical(&path);
            let is_accounted_for = nodes.iter().any(|node| {
                let is_denied_beside =
                    error.as_permission_denied().is_some() && node.path().parent() == path.parent();
                is_denied_beside
                    || node.config.as_ref().is_some_and(|it| storage.canonical(&it.path) == place)
                    || node.log_dirs.iter().any(|dir| path.starts_with(&dir.path))
            });
            if !is_accounted_for {
                self.evidence.read_errors.push(error);
            }
        }
    }

    /// The file of a node whose log directory was restored into the configured one, and not in its
    /// place.
    fn config_above(&self, node: &Node) -> Option<ServerProperties> {
        let outer = node.log.storage().parent(node.path())?;
        let config = self.config_near(&outer)?;
        let has_same_id = config.node_id().is_some_and(|id| node.id() == Some(NodeId(id)));
        (has_same_id && self.is_named_by_config(&outer)).then_some(config)
    }

    fn has_all_sibling_disks(&self, node: &Node) -> bool {
        self.sibling_log_dirs(node.path()).iter().all(|sibling| {
            node.log_dirs.iter().any(|dir| dir.path.file_name() == sibling.file_name())
        })
    }

    /// Whether a directory exists, and has none of Kafka's files at any depth.
    fn is_blank_disk(&self, dir: &Path) -> bool {
        let storage = self.storage_for(dir);
        if storage.is_file(&dir.join("meta.properties")) {
            return false;
        }

        // A search takes a directory with only these for a log directory.
        let Ok(entries) = storage.list(dir) else { return false };
        if entries.iter().all(|path| path.ends_with("lost+found") || path.ends_with(".lock")) {
            return true;
        }
        discover(&storage, dir)
            .is_ok_and(|found| !found.has_kafka_data() && found.unreadable_dirs.is_empty())
    }

    /// Adds the unformatted and missing disks of a node's configuration. In a copy, blank ones are
    /// looked for beside its first, and a missing one may only have been left out.
    pub(super) fn add_configured_disks(&mut self, node: &mut Node) {
        let Some(config) = node.config.clone() else { return };
        let Some(first) = node.log_dirs.first().map(|dir| dir.path.clone()) else { return };
        let storage = node.log_dirs[0].storage.clone();
        let is_in_place = node.is_in_place();
        let is_named = self.is_named_by_config(&first);

        // A copy of only the metadata log leaves out meta.properties, and the other disks too.
        let is_partial_copy = node.meta_properties().is_none() && !node.is_blank();

        for named in config.metadata_and_log_dirs() {
            if is_masked_or_from_provider(named.to_str()) {
                continue;
            }
            let path = if is_in_place { named.to_owned() } else { beside(&first, named) };
            let is_its_place = if is_in_place {
                named.is_absolute()
            } else {
                is_named && leads_beside(&storage, named, &first)
            };
            let is_unformatted = storage.is_missing(&path.join("meta.properties"))
                && storage.is_missing(&path.join(METADATA_DIR));

            if self.is_blank_disk(&path) || (is_its_place && is_unformatted && !is_partial_copy) {
                self.add_unformatted_disk(
                    node,
                    &redact_nonexistent_suffix(&storage, &config, &path),
                );
            }
        }
    }

    /// The node of a `server.properties` that no other node has, if its log directory belongs
    /// beside the file, and is blank or gone.
    pub(super) fn load_unformatted_node(&self, path: &Path, nodes: &[Node]) -> Option<Node> {
        let storage = self.storage_for(path);
        let config = ServerProperties::load(&storage, path).ok()?;
        let id = config.node_id()?;
        let named = *config.metadata_and_log_dirs().first()?;
        let dir = beside(path, named);

        // A node with other disks gets its blank ones in `add_configured_disks`.
        let mut taken = nodes.iter().filter_map(|node| node.config.as_ref());
        if taken.any(|other| storage.canonical(&other.path) == storage.canonical(path))
            || nodes.iter().any(|node| node.path() == dir)
        {
            return None;
        }

        // A link to a volume that is not mounted leads nowhere.
        let is_gone = (storage.is_missing(&dir) || storage.is_broken_link(&dir))
            && leads_beside(&storage, named, path)
            && redact_nonexistent_suffix(&storage, &config, &dir) == dir
            && !nodes.iter().filter_map(Node::id).any(|other| other.0 == id);
        let options = if is_gone {
            // Only through an overlay can a path be opened that does not exist.
            let mut options = self.options.clone();
            options.internal.overlay.get_or_insert_default();
            options
        } else if self.is_blank_disk(&dir) {
            self.options.clone()
        } else {
            return None;
        };

        load_blank_node(storage, &dir, config, &options)
    }

    /// The node of a given `server.properties`, if a blank directory is given for its metadata.
    pub(super) fn load_given_blank_node(
        &self,
        config: &ServerProperties,
        paths: &[PathBuf],
        nodes: &[Node],
    ) -> Option<Node> {
        let id = NodeId(config.node_id()?);
        let named = *config.metadata_and_log_dirs().first()?;

        // Among several paths, a name such as `data` does not show whose disk it is.
        let dir = paths.iter().find(|path| {
            let place = Storage::Disk.canonical(path);
            place == Storage::Disk.canonical(named)
                || (paths.len() == 1 && place.file_name() == named.file_name())
        })?;
        let is_taken = nodes.iter().any(|node| {
            node.id() == Some(id) || node.log_dirs.iter().any(|disk| *disk.path == **dir)
        });
        if is_taken || !self.is_blank_disk(dir) {
            return None;
        }
        load_blank_node(self.storage_for(dir), dir, config.clone(), self.options)
    }
}

/// The only one of `found` that has a node's ID and names its log directory, either from the same
/// folder or as in a backup with `etc/kafka/server.properties` and `var/lib/kafka/data`.
fn config_by_path(node: &Node, found: &[PathBuf]) -> Option<ServerProperties> {
    let id = node.id()?;
    let dir = &node.log_dirs.first()?.path;
    let names_dir = |file: &ServerProperties| {
        let mut configured = file.metadata_and_log_dirs().into_iter();
        file.names_copied_dir(dir) || configured.any(|named| beside(&file.path, named) == **dir)
    };

    let files = found.iter().filter_map(|it| ServerProperties::load(node.log.storage(), it).ok());
    files.filter(|file| file.node_id() == Some(id.0) && names_dir(file)).exactly_one().ok()
}

fn group_by_id(files: Vec<ServerProperties>) -> BTreeMap<Option<i32>, Vec<ServerProperties>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for file in files {
        groups.entry(file.node_id()).or_default().push(file);
    }
    groups
}

/// Whether a file still has the log directory of one of Kafka's examples, and no node here has.
pub(super) fn is_unused_example<'n>(
    file: &ServerProperties,
    nodes: impl IntoIterator<Item = &'n Node>,
) -> bool {
    const EXAMPLE_DIRS: [&str; 4] = [
        "/tmp/kafka-logs",
        "/tmp/kraft-broker-logs",
        "/tmp/kraft-combined-logs",
        "/tmp/kraft-controller-logs",
    ];
    let [dir] = file.metadata_and_log_dirs()[..] else { return false };
    EXAMPLE_DIRS.map(Path::new).contains(&dir)
        && nodes.into_iter().all(|node| node.path().file_name() != dir.file_name())
}

/// Whether a file is in the same folder as the archive of a node that came without its config.
fn is_beside_archive(file: &ServerProperties, node: &Node) -> bool {
    let archive = node.log.storage().archive();
    node.config.is_none() && archive.is_some_and(|it| it.path().parent() == file.path.parent())
}

/// Whether a file sets anything that a Kafka node reads.
pub(crate) fn has_node_configs(file: &ServerProperties) -> bool {
    file.entries().any(|(key, _)| definition(ConfigResourceType::BROKER, key).is_some())
}

fn load_blank_node(
    storage: Storage,
    dir: &Path,
    config: ServerProperties,
    options: &LogOptions,
) -> Option<Node> {
    let disk = LogDir::read_or_empty(storage, dir, options).ok()?;
    let mut node = Node::load(None, vec![disk], options).ok()?;
    node.config = Some(config);
    Some(node)
}

/// The path beside `neighbor` with the file name of `named`.
pub(super) fn beside(neighbor: &Path, named: &Path) -> PathBuf {
    neighbor.with_file_name(named.file_name().unwrap_or_default())
}

/// Whether a configured path, absolute or relative, leads into the directory that has `neighbor`.
fn leads_beside(storage: &Storage, named: &Path, neighbor: &Path) -> bool {
    let Some(named_parent) = named.parent().filter(|parent| parent.file_name().is_some()) else {
        return false;
    };
    let parent = storage.parent(neighbor);
    parent.is_some_and(|parent| {
        storage.canonical(default_to_current_dir(&parent)).ends_with(named_parent)
    })
}

/// The part of a configured path that does not exist may be a remark, and the path goes into
/// bundles and reports.
fn redact_nonexistent_suffix(storage: &Storage, file: &ServerProperties, path: &Path) -> PathBuf {
    let existing = path.ancestors().find(|dir| storage.is_dir(dir)).unwrap_or(Path::new(""));
    let missing = path.strip_prefix(existing).unwrap_or(path).to_string_lossy();
    if missing.is_empty() {
        path.to_owned()
    } else {
        existing.join(redact_free_path(file, &missing))
    }
}

/// Gives each file to the nodes that it names, and the only file to the only node if it is that
/// node's. Returns the files that have taken the place of another, which came with the node.
pub(super) fn assign_configs(
    nodes: &mut [Node],
    configs: &[ServerProperties],
) -> Vec<ServerProperties> {
    let mut replacements = Vec::new();
    if let ([node], [config]) = (&mut *nodes, configs) {
        match find_owner(config, node) {
            Owner::ThisNode => node.config = Some(config.clone()),
            Owner::OtherNode => {}
            Owner::Either => node.unmatched_config = Some(config.clone()),
        }
        return replacements;
    }

    let ids: HashSet<_> = nodes.iter().map(|node| node.id().map(|id| id.0)).collect();
    let strays = Vec::from_iter(configs.iter().filter(|it| !ids.contains(&it.node_id())));
    for node in nodes {
        let id = node.id().map(|id| id.0);
        let config = configs.iter().find(|it| it.node_id().is_none() || it.node_id() == id);
        if let Some(config) = config {
            let storage = node.log.storage();
            if let Some(replaced) = node.config.replace(config.clone())
                && storage.canonical(&replaced.path) != storage.canonical(&config.path)
            {
                replacements.push(config.clone());
            }
        } else if node.config.is_none()
            && let Some(id) = node.id()
        {
            let stray = strays.iter().find(|it| is_addressed_like(it, id, node.state().image()));
            node.unmatched_config = stray.copied().cloned();
        }
    }
    replacements
}

/// Whether a file has a node's address, and not that of the node which it names.
pub(crate) fn is_addressed_like(file: &ServerProperties, id: NodeId, image: &Image) -> bool {
    has_registered_address(file, image, id.0)
        && file.node_id().is_some_and(|named| !has_registered_address(file, image, named))
}

/// The hosts and ports that a node has registered, in either role.
pub(super) fn registered_addresses(image: &Image, id: i32) -> Vec<(String, u16)> {
    let broker = image.cluster().brokers().get(&id).map(|it| it.registration);
    let controller = image.cluster().controllers().get(&id).map(|it| it.registration);
    let records = broker.into_iter().chain(controller);
    records.flat_map(|it| image.records().listener_addresses(it)).collect()
}

/// Whether a file has a listener at an address that a node has registered.
pub(crate) fn has_registered_address(file: &ServerProperties, image: &Image, id: i32) -> bool {
    registered_addresses(image, id).into_iter().any(|(known_host, known_port)| {
        let mut listeners =
            file.addresses("listeners").chain(file.addresses("advertised.listeners"));
        !is_wildcard(&known_host)
            && listeners
                .any(|(_, host, port)| port == known_port && host.eq_ignore_ascii_case(&known_host))
    })
}

/// Whose the only file is, if there is only one node.
enum Owner {
    ThisNode,
    OtherNode,
    Either,
}

fn find_owner(config: &ServerProperties, node: &Node) -> Owner {
    let Some(id) = node.id() else { return Owner::ThisNode };
    if config.node_id().is_none_or(|named| named == id.0) {
        return Owner::ThisNode;
    }

    // Kafka opens what is at that very path, even the disk of another node.
    let storage = node.log.storage();
    let dir = storage.canonical(node.path());
    let file = storage.canonical(&config.path);
    if config.metadata_and_log_dirs().iter().any(|named| storage.canonical(named) == dir)
        || node.config.as_ref().is_some_and(|found| storage.canonical(&found.path) == file)
    {
        return Owner::ThisNode;
    }

    let image = node.state().image();
    if !is_registered(config, image) {
        let is_beside = storage.archive().is_none() && file.parent() == dir.parent();
        return if is_beside { Owner::ThisNode } else { Owner::Either };
    }

    // --server-properties is how the files of other nodes are checked against this node's log.
    let may_be_its_own = config.is_attachment || is_addressed_like(config, id, image);
    if may_be_its_own && node.config.is_none() { Owner::Either } else { Owner::OtherNode }
}

/// Whether the metadata has the node of a file, in the role that the file gives it.
pub(super) fn is_registered(config: &ServerProperties, image: &Image) -> bool {
    let Some(id) = config.node_id() else { return false };
    let profile = NodeProfile::from_metadata(image, NodeId(id));
    if config.is_controller() {
        profile.is_controller
    } else {
        config.is_broker() && profile.is_broker
    }
}

/// Gives the files that no node has taken to the only cluster, or to those that know their nodes.
pub(super) fn assign_other_configs(clusters: &mut [Cluster], configs: &[ServerProperties]) {
    let is_only = clusters.len() == 1;
    for config in configs {
        let nodes = clusters.iter().flat_map(|cluster| &cluster.nodes);
        if nodes.flat_map(|node| &node.config).any(|taken| taken.path == config.path) {
            continue;
        }
        for cluster in clusters.iter_mut() {
            if is_only || is_registered(config, cluster.best_node().state().image()) {
                cluster.other_configs.push(config.clone());
            }
        }
    }
}
