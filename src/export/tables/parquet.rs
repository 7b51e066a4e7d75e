//! Writes a table as Parquet. Row groups are encoded in parallel, and only their compressed pages
//! are kept in memory.

use super::{CellWriter, ExportTable, ObjectRow};
use crate::base::ids::Uuid;
use crate::image::Progress;
use crate::kafka::{codes, secrets};
use crate::model::{Column, FieldType as T, Value, ValueFormat, ValueSink, ValueWriter};
use crate::record::Array;
use bytes::Bytes;
use parquet::basic::{Compression, Encoding, Type};
use parquet::column::writer::{ColumnCloseResult, ColumnWriter, get_column_writer};
use parquet::data_type::ByteArray;
use parquet::errors::{ParquetError, Result};
use parquet::file::properties::{EnabledStatistics, WriterProperties, WriterPropertiesPtr};
use parquet::file::writer::{SerializedFileWriter, SerializedPageWriter, TrackedWrite};
use parquet::schema::parser::parse_message_type;
use parquet::schema::types::SchemaDescriptor;
use std::collections::{HashMap, VecDeque};
use std::io::{self, Write};
use std::ops::Range;
use std::sync::{Arc, mpsc};

const ROWS_PER_GROUP: usize = 1 << 16;
/// How many rows are buffered before they are encoded. They should fit into the CPU's cache.
const ROWS_PER_BATCH: usize = 1 << 9;
/// How many row groups may wait to be written. It limits the memory on machines with many cores.
const MAX_PENDING_GROUPS: usize = 8;
/// The end of the year 9999. Spark and DuckDB fail on times near `i64::MAX`, which a token's expiry
/// can be.
const MAX_TIMESTAMP_MS: i64 = 253_402_300_799_999;

/// Writes the table, and reports its rows to `progress`. Secrets are masked unless `reveal` is set.
pub(crate) fn write_parquet(
    table: &ExportTable<'_>,
    reveal: bool,
    out: impl Write + Send,
    progress: &dyn Progress,
) -> io::Result<()> {
    write_groups(table, reveal, out, progress).map_err(|error| match error {
        ParquetError::External(cause) => {
            cause.downcast().map_or_else(io::Error::other, |error| *error)
        }
        error => io::Error::other(error),
    })
}

fn write_groups(
    table: &ExportTable<'_>,
    reveal: bool,
    out: impl Write + Send,
    progress: &dyn Progress,
) -> Result<()> {
    let fields: String = table.columns.iter().map(format_column_schema).collect();
    let schema = Arc::new(parse_message_type(&format!("message kraftlens {{ {fields} }}"))?);
    let schema = SchemaDescriptor::new(schema);
    let properties = Arc::new(writer_properties(&schema));
    let mut file =
        SerializedFileWriter::new(out, schema.root_schema_ptr(), Arc::clone(&properties))?;
    let starts = (0..table.row_count).step_by(ROWS_PER_GROUP);
    let groups = starts.map(|start| start..table.row_count.min(start + ROWS_PER_GROUP));
    let encode = &|rows| encode_group(table, rows, reveal, &schema, &properties);
    // The pool encodes ahead, while this thread writes the groups in order.
    rayon::in_place_scope_fifo(|scope| {
        let mut started = groups.map(|rows| {
            let (sender, receiver) = mpsc::channel();
            let row_count = rows.len();
            scope.spawn_fifo(move |_| drop(sender.send(encode(rows))));
            (receiver, row_count)
        });
        let mut pending: VecDeque<_> = started.by_ref().take(MAX_PENDING_GROUPS).collect();
        while let Some((receiver, row_count)) = pending.pop_front() {
            // If this thread belongs to the pool, no other may be there to do the work.
            while rayon::yield_now() == Some(rayon::Yield::Executed) {}
            let chunks = receiver.recv().map_err(io::Error::other)??;
            pending.extend(started.next());
            let mut group = file.next_row_group()?;
            chunks
                .into_iter()
                .try_for_each(|(pages, summary)| group.append_column(&pages, summary))?;
            group.close()?;
            if !progress.advance(row_count) {
                return Err(ParquetError::from(io::Error::other("stopped")));
            }
        }
        Ok(())
    })?;
    file.close().map(drop)
}

