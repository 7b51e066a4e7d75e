//! Fields of the files of a log, and of the transactions in them.

use super::{Field, FieldType as T};
use crate::base::text::ByteSize;
use crate::image::{Transaction, TransactionEnd};
use crate::log::{FileKind, LogFile, Origin};
use crate::model::{Fields, Id, Object, ObjectData};

fn file_kind_name(kind: FileKind) -> &'static str {
    match kind {
        FileKind::Segment { .. } => "log segment",
        FileKind::Snapshot { .. } | FileKind::SnapshotWithoutId { .. } => "snapshot",
        FileKind::Bootstrap => "bootstrap snapshot",
    }
}

pub(super) static FILE: &[Field] = &[
    Field::text("path", "its path").default_column().identity().read(|o, to| match o.data() {
        ObjectData::File(file) => to.put(file.path.to_string_lossy()),
        ObjectData::IgnoredFile(file) => to.put(file.path.to_string_lossy()),
        _ => to.put(side_file_content(o).as_ref().and_then(|content| content.get("path"))),
    }),
    Field::text("kind", "log segment, snapshot, bootstrap snapshot, ...").default_column().read(
        |o, to| match (o.data(), o.id()) {
            (ObjectData::File(file), _) => to.put(file_kind_name(file.kind)),
            (ObjectData::IgnoredFile(file), _) => to.put(&*file.kind),
            (_, Id::SideFile(file)) => to.put(file.name()),
            _ => to.null(),
        },
    ),
    Field::flag("used", "the state was read from it")
        .default_column()
        .read(|o, to| to.put(matches!(o.data(), ObjectData::File(_)))),
    Field::text("ignored", "why it was ignored")
        .default_column()
        .read(|o, to| to.put(extract!(o.data(), ObjectData::IgnoredFile(file) => &*file.reason))),
    Field::new("size", T::Size, "bytes", "its length")
        .default_column()
        .read(|o, to| to.put(file(o).map(|file| ByteSize(file.size)))),
    Field::number("batches", "batches", "batches in it")
        .default_column()
        .read(|o, to| to.put(file(o).map(|file| file.batch_indexes.len()))),
    Field::number("firstOffset", "offset", "first offset of a segment").default_column().read(
        |o, to| {
            to.put(
                segment(o)
                    .and_then(|s| o.log().file_batches(s).next())
                    .map(|b| b.header.base_offset),
            )
        },
    ),
    Field::number("lastOffset", "offset", "last offset of a segment").default_column().read(
        |o, to| {
            to.put(
                segment(o)
                    .and_then(|s| o.log().file_batches(s).next_back())
                    .map(|b| b.header.last_offset()),
            )
        },
    ),
    Field::time("lastTime", "time of the last batch of a segment").read(|o, to| {
        to.put(
            segment(o)
                .and_then(|s| o.log().file_batches(s).next_back())
                .map(|b| b.header.max_timestamp),
        )
    }),
    Field::time("lastContainedLogTime", "time of the last record that a snapshot contains")
        .read(|o, to| to.put(file(o).and_then(|file| file.last_contained_time))),
    Field::flag("footer", "whether a snapshot is complete").read(|o, to| {
        to.put(file(o).filter(|file| file.kind.is_snapshot()).map(|file| file.has_footer))
    }),
    Field::new("content", T::Fields, "", "contents of a small file such as quorum-state")
        .read(|o, to| to.put(side_file_content(o))),
];

pub(super) static TRANSACTION: &[Field] = &[
    Field::text("name", "its name")
        .default_column()
        .read(|o, to| to.put(transaction(o).and_then(|t| t.name.as_deref()))),
    Field::text("state", "committed, aborted or open")
        .one_of(|| vec!["committed", "aborted", "open"])
        .default_column()
        .read(|o, to| to.put(transaction(o).map(|t| t.end.name()))),
    Field::number("records", "records", "records in it")
        .default_column()
        .read(|o, to| to.put(transaction(o).map(|t| t.record_count))),
    Field::text("reason", "why it was aborted").default_column().read(|o, to| {
        to.put(transaction(o).and_then(
            |t| extract!(&t.end, TransactionEnd::Aborted { reason, .. } => reason.as_deref()?),
        ));
    }),
    Field::number("endOffset", "offset", "the record that ended it")
        .read(|o, to| to.put(end_origin(o).map(|origin| origin.offset))),
    Field::time("endTime", "when it ended")
        .read(|o, to| to.put(end_origin(o).map(|origin| origin.time))),
];

fn side_file_content(object: &Object<'_>) -> Option<Fields> {
    extract!(object.id(), Id::SideFile(file) => file.fields(object.log().side_files())?)
}

fn file<'a>(object: &Object<'a>) -> Option<&'a LogFile> {
    extract!(object.data(), ObjectData::File(file) => file)
}

fn segment<'a>(object: &Object<'a>) -> Option<&'a LogFile> {
    file(object).filter(|file| !file.kind.is_snapshot())
}

fn transaction<'a>(object: &Object<'a>) -> Option<&'a Transaction> {
    extract!(object.data(), ObjectData::Transaction(transaction) => transaction)
}

fn end_origin(object: &Object<'_>) -> Option<Origin> {
    object.log().origin(transaction(object)?.end.record()?)
}
