//! Carries out one node's part of a plan. This is the only code that changes Kafka's files.
//!
//! Each log directory gets a backup directory. The new files are first written to its `new`; after
//! that, every step is one rename: old entries move to its `old`, and new ones into their place.
//! `meta.properties` leaves first and returns last, so that Kafka cannot start in between. No
//! journal is kept: where the entries are shows which steps are done.

#![allow(
    clippy::disallowed_methods,
    reason = "this changes the real disk, so it has to see the real disk"
)]

use super::log_dir_scan::{
    META_PROPERTIES, combine_checksums, entry_checksums, metadata_dir_checksum, refuse_unreadable,
    summarize_partitions,
};
use super::refusal::{Reason, Refusal};
use super::{DiskPlan, RecoveryPlan};
use crate::base::bytes::crc32c;
use crate::evidence::log_dirs::LogDir;
use crate::kafka::levels;
use crate::log::{
    BACKUP_DIR_PREFIX, BUNDLE_TOP_FILES, BUNDLED_PARTITIONS_DIR, Log, LogOptions, METADATA_DIR,
    ServerProperties, file_name,
};
use itertools::Itertools as _;
use rustix::fs::{FlockOperation, fcntl_lock};
use std::collections::BTreeMap;
use std::fs::{self, File, Metadata, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};

/// One change to the disk. A kill between two of them, or within one, leaves a state from which
/// both directions work.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Write the new files for the log directory with this index into its backup directory.
    Stage(usize),
    /// Rename the first path to the second, which does not exist.
    Rename(PathBuf, PathBuf),
    /// Make the renames so far durable.
    Sync,
    /// Remove what was staged for the log directory with this index.
    Unstage(usize),
}

/// One node's log directories, locked and checked against a plan.
#[derive(Debug)]
pub struct NodeRepair<'a> {
    pub(crate) plan: &'a RecoveryPlan,
    disk_repairs: Vec<DiskRepair<'a>>,
    _locks: Vec<LogDirLock>,
}

#[derive(Debug)]
struct DiskRepair<'a> {
    plan: &'a DiskPlan,
    log_dir: PathBuf,
    backup_dir: PathBuf,
}

/// Kafka's own lock on a log directory.
// Kafka: FileLock uses fcntl, which flock does not see.
#[derive(Debug)]
struct LogDirLock {
    _file: File,
    created_lock_file: Option<PathBuf>,
}

impl LogDirLock {
    fn acquire(dir: &Path) -> Result<Self, Refusal> {
        let path = dir.join(".lock");
        let is_new = !exists(&path);
        let fail = |error| {
            Reason::WriteFailed.refuse(
                format!("{}: {error}", path.display()),
                "give a log directory, and run as Kafka's user or as root",
            )
        };
        let file = OpenOptions::new().write(true).create_new(is_new).open(&path).map_err(fail)?;
        if let Err(error) = fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive) {
            let message =
                format!("{} is locked, so Kafka is running there ({error})", dir.display());
            return Err(Reason::KafkaRunning.refuse(
                message,
                "stop all nodes, keep them from restarting, and run `kraftlens recover` again",
            ));
        }
        if is_new {
            // After a kill it stays, and Kafka has to be able to open it.
            copy_owner_and_mode(&file, dir, &dir.join(META_PROPERTIES), 0o666).map_err(fail)?;
        }
        Ok(Self { _file: file, created_lock_file: is_new.then_some(path) })
    }
}

impl Drop for LogDirLock {
    fn drop(&mut self) {
        self.created_lock_file.iter().for_each(|path| _ = fs::remove_file(path));
    }
}

fn exists(path: &Path) -> bool {
    path.symlink_metadata().is_ok()
}

/// Gives a new file the owner and mode of `template`, or else of the log directory, limited to the
/// bits of `mask`.
fn copy_owner_and_mode(file: &File, dir: &Path, template: &Path, mask: u32) -> io::Result<()> {
    let own = file.metadata()?;
    let known = template.metadata();
    let is_known = known.is_ok();
    let wanted: Metadata = known.or_else(|_| dir.metadata())?;
    if (own.uid(), own.gid()) != (wanted.uid(), wanted.gid()) {
        // An empty volume often belongs to root, while Kafka's user writes through its group.
        fchown(file, Some(wanted.uid()), Some(wanted.gid()))
            .or_else(|error| if is_known { Err(error) } else { Ok(()) })?;
    }
    file.set_permissions(Permissions::from_mode(wanted.mode() & mask))
}

