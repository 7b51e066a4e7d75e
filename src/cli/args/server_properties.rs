//! Flags for facts that are not in the metadata log.

use crate::answers::input::{InputRemark, is_about_config, of_unused_configs};
use crate::base::error::{Error, Result};
use crate::cli::context::{Context, InputRequest};
use crate::evidence::{
    add_section, collect, combine_configs, has_node_configs, load_described_configs,
    parse_described_configs, select_sections,
};
use crate::image::{Image, Needs};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::definition;
use crate::log::{ConfigListing, java_text};
use crate::log::{
    DiscoveredPaths, LogOptions, METADATA_DIR, ReadDepth, discover, discover_until, examine,
    file_name, has_described_configs, has_kafka_name, is_lone_logged_block, is_unrelated_archive,
    may_be_config,
};
use crate::log::{ServerProperties, parse_voter_ids};
use crate::server_log::ServerLog;
use crate::source::{STDIN, Storage, default_to_current_dir, is_archive};
use std::collections::HashSet;
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub(crate) struct Voters(pub(crate) Vec<i32>);

pub(crate) fn parse_voters(text: &str) -> std::result::Result<Voters, String> {
    if text == "none" {
        return Ok(Voters(Vec::new()));
    }
    match parse_voter_ids(text)? {
        ids if ids.is_empty() => Err("expected a list of IDs, or `none` for no voters".to_owned()),
        ids => Ok(Voters(ids)),
    }
}

/// Reads a `server.properties`, or the output of `kafka-configs.sh`. Nearly every text file parses
/// as properties, so it must contain a Kafka config.
fn read_named_configs(path: &Path) -> Result<Vec<ServerProperties>> {
    if has_described_configs(&Storage::Disk, path) {
        return load_described_configs(&Storage::Disk, path);
    }
    let bytes = ServerProperties::read_bytes(&Storage::Disk, path)?;
    if ConfigListing::detect(&bytes) == Some(ConfigListing::Described) {
        return parse_described_configs(path, &bytes);
    }

    let properties = ServerProperties::parse(path, &bytes)?;
    let message = if properties.is_utf16() && !properties.names_a_node() {
        "it is in UTF-16, which Kafka cannot read; save it as UTF-8 without a byte order mark"
    } else if !has_node_configs(&properties) {
        "it has no Kafka node configs; expected a server.properties"
    } else if is_server_log(path) {
        "it is a server log; expected a server.properties"
    } else {
        return Ok(vec![properties]);
    };
    let error = std::io::Error::new(std::io::ErrorKind::InvalidData, message);
    Err(Error::io(error, path))
}

/// Whether a file is the output of `kafka-configs.sh`, even if it has lost its headings.
fn is_described(path: &Path) -> bool {
    has_described_configs(&Storage::Disk, path)
        || read_text(path)
            .is_some_and(|text| ConfigListing::detect(&text) == Some(ConfigListing::Described))
}

/// Reads a file if its content shows that it has the static configs of nodes. Empty for any other.
pub(crate) fn read_if_config(path: &Path) -> Result<Vec<ServerProperties>> {
    if is_described(path) {
        return load_described_configs(&Storage::Disk, path);
    }
    Ok(Vec::from_iter(read_if_properties(path)?))
}

fn read_if_properties(path: &Path) -> Result<Option<ServerProperties>> {
    // A pipe can be read only once.
    if !Storage::Disk.is_file(path) {
        return Ok(None);
    }
    let has_extension = |wanted| path.extension().is_some_and(|extension| extension == wanted);
    let is_named = has_extension("properties");
    let text = read_text(path);
    if !is_named && text.is_none() {
        return Ok(None);
    }

    // Whoever has cut the configs out of a log means them to be used.
    let is_block = || !has_extension("log") && text.as_deref().is_some_and(is_lone_logged_block);
    let file = match ServerProperties::read_from_disk(path) {
        Ok(file) => file,
        Err(error) if is_named || is_block() => return Err(error),
        Err(_) => return Ok(None),
    };

    // Nearly every text parses as properties, and meta.properties has the node's ID too.
    let mut known_count = 0;
    for (key, _) in file.entries() {
        let is_id = matches!(key, "node.id" | "broker.id");
        known_count += usize::from(!is_id && definition(ConfigResourceType::BROKER, key).is_some());
    }
    let is_config = if file.is_utf16() {
        (is_named || file.names_a_node()) && !path.ends_with("meta.properties")
    } else {
        known_count * 2 > file.entries().count() || (is_named && known_count > 0)
    };
    Ok((is_config && !is_server_log(path)).then_some(file))
}

