//! Compares the identities of a node's log directories with each other, and with the registrations
//! and voters.

use crate::base::error::Location;
use crate::base::ids::{NodeId, Uuid};
use crate::base::problem::{Code, Fix, Problem, Problems, Severity, StartupEffect};
use crate::base::text::{Thousands, counted, join_and};
use crate::diagnosis::rule_runner::run_log_dir_rules;
use crate::evidence::Node;
use crate::evidence::log_dirs::{
    LogDir, MetaPropertiesError, is_or_was_controller, registered_dirs,
};
use crate::image::{Image, State};
use crate::kafka::levels;
use crate::predict::partition_dirs::ReplicaInventory;
use itertools::Itertools as _;
use std::collections::HashMap;

/// A problem in the `meta.properties` of a log directory.
fn meta_properties_problem(code: Code, dir: &LogDir, summary: impl Into<String>) -> Problem {
    Problem::new(code, Location::file(dir.path.join("meta.properties")), summary)
}

/// Compares a node's log directories with each other and with the cluster id of its metadata.
// Kafka: MetaPropertiesEnsemble.verify, KafkaRaftServer.initializeLogDirs.
pub(super) fn check_dir_identities(node: &Node, image: Option<&Image>, problems: &mut Problems) {
    let first = node.log_dirs.iter().find_map(|dir| dir.properties()?.cluster_id.as_deref());
    let cluster_id = node.cluster_id().or(first);
    let level = image.and_then(|image| image.features().metadata_version());
    let mut by_id: HashMap<Uuid, &LogDir> = HashMap::new();
    for dir in &node.log_dirs {
        let Some(properties) = dir.properties() else {
            problems.push(bad_meta_properties_problem(dir));
            continue;
        };
        let name = dir.path.display();
        let mismatch = |summary| {
            meta_properties_problem(Code::IdentityMismatch, dir, summary).startup_effect(
                StartupEffect::Refuses,
                "refuses to start with these log directories",
            )
        };
        if let Some((id, other)) =
            dir.directory_id().and_then(|id| Some((id, by_id.insert(id, dir)?)))
        {
            let summary = format!(
                "two log directories have the directory.id {id}: one began as a copy of the other"
            );
            let other = Location::file(other.path.join("meta.properties"));
            problems.push(mismatch(summary).conflicts_with(other, "the same directory.id"));
        }
        if let Some((expected, found)) =
            cluster_id.zip(properties.cluster_id.as_deref()).filter(|(a, b)| a != b)
        {
            let problem = mismatch(format!("log directory {name} belongs to another cluster"));
            problems.push(
                problem.expected_found(
                    format!("cluster.id {expected}"),
                    format!("cluster.id {found}"),
                ),
            );
        }
        match dir.directory_id() {
            Some(id) if id.is_reserved() => {
                let problem = mismatch(format!("log directory {name} has a reserved directory.id"));
                problems.push(problem.expected_found("a random id", format!("directory.id {id}")));
            }
            None if level.is_none_or(|(level, _)| level >= levels::DIRECTORY_ASSIGNMENT) => {
                let problem = meta_properties_problem(
                    Code::NoDirectoryId,
                    dir,
                    "the log directory has no directory.id",
                );
                problems.push(problem.kafka_behavior("gives it one at start, from 3.7 on"));
            }
            _ => {}
        }
    }
}

fn bad_meta_properties_problem(dir: &LogDir) -> Problem {
    const AUDIT_FIRST: &str = "audit it together with the other nodes before you format it: empty \
                               voters can elect a leader with an empty log";
    const FORMAT: &str =
        "format it with kafka-storage.sh, with the cluster.id and the option --ignore-formatted";
    const MOUNT: &str = "mount it, and do not format the empty mount point";
    let (fault, kafka) = if dir.exists {
        ("has no meta.properties", "refuses to start until every log directory is formatted")
    } else {
        (
            "does not exist",
            "refuses to start; if a file is in its place, it keeps that disk's replicas offline",
        )
    };
    let summary = format!("log directory {} {fault}", dir.path.display());
    let absent = Problem::new(Code::NoMetaProperties, Location::file(&*dir.path), summary);
    match &dir.meta_properties {
        Ok(_) if dir.is_empty() => absent
            .startup_effect(StartupEffect::Refuses, kafka)
            .fix(Fix::new(MOUNT).when("if its disk is not mounted"))
            .fix(Fix::new(AUDIT_FIRST).when("if it is a controller"))
            .fix(Fix::new(FORMAT).when("if it is a broker, or the cluster is new")),
        Ok(_) => absent.startup_effect(StartupEffect::Refuses, "refuses to start"),
        Err(MetaPropertiesError::Unreadable(reason)) => meta_properties_problem(
            Code::UnreadableDirectory,
            dir,
            format!("meta.properties was not read: {reason}"),
        ),
        Err(MetaPropertiesError::Malformed(reason)) => meta_properties_problem(
            Code::BadSideFile,
            dir,
            format!("meta.properties cannot be parsed: {reason}"),
        )
        .severity(Severity::Error)
        .kafka_behavior("treats the log directory as failed, or refuses to start"),
    }
}

