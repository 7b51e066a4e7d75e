use crate::audit::{Check, Directory, Rule, Summary};
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "unassigned-directory", severity: Severity::Info },
    title: "Replicas without an assigned log directory",
    says: Summary::Named(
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
        breaks: |case| case.has(Directory::Unassigned),
        tell: |case| {
            let on = case.context.brokers.words(case.replicas_in(Directory::Unassigned));
            (case.partition.last(), format!("unassigned on broker {on}"))
        },
        parts: &[],
        fixes: None,
    },
};