/// Kafka logs all of its configs on startup, in lines that parse as properties.
fn is_server_log(path: &Path) -> bool {
    // A pipe can be read only once.
    if may_be_config(path) || !Storage::Disk.is_file(path) {
        return false;
    }
    let Ok(mut bytes) = ServerProperties::read_bytes(&Storage::Disk, path) else { return false };
    if java_text::is_utf16(&bytes) {
        bytes = java_text::ascii_of_utf16(&bytes);
    }
    // It fails only for a log in reverse order.
    ServerLog::read(&bytes[..]).ok().is_none_or(|log| log.has_log_entries)
}

/// Segments, snapshots and archives have zero bytes. Parsing one as text would only waste time.
fn read_text(path: &Path) -> Option<Vec<u8>> {
    const HEAD_BYTES: u64 = 512;
    let is_text = |bytes: &[u8]| !bytes.contains(&0) || java_text::is_utf16(bytes);
    if !Storage::Disk.is_file(path)
        || !is_text(&Storage::Disk.head_and_size(path, HEAD_BYTES).ok()?.0)
    {
        return None;
    }
    ServerProperties::read_bytes(&Storage::Disk, path).ok().filter(|bytes| is_text(bytes))
}

/// Like [`read_if_config`] for a file among others.
fn read_if_node_config(path: &Path) -> Result<Vec<ServerProperties>> {
    let mut configs = read_if_config(path)?;
    configs.retain(ServerProperties::names_a_node);
    Ok(configs)
}

/// Whether a search of `dir` finds the file `config` anyway.
fn is_found_beside(config: &Path, dir: &Path) -> bool {
    let storage = Storage::Disk;
    if !config.ends_with("server.properties") || !storage.is_dir(dir) {
        return false;
    }

    let place = storage.canonical(default_to_current_dir(config.parent().unwrap_or(config)));
    let dir = storage.canonical(dir);
    let is_beside = dir.parent() == Some(&place) && storage.is_file(&dir.join("meta.properties"));
    is_beside || place.starts_with(&dir)
}

/// The files in a directory, and the configs of the host that each of its subdirectories is for.
fn list_config_candidates(dir: &Path) -> Result<Vec<PathBuf>> {
    let mut candidates = Vec::new();
    for path in list_visible(dir).map_err(|error| Error::io(error, dir))? {
        if Storage::Disk.is_dir(&path) {
            candidates.extend(find_configs_of_host(&path));
        } else {
            candidates.push(path);
        }
    }
    Ok(candidates)
}

/// The configs nearest to the top of a host's folder, such as `etc/kafka/server.properties`.
fn find_configs_of_host(host: &Path) -> Vec<PathBuf> {
    const MAX_DEPTH: usize = 6;
    let mut level = vec![host.to_owned()];
    for _ in 0..MAX_DEPTH {
        let dirs = level.iter().filter(|dir| Storage::Disk.is_dir(dir) && !is_log_dir(dir));
        level = dirs.flat_map(|dir| list_visible(dir).unwrap_or_default()).collect();

        // Kafka ships examples under other names beside it.
        let mut configs = level.clone();
        if level.iter().any(|path| path.ends_with("server.properties")) {
            configs.retain(|path| path.ends_with("server.properties"));
        } else {
            configs.retain(|path| {
                let is_other = || read_if_node_config(path).is_ok_and(|it| it.is_empty());
                may_be_config(path) && !is_other()
            });
        }
        configs
            .extend(level.iter().filter(|it| has_described_configs(&Storage::Disk, it)).cloned());
        if !configs.is_empty() {
            configs.dedup();
            return configs;
        }
    }
    Vec::new()
}

/// A mounted `ConfigMap` has each file a second time, in a hidden directory.
fn list_visible(dir: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut paths = Storage::Disk.list(dir)?;
    paths.retain(|path| !file_name(path).starts_with('.'));
    paths.sort();
    Ok(paths)
}

fn is_log_dir(dir: &Path) -> bool {
    Storage::Disk.is_file(&dir.join("meta.properties"))
        || Storage::Disk.is_dir(&dir.join(METADATA_DIR))
}

/// Whether a folder is the `config` beside a log directory, in which a search finds its file
/// anyway.
fn is_config_dir_beside(folder: &Path, dir: &Path) -> bool {
    folder.ends_with("config") && folder.parent() == dir.parent() && is_log_dir(dir)
}

