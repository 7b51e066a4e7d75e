use crate::diagnosis::rules::framework::*;

const CORDON_KEY: &str = "cordoned.log.dirs";

pub(crate) const RULE: Rule = rule!("ineffective-cordon", Severity::Warning, Check::State(check), {
    title: "Cordoned log directories that still receive new replicas",
    summary: SummaryTemplate::WithNames(
        "broker", "{has|have} a cordoned.log.dirs setting that has no effect",
    ),
    meaning:
        "Brokers only report cordoned.log.dirs to the controller with metadata.version 4.3-IV0 or \
         later. Below that level, new replicas are still placed in the directory that you are \
         trying to drain.",
    advice:
        "Upgrade metadata.version to 4.3-IV0 or later, or move new replicas manually until the \
         directory is removed from log.dirs.",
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
            let detail = format!(
                "{CORDON_KEY}={value}, but metadata.version is {}",
                MetadataVersionText(level)
            );
            violations.add(Id::Broker(broker.id), record, detail);
        }
    }
}