/// Compares the log directories of a node with its registrations and the voters.
pub(super) fn check_registration(
    state: &State,
    node: &Node,
    inventory: &ReplicaInventory,
    problems: &mut Problems,
) {
    let image = state.image();
    let dirs = &node.log_dirs;
    let Some(id) = node.id() else { return };
    let Some(first) = dirs.first() else { return };

    let brokers = image.cluster().brokers();
    let registered = registered_dirs(image, id.0);
    for dir in dirs.iter().filter(|dir| dir.properties().is_some()) {
        // A node's only disk gets the metadata at the next start, unless it is one of a broker's
        // other disks.
        let is_new = dirs.len() == 1
            && dir.partitions.is_empty()
            && dir.directory_id().is_some_and(|dir_id| !registered.contains(&dir_id));
        for problem in
            run_log_dir_rules(state, (id, dir.directory_id()), dir.metadata_dir.is_some() || is_new)
        {
            // A problem in the metadata is the same for every directory, so report it once.
            if !problems.stored().contains(&problem) {
                problems.push(problem);
            }
        }
    }
    let is_here = |directory: Uuid| dirs.iter().any(|dir| dir.directory_id() == Some(directory));
    // With another broker's disk here, the missing directories are in another machine too.
    if brokers
        .keys()
        .filter(|other| **other != id.0)
        .flat_map(|other| registered_dirs(image, *other))
        .any(is_here)
    {
        return;
    }
    // Controllers register from 3.7-IV0 on, and leader changes list the voters.
    let lists_all_nodes = image.features().level(levels::METADATA_VERSION)
        >= levels::CONTROLLER_REGISTRATION
        || !image.quorum().leader_history().is_empty();
    let is_known = brokers.contains_key(&id.0) || is_or_was_controller(image, id);
    if !is_known && lists_all_nodes && image.log().find_record_loss_defect().is_none() {
        let summary =
            format!("node.id {id} belongs to no registered broker or controller, and to no voter");
        let known = brokers
            .keys()
            .chain(image.cluster().controllers().keys())
            .sorted()
            .dedup()
            .collect_vec();
        let expected = if known.is_empty() {
            "none".to_owned()
        } else {
            format!("one of {}", join_and(&known))
        };
        let kafka = "refuses to start if server.properties has a different node.id; otherwise \
             registers it as a new node";
        problems.push(
            meta_properties_problem(Code::UnregisteredNode, first, summary)
                .expected_found(expected, format!("node.id {id}"))
                .kafka_behavior(kafka),
        );
    }
    let mut voters = image.quorum().voters().into_iter().flat_map(|set| &set.voters);
    let voter_dir = voters.find(|voter| voter.id == id).map(|voter| voter.directory_id);
    // A separate metadata.log.dir is not in the broker's log.dirs.
    for dir in dirs.iter().filter(|dir| !registered.is_empty() && !dir.has_only_metadata()) {
        if let Some(dir_id) = dir.directory_id()
            && !registered.contains(&dir_id)
            && voter_dir != Some(dir_id)
        {
            problems.push(
                meta_properties_problem(
                    Code::UnregisteredDirectory,
                    dir,
                    format!("broker {id} has not registered this log directory"),
                )
                .expected_found(
                    format!("one of {}", registered.iter().join(", ")),
                    format!("directory.id {dir_id}"),
                )
                .kafka_behavior("registers it at the next start of the broker"),
            );
        }
    }
    // A log directory with an unknown id may be the missing one, unless it is empty.
    if dirs.iter().all(|dir| dir.properties().is_some() || dir.is_empty()) {
        let absent = registered.iter().copied().filter(|directory| !is_here(*directory));
        problems.push_all(absent.map(|directory| absent_dir_problem(id, directory, inventory)));
    }
}

fn absent_dir_problem(broker: NodeId, directory: Uuid, inventory: &ReplicaInventory) -> Problem {
    let replicas = inventory.replicas_by_absent_log_dir.get(&directory);
    let count = replicas.map_or("no replica is".to_owned(), |all| {
        counted(Thousands(all.count), "replica is", "replicas are")
    });
    let summary = format!(
        "directory {directory} of broker {broker} is not among these log directories; {count} \
         assigned to it"
    );
    let problem = Problem::without_location(Code::MissingLogDir, summary).kafka_behavior(
        "keeps its replicas offline while the failed directory is in log.dirs; once it is \
         removed from log.dirs, recreates them in the others",
    );
    let Some(replicas) = replicas.filter(|replicas| !replicas.first_lost_partitions.is_empty())
    else {
        return problem;
    };
    let names = join_and(&replicas.first_lost_partitions);
    let fix = format!(
        "do not start this broker without that disk: no other replica has all records of {names}"
    );
    problem.severity(Severity::Error).fix(Fix::new(fix))
}
