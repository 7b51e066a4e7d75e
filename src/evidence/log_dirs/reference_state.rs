//! The metadata to compare log directories with: the state, and the topics deleted during replay.

use crate::base::ids::{Offset, Uuid};
use crate::base::problem::{Code, Defect, Severity};
use crate::image::{Change, State};
use crate::log::{Log, Origin};
use std::collections::HashMap;
use std::sync::Arc;

/// A deleted topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeletedTopic {
    pub name: Arc<str>,
    /// The record that removed it.
    pub origin: Option<Origin>,
}

/// The state that a node starts with, plus the deleted topics.
#[derive(Clone, Debug)]
pub(crate) struct ReferenceState {
    pub state: State,
    deleted_topic: HashMap<Uuid, DeletedTopic>,
    has_full_history: bool,
}

impl ReferenceState {
    /// Adds to `state` the deletions in a log. Only those in replayed records are seen, so the earliest base finds the most.
    pub(crate) fn with_deletions(log: Arc<Log>, state: State) -> Self {
        let mut deleted = HashMap::new();
        let replayed = State::read_with_changes(Arc::clone(&log), &mut |by, change| {
            if let Change::TopicRemoved { before, .. } = change {
                let name = before.name().clone();
                deleted.insert(before.id(), DeletedTopic { name, origin: log.origin(by) });
            }
        });
        let has_full_history = has_full_history(&replayed);
        Self { state, deleted_topic: deleted, has_full_history }
    }

    /// Wraps a state without deletion history. Sufficient if every topic of interest still exists.
    pub(crate) fn from_state(state: State) -> Self {
        let has_full_history = has_full_history(&state);
        Self { state, deleted_topic: HashMap::new(), has_full_history }
    }

    /// Looks up a topic whose deletion is in the log.
    pub(crate) fn deleted_topic(&self, id: Uuid) -> Option<&DeletedTopic> {
        self.deleted_topic.get(&id)
    }

    /// The error that reports missing records, which may contain topics.
    pub(crate) fn missing_records(&self) -> Option<&Defect> {
        self.state.image().log().find_missing_records().filter(|problem| problem.severity == Severity::Error)
    }

    /// Whether the log is readable from the cluster's creation to its end, and so contains every topic up to that
    /// point.
    pub(crate) fn has_full_history(&self) -> bool {
        self.has_full_history
    }
}

fn has_full_history(state: &State) -> bool {
    let log = state.image().log();
    let first = log.batches().next();
    let is_cut = log.defects().counts().any(|(code, ..)| code == Code::TruncatedBatch);
    if is_cut || log.find_missing_records().is_some() || state.open_transaction().is_some() {
        return false;
    }
    // Topics from before the migration may have been deleted without a record.
    if state.image().migration().is_some_and(|(state, _)| state != 0) {
        return false;
    }
    log.snapshot().is_none() && first.is_some_and(|batch| batch.header().base_offset == Offset(0))
}
