//! Checks that each epoch begins with a leader change, and that `quorum-state` and
//! `leader-epoch-checkpoint` agree with the log.

use crate::base::error::Location;
use crate::base::ids::{Epoch, NodeId, Offset};
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::image::State;
use crate::log::{Batch, LeaderEpochs, Log, QuorumState};
use crate::record::{self, ControlRecord};

/// Checks the epochs of a log and the files that record them.
pub(crate) fn check_epochs(state: &State) -> Defects {
    let log = state.image().log();
    let mut epochs = EpochTracker::default();
    let mut defects = Defects::default();
    // Nothing happens to the epoch between the first and the last batch of a block.
    let blocks = log.shared_blocks().into_iter().map(|block| block.batch_indexes);
    let inner = blocks.map(|indexes| indexes.start + 1..indexes.end - 1);
    for batch in log.folded_batches_except(log.segment_batch_indexes(), inner) {
        epochs.add_batch(&batch, &mut defects);
    }

    // The small files describe the whole directory, and not the part of it that was given.
    if log.dir().is_none() {
        return defects;
    }
    if let Some(file) = &log.side_files().leader_epochs {
        epochs.check_leader_epochs(file, log, &mut defects);
    }
    if let Some(file) = &log.side_files().quorum_state {
        epochs.check_quorum_state(file, state, &mut defects);
    }
    defects
}

/// Tracks the epochs across segments.
#[derive(Debug, Default)]
struct EpochTracker {
    epoch: Option<Epoch>,
    highest_epoch: Option<Epoch>,
    leader: Option<NodeId>,
    /// The expected next offset, if the previous batch is trusted.
    expected_next_offset: Option<Offset>,
    /// The start offset of each epoch, unless records are missing right before it.
    epoch_starts: Vec<(Epoch, Offset)>,
}

impl EpochTracker {
    /// Processes the next batch of the log.
    // Kafka: LeaderState appends the LeaderChangeMessage before anything else of its epoch.
    fn add_batch(&mut self, batch: &Batch<'_>, defects: &mut Defects) {
        if !batch.is_trusted() {
            self.expected_next_offset = None;
            return;
        }
        let header = &batch.header;
        let base = header.base_offset;
        let epoch = header.epoch;
        // Only a new highest epoch counts. A decrease is reported elsewhere.
        let is_epoch_start = match self.highest_epoch {
            None => base == Offset(0),
            Some(before) => epoch > before && self.expected_next_offset == Some(base),
        };
        let is_same_epoch = self.epoch == Some(epoch);
        let leader = read_new_leader(batch);
        let mismatch = |message| {
            Defect::new(Code::LeaderChangeMismatch, batch.location(), message)
                .kafka_behavior("Kafka does not check this on startup.")
        };
        match (leader, self.leader) {
            // Kafka: up to 3.5 the first leader could write its bootstrap records first
            // (KAFKA-15345).
            (None, _) if is_epoch_start && base > Offset(0) => {
                let defect =
                    mismatch(format!("epoch {epoch} begins without a leader change record"))
                        .identified_by(epoch);
                defects.push(defect.expected_found("a leader change", "another record"));
            }
            (Some(leader), Some(before)) if is_same_epoch && leader != before => {
                let defect = mismatch(format!(
                    "epoch {epoch} has a second leader, {leader}, after {before}"
                ))
                .identified_by((epoch, leader, before));
                defects.push(defect.expected_found(before, leader).severity(Severity::Error));
            }
            (Some(_), before)
                if is_same_epoch && (before.is_some() || self.epoch_starts.len() > 1) =>
            {
                let defect =
                    mismatch(format!("there is a leader change in the middle of epoch {epoch}"));
                defects.push(defect.identified_by(epoch));
            }
            _ => {}
        }
        if is_epoch_start && !is_same_epoch {
            self.epoch_starts.push((epoch, base));
        }
        self.leader = if is_same_epoch { leader.or(self.leader) } else { leader };
        self.epoch = Some(epoch);
        self.highest_epoch = self.highest_epoch.max(self.epoch);
        self.expected_next_offset = Some(header.next_offset());
    }

