use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::ScramMechanism;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "unknown-scram-mechanism", severity: Severity::Warning },
    title: "SCRAM credentials with an unknown mechanism",
    summary: Summary::Counted("SCRAM credential(s) {has an|have} unknown mechanism(s)"),
    meaning: "Nobody can log in with them, and no tool lists them. A broker that starts stops reading credentials at \
              the first of them, so other users cannot log in there either. The next snapshot writes the mechanism as \
              0, which merges a user's unknown credentials.",
    advice: "Set the password again with kafka-configs.sh, using SCRAM-SHA-256 or SCRAM-SHA-512. Nothing removes the \
             old credential.",
    kafka_references: "ScramMechanism.fromType, ScramImage, ScramPublisher",
    server_log_messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (&(mechanism, ref user), record) in context.image().scram().iter() {
        if ScramMechanism(mechanism).name().is_none() {
            let key = Id::Scram(mechanism, user.clone());
            violations.add(key, record, format!("mechanism {mechanism}"));
        }
    }
}
