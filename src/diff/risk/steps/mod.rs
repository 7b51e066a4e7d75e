//! Rates the steps that take a cluster from the second state back to the first, as `diff` would
//! rate each of them afterwards.

mod order;

pub(crate) use order::StepOrder;

use super::access::sorted_topic_names;
use super::configs::{ConfigPlace, Transition, decides_what_is_kept};
use super::{Action, Difference, Reach, RiskAssessor, RiskCode as R, RiskLevel, RiskList, RiskSet};
use crate::image::{ConfigResource, State};
use crate::kafka::codes::ConfigResourceType;
use crate::log::ServerProperties;
use crate::model::FieldChange;
use crate::model::effective_configs::DEFAULT_DURATION_MS;
use crate::model::known::{Known, KnownState, is_any_true};

/// A dynamic config to set, or with `None` to delete.
pub(crate) type ConfigStep<'a> = (&'a str, Option<&'a str>);

/// Tells the risky steps of a revert from the others.
#[derive(Debug)]
pub(crate) struct StepRater<'a> {
    forward: RiskAssessor<'a>,
    backward: RiskAssessor<'a>,
    /// Both sides of each are the second state, with the config steps that were taken so far.
    /// Whatever is skipped or left over thus counts for the later steps. There is one for each set
    /// of files that the nodes may run with.
    running: Vec<RiskAssessor<'a>>,
}

impl<'a> StepRater<'a> {
    /// `files` are those of the second state, which no step changes. The nodes may run with any of
    /// `alternatives` instead, which can only add guards.
    pub(crate) fn new(
        before: &'a State,
        after: &'a State,
        files: &'a [ServerProperties],
        alternatives: &'a [Vec<ServerProperties>],
        is_cross_cluster: bool,
    ) -> Self {
        let assessor = |first, second, files, is_cross_cluster| {
            let [first, second] = [first, second].map(|state| KnownState::new(state, files));
            RiskAssessor::new(first, second, is_cross_cluster)
        };

        // Deleting a topic is a step that may be skipped, so every topic may keep its clients.
        let mut backward = assessor(after, before, files, is_cross_cluster);
        backward.remaining_topics = sorted_topic_names(backward.before).into();

        let mut running = vec![assessor(after, after, files, false)];
        for other_files in alternatives {
            running.push(assessor(after, after, other_files, false));
        }
        Self { forward: assessor(before, after, files, is_cross_cluster), backward, running }
    }

    /// Whether a difference is itself known to be a high risk.
    pub(crate) fn is_high_risk(&self, difference: &Difference) -> bool {
        let change = self.forward.assess(difference.clone(), Reach::AllTopics);
        change.outcomes().iter().all(|risks| risks.worst_level() == Some(RiskLevel::High))
    }

    /// Whether undoing a difference may be a high risk. Not for the configs of what exists now.
    pub(crate) fn is_undoing_high_risk(&self, difference: &Difference) -> bool {
        self.backward.assess(reversed(difference), Reach::AllTopics).may_be_high_risk()
    }

    /// Takes these steps together and returns true, unless one is a high risk or may delete
    /// messages sooner.
    pub(crate) fn try_config_steps(
        &mut self,
        resource: &ConfigResource,
        steps: &[ConfigStep<'_>],
    ) -> bool {
        let mut is_safe = true;
        for running in &mut self.running {
            running.take_config_steps(resource, steps);
            is_safe &= steps.iter().all(|step| running.is_safe_step(resource, *step) == Ok(true));
        }

        for running in &mut self.running {
            for (key, value) in steps {
                if is_safe {
                    running.configs_before.edit(resource, key, *value);
                } else if let Ok(current) = running.configs_before.dynamic_value(resource, key) {
                    running.configs_after.edit(resource, key, current.as_deref());
                }
            }
        }
        is_safe
    }
}

impl RiskAssessor<'_> {
    /// Makes these changes to its second state.
    pub(in crate::diff) fn take_config_steps(
        &mut self,
        resource: &ConfigResource,
        steps: &[ConfigStep<'_>],
    ) {
        for (key, value) in steps {
            self.configs_after.edit(resource, key, *value);
        }
        self.inherited_effects = Default::default();
        self.cleanup_groups.take();
    }

    fn is_safe_step(&self, resource: &ConfigResource, (key, value): ConfigStep<'_>) -> Known<bool> {
        let kind = ConfigResourceType(resource.kind);
        let is_about_retention = decides_what_is_kept(kind, key);
        // No file proves what a running broker falls back to, and all of its topics are at stake.
        if is_about_retention && kind == ConfigResourceType::BROKER && value.is_none() {
            return Ok(false);
        }

        let place = ConfigPlace::Dynamic(resource, key);
        let mut found = RiskList::default();
        self.assess_effective_values(place, Reach::AllTopics, &mut found)?;
        let mut risks = found.codes();
        // The brokers' own files are unlikely to have a value that does not work.
        if value.is_none() && found.certain.iter().all(|risk| risk.code != R::ExtremeValue) {
            risks = risks.without(RiskSet::from_iter([R::ExtremeValue]));
        }
        if risks.iter().any(R::is_high) {
            return Ok(false);
        }
        if !is_about_retention {
            return Ok(true);
        }

        for transition in self.transitions(place)? {
            let deletes_sooner =
                transition.values().rate().is_some_and(|it| it != R::ConfigChanged);
            // A limit that is unknown may be shorter or longer than any other.
            let replaces_unknown =
                !transition.old.is_certain() && transition.new.text.as_deref() != Some("-1");
            if deletes_sooner || replaces_unknown || !transition.new.is_certain() {
                return Ok(false);
            }
            if value.is_none() && self.may_fall_to_seven_days(&transition)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether a longer retention gives way to the static one of a broker that may have dropped it
    /// (KAFKA-17584). Its file may have been corrected since, so that proves nothing.
    fn may_fall_to_seven_days(&self, transition: &Transition) -> Known<bool> {
        let is_longer = |old: f64| old < 0.0 || old > DEFAULT_DURATION_MS as f64;
        if transition.config != "retention.ms"
            || !transition.values().numbers()[0].is_some_and(is_longer)
        {
            return Ok(false);
        }
        is_any_true(transition.nodes.iter().map(|&broker| {
            Ok(!self.configs_after.default_of_topics(broker, transition.config)?.is_dynamic()
                && self.configs_after.may_keep_seven_days(broker))
        }))
    }
}

fn reversed(difference: &Difference) -> Difference {
    let action = match difference.action {
        Action::Added => Action::Removed,
        Action::Removed => Action::Added,
        action => action,
    };
    let fields = difference.fields.iter().map(|field| FieldChange {
        before: field.after.clone(),
        after: field.before.clone(),
        ..field.clone()
    });
    Difference {
        action,
        before_record: difference.after_record,
        after_record: difference.before_record,
        fields: fields.collect(),
        ..difference.clone()
    }
}
