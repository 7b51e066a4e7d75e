//! What a server log says: its runs, its failures, and what the files show about their causes.

mod answer;
mod catalog;
mod confirmation;
mod incidents;
mod named_values;
mod peers;
mod reading;
mod witness;

pub(crate) use answer::{Audited, ServerLogAnswer};
pub use catalog::{KnownMessage, MessageKind, PossibleCause, known_messages};
pub(crate) use incidents::{Entries, Incident, LogHistory, Obstacle, Zone};
pub(crate) use reading::ServerLogReader;
pub use reading::{
    EarlierCause, LogLine, LogTime, LoggedFailure, NodeRun, RunEnding, ServerLog, Strength,
    Subjects, Timing, UtcOffset,
};
pub(crate) use witness::CauseAnswer;
