//! The rows of a diff, for queries: one for each changed field, with the risk of its change.

use super::unrated::unrated;
use super::{Comparison, DifferenceOutcome, OutcomeFilter, UnratedChange};
use crate::diff::risk::PAST_ELECTION_FIELD;
use crate::diff::selection::compared_kinds;
use crate::diff::server_properties::SEVERAL_KEYS;
use crate::diff::whole_topics::TopicPart;
use crate::diff::{Action, AssessedDifference, RiskCode, RiskLevel};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Field, FieldChange, Id, Kind, ObjectKey, PossibleValues, Value};
use crate::query::table::{Filter, Match, Precision, Row, Schema};
use itertools::Itertools as _;
use serde::{Serialize, Serializer};
use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::LazyLock;

const UNRATED: &str = "unrated";

static COLUMNS: &[Field] = &[
    Field::text("action", "what happened to the object")
        .one_of(|| Action::ALL.map(Action::name).into())
        .default_column(),
    Field::text("risk", "the level of the worst risk of the change")
        .ranked(|| vec!["low", "medium", UNRATED, "high"])
        .default_column(),
    Field::text("riskCode", "the code of that risk")
        .one_of(|| RiskCode::ALL.map(RiskCode::name).into()),
    Field::text("kind", "the kind of the object")
        .one_of(|| compared_kinds().map(Kind::name).collect()),
    Field::text("object", "the object, as commands take it").default_column(),
    Field::text("topic", "the topic, or the topic of a partition or a config"),
    Field::number("partition", "number", "the number of a partition"),
    Field::number("node", "node ID", "a node, or the node of a static config"),
    Field::text("resourceType", "the type of a config's resource")
        .one_of(ConfigResourceType::names),
    Field::text("resource", "what a config, a quota or a credential belongs to"),
    Field::text("name", "a key, a mechanism, a feature, or the ID of an ACL or a token"),
    Field::text("field", "the field that differs").one_of(field_names).default_column(),
    Field::of_any_type("before", "its value in the first state").default_column(),
    Field::of_any_type("after", "its value in the second state").default_column(),
];

/// The names of the fields that can differ. `features.*` stands for each of its subfields.
pub(crate) fn diffed_field_names() -> Vec<&'static str> {
    static NAMES: LazyLock<Vec<String>> = LazyLock::new(|| {
        let name = |field: &Field| {
            let parts = if field.has_subfields() { ".*" } else { "" };
            format!("{}{parts}", field.name)
        };
        compared_kinds().flat_map(Kind::diffed_fields).map(name).unique().collect()
    });
    NAMES.iter().map(String::as_str).collect()
}

/// A diff adds some fields to those of the objects.
fn field_names() -> Vec<&'static str> {
    let mut names = diffed_field_names();
    names.extend(["partitions", "replicationFactor", "configs.*", "acl", PAST_ELECTION_FIELD]);
    names
}

/// A change, ready to be split into rows.
pub(crate) struct ChangeRows<'a> {
    change: &'a AssessedDifference,
    key: ObjectKey,
    fields: Cow<'a, [FieldChange]>,
    is_unrated: bool,
    /// Whether the states certainly differ in it.
    is_certain: bool,
    /// Whether it adds a topic whose name an earlier topic may have had.
    may_be_recreated: bool,
    /// Whether its risk is the one with Kafka's defaults, even if other values would change it.
    trusts_defaults: bool,
    reveal: bool,
}

/// One changed field, or a change that has no values.
pub(crate) struct ChangeRow<'a> {
    of: &'a ChangeRows<'a>,
    field: Option<&'a FieldChange>,
    /// The config that the field stands for, if the change has several static configs.
    static_config: Option<Id>,
}

impl<'a> ChangeRows<'a> {
    pub(crate) const SCHEMA: Schema = Schema::Rows { plural: "changes", columns: COLUMNS };

    pub(crate) fn new(change: &'a AssessedDifference, reveal: bool) -> Self {
        let difference = &change.difference;
        let fields = if difference.kind() == Kind::Acl {
            Cow::Owned(vec![merge_acl_fields(&difference.fields)])
        } else {
            Cow::Borrowed(&difference.fields[..])
        };
        let key = ObjectKey::new(&difference.id, difference.topic_name.as_deref());
        let is_unrated = change.is_unrated();
        Self {
            change,
            key,
            fields,
            is_unrated,
            is_certain: true,
            may_be_recreated: false,
            trusts_defaults: true,
            reveal,
        }
    }

