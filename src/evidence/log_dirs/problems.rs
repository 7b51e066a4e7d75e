//! Builds the problems for partition directories and missing replicas.

use super::classify::{Classification, DirClass, MissingReplica};
use super::dir_name::DirSuffix;
use super::log_dir::{LogDir, PartitionDir, TopicIdFile};
use super::recovery::{ElectionRisk, ReplicaRecovery};
use super::reference_state::ReferenceState;
use crate::base::error::Location;
use crate::base::ids::Uuid;
use crate::base::problem::{Code, Problem, Problems, Severity};
use crate::base::text::{Rfc3339, Thousands};
use crate::image::record_location;
use crate::log::Origin;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Formats a record's offset and time.
fn describe_origin(origin: Option<&Origin>) -> String {
    match origin {
        Some(origin) if origin.in_snapshot => format!("at offset {} or before", origin.offset),
        Some(origin) => format!("at offset {} ({})", origin.offset, Rfc3339(origin.time)),
        None => "at an unknown offset".to_owned(),
    }
}

const STRAY_EFFECT: &str = "renames it to -stray at start and does not serve it (releases before 3.7 may delete it): copy it \
     first if its data matters";

/// Returns a single problem if a node has directories of several topics and the metadata knows none of them, even as
/// deleted. The metadata then belongs to another cluster, or to a reformatted one.
pub(super) fn check_foreign_metadata(
    node: i32,
    dirs: &[&LogDir],
    classified: &[Vec<Classification>],
    metadata: &ReferenceState,
) -> Option<Problem> {
    if metadata.missing_records().is_some() {
        return None;
    }
    let folders = dirs.iter().zip(classified);
    let folders = folders.flat_map(|(dir, all)| dir.partitions.iter().zip(all));
    let (mut count, mut topics) = (0_u64, BTreeSet::new());
    for (partition_dir, classified) in folders {
        match (&partition_dir.topic_id, classified.class) {
            (_, DirClass::Stray | DirClass::Delete) => {}
            (TopicIdFile::Valid(id), DirClass::UnknownTopic | DirClass::Recreated)
                if metadata.deleted_topic(*id).is_none() =>
            {
                count = count.saturating_add(1);
                topics.insert(*id);
            }
            _ => return None,
        }
    }
    if topics.len() < 2 {
        return None;
    }
    let has = match metadata.state.image().topics().len() {
        0 => "which has no topic at all",
        _ => "which has other topics",
    };
    let message = format!(
        "none of the {} partition directories of broker {node}, of {} topics, is known to this metadata, {has}: it \
         belongs to a different or newly formatted cluster",
        Thousands(count),
        Thousands(topics.len() as u64)
    );
    let place = dirs.first().map(|dir| Location::file(&*dir.path));
    let problem = Problem::new(Code::ForeignMetadata, place.unwrap_or_default(), message);
    Some(problem.kafka(STRAY_ALL_EFFECT).step(
        "Do not start this broker. Find the metadata that its data belongs to: the controllers were formatted again, \
         or the broker points at the wrong controllers.",
    ))
}

const STRAY_ALL_EFFECT: &str =
    "renames all of them to -stray at start and does not serve them (releases before 3.7 may delete them)";

