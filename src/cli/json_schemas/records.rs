//! The lines of `records -o jsonl`. For speed they are written without serde, so these types only describe them;
//! `lines_of_records_fit_their_schema` validates the real output against the result.

#![allow(dead_code, reason = "only their schema is used")]

use crate::base::ids::Timestamp;
use crate::model::Fields;
use schemars::JsonSchema;

/// Each line is one of these. docs/json.md describes the keys.
#[derive(JsonSchema)]
#[schemars(title = "kraftlens records -o jsonl")]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
enum RecordsLine {
    Batch {
        file: String,
        position: i64,
        base_offset: i64,
        last_offset: i64,
        epoch: i64,
        time: Timestamp,
        in_snapshot: bool,
        magic: i64,
        size: i64,
        count: i64,
        codec: String,
        control: bool,
        transactional: bool,
        timestamp_type: TimestampType,
        base_timestamp: i64,
        max_timestamp: i64,
        delete_horizon: Option<i64>,
        producer_id: i64,
        producer_epoch: i64,
        base_sequence: i64,
        crc: i64,
        crc_valid: bool,
        computed_crc: Option<i64>,
        trusted: bool,
        applied: bool,
        #[serde(skip_serializing_if = "omitted")]
        raw: Vec<Bytes>,
    },
    Record {
        file: String,
        position: i64,
        offset: i64,
        offset_in_file: i64,
        epoch: i64,
        time: Timestamp,
        timestamp: i64,
        in_snapshot: bool,
        control: bool,
        trusted: bool,
        applied: bool,
        r#type: Option<String>,
        #[serde(flatten)]
        optional: Option<Box<Optional>>,
    },
    Fault {
        file: String,
        position: i64,
        batch_position: i64,
        index: i64,
        length: Option<i64>,
        fault: String,
    },
    /// With the fields of a problem in tables.json.
    #[schemars(extend("additionalProperties" = true))]
    Problem {
        code: String,
    },
    /// With --follow: the log was truncated at `offset`, or replaced by one that starts at `begins`.
    Cut {
        offset: i64,
        begins: Option<i64>,
    },
}

// Each of these keys is omitted when it does not apply.
#[derive(JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Optional {
    api_key: Option<i16>,
    version: Option<i16>,
    control_type: Option<i16>,
    object: String,
    transaction: Transaction,
    key: String,
    attributes: i64,
    timestamp_delta: i64,
    headers: Secret<Vec<Header>>,
    leftover: String,
    fault: String,
    data: Secret<Fields>,
    defaults: Fields,
    not_in_version: Vec<String>,
    unknown_tags: Vec<UnknownTag>,
    value: Option<String>,
    raw: Raw,
}

#[derive(JsonSchema)]
enum TimestampType {
    CreateTime,
    LogAppendTime,
}

#[derive(JsonSchema)]
struct Transaction {
    name: Option<String>,
    #[schemars(extend("enum" = ["committed", "aborted", "open"]))]
    state: String,
}

#[derive(JsonSchema)]
#[schemars(untagged, inline)]
enum Secret<T> {
    Shown(T),
    #[schemars(extend("const" = "[redacted]"))]
    Masked(String),
}

#[derive(JsonSchema)]
struct Header {
    key: Text,
    value: Option<String>,
}

/// Invalid UTF-8 is given in base64.
#[derive(JsonSchema)]
#[serde(untagged)]
enum Text {
    Valid(String),
    Invalid { bytes: String },
}

#[derive(JsonSchema)]
struct UnknownTag {
    r#in: String,
    tag: u32,
    bytes: String,
}

#[derive(JsonSchema)]
struct Raw {
    #[schemars(extend("enum" = ["file", "decompressed"]))]
    r#in: String,
    fields: Vec<Bytes>,
}

/// A run of bytes (--raw). `hex` is null if the following parts have it.
#[derive(JsonSchema)]
struct Bytes {
    path: String,
    position: u64,
    length: u64,
    hex: Option<String>,
}

#[test]
fn schema_matches_types() {
    super::check_file("records", super::generator().into_root_schema_for::<RecordsLine>().to_value());
}
