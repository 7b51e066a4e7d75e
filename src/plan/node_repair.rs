//! Repairs that a node can make with its own files. Each is only a guess until the simulation shows
//! that it helps.

use super::{FileEdit, Simulation};
use crate::base::ids::Uuid;
use crate::base::problem::{Code, DefectSpecialCase, Problem, Severity, StartupEffect};
use crate::base::sort::sort_by_key;
use crate::diagnosis::Cause;
use crate::evidence::log_dirs::{PartitionDir, TopicIdFile};
use crate::evidence::{Node, NodeIndex};
use crate::image::Image;
use crate::log::FileKind;
use crate::predict::StartupPrediction;
use crate::predict::replay_bugs::replays_correctly;
use std::path::{Path, PathBuf};

/// Each simulated edit reads the node again, and a directory can have thousands of bad files.
const MAX_EDITS_PER_NODE: usize = 12;

/// Applies the edits that remove one of a node's problems without costing it a readable record.
pub(super) fn simulate_node_repair(
    mut simulation: Simulation,
    node: NodeIndex,
    causes: &[Cause],
) -> Simulation {
    let of_node = causes.iter().filter(|cause| cause.needs_action() && cause.nodes.contains(&node));
    let mut edits: Vec<FileEdit> = Vec::new();
    for problem in of_node.flat_map(Cause::problems) {
        if let Some(edit) = propose_edit(problem, simulation.node(node))
            && !edits.contains(&edit)
            && edits.len() < MAX_EDITS_PER_NODE
        {
            edits.push(edit);
        }
    }

    // Renames go first, because a misnamed file may be the one that is reported as missing.
    sort_by_key(&mut edits, |edit| !matches!(edit, FileEdit::Rename { .. }));
    for edit in edits {
        let next = simulation
            .with_edit(node, edit)
            .filter(|next| is_no_worse(simulation.node(node), next.node(node)));
        simulation = next.unwrap_or(simulation);
    }

    if has_wrong_snapshot(causes, node) {
        return remove_wrong_snapshots(&simulation, node).unwrap_or(simulation);
    }
    simulation
}

/// Whether a node's log contradicts its newest snapshot, according to the diagnosis.
pub(super) fn has_wrong_snapshot(causes: &[Cause], node: NodeIndex) -> bool {
    let of_node = causes.iter().filter(|cause| cause.nodes.contains(&node));
    of_node.flat_map(Cause::problems).any(|problem| {
        problem.code == Code::SnapshotDiffersFromLog && problem.severity == Severity::Error
    })
}

/// Moves the newest snapshots away, until the remaining files give the state of the whole log.
/// Returns `None` if they never do.
fn remove_wrong_snapshots(before: &Simulation, index: NodeIndex) -> Option<Simulation> {
    let mut simulation = before.clone();
    let mut paths = Vec::new();
    while simulation.node(index).contradicting_log().is_some() {
        if paths.len() == MAX_EDITS_PER_NODE {
            return None;
        }
        paths.push(simulation.node(index).log.snapshot()?.path.to_path_buf());
        simulation = before.with_edit(index, FileEdit::MoveAway { paths: paths.clone() })?;
    }

    // If one of Kafka's bugs has caused the wrong snapshot, a replay would only cause it again.
    let repaired = simulation.node(index);
    (is_no_worse(before.node(index), repaired) && replays_correctly(repaired)).then_some(simulation)
}

/// Repairs each `leader-epoch-checkpoint` and `partition.metadata` of a node that Kafka cannot
/// parse. Returns `None` if there are too many to repair by hand.
pub(super) fn simulate_partition_file_repair(
    before: &Simulation,
    index: NodeIndex,
    image: &Image,
) -> Option<Simulation> {
    let node = before.node(index);
    let mut simulation = before.clone();
    for (disk, dir) in node.partition_dirs() {
        let path = disk.path.join(&*dir.name);
        if dir.has_malformed_epochs {
            let edit = FileEdit::MoveAway { paths: vec![path.join("leader-epoch-checkpoint")] };
            simulation = simulation.with_partition_file(index, &path, edit, |dir| {
                dir.has_malformed_epochs = false;
            })?;
        }
        if dir.topic_id.damage().is_some()
            && let Some(id) = find_topic_id(dir, node, image)
        {
            let lines = vec!["version: 0".to_owned(), format!("topic_id: {id}")];
            let edit =
                FileEdit::WriteMetaProperties { path: path.join("partition.metadata"), lines };
            simulation = simulation.with_partition_file(index, &path, edit, |dir| {
                dir.topic_id = TopicIdFile::Valid(id);
            })?;
        }

        if simulation.edits().len() > before.edits().len() + MAX_EDITS_PER_NODE {
            return None;
        }
    }
    Some(simulation)
}

/// The topic ID for a partition directory. Returns `None` if the directory may belong to an earlier
/// topic with the same name.
fn find_topic_id(dir: &PartitionDir, node: &Node, image: &Image) -> Option<Uuid> {
    let topic = image.topics().by_name(dir.topic())?;
    let replicas = image.partition_view(topic.partition(dir.partition)?).replicas;
    let broker = node.id()?.0;

    // A broker that has heard of this topic has renamed the directories of any earlier one.
    let knows_topic = node.state().image().topics().by_id(topic.id()).is_some();
    let is_replica = dir.suffix.is_none() && replicas.iter().any(|id| id == broker);
    (knows_topic && is_replica).then_some(topic.id())
}

