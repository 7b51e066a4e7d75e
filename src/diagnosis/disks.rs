//! Checks the log directories around a metadata log, so that every command reports what `disks` would find.

use super::{Cause, Diagnosis};
use crate::audit::{self, Audit, Effort, Parameters};
use crate::error::Place;
use crate::ids::{Offset, Uuid};
use crate::image::{Progress, State};
use crate::log::{Base, FileKind, Log};
use crate::log_dirs::{Disks, Found, Known, LogDir, Missing, TopicId, log_dirs, missing, registered, survey};
use crate::problem::{Code, Problem, Problems, Severity};
use crate::source::EntryKind;

use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Checks a log like [`audit::look`], and its node's log directories like `disks`. Returns `None` if `progress`
/// cancels.
pub fn look(log: &Arc<Log>, parameters: &Parameters, effort: Effort, progress: &dyn Progress) -> Option<Audit> {
    let mut audit = audit::look(log, parameters, effort, progress)?;
    // The current disk contents do not apply to an earlier state.
    if !parameters.given.earlier {
        let mut found = on_disks(&audit, &of_node(log, audit.shown()));
        found.extend(older_snapshots(log).collect());
        audit.add_beside(&found, parameters);
    }
    // One problem covers all Confluent Server records.
    if audit.ruled.iter().any(|problem| problem.code == Code::CONFLUENT_SERVER) {
        audit.read.retain_codes(|code| {
            !matches!(code, Code::UnknownRecordType | Code::UnknownRecordVersion | Code::UnknownTag)
        });
    }
    Some(audit)
}

/// The problem that `info` names first, for commands that check only a part and found nothing there.
pub fn first_problem(log: &Arc<Log>) -> Option<Cause> {
    let audit = Effort::First.takes(log).then(|| look(log, &Parameters::default(), Effort::First, &()))??;
    Diagnosis::of(&audit).problems.into_iter().next()
}

/// Checks log directories against the metadata.
pub fn judge_disks(dirs: Vec<LogDir>, known: Option<&Known>, node: Option<i32>) -> Disks {
    // A node that never started has no state to compare with.
    let has_state = |known: &&Known| known.state.image().provenance().offset >= Offset(0) || known.missing().is_some();
    let is_metadata = matches!(dirs.as_slice(), [one] if one.metadata.is_some() && one.folders.is_empty());
    // A broker catches up with the leader before it looks at its partitions.
    let is_behind = |known: &&Known| {
        let image = known.state.image();
        let own = image.log().side_files().meta_properties.as_ref().and_then(|file| file.node_id);
        let voters = image.quorum().voter_ids();
        image.cluster().brokers().is_empty() && !voters.is_empty() && own.is_some_and(|own| !voters.contains(&own))
    };
    let mut disks = survey(dirs, known.filter(has_state).filter(|known| !is_behind(known)), node);
    if is_metadata {
        // A copy of only the metadata says nothing about the rest of the node.
        disks.problems.retain_codes(|code| code != Code::AbsentDirectory);
        disks.problems.make_remarks(&[Code::MissingReplica, Code::UnregisteredDirectory]);
    }
    disks.problems.edit(|problem| match known.filter(|known| known.missing() == Some(problem)) {
        Some(known) => super::damage::complete(std::slice::from_mut(problem), known.state.image()),
        None => super::damage::fill(problem, false),
    });
    disks
}