fn writer_properties(schema: &SchemaDescriptor) -> WriterProperties {
    // Engines skip files by the names of their directories; within one file, statistics would save
    // little.
    let mut builder = WriterProperties::builder().set_statistics_enabled(EnabledStatistics::None);
    // Ids and epochs are small, so their differences pack as well as a dictionary does, and faster.
    for leaf in schema.columns().iter().filter(|leaf| leaf.physical_type() == Type::INT64) {
        builder = builder
            .set_column_dictionary_enabled(leaf.path().clone(), false)
            .set_column_encoding(leaf.path().clone(), Encoding::DELTA_BINARY_PACKED);
    }
    builder.set_compression(Compression::SNAPPY).build()
}

/// A column in Parquet's schema notation. [`ColumnBuffer`] relies on the order of the leaves, and
/// on their levels.
fn format_column_schema(&Column(name, kind): &Column) -> String {
    const RANGE: &str = "required int64 min; required int64 max;";
    const ENDPOINT: &str = "required binary host (STRING); required int64 port; optional binary \
         securityProtocol (STRING);";
    let list =
        |element| format!("optional group {name} (LIST) {{ repeated group list {{ {element} }} }}");
    let map = |value| {
        let entry = format!("required binary key (STRING); required group value {{ {value} }}");
        format!("optional group {name} (MAP) {{ repeated group key_value {{ {entry} }} }}")
    };
    match kind {
        T::Number | T::Size => format!("optional int64 {name};"),
        T::Real => format!("optional double {name};"),
        T::Bool => format!("optional boolean {name};"),
        T::Time => format!("optional int64 {name} (TIMESTAMP(MILLIS,true));"),
        T::Text | T::Uuid => format!("optional binary {name} (STRING);"),
        T::Fields => format!("optional binary {name} (JSON);"),
        T::LevelRange => format!("optional group {name} {{ {RANGE} }}"),
        T::Numbers => list("required int64 element;"),
        T::Texts | T::Uuids => list("required binary element (STRING);"),
        T::Endpoints => map(ENDPOINT),
        T::FeatureRanges => map(RANGE),
    }
}

/// Returns the pages of each leaf column.
fn encode_group(
    table: &ExportTable<'_>,
    rows: Range<usize>,
    reveal: bool,
    schema: &SchemaDescriptor,
    properties: &WriterPropertiesPtr,
) -> Result<Vec<(Bytes, ColumnCloseResult)>> {
    let mut pages: Vec<_> =
        schema.columns().iter().map(|_| TrackedWrite::new(Vec::new())).collect();
    let new_column = |&Column(_, kind)| ColumnBuffer {
        kind,
        reveal,
        leaves: Vec::new(),
        id_text_cache: HashMap::default(),
    };
    let mut batch = RowBatch {
        columns: table.columns.iter().map(new_column).collect(),
        rows: 0..0,
        next_column: 0,
    };
    let mut writers = Vec::new();
    for (index, (leaf, out)) in schema.columns().iter().zip(&mut pages).enumerate() {
        let max_def_level = leaf.max_def_level();
        let is_repeated = leaf.max_rep_level() > 0;
        let buffer = LeafBuffer { max_def_level, is_repeated, ..LeafBuffer::default() };
        batch.columns[schema.get_column_root_idx(index)].leaves.push(buffer);
        let out = Box::new(SerializedPageWriter::new(out));
        writers.push(get_column_writer(Arc::clone(leaf), Arc::clone(properties), out));
    }
    for start in rows.clone().step_by(ROWS_PER_BATCH) {
        batch.rows = start..rows.end.min(start + ROWS_PER_BATCH);
        (table.write_rows)(&mut batch);
        let leaves = batch.columns.iter_mut().flat_map(|column| &mut column.leaves);
        leaves.zip(&mut writers).try_for_each(|(leaf, writer)| leaf.flush(writer))?;
    }
    let summaries = writers.into_iter().map(ColumnWriter::close).collect::<Result<Vec<_>>>()?;
    pages
        .into_iter()
        .zip(summaries)
        .map(|(pages, summary)| Ok((pages.into_inner()?.into(), summary)))
        .collect()
}

/// Rows that wait to be encoded.
struct RowBatch {
    columns: Vec<ColumnBuffer>,
    rows: Range<usize>,
    next_column: usize,
}

impl CellWriter for RowBatch {
    fn next_row_index(&mut self) -> Option<usize> {
        self.next_column = 0;
        self.rows.next()
    }

