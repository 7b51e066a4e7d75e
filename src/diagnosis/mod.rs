//! What is wrong with a cluster: every problem of every node, under its cause, ranked once.
//!
//! `info`, `audit`, `verify`, `compare` and the browser all call [`diagnose`], and only select from its result.

mod advice;
mod backup;
mod cause;
mod files;
mod filter;
mod log_dirs;
mod quorum;
#[cfg(test)]
mod schema;
mod situation;

pub use backup::Backup;
pub use cause::{Cause, Scope};
pub use filter::{Filter, to_baseline};
pub use log_dirs::load_known;
pub use quorum::name_voters;
pub use situation::Situation;

use crate::audit::{self, Audit, Parameters};
use crate::evidence::{Cluster, Node, NodeRef};
use crate::ids::{Offset, Timestamp};
use crate::image::{Progress, State};
use crate::log_dirs::Disks;
use crate::predict::{Election, Startup};
use crate::problem::{Code, Problems, Severity};
use crate::text::{Thousands, counted, listed};
use crate::verify::{check_snapshot, total_size};
use serde::Serialize;
use std::cmp::Reverse;

/// What a diagnosis takes besides the evidence.
#[derive(Clone, Debug, Default)]
pub struct DiagnoseOptions {
    /// For the rules about the state. Each node's own `server.properties` takes the place of `properties`.
    pub rules: Parameters,
    /// Whether to decode the records and snapshots that Kafka never loads, however large they are. This cannot change
    /// the plan.
    pub exhaustive: bool,
}

impl DiagnoseOptions {
    fn reads_every_record(&self, node: &Node) -> bool {
        /// About 250,000 partitions.
        const SMALL: u64 = 32 << 20;
        self.exhaustive || total_size(&node.log) <= SMALL
    }
}

/// Everything that is wrong with one cluster.
#[derive(Debug)]
pub struct Diagnosis {
    /// Whether it ran, was stopped, or never started, according to the copy to keep.
    pub situation: Situation,
    /// What endangers records first, then what stops a node, then the rest by severity. Includes info-level notes.
    pub causes: Vec<Cause>,
    /// What the files could not show, each as a phrase.
    pub not_seen: Vec<String>,
    /// How each node would start, by [`NodeRef`].
    pub startups: Vec<Startup>,
    /// What is in each node's log directories, by [`NodeRef`].
    pub disks: Vec<Disks>,
    /// The state that the rules judged. After a shutdown, its brokers and partitions are as they were before.
    pub judged: State,
    /// How many objects the baseline of the rules accepted.
    pub accepted: u64,
}

/// Runs every check on a cluster. Returns `None` if `progress` cancels.
///
/// The rules about the state run once, on the copy to keep: in the others it may be out of date.
pub fn diagnose(cluster: &Cluster, options: &DiagnoseOptions, progress: &dyn Progress) -> Option<Diagnosis> {
    let best = cluster.best_node();
    let (mut audit, replayed) = audit_state(best, &parameters_for(best, options), progress)?;
    let election = Election::new(cluster);
    let known = load_known(best.state(), cluster);
    let (mut causes, mut disks) = (Vec::new(), Vec::new());
    for (index, node) in cluster.nodes.iter().enumerate() {
        let own = (index != cluster.best).then(|| files::open_earliest(&node.log).map(State::read));
        let in_files = files::check(node, own.as_ref().map_or(replayed.as_ref(), Option::as_ref), options);
        let (found, mut in_dirs) = log_dirs::check(cluster, index, &known);
        if index == cluster.best {
            audit.read = in_files.clone();
            audit.read.extend(in_dirs.clone());
        } else if node.config.is_some() && cluster.current().contains(&index) {
            in_dirs.extend(audit::check_config(node.state(), &parameters_for(node, options)).into_iter().collect());
        }
        causes.extend(node_causes(&election, index, &in_files, &in_dirs));
        disks.push(found);
    }
    let situation = Situation::of(&audit);
    causes.extend(audit.ruled.iter().cloned().map(|problem| {
        let node = audit::is_about_node(problem.code).then_some(cluster.best);
        Cause::new(problem, if node.is_some() { Scope::Node } else { Scope::State }, node)
    }));
    let mut causes = cause::merge_nodes(cause::group(causes));
    causes.splice(0..0, quorum::check(&election));
    let mut causes = link(causes, cluster);
    causes.sort_by_key(|cause| (Reverse(urgency(cause)), rank(cause)));
    let mut not_seen = not_seen(cluster, &audit, &causes);
    if !cluster.nodes.iter().all(|node| options.reads_every_record(node)) {
        not_seen.push("the records that Kafka does not load, which `verify` reads".to_owned());
    }
    let (judged, accepted) = (audit.judged().clone(), audit.accepted);
    Some(Diagnosis { situation, causes, not_seen, startups: election.startups, disks, judged, accepted })
}

