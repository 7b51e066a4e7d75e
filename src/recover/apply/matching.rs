//! Finds each given log directory in the plan.

use super::dir_handle::DirHandle;
use super::disk::DiskRepair;
use super::lock::{LockedDir, options_that_keep_the_lock};
use crate::evidence::log_dirs::{LogDir, PartitionSummary};
use crate::kafka::levels;
use crate::log::{
    BACKUP_DIR_PREFIX, BUNDLE_TOP_FILES, BUNDLED_PARTITIONS_DIR, LogOptions, METADATA_DIR,
    MetaProperties, ServerProperties,
};
use crate::plan::repair::{META_PROPERTIES, name_without_suffix, refuse_unreadable};
use crate::recover::checksums::{combine_checksums, entry_checksums};
use crate::recover::{DiskPlan, Reason, RecoveryPlan, Refusal};
use crate::source::Storage;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// By the name of an entry in a log directory.
pub(super) type Checksums = BTreeMap<String, u32>;

/// A disk of the plan that no directory has matched yet.
struct Candidate<'a> {
    plan: &'a DiskPlan,
    backup_name: String,
}

/// How well a directory fits a candidate, the strongest sign first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Fit {
    has_backup_dir: bool,
    has_checksum: bool,
    /// server.properties names it, and agrees with the plan on whether it is for the metadata.
    has_configured_role: bool,
    has_name: bool,
}

pub(super) fn lock_and_match<'a>(
    plan: &'a RecoveryPlan,
    node: i32,
    dirs: &[PathBuf],
    config: Option<&ServerProperties>,
) -> Result<Vec<DiskRepair<'a>>, Refusal> {
    let mut candidates = find_candidates(plan, node, dirs)?;
    if let Some(config) = config {
        check_node_id(config, node)?;
    }

    let mut locks = Vec::new();
    for dir in dirs {
        check_not_bundled(dir)?;
        locks.push(LockedDir::acquire(DirHandle::open(dir)?)?);
    }

    let mut disks = Vec::new();
    for lock in locks {
        let plans: Vec<_> = candidates.iter().map(|candidate| candidate.plan).collect();
        let checksums = read_checksums(&lock.dir, &plans)?;
        let chosen = candidates.remove(choose(&candidates, &lock.dir, &checksums, config)?);
        let disk =
            DiskRepair { plan: chosen.plan, backup_name: chosen.backup_name, lock, checksums };
        disk.check_matches_plan(plan, disk.checksums.clone())?;
        check_kept_identity(&disk, plan)?;
        disks.push(disk);
    }

    for disk in &disks {
        if disk.checksums.is_empty() && !disk.dir().has(&disk.backup_name)? {
            check_empty_disk(&disk.dir().path, node, config)?;
        }
    }
    Ok(disks)
}

fn find_candidates<'a>(
    plan: &'a RecoveryPlan,
    node: i32,
    dirs: &[PathBuf],
) -> Result<Vec<Candidate<'a>>, Refusal> {
    // Kafka: LogManager.loadLogs skips every directory of the metadata topic, but must be able to
    // parse its name. It knows -stray since 3.7.
    let knows_strays = plan.metadata_version >= levels::CONTROLLER_REGISTRATION;
    let suffix = if knows_strays { "stray" } else { "future" };
    let id = plan.id();

    let mut candidates = Vec::new();
    for (index, disk) in plan.disks.iter().enumerate() {
        if disk.node == node {
            let backup_name = format!("{BACKUP_DIR_PREFIX}{id}-{index}-{suffix}");
            candidates.push(Candidate { plan: disk, backup_name });
        }
    }

    if candidates.is_empty() {
        let nodes = plan.disks.iter().map(|disk| disk.node).dedup().join(", ");
        let message = format!("the plan has no node {node}");
        return Err(Reason::MissingNodeOrDisk.refuse(message, format!("it has the nodes {nodes}")));
    }
    let are_distinct = dirs.iter().map(|dir| Storage::Disk.canonical(dir)).all_unique();
    if candidates.len() != dirs.len() || !are_distinct {
        let names = candidates.iter().map(|candidate| &candidate.plan.name).join(", ");
        let message = format!("node {node} has these log directories in the plan: {names}");
        return Err(Reason::MissingNodeOrDisk.refuse(message, "pass each of them once"));
    }
    Ok(candidates)
}

