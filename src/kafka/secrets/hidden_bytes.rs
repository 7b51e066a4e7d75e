//! Which bytes of a record are hidden, and so whether its batch's checksum may be shown.

use super::{carries_secrets, redefines_secret_record_type, should_redact_field};
use crate::log::{Batch, Record};
use crate::record::dynamic::{self, Struct, Value};
use crate::record::masks::{MASK_BYTE, UNPARSABLE_BYTE};
use crate::record::schema::Schemas;
use crate::record::{self, Field, Frame, FrameError};

/// Takes a hidden slice of a record, and the byte with which a bundle fills it.
type Visitor<'v> = &'v mut dyn FnMut(&[u8], u8);

/// Whether the stored and the computed CRC of a batch may be shown without `--reveal`. A CRC over
/// hidden bytes would confirm a guess at them, since everything else in the batch is shown.
pub(crate) fn may_show_checksum(batch: &Batch<'_>) -> bool {
    if batch.header.magic != 2 || batch.is_truncated() {
        return false;
    }
    // `bundle` has computed it over the masks.
    if batch.header.has_masked_secrets() && batch.has_valid_crc() {
        return true;
    }
    batch.is_idle()
        || batch.records().all(|record| record.is_ok_and(|it| !has_hidden_bytes(batch, &it)))
}

fn has_hidden_bytes(batch: &Batch<'_>, record: &Record<'_>) -> bool {
    let is_control = batch.header.is_control();
    // The damage may be in the key that would make a value secret.
    if !batch.has_valid_crc() && !is_control && record.api_key().is_some_and(carries_secrets) {
        return true;
    }

    let mut is_found = false;
    for_each_hidden_part(record, is_control, batch.log.schemas(), &mut |part, _| {
        is_found |= !part.is_empty();
    });
    is_found
}

/// Visits the secrets of a record, and all its bytes that are in no known field.
pub(crate) fn for_each_hidden_part(
    record: &Record<'_>,
    is_control: bool,
    schemas: &Schemas,
    visit: Visitor<'_>,
) {
    let key = record.key.unwrap_or_default();
    let value = record.value.unwrap_or_default();
    for (name, value) in record.headers() {
        visit(name, MASK_BYTE);
        visit(value.unwrap_or_default(), MASK_BYTE);
    }
    if !is_control {
        visit(key, MASK_BYTE);
        return visit_metadata(value, schemas, visit);
    }

    // The key is a version and a type.
    visit(key.get(4..).unwrap_or_default(), UNPARSABLE_BYTE);
    match dynamic::decode_control(Schemas::builtin(), key, value) {
        Ok(Some(control)) => visit_decoded(&control.data, control.leftover, visit),
        Ok(None) | Err(_) => visit(value, UNPARSABLE_BYTE),
    }
}

fn visit_metadata(value: &[u8], schemas: &Schemas, visit: Visitor<'_>) {
    let frame = match Frame::parse(value) {
        Ok(frame) => frame,
        Err(FrameError::Kafka28Preview) => return visit(value, 0),
        Err(FrameError::UnknownFrameVersion(_)) => return visit(value, MASK_BYTE),
        Err(_) => return visit(value, UNPARSABLE_BYTE),
    };
    // Nearly all records are partitions, for which the typed reader is much faster.
    if !carries_secrets(frame.api_key)
        && record::read(value).is_ok_and(|it| it.unknown_tag_count == 0)
    {
        return;
    }
    match dynamic::decode(schemas, value) {
        Ok(decoded) if !redefines_secret_record_type(frame.api_key, decoded.schema.name()) => {
            visit_decoded(&decoded.data, decoded.leftover, visit);
        }
        _ => visit(frame.body, UNPARSABLE_BYTE),
    }
}

fn visit_decoded(data: &Struct<'_>, leftover: &[u8], visit: Visitor<'_>) {
    visit_value(Value::Struct(*data), false, visit);
    visit(leftover, UNPARSABLE_BYTE);
}

fn visit_value(value: Value<'_>, is_secret: bool, visit: Visitor<'_>) {
    match value {
        Value::Text(text) if is_secret => visit(text.bytes(), MASK_BYTE),
        Value::Bytes(bytes) if is_secret => visit(bytes, MASK_BYTE),
        Value::Array(list) => {
            for (item, _) in list.iter() {
                visit_value(item, is_secret, visit);
            }
        }
        Value::Struct(data) => {
            data.for_each_unknown_tag(&mut |_, span| visit(data.bytes(span), MASK_BYTE));
            for field in data.fields() {
                if let Field::Present(value) = field.value {
                    let is_secret = is_secret || should_redact_field(&data, field.index);
                    visit_value(value, is_secret, visit);
                }
            }
        }
        _ => {}
    }
}
