//! The problems of the partition directories that are there.

use crate::base::error::Location;
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, Problem, Severity, StartupEffect};
use crate::base::text::{Rfc3339, Thousands, join_and};
use crate::evidence::Node;
use crate::evidence::log_dirs::{
    LogDir, PartitionDir, PartitionSummary, StateWithDeletedTopics, TopicIdFile,
};
use crate::image::record_location;
use crate::log::Origin;
use crate::predict::partition_dirs::{
    DirClass, DirClassification, DirStartupAction, ReplicaInventory,
};
use std::collections::HashSet;

const STRAY_BEHAVIOR: &str = "renames it to -stray at start and does not serve it (releases before \
                              3.7 may delete it): copy it first if its data matters";

/// Reports every partition directory that is not as expected.
pub(super) fn check_partition_dirs<'a>(
    node: &'a Node,
    inventory: &'a ReplicaInventory,
    metadata: Option<&'a StateWithDeletedTopics>,
) -> impl Iterator<Item = Problem> {
    inventory.classified_dirs(&node.log_dirs).filter_map(move |(log_dir, dir, classification)| {
        let mut problem = check_partition_dir(node, log_dir, dir, classification)
            .or_else(|| {
                (classification.class == DirClass::Stray).then(|| check_stray_dir(dir, metadata))
            })
            .or_else(|| check_non_replica_dir(dir, classification.class, node.id()?, metadata?))?;
        problem.location = Location::file(log_dir.path.join(&*dir.name));
        problem.startup_effect = (classification.action == DirStartupAction::RefusesToStart)
            .then_some(StartupEffect::Refuses);
        Some(problem)
    })
}

/// The problems that need nothing from the metadata but the classification.
fn check_partition_dir(
    node: &Node,
    log_dir: &LogDir,
    dir: &PartitionDir,
    classification: &DirClassification,
) -> Option<Problem> {
    let name = &dir.name;
    Some(match (classification.class, &dir.topic_id, classification.expected_topic_or_dir_id) {
        (DirClass::NoTopicId, _, None) => {
            Problem::without_location(Code::NoTopicId, format!("{name} has no partition.metadata"))
                .kafka_behavior(STRAY_BEHAVIOR)
        }
        (DirClass::NoTopicId, _, Some(id)) => {
            let summary = format!(
                "{name} has no partition.metadata; judging by its name, its topic id is probably \
                 {id}"
            );
            Problem::without_location(Code::NoTopicId, summary).kafka_behavior(STRAY_BEHAVIOR).fix(
                Fix::new(format!(
                    "to keep its data, copy partition.metadata from another replica of this topic \
                 (id {id}) before the broker starts"
                )),
            )
        }
        (_, TopicIdFile::Malformed(reason), _) => {
            let fix = "restore the file from another partition of the same topic; without it Kafka \
                 treats the partition as a stray";
            Problem::without_location(
                Code::BadSideFile,
                format!("partition.metadata of {name} cannot be parsed: {reason}"),
            )
            .severity(Severity::Error)
            .kafka_behavior(
                "treats the whole log directory as failed, with all its replicas, or refuses to \
                 start",
            )
            .fix(Fix::new(fix))
        }
        // Checked with Kafka 4.4.0: it cannot create the directory where the link is, but ignores a
        // leftover one.
        (_, TopicIdFile::BrokenLink, _)
            if dir.suffix.is_none()
                && dir.checkpoint_entry_in(&log_dir.checkpointed_offsets).is_some() =>
        {
            Problem::without_location(
                Code::MissingReplica,
                format!("{name} is a link that leads to no directory"),
            )
            .severity(Severity::Error)
            .kafka_behavior(super::FAILED_DIR_BEHAVIOR)
            .fix(Fix::new(
                "mount the disk that the link points to; if this is a copy, copy the link's target",
            ))
        }
        (_, TopicIdFile::Unreadable(reason), _) => Problem::without_location(
            Code::UnreadableDirectory,
            format!("{name} was not read: {reason}"),
        ),
        (DirClass::Duplicate, ..) => {
            let choice = find_complete_copy(node, dir).map_or_else(
                || {
                    format!(
                        "compare the copies of {name} with kafka-dump-log, since each may have \
                     messages that the others lack, and keep one"
                    )
                },
                |disk| {
                    format!(
                        "keep {}, unless kafka-dump-log finds an invalid batch or a jump in its \
                     offsets",
                        disk.path.join(&**name).display()
                    )
                },
            );
            let partition = dir.partition;
            let topic = dir.topic();
            let summary = format!(
                "partition {partition} of topic {topic} has another directory in these log \
                 directories"
            );
            Problem::without_location(Code::DuplicateDirectory, summary)
                .kafka_behavior("refuses to start while there is more than one")
                .fix(Fix::new(
                    choice + "; move the rest out of the log directories, and delete nothing",
                ))
        }
        (DirClass::WrongLogDir, _, Some(assigned)) => Problem::without_location(
            Code::WrongLogDir,
            format!("the metadata has {name} in another directory"),
        )
        .expected_found(
            format!("directory {assigned}"),
            format!("directory {}", log_dir.directory_id()?),
        )
        .kafka_behavior("opens it here, and reports the directory to the controller"),
        _ => return None,
    })
}

