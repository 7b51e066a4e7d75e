//! Log activity over time: records by type, snapshots, elections, and nodes that keep
//! re-registering.
//!
//! Reads only segments and needs no image: a snapshot shows the result of growth, not its rate.

mod buckets;
mod registrations;
pub(crate) mod silence;
mod stalls;

pub use buckets::{RecordType, TimeBucket};
pub(crate) use registrations::{Flapping, NodeProcess, NodeRegistrations};

use crate::base::ids::{Epoch, NodeId, Offset, Timestamp};
use crate::base::sort::sorted_by_key;
use crate::base::text::DAY_MS;
use crate::image::TypeTally;
use crate::log::{Batch, FileKind, Log, Record};
use crate::record::{self, ControlRecord, NoOpRecord};
use buckets::{add_tallies, add_to_buckets, empty_buckets, tally_batch};
use registrations::RegistrationCollector;
use stalls::StallDetector;
use std::collections::{BTreeMap, VecDeque};

/// Statistics over time for the valid batches of all segments.
///
/// Times are the leaders' batch timestamps. Each batch's size on disk, including its header, is
/// divided among its records in proportion to their lengths, so the sizes per type add up to the
/// total.
#[derive(Clone, Debug, Default)]
pub struct LogActivity {
    /// The first and the last batch, by offset.
    pub span: Option<LogSpan>,
    /// The batches in the log, control batches included.
    pub batch_count: u64,
    /// Record counts and bytes on disk, by type.
    pub tallies_by_type: BTreeMap<RecordType, TypeTally>,
    /// The length of a bucket, in milliseconds.
    pub bucket_ms: i64,
    /// At most 21 buckets from the first batch to the last, including empty ones.
    pub buckets: Vec<TimeBucket>,
    /// Periods without writes, see [`ControllerGap`].
    pub controller_gaps: Vec<ControllerGap>,
    /// Shorter pauses of a controller that stayed active, and wrote at its usual pace before
    /// each. Only the last 100 are kept.
    pub stalls: VecDeque<ControllerGap>,
    /// Elections, in the order of the log.
    pub elections: Vec<LeaderElection>,
    /// The directory's snapshots by end offset, excluding the one from `format`.
    pub snapshots: Vec<SnapshotInfo>,
    /// Brokers and controllers that registered, by role and id.
    pub registrations: Vec<NodeRegistrations>,
    /// The size of the first batch, which precedes the measured period.
    first_batch_bytes: u64,
}

/// From the first batch to the last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LogSpan {
    /// The first offset.
    #[serde(rename = "firstOffset")]
    pub first: Offset,
    /// The last offset.
    #[serde(rename = "lastOffset")]
    pub last: Offset,
    /// The earliest time of a batch.
    pub from: Timestamp,
    /// The latest time of a batch.
    pub to: Timestamp,
}

/// A period without an active controller, which would write a NoOp record every half second when
/// idle.
///
/// Detected only in logs with NoOp records, as at least a minute without a batch. If such pauses
/// are common, it must also be ten times the average interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ControllerGap {
    /// The last offset before it.
    #[serde(rename = "afterOffset")]
    pub after: Offset,
    /// The latest batch time before it.
    pub from: Timestamp,
    /// The time of the next batch.
    pub to: Timestamp,
}

/// A leader began an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct LeaderElection {
    /// The epoch that the election began.
    pub epoch: Epoch,
    /// The controller that won.
    pub leader: NodeId,
    /// The offset of the LeaderChangeMessage.
    pub offset: Offset,
    /// When it was written.
    pub time: Timestamp,
    /// When the last metadata record of the epoch was written. `None` if the leader never became
    /// the active controller.
    pub active_until: Option<Timestamp>,
}

