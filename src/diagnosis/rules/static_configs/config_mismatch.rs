use super::pending_config_change::{find_corrected_brokers, restart_fix};
use crate::diagnosis::cross_node::config_conflicts::{Conflict, find_conflicts};
use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{
    ALLOW_EVERYONE_KEY, ConfigReader, SHARED_CONFIGS, SUPER_USERS_KEY, reader_of,
};
use crate::kafka::releases::Release;
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_property};
use crate::log::ServerProperties;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::{
    BrokersWithValue, ConfigValue, KeyComparison, MisplacedConfig,
};

pub(crate) const RULE: Rule = rule!("config-mismatch", Severity::Warning, Check::State(check), {
    title: "Settings in server.properties that must match across nodes but do not",
    summary: SummaryTemplate::WithCount(
        "setting(s) in server.properties must match across nodes but {does|do} not",
    ),
    meaning:
        "When these settings differ, the cluster's behavior depends on which controller is active \
         or which broker a client connects to. A setting that only controllers read has no effect \
         in a broker's file, and vice versa. Only settings that must match are compared, and only \
         if no dynamic config overrides them. This rule also checks the controller listener's \
         protocol, the addresses of voters and brokers, the heartbeat interval, and whether only \
         some nodes set log.dirs.",
    advice:
        "Another retention or cleanup policy can delete messages, and an authorizer cuts off \
         every node whose own principal is not in super.users. With that in mind, set the same \
         value on all of these nodes, and restart the changed nodes one at a time.\n\
         To see all differences, run `kraftlens list PATH config-differences`.",
    kafka_references: "ControllerServer, BrokerServer, KafkaConfigSchema",
    properties: [NeedsStaticConfigs],
});

const AUTHORIZER_KEY: &str = "authorizer.class.name";
const TOKEN_SECRET_KEY: &str = "delegation.token.secret.key";

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    check_inter_broker_listener(context, violations);
    if context.node_configs.len() < 2 {
        return;
    }

    let files: Vec<_> = context.configs_by_node().filter(|(_, file)| file.is_complete()).collect();
    for Conflict { key, summary, effect, fix } in find_conflicts(context.image(), &files) {
        add_key(key, format!("{summary}; {effect}"), violations);
        violations.set_summary_if_one(summary);
        violations.add_fix(fix);
    }

    check_min_isr_of_new_cluster(context, violations);
    let misplaced_keys = report_misplaced(context, violations);

    let mut differing_keys = Vec::new();
    for &(key, reader) in SHARED_CONFIGS.iter().filter(|(key, _)| !misplaced_keys.contains(key)) {
        let Some(groups) = find_mismatch(context, &context.broker_configs.compare(key.into()))
        else {
            continue;
        };
        report(key, reader, groups, violations);
        match find_corrected_brokers(context, key) {
            Some(brokers) => violations.add_fix(restart_fix(key, &brokers)),
            None => differing_keys.push(key),
        }
    }

    // Between brokers, a difference in these is drift. Controllers need not have the brokers'
    // values.
    let configs = &context.broker_configs;
    for key in [ALLOW_EVERYONE_KEY, SUPER_USERS_KEY] {
        let groups = configs.compare(key.into()).drift_among(|id| configs.role(id) == "controller");
        if groups.len() > 1 {
            report(key, ConfigReader::Controllers, groups, violations);
            differing_keys.push(key);
        }
    }
    add_fixes(&differing_keys, violations);
}

/// Once the cluster exists, shadowed-static-config reports the result.
// Kafka: from 4.1 on, a new cluster has eligible leader replicas, and its first active controller
// makes its own value the cluster-wide default.
fn check_min_isr_of_new_cluster(context: &Context<'_>, violations: &mut Violations<'_>) {
    let release = context.overrides.active_controller_release;
    if context.metadata_version() > 0 || release < Some(Release::new(4, 1)) {
        return;
    }

    let mut of_brokers = Vec::new();
    let mut of_controllers = Vec::new();
    for (id, file) in context.configs_by_node().filter(|(_, file)| file.is_complete()) {
        let Ok(value) = file.get(MIN_ISR_KEY).unwrap_or("1").trim().parse::<i32>() else { return };
        if file.is_broker() {
            of_brokers.push(value);
        } else {
            of_controllers.push((id, value));
        }
    }
    let Some(wanted) = of_brokers.into_iter().min() else { return };
    of_controllers.retain(|(_, value)| *value < wanted);
    let ids = Vec::from_iter(of_controllers.into_iter().map(|(id, _)| id).sorted());
    if ids.is_empty() {
        return;
    }

    let names = join_with_noun("controller", &ids);
    let detail = format!(
        "{wanted} on the brokers, but not on {names}; the first active controller's value would \
         override that of the brokers"
    );
    violations
        .set_summary_if_one(format!("a new cluster needs {MIN_ISR_KEY} on its controllers too"));
    add_key(MIN_ISR_KEY, detail, violations);
    let set = Fix::new(format!("set {MIN_ISR_KEY}={wanted} on {names} before the first start"));
    violations.add_fix(set.setting_in_files(&ids, MIN_ISR_KEY, &wanted.to_string()));
}

