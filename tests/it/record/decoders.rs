//! Records of the samples: both decoders agree, the text matches Kafka's, and encoding gives the
//! same bytes again.

use crate::record::codegen::rust_name;
use crate::support::{Golden, files, project, samples, sweep, walk};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::record::byte_labels::label_bytes;
use kraftlens::internal::record::dynamic::{self, Struct, Value};
use kraftlens::internal::record::json::{record_json, struct_json};
use kraftlens::internal::record::schema::{RecordSchema, Schemas, Type};
use kraftlens::internal::record::{
    ControlRecord, Field, Fields, MetadataRecord, OwnedValue, ParseError, SpanSink, control_type,
    decode_as_kafka, encode_body, fields, put_frame, read_control_with_spans, read_with_spans,
};
use regex::Regex;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// For each record of a file: whether it is a control record, its key and its value.
fn records(path: &std::path::Path) -> Vec<(bool, Vec<u8>, Option<Vec<u8>>)> {
    let log = Log::open(path, &LogOptions::default()).unwrap();
    log.batches()
        .flat_map(|batch| {
            let control = batch.header.is_control();
            batch.records().map(move |record| {
                let record = record.unwrap();
                let key = record.key.unwrap_or_default().to_vec();
                (control, key, record.value.map(<[u8]>::to_vec))
            })
        })
        .collect()
}

/// The text of kafka-dump-log for a record, after the fields of its frame.
fn dump_text(offset: &str, control: bool, key: &[u8], value: &[u8]) -> String {
    let schemas = Schemas::builtin();
    if !control {
        return match decode_as_kafka(schemas, value) {
            Ok(record) => format!("payload: {}", record_json(&record)),
            Err(refusal) => format!("payload: Error at {offset}, skipping. {refusal}"),
        };
    }
    let record = dynamic::decode_control(schemas, key, value).unwrap().unwrap();
    let json = struct_json(&record.data);
    let name = match control_type(key).unwrap() {
        2 => "LeaderChange:",
        3 => "SnapshotHeader",
        4 => "SnapshotFooter",
        5 => "KRaftVersion",
        6 => "KRaftVoters",
        other => panic!("no sample holds type {other}"),
    };
    format!("{name} {json}")
}

#[test]
fn sample_records_match_dump_log() {
    let mut same = 0;
    let mut newer = 0;
    for Golden { sample, golden } in files("dump.txt") {
        let text = std::fs::read_to_string(&golden).unwrap();
        let lines: Vec<_> = text.lines().filter_map(|l| l.strip_prefix("| offset: ")).collect();
        let found = records(&sample);
        assert_eq!(found.len(), lines.len(), "{}", sample.display());
        for ((control, key, value), line) in found.iter().zip(lines) {
            let (offset, rest) = line.split_once(' ').unwrap();
            let (_, expected) = rest.split_once("headerKeys: [] ").unwrap();
            let value = value.as_deref().unwrap();
            // RegisterBrokerRecord version 5, which Kafka 4.4.0 does not know.
            if value.starts_with(&[1, 0, 5]) && !control {
                newer += 1;
                continue;
            }
            assert_eq!(dump_text(offset, *control, key, value), expected, "{}", sample.display());
            same += 1;
        }
    }
    assert!(same > 10_000 && newer > 0, "{same} records compared, {newer} left out");
}

/// The distinct metadata record values in the samples.
fn values() -> Vec<Vec<u8>> {
    let mut all = BTreeSet::new();
    for golden in files("dump.txt") {
        let found = records(&golden.sample);
        all.extend(found.into_iter().filter(|r| !r.0).filter_map(|r| r.2));
    }
    all.into_iter().collect()
}

#[derive(Default, PartialEq, Debug)]
struct RecordedSpans(BTreeSet<(String, usize, usize)>);

impl SpanSink for RecordedSpans {
    fn field(&mut self, name: &'static str, start: usize, end: usize) {
        self.0.insert((name.to_owned(), start, end));
    }

    fn unknown_tag(&mut self, tag: u32, start: usize, end: usize) {
        self.0.insert((tag.to_string(), start, end));
    }
}

