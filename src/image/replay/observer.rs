//! The events of a pass over a log, which history, growth and follow mode all consume.

use super::transactions::Transaction;
use crate::base::ids::Uuid;
use crate::base::problem::Defect;
use crate::image::change::Change;
use crate::image::objects::partition::Partition;
use crate::log::Batch;
use crate::source::RecordRef;

/// Receives events in reading order: the snapshot, then the segments. A transaction's records take effect when it
/// commits.
pub trait Observer {
    /// Which events the observer wants. Unobserved records are applied in bulk.
    fn event_filter(&self) -> EventFilter {
        EventFilter::All
    }

    /// A batch begins. A batch that is excluded from the state produces no record events.
    fn batch(&mut self, batch: &Batch<'_>) {
        let _ = batch;
    }

    /// A record was read, whether or not it takes effect. Only `EventFilter::All` guarantees a call for every record.
    fn record(&mut self) {}

    /// Whether to apply a partition's records. Skipping partitions keeps the image small, but makes defects about them
    /// meaningless. Records in a transaction are never skipped.
    fn accepts_partition(&self, topic: Uuid, number: i32) -> bool {
        let _ = (topic, number);
        true
    }

    /// A record took effect.
    fn change(&mut self, handle: RecordRef, change: &Change) {
        let _ = (handle, change);
    }

    /// A topic got its first partitions at once. With `EventFilter::All` they come as changes instead.
    fn new_partitions(&mut self, topic: Uuid, partitions: &[Partition]) {
        let _ = (topic, partitions);
    }

    /// A record caused a conflict. If `applied` is set, it took effect anyway.
    fn conflict(&mut self, handle: RecordRef, defect: &Defect, applied: bool) {
        let _ = (handle, defect, applied);
    }

    /// A record was not understood, and so has no effect.
    fn undecodable(&mut self, handle: RecordRef, defect: &Defect) {
        let _ = (handle, defect);
    }

    /// A transaction was aborted, so the `held` records are never applied.
    fn aborted(&mut self, transaction: &Transaction, held: &[RecordRef]) {
        let _ = (transaction, held);
    }
}

/// The events that an observer wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventFilter {
    /// Everything, record by record.
    All,
    /// Everything but partitions that are created with their topic, which are nearly all of a snapshot.
    Changes,
    /// Like `Changes`, but routine partition changes may be left out. Unclean elections and epochs that do not rise are
    /// always heard, in order among the changes of topics but possibly after later changes of other objects.
    Notable,
}

/// Ignores all events.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NoObserver;

impl Observer for NoObserver {
    fn event_filter(&self) -> EventFilter {
        EventFilter::Notable
    }
}

/// Ignores all events, but disables bulk application so that each change can be filtered.
pub(crate) struct OneByOne;

impl Observer for OneByOne {
    fn event_filter(&self) -> EventFilter {
        EventFilter::Changes
    }
}

/// Forwards only changes to a callback.
pub(crate) struct ChangeCallback<'f>(pub(crate) &'f mut dyn FnMut(RecordRef, &Change));

impl Observer for ChangeCallback<'_> {
    fn change(&mut self, handle: RecordRef, change: &Change) {
        (self.0)(handle, change);
    }
}
