//! Everything that is known of one copy, as the JSON of `info` has it.

use super::batches::{BatchReport, largest};
use super::cluster::{
    Brokers, Features, Migration, Objects, Transactions, brokers, features, migration, objects, transactions,
};
use super::quorum::{ControllerReport, QuorumReport, controllers};
use super::subject::Subject;
use super::tally::RecordsReport;
use crate::audit::Audit;
use crate::diagnosis::{Backup, Diagnosis, PointInTime};
use crate::ids::{Epoch, Offset, Timestamp};
use crate::image::{Image, State};
use crate::log::{IgnoredFile, Log, Reach, Trust};
use crate::model::file_kind;
use crate::problem::{Code, Count, Problem};
use crate::schema;
use crate::tree::{Secrets, Tree};
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;

/// One copy.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    #[serde(flatten)]
    pub(crate) subject: Subject,
    #[serde(flatten)]
    #[cfg_attr(test, schemars(with = "crate::diagnosis::Told<'static>"))]
    pub(crate) diagnosis: Diagnosis,
    /// All problems by kind.
    counts: Vec<Count>,
    /// What else needs a look, in words.
    pub(crate) notes: Vec<String>,
    /// Whether the audit rules ran; they are skipped for a very large state.
    pub(crate) audited: bool,
    /// `controller`, `broker` or both: guessed from registrations and voters.
    pub(crate) roles: Vec<&'static str>,
    /// Why the node is unknown.
    #[serde(skip)]
    pub(crate) unidentified: &'static str,
    pub(crate) reading: Reading,
    pub(crate) backup: Backup,
    /// The snapshot that the state begins with.
    pub(crate) snapshot: Option<SnapshotReport>,
    /// What the segments span.
    pub(crate) log: Option<Span>,
    /// Which offsets `--at` can ask for, with missing ones between them.
    pub(crate) reachable: Vec<ReachReport>,
    /// Offsets whose records may not have been committed: nothing on disk says.
    pub(crate) maybe_uncommitted: Option<Offsets>,
    pub(crate) files: Vec<FileReport>,
    /// Files that are not part of the state.
    pub(crate) ignored: Vec<IgnoredReport>,
    pub(crate) quorum: QuorumReport,
    pub(crate) features: Features,
    pub(crate) controllers: Vec<ControllerReport>,
    pub(crate) brokers: Brokers,
    /// Brokers that were not up, before a shutdown.
    #[serde(skip)]
    pub(crate) down: Vec<i32>,
    pub(crate) objects: Objects,
    pub(crate) transactions: Transactions,
    pub(crate) zk_migration: Option<Migration>,
    pub(crate) records: RecordsReport,
    /// What `--schema` adds, by apiKey.
    pub(crate) schemas: Vec<GivenSchema>,
    /// Those beyond Kafka's limits first.
    pub(crate) largest_batches: Vec<BatchReport>,
}

/// Which records were applied.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Reading {
    /// The last offset that `--at` lets in, when it was given.
    pub(crate) asked_up_to: Option<Offset>,
    /// What is applied where bytes are damaged: `checked`, `untrusted`, `as-kafka`.
    trust: &'static str,
    /// What that comes to, in words, when it is not `checked`.
    pub(crate) note: Option<String>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Offsets {
    pub(crate) first_offset: Offset,
    pub(crate) last_offset: Offset,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct SnapshotReport {
    pub(crate) path: String,
    /// The last record that it contains; null when its name does not say.
    pub(crate) offset: Option<Offset>,
    pub(crate) epoch: Option<Epoch>,
    pub(crate) time: Option<Timestamp>,
}

/// What the segments span.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct Span {
    pub(crate) first: PointInTime,
    pub(crate) last: PointInTime,
    pub(crate) segments: usize,
    pub(crate) bytes: u64,
}

/// A run of offsets that can be asked for. That of the state that `format` made is -1.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct ReachReport {
    pub(crate) first: PointInTime,
    pub(crate) last: PointInTime,
}

