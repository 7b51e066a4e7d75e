//! Decides which log a path means, for the command line and the browser alike.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::messages::MessageQueue;
use crate::base::text::join_and;
use crate::evidence::cluster_membership::describe_assumed_join;
use crate::evidence::partition_assessment::replaced_replicas::PartitionsInPaths;
use crate::evidence::series::Catalog;
use crate::evidence::{
    Cluster, Evidence, ForkKind, Manifest, ambiguous_copies_error, open_unless_damaged_bundle,
    retain_clusters_with_records,
};
use crate::history::Gap;
use crate::image::Needs;
use crate::image::rewind::open_log;
use crate::log::{BaseSnapshot, Break, Log, LogOptions, Moment, ReadDepth, TrustMode};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// What was found out about paths, so that each is searched once.
#[derive(Debug, Default)]
pub(crate) struct CopyCache {
    catalogs: Mutex<BTreeMap<Vec<PathBuf>, Arc<Catalog>>>,
    chosen: Mutex<BTreeMap<PathBuf, PathBuf>>,
}

/// Opens a path for a question about a single log, and picks a copy if it has several.
#[derive(Clone)]
pub(crate) struct LogOpener<'a> {
    pub(crate) options: LogOptions,
    /// A state in which this is unknown is an error.
    pub(crate) needs: Needs,
    /// The inputs, if there are several. The first stands for all.
    pub(crate) several_inputs: &'a [PathBuf],
    /// Whether a note names the chosen copy even if all copies are intact and agree.
    pub(crate) always_names_copy: bool,
    pub(crate) cache: &'a CopyCache,
    /// Gets unescaped notes on what was read, and what was not.
    pub(crate) notes: &'a MessageQueue,
}