    /// For totals. Before the oldest snapshot, the names of deleted topics are unknown.
    pub(crate) fn counted_in(self, comparison: &Comparison<'_>) -> Self {
        let difference = &self.change.difference;
        let adds_topic = difference.kind() == Kind::Topic && difference.action == Action::Added;
        Self { may_be_recreated: adds_topic && comparison.has_unknown_past(), ..self }
    }

    pub(crate) fn unrated(unrated: &'a UnratedChange, reveal: bool) -> Self {
        Self {
            is_unrated: true,
            is_certain: unrated.is_certain,
            ..Self::new(&unrated.change, reveal)
        }
    }

    pub(crate) fn change(&self) -> &'a AssessedDifference {
        self.change
    }

    /// A row for each field that has a value, or a single row if none has.
    pub(crate) fn iter(&self) -> impl Iterator<Item = ChangeRow<'_>> {
        let mut fields = self.fields.iter().filter(|field| !field.has_no_values());
        let first = fields.next();
        std::iter::once(first).chain(fields.map(Some)).map(move |field| ChangeRow {
            of: self,
            field,
            static_config: self.static_config(field),
        })
    }

    fn static_config(&self, field: Option<&FieldChange>) -> Option<Id> {
        let Id::StaticConfig(node, key) = &self.change.difference.id else { return None };
        let name = &*field?.name;
        (**key == *SEVERAL_KEYS).then(|| Id::StaticConfig(*node, name.into()))
    }

    fn doubts_defaults(&self) -> bool {
        !self.trusts_defaults && !self.change.outcomes().is_certain()
    }

    /// The name of its worst risk as it is shown, and for each value of the unknown configs.
    fn worst_risks(&self, name: fn(RiskCode) -> &'static str) -> Vec<Value> {
        let worst = self.change.outcomes().iter().map(|risks| risks.iter().next());
        let all = worst.chain([self.change.worst_risk()]);
        all.map(|code| Value::from(code.map(name))).collect()
    }

    fn risk(&self) -> Option<&'static str> {
        if self.is_unrated {
            Some(UNRATED)
        } else {
            self.change.worst_risk_level().map(RiskLevel::name)
        }
    }
}

/// The fields of an ACL mean nothing apart, so they become one: `principal=User:alice host=* ...`.
fn merge_acl_fields(fields: &[FieldChange]) -> FieldChange {
    let merge = |side: fn(&FieldChange) -> Option<&Value>| {
        let pairs = fields
            .iter()
            .filter_map(|field| Some(format!("{}={}", field.name, side(field)?.as_text()?)));
        let is_unknown = fields.iter().filter_map(side).any(Value::is_unknown);
        let text = pairs.reduce(|all, pair| all + " " + &pair);
        if is_unknown { Some(Value::Unknown) } else { text.map(Value::from) }
    };
    FieldChange {
        name: "acl".into(),
        before: merge(|field| field.before.as_ref()),
        after: merge(|field| field.after.as_ref()),
        is_volatile: false,
    }
}

/// With all columns.
impl Serialize for ChangeRow<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(COLUMNS.iter().map(|column| (column.name, self.value(column))))
    }
}

impl ChangeRow<'_> {
    fn side(&self, side: fn(&FieldChange) -> &Option<Value>) -> Value {
        let value = self.field.and_then(|field| side(field).clone()).unwrap_or(Value::Null);
        if self.of.reveal { value.revealed() } else { value }
    }

    /// Whether the row names its topic by an ID, which could stand for any name.
    fn lacks_topic_name(&self) -> bool {
        let difference = &self.of.change.difference;
        difference.id.topic().is_some()
            && difference.topic_name.is_none()
            && !self.of.change.is_fully_rated
    }

    /// Whether a state lacks the partitions and configs of its topic, whose rows it stands for.
    fn has_unknown_parts(&self) -> bool {
        let difference = &self.of.change.difference;
        difference.kind() == Kind::Topic
            && (self.lacks_topic_name() || difference.action == Action::Set)
    }
}

