//! One node's files: its copy of the metadata log, its log directories and its configuration.

use super::Sighting;
use super::bundle_manifest::Packing;
use super::divergence::kept_overlaps::{KeptOverlaps, LogAddress};
use super::running::NewPartitions;
use crate::base::error::Result;
use crate::base::ids::{Epoch, NodeId, Offset, Timestamp, Uuid};
use crate::base::lazy::get_or_init_racing;
use crate::base::problem::{Code, Defects, Severity};
use crate::evidence::NodeProfile;
use crate::evidence::log_dirs::{DirName, LogDir, PartitionDir};
use crate::evidence::snapshots_and_epochs::{ContradictingLog, check_epochs, check_startup_files};
use crate::history::shutdown::{NodeExit, has_outlived_its_broker};
use crate::image::State;
use crate::log::{
    Log, LogOptions, METADATA_DIR, MetaProperties, ReadDepth, ReadProgress, Record,
    ServerProperties,
};
use crate::model::nodes::NodeRole;
use crate::source::FilePermissions;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

/// An index into the nodes of a cluster.
pub type NodeIndex = usize;

/// The epoch of a log's last record, and the offset after it. Raft compares logs in this order.
pub(crate) type LogEnd = (Epoch, Offset);

/// Whether a node runs, or how it ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum RunState {
    /// Kafka holds its lock, or its log grows. In a bundle: when that was packed.
    Running,
    /// It was shut down cleanly.
    Stopped,
    /// Its files were not closed: it was killed, or they were copied while it ran.
    KilledOrCopied,
    /// The files that would show it are not here.
    Unknown,
}

/// One node's files at one time. Two backups of a node are two `Node`s.
#[derive(Debug)]
pub struct Node {
    /// Its copy of the metadata. It has no files if the node has none.
    pub log: Arc<Log>,
    /// Its log directories, first the one that has or would have the metadata. Empty if only the
    /// metadata is here.
    pub log_dirs: Vec<LogDir>,
    /// Its `server.properties`, if one was given or lies beside a log directory.
    pub config: Option<ServerProperties>,
    /// A file with another node.id that came with it or has its address. It is either the file of
    /// that node, or this node's with a mistake.
    pub(crate) unmatched_config: Option<ServerProperties>,
    /// Directories with partitions beside or around its log directories, which that file does not
    /// name.
    pub(crate) unconfigured_dirs: Vec<PathBuf>,
    /// Set if it was seen to run.
    pub sighting: Option<Sighting>,
    /// What it was still creating when it was killed or copied.
    pub(crate) new_partitions: Arc<NewPartitions>,
    /// When the bundle that it came in was made.
    pub(crate) bundled_at: Option<Timestamp>,
    /// Set if that bundle has recorded its doubts, which one of 0.1.0 has not.
    pub(super) packing: Option<Packing>,
    /// Whether `log` has the very files of another node, as in a simulated recovery.
    pub(crate) has_shared_log: bool,
    pub(super) overlaps: KeptOverlaps<LogAddress>,
    state: OnceLock<Arc<State>>,
    defects: OnceLock<Defects>,
    contradicting_log: OnceLock<Option<Box<ContradictingLog>>>,
}

impl Node {
    /// A node of which only the metadata is known.
    pub fn from_log(log: Arc<Log>) -> Self {
        Self {
            log,
            log_dirs: Vec::new(),
            config: None,
            unmatched_config: None,
            unconfigured_dirs: Vec::new(),
            sighting: None,
            new_partitions: Arc::default(),
            bundled_at: None,
            packing: None,
            has_shared_log: false,
            overlaps: KeptOverlaps::default(),
            state: OnceLock::new(),
            defects: OnceLock::new(),
            contradicting_log: OnceLock::new(),
        }
    }

    /// Opens the metadata at `metadata`, or else what formatting left in the first log directory.
    pub(super) fn load(
        metadata: Option<&Path>,
        log_dirs: Vec<LogDir>,
        options: &LogOptions,
    ) -> Result<Self> {
        let log = match metadata {
            Some(path) => Log::open(path, options)?,
            None => Log::open_without_metadata_dir(
                log_dirs.first().map_or(Path::new(""), |dir| &dir.path),
                options,
            )?,
        };
        Ok(Self::from_log_and_dirs(log, log_dirs))
    }

