use super::client_push_policy::{
    CLIENT_CONFIGS_MAX_BYTES_KEY, CLIENT_CONFIGS_POLICY_KEY, other_brokers,
};
use crate::base::sort::sort_by_key;
use crate::diagnosis::rules::framework::*;
use crate::kafka::secrets::is_secret_static_config;
use crate::model::effective_configs::{
    BrokersWithValue, ConfigAgreement, ConfigValue, KeyComparison,
};
use std::cmp::Reverse;

pub(crate) const RULE: Rule = rule!("static-config-drift", Severity::Warning, Check::State(check), {
    title: "Static configs that differ between brokers",
    summary: SummaryTemplate::WithCount(
        "static config(s) {differs|differ} from most other brokers",
    ),
    meaning:
        "Each broker reports its static configs when it registers (RegisterBrokerRecord \
         version 5, a draft). Only brokers on the same release are compared. Per-node configs \
         (node.id, listeners, log.dirs, ...) and dynamically overridden ones are ignored, and \
         secrets are not compared.",
    advice:
        "Correct server.properties before the next restart, or set a cluster-wide default with \
         kafka-configs.sh.",
    kafka_references: "RegisterBrokerRecord, AbstractKafkaConfig",
    properties: [ReliesOnAbsence],
});

/// For each release, its brokers grouped by value, the largest group first.
type ValuesByRelease = BTreeMap<levels::NodeRelease, Vec<BrokersWithValue>>;

/// The reported keys whose static values are in force and differ between brokers. Leaves out keys
/// that are per node by nature, and those of client config push, which have their own rules.
pub(super) fn differing_static_configs(context: &Context<'_>) -> Vec<(Arc<str>, ValuesByRelease)> {
    let configs = &context.broker_reported_configs;
    let reports: Vec<_> = context
        .registered_brokers()
        .filter_map(|broker| configs.reported_static_configs(broker.id))
        .collect();
    let keys: BTreeSet<&Arc<str>> = reports.iter().flat_map(|report| report.keys()).collect();
    // Most keys are the same everywhere, which is much cheaper to see than a comparison.
    let value = |report: usize, key: &str| reports[report].get(key).map(|setting| &setting.value);
    let differs = |key: &str| (1..reports.len()).any(|report| value(report, key) != value(0, key));
    // Secrets count as equal. A value that is masked only in a bundle would differ from the same
    // one elsewhere.
    let is_masked = |key: &str| {
        let mut settings = reports.iter().filter_map(|report| report.get(key));
        settings.any(|setting| setting.is_masked()) && !is_secret_static_config(key, "")
    };
    let keys = keys.into_iter().filter(|key| {
        ![CLIENT_CONFIGS_POLICY_KEY, CLIENT_CONFIGS_MAX_BYTES_KEY].contains(&&***key)
            && differs(key)
            && !is_masked(key)
    });
    let comparisons = keys.map(|key| configs.compare(Arc::clone(key)));
    let comparisons = comparisons.filter(|key| {
        key.agreement != ConfigAgreement::PerNode && key.overriding_synonym.is_none()
    });
    comparisons
        .map(|comparison| (Arc::clone(&comparison.key), split_by_release(context, &comparison)))
        .collect()
}

fn split_by_release(context: &Context<'_>, comparison: &KeyComparison) -> ValuesByRelease {
    let overridden: HashSet<&i32> = comparison.dynamic_overrides.values().flatten().collect();
    let mut releases = ValuesByRelease::new();
    for BrokersWithValue { value, brokers } in &comparison.static_groups {
        if *value == ConfigValue::Unknown {
            continue;
        }
        for &broker in brokers.iter().filter(|broker| !overridden.contains(broker)) {
            let groups = releases.entry(context.node(broker).release).or_default();
            match groups.last_mut().filter(|group| group.value == *value) {
                Some(group) => group.brokers.push(broker),
                None => {
                    groups.push(BrokersWithValue { value: value.clone(), brokers: vec![broker] })
                }
            }
        }
    }
    releases
        .values_mut()
        .for_each(|groups| sort_by_key(groups, |group| Reverse(group.brokers.len())));
    releases
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut reported = Vec::new();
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
                    is_reported |= violations.add_lazy(|| {
                        let id = Id::StaticConfig(broker, Arc::clone(&key));
                        (id, context.broker_registration(broker), detail.clone())
                    });
                }
            }
            if is_reported {
                reported.push((Arc::clone(&key), describe_values(common, others)));
            }
        }
    }

    if let [(key, values)] = reported.as_slice() {
        violations.set_summary(format!("{key} differs between brokers"));
        violations.set_explanation(values.clone());
    }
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