/// The edit that might remove a problem, if it is one of this node's files.
fn propose_edit(problem: &Problem, node: &Node) -> Option<FileEdit> {
    let path = problem.location.file.as_deref()?;
    let disk = node.log_dirs.iter().map(|dir| &*dir.path).find(|dir| path.starts_with(dir));
    let is_in_log = node.log.dir().is_some_and(|dir| path.starts_with(dir));
    if problem.severity == Severity::Info || (disk.is_none() && !is_in_log) {
        return None;
    }

    if node.log_dirs.iter().any(|dir| path.starts_with(&dir.path) && dir.is_foreign()) {
        return None;
    }

    if let Some((from, to)) = problem.suggested_rename.clone() {
        return Some(FileEdit::Rename { from, to });
    }
    if problem.special_case == Some(DefectSpecialCase::AppleDouble) {
        return Some(FileEdit::DeleteAppleDoubles { path: disk.or(node.log.dir())?.into() });
    }
    if problem.code == Code::WrongOwner {
        let path = disk.unwrap_or(node.path()).into();
        return Some(FileEdit::ChangeOwner { path, uid: node.kafka_user()?.uid });
    }

    if problem.code == Code::UnexpectedDirectory && is_litter(path, node) {
        return Some(FileEdit::MoveAway { paths: vec![path.into()] });
    }

    let is_in_partition = path.parent() != node.log.dir() && path.parent() != disk;
    if is_in_partition || !problem.fixes.is_empty() || !is_dispensable(path, problem, node) {
        return None;
    }
    Some(FileEdit::MoveAway { paths: vec![path.into()] })
}

/// Whether a foreign directory is of no use to Kafka. A renamed partition may be its only copy.
fn is_litter(path: &Path, node: &Node) -> bool {
    // A bundle leaves out what is in such a directory.
    let storage = node.log.storage();
    let is_empty =
        storage.archive().is_none() && storage.list(path).is_ok_and(|entries| entries.is_empty());
    is_empty
        || path.ends_with("lost+found")
        || node.find_partition_dir(&path.with_extension("")).is_some()
}

/// Whether a node may do better without the file that has a problem.
fn is_dispensable(path: &Path, problem: &Problem, node: &Node) -> bool {
    if !node.log.storage().is_file(path) || path.ends_with("meta.properties") {
        return false;
    }
    let code = problem.code;
    if code == Code::MisnamedFile {
        return true;
    }

    match FileKind::from_name(&crate::log::file_name(path)) {
        Some(FileKind::Segment { .. }) if code == Code::SegmentNameMismatch => {
            problem.startup_effect == Some(StartupEffect::Refuses)
        }
        // Only its name is wrong, since it has no records.
        Some(FileKind::Segment { .. }) => {
            let mut segments = node.log.segments().iter();
            matches!(code, Code::OffsetGap | Code::OffsetOverlap)
                && segments.any(|file| *file.path == *path && file.batch_indexes.is_empty())
        }
        // An older snapshot that is damaged does no harm, and is no error.
        Some(FileKind::Snapshot { .. }) => {
            code.is_data_damage()
                && problem.severity == Severity::Error
                && !code.is_undecodable_record()
        }
        // Kafka writes the small files again.
        _ => code == Code::BadSideFile || path.ends_with("partition.metadata"),
    }
}

fn is_no_worse(before: &Node, after: &Node) -> bool {
    let known = error_codes(before);
    let has_new_error = error_codes(after).iter().any(|code| !known.contains(code));
    if has_new_error || after.contiguous_end() < before.contiguous_end() {
        return false;
    }

    let loss = after.log.find_record_loss_defect();
    loss.is_none_or(|defect| defect.code == Code::MissingLogEnd)
        || !StartupPrediction::predict(after).is_log_unusable()
}

fn error_codes(node: &Node) -> Vec<Code> {
    let errors = node.defects().counts().filter(|(_, severity, _)| *severity == Severity::Error);
    errors.map(|(code, ..)| code).collect()
}

/// The last resort if no node can start on its log: keeps the snapshot, and moves the segments and
/// any newer snapshots away.
pub(super) fn fall_back_to_snapshot(
    simulation: &Simulation,
    node: NodeIndex,
) -> Option<Simulation> {
    // Then the segments are right, and the snapshot is at fault.
    if simulation.node(node).contradicting_log().is_some() {
        return None;
    }

    let log = &simulation.node(node).log;
    let snapshot = &log.snapshot().filter(|file| !file.kind.is_bootstrap())?.path;
    let newer = log.snapshot_paths().filter(|path| path.file_name() > snapshot.file_name());
    let paths: Vec<PathBuf> = newer
        .chain(log.segments().iter().map(|file| &file.path))
        .map(|path| path.to_path_buf())
        .collect();
    let next = simulation.with_edit(node, FileEdit::MoveAway { paths })?;
    (!StartupPrediction::predict(next.node(node)).is_log_unusable()).then_some(next)
}
