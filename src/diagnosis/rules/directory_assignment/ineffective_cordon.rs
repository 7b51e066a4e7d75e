use crate::diagnosis::rules::framework::*;

const CORDON_KEY: &str = "cordoned.log.dirs";

pub(crate) const RULE: Rule = rule!("ineffective-cordon", Severity::Warning, Check::State(check), {
    title: "Cordoned log directories that still take replicas",
    summary: SummaryTemplate::WithNames(
        "broker", "{cordons|cordon} log directories without effect",
    ),
    meaning:
        "Brokers report cordoned.log.dirs to the controller from metadata.version 4.3-IV0 on. \
         Below that it keeps placing new replicas on the directory that somebody wants to empty.",
    advice:
        "Raise metadata.version to 4.3-IV0 or later, or move new replicas by hand until the \
         directory is taken out of log.dirs.",
    kafka_references:
        "BrokerLifecycleManager, MetadataVersion.isCordonedLogDirsSupported, KIP-1066",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let level = context.image().features().metadata_version();
    let Some((level, _)) = level.filter(|(level, _)| *level < levels::CORDONED_DIRECTORIES) else {
        return;
    };
    for broker in context.registered_brokers() {
        if let Some((Some(value), record)) = context.redacted_broker_config(broker.id, CORDON_KEY)
            && !value.is_empty()
        {
            let detail =
                format!("{CORDON_KEY}={value}, at metadata.version {}", MetadataVersionText(level));
            violations.add(Id::Broker(broker.id), record, detail);
        }
    }
}
