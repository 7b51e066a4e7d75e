use crate::audit::{Check, Rule};
use crate::kafka::features::ELR_VERSION;
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "elr-without-feature", severity: Severity::Warning },
    title: "Eligible leader replicas while the feature is off",
    says: [
        "partition has eligible leader replicas, but the feature is off",
        "partitions have eligible leader replicas, but the feature is off",
    ],
    meaning: "With eligible.leader.replicas.version 0 the next snapshot leaves these lists out: nodes that start \
              from it do not know who may lead without loss, others still do.",
    advice: "Bring the partitions back into their ISR before a controller restarts, or turn the feature on again \
             with kafka-features.sh upgrade --feature eligible.leader.replicas.version=1.",
    kafka: "PartitionRegistration.toRecord, FeaturesImage.isElrEnabled, KIP-966",
    check: Check::Partitions {
        breaks: |case| {
            let (elr, last) = (case.view.elr, case.view.last_known_elr);
            !(elr.is_empty() && last.is_empty()) && case.context.image().features().level(ELR_VERSION) < 1
        },
        tell: |case| {
            let what = format!("eligible {:?}, last known {:?}", case.view.elr, case.view.last_known_elr);
            (case.partition.last(), what)
        },
        parts: &[],
    },
};
