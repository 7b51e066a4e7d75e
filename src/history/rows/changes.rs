//! The fields that each record changed, as rows. They stream: none outlives its record.

use super::{possible_times, resource_type_names};
use crate::diff::{Action, Selection, diffed_field_names};
use crate::history::{
    EventSubject, HistoryOptions, ObjectEvent, ObjectEventKind as Did, ObjectHistory,
    describe_removal,
};
use crate::image::{Progress, State};
use crate::log::Log;
use crate::model::{
    Field, FieldChange, FieldType as T, Id, Kind, PossibleValues, UpdatedField, Value,
};
use crate::query::table::{Precision, Row, Schema};
use crate::record::schema::Schemas;
use crate::record::{MetadataRecord, Text};
use itertools::Itertools as _;
use std::borrow::Cow;
use std::cell::OnceCell;
use std::sync::Arc;

static COLUMNS: &[Field] = &[
    Field::time("time", "when the record was written").default_column(),
    Field::number("offset", "offset", "the offset of the record").default_column(),
    Field::text("record", "its type").one_of(record_names),
    Field::text("kind", "the kind of object that it changed").one_of(kind_names),
    Field::text("object", "that object").default_column(),
    Field::text("topic", "the topic of that object"),
    Field::number("partition", "number", "the number of that partition"),
    Field::number("node", "node ID", "that broker or controller, or who got the producer IDs"),
    Field::text("field", "the field that changed").one_of(diffed_field_names).default_column(),
    Field::of_any_type("before", "its old value").default_column(),
    Field::of_any_type("after", "its new value").default_column(),
    Field::text("action", "added, changed or removed; set if it may have existed before")
        .one_of(|| vec!["added", "changed", "removed", "set"]),
    Field::text("resourceType", "of a config or an ACL").one_of(resource_type_names),
    Field::text("resource", "what a config, quota or credential belongs to"),
    Field::text("name", "the key of a config or quota, a feature, a mechanism, or an ID"),
    Field::text("principal", "of an ACL, credential, token or quota"),
    Field::new("added", T::Numbers, "node IDs", "the nodes that a list such as the ISR gained"),
    Field::new("removed", T::Numbers, "node IDs", "the nodes that it lost"),
    Field::number("leader", "broker ID", "who led the partition after this record"),
    Field::time("notBefore", "the earliest time, if it happened in a gap"),
];

fn changing_kinds() -> impl Iterator<Item = Kind> {
    Kind::ALL.into_iter().filter(|kind| kind.appears_in_diffs() && *kind != Kind::Provenance)
}

pub(super) fn kind_names() -> Vec<&'static str> {
    changing_kinds().map(Kind::name).collect()
}

fn record_names() -> Vec<&'static str> {
    let schemas = Schemas::builtin();
    let all = schemas.all_builtin_metadata().iter().chain(schemas.all_control());
    all.map(|schema| schema.name()).unique().collect()
}

/// A field that differs.
#[derive(Clone, Copy)]
enum Changed<'r> {
    Field(&'r FieldChange),
    /// Its values are read only if a query asks for them.
    OfPartition(UpdatedField<'r>),
}

/// One field that one record changed.
pub(crate) struct ChangeRow<'r, 'a> {
    event: &'r ObjectEvent<'a>,
    action: Action,
    /// `None` if it is unknown what the record did to its object.
    change: Option<Changed<'r>>,
    /// Shared by the rows of one object.
    subject: &'r OnceCell<Option<EventSubject>>,
    reveals_secrets: bool,
    /// Whether its object is selected only if it has a certain name, which the files lack.
    may_be_unrelated: bool,
}

/// Replays `log`, and visits each selected field that a record within the bounds changed. Returns
/// `None` if canceled.
pub(crate) fn read_changes(
    log: &Arc<Log>,
    options: &HistoryOptions,
    progress: &dyn Progress,
    visit: &mut dyn FnMut(&ChangeRow<'_, '_>),
) -> Option<State> {
    let HistoryOptions { bounds, ref selection, reveals_secrets, .. } = *options;
    let sink = |event: &ObjectEvent<'_>| {
        let Some(action) = action_of(event) else { return };
        let subject = OnceCell::new();
        let mut row = ChangeRow {
            event,
            action,
            change: None,
            subject: &subject,
            reveals_secrets,
            may_be_unrelated: false,
        };

        let parts = selection.parts_of(&event.subject, action);
        let may_be_selected = !selection.selects_everything() && row.may_be_selected(selection);
        if event.field_changes.is_empty() && event.lacks_state {
            row.may_be_unrelated = !parts.has_any(&[]);
            if !row.may_be_unrelated || row.kind().is_some_and(|kind| selection.can_select(kind)) {
                visit(&row);
            }
        }

        // An object that comes or goes has many empty fields.
        let is_row = |change: &&FieldChange| action == Action::Changed || !change.has_no_values();
        let fields = event.field_changes.iter().filter(is_row).map(Changed::Field);
        let of_partition = event.partition_update.iter().flat_map(|update| update.fields());
        for change in fields.chain(of_partition.map(Changed::OfPartition)) {
            row.change = Some(change);
            row.may_be_unrelated = !row.changed_field().is_some_and(|name| parts.has_field(name));
            if !row.may_be_unrelated || may_be_selected {
                visit(&row);
            }
        }
    };
    let (state, _) = ObjectHistory::of_cluster(log, bounds, sink).read(log, progress)?;
    Some(state)
}

