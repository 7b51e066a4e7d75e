use super::client_push_policy::{
    CLIENT_CONFIGS_MAX_BYTES_KEY, CLIENT_CONFIGS_POLICY_KEY, other_brokers,
};
use super::pending_config_change::{find_corrected_brokers, restart_fix};
use super::{config_mismatch, tiered_storage_mismatch};
use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::definition;
use crate::log::STATIC_VOTERS_KEY;
use crate::model::effective_configs::BrokersWithValue;
use crate::model::nodes::NodeHistory;
use std::cell::OnceCell;

pub(crate) const RULE: Rule = rule!("static-config-drift", Severity::Warning, Check::State(check), {
    title: "Static configs that differ between brokers",
    summary: SummaryTemplate::WithCount(
        "static config(s) {differs|differ} from most other brokers",
    ),
    meaning:
        "A broker's static configs are known from its server.properties, or because it reported \
         them when it registered (RegisterBrokerRecord version 5, a draft). Defaults are compared \
         only within a release. Per-node configs (node.id, listeners, log.dirs, ...) and \
         dynamically overridden ones are ignored, and secrets are not compared. Changing a \
         retention, listener or security setting can delete messages, open access or cut off a \
         broker.",
    advice:
        "Check which value is intended. It need not be the most common one.",
    kafka_references: "RegisterBrokerRecord, AbstractKafkaConfig",
    properties: [NeedsStaticConfigs],
});

/// For each release, its brokers grouped by value, the largest group first.
type ValuesByRelease = BTreeMap<levels::NodeRelease, Vec<BrokersWithValue>>;

/// The keys in which the static configs make brokers differ, except those that have their own
/// rules.
pub(super) fn differing_static_configs(context: &Context<'_>) -> Vec<(Arc<str>, ValuesByRelease)> {
    const WITH_OWN_RULE: [&str; 3] =
        [CLIENT_CONFIGS_POLICY_KEY, CLIENT_CONFIGS_MAX_BYTES_KEY, STATIC_VOTERS_KEY];
    let configs = &context.broker_configs;

    // A broker that has not registered yet is taken to run the newest release of the others.
    let level_of = |id: i32| context.node(id).release.max_level;
    let newest = configs.broker_ids().map(level_of).max().unwrap_or_default();
    let registered = context.image().cluster().brokers();
    let brokers_by_release = configs
        .present_and_future_broker_ids()
        .into_group_map_by(|id| if registered.contains_key(id) { level_of(*id) } else { newest });

    let mut differing = Vec::new();
    for key in configs.keys_with_unequal_static_values() {
        let comparison = configs.compare(key.into());
        if !comparison.differs()
            || WITH_OWN_RULE.contains(&key)
            || config_mismatch::find_mismatch(context, &comparison).is_some()
            || config_mismatch::find_misplaced(context, key).is_some_and(|it| it.is_unanimous)
            || tiered_storage_mismatch::is_reported(context, key)
        {
            continue;
        }

        let mut releases = ValuesByRelease::new();
        if is_written_in_a_file(context, key) {
            let groups = comparison.drift_among(|id| configs.role(id) == "broker");
            releases.insert(levels::NodeRelease { max_level: newest }, groups);
            releases.retain(|_, groups| !groups.is_empty());
            differing.push((comparison.key, releases));
            continue;
        }
        for (&max_level, brokers) in &brokers_by_release {
            let groups = comparison.drift_among(|id| brokers.binary_search(&id).is_ok());
            if !groups.is_empty() {
                releases.insert(levels::NodeRelease { max_level }, groups);
            }
        }
        differing.push((comparison.key, releases));
    }
    differing
}

/// Whether somebody has set a key on any broker. No release explains a difference then.
fn is_written_in_a_file(context: &Context<'_>, key: &str) -> bool {
    let configs = &context.broker_configs;
    let known = definition(ConfigResourceType::BROKER, key);
    configs.present_and_future_broker_ids().any(|id| {
        let Some(setting) = configs.static_setting(id, key) else { return false };
        if configs.file(id).is_some_and(|file| file.get(key).is_some()) {
            return true;
        }

        // Brokers report their defaults too.
        let releases = configs.releases(id);
        known.is_some_and(|known| {
            known.is_default_known(releases)
                && !known.is_default_in(releases.newest, setting.value.as_deref())
        })
    })
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut reported = Vec::new();
    let mut needs_decision = false;
    let history = OnceCell::new();
    for (key, releases) in differing_static_configs(context) {
        for (common, others) in releases.values().filter_map(|groups| groups.split_first()) {
            let mut is_reported = false;
            for BrokersWithValue { value, brokers } in others {
                let detail = format!(
                    "it is {value}, but on {} it is {}",
                    other_brokers(common.brokers.len()),
                    common.value
                );
                for &broker in brokers {
                    let id = Id::StaticConfig(broker, Arc::clone(&key));
                    let setting = context.broker_configs.static_setting(broker, &key);
                    let record = setting.and_then(|it| it.record);
                    let values = format!("{value}, elsewhere {}", common.value);
                    is_reported |= violations.add_with_value(id, values, record, detail.clone());
                }
            }
            if !is_reported {
                continue;
            }

            reported.push((Arc::clone(&key), describe_values(common, others)));
            if let Some(brokers) = find_corrected_brokers(context, &key) {
                violations.add_fix(restart_fix(&key, &brokers));
            } else {
                needs_decision = true;
            }
        }
    }

    // This also heads the page of each broker, so it does not count the differences of all.
    let keys = Vec::from_iter(reported.iter().map(|(key, _)| key).dedup());
    let verb = if keys.len() == 1 { "differs" } else { "differ" };
    violations.set_summary(format!("{} {verb} between brokers", join_and(keys)));
    if let [(_, values)] = reported.as_slice() {
        violations.set_explanation(values.clone());
    }
    for key in reported.iter().map(|(key, _)| key).dedup().take(Violations::MAX_NAMED_OBJECTS) {
        if let Some(change) = describe_last_change(context, &history, key) {
            violations.add_note(change);
        }
    }
    if needs_decision {
        violations.add_general_advice();
    }
}

/// Says which broker was the last to register with a new value, if the log shows that.
fn describe_last_change(
    context: &Context<'_>,
    history: &OnceCell<NodeHistory>,
    key: &str,
) -> Option<String> {
    let configs = &context.broker_configs;
    let mut changes = Vec::new();
    for broker in configs.broker_ids().filter(|id| configs.reported_static_configs(*id).is_some()) {
        let history = history.get_or_init(|| NodeHistory::read(context.image()));
        if let Some((time, Some(previous))) = history.last_static_config_change(broker, key) {
            changes.push((time, broker, previous));
        }
    }

    let (time, broker, previous) = changes.into_iter().max_by_key(|(time, ..)| time.offset)?;
    let previous = configs.display_value(&previous);
    Some(format!("Broker {broker} was the last to change {key} (from {previous}), {time}."))
}

/// `It is 2 on broker 3, but 8 on brokers 1 and 2.`
fn describe_values(common: &BrokersWithValue, others: &[BrokersWithValue]) -> String {
    format!(
        "It is {}, but {}.",
        join_and(others.iter().map(describe_group)),
        describe_group(common)
    )
}

fn describe_group(group: &BrokersWithValue) -> String {
    format!("{} on {}", group.value, join_with_noun("broker", &group.brokers))
}
