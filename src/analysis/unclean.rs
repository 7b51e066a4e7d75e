//! Whether the controller holds an unclean election when no replica with all records is left.

use super::{ConfigSource, EffectiveConfigs};
use crate::image::{Configs, Image, Resource, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::METADATA_VERSION;
use std::sync::Arc;

/// The config key, which is the same for topics and brokers.
const ENABLE: &str = "unclean.leader.election.enable";

/// The newest level that 3.9 knows. Earlier releases leave this config to the brokers, which do not elect leaders.
const OBEYED_FROM: i16 = 21;

/// The topics for which unclean leader election is enabled.
// Kafka: ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic.
#[derive(Debug)]
pub struct UncleanElections<'a> {
    image: &'a Image,
    obeyed: bool,
    otherwise: bool,
    told: bool,
}

impl<'a> UncleanElections<'a> {
    /// Resolves the config for the active controller, which makes the decision.
    pub fn with(configs: EffectiveConfigs<'a>) -> Self {
        let image = configs.image();
        let leader = image.quorum().leaders().last();
        let leader = leader.map_or(-1, |last| last.leader.0);
        let first = configs.of_any_topic(leader, ENABLE).into_iter().next();
        let source = first.as_ref().map(|setting| setting.source);
        Self {
            image,
            obeyed: newest_level(image, leader).is_none_or(|level| level >= OBEYED_FROM),
            otherwise: first.is_some_and(|setting| setting.value.is_some_and(|v| is_true(&v))),
            told: source != Some(ConfigSource::Default) || configs.knows_file(leader),
        }
    }

    /// Whether unclean elections are enabled for a topic.
    pub fn of_topic(&self, topic: &Topic) -> bool {
        self.obeyed && self.set_by_topic(topic).unwrap_or(self.otherwise)
    }

    /// Whether the setting is known for a topic. It is unknown if it depends on the controllers' configuration file,
    /// which is not in the log.
    pub fn is_known(&self, topic: &Topic) -> bool {
        !self.obeyed || self.told || self.set_by_topic(topic).is_some()
    }

    fn set_by_topic(&self, topic: &Topic) -> Option<bool> {
        let resource = Resource { kind: ConfigResourceType::TOPIC.0, name: Arc::clone(topic.name()) };
        let configs: &Configs = self.image.configs();
        let at = *configs.get(&resource)?.get(ENABLE)?;
        Some(is_true(&self.image.config_value(at)?))
    }
}

fn is_true(text: &str) -> bool {
    text.trim().eq_ignore_ascii_case("true")
}

/// The newest metadata.version that a controller supports, when it is registered.
fn newest_level(image: &Image, controller: i32) -> Option<i16> {
    let registration = image.cluster().controllers().get(&controller)?.registration;
    let record = image.records().controller(registration)?;
    let mut features = record.features.iter();
    let levels = features.find(|f| f.name.bytes() == METADATA_VERSION.as_bytes())?;
    Some(levels.max_supported_version)
}
