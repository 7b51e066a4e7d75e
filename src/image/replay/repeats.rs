//! Recognizes a SCRAM credential that is written again unchanged, without decoding it.
//!
//! Strimzi sets every credential again every two minutes, so a week of log can have millions of
//! such records. A *run* is a record followed by its repeats, with any records about other objects
//! in between. Only its first and its last record matter.
// Kafka: ScramControlManager.alterCredentials does not compare an upsertion with the old value.

use crate::log::{Log, Record, may_hide_change};
use crate::source::RecordRef;
use foldhash::HashMap;
use foldhash::fast::RandomState;
use std::hash::BuildHasher as _;

/// The runs that have begun and not ended, in a log that is read in either direction.
#[derive(Clone, Debug, Default)]
pub(in crate::image) struct Repeats {
    /// By the hash of the record's value, so that no secret is copied.
    runs: HashMap<u64, Run>,
    hasher: RandomState,
}

#[derive(Clone, Copy, Debug)]
struct Run {
    first: RecordRef,
    last_repeat: Option<RecordRef>,
}

impl Repeats {
    /// Begins a run with a record that has just been processed. The caller must end that run
    /// before it processes any other record about the same credential.
    pub(in crate::image) fn begin_run(&mut self, record: &Record<'_>) {
        let hash = self.hasher.hash_one(record.value);
        self.runs.entry(hash).or_insert(Run { first: record.reference, last_repeat: None });
    }

    /// Adds a record to the run that it repeats, and returns whether there is one.
    #[inline]
    pub(in crate::image) fn extend_run(&mut self, log: &Log, record: &Record<'_>) -> bool {
        let hash = self.hasher.hash_one(record.value);
        let Some(run) = self.runs.get_mut(&hash) else { return false };

        // In a masked bundle, different secrets have equal bytes.
        if log.record_value(run.first) != record.value || may_hide_change(record) {
            return false;
        }
        run.last_repeat = Some(record.reference);
        true
    }

    /// Ends the run that has this record, and returns its last repeat.
    pub(in crate::image) fn end_run(&mut self, log: &Log, member: RecordRef) -> Option<RecordRef> {
        let value = log.record_value(member);
        let hash = self.hasher.hash_one(value);
        if log.record_value(self.runs.get(&hash)?.first) != value {
            return None;
        }
        self.runs.remove(&hash)?.last_repeat
    }

    /// The last repeat of each run that has been extended since the previous call.
    pub(in crate::image) fn take_last_repeats(&mut self) -> impl Iterator<Item = RecordRef> {
        self.runs.values_mut().filter_map(|run| run.last_repeat.take())
    }
}
