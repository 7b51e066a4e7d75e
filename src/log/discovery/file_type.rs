//! Classifies files by content first and name second.

use super::listing::has_exact_name;
use super::search::{
    BUNDLE_MANIFEST, BUNDLE_START_MARKER, BUNDLED_PARTITIONS_FILE, LOG_DIR_ONLY_FILES,
};
use crate::base::bytes::{Cursor, crc32c};
use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Timestamp};
use crate::base::zeros::is_all_zero;
use crate::log::batch::entry::BatchEntry;
use crate::log::batch::header::{BatchHeader, HEADER_SIZE};
use crate::log::batch::records::Record;
use crate::log::batch::scan::ScannedFile;
use crate::log::file::{FileKind, file_name, has_metadata_dir_name};
use crate::log::side_files::config_listing::{BUNDLED_DESCRIBED_CONFIGS, has_described_broker};
use crate::log::side_files::is_data_partition;
use crate::record::Frame;
use crate::source::{
    RetainDecision, Storage, decompress_head, decompressed_name, is_compressed_stream,
};
use std::io;
use std::path::Path;

pub(crate) const ZIP_DESCRIPTION: &str = "a zip archive";
pub(crate) const TEXT_DESCRIPTION: &str = "a text file";
pub(crate) const XZ_DESCRIPTION: &str = "an xz archive";
pub(crate) const BZIP2_DESCRIPTION: &str = "a bzip2 archive";

/// What a file turned out to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum FileContent {
    /// Batches of a metadata log, possibly damaged.
    Segment,
    /// A snapshot, complete or not.
    Snapshot,
    /// An empty file, such as the segment of a new log.
    Empty,
    /// Batches whose records are not metadata.
    DataTopicLog,
    /// Another recognized file type.
    OtherKnownType(&'static str),
    Archive(&'static str),
    Unknown,
}

impl FileContent {
    /// A description, with an article.
    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::Segment => "a metadata log segment",
            Self::Snapshot => "a metadata checkpoint",
            Self::Empty => "an empty file",
            Self::DataTopicLog => "the log of a data topic",
            Self::OtherKnownType(what) | Self::Archive(what) => what,
            Self::Unknown => "not a Kafka file",
        }
    }
}

/// Classifies a scanned file.
pub(crate) fn classify(storage: &Storage, file: &ScannedFile) -> FileContent {
    let name = file_name(&file.path);
    let bytes = file.bytes();
    let is_named = FileKind::find_in_name(&name).is_some();
    let is_snapshot = file.kind.is_snapshot() || name.ends_with(".checkpoint");
    let by_name = if is_snapshot { FileContent::Snapshot } else { FileContent::Segment };
    if bytes.is_empty() {
        return FileContent::Empty;
    }
    if file.last_contained_time.is_some() {
        return FileContent::Snapshot;
    }
    if file.entries.iter().any(BatchEntry::is_valid_v2) {
        return match has_metadata_records(file) {
            Some(false) if !file.path.parent().is_some_and(has_metadata_dir_name) => {
                FileContent::DataTopicLog
            }
            None if file.path.parent().is_some_and(|dir| is_data_partition(storage, dir)) => {
                FileContent::DataTopicLog
            }
            _ => by_name,
        };
    }
    // Indexes have no signature, so prefer anything that may be a batch, and trust the name of a
    // file that is truncated inside its first header.
    let may_be_batch = !file.entries.is_empty() || (is_named && bytes.len() < HEADER_SIZE);
    classify_by_signature(bytes)
        .or_else(|| classify_text(bytes))
        .or_else(|| if may_be_batch { Some(by_name) } else { classify_index(bytes) })
        .or(is_named.then_some(by_name))
        .unwrap_or_else(|| {
            describe_extension(&name).map_or(FileContent::Unknown, FileContent::OtherKnownType)
        })
}

/// What a file with the content of a snapshot is, even if its name does not say so.
// Kafka: only formatting writes batches in epoch 0, since the first election begins epoch 1.
pub(crate) fn kind_of_snapshot(file: &ScannedFile) -> FileKind {
    if file.kind.snapshot_end().is_some() {
        return file.kind;
    }
    match file.entries.first().map_or(Epoch(-1), |first| first.epoch) {
        Epoch(0) if file.entries.iter().all(|entry| entry.epoch == Epoch(0)) => FileKind::Bootstrap,
        epoch => FileKind::SnapshotWithoutId { epoch },
    }
}

/// Enough for the first batches of nearly any log.
const SNIFF_BYTES: u64 = 256 << 10;

/// Classifies a file by its first bytes.
pub(crate) fn sniff_content(storage: &Storage, path: &Path) -> Result<FileContent> {
    let (bytes, _) =
        storage.head_and_size(path, SNIFF_BYTES).map_err(|error| Error::io(error, path))?;
    Ok(classify(storage, &ScannedFile::probe(path, bytes, SNIFF_BYTES)))
}