fn parameters_for(node: &Node, options: &DiagnoseOptions) -> Parameters {
    let mut parameters = options.rules.clone();
    parameters.given.earlier |= node.log.until().is_some();
    parameters.use_config(node.config.clone());
    parameters
}

/// Runs the rules on a node's state. They see as much of its history as is there, unless the newest snapshot tells
/// another story. Also returns the state from that longer replay, if there was one.
fn audit_state(node: &Node, parameters: &Parameters, progress: &dyn Progress) -> Option<(Audit, Option<State>)> {
    let mut replayed = None;
    if let Some(earliest) = files::open_earliest(&node.log) {
        let audit = audit::audit_with_progress(&earliest, parameters, progress)?;
        let state = replayed.insert(audit.state.clone());
        let has_same_end = state.image().provenance().offset == node.state().image().provenance().offset;
        let agrees = || check_snapshot(state, node.state()).worst() <= Some(Severity::Info);
        if has_same_end && !files::has_damaged_records(state.defects()) && agrees() {
            return Some((audit, replayed));
        }
    }
    let audit = audit::audit_with_progress(&node.log, parameters, progress)?;
    node.cache_state(&audit.state);
    Some((audit, replayed))
}

fn node_causes(election: &Election<'_>, node: NodeRef, in_files: &Problems, in_dirs: &Problems) -> Vec<Cause> {
    let mut of_dirs = in_dirs.kept().to_vec();
    of_dirs.sort_by_key(|problem| Reverse(problem.severity));
    let of_files = files::rank(in_files, election, node).into_iter().map(|p| Cause::new(p, Scope::Files, [node]));
    let mut causes = cause::group(of_files.chain(of_dirs.into_iter().map(|p| Cause::new(p, Scope::Node, [node]))));
    for problems in [in_files, in_dirs] {
        for (code, severity, _) in problems.counts() {
            if let Some(cause) = causes.iter_mut().find(|cause| cause.problems().any(|problem| problem.code == code)) {
                cause.uncounted += problems.not_kept((code, severity));
            }
        }
    }
    causes
}

