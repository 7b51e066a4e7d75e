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

pub use change::{FieldChange, ObjectChange, diff_fields, for_each_change};
pub use derived::DerivedState;
pub use fields::files::{SideFile, file_kind_name, location_fields, origin_fields, problem_fields};
pub use fields::{Field, FieldType};
pub use kinds::{
    Id, Kind, UnknownField, entity_name, find_data, find_data_in_image, ids, ids_in_image, mechanism_name,
    static_config_ids,
};
pub use object::{Object, ObjectData};
pub use selector::{NamePattern, SELECTOR_HELP, Selector, selected_paths, suggestions};
pub use subject::{AclPattern, ObjectKey, Subject, TopicNames};
pub use value::{
    Fields, NamedValue, TextLine, Value, ValueBuilder, ValueSink, WriteValue, directory_name, version_range,
};
pub use value_writer::{ValueFormat, ValueWriter};
