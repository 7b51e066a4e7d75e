//! The JSON of `whatif`: docs/schema/whatif.json describes it. Partitions are read when they are
//! written, since a rack may have a million of them.

use crate::diagnosis::PointInTime;
use crate::diagnosis::audit::Audit;
use crate::evidence::Subject;
use crate::model::Id;
use crate::model::analysis::ConfigSource;
use crate::predict::outage::{AffectedPartition, Component, ElectionOutcome, Impact, Outage};
use serde::{Serialize, Serializer};
use std::path::Path;

pub(super) struct WhatifAnswer<'a> {
    pub(super) path: &'a Path,
    pub(super) audit: &'a Audit,
    /// Whether each broker is tried in turn.
    pub(super) is_each_broker: bool,
    pub(super) outages: Vec<(Vec<Component>, Outage<'a>)>,
}

impl WhatifAnswer<'_> {
    pub(super) fn is_down(&self, broker: i32) -> bool {
        let brokers = self.audit.effective_state().image().cluster().brokers();
        brokers.get(&broker).is_some_and(|broker| broker.fenced)
    }

    /// The brokers that run and can be switched off.
    pub(super) fn safe_brokers(&self) -> Vec<i32> {
        let harmless = self.outages.iter().filter(|(_, it)| !it.is_harmful());
        harmless.filter_map(|(_, it)| it.failed.brokers.first().copied()).filter(|id| !self.is_down(*id)).collect()
    }

    /// Whether none of the requested parts can safely go. An unknown impact does not count.
    pub(super) fn is_harmful(&self) -> bool {
        match self.is_each_broker {
            true => !self.outages.is_empty() && self.safe_brokers().is_empty(),
            false => self.outages.iter().all(|(_, without)| without.is_harmful()),
        }
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(super) struct Document<'a> {
    /// The state that is judged. After a shutdown of the whole cluster its brokers and partitions are as they were before.
    copy: Subject,
    /// When the last broker was shut down; null when the log does not end with that.
    shutdown: Option<PointInTime>,
    /// One for each broker, or one for the parts that were named.
    answers: Vec<AnswerReport<'a>>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct AnswerReport<'a> {
    without: Vec<String>,
    gone: GoneReport<'a>,
    /// How many partitions have a replica there.
    touched: u64,
    /// How many of these had no leader before.
    leaderless_before: u64,
    loss: u64,
    no_leader: u64,
    last_copy: u64,
    under_min_isr: u64,
    /// How many get another leader.
    new_leader: u64,
    /// Those that are harmed, the worst first.
    #[cfg_attr(test, schemars(with = "Vec<HitReport<'static>>"))]
    partitions: Hits<'a>,
    voters: VotersReport<'a>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct GoneReport<'a> {
    brokers: Vec<&'a i32>,
    directories: Vec<String>,
    controllers: Vec<&'a i32>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct VotersReport<'a> {
    all: &'a [i32],
    left: &'a [i32],
    /// Remaining voters that may be in the lost rack: the metadata has no racks for controllers.
    unplaced: &'a [i32],
    needed: usize,
    /// Null if unknown.
    survive: Option<bool>,
    leader_gone: Option<bool>,
}

struct Hits<'a>(&'a Outage<'a>);

impl Serialize for Hits<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let hits = self.0.affected_partitions.iter();
        serializer.collect_seq(hits.map(|hit| HitReport::new(hit, self.0.predict_election(hit.topic, hit.partition))))
    }
}

#[derive(Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
struct HitReport<'a> {
    /// `partition:orders-3`.
    object: String,
    topic: &'a str,
    partition: i32,
    /// `loss`, `no-leader`, `last-copy` or `under-min-isr`.
    harm: &'static str,
    leader_before: i32,
    /// Null when nobody may lead.
    leader: Option<i32>,
    isr: Vec<i32>,
    min_isr: i32,
    min_isr_from: ConfigSource,
    may_lead: Vec<i32>,
    /// Replicas that could lead, but lack records.
    with_loss: Vec<i32>,
    /// Complete replicas that are gone.
    complete: Vec<i32>,
}

impl<'a> HitReport<'a> {
    fn new(hit: &AffectedPartition<'a>, chances: ElectionOutcome) -> Self {
        Self {
            object: Id::Partition(hit.topic.id(), hit.partition.id()).notation(Some(hit.topic.name())),
            topic: hit.topic.name(),
            partition: hit.partition.id(),
            harm: match hit.impact {
                Impact::Loss => "loss",
                Impact::NoLeader => "no-leader",
                Impact::LastCopy => "last-copy",
                Impact::UnderMinIsr => "under-min-isr",
            },
            leader_before: hit.partition.leader().0,
            leader: hit.leader,
            isr: chances.isr,
            min_isr: hit.min_isr.0,
            min_isr_from: hit.min_isr.1,
            may_lead: chances.candidates.ready,
            with_loss: chances.candidates.unclean,
            complete: chances.candidates.inactive,
        }
    }
}

impl<'a> AnswerReport<'a> {
    fn new((parts, without): &'a (Vec<Component>, Outage<'a>)) -> Self {
        let voters = &without.voters;
        Self {
            without: parts.iter().map(ToString::to_string).collect(),
            gone: GoneReport {
                brokers: without.failed.brokers.iter().collect(),
                directories: without.failed.directories.iter().map(ToString::to_string).collect(),
                controllers: without.failed.controllers.iter().collect(),
            },
            touched: without.touched,
            leaderless_before: without.already_offline,
            loss: without.count(Impact::Loss),
            no_leader: without.count(Impact::NoLeader),
            last_copy: without.count(Impact::LastCopy),
            under_min_isr: without.count(Impact::UnderMinIsr),
            new_leader: without.new_leader_count(),
            partitions: Hits(without),
            voters: VotersReport {
                all: &voters.all,
                left: &voters.remaining,
                unplaced: &voters.unknown_rack,
                needed: voters.majority,
                survive: voters.has_majority(),
                leader_gone: voters.leader_gone,
            },
        }
    }
}

/// A line of `-o jsonl` or `-o csv`.
#[derive(Serialize)]
struct Row<'a> {
    without: Vec<String>,
    #[serde(flatten)]
    partition: HitReport<'a>,
}

pub(super) const CSV_COLUMNS: &[&str] =
    &["without", "object", "topic", "partition", "harm", "leaderBefore", "leader", "isr", "minIsr"];

impl WhatifAnswer<'_> {
    pub(super) fn rows(&self) -> impl Iterator<Item = impl Serialize> {
        self.outages.iter().flat_map(|(parts, without)| {
            without.affected_partitions.iter().map(|hit| Row {
                without: parts.iter().map(ToString::to_string).collect(),
                partition: HitReport::new(hit, without.predict_election(hit.topic, hit.partition)),
            })
        })
    }

    pub(super) fn document(&self) -> Document<'_> {
        let shutdown = self.audit.shutdown.as_ref();
        Document {
            copy: Subject::new(self.audit.effective_state(), self.path),
            shutdown: shutdown.map(|(shutdown, _)| PointInTime { offset: shutdown.offset, time: shutdown.time }),
            answers: self.outages.iter().map(AnswerReport::new).collect(),
        }
    }
}

#[cfg(test)]
#[test]
fn schema_matches_types() {
    crate::cli::json_schemas::check_schema::<Document<'static>>("whatif");
}
