//! Compares the identities of log directories with each other, as a node does at startup, and with the registrations
//! and voters.

use super::classify::{AbsentDirReplicas, registered_dirs};
use super::log_dir::{IdentityError, LogDir};
use crate::base::error::Location;
use crate::base::ids::{NodeId, Uuid};
use crate::base::problem::{Code, Fix, Problem, Problems, Severity, StartupEffect};
use crate::base::text::{Thousands, join_and};
use crate::diagnosis::audit::check_log_dir;
use crate::image::{Image, State};
use crate::kafka::levels;
use std::collections::BTreeMap;

const AUDIT_BEFORE_FORMAT: &str =
    "audit it together with the other nodes before you format it: empty voters can elect a leader with an empty log";
const FORMAT_ADVICE: &str = "format it with kafka-storage.sh, with the cluster.id and the option --ignore-formatted";

/// The roles of a node in the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Roles {
    /// A registered broker.
    pub broker: bool,
    /// A registered controller.
    pub controller: bool,
    /// A voter of the quorum.
    pub voter: bool,
}

impl Roles {
    pub(crate) fn from_image(image: &Image, node: i32) -> Self {
        let voter = image.quorum().voter_ids().contains(&NodeId(node));
        Self {
            broker: image.cluster().brokers().contains_key(&node),
            controller: image.cluster().controllers().contains_key(&node),
            voter,
        }
    }

    /// Whether the node has any role.
    pub(crate) fn has_any(self) -> bool {
        self.broker || self.controller || self.voter
    }
}

/// Whether a broker's log directory is not among those that it registered.
fn is_unregistered(image: &Image, node: i32, dir: &LogDir) -> bool {
    let registered = registered_dirs(image, node);
    // A dedicated metadata.log.dir is not in the broker's log.dirs.
    let is_metadata_only = dir.metadata_dir.is_some() && dir.partitions.is_empty();
    let is_known = |id| registered.contains(&id) || voter_directory(image, node) == Some(id);
    !registered.is_empty() && !is_metadata_only && dir.directory_id().is_some_and(|id| !is_known(id))
}

/// Whether every node should appear in the image: controllers register from 3.7-IV0 on, and leader changes list voters.
fn lists_all_nodes(image: &Image) -> bool {
    let level = image.features().metadata_version().map(|(level, _)| level);
    level.is_some_and(|level| level >= levels::CONTROLLERS_REGISTER) || !image.quorum().leaders().is_empty()
}

/// The directory id of a voter in a dynamic quorum, if known.
fn voter_directory(image: &Image, node: i32) -> Option<Uuid> {
    let voters = &image.quorum().voters()?.voters;
    let voter = voters.iter().find(|v| v.id == NodeId(node))?;
    Some(voter.directory).filter(|id| *id != Uuid::ZERO)
}

fn meta_properties_location(dir: &LogDir) -> Location {
    Location::file(dir.path.join("meta.properties").as_path())
}

/// The first level that assigns replicas to directories: 3.7-IV2. Below it, log directories need no id.
const DIRECTORY_ASSIGNMENT_LEVEL: i16 = 17;

/// Whether log directories should have an id. True if the level is unknown.
pub(super) fn needs_directory_ids(image: Option<&Image>) -> bool {
    let level = image.and_then(|image| image.features().metadata_version());
    level.is_none_or(|(level, _)| level >= DIRECTORY_ASSIGNMENT_LEVEL)
}

const REFUSES: &str = "refuses to start with these log directories";

