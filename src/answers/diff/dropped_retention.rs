//! A deleted retention on brokers that may keep seven days, whatever their files say now
//! (KAFKA-17584). A file that was corrected takes effect only with a restart, and the log may no
//! longer have the change that made a broker drop its hours.

use super::DiffQuestion;
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{join_with_noun, shell_quote};
use crate::diff::{Action, RiskCode};
use crate::image::ConfigResource;
use crate::kafka::codes::ConfigResourceType;
use crate::model::effective_configs::keys::{Limit, RETENTION_MS};
use crate::model::effective_configs::{DEFAULT_DURATION_MS, DurationSource, EffectiveConfigs};
use crate::model::known::KnownImage;
use std::sync::OnceLock;

const KEY: &str = RETENTION_MS.name;

impl DiffQuestion<'_, '_> {
    /// Set if a topic that kept more than seven days now inherits from such a broker.
    pub(super) fn find_possibly_dropped_retention(&self) -> Option<Caveat> {
        let [(before, _), (after, files)] = self.comparison.sides();
        let is_gated = self.gate.is_about(RiskCode::RetentionCut)
            && self.comparison.risk_filter().keeps(RiskCode::RetentionCut);
        if !is_gated || self.comparison.selection().is_cross_cluster {
            return None;
        }

        let deleted = self.comparison.dynamic_configs(Action::Removed);
        let (topic, _) = deleted.iter().find(|(resource, key)| {
            &**key == KEY && keeps_more_than_default(KnownImage::new(before.image()), resource)
        })?;

        let history = OnceLock::new();
        let configs = EffectiveConfigs::from_files(after.image(), files).with_history(&history);
        let configs = configs.with_assumptions();
        let mut brokers = Vec::from_iter(after.image().cluster().brokers().keys().copied());
        brokers.retain(|id| may_have_lost_its_value(&configs, *id));
        let condition = describe_condition(&configs, brokers)?;

        let summary = format!(
            "topic {} may now keep only 7 days, {condition}, add --ignore {}",
            topic.name,
            shell_quote(&format!("config:TOPIC:{}/{KEY}", topic.name))
        );
        Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary))
    }
}

/// Without a static value, the change is unrated. An assumed one is what the broker runs with,
/// unless it is in hours or minutes.
fn may_have_lost_its_value(configs: &EffectiveConfigs<'_>, broker: i32) -> bool {
    let chain = configs.inherited_chain(broker, KEY);
    let Some(link) = chain.winner() else { return false };
    if link.assumed_key.is_some() {
        return !matches!(configs.duration_source(broker, KEY), DurationSource::Other);
    }
    !link.is_guessed()
}

/// When some of these brokers keep seven days, and when they do not. `None` if none can.
fn describe_condition(configs: &EffectiveConfigs<'_>, mut brokers: Vec<i32>) -> Option<String> {
    brokers.retain(|&id| !matches!(configs.duration_source(id, KEY), DurationSource::Dynamic));
    let (exposed, mut others): (Vec<i32>, Vec<i32>) = brokers
        .into_iter()
        .partition(|&id| configs.find_default_change_on_old_broker(id).is_some());
    if !exposed.is_empty() {
        return Some(format!(
            "if log.retention.ms was added to the files after {} started (KAFKA-17584); if it was \
             there before",
            join_with_noun("broker", &exposed)
        ));
    }

    others.retain(|&id| configs.may_have_dropped_retention_earlier(id));
    (!others.is_empty()).then(|| {
        format!(
            "if a default of topics was deleted after {} started and before this log begins \
             (KAFKA-17584); if none was",
            join_with_noun("broker", &others)
        )
    })
}

fn keeps_more_than_default(image: KnownImage<'_>, resource: &ConfigResource) -> bool {
    let Ok(Some(value)) = image.config(resource, KEY) else { return false };
    resource.kind == ConfigResourceType::TOPIC.0
        && RETENTION_MS.parse(&value).is_some_and(|limit| limit > Limit::new(DEFAULT_DURATION_MS))
}