/// The log directories of the node whose log this is: the one with the log, and of those below the path, or else beside
/// that one, those without a log that are nearer to it than to another copy of the node.
fn of_node(log: &Log, state: &State) -> Vec<LogDir> {
    let read = |dir: &Path| LogDir::read(dir, log.options()).ok();
    let Some((own, first)) = home(log).and_then(|own| Some((own.clone(), read(&own)?))) else { return Vec::new() };
    let Some(node) = first.node() else { return Vec::new() };
    let is_below = own.starts_with(log.path()) && own != log.path();
    let around = match is_below {
        true => log_dirs(log.path(), log.options()).unwrap_or_default(),
        false => beside(log, &own),
    };
    let around = around.iter().filter(|dir| **dir != own).filter_map(|dir| read(dir));
    // A sibling may belong to another cluster, or be a copy of the same disk.
    let cluster = |dir: &LogDir| dir.properties().and_then(|own| own.cluster_id.clone());
    let is_other = |dir: &LogDir| cluster(dir) != cluster(&first) || dir.id() == first.id() && first.metadata.is_some();
    let around: Vec<LogDir> = around.filter(|dir| is_below || !is_other(dir)).collect();
    let copies = around.iter().filter(|dir| dir.metadata.is_some() && dir.node() == Some(node));
    let copies: Vec<Arc<Path>> = copies.map(|dir| Arc::clone(&dir.path)).collect();
    let is_only = around.iter().filter_map(LogDir::node).all(|id| id == node);
    let is_near = |dir: &LogDir| copies.iter().all(|copy| shared(&dir.path, copy) < shared(&dir.path, &own));
    let is_own = |dir: &LogDir| match dir.node() {
        Some(id) => id == node || dir.id().is_some_and(|id| registered(state.image(), node).contains(&id)),
        None => is_only && !dir.folders.is_empty(),
    };
    let others = around.into_iter().filter(|dir| dir.metadata.is_none() && is_own(dir) && is_near(dir));
    std::iter::once(first).chain(others).collect()
}

/// The number of leading components that two paths share.
fn shared(one: &Path, other: &Path) -> usize {
    one.components().zip(other.components()).take_while(|(one, other)| one == other).count()
}

/// The log directories in the parent of `own`.
fn beside(log: &Log, own: &Path) -> Vec<PathBuf> {
    let storage = log.storage();
    let above = own.file_name().and_then(|_| storage.above(own));
    let entries = above.and_then(|above| storage.entries(&above).ok()).unwrap_or_default();
    let folders = entries.into_iter().filter(|entry| entry.kind == EntryKind::Folder).map(|entry| entry.path);
    folders.filter(|dir| storage.is_file(&dir.join("meta.properties"))).collect()
}

/// The log directory that a metadata log is in, or that was formatted for one.
fn home(log: &Log) -> Option<PathBuf> {
    let storage = log.storage();
    let has_identity = |dir: &PathBuf| storage.is_file(&dir.join("meta.properties"));
    let here = match log.folder() {
        Some(folder) => folder.to_path_buf(),
        None => log.path().parent().filter(|_| log.path().ends_with("bootstrap.checkpoint"))?.to_path_buf(),
    };
    let is_named = here.file_name().is_none_or(|name| name.to_string_lossy().starts_with("__cluster_metadata-"));
    match has_identity(&here) {
        true => Some(here),
        false => storage.above(&here).filter(|above| is_named && has_identity(above)),
    }
}

