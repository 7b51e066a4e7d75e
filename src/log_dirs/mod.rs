//! Compares a node's log directories with the metadata: who owns them, what each subdirectory is, which replicas are
//! missing, and what a broker would do at its next start.
//!
//! Follows Kafka 4.4.0 (`MetaPropertiesEnsemble`, `KafkaRaftServer`, `LogManager`, `BrokerMetadataPublisher`). Reads
//! only their small files, never the messages.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod identity;
mod judge;
mod known;
mod log_dir;
mod name;
mod refill;
mod told;

pub use identity::Roles;
pub use judge::{AtStart, Class, Judgement, Missing, registered};
pub use known::{Known, Removed};
pub use log_dir::{Found, LogDir, NoIdentity, TopicId};
pub use name::{FolderName, Suffix};
pub use refill::{Cause, Refill};
pub use told::missing;

use crate::error::Place;
use crate::ids::Uuid;
use crate::problem::{Code, Problem, Problems, Severity, StartupEffect};

/// One node's log directories, compared with the metadata.
#[derive(Clone, Debug, Default)]
pub struct Disks {
    /// Indexed by log directory, then like [`LogDir::folders`].
    pub judgements: Vec<Vec<Judgement>>,
    /// Replicas without a directory, by topic and partition. [`missing`] turns them into problems.
    pub missing: Vec<Missing>,
    /// Partitions, as topic id and number, whose only complete replica should be on this node and is not here, while
    /// other brokers have incomplete ones.
    pub last_copies: Vec<(Uuid, i32)>,
    pub problems: Problems,
}

/// Compares one node's log directories with each other, with the `cluster_id` of its metadata directory, and with the
/// metadata, if any.
pub fn survey(log_dirs: &[LogDir], known: Option<&Known>, node: Option<i32>, cluster_id: Option<&str>) -> Disks {
    let mut problems = Problems::default();
    if log_dirs.is_empty() {
        return Disks::default();
    }
    let image = known.map(|known| known.state.image());
    let dirs: Vec<&LogDir> = log_dirs.iter().collect();
    identity::ensemble(&dirs, cluster_id, identity::wants_ids(image), &mut problems);
    let judged = judge::judge(node, &dirs, known);
    let mut is_foreign = false;
    if let Some((known, node)) = known.zip(node) {
        identity::registration(&known.state, node, &dirs, &judged.elsewhere, &mut problems);
        let foreign = told::foreign(node, &dirs, &judged.folders, known);
        is_foreign = foreign.is_some();
        problems.extend(foreign.into_iter().collect());
    }
    for (dir, judgements) in dirs.iter().zip(&judged.folders) {
        // Kafka: only LogManager rejects other directories, and it does not scan a separate metadata.log.dir.
        let is_metadata_only = image.zip(node).is_some_and(|(image, node)| {
            let (roles, registered) = (Roles::of(image, node), registered(image, node));
            let is_separate = !registered.is_empty() && dir.id().is_some_and(|id| !registered.contains(&id));
            dir.metadata.is_some() && dir.folders.is_empty() && (roles.any() && !roles.broker || is_separate)
        });
        check_names(dir, is_metadata_only, &mut problems);
        // The foreign metadata problem covers all directories.
        let partitions = dir.folders.iter().zip(judgements).filter(|_| !is_foreign);
        for (found, judgement) in partitions {
            let Some(mut problem) = told::folder(dir, (found, judgement), node, known) else { continue };
            problem.effect = (judgement.at_start == AtStart::Refuses).then_some(StartupEffect::Refuses);
            problems.push(problem);
        }
    }
    Disks { judgements: judged.folders, missing: judged.missing, last_copies: judged.last_copies, problems }
}

/// Reports the files and directories that a broker trips over.
fn check_names(dir: &LogDir, is_metadata_only: bool, problems: &mut Problems) {
    let refuses = |problem: Problem| problem.at_start(StartupEffect::Refuses, "refuses to start while it is there");
    for path in &dir.misnamed {
        let summary = format!(
            "{} is not named after its offset, as Kafka requires",
            path.file_name().unwrap_or_default().display()
        );
        problems.push(refuses(Problem::new(Code::MisnamedFile, Place::file(path.as_path()), summary)));
    }
    for name in &dir.malformed {
        let problem = Problem::new(Code::BadSideFile, Place::file(dir.path.join(name)), format!("{name} is malformed"));
        problems.push(
            problem.severity(Severity::Error).kafka("treats the log directory as failed, which can stop the broker"),
        );
    }
    // A renamed metadata directory is reported with its log.
    let is_other = |name: &&str| !is_metadata_only && (dir.metadata.is_some() || !name.starts_with(name::METADATA));
    for name in dir.unexpected.iter().map(AsRef::as_ref).filter(is_other) {
        let (place, summary) = (Place::file(dir.path.join(name)), format!("{name} is not a partition directory"));
        problems.push(refuses(Problem::new(Code::UnexpectedDirectory, place, summary)));
    }
}
