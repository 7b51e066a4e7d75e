use crate::diagnosis::rules::framework::*;
use crate::model::availability::has_duplicates;

pub(crate) const RULE: Rule = rule!("invalid-partition", Severity::Error, CHECK, {
    title: "Partitions in an invalid state",
    summary: SummaryTemplate::WithNames("partition", "{is|are} in an invalid state"),
    meaning:
        "The partition's replica lists are inconsistent: for example, the leader is not in the \
         ISR, or a replica is listed twice. Controllers never write such a state. Brokers do not \
         validate it, so their behavior is undefined.",
    advice:
        "Check the partition's history to find out what wrote the record. Reset the replica list \
         by reassigning the partition with kafka-reassign-partitions.sh. Any broker that you leave \
         out deletes its replica.",
    kafka_references: "ReplicationControlManager, Replicas.validate, Replicas.validateIsr",
    // An empty ISR is valid with ELR, which the missing records may have enabled.
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| {
        !is_trivially_valid(partition)
            && fault_flags_and_messages(partition).iter().any(|(is_broken, _)| *is_broken)
    },
    describe: |partition| {
        let faults = fault_flags_and_messages(partition)
            .into_iter()
            .filter_map(|(is_present, text)| is_present.then_some(text));
        (partition.state.last_record(), faults.collect::<Vec<_>>().join("; "))
    },
    consequences: &[],
    add_fixes: Some(add_fixes),
};

/// Whether all replicas are valid and in sync, the first one leads, and nothing else is going on.
#[inline(always)]
fn is_trivially_valid(PartitionContext { state, view, .. }: &PartitionContext<'_>) -> bool {
    (state.has_preferred_leader() && !state.is_offline())
        && !(state.is_reassigning() || state.has_elr_or_last_known())
        && view.isr.len() == view.replicas.len()
        && view.isr.iter().zip(view.replicas).all(|(in_sync, id)| in_sync == id && id >= 0)
        && !has_duplicates(view.replicas)
}

/// Checks the replica lists. Returns each possible fault with whether it is present.
#[inline(always)]
fn fault_flags_and_messages(partition: &PartitionContext<'_>) -> [(bool, &'static str); 11] {
    let view = &partition.view;
    let leader = partition.state.leader().0;
    let replicas = view.replicas;
    let isr = view.isr;
    let among_replicas = ReplicaSet::new(replicas);
    let in_sync = ReplicaSet::new(isr);
    [
        (replicas.is_empty(), "no replicas"),
        (replicas.iter().any(|id| id < 0), "a replica with a negative ID"),
        (has_duplicates(replicas), "a duplicate replica"),
        (has_duplicates(isr), "a duplicate ISR member"),
        (!among_replicas.contains_all(isr), "an ISR member that is not a replica"),
        // Kafka: with eligible leader replicas, the last replica may leave the ISR.
        (isr.is_empty() && !partition.context.elr_enabled, "an empty ISR"),
        (leader < -1, "a leader with a negative ID"),
        (leader >= 0 && !in_sync.contains(leader), "a leader outside the ISR"),
        (
            view.elr.iter().any(|id| in_sync.contains(id)),
            "an eligible leader replica that is in the ISR",
        ),
        (
            !among_replicas.contains_all(view.adding),
            "an adding replica that is not in the replica list",
        ),
        (
            !among_replicas.contains_all(view.removing),
            "a removing replica that is not in the replica list",
        ),
    ]
}

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    let history = violations.first_ids().first().map(|first| context.history_command(first));
    violations.add_fix(Fix::inspect("find out what wrote the record").command(history));
    violations.add_dangerous_fix(
        "if you accept that any broker you leave out deletes its replica",
        "reset the replica list with kafka-reassign-partitions.sh",
    );
}
