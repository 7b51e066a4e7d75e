use crate::audit::{Check, Rule, Standing, Summary};
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "unavailable-partition", severity: Severity::Error },
    title: "Partitions whose leader is down",
    says: Summary::Named(
        "partition",
        ["is led by a broker that is fenced or not registered", "are led by brokers that are fenced or not registered"],
    ),
    meaning: "Clients are sent to a broker that does not answer. A running controller elects another leader as soon \
              as it fences a broker, so this is either transient, or no controller has been active since. \
              kafka-topics --unavailable-partitions counts these together with partitions without a leader; \
              OfflinePartitionsCount leaves them out.",
    advice: "Check that a controller is active. It elects new leaders automatically.",
    kafka: "TopicCommand.PartitionDescription.hasUnavailablePartitions, KRaftMetadataCache",
    messages: &[],
    check: Check::Partitions {
        breaks: |case| {
            let leader = case.partition.leader().0;
            let dead = || match case.context.brokers.standing(leader) {
                Standing::Fenced => true,
                // Its registration may be among the records that are missing.
                Standing::Unregistered => case.context.missing.is_none(),
                _ => false,
            };
            leader >= 0 && dead()
        },
        tell: |case| {
            let leader = case.context.brokers.words([case.partition.leader().0]);
            (case.partition.leader_record(), format!("led by broker {leader}"))
        },
        parts: &[],
        fixes: None,
    },
};
