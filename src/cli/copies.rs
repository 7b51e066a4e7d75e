//! Finds the metadata copies below a path, and picks one for commands that need a single state.

use super::common::Common;
use crate::audit::Effort;
use crate::error::{Error, ErrorKind, Place, Result};
use crate::image::State;
use crate::log::{Base, Log, nodes_without_log};
use crate::overview::Comparison;
use crate::text::{Utc, counted};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How many copies are read: more than the nodes of any cluster.
const MOST: usize = 1000;

/// Opens every copy below a path, one after the other, so that only what `take` keeps of each stays in memory. Returns
/// the directories that could not be searched.
pub(crate) fn each(
    path: &Path,
    common: &Common,
    take: &mut dyn FnMut(&Path, Result<Arc<Log>>),
) -> Result<Vec<PathBuf>> {
    let (found, closed) = match common.open_only(path, Base::Newest) {
        Ok(log) => {
            let found = (vec![log.folder().unwrap_or(path).to_owned()], log.closed().to_vec());
            take(path, Ok(log));
            found
        }
        Err(error) => {
            let ErrorKind::SeveralMetadata { folders, closed } = error.kind() else {
                return Err(error);
            };
            if folders.len() > MOST {
                common.note(format!(
                    "{}: read only the first {MOST} of {} metadata directories; give a subdirectory to see the others",
                    path.display(),
                    folders.len()
                ));
            }
            for folder in folders.iter().take(MOST) {
                take(folder, common.open_only(folder, Base::Newest));
            }
            (folders.clone(), closed.clone())
        }
    };
    // A disk without a log has a vote as well.
    for (dir, _) in nodes_without_log(path, &found).iter().take(MOST) {
        if let Ok(log) = common.open_only(dir, Base::Newest) {
            take(dir, Ok(log));
        }
    }
    Ok(closed)
}

/// Picks the newest intact copy, provided that all belong to one cluster and agree.
pub(super) fn choose(path: &Path, common: &Common) -> Result<PathBuf> {
    let common = &common.as_of(None);
    let (mut paths, mut states, mut unread) = (Vec::new(), Vec::new(), Vec::new());
    each(path, common, &mut |path, log| match log {
        Ok(log) => {
            paths.push(path.to_string_lossy().into_owned());
            states.push(State::read(log));
        }
        Err(error) => unread.push(error),
    })?;
    let is_small = states.iter().all(|state| Effort::First.takes(state.image().log()));
    let options = common.options();
    let compared = Comparison::of(&paths, &states, is_small.then_some(&options), false, !unread.is_empty());
    let Some(copy) = compared.one() else {
        return match unread.pop() {
            Some(error) if states.is_empty() => Err(error),
            _ => Err(undecided(path, &compared)),
        };
    };
    let chosen = paths.get(copy).map(PathBuf::from).unwrap_or_default();
    common.note(format!("reading {}: {}", compared.rank(copy), chosen.display()));
    for error in unread {
        common.note(format!("not read: {error}"));
    }
    Ok(chosen)
}

/// The error for copies that cannot be chosen between.
fn undecided(path: &Path, compared: &Comparison) -> Error {
    let why = match (compared.clusters.len(), compared.clusters.first()) {
        (1, Some(cluster)) => cluster.answer.headline.trim_end_matches('.').to_owned(),
        (count, _) => format!("copies of {} are here", counted(count, "cluster", "different clusters")),
    };
    let choices = compared.copies.iter().map(|copy| {
        let subject = &copy.subject;
        let cluster = subject.cluster_id.as_ref().filter(|_| compared.clusters.len() > 1);
        let cluster = cluster.map(|id| format!("cluster {id}"));
        let node = subject.node_id.map(|node| format!("node {node}"));
        let end = copy.last_offset.filter(|last| *last >= 0).map(|last| format!("up to offset {last}"));
        let epoch = Some(subject.epoch).filter(|epoch| epoch.0 >= 0).map(|epoch| format!("epoch {epoch}"));
        let time = Some(subject.time).filter(|time| time.0 > 0).map(|time| Utc(time).to_string());
        let parts: Vec<String> = [cluster, node, end, epoch, time].into_iter().flatten().collect();
        (PathBuf::from(&subject.path), parts.join(", "))
    });
    Error::new(ErrorKind::Undecided { why, choices: choices.collect() }, Place::file(path))
}
