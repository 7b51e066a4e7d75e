//! Copies of one cluster from different times, such as nightly backups, as one history.
//!
//! A [`Catalog`] knows the period of each copy. As `InternalOptions::series` it makes the newest
//! copy reach back through the older ones, so no command has to know about them. A diagnosis is
//! about the present, and gets only the newest copies.
//!
//! A restore, wipe or recovery ends one joined log and begins the next, because the offsets repeat
//! after it. `Log::former` leads back to the earlier one.

mod bridge;
mod findings;
mod foreign;
mod join;
mod lineage;
mod open;
mod period;
mod reader;
mod receipt;
mod reset;
mod snapshot_check;

pub(crate) use findings::{Findings, OtherConfigs};
pub(crate) use period::{BUNDLE_PERIODS, CopyPeriod};
pub(crate) use receipt::{CopyReceipt, Receipt};

use super::cluster_membership::is_join_assumed;
use super::copies::SupersededCopy;
use super::copies::placement::PathMatch;
use super::copies::restored_copy::{DatedCopy, find_restored_copies};
use super::{Cluster, Evidence, Node, collect};
use crate::base::error::Location;
use crate::base::ids::{NodeId, Offset};
use crate::base::problem::{Code, DataLoss, Defect, Defects};
use crate::base::sort::sort_by_key;
use crate::image::State;
use crate::log::{
    FileKind, Log, LogOptions, METADATA_DIR, Moment, Reset, ResetKind, ServerProperties,
    is_skipped_by_search,
};
use crate::source::Storage;
use itertools::Itertools as _;
use join::JoinedHistory;
use lineage::{CopyOverlaps, Lineage, Relation, find_reset_between};
use reader::CopyReader;
use snapshot_check::SnapshotCheck;
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// The copies of the metadata in some paths, by cluster.
#[derive(Debug)]
pub struct Catalog {
    paths: Vec<PathBuf>,
    reader: Arc<CopyReader>,
    series: Vec<Series>,
    /// Paths of which not even the period can be read.
    undated_paths: Vec<PathBuf>,
    /// The index of the series and of the copy, in each series that has more than its newest copy.
    extended_copies: HashMap<PathBuf, (usize, usize)>,
}

/// The copies that claim to be of one cluster. Their records decide when they are joined.
#[derive(Debug)]
pub struct Series {
    /// Never empty, the newest first.
    copies: Vec<LogCopy>,
    /// Whether all are snapshots that have lost their names, and with them their offsets.
    has_ordinal_offsets: bool,
    reader: Arc<CopyReader>,
    undisputed_newest: OnceLock<Option<NewestCopies>>,
    complete_history: Mutex<Option<Arc<JoinedHistory>>>,
    findings: Mutex<Findings>,
    overlaps: CopyOverlaps,
    /// `None` if nobody will ask what it finds.
    snapshot_check: Option<Mutex<SnapshotCheck>>,
    compared_nodes: OnceLock<()>,
}

/// The copies that are about the present, as indexes.
#[derive(Clone, Copy, Debug)]
struct NewestCopies {
    newest: usize,
    /// Copies from long before this one are superseded. It differs from `newest` right after a
    /// reset that a diagnosis can explain. See [`is_explained_by_diagnosis`].
    oldest_diagnosed: usize,
}

#[derive(Clone, Debug)]
struct LogCopy {
    /// A metadata directory, a snapshot, or the path that stands for a log of loose files.
    path: PathBuf,
    period: CopyPeriod,
}

impl LogCopy {
    fn begins_after(&self, moment: Option<Moment>) -> bool {
        moment.is_some_and(|moment| self.period.start().is_after(moment))
    }

    /// Whether older copies neither add to the history from this moment on nor contradict it.
    fn is_last_needed_from(&self, moment: Option<Moment>) -> bool {
        self.period.is_intact && moment.is_some_and(|moment| self.period.end().is_before(moment))
    }

