use crate::diagnosis::rules::framework::*;

const CORDONED: Key<Vec<String>> = Key::of_node("cordoned.log.dirs");
pub(crate) const CORDON_KEY: &str = CORDONED.name;

pub(crate) const RULE: Rule = rule!("ineffective-cordon", Severity::Warning, Check::State(check), {
    title: "Cordoned log directories that still receive new replicas",
    summary: SummaryTemplate::WithNames(
        "broker", "{has|have} a cordoned.log.dirs setting that has no effect",
    ),
    meaning:
        "Brokers only report cordoned.log.dirs to the controller with metadata.version 4.3-IV0 or \
         later. Below that level, a broker whose log directories are all cordoned still gets new \
         replicas. A broker that has another directory puts them there, and is not reported.",
    advice:
        "Upgrade metadata.version to 4.3-IV0 or later, or move new replicas manually until the \
         broker is removed.",
    kafka_references:
        "BrokerLifecycleManager, MetadataVersion.isCordonedLogDirsSupported, KIP-1066",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let Some((level, _)) = context.image().features().metadata_version() else { return };
    if level >= levels::CORDONED_DIRECTORIES {
        return;
    }

    context.open_broker_configs(violations);
    for broker in context.registered_brokers() {
        if let Some(setting) = context.configs.broker_settings(broker.id, CORDON_KEY).first()
            && let Some(value) = context.redacted_value(setting)
            && covers_all_log_dirs(context, broker, &value)
        {
            let detail = format!(
                "{CORDON_KEY}={value}, but metadata.version is {}",
                MetadataVersionText(level)
            );
            violations.add(Id::Broker(broker.id), setting.record, detail);
        }
    }
}

/// Kafka accepts only entries of log.dirs, so it is enough to count them.
fn covers_all_log_dirs(context: &Context<'_>, broker: &Broker, cordoned: &str) -> bool {
    let view = context.image().broker_view(broker);
    let log_dir_count = view.map_or(0, |view| view.log_dirs.len()).max(1);
    let entries = CORDONED.parse(cordoned).unwrap_or_default();
    cordoned == "*" || entries.iter().unique().count() >= log_dir_count
}
