//! The election that `offline-partition` would wait for, if it loses messages. That rule sees only
//! the metadata.
// Checked with Kafka 3.9.2: a copy of the shorter follower was elected, and left 50 of 100 messages.

use super::Cause;
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Downtime, Fix, FixAction};
use crate::base::text::join_with_noun;
use crate::diagnosis::backup_fix;
use crate::predict::Outcome;
use std::collections::BTreeSet;

/// Replaces that wait with the stop of the brokers that would be elected.
pub(in crate::diagnosis) fn stop_instead_of_waiting(causes: &mut [Cause], outcome: &Outcome) {
    let Some(fixes) = find_fixes(outcome) else { return };
    let problems = causes.iter_mut().flat_map(Cause::problems_mut);
    for problem in problems.filter(|problem| problem.code == Code::OFFLINE_PARTITION) {
        let is_wait = |fix: &Fix| matches!(fix.action, FixAction::Wait(_));
        if let Some(wait) = problem.fixes.iter().position(is_wait) {
            problem.fixes.remove(wait);
            problem.fixes.splice(..0, fixes.iter().cloned());
        }
    }
}

fn find_fixes(outcome: &Outcome) -> Option<[Fix; 3]> {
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

    let reason = ". The election could truncate messages that may have been acknowledged";
    Some([
        stop_before_election(Vec::from_iter(elected)),
        backup_fix(&partitions, Vec::from_iter(holders), reason),
        Fix::inspect("run `kraftlens audit` again to see how to start safely"),
    ])
}

pub(in crate::diagnosis) fn stop_before_election(brokers: Vec<NodeId>) -> Fix {
    let names = join_with_noun("broker", &brokers);
    Fix::stop(Downtime::Urgent, brokers, format!("stop {names} now, before the next election"))
}
