//! Builds the problems for partition directories and missing replicas.

use super::judge::{Class, Judgement, Missing};
use super::known::Known;
use super::log_dir::{Found, LogDir, TopicId};
use super::name::Suffix;
use super::refill::{Cause, Refill};
use crate::error::Place;
use crate::ids::Uuid;
use crate::image::place;
use crate::log::Origin;
use crate::problem::{Code, Problem, Problems, Severity};
use crate::text::{Rfc3339, Thousands};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Formats a record's offset and time.
fn since(origin: Option<&Origin>) -> String {
    match origin {
        Some(origin) if origin.in_checkpoint => format!("at offset {} or before", origin.offset),
        Some(origin) => format!("at offset {} ({})", origin.offset, Rfc3339(origin.time)),
        None => "at an unknown offset".to_owned(),
    }
}

const ASIDE: &str = "renames it to -stray at start and does not serve it (releases before 3.7 may delete it): copy it \
     first if its data matters";

/// Returns a single problem if a node has directories of several topics and the metadata knows none of them, even as
/// deleted. The metadata then belongs to another cluster, or to a reformatted one.
pub(super) fn foreign(node: i32, dirs: &[&LogDir], judged: &[Vec<Judgement>], known: &Known) -> Option<Problem> {
    if known.missing().is_some() {
        return None;
    }
    let folders = dirs.iter().zip(judged);
    let folders = folders.flat_map(|(dir, all)| dir.folders.iter().zip(all));
    let (mut count, mut topics) = (0_u64, BTreeSet::new());
    for (found, judged) in folders {
        match (&found.topic_id, judged.class) {
            (_, Class::Stray | Class::Delete) => {}
            (TopicId::Of(id), Class::UnknownTopic | Class::Recreated) if known.removed(*id).is_none() => {
                count = count.saturating_add(1);
                topics.insert(*id);
            }
            _ => return None,
        }
    }
    if topics.len() < 2 {
        return None;
    }
    let has = match known.state.image().topics().len() {
        0 => "which has no topic at all",
        _ => "which has other topics",
    };
    let words = format!(
        "none of the {} partition directories of broker {node}, of {} topics, is known to this metadata, {has}: it \
         belongs to a different or newly formatted cluster",
        Thousands(count),
        Thousands(topics.len() as u64)
    );
    let place = dirs.first().map(|dir| Place::file(&*dir.path));
    let problem = Problem::new(Code::ForeignMetadata, place.unwrap_or_default(), words);
    Some(problem.kafka(ASIDE_ALL).step(
        "Do not start this broker. Find the metadata that its data belongs to: the controllers were formatted again, \
         or the broker points at the wrong controllers.",
    ))
}

const ASIDE_ALL: &str =
    "renames all of them to -stray at start and does not serve them (releases before 3.7 may delete them)";

