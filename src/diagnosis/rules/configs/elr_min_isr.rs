use crate::diagnosis::rules::framework::*;
use crate::kafka::admin_commands::UpgradeType;
use crate::model::availability::MIN_ISR_KEY;

pub(crate) const RULE: Rule = rule!("elr-min-isr", Severity::Error, Check::State(check), {
    title: "Values of min.insync.replicas that conflict with eligible leader replicas",
    summary: SummaryTemplate::WithCount(
        "min.insync.replicas setting(s) {conflicts|conflict} with eligible leader replicas",
    ),
    meaning:
        "With eligible.leader.replicas.version 1, the controller uses min.insync.replicas to \
         decide which replicas can become leader without data loss. That requires a cluster-wide \
         default and no per-broker overrides. Otherwise, a broker could acknowledge writes with a \
         different number of replicas than the controller assumes. Kafka rejects attempts to set \
         such a value.",
    advice:
        "Set a cluster-wide default for min.insync.replicas. To delete a per-broker override, lower \
         eligible.leader.replicas.version to 0 first, and raise it again afterwards.",
    kafka_references: "ConfigurationControlManager.maybeGenerateElrSafetyRecords, KIP-966",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    // A freshly formatted node has no default yet: the first leader writes one.
    if !context.elr_enabled || image.provenance().offset < Offset(0) {
        return;
    }
    let mut default = None;
    let mut has_override = false;
    for (resource, configs) in image.configs().for_brokers() {
        let Some(&record) = configs.get(MIN_ISR_KEY) else { continue };
        let value = image.config_value(record).unwrap_or_default();
        let value = context
            .redact_if_secret(ConfigResourceType::BROKER, MIN_ISR_KEY, &value, record)
            .to_owned();
        if resource.name.is_empty() {
            default = Some(value);
            continue;
        }
        has_override = true;
        let default = default.as_deref().unwrap_or("not set");
        let detail = format!("set to {value}, but the cluster-wide default is {default}");
        violations.add(Id::Config(resource.clone(), MIN_ISR_KEY.into()), record, detail);
    }
    if default.is_none() {
        let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: "".into() };
        let detail = "not set, so every node uses its own value";
        let record = image.features().record(ELR_VERSION);
        violations.add(Id::Config(resource, MIN_ISR_KEY.into()), record, detail);
        let set = ConfigChange::set("brokers", None, MIN_ISR_KEY, "2");
        for fix in config_change_fixes(image, "set a cluster-wide default, such as 2".into(), set) {
            violations.add_fix(fix);
        }
    }

    violations.add_fix_per_object(None, |id| match id {
        Id::Config(resource, _) if !resource.name.is_empty() => delete_config_fix(id),
        _ => None,
    });

    // Kafka refuses to enable a feature that a registered broker does not support.
    let mut brokers = context.cluster_features().brokers.values();
    if has_override && brokers.all(|broker| broker.supported_range(ELR_VERSION).1 > 0) {
        let enable =
            AdminCommand::UpdateFeatures(UpgradeType::Upgrade, vec![(ELR_VERSION.to_owned(), 1)]);
        let fix = Fix::new("then enable eligible leader replicas again");
        violations.add_fix(fix.command(context.admin_command(enable)));
    }
}
