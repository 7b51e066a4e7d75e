//! The advice for reassignments that wait for a broker that is down. `broker-down` reports them.

use crate::base::text::MAX_LISTED;
use crate::diagnosis::rules::framework::*;
use crate::history::Reassignment;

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
    let mut can_cancel = Vec::new();
    let mut cannot_cancel = Vec::new();
    let mut in_sync = BTreeSet::new();
    for topic in context.image().topics().sorted_by_name() {
        for partition in topic.partitions() {
            if context.operations.find_blockers(context, partition).is_empty() {
                continue;
            }
            let view = context.image().partition_view(partition);
            let adding = ReplicaSet::new(view.adding);
            if view.isr.iter().any(|id| !adding.contains(id)) {
                can_cancel.push((&**topic.name(), partition.id()));
            } else {
                cannot_cancel.push((&**topic.name(), partition.id()));
                in_sync.extend(view.isr.iter());
            }
        }
    }

    let when = "if that broker stays down";
    if !can_cancel.is_empty() {
        // Checked with Kafka 4.4.0: the tool times out when it removes that broker's throttle.
        let names = list_partitions(&can_cancel);
        let action = format!(
            "cancel the reassignment of {} by running kafka-reassign-partitions.sh with --cancel \
             and --preserve-throttles, or choose a target without that broker",
            names.full()
        );
        violations.add_fix_when(when, Fix::new(action).with_short_form(names));
    }
    if !cannot_cancel.is_empty() {
        let names = list_partitions(&cannot_cancel);
        let in_sync = join_all_with_noun("broker", &Vec::from_iter(in_sync));
        let action = format!(
            "reassign {} to running brokers, including {in_sync}. Going back to the original \
             replicas would be refused, because none of them is in the ISR",
            names.full()
        );
        violations.add_fix_when(when, Fix::new(action).with_short_form(names));
    }
}

/// `clicks-0 and orders (partitions 0-11)`. A step acts on them, so they become a count only if they
/// would fill the screen. `partitions` are grouped by topic.
fn list_partitions(partitions: &[(&str, i32)]) -> ShortForm {
    const MAX_LEN: usize = 2000;
    let mut parts = Vec::new();
    for of_topic in partitions.chunk_by(|one, next| one.0 == next.0) {
        if of_topic.len() <= MAX_LISTED {
            parts.extend(of_topic.iter().map(|(topic, id)| format!("{topic}-{id}")));
        } else {
            let ids = Vec::from_iter(of_topic.iter().map(|(_, id)| *id));
            parts.push(format!("{} ({})", of_topic[0].0, join_with_noun("partition", &ids)));
        }
    }

    let list = join_and(parts);
    if list.len() <= MAX_LEN {
        return ShortForm::equivalent(list.clone(), list);
    }
    ShortForm::summary(list, format!("{} partitions", Thousands(partitions.len() as u64)))
}

/// The reassignments that are stuck, and the brokers that they wait for.
pub(super) fn find_stalled<'a>(context: &'a Context<'_>) -> Option<(&'a Reassignment, &'a [i32])> {
    context.operations.iter().find_map(|operation| match &operation.kind {
        OperationKind::Reassignment { moved, blocked_by } if operation.is_stuck() => {
            Some((&**moved, &blocked_by[..]))
        }
        _ => None,
    })
}
