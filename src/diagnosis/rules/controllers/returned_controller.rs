use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("returned-controller", Severity::Info, Check::State(check), {
    title: "Controllers that came back after being decommissioned",
    summary: SummaryTemplate::WithCount("decommissioned controller(s) {has|have} re-registered"),
    meaning:
        "A decommissioned controller was started again. Kafka takes its new registration into \
         account when it validates an upgrade.",
    advice:
        "Check whether this was intended. If not, stop the controller, make sure it is not a \
         voter, and decommission it again. With metadata.version 4.4-IV2 or later, unregister it \
         instead.",
    kafka_references: "ClusterControlManager.registerController, KAFKA-20295",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (id, decommission) in context.decommissions.iter() {
        // Unregistration is the expected end of a decommission.
        let Some(end) = decommission
            .ended_by
            .filter(|end| context.image().records().controller_record(*end).is_some())
        else {
            continue;
        };
        let began = context.describe_decommission(decommission);
        let cleared = context.format_at(end);
        violations.add(Id::Controller(id), end, format!("{began}, then re-registered {cleared}"));
    }
    let when = "if that was not intended";
    if context.image().quorum().voters().is_some() {
        add_remove_voter_fixes(context, violations, when);
    }
    if context.decommissions.iter().any(|(id, _)| may_be_static_voter(context, id)) {
        violations.add_fix_when(when, "stop it and remove its ID from controller.quorum.voters");
    } else {
        violations.add_fix_when(when, "stop it");
    }
    violations.add_fix_per_object(when, |id| retire_controller_fix(context, id));
}
