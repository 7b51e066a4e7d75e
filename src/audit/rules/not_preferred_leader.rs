use crate::audit::{Check, Rule};
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "not-preferred-leader", severity: Severity::Info },
    title: "Partitions that are not led by their preferred replica",
    says: ["partition is not led by its preferred replica", "partitions are not led by their preferred replica"],
    meaning: "The first replica is the preferred leader, which balances the load. After restarts others lead until \
              the controller moves leadership back. This is PreferredReplicaImbalanceCount: partitions without a \
              leader count too.",
    advice: "Nothing, if auto.leader.rebalance.enable is on: it rebalances once a broker exceeds \
             leader.imbalance.per.broker.percentage. Otherwise run kafka-leader-election.sh --election-type preferred.",
    kafka: "ControllerMetadataMetrics, PartitionRegistration.hasPreferredLeader",
    check: Check::Partitions {
        breaks: |case| !case.partition.has_preferred_leader(),
        tell: |case| {
            let preferred = case.view.replicas.first();
            let preferred = case.context.brokers.words(preferred);
            let what = match case.partition.leader().0 {
                -1 => format!("no leader; {preferred} is preferred"),
                leader => format!("led by {leader}; {preferred} is preferred"),
            };
            (case.partition.leader_record(), what)
        },
        parts: &[("offline", |case| case.partition.is_offline())],
    },
};
