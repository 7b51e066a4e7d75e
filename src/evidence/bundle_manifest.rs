//! The manifest of a bundle, and the check that its files are still the ones that were packed.

use super::{Node, Place};
use crate::base::error::{Error, ErrorKind};
use crate::base::problem::Defects;
use crate::base::text::{Hex, join_examples};
use crate::log::{BUNDLE_MANIFEST, BUNDLE_TOP_FILES, LogOptions};
use crate::source::{EntryKind, Links, SourceBuffers, Storage, Volume, default_to_current_dir};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// How far above a path the manifest of its bundle is searched for.
const MAX_BUNDLE_DEPTH: usize = 6;

/// The last member of a bundle. It detects accidents: it is not signed, so whoever changes a file
/// can change it too.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Manifest {
    /// The version of the bundle format.
    pub version: u32,
    /// The version of kraftlens that wrote the bundle.
    pub kraftlens_version: String,
    /// When it was packed, as in RFC 3339.
    pub created: String,
    /// Whether secrets and unreadable bytes were left out. Only a bundle that is not masked is a
    /// backup.
    pub masked: bool,
    /// The SHA-256 of each file as packed, by its path from the manifest. Null for a file that
    /// could not be read, and for a directory, whose path ends in a slash.
    pub files: BTreeMap<String, Option<String>>,
    /// For each log directory that has no identity or does not exist, the first log directory of
    /// its node.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub disk_owners: BTreeMap<String, String>,
    /// The metadata directory of each node that was running, with the time as in RFC 3339.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub running: BTreeMap<String, String>,
    /// The log directories whose file system was full.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub full_disks: BTreeMap<String, Volume>,
    /// For each log directory, the entry of `log.dirs` that it stood for.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub places: BTreeMap<String, Place>,
    /// For the first log directory of each node, what the original files left in doubt.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub doubts: BTreeMap<String, Vec<PackedDoubt>>,
}

/// A reason not to call a start safe, which a bundle's own files no longer show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) enum PackedDoubt {
    /// The node's `server.properties` was incomplete, or the mask hides a mistake in it.
    #[serde(rename = "config")]
    Config,
    /// Another `server.properties` belonged to no node, and was left out.
    #[serde(rename = "ignored-config")]
    IgnoredConfig,
    /// A `meta.properties` belonged to no node, and was left out.
    #[serde(rename = "loose-meta-properties")]
    LooseMetaProperties,
    /// A copied log directory had a link whose target was not copied.
    #[serde(rename = "broken-link")]
    BrokenLink,
}

/// What was found in a node's original files when they were packed.
#[derive(Clone, Debug)]
pub(crate) struct Packing {
    /// The top directory of the bundle.
    pub(super) root: PathBuf,
    pub(super) doubts: Vec<PackedDoubt>,
}

impl Node {
    /// Whether its bundle has recorded this doubt. A `server.properties` that is passed besides the
    /// bundle settles those about configs.
    pub(crate) fn was_packed_with(&self, doubt: PackedDoubt) -> bool {
        let Some(packing) = &self.packing else { return false };
        let is_about_configs = matches!(doubt, PackedDoubt::Config | PackedDoubt::IgnoredConfig);
        let is_settled = is_about_configs && self.config.is_some() && !self.has_packed_config();
        packing.doubts.contains(&doubt) && !is_settled
    }

    /// Whether it is a copy with a link whose target may have been left out.
    pub(crate) fn may_lack_link_targets(&self) -> bool {
        let has_broken_link = self.log_dirs.iter().any(|disk| !disk.broken_links.is_empty());
        (has_broken_link && !self.has_original_files())
            || self.was_packed_with(PackedDoubt::BrokenLink)
    }

    /// Whether its `server.properties` is from a bundle that has checked the unmasked file.
    pub(crate) fn has_packed_config(&self) -> bool {
        let (Some(packing), Some(config)) = (&self.packing, &self.config) else { return false };
        let storage = self.log.storage();
        storage.canonical(&config.path).starts_with(storage.canonical(&packing.root))
    }
}

/// Refuses a bundle whose archive is damaged: what it lacks would be reported as missing on the
/// nodes.
pub(crate) fn open_unless_damaged_bundle(
    path: &Path,
    options: &LogOptions,
) -> Result<Storage, Error> {
    let files = options.open_storage(path)?;
    let is_bundle = files.archive().is_some_and(|archive| archive.is_bundle);
    let Some(damage) =
        is_bundle.then(|| files.archive_defects(path).stored().first().cloned()).flatten()
    else {
        return Ok(files);
    };
    let message = format!("{}; copy or create the bundle again", damage.summary);
    Err(Error::new(ErrorKind::Io(io::Error::other(message)), damage.location))
}

pub(crate) fn sha256_hex(bytes: &[u8]) -> String {
    Hex(&Sha256::digest(bytes)).to_string()
}