/// Returns the problem of a partition directory, if any.
pub(super) fn folder(
    dir: &LogDir,
    (found, judged): (&Found, &Judgement),
    node: Option<i32>,
    known: Option<&Known>,
) -> Option<Problem> {
    let at = Place::file(dir.path.join(&*found.name).as_path());
    let id = match &found.topic_id {
        TopicId::Of(id) => *id,
        _ => Uuid::ZERO,
    };
    let (topic, partition) = (found.topic(), found.partition);
    let problem = |code, words: String| Problem::new(code, at.clone(), words);
    let wanted = judged.wanted.map(|id| id.to_string());
    let broker = node.map_or_else(String::new, |node| format!("broker {node}"));
    let told = match judged.class {
        Class::Right | Class::Future | Class::Delete | Class::Unjudged => return None,
        Class::Stray => {
            problem(Code::StrayDirectory, format!("a broker renamed partition {partition} of topic {topic} to -stray"))
                .kafka("never deletes it: delete it yourself if nobody needs its data")
        }
        Class::Recreated => {
            let image = known.map(|known| known.state.image());
            let now = image.and_then(|image| image.topics().by_id(judged.wanted?));
            let gone = known.and_then(|known| known.removed(id));
            let gone = match (known, gone) {
                (_, Some(gone)) => format!("an older topic, deleted {}", since(gone.by.as_ref())),
                (Some(known), None) if known.is_whole() => "a topic that this cluster never had".to_owned(),
                _ => "an older topic, deleted before the log begins".to_owned(),
            };
            let created = known.zip(now).map(|(known, now)| {
                let origin = known.state.image().log().origin(now.record());
                since(origin.as_ref())
            });
            let words = format!(
                "the data in {} belongs to {gone}; the topic that has the name now was created {}",
                found.name,
                created.unwrap_or_default()
            );
            let mut told = problem(Code::RecreatedTopic, words)
                .values(format!("topic id {}", wanted.unwrap_or_default()), format!("topic id {id}"))
                .kafka(ASIDE);
            if let (Some(known), Some(now)) = (known, now) {
                let place = place(known.state.image().log(), now.record());
                told = told.against(place, "the topic that has the name now");
            }
            told
        }
        Class::UnknownTopic => {
            let gone = known.and_then(|known| known.removed(id));
            let words = match gone {
                Some(gone) => {
                    format!(
                        "{} belongs to topic {}, which was deleted {}",
                        found.name,
                        gone.name,
                        since(gone.by.as_ref())
                    )
                }
                None if known.is_some_and(Known::is_whole) => format!(
                    "{} belongs to a topic that this cluster never had (id {id}): it is from another cluster, or \
                     newer than this copy",
                    found.name
                ),
                None => format!(
                    "{} belongs to an unknown topic (id {id}): it was deleted in records that are not here, or is \
                     newer than this copy, or from another cluster",
                    found.name
                ),
            };
            // The broker has not had the chance to clean up after a deletion that somebody asked for.
            let severity = if gone.is_some() { Severity::Info } else { Severity::Warning };
            problem(Code::OrphanDirectory, words).severity(severity).kafka(ASIDE)
        }
        Class::UnknownPartition => {
            problem(Code::OrphanDirectory, format!("topic {topic} has no partition {partition}")).kafka(ASIDE)
        }
        Class::NotAReplica => {
            let image = known.map(|known| known.state.image());
            let topic = image.and_then(|image| image.topics().by_id(id));
            let view = image
                .zip(topic.and_then(|topic| topic.partition(partition)))
                .map(|(image, partition)| image.partition(partition));
            let ids: Vec<String> = view.iter().flat_map(|view| view.replicas.iter()).map(|id| id.to_string()).collect();
            problem(Code::NotAReplica, format!("{broker} has no replica of {}", found.name))
                .values(format!("replicas {}", ids.join(", ")), broker)
                .kafka(ASIDE)
        }
        Class::NoTopicId => {
            let keep = wanted.as_ref().map(|id| format!("to keep its data, copy partition.metadata from another replica of this topic (id {id}) before the broker starts"));
            let guess = match wanted {
                Some(id) => format!("; judging by its name, its topic id is probably {id}"),
                None => String::new(),
            };
            let problem =
                problem(Code::NoTopicId, format!("{} has no partition.metadata{guess}", found.name)).kafka(ASIDE);
            keep.into_iter().fold(problem, Problem::step)
        }
        Class::BadTopicId => {
            let why = match &found.topic_id {
                TopicId::Bad(why) => why,
                _ => "",
            };
            problem(Code::BadSideFile, format!("partition.metadata of {} cannot be parsed: {why}", found.name))
                .severity(Severity::Error)
                .kafka("treats the whole log directory as failed, with all its replicas, or refuses to start")
.step("restore the file from another partition of the same topic; without it Kafka treats the partition as a stray")
        }
        Class::Unread => {
            let why = match &found.topic_id {
                TopicId::Unread(why) => why,
                _ => "",
            };
            problem(Code::UnreadDirectory, format!("{} was not read: {why}", found.name))
        }
        Class::Misnamed => {
            let image = known.map(|known| known.state.image());
            let of = image.and_then(|image| image.topics().by_id(id));
            let of = of.map_or_else(String::new, |of| of.name().to_string());
            problem(Code::MisnamedDirectory, format!("{} has the topic id of topic {of}", found.name))
                .values(format!("{of}-{partition}"), &*found.name)
                .kafka("opens it under the name of the directory, and does not find it for its topic")
        }
        Class::Duplicate => problem(
            Code::DuplicateDirectory,
            format!("partition {partition} of topic {topic} has another directory in these log directories"),
        )
        .at_start(crate::problem::StartupEffect::Refuses, "refuses to start while both are there")
        .step(match wanted {
            Some(id) => {
                format!("keep the one in directory {id}, which the metadata names, and move the other one away")
            }
            None => "see which of the two has the newer records, and move the other one away".to_owned(),
        }),
        Class::WrongDirectory => {
            let here = dir.id().map_or_else(String::new, |id| id.to_string());
            problem(Code::WrongDirectory, format!("the metadata has {} in another directory", found.name))
                .values(format!("directory {}", wanted.unwrap_or_default()), format!("directory {here}"))
                .kafka("opens it here, and reports the directory to the controller")
        }
    };
    let is_unwanted =
        matches!(judged.class, Class::Recreated | Class::UnknownTopic | Class::UnknownPartition | Class::NotAReplica);
    Some(match known.and_then(Known::missing).filter(|_| is_unwanted) {
        Some(missing) => told.because(missing.place.clone(), "its metadata records may be missing"),
        None => told,
    })
}

