//! Opens the logs of many nodes on all cores.

use crate::base::error::Result;
use crate::log::{Log, LogOptions};
use rayon::prelude::*;
use std::path::{Path, PathBuf};

/// Opens each path, and returns what `inspect` makes of it, in the same order.
pub(in crate::evidence) fn open_logs<T: Send>(
    paths: &[PathBuf],
    options: &LogOptions,
    inspect: impl Fn(&Path, Result<Log>) -> T + Sync,
) -> Vec<T> {
    let [first, others @ ..] = paths else { return Vec::new() };
    if others.is_empty() {
        return vec![inspect(first, Log::open(first, options))];
    }

    let progress = options.internal.copy_progress.as_deref();
    if let Some(progress) = progress {
        progress.add_to_total(paths.len() as u64);
    }
    let open = |path: &Path| {
        let log = Log::open(path, options);
        if let Some(progress) = progress {
            progress.advance();
        }
        log
    };

    for group in group_by_archive(paths, options) {
        let storage = options.open_storage(&group[0]).unwrap_or_default();
        if let Some(archive) = storage.archive() {
            archive.inflate_segments_in(group);
        }
    }

    // The first log is decoded by itself and stays open, so that the others are only compared.
    let log = open(first);
    let _reference = log.as_ref().ok().cloned();
    let mut results = vec![inspect(first, log)];
    let groups = group_by_archive(others, options).into_par_iter().with_max_len(1);
    results.par_extend(groups.flat_map_iter(|it| it.iter().map(|path| inspect(path, open(path)))));
    results
}

/// The logs of an archive draw on one budget. If it runs out, the same log must fail each time, so
/// they are opened in order.
fn group_by_archive<'a>(paths: &'a [PathBuf], options: &LogOptions) -> Vec<&'a [PathBuf]> {
    let are_together = |one: &PathBuf, other: &PathBuf| {
        let storage = options.open_storage(one).unwrap_or_default();
        storage.archive().is_some_and(|archive| other.starts_with(archive.path()))
    };
    paths.chunk_by(are_together).collect()
}