impl ReachReport {
    fn of(reach: &Reach) -> Self {
        let point = |offset, time: Option<Timestamp>| PointInTime { offset, time: time.unwrap_or(Timestamp(-1)) };
        Self { first: point(reach.first, reach.first_time), last: point(reach.last, reach.last_time) }
    }
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct FileReport {
    pub(crate) path: String,
    pub(crate) kind: &'static str,
    pub(crate) bytes: u64,
    pub(crate) batches: usize,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct IgnoredReport {
    pub(crate) path: String,
    pub(crate) kind: String,
    pub(crate) why: String,
}

/// Versions of a record that a given schema adds, or reads in another way than the built-in one.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct GivenSchema {
    pub(crate) name: String,
    pub(crate) api_key: i16,
    pub(crate) first_version: i16,
    pub(crate) last_version: i16,
    /// Whether it replaces a different built-in layout.
    pub(crate) overrides: bool,
}

fn given(log: &Log) -> Vec<GivenSchema> {
    let schemas = log.schemas();
    let of = |record: &Arc<schema::Record>| {
        let news = schemas.news(record).into_iter();
        let record = Arc::clone(record);
        news.map(move |(first_version, last_version, overrides)| GivenSchema {
            name: record.name().to_owned(),
            api_key: record.key,
            first_version,
            last_version,
            overrides,
        })
    };
    schemas.given().iter().flat_map(of).collect()
}

impl Report {
    /// Partitions are counted as they were before a shutdown.
    pub(crate) fn of(audit: &Audit, path: &Path, secrets: Secrets) -> Self {
        let (state, judged) = (audit.shown(), audit.judged());
        let tree = &Tree::new(state, secrets);
        let image = state.image();
        let log = image.log();
        let ignored = |file: &IgnoredFile| IgnoredReport {
            path: file.path.to_string_lossy().into_owned(),
            kind: file.kind.clone(),
            why: file.why.clone(),
        };
        let mut report = Self {
            subject: Subject::of(state, path),
            diagnosis: Diagnosis::of(audit),
            counts: audit.counts(),
            notes: Vec::new(),
            audited: audit.is_ruled,
            roles: roles(image),
            backup: Backup::of(state),
            unidentified: unidentified(state),
            reading: Reading {
                asked_up_to: log.until(),
                trust: match log.trust() {
                    Trust::Checked => "checked",
                    Trust::Untrusted => "untrusted",
                    Trust::AsKafka => "as-kafka",
                },
                note: log.trust_words(),
            },
            snapshot: log.checkpoint().map(|file| SnapshotReport {
                path: file.path().to_string_lossy().into_owned(),
                offset: file.kind().end().map(|end| end.plus(-1)),
                epoch: file.kind().epoch(),
                time: file.header_time(),
            }),
            log: span(log),
            reachable: log.reach().iter().map(ReachReport::of).collect(),
            maybe_uncommitted: maybe_uncommitted(image),
            files: log.files().iter().map(file).collect(),
            ignored: log.passed_over().iter().map(ignored).collect(),
            quorum: QuorumReport::of(tree),
            features: features(state),
            controllers: controllers(tree),
            brokers: brokers(tree),
            down: judged.image().cluster().brokers().values().filter(|b| b.fenced).map(|b| b.id).collect(),
            objects: objects(judged),
            transactions: transactions(state),
            zk_migration: migration(tree),
            records: RecordsReport::of(state),
            schemas: given(log),
            largest_batches: largest(log),
        };
        let registered = image.cluster().controllers().len();
        let voters = image.quorum().voters().map_or(0, |set| set.voters.len());
        for (all, told, kind) in
            [(registered, report.controllers.len(), "controllers"), (voters, report.quorum.voters.len(), "voters")]
        {
            if all > told {
                report
                    .notes
                    .push(format!("{told} of {all} {kind} are shown here; the command `list {kind}` shows all"));
            }
        }
        report
    }
}

/// What the node is, by its id.
fn roles(image: &Image) -> Vec<&'static str> {
    let meta = image.log().side_files().meta_properties.as_ref();
    let Some(id) = meta.and_then(|meta| meta.node_id) else {
        return Vec::new();
    };
    let quorum = image.quorum();
    let dynamic = quorum.voter_history().iter().flat_map(|set| &set.voters).map(|voter| voter.id);
    let fixed = quorum.leaders().iter().flat_map(|leader| leader.voters.iter().copied());
    let is_controller = image.cluster().controllers().contains_key(&id.0) || dynamic.chain(fixed).any(|own| own == id);
    let is_broker = image.cluster().brokers().contains_key(&id.0);
    [(is_controller, "controller"), (is_broker, "broker")]
        .into_iter()
        .filter_map(|(is, role)| is.then_some(role))
        .collect()
}

fn unidentified(state: &State) -> &'static str {
    let is_meta = |problem: &&Problem| {
        let file = problem.place.file.as_deref().and_then(Path::file_name);
        file.is_some_and(|name| name == "meta.properties")
    };
    let code = state.problems().kept().iter().find(is_meta).map(|problem| problem.code);
    match code {
        Some(Code::NotPermitted) => "permission denied for meta.properties",
        Some(_) => "meta.properties can't be read",
        None => "no meta.properties",
    }
}

/// Kafka keeps the high watermark in memory only.
fn maybe_uncommitted(image: &Image) -> Option<Offsets> {
    let log = image.log();
    let (from, end) = (log.apply_from(), log.log_end().unwrap_or_default());
    // A snapshot is made of committed records.
    let after = log.checkpoint().and_then(|file| file.kind().end());
    let from = after.map_or(from, |end| end.max(from));
    let end = log.until().map_or(end, |until| end.min(until.plus(1)));
    // A single voter commits without waiting for anyone.
    let is_alone = image.quorum().voter_ids().len() == 1;
    (end > from && !is_alone).then(|| Offsets { first_offset: from, last_offset: end.plus(-1) })
}

fn span(log: &Log) -> Option<Span> {
    let segments = log.segments();
    let mut batches = segments.iter().flat_map(|file| log.batches_of(file));
    let first = batches.next()?;
    let last = segments.iter().rev().flat_map(|file| log.batches_of(file).rev()).find(|batch| batch.counts())?;
    Some(Span {
        first: PointInTime { offset: first.header().base_offset, time: first.header().base_timestamp },
        last: PointInTime { offset: last.header().last_offset(), time: last.header().max_timestamp },
        segments: segments.len(),
        bytes: segments.iter().fold(0, |sum, file| sum.saturating_add(file.size())),
    })
}

fn file(file: &crate::log::LogFile) -> FileReport {
    FileReport {
        path: file.path().to_string_lossy().into_owned(),
        kind: file_kind(file.kind()),
        bytes: file.size(),
        batches: file.batches().len(),
    }
}

/// The directory of a copy, below the path that was asked about.
pub(crate) fn below(path: &Path, report: &Report) -> String {
    let folder = Path::new(&report.subject.path);
    let below = folder.strip_prefix(path).unwrap_or(folder);
    below.to_string_lossy().into_owned()
}