fn hash_file(files: &Storage, path: &Path) -> Result<String, Error> {
    let source = SourceBuffers::default();
    let buffer = files.load(&source, path, true, &mut Defects::default())?;
    Ok(sha256_hex(source.bytes(buffer)))
}

impl Manifest {
    /// Only a bundle with padded masks needs it. A reader that lacks it would take them for other
    /// records than those on the node.
    pub(crate) const VERSION: u32 = 2;
    pub(crate) const VERSION_WITHOUT_PADDING: u32 = 1;

    /// The key of a path in `files`. Bytes that are not UTF-8 are escaped, so that different names
    /// stay different.
    pub(crate) fn file_key(name: &Path) -> String {
        name.to_str().map_or_else(
            || name.as_os_str().as_encoded_bytes().escape_ascii().to_string(),
            str::to_owned,
        )
    }

    /// Where the manifest has to be, if `path` is inside a bundle or is a link into one.
    pub(crate) fn find_above(files: &Storage, path: &Path) -> Option<PathBuf> {
        let parents = |path: &Path| {
            std::iter::successors(files.parent(path), |dir| files.parent(dir))
                .take(MAX_BUNDLE_DEPTH)
        };
        let mut all = parents(path).chain(parents(&files.canonical(path)));
        let top =
            all.find(|dir| BUNDLE_TOP_FILES.iter().any(|name| files.is_file(&dir.join(name))))?;
        Some(default_to_current_dir(&top).join(BUNDLE_MANIFEST))
    }

    /// Fails with a message if a file beside or below the manifest at `path` was changed, removed
    /// or added.
    pub(crate) fn load_and_verify_files(files: &Storage, path: &Path) -> Result<Self, String> {
        if files.is_missing(path) {
            return Err(
                "the bundle is truncated and its manifest is missing; copy or create it again"
                    .to_owned(),
            );
        }
        let unchecked =
            |error| format!("the bundle cannot be checked against its manifest: {error}");
        let mut manifest = Self::load(files, path).map_err(unchecked)?;
        let mut verified = &OnceLock::new();
        if let Storage::Archive(archive) = files {
            verified = &archive.verified_manifest;
        }
        if verified.get().is_some_and(|known| known == path) {
            return Ok(manifest);
        }

        let changes = manifest.find_changes(files, path).map_err(unchecked)?;
        if !changes.is_empty() {
            let advice = "copy it again; to read it as it is, delete kraftlens-manifest.* from the \
                 unpacked bundle";
            return Err(format!(
                "the bundle differs from its manifest: {}; {advice}",
                join_examples(&changes)
            ));
        }
        verified.get_or_init(|| path.to_owned());
        Ok(manifest)
    }

    fn load(files: &Storage, path: &Path) -> io::Result<Self> {
        const MAX_BYTES: u64 = 256 << 20;
        let manifest: Self =
            serde_json::from_slice(&files.read(path, MAX_BYTES, Links::Refuse)?)?;
        if manifest.version > Self::VERSION {
            return Err(io::Error::other(format!(
                "it needs kraftlens {}",
                manifest.kraftlens_version
            )));
        }
        Ok(manifest)
    }

    /// Walks the directories instead of opening the listed paths, which could lead anywhere.
    fn find_changes(&mut self, files: &Storage, own_path: &Path) -> io::Result<Vec<String>> {
        let root = own_path.parent().unwrap_or(own_path);
        let mut changes = Vec::new();
        let mut pending = files.entries(root)?;
        while let Some(entry) = pending.pop() {
            let name = Self::file_key(entry.path.strip_prefix(root).unwrap_or(&entry.path));
            if entry.kind == EntryKind::Dir {
                let children = files.entries(&entry.path)?;
                // The parents of members need no entry of their own.
                if self.files.remove(&format!("{name}/")).is_none() && children.is_empty() {
                    changes.push(format!("{name} was added"));
                }
                pending.extend(children);
                continue;
            }
            let change = match self.files.remove(&name) {
                // The Finder leaves this behind. Other hidden files may mean something to Kafka.
                None if entry.path == own_path || entry.path.ends_with(".DS_Store") => continue,
                None => "was added".to_owned(),
                Some(None)
                    if !files.is_file(&entry.path)
                        || files.head_and_size(&entry.path, 1).is_err() =>
                {
                    continue;
                }
                Some(_) if entry.kind != EntryKind::File => {
                    "is no longer a regular file".to_owned()
                }
                Some(expected) => match hash_file(files, &entry.path) {
                    Ok(found) if Some(&found) == expected.as_ref() => continue,
                    Ok(_) => "was changed".to_owned(),
                    Err(error) => format!("cannot be read ({})", error.kind()),
                },
            };
            changes.push(format!("{name} {change}"));
        }
        changes.extend(self.files.keys().map(|name| format!("{name} is missing")));
        changes.sort();
        Ok(changes)
    }
}
