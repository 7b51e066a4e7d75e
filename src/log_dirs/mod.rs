//! Compares a node's log directories with the metadata: who owns them, what each subdirectory is, which replicas are
//! missing, and what a broker would do at its next start.
//!
//! Follows Kafka 4.4.0 (`MetaPropertiesEnsemble`, `KafkaRaftServer`, `LogManager`, `BrokerMetadataPublisher`). Reads
//! only `meta.properties`, `partition.metadata` and `.kafka_cleanshutdown`, never the data.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod identity;
mod judge;
mod known;
mod log_dir;
mod name;
mod refill;
mod told;

pub use identity::{Roles, Standing};
pub use judge::{AtStart, Class, Judgement, Missing, registered};
pub use known::{Known, Removed};
pub use log_dir::{Found, LogDir, NoIdentity, TopicId, log_dirs};
pub use name::{FolderName, Suffix};
pub use refill::{Cause, Refill};
pub use told::missing;

use crate::error::Place;
use crate::problem::{Code, Problem, Problems, Severity};
use std::collections::BTreeMap;

/// A log directory and the results of checking it.
#[derive(Clone, Debug)]
pub struct Dir {
    pub log_dir: LogDir,
    /// The node that it is assumed to belong to.
    pub node: Option<i32>,
    /// The status of the directory id in the metadata.
    pub standing: Standing,
    judged: Vec<Judgement>,
}

impl Dir {
    /// Its partition directories with their classification, by topic and partition.
    pub fn folders(&self) -> impl Iterator<Item = (&Found, Judgement)> {
        self.log_dir.folders.iter().zip(self.judged.iter().copied())
    }
}

/// A node that owns some of the log directories.
#[derive(Clone, Debug, Default)]
pub struct Node {
    /// `None` if unknown.
    pub id: Option<i32>,
    pub roles: Roles,
    /// Its log directories, as indexes into [`Disks::dirs`].
    pub dirs: Vec<usize>,
    /// Replicas without a directory, by topic and partition.
    pub missing: Vec<Missing>,
    /// False if something in these log directories prevents Kafka from starting.
    pub starts: bool,
}

/// Log dirs compared with the metadata.
#[derive(Clone, Debug, Default)]
pub struct Disks {
    /// The log directories, in the order in which they were given.
    pub dirs: Vec<Dir>,
    /// Their nodes, by id.
    pub nodes: Vec<Node>,
    pub problems: Problems,
}

