//! JSON schemas for types with custom serialization.

use crate::base::ids::{NodeId, Offset, Timestamp, Uuid};
use crate::base::offset_set::{OffsetRange, OffsetSet};
use crate::base::problem::{Code, Command, Fix, Problem, Severity};
use crate::model::effective_configs::ConfigSource;
use crate::model::{FieldType, Fields, PROBLEM, REQUIRED_PROBLEM_FIELDS, Value};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use std::borrow::Cow;

macro_rules! impl_json_schema {
    ($($name:ident $schema:tt)*) => {$(
        impl JsonSchema for $name {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!($schema)
            }
        }
    )*};
}

impl_json_schema! {
    Timestamp {"type": ["string", "null"]}
    Uuid {"type": "string"}
    Code {"type": "string"}
    ConfigSource {"type": "string"}
    Fields {"type": "object", "additionalProperties": true}
    Value {"type": ["string", "integer", "number", "boolean", "array", "object", "null"]}
    Offset {"type": ["integer", "null"]}
}

impl JsonSchema for OffsetSet {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "OffsetSet".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        generator.subschema_for::<Vec<OffsetRange>>()
    }
}

impl JsonSchema for Problem {
    fn schema_name() -> Cow<'static, str> {
        "Problem".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut properties = serde_json::Map::new();
        for field in PROBLEM {
            let mut schema = match (field.name, field.value_type) {
                ("severity", _) => generator.subschema_for::<Severity>(),
                ("code" | "summary", _) => generator.subschema_for::<String>(),
                ("subjects", _) => generator.subschema_for::<ProblemSubjects>(),
                ("fixes", _) => generator.subschema_for::<Vec<Fix>>(),
                (_, FieldType::Bool) => generator.subschema_for::<bool>(),
                (_, FieldType::Number | FieldType::Size) => {
                    generator.subschema_for::<Option<i64>>()
                }
                (_, FieldType::Fields) => json_schema!({"type": ["object", "array"]}),
                _ => generator.subschema_for::<Option<String>>(),
            };
            schema.insert("description".into(), field.description.into());
            properties.insert(field.name.into(), schema.to_value());
        }
        json_schema!({
            "type": "object",
            "properties": properties,
            "required": REQUIRED_PROBLEM_FIELDS,
        })
    }
}

impl JsonSchema for Fix {
    fn schema_name() -> Cow<'static, str> {
        "Fix".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        FixShape::json_schema(generator)
    }
}

// The types below describe what model/fields/problems.rs writes. The tests validate real output
// against them, and reject any key that they lack.

/// A suggested action.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct FixShape {
    /// `manual`, `edit-files`, `run`, `retire`, `start`, `change-static-voters`, `mount`, `format`,
    /// `recover` or `restore-only-replica`. Before the start of a broker: `backup`, `check`,
    /// `wait-for-leaders` or `disable-unclean-elections`, which also prevents a pending election.
    kind: String,
    /// Null if it always applies.
    only_if: Option<FixCondition>,
    /// An instruction. It repeats neither the condition nor the command.
    summary: String,
    /// The command that carries it out.
    command: Option<Command>,
    /// The nodes that it starts, backs up or holds back. For a `check`, those whose log directories
    /// to pass.
    nodes: Vec<i32>,
    /// For a `check`, the brokers whose replicas can be backed up instead.
    or_back_up: Vec<i32>,
}

#[derive(Serialize, JsonSchema)]
struct FixCondition {
    /// `no-leader`; `dangerous` if the fix can delete messages, open access or cut off a node; or
    /// `other` for something that only the operator knows.
    kind: String,
    summary: String,
}

#[derive(Serialize, JsonSchema)]
struct ProblemSubjects {
    count: u64,
    /// The first 100.
    objects: Vec<ProblemSubject>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct ProblemSubject {
    /// `cluster`, `node`, `topic`, `partition`, `replicas`, `config`, `setting`, `principal`,
    /// `file` or `other`.
    kind: String,
    /// For people.
    name: String,
    /// As commands accept it, such as `broker:2`. Null if it is no object of the metadata.
    object: Option<String>,
    /// The IDs of the nodes that it is, or is on.
    nodes: Vec<NodeId>,
    #[serde(flatten)]
    details: Option<SubjectDetails>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SubjectDetails {
    topic: String,
    partition: i32,
    /// The key of a config or a setting.
    key: String,
    principal: String,
    /// Where it happened, if the problem is an event.
    event_offset: i64,
    /// Its path in the tree.
    path: String,
    /// What is wrong with it.
    summary: String,
    file: String,
    position: u64,
    offset: i64,
}