    pub(super) fn from_log_and_dirs(log: Log, log_dirs: Vec<LogDir>) -> Self {
        Self { log_dirs, ..Self::from_log(Arc::new(log)) }
    }

    /// Reads the same directories again, typically through an overlay. Its partitions stay as they
    /// were read, since a broker can have 100,000 segments.
    ///
    /// # Errors
    /// As [`Log::open`].
    pub(crate) fn reload(&self, options: &LogOptions) -> Result<Self> {
        let listing = options.clone().with_partition_depth(ReadDepth::Listing);
        let mut log_dirs = Vec::new();
        for dir in &self.log_dirs {
            log_dirs.push(LogDir {
                partitions: dir.partitions.clone(),
                is_locked: dir.is_locked,
                volume: dir.volume,
                ..LogDir::read(&dir.path, &listing)?
            });
        }

        let mut metadata = log_dirs.first().and_then(|dir| dir.metadata_dir.clone());
        let former = self.metadata_dir().unwrap_or_else(|| self.log.path().to_owned());
        if metadata.is_none()
            && options.open_storage(&former).is_ok_and(|files| files.is_dir(&former))
        {
            metadata = Some(former);
        }
        if metadata.is_none() && log_dirs.is_empty() {
            let log = Log::open_without_metadata_dir(self.path(), options)?;
            return Ok(Self::from_log(Arc::new(log)));
        }
        Ok(Self {
            config: self.config.clone(),
            sighting: self.sighting.clone(),
            new_partitions: Arc::clone(&self.new_partitions),
            bundled_at: self.bundled_at,
            ..Self::load(metadata.as_deref(), log_dirs, options)?
        })
    }

    /// The contents of a damaged archive are never a node, because any file may be missing. Only
    /// their records are kept, as loose files.
    pub(super) fn reduce_if_archive_is_damaged(&mut self) {
        if self.log.archive_damage().is_some() {
            *self = Self::from_log(Arc::new(self.log.as_loose_files()));
        }
    }

    /// Whether it is only segments and snapshots, and not a node: Kafka cannot start on it, and
    /// what it lacks may just have been left out.
    pub(crate) fn is_loose(&self) -> bool {
        self.log.dir().is_none() && self.log_dirs.is_empty()
    }

    /// Takes a later reading of the same metadata.
    pub(super) fn replace_log(&mut self, log: Log) {
        self.log = Arc::new(log);
        self.state = OnceLock::new();
        self.defects = OnceLock::new();
        self.contradicting_log = OnceLock::new();
    }

    /// A node with the same metadata on other disks, the first of which gives it its identity. The
    /// log is not replayed again.
    pub(crate) fn with_log_dirs(
        &self,
        log_dirs: Vec<LogDir>,
        config: Option<ServerProperties>,
    ) -> Self {
        let identity = log_dirs.first().and_then(LogDir::properties).cloned();
        Self {
            log_dirs,
            config,
            state: self.state.clone(),
            defects: self.defects.clone(),
            ..Self::from_log(Arc::new(self.log.with_identity(identity)))
        }
    }

    /// The same node, after every batch was read of its partition directories among `paths`.
    pub(crate) fn with_every_batch_read(
        &self,
        paths: &HashSet<PathBuf>,
        progress: Option<&dyn ReadProgress>,
    ) -> Self {
        let mut log_dirs = self.log_dirs.clone();
        for disk in &mut log_dirs {
            disk.read_every_batch(paths, progress);
        }
        Self {
            log: Arc::clone(&self.log),
            log_dirs,
            config: self.config.clone(),
            unmatched_config: self.unmatched_config.clone(),
            unconfigured_dirs: self.unconfigured_dirs.clone(),
            sighting: self.sighting.clone(),
            new_partitions: Arc::clone(&self.new_partitions),
            bundled_at: self.bundled_at,
            packing: self.packing.clone(),
            has_shared_log: self.has_shared_log,
            overlaps: KeptOverlaps::default(),
            state: self.state.clone(),
            defects: self.defects.clone(),
            contradicting_log: OnceLock::new(),
        }
    }

