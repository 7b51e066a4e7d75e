//! Restore steps for topics, partitions, replica assignments and leaders.

use super::{Difference, FILE_PLACEHOLDER, RestorePhase, RestorePlanner, RestoreStep};
use crate::base::ids::Uuid;
use crate::base::text::counted;
use crate::diff::Action;
use crate::image::{Image, Partition, Topic};
use crate::kafka::tools::{AdminCommand, TopicLayout};
use crate::model::Id;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// Internal topics, which brokers create on demand.
// Kafka: org.apache.kafka.common.internals.Topic.INTERNAL_TOPICS.
const INTERNAL_TOPICS: [&str; 3] = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// The collected topic differences.
#[derive(Debug, Default)]
pub(super) struct TopicChanges {
    by_name: BTreeMap<String, TopicChange>,
    /// Paths of topics that are not reachable by name.
    ambiguous: BTreeSet<String>,
    /// Whether any partition differs.
    has_partitions: bool,
}

/// The differences for one topic name.
#[derive(Debug, Default)]
struct TopicChange {
    /// Whether the topic itself differs.
    topic_differs: bool,
    /// Whether any partitions were removed.
    has_removed_partitions: bool,
    /// Partitions that were added.
    added_partitions: BTreeSet<i32>,
    moved: BTreeSet<i32>,
    leader_changed: BTreeSet<i32>,
}

/// Longer replica assignments are passed in a file, because the OS limits argument length.
const MAX_ARGUMENT_LEN: usize = 100_000;

impl TopicChanges {
    fn entry(&mut self, difference: &Difference, topic: Uuid) -> Option<&mut TopicChange> {
        let Some(name) = &difference.topic else {
            self.ambiguous.insert(Id::Topic(topic).path(None));
            return None;
        };
        Some(self.by_name.entry(name.clone()).or_default())
    }

    pub(super) fn add_topic(&mut self, difference: &Difference, id: Uuid) {
        if let Some(change) = self.entry(difference, id) {
            change.topic_differs = true;
        }
    }

    pub(super) fn add_partition(&mut self, difference: &Difference, topic: Uuid, number: i32) {
        let differs = |names: &[&str]| names.iter().any(|name| difference.field(name).is_some());
        self.has_partitions = true;
        let Some(change) = self.entry(difference, topic) else {
            return;
        };
        match difference.action {
            Action::Removed => change.has_removed_partitions = true,
            Action::Added => _ = change.added_partitions.insert(number),
            _ => {
                change.moved.extend(differs(&["replicas", "addingReplicas", "removingReplicas"]).then_some(number));
                change.leader_changed.extend(differs(&["leader"]).then_some(number));
            }
        }
    }

    pub(super) fn add_steps(self, restore: &mut RestorePlanner<'_>) {
        let (before, after) = (restore.before, restore.after);
        let mut step = |phase, step| restore.add_step(phase, step);
        let (mut moved, mut leader_changed) = (Vec::new(), Vec::new());
        for path in self.ambiguous {
            let message = "two topics share this name, and Kafka's tools can address only one";
            step(RestorePhase::Unrestorable, RestoreStep::Note(path, message.to_owned()));
        }
        for (name, change) in self.by_name {
            let (old, current) = (before.topics().by_name(&name), after.topics().by_name(&name));
            let Some(topic) = current.or(old) else { continue };
            let path = Id::Topic(topic.id()).path(Some(&name));
            let note = |message: String| RestoreStep::Note(path.clone(), message);
            if !is_legal_topic_name(&name) {
                step(RestorePhase::Unrestorable, note("Kafka's tools reject this topic name".to_owned()));
                continue;
            }
            let Some(old) = old else {
                if change.topic_differs && INTERNAL_TOPICS.contains(&&*name) {
                    let message = "the brokers have created this internal topic since: it stays with its configs, as clients need it";
                    step(RestorePhase::Unrestorable, note(message.to_owned()));
                } else if change.topic_differs {
                    step(RestorePhase::DeleteTopics, RestoreStep::destructive(AdminCommand::DeleteTopic(name.clone())));
                }
                continue;
            };
            let mut to_reassign = BTreeSet::new();
            if current.is_none_or(|current| change.topic_differs && current.id() != old.id()) {
                step(RestorePhase::Unrestorable, note(format!("its id {} and its data", old.id())));
            }
            if current.is_none() || change.has_removed_partitions {
                let message = "its partitions are not numbered 0, 1, 2 and so on, or one has no replica";
                let command = create_step(before, old, current.is_none(), &mut to_reassign);
                step(RestorePhase::CreateTopics, command.unwrap_or_else(|| note(message.to_owned())));
            }
            if !change.added_partitions.is_empty() {
                let more = counted(change.added_partitions.len(), "partition", "partitions");
                step(
                    RestorePhase::Unrestorable,
                    note(format!("it has gained {more}, and Kafka cannot remove partitions")),
                );
            }
            to_reassign.extend(&change.moved);
            for partition in old.partitions() {
                if to_reassign.contains(&partition.id()) {
                    // A legal name needs no escaping in JSON.
                    let (number, replicas) =
                        (partition.id(), serde_json::Value::from(target_replicas(before, partition)));
                    moved.push(format!("{{\"topic\":\"{name}\",\"partition\":{number},\"replicas\":{replicas}}}"));
                }
                if change.leader_changed.contains(&partition.id()) {
                    let current = current.and_then(|topic| topic.partition(partition.id()));
                    match check_preferred_election(before, partition, after, current) {
                        Ok(()) => leader_changed.push((name.clone(), partition.id())),
                        Err(Some(reason)) => {
                            let path = Id::Partition(old.id(), partition.id()).path(Some(&name));
                            step(RestorePhase::Unrestorable, RestoreStep::Note(path, reason));
                        }
                        Err(None) => {}
                    }
                }
            }
        }
        if !moved.is_empty() {
            let file = format!("{{\"version\":1,\"partitions\":[\n{}\n]}}\n", moved.join(",\n"));
            step(
                RestorePhase::MoveReplicas,
                RestoreStep::run_with_file(AdminCommand::Reassign(FILE_PLACEHOLDER.to_owned()), file),
            );
        }
        if !leader_changed.is_empty() {
            let partitions = leader_changed
                .iter()
                .map(|(topic, number)| format!("{{\"topic\":\"{topic}\",\"partition\":{number}}}"));
            let file = format!("{{\"partitions\":[\n{}\n]}}\n", partitions.collect::<Vec<_>>().join(",\n"));
            step(
                RestorePhase::ElectLeaders,
                RestoreStep::run_with_file(AdminCommand::ElectPreferred(FILE_PLACEHOLDER.to_owned()), file),
            );
        }
        if self.has_partitions {
            let message = "the ISR, ELR, recovery state and log directories of partitions, and the leaders of those that are \
                         created, moved or were offline: the controller and the brokers decide these";
            step(RestorePhase::Unrestorable, RestoreStep::Note("/image/topics".to_owned(), message.to_owned()));
        }
    }
}

