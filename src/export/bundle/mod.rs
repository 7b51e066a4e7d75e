//! Packs the evidence of some nodes into a tar.gz that every command reads like their directories.
//!
//! A bundle has the directories as they are, except that one file of summaries takes the place of a
//! log directory's partitions. It is masked unless secrets are to be revealed. `docs/copying.md`
//! describes the layout.

mod archive;
mod contents;
mod doubts;
mod gzip;
mod mask_log;
mod mask_side_files;
mod reading_cost;

pub use contents::BundleContents;

use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::Timestamp;
use crate::base::problem::Code;
use crate::base::text::JsonTime;
use crate::evidence::log_dirs::{
    LogDir, PartitionDir, PartitionSummary, TopicIdFile, UNFINISHED_APPLY_MARKER,
};
use crate::evidence::series::BUNDLE_PERIODS;
use crate::evidence::{
    Manifest, Sighting, find_denied_partitions, format_described_configs, reread_mismatches,
};
use crate::image::Progress;
use crate::log::{
    BUNDLED_DESCRIBED_CONFIGS, BUNDLED_PARTITIONS_DIR, BUNDLED_PARTITIONS_FILE, BaseSnapshot,
    BatchEntry, FileContent, FileKind, LOG_DIR_ONLY_FILES, LeaderEpochs, LiveProbe, Log,
    LogOptions, MASKED_MARKER_FILE, METADATA_DIR, METADATA_DIR_SIDE_FILES, ScannedFile,
    ServerProperties, file_name, may_be_log_file, parse_log_file_offset, scan_and_salvage_file,
};
use crate::record::masks::MASK_BYTE;
use crate::record::schema::Schemas;
use crate::source::{LinkError, Links, Storage};
use archive::ArchiveWriter;
use contents::PartKind;
use mask_side_files::{LEFT_OUT_PLACEHOLDER, mask_server_properties};
use rayon::prelude::*;
use reading_cost::ReadingCost;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// How often a directory is listed again because a file vanished.
const MAX_LISTING_ATTEMPTS: u32 = 10;
/// The limit for a file that is not parsed as a log, such as an index or an offset checkpoint.
const MAX_OTHER_FILE_BYTES: u64 = 256 << 20;
/// What a partition counts for in the progress, which is in bytes.
const PROGRESS_BYTES_PER_PARTITION: usize = 4 << 10;

/// How a bundle is written.
#[derive(Clone, Debug)]
pub struct BundleOptions {
    /// Whether to copy the metadata exactly, with its secrets.
    pub reveal: bool,
    /// The name of the top directory.
    pub top_dir_name: String,
    /// The time in the manifest.
    pub created_at: Timestamp,
    /// How the inputs are read.
    pub log_options: LogOptions,
}

/// What was packed.
#[derive(Debug, Default)]
pub struct BundleSummary {
    /// The number of partition directories.
    pub partition_count: usize,
    /// Files and partitions that could not be read, or were left out. The bundle shows that too.
    pub warnings: Vec<Error>,
    /// Whether one of those is a file that a backup needs, such as a segment of the metadata.
    pub lacks_metadata: bool,
    /// The size of the segments that crashed brokers would check, and that were not read.
    pub unchecked_bytes: u64,
}