impl LogOpener<'_> {
    /// Names the files that the user may expect to be part of `log`, but are not.
    pub(crate) fn note_unused_files(&self, log: &Log) {
        const MAX_NOTES: usize = 10;
        let mut notes = log.describe_unused_files();
        if let more @ 2.. = notes.len().saturating_sub(MAX_NOTES) {
            notes.truncate(MAX_NOTES);
            notes.push(format!("ignored {more} more files in {}", log.path().display()));
        }
        for note in notes {
            self.add_remark(CaveatCode::NotRead, note);
        }
    }

    fn add_remark(&self, code: CaveatCode, summary: String) {
        self.notes.push_caveat(Caveat::remark(code, summary));
    }

    /// The copies in some paths, which are searched once.
    pub(crate) fn catalog(&self, paths: &[PathBuf]) -> Arc<Catalog> {
        let paths = self.all_inputs(paths);
        let mut catalogs = self.cache.catalogs.lock().unwrap_or_else(PoisonError::into_inner);
        let catalog = catalogs.entry(paths.to_vec()).or_insert_with(|| {
            Arc::new(Catalog::find(paths, &self.with_partitions_in(paths).options))
        });
        Arc::clone(catalog)
    }

    fn all_inputs<'p>(&'p self, paths: &'p [PathBuf]) -> &'p [PathBuf] {
        match paths {
            [path] if self.stands_for_several(path) => self.several_inputs,
            _ => paths,
        }
    }

    /// An opener whose logs can consult the partition directories in `paths`.
    fn with_partitions_in(&self, paths: &[PathBuf]) -> Self {
        let partitions = PartitionsInPaths::new(self.all_inputs(paths), &self.options);
        let mut opener = self.clone();
        opener.options.internal.partition_data = Some(Arc::new(partitions));
        opener
    }

    /// Whether `path` is the first of several inputs.
    pub(crate) fn stands_for_several(&self, path: &Path) -> bool {
        self.several_inputs.first().is_some_and(|first| first == path)
    }

    /// Names the copies that turned out not to be part of the history.
    pub(crate) fn note_left_out_copies(&self, paths: &[PathBuf]) {
        for note in self.catalog(paths).describe_left_out() {
            self.notes.push_unique(note);
        }
    }

    /// Opens copies from different times as one log. `None` if the paths have no such copies.
    pub(crate) fn open_series(
        &self,
        paths: &[PathBuf],
        base: BaseSnapshot,
    ) -> Result<Option<Arc<Log>>> {
        let catalog = self.catalog(paths);
        let Some(series) = catalog.main_series() else { return Ok(None) };
        series.check_newest_snapshot()?;

        // A question about the past need not unpack the newest copies.
        let is_past = series.repeats_a_node()
            && series.is_past(self.options.at.or(self.options.internal.period.to));
        let newest = if is_past || series.copy_count() == 1 {
            series.newest_path().to_owned()
        } else if let Some(path) = series.undisputed_newest_path() {
            path.to_owned()
        } else if let [path] = paths {
            self.choose_copy_cached(path)?
        } else {
            self.choose_copy(paths)?
        };

        let mut in_series = self.with_partitions_in(paths);
        in_series.options.internal.series = Some(catalog.clone());
        let log = in_series.open_single_copy(&newest, base);
        self.note_left_out_copies(paths);
        for note in catalog.describe_other_clusters(series) {
            self.add_remark(CaveatCode::NotRead, note);
        }

        let mut log = log?;
        if !is_past && !log.has_records_past_cutoff() {
            log = Arc::new(log.with_more_defects(catalog.find_lost_end(series, &newest)));
        }
        if series.repeats_a_node() {
            let count = series.copy_count();
            self.notes.push_unique(format!("these are {count} copies from different times"));
        }
        if let Some(gap) = Gap::after_cutoff(&log) {
            self.notes.push_unique(gap.to_string());
        }
        if log.has_ordinal_offsets() {
            let note = "these snapshots were renamed, so their offsets are unknown and are numbered in order";
            self.add_remark(CaveatCode::AssumedOrder, note.to_owned());
        }
        Ok(Some(log))
    }

    /// Opens a log. If the path has several copies that agree, opens the newest intact one, which
    /// reaches into the older ones.
    pub(crate) fn open(&self, path: &Path, base: BaseSnapshot) -> Result<Arc<Log>> {
        let paths = [path.to_owned()];
        let log = match self.open_series(&paths, base)? {
            Some(log) => log,
            None => self.with_partitions_in(&paths).open_best_copy(path, base)?,
        };

        let lost = self.catalog(&paths).find_lost_snapshots(&log);
        if lost.is_empty() || self.options.at.is_some() {
            return Ok(log);
        }
        Ok(Arc::new(log.with_more_defects(lost)))
    }

    fn open_best_copy(&self, path: &Path, base: BaseSnapshot) -> Result<Arc<Log>> {
        if !self.stands_for_several(path) {
            match self.open_single_copy(path, base) {
                Err(error)
                    if matches!(
                        error.kind(),
                        ErrorKind::MultipleMetadataDirs { .. } | ErrorKind::NoMetadata
                    ) => {}
                result => return result,
            }
        }
        self.open_single_copy(&self.choose_copy_cached(path)?, base)
    }

    /// Resolves a path with several copies to the chosen one.
    pub(crate) fn path_of_best_copy(&self, path: &Path) -> Result<PathBuf> {
        let found =
            self.options.open_storage(path).and_then(|files| crate::log::discover(&files, path));

        // Any error is reported when the path is opened.
        let found = found.unwrap_or_default();
        let may_have_several = self.stands_for_several(path)
            || found.metadata_dirs.len() > 1
            || !found.loose_files.is_empty()
            || (found.metadata_dirs.is_empty() && !found.archives.is_empty());
        if may_have_several { self.choose_copy_cached(path) } else { Ok(path.to_owned()) }
    }

    /// Chooses a copy once.
    fn choose_copy_cached(&self, path: &Path) -> Result<PathBuf> {
        let mut chosen = self.cache.chosen.lock().unwrap_or_else(PoisonError::into_inner);
        if !chosen.contains_key(path) {
            chosen.insert(path.to_owned(), self.choose_copy(&[path.to_owned()])?);
        }
        Ok(chosen[path].clone())
    }

    /// Opens a log; fails if the path has several.
    fn open_single_copy(&self, path: &Path, base: BaseSnapshot) -> Result<Arc<Log>> {
        let options = LogOptions { base, ..self.options.clone() };
        if self.options.internal.series.is_none() {
            open_unless_damaged_bundle(path, &options)?;
        }
        let log = open_log(path, &options)?.into_known(self.needs)?;
        let files = log.storage();
        if let Some(manifest) = Manifest::find_above(files, log.dir().unwrap_or(log.path())) {
            let checked = Manifest::load_and_verify_files(files, &manifest);
            checked.map_err(|message| Error::io(std::io::Error::other(message), &manifest))?;
        }
        self.check_offset_in_range(&log)?;
        self.note_unused_files(&log);
        if let Some(paths) = log.assumed_join() {
            self.add_remark(CaveatCode::AssumedOrder, describe_assumed_join(paths));
        }
        // Two inputs may each have such a note.
        let mut damage_note = log.damage_handling_note();
        if self.options.trust == TrustMode::AllReadable {
            damage_note = damage_note.map(|note| format!("{note} in {}", path.display()));
        }
        damage_note
            .into_iter()
            .chain(log.deleted_files_note())
            .for_each(|note| self.notes.push_unique(note));
        let denied: Vec<_> = log.unreadable_dirs().iter().map(|dir| dir.display()).collect();
        if !denied.is_empty() {
            self.add_remark(
                CaveatCode::NotRead,
                format!(
                    "not searched: {} (permission denied, and other copies may be there)",
                    join_and(&denied)
                ),
            );
        }
        Ok(Arc::new(log))
    }

    /// An offset past the end is a mistake. A time past the end is fine: the state was still the
    /// same.
    fn check_offset_in_range(&self, log: &Log) -> Result<()> {
        if log.segments().is_empty() {
            return Ok(());
        }

        match (self.options.at, log.end_offset()) {
            (Some(Moment::Offset(at)), Some(end)) if at >= end => {
                let message = format!(
                    "offset {at} is past the end of the log, which ends at {}",
                    end.plus(-1)
                );
                Err(Error::new(ErrorKind::OffsetPastEnd(message), Location::file(log.path())))
            }
            _ => Ok(()),
        }
    }

    /// Picks the newest intact copy, provided that all belong to one cluster and have not diverged.
    pub(crate) fn choose_copy(&self, paths: &[PathBuf]) -> Result<PathBuf> {
        let options = LogOptions { at: None, ..self.options.clone() }
            .with_partition_depth(ReadDepth::Listing);
        let Evidence { mut clusters, mut read_errors, non_kafka_path_errors, .. } =
            self.catalog(paths).collect_newest(&[], &options);
        retain_clusters_with_records(&mut clusters);
        let is_split = |cluster: &Cluster| {
            cluster.damaged_headers.is_empty()
                && cluster.forks.iter().any(|fork| fork.kind != ForkKind::UncommittedTail)
        };
        match clusters.as_slice() {
            [] => Err(read_errors
                .pop()
                .unwrap_or_else(|| Error::new(ErrorKind::NoMetadata, Location::default()))),
            [cluster] if !is_split(cluster) => {
                let path = cluster.best_node().log_path();
                let count = cluster.nodes.len();
                // A copy that is merely behind is normal.
                let has_odd_copy = !cluster.forks.is_empty()
                    || cluster.node_indexes().any(|index| cluster.is_damaged(index));
                if count > 1 && (has_odd_copy || self.always_names_copy) {
                    self.notes.push_unique(format!(
                        "reading {}, the newest intact of {count} copies: {}",
                        cluster.node_name(cluster.best_node_index),
                        path.display()
                    ));
                }
                if let Some(note) = cluster.describe_assumed_join() {
                    self.add_remark(CaveatCode::AssumedOrder, note);
                }
                if let Some(reason @ Break::DetachedAfter(_)) = cluster.find_break() {
                    self.add_remark(
                        CaveatCode::MissingRecords,
                        format!("this is not the latest state, because {reason}"),
                    );
                }
                read_errors
                    .iter()
                    .for_each(|error| self.notes.push_unique(format!("not read: {error}")));
                for error in &non_kafka_path_errors {
                    self.notes.push_unique(format!("ignored {error}"));
                }
                Ok(path)
            }
            all => Err(ambiguous_copies_error(all, paths)),
        }
    }
}
