//! Opens the files that are browsed.

use crate::answers::input::{InputDoubts, of_unread_files};
use crate::base::error::Error;
use crate::base::ids::{Offset, Timestamp};
use crate::base::sort::sorted_by_key;
use crate::evidence::combine_configs;
use crate::evidence::series::{Catalog, Findings};
use crate::evidence::{
    Cluster, Evidence, Node, PartitionsInPaths, ambiguous_copies_error,
    retain_clusters_with_records,
};
use crate::history::HistoryBounds;
use crate::image::{State, Timeline, TimelinePoint};
use crate::log::{DirListing, Log, LogOptions, Moment, ReadDepth, ServerProperties};
use crate::source::Storage;
use crate::tui::task::TaskProgress;
use std::cmp::Reverse;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// A timeline that background work can use.
pub(crate) type SharedTimeline = Arc<Mutex<Timeline>>;

/// How the files are read.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReadOptions {
    pub(crate) log: LogOptions,
    /// The files of `--server-properties`.
    pub(crate) server_properties: Vec<ServerProperties>,
}

impl ReadOptions {
    pub(crate) fn collect_evidence(
        &self,
        catalog: &Catalog,
        partition_depth: ReadDepth,
    ) -> Evidence {
        let options =
            LogOptions { at: None, ..self.log.clone() }.with_partition_depth(partition_depth);
        catalog.collect_newest(&self.server_properties, &options)
    }

    /// As `info` reads: a running broker is spared, unless `--deep` was given.
    fn depth_for_diagnosis(&self) -> ReadDepth {
        match self.log.internal.partition_depth {
            ReadDepth::EveryBatch => ReadDepth::EveryBatch,
            _ => ReadDepth::NewestSegment,
        }
    }
}

/// The files that are browsed.
#[derive(Debug, Default)]
pub(crate) struct Inputs {
    /// As the user gave them.
    pub(crate) paths: Vec<PathBuf>,
    /// The copies below them, newest first; empty if there is only one.
    pub(crate) copies_if_several: Vec<LogCopy>,
    /// The `server.properties` files that were given or found beside the nodes.
    pub(crate) server_properties: Vec<ServerProperties>,
    /// The server logs among the files, which the browser does not read.
    pub(crate) server_logs: Vec<PathBuf>,
    pub(crate) options: ReadOptions,
    /// Whether Kafka was running on the copy when it was opened.
    pub(crate) is_running: bool,
    /// Where the log ended when it was opened, if it is in a directory that Kafka could write to.
    pub(crate) log_end: Option<LogEnd>,
    /// The earliest time that the files have a state of.
    pub(crate) first_time: Option<Timestamp>,
    /// The time of the last record when the files were opened.
    pub(crate) last_time: Option<Timestamp>,
    /// None for a state without time travel.
    pub(crate) timeline: Option<SharedTimeline>,
    catalog: Option<Arc<Catalog>>,
    /// What opening found, until the first diagnosis takes it.
    preloaded_cluster: Mutex<Option<Cluster>>,
}

/// The end of a metadata directory's newest segment. It shows that Kafka runs where its lock
/// cannot be seen, as on some mounts.
#[derive(Clone, Debug)]
pub(crate) struct LogEnd {
    dir: PathBuf,
    base_offset_and_size: Option<(Offset, u64)>,
}

impl LogEnd {
    fn of_log(log: &Log) -> Option<Self> {
        if log.storage().archive().is_some() {
            return None;
        }
        Some(Self::read(log.dir()?))
    }

    fn read(dir: &Path) -> Self {
        let listing = DirListing::load(&Storage::Disk, dir).unwrap_or_default();
        let newest = listing.segments.last();
        let end = newest.and_then(|(offset, path)| Some((*offset, Storage::Disk.size(path)?)));
        Self { dir: dir.to_owned(), base_offset_and_size: end }
    }

    pub(crate) fn has_grown(&self) -> bool {
        Self::read(&self.dir).base_offset_and_size > self.base_offset_and_size
    }
}

/// One node's copy of the metadata.
#[derive(Clone, Debug)]
pub(crate) struct LogCopy {
    /// The metadata directory.
    pub(crate) path: PathBuf,
    pub(crate) node_id: Option<i32>,
    pub(crate) cluster_id: Option<String>,
    /// The offset and time of the last record, or why the copy cannot be read.
    pub(crate) last_record: Result<(Offset, Timestamp), String>,
}

