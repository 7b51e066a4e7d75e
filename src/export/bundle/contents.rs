//! Decides which directories and files go into a bundle, and what they are called there.

use super::doubts::find_doubts;
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::evidence::series::CopyPeriod;
use crate::evidence::{
    Cluster, Node, PackedDoubt, Place, Sighting, can_check_unflushed_segments, collect,
};
use crate::kafka::secrets::{REDACTED, is_secret_property, redact_free_path};
use crate::log::{
    BUNDLE_TOP_FILES, BUNDLED_OTHER_NODE_PREFIX, BUNDLED_SERVER_PROPERTIES,
    BUNDLED_UNMATCHED_PROPERTIES, Log, LogOptions, METADATA_DIR_SIDE_FILES, ReadDepth,
    SINGLE_FILES_SUFFIX, ServerProperties, discover, enclosing_metadata_dir, file_name,
    may_be_log_file,
};
use crate::source::{Volume, default_to_current_dir};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Component, Path, PathBuf};

/// What is packed of a path, in the order of packing. On a running node, no partition directory is
/// then newer than the metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PartKind {
    LogDir,
    MetadataDir,
    /// Only the identity files of a directory that is not read as a log directory.
    TopLevelFiles,
    /// A segment or snapshot by itself.
    LogFile,
    /// A small file that is read with it.
    SideFile,
    Config,
}

/// The evidence in some paths, ready to be packed.
#[derive(Debug, Default)]
pub struct BundleContents {
    /// The path to read for each part, by its absolute place. The places keep their relation in the
    /// bundle, so that a reader assigns disks and configs to the same nodes.
    pub(super) source_path_by_part: BTreeMap<(PartKind, PathBuf), PathBuf>,
    /// The places of each log directory that is missing or has no identity, and of the first log
    /// directory of its node.
    pub(super) unformatted_and_first_dirs: Vec<[PathBuf; 2]>,
    /// What each log covers, by its place.
    pub(super) periods: BTreeMap<PathBuf, CopyPeriod>,
    /// The nodes that run, by the place of each of their log and metadata directories.
    pub(super) sightings: BTreeMap<PathBuf, Sighting>,
    /// The file systems that are full, by the place of each log directory on them.
    pub(super) full_disks: BTreeMap<PathBuf, Volume>,
    /// The entry of `log.dirs` that each log directory stands for, by its place.
    pub(super) entries: BTreeMap<PathBuf, Place>,
    /// What the files of each node leave in doubt, by the place of its first log directory.
    pub(super) doubts: BTreeMap<PathBuf, Vec<PackedDoubt>>,
    /// The files of nodes whose directories are not packed, by their names at the top.
    pub(super) other_config_paths: BTreeMap<String, PathBuf>,
    /// The nodes' static configs. Only those that they have described are packed from here.
    pub(super) static_configs: Vec<ServerProperties>,
    /// The `server.properties` files that the operator has named.
    pub(super) given_config_paths: BTreeSet<PathBuf>,
    /// Whether the segments that crashed brokers would check are small enough to be read.
    pub(super) checks_unflushed_segments: bool,
    /// The id of each node, if it is known.
    pub node_ids: Vec<Option<NodeId>>,
    /// How many of the nodes have a `server.properties`.
    pub nodes_with_config_count: usize,
    /// The first copy that is masked already.
    pub first_masked_input: Option<PathBuf>,
    /// What is wrong with the metadata of the nodes. It is packed as it is.
    pub defects: Defects,
    /// Given paths that hold nothing of Kafka's, and configs that cannot be read.
    pub ignored_input_errors: Vec<Error>,
    /// Why static configs that were given or found are not used, or only in part.
    pub config_notes: Vec<String>,
}

