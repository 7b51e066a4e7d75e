//! Copies that could not be read, which any verdict about the others must mention.

use crate::error::{Denied, Error, Place};
use serde::Serialize;
use std::io;
use std::path::{Path, PathBuf};

/// A copy that was not read, or a directory where one may be.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) struct Unread {
    pub(super) path: String,
    pub(super) why: String,
}

impl Unread {
    /// One that does not open.
    pub(super) fn of(error: &Error) -> Self {
        let place = match error.place() {
            place if *place == Place::default() => String::new(),
            place => format!("{place}: "),
        };
        let words = error.to_string();
        Self {
            path: place.trim_end_matches(": ").to_owned(),
            why: words.strip_prefix(&place).unwrap_or(&words).to_owned(),
        }
    }

    /// A directory that the user has no permission to list.
    pub(super) fn closed(folder: &Path) -> Self {
        let refused = io::ErrorKind::PermissionDenied.into();
        let why = Denied::of(&refused, folder).map(|denied| denied.to_string());
        Self { path: folder.display().to_string(), why: why.unwrap_or_default() + "; a copy may be there" }
    }

    pub(super) fn words(&self) -> String {
        format!("{}: {}", self.path, self.why)
    }
}

/// How many are listed individually.
pub(super) const MOST: usize = 20;

/// A warning about unreadable directories, if there are any.
pub(super) fn closed_words(closed: &[PathBuf]) -> Option<String> {
    const NAMED: usize = 5;
    let names = closed.iter().take(NAMED);
    let mut names: Vec<String> = names.map(|folder| folder.display().to_string()).collect();
    let more = closed.len().saturating_sub(NAMED);
    if more > 0 {
        names.push(format!("{more} more"));
    }
    let what = "permission denied, and other copies may be there";
    (!names.is_empty()).then(|| format!("not searched: {} ({what})", names.join(", ")))
}
