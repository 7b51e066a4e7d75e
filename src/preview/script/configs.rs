//! The commands of `kafka-configs`.
//!
//! Kafka: `ConfigCommand`.

use super::options::{BOOTSTRAP_CONTROLLER, BOOTSTRAP_SERVER, COMMAND_CONFIG, Grammar, Options};
use crate::kafka::admin_commands::ConfigChange;
use crate::preview::request::Request;
use crate::preview::{PreviewError, Stop, refuse};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

const TYPE: &str = "--entity-type";
const NAME: &str = "--entity-name";
const DEFAULT: &str = "--entity-default";
const ADD: &str = "--add-config";
const DELETE: &str = "--delete-config";

/// Each type of entity, with the options that stand for it with a name, and for its default.
const ENTITY_TYPES: [(&str, &str, Option<&str>); 8] = [
    ("topics", "--topic", None),
    ("brokers", "--broker", Some("--broker-defaults")),
    ("users", "--user", Some("--user-defaults")),
    ("clients", "--client", Some("--client-defaults")),
    ("ips", "--ip", Some("--ip-defaults")),
    ("groups", "--group", None),
    ("client-metrics", "--client-metrics", None),
    ("broker-loggers", "--broker-logger", None),
];

pub(super) const GRAMMAR: Grammar = Grammar {
    flags: &[
        "--alter",
        "--describe",
        "--all",
        DEFAULT,
        "--broker-defaults",
        "--user-defaults",
        "--client-defaults",
        "--ip-defaults",
    ],
    with_value: &[
        BOOTSTRAP_SERVER,
        BOOTSTRAP_CONTROLLER,
        COMMAND_CONFIG,
        TYPE,
        NAME,
        ADD,
        DELETE,
        "--topic",
        "--broker",
        "--user",
        "--client",
        "--ip",
        "--group",
        "--client-metrics",
        "--broker-logger",
    ],
};

type Entity = Vec<(&'static str, Option<String>)>;

pub(super) fn read(options: &Options<'_>) -> Result<Option<Request>, Stop> {
    if options.action(&["--alter", "--describe"])? == "--describe" {
        options.forbid("--describe", &[ADD, DELETE])?;
        return Ok(None);
    }
    options.forbid("--alter", &["--all"])?;

    let entity = read_entity(options)?;
    check_entity(&entity)?;
    let set = options.one(ADD)?.map(parse_pairs).transpose()?.unwrap_or_default();
    let keys = options.all(DELETE).flat_map(|keys| keys.split(','));
    let delete = Vec::from_iter(keys.filter(|key| !key.is_empty()).map(str::trim_ascii));
    if set.is_empty() && delete.is_empty() {
        return Err(PreviewError::new(format!("--alter needs {ADD} or {DELETE}")).into());
    }
    // What becomes of such a key depends on the entity and the release.
    if !delete.iter().all_unique() || delete.iter().any(|key| set.contains_key(*key)) {
        return Err(PreviewError::new("it names one config twice").into());
    }

    Ok(Some(Request::AlterConfigs(ConfigChange {
        entity,
        set: set.into_iter().collect(),
        add_config_file: None,
        delete: delete.into_iter().map(str::to_owned).collect(),
        is_sent_to_controllers: options.has(BOOTSTRAP_CONTROLLER),
    })))
}

fn read_entity(options: &Options<'_>) -> Result<Entity, PreviewError> {
    let mut entity = Entity::new();
    for (kind, with_name, for_default) in ENTITY_TYPES {
        options.forbid(with_name, &[TYPE, NAME, DEFAULT])?;
        if let Some(name) = options.one(with_name)? {
            entity.push((kind, Some(name.to_owned())));
        }
        if let Some(for_default) = for_default.filter(|flag| options.has(flag)) {
            options.forbid(for_default, &[TYPE, NAME, DEFAULT])?;
            entity.push((kind, None));
        }
    }

    // The first name is that of the first type, wherever the two stand.
    let names =
        Vec::from_iter(options.iter().filter(|(option, _)| [NAME, DEFAULT].contains(option)));
    if names.len() != options.all(TYPE).count() {
        return Err(PreviewError::new(format!("each {TYPE} needs an {NAME} or {DEFAULT}")));
    }
    for (typed, (option, name)) in options.all(TYPE).zip(names) {
        let kinds = ENTITY_TYPES.map(|(kind, ..)| kind);
        let Some(kind) = kinds.into_iter().find(|kind| *kind == typed) else {
            return Err(PreviewError::new(format!("this {TYPE} is unknown"))
                .with_help(format!("use one of {}", kinds.join(", "))));
        };
        entity.push((kind, (option == NAME).then(|| name.to_owned())));
    }
    Ok(entity)
}

fn check_entity(entity: &Entity) -> Result<(), PreviewError> {
    let kinds = BTreeSet::from_iter(entity.iter().map(|(kind, _)| *kind));
    match entity.as_slice() {
        [("broker-loggers", _)] => Err(PreviewError::new("log levels are not in the metadata")
            .with_help("move this command to another file")),
        [(kind @ ("topics" | "groups" | "client-metrics"), None)] => {
            Err(PreviewError::new(format!("{kind} have no default entity")))
        }
        [_] => Ok(()),
        [_, _] if kinds == BTreeSet::from(["clients", "users"]) => Ok(()),
        _ => Err(PreviewError::new("it must name one entity, or one user and one client")),
    }
}

/// Reads `a=1,b=[x,y]`. The tool removes every bracket from a value.
fn parse_pairs(text: &str) -> Result<BTreeMap<String, String>, Stop> {
    let mut pairs = BTreeMap::new();
    for pair in split_outside_brackets(text.trim_end_matches(','), ',') {
        let [key, value] = split_outside_brackets(pair, '=')[..] else {
            return refuse(format!("{ADD} needs KEY=VALUE, or KEY=[VALUE] if that has , or ="));
        };
        let key = key.trim_ascii();
        if !key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"$._-".contains(&byte)) {
            return refuse(format!("a key of {ADD} has an invalid character"));
        }
        pairs.insert(key.to_owned(), value.replace(['[', ']'], "").trim_ascii().to_owned());
    }
    Ok(pairs)
}

// Kafka: a separator counts as inside brackets if the next bracket after it is a closing one.
fn split_outside_brackets(text: &str, separator: char) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut end = text.len();
    let mut is_inside = false;
    for (index, c) in text.char_indices().rev() {
        match c {
            ']' => is_inside = true,
            '[' => is_inside = false,
            _ if c == separator && !is_inside => {
                parts.push(&text[index + 1..end]);
                end = index;
            }
            _ => {}
        }
    }
    parts.push(&text[..end]);
    parts.reverse();
    parts
}
