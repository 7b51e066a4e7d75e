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
            1 => format!("on broker {on}, which has no such directory"),
            _ => format!("on brokers {on}, which have no such directories"),
        };
        (partition.state.last_record(), detail)
    },
    consequences: &[(ConsequenceKind::Offline, |partition| partition.state.is_offline())],
    add_fixes: Some(|_, violations| {
        violations.add_fix_for_consequence(ConsequenceKind::Offline, IF_OFFLINE, RESTORE_DISK_FIX)
    }),
};
