//! The SCRAM users as which nodes connect to each other.

use crate::kafka::codes::ScramMechanism;
use crate::kafka::secrets::{is_masked_or_from_provider, is_masked_value};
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

    /// The password in a JAAS entry. `None` if the entry is for another user, or if the password is
    /// masked, comes from a config provider, or has escapes.
    pub(crate) fn password_in<'a>(&self, jaas: &'a str) -> Option<&'a str> {
        let password = find_option(jaas, "password")?;
        let is_hidden = is_masked_or_from_provider(Some(password)) || is_masked_value(password);
        if is_hidden || password.contains('\\') || *parse_user(jaas)? != *self.user {
            return None;
        }
        Some(password)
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
        find_login(file, listener?.trim_ascii(), file.get(key)?.trim_ascii(), is_for_controllers)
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
    if find_option(jaas, "tokenauth").is_some_and(|value| value.eq_ignore_ascii_case("true")) {
        return None;
    }
    // After a missing quote, the name would run into the password.
    let user = find_option(jaas, "username");
    user.filter(|user| !is_masked_or_from_provider(Some(user)) && !user.contains([' ', '\\']))
}

/// The last value of an option in a JAAS entry, without its quotes.
fn find_option<'a>(jaas: &'a str, wanted: &str) -> Option<&'a str> {
    // Options are matched one after the other, so nothing inside a password passes for one.
    static OPTION: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"([A-Za-z_.]+) *= *("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^ \t;]+)"#)
            .expect("the pattern is part of the program, and a test uses it")
    });

    let options = OPTION.captures_iter(jaas).map(|option| option.extract().1);
    let [_, value] = options.filter(|[name, _]| *name == wanted).last()?;
    for quote in ['"', '\''] {
        if let Some(rest) = value.strip_prefix(quote) {
            return Some(rest.trim_suffix(quote));
        }
    }
    Some(value)
}
