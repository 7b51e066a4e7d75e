use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("confluent-server", Severity::Info, Check::State(check), {
    title: "A cluster that runs Confluent Server",
    summary: SummaryTemplate::WithCount("cluster(s) {runs|run} Confluent Server"),
    meaning:
        "Confluent Server has its own features and record types. kraftlens shows these records but \
         cannot interpret them. Apache Kafka would fail to start on this log.",
    advice: "No action is needed as long as the cluster stays on Confluent Server.",
    kafka_references: "MetadataRecordSerde",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if let Some((name, record)) = context.image().features().confluent_feature() {
        let unknown =
            context.state.defects().counts().filter(|(code, ..)| *code == Code::UnknownRecordType);
        let unknown = unknown.map(|(.., count)| count).sum();
        let detail = format!(
            "{} of Confluent-specific types",
            counted(Thousands(unknown), "record", "records")
        );
        violations.set_summary_if_one("this cluster runs Confluent Server");
        violations.add(Id::Feature(name.clone()), record, detail);
    }
}
