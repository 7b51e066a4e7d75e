//! Compares the changes between two states with a plan.

use super::planned::{Fulfillment, Planned};
use super::report::{Deviation, DeviationKind, PlanReport};
use super::sighting::States;
use super::target::Target;
use super::values::TOPIC_SIZES;
use super::{ExpectedChange, ExpectedChanges, ExpectedField, Mistake, PlanError, Source};
use crate::diff::server_properties::SEVERAL_KEYS;
use crate::diff::{Action, AssessedDifference, Comparison, Difference, Selection, SelectionTerm};
use crate::model::{FieldChange, Id, Kind, ObjectKey, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Each is compared with all topics, and a plan for the wrong cluster may have millions.
const MAX_SPELL_CHECKED_CHANGES: u64 = 100;

/// Finds what is extra, missing or different. Only the selected part of the plan counts.
/// `has_all_records` is false if records that would change a state may be lost.
///
/// # Errors
/// Fails for a name that seems to be misspelled, and for a line that a person wrote and that is
/// about something other than the settings, if only those are compared.
pub fn check_plan(
    plan: &ExpectedChanges,
    comparison: &Comparison<'_>,
    has_all_records: bool,
    reveal: bool,
) -> Result<PlanReport, PlanError> {
    let mut judge = Judge {
        plan,
        comparison,
        states: States::new(comparison),
        has_all_records,
        reveal,
        found_fields: BTreeMap::new(),
        new_tokens: BTreeMap::new(),
        throttles: Vec::new(),
        report: PlanReport::default(),
    };
    let Ok(totals) = comparison.run::<!>(&mut |change| {
        judge.check_actual(change, true);
        Ok(())
    });
    for unrated in totals.unrated {
        judge.check_actual(unrated.change, unrated.is_certain);
    }
    for (index, change) in plan.changes.iter().enumerate() {
        judge.check_planned(index, change).map_err(|mistake| mistake.at(change.place))?;
    }
    judge.report.deviations.extend(plan.refusals.iter().map(describe_refusal));
    Ok(judge.finish())
}

struct Judge<'c, 'a> {
    plan: &'c ExpectedChanges,
    comparison: &'c Comparison<'a>,
    states: States<'a>,
    has_all_records: bool,
    reveal: bool,
    /// For each planned change that the comparison has found, its fields there. These are selected,
    /// even if only their effects in these states show it.
    found_fields: BTreeMap<usize, BTreeSet<String>>,
    /// The tokens that stand for the planned ones, whose IDs Kafka generates.
    new_tokens: BTreeMap<usize, Target>,
    /// Replication throttles that were set, and are not in the plan.
    throttles: Vec<Deviation>,
    report: PlanReport,
}

impl Judge<'_, '_> {
    /// Reports the part of a change that the plan does not mention.
    fn check_actual(&mut self, mut change: AssessedDifference, is_certain: bool) {
        let difference = &mut change.difference;
        difference.fields.retain(|field| !field.is_volatile);
        if difference.kind().is_volatile() || difference.action == Action::IdChanged {
            return;
        }

        let target = Target::of(difference, self.states.images());
        let is_covered = match self.find_in_plan(&target, difference) {
            Some(index) => self.remove_planned_fields(index, difference),
            None => self.is_covered_by_topic(&target, difference),
        };
        if let Id::StaticConfig(node, key) = &difference.id
            && **key == *SEVERAL_KEYS
        {
            difference.fields.retain(|field| {
                let config = Target::Other(Id::StaticConfig(*node, (*field.name).into()));
                !self.plan.index_by_target.contains_key(&config)
            });
        }

        let has_nothing_left = difference.fields.is_empty()
            && matches!(difference.action, Action::Changed | Action::Reported | Action::Unreported);
        if !is_covered && !has_nothing_left {
            return self.add_extra(&target, change, is_certain);
        }
        // A topic takes its configs with it, but a new one must not get any that were not planned.
        if difference.action != Action::Removed {
            for config in change.configs {
                if config.difference.action != Action::Removed {
                    self.check_actual(config, is_certain);
                }
            }
        }
    }

    fn find_in_plan(&mut self, target: &Target, difference: &Difference) -> Option<usize> {
        let by_id = Target::Other(difference.id.clone());
        let indexes = &self.plan.index_by_target;
        if let Some(index) = indexes.get(target).or_else(|| indexes.get(&by_id)) {
            return Some(*index);
        }
        if (difference.kind(), difference.action) != (Kind::Token, Action::Added) {
            return None;
        }

        let owner = difference.old_and_new("owner")[1];
        let (index, _) = self.plan.changes.iter().enumerate().find(|(index, change)| {
            (change.target.kind(), change.action) == (Kind::Token, Some(Action::Added))
                && change.field("owner").and_then(|field| field.after.as_ref()) == owner
                && !self.found_fields.contains_key(index)
        })?;
        self.new_tokens.insert(index, by_id);
        Some(index)
    }

    /// Returns whether the plan covers the whole change. The values are checked later.
    fn remove_planned_fields(&mut self, index: usize, difference: &mut Difference) -> bool {
        let planned = &self.plan.changes[index];
        let names = difference.fields.iter().map(|field| field.name.to_string());
        let found = self.found_fields.entry(index).or_default();
        found.extend(names);
        if planned.fields.is_empty() || !matches!(difference.action, Action::Changed | Action::Set)
        {
            return true;
        }

        let is_move = planned.field("replicas").is_some();
        difference.fields.retain(|field| {
            planned.field(&field.name).is_none() && !(is_move && is_of_assignment(field))
        });
        difference.fields.is_empty()
    }

    /// Whether the plan for a topic implies this change to one of its partitions or configs.
    fn is_covered_by_topic(&mut self, target: &Target, difference: &Difference) -> bool {
        let Some(topic) = target.topic().map(|name| Target::Topic(name.to_owned())) else {
            return false;
        };
        let Some(&index) = self.plan.index_by_target.get(&topic) else { return false };
        let planned = &self.plan.changes[index];
        let is_partition = target.kind() == Kind::Partition;

        let is_covered = match (planned.action, difference.action) {
            (Some(Action::Removed | Action::Recreated), Action::Removed) => true,
            (Some(Action::Added | Action::Recreated), Action::Added | Action::Recreated) => {
                is_partition
            }
            (_, Action::Added) => is_partition && planned.field("partitions").is_some(),
            (_, Action::Changed) if is_partition => {
                planned.field("replicationFactor").is_some()
                    && difference.fields.iter().all(is_of_assignment)
                    && changes_replica_count(difference)
            }
            _ => false,
        };
        if is_covered {
            self.found_fields.entry(index).or_default().extend(TOPIC_SIZES.map(str::to_owned));
        }
        is_covered
    }

    /// Whether it deletes a topic or an ACL of which the files have only the ID, while the plan
    /// deletes one by its name.
    fn may_be_planned_deletion(&self, target: &Target, difference: &Difference) -> bool {
        let has_only_id = match target {
            Target::Topic(_) => difference.topic_name.is_none(),
            other => matches!(other, Target::Other(Id::Acl(_))),
        };
        let deletes_one = |planned: &ExpectedChange| {
            planned.target.kind() == target.kind()
                && matches!(planned.action, Some(Action::Removed | Action::Recreated))
        };
        has_only_id
            && difference.action == Action::Removed
            && self.plan.changes.iter().any(deletes_one)
    }

    fn add_extra(&mut self, target: &Target, change: AssessedDifference, is_certain: bool) {
        let difference = &change.difference;
        let only_field = match difference.fields.as_slice() {
            [field] => Some(field.clone()),
            _ => None,
        };
        let key = ObjectKey::new(&difference.id, difference.topic_name.as_deref());
        let is_throttle = difference.action != Action::Removed
            && target.config_key().is_some_and(|(_, key)| is_throttle_key(key));
        let may_be_planned = self.may_be_planned_deletion(target, difference);
        let is_extra = is_certain && !may_be_planned;
        let row = self.comparison.row(change, self.reveal);

        let mut deviation = Deviation {
            kind: if is_extra { DeviationKind::Extra } else { DeviationKind::Unknown },
            key,
            subject: row.subject,
            summary: row.message,
            field: only_field.as_ref().map(|field| field.name.to_string()),
            planned: None,
            actual: only_field.and_then(|field| field.after),
            risk: row.risk,
            line: None,
        };
        if may_be_planned {
            deviation.summary += "; it may be one that the plan deletes";
        } else if !is_certain {
            deviation.summary += "; this is not in the plan, but may be no change";
        }
        if is_throttle { &mut self.throttles } else { &mut self.report.deviations }.push(deviation);
    }

    fn check_planned(&mut self, index: usize, change: &ExpectedChange) -> Result<(), Mistake> {
        let Some(fields) = self.selected_fields(index, change)? else {
            self.report.unselected += 1;
            return Ok(());
        };
        let planned = Planned { change, fields, reveal: self.reveal, states: &self.states };

        let target = self.new_tokens.get(&index).unwrap_or(&change.target);
        let fulfillment = match self.states.sight(target, change.action) {
            Ok(sighting) => {
                let is_feature = target.kind() == Kind::Feature;
                if sighting.action.is_none() || (is_feature && sighting.changed.is_empty()) {
                    self.check_spelling(change)?;
                }
                planned.judge(&sighting)
            }
            Err(blindness) => Fulfillment::Deviates(planned.unknown_because(blindness)),
        };

        match fulfillment {
            Fulfillment::AlreadyInPlace => {
                self.report.already_in_place += 1;
                return Ok(());
            }
            Fulfillment::AsPlanned => self.report.as_planned += 1,
            Fulfillment::Deviates(mut deviation) => {
                let is_final =
                    matches!(deviation.kind, DeviationKind::Missing | DeviationKind::Different);
                if is_final && !self.has_all_records {
                    deviation.kind = DeviationKind::Unknown;
                    deviation.summary.insert_str(0, "as far as the records go, ");
                }
                self.report.deviations.push(deviation);
            }
        }
        self.report.planned += 1;
        Ok(())
    }

    fn check_spelling(&self, change: &ExpectedChange) -> Result<(), Mistake> {
        let has_many = self.report.planned - self.report.as_planned > MAX_SPELL_CHECKED_CHANGES;
        if matches!(change.source, Source::Diff | Source::Script)
            || !self.has_all_records
            || has_many
        {
            return Ok(());
        }
        let creates_topic = |name: &str| {
            let index = self.plan.index_by_target.get(&Target::Topic(name.to_owned()));
            index.is_some_and(|it| {
                matches!(self.plan.changes[*it].action, None | Some(Action::Added))
            })
        };
        self.states.check_spelling(change, creates_topic)
    }

    /// `None` if no part of a planned change is selected.
    fn selected_fields<'c>(
        &self,
        index: usize,
        change: &'c ExpectedChange,
    ) -> Result<Option<Vec<&'c ExpectedField>>, Mistake> {
        let selection = self.comparison.selection;
        let subject = change.target.subject();
        let action = change.action.unwrap_or(Action::Changed);
        let found = self.found_fields.get(&index);
        let is_selected = |selection: &Selection, field: &ExpectedField| {
            found.is_some_and(|names| names.contains(&field.name))
                || selection.parts_of(&subject, Action::Changed).has_any(&[as_change(field)])
        };

        // Whoever writes a line wants it checked, and may not know what is left out by default.
        if change.source == Source::Person && selection.only == [SelectionTerm::AdminSettings] {
            let settings = Selection { only: selection.only.clone(), ..Selection::default() };
            let other_field = change.fields.iter().find(|field| !is_selected(&settings, field));
            let is_setting = found.is_some() || settings.parts_of(&subject, action).has_any(&[]);
            let kind = change.target.kind();
            match other_field {
                Some(field) => return Err(not_a_setting(&field.name, &field.name)),
                None if change.fields.is_empty() && !is_setting => {
                    return Err(not_a_setting("this change", kind.plural()));
                }
                None => {}
            }
        }

        let fields: Vec<_> = change.fields.iter().filter(|it| is_selected(selection, it)).collect();
        let is_of_whole_object = action != Action::Changed || change.fields.is_empty();
        let all: Vec<FieldChange> = change.fields.iter().map(as_change).collect();
        let counts = if is_of_whole_object {
            found.is_some() || selection.parts_of(&subject, action).has_any(&all)
        } else {
            !fields.is_empty()
        };
        Ok(counts.then_some(fields))
    }

    fn finish(mut self) -> PlanReport {
        // Kafka: ReassignPartitionsCommand sets the throttles, and --verify removes them.
        if self.report.count(DeviationKind::Running) == 0 {
            for mut throttle in self.throttles {
                throttle.summary += "; the reassignment's --verify removes this throttle";
                self.report.deviations.push(throttle);
            }
        }
        self.report.deviations.sort_by_key(|it| (it.kind, it.risk.is_none(), it.risk));
        self.report
    }
}