/// Compares a node's log directories with each other and with the expected cluster id.
// Kafka: MetaPropertiesEnsemble.verify, KafkaRaftServer.initializeLogDirs.
pub(super) fn check_ensemble(
    dirs: &[&LogDir],
    cluster: Option<&str>,
    needs_directory_ids: bool,
    problems: &mut Problems,
) {
    let first = dirs.iter().find_map(|dir| dir.properties()?.cluster_id.as_deref());
    let cluster = cluster.or(first);
    let mut by_id: BTreeMap<Uuid, &LogDir> = BTreeMap::new();
    for dir in dirs {
        let name = dir.path.display();
        if let Some((id, other)) = dir.directory_id().and_then(|id| Some((id, by_id.insert(id, dir)?))) {
            let summary = format!("two log directories have the directory.id {id}: one began as a copy of the other");
            let problem = Problem::new(Code::IdentityMismatch, meta_properties_location(dir), summary)
                .conflicts_with(meta_properties_location(other), "the same directory.id");
            problems.push(problem.startup_effect(StartupEffect::Refuses, REFUSES));
        }
        let properties = match &dir.identity {
            Ok(Some(properties)) => properties,
            Ok(None) => {
                let message = format!("log directory {name} has no meta.properties");
                problems.push(match dir.partitions.is_empty() && dir.metadata_dir.is_none() {
                    true => Problem::new(Code::NoIdentity, Location::file(&*dir.path), message)
                        .startup_effect(
                            StartupEffect::Refuses,
                            "refuses to start until kafka-storage.sh has formatted it",
                        )
                        .fix(Fix::new(AUDIT_BEFORE_FORMAT).when("if it is a controller"))
                        .fix(Fix::new(FORMAT_ADVICE).when("if it is a broker, or the cluster is new")),
                    false => Problem::new(Code::NoIdentity, Location::file(&*dir.path), message)
                        .startup_effect(StartupEffect::Refuses, "refuses to start"),
                });
                continue;
            }
            Err(IdentityError::Unread(reason)) => {
                let message = format!("meta.properties was not read: {reason}");
                problems.push(Problem::new(Code::UnreadableDirectory, meta_properties_location(dir), message));
                continue;
            }
            Err(IdentityError::Malformed(reason)) => {
                let message = format!("meta.properties cannot be parsed: {reason}");
                problems.push(
                    Problem::new(Code::BadSideFile, meta_properties_location(dir), message)
                        .severity(Severity::Error)
                        .kafka("treats the log directory as failed, or refuses to start"),
                );
                continue;
            }
        };
        let mut mismatch = |message: &str, expected: String, found: String| {
            let message = format!("log directory {name} {message}");
            problems.push(
                Problem::new(Code::IdentityMismatch, meta_properties_location(dir), message)
                    .values(expected, found)
                    .startup_effect(StartupEffect::Refuses, REFUSES),
            );
        };
        match (cluster, properties.cluster_id.as_deref()) {
            (Some(expected), Some(found)) if expected != found => {
                mismatch("belongs to another cluster", format!("cluster.id {expected}"), format!("cluster.id {found}"))
            }
            _ => {}
        }
        match dir.directory_id() {
            Some(id) if id.is_reserved() => {
                mismatch("has a reserved directory.id", "a random id".to_owned(), format!("directory.id {id}"))
            }
            Some(_) => {}
            None if !needs_directory_ids => {}
            None => problems.push(
                Problem::new(
                    Code::NoDirectoryId,
                    meta_properties_location(dir),
                    "the log directory has no directory.id",
                )
                .kafka("gives it one at start, from 3.7 on"),
            ),
        }
    }
}

