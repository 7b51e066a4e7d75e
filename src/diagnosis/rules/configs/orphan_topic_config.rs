use crate::diagnosis::rules::framework::*;
use crate::diff::decides_what_is_kept;
use crate::evidence::snapshots_and_epochs::{TopicConfigKey, find_configs_of_only_one};
use crate::image::{Image, State};
use crate::kafka::secrets::is_secret_config;

pub(crate) const RULE: Rule = rule!("orphan-topic-config", Severity::Warning, Check::State(check), {
    title: "Configs that outlived their topic",
    summary: SummaryTemplate::WithCount("config(s) outlived {its topic|their topics}"),
    meaning:
        "Kafka deletes a topic's configs along with the topic. But a node that replays a topic's \
         first config and its deletion at once, as it does on startup, keeps the configs and \
         writes them into its snapshots. That node applies them to any new topic with the same \
         name. Restarting it or removing its snapshots does not help.",
    advice:
        "Set the config to the value that it should have if the topic exists. You can then delete \
         the config. Otherwise, create a topic with that name, and delete it again.",
    kafka_references: "ConfigurationsDelta.replay(RemoveTopicRecord), MetadataBatchLoader",
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let image = context.image();
    let leftovers = find_leftovers(context);
    if leftovers.is_empty() {
        return;
    }

    let states = states_by_node(context);
    let mut all_holders = BTreeSet::new();
    let mut unused = Vec::new();
    let mut inherited = Vec::new();
    for config in &leftovers {
        let (resource, key) = config;
        let holders = states.iter().filter(|(_, state)| record_of(state.image(), config).is_some());
        let holders: Vec<NodeId> = holders.map(|(id, _)| *id).collect();
        let is_in_use = image.topics().by_name(&resource.name).is_some();

        let is_reported = violations.add_lazy(|| {
            let detail = describe(context, config, &holders, is_in_use);
            (Id::Config(resource.clone(), key.clone()), record_of(image, config), detail)
        });
        if is_reported {
            all_holders.extend(holders);
            if is_in_use { inherited.push(config) } else { unused.push(config) }
        }
    }

    let count = counted(Thousands((inherited.len() + unused.len()) as u64), "config", "configs");
    let configs = if inherited.is_empty() {
        format!("{count} without a topic")
    } else {
        format!("{count} left over from deleted topics")
    };
    let holders = Vec::from_iter(all_holders);
    violations.set_summary(match holders.as_slice() {
        [] => format!("this metadata has {configs}"),
        [id] => format!("node {id} has {configs}"),
        _ => format!("{} have {configs}", join_with_noun("node", &holders)),
    });
    if !inherited.is_empty() {
        violations.set_endangers_start();
    }
    add_fixes(context, &inherited, &unused, violations);
}

/// The configs of topics that do not exist, and those that the nodes disagree on.
fn find_leftovers(context: &Context<'_>) -> BTreeSet<TopicConfigKey> {
    let image = context.image();
    let mut found = BTreeSet::new();
    for (resource, configs) in image.configs().iter() {
        if resource.kind == ConfigResourceType::TOPIC.0
            && image.topics().by_name(&resource.name).is_none()
        {
            found.extend(configs.keys().map(|key| (resource.clone(), key.clone())));
        }
    }
    for (_, state) in context.node_states {
        found.extend(find_configs_of_only_one(context.state, state));
    }
    found
}

/// The state that each node with a known ID would start with.
fn states_by_node<'a>(context: &Context<'a>) -> Vec<(NodeId, &'a State)> {
    let mut states = BTreeMap::new();
    if let Some((id, _)) = context.node_and_directory_id {
        states.insert(id, context.state);
    }
    for (id, state) in context.node_states {
        if let Some(id) = id {
            states.insert(*id, &**state);
        }
    }
    states.into_iter().collect()
}

fn record_of(image: &Image, (resource, key): &TopicConfigKey) -> Option<RecordRef> {
    image.configs().get(resource)?.get(key).copied()
}

fn describe(
    context: &Context<'_>,
    config: &TopicConfigKey,
    holders: &[NodeId],
    is_in_use: bool,
) -> String {
    let (resource, key) = config;
    if resource.name.is_empty() {
        return "the topic name is empty, and topics have no default entity".to_owned();
    }
    if !is_in_use {
        return "a new topic with that name would inherit it".to_owned();
    }

    let mut images = context.node_states.iter().map(|(_, state)| state.image());
    let holder = images.find(|image| record_of(image, config).is_some());
    let image = holder.unwrap_or(context.image());
    let mut setting = "it".to_owned();
    if let Some(record) = record_of(image, config)
        && let Some(value) = image.config_value(record)
        && image.records().has_valid_crc(record)
        && !is_secret_config(ConfigResourceType::TOPIC, key, &value)
    {
        setting = format!("the value {value}");
    }

    let nodes = match holders {
        [] => "this node applies".to_owned(),
        [id] => format!("node {id} applies"),
        _ => format!("{} apply", join_with_noun("node", holders)),
    };
    format!("{nodes} {setting} to the current topic, which appears to have inherited it")
}

/// The steps that rid existing topics of inherited configs, given as topics and keys.
// Checked with Kafka 3.9.2 and 4.4.0, by tests/judges/live/leftover_config.py. Deleting the
// config is not enough: the active controller writes no record for one that it does not have.
pub(crate) fn overwrite_fixes(image: &Image, configs: &[(&str, &str)]) -> Vec<Fix> {
    let mut fixes = Vec::new();
    for (topic, key) in configs.iter().take(Violations::MAX_NAMED_OBJECTS) {
        let set = ConfigChange::set("topics", Some(topic), key, "VALUE");
        let action = format!("set {key} to the value that topic {topic} should have");
        fixes.extend(config_change_fixes(image, action, set));
    }
    if configs.len() > Violations::MAX_NAMED_OBJECTS {
        fixes.push(Fix::new("do the same for the other configs of existing topics"));
    }
    if !configs.is_empty() {
        let delete =
            "delete the config after you have set it. Deleting it without that has no effect";
        fixes.push(Fix::new(delete).when("if the topic should use the broker's default"));
    }
    fixes
}

// Kafka: LogManager first applies retention after this delay, whatever the check interval is.
pub(crate) fn hold_off_retention() -> Fix {
    Fix::new(
        "set the config before you start a stopped broker. If no broker is running, first add \
         log.initial.task.delay.ms=3600000 to each server.properties, which postpones retention by \
         an hour",
    )
}

fn add_fixes(
    context: &Context<'_>,
    inherited: &[&TopicConfigKey],
    unused: &[&TopicConfigKey],
    violations: &mut Violations<'_>,
) {
    let keys = Vec::from_iter(inherited.iter().map(|(resource, key)| (&*resource.name, &**key)));
    if keys.iter().any(|(_, key)| decides_what_is_kept(ConfigResourceType::TOPIC, key)) {
        violations.set_kafka_behavior("The inherited value could delete the topic's messages.");
        violations.add_fix(hold_off_retention());
    }
    for fix in overwrite_fixes(context.image(), &keys) {
        violations.add_fix(fix);
    }

    let names: Vec<&str> = unused.iter().map(|(resource, _)| &*resource.name).dedup().collect();
    match names.as_slice() {
        [] => {}
        [""] => violations.add_fix("ignore it. It applies to no topic"),
        [name] => violations.add_fix_when(
            "if there is still no such topic",
            format!("create a topic named {name}, and delete it again while all nodes are running"),
        ),
        _ => violations.add_fix_when(
            "if there are still no such topics",
            "create a topic with each of these names, and delete it again while all nodes are \
             running",
        ),
    }
}
