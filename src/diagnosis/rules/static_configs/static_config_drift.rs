use crate::base::problem::{RuleCode, Severity};
use crate::diagnosis::audit::{Check, ConfigDrift, Context, Rule, Summary, Violations};
use crate::model::Id;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "static-config-drift", severity: Severity::Warning },
    title: "Brokers whose configuration files differ from the others",
    summary: Summary::Counted([
        "static config differs from most other brokers",
        "static configs differ from most other brokers",
    ]),
    meaning: "Each broker reports its configuration file when it registers (RegisterBrokerRecord version 5, a draft). \
              Only brokers on the same release are compared. Per-node configs (node.id, listeners, log.dirs, ...) and \
              dynamically overridden ones are ignored.",
    advice: "Align the files and restart the brokers that differ. If all brokers should use one value and the config \
             can be changed at run time, set it as the cluster default with kafka-configs.sh.",
    kafka: "RegisterBrokerRecord, AbstractKafkaConfig",
    messages: &[],
    check: Check::State(check),
};

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let reported = &context.static_configs;
    for (key, drift) in reported.drifts() {
        let ConfigDrift::Brokers(deviations) = drift else {
            continue;
        };
        for deviation in deviations {
            let broker = deviation.broker;
            let own = reported.describe(broker, key, deviation.value);
            let common = reported.describe(broker, key, deviation.common);
            let others = match deviation.common_count {
                1 => "another broker has".to_owned(),
                others => format!("{others} others have"),
            };
            violations.add(
                &Id::StaticConfig(broker, key.to_str().into()),
                context.registration(broker),
                format!("{own}; {others} {common}"),
            );
        }
    }
}
