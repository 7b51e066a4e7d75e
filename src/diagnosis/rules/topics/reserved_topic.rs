use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("reserved-topic", Severity::Warning, Check::State(check), {
    title: "A topic with the same name as the metadata log",
    summary: SummaryTemplate::WithNames("topic", "{has|have} the same name as the metadata log"),
    meaning:
        "A client created a topic named __cluster_metadata, which Kafka 3.3 and earlier allowed. \
         Its partition would need the same directory as the metadata log, so it can never hold \
         data.",
    advice:
        "Find out which client creates the topic. Once it no longer does, \
         delete the topic with kafka-topics.sh. This does \
         not touch the directory. Do not delete, move or rename __cluster_metadata-0 manually.",
    kafka_references: "Topic.CLUSTER_METADATA_TOPIC_NAME",
    properties: [OfMetadataLogDir],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    for topic in context.image().topics().all_with_name("__cluster_metadata") {
        let detail = format!("ID {}, created {}", topic.id(), context.format_at(topic.record()));
        violations.add(Id::Topic(topic.id()), topic.record(), detail);
    }
    violations.identify_by(());
    let delete = context.admin_command(AdminCommand::DeleteTopic("__cluster_metadata".to_owned()));
    violations.add_fix(
        Fix::new(
            "find out which client creates the topic, and delete it. This does not touch the \
             directory",
        )
        .command(delete),
    );
    violations.add_fix("do not delete, move or rename __cluster_metadata-0 manually");
}
