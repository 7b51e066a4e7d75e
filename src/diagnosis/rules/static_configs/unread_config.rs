use crate::diagnosis::rules::framework::*;
use crate::kafka::configs::checks::Settings;
use crate::kafka::configs::{
    CorrectedLine, DangerousConfig, Type, WrongKey, definition, find_wrong_key,
    inheriting_topic_configs,
};
use crate::kafka::secrets::{is_masked_value, is_secret_in_file, is_setting};
use crate::log::ServerProperties;
use crate::log::java_text::{BYTE_ORDER_MARK, as_typed, is_invisible};
use crate::model::effective_configs::{NO_NODE, scale, unit_factor};

pub(crate) const RULE: Rule = rule!("unread-config", Severity::Warning, Check::State(check), {
    title: "Keys in server.properties that Kafka does not read",
    summary: SummaryTemplate::WithCount("key(s) in server.properties {is|are} not read by Kafka"),
    meaning:
        "Kafka accepts any key in server.properties, and ignores those that it does not know. The \
         node starts, but the setting has no effect. This is reported for the names of topic \
         configs, and for keys that resemble a known one or lack their prefix. Other unknown keys \
         may belong to a plugin. If the right key has the same value, this is only a note.",
    advice:
        "No action is needed if the right key is set too. Otherwise, check the value before you \
         correct the name: it takes effect at the next restart, and can then delete messages, open \
         access or cut off a node.",
    kafka_references: "AbstractConfig, ServerTopicConfigSynonyms",
    properties: [ApacheKafkaOnly, NeedsStaticConfigs],
});

const MAX_REMEDIES: usize = 100;

fn check(context: &Context<'_>, violations: &mut Violations<'_>) {
    let mut files_by_key: BTreeMap<&str, Vec<&ServerProperties>> = BTreeMap::new();
    for file in context.open_files(NodeSet::Brokers, violations) {
        for (key, value) in file.entries() {
            // A byte order mark is for server-properties to report. A line that lacks its `=` may
            // have a password in its key.
            let may_be_secret = !is_setting(key, value) && key.to_lowercase().contains("password");
            if !key.starts_with(BYTE_ORDER_MARK) && !may_be_secret && !has_custom_prefix(file, key)
            {
                files_by_key.entry(key).or_default().push(file);
            }
        }
    }

    let mut lacks_right_key = false;
    let mut remedy_count = 0;
    for (key, files) in files_by_key {
        let Some(wrong) = find_wrong_key(key) else { continue };
        let typed_key = as_typed(key);
        let places = Vec::from_iter(files.iter().map(|file| describe_place(file, key)));
        let places = violations.join_names(&places);
        let detail = match wrong {
            WrongKey::Invisible => {
                let code_point = typed_key.chars().find(|c| is_invisible(*c)).map_or(0, u32::from);
                format!(
                    "an invisible character (U+{code_point:04X}) is part of the key in {places}"
                )
            }
            WrongKey::TopicConfig { .. } => format!("it is a topic config, but is set in {places}"),
            WrongKey::Misspelled(_) | WrongKey::Similar(_) => {
                format!("it is not a broker config, but it is set in {places}")
            }
            WrongKey::LacksPrefix(prefix) => {
                format!("Kafka reads it only with the prefix {prefix}, which it lacks in {places}")
            }
            WrongKey::Capitalized => {
                format!("Kafka reads this prefix only in lower case, but it is set in {places}")
            }
        };

        let subject = Subject::new(SubjectId::Setting(typed_key.to_string()));
        if violations.add_subject(subject, None, detail) {
            violations.set_summary_if_one(format!(
                "Kafka does not read {typed_key} in server.properties"
            ));
            note_similar_key(&typed_key, &wrong, violations);

            // Each remedy checks the whole file again.
            remedy_count += 1;
            if remedy_count > MAX_REMEDIES {
                lacks_right_key = true;
                continue;
            }

            let mut files_by_remedy: BTreeMap<_, Vec<_>> = BTreeMap::new();
            for file in files {
                files_by_remedy
                    .entry(find_remedy(context, file, key, &wrong))
                    .or_default()
                    .push(file);
            }
            for (remedy, files) in files_by_remedy {
                lacks_right_key |= remedy != Remedy::AlreadySet;
                add_fixes(key, remedy, &files, violations);
            }
        }
    }

    // Some installers write both names, and Kafka then has its setting.
    if !lacks_right_key {
        violations.set_severity(Severity::Info);
    }
}

/// Whether the file gives the metadata of tiered storage a prefix of its own, which the key has.
fn has_custom_prefix(file: &ServerProperties, key: &str) -> bool {
    let prefix = file.get("remote.log.metadata.manager.impl.prefix");
    key.starts_with("remote.log.metadata.") && prefix.is_some_and(|it| key.starts_with(it.trim()))
}

/// Names the key that may have been meant. No fix proposes it, since it may mean something else.
fn note_similar_key(key: &str, wrong: &WrongKey, violations: &mut Violations<'_>) {
    let WrongKey::Similar(names) = wrong else { return };
    let [name] = names[..] else { return };
    let mut note = format!("Kafka's closest key to {key} is {name}.");

    // Its default of 100 MiB usually applies first.
    if name == "metadata.max.retention.ms" {
        note += " metadata.max.retention.bytes limits the log too.";
    }
    violations.add_note(note);
}

