use crate::base::problem::{Fix, RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, MissingReplicaCause, Rule, Summary, Violations};
use std::net::IpAddr;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "under-replicated-partition", severity: Severity::Warning },
    title: "Partitions with replicas that are out of sync though their brokers are up",
    summary: Summary::Named("partition", ["has replicas that are out of sync", "have replicas that are out of sync"]),
    meaning: "They have fewer complete copies than they should, so the next failure is more dangerous. Replicas that \
              a reassignment adds do not count, nor do those on brokers that are down: see broker-down.",
    advice: "Check the server logs of the lagging broker and of the leader: the disk or the network does not keep up, \
             or the replica failed.",
    kafka: "TopicCommand.PartitionDescription.isUnderReplicated, Partition.isUnderReplicated",
    messages: &[],
    check: Check::Partitions {
        is_violated: |partition| {
            !partition.state.is_offline() && partition.missing_cause() == MissingReplicaCause::Other
        },
        describe: |partition| {
            let missing = partition.context.brokers.describe_ids(partition.out_of_sync());
            let replica_count = partition.state.replica_count();
            let detail = format!("{} of {replica_count} in sync, without {missing}", partition.isr_count());
            (partition.state.isr_record(), detail)
        },
        categories: &[],
        fixes: Some(fixes),
    },
};

/// If no follower at all is in sync, they do not reach their leaders, and no disk is to blame.
fn fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    if violations.first_ids().len() < 2 || partitions.any(|partition| partition.isr_count() > 1) {
        return;
    }
    let brokers = image.cluster().brokers().values().filter(|broker| !broker.fenced);
    let mut registrations = brokers.filter_map(|broker| image.records().broker(broker.registration));
    let is_local = |host: &str| host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    violations.add_fix(Fix::new(if registrations.any(|r| r.end_points.iter().all(|e| is_local(&e.host.to_str()))) {
        "nothing replicates: check advertised.listeners. In separate containers or machines, localhost does not lead \
         to the leader"
    } else {
        "nothing replicates: check that the brokers reach each other at their advertised.listeners, and can log in"
    }));
}
