use crate::audit::{Check, Context, Rule, Violations};
use crate::kafka::secrets::REDACTED;
use crate::model::Id;
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "shadowed-static-config", severity: Severity::Info },
    title: "Static configs that a dynamic config overrides",
    says: ["static config is overridden by a dynamic config", "static configs are overridden by dynamic configs"],
    meaning: "A dynamic config overrides server.properties, even after a restart, so editing the file has no effect. \
              Reported when the file's value is neither Kafka's default nor what most other brokers use.",
    advice: "Keep one of the two. To make the file apply again, run kafka-configs.sh --alter --entity-type brokers \
             --entity-name N --delete-config KEY. For the cluster default, use --entity-default instead of the name.",
    kafka: "DynamicBrokerConfig, RegisterBrokerRecord",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let reported = &context.reported;
    for shadowed in reported.shadowed(context.image()) {
        let (broker, key) = (shadowed.broker, shadowed.key);
        let file = reported.words(broker, key, shadowed.file);
        let value = shadowed.value.as_deref().unwrap_or(REDACTED);
        let by = if shadowed.own { "its dynamic config" } else { "the dynamic cluster default" };
        hits.add(
            &Id::StaticConfig(broker, key.to_str().into()),
            context.registration(broker),
            format!("{file}; the effective value is {value}, {by}"),
        );
    }
}
