//! Record schemas given at run time: what they read, what of it is applied, and what is refused.

mod files;
mod newer;
mod notation;

use crate::cli::{Ran, arg, segment_of};
use crate::support::{self, Golden};
use crate::trust::run;
use kraftlens::image::State;
use kraftlens::log::{Log, Options};
use kraftlens::problem::Code;
use kraftlens::record::{dynamic, json};
use kraftlens::schema::{Default, Field, Given, Record, Schemas, Struct, Type};
use kraftlens::tree::{Secrets, ShellTree, Tree, read_as_shell};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::sync::Arc;

/// The built-in schema of a record as a file of Kafka's notation. `more` is put behind its fields.
fn file_of(record: &Record, more: &str) -> String {
    let mut out = String::from("// Written for a test.\n{\n");
    let (key, name, versions) = (record.key, record.name(), record.versions);
    writeln!(
        out,
        "  \"apiKey\": {key}, \"type\": \"metadata\", \"name\": \"{name}\",\n  \"validVersions\": \
         \"{versions}\", // all that are known\n  \"flexibleVersions\": \"0+\",\n  \"fields\": ["
    )
    .unwrap();
    fields_of(&record.layout, more, &mut out);
    out.push_str("  ]\n}\n");
    out
}

fn fields_of(layout: &Struct, more: &str, out: &mut String) {
    let mut fields: Vec<String> = layout.fields.iter().map(field_of).collect();
    if !more.is_empty() {
        fields.push(more.to_owned());
    }
    writeln!(out, "{}", fields.join(",\n")).unwrap();
}

fn type_of(kind: &Type) -> String {
    match kind {
        Type::Array(item) => format!("[]{}", type_of(item)),
        Type::Struct(inner) => inner.name.clone(),
        simple => format!("{simple:?}").to_lowercase(),
    }
}

fn field_of(field: &Field) -> String {
    let mut out = format!(
        "    {{ \"name\": \"{}\", \"type\": \"{}\", \"versions\": \"{}\"",
        field.name,
        type_of(&field.kind),
        field.versions
    );
    if !field.nullable.is_empty() {
        write!(out, ", \"nullableVersions\": \"{}\"", field.nullable).unwrap();
    }
    if let Some(tag) = field.tag {
        let versions = field.tagged;
        write!(out, ", \"taggedVersions\": \"{versions}\", \"tag\": {tag}").unwrap();
    }
    match (&field.default, &field.kind) {
        (Default::Zero, _) => {}
        (Default::Null, _) => out.push_str(", \"default\": \"null\""),
        (Default::Int(n), Type::Bool) => write!(out, ", \"default\": \"{}\"", *n != 0).unwrap(),
        (Default::Int(n), _) => write!(out, ", \"default\": \"{n}\"").unwrap(),
        (other, _) => panic!("{other:?}"),
    }
    let mut kind = &field.kind;
    while let Type::Array(item) = kind {
        kind = item;
    }
    if let Type::Struct(inner) = kind {
        out.push_str(", \"fields\": [\n");
        fields_of(inner, "", &mut out);
        out.push_str("    ]");
    }
    out.push_str(", \"about\": \"What it is.\" }");
    out
}

/// The built-in schemas as files, each with one more field.
fn given(more: impl Fn(&Record) -> String) -> Arc<Schemas> {
    let folder = tempfile::tempdir().unwrap();
    for record in Schemas::builtin().all_metadata() {
        let path = folder.path().join(format!("{}.json", record.name()));
        fs::write(path, file_of(record, &more(record))).unwrap();
    }
    Given::read(folder.path()).unwrap().schemas
}

/// One more tagged field, so that no version of any record is what is built in.
fn one_more_tag(record: &Record) -> String {
    let tags = record.layout.fields.iter().filter(|f| f.tag.is_some());
    let tag = tags.count();
    format!(
        "{{ \"name\": \"ForkNote\", \"type\": \"string\", \"versions\": \"0+\", \"taggedVersions\": \
         \"0+\", \"tag\": {tag}, \"nullableVersions\": \"0+\", \"default\": \"null\" }}"
    )
}

fn open(path: &Path, schemas: &Arc<Schemas>) -> Arc<Log> {
    let options = Options { schemas: Some(Arc::clone(schemas)), ..Options::default() };
    Arc::new(Log::open(path, &options).unwrap())
}

