//! What Kafka does by itself when it accepts a feature update, and what cannot be undone.

use super::cluster_features::ClusterFeatures;
use super::request::FeatureChange;
use crate::base::text::join_with_noun;
use crate::image::Image;
use crate::kafka::features::{ELR_VERSION, KRAFT_VERSION};
use crate::kafka::levels::{METADATA_VERSION, downgrade_blocker};
use crate::log::ServerProperties;
use crate::model::availability::{MIN_ISR_KEY, inherited_min_isr, topic_min_isr};
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};
use serde::Serialize;
use std::collections::BTreeMap;

/// What a feature update changes besides the levels.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Aftermath {
    /// The lowest metadata.version that a downgrade could then reach; null if it could return to
    /// the present level.
    pub downgrade_floor: Option<i16>,
    /// Whether the static voters are written into the log, which cannot be undone.
    pub makes_quorum_dynamic: bool,
    /// Null unless the update enables eligible leader replicas.
    pub min_isr: Option<MinIsrRewrite>,
}

/// Eligible leader replicas need one min.insync.replicas for all brokers, so Kafka writes a
/// cluster-wide default if there is none, and deletes the values of single brokers.
// Kafka: ConfigurationControlManager.maybeGenerateElrSafetyRecords.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct MinIsrRewrite {
    /// The cluster-wide default afterwards.
    pub default: i32,
    /// Whether Kafka writes that default, from the active controller's static config.
    pub writes_default: bool,
    /// Whether it is assumed, because that static config is unknown.
    pub is_assumed: bool,
    /// The brokers whose dynamic value is deleted.
    pub deleted_from: Vec<i32>,
    /// The present values that topics inherit, each with its brokers, as far as they are known.
    #[serde(skip)]
    pub brokers_by_present_value: BTreeMap<i32, Vec<i32>>,
    /// The other brokers, if any topic inherits their value.
    #[serde(skip)]
    pub brokers_with_unseen_value: Vec<i32>,
}

impl Aftermath {
    /// `cluster` must accept `changes`. `files` are the nodes' `server.properties`.
    pub(crate) fn new(
        image: &Image,
        cluster: &ClusterFeatures,
        changes: &[FeatureChange],
        files: &[ServerProperties],
    ) -> Self {
        let mut aftermath = Self::default();
        for change in changes {
            let from = cluster.level(&change.feature);
            if change.level <= from {
                continue;
            }
            match change.feature.as_str() {
                METADATA_VERSION => {
                    let floor = downgrade_blocker(change.level, from);
                    aftermath.downgrade_floor = floor.map(|floor| floor.level);
                }
                KRAFT_VERSION => {
                    aftermath.makes_quorum_dynamic = !cluster.ignores_kraft_version_raise();
                }
                ELR_VERSION => aftermath.min_isr = Some(MinIsrRewrite::new(image, cluster, files)),
                _ => {}
            }
        }
        aftermath
    }
}

impl MinIsrRewrite {
    fn new(image: &Image, cluster: &ClusterFeatures, files: &[ServerProperties]) -> Self {
        let (default, source) = inherited_min_isr(&EffectiveConfigs::new(image, None), -1);
        let mut rewrite = Self {
            default,
            writes_default: source != ConfigSource::ClusterDefault,
            is_assumed: false,
            deleted_from: Vec::new(),
            brokers_by_present_value: BTreeMap::new(),
            brokers_with_unseen_value: Vec::new(),
        };
        if image.topics().iter().any(|topic| topic_min_isr(image, topic).is_none()) {
            rewrite.read_present_values(image, files);
        }

        if rewrite.writes_default {
            match static_min_isr_of_leader(image, cluster, files) {
                Some(value) => rewrite.default = value,
                None => rewrite.is_assumed = true,
            }
        }
        // The only broker keeps its value if Kafka takes the default from that same node.
        let brokers = image.cluster().brokers().keys().copied();
        if rewrite.is_assumed && brokers.eq(cluster.active_controller.id()) {
            rewrite.brokers_with_unseen_value.clear();
        }
        for (resource, configs) in image.configs().for_brokers() {
            if configs.contains_key(MIN_ISR_KEY)
                && let Ok(broker) = resource.name.parse()
            {
                rewrite.deleted_from.push(broker);
            }
        }
        rewrite
    }

    fn read_present_values(&mut self, image: &Image, files: &[ServerProperties]) {
        let configs = EffectiveConfigs::from_files(image, files);
        for &broker in image.cluster().brokers().keys() {
            if configs.is_inherited_setting_assumed(broker, MIN_ISR_KEY) {
                self.brokers_with_unseen_value.push(broker);
            } else {
                let (value, _) = inherited_min_isr(&configs, broker);
                self.brokers_by_present_value.entry(value).or_default().push(broker);
            }
        }
    }

    /// The nodes whose files decide whether any topic gets another value, as a phrase.
    pub(crate) fn describe_unseen_nodes(&self) -> Option<String> {
        let mut nodes = Vec::new();
        if !self.brokers_with_unseen_value.is_empty() {
            nodes.push(join_with_noun("broker", &self.brokers_with_unseen_value));
        }
        let is_inherited = !nodes.is_empty() || !self.brokers_by_present_value.is_empty();
        if self.is_assumed && is_inherited {
            nodes.insert(0, "the active controller".to_owned());
        }
        (!nodes.is_empty()).then(|| nodes.join(" and of "))
    }

    /// The present values that would be replaced, each with its brokers.
    pub(crate) fn replaced_values(&self) -> impl Iterator<Item = (&i32, &Vec<i32>)> {
        self.brokers_by_present_value.iter().filter(|(value, _)| **value != self.default)
    }
}

fn file_of(files: &[ServerProperties], node: i32) -> Option<&ServerProperties> {
    files.iter().find(|file| file.node_id() == Some(node))
}

/// Another controller's file stands in for the leader's.
fn static_min_isr_of_leader(
    image: &Image,
    cluster: &ClusterFeatures,
    files: &[ServerProperties],
) -> Option<i32> {
    let leader = cluster.active_controller.id().unwrap_or(-1);
    let file = file_of(files, leader).or_else(|| files.iter().find(|file| file.is_controller()));
    let configs = EffectiveConfigs::new(image, file);
    if !configs.knows_static_config(leader, MIN_ISR_KEY) {
        return None;
    }

    let mut settings = configs.broker_settings(leader, MIN_ISR_KEY).into_iter();
    let setting = settings.find(|setting| setting.source >= ConfigSource::BrokerStatic)?;
    setting.value?.trim_ascii().parse().ok()
}
