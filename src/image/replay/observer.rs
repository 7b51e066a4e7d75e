//! The events of a pass over a log, which history, growth and follow mode all consume.

use crate::base::ids::Uuid;
use crate::base::problem::Defect;
use crate::image::change::Change;
use crate::image::state_machine::partition::Partition;
use crate::image::state_machine::transaction::Transaction;
use crate::image::{Image, PartialChange};
use crate::log::Batch;
use crate::source::RecordRef;

/// Receives events in reading order: the snapshot, then the segments. A transaction's records take
/// effect when it commits. A run of idle batches produces the events of its last batch only.
pub trait Observer {
    /// Which events the observer wants. Unobserved records are applied in bulk.
    fn event_filter(&self) -> EventFilter {
        EventFilter::All
    }

    /// A batch begins. A batch that is excluded from the state produces no record events.
    fn on_batch(&mut self, _batch: &Batch<'_>) {}

    /// A record was read, whether or not it takes effect. Only `EventFilter::All` guarantees a call
    /// for every record outside an idle run.
    fn on_record(&mut self) {}

    /// Whether to apply a partition's records. Skipping partitions keeps the image small, but makes
    /// defects about them meaningless. Records in a transaction are never skipped.
    fn accepts_partition(&self, _topic: Uuid, _number: i32) -> bool {
        true
    }

    /// Whether every record of this topic's partitions is reported as a change, in log order,
    /// although the filter would leave it out.
    fn watches_topic(&self, _topic: Uuid) -> bool {
        false
    }

    /// Whether a record that repeats this SCRAM credential byte for byte is reported as a change.
    /// The credential's first record in the segments is always reported.
    fn wants_repeats_of(&self, _mechanism: i8, _user: &str) -> bool {
        self.event_filter() == EventFilter::All
    }

    /// The records read so far have led to this image. With `EventFilter::SkipRoutineChanges` its
    /// partitions may lag behind. Before the oldest snapshot, it may have unknowns.
    fn between_batches(&mut self, _image: &Image) {}

    /// A record took effect.
    fn on_change(&mut self, _handle: RecordRef, _change: &Change) {}

    /// A record before the oldest snapshot took effect, on an object that was not fully known. It
    /// has no default, so that no observer misses such records by accident.
    fn on_partial_change(&mut self, handle: RecordRef, change: PartialChange<'_>);

    /// A gap between two copies ends, and the records after it are older than the next snapshot.
    /// `handle` is the last of the inferred records. They have led to `stale`, whose values no
    /// longer count where `base` has unknowns.
    fn on_resume(&mut self, _handle: RecordRef, _stale: &Image, _base: &Image) {}

    /// A topic got its first partitions at once. With `EventFilter::All` they come as changes
    /// instead.
    fn on_new_partitions(&mut self, _topic: Uuid, _partitions: &[Partition]) {}

    /// A record caused a conflict. If `applied` is set, it took effect anyway.
    fn on_conflict(&mut self, _handle: RecordRef, _defect: &Defect, _applied: bool) {}

    /// A record was not understood, and so has no effect.
    fn on_undecodable(&mut self, _handle: RecordRef, _defect: &Defect) {}

    /// A transaction was aborted, so its records are never applied.
    fn on_abort(&mut self, _transaction: &Transaction, _records: &[RecordRef]) {}
}

/// The events that an observer wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventFilter {
    /// Everything, record by record.
    All,
    /// Everything but partitions that are created with their topic, which are nearly all of a
    /// snapshot.
    BulkNewPartitions,
    /// Like `BulkNewPartitions`, but routine partition changes may be left out. Unclean elections
    /// and epochs that do not rise are always reported, in order among the changes of topics but
    /// possibly after later changes of other objects.
    SkipRoutineChanges,
    /// Partition and NoOp records are not even decoded, which is nearly all the work. The resulting
    /// topics are empty, and the state's counts, provenance and defects are meaningless.
    NoPartitions,
}

/// Ignores all events.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoObserver;

impl Observer for NoObserver {
    fn on_partial_change(&mut self, _: RecordRef, _: PartialChange<'_>) {}

    fn event_filter(&self) -> EventFilter {
        EventFilter::SkipRoutineChanges
    }
}

/// Ignores all events, but keeps partition changes from being deferred, so that each can be
/// filtered.
pub(crate) struct NoDeferralObserver;

impl Observer for NoDeferralObserver {
    fn on_partial_change(&mut self, _: RecordRef, _: PartialChange<'_>) {}

    fn event_filter(&self) -> EventFilter {
        EventFilter::BulkNewPartitions
    }
}

/// Forwards only changes to a callback.
pub(crate) struct ChangeCallback<'f>(pub(crate) &'f mut dyn FnMut(RecordRef, &Change));

impl Observer for ChangeCallback<'_> {
    fn on_partial_change(&mut self, _: RecordRef, _: PartialChange<'_>) {}

    fn on_change(&mut self, handle: RecordRef, change: &Change) {
        (self.0)(handle, change);
    }
}
