//! Finds the nodes in a set of paths, and decides which directories and files belong to which node.

mod absent_nodes;
pub(super) mod config_gaps;
pub(super) mod configs;
pub(super) mod denied;
pub(super) mod described;
pub(super) mod disks;
pub(super) mod parallel_open;
pub(super) mod places;
mod unclaimed;
pub(super) mod unflushed;

use super::bundle_manifest::{Manifest, Packing, open_unless_damaged_bundle};
use super::cluster_membership::{
    IdCollision, find_foreign_voters, find_id_collisions, group_by_cluster,
};
use super::{Cluster, Node, Sighting, running};
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::problem::{Code, Defect, Defects};
use crate::base::sort::sort_by;
use crate::base::text::{ShortForm, parse_time};
use crate::evidence::log_dirs::LogDir;
use crate::log::{
    DiscoveredPaths, Log, LogOptions, ReadDepth, STRAY_FILE_REASON, ServerProperties, UnreadFile,
    examine, has_described_configs, is_named_like_archive,
};
use crate::source::Storage;
use itertools::Itertools as _;
use parallel_open::open_logs;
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
    /// Given paths that hold nothing of Kafka's, and stray files, each with the reason.
    pub non_kafka_path_errors: Vec<Error>,
    /// Kafka's application logs among the files. They were not read.
    pub server_logs: Vec<PathBuf>,
    /// Why static configs that were given or found are not used, or only in part.
    pub config_notes: Vec<String>,
    /// The list of unused files in those notes, and in `non_kafka_path_errors`.
    pub(crate) unused_config_list: Option<ShortForm>,
}

impl Evidence {
    /// The evidence of one log by itself. This is how an earlier state is judged: today's disks say
    /// nothing about it.
    pub fn from_log(log: Arc<Log>, configs: impl IntoIterator<Item = ServerProperties>) -> Self {
        let (configs, sections) = split_files_from_sections(configs);
        let mut nodes = [Node::from_log(log)];
        configs::assign_configs(&mut nodes, &configs);
        nodes[0].reduce_if_archive_is_damaged();

        let mut clusters = vec![Cluster::new(nodes.map(Arc::new).into())];
        configs::assign_other_configs(&mut clusters, &configs);
        let mut evidence = Self { clusters, ..Self::default() };
        evidence.assign_described_configs(&sections, &[]);
        evidence
    }

    /// Removes and returns the read errors for archives in log directories. Kafka ignores those
    /// files, so they need not stop whoever repairs or copies the directories. The error stays if
    /// the node has no records, since the archive may then be all that is left of its log.
    pub(crate) fn take_archives_in_log_dirs(&mut self) -> Vec<Error> {
        let errors = std::mem::take(&mut self.read_errors);
        let (archives, others) = errors.into_iter().partition(|it| self.is_spare_archive(it));
        self.read_errors = others;
        archives
    }

    /// Whether a read error names an archive in a log directory of a node that has records.
    fn is_spare_archive(&self, error: &Error) -> bool {
        let Some(archive) = &error.location().file else { return false };
        let nodes = self.clusters.iter().flat_map(|cluster| &cluster.nodes);
        let mut dirs = nodes.filter(|node| node.has_records()).flat_map(|node| &node.log_dirs);
        is_archive_in_log_dir(error) && dirs.any(|dir| archive.parent() == Some(&*dir.path))
    }
}

/// Whether a read error only names an archive in a log directory. That directory was read in full.
pub(crate) fn is_archive_in_log_dir(error: &Error) -> bool {
    let ErrorKind::Io(error) = error.kind() else { return false };
    let reason = error.get_ref().and_then(|it| it.downcast_ref());
    reason == Some(&UnreadFile::ArchiveInLogDir)
}

/// Only a file may become the config of a node.
fn split_files_from_sections(
    configs: impl IntoIterator<Item = ServerProperties>,
) -> (Vec<ServerProperties>, Vec<ServerProperties>) {
    configs.into_iter().partition(ServerProperties::is_file)
}

fn refuse_lone_output(path: &Path) -> Error {
    let reason = "it is the output of kafka-configs.sh, which has no metadata; also pass a log \
                  directory";
    Error::io(io::Error::other(reason), path)
}