/// Why a bundle is incomplete. Its last bytes are then not written, so that no reader takes it as
/// complete.
#[derive(Debug, thiserror::Error)]
pub enum BundleError {
    /// An input cannot be read.
    #[error(transparent)]
    Read(#[from] Error),
    /// The output cannot be written, or the progress cancelled.
    #[error(transparent)]
    Write(#[from] io::Error),
}

type PackResult = std::result::Result<(), BundleError>;

/// Writes a bundle. It changes no input and takes no lock, so the nodes may be running.
///
/// # Errors
/// When the user may not read a file, or the output cannot be written.
pub fn write_bundle(
    contents: &BundleContents,
    options: &BundleOptions,
    out: &mut dyn Write,
    progress: &dyn Progress,
) -> std::result::Result<BundleSummary, BundleError> {
    if options.reveal
        && let Some(path) = contents.first_masked_input.as_deref()
    {
        return Err(Error::io(
            io::Error::other("it is masked, so --reveal cannot make a backup of it"),
            path,
        )
        .into());
    }
    let mut archive =
        ArchiveWriter::new(out, &options.top_dir_name, options.created_at, !options.reveal)?;
    archive.add_top_dir()?;
    let mut packer = Packer {
        archive,
        options,
        progress,
        storage: Storage::Disk,
        sighting: None,
        log: None,
        reading_cost: ReadingCost::default(),
        checks_unflushed_segments: contents.checks_unflushed_segments,
        summary: BundleSummary::default(),
    };
    let base = contents.common_ancestor();
    packer.pack_periods(contents, &base)?;
    for ((part, bundled_path), path) in &contents.source_path_by_part {
        let name = bundled_path.strip_prefix(&base).unwrap_or(bundled_path);
        packer.storage = options.log_options.open_storage(path)?;
        packer.sighting = contents.sightings.get(bundled_path);
        match part {
            PartKind::MetadataDir => packer.pack_metadata_dir(path, name)?,
            PartKind::LogDir => packer.pack_log_dir(path, name)?,
            PartKind::TopLevelFiles => packer.pack_top_level_files(path, name)?,
            PartKind::LogFile => packer.pack_log_file(path, name)?,
            PartKind::SideFile => packer.pack_file(path, name, packer.load(path))?,
            PartKind::Config => {
                packer.pack_config(path, name, contents.given_config_paths.contains(path))?;
            }
        }
    }
    packer.pack_other_configs(contents)?;
    for places in &contents.unformatted_and_first_dirs {
        let [disk, owner] = places
            .each_ref()
            .map(|place| place.strip_prefix(&base).unwrap_or(place).to_string_lossy());
        packer.archive.manifest.disk_owners.insert(disk.into(), owner.into());
    }
    let manifest = &mut packer.archive.manifest;
    manifest.full_disks = by_bundled_name(&contents.full_disks, &base);
    manifest.places = by_bundled_name(&contents.entries, &base);
    manifest.doubts = by_bundled_name(&contents.doubts, &base);
    packer.archive.finish(packer.reading_cost.total())?;
    Ok(packer.summary)
}

/// `base` is the place that becomes the top of the bundle.
fn by_bundled_name<T: Clone>(by_place: &BTreeMap<PathBuf, T>, base: &Path) -> BTreeMap<String, T> {
    let name = |place: &Path| Manifest::file_key(place.strip_prefix(base).unwrap_or(place));
    by_place.iter().map(|(place, value)| (name(place), value.clone())).collect()
}

/// A file that has been read, so that it no longer matters if it vanishes.
enum LoadedFile {
    Log(FileContent, Box<ScannedFile>),
    /// Without the zeros at its end, which an archive can supply in any number.
    Other {
        start: Vec<u8>,
        size: usize,
    },
}

impl LoadedFile {
    fn other(bytes: &[u8]) -> Self {
        const ZEROS: [u8; 4096] = [0; _];
        let mut start = bytes;
        while let Some(shorter) = start.strip_suffix(&ZEROS) {
            start = shorter;
        }
        Self::Other { start: start.to_vec(), size: bytes.len() }
    }
}

struct Packer<'a> {
    archive: ArchiveWriter<'a>,
    options: &'a BundleOptions,
    progress: &'a dyn Progress,
    /// Where the current part is.
    storage: Storage,
    /// Set if the node of the current part runs.
    sighting: Option<&'a Sighting>,
    /// The log whose files are being masked. It shows which of their records change a secret.
    log: Option<Log>,
    reading_cost: ReadingCost,
    checks_unflushed_segments: bool,
    summary: BundleSummary,
}

impl Packer<'_> {
    fn advance_progress(&self, bytes: usize) -> io::Result<()> {
        if self.progress.advance(bytes) { Ok(()) } else { Err(io::Error::other("stopped")) }
    }

    /// Comes first, so that a reader can stop there. A bundle without it is searched instead.
    fn pack_periods(&mut self, contents: &BundleContents, base: &Path) -> io::Result<()> {
        let mut periods = BTreeMap::new();
        for (part, place) in contents.source_path_by_part.keys() {
            if !matches!(part, PartKind::MetadataDir | PartKind::LogFile) {
                continue;
            }
            let name = place.strip_prefix(base).ok().and_then(Path::to_str);
            let Some((name, period)) = name.zip(contents.periods.get(place)) else { return Ok(()) };
            periods.insert(name, period);
        }
        self.archive.add_file(Path::new(BUNDLE_PERIODS), None, &serde_json::to_vec(&periods)?)
    }

