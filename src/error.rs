//! Why reading cannot continue, always with the place. What is only recorded and read past is a
//! [`Problem`](crate::problem::Problem) instead.

mod denied;

pub use denied::Denied;

use crate::ids::{Offset, Position};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The result of everything that can fail permanently.
pub type Result<T> = std::result::Result<T, Error>;

/// Where something is: a file, a byte in it, an offset of the log, as far as they are known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    /// The file, as the user named it or as it was found from there.
    pub file: Option<Arc<Path>>,
    /// The byte in the file.
    pub position: Option<Position>,
    /// The offset in the log (in a checkpoint: inside the file).
    pub offset: Option<Offset>,
}

impl Place {
    /// A file as a whole.
    pub fn file(path: impl Into<Arc<Path>>) -> Self {
        Self { file: Some(path.into()), ..Self::default() }
    }

    /// The same place, at this byte.
    pub fn at(mut self, position: Position) -> Self {
        self.position = Some(position);
        self
    }

    /// The same place, at this offset.
    pub fn offset(mut self, offset: Offset) -> Self {
        self.offset = Some(offset);
        self
    }
}

/// The parts that are known, in the form `file, byte 61, offset 7`. Names are escaped by whoever
/// prints to a terminal.
impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut comma = "";
        if let Some(file) = &self.file {
            write!(f, "{}", file.display())?;
            comma = ", ";
        }
        if let Some(position) = self.position {
            write!(f, "{comma}byte {position}")?;
            comma = ", ";
        }
        if let Some(offset) = self.offset {
            write!(f, "{comma}offset {offset}")?;
        }
        Ok(())
    }
}

/// Reading cannot continue.
#[derive(Debug)]
pub struct Error {
    kind: ErrorKind,
    place: Place,
}

/// What stopped the reader.
#[derive(Debug)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The operating system refused.
    Io(std::io::Error),
    /// The user who asks may not read it.
    Denied(Denied),
    /// The input is something else than a metadata log or snapshot.
    NotMetadata {
        /// What it is, in words: "a producer state snapshot".
        what: String,
        /// What to open instead.
        hint: String,
    },
    /// A directory holds no metadata directory near its top.
    NoMetadata,
    /// Several metadata directories are available and the command takes one.
    SeveralMetadata {
        folders: Vec<PathBuf>,
        /// Directories that the user who asks may not look into: more may be there.
        closed: Vec<PathBuf>,
    },
    /// Several copies that are not of one log, and the command reads one.
    Undecided {
        /// In words, without a full stop.
        why: String,
        /// Their metadata directories, each with what sets it apart.
        choices: Vec<(PathBuf, String)>,
    },
    /// A record schema is not what the loader knows.
    Schema(String),
    /// A path of the node tree that names nothing.
    NoSuchNode(String),
    /// Words of the command line that make no sense together.
    Usage(String),
    /// A moment before the earliest state that the files hold.
    OutOfReach(String),
    /// The log was cut, or another is in its place, since it was read.
    Replaced,
    /// Files went or were renamed while the directory was being read, more often than is tried.
    Unsteady,
}

impl Error {
    /// An error at a place.
    pub fn new(kind: ErrorKind, place: Place) -> Self {
        Self { kind, place }
    }

    /// An operating system error on a file that was to be read.
    pub fn io(error: std::io::Error, path: &Path) -> Self {
        let kind = match Denied::of(&error, path) {
            Some(denied) => ErrorKind::Denied(denied),
            None => ErrorKind::Io(error),
        };
        Self::new(kind, Place::file(path))
    }

    /// What the user who asks may not read, when that is all.
    pub fn denied(&self) -> Option<&Denied> {
        match &self.kind {
            ErrorKind::Denied(denied) => Some(denied),
            _ => None,
        }
    }

    /// The same error at another place.
    pub fn with_place(mut self, place: Place) -> Self {
        self.place = place;
        self
    }

    /// The same with another hint, if it is of a kind that has one.
    pub(crate) fn with_hint(mut self, other: String) -> Self {
        if let ErrorKind::NotMetadata { hint, .. } = &mut self.kind {
            *hint = other;
        }
        self
    }

    /// Whether there is nothing at a path.
    #[cfg(feature = "cli")]
    pub(crate) fn is_nowhere(&self) -> bool {
        matches!(&self.kind, ErrorKind::Io(error) if error.kind() == std::io::ErrorKind::NotFound)
    }

    /// What stopped the reader.
    pub fn kind(&self) -> &ErrorKind {
        &self.kind
    }

    /// Where.
    pub fn place(&self) -> &Place {
        &self.place
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.place != Place::default() {
            write!(f, "{}: ", self.place)?;
        }
        match &self.kind {
            ErrorKind::Io(error) => error.fmt(f),
            ErrorKind::Denied(denied) => denied.fmt(f),
            ErrorKind::NotMetadata { what, .. } => {
                write!(f, "{what}, not a metadata log or snapshot")
            }
            ErrorKind::NoMetadata => {
                f.write_str("no metadata log or snapshot here or in log directories up to three levels down")
            }
            ErrorKind::SeveralMetadata { folders, .. } => {
                write!(f, "found {} metadata directories; choose one", folders.len())
            }
            ErrorKind::Undecided { why, .. } => write!(f, "{why}; choose one"),
            ErrorKind::Schema(what) => write!(f, "record schema: {what}"),
            ErrorKind::NoSuchNode(path) => write!(f, "no such entry: {path}"),
            ErrorKind::Usage(what) | ErrorKind::OutOfReach(what) => f.write_str(what),
            ErrorKind::Replaced => f.write_str("the log changed after it was read"),
            ErrorKind::Unsteady => f.write_str("the directory keeps changing while it is read: copy it first"),
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match &self.kind {
            ErrorKind::Io(error) => Some(error),
            _ => None,
        }
    }
}