/// Finds all nodes in directories, files and archives, and groups them by cluster. `configs` are
/// the static configs that were given; they take the place of those that are found. Nothing is
/// replayed for a single node, unless the configs of other nodes have to be matched.
pub fn collect(paths: &[PathBuf], configs: &[ServerProperties], options: &LogOptions) -> Evidence {
    let (files, given_sections) = split_files_from_sections(configs.iter().cloned());
    let configs = files.as_slice();
    let options = &options.covering(paths);
    let paths = &options.internal.file_groups.distinct_inputs(paths);
    let discovery = DiscoveredPaths::default();
    let mut collector = Collector {
        options,
        given_paths: paths,
        given_configs: configs,
        discovery,
        unopened_archives: Vec::new(),
        unused_configs: Vec::new(),
        evidence: Evidence::default(),
    };
    collector.preload_archives(paths);
    for path in paths {
        collector.search(path);
    }
    for config in configs {
        collector.search_configured_disks(config);
    }

    let mut manifests = std::mem::take(&mut collector.discovery.manifests);
    let properties_files = collector.discovery.properties_files.clone();
    let loose_meta_properties = collector.discovery.loose_meta_properties.clone();
    let first_described = collector.discovery.described_configs.first().cloned();
    let found_sections = collector.load_sections();
    let mut nodes = collector.load_nodes();
    let named_configs = collector.prefer_named_configs(&mut nodes);
    let configs = &collector.add_unclaimed_configs(&named_configs, &properties_files, &nodes);
    let unclaimed = collector.unused_configs.clone();
    for config in configs {
        nodes.extend(collector.load_given_blank_node(config, paths, &nodes));
    }
    manifests.extend(
        nodes.iter().filter_map(|node| Manifest::find_above(node.log.storage(), node.path())),
    );
    collector.apply_manifests(&collector.deduplicate(manifests), &mut nodes);
    if let [node] = nodes.as_mut_slice() {
        collector.add_given_empty_disks(node, paths);
    }
    let replacements = configs::assign_configs(&mut nodes, configs);
    collector.add_configs_beside(&nodes, configs);
    for node in &mut nodes {
        collector.add_configured_disks(node);
        node.rule_out_partial_copy();
    }
    disks::remove_claimed_disks(&mut nodes);
    for node in &mut nodes {
        node.reduce_if_archive_is_damaged();
    }
    collector.remove_nodes_with_denied_metadata(&mut nodes);
    collector.find_places(&mut nodes);
    running::observe(&mut nodes, options);
    if options.internal.partition_depth > ReadDepth::Listing {
        unflushed::check_unflushed_segments(&mut nodes, options);
    }
    let denied_paths = collector.denied_in_search();
    // `deduplicate` would unpack them.
    let unopened = std::mem::take(&mut collector.unopened_archives).into_iter();
    let unopened_archives: Vec<_> = unopened.unique_by(|it| Storage::Disk.canonical(it)).collect();
    collector.report_unread_configs(&properties_files, &nodes);

    sort_by(&mut nodes, |a, b| (a.id(), a.path()).cmp(&(b.id(), b.path())));
    let mut evidence = std::mem::take(&mut collector.evidence);
    // A blank node has nothing of Kafka's either, but is not ignored.
    evidence.non_kafka_path_errors.retain(|error| {
        let Some(path) = error.location().file.as_deref() else { return true };
        !nodes.iter().any(|node| node.is_blank() && node.path().starts_with(path))
    });
    evidence.clusters = group_by_cluster(nodes.into_iter().map(Arc::new).collect())
        .into_iter()
        .map(Cluster::new)
        .collect();
    configs::assign_other_configs(&mut evidence.clusters, configs);
    collector.assign_unclaimed_configs(&mut evidence.clusters, &replacements);
    collector.adopt_or_note_configs(&mut evidence, unclaimed);
    evidence.assign_described_configs(&given_sections, &found_sections);
    for cluster in &mut evidence.clusters {
        cluster.has_unreadable_input = !evidence.read_errors.iter().all(is_archive_in_log_dir);
        cluster.has_unread_archive = evidence.read_errors.iter().any(is_archive_in_log_dir);
        cluster.unopened_archives.clone_from(&unopened_archives);
        cluster.loose_meta_properties.clone_from(&loose_meta_properties);
        cluster.denied_paths.clone_from(&denied_paths);
        for node in &cluster.nodes {
            cluster.denied_paths.extend(denied::find_denied_files(node));
        }
    }
    for index in 0..evidence.clusters.len() {
        evidence.clusters[index].foreign_voters = find_foreign_voters(&evidence.clusters, index);
    }
    evidence.cluster_id_collisions = find_id_collisions(&evidence.clusters);
    if evidence.clusters.is_empty() {
        evidence.read_errors.append(&mut evidence.non_kafka_path_errors);
        evidence.read_errors.extend(first_described.as_deref().map(refuse_lone_output));
    }
    evidence.non_kafka_path_errors.retain(|error| {
        let path = error.location().file.as_deref();
        evidence.server_logs.iter().all(|log| path != Some(log))
    });
    evidence
}