/// Whether a problem of one scope follows from one of another.
fn follows_from(symptom: &Cause, cause: &Cause) -> bool {
    let (code, is_on_its_nodes) = (symptom.problem.code, symptom.nodes.iter().all(|node| cause.nodes.contains(node)));
    let is_of_new_disk =
        matches!(code, Code::EmptyVoter | Code::NoIdentity | Code::TooFewVoters | Code::REPLACED_VOTER_DIRECTORY);
    match cause.problem.code {
        Code::DamagedHeader => symptom.scope == Scope::Files && is_on_its_nodes,
        Code::ReformattedVoter | Code::StandaloneVoter => {
            (is_of_new_disk || code == Code::ClusterIdMismatch) && (is_on_its_nodes || code == Code::TooFewVoters)
        }
        Code::RecordsAtRisk | Code::EmptyVoter => {
            matches!(code, Code::EmptyVoter | Code::NoIdentity) && is_on_its_nodes
        }
        Code::DuplicateNodeId => code == Code::SERVER_PROPERTIES && is_on_its_nodes,
        Code::AbsentDirectory => {
            code == Code::NoIdentity && is_on_its_nodes && cause.problem.severity == Severity::Error
        }
        Code::TooFewVoters => code == Code::NoIdentity && cause.needs_action(),
        Code::ClusterIdMismatch => code == Code::NeverElected || code == Code::EmptyVoter && is_on_its_nodes,
        Code::MetadataBehindData => matches!(
            code,
            Code::MetadataBehindData
                | Code::OrphanDirectory
                | Code::RecreatedTopic
                | Code::NotAReplica
                | Code::MissingReplica
        ),
        Code::SnapshotDiffers => code == Code::SnapshotsDisagree || code == Code::UNREGISTERED_BROKER,
        Code::ELR_WITHOUT_FEATURE => code == Code::VersionAheadOfLevel && cause.problem.severity == Severity::Error,
        Code::CONFLUENT_SERVER => {
            matches!(code, Code::UnknownRecordType | Code::UnknownRecordVersion | Code::UnknownTag)
        }
        // That some nodes have less than others hardly matters if none has it all.
        Code::MissingEnd if code == Code::RecordsAtRisk => {
            is_on_its_nodes && cause.nodes.len() > symptom.nodes.len() && cause.problem.severity == Severity::Error
        }
        _ => {
            let loses_records = cause.problem.lost.is_some() && cause.problem.severity == Severity::Error;
            code == Code::OrphanDirectory && loses_records && cause.scope == Scope::Files && is_on_its_nodes
        }
    }
}

/// Moves problems under causes that were found by another check.
fn link(mut causes: Vec<Cause>, cluster: &Cluster) -> Vec<Cause> {
    for index in (0..causes.len()).rev() {
        let mut symptom = causes.remove(index);
        // A removed controller that is not started harms no other node.
        if cluster.nodes.len() > 1 && symptom.problem.code == Code::REMOVED_CONTROLLER {
            symptom.problem.severity = Severity::Info;
        }
        match causes.iter_mut().find(|cause| follows_from(&symptom, cause)) {
            Some(cause) => {
                if cause.needs_action() {
                    cause.problem.severity = cause.problem.severity.max(symptom.problem.severity);
                }
                cause.absorb(symptom);
            }
            None => causes.insert(index, symptom),
        }
    }
    causes
}

/// Nothing in the state can be fixed without a leader, so even a warning about that stands among the errors.
fn urgency(cause: &Cause) -> Severity {
    if cause.needs_action() && audit::means_no_leader(cause.problem.code) {
        Severity::Error
    } else {
        cause.problem.severity
    }
}

/// The order among problems of one urgency.
fn rank(cause: &Cause) -> u8 {
    match cause.scope {
        // A bad copy may cause any other problem.
        _ if cause.problem.code == Code::BadArchive => 0,
        Scope::Files if cause.problem.lost.is_some() && cause.problem.severity == Severity::Error => 2,
        Scope::Quorum => 1,
        Scope::Files | Scope::Node if cause.problem.effect.is_some() => 3,
        Scope::Files | Scope::Node => 4,
        _ if audit::means_no_leader(cause.problem.code) => 5,
        Scope::State => 6,
    }
}

