//! Whether the controller holds an unclean election when no replica with all records is left.

use crate::image::{Image, Topic};
use crate::log::ServerProperties;
use crate::model::effective_configs::{EffectiveConfigs, NO_NODE, topic_config_override};
use crate::model::nodes::max_metadata_version;
use std::collections::BTreeSet;

/// The config key, which is the same for topics and brokers.
pub(crate) const UNCLEAN_ELECTION_KEY: &str = "unclean.leader.election.enable";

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
    enabled_by_default: bool,
    is_default_known: bool,
    has_hidden_default: bool,
    disabled_topics: BTreeSet<&'a str>,
}

/// What one controller does for the topics that do not set the config.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ControllerDefault {
    Enabled,
    Disabled,
    /// Its file was not passed, or does not show the key.
    Unseen,
    /// The value is masked, or comes from a config provider.
    Hidden,
}

impl ControllerDefault {
    fn new(image: &Image, controller: i32, file: Option<&ServerProperties>) -> Self {
        let chain =
            EffectiveConfigs::new(image, file).inherited_chain(controller, UNCLEAN_ELECTION_KEY);
        match chain.winner() {
            Some(link) if link.setting.value.as_deref().is_some_and(is_true) => Self::Enabled,
            Some(link) if link.setting.is_hidden() => Self::Hidden,
            Some(link) if !link.is_known() => Self::Unseen,
            _ => Self::Disabled,
        }
    }
}

impl<'a> UncleanElectionPolicy<'a> {
    /// `files` are those of any nodes.
    pub(crate) fn from_files<'f>(
        image: &'a Image,
        files: impl IntoIterator<Item = &'f ServerProperties>,
    ) -> Self {
        // A broker's file says nothing about the controllers.
        let mut files = Vec::from_iter(files);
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
                defaults.push(ControllerDefault::new(image, voter, None));
            }
            for file in of_voter {
                defaults.push(ControllerDefault::new(image, voter, Some(file)));
            }
        }

        let enabled_by_default = defaults.contains(&ControllerDefault::Enabled);
        Self {
            image,
            controller_honors_config: !defaults.is_empty(),
            enabled_by_default,
            is_default_known: enabled_by_default
                || defaults.iter().all(|default| *default == ControllerDefault::Disabled),
            has_hidden_default: defaults.contains(&ControllerDefault::Hidden),
            disabled_topics: BTreeSet::new(),
        }
    }

    /// Whether a voter's default is masked or comes from a config provider.
    pub(crate) fn has_hidden_default(&self) -> bool {
        self.has_hidden_default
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

    /// Whether the setting is known for a topic. It is unknown if it depends on the configuration
    /// file of any voter, which is not in the log.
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

fn is_true(text: &str) -> bool {
    text.trim_ascii().eq_ignore_ascii_case("true")
}
