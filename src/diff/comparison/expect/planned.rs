//! Judges one planned change by what became of its object.

use super::report::{Deviation, DeviationKind};
use super::sighting::{Blindness, Sighting, States};
use super::target::Target;
use super::values::{describe_value, is_as_planned};
use super::{ExpectedChange, ExpectedField, Source};
use crate::base::text::shell_quote;
use crate::diff::Action;
use crate::model::known::{Known, NotKnown};
use crate::model::{Kind, Value};

const UNKNOWN_PAST: &str = "this depends on a value from before the oldest snapshot";

/// A planned change, with only its selected fields.
pub(super) struct Planned<'p> {
    pub(super) change: &'p ExpectedChange,
    pub(super) fields: Vec<&'p ExpectedField>,
    pub(super) reveal: bool,
    pub(super) states: &'p States<'p>,
}

#[expect(clippy::large_enum_variant, reason = "it is matched at once, and never stored")]
pub(super) enum Fulfillment {
    AsPlanned,
    AlreadyInPlace,
    Deviates(Deviation),
}

impl Planned<'_> {
    pub(super) fn judge(&self, sighting: &Sighting) -> Fulfillment {
        if let Some(deviation) = self.check_move(sighting) {
            return Fulfillment::Deviates(deviation);
        }

        let has_happened = self.has_happened(sighting);
        let deviation = if has_happened {
            self.check_action(sighting).or_else(|| self.check_fields(sighting))
        } else if self.is_reassignment() && self.first_other_value(sighting).is_none() {
            None
        } else {
            Some(self.describe_absence(sighting))
        };
        match deviation.or_else(|| self.check_log_dirs()) {
            Some(deviation) => Fulfillment::Deviates(deviation),
            None if has_happened => Fulfillment::AsPlanned,
            None => Fulfillment::AlreadyInPlace,
        }
    }

    pub(super) fn unknown_because(&self, blindness: Blindness) -> Deviation {
        let summary = match blindness {
            Blindness::UnknownPast => UNKNOWN_PAST,
            Blindness::NoServerProperties => {
                "this needs the node's server.properties in both states"
            }
        };
        self.deviation(DeviationKind::Unknown, summary.to_owned())
    }

    fn target(&self) -> &Target {
        &self.change.target
    }

    fn is_reassignment(&self) -> bool {
        self.change.source == Source::Reassignment
    }

    fn has_happened(&self, sighting: &Sighting) -> bool {
        match sighting.action {
            None => false,
            Some(Action::Changed) if self.fields.is_empty() => !sighting.changed.is_empty(),
            Some(Action::Changed) => {
                self.fields.iter().any(|field| sighting.changed.contains(&field.name))
            }
            Some(_) => true,
        }
    }

    fn check_move(&self, sighting: &Sighting) -> Option<Deviation> {
        let brokers = Value::from(sighting.moving_to.clone()?);
        let find = |name: &str| self.fields.iter().find(|field| field.name == name);
        if self.target().kind() == Kind::Topic {
            find("replicationFactor")?;
            let summary = "some of its partitions are still moving".to_owned();
            return Some(self.deviation(DeviationKind::Running, summary));
        }

        let destination = self.describe(&brokers);
        if let Some(field) = find("replicas")
            && let Some(planned) = field.after.as_ref().filter(|planned| **planned != brokers)
        {
            let summary =
                format!("moving to {destination}; the plan has {}", self.describe(planned));
            let deviation = self.of_field(DeviationKind::Different, summary, field, sighting);
            return Some(Deviation { actual: Some(brokers), ..deviation });
        }
        let is_about_replicas = self.fields.is_empty()
            || ["replicas", "addingReplicas", "removingReplicas"]
                .iter()
                .any(|it| find(it).is_some());
        is_about_replicas.then(|| {
            self.deviation(DeviationKind::Running, format!("still moving to {destination}"))
        })
    }

    fn check_action(&self, sighting: &Sighting) -> Option<Deviation> {
        let actual = sighting.action?;
        let kind = self.target().kind();
        let is_single_value = matches!(kind, Kind::Config | Kind::StaticConfig | Kind::Quota);
        let is_off = |level: &Value| level.as_i64().unwrap_or(0) == 0;
        let is_allowed = match (self.change.action, actual) {
            // A feature that is off has level 0, so it is in every state.
            (Some(Action::Added), _) if kind == Kind::Feature => is_off(sighting.before("level")),
            (Some(Action::Removed), _) if kind == Kind::Feature => is_off(sighting.after("level")),
            (Some(Action::Reported), Action::Added)
            | (Some(Action::Unreported), Action::Removed) => true,
            (Some(planned), actual) => planned == actual,
            // New values alone never approve a deletion, except that of the value itself.
            (None, Action::Removed) => is_single_value,
            (None, Action::Recreated) => kind == Kind::Partition,
            (None, _) => true,
        };
        if is_allowed {
            return None;
        }

        let planned = self.change.action.unwrap_or(Action::Changed);
        let summary = format!("it was {}; the plan has it {}", actual.label(), planned.label());
        Some(self.deviation(DeviationKind::Different, summary))
    }

    /// The first field that differs from the plan, or else the first that may.
    fn check_fields(&self, sighting: &Sighting) -> Option<Deviation> {
        let found = self.fields.iter().filter_map(|field| self.check_field(field, sighting));
        found.min_by_key(|deviation| deviation.kind)
    }

    fn check_field(&self, field: &ExpectedField, sighting: &Sighting) -> Option<Deviation> {
        let old = sighting.before(&field.name);
        let new = sighting.after(&field.name);
        let report = |kind, summary| Some(self.of_field(kind, summary, field, sighting));
        let differs = |verb: &str, actual: &Value, planned: &Value| {
            let actual = self.describe(actual);
            let planned = self.describe_planned(planned);
            let summary = format!("{} {verb} {actual}; the plan has {planned}", noun_for(field));
            report(DeviationKind::Different, summary)
        };

        let is_new_value_right = self.is_as_planned(field, field.after.as_ref(), new);
        if let (Ok(false), Some(planned)) = (is_new_value_right, &field.after) {
            return differs("is", new, planned);
        }
        // An old secret that is masked says nothing about what the change has left behind.
        if let Some(planned) = &field.before
            && self.is_as_planned(field, Some(planned), old) == Ok(false)
        {
            return differs("before the change was", old, planned);
        }

        if new.is_unknown() || (old.is_unknown() && !self.is_reassignment()) {
            return report(DeviationKind::Unknown, UNKNOWN_PAST.to_owned());
        }
        if is_new_value_right == Err(NotKnown) && self.change.source == Source::Script {
            return report(DeviationKind::Unknown, self.describe_password());
        }
        if is_new_value_right == Err(NotKnown) {
            let summary = "the new value is a secret, and cannot be compared; to accept any \
                value, give only the object and its action";
            return report(DeviationKind::Unknown, summary.to_owned());
        }
        None
    }

    fn describe_password(&self) -> String {
        let object = self.target().to_string();
        format!("a secret is never compared; check it, and add --ignore {}", shell_quote(&object))
    }

    fn is_as_planned(
        &self,
        field: &ExpectedField,
        planned: Option<&Value>,
        actual: &Value,
    ) -> Known<bool> {
        let Some(planned) = planned else { return Ok(true) };
        if self.target().kind() == Kind::Feature && !actual.is_unknown() {
            return Ok(planned.as_i64().unwrap_or(0) == actual.as_i64().unwrap_or(0));
        }
        is_as_planned(self.target(), &field.name, planned, actual, self.reveal)
    }

    /// The first field that is not known to have its planned value.
    fn first_other_value(&self, sighting: &Sighting) -> Option<&ExpectedField> {
        self.fields.iter().copied().find(|field| {
            self.is_as_planned(field, field.after.as_ref(), sighting.after(&field.name)) != Ok(true)
        })
    }

    /// Says what the states have in place of a change that did not happen.
    fn describe_absence(&self, sighting: &Sighting) -> Deviation {
        let missing = |summary: &str| self.deviation(DeviationKind::Missing, summary.to_owned());
        let exists = sighting.action.is_some();
        let comes_or_goes = matches!(self.change.action, Some(Action::Added | Action::Removed));
        if self.states.are_masked() && sighting.has_secret() && !comes_or_goes {
            let summary = "an input is masked, and does not show whether the secret changed";
            return self.deviation(DeviationKind::Unknown, summary.to_owned());
        }

        // A script may set a config to the secret that it already has.
        let sets_secret = self.fields.iter().any(|it| matches!(it.after, Some(Value::Secret(_))));
        let is_config_of_script =
            self.change.source == Source::Script && self.target().kind() == Kind::Config;
        if is_config_of_script && sets_secret && exists {
            return self.deviation(DeviationKind::Unknown, self.describe_password());
        }

        let has_one_value = self.fields.iter().any(|it| matches!(&*it.name, "value" | "level"));
        match (self.change.action, exists) {
            _ if has_one_value => {}
            (Some(Action::Added), false) => return missing("it was not created"),
            (Some(Action::Added), true) => return missing("it already existed in the first state"),
            (Some(Action::Removed), true) => return missing("it still exists"),
            (Some(Action::Recreated), true) => return missing("it was not recreated"),
            (_, false) => return missing("it exists in neither state"),
            _ => {}
        }
        if self.fields.iter().all(|field| field.after.is_none()) || sighting.has_secret() {
            return missing("it did not change");
        }

        let Some(field) = self.first_other_value(sighting) else {
            if !exists {
                return missing("it is not set in either state");
            }
            return missing("the first state already had the planned value");
        };
        let actual = self.describe(sighting.after(&field.name));
        let planned = self.describe_planned(field.after.as_ref().unwrap_or(&Value::Null));
        let summary = format!("{} is still {actual}; the plan has {planned}", noun_for(field));
        self.of_field(DeviationKind::Missing, summary, field, sighting)
    }

    /// The metadata has no paths, so only a broker with a single log directory leaves no doubt.
    fn check_log_dirs(&self) -> Option<Deviation> {
        let mut brokers = self.change.brokers_with_paths.iter();
        let broker = brokers.find(|id| !self.states.has_single_log_dir(**id))?;
        let summary = format!(
            "it is on the planned brokers, but the metadata does not show its path on broker \
             {broker}; set log_dirs to \"any\" to check only the brokers"
        );
        Some(self.deviation(DeviationKind::Unknown, summary))
    }

    fn describe(&self, value: &Value) -> String {
        describe_value(self.target(), value, self.reveal)
    }

    fn describe_planned(&self, value: &Value) -> String {
        if *value == Value::Null { "none".to_owned() } else { self.describe(value) }
    }

    fn deviation(&self, kind: DeviationKind, summary: String) -> Deviation {
        Deviation {
            kind,
            key: self.target().key(),
            subject: self.target().to_string(),
            summary,
            field: None,
            planned: None,
            actual: None,
            risk: None,
            line: Some(self.change.place.line),
        }
    }

    fn of_field(
        &self,
        kind: DeviationKind,
        summary: String,
        field: &ExpectedField,
        sighting: &Sighting,
    ) -> Deviation {
        Deviation {
            field: Some(field.name.clone()),
            planned: field.after.clone(),
            actual: Some(sighting.after(&field.name).clone()),
            ..self.deviation(kind, summary)
        }
    }
}

/// A field as the singular subject of a sentence.
fn noun_for(field: &ExpectedField) -> String {
    match &*field.name {
        "replicas" => "the assignment".to_owned(),
        "partitions" => "the partition count".to_owned(),
        "replicationFactor" => "the replication factor".to_owned(),
        name @ ("value" | "level" | "rack" | "leader") => format!("the {name}"),
        name => name.to_owned(),
    }
}