impl Inputs {
    /// Opens `copy`, or else the newest copy below the paths.
    pub(super) fn open(
        paths: &[PathBuf],
        copy: Option<&Path>,
        options: &ReadOptions,
        progress: &TaskProgress,
    ) -> Result<(Self, TimelinePoint), Error> {
        let catalog = Arc::new(Catalog::find(paths, &options.log));
        // The first screen does not wait for the segments of the partitions.
        let mut evidence = options.collect_evidence(&catalog, ReadDepth::Listing);
        if evidence.clusters.is_empty() && !evidence.read_errors.is_empty() {
            return Err(evidence.read_errors.remove(0));
        }
        // Whichever of them were opened, it might not be the one that the user means.
        if evidence.clusters.iter().filter(|it| it.best_node().has_records()).count() > 1 {
            retain_clusters_with_records(&mut evidence.clusters);
            return Err(ambiguous_copies_error(&evidence.clusters, paths));
        }

        let mut copies = Vec::new();
        for cluster in &evidence.clusters {
            let nodes =
                cluster.nodes.iter().enumerate().filter(|(_, node)| !node.log.files().is_empty());
            let nodes = sorted_by_key(nodes, |(i, node)| {
                Reverse((*i == cluster.best_node_index, node.log_end()))
            });
            copies.extend(nodes.into_iter().map(|(_, node)| LogCopy::new(node)));
        }
        copies.extend(evidence.read_errors.iter().filter_map(|error| {
            let path = error.location().file.as_deref()?.to_owned();
            Some(LogCopy {
                path,
                node_id: None,
                cluster_id: None,
                last_record: Err(error.to_string()),
            })
        }));
        let newest = copies
            .first()
            .map(|copy| &copy.path)
            .or(paths.first())
            .map_or(Path::new(""), PathBuf::as_path);
        let path = copy.unwrap_or(newest);
        let mut nodes = evidence.clusters.iter().flat_map(|cluster| &cluster.nodes);
        let is_running = nodes.any(|node| node.is_live() && node.log.path() == path);
        let mut log_options = options.log.clone();
        log_options.internal.series = Some(catalog.clone());
        log_options.internal.partition_data =
            Some(Arc::new(PartitionsInPaths::new(paths, &options.log)));
        log_options.follow |= is_running && log_options.at.is_none();
        let (timeline, point) = Timeline::open(path, log_options, progress)?;
        let log_end = LogEnd::of_log(point.state.image().log());
        let first_time = timeline.available_ranges().first().and_then(|range| range.first_time);
        let last_time = timeline.available_ranges().last().and_then(|range| range.last_time);
        if copies.len() == 1 {
            copies.clear();
        }
        let server_logs = std::mem::take(&mut evidence.server_logs);
        let cluster = find_cluster(evidence, &point.state);
        // A given file also counts if its broker's directories are not here.
        let given = ServerProperties::only_files(&options.server_properties);
        let found = cluster.as_ref().map(|cluster| cluster.static_configs(&[]));
        let server_properties = combine_configs(&given, &found.unwrap_or_default());
        let timeline = Some(Arc::new(Mutex::new(timeline)));
        let complete =
            cluster.filter(|cluster| cluster.log_dirs().all(|dir| dir.partitions.is_empty()));
        let preloaded_cluster = Mutex::new(complete);
        let paths = paths.to_vec();
        let options = options.clone();
        Ok((
            Self {
                paths,
                copies_if_several: copies,
                server_properties,
                server_logs,
                options,
                is_running,
                log_end,
                first_time,
                last_time,
                timeline,
                catalog: Some(catalog),
                preloaded_cluster,
            },
            point,
        ))
    }

    /// What comparing the copies of a cluster from different times shows. With `at`, only the
    /// contradictions that put that moment in doubt. The first call reads all copies.
    pub(super) fn compare_copies(&self, cluster: &Cluster, at: Option<Moment>) -> Findings {
        let Some(catalog) = &self.catalog else { return Findings::default() };
        let mut compared = catalog.compare_all_copies().into_iter();
        let of_cluster = compared.find(|(id, _)| id.is_none() || *id == cluster.id());
        let mut findings = of_cluster.map(|(_, findings)| findings).unwrap_or_default();

        if at.is_some() {
            let period = HistoryBounds::of_state(at);
            findings.contradictions.retain(|it| it.affects(period, &|_| true));
            findings.resets.clear();
        } else {
            findings.contradictions.extend(catalog.find_unseen_reset(cluster));
        }
        findings
    }

    /// What would keep any check of `log` from passing, at the end of the log or `at` a moment.
    pub(super) fn find_doubts(&self, log: &Log, at: Option<Moment>) -> InputDoubts {
        let Some(catalog) = &self.catalog else { return InputDoubts::default() };
        let found = catalog.contradictions(log, at.is_some());
        let unread = of_unread_files(catalog, true);
        InputDoubts::new(found, &unread, log, HistoryBounds::of_state(at), &|_| true)
    }

    pub(super) fn has_unread_file(&self) -> bool {
        self.catalog.as_ref().is_some_and(|catalog| !of_unread_files(catalog, true).is_empty())
    }

    /// At the end of the log, all nodes of the cluster as their files are. Of an earlier state only
    /// the log knows.
    pub(crate) fn load_cluster_at(&self, state: &State, is_end: bool) -> Cluster {
        let opened = self.preloaded_cluster.lock().ok().and_then(|mut cluster| cluster.take());
        let current = is_end.then(|| {
            let depth = self.options.depth_for_diagnosis();
            opened.or_else(|| {
                find_cluster(self.options.collect_evidence(self.catalog.as_ref()?, depth), state)
            })
        });
        current.flatten().unwrap_or_else(|| {
            Cluster::new(vec![Arc::new(Node::from_log(state.image().log().clone()))])
        })
    }
}

/// The cluster of the node that a state was read from.
fn find_cluster(evidence: Evidence, state: &State) -> Option<Cluster> {
    let path = state.image().log().path();
    evidence
        .clusters
        .into_iter()
        .find(|cluster| cluster.nodes.iter().any(|node| node.log.path() == path))
}

impl LogCopy {
    fn new(node: &Node) -> Self {
        let last = node.log.folded_batches().rfind(|batch| batch.is_applied());
        let time = last.map_or(Timestamp(-1), |last| last.header.max_timestamp);
        Self {
            path: node.log.path().to_owned(),
            node_id: node.id().map(|id| id.0),
            cluster_id: node.cluster_id().map(str::to_owned),
            last_record: Ok((node.log.end_offset().map_or(Offset(-1), |end| end.plus(-1)), time)),
        }
    }
}