    /// Comes before the files of a directory, so that even a part of a bundle has it.
    fn mark_as_masked(&mut self, dir: &Path) -> io::Result<()> {
        if self.options.reveal {
            Ok(())
        } else {
            self.archive.add_file(&dir.join(MASKED_MARKER_FILE), None, &[])
        }
    }

    fn pack_metadata_dir(&mut self, dir: &Path, name: &Path) -> PackResult {
        let refuse_link = |link: &Path, next_step| {
            Error::unusable(&LinkError::Refused.to_string(), next_step, Location::file(link))
        };

        // Leaving it out would make the node look as if it had lost its metadata.
        if dir.ends_with(METADATA_DIR) && self.storage.is_link(dir) {
            return Err(refuse_link(dir, "to pack the metadata, pass the link's target").into());
        }
        for path in self.storage.list(dir).unwrap_or_default() {
            let is_loaded = path.extension().is_some_and(|end| end == "log" || end == "checkpoint");
            if is_loaded && self.is_live_link(&path) {
                return Err(refuse_link(&path, "replace it with a copy of its target").into());
            }
        }

        let mut loaded = self.load_dir(dir);
        if let Some(probe) = self.live_probe() {
            reread_mismatches(
                probe,
                &mut loaded,
                |loaded| self.find_changed_files(dir, loaded.as_deref().unwrap_or_default()),
                |loaded, _| *loaded = self.load_dir(dir),
            );
        }
        let loaded = loaded?;
        // Only now, so that it has every record that was loaded from a running node.
        self.open_log(dir);

        if let Some(sighting) = self.sighting {
            let time = JsonTime(sighting.time).to_string();
            self.archive.manifest.running.insert(Manifest::file_key(name), time);
        }
        self.archive.add_dir(name, self.storage.permissions(dir))?;
        self.mark_as_masked(name)?;
        let sizes = loaded
            .iter()
            .map(|(_, file)| if let Ok(LoadedFile::Log(_, file)) = file { file.size } else { 0 });
        self.progress.set_total(sizes.sum::<u64>() as usize);
        for (path, file) in loaded {
            let name = name.join(path.file_name().unwrap_or_default());
            if self.storage.is_non_regular(&path) {
                self.archive.add_dir(&name, None)?;
            } else {
                self.pack_file(&path, &name, file)?;
            }
        }
        Ok(())
    }

    /// If this fails, no record is marked, and so each secret counts as set again.
    fn open_log(&mut self, path: &Path) {
        self.log = None;
        if !self.options.reveal {
            let mut options = self.options.log_options.clone();
            options.base = BaseSnapshot::EarliestWithDeleted;
            options.internal.series = None;
            self.log = Log::open(path, &options).ok();
        }
    }

    fn is_live_link(&self, path: &Path) -> bool {
        self.storage.is_link(path) && self.storage.is_file(path)
    }

    /// `None` unless Kafka is running on the current part.
    fn live_probe(&self) -> Option<&dyn LiveProbe> {
        if self.sighting?.is_from_bundle {
            return None;
        }
        self.options.log_options.internal.live_probe.as_deref()
    }

    /// The files of a metadata directory that were read in the middle of a change.
    fn find_changed_files(
        &self,
        dir: &Path,
        loaded: &[(PathBuf, Result<LoadedFile>)],
    ) -> BTreeSet<PathBuf> {
        let mut changed = BTreeSet::from_iter(self.storage.list(dir).unwrap_or_default());
        let mut log_end = None;
        for (path, file) in loaded {
            changed.remove(path);
            if let Ok(LoadedFile::Log(FileContent::Segment, segment)) = file {
                log_end = log_end.max(segment.entries.last().map(BatchEntry::next_offset));
                if segment.tail_start.0 < segment.size {
                    changed.insert(path.clone());
                }
            }
        }

        // There was an election after the segments were read.
        if let Ok(Some(epochs)) = LeaderEpochs::load(&self.storage, dir, Links::Refuse)
            && epochs.entries.last().map(|(_, start)| *start) > log_end
        {
            changed.insert(epochs.path.to_path_buf());
        }
        changed
    }