    /// The copies of a node must come newest first.
    fn count_as_superseded(&self, cluster: &mut Cluster) {
        cluster.superseded_copy_count += 1;
        if let Some(id) = self.period.node_id.map(NodeId) {
            let last_record = self.period.end().time();
            let path = self.path.clone();
            cluster.superseded_copies.push(SupersededCopy { id, last_record, path });
        }
    }

    /// The canonical path of the directory that it is in.
    fn place(&self) -> Option<PathBuf> {
        Some(Storage::Disk.canonical(self.path.parent()?))
    }

    fn to_dated(&self) -> Option<DatedCopy> {
        let last_record = self.period.end().time();
        Some(DatedCopy { node_id: self.period.node_id?, place: self.place()?, last_record })
    }

    fn has_offsets(&self) -> bool {
        self.period.end().offset >= Offset(0)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Catalog {
    /// Searches the paths. A bundle that begins with its periods is not unpacked.
    pub fn find(paths: &[PathBuf], options: &LogOptions) -> Self {
        let (reader, copies) = CopyReader::find_copies(paths, options);
        let reader = Arc::new(reader);
        let undated_paths = reader.left_out().into_keys().collect();

        let by_cluster = foreign::group_by_cluster_id(copies, &reader);
        let series: Vec<_> =
            by_cluster.into_values().map(|copies| Series::new(copies, &reader)).collect();

        let mut extended_copies = HashMap::new();
        for (series_index, one) in series.iter().enumerate().filter(|(_, it)| it.adds_history()) {
            for (index, copy) in one.copies.iter().enumerate() {
                extended_copies.insert(copy.path.clone(), (series_index, index));
            }
        }
        Self { paths: paths.to_vec(), reader, series, undated_paths, extended_copies }
    }

    /// For a caller that wants only the joined records, and checks the snapshots itself.
    pub(super) fn without_snapshot_checks(mut self) -> Self {
        for series in &mut self.series {
            series.snapshot_check = None;
        }
        self
    }

    /// The cluster that most of the copies are of, if they are from different times.
    pub fn main_series(&self) -> Option<&Series> {
        let count: usize = self.series.iter().map(Series::copy_count).sum();
        let main = self.series.iter().find(|series| series.copy_count() * 2 > count)?;
        let has_rival = self.series.iter().filter(|series| series.repeats_a_node()).count() > 1;
        (!has_rival && (main.repeats_a_node() || main.adds_history())).then_some(main)
    }

    /// The log directory, metadata directory or snapshot of every copy.
    pub(crate) fn copy_dirs(&self) -> impl Iterator<Item = &Path> {
        let copies = self.series.iter().flat_map(|series| &series.copies);
        copies.map(|LogCopy { path, period }| match path.parent() {
            Some(log_dir) if period.node_id.is_some() && path.ends_with(METADATA_DIR) => log_dir,
            _ => path,
        })
    }

    /// A defect for each unusable copy that is later than the one at `newest`, or may be. Without
    /// these, yesterday's state would pass for the present.
    pub(crate) fn find_lost_end(&self, series: &Series, newest: &Path) -> Defects {
        let mut defects = Defects::default();
        let Some(used) = series.copies.iter().find(|copy| copy.path == newest) else {
            return defects;
        };
        for copy in series.copies.iter().filter(|it| it.period.ends_long_after(&used.period)) {
            let lost = used.period.end().offset.plus(1)..copy.period.end().offset.plus(1);
            let message = "this later copy is damaged, so the newest records are missing";
            let defect = Defect::new(Code::UnreadableFile, Location::file(&*copy.path), message)
                .identified_by(());
            defects.push(if lost.is_empty() {
                defect
            } else {
                defect.lost(DataLoss::from_offsets(lost))
            });
        }
        for path in &self.undated_paths {
            let message = "this copy cannot be read, and may have the newest records";
            let defect = Defect::new(Code::UnreadableFile, Location::file(&**path), message);
            defects.push(defect.identified_by(()));
        }
        defects
    }

    /// A defect for each snapshot by itself that ends after `log`, and is damaged. Unlike the log
    /// of another node, it was not merely copied a moment later.
    pub(crate) fn find_lost_snapshots(&self, log: &Log) -> Defects {
        let copies = self.series.iter().flat_map(|series| &series.copies);
        let damaged = copies.filter(|copy| !copy.period.is_intact).map(|copy| &copy.path);

        let mut defects = Defects::default();
        for path in damaged.chain(&self.undated_paths) {
            let end = FileKind::from_finished_snapshot_path(path).and_then(FileKind::snapshot_end);
            let location = Location::file(&**path);
            let is_reported = log.defects().stored().iter().any(|it| it.location == location);
            if end > log.end_offset() && !is_reported {
                let message = "this later snapshot is damaged, so the newest records are missing";
                defects
                    .push(Defect::new(Code::UnreadableFile, location, message).identified_by(()));
            }
        }
        defects
    }

    /// The path of each file that may hold a copy and was not read, followed by the reason.
    pub(crate) fn describe_unread_files(&self) -> Vec<String> {
        self.reader.unread_files()
    }

    /// A sentence for each copy that was found so far not to be part of a history.
    pub(crate) fn describe_left_out(&self) -> Vec<String> {
        if !self.series.iter().any(|series| series.repeats_a_node() || series.adds_history()) {
            return Vec::new();
        }
        let left_out = self.reader.left_out();
        left_out.iter().map(|(path, reason)| describe_left_out(path, reason)).collect()
    }

    /// The same for the copies of all clusters but one.
    pub(crate) fn describe_other_clusters(&self, main: &Series) -> Vec<String> {
        let mut notes = Vec::new();
        for series in self.series.iter().filter(|series| !std::ptr::eq(*series, main)) {
            for copy in &series.copies {
                let reason = match &copy.period.cluster_id {
                    Some(id) => format!("it is from another cluster ({id})"),
                    None => "there is no evidence that it is from this cluster".to_owned(),
                };
                notes.push(describe_left_out(&copy.path, &reason));
            }
        }
        notes
    }

    /// Like [`collect`], but without the copies that newer ones have superseded. These would look
    /// like nodes that have fallen behind.
    pub(crate) fn collect_newest(
        &self,
        configs: &[ServerProperties],
        options: &LogOptions,
    ) -> Evidence {
        let options = &options.covering(&self.paths);
        let mut selection = PathSelection::default();
        for series in &self.series {
            let (backups, current) = series.split_backups(configs);
            selection.above_superseded.extend(backups.iter().flat_map(|it| it.path.ancestors()));
            selection.above_current.extend(current.iter().flat_map(|it| it.path.ancestors()));
        }
        for path in &self.paths {
            selection.add(path, options);
        }

        let mut evidence = collect(&selection.paths, configs, options);
        if selection.above_superseded.is_empty() {
            return evidence;
        }
        evidence.non_kafka_path_errors.retain(|error| {
            self.paths.iter().any(|path| error.location().file.as_deref() == Some(path))
        });
        for cluster in &mut evidence.clusters {
            let path = cluster.best_node().log.path();
            if let Some(series) = self.series.iter().find(|series| series.contains(path)) {
                let (backups, _) = series.split_backups(configs);
                for copy in backups {
                    copy.count_as_superseded(cluster);
                }
            }
        }
        evidence
    }
}

/// Sorts copies by time, newest first. Those that were taken together keep their order.
fn sort_by_night(copies: Vec<LogCopy>) -> Vec<LogCopy> {
    let mut ranked: Vec<_> = copies.into_iter().enumerate().collect();
    sort_by_key(&mut ranked, |(_, copy)| Reverse(copy.period.end().time_ms));

    let mut sorted = Vec::new();
    while let Some((_, newest)) = ranked.first() {
        let count = ranked.partition_point(|(_, it)| !newest.period.ends_long_after(&it.period));
        let night = ranked.drain(..count).sorted_by_key(|(rank, _)| *rank);
        sorted.extend(night.map(|(_, copy)| copy));
    }
    sorted
}

/// Whether a diagnosis of the `former` log together with its successor recognizes the reset. If so,
/// it can say what would happen if the former log were started by mistake.
fn is_explained_by_diagnosis(reset: Reset, former: Arc<Log>) -> bool {
    match reset.kind {
        ResetKind::StartedOver | ResetKind::Repaired => true,
        // Among several voters, it would take the two logs for the sides of a split brain.
        ResetKind::RolledBack | ResetKind::Replaced => {
            State::read(former).image().quorum().voter_ids().len() == 1
        }
    }
}

fn describe_left_out(path: &Path, reason: &str) -> String {
    format!("{} is left out of the history: {reason}", path.display())
}

/// Leaves out each directory that has only superseded copies, with the disks and configs in it.
#[derive(Default)]
struct PathSelection<'a> {
    above_superseded: HashSet<&'a Path>,
    above_current: HashSet<&'a Path>,
    paths: Vec<PathBuf>,
}

impl PathSelection<'_> {
    fn add(&mut self, path: &Path, options: &LogOptions) {
        if !self.above_superseded.contains(path) {
            self.paths.push(path.to_owned());
            return;
        }
        if !self.above_current.contains(path) {
            return;
        }

        let storage = options.open_storage(path).unwrap_or_default();
        let is_log_dir = storage.is_file(&path.join("meta.properties"))
            && storage.is_dir(&path.join(METADATA_DIR));
        match storage.list(path) {
            Ok(children) if !is_log_dir => {
                for child in children.iter().sorted() {
                    if !is_skipped_by_search(&storage, child) {
                        self.add(child, options);
                    }
                }
            }
            _ => self.paths.push(path.to_owned()),
        }
    }
}

