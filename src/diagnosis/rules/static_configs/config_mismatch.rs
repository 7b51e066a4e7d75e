use crate::base::text::humanize_config_value;
use crate::diagnosis::cross_node::config_conflicts::{Conflict, find_conflicts};
use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::{ALLOW_EVERYONE_KEY, ConfigReader, SUPER_USERS_KEY, reader_of};
use crate::kafka::releases::Release;
use crate::kafka::secrets::{is_masked_or_from_provider, is_masked_value, is_secret_in_file};
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::keys::{AUTHORIZER, MIN_ISR};
use crate::model::effective_configs::{ConfigValue, MisplacedConfig, setting_name};
use crate::model::nodes::quorum_routes::QuorumRoutes;

pub(crate) const RULE: Rule = rule!("config-mismatch", Severity::Warning, Check::State(check), {
    title: "Settings in server.properties that do not fit the other nodes",
    summary: SummaryTemplate::WithCount(
        "setting(s) in server.properties {does|do} not fit the other nodes",
    ),
    meaning:
        "A setting that only controllers read has no effect in a broker's file, and vice versa. \
         This rule also checks the listeners between nodes, the addresses of voters and brokers, \
         the heartbeat interval, and whether only some nodes set log.dirs. Other values that \
         differ are reported as static-config-drift.",
    advice:
        "Another retention or cleanup policy can delete messages, and other security settings can \
         cut off a node. With that in mind, correct the files, and restart the changed nodes one \
         at a time.",
    kafka_references: "ControllerServer, BrokerServer, KafkaConfigSchema",
    properties: [NeedsStaticConfigs],
});

pub(super) const AUTHORIZER_KEY: &str = AUTHORIZER.name;
const TOKEN_SECRET_KEY: &str = "delegation.token.secret.key";

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    check_inter_broker_listener(context, violations);
    if context.static_configs.is_empty() {
        return;
    }

    let files: Vec<_> = context.configs_by_node().filter(|(_, file)| file.is_complete()).collect();
    let routes = QuorumRoutes::new(context.image(), context.static_configs);
    let conflicts = find_conflicts(context.image(), &routes, &files);
    let mut fixes = Vec::new();
    for Conflict { node, key, summary, effect, fix } in conflicts {
        // A baseline accepts it only on this node.
        let subject =
            Subject::new(SubjectId::Setting(key.to_owned())).with_value(format!("node {node}"));
        if violations.add_subject(subject, None, format!("{summary}; {effect}")) {
            violations.set_summary_if_one(summary);
            fixes.push(fix);
        }
    }
    for fix in fixes.into_iter().unique() {
        violations.add_fix(fix);
    }

    if context.static_configs.len() > 1 {
        check_min_isr_of_new_cluster(context, violations);
        report_misplaced(context, violations);
    }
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
        let Some(value) = file.get(MIN_ISR_KEY).map_or(Some(1), |it| MIN_ISR.parse(it)) else {
            return;
        };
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
    let names = join_all_with_noun("controller", &ids);
    let set = Fix::new(format!("set {MIN_ISR_KEY}={wanted} on {names} before the first start"));
    violations.add_fix(set.setting_in_files(&ids, MIN_ISR_KEY, &wanted.to_string()));
}

/// Reports the keys that are not set on the nodes that read them.
fn report_misplaced(context: &Context<'_>, violations: &mut Violations<'_>) {
    let configs = &context.broker_configs;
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
        let names = join_and(keys.iter().map(|(key, _)| key));
        let nodes = to_node_ids(keys.iter().flat_map(|(_, misplaced)| &misplaced.missing_on));
        let set = format!("set {names} on the {readers}s, and restart them one at a time");
        let mut fix = Fix::restart(nodes, set);
        for (key, MisplacedConfig { set_on, missing_on, .. }) in keys {
            if let Some(value) = set_on.iter().find_map(|id| configs.file(*id)?.get(key))
                && !is_masked_value(value)
            {
                fix = fix.setting_in_files(&missing_on, key, value);
            }
        }
        violations.add_fix(fix.dangerous(warning));
    }
    if !undecided_keys.is_empty() {
        violations
            .add_fix(format!("check which value is intended for {}", join_and(undecided_keys)));
    }
}

/// Leaves out the keys that other checks report, and those that may not matter.
pub(super) fn find_misplaced(context: &Context<'_>, key: &str) -> Option<MisplacedConfig> {
    let configs = &context.broker_configs;
    let misplaced = configs.find_misplaced(key)?;
    let has_authorizer = |id: &i32| {
        let class = configs.file(*id).and_then(|file| file.get(AUTHORIZER_KEY));
        class.is_some_and(|class| !class.trim_ascii().is_empty())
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
        Some(ConfigValue::Text(text)) if !text.is_empty() => {
            let amount = humanize_config_value(setting_name(key), &text).unwrap_or(text);
            format!("the default of {amount}")
        }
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

/// Brokers may use different listeners, as while these are changed, but all must offer each of
/// them.
// Kafka: ReplicaManager.applyLocalFollowersDelta does not fetch from a leader without that
// listener.
fn check_inter_broker_listener(context: &Context<'_>, violations: &mut Violations<'_>) {
    const KEY: &str = "inter.broker.listener.name";
    let configs = context.open_broker_configs(violations);
    for (id, file) in context.configs_by_node().filter(|(_, file)| file.is_broker()) {
        let Some(listener) = file.get(KEY).map(str::trim_ascii) else { continue };
        if is_masked_or_from_provider(Some(listener)) || is_secret_in_file(file, KEY) {
            continue;
        }

        let mut lacking = Vec::from_iter(configs.present_and_future_broker_ids());
        lacking.retain(|other| *other != id && lacks_listener(context, *other, listener));
        if !lacking.is_empty() {
            let others = join_with_noun("broker", &lacking);
            let detail =
                format!("{listener} on broker {id}, but there is no such listener on {others}");
            violations.set_summary_if_one(format!("broker {id} cannot replicate from {others}"));
            add_key(KEY, detail, violations);
            let others = join_all_with_noun("broker", &lacking);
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

fn add_key(key: &str, detail: String, violations: &mut Violations<'_>) {
    violations.add_subject(Subject::new(SubjectId::Setting(key.to_owned())), None, detail);
}
