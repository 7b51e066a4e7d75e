//! What Kafka does by itself when it accepts a feature update, and what cannot be undone.

use super::cluster_features::ClusterFeatures;
use super::request::FeatureChange;
use crate::kafka::features::{ELR_VERSION, KRAFT_VERSION};
use crate::kafka::levels::{METADATA_VERSION, downgrade_blocker};
use crate::model::availability::{MIN_ISR_KEY, inherited_min_isr, topic_min_isr};
use crate::model::effective_configs::keys::MIN_ISR;
use crate::model::effective_configs::{
    Config, ConfigChain, ConfigSource, EffectiveConfigs, NO_NODE, UnseenConfigs,
};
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
    /// The values that decide whether any topic gets another one, and that were not seen.
    #[serde(skip)]
    pub unseen: UnseenConfigs,
}

impl Aftermath {
    /// `cluster` must accept `changes`.
    pub(crate) fn new(
        configs: EffectiveConfigs<'_>,
        cluster: &ClusterFeatures,
        changes: &[FeatureChange],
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
                ELR_VERSION => aftermath.min_isr = Some(MinIsrRewrite::new(configs, cluster)),
                _ => {}
            }
        }
        aftermath
    }
}

impl MinIsrRewrite {
    pub(crate) fn new(configs: EffectiveConfigs<'_>, cluster: &ClusterFeatures) -> Self {
        let image = configs.image;
        let (default, source) = inherited_min_isr(&EffectiveConfigs::new(image, None), NO_NODE);
        let mut rewrite = Self {
            default,
            writes_default: source != ConfigSource::ClusterDefault,
            is_assumed: false,
            deleted_from: Vec::new(),
            brokers_by_present_value: BTreeMap::new(),
            unseen: UnseenConfigs::default(),
        };
        if image.topics().iter().any(|topic| topic_min_isr(image, topic).is_none()) {
            rewrite.read_present_values(configs);
        }

        if rewrite.writes_default {
            let of_leader = static_min_isr_of_leader(configs, cluster);
            let is_inherited =
                !rewrite.unseen.is_empty() || !rewrite.brokers_by_present_value.is_empty();
            rewrite.is_assumed = of_leader.known().is_none();
            if is_inherited || !rewrite.is_assumed {
                rewrite.default = of_leader.open(&mut rewrite.unseen);
            }
        }
        // The only broker keeps its value if Kafka takes the default from that same node.
        let brokers = image.cluster().brokers().keys().copied();
        if rewrite.is_assumed
            && rewrite.brokers_by_present_value.is_empty()
            && brokers.eq(cluster.active_controller.id())
        {
            rewrite.unseen = UnseenConfigs::default();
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

    fn read_present_values(&mut self, configs: EffectiveConfigs<'_>) {
        for &broker in configs.image.cluster().brokers().keys() {
            let config = configs.get(MIN_ISR, broker);
            let is_known = config.known().is_some();
            let value = config.open(&mut self.unseen);
            if is_known {
                self.brokers_by_present_value.entry(value).or_default().push(broker);
            }
        }
    }

    /// The present values that would be replaced, each with its brokers.
    pub(crate) fn replaced_values(&self) -> impl Iterator<Item = (&i32, &Vec<i32>)> {
        self.brokers_by_present_value.iter().filter(|(value, _)| **value != self.default)
    }
}

/// Another controller's file stands in for the leader's.
fn static_min_isr_of_leader(
    configs: EffectiveConfigs<'_>,
    cluster: &ClusterFeatures,
) -> Config<i32> {
    let leader = cluster.active_controller.id().unwrap_or(NO_NODE);
    let files = configs.files();
    let own = files.iter().find(|file| file.node_id() == Some(leader));
    let file = own.or_else(|| files.iter().find(|file| file.is_controller()));
    configs.with_file(file).get_from(MIN_ISR, leader, ConfigChain::without_dynamic)
}
