use crate::diagnosis::rules::framework::*;
use crate::kafka::levels::METADATA_VERSION;
use itertools::Itertools as _;

pub(crate) const RULE: Rule = rule!("removable-controller",
    Severity::Warning, Check::State(check), {
    title: "Decommissioned controllers whose registration can be removed",
    summary: SummaryTemplate::WithNames(
        "controller", "{is|are} decommissioned but still registered",
    ),
    meaning:
        "Since metadata.version 4.4-IV2, a controller can be unregistered. Until it is, stock \
         Kafka refuses any upgrade that this controller does not support.",
    advice:
        "Unregister the controller. In a static quorum, first remove its ID from \
         controller.quorum.voters on every node.",
    kafka_references: "UnregisterControllerRecord, KIP-1312",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if !can_unregister_controllers(context) {
        return;
    }
    for (id, decommission) in context.decommissions.current() {
        violations.add(
            Id::Controller(id),
            decommission.first_record,
            context.describe_decommission(decommission),
        );
    }
    if let Ok((id, decommission)) = context.decommissions.current().exactly_one() {
        let name = format!("controller {id}");
        violations.set_summary_if_one(format!("{name} is still registered"));
        violations.set_standalone_summary(format!("{name} is decommissioned but still registered"));
        let time = context.format_at(decommission.first_record);
        violations.set_explanation(format!(
            "It was decommissioned {time}{}.",
            describe_effect(context, id)
        ));
    }
    if context.decommissions.current().any(|(id, _)| may_be_static_voter(context, id)) {
        violations.add_fix("remove the ID from controller.quorum.voters on every node");
    }
    if context.image().quorum().voters().is_some() {
        add_remove_voter_fixes(context, violations, "while it is a voter");
    }
    violations.add_fix_per_object(None, |id| retire_controller_fix(context, id));
}

/// The end of the sentence about a decommission: what the registration still does.
fn describe_effect(context: &Context<'_>, id: i32) -> &'static str {
    match context.cluster_features().controllers.get(&id) {
        Some(controller) if !controller.has_unbounded_ranges() => {
            let (_, max) = controller.supported_range(METADATA_VERSION);
            if max > context.metadata_version() {
                ", but could block later upgrades unless Kafka is patched"
            } else {
                ", but blocks upgrades unless Kafka is patched"
            }
        }
        _ => "",
    }
}
