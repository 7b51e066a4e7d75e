//! Reads the values of `--assume`.

use super::valid_values::static_value_error;
use super::{
    ALLOW_EVERYONE_KEY, SAMPLED_RELEASES, SUPER_USERS_KEY, Scope, Type, all, definition,
    exact_definition, inheriting_topic_configs, is_node_specific,
};
use crate::base::text::similar_names;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::{is_hidden_value, is_secret_property};
use crate::log::AssumedConfigs;
use std::collections::BTreeMap;

const AUTHORIZER_KEYS: [&str; 2] = [SUPER_USERS_KEY, ALLOW_EVERYONE_KEY];

/// The key, if Kafka or its authorizer defines it for nodes.
pub(crate) fn assumable_key(key: &str) -> Option<&'static str> {
    let defined = exact_definition(Scope::Broker, key).map(|known| known.name);
    defined.or_else(|| AUTHORIZER_KEYS.into_iter().find(|it| *it == key))
}

/// Each argument is `KEY=VALUE` or `defaults`. An error never quotes a value, or a key that Kafka
/// does not define, since either may be a secret.
pub(crate) fn parse_assumptions(arguments: &[String]) -> Result<AssumedConfigs, String> {
    let mut values: BTreeMap<&'static str, String> = BTreeMap::new();
    let mut has_defaults = false;
    for argument in arguments {
        if argument == "defaults" {
            has_defaults = true;
            continue;
        }

        let Some((key, value)) = argument.split_once('=') else {
            return Err("--assume takes KEY=VALUE or `defaults`, such as --assume \
                        min.insync.replicas=2"
                .to_owned());
        };
        let key = check_key(key.trim_ascii())?;
        let value = value.trim_ascii();
        check_value(key, value).map_err(|reason| format!("cannot assume {key}: {reason}"))?;

        let sets_same = |other: &str| other == key || are_synonyms(other, key);
        let mut earlier = values.iter().filter(|(other, _)| sets_same(other));
        if let Some((other, _)) = earlier.find(|(other, text)| **other != key || *text != value) {
            return Err(format!("--assume has two values for {other}; keep one"));
        }
        values.insert(key, value.to_owned());
    }
    Ok(AssumedConfigs::new(values, has_defaults))
}

fn are_synonyms(one: &str, other: &str) -> bool {
    inheriting_topic_configs(one).any(|config| config.broker_synonyms.contains(&other))
}

fn check_key(key: &str) -> Result<&'static str, String> {
    let known = definition(ConfigResourceType::BROKER, key);
    if let Some(known) = known
        && known.kind == Type::Password
    {
        return Err(format!("cannot assume {}: it is a secret", known.name));
    }
    if let Some(key) = assumable_key(key) {
        if is_node_specific(key) {
            return Err(format!(
                "cannot assume {key}: each node has its own; pass the files with \
                 --server-properties"
            ));
        }
        return Ok(key);
    }

    if let Some(known) = known {
        return Err(format!("--assume takes no listener prefix; use {}", known.name));
    }
    if let Some(config) = exact_definition(Scope::Topic, key)
        && let Some(synonym) = config.broker_synonyms.first()
    {
        return Err(format!("cannot assume {key}: it is a topic config; use {synonym}"));
    }
    let defined = all().iter().filter(|it| it.scope == Scope::Broker).map(|it| it.name);
    let hint = match similar_names(key, defined.chain(AUTHORIZER_KEYS)).first() {
        Some(similar) => format!("did you mean {similar}?"),
        None => "use a key of server.properties, such as log.retention.hours".to_owned(),
    };
    Err(format!("--assume has an unknown key; {hint}"))
}

fn check_value(key: &str, value: &str) -> Result<(), String> {
    if is_hidden_value(value) {
        return Err("the value is masked or a variable; give the value itself".to_owned());
    }

    // The nodes' releases are not known yet, so any release may accept it.
    if let Some(known) = exact_definition(Scope::Broker, key) {
        let releases = SAMPLED_RELEASES.into_iter().filter(|it| known.exists_in_release(*it));
        let errors: Option<Vec<String>> =
            releases.map(|release| static_value_error(known, value, release)).collect();
        if let Some(error) = errors.and_then(|mut errors| errors.pop()) {
            return Err(error);
        }
    }

    let is_flag = ["true", "false"].iter().any(|word| value.eq_ignore_ascii_case(word));
    if key == ALLOW_EVERYONE_KEY && !is_flag {
        return Err("it must be true or false".to_owned());
    }
    let mut users = value.split(';').map(str::trim_ascii).filter(|user| !user.is_empty());
    if key == SUPER_USERS_KEY && !users.all(|user| user.contains(':')) {
        return Err("it must list principals, such as User:admin;User:ops".to_owned());
    }
    if key == "authorizer.class.name" && !value.is_empty() && !value.contains('.') {
        return Err("it must be a full class name, such as \
                    org.apache.kafka.metadata.authorizer.StandardAuthorizer"
            .to_owned());
    }
    if !value.is_empty() && is_secret_property(key, value) {
        return Err("the value may contain a secret".to_owned());
    }
    Ok(())
}
