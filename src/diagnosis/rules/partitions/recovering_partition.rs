use crate::diagnosis::rules::framework::*;
use crate::model::availability::ElectionLoss;

pub(crate) const RULE: Rule = rule!("recovering-partition", Severity::Warning, CHECK, {
    title: "Partitions that are recovering from an unclean election",
    summary: SummaryTemplate::WithNames(
        "partition", "{is|are} recovering from an unclean election",
    ),
    meaning:
        "The new leader was elected even though it was not in the ISR, and it has not yet \
         reported that it has recovered. Any messages that existed only on other replicas are \
         lost.",
    advice:
        "Notify the topic owners, because consumers may see different messages at offsets they \
         have already read.",
    kafka_references: "LeaderRecoveryState, PartitionChangeBuilder, KIP-704",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| {
        ElectionLoss::cannot_be_ruled_out(partition.state, partition.context.image().records())
    },
    describe: |partition| {
        let leader = partition.context.brokers.describe_ids([partition.state.leader().0]);
        let mut detail = format!("led by broker {leader} since the election");
        if partition.state.is_offline() {
            detail = "it has lost its leader again since the election".to_owned();
        }
        let loss = ElectionLoss::of(partition.state, partition.context.image().records());
        if loss == Some(ElectionLoss::Unknown) {
            detail += "; these files do not show whether messages were lost";
        }
        (partition.state.leader_record(), detail)
    },
    consequences: &[(ConsequenceKind::ReplicaDown, |partition| {
        partition.out_of_sync_replicas().any(|id| partition.context.brokers.is_down(id))
    })],
    add_fixes: Some(add_fixes),
};

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    // A snapshot looks the same if the last leader was elected again, as after most crashes.
    let image = context.image();
    let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    let is_unclean =
        |partition| ElectionLoss::of(partition, image.records()) == Some(ElectionLoss::Possible);
    if !violations.first_ids().is_empty() && !partitions.any(is_unclean) {
        violations.set_severity(Severity::Info);
        violations.set_summary_template(SummaryTemplate::WithNames(
            "partition",
            "{is|are} recovering from an election that may have been unclean",
        ));
    } else {
        violations.set_summary_ending(", so messages may be lost".to_owned());
    }

    advise_backup_after_unclean_election(context, violations);
    let history = violations.first_ids().first().map(|first| context.history_command(first));
    violations.add_fix(
        Fix::inspect("check when it happened, and notify the topic owners").command(history),
    );
}