/// Compares a node's log directories with its registrations and the voters.
pub(super) fn check_registration(
    state: &State,
    node: i32,
    dirs: &[&LogDir],
    absent_dirs: &BTreeMap<Uuid, AbsentDirReplicas>,
    problems: &mut Problems,
) {
    let image = state.image();
    let Some(first) = dirs.first() else {
        return;
    };
    // Kafka: ClusterControlManager.registerBroker refuses a directory of another broker.
    let is_other_brokers = |id: Uuid| {
        let mut others = image.cluster().brokers().keys().filter(|other| **other != node);
        others.any(|other| registered_dirs(image, *other).contains(&id))
    };
    let is_foreign = |dir: &LogDir| dir.directory_id().is_some_and(is_other_brokers);
    for dir in dirs.iter().filter(|dir| dir.properties().is_some()) {
        // A node's only disk gets the metadata at the next start, unless it is one of a broker's other disks.
        let is_new = dirs.len() == 1
            && dir.partitions.is_empty()
            && dir.directory_id().is_some_and(|id| !registered_dirs(image, node).contains(&id));
        for problem in check_log_dir(state, (NodeId(node), dir.directory_id()), dir.metadata_dir.is_some() || is_new) {
            // A problem in the metadata is the same for every node, so report it once.
            if !problems.stored().contains(&problem) {
                problems.push(problem);
            }
        }
    }
    // With another broker's disk here, the missing directories are in another machine too.
    if dirs.iter().any(|dir| is_foreign(dir)) {
        return;
    }
    if !Roles::from_image(image, node).has_any() {
        let was_voter =
            image.quorum().voter_history().iter().flat_map(|set| &set.voters).any(|voter| voter.id.0 == node);
        if !was_voter && lists_all_nodes(image) && image.log().find_missing_records().is_none() {
            let summary = format!("node.id {node} belongs to no registered broker or controller, and to no voter");
            problems.push(
                Problem::new(Code::UnregisteredNode, meta_properties_location(first), summary)
                    .values(describe_known_nodes(image), format!("node.id {node}"))
                    .kafka(
                        "refuses to start if server.properties has a different node.id; otherwise registers it as a \
                         new node",
                    ),
            );
        }
        return;
    }
    for dir in dirs {
        if !is_unregistered(image, node, dir) {
            continue;
        }
        let id = dir.directory_id().map_or_else(String::new, |id| id.to_string());
        let message = format!("broker {node} has not registered this log directory");
        let ids: Vec<String> = registered_dirs(image, node).iter().map(Uuid::to_string).collect();
        problems.push(
            Problem::new(Code::UnregisteredDirectory, meta_properties_location(dir), message)
                .values(format!("one of {}", ids.join(", ")), format!("directory.id {id}"))
                .kafka("registers it at the next start of the broker"),
        );
    }
    // A log directory with an unknown id may be the missing one, unless it is empty.
    let are_all_identified =
        dirs.iter().all(|dir| dir.properties().is_some() || dir.partitions.is_empty() && dir.metadata_dir.is_none());
    for id in registered_dirs(image, node) {
        if !are_all_identified || dirs.iter().any(|dir| dir.directory_id() == Some(id)) {
            continue;
        }
        let absent_dirs = absent_dirs.get(&id);
        let replicas = match absent_dirs.map_or(0, |absent_dirs| absent_dirs.count) {
            0 => "no replica is".to_owned(),
            1 => "1 replica is".to_owned(),
            n => format!("{} replicas are", Thousands(n)),
        };
        let message =
            format!("directory {id} of broker {node} is not among these log directories; {replicas} assigned to it");
        let problem = Problem::new(Code::AbsentDirectory, Location::default(), message).kafka(
            "keeps its replicas offline while the failed directory is in log.dirs; once it is removed from log.dirs, \
             recreates them in the others",
        );
        let last = absent_dirs.map(|absent_dirs| join_and(&absent_dirs.last_copies)).filter(|last| !last.is_empty());
        problems.push(match last {
            Some(last) => problem.severity(Severity::Error).step(format!(
                "do not start this broker without that disk: no other replica has all records of {last}"
            )),
            None => problem,
        });
    }
}

/// Lists the first few registered brokers and controllers.
fn describe_known_nodes(image: &Image) -> String {
    const MAX_LISTED: usize = 10;
    let list = |ids: Vec<i32>| {
        let shown: Vec<String> = ids.iter().take(MAX_LISTED).map(i32::to_string).collect();
        let more = if ids.len() > MAX_LISTED { ", ..." } else { "" };
        format!("{}{more}", shown.join(", "))
    };
    let cluster = image.cluster();
    let brokers: Vec<i32> = cluster.brokers().keys().copied().collect();
    let controllers: Vec<i32> = cluster.controllers().keys().copied().collect();
    let named = [("brokers", brokers), ("controllers", controllers)];
    let parts = named.into_iter().filter(|(_, ids)| !ids.is_empty()).map(|(name, ids)| format!("{name} {}", list(ids)));
    let parts: Vec<String> = parts.collect();
    if parts.is_empty() { "none".to_owned() } else { parts.join("; ") }
}