/// Returns the problem of a partition directory, if any.
pub(super) fn check_partition_dir(
    dir: &LogDir,
    (partition_dir, classified): (&PartitionDir, &Classification),
    node: Option<i32>,
    metadata: Option<&ReferenceState>,
) -> Option<Problem> {
    let location = Location::file(dir.path.join(&*partition_dir.name).as_path());
    let id = match &partition_dir.topic_id {
        TopicIdFile::Valid(id) => *id,
        _ => Uuid::ZERO,
    };
    let (topic, partition) = (partition_dir.topic(), partition_dir.partition);
    let problem = |code, message: String| Problem::new(code, location.clone(), message);
    let expected_id = classified.expected_id.map(|id| id.to_string());
    let broker = node.map_or_else(String::new, |node| format!("broker {node}"));
    let result = match classified.class {
        DirClass::Expected | DirClass::Future | DirClass::Delete | DirClass::Unclassified => return None,
        DirClass::Stray => {
            problem(Code::StrayDirectory, format!("a broker renamed partition {partition} of topic {topic} to -stray"))
                .kafka("never deletes it: delete it yourself if nobody needs its data")
        }
        DirClass::Recreated => {
            let image = metadata.map(|metadata| metadata.state.image());
            let now = image.and_then(|image| image.topics().by_id(classified.expected_id?));
            let deleted = metadata.and_then(|metadata| metadata.deleted_topic(id));
            let deleted = match (metadata, deleted) {
                (_, Some(deleted)) => format!("an older topic, deleted {}", describe_origin(deleted.origin.as_ref())),
                (Some(metadata), None) if metadata.has_full_history() => {
                    "a topic that this cluster never had".to_owned()
                }
                _ => "an older topic, deleted before the log begins".to_owned(),
            };
            let created = metadata.zip(now).map(|(metadata, now)| {
                let origin = metadata.state.image().log().origin(now.record());
                describe_origin(origin.as_ref())
            });
            let message = format!(
                "the data in {} belongs to {deleted}; the topic that has the name now was created {}",
                partition_dir.name,
                created.unwrap_or_default()
            );
            let mut result = problem(Code::RecreatedTopic, message)
                .values(format!("topic id {}", expected_id.unwrap_or_default()), format!("topic id {id}"))
                .kafka(STRAY_EFFECT);
            if let (Some(metadata), Some(now)) = (metadata, now) {
                let place = record_location(metadata.state.image().log(), now.record());
                result = result.conflicts_with(place, "the topic that has the name now");
            }
            result
        }
        DirClass::UnknownTopic => {
            let deleted = metadata.and_then(|metadata| metadata.deleted_topic(id));
            let message = match deleted {
                Some(deleted) => {
                    format!(
                        "{} belongs to topic {}, which was deleted {}",
                        partition_dir.name,
                        deleted.name,
                        describe_origin(deleted.origin.as_ref())
                    )
                }
                None if metadata.is_some_and(ReferenceState::has_full_history) => format!(
                    "{} belongs to a topic that this cluster never had (id {id}): it is from another cluster, or \
                     newer than this copy",
                    partition_dir.name
                ),
                None => format!(
                    "{} belongs to an unknown topic (id {id}): it was deleted in records that are not here, or is \
                     newer than this copy, or from another cluster",
                    partition_dir.name
                ),
            };
            // The broker has not had the chance to clean up after a deletion that somebody asked for.
            let severity = if deleted.is_some() { Severity::Info } else { Severity::Warning };
            problem(Code::OrphanDirectory, message).severity(severity).kafka(STRAY_EFFECT)
        }
        DirClass::UnknownPartition => {
            problem(Code::OrphanDirectory, format!("topic {topic} has no partition {partition}")).kafka(STRAY_EFFECT)
        }
        DirClass::NotAReplica => {
            let image = metadata.map(|metadata| metadata.state.image());
            let topic = image.and_then(|image| image.topics().by_id(id));
            let view = image
                .zip(topic.and_then(|topic| topic.partition(partition)))
                .map(|(image, partition)| image.partition(partition));
            let ids: Vec<String> = view.iter().flat_map(|view| view.replicas.iter()).map(|id| id.to_string()).collect();
            problem(Code::NotAReplica, format!("{broker} has no replica of {}", partition_dir.name))
                .values(format!("replicas {}", ids.join(", ")), broker)
                .kafka(STRAY_EFFECT)
        }
        DirClass::NoTopicId => {
            let keep = expected_id.as_ref().map(|id| format!("to keep its data, copy partition.metadata from another replica of this topic (id {id}) before the broker starts"));
            let guess = match expected_id {
                Some(id) => format!("; judging by its name, its topic id is probably {id}"),
                None => String::new(),
            };
            let problem = problem(Code::NoTopicId, format!("{} has no partition.metadata{guess}", partition_dir.name))
                .kafka(STRAY_EFFECT);
            keep.into_iter().fold(problem, Problem::step)
        }
        DirClass::BadTopicId => {
            let reason = match &partition_dir.topic_id {
                TopicIdFile::Malformed(reason) => reason,
                _ => "",
            };
            problem(Code::BadSideFile, format!("partition.metadata of {} cannot be parsed: {reason}", partition_dir.name))
                .severity(Severity::Error)
                .kafka("treats the whole log directory as failed, with all its replicas, or refuses to start")
.step("restore the file from another partition of the same topic; without it Kafka treats the partition as a stray")
        }
        DirClass::Unread => {
            let reason = match &partition_dir.topic_id {
                TopicIdFile::Unread(reason) => reason,
                _ => "",
            };
            problem(Code::UnreadableDirectory, format!("{} was not read: {reason}", partition_dir.name))
        }
        DirClass::Misnamed => {
            let image = metadata.map(|metadata| metadata.state.image());
            let owner = image.and_then(|image| image.topics().by_id(id));
            let owner = owner.map_or_else(String::new, |owner| owner.name().to_string());
            problem(Code::MisnamedDirectory, format!("{} has the topic id of topic {owner}", partition_dir.name))
                .values(format!("{owner}-{partition}"), &*partition_dir.name)
                .kafka("opens it under the name of the directory, and does not find it for its topic")
        }
        DirClass::Duplicate => problem(
            Code::DuplicateDirectory,
            format!("partition {partition} of topic {topic} has another directory in these log directories"),
        )
        .startup_effect(crate::base::problem::StartupEffect::Refuses, "refuses to start while both are there")
        .step(match expected_id {
            Some(id) => {
                format!("keep the one in directory {id}, which the metadata names, and move the other one away")
            }
            None => "see which of the two has the newer records, and move the other one away".to_owned(),
        }),
        DirClass::WrongDirectory => {
            let here = dir.directory_id().map_or_else(String::new, |id| id.to_string());
            problem(Code::WrongDirectory, format!("the metadata has {} in another directory", partition_dir.name))
                .values(format!("directory {}", expected_id.unwrap_or_default()), format!("directory {here}"))
                .kafka("opens it here, and reports the directory to the controller")
        }
    };
    let is_unwanted = matches!(
        classified.class,
        DirClass::Recreated | DirClass::UnknownTopic | DirClass::UnknownPartition | DirClass::NotAReplica
    );
    Some(match metadata.and_then(ReferenceState::missing_records).filter(|_| is_unwanted) {
        Some(missing) => result.because(missing.location.clone(), "its metadata records may be missing"),
        None => result,
    })
}

