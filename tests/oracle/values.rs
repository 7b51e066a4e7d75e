//! Random record values, intact and damaged: kraftlens prints the same text as kafka-dump-log for
//! each.

use crate::harness;
use crate::support::random_history::random::Random;
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::internal::record::json::record_json;
use kraftlens::internal::record::schema::{RecordSchema, Schemas, Struct, Type};
use kraftlens::internal::record::{Fields, OwnedValue, decode_as_kafka, encode_body, put_frame};
use std::ffi::OsString;
use std::fs;

const VALUES: usize = 20_000;
const VALUES_PER_BATCH: usize = 50;

#[test]
fn random_values_print_as_in_kafka() {
    let seed = std::env::var("KRAFTLENS_SEED").map_or(0, |seed| seed.parse().expect("a number"));
    let mut random = Random::new(seed);
    let values: Vec<Vec<u8>> = std::iter::repeat_with(|| value(&mut random))
        .filter(|value| !is_draft(value))
        .take(VALUES)
        .collect();
    let dir = tempfile::tempdir().unwrap();
    let segment = dir.path().join(segment_name(Offset(0)));
    let mut bytes = Vec::new();
    for (number, values) in values.chunks(VALUES_PER_BATCH).enumerate() {
        let base = Offset((number * VALUES_PER_BATCH) as i64);
        let mut batch = BatchWriter::new(base, Epoch(1), Timestamp(1_700_000_000_000));
        for value in values {
            batch = batch.record(None, Some(value));
        }
        batch.write(&mut bytes);
    }
    fs::write(&segment, bytes).unwrap();
    let dump = harness::run([OsString::from("dump"), segment.into()]);

    // A payload may contain newlines, so records are found by their line prefix.
    let mut rest = dump.as_str();
    let mut failed = Vec::new();
    let mut refused = 0;
    for (offset, value) in values.iter().enumerate() {
        let start = format!("\n| offset: {offset} ");
        rest = &rest[rest.find(&start).unwrap_or_else(|| panic!("Kafka printed no {start}"))..];
        let (_, text) = rest.split_once("payload: ").unwrap();
        let end =
            ["\n| offset: ", "\nbaseOffset: "].iter().filter_map(|next| text.find(next)).min();
        let expected = text[..end.unwrap_or(text.len())].trim_end_matches('\n');
        let print = |value: &[u8]| match decode_as_kafka(Schemas::builtin(), value) {
            Ok(record) => record_json(&record),
            Err(refusal) => format!("Error at {offset}, skipping. {refusal}"),
        };
        let ours = print(value);
        // Damage may produce tag 9 of a PartitionChangeRecord, which is just another unknown tag
        // for 4.4.0.
        let is_new_tag = |from: usize| {
            let mut renamed = value.clone();
            renamed[from..].iter_mut().filter(|byte| **byte == 9).for_each(|byte| *byte = 99);
            print(&renamed) == expected
        };
        let is_same =
            ours == expected || value.starts_with(&[1, 5]) && (0..value.len()).any(is_new_tag);
        refused += usize::from(expected.starts_with("Error at "));
        // `is_draft` misses type 30 if its varint has more bytes than needed.
        if !is_same && !expected.contains("Unknown metadata id 30") {
            failed.push(format!("{value:02x?}\n  kafka: {expected}\n  ours:  {ours}"));
        }
        rest = text;
    }
    // The comparison is only useful with a mix of accepted and rejected values.
    assert!((VALUES / 10..VALUES / 2).contains(&refused), "{refused} refused");
    assert!(
        failed.is_empty(),
        "{} of {VALUES} differ:\n{}",
        failed.len(),
        failed[..failed.len().min(10)].join("\n")
    );
}

/// Whether kraftlens knows the record but Kafka 4.4.0 does not: RegisterBrokerRecord above version
/// 4, MirrorTopicStateChangeRecord, and PartitionChangeRecord above version 2.
fn is_draft(value: &[u8]) -> bool {
    matches!(value, [1, 0, version, ..] if *version > 4)
        || value.starts_with(&[1, 30])
        || matches!(value, [1, 5, version, ..] if *version > 2)
}