    fn write_cell(&mut self, write: &dyn Fn(&mut dyn ValueSink)) {
        self.columns[self.next_column].write(write);
        self.next_column += 1;
    }

    fn write_object(&mut self, row: &ObjectRow<'_, '_>) {
        for (field, column) in row.fields.iter().zip(&mut self.columns) {
            match column.leaves.as_mut_slice() {
                _ if column.kind == T::Fields => column.write(&|sink| row.write(field, sink)),
                [leaf] if row.is_same_as_previous(field) && !leaf.is_repeated => {
                    leaf.pending_repeats += 1
                }
                [leaf] if leaf.pending_repeats > 0 => {
                    leaf.expand_repeats();
                    column.write(&|sink| row.write(field, sink));
                }
                _ => row.write(field, column),
            }
        }
    }
}

/// The buffered values of a primitive column. Only the list for its type is used.
#[derive(Default)]
struct LeafBuffer {
    /// The definition level of a value that is present.
    max_def_level: i16,
    is_repeated: bool,
    /// The repetition level of the next value: 1 within a list or map, after its first element.
    next_rep_level: i16,
    /// How many values there are, with the nulls.
    len: usize,
    /// How often the last value is yet to be repeated.
    pending_repeats: usize,
    /// Up to the last null or empty collection.
    def_levels: Vec<i16>,
    rep_levels: Vec<i16>,
    bools: Vec<bool>,
    ints: Vec<i64>,
    reals: Vec<f64>,
    /// Those from `text_count` on are left from the previous batch, which mostly had the same.
    texts: Vec<ByteArray>,
    text_count: usize,
}

impl LeafBuffer {
    #[inline]
    fn push_absent(&mut self, def_level: i16) {
        self.def_levels.resize(self.len, self.max_def_level);
        self.def_levels.push(def_level);
        self.begin_value().next_rep_level = i16::from(def_level > 1);
    }

    /// Counts a value, which the caller adds to the list for its type.
    #[inline]
    fn begin_value(&mut self) -> &mut Self {
        self.len += 1;
        if self.is_repeated {
            self.rep_levels.push(std::mem::replace(&mut self.next_rep_level, 1));
        }
        self
    }

    fn push_text(&mut self, text: &[u8]) {
        let is_same = |stored: &&ByteArray| stored.data() == text;
        if self.texts.get(self.text_count).filter(is_same).is_some() {
            self.begin_value().text_count += 1;
        } else {
            let previous = self.texts[..self.text_count].last().filter(is_same).cloned();
            self.push_shared_text(previous.unwrap_or_else(|| text.to_vec().into()));
        }
    }

    fn push_shared_text(&mut self, text: ByteArray) {
        match self.texts.get_mut(self.text_count) {
            Some(slot) => *slot = text,
            None => self.texts.push(text),
        }
        self.begin_value().text_count += 1;
    }

    fn expand_repeats(&mut self) {
        fn repeat_last<V: Copy>(values: &mut Vec<V>, count: usize) {
            if let Some(&last) = values.last() {
                values.extend(std::iter::repeat_n(last, count));
            }
        }
        let count = std::mem::take(&mut self.pending_repeats);
        if self.def_levels.len() == self.len {
            repeat_last(&mut self.def_levels, count);
        } else if count > 0
            && let Some(text) = self.texts[..self.text_count].last().cloned()
        {
            for _ in 0..count {
                self.push_text(text.data());
            }
            return;
        } else {
            repeat_last(&mut self.bools, count);
            repeat_last(&mut self.ints, count);
            repeat_last(&mut self.reals, count);
        }
        self.len += count;
    }

    fn flush(&mut self, writer: &mut ColumnWriter<'_>) -> Result<()> {
        self.expand_repeats();
        self.def_levels.resize(std::mem::take(&mut self.len), self.max_def_level);
        let def_levels = Some(&*self.def_levels);
        let rep_levels = self.is_repeated.then_some(&*self.rep_levels);
        let texts = &self.texts[..std::mem::take(&mut self.text_count)];
        match writer {
            ColumnWriter::BoolColumnWriter(out) => {
                out.write_batch(&self.bools, def_levels, rep_levels)?
            }
            ColumnWriter::Int64ColumnWriter(out) => {
                out.write_batch(&self.ints, def_levels, rep_levels)?
            }
            ColumnWriter::DoubleColumnWriter(out) => {
                out.write_batch(&self.reals, def_levels, rep_levels)?
            }
            ColumnWriter::ByteArrayColumnWriter(out) => {
                out.write_batch(texts, def_levels, rep_levels)?
            }
            _ => {
                return Err(ParquetError::General("the schema has an unsupported type".to_owned()));
            }
        };
        self.def_levels.clear();
        self.rep_levels.clear();
        self.bools.clear();
        self.ints.clear();
        self.reals.clear();
        Ok(())
    }
}

