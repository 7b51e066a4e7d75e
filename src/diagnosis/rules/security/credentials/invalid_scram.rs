use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::ScramMechanism;

pub(crate) const RULE: Rule = rule!("invalid-scram", Severity::Warning, Check::State(check), {
    title: "Weak or unusable SCRAM credentials",
    summary: SummaryTemplate::WithCount("SCRAM credential(s) {is|are} weak or unusable"),
    meaning:
        "Kafka requires at least 4096 iterations. With fewer, passwords are easier to crack from a \
         copy of this log. Keys must be 32 bytes for SHA-256 and 64 bytes for SHA-512, or no \
         password can match. A credential with an unknown mechanism cannot be used, and no tool \
         lists it. On startup, a broker stops loading credentials at the first unknown mechanism, \
         so other users cannot authenticate to it either. The next snapshot writes the mechanism \
         as 0, which merges all of a user's unknown credentials.",
    advice:
        "Reset the password with kafka-configs.sh, using SCRAM-SHA-256 or SCRAM-SHA-512 and at \
         least 4096 iterations. There is no way to remove a credential with an unknown mechanism.",
    kafka_references:
        "ScramMechanism, ScramControlManager, ScramSaslServer.verifyClientProof, ScramImage, \
         ScramPublisher",
    properties: [ReadsCredentials],
});

/// Kafka's minimum iteration count for both mechanisms.
const MIN_ITERATIONS: i32 = 4096;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    for ((mechanism, user), &record) in image.scram() {
        let Some(MetadataRecord::UserScramCredential(credential)) = image.records().read(record)
        else {
            continue;
        };
        let wrong_length = |needed: usize| {
            let length = [credential.stored_key.len(), credential.server_key.len()]
                .into_iter()
                .find(|n| *n != needed)?;
            Some(format!(
                "a key has {length} bytes instead of {needed}, so no password can match it"
            ))
        };
        let unusable = match ScramMechanism(*mechanism) {
            ScramMechanism::SHA_256 => wrong_length(32),
            ScramMechanism::SHA_512 => wrong_length(64),
            _ => Some(format!("mechanism {mechanism} is unknown")),
        };
        let weak = (credential.iterations < MIN_ITERATIONS)
            .then(|| format!("only {} iterations", credential.iterations));
        if let Some(detail) = unusable.into_iter().chain(weak).reduce(|a, b| format!("{a}; {b}")) {
            violations.add(Id::Scram(*mechanism, user.clone()), record, detail);
        }
    }
}
