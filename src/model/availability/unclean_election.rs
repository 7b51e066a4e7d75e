//! Whether the controller holds an unclean election when no replica with all records is left.

use crate::base::ids::NodeId;
use crate::image::{Image, Topic};
use crate::log::ServerProperties;
use crate::model::effective_configs::{EffectiveConfigs, topic_config_override};
use crate::model::nodes::max_metadata_version;
use std::collections::BTreeSet;

/// The config key, which is the same for topics and brokers.
pub(crate) const UNCLEAN_ELECTION_KEY: &str = "unclean.leader.election.enable";

/// The newest level that 3.9 knows. Earlier releases leave this config to the brokers, which do not
/// elect leaders.
const KAFKA_3_9_MAX_METADATA_VERSION: i16 = 21;

/// The topics for which unclean leader election is enabled.
// Kafka: ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic.
#[derive(Debug)]
pub struct UncleanElectionPolicy<'a> {
    image: &'a Image,
    controller_honors_config: bool,
    enabled_by_default: bool,
    is_default_known: bool,
    disabled_topics: BTreeSet<&'a str>,
}

impl<'a> UncleanElectionPolicy<'a> {
    /// `files` are those of any nodes. The active controller decides, and any voter can become
    /// that, so the file of one is enough to enable unclean elections.
    pub(crate) fn from_files<'f>(
        image: &'a Image,
        files: impl IntoIterator<Item = &'f ServerProperties>,
    ) -> Self {
        // A broker's file says nothing about the controllers.
        let of_controllers = files.into_iter().filter(|it| it.is_controller() || !it.has_roles());
        let voters = image.quorum().voter_ids();
        let (of_voters, others): (Vec<_>, Vec<_>) = of_controllers
            .partition(|file| file.node_id().is_some_and(|id| voters.contains(&NodeId(id))));

        let deciding = if of_voters.is_empty() { others } else { of_voters };
        let policies = deciding.into_iter().map(|file| Self::new(image, Some(file)));
        let worst = policies.max_by_key(|policy| policy.enabled_by_default);
        worst.unwrap_or_else(|| Self::new(image, None))
    }

    fn new(image: &'a Image, file: Option<&ServerProperties>) -> Self {
        let configs = EffectiveConfigs::new(image, file);
        let leader = image.last_leader().map_or(-1, |id| id.0);
        let first =
            configs.inherited_topic_settings(leader, UNCLEAN_ELECTION_KEY).into_iter().next();
        let record = image
            .cluster()
            .controllers()
            .get(&leader)
            .and_then(|node| image.records().controller_record(node.registration));
        Self {
            image,
            controller_honors_config: record
                .and_then(|record| max_metadata_version(&record))
                .is_none_or(|level| level >= KAFKA_3_9_MAX_METADATA_VERSION),
            enabled_by_default: first
                .is_some_and(|setting| setting.value.is_some_and(|v| is_true(&v))),
            is_default_known: !configs.is_inherited_setting_assumed(leader, UNCLEAN_ELECTION_KEY),
            disabled_topics: BTreeSet::new(),
        }
    }

    /// Takes the configs of these topics to have been changed to disable them.
    pub(crate) fn disable_for(&mut self, topics: &BTreeSet<&'a str>) {
        self.disabled_topics.clone_from(topics);
    }

    /// Takes a default that was not seen to enable them.
    pub(crate) fn assume_enabled(&mut self) {
        self.enabled_by_default |= !self.is_default_known;
    }

    /// Whether unclean elections are enabled for a topic.
    pub(crate) fn is_enabled(&self, topic: &Topic) -> bool {
        self.controller_honors_config
            && self.topic_override(topic).unwrap_or(self.enabled_by_default)
    }

    /// Whether the setting is known for a topic. It is unknown if it depends on the controllers'
    /// configuration file, which is not in the log.
    pub(crate) fn is_setting_known(&self, topic: &Topic) -> bool {
        !self.controller_honors_config
            || self.is_default_known
            || self.topic_override(topic).is_some()
    }

    fn topic_override(&self, topic: &Topic) -> Option<bool> {
        if self.disabled_topics.contains(&**topic.name()) {
            return Some(false);
        }
        topic_config_override(self.image, topic, UNCLEAN_ELECTION_KEY).map(|value| is_true(&value))
    }
}

fn is_true(text: &str) -> bool {
    text.trim_ascii().eq_ignore_ascii_case("true")
}