fn describe_place(file: &ServerProperties, key: &str) -> String {
    match file.line(key) {
        Some(line) => format!("{} (line {line})", file.path.display()),
        None => file.path.display().to_string(),
    }
}

/// What to do about one line with a wrong key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy<'a> {
    /// The file has the right key too, and nothing suggests that another value was meant.
    AlreadySet,
    /// The file has another value under this key, which was meant or would take precedence.
    Contradicted(&'a str),
    Rename(String),
    /// The key with its prefix.
    AddPrefix(String),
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
    if let WrongKey::LacksPrefix(prefix) = wrong {
        let name = format!("{prefix}{key}");
        return match file.entries().find(|(other, _)| *other == name) {
            Some((_, value)) if Some(value) == file.get(key) => Remedy::AlreadySet,
            Some((other, _)) => Remedy::Contradicted(other),
            None => Remedy::AddPrefix(name),
        };
    }
    let value = file.get(key).unwrap_or_default();
    let Some(CorrectedLine { key: name, converted_value }) = wrong.correct(key, value) else {
        return match wrong.meant_keys() {
            [only] if file.get(only).is_some() => Remedy::AlreadySet,
            _ => Remedy::Unknown,
        };
    };
    let new_value = converted_value.map_or_else(|| value.to_owned(), |it| it.to_string());
    if let Some(other) = find_overriding_key(file, &name) {
        let meant = scale(new_value.trim_ascii(), unit_factor(&name, other));
        let actual = file.get(other).unwrap_or_default().trim_ascii();
        let is_hidden = is_secret_in_file(file, key) || is_masked_value(value);
        if is_hidden || meant.eq_ignore_ascii_case(actual) {
            return Remedy::AlreadySet;
        }
        return Remedy::Contradicted(other);
    }

    let releases = context.broker_configs.releases(file.node_id().unwrap_or(NO_NODE));
    let release = context.overrides.active_controller_release.unwrap_or(releases.newest);
    let known = definition(ConfigResourceType::BROKER, &name);
    if known.is_some_and(|known| !known.exists_in_release(release)) {
        return Remedy::Unknown;
    }

    // A bundle masks any text under a key that Kafka does not know.
    if !is_masked_value(value) {
        let is_accepted =
            Settings::from_file(file).accepts_in_place_of(key, (&name, &new_value), release);
        let lacks_package = known.is_some_and(|it| it.kind == Type::Class) && !value.contains('.');
        if !is_accepted || lacks_package {
            return Remedy::Rejected(name);
        }
    }
    match converted_value {
        Some(converted) => {
            Remedy::Convert { amount: value.trim_ascii().to_owned(), line: (name, converted) }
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

fn add_fixes(
    read_key: &str,
    remedy: Remedy<'_>,
    files: &[&ServerProperties],
    violations: &mut Violations<'_>,
) {
    let key = &*as_typed(read_key);
    let fix = match remedy {
        Remedy::AlreadySet => return,
        Remedy::Contradicted(name) => Fix::new(format!(
            "check which value is intended. Kafka uses that of {name}, which differs from {key}"
        )),
        Remedy::Rename(name) => {
            let mut fix = Fix::new(format!("replace {key} with {name}"));
            for file in files {
                let value = file.get(read_key).unwrap_or_default();
                fix = fix.setting_in_files(file.node_id().as_slice(), &name, value);
            }
            fix.dangerous(broker_config_warning(&name))
        }
        Remedy::AddPrefix(name) => {
            let warning = "if you accept that the metadata of remote segments then expires, which \
                 makes older segments unreadable";
            Fix::new(format!("replace {key} with {name}"))
                .dangerous(key.ends_with(".retention.ms").then_some(warning))
        }
        Remedy::Convert { amount, line: (name, converted) } => {
            let nodes = Vec::from_iter(files.iter().filter_map(|file| file.node_id()));
            Fix::new(format!("replace {key}={amount} with {name}={converted}"))
                .setting_in_files(&nodes, &name, &converted.to_string())
                .dangerous(broker_config_warning(&name))
        }
        Remedy::Rejected(name) => {
            Fix::new(format!("remove {key}. Kafka would reject its value for {name}"))
        }
        Remedy::SetOnTopics => {
            let danger = DangerousConfig::of(ConfigResourceType::TOPIC, key);
            Fix::new(format!("remove {key}, and set it on each topic with kafka-configs.sh"))
                .dangerous(danger.map(DangerousConfig::warning))
        }
        Remedy::Unknown => Fix::new(format!(
            "remove {key}, or look up the right name and unit in Kafka's documentation"
        )),
    };
    if fix.when.is_some() {
        violations.add_fix(format!("remove {key} to keep the cluster as it is"));
    } else if !fix.config_edits.is_empty() {
        violations
            .add_note(format!("Once {key} is renamed, its value takes effect. Check it first."));
    }
    violations.add_fix(fix);
}
