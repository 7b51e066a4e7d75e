//! Which cluster is repaired: how its cluster.id is written, and whether a backup belongs to it.

use super::log_dir_scan::{Disk, PartitionDirs};
use super::{Reason, RecoverOptions, Refusal};
use crate::evidence::{Evidence, Node, normalize_cluster_id};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeSet;

fn written_id<'a>(disk: &Disk<'a>) -> Option<&'a str> {
    disk.dir.properties()?.cluster_id.as_deref()
}

/// The normalized `id` as most disks write it. To Kafka, `Some(ID)` and `ID` are different ids, and
/// its format tool, which some images run at every start, fails if the id has changed.
pub(super) fn most_common_spelling(disks: &[Disk<'_>], id: &str) -> String {
    let spellings = disks.iter().filter_map(written_id);
    let counts = spellings.filter(|written| normalize_cluster_id(written) == Some(id)).counts();
    let best =
        counts.into_iter().min_by_key(|&(written, count)| (Reverse(count), written.len(), written));
    best.map_or(id, |(written, _)| written).to_owned()
}

/// Refuses a backup of another cluster, whose users and ACLs a repair would install.
///
/// A cluster.id can change by formatting, and all topics can have been created again. So `--source`
/// overrules either sign, but another cluster.id only if a topic id connects the backup to the
/// disks.
pub(super) fn check_backups(
    backups: &Evidence,
    disks: &[Disk<'_>],
    dirs: &PartitionDirs<'_>,
    options: &RecoverOptions,
) -> Result<(), Refusal> {
    // A disk without partitions may have been formatted with any id.
    let mut ids = cluster_ids(disks.iter().filter(|disk| !disk.dir.partitions.is_empty()));
    if ids.is_empty() {
        ids = cluster_ids(disks.iter());
    }

    for backup in backups.clusters.iter().flat_map(|cluster| &cluster.nodes) {
        check_backup(backup, &ids, dirs, options)?;
    }
    Ok(())
}

fn cluster_ids<'a>(disks: impl Iterator<Item = &'a Disk<'a>>) -> BTreeSet<&'a str> {
    disks.filter_map(written_id).filter_map(normalize_cluster_id).collect()
}

fn check_backup(
    backup: &Node,
    ids: &BTreeSet<&str>,
    dirs: &PartitionDirs<'_>,
    options: &RecoverOptions,
) -> Result<(), Refusal> {
    const OVERRULE: &str =
        "if you are sure that it is from this cluster, add --source with its path";
    let path = backup.path().display();
    let topics = backup.state().image().topics();
    let shares_topic = dirs.by_topic.keys().any(|id| topics.by_id(*id).is_some());
    let is_chosen =
        options.source_copy.as_ref().is_some_and(|source| backup.log.path().starts_with(source));

    if let Some(id) = backup.cluster_id().and_then(normalize_cluster_id)
        && !ids.is_empty()
        && !ids.contains(id)
        && !(is_chosen && shares_topic)
    {
        let message = format!(
            "the backup {path} is from cluster {id}, but the nodes belong to cluster {}",
            ids.iter().join(", ")
        );
        let hint = if shares_topic { OVERRULE } else { "give a backup of this cluster, or none" };
        return Err(Reason::Inconsistent.refuse(message, hint));
    }

    if !dirs.by_topic.is_empty() && !shares_topic && !is_chosen {
        let message = format!(
            "the backup {path} has none of the topic ids that are on the disks, so it may be from \
             another cluster"
        );
        return Err(Reason::NeedsOption.refuse(message, OVERRULE));
    }
    Ok(())
}
