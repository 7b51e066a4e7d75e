//! What a problem does to partitions and other objects, in English.

use crate::base::problem::{Consequence, ConsequenceKind, Problem};
use crate::base::text::{Detail, ShortForm, Thousands, counted, join_and, to_sentence};
use crate::diagnosis::Diagnosis;
use crate::image::Image;
use crate::model::Id;
use crate::model::availability::AvailabilityCounts;
use crate::predict::AdminObject;
use itertools::Itertools as _;
use std::mem::discriminant;

/// The counts that every answer gives in the same words, the worst first, unless they are zero.
pub(crate) fn availability_consequences(
    counts: &AvailabilityCounts,
    image: &Image,
) -> Vec<Consequence> {
    let mut consequences = Vec::new();
    for (kind, tally) in [
        (ConsequenceKind::Offline, counts.offline),
        (ConsequenceKind::UnderMinIsr, counts.online_under_min_isr),
        (ConsequenceKind::UnderReplicated, counts.under_replicated),
    ] {
        let Some((topic, number)) = tally.first else { continue };
        let topic_name = Id::Topic(topic).topic_name_unless_taken(image);
        consequences.push(Consequence {
            kind,
            partition_count: tally.count,
            first_partition: Some(Id::Partition(topic, number).name(topic_name)),
            partitions: None,
        });
    }
    consequences
}

impl Diagnosis {
    /// The same for all partitions of the audited state. Empty if those are unknown.
    fn cluster_consequences(&self) -> Vec<Consequence> {
        let Some(counts) = &self.partition_counts else { return Vec::new() };
        availability_consequences(counts, self.audited_state.image())
    }

    /// What a headline says about the partitions. If the problem affects any, it counts those of
    /// the whole cluster, whichever problems they have.
    pub(crate) fn describe_headline_counts(&self, problem: &Problem) -> Option<String> {
        let mut consequences = problem.consequences.clone();
        if self.partition_counts.is_some()
            && consequences.iter().any(|it| filter(it.kind).is_some())
        {
            consequences.retain(|it| filter(it.kind).is_none());
            consequences.splice(..0, self.cluster_consequences());
        }
        describe_counts(&consequences, problem.is_before_shutdown)
    }

    /// The filter with which `list` selects exactly the `count` partitions that a problem has of a
    /// kind. `None` if it would also select those of another problem.
    pub(crate) fn exact_filter(&self, kind: ConsequenceKind, count: u64) -> Option<&'static str> {
        let in_cluster = self.cluster_consequences().into_iter().find(|it| it.kind == kind)?;
        if in_cluster.partition_count == count { filter(kind) } else { None }
    }
}

/// The filter of `list partitions` for one of the [`availability_consequences`].
fn filter(kind: ConsequenceKind) -> Option<&'static str> {
    match kind {
        ConsequenceKind::Offline => Some("offline"),
        ConsequenceKind::UnderMinIsr => Some("underMinIsr and not offline"),
        ConsequenceKind::UnderReplicated => Some("underReplicated"),
        _ => None,
    }
}

/// `1 partition is offline (audit-0) and 112 are under-replicated.` Leaves out the counts that are
/// particular to one rule.
pub(crate) fn describe_consequences(problem: &Problem) -> Option<String> {
    describe_counts(&problem.consequences, problem.is_before_shutdown)
}

fn describe_counts(consequences: &[Consequence], is_before_shutdown: bool) -> Option<String> {
    let mut clauses = Vec::new();
    for consequence in consequences {
        let count = consequence.partition_count;
        // One name is enough for a sentence.
        let name = if clauses.is_empty() { example(consequence) } else { None };
        let Some(predicate) = predicate(consequence.kind, count, name, is_before_shutdown) else {
            continue;
        };

        let subject = if clauses.is_empty() {
            counted(Thousands(count), "partition", "partitions")
        } else if leaves_out_offline(consequence, consequences) {
            format!("{} more", Thousands(count))
        } else {
            Thousands(count).to_string()
        };
        clauses.push(format!("{subject} {predicate}"));
    }
    if clauses.is_empty() {
        return None;
    }
    let when = if is_before_shutdown { "before the shutdown, " } else { "" };
    Some(to_sentence(&format!("{when}{}", join_and(clauses))))
}

/// `list` counts offline partitions as under min ISR too, but a problem does not repeat them.
fn leaves_out_offline(consequence: &Consequence, all: &[Consequence]) -> bool {
    consequence.kind == ConsequenceKind::UnderMinIsr
        && all.iter().any(|it| it.kind == ConsequenceKind::Offline)
}

/// One of the consequences of a problem as a sentence.
pub(crate) fn describe_consequence(consequence: &Consequence, problem: &Problem) -> String {
    let count = consequence.partition_count;
    let partitions = if leaves_out_offline(consequence, &problem.consequences) {
        counted(Thousands(count), "more partition", "more partitions")
    } else {
        counted(Thousands(count), "partition", "partitions")
    };

    let name = example(consequence);
    let other = || {
        let name = name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
        format!("this affects {partitions} {}{name}", consequence.kind.label())
    };
    let predicate = predicate(consequence.kind, count, name.clone(), problem.is_before_shutdown);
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

fn example(consequence: &Consequence) -> Option<String> {
    let name = consequence.first_partition.as_ref()?;
    Some(if consequence.partition_count == 1 { name.clone() } else { format!("including {name}") })
}

/// The same as a part of a problem's text.
pub(crate) fn list_objects(objects: &[AdminObject]) -> ShortForm {
    let full = describe_objects(objects, Detail::Full);
    ShortForm::equivalent(full, describe_objects(objects, Detail::Brief))
}

/// Names the topics and users, and counts the rest, whose IDs mean nothing to a reader. Objects of
/// one kind must be next to each other.
pub(crate) fn describe_objects(objects: &[AdminObject], detail: Detail) -> String {
    let mut phrases = Vec::new();
    for group in objects.chunk_by(|object, next| discriminant(object) == discriminant(next)) {
        phrases.push(match group[0] {
            AdminObject::Acl(_) => counted(group.len(), "ACL", "ACLs"),
            AdminObject::Config(..) => counted(group.len(), "config", "configs"),
            AdminObject::Quota(..) => counted(group.len(), "quota", "quotas"),
            AdminObject::Scram { .. } => describe_credentials(group, detail),
            AdminObject::Topic(_) => {
                let names: Vec<&str> = group.iter().filter_map(AdminObject::as_topic).collect();
                ShortForm::of_examples_with_noun("topic", &names).text(detail)
            }
        });
    }
    join_and(phrases)
}

fn describe_credentials(credentials: &[AdminObject], detail: Detail) -> String {
    let users = credentials.iter().filter_map(|credential| match credential {
        AdminObject::Scram { user, .. } => Some(&**user),
        _ => None,
    });
    let users: Vec<&str> = users.dedup().collect();

    let noun = if credentials.len() == 1 { "credential" } else { "credentials" };
    let users = ShortForm::of_examples_with_noun("user", &users);
    format!("the SCRAM {noun} of {}", users.text(detail))
}
