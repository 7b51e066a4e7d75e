//! Whether the controller holds an unclean election when no replica with all records is left.

use crate::image::{Image, Topic};
use crate::log::ServerProperties;
use crate::model::effective_configs::keys::UNCLEAN_ELECTION;
use crate::model::effective_configs::{
    Config, EffectiveConfigs, NO_NODE, UnseenConfigs, topic_config_override,
};
use crate::model::nodes::max_metadata_version;
use std::collections::BTreeSet;

/// The config key, which is the same for topics and brokers.
pub(crate) const UNCLEAN_ELECTION_KEY: &str = UNCLEAN_ELECTION.name;

/// The newest level that 3.9 knows. Earlier releases leave this config to the brokers, which do not
/// elect leaders.
const KAFKA_3_9_MAX_METADATA_VERSION: i16 = 21;

/// The topics for which some voter would hold an unclean election. The active controller decides
/// by its own configs and release, and any voter can become that.
// Kafka: ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic.
#[derive(Debug)]
pub struct UncleanElectionPolicy<'a> {
    image: &'a Image,
    /// False if every voter runs a release that ignores the config.
    controller_honors_config: bool,
    /// For the topics that do not set the config.
    default: Config<bool>,
    disabled_topics: BTreeSet<&'a str>,
}

impl<'a> UncleanElectionPolicy<'a> {
    /// `files` are those of any nodes.
    pub(crate) fn from_files(image: &'a Image, files: &[ServerProperties]) -> Self {
        Self::new(image, EffectiveConfigs::from_files(image, files))
    }

    /// `configs` are those of `image`.
    pub(crate) fn new(image: &'a Image, configs: EffectiveConfigs<'_>) -> Self {
        // A broker's file says nothing about the controllers.
        let mut files = Vec::from_iter(configs.files());
        files.retain(|file| file.is_controller() || !file.has_roles());
        let voters = possible_controllers(image, &files);
        let is_of_voter =
            |file: &&ServerProperties| file.node_id().is_some_and(|id| voters.contains(&id));
        // Without the file of any voter, those of other controllers stand in for them.
        let stand_ins = if files.iter().any(is_of_voter) { &[][..] } else { &files };

        let mut defaults = Vec::new();
        for &voter in voters.iter().filter(|id| honors_config(image, **id)) {
            let mut of_voter = stand_ins.to_vec();
            of_voter.extend(files.iter().filter(|file| file.node_id() == Some(voter)));
            if of_voter.is_empty() {
                defaults.push(configs.with_file(None).get(UNCLEAN_ELECTION, voter));
            }
            for file in of_voter {
                // If it runs with another value than its file has, one of the two enables them.
                let default = configs.with_file(Some(file)).get(UNCLEAN_ELECTION, voter);
                let is_disputed = default.unseen().is_some_and(UnseenConfigs::is_pending_edit);
                defaults.push(if is_disputed { true.into() } else { default });
            }
        }

        Self {
            image,
            controller_honors_config: !defaults.is_empty(),
            default: Config::any(defaults),
            disabled_topics: BTreeSet::new(),
        }
    }

    /// Whether they are enabled for the topics that do not set the config.
    pub(crate) fn by_default(&self) -> &Config<bool> {
        &self.default
    }

    /// Takes the configs of these topics to have been changed to disable them.
    pub(crate) fn disable_for(&mut self, topics: &BTreeSet<&'a str>) {
        self.disabled_topics.clone_from(topics);
    }

    /// Takes a default that was not seen to have this value.
    pub(crate) fn settle_default(&mut self, is_enabled: bool) {
        if self.default.known().is_none() {
            self.default = is_enabled.into();
        }
    }

    /// Whether they are enabled for a topic. `None` if that depends on the unseen file of a voter.
    pub(crate) fn of_topic(&self, topic: &Topic) -> Option<bool> {
        if !self.controller_honors_config || self.disabled_topics.contains(&**topic.name()) {
            return Some(false);
        }
        match topic_config_override(self.image, topic, UNCLEAN_ELECTION_KEY) {
            Some(text) => Some(UNCLEAN_ELECTION.parse(&text).unwrap_or(false)),
            None => self.default.known().copied(),
        }
    }

    /// Whether they are known to be enabled for a topic.
    pub(crate) fn is_enabled(&self, topic: &Topic) -> bool {
        self.of_topic(topic) == Some(true)
    }
}

/// The nodes that may be the next active controller. Never empty.
fn possible_controllers(image: &Image, files: &[&ServerProperties]) -> BTreeSet<i32> {
    let mut ids = BTreeSet::from_iter(image.quorum().voter_ids().into_iter().map(|id| id.0));
    if ids.is_empty() {
        ids.extend(image.cluster().controllers().keys());
        ids.extend(files.iter().filter_map(|file| file.node_id()));
    }
    ids.extend(image.last_leader().map(|id| id.0));

    // A static quorum starts with the voters in its files, which the log may not have yet.
    let mut new_voters = Vec::new();
    for file in files.iter().filter(|file| file.node_id().is_some_and(|id| ids.contains(&id))) {
        new_voters.extend(file.static_voters().unwrap_or_default());
    }
    let with_file = files.iter().filter_map(|file| file.node_id());
    ids.extend(with_file.filter(|id| new_voters.contains(id)));

    if ids.is_empty() {
        ids.insert(NO_NODE);
    }
    ids
}

/// True unless a controller has registered with a release that is too old.
fn honors_config(image: &Image, controller: i32) -> bool {
    let registration = image.cluster().controllers().get(&controller);
    let record = registration.and_then(|it| image.records().controller_record(it.registration));
    let level = record.and_then(|record| max_metadata_version(&record));
    level.is_none_or(|level| level >= KAFKA_3_9_MAX_METADATA_VERSION)
}
