//! The directory of `--schema`: which files are loaded or skipped, and how an invalid one is
//! reported.

use super::{Fixture, LEVEL, TOPIC_SCHEMA, VAULT_SCHEMA};
use crate::support::has_facts;

const REQUEST: &str = r#"{ "apiKey": 0, "type": "request", "name": "ProduceRequest",
  "validVersions": "3-13", "flexibleVersions": "9+", "fields": [] }"#;

#[test]
fn other_files_are_skipped_with_note() {
    let fixture = Fixture::new(
        &[
            ("README.md", "# not JSON"),
            ("ProduceRequest.json", REQUEST),
            ("package.json", r#"{ "name": "x", "version": "1" }"#),
            ("numbers.json", "[1, 2]"),
            ("VaultRecord.json", VAULT_SCHEMA),
        ],
        &[LEVEL.to_vec()],
    );
    let ran = fixture.with_schemas(&["ls"]);
    assert_eq!(ran.status, 0, "{}", ran.err);
    let skipped = [
        "--schema",
        "ProduceRequest.json",
        "request",
        "README.md",
        "numbers.json",
        "list",
        "package.json",
    ];
    assert!(has_facts(&ran.err, &skipped) && ran.err.lines().count() == 1, "{}", ran.err);
}

#[test]
fn invalid_schema_reports_file_line_and_hint() {
    for (text, line, facts) in [
        ("{\n  \"apiKey\": 1,,\n}", 2, &["JSON"][..]),
        ("{\n \"type\": \"metadata\", \"name\": \"A\"\n}", 3, &["missing", "apiKey"]),
        (&TOPIC_SCHEMA.replace("uuid", "guid"), 7, &["TopicRecord.TopicId", "guid"]),
        (&TOPIC_SCHEMA.replace("\"entityType\"", "\"entitiType\""), 5, &["entitiType"]),
        (
            &TOPIC_SCHEMA.replace("\"flexibleVersions\": \"0+\"", "\"flexibleVersions\": \"none\""),
            3,
            &["TopicRecord", "flexible"],
        ),
    ] {
        let fixture = Fixture::new(&[("Bad.json", text)], &[LEVEL.to_vec()]);
        let ran = fixture.with_schemas(&["ls"]);
        assert_eq!(ran.status, 2, "{text}");
        let line = format!("line {line}");
        assert!(
            has_facts(&ran.err, &[&["Bad.json", &line], facts].concat()),
            "{facts:?}: {}",
            ran.err
        );
        assert!(ran.err.contains("\nhelp: "), "{}", ran.err);
    }
}

#[test]
fn duplicate_api_key_and_empty_dir_are_rejected() {
    let two = [("a.json", TOPIC_SCHEMA), ("b.json", TOPIC_SCHEMA)];
    let ran = Fixture::new(&two, &[LEVEL.to_vec()]).with_schemas(&["ls"]);
    assert_eq!(ran.status, 2);
    assert!(has_facts(&ran.err, &["b.json", "TopicRecord", "apiKey 2"]));
    let ran = Fixture::new(&[("a.json", REQUEST)], &[LEVEL.to_vec()]).with_schemas(&["ls"]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("no metadata record"), "{}", ran.err);
}