impl Row for ChangeRow<'_> {
    fn value(&self, column: &Field) -> Value {
        let ChangeRows { change, key, .. } = self.of;
        match column.name {
            "action" => change.difference.action.name().into(),
            "risk" => self.of.risk().into(),
            "riskCode" => change.worst_risk().map(RiskCode::name).into(),
            "kind" => key.kind.into(),
            "object" => key.object.as_str().into(),
            "topic" => key.topic.as_deref().into(),
            "partition" => key.partition.into(),
            "node" => key.node.into(),
            "resourceType" => key.resource_type.as_deref().into(),
            "resource" => key.resource.as_deref().into(),
            "name" => match &self.static_config {
                Some(Id::StaticConfig(_, name)) => (&**name).into(),
                _ => key.name.as_deref().into(),
            },
            "field" => self.field.map(|field| &*field.name).into(),
            "before" => self.side(|field| &field.before),
            "after" => self.side(|field| &field.after),
            _ => Value::Null,
        }
    }

    /// A config of a new or deleted topic has the unit of its key too.
    fn id(&self) -> Option<&Id> {
        let change = self.of.change;
        let key = self.field.and_then(|field| field.name.strip_prefix("configs."));
        let mut ids = change.configs.iter().map(|config| &config.difference.id);
        let config = ids.find(|id| matches!(id, Id::Config(_, name) if Some(&**name) == key));
        config.or(self.static_config.as_ref()).or(Some(&change.difference.id))
    }

    fn changed_field(&self) -> Option<&str> {
        let name = &*self.field?.name;
        Some(if name.starts_with("configs.") { "value" } else { name })
    }

    fn possible_values(&self, column: &Field) -> Option<PossibleValues> {
        let change = self.of.change;
        // The parts of a deleted topic are its own fields. Those of any other are objects.
        let has_unknown_objects =
            self.has_unknown_parts() && change.difference.action == Action::Set;
        let is_open = match column.name {
            "action" => change.difference.action == Action::Set,
            "risk"
                if change.is_fully_rated && (self.of.is_unrated || self.of.doubts_defaults()) =>
            {
                let mut levels = self.of.worst_risks(|code| code.level().name());
                levels.push(self.of.risk().into());
                return Some(PossibleValues::OneOf(levels));
            }
            "risk" => self.of.is_unrated,
            "riskCode"
                if change.is_fully_rated && (self.of.is_unrated || self.of.doubts_defaults()) =>
            {
                return Some(PossibleValues::OneOf(self.of.worst_risks(RiskCode::name)));
            }
            "riskCode" => !change.is_fully_rated,
            "topic" => self.lacks_topic_name(),
            "object" => self.lacks_topic_name() || has_unknown_objects,
            "field" | "before" => self.has_unknown_parts(),
            "kind" if has_unknown_objects => {
                let kinds = [Kind::Topic, Kind::Partition, Kind::Config].map(Kind::name);
                return Some(PossibleValues::OneOf(kinds.map(Value::from).into()));
            }
            "partition" | "resourceType" | "resource" | "name" | "after" => has_unknown_objects,
            _ => false,
        };
        is_open.then_some(PossibleValues::Any)
    }

    fn may_be_unrelated(&self) -> bool {
        !self.of.is_certain
    }

    fn count_precision(&self) -> Precision {
        let is_inexact = self.has_unknown_parts();
        Precision {
            may_be_higher: is_inexact,
            may_be_lower: is_inexact || self.of.may_be_recreated,
        }
    }

    fn placeholder(&self, column: &Field) -> Option<&'static str> {
        match column.name {
            "risk" => Some(UNRATED),
            "action" => Some("set"),
            _ => None,
        }
    }
}

/// Selects the changes, and their fields, whose rows meet some conditions.
#[derive(Debug)]
pub(crate) struct Conditions<'q> {
    filters: &'q [Filter],
    reveal: bool,
    /// If changes are kept or dropped whole: whether each created or deleted topic matches.
    whole_topics: Option<HashMap<String, bool>>,
}

impl<'q> Conditions<'q> {
    pub(crate) fn new(filters: &'q [Filter], reveal: bool) -> Self {
        Self { filters, reveal, whole_topics: None }
    }