struct Collector<'a> {
    options: &'a LogOptions,
    given_paths: &'a [PathBuf],
    given_configs: &'a [ServerProperties],
    discovery: DiscoveredPaths,
    /// Those in the log directories of running nodes.
    unopened_archives: Vec<PathBuf>,
    /// The configs that were found and given to no node.
    unused_configs: Vec<ServerProperties>,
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
        if !files.is_dir(path)
            && path.ends_with("server.properties")
            && !has_described_configs(&files, path)
        {
            return self.discovery.properties_files.push(path.to_owned());
        }
        let mut found = match examine(&files, path) {
            Ok(found) => found,
            Err(error) => return self.evidence.read_errors.push(error),
        };
        let mut has_kafka_data = found.has_kafka_data() || !found.unreadable_dirs.is_empty();
        let groups = &*self.options.internal.file_groups;
        found.loose_files = groups.logs_of(&files, &found.loose_files);

        let probe = self.options.internal.live_probe.as_deref();
        let unopened = found.sort_out_archives_in_log_dirs(self.given_paths, probe);
        self.unopened_archives.extend(unopened);
        self.preload_archives(&found.archives);
        for archive in std::mem::take(&mut found.archives) {
            let inside = open_unless_damaged_bundle(&archive, self.options).and_then(|files| {
                let mut inside = examine(&files, &archive)?;
                has_kafka_data |= inside.has_kafka_data();
                if found.log_dirs.iter().any(|dir| archive.starts_with(dir)) {
                    inside.unread.clear();
                }
                inside.loose_files = groups.logs_of(&files, &inside.loose_files);
                Ok(inside)
            });
            match inside {
                Ok(inside) => found.append(inside),
                Err(error) => self.evidence.read_errors.push(error),
            }
        }

        self.evidence.server_logs.append(&mut found.server_logs);
        let mut unread = found.take_unread_errors();
        // A single file gets a more specific error below.
        if has_kafka_data || (!unread.is_empty() && files.is_dir(path)) {
            self.evidence.read_errors.append(&mut unread);
            return self.discovery.append(found);
        }
        if files.is_dir(path) {
            self.discovery.properties_files.append(&mut found.properties_files);
        }
        if !found.described_configs.is_empty() {
            return self.discovery.described_configs.append(&mut found.described_configs);
        }
        // A single file, or an error that says what it is instead.
        match Log::open(path, self.options) {
            Ok(_) if files.is_file(path) => {
                self.discovery.loose_files.extend(groups.logs_of(&files, &[path.to_owned()]));
            }
            Ok(log) => self
                .discovery
                .loose_files
                .push(log.files().first().map_or(path, |file| &file.path).to_owned()),
            Err(error) if unread.is_empty() && is_not_kafka_data(&error, &files, path) => {
                self.evidence.non_kafka_path_errors.push(error)
            }
            // Its content alone does not say that it was meant to be an archive.
            Err(_) if !unread.is_empty() && is_named_like_archive(path) => {
                self.evidence.read_errors.append(&mut unread)
            }
            Err(error) => self.evidence.read_errors.push(error),
        }
    }

    /// Reads the outputs of `kafka-configs.sh` that the search has found.
    fn load_sections(&mut self) -> Vec<ServerProperties> {
        let mut sections = Vec::new();
        for path in self.deduplicate(self.discovery.described_configs.clone()) {
            match described::load_described_configs(&self.storage_for(&path), &path) {
                Ok(loaded) => sections.extend(loaded),
                Err(error) => self.evidence.config_notes.push(format!("ignored {error}")),
            }
        }
        sections
    }

    fn load_nodes(&mut self) -> Vec<Node> {
        let mut found = std::mem::take(&mut self.discovery);
        self.remove_segments_of_found_dirs(&mut found);
        let denied = found
            .unreadable_dirs
            .iter()
            .map(|dir| Error::io(io::ErrorKind::PermissionDenied.into(), dir));
        self.evidence.read_errors.extend(denied);
        for path in &found.stray_files {
            let error = Error::io(io::Error::other(STRAY_FILE_REASON), path);
            self.evidence.non_kafka_path_errors.push(error);
        }
        for path in &found.partial_outputs {
            let reason = "a run of kraftlens left it unfinished; delete it once that run has ended";
            self.evidence.non_kafka_path_errors.push(Error::io(io::Error::other(reason), path));
        }
        for path in &found.loose_meta_properties {
            let reason = "it is outside the log directories, so it belongs to no node here";
            self.evidence.non_kafka_path_errors.push(Error::io(io::Error::other(reason), path));
        }
        let mut logs = self.deduplicate(
            [found.metadata_dirs, found.empty_metadata_dirs, found.loose_files].concat(),
        );
        if let Some(first) = logs.get(MAX_NODES) {
            let message = format!(
                "found more than {MAX_NODES} copies of the metadata; pass a subdirectory to see \
                 the rest"
            );
            self.evidence.read_errors.push(Error::io(io::Error::other(message), first));
            logs.truncate(MAX_NODES);
        }

        let mut log_dirs = found.log_dirs;
        log_dirs.extend(logs.iter().filter_map(|path| self.parent_log_dir(path)));
        let mut dirs = self.read_log_dirs(log_dirs);

        let mut nodes = Vec::new();
        for (path, log) in logs.iter().zip(open_logs(&logs, self.options, |_, log| log)) {
            let log_dirs = Vec::from_iter(self.take_parent_log_dir(path, &mut dirs));
            let node = log.map(|log| Node::from_log_and_dirs(log, log_dirs));
            nodes.extend(self.note_read_error(node));
        }
        if nodes.len() + dirs.len() > 1 {
            self.ignore_recovery_plans(&mut nodes);
        }
        self.assign_data_disks(dirs, &mut nodes);
        if let [node] = nodes.as_mut_slice() {
            self.add_sibling_disks(node);
        }

        for node in &mut nodes {
            node.config = self.find_config(node, &found.properties_files);
        }
        found.properties_files.retain(|path| path.ends_with("server.properties"));
        for path in found.properties_files {
            nodes.extend(self.load_unformatted_node(&path, &nodes));
        }
        nodes
    }

    /// A segment that was given together with its directory is no second copy.
    fn remove_segments_of_found_dirs(&self, found: &mut DiscoveredPaths) {
        if found.loose_files.is_empty() {
            return;
        }

        let place = |path: &Path| self.storage_for(path).canonical(path);
        let dirs: HashSet<_> = found.metadata_dirs.iter().map(|dir| place(dir)).collect();
        found.loose_files.retain(|file| {
            let is_segment = file.extension().is_some_and(|extension| extension == "log");
            !(is_segment && place(file).parent().is_some_and(|dir| dirs.contains(dir)))
        });
    }

    /// Among copies of the metadata, a plan would pass for the newest one, and hide every loss.
    fn ignore_recovery_plans(&mut self, nodes: &mut Vec<Node>) {
        for plan in nodes.iter().filter(|node| node.log.is_recovery_plan()) {
            let message = "a recovery plan cannot be read together with nodes; pass it on its own \
                to review it";
            let error = Error::io(io::Error::other(message), plan.path());
            self.evidence.non_kafka_path_errors.push(error);
        }
        nodes.retain(|node| !node.log.is_recovery_plan());
    }

    fn read_log_dirs(&mut self, paths: Vec<PathBuf>) -> Vec<LogDir> {
        let paths = self.deduplicate(paths);
        let results: Vec<_> =
            paths.par_iter().map(|path| LogDir::read(path, self.options)).collect();
        let (dirs, errors): (Vec<LogDir>, Vec<Error>) = results.into_iter().partition_result();
        self.evidence.read_errors.extend(errors);
        dirs
    }

    /// Gives the nodes of a bundle their unformatted disks. If the bundle was changed, that is
    /// their first problem.
    fn apply_manifests(&mut self, paths: &[PathBuf], nodes: &mut [Node]) {
        let manifests = paths.par_iter().map(|path| {
            let storage = self.storage_for(path.parent().unwrap_or(path));
            Manifest::load_and_verify_files(&storage, path)
        });
        let manifests: Vec<_> = manifests.collect();

        for (path, manifest) in paths.iter().zip(manifests) {
            let root = path.parent().unwrap_or(path);
            let storage = self.storage_for(root);
            for node in nodes.iter_mut().filter(|node| is_inside(&storage, node.path(), root)) {
                match &manifest {
                    Ok(manifest) => {
                        self.add_bundled_disks(node, manifest, root);
                        set_recorded_facts(node, manifest, root);
                        node.sighting = find_recorded_sighting(node, manifest, root);
                        node.bundled_at = parse_time(&manifest.created);
                    }
                    Err(message) => {
                        let location = Location::file(&**path);
                        let defect = Defect::new(Code::BadArchive, location, message);
                        let defects = Defects::from_iter([defect.identified_by(message)]);
                        node.replace_log(node.log.with_more_defects(defects));
                    }
                }
            }
            if let Err(message) = manifest {
                self.evidence.read_errors.push(Error::io(io::Error::other(message), root));
            }
        }
    }

    fn add_bundled_disks(&mut self, node: &mut Node, manifest: &Manifest, root: &Path) {
        let storage = self.storage_for(root);
        let first = node.log_dirs.first().map(|dir| storage.canonical(&dir.path));
        for (name, owner) in manifest.disk_owners.iter().take(MAX_NODES) {
            if first != Some(storage.canonical(&root.join(owner))) {
                continue;
            }

            // A manifest must not lead out of its bundle.
            let disk = root.join(name);
            let is_plain =
                Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
            if is_inside(&storage, &disk, root) || (is_plain && storage.is_missing(&disk)) {
                self.add_unformatted_disk(node, &disk);
            }
        }
    }

    fn load_node(&mut self, metadata: Option<&Path>, dirs: Vec<LogDir>) -> Option<Node> {
        self.note_read_error(Node::load(metadata, dirs, self.options))
    }

    fn note_read_error(&mut self, node: Result<Node, Error>) -> Option<Node> {
        match node {
            Ok(node) => Some(node),
            Err(error) => {
                // Another disk of the node may lead to the same metadata.
                let errors = &mut self.evidence.read_errors;
                if errors.iter().all(|known| known.location() != error.location()) {
                    errors.push(error);
                }
                None
            }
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
}

/// Whether a path failed to open only because it is something else, which a directory search would
/// skip too.
fn is_not_kafka_data(error: &Error, files: &Storage, path: &Path) -> bool {
    let is_named = path.extension().is_some_and(|extension| extension == "checkpoint");
    // Nothing gets into a pipe by accident.
    let is_piped = files.archive().is_some_and(|archive| archive.is_piped_file());
    let is_damaged = files.archive().is_some() && !files.archive_defects(path).is_empty();
    matches!(error.kind(), ErrorKind::NoMetadata | ErrorKind::NotMetadata { .. })
        && !is_named
        && !is_piped
        && !is_damaged
}

fn find_recorded_sighting(node: &Node, manifest: &Manifest, root: &Path) -> Option<Sighting> {
    let storage = node.log.storage();
    let place = storage.canonical(node.log.dir()?);
    let name = place.strip_prefix(storage.canonical(root)).ok()?;
    let time = parse_time(manifest.running.get(&Manifest::file_key(name))?)?;
    Some(Sighting::new(time, true))
}

fn is_inside(storage: &Storage, path: &Path, root: &Path) -> bool {
    storage.canonical(path).starts_with(storage.canonical(root))
}

/// The space and the paths around an unpacked bundle say nothing about the node.
fn set_recorded_facts(node: &mut Node, manifest: &Manifest, root: &Path) {
    for (index, disk) in node.log_dirs.iter_mut().enumerate() {
        let place = disk.storage.canonical(&disk.path);
        let Ok(name) = place.strip_prefix(disk.storage.canonical(root)) else { continue };
        let key = Manifest::file_key(name);
        disk.volume = manifest.full_disks.get(&key).copied();
        disk.place = manifest.places.get(&key).cloned();

        if index == 0
            && let Some(doubts) = manifest.doubts.get(&key)
        {
            node.packing = Some(Packing { root: root.to_owned(), doubts: doubts.clone() });
        }
    }
}