    /// Its log directory, or its metadata directory or file if that is all there is.
    pub fn path(&self) -> &Path {
        match (self.log_dirs.first(), self.log.dir()) {
            (Some(dir), _) => &dir.path,
            (None, Some(dir)) if dir.ends_with(METADATA_DIR) => {
                dir.parent().filter(|parent| *parent != Path::new("")).unwrap_or(dir)
            }
            (None, dir) => dir.unwrap_or(self.log.path()),
        }
    }

    /// Whether it runs, or how it ended.
    pub fn run_state(&self) -> RunState {
        if self.is_running() {
            return RunState::Running;
        }
        if self.log_dirs.iter().any(|dir| dir.has_clean_shutdown_file)
            && !has_outlived_its_broker(&self.log)
        {
            return RunState::Stopped;
        }
        match NodeExit::detect(&self.log) {
            NodeExit::CleanlyStopped => RunState::Stopped,
            NodeExit::RunningOrKilled => RunState::KilledOrCopied,
            NodeExit::Unknown if self.log_dirs.iter().any(|dir| dir.has_lock_file) => {
                RunState::KilledOrCopied
            }
            NodeExit::Unknown => RunState::Unknown,
        }
    }

    /// Each of its partition directories, with the log directory that it is in.
    pub(crate) fn partition_dirs(&self) -> impl Iterator<Item = (&LogDir, &PartitionDir)> {
        self.log_dirs.iter().flat_map(|disk| disk.partitions.iter().map(move |dir| (disk, dir)))
    }

    /// Its partition directory at a path.
    pub(crate) fn find_partition_dir(&self, path: &Path) -> Option<&PartitionDir> {
        let disk = self.log_dirs.iter().find(|disk| path.parent() == Some(&disk.path))?;
        let name = path.file_name()?.to_str()?;
        let DirName::Partition { topic, partition, .. } = DirName::parse(name) else { return None };
        disk.dirs_named(topic, partition).iter().find(|dir| *dir.name == *name)
    }

    /// Whether its files are at the very path that its `server.properties` names, and so no copy.
    pub(crate) fn is_in_place(&self) -> bool {
        self.config.as_ref().is_some_and(|config| self.is_at_path_in(config))
    }

    /// Whether `config` names the very path of its files.
    pub(super) fn is_at_path_in(&self, config: &ServerProperties) -> bool {
        let storage = self.log.storage();
        let place = storage.canonical(self.path());
        let mut configured = config.metadata_and_log_dirs().into_iter();
        configured.any(|dir| dir.is_absolute() && storage.canonical(dir) == place)
    }

    /// Whether these are certain to be the files that the node runs on, and all of them.
    pub(crate) fn has_original_files(&self) -> bool {
        self.is_running() || (!self.is_loose() && self.is_in_place())
    }

    /// Whether it was shut down, or its own files are at rest. A copy that was not closed may be that
    /// of a node which is still running.
    pub(crate) fn is_known_to_be_down(&self) -> bool {
        match self.run_state() {
            RunState::Running => false,
            RunState::Stopped => true,
            RunState::KilledOrCopied | RunState::Unknown => self.is_in_place(),
        }
    }

    /// Whether its first log directory has the name that its `server.properties` gives it.
    pub(crate) fn has_configured_name(&self) -> bool {
        let Some(config) = &self.config else { return false };
        let configured = config.metadata_and_log_dirs();
        configured.first().is_some_and(|dir| dir.file_name() == self.path().file_name())
    }

    /// Segments that a node lacks in its real place were deleted, and not left out of a copy.
    pub(super) fn rule_out_partial_copy(&mut self) {
        if self.is_in_place() {
            for disk in &mut self.log_dirs {
                disk.is_copy_without_segments = false;
            }
        }
    }

