//! What becomes of each file that a search meets: it is used, it is not ours, or it is ours and
//! was not read.
//!
//! A file that was not read may contradict all others, so no check passes beside one. Jars,
//! documentation and rotated logs cannot, and installations and tickets are full of those.
//!
//! Its first bytes decide whether a file is an archive, and its members whether it is ours. The
//! name decides only if the members cannot all be listed.

use super::file_type::{FileContent, is_other_text, sniff_content, sniff_renamed_file};
use super::search::{BUNDLE_TOP_FILES, DiscoveredPaths, LOG_DIR_ONLY_FILES, may_be_config};
use crate::base::problem::Severity;
use crate::base::text::without_errno;
use crate::log::batch::header::BatchHeader;
use crate::log::file::{FileKind, describe_leftover, file_name, has_metadata_dir_name};
use crate::log::side_files::MetaProperties;
use crate::log::side_files::config_listing::{
    BUNDLED_DESCRIBED_CONFIGS, LISTING_HEAD_BYTES, has_described_broker,
};
use crate::source::{
    Storage, Survey, UnreadReason, decompress_head, decompressed_name, is_apple_double, is_archive,
    is_compressed_stream, is_packed, is_tar,
};
use std::path::Path;

const SUPPORTED_SUFFIXES: [&str; 6] = [".tar", ".tgz", ".tar.gz", ".tzst", ".tar.zst", ".zip"];
const UNSUPPORTED_SUFFIXES: [&str; 5] = [".txz", ".tbz", ".tbz2", ".7z", ".rar"];
/// These may be a tar or a single file.
const COMPRESSION_SUFFIXES: [&str; 6] = [".gz", ".zst", ".xz", ".bz2", ".lz4", ".lzma"];
/// What encryption, an unfinished download or a backup appends to the name of an archive.
const WRAPPER_SUFFIXES: [&str; 7] =
    [".gpg", ".pgp", ".age", ".enc", ".part", ".crdownload", ".bak"];