    /// Reads all files of a directory, and starts again if one vanishes. The order of their names
    /// puts `quorum-state` and the epochs last, so they are never behind the log.
    fn load_dir(&self, dir: &Path) -> Result<Vec<(PathBuf, Result<LoadedFile>)>> {
        for _ in 0..MAX_LISTING_ATTEMPTS {
            let mut paths = self.storage.list(dir).map_err(|error| Error::io(error, dir))?;
            paths.retain(|path| !file_name(path).ends_with("server.properties"));
            paths.sort();
            let loaded: Vec<_> =
                paths.into_iter().map(|path| (path.clone(), self.load(&path))).collect();
            let has_vanished = |(path, file): &(PathBuf, Result<LoadedFile>)| {
                file.as_ref().is_err_and(Error::is_not_found) && !self.storage.is_link(path)
            };
            if !loaded.iter().any(has_vanished) {
                return Ok(loaded);
            }
        }
        Err(Error::new(ErrorKind::DirKeepsChanging, Location::file(dir)))
    }

    fn load(&self, path: &Path) -> Result<LoadedFile> {
        let name = file_name(path);
        let is_index = parse_log_file_offset(name.trim_end_matches(".deleted")).is_some();
        let is_known = is_index
            || LOG_DIR_ONLY_FILES.contains(&&*name)
            || METADATA_DIR_SIDE_FILES.contains(&&*name);
        if self.storage.is_non_regular(path) {
            return Err(Error::io(io::Error::other("not a regular file"), path));
        } else if self.is_live_link(path) {
            return Err(Error::io(io::Error::other(LinkError::Refused), path));
        } else if may_be_log_file(path) {
            return self.load_log(path);
        } else if !is_known {
            // It could hold anything, even messages.
            let is_empty = self.storage.size(path) == Some(0);
            return Ok(LoadedFile::other(if is_empty { &[] } else { LEFT_OUT_PLACEHOLDER }));
        }
        // Never mapped: Kafka shrinks an index when it rolls the segment.
        let read = self.storage.read(path, MAX_OTHER_FILE_BYTES, Links::Refuse);
        Ok(LoadedFile::other(&read.map_err(|error| Error::io(error, path))?))
    }

    fn load_log(&self, path: &Path) -> Result<LoadedFile> {
        let (content, file) =
            scan_and_salvage_file(&self.storage, path, &self.options.log_options)?;
        Ok(LoadedFile::Log(content, Box::new(file)))
    }

    fn pack_file(&mut self, path: &Path, name: &Path, loaded: Result<LoadedFile>) -> PackResult {
        let permissions = self.storage.permissions(path);
        let reveal = self.options.reveal;
        let bytes = match loaded {
            Err(error) if error.as_permission_denied().is_some() => return Err(error.into()),
            Err(error) => {
                self.summary.warnings.push(error);
                self.summary.lacks_metadata |= !path.ends_with(".lock");
                return Ok(self.archive.add_unreadable(name)?);
            }
            Ok(LoadedFile::Other { start, size }) => {
                let mut bytes = vec![0; size];
                bytes[..start.len()].copy_from_slice(&start);
                if reveal { bytes } else { mask_side_files::mask_side_file(path, &bytes) }
            }
            Ok(LoadedFile::Log(FileContent::DataTopicLog, _)) => return Ok(()),
            Ok(LoadedFile::Log(content, file)) => {
                self.advance_progress(file.size as usize)?;
                let is_metadata = file.entries.iter().any(BatchEntry::is_valid_v2);
                let is_named = FileKind::find_in_name(&file_name(path)).is_some();
                if reveal {
                    self.reading_cost.add(name, &file);
                }
                if reveal && is_metadata {
                    return Ok(self.archive.add_file(name, permissions, file.bytes())?);
                }
                // A file that was given through a link is copied only if it proves to be metadata.
                if reveal
                    && is_named
                    && let Ok(bytes) = self.storage.read(path, file.size, Links::Refuse)
                {
                    return Ok(self.archive.add_file(name, permissions, &bytes)?);
                }

                // Nothing may depend on the sizes in the original.
                let mut masked = ScannedFile::probe(path, self.mask(content, &file)?, 0);
                masked.kind = file.kind;
                self.reading_cost.add(name, &masked);
                if masked.has_padded_masks() {
                    self.archive.manifest.version = Manifest::VERSION;
                }
                return Ok(self.archive.add_file(name, permissions, masked.bytes())?);
            }
        };
        Ok(self.archive.add_file(name, permissions, &bytes)?)
    }