/// An unpacked bundle has the checksums of its node, so the plan would seem applied while the node
/// is untouched.
fn check_not_bundled(dir: &Path) -> Result<(), Refusal> {
    let absolute = dir.canonicalize().unwrap_or_default();
    let mut signs = absolute
        .ancestors()
        .flat_map(|parent| BUNDLE_TOP_FILES.map(|name| parent.join(name)))
        .chain([dir.join(BUNDLED_PARTITIONS_DIR)]);
    let Some(sign) = signs.find(|path| exists(path)) else { return Ok(()) };
    let message =
        format!("{} is in an unpacked bundle, as {} shows", dir.display(), sign.display());
    Err(Reason::DiskMismatch
        .refuse(message, "run this on the node itself, on the directories that log.dirs names"))
}

fn read_checksums(dir: &Path) -> Result<BTreeMap<String, u32>, Refusal> {
    let options = LogOptions::default();
    let dir = LogDir::read(dir, &options).map_err(|error| refuse_unreadable(dir, error.kind()))?;
    // Any directory at all would pass for an empty disk.
    if let Some(name) =
        dir.unexpected_dirs.iter().find(|name| dir.is_empty() && ***name != *"lost+found")
    {
        let message = format!("{} is not a log directory: it contains {name}", dir.path.display());
        let hint = "give the directories that log.dirs and metadata.log.dir name";
        return Err(Reason::DiskMismatch.refuse(message, hint));
    }
    entry_checksums(&dir, &summarize_partitions(&dir)?)
}

