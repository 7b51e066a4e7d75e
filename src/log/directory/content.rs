//! Classifies files by content first and name second.

use super::discovery;
use crate::base::bytes::{Cursor, crc32c};
use crate::base::text::shell_quote;
use crate::log::batch::header::HEADER_SIZE;
use crate::log::batch::limits::DecompressionLimits;
use crate::log::batch::records::Record;
use crate::log::batch::scan::{FileScan, SnapshotMarkers, control_type, scan};
use crate::log::batch::table::{BatchEntry, entry_records};
use crate::log::file::FileKind;
use crate::source::{Archive, Files, RetainPolicy, Source};
use std::path::{Path, PathBuf};

const ZIP: &str = "a zip archive";
const XZ: &str = "an xz archive";
const BZIP2: &str = "a bzip2 archive";

/// What a file turned out to be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FileContent {
    /// Batches of a metadata log, possibly damaged.
    Segment,
    /// A snapshot, whole or not.
    Snapshot,
    /// An empty file, such as the segment of a new log.
    Empty,
    /// Batches whose records are not metadata.
    DataLog,
    /// Another recognized file type.
    Other(&'static str),
    Archive(&'static str),
    Unknown,
}

impl FileContent {
    /// A description, with an article.
    pub(crate) fn description(&self) -> String {
        match self {
            Self::Segment => "a segment of a metadata log",
            Self::Snapshot => "a metadata checkpoint",
            Self::Empty => "an empty file",
            Self::DataLog => "the log of a data topic",
            Self::Other(what) | Self::Archive(what) => what,
            Self::Unknown => "not a Kafka file",
        }
        .into()
    }
}

/// Classifies a scanned file.
pub(crate) fn classify(
    storage: &Files,
    path: &Path,
    source: &Source,
    bytes: &[u8],
    scan: &FileScan,
    markers: SnapshotMarkers,
) -> FileContent {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let named = FileKind::from_name(&name);
    let by_name = if named.is_some_and(FileKind::is_snapshot) || name.ends_with(".checkpoint") {
        FileContent::Snapshot
    } else {
        FileContent::Segment
    };
    if bytes.is_empty() {
        return FileContent::Empty;
    }
    if markers.header_time.is_some() {
        return FileContent::Snapshot;
    }
    if scan.entries.iter().any(BatchEntry::is_trusted) {
        return match has_metadata_records(source, bytes, scan) {
            Some(false) if !in_metadata_dir(path) => FileContent::DataLog,
            None if path.parent().is_some_and(|dir| discovery::is_data_partition(storage, dir)) => FileContent::DataLog,
            _ => by_name,
        };
    }
    if let Some(content) = classify_by_signature(bytes).or_else(|| classify_text(bytes)).or_else(|| {
        // Indexes have no signature, so prefer anything that may be a batch, and trust the name of a file that is
        // truncated inside its first header.
        let is_truncated_header = named.is_some() && bytes.len() < usize::try_from(HEADER_SIZE).unwrap_or(usize::MAX);
        if scan.entries.is_empty() && !is_truncated_header { classify_index(bytes) } else { None }
    }) {
        return content;
    }
    if !scan.entries.is_empty() || named.is_some() {
        return by_name;
    }
    match describe_extension(&name) {
        Some(what) => FileContent::Other(what),
        None => FileContent::Unknown,
    }
}

fn in_metadata_dir(path: &Path) -> bool {
    path.parent().and_then(Path::file_name).is_some_and(discovery::is_metadata_name)
}

/// Decides from its name and first bytes whether to keep a file that can be read only once.
pub(crate) fn retain_policy(path: &Path, head: &[u8]) -> RetainPolicy {
    /// Decompression limit for classifying the first batch.
    const MAX_BATCH_BYTES: u64 = 32 << 20;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if in_metadata_dir(path) || describe_extension(&name).is_some() || name == "server.properties" {
        return RetainPolicy::Retain;
    }
    let source = Source::new();
    let buffer = source.add(head.to_vec(), None);
    let scan = scan(&source, buffer, &path.into(), &mut DecompressionLimits::for_probe(MAX_BATCH_BYTES));
    match has_metadata_records(&source, head, &scan) {
        Some(true) => RetainPolicy::Retain,
        Some(false) => RetainPolicy::TopicData,
        None if name.contains(".log") || name.contains(".checkpoint") || !scan.entries.is_empty() => {
            RetainPolicy::Undecided
        }
        None => RetainPolicy::Discard,
    }
}

/// Whether the records indicate a metadata log (Raft control records, or values in the metadata frame). Returns `None`
/// if there are no records to judge by.
fn has_metadata_records(source: &Source, bytes: &[u8], scan: &FileScan) -> Option<bool> {
    const MAX_BATCHES: usize = 256;
    const MAX_RECORDS: usize = 64;
    let mut seen = None;
    for entry in scan.entries.iter().filter(|e| e.is_trusted()).take(MAX_BATCHES) {
        for record in entry_records(source, bytes, entry).take(MAX_RECORDS).filter_map(Result::ok) {
            seen = seen.or((!entry.has_flag(BatchEntry::CONTROL)).then_some(false));
            let is_metadata = is_metadata_record(entry.has_flag(BatchEntry::CONTROL), &record);
            if is_metadata {
                return Some(true);
            }
        }
    }
    seen
}

/// Whether a record is one that a metadata log has: a control record that only Raft writes, or a
/// value in the metadata frame without a key.
pub(crate) fn is_metadata_record(is_control: bool, record: &Record<'_>) -> bool {
    if is_control {
        matches!(record.key().and_then(control_type), Some(2..=6))
    } else {
        record.key().is_none() && record.value().is_some_and(is_metadata_frame)
    }
}

/// Frame version 1, then an api key and a version as varints.
fn is_metadata_frame(value: &[u8]) -> bool {
    let mut cursor = Cursor::new(value);
    cursor.uvarint() == Ok(1)
        && cursor.uvarint().is_ok_and(|key| key <= 0x7fff)
        && cursor.uvarint().is_ok_and(|version| version <= 0x7fff)
}

fn classify_by_signature(bytes: &[u8]) -> Option<FileContent> {
    const SIGNATURES: &[(&[u8], &str)] = &[
        (b"\x89PNG\r\n\x1a\n", "a PNG picture"),
        (b"\xff\xd8\xff", "a JPEG picture"),
        (b"GIF8", "a GIF picture"),
        (b"%PDF-", "a PDF document"),
        (b"\x7fELF", "a program"),
        (b"SQLite format 3\0", "an SQLite database"),
    ];
    const ARCHIVES: &[(&[u8], &str)] = &[
        (b"\x1f\x8b", "a gzip archive"),
        (b"PK\x03\x04", ZIP),
        (b"\xfd7zXZ\0", XZ),
        (b"\x28\xb5\x2f\xfd", "a zstd archive"),
        (b"BZh", BZIP2),
    ];
    let found =
        |list: &[(&[u8], &'static str)]| list.iter().find(|(magic, _)| bytes.starts_with(magic)).map(|(_, what)| *what);
    if let Some(what) = found(SIGNATURES) {
        return Some(FileContent::Other(what));
    }
    if let Some(what) = found(ARCHIVES) {
        return Some(FileContent::Archive(what));
    }
    if bytes.get(257..262) == Some(b"ustar") {
        return Some(FileContent::Archive("a tar archive"));
    }
    is_producer_snapshot(bytes).then_some(FileContent::Other("a producer state snapshot"))
}

// Kafka: ProducerStateManager.
fn is_producer_snapshot(bytes: &[u8]) -> bool {
    let mut cursor = Cursor::new(bytes);
    cursor.i16() == Ok(1) && cursor.u32().is_ok_and(|crc| crc == crc32c(cursor.rest()))
}

fn classify_text(bytes: &[u8]) -> Option<FileContent> {
    const MAX_TEXT_BYTES: usize = 4096;
    let head = bytes.get(..MAX_TEXT_BYTES.min(bytes.len()))?;
    if head.iter().any(|b| *b < b' ' && !b"\t\r\n".contains(b)) {
        return None;
    }
    let text = String::from_utf8_lossy(head);
    let has = |part: &str| text.contains(part);
    let numbers = |line: &str| {
        let fields: Vec<_> = line.split_whitespace().collect();
        fields.len() == 2 && fields.iter().all(|f| f.parse::<i64>().is_ok())
    };
    let mut lines = text.lines();
    Some(FileContent::Other(if has("\"leaderEpoch\"") && has("\"data_version\"") {
        "a quorum-state file"
    } else if has("topic_id:") && has("version:") {
        "a partition.metadata file"
    } else if has("cluster.id") && (has("node.id") || has("broker.id") || has("version")) {
        "a meta.properties file (the node's identity)"
    } else if lines.next() == Some("0")
        && lines.next().is_some_and(|n| n.trim().parse::<u32>().is_ok())
        && lines.next().is_none_or(numbers)
    {
        "a leader-epoch-checkpoint file"
    } else {
        "a text file"
    }))
}

fn classify_index(bytes: &[u8]) -> Option<FileContent> {
    if has_increasing_entries(bytes, 12, |cursor| Some((cursor.i64().ok()?, cursor.i32().ok()?))) {
        return Some(FileContent::Other("a time index"));
    }
    if has_increasing_entries(bytes, 8, |cursor| Some((i64::from(cursor.i32().ok()?), cursor.i32().ok()?))) {
        return Some(FileContent::Other("an offset index"));
    }
    None
}

/// Whether the bytes are `size`-byte entries that increase in both fields, optionally followed by the zero padding of
/// an active index.
fn has_increasing_entries(bytes: &[u8], size: usize, read: impl Fn(&mut Cursor<'_>) -> Option<(i64, i32)>) -> bool {
    if bytes.len().checked_rem(size) != Some(0) {
        return false;
    }
    let mut before: Option<(i64, i32)> = None;
    let mut chunks = bytes.chunks_exact(size);
    for chunk in chunks.by_ref() {
        let Some((a, b)) = read(&mut Cursor::new(chunk)) else {
            return false;
        };
        if before.is_some() && (a, b) == (0, 0) {
            return chunks.flatten().all(|byte| *byte == 0);
        }
        // The first entry of an offset index may appear at position 0.
        if a <= 0 || b < 0 || before.is_some_and(|(x, y)| a <= x || b <= y) {
            return false;
        }
        before = Some((a, b));
    }
    before.is_some()
}

fn describe_extension(name: &str) -> Option<&'static str> {
    let name = name.strip_suffix(".deleted").unwrap_or(name);
    Some(match name.rsplit_once('.')?.1 {
        "index" => "an offset index",
        "timeindex" => "a time index",
        "txnindex" => "a transaction index",
        "snapshot" => "a producer state snapshot",
        _ => return None,
    })
}

/// What to open instead.
pub(crate) fn open_hint(storage: &Files, path: &Path, content: &FileContent) -> String {
    if storage.archive().is_some_and(Archive::is_single_stream) && matches!(content, FileContent::Archive(ZIP)) {
        return "a zip cannot be read from a pipe: save it to a file first".into();
    }
    if let FileContent::Archive(format) = content {
        let tool = match *format {
            XZ => "xz",
            BZIP2 => "bzip2",
            _ => return "unpack it and open the metadata directory in it".into(),
        };
        let name = path.to_string_lossy();
        let file = if storage.archive().is_some() { "FILE".into() } else { shell_quote(&name) };
        return format!("decompress it on the way in: {tool} -dc {file} | kraftlens info -");
    }
    /// Larger archives are not searched for a suggestion, since the search repeats for each file that fails to open.
    const MAX_SEARCHED_FILES: usize = 1000;
    if let Some(archive) = storage.archive()
        && archive.files().nth(MAX_SEARCHED_FILES).is_some()
    {
        return format!(
            "name a metadata directory ({}) in the archive, a segment (.log) or a snapshot",
            discovery::METADATA_DIR
        );
    }
    let is_dir = storage.is_dir(path);
    let parents = path.ancestors().skip(usize::from(!is_dir)).take(3);
    for parent in parents {
        // The path "x" has the parent "".
        let parent = if parent.as_os_str().is_empty() { Path::new(".") } else { parent };
        let child = parent.join(discovery::METADATA_DIR);
        for dir in [parent, &child] {
            if dir != path && discovery::contains_metadata(storage, dir) {
                return format!("open the metadata directory {}", dir.display());
            }
        }
    }
    format!("open a metadata directory ({}), a segment (.log) or a snapshot of it", discovery::METADATA_DIR)
}

/// Suggests what to open in an archive without a metadata directory: a metadata file or a nested archive.
pub(crate) fn archive_open_hint(files: &[PathBuf], with_metadata: &[&PathBuf]) -> String {
    const MAX_LISTED: usize = 5;
    const ARCHIVES: [&str; 6] = [".tar", ".gz", ".tgz", ".zip", ".xz", ".zst"];
    let list = |paths: &mut dyn Iterator<Item = &PathBuf>| {
        let mut names: Vec<_> =
            paths.take(MAX_LISTED.saturating_add(1)).map(|path| path.display().to_string()).collect();
        if names.len() > MAX_LISTED {
            names.truncate(MAX_LISTED);
            names.push("...".to_owned());
        }
        names.join(", ")
    };
    if !with_metadata.is_empty() {
        let names = list(&mut with_metadata.iter().copied());
        return format!("name one of the files in it: {names}");
    }
    let is_archive = |file: &&PathBuf| {
        let name = file.to_string_lossy();
        ARCHIVES.iter().any(|end| name.ends_with(end))
    };
    let nested = list(&mut files.iter().filter(is_archive));
    if nested.is_empty() {
        format!("the archive must contain a metadata directory ({}), a segment or a snapshot", discovery::METADATA_DIR)
    } else {
        format!("archives inside archives are not read: unpack {nested}")
    }
}
