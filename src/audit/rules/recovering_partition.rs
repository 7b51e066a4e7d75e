use crate::audit::{Check, Context, Rule};
use crate::image::{Partition, Topic};
use crate::problem::{RuleCode, Severity};

/// Label and advice for a stopped replica that may have records the leader lacks.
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
        breaks: |case| is_reported(case.context, case.topic, case.partition),
        tell: |case| {
            let leader = case.context.brokers.words([case.partition.leader().0]);
            (case.partition.leader_record(), format!("led by {leader} since the election"))
        },
        parts: &[(MISSES_ONE.0, |case| case.missing().any(|id| case.context.brokers.is_down(id)))],
    },
};

/// A single replica loses nothing. A leader that has just restarted may be the previous one: unclean-election checks
/// that.
pub(super) fn is_reported(context: &Context<'_>, topic: &Topic, partition: &Partition) -> bool {
    partition.is_recovering()
        && partition.replica_count() > 1
        && !context.came_up_after(partition.leader().0, topic.record())
}