impl Context {
    /// Reads the configs of nodes in a folder that has nothing else of Kafka's. Empty for any other
    /// path, including the folder of a node whose log directory is blank or gone.
    pub(crate) fn read_config_folder(&self, dir: &Path) -> Result<Vec<ServerProperties>> {
        if !Storage::Disk.is_dir(dir) || is_log_dir(dir) {
            return Ok(Vec::new());
        }
        let found = discover_until(&Storage::Disk, dir, DiscoveredPaths::has_kafka_data);
        let Ok(found) = found else { return Ok(Vec::new()) };
        let options = self.log_options(&self.request(Needs::Everything));
        if found.has_kafka_data()
            || !found.unread.is_empty()
            || !found.unreadable_dirs.is_empty()
            || !found.has_static_configs()
            || !found.archives.iter().all(|path| is_unrelated_archive(path))
            || !collect(&[dir.to_owned()], &[], &options).clusters.is_empty()
        {
            return Ok(Vec::new());
        }
        self.read_configs_in(dir)
    }

    /// Reads the configs of nodes in an archive that has nothing else of Kafka's. Empty for any
    /// other path.
    pub(crate) fn read_config_archive(&self, path: &Path) -> Result<Vec<ServerProperties>> {
        if !Storage::Disk.is_file(path) || has_kafka_name(path) {
            return Ok(Vec::new());
        }
        let Ok(storage) = self.open_storage(path) else { return Ok(Vec::new()) };
        if !storage.is_dir(path) {
            return Ok(Vec::new());
        }
        let Ok(found) = examine(&storage, path) else { return Ok(Vec::new()) };

        // A damaged archive may have lost its metadata.
        let has_more = !found.unread.is_empty() || !found.manifests.is_empty();
        if found.has_kafka_data() || has_more || !storage.archive_defects(path).is_empty() {
            return Ok(Vec::new());
        }

        let mut files = Vec::new();
        for path in &found.properties_files {
            let is_named = path.ends_with("server.properties");
            match ServerProperties::load(&storage, path) {
                Ok(file) if file.has_roles() || is_named => files.push(file),
                // The search for nodes reports it.
                Err(_) if is_named => return Ok(Vec::new()),
                _ => {}
            }
        }
        self.note_unused_configs(&storage, &found.properties_files, &files);
        for path in &found.described_configs {
            files.extend(load_described_configs(&storage, path)?);
        }
        Ok(files)
    }

    /// Names those of `found` that a node may run with, although they are not among the `used`.
    fn note_unused_configs(&self, storage: &Storage, found: &[PathBuf], used: &[ServerProperties]) {
        let mut seen: HashSet<_> = used.iter().map(|file| storage.canonical(&file.path)).collect();
        let mut unused = Vec::new();
        for path in found {
            if seen.insert(storage.canonical(path))
                && ServerProperties::load(storage, path).ok().is_none_or(|it| it.may_be_of_node())
            {
                unused.push(path.as_path());
            }
        }
        if !unused.is_empty() && !used.is_empty() {
            self.queue_remark(InputRemark::UnusedConfigs(&unused));
        }
    }

    fn read_configs_in(&self, dir: &Path) -> Result<Vec<ServerProperties>> {
        let mut files = Vec::new();
        for path in list_config_candidates(dir)? {
            // A template that failed leaves an empty file, and no check may pass that.
            if path.ends_with("server.properties") && !is_described(&path) {
                files.push(ServerProperties::read_from_disk(&path)?);
                continue;
            }
            let configs = read_if_config(&path)?;
            if configs.iter().all(ServerProperties::names_a_node) {
                files.extend(configs);
            } else {
                self.queue_remark(InputRemark::ConfigOfNoNode(&path));
            }
        }

        let found = discover(&Storage::Disk, dir).unwrap_or_default();
        self.note_unused_configs(&Storage::Disk, &found.properties_files, &files);
        Ok(files)
    }

    /// Reads `--server-properties`.
    pub(crate) fn load_server_properties(&mut self) -> Result<()> {
        self.load_server_properties_from(self.flags.properties_paths.clone())
    }

    /// Replaces what came from these paths by what they have now.
    pub(crate) fn reload_server_properties(&mut self, paths: &[PathBuf]) -> Result<()> {
        for configs in [&mut self.server_properties, &mut self.described_configs] {
            configs.retain(|file| !paths.iter().any(|it| file.path.starts_with(it)));
        }
        self.load_server_properties_from(paths.to_vec())
    }

