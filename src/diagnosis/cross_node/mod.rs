//! The problems between the nodes of a cluster. Every check runs, whatever the others find.

pub(super) mod config_conflicts;
pub(crate) mod config_files;
mod contradictions;
pub(super) mod rule_causes;
pub(super) mod start_checks;
pub(super) mod too_new_records;
pub(super) mod voter_addresses;

use super::{Cause, Scope};
use crate::base::error::Location;
use crate::base::ids::{NodeId, Offset};
use crate::base::offset_set::OffsetSet;
use crate::base::problem::{
    Code, DataLoss, Fix, FixAction, Note, Problem, Severity, StartupEffect,
};
use crate::base::text::{
    HumanTime, Thousands, counted, join_and, join_with_noun, shell_quote, to_sentence,
};
use crate::diagnosis::node_files::metadata_files::{at_risk_objects_fact, list_admin_changes};
use crate::evidence::log_dirs::registered_dirs;
use crate::evidence::{
    Cluster, Fork, ForkKind, NodeIndex, RunState, compare_snapshots, find_altered_records,
    normalize_cluster_id, overlap,
};
use crate::predict::QuorumElection;
use std::collections::BTreeMap;
use std::sync::Arc;

type QuorumCheck = fn(&QuorumElection<'_>) -> Vec<Cause>;

/// In the order in which their problems are reported.
const CHECKS: &[QuorumCheck] = &[
    check_partly_applied_plan,
    check_damaged_headers,
    check_forks,
    check_standalone_voters,
    check_cluster_id_mismatches,
    check_repeated_node_ids,
    check_voter_list_mismatches,
    check_records_at_risk,
    check_too_few_voters,
    check_empty_voters,
    check_forgotten_elections,
    check_never_elected,
    check_differing_snapshots,
    check_stuck_followers,
    check_voters_without_meta_properties,
    check_log_overlaps,
];

pub(super) fn check_quorum(election: &QuorumElection<'_>) -> Vec<Cause> {
    if election.cluster.nodes.len() == 1 {
        return Vec::new();
    }
    CHECKS.iter().flat_map(|check| check(election)).collect()
}

/// A problem between nodes, located at the first of them.
fn quorum_cause(cluster: &Cluster, nodes: &[NodeIndex], mut problem: Problem) -> Cause {
    problem.location = nodes
        .first()
        .map_or_else(Location::default, |&node| Location::file(cluster.nodes[node].path()));
    Cause::new(problem, Scope::Quorum, nodes.iter().copied())
}

fn singular_or_plural<'a>(nodes: &[NodeIndex], one: &'a str, many: &'a str) -> &'a str {
    if nodes.len() == 1 { one } else { many }
}

fn check_partly_applied_plan(QuorumElection { cluster, .. }: &QuorumElection<'_>) -> Vec<Cause> {
    let report = |(plan, nodes): (&str, Vec<NodeIndex>)| {
        let summary =
            format!("recovery plan {plan} has not been applied on {}", cluster.node_names(&nodes));
        quorum_cause(cluster, &nodes, Problem::without_location(Code::PartlyAppliedPlan, summary))
    };
    cluster.partly_applied_recovery().map(report).into_iter().collect()
}

fn check_damaged_headers(QuorumElection { cluster, .. }: &QuorumElection<'_>) -> Vec<Cause> {
    let report = |(&node, location): (&NodeIndex, &Location)| {
        let summary = format!(
            "a metadata batch on {} has a damaged offset or epoch",
            cluster.node_name(node)
        );
        let kafka = "The CRC does not cover these fields. Kafka could mistake this log for the \
                     newest one, and truncate the intact logs.";
        let problem =
            Problem::new(Code::BatchHeadersDiffer, location.clone(), summary).kafka_behavior(kafka);
        Cause::new(problem, Scope::Quorum, [node])
    };
    cluster.damaged_headers.iter().map(report).collect()
}

fn check_forks(QuorumElection { cluster, .. }: &QuorumElection<'_>) -> Vec<Cause> {
    // The nodes that have records of their side.
    let side = |fork: &Fork, newest: NodeIndex| -> Vec<NodeIndex> {
        let nodes = cluster.lineage_of(newest).nodes.iter().copied();
        nodes.filter(|&node| cluster.nodes[node].log_end().1 > fork.offset).collect()
    };
    let report = |fork: &Fork| {
        let [mut winning, mut other] = fork.newest_per_side.map(|node| side(fork, node));
        if cluster.agrees_with_best(fork.newest_per_side[1]) {
            std::mem::swap(&mut winning, &mut other);
        }
        if [&winning, &other]
            .iter()
            .any(|side| side.iter().all(|node| cluster.damaged_headers.contains_key(node)))
        {
            return None;
        }
        let winning_names = cluster.node_names(&winning);
        let names = cluster.node_names(&other);
        let batch = cluster.nodes[winning[0]].log.trusted_batch_at(fork.offset);
        let time = batch.map_or_else(String::new, |batch| {
            format!(" ({})", HumanTime(batch.header.base_timestamp))
        });
        let mut problem = match fork.kind {
            ForkKind::SplitBrain if fork.has_equal_states => {
                let summary = format!(
                    "the log of {names} differs from that of {winning_names} starting at offset {}",
                    fork.offset
                );
                Problem::without_location(Code::HarmlessFork, summary)
                    .severity(Severity::Warning)
                    .kafka_behavior(
                        "Both logs still produce the same state, but they would drift apart as \
                         long as each side has its own leader.",
                    )
            }
            ForkKind::SplitBrain => {
                let how = match fork.last_common {
                    Some(last) => format!("diverged after offset {last}{time}"),
                    None => "began separate logs for the same quorum".to_owned(),
                };
                let action = format!(
                    "run `kraftlens recover` on the log directories of all nodes, with --source {}, \
                     to keep the metadata of {names}",
                    shell_quote(&cluster.nodes[other[0]].path().to_string_lossy())
                );
                Problem::without_location(
                    Code::SplitBrain,
                    format!("split brain: {winning_names} and {names} {how}"),
                )
                .fix(
                    Fix::from(FixAction::Recover(action))
                        .when("if you would rather keep the other side"),
                )
            }
            ForkKind::Reformatted => {
                let were = singular_or_plural(&other, "was", "were");
                let summary = format!(
                    "{names} {were} reformatted and lost the metadata, which is still on \
                     {winning_names}"
                );
                let kafka = "Each broker would truncate its own metadata log to match, and rename \
                             its partitions to *-stray.";
                let fix = Fix::new("move these files to a persistent volume")
                    .when("if a controller uses ephemeral storage");
                Problem::without_location(Code::ReformattedVoter, summary)
                    .kafka_behavior(kafka)
                    .fix(fix)
            }
            ForkKind::DiskRolledBack => {
                let last = fork.offset.plus(-1);
                let summary = format!(
                    "this node was rolled back to offset {last}, so the current copy is \
                     {winning_names}, not {names}"
                );
                Problem::without_location(Code::RolledBackVoter, summary)
            }
            ForkKind::UncommittedTail => {
                let summary = format!(
                    "the log of {names} ends in records that were probably never committed, \
                     starting at offset {}",
                    fork.offset
                );
                Problem::without_location(Code::UncommittedTail, summary)
                    .kafka_behavior("On startup, Kafka would truncate them.")
            }
        };
        problem.notes.extend(fork.reasons.iter().map(|reason| Note::Remark(to_sentence(reason))));

        if fork.kind != ForkKind::UncommittedTail {
            problem.notes.extend(describe_changes_of_side(cluster, fork, &winning, &other));
            problem.notes.extend(describe_changes_of_side(cluster, fork, &other, &winning));
        }
        Some(quorum_cause(cluster, &other, problem))
    };
    cluster.forks.iter().filter_map(report).collect()
}

/// The objects that only one side of a fork has changed, as a labeled fact.
fn describe_changes_of_side(
    cluster: &Cluster,
    fork: &Fork,
    side: &[NodeIndex],
    other_side: &[NodeIndex],
) -> Option<Note> {
    let other_state = cluster.nodes[other_side[0]].state();
    let objects = list_admin_changes(&cluster.nodes[side[0]], fork.offset, Some(other_state))?;

    let names = cluster.node_names(side);
    let text = format!("The log of {names} has changes to {objects}.");
    Some(Note::Remark(text))
}

// Checked with Kafka 4.4.0: it elects itself, and a healthy voter that follows it truncates its
// log.
fn check_standalone_voters(
    QuorumElection { cluster, voters, .. }: &QuorumElection<'_>,
) -> Vec<Cause> {
    let is_standalone = |&node: &NodeIndex| {
        let copy = &cluster.nodes[node];
        let is_only_voter =
            copy.id().is_some_and(|id| copy.state().image().quorum().voter_ids() == [id]);
        !copy.has_records() && is_only_voter && voters.ids != copy.voter_ids()
    };
    let report = |node| {
        let summary = format!(
            "{} was formatted as a standalone voter, but the cluster has other voters",
            cluster.node_name(node)
        );
        let kafka = "It would elect itself with an empty log, and other nodes could follow it.";
        quorum_cause(
            cluster,
            &[node],
            Problem::without_location(Code::StandaloneVoter, summary).kafka_behavior(kafka),
        )
    };
    cluster.one_copy_per_node().into_iter().filter(is_standalone).map(report).collect()
}

fn check_cluster_id_mismatches(QuorumElection { cluster, .. }: &QuorumElection<'_>) -> Vec<Cause> {
    let Some(cluster_id) = cluster.id() else { return Vec::new() };
    let mut by_id: BTreeMap<&str, Vec<NodeIndex>> = BTreeMap::new();
    for (index, node) in cluster.nodes.iter().enumerate() {
        if let Some(id) = node.cluster_id().filter(|id| *id != cluster_id) {
            by_id.entry(id).or_default().push(index);
        }
    }
    let with_id: Vec<NodeIndex> = cluster
        .node_indexes()
        .filter(|&node| cluster.nodes[node].cluster_id() == Some(cluster_id))
        .collect();
    let report = |(id, nodes): (&str, Vec<NodeIndex>)| {
        let names = cluster.node_names(&nodes);
        let mut summary = format!(
            "the cluster.id is {id} on {names}, but {cluster_id} on {}",
            cluster.node_names(&with_id)
        );
        let mut fix = "mount the correct volumes. If these are the correct ones, write the \
            running nodes' cluster.id into every meta.properties"
            .to_owned();
        if normalize_cluster_id(id) == Some(cluster_id) {
            summary = format!(
                "the cluster.id is spelled {id} on {names}, which Kafka treats as a different ID"
            );
            fix = "spell the cluster.id in every meta.properties exactly as the running nodes do"
                .to_owned();
        } else if cluster.nodes.iter().all(|node| node.is_blank()) {
            fix = format!(
                "write cluster.id={cluster_id} into every meta.properties. There are no records \
                 yet, so nothing will be lost"
            );
        }
        let problem = Problem::without_location(Code::ClusterIdMismatch, summary)
            .expected_found(format!("cluster.id={cluster_id}"), format!("cluster.id={id}"))
            .kafka_behavior("Kafka would reject all vote and fetch requests between them.");
        quorum_cause(cluster, &nodes, problem.fix(Fix::new(fix)))
    };
    by_id.into_iter().map(report).collect()
}

/// Several disks with one node id, unless they are that node at different times.
fn check_repeated_node_ids(
    QuorumElection { cluster, voters, .. }: &QuorumElection<'_>,
) -> Vec<Cause> {
    let current = cluster.one_copy_per_node();
    let report = |older: NodeIndex| {
        let node = &cluster.nodes[older];
        if !cluster.agrees_with_best(older) || cluster.unused_copies.contains(&older) {
            return None;
        }

        let id = node.id()?;
        let newer = current.iter().copied().find(|&other| cluster.nodes[other].id() == Some(id))?;
        let other = &cluster.nodes[newer];
        let labels = [older, newer].map(|node| cluster.path_label(node));
        let (own_dir, other_dir) = node.directory_id().zip(other.directory_id())?;
        let is_as_long = node.has_records() && node.log_end() == other.log_end();
        if own_dir == other_dir {
            let absent = cluster.absent_voters();
            let voting = cluster.nodes.iter().filter(|node| voters.contains(node)).count();
            let missing = join_with_noun("voter", &absent);
            let summary = format!(
                "both {} claim to be node {id}, and {missing} is missing",
                join_and(&labels)
            );
            let fix = "keep one of them stopped, and look for the missing node's data. A clone \
                       does not have its records or partitions";

            // A backup looks the same, but only a clone has another node's server.properties.
            let is_clone = node.has_foreign_config() || other.has_foreign_config();
            let severity = if is_clone { Severity::Error } else { Severity::Warning };
            let problem =
                Problem::without_location(Code::DuplicateNodeId, summary).severity(severity);
            return (is_as_long && absent.len() == 1 && voting == voters.ids.len())
                .then(|| quorum_cause(cluster, &[older, newer], problem.fix(Fix::new(fix))));
        }
        let disks = registered_dirs(other.state().image(), id.0);
        // Kafka goes by the name, so an empty metadata directory stops it too.
        if current.len() == 1 && node.has_records()
            || disks.contains(&own_dir) && disks.contains(&other_dir)
        {
            let summary = format!(
                "node {id} has two metadata directories, and the newer one is in {}",
                labels[1]
            );
            let fix = Fix::new(format!(
                "make sure that metadata.log.dir points to {}",
                other.path().display()
            ));
            let problem = Problem::without_location(Code::TwoMetadataLogs, summary).startup_effect(
                StartupEffect::Refuses,
                "Kafka would refuse to start while there is a metadata log outside \
                 metadata.log.dir.",
            );
            return Some(quorum_cause(cluster, &[older], problem.fix(fix)));
        }
        let summary = format!(
            "{} are different log directories, but both claim to be node {id}",
            join_and(&labels)
        );
        let fix = Fix::new(
            "find out which node each log directory belongs to, and correct node.id in the \
             meta.properties that is wrong",
        );
        let problem = Problem::without_location(Code::DuplicateNodeId, summary).fix(fix);
        is_as_long.then(|| quorum_cause(cluster, &[older, newer], problem))
    };
    cluster.node_indexes().filter(|node| !current.contains(node)).filter_map(report).collect()
}

// Kafka: QuorumState of 3.x refuses to start with other voters in its configuration than in
// quorum-state.
fn check_voter_list_mismatches(
    QuorumElection { cluster, voters, .. }: &QuorumElection<'_>,
) -> Vec<Cause> {
    let mut lists: BTreeMap<Vec<NodeId>, Vec<NodeIndex>> = BTreeMap::new();
    for node in
        cluster.one_copy_per_node().into_iter().filter(|&node| cluster.agrees_with_best(node))
    {
        let file = cluster.nodes[node].log.side_files().quorum_state.as_ref();
        let mut ids = file.and_then(|file| file.current_voters.clone()).unwrap_or_default();
        ids.sort_unstable();
        if !ids.is_empty() && voters.directory_ids.is_empty() {
            lists.entry(ids).or_default().push(node);
        }
    }
    if lists.len() < 2 {
        return Vec::new();
    }
    let describe = |(ids, nodes): (&Vec<NodeId>, &Vec<NodeIndex>)| {
        format!(
            "{} {} {}",
            cluster.node_names(nodes),
            singular_or_plural(nodes, "has", "have"),
            join_and(ids)
        )
    };
    let each: Vec<String> = lists.iter().map(describe).collect();
    let summary = format!("the nodes disagree on the list of voters: {}", each.join(", but "));
    let nodes: Vec<NodeIndex> = lists.into_values().flatten().collect();
    let fix = "stop all controllers, and set the same controller.quorum.voters on every node. \
               Wherever quorum-state has a different list, delete that file and nothing else. \
               Then run `kraftlens audit` again";
    let problem = Problem::without_location(Code::VoterListsDiffer, summary).kafka_behavior(
        "Kafka could elect two leaders at once, because each list has its own majority.",
    );
    vec![quorum_cause(
        cluster,
        &nodes,
        problem.fix(FixAction::ChangeStaticVoters(fix.to_owned()).into()),
    )]
}

/// Records that a majority of the voters lacks. They are lost if that majority elects a leader.
fn check_records_at_risk(election: &QuorumElection<'_>) -> Vec<Cause> {
    let QuorumElection { cluster, voters, startups } = election;
    let Some(source) = election.newest_usable_node() else { return Vec::new() };
    if cluster.forks.iter().any(|fork| fork.kind != ForkKind::UncommittedTail) {
        return Vec::new();
    }
    let voting = election.voting_nodes();
    let mut lacking: Vec<(Offset, NodeIndex)> = voting
        .iter()
        .filter_map(|&node| Some((election.first_missing_change(node, source)?, node)))
        .collect();
    lacking.sort_unstable();
    // At worst the majority with the shortest logs elects the longest of them.
    let Some(&(from, _)) = lacking.get(voters.majority() - 1) else { return Vec::new() };
    // Records that only an observer has may be uncommitted ones of a leader that is not here.
    let is_uncertain = !voting.contains(&source) && !cluster.absent_voters().is_empty();
    if is_uncertain && cluster.lineage_of(source).committed_below <= from {
        return Vec::new();
    }
    let is_holder = |&node: &NodeIndex| {
        election.has_usable_log(node) && election.first_missing_change(node, source).is_none()
    };
    let mut holders: Vec<NodeIndex> = voting.iter().copied().filter(is_holder).collect();
    let mut vote = "";
    if holders.is_empty() {
        holders.extend(
            cluster
                .node_indexes()
                .filter(|node| is_holder(node) && cluster.agrees_with_best(*node)),
        );
    }
    // A holder may be the backup of a voter.
    if !holders.iter().any(|&node| voters.contains(&cluster.nodes[node])) {
        vote = singular_or_plural(&holders, " (not a voter)", " (not voters)");
    }
    let last = startups[source].recovered_log_end.1.plus(-1);
    let nodes: Vec<NodeIndex> = lacking.into_iter().map(|(_, node)| node).collect();
    let fault = if nodes.iter().all(|&node| cluster.nodes[node].is_blank()) {
        singular_or_plural(&nodes, "has an empty log directory", "have empty log directories")
            .to_owned()
    } else {
        let missing = OffsetSet::from(from..last.plus(1)).describe();
        format!("{} {missing}", singular_or_plural(&nodes, "lacks", "lack"))
    };
    let summary = format!(
        "{} {fault} and could elect a leader without the metadata that is only on {}{vote}",
        cluster.controller_names(&nodes),
        cluster.node_names(&holders)
    );
    let kafka = format!(
        "If {} elected a leader without these records, the records would be lost.",
        cluster.node_names(&nodes)
    );
    let mut problem = Problem::without_location(Code::RecordsAtRisk, summary).kafka_behavior(kafka);
    problem.notes.extend(at_risk_objects_fact(&cluster.nodes[source], from));
    problem.lost = Some(DataLoss::from_offsets(from..last.plus(1)));
    let may_be_due_to_copying = nodes.iter().all(|&node| may_be_earlier_copy(cluster, node));
    if may_be_due_to_copying {
        let remark = "This is harmless if the nodes were copied one after another while Kafka was \
            running. Bundles would show whether they were.";
        problem.notes.push(Note::Remark(remark.to_owned()));
    }
    vec![Cause { may_be_due_to_copying, ..quorum_cause(cluster, &nodes, problem) }]
}

fn may_be_earlier_copy(cluster: &Cluster, index: NodeIndex) -> bool {
    let node = &cluster.nodes[index];
    let may_be_copy = node.run_state() == RunState::KilledOrCopied && !node.is_in_place();
    may_be_copy && node.has_records() && !cluster.is_damaged(index)
}

fn check_too_few_voters(election: &QuorumElection<'_>) -> Vec<Cause> {
    let QuorumElection { cluster, voters, .. } = election;
    let current = cluster.one_copy_per_node();
    let voting = election.voting_nodes();
    let is_unnamed = cluster.nodes.iter().any(|node| node.id().is_none());
    if voters.ids.is_empty() || voting.len() >= voters.majority() || current.len() < 2 || is_unnamed
    {
        return Vec::new();
    }
    // Copies of a few nodes say nothing of the others. A node that was meant to vote and cannot
    // does.
    let has_lost_vote = |node: &NodeIndex| {
        cluster.nodes[*node].id().is_some_and(|id| voters.ids.contains(&id))
            && !voting.contains(node)
    };
    let lost: Vec<NodeIndex> = current.iter().copied().filter(has_lost_vote).collect();
    let is_new =
        |&node: &NodeIndex| cluster.nodes[node].is_blank() && !cluster.nodes[node].uses_zookeeper();
    let has_newcomer = !voting.is_empty() && current.iter().any(is_new);
    let votes = format!(
        "{} of the {} needed to elect a leader",
        voting.len(),
        counted(voters.majority(), "vote", "votes")
    );
    let summary = if lost.is_empty() {
        format!("these nodes have only {votes}")
    } else if lost.iter().all(|&node| cluster.nodes[node].is_blank()) {
        let disks =
            singular_or_plural(&lost, "has an empty log directory", "have empty log directories");
        format!("{} {disks}, which leaves {votes}", cluster.controller_names(&lost))
    } else if lost.iter().all(|&node| cluster.nodes[node].meta_properties().is_none()) {
        let have = singular_or_plural(&lost, "has", "have");
        format!("{} {have} no meta.properties, which leaves {votes}", cluster.node_names(&lost))
    } else {
        let disks =
            singular_or_plural(&lost, "its current log directory", "their current log directories");
        format!("{} cannot vote with {disks}, which leaves {votes}", cluster.node_names(&lost))
    };
    let severity = if has_newcomer || !lost.is_empty() { Severity::Error } else { Severity::Info };
    let nodes = if lost.is_empty() { current } else { lost };
    vec![quorum_cause(
        cluster,
        &nodes,
        Problem::without_location(Code::TooFewVoters, summary).severity(severity),
    )]
}

fn check_empty_voters(election: &QuorumElection<'_>) -> Vec<Cause> {
    let cluster = election.cluster;
    let mut nodes = election.voting_nodes();
    nodes.retain(|&node| {
        !cluster.nodes[node].has_records()
            && cluster.nodes[node].log.find_record_loss_defect().is_none()
    });
    if nodes.is_empty() || !cluster.best_node().has_records() {
        return Vec::new();
    }
    let summary = format!(
        "{} {} no metadata log",
        cluster.node_names(&nodes),
        singular_or_plural(&nodes, "is a voter but has", "are voters but have")
    );
    let is_needed = election.voters.ids.len() - nodes.len() < election.voters.majority();
    let kafka = "An empty voter would vote for any candidate, even one that is missing committed \
                 records.";

    // A formatted voter catches up by itself, but one without meta.properties does not even start.
    let mut disks = nodes.iter().flat_map(|&node| &cluster.nodes[node].log_dirs);
    let is_unformatted = disks.any(|disk| matches!(disk.meta_properties, Ok(None)));
    let severity = if !is_needed && !is_unformatted && cluster.absent_voters().is_empty() {
        Severity::Warning
    } else {
        Severity::Error
    };
    let problem = Problem::without_location(Code::EmptyVoter, summary)
        .kafka_behavior(kafka)
        .severity(severity);
    vec![quorum_cause(cluster, &nodes, problem)]
}

fn check_forgotten_elections(election: &QuorumElection<'_>) -> Vec<Cause> {
    let cluster = election.cluster;
    // Running nodes may have been read before and after an election.
    if cluster.nodes.iter().any(|node| node.run_state() == RunState::Running) {
        return Vec::new();
    }

    let is_needed = election.voters.ids.len() <= election.voters.majority();
    let severity = if is_needed { Severity::Error } else { Severity::Warning };
    let mut causes = Vec::new();
    for index in election.voting_nodes() {
        // A lost log and an unreadable file are problems of their own.
        let node = &cluster.nodes[index];
        let Some(dir) = node.log.dir() else { continue };
        let is_unreadable = node.log.side_files().quorum_state.is_none()
            && node.log.storage().is_file(&dir.join("quorum-state"));
        if !node.has_records() || is_unreadable || election.forgotten_followers(index).is_empty() {
            continue;
        }

        let summary = format!(
            "{} was the last leader, but its quorum-state is missing or predates that election",
            cluster.node_name(index)
        );
        let problem = Problem::without_location(Code::ForgottenElection, summary)
            .kafka_behavior("The node could stop when another voter names it as the leader.")
            .severity(severity);
        causes.push(quorum_cause(cluster, &[index], problem));
    }
    causes
}

/// A new quorum whose voters ran without finding each other. From 4.0 on, pre-votes keep the epoch
/// at 0 meanwhile.
fn check_never_elected(election: &QuorumElection<'_>) -> Vec<Cause> {
    let cluster = election.cluster;
    let mut nodes = election.voting_nodes();
    nodes.retain(|&node| {
        cluster.nodes[node]
            .log
            .side_files()
            .quorum_state
            .as_ref()
            .is_some_and(|f| f.leader_id.0 < 0)
    });
    if cluster.nodes.iter().any(|node| node.has_records())
        || nodes.len() < election.voters.majority().max(2)
    {
        return Vec::new();
    }
    let summary =
        format!("{} were started but have never elected a leader", cluster.node_names(&nodes));
    let fix = Fix::new(
        "check the addresses, certificates and authentication settings between the controllers. \
         Do not reformat them",
    );
    vec![quorum_cause(
        cluster,
        &nodes,
        Problem::without_location(Code::NeverElected, summary).fix(fix),
    )]
}

fn check_differing_snapshots(QuorumElection { cluster, .. }: &QuorumElection<'_>) -> Vec<Cause> {
    let mismatches = compare_snapshots(cluster).into_iter().map(|mismatch| {
        let [(one, _), (other, path)] = &mismatch.files;
        let summary = format!(
            "{} differs between {} in {}",
            path.file_name().unwrap_or_default().display(),
            cluster.node_names(&[*one, *other]),
            counted(Thousands(mismatch.differing_object_count), "object", "objects")
        );
        let mut problem =
            Problem::new(Code::SnapshotsDisagree, Location::file(Arc::clone(path)), summary)
                .kafka_behavior(
                    "Kafka would not notice, and the nodes that load these snapshots would stay \
                     inconsistent permanently.",
                );
        let objects =
            format!("The differences include {}.", join_and(&mismatch.first_object_paths));
        problem.notes.push(Note::Remark(objects));
        Cause::new(problem, Scope::Quorum, [*one, *other])
    });
    mismatches.collect()
}

fn check_stuck_followers(election: &QuorumElection<'_>) -> Vec<Cause> {
    let cluster = election.cluster;
    let Some(leader) = election.newest_usable_node() else {
        return Vec::new();
    };
    let is_stuck = |&node: &NodeIndex| {
        election.has_usable_log(node) && election.fails_to_fetch_from(node, leader)
    };
    let report = |node| {
        let summary = format!(
            "the log of {} ends inside a batch of {}",
            cluster.node_name(node),
            cluster.node_name(leader)
        );
        let problem = Problem::without_location(Code::LogEndsInsideBatch, summary);
        quorum_cause(
            cluster,
            &[node],
            problem.kafka_behavior("The node would stop on its first fetch."),
        )
    };
    cluster.one_copy_per_node().into_iter().filter(is_stuck).map(report).collect()
}

/// A log without meta.properties beside nodes that have one, while a voter is missing. On its own
/// such a log looks exactly like a copy of only the metadata directory.
fn check_voters_without_meta_properties(election: &QuorumElection<'_>) -> Vec<Cause> {
    let QuorumElection { cluster, voters, .. } = election;
    let absent = cluster.absent_voters();
    let voting = election.voting_nodes();
    let report = |node: NodeIndex| {
        let copy = &cluster.nodes[node];
        let is_sibling = voting
            .iter()
            .any(|&voter| cluster.nodes[voter].path().parent() == copy.path().parent());
        // Two copies may just as well be a node and its backup.
        let is_voter = copy.id().is_none()
            && copy.log.dir().is_some_and(|dir| dir != copy.path())
            && is_sibling;
        let is_intact_voter = is_voter
            && cluster.nodes.len() >= voters.ids.len()
            && copy.damage_error_and_warning_counts().0 == 0;
        if !is_intact_voter {
            return None;
        }

        let voter = absent.first()?;
        let directory = voters
            .directory_ids
            .get(voter)
            .map_or_else(String::new, |id| format!(", directory.id={id}"));
        let summary = format!(
            "{} has no meta.properties, so its node cannot start",
            cluster.path_label(node)
        );
        let fix = format!(
            "if this log directory belongs to voter {voter}, recreate the file with version=1, \
             node.id={voter}{directory} and cluster.id={}",
            cluster.id()?
        );
        let problem =
            Problem::without_location(Code::NoMetaProperties, summary).severity(Severity::Warning);
        Some(quorum_cause(cluster, &[node], problem.fix(Fix::new(fix))))
    };
    cluster.node_indexes().filter_map(report).collect()
}

fn check_log_overlaps(QuorumElection { cluster, .. }: &QuorumElection<'_>) -> Vec<Cause> {
    let unconnected = cluster.non_overlapping_pairs.iter().map(|&(one, other)| {
        let summary = format!(
            "the logs of {} cannot be compared because they have no offsets in common",
            cluster.node_names(&[one, other])
        );
        quorum_cause(cluster, &[other], Problem::without_location(Code::DisjointLogs, summary))
    });

    let mut others = cluster.node_indexes().filter(|&node| node != cluster.best_node_index);
    let two_leaders = others.find_map(|node| {
        let shared = overlap(&cluster.best_node().log, &cluster.nodes[node].log);
        let offset = shared.first_harmless_difference?;
        if let Some(found) =
            find_altered_records(&cluster.best_node().log, &cluster.nodes[node].log)
        {
            let nodes = [cluster.best_node_index, node];
            return Some(contradictions::contradiction_cause(&found, &nodes));
        }
        let summary = format!(
            "{} differ at offset {offset} but have the same state (an epoch had two leaders \
             during a voter change)",
            cluster.node_names(&[cluster.best_node_index, node])
        );
        Some(quorum_cause(cluster, &[node], Problem::without_location(Code::HarmlessFork, summary)))
    });
    unconnected.chain(two_leaders).collect()
}
