//! Fatal errors and their locations. Anything that reading can continue past is a
//! [`Problem`](crate::base::problem::Problem) instead.

mod denied;

pub use denied::PermissionDenied;

use crate::base::ids::{Offset, Position};
use crate::base::text::without_errno;
use itertools::Itertools as _;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The result of an operation that can fail with an [`Error`].
pub type Result<T> = std::result::Result<T, Error>;

/// A location: file, byte position and log offset, each optional.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Location {
    /// The path that the user gave, or one derived from it.
    pub file: Option<Arc<Path>>,
    /// The byte in the file.
    pub position: Option<Position>,
    /// The log offset, or the file-local offset in a snapshot.
    pub offset: Option<Offset>,
}

impl Location {
    /// A byte of a file, and the offset there.
    pub(crate) fn new(path: &Arc<Path>, position: Position, offset: Offset) -> Self {
        Self { file: Some(Arc::clone(path)), position: Some(position), offset: Some(offset) }
    }

    /// A file as a whole.
    pub(crate) fn file(path: impl Into<Arc<Path>>) -> Self {
        Self { file: Some(path.into()), ..Self::default() }
    }

    /// The same location, at this byte.
    pub(crate) fn with_position(self, position: Position) -> Self {
        Self { position: Some(position), ..self }
    }
}

/// Formats the known parts as `file, byte 61, offset 7`. The caller must escape names for a
/// terminal.
impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = self.file.as_ref().map(|file| file.display().to_string());
        let position = self.position.map(|position| format!("byte {position}"));
        let offset = self.offset.and_then(Offset::known).map(|offset| format!("offset {offset}"));
        f.write_str(&[file, position, offset].into_iter().flatten().join(", "))
    }
}

/// Reading cannot continue.
#[derive(Debug)]
pub struct Error {
    kind: ErrorKind,
    location: Location,
}

/// What stopped the reader.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An I/O error.
    #[error("{}", without_errno(.0))]
    Io(std::io::Error),
    /// The current user lacks read permission.
    #[error("{0}")]
    PermissionDenied(PermissionDenied),
    /// The input is not a metadata log or snapshot.
    #[error("{actual_content}, not a metadata log or snapshot")]
    NotMetadata {
        /// A description, such as "a producer state snapshot".
        actual_content: String,
        /// What to open instead.
        hint: String,
    },
    /// No metadata directory was found.
    #[error("no metadata log or snapshot found here or in any subdirectory")]
    NoMetadata,
    /// There are segments, and the name of their snapshot does not say where it ends.
    #[error("this snapshot was renamed, so it is unknown where the segments continue it")]
    SnapshotWithoutOffset,
    /// Several metadata directories are available and the command takes one.
    #[error("found {} metadata directories; choose one", .dirs.len())]
    MultipleMetadataDirs {
        /// The candidates.
        dirs: Vec<PathBuf>,
        /// Directories that the current user cannot list, which may contain more.
        unreadable_dirs: Vec<PathBuf>,
    },
    /// The command reads one log, but the copies found are not of the same log.
    #[error("{reason}; choose one")]
    AmbiguousCopies {
        /// The reason, without a full stop.
        reason: String,
        /// Their metadata directories, each with what sets it apart.
        choices: Vec<(PathBuf, String)>,
    },
    /// A record schema is invalid or unsupported.
    #[error("record schema: {0}")]
    InvalidSchema(String),
    /// Invalid or conflicting command-line arguments.
    #[error("{0}")]
    Usage(String),
    /// The requested offset or time precedes the earliest available state.
    #[error("{0}")]
    MomentUnavailable(String),
    /// The requested offset has not been written yet.
    #[error("{0}")]
    OffsetPastEnd(String),
    /// The requested offset or time precedes the oldest snapshot, and the records do not show all
    /// of the state there.
    #[error("{0}")]
    MomentPartlyKnown(String),
    /// The log was truncated or replaced after it was read.
    #[error("the log changed after it was read")]
    LogReplaced,
    /// Files were deleted or renamed during every attempt to read the directory.
    #[error("the directory keeps changing while it is being read; copy it first")]
    DirKeepsChanging,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, location: Location) -> Self {
        Self { kind, location }
    }

    /// Wraps an I/O error from reading `path`.
    pub(crate) fn io(error: std::io::Error, path: &Path) -> Self {
        let kind = match PermissionDenied::from_io_error(&error, path) {
            Some(denied) => ErrorKind::PermissionDenied(denied),
            None => ErrorKind::Io(error),
        };
        Self::new(kind, Location::file(path))
    }

    /// An input that cannot be used as it is. The next step is part of the message, so that lists
    /// of unread inputs show it too.
    pub(crate) fn unusable(problem: &str, next_step: &str, location: Location) -> Self {
        let error = std::io::Error::other(format!("{problem}; {next_step}"));
        Self::new(ErrorKind::Io(error), location)
    }

    /// Returns the details if this is a permission error.
    pub(crate) fn as_permission_denied(&self) -> Option<&PermissionDenied> {
        match &self.kind {
            ErrorKind::PermissionDenied(denied) => Some(denied),
            _ => None,
        }
    }

    /// The same error at another location.
    pub(crate) fn with_location(self, location: Location) -> Self {
        Self { location, ..self }
    }

    /// Whether the error is that a path does not exist.
    pub(crate) fn is_not_found(&self) -> bool {
        matches!(&self.kind, ErrorKind::Io(error) if error.kind() == std::io::ErrorKind::NotFound)
    }

    /// What went wrong.
    pub fn kind(&self) -> &ErrorKind {
        &self.kind
    }

    pub(crate) fn location(&self) -> &Location {
        &self.location
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.location != Location::default() {
            write!(f, "{}: ", self.location)?;
        }
        self.kind.fmt(f)
    }
}

impl std::error::Error for Error {}
