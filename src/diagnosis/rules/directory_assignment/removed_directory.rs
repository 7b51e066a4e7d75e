use super::offline_disk::advise_on_offline_partitions;
use crate::diagnosis::rules::framework::*;
use crate::model::availability::DirectoryHistory;

pub(crate) const RULE: Rule = rule!("removed-directory", Severity::Error, CHECK, {
    title: "Replicas in a log directory that their broker no longer has",
    summary: SummaryTemplate::WithNames(
        "partition",
        "{has a replica in a missing log directory|have replicas in missing log directories}",
    ),
    meaning:
        "The broker registered without the directory that the replica is assigned to. It was \
         unusable at startup, was removed from log.dirs, or belongs to a second process with the \
         same node.id. Brokers treat the replica as offline.",
    advice:
        "Run `kraftlens verify` to compare the broker's registration with its log.dirs and \
         meta.properties files. Then restore the directory, or let the broker report the replica's \
         new location.\n\
         If a partition is offline, first disable automatic restarts, and back up the other \
         replicas.",
    kafka_references: "DirectoryId.isOnline, BrokerRegistration.directoryIntersection, KIP-858",
});

const CHECK: Check = Check::Partitions {
    is_violated,
    describe: |partition| {
        let ids: Vec<i32> = partition.replicas_with_dir_status(DirectoryStatus::Removed).collect();
        let on = partition.context.brokers.describe_ids(ids.iter().copied());
        let detail = match ids.len() {
            1 => format!("on broker {on}, in a log directory that it has not registered"),
            _ => format!("on brokers {on}, in log directories that they have not registered"),
        };
        (partition.state.last_record(), detail)
    },
    consequences: &[],
    add_fixes: Some(add_fixes),
};

fn is_violated(partition: &PartitionContext<'_>) -> bool {
    partition.has_dir_status(DirectoryStatus::Removed)
}

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    violations.count_partitions(context, is_violated);

    let awaits_refill = |partition: &PartitionContext<'_>| {
        let mut brokers = partition.replicas_with_dir_status(DirectoryStatus::Removed);
        // Once it is up, the broker reports where it has created the replica.
        brokers.all(|id| {
            context.operations.awaits_refill(context, partition.state, id)
                && (context.brokers.is_down(id)
                    || context.was_just_unfenced_after(id, partition.topic.record()))
        })
    };
    if explain_by_refill(context, violations, awaits_refill)
        || explain_by_second_process(context, violations)
    {
        return;
    }

    advise_on_offline_partitions(context, violations, &[DirectoryStatus::Removed]);
}

/// Returns whether all of these directories belong to processes that use another broker's ID.
fn explain_by_second_process(context: &Context<'_>, violations: &mut Violations<'_>) -> bool {
    if violations.first_ids().is_empty() {
        return false;
    }

    let records = context.image().records();
    let mut ids = BTreeSet::new();
    let mut was_reassigned_in_log = false;
    for partition in PartitionContext::of_each(context, &context.degraded_partitions) {
        let assignment = partition.state.directories_record();
        for id in partition.replicas_with_dir_status(DirectoryStatus::Removed) {
            // The usual case needs no replay: the directory is older than the registration.
            if Some(assignment) < context.broker_registration(id) {
                return false;
            }
            ids.insert(id);
            was_reassigned_in_log = was_reassigned_in_log || !records.is_in_snapshot(assignment);
        }
    }

    // A snapshot has its brokers before its partitions, whichever came first.
    if !was_reassigned_in_log {
        return false;
    }
    let history = DirectoryHistory::replay(context.image().log());
    if !ids.iter().all(|id| history.is_contested(*id)) {
        return false;
    }

    let ids = Vec::from_iter(ids);
    let brokers = join_examples_with_noun("broker", &ids);
    violations.set_faulty_nodes(&ids);
    violations.set_summary(format!(
        "the replicas of {brokers} alternate between log directories, as if two processes had the \
         same node.id"
    ));
    let stop = "stop it, and give it an unused node.id and a new, empty log directory before you \
        start it again";
    violations.add_fix_when(
        "if a new broker logs DUPLICATE_BROKER_REGISTRATION",
        Fix::stop(Downtime::OutOfService, [], stop),
    );
    true
}