impl Series {
    fn new(mut copies: Vec<LogCopy>, reader: &Arc<CopyReader>) -> Self {
        let has_ordinal_offsets = !copies.iter().any(LogCopy::has_offsets);
        if has_ordinal_offsets {
            sort_by_key(&mut copies, |copy| (copy.period.epoch, copy.period.end().time_ms));
            for (copy, number) in copies.iter_mut().zip(1..) {
                copy.period.latest.first.offset = Offset(number);
                copy.period.latest.last.offset = Offset(number);
            }
        }
        for copy in copies.extract_if(.., |copy| !copy.has_offsets()) {
            let reason = "the snapshot was renamed, and only its original name gives its offset";
            reader.leave_out(&copy.path, reason.to_owned());
        }

        // Raft orders logs by epoch and offset. One that is ahead of a much later copy is from
        // before the cluster was formatted again or restored.
        let latest = copies.iter().map(|copy| &copy.period).max_by_key(|it| it.end().time_ms);
        let latest = latest.cloned();
        sort_by_key(&mut copies, |LogCopy { path, period }| {
            let is_recent = !latest.as_ref().is_some_and(|it| it.ends_long_after(period));
            let end = (is_recent, period.epoch, period.end().offset);
            (Reverse(end), period.start().offset, path.clone())
        });
        if copies.array_windows().any(|[older, newer]| newer.period.ends_long_after(&older.period))
        {
            copies = sort_by_night(copies);
        }

        let mut series = Self {
            copies,
            has_ordinal_offsets,
            reader: Arc::clone(reader),
            undisputed_newest: OnceLock::new(),
            complete_history: Mutex::default(),
            findings: Mutex::default(),
            overlaps: CopyOverlaps::default(),
            snapshot_check: Some(Mutex::default()),
            compared_nodes: OnceLock::new(),
        };
        if series.repeats_a_node() {
            series.sort_around_resets();
        }
        series
    }

