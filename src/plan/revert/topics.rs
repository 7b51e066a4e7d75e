//! Creates and deletes whole topics. Whatever differs in a topic that both states have is left
//! over.

use super::RevertPhase::{CreateTopics, DeleteTopics};
use super::{Difference, RevertCommand, RevertPlanner, describe_former_state};
use crate::base::ids::Uuid;
use crate::base::text::{Thousands, counted, join_and};
use crate::diff::Action;
use crate::image::Topic;
use crate::kafka::admin_commands::{AdminCommand, TopicLayout};
use crate::kafka::{INTERNAL_TOPICS, is_legal_topic_name};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// The OS limits the length of an argument.
const MAX_ARGUMENT_LEN: usize = 100_000;

/// The topic differences so far.
#[derive(Debug, Default)]
pub(super) struct TopicChanges {
    /// The topics that a command creates or deletes.
    with_command: HashSet<String>,
    /// By name. Their configs are part of the command, so that a topic that exists after all keeps
    /// its own.
    to_create: BTreeMap<String, NewTopic>,
    /// The topics that were created, deleted or recreated. They stand for their partitions.
    replaced: HashSet<Uuid>,
    /// By topic, because there may be millions of partitions.
    partitions: BTreeMap<String, PartitionChanges>,
}

#[derive(Debug)]
struct NewTopic {
    layout: TopicLayout,
    configs: Vec<(String, String)>,
    is_high_risk: bool,
}

#[derive(Debug, Default)]
struct PartitionChanges {
    added: u64,
    removed: u64,
    changed: u64,
    changed_fields: BTreeSet<String>,
}

impl TopicChanges {
    /// Whether a command creates or deletes the topic with this name.
    pub(super) fn has_command(&self, name: &str) -> bool {
        self.with_command.contains(name)
    }

    /// Whether the topic with this name is created only by a guarded command.
    pub(super) fn is_creation_guarded(&self, name: &str) -> bool {
        self.to_create.get(name).is_some_and(|topic| topic.is_high_risk)
    }

    pub(super) fn add_partition(&mut self, difference: &Difference, topic: Uuid) {
        if self.replaced.contains(&topic) {
            return;
        }

        let name = difference.topic_name.clone().unwrap_or_else(|| topic.to_string());
        let changes = self.partitions.entry(name).or_default();
        match difference.action {
            Action::Added => changes.added += 1,
            Action::Removed => changes.removed += 1,
            _ => {
                changes.changed += 1;
                for field in &difference.fields {
                    changes.changed_fields.insert(field.name.to_string());
                }
            }
        }
    }
}

