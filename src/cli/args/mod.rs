//! Arguments that several commands share.

pub(crate) mod at_flag;
pub(crate) mod config_files;
pub(super) mod contradictions;
pub(crate) mod fail_on;
pub(crate) mod input_path;
pub(crate) mod list_operands;
pub(crate) mod max_age;
pub(crate) mod object_name;
pub(crate) mod open_input;
pub(crate) mod operands;
pub(crate) mod period;
pub(crate) mod query;
pub(crate) mod selection;
pub(crate) mod server_properties;