    /// A copy that is ahead of a slightly later one is either from before a reset, or from before a
    /// clock went back. Only their records show which.
    fn sort_around_resets(&mut self) {
        let mut reset_times = Vec::new();
        for (ahead, behind) in self.copies.iter().tuple_windows() {
            if let Some(reset) = self.find_reset(ahead, behind) {
                reset_times.push(reset.to);
            }
        }
        sort_by_key(&mut self.copies, |copy| {
            reset_times.iter().filter(|time| copy.period.end().time() < **time).count()
        });
    }

    fn find_reset(&self, older: &LogCopy, newer: &LogCopy) -> Option<Reset> {
        if !newer.period.ends_after(&older.period) {
            return None;
        }
        let older_log = Arc::new(self.reader.open(&older.path).ok()?);
        let newer_log = Arc::new(self.reader.open(&newer.path).ok()?);
        let shared = self.overlaps.compare(&newer_log, &older_log);
        find_reset_between((&older_log, &older.period), (&newer_log, &newer.period), &shared)
    }

    fn new_lineage(&self) -> Lineage {
        Lineage::new(!self.repeats_a_node())
    }

    pub(crate) fn copy_count(&self) -> usize {
        self.copies.len()
    }

    fn cluster_id(&self) -> Option<&str> {
        self.copies.iter().find_map(|copy| copy.period.cluster_id.as_deref())
    }

