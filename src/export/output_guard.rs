//! The guard that every output passes before a file is created.

use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::evidence::log_dirs::OFFSET_CHECKPOINTS;
use crate::evidence::{Cluster, Manifest};
use crate::log::METADATA_DIR;
use crate::source::Storage;
use rustix::fs::{fstat, stat};
use std::path::{Component, Path, PathBuf};

/// The files and directories that an output must stay out of. `--force` could replace an input,
/// and a broker does not start with an unknown directory among its partitions.
#[derive(Clone, Debug)]
pub(crate) struct OutputGuard {
    inputs: Vec<PathBuf>,
}

impl OutputGuard {
    /// Protects the files that are named on the command line. A named directory may take the
    /// output, except where something of Kafka's is found in it.
    pub(crate) fn new<'a>(given: impl IntoIterator<Item = &'a PathBuf>) -> Self {
        let mut guard = Self { inputs: Vec::new() };
        for path in given {
            guard.protect_file(path);
        }
        guard
    }

    /// Protects a path and everything below it.
    pub(crate) fn protect(&mut self, path: &Path) {
        self.inputs.push(path.to_owned());
        self.protect_file(path);
    }

    /// Protects a file, or the archive that it is in.
    pub(crate) fn protect_file(&mut self, path: &Path) {
        if let Some(file) = path.ancestors().find(|path| Storage::Disk.is_file(path)) {
            self.inputs.push(file.to_owned());
        }
    }

    /// Protects what was found in the given paths, including files that could not be read.
    pub(crate) fn protect_found<'a>(
        &mut self,
        clusters: impl IntoIterator<Item = &'a Cluster>,
        read_errors: &[Error],
    ) {
        for node in clusters.into_iter().flat_map(|cluster| &cluster.nodes) {
            self.protect(node.log.dir().unwrap_or(node.log.path()));
            for dir in &node.log_dirs {
                self.protect(&dir.path);
            }
            if let Some(config) = &node.config {
                self.protect(&config.path);
            }
            if let Some(identity) = &node.log.side_files().meta_properties {
                self.protect(&identity.path);
            }
        }

        for path in read_errors.iter().flat_map(|error| &error.location().file) {
            self.protect_file(path);
        }
    }

    /// Fails if writing to `out` would change an input.
    pub(crate) fn check(&self, out: &Path) -> Result<()> {
        let absolute = std::path::absolute(out)
            .map_err(|error| Error::new(ErrorKind::Io(error), Location::file(out)))?;
        if Manifest::find_above(&Storage::Disk, &absolute).is_some() {
            return Err(usage_error(
                "the output is inside a bundle, which would then differ from its manifest",
            ));
        }

        let places = real_places(&absolute);
        if places.is_empty() {
            return Err(usage_error(
                "the output path has .. after a directory that does not exist",
            ));
        }
        for input in &self.inputs {
            let real_input = Storage::Disk.canonical(input);
            if places.iter().any(|place| place.starts_with(&real_input)) {
                return Err(usage_error(format!(
                    "the output would change {}, which is an input: choose another location",
                    input.display()
                )));
            }
        }

        if let Some(dir) =
            places.iter().flat_map(|place| place.ancestors()).find(|dir| is_kafka_dir(dir))
        {
            return Err(usage_error(format!(
                "the output would be in {}, which belongs to Kafka: choose another location",
                dir.display()
            )));
        }
        if is_file_on_stdin(out) {
            return Err(usage_error("the output would replace the file on standard input"));
        }
        Ok(())
    }
}

fn usage_error(message: impl Into<String>) -> Error {
    Error::new(ErrorKind::Usage(message.into()), Location::default())
}

/// Where a path and its ancestors really are, as far as they exist, back to the last `..`. Each
/// counts, because a partition directory may be a link that leaves its log directory.
fn real_places(absolute: &Path) -> Vec<PathBuf> {
    let mut places = Vec::new();
    for path in absolute.ancestors() {
        if Storage::Disk.size(path).is_some() {
            places.push(Storage::Disk.canonical(path));
        }
        if path.ends_with(Component::ParentDir) {
            break;
        }
    }
    places
}

/// Whether this is a log directory or a metadata directory, of any node. A `meta.properties` by
/// itself may be a copy that somebody keeps among other things.
fn is_kafka_dir(dir: &Path) -> bool {
    let has = |name: &str| Storage::Disk.size(&dir.join(name)).is_some();
    let is_formatted = has("meta.properties") && (has(METADATA_DIR) || has("bootstrap.checkpoint"));
    is_formatted || dir.ends_with(METADATA_DIR) || OFFSET_CHECKPOINTS.into_iter().any(has)
}

fn is_file_on_stdin(path: &Path) -> bool {
    let Ok(input) = fstat(std::io::stdin()) else { return false };
    let Ok(file) = stat(path) else { return false };
    Storage::Disk.is_file(path) && file.st_dev == input.st_dev && file.st_ino == input.st_ino
}
