use crate::audit::{Check, Directory, Rule};
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "migrating-directory", severity: Severity::Info },
    title: "Replicas that predate directory ids",
    says: [
        "partition has a replica that predates directory ids",
        "partitions have replicas that predate directory ids",
    ],
    meaning: "From metadata.version 3.7-IV2 on each broker reports the directory of its replicas. These still have \
              the reserved id MIGRATING: the broker has not come up since, or has a single directory and never had \
              to report it.",
    advice: "Nothing, unless the broker has several log directories: then restart it once all run 3.7 or \
              later.",
    kafka: "DirectoryId.MIGRATING, KIP-858",
    check: Check::Partitions {
        breaks: |case| case.context.places_directories() && case.has(Directory::Migrating),
        tell: |case| {
            let on = case.context.brokers.words(case.replicas_in(Directory::Migrating));
            (case.partition.last(), format!("not reported by broker {on}"))
        },
        parts: &[],
    },
};
