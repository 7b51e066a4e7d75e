//! JSON schemas for types with custom serialization.

use crate::base::ids::{Timestamp, Uuid};
use crate::base::problem::{Code, Problem};
use crate::model::effective_configs::ConfigSource;
use crate::model::{Fields, Value};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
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
    Problem {"$ref": "tables.json#/$defs/problem"}
}