// Kafka: Topic.validate.
fn is_legal_topic_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..")
        && name.len() <= 249
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-'))
}

/// The replicas of a partition, excluding those that a reassignment is removing.
fn target_replicas(image: &Image, partition: &Partition) -> Vec<i32> {
    let view = image.partition(partition);
    let removing: Vec<i32> = view.removing.iter().collect();
    let all = view.replicas.iter();
    all.filter(|id| !removing.contains(id)).collect()
}

/// The replicas of all partitions, when these are numbered from 0 without a gap.
fn assignment(image: &Image, topic: &Topic) -> Option<Vec<Vec<i32>>> {
    let numbered = (0..).zip(topic.partitions()).all(|(n, partition)| partition.id() == n);
    let all: Vec<Vec<i32>> = topic.partitions().iter().map(|partition| target_replicas(image, partition)).collect();
    (numbered && !all.is_empty() && all.iter().all(|replicas| !replicas.is_empty())).then_some(all)
}

/// Builds the `--replica-assignment` value, truncating each replica list to the length of the shortest. Returns `None`
/// if it would be too long. Partitions that still need a reassignment are added to `assigned`.
// Kafka: TopicCommand.parseReplicaAssignment rejects unequal replica counts.
fn assignment_argument(all: &[Vec<i32>], to_reassign: &mut BTreeSet<i32>) -> Option<String> {
    let min_replicas = all.iter().map(Vec::len).min()?;
    let mut text = String::new();
    for (id, replicas) in (0..).zip(all) {
        if !text.is_empty() {
            text.push(',');
        }
        for (n, replica) in replicas.iter().take(min_replicas).enumerate() {
            let colon = if n > 0 { ":" } else { "" };
            // Writing into a String cannot fail.
            let _ = write!(text, "{colon}{replica}");
        }
        if replicas.len() > min_replicas {
            to_reassign.insert(id);
        }
    }
    if text.len() > MAX_ARGUMENT_LEN {
        to_reassign.extend((0..).zip(all).map(|(id, _): (i32, _)| id));
        return None;
    }
    Some(text)
}

/// The command that creates a topic or its missing partitions, or `None` if no tool can.
fn create_step(image: &Image, topic: &Topic, is_deleted: bool, to_reassign: &mut BTreeSet<i32>) -> Option<RestoreStep> {
    let all = assignment(image, topic)?;
    let (topic, partitions, assignment) = (topic.name().to_string(), all.len(), assignment_argument(&all, to_reassign));
    Some(RestoreStep::run(if is_deleted {
        let replicas = all.iter().map(Vec::len).min().unwrap_or(1);
        AdminCommand::CreateTopic(
            topic,
            assignment.map_or(TopicLayout::Counts { partitions, replicas }, TopicLayout::Assignment),
        )
    } else {
        AdminCommand::AddPartitions { topic, partitions, assignment }
    }))
}

/// Checks whether a preferred leader election restores the old leader. The error is the reason it does not, or `None`
/// if there is nothing to restore.
fn check_preferred_election(
    before: &Image,
    old: &Partition,
    after: &Image,
    current: Option<&Partition>,
) -> Result<(), Option<String>> {
    let (leader, current) = (old.leader(), current.ok_or(None)?);
    if old.is_offline() {
        return Err(None);
    }
    let first = target_replicas(before, old).first().copied();
    if first != Some(leader.0) {
        return Err(Some(format!("its leader {leader}: Kafka can only elect the preferred replica on request")));
    }
    if after.partition(current).isr.iter().any(|id| id == leader.0) {
        Ok(())
    } else {
        Err(Some(format!("its leader {leader}, which is out of sync")))
    }
}
