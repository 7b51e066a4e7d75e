//! What becomes of each file that a search meets: it is used, it is not ours, or it is ours and
//! was not read.
//!
//! A file that was not read may contradict all others, so no check passes beside one. Jars,
//! documentation and rotated logs cannot, and installations and tickets are full of those.

use super::file_type::{FileContent, sniff_content, sniff_renamed_file};
use super::search::{BUNDLE_TOP_FILES, may_be_config};
use crate::base::problem::Severity;
use crate::base::text::without_errno;
use crate::log::batch::header::BatchHeader;
use crate::log::file::{FileKind, describe_leftover, file_name};
use crate::log::side_files::MetaProperties;
use crate::source::{Storage, UnreadReason, decompress_head, decompressed_name, is_tar};
use std::path::Path;

const SUPPORTED_SUFFIXES: [&str; 6] = [".tar", ".tgz", ".tar.gz", ".tzst", ".tar.zst", ".zip"];
const UNSUPPORTED_SUFFIXES: [&str; 5] = [".txz", ".tbz", ".tbz2", ".7z", ".rar"];
/// These may be a tar or a single file.
const COMPRESSION_SUFFIXES: [&str; 6] = [".gz", ".zst", ".xz", ".bz2", ".lz4", ".lzma"];
/// What encryption or an unfinished download appends to the name of an archive.
const WRAPPER_SUFFIXES: [&str; 6] = [".gpg", ".pgp", ".age", ".enc", ".part", ".crdownload"];

/// Enough for one block of zstd.
const HEAD_BYTES: u64 = 129 << 10;
const TAR_HEADER_BYTES: u64 = 512;

/// The fate of a file that is not used as a segment or snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    /// It is searched in turn, and then judged by [`find_archive_fault`].
    Archive,
    /// Only the nodes show whether it is used.
    Config,
    BundleManifest,
    /// A `meta.properties` that says whose the files beside it are.
    Identity,
    /// It is read only on request.
    ServerLog,
    NotOurs,
    /// With the reason, and what to do.
    NotRead(String),
}

impl Fate {
    pub(super) fn of(storage: &Storage, path: &Path) -> Self {
        if BUNDLE_TOP_FILES.contains(&&*file_name(path)) {
            Self::BundleManifest
        } else if may_be_config(path) {
            Self::Config
        } else if path.ends_with("meta.properties") {
            Self::of_meta_properties(storage, path)
        } else if storage.is_non_regular(path) {
            // Opening a pipe could block forever.
            Self::NotOurs
        } else if let Some(fate) = Self::of_archive(storage, path) {
            fate
        } else if is_named_like_log_file(path) {
            Self::of_unused_log_file(storage, path)
        } else if is_server_log(storage, path) {
            Self::ServerLog
        } else {
            Self::NotOurs
        }
    }

    fn of_meta_properties(storage: &Storage, path: &Path) -> Self {
        if has_identity(storage, path) {
            return Self::Identity;
        }
        Self::NotRead("no cluster.id or node.id can be read from it; copy it again".to_owned())
    }

    /// `None` for any other file. A zip counts only if it is named so, since jars and office
    /// documents are zips too.
    fn of_archive(storage: &Storage, path: &Path) -> Option<Self> {
        let is_nested = storage.archive().is_some();
        let is_wrapped =
            has_suffix(path, &WRAPPER_SUFFIXES) && is_named_like_archive(&path.with_extension(""));

        let is_supported = if is_named_like_archive(path) || is_bare_tar(storage, path) {
            true
        } else if is_wrapped || has_suffix(path, &UNSUPPORTED_SUFFIXES) {
            false
        } else if has_suffix(path, &COMPRESSION_SUFFIXES) {
            let (head, _) = storage.head_and_size(path, HEAD_BYTES).unwrap_or_default();
            let content = decompress_head(&head, TAR_HEADER_BYTES);
            // On disk, a compressed segment or snapshot is read as a loose file.
            let has_batch = BatchHeader::parse(&content).is_ok_and(|header| header.magic == 2);
            if !(content.is_empty() || is_tar(&content) || (has_batch && is_nested)) {
                return None;
            }
            is_tar(&content)
        } else {
            return None;
        };

        if is_supported && !is_nested {
            return Some(Self::Archive);
        }
        if is_named_like_text(path) {
            return Some(Self::NotOurs);
        }
        let reason = if is_nested {
            "an archive inside an archive cannot be opened; unpack the outer one"
        } else {
            "this archive is damaged or in an unsupported format; unpack it"
        };
        Some(Self::NotRead(reason.to_owned()))
    }