fn value(random: &mut Random) -> Vec<u8> {
    let schemas = Schemas::builtin().all_builtin_metadata();
    let schema = random.pick(schemas).as_ref();
    let version = random.within(schema.versions.lowest().into(), schema.versions.highest().into());
    let fields = fields(random, &schema.layout, version as i16);
    let mut value = Vec::new();
    put_frame(&mut value, schema.type_id, version as i16);
    value.extend(
        encode_body(schema, version as i16, &fields)
            .expect("the fields were generated from the schema"),
    );
    if random.percent(50) {
        damage(random, schema, &mut value);
    }
    value
}

fn fields(random: &mut Random, layout: &Struct, version: i16) -> Fields {
    let mut fields = Fields::default();
    for field in &layout.fields {
        let tagged = field.tagged_versions.contains(version);
        if !field.versions.contains(version) || tagged && random.percent(40) {
            continue;
        }
        let null = field.nullable_versions.contains(version) && random.percent(25);
        let value = if null { OwnedValue::Null } else { owned(random, &field.kind, version) };
        fields = fields.set(&field.name, value);
    }
    if random.percent(10) {
        let count = random.below(5);
        fields = fields.raw_tag(100, random.bytes(count));
    }
    fields
}

fn owned(random: &mut Random, kind: &Type, version: i16) -> OwnedValue {
    let int = |random: &mut Random, bits: u32| {
        let any = (random.next() as i64) >> (64 - bits);
        *random.pick(&[any, 0, 1, -1, i64::MAX >> (64 - bits), i64::MIN >> (64 - bits)])
    };
    match kind {
        Type::Bool => random.percent(50).into(),
        Type::Int8 => OwnedValue::Int(int(random, 8)),
        Type::Int16 => OwnedValue::Int(int(random, 16)),
        Type::Uint16 => OwnedValue::Int(int(random, 16) & 0xffff),
        Type::Int32 => OwnedValue::Int(int(random, 32)),
        Type::Uint32 => OwnedValue::Int(int(random, 32) & 0xffff_ffff),
        Type::Int64 => OwnedValue::Int(int(random, 64)),
        // Doubles that every Java release prints the same way.
        Type::Float64 => OwnedValue::Float(*random.pick(&[
            0.0,
            -0.0,
            1.5,
            -1024.0,
            1.0e7,
            1.0e-4,
            f64::NAN,
            f64::INFINITY,
            f64::NEG_INFINITY,
        ])),
        Type::Uuid => random.uuid().into(),
        Type::String => random.odd_text().into(),
        Type::Bytes => {
            let count = random.below(20);
            OwnedValue::Bytes(random.bytes(count))
        }
        Type::Array(item) => {
            OwnedValue::List((0..random.below(4)).map(|_| owned(random, item, version)).collect())
        }
        Type::Struct(layout) => OwnedValue::Struct(fields(random, layout, version)),
    }
}

/// Truncates, adds or changes bytes. A quota's double is never changed, because older Java releases
/// print most doubles with different digits.
fn damage(random: &mut Random, schema: &RecordSchema, value: &mut Vec<u8>) {
    match random.below(if schema.name() == "ClientQuotaRecord" { 2 } else { 6 }) {
        0 => value.truncate(random.below(value.len())),
        1 => {
            let count = 1 + random.below(3);
            value.extend(random.bytes(count));
        }
        2 => {
            let index = random.below(value.len().min(3));
            value[index] = random.next() as u8;
        }
        3 => {
            let index = random.below(value.len());
            value.insert(index, random.next() as u8);
        }
        _ => {
            for _ in 0..1 + random.below(3) {
                let index = random.below(value.len());
                value[index] = random.next() as u8;
            }
        }
    }
}
