//! What a comparison needs if its second state is only the preview of a script: it leaves out what
//! Kafka would choose, and adds the losses that the script causes on the way.

use super::{Comparison, DifferenceOutcome, UnratedChange};
use crate::diff::risk::RiskSet;
use crate::diff::{Action, AssessedDifference, Difference, RiskCode};
use crate::image::{ConfigResource, StandIns};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::is_secret_config;
use crate::model::effective_configs::keys::RETENTION_MS;
use crate::model::{FieldChange, Id, Value};
use std::collections::{BTreeMap, BTreeSet};

/// A broker deletes these messages within minutes, so no later line brings them back. A deleted
/// topic needs no entry: a new one with its name has another ID.
const LOSSES: [RiskCode; 4] = [
    RiskCode::RetentionCut,
    RiskCode::RetentionShortened,
    RiskCode::CleanupPolicyAdded,
    RiskCode::RemoteStorageDisabled,
];

/// A command that changes what topics keep. Its resource is a topic or a broker.
#[derive(Debug)]
pub(crate) struct ScriptStep {
    pub(crate) line: usize,
    pub(crate) resource: ConfigResource,
    /// Each key with its new value, or `None` to delete it.
    pub(crate) edits: Vec<(String, Option<String>)>,
}

/// The line at which a script has overridden too many defaults. Each takes a pass over all topics.
#[derive(Debug)]
pub(crate) struct TooManyDefaults {
    pub(crate) line: usize,
}

impl TooManyDefaults {
    pub(crate) const LIMIT: usize = 100;
}

/// A change that is in effect only between two lines.
#[derive(Debug)]
pub(super) struct UndoneHarm {
    change: AssessedDifference,
    /// False if an unknown config decides that.
    is_selected: bool,
}

impl UndoneHarm {
    pub(super) fn to_outcome(&self) -> DifferenceOutcome {
        let change = self.change.clone();
        if self.is_selected {
            return DifferenceOutcome::Change(change);
        }
        DifferenceOutcome::Unrated(UnratedChange { change, is_certain: false })
    }

    /// Whether it loses at least as much as another value of the same config.
    fn covers(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|harm| harm.change.outcomes());
        let implies = |own: RiskSet, others: RiskSet| {
            others.iter().all(|risk| !LOSSES.contains(&risk) || own.implies(risk))
        };
        let keeps_no_more = match [self, other].map(Self::value) {
            [Some(own), Some(others)] => RETENTION_MS.parse(own) <= RETENTION_MS.parse(others),
            [None, None] => true,
            // What a topic inherits may be unknown.
            _ => false,
        };

        keeps_no_more
            && implies(own.by_default, others.by_default)
            && implies(own.all_risks(), others.all_risks())
    }

    fn value(&self) -> Option<&str> {
        self.change.difference.old_and_new("value")[1]?.as_text()
    }
}

impl Comparison<'_> {
    /// Adds the losses between these steps. Call it after the files and the risk filter are set.
    pub(crate) fn with_undone_harms(self, steps: &[ScriptStep]) -> Result<Self, TooManyDefaults> {
        let first = self.states[0];
        let mut walk = Walk {
            comparison: Comparison::new(first, first, self.selection)
                .with_server_properties(self.server_properties[0])
                .with_risk_filter(self.risk_filter.clone()),
            edits: BTreeMap::new(),
            unrated_topics: BTreeSet::new(),
            unrated_brokers: BTreeSet::new(),
            passes: 0,
            worst: BTreeMap::new(),
        };
        for step in steps {
            walk.take(step)?;
        }
        let undone_harms = walk.finish();
        Ok(Self { undone_harms, ..self })
    }
}

/// Takes the steps in order, and rates what a step is about to override. Each value is compared
/// with that of the first state, so raising a limit for a while is no harm.
struct Walk<'a> {
    /// The first state with itself, and with the steps so far on its second side.
    comparison: Comparison<'a>,
    /// The current value of each edited key, and its line.
    edits: BTreeMap<ConfigResource, BTreeMap<String, (Option<String>, usize)>>,
    /// The resources that have changed since they were last rated.
    unrated_topics: BTreeSet<ConfigResource>,
    unrated_brokers: BTreeSet<ConfigResource>,
    /// How often all topics were visited.
    passes: usize,
    /// For each config, the values that no other one covers.
    worst: BTreeMap<Id, Vec<UndoneHarm>>,
}

