//! The problems of replicas whose directory or messages are not there.

use crate::base::error::Location;
use crate::base::ids::{NodeId, Uuid};
use crate::base::problem::{Code, Fix, Problem, Problems, Severity};
use crate::evidence::Node;
use crate::evidence::log_dirs::{DirSuffix, LogDir};
use crate::predict::partition_dirs::{
    ElectionRisk, MissingReplica, ReplicaInventory, ReplicaRecovery,
};
use std::collections::BTreeMap;
use std::path::Path;

/// Reports replicas without a directory, unless the partitions were simply left out of this copy.
pub(super) fn check_missing_replicas(
    node: &Node,
    inventory: &ReplicaInventory,
    registered: &[Uuid],
    problems: &mut Problems,
) {
    let Some(id) = node.id() else { return };
    let dirs = &node.log_dirs;

    let is_used = |dir: &LogDir| node.log.storage().is_file(&dir.path.join(".lock"));
    if dirs.iter().all(|dir| dir.partitions.is_empty()) {
        if inventory.missing.iter().any(|replica| replica.is_in_offset_checkpoints) {
            let summary = format!("all partition directories of broker {id} are missing");
            let fix = Fix::new(
                "unless they were left out of this copy, restore them before the broker starts",
            );
            let problem = Problem::new(Code::MissingReplica, Location::file(node.path()), summary);
            problems.push(problem.kafka_behavior("recreates them empty").fix(fix));
        } else if node.log.dir().is_none() && (node.config.is_some() || dirs.iter().any(is_used)) {
            // Nobody collects evidence and leaves out the metadata log too: this disk was wiped, or
            // is not mounted.
            if !problems.counts().any(|(code, ..)| code == Code::MissingLogDir) {
                report_missing(id, &inventory.missing, problems);
            }
        } else if node.log.dir().is_some() && node.has_records() {
            problems.retain_codes(|code| code != Code::MissingLogDir);
            problems.downgrade_to_info(&[Code::UnregisteredDirectory]);
        }
        return;
    }
    let dir_with = |id: Uuid| dirs.iter().find(|dir| dir.directory_id() == Some(id));
    let are_all_here =
        !registered.is_empty() && registered.iter().all(|id| dir_with(*id).is_some());
    let belongs_here =
        |id: Uuid| dir_with(id).map_or(are_all_here, |dir: &LogDir| !dir.partitions.is_empty());
    let (lost, elsewhere): (Vec<_>, Vec<_>) = inventory
        .missing
        .iter()
        .partition(|replica| belongs_here(replica.directory) || replica.is_in_offset_checkpoints);
    report_missing(id, lost, problems);
    if !elsewhere.is_empty() {
        let summary =
            format!("some replicas of broker {id} are not here; it may have more log directories");
        problems
            .push(Problem::without_location(Code::MissingLogDir, summary).severity(Severity::Info));
    }
}

