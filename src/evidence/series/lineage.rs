//! Decides how much of an older copy is the past of the newer ones.

use super::period::CopyPeriod;
use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::diff::are_different_clusters;
use crate::evidence::overlap;
use crate::image::State;
use crate::log::{BaseSnapshot, FileKind, Log};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// An isolated leader resigns well within this time, so a longer tail was committed.
const MAX_RESIGNATION_MS: i64 = 60_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    /// Nothing in it contradicts the newer copies.
    Ancestor,
    /// A later leader overwrote its last records. Those below this offset are history.
    OverwrittenFrom(Offset),
    /// It is not of this history, for this reason.
    Unrelated(String),
}

/// The copies that were accepted so far, going back in time.
#[derive(Default)]
pub(super) struct Lineage {
    /// The one that the next copy is compared with.
    successor: Option<OpenCopy>,
    /// The epoch of the record before each offset at which a snapshot ends.
    committed_epochs: BTreeMap<Offset, Epoch>,
}

struct OpenCopy {
    log: Arc<Log>,
    period: CopyPeriod,
    state: OnceCell<State>,
}

impl OpenCopy {
    fn state(&self) -> &State {
        self.state.get_or_init(|| State::read(Arc::clone(&self.log)))
    }
}

impl Lineage {
    /// Judges the next older copy.
    pub(super) fn add(&mut self, log: &Arc<Log>, period: &CopyPeriod) -> Relation {
        let copy =
            OpenCopy { log: Arc::clone(log), period: period.clone(), state: OnceCell::new() };
        let relation = match &self.successor {
            Some(newer) => self.compare(&copy, newer),
            None => Relation::Ancestor,
        };
        if matches!(relation, Relation::Unrelated(_)) {
            return relation;
        }

        self.committed_epochs.extend(snapshot_ids(log));
        let reaches_as_far = self
            .successor
            .as_ref()
            .is_none_or(|newer| period.latest.first.offset <= newer.period.latest.first.offset);
        if relation == Relation::Ancestor && reaches_as_far {
            self.successor = Some(copy);
        }
        relation
    }

    /// How far snapshots show that a log is committed. It may have been overwritten from any later
    /// offset on.
    fn proven_end(&self, log: &Log) -> Offset {
        let mut proven = snapshot_ids(log).map(|(end, _)| end).max().unwrap_or_default();
        for (end, epoch) in &self.committed_epochs {
            // Raft: logs with the same epoch at an offset are equal up to there.
            if log.trusted_batch_at(end.plus(-1)).is_some_and(|it| it.header.epoch == *epoch) {
                proven = proven.max(*end);
            }
        }
        proven
    }

    fn compare(&self, older: &OpenCopy, newer: &OpenCopy) -> Relation {
        let shared = overlap(&newer.log, &older.log);
        let committed_end = snapshot_ids(&older.log).map(|(end, _)| end).max().unwrap_or_default();

        if let Some(difference) = shared.first_difference {
            let offset = difference.offset;
            let (record, epoch) = difference.right;
            let parted_at = older.log.origin(record).map_or(Timestamp(i64::MAX), |it| it.time);
            let has_continued =
                older.period.end().time().millis_since(parted_at) > MAX_RESIGNATION_MS;

            // Raft: an epoch has one leader, and a snapshot has only committed records.
            let is_fork = epoch == difference.left.1 || committed_end > offset || has_continued;
            // The only voter commits whatever it writes, so its disk was rolled back.
            let is_only_voter = older.state().image().quorum().voter_ids().len() == 1;
            if is_fork || is_only_voter || offset == Offset(0) {
                return fork_at(offset);
            }
            let common_end = shared.last_common.map_or(Offset(0), |(last, _)| last.plus(1));
            return Relation::OverwrittenFrom(common_end.max(self.proven_end(&older.log)));
        }

        if let Some(offset) = find_epoch_conflict(&newer.log, snapshot_ids(&older.log)) {
            return fork_at(offset);
        }
        let committed = self.committed_epochs.iter().map(|(end, epoch)| (*end, *epoch));
        match find_epoch_conflict(&older.log, committed) {
            Some(offset) if committed_end > offset => return fork_at(offset),
            Some(_) => return Relation::OverwrittenFrom(self.proven_end(&older.log)),
            None => {}
        }

        if shared.common_record_count > 0 {
            return Relation::Ancestor;
        }
        if older.period.ends_long_after(&newer.period) {
            let reason = "its log is shorter than that of an earlier copy, so the log must have \
                been reset";
            return Relation::Unrelated(reason.to_owned());
        }
        if committed_end > newer.period.end().offset.plus(1) && newer.period.is_intact {
            let reason =
                "its log is longer than that of a later copy, whose log must have been reset";
            return Relation::Unrelated(reason.to_owned());
        }
        let seam = newer.period.latest.first.offset;
        if older.period.has_state_at(seam) && states_differ_at(seam, &older.log, &newer.log) {
            return fork_at(seam);
        }
        let have_ids = older.period.cluster_id.is_some() && newer.period.cluster_id.is_some();
        if !have_ids && are_different_clusters(older.state().image(), newer.state().image()) {
            return Relation::Unrelated("it is from another cluster".to_owned());
        }
        Relation::Ancestor
    }
}

/// For copies without a common record. Only topics and ACLs count: releases write the other objects
/// of one state differently.
fn states_differ_at(offset: Offset, one: &Log, other: &Log) -> bool {
    let [one, other] = [one, other].map(|log| topic_and_acl_records(log, offset));
    one.zip(other).is_some_and(|(one, other)| one != other)
}

/// `None` if the state is unavailable or incomplete.
fn topic_and_acl_records(log: &Log, offset: Offset) -> Option<BTreeSet<Vec<u8>>> {
    let state = State::read(Arc::new(log.reopen(Some(offset), BaseSnapshot::Newest).ok()?));
    if state.defects().has_damage_errors() {
        return None;
    }

    let image = state.image();
    let topics = image.topics().iter().map(|topic| topic.record());
    let handles = topics.chain(image.acls().values().copied());
    handles.map(|handle| image.log().record_value(handle).map(<[u8]>::to_vec)).collect()
}

fn fork_at(offset: Offset) -> Relation {
    Relation::Unrelated(format!("it differs from the newer copies at offset {offset}"))
}

/// The exclusive end and the epoch of each snapshot.
pub(super) fn snapshot_ids(log: &Log) -> impl Iterator<Item = (Offset, Epoch)> {
    let kinds = log.snapshot_paths().filter_map(|path| FileKind::from_finished_snapshot_path(path));
    kinds.filter_map(|kind| kind.snapshot_end().zip(kind.epoch()))
}

/// An offset at which one of the snapshots ends with another epoch than the log has there.
fn find_epoch_conflict(
    log: &Log,
    snapshots: impl Iterator<Item = (Offset, Epoch)>,
) -> Option<Offset> {
    for (end, epoch) in snapshots {
        let last = end.plus(-1);
        if log.trusted_batch_at(last).is_some_and(|batch| batch.header.epoch != epoch) {
            return Some(last);
        }
    }
    None
}