    /// For a revert, which lists the parts of a topic one by one, and must not restore a topic
    /// without them. `comparison` is the usual one, in which a topic stands for its parts.
    pub(crate) fn keeping_topics_whole(self, comparison: &Comparison<'_>) -> Self {
        let mut topics = HashMap::new();
        let mut add = |rows: ChangeRows<'_>| {
            if let Some(TopicPart::Topic { name: Some(name), .. }) =
                TopicPart::of(&rows.change.difference)
            {
                let mut matches = rows.iter().map(|row| Filter::test_all(self.filters, &row));
                topics.insert(name, matches.any(Match::is_listed));
            }
        };
        let Ok(totals) = comparison.run::<!>(&mut |change| {
            add(ChangeRows::new(&change, self.reveal));
            Ok(())
        });
        for change in &totals.unrated {
            add(ChangeRows::unrated(change, self.reveal));
        }
        Self { whole_topics: Some(topics), ..self }
    }

    /// A change that does not match with Kafka's defaults may with other values.
    fn may_match_with_other_configs(&self, change: &AssessedDifference) -> bool {
        if change.outcomes().is_certain() {
            return false;
        }
        let rows = ChangeRows { trusts_defaults: false, ..ChangeRows::new(change, self.reveal) };
        rows.iter().any(|row| Filter::test_all(self.filters, &row) != Match::No)
    }

    /// Whether an unrated change matches with the risks that it has with Kafka's defaults.
    fn matches_by_default(&self, change: &AssessedDifference) -> bool {
        let rows = ChangeRows { is_unrated: false, ..ChangeRows::new(change, self.reveal) };
        change.is_fully_rated
            && rows.iter().any(|row| Filter::test_all(self.filters, &row) == Match::Certain)
    }

    /// A topic that was deleted by its ID may have had the name of a new one.
    fn may_match_as_recreated(&self, change: &AssessedDifference) -> bool {
        let difference = &change.difference;
        if difference.kind() != Kind::Topic
            || difference.action != Action::Removed
            || difference.topic_name.is_some()
        {
            return false;
        }

        let mut recreated = change.clone();
        recreated.difference.action = Action::Recreated;
        let rows = ChangeRows::new(&recreated, self.reveal);
        rows.iter().any(|row| Filter::test_all(self.filters, &row) != Match::No)
    }

    /// `None` if the outcome is no change, and has no rows.
    fn rows_of<'o>(&self, outcome: &'o DifferenceOutcome) -> Option<ChangeRows<'o>> {
        match outcome {
            DifferenceOutcome::Change(change) => Some(ChangeRows::new(change, self.reveal)),
            DifferenceOutcome::Unrated(change) => Some(ChangeRows::unrated(change, self.reveal)),
            DifferenceOutcome::Unselected | DifferenceOutcome::HiddenByDamage => None,
        }
    }
}

impl OutcomeFilter for Conditions<'_> {
    fn apply(&self, mut outcome: DifferenceOutcome) -> DifferenceOutcome {
        let Some(rows) = self.rows_of(&outcome) else { return outcome };
        if let Some(topics) = &self.whole_topics
            && let Some(matches) = rows.key.topic.as_ref().and_then(|name| topics.get(name))
        {
            return if *matches { outcome } else { DifferenceOutcome::Unselected };
        }

        let mut is_certain = false;
        let mut has_match = false;
        let mut dropped = Vec::new();
        for row in rows.iter() {
            let result = Filter::test_all(self.filters, &row);
            is_certain |= result == Match::Certain;
            has_match |= result != Match::No;
            if result == Match::No && self.whole_topics.is_none() {
                dropped.extend(row.field.map(|field| field.name.clone()));
            }
        }
        if !has_match && self.may_match_with_other_configs(rows.change) {
            return undecided(rows.change);
        }
        if !has_match && self.may_match_as_recreated(rows.change) {
            return unrated(rows.change.difference.clone(), false);
        }
        if !has_match {
            return DifferenceOutcome::Unselected;
        }

        if !is_certain && rows.is_certain {
            is_certain = self.matches_by_default(rows.change);
        }

        let (DifferenceOutcome::Change(change)
        | DifferenceOutcome::Unrated(UnratedChange { change, .. })) = &mut outcome
        else {
            return outcome;
        };
        if !dropped.is_empty() {
            drop_fields(change, &dropped);
        }
        if is_certain { outcome } else { undecided(change) }
    }
}

/// A change that may not be selected. It keeps the configs that decide, and none of its risks.
fn undecided(change: &AssessedDifference) -> DifferenceOutcome {
    let mut open = AssessedDifference::unrated(change.difference.clone());
    open.dependence.configs.merge(&change.dependence.configs);
    DifferenceOutcome::Unrated(UnratedChange { change: open, is_certain: false })
}

fn drop_fields(change: &mut AssessedDifference, names: &[Cow<'static, str>]) {
    change.difference.fields.retain(|field| !field.has_no_values() && !names.contains(&field.name));
    change.configs.retain(|config| match &config.difference.id {
        Id::Config(_, key) => {
            !names.iter().any(|name| name.strip_prefix("configs.") == Some(&**key))
        }
        _ => true,
    });
}
