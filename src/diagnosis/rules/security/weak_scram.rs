use crate::diagnosis::rules::framework::*;
use crate::record::MetadataRecord;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "weak-scram", severity: Severity::Warning },
    title: "SCRAM credentials with few iterations",
    summary: Summary::Counted("SCRAM credential(s) {has|have} fewer than 4096 iterations"),
    meaning: "The fewer iterations, the faster passwords are guessed from a copy of this log. Kafka accepts none \
              below 4096, so something else wrote them.",
    advice: "Set the password again with kafka-configs.sh, with 4096 iterations or more.",
    kafka_references: "ScramMechanism.minIterations, ScramControlManager",
    server_log_messages: &[],
    check: Check::State(check),
};

/// Kafka's minimum iteration count for both mechanisms.
const MIN_ITERATIONS: i32 = 4096;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    for ((mechanism, user), record) in image.scram().iter() {
        let Some(MetadataRecord::UserScramCredential(credential)) = image.records().read(record) else {
            continue;
        };
        if credential.iterations < MIN_ITERATIONS {
            let detail = format!("{} iterations", credential.iterations);
            violations.add(Id::Scram(*mechanism, user.clone()), record, detail);
        }
    }
}
