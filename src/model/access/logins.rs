//! The SCRAM users as which nodes connect to each other.

use crate::kafka::codes::ScramMechanism;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::log::ServerProperties;
use regex::Regex;
use std::sync::{Arc, LazyLock};

/// A mechanism code and a user name.
pub(crate) type Credential = (i8, Arc<str>);

/// A SCRAM user as which a node connects to others.
#[derive(Debug)]
pub(crate) struct Login {
    pub mechanism: ScramMechanism,
    pub user: Arc<str>,
    /// Whether it is for the controller listener, and not for the inter-broker listener.
    pub is_for_controllers: bool,
    /// The key of its JAAS entry.
    pub key: String,
}

impl Login {
    /// Its key in [`Image::scram`](crate::image::Image::scram).
    pub(crate) fn credential(&self) -> Credential {
        (self.mechanism.0, Arc::clone(&self.user))
    }
}

/// The logins of a node, according to its `server.properties`.
pub(crate) fn find_logins(file: &ServerProperties) -> Vec<Login> {
    let to_brokers =
        file.get("inter.broker.listener.name").or(file.get("security.inter.broker.protocol"));
    let to_controllers =
        file.get_list("controller.listener.names").and_then(|names| names.first().copied());
    let connections = [
        (to_brokers, "sasl.mechanism.inter.broker.protocol", false),
        (to_controllers, "sasl.mechanism.controller.protocol", true),
    ];

    let logins = connections.into_iter().filter_map(|(listener, key, is_for_controllers)| {
        find_login(file, listener?.trim(), file.get(key)?.trim(), is_for_controllers)
    });
    logins.collect()
}

// Kafka: JaasContext.loadServerContext reads only the key with the listener and the mechanism.
fn find_login(
    file: &ServerProperties,
    listener: &str,
    mechanism_name: &str,
    is_for_controllers: bool,
) -> Option<Login> {
    let mechanism = [ScramMechanism::SHA_256, ScramMechanism::SHA_512]
        .into_iter()
        .find(|mechanism| mechanism.name() == Some(mechanism_name))?;
    if !file.listener_protocol(listener).unwrap_or(listener).to_uppercase().starts_with("SASL_") {
        return None;
    }

    // A custom handler may find its users elsewhere.
    let prefix = format!("listener.name.{listener}.{mechanism_name}").to_lowercase();
    if file.get(&format!("{prefix}.sasl.server.callback.handler.class")).is_some() {
        return None;
    }
    let key = format!("{prefix}.sasl.jaas.config");
    let user = parse_user(file.get(&key)?)?.into();
    Some(Login { mechanism, user, is_for_controllers, key })
}

/// The user of a JAAS entry, unless it is a delegation token or comes from a config provider.
fn parse_user(jaas: &str) -> Option<&str> {
    // Options are matched one after the other, so nothing inside a password passes for one.
    static OPTION: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"([A-Za-z_.]+) *= *("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^ \t;]+)"#)
            .expect("the pattern is part of the program, and a test uses it")
    });

    let mut user = None;
    for option in OPTION.captures_iter(jaas) {
        let (_, [name, value]) = option.extract();
        let value = value.trim_matches(['"', '\'']);
        match name {
            "username" => user = Some(value),
            "tokenauth" if value.eq_ignore_ascii_case("true") => return None,
            _ => {}
        }
    }
    // After a missing quote, the name would run into the password.
    user.filter(|user| !is_masked_or_from_provider(Some(user)) && !user.contains([' ', '\\']))
}
