use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, Context, Rule, Summary, Violations};
use crate::kafka::levels::{LevelText, METADATA_VERSION};
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "no-static-configs", severity: Severity::Info },
    title: "Brokers that do not report their configuration files while others do",
    summary: Summary::Named(
        "broker",
        [
            "does not report its configuration file while others do",
            "do not report their configuration files while others do",
        ],
    ),
    meaning: "They registered below version 5 of RegisterBrokerRecord (a draft), because their software does not \
              know it or because they have not registered since metadata.version allowed it. Only their files say \
              what they run with.",
    advice: "Upgrade or restart them. Until then pass their file with --server-properties to see their effective \
             configs.",
    kafka: "RegisterBrokerRecord",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if context.static_configs.is_empty() {
        return;
    }
    for broker in context.image().cluster().brokers().values() {
        if !context.static_configs.is_reported_by(broker.id) {
            let member = context.members().brokers.get(&broker.id);
            let level = member.map_or(0, |member| member.range(METADATA_VERSION).1);
            let detail = format!("supports metadata.version up to {}", LevelText(level));
            violations.add(&Id::Broker(broker.id), broker.registration, detail);
        }
    }
}