#[test]
fn the_built_in_schemas_written_as_files_add_nothing() {
    let schemas = given(|_| String::new());
    assert_eq!(schemas.given().len(), 29);
    for record in Schemas::builtin().all_metadata() {
        assert_eq!(schemas.news(record), [], "{}", record.name());
        for version in record.versions.lowest()..=record.versions.highest() {
            assert!(schemas.is_native(record.key, version));
        }
    }
}

#[test]
fn every_record_of_the_samples_reads_the_same_by_files() {
    let schemas = given(one_more_tag);
    let mut compared = 0;
    for Golden { sample, .. } in support::files("dump.txt") {
        let log = Log::open(&sample, &Options::default()).unwrap();
        for batch in log.batches().filter(|b| !b.header().is_control()) {
            for record in batch.records() {
                let record = record.unwrap();
                let value = record.value().unwrap();
                let text = |schemas| {
                    let decoded = dynamic::decode(schemas, value).unwrap();
                    json::record_json(&decoded)
                };
                assert_eq!(text(&schemas), text(Schemas::builtin()));
                compared += 1;
            }
        }
    }
    assert!(compared > 10_000, "{compared} records");
}

/// No record is read by the typed readers here: each is read by a given schema, and applied by name.
#[test]
fn every_sample_has_kafkas_tree_by_given_schemas_too() {
    let schemas = given(one_more_tag);
    for record in Schemas::builtin().all_metadata() {
        for version in record.versions.lowest()..=record.versions.highest() {
            assert!(!schemas.is_native(record.key, version));
        }
    }
    for golden in support::trees() {
        let state = State::read(open(&golden.sample, &schemas));
        let mut ours = BTreeSet::new();
        Tree::new(&state, Secrets::Revealed)
            .kafka_lines(&mut |line| {
                ours.insert(line.to_string());
                Ok::<_, Infallible>(())
            })
            .unwrap();
        let kafkas: BTreeSet<String> = golden.text().lines().map(str::to_owned).collect();
        assert!(ours == kafkas, "{}", golden.name());
    }
}

const LEVEL: &[u8] = &[
    1, 12, 0, // frame: feature level
    17, b'm', b'e', b't', b'a', b'd', b'a', b't', b'a', b'.', b'v', b'e', b'r', b's', b'i', b'o',
    b'n', // its name
    0, 25, // its level
    0,  // no tags
];

/// apiKey 1000 of a fork, version 1.
const VAULT: &[u8] = &[
    1, 0xe8, 0x07, 1, // frame: type 1000, version 1
    4, b'a', b'b', b'c', // Name "abc"
    0, 0, 0, 7, // Owner 7
    3, // two Doors
    2, b'n', // Door "n"
    3, 0, 1, 0, 2, // its Locks [1, 2]
    0, // no tags
    2, b's', // Door "s"
    1,    // no Locks
    0,    // no tags
    0xff, // Guard null
    2,    // two tagged fields
    0, 3, 3, b'h', b'i', // tag 0 of three bytes: Motto "hi"
    1, 4, 0xff, 0xff, 0xff, 0xfe, // tag 1: Limit 4294967294
];

fn vault() -> Vec<u8> {
    VAULT.to_vec()
}

const VAULT_SCHEMA: &str = r#"
// A record that no release of Kafka has.
{
  "apiKey": 1000, "type": "metadata", "name": "VaultRecord",
  "validVersions": "0-1", "flexibleVersions": "0+", "latestVersionUnstable": false,
  "fields": [
    { "name": "Name", "type": "string", "versions": "0+", "mapKey": true, "about": "Its name." },
    { "name": "Owner", "type": "int32", "versions": "1+", "entityType": "brokerId", "default": "-1",
      "ignorable": true, "about": "Who owns it." },
    { "name": "Doors", "type": "[]Door", "versions": "0+", "about": "Its doors." },
    { "name": "Guard", "type": "Person", "versions": "1+", "nullableVersions": "1+",
      "default": "null", "about": "Who guards it.", "fields": [
        { "name": "Id", "type": "int64", "versions": "1+", "about": "The number." } ] },
    { "name": "Motto", "type": "string", "versions": "0+", "taggedVersions": "0+", "tag": 0,
      "default": "none", "about": "Words over the door." },
    { "name": "Limit", "type": "uint32", "versions": "0+", "taggedVersions": "0+", "tag": 1,
      "default": "0x10", "about": "How much it holds." },
    { "name": "Combination", "type": "bytes", "versions": "0+", "taggedVersions": "0+", "tag": 2,
      "about": "Not for everyone." },
    { "name": "ClientSecret", "type": "string", "versions": "0+", "taggedVersions": "0+", "tag": 3,
      "about": "Not for anyone." }
  ],
  "commonStructs": [
    { "name": "Door", "versions": "0+", "fields": [
      { "name": "Side", "type": "string", "versions": "0+", "about": "Where." },
      { "name": "Locks", "type": "[]int16", "versions": "0+", "about": "Which." } ] }
  ]
}
"#;