/// The index of the candidate that fits best. There is at least one.
fn choose(
    candidates: &[Candidate<'_>],
    dir: &DirHandle,
    checksums: &Checksums,
    config: Option<&ServerProperties>,
) -> Result<usize, Refusal> {
    let real_path = Storage::Disk.canonical(&dir.path);
    let position = config.and_then(|config| configured_position(config, &dir.path));
    let mut fits = Vec::new();
    for Candidate { plan, backup_name } in candidates {
        fits.push(Fit {
            has_backup_dir: dir.has(backup_name)?,
            has_checksum: plan.checksum == combine_checksums(checksums),
            has_configured_role: position.is_some_and(|index| (index == 0) == plan.has_metadata),
            has_name: dir.path.ends_with(&plan.name) || real_path.ends_with(&plan.name),
        });
    }

    let best = (0..fits.len()).max_set_by_key(|&index| fits[index]);
    let fit = fits[best[0]];
    let DiskPlan { node, name, .. } = candidates[best[0]].plan;
    let path = dir.path.display();
    let is_role_clear = best.iter().map(|&index| candidates[index].plan.has_metadata).all_equal();
    if fit.has_checksum && !is_role_clear {
        let message = format!("{path} could be any of the empty log directories of node {node}");
        let hint = "add --server-properties, or format them and run `kraftlens recover` again";
        return Err(Reason::Inconsistent.refuse(message, hint));
    }

    let is_recognized = fit.has_backup_dir || fit.has_configured_role || fit.has_name;
    if checksums.is_empty() && fit.has_checksum && !is_recognized {
        let message = format!("{path} is not the empty log directory that the plan calls {name}");
        let hint = "check the path, and add --server-properties with a file that names it";
        return Err(Reason::DiskMismatch.refuse(message, hint));
    }
    Ok(best[0])
}

/// Where `dir` is among the configured directories. That of the metadata is the first.
fn configured_position(config: &ServerProperties, dir: &Path) -> Option<usize> {
    let real_path = Storage::Disk.canonical(dir);
    config.metadata_and_log_dirs().iter().position(|dir| Storage::Disk.canonical(dir) == real_path)
}

/// The checksum ties a disk to its part of the plan, but not to the ids that the operator is shown.
fn check_kept_identity(disk: &DiskRepair<'_>, plan: &RecoveryPlan) -> Result<(), Refusal> {
    if disk.plan.files.contains_key(META_PROPERTIES) {
        return Ok(());
    }

    let node = disk.plan.node;
    let dir = &disk.dir().path;
    for place in [dir.clone(), dir.join(&disk.backup_name).join("old")] {
        let path = place.join(META_PROPERTIES);
        let Ok(Some(kept)) = MetaProperties::load(&Storage::Disk, &path) else { continue };
        if kept.cluster_id.as_ref() != Some(&plan.cluster_id)
            || kept.node_id.map(|id| id.0) != Some(node)
        {
            let message = format!(
                "the plan is for node {node} of cluster {}, but {} has different IDs",
                plan.cluster_id,
                path.display()
            );
            let hint = "the plan was edited: run `kraftlens recover` again";
            return Err(Reason::BadPlan.refuse(message, hint));
        }
    }
    Ok(())
}

fn check_node_id(config: &ServerProperties, node: i32) -> Result<(), Refusal> {
    let path = config.path.display();
    let message = match config.node_id() {
        Some(id) if id == node => return Ok(()),
        Some(id) => format!("{path} is the configuration of node {id}, not of node {node}"),
        None => format!("{path} has no node.id"),
    };
    Err(Reason::DiskMismatch.refuse(message, "check --node and --server-properties"))
}

/// Only a server.properties shows whose an empty disk is.
fn check_empty_disk(
    dir: &Path,
    node: i32,
    given: Option<&ServerProperties>,
) -> Result<(), Refusal> {
    if given.is_some_and(|config| configured_position(config, dir).is_some()) {
        return Ok(());
    }
    if let Ok(beside) = ServerProperties::read_from_disk(&dir.join("../server.properties")) {
        return check_node_id(&beside, node);
    }

    let dir = dir.display();
    Err(match given {
        Some(config) => Reason::DiskMismatch.refuse(
            format!("{dir} is empty, and is not a log directory in {}", config.path.display()),
            "check the path. If the disk is not at its usual mount point, put a copy of that \
             file next to it as server.properties",
        ),
        None => Reason::NeedsOption.refuse(
            format!("{dir} is empty, so nothing shows that it belongs to node {node}"),
            "pass the node's configuration with --server-properties",
        ),
    })
}

/// An unpacked bundle has the checksums of its node, so the plan would seem applied while the node
/// is untouched.
fn check_not_bundled(dir: &Path) -> Result<(), Refusal> {
    let mut signs = vec![dir.join(BUNDLED_PARTITIONS_DIR)];
    for parent in Storage::Disk.canonical(dir).ancestors() {
        signs.extend(BUNDLE_TOP_FILES.map(|name| parent.join(name)));
    }

    let Some(sign) = signs.iter().find(|path| !Storage::Disk.is_missing(path)) else {
        return Ok(());
    };
    let message =
        format!("{} is in an unpacked bundle, as {} shows", dir.display(), sign.display());
    let hint = "run this on the node itself, on the directories that log.dirs names";
    Err(Reason::DiskMismatch.refuse(message, hint))
}

/// Reads by path, as `recover` did. That can decide whether we write, but never where.
fn read_log_dir(dir: &DirHandle) -> Result<LogDir, Refusal> {
    for name in [META_PROPERTIES, METADATA_DIR] {
        // This refuses a link.
        dir.stat(name)?;
    }
    LogDir::read(&dir.path, &options_that_keep_the_lock())
        .map_err(|error| refuse_unreadable(&dir.path, error.kind()))
}

/// `plans` are those that the directory may belong to.
pub(super) fn read_checksums(dir: &DirHandle, plans: &[&DiskPlan]) -> Result<Checksums, Refusal> {
    let mut dir = read_log_dir(dir)?;

    // Any directory at all would pass for an empty disk.
    if dir.is_empty()
        && let Some(name) = dir.unexpected_dirs.iter().find(|name| name.as_ref() != "lost+found")
    {
        let message = format!("{} is not a log directory: it contains {name}", dir.path.display());
        let hint = "pass the directories listed in log.dirs and metadata.log.dir";
        return Err(Reason::DiskMismatch.refuse(message, hint));
    }

    // Damage that only a read of every batch has found moves the end of a log.
    let mut damaged = BTreeMap::new();
    for (name, offset) in plans.iter().flat_map(|plan| &plan.checked_from) {
        if let Some(plain) = name_without_suffix(name) {
            damaged.insert(plain, *offset);
        }
    }
    for partition in dir.partitions.iter_mut().filter(|partition| !partition.is_link()) {
        let plain = name_without_suffix(&partition.name);
        if let Some(&offset) = plain.and_then(|name| damaged.get(&name)) {
            let path = dir.path.join(&*partition.name);
            let summary =
                PartitionSummary::read_checking_from(&path, &LogOptions::default(), Some(offset));
            partition.summary = Some(summary.into());
        }
    }
    entry_checksums(&dir)
}
