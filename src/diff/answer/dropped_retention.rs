//! A deleted retention on brokers that may keep seven days, whatever their files say now
//! (KAFKA-17584). A file that was corrected takes effect only with a restart.

use super::DiffQuestion;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{join_with_noun, shell_quote};
use crate::diff::{Action, RiskCode};
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::model::effective_configs::{DEFAULT_DURATION_MS, DurationSource, EffectiveConfigs};
use crate::model::known::KnownImage;
use std::sync::OnceLock;

const KEY: &str = "retention.ms";

impl DiffQuestion<'_, '_> {
    /// Set if a topic that kept more than seven days now inherits from such a broker.
    pub(super) fn find_possibly_dropped_retention(&self) -> Option<Caveat> {
        let [(before, _), (after, files)] = self.comparison.sides();
        let is_gated = self.gate.is_about(RiskCode::RetentionCut)
            && self.comparison.risk_filter().keeps(RiskCode::RetentionCut);
        // Without files, the change is unrated.
        if !is_gated || files.is_empty() || self.comparison.selection().is_cross_cluster {
            return None;
        }

        let deleted = self.comparison.dynamic_configs(Action::Removed);
        let (topic, _) = deleted.iter().find(|(resource, key)| {
            &**key == KEY && keeps_more_than_default(KnownImage::new(before.image()), resource)
        })?;

        let history = OnceLock::new();
        let configs = EffectiveConfigs::from_files(after.image(), files).with_history(&history);
        let mut brokers = Vec::from_iter(after.image().cluster().brokers().keys().copied());
        brokers.retain(|&broker| {
            !matches!(configs.duration_source(broker, KEY), DurationSource::Dynamic)
                && configs.find_default_change_on_old_broker(broker).is_some()
        });
        if brokers.is_empty() {
            return None;
        }

        let summary = format!(
            "topic {} may now keep only 7 days, if log.retention.ms was added to the files after \
             {} started (KAFKA-17584); if it was there before, add --ignore {}",
            topic.name,
            join_with_noun("broker", &brokers),
            shell_quote(&format!("config:TOPIC:{}/{KEY}", topic.name))
        );
        Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary))
    }
}

fn keeps_more_than_default(image: KnownImage<'_>, resource: &ConfigResource) -> bool {
    let Ok(Some(value)) = image.config(resource, KEY) else { return false };
    let millis = value.trim_ascii().parse::<i64>();
    resource.kind == ConfigResourceType::TOPIC.0
        && millis.is_ok_and(|millis| !(0..=DEFAULT_DURATION_MS).contains(&millis))
}
