//! The public API gives what Kafka read from the same files (`tests/data/golden`). This is a separate
//! binary so that it also builds without the default feature, where there is no `internal`.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

use kraftlens::metadata::ConfigResourceType;
use kraftlens::records::RecordData;
use kraftlens::{Code, Kind, Log, LogOptions, Object, Selection, State, diff, ids};
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

const NODE: &str = "kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0";
const SEGMENT: &str = "00000000000000000000.log";
/// The keystore password of broker 1 in `NODE`.
const PASSWORD: &str = "s3cret-keystore";

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots").join(name)
}

fn open(path: &Path) -> Log {
    Log::open(path, &LogOptions::default()).unwrap()
}

fn read(name: &str) -> State {
    let state = State::read(open(&sample(name)).into());
    assert_eq!(state.damage().count(), 0, "{name}");
    state
}

fn golden(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/golden").join(name);
    fs::read_to_string(path).unwrap()
}

fn golden_lines(name: &str) -> Vec<Json> {
    golden(name).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The files below a directory of Kafka's tree, by relative path.
fn kafka_tree(name: &str, dir: &str) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for node in golden_lines(&format!("{name}/tree.jsonl")) {
        if let Some(path) = node["path"].as_str().unwrap().strip_prefix(dir)
            && let Some(text) = node["text"].as_str()
        {
            files.insert(path.to_owned(), text.trim_end_matches('\n').to_owned());
        }
    }
    assert!(!files.is_empty(), "{name} has nothing in {dir}");
    files
}

fn decode_all(log: &Log) -> Vec<RecordData<'_>> {
    let mut all = Vec::new();
    for batch in log.batches() {
        all.extend(batch.records().map(|record| batch.decode(&record.unwrap()).unwrap()));
    }
    all
}

#[test]
fn batches_and_records_match_kafka() {
    for dir in [NODE, "every-record"] {
        let name = format!("{dir}/{SEGMENT}");
        let log = open(&sample(&name));
        let dump = golden(&format!("{name}.dump.txt"));
        let mut kafka = golden_lines(&format!("{name}.records.jsonl")).into_iter();
        for batch in log.batches() {
            let expected = kafka.next().unwrap();
            assert_eq!(expected["batch"], batch.header.base_offset.0);
            assert_eq!(expected["crc"], batch.header.crc);
            assert_eq!(expected["valid"], batch.has_valid_crc());

            for record in batch.records() {
                let record = record.unwrap();
                let data = batch.decode(&record).unwrap();
                let expected = kafka.next().unwrap();
                assert_eq!(expected["offset"], record.offset.0);
                assert_eq!(expected["timestamp"], record.timestamp.0);
                // The golden JSON has leader changes as version 1, unlike kafka-dump-log.
                if data.type_name() == "LeaderChangeMessage" {
                    assert!(dump.contains(&format!("LeaderChange: {}\n", data.to_json())));
                    continue;
                }
                let fields: Json = serde_json::from_str(&data.to_json_with_secrets()).unwrap();
                assert_eq!(expected["data"], fields, "{name}, offset {}", record.offset);
                if !batch.header.is_control() {
                    let type_name = expected["type"].as_str().unwrap().replace('_', "");
                    assert_eq!(type_name, data.type_name().to_uppercase());
                    assert_eq!(expected["version"], data.version());
                }
            }
        }
        assert_eq!(kafka.next(), None, "{name}");
    }
}

#[test]
fn dynamic_configs_match_kafka() {
    let mut found = BTreeMap::new();
    for config in read(NODE).image().dynamic_configs() {
        let resource = match &*config.resource_name {
            "" => config.resource_type.to_string(),
            name => format!("{}:{name}", config.resource_type),
        };
        found.insert(format!("{resource}/{}", config.key), config.value.reveal().to_owned());
    }
    assert_eq!(found, kafka_tree(NODE, "/configs/"));
}

#[test]
fn acls_match_kafka() {
    let mut found = BTreeMap::new();
    for (id, acl) in read(NODE).image().acl_bindings() {
        let text = format!(
            "StandardAcl[resourceType={}, resourceName={}, patternType={}, principal={}, host={}, \
             operation={}, permissionType={}]",
            acl.resource_type,
            acl.resource_name,
            acl.pattern_type,
            acl.principal,
            acl.host,
            acl.operation,
            acl.permission
        );
        found.insert(id.to_string(), text);
    }
    assert_eq!(found, kafka_tree(NODE, "/acls/byId/"));
}

#[test]
fn decommissioned_controllers_match_kafka() {
    // Option G has the permissive ranges, but not the mark.
    for name in ["marked-controllers/option-a-and-g", "marked-controllers/option-g"] {
        let mut expected = BTreeMap::new();
        for (id, text) in kafka_tree(name, "/cluster/controllers/") {
            expected.insert(id.parse().unwrap(), text.contains("__decommissioned_controller"));
        }
        let state = read(name);
        let controllers = state.image().cluster().controllers().values();
        let found: BTreeMap<i32, bool> =
            controllers.map(|controller| (controller.id, controller.is_decommissioned())).collect();
        assert_eq!(found, expected, "{name}");
    }
}

