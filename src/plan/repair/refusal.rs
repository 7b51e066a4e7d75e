//! Why a repair refuses.

use std::fmt::Display;
use std::path::Path;

/// Why a repair is not planned or not applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// A file cannot be read.
    Unreadable,
    /// A symbolic link is in the place of a file or directory.
    Link,
    /// The secrets in the metadata are masked.
    SecretsMasked,
    /// It has records or features on which the repair is not proven.
    Unsupported,
    /// A node or a disk is neither given nor declared lost.
    MissingNodeOrDisk,
    /// The files contradict each other.
    Inconsistent,
    /// Only the operator can decide, with an option.
    NeedsOption,
    /// An option matches nothing.
    InvalidOption,
    /// The repaired cluster would not start.
    WouldNotStart,
    /// The plan file is damaged, or is something else.
    BadPlan,
    /// Another process has locked a log directory.
    KafkaRunning,
    /// Another `apply` has locked a log directory.
    ApplyRunning,
    /// Kafka's user is unknown, or could not use the files.
    WrongOwner,
    /// The directories are not as the plan found them.
    DiskMismatch,
    /// Kafka has started on the new files.
    StartedSinceApply,
    /// A file cannot be written or moved.
    WriteFailed,
}

impl Reason {
    pub(crate) fn refuse(self, message: impl Display, hint: impl Display) -> Refusal {
        Refusal { reason: self, message: message.to_string(), hint: hint.to_string() }
    }
}

/// A repair that is not made. Its texts are not escaped for a terminal.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Refusal {
    /// The kind of obstacle.
    pub reason: Reason,
    /// What is wrong.
    pub message: String,
    /// What to do next.
    pub hint: String,
}

pub(crate) fn refuse_unreadable(path: &Path, reason: impl Display) -> Refusal {
    let hint = "pass the log directories themselves, or a `kraftlens bundle` of each node, as a \
         user who can read them";
    Reason::Unreadable.refuse(format!("{}: {reason}", path.display()), hint)
}

pub(crate) fn refuse_link(path: &Path) -> Refusal {
    let message = format!("{} is a symbolic link, which recovery does not follow", path.display());
    let hint = "if the link is yours, replace it with what it points to; otherwise remove it, and \
         find out who made it";
    Reason::Link.refuse(message, hint)
}
