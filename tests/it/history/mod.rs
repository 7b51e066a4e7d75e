//! The history of clusters and objects, and the activity of a log.

pub(crate) mod cluster;
pub(crate) mod log_activity;
#[cfg(feature = "cli")]
pub(crate) mod object;

#[cfg(feature = "cli")]
mod coverage;
#[cfg(feature = "cli")]
mod hindsight;
#[cfg(feature = "cli")]
mod incidents;
#[cfg(feature = "cli")]
mod one_story;
#[cfg(feature = "cli")]
mod partial_answers;
#[cfg(feature = "cli")]
mod partial_pages;
#[cfg(feature = "cli")]
mod passes;
#[cfg(feature = "cli")]
mod past;
#[cfg(feature = "cli")]
mod postmortem;
#[cfg(feature = "cli")]
mod rewind;
#[cfg(feature = "cli")]
mod same_answers;
#[cfg(feature = "cli")]
mod same_facts;
#[cfg(feature = "cli")]
mod selections;
#[cfg(feature = "cli")]
mod series;
#[cfg(feature = "cli")]
mod silences;
#[cfg(feature = "cli")]
mod time_zone;
#[cfg(feature = "cli")]
mod whole_past;
