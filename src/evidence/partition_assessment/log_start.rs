//! Where each replica should begin. A log that starts later counts as complete only if something
//! shows that Kafka removed the rest.

use super::topic_configs::TopicConfigs;
use super::{PartitionKey, ReplicaCopy};
use crate::base::ids::Offset;
use crate::base::offset_set::OffsetSet;
use crate::evidence::inventory::Inventory;
use crate::evidence::{Assumption, RunState};

/// Sets [`ReplicaCopy::start`] for all directories of a partition.
pub(super) fn find_log_starts(
    inventory: &Inventory<'_>,
    key: PartitionKey<'_>,
    copies: &mut [ReplicaCopy<'_>],
) {
    for copy in copies.iter_mut() {
        copy.add_former_start(&TopicConfigs::new(inventory, copy.broker, key));
    }

    let recorded = copies.iter().filter(|copy| copy.has_recorded_start()).map(|copy| copy.start);
    let recorded_start = recorded.max().unwrap_or_default();
    let earliest_start = copies.iter().map(|copy| copy.start).min().unwrap_or_default();
    for index in 0..copies.len() {
        let start = copies[index].start;
        if start <= recorded_start {
            let skipped = OffsetSet::from(earliest_start..start);
            if !skipped.is_empty() {
                copies[index].assume(Assumption::LogStartMoved, skipped);
            }
            continue;
        }

        let configs = TopicConfigs::new(inventory, copies[index].broker, key);
        let explanation = explain_start(start, &configs, copies);
        let copy = &mut copies[index];
        if let Some(assumption) = explanation {
            copy.assume(assumption, OffsetSet::from(recorded_start..start));
        } else {
            copy.start = recorded_start;
            copy.has_unexplained_start = true;
        }
    }
}

/// Why Kafka may have removed the offsets below `start`, although no checkpoint says that it did.
fn explain_start(
    start: Offset,
    configs: &TopicConfigs<'_>,
    copies: &[ReplicaCopy<'_>],
) -> Option<Assumption> {
    if configs.is_tiered() {
        return Some(Assumption::TieredStorage);
    }
    if !configs.deletes() {
        return None;
    }
    if configs.has_size_limit() {
        return Some(Assumption::UnconfirmedRetention);
    }

    let Some(limit) = configs.retention_ms().known().copied() else {
        return Some(Assumption::UnconfirmedRetention);
    };
    let retention_ms = limit.get()?;

    // Kafka: UnifiedLog.deleteRetentionMsBreachedSegments begins with the oldest segment, and goes
    // by its latest timestamp.
    let longer = copies.iter().filter(|other| other.summary.start_offset < start);
    let Some(written) = longer.filter_map(|other| other.summary.oldest_segment_timestamp).min()
    else {
        return Some(Assumption::UnconfirmedRetention);
    };
    let message_times = copies.iter().filter_map(|copy| copy.summary.max_timestamp);
    let now = message_times.fold(configs.image.provenance().time.0, i64::max);
    (now.saturating_sub(written) >= retention_ms).then_some(Assumption::Retention)
}

impl ReplicaCopy<'_> {
    /// Whether a file that Kafka updates along with the log start offset has this start.
    // Checked with Kafka 4.4.0: DeleteRecords often shows only in leader-epoch-checkpoint.
    fn has_recorded_start(&self) -> bool {
        !self.summary.epochs.is_empty() || self.checkpointed.log_start >= Some(self.start)
    }

    /// Takes from the files beside the segments where the log began.
    // Checked with Kafka 4.4.0: it does not compare a log with its checkpoints, and starts with
    // what is left.
    fn add_former_start(&mut self, configs: &TopicConfigs<'_>) {
        if let Some(lost) = self.summary.lost_prefix() {
            // With tiered storage, the list of epochs also covers the remote segments.
            if configs.is_tiered() {
                self.assume(Assumption::TieredStorage, OffsetSet::from(lost));
            } else if self.may_be_applying_retention(lost.start, configs) {
                self.assume(Assumption::RetentionInProgress, OffsetSet::from(lost));
            } else {
                self.start = lost.start;
            }
        }
        // Without any segment, only that list shows what retention had removed.
        if self.summary.newest_segment_base_and_size.is_none()
            && let Some((_, first)) = self.summary.epochs.first()
        {
            self.start = *first;
        }
        self.start = self.start.max(self.checkpointed.log_start.unwrap_or_default());
    }

    /// Whether the files may be from the moment in which retention removed the offsets from
    /// `start`.
    // Kafka: UnifiedLog.deleteSegments renames the segments at once, but writes the list of epochs
    // in the background.
    fn may_be_applying_retention(&self, start: Offset, configs: &TopicConfigs<'_>) -> bool {
        let is_open =
            matches!(configs.broker.run_state, RunState::Running | RunState::KilledOrCopied);
        // The cleaner renames segments too, but puts a new one with an index in their place.
        if !is_open || self.summary.former_start.is_some() {
            return false;
        }
        // Without retention, only the cleaner can have renamed them.
        if !configs.deletes() {
            return false;
        }
        if self.summary.deleted_from.is_some_and(|deleted| deleted <= start) {
            return true;
        }

        // A copy may lack the renamed files. A live directory has been read twice.
        !configs.broker.node.is_live() && configs.expires_within_an_hour()
    }
}