impl BundleContents {
    /// Finds the nodes as a diagnosis does, and also those whose metadata is too damaged to open.
    ///
    /// # Errors
    /// If there is nothing to pack, or a path cannot be read. A bundle would hide that from whoever
    /// reads it.
    pub fn find(
        paths: &[PathBuf],
        configs: &[ServerProperties],
        options: &LogOptions,
    ) -> Result<Self> {
        // The partitions are read when they are packed.
        let listing = options.clone().with_partition_depth(ReadDepth::Listing);
        let mut evidence = collect(paths, configs, &listing);
        let mut ignored_input_errors = evidence.take_archives_in_log_dirs();
        ignored_input_errors.append(&mut evidence.non_kafka_path_errors);
        let config_notes = std::mem::take(&mut evidence.config_notes);
        let mut contents = Self { ignored_input_errors, config_notes, ..Self::default() };
        contents.given_config_paths.extend(configs.iter().map(|file| file.path.to_path_buf()));
        let nodes = evidence.clusters.iter().flat_map(|cluster| &cluster.nodes).map(|node| &**node);
        contents.checks_unflushed_segments = can_check_unflushed_segments(nodes.clone(), options);
        for node in nodes {
            contents.add_node(node, configs);
        }
        for cluster in &evidence.clusters {
            contents.add_facts_for_proofs(cluster);
            contents.add_other_configs(cluster);
        }
        for path in &options.internal.file_groups.distinct_inputs(paths) {
            let files = options.open_storage(path)?;
            if let Some(damage) = files
                .archive_defects(path)
                .stored()
                .iter()
                .find(|defect| defect.severity == Severity::Error)
            {
                return Err(Error::io(io::Error::other(damage.summary.clone()), path));
            }
            let found = discover(&files, path).unwrap_or_default();
            found.metadata_dirs.iter().for_each(|dir| contents.add(PartKind::MetadataDir, dir));
            found.log_dirs.iter().for_each(|dir| contents.add(PartKind::LogDir, dir));
        }
        let parts = contents.source_path_by_part.clone();
        let is_packed =
            |path: &Path| parts.contains_key(&(PartKind::MetadataDir, normalize_path(path)));
        // A second copy beside the metadata directory would be taken for a fault of the node.
        contents.source_path_by_part.retain(|(_, place), _| {
            let dir = place.parent().unwrap_or(place);
            !(file_name(dir).ends_with(SINGLE_FILES_SUFFIX) && is_packed(&dir.with_extension("")))
        });
        evidence.read_errors.retain(|error| {
            let is_damage = matches!(error.kind(), ErrorKind::NotMetadata { .. })
                && error.location().file.as_deref().is_some_and(is_packed);
            if is_damage {
                let summary = "the metadata is too damaged to open";
                let location = error.location().clone();
                contents.defects.push(Defect::new(Code::UnreadableFile, location, summary));
            }
            !is_damage
        });
        match evidence.read_errors.into_iter().next() {
            Some(error) => Err(error),
            None if contents.source_path_by_part.is_empty() => {
                Err(Error::new(ErrorKind::NoMetadata, Location::default()))
            }
            None => Ok(contents),
        }
    }

    /// Whether it has the `server.properties` of any node, even of one that is not packed.
    pub(crate) fn has_any_server_properties(&self) -> bool {
        self.nodes_with_config_count > 0 || !self.other_config_paths.is_empty()
    }

    /// The directories and files that are read.
    pub(crate) fn inputs(&self) -> impl Iterator<Item = &Path> {
        self.source_path_by_part
            .iter()
            .filter(|((part, _), _)| *part != PartKind::TopLevelFiles)
            .map(|(_, path)| &**path)
            .chain(self.other_config_paths.values().map(PathBuf::as_path))
            .chain(self.static_configs.iter().filter_map(|it| Some(&*it.section()?.path)))
    }

    /// Adds the configs that none of the packed nodes has claimed. Those that contradict each other
    /// are among them, so that a bundle leaves the same doubts as its folder.
    fn add_other_configs(&mut self, cluster: &Cluster) {
        self.static_configs.extend(cluster.static_configs(&[]));
        self.static_configs.extend(cluster.rival_configs.iter().cloned());

        for file in cluster.other_configs.iter().chain(&cluster.rival_configs) {
            let mut packed =
                self.source_path_by_part.values().chain(self.other_config_paths.values());
            if !file.is_file() || packed.any(|path| **path == *file.path) {
                continue;
            }
            let stem = format!("{BUNDLED_OTHER_NODE_PREFIX}{}", file.node_id().unwrap_or_default());
            let mut name = format!("{stem}.properties");
            if self.other_config_paths.contains_key(&name) {
                name = format!("{stem}.{}.properties", self.other_config_paths.len());
            }
            self.other_config_paths.insert(name, file.path.to_path_buf());
        }
    }

    fn add(&mut self, part: PartKind, path: &Path) {
        self.source_path_by_part.insert((part, normalize_path(path)), path.to_owned());
    }

