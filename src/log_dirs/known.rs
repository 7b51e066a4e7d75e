//! The metadata to compare log directories with: the state, and the topics deleted during replay.

use crate::ids::{Offset, Uuid};
use crate::image::{Change, State};
use crate::log::{Log, Origin};
use crate::problem::{Code, Defect, Severity};
use std::collections::HashMap;
use std::sync::Arc;

/// A deleted topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removed {
    pub name: Arc<str>,
    /// The record that removed it.
    pub by: Option<Origin>,
}

/// The state that a node starts with, plus the deleted topics.
#[derive(Clone, Debug)]
pub struct Known {
    pub state: State,
    removed: HashMap<Uuid, Removed>,
    is_whole: bool,
}

impl Known {
    /// Adds to `state` the deletions in a log. Only those in replayed records are seen, so the earliest base finds the most.
    pub fn read(log: Arc<Log>, state: State) -> Self {
        let mut removed = HashMap::new();
        let past = State::read_watched(Arc::clone(&log), &mut |by, change| {
            if let Change::TopicRemoved { before, .. } = change {
                let name = before.name().clone();
                removed.insert(before.id(), Removed { name, by: log.origin(by) });
            }
        });
        let is_whole = is_whole(&past);
        Self { state, removed, is_whole }
    }

    /// Wraps a state without deletion history. Sufficient if every topic of interest still exists.
    pub fn of(state: State) -> Self {
        let is_whole = is_whole(&state);
        Self { state, removed: HashMap::new(), is_whole }
    }

    /// Looks up a topic whose deletion is in the log.
    pub fn removed(&self, id: Uuid) -> Option<&Removed> {
        self.removed.get(&id)
    }

    /// The error that reports missing records, which may contain topics.
    pub fn missing(&self) -> Option<&Defect> {
        self.state.image().log().missing().filter(|problem| problem.severity == Severity::Error)
    }

    /// Whether the log is readable from the cluster's creation to its end, and so contains every topic up to that
    /// point.
    pub fn is_whole(&self) -> bool {
        self.is_whole
    }
}

fn is_whole(state: &State) -> bool {
    let log = state.image().log();
    let first = log.batches().next();
    let is_cut = log.defects().counts().any(|(code, ..)| code == Code::CutBatch);
    if is_cut || log.missing().is_some() || state.open_transaction().is_some() {
        return false;
    }
    // Topics from before the migration may have been deleted without a record.
    if state.image().migration().is_some_and(|(state, _)| state != 0) {
        return false;
    }
    log.checkpoint().is_none() && first.is_some_and(|batch| batch.header().base_offset == Offset(0))
}
