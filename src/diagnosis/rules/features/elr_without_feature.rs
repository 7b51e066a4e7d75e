use crate::diagnosis::rules::framework::*;
use crate::kafka::admin_commands::UpgradeType;

pub(crate) const RULE: Rule = rule!("elr-without-feature", Severity::Warning, CHECK, {
    title: "Eligible leader replicas while the feature is disabled",
    summary: SummaryTemplate::WithNames(
        "partition", "{has|have} eligible leader replicas even though the feature is disabled",
    ),
    meaning:
        "With eligible.leader.replicas.version 0, the next snapshot omits the ELR lists. Nodes \
         that start from that snapshot no longer know which replicas can become leader without \
         data loss, while the other nodes still do.",
    advice:
        "Get the replicas back into the ISR before any controller restarts, or re-enable the \
         feature.",
    kafka_references: "PartitionRegistration.toRecord, FeaturesImage.isElrEnabled, KIP-966",
});

const CHECK: Check = Check::Partitions {
    is_violated: |PartitionContext { view, context, .. }| {
        !(view.elr.is_empty() && view.last_known_elr.is_empty() || context.elr_enabled)
    },
    describe: |partition| {
        let detail = format!(
            "ELR {:?}, last known ELR {:?}",
            partition.view.elr, partition.view.last_known_elr
        );
        (partition.state.last_record(), detail)
    },
    consequences: &[],
    add_fixes: Some(add_fixes),
};

fn add_fixes(context: &Context<'_>, violations: &mut Violations<'_>) {
    // Checked with Kafka 4.4.0: the node hangs at level 20, and comes up once the level is 23.
    if context.cluster_features().metadata_version.is_some_and(|level| level < levels::ELR) {
        violations.set_severity(Severity::Error);
        violations.set_kafka_behavior(
            "The active controller resigns whenever such a partition changes, because it cannot \
             write the ELR.",
        );
        let brokers = broker_ids(context.image());
        let stop = "make sure that all nodes run Kafka 4.0 or later, and shut down the brokers";
        violations.add_fix(Fix::stop(Downtime::Together, brokers.clone(), stop));
        violations
            .add_fix(format!("upgrade metadata.version to {}", MetadataVersionText(levels::ELR)));
        return violations.add_fix(Fix::start(brokers, "start the brokers again"));
    }
    let upgrade =
        AdminCommand::UpdateFeatures(UpgradeType::Upgrade, vec![(ELR_VERSION.to_owned(), 1)]);
    violations.add_fix("get the replicas back into the ISR before any controller restarts");
    violations.add_fix(
        Fix::new("re-enable the feature")
            .when("if that is not possible")
            .command(context.admin_command(upgrade)),
    );
}
