//! The object model of a cluster: kinds, IDs and fields.
//!
//! Objects are defined only here, with their kinds in `kind.rs` and their fields in `fields`.
//! Tables, the tree, diffs, histories, JSON and the docs are all views of this model. Records are
//! applied in [`image`](crate::image).

pub mod access;
pub mod availability;
mod derived;
pub mod effective_configs;
mod fields;
mod id;
mod kind;
pub(crate) mod known;
mod lifetime;
mod lookup;
pub mod nodes;
mod object;
mod selector;
mod value;

pub use derived::DerivedState;
pub(crate) use derived::state_with_elections;
pub use fields::diff::FieldChange;
pub(crate) use fields::diff::{compare_secrets, diff_fields, have_identical_record};
pub(crate) use fields::origin::origin_fields;
pub(crate) use fields::problems::problem_fields;
#[cfg(test)]
pub(crate) use fields::problems::{PROBLEM, REQUIRED_PROBLEM_FIELDS};
pub(crate) use fields::{Column, UnknownField, find_field};
pub use fields::{Field, FieldType};
pub use id::Id;
pub(crate) use id::{mechanism_dir_name, quota_entity_name};
pub use kind::Kind;
pub use lifetime::Lifetime;
pub(crate) use lifetime::{DeletedTopic, LifetimeFocus, Lifetimes};
pub use lookup::ids;
pub(crate) use lookup::{find_data_in_image, ids_in_image, static_config_ids};
pub use object::Object;
pub(crate) use object::ObjectData;
pub(crate) use object::changes::{ObjectChange, for_each_changed_object};
pub use object::configs::{ConfigValue, DynamicConfig};
pub(crate) use object::partition_update::{PartitionUpdate, UpdatedField};
pub(crate) use object::possible::PossibleValues;
pub(crate) use object::replica::{Replica, ReplicaState};
pub use object::side_file::SideFile;
pub(crate) use object::unknown::{OLDER_SNAPSHOT_HELP, UnknownPast};
pub(crate) use selector::subject::{AclPattern, KnownSubjects, ObjectKey, RecordSubject};
pub(crate) use selector::suggest::{NameHint, suggest_names};
pub use selector::{NamePattern, Selector};
pub(crate) use selector::{SELECTOR_HELP, find_topic};
pub(crate) use value::writer::{ValueFormat, ValueWriter};
pub use value::{Fields, NamedValue, Value};
pub(crate) use value::{ValueSink, WriteValue, format_version_range, reserved_directory_name};
