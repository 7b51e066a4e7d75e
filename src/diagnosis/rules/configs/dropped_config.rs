use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{Scope, exact_definition, survives_kafka_replay};

pub(crate) const RULE: Rule = rule!("dropped-config", Severity::Info, Check::State(check), {
    title: "Configs that Kafka 4.2 and later drop",
    summary: SummaryTemplate::WithCount("config(s) {is|are} dropped by Kafka 4.2 and later"),
    meaning:
        "Since 4.2, nodes silently skip unknown topic, group and client metrics configs, and all \
         broker logger configs. These have no effect, and disappear with the next snapshot. Kafka \
         4.0 and 4.1 keep them, but reject any config change to a topic that has an unknown key.",
    advice:
        "Delete the key while the cluster runs 3.9 or earlier; on 4.0 and 4.1 upgrade to 4.2 or \
         later. If Kafka never had the key, look for a typo, or for other software that reads it.",
    kafka_references: "DefaultSupportedConfigChecker, ConfigurationDelta, KAFKA-19851",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (resource, configs) in context.image().configs().iter() {
        let kind = ConfigResourceType(resource.kind);
        for (key, record) in configs.iter().filter(|(key, _)| !survives_kafka_replay(kind, key)) {
            violations.add_lazy(|| {
                let known =
                    Scope::from_resource_type(kind).and_then(|scope| exact_definition(scope, key));
                let detail = match known {
                    Some(known) => format!("gone after {}", known.last_release),
                    None => "Kafka has no such key for this resource".to_owned(),
                };
                (Id::Config(resource.clone(), key.clone()), Some(*record), detail)
            });
        }
    }
    violations.add_fix_per_object("Kafka 3.9 or earlier", delete_config_fix);
    violations.add_fix_when("Kafka 4.0 or 4.1", "upgrade to 4.2 or later");
}
