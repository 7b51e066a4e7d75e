use super::shared_broker::name_shared_broker;
use crate::diagnosis::rules::framework::*;
use std::net::IpAddr;

pub(crate) const RULE: Rule = rule!("under-replicated-partition", Severity::Warning, CHECK, {
    title: "Partitions that are under-replicated even though their brokers are up",
    summary: SummaryTemplate::WithNames("partition", "{is|are} under-replicated"),
    meaning:
        "These partitions have fewer in-sync replicas than they should, which makes the next \
         failure more dangerous. Replicas being added by a reassignment are not counted, nor are \
         replicas on brokers that are down (see broker-down).",
    advice:
        "Check the server logs of the lagging broker and the leader. Either the disk or network \
         cannot keep up, or the replica has failed.",
    kafka_references:
        "TopicCommand.PartitionDescription.isUnderReplicated, Partition.isUnderReplicated",
    properties: [Transient, FollowsShutdown, AdviceOnlyInspects],
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| partition.has_lagging_replica(),
    describe: |partition| {
        let missing = partition.context.brokers.describe_ids(partition.out_of_sync_replicas());
        (
            partition.state.isr_record(),
            format!("{}; not in the ISR: {missing}", partition.describe_isr()),
        )
    },
    consequences: &[],
    add_fixes: Some(add_fixes),
};

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    if context.is_before_shutdown {
        let phrase = "{was|were} under-replicated";
        violations.set_summary_template(SummaryTemplate::WithNames("partition", phrase));
    }

    let awaits_refill = |partition: &PartitionContext<'_>| {
        let mut lagging = partition.out_of_sync_replicas();
        lagging.all(|id| context.operations.awaits_refill(context, partition.state, id))
    };
    if explain_by_refill(context, violations, awaits_refill) {
        return;
    }
    note_possible_restarts(context, violations);

    // If no follower at all is in sync, they do not reach their leaders, and no disk is to blame.
    let image = context.image();
    let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    if violations.first_ids().len() < 2 || partitions.any(|partition| partition.isr_count() > 1) {
        return name_shared_broker(context, violations);
    }
    let brokers = image.cluster().brokers().values().filter(|broker| !broker.fenced);
    let mut registrations =
        brokers.filter_map(|broker| image.records().broker_record(broker.registration));
    let is_local =
        |host: &str| host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    violations.add_fix(Fix::inspect(
        if registrations.any(|r| r.end_points.iter().all(|e| is_local(&e.host.to_str()))) {
            "check advertised.listeners, because nothing is replicating. Brokers in separate \
             containers or on separate machines cannot reach each other through localhost"
        } else {
            "check that the brokers can connect and authenticate to each other at their \
             advertised.listeners, because nothing is replicating"
        },
    ));
}

/// A snapshot or a gap hides when a broker came up, so it may not have had the time to catch up.
fn note_possible_restarts(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut ids = BTreeSet::new();
    for broker in context.registered_brokers() {
        if !broker.fenced && context.may_be_recent(broker.fenced_change_record) {
            ids.insert(broker.id);
        }
    }
    if ids.is_empty() {
        return;
    }

    let mut lagging = BTreeSet::new();
    for partition in PartitionContext::of_each(context, &context.degraded_partitions) {
        if partition.has_lagging_replica() {
            lagging.extend(partition.out_of_sync_replicas().filter(|id| ids.contains(id)));
        }
    }
    if !lagging.is_empty() {
        violations.add_note(format!(
            "These files do not show when {} came up. After a restart, this is normal for a few \
             minutes.",
            join_with_noun("broker", &Vec::from_iter(lagging))
        ));
    }
}
