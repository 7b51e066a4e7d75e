//! A point at which a cluster gave up its log, and continued with another under the same id.

use crate::base::ids::{Offset, Timestamp};
use crate::base::text::HumanTime;
use crate::log::{Log, Moment};
use serde::Serialize;
use std::fmt;
use std::sync::Arc;

/// A restore, a wipe or a repair. What the former log had committed did happen, although its
/// offsets may have been used again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Reset {
    pub kind: ResetKind,
    /// The time of the last known record of the former log.
    pub from: Timestamp,
    /// The time of the first known record after the reset.
    pub to: Timestamp,
    /// The last known offset of the former log.
    pub former_last_offset: Offset,
    /// The first offset that is known to have been written after the reset.
    pub first_offset: Offset,
}

/// How a log was given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ResetKind {
    /// The cluster was restored to the state just before `firstOffset`.
    RolledBack,
    /// The cluster began again at offset 0.
    StartedOver,
    /// One of those two. No copy has the first records after it.
    Replaced,
    /// A recovery plan was applied.
    Repaired,
}

/// The log that a cluster had before a reset.
#[derive(Clone, Debug)]
pub(crate) struct FormerLog {
    pub reset: Reset,
    pub log: Arc<Log>,
}

impl Reset {
    /// Whether the state at this moment is in the former log. An offset that was used twice means
    /// the later record.
    pub(crate) fn is_after(&self, moment: Moment) -> bool {
        match moment {
            Moment::Offset(offset) => offset < self.first_offset,
            Moment::Time(time) => time < self.to,
        }
    }

    /// The name of its event in JSON and CSV.
    pub(crate) fn event_name(&self) -> &'static str {
        match self.kind {
            ResetKind::RolledBack => "log-rolled-back",
            ResetKind::StartedOver => "log-started-over",
            ResetKind::Replaced => "log-replaced",
            ResetKind::Repaired => "log-repaired",
        }
    }
}

/// A clause in lower case, with the period in which it happened.
impl fmt::Display for Reset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the metadata log ")?;
        match self.kind {
            ResetKind::RolledBack => {
                write!(f, "was rolled back to offset {}", self.first_offset.plus(-1))?;
            }
            ResetKind::StartedOver => f.write_str("started over from scratch")?,
            ResetKind::Replaced => f.write_str("was rolled back or started over")?,
            ResetKind::Repaired => f.write_str("was replaced by a recovery plan")?,
        }
        write!(f, " between {} and {}", HumanTime(self.from), HumanTime(self.to))?;
        write!(f, ", after it had reached offset {}", self.former_last_offset)
    }
}
