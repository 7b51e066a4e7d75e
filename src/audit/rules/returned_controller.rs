use crate::audit::fixes::retire_controller;
use crate::audit::{Check, Context, Rule, Summary, Violations};
use crate::model::Id;
use crate::problem::{Fix, RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "returned-controller", severity: Severity::Info },
    title: "Controllers that came back after they were decommissioned",
    says: Summary::Counted([
        "decommissioned controller has registered again",
        "decommissioned controllers have registered again",
    ]),
    meaning: "A controller that was decommissioned started again. Its new registration counts again when an upgrade \
              is decided.",
    advice: "If that was not intended, stop it, take the id out of controller.quorum.voters and decommission it \
             again; from metadata.version 4.4-IV2 on unregister it.",
    kafka: "ClusterControlManager.registerController, KAFKA-20395",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    for (id, marking) in context.marks.iter() {
        // Unregistration is the expected end of a decommission.
        let Some(end) = marking.end.filter(|end| context.image().records().controller(*end).is_some()) else {
            continue;
        };
        let what = format!("{}, cleared {} by its registration", marking.words(context), context.at(end));
        hits.add(&Id::Controller(id), end, what);
    }
    let when = "if that was not intended";
    hits.fix(Fix::new("stop it, and take its id out of controller.quorum.voters").when(when));
    hits.fix_each(when, |id| retire_controller(context, id));
}