/// A directory of schemas and a directory of one segment.
struct Setting {
    temp: tempfile::TempDir,
}

impl Setting {
    fn of(schemas: &[(&str, &str)], values: &[Vec<u8>]) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let folder = temp.path().join("schemas");
        fs::create_dir(&folder).unwrap();
        for (name, text) in schemas {
            fs::write(folder.join(name), text).unwrap();
        }
        segment_of(&temp.path().join("log"), values);
        Self { temp }
    }

    fn run(&self, words: &[&str]) -> Ran {
        run(words, &self.temp.path().join("log"))
    }

    fn with_schemas(&self, words: &[&str]) -> Ran {
        let folder = self.temp.path().join("schemas");
        let mut words = words.to_vec();
        words.extend(["--schema", arg(&folder)]);
        self.run(&words)
    }

    fn state(&self, schemas: bool, assume_compatible: bool) -> State {
        let given = || Given::read(&self.temp.path().join("schemas")).unwrap();
        let options = Options { schemas: schemas.then(|| given().schemas), assume_compatible, ..Options::default() };
        State::read(Arc::new(Log::open(&self.temp.path().join("log"), &options).unwrap()))
    }
}

fn codes(state: &State) -> Vec<Code> {
    state.defects().kept().iter().map(|f| f.code).collect()
}

#[test]
fn a_record_of_a_fork_is_read_shown_counted_and_found_by_name() {
    let here = Setting::of(&[("VaultRecord.json", VAULT_SCHEMA)], &[LEVEL.to_vec(), vault()]);
    let plain = here.run(&["info", "-v"]);
    assert!(plain.out.contains("unknown type 1000"), "{}", plain.out);
    assert_eq!(here.run(&["ls", "--strict"]).status, 2);

    let info = here.with_schemas(&["info", "-v"]);
    assert_eq!(info.status, 0, "{}", info.err);
    for words in ["VaultRecord", "VaultRecord (1000) versions 0 to 1"] {
        assert!(info.out.contains(words), "{words}: {}", info.out);
    }
    let strict = here.with_schemas(&["ls", "--strict"]);
    assert_eq!(strict.status, 0, "{}", strict.err);
    let state = here.state(true, false);
    assert_eq!(codes(&state), []);
    // Nobody here knows what it does to the state.
    assert_eq!(state.unapplied().records, 1);

    let text = here.with_schemas(&["records", "--type", "VAULT_RECORD"]).out;
    let line = text.lines().last().unwrap();
    for words in [
        "name=abc",
        "owner=7",
        "doors=[{side=n locks=[1, 2]}, {side=s locks=[]}]",
        "guard=null",
        "motto=hi",
        "limit=4294967294",
    ] {
        assert!(line.contains(words), "{words}: {line}");
    }
    assert_eq!(text.lines().count(), 2, "one batch, one record: {text}");
    let unknown = here.run(&["records", "--type", "VaultRecord"]);
    assert_eq!(unknown.status, 2, "{}", unknown.err);

    let out = here.with_schemas(&["records", "--type", "vault", "--format", "jsonl"]).out;
    let record: serde_json::Value = serde_json::from_str(out.lines().last().unwrap()).unwrap();
    assert_eq!(record["type"], "VAULT_RECORD");
    assert_eq!(record["version"], 1);
    assert_eq!(
        record["data"],
        serde_json::json!({
            "name": "abc", "owner": 7,
            "doors": [{"side": "n", "locks": [1, 2]}, {"side": "s", "locks": []}],
            "guard": null, "motto": "hi", "limit": 4_294_967_294u32
        })
    );
    assert_eq!(record["defaults"]["combination"], "");
}

#[test]
fn what_a_field_means_when_it_is_absent_is_what_its_schema_says() {
    let value = [
        1, 0xe8, 0x07, 0, // frame: type 1000, version 0
        2, b'x', // Name "x"
        1,    // no Doors
        0,    // no tags
    ];
    let here = Setting::of(&[("v.json", VAULT_SCHEMA)], &[value.to_vec()]);
    let out = here.with_schemas(&["records", "--format", "jsonl"]).out;
    let record: serde_json::Value = serde_json::from_str(out.lines().last().unwrap()).unwrap();
    assert_eq!(record["defaults"]["motto"], "none");
    assert_eq!(record["defaults"]["limit"], 16);
    assert_eq!(record["notInVersion"], serde_json::json!(["owner", "guard"]));
}