    pub(crate) fn contains(&self, path: &Path) -> bool {
        self.copies.iter().any(|copy| copy.path == path)
    }

    /// Whether there are states from before the newest copy.
    fn adds_history(&self) -> bool {
        let newest = &self.copies[self.newest_intact_index()].period;
        if self.copies.len() == 1 {
            return !newest.earlier.is_empty() && newest.ranges().all(|it| it.first == it.last);
        }

        // After a reset, older copies have another history at the same offsets.
        self.has_backups()
            || self.copies.iter().any(|it| it.period.start().offset < newest.latest.first.offset)
    }

    /// Whether a node is here at several times. One copy of each node is a quorum, however far
    /// apart their logs end.
    pub(crate) fn repeats_a_node(&self) -> bool {
        let has_ids = self.copies.iter().any(|copy| copy.period.node_id.is_some());
        let mut newest_by_node = HashMap::new();
        for LogCopy { period, .. } in &self.copies {
            let newest = *newest_by_node.entry(period.node_id).or_insert(period);
            if newest.ends_long_after(period) && period.node_id.is_some() == has_ids {
                return true;
            }
        }
        false
    }

    /// Whether a node is here at several times, however close. Each has its own `server.properties`.
    pub(crate) fn has_backups(&self) -> bool {
        let mut first_by_node = HashMap::new();
        for LogCopy { period, .. } in self.copies.iter().filter(|it| it.period.node_id.is_some()) {
            if first_by_node.entry(period.node_id).or_insert(period).ends_after(period) {
                return true;
            }
        }
        self.repeats_a_node()
    }

    fn newest_intact_index(&self) -> usize {
        self.copies.iter().position(|copy| copy.period.is_intact).unwrap_or(0)
    }

    /// The newest intact copy, according to the periods alone.
    pub fn newest_path(&self) -> &Path {
        &self.copies[self.newest_intact_index()].path
    }

    /// Whether a moment is before the newest copy begins.
    pub(crate) fn is_past(&self, moment: Option<Moment>) -> bool {
        self.adds_history() && self.copies[self.newest_intact_index()].begins_after(moment)
    }

    /// The newest intact copy that can be read. `None` for a quorum, and if the latest copies
    /// contradict each other: only a diagnosis can choose among those.
    pub(crate) fn undisputed_newest_path(&self) -> Option<&Path> {
        Some(&self.copies[self.undisputed_newest()?.newest].path)
    }

    fn undisputed_newest(&self) -> Option<NewestCopies> {
        *self.undisputed_newest.get_or_init(|| self.find_undisputed_newest())
    }

