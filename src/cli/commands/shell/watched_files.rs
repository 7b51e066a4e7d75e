//! Notices that the files of a prompt have changed since it read them.

use crate::base::text::join_and;
use crate::cli::context::{Context, InputRequest};
use crate::log::{METADATA_DIR, ServerProperties};
use crate::source::{FileVersion, Storage, default_to_current_dir};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};

/// A notice counts the other files.
const MAX_NAMED_FILES: usize = 3;
const META_PROPERTIES: &str = "meta.properties";

/// Beside the metadata and the configs. Each line looks at all of them, and a broker can have
/// millions.
const MAX_OTHER_FILES: usize = 3_000;

/// All that a diagnosis can learn from a path.
#[derive(Debug, PartialEq, Eq)]
struct Stamp {
    /// It also changes with the owner, the mode, and the entries of a directory.
    version: FileVersion,
    /// These three change without a write.
    is_locked: bool,
    is_disk_full: bool,
    is_disk_read_only: bool,
}

impl Stamp {
    /// `None` for a missing file, or a member of an archive.
    fn of(path: &Path) -> Option<Self> {
        let disk = Storage::Disk;
        // Each log directory has one of these.
        let volume = if path.ends_with(META_PROPERTIES) { disk.volume(path) } else { None };
        Some(Self {
            version: disk.version(path)?,
            is_locked: path.ends_with(".lock") && disk.is_locked(path),
            is_disk_full: volume.is_some_and(|it| it.is_full()),
            is_disk_read_only: volume.is_some_and(|it| it.is_read_only),
        })
    }
}

/// The metadata and the configs, and all other files of the inputs if they are few.
#[derive(Debug, Default)]
pub(super) struct WatchedFiles {
    files: BTreeMap<PathBuf, Option<Stamp>>,
    /// The canonical paths below which every file is watched.
    whole_dirs: BTreeSet<PathBuf>,
}

impl WatchedFiles {
    /// Call this before the files are read, so that no change in between is missed.
    pub(super) fn new(path: &Path, input: &InputRequest, ctx: &Context) -> Self {
        let mut files = Self::default();
        for file in ctx.server_properties.iter().chain(&ctx.described_configs) {
            files.watch(&file.path);
        }
        let mut roots = Vec::new();
        let others = ctx.several_inputs.iter().chain(&ctx.flags.properties_paths);
        for given in others.map(PathBuf::as_path).chain([path]) {
            files.watch(given);
            roots.push(given.to_owned());
        }
        for copy in ctx.catalog(&[path.to_owned()], input).copy_dirs() {
            files.watch_copy(copy);
            roots.push(copy.to_owned());
        }
        files.watch_trees(&roots);
        files
    }

    /// The upper levels come first, since that is where a new node would show.
    fn watch_trees(&mut self, roots: &[PathBuf]) {
        let max_count = self.files.len() + MAX_OTHER_FILES;
        let mut pending = VecDeque::from(roots.to_vec());
        let mut listed = BTreeSet::new();
        while let Some(dir) = pending.pop_front() {
            if !Storage::Disk.is_dir(&dir) || !listed.insert(Storage::Disk.canonical(&dir)) {
                continue;
            }
            for path in Storage::Disk.list(&dir).unwrap_or_default() {
                if self.files.len() == max_count {
                    return;
                }
                self.watch(&path);
                pending.push_back(path);
            }
        }
        self.whole_dirs = listed;
    }

    /// Whether every change below a directory is noticed.
    pub(super) fn covers(&self, dir: &Path) -> bool {
        self.whole_dirs.contains(&Storage::Disk.canonical(default_to_current_dir(dir)))
    }

    /// `copy` is a log directory, a metadata directory, a folder of loose files, or one of these.
    fn watch_copy(&mut self, copy: &Path) {
        let metadata_dir = copy.join(METADATA_DIR);
        let dir: &Path = if Storage::Disk.is_dir(&metadata_dir) { &metadata_dir } else { copy };
        self.watch(dir);
        for file in Storage::Disk.list(dir).unwrap_or_default() {
            self.watch(&file);
        }

        self.watch(copy);
        self.watch(&copy.join(META_PROPERTIES));
        for around in dir.ancestors().take(3) {
            for name in ServerProperties::USUAL_PATHS {
                self.watch(&around.join(name));
            }
        }
    }

    /// Adds the files that reading has found in other places.
    pub(super) fn add_found<'p>(&mut self, paths: impl IntoIterator<Item = &'p Path>) {
        for path in paths {
            self.watch(path);
        }
    }

    fn watch(&mut self, path: &Path) {
        // A pipe changes by being read.
        if Storage::Disk.is_pipe(path) {
            return;
        }
        self.files.entry(path.to_owned()).or_insert_with(|| Stamp::of(path));
    }

    /// The start of a sentence: `the metadata has changed`.
    pub(super) fn find_changes(&self) -> Option<String> {
        let changed = self.files.iter().filter(|(path, stamp)| Stamp::of(path) != **stamp);
        let paths = Vec::from_iter(changed.map(|(path, _)| path.as_path()));
        (!paths.is_empty()).then(|| describe(&paths))
    }
}

fn describe(changed: &[&Path]) -> String {
    let (metadata, mut others): (Vec<&Path>, Vec<&Path>) =
        changed.iter().copied().partition(|path| is_metadata(path));
    // Saving a file also changes its directory.
    let parents = BTreeSet::from_iter(changed.iter().filter_map(|path| path.parent()));
    others.retain(|dir| !parents.contains(dir));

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
    path.ancestors().take(2).any(|it| it.ends_with(METADATA_DIR))
        || path.extension().is_some_and(|it| it == "checkpoint")
}
