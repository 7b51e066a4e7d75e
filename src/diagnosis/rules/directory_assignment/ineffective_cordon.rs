use crate::diagnosis::rules::framework::*;
use crate::image::Image;

pub(crate) const CORDON_KEY: &str = "cordoned.log.dirs";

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

pub(crate) fn is_level_too_low(image: &Image) -> bool {
    let level = image.features().metadata_version();
    level.is_some_and(|(level, _)| level < levels::CORDONED_DIRECTORIES)
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    if !is_level_too_low(context.image()) {
        return;
    }
    let level = context.metadata_version();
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
    let entries = cordoned.split(',').map(str::trim_ascii).filter(|entry| !entry.is_empty());
    cordoned == "*" || entries.unique().count() >= log_dir_count
}
