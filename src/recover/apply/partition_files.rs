//! The files that a plan replaces or sets aside inside partition directories.

use super::dir_handle::{DirHandle, current_uid, refuse_changed};
use super::disk::DiskRepair;
use super::matching::Checksums;
use super::owner::Owner;
use crate::evidence::log_dirs::PartitionSummary;
use crate::log::{LogOptions, PartitionMetadata, ReadDepth};
use crate::plan::repair::{name_without_suffix, refuse_unreadable};
use crate::recover::checksums::partition_checksum;
use crate::recover::plan_file::PARTITION_METADATA;
use crate::recover::{Reason, Refusal};
use crate::source::{Overlay, Storage};
use rustix::fs::OFlags;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::sync::Arc;

impl DiskRepair<'_> {
    /// The names of those files, by the name that their directory had before the repair.
    pub(super) fn mended_dirs(&self) -> BTreeMap<&str, Vec<&str>> {
        let paths = self.replaced_files().chain(self.plan.set_aside.iter().map(String::as_str));
        let mut dirs = BTreeMap::<_, Vec<_>>::new();
        for (dir, file) in paths.filter_map(|path| path.split_once('/')) {
            dirs.entry(dir).or_default().push(file);
        }
        dirs
    }

    /// The directory may have lost its suffix by now.
    pub(super) fn present_name(&self, dir: &str) -> Result<String, Refusal> {
        match name_without_suffix(dir) {
            Some(plain) if !self.dir().has(dir)? => Ok(plain),
            _ => Ok(dir.to_owned()),
        }
    }

    /// Gives those directories the checksums that they would have with their old files.
    pub(super) fn restore_checksums_of_mended_dirs(
        &self,
        checksums: &mut Checksums,
    ) -> Result<(), Refusal> {
        if !self.is_staged()? {
            return Ok(());
        }
        for (dir, files) in self.mended_dirs() {
            if let Some(checksum) = checksums.get_mut(dir) {
                *checksum = self.checksum_with_old_files(dir, &files)?;
            }
        }
        Ok(())
    }

    fn checksum_with_old_files(&self, dir: &str, files: &[&str]) -> Result<u32, Refusal> {
        let root = &self.dir().path;
        let path = root.join(self.present_name(dir)?);
        let mut overlay = Overlay::default();
        for file in files {
            let name = format!("{dir}/{file}");
            let old = self.backup_path("old", &name);
            if self.dir().has(&old)? {
                overlay.copy_from(&path.join(file), Storage::Disk, &root.join(old));
            } else if self.plan.files.contains_key(&name)
                && !self.dir().has(&self.backup_path("new", &name))?
            {
                // The new file has moved in where there was none.
                overlay.remove(&path.join(file));
            }
        }

        let is_deep = self.plan.read_in_full.contains(dir);
        let options = LogOptions {
            overlay: Some(Arc::new(overlay)),
            partition_depth: if is_deep { ReadDepth::EveryBatch } else { ReadDepth::SegmentEnds },
            ..LogOptions::default()
        };
        let storage = options.open_storage(&path).map_err(|why| refuse_unreadable(&path, why))?;
        let file = PartitionMetadata::load(&storage, &path.join(PARTITION_METADATA)).ok().flatten();
        let summary =
            PartitionSummary::read(&path, &options).map_err(|why| refuse_unreadable(&path, why))?;
        Ok(partition_checksum(file.map(|file| file.topic_id), &summary))
    }
}

/// Reads a segment without its invalid bytes.
pub(super) struct ValidBytes<'a> {
    file: File,
    position: u64,
    /// The ranges that are yet to be skipped, in order.
    invalid: &'a [Range<u64>],
}

impl<'a> ValidBytes<'a> {
    pub(super) fn open(
        log_dir: &DirHandle,
        relative: &str,
        invalid: &'a [Range<u64>],
        owner: &Owner,
    ) -> Result<Self, Refusal> {
        let (dir, name) = log_dir.parent_and_name(relative)?;
        let path = dir.path.join(name);
        let file = dir.open_entry(name, OFlags::RDONLY)?;
        let found = file.metadata().map_err(|error| dir.refuse(name, error))?;
        if !found.is_file() || invalid.last().is_some_and(|last| last.end > found.len()) {
            return Err(refuse_changed(&path));
        }

        // By now it could be a hard link to a file that only we may read.
        let is_shared = found.gid() == owner.gid && found.mode() & 0o040 != 0;
        if current_uid() != owner.uid && found.uid() != owner.uid && !is_shared {
            let message = format!("{} does not belong to user {}", path.display(), owner.uid);
            return Err(Reason::WrongOwner.refuse(message, "give it to Kafka's user with chown"));
        }
        Ok(Self { file, position: 0, invalid })
    }
}

impl Read for ValidBytes<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while let Some((next, rest)) = self.invalid.split_first()
            && next.start <= self.position
        {
            self.position = self.position.max(next.end);
            self.invalid = rest;
        }

        let valid = self.invalid.first().map_or(u64::MAX, |next| next.start - self.position);
        let length = valid.min(buffer.len() as u64) as usize;
        let read = self.file.read_at(&mut buffer[..length], self.position)?;
        self.position += read as u64;
        Ok(read)
    }
}
