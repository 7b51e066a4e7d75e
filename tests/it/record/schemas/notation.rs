//! The schema notation that Kafka's message generator accepts, and our limits on it.

use crate::support::has_facts;
use kraftlens::internal::record::schema::{DefaultValue, RecordSchema, SchemaFile, Type, load};
use std::sync::Arc;

fn record(text: &str) -> Arc<RecordSchema> {
    match load(text) {
        Ok(SchemaFile::Records(records)) => Arc::clone(&records[0]),
        other => panic!("{other:?}"),
    }
}

fn with_fields(fields: &str) -> String {
    format!(
        r#"{{ "apiKey": 1000, "type": "metadata", "name": "OneRecord", "validVersions": "0-2",
          "flexibleVersions": "0+", "fields": [{fields}] }}"#
    )
}

fn load_error(text: &str) -> String {
    load(text).expect_err("the schema must be rejected").to_string()
}

#[test]
fn all_generator_keys_and_types_are_accepted() {
    let text = r#"/* in front */ {
      "apiKey": "1000", "type": "metadata", "name": "AllRecord",
      "listeners": ["controller"], "validVersions": "0-2", "deprecatedVersions": "0",
      "flexibleVersions": "0+", "latestVersionUnstable": true, "about": "All there is.",
      "commonStructs": [
        { "name": "Pair", "versions": "0+", "deprecatedVersions": "0", "fields": [
          { "name": "First", "type": "int8", "versions": "0+", "mapKey": true },
          { "name": "second", "type": "int16", "versions": "0-1" } ] }
      ],
      "fields": [
        { "name": "B", "type": "bool", "versions": "0+", "default": true },
        { "name": "I8", "type": "int8", "versions": "0+", "default": "-1" },
        { "name": "I16", "type": "int16", "versions": "0+", "ignorable": true },
        { "name": "U16", "type": "uint16", "versions": "0+", "default": 65535 },
        { "name": "I32", "type": "int32", "versions": "0+", "default": "0x7fffffff" },
        { "name": "U32", "type": "uint32", "versions": "0+", "default": "4294967295" },
        { "name": "I64", "type": "int64", "versions": "0+", "default": "-9223372036854775808" },
        { "name": "F", "type": "float64", "versions": "0+", "default": "1.5" },
        { "name": "S", "type": "string", "versions": "0+", "default": "some",
            "flexibleVersions": "0+" },
        { "name": "Id", "type": "uuid", "versions": "0+", "default": "AAAAAAAAAAAAAAAAAAAAAQ" },
        { "name": "By", "type": "bytes", "versions": "0+", "zeroCopy": true },
        { "name": "R", "type": "records", "versions": "0+", "nullableVersions": "0+" },
        { "name": "Pairs", "type": "[]Pair", "versions": "0+" },
        { "name": "One", "type": "Pair", "versions": "1+", "nullableVersions": "1+",
            "default": "null" },
        { "name": "Gone", "type": "int8", "versions": "5+" },
        { "name": "LaterTagged", "type": "int32", "versions": "0+", "taggedVersions": "2+",
            "tag": "0" }
      ] // behind
    }"#;
    let all = record(text);
    assert_eq!((all.type_id, all.name()), (1000, "AllRecord"));
    let field = |name| all.layout.field(name).unwrap().1;
    assert_eq!(field("U32").default, DefaultValue::Int(4_294_967_295));
    assert_eq!(field("I32").default, DefaultValue::Int(2_147_483_647));
    assert_eq!(field("S").default, DefaultValue::Text("some".into()));
    assert!(matches!(field("Id").default, DefaultValue::Uuid(id) if id.0[15] == 1));
    assert_eq!(field("R").kind, Type::Bytes);
    assert_eq!(field("One").default, DefaultValue::Null);
    assert!(all.layout.field("Gone").is_none(), "the field is in no valid version");
    let later = field("LaterTagged");
    assert!(!later.is_tagged(1) && later.is_tagged(2));
}