impl RevertPlanner<'_> {
    pub(super) fn restore_topic(&mut self, difference: &Difference) {
        if difference.action == Action::Changed {
            return self.leave_over(difference, &describe_former_state(difference));
        }
        self.topics.replaced.extend(difference.id.topic());
        self.topics.replaced.extend(difference.former_id.as_ref().and_then(|id| id.topic()));

        let Some(name) = &difference.topic_name else {
            return self.leave_over(difference, "another topic has the same name");
        };
        if !is_legal_topic_name(name) {
            return self.leave_over(difference, "Kafka's tools reject this topic name");
        }
        if INTERNAL_TOPICS.contains(&name.as_str()) {
            return self.leave_over(difference, "the brokers manage this internal topic");
        }

        let before = self.before;
        match (before.topics().by_name(name), self.after.topics().by_name(name)) {
            (Some(topic), None) => self.create_topic(difference, topic),
            (None, Some(_)) => {
                let delete = AdminCommand::DeleteTopic(name.clone());
                let command = RevertCommand::dangerous(format!("delete topic {name}"), delete);
                self.add_command(DeleteTopics, command);
                self.topics.with_command.insert(name.clone());
            }
            _ => self.leave_over(difference, "it was recreated, and its former messages are gone"),
        }
    }

    fn create_topic(&mut self, difference: &Difference, topic: &Topic) {
        let mut assignment = Vec::new();
        for partition in topic.partitions() {
            assignment.push(self.before.partition_view(partition).target_replicas());
        }
        let replicas = assignment.iter().map(Vec::len).max().unwrap_or(0);
        let is_numbered = (0..).zip(topic.partitions()).all(|(number, it)| it.id() == number);
        if replicas == 0 || !is_numbered {
            let reason =
                "it had no replicas, or its partitions were not numbered 0, 1, 2 and so on";
            return self.leave_over(difference, reason);
        }

        // Kafka: TopicCommand.parseReplicaAssignment rejects unequal replica counts, and the
        // controller rejects brokers that are not registered.
        let is_even = assignment.iter().all(|ids| ids.len() == replicas);
        let brokers = self.after.cluster().brokers();
        let text = assignment.iter().map(|ids| ids.iter().join(":")).join(",");
        let keeps_placement = !self.options.is_cross_cluster
            && is_even
            && assignment.iter().flatten().all(|id| brokers.contains_key(id))
            && text.len() <= MAX_ARGUMENT_LEN;
        let layout = if keeps_placement {
            TopicLayout::Assignment(text)
        } else {
            TopicLayout::Counts { partitions: assignment.len(), replicas }
        };

        let name = topic.name().to_string();
        let is_high_risk = self.rater.is_undoing_high_risk(difference);
        let new_topic = NewTopic { layout, configs: Vec::new(), is_high_risk };
        self.topics.to_create.insert(name.clone(), new_topic);
        self.topics.with_command.insert(name);

        // Two clusters are compared by name and by the number of replicas alone.
        if self.options.is_cross_cluster {
            if !is_even {
                self.leave_over(difference, "its partitions had different numbers of replicas");
            }
        } else if keeps_placement {
            self.leave_over(difference, "its messages and its ID are gone");
        } else {
            self.leave_over(difference, "its messages, its ID and its replica assignment are gone");
        }
    }

    /// Adds a config to the command that creates its topic. Returns false if that cannot take it.
    pub(super) fn create_with_config(
        &mut self,
        difference: &Difference,
        topic: &str,
        key: &str,
        value: &str,
    ) -> bool {
        let Some(new_topic) = self.topics.to_create.get_mut(topic) else { return false };
        // Kafka: TopicCommand.parseTopicConfigsToBeAdded splits at each equals sign, and needs two
        // parts.
        if value.trim_ascii().is_empty() || value.contains('=') {
            return false;
        }
        new_topic.is_high_risk |= self.rater.is_undoing_high_risk(difference);
        new_topic.configs.push((key.to_owned(), value.to_owned()));
        true
    }

    pub(super) fn add_topic_creations(&mut self) {
        for (name, topic) in std::mem::take(&mut self.topics.to_create) {
            let purpose = format!("create topic {name}");
            let create = AdminCommand::CreateTopic(name, topic.layout, topic.configs);
            let command = RevertCommand::new(purpose, create);
            self.add_command(
                CreateTopics,
                RevertCommand { is_dangerous: topic.is_high_risk, ..command },
            );
        }
    }

    pub(super) fn leave_partitions_over(&mut self) {
        let partitions = |count| counted(Thousands(count), "partition", "partitions");
        for (topic, changes) in std::mem::take(&mut self.topics.partitions) {
            if changes.added > 0 {
                let count = partitions(changes.added);
                self.left_over.insert(format!("topic {topic}: it has gained {count}"));
            }
            if changes.removed > 0 {
                let count = partitions(changes.removed);
                self.left_over.insert(format!("topic {topic}: it lacks {count}"));
            }
            if changes.changed > 0 {
                let count = partitions(changes.changed);
                let fields = join_and(&changes.changed_fields);
                self.left_over.insert(format!("topic {topic}: different {fields} in {count}"));
            }
        }
    }
}
