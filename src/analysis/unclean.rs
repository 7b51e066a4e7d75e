//! Whether a controller elects a leader that lacks records when none is left that has them all.

use super::{ConfigSource, EffectiveConfigs};
use crate::image::{Configs, Image, Resource, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::METADATA_VERSION;
use std::sync::Arc;

/// The config, of one name at all levels.
const ENABLE: &str = "unclean.leader.election.enable";

/// The newest level that 3.9 knows. Releases before it leave the config to the brokers, which take no part.
const OBEYED_FROM: i16 = 21;

/// The topics for which a controller elects such leaders.
// Kafka: ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic.
#[derive(Debug)]
pub struct UncleanElections<'a> {
    image: &'a Image,
    obeyed: bool,
    otherwise: bool,
    told: bool,
}

impl<'a> UncleanElections<'a> {
    /// Reads what the active controller takes for its own: it is the one that decides.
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

    /// Whether they are let in for a topic.
    pub fn of_topic(&self, topic: &Topic) -> bool {
        self.obeyed && self.set_by_topic(topic).unwrap_or(self.otherwise)
    }

    /// Whether it is known for a topic. It is not where nothing sets it but perhaps the configuration file of
    /// the controllers, which no log has.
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
