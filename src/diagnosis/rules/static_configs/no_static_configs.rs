use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("no-static-configs", Severity::Info, Check::State(check), {
    title: "Brokers that do not report their configuration files while others do",
    summary: SummaryTemplate::WithNames(
        "broker", "{does|do} not report {its|their} configuration file(s) while others do",
    ),
    meaning:
        "They registered below version 5 of RegisterBrokerRecord (a draft), because their \
         software does not know it or because they have not registered since metadata.version \
         allowed it. Only their files say what they run with.",
    advice:
        "Upgrade or restart them. Until then pass their file with --server-properties to see \
         their effective configs.",
    kafka_references: "RegisterBrokerRecord",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let reports = |id: i32| context.broker_reported_configs.reported_static_configs(id).is_some();
    if !context.registered_brokers().any(|broker| reports(broker.id)) {
        return;
    }
    for broker in context.registered_brokers().filter(|broker| !reports(broker.id)) {
        let level = MetadataVersionText(context.brokers.max_metadata_version(broker.id));
        violations.add(
            Id::Broker(broker.id),
            broker.registration,
            format!("supports metadata.version up to {level}"),
        );
    }
}