    /// Records what a bundle's own paths and masked files cannot show.
    fn add_facts_for_proofs(&mut self, cluster: &Cluster) {
        for node in &cluster.nodes {
            for disk in &node.log_dirs {
                if let Some(place) = &disk.place
                    && !is_secret_property("log.dirs", &place.configured)
                    && node.config.as_ref().is_none_or(|file| {
                        redact_free_path(file, &place.configured) == place.configured
                    })
                {
                    self.entries.insert(normalize_path(&disk.path), place.clone());
                }
            }
            if let Some(first) = node.log_dirs.first() {
                self.doubts.insert(normalize_path(&first.path), find_doubts(cluster, node));
            }
        }
    }

    fn add_node(&mut self, node: &Node, given_configs: &[ServerProperties]) {
        let log = &node.log;
        self.node_ids.push(node.id());
        self.defects.extend(node.defects().clone());
        if let Some(sighting) = &node.sighting {
            for dir in node.log_dirs.iter().map(|disk| &*disk.path).chain(log.dir()) {
                self.sightings.insert(normalize_path(dir), sighting.clone());
            }
        }
        for disk in &node.log_dirs {
            if let Some(volume) = disk.volume.filter(|volume| volume.is_full()) {
                self.full_disks.insert(normalize_path(&disk.path), volume);
            }
        }

        let mut settings = node.config.iter().flat_map(ServerProperties::entries);
        if log.is_masked() || settings.any(|(_, value)| value.contains(REDACTED)) {
            self.first_masked_input.get_or_insert_with(|| node.path().to_owned());
        }
        node.log_dirs
            .iter()
            .filter(|dir| dir.exists)
            .for_each(|dir| self.add(PartKind::LogDir, &dir.path));
        for dir in node.log_dirs.iter().skip(1).filter(|dir| dir.properties().is_none()) {
            self.unformatted_and_first_dirs
                .push([dir, &node.log_dirs[0]].map(|dir| normalize_path(&dir.path)));
        }

        let mut config_dir = node.bundled_config_dir().map(Path::to_owned);
        let lacks_identity =
            log.defects().counts().any(|(code, ..)| code == Code::NoMetaProperties);
        let dir = log.dir();

        // A period has the ids from meta.properties, which must not come through a link.
        let identity = log.side_files().meta_properties.as_ref();
        let is_identity_linked = identity.is_some_and(|file| log.storage().is_link(&file.path));
        if !is_identity_linked && let Some((dir, period)) = log.dir().zip(CopyPeriod::of_log(log)) {
            self.periods.insert(normalize_path(dir), period);
        }

        if let Some(dir) = dir {
            self.add(PartKind::MetadataDir, dir);
        } else if node.log_dirs.is_empty() {
            config_dir = self.add_single_files(log).or(config_dir);
        }
        if node.log_dirs.is_empty()
            && let Some(parent) = dir.and_then(|dir| log.storage().parent(dir))
        {
            // Only its partitions may show that it is a log directory, and lacks its identity.
            let part = if lacks_identity { PartKind::LogDir } else { PartKind::TopLevelFiles };
            self.add(part, default_to_current_dir(&parent));
        }

        if let Some((file, dir)) = node.unmatched_config.as_ref().zip(config_dir.as_ref()) {
            let place = normalize_path(&dir.join(BUNDLED_UNMATCHED_PROPERTIES));
            self.source_path_by_part.insert((PartKind::Config, place), file.path.to_path_buf());
        }

        let Some(config) = &node.config else {
            let dirs = [Some(node.path().to_owned()), log.storage().parent(node.path())]
                .into_iter()
                .flatten();
            let errors = dirs.filter_map(|dir| {
                ServerProperties::load(log.storage(), &dir.join("server.properties")).err()
            });
            return self
                .ignored_input_errors
                .extend(errors.filter(|error| !error.is_not_found() && !node.log_dirs.is_empty()));
        };

        self.nodes_with_config_count += 1;
        // A bundle may lack the upper directories by which such a file was matched to its node.
        let is_far = config.names_copied_dir(node.path())
            && !node.path().parent().is_some_and(|dir| config.path.starts_with(dir));
        let is_outside_archive =
            log.storage().archive().is_some_and(|it| !config.path.starts_with(it.path()));
        // Beside a log directory, a search would not use a file that had to be named.
        let is_given = given_configs.contains(config) || (config.is_attachment && !node.is_loose());
        let bundled_path = match config_dir {
            Some(dir) if is_far || is_outside_archive || is_given => {
                self.place_given_config(node, config, &dir)
            }
            _ => config.path.to_path_buf(),
        };
        self.source_path_by_part
            .insert((PartKind::Config, normalize_path(&bundled_path)), config.path.to_path_buf());
    }

