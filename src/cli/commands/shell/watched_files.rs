//! Notices that the files of a prompt have changed since it read them.

use crate::base::text::join_and;
use crate::cli::context::{Context, InputRequest};
use crate::log::{METADATA_DIR, ServerProperties, has_kafka_name};
use crate::source::Storage;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// A notice counts the other files.
const MAX_NAMED_FILES: usize = 3;

/// What changes when a file is written, replaced or given away, or a directory gains or loses an
/// entry.
#[derive(Debug, PartialEq, Eq)]
struct Stamp {
    inode: u64,
    size: u64,
    modified: Option<SystemTime>,
    /// With the owner, these decide whether Kafka can start on it.
    permissions: u32,
    owner: (u32, u32),
}

impl Stamp {
    /// `None` for a missing file, a pipe, or a member of an archive.
    #[expect(clippy::disallowed_methods, reason = "only a file on disk can change")]
    fn of(path: &Path) -> Option<Self> {
        let found = path.metadata().ok().filter(|it| it.is_file() || it.is_dir())?;
        Some(Self {
            inode: found.ino(),
            size: found.len(),
            modified: found.modified().ok(),
            permissions: found.mode(),
            owner: (found.uid(), found.gid()),
        })
    }
}

#[derive(Debug)]
struct WatchedFile {
    stamp: Option<Stamp>,
    /// Archives and the files of `--server-properties` are read only when the program starts.
    is_read_once: bool,
}

/// The metadata, the configs and the listings of the log directories. The files of partitions are
/// too many to look at before each line.
#[derive(Debug, Default)]
pub(super) struct WatchedFiles(BTreeMap<PathBuf, WatchedFile>);

/// The files that have changed.
pub(super) struct Changes {
    /// The start of a sentence: `the metadata has changed`.
    pub(super) description: String,
    /// Whether another reading would have all the changes.
    pub(super) can_be_read: bool,
}

impl WatchedFiles {
    /// Call this before the files are read, so that no change in between is missed.
    pub(super) fn new(path: &Path, input: &InputRequest, ctx: &Context) -> Self {
        let mut files = Self::default();
        for file in &ctx.server_properties {
            files.watch(&file.path, true);
        }
        for given in ctx.several_inputs.iter().map(PathBuf::as_path).chain([path]) {
            files.watch(given, Storage::Disk.is_file(given) && !has_kafka_name(given));
        }
        for copy in ctx.catalog(&[path.to_owned()], input).copy_dirs() {
            files.watch_copy(copy);
        }
        files
    }

    /// `copy` is a log directory, a metadata directory, a folder of loose files, or one of these.
    fn watch_copy(&mut self, copy: &Path) {
        let metadata_dir = copy.join(METADATA_DIR);
        let dir: &Path = if Storage::Disk.is_dir(&metadata_dir) { &metadata_dir } else { copy };
        self.watch(dir, false);
        for file in Storage::Disk.list(dir).unwrap_or_default() {
            self.watch(&file, false);
        }

        self.watch(copy, false);
        self.watch(&copy.join("meta.properties"), false);
        for around in dir.ancestors().take(3) {
            for name in ServerProperties::USUAL_PATHS {
                self.watch(&around.join(name), false);
            }
        }
    }

    /// Adds the files that reading has found in other places.
    pub(super) fn add_found<'p>(&mut self, paths: impl IntoIterator<Item = &'p Path>) {
        for path in paths {
            self.watch(path, false);
        }
    }

    fn watch(&mut self, path: &Path, is_read_once: bool) {
        let file = || WatchedFile { stamp: Stamp::of(path), is_read_once };
        self.0.entry(path.to_owned()).or_insert_with(file);
    }

    pub(super) fn find_changes(&self) -> Option<Changes> {
        let changed = self.0.iter().filter(|(path, file)| Stamp::of(path) != file.stamp);
        let (paths, files): (Vec<&Path>, Vec<&WatchedFile>) =
            changed.map(|(path, file)| (path.as_path(), file)).unzip();
        if paths.is_empty() {
            return None;
        }
        let can_be_read = files.iter().all(|file| !file.is_read_once);
        Some(Changes { description: describe(&paths), can_be_read })
    }
}

fn describe(changed: &[&Path]) -> String {
    let (metadata, mut others): (Vec<&Path>, Vec<&Path>) =
        changed.iter().copied().partition(|path| is_metadata(path));
    // Saving a file also changes its directory.
    others.retain(|dir| !changed.iter().any(|path| path.parent() == Some(*dir)));

    let mut names = Vec::new();
    if !metadata.is_empty() {
        names.push("the metadata".to_owned());
    }
    let others = others.into_iter().unique_by(|path| Storage::Disk.canonical(path)).collect_vec();
    names.extend(others.iter().take(MAX_NAMED_FILES).map(|path| path.display().to_string()));
    if others.len() > MAX_NAMED_FILES {
        names.push(format!("{} more", others.len() - MAX_NAMED_FILES));
    }
    let verb = if names.len() == 1 { "has" } else { "have" };
    format!("{} {verb} changed", join_and(names))
}

fn is_metadata(path: &Path) -> bool {
    let has_extension = |wanted: &str| path.extension().is_some_and(|found| found == wanted);
    path.ancestors().take(2).any(|it| it.ends_with(METADATA_DIR))
        || has_extension("log")
        || has_extension("checkpoint")
}