#[test]
fn secrets_of_given_records_are_masked() {
    let value = [
        1, 0xe8, 0x07, 0, // frame: type 1000, version 0
        2, b'x', // Name "x"
        1,    // no Doors
        1,    // a tagged field
        3, 7, 7, b's', b'3', b'c', b'r', b'3', b't', // tag 3: ClientSecret "s3cr3t"
    ];
    // A record of another name by the number of ConfigRecord, at a version of its own.
    let config = [
        1, 4, 0, // frame: type 4, version 0
        3, b'h', b'i', // Text "hi"
        0,    // no tags
    ];
    let other = r#"{ "apiKey": 4, "type": "metadata", "name": "SettingRecord",
        "validVersions": "0", "flexibleVersions": "0+",
        "fields": [{ "name": "Text", "type": "string", "versions": "0+" }] }"#;
    let here = Setting::of(&[("v.json", VAULT_SCHEMA), ("s.json", other)], &[value.to_vec(), config.to_vec()]);
    for format in ["text", "jsonl"] {
        let out = here.with_schemas(&["records", "--format", format]).out;
        assert!(!out.contains("s3cr3t"), "{out}");
        assert!(!out.contains("hi\""), "{out}");
        assert_eq!(out.matches("[redacted]").count(), 2, "{out}");
        let shown = here.with_schemas(&["records", "--format", format, "--reveal"]).out;
        assert!(shown.contains("s3cr3t") && !shown.contains("[redacted]"), "{shown}");
    }
}

/// TopicRecord of a version that no release has, with a field between the others.
const TOPIC_1: &[u8] = &[
    1, 2, 1, // frame: topic, version 1
    7, b'o', b'r', b'd', b'e', b'r', b's', // Name "orders"
    3, b'e', b'u', // Region "eu"
    9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, // TopicId
    0, // no tags
];

const PARTITION: &[u8] = &[
    1, 3, 0, // frame: partition, version 0
    0, 0, 0, 0, // PartitionId 0
    9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, // TopicId
    2, 0, 0, 0, 1, // Replicas [1]
    2, 0, 0, 0, 1, // Isr [1]
    1, // no RemovingReplicas
    1, // no AddingReplicas
    0, 0, 0, 1, // Leader 1
    0, 0, 0, 0, // LeaderEpoch
    0, 0, 0, 0, // PartitionEpoch
    0, // no tags
];

const TOPIC_SCHEMA: &str = r#"{
  "apiKey": 2, "type": "metadata", "name": "TopicRecord",
  "validVersions": "1", "flexibleVersions": "0+",
  "fields": [
    { "name": "Name", "type": "string", "versions": "0+", "entityType": "topicName" },
    { "name": "Region", "type": "string", "versions": "1+", "nullableVersions": "1+" },
    { "name": "TopicId", "type": "uuid", "versions": "0+" }
  ]
}"#;

#[test]
fn a_known_record_of_a_version_that_is_given_is_applied_by_name() {
    let here =
        Setting::of(&[("TopicRecord.json", TOPIC_SCHEMA)], &[LEVEL.to_vec(), TOPIC_1.to_vec(), PARTITION.to_vec()]);
    let state = here.state(true, false);
    assert_eq!(codes(&state), []);
    let topic = state.image().topics().by_name("orders").unwrap();
    assert_eq!(topic.partitions().len(), 1);
    // Its origin is the record itself.
    let cat = here.with_schemas(&["cat", "/image/topics/byName/orders"]);
    assert!(cat.out.contains("orders"), "{}", cat.out);
    let out = here.with_schemas(&["records", "--object", "topic:orders"]).out;
    assert!(out.contains("region=eu"), "{out}");
    // Version 0 is still known, although the file knows version 1 alone.
    let schemas = Given::read(&here.temp.path().join("schemas")).unwrap().schemas;
    assert!(schemas.metadata_at(2, 0).is_some() && schemas.is_native(2, 0));

    // The topic id stands where the built-in layout has it, but a field is before it: no byte may be
    // left, and the id is cut short.
    for assume in [false, true] {
        let state = here.state(false, assume);
        assert!(state.image().topics().by_name("orders").is_none());
        assert_eq!(codes(&state), [Code::UnknownRecordVersion, Code::UnknownTopic]);
        let follows = &state.defects().kept()[1];
        let (cause, _) = follows.because.as_ref().unwrap();
        assert_eq!(cause.offset.map(|o| o.0), Some(1));
    }
}

