use crate::diagnosis::rules::framework::*;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::log::ServerProperties;
use crate::model::effective_configs::topic_config_override;

pub(crate) const RULE: Rule = rule!("tiered-storage-mismatch",
    Severity::Warning, Check::State(check), {
    title: "Nodes with tiered storage disabled in a cluster that enables it",
    summary: SummaryTemplate::WithNames(
        "node", "{has|have} tiered storage disabled even though the cluster uses it",
    ),
    meaning:
        "The active controller validates topic configs against its own server.properties. If \
         tiered storage is disabled there, it rejects remote.storage.enable=true with an error \
         that blames the broker. A broker with tiered storage disabled cannot serve tiered topics.",
    advice:
        "Give each broker remote.log.storage.manager.class.name and the other tiered storage \
         settings, or it would fail to start. Then set remote.log.storage.system.enable=true on all \
         controllers and brokers, and restart them one at a time.",
    kafka_references: "ControllerConfigurationValidator, LogConfig.validate, KIP-405",
    properties: [NeedsStaticConfigs],
});

const IS_ENABLED: Key<bool> = Key::of_node("remote.log.storage.system.enable");
const KEY: &str = IS_ENABLED.name;
/// Brokers create it when they first start with tiered storage.
const METADATA_TOPIC: &str = "__remote_log_metadata";

// Checked with Kafka 4.4.0: a controller without the setting refuses the topic, and accepts it with
// the setting, whatever the broker has.
fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    context.open_broker_configs(violations);
    let off: Vec<_> = context.configs_by_node().filter(|(_, file)| is_off(file)).collect();
    if off.is_empty() {
        return;
    }
    let is_off_on_broker = off.iter().any(|(_, file)| file.is_broker());
    let sign_of_use = find_sign_of_use(context, is_off_on_broker);
    let is_used = sign_of_use.is_some();
    let Some(sign) = sign_of_use.or_else(|| find_enabling_broker(context)) else { return };
    if !is_used {
        violations.set_summary_template(SummaryTemplate::WithNames(
            "node",
            "{has|have} tiered storage disabled",
        ));
        violations.set_summary_ending(format!(", but {sign}"));
        violations.add_fix_when(
            "if you do not use tiered storage",
            format!("remove {KEY} from all files"),
        );
    }

    for (id, file) in &off {
        let node = if file.is_broker() { Id::Broker(*id) } else { Id::Controller(*id) };
        violations.add(
            node,
            None,
            format!("its server.properties does not set {KEY}=true, but {sign}"),
        );
    }

    if off.iter().any(|(_, file)| file.is_controller()) {
        violations.set_kafka_behavior(
            "Kafka would reject remote.storage.enable=true, because the active controller \
             validates topics against its own server.properties.",
        );
    }
    if !is_off_on_broker {
        let set = format!("set {KEY}=true on all controllers, and restart them one at a time");
        return violations.add_fix(Fix::restart(context.image().quorum().voter_ids(), set));
    }
    let set =
        format!("set {KEY}=true on all brokers and controllers, and restart them one at a time");
    violations.add_dangerous_fix(
        "if each broker has remote.log.storage.manager.class.name and the other tiered storage \
         settings, without which it would fail to start",
        Fix::restart(broker_and_voter_ids(context.image()), set),
    );
}

/// Whether this rule reports a difference in `key`.
pub(super) fn is_reported(context: &Context<'_>, key: &str) -> bool {
    key == KEY && context.configs_by_node().any(|(_, file)| is_off(file))
}

fn is_true(value: &str) -> bool {
    IS_ENABLED.parse(value) == Some(true)
}

fn is_off(file: &ServerProperties) -> bool {
    !file.get(KEY).is_some_and(is_true) && !is_masked_or_from_provider(file.get(KEY))
}

/// A broker that has tiered storage enabled, as a clause. It may be the one with the mistake.
fn find_enabling_broker(context: &Context<'_>) -> Option<String> {
    for (id, file) in context.configs_by_node() {
        if file.is_broker() && file.get(KEY).is_some_and(is_true) {
            return Some(format!("broker {id} enables it"));
        }
    }
    for broker in context.registered_brokers() {
        let reported = context.broker_configs.reported_static_configs(broker.id);
        if reported.and_then(|all| all.get(KEY)?.value.as_deref()).is_some_and(is_true) {
            return Some(format!("broker {} runs with it", broker.id));
        }
    }
    None
}

/// What shows that the cluster uses tiered storage, as a clause.
fn find_sign_of_use(context: &Context<'_>, is_off_on_broker: bool) -> Option<String> {
    let image = context.image();
    for topic in image.topics().sorted_by_name() {
        let value = topic_config_override(image, topic, "remote.storage.enable");
        if value.as_deref().is_some_and(is_true) {
            return Some(format!("topic {} is tiered", topic.name()));
        }
    }

    // That topic stays when tiered storage is switched off again.
    let has_metadata_topic = image.topics().by_name(METADATA_TOPIC).is_some();
    (has_metadata_topic && !is_off_on_broker)
        .then(|| format!("the brokers have created {METADATA_TOPIC}"))
}
