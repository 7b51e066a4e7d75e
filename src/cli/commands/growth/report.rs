//! How the log grows.

use crate::base::ids::{Offset, Timestamp};
use crate::diagnosis::PointInTime;
use crate::history::activity::{
    Flapping, LeaderElection, LogActivity, NodeProcess, NodeRegistrations, RecordType, Silence, SnapshotInfo,
    TimeBucket,
};
use crate::image::TypeTally;
use crate::log::Log;
use serde::Serialize;
use std::collections::BTreeMap;

/// How the log grows, as the JSON has it.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct GrowthReport {
    /// Null without a log.
    pub(crate) first: Option<PointInTime>,
    pub(crate) last: Option<PointInTime>,
    /// Without the silences.
    pub(crate) written_milliseconds: i64,
    pub(crate) batches: u64,
    pub(crate) records: u64,
    /// On disk, headers of batches included.
    pub(crate) bytes: u64,
    pub(crate) bytes_a_day: Option<u64>,
    pub(crate) no_op_records: u64,
    pub(crate) no_op_bytes: u64,
    /// The greatest share of bytes first.
    pub(crate) types: Vec<GrowthOfType>,
    pub(crate) step_milliseconds: i64,
    pub(crate) steps: Vec<StepReport>,
    pub(crate) silences: Vec<SilenceReport>,
    pub(crate) elections: Vec<ElectionReport>,
    pub(crate) snapshots: Vec<SnapshotReport>,
    pub(crate) flapping: Vec<FlappingReport>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct GrowthOfType {
    #[serde(rename = "type")]
    pub(crate) name: String,
    /// The apiKey, or the type of a control record; null if it is unreadable.
    pub(crate) key: Option<i16>,
    pub(crate) control: bool,
    pub(crate) records: u64,
    pub(crate) bytes: u64,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct StepReport {
    pub(crate) from: Timestamp,
    pub(crate) batches: u64,
    pub(crate) records: u64,
    pub(crate) bytes: u64,
    pub(crate) types: Vec<GrowthOfType>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct SilenceReport {
    pub(crate) after_offset: i64,
    pub(crate) from: Timestamp,
    pub(crate) to: Timestamp,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ElectionReport {
    pub(crate) epoch: i32,
    pub(crate) leader: i32,
    pub(crate) offset: i64,
    pub(crate) time: Timestamp,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct SnapshotReport {
    /// The last one in it.
    pub(crate) offset: Offset,
    pub(crate) epoch: i32,
    pub(crate) bytes: u64,
    pub(crate) time: Option<Timestamp>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct FlappingReport {
    pub(crate) role: &'static str,
    pub(crate) id: i32,
    pub(crate) again: u64,
    pub(crate) per_minute: Option<f64>,
    pub(crate) returns: u64,
    pub(crate) first: PointInTime,
    pub(crate) last: PointInTime,
    pub(crate) processes: Vec<ProcessReport>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ProcessReport {
    pub(crate) incarnation: String,
    pub(crate) host: Option<String>,
    pub(crate) registrations: u64,
}

fn types(log: &Log, types: &BTreeMap<RecordType, TypeTally>) -> Vec<GrowthOfType> {
    let convert = |(kind, tally): (&RecordType, &TypeTally)| {
        let (control, key) = match *kind {
            RecordType::Metadata(key) => (false, Some(key)),
            RecordType::Control(key) => (true, Some(key)),
            RecordType::Unknown => (false, None),
        };
        GrowthOfType {
            name: log.schemas().type_name(control, key),
            key,
            control,
            records: tally.records,
            bytes: tally.bytes,
        }
    };
    let mut all: Vec<_> = types.iter().map(convert).collect();
    all.sort_by(|a, b| b.bytes.cmp(&a.bytes).then_with(|| a.name.cmp(&b.name)));
    all
}

impl GrowthReport {
    pub(crate) fn new(log: &Log) -> Self {
        let growth = LogActivity::from_log(log);
        let span = growth.span;
        let no_ops = growth.no_ops();
        let step = |step: &TimeBucket| StepReport {
            from: step.start,
            batches: step.batch_count,
            records: step.record_count(),
            bytes: step.bytes(),
            types: types(log, &step.types),
        };
        let silence =
            |silence: &Silence| SilenceReport { after_offset: silence.after.0, from: silence.from, to: silence.to };
        let election = |election: &LeaderElection| ElectionReport {
            epoch: election.epoch.0,
            leader: election.leader.0,
            offset: election.offset.0,
            time: election.time,
        };
        let snapshot = |snapshot: &SnapshotInfo| SnapshotReport {
            offset: snapshot.end.plus(-1),
            epoch: snapshot.epoch.0,
            bytes: snapshot.bytes,
            time: snapshot.time,
        };
        Self {
            first: span.map(|span| PointInTime { offset: span.first, time: span.from }),
            last: span.map(|span| PointInTime { offset: span.last, time: span.to }),
            written_milliseconds: growth.active_ms(),
            batches: growth.batch_count,
            records: growth.record_count(),
            bytes: growth.bytes(),
            bytes_a_day: growth.bytes_per_day(),
            no_op_records: no_ops.records,
            no_op_bytes: no_ops.bytes,
            types: types(log, &growth.types),
            step_milliseconds: growth.bucket_ms,
            steps: growth.buckets.iter().map(step).collect(),
            silences: growth.silences.iter().map(silence).collect(),
            elections: growth.elections.iter().map(election).collect(),
            snapshots: growth.snapshots.iter().map(snapshot).collect(),
            flapping: growth.flapping_nodes().map(flapping).collect(),
        }
    }
}

fn flapping((node, flapping): (&NodeRegistrations, Flapping)) -> FlappingReport {
    let process = |process: &NodeProcess| ProcessReport {
        incarnation: process.incarnation.to_string(),
        host: process.host.clone(),
        registrations: process.registration_count,
    };
    // One decimal is enough.
    let per_minute = flapping.restarts_per_minute().map(|n| (n * 10.0).round() / 10.0);
    FlappingReport {
        role: node.role.name(),
        id: node.id,
        again: flapping.restarts,
        per_minute,
        returns: flapping.reappearances,
        first: PointInTime { offset: flapping.first.offset, time: flapping.first.time },
        last: PointInTime { offset: flapping.last.offset, time: flapping.last.time },
        processes: node.processes.iter().map(process).collect(),
    }
}
