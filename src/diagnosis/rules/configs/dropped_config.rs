use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{Scope, exact_definition, survives_kafka_replay};
use crate::kafka::releases::Release;

pub(crate) const RULE: Rule = rule!("dropped-config", Severity::Info, Check::State(check), {
    title: "Configs that Kafka 4.2 and later drop",
    summary: SummaryTemplate::WithCount("config(s) {is|are} dropped by Kafka 4.2 and later"),
    meaning:
        "Kafka 4.2 and later silently skip unknown topic, group and client metrics configs, as \
         well as all broker logger configs. These configs have no effect and disappear with the \
         next snapshot. Kafka 4.0 and 4.1 keep them, but reject any config change that would leave \
         one on a topic.",
    advice:
        "No action is needed unless Kafka 4.0 or 4.1 rejects a config change. If it does, delete \
         all of that topic's unknown keys in a single command, provided that no other software \
         reads them.",
    kafka_references: "DefaultSupportedConfigChecker, ConfigurationDelta, KAFKA-19851",
    properties: [ApacheKafkaOnly],
});

/// Raises the alarm if the controllers are known to run a release that minds such keys.
// Kafka: before 4.2, the controller validates all configs of a topic at each change (KAFKA-19851).
fn warn_of_frozen_topics(context: &Context<'_>, violations: &mut Violations<'_>) {
    let cluster = context.cluster_features();
    let Some(release) = cluster.active_controller.release else { return };
    if cluster.is_controller_release_unknown()
        || !(Release::new(4, 0)..Release::new(4, 2)).contains(&release)
    {
        return;
    }

    // Apache Kafka would not have accepted a key that it never had. So that is a sign of other
    // software, unless the operator names the release.
    let is_apache_kafka = context.overrides.active_controller_release.is_some();
    let is_refused = |key: &str| {
        !survives_kafka_replay(ConfigResourceType::TOPIC, key)
            && (is_apache_kafka || exact_definition(Scope::Topic, key).is_some())
    };

    let mut topics = Vec::new();
    for (resource, configs) in context.image().configs().iter() {
        let kind = ConfigResourceType(resource.kind);
        if kind == ConfigResourceType::TOPIC && configs.keys().any(|key| is_refused(key)) {
            topics.push(&resource.name);
        }
    }
    if !topics.is_empty() {
        violations.set_severity(Severity::Warning);
        violations.set_summary(format!(
            "Kafka {release} rejects config changes to {} because of a key it no longer supports",
            join_examples_with_noun("topic", &topics)
        ));
        violations.add_fix_per_object(None, |id| delete_dropped_keys_fix(context, id));
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for (resource, configs) in context.image().configs().iter() {
        let kind = ConfigResourceType(resource.kind);
        for (key, record) in configs.iter().filter(|(key, _)| !survives_kafka_replay(kind, key)) {
            violations.add_lazy(|| {
                let known =
                    Scope::from_resource_type(kind).and_then(|scope| exact_definition(scope, key));
                let detail = match known {
                    Some(known) => format!("removed after Kafka {}", known.last_release),
                    None => "not a valid key for this resource type".to_owned(),
                };
                (Id::Config(resource.clone(), key.clone()), Some(*record), detail)
            });
        }
    }
    warn_of_frozen_topics(context, violations);
}

/// Deletes all dropped keys of a config's resource, since Kafka validates what would be left.
// Checked with Kafka 4.0.0: it accepts the deletion of a key that it does not know.
fn delete_dropped_keys_fix(context: &Context<'_>, id: &Id) -> Option<(String, AdminCommand)> {
    let Id::Config(resource, key) = id else { return None };
    let (mut action, AdminCommand::AlterConfigs(mut change)) = delete_config_fix(id)? else {
        return None;
    };

    let kind = ConfigResourceType(resource.kind);
    let keys = context.image().configs().get(resource)?.keys();
    let dropped = keys.filter(|key| !survives_kafka_replay(kind, key));
    change.delete = dropped.map(|key| key.to_string()).collect();

    // Other software may depend on a key that Apache Kafka never had.
    let was_known = |key: &String| exact_definition(Scope::Topic, key).is_some();
    if kind == ConfigResourceType::TOPIC && !change.delete.iter().all(was_known) {
        return None;
    }

    // The command for the first key covers the others.
    let (first, others) = change.delete.split_first()?;
    if **first != **key {
        return None;
    }
    if !others.is_empty() {
        action = format!("{action}, together with {}", join_and(others));
    }
    Some((action, AdminCommand::AlterConfigs(change)))
}
