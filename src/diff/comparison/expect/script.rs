//! The plan of a script, which is the difference that its preview makes, and the reverse: the
//! reassignment in a plan, for a preview.

use super::target::Target;
use super::values::TOPIC_SIZES;
use super::{ExpectedChange, ExpectedChanges, ExpectedField, Mistake, Place, PlanError, Source};
use crate::diff::{Action, Difference, Selection, diff};
use crate::image::{Image, State};
use crate::kafka::secrets::REDACTED;
use crate::model::{Id, Value};
use std::collections::HashMap;

/// The new replicas of a partition.
#[derive(Debug)]
pub(crate) struct Assignment {
    pub(crate) line: usize,
    pub(crate) topic: String,
    pub(crate) partition: i32,
    /// At least one, each once.
    pub(crate) replicas: Vec<i32>,
    pub(crate) names_log_dirs: bool,
    pub(crate) is_repeated: bool,
}

impl ExpectedChanges {
    /// Fails for an entry that is not of Kafka's reassignment.
    pub(crate) fn into_assignments(self) -> Result<Vec<Assignment>, PlanError> {
        let mut assignments = Vec::new();
        for change in self.changes {
            let replicas = change.field("replicas").and_then(|field| field.after.clone());
            let (Source::Reassignment, Target::Partition(topic, partition), Some(Value::List(ids))) =
                (change.source, change.target, replicas)
            else {
                return Err(Mistake::new("this is a plan for --expect, and not a reassignment")
                    .with_help("pass the commands that make the change")
                    .at(change.place));
            };
            assignments.push(Assignment {
                line: change.place.line,
                topic,
                partition,
                replicas: ids.iter().filter_map(|id| id.as_i64()?.try_into().ok()).collect(),
                names_log_dirs: !change.brokers_with_paths.is_empty(),
                is_repeated: change.is_repeated,
            });
        }
        Ok(assignments)
    }

    /// `lines` has the line that sets or deletes an object, and `refusals` the lines that Kafka
    /// would refuse, each with the reason.
    pub(crate) fn from_script(
        first: &State,
        previewed: &State,
        lines: &HashMap<Id, usize>,
        refusals: Vec<(usize, String)>,
    ) -> Self {
        let mut script = Script {
            images: [first.image(), previewed.image()],
            lines,
            plan: Self { refusals, ..Self::default() },
        };
        let Ok(()) = diff::<!>(first, previewed, &Selection::default(), &mut |found| {
            script.add(&found);
            Ok(())
        });
        script.plan
    }
}

struct Script<'a> {
    images: [&'a Image; 2],
    lines: &'a HashMap<Id, usize>,
    plan: ExpectedChanges,
}

impl Script<'_> {
    fn add(&mut self, difference: &Difference) {
        let [first, previewed] = self.images;
        let target = Target::of(difference, self.images);
        let action = difference.action;
        let new_value = |name: &'static str| {
            let value = difference.old_and_new(name)[1];
            (name, value.cloned().unwrap_or(Value::Null))
        };

        match &difference.id {
            Id::Topic(_) => self.push(difference, target, Some(action), self.sizes(difference)),
            Id::Partition(..) if action == Action::Removed => {}
            Id::Partition(topic, number) => {
                if first.topics().by_id(*topic).is_some()
                    && let Some(name) = target.topic()
                {
                    let count = self.sizes(difference).into_iter().take(1).collect();
                    self.push(difference, Target::Topic(name.to_owned()), None, count);
                }
                let is_assigned = !previewed.stand_ins().placements.contains(&(*topic, *number));
                if is_assigned && difference.field("replicas").is_some() {
                    self.push(difference, target, None, vec![new_value("replicas")]);
                }
            }
            Id::Config(resource, _) if previewed.lacks_topic_of(resource) => {}
            Id::Config(..) | Id::Quota(..) => {
                self.push(difference, target, None, vec![new_value("value")]);
            }
            Id::Scram(..) if action != Action::Removed => {
                let mut fields = Vec::from(["salt", "storedKey", "serverKey"].map(new_value));
                if difference.field("iterations").is_some() {
                    fields.push(new_value("iterations"));
                }
                self.push(difference, target, Some(action), fields);
            }
            _ => self.push(difference, target, Some(action), Vec::new()),
        }
    }

    /// The number of partitions and the replication factor of a topic, unless Kafka decides them.
    fn sizes(&self, difference: &Difference) -> Vec<(&'static str, Value)> {
        let image = self.images[1];
        let Some(topic) = difference.id.topic().and_then(|id| image.topics().by_id(id)) else {
            return Vec::new();
        };

        let [partitions, replication_factor] = TOPIC_SIZES;
        let mut sizes = Vec::new();
        if !image.stand_ins().partition_counts.contains(&topic.id()) {
            sizes.push((partitions, Value::from(topic.partitions().len())));
        }
        if !image.stand_ins().replication_factors.contains(&topic.id())
            && let Some(first) = topic.partitions().first()
        {
            sizes.push((replication_factor, Value::from(first.replica_count())));
        }
        sizes
    }

    /// Each new partition of a topic plans the same new size, so only the first entry counts.
    fn push(
        &mut self,
        difference: &Difference,
        target: Target,
        action: Option<Action>,
        values: Vec<(&str, Value)>,
    ) {
        if self.plan.index_by_target.contains_key(&target) {
            return;
        }

        let place = Place { line: self.line_of(&difference.id), column: 1 };
        let mut change = ExpectedChange::new(target.clone(), action, Source::Script, place);
        for (name, value) in values {
            let value = match value {
                Value::Secret(_) => Value::Secret(REDACTED.to_owned()),
                value => value,
            };
            change.fields.push(ExpectedField {
                name: name.into(),
                before: None,
                after: Some(value),
            });
        }
        self.plan.index_by_target.insert(target, self.plan.changes.len());
        self.plan.changes.push(change);
    }

    /// What came or went with its topic has the line of that.
    fn line_of(&self, id: &Id) -> usize {
        let topic = match id {
            Id::Config(resource, _) => {
                self.images[1].topics().by_name(&resource.name).map(|topic| topic.id())
            }
            id => id.topic(),
        };
        let line = self.lines.get(id).or_else(|| self.lines.get(&Id::Topic(topic?)));
        line.copied().unwrap_or(1)
    }
}
