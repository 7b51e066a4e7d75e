use crate::audit::{Check, Context, Drift, Rule, Summary, Violations};
use crate::model::Id;
use crate::problem::{RuleCode, Severity};

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "static-config-drift", severity: Severity::Warning },
    title: "Brokers whose configuration files differ from the others",
    says: Summary::Counted([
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

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let reported = &context.reported;
    for (key, drift) in reported.drifts() {
        let Drift::Brokers(off) = drift else {
            continue;
        };
        for deviation in off {
            let broker = deviation.broker;
            let own = reported.words(broker, key, deviation.says);
            let common = reported.words(broker, key, deviation.common);
            let others = match deviation.others {
                1 => "another broker has".to_owned(),
                others => format!("{others} others have"),
            };
            hits.add(
                &Id::StaticConfig(broker, key.to_str().into()),
                context.registration(broker),
                format!("{own}; {others} {common}"),
            );
        }
    }
}