/// Reports missing replicas: one problem per topic and recovery outcome.
pub(crate) fn missing<'a>(node: i32, missing: impl IntoIterator<Item = &'a MissingReplica>, problems: &mut Problems) {
    let mut topics: BTreeMap<(&str, Uuid, &ReplicaRecovery), Vec<i32>> = BTreeMap::new();
    // Nothing is lost if a future replica takes over.
    for one in missing.into_iter().filter(|one| !one.copy) {
        if let Some((path, suffix)) = one.renamed_dir.as_ref().filter(|_| one.refill == ReplicaRecovery::Lost) {
            problems.push(renamed_replica_problem(node, one, path, *suffix));
            continue;
        }
        let key = (&*one.topic, one.topic_id, &one.refill);
        topics.entry(key).or_default().push(one.partition);
    }
    for ((topic, _, refill), partitions) in topics {
        let format_ranges = format_ranges(&partitions);
        let outcome = match refill {
            ReplicaRecovery::Copied => String::new(),
            ReplicaRecovery::Later(holders) => {
                format!(", and nobody leads until {} starts", describe_brokers(holders))
            }
            ReplicaRecovery::Raced(holders, _) => format!(": start {} first", describe_brokers(holders)),
            ReplicaRecovery::Lost if partitions.len() == 1 => ": it was the last copy".to_owned(),
            ReplicaRecovery::Lost => ": they were the last copies".to_owned(),
        };
        let message = match partitions.as_slice() {
            [_] => format!(
                "the replica of partition {format_ranges} of topic {topic} on broker {node} has no directory{outcome}"
            ),
            _ => format!(
                "the replicas of partitions {format_ranges} of topic {topic} on broker {node} have no \
                          directories{outcome}"
            ),
        };
        let problem = Problem::new(Code::MissingReplica, Location::default(), message);
        problems.push(match refill {
            ReplicaRecovery::Copied => {
                problem.kafka("recreates missing replicas and copies their data from the leaders")
            }
            ReplicaRecovery::Later(_) => {
                problem.kafka("recreates missing replicas and copies their data once another broker leads")
            }
            ReplicaRecovery::Raced(_, ElectionRisk::CleanShutdown) => problem
                .severity(Severity::Error)
                .kafka(
                    "recreates missing replicas empty, and treats them as complete because the shutdown was clean. If \
                     this broker starts first it is elected, and the others truncate their data",
                )
                .step(
                    "Start the brokers that have the data first, and this one once they lead. Delete \
                     .kafka_cleanshutdown in its log directories first, so that the controller does not treat it as \
                     complete.",
                ),
            ReplicaRecovery::Raced(_, ElectionRisk::UncleanElection) => problem
                .severity(Severity::Error)
                .kafka(
                    "recreates missing replicas empty. If this broker starts first, unclean.leader.election.enable \
                     lets it be elected, and the others truncate their data",
                )
                .step("Start the brokers that have the data first, and this one once they lead."),
            ReplicaRecovery::Lost => problem.severity(Severity::Error).kafka(
                "recreates missing replicas empty. No other replica is in sync, so their data is lost unless you \
                 restore the directories first",
            ),
        });
    }
}

