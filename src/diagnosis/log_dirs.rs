//! The problems of one node's log directories: whose they are, and whether their partitions fit the metadata.

use crate::base::error::Location;
use crate::base::ids::Uuid;
use crate::base::problem::{Code, Defect, Fix, Problem, Problems, Severity};
use crate::base::text::{counted, join_and};
use crate::evidence::log_dirs::{
    DirSuffix, DiskReport, LogDir, MissingReplica, PartitionDir, ReferenceState, TopicIdFile, missing, registered_dirs,
    survey,
};
use crate::evidence::{Cluster, Node, NodeRef};
use crate::image::State;
use crate::log::BaseSnapshot;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A state with its deleted topics. Replays its log again only if one of the nodes has a topic that the state lacks.
pub(crate) fn load_reference_state(state: &State, cluster: &Cluster) -> ReferenceState {
    let image = state.image();
    let is_known = |partition_dir: &PartitionDir| match partition_dir.topic_id {
        TopicIdFile::Valid(id) => image.topics().by_id(id).is_some(),
        _ => true,
    };
    let mut partitions = cluster.nodes.iter().flat_map(|node| &node.log_dirs).flat_map(|dir| &dir.partitions);
    let earliest = || image.log().reopen(image.log().until(), BaseSnapshot::Earliest).ok();
    match (!partitions.all(is_known)).then(earliest).flatten() {
        Some(log) => ReferenceState::with_deletions(Arc::new(log), state.clone()),
        None => ReferenceState::from_state(state.clone()),
    }
}

/// Checks a node's log directories against `best`, the metadata to keep, or against its own if that has diverged.
pub(super) fn check_log_dirs(cluster: &Cluster, index: NodeRef, best: &ReferenceState) -> (DiskReport, Problems) {
    let node = &cluster.nodes[index];
    let own = (!cluster.agrees_with_best(index)).then(|| load_reference_state(node.state(), cluster));
    let metadata = Some(own.as_ref().unwrap_or(best)).filter(|metadata| is_comparable(metadata, node));
    let mut disks = survey(&node.log_dirs, metadata, node.id().map(|id| id.0), node.cluster_id());
    let mut problems = std::mem::take(&mut disks.problems);
    problems.retain(|problem| {
        let is_same = |read: &Defect| {
            read.code == problem.code && (read.location.file == problem.location.file || read.code == Code::NoIdentity)
        };
        !node.defects().stored().iter().any(is_same)
    });
    if let Some((metadata, id)) = metadata.zip(node.id()) {
        let registered = registered_dirs(metadata.state.image(), id.0);
        check_missing(node, &disks, &registered, &mut problems);
        if cluster.absent_voters().is_empty() && metadata.missing_records().is_none() {
            problems.extend(check_epochs(node, metadata).into_iter().collect());
        }
        // The other disks may be fine elsewhere, unless the configuration has no others.
        let has_all = node.config.as_ref().is_some_and(|file| file.log_dirs().len() == node.log_dirs.len());
        if registered.len() > node.log_dirs.len() && !has_all {
            problems.downgrade_to_info(&[Code::AbsentDirectory, Code::UnregisteredDirectory]);
        }
    }
    if !cluster.nodes.iter().any(|node| node.has_records()) && node.log.find_missing_records().is_none() {
        problems.extend(check_without_log(node).or_else(|| check_identity_only(cluster, node)).into_iter().collect());
    }
    problems.extend(check_deleted(node, best).into_iter().collect());
    // A new node has yet to register. Formatting from 3.7 on writes a directory.id.
    if node.is_blank() && node.directory_id().is_some() {
        problems.downgrade_to_info(&[Code::UnregisteredNode]);
    }
    // The broker may have access that this user lacks.
    problems.downgrade_to_info(&[Code::UnreadableDirectory]);
    (disks, problems)
}

