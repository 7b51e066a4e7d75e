//! Whether two directories of a partition have the same messages, as far as leader epochs show it.

use super::ReplicaCopy;
use crate::base::ids::{Epoch, Offset};
use crate::base::offset_set::OffsetSet;

impl ReplicaCopy<'_> {
    /// How far its log got: the epoch of its last message, and its end. Of two directories, the
    /// greater has the later history.
    pub(crate) fn progress(&self) -> (Option<Epoch>, Offset) {
        // After retention has removed every batch, only the list of epochs shows who wrote the
        // last.
        let is_expired = self.last_epoch.is_none()
            && self.summary.start_offset > Offset(0)
            && self.former_end == self.end;
        let epoch = if is_expired { self.epoch_at(self.end) } else { self.last_epoch };
        (epoch, self.end)
    }

    /// The highest leader epoch in its log or its list of epochs.
    pub(crate) fn highest_epoch(&self) -> Option<Epoch> {
        self.summary.epochs.iter().map(|(epoch, _)| *epoch).max().max(self.last_epoch)
    }

    /// The epoch of its last batch, if its list of epochs lacks or denies that. A leader on older
    /// metadata cuts that list.
    pub(crate) fn unlisted_last_epoch(&self) -> Option<Epoch> {
        let last = self.last_epoch.filter(|last| last.0 >= 0)?;
        let is_listed =
            self.summary.epochs.iter().any(|(epoch, start)| *epoch == last && *start < self.end);
        if is_listed && !self.is_last_epoch_denied() { None } else { Some(last) }
    }

    /// Whether its list of epochs gives its last batch to another leader.
    pub(crate) fn is_last_epoch_denied(&self) -> bool {
        self.last_epoch.is_some_and(|last| self.summary.epoch_list_denies(last))
    }

    /// Whether the files show which leader wrote each of its messages.
    pub(crate) fn has_known_epochs(&self) -> bool {
        if !self.summary.epochs.is_empty() {
            return !self.has_wrong_epoch_list();
        }
        let read = self.summary.batch_epochs.iter().map(|range| range.offsets.clone());
        self.holds.without(&read.collect()).is_empty()
    }

    /// The offsets at which it has messages that are not in the history of `newest`. Epochs after
    /// `last_shared_epoch` may have been given out twice.
    // Kafka: a follower truncates to the end of the last epoch that it shares with the leader
    // (KIP-101, KIP-279).
    pub(crate) fn offsets_diverging_from(
        &self,
        newest: &Self,
        last_shared_epoch: Option<Epoch>,
    ) -> OffsetSet {
        if std::ptr::eq(self.dir, newest.dir) {
            return OffsetSet::default();
        }

        let limit = self.last_epoch.min(last_shared_epoch);
        let written = self.epochs().filter(|&epoch| Some(epoch) <= limit);
        let shared = written.rev().find(|&epoch| newest.epochs().rev().any(|other| other == epoch));
        let mut fork = match shared {
            Some(epoch) => self.end_of_epoch(epoch).min(newest.end_of_epoch(epoch)),
            None => Offset(0),
        };
        if let Some(offset) = self.first_offset_in_other_epoch(newest) {
            fork = fork.min(offset);
        }

        // What is before the start of the newest has expired.
        self.holds.at_or_above(fork.max(newest.start)).union(&self.replaced_tail)
    }

    /// One epoch may have had two leaders, who began it at different offsets.
    fn first_offset_in_other_epoch(&self, other: &Self) -> Option<Offset> {
        let has_same_epochs = self.summary.epochs == other.summary.epochs
            && self.summary.batch_epochs == other.summary.batch_epochs;
        // A replica that copied a compacted log sees epochs begin later.
        if has_same_epochs || self.epochs_may_begin_late {
            return None;
        }
        if self.has_wrong_epoch_list() || other.has_wrong_epoch_list() {
            return None;
        }

        let entries = self.epoch_starts().chain(other.epoch_starts());
        let differing = entries.map(|(_, start)| start).filter(|&start| {
            self.epoch_at(start).zip(other.epoch_at(start)).is_some_and(|(a, b)| a != b)
        });
        differing.min()
    }

    fn has_wrong_epoch_list(&self) -> bool {
        !self.summary.epochs.is_empty() && self.unlisted_last_epoch().is_some()
    }

    /// Its list of epochs, or what the batches show of it if that is lost.
    pub(crate) fn epoch_starts(&self) -> impl DoubleEndedIterator<Item = (Epoch, Offset)> {
        let read = self.summary.batch_epochs.iter().map(|range| (range.epoch, range.offsets.start));
        self.summary.epochs.iter().copied().chain(read)
    }

    /// Those in its list, ascending, and then that of its last batch.
    fn epochs(&self) -> impl DoubleEndedIterator<Item = Epoch> {
        self.epoch_starts().map(|(epoch, _)| epoch).chain(self.last_epoch)
    }

    fn epoch_at(&self, offset: Offset) -> Option<Epoch> {
        let mut read = self.summary.batch_epochs.iter();
        if let Some(range) = read.find(|range| range.offsets.contains(&offset)) {
            return Some(range.epoch);
        }
        self.summary.epochs.iter().rfind(|(_, start)| *start <= offset).map(|(epoch, _)| *epoch)
    }

    fn end_of_epoch(&self, epoch: Epoch) -> Offset {
        // A list that is wrong about the last batch cannot say where its epoch ends.
        if self.unlisted_last_epoch() == Some(epoch) {
            return self.end;
        }
        // Without the list, an earlier epoch is only proven as far as its batches were read.
        if Some(epoch) != self.last_epoch
            && let Some(range) = self.summary.batch_epochs.iter().find(|range| range.epoch == epoch)
        {
            return self.end.min(range.offsets.end);
        }
        let next = self.summary.epochs.iter().find(|(later, _)| *later > epoch);
        next.map_or(self.end, |(_, start)| self.end.min(*start))
    }
}
