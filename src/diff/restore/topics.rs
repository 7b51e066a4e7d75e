//! Restore steps for topics, partitions, replica assignments and leaders.

use super::{Difference, FILE, Part, Restore, Step};
use crate::diff::Action;
use crate::ids::Uuid;
use crate::image::{Image, Partition, Topic};
use crate::kafka::tools::{AdminCommand, TopicLayout};
use crate::model::Id;
use crate::text::counted;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// Internal topics, which brokers create on demand.
// Kafka: org.apache.kafka.common.internals.Topic.INTERNAL_TOPICS.
const INTERNAL: [&str; 3] = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// The collected topic differences.
#[derive(Debug, Default)]
pub(super) struct Topics {
    by_name: BTreeMap<String, Change>,
    /// Paths of topics that are not reachable by name.
    contested: BTreeSet<String>,
    /// Whether any partition differs.
    has_partitions: bool,
}

/// The differences for one topic name.
#[derive(Debug, Default)]
struct Change {
    /// Whether the topic itself differs.
    own: bool,
    /// Whether any partitions were removed.
    missing: bool,
    /// Partitions that were added.
    surplus: BTreeSet<i32>,
    moved: BTreeSet<i32>,
    lead: BTreeSet<i32>,
}

/// Longer replica assignments are passed in a file, because the OS limits argument length.
const LONGEST_ARGUMENT: usize = 100_000;

impl Topics {
    fn change(&mut self, difference: &Difference, topic: Uuid) -> Option<&mut Change> {
        let Some(name) = &difference.topic else {
            self.contested.insert(Id::Topic(topic).path(None));
            return None;
        };
        Some(self.by_name.entry(name.clone()).or_default())
    }

    pub(super) fn topic(&mut self, difference: &Difference, id: Uuid) {
        if let Some(change) = self.change(difference, id) {
            change.own = true;
        }
    }

    pub(super) fn partition(&mut self, difference: &Difference, topic: Uuid, number: i32) {
        let differs = |names: &[&str]| names.iter().any(|name| difference.field(name).is_some());
        self.has_partitions = true;
        let Some(change) = self.change(difference, topic) else {
            return;
        };
        match difference.action {
            Action::Removed => change.missing = true,
            Action::Added => _ = change.surplus.insert(number),
            _ => {
                change.moved.extend(differs(&["replicas", "addingReplicas", "removingReplicas"]).then_some(number));
                change.lead.extend(differs(&["leader"]).then_some(number));
            }
        }
    }

    pub(super) fn steps(self, restore: &mut Restore<'_>) {
        let (before, after) = (restore.before, restore.after);
        let mut step = |part, step| restore.step(part, step);
        let (mut moved, mut lead) = (Vec::new(), Vec::new());
        for path in self.contested {
            let message = "two topics share this name, and Kafka's tools can address only one";
            step(Part::Lost, Step::Note(path, message.to_owned()));
        }
        for (name, change) in self.by_name {
            let (old, now) = (before.topics().by_name(&name), after.topics().by_name(&name));
            let Some(topic) = now.or(old) else { continue };
            let path = Id::Topic(topic.id()).path(Some(&name));
            let note = |message: String| Step::Note(path.clone(), message);
            if !is_legal(&name) {
                step(Part::Lost, note("Kafka's tools reject this topic name".to_owned()));
                continue;
            }
            let Some(old) = old else {
                if change.own && INTERNAL.contains(&&*name) {
                    let message = "the brokers have created this internal topic since: it stays with its configs, as clients need it";
                    step(Part::Lost, note(message.to_owned()));
                } else if change.own {
                    step(Part::NewTopics, Step::destroy(AdminCommand::DeleteTopic(name.clone())));
                }
                continue;
            };
            let mut assigned = BTreeSet::new();
            if now.is_none_or(|now| change.own && now.id() != old.id()) {
                step(Part::Lost, note(format!("its id {} and its data", old.id())));
            }
            if now.is_none() || change.missing {
                let message = "its partitions are not numbered 0, 1, 2 and so on, or one has no replica";
                let made = create(before, old, now.is_none(), &mut assigned);
                step(Part::OldTopics, made.unwrap_or_else(|| note(message.to_owned())));
            }
            if !change.surplus.is_empty() {
                let more = counted(change.surplus.len(), "partition", "partitions");
                step(Part::Lost, note(format!("it has gained {more}, and Kafka cannot remove partitions")));
            }
            assigned.extend(&change.moved);
            for partition in old.partitions() {
                if assigned.contains(&partition.id()) {
                    // A legal name needs no escaping in JSON.
                    let (number, replicas) = (partition.id(), serde_json::Value::from(target(before, partition)));
                    moved.push(format!("{{\"topic\":\"{name}\",\"partition\":{number},\"replicas\":{replicas}}}"));
                }
                if change.lead.contains(&partition.id()) {
                    let now = now.and_then(|topic| topic.partition(partition.id()));
                    match can_lead(before, partition, after, now) {
                        Ok(()) => lead.push((name.clone(), partition.id())),
                        Err(Some(why)) => {
                            let path = Id::Partition(old.id(), partition.id()).path(Some(&name));
                            step(Part::Lost, Step::Note(path, why));
                        }
                        Err(None) => {}
                    }
                }
            }
        }
        if !moved.is_empty() {
            let file = format!("{{\"version\":1,\"partitions\":[\n{}\n]}}\n", moved.join(",\n"));
            step(Part::Replicas, Step::run_with_file(AdminCommand::Reassign(FILE.to_owned()), file));
        }
        if !lead.is_empty() {
            let partitions =
                lead.iter().map(|(topic, number)| format!("{{\"topic\":\"{topic}\",\"partition\":{number}}}"));
            let file = format!("{{\"partitions\":[\n{}\n]}}\n", partitions.collect::<Vec<_>>().join(",\n"));
            step(Part::Leaders, Step::run_with_file(AdminCommand::ElectPreferred(FILE.to_owned()), file));
        }
        if self.has_partitions {
            let message = "the ISR, ELR, recovery state and log directories of partitions, and the leaders of those that are \
                         created, moved or were offline: the controller and the brokers decide these";
            step(Part::Lost, Step::Note("/image/topics".to_owned(), message.to_owned()));
        }
    }
}

