use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("unavailable-partition", Severity::Error, CHECK, {
    title: "Partitions whose leader is down",
    summary: SummaryTemplate::WithNames(
        "partition", "{has a leader that is|have leaders that are} fenced or unregistered",
    ),
    meaning:
        "Clients are being directed to a broker that does not respond. An active controller elects \
         a new leader as soon as it fences a broker, so either this is transient or there has been \
         no active controller since. The --unavailable-partitions option of kafka-topics.sh counts \
         these along with offline partitions, but OfflinePartitionsCount does not.",
    advice: "Check that there is an active controller. It will elect new leaders automatically.",
    kafka_references:
        "TopicCommand.PartitionDescription.hasUnavailablePartitions, KRaftMetadataCache",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| {
        let leader = partition.state.leader().0;
        let brokers = &partition.context.brokers;
        leader >= 0
            && matches!(brokers.state(leader), BrokerState::Fenced | BrokerState::Unregistered)
    },
    describe: |partition| {
        let leader = partition.context.brokers.describe_ids([partition.state.leader().0]);
        (partition.state.leader_record(), format!("led by broker {leader}"))
    },
    consequences: &[],
    add_fixes: None,
};
