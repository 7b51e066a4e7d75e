//! Rates a change of which one side is a static config that no input shows, that an old broker
//! may have dropped, or whose value comes from a config provider.

use crate::diff::risk::config_view::Standing;
use crate::diff::risk::configs::Transition;
use crate::diff::risk::{Assumption, Risk, RiskCode as R, RiskList};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{
    ConfigKey, DangerousConfig, PROVIDERS_KEY, Scope, Type, exact_definition, has_provider_variable,
};
use crate::kafka::secrets::is_hidden_value;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::DEFAULT_DURATION_MS;
use crate::model::known::Known;
use itertools::{Itertools as _, iproduct};

/// The answer to a question about the configs of a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::diff::risk) enum Maybe {
    Yes,
    No,
    /// The brokers' default for this topic config decides, and no input shows it.
    DependsOn(&'static str),
}

impl Maybe {
    pub(in crate::diff::risk) fn from_bool(is_true: bool) -> Self {
        if is_true { Self::Yes } else { Self::No }
    }

    #[must_use]
    pub(in crate::diff::risk) fn or(self, other: Self) -> Self {
        match (self, other) {
            (Self::Yes, _) | (_, Self::Yes) => Self::Yes,
            (Self::No, answer) | (answer, _) => answer,
        }
    }
}

/// The broker config that gives a topic config its default.
pub(in crate::diff::risk) fn broker_key(topic_key: &str) -> &str {
    let config = exact_definition(Scope::Topic, topic_key);
    config.and_then(|it| it.broker_synonyms.first().copied()).unwrap_or(topic_key)
}

/// Enough values of an unseen config to reach every risk of a change from or to `other`. The first
/// is the `guess`.
pub(in crate::diff::risk) fn candidate_values(
    config: &ConfigKey,
    guess: Option<&str>,
    other: Option<&str>,
) -> Vec<Option<String>> {
    let mut values = vec![guess.map(str::to_owned)];
    let mut add = |texts: &[&str]| values.extend(texts.iter().map(|it| Some((*it).to_owned())));
    if config.name == MIN_ISR_KEY {
        add(&["1", "2"]);
        return values.into_iter().unique().collect();
    }

    match config.kind {
        Type::Boolean => add(&["true", "false"]),
        Type::Double => add(&["0", "1"]),
        Type::Int | Type::Short | Type::Long => {
            add(&["1", "9223372036854775807"]);
            if let Some(number @ 1..) = other.and_then(|it| it.trim_ascii().parse::<i64>().ok()) {
                add(&[&(number - 1).to_string(), &number.saturating_add(1).to_string()]);
            }
            let danger = DangerousConfig::of(ConfigResourceType::TOPIC, config.name);
            if danger == Some(DangerousConfig::Retention) {
                add(&["-1"]);
            }
        }
        _ if config.name == "cleanup.policy" => add(&["delete", "compact", "compact,delete"]),
        _ if config.name == "ssl.client.auth" => add(&["none", "required"]),
        Type::String | Type::List | Type::Class | Type::Password => add(&["", "another value"]),
    }
    values.push(other.map(str::to_owned));
    values.into_iter().unique().collect()
}

impl Transition {
    /// Calls `rate` with each pair of values that the nodes may have gone between.
    pub(in crate::diff::risk) fn rate_each_case(
        &self,
        found: &mut RiskList,
        rate: &mut dyn FnMut(&Self, &mut RiskList) -> Known<()>,
    ) -> Known<()> {
        if let Some(config) = exact_definition(Scope::Topic, self.config)
            && self.changes_hidden_value()
        {
            return self.rate_with_hidden_value(config, found, rate);
        }

        let dropped = Some(DEFAULT_DURATION_MS.to_string());
        let mut rated = Ok(());
        match (self.old_standing, self.new_standing) {
            (Standing::Unseen, _) | (_, Standing::Unseen) => {
                return self.rate_with_unseen_side(found, rate);
            }
            // The log does not show the patch release, so the worse of the two values counts.
            (Standing::Known, Standing::Dropped) if self.config == "retention.ms" => {
                let mut after_drop = RiskList::default();
                rated = rate(&Self { new: dropped, ..self.clone() }, &mut after_drop);
                found.add_dropped_retention(after_drop);
            }
            (Standing::Dropped, Standing::Known) => {
                rated = rate(&Self { old: dropped, ..self.clone() }, found);
            }
            _ => {}
        }
        rated.and(rate(self, found))
    }

    /// Whether it sets or removes a dangerous value that is masked or from a config provider.
    fn changes_hidden_value(&self) -> bool {
        let mut values = self.old.iter().chain(&self.new);
        self.old != self.new
            && values.any(|value| is_hidden_value(value))
            && DangerousConfig::of(ConfigResourceType::TOPIC, self.config).is_some()
    }

    /// The text has changed for certain, and the value behind it may be any.
    fn rate_with_hidden_value(
        &self,
        config: &ConfigKey,
        found: &mut RiskList,
        rate: &mut dyn FnMut(&Self, &mut RiskList) -> Known<()>,
    ) -> Known<()> {
        let mut rated = rate(self, found);

        let sides =
            [(&self.old, self.old_standing, &self.new), (&self.new, self.new_standing, &self.old)];
        let [old_values, new_values] = sides.map(|(value, standing, other)| {
            if standing == Standing::Unseen || value.as_deref().is_some_and(is_hidden_value) {
                candidate_values(config, value.as_deref(), other.as_deref())
            } else {
                vec![value.clone()]
            }
        });
        let mut alternatives = Vec::new();
        for (old, new) in iproduct!(old_values, new_values) {
            let mut risks = RiskList::default();
            rated = rated.and(rate(&Self { old, new, ..self.clone() }, &mut risks));
            risks.forget_effects();
            alternatives.push(risks);
        }

        let is_from_provider = self.old.iter().chain(&self.new).any(|it| has_provider_variable(it));
        let key = if is_from_provider { PROVIDERS_KEY } else { broker_key(self.config) };
        found.add_either(key, alternatives);
        rated
    }

    fn rate_with_unseen_side(
        &self,
        found: &mut RiskList,
        rate: &mut dyn FnMut(&Self, &mut RiskList) -> Known<()>,
    ) -> Known<()> {
        let Some(config) = exact_definition(Scope::Topic, self.config) else {
            return rate(self, found);
        };
        let is_old_unseen = self.old_standing == Standing::Unseen;
        let [guess, other] =
            if is_old_unseen { [&self.old, &self.new] } else { [&self.new, &self.old] };

        let mut rated = Ok(());
        let mut alternatives = Vec::new();
        for value in candidate_values(config, guess.as_deref(), other.as_deref()) {
            let mut case = self.clone();
            if is_old_unseen {
                case.old = value;
            } else {
                case.new = value;
            }

            let mut risks = RiskList::default();
            rated = rated.and(rate(&case, &mut risks));
            risks.forget_effects();
            alternatives.push(risks);
        }

        found.add_either(broker_key(self.config), alternatives);
        if self.config == MIN_ISR_KEY {
            found.assume(Assumption::MinIsrAtMostTwo);
        }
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
        self.certain.push(Risk { code, reason, effect });
    }
}
