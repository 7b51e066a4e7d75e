use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("recovering-partition", Severity::Warning, CHECK, {
    title: "Partitions that are recovering from an unclean election",
    summary: SummaryTemplate::WithNames(
        "partition", "{is|are} recovering from an unclean election",
    ),
    meaning:
        "Its leader was elected although it lacked records, and has not yet reported that it has \
         recovered. Records that only other replicas had are lost.",
    advice:
        "Inform the topic owners: consumers may see the same offsets again with different records.",
    kafka_references: "LeaderRecoveryState, PartitionChangeBuilder, KIP-704",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| is_lossy_recovery(partition.context, partition.topic, partition.state),
    describe: |partition| {
        let leader = partition.context.brokers.describe_ids([partition.state.leader().0]);
        (partition.state.leader_record(), format!("led by {leader} since the election"))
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
    let back_up = "back up these partitions on the stopped brokers before you start them: they \
         truncate to the new leader";
    violations.add_fix_for_consequence(ConsequenceKind::ReplicaDown, back_up);
    let history = violations.first_ids().first().map(|first| context.history_command(first));
    violations
        .add_fix(Fix::new("see when it happened, and inform the topic owners").command(history));
}
