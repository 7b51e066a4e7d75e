use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("decommissioned-static-voter",
    Severity::Error, Check::State(check), {
    title: "Decommissioned controllers that are still static voters",
    summary: SummaryTemplate::WithCount(
        "decommissioned controller(s) {is still a static voter|are still static voters}",
    ),
    meaning:
        "Every ID in the active controller's controller.quorum.voters must have a valid \
         registration. Patched Kafka ignores decommissioned registrations, so it rejects every \
         upgrade with \"has not registered\", even those that stock Kafka would accept.",
    advice:
        "Remove the ID from controller.quorum.voters on every other node. Restart the controllers \
         one at a time, and then the brokers.",
    kafka_references: "FeatureControlManager, QuorumFeatures, controller.quorum.voters",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    // The log has the list of a static quorum.
    let is_dynamic = context.image().quorum().voters().is_some();
    if is_dynamic && context.decommissions.current().next().is_some() {
        context.open_files(NodeSet::Voters, violations);
    }

    let voters = &context.cluster_features().static_voters;
    let mut ids = Vec::new();
    for (id, decommission) in
        context.decommissions.current().filter(|(id, _)| voters.ids.contains(id))
    {
        let source = voters.source.describe();
        let detail = format!(
            "{}, but still a static voter ({source})",
            context.describe_decommission(decommission)
        );
        violations.add(Id::Controller(id), decommission.first_record, detail);
        ids.push(NodeId(id));
    }

    if is_dynamic {
        let remove = |id| vec![context.voter_changes().remove_from_unused_list(id)];
        return violations.add_steps_per_controller(None, remove);
    }
    let restart = Fix::restart(ids, "restart it so that it re-registers");
    violations.add_fix_when("if it is meant to vote", restart);
    add_remove_voter_fixes(context, violations, "if you want to retire it");
}