    /// Whether one of its log directories has this directory id.
    pub(crate) fn has_directory(&self, id: Uuid) -> bool {
        self.log_dirs.iter().any(|dir| dir.directory_id() == Some(id))
    }

    /// Whether its `server.properties` is here, and names as many directories as were found.
    pub(crate) fn has_all_configured_disks(&self) -> bool {
        let configured = self.config.as_ref().map(|file| file.metadata_and_log_dirs().len());
        configured == Some(self.log_dirs.len())
    }

    /// Whether it has partitions but no metadata log, and another disk may have that.
    pub(crate) fn may_have_metadata_elsewhere(&self) -> bool {
        self.log.dir().is_none()
            && self.partition_dirs().next().is_some()
            && !self.has_all_configured_disks()
            && !self.uses_zookeeper()
    }

    /// Whether it has run in KRaft mode, and its metadata log is not here.
    pub(crate) fn lacks_metadata_log(&self) -> bool {
        let has_log = self.has_records()
            || !self.log.segments().is_empty()
            || self.log.side_files().quorum_state.is_some();
        if has_log || self.uses_zookeeper() {
            return false;
        }

        // Formatting writes none of these.
        self.log_dirs.iter().any(|dir| {
            dir.has_clean_shutdown_file
                || dir.has_lock_file
                || !dir.partitions.is_empty()
                || dir.has_checkpoint_files()
        })
    }

    /// Its further log directories that have no identity, if its first has one.
    pub(crate) fn unformatted_extra_disks(&self) -> impl Iterator<Item = &LogDir> {
        self.log_dirs
            .iter()
            .filter(|dir| dir.properties().is_none() && self.log_dirs[0].properties().is_some())
    }

    /// Where a bundle keeps the `server.properties` that was given for it.
    pub(crate) fn bundled_config_dir(&self) -> Option<&Path> {
        let file = self.log.files().first().map_or(self.path(), |file| &file.path);
        self.log_dirs.first().map(|dir| &*dir.path).or(self.log.dir()).or(file.parent())
    }

    /// Where its metadata log is, or would be. `None` for a single file, on which no node can
    /// start.
    pub(crate) fn metadata_dir(&self) -> Option<PathBuf> {
        let expected = || Some(self.log_dirs.first()?.path.join(METADATA_DIR));
        self.log.dir().map(Path::to_owned).or_else(expected)
    }

    /// The state that its newest complete snapshot and its log give. It is read on first use.
    pub fn state(&self) -> &State {
        self.shared_state()
    }

    /// Like [`Node::state`], for a caller that keeps it.
    pub(crate) fn shared_state(&self) -> &Arc<State> {
        get_or_init_racing(&self.state, || {
            let mut state = State::read(Arc::clone(&self.log));
            state.add_defects(check_epochs(&state));
            Arc::new(state)
        })
    }

    /// Supplies [`Node::state`], with the defects of `check_epochs`, from a replay that was needed
    /// anyway.
    pub(crate) fn cache_state(&self, state: &State) {
        self.state.get_or_init(|| Arc::new(state.clone()));
    }

    /// What its log gives, if its newest snapshot contradicts that. The first call replays the log.
    pub(crate) fn contradicting_log(&self) -> Option<&ContradictingLog> {
        let find = || ContradictingLog::find(self.state()).map(Box::new);
        get_or_init_racing(&self.contradicting_log, find).as_deref()
    }

    /// What is wrong with the files that Kafka loads at a start.
    pub fn defects(&self) -> &Defects {
        get_or_init_racing(&self.defects, || {
            let mut defects = self.state().defects().clone();
            defects.extend(check_startup_files(&self.log));
            defects
        })
    }

    /// The `meta.properties` that belongs to its metadata.
    pub(crate) fn meta_properties(&self) -> Option<&MetaProperties> {
        self.log.side_files().meta_properties.as_ref()
    }

    /// `node.id`, from `meta.properties`, or from `server.properties` if the disk is not formatted.
    pub fn id(&self) -> Option<NodeId> {
        self.meta_properties()
            .and_then(|file| file.node_id)
            .or_else(|| self.log_dirs.iter().find_map(LogDir::node_id).map(NodeId))
            .or_else(|| self.config.as_ref()?.node_id().map(NodeId))
    }