/// An archive that is left beside its unpacked files would fail the checks again.
const UNPACK_ADVICE: &str = "unpack it, then remove it or pass only the log directories";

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
    /// The output of `kafka-configs.sh --describe`, or what a bundle has kept of it.
    DescribedConfigs,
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
        } else if may_be_config(path) && storage.survey(path, is_kafka_member) != Survey::Relevant {
            if has_described_configs(storage, path) { Self::DescribedConfigs } else { Self::Config }
        } else if path.ends_with("meta.properties") {
            Self::of_meta_properties(storage, path)
        } else if must_not_open(storage, path) {
            Self::NotOurs
        } else if let Some(fate) = Self::of_archive(storage, path) {
            fate
        } else if is_named_like_log_file(path) {
            Self::of_unused_log_file(storage, path)
        } else if has_described_configs(storage, path) {
            Self::DescribedConfigs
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

    /// `None` for any other file, and for an archive that is not ours.
    fn of_archive(storage: &Storage, path: &Path) -> Option<Self> {
        let is_nested = storage.archive().is_some();
        if !is_nested && is_named_like_archive(path) {
            // It is likely to be needed, so it is unpacked at once.
            return Some(Self::Archive);
        }
        if LOG_DIR_ONLY_FILES.contains(&&*file_name(path)) {
            return None;
        }

        let survey = storage.survey(path, is_kafka_member);
        if !is_ours(path, survey) {
            return None;
        }

        if is_nested {
            let reason = "an archive inside an archive cannot be opened; unpack the outer one, and \
                          pass only the unpacked files";
            return Some(Self::NotRead(reason.to_owned()));
        }
        if !matches!(survey, Survey::NotOpened | Survey::Opaque)
            && !is_compressed_file(storage, path)
        {
            return Some(Self::Archive);
        }
        if survey == Survey::Relevant && !is_named_like_our_archive(&decompressed_name(path)) {
            // On disk, a compressed segment or snapshot is read as a loose file.
            return None;
        }
        let reason =
            format!("this archive is damaged or in an unsupported format; {UNPACK_ADVICE}");
        Some(Self::NotRead(reason))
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

/// Whether a file is an archive that has, or may have, files of Kafka's.
pub(super) fn is_ours(path: &Path, survey: Survey) -> bool {
    match survey {
        Survey::Relevant => true,
        Survey::Unrelated => false,
        Survey::Opaque => !is_named_like_other_data(path),
        Survey::Incomplete => is_named_like_our_archive(path) || has_no_extension(path),
        Survey::NotOpened => is_named_like_our_archive(path),
    }
}

/// Whether the name or the first bytes of a file are those of an archive.
pub(super) fn looks_like_archive(storage: &Storage, path: &Path) -> bool {
    if must_not_open(storage, path) || LOG_DIR_ONLY_FILES.contains(&&*file_name(path)) {
        return false;
    }
    if is_named_like_archive(path) || is_named_like_our_archive(path) {
        return true;
    }
    // The first bytes of such a member are not kept.
    if storage.archive().is_some() {
        return storage.survey(path, is_kafka_member) != Survey::NotOpened;
    }
    is_archive(path)
}

/// Opening a pipe could block forever, and opening `.lock` drops the lock of `apply`.
fn must_not_open(storage: &Storage, path: &Path) -> bool {
    storage.is_non_regular(path) || path.ends_with(".lock")
}

/// Why the archive at `path` could not be fully examined. `storage` is what it was opened as.
/// If `found` has any metadata, other damage to the archive is reported with that.
pub(super) fn find_archive_fault(
    storage: &Storage,
    path: &Path,
    found: &DiscoveredPaths,
) -> Option<String> {
    if !found.has_kafka_data() && is_named_like_other_data(path) {
        return None;
    }
    let Some(archive) = storage.archive() else {
        if storage.head_and_size(path, 2).is_ok_and(|(start, _)| start == b"\xff\xfe") {
            let fault = "it was converted to UTF-16, as by `>` in Windows PowerShell";
            return Some(format!("{fault}; copy it again as a binary file"));
        }
        let content = sniff_content(storage, path).unwrap_or(FileContent::Unknown);
        let fault = match content {
            FileContent::Empty => "it is empty",
            _ => "it does not begin like a tar or zip",
        };
        return Some(format!("{fault}; copy it again"));
    };
    if let Some(reason) = &archive.sealed_member_reason {
        return Some(format!("{reason}; {UNPACK_ADVICE}"));
    }
    if !found.metadata_dirs.is_empty() || !found.loose_files.is_empty() {
        return None;
    }

    let defects = storage.archive_defects(path);
    if let Some(damage) = defects.stored().iter().find(|it| it.severity == Severity::Error) {
        return Some(format!("{} ({}); copy it again", damage.summary, damage.code));
    }
    if archive.is_compressed_file() && is_named_like_archive(path) {
        return Some("what it contains does not begin like a tar; copy it again".to_owned());
    }
    if storage.list(archive.path()).is_ok_and(|members| members.is_empty()) {
        return Some("the archive is empty; copy it again".to_owned());
    }

    // It may be the backup of a volume that was not mounted.
    let is_blank = archive.is_blank() && !found.has_kafka_data() && found.unread.is_empty();
    is_blank.then(|| {
        "the archive has only directories and empty files; copy it again or, if the node's disk is \
         really blank, pack its server.properties with it"
            .to_owned()
    })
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

/// Whether a file on disk is an intact archive with nothing of Kafka's in it.
pub(crate) fn is_unrelated_archive(path: &Path) -> bool {
    Storage::Disk.is_file(path)
        && !path.ends_with(".lock")
        && Storage::Disk.survey(path, is_kafka_member) == Survey::Unrelated
}

/// Whether a member makes its archive ours, given its path and its first bytes.
pub(in crate::log) fn is_kafka_member(path: &Path, head: &[u8]) -> bool {
    if is_apple_double(path) {
        return false;
    }
    let name = file_name(path);
    if has_metadata_dir_name(path)
        || path.parent().is_some_and(has_metadata_dir_name)
        || LOG_DIR_ONLY_FILES.contains(&&*name)
        || BUNDLE_TOP_FILES.contains(&&*name)
        || is_named_like_log_file(path)
        || name.ends_with("server.properties")
        || has_described_broker(head)
    {
        return true;
    }
    if may_be_config(path) {
        let keys = ["node.id", "broker.id", "process.roles"];
        return keys.iter().any(|key| memchr::memmem::find(head, key.as_bytes()).is_some());
    }

    // A batch begins with its offset, which is never so large that it fills these bytes.
    let is_batch =
        head.starts_with(&[0; 3]) && BatchHeader::parse(head).is_ok_and(|it| it.magic == 2);
    // An archive at this depth is not opened.
    is_batch || is_named_like_our_archive(path) || (is_packed(head) && has_no_extension(path))
}

/// Whether a name says that a file is packed, and not that it holds something else.
fn is_named_like_our_archive(path: &Path) -> bool {
    let is_wrapped = has_suffix(path, &WRAPPER_SUFFIXES);
    let inner = if is_wrapped { &path.with_extension("") } else { path };
    let is_packed = is_named_like_archive(inner)
        || has_suffix(inner, &UNSUPPORTED_SUFFIXES)
        || has_suffix(inner, &COMPRESSION_SUFFIXES);
    is_packed && !is_named_like_other_data(path)
}

/// As after `kubectl exec ... tar c > node1`.
fn has_no_extension(path: &Path) -> bool {
    !file_name(path).contains('.')
}

/// Whether gzip or zstd holds a single file, and not a tar.
fn is_compressed_file(storage: &Storage, path: &Path) -> bool {
    let (head, _) = storage.head_and_size(path, HEAD_BYTES).unwrap_or_default();
    is_compressed_stream(&head) && !is_tar(&decompress_head(&head, TAR_HEADER_BYTES))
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

/// `server.log.2026-03-01-14.gz` or `heap.hprof.xz`, but not `kafka-logs.tgz`, which may be a log
/// directory.
pub(super) fn is_named_like_other_data(path: &Path) -> bool {
    const PARTS: &[&str] = &[
        ".log.",
        ".log-",
        ".out.",
        ".txt.",
        ".json.",
        "-site-docs.",
        ".hprof.",
        ".jfr.",
        ".pcap.",
        ".pcapng.",
        ".csv.",
        ".tsv.",
        ".jsonl.",
        ".xml.",
        ".yaml.",
        ".yml.",
        ".html.",
        ".pdf.",
        ".sql.",
        ".jar.",
    ];
    let name = file_name(path);
    let stem = name.split('.').next().unwrap_or_default();
    let undated = stem.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-');

    (matches!(undated, "syslog" | "messages") || PARTS.iter().any(|part| name.contains(part)))
        && !name.contains("metadata")
        && FileKind::find_in_name(&name).is_none()
}

/// Whether a file on disk is text, possibly compressed, or an empty log, and not one of a node's
/// own files.
pub(crate) fn may_be_server_log(path: &Path) -> bool {
    if must_not_open(&Storage::Disk, path) || is_apple_double(path) {
        return false;
    }
    let (mut head, _) = Storage::Disk.head_and_size(path, HEAD_BYTES).unwrap_or_default();
    if is_compressed_stream(&head) {
        head = decompress_head(&head, HEAD_BYTES);
    }

    // Only its name tells an empty log from a download that failed.
    let is_empty_log = path.extension().is_some_and(|extension| extension == "log")
        && Storage::Disk.is_file(path)
        && Storage::Disk.size(path) == Some(0);

    let path = path.with_file_name(decompressed_name(path));
    (is_other_text(&head) || is_empty_log)
        && !may_be_config(&path)
        && !is_kafka_member(&path, &head)
}

/// Whether a file begins like the output of `kafka-configs.sh --describe` for brokers, or is what a
/// bundle has kept of that.
pub(crate) fn has_described_configs(storage: &Storage, path: &Path) -> bool {
    if must_not_open(storage, path) {
        return false;
    }
    let read_head = || storage.head_and_size(path, LISTING_HEAD_BYTES).unwrap_or_default().0;
    path.ends_with(BUNDLED_DESCRIBED_CONFIGS) || has_described_broker(&read_head())
}

/// Whether a file is Kafka's `server.log`, or has the same lines, like the log of a pod.
fn is_server_log(storage: &Storage, path: &Path) -> bool {
    const FIRST_LINES_BYTES: u64 = 16 << 10;
    let name = file_name(path);
    // A rotated one is called server.log.2026-12-07-16.
    if name.ends_with("server.log") || name.starts_with("server.log.") {
        return storage.size(path) > Some(0);
    }

    let (head, _) = storage.head_and_size(path, FIRST_LINES_BYTES).unwrap_or_default();
    let has = |words: &[u8]| memchr::memmem::find(&head, words).is_some();
    has(b" (kafka.") && [&b"INFO"[..], b"WARN", b"ERROR"].into_iter().any(has)
}