/// RegisterBrokerRecord of version 6: as version 5, with one more tagged field.
fn broker_6() -> Vec<u8> {
    let mut value = vec![
        1, 0, 6, // frame: register broker, version 6
        0, 0, 0, 3, // BrokerId 3
        0, // IsMigratingZkBroker
    ];
    value.extend([5; 16]); // IncarnationId
    value.extend([
        0, 0, 0, 0, 0, 0, 0, 1, // BrokerEpoch 1
        1, // no EndPoints
        1, // no Features
        2, b'r', // Rack "r"
        0,    // Fenced
        1,    // InControlledShutdown
        1,    // one tagged field
        3, 3, 3, b'z', b'1', // tag 3 of three bytes: Zone "z1"
    ]);
    value
}

#[test]
fn a_version_that_nobody_knows_is_applied_when_that_is_asked_for_and_no_byte_is_left() {
    let schema = file_of(
        Schemas::builtin().metadata(0).unwrap(),
        r#"{ "name": "Zone", "type": "string", "versions": "6+", "taggedVersions": "6+", "tag": 3 }"#,
    )
    .replace("\"validVersions\": \"0-5\"", "\"validVersions\": \"0-6\"");
    let here = Setting::of(&[("r.json", &schema)], &[LEVEL.to_vec(), broker_6()]);
    let brokers = |state: &State| {
        let brokers = state.image().cluster().brokers();
        brokers.values().map(|b| (b.id, b.fenced, b.in_controlled_shutdown)).collect::<Vec<_>>()
    };
    let not_applied = here.state(false, false);
    assert_eq!(codes(&not_applied), [Code::UnknownRecordVersion]);
    assert_eq!(brokers(&not_applied), []);
    let assumed = here.state(false, true);
    assert_eq!(codes(&assumed), [Code::UnknownRecordVersion]);
    assert_eq!(brokers(&assumed), [(3, false, true)]);
    let words = &assumed.defects().kept()[0].summary;
    assert!(words.contains("layout of version 5"), "{words}");
    assert_eq!(here.run(&["ls", "--strict", "--assume-compatible"]).status, 2);

    let given = here.state(true, false);
    assert_eq!(codes(&given), []);
    assert_eq!(brokers(&given), [(3, false, true)]);
    let rack = given.image().records().broker(given.image().cluster().brokers()[&3].registration);
    assert_eq!(rack.unwrap().rack.unwrap().to_str(), "r");
    let out = here.with_schemas(&["records", "--type", "0"]).out;
    assert!(out.contains("zone=z1"), "{out}");
}