/// The problem for a last copy that survives in a `-stray` or `-delete` directory.
fn renamed_replica_problem(node: i32, missing: &MissingReplica, path: &Path, suffix: DirSuffix) -> Problem {
    let name = format!("{}-{}", missing.topic, missing.partition);
    let message = format!(
        "the data of {name} on broker {node} is in a directory that is {}",
        match suffix {
            DirSuffix::Delete => "about to be deleted",
            DirSuffix::Stray | DirSuffix::Future => "out of use",
        }
    );
    let kafka = match suffix {
        DirSuffix::Delete => "deletes it at the next start, and recreates the replica empty",
        DirSuffix::Stray | DirSuffix::Future => "leaves it alone, and recreates the replica empty",
    };
    let problem = Problem::new(Code::MissingReplica, Location::file(path), message);
    let step = format!("before this broker starts, save a copy of the directory, and rename it to {name}");
    problem.severity(Severity::Error).kafka(kafka).step(step)
}

/// Formats alternatives: `broker 2`, `broker 2 or 3`.
fn describe_brokers(ids: &[i32]) -> String {
    const MAX_LISTED: usize = 12;
    let shown: Vec<String> = ids.iter().take(MAX_LISTED).map(i32::to_string).collect();
    let more = if ids.len() > MAX_LISTED { ", ..." } else { "" };
    format!("broker {}{more}", shown.join(" or "))
}

/// Formats ascending numbers as `0-3, 7`, shortening long lists.
fn format_ranges(numbers: &[i32]) -> String {
    const MAX_LISTED: usize = 20;
    let mut runs: Vec<(i32, i32)> = Vec::new();
    for &n in numbers {
        match runs.last_mut() {
            Some((_, last)) if last.checked_add(1) == Some(n) => *last = n,
            _ => runs.push((n, n)),
        }
    }
    let run = |&(first, last): &(i32, i32)| {
        if first == last { first.to_string() } else { format!("{first}-{last}") }
    };
    let shown: Vec<String> = runs.iter().take(MAX_LISTED).map(run).collect();
    let more = if runs.len() > MAX_LISTED { ", ..." } else { "" };
    shown.join(", ") + more
}

#[cfg(test)]
mod tests {
    use super::format_ranges;

    #[test]
    fn consecutive_numbers_become_ranges() {
        assert_eq!(format_ranges(&[0, 1, 2, 5, 7, 8]), "0-2, 5, 7-8");
        assert_eq!(format_ranges(&[]), "");
        let odd: Vec<i32> = (0..100).map(|n| n * 2).collect();
        assert!(format_ranges(&odd).ends_with("36, 38, ..."));
    }
}