/// Reports the keys that are not set on the nodes that read them, and returns them.
fn report_misplaced<'a>(context: &Context<'a>, violations: &mut Violations<'_>) -> Vec<&'a str> {
    let configs = &context.broker_configs;
    let mut keys = Vec::new();
    let mut undecided_keys = Vec::new();
    let mut keys_by_fix: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for key in configs.keys_in_files() {
        let Some(misplaced) = find_misplaced(context, key) else { continue };
        let (readers, others) = match reader_of(key) {
            ConfigReader::Brokers => ("broker", "controller"),
            _ => ("controller", "broker"),
        };
        let detail = format!(
            "set on {}, but not on {}; {}",
            join_with_noun(others, &misplaced.set_on),
            join_with_noun(readers, &misplaced.missing_on),
            describe_effect_of_default(context, key, &misplaced)
        );
        violations.set_summary_if_one(format!("{key} is not set on the {readers}s, which read it"));
        add_key(key, detail, violations);
        keys.push(key);
        // One node's stray line must not be spread to the cluster.
        if !misplaced.is_unanimous {
            undecided_keys.push(key);
            continue;
        }
        keys_by_fix
            .entry((broker_config_warning(key), readers))
            .or_default()
            .push((key, misplaced));
    }

    for ((warning, readers), keys) in keys_by_fix {
        let names = join_all(keys.iter().map(|(key, _)| key));
        let mut fix =
            Fix::new(format!("set {names} on the {readers}s, and restart them one at a time"));
        for (key, MisplacedConfig { set_on, missing_on, .. }) in keys {
            if let Some(value) = set_on.iter().find_map(|id| configs.file(*id)?.get(key)) {
                fix = fix.setting_in_files(&missing_on, key, value);
            }
        }
        violations.add_fix(fix.dangerous(warning));
    }
    if !undecided_keys.is_empty() {
        violations
            .add_fix(format!("check which value is intended for {}", join_all(undecided_keys)));
    }
    keys
}

/// Leaves out the keys that other checks report, and those that may not matter.
pub(super) fn find_misplaced(context: &Context<'_>, key: &str) -> Option<MisplacedConfig> {
    let configs = &context.broker_configs;
    let misplaced = configs.find_misplaced(key)?;
    let has_authorizer = |id: &i32| {
        let class = configs.file(*id).and_then(|file| file.get(AUTHORIZER_KEY));
        class.is_some_and(|class| !class.trim().is_empty())
    };
    let matters = match key {
        ALLOW_EVERYONE_KEY | SUPER_USERS_KEY => misplaced.missing_on.iter().any(has_authorizer),
        TOKEN_SECRET_KEY => true,
        // Kafka: a new cluster with eligible leader replicas makes the controller's value the
        // cluster-wide default.
        MIN_ISR_KEY => context.metadata_version() > 0,
        _ => reader_of(key) != ConfigReader::AllNodes,
    };
    matters.then_some(misplaced)
}

/// What follows if the nodes that read a key do not set it, as a clause.
fn describe_effect_of_default(
    context: &Context<'_>,
    key: &str,
    misplaced: &MisplacedConfig,
) -> String {
    let configs = &context.broker_configs;
    let setting = misplaced.missing_on.first().and_then(|id| configs.effective_setting(*id, key));
    let default = match setting.map(|setting| configs.display_value(&setting)) {
        Some(ConfigValue::Text(text)) if !text.is_empty() => format!("the default of {text}"),
        _ => "the default".to_owned(),
    };
    match reader_of(key) {
        ConfigReader::ControllersForNewTopics => {
            format!("a topic that a client creates without this count gets {default}")
        }
        ConfigReader::AllNodes => {
            "it does not apply to the requests that brokers forward".to_owned()
        }
        _ => format!("{default} applies"),
    }
}

/// The harmless keys come first, and share a fix.
fn add_fixes(keys: &[&str], violations: &mut Violations<'_>) {
    let mut keys_by_warning: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for &key in keys.iter().filter(|key| **key != AUTHORIZER_KEY) {
        keys_by_warning.entry(broker_config_warning(key)).or_default().push(key);
    }

    for (warning, keys) in keys_by_warning {
        let action = format!(
            "set the same {} on all of these nodes, and restart the changed nodes one at a time",
            join_all(keys)
        );
        violations.add_fix(Fix::new(action).dangerous(warning));
    }
    if keys.contains(&AUTHORIZER_KEY) {
        violations.add_fix(enable_authorizer_fix());
    }
}

