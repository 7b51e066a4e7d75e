use crate::analysis::{Among, repeats};
use crate::audit::{Case, Check, Rule};
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "broken-partition", severity: Severity::Error },
    title: "Partitions with a state that no controller makes",
    says: ["partition has a state that no controller makes", "partitions have a state that no controller makes"],
    meaning: "Lists that contradict each other: an ISR with others than the replicas, a leader outside the \
              ISR, a replica twice. Brokers take such a state as it is, and what they make of it is left to \
              chance.",
    advice: "Find out what wrote the record: kraftlens history PATH partition:TOPIC-N. A reassignment with \
             kafka-reassign-partitions.sh sets the replicas again.",
    kafka: "ReplicationControlManager, Replicas.validate, Replicas.validateIsr",
    check: Check::Partitions {
        breaks: |case| faults(case).next().is_some(),
        tell: |case| {
            let faults: Vec<&str> = faults(case).collect();
            (case.partition.last(), faults.join("; "))
        },
        parts: &[],
    },
};

/// What is wrong with its lists.
fn faults(case: &Case<'_>) -> impl Iterator<Item = &'static str> {
    let view = &case.view;
    let leader = case.partition.leader().0;
    let (replicas, isr) = (view.replicas, view.isr);
    let (among_replicas, in_sync) = (Among::of(replicas), Among::of(isr));
    [
        (replicas.is_empty(), "no replicas"),
        (replicas.iter().any(|id| id < 0), "a replica with a negative id"),
        (repeats(replicas), "a replica twice"),
        (repeats(isr), "a replica twice in the ISR"),
        (!among_replicas.has_all(isr), "an ISR with others than the replicas"),
        // Kafka: with eligible leader replicas the last one may leave the ISR.
        (isr.is_empty() && !case.context.elr, "an empty ISR"),
        (leader < -1, "a leader with a negative id"),
        (leader >= 0 && !in_sync.has(leader), "a leader outside the ISR"),
        (view.elr.iter().any(|id| in_sync.has(id)), "an eligible leader replica that is in the ISR"),
        (!among_replicas.has_all(view.elr), "an eligible leader replica that is none"),
        (!among_replicas.has_all(view.adding), "an added replica that is none"),
        (!among_replicas.has_all(view.removing), "a removed replica that is none"),
    ]
    .into_iter()
    .filter_map(|(broken, what)| broken.then_some(what))
}
