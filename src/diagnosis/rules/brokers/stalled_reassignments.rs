//! The advice for reassignments that wait for a broker that is down. `broker-down` reports them.

use crate::diagnosis::rules::framework::*;
use crate::history::{AffectedPartitions, Reassignment};

/// Adds what the reassignments wait for, and how to end them without that broker.
pub(super) fn add_stalled_reassignments(context: &Context<'_>, violations: &mut Violations<'_>) {
    let Some((moved, blocked_by)) = find_stalled(context) else { return };
    let kind = ConsequenceKind::Custom("with a stalled reassignment");
    violations.add_consequence(
        kind,
        moved.partitions.count,
        moved.partitions.first_names.first().cloned(),
    );

    // With a single broker, the summary says it.
    if violations.first_ids().len() > 1 {
        let subject = if moved.partitions.count == 1 {
            "The reassignment is"
        } else {
            "The reassignments are"
        };
        let brokers = join_with_noun("broker", blocked_by);
        violations.add_note(format!("{subject} waiting for {brokers}."));
    }

    // Kafka: ReplicationControlManager.cancelPartitionReassignment refuses what needs an unclean
    // election.
    let mut can_cancel = AffectedPartitions::default();
    let mut cannot_cancel = AffectedPartitions::default();
    let mut in_sync = BTreeSet::new();
    for topic in context.image().topics().sorted_by_name() {
        for partition in topic.partitions() {
            if context.operations.find_blockers(context, partition).is_empty() {
                continue;
            }
            let view = context.image().partition_view(partition);
            let adding = ReplicaSet::new(view.adding);
            if view.isr.iter().any(|id| !adding.contains(id)) {
                can_cancel.add(topic.name(), partition.id());
            } else {
                cannot_cancel.add(topic.name(), partition.id());
                in_sync.extend(view.isr.iter());
            }
        }
    }

    let when = "if that broker stays down";
    if can_cancel.count > 0 {
        // Checked with Kafka 4.4.0: the tool times out when it removes that broker's throttle.
        let names = can_cancel.list_names();
        violations.add_fix_when(
            when,
            format!(
                "cancel the reassignment of {names} by running kafka-reassign-partitions.sh with \
                 --cancel and --preserve-throttles, or choose a target without that broker"
            ),
        );
    }
    if cannot_cancel.count > 0 {
        let names = cannot_cancel.list_names();
        let in_sync = join_all_with_noun("broker", &Vec::from_iter(in_sync));
        let action = format!(
            "reassign {names} to running brokers, including {in_sync}. Going back to the original \
             replicas would be refused, because none of them is in the ISR"
        );
        violations.add_fix_when(when, action);
    }
}

/// The reassignments that are stuck, and the brokers that they wait for.
pub(super) fn find_stalled<'a>(context: &'a Context<'_>) -> Option<(&'a Reassignment, &'a [i32])> {
    context.operations.iter().find_map(|operation| match &operation.kind {
        OperationKind::Reassignment { moved, blocked_by } if operation.is_stuck() => {
            Some((moved, &blocked_by[..]))
        }
        _ => None,
    })
}
