use crate::audit::{Check, Context, Rule, Summary, Violations};
use crate::model::Id;
use crate::problem::{RuleCode, Severity};
use std::collections::BTreeSet;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "decommissioned-static-voter", severity: Severity::Error },
    title: "Decommissioned controllers among the static voters",
    says: Summary::Counted([
        "decommissioned controller is a static voter",
        "decommissioned controllers are static voters",
    ]),
    meaning: "Each id in controller.quorum.voters of the active controller must have a valid registration. Patched \
              Kafka ignores a decommissioned one, and refuses every upgrade with \"has not registered\", even where \
              stock Kafka accepts it.",
    advice: "Take the id out of controller.quorum.voters on every node, and restart the controllers one by \
             one.",
    kafka: "FeatureControlManager, QuorumFeatures, controller.quorum.voters",
    messages: &["has not registered, and may not support this feature"],
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let voters = &context.members().static_voters;
    let ids: BTreeSet<i32> = voters.ids.iter().copied().collect();
    for (id, marking) in context.marks.present() {
        if ids.contains(&id) {
            hits.add_if_room(|| {
                let (marked, of) = (marking.words(context), voters.source.words());
                let what = format!("{marked}, and a static voter ({of})");
                (Id::Controller(id), Some(marking.since), what)
            });
        }
    }
}
