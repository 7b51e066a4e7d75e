use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-controller",
    Severity::Info, Check::State(check), {
    title: "Decommissioned controllers",
    summary: SummaryTemplate::WithNames("controller", "{is|are} decommissioned"),
    meaning:
        "The controller's registration lists the feature __decommissioned_controller. Patched \
         Kafka writes this marker because registrations cannot be removed below metadata.version \
         4.4-IV2 (33). Patched Kafka ignores the controller when it validates an upgrade, but \
         stock Kafka still checks its supported features.",
    advice:
        "In a static quorum, remove the ID from controller.quorum.voters on every node. To delete \
         the registration, upgrade metadata.version to 4.4-IV2 and unregister the controller.",
    kafka_references: "KAFKA-20395, KIP-1312, FeatureControlManager, QuorumFeatures",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // From this level on, removable-controller reports it.
    if can_unregister_controllers(context) {
        return;
    }
    // A decommissioned voter is a separate error with different advice.
    let voters = context.cluster_features().all_voters();
    for (id, decommission) in context.decommissions.current().filter(|(id, _)| !voters.contains(id))
    {
        violations.add(
            Id::Controller(id),
            decommission.first_record,
            context.describe_decommission(decommission),
        );
    }
    if context.image().quorum().voters().is_some() {
        violations.add_fix(
            "to delete the registration, upgrade metadata.version to 4.4-IV2 and unregister the \
             controller",
        );
    }
}