fn spans(record: &Struct<'_>, found: &mut RecordedSpans) {
    fn nested(value: Value<'_>, found: &mut RecordedSpans) {
        match value {
            Value::Struct(inner) => spans(&inner, found),
            Value::Array(list) => list.iter().for_each(|(item, _)| nested(item, found)),
            _ => {}
        }
    }
    for view in record.fields() {
        if let Some(span) = view.span {
            found.0.insert((view.field.name.clone(), span.start, span.end));
            nested(view.value.value(), found);
        }
    }
    record.for_each_unknown_tag(&mut |tag, span| {
        found.0.insert((tag.to_string(), span.start, span.end));
    });
}

/// The `Debug` text of a typed record, without type names and wrappers.
fn typed_text(record: &impl std::fmt::Debug) -> String {
    static NAMES: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(\w+\()?\w+ \{|Present|Some|[()]").unwrap());
    let plain = |found: &regex::Captures<'_>| if found[0].ends_with('{') { "{" } else { "" };
    NAMES.replace_all(&format!("{record:?}"), plain).into_owned()
}

/// The same text for a record that was decoded by schema.
fn dynamic_text(record: &Struct<'_>) -> String {
    struct Raw(String);
    impl std::fmt::Debug for Raw {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str(&self.0)
        }
    }
    fn text(value: Value<'_>) -> String {
        match value {
            Value::Null => "None".to_owned(),
            Value::Bool(value) => format!("{value:?}"),
            Value::Int(value) => format!("{value:?}"),
            Value::Uint16(value) => format!("{value:?}"),
            Value::Float(value) => format!("{value:?}"),
            Value::Uuid(value) => format!("{value:?}"),
            Value::Text(value) => format!("{value:?}"),
            Value::Bytes(value) => format!("{value:?}"),
            Value::Array(list) => {
                format!("{:?}", list.iter().map(|(item, _)| Raw(text(item))).collect::<Vec<_>>())
            }
            Value::Struct(inner) => struct_text(&inner),
        }
    }
    fn struct_text(record: &Struct<'_>) -> String {
        let fields = record.fields().map(|view| {
            let value = match view.value {
                Field::Present(present) => text(present),
                Field::Default(default) => format!("Default{}", text(default)),
                Field::NotInVersion(default) => format!("NotInVersion{}", text(default)),
            };
            format!("{}: {value}, ", rust_name(view.field))
        });
        let mut tags = Vec::new();
        record.for_each_unknown_tag(&mut |tag, span| {
            tags.push(format!("{tag}: {:?}", record.bytes(span)))
        });
        format!("{{ {}unknown_tags: {{{}}} }}", fields.collect::<String>(), tags.join(", "))
    }
    typed_text(&Raw(struct_text(record)))
}

/// Decodes a value with both decoders, which must agree. Returns the fields if it is valid and has
/// no leftover bytes.
fn decode_with_both(value: &[u8]) -> Option<Fields> {
    let mut found = RecordedSpans::default();
    let typed = read_with_spans(value, &mut found);
    let dynamic = dynamic::decode(Schemas::builtin(), value);
    let (record, rest): (MetadataRecord<'_>, &[u8]) = match (typed, &dynamic) {
        (Ok(parsed), Ok(_)) => (parsed.record, &[]),
        (Err(ParseError::TrailingBytes(_, record, rest)), Ok(_)) => (*record, rest),
        (Err(a), Err(b)) if a == *b => return None,
        (typed, dynamic) => panic!("{typed:?}\n{dynamic:?}\n{value:x?}"),
    };
    let dynamic = dynamic.unwrap();
    assert_eq!(dynamic.leftover, rest, "{value:x?}");
    assert_eq!(typed_text(&record), dynamic_text(&dynamic.data), "{value:x?}");
    let mut expected = RecordedSpans::default();
    spans(&dynamic.data, &mut expected);
    // A duplicate tagged field is reported twice during decoding, and the last one wins.
    assert!(found.0.is_superset(&expected.0), "{found:?}\n{expected:?}\n{value:x?}");
    let twice = found.0.len() - expected.0.len();
    let names: BTreeSet<_> = found.0.iter().map(|(name, ..)| name).collect();
    assert!(twice == 0 || names.len() < found.0.len(), "{value:x?}");
    let fields = Fields::from(dynamic.data);
    rest.is_empty().then_some(fields)
}

#[test]
fn decoders_agree_and_samples_round_trip() {
    let values = values();
    assert!(values.len() > 1_000, "{} values", values.len());
    for value in sweep::one_in(8, values) {
        let fields = decode_with_both(&value).unwrap();
        let api_key = i16::from(value[1]);
        let version = i16::from(value[2]);
        let mut bytes = Vec::new();
        put_frame(&mut bytes, api_key, version);
        bytes.extend(
            encode_body(Schemas::builtin().metadata(api_key).unwrap(), version, &fields).unwrap(),
        );
        assert_eq!(bytes, value);
    }
}

/// A deterministic xorshift generator.
struct Rng(u64);

impl Rng {
    /// A number below `limit`.
    fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 11) as usize % limit.max(1)
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn both_decoders_agree_on_damaged_records() {
    let values: Vec<_> = values().into_iter().filter(|v| v.len() < 2_000).collect();
    let mut rng = Rng(0x5eed);
    let mut intact = 0;
    for _ in 0..15_000 {
        let mut value = values[rng.below(values.len())].clone();
        for _ in 0..=rng.below(3) {
            let position = rng.below(value.len());
            let byte = [0, 1, 2, 0x7f, 0x80, 0xff, rng.below(256) as u8][rng.below(7)];
            match rng.below(5) {
                0 => value.truncate(position),
                1 => value.insert(position, byte),
                2 if !value.is_empty() => drop(value.remove(position)),
                3 => {
                    value.splice(position..position, [0xff, 0xff, 0xff, 0xff, 0x0f]).for_each(drop)
                }
                _ => value.iter_mut().skip(position).take(1).for_each(|b| *b = byte),
            }
        }
        intact += usize::from(decode_with_both(&value).is_some());
        // Decoding in Kafka's way must not panic or hang either.
        let _ = decode_as_kafka(Schemas::builtin(), &value);
    }
    assert!(intact > 500, "{intact} of the records stayed readable");
}

fn random_value(rng: &mut Rng, kind: &Type, version: i16) -> OwnedValue {
    let mut bytes =
        |limit: usize| -> Vec<u8> { (0..rng.below(limit)).map(|_| rng.below(256) as u8).collect() };
    let int = |rng: &mut Rng, bits: u32| {
        let n = rng.below(usize::MAX) as i64;
        OwnedValue::Int(n.wrapping_shl(64 - bits) >> (64 - bits))
    };
    match kind {
        Type::Bool => OwnedValue::Bool(rng.below(2) == 1),
        Type::Int8 => int(rng, 8),
        Type::Int16 => int(rng, 16),
        Type::Uint16 => OwnedValue::Int(rng.below(65536) as i64),
        Type::Int32 => int(rng, 32),
        Type::Uint32 => OwnedValue::Int(rng.below(1 << 32) as i64),
        Type::Int64 => int(rng, 53),
        Type::Float64 => OwnedValue::Float(rng.below(1 << 40) as f64 / 1024.0),
        Type::Uuid => OwnedValue::Uuid(Uuid([rng.below(256) as u8; 16])),
        Type::String => OwnedValue::Text(bytes(300)),
        Type::Bytes => OwnedValue::Bytes(bytes(40)),
        Type::Array(item) => {
            let len = rng.below(4);
            OwnedValue::List((0..len).map(|_| random_value(rng, item, version)).collect())
        }
        Type::Struct(layout) => OwnedValue::Struct(random_fields(rng, layout, version)),
    }
}

fn random_fields(
    rng: &mut Rng,
    layout: &kraftlens::internal::record::schema::Struct,
    version: i16,
) -> Fields {
    let mut all = fields();
    for field in layout.fields.iter().filter(|f| f.versions.contains(version)) {
        let null = field.nullable_versions.contains(version) && rng.below(4) == 0;
        let value = if null { OwnedValue::Null } else { random_value(rng, &field.kind, version) };
        all.put(&field.name, value);
    }
    if rng.below(3) == 0 {
        all = all.raw_tag(40 + rng.below(1000) as u32, vec![7; rng.below(5)]);
    }
    all
}

/// The fields after an encode and decode round trip, which omits tagged fields that equal their
/// default.
fn retained_fields(record: &RecordSchema, version: i16, all: &Fields) -> Fields {
    let value = encode_body(record, version, all).unwrap();
    let mut framed = Vec::new();
    put_frame(&mut framed, record.type_id, version);
    framed.extend(value);
    decode_with_both(&framed).unwrap()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn random_records_round_trip() {
    let schemas = Schemas::builtin();
    let mut rng = Rng(42);
    let mut states = BTreeSet::new();
    for record in schemas.all_builtin_metadata() {
        for version in record.versions.lowest()..=record.versions.highest() {
            for _ in 0..50 {
                let all = random_fields(&mut rng, &record.layout, version);
                let again = retained_fields(record, version, &all);
                for field in &record.layout.fields {
                    match (all.get(&field.name), again.get(&field.name)) {
                        (Some(a), Some(b)) if a == b => states.insert("kept"),
                        (Some(_), None) if field.tag.is_some() => states.insert("left out"),
                        (None, None) => states.insert("not in version"),
                        (a, b) => panic!("{}.{}: {a:?} {b:?}", record.name(), field.name),
                    };
                }
            }
        }
    }
    assert_eq!(states.len(), 3, "{states:?}");
}

#[test]
fn decoders_agree_on_control_records() {
    let schemas = Schemas::builtin();
    let mut rng = Rng(7);
    for record in schemas.all_control() {
        for version in record.versions.lowest()..=record.versions.highest() {
            for _ in 0..50 {
                let all = random_fields(&mut rng, &record.layout, version);
                let mut all = all;
                all.put("Version", version.into());
                let value = encode_body(record, version, &all).unwrap();
                let key = kraftlens::internal::record::control_key(record.type_id);
                let mut found = RecordedSpans::default();
                let typed = read_control_with_spans(&key, &value, &mut found).unwrap();
                let dynamic = dynamic::decode_control(schemas, &key, &value).unwrap().unwrap();
                assert_eq!((typed.schema_version, typed.leftover), (version, dynamic.leftover));
                let typed = match &typed.record {
                    ControlRecord::LeaderChange(r) => typed_text(r),
                    ControlRecord::SnapshotHeader(r) => typed_text(r),
                    ControlRecord::SnapshotFooter(r) => typed_text(r),
                    ControlRecord::KRaftVersion(r) => typed_text(r),
                    ControlRecord::Voters(r) => typed_text(r),
                    other => panic!("{other:?} has no schema"),
                };
                assert_eq!(typed, dynamic_text(&dynamic.data));
                let mut expected = RecordedSpans::default();
                spans(&dynamic.data, &mut expected);
                assert_eq!(found, expected);
                let states = dynamic.data.fields().map(|f| (f.field.name.clone(), f.value));
                for (name, value) in states {
                    let Field::Present(value) = value else { panic!("{name} is in every version") };
                    assert_eq!(all.get(&name), Some(&OwnedValue::from(value)), "{name}");
                }
            }
        }
    }
}

/// Each byte of each sample record, damaged or not, is in exactly one leaf span, and the spans are
/// in file order.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn labeled_spans_cover_record_in_order() {
    let schemas = kraftlens::internal::record::schema::Schemas::builtin();
    let mut seen = 0;
    for dir in
        [samples(), project().join("tests/data/dump-log"), project().join("tests/data/cases")]
    {
        for file in sweep::one_in(8, walk(&dir)) {
            let Ok(log) = Log::open(&file, &LogOptions::default()) else {
                continue;
            };
            for batch in log.batches() {
                let buffer = log.buffers().bytes(batch.record_buffer());
                for record in batch.records().filter_map(Result::ok) {
                    let bytes = batch.record_bytes(&record);
                    let position = record.reference.position().0 as usize;
                    assert_eq!(buffer.get(position..position + bytes.len()), Some(bytes));
                    let control = batch.header.is_control();
                    let mut end = 0;
                    for piece in label_bytes(bytes, control, schemas) {
                        assert!(piece.span.start <= piece.span.end, "{piece:?}");
                        if piece.has_children {
                            assert_eq!(piece.span.start, end, "{}: {piece:?}", file.display());
                            continue;
                        }
                        assert_eq!(piece.span.start, end, "{}: {piece:?}", file.display());
                        end = piece.span.end;
                        seen += 1;
                    }
                    assert_eq!(end, bytes.len(), "{}", file.display());
                }
            }
        }
    }
    assert!(seen > sweep::quick_or_full(0, 100_000), "{seen}");
}