    /// A log directory that `apply` has left half done.
    pub(crate) fn interrupted_apply_dir(&self) -> Option<&Path> {
        let marker = super::log_dirs::UNFINISHED_APPLY_MARKER;
        for dir in &self.log_dirs {
            let mut backups = dir.recovery_backup_dirs.iter();
            if backups.any(|(_, backup)| dir.storage.is_file(&backup.join(marker))) {
                return Some(&dir.path);
            }
        }
        if !self.log_dirs.is_empty() {
            return None;
        }

        // Without its meta.properties, the directory of a controller is not read as a log
        // directory.
        let dir = crate::source::default_to_current_dir(self.log.dir()?.parent()?);
        let storage = self.log.storage();
        let is_interrupted = storage.list(dir).ok()?.iter().any(|entry| {
            crate::log::file_name(entry).starts_with(crate::log::BACKUP_DIR_PREFIX)
                && storage.is_file(&entry.join(marker))
        });
        is_interrupted.then_some(dir)
    }

    pub(crate) fn cluster_id(&self) -> Option<&str> {
        self.log.side_files().cluster_id()
    }

    pub(crate) fn directory_id(&self) -> Option<Uuid> {
        self.meta_properties()?.directory_id
    }

    /// Whether `apply` has given it new metadata, on which Kafka has not run yet.
    pub(crate) fn awaits_start_after_repair(&self) -> bool {
        self.log.segments().is_empty()
            && self.log.side_files().quorum_state.is_none()
            && self.log_dirs.iter().any(|dir| !dir.recovery_backup_dirs.is_empty())
    }

    /// Whether it is a broker in ZooKeeper mode, which has no metadata log.
    pub(crate) fn uses_zookeeper(&self) -> bool {
        self.meta_properties().is_some_and(|file| file.version == 0) && self.log.dir().is_none()
    }

    /// Whether its `server.properties` is here, and starts it in KRaft mode.
    pub(crate) fn has_kraft_config(&self) -> bool {
        self.config.as_ref().is_some_and(ServerProperties::has_roles)
    }

    /// Whether its `server.properties` is that of another node, as when one disk is a clone of
    /// another.
    pub(crate) fn has_foreign_config(&self) -> bool {
        self.config
            .as_ref()
            .and_then(ServerProperties::node_id)
            .is_some_and(|id| self.id() != Some(NodeId(id)))
    }

    /// Whether two nodes have no role in common. One is then no copy of the other.
    pub(crate) fn has_other_role_than(&self, other: &Self) -> bool {
        let roles = self.only_role().zip(other.only_role());
        roles.is_some_and(|(role, other_role)| role != other_role)
    }

    /// According to its `server.properties`, or else to its log. `None` if it has both, or if that
    /// is unknown.
    fn only_role(&self) -> Option<NodeRole> {
        let (is_broker, is_controller) = match &self.config {
            Some(file) => (file.is_broker(), file.is_controller()),
            None if self.has_records() => {
                let profile = NodeProfile::from_metadata(self.state().image(), self.id()?);
                (profile.is_broker, profile.is_controller)
            }
            None => return None,
        };
        match (is_broker, is_controller) {
            (true, false) => Some(NodeRole::Broker),
            (false, true) => Some(NodeRole::Controller),
            _ => None,
        }
    }

    /// The user that Kafka seems to run as, unless that is root.
    pub(crate) fn kafka_user(&self) -> Option<FilePermissions> {
        let owner = self.log.dir().and_then(|dir| self.log.storage().permissions(dir));
        owner
            .filter(|owner| owner.uid != 0)
            .or_else(|| self.log_dirs.iter().find_map(|dir| dir.kafka_user))
    }

    /// Whether it has any record of a cluster, as opposed to what formatting wrote.
    pub fn has_records(&self) -> bool {
        self.log.has_records()
    }

