//! Reads every batch of the replicas that a repair relies on, as far as a limit allows.
//!
//! Kafka trusts a flushed segment, and its consumers stop at the first damaged batch. Followers
//! count too, because any member of the ISR can become the leader on startup.

use super::{Reason, Refusal};
use crate::evidence::Cluster;
use crate::plan::repair::{ReplicaRole, UnreadReplica};
use itertools::Itertools as _;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// About a minute at the 125 to 200 MiB/s of a cloud volume or hard disk.
pub(crate) const DEFAULT_READ_LIMIT_BYTES: u64 = 8 << 30;

pub(super) struct ReadBudget {
    limit: u64,
    used: u64,
}

impl ReadBudget {
    pub(super) fn new(limit: Option<u64>) -> Self {
        Self { limit: limit.unwrap_or(DEFAULT_READ_LIMIT_BYTES), used: 0 }
    }

    pub(super) fn used(&self) -> u64 {
        self.used
    }

    /// Chooses the directories to read next. Damage in them changes the repair, so followers wait
    /// until the leaders are settled, unless there is room for all.
    pub(super) fn take(&mut self, replicas: &[UnreadReplica]) -> HashSet<PathBuf> {
        let total = replicas.iter().map(cost).fold(0, u64::saturating_add);
        if total > self.limit - self.used {
            let leaders = replicas.iter().filter(|replica| replica.role != ReplicaRole::Follower);
            let dirs = self.take_smallest(leaders);
            if !dirs.is_empty() {
                return dirs;
            }
        }
        self.take_smallest(replicas.iter())
    }

    /// The smallest come first, so that as many partitions as possible are covered.
    fn take_smallest<'a>(
        &mut self,
        replicas: impl Iterator<Item = &'a UnreadReplica>,
    ) -> HashSet<PathBuf> {
        let mut dirs = HashSet::new();
        for replica in replicas.sorted_by_key(|replica| cost(replica)) {
            if cost(replica) > self.limit - self.used {
                break;
            }
            self.used += cost(replica);
            dirs.extend(replica.namesakes.iter().map(|(path, _)| path.clone()));
        }
        dirs
    }
}

fn cost(replica: &UnreadReplica) -> u64 {
    replica.namesakes.iter().map(|(_, bytes)| *bytes).fold(0, u64::saturating_add)
}

/// Reads every batch of these partition directories.
pub(super) fn read_every_batch(
    clusters: &mut [Cluster],
    dirs: &HashSet<PathBuf>,
) -> Result<(), Refusal> {
    let nodes = Vec::from_iter(clusters.iter_mut().flat_map(|cluster| &mut cluster.nodes));
    let progress =
        nodes.first().and_then(|it| it.log.options().internal.partition_progress.clone());
    if let Some(progress) = &progress {
        progress.add_to_total(dirs.len() as u64);
    }

    for node in nodes {
        *node = Arc::new(node.with_every_batch_read(dirs, progress.as_deref()));
        for (disk, dir) in node.partition_dirs() {
            if let Some(Err(reason)) = dir.summary.as_deref() {
                return Err(refuse_read_error(&disk.path.join(&*dir.name), reason));
            }
        }
    }
    Ok(())
}

/// The ends of its segments could be read, so this is no matter of permissions.
fn refuse_read_error(dir: &Path, reason: &str) -> Refusal {
    let hint = "if its disk is failing, replace that directory with a copy of what can be read, or \
         move it out of the log directory. Then create a new plan";
    Reason::Unreadable.refuse(format!("{}: {reason}", dir.display()), hint)
}
