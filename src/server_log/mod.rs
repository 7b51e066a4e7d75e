//! What a server log says: its runs, its failures, and what the files show about their causes.

pub(crate) mod catalog;
pub(crate) mod causes;
pub(crate) mod confirmation;
mod facts;
pub(crate) mod incidents;
pub(crate) mod inquiry;
mod layout;
mod named_values;
mod peers;
pub(crate) mod reading;
pub(crate) mod witness;

pub use catalog::{KnownMessage, MessageKind, PossibleCause, known_messages};
pub(crate) use causes::Checked;
pub(crate) use incidents::{Entries, Incident, LogHistory, Obstacle, Zone};
pub use layout::{LogTime, UtcOffset};
pub use reading::{
    EarlierCause, LogLine, LoggedFailure, NodeRun, RunEnding, ServerLog, Strength, Subjects, Timing,
};
pub(crate) use reading::{Purpose, ServerLogReader};

use regex::{Regex, RegexBuilder};

/// Compiles a constant pattern whose classes are ASCII.
fn compile(pattern: &str) -> Regex {
    RegexBuilder::new(pattern).unicode(false).build().expect("the pattern is a valid constant")
}
