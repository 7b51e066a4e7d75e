//! The files that a plan replaces or sets aside inside partition directories.

use super::disk::DiskRepair;
use super::matching::Checksums;
use crate::evidence::log_dirs::PartitionSummary;
use crate::log::{LogOptions, PartitionMetadata};
use crate::plan::repair::{name_without_suffix, refuse_unreadable};
use crate::recover::Refusal;
use crate::recover::checksums::partition_checksum;
use crate::recover::plan_file::PARTITION_METADATA;
use crate::source::{Overlay, Storage};
use std::collections::BTreeMap;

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
            let is_written =
                self.plan.files.contains_key(&name) || self.plan.copied_batches.contains_key(&name);
            if self.dir().has(&old)? {
                overlay.copy_from(&path.join(file), Storage::Disk, &root.join(old));
            } else if is_written && !self.dir().has(&self.backup_path("new", &name))? {
                // The new file has moved in where there was none.
                overlay.remove(&path.join(file));
            }
        }

        let options = LogOptions::default().with_overlay(overlay);
        let storage = options.open_storage(&path).map_err(|why| refuse_unreadable(&path, why))?;
        let file = PartitionMetadata::load(&storage, &path.join(PARTITION_METADATA)).ok().flatten();
        let checked_from = self.plan.checked_from.get(dir).copied();
        let summary = PartitionSummary::read_checking_from(&path, &options, checked_from)
            .map_err(|why| refuse_unreadable(&path, why))?;
        Ok(partition_checksum(file.map(|file| file.topic_id), &summary))
    }
}
