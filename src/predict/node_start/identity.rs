//! Whether a node's log directories are formatted, and belong together.
// Kafka: MetaPropertiesEnsemble.verify, KafkaRaftServer.initializeLogDirs.

use crate::base::error::Location;
use crate::base::ids::{NodeId, Uuid};
use crate::base::problem::{Code, Defect, Severity, StartupEffect};
use crate::evidence::log_dirs::{LogDir, MetaPropertiesError};
use crate::evidence::{Cluster, Node, NodeProfile};
use std::collections::HashMap;

pub(super) fn check_identities(node: &Node, cluster: &Cluster) -> Vec<Defect> {
    // If its directories disagree, the one with the ID of the other nodes is right.
    let mut ids = node.log_dirs.iter().filter_map(|dir| dir.properties()?.cluster_id.as_deref());
    let right_id = ids.clone().find(|id| Some(*id) == cluster.id());
    let cluster_id = right_id.or(node.cluster_id()).or(ids.next());

    let mut defects = Vec::new();
    let mut seen = HashMap::new();
    for dir in &node.log_dirs {
        defects.extend(check_formatted(dir));
        defects.extend(check_directory_id(dir, &mut seen));
        defects.extend(cluster_id.and_then(|id| check_cluster_id(dir, id)));
    }
    defects
}

/// Finds a vote for itself that a node has kept since it was removed from the voters.
// Kafka: QuorumState.initialize takes such a node for a candidate, and CandidateState throws "Local
// replica must be in the set of voters".
pub(super) fn check_own_vote(node: &Node, profile: NodeProfile) -> Option<Defect> {
    let id = node.id()?;
    let file = node.log.side_files().quorum_state.as_ref()?;
    let (last_epoch, _) = node.log_end();
    let is_candidate = file.voted_id == id
        && file.leader_id != id
        && file.leader_epoch >= last_epoch
        && file.voted_directory_id.is_none_or(|voted| Some(voted) == node.directory_id());
    if !is_candidate || node.log.cutoff_offset().is_some() {
        return None;
    }
    if node.state().image().quorum().voters()?.voters.iter().any(|voter| voter.id == id) {
        return None;
    }

    // The cluster does not miss a controller that it has removed.
    let severity = if profile.is_broker { Severity::Error } else { Severity::Warning };
    let summary = "quorum-state has a vote for this node itself, which is no longer a voter";
    let defect =
        Defect::new(Code::SideFileMismatch, Location::file(&*file.path), summary).identified_by(());
    Some(
        defect
            .startup_effect(StartupEffect::Refuses, "Kafka would fail to start.")
            .severity(severity),
    )
}

/// Finds the disks of other nodes at the paths that a node is configured with.
pub(super) fn check_foreign_disks(node: &Node, cluster: &Cluster) -> Vec<Defect> {
    let Some(config) = &node.config else { return Vec::new() };
    let Some(id) = config.node_id() else { return Vec::new() };
    let configured = config.metadata_and_log_dirs();

    let mut defects = Vec::new();
    // The check of the configuration covers the disk with the metadata.
    for disk in cluster.log_dirs().filter(|disk| *disk.path != *node.path()) {
        let is_beside = disk.path.parent() == node.path().parent();
        let is_in_its_place = configured.iter().any(|named| {
            let is_at_path =
                **named == *disk.path && !is_same_path_on_two_hosts(node, disk, cluster);
            is_at_path || (is_beside && named.file_name() == disk.path.file_name())
        });
        if is_in_its_place
            && let Some(owner) = disk.node_id()
            && owner != id
            // If all its disks have that id, it is the file that is wrong.
            && node.id() != Some(NodeId(owner))
        {
            let summary = format!("log directory {} belongs to node {owner}", disk.path.display());
            defects.push(
                mismatch(disk, summary)
                    .expected_found(format!("node.id {id}"), format!("node.id {owner}")),
            );
        }
    }
    defects
}

/// Most nodes have the same `log.dirs`. If a disk is where its owner's file says, this is the
/// owner's host, and a node that was passed as a copy has that path on another one.
fn is_same_path_on_two_hosts(node: &Node, disk: &LogDir, cluster: &Cluster) -> bool {
    if node.log_dirs.is_empty() || node.is_in_place() {
        return false;
    }

    let mut files = cluster.nodes.iter().filter_map(|other| other.config.as_ref());
    files.any(|file| {
        file.node_id() == disk.node_id() && file.metadata_and_log_dirs().contains(&&*disk.path)
    })
}

/// Finds files that Kafka will not open, although they are the newest of their node. All else that
/// is predicted for the node holds only once they are in the configured place.
pub(super) fn check_place(node: &Node, cluster: &Cluster) -> Option<Defect> {
    check_nesting(node, cluster).or_else(|| check_replaced(node, cluster))
}