    fn load_server_properties_from(&mut self, paths: Vec<PathBuf>) -> Result<()> {
        let mut empty_dirs = Vec::new();
        for path in paths {
            if Storage::Disk.is_dir(&path) {
                let files = self.read_configs_in(&path)?;
                if files.is_empty() {
                    empty_dirs.push(path);
                }
                files.into_iter().try_for_each(|file| self.add_found_properties(file))?;
            } else if path == Path::new(STDIN) || Storage::Disk.is_pipe(&path) {
                self.add_piped_configs(&path)?;
            } else if Storage::Disk.is_file(&path) && is_archive(&path) {
                // A tar would even parse as properties.
                let message = "it is an archive; unpack it, and pass the folder";
                return Err(Error::io(std::io::Error::other(message), &path));
            } else {
                for configs in read_named_configs(&path)? {
                    self.add_server_properties(configs)?;
                }
            }
        }

        // A cluster may have no other nodes. An answer that needs their files says so by itself.
        for dir in empty_dirs {
            if self.given_configs().is_empty() {
                let message = "there is no server.properties in this directory";
                let error = std::io::Error::new(std::io::ErrorKind::InvalidData, message);
                return Err(Error::io(error, &dir));
            }
            self.queue_remark(InputRemark::DirWithoutConfig(&dir));
        }
        Ok(())
    }

    /// Reads `<(kafka-configs.sh ...)`. A `server.properties` needs a place, and is read again.
    fn add_piped_configs(&mut self, pipe: &Path) -> Result<()> {
        let storage = self.open_storage(pipe)?;
        let outputs = examine(&storage, pipe).unwrap_or_default().described_configs;
        if outputs.is_empty() {
            let message = "it is a pipe without the output of kafka-configs.sh for brokers; check \
                           that command, or pass a server.properties as a file";
            return Err(Error::io(std::io::Error::other(message), pipe));
        }
        for path in outputs {
            for section in load_described_configs(&storage, &path)? {
                self.add_server_properties(section)?;
            }
        }
        Ok(())
    }

