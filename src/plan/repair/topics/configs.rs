//! The configs that a repair changes, so that Kafka deletes nothing on a guess.

use super::{
    CONSUMER_OFFSETS_TOPIC, Candidate, TRANSACTION_STATE_TOPIC, TopicDefinition, TopicOrigin,
    TopicPlanner,
};
use crate::base::text::counted;
use crate::model::effective_configs::keys::{
    CLEANUP_POLICY, ConfigType as _, Key, UNCLEAN_ELECTION,
};
use crate::plan::repair::{NoteCode, Reason, Refusal};

const COMPACTED_TOPICS: [&str; 2] = [CONSUMER_OFFSETS_TOPIC, TRANSACTION_STATE_TOPIC];
const IS_TIERED: Key<bool> = Key::of_topic("remote.storage.enable");
const RETENTION_KEYS: [&str; 2] = ["retention.ms", "retention.bytes"];
const UNLIMITED: &str = "-1";

/// What holds for all topics.
pub(super) struct ConfigPolicy {
    turns_retention_off: bool,
    may_elect_unclean_by_default: bool,
}

impl TopicPlanner<'_, '_> {
    pub(super) fn config_policy(&self, may_be_outdated: bool) -> ConfigPolicy {
        // Retention may have been raised since. And without a dropped value, a shorter default may
        // apply.
        let mut dropped = self.options.drop_configs.iter();
        let drops_retention =
            dropped.any(|key| key.contains("retention") || key.contains(CLEANUP_POLICY.name));
        ConfigPolicy {
            turns_retention_off: !self.options.keep_retention
                && (may_be_outdated || drops_retention),
            may_elect_unclean_by_default: self.may_elect_unclean_by_default(),
        }
    }

    fn may_elect_unclean_by_default(&self) -> bool {
        if self.members.controllers.iter().any(|&id| self.disks.server_properties(id).is_none()) {
            return true;
        }
        if self.disks.static_config_values(UNCLEAN_ELECTION.name).any(may_be_true) {
            return true;
        }

        let Some(image) = self.copies.source_image() else { return false };
        let records = image
            .configs()
            .for_brokers()
            .filter_map(|(_, configs)| configs.get(UNCLEAN_ELECTION.name));
        records.filter_map(|record| image.config_value(*record)).any(|value| may_be_true(&value))
    }

    pub(super) fn adjust_configs(&mut self, candidate: &mut Candidate<'_>, policy: &ConfigPolicy) {
        let topic = &mut candidate.topic;
        let old_limits = describe_retention_limits(topic);
        for key in &self.options.drop_configs {
            if topic.configs.remove(key).is_some() {
                let subject = format!("config:TOPIC:{}/{key}", topic.name);
                self.notes.add(NoteCode::DroppedConfig, subject, "");
            }
        }

        let is_only_compacted =
            topic.config(CLEANUP_POLICY).is_some_and(|it| it.compacts && !it.deletes);
        if candidate.origin == TopicOrigin::DisksOnly {
            self.adopt(topic);
        } else if policy.turns_retention_off && !is_only_compacted {
            turn_retention_off(topic);
            if !old_limits.is_empty() {
                let item = self.notes.add(NoteCode::RetentionOff, topic.note_subject(), old_limits);
                item.topic_name = Some(topic.name.clone());
            }
        }

        // If a replica that is behind were elected, the others would truncate to match it.
        let has_lagging = topic.partitions.values().any(|new| new.isr.len() < new.replicas.len());
        let elects_unclean = topic.config(UNCLEAN_ELECTION);
        if has_lagging && elects_unclean.unwrap_or(policy.may_elect_unclean_by_default) {
            topic.configs.insert(UNCLEAN_ELECTION.name.into(), "false".into());
            self.notes.add(NoteCode::UncleanElectionOff, topic.note_subject(), "");
        }
    }

    // Checked with Kafka 4.4.0: with the brokers' default retention, all messages were deleted.
    fn adopt(&mut self, topic: &mut TopicDefinition) {
        let policy = if COMPACTED_TOPICS.contains(&&*topic.name) { "compact" } else { "delete" };
        topic.configs.insert(CLEANUP_POLICY.name.into(), policy.into());
        turn_retention_off(topic);

        let size = counted(topic.partitions.len(), "partition", "partitions");
        self.notes.add(NoteCode::AdoptedTopic, topic.note_subject(), size);
    }

    pub(super) fn check_dropped_configs_exist(
        &self,
        candidates: &[Candidate<'_>],
    ) -> Result<(), Refusal> {
        for key in self.options.drop_configs.iter().map(String::as_str) {
            let mut resources =
                self.copies.source_image().into_iter().flat_map(|image| image.configs().iter());
            let is_set = resources.any(|(_, configs)| configs.contains_key(key))
                || candidates.iter().any(|candidate| candidate.topic.configs.contains_key(key));
            if !is_set {
                let message = format!("--drop-config {key}: no dynamic config has this key");
                let hint = "to list them, run `kraftlens list PATH configs`";
                return Err(Reason::InvalidOption.refuse(message, hint));
            }
        }
        Ok(())
    }

    /// Brokers that merely support tiered storage are no obstacle.
    pub(super) fn check_no_tiered_topic(
        &self,
        candidates: &[Candidate<'_>],
        is_stale: bool,
    ) -> Result<(), Refusal> {
        let hint = "recovery has not been tested with tiered storage, and could delete remote \
             segments. For the manual steps, run `kraftlens audit`";
        for Candidate { topic, .. } in candidates {
            if topic.config(IS_TIERED) == Some(true) {
                let message = format!("topic {} uses tiered storage", topic.name);
                return Err(Reason::Unsupported.refuse(message, hint));
            }
        }

        if is_stale && self.shows_remote_segments(candidates) {
            let message = "a topic seems to use tiered storage, and no metadata shows which";
            return Err(Reason::Unsupported.refuse(message, hint));
        }
        Ok(())
    }

    fn shows_remote_segments(&self, candidates: &[Candidate<'_>]) -> bool {
        let catalog = candidates.iter().find(|found| found.topic.name == "__remote_log_metadata");
        if catalog.is_some_and(Candidate::has_messages) {
            return true;
        }
        // A plugin can keep that list elsewhere. But a list of epochs covers the remote segments.
        self.disks.static_config_values("remote.log.storage.system.enable").any(may_be_true)
            && self.disks.summaries().any(|summary| summary.lost_prefix().is_some())
    }
}

/// A value may come from a config provider.
fn may_be_true(value: &str) -> bool {
    bool::from_text(value.trim_ascii()) != Some(false)
}

fn turn_retention_off(topic: &mut TopicDefinition) {
    for key in RETENTION_KEYS {
        topic.configs.insert(key.into(), UNLIMITED.into());
    }
}

/// Empty if its retention is off.
fn describe_retention_limits(topic: &TopicDefinition) -> String {
    let mut limits = Vec::new();
    for key in RETENTION_KEYS {
        let value = topic.configs.get(key).map_or("not set", String::as_str);
        if value != UNLIMITED {
            limits.push(format!("{key} was {value}"));
        }
    }
    limits.join(", ")
}