fn on_disks(audit: &Audit, dirs: &[LogDir]) -> Problems {
    let state = audit.shown();
    let Some(own) = dirs.first() else { return Problems::default() };
    let known = known(state, dirs);
    let disks = judge_disks(dirs.to_vec(), Some(&known), own.node());
    let mut found = disks.problems;
    let has_data = dirs.iter().flat_map(|dir| &dir.folders).any(|found| matches!(found.topic_id, TopicId::Of(_)));
    let is_zookeeper = own.properties().is_some_and(|file| file.version == 0);
    if has_data && !is_zookeeper && state.image().provenance().offset < Offset(0) && known.missing().is_none() {
        let problem = Problem::new(
            Code::MissingEnd,
            Place::file(&*own.path),
            "this log directory has partitions, but no metadata log",
        );
        let log = state.image().log();
        let mut others = beside(log, &own.path).into_iter().filter_map(|dir| LogDir::read(&dir, log.options()).ok());
        found.push(match others.find(|dir| dir.metadata.is_some() && dir.node() == own.node() && dir.id() != own.id()) {
Some(dir) => problem.severity(Severity::Warning).step(format!("check {}, which has the log of this node", dir.path.display())),
None => problem
.kafka("copies the log from the leader; a single controller starts an empty cluster and treats all partitions as strays")
.step("look for __cluster_metadata-0 in metadata.log.dir and in the other log.dirs before the node starts"),
});
    }
    let is_told = |problem: &Problem| {
        let is_ruled = audit.ruled.iter().any(|ruled| ruled.code == problem.code);
        // Problems in the metadata's small files were already found with the log.
        let is_read = || {
            let all = audit.state.problems().kept().iter().chain(state.problems().kept());
            all.clone()
                .any(|read| read == problem || read.code == problem.code && read.place.file == problem.place.file)
        };
        is_ruled || is_read()
    };
    found.retain(|problem| !is_told(problem));
    found.retain_codes(|code| !matches!(code, Code::NothingToCompare | Code::MissingReplica));
    // A metadata-only copy says nothing about the node's partitions.
    let is_bare = dirs.iter().all(|dir| dir.folders.is_empty());
    let registered = own.node().map_or_else(Vec::new, |node| registered(state.image(), node));
    let is_here = |id: &Uuid| dirs.iter().any(|dir| dir.id() == Some(*id));
    let are_all_here = !registered.is_empty() && registered.iter().all(is_here);
    let should_be_here = |id: Uuid| match dirs.iter().find(|dir| dir.id() == Some(id)) {
        Some(dir) => !dir.folders.is_empty(),
        None => are_all_here,
    };
    for node in &disks.nodes {
        let Some(id) = node.id else { continue };
        let was_here = |replica: &Missing| {
            dirs.iter().any(|dir| dir.listed.contains(&(replica.topic.to_string(), replica.partition)))
        };
        if is_bare {
            if node.missing.iter().any(was_here) {
                found.push(Problem::new(Code::MissingReplica, Place::file(&*own.path), format!("all partition directories of broker {id} are missing"))
.kafka("recreates them empty")
.step("unless they were left out of this copy, see with `kraftlens disks` what is lost before the broker starts"));
            }
            continue;
        }
        let (lost, elsewhere): (Vec<_>, Vec<_>) =
            node.missing.iter().partition(|replica| should_be_here(replica.directory) || was_here(replica));
        missing(id, lost, &mut found);
        if !elsewhere.is_empty() {
            let words = format!("some replicas of broker {id} are not here; it may have more log directories");
            found.push(Problem::new(Code::AbsentDirectory, Place::default(), words).severity(Severity::Info));
        }
    }
    found.edit(|problem| {
        let is_elsewhere = matches!(problem.code, Code::AbsentDirectory | Code::UnregisteredDirectory)
            && registered.len() > dirs.len();
        // The broker may have access that this user lacks, and the other disks may be fine elsewhere.
        if is_elsewhere || problem.code == Code::UnreadDirectory {
            problem.severity = Severity::Info;
        }
    });
    found
}

/// The metadata for the topics in `dirs`. Replays from the earliest base only if one of them is not in the state.
fn known(state: &State, dirs: &[LogDir]) -> Known {
    let image = state.image();
    let is_known = |found: &Found| match found.topic_id {
        TopicId::Of(id) => image.topics().by_id(id).is_some(),
        _ => true,
    };
    let is_all = dirs.iter().flat_map(|dir| &dir.folders).all(is_known);
    let earliest = || image.log().again(image.log().until(), Base::Earliest).ok();
    match (!is_all).then(earliest).flatten() {
        Some(log) => Known::read(Arc::new(log)),
        None => Known::of(state.clone()),
    }
}

/// Damage in snapshots that the state does not depend on. `verify` reads all of them, this only the first few
/// megabytes.
fn older_snapshots(log: &Log) -> impl Iterator<Item = Problem> {
    let mut budget = 4u64 << 20;
    let paths =
        log.passed_over().iter().map(|file| &file.path).filter(|path| FileKind::of_finished_checkpoint(path).is_some());
    let paths = paths.take_while(move |path| {
        budget = budget.saturating_sub(log.storage().size(path).unwrap_or(0).max(16 << 10));
        budget > 0
    });
    let unreported =
        paths.filter(|path| log.problems().kept().iter().all(|problem| problem.place.file.as_ref() != Some(*path)));
    unreported.filter_map(|path| {
        let snapshot = Log::open(path, log.options()).ok()?;
        let damage = snapshot
            .problems()
            .kept()
            .iter()
            .find(|p| p.severity == Severity::Error && p.place.file.as_ref() == Some(path))?;
        Some(
            Problem::new(damage.code, damage.place.clone(), "an older snapshot is damaged")
                .severity(Severity::Warning)
                .kafka("does not load it")
                .step("check the disk for errors; the state is not affected"),
        )
    })
}