/// Compares log directories with each other and with the metadata, if any.
///
/// If `node` is given, all belong to it. Otherwise each belongs to the node in its `meta.properties`; one without a
/// node id belongs to the node of the others, if they agree.
pub fn survey(mut log_dirs: Vec<LogDir>, known: Option<&Known>, node: Option<i32>) -> Disks {
    let mut problems = Problems::default();
    let image = known.map(|known| known.state.image());
    let nodes = nodes_of(&log_dirs, node);
    // Kafka: only LogManager rejects other directories, and it does not scan a separate metadata.log.dir.
    for (dir, node) in log_dirs.iter_mut().zip(&nodes) {
        let Some((image, node)) = image.zip(*node) else { continue };
        let (roles, registered) = (Roles::of(image, node), judge::registered(image, node));
        let is_separate = !registered.is_empty() && dir.id().is_some_and(|id| !registered.contains(&id));
        if dir.metadata.is_some() && dir.folders.is_empty() && (roles.any() && !roles.broker || is_separate) {
            dir.unexpected.clear();
        }
    }
    let mut groups: BTreeMap<Option<i32>, Vec<usize>> = BTreeMap::new();
    for (at, node) in nodes.iter().enumerate() {
        groups.entry(*node).or_default().push(at);
    }
    // Disks that were only formatted have nothing to compare.
    if image.is_none() && log_dirs.iter().any(|dir| !dir.folders.is_empty() || dir.is_closed) {
        let words = "there is no metadata to compare the directories with";
        problems.push(Problem::new(Code::NothingToCompare, Place::default(), words));
    }
    if let Some(missing) = known.and_then(Known::missing) {
        problems.push(missing.clone());
    }
    // Expect the metadata's cluster id, or else each node's own.
    let meta = image.and_then(|image| image.log().side_files().meta_properties.as_ref());
    let cluster = meta.and_then(|meta| meta.cluster_id.clone());
    let mut folders: Vec<Vec<Judgement>> = log_dirs.iter().map(|_| Vec::new()).collect();
    let mut all = Vec::new();
    let refusing = identity::repeated_ids(&log_dirs, &nodes, &mut problems);
    for (id, places) in groups {
        let dirs: Vec<&LogDir> = places.iter().filter_map(|at| log_dirs.get(*at)).collect();
        let agrees = identity::ensemble(&dirs, node, cluster.as_deref(), identity::wants_ids(image), &mut problems);
        let judged = judge::judge(id, &dirs, known);
        let mut folders_of = judged.folders.iter().flatten();
        let registers = match known.zip(id) {
            Some((known, id)) => identity::registration(&known.state, id, &dirs, &judged.elsewhere, &mut problems),
            None => true,
        };
        let starts = agrees
            && registers
            && !refusing.contains(&id)
            && dirs.iter().all(|dir| dir.unexpected.is_empty() && dir.misnamed.is_empty())
            && folders_of.all(|folder| folder.at_start != AtStart::Refuses);
        let foreign = known.zip(id).and_then(|(known, id)| told::foreign(id, &dirs, &judged.folders, known));
        let is_foreign = foreign.is_some();
        foreign.into_iter().for_each(|problem| problems.push(problem));
        for (dir, folders) in dirs.iter().zip(&judged.folders) {
            for path in &dir.misnamed {
                let file = path.file_name().unwrap_or_default().display();
                let words = format!("{file} is not named after its offset, as Kafka requires");
                problems.push(
                    Problem::new(Code::MisnamedFile, Place::file(path.as_path()), words)
                        .kafka("refuses to start while it is there"),
                );
            }
            for name in &dir.malformed {
                problems.push(
                    Problem::new(Code::BadSideFile, Place::file(dir.path.join(name)), format!("{name} is malformed"))
                        .severity(Severity::Error)
                        .kafka("treats the log directory as failed, which can stop the broker")
                        .step(format!("move {name} away before the broker starts: Kafka writes a new one")),
                );
            }
            for name in &dir.unexpected {
                let place = Place::file(dir.path.join(&**name).as_path());
                let words = format!("{name} is not a partition directory");
                let problem =
                    Problem::new(Code::UnexpectedDirectory, place, words).kafka("refuses to start while it is there");
                problems.push(match name.starts_with(name::METADATA) && dir.metadata.is_none() {
                    true => problem
                        .step("do not delete it: it looks like the metadata log. Rename it to __cluster_metadata-0"),
                    false => problem,
                });
            }
            let told = dir.folders.iter().zip(folders);
            // The foreign metadata problem covers all directories.
            let told = told.filter(|_| !is_foreign);
            told.filter_map(|folder| told::folder(dir, folder, id, known)).for_each(|problem| problems.push(problem));
        }
        if let Some(id) = id {
            told::missing(id, &judged.missing, &mut problems);
        }
        for (at, judged) in places.iter().zip(judged.folders) {
            if let Some(folders) = folders.get_mut(*at) {
                *folders = judged;
            }
        }
        all.push(Node {
            id,
            roles: image.zip(id).map_or_else(Roles::default, |(image, id)| Roles::of(image, id)),
            dirs: places,
            missing: judged.missing,
            starts,
        });
    }
    let dirs = log_dirs.into_iter().zip(nodes).zip(folders);
    Disks {
        dirs: dirs
            .map(|((log_dir, node), judged)| Dir {
                standing: image.map_or(Standing::Untold, |image| identity::standing(image, node, &log_dir)),
                log_dir,
                node,
                judged,
            })
            .collect(),
        nodes: all,
        problems,
    }
}

/// The node of each log directory.
fn nodes_of(dirs: &[LogDir], node: Option<i32>) -> Vec<Option<i32>> {
    let named: Vec<Option<i32>> = dirs.iter().map(|dir| node.or(dir.node())).collect();
    let mut ids: Vec<i32> = named.iter().flatten().copied().collect();
    ids.dedup();
    let only = match ids.as_slice() {
        [only] => Some(*only),
        _ => None,
    };
    named.into_iter().map(|node| node.or(only)).collect()
}