/// Finds a log directory whose name has gone to an older or empty one, as from `data.old` to
/// `data`.
fn check_replaced(node: &Node, cluster: &Cluster) -> Option<Defect> {
    if node.log_dirs.is_empty() || node.has_configured_name() {
        return None;
    }
    let configured = cluster.nodes.iter().find(|other| {
        other.id() == node.id()
            && other.path().parent() == node.path().parent()
            && other.has_configured_name()
    })?;
    if configured.log_end() >= node.log_end() {
        return None;
    }

    let summary = format!(
        "these files are newer than those in {}, the directory in server.properties",
        configured.path().display()
    );
    let defect = Defect::new(Code::MisplacedLogDir, Location::file(node.path()), summary);
    Some(defect.kafka_behavior(
        "Kafka would start from the other directory, without the data that is only in this one.",
    ))
}

/// Finds a log directory that is inside the configured one, as after unpacking a backup there.
fn check_nesting(node: &Node, cluster: &Cluster) -> Option<Defect> {
    let config = node.config.as_ref()?;
    let disk = node.log_dirs.first()?;
    let outer = disk.storage.canonical(&disk.storage.parent(&disk.path)?);

    // A single name such as `data` may be the end of any path.
    let configured = *config.metadata_and_log_dirs().first()?;
    let is_configured = configured.components().count() > 1 && outer.ends_with(configured);
    if !is_configured || disk.storage.is_file(&outer.join("meta.properties")) {
        return None;
    }

    // In a container, the configured path is a volume that may be anywhere on the host, also below
    // the same path. A server.properties or another node in there is a sign of that.
    let has_config = disk.storage.canonical(&config.path).starts_with(&outer);
    let mut neighbors =
        cluster.log_dirs().filter(|other| other.path.parent() == disk.path.parent());
    if has_config || neighbors.any(|other| other.node_id() != disk.node_id()) {
        return None;
    }

    let summary = format!(
        "the files are in {}, one level below the log directory in server.properties",
        disk.path.display()
    );
    let defect = Defect::new(Code::MisplacedLogDir, Location::file(&*disk.path), summary);
    Some(defect.startup_effect(
        StartupEffect::Refuses,
        "Kafka would find no meta.properties and fail to start.",
    ))
}

fn check_formatted(dir: &LogDir) -> Option<Defect> {
    match &dir.meta_properties {
        // Kafka may have access that this user lacks.
        Ok(Some(_)) | Err(MetaPropertiesError::Unreadable(_)) => None,
        Ok(None) => Some(unformatted(dir)),
        Err(MetaPropertiesError::Malformed(reason)) => {
            let summary = format!("meta.properties cannot be parsed: {reason}");
            let defect = Defect::new(Code::BadSideFile, identity_file(dir), summary)
                .identified_by(reason)
                .severity(Severity::Error)
                .kafka_behavior(
                    "Kafka would mark the log directory as failed, or refuse to start.",
                );
            // Checked with Kafka 4.4.0: it parses an empty file, and then misses the node id.
            if dir.storage.size(&dir.path.join("meta.properties")) == Some(0) {
                return Some(
                    defect.startup_effect(StartupEffect::Refuses, "Kafka would refuse to start."),
                );
            }
            Some(defect)
        }
    }
}

fn unformatted(dir: &LogDir) -> Defect {
    let fault = if dir.exists { "has no meta.properties" } else { "does not exist" };
    let kafka = if !dir.exists {
        "Kafka would refuse to start. If there is a file at that path, it would keep the \
         directory's replicas offline instead."
    } else if dir.is_empty() {
        "Kafka would refuse to start until every log directory is formatted."
    } else {
        "Kafka would refuse to start."
    };
    let summary = format!("log directory {} {fault}", dir.path.display());
    Defect::new(Code::NoMetaProperties, Location::file(&*dir.path), summary)
        .startup_effect(StartupEffect::Refuses, kafka)
}

fn check_directory_id<'a>(dir: &'a LogDir, seen: &mut HashMap<Uuid, &'a LogDir>) -> Option<Defect> {
    let id = dir.directory_id()?;
    if id.is_reserved() {
        let summary = format!("log directory {} has a reserved directory.id", dir.path.display());
        let found = format!("directory.id {id}");
        return Some(mismatch(dir, summary).expected_found("a random ID", found));
    }

    let other = seen.insert(id, dir)?;
    let summary =
        format!("two log directories share directory.id {id}, so one was copied from the other");
    Some(
        mismatch(dir, summary)
            .identified_by(id)
            .conflicts_with(identity_file(other), "the same directory.id"),
    )
}

fn check_cluster_id(dir: &LogDir, expected: &str) -> Option<Defect> {
    let found = dir.properties()?.cluster_id.as_deref()?;
    if found == expected {
        return None;
    }
    let summary = format!("log directory {} belongs to another cluster", dir.path.display());
    let defect = mismatch(dir, summary);
    Some(defect.expected_found(format!("cluster.id {expected}"), format!("cluster.id {found}")))
}

fn mismatch(dir: &LogDir, summary: String) -> Defect {
    Defect::new(Code::IdentityMismatch, identity_file(dir), summary).startup_effect(
        StartupEffect::Refuses,
        "Kafka would refuse to start with these log directories.",
    )
}

fn identity_file(dir: &LogDir) -> Location {
    Location::file(dir.path.join("meta.properties"))
}