impl LeaderElection {
    /// `None` for any other control record.
    fn read(batch: &Batch<'_>, record: &Record<'_>) -> Option<Self> {
        let key = record.key.unwrap_or_default();
        let control = record::read_control(key, record.value.unwrap_or_default());
        let Ok(ControlRecord::LeaderChange(change)) = control else { return None };
        Some(Self {
            epoch: batch.header.epoch,
            leader: NodeId(change.leader_id),
            offset: record.offset,
            time: record.timestamp,
            active_until: None,
        })
    }
}

/// A snapshot of the directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SnapshotInfo {
    /// The offset after the last record in it.
    #[serde(rename = "endOffset")]
    pub end: Offset,
    /// The epoch of that record.
    pub epoch: Epoch,
    /// The file's size.
    pub bytes: u64,
    /// When that record was written, if it is still in the log.
    pub time: Option<Timestamp>,
}

impl LogActivity {
    pub(super) const MIN_CONTROLLER_GAP_MS: i64 = 60_000;
    const UNUSUAL_GAP_FACTOR: i64 = 10;

    /// Collects the statistics up to the offset or time at which the log was opened. If it is
    /// joined from several copies, they begin after the last gap between those.
    pub fn from_log(log: &Log) -> Self {
        let gap_ends = log.bridged_gaps().iter().map(|gap| gap.last_offset);
        let last_gap_end = gap_ends.filter(|end| log.is_within_cutoff(*end)).max();
        let valid_batches = || {
            log.folded_applicable_batches().filter(|batch| {
                let offset = batch.header.base_offset;
                log.is_within_cutoff(offset) && Some(offset) > last_gap_end
            })
        };
        let span = span(valid_batches());
        let (buckets, bucket_ms) = span.map(empty_buckets).unwrap_or_default();
        let mut activity =
            Self { span, bucket_ms, buckets, snapshots: snapshots(log), ..Self::default() };
        let mut collector = RegistrationCollector::default();
        let mut stall_detector = StallDetector::default();
        let mut before: Option<(Offset, Timestamp)> = None;
        let mut shares = Vec::new();
        for batch in valid_batches() {
            let header = &batch.header;
            let last = header.last_offset();
            let time = header.max_timestamp;
            match before {
                None => activity.first_batch_bytes = header.length.into(),
                Some((after, from)) => {
                    if let Some(end) = silence::end_of_long_pause(from, &batch) {
                        activity.controller_gaps.push(ControllerGap { after, from, to: end.time });
                    }
                }
            }
            // A new leader's clock may be behind the previous leader's.
            let latest = before.map_or(time, |(_, latest)| latest.max(time));
            before = Some((last, latest));
            let count = batch.idle_count_before().saturating_add(1);
            activity.batch_count += count;
            activity.note_active_controller(&batch);
            tally_batch(&batch, &mut shares, |record| {
                if header.is_control() {
                    activity.elections.extend(LeaderElection::read(&batch, record));
                } else {
                    collector.add(&batch, record);
                }
            });
            add_tallies(&mut activity.tallies_by_type, &shares, count);
            add_to_buckets(&mut activity.buckets, &batch, &shares);
            stall_detector.add(&batch);
        }
        let elapsed_ms = span.map_or(0, |span| span.to.millis_since(span.from));
        let unusual_gap = (elapsed_ms / activity.batch_count.max(1) as i64)
            .saturating_mul(Self::UNUSUAL_GAP_FACTOR);
        // One very long pause raises the average, and must not hide the shorter ones.
        let are_rare = activity.controller_gaps.len() as u64 * 10 <= activity.batch_count;
        let is_long = |s: &ControllerGap| are_rare || s.to.millis_since(s.from) >= unusual_gap;
        let has_no_ops = activity.no_op_tally().records > 0;
        activity.controller_gaps.retain(|gap| has_no_ops && is_long(gap));

        if has_no_ops {
            activity.stalls = stall_detector.stalls;
        }
        activity.registrations = collector.finish();
        activity
    }

