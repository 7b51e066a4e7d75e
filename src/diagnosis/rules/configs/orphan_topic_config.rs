use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("orphan-topic-config", Severity::Warning, Check::State(check), {
    title: "Configs of topics that do not exist",
    summary: SummaryTemplate::WithCount(
        "config(s) {belongs to a topic that does|belong to topics that do} not exist",
    ),
    meaning:
        "Kafka deletes a topic's configs with the topic, unless it was created, configured and \
         deleted in one batch. A later topic with the same name inherits these configs.",
    advice: "Create a topic of that name and delete it again, or create it and delete the configs.",
    kafka_references: "ConfigurationsDelta.replay(RemoveTopicRecord)",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    for (resource, configs) in image.configs().iter() {
        if resource.kind != ConfigResourceType::TOPIC.0
            || image.topics().by_name(&resource.name).is_some()
        {
            continue;
        }
        for (key, record) in configs.iter() {
            violations.add_lazy(|| {
                let detail = match &*resource.name {
                    "" => "empty topic name: topics have no default entity",
                    _ => "no such topic",
                };
                let key = Id::Config(resource.clone(), key.clone());
                (key, Some(*record), detail.to_owned())
            });
        }
    }
    violations.add_fix("create a topic of that name and delete it again");
    violations.add_fix_per_object("if you keep the new topic", delete_config_fix);
}