impl DiskRepair<'_> {
    fn is_staged(&self) -> bool {
        exists(&self.backup_dir.join("new"))
    }

    /// Where an entry is kept in a part of the backup directory. A partition's file has no
    /// directory of its own there.
    fn backup_path(&self, subdir: &str, name: &str) -> PathBuf {
        const MAX_NAME: usize = 255;
        let flat = if name.len() > MAX_NAME {
            format!("{:08x}", crc32c(name.as_bytes()))
        } else {
            name.replace('/', ".")
        };
        self.backup_dir.join(subdir).join(flat)
    }

    /// What moves into the log directory, and under which name. A directory gets its new file
    /// before its new name.
    fn incoming_moves(&self) -> Vec<(PathBuf, String)> {
        let files =
            self.plan.files.keys().map(String::as_str).filter(|name| *name != META_PROPERTIES);
        let staged =
            files.chain(self.plan.has_metadata.then_some(METADATA_DIR)).chain([META_PROPERTIES]);
        let staged = staged.map(|name| (self.backup_path("new", name), name.to_owned()));
        staged
            .chain(self.plan.renames().map(|(from, name)| (self.log_dir.join(from), name)))
            .collect()
    }

    /// The moves into the log directory that have happened.
    fn completed_incoming_moves(&self) -> BTreeMap<String, PathBuf> {
        let is_staged = self.is_staged();
        let moved =
            self.incoming_moves().into_iter().filter(|(from, _)| is_staged && !exists(from));
        moved.map(|(from, name)| (name, from)).collect()
    }

    /// The names that move out of the log directory if they exist.
    fn names_to_move_out(&self) -> impl Iterator<Item = &str> {
        let files = self.plan.files.keys().filter(|name| *name != META_PROPERTIES);
        [META_PROPERTIES, METADATA_DIR]
            .into_iter()
            .chain(files.chain(&self.plan.set_aside).map(String::as_str))
    }

    /// Checks that taking back the steps so far would give the directory that the plan was made
    /// for.
    fn check_matches_plan(
        &self,
        plan: &RecoveryPlan,
        mut checksums: BTreeMap<String, u32>,
    ) -> Result<(), Refusal> {
        let old = self.backup_dir.join("old");
        let moved_in = self.completed_incoming_moves();
        let links = [
            self.log_dir.join(METADATA_DIR),
            self.backup_dir.clone(),
            self.backup_dir.join("new"),
            old.clone(),
        ];
        if let Some(link) = links.iter().find(|path| path.is_symlink()) {
            return Err(Reason::Unsupported.refuse(
                format!("{} is a link", link.display()),
                "put the directory itself there",
            ));
        }
        let repaired_checksum =
            metadata_dir_checksum([(&*plan.snapshot_name(), plan.snapshot.len() as u64)]);
        if moved_in.contains_key(METADATA_DIR)
            && checksums.get(METADATA_DIR) != Some(&repaired_checksum)
        {
            let message = format!(
                "this plan was applied to {}, and Kafka has started on it since",
                self.log_dir.display()
            );
            let hint = "going back now would lose data; if the cluster is still broken, stop it \
                 and run `kraftlens recover` again";
            return Err(Reason::StartedSinceApply.refuse(message, hint));
        }
        let moved: Vec<_> = moved_in
            .iter()
            .filter_map(|(name, from)| Some((from, checksums.remove(name)?)))
            .collect();
        let renamed = moved.into_iter().filter(|(from, _)| from.parent() == Some(&self.log_dir));
        let mut before = if exists(&old) { read_checksums(&old)? } else { BTreeMap::new() };
        before.extend(renamed.map(|(from, sum)| (file_name(from).into_owned(), sum)));
        let count = before.len() + checksums.len();
        before.extend(checksums);
        if before.len() != count || combine_checksums(&before) != self.plan.checksum {
            let message = format!(
                "{} has changed since the plan was made, or is not a disk of node {}",
                self.log_dir.display(),
                self.plan.node
            );
            let hint = "check --node; if a node has run since, undo this plan on the others and \
                 run `kraftlens recover` again";
            return Err(Reason::DiskMismatch.refuse(message, hint));
        }
        Ok(())
    }

    fn stage(&self, plan: &RecoveryPlan) -> io::Result<()> {
        let identity = self.log_dir.join(META_PROPERTIES);
        let metadata = self.log_dir.join(METADATA_DIR);
        // Where there is no old metadata, a partition shows how Kafka creates directories.
        let mut entries = fs::read_dir(&self.log_dir)?.filter_map(|entry| Some(entry.ok()?.path()));
        let sibling = entries.find(|path| path.join("partition.metadata").is_file());
        let permissions_template = sibling.filter(|_| !exists(&metadata)).unwrap_or(metadata);
        let create_dir = |path: &Path| {
            fs::create_dir_all(path)?;
            copy_owner_and_mode(&File::open(path)?, &self.log_dir, &permissions_template, 0o2777)
        };
        let write = |path: &Path, content: &[u8], template: &Path, mask: u32| {
            let mut file =
                OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
            copy_owner_and_mode(&file, &self.log_dir, template, mask)?;
            file.write_all(content)?;
            file.sync_all()
        };
        let partial = self.backup_dir.join("partial");
        self.remove_partial()?;
        [&self.backup_dir, &self.backup_dir.join("old"), &partial]
            .into_iter()
            .try_for_each(|path| create_dir(path))?;
        if !self.plan.files.contains_key(META_PROPERTIES) {
            write(&partial.join(META_PROPERTIES), &fs::read(&identity)?, &identity, 0o666)?;
        }
        for (name, text) in &self.plan.files {
            write(
                &self.backup_path("partial", name),
                text.as_bytes(),
                &self.log_dir.join(name),
                0o666,
            )?;
        }
        if self.plan.has_metadata {
            create_dir(&partial.join(METADATA_DIR))?;
            // It has secrets, so others may not read it.
            write(
                &partial.join(METADATA_DIR).join(plan.snapshot_name()),
                &plan.snapshot,
                &permissions_template,
                0o660,
            )?;
            File::open(partial.join(METADATA_DIR))?.sync_all()?;
        }
        File::open(&partial)?.sync_all()?;
        fs::rename(partial, self.backup_dir.join("new"))
    }

    fn remove_partial(&self) -> io::Result<()> {
        let partial = self.backup_dir.join("partial");
        if exists(&partial) { fs::remove_dir_all(partial) } else { Ok(()) }
    }

    /// Removes only what `stage` wrote: `old` has to be empty by now.
    fn unstage(&self) -> io::Result<()> {
        if self.is_staged() {
            fs::rename(self.backup_dir.join("new"), self.backup_dir.join("partial"))?;
        }
        self.remove_partial()?;
        [self.backup_dir.join("old"), self.backup_dir.clone()]
            .iter()
            .filter(|path| exists(path))
            .try_for_each(fs::remove_dir)
    }

    fn sync(&self) -> io::Result<()> {
        let dirs = [
            self.backup_dir.join("old"),
            self.backup_dir.join("new"),
            self.backup_dir.clone(),
            self.log_dir.clone(),
        ];
        dirs.iter().filter(|path| exists(path)).try_for_each(|path| File::open(path)?.sync_all())
    }
}

