//! Restore steps for topics, partitions, replica assignments and leaders.

use super::RevertPhase::{CreateTopics, DeleteTopics, ElectLeaders, MoveReplicas, Unrestorable};
use super::{Difference, RevertCommand, RevertPlanner, RevertStep, TEMP_FILE_VARIABLE};
use crate::base::ids::Uuid;
use crate::base::text::counted;
use crate::diff::{Action, format_ids};
use crate::image::{Image, Topic};
use crate::kafka::admin_commands::{AdminCommand, TopicLayout};
use crate::kafka::is_legal_topic_name;
use crate::model::Id;
use std::collections::{BTreeMap, BTreeSet};

/// Internal topics, which brokers create on demand.
// Kafka: org.apache.kafka.common.internals.Topic.INTERNAL_TOPICS.
const INTERNAL_TOPICS: [&str; 3] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// The collected topic differences.
#[derive(Debug, Default)]
pub(super) struct TopicChanges {
    by_name: BTreeMap<String, TopicChange>,
    /// Paths of topics that are not reachable by name.
    ambiguous_topic_paths: BTreeSet<String>,
    /// Whether any partition differs.
    has_partition_changes: bool,
}

/// The differences for one topic name.
#[derive(Debug, Default)]
struct TopicChange {
    /// Whether the topic itself differs.
    has_topic_level_change: bool,
    /// Whether any partitions were removed.
    has_removed_partitions: bool,
    added_partition_count: usize,
    moved_partitions: BTreeSet<i32>,
    partitions_with_new_leader: BTreeSet<i32>,
}

/// Longer replica assignments are passed in a file, because the OS limits argument length.
const MAX_ARGUMENT_LEN: usize = 100_000;

impl TopicChanges {
    fn entry(&mut self, difference: &Difference, topic: Uuid) -> Option<&mut TopicChange> {
        let Some(name) = &difference.topic_name else {
            self.ambiguous_topic_paths.insert(Id::Topic(topic).path(None));
            return None;
        };
        Some(self.by_name.entry(name.clone()).or_default())
    }

    pub(super) fn add_topic(&mut self, difference: &Difference, id: Uuid) {
        if let Some(change) = self.entry(difference, id) {
            change.has_topic_level_change = true;
        }
    }

    pub(super) fn add_partition(&mut self, difference: &Difference, topic: Uuid, number: i32) {
        let differs = |names: &[&str]| names.iter().any(|name| difference.field(name).is_some());
        self.has_partition_changes = true;
        let Some(change) = self.entry(difference, topic) else { return };
        match difference.action {
            Action::Removed => change.has_removed_partitions = true,
            Action::Added => change.added_partition_count += 1,
            _ => {
                if differs(&["replicas", "addingReplicas", "removingReplicas"]) {
                    change.moved_partitions.insert(number);
                }
                if differs(&["leader"]) {
                    change.partitions_with_new_leader.insert(number);
                }
            }
        }
    }
}

/// The JSON file that a tool reads its partitions from. It is built as one text, because there can
/// be millions.
struct PartitionsFile {
    text: String,
    is_empty: bool,
}

impl PartitionsFile {
    fn new(first_fields: &str) -> Self {
        Self { text: format!("{{{first_fields}\"partitions\":[\n"), is_empty: true }
    }

    /// The name must be a legal one, which needs no escaping.
    fn add(&mut self, topic: &str, partition: i32, more_fields: &str) {
        let separator = if std::mem::take(&mut self.is_empty) { "" } else { ",\n" };
        self.text +=
            &format!("{separator}{{\"topic\":\"{topic}\",\"partition\":{partition}{more_fields}}}");
    }

    fn into_step(self, command: fn(String) -> AdminCommand) -> Option<RevertStep> {
        let admin = command(TEMP_FILE_VARIABLE.to_owned());
        let file_content = Some(self.text + "\n]}\n");
        (!self.is_empty).then_some(RevertStep::Run(RevertCommand {
            admin,
            file_content,
            is_destructive: false,
        }))
    }
}

