//! Compares a node's log directories with the metadata: who owns them, what each subdirectory is, which replicas are
//! missing, and what a broker would do at its next start.
//!
//! Follows Kafka 4.4.0 (`MetaPropertiesEnsemble`, `KafkaRaftServer`, `LogManager`, `BrokerMetadataPublisher`). Reads
//! only their small files, never the messages.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod classify;
mod dir_name;
mod identity;
mod log_dir;
mod problems;
mod recovery;
mod reference_state;

pub use classify::Classification;
pub(crate) use classify::{DirClass, DirFate, MissingReplica, registered_dirs};
pub(crate) use dir_name::DirSuffix;
pub(crate) use identity::Roles;
pub(crate) use log_dir::{LogDir, PartitionDir, TopicIdFile};
pub(crate) use problems::missing;
pub use recovery::{ElectionRisk, ReplicaRecovery};
pub(crate) use reference_state::ReferenceState;

use crate::base::error::Location;
use crate::base::ids::Uuid;
use crate::base::problem::{Code, Problem, Problems, Severity, StartupEffect};

/// One node's log directories, compared with the metadata.
#[derive(Clone, Debug, Default)]
pub struct DiskReport {
    /// Indexed by log directory, then like [`LogDir::folders`].
    pub classifications: Vec<Vec<Classification>>,
    /// Replicas without a directory, by topic and partition. [`missing`] turns them into problems.
    pub missing: Vec<MissingReplica>,
    /// Partitions, as topic id and number, whose only complete replica should be on this node and is not here, while
    /// other brokers have incomplete ones.
    pub last_copies: Vec<(Uuid, i32)>,
    pub problems: Problems,
}

/// Compares one node's log directories with each other, with the `cluster_id` of its metadata directory, and with the
/// metadata, if any.
pub(crate) fn survey(
    log_dirs: &[LogDir],
    metadata: Option<&ReferenceState>,
    node: Option<i32>,
    cluster_id: Option<&str>,
) -> DiskReport {
    let mut problems = Problems::default();
    if log_dirs.is_empty() {
        return DiskReport::default();
    }
    let image = metadata.map(|metadata| metadata.state.image());
    let dirs: Vec<&LogDir> = log_dirs.iter().collect();
    identity::check_ensemble(&dirs, cluster_id, identity::needs_directory_ids(image), &mut problems);
    let classified = classify::classify_dirs(node, &dirs, metadata);
    let mut is_foreign = false;
    if let Some((metadata, node)) = metadata.zip(node) {
        identity::check_registration(&metadata.state, node, &dirs, &classified.absent_dirs, &mut problems);
        let foreign = problems::check_foreign_metadata(node, &dirs, &classified.classifications, metadata);
        is_foreign = foreign.is_some();
        problems.extend(foreign.into_iter().collect());
    }
    for (dir, classifications) in dirs.iter().zip(&classified.classifications) {
        // Kafka: only LogManager rejects other directories, and it does not scan a separate metadata.log.dir.
        let is_metadata_only = image.zip(node).is_some_and(|(image, node)| {
            let (roles, registered) = (Roles::from_image(image, node), registered_dirs(image, node));
            let is_separate = !registered.is_empty() && dir.directory_id().is_some_and(|id| !registered.contains(&id));
            dir.metadata_dir.is_some() && dir.partitions.is_empty() && (roles.has_any() && !roles.broker || is_separate)
        });
        check_names(dir, is_metadata_only, &mut problems);
        // The foreign metadata problem covers all directories.
        let partitions = dir.partitions.iter().zip(classifications).filter(|_| !is_foreign);
        for (partition_dir, classification) in partitions {
            let Some(mut problem) = problems::check_partition_dir(dir, (partition_dir, classification), node, metadata)
            else {
                continue;
            };
            problem.effect = (classification.fate == DirFate::RefusesToStart).then_some(StartupEffect::Refuses);
            problems.push(problem);
        }
    }
    DiskReport {
        classifications: classified.classifications,
        missing: classified.missing,
        last_copies: classified.last_copies,
        problems,
    }
}

/// Reports the files and directories that a broker trips over.
fn check_names(dir: &LogDir, is_metadata_only: bool, problems: &mut Problems) {
    let refuses =
        |problem: Problem| problem.startup_effect(StartupEffect::Refuses, "refuses to start while it is there");
    for path in &dir.misnamed_files {
        let summary = format!(
            "{} is not named after its offset, as Kafka requires",
            path.file_name().unwrap_or_default().display()
        );
        problems.push(refuses(Problem::new(Code::MisnamedFile, Location::file(path.as_path()), summary)));
    }
    for name in &dir.malformed_checkpoints {
        let problem =
            Problem::new(Code::BadSideFile, Location::file(dir.path.join(name)), format!("{name} is malformed"));
        problems.push(
            problem.severity(Severity::Error).kafka("treats the log directory as failed, which can stop the broker"),
        );
    }
    // A renamed metadata directory is reported with its log.
    let is_other =
        |name: &&str| !is_metadata_only && (dir.metadata_dir.is_some() || !name.starts_with(dir_name::METADATA_TOPIC));
    for name in dir.unexpected_dirs.iter().map(AsRef::as_ref).filter(is_other) {
        let (place, summary) = (Location::file(dir.path.join(name)), format!("{name} is not a partition directory"));
        problems.push(refuses(Problem::new(Code::UnexpectedDirectory, place, summary)));
    }
}
