use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("recovering-partition", Severity::Warning, CHECK, {
    title: "Partitions that are recovering from an unclean election",
    summary: SummaryTemplate::WithNames(
        "partition", "{is|are} recovering from an unclean election",
    ),
    meaning:
        "The new leader was elected even though it was missing messages, and it has not yet \
         reported that it has recovered. Messages that existed only on other replicas are lost.",
    advice:
        "Notify the topic owners, because consumers may see different messages at offsets they \
         have already read.",
    kafka_references: "LeaderRecoveryState, PartitionChangeBuilder, KIP-704",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| is_lossy_recovery(partition.context, partition.topic, partition.state),
    describe: |partition| {
        let leader = partition.context.brokers.describe_ids([partition.state.leader().0]);
        (partition.state.leader_record(), format!("led by broker {leader} since the election"))
    },
    consequences: &[(ConsequenceKind::ReplicaDown, |partition| {
        partition.out_of_sync_replicas().any(|id| partition.context.brokers.is_down(id))
    })],
    add_fixes: Some(add_fixes),
};

/// A single replica loses nothing. A leader that has just restarted may be the previous one:
/// unclean-election checks that.
pub(super) fn is_lossy_recovery(
    context: &Context<'_>,
    topic: &Topic,
    partition: &Partition,
) -> bool {
    partition.is_recovering()
        && partition.replica_count() > 1
        && !context.was_just_unfenced_after(partition.leader().0, topic.record())
}

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    let back_up = "back up these partitions on the stopped brokers before you start them, because \
         they would truncate their logs to match the new leader";
    violations.add_fix_for_consequence(
        ConsequenceKind::ReplicaDown,
        "if a replica is down",
        back_up,
    );
    let history = violations.first_ids().first().map(|first| context.history_command(first));
    violations
        .add_fix(Fix::new("check when it happened, and notify the topic owners").command(history));
}