/// Splits the values of one column among its leaves: one for most types, the key and each member
/// for a map.
struct ColumnBuffer {
    kind: T,
    reveal: bool,
    leaves: Vec<LeafBuffer>,
    /// Saves formatting each id again.
    id_text_cache: HashMap<Uuid, ByteArray, foldhash::fast::RandomState>,
}

impl ColumnBuffer {
    fn write(&mut self, write: &dyn Fn(&mut dyn ValueSink)) {
        if self.kind != T::Fields {
            return write(self);
        }
        let mut json = String::new();
        write(&mut ValueWriter::new(&mut json, ValueFormat::Json, self.reveal));
        if json == "null" { self.null() } else { self.text(&json) }
    }
}

impl ValueSink for ColumnBuffer {
    fn guess(&mut self, _: &Value) {
        self.null();
    }

    fn scalar(&mut self, value: &Value) {
        match (value, self.leaves.as_mut_slice()) {
            (Value::Null | Value::TimeAtOrBefore(..) | Value::SetAt(_) | Value::Unknown, _) => {
                self.null()
            }
            (Value::Uuid(id) | Value::Directory(id), [leaf]) => {
                let text = self
                    .id_text_cache
                    .entry(*id)
                    .or_insert_with(|| id.to_string().into_bytes().into());
                leaf.push_shared_text(text.clone());
            }
            // The old and new value of an event can have any type.
            _ if self.kind == T::Text => self.text(&value.format(ValueFormat::MachineReadable)),
            (Value::Bool(flag), _) => self.bool(*flag),
            (Value::Real(number), [leaf]) => leaf.begin_value().reals.push(*number),
            (Value::Time(time), _) if time.0 >= 0 => self.int(time.0.min(MAX_TIMESTAMP_MS)),
            (Value::Int(_) | Value::Count(_) | Value::Size(_), _) => {
                self.int(value.as_i64().unwrap_or(i64::MAX))
            }
            (Value::LevelRange(min, max), [.., min_leaf, max_leaf]) => {
                min_leaf.begin_value().ints.push((*min).into());
                max_leaf.begin_value().ints.push((*max).into());
            }
            (Value::Endpoint(host, port, protocol), [_, host_leaf, port_leaf, protocol_leaf]) => {
                host_leaf.push_text(host.as_bytes());
                port_leaf.begin_value().ints.push((*port).into());
                match protocol.map(|code| codes::SecurityProtocol(code).display_name()) {
                    Some(name) => protocol_leaf.push_text(name.as_bytes()),
                    None => protocol_leaf.push_absent(protocol_leaf.max_def_level - 1),
                }
            }
            _ => self.null(),
        }
    }

    fn null(&mut self) {
        self.leaves.iter_mut().for_each(|leaf| leaf.push_absent(0));
    }

    fn bool(&mut self, flag: bool) {
        self.leaves[0].begin_value().bools.push(flag);
    }

    fn int(&mut self, number: i64) {
        self.leaves[0].begin_value().ints.push(number);
    }

    fn ints(&mut self, numbers: Array<'_, i32>) {
        let leaf = &mut self.leaves[0];
        numbers.iter().for_each(|number| leaf.begin_value().ints.push(number.into()));
        self.end_collection();
    }

    fn text(&mut self, text: &str) {
        self.leaves[0].push_text(text.as_bytes());
    }

    fn secret(&mut self, text: &str) {
        self.text(if self.reveal { text } else { secrets::REDACTED });
    }

    fn begin_list(&mut self) {}

    fn begin_fields(&mut self) {}

    fn write_field_name(&mut self, name: &str) {
        self.text(name);
    }

    fn end_collection(&mut self) {
        for leaf in &mut self.leaves {
            // The collection is empty.
            if leaf.next_rep_level == 0 {
                leaf.push_absent(1);
            }
            leaf.next_rep_level = 0;
        }
    }
}
