use crate::diagnosis::rules::framework::*;
use crate::kafka::codes::ScramMechanism;
use crate::record::MetadataRecord;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "unusable-scram", severity: Severity::Warning },
    title: "SCRAM credentials that no password fits",
    summary: Summary::Counted("SCRAM credential(s) {fits|fit} no password"),
    meaning: "The stored key and the server key are hashes: 32 bytes with SHA-256, and 64 with SHA-512. With keys of \
              another length the user cannot log in.",
    advice: "Set the password again with kafka-configs.sh.",
    kafka_references: "ScramFormatter, ScramSaslServer.verifyClientProof",
    server_log_messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    for ((mechanism, user), record) in image.scram().iter() {
        let Some(MetadataRecord::UserScramCredential(credential)) = image.records().read(record) else { continue };
        let needed = match ScramMechanism(*mechanism) {
            ScramMechanism::SHA_256 => 32,
            ScramMechanism::SHA_512 => 64,
            _ => continue,
        };
        let lengths = [credential.stored_key.len(), credential.server_key.len()];
        if let Some(length) = lengths.into_iter().find(|length| *length != needed) {
            let detail = format!("a key has {length} bytes instead of {needed}");
            violations.add(Id::Scram(*mechanism, user.clone()), record, detail);
        }
    }
}
