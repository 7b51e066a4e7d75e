//! The steps that prevent an election which is about to lose messages. `offline-partition` sees only
//! the metadata, and would wait for a replica whose log is short.
// Checked with Kafka 3.9.2: a copy of the shorter follower was elected, and left 50 of 100 messages.

use super::Cause;
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Command, Downtime, Fix, FixAction, Precaution};
use crate::base::text::join_all_with_noun;
use crate::diagnosis::backup_fix;
use crate::evidence::Cluster;
use crate::image::{Image, Topic};
use crate::kafka::admin_commands::{AdminCommand, ConfigChange};
use crate::model::availability::{UNCLEAN_ELECTION_KEY, UncleanElectionPolicy};
use crate::model::nodes::admin_endpoints;
use crate::predict::Outcome;
use std::collections::BTreeSet;

/// Each topic has a command of its own.
const MAX_COMMANDS: usize = 10;
const ALL_AFFECTED_TOPICS: &str = "each topic that has an offline partition";

/// Replaces that wait with the stop of the brokers that would be elected.
pub(in crate::diagnosis) fn stop_instead_of_waiting(
    causes: &mut [Cause],
    cluster: &Cluster,
    outcome: &Outcome,
) {
    let Some(fixes) = find_fixes(cluster, outcome) else { return };
    let problems = causes.iter_mut().flat_map(Cause::problems_mut);
    for problem in problems.filter(|problem| problem.code == Code::OFFLINE_PARTITION) {
        let is_wait = |fix: &Fix| matches!(fix.action, FixAction::Wait(_));
        if let Some(wait) = problem.fixes.iter().position(is_wait) {
            problem.fixes.remove(wait);
            problem.fixes.splice(..0, fixes.iter().cloned());
        }
    }
}

fn find_fixes(cluster: &Cluster, outcome: &Outcome) -> Option<Vec<Fix>> {
    let mut elected = BTreeSet::new();
    let mut holders = BTreeSet::new();
    let mut partitions = BTreeSet::new();
    for (partition, replica) in outcome.incomplete_replicas() {
        if replica.is_about_to_lose_messages() {
            elected.insert(NodeId(replica.broker));
            holders.extend(partition.complete_replicas.iter().map(|(id, _)| NodeId(*id)));
            partitions.insert((&*partition.topic, partition.partition));
        }
    }
    for tail in outcome.loss.tails.iter().filter(|tail| !tail.awaiting_election.is_empty()) {
        elected.extend(&tail.awaiting_election);
        holders.extend(&tail.holders);
        partitions.insert((&*tail.topic, tail.partition));
    }
    if holders.is_empty() {
        return None;
    }

    let topics = partitions.iter().map(|(topic, _)| *topic).collect();
    let mut fixes = stop_before_election(cluster, Vec::from_iter(elected), topics);
    let reason = ". The election could truncate messages that may have been acknowledged";
    fixes.push(backup_fix(&partitions, Vec::from_iter(holders), reason));
    fixes.push(Fix::inspect("run `kraftlens audit` again to see how to start safely"));
    Some(fixes)
}

/// The steps that keep these brokers from being elected for partitions of these topics.
pub(in crate::diagnosis) fn stop_before_election(
    cluster: &Cluster,
    brokers: Vec<NodeId>,
    topics: BTreeSet<&str>,
) -> Vec<Fix> {
    let image = cluster.best_node().state().image();
    let policy = UncleanElectionPolicy::from_files(image, &cluster.server_properties(&[]));
    let stop =
        format!("stop {} now, before the next election", join_all_with_noun("broker", &brokers));
    stop_without_unclean_election(image, &policy, topics, brokers, stop)
}

/// An urgent stop of the next leaders of these topics. With unclean elections, it would make the
/// controller elect any other replica at once.
pub(in crate::diagnosis) fn stop_without_unclean_election(
    image: &Image,
    policy: &UncleanElectionPolicy<'_>,
    mut topics: BTreeSet<&str>,
    brokers: Vec<NodeId>,
    mut instruction: String,
) -> Vec<Fix> {
    // With a single other replica, there is no shorter one to elect.
    let is_in_doubt = |topic: &Topic| {
        let has_choice = topic.partitions().iter().any(|it| it.replica_count() > 2);
        has_choice && policy.of_topic(topic).is_none()
    };
    // They are off by default, and a delay costs more, so a doubt gets no step before the stop.
    if topics.iter().filter_map(|name| image.topics().by_name(name)).any(|it| is_in_doubt(it)) {
        instruction += &format!(
            ". If you know that the controllers allow unclean elections, first set \
             {UNCLEAN_ELECTION_KEY}=false for {ALL_AFFECTED_TOPICS}"
        );
    }

    topics.retain(|name| image.topics().by_name(name).is_some_and(|it| policy.is_enabled(it)));
    let mut fixes = prevent_unclean_elections(image, &topics);
    fixes.push(Fix::stop(Downtime::Urgent, brokers, instruction));
    fixes
}

/// A topic's own config overrides every default, and the controller reads it at each election.
// Checked with Kafka 3.9.2 and 4.4.0: without this step, a replica with 50 of 100 messages won.
pub(in crate::diagnosis) fn prevent_unclean_elections(
    image: &Image,
    topics: &BTreeSet<&str>,
) -> Vec<Fix> {
    if topics.len() > MAX_COMMANDS {
        let topics = topics.iter().map(|&topic| topic.to_owned()).collect();
        return vec![prevention_fix(ALL_AFFECTED_TOPICS, topics, None)];
    }

    let endpoints = admin_endpoints(image);
    let fixes = topics.iter().map(|&topic| {
        let change = ConfigChange {
            entity: vec![("topics", Some(topic.to_owned()))],
            set: vec![(UNCLEAN_ELECTION_KEY.to_owned(), "false".to_owned())],
            ..ConfigChange::default()
        };
        let command = AdminCommand::AlterConfigs(change).command(&endpoints);
        prevention_fix(&format!("topic {topic}"), vec![topic.to_owned()], Some(command))
    });
    fixes.collect()
}

fn prevention_fix(names: &str, topics: Vec<String>, command: Option<Command>) -> Fix {
    let instruction = format!(
        "set {UNCLEAN_ELECTION_KEY}=false for {names} now, or the controller could elect a replica \
         that is missing messages. You can undo that once every partition has a leader"
    );
    Fix::precaution(Precaution::PreventElection { topics, command }, instruction)
}
