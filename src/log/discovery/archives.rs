//! Which files are archives that may hold a node, and whether they can be opened.
//!
//! One that cannot be opened has to be named, because it may contradict all other files. A
//! compressed server log cannot, and tickets are full of those.

use crate::base::error::Error;
use crate::base::problem::Severity;
use crate::log::DiscoveredPaths;
use crate::log::batch::header::BatchHeader;
use crate::log::file::{FileKind, file_name};
use crate::source::{Storage, decompress_head, is_tar};
use std::io;
use std::path::Path;

const SUPPORTED_SUFFIXES: [&str; 6] = [".tar", ".tgz", ".tar.gz", ".tzst", ".tar.zst", ".zip"];
const UNSUPPORTED_SUFFIXES: [&str; 5] = [".txz", ".tbz", ".tbz2", ".7z", ".rar"];
/// These may be a tar or a single file.
const COMPRESSION_SUFFIXES: [&str; 6] = [".gz", ".zst", ".xz", ".bz2", ".lz4", ".lzma"];

/// Enough for one block of zstd.
const HEAD_BYTES: u64 = 129 << 10;
const TAR_HEADER_BYTES: u64 = 512;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArchiveKind {
    Supported,
    /// It is in another format, or inside another archive.
    Unsupported,
}

impl ArchiveKind {
    /// `None` for any other file. Only a file that is named like an archive counts, since jars and
    /// office documents are zips too.
    pub(super) fn of(storage: &Storage, path: &Path) -> Option<Self> {
        let name = file_name(path).to_ascii_lowercase();
        // A repeated download or a split archive ends in a number.
        let stem = name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
        let has_suffix =
            |suffixes: &[&str]| suffixes.iter().any(|it| name.ends_with(it) || stem.ends_with(it));
        let is_nested = storage.archive().is_some();

        if has_suffix(&SUPPORTED_SUFFIXES) && !is_nested {
            return Some(Self::Supported);
        }
        if has_suffix(&SUPPORTED_SUFFIXES) || has_suffix(&UNSUPPORTED_SUFFIXES) {
            return (!is_named_like_text(path)).then_some(Self::Unsupported);
        }
        if !has_suffix(&COMPRESSION_SUFFIXES) {
            return None;
        }

        let (head, _) = storage.head_and_size(path, HEAD_BYTES).unwrap_or_default();
        let content = decompress_head(&head, TAR_HEADER_BYTES);
        if is_tar(&content) && !is_nested {
            return Some(Self::Supported);
        }
        if content.is_empty() || is_tar(&content) {
            return (!is_named_like_text(path)).then_some(Self::Unsupported);
        }
        // On disk, a compressed segment or snapshot is read as a loose file.
        let has_batch = BatchHeader::parse(&content).is_ok_and(|header| header.magic == 2);
        (has_batch && is_nested).then_some(Self::Unsupported)
    }
}

/// `server.log.2026-03-01-14.gz`, but not `kafka-logs.tgz`, which may be a log directory.
fn is_named_like_text(path: &Path) -> bool {
    const PARTS: [&str; 7] = [".log.", ".log-", ".out.", ".txt.", ".json.", "syslog", "messages"];
    let name = file_name(path);
    PARTS.iter().any(|part| name.contains(part))
        && !name.contains("metadata")
        && FileKind::find_in_name(&name).is_none()
}

impl DiscoveredPaths {
    /// An error for each archive that the search of `path` could not look into. That includes
    /// `path` itself, if it is a damaged archive in which nothing was found.
    pub(crate) fn unread_archive_errors(&self, storage: &Storage, path: &Path) -> Vec<Error> {
        let unsupported = self.unsupported_archives.iter();
        let mut errors: Vec<_> = unsupported.map(|it| unsupported_error(storage, it)).collect();
        if storage.is_file(path) && ArchiveKind::of(storage, path) == Some(ArchiveKind::Unsupported)
        {
            errors.push(unsupported_error(storage, path));
        }

        let defects = storage.archive_defects(path);
        if let Some(damage) = defects.stored().iter().find(|it| it.severity == Severity::Error)
            && !self.has_kafka_data()
            && !is_named_like_text(path)
        {
            let message = format!("{}; copy it again", damage.summary);
            errors.push(Error::io(io::Error::other(message), path));
        }
        errors
    }
}

fn unsupported_error(storage: &Storage, path: &Path) -> Error {
    let message = match storage.archive() {
        Some(_) => "an archive inside an archive cannot be opened; unpack the outer one",
        None => "this archive is damaged or in an unsupported format; unpack it",
    };
    Error::io(io::Error::other(message), path)
}