    fn mask(&self, content: FileContent, file: &ScannedFile) -> Result<Vec<u8>> {
        // Blanking what is only over our own limit would make it look damaged.
        if let Some(defect) =
            file.batch_defects.stored().iter().find(|defect| defect.code == Code::BatchTooLarge)
        {
            return Err(Error::io(io::Error::other(defect.summary.clone()), &file.path));
        }
        Ok(match content {
            FileContent::OtherKnownType(_) | FileContent::Archive(_) => {
                vec![MASK_BYTE; file.size as usize]
            }
            _ => mask_log::mask_log(
                file,
                self.log.as_ref(),
                self.options.log_options.schemas.as_deref().unwrap_or(Schemas::builtin()),
            ),
        })
    }

    fn pack_log_file(&mut self, path: &Path, name: &Path) -> PackResult {
        self.mark_as_masked(name.parent().unwrap_or(name))?;
        let loaded = self.load_log(path)?;
        let is_open = self.log.as_ref().is_some_and(|log| log.has_segment(path));
        if !is_open && matches!(loaded, LoadedFile::Log(FileContent::Segment, _)) {
            self.open_log(path);
        }
        self.pack_file(path, name, Ok(loaded))
    }

    fn pack_config(&mut self, path: &Path, name: &Path, is_given: bool) -> PackResult {
        if ServerProperties::is_link_in_log_dir(&self.storage, path) {
            self.summary.warnings.push(Error::io(io::Error::other(LinkError::Refused), path));
            return Ok(());
        }
        if !is_given && ServerProperties::is_link_out_of_its_dir(&self.storage, path) {
            let reason = "it is a link to another directory (pass it with --server-properties)";
            self.summary.warnings.push(Error::io(io::Error::other(reason), path));
            return Ok(());
        }

        let mut bytes = ServerProperties::read_bytes(&self.storage, path)?;
        let config = ServerProperties::parse(path, &bytes)?;
        let is_exact =
            self.options.reveal && (config.node_id().is_some() || !self.storage.is_link(path));
        if !is_exact {
            bytes = mask_server_properties(&config);
        }
        Ok(self.archive.add_file(name, self.storage.permissions(path), &bytes)?)
    }

    /// The output of `kafka-configs.sh` is never copied, not even to reveal secrets: a backup has
    /// no use for it.
    fn pack_other_configs(&mut self, contents: &BundleContents) -> PackResult {
        for (name, path) in &contents.other_config_paths {
            self.storage = self.options.log_options.open_storage(path)?;
            self.pack_config(path, Path::new(name), contents.given_config_paths.contains(path))?;
        }
        if let Some(bytes) = format_described_configs(&contents.static_configs) {
            self.archive.add_file(Path::new(BUNDLED_DESCRIBED_CONFIGS), None, &bytes)?;
        }
        Ok(())
    }

    /// Packs the files that Kafka keeps directly in a log directory.
    fn pack_top_level_files(&mut self, dir: &Path, name: &Path) -> PackResult {
        if self.storage.is_file(&dir.join("bootstrap.checkpoint")) {
            self.mark_as_masked(name)?;
        }
        let lock = dir.join(".lock");
        if self.storage.is_link(&lock) {
            let error = Error::io(io::Error::other(LinkError::Refused), &lock);
            self.pack_file(&lock, &name.join(".lock"), Err(error))?;
        } else if self.storage.is_file(&lock) {
            // Only its presence matters.
            self.archive.add_file(&name.join(".lock"), self.storage.permissions(&lock), &[])?;
        }
        for file in LOG_DIR_ONLY_FILES {
            match self.load(&dir.join(file)) {
                Err(error) if error.is_not_found() => {}
                // It is packed as an unexpected directory.
                _ if self.storage.is_dir(&dir.join(file)) => {}
                loaded => self.pack_file(&dir.join(file), &name.join(file), loaded)?,
            }
        }
        Ok(())
    }

