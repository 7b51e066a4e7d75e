use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::checks::Settings;
use crate::kafka::configs::{
    CorrectedLine, DangerousConfig, Type, WrongKey, definition, find_wrong_key,
    inheriting_topic_configs,
};
use crate::kafka::secrets::{is_masked_value, is_setting};
use crate::log::ServerProperties;
use crate::model::effective_configs::NO_NODE;

pub(crate) const RULE: Rule = rule!("unread-config", Severity::Warning, Check::State(check), {
    title: "Keys in server.properties that Kafka does not read",
    summary: SummaryTemplate::WithCount("key(s) in server.properties {is|are} not read by Kafka"),
    meaning:
        "Kafka accepts any key in server.properties, and ignores those that it does not know. The \
         node starts, but the setting has no effect. This is reported for the names of topic \
         configs, and for keys that resemble a known one. Other unknown keys may belong to a \
         plugin. If the right key is set too, this is only a note.",
    advice:
        "Removing the line changes nothing. Under the right name, the setting takes effect at the \
         next restart, and can then delete messages, open access or cut off a node. Check its \
         value before you correct the name.",
    kafka_references: "AbstractConfig, ServerTopicConfigSynonyms",
    properties: [ApacheKafkaOnly, NeedsStaticConfigs],
});

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut files_by_key: BTreeMap<&str, Vec<&ServerProperties>> = BTreeMap::new();
    for file in context.node_configs {
        for (key, value) in file.entries() {
            // A byte order mark is for server-properties to report. A line that lacks its `=` may
            // have a password in its key.
            let may_be_secret = !is_setting(key, value) && key.to_lowercase().contains("password");
            if !key.starts_with('\u{feff}') && !may_be_secret {
                files_by_key.entry(key).or_default().push(file);
            }
        }
    }

    let mut lacks_right_key = false;
    for (key, files) in files_by_key {
        let Some(wrong) = find_wrong_key(key) else { continue };
        let places = files.iter().map(|file| describe_place(file, key));
        let places = if context.lists_every_place { join_all(places) } else { join_and(places) };
        let detail = match wrong {
            WrongKey::TopicConfig { .. } => format!("it is a topic config, but is set in {places}"),
            WrongKey::Misspelled(_) | WrongKey::Similar(_) => {
                format!("Kafka has no such config, but it is set in {places}")
            }
            WrongKey::Capitalized => {
                format!("Kafka reads this prefix only in lower case, but it is set in {places}")
            }
        };

        let subject = Subject::new(SubjectId::Setting(key.to_owned()));
        if violations.add_subject(subject, None, detail) {
            violations
                .set_summary_if_one(format!("Kafka does not read {key} in server.properties"));
            let remedies = files.iter().map(|file| find_remedy(context, file, key, &wrong));
            for remedy in remedies.unique() {
                lacks_right_key |= !matches!(remedy, Remedy::AlreadySet(_));
                add_fixes(key, remedy, violations);
            }
        }
    }

    // Some installers write both names, and Kafka then has its setting.
    if !lacks_right_key {
        violations.set_severity(Severity::Info);
    }
}

fn describe_place(file: &ServerProperties, key: &str) -> String {
    match file.line(key) {
        Some(line) => format!("{} (line {line})", file.path.display()),
        None => file.path.display().to_string(),
    }
}

/// What to do about one line with a wrong key.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Remedy<'a> {
    /// The file has this key too, which was meant or would take precedence.
    AlreadySet(&'a str),
    Rename(String),
    /// The amount as it is written, and the right key with the amount in its unit.
    Convert {
        amount: String,
        line: (String, i64),
    },
    /// Under this right name, the value would be a mistake.
    Rejected(String),
    /// Brokers have no default for this topic config.
    SetOnTopics,
    /// It is not clear what was meant.
    Unknown,
}

fn find_remedy<'a>(
    context: &Context<'_>,
    file: &'a ServerProperties,
    key: &str,
    wrong: &WrongKey,
) -> Remedy<'a> {
    if *wrong == (WrongKey::TopicConfig { broker_key: None }) {
        return Remedy::SetOnTopics;
    }
    let value = file.get(key).unwrap_or_default();
    let Some(CorrectedLine { key: name, converted_value }) = wrong.correct(key, value) else {
        return match wrong.meant_keys() {
            [only] if file.get(only).is_some() => Remedy::AlreadySet(only),
            _ => Remedy::Unknown,
        };
    };
    if let Some(other) = find_overriding_key(file, &name) {
        return Remedy::AlreadySet(other);
    }

    let releases = context.broker_configs.releases(file.node_id().unwrap_or(NO_NODE));
    let release = context.overrides.active_controller_release.unwrap_or(releases.newest);
    let known = definition(ConfigResourceType::BROKER, &name);
    if known.is_some_and(|known| !known.exists_in_release(release)) {
        return Remedy::Unknown;
    }

    // A bundle masks any text under a key that Kafka does not know.
    if !is_masked_value(value) {
        let new_value = converted_value.map_or_else(|| value.to_owned(), |it| it.to_string());
        let is_accepted =
            Settings::from_file(file).accepts_in_place_of(key, (&name, &new_value), release);
        let lacks_package = known.is_some_and(|it| it.kind == Type::Class) && !value.contains('.');
        if !is_accepted || lacks_package {
            return Remedy::Rejected(name);
        }
    }
    match converted_value {
        Some(converted) => {
            Remedy::Convert { amount: value.trim().to_owned(), line: (name, converted) }
        }
        None => Remedy::Rename(name),
    }
}

/// The key itself or a synonym that takes precedence over it, if the file has one.
fn find_overriding_key<'a>(file: &'a ServerProperties, key: &str) -> Option<&'a str> {
    let synonyms = inheriting_topic_configs(key).flat_map(|config| &config.broker_synonyms);
    let earlier = Vec::from_iter(synonyms.copied().take_while(|name| *name != key));
    let mut keys = file.entries().map(|(name, _)| name);
    keys.find(|name| *name == key || earlier.contains(name))
}

fn add_fixes(key: &str, remedy: Remedy<'_>, violations: &mut Violations<'_>) {
    let (action, warning) = match remedy {
        Remedy::AlreadySet(name) => {
            (format!("remove {key}, and check the value of {name}, which is also set"), None)
        }
        Remedy::Rename(name) => {
            (format!("replace {key} with {name}"), broker_config_warning(&name))
        }
        Remedy::Convert { amount, line: (name, converted) } => {
            let action = format!("replace {key}={amount} with {name}={converted}");
            (action, broker_config_warning(&name))
        }
        Remedy::Rejected(name) => {
            (format!("remove {key}. Kafka would reject its value for {name}"), None)
        }
        Remedy::SetOnTopics => {
            let danger = DangerousConfig::of(ConfigResourceType::TOPIC, key);
            let action = format!("remove {key}, and set it on each topic with kafka-configs.sh");
            (action, danger.map(DangerousConfig::warning))
        }
        Remedy::Unknown => (
            format!("remove {key}, or look up the right name and unit in Kafka's documentation"),
            None,
        ),
    };
    if warning.is_some() {
        violations.add_fix(format!("remove {key} to keep the cluster as it is"));
    }
    violations.add_fix(Fix::new(action).dangerous(warning));
}
