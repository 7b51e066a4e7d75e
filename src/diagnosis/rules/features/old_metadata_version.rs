use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("old-metadata-version",
    Severity::Warning, Check::State(check), {
    title: "A metadata.version that is too old for Kafka 4.x, or for several log directories",
    summary: SummaryTemplate::WithCount("metadata.version(s) {is|are} too old"),
    meaning:
        "Kafka 4.0 and later require metadata.version 3.3-IV3 (7) or later. With an older version, \
         every node fails to start. A broker with several log directories needs 3.7-IV2 (17). \
         Below that, the controller cannot tell which partitions are on a disk that has failed.",
    advice: "Upgrade metadata.version while still on Kafka 3.x, before moving to 4.x.",
    kafka_references: "MetadataVersion.MINIMUM_VERSION, KIP-858",
    properties: [ApacheKafkaOnly, RefusedByRelease],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let level = context.image().features().metadata_version();
    if let Some((level, record)) = level.filter(|(level, _)| *level < levels::MIN_LEVEL_FOR_4X) {
        let release = context.overrides.active_controller_release;
        if release.is_some_and(|release| level < levels::lowest_supported_level(release)) {
            violations.set_severity(Severity::Error);
        }
        let version = MetadataVersionText(level);
        violations.set_summary_if_one(format!(
            "Kafka 4.x would fail to start with metadata.version {version}"
        ));
        let detail = format!("{version} {}", context.format_since(record));
        violations.add(Id::Feature(METADATA_VERSION.into()), record, detail);
        let upgrade = context
            .admin_command(AdminCommand::UpgradeMetadataVersion { release: "3.9".to_owned() });
        violations.add_fix(
            Fix::new(
                "upgrade metadata.version while all nodes are on Kafka 3.9, before moving to 4.x",
            )
            .command(upgrade),
        );
    } else if let Some((level, record)) =
        level.filter(|(level, _)| *level < levels::DIRECTORY_ASSIGNMENT)
    {
        check_log_dirs(context, level, record, violations);
    }
}

// Kafka: KafkaConfig.validateWithMetadataVersion logs an error, and the broker keeps running.
fn check_log_dirs(
    context: &Context<'_>,
    level: i16,
    record: RecordRef,
    violations: &mut Violations<'_>,
) {
    let mut ids = Vec::new();
    for (id, file) in context.open_configs(NodeSet::Brokers, violations) {
        if file.is_broker_with_several_log_dirs() {
            ids.push(id);
        }
    }
    if ids.is_empty() {
        return;
    }

    let version = MetadataVersionText(level);
    let brokers = join_with_noun("broker", &ids);
    violations.set_summary_if_one(format!(
        "metadata.version {version} does not support the multiple log directories of {brokers}"
    ));
    let detail = "if a disk fails, the partitions that are led from it get no new leader";
    violations.add(Id::Feature(METADATA_VERSION.into()), record, detail);

    let upgrade =
        context.admin_command(AdminCommand::UpgradeMetadataVersion { release: "3.7".to_owned() });
    let fix = Fix::new("raise metadata.version to 3.7, before you move to a newer release");
    let mut nodes = context.cluster_features().brokers.values();
    if nodes.all(|node| node.supported_range(METADATA_VERSION).1 >= levels::DIRECTORY_ASSIGNMENT) {
        violations.add_fix(fix.command(upgrade));
    } else {
        violations.add_fix("upgrade all nodes to Kafka 3.7 or later, then raise metadata.version");
    }
}
