//! The metadata to compare log directories with: the state, and the topics deleted during replay.

use super::{LogDir, PartitionDir};
use crate::base::ids::{Offset, Uuid};
use crate::base::problem::{Code, Defect, Severity};
use crate::image::State;
use crate::kafka::codes::ZkMigrationState;
use crate::model::{DeletedTopic, Lifetimes};
use std::collections::HashMap;

/// The state that a node starts with, plus the deleted topics.
#[derive(Clone, Debug)]
pub(crate) struct StateWithDeletedTopics {
    pub state: State,
    pub deleted_topics: HashMap<Uuid, DeletedTopic>,
    /// Whether the log is readable from the cluster's creation to its end, and so has every topic
    /// up to that point.
    pub has_full_history: bool,
}

impl StateWithDeletedTopics {
    /// Replays the log again for its deletions, but only if one of these directories has a topic
    /// that `state` lacks.
    pub(crate) fn new<'a>(state: &State, dirs: impl Iterator<Item = &'a LogDir>) -> Self {
        let image = state.image();
        let mut deleted_topics = HashMap::new();
        let mut topic_ids =
            dirs.flat_map(|dir| &dir.partitions).filter_map(PartitionDir::valid_topic_id);
        let has_unknown = topic_ids.any(|id| image.topics().by_id(id).is_none());

        let mut replayed = None;
        if has_unknown {
            let lifetimes = Lifetimes::read(image);
            deleted_topics = lifetimes.changes.deleted_topics;
            replayed = lifetimes.state;
        }

        // That replay stops before a transaction that is still open.
        let has_full_history = has_full_history(replayed.as_ref().unwrap_or(state))
            && state.open_transaction().is_none();
        Self { state: state.clone(), deleted_topics, has_full_history }
    }

    /// Whether the metadata has neither the partition of a directory, nor the deletion of its
    /// topic.
    pub(crate) fn has_no_trace_of(&self, dir: &PartitionDir) -> bool {
        let Some(id) = dir.valid_topic_id() else { return false };
        let topic = self.state.image().topics().by_id(id);
        topic.and_then(|topic| topic.partition(dir.partition)).is_none()
            && !self.deleted_topics.contains_key(&id)
    }

    /// The error that reports missing records, which may contain topics.
    pub(crate) fn missing_records_error(&self) -> Option<&Defect> {
        missing_records_error(&self.state)
    }
}

fn has_full_history(state: &State) -> bool {
    let log = state.image().log();
    let first = log.batches().next();
    let is_cut = log.defects().counts().any(|(code, ..)| code == Code::TruncatedBatch);
    if is_cut || log.find_record_loss_defect().is_some() || state.open_transaction().is_some() {
        return false;
    }
    // Topics from before the migration may have been deleted without a record.
    if state.image().zk_migration().is_some_and(|(state, _)| state != ZkMigrationState::NONE) {
        return false;
    }
    log.snapshot().is_none() && first.is_some_and(|batch| batch.header.base_offset == Offset(0))
}

/// The error that reports records which `state` lacks.
pub(crate) fn missing_records_error(state: &State) -> Option<&Defect> {
    let defect = state.image().log().find_record_loss_defect();
    defect.filter(|defect| defect.severity == Severity::Error)
}