/// Adds one problem per topic and outcome.
fn report_missing<'a>(
    broker: NodeId,
    missing: impl IntoIterator<Item = &'a MissingReplica>,
    problems: &mut Problems,
) {
    let mut groups: BTreeMap<_, Vec<i32>> = BTreeMap::new();
    for replica in missing.into_iter().filter(|replica| !replica.has_future_replica) {
        let is_lost = replica.recovery == ReplicaRecovery::Lost && !replica.has_incomplete_dir;
        match &replica.stray_or_delete_dir {
            Some((path, suffix)) if is_lost => {
                problems.push(renamed_dir_problem(broker, replica, path, *suffix))
            }
            _ => {
                let key = (
                    &replica.topic,
                    replica.topic_id,
                    replica.has_incomplete_dir,
                    &replica.recovery,
                );
                groups.entry(key).or_default().push(replica.partition);
            }
        }
    }
    for ((topic, _, has_directory, recovery), partitions) in groups {
        let (s, fault) = match partitions.len() {
            1 if has_directory => ("", "lacks its newest messages"),
            1 => ("", "has no directory"),
            _ if has_directory => ("s", "lack their newest messages"),
            _ => ("s", "have no directories"),
        };
        let (outcome, then) = match recovery {
            ReplicaRecovery::Copied => (String::new(), ", and copies their data from the leaders"),
            ReplicaRecovery::WaitsForBrokers(sources) => (
                format!(", and nobody leads until {} starts", format_any_of_brokers(sources)),
                ", and copies their data once another broker leads",
            ),
            ReplicaRecovery::DependsOnStartOrder(sources, risk) => {
                (format!(": start {} first", format_any_of_brokers(sources)), describe_risk(*risk))
            }
            ReplicaRecovery::Lost => (
                ": no complete copy is left".to_owned(),
                ". No other replica is known to be complete, so their data is lost unless you \
                 restore the files first",
            ),
        };
        let ranges = format_ranges(&partitions);
        let summary = format!(
            "the replica{s} of partition{s} {ranges} of topic {topic} on broker {broker} \
             {fault}{outcome}"
        );
        let start = if has_directory {
            "silently opens these replicas as they are"
        } else {
            "recreates missing replicas empty"
        };
        let mut problem = Problem::without_location(Code::MissingReplica, summary)
            .kafka_behavior(format!("{start}{then}"));
        if matches!(recovery, ReplicaRecovery::DependsOnStartOrder(..) | ReplicaRecovery::Lost) {
            problem.severity = Severity::Error;
        }
        if has_directory && *recovery == ReplicaRecovery::Lost {
            problem
                .fixes
                .push(Fix::new("restore the segments from a backup before the broker starts"));
        } else if let ReplicaRecovery::DependsOnStartOrder(_, risk) = recovery {
            let forget = "delete .kafka_cleanshutdown in its log directories, so that it does not \
                 count as complete";
            if *risk == ElectionRisk::CleanShutdown {
                problem.fixes.push(Fix::new(forget));
            }
            problem.fixes.push(Fix::new(
                "start the brokers that have the data first, and this one once they lead",
            ));
        }
        problems.push(problem);
    }
}

fn describe_risk(risk: ElectionRisk) -> &'static str {
    match risk {
        ElectionRisk::CleanShutdown => {
            ", and treats them as complete because the shutdown was clean. If this broker starts \
             first it is elected, and the others truncate their data"
        }
        ElectionRisk::UncleanElection => {
            ". If this broker starts first, unclean.leader.election.enable lets it be elected, \
             and the others truncate their data"
        }
    }
}

/// The problem for a last copy that survives in a `-stray` or `-delete` directory.
fn renamed_dir_problem(
    broker: NodeId,
    replica: &MissingReplica,
    path: &Path,
    suffix: DirSuffix,
) -> Problem {
    let name = format!("{}-{}", replica.topic, replica.partition);
    let (state, kafka) = match suffix {
        DirSuffix::Delete => ("about to be deleted", "deletes it at the next start"),
        DirSuffix::Stray | DirSuffix::Future => ("out of use", "leaves it alone"),
    };
    let summary =
        format!("the data of {name} on broker {broker} is in a directory that is {state}");
    Problem::new(Code::MissingReplica, Location::file(path), summary)
        .severity(Severity::Error)
        .kafka_behavior(format!("{kafka}, and recreates the replica empty"))
        .fix(Fix::new(format!(
            "before this broker starts, save a copy of the directory, and rename it to {name}"
        )))
}

/// `broker 2`, `broker 2 or 3`. Any of them will do, so a few are enough.
fn format_any_of_brokers(ids: &[i32]) -> String {
    format!("broker {}", ids.iter().take(5).map(i32::to_string).collect::<Vec<_>>().join(" or "))
}

/// Formats ascending numbers as `0-3, 7`, shortening long lists.
fn format_ranges(numbers: &[i32]) -> String {
    const MAX_LISTED: usize = 20;
    let mut runs = numbers.chunk_by(|a, b| a.checked_add(1) == Some(*b));
    let format_run = |run: &[i32]| match run {
        [first, .., last] => format!("{first}-{last}"),
        _ => run[0].to_string(),
    };
    let shown: Vec<String> = runs.by_ref().take(MAX_LISTED).map(format_run).collect();
    let more = if runs.next().is_some() { ", ..." } else { "" };
    shown.join(", ") + more
}

#[cfg(test)]
mod tests {
    use super::format_ranges;

    #[test]
    fn consecutive_numbers_become_ranges() {
        assert_eq!(format_ranges(&[0, 1, 2, 5, 7, 8]), "0-2, 5, 7-8");
        assert_eq!(format_ranges(&[]), "");
        let odd: Vec<i32> = (0..100).map(|n| n * 2).collect();
        assert!(format_ranges(&odd).ends_with("36, 38, ..."));
    }
}
