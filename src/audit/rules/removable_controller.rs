use crate::audit::{Check, Context, Rule, Violations};
use crate::kafka::levels::CONTROLLERS_UNREGISTER;
use crate::model::Id;
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "removable-controller", severity: Severity::Warning },
    title: "Decommissioned controllers whose registration can be removed",
    says: ["controller is decommissioned but still registered", "controllers are decommissioned but still registered"],
    meaning: "From metadata.version 4.4-IV2 (33) on a registration can be deleted. Until that is done, stock Kafka \
              checks whether this controller supports the next level.",
    advice: "Take the id out of controller.quorum.voters on every node, then remove the registration with \
             kafka-cluster.sh unregister-controller --id N.",
    kafka: "UnregisterControllerRecord, KIP-1312",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let level = context.members().metadata_version;
    if level.is_none_or(|level| level < CONTROLLERS_UNREGISTER) {
        return;
    }
    for (id, marking) in context.marks.present() {
        let what =
            format!("{}; remove it with kafka-cluster.sh unregister-controller --id {id}", marking.words(context));
        hits.add(&Id::Controller(id), marking.since, what);
    }
}
