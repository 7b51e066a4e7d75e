use crate::analysis::MIN_ISR;
use crate::audit::commands::server;
use crate::audit::{Check, Context, Rule, Violations};
use crate::ids::Offset;
use crate::image::Resource;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::features::ELR_VERSION;
use crate::kafka::secrets::{REDACTED, is_secret_static_config};
use crate::model::Id;
use crate::problem::{RuleCode, Severity};
use crate::text::shell_word;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "elr-min-isr", severity: Severity::Error },
    title: "Settings of min.insync.replicas that conflict with eligible leader replicas",
    says: [
        "setting of min.insync.replicas breaks eligible leader replicas",
        "settings of min.insync.replicas break eligible leader replicas",
    ],
    meaning: "With eligible.leader.replicas.version 1 the controller uses min.insync.replicas to decide which \
              replicas can lead without loss. This needs a cluster-wide default and no per-broker values. Otherwise a \
              broker acknowledges writes with a different number of copies than the controller assumes. Kafka refuses \
              to set such a value.",
    advice: "Set the default with kafka-configs.sh --alter --entity-type brokers --entity-default --add-config \
             min.insync.replicas=2. Remove a per-broker value with --entity-name N --delete-config \
             min.insync.replicas.",
    kafka: "ConfigurationControlManager.maybeGenerateElrSafetyRecords, KIP-966",
    check: Check::State(check),
};

fn check(context: &Context<'_>, hits: &mut Violations<'_>) {
    let image = context.image();
    // A freshly formatted node has no default yet: the first leader writes one.
    if image.features().level(ELR_VERSION) < 1 || image.provenance().offset < Offset(0) {
        return;
    }
    let mut default = None;
    let mut own: Vec<&str> = Vec::new();
    for (resource, configs) in image.configs().iter() {
        if resource.kind != ConfigResourceType::BROKER.0 {
            continue;
        }
        let Some(&at) = configs.get(MIN_ISR) else {
            continue;
        };
        let value = image.config_value(at).unwrap_or_default();
        let shown = image.records().has_valid_crc(at) && !is_secret_static_config(MIN_ISR, &value);
        let value = match shown {
            true => value.into_owned(),
            false => REDACTED.to_owned(),
        };
        if resource.name.is_empty() {
            default = Some(value);
            continue;
        }
        let default = default.as_deref().unwrap_or("not set");
        let what = format!("{value}, but the cluster default is {default}");
        hits.add(&Id::Config(resource.clone(), MIN_ISR.into()), at, what);
        own.push(&resource.name);
    }
    let set = format!("kafka-configs.sh {} --alter --entity-type brokers", server(context));
    if default.is_none() {
        let resource = Resource { kind: ConfigResourceType::BROKER.0, name: "".into() };
        let what = "not set, so every node uses its own value";
        let at = image.features().record(ELR_VERSION);
        hits.add(&Id::Config(resource, MIN_ISR.into()), at, what);
        hits.step(None, format!("{set} --entity-default --add-config {MIN_ISR}=2"));
    }
    if let Some((first, others)) = own.split_first() {
        hits.step(None, format!("{set} --entity-name {} --delete-config {MIN_ISR}", shell_word(first)));
        hits.repeat_for(others);
    }
}
