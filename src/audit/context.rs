//! What rules have at hand: the state, what nodes take their configs for, where replicas are, and what
//! was given besides the log.

use super::acls::Acls;
use super::baseline::Baseline;
use super::brokers::Brokers;
use super::marks::Marks;
use super::partitions::{Placements, Shortage};
use super::reported::Reported;
use super::{Rule, Violations};
use crate::activity::Growth;
use crate::analysis::{EffectiveConfigs, MinIsr, Setting, UncleanElections};
use crate::ids::{NodeId, Timestamp, Uuid};
use crate::image::{Image, Partition, State, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::kafka::levels;
use crate::kafka::secrets::{REDACTED, is_secret_static_config};
use crate::log::{Log, ServerProperties};
use crate::preflight::{Cluster, Given};
use crate::problem::{Code, Problem, Problems};
use crate::source::RecordRef;
use crate::text::Utc;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

/// What is given besides the log, and what is wanted.
#[derive(Clone, Debug)]
pub struct Parameters {
    /// Release, static voters, and whether an earlier state is asked for.
    pub given: Given,
    /// A node's configuration file, for brokers that do not report theirs.
    pub properties: Option<ServerProperties>,
    /// What time it is; none for that of the last record.
    pub now: Option<Timestamp>,
    /// Ids of codes that are wanted; all when there is none.
    pub only: BTreeSet<String>,
    /// Ids of codes that are not.
    pub ignored: BTreeSet<String>,
    /// What was accepted before.
    pub baseline: Baseline,
    /// How many objects each problem names.
    pub objects: usize,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            given: Given::default(),
            properties: None,
            now: None,
            only: BTreeSet::new(),
            ignored: BTreeSet::new(),
            baseline: Baseline::default(),
            objects: Violations::NAMED,
        }
    }
}

impl Parameters {
    /// Whether problems of a code are wanted.
    pub fn wants(&self, code: Code) -> bool {
        let id = code.as_str();
        (self.only.is_empty() || self.only.contains(id)) && !self.ignored.contains(id)
    }

    /// Those problems of reading that are wanted and were not accepted before, and how many were.
    pub(super) fn accept(&self, read: &Problems) -> (Problems, u64) {
        let mut left = read.clone();
        left.retain_codes(|code| self.wants(code));
        let accepted = self.baseline.take_from(&mut left);
        (left, accepted)
    }
}

/// A state as rules look at it.
#[derive(Debug)]
pub struct Context<'a> {
    pub state: &'a State,
    /// What was given besides it.
    pub parameters: &'a Parameters,
    pub(super) now: Timestamp,
    /// Configs as nodes take them.
    pub configs: EffectiveConfigs<'a>,
    /// The min.insync.replicas of partitions.
    pub min_isr: MinIsr<'a>,
    /// Where a leader that lacks records may be elected.
    pub unclean: UncleanElections<'a>,
    /// What says that records are missing or cannot be read: what is absent may be in them.
    pub missing: Option<&'a Problem>,
    /// The node that the log directory says it is of, and the id of the directory.
    pub own: Option<(NodeId, Option<Uuid>)>,
    /// Registered brokers as partitions meet them.
    pub brokers: Brokers,
    /// Whether eligible leader replicas are in force.
    pub elr: bool,
    /// What hangs on each broker. Empty while partitions are passed.
    pub placements: Placements<'a>,
    /// What follows from brokers that are down. Empty while partitions are passed.
    pub down: Shortage,
    /// What follows from brokers that are registered at one address. Empty while partitions are passed.
    pub address: Shortage,
    /// Partitions without a leader that do not just wait for a broker to start. Empty while partitions are passed.
    pub offline: Vec<(&'a Arc<Topic>, &'a Partition)>,
    /// Marks of controllers, also past ones. Empty while partitions are passed.
    pub marks: Marks,
    /// What brokers report of their configuration files. Empty while partitions are passed.
    pub reported: Reported<'a>,
    /// ACLs, sorted by what they guard. Empty while partitions are passed.
    pub acls: Acls<'a>,
    members: OnceLock<Cluster>,
    growth: OnceLock<Growth>,
    just_up: OnceLock<BTreeMap<i32, RecordRef>>,
}