/// What the first bytes of a file show, if its name is not Kafka's.
pub(in crate::log) struct RenamedFile {
    pub(super) content: FileContent,
    /// Its offsets, from Kafka's name within its own, or else from its first batch.
    pub(in crate::log) kind: FileKind,
    pub(super) is_compressed: bool,
    /// The timestamp in the header of a snapshot.
    pub(in crate::log) last_contained_time: Option<Timestamp>,
}

/// Classifies a file whose name is not Kafka's, looking through gzip and zstd. It was not asked for
/// by itself, so it counts as metadata only with an intact batch, or a name that says so.
pub(in crate::log) fn sniff_renamed_file(
    storage: &Storage,
    path: &Path,
) -> io::Result<RenamedFile> {
    // Kafka: KafkaRaftClient.MAX_BATCH_SIZE_BYTES is half of this.
    const MAX_FIRST_BATCH_BYTES: u64 = 16 << 20;
    let (start, _) = storage.head_and_size(path, HEADER_SIZE as u64)?;
    // An archive within an archive cannot be opened.
    let is_compressed = is_compressed_stream(&start) && storage.archive().is_none();
    let read_head = |limit: u64| {
        if !is_compressed {
            return storage.head_and_size(path, limit).map(|(head, _)| head);
        }
        let (head, _) = storage.head_and_size(path, limit.saturating_add(SNIFF_BYTES))?;
        Ok(decompress_head(&head, limit))
    };

    // Most files show within a few bytes that they are something else.
    let start = if is_compressed { read_head(HEADER_SIZE as u64)? } else { start };
    let limit = match BatchHeader::parse(&start) {
        Ok(header) if header.magic == 2 => {
            u64::from(header.length).min(MAX_FIRST_BATCH_BYTES).saturating_add(SNIFF_BYTES)
        }
        _ if may_be_log_file(path) => SNIFF_BYTES,
        _ => HEADER_SIZE as u64,
    };
    let head = if limit > HEADER_SIZE as u64 { read_head(limit)? } else { start };
    let name = if is_compressed { decompressed_name(path) } else { (*file_name(path)).into() };
    let file = ScannedFile::probe(&path.with_file_name(&name), head, MAX_FIRST_BATCH_BYTES);

    let name = file_name(&name);
    let is_credible = file.entries.iter().any(BatchEntry::is_valid_v2)
        || may_be_log_file(path) && FileKind::find_in_name(&name).is_some()
        || name.ends_with(".checkpoint");
    let content = match classify(storage, &file) {
        FileContent::Segment | FileContent::Snapshot if !is_credible => FileContent::Unknown,
        content => content,
    };
    let kind = if content == FileContent::Snapshot { kind_of_snapshot(&file) } else { file.kind };
    Ok(RenamedFile { content, kind, is_compressed, last_contained_time: file.last_contained_time })
}

/// Decides from its name and first bytes whether to keep a file that can be read only once.
pub(crate) fn decide_member_retention(path: &Path, head: &[u8]) -> RetainDecision {
    /// Decompression limit for classifying the first batch.
    const MAX_BATCH_BYTES: u64 = 32 << 20;
    let name = file_name(path);
    if path.parent().is_some_and(has_metadata_dir_name)
        || describe_extension(&name).is_some()
        || name.ends_with("server.properties")
        || name == BUNDLED_DESCRIBED_CONFIGS
        || [BUNDLE_MANIFEST, BUNDLE_START_MARKER, BUNDLED_PARTITIONS_FILE].contains(&&*name)
        || LOG_DIR_ONLY_FILES.contains(&&*name)
    {
        return RetainDecision::Retain;
    }
    if is_compressed_stream(head) && !has_exact_name(path) {
        return RetainDecision::Unrelated;
    }

    let file = ScannedFile::probe(path, head.to_vec(), MAX_BATCH_BYTES);
    match has_metadata_records(&file) {
        Some(true) => RetainDecision::Retain,
        Some(false) => RetainDecision::TopicData,
        None if has_described_broker(head) => RetainDecision::Retain,
        // A server log must not use up the budget.
        None if FileKind::find_in_name(&name).is_none()
            && !head.is_empty()
            && classify_text(head).is_some() =>
        {
            RetainDecision::Unrelated
        }
        None if may_be_log_file(path) || !file.entries.is_empty() => RetainDecision::Undecided,
        None => RetainDecision::Unrelated,
    }
}

/// Whether the name suggests a segment or snapshot, even a renamed one.
pub(crate) fn may_be_log_file(path: &Path) -> bool {
    [".log", ".checkpoint"].iter().any(|part| file_name(path).contains(part))
}

/// Whether the records indicate a metadata log (Raft control records, or values in the metadata
/// frame). Returns `None` if there are no records to judge by.
fn has_metadata_records(file: &ScannedFile) -> Option<bool> {
    const MAX_BATCHES: usize = 256;
    const MAX_RECORDS: usize = 64;
    let mut has_data = false;
    for entry in file.entries.iter().filter(|entry| entry.is_valid_v2()).take(MAX_BATCHES) {
        let is_control = entry.has_flag(BatchEntry::CONTROL);
        for record in file.records(entry).into_iter().flatten().take(MAX_RECORDS).flatten() {
            if is_metadata_record(is_control, &record) {
                return Some(true);
            }
            has_data |= !is_control;
        }
    }
    has_data.then_some(false)
}