    /// Whether it has neither records nor partitions, like a node that is new.
    pub(crate) fn is_blank(&self) -> bool {
        !self.has_records() && self.log_dirs.iter().all(|dir| dir.partitions.is_empty())
    }

    /// The end of its readable records, damage notwithstanding.
    pub fn log_end(&self) -> LogEnd {
        let last = self.log.applicable_batches().next_back().map(|batch| batch.header.epoch);
        let snapshot = self.log.snapshot().and_then(|file| file.kind.epoch());
        (last.max(snapshot).unwrap_or(Epoch(-1)), self.log.end_offset().unwrap_or(Offset(0)))
    }

    /// The offset after the records that follow each other without a missing one.
    pub(crate) fn contiguous_end(&self) -> Offset {
        let mut end = self.log.segments().first().and_then(|file| file.kind.base_offset());
        end = end.max(self.snapshot_end());
        for batch in self.log.folded_applicable_batches() {
            if batch.folded_count == 0 && end.is_some_and(|end| batch.header.base_offset > end) {
                break;
            }
            end = end.max(Some(batch.header.next_offset()));
        }
        end.unwrap_or(Offset(0)).min(self.log_end().1)
    }

    /// Where its newest complete snapshot ends.
    pub(crate) fn snapshot_end(&self) -> Option<Offset> {
        self.log.snapshot()?.kind.snapshot_end()
    }

    /// Whether its records are undamaged, and each snapshot has the offset that its name claims.
    pub(crate) fn has_reliable_records(&self) -> bool {
        let defects = self.defects();
        !defects.has_damaged_records()
            && defects.counts().all(|(code, ..)| code != Code::SnapshotIdMismatch)
    }

    /// The number of errors and of warnings about damaged files.
    pub(crate) fn damage_error_and_warning_counts(&self) -> (u64, u64) {
        let mut errors = 0;
        let mut warnings = 0;
        for (code, severity, count) in
            self.defects().counts().filter(|(code, ..)| code.is_data_damage())
        {
            // A snapshot with a wrong end offset in its name makes the copy seem further ahead.
            if severity == Severity::Error || code == Code::SnapshotIdMismatch {
                errors += count;
            } else if severity == Severity::Warning {
                warnings += count;
            }
        }
        (errors, warnings)
    }

    /// Whether its log or snapshot has the voters of a dynamic quorum (KIP-853).
    pub(crate) fn has_voter_set(&self) -> bool {
        self.state().image().quorum().voters().is_some()
    }

    /// The voters that it knows of: from its log or quorum-state, or else from its configuration.
    pub fn voter_ids(&self) -> Vec<NodeId> {
        let mut ids = self.state().image().quorum().voter_ids();
        if ids.is_empty() {
            let configured = self.config.as_ref().and_then(|file| file.static_voters().ok());
            ids.extend(configured.into_iter().flatten().map(NodeId));
        }
        ids.sort_unstable();
        ids.dedup();
        ids
    }

    /// When its first and its last record were written.
    pub(crate) fn time_span(&self) -> Option<(Timestamp, Timestamp)> {
        let first = self.log.applicable_batches().next()?.header.base_timestamp;
        Some((first, self.state().image().provenance().time.max(first)))
    }
}

/// The records from offset `from` on that change the state: all but control records and
/// `NoOpRecord`s.
pub(crate) fn state_changing_records(log: &Log, from: Offset) -> impl Iterator<Item = Record<'_>> {
    let batches = log.folded_batches_from(log.segment_batch_indexes(), from);
    let batches = batches
        .filter(|batch| batch.may_be_applied())
        .filter(move |batch| batch.header.next_offset() > from && !batch.header.is_control());
    let records = batches.flat_map(|batch| batch.records().map_while(std::result::Result::ok));
    records.filter(move |record| record.offset >= from && !record.is_no_op())
}

/// Normalizes a cluster.id: some installations of 3.7 wrote `Some(id)`.
pub(crate) fn normalize_cluster_id(id: &str) -> Option<&str> {
    let id = id.trim();
    let id = id.strip_circumfix("Some(", ')').unwrap_or(id);
    (!id.is_empty()).then_some(id)
}
