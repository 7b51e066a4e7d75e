//! Tracks node registrations and detects flapping.

use crate::base::ids::{Offset, Timestamp, Uuid};
use crate::image::DecodedRecord;
use crate::log::{Batch, Record};
use crate::model::nodes::NodeRole;
use crate::record::{MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord};
use std::collections::BTreeMap;

/// The registrations of one node in the log.
#[derive(Clone, Debug)]
pub struct NodeRegistrations {
    pub role: NodeRole,
    /// `node.id`.
    pub id: i32,
    /// In log order; never empty.
    pub registrations: Vec<Registration>,
    /// The processes that registered, in order of first appearance.
    pub processes: Vec<NodeProcess>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Registration {
    pub offset: Offset,
    /// When it was written.
    pub time: Timestamp,
    /// An index into [`NodeRegistrations::processes`].
    pub process_index: usize,
}

/// One run of a node. Each start generates a new incarnation id.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct NodeProcess {
    #[cfg_attr(test, schemars(with = "String"))]
    pub incarnation: Uuid,
    /// The host of the first endpoint of its first registration. Raw.
    pub host: Option<String>,
    /// How often it registered.
    pub registration_count: u64,
}

/// A node that keeps re-registering, or whose id several processes use in turn.
#[derive(Clone, Copy, Debug, PartialEq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Flapping {
    /// How often another process took over. One process may register several times, as brokers of
    /// 3.7 do.
    pub restarts: u64,
    pub first: Registration,
    pub last: Registration,
    /// How often an earlier process registered again after another one, which means that they share
    /// a node id.
    #[serde(rename = "reappearances")]
    pub id_conflicts: u64,
}

impl Flapping {
    /// Restarts per minute; `None` if no time passed.
    pub fn restarts_per_minute(&self) -> Option<f64> {
        let elapsed_ms = self.last.time.millis_since(self.first.time);
        (elapsed_ms > 0).then(|| self.restarts as f64 * 60_000.0 / elapsed_ms as f64)
    }
}

impl NodeRegistrations {
    /// Registrations at most ten minutes apart form a run. Restarts for an upgrade or config change
    /// cause only short runs.
    const MAX_RESTART_GAP_MS: i64 = 600_000;
    /// The number of restarts in a run that counts as flapping.
    const MIN_FLAPPING_RESTARTS: u64 = 5;

    /// The longest abnormal run of registrations; `None` for a healthy node.
    pub(crate) fn flapping(&self) -> Option<Flapping> {
        let near = |a: &Registration, b: &Registration| {
            b.time.millis_since(a.time) <= Self::MAX_RESTART_GAP_MS
        };
        let runs = self.registrations.chunk_by(near).map(summarize_run);
        let run = runs
            .flatten()
            .filter(|run| run.restarts >= Self::MIN_FLAPPING_RESTARTS || run.id_conflicts > 0)
            .max_by_key(|run| (run.restarts, std::cmp::Reverse(run.first.offset)));
        // Processes may alternate hours apart.
        run.or_else(|| summarize_run(&self.registrations).filter(|all| all.id_conflicts > 0))
    }
}

fn summarize_run(registrations: &[Registration]) -> Option<Flapping> {
    let first = *registrations.first()?;
    let last = *registrations.last()?;
    let mut seen = std::collections::BTreeSet::new();
    let process_switches = || {
        registrations.chunk_by(|a, b| a.process_index == b.process_index).filter_map(<[_]>::first)
    };
    let id_conflicts =
        process_switches().filter(|switch| !seen.insert(switch.process_index)).count() as u64;
    Some(Flapping {
        restarts: process_switches().skip(1).count() as u64,
        first,
        last,
        id_conflicts,
    })
}

/// Collects registrations.
#[derive(Default)]
pub(super) struct RegistrationCollector(
    BTreeMap<(NodeRole, i32), (NodeRegistrations, BTreeMap<Uuid, usize>)>,
);

impl RegistrationCollector {
    /// Adds a metadata record if it is a registration. No other record is decoded.
    pub(super) fn add(&mut self, batch: &Batch<'_>, record: &Record<'_>) {
        const API_KEYS: [i16; 2] =
            [RegisterBrokerRecord::API_KEY, RegisterControllerRecord::API_KEY];
        if !record.api_key().is_some_and(|key| API_KEYS.contains(&key)) {
            return;
        }
        let decoded = DecodedRecord::decode(batch.log, record);
        let (role, id, incarnation, host) = match decoded.record_ignoring_trailing_bytes() {
            Some(MetadataRecord::RegisterBroker(r)) => (
                NodeRole::Broker,
                r.broker_id,
                r.incarnation_id,
                r.end_points.iter().next().map(|e| e.host),
            ),
            Some(MetadataRecord::RegisterController(r)) => (
                NodeRole::Controller,
                r.controller_id,
                r.incarnation_id,
                r.end_points.iter().next().map(|e| e.host),
            ),
            _ => return,
        };

        // Most nodes register once, and the first push to an empty vector reserves room for four.
        let empty = || NodeRegistrations {
            role,
            id,
            registrations: Vec::with_capacity(1),
            processes: Vec::with_capacity(1),
        };
        let (node, process_indexes) =
            self.0.entry((role, id)).or_insert_with(|| (empty(), BTreeMap::new()));
        let process_index = *process_indexes.entry(incarnation).or_insert_with(|| {
            let host = host.map(|host| host.to_str().into_owned());
            node.processes.push(NodeProcess { incarnation, host, registration_count: 0 });
            node.processes.len() - 1
        });
        node.processes[process_index].registration_count += 1;
        node.registrations.push(Registration {
            offset: record.offset,
            time: record.timestamp,
            process_index,
        });
    }

    pub(super) fn finish(self) -> Vec<NodeRegistrations> {
        self.0.into_values().map(|(node, _)| node).collect()
    }
}
