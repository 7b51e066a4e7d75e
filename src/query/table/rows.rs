//! Maps table rows to objects.

use super::order;
use crate::base::ids::Uuid;
use crate::image::{Partition, State, Topic};
use crate::model::{DerivedState, Field, Id, Kind, Object, ObjectData, Value};
use std::ops::Range;
use std::sync::Arc;

/// A row index in the table's natural order: topics by name, brokers by id, ...
pub(crate) type RowIndex = u32;

/// All objects of a kind in a state.
#[derive(Debug)]
pub struct Table<'a> {
    kind: Kind,
    reveal: bool,
    derived: DerivedState<'a>,
    /// The id of each row. Unused for partitions, of which there can be millions.
    ids: Vec<Id>,
    /// For a partition table, each topic with its first row.
    topics: Vec<(RowIndex, &'a Arc<Topic>)>,
    len: RowIndex,
}

impl<'a> Table<'a> {
    /// Creates the table for a kind. Secrets can be read, sorted and filtered only if `reveal` is set.
    pub fn new(state: &'a State, kind: Kind, reveal: bool) -> Self {
        Self::from_derived(DerivedState::new(state), kind, reveal)
    }

    /// Like [`Self::new`], for a state that comes with `server.properties` files.
    pub(crate) fn from_derived(derived: DerivedState<'a>, kind: Kind, reveal: bool) -> Self {
        let state = derived.state();
        let mut table = Self { kind, reveal, derived, ids: Vec::new(), topics: Vec::new(), len: 0 };
        if kind == Kind::Partition {
            let topics = state.image().topics().sorted_by_name().map(|topic| {
                let first = table.len;
                table.len = first.saturating_add(to_row_index(topic.partitions().len()));
                (first, topic)
            });
            table.topics = topics.collect();
        } else {
            table.ids = table.derived.ids(kind);
            table.len = to_row_index(table.ids.len());
        }
        table
    }

    pub(crate) fn kind(&self) -> Kind {
        self.kind
    }

    pub(crate) fn state(&self) -> &'a State {
        self.derived.state()
    }

    /// Whether secrets can be read.
    pub(crate) fn reveals_secrets(&self) -> bool {
        self.reveal
    }

    pub(crate) fn derived(&self) -> &DerivedState<'a> {
        &self.derived
    }

    pub fn rows(&self) -> Range<RowIndex> {
        0..self.len
    }

    /// The rows with the partitions of a topic.
    pub(crate) fn topic_rows(&self, id: Uuid) -> Range<RowIndex> {
        let found = self.topics.iter().find(|(_, topic)| topic.id() == id);
        found.map_or(0..0, |(first, topic)| *first..first.saturating_add(to_row_index(topic.partitions().len())))
    }

    pub(crate) fn find_row(&self, id: &Id) -> Option<RowIndex> {
        match id {
            Id::Partition(topic, number) => {
                let partitions = self.state().image().topics().by_id(*topic)?.partitions();
                let index = partitions.binary_search_by_key(number, Partition::id).ok()?;
                let row = self.topic_rows(*topic).start.checked_add(to_row_index(index))?;
                (self.kind == Kind::Partition).then_some(row)
            }
            _ => self.ids.iter().position(|other| other == id).map(to_row_index),
        }
    }

    pub(crate) fn cursor(&self) -> RowCursor<'_, 'a> {
        RowCursor { table: self, object: None, topic_rows: 0..0 }
    }

    /// A value normalized for comparing, counting and searching: secrets as displayed, and subfields as text.
    pub(crate) fn value(&self, field: &Field, object: &Object<'a>) -> Value {
        order::comparable(field.value(object, Some(&self.derived)), self.reveal)
    }
}

/// Reads a table one row at a time.
#[derive(Debug)]
pub(crate) struct RowCursor<'t, 'a> {
    table: &'t Table<'a>,
    object: Option<Object<'a>>,
    /// The rows of the current topic's partitions.
    topic_rows: Range<RowIndex>,
}

impl<'a> RowCursor<'_, 'a> {
    /// The object in a row. Fastest for consecutive partitions of the same topic.
    #[inline]
    pub(crate) fn seek(&mut self, row: RowIndex) -> Option<&Object<'a>> {
        if self.topic_rows.contains(&row)
            && let Some(object) = &mut self.object
        {
            let index = row.saturating_sub(self.topic_rows.start) as usize;
            let partition = object.topic()?.partitions().get(index)?;
            object.set_partition(partition);
            return self.object.as_ref();
        }
        self.object = if self.table.kind == Kind::Partition { self.seek_partition(row) } else { self.seek_object(row) };
        self.object.as_ref()
    }

    fn seek_partition(&mut self, row: RowIndex) -> Option<Object<'a>> {
        let after = self.table.topics.partition_point(|(first, _)| *first <= row);
        let (first, topic) = *self.table.topics.get(after.checked_sub(1)?)?;
        let partition = topic.partitions().get(row.checked_sub(first)? as usize)?;
        self.topic_rows = first..first.saturating_add(to_row_index(topic.partitions().len()));
        let id = Id::Partition(topic.id(), partition.id());
        Some(Object::new(self.table.state().image().log(), id, ObjectData::Partition(Some(topic), partition)))
    }

    fn seek_object(&self, row: RowIndex) -> Option<Object<'a>> {
        self.table.derived.object(self.table.ids.get(row as usize)?.clone())
    }

    /// The leading run of `rows` that are partitions of the same topic; a single row for other kinds.
    pub(super) fn same_topic_run(&mut self, rows: &Range<RowIndex>) -> Range<RowIndex> {
        let one = rows.start.saturating_add(1);
        let end = match self.seek(rows.start) {
            Some(_) => self.topic_rows.end.max(one),
            None => one,
        };
        rows.start..end.min(rows.end)
    }
}

/// Converts a length to a row count, saturating.
fn to_row_index(n: usize) -> RowIndex {
    RowIndex::try_from(n).unwrap_or(RowIndex::MAX)
}