impl RevertPlanner<'_> {
    pub(super) fn restore_topics(&mut self) {
        let TopicChanges { by_name, ambiguous_topic_paths, has_partition_changes } =
            std::mem::take(&mut self.topics);
        for path in ambiguous_topic_paths {
            self.add_unrestorable_note(
                &path,
                "two topics share this name, and Kafka's tools can address only one",
            );
        }
        let mut moves = PartitionsFile::new("\"version\":1,");
        let mut elections = PartitionsFile::new("");
        for (name, change) in by_name {
            let old = self.before.topics().by_name(&name);
            let current = self.after.topics().by_name(&name);
            let Some(path) = current.or(old).map(|topic| Id::Topic(topic.id()).path(Some(&name)))
            else {
                continue;
            };
            match old {
                _ if !is_legal_topic_name(&name) => {
                    self.add_unrestorable_note(&path, "Kafka's tools reject this topic name")
                }
                Some(old) => {
                    let current = current.map(|topic| &**topic);
                    self.restore_partitions(&path, old, current, &change, &mut moves);
                    if let Some(current) = current {
                        self.restore_leaders(&path, old, current, &change, &mut elections);
                    }
                }
                None if !change.has_topic_level_change => {}
                None if INTERNAL_TOPICS.contains(&&*name) => self.add_unrestorable_note(
                    &path,
                    "the brokers have created this internal topic since: it stays with its \
                     configs, as clients need it",
                ),
                None => self.add_destructive(DeleteTopics, AdminCommand::DeleteTopic(name)),
            }
        }
        if let Some(step) =
            moves.into_step(|json_file| AdminCommand::ReassignPartitions { json_file })
        {
            self.add_step(MoveReplicas, step);
        }
        if let Some(step) =
            elections.into_step(|json_file| AdminCommand::ElectPreferred { json_file })
        {
            self.add_step(ElectLeaders, step);
        }
        if has_partition_changes {
            let message = "the ISR, ELR, recovery state and log directories of partitions, and the \
                 leaders of those that are created, moved or were offline: the controller \
                 and the brokers decide these";
            self.add_unrestorable_note("/image/topics", message);
        }
    }

    fn add_unrestorable_note(&mut self, path: &str, message: &str) {
        self.add_step(
            Unrestorable,
            RevertStep::Note { path: path.to_owned(), message: message.to_owned() },
        );
    }

    /// Creates what is gone of a topic of the first state, and moves its replicas back.
    fn restore_partitions(
        &mut self,
        path: &str,
        old: &Topic,
        current: Option<&Topic>,
        change: &TopicChange,
        moves: &mut PartitionsFile,
    ) {
        let mut to_reassign = change.moved_partitions.clone();
        if current.is_none_or(|current| change.has_topic_level_change && current.id() != old.id()) {
            self.add_unrestorable_note(path, &format!("its ID {} and its data", old.id()));
        }
        if current.is_none() || change.has_removed_partitions {
            let message =
                "its partitions are not numbered 0, 1, 2 and so on, or one has no replica";
            let note = || RevertStep::Note { path: path.into(), message: message.into() };
            let step = creation_step(self.before, old, current.is_none(), &mut to_reassign);
            self.add_step(CreateTopics, step.unwrap_or_else(note));
        }
        if change.added_partition_count > 0 {
            let more = counted(change.added_partition_count, "partition", "partitions");
            self.add_unrestorable_note(
                path,
                &format!("it has gained {more}, and Kafka cannot remove partitions"),
            );
        }
        for partition in to_reassign.into_iter().filter_map(|number| old.partition(number)) {
            let replicas =
                serde_json::Value::from(self.before.partition_view(partition).target_replicas());
            moves.add(old.name(), partition.id(), &format!(",\"replicas\":{replicas}"));
        }
    }

    /// Elects the former leaders where a preferred leader election does that. The others get one
    /// note per topic.
    fn restore_leaders(
        &mut self,
        path: &str,
        old: &Topic,
        current: &Topic,
        change: &TopicChange,
        elections: &mut PartitionsFile,
    ) {
        let name = old.name();
        let mut not_preferred = Vec::new();
        let mut out_of_sync = Vec::new();
        for &number in &change.partitions_with_new_leader {
            let Some((old, current)) = old.partition(number).zip(current.partition(number)) else {
                continue;
            };
            if old.is_offline() {
                continue;
            } else if self.before.partition_view(old).target_replicas().first()
                != Some(&old.leader().0)
            {
                not_preferred.push(number.into());
            } else if self.after.partition_view(current).isr.iter().any(|id| id == old.leader().0) {
                elections.add(name, number, "");
            } else {
                out_of_sync.push(number.into());
            }
        }
        for (numbers, reason) in [
            (not_preferred, "Kafka can only elect the preferred replica on request"),
            (out_of_sync, "it is not in the ISR"),
        ] {
            if !numbers.is_empty() {
                self.add_unrestorable_note(
                    path,
                    &format!(
                        "the former leader of {}: {reason}",
                        format_ids("partition", &numbers)
                    ),
                );
            }
        }
    }
}

/// The command that creates a topic or its missing partitions, or `None` if no tool can. Partitions
/// that still need a reassignment afterwards are added to `to_move`.
fn creation_step(
    image: &Image,
    topic: &Topic,
    is_deleted: bool,
    to_move: &mut BTreeSet<i32>,
) -> Option<RevertStep> {
    let all: Vec<_> =
        topic.partitions().iter().map(|p| image.partition_view(p).target_replicas()).collect();
    let is_numbered =
        (0..).zip(topic.partitions()).all(|(number, partition)| partition.id() == number);
    // Kafka: TopicCommand.parseReplicaAssignment rejects unequal replica counts.
    let replicas =
        all.iter().map(Vec::len).min().filter(|replicas| *replicas > 0 && is_numbered)?;
    let lists = all
        .iter()
        .map(|ids| ids[..replicas].iter().map(i32::to_string).collect::<Vec<_>>().join(":"));
    let assignment =
        Some(lists.collect::<Vec<_>>().join(",")).filter(|text| text.len() <= MAX_ARGUMENT_LEN);
    let unassigned =
        (0..).zip(&all).filter(|(_, ids)| assignment.is_none() || ids.len() > replicas);
    to_move.extend(unassigned.map(|(number, _): (i32, _)| number));
    let topic = topic.name().to_string();
    let partitions = all.len();
    Some(RevertStep::from_command(if is_deleted {
        let layout = assignment
            .map_or(TopicLayout::Counts { partitions, replicas }, TopicLayout::Assignment);
        AdminCommand::CreateTopic(topic, layout)
    } else {
        AdminCommand::AddPartitions { topic, total_partitions: partitions, assignment }
    }))
}
