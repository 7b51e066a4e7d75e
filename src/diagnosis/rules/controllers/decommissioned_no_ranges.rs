use crate::base::problem::{Fix, RuleCode, Severity};
use crate::diagnosis::audit::fixes::retire_controller;
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "decommissioned-no-ranges", severity: Severity::Warning },
    title: "Decommissioned controllers without feature ranges",
    summary: Summary::Counted([
        "decommissioned controller lists no supported features",
        "decommissioned controllers list no supported features",
    ]),
    meaning: "No known patch writes the feature __decommissioned_controller alone: it keeps the ranges of the \
              others, or opens them. Kafka reads a feature that is not listed as 0 to 0, so this registration \
              blocks every upgrade while stock Kafka leads.",
    advice: "Let only patched controllers lead while you upgrade. Or start the controller once, so that it registers \
             again, and decommission it with a patched Kafka.",
    kafka: "FeatureControlManager, QuorumFeatures, KAFKA-20395",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let controllers = &context.members().controllers;
    for (id, decommission) in context.decommissions.current() {
        let member = controllers.get(&id).filter(|m| m.ranges.is_empty());
        if let Some(member) = member {
            let record = member.registration;
            violations.add_lazy(|| (Id::Controller(id), record, decommission.describe(context)));
        }
    }
    violations.add_fix(Fix::new("let only patched controllers lead while you upgrade, or start the controller once"));
    violations.fix_each("once it has registered again", |id| retire_controller(context, id));
}
