//! Maps table rows to objects.

use super::order;
use crate::ids::Uuid;
use crate::image::{Partition, State, Topic};
use crate::model::{Derived, Field, Id, Kind, Object, Part, Value};
use std::ops::Range;
use std::sync::Arc;

/// A row index in the table's natural order: topics by name, brokers by id, ...
pub type Row = u32;

/// All objects of a kind in a state.
#[derive(Debug)]
pub struct Table<'a> {
    kind: Kind,
    reveal: bool,
    derived: Derived<'a>,
    /// The id of each row. Unused for partitions, of which there can be millions.
    ids: Vec<Id>,
    /// For a partition table, each topic with its first row.
    topics: Vec<(Row, &'a Arc<Topic>)>,
    len: Row,
}

impl<'a> Table<'a> {
    /// Creates the table for a kind. Secrets can be read, sorted and filtered only if `reveal` is set.
    pub fn new(state: &'a State, kind: Kind, reveal: bool) -> Self {
        Self::from_derived(Derived::of(state), kind, reveal)
    }

    /// Like [`Self::new`], for a state that comes with `server.properties` files.
    pub fn from_derived(derived: Derived<'a>, kind: Kind, reveal: bool) -> Self {
        let state = derived.state();
        let mut table = Self { kind, reveal, derived, ids: Vec::new(), topics: Vec::new(), len: 0 };
        if kind == Kind::Partition {
            let topics = state.image().topics().by_order().map(|topic| {
                let first = table.len;
                table.len = first.saturating_add(count(topic.partitions().len()));
                (first, topic)
            });
            table.topics = topics.collect();
        } else {
            table.ids = table.derived.ids(kind);
            table.len = count(table.ids.len());
        }
        table
    }

    pub fn kind(&self) -> Kind {
        self.kind
    }

    pub fn state(&self) -> &'a State {
        self.derived.state()
    }

    /// Whether secrets can be read.
    pub fn reveals(&self) -> bool {
        self.reveal
    }

    pub fn derived(&self) -> &Derived<'a> {
        &self.derived
    }

    pub fn rows(&self) -> Range<Row> {
        0..self.len
    }

    /// The rows with the partitions of a topic.
    pub fn rows_of_topic(&self, id: Uuid) -> Range<Row> {
        let found = self.topics.iter().find(|(_, topic)| topic.id() == id);
        found.map_or(0..0, |(first, topic)| *first..first.saturating_add(count(topic.partitions().len())))
    }

    pub fn row_of(&self, id: &Id) -> Option<Row> {
        match id {
            Id::Partition(topic, number) => {
                let partitions = self.state().image().topics().by_id(*topic)?.partitions();
                let at = partitions.binary_search_by_key(number, Partition::id).ok()?;
                let row = self.rows_of_topic(*topic).start.checked_add(count(at))?;
                (self.kind == Kind::Partition).then_some(row)
            }
            _ => self.ids.iter().position(|other| other == id).map(count),
        }
    }

    pub fn cursor(&self) -> Cursor<'_, 'a> {
        Cursor { table: self, object: None, topic: 0..0 }
    }

    /// A value normalized for comparing, counting and searching: secrets as displayed, and subfields as text.
    pub fn value(&self, field: &Field, object: &Object<'a>) -> Value {
        order::simple(field.value(object, Some(&self.derived)), self.reveal)
    }
}

/// Reads a table one row at a time.
#[derive(Debug)]
pub struct Cursor<'t, 'a> {
    table: &'t Table<'a>,
    object: Option<Object<'a>>,
    /// The rows of the current topic's partitions.
    topic: Range<Row>,
}

impl<'a> Cursor<'_, 'a> {
    /// The object in a row. Fastest for consecutive partitions of the same topic.
    #[inline]
    pub fn at(&mut self, row: Row) -> Option<&Object<'a>> {
        if self.topic.contains(&row)
            && let Some(object) = &mut self.object
        {
            let at = row.saturating_sub(self.topic.start) as usize;
            let partition = object.topic()?.partitions().get(at)?;
            object.turn(partition);
            return self.object.as_ref();
        }
        self.object = if self.table.kind == Kind::Partition { self.partition(row) } else { self.other(row) };
        self.object.as_ref()
    }

    fn partition(&mut self, row: Row) -> Option<Object<'a>> {
        let after = self.table.topics.partition_point(|(first, _)| *first <= row);
        let (first, topic) = *self.table.topics.get(after.checked_sub(1)?)?;
        let partition = topic.partitions().get(row.checked_sub(first)? as usize)?;
        self.topic = first..first.saturating_add(count(topic.partitions().len()));
        let id = Id::Partition(topic.id(), partition.id());
        Some(Object::new(self.table.state().image().log(), id, Part::Partition(Some(topic), partition)))
    }

    fn other(&self, row: Row) -> Option<Object<'a>> {
        self.table.derived.object(self.table.ids.get(row as usize)?.clone())
    }

    /// The leading run of `rows` that are partitions of the same topic; a single row for other kinds.
    pub(super) fn alike(&mut self, rows: &Range<Row>) -> Range<Row> {
        let one = rows.start.saturating_add(1);
        let end = match self.at(rows.start) {
            Some(_) => self.topic.end.max(one),
            None => one,
        };
        rows.start..end.min(rows.end)
    }
}

/// Converts a length to a row count, saturating.
fn count(n: usize) -> Row {
    Row::try_from(n).unwrap_or(Row::MAX)
}
