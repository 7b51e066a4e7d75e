//! Classifies files by content first and name second.

use super::batch::HEADER;
use super::expand::Limits;
use super::file::FileKind;
use super::record::Record;
use super::scan::{Ends, Scan, control_type, scan};
use super::search;
use super::table::{Entry, records};
use crate::bytes::{Cursor, crc32c};
use crate::source::{Archive, Files, Source, Worth};
use crate::text::shell_word;
use std::path::{Path, PathBuf};

const ZIP: &str = "a zip archive";
const XZ: &str = "an xz archive";
const BZIP2: &str = "a bzip2 archive";

/// What a file turned out to be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    /// Batches of a metadata log, possibly damaged.
    Segment,
    /// A snapshot, whole or not.
    Checkpoint,
    /// An empty file, such as the segment of a new log.
    Empty,
    /// Batches whose records are not metadata.
    DataLog,
    /// Another recognized file type.
    Other(&'static str),
    Archive(&'static str),
    Unknown,
}

impl Content {
    /// A description, with an article.
    pub(crate) fn words(&self) -> String {
        match self {
            Self::Segment => "a segment of a metadata log",
            Self::Checkpoint => "a metadata checkpoint",
            Self::Empty => "an empty file",
            Self::DataLog => "the log of a data topic",
            Self::Other(what) | Self::Archive(what) => what,
            Self::Unknown => "not a Kafka file",
        }
        .into()
    }
}

/// Classifies a scanned file.
pub(crate) fn of(storage: &Files, path: &Path, source: &Source, bytes: &[u8], scan: &Scan, ends: Ends) -> Content {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let named = FileKind::of_name(&name);
    let by_name = if named.is_some_and(FileKind::is_checkpoint) || name.ends_with(".checkpoint") {
        Content::Checkpoint
    } else {
        Content::Segment
    };
    if bytes.is_empty() {
        return Content::Empty;
    }
    if ends.header.is_some() {
        return Content::Checkpoint;
    }
    if scan.entries.iter().any(Entry::is_trusted) {
        return match judge(source, bytes, scan) {
            Some(false) if !in_metadata_folder(path) => Content::DataLog,
            None if path.parent().is_some_and(|folder| search::is_topic(storage, folder)) => Content::DataLog,
            _ => by_name,
        };
    }
    if let Some(content) = by_signature(bytes).or_else(|| by_text(bytes)).or_else(|| {
        // Indexes have no signature, so prefer anything that may be a batch, and trust the name of a file that is
        // truncated inside its first header.
        let cut = named.is_some() && bytes.len() < usize::try_from(HEADER).unwrap_or(usize::MAX);
        if scan.entries.is_empty() && !cut { by_entries(bytes) } else { None }
    }) {
        return content;
    }
    if !scan.entries.is_empty() || named.is_some() {
        return by_name;
    }
    match by_extension(&name) {
        Some(what) => Content::Other(what),
        None => Content::Unknown,
    }
}

fn in_metadata_folder(path: &Path) -> bool {
    path.parent().and_then(Path::file_name).is_some_and(search::is_metadata_name)
}

/// Decides from its name and first bytes whether to keep a file that can be read only once.
pub(crate) fn worth(path: &Path, head: &[u8]) -> Worth {
    /// Decompression limit for classifying the first batch.
    const BATCH: u64 = 32 << 20;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if in_metadata_folder(path) || by_extension(&name).is_some() || name == "server.properties" {
        return Worth::Kept;
    }
    let source = Source::new();
    let buffer = source.add(head.to_vec(), None);
    let scan = scan(&source, buffer, &path.into(), &mut Limits::of_a_look(BATCH));
    match judge(&source, head, &scan) {
        Some(true) => Worth::Kept,
        Some(false) => Worth::TopicData,
        None if name.contains(".log") || name.contains(".checkpoint") || !scan.entries.is_empty() => Worth::Unclear,
        None => Worth::Nothing,
    }
}

/// Whether the records indicate a metadata log (Raft control records, or values in the metadata frame). Returns `None`
/// if there are no records to judge by.
fn judge(source: &Source, bytes: &[u8], scan: &Scan) -> Option<bool> {
    const BATCHES: usize = 256;
    const RECORDS: usize = 64;
    let mut seen = None;
    for entry in scan.entries.iter().filter(|e| e.is_trusted()).take(BATCHES) {
        for record in records(source, bytes, entry).take(RECORDS).filter_map(Result::ok) {
            seen = seen.or((!entry.is(Entry::CONTROL)).then_some(false));
            let speaks = speaks(entry.is(Entry::CONTROL), &record);
            if speaks {
                return Some(true);
            }
        }
    }
    seen
}

/// Whether a record is one that a metadata log has: a control record that only Raft writes, or a
/// value in the metadata frame without a key.
pub(super) fn speaks(control: bool, record: &Record<'_>) -> bool {
    if control {
        matches!(record.key().and_then(control_type), Some(2..=6))
    } else {
        record.key().is_none() && record.value().is_some_and(is_frame)
    }
}

/// Frame version 1, then an api key and a version as varints.
fn is_frame(value: &[u8]) -> bool {
    let mut c = Cursor::new(value);
    c.uvarint() == Ok(1)
        && c.uvarint().is_ok_and(|key| key <= 0x7fff)
        && c.uvarint().is_ok_and(|version| version <= 0x7fff)
}

fn by_signature(bytes: &[u8]) -> Option<Content> {
    const PICTURES: &[(&[u8], &str)] = &[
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
    if let Some(what) = found(PICTURES) {
        return Some(Content::Other(what));
    }
    if let Some(what) = found(ARCHIVES) {
        return Some(Content::Archive(what));
    }
    if bytes.get(257..262) == Some(b"ustar") {
        return Some(Content::Archive("a tar archive"));
    }
    is_producer_snapshot(bytes).then_some(Content::Other("a producer state snapshot"))
}

// Kafka: ProducerStateManager.
fn is_producer_snapshot(bytes: &[u8]) -> bool {
    let mut c = Cursor::new(bytes);
    c.i16() == Ok(1) && c.u32().is_ok_and(|crc| crc == crc32c(c.rest()))
}

fn by_text(bytes: &[u8]) -> Option<Content> {
    const LOOKED_AT: usize = 4096;
    let head = bytes.get(..LOOKED_AT.min(bytes.len()))?;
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
    Some(Content::Other(if has("\"leaderEpoch\"") && has("\"data_version\"") {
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

fn by_entries(bytes: &[u8]) -> Option<Content> {
    if rising(bytes, 12, |c| Some((c.i64().ok()?, c.i32().ok()?))) {
        return Some(Content::Other("a time index"));
    }
    if rising(bytes, 8, |c| Some((i64::from(c.i32().ok()?), c.i32().ok()?))) {
        return Some(Content::Other("an offset index"));
    }
    None
}

/// Whether the bytes are `size`-byte entries that increase in both fields, optionally followed by the zero padding of
/// an active index.
fn rising(bytes: &[u8], size: usize, read: impl Fn(&mut Cursor<'_>) -> Option<(i64, i32)>) -> bool {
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

fn by_extension(name: &str) -> Option<&'static str> {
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
pub(crate) fn hint(storage: &Files, path: &Path, content: &Content) -> String {
    if storage.archive().is_some_and(Archive::is_one_file) && matches!(content, Content::Archive(ZIP)) {
        return "a zip cannot be read from a pipe: save it to a file first".into();
    }
    if let Content::Archive(format) = content {
        let tool = match *format {
            XZ => "xz",
            BZIP2 => "bzip2",
            _ => return "unpack it and open the metadata directory in it".into(),
        };
        let name = path.to_string_lossy();
        let file = if storage.archive().is_some() { "FILE".into() } else { shell_word(&name) };
        return format!("decompress it on the way in: {tool} -dc {file} | kraftlens info -");
    }
    /// Larger archives are not searched for a suggestion, since the search repeats for each file that fails to open.
    const MOST_FILES: usize = 1000;
    if let Some(archive) = storage.archive()
        && archive.files().nth(MOST_FILES).is_some()
    {
        return format!(
            "name a metadata directory ({}) in the archive, a segment (.log) or a snapshot",
            search::METADATA_FOLDER
        );
    }
    let is_dir = storage.is_dir(path);
    let parents = path.ancestors().skip(usize::from(!is_dir)).take(3);
    for parent in parents {
        // The path "x" has the parent "".
        let parent = if parent.as_os_str().is_empty() { Path::new(".") } else { parent };
        let below = parent.join(search::METADATA_FOLDER);
        for folder in [parent, &below] {
            if folder != path && search::holds_metadata(storage, folder) {
                return format!("open the metadata directory {}", folder.display());
            }
        }
    }
    format!("open a metadata directory ({}), a segment (.log) or a snapshot of it", search::METADATA_FOLDER)
}

/// Suggests what to open in an archive without a metadata directory: a metadata file or a nested archive.
pub(crate) fn hint_in_archive(files: &[PathBuf], with_metadata: &[&PathBuf]) -> String {
    const NAMED: usize = 5;
    const ARCHIVES: [&str; 6] = [".tar", ".gz", ".tgz", ".zip", ".xz", ".zst"];
    let list = |paths: &mut dyn Iterator<Item = &PathBuf>| {
        let mut names: Vec<_> = paths.take(NAMED.saturating_add(1)).map(|path| path.display().to_string()).collect();
        if names.len() > NAMED {
            names.truncate(NAMED);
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
        format!("the archive must contain a metadata directory ({}), a segment or a snapshot", search::METADATA_FOLDER)
    } else {
        format!("archives inside archives are not read: unpack {nested}")
    }
}
