use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, DirectoryStatus, Rule, Summary};

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "unassigned-directory", severity: Severity::Info },
    title: "Replicas without an assigned log directory",
    summary: Summary::Named(
        "partition",
        ["has a replica without a log directory", "have replicas without a log directory"],
    ),
    meaning: "The controller placed the replica and the broker has not reported a directory yet (the reserved id \
              UNASSIGNED). This normally takes seconds. If it persists, the broker never created the replica.",
    advice: "Nothing while brokers start or topics are created. If it lasts, look for failed \
              AssignReplicasToDirs requests in the log of the broker.",
    kafka: "DirectoryId.UNASSIGNED, AssignmentsManager, KIP-858",
    messages: &[],
    check: Check::Partitions {
        is_violated: |partition| partition.has_replica_in(DirectoryStatus::Unassigned),
        describe: |partition| {
            let on = partition.context.brokers.describe_ids(partition.replicas_in(DirectoryStatus::Unassigned));
            (partition.state.last(), format!("unassigned on broker {on}"))
        },
        categories: &[],
        fixes: None,
    },
};
