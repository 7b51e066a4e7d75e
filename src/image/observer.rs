//! What one pass over a log shows whoever listens: the one stream behind history, growth and following.

use super::change::Change;
use super::replay::Transaction;
use crate::ids::Uuid;
use crate::log::Batch;
use crate::problem::Problem;
use crate::source::RecordRef;

/// Listens to a pass over a log. Everything comes in the order of reading: the snapshot, then the
/// segments. The records of a transaction take effect where it ends.
pub trait Observer {
    /// What it hears of: what nobody hears of is applied many at a time.
    fn hears(&self) -> Hears {
        Hears::All
    }

    /// A batch begins. One that does not count for the state has no events for its records.
    fn batch(&mut self, batch: &Batch<'_>) {
        let _ = batch;
    }

    /// A record was read, whether it takes effect or not. Only told to who hears everything.
    fn record(&mut self) {}

    /// Whether the records of a partition are to take effect. An image that lacks the others is small, and
    /// what problems say of them means nothing. Those in a transaction do so in any case.
    fn takes_partition(&self, topic: Uuid, number: i32) -> bool {
        let _ = (topic, number);
        true
    }

    /// A record took effect.
    fn change(&mut self, at: RecordRef, change: &Change) {
        let _ = (at, change);
    }

    /// A record was refused, and why; when it is `applied`, it took effect with a remark.
    fn refused(&mut self, at: RecordRef, problem: &Problem, applied: bool) {
        let _ = (at, problem, applied);
    }

    /// A record was not understood, and so has no effect.
    fn unread(&mut self, at: RecordRef, problem: &Problem) {
        let _ = (at, problem);
    }

    /// A transaction was aborted: these records of it never apply.
    fn aborted(&mut self, transaction: &Transaction, held: &[RecordRef]) {
        let _ = (transaction, held);
    }
}

/// What an observer hears of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hears {
    /// Everything, record by record.
    All,
    /// Everything but partitions that are created with their topic, which are nearly all of a snapshot.
    Changes,
    Nothing,
}

/// Listens to nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoObserver;

impl Observer for NoObserver {
    fn hears(&self) -> Hears {
        Hears::Nothing
    }
}

/// Listens to nothing, and has no changes applied many at a time: each is asked whether it is taken.
pub(super) struct OneByOne;

impl Observer for OneByOne {
    fn hears(&self) -> Hears {
        Hears::Changes
    }
}

/// Listens to changes alone.
pub(super) struct Changes<'f>(pub(super) &'f mut dyn FnMut(RecordRef, &Change));

impl Observer for Changes<'_> {
    fn change(&mut self, at: RecordRef, change: &Change) {
        (self.0)(at, change);
    }
}