// Kafka: Topic.validate.
fn is_legal(name: &str) -> bool {
    !matches!(name, "" | "." | "..")
        && name.len() <= 249
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-'))
}

/// The replicas of a partition, excluding those that a reassignment is removing.
fn target(image: &Image, partition: &Partition) -> Vec<i32> {
    let view = image.partition(partition);
    let leaving: Vec<i32> = view.removing.iter().collect();
    let all = view.replicas.iter();
    all.filter(|id| !leaving.contains(id)).collect()
}

/// The replicas of all partitions, when these are numbered from 0 without a gap.
fn assignment(image: &Image, topic: &Topic) -> Option<Vec<Vec<i32>>> {
    let numbered = (0..).zip(topic.partitions()).all(|(n, partition)| partition.id() == n);
    let all: Vec<Vec<i32>> = topic.partitions().iter().map(|partition| target(image, partition)).collect();
    (numbered && !all.is_empty() && all.iter().all(|replicas| !replicas.is_empty())).then_some(all)
}

/// Builds the `--replica-assignment` value, truncating each replica list to the length of the shortest. Returns `None`
/// if it would be too long. Partitions that still need a reassignment are added to `assigned`.
// Kafka: TopicCommand.parseReplicaAssignment rejects unequal replica counts.
fn argument(all: &[Vec<i32>], assigned: &mut BTreeSet<i32>) -> Option<String> {
    let least = all.iter().map(Vec::len).min()?;
    let mut text = String::new();
    for (id, replicas) in (0..).zip(all) {
        if !text.is_empty() {
            text.push(',');
        }
        for (n, replica) in replicas.iter().take(least).enumerate() {
            let colon = if n > 0 { ":" } else { "" };
            // Writing into a String cannot fail.
            let _ = write!(text, "{colon}{replica}");
        }
        if replicas.len() > least {
            assigned.insert(id);
        }
    }
    if text.len() > LONGEST_ARGUMENT {
        assigned.extend((0..).zip(all).map(|(id, _): (i32, _)| id));
        return None;
    }
    Some(text)
}

/// The command that creates a topic or its missing partitions, or `None` if no tool can.
fn create(image: &Image, topic: &Topic, is_gone: bool, assigned: &mut BTreeSet<i32>) -> Option<Step> {
    let all = assignment(image, topic)?;
    let (topic, partitions, assignment) = (topic.name().to_string(), all.len(), argument(&all, assigned));
    Some(Step::run(if is_gone {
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
fn can_lead(before: &Image, old: &Partition, after: &Image, now: Option<&Partition>) -> Result<(), Option<String>> {
    let (leader, now) = (old.leader(), now.ok_or(None)?);
    if old.is_offline() {
        return Err(None);
    }
    let first = target(before, old).first().copied();
    if first != Some(leader.0) {
        return Err(Some(format!("its leader {leader}: Kafka can only elect the preferred replica on request")));
    }
    if after.partition(now).isr.iter().any(|id| id == leader.0) {
        Ok(())
    } else {
        Err(Some(format!("its leader {leader}, which is out of sync")))
    }
}
