use super::client_push_policy::{CLIENT_CONFIGS_MAX_BYTES_KEY, CLIENT_CONFIGS_POLICY_KEY};
use super::config_mismatch::{AUTHORIZER_KEY, find_misplaced};
use super::pending_config_change::{find_corrected_brokers, restart_fix};
use super::tiered_storage_mismatch;
use crate::base::sort::sorted_by_key;
use crate::diagnosis::rules::framework::*;
use crate::diagnosis::subjects;
use crate::kafka::configs::{
    ALLOW_EVERYONE_KEY, ConfigReader, SUPER_USERS_KEY, definition, is_cluster_wide, must_match,
    reader_of, risk_rank,
};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::{
    BrokersWithValue, ConfigValue, KeyComparison, RACK_KEY, describe_value, synonyms_of,
};
use crate::model::nodes::NodeHistory;
use std::cell::OnceCell;

pub(crate) const RULE: Rule = rule!("static-config-drift", Severity::Warning, Check::State(check), {
    title: "Settings that differ between nodes",
    summary: SummaryTemplate::WithCount("setting(s) {differs|differ} between nodes"),
    meaning:
        "The nodes that read a setting run with different values, whatever unit or synonym they \
         use. Static configs are known from server.properties, or because a broker reported them \
         (RegisterBrokerRecord version 5, a draft). One broker's dynamic config counts only for \
         retention, cleanup policy, min ISR and message size. Defaults are compared only within \
         a release, and secrets and per-node configs (node.id, listeners, ...) not at all. \
         `kraftlens list PATH config-differences` shows all differences.",
    advice:
        "Check which value is intended. It need not be the most common one.",
    kafka_references: "RegisterBrokerRecord, AbstractKafkaConfig",
    properties: [NeedsStaticConfigs],
});

/// A setting whose values differ among nodes that should agree.
struct Drift<'a> {
    comparison: &'a KeyComparison,
    /// At least two, the most common value first.
    groups: Vec<BrokersWithValue>,
}

impl Drift<'_> {
    fn key(&self) -> &str {
        &self.comparison.key
    }

    fn nodes(&self) -> impl Iterator<Item = i32> {
        self.groups.iter().flat_map(|group| &group.brokers).copied()
    }

    /// The groups that have a node without a dynamic config of its own. Only such a node follows
    /// its file.
    fn groups_without_override(&self) -> impl Iterator<Item = &BrokersWithValue> {
        let groups = self.groups.iter();
        groups.filter(|group| group.brokers.iter().any(|id| !self.comparison.has_override(*id)))
    }

    /// The brokers whose own dynamic config sets them apart, however many they are.
    fn odd_overrides(&self) -> Vec<i32> {
        let usual = self.groups_without_override().next().or(self.groups.first());
        let others = self.groups.iter().filter(|group| Some(*group) != usual);
        let nodes = others.flat_map(|group| &group.brokers).copied();
        nodes.filter(|id| self.comparison.has_override(*id)).collect()
    }
}

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let configs = context.open_broker_configs(violations);
    let comparisons = differing_settings(context);
    let mut drifts = Vec::new();
    for drift in comparisons.iter().flat_map(|comparison| find_drift(context, comparison)) {
        if add_subjects(context, &drift, violations) {
            drifts.push(drift);
        }
    }

    // This also heads the page of each broker, so it does not count the differences of all.
    let keys = Vec::from_iter(drifts.iter().map(Drift::key).dedup());
    let verb = if keys.len() == 1 { "differs" } else { "differ" };
    let role = configs.noun_for(&Vec::from_iter(drifts.iter().flat_map(Drift::nodes)));
    violations.set_summary(format!("{} {verb} between {role}s", join_examples(&keys)));

    for drift in &drifts {
        let values = configs.describe_groups(drift.key(), &drift.groups);
        if drifts.len() == 1 {
            violations.set_explanation(format!("It is {values}."));
        } else {
            violations.add_list_item(format!("{}: {values}", drift.key()));
        }
        if casts_doubt_on_start(context, drift.comparison) {
            violations.set_casts_doubt_on_start();
        }
    }

    let history = OnceCell::new();
    for key in keys.iter().take(Violations::MAX_NAMED_OBJECTS) {
        if let Some(change) = describe_last_change(context, &history, key) {
            violations.add_note(change);
        }
    }
    if drifts.len() > 1 {
        violations.add_note("`kraftlens list PATH config-differences` shows all differences.");
    }
    add_fixes(context, &drifts, violations);
}

