use crate::audit::{Check, Context, Lacks, Rule, Summary, Violations};
use crate::problem::{Fix, RuleCode, Severity};
use std::net::IpAddr;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "under-replicated-partition", severity: Severity::Warning },
    title: "Partitions with replicas that are out of sync though their brokers are up",
    says: Summary::Named("partition", ["has replicas that are out of sync", "have replicas that are out of sync"]),
    meaning: "They have fewer complete copies than they should, so the next failure is more dangerous. Replicas that \
              a reassignment adds do not count, nor do those on brokers that are down: see broker-down.",
    advice: "Check the server logs of the lagging broker and of the leader: the disk or the network does not keep up, \
             or the replica failed.",
    kafka: "TopicCommand.PartitionDescription.isUnderReplicated, Partition.isUnderReplicated",
    messages: &[],
    check: Check::Partitions {
        breaks: |case| !case.partition.is_offline() && case.lacks() == Lacks::Other,
        tell: |case| {
            let missing = case.context.brokers.words(case.missing());
            let of = case.partition.replica_count();
            let what = format!("{} of {of} in sync, without {missing}", case.isr());
            (case.partition.isr_record(), what)
        },
        parts: &[],
        fixes: Some(fixes),
    },
};

/// If no follower at all is in sync, they do not reach their leaders, and no disk is to blame.
fn fixes(context: &Context<'_>, hits: &mut Violations<'_>) {
    let image = context.image();
    let mut partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    if hits.ids().len() < 2 || partitions.any(|partition| partition.isr_count() > 1) {
        return;
    }
    let brokers = image.cluster().brokers().values().filter(|broker| !broker.fenced);
    let mut registrations = brokers.filter_map(|broker| image.records().broker(broker.registration));
    let is_local = |host: &str| host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    hits.fix(Fix::new(if registrations.any(|r| r.end_points.iter().all(|e| is_local(&e.host.to_str()))) {
        "nothing replicates: check advertised.listeners. In separate containers or machines, localhost does not lead \
         to the leader"
    } else {
        "nothing replicates: check that the brokers reach each other at their advertised.listeners, and can log in"
    }));
}