impl Walk<'_> {
    fn take(&mut self, step: &ScriptStep) -> Result<(), TooManyDefaults> {
        let ScriptStep { line, resource, edits } = step;
        let is_topic = resource.kind == ConfigResourceType::TOPIC.0;
        let overrides_default = self.unrated_brokers.iter().any(|broker| {
            is_topic || broker == resource || broker.name.is_empty() || resource.name.is_empty()
        });

        if overrides_default {
            self.passes += 1;
            if self.passes > TooManyDefaults::LIMIT {
                return Err(TooManyDefaults { line: *line });
            }
            // A default also reaches the topics whose own values an earlier step has deleted.
            self.unrated_brokers.clear();
            self.unrated_topics.clear();
            self.rate_all(Vec::from_iter(self.edits.keys().cloned()));
        } else if !is_topic {
            let topics = std::mem::take(&mut self.unrated_topics);
            self.rate_all(topics);
        } else if self.unrated_topics.contains(resource) {
            self.rate_all([resource.clone()]);
        }

        let steps = Vec::from_iter(edits.iter().map(|(key, value)| (&**key, value.as_deref())));
        self.comparison.assessor.take_config_steps(resource, &steps);
        let edited = self.edits.entry(resource.clone()).or_default();
        edited.extend(edits.iter().map(|(key, value)| (key.clone(), (value.clone(), *line))));
        let unrated = if is_topic { &mut self.unrated_topics } else { &mut self.unrated_brokers };
        unrated.insert(resource.clone());
        Ok(())
    }

    fn rate_all(&mut self, resources: impl IntoIterator<Item = ConfigResource>) {
        for resource in resources {
            let keys = self.edits.get(&resource).into_iter().flat_map(BTreeMap::keys);
            let harms = Vec::from_iter(keys.filter_map(|key| self.rate(&resource, key)));
            for harm in harms {
                let worst = self.worst.entry(harm.change.difference.id.clone()).or_default();
                if !worst.iter().any(|earlier| earlier.covers(&harm)) {
                    worst.retain(|earlier| !harm.covers(earlier));
                    worst.push(harm);
                }
            }
        }
    }

    /// `None` unless the current value of an edited key is selected, and may lose messages.
    fn rate(&self, resource: &ConfigResource, key: &str) -> Option<UndoneHarm> {
        let (new, line) = self.edits.get(resource)?.get(key)?;
        let old = self.comparison.views()[0].config(resource, key).ok()?;
        let action = match (old.as_deref(), new.as_deref()) {
            (old, new) if old == new => return None,
            (None, _) => Action::Added,
            (_, None) => Action::Removed,
            _ => Action::Changed,
        };

        let [before, after] = [old.as_deref(), new.as_deref()].map(|text| {
            let is_secret = is_secret_config(ConfigResourceType(resource.kind), key, text?);
            Some(if is_secret { Value::Secret(text?.into()) } else { Value::Text(text?.into()) })
        });
        let difference = Difference {
            id: Id::Config(resource.clone(), key.into()),
            former_id: None,
            topic_name: None,
            action,
            before_record: None,
            after_record: None,
            fields: vec![FieldChange { name: "value".into(), before, after, is_volatile: false }],
        };
        let (mut change, is_selected) =
            match self.comparison.judge_config_without_record(difference) {
                DifferenceOutcome::Change(change) => (change, true),
                DifferenceOutcome::Unrated(unrated) => (unrated.change, false),
                DifferenceOutcome::Unselected | DifferenceOutcome::HiddenByDamage => return None,
            };

        change.undone_line = Some(*line);
        let is_loss = change.all_risks().any(|risk| LOSSES.contains(&risk));
        is_loss.then_some(UndoneHarm { change, is_selected })
    }

    /// The harms that the last state does not show.
    fn finish(mut self) -> Vec<UndoneHarm> {
        let mut harms = Vec::new();
        for (id, mut worst) in std::mem::take(&mut self.worst) {
            if let Id::Config(resource, key) = &id
                && let Some(last) = self.rate(resource, key)
            {
                worst.retain(|harm| !last.covers(harm));
            }
            harms.append(&mut worst);
        }
        harms
    }
}

/// Removes the fields whose values Kafka would choose. They have been rated.
pub(super) fn leave_out_stand_ins(outcome: &mut DifferenceOutcome, stand_ins: &StandIns) {
    let (DifferenceOutcome::Change(change)
    | DifferenceOutcome::Unrated(UnratedChange { change, .. })) = outcome
    else {
        return;
    };

    let Difference { id, fields, .. } = &mut change.difference;
    match *id {
        Id::Topic(topic) if stand_ins.topics.contains(&topic) => {
            fields.retain(|field| match &*field.name {
                "id" => false,
                "partitions" => !stand_ins.partition_counts.contains(&topic),
                "replicationFactor" => !stand_ins.replication_factors.contains(&topic),
                _ => true,
            });
        }
        Id::Partition(topic, number) if stand_ins.placements.contains(&(topic, number)) => {
            fields.retain(|it| !matches!(&*it.name, "replicas" | "isr" | "leader" | "directories"));
        }
        _ => {}
    }
}