/// Reports missing replicas: one problem per topic and recovery outcome.
pub fn missing<'a>(node: i32, missing: impl IntoIterator<Item = &'a Missing>, problems: &mut Problems) {
    let mut topics: BTreeMap<(&str, Uuid, &Refill), Vec<i32>> = BTreeMap::new();
    // Nothing is lost if a future replica takes over.
    for one in missing.into_iter().filter(|one| !one.copy) {
        if let Some((path, suffix)) = one.aside.as_ref().filter(|_| one.refill == Refill::Lost) {
            problems.push(still_there(node, one, path, *suffix));
            continue;
        }
        let key = (&*one.topic, one.topic_id, &one.refill);
        topics.entry(key).or_default().push(one.partition);
    }
    for ((topic, _, refill), partitions) in topics {
        let ranges = ranges(&partitions);
        let so = match refill {
            Refill::Copied => String::new(),
            Refill::Later(holders) => {
                format!(", and nobody leads until {} starts", brokers(holders))
            }
            Refill::Raced(holders, _) => format!(": start {} first", brokers(holders)),
            Refill::Lost if partitions.len() == 1 => ": it was the last copy".to_owned(),
            Refill::Lost => ": they were the last copies".to_owned(),
        };
        let words = match partitions.as_slice() {
            [_] => format!("the replica of partition {ranges} of topic {topic} on broker {node} has no directory{so}"),
            _ => format!(
                "the replicas of partitions {ranges} of topic {topic} on broker {node} have no \
                          directories{so}"
            ),
        };
        let problem = Problem::new(Code::MissingReplica, Place::default(), words);
        problems.push(match refill {
            Refill::Copied => problem.kafka("recreates missing replicas and copies their data from the leaders"),
            Refill::Later(_) => {
                problem.kafka("recreates missing replicas and copies their data once another broker leads")
            }
            Refill::Raced(_, Cause::CleanShutdown) => problem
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
            Refill::Raced(_, Cause::UncleanElection) => problem
                .severity(Severity::Error)
                .kafka(
                    "recreates missing replicas empty. If this broker starts first, unclean.leader.election.enable \
                     lets it be elected, and the others truncate their data",
                )
                .step("Start the brokers that have the data first, and this one once they lead."),
            Refill::Lost => problem.severity(Severity::Error).kafka(
                "recreates missing replicas empty. No other replica is in sync, so their data is lost unless you \
                 restore the directories first",
            ),
        });
    }
}

/// The problem for a last copy that survives in a `-stray` or `-delete` directory.
fn still_there(node: i32, missing: &Missing, path: &Path, suffix: Suffix) -> Problem {
    let name = format!("{}-{}", missing.topic, missing.partition);
    let words = format!(
        "the data of {name} on broker {node} is in a directory that is {}",
        match suffix {
            Suffix::Delete => "about to be deleted",
            Suffix::Stray | Suffix::Future => "out of use",
        }
    );
    let kafka = match suffix {
        Suffix::Delete => "deletes it at the next start, and recreates the replica empty",
        Suffix::Stray | Suffix::Future => "leaves it alone, and recreates the replica empty",
    };
    let problem = Problem::new(Code::MissingReplica, Place::file(path), words);
    let step = format!("before this broker starts, save a copy of the directory, and rename it to {name}");
    problem.severity(Severity::Error).kafka(kafka).step(step)
}

/// Formats alternatives: `broker 2`, `broker 2 or 3`.
fn brokers(ids: &[i32]) -> String {
    const SHOWN: usize = 12;
    let shown: Vec<String> = ids.iter().take(SHOWN).map(i32::to_string).collect();
    let more = if ids.len() > SHOWN { ", ..." } else { "" };
    format!("broker {}{more}", shown.join(" or "))
}

/// Formats ascending numbers as `0-3, 7`, shortening long lists.
fn ranges(numbers: &[i32]) -> String {
    const SHOWN: usize = 20;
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
    let shown: Vec<String> = runs.iter().take(SHOWN).map(run).collect();
    let more = if runs.len() > SHOWN { ", ..." } else { "" };
    shown.join(", ") + more
}

#[cfg(test)]
mod tests {
    use super::ranges;

    #[test]
    fn runs_of_numbers_are_told_by_their_ends() {
        assert_eq!(ranges(&[0, 1, 2, 5, 7, 8]), "0-2, 5, 7-8");
        assert_eq!(ranges(&[]), "");
        let odd: Vec<i32> = (0..100).map(|n| n * 2).collect();
        assert!(ranges(&odd).ends_with("36, 38, ..."));
    }
}