/// The settings in which nodes differ, the riskiest first, except those that other rules report.
pub(super) fn differing_settings(context: &Context<'_>) -> Vec<KeyComparison> {
    let configs = &context.broker_configs;
    let comparisons = configs.settings_that_may_differ().into_iter().map(|it| configs.compare(it));
    let differing = comparisons.filter(|it| it.differs() && !has_other_rule(context, it));
    sorted_by_key(differing, |comparison| risk_rank(&comparison.key))
}

fn has_other_rule(context: &Context<'_>, comparison: &KeyComparison) -> bool {
    let key = &*comparison.key;
    let has_cluster_default =
        comparison.dynamic_overrides.contains_key(&ConfigSource::ClusterDefault);
    let names = synonyms_of(key).iter().copied().chain([key]);
    let mut misplaced = names.filter_map(|name| find_misplaced(context, name));
    [CLIENT_CONFIGS_POLICY_KEY, CLIENT_CONFIGS_MAX_BYTES_KEY, STATIC_VOTERS_KEY].contains(&key)
        || misplaced.any(|it| it.is_unanimous || must_match(key))
        || tiered_storage_mismatch::is_reported(context, key)
        // Only an override can differ from that default, and elr-min-isr reports it.
        || (key == MIN_ISR_KEY && context.elr_enabled && has_cluster_default)
        // While a rolling restart gives the brokers their racks, that is a pending change.
        || (key == RACK_KEY && find_corrected_brokers(context, key).is_some())
}

fn find_drift<'a>(context: &Context<'_>, comparison: &'a KeyComparison) -> Vec<Drift<'a>> {
    let with_role = |role| comparison.drift_among(|id| context.broker_configs.role(id) == role);
    let mut peers = if !is_set_by_somebody(context, comparison) {
        values_by_release(context, comparison).into_values().collect()
    } else if must_match(&comparison.key) {
        vec![comparison.drift_among(|_| true)]
    } else if reader_of(&comparison.key) == ConfigReader::Brokers {
        vec![with_role(NodeRole::Broker)]
    } else {
        // Dedicated controllers need not have the brokers' values.
        vec![with_role(NodeRole::Broker), with_role(NodeRole::Controller)]
    };
    peers.retain(|groups| groups.len() > 1);
    peers.into_iter().map(|groups| Drift { comparison, groups }).collect()
}

/// For each release, its brokers grouped by value, the largest group first.
pub(super) fn values_by_release(
    context: &Context<'_>,
    comparison: &KeyComparison,
) -> BTreeMap<levels::NodeRelease, Vec<BrokersWithValue>> {
    // A broker that has not registered yet is taken to run the newest release of the others.
    let configs = &context.broker_configs;
    let level_of = |id: i32| context.node(id).release.max_level;
    let newest = configs.broker_ids().map(level_of).max().unwrap_or_default();
    let registered = context.image().cluster().brokers();
    let brokers_by_release = configs
        .present_and_future_broker_ids()
        .into_group_map_by(|id| if registered.contains_key(id) { level_of(*id) } else { newest });

    let mut releases = BTreeMap::new();
    for (max_level, brokers) in brokers_by_release {
        let groups = comparison.drift_among(|id| brokers.binary_search(&id).is_ok());
        if !groups.is_empty() {
            releases.insert(levels::NodeRelease { max_level }, groups);
        }
    }
    releases
}

/// Whether any node runs with a value that somebody chose. No release explains a difference then.
pub(super) fn is_set_by_somebody(context: &Context<'_>, comparison: &KeyComparison) -> bool {
    let configs = &context.broker_configs;
    let mut nodes = comparison.drift_among(|_| true).into_iter().flat_map(|group| group.brokers);
    nodes.any(|id| {
        let Some(link) = configs.effective_link(id, &comparison.key) else { return false };
        let setting = link.as_written();
        if link.is_dynamic() || configs.file(id).is_some_and(|it| it.get(&setting.key).is_some()) {
            return true;
        }

        // Brokers report their defaults too.
        let releases = configs.releases(id);
        definition(ConfigResourceType::BROKER, &setting.key).is_some_and(|known| {
            known.is_default_known(releases)
                && !known.is_default_in(releases.newest, setting.value.as_deref())
        })
    })
}

