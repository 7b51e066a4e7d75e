//! The problems of the partition directories that are there.

use crate::base::error::Location;
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::base::text::{Rfc3339, Thousands, join_and};
use crate::evidence::Node;
use crate::evidence::log_dirs::{LogDir, PartitionDir, StateWithDeletedTopics, TopicIdFile};
use crate::image::record_location;
use crate::log::Origin;
use crate::predict::partition_dirs::{DirClass, DirClassification, DirClassifications};
use crate::source::SYMLINK_REASON;
use std::collections::HashSet;

const STRAY_BEHAVIOR: &str = "On startup, Kafka would rename it to *-stray and stop serving it \
    (releases before 3.7 may delete it). If you need the data, back it up first.";

/// Reports every partition directory that is not as expected, and does not stop the broker.
pub(super) fn check_partition_dirs<'a>(
    node: &'a Node,
    dirs: &'a DirClassifications,
    metadata: Option<&'a StateWithDeletedTopics>,
) -> impl Iterator<Item = Problem> {
    dirs.classified_dirs(&node.log_dirs).filter_map(move |(log_dir, dir, classification)| {
        let mut problem = match classification.class {
            DirClass::Expected => return None,
            DirClass::Stray => check_stray_dir(dir, metadata),
            DirClass::NoTopicId | DirClass::Unreadable | DirClass::WrongLogDir => {
                check_partition_dir(log_dir, dir, classification)?
            }
            class => check_non_replica_dir(dir, class, node.id()?, metadata?)?,
        };
        problem.location = Location::file(log_dir.path.join(&*dir.name));
        Some(problem)
    })
}

/// The problems that need nothing from the metadata but the classification.
fn check_partition_dir(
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
            let summary =
                format!("{name} has no partition.metadata (its topic ID is probably {id})");
            Problem::without_location(Code::NoTopicId, summary).kafka_behavior(STRAY_BEHAVIOR).fix(
                Fix::new(format!(
                    "to keep its data, copy partition.metadata from another replica of this topic \
                     (ID {id}) before starting the broker"
                )),
            )
        }
        (_, TopicIdFile::Unreadable(reason), _) => Problem::without_location(
            Code::UnreadableDirectory,
            format!("cannot read {name}: {reason}"),
        ),
        (_, TopicIdFile::Link, _) => Problem::without_location(
            Code::UnreadableDirectory,
            format!("cannot read {name}: {SYMLINK_REASON}"),
        ),
        (DirClass::WrongLogDir, _, Some(assigned)) => Problem::without_location(
            Code::WrongLogDir,
            format!("the metadata assigns {name} to a different log directory"),
        )
        .expected_found(
            format!("directory {assigned}"),
            format!("directory {}", log_dir.directory_id()?),
        )
        .kafka_behavior(
            "Kafka would load it from here and report the new directory to the controller.",
        ),
        _ => return None,
    })
}

/// A stray is a leftover if the metadata has its partition, or the deletion of its topic. Otherwise
/// it may be all that remains after a start on the wrong metadata.
fn check_stray_dir(dir: &PartitionDir, metadata: Option<&StateWithDeletedTopics>) -> Problem {
    let summary =
        format!("a broker renamed partition {} of topic {} to *-stray", dir.partition, dir.topic());
    let is_unknown = metadata.is_some_and(|metadata| metadata.has_no_trace_of(dir));
    let successor =
        metadata.and_then(|metadata| metadata.state.image().topics().by_name(dir.topic()));
    let is_replaced = successor.is_some_and(|topic| Some(topic.id()) != dir.valid_topic_id());
    let problem = if is_unknown && dir.may_have_messages() && is_replaced {
        let summary = format!(
            "a broker renamed partition {} of an earlier topic named {} to *-stray",
            dir.partition,
            dir.topic()
        );
        let fix = Fix::new(
            "keep the directory if you need its messages. The current topic does not use it",
        );
        Problem::without_location(Code::StrayDirectory, summary)
            .severity(Severity::Warning)
            .fix(fix)
    } else if is_unknown && dir.may_have_messages() {
        let summary =
            summary + ", and the metadata has no record of that partition or its deletion";
        Problem::without_location(Code::StrayDirectory, summary).severity(Severity::Warning)
    } else {
        Problem::without_location(Code::StrayDirectory, summary)
    };
    problem.kafka_behavior("Kafka does not serve it, and never deletes it.")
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
                format!("{name} has the topic ID of topic {owner}"),
            );
            let kafka = "Kafka would load it under the directory's name, so its real topic would \
                         not find it.";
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
                    "a topic that never existed in this cluster".to_owned()
                }
                None => "an older topic, deleted before the start of the log".to_owned(),
            };
            let created = describe_origin(image.log().origin(current.record()).as_ref());
            let summary = format!(
                "the data in {name} belongs to {older}, not to the current topic of that name, \
                 created {created}"
            );
            Problem::without_location(Code::RecreatedTopic, summary)
                .expected_found(format!("topic ID {}", current.id()), format!("topic ID {id}"))
                .conflicts_with(
                    record_location(image.log(), current.record()),
                    "the current topic of that name",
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
                    "a topic that never existed in this cluster",
                    "is from another cluster, or newer than this metadata",
                )
            } else {
                let why = "was deleted before the start of the log, is newer than this metadata, \
                           or is from another cluster";
                ("an unknown topic", why)
            };
            Problem::without_location(
                Code::OrphanDirectory,
                format!("{name} belongs to {topic} (ID {id}), which {why}"),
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
                format!("broker {broker} is not a replica of {name}"),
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
        Some(origin) if origin.in_snapshot => format!("at or before offset {}", origin.offset),
        Some(origin) => format!("at offset {} ({})", origin.offset, Rfc3339(origin.time)),
        None => "at an unknown offset".to_owned(),
    }
}

/// Returns a single problem if a node has directories of several topics and the metadata knows none
/// of them, even as deleted. The metadata then belongs to another cluster, or to a reformatted one.
pub(super) fn check_foreign_metadata(
    node: &Node,
    dirs: &DirClassifications,
    metadata: &StateWithDeletedTopics,
) -> Option<Problem> {
    let in_use = dirs.classified_dirs(&node.log_dirs);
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
    let known = if metadata.state.image().topics().is_empty() {
        "no topics at all"
    } else {
        "other topics"
    };
    let summary = format!(
        "none of the {} partition directories of broker {} ({} topics) is in this metadata, which \
         has {known}",
        Thousands(ids.len() as u64),
        node.id()?,
        Thousands(topics as u64)
    );
    let kafka = "The metadata belongs to a different or newly formatted cluster. On startup, \
                 Kafka would rename all these directories to *-stray and stop serving them \
                 (releases before 3.7 may delete them).";
    let fix = "do not start this broker. Find the metadata that matches its data: either the \
               controllers were reformatted, or the broker is configured with the wrong \
               controllers";
    Some(
        Problem::new(Code::ForeignMetadata, Location::file(node.path()), summary)
            .kafka_behavior(kafka)
            .fix(Fix::new(fix)),
    )
}
