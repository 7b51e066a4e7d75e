//! What the walk over a log asks of each format.

use crate::base::ids::{Offset, Timestamp, Uuid};
use crate::base::problem::Defect;
use crate::log::{Batch, Divergence, LogFile, RecordError};
use crate::render::records::RecordContext;

/// Kafka's `ControlRecordType`, by id.
pub(super) const CONTROL_TYPE_NAMES: [&str; 7] = [
    "ABORT",
    "COMMIT",
    "LEADER_CHANGE",
    "SNAPSHOT_HEADER",
    "SNAPSHOT_FOOTER",
    "KRAFT_VERSION",
    "KRAFT_VOTERS",
];

/// An output format, with a callback for each item of the walk.
pub(crate) trait RecordFormatter: Sync {
    /// A copy with which other threads format metadata records while this one prints.
    fn clone_for_thread(&self) -> Box<dyn RecordFormatter>;
    /// Called at the start of a file.
    fn begin_file(&mut self, _: &LogFile, _: &mut String) {}
    /// Called at the start of a batch that is shown.
    fn begin_batch(&mut self, _: &Batch<'_>, _: &mut String) {}
    /// Formats a record. Called from many threads, so it must not depend on the previous record.
    fn write_record(
        &self,
        context: &RecordContext<'_, '_>,
        cache: &mut LineCache,
        out: &mut String,
    );
    /// Whether a record is folded into a count instead of getting its own line.
    fn is_folded(&self, _: &RecordContext<'_, '_>) -> bool {
        false
    }
    /// Called for each folded record.
    fn add_folded_record(&mut self, _: Offset, _: Timestamp) {}
    /// Called before a run of record lines.
    fn flush_folded(&mut self, _: &mut String) {}
    /// Called for an unreadable record, or records that do not match the batch header.
    fn write_record_error(&mut self, _: &Batch<'_>, _: &RecordError, _: &mut String) {}
    /// Called for a byte-level defect, at its position between batches.
    fn write_defect(&mut self, _: &Defect, _: &mut String) {}
    /// Called at the end of a file, with the bytes after its last batch.
    fn end_file(&mut self, _: &LogFile, _tail: &[u8], _: &mut String) {}
    /// Called when the followed log is truncated or replaced, which invalidates the output from
    /// that offset on.
    fn write_log_truncation(&mut self, divergence: &Divergence, out: &mut String);
    /// Called after the last item.
    fn finish(&mut self, _: &mut String) {}
}

/// Cached parts of the previous line, which the next line in the batch usually repeats.
#[derive(Default)]
pub(crate) struct LineCache {
    /// The keys from `epoch` to `version`, cached by timestamp, apiKey and version.
    pub(super) common_keys_json: CachedText<(Timestamp, i16, i16)>,
    /// The key `object` of a partition up to its number, cached by topic id.
    pub(super) partition_object_prefix_json: CachedText<Uuid>,
    /// The absent fields, cached by apiKey, version and tags.
    pub(super) absent_fields_json: CachedText<(i16, i16, u32)>,
}

#[derive(Default)]
pub(super) struct CachedText<K>(Option<K>, String);

impl<K: PartialEq> CachedText<K> {
    /// Returns the cached text, calling `write` first if `key` is `None` or has changed.
    pub(super) fn get_or_write(&mut self, key: Option<K>, write: impl FnOnce(&mut String)) -> &str {
        if key.is_none() || key != self.0 {
            self.1.clear();
            write(&mut self.1);
            self.0 = key;
        }
        &self.1
    }
}

/// Describes a truncated or replaced log.
pub(crate) fn describe_divergence(divergence: &Divergence) -> String {
    let offset = divergence.diverges_at;
    match divergence.start_after_gap {
        None => format!(
            "the node truncated its log at offset {offset}: ignore the records shown from there on"
        ),
        Some(start_after_gap) => format!(
            "the node replaced its log, probably after fetching a snapshot: offsets {offset}-\
             {} are only in the snapshot",
            start_after_gap.plus(-1)
        ),
    }
}
