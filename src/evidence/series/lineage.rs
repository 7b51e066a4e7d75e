//! Decides how much of an older copy is the past of the newer ones.

use super::period::CopyPeriod;
use super::reset::{find_repair, find_rewritten_offsets};
use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::diff::are_different_clusters;
use crate::evidence::divergence::altered::{find_altered_records, version_of};
use crate::evidence::divergence::fork::MAX_RESIGNATION_MS;
use crate::evidence::divergence::kept_overlaps::KeptOverlaps;
use crate::evidence::divergence::overlap::LogOverlap;
use crate::history::{Contradiction, ContradictionKind, Version};
use crate::image::State;
use crate::log::{BaseSnapshot, FileKind, Log, Reset};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    /// Nothing in it contradicts the newer copies.
    Ancestor,
    /// It leads to the newer copies, but some records before its end differ.
    Altered(Box<Contradiction>),
    /// It is the newest copy of a log that the cluster has given up since.
    Former(Reset),
    /// From some offset on it has other records than the newer copies, for the same time.
    Forked(Box<Contradiction>),
    /// A later leader overwrote its last records. Those below this offset are history.
    OverwrittenFrom(Offset),
    /// It is not of this history, for this reason.
    Unrelated(String),
}

/// What the copies of a series have in common. They are opened anew for each pass, so they are
/// known by their paths, and by their ends, since the log of a running node grows.
#[derive(Debug, Default)]
pub(super) struct CopyOverlaps(KeptOverlaps<(PathBuf, Option<Offset>)>);

impl CopyOverlaps {
    pub(super) fn compare(&self, newer: &Arc<Log>, older: &Arc<Log>) -> LogOverlap {
        self.0.compare(newer, older, |log| (log.path().to_owned(), log.end_offset()))
    }
}

/// The copies that were accepted so far, going back in time.
pub(super) struct Lineage {
    /// Whether the copies are those of a quorum, and not of a series.
    is_quorum: bool,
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
    fn new(log: &Arc<Log>, period: &CopyPeriod) -> Self {
        Self { log: Arc::clone(log), period: period.clone(), state: OnceCell::new() }
    }

    fn state(&self) -> &State {
        self.state.get_or_init(|| State::read(Arc::clone(&self.log)))
    }

    /// Exclusive. A snapshot has only committed records.
    fn committed_end(&self) -> Offset {
        snapshot_ids(&self.log).map(|(end, _)| end).max().unwrap_or_default()
    }

    /// Whether no later leader can have overwritten its record at this offset.
    fn has_committed(&self, offset: Offset) -> bool {
        let time = self.time_at(offset).unwrap_or(Timestamp(i64::MAX));
        let has_continued = self.period.end().time().millis_since(time) > MAX_RESIGNATION_MS;

        // The only voter commits whatever it writes.
        offset == Offset(0)
            || self.committed_end() > offset
            || has_continued
            || self.state().image().quorum().voter_ids().len() == 1
    }

    fn time_at(&self, offset: Offset) -> Option<Timestamp> {
        Some(self.log.trusted_batch_at(offset)?.header.max_timestamp)
    }

    fn version_at(&self, offset: Offset) -> Version {
        let batch = self.log.trusted_batch_at(offset);
        let record = batch.and_then(|it| it.records().flatten().find(|it| it.offset == offset));
        record.and_then(|it| version_of(&self.log, it.reference)).unwrap_or_else(|| Version {
            file: self.log.path().display().to_string(),
            content: format!("another state at offset {offset}"),
        })
    }
}

impl Lineage {
    pub(super) fn new(is_quorum: bool) -> Self {
        Self { is_quorum, successor: None, committed_epochs: BTreeMap::new() }
    }

    /// Judges the next older copy.
    pub(super) fn add(
        &mut self,
        log: &Arc<Log>,
        period: &CopyPeriod,
        overlaps: &CopyOverlaps,
    ) -> Relation {
        let copy = OpenCopy::new(log, period);
        let relation = match &self.successor {
            Some(newer) => self.compare(&copy, newer, &overlaps.compare(&newer.log, log)),
            None => Relation::Ancestor,
        };
        match relation {
            Relation::Forked(_) | Relation::Unrelated(_) => return relation,
            Relation::Former(_) => *self = Self::new(self.is_quorum),
            Relation::Ancestor | Relation::Altered(_) | Relation::OverwrittenFrom(_) => {}
        }

        self.committed_epochs.extend(snapshot_ids(log));
        let reaches_as_far = self
            .successor
            .as_ref()
            .is_none_or(|newer| period.latest.first.offset <= newer.period.latest.first.offset);
        if !matches!(relation, Relation::OverwrittenFrom(_)) && reaches_as_far {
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

    fn compare(&self, older: &OpenCopy, newer: &OpenCopy, shared: &LogOverlap) -> Relation {
        let differs =
            shared.first_difference.is_some() || shared.first_harmless_difference.is_some();
        if differs && let Some(contradiction) = find_altered_records(&newer.log, &older.log) {
            return Relation::Altered(Box::new(contradiction));
        }

        // Nodes that were copied together may be the two sides of a split brain.
        let is_succession = !self.is_quorum || newer.period.ends_long_after(&older.period);
        if is_succession && let Some(reset) = find_reset(older, newer, shared) {
            return Relation::Former(reset);
        }

        let committed_end = older.committed_end();
        let fork_at = |offset| Relation::Forked(Box::new(describe_fork(offset, older, newer)));
        if let Some(difference) = shared.first_difference {
            let offset = difference.offset;

            // Raft: an epoch has one leader.
            if difference.right.1 == difference.left.1 || older.has_committed(offset) {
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

/// The reset that ended the log of one copy, if the other copy shows one.
pub(super) fn find_reset_between(
    older: (&Arc<Log>, &CopyPeriod),
    newer: (&Arc<Log>, &CopyPeriod),
    shared: &LogOverlap,
) -> Option<Reset> {
    find_reset(&OpenCopy::new(older.0, older.1), &OpenCopy::new(newer.0, newer.1), shared)
}

fn find_reset(older: &OpenCopy, newer: &OpenCopy, shared: &LogOverlap) -> Option<Reset> {
    let have_ids = older.period.cluster_id.is_some() && newer.period.cluster_id.is_some();
    let agree = shared.first_difference.is_none() && shared.common_record_count > 0;
    if agree || !have_ids || !newer.period.ends_after(&older.period) {
        return None;
    }

    let Some(reset) = find_rewritten_offsets(&newer.log, &older.period) else {
        return find_repair((&newer.log, &newer.period), (&older.log, &older.period));
    };

    // Two logs that grew apart at the same time are a fork.
    let is_succession = shared.first_difference.is_none_or(|it| it.offset >= reset.first_offset);
    (is_succession && older.has_committed(reset.first_offset)).then_some(reset)
}

fn describe_fork(offset: Offset, older: &OpenCopy, newer: &OpenCopy) -> Contradiction {
    let times = [older, newer].map(|it| it.time_at(offset).unwrap_or(it.period.start().time()));
    let [older_end, newer_end] = [older, newer].map(|it| it.period.end());
    Contradiction {
        kind: ContradictionKind::Records,
        from: times[0].min(times[1]),
        to: Some(older_end.time().max(newer_end.time())),
        first_offset: offset,
        last_offset: Some(older_end.offset.max(newer_end.offset)),
        versions: [newer.version_at(offset), older.version_at(offset)],
        found_at: offset,
        objects: BTreeSet::new(),
    }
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
