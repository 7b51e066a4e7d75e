//! Whether the screen keeps up with a running node, and whether that node still runs.

use super::context::Context;
use crate::base::ids::Timestamp;
use crate::base::text::{HumanDuration, HumanTime};
use crate::tui::theme::Status;

/// A running node gets a record twice a second, and an election takes a few seconds.
pub(crate) const MAX_SILENCE_MS: i64 = 5_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Liveness {
    Live,
    /// The user stopped following, or went back in time.
    Paused,
    /// The log has not been read for a while, so nothing is known of the node.
    Behind,
    /// The log does not grow, but the node is not known to have stopped.
    Silent,
    Stopped,
}

impl Liveness {
    /// The state for the header. `last_record` is the time of the newest record on the screen.
    pub(crate) fn describe(self, last_record: Timestamp, now: Timestamp) -> (Status, String) {
        let age = HumanDuration::in_seconds(now.millis_since(last_record).max(0));
        match self {
            Self::Live => (Status::Good, format!("live, last record {age} ago")),
            Self::Paused => (Status::Warning, format!("paused, {age} ago")),
            Self::Behind => (Status::Warning, format!("not up to date, {age} ago")),
            Self::Silent => (Status::Warning, format!("no record for {age}")),
            Self::Stopped => {
                (Status::Error, format!("no record for {age}, and the node has stopped"))
            }
        }
    }
}

/// Why the end of a running node's log is not the present.
pub(crate) fn describe_staleness(
    liveness: Option<Liveness>,
    ctx: &Context,
) -> Option<(Status, String)> {
    let time = HumanTime(ctx.log_position.time?);
    Some(match liveness? {
        Liveness::Stopped => {
            (Status::Error, format!("This node has stopped. Its last record is from {time}."))
        }
        Liveness::Silent => {
            (Status::Warning, format!("This node has received no record since {time}."))
        }
        Liveness::Paused if ctx.log_position.is_end => {
            (Status::Warning, format!("Paused at {time}. Press F to resume."))
        }
        Liveness::Live | Liveness::Behind | Liveness::Paused => return None,
    })
}
