use crate::audit::{Check, Rule};
use crate::problem::{RuleCode, Severity};

/// A replica that may have what the leader lacks, and what to do with it.
pub(super) const MISSES_ONE: (&str, &str) = (
    "a replica is down",
    "back up these partitions on the stopped brokers before you start them: they truncate to the new leader. Then \
     inform the topic owners; `kraftlens history PATH partition:TOPIC-N` shows when it happened",
);

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "recovering-partition", severity: Severity::Warning },
    title: "Partitions that are recovering from an unclean election",
    says: ["partition is recovering from an unclean election", "partitions are recovering from an unclean election"],
    meaning: "Its leader was elected although it lacked records, and has not yet reported that it has recovered. \
              Records that only other replicas had are lost.",
    advice: "Inform the topic owners: consumers may see the same offsets again with different records. `kraftlens \
             history PATH partition:TOPIC-N` shows when it happened.",
    kafka: "LeaderRecoveryState, PartitionChangeBuilder, KIP-704",
    check: Check::Partitions {
        // The only replica has all that there is.
        breaks: |case| case.partition.is_recovering() && case.partition.replica_count() > 1,
        tell: |case| {
            let leader = case.context.brokers.words([case.partition.leader().0]);
            (case.partition.leader_record(), format!("led by {leader} since the election"))
        },
        parts: &[(MISSES_ONE.0, |case| case.missing().any(|id| case.context.brokers.is_down(id)))],
    },
};
