//! What a problem does to partitions and other objects, in English.

use crate::base::problem::{Consequence, ConsequenceKind, Problem};
use crate::base::text::{Thousands, counted, join_and, join_with_noun, to_sentence};
use crate::predict::AdminObject;
use itertools::Itertools as _;
use std::mem::discriminant;

/// `1 partition is offline (audit-0) and 112 are under-replicated.` Leaves out the counts that are
/// particular to one rule. `total_offline_partitions` replaces a smaller count of offline ones.
pub(crate) fn describe_consequences(
    problem: &Problem,
    total_offline_partitions: u64,
) -> Option<String> {
    let mut clauses = Vec::new();
    for consequence in &problem.consequences {
        let mut count = consequence.partition_count;
        if consequence.kind == ConsequenceKind::Offline {
            count = count.max(total_offline_partitions);
        }
        // One name is enough for a sentence.
        let name = if clauses.is_empty() { example(consequence, count) } else { None };
        let Some(predicate) = predicate(consequence.kind, count, name, problem.is_before_shutdown)
        else {
            continue;
        };

        let subject = if clauses.is_empty() {
            counted(Thousands(count), "partition", "partitions")
        } else {
            Thousands(count).to_string()
        };
        clauses.push(format!("{subject} {predicate}"));
    }
    if clauses.is_empty() {
        return None;
    }
    let when = if problem.is_before_shutdown { "before the shutdown, " } else { "" };
    Some(to_sentence(&format!("{when}{}", join_and(clauses))))
}

/// One consequence as a sentence.
pub(crate) fn describe_consequence(consequence: &Consequence) -> String {
    let count = consequence.partition_count;
    let partitions = counted(Thousands(count), "partition", "partitions");
    let name = example(consequence, count);
    let other = || {
        let name = name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
        format!("this affects {partitions} {}{name}", consequence.kind.label())
    };
    let predicate = predicate(consequence.kind, count, name.clone(), false);
    to_sentence(&predicate.map_or_else(other, |predicate| format!("{partitions} {predicate}")))
}

fn predicate(
    kind: ConsequenceKind,
    count: u64,
    example: Option<String>,
    is_past: bool,
) -> Option<String> {
    let (be, have) = match (is_past, count) {
        (false, 1) => ("is", "has"),
        (false, _) => ("are", "have"),
        (true, 1) => ("was", "had"),
        (true, _) => ("were", "had"),
    };
    let other_be = if is_past { "was" } else { "is" };
    let mut remarks = Vec::from_iter(example);
    let text = match kind {
        ConsequenceKind::Offline => format!("{be} offline"),
        ConsequenceKind::UnderMinIsr => {
            let fail = if is_past { "failed" } else { "fail" };
            remarks.push(format!("writes with acks=all {fail}"));
            format!("{be} under min ISR")
        }
        ConsequenceKind::UnderReplicated => format!("{be} under-replicated"),
        ConsequenceKind::LeaderDown => format!("{have} a leader that {other_be} not running"),
        ConsequenceKind::ReplicasBelowMinIsr => {
            format!("{have} fewer replicas than min.insync.replicas")
        }
        ConsequenceKind::ReplicaDown => {
            format!("{have} a replica on a broker that {other_be} down")
        }
        ConsequenceKind::Custom(_) => return None,
    };
    Some(if remarks.is_empty() { text } else { format!("{text} ({})", remarks.join("; ")) })
}

fn example(consequence: &Consequence, count: u64) -> Option<String> {
    let name = consequence.first_partition.as_ref()?;
    Some(if count == 1 { name.clone() } else { format!("including {name}") })
}

/// Names the topics and users, and counts the rest, whose IDs mean nothing to a reader. Objects of
/// one kind must be next to each other.
pub(crate) fn describe_objects(objects: &[AdminObject]) -> String {
    let mut phrases = Vec::new();
    for group in objects.chunk_by(|object, next| discriminant(object) == discriminant(next)) {
        phrases.push(match group[0] {
            AdminObject::Acl(_) => counted(group.len(), "ACL", "ACLs"),
            AdminObject::Config(..) => counted(group.len(), "config", "configs"),
            AdminObject::Quota(..) => counted(group.len(), "quota", "quotas"),
            AdminObject::Scram { .. } => describe_credentials(group),
            AdminObject::Topic(_) => {
                let names: Vec<&str> = group.iter().filter_map(AdminObject::as_topic).collect();
                join_with_noun("topic", &names)
            }
        });
    }
    join_and(phrases)
}

fn describe_credentials(credentials: &[AdminObject]) -> String {
    let users = credentials.iter().filter_map(|credential| match credential {
        AdminObject::Scram { user, .. } => Some(&**user),
        _ => None,
    });
    let users: Vec<&str> = users.dedup().collect();

    let noun = if credentials.len() == 1 { "credential" } else { "credentials" };
    format!("the SCRAM {noun} of {}", join_with_noun("user", &users))
}
