//! Rates the steps that take a cluster from the second state back to the first, as `diff` would
//! rate each of them afterwards.

use super::access::sorted_topic_names;
use super::configs::{ConfigPlace, decides_what_is_kept};
use super::{Action, Difference, Reach, RiskAssessor, RiskCode as R, RiskList};
use crate::image::{ConfigResource, State};
use crate::kafka::codes::ConfigResourceType;
use crate::log::ServerProperties;
use crate::model::FieldChange;
use crate::model::known::{Known, KnownState};

/// A dynamic config to set, or with `None` to delete.
pub(crate) type ConfigStep<'a> = (&'a str, Option<&'a str>);

/// Tells the risky steps of a revert from the others.
#[derive(Debug)]
pub(crate) struct StepRater<'a> {
    forward: RiskAssessor<'a>,
    backward: RiskAssessor<'a>,
    /// Both of its sides are the second state, with the config steps that were taken so far.
    /// Whatever is skipped or left over thus counts for the later steps.
    running: RiskAssessor<'a>,
}

impl<'a> StepRater<'a> {
    /// `files` are those that the nodes run with, which no step changes.
    pub(crate) fn new(
        before: &'a State,
        after: &'a State,
        files: &'a [ServerProperties],
        is_cross_cluster: bool,
    ) -> Self {
        let assessor = |first, second, is_cross_cluster| {
            let [first, second] = [first, second].map(|state| KnownState::new(state, files));
            RiskAssessor::new(first, second, is_cross_cluster)
        };

        // Deleting a topic is a step that may be skipped, so every topic may keep its clients.
        let mut backward = assessor(after, before, is_cross_cluster);
        backward.remaining_topics = sorted_topic_names(backward.before).into();

        Self {
            forward: assessor(before, after, is_cross_cluster),
            backward,
            running: assessor(after, after, false),
        }
    }

    /// Whether a difference is itself a high risk.
    pub(crate) fn is_high_risk(&self, difference: &Difference) -> bool {
        self.forward.assess(difference.clone(), Reach::AllTopics).may_be_high_risk()
    }

    /// Whether undoing a difference is a high risk. Not for the configs of what exists now.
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
        for (key, value) in steps {
            self.running.configs_after.edit(resource, key, *value);
        }
        self.running.inherited_effects = Default::default();
        self.running.cleanup_groups.take();
        let is_safe =
            steps.iter().all(|(key, _)| self.is_safe_config_step(resource, key) == Ok(true));

        for (key, value) in steps {
            if is_safe {
                self.running.configs_before.edit(resource, key, *value);
            } else if let Ok(current) = self.running.configs_before.dynamic_value(resource, key) {
                self.running.configs_after.edit(resource, key, current.as_deref());
            }
        }
        is_safe
    }

    fn is_safe_config_step(&self, resource: &ConfigResource, key: &str) -> Known<bool> {
        let place = ConfigPlace::Dynamic(resource, key);
        let mut found = RiskList::default();
        self.running.assess_effective_values(place, Reach::AllTopics, &mut found)?;
        if found.0.iter().any(|risk| risk.code.is_high()) {
            return Ok(false);
        }
        if !decides_what_is_kept(ConfigResourceType(resource.kind), key) {
            return Ok(true);
        }

        Ok(self.running.transitions(place)?.iter().all(|transition| {
            let deletes_sooner =
                transition.values().rate().is_some_and(|it| it != R::ConfigChanged);
            // A limit that is unknown may be shorter or longer than any other.
            let replaces_unknown =
                transition.is_old_assumed && transition.new.as_deref() != Some("-1");
            !(deletes_sooner || replaces_unknown || transition.is_new_assumed)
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
