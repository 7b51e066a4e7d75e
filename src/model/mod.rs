//! The object model of a cluster: kinds, ids and fields.
//!
//! Objects are defined only here. Tables, the tree, diffs, histories, JSON and the docs are views of this model. The
//! kinds are listed in `kinds.rs` and their fields in `fields`. Records are applied in [`image`](crate::image).

mod about;
mod change;
mod derived;
mod fields;
mod kinds;
mod line;
mod object;
mod query;
mod value;

pub use about::{About, Guarded, ObjectKey, TopicNames};
pub use change::{FieldChange, ObjectChange, changes, compare};
pub use derived::Derived;
pub use fields::files::{SideFile, file_kind, origin_fields, place_fields, problem_fields};
pub use fields::{Field, Type};
pub use kinds::{Id, Kind, NoField, entity_name, find, find_in, ids, ids_in, mechanism_name, static_configs};
pub use line::{Form, Line};
pub use object::{Object, Part};
pub use query::{Name, OBJECTS, Query, near, paths};
pub use value::{Fields, Keep, Named, Put, Sink, TextLine, Value, directory_name, version_range};
