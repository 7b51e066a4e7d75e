//! Tracks node registrations and detects flapping.

use crate::ids::{Offset, Timestamp, Uuid};
use crate::log::Record;
use crate::record::{RegisterBrokerRecord, RegisterControllerRecord, Text};
use crate::text::named;
use std::collections::BTreeMap;

named! {
    /// What a node registered as.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Role {
        /// By a RegisterBrokerRecord.
        Broker = "broker",
        /// By a RegisterControllerRecord.
        Controller = "controller",
    }
}

/// The registrations of one node in the log.
#[derive(Clone, Debug)]
pub struct Registrations {
    pub role: Role,
    /// `node.id`.
    pub id: i32,
    /// In log order; never empty.
    pub all: Vec<Registration>,
    /// The processes that registered, in order of first appearance.
    pub processes: Vec<Process>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Registration {
    pub offset: Offset,
    /// When it was written.
    pub time: Timestamp,
    /// An index into [`Registrations::processes`].
    pub process: usize,
}

/// One run of a node. Each start generates a new incarnation id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Process {
    pub incarnation: Uuid,
    /// The host of the first endpoint of its first registration. Raw.
    pub host: Option<String>,
    /// How often it registered.
    pub times: u64,
}

/// A node that keeps re-registering, or whose id several processes use in turn.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Flapping {
    /// How often another process took over. One process may register several times, as brokers of 3.7 do.
    pub again: u64,
    pub first: Registration,
    pub last: Registration,
    /// How often an earlier process registered again after another one, which means that they share a node id.
    pub returns: u64,
}

impl Flapping {
    /// Restarts per minute; `None` if no time passed.
    pub fn per_minute(&self) -> Option<f64> {
        let passed = self.last.time.0.saturating_sub(self.first.time.0);
        (passed > 0).then(|| self.again as f64 * 60_000.0 / passed as f64)
    }
}

impl Registrations {
    /// Registrations at most ten minutes apart form a run. Restarts for an upgrade or config change cause only short
    /// runs.
    const TOGETHER: i64 = 600_000;
    /// The number of restarts in a run that counts as flapping.
    const OFTEN: u64 = 5;

    /// The longest abnormal run of registrations; `None` for a healthy node.
    pub fn flapping(&self) -> Option<Flapping> {
        let near = |a: &Registration, b: &Registration| b.time.0.saturating_sub(a.time.0) <= Self::TOGETHER;
        let runs = self.all.chunk_by(near).map(run);
        let run = runs
            .flatten()
            .filter(|run| run.again >= Self::OFTEN || run.returns > 0)
            .max_by_key(|run| (run.again, std::cmp::Reverse(run.first.offset)));
        // Processes may alternate hours apart.
        run.or_else(|| self::run(&self.all).filter(|all| all.returns > 0))
    }
}

fn run(registrations: &[Registration]) -> Option<Flapping> {
    let (first, last) = registrations.first().zip(registrations.last())?;
    let mut seen = std::collections::BTreeSet::new();
    let turns = || registrations.chunk_by(|a, b| a.process == b.process).filter_map(<[_]>::first);
    let returns = turns().filter(|turn| !seen.insert(turn.process)).count() as u64;
    Some(Flapping { again: turns().skip(1).count() as u64, first: *first, last: *last, returns })
}

/// Collects registrations.
#[derive(Default)]
pub(super) struct Register(BTreeMap<(Role, i32), (Registrations, BTreeMap<Uuid, usize>)>);

impl Register {
    pub(super) fn wants(&self, api_key: i16) -> bool {
        [RegisterBrokerRecord::API_KEY, RegisterControllerRecord::API_KEY].contains(&api_key)
    }

    pub(super) fn add(
        &mut self,
        (role, id): (Role, i32),
        record: &Record<'_>,
        incarnation: Uuid,
        host: Option<Text<'_>>,
    ) {
        let nothing = || Registrations { role, id, all: Vec::new(), processes: Vec::new() };
        let node = self.0.entry((role, id));
        let (node, places) = node.or_insert_with(|| (nothing(), BTreeMap::new()));
        let process = *places.entry(incarnation).or_insert_with(|| {
            node.processes.push(Process { incarnation, host: host.map(|host| host.to_str().into_owned()), times: 0 });
            node.processes.len().saturating_sub(1)
        });
        if let Some(process) = node.processes.get_mut(process) {
            process.times = process.times.saturating_add(1);
        }
        node.all.push(Registration { offset: record.offset(), time: record.timestamp(), process });
    }

    pub(super) fn finish(self) -> Vec<Registrations> {
        self.0.into_values().map(|(node, _)| node).collect()
    }
}