fn not_seen(cluster: &Cluster, audit: &Audit, causes: &[Cause]) -> Vec<String> {
    let image = audit.judged().image();
    let mut phrases = Vec::new();
    if cluster.best_node().log.until().is_some() {
        phrases.push("the other nodes and the partition directories at that time".to_owned());
        return phrases;
    }
    let absent = cluster.absent_voters();
    if !absent.is_empty() {
        phrases.push(format!("the metadata of {}", name_voters(&absent)));
    }
    let has_partitions = |id: i32| {
        let mut nodes = cluster.nodes.iter().filter(|node| node.id().is_some_and(|own| own.0 == id));
        nodes.any(|node| node.log_dirs.iter().any(|dir| !dir.folders.is_empty()))
    };
    let brokers: Vec<i32> = image.cluster().brokers().keys().copied().filter(|id| !has_partitions(*id)).collect();
    if !brokers.is_empty() && !image.topics().is_empty() {
        let noun = if brokers.len() == 1 { "broker" } else { "brokers" };
        phrases.push(format!("the partitions on {noun} {}", listed(&brokers)));
    } else if causes.iter().any(|cause| cause.problem.code == Code::AbsentDirectory) {
        phrases.push("some log directories".to_owned());
    }
    if cluster.nodes.iter().any(|node| node.log.folder().is_some() && node.identity().is_none()) {
        phrases.push("meta.properties".to_owned());
    }
    if cluster.nodes.iter().all(|node| node.config.is_none()) {
        phrases.push("server.properties".to_owned());
    }
    phrases
}

impl Diagnosis {
    /// The causes that need action: warnings and errors.
    pub fn problems(&self) -> impl Iterator<Item = &Cause> {
        self.causes.iter().filter(|cause| cause.needs_action())
    }

    /// The highest severity among the problems.
    pub fn worst(&self) -> Option<Severity> {
        self.problems().map(|cause| cause.problem.severity).max()
    }

    /// Whether a problem with this code was found, as a cause or as a symptom.
    pub fn has(&self, code: Code) -> bool {
        self.causes.iter().flat_map(Cause::problems).any(|problem| problem.code == code)
    }

    /// The number of partitions without a leader, not counting those of a shutdown.
    pub fn offline(&self) -> u64 {
        self.judged.image().topics().sums().offline as u64
    }

    /// The first line of an answer: the worst problem, or the situation.
    pub fn headline(&self, cluster: &Cluster) -> String {
        let situation = self.situation.words();
        let Some(first) = self.problems().next() else {
            return match self.situation {
                _ if self.has(Code::ZookeeperDirectory) => {
                    "This is the log directory of a broker in ZooKeeper mode: its topics are in ZooKeeper.".to_owned()
                }
                Situation::NeverStarted | Situation::AwaitingLeader | Situation::FormatFile => situation,
                _ => format!("{situation} {}", self.caveat().unwrap_or_else(|| "No problem found.".to_owned())),
            };
        };
        let problem = first.describe(cluster, self.offline());
        match self.situation {
            Situation::Stopped { .. } if first.scope == Scope::State => format!("{situation} {problem}"),
            _ => problem,
        }
    }

    /// What is worth saying instead of "No problem found", although no action is needed.
    pub fn caveat(&self) -> Option<String> {
        let mut events = self.startups.iter().flat_map(|startup| &startup.events);
        let all_down = self.judged.image().cluster().brokers().values().all(|broker| broker.fenced);
        match events.find(|event| matches!(event.code, Code::DraftVersion | Code::UnsupportedLevel)) {
            Some(event) if event.code == Code::DraftVersion => {
                Some("Only a development build can start on this log: controllers up to Kafka 4.4 stop.".to_owned())
            }
            Some(_) => {
                Some("Kafka 4.x cannot start on this log until a snapshot covers its old metadata.version.".to_owned())
            }
            None if self.offline() == 0 => self.has(Code::MIGRATION_DUAL_WRITE).then(|| {
                "The metadata was copied from ZooKeeper; the migration can be finished or rolled back.".to_owned()
            }),
            None if all_down && matches!(self.situation, Situation::Stopped { .. }) => {
                Some("These files do not show the state before that.".to_owned())
            }
            None => Some(format!(
                "{} waiting for a broker.",
                counted(Thousands(self.offline()), "partition was", "partitions were")
            )),
        }
    }
}

/// A record, and when it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PointInTime {
    pub offset: Offset,
    pub time: Timestamp,
}
