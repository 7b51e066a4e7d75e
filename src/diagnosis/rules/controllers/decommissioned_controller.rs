use crate::diagnosis::rules::framework::*;
use crate::model::nodes::feature_update::find_blocked_upgrades;
use std::cell::LazyCell;

pub(crate) const RULE: Rule = rule!("decommissioned-controller",
    Severity::Warning, Check::State(check), {
    title: "Decommissioned controllers that are still registered",
    summary: SummaryTemplate::WithNames(
        "controller", "{is|are} decommissioned but still registered",
    ),
    meaning:
        "Patched Kafka marks a retired controller with the feature __decommissioned_controller, \
         and ignores it when it validates an upgrade. Stock Kafka still checks its supported \
         features. This is only a note until the registration can be removed, unless it lists no \
         features and so blocks every upgrade on stock Kafka.",
    advice:
        "Upgrade metadata.version to 4.4-IV2, and then unregister the controller.",
    kafka_references: "KAFKA-20295, KIP-1312, FeatureControlManager, UnregisterControllerRecord",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // A decommissioned voter is a separate error with different advice.
    let voters = context.cluster_features().all_voters();
    let blocked = LazyCell::new(|| find_blocked_upgrades(context.cluster_features()));
    let describe_effect = |id: i32| {
        let effect = blocked.get(&id).and_then(|upgrades| upgrades.describe());
        effect.map(|effect| format!(", but {effect}")).unwrap_or_default()
    };

    let mut retired = Vec::new();
    for (id, decommission) in context.decommissions.current() {
        if !voters.contains(&id) {
            let detail = context.describe_decommission(decommission) + &describe_effect(id);
            violations.add(Id::Controller(id), decommission.first_record, detail);
            retired.push((id, decommission));
        }
    }

    if let [(id, decommission)] = retired[..] {
        let name = format!("controller {id}");
        violations.set_summary_if_one(format!("{name} is decommissioned but still registered"));
        let time = context.format_at(decommission.first_record);
        let effect = describe_effect(id);
        violations.set_explanation(format!("It was decommissioned {time}{effect}."));
    }

    if can_unregister_controllers(context) {
        add_retire_controller_fixes(context, violations, None);
    } else if retired.iter().any(|(id, _)| lists_no_features(context, *id)) {
        violations.add_fix(
            "make sure the active controller runs patched Kafka during an upgrade. For stock \
             Kafka, `kraftlens preflight` has the steps",
        );
    } else {
        violations.set_severity(Severity::Info);
        violations
            .add_fix_when("once metadata.version is 4.4-IV2 or later", "unregister the controller");
    }
}

fn lists_no_features(context: &Context<'_>, id: i32) -> bool {
    let controller = context.cluster_features().controllers.get(&id);
    controller.is_some_and(|controller| controller.supported_ranges.is_empty())
}
