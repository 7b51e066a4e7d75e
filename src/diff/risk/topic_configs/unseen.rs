//! Rates a change of which one side is a static config that no input shows, that an old broker
//! may have dropped, or whose value comes from a config provider.

use crate::diff::risk::config_view::Reading;
use crate::diff::risk::configs::Transition;
use crate::diff::risk::values::{BrokersValue, Text, ValueChange};
use crate::diff::risk::{Assumption, Risk, RiskCode as R, RiskList};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{DangerousConfig, Scope, exact_definition};
use crate::model::effective_configs::keys::{MIN_ISR, RETENTION_MS};
use crate::model::effective_configs::{Config, DEFAULT_DURATION_MS};
use crate::model::known::Known;

/// A rule for two values of a topic config.
type Rule<'r> = dyn FnMut(&ValueChange<'_>, &mut RiskList) -> Known<()> + 'r;

impl Transition {
    /// Calls `rate` with each pair of values that the nodes may have gone between.
    pub(in crate::diff::risk) fn rate_each_case(
        &self,
        highest_min_isr: &dyn Fn() -> i32,
        found: &mut RiskList,
        rate: &mut Rule<'_>,
    ) -> Known<()> {
        let Some(config) = exact_definition(Scope::Topic, self.config) else {
            return rate(&self.values(), found);
        };
        let mut rated = self.rate_dropped_value(found, rate);
        if self.changes_hidden_value() {
            // The text has changed for certain, and the value behind it may be any.
            rated = rated.and(rate(&self.values(), found));
        }
        if self.config == MIN_ISR.name && (self.old.is_unseen() || self.new.is_unseen()) {
            found.assume(Assumption::MinIsrBound);
        }

        let former = BrokersValue { config, is_former: true };
        let later = BrokersValue { config, is_former: false };
        let old_values = self.candidates(former, highest_min_isr);
        let new_values = self.candidates(later, highest_min_isr);
        rated.and(found.rate_each(
            &old_values,
            |meant, others| former.describe(&self.new.text, meant, others),
            |old, found| {
                found.rate_each(
                    &new_values,
                    |meant, others| later.describe(&self.old.text, meant, others),
                    |new, found| rate(&self.change_between(old, new), found),
                )
            },
        ))
    }

    fn change_between(&self, old: &Text, new: &Text) -> ValueChange<'static> {
        ValueChange::new(ConfigResourceType::TOPIC, self.config, old.as_deref(), new.as_deref())
    }

    /// The values to rate on one side.
    fn candidates(&self, side: BrokersValue, highest_min_isr: &dyn Fn() -> i32) -> Config<Text> {
        let [reading, other]: [&Reading; 2] =
            if side.is_former { [&self.old, &self.new] } else { [&self.new, &self.old] };
        if reading.value.known().is_some() || (reading.is_hidden() && !self.changes_hidden_value())
        {
            return reading.text.clone().into();
        }
        if self.config == MIN_ISR.name {
            return reading.value.among((1..=highest_min_isr()).map(|it| Some(it.to_string())));
        }
        reading.value.among(side.candidates(other.text.as_deref()))
    }

    /// Whether it sets or removes a dangerous value that is masked or from a config provider.
    fn changes_hidden_value(&self) -> bool {
        let are_alike =
            self.old.text == self.new.text && self.old.is_hidden() == self.new.is_hidden();
        !are_alike
            && (self.old.is_hidden() || self.new.is_hidden())
            && DangerousConfig::of(ConfigResourceType::TOPIC, self.config).is_some()
    }

    /// The log does not show the patch release, so the worse of the two values counts.
    fn rate_dropped_value(&self, found: &mut RiskList, rate: &mut Rule<'_>) -> Known<()> {
        let dropped = || Some(DEFAULT_DURATION_MS.to_string());
        if self.old.is_dropped && self.new.is_certain() {
            return rate(&self.change_between(&dropped(), &self.new.text), found);
        }
        if !(self.old.is_certain() && self.new.is_dropped && self.config == RETENTION_MS.name) {
            return Ok(());
        }

        let mut after_drop = RiskList::default();
        let rated = rate(&self.change_between(&self.old.text, &dropped()), &mut after_drop);
        found.add_dropped_retention(after_drop);
        rated
    }
}

impl RiskList {
    /// Takes the risks of going to the seven days that KAFKA-17584 leaves. Nobody has asked for
    /// those, so a shorter retention is a high risk however little it falls.
    pub(in crate::diff::risk) fn add_dropped_retention(&mut self, of_seven_days: Self) {
        for risk in &of_seven_days.certain {
            if R::RetentionShortened.includes(risk.code) {
                self.add_effect_of_bug(R::RetentionCut, risk.effect.clone());
            }
        }
        if of_seven_days.codes().iter().any(|code| R::RetentionShortened.includes(code)) {
            self.append(of_seven_days);
        }
    }

    pub(in crate::diff::risk) fn add_effect_of_bug(&mut self, code: R, effect: Option<String>) {
        let effect = effect.map(|effect| format!("up to Kafka 3.8.0, {effect}"));
        let mut reason = match code {
            R::RetentionCut => {
                "KAFKA-17584 makes brokers ignore a retention in hours or minutes".to_owned()
            }
            code => code.reason().to_owned(),
        };
        if let Some(effect) = &effect {
            reason += &format!(" ({effect})");
        }
        self.certain.push(Risk { effect, ..Risk::new(code, reason) });
    }
}
