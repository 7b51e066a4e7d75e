//! JSON documents: docs/json.md describes them, docs/schema has their shapes.

use crate::base::ids::{Epoch, NodeId, Offset, Position, Timestamp};
use crate::image::Image;
use crate::model::{FieldChange, Value};
use crate::source::RecordRef;
use serde::Serialize;
use std::io::{self, Write};

/// Incremented when a change could break a reader.
pub(crate) const JSON_OUTPUT_VERSION: u32 = 1;

#[derive(Serialize)]
pub(super) struct Document<'a, T> {
    pub(super) version: u32,
    #[serde(flatten)]
    pub(super) body: &'a T,
}

/// Prints an answer as one document.
pub(crate) fn print(answer: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
    serde_json::to_writer_pretty(
        &mut *out,
        &Document { version: JSON_OUTPUT_VERSION, body: answer },
    )?;
    writeln!(out)
}

/// The record that last set an object.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct OriginJson {
    origin_file: String,
    /// The byte where it begins, or where its batch begins if that is compressed.
    origin_position: Position,
    /// For a snapshot, the last offset that it contains.
    origin_offset: Offset,
    origin_epoch: Option<Epoch>,
    origin_time: Timestamp,
    /// If true, the time is that of the snapshot, and the change was made then or earlier.
    origin_in_snapshot: bool,
    /// The leader of that epoch; null for a snapshot.
    origin_leader: Option<NodeId>,
}

impl OriginJson {
    pub(crate) fn new(origin: &crate::log::Origin, origin_leader: Option<NodeId>) -> Self {
        Self {
            origin_file: origin.file.to_string_lossy().into_owned(),
            origin_position: origin.position,
            origin_offset: origin.offset,
            origin_epoch: origin.epoch.known(),
            origin_time: origin.time,
            origin_in_snapshot: origin.in_snapshot,
            origin_leader,
        }
    }

    pub(crate) fn from_record(image: &Image, record: RecordRef) -> Option<Self> {
        let origin = image.log().origin(record)?;
        // The epoch of a snapshot's batch does not say who wrote the record.
        let leader = if origin.in_snapshot { None } else { image.quorum().leader_of(origin.epoch) };
        Some(Self::new(&origin, leader.map(|leader| leader.leader)))
    }
}

/// A field that differs. A side is omitted if the object or field does not exist there; null is a
/// value.
#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ChangedField<'a> {
    name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    after: Option<Value>,
    /// Whether it changes in normal operation, like an epoch.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    volatile: bool,
    /// Whether a null stands for a value from before the oldest snapshot, which is unknown.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unknown: bool,
}

pub(crate) fn changed_fields(fields: &[FieldChange], reveal: bool) -> Vec<ChangedField<'_>> {
    let side = |value: &Option<Value>| {
        value.clone().map(|value| if reveal { value.revealed() } else { value })
    };
    let changed =
        fields.iter().map(|FieldChange { name, before, after, is_volatile }| ChangedField {
            name,
            before: side(before),
            after: side(after),
            volatile: *is_volatile,
            unknown: before.iter().chain(after).any(Value::is_unknown),
        });
    changed.collect()
}
