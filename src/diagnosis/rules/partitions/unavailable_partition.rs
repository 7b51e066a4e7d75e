use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("unavailable-partition", Severity::Error, CHECK, {
    title: "Partitions whose leader is down",
    summary: SummaryTemplate::WithNames(
        "partition",
        "{is|are} led by {a broker|brokers} that {is|are} fenced or not registered",
    ),
    meaning:
        "Clients are sent to a broker that does not answer. A running controller elects another \
         leader as soon as it fences a broker, so this is either transient, or no controller has \
         been active since. kafka-topics --unavailable-partitions counts these together with \
         partitions without a leader; OfflinePartitionsCount leaves them out.",
    advice: "Check that a controller is active. It elects new leaders automatically.",
    kafka_references:
        "TopicCommand.PartitionDescription.hasUnavailablePartitions, KRaftMetadataCache",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| {
        let leader = partition.state.leader().0;
        let dead = || match partition.context.brokers.state(leader) {
            BrokerState::Fenced => true,
            // Its registration may be among the records that are missing.
            BrokerState::Unregistered => partition.context.missing_records_defect.is_none(),
            _ => false,
        };
        leader >= 0 && dead()
    },
    describe: |partition| {
        let leader = partition.context.brokers.describe_ids([partition.state.leader().0]);
        (partition.state.leader_record(), format!("led by broker {leader}"))
    },
    consequences: &[],
    add_fixes: None,
};