/// Whether a record is one that a metadata log has: a control record that only Raft writes, or a
/// value in the metadata frame without a key.
fn is_metadata_record(is_control: bool, record: &Record<'_>) -> bool {
    if is_control {
        matches!(record.control_type(), Some(2..=6))
    } else {
        record.key.is_none() && record.value.is_some_and(|value| Frame::parse(value).is_ok())
    }
}

fn classify_by_signature(bytes: &[u8]) -> Option<FileContent> {
    use FileContent::{Archive, OtherKnownType};
    const SIGNATURES: &[(&[u8], FileContent)] = &[
        (b"\x89PNG\r\n\x1a\n", OtherKnownType("a PNG image")),
        (b"\xff\xd8\xff", OtherKnownType("a JPEG image")),
        (b"GIF8", OtherKnownType("a GIF image")),
        (b"%PDF-", OtherKnownType("a PDF document")),
        (b"\x7fELF", OtherKnownType("an executable")),
        (b"SQLite format 3\0", OtherKnownType("an SQLite database")),
        (b"\x1f\x8b", Archive("a gzip archive")),
        (b"PK\x03\x04", Archive(ZIP_DESCRIPTION)),
        (b"\xfd7zXZ\0", Archive(XZ_DESCRIPTION)),
        (b"\x28\xb5\x2f\xfd", Archive("a zstd archive")),
        (b"BZh", Archive(BZIP2_DESCRIPTION)),
        (b"7z\xbc\xaf\x27\x1c", Archive("a 7z archive")),
        (b"Rar!\x1a\x07", Archive("a RAR archive")),
    ];
    if let Some((_, content)) = SIGNATURES.iter().find(|(magic, _)| bytes.starts_with(magic)) {
        return Some(*content);
    }
    if bytes.get(257..262) == Some(b"ustar") {
        return Some(FileContent::Archive("a tar archive"));
    }
    is_producer_snapshot(bytes).then_some(FileContent::OtherKnownType("a producer state snapshot"))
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
    Some(FileContent::OtherKnownType(if has("\"leaderEpoch\"") && has("\"data_version\"") {
        "a quorum-state file"
    } else if has("topic_id:") && has("version:") {
        "a partition.metadata file"
    } else if is_meta_properties(&text) {
        "a meta.properties file (the node's identity)"
    } else if lines.next() == Some("0")
        && lines.next().is_some_and(|n| n.trim().parse::<u32>().is_ok())
        && lines.next().is_none_or(numbers)
    {
        "a leader-epoch-checkpoint file"
    } else {
        TEXT_DESCRIPTION
    }))
}

/// Whether a file begins with text that is none of Kafka's side files.
pub(super) fn is_other_text(head: &[u8]) -> bool {
    match classify_text(head) {
        Some(content) => !head.is_empty() && content.description() == TEXT_DESCRIPTION,
        // The log of a container may have the escape sequences of colors.
        None => !head.contains(&0),
    }
}

/// Whether a text sets the keys of a meta.properties file. Notes and logs only mention them.
fn is_meta_properties(text: &str) -> bool {
    let settings = text.lines().filter_map(|line| line.split_once(['=', ':']));
    let keys: Vec<&str> = settings.map(|(key, _)| key.trim()).collect();
    keys.contains(&"cluster.id")
        && keys.iter().any(|key| matches!(*key, "node.id" | "broker.id" | "version"))
}

fn classify_index(bytes: &[u8]) -> Option<FileContent> {
    if has_increasing_entries(bytes, 12, |cursor| Some((cursor.i64().ok()?, cursor.i32().ok()?))) {
        return Some(FileContent::OtherKnownType("a time index"));
    }
    if has_increasing_entries(bytes, 8, |cursor| {
        Some((i64::from(cursor.i32().ok()?), cursor.i32().ok()?))
    }) {
        return Some(FileContent::OtherKnownType("an offset index"));
    }
    None
}

/// Whether the bytes are `size`-byte entries that increase in both fields, optionally followed by
/// the zero padding of an active index.
fn has_increasing_entries(
    bytes: &[u8],
    size: usize,
    read: impl Fn(&mut Cursor<'_>) -> Option<(i64, i32)>,
) -> bool {
    if bytes.len().checked_rem(size) != Some(0) {
        return false;
    }
    let mut before: Option<(i64, i32)> = None;
    let mut cursor = Cursor::new(bytes);
    while let Some((a, b)) = read(&mut cursor) {
        if before.is_some() && (a, b) == (0, 0) {
            return is_all_zero(cursor.rest());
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
    let name = name.trim_suffix(".deleted");
    Some(match name.rsplit_once('.')?.1 {
        "index" => "an offset index",
        "timeindex" => "a time index",
        "txnindex" => "a transaction index",
        "snapshot" => "a producer state snapshot",
        _ => return None,
    })
}
