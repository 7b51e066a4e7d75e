//! Which listeners a node in KRaft mode accepts.
//!
//! Kafka: `KafkaConfig.validateValues` and `SocketServerConfigs.listenerListToEndPoints`.

use crate::kafka::releases::Release;
use crate::kafka::secrets::{is_masked_or_from_provider, redact_free_text};
use crate::log::ServerProperties;
use itertools::Itertools as _;
use std::collections::BTreeSet;

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
const CONTROLLER_NAMES: &str = "controller.listener.names";
const PROTOCOL_MAP: &str = "listener.security.protocol.map";
const INTER_BROKER: [&str; 2] = ["inter.broker.listener.name", "security.inter.broker.protocol"];
const PROTOCOLS: [&str; 4] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

/// Whether every entry of the protocol map ends in a security protocol.
fn maps_only_to_protocols(file: &ServerProperties) -> bool {
    let entries = file.get(PROTOCOL_MAP).unwrap_or_default().trim_end().trim_end_matches(',');
    entries.split_terminator(',').all(|entry| {
        entry
            .rsplit_once(':')
            .is_some_and(|(_, last)| PROTOCOLS.contains(&&*last.trim().to_uppercase()))
    })
}

/// Returns the key to change and why, if a node of `release` does not start with the listeners of
/// this file. An excerpt, or a file with unknown values, passes.
pub(crate) fn listener_error(
    file: &ServerProperties,
    release: Release,
) -> Option<(&'static str, String)> {
    let mut keys = ["process.roles", LISTENERS, ADVERTISED, CONTROLLER_NAMES, PROTOCOL_MAP]
        .iter()
        .chain(&INTER_BROKER);
    if keys.any(|key| is_masked_or_from_provider(file.get(key))) {
        return None;
    }

    // An entry of each of these settings begins with the name of a listener.
    let names = |key| -> Option<Vec<String>> {
        let name = |entry: &str| {
            redact_free_text(entry.split(':').next().unwrap_or_default().trim()).to_uppercase()
        };
        Some(file.get_list(key)?.into_iter().map(name).collect())
    };
    let roles = file.get_list("process.roles")?;
    let bound = names(LISTENERS)?;
    let controllers = names(CONTROLLER_NAMES)?;
    let advertised = names(ADVERTISED).unwrap_or_default();
    for (key, names) in [(LISTENERS, &bound), (ADVERTISED, &advertised)] {
        let is_host =
            |host: &str| host.chars().all(|c| c.is_ascii_alphanumeric() || "-%._:[]".contains(c));
        if file.addresses(key).filter(|(name, host, _)| name.is_some() && is_host(host)).count()
            < names.len()
        {
            return Some((key, format!("an entry of {key} is not NAME://HOST:PORT")));
        } else if let Some(name) = names.iter().duplicates().next() {
            return Some((key, format!("{key} has {name} twice")));
        }
    }

    // An IPv4 and an IPv6 address may share a port.
    let ports = file.addresses(LISTENERS).map(|(_, host, port)| (port, host.starts_with('[')));
    if let Some((port, _)) = ports.duplicates().find(|(port, _)| *port != 0) {
        return Some((LISTENERS, format!("two {LISTENERS} have the port {port}")));
    }

    if !maps_only_to_protocols(file) {
        return Some((
            PROTOCOL_MAP,
            format!("an entry of {PROTOCOL_MAP} does not end in one of {}", PROTOCOLS.join(", ")),
        ));
    }
    let mapped = names(PROTOCOL_MAP)
        .unwrap_or_else(|| [&PROTOCOLS.map(str::to_owned), &controllers[..]].concat());
    let mapped = BTreeSet::from_iter(mapped);
    let controllers = BTreeSet::from_iter(controllers);
    let between_brokers = names(INTER_BROKER[0]).map(|names| names.concat());
    let mut used = bound.iter().chain(&advertised).chain(&controllers).chain(&between_brokers);
    if let Some(name) = used.find(|name| !mapped.contains(*name)) {
        return Some((
            PROTOCOL_MAP,
            format!("{PROTOCOL_MAP} has no protocol for the listener {name:?}"),
        ));
    }

    let is_broker = roles.contains(&"broker");
    let is_controller = roles.contains(&"controller");
    // Here Kafka compares the names as they are written with the upper-case names of the listeners.
    let written = BTreeSet::from_iter(file.get_list(CONTROLLER_NAMES)?);
    let controller_count = bound.iter().filter(|name| written.contains(name.as_str())).count();
    if controllers.is_empty()
        || is_controller != (controller_count > 0)
        || !is_broker && controller_count < bound.len()
    {
        if is_controller && written.iter().any(|name| name.contains(char::is_lowercase)) {
            return Some((
                CONTROLLER_NAMES,
                format!("a controller needs {CONTROLLER_NAMES} in upper case"),
            ));
        }
        return Some((
            LISTENERS,
            format!("{LISTENERS} and {CONTROLLER_NAMES} do not match process.roles"),
        ));
    }

    let (public_key, public) = if file.get(ADVERTISED).is_none() {
        (LISTENERS, &bound)
    } else {
        (ADVERTISED, &advertised)
    };
    let is_for_clients = |name: &str| !controllers.contains(&name.to_uppercase());
    let mut unroutable = file.addresses(public_key).filter(|(_, host, _)| *host == "0.0.0.0");
    if unroutable.any(|(name, ..)| public_key == ADVERTISED || name.is_some_and(is_for_clients)) {
        return Some((
            ADVERTISED,
            format!("0.0.0.0 is advertised, so {ADVERTISED} needs a reachable address"),
        ));
    }

    match &INTER_BROKER.into_iter().filter_map(|key| Some(names(key)?.concat())).collect_vec()[..] {
        [_, _, ..] => {
            Some((INTER_BROKER[1], format!("both {} are set", INTER_BROKER.join(" and "))))
        }
        _ if release >= Release::new(4, 0)
            && between_brokers.is_some_and(|name| written.contains(&*name)) =>
        {
            Some((INTER_BROKER[0], format!("{} is in {CONTROLLER_NAMES}", INTER_BROKER[0])))
        }
        given => {
            let name = given.first().map_or(PROTOCOLS[0], String::as_str);
            let is_served = is_for_clients(name) && public.iter().any(|listener| listener == name);
            let reason = format!("{public_key} lacks {name}, the listener between brokers");
            (is_broker && !is_served).then_some((public_key, reason))
        }
    }
}
