use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("other-distribution", Severity::Info, Check::State(check), {
    title: "A cluster that runs Confluent Server or AutoMQ",
    summary: SummaryTemplate::WithCount("cluster(s) {runs|run} another distribution of Kafka"),
    meaning:
        "This distribution has its own features, configs and record types. kraftlens lists its \
         records but does not apply them, and skips the checks that depend on the releases and \
         configs of Apache Kafka. Apache Kafka would fail to start on this log.",
    advice: "No action is needed as long as the cluster stays on this distribution.",
    kafka_references: "MetadataRecordSerde",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if let Some((distribution, name, record)) = context.image().features().distribution() {
        let unknown =
            context.state.defects().counts().filter(|(code, ..)| *code == Code::UnknownRecordType);
        let unknown = unknown.map(|(.., count)| count).sum();
        let detail =
            format!("{} of its own types", counted(Thousands(unknown), "record", "records"));
        violations.set_summary_if_one(format!(
            "this cluster runs {distribution}, whose own records are not applied"
        ));
        violations.add(Id::Feature(name.clone()), record, detail);
    }
}
