//! Objects, their fields, and what is derived from a state.

#[cfg(feature = "cli")]
pub(crate) mod broker_configs;
pub(crate) mod effective_configs;
pub(crate) mod every_kind;
mod reported_configs;
