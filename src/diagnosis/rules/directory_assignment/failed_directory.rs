use super::offline_disk::advise_on_offline_partitions;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("failed-directory", Severity::Error, CHECK, {
    title: "Replicas in a failed log directory",
    summary: SummaryTemplate::WithNames(
        "partition",
        "{has a replica in a failed log directory|have replicas in failed log directories}",
    ),
    meaning:
        "The broker reported the directory as failed, or assigned these replicas to the reserved ID \
         LOST. They stay offline until the directory is restored or they are reassigned.",
    advice:
        "Check whether all of these partitions have leaders.\n\
         If they do, repair or replace the disk and restart the broker, which then fetches any \
         lost replicas. Alternatively, move them to other brokers with \
         kafka-reassign-partitions.sh.\n\
         If one is offline, disable automatic restarts, and back up the other replicas. Stop the \
         broker when you are ready to repair the disk. Run `kraftlens audit` on all replicas \
         before you start it on a new disk.",
    kafka_references:
        "DirectoryId.LOST, ReplicationControlManager.handleDirectoriesOffline, KIP-858",
});

const CHECK: Check = Check::Partitions {
    is_violated,
    describe: |partition| {
        let failed = partition.replicas_with_dir_status(DirectoryStatus::Failed);
        let lost = partition.replicas_with_dir_status(DirectoryStatus::Lost);
        let on = partition.context.brokers.describe_ids(failed.chain(lost));
        (partition.state.last_record(), format!("its log directory has failed on broker {on}"))
    },
    consequences: &[],
    add_fixes: Some(add_fixes),
};

fn is_violated(partition: &PartitionContext<'_>) -> bool {
    partition.has_dir_status(DirectoryStatus::Lost)
        || partition.has_dir_status(DirectoryStatus::Failed)
}

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    violations.count_partitions(context, is_violated);
    let statuses = [DirectoryStatus::Failed, DirectoryStatus::Lost];
    let has_offline = advise_on_offline_partitions(context, violations, &statuses);

    let failed: Vec<_> =
        context.registered_brokers().filter(|it| has_reported_failure(it)).collect();
    let Some(first) = failed.first() else {
        if !has_offline {
            violations.add_advice_to_restart(brokers_with_lost_replicas(context));
        }
        return;
    };

    let ids: Vec<i32> = failed.iter().map(|broker| broker.id).collect();
    violations.set_faulty_nodes(&ids);
    let brokers = join_examples_with_noun("broker", &ids);
    let summary = if failed.len() == 1 {
        let time = context.format_at(first.log_dirs_record);
        format!("a log directory of {brokers} failed {time}, and its replicas are offline")
    } else {
        format!("log directories of {brokers} have failed, and their replicas are offline")
    };
    violations.set_summary(summary.clone());
    violations.set_summary_if_one(summary);
    if !has_offline {
        let brokers = join_all_with_noun("broker", &ids);
        let restart = format!(
            "check whether the disk is broken or full, fix that, and restart {brokers}. Kafka does \
             not use a failed directory again until then"
        );
        violations.add_fix(Fix::restart(to_node_ids(&ids), restart));
    }
}

fn brokers_with_lost_replicas(context: &Context<'_>) -> Vec<NodeId> {
    let mut ids = BTreeSet::new();
    for partition in PartitionContext::of_each(context, &context.degraded_partitions) {
        ids.extend(partition.replicas_with_dir_status(DirectoryStatus::Lost).map(NodeId));
    }
    Vec::from_iter(ids)
}
