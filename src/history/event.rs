//! What a history consists of.

use crate::ids::{NodeId, Offset, Timestamp};
use crate::log::Origin;
use crate::model::{About, FieldChange};

/// What happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The snapshot that the history begins with has it: when it was set is unknown.
    Held,
    Created,
    /// It was changed, or set again to what it was.
    Changed,
    Removed,
    /// A record that did not apply.
    Refused,
    /// A record that applied, at which Kafka's controller would stop all the same.
    AppliedWithWarning,
    /// A record that was not understood.
    Unread,
    /// A record in a batch with a bad CRC, or after damage.
    Untrusted,
    /// A record of a transaction that was aborted.
    Aborted,
    /// A record of a transaction that has no end yet.
    Pending,
    /// A record that is older than the snapshot that the history begins with.
    Earlier,
    /// A snapshot was taken.
    Snapshot,
    /// Offsets are missing: what changed there is unknown.
    Missing,
    /// The log that is followed was cut: events from this offset on do not count any more.
    Cut,
}

impl EventKind {
    /// The word for it in JSON, and the words for people; none where the note says all.
    fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Held => ("held", "was there"),
            Self::Created => ("created", "created"),
            Self::Changed => ("changed", "changed"),
            Self::Removed => ("removed", "removed"),
            Self::Refused => ("refused", "did not apply"),
            Self::AppliedWithWarning => ("warning", "applied, but a controller would refuse it"),
            Self::Unread => ("unread", "not understood, did not apply"),
            Self::Untrusted => ("untrusted", "damaged, did not apply"),
            Self::Aborted => ("aborted", "aborted, did not apply"),
            Self::Pending => ("pending", "pending"),
            Self::Earlier => ("earlier", "has a record"),
            Self::Snapshot => ("snapshot", ""),
            Self::Missing => ("missing", ""),
            Self::Cut => ("cut", ""),
        }
    }

    pub fn name(self) -> &'static str {
        self.words().0
    }

    pub fn readable(self) -> &'static str {
        self.words().1
    }

    /// Whether it is about the object rather than about the log around it.
    pub fn is_of_object(self) -> bool {
        !matches!(self, Self::Snapshot | Self::Missing | Self::Cut)
    }
}

/// One event of a history.
#[derive(Clone, Debug)]
pub struct Event<'a> {
    pub kind: EventKind,
    /// The object that it happened to.
    pub about: About<'a>,
    /// The name of the record's schema, where a record says it.
    pub record: Option<&'static str>,
    /// Where that record is.
    pub origin: Option<Origin>,
    /// Who led the epoch of the record, when the log says.
    pub leader: Option<NodeId>,
    pub fields: Vec<FieldChange>,
    /// What else is to be said, for people.
    pub note: Option<String>,
    /// The offset of the record, or of what the note is about.
    pub offset: Offset,
    /// When, as far as it is known.
    pub time: Option<Timestamp>,
}

impl Event<'_> {
    /// An event of the log around the object.
    pub fn of_log(kind: EventKind, offset: Offset, note: String) -> Self {
        Self {
            kind,
            about: About::default(),
            record: None,
            origin: None,
            leader: None,
            fields: Vec::new(),
            note: Some(note),
            offset,
            time: None,
        }
    }
}