/// `None` if the event changes nothing.
fn action_of(event: &ObjectEvent<'_>) -> Option<Action> {
    match event.kind {
        Did::Created | Did::Migrated => Some(Action::Added),
        Did::Changed if event.is_first_record => Some(Action::Set),
        Did::Changed => Some(Action::Changed),
        Did::Removed => Some(Action::Removed),
        Did::BeforeSnapshot if event.subject.id.is_some() => {
            let removes = describe_removal(event.definition.as_ref()?).is_some();
            Some(if removes { Action::Removed } else { Action::Set })
        }
        _ => None,
    }
}

impl ChangeRow<'_, '_> {
    pub(crate) const SCHEMA: Schema = Schema::Rows { plural: "changes", columns: COLUMNS };

    fn kind(&self) -> Option<Kind> {
        self.event.subject.kind
    }

    fn has_nameless_topic(&self) -> bool {
        self.event.subject.topic.is_none() && self.id().is_some_and(|id| id.topic().is_some())
    }

    /// Whether it would be selected if its nameless topic had the right name.
    fn may_be_selected(&self, selection: &Selection) -> bool {
        let Some(id) = self.id() else { return false };
        self.has_nameless_topic() && selection.may_select_removal(id.clone(), &|_| false)
    }

    /// Whether it stands for the partitions and configs of a topic too, which are unknown.
    fn removes_unknown_topic(&self) -> bool {
        self.change.is_none() && self.action == Action::Removed && self.kind() == Some(Kind::Topic)
    }

    fn before(&self) -> Value {
        match self.change {
            Some(Changed::OfPartition(field)) => field.before(),
            Some(Changed::Field(FieldChange { before: Some(value), .. })) => self.shown(value),
            // Kafka: ProducerIdControlManager hands out its first block from 0.
            Some(_) if self.kind() == Some(Kind::ProducerIds) => Value::Int(0),
            None if self.action != Action::Added => Value::Unknown,
            _ => Value::Null,
        }
    }

    fn after(&self) -> Value {
        match self.change {
            Some(Changed::OfPartition(field)) => field.after(),
            Some(Changed::Field(FieldChange { after: Some(value), .. })) => self.shown(value),
            None if self.action != Action::Removed => Value::Unknown,
            _ => Value::Null,
        }
    }

    fn shown(&self, value: &Value) -> Value {
        if self.reveals_secrets { value.clone().revealed() } else { value.clone() }
    }

    /// The nodes that one side of a list of nodes has, and the other lacks.
    fn only_in(&self, side: &Value, other: &Value) -> Value {
        let is_list = self.changed_field_definition().is_some_and(|it| it.value_type == T::Numbers);
        match (side, other) {
            _ if !is_list && self.change.is_some() => Value::List(Vec::new()),
            (Value::Unknown, _) => Value::Unknown,
            (Value::List(nodes), Value::Unknown) if !nodes.is_empty() => Value::Unknown,
            (Value::List(nodes), Value::List(others)) => {
                Value::List(nodes.iter().filter(|node| !others.contains(node)).cloned().collect())
            }
            (Value::List(_), _) => side.clone(),
            _ => Value::List(Vec::new()),
        }
    }