    /// Takes the configs of nodes among `paths`, and the folders of them, as if they came with
    /// `--server-properties`, and returns their paths. If there is nothing else, they are what the
    /// command is about.
    pub(crate) fn take_server_properties<'a>(
        &mut self,
        paths: &'a [PathBuf],
    ) -> Result<Vec<&'a Path>> {
        if paths.len() < 2 {
            return Ok(Vec::new());
        }

        let mut files = Vec::new();
        let mut others = Vec::new();
        for path in paths {
            let in_folder = self.read_config_folder(path)?;
            if !in_folder.is_empty() {
                files.extend(in_folder.into_iter().map(|file| (path.as_path(), file)));
            } else if has_kafka_name(path) {
                others.push(path);
            } else if let configs = read_if_node_config(path)?
                && !configs.is_empty()
            {
                files.extend(configs.into_iter().map(|it| (path.as_path(), it)));
            } else if read_if_config(path)?.is_empty()
                && (!Storage::Disk.is_missing(path) || path.starts_with(STDIN))
            {
                others.push(path);
            }
        }
        if files.is_empty() || others.iter().all(|path| is_unrelated_archive(path)) {
            return Ok(Vec::new());
        }

        // `NODE/*` must mean the same as `NODE`.
        files.retain(|(config, file)| {
            file.is_described()
                || !paths
                    .iter()
                    .any(|dir| is_found_beside(config, dir) || is_config_dir_beside(config, dir))
        });
        let mut taken = Vec::new();
        for (path, mut file) in files {
            file.is_attachment = true;
            // A path may be repeated, like any other input.
            let place = Storage::Disk.canonical(&file.path);
            if self.server_properties.iter().all(|it| Storage::Disk.canonical(&it.path) != place) {
                self.add_found_properties(file)?;
            }
            taken.push(path);
        }
        Ok(taken)
    }

    /// Adds a file that was not named by itself. It would apply to every node unless it names one.
    fn add_found_properties(&mut self, file: ServerProperties) -> Result<()> {
        if !file.names_a_node() {
            let message = "it has no node.id or process.roles";
            return Err(Error::io(std::io::Error::other(message), &file.path));
        }
        self.add_server_properties(file)
    }

    /// Fails if the node has another file already.
    fn add_server_properties(&mut self, file: ServerProperties) -> Result<()> {
        if file.is_described() {
            return add_section(&mut self.described_configs, file);
        }
        let mut known = self.server_properties.iter();
        let Some(other) = known.find(|it| it.node_id().is_some() && it.node_id() == file.node_id())
        else {
            self.server_properties.push(file);
            return Ok(());
        };

        let message =
            format!("it has the same node.id as {}; pass one file per node", other.path.display());
        Err(Error::io(std::io::Error::new(std::io::ErrorKind::InvalidData, message), &file.path))
    }

    /// All static configs that were given. The sections are not yet matched with any cluster.
    pub(crate) fn given_configs(&self) -> Vec<ServerProperties> {
        [self.server_properties.as_slice(), self.described_configs.as_slice()].concat()
    }

    /// Those that can be of the cluster with this image, with one entry for each node.
    pub(crate) fn given_configs_for(&self, image: &Image) -> Vec<ServerProperties> {
        let mut notes = Vec::new();
        let sections = select_sections(&self.described_configs, image, &mut notes);
        self.note_configs(&notes);
        combine_configs(&self.server_properties, &sections)
    }

    /// Says why static configs are not used.
    pub(crate) fn note_configs(&self, notes: &[String]) {
        for note in notes {
            self.queue_remark(InputRemark::RejectedConfigs(note, None));
        }
    }

    /// For a command that prepares a start.
    pub(crate) fn refuse_described_configs(&self) -> Result<()> {
        let Some(section) = self.described_configs.first() else { return Ok(()) };
        let reason = ConfigListing::Described.why_no_file();
        Err(Error::io(std::io::Error::other(reason), &section.path))
    }

    /// The static configs of `--server-properties`, and those of other nodes at `path`.
    pub(crate) fn find_server_properties(
        &self,
        path: &Path,
        input: &InputRequest,
    ) -> Vec<ServerProperties> {
        let search = || self.search_configs(path, input, &self.described_configs).configs;
        let found = if self.described_configs.is_empty() {
            self.kept_server_properties(path, input, search)
        } else {
            search()
        };
        combine_configs(&self.server_properties, &found)
    }

    /// The static configs that were copied along with the nodes at `path`, and those of the given
    /// `sections` that fit their cluster.
    pub(crate) fn search_configs(
        &self,
        path: &Path,
        input: &InputRequest,
        sections: &[ServerProperties],
    ) -> FoundConfigs {
        let past = self.server_properties_in_series(path, input);
        // Whose file it is does not depend on whether a node runs, which takes seconds to settle.
        let mut options = self.log_options(input).with_partition_depth(ReadDepth::Listing);
        options.at = None;
        options.internal.live_probe = None;
        let may_have_files = self.opener(input).stands_for_several(path)
            || may_have_server_properties(path, &options);
        if sections.is_empty() && (!past.is_empty() || !may_have_files) {
            return FoundConfigs { configs: past, rivals: Vec::new() };
        }

        let evidence = self.catalog(&[path.to_owned()], input).collect_newest(sections, &options);
        self.queue_remarks(of_unused_configs(&evidence, false));
        for error in &evidence.read_errors {
            if is_about_config(error) {
                self.queue_remark(InputRemark::UnreadableConfig(error));
            }
        }

        let cluster = evidence.clusters.iter().find(|cluster| cluster.best_node().has_records());
        let Some(cluster) = cluster else {
            return FoundConfigs { configs: past, rivals: Vec::new() };
        };
        FoundConfigs {
            configs: combine_configs(&past, &cluster.static_configs(&[])),
            rivals: cluster.rival_configs.clone(),
        }
    }

    /// If `path` has copies from different times, the files that they have for the time of `--at`.
    pub(crate) fn server_properties_in_series(
        &self,
        path: &Path,
        input: &InputRequest,
    ) -> Vec<ServerProperties> {
        let Some(at) = input.at else { return Vec::new() };
        let catalog = self.catalog(&[path.to_owned()], input);
        let series = catalog.main_series().filter(|series| series.has_backups());
        series.map(|series| series.server_properties_at(at)).unwrap_or_default()
    }
}

/// The static configs that came with some metadata.
pub(crate) struct FoundConfigs {
    /// One entry for each node.
    pub(crate) configs: Vec<ServerProperties>,
    /// Those that are for the same node, and differ.
    pub(crate) rivals: Vec<ServerProperties>,
}

/// A quick test, since finding out whose file it is opens every log again.
fn may_have_server_properties(path: &Path, options: &LogOptions) -> bool {
    let Ok(storage) = options.open_storage(path) else { return false };
    let found = discover_until(&storage, path, DiscoveredPaths::has_static_configs);
    let Ok(found) = found else { return false };
    if found.has_static_configs() || !found.manifests.is_empty() || !found.archives.is_empty() {
        return true;
    }

    // The path may be a log directory, or the metadata directory in it.
    let names = ServerProperties::USUAL_PATHS;
    let mut around =
        std::iter::successors(Some(path.to_owned()), |dir| storage.parent(dir)).take(3);
    around.any(|dir| names.iter().any(|name| storage.is_file(&dir.join(name))))
}
