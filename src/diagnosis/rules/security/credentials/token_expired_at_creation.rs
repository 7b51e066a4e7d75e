use crate::base::ids::Timestamp;
use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("token-expired-at-creation",
    Severity::Warning, Check::State(check), {
    title: "Delegation tokens that expired before they were issued",
    summary: SummaryTemplate::WithCount(
        "delegation token(s) expired before {it was|they were} issued",
    ),
    meaning:
        "These tokens could never be used. Either the requested lifetime was too short or \
         negative, or the controllers' clocks are skewed.",
    advice:
        "Check the controllers' clocks, and compare delegation.token.expiry.time.ms with \
         delegation.token.max.lifetime.ms on each one. Then recreate the token with \
         kafka-delegation-tokens.sh.",
    kafka_references: "DelegationTokenControlManager.createDelegationToken, KAFKA-17315",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    for (id, &record) in image.delegation_tokens() {
        let Some(MetadataRecord::DelegationToken(token)) = image.records().read(record) else {
            continue;
        };
        let end = token.max_timestamp.min(token.expiration_timestamp);
        if end <= token.issue_timestamp {
            let detail = format!(
                "issued {}, expired {}",
                HumanTime(Timestamp(token.issue_timestamp)),
                HumanTime(Timestamp(end))
            );
            violations.add(Id::Token(id.clone()), record, detail);
        }
    }
}
