//! Repairs that a node can make with its own files. Each is only a guess until the simulation shows
//! that it helps.

use super::{FileEdit, Simulation};
use crate::base::problem::{Code, Problem, Severity, StartupEffect};
use crate::base::sort::sort_by_key;
use crate::diagnosis::Cause;
use crate::evidence::{Node, NodeIndex};
use crate::log::FileKind;
use crate::predict::StartupPrediction;
use std::path::{Path, PathBuf};

/// Each try reads the node again, and a directory can have thousands of bad files.
const MAX_EDITS_PER_NODE: usize = 12;

/// Applies the edits that remove one of a node's problems without costing it a readable record.
pub(super) fn simulate_node_repair(
    mut simulation: Simulation,
    node: NodeIndex,
    causes: &[Cause],
) -> Simulation {
    let own = causes.iter().filter(|cause| cause.needs_action() && cause.nodes.contains(&node));
    let mut edits: Vec<FileEdit> = Vec::new();
    for edit in own
        .flat_map(Cause::problems)
        .filter_map(|problem| propose_edit(problem, simulation.node(node)))
    {
        if !edits.contains(&edit) && edits.len() < MAX_EDITS_PER_NODE {
            edits.push(edit);
        }
    }
    // A file that is in the wrong place may be the one that another problem misses.
    sort_by_key(&mut edits, |edit| !matches!(edit, FileEdit::Rename { .. }));
    for edit in edits {
        let next = simulation
            .with_edit(node, edit)
            .filter(|next| is_no_worse(simulation.node(node), next.node(node)));
        simulation = next.unwrap_or(simulation);
    }
    simulation
}

/// The edit that might remove a problem, if it is one of this node's files.
fn propose_edit(problem: &Problem, node: &Node) -> Option<FileEdit> {
    let is_own = |path: &Path| {
        node.log_dirs.iter().any(|dir| path.starts_with(&dir.path))
            || node.log.dir().is_some_and(|dir| path.starts_with(dir))
    };
    let path = problem
        .location
        .file
        .as_deref()
        .filter(|path| is_own(path) && problem.severity > Severity::Info)?;
    if let Some((from, to)) = problem.suggested_rename.clone() {
        return Some(FileEdit::Rename { from, to });
    }
    if problem.code == Code::WrongOwner {
        let disk = node.log_dirs.iter().map(|dir| &*dir.path).find(|dir| path.starts_with(dir));
        return Some(FileEdit::ChangeOwner {
            path: disk.unwrap_or(node.path()).into(),
            uid: node.kafka_user()?.uid,
        });
    }
    let name = path.file_name()?.to_string_lossy();
    let is_dispensable = match FileKind::from_name(&name) {
        _ if !problem.fixes.is_empty() || !node.log.storage().is_file(path) => false,
        Some(FileKind::Segment { .. }) if problem.code != Code::MisnamedFile => {
            let is_empty = node
                .log
                .segments()
                .iter()
                .any(|file| *file.path == *path && file.batch_indexes.is_empty());
            is_empty && matches!(problem.code, Code::OffsetGap | Code::OffsetOverlap)
                || problem.code == Code::SegmentNameMismatch
                    && problem.startup_effect == Some(StartupEffect::Refuses)
        }
        // An older snapshot that is damaged does no harm.
        Some(FileKind::Snapshot { .. }) if problem.code != Code::MisnamedFile => {
            let is_bad =
                problem.code.is_data_damage() || problem.code == Code::SnapshotDiffersFromLog;
            is_bad && problem.severity == Severity::Error && !problem.code.is_undecodable_record()
        }
        _ => {
            matches!(problem.code, Code::BadSideFile | Code::MisnamedFile)
                || name == "partition.metadata"
        }
    };
    let is_in_partition = path.parent().is_some_and(|dir| {
        Some(dir) != node.log.dir() && node.log_dirs.iter().all(|own| *own.path != *dir)
    });
    (is_dispensable && !is_in_partition && name != "meta.properties")
        .then(|| FileEdit::MoveAway { paths: vec![path.into()] })
}

fn is_no_worse(before: &Node, after: &Node) -> bool {
    let has_error = |node: &Node, code| {
        node.defects().counts().any(|(own, severity, _)| (own, severity) == (code, Severity::Error))
    };
    let is_new = |(code, severity, _)| severity == Severity::Error && !has_error(before, code);
    let is_complete = after
        .log
        .find_record_loss_defect()
        .is_none_or(|problem| problem.code == Code::MissingLogEnd);
    after.contiguous_end() >= before.contiguous_end()
        && !after.defects().counts().any(is_new)
        && (is_complete || !StartupPrediction::predict(after).is_log_unusable())
}

/// The last resort for a log on which no node starts: going back to the snapshot before it.
pub(super) fn fall_back_to_snapshot(
    simulation: &Simulation,
    node: NodeIndex,
) -> Option<Simulation> {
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