/// A stray is a leftover if the metadata has its partition, or the deletion of its topic. Otherwise
/// it may be all that remains after a start on the wrong metadata.
fn check_stray_dir(dir: &PartitionDir, metadata: Option<&StateWithDeletedTopics>) -> Problem {
    let summary =
        format!("a broker renamed partition {} of topic {} to -stray", dir.partition, dir.topic());
    let is_unknown = dir.valid_topic_id().zip(metadata).is_some_and(|(id, metadata)| {
        let partition = metadata
            .state
            .image()
            .topics()
            .by_id(id)
            .and_then(|topic| topic.partition(dir.partition));
        partition.is_none() && !metadata.deleted_topics.contains_key(&id)
    });
    let problem = if is_unknown && dir.may_have_messages() {
        let summary = summary + ", and the metadata has neither that partition nor its deletion";
        Problem::without_location(Code::StrayDirectory, summary).severity(Severity::Warning)
    } else {
        Problem::without_location(Code::StrayDirectory, summary)
    };
    problem.kafka_behavior("does not serve it, and never deletes it")
}

/// Of a node's disks with the partition of `dir`, one whose segment ends cover those of the others.
/// The assignment in the metadata says nothing about that: a move between disks may have been
/// interrupted at any point.
fn find_complete_copy<'a>(node: &'a Node, dir: &PartitionDir) -> Option<&'a LogDir> {
    let copies = node.log_dirs.iter().filter_map(|disk| Some((disk, disk.find_replica_of(dir)?)));
    let logs: Vec<_> = copies
        .map(|(disk, copy)| Some((disk, copy.summarize(disk).ok()?)))
        .collect::<Option<_>>()?;
    if logs.len() < 2 || dir.suffix.is_some() {
        return None;
    }

    let is_complete = |candidate: &PartitionSummary| {
        let mut others = logs.iter().map(|(_, log)| log).filter(|log| log.last_epoch.is_some());
        candidate.end_after_corrupt_batch.is_none()
            && others.all(|log| {
                candidate.last_epoch >= log.last_epoch
                    && candidate.has_all_offsets_in(&(log.start_offset..log.end_offset))
            })
    };
    logs.iter().find(|(_, log)| is_complete(log)).map(|(disk, _)| *disk)
}