    /// A reader finds an unformatted node only by a `server.properties` beside it that names it.
    fn place_given_config(&self, node: &Node, config: &ServerProperties, dir: &Path) -> PathBuf {
        let place = normalize_path(dir);
        let beside = place.with_file_name("server.properties");
        let named = config.metadata_and_log_dirs().first().and_then(|dir| dir.file_name());
        let is_unformatted =
            node.is_blank() && node.log.dir().is_none() && node.meta_properties().is_none();
        let is_taken = self.source_path_by_part.contains_key(&(PartKind::Config, beside.clone()));
        if is_unformatted && named == place.file_name() && !is_taken {
            beside
        } else {
            dir.join(BUNDLED_SERVER_PROPERTIES)
        }
    }

    /// Adds loose segments and snapshots, with their side files. Returns
    /// the place of their directory, or `None` if there are no files.
    fn add_single_files(&mut self, log: &Log) -> Option<PathBuf> {
        // Several logs may share a snapshot, and have segments of the same name.
        let file = log.segments().first().or(log.snapshot())?;
        let path = normalize_path(&file.path);
        let dir = log.storage().canonical(path.parent().unwrap_or(&path));
        let place = dir.with_file_name(format!("{}{SINGLE_FILES_SUFFIX}", file_name(&dir)));

        // Standard input has no name, and a search finds a single file by its extension.
        let used = log.files().iter().map(|file| (&file.path, file.kind.is_snapshot()));
        let unused = log.ignored_files().iter().map(|file| (&file.path, file.is_snapshot()));
        for (path, is_snapshot) in used.chain(unused) {
            let extension = if is_snapshot { ".checkpoint" } else { ".log" };
            let suffix = if may_be_log_file(path) { "" } else { extension };
            let name = format!("{}{suffix}", file_name(path));
            self.source_path_by_part
                .insert((PartKind::LogFile, place.join(name)), path.to_path_buf());
        }

        let identity = log.side_files().meta_properties.as_ref().map(|it| it.path.to_path_buf());
        let mut files = std::iter::once(file).chain(log.snapshot());
        let others = files
            .find_map(|file| enclosing_metadata_dir(log.storage(), &file.path))
            .map(|dir| METADATA_DIR_SIDE_FILES.map(|name| dir.join(name)));
        for side in
            others.into_iter().flatten().chain(identity).filter(|side| log.storage().is_file(side))
        {
            self.source_path_by_part
                .insert((PartKind::SideFile, place.join(&*file_name(&side))), side);
        }
        Some(place)
    }

    /// The directory that becomes the top of the bundle: the deepest one above all nodes.
    pub(super) fn common_ancestor(&self) -> PathBuf {
        let parents = self.source_path_by_part.keys().map(|(part, bundled_path)| {
            let levels = if *part == PartKind::LogFile { 2 } else { 1 };
            bundled_path.ancestors().take(levels + 1).last().unwrap_or(bundled_path)
        });
        let mut parents = parents
            .chain(self.unformatted_and_first_dirs.iter().filter_map(|[disk, _]| disk.parent()));
        let first = parents.next().unwrap_or(Path::new(""));
        let common = parents.fold(first, |base, other| {
            base.ancestors().find(|dir| other.starts_with(dir)).unwrap_or(base)
        });

        let reserved = BUNDLE_TOP_FILES.map(|name| common.join(name));
        let is_taken = self
            .source_path_by_part
            .keys()
            .any(|(_, path)| reserved.iter().any(|top_file| path.starts_with(top_file)));
        match common.parent() {
            Some(parent) if is_taken => parent.to_owned(),
            _ => common.to_owned(),
        }
    }
}

/// An absolute path without `..`. Links are not resolved, since Kafka knows a directory by the name
/// of its link.
fn normalize_path(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in
        std::path::absolute(Path::new(".").join(path)).as_deref().unwrap_or(path).components()
    {
        match component {
            Component::ParentDir => drop(result.pop()),
            other => result.push(other),
        }
    }
    result
}
