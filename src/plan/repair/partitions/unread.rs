//! The replicas that a repair relies on, although not all of their batches were checked.

use crate::base::text::serialize_path;
use crate::evidence::partition_assessment::ReplicaCopy;
use crate::plan::repair::Disks;
use serde::Serialize;
use std::path::PathBuf;

/// A replica that the plan uses. Damage inside its segments may not have been found.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct UnreadReplica {
    /// Its directory.
    #[serde(serialize_with = "serialize_path")]
    pub path: PathBuf,
    /// The ID of its broker.
    pub broker: i32,
    /// What the plan uses it for.
    pub role: ReplicaRole,
    /// The size of the segments of which only the ends were read.
    pub bytes: u64,
    /// Whether it is from a bundle, which has no segments.
    pub is_bundled: bool,
    /// The unread directories of its partition on its broker, each with its size. `apply` checks
    /// them all in the same way, since it renames them, so they have to be read together.
    #[serde(skip)]
    pub(crate) namesakes: Vec<(PathBuf, u64)>,
}

/// What a plan uses a replica for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ReplicaRole {
    /// It leads the partition.
    Leader,
    /// The leader gets messages from it.
    Source,
    /// It follows the leader, and can take its place as early as the first startup.
    Follower,
}

impl Disks<'_> {
    /// Records that the repair relies on a replica, unless all of it was read.
    pub(super) fn rely_on(&mut self, copy: &ReplicaCopy<'_>, role: ReplicaRole) {
        let bytes = copy.summary.unread_bytes();
        if bytes == 0 {
            return;
        }

        let mut namesakes = Vec::new();
        for disk in self.of_node(copy.broker) {
            // No plan will match a running broker, so its disk is spared.
            if disk.dir.has_only_summaries || disk.dir.is_locked {
                continue;
            }
            for dir in disk.dir.dirs_named(copy.dir.topic(), copy.dir.partition) {
                if let Some(log) = dir.loaded_summary()
                    && log.unread_bytes() > 0
                {
                    namesakes.push((disk.dir.path.join(&*dir.name), log.size_bytes.unwrap_or(0)));
                }
            }
        }

        self.unread_replicas.push(UnreadReplica {
            path: copy.path(),
            broker: copy.broker,
            role,
            bytes,
            is_bundled: copy.disk.has_only_summaries,
            namesakes,
        });
    }
}