    fn pack_log_dir(&mut self, path: &Path, name: &Path) -> PackResult {
        self.archive.add_dir(name, self.storage.permissions(path))?;
        // The offset checkpoints come first, so that they are not ahead of the partitions.
        self.pack_top_level_files(path, name)?;
        let mut dir = LogDir::read(path, &self.options.log_options)?;
        if self.live_probe().is_some() {
            dir.reread_changed_partitions(&self.options.log_options);
        }
        dir.is_locked |= self.sighting.is_some();
        if self.checks_unflushed_segments {
            dir.check_unflushed_segments(&self.options.log_options);
        }
        self.summary.unchecked_bytes =
            self.summary.unchecked_bytes.saturating_add(dir.unchecked_bytes());

        // Without it, the bundle would pass for a backup until a repair refuses it.
        if let Some((path, denied)) = find_denied_partitions(&dir).next() {
            return Err(
                Error::new(ErrorKind::PermissionDenied(denied), Location::file(path)).into()
            );
        }

        for other in dir.unexpected_dirs.iter().map(|other| Path::new(&**other)) {
            self.archive.add_dir(&name.join(other), self.storage.permissions(&path.join(other)))?;
        }
        self.pack_partition_summaries(&dir, name)?;
        // Of what `apply` left, a diagnosis needs to know whether it finished, and what it set
        // aside.
        for (_, backup) in &dir.recovery_backup_dirs {
            let name = name.join(backup.file_name().unwrap_or_default());
            self.archive.add_dir(&name, self.storage.permissions(backup))?;
            if self.storage.is_file(&backup.join(UNFINISHED_APPLY_MARKER)) {
                self.archive.add_file(&name.join(UNFINISHED_APPLY_MARKER), None, &[])?;
            }
            let old = backup.join("old");
            let is_linked = self.storage.is_link(backup) || self.storage.is_link(&old);
            if !is_linked
                && self.storage.is_dir(&old)
                && let Ok(old) = LogDir::read(&old, &self.options.log_options)
            {
                self.pack_partition_summaries(&old, &name.join("old"))?;
            }
        }
        Ok(())
    }

    fn pack_partition_summaries(&mut self, dir: &LogDir, name: &Path) -> PackResult {
        self.progress.set_total(dir.partitions.len() * PROGRESS_BYTES_PER_PARTITION);
        let mut lines = Vec::new();
        for chunk in dir.partitions.chunks(256) {
            let logs = chunk.par_iter().map(|partition| summarize_without_links(partition, dir));
            let logs: Vec<_> = logs.collect();
            for (partition, log) in chunk.iter().zip(logs) {
                if let Err(reason) = &log {
                    let path = dir.path.join(&*partition.name);
                    let is_on_disk = partition.summary.is_none();
                    // A running broker has renamed or deleted it.
                    if is_on_disk
                        && dir.storage.is_missing(&path)
                        && !partition.name.contains(char::REPLACEMENT_CHARACTER)
                    {
                        continue;
                    }
                    self.summary.warnings.push(Error::io(io::Error::other(reason.clone()), &path));
                }
                let mut partition = partition.clone();
                partition.summary = Some(log.into());
                if !dir.is_locked {
                    partition.producer_id_start = partition.find_producer_id_start(dir);
                }
                // The reason may quote the file.
                if let TopicIdFile::Malformed(reason) = &mut partition.topic_id
                    && !self.options.reveal
                {
                    *reason = String::from_utf8_lossy(LEFT_OUT_PLACEHOLDER).into();
                }
                serde_json::to_writer(&mut lines, &partition).map_err(io::Error::from)?;
                lines.push(b'\n');
                self.summary.partition_count += 1;
            }
            self.advance_progress(chunk.len() * PROGRESS_BYTES_PER_PARTITION)?;
        }
        if !lines.is_empty() {
            self.archive.add_file(
                &name.join(BUNDLED_PARTITIONS_DIR).join(BUNDLED_PARTITIONS_FILE),
                None,
                &lines,
            )?;
        }
        Ok(())
    }
}

/// The summary of a partition, or why the bundle cannot have it.
fn summarize_without_links(
    partition: &PartitionDir,
    dir: &LogDir,
) -> std::result::Result<PartitionSummary, String> {
    if partition.is_link() {
        return Err(LinkError::Refused.to_string());
    }
    let summary = partition.summarize(dir)?;
    match &summary.linked_file {
        Some(name) => Err(format!("{name}: {}", LinkError::Refused)),
        None => Ok(summary),
    }
}
