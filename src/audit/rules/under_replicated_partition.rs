use crate::audit::{Check, Lacks, Rule, Summary};
use crate::problem::{RuleCode, Severity};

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
        fixes: None,
    },
};
