//! Segment and snapshot files, and the parsing of their names.

use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position, Timestamp};
use crate::log::batch::scan_cache::SharedRange;
use crate::source::{BufferId, Bytes};
use itertools::Itertools as _;
use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

/// The name that Kafka gives the metadata directory.
pub(crate) const METADATA_DIR: &str = "__cluster_metadata-0";

/// The file that marks a metadata directory as masked. Kafka refuses to start with it, since it
/// expects an offset in the name of every `.snapshot`.
pub(crate) const MASKED_MARKER_FILE: &str = "masked-do-not-restore.snapshot";

/// How the directory begins in which `apply` keeps a log directory's old files. Kafka skips it, and
/// so does a search.
pub(crate) const BACKUP_DIR_PREFIX: &str = "__cluster_metadata-0.kraftlens-";

/// What a file of a log is, usually according to its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum FileKind {
    /// A segment of the log.
    Segment {
        /// From the file name, or from the first batch if the name has no offset.
        base_offset: Offset,
    },
    /// A snapshot.
    Snapshot {
        /// The offset after the last log record in it.
        snapshot_end: Offset,
        /// The epoch of that last record.
        epoch: Epoch,
    },
    /// `bootstrap.checkpoint`: what `format` wrote for the first leader.
    Bootstrap,
    /// A snapshot whose name has no end offset.
    SnapshotWithoutId {
        /// The epoch of its batches.
        epoch: Epoch,
    },
}

impl FileKind {
    /// Parses the name of a finished snapshot; `None` for other files.
    pub(crate) fn from_finished_snapshot_path(path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_string_lossy();
        let kind = Self::from_name(&name);
        if kind.is_some() && name.ends_with(".checkpoint") {
            return kind.filter(|kind| kind.is_snapshot());
        }
        if path.parent().is_some_and(has_metadata_dir_name) || describe_leftover(&name).is_some() {
            return None;
        }
        Self::find_in_name(&name).filter(|kind| kind.is_snapshot())
    }

    /// Finds Kafka's name of a file wherever it stands in `name`, as in
    /// `kafka-0_00000000000000000158-0000000001 (1).checkpoint`. `None` if there is none, or more
    /// than one.
    pub(crate) fn find_in_name(name: &str) -> Option<Self> {
        if let Some(kind) = Self::from_name(name) {
            return Some(kind);
        }

        let parse = |text: &str| {
            let (offset, rest) = split_digits(text, 20)?;
            if rest.contains(".log") && !rest.starts_with(|c: char| c.is_ascii_digit()) {
                return Some(Self::Segment { base_offset: Offset(offset) });
            }
            let (epoch, rest) = split_digits(rest.strip_prefix('-')?, 10)?;
            if rest.starts_with(|c: char| c.is_ascii_digit()) {
                return None;
            }
            let epoch = Epoch(i32::try_from(epoch).ok()?);
            Some(Self::Snapshot { snapshot_end: Offset(offset), epoch })
        };
        let non_digits = name.char_indices().filter(|(_, c)| !c.is_ascii_digit());
        let suffixes = non_digits.filter_map(|(index, c)| name.get(index + c.len_utf8()..));
        std::iter::once(name).chain(suffixes).filter_map(parse).exactly_one().ok()
    }

    /// Parses a file name, including `.deleted` and `.part` names.
    // Kafka: Snapshots.parse, LogFileUtils.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        if name == "bootstrap.checkpoint" {
            return Some(Self::Bootstrap);
        }
        let (base, rest) = split_digits(name, 20)?;
        if rest == ".log" || rest.starts_with(".log.") {
            return Some(Self::Segment { base_offset: Offset(base) });
        }
        let (epoch, rest) = split_digits(rest.strip_prefix('-')?, 10)?;
        let epoch = Epoch(i32::try_from(epoch).ok()?);
        let has_known_suffix = rest == ".checkpoint"
            || rest.starts_with(".checkpoint.")
            || (rest.starts_with('-') && rest.ends_with(".checkpoint.part"));
        has_known_suffix.then_some(Self::Snapshot { snapshot_end: Offset(base), epoch })
    }

    /// Whether it is a snapshot of any sort.
    pub(crate) fn is_snapshot(self) -> bool {
        !matches!(self, Self::Segment { .. })
    }

    /// The base offset of a segment.
    pub(crate) fn base_offset(self) -> Option<Offset> {
        if let Self::Segment { base_offset } = self { Some(base_offset) } else { None }
    }

    /// Where a snapshot ends: the offset from which the log continues it.
    pub(crate) fn snapshot_end(self) -> Option<Offset> {
        match self {
            Self::Snapshot { snapshot_end, .. } => Some(snapshot_end),
            Self::Bootstrap => Some(Offset(0)),
            Self::Segment { .. } | Self::SnapshotWithoutId { .. } => None,
        }
    }

    /// The epoch of a snapshot.
    pub(crate) fn epoch(self) -> Option<Epoch> {
        match self {
            Self::Snapshot { epoch, .. } | Self::SnapshotWithoutId { epoch } => Some(epoch),
            Self::Bootstrap => Some(Epoch(0)),
            Self::Segment { .. } => None,
        }
    }

    /// Whether Kafka can index a batch with this last offset. In a segment it must be 0 to 2^31-1
    /// past the base offset.
    // Kafka: LogSegment.ensureOffsetInRange.
    pub(crate) fn can_index_offset(self, offset: Offset) -> bool {
        let Self::Segment { base_offset } = self else {
            return true;
        };
        let from_base = offset.0.checked_sub(base_offset.0);
        from_base.is_some_and(|n| (0..=i64::from(i32::MAX)).contains(&n))
    }

    /// Whether its data is only what `format` wrote: `bootstrap.checkpoint` and the 0-0 snapshot.
    // Kafka: Snapshots.BOOTSTRAP_SNAPSHOT_ID.
    pub(crate) fn is_bootstrap(self) -> bool {
        self == Self::Bootstrap
            || self == Self::Snapshot { snapshot_end: Offset(0), epoch: Epoch(0) }
    }
}

