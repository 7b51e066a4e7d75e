use crate::diagnosis::rules::framework::*;

pub(crate) const RULE: Rule = rule!("old-metadata-version",
    Severity::Warning, Check::State(check), {
    title: "A metadata.version that is too old for Kafka 4.x",
    summary: SummaryTemplate::WithCount("metadata.version(s) {is|are} too old for Kafka 4.x"),
    meaning:
        "Kafka 4.0 and later require metadata.version 3.3-IV3 (7) or later. With an older version, \
         every node fails to start.",
    advice: "Upgrade metadata.version while still on Kafka 3.x, before moving to 4.x.",
    kafka_references: "MetadataVersion.MINIMUM_VERSION",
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
    }
}
