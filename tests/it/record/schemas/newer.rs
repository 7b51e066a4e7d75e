//! Records of a newer Kafka: the state is reported as incomplete until that release's jar is
//! supplied.

use super::{Fixture, PARTITION, schema_file};
use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::{builder, has_facts};
use kraftlens::internal::base::ids::{Offset, Uuid};
use kraftlens::internal::base::problem::Code;
use kraftlens::internal::record::record;
use kraftlens::internal::record::schema::Schemas;
use std::fs;
use std::path::Path;

/// A PartitionChangeRecord of a version that no release has. It makes broker 2 the leader of
/// partition 0 of topic 9.
const CHANGE_4: &[u8] = &[
    1, 5, 4, // frame: partition change, version 4
    0, 0, 0, 0, // PartitionId 0
    9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, // TopicId
    1, 1, 4, 0, 0, 0, 2, // a tagged field: Leader 2
];

/// The schemas of a future release: the built-in ones, plus version 4 of PartitionChangeRecord.
fn future_schemas() -> Vec<(String, String)> {
    let change =
        |text: String| text.replace("\"validVersions\": \"0-3\"", "\"validVersions\": \"0-4\"");
    let all = Schemas::builtin().all_builtin_metadata().iter();
    all.map(|record| (format!("{}.json", record.name()), change(schema_file(record, "")))).collect()
}

/// A jar as Kafka's build makes it, with classes beside the schemas.
fn jar(path: &Path) {
    let class =
        ("org/apache/kafka/metadata/Replicas.class".to_owned(), b"\xca\xfe\xba\xbe".to_vec());
    let schemas = future_schemas()
        .into_iter()
        .map(|(name, text)| (format!("common/metadata/{name}"), text.into_bytes()));
    fs::write(path, crate::zip::zip([class].into_iter().chain(schemas), true)).unwrap();
}

#[test]
fn incomplete_state_is_reported_until_jar_is_supplied() {
    let topic = builder::topic("orders", Uuid([9; 16])).to_bytes().unwrap();
    let level = builder::feature("metadata.version", 33).to_bytes().unwrap();
    let fixture = Fixture::new(&[], &[level, topic, PARTITION.to_vec(), CHANGE_4.to_vec()]);
    let log = fixture.temp.path().join("log");
    let first = |ran: &RunOutput| ran.out.lines().next().unwrap_or_default().to_owned();
    for command in [
        &["info"][..],
        &["ls"],
        &["list", "partitions"],
        &["cat", "/image/features/metadataVersion"],
        &["audit"],
        &["preflight", "4.4"],
    ] {
        let mut args = command.to_vec();
        args.insert(if command[0] == "list" { 2 } else { 1 }, arg(&log));
        let ran = kraftlens(&args);
        // A pipe gets nothing but names from `ls`.
        let warning = if command[0] == "ls" { ran.err.clone() } else { first(&ran) };
        assert!(has_facts(&warning, &["1 unknown"]), "{command:?}: {warning}");
        args.extend(["--format", "json"]);
        let ran = kraftlens(&args);
        serde_json::from_str::<serde_json::Value>(&ran.out)
            .unwrap_or_else(|e| panic!("{command:?}: {e}: {}", ran.out));
        assert!(has_facts(&ran.err, &["1 unknown"]), "{command:?}: {}", ran.err);
    }
    let info: serde_json::Value =
        serde_json::from_str(&fixture.run(&["info", "--format", "json"]).out).unwrap();
    let incomplete = &info["clusters"][0]["copies"][0]["incomplete"];
    assert_eq!(incomplete["records"], 1);
    assert_eq!(incomplete["firstOffset"], 3);
    assert_eq!(incomplete["metadataVersion"], 33);
    assert_eq!(incomplete["objects"], serde_json::json!(["partition orders-0"]));

    // With an incomplete state, `diff` and `preflight` give no verdict.
    assert_eq!(kraftlens(["diff", arg(&log), arg(&log)]).status, 2);
    let diff = kraftlens(["diff", arg(&log), arg(&log), "--format", "json"]);
    let diff: serde_json::Value = serde_json::from_str(&diff.out).unwrap();
    assert_eq!(diff["differs"], serde_json::Value::Null);
    let same_level = ["preflight", arg(&log), "metadata.version=33", "--format", "json"];
    let preflight_run = kraftlens(same_level);
    let answer: serde_json::Value = serde_json::from_str(&preflight_run.out).unwrap();
    assert_eq!(
        (preflight_run.status, &answer["accepted"]),
        (2, &serde_json::Value::Null),
        "{}",
        preflight_run.out
    );

    // `--schema` accepts the jar, its directory, or the Kafka installation.
    let libs = fixture.temp.path().join("kafka/libs");
    fs::create_dir_all(&libs).unwrap();
    let path = libs.join("kafka-metadata-4.6.0.jar");
    jar(&path);
    for schemas in [&path, &libs, &fixture.temp.path().join("kafka")] {
        let ran = kraftlens([
            "list",
            "partitions",
            arg(&log),
            "--columns",
            "leader,leaderEpoch",
            "--schema",
            arg(schemas),
        ]);
        assert_eq!((ran.status, ran.err.as_str()), (0, ""), "{}", ran.out);
        let last: Vec<&str> = ran.out.lines().last().unwrap().split_whitespace().collect();
        assert_eq!(last, ["2", "1"]);
        assert_eq!(kraftlens(["diff", arg(&log), arg(&log), "--schema", arg(schemas)]).status, 0);
    }
}

#[test]
fn conflict_cause_is_found_with_supplied_schemas() {
    let schemas = future_schemas();
    let schemas: Vec<(&str, &str)> =
        schemas.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect();
    let removed_at = |id: Uuid| {
        let removal = record("RemoveTopicRecord", 0).set("TopicId", id);
        let before =
            [builder::feature("metadata.version", 33), builder::topic("orders", id), removal];
        let values: Vec<_> =
            before.iter().map(|one| one.to_bytes().unwrap()).chain([CHANGE_4.to_vec()]).collect();
        let state = Fixture::new(&schemas, &values).state(true, false);
        let conflict = state
            .defects()
            .stored()
            .iter()
            .find(|problem| problem.code == Code::UnknownTopic)
            .unwrap();
        conflict.conflict.as_ref().and_then(|(location, _)| location.offset)
    };
    assert_eq!([Uuid([9; 16]), builder::T].map(removed_at), [Some(Offset(2)), None]);
}
