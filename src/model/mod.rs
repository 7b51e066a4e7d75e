//! The object model of a cluster: kinds, ids and fields.
//!
//! Objects are defined only here. Tables, the tree, diffs, histories, JSON and the docs are views of this model. The
//! kinds are listed in `kinds.rs` and their fields in `fields`. Records are applied in [`image`](crate::image).

pub mod analysis;
mod change;
mod derived;
mod fields;
mod kinds;
mod object;
mod selector;
mod subject;
mod value;
mod value_writer;

pub(crate) use change::{FieldChange, ObjectChange, diff_fields, for_each_change};
pub use derived::DerivedState;
pub(crate) use fields::files::{SideFile, origin_fields, problem_fields};
pub use fields::{Field, FieldType};
pub use kinds::{Id, Kind, ids};
pub(crate) use kinds::{
    UnknownField, entity_name, find_data, find_data_in_image, ids_in_image, mechanism_name, static_config_ids,
};
pub(crate) use object::{Object, ObjectData};
pub use selector::Selector;
pub(crate) use selector::{NamePattern, SELECTOR_HELP, selected_paths, suggestions};
pub(crate) use subject::{ObjectKey, Subject, TopicNames};
pub use value::Value;
pub(crate) use value::{Fields, NamedValue, ValueBuilder, ValueSink, WriteValue, directory_name, version_range};
pub(crate) use value_writer::{ValueFormat, ValueWriter};
