use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("removed-directory", Severity::Error, CHECK, {
    title: "Replicas in a log directory that their broker does not have",
    summary: SummaryTemplate::WithNames(
        "partition",
        "{has a replica in a log directory|have replicas in log directories} that {its broker \
         does|their brokers do} not have",
    ),
    meaning:
        "The broker registered without the directory that the replica is assigned to: the disk \
         failed, or was taken out of log.dirs. For brokers the replica is offline.",
    advice: "Compare log.dirs and the meta.properties of the broker's disks with its registration \
         (`kraftlens verify` does it), and bring the directory back, or let the broker report \
         where the replica is now.",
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
        violations.add_fix_for_consequence(ConsequenceKind::Offline, RESTORE_DISK_FIX)
    }),
};