/// No Kafka release reads them yet, so the values are those in the sample's README.
#[test]
fn static_configs_can_be_unreported_null_or_empty() {
    let state = read("static-configs");
    let value = |broker, key: &str| {
        let configs = state.image().static_configs(broker).unwrap();
        configs[key].as_ref().map(ToString::to_string)
    };
    assert_eq!(value(1, "num.io.threads").unwrap(), "8");
    assert_eq!(value(3, "num.io.threads").unwrap(), "4");
    assert_eq!(value(1, "empty.value").unwrap(), "");
    assert_eq!(value(4, "client.configs.policy.class.name"), None);

    assert!(state.image().cluster().brokers().contains_key(&5));
    assert_eq!(state.image().static_configs(5), None);
}

#[test]
fn secrets_are_not_printed_by_accident() {
    let state = read(NODE);
    let image = state.image();
    let is_password = |key: &str| key.ends_with("keystore.password");
    let config = image.dynamic_configs().find(|config| is_password(&config.key)).unwrap();
    assert_eq!(config.resource_type, ConfigResourceType::BROKER);
    assert_eq!(config.value.reveal(), PASSWORD);
    assert_eq!(config.value.as_str(), None);

    let mut printed = format!("{} {config:?} {state:?}", config.value);
    for batch in image.log().batches() {
        printed +=
            &format!("{batch:?} {:?} {:?}", batch.records(), Vec::from_iter(batch.records()));
    }
    for data in decode_all(image.log()) {
        printed += &format!("{data:?} {}", data.to_json());
    }
    for id in ids(&state, Kind::Config) {
        let object = Object::find(&state, id).unwrap();
        let value = object.get("value").unwrap();
        printed += &format!("{object:?} {value:?} {} {}", value.to_line(), json!(value));
    }
    let formatted = read(&format!("{NODE}/00000000000000000000-0000000000.checkpoint"));
    diff(&formatted, &state, &Selection::default(), &mut |difference| {
        printed += &format!("{difference:?}");
        Ok::<(), ()>(())
    })
    .unwrap();

    assert_has_no_password(&printed);
}

#[cfg(feature = "cli")]
#[test]
fn debug_output_of_server_properties_has_no_password() {
    use kraftlens::internal::log::ServerProperties;

    let text = format!("node.id=1\nssl.keystore.password={PASSWORD}\n");
    let properties = ServerProperties::parse("server.properties".as_ref(), text.as_bytes());
    assert_has_no_password(&format!("{:?}", properties.unwrap()));
}

fn assert_has_no_password(printed: &str) {
    assert!(!printed.contains(PASSWORD));
    let as_numbers = format!("{:?}", PASSWORD.as_bytes());
    assert!(!printed.contains(as_numbers.trim_matches(['[', ']'])));
}

/// The damage could be in the key, so that a password no longer looks like one.
#[test]
fn config_in_a_damaged_batch_is_redacted_entirely() {
    let mut bytes = fs::read(sample(NODE).join(SEGMENT)).unwrap();
    let password = bytes.windows(PASSWORD.len()).position(|at| at == PASSWORD.as_bytes()).unwrap();
    bytes[password - 2] ^= 1;
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join(SEGMENT), bytes).unwrap();

    let state = State::read(open(&dir.path().join(SEGMENT)).into());
    assert!(state.damage().any(|defect| defect.code == Code::CrcMismatch));
    let all = decode_all(state.image().log());
    let damaged = all.iter().find(|data| data.to_json_with_secrets().contains(PASSWORD)).unwrap();
    assert_eq!(damaged.to_json(), r#""[redacted]""#);
}

#[test]
fn records_that_kafka_rejects_are_errors() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/dump-log/undecodable");
    let dump = fs::read(dir.join("dump.txt")).unwrap();
    let dump = String::from_utf8_lossy(&dump);
    // Kafka guesses at versions 9 and 2^31 of TopicRecord, and ignores a tagged field's wrong size.
    let accepted_only_by_kafka = [7, 14, 18];

    let log = open(&dir.join(SEGMENT));
    let mut record_count = 0;
    for batch in log.batches() {
        for record in batch.records() {
            let record = record.unwrap();
            let offset = record.offset;
            let is_rejected = dump.contains(&format!("Error at {offset}, skipping"))
                || accepted_only_by_kafka.contains(&offset.0);
            let failed_at = batch.decode(&record).err().and_then(|error| error.location.offset);
            assert_eq!(failed_at, is_rejected.then_some(offset), "offset {offset}");
            record_count += 1;
        }
    }
    assert_eq!(record_count, dump.matches("| offset:").count());
}