fn describe_refusal((line, reason): &(usize, String)) -> Deviation {
    Deviation {
        kind: DeviationKind::Missing,
        key: ObjectKey { kind: "command", object: "command".to_owned(), ..ObjectKey::default() },
        subject: "a command".to_owned(),
        summary: format!("Kafka would refuse it in the first state: {reason}"),
        field: None,
        planned: None,
        actual: None,
        risk: None,
        line: Some(*line),
    }
}

fn not_a_setting(what: &str, term: &str) -> Mistake {
    Mistake::new(format!("{what} is not a setting, and only settings are compared"))
        .with_help(format!("add `--only settings,{term}`"))
}

fn as_change(field: &ExpectedField) -> FieldChange {
    FieldChange {
        name: field.name.clone().into(),
        before: field.before.clone(),
        after: field.after.clone(),
        is_volatile: false,
    }
}

fn is_of_assignment(field: &FieldChange) -> bool {
    matches!(&*field.name, "replicas" | "addingReplicas" | "removingReplicas")
}

/// Whether a partition gains or loses replicas, or is about to.
fn changes_replica_count(difference: &Difference) -> bool {
    let count = |value: Option<&Value>| match value {
        Some(Value::List(brokers)) => brokers.len(),
        _ => 0,
    };
    let [old, new] = difference.old_and_new("replicas").map(count);
    old != new || difference.field("removingReplicas").is_some()
}

fn is_throttle_key(key: &str) -> bool {
    key.contains(".replication.throttled.")
        || key == "replica.alter.log.dirs.io.max.bytes.per.second"
}