impl<'a> NodeRepair<'a> {
    /// Locks all log directories of a node until the result is dropped, and finds each in the plan.
    ///
    /// # Errors
    /// When Kafka is running or has run, or the directories are not exactly those that the plan was
    /// made for.
    pub fn lock_and_check(
        plan: &'a RecoveryPlan,
        node: i32,
        dirs: &[PathBuf],
    ) -> Result<Self, Refusal> {
        // Kafka: LogManager.loadLogs skips every directory of the metadata topic, but must be able
        // to parse its name. It knows -stray since 3.7.
        let suffix = if plan.metadata_version >= levels::CONTROLLER_REGISTRATION {
            "stray"
        } else {
            "future"
        };
        let is_intact = |log: Log| log.snapshot().is_some() && !log.defects().has_damage_errors();
        if !plan.open_snapshot().is_ok_and(is_intact) {
            return Err(Reason::BadPlan
                .refuse("the snapshot in the plan is damaged", "run `kraftlens recover` again"));
        }
        dirs.iter().try_for_each(|dir| check_not_bundled(dir))?;
        let id = plan.id();
        let mut unmatched_disks: Vec<_> =
            plan.disks.iter().enumerate().filter(|(_, disk)| disk.node == node).collect();
        let are_distinct =
            dirs.iter().map(|dir| dir.canonicalize().unwrap_or_else(|_| dir.clone())).all_unique();
        if unmatched_disks.len() != dirs.len() || !are_distinct {
            if unmatched_disks.is_empty() {
                let hint = format!(
                    "it has the nodes {}",
                    plan.disks.iter().map(|disk| disk.node).dedup().join(", ")
                );
                return Err(
                    Reason::MissingNodeOrDisk.refuse(format!("the plan has no node {node}"), hint)
                );
            }
            let names = unmatched_disks.iter().map(|(_, disk)| &disk.name).join(", ");
            let message = format!("node {node} has these log directories in the plan: {names}");
            return Err(Reason::MissingNodeOrDisk.refuse(message, "give each of them once"));
        }
        let locks = dirs.iter().map(|dir| LogDirLock::acquire(dir)).collect::<Result<_, _>>()?;
        let mut disk_repairs = Vec::new();
        for dir in dirs {
            let sums = read_checksums(dir)?;
            // Nothing else shows whose an empty disk is.
            let config = ServerProperties::read_from_disk(&dir.join("../server.properties"))
                .ok()
                .filter(|_| sums.is_empty());
            if let Some(other) =
                config.and_then(|file| file.node_id()).filter(|other| *other != node)
            {
                let message = format!(
                    "the server.properties beside {} is that of node {other}",
                    dir.display()
                );
                return Err(Reason::DiskMismatch.refuse(message, "check --node"));
            }
            let repair = |(index, disk): &(usize, &'a DiskPlan)| DiskRepair {
                plan: disk,
                log_dir: dir.clone(),
                backup_dir: dir.join(format!("{BACKUP_DIR_PREFIX}{id}-{index}-{suffix}")),
            };
            let paths = [dir.clone(), dir.canonicalize().unwrap_or_default()];
            let has_name = |disk: &DiskPlan| paths.iter().any(|path| path.ends_with(&disk.name));
            let match_score = |entry: &(usize, &'a DiskPlan)| {
                (
                    exists(&repair(entry).backup_dir),
                    entry.1.checksum == combine_checksums(&sums),
                    has_name(entry.1),
                )
            };
            let best = unmatched_disks.iter().copied().max_set_by_key(match_score);
            if best
                .iter()
                .any(|entry| match_score(entry).1 && entry.1.has_metadata != best[0].1.has_metadata)
            {
                let message =
                    format!("{} could be any of the empty disks of node {node}", dir.display());
                return Err(Reason::Inconsistent
                    .refuse(message, "format them, and run `kraftlens recover` again"));
            }
            if sums.is_empty() && match_score(&best[0]) == (false, true, false) {
                let message = format!(
                    "{} is not the empty disk that the plan calls {}",
                    dir.display(),
                    best[0].1.name
                );
                return Err(Reason::DiskMismatch
                    .refuse(message, "check the path, or pass a symlink with that name"));
            }
            let chosen = repair(&best[0]);
            chosen.check_matches_plan(plan, sums)?;
            unmatched_disks.retain(|(index, _)| *index != best[0].0);
            disk_repairs.push(chosen);
        }
        Ok(Self { plan, disk_repairs, _locks: locks })
    }