#[test]
fn field_tagged_in_later_version_decodes_both_ways() {
    use kraftlens::internal::record::schema::Schemas;
    use kraftlens::internal::record::{dynamic, json};
    let text = with_fields(
        r#"{ "name": "A", "type": "int8", "versions": "0+", "taggedVersions": "1+", "tag": 0 },
           { "name": "B", "type": "int8", "versions": "0+" }"#,
    );
    let schemas = Schemas::builtin().with_supplied(vec![record(&text)]);
    for (value, expected) in [
        // frame of type 1000 and version 0, A 7, B 8, no tags
        (vec![1, 0xe8, 7, 0, 7, 8, 0], r#"{"a":7,"b":8}"#),
        // version 1, B 8, tag 0 of one byte
        (vec![1, 0xe8, 7, 1, 8, 1, 0, 1, 7], r#"{"a":7,"b":8}"#),
        (vec![1, 0xe8, 7, 1, 8, 0], r#"{"b":8}"#),
    ] {
        let decoded = dynamic::decode(&schemas, &value).unwrap();
        assert_eq!(json::struct_json(&decoded.data), expected);
    }
    // At version 0 the tag is unknown.
    assert!(dynamic::decode(&schemas, &[1, 0xe8, 7, 0, 7, 8, 1, 0, 1, 7]).is_err());
}

#[test]
fn list_is_nullable_only_in_declared_versions() {
    use kraftlens::internal::record::dynamic;
    use kraftlens::internal::record::schema::Schemas;
    let text = with_fields(
        r#"{ "name": "A", "type": "[]int8", "versions": "0+", "nullableVersions": "1+" }"#,
    );
    let schemas = Schemas::builtin().with_supplied(vec![record(&text)]);
    assert!(dynamic::decode(&schemas, &[1, 0xe8, 7, 0, 0, 0]).is_err());
    assert!(dynamic::decode(&schemas, &[1, 0xe8, 7, 1, 0, 0]).is_ok());
}

#[test]
fn recursive_and_oversized_structs_are_rejected() {
    let text = |structs: &str| {
        format!(
            r#"{{ "apiKey": 1, "type": "metadata", "name": "DeepRecord", "validVersions": "0",
              "flexibleVersions": "0+", "commonStructs": [{structs}],
              "fields": [{{ "name": "A", "type": "[]S0", "versions": "0+" }}] }}"#
        )
    };
    let itself = r#"{ "name": "S0", "versions": "0+",
      "fields": [{ "name": "A", "type": "[]S0", "versions": "0+" }] }"#;
    assert!(has_facts(&load_error(&text(itself)), &["nested", "8"]));
    // Eight nested structs with ten fields each: a hundred million fields when expanded.
    let mut many = Vec::new();
    for n in 0..8 {
        let kind = if n == 7 { "int8".to_owned() } else { format!("S{}", n + 1) };
        let fields: Vec<_> = (0..10)
            .map(|f| format!(r#"{{ "name": "F{f}", "type": "{kind}", "versions": "0+" }}"#))
            .collect();
        let fields = fields.join(",");
        many.push(format!(r#"{{ "name": "S{n}", "versions": "0+", "fields": [{fields}] }}"#));
    }
    let error = load_error(&text(&many.join(",")));
    assert!(error.contains("more than 4096 fields"), "{error}");
}

#[test]
fn hostile_schema_text_is_rejected() {
    for text in [
        "[".repeat(1 << 19),
        "{\"a\":".repeat(1 << 17),
        " ".repeat((1 << 20) + 1),
        "\u{0}".to_owned(),
        "{\"apiKey\":1,\"apiKey\":2,\"validVersions\":\"0\",\"fields\":[]}".to_owned(),
        with_fields("").replace("1000", "70000"),
        with_fields("").replace("1000", "-1"),
        with_fields("").replace("0-2", "0+"),
        with_fields("").replace("0-2", "2-1"),
        with_fields("").replace("0-2", "0-40000"),
        with_fields(r#"{ "name": "A", "type": "int8", "versions": "0+", "tag": 4294967296 }"#),
        with_fields(r#"{ "name": ["A"], "type": "int8", "versions": "0+" }"#),
    ] {
        assert!(load(&text).is_err(), "{}", &text[..60.min(text.len())]);
    }
    // The widest closed range is accepted.
    assert!(load(&with_fields("").replace("0-2", "0-32766")).is_ok());
    // A schema without valid versions yields no record.
    let Ok(SchemaFile::Records(none)) = load(&with_fields("").replace("0-2", "none")) else {
        panic!("expected a record schema");
    };
    assert!(none.is_empty());
}
