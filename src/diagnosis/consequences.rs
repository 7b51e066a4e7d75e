//! What a problem does to partitions and other objects, in English.

use crate::base::problem::{Consequence, ConsequenceKind, Problem};
use crate::base::text::{Thousands, counted, join_and, join_with_noun, to_sentence};
use itertools::Itertools as _;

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
        let Some(predicate) = predicate(consequence.kind, count, name) else { continue };

        let subject = if clauses.is_empty() {
            counted(Thousands(count), "partition", "partitions")
        } else {
            Thousands(count).to_string()
        };
        clauses.push(format!("{subject} {predicate}"));
    }
    (!clauses.is_empty()).then(|| to_sentence(&join_and(clauses)))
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
    let predicate = predicate(consequence.kind, count, name.clone());
    to_sentence(&predicate.map_or_else(other, |predicate| format!("{partitions} {predicate}")))
}

fn predicate(kind: ConsequenceKind, count: u64, example: Option<String>) -> Option<String> {
    let be = if count == 1 { "is" } else { "are" };
    let have = if count == 1 { "has" } else { "have" };
    let mut remarks = Vec::from_iter(example);
    let text = match kind {
        ConsequenceKind::Offline => format!("{be} offline"),
        ConsequenceKind::UnderMinIsr => {
            remarks.push("writes with acks=all fail".to_owned());
            format!("{be} under min ISR")
        }
        ConsequenceKind::UnderReplicated => format!("{be} under-replicated"),
        ConsequenceKind::LeaderDown => format!("{have} a leader that is not running"),
        ConsequenceKind::ReplicasBelowMinIsr => {
            format!("{have} fewer replicas than min.insync.replicas")
        }
        ConsequenceKind::ReplicaDown => format!("{have} a replica on a broker that is down"),
        ConsequenceKind::Custom(_) => return None,
    };
    Some(if remarks.is_empty() { text } else { format!("{text} ({})", remarks.join("; ")) })
}

fn example(consequence: &Consequence, count: u64) -> Option<String> {
    let name = consequence.first_partition.as_ref()?;
    Some(if count == 1 { name.clone() } else { format!("including {name}") })
}

/// Names the topics and users among objects such as `topic:orders`, and counts the rest, whose
/// IDs mean nothing to a reader. The objects must be sorted.
pub(crate) fn describe_objects(objects: &[String]) -> String {
    let mut phrases = Vec::new();
    let split: Vec<_> = objects.iter().filter_map(|object| object.split_once(':')).collect();
    for group in split.chunk_by(|(kind, _), (other, _)| kind == other) {
        let names: Vec<&str> = group.iter().map(|(_, name)| *name).collect();
        phrases.push(match group[0].0 {
            "topic" => join_with_noun("topic", &names),
            "user" => join_with_noun("user", &names),
            "scram" => {
                let users =
                    names.iter().map(|name| name.rsplit_once('/').map_or(*name, |(user, _)| user));
                let users: Vec<&str> = users.dedup().collect();
                let noun = if names.len() == 1 { "credential" } else { "credentials" };
                format!("the SCRAM {noun} of {}", join_with_noun("user", &users))
            }
            "acl" => counted(names.len(), "ACL", "ACLs"),
            kind => counted(names.len(), kind, &format!("{kind}s")),
        });
    }
    join_and(phrases)
}