/// Whether the files that the nodes would start on disagree in something that must match.
fn casts_doubt_on_start(context: &Context<'_>, comparison: &KeyComparison) -> bool {
    let configs = &context.broker_configs;
    let key = &*comparison.key;
    if [ALLOW_EVERYONE_KEY, SUPER_USERS_KEY].contains(&key) {
        return comparison.drift_among(|id| configs.role(id) == NodeRole::Controller).len() > 1;
    }

    let reader = reader_of(key);
    let has_file = |id| match reader {
        ConfigReader::Brokers => configs.file(id).is_some_and(ServerProperties::is_broker),
        _ => configs.file(id).is_some(),
    };
    let groups = comparison.drift_among(|id| has_file(id) && !comparison.has_override(id));
    let is_read = matches!(reader, ConfigReader::Brokers | ConfigReader::AllNodes)
        || groups.iter().flat_map(|it| &it.brokers).any(|id| configs.is_controller(*id));
    // Equal files can differ in effect (KAFKA-17584), which says nothing about a start.
    must_match(key) && comparison.static_groups.len() > 1 && groups.len() > 1 && is_read
}

/// Adds the config of each odd node. Returns false if the baseline accepts them all.
fn add_subjects(context: &Context<'_>, drift: &Drift<'_>, violations: &mut Violations<'_>) -> bool {
    let configs = &context.broker_configs;
    let key = &drift.comparison.key;
    let Some((common, others)) = drift.groups.split_first() else { return false };
    let usual = describe_value(key, &common.value, &drift.groups);
    let role = configs.noun_for(&common.brokers);
    let elsewhere =
        counted(common.brokers.len(), &format!("other {role}"), &format!("other {role}s"));

    let mut is_reported = false;
    for BrokersWithValue { value, brokers } in others {
        let shown = describe_value(key, value, &drift.groups);
        for &node in brokers {
            let id = if drift.comparison.has_override(node) {
                override_id(node, key)
            } else {
                Id::StaticConfig(node, Arc::clone(key))
            };
            let mut subject = subjects::from_object(&id, context.image())
                .with_value(format!("{value}, elsewhere {}", common.value));
            if configs.role(node) == NodeRole::Controller {
                subject = subject.named(format!("config {key} of controller {node}"));
            }

            let record = configs.effective_setting(node, key).and_then(|it| it.record);
            let detail = format!("it is {shown}, but on {elsewhere} it is {usual}");
            is_reported |= violations.add_subject(subject, record, detail);
        }
    }
    is_reported
}

fn override_id(broker: i32, key: &str) -> Id {
    Id::Config(broker_resource(broker), key.into())
}

fn broker_resource(broker: i32) -> ConfigResource {
    ConfigResource { kind: ConfigResourceType::BROKER.0, name: broker.to_string().into() }
}

fn add_fixes(context: &Context<'_>, drifts: &[Drift<'_>], violations: &mut Violations<'_>) {
    let mut undecided = Vec::new();
    for drift in drifts {
        match find_corrected_brokers(context, drift.key()) {
            Some(brokers) => violations.add_fix(restart_fix(drift.key(), &brokers)),
            None => undecided.push(drift),
        }
    }
    if undecided.is_empty() {
        return;
    }
    violations.add_general_advice();

    // The harmless keys come first.
    let mut keys_by_warning: BTreeMap<_, BTreeSet<&str>> = BTreeMap::new();
    let mut dynamic_keys = Vec::new();
    let mut overrides = Vec::new();
    let mut restarted = Vec::new();
    for drift in &undecided {
        let key = drift.key();
        let differs_in_files = drift.groups_without_override().count() > 1;
        if differs_in_files && key != AUTHORIZER_KEY {
            keys_by_warning.entry(broker_config_warning(key)).or_default().insert(key);
            restarted.extend(drift.nodes());
            if can_change_at_run_time(context, drift) {
                dynamic_keys.push(key);
            }
        }
        overrides.extend(drift.odd_overrides().into_iter().map(|broker| (broker, key)));
        note_overrides(drift, violations);
    }

    // A cluster-wide default would save the restart, but it is never advised. On real clusters,
    // both setting and deleting one have cost messages.
    if !dynamic_keys.is_empty() {
        violations.add_note(format!(
            "Kafka can also change {} at run time, but that has risks: see docs/static-configs.md.",
            join_and(dynamic_keys)
        ));
    }

    add_restart_preparations(context, violations, &restarted);
    for (warning, keys) in keys_by_warning {
        violations.add_fix(align_fix(&keys, &restarted, warning));
    }
    if undecided.iter().any(|drift| drift.key() == AUTHORIZER_KEY) {
        violations.add_fix(enable_authorizer_fix(context));
    }
    for (broker, key) in overrides.into_iter().take(Violations::MAX_NAMED_OBJECTS) {
        add_override_fixes(context, broker, key, violations);
    }
}

