//! Who registered when, and who does so again and again.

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
    /// In the order of the log, at least one.
    pub all: Vec<Registration>,
    /// The processes that registered, in the order in which they came.
    pub processes: Vec<Process>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Registration {
    pub offset: Offset,
    /// When it was written.
    pub time: Timestamp,
    /// Whose it was, as a place in [`Registrations::processes`].
    pub process: usize,
}

/// A process: each start of a node makes an incarnation id of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Process {
    /// The incarnation id.
    pub incarnation: Uuid,
    /// The host of the first endpoint of its first registration. Raw.
    pub host: Option<String>,
    /// How often it registered.
    pub times: u64,
}

/// A node that registers again and again, or as several processes that take turns.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Flapping {
    /// How many registrations followed the first one.
    pub again: u64,
    pub first: Registration,
    pub last: Registration,
    /// How often a process registered again after another one had: two processes have one id.
    pub returns: u64,
}

impl Flapping {
    /// Registrations a minute after the first one; nothing when no time passed.
    pub fn per_minute(&self) -> Option<f64> {
        let passed = self.last.time.0.saturating_sub(self.first.time.0);
        (passed > 0).then(|| self.again as f64 * 60_000.0 / passed as f64)
    }
}

impl Registrations {
    /// Registrations that follow each other within ten minutes belong together: a node that is restarted
    /// for an upgrade or a new setting comes a few times, and not again for long.
    const TOGETHER: i64 = 600_000;
    /// How often a node has to come again in such a run to flap.
    const OFTEN: u64 = 5;

    /// The longest run of registrations that a sound node does not make; nothing of a sound node.
    pub fn flapping(&self) -> Option<Flapping> {
        let near = |a: &Registration, b: &Registration| b.time.0.saturating_sub(a.time.0) <= Self::TOGETHER;
        let runs = self.all.chunk_by(near).map(run);
        let run = runs
            .flatten()
            .filter(|run| run.again >= Self::OFTEN || run.returns > 0)
            .max_by_key(|run| (run.again, std::cmp::Reverse(run.first.offset)));
        // Processes may take turns at a pace of hours.
        run.or_else(|| self::run(&self.all).filter(|all| all.returns > 0))
    }
}

fn run(registrations: &[Registration]) -> Option<Flapping> {
    let (first, last) = registrations.first().zip(registrations.last())?;
    let mut seen = std::collections::BTreeSet::new();
    let mut returns = 0u64;
    let mut before = None;
    for registration in registrations {
        let process = registration.process;
        let known = !seen.insert(process);
        returns = returns.saturating_add(u64::from(known && before != Some(process)));
        before = Some(process);
    }
    Some(Flapping { again: (registrations.len() as u64).saturating_sub(1), first: *first, last: *last, returns })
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
