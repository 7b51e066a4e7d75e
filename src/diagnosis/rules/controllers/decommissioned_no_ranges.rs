use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-no-ranges",
    Severity::Warning, Check::State(check), {
    title: "Decommissioned controllers without feature ranges",
    summary: SummaryTemplate::WithCount(
        "decommissioned controller(s) {lists|list} no supported features",
    ),
    meaning:
        "Every known patch keeps or widens the other feature ranges when it adds \
         __decommissioned_controller. Kafka treats an unlisted feature as supported only at level \
         0, so this registration blocks every upgrade while the active controller runs stock \
         Kafka.",
    advice:
        "Make sure the active controller runs patched Kafka during the upgrade. If this controller \
         re-registers, decommission it again with patched Kafka.",
    kafka_references: "FeatureControlManager, QuorumFeatures, KAFKA-20395",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let controllers = &context.cluster_features().controllers;
    for (id, decommission) in context.decommissions.current() {
        if let Some(node) = controllers.get(&id).filter(|node| node.supported_ranges.is_empty()) {
            violations.add(
                Id::Controller(id),
                node.registration,
                context.describe_decommission(decommission),
            );
        }
    }
    violations.add_fix(
        "make sure the active controller runs patched Kafka during the upgrade, or let this \
         controller re-register",
    );
    violations
        .add_fix_per_object("once it has re-registered", |id| retire_controller_fix(context, id));
}