    /// Each log directory, with its part of the plan and its backup directory.
    pub fn disk_repairs(&self) -> impl Iterator<Item = (&Path, &DiskPlan, &Path)> {
        self.disk_repairs.iter().map(|repair| (&*repair.log_dir, repair.plan, &*repair.backup_dir))
    }

    /// The steps that are left to apply the plan. Empty if it is applied.
    pub fn remaining_steps(&self) -> Vec<Step> {
        let mut phases: [Vec<Step>; 5] = Default::default();
        for (index, repair) in self.disk_repairs.iter().enumerate() {
            let moved_in = repair.completed_incoming_moves();
            phases[0].extend((!repair.is_staged()).then_some(Step::Stage(index)));
            for name in repair
                .names_to_move_out()
                .filter(|name| !moved_in.contains_key(*name) && exists(&repair.log_dir.join(name)))
            {
                let step = Step::Rename(repair.log_dir.join(name), repair.backup_path("old", name));
                phases[if name == META_PROPERTIES { 1 } else { 2 }].push(step);
            }
            for (from, name) in
                repair.incoming_moves().into_iter().filter(|(_, name)| !moved_in.contains_key(name))
            {
                phases[if name == META_PROPERTIES { 4 } else { 3 }]
                    .push(Step::Rename(from, repair.log_dir.join(name)));
            }
        }
        join_phases_with_syncs(phases)
    }

    /// The steps that take back all that was applied. Empty if nothing was.
    pub fn undo_steps(&self) -> Vec<Step> {
        let mut phases: [Vec<Step>; 5] = Default::default();
        for (index, repair) in self.disk_repairs.iter().enumerate() {
            let moved_in = repair.completed_incoming_moves();
            for (from, name) in repair
                .incoming_moves()
                .into_iter()
                .rev()
                .filter(|(_, name)| moved_in.contains_key(name))
            {
                phases[usize::from(name != META_PROPERTIES)]
                    .push(Step::Rename(repair.log_dir.join(name), from));
            }
            for name in
                repair.names_to_move_out().filter(|name| exists(&repair.backup_path("old", name)))
            {
                phases[if name == META_PROPERTIES { 3 } else { 2 }]
                    .push(Step::Rename(repair.backup_path("old", name), repair.log_dir.join(name)));
            }
            phases[4].extend(exists(&repair.backup_dir).then_some(Step::Unstage(index)));
        }
        join_phases_with_syncs(phases)
    }

    /// Takes one step.
    ///
    /// # Errors
    /// When the disk refuses. Nothing is lost then.
    pub fn execute(&self, step: &Step) -> Result<(), Refusal> {
        let (path, result) = match step {
            Step::Stage(index) => {
                (&self.disk_repairs[*index].backup_dir, self.disk_repairs[*index].stage(self.plan))
            }
            Step::Unstage(index) => {
                (&self.disk_repairs[*index].backup_dir, self.disk_repairs[*index].unstage())
            }
            Step::Rename(_, to) if exists(to) => (to, Err(io::ErrorKind::AlreadyExists.into())),
            Step::Rename(from, to) => (from, fs::rename(from, to)),
            Step::Sync => (
                &self.disk_repairs[0].log_dir,
                self.disk_repairs.iter().try_for_each(DiskRepair::sync),
            ),
        };
        let hint = "nothing is lost. Do not start this node; remove the cause and run the same \
             command again, or add --undo";
        result.map_err(|error| {
            Reason::WriteFailed.refuse(format!("{}: {error}", path.display()), hint)
        })
    }
}

/// No step of one phase may reach the disk before those of the phase before it.
fn join_phases_with_syncs(phases: [Vec<Step>; 5]) -> Vec<Step> {
    let phases = phases.into_iter().filter(|steps| !steps.is_empty());
    phases.flat_map(|steps| steps.into_iter().chain([Step::Sync])).collect()
}