    fn of_unused_log_file(storage: &Storage, path: &Path) -> Self {
        let file = match sniff_renamed_file(storage, path) {
            Ok(file) => file,
            Err(error) if UnreadReason::of_io(&error) == Some(&UnreadReason::TopicData) => {
                return Self::NotOurs;
            }
            Err(error) => return Self::NotRead(without_errno(&error)),
        };

        // Kafka leaves a segment empty until its first write.
        let is_new_segment = storage.size(path) == Some(0) && has_suffix(path, &[".log"]);
        let is_bootstrap = file.kind == FileKind::Bootstrap;
        if is_new_segment || is_bootstrap || file.content == FileContent::DataTopicLog {
            return Self::NotOurs;
        }
        Self::NotRead(format!("it is {}; copy it again", file.content.description()))
    }
}

/// Why the archive at `path` could not be fully examined. `storage` is what it was opened as.
/// `has_logs` says whether it has any metadata, with which other damage to it is reported.
pub(super) fn find_archive_fault(storage: &Storage, path: &Path, has_logs: bool) -> Option<String> {
    if !has_logs && is_named_like_text(path) {
        return None;
    }
    let Some(archive) = storage.archive() else {
        let content = sniff_content(storage, path).unwrap_or(FileContent::Unknown);
        let fault = match content {
            FileContent::Empty => "it is empty",
            _ => "it does not begin like a tar or zip",
        };
        return Some(format!("{fault}; copy it again"));
    };
    if let Some(reason) = &archive.sealed_member_reason {
        return Some(format!("{reason}; unpack it"));
    }
    if has_logs {
        return None;
    }

    let defects = storage.archive_defects(path);
    if let Some(damage) = defects.stored().iter().find(|it| it.severity == Severity::Error) {
        return Some(format!("{} ({}); copy it again", damage.summary, damage.code));
    }
    if archive.is_compressed_file() && is_named_like_archive(path) {
        return Some("what it contains does not begin like a tar; copy it again".to_owned());
    }
    let is_empty = storage.list(archive.path()).is_ok_and(|members| members.is_empty());
    is_empty.then(|| "the archive is empty; copy it again".to_owned())
}

/// Whether a `meta.properties` names a cluster or a node.
pub(in crate::log) fn has_identity(storage: &Storage, path: &Path) -> bool {
    let file = MetaProperties::load(storage, path).ok().flatten();
    file.is_some_and(|file| file.cluster_id.is_some() || file.node_id.is_some())
}

/// Whether a file has the extension of an archive that can be opened.
pub(crate) fn is_named_like_archive(path: &Path) -> bool {
    has_suffix(path, &SUPPORTED_SUFFIXES)
}

/// Whether a file without an extension is a tar, as after `kubectl exec ... tar c > node1`.
fn is_bare_tar(storage: &Storage, path: &Path) -> bool {
    // This also excludes `.lock`, since opening it would drop the lock of `apply`.
    if file_name(path).contains('.') {
        return false;
    }
    let (head, _) = storage.head_and_size(path, TAR_HEADER_BYTES).unwrap_or_default();
    is_tar(&head)
}

fn has_suffix(path: &Path, suffixes: &[&str]) -> bool {
    let name = file_name(path).to_ascii_lowercase();
    // A repeated download or a split archive ends in a number.
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
    suffixes.iter().any(|it| name.ends_with(it) || stem.ends_with(it))
}

/// A segment or snapshot, but not its checksum, or what Kafka is about to delete.
fn is_named_like_log_file(path: &Path) -> bool {
    let plain = decompressed_name(path);
    let name = file_name(&plain);
    let is_named = match plain.extension().and_then(|extension| extension.to_str()) {
        Some("log") => FileKind::find_in_name(&name).is_some(),
        Some("checkpoint") => !name.ends_with("bootstrap.checkpoint"),
        _ => false,
    };
    is_named && describe_leftover(&name).is_none()
}

/// `server.log.2026-03-01-14.gz`, but not `kafka-logs.tgz`, which may be a log directory.
fn is_named_like_text(path: &Path) -> bool {
    const PARTS: [&str; 6] = [".log.", ".log-", ".out.", ".txt.", ".json.", "-site-docs."];
    let name = file_name(path);
    let stem = name.split('.').next().unwrap_or_default();
    let undated = stem.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-');

    (matches!(undated, "syslog" | "messages") || PARTS.iter().any(|part| name.contains(part)))
        && !name.contains("metadata")
        && FileKind::find_in_name(&name).is_none()
}

/// Whether a file is Kafka's `server.log`, or has the same lines, like the log of a pod.
fn is_server_log(storage: &Storage, path: &Path) -> bool {
    const FIRST_LINES_BYTES: u64 = 16 << 10;
    let name = file_name(path);
    if name.ends_with("server.log") {
        return storage.size(path) > Some(0);
    }
    if ![".log", ".out", ".txt"].iter().any(|suffix| name.ends_with(suffix)) {
        return false;
    }

    let (head, _) = storage.head_and_size(path, FIRST_LINES_BYTES).unwrap_or_default();
    memchr::memmem::find(&head, b" (kafka.").is_some()
}
