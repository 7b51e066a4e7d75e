//! The offset checkpoints of a log directory: what the broker last knew about each partition.

use crate::base::ids::Offset;
use crate::log::java_text;
use crate::source::{Links, Storage};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

const HIGH_WATERMARKS: &str = "replication-offset-checkpoint";
const RECOVERY_POINTS: &str = "recovery-point-offset-checkpoint";
const LOG_STARTS: &str = "log-start-offset-checkpoint";
pub(crate) const CLEANER: &str = "cleaner-offset-checkpoint";

/// The offset files that a broker reads when it loads a log directory.
pub(crate) const OFFSET_CHECKPOINTS: [&str; 3] = [HIGH_WATERMARKS, RECOVERY_POINTS, LOG_STARTS];

/// A million partitions with long names.
const MAX_FILE_BYTES: u64 = 256 << 20;

/// A topic and a partition, with an offset.
type Entry = ((String, i32), Offset);

/// One partition's entries in the checkpoints. They name its topic, but not the topic id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Checkpointed {
    /// The offsets below it were committed. Kafka writes it every five seconds.
    pub high_watermark: Option<Offset>,
    /// The offsets below it were flushed. After a crash, Kafka checks the log from here on.
    pub recovery_point: Option<Offset>,
    /// The offsets below it were deleted on purpose.
    pub log_start: Option<Offset>,
    /// The offsets below it were compacted.
    pub cleaned: Option<Offset>,
}

impl Checkpointed {
    /// An offset that the log had reached. `None` if only the cleaner names the partition, whose
    /// entries can outlive a replica.
    pub fn reached(&self) -> Option<Offset> {
        self.high_watermark.max(self.recovery_point).max(self.log_start)
    }
}

/// All offset checkpoints of one log directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OffsetCheckpoints {
    by_topic: BTreeMap<String, BTreeMap<i32, Checkpointed>>,
    /// The names of the files that Kafka cannot parse, and that make it fail the log directory.
    pub malformed: Vec<&'static str>,
}

impl OffsetCheckpoints {
    pub(super) fn read(storage: &Storage, log_dir: &Path) -> Self {
        let mut checkpoints = Self::default();
        for name in [HIGH_WATERMARKS, RECOVERY_POINTS, LOG_STARTS, CLEANER] {
            if let Ok(entries) = read_offset_checkpoint(storage, &log_dir.join(name)) {
                checkpoints.add_file(name, entries);
            }
        }
        checkpoints
    }

    fn add_file(&mut self, name: &'static str, entries: Option<Vec<Entry>>) {
        let Some(entries) = entries else {
            self.malformed.push(name);
            return;
        };
        for ((topic, partition), offset) in entries {
            let entry = self.by_topic.entry(topic).or_default().entry(partition).or_default();
            match name {
                HIGH_WATERMARKS => entry.high_watermark = Some(offset),
                RECOVERY_POINTS => entry.recovery_point = Some(offset),
                LOG_STARTS => entry.log_start = Some(offset),
                _ => entry.cleaned = Some(offset),
            }
        }
    }

    /// The entries of a partition. All are `None` if no file names it.
    pub fn get(&self, topic: &str, partition: i32) -> Checkpointed {
        let entry = self.by_topic.get(topic).and_then(|partitions| partitions.get(&partition));
        entry.copied().unwrap_or_default()
    }

    /// Whether any partition has a high watermark.
    pub(crate) fn has_high_watermarks(&self) -> bool {
        self.by_topic.values().flat_map(BTreeMap::values).any(|it| it.high_watermark.is_some())
    }

    /// Whether a file that shows how far the logs went cannot be parsed.
    pub(crate) fn has_malformed_ends(&self) -> bool {
        self.malformed.contains(&HIGH_WATERMARKS) || self.malformed.contains(&RECOVERY_POINTS)
    }

    pub(crate) fn remove(&mut self, topic: &str, partition: i32) {
        if let Some(partitions) = self.by_topic.get_mut(topic) {
            partitions.remove(&partition);
        }
    }

    /// Each topic and partition that the broker had here, with an offset that its log had reached.
    pub fn reached_offsets(&self) -> impl Iterator<Item = (&String, &i32, Offset)> {
        self.by_topic.iter().flat_map(|(topic, partitions)| {
            partitions
                .iter()
                .filter_map(move |(number, entry)| Some((topic, number, entry.reached()?)))
        })
    }
}

impl super::LogDir {
    /// What an editor has done to one of its malformed checkpoints, if that shows.
    pub(crate) fn describe_editing(&self, path: &Path) -> Option<String> {
        java_text::describe_editing(&self.storage.read(path, MAX_FILE_BYTES, Links::Refuse).ok()?)
    }
}

/// Reads an offset checkpoint, but not through a link. `None` if it is malformed.
pub(crate) fn read_offset_checkpoint(
    storage: &Storage,
    path: &Path,
) -> io::Result<Option<Vec<Entry>>> {
    let bytes = storage.read(path, MAX_FILE_BYTES, Links::Refuse)?;
    Ok(parse_offset_checkpoint(&bytes))
}

/// The entries of an offset checkpoint; `None` if it is malformed.
// Kafka: CheckpointFile.CheckpointReadBuffer, which accepts a file that ends before the count.
pub(crate) fn parse_offset_checkpoint(bytes: &[u8]) -> Option<Vec<Entry>> {
    let mut lines = java_text::lines(std::str::from_utf8(bytes).ok()?);
    if lines.next().is_some_and(|version| version != "0") {
        return None;
    }
    let count: usize = lines.next().unwrap_or("0").parse().ok()?;

    let mut entries = Vec::new();
    for line in lines {
        let fields: Vec<&str> = java_text::fields(line).collect();
        let [topic, partition, offset] = fields[..] else { return None };
        entries.push(((topic.to_owned(), partition.parse().ok()?), Offset(offset.parse().ok()?)));
    }
    (entries.len() == count).then_some(entries)
}
