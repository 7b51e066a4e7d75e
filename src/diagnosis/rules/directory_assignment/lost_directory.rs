use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("lost-directory", Severity::Error, CHECK, {
    title: "Replicas in a failed log directory",
    summary: SummaryTemplate::WithNames(
        "partition",
        "{has a replica in a failed log directory|have replicas in failed log directories}",
    ),
    meaning:
        "The broker reported the directory as failed (the reserved ID LOST) and cannot serve these \
         replicas. They stay offline until the directory is restored or they are reassigned.",
    advice:
        "Repair or replace the disk and restart the broker, which then fetches any lost replicas \
         from their leaders. Alternatively, move them to other brokers with \
         kafka-reassign-partitions.sh.",
    kafka_references:
        "DirectoryId.LOST, ReplicationControlManager.handleAssignReplicasToDirs, KIP-858",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| partition.has_dir_status(DirectoryStatus::Lost),
    describe: |partition| {
        let on = partition
            .context
            .brokers
            .describe_ids(partition.replicas_with_dir_status(DirectoryStatus::Lost));
        (partition.state.last_record(), format!("its directory is lost on broker {on}"))
    },
    consequences: &[(ConsequenceKind::Offline, |partition| partition.state.is_offline())],
    add_fixes: Some(|_, violations| {
        violations.add_fix_for_consequence(ConsequenceKind::Offline, IF_OFFLINE, RESTORE_DISK_FIX)
    }),
};