/// The values in the nodes' files, if they differ in a key that must match.
pub(super) fn find_mismatch(
    context: &Context<'_>,
    comparison: &KeyComparison,
) -> Option<Vec<BrokersWithValue>> {
    let (_, reader) = SHARED_CONFIGS.iter().find(|(key, _)| **key == *comparison.key)?;
    let file = |id| context.broker_configs.file(id);
    let is_controller = |id| context.broker_configs.is_controller(id);
    let groups = comparison.drift_among(|id| match reader {
        ConfigReader::Brokers => file(id).is_some_and(ServerProperties::is_broker),
        _ => file(id).is_some(),
    });

    let has_controller = groups.iter().flat_map(|it| &it.brokers).any(|id| is_controller(*id));
    let is_read =
        has_controller || matches!(reader, ConfigReader::Brokers | ConfigReader::AllNodes);
    (groups.len() > 1 && is_read).then_some(groups)
}

/// Brokers may use different listeners, as while these are changed, but all must offer each of
/// them.
// Kafka: ReplicaManager.applyLocalFollowersDelta does not fetch from a leader without that
// listener.
fn check_inter_broker_listener(context: &Context<'_>, violations: &mut Violations<'_>) {
    const KEY: &str = "inter.broker.listener.name";
    for (id, file) in context.configs_by_node().filter(|(_, file)| file.is_broker()) {
        let Some(listener) = file.get(KEY).map(str::trim) else { continue };
        if is_masked_or_from_provider(Some(listener)) || is_secret_property(KEY, listener) {
            continue;
        }

        let mut lacking = Vec::from_iter(context.broker_configs.present_and_future_broker_ids());
        lacking.retain(|other| *other != id && lacks_listener(context, *other, listener));
        if !lacking.is_empty() {
            let others = join_with_noun("broker", &lacking);
            let detail =
                format!("{listener} on broker {id}, but there is no such listener on {others}");
            violations.set_summary_if_one(format!("broker {id} cannot replicate from {others}"));
            add_key(KEY, detail, violations);
            return violations.add_fix(format!(
                "give {others} that listener, or set {KEY} on broker {id} to one that all brokers \
                 have"
            ));
        }
    }
}

/// Whether a broker has not registered a listener, and does not get it from its file either.
fn lacks_listener(context: &Context<'_>, id: i32, listener: &str) -> bool {
    let is_it = |name: &str| name.eq_ignore_ascii_case(listener);
    let file = context.broker_configs.file(id);
    let configured = file.into_iter().flat_map(|file| file.addresses("listeners"));
    let names = Vec::from_iter(configured.filter_map(|(name, ..)| name));
    if names.iter().any(|name| is_it(name)) {
        return false;
    }

    let Some(broker) = context.image().cluster().brokers().get(&id) else {
        let text = file.and_then(|file| file.get("listeners"));
        return !names.is_empty() && !is_masked_or_from_provider(text);
    };
    let Some(view) = context.image().broker_view(broker) else { return false };
    let mut registered = view.registration.end_points.iter();
    !broker.fenced && !registered.any(|endpoint| is_it(&endpoint.name.to_str()))
}

fn report(
    key: &str,
    reader: ConfigReader,
    mut groups: Vec<BrokersWithValue>,
    violations: &mut Violations<'_>,
) {
    let subject =
        Subject::new(SubjectId::Setting(key.to_owned())).with_value(identify_values(&groups));

    groups.sort_by(|one, other| one.value.cmp(&other.value));
    let describe = |BrokersWithValue { value, brokers }: &BrokersWithValue| {
        let nodes = join_with_noun("node", brokers);
        match value {
            ConfigValue::Text(text) if text.is_empty() => format!("not set on {nodes}"),
            _ => format!("{value} on {nodes}"),
        }
    };
    let values = groups.iter().map(describe).join(", but ");
    let effect = match reader {
        ConfigReader::Brokers => "each broker uses its own value",
        ConfigReader::Controllers => "the active controller's value applies",
        ConfigReader::ControllersForNewTopics => {
            "a new topic gets the active controller's value, or that of a broker which creates it \
             automatically"
        }
        ConfigReader::AllNodes | ConfigReader::EachNode => {
            "brokers and controllers each use their own value"
        }
    };

    violations.set_summary_if_one(format!("{key} differs between nodes"));
    violations.add_subject(subject, None, format!("{values}; {effect}"));
}

/// What a baseline accepts. It leaves out the nodes with the most common value, which comes first
/// in `groups`, so that another such node is no news.
fn identify_values(groups: &[BrokersWithValue]) -> String {
    let mut parts = Vec::from_iter(groups.first().map(|common| common.value.to_string()));
    for BrokersWithValue { value, brokers } in groups.iter().skip(1) {
        parts.push(format!("{value} on {}", brokers.iter().join(",")));
    }
    parts.join("; ")
}

fn add_key(key: &str, detail: String, violations: &mut Violations<'_>) {
    violations.add_subject(Subject::new(SubjectId::Setting(key.to_owned())), None, detail);
}
