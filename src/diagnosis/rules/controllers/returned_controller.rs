use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("returned-controller", Severity::Info, Check::State(check), {
    title: "Controllers that came back after being decommissioned",
    summary: SummaryTemplate::WithCount("decommissioned controller(s) {has|have} re-registered"),
    meaning:
        "A decommissioned controller was started again, and is not a voter. Kafka takes its new \
         registration into account when it validates an upgrade.",
    advice:
        "Check whether this was intended. If not, stop the controller, and decommission it again. \
         With metadata.version 4.4-IV2 or later, unregister it instead.",
    kafka_references: "ClusterControlManager.registerController, KAFKA-20295",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // For a voter, registering again is the cure.
    let voters = context.cluster_features().all_voters();
    for (id, decommission) in context.decommissions.iter() {
        let is_registered = context.image().cluster().controllers().contains_key(&id);
        if let Some(end) = decommission.ended_by
            && is_registered
            && !voters.contains(&id)
        {
            let began = context.describe_decommission(decommission);
            let detail = format!("{began}, then re-registered {}", context.format_at(end));
            violations.add(Id::Controller(id), end, detail);
        }
    }
    add_retire_controller_fixes(context, violations, "if that was not intended");
}
