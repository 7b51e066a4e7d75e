//! Errors that say nothing about a file: this process has run out of descriptors, of memory, or of
//! its budget for an archive.
//!
//! Hundreds of readers take a file that they cannot read for a missing or damaged one, as Kafka
//! would. So such an error is caught here, at the system call, and never reaches them.

use super::UnreadReason;
use crate::base::error::Error;
use rustix::io::Errno;
use std::io;
use std::path::Path;
use std::sync::OnceLock;

/// Ends the process, after an error that is in its first argument.
pub(crate) type ExhaustionHandler = fn(&io::Error) -> !;

static HANDLER: OnceLock<ExhaustionHandler> = OnceLock::new();

/// Only the first call counts. Without a handler, these errors are returned like any other.
pub(crate) fn set_exhaustion_handler(handler: ExhaustionHandler) {
    HANDLER.get_or_init(|| handler);
}

/// Passes the result of a system call on, unless it is EMFILE, ENFILE or ENOMEM.
pub(super) fn checked<T>(result: io::Result<T>) -> io::Result<T> {
    if let Err(error) = &result
        && matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE | Errno::NOMEM))
        && let Some(handler) = HANDLER.get()
    {
        handler(error);
    }
    result
}

/// Gives up on a file of the metadata, because the budget of its archive has run out. Any answer
/// from the part that was read would blame the node for the rest.
pub(crate) fn stop_at_limit(path: &Path) -> Error {
    let error = Error::io(io::Error::other(UnreadReason::OverLimit), path);
    if let Some(handler) = HANDLER.get() {
        handler(&io::Error::new(io::ErrorKind::QuotaExceeded, error.to_string()));
    }
    error
}
