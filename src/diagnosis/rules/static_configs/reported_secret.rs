use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "reported-secret", severity: Severity::Warning },
    title: "Secrets among the static configs that brokers report",
    summary: Summary::Counted([
        "secret is among the static configs that brokers report",
        "secrets are among the static configs that brokers report",
    ]),
    meaning: "A broker must report a sensitive config without its value. This one did not, so the secret is in the \
              metadata log and the snapshots of every node, and in their backups. Secrets in a file given with \
              --server-properties are no problem.",
    advice: "Find out which build or plugin reports the value, and stop that first. Then change the secret, because \
             the old records keep it.",
    kafka: "RegisterBrokerRecord, KIP-1326",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (broker, key) in context.static_configs.secrets() {
        violations.add(
            &Id::StaticConfig(broker, key.to_str().into()),
            context.registration(broker),
            "reported with its value",
        );
    }
}