impl<'a> Context<'a> {
    pub(super) fn of(state: &'a State, parameters: &'a Parameters) -> Self {
        let configs = EffectiveConfigs::of(state.image(), parameters.properties.as_ref());
        let own = state.image().log().side_files().meta_properties.as_ref();
        Self {
            state,
            parameters,
            now: parameters.now.unwrap_or(state.image().provenance().time),
            configs,
            min_isr: MinIsr::with(configs),
            unclean: UncleanElections::with(configs),
            missing: state.image().log().missing(),
            own: own.and_then(|own| Some((own.node_id?, own.directory_id))),
            brokers: Brokers::of(state.image()),
            elr: state.image().features().level(ELR_VERSION) > 0,
            placements: Placements::default(),
            down: Shortage::default(),
            address: Shortage::default(),
            offline: Vec::new(),
            marks: Marks::default(),
            reported: Reported::default(),
            acls: Acls::default(),
            members: OnceLock::new(),
            growth: OnceLock::new(),
            just_up: OnceLock::new(),
        }
    }

    pub fn image(&self) -> &'a Image {
        self.state.image()
    }

    /// The log that it was read from.
    pub fn log(&self) -> &'a Log {
        self.image().log()
    }

    /// What time it is: given, else when the last record was appended, or the last broker stopped.
    pub fn now(&self) -> Timestamp {
        self.now
    }

    /// Since when a record holds, in words: `since 2026-01-01 00:00:00 UTC`. What a snapshot has is older than
    /// that: `since before`.
    pub fn since(&self, record: RecordRef) -> String {
        match self.log().origin(record) {
            Some(origin) if origin.in_checkpoint => format!("since before {}", Utc(origin.time)),
            Some(origin) => format!("since {}", Utc(origin.time)),
            None => "at an unknown time".to_owned(),
        }
    }

    /// When a record was written, in words: `at 2026-01-01 00:00:00 UTC`.
    pub fn at(&self, record: RecordRef) -> String {
        let since = self.since(record);
        match since.strip_prefix("since before") {
            Some(time) => format!("before{time}"),
            None => since.replacen("since", "at", 1),
        }
    }

    /// Whether brokers tell the directories of replicas: from metadata.version 3.7-IV2 on.
    pub fn places_directories(&self) -> bool {
        let level = self.image().features().metadata_version();
        level.is_some_and(|(level, _)| level >= levels::DIRECTORIES)
    }

    /// The value of a broker's config as a problem may tell it: that of a record which no CRC vouches for
    /// may be the secret of another key.
    pub fn value(&self, setting: Setting) -> Option<String> {
        let records = self.image().records();
        let vouched = setting.record.is_none_or(|at| records.has_valid_crc(at));
        let shown = |value: &str| vouched && !is_secret_static_config(&setting.key, value);
        setting.value.map(|value| match shown(&value) {
            true => value,
            false => REDACTED.to_owned(),
        })
    }

    /// The registration of a broker.
    pub fn registration(&self, broker: i32) -> Option<RecordRef> {
        let broker = self.image().cluster().brokers().get(&broker);
        broker.map(|broker| broker.registration)
    }

    /// Who takes part in decisions on features, and what each supports.
    pub fn members(&self) -> &Cluster {
        let of = || Cluster::of(self.image(), &self.parameters.given);
        self.members.get_or_init(of)
    }

    /// How the log grew.
    pub fn growth(&self) -> &Growth {
        self.growth.get_or_init(|| Growth::of(self.log()))
    }

    /// Milliseconds that the cluster has run since a record was written. Time in which it was off does not count.
    pub(super) fn age(&self, record: RecordRef) -> i64 {
        self.log().origin(record).map_or(0, |origin| self.growth().uptime(origin.time, self.now))
    }

    /// Whether a record is less than two minutes old, which is too early to judge what follows from it.
    pub(super) fn is_recent(&self, record: RecordRef) -> bool {
        self.log().origin(record).is_some_and(|origin| !origin.in_checkpoint) && self.age(record) < 120_000
    }

    /// Whether a broker has just come up, and did so after a record was written.
    pub(super) fn came_up_after(&self, broker: i32, record: RecordRef) -> bool {
        let just_up = self.just_up.get_or_init(|| {
            let brokers = self.image().cluster().brokers().values();
            brokers.filter(|b| !b.fenced && self.is_recent(b.fenced_by)).map(|b| (b.id, b.fenced_by)).collect()
        });
        let offset = |record| self.log().origin(record).map(|origin| origin.offset);
        just_up.get(&broker).is_some_and(|up| offset(*up) > offset(record))
    }

    pub(super) fn hits(&self, rule: &'static Rule) -> Violations<'a> {
        Violations::new(rule, self.image(), self.parameters)
    }
}
