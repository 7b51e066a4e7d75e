//! Rates the durations in hours or minutes that older brokers drop when any default of topics is
//! set or deleted (KAFKA-17584).

use crate::diff::risk::config_view::Reading;
use crate::diff::risk::configs::{ConfigPlace, Transition};
use crate::diff::risk::{Premise, Reach, RiskAssessor, RiskCode as R, RiskList};
use crate::model::effective_configs::{
    Config, DEFAULT_DURATION_MS, FORGETTABLE_KEYS, may_drop_durations,
};
use crate::model::known::{Known, is_any_true};
use itertools::Itertools as _;
use std::sync::Arc;

impl RiskAssessor<'_> {
    pub(in crate::diff::risk) fn assess_dropped_durations(
        &self,
        place: ConfigPlace<'_>,
        reach: Reach,
        found: &mut RiskList,
    ) -> Known<()> {
        if self.is_cross_cluster || !matches!(place, ConfigPlace::Dynamic(..)) {
            return Ok(());
        }

        let brokers = self.nodes_with(place);
        let mut rated = Ok(());
        for (key, _) in FORGETTABLE_KEYS {
            for transition in self.dropped_durations(&brokers, key) {
                rated = rated.and(self.assess_dropped_duration(transition, reach, found));
            }
            rated = rated.and(self.assess_unseen_duration(&brokers, key, reach, found));
        }
        rated
    }

    fn assess_dropped_duration(
        &self,
        transition: Transition,
        reach: Reach,
        found: &mut RiskList,
    ) -> Known<()> {
        let values = transition.values();
        let rises = matches!(values.numbers(), [Some(old @ 0.0..), Some(new)] if old < new);
        let inherited = self.assess_inherited(transition, reach);
        if inherited.reaches_a_topic == Ok(false) {
            return Ok(());
        }

        if !rises {
            found.add_dropped_retention(inherited.risks);
        } else if let Some(risk) = inherited.risks.certain.first() {
            found.add_effect_of_bug(R::RetentionIgnored, risk.effect.clone());
        }
        inherited.rated
    }

    /// From the static value of each affected broker to Kafka's default.
    fn dropped_durations(&self, brokers: &[i32], key: &'static str) -> Vec<Transition> {
        // With the same files on both sides, an edit of a file is not blamed on the dynamic config.
        let later = self.configs_after.effective();
        let earlier = self.configs_before.effective_with_files(self.configs_after.files);
        let mut transitions = Vec::new();
        for &broker in brokers {
            let before = self.before.duration_source(earlier, broker, key);
            let after = self.after.duration_source(later, broker, key);
            let Some(setting) = after.forgotten_since(&before) else { continue };

            let transition = Transition {
                config: key,
                old: Arc::new(Reading::known(setting.value)),
                new: Arc::new(Reading::known(Some(DEFAULT_DURATION_MS.to_string()))),
                nodes: Vec::new(),
                is_by_name: false,
            };
            transition.add_to(&mut transitions, broker);
        }
        transitions
    }

    /// An old broker whose file is not among the inputs may have any number of hours in it.
    fn assess_unseen_duration(
        &self,
        brokers: &[i32],
        key: &str,
        reach: Reach,
        found: &mut RiskList,
    ) -> Known<()> {
        let mut exposed = Vec::new();
        let mut has_hours = Vec::new();
        for &broker in brokers {
            if !self.after.releases(broker).is_ok_and(may_drop_durations) {
                continue;
            }
            let default = self.configs_after.default_of_topics(broker, key)?;
            if default.reading.is_unseen() {
                exposed.push(broker);
                has_hours.push(default.reading.value.differs_from_likeliest());
            }
        }
        if exposed.is_empty() {
            return Ok(());
        }

        let is_affected = |topic| Ok(self.inherits(topic, key)? && topic.has_replica_on(&exposed)?);
        if !is_any_true(self.topics_within(reach).map(|topic| is_affected(topic?)))? {
            return Ok(());
        }
        let has_hours = Config::any(has_hours.into_iter().dedup());
        if key == "retention.ms" {
            let clause = "the brokers set log.retention.hours, and have KAFKA-17584";
            let premise = Premise::unlikely(has_hours, clause);
            found.add_where(&premise, R::RetentionCut);
            found.add_where(&premise, R::RetentionIgnored);
        } else {
            let premise = Premise::unlikely(has_hours, "the brokers set log.roll.hours");
            found.add_where(&premise, R::RetentionIgnored);
        }
        Ok(())
    }
}
