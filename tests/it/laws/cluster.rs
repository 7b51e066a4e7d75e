//! The files of a cluster, in memory, and the healthy clusters that real Kafka wrote.

use crate::support::{project, subdirs, walk};
use std::collections::BTreeMap;
use std::fs;
use std::io::Read as _;
use std::path::Path;
use std::sync::LazyLock;

pub(super) const METADATA: &str = "__cluster_metadata-0";
pub(super) const IDENTITY: &str = "meta.properties";
pub(super) const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";
pub(super) const HIGH_WATERMARKS: &str = "replication-offset-checkpoint";
pub(super) const RECOVERY_POINTS: &str = "recovery-point-offset-checkpoint";

/// The files of one directory, by name.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

/// A log directory.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Disk {
    pub(super) files: Files,
    pub(super) dirs: BTreeMap<String, Files>,
}

#[derive(Clone, Default, PartialEq)]
pub(super) struct Node {
    /// The text of its `server.properties`; empty if it has none.
    pub(super) config: String,
    pub(super) disks: BTreeMap<String, Disk>,
}

/// The nodes by the names of their directories, such as `broker-4`.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Cluster {
    pub(super) nodes: BTreeMap<String, Node>,
}

/// The files of `tests/data/chaos/healthy-clusters.tar.zst`, by path.
pub(super) static SAVED_FILES: LazyLock<Files> = LazyLock::new(|| {
    let file = fs::File::open(project().join("tests/data/chaos/healthy-clusters.tar.zst")).unwrap();
    let mut archive = tar::Archive::new(zstd::Decoder::new(file).unwrap());
    let mut files = Files::new();
    for entry in archive.entries().unwrap() {
        let mut entry = entry.unwrap();
        let path = entry.path().unwrap().to_str().unwrap().to_owned();
        // Each has 10 MiB of zeros, and Kafka rebuilds them.
        let is_metadata_index = path.contains(METADATA) && path.ends_with("index");
        if !entry.header().entry_type().is_dir() && !is_metadata_index {
            entry.read_to_end(files.entry(path).or_default()).unwrap();
        }
    }
    files
});

impl Cluster {
    /// A healthy cluster. `tests/data/chaos/README.md` lists the kinds and the moments.
    pub(super) fn saved(kind: &str, moment: &str) -> Self {
        let prefix = format!("{kind}/{moment}/");
        let mut cluster = Self::default();
        for (path, bytes) in &*SAVED_FILES {
            if let Some(path) = path.strip_prefix(&prefix) {
                cluster.add_file(path, bytes.clone());
            }
        }
        assert!(!cluster.nodes.is_empty(), "{prefix} is not in the archive");
        cluster
    }

    /// Reads what Kafka would see, which excludes what `apply` has set aside.
    pub(super) fn read(root: &Path) -> Self {
        let mut cluster = Self::default();
        for file in subdirs(root).iter().flat_map(|node| walk(node)) {
            let path = file.strip_prefix(root).unwrap().to_str().unwrap();
            cluster.add_file(path, fs::read(&file).unwrap());
        }
        cluster
    }

    fn add_file(&mut self, path: &str, bytes: Vec<u8>) {
        let Some((node, path)) = path.split_once('/') else { return };
        let node = self.nodes.entry(node.to_owned()).or_default();
        match path.split('/').collect::<Vec<_>>()[..] {
            ["server.properties"] => node.config = String::from_utf8(bytes).unwrap(),
            [disk, file] => {
                node.disks.entry(disk.into()).or_default().files.insert(file.into(), bytes);
            }
            [disk, dir, file] => {
                let disk = node.disks.entry(disk.into()).or_default();
                disk.dirs.entry(dir.into()).or_default().insert(file.into(), bytes);
            }
            _ => {}
        }
    }

    pub(super) fn write(&self, root: &Path) {
        for (name, node) in &self.nodes {
            let home = root.join(name);
            fs::create_dir_all(&home).unwrap();
            if !node.config.is_empty() {
                fs::write(home.join("server.properties"), &node.config).unwrap();
            }

            for (name, disk) in &node.disks {
                write_files(&home.join(name), &disk.files);
                for (dir, files) in &disk.dirs {
                    write_files(&home.join(name).join(dir), files);
                }
            }
        }
    }

    pub(super) fn node_mut(&mut self, name: &str) -> &mut Node {
        self.nodes.get_mut(name).unwrap()
    }

