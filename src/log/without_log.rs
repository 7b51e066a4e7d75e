//! Finds nodes without a metadata log next to nodes that have one. A node has a log if any of its log directories does.
//! Directories that were not inspected are not reported.

use super::listing::Listing;
use super::search::METADATA_FOLDER;
use super::{MetaProperties, Unread};
use crate::ids::NodeId;
use crate::source::Files;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// What is known of a node without a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoLog {
    /// It was formatted, and nothing shows that it ever started.
    NotStarted,
    /// It had a log, which is now missing.
    Gone,
}

/// The node id and cluster id of a log directory.
type Whose = (NodeId, Option<String>);

/// Evidence of a metadata log in a log directory.
enum Has {
    /// A log, or an inaccessible directory that may contain one.
    Log,
    /// Only traces of one.
    Traces,
    /// What `format` writes into every log directory, and nothing that a node adds.
    Format,
    /// Something else.
    Nothing,
}

/// Returns the on-disk log directories of nodes without a log, searching next to those `found` below `path`.
pub fn nodes_without_log(path: &Path, found: &[PathBuf]) -> Vec<(PathBuf, NoLog)> {
    let log_dirs = found.iter().filter_map(|folder| folder.parent());
    let holders: BTreeSet<&Path> = log_dirs
        .clone()
        .flat_map(|log_dir| log_dir.ancestors().take_while(|dir| *dir != path && dir.starts_with(path)))
        .collect();
    let around: BTreeSet<&Path> = holders.iter().filter_map(|dir| dir.parent()).collect();
    // Nodes whose current or former log location is known.
    let mut known: BTreeSet<Whose> = log_dirs.filter_map(whose).collect();
    let mut without = Vec::new();
    for dir in around.into_iter().flat_map(folders) {
        if holders.contains(&*dir) {
            continue;
        }
        let log_dirs = match dir.join("meta.properties").is_file() {
            true => vec![dir],
            false => folders(&dir),
        };
        for dir in log_dirs {
            match has(&dir) {
                Has::Log => known.extend(whose(&dir)),
                Has::Traces => {
                    known.extend(whose(&dir));
                    without.push((dir, NoLog::Gone));
                }
                Has::Format => without.push((dir, NoLog::NotStarted)),
                Has::Nothing => {}
            }
        }
    }
    without.sort_by(|a, b| a.0.cmp(&b.0));
    // Remove duplicates caused by symlinks.
    let mut real = BTreeSet::new();
    without.retain(|(dir, _)| dir.canonicalize().is_ok_and(|dir| real.insert(dir)));
    // The other log directories of a node are as format left them until a broker starts.
    without.retain(|(dir, what)| *what == NoLog::Gone || whose(dir).is_none_or(|whose| known.insert(whose)));
    without
}

fn folders(dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(dir).into_iter().flatten();
    let paths = entries.filter_map(std::io::Result::ok).map(|entry| entry.path());
    paths.filter(|path| path.is_dir()).collect()
}

fn identity(log_dir: &Path) -> Result<Option<MetaProperties>, Unread> {
    MetaProperties::load(&Files::Disk, &log_dir.join("meta.properties"))
}

fn whose(log_dir: &Path) -> Option<Whose> {
    let identity = identity(log_dir).ok().flatten()?;
    Some((identity.node_id?, identity.cluster_id))
}

fn has(log_dir: &Path) -> Has {
    /// What a broker writes into each of its log directories, wherever its metadata is.
    // Kafka: LogManager.
    const OF_BROKERS: &str = "recovery-point-offset-checkpoint";
    let folder = log_dir.join(METADATA_FOLDER);
    match Listing::take(&Files::Disk, &folder) {
        Ok(listing) if listing.is_state() => Has::Log,
        Err(error) if error.denied().is_some() => Has::Log,
        _ if folder.join("quorum-state").is_file() => Has::Traces,
        _ if log_dir.join(OF_BROKERS).is_file() => Has::Nothing,
        // Require a node id, since this could otherwise be the second directory of a node that has a log. Do not
        // require bootstrap.checkpoint: Kafka before 3.3 writes none, and a copy may lack it.
        _ if whose(log_dir).is_some() => Has::Format,
        _ => Has::Nothing,
    }
}