    // Kafka: LeaderEpochFileCache. Entries below the log's start may linger, and one at its end
    // belongs to a leader that has not written yet.
    fn check_leader_epochs(&self, file: &LeaderEpochs, log: &Log, defects: &mut Defects) {
        let first_batch =
            log.segments().first().and_then(|segment| log.batch(segment.batch_indexes.start));
        let Some((start, end)) = first_batch.map(|b| b.header.base_offset).zip(log.segments_end())
        else {
            return;
        };
        let first = file.entries.first().map_or(start, |entry| entry.1);
        let mut wrong = Vec::new();
        // Entries past the end of the log are reported separately.
        for &(epoch, offset) in
            file.entries.iter().filter(|(_, offset)| (start..end).contains(offset))
        {
            let Some(batch) = log.trusted_batch_at(offset) else { continue };
            let actual = batch.header.epoch;
            let base = batch.header.base_offset;
            // Kafka: deleting old snapshots truncates the entries before the oldest remaining one.
            if actual != epoch || (base != offset && offset != first) {
                wrong.push(format!(
                    "epoch {epoch} starts at offset {offset}, but the log has epoch {actual} \
                     there (in the batch at offset {base})"
                ));
            }
        }
        let last = file.entries.last().map(|entry| entry.0);
        let unlisted = self
            .epoch_starts
            .iter()
            .filter(|start| start.1 >= first && !file.entries.contains(start));
        let (later, skipped): (Vec<&(Epoch, Offset)>, Vec<_>) =
            unlisted.partition(|(epoch, _)| Some(*epoch) > last);
        wrong.extend(skipped.iter().map(|&&(epoch, offset)| {
            format!("there is no epoch {epoch} at offset {offset}, but the log has one")
        }));
        let defect = |message: String| {
            Defect::new(Code::SideFileMismatch, Location::file(file.path.clone()), message)
        };
        if let Some(first) = wrong.first() {
            let more = if wrong.len() == 1 {
                String::new()
            } else {
                format!(" ({} more like it)", wrong.len() - 1)
            };
            defects.push(
                defect(format!("leader-epoch-checkpoint says that {first}{more}"))
                    .identified_by((&file.entries, &self.epoch_starts, wrong.len()))
                    .kafka_behavior("Kafka would keep these entries."),
            );
        }
        if !later.is_empty() {
            let last = if later.len() == 1 {
                "the last epoch".to_owned()
            } else {
                format!("the last {} epochs", later.len())
            };
            let message = format!("leader-epoch-checkpoint does not include {last} of the log yet");
            defects.push(
                defect(message)
                    .identified_by(later.len())
                    .severity(Severity::Info)
                    .kafka_behavior("On startup, Kafka would add the missing entries."),
            );
        }
    }

    // Kafka: QuorumState.initialize takes the log's epoch when it is later than that of the file.
    fn check_quorum_state(&self, file: &QuorumState, state: &State, defects: &mut Defects) {
        let image = state.image();
        let log = image.log();
        let defect = |message: String| {
            Defect::new(Code::SideFileMismatch, Location::file(file.path.clone()), message)
        };
        if let Some(epoch) = self.epoch.filter(|epoch| *epoch > file.leader_epoch) {
            let message = format!(
                "quorum-state has epoch {}, but the log has reached epoch {epoch}",
                file.leader_epoch
            );
            defects.push(
                defect(message)
                    .identified_by((file.leader_epoch, epoch))
                    .expected_found(format!("at least {epoch}"), file.leader_epoch)
                    .kafka_behavior("Kafka would use the log's epoch and discard the vote."),
            );
        }
        if let Some(leader) = image.quorum().leader_of(file.leader_epoch) {
            let location = crate::image::record_location(log, leader.record);
            if file.leader_id.0 >= 0 && file.leader_id != leader.leader {
                let message = format!(
                    "quorum-state names {} as the leader of epoch {}, but the log names {}",
                    file.leader_id, leader.epoch, leader.leader
                );
                defects.push(
                    defect(message)
                        .identified_by((file.leader_id, leader.epoch, leader.leader))
                        .expected_found(leader.leader, file.leader_id)
                        .conflicts_with(
                            location.clone(),
                            format!("leader change to {}", leader.leader),
                        )
                        .kafka_behavior(
                            "Kafka does not compare them, so one epoch would have two leaders.",
                        ),
                );
            }
        }
        // Kafka: ReplicaKey. Only voters of a dynamic quorum have directory ids.
        let kraft = image.quorum().kraft_version().map_or(0, |(level, _)| level);
        if let Some(id) = file.voted_directory_id
            && kraft == 0
        {
            let message = format!(
                "quorum-state has a vote for {} with directory ID {id}, which requires a dynamic \
                 quorum, but kraft.version is 0",
                file.voted_id
            );
            defects
                .push(defect(message).identified_by((file.voted_id, id)).severity(Severity::Info));
        }
    }
}

/// The new leader, if the batch starts with a leader change.
fn read_new_leader(batch: &Batch<'_>) -> Option<NodeId> {
    if !batch.header.is_control() {
        return None;
    }
    let first = batch.records().next()?.ok()?;
    match record::read_control(first.key?, first.value?) {
        Ok(ControlRecord::LeaderChange(change)) => Some(NodeId(change.leader_id)),
        _ => None,
    }
}
