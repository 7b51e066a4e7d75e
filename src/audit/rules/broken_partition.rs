use crate::analysis::{Among, repeats};
use crate::audit::{Case, Check, Context, Rule, Summary, Violations};
use crate::problem::{Fix, RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "broken-partition", severity: Severity::Error },
    title: "Partitions in an invalid state",
    says: Summary::Named("partition", ["is in an invalid state", "are in an invalid state"]),
    meaning: "The replica lists contradict each other, for example a leader outside the ISR or a duplicate replica. \
              No controller writes this. Brokers do not validate it, so their behavior is undefined.",
    advice: "Find out from the partition's history what wrote the record. A reassignment with \
             kafka-reassign-partitions.sh sets the replicas again.",
    kafka: "ReplicationControlManager, Replicas.validate, Replicas.validateIsr",
    messages: &[],
    check: Check::Partitions {
        breaks: |case| !is_usual(case) && faults(case).iter().any(|(is_broken, _)| *is_broken),
        tell: |case| {
            let faults: Vec<&str> =
                faults(case).into_iter().filter_map(|(is_broken, what)| is_broken.then_some(what)).collect();
            (case.partition.last(), faults.join("; "))
        },
        parts: &[],
        fixes: Some(fixes),
    },
};

/// Whether all replicas are valid and in sync, the first one leads, and nothing else is going on.
#[inline(always)]
fn is_usual(Case { partition, view, .. }: &Case<'_>) -> bool {
    (partition.has_preferred_leader() && !partition.is_offline())
        && !(partition.is_reassigning() || partition.has_elr())
        && view.isr.len() == view.replicas.len()
        && view.isr.iter().zip(view.replicas).all(|(in_sync, id)| in_sync == id && id >= 0)
        && !repeats(view.replicas)
}

/// Checks the replica lists. Returns each possible fault with whether it is present.
#[inline(always)]
fn faults(case: &Case<'_>) -> [(bool, &'static str); 12] {
    let view = &case.view;
    let leader = case.partition.leader().0;
    let (replicas, isr) = (view.replicas, view.isr);
    let (among_replicas, in_sync) = (Among::of(replicas), Among::of(isr));
    [
        (replicas.is_empty(), "no replicas"),
        (replicas.iter().any(|id| id < 0), "a replica with a negative id"),
        (repeats(replicas), "a replica twice"),
        (repeats(isr), "a replica twice in the ISR"),
        (!among_replicas.has_all(isr), "an ISR member that is not a replica"),
        // Kafka: with eligible leader replicas, the last replica may leave the ISR.
        (isr.is_empty() && !case.context.elr, "an empty ISR"),
        (leader < -1, "a leader with a negative id"),
        (leader >= 0 && !in_sync.has(leader), "a leader outside the ISR"),
        (view.elr.iter().any(|id| in_sync.has(id)), "an eligible leader replica that is in the ISR"),
        (!among_replicas.has_all(view.elr), "an ELR member that is not a replica"),
        (!among_replicas.has_all(view.adding), "an adding replica that is not in the replica list"),
        (!among_replicas.has_all(view.removing), "a removing replica that is not in the replica list"),
    ]
}

fn fixes(context: &Context<'_>, hits: &mut Violations<'_>) {
    let history = hits.ids().first().map(|first| context.history_command(first));
    hits.fix(Fix::new("find out what wrote the record").command(history));
    hits.fix(Fix::new("set the replicas again with kafka-reassign-partitions.sh"));
}