    /// The names of the nodes that have a role. All have the empty one.
    pub(super) fn names_with_role(&self, role: &str) -> Vec<String> {
        let nodes = self.nodes.iter().filter(|(_, node)| node.roles().contains(role));
        nodes.map(|(name, _)| name.clone()).collect()
    }

    pub(super) fn disks(&self) -> impl Iterator<Item = &Disk> {
        self.nodes.values().flat_map(|node| node.disks.values())
    }

    /// All directories of a partition, also those with a suffix.
    pub(super) fn copies(&self, partition: &str) -> impl Iterator<Item = &Files> {
        let dirs = self.disks().flat_map(|disk| &disk.dirs);
        dirs.filter(move |(name, _)| name.split('.').next() == Some(partition)).map(|(_, dir)| dir)
    }
}

fn write_files(dir: &Path, files: &Files) {
    fs::create_dir_all(dir).unwrap();
    for (name, bytes) in files {
        fs::write(dir.join(name), bytes).unwrap();
    }
}

impl Node {
    pub(super) fn id(&self) -> &str {
        property(&self.config, "node.id").unwrap()
    }

    pub(super) fn roles(&self) -> &str {
        property(&self.config, "process.roles").unwrap()
    }

    /// The names of the disks in its `server.properties`, whether or not they exist.
    pub(super) fn configured_disks(&self) -> Vec<String> {
        let data = property(&self.config, "log.dirs").unwrap().split(',');
        let paths = data.chain(property(&self.config, "metadata.log.dir"));
        paths.map(|path| path.rsplit('/').next().unwrap().to_owned()).collect()
    }

    /// A partition directory or the metadata log, on whichever disk it is.
    pub(super) fn dir(&self, name: &str) -> Option<&Files> {
        self.disks.values().find_map(|disk| disk.dirs.get(name))
    }

    pub(super) fn dir_mut(&mut self, name: &str) -> Option<&mut Files> {
        self.disk_with(name)?.dirs.get_mut(name)
    }

    pub(super) fn disk_with(&mut self, dir: &str) -> Option<&mut Disk> {
        self.disks.values_mut().find(|disk| disk.dirs.contains_key(dir))
    }

    /// The content of a file on each of its disks.
    pub(super) fn files_named(&self, file: &str) -> Vec<Option<&Vec<u8>>> {
        self.disks.values().map(|disk| disk.files.get(file)).collect()
    }
}

impl Disk {
    /// A value in its `meta.properties`.
    pub(super) fn identity(&self, key: &str) -> Option<&str> {
        property(str::from_utf8(self.files.get(IDENTITY)?).ok()?, key)
    }

    pub(super) fn set_identity(&mut self, key: &str, value: &str) {
        let old = format!("{key}={}", self.identity(key).unwrap());
        self.replace_text(IDENTITY, &old, &format!("{key}={value}"));
    }

    /// The entry of a partition in an offset checkpoint file.
    pub(super) fn checkpointed(&self, file: &str, partition: &str) -> Option<i64> {
        let text = str::from_utf8(self.files.get(file)?).ok()?;
        text.split_once(&checkpoint_key(partition))?.1.lines().next()?.parse().ok()
    }

    /// Lowers the high watermark and the recovery point of a partition.
    pub(super) fn limit_checkpoints(&mut self, partition: &str, limit: i64) {
        let key = checkpoint_key(partition);
        for file in [HIGH_WATERMARKS, RECOVERY_POINTS] {
            if let Some(old) = self.checkpointed(file, partition) {
                let new = old.min(limit);
                self.replace_text(file, &format!("{key}{old}"), &format!("{key}{new}"));
            }
        }
    }

    fn replace_text(&mut self, file: &str, old: &str, new: &str) {
        let text = String::from_utf8_lossy(&self.files[file]).replace(old, new);
        self.files.insert(file.to_owned(), text.into_bytes());
    }
}

fn checkpoint_key(partition: &str) -> String {
    format!("\n{} ", partition.replace('-', " "))
}

fn property<'t>(text: &'t str, key: &str) -> Option<&'t str> {
    text.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
}

/// The names of the files that end with `suffix`, the oldest first.
pub(super) fn names_ending(files: &Files, suffix: &str) -> Vec<String> {
    files.keys().filter(|name| name.ends_with(suffix)).cloned().collect()
}

/// The offset in the name of a segment, an index or a snapshot.
pub(super) fn offset_in_name(name: &str) -> Option<i64> {
    name.get(..20)?.parse().ok()
}
