use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, ConfigDrift, Context, Rule, Summary, Violations};
use crate::kafka::levels::LevelText;
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "static-config-by-release", severity: Severity::Info },
    title: "Static configs that differ between Kafka releases",
    summary: Summary::Counted([
        "config differs only between brokers on different releases",
        "configs differ only between brokers on different releases",
    ]),
    meaning: "Brokers on the same release agree, so the difference comes from the software, usually a new default. A \
              broker's release is inferred from the highest metadata.version it supports.",
    advice: "Nothing, if you are in the middle of an upgrade. If a value must not change, set it in server.properties.",
    kafka: "RegisterBrokerRecord, AbstractKafkaConfig",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let reported = &context.static_configs;
    for (key, drift) in reported.drifts() {
        let ConfigDrift::Releases(releases) = drift else {
            continue;
        };
        let Some(&(newest, ..)) = releases.last() else {
            continue;
        };
        let value = releases.iter().map(|&(broker, level, value)| {
            let value = reported.describe(broker, key, value);
            format!("{value} on brokers up to {}", LevelText(level))
        });
        let value: Vec<String> = value.collect();
        let key = Id::StaticConfig(newest, key.to_str().into());
        violations.add(&key, context.registration(newest), value.join(", "));
    }
}