    fn subject_value(&self, column: &str) -> Value {
        let subject = self.subject.get_or_init(|| self.event.subject_fields());
        subject.as_ref().map_or(Value::Null, |subject| subject.value(column))
    }
}

impl Row for ChangeRow<'_, '_> {
    fn value(&self, column: &Field) -> Value {
        let event = self.event;
        match (column.name, self.id()) {
            ("time", _) => event.time.into(),
            ("offset", _) => event.offset.into(),
            ("record", _) => event.record_type.into(),
            ("kind", _) => self.kind().map(Kind::name).into(),
            ("field", _) => self.changed_field().map_or(Value::Unknown, Value::from),
            ("before", _) => self.before(),
            ("after", _) => self.after(),
            ("action", _) => self.action.name().into(),
            ("added", _) => self.only_in(&self.after(), &self.before()),
            ("removed", _) => self.only_in(&self.before(), &self.after()),
            ("leader", _) => event.partition_leader.clone(),
            ("notBefore", _) => event.origin.as_ref().and_then(|origin| origin.after).into(),
            ("node", Some(Id::ProducerIds)) => match &event.definition {
                Some(MetadataRecord::ProducerIds(block)) => block.broker_id.into(),
                _ => Value::Null,
            },
            // Nearly all rows are about partitions, whose subject need not be built for these.
            ("partition", Some(Id::Partition(_, number))) => (*number).into(),
            ("topic", Some(Id::Partition(..))) if !self.has_nameless_topic() => {
                event.subject.topic.map(Text::to_str).into()
            }
            ("node" | "name", Some(Id::Partition(..))) => Value::Null,
            (name, _) => self.subject_value(name),
        }
    }

    fn id(&self) -> Option<&Id> {
        self.event.subject.id.as_ref()
    }

    fn changed_field(&self) -> Option<&str> {
        match self.change? {
            Changed::Field(change) => Some(&*change.name),
            Changed::OfPartition(updated) => Some(updated.field.name),
        }
    }

    fn exact_text(&self, column: &Field) -> Option<Cow<'_, str>> {
        match column.name {
            "field" => self.changed_field().map(Cow::Borrowed),
            "record" => self.event.record_type.map(Cow::Borrowed),
            "topic" if self.kind() == Some(Kind::Partition) => {
                Some(self.event.subject.topic?.to_str())
            }
            _ => None,
        }
    }

    fn may_be_unrelated(&self) -> bool {
        self.may_be_unrelated
    }

    /// A record may repeat a value that is unknown, and an unknown object has several fields.
    fn count_precision(&self) -> Precision {
        let may_be_repeated = match self.change {
            Some(Changed::OfPartition(field)) => !field.is_known_before,
            Some(Changed::Field(change)) => change.before.as_ref().is_some_and(Value::is_unknown),
            None => true,
        };
        Precision {
            may_be_higher: self.change.is_none(),
            may_be_lower: may_be_repeated && self.action != Action::Removed,
        }
    }

    fn placeholder(&self, column: &Field) -> Option<&'static str> {
        (column.name == "action").then_some("set")
    }

    fn is_unknown(&self, column: &Field) -> bool {
        match (column.name, self.change) {
            ("field", change) => change.is_none(),
            ("before", Some(Changed::OfPartition(field))) => !field.is_known_before,
            ("after", Some(Changed::OfPartition(field))) => !field.is_known_after,
            ("before" | "after" | "added" | "removed" | "leader", _) => {
                self.value(column).is_unknown()
            }
            _ => false,
        }
    }

    fn possible_values(&self, column: &Field) -> Option<PossibleValues> {
        let one_of = |names: [&str; 3]| Some(PossibleValues::OneOf(names.map(Value::from).into()));
        match column.name {
            "time" => possible_times(self.event.origin.as_ref()?.after, self.event.time?),
            "topic" | "object" if self.has_nameless_topic() => Some(PossibleValues::Any),
            "action" if self.action == Action::Set => one_of(["set", "added", "changed"]),
            _ if self.change.is_some() => None,
            "kind" if self.removes_unknown_topic() => one_of(["topic", "partition", "config"]),
            "partition" | "resourceType" | "resource" | "name" if self.removes_unknown_topic() => {
                Some(PossibleValues::Any)
            }
            name if self.action == Action::Removed => {
                EventSubject::is_content(self.kind()?, name).then_some(PossibleValues::Any)
            }
            _ => None,
        }
    }
}
