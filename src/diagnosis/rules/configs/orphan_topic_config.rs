use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("orphan-topic-config", Severity::Warning, Check::State(check), {
    title: "Configs for topics that do not exist",
    summary: SummaryTemplate::WithCount(
        "config(s) {belongs to a topic that does|belong to topics that do} not exist",
    ),
    meaning:
        "Kafka deletes a topic's configs along with the topic, unless the topic was created, \
         configured and deleted in a single batch. A new topic with the same name would inherit \
         these configs.",
    advice: "Create a topic with that name, then delete either the topic or its configs.",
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
                    "" => "the topic name is empty, and topics have no default entity",
                    _ => "the topic does not exist",
                };
                let key = Id::Config(resource.clone(), key.clone());
                (key, Some(*record), detail.to_owned())
            });
        }
    }
    violations.add_fix("create a topic with that name, then delete it");
    violations.add_fix_per_object("if you want to keep the new topic", delete_config_fix);
}
