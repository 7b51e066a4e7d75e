use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("removed-directory", Severity::Error, CHECK, {
    title: "Replicas in a log directory that their broker no longer has",
    summary: SummaryTemplate::WithNames(
        "partition",
        "{has a replica in a missing log directory|have replicas in missing log directories}",
    ),
    meaning:
        "The broker registered without the directory that the replica is assigned to. Either the \
         disk failed, or the directory was removed from log.dirs. Brokers treat the replica as \
         offline.",
    advice:
        "Run `kraftlens verify` to compare the broker's registration with its log.dirs and \
         meta.properties files. Then restore the directory, or let the broker report the replica's \
         new location.",
    kafka_references: "DirectoryId.isOnline, BrokerRegistration.directoryIntersection, KIP-858",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| partition.has_dir_status(DirectoryStatus::Removed),
    describe: |partition| {
        let on = partition
            .context
            .brokers
            .describe_ids(partition.replicas_with_dir_status(DirectoryStatus::Removed));
        let detail = match partition.replicas_with_dir_status(DirectoryStatus::Removed).count() {
            1 => format!("on broker {on}, in a log directory that it no longer uses"),
            _ => format!("on brokers {on}, in log directories that they no longer use"),
        };
        (partition.state.last_record(), detail)
    },
    consequences: &[(ConsequenceKind::Offline, |partition| partition.state.is_offline())],
    add_fixes: Some(add_fixes),
};

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    let awaits_refill = |partition: &PartitionContext<'_>| {
        let mut brokers = partition.replicas_with_dir_status(DirectoryStatus::Removed);
        // Once it is up, the broker reports where it has created the replica.
        brokers.all(|id| {
            context.operations.awaits_refill(context, partition.state, id)
                && (context.operations.is_starting(id)
                    || context.was_just_unfenced_after(id, partition.topic.record()))
        })
    };
    if explain_by_refill(context, violations, awaits_refill) {
        return;
    }

    // Kafka: ReplicationControlManager.handleDirectoriesOffline is the only writer of a change to
    // the directories of a registration.
    let failed: Vec<_> = context
        .registered_brokers()
        .filter(|broker| broker.log_dirs_record != broker.registration)
        .collect();
    let Some(first) = failed.first() else {
        return violations.add_fix_for_consequence(
            ConsequenceKind::Offline,
            IF_OFFLINE,
            RESTORE_DISK_FIX,
        );
    };

    let ids: Vec<i32> = failed.iter().map(|broker| broker.id).collect();
    let brokers = join_with_noun("broker", &ids);
    let summary = if failed.len() == 1 {
        let time = context.format_at(first.log_dirs_record);
        format!("a log directory of {brokers} failed {time}, and its replicas are offline")
    } else {
        format!("log directories of {brokers} have failed, and their replicas are offline")
    };
    violations.set_summary(summary.clone());
    violations.set_summary_if_one(summary);
    violations.add_fix(format!(
        "check whether the disk is broken or full, and fix that. Then restart {brokers}, because \
         Kafka does not use a failed directory again until then"
    ));
    if violations.has_consequence(ConsequenceKind::Offline) {
        violations.add_fix_when(IF_OFFLINE, RESTORE_DISK_FIX);
    }
}
