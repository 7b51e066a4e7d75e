//! Replicas that are being copied: to another broker, or to a new disk of the same one.

use super::{EarlierRegistrations, Operation, Operations};
use crate::base::ids::Timestamp;
use crate::diagnosis::rules::framework::*;
use crate::history::Reassignment;
use crate::kafka::timing::MAX_RESTART_MS;
use crate::model::availability::brokers_awaited_by_reassignment;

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
        let kind = OperationKind::Reassignment { moved: Box::new(group.moved), blocked_by };
        Operation::new(kind, group.first_record?, context)
    };
    [moving, blocked].into_iter().filter_map(to_operation).collect()
}

impl Operations {
    /// The brokers that the reassignment of a partition with a leader waits for, and that are down
    /// and not about to come back.
    pub(crate) fn find_blockers(&self, context: &Context<'_>, partition: &Partition) -> Vec<i32> {
        if !partition.is_reassigning() || partition.is_offline() {
            return Vec::new();
        }

        let view = context.image().partition_view(partition);
        let mut blockers = brokers_awaited_by_reassignment(&view);
        blockers.retain(|id| {
            context.brokers.state(*id) == BrokerState::Fenced && !self.is_coming_back(*id)
        });
        blockers
    }
}

/// The brokers that started with a new log directory in place of an old one, and have replicas that
/// have been out of the ISR ever since.
pub(super) fn find_refills(
    context: &Context<'_>,
    earlier: &EarlierRegistrations,
) -> Vec<Operation> {
    let image = context.image();
    let mut starts = find_unregistered_directories(context);
    for broker in context.registered_brokers() {
        if has_replaced_directory(context, broker, earlier) {
            starts.entry(broker.id).or_insert(broker.registration);
        }
    }
    if starts.is_empty() {
        return Vec::new();
    }

    let mut counts: BTreeMap<i32, u64> = BTreeMap::new();
    for partition in lagging_partitions(context) {
        let view = image.partition_view(partition);
        let in_sync = ReplicaSet::new(view.isr);
        for id in view.replicas.iter().filter(|id| !in_sync.contains(*id)) {
            let start = starts.get(&id).and_then(|record| context.log().origin(*record));
            if start.is_some_and(|start| has_kept_isr_since(context, partition, start.time)) {
                *counts.entry(id).or_default() += 1;
            }
        }
    }

    let to_operation = |(broker, partition_count)| {
        Operation::new(OperationKind::Refill { broker, partition_count }, starts[&broker], context)
    };
    counts.into_iter().filter_map(to_operation).collect()
}

fn lagging_partitions<'a>(context: &Context<'a>) -> impl Iterator<Item = &'a Partition> + use<'a> {
    let partitions = context.image().topics().iter().flat_map(|topic| topic.partitions());
    partitions.filter(|it| it.is_under_replicated() && !it.is_offline())
}

/// The brokers that are down, and have just placed a replica in a directory that they have not
/// registered yet, each with that record.
// Kafka: a starting broker can report its directories while the controller still refuses its
// registration, because its old session has not expired.
fn find_unregistered_directories(context: &Context<'_>) -> BTreeMap<i32, RecordRef> {
    let mut found = BTreeMap::new();
    let down = context.registered_brokers().filter(|broker| broker.fenced);
    let Some(first_fencing) = down.map(|broker| broker.last_record).min() else { return found };

    let image = context.image();
    for partition in lagging_partitions(context) {
        let record = partition.directories_record();
        if record <= first_fencing || record == partition.replicas_record() {
            continue;
        }
        for (id, status) in context.brokers.dir_statuses(&image.partition_view(partition)) {
            let broker = image.cluster().brokers().get(&id);
            if matches!(status, DirectoryStatus::Failed | DirectoryStatus::Removed)
                && broker.is_some_and(|broker| broker.fenced && broker.last_record < record)
                && context.cluster_uptime_ms_since(record) < MAX_RESTART_MS
            {
                found.entry(id).or_insert(record);
            }
        }
    }
    found
}

impl Operations {
    /// Whether a replica is out of the ISR only because its broker has not copied it yet.
    pub(crate) fn awaits_refill(
        &self,
        context: &Context<'_>,
        partition: &Partition,
        broker: i32,
    ) -> bool {
        let Some(refill) = self.refill(broker) else { return false };
        !partition.is_offline() && has_kept_isr_since(context, partition, refill.start.time)
    }
}

/// After a later change to the ISR, the replica may have caught up and fallen behind again.
fn has_kept_isr_since(context: &Context<'_>, partition: &Partition, time: Timestamp) -> bool {
    context.log().origin(partition.isr_record()).is_some_and(|origin| origin.time <= time)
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
        && (!broker.fenced || context.broker_phase(broker) == BrokerPhase::Starting);
    is_working && !old.is_subset(&new) && !new.is_subset(&old)
}
