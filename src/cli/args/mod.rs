//! Arguments that several commands share.

pub(crate) mod choose_copy;
pub(crate) mod fail_on;
pub(crate) mod global;
pub(crate) mod node_config;
pub(crate) mod selection;
pub(crate) mod when;
