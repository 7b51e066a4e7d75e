use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::kafka::levels::CONTROLLERS_UNREGISTER;
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "decommissioned-controller", severity: Severity::Info },
    title: "Controllers that are decommissioned",
    summary: Summary::Named("controller", ["is decommissioned", "are decommissioned"]),
    meaning: "Its registration lists the feature __decommissioned_controller, which a patched Kafka writes because \
              nothing removes a registration below metadata.version 4.4-IV2 (33). Patched Kafka ignores the \
              controller when it decides on an upgrade; stock Kafka still checks what it supports.",
    advice: "Take the id out of controller.quorum.voters on every node. To delete the registration, raise \
             metadata.version to 4.4-IV2 and unregister the controller.",
    kafka: "KAFKA-20395, KIP-1312, FeatureControlManager, QuorumFeatures",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let level = context.members().metadata_version;
    if level.is_some_and(|level| level >= CONTROLLERS_UNREGISTER) {
        // Reported by removable-controller.
        return;
    }
    let voters = context.members().voters();
    for (id, decommission) in context.decommissions.current() {
        // A decommissioned voter is a separate error with different advice.
        if !voters.contains(&id) {
            violations.add_lazy(|| (Id::Controller(id), Some(decommission.since), decommission.describe(context)));
        }
    }
}
