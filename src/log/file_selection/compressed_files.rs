//! Reads segments and snapshots that were compressed one by one as the files of one log.

use super::loader::LogLoader;
use crate::base::error::Result;
use crate::base::problem::Defects;
use crate::log::{DirListing, LogOptions};
use crate::source::{
    BUDGET_PER_INPUT_BYTE, INPUT_BYTES_IN_INITIAL_BUDGET, Overlay, Storage, decompressed_name,
    stop_at_limit,
};
use std::path::Path;
use std::sync::Arc;

/// A loader that can read all files of `listing`. Each compressed one is replaced there by its
/// content, under the path that this has when the file is opened by itself: `x.log.gz/x.log`.
pub(super) fn loader_for(
    storage: &Storage,
    path: &Path,
    listing: &mut DirListing,
    options: &LogOptions,
) -> Result<LogLoader> {
    let DirListing { segments, snapshots, compressed_files, .. } = listing;
    if compressed_files.is_empty() {
        return Ok(LogLoader::new(storage, path, None, options));
    }

    // Together they may expand as much as one archive of their size.
    let compressed_bytes: u64 = compressed_files.iter().filter_map(|it| storage.size(it)).sum();
    let extra_budget = compressed_bytes
        .saturating_sub(INPUT_BYTES_IN_INITIAL_BUDGET)
        .saturating_mul(BUDGET_PER_INPUT_BYTE);
    let mut remaining_bytes = options.base_decompression_budget.saturating_add(extra_budget);

    let mut overlay = Overlay::default();
    let mut defects = Defects::default();
    let segments = segments.iter_mut().map(|(_, file)| file);
    for file in segments.chain(snapshots.iter_mut().map(|(.., file)| file)) {
        if !compressed_files.contains(file) {
            continue;
        }

        let archive = Storage::for_path(file, &options.archives, options.archive_options())?;
        let content = file.join(decompressed_name(file));
        remaining_bytes = remaining_bytes
            .checked_sub(archive.size(&content).unwrap_or(0))
            .ok_or_else(|| stop_at_limit(file))?;
        defects.extend(archive.archive_defects(file));
        overlay.copy_from(file, archive, file);
        *file = content;
    }

    let storage = Storage::Overlay(Arc::new(storage.clone()), Arc::new(overlay));
    let mut loader = LogLoader::new(&storage, path, None, options);
    loader.limits.lease.budget().add(extra_budget);
    loader.log.defects.extend(defects);
    Ok(loader)
}
