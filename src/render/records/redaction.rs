//! Decides which parts of a record to redact. [`secrets`] defines what is secret.
//!
//! Bytes outside any known field could be anything, so every format hides them, as a bundle does:
//! unknown records and tags, leftover bytes, keys and headers.

use crate::kafka::secrets;
use crate::log::Batch;
use crate::record::Frame;
use crate::record::dynamic;
use crate::record::json::RedactFn;
use crate::record::schema::Schemas;

pub(crate) use secrets::{
    REDACTED, field_value, redacts_supplied_schema_value, should_redact_field,
};

/// The stored CRC of a batch, unless it is hidden. The computed one is hidden along with it.
pub(crate) fn shown_crc(batch: &Batch<'_>, reveal: bool) -> Option<u32> {
    (reveal || secrets::may_show_checksum(batch)).then_some(batch.header.crc)
}

/// If damage has lowered the magic, a byte of the real CRC is read as the attributes.
pub(crate) fn without_misread_crc<'a>(batch: &Batch<'a>, reveal: bool) -> Batch<'a> {
    let mut batch = *batch;
    if !reveal && batch.header.magic < 2 && !batch.has_valid_crc() {
        batch.header.attributes = 0;
    }
    batch
}

/// The redaction callback for a built-in record type, or `None` if nothing needs redacting.
pub(crate) fn redactor(reveal: bool, api_key: i16) -> Option<RedactFn> {
    (!reveal && secrets::carries_secrets(api_key)).then_some(should_redact_field)
}

/// Whether a user-supplied schema reuses a secret-carrying apiKey for a different record, so that
/// no field rules apply.
pub(crate) fn reuses_secret_api_key(schemas: &Schemas, frame: &Frame<'_>) -> bool {
    let schema = schemas.metadata_for_version(frame.api_key, frame.version);
    schema.is_some_and(|schema| secrets::redefines_secret_record_type(frame.api_key, schema.name()))
}

/// Whether to redact a whole value because its fields cannot be identified reliably: its type may
/// carry secrets or may itself be corrupt.
pub(crate) fn redacts_entire_value(
    has_valid_crc: bool,
    api_key: Option<i16>,
    value: &[u8],
) -> bool {
    let may_hold_secret = api_key.is_none_or(secrets::carries_secrets);
    if has_valid_crc {
        return may_hold_secret && !decodes_completely(value);
    }

    // With a bad CRC, the type may be the damaged part.
    may_hold_secret || !decodes_completely(value)
}

fn decodes_completely(value: &[u8]) -> bool {
    dynamic::decode(Schemas::builtin(), value).is_ok_and(|record| record.leftover.is_empty())
}
