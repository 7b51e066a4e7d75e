use crate::diagnosis::rules::framework::*;
use std::net::IpAddr;

pub(crate) const RULE: Rule = rule!("under-replicated-partition", Severity::Warning, CHECK, {
    title: "Partitions with replicas that are out of sync though their brokers are up",
    summary: SummaryTemplate::WithNames("partition", "{has|have} replicas that are out of sync"),
    meaning:
        "They have fewer complete copies than they should, so the next failure is more \
         dangerous. Replicas that a reassignment adds do not count, nor do those on brokers that \
         are down: see broker-down.",
    advice:
        "Check the server logs of the lagging broker and of the leader: the disk or the network \
         does not keep up, or the replica failed.",
    kafka_references:
        "TopicCommand.PartitionDescription.isUnderReplicated, Partition.isUnderReplicated",
});

const CHECK: Check = Check::Partitions {
    is_violated: |partition| {
        !partition.state.is_offline()
            && partition.degradation_cause() == DegradationCause::Unexplained
    },
    describe: |partition| {
        let missing = partition.context.brokers.describe_ids(partition.out_of_sync_replicas());
        (partition.state.isr_record(), format!("{}, without {missing}", partition.describe_isr()))
    },
    consequences: &[],
    add_fixes: Some(add_fixes),
};

/// If no follower at all is in sync, they do not reach their leaders, and no disk is to blame.
fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    if violations.first_ids().len() < 2 || partitions.any(|partition| partition.isr_count() > 1) {
        return;
    }
    let brokers = image.cluster().brokers().values().filter(|broker| !broker.fenced);
    let mut registrations =
        brokers.filter_map(|broker| image.records().broker_record(broker.registration));
    let is_local =
        |host: &str| host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    violations.add_fix(
        if registrations.any(|r| r.end_points.iter().all(|e| is_local(&e.host.to_str()))) {
            "nothing replicates: check advertised.listeners. In separate containers or machines, \
         localhost does not lead to the leader"
        } else {
            "nothing replicates: check that the brokers reach each other at their \
         advertised.listeners, and can log in"
        },
    );
}
