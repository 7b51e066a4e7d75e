use crate::base::problem::{Fix, RuleCode, Severity};
use crate::diagnosis::audit::fixes::retire_controller;
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::kafka::levels::CONTROLLERS_UNREGISTER;
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "removable-controller", severity: Severity::Warning },
    title: "Decommissioned controllers whose registration can be removed",
    summary: Summary::Named(
        "controller",
        ["is decommissioned but still registered", "are decommissioned but still registered"],
    ),
    meaning: "From metadata.version 4.4-IV2 (33) on a registration can be deleted. Until that is done, stock Kafka \
              checks whether this controller supports the next level.",
    advice: "Take the id out of controller.quorum.voters on every node, then unregister the controller.",
    kafka: "UnregisterControllerRecord, KIP-1312",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let level = context.members().metadata_version;
    if level.is_none_or(|level| level < CONTROLLERS_UNREGISTER) {
        return;
    }
    for (id, decommission) in context.decommissions.current() {
        violations.add(&Id::Controller(id), decommission.since, decommission.describe(context));
    }
    violations.add_fix(Fix::new("take the id out of controller.quorum.voters on every node"));
    violations.fix_each(None, |id| retire_controller(context, id));
}
