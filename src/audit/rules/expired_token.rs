use crate::audit::{Check, Context, Rule, Violations};
use crate::ids::Timestamp;
use crate::model::Id;
use crate::problem::{RuleCode, Severity};
use crate::record::MetadataRecord;
use crate::text::Utc;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "expired-token", severity: Severity::Info },
    title: "Delegation tokens that have expired",
    says: ["delegation token has expired", "delegation tokens have expired"],
    meaning: "Nobody can log in with them. The active controller removes them once an hour. Expiry is checked against \
              the time of the last record, or --now.",
    advice: "Nothing. If they stay while a controller runs, see whether delegation.token.secret.key is set on \
             every controller.",
    kafka: "DelegationTokenControlManager.sweepExpiredDelegationTokens",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let (image, now) = (context.image(), context.now());
    for (id, at) in image.tokens().iter() {
        let Some(MetadataRecord::DelegationToken(token)) = image.records().read(at) else {
            continue;
        };
        let end = token.max_timestamp.min(token.expiration_timestamp);
        if end < now.0 {
            let what = format!("since {}, of {}", Utc(Timestamp(end)), token.owner);
            hits.add(&Id::Token(id.clone()), at, what);
        }
    }
}
