use crate::analysis::Among;
use crate::audit::{Case, Check, Rule, Standing, Summary};
use crate::problem::{ConsequenceKind, RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "reassigned-partition", severity: Severity::Info },
    title: "Partitions that are being reassigned",
    says: Summary::Named("partition", ["is being reassigned", "are being reassigned"]),
    meaning: "A reassignment completes when all added replicas are in sync. It stalls as long as one of their brokers \
              is down.",
    advice: "Start the brokers that are down, or cancel it with kafka-reassign-partitions.sh. Its option --verify \
             also removes throttles that were set for it.",
    kafka: "PartitionReassignmentReplicas.maybeCompleteReassignment",
    messages: &[],
    check: Check::Partitions {
        breaks: |case| case.partition.is_reassigning(),
        tell: |case| {
            let words = |name, ids: Vec<i32>| match ids.is_empty() {
                true => None,
                false => Some(format!("{name} {}", case.context.brokers.words(ids))),
            };
            let parts = [
                words("adds", case.view.adding.iter().collect()),
                words("removes", case.view.removing.iter().collect()),
                words("waits for", awaited(case).collect()),
            ];
            let parts: Vec<String> = parts.into_iter().flatten().collect();
            (case.partition.last(), parts.join(", "))
        },
        parts: &[(ConsequenceKind::Group("a broker is down"), |case| {
            let standing = |id| case.context.brokers.standing(id);
            awaited(case).any(|id| standing(id) != Standing::Active)
        })],
        fixes: None,
    },
};

/// The adding replicas that are not in sync yet.
fn awaited(case: &Case<'_>) -> impl Iterator<Item = i32> {
    let in_sync = Among::of(case.view.isr);
    let adding = case.view.adding.iter();
    adding.filter(move |id| !in_sync.has(*id))
}