    fn find_undisputed_newest(&self) -> Option<NewestCopies> {
        if !self.repeats_a_node() {
            return None;
        }

        let mut lineage = self.new_lineage();
        let mut newest = None;
        let mut newer_node: Option<Node> = None;
        for (index, copy) in self.copies.iter().enumerate().skip(self.newest_intact_index()) {
            let Some(log) = self.open_or_leave_out(copy) else { continue };
            let newest = *newest.get_or_insert(index);
            let is_older = self.copies[newest].period.ends_long_after(&copy.period);

            // A copy that may be of another cluster must not be dropped as superseded.
            let node = Node::from_log(Arc::clone(&log));
            if newer_node.is_some_and(|newer| is_join_assumed(&newer, &node)) {
                return None;
            }
            newer_node = Some(node);

            match self.compare(&mut lineage, copy, &log) {
                Relation::Former(reset) if is_older => {
                    let is_explained = is_explained_by_diagnosis(reset, log);
                    let oldest_diagnosed = if is_explained { index } else { newest };
                    return Some(NewestCopies { newest, oldest_diagnosed });
                }
                Relation::Ancestor | Relation::Altered(_) | Relation::OverwrittenFrom(_)
                    if is_older =>
                {
                    break;
                }
                Relation::Ancestor | Relation::Altered(_) => {}
                _ => return None,
            }
        }
        newest.map(|newest| NewestCopies { newest, oldest_diagnosed: newest })
    }

    fn is_superseded(&self, copy: &LogCopy) -> bool {
        let oldest = self.undisputed_newest().map(|it| &self.copies[it.oldest_diagnosed]);
        oldest.is_some_and(|oldest| oldest.period.ends_long_after(&copy.period))
    }

    /// The backups, and the copies that Kafka may use. After a restore, that is a superseded one:
    /// `log.dirs` names it, or it lies among the other nodes. `configs` are the files that were
    /// given.
    fn split_backups(&self, configs: &[ServerProperties]) -> (Vec<&LogCopy>, Vec<&LogCopy>) {
        let dated: Vec<_> = self.copies.iter().filter_map(LogCopy::to_dated).collect();
        let restored = find_restored_copies(&dated);
        self.copies.iter().partition(|copy| {
            self.is_superseded(copy)
                && !self.is_configured(copy, configs)
                && restored.iter().all(|it| Some(&it.place) != copy.place().as_ref())
        })
    }

    /// Whether a `server.properties` names a copy rather than a newer one. No archive is opened.
    fn is_configured(&self, copy: &LogCopy, configs: &[ServerProperties]) -> bool {
        let Some(dir) = copy.place() else { return false };
        let Some(home) = dir.parent() else { return false };
        let found = ServerProperties::USUAL_PATHS
            .map(|name| ServerProperties::read_from_disk(&home.join(name)).ok());
        let mut files = configs.iter().filter(|it| it.is_file()).chain(found.iter().flatten());
        let Some(config) = files.find(|file| file.node_id() == copy.period.node_id) else {
            return false;
        };
        let Some(&configured) = config.metadata_and_log_dirs().first() else { return false };

        let own = PathMatch::new(configured, &dir);
        let twins = self.copies.iter().filter(|it| it.period.node_id == copy.period.node_id);
        let mut newer = twins.filter(|it| !self.is_superseded(it)).filter_map(LogCopy::place);
        own == PathMatch::Absolute
            || newer.any(|other| {
                PathMatch::new(configured, &other) < own
                    && (own == PathMatch::Relative || other.parent() == Some(home))
            })
    }

    fn open_or_leave_out(&self, copy: &LogCopy) -> Option<Arc<Log>> {
        match self.reader.open(&copy.path) {
            Ok(log) => Some(Arc::new(log)),
            Err(error) => {
                self.reader.leave_out(&copy.path, error.kind().to_string());
                None
            }
        }
    }
}