fn align_fix(keys: &BTreeSet<&str>, nodes: &[i32], warning: Option<&'static str>) -> Fix {
    let action = format!(
        "set the same {} in server.properties on all of these nodes, and restart the changed nodes \
         one at a time",
        join_and(keys)
    );
    let fix = Fix::restart(to_node_ids(nodes), action);
    if warning.is_none() && !keys.iter().any(|key| must_match(key)) {
        return fix.when("if the difference is unintended");
    }
    fix.dangerous(warning)
}

// Kafka: the per-broker configs do not count. DynamicListenerConfig refuses most changes to a
// listener that exists.
fn can_change_at_run_time(context: &Context<'_>, drift: &Drift<'_>) -> bool {
    let configs = &context.broker_configs;
    drift.nodes().all(|id| {
        configs.role(id) == NodeRole::Broker && is_cluster_wide(drift.key(), configs.releases(id))
    })
}

fn note_overrides(drift: &Drift<'_>, violations: &mut Violations<'_>) {
    let mut brokers = Vec::from_iter(drift.nodes().sorted());
    brokers.retain(|id| drift.comparison.has_override(*id));
    if !brokers.is_empty() {
        violations.add_note(format!(
            "The dynamic {} of {} overrides server.properties until you change or delete it.",
            drift.key(),
            join_with_noun("broker", &brokers)
        ));
    }
}

/// Offers to delete a broker's override only if it is known what would apply then.
fn add_override_fixes(
    context: &Context<'_>,
    broker: i32,
    key: &str,
    violations: &mut Violations<'_>,
) {
    let configs = &context.broker_configs;
    let remaining = configs.chain(broker, key).without(ConfigSource::Broker, key);
    let next = configs.winning_value(broker, &remaining);
    if !next.is_comparable() || !remaining.winner().is_some_and(|link| link.is_known()) {
        return violations.add_note(format!(
            "It is unknown which {key} broker {broker} would use without its dynamic config."
        ));
    }

    let current = configs.winning_value(broker, &configs.chain(broker, key));
    let warning = warning_for_change(key, &current, &next);
    let next = describe_value(key, &next, &[]);
    let mut action =
        format!("delete the dynamic {key} of broker {broker}, which would then use {next}");
    if context.configs.falls_back_to_file(&broker_resource(broker), key) {
        // Until then, it would fall back to the file that it started with.
        action = format!(
            "make sure that broker {broker} has restarted since its server.properties last \
             changed. Only then {action}"
        );
    }
    let change = ConfigChange::delete("brokers", Some(&broker.to_string()), key);
    for fix in config_change_fixes(context.image(), action, change) {
        violations.add_fix(fix.dangerous(warning));
    }
}

/// `None` if the change only raises a limit on retention or on the size of messages.
fn warning_for_change(key: &str, old: &ConfigValue, new: &ConfigValue) -> Option<&'static str> {
    if key != MIN_ISR_KEY
        && let Some(old) = parse_limit(old)
        && let Some(new) = parse_limit(new)
        && new >= old
    {
        return None;
    }
    broker_config_warning(key).or(Some("if no message is larger than the new limit"))
}

/// A negative value means no limit.
fn parse_limit(value: &ConfigValue) -> Option<u64> {
    let limit: i64 = value.to_string().parse().ok()?;
    Some(u64::try_from(limit).unwrap_or(u64::MAX))
}

/// Says which broker was the last to register with a new value, if the log shows that.
fn describe_last_change(
    context: &Context<'_>,
    history: &OnceCell<NodeHistory>,
    key: &str,
) -> Option<String> {
    let configs = &context.broker_configs;
    let mut changes = Vec::new();
    for broker in configs.broker_ids() {
        let Some(setting) = configs.effective_setting(broker, key) else { continue };
        if setting.source != ConfigSource::BrokerStatic {
            continue;
        }
        let history = history.get_or_init(|| NodeHistory::read(context.image()));
        if let Some((time, Some(previous))) =
            history.last_static_config_change(broker, &setting.key)
        {
            changes.push((time, broker, previous));
        }
    }

    let (time, broker, previous) = changes.into_iter().max_by_key(|(time, ..)| time.offset)?;
    let value = configs.display_value(&previous);
    Some(format!("Broker {broker} was the last to change {} (from {value}), {time}.", previous.key))
}