/// The number that the first `count` characters spell, if they are all digits, and the rest.
pub(super) fn split_digits(text: &str, count: usize) -> Option<(i64, &str)> {
    let (number, rest) = text.split_at_checked(count)?;
    number.bytes().all(|b| b.is_ascii_digit()).then_some(())?;
    Some((number.parse().ok()?, rest))
}

/// Why Kafka would not read a segment or snapshot of this name, if it is one of its own leftovers.
pub(crate) fn describe_leftover(name: &str) -> Option<&'static str> {
    const UNFINISHED: &str = "being written when the node stopped";
    if name == "bootstrap.checkpoint.tmp" {
        return Some(UNFINISHED);
    }
    name.split('.').skip(1).find_map(|extension| match extension {
        "deleted" => Some("to be deleted"),
        "part" => Some(UNFINISHED),
        "swap" | "cleaned" => Some("left over from a compaction, which metadata logs never have"),
        _ => None,
    })
}

/// The file name of a segment.
pub fn segment_name(base: Offset) -> String {
    format!("{:020}.log", base.0)
}

/// The file name of a snapshot.
pub fn snapshot_name(end: Offset, epoch: Epoch) -> String {
    format!("{:020}-{:010}.checkpoint", end.0, epoch.0)
}

/// The last component of a path, as text.
pub(crate) fn file_name(path: &Path) -> Cow<'_, str> {
    path.file_name().unwrap_or_default().to_string_lossy()
}

/// Whether a directory is named like the metadata directory, or a renamed copy of it.
pub(crate) fn has_metadata_dir_name(dir: &Path) -> bool {
    file_name(dir).starts_with("__cluster_metadata-")
}

/// Whether a directory is named like `TOPIC-PARTITION`.
pub(crate) fn has_partition_dir_name(dir: &Path) -> bool {
    file_name(dir).rsplit_once('-').is_some_and(|(_, number)| number.parse::<u32>().is_ok())
}

/// Parses the offset in a log file's name, as leniently as Kafka does. Returns `Err` if it is
/// invalid, and `None` for other file types, and for [`MASKED_MARKER_FILE`], which was not on the
/// node.
// Kafka: LogLoader, ProducerStateManager.
pub(crate) fn parse_log_file_offset(name: &str) -> Option<Result<Offset, ()>> {
    const SUFFIXES: [&str; 7] =
        [".log", ".index", ".timeindex", ".txnindex", ".snapshot", ".swap", ".cleaned"];
    if name == MASKED_MARKER_FILE || !SUFFIXES.iter().any(|suffix| name.ends_with(suffix)) {
        return None;
    }

    let digits = name.split('.').next()?;
    Some(digits.parse().map(Offset).map_err(|_| ()))
}

/// Parses the end offset and epoch in the name of a snapshot, finished or not, as leniently as
/// Kafka does. Returns `Err` if they are invalid, and `None` for other file types.
// Kafka: Snapshots.parse.
pub(crate) fn parse_snapshot_id(name: &str) -> Option<Result<(Offset, Epoch), ()>> {
    [".checkpoint", ".checkpoint.part", ".checkpoint.deleted"]
        .iter()
        .find(|suffix| name.ends_with(*suffix))?;
    let end = name.get(..20).and_then(|digits| digits.parse().ok());
    let epoch = name.get(21..31).and_then(|digits| digits.parse().ok());
    Some(end.zip(epoch).map(|(end, epoch)| (Offset(end), Epoch(epoch))).ok_or(()))
}

/// A segment or snapshot of a [`Log`](super::Log).
#[derive(Clone, Debug)]
pub struct LogFile {
    /// The file's path, derived from the path that was opened.
    pub path: Arc<Path>,
    /// Whether it is a segment or a snapshot, and its offsets.
    pub kind: FileKind,
    /// Size in bytes.
    pub size: u64,
    /// The buffer that holds its bytes.
    pub(crate) buffer: BufferId,
    pub(crate) bytes: Arc<Bytes>,
    /// Its batches that are known to other logs, in order.
    pub(crate) shared_ranges: Arc<[SharedRange]>,
    /// Its index range in the batch table.
    pub(crate) batch_indexes: std::ops::Range<usize>,
    /// The position after its last batch. The rest of the file has no batch reachable through
    /// trusted lengths.
    pub(crate) last_batch_end: Position,
    /// LastContainedLogTimestamp of a snapshot's header: the append time of the last log record in
    /// it. 0 in `bootstrap.checkpoint`, the time of formatting in the 0-0 snapshot.
    pub last_contained_time: Option<Timestamp>,
    /// Whether it ends with a snapshot footer.
    pub has_footer: bool,
}

impl LogFile {
    pub(crate) fn location(&self) -> Location {
        Location::file(Arc::clone(&self.path))
    }
}
