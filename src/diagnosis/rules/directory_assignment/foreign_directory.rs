use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("foreign-directory", Severity::Error, CHECK, {
    title: "Replicas in a log directory of another broker",
    summary: SummaryTemplate::WithNames(
        "partition",
        "{has a replica in a log directory|have replicas in log directories} of {another \
         broker|other brokers}",
    ),
    meaning:
        "The replica's directory id is registered by a different broker. A disk was moved or \
         copied between nodes.",
    advice:
        "Give each log directory to one node only. Move the disk back to its node, or format it \
         again so that it gets a new id.",
    kafka_references: "ClusterControlManager.registerBroker, DirectoryId, KIP-858",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| partition.has_dir_status(DirectoryStatus::OnOtherBroker),
    describe: |partition| {
        let on = partition
            .context
            .brokers
            .describe_ids(partition.replicas_with_dir_status(DirectoryStatus::OnOtherBroker));
        (partition.state.last_record(), format!("on broker {on}, in another broker's directory"))
    },
    consequences: &[],
    add_fixes: None,
};
