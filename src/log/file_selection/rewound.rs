//! A log whose replay begins before its snapshot. `image::rewind` works out the state there.

use crate::base::ids::{Epoch, Offset, Position, Timestamp};
use crate::log::{BatchHeader, FileKind, Log};
use crate::source::{BufferId, FileVersion, RecordRef};
use std::any::Any;
use std::path::Path;
use std::sync::Arc;

/// The result of undoing the records before a snapshot.
pub(crate) struct Rewind {
    /// The offset, epoch and time of the oldest batch that was undone.
    pub first_offset: Offset,
    pub first_epoch: Epoch,
    pub first_time: Timestamp,
    /// The exclusive end of the snapshot.
    pub snapshot_end: Offset,
    /// The records that may only repeat a value from before `first_offset`.
    pub possible_repeats: foldhash::HashSet<RecordRef>,
    /// The state before `first_offset`. Only `image::rewind` knows its type.
    pub base: Box<dyn Any + Send + Sync>,
}

impl Rewind {
    /// Whether the state at an offset is one of those that it reconstructs.
    pub(crate) fn has_state_at(&self, offset: Offset) -> bool {
        (self.first_offset..self.snapshot_end).contains(&offset.plus(1))
    }
}

/// Two logs with equal keys have the same records under the same handles, up to their snapshot.
#[derive(Debug, PartialEq)]
pub(crate) struct RewindKey {
    files: Vec<(Arc<Path>, BufferId, usize)>,
    /// Not of the last segment, to which a running node keeps appending.
    versions: Vec<Option<FileVersion>>,
    last_batch: (usize, Position, BatchHeader),
    defect_count: usize,
}

impl Log {
    /// Set if the replay begins before the snapshot.
    pub(crate) fn rewind(&self) -> Option<&Rewind> {
        self.rewind.as_deref()
    }

    /// The rewound logs that a replay passes through: this one, and those that follow a gap.
    pub(crate) fn rewound_logs(&self) -> Vec<&Self> {
        let mut logs = Vec::new();
        if self.rewind.is_some() {
            logs.push(self);
        }
        for resumption in self.resumptions() {
            if self.is_within_cutoff(resumption.log.first_applied_offset.plus(-1)) {
                logs.push(&resumption.log);
            }
        }
        logs
    }

    /// The log whose rewind has the state at the cutoff, if any has: the one that follows a gap
    /// there, or else this one.
    pub(crate) fn rewound_log_at_cutoff(&self) -> &Self {
        self.cutoff.and_then(|cutoff| self.resumed_log_at(cutoff)).unwrap_or(self)
    }

    /// Whether a record may only repeat a value that the files do not have.
    pub(crate) fn may_be_repeat(&self, record: RecordRef) -> bool {
        self.rewind().is_some_and(|rewind| rewind.possible_repeats.contains(&record))
            || self.may_repeat_value_from_gap(record)
    }

    /// Moves the start of the replay back. What remains of the snapshot is older than the first
    /// record, so the snapshot is dated as if it had been taken there.
    pub(crate) fn with_rewind(mut self, rewind: Arc<Rewind>) -> Self {
        let Rewind { first_offset, first_epoch, first_time, .. } = *rewind;
        if let Some(snapshot) = self.files.first_mut() {
            snapshot.kind = FileKind::Snapshot { snapshot_end: first_offset, epoch: first_epoch };
            snapshot.last_contained_time = Some(first_time);
        }
        Self { first_applied_offset: first_offset, rewind: Some(rewind), ..self }
    }

    /// Whether the segments have records that are older than the start of the replay, and that
    /// have not been rewound yet.
    pub(crate) fn may_be_rewound(&self) -> bool {
        self.rewind.is_none()
            && self.snapshot().is_some()
            && self.trusted_batch_at(self.first_applied_offset.plus(-1)).is_some()
    }

    /// `None` if its handles depend on more than its files, so that no other log can share them.
    pub(crate) fn rewind_key(&self) -> Option<RewindKey> {
        if !self.has_reproducible_handles() {
            return None;
        }

        let last = self.trusted_batch_at(self.first_applied_offset.plus(-1))?;
        let (_, finished_files) = self.files.split_last()?;
        let files = self.files.iter();
        Some(RewindKey {
            files: files.map(|it| (it.path.clone(), it.buffer, it.batch_indexes.start)).collect(),
            versions: finished_files.iter().map(|it| self.version_of(it.buffer)).collect(),
            last_batch: (last.index, last.position(), last.header),
            defect_count: self.defects.stored().len(),
        })
    }
}