#[test]
fn a_field_of_another_type_is_told_and_nothing_of_the_record_is_applied() {
    let schema = TOPIC_SCHEMA.replace(r#""TopicId", "type": "uuid""#, r#""TopicId", "type": "int64""#);
    let mut value = TOPIC_1[..13].to_vec();
    value.extend([0, 0, 0, 0, 0, 0, 0, 9, 0]); // TopicId 9, no tags
    let here = Setting::of(&[("t.json", &schema)], &[LEVEL.to_vec(), value]);
    let state = here.state(true, false);
    assert_eq!(codes(&state), [Code::UnknownRecordVersion]);
    let words = &state.defects().kept()[0].summary;
    assert!(words.contains("TopicRecord.TopicId"), "{words}");
    assert_eq!(state.image().topics().len(), 0);
}

#[test]
fn leftover_bytes_and_unknown_tags_of_given_records_are_told() {
    let mut left = vault();
    left.push(0xaa);
    let tagged = vec![
        1, 0xe8, 0x07, 0, // frame: type 1000, version 0
        2, b'x', // Name "x"
        2,    // a Door
        2, b'n', // Side
        1,    // no Locks
        1, 9, 1, 7, // an unknown tag 9 of one byte
        0, // no tags
    ];
    let cut = vault()[..20].to_vec();
    let here = Setting::of(&[("v.json", VAULT_SCHEMA)], &[LEVEL.to_vec(), left, tagged, cut]);
    let state = here.state(true, false);
    let wanted = [Code::LeftoverBytes, Code::UnknownTag, Code::BadRecord];
    assert_eq!(codes(&state), wanted);
    let out = here.with_schemas(&["records"]).out;
    assert!(out.contains("1 bytes left over: aa"), "{out}");
    assert!(out.contains("unknown tag 9 in doors[0]: 07"), "{out}");
}

#[test]
fn raw_bytes_of_secret_fields_are_masked_too() {
    let value = [
        1, 0xe8, 0x07, 0, // frame: type 1000, version 0
        2, b'x', // Name "x"
        1,    // no Doors
        1,    // a tagged field
        3, 7, 7, b's', b'3', b'c', b'r', b'3', b't', // tag 3: ClientSecret "s3cr3t"
    ];
    let here = Setting::of(&[("v.json", VAULT_SCHEMA)], &[value.to_vec()]);
    for format in ["text", "jsonl"] {
        let out = here.with_schemas(&["records", "--raw", "--format", format]).out;
        let plain = out.replace(' ', "");
        assert!(!plain.contains("733363723374"), "{out}");
        assert!(out.contains("[redacted]"), "{out}");
    }
}

#[test]
fn strict_fails_every_command_on_what_is_not_understood_and_none_on_the_rest() {
    let mut left = LEVEL.to_vec();
    left.push(7);
    let mut tagged = LEVEL.to_vec();
    tagged.pop();
    tagged.extend([1, 9, 1, 7]); // an unknown tag 9 of one byte
    for (value, code) in [
        (vec![1, 99, 0], "unknown-record-type"),
        (TOPIC_1.to_vec(), "unknown-record-version"),
        (left, "leftover-bytes"),
        (tagged, "unknown-tag"),
        (vec![1, 2, 0, 9], "bad-record"),
        (vec![2, 2, 0], "bad-frame"),
    ] {
        let here = Setting::of(&[("v.json", VAULT_SCHEMA)], &[LEVEL.to_vec(), value]);
        for words in [
            &["info"][..],
            &["ls"],
            &["cat", "/image/features/metadataVersion"],
            &["find", "/image"],
            &["tree"],
            &["list", "topics"],
            &["records"],
            &["verify"],
            &["history", "feature:metadata.version"],
        ] {
            let mut words = words.to_vec();
            words.push("--strict");
            let ran = here.run(&words);
            assert_eq!(ran.status, 2, "{words:?} on {code}: {}", ran.err);
            assert!(ran.err.contains(code), "{words:?} on {code}: {}", ran.err);
        }
    }
    let here = Setting::of(&[("v.json", VAULT_SCHEMA)], &[LEVEL.to_vec(), vault()]);
    for words in [&["info", "--strict"], &["records", "--strict"]] {
        let ran = here.with_schemas(words);
        assert_eq!(ran.status, 0, "{words:?}: {}{}", ran.out, ran.err);
    }
}

#[test]
fn transactions_and_kafkas_shell_read_by_given_schemas() {
    let schema = r#"{ "apiKey": 24, "type": "metadata", "name": "EndTransactionRecord",
        "validVersions": "0-1", "flexibleVersions": "0+", "fields": [] }"#;
    let (begin, end) = (vec![1, 23, 0, 0], vec![1, 24, 1, 0]);
    let setting = Setting::of(&[("End.json", schema)], &[LEVEL.to_vec(), begin, end]);
    let records = ["records", "-o", "jsonl"];
    let is_committed = |ran: Ran| ran.out.contains(r#""state":"committed""#);
    let offset = |schemas| support::numbers(&in_shell(&setting, schemas, "/image/provenance").unwrap())[0];
    assert_eq!((is_committed(setting.run(&records)), offset(false)), (false, 1));
    assert_eq!((is_committed(setting.with_schemas(&records)), offset(true)), (true, 2));
}

#[test]
fn kafkas_shell_does_not_take_a_patched_record_for_a_draft() {
    let record = Schemas::builtin().metadata(0).unwrap();
    let broker = kraftlens::record::record("RegisterBrokerRecord", 3).set("BrokerId", 1).to_bytes().unwrap();
    let setting = Setting::of(&[("Broker.json", &file_of(record, &one_more_tag(record)))], &[LEVEL.to_vec(), broker]);
    let shown = |schemas| in_shell(&setting, schemas, "/image/cluster/brokers/1").unwrap();
    assert_eq!(shown(true), shown(false));
}

fn in_shell(setting: &Setting, schemas: bool, path: &str) -> Option<String> {
    let state = read_as_shell(Arc::clone(setting.state(schemas, false).image().log()));
    let tree = ShellTree::new(Tree::new(&state, Secrets::Masked));
    tree.find(&[], path).first().map(|place| tree.text(&place.node))
}
