//! Changes to files that exist only in memory, so that a plan can be tried without touching a disk.

use super::Files;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Paths that differ from the underlying files. A change to a directory covers everything in it.
#[derive(Clone, Debug, Default)]
pub struct Overlay(BTreeMap<PathBuf, Change>);

#[derive(Clone, Debug)]
enum Change {
    Removed,
    Link(Files, PathBuf),
    Content(Arc<[u8]>),
}

/// Where a path's content is.
pub(super) enum ResolvedPath<'a> {
    Path(&'a Files, PathBuf),
    Content(&'a [u8]),
    Missing,
}

impl Overlay {
    pub(crate) fn remove(&mut self, path: &Path) {
        self.set(path, Change::Removed);
    }

    /// Makes `path` a copy of the file or directory `original` in `files`.
    pub(crate) fn link(&mut self, path: &Path, files: Files, original: &Path) {
        self.set(path, Change::Link(files, original.into()));
    }

    pub(crate) fn write(&mut self, path: &Path, content: Vec<u8>) {
        self.set(path, Change::Content(content.into()));
    }

    fn set(&mut self, path: &Path, change: Change) {
        self.0.retain(|other, _| !other.starts_with(path));
        self.0.insert(path.into(), change);
    }

    pub(super) fn resolve<'a>(&'a self, base: &'a Files, path: &Path) -> ResolvedPath<'a> {
        let change =
            path.ancestors().find_map(|ancestor| Some((self.0.get(ancestor)?, path.strip_prefix(ancestor).ok()?)));
        match change {
            None => ResolvedPath::Path(base, path.into()),
            Some((Change::Link(files, original), rest)) => {
                ResolvedPath::Path(files, original.iter().chain(rest).collect())
            }
            Some((Change::Content(content), rest)) if rest == Path::new("") => ResolvedPath::Content(content),
            Some(_) => ResolvedPath::Missing,
        }
    }

    /// The changed paths directly in a directory, including removed ones.
    pub(super) fn children(&self, dir: &Path) -> impl Iterator<Item = &PathBuf> {
        self.0.keys().filter(move |path| path.parent() == Some(dir))
    }
}