    fn note_active_controller(&mut self, batch: &Batch<'_>) {
        let header = &batch.header;
        if let Some(election) =
            self.elections.last_mut().filter(|e| e.epoch == header.epoch && !header.is_control())
        {
            election.active_until = Some(header.max_timestamp);
        }
    }

    /// The records of all types, and the size of their batches on disk.
    pub fn total(&self) -> TypeTally {
        TypeTally::sum_of(&self.tallies_by_type)
    }

    /// NoOp records: what an active controller writes when nothing happens.
    pub fn no_op_tally(&self) -> TypeTally {
        let kind = RecordType::Metadata(NoOpRecord::API_KEY);
        self.tallies_by_type.get(&kind).copied().unwrap_or_default()
    }

    /// Milliseconds from the first batch to the last, without the controller gaps.
    pub(crate) fn total_uptime_ms(&self) -> i64 {
        self.span.map_or(0, |span| self.uptime_ms(span.from, span.to))
    }

    /// Milliseconds that the cluster ran between two times.
    pub(crate) fn uptime_ms(&self, from: Timestamp, to: Timestamp) -> i64 {
        let silent =
            self.controller_gaps.iter().map(|s| s.to.min(to).millis_since(s.from.max(from)).max(0));
        silent.fold(to.millis_since(from), i64::saturating_sub).max(0)
    }

    /// The average growth in bytes per day, excluding gaps. `None` for less than a minute of
    /// activity, which may be just a startup.
    pub fn bytes_per_day(&self) -> Option<u64> {
        let active_ms = i128::from(self.total_uptime_ms());
        let bytes = i128::from(self.total().bytes.saturating_sub(self.first_batch_bytes));
        (active_ms >= 60_000).then(|| u64::try_from(bytes * i128::from(DAY_MS) / active_ms).ok())?
    }

    /// The elections at the end of the log whose winners wrote nothing else, although a leader
    /// writes NoOp records as soon as a majority has fetched its leader change. Empty in a cluster
    /// that does not write them.
    pub(crate) fn trailing_failed_elections(&self) -> &[LeaderElection] {
        /// More batches than a new leader writes before its first NoOp record.
        const MAX_STARTUP_BATCHES: usize = 4;
        if self.no_op_tally().records == 0
            && self.batch_count > (self.elections.len() + MAX_STARTUP_BATCHES) as u64
        {
            return &[];
        }
        self.elections.rsplit(|election| election.active_until.is_some()).next().unwrap_or_default()
    }

    /// The nodes that keep re-registering.
    pub fn flapping_nodes(&self) -> impl Iterator<Item = (&NodeRegistrations, Flapping)> {
        self.registrations.iter().filter_map(|node| Some((node, node.flapping()?)))
    }
}

fn span<'a>(batches: impl Iterator<Item = Batch<'a>>) -> Option<LogSpan> {
    batches.fold(None, |span, batch| {
        let header = &batch.header;
        let last = header.last_offset();
        let time = header.max_timestamp;
        let span =
            span.unwrap_or(LogSpan { first: header.base_offset, last, from: time, to: time });
        Some(LogSpan { last, from: span.from.min(time), to: span.to.max(time), ..span })
    })
}

pub(crate) fn snapshots(log: &Log) -> Vec<SnapshotInfo> {
    let snapshots = log.snapshot_paths().filter_map(|path| {
        let kind = FileKind::from_finished_snapshot_path(path)?;
        let FileKind::Snapshot { snapshot_end: end, epoch } = kind else { return None };
        let time = log.trusted_batch_at(end.plus(-1)).map(|batch| batch.header.max_timestamp);
        let is_listed = !kind.is_bootstrap() && log.is_within_cutoff(end.plus(-1));
        is_listed.then(|| SnapshotInfo {
            end,
            epoch,
            bytes: log.storage().size(path).unwrap_or(0),
            time,
        })
    });
    sorted_by_key(snapshots, |snapshot| (snapshot.end, snapshot.epoch))
}