/// The problem of a directory that is none of the replicas which the metadata assigns to its
/// broker.
fn check_non_replica_dir(
    dir: &PartitionDir,
    class: DirClass,
    broker: NodeId,
    metadata: &StateWithDeletedTopics,
) -> Option<Problem> {
    let image = metadata.state.image();
    let id = dir.valid_topic_id()?;
    let name = &dir.name;
    let partition = dir.partition;
    let deleted = metadata.deleted_topics.get(&id);
    let problem = match (class, deleted) {
        (DirClass::Misnamed, _) => {
            let owner = image.topics().by_id(id)?.name();
            let problem = Problem::without_location(
                Code::MisnamedDirectory,
                format!("{name} has the topic id of topic {owner}"),
            );
            let kafka =
                "opens it under the name of the directory, and does not find it for its topic";
            return Some(
                problem
                    .expected_found(format!("{owner}-{partition}"), &**name)
                    .kafka_behavior(kafka),
            );
        }
        (DirClass::OfRecreatedTopic, _) => {
            let current = image.topics().by_name(dir.topic())?;
            let older = match deleted {
                Some(deleted) => {
                    format!(
                        "an older topic, deleted {}",
                        describe_origin(deleted.deletion_origin.as_ref())
                    )
                }
                None if metadata.has_full_history => {
                    "a topic that this cluster never had".to_owned()
                }
                None => "an older topic, deleted before the log begins".to_owned(),
            };
            let created = describe_origin(image.log().origin(current.record()).as_ref());
            let summary = format!(
                "the data in {name} belongs to {older}; the topic that has the name now was \
                 created {created}"
            );
            Problem::without_location(Code::RecreatedTopic, summary)
                .expected_found(format!("topic id {}", current.id()), format!("topic id {id}"))
                .conflicts_with(
                    record_location(image.log(), current.record()),
                    "the topic that has the name now",
                )
        }
        // The broker has not had the chance to clean up after a deletion that somebody asked for.
        (DirClass::UnknownTopic, Some(deleted)) => {
            let when = describe_origin(deleted.deletion_origin.as_ref());
            let summary =
                format!("{name} belongs to topic {}, which was deleted {when}", deleted.name);
            Problem::without_location(Code::OrphanDirectory, summary).severity(Severity::Info)
        }
        (DirClass::UnknownTopic, None) => {
            let (topic, why) = if metadata.has_full_history {
                (
                    "a topic that this cluster never had",
                    "is from another cluster, or newer than this copy",
                )
            } else {
                let why = "was deleted in records that are not here, or is newer than this copy, \
                     or from another cluster";
                ("an unknown topic", why)
            };
            Problem::without_location(
                Code::OrphanDirectory,
                format!("{name} belongs to {topic} (id {id}): it {why}"),
            )
        }
        (DirClass::UnknownPartition, _) => Problem::without_location(
            Code::OrphanDirectory,
            format!("topic {} has no partition {partition}", dir.topic()),
        ),
        (DirClass::NotAReplica, _) => {
            let view = image.partition_view(image.topics().by_id(id)?.partition(partition)?);
            Problem::without_location(
                Code::NotAReplica,
                format!("broker {broker} has no replica of {name}"),
            )
            .expected_found(
                format!("replicas {}", join_and(view.replicas.iter())),
                format!("broker {broker}"),
            )
        }
        _ => return None,
    };
    let mut problem = problem.kafka_behavior(STRAY_BEHAVIOR);
    let reason = "its metadata records may be missing";
    problem.caused_by = metadata
        .missing_records_error()
        .map(|missing| (missing.location.clone(), reason.to_owned()));
    Some(problem)
}

fn describe_origin(origin: Option<&Origin>) -> String {
    match origin {
        Some(origin) if origin.in_snapshot => format!("at offset {} or before", origin.offset),
        Some(origin) => format!("at offset {} ({})", origin.offset, Rfc3339(origin.time)),
        None => "at an unknown offset".to_owned(),
    }
}

/// Returns a single problem if a node has directories of several topics and the metadata knows none
/// of them, even as deleted. The metadata then belongs to another cluster, or to a reformatted one.
pub(super) fn check_foreign_metadata(
    node: &Node,
    inventory: &ReplicaInventory,
    metadata: &StateWithDeletedTopics,
) -> Option<Problem> {
    let in_use = inventory.classified_dirs(&node.log_dirs);
    let in_use = in_use.filter(|(.., classification)| {
        !matches!(classification.class, DirClass::Stray | DirClass::Delete)
    });
    let unknown_ids = in_use.map(|(_, dir, classification)| {
        let is_unknown =
            matches!(classification.class, DirClass::UnknownTopic | DirClass::OfRecreatedTopic);
        dir.valid_topic_id().filter(|id| is_unknown && !metadata.deleted_topics.contains_key(id))
    });
    let ids = unknown_ids.collect::<Option<Vec<_>>>()?;
    let topics = ids.iter().collect::<HashSet<_>>().len();
    if topics < 2 || metadata.missing_records_error().is_some() {
        return None;
    }
    let known =
        if metadata.state.image().topics().is_empty() { "no topic at all" } else { "other topics" };
    let summary = format!(
        "none of the {} partition directories of broker {}, of {} topics, is known to this \
         metadata, which has {known}: it belongs to a different or newly formatted cluster",
        Thousands(ids.len() as u64),
        node.id()?,
        Thousands(topics as u64)
    );
    let kafka = "renames all of them to -stray at start and does not serve them (releases before \
         3.7 may delete them)";
    let fix = "Do not start this broker. Find the metadata that its data belongs to: the \
         controllers were formatted again, or the broker points at the wrong controllers.";
    Some(
        Problem::new(Code::ForeignMetadata, Location::file(node.path()), summary)
            .kafka_behavior(kafka)
            .fix(Fix::new(fix)),
    )
}
