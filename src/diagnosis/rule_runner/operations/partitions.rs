//! Replicas that are being copied: to another broker, or to a new disk of the same one.

use super::{EarlierRegistrations, Operation, Operations};
use crate::diagnosis::rules::framework::*;
use crate::history::Reassignment;

/// Reassignments that are reported together.
#[derive(Default)]
struct ReassignmentGroup {
    moved: Reassignment,
    blocked_by: BTreeSet<i32>,
    first_record: Option<RecordRef>,
}

/// One operation for those that make progress, and one for those that cannot. `of_brokers` says
/// which brokers are about to come back.
pub(super) fn find_reassignments(context: &Context<'_>, of_brokers: &Operations) -> Vec<Operation> {
    if context.partition_counts_by_broker.values().all(|counts| counts.reassigning == 0) {
        return Vec::new();
    }

    let image = context.image();
    let mut moving = ReassignmentGroup::default();
    let mut blocked = ReassignmentGroup::default();
    for topic in image.topics().sorted_by_name() {
        for partition in topic.partitions().iter().filter(|it| it.is_reassigning()) {
            let blockers = of_brokers.find_blockers(context, partition);
            let group = if blockers.is_empty() { &mut moving } else { &mut blocked };
            group.blocked_by.extend(blockers);

            let view = image.partition_view(partition);
            group.moved.partitions.add(topic.name(), partition.id());
            group.moved.adding.extend(view.adding.iter());
            group.moved.removing.extend(view.removing.iter());

            let record =
                partition.last_reassignment_record().unwrap_or(partition.creation_record());
            group.first_record = Some(group.first_record.map_or(record, |first| first.min(record)));
        }
    }

    let to_operation = |group: ReassignmentGroup| {
        let blocked_by = group.blocked_by.into_iter().collect();
        let kind = OperationKind::Reassignment { moved: group.moved, blocked_by };
        Operation::new(kind, group.first_record?, context)
    };
    [moving, blocked].into_iter().filter_map(to_operation).collect()
}

impl Operations {
    /// The brokers to which a partition with a leader is being moved, and that are down and not
    /// about to come back.
    pub(crate) fn find_blockers(&self, context: &Context<'_>, partition: &Partition) -> Vec<i32> {
        if !partition.is_reassigning() || partition.is_offline() {
            return Vec::new();
        }

        let view = context.image().partition_view(partition);
        let in_sync = ReplicaSet::new(view.isr);
        let lagging = view.adding.iter().filter(|id| !in_sync.contains(*id));
        lagging
            .filter(|id| {
                context.brokers.state(*id) == BrokerState::Fenced && !self.is_coming_back(*id)
            })
            .collect()
    }
}

/// The brokers that registered with a new log directory in place of an old one, and have replicas
/// that have been out of the ISR ever since.
pub(super) fn find_refills(
    context: &Context<'_>,
    earlier: &EarlierRegistrations,
) -> Vec<Operation> {
    let image = context.image();
    let mut waiting = BTreeMap::new();
    for broker in context.registered_brokers() {
        if has_replaced_directory(context, broker, earlier) {
            waiting.insert(broker.id, 0);
        }
    }
    if waiting.is_empty() {
        return Vec::new();
    }

    let partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    for partition in partitions.filter(|it| it.is_under_replicated() && !it.is_offline()) {
        let view = image.partition_view(partition);
        let in_sync = ReplicaSet::new(view.isr);
        for id in view.replicas.iter().filter(|id| !in_sync.contains(*id)) {
            if let Some(count) = waiting.get_mut(&id)
                && predates_registration(context, partition, id)
            {
                *count += 1;
            }
        }
    }

    waiting.retain(|_, count| *count > 0);
    let to_operation = |(broker, partition_count)| {
        let kind = OperationKind::Refill { broker, partition_count };
        Operation::new(kind, context.broker_registration(broker)?, context)
    };
    waiting.into_iter().filter_map(to_operation).collect()
}

impl Operations {
    /// Whether a replica is out of the ISR only because its broker has not copied it yet.
    pub(crate) fn awaits_refill(
        &self,
        context: &Context<'_>,
        partition: &Partition,
        broker: i32,
    ) -> bool {
        self.is_refilling(broker)
            && !partition.is_offline()
            && predates_registration(context, partition, broker)
    }
}

/// Whether the ISR has not changed since the broker registered. Otherwise the replica may have
/// caught up and fallen behind again.
fn predates_registration(context: &Context<'_>, partition: &Partition, broker: i32) -> bool {
    let time = |record| Some(context.log().origin(record)?.time);
    time(partition.isr_record()) <= context.broker_registration(broker).and_then(time)
}

fn has_replaced_directory(
    context: &Context<'_>,
    broker: &Broker,
    earlier: &EarlierRegistrations,
) -> bool {
    let directories = |record| {
        let registration = context.image().records().broker_record(record)?;
        Some(registration.log_dirs.value().iter().collect::<BTreeSet<Uuid>>())
    };
    let old = earlier.brokers.get(&broker.id).copied().and_then(directories);
    let Some((old, new)) = old.zip(directories(broker.registration)) else { return false };

    // A broker that was fenced again, or whose new directory has failed, copies nothing.
    let is_working = broker.log_dirs_record == broker.registration
        && (!broker.fenced || super::brokers::awaits_first_unfencing(context, broker));
    is_working && !old.is_subset(&new) && !new.is_subset(&old)
}
