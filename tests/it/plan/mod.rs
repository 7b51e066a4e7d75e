//! One answer for the whole cluster, and a plan that is safe.

pub(crate) mod backup_first;
pub(crate) mod backups;
mod busybox;
mod cases;
mod exceptions;
mod fault_pairs;
#[cfg(feature = "cli")]
mod printed_commands;
mod retention_overrides;
pub(crate) mod revert;
#[cfg(feature = "cli")]
mod same_answer;
pub(crate) mod starts;
mod steps;
pub(crate) mod stops;
