//! The files and directories in a log directory that stop a broker, or fail the disk.
// Kafka: LogManager.loadLogs.

use crate::base::error::Location;
use crate::base::problem::{Code, Defect, DefectSpecialCase, Severity, StartupEffect};
use crate::evidence::log_dirs::{
    CLEANER, LogDir, METADATA_TOPIC, PartitionDir, TopicIdFile, registered_dirs,
};
use crate::evidence::{Node, NodeProfile};
use crate::image::Image;
use crate::log::{file_name, mark_if_apple_double};
use crate::model::effective_configs::keys::Key;
use crate::predict::partition_dirs::{
    DirClass, DirClassification, DirClassifications, DirStartupAction,
};
use std::path::PathBuf;

pub(super) fn check_entries(
    node: &Node,
    profile: NodeProfile,
    dirs: &DirClassifications,
    image: Option<&Image>,
) -> Vec<Defect> {
    let mut defects = Vec::new();
    for disk in &node.log_dirs {
        if disk.is_foreign() {
            let name = file_name(&disk.path);
            let summary =
                format!("log directory {name} has other directories, and no file of Kafka's");
            let defect = refusal(Code::UnexpectedDirectory, disk.path.to_path_buf(), summary)
                .identified_by(&name);
            defects.push(defect.special_case(DefectSpecialCase::ForeignLogDir));
            continue;
        }
        check_files(node, disk, &mut defects);
        if !image.is_some_and(|image| is_only_for_metadata(node, profile, disk, image)) {
            check_unexpected_dirs(disk, &mut defects);
        }
    }
    for (disk, dir, classification) in dirs.classified_dirs(&node.log_dirs) {
        defects.extend(check_partition_dir(disk, dir, classification));
    }
    defects
}

/// Whether a node opens this offset checkpoint. Only a broker opens any, and its cleaner does so
/// right after the start, even if no topic is compacted.
// Checked with Kafka 4.4.0: "Shutdown broker because all log dirs have failed".
pub(super) fn opens_checkpoint(node: &Node, name: &str) -> bool {
    let Some(config) = &node.config else { return true };
    let is_only_controller = config.is_controller() && !config.is_broker();
    let key = Key::<bool>::of_node("log.cleaner.enable");
    let is_cleaner_off = config.get(key.name).and_then(|text| key.parse(text)) == Some(false);
    !(is_only_controller || (name == CLEANER && is_cleaner_off))
}

fn check_files(node: &Node, disk: &LogDir, defects: &mut Vec<Defect>) {
    for path in disk.misnamed_files() {
        let name = file_name(&path);
        let summary = format!("{name} is not named after its offset, as Kafka requires");
        let defect = refusal(Code::MisnamedFile, path.clone(), summary).identified_by(name);
        defects.push(mark_if_apple_double(defect, &path));
    }

    // Checked with Kafka 4.4.0: a missing or empty file does no harm.
    let mut names = disk.checkpoints.malformed.clone();
    names.retain(|name| opens_checkpoint(node, name));
    let checkpoints = names.into_iter().map(|name| disk.path.join(name));
    for path in checkpoints.chain(disk.malformed_epoch_files()) {
        let name = path.strip_prefix(&disk.path).unwrap_or(&path);
        let mut summary = format!("{} is malformed", name.display());
        if let Some(cause) = disk.describe_editing(&path) {
            summary = format!("{summary}: {cause}");
        }
        defects.push(disk_failure(Code::BadSideFile, path.clone(), summary).identified_by(name));
    }
}

/// Whether a disk is not in `log.dirs`. Kafka then ignores the other directories on it.
fn is_only_for_metadata(node: &Node, profile: NodeProfile, disk: &LogDir, image: &Image) -> bool {
    let Some(id) = node.id() else { return false };
    if !disk.has_only_metadata() {
        return false;
    }
    if !image.cluster().brokers().contains_key(&id.0) {
        return profile.is_controller;
    }
    let registered = registered_dirs(image, id.0);
    !registered.is_empty() && disk.directory_id().is_some_and(|id| !registered.contains(&id))
}

fn check_unexpected_dirs(disk: &LogDir, defects: &mut Vec<Defect>) {
    for name in &disk.unexpected_dirs {
        // A renamed metadata directory is a defect of its log.
        if disk.metadata_dir.is_none() && name.starts_with(METADATA_TOPIC) {
            continue;
        }
        let path = disk.path.join(&**name);
        // Beside partitions, it is more likely a backup.
        if disk.partitions.is_empty() && disk.storage.is_file(&path.join("meta.properties")) {
            let summary = format!("directory {name} is a log directory inside the configured one");
            defects.push(refusal(Code::MisplacedLogDir, path, summary).identified_by(name));
            continue;
        }

        let summary = format!("directory {name} is not named like a partition");
        defects.push(refusal(Code::UnexpectedDirectory, path, summary).identified_by(name));
    }
}

fn check_partition_dir(
    disk: &LogDir,
    dir: &PartitionDir,
    classification: &DirClassification,
) -> Option<Defect> {
    let name = &*dir.name;
    if let Some(reason) = dir.topic_id.damage() {
        let summary = format!("partition.metadata of {name} cannot be parsed: {reason}");
        if classification.action == DirStartupAction::RefusesToStart {
            let defect = refusal(Code::BadSideFile, disk.path.join(name), summary);
            return Some(defect.identified_by((name, reason)));
        }
        let defect = disk_failure(Code::BadSideFile, disk.path.join(name), summary);
        return Some(defect.identified_by((name, reason)));
    }
    match &dir.topic_id {
        // Checked with Kafka 4.4.0: it cannot create the directory where the link is, but ignores a
        // leftover one.
        TopicIdFile::BrokenLink if dir.suffix.is_none() => {
            disk.checkpoints.get(dir.topic(), dir.partition).reached()?;
            let summary = format!("{name} is a symlink that does not point to a directory");
            let defect = disk_failure(Code::MissingReplica, disk.path.join(name), summary);
            Some(defect.identified_by(name))
        }
        _ if classification.class == DirClass::Duplicate => {
            let summary = format!("{name} is in more than one of these log directories");
            let defect = refusal(Code::DuplicateDirectory, disk.path.join(name), summary);
            Some(defect.identified_by(name))
        }
        _ => None,
    }
}

fn refusal(code: Code, path: PathBuf, summary: String) -> Defect {
    Defect::new(code, Location::file(path), summary)
        .severity(Severity::Error)
        .startup_effect(StartupEffect::Refuses, "Kafka would refuse to start while it is there.")
}

fn disk_failure(code: Code, path: PathBuf, summary: String) -> Defect {
    Defect::new(code, Location::file(path), summary).severity(Severity::Error).kafka_behavior(
        "Kafka would mark the log directory as failed, which could stop the broker.",
    )
}