/// Whether the metadata is the one that the node's partitions would be held against.
fn is_comparable(metadata: &ReferenceState, node: &Node) -> bool {
    let image = metadata.state.image();
    let voters = image.quorum().voter_ids();
    let is_observer = image.log().side_files().meta_properties.as_ref().and_then(|file| file.node_id);
    let is_observer = is_observer.is_some_and(|id| !voters.is_empty() && !voters.contains(&id));
    // A broker catches up with the leader before it looks at its partitions.
    let is_catching_up = is_observer && image.cluster().brokers().is_empty();
    let is_migrating = node.uses_zookeeper() && image.topics().is_empty();
    (image.provenance().offset.0 >= 0 || metadata.missing_records().is_some()) && !is_catching_up && !is_migrating
}

/// Reports replicas without a directory, unless the partitions were simply left out of this copy.
fn check_missing(node: &Node, disks: &DiskReport, registered: &[Uuid], problems: &mut Problems) {
    let (dirs, Some(id)) = (&node.log_dirs, node.id()) else { return };
    let was_here = |replica: &MissingReplica| {
        dirs.iter().any(|dir| dir.checkpointed.contains(&(replica.topic.to_string(), replica.partition)))
    };
    let is_used = |dir: &LogDir| node.log.storage().is_file(&dir.path.join(".lock"));
    if dirs.iter().all(|dir| dir.partitions.is_empty()) {
        if disks.missing.iter().any(was_here) {
            let summary = format!("all partition directories of broker {id} are missing");
            let fix = Fix::new("unless they were left out of this copy, restore them before the broker starts");
            let problem = Problem::new(Code::MissingReplica, Location::file(node.path()), summary);
            problems.push(problem.kafka("recreates them empty").fix(fix));
        } else if node.log.dir().is_none() && (node.config.is_some() || dirs.iter().any(is_used)) {
            // Nobody collects evidence and leaves out the metadata log too: this disk was wiped, or is not mounted.
            if !problems.counts().any(|(code, ..)| code == Code::AbsentDirectory) {
                missing(id.0, &disks.missing, problems);
            }
        } else if node.log.dir().is_some() && node.has_records() {
            problems.retain_codes(|code| code != Code::AbsentDirectory);
            problems.downgrade_to_info(&[Code::UnregisteredDirectory]);
        }
        return;
    }
    let dir_with = |id: Uuid| dirs.iter().find(|dir| dir.directory_id() == Some(id));
    let are_all_here = !registered.is_empty() && registered.iter().all(|id| dir_with(*id).is_some());
    let belongs_here = |id: Uuid| dir_with(id).map_or(are_all_here, |dir: &LogDir| !dir.partitions.is_empty());
    let (lost, elsewhere): (Vec<_>, Vec<_>) =
        disks.missing.iter().partition(|replica| belongs_here(replica.directory) || was_here(replica));
    missing(id.0, lost, problems);
    if !elsewhere.is_empty() {
        let summary = format!("some replicas of broker {id} are not here; it may have more log directories");
        problems.push(Problem::new(Code::AbsentDirectory, Location::default(), summary).severity(Severity::Info));
    }
}

/// Finds partitions that have seen leader epochs which the metadata has not handed out yet.
fn check_epochs(node: &Node, metadata: &ReferenceState) -> Option<Problem> {
    let partitions =
        node.log_dirs.iter().flat_map(|dir| dir.partitions.iter().map(move |partition_dir| (dir, partition_dir)));
    let mut ahead = partitions.filter_map(|(dir, partition_dir)| {
        let TopicIdFile::Valid(id) = partition_dir.topic_id else { return None };
        let metadata = metadata.state.image().topics().by_id(id)?.partition(partition_dir.partition)?.leader_epoch();
        let own = partition_dir.leader_epoch.filter(|own| partition_dir.suffix.is_none() && *own > metadata)?;
        Some((dir.path.join(&*partition_dir.name), own, metadata))
    });
    let (path, own, metadata) = ahead.next()?;
    let count = counted(ahead.count() + 1, "partition has", "partitions have");
    let summary = "the metadata is older than the partitions on the disks, as after restoring it from a backup";
    let problem = Problem::new(Code::MetadataBehindData, Location::file(path), summary)
        .values(format!("leader epoch {metadata} at most"), format!("leader epoch {own}; {count} such an epoch"))
        .kafka("starts without a warning, strays all newer topics, and may refuse or silently drop new messages");
    Some(problem.fix(Fix::new("copy them again").when("if the nodes were copied while they ran")))
}

