//! What the metadata knows: the state, and the topics that were removed on the way to it.

use crate::ids::{Offset, Uuid};
use crate::image::{Change, State};
use crate::log::{Base, Log, Origin};
use crate::problem::{Code, Problem, Severity};
use std::collections::HashMap;
use std::sync::Arc;

/// A topic that is gone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removed {
    pub name: Arc<str>,
    /// The record that removed it.
    pub by: Option<Origin>,
}

/// The state that a node starts with, and the topics that are gone from it.
#[derive(Clone, Debug)]
pub struct Known {
    pub state: State,
    removed: HashMap<Uuid, Removed>,
    is_whole: bool,
}

impl Known {
    /// Reads a log. Removed topics are those of the records that are applied, so the earliest base shows
    /// most ([`Base::Earliest`]).
    pub fn read(log: Arc<Log>) -> Self {
        let mut removed = HashMap::new();
        let past = State::read_watched(Arc::clone(&log), &mut |by, change| {
            if let Change::TopicRemoved { before, .. } = change {
                let name = before.name().clone();
                removed.insert(before.id(), Removed { name, by: log.origin(by) });
            }
        });
        let is_whole = is_whole(&past);
        let newest = log.again(log.until(), Base::Newest).ok().filter(|_| log.has_other_checkpoints());
        let state = newest.map_or(past, |newest| State::read(Arc::new(newest)));
        Self { state, removed, is_whole }
    }

    /// What a state knows by itself, where every topic that is asked for is in it.
    pub fn of(state: State) -> Self {
        let is_whole = is_whole(&state);
        Self { state, removed: HashMap::new(), is_whole }
    }

    /// The topic of an id that is gone, when the log shows its end.
    pub fn removed(&self, id: Uuid) -> Option<&Removed> {
        self.removed.get(&id)
    }

    /// The error that says that records are missing: topics may be in them.
    pub fn missing(&self) -> Option<&Problem> {
        self.state.image().log().missing().filter(|problem| problem.severity == Severity::Error)
    }

    /// Whether the log begins with the cluster and can be read to its end, so that every topic that there was
    /// up to there is in it.
    pub fn is_whole(&self) -> bool {
        self.is_whole
    }
}

fn is_whole(state: &State) -> bool {
    let log = state.image().log();
    let first = log.batches().next();
    let is_cut = log.problems().counts().any(|(code, ..)| code == Code::CutBatch);
    if is_cut || log.missing().is_some() || state.open_transaction().is_some() {
        return false;
    }
    // Topics of the time before the migration may be gone since then.
    if state.image().migration().is_some_and(|(state, _)| state != 0) {
        return false;
    }
    log.checkpoint().is_none() && first.is_some_and(|batch| batch.header().base_offset == Offset(0))
}
