//! Objects, their fields, and what is derived from a state.

#[cfg(feature = "cli")]
mod applied_configs;
#[cfg(feature = "cli")]
pub(crate) mod broker_configs;
#[cfg(feature = "cli")]
mod described_configs;
pub(crate) mod effective_configs;
pub(crate) mod every_kind;
mod reported_configs;
#[cfg(feature = "cli")]
mod spellings;
#[cfg(feature = "cli")]
mod update_modes;