/// Reports partitions of which no metadata is here.
fn check_without_log(node: &Node) -> Option<Problem> {
    let location = Location::file(node.path());
    let strays = "starts an empty cluster if it is the only controller, and treats all partitions as strays";
    let zookeeper_fix = Fix::new(
        "start it in ZooKeeper mode (Kafka 3.9 at most), then migrate; do not delete meta.properties or format",
    );
    if node.uses_zookeeper() {
        let summary = "this is the log directory of a broker in ZooKeeper mode: its topics are in ZooKeeper";
        let problem = Problem::new(Code::ZookeeperDirectory, location, summary);
        return Some(if node.has_kraft_config() {
            problem.severity(Severity::Error).kafka(strays).fix(zookeeper_fix)
        } else {
            problem
        });
    }
    node.log_dirs.iter().flat_map(|dir| &dir.partitions).find(|partition_dir| partition_dir.suffix.is_none())?;
    let find = "look for __cluster_metadata-0 in metadata.log.dir and the other log.dirs, and give that directory too";
    let restore = Fix::new("restore its old meta.properties, and start it in ZooKeeper mode");
    let problem = Problem::new(Code::MissingEnd, location, "this log directory has partitions, but no metadata log");
    let fixes = [Fix::new(find), restore.when("if it used ZooKeeper")].into_iter();
    // A node that has a metadata directory has run in KRaft mode, with its metadata here.
    Some(fixes.filter(|_| node.log.dir().is_none()).fold(problem.kafka(strays), Problem::fix))
}

/// Reports disks with nothing but `meta.properties`. A new data disk looks the same, but as a backup this is worthless.
fn check_identity_only(cluster: &Cluster, node: &Node) -> Option<Problem> {
    let is_bare = |node: &Arc<Node>| node.log.dir().is_none() && node.log.files().is_empty();
    let problem = Problem::new(Code::EmptyLog, Location::file(node.path()), "there is no metadata log here");
    let fix = Fix::new("unless the node is new, look for __cluster_metadata-0 in its other log directories");
    (node.meta_properties().is_some() && cluster.nodes.iter().all(is_bare))
        .then(|| problem.severity(Severity::Warning).fix(fix))
}

/// Notes the messages of deleted topics that are still on the disk. That is normal for a minute after a deletion.
fn check_deleted(node: &Node, metadata: &ReferenceState) -> Option<Problem> {
    let is_deleted = |partition_dir: &&PartitionDir| match partition_dir.topic_id {
        TopicIdFile::Valid(id) => metadata.state.image().topics().by_id(id).is_none(),
        _ => false,
    };
    let deleted = node
        .log_dirs
        .iter()
        .flat_map(|dir| &dir.partitions)
        .filter(|partition_dir| partition_dir.suffix == Some(DirSuffix::Delete));
    let topics: BTreeSet<&str> = deleted.filter(is_deleted).map(PartitionDir::topic).collect();
    let topics: Vec<&str> = topics.into_iter().collect();
    let noun = if topics.len() == 1 { "topic" } else { "topics" };
    let summary = format!("the messages of the deleted {noun} {} are still in -delete directories", join_and(&topics));
    let problem = Problem::new(Code::DeletedTopicData, Location::file(node.path()), summary);
    (!topics.is_empty()).then(|| problem.kafka("deletes them a minute after it starts"))
}
