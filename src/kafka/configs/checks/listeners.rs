//! The listeners: their syntax, their security protocols, and whether they fit the node's roles.

use super::{
    ADVERTISED, CONTROLLER_NAMES, Check, Checker, LISTENERS, MistakeCertainty, PROTOCOL_MAP, Roles,
    values,
};
use crate::base::text::join_and;
use crate::kafka::configs::{Scope, exact_definition};
use crate::kafka::releases::Release;
use crate::log::{address, java_text};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr};

const INTER_BROKER_NAME: &str = "inter.broker.listener.name";
const INTER_BROKER_PROTOCOL: &str = "security.inter.broker.protocol";
const PROTOCOLS: [&str; 4] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
pub(super) const ANY_ADDRESS: &str = "0.0.0.0";

/// An entry of `listeners` or `advertised.listeners`.
#[derive(Clone)]
pub(super) struct Endpoint {
    /// In upper case.
    pub name: String,
    host: String,
    pub port: u16,
}

/// What is known about a node's listeners. `None` is unknown, and not absent.
pub(super) struct Listeners {
    pub bound: Option<Vec<Endpoint>>,
    /// As they are written: Kafka compares them with the upper-case names of the endpoints.
    pub controller_names: Option<Vec<String>>,
    /// In upper case.
    pub inter_broker_name: Option<String>,
    /// `advertised.listeners`, or else `listeners`.
    advertised: Option<Vec<Endpoint>>,
    protocols: Option<BTreeMap<String, &'static str>>,
}

impl Listeners {
    pub(super) fn uses_sasl(&self, name: &str) -> bool {
        let protocol = self.protocols.as_ref().and_then(|protocols| protocols.get(name));
        protocol.is_some_and(|protocol| protocol.starts_with("SASL"))
    }

    /// The listener through which the node reaches the controllers, in upper case.
    pub(super) fn first_controller_name(&self) -> Option<String> {
        Some(self.controller_names.as_ref()?.first()?.to_uppercase())
    }
}

pub(super) fn check(checker: &mut Checker<'_>, roles: Roles) -> Listeners {
    let bound = parse_endpoints(checker, LISTENERS);
    let advertised = if checker.is_unset(ADVERTISED) {
        bound.clone()
    } else {
        parse_endpoints(checker, ADVERTISED)
    };
    let mut listeners = Listeners {
        bound,
        advertised,
        controller_names: parse_controller_names(checker, roles),
        inter_broker_name: parse_inter_broker_name(checker),
        protocols: None,
    };
    listeners.protocols = parse_protocol_map(checker, &listeners);

    if let Some(bound) = &listeners.bound {
        check_ports(checker, bound);
        check_early_listeners(checker, bound);
    }
    if let Some(names) = &listeners.controller_names {
        if let Some(bound) = &listeners.bound {
            check_against_roles(checker, roles, bound, names);
        }
        check_advertised(checker, roles, &listeners, names);
        check_unroutable(checker, roles, &listeners, names);
        check_inter_broker(checker, roles, &listeners, names);
    }
    check_protocols(checker, roles, &listeners);
    if roles.is_only_broker() {
        check_case_of_controller_name(checker, &listeners);
    }
    check_prefixed_settings(checker, &listeners);
    listeners
}

fn parse_endpoints(checker: &mut Checker<'_>, key: &str) -> Option<Vec<Endpoint>> {
    let entries = checker.list(key)?;
    let mut endpoints = Vec::new();
    for (index, entry) in entries.iter().enumerate() {
        if let Some(endpoint) = parse_endpoint(entry) {
            endpoints.push(endpoint);
        } else {
            let fault = format!("entry {} of {key} is not NAME://HOST:PORT", index + 1);
            let fix = format!(
                "write {key} like PLAINTEXT://host:9092,SSL://host:9094, with ports up to 65535 \
                 and without quotes or comments"
            );
            checker.refuse(Check::ListenerSyntax, key, fault, fix).identified_by(index);
            return None;
        }
    }

    for name in endpoints.iter().map(|endpoint| &endpoint.name).duplicates() {
        let fault = format!("listener {name} appears twice in {key}");
        let fix = format!("remove or rename one {name} entry in {key}");
        checker.refuse(Check::RepeatedListener, key, fault, fix).identified_by(name);
    }
    Some(endpoints.into_iter().unique_by(|endpoint| endpoint.name.clone()).collect())
}

fn parse_endpoint(entry: &str) -> Option<Endpoint> {
    let (name, host, port) = address::split_listener(entry)?;
    let host = parse_host(host)?;
    if name.is_empty() || name.contains(|c: char| !c.is_alphanumeric() && !"._-".contains(c)) {
        return None;
    }
    Some(Endpoint { name: name.to_uppercase(), host: host.to_owned(), port })
}

/// Parses `HOST:PORT`, where the host may be empty or in brackets.
pub(super) fn parse_address(text: &str) -> Option<(&str, u16)> {
    let (host, port) = address::split_host_and_port(text)?;
    Some((parse_host(host)?, port))
}

fn parse_host(host: &str) -> Option<&str> {
    let host = host.trim_prefix('[');
    let host = host.trim_suffix(']');
    is_host(host).then_some(host)
}

// Kafka: Utils.validHostPattern.
pub(super) fn is_host(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || "-%._:".contains(c))
}

fn parse_controller_names(checker: &mut Checker<'_>, roles: Roles) -> Option<Vec<String>> {
    let names = checker.list(CONTROLLER_NAMES);
    if checker.is_unset(CONTROLLER_NAMES) || names.as_ref().is_some_and(Vec::is_empty) {
        if roles.are_known() {
            let fault = format!("{CONTROLLER_NAMES} is not set");
            let fix =
                format!("set {CONTROLLER_NAMES} as on the other nodes, usually to CONTROLLER");
            checker.refuse(Check::ControllerNames, CONTROLLER_NAMES, fault, fix);
        }
        return None;
    }

    // Before 4.1, a space after a comma is a part of the next name.
    let names = names?;
    let has_space = checker.get(CONTROLLER_NAMES)?.contains(java_text::is_space);
    let is_malformed = names.iter().any(|name| parse_endpoint(&format!("{name}://:0")).is_none());
    if is_malformed || (has_space && !checker.is_at_least(4, 1)) {
        let fault = format!("{CONTROLLER_NAMES} has something other than names and commas");
        let fix = format!("write {CONTROLLER_NAMES} without spaces, quotes or comments");
        checker.refuse(Check::ControllerNames, CONTROLLER_NAMES, fault, fix);
        return None;
    }

    // The checks compare a hidden name too, and Kafka's verdict depends on its case.
    let quote = |name: &str| {
        let quoted = checker.quote(CONTROLLER_NAMES, name);
        if name == name.to_uppercase() { quoted.to_uppercase() } else { quoted }
    };
    Some(names.into_iter().map(quote).collect())
}

fn parse_inter_broker_name(checker: &mut Checker<'_>) -> Option<String> {
    if checker.is_set(INTER_BROKER_NAME) && checker.is_set(INTER_BROKER_PROTOCOL) {
        let fault = format!("both {INTER_BROKER_NAME} and {INTER_BROKER_PROTOCOL} are set");
        let fix = format!("remove {INTER_BROKER_PROTOCOL}");
        checker.refuse(Check::InterBrokerListener, INTER_BROKER_PROTOCOL, fault, fix);
    }
    if checker.is_unset(INTER_BROKER_NAME) {
        return Some(checker.effective(INTER_BROKER_PROTOCOL)?.to_uppercase());
    }

    let name = checker.get(INTER_BROKER_NAME)?;
    let endpoint = parse_endpoint(&format!("{name}://:0"));
    if endpoint.is_none() {
        let fault = format!("{INTER_BROKER_NAME} is not the name of a listener");
        let fix = format!("set {INTER_BROKER_NAME} to one name, without quotes or comments");
        checker.refuse(Check::InterBrokerListener, INTER_BROKER_NAME, fault, fix);
    }
    let quoted = checker.quote(INTER_BROKER_NAME, name);
    endpoint.map(|endpoint| if quoted == name { endpoint.name } else { quoted })
}

fn parse_protocol_map(
    checker: &mut Checker<'_>,
    listeners: &Listeners,
) -> Option<BTreeMap<String, &'static str>> {
    if checker.is_unset(PROTOCOL_MAP) {
        return default_protocol_map(listeners);
    }

    let text = checker.get(PROTOCOL_MAP)?.trim_end_matches([',', ' ']);
    let mut protocols = BTreeMap::new();
    for (index, entry) in text.split_terminator(',').enumerate() {
        let (name, protocol) = entry.rsplit_once(':').unwrap_or_default();
        let known = PROTOCOLS.into_iter().find(|it| it.eq_ignore_ascii_case(protocol.trim_ascii()));
        let Some(known) = known else {
            let fault = format!("entry {} of {PROTOCOL_MAP} is not NAME:PROTOCOL", index + 1);
            let fix = format!(
                "write {PROTOCOL_MAP} like INTERNAL:SSL,CONTROLLER:SSL. The protocols are {}",
                join_and(PROTOCOLS)
            );
            checker.refuse(Check::MapSyntax, PROTOCOL_MAP, fault, fix).identified_by(index);
            return None;
        };
        protocols.insert(name.trim_ascii().to_uppercase(), known);
    }
    Some(protocols)
}

/// Controller listeners default to PLAINTEXT only on a node that has no secured listener.
fn default_protocol_map(listeners: &Listeners) -> Option<BTreeMap<String, &'static str>> {
    let mut protocols = BTreeMap::from(PROTOCOLS.map(|protocol| (protocol.to_owned(), protocol)));
    let controller_names = listeners.controller_names.as_ref()?;
    let bound_names = listeners.bound.as_ref()?.iter().map(|endpoint| &endpoint.name);

    let mut names = bound_names.chain(controller_names);
    if !names.any(|name| name != "PLAINTEXT" && protocols.contains_key(name)) {
        for name in controller_names {
            protocols.insert(name.clone(), "PLAINTEXT");
        }
    }
    Some(protocols)
}

/// An IPv4 and an IPv6 address may share a port from 3.6 on (KIP-797).
fn check_ports(checker: &mut Checker<'_>, bound: &[Endpoint]) {
    let mut by_port: BTreeMap<u16, Vec<&Endpoint>> = BTreeMap::new();
    for endpoint in bound.iter().filter(|endpoint| endpoint.port != 0) {
        by_port.entry(endpoint.port).or_default().push(endpoint);
    }

    for (port, sharing) in by_port {
        let is_dual_stack = sharing.len() == 2
            && sharing.iter().any(|endpoint| endpoint.host.parse::<Ipv4Addr>().is_ok())
            && sharing.iter().any(|endpoint| is_ipv6(&endpoint.host));
        if sharing.len() == 1 || (is_dual_stack && checker.is_at_least(3, 6)) {
            continue;
        }
        let names = join_and(sharing.iter().map(|endpoint| &endpoint.name));
        let fault = format!("{names} share port {port} in listeners");
        checker
            .refuse(Check::SharedPort, LISTENERS, fault, "give each listener its own port")
            .identified_by((port, names));
    }
}

fn is_ipv6(host: &str) -> bool {
    let without_zone = host.split('%').next().unwrap_or_default();
    without_zone.parse::<Ipv6Addr>().is_ok()
}

fn check_early_listeners(checker: &mut Checker<'_>, bound: &[Endpoint]) {
    const KEY: &str = "early.start.listeners";
    let names = names_of(bound);
    for name in checker.list(KEY).unwrap_or_default() {
        if !names.contains(name) {
            let name = checker.quote(KEY, name);
            let fault = format!("{KEY} has {name}, which is not in listeners");
            let fix = format!("remove {name} from {KEY}, or write a listener's name in upper case");
            checker.refuse(Check::EarlyListener, KEY, fault, fix).identified_by(name);
            // Kafka stops here too. What follows a remark is no listener, and may be a secret.
            return;
        }
    }
}

fn names_of(endpoints: &[Endpoint]) -> BTreeSet<&str> {
    endpoints.iter().map(|endpoint| endpoint.name.as_str()).collect()
}

/// Controllers listen on all controller listeners, and only brokers on any other.
fn check_against_roles(
    checker: &mut Checker<'_>,
    roles: Roles,
    bound: &[Endpoint],
    controller_names: &[String],
) {
    let bound_names = names_of(bound);
    for name in controller_names {
        let upper = name.to_uppercase();
        let is_bound = bound_names.contains(name.as_str());
        if roles.is_only_broker() && is_bound {
            let fault = format!(
                "{name} is in listeners and in {CONTROLLER_NAMES}, but the node is only a broker"
            );
            let fix = format!("remove {name} from listeners, or correct {CONTROLLER_NAMES}");
            checker.refuse(Check::ControllerListener, LISTENERS, fault, fix).identified_by(name);
        } else if roles.is_controller && !is_bound && bound_names.contains(upper.as_str()) {
            let fault = format!("{name} in {CONTROLLER_NAMES} is not in upper case");
            let fix = format!("write {upper} in {CONTROLLER_NAMES}");
            checker
                .refuse(Check::ControllerNames, CONTROLLER_NAMES, fault, fix)
                .identified_by(name);
        } else if roles.is_controller && !is_bound {
            let fault = format!("{name} is in {CONTROLLER_NAMES}, but not in listeners");
            let fix = format!("add {upper}://:PORT to listeners, with a port of its own");
            checker.refuse(Check::ControllerListener, LISTENERS, fault, fix).identified_by(name);
        }
    }

    if roles.is_only_controller() {
        let upper: BTreeSet<String> = controller_names.iter().map(|it| it.to_uppercase()).collect();
        for name in bound_names.into_iter().filter(|name| !upper.contains(*name)) {
            let fault = format!(
                "{name} is in listeners but not in {CONTROLLER_NAMES}, and process.roles has \
                 only controller"
            );
            let fix = format!("set listeners to controller listeners only, without {name}");
            checker.refuse(Check::ControllerListener, LISTENERS, fault, fix).identified_by(name);
        }
    }
}

/// Controller listeners can be advertised from 3.9 on (KIP-853).
fn check_advertised(
    checker: &mut Checker<'_>,
    roles: Roles,
    listeners: &Listeners,
    controller_names: &[String],
) {
    if !checker.is_set(ADVERTISED) {
        return;
    }
    if roles.is_only_controller() && !checker.is_at_least(3, 9) {
        let fault = format!("a controller cannot have {ADVERTISED} before Kafka 3.9");
        checker.refuse(
            Check::ControllerListener,
            ADVERTISED,
            fault,
            format!("remove {ADVERTISED}"),
        );
    }
    if !roles.is_broker {
        return;
    }

    let bound_names = listeners.bound.as_deref().map(names_of);
    for Endpoint { name, .. } in listeners.advertised.iter().flatten() {
        if !controller_names.contains(name) {
            if bound_names.as_ref().is_some_and(|bound| !bound.contains(name.as_str())) {
                let fault = format!("{name} is in {ADVERTISED}, but not in listeners");
                let fix =
                    format!("add {name}://:PORT to listeners, or remove it from {ADVERTISED}");
                checker
                    .refuse(Check::AdvertisedListener, ADVERTISED, fault, fix)
                    .identified_by(name);
            }
        } else if !checker.is_at_least(3, 9) {
            let fault = format!(
                "{ADVERTISED} has {name} from {CONTROLLER_NAMES}, which needs Kafka 3.9 or later"
            );
            let fix = format!("remove {name} from {ADVERTISED}");
            checker.refuse(Check::ControllerListener, ADVERTISED, fault, fix).identified_by(name);
        }
    }
}

fn check_unroutable(
    checker: &mut Checker<'_>,
    roles: Roles,
    listeners: &Listeners,
    controller_names: &[String],
) {
    let Some(advertised) = &listeners.advertised else { return };
    let is_explicit = checker.is_set(ADVERTISED);
    for Endpoint { name, port, .. } in advertised.iter().filter(|it| it.host == ANY_ADDRESS) {
        let fault = if is_explicit {
            format!("{ADVERTISED} has {ANY_ADDRESS} for {name}, which nobody can connect to")
        } else if roles.is_broker && !controller_names.contains(name) {
            format!("{name} is on {ANY_ADDRESS} in listeners, and {ADVERTISED} is not set")
        } else {
            continue;
        };
        let fix = format!("put {name}://HOST:{port} in {ADVERTISED}, with a reachable host");
        checker
            .refuse(Check::UnroutableListener, ADVERTISED, fault, fix)
            .identified_by((name, is_explicit));
    }

    // Kafka: 3.9.0 advertises a controller listener as it is bound (KAFKA-18281).
    if checker.release != Release::new(3, 9) {
        return;
    }
    let explicit_names = if is_explicit { names_of(advertised) } else { BTreeSet::new() };
    for Endpoint { name, port, host } in listeners.bound.iter().flatten() {
        let is_implied = controller_names.contains(name) && !explicit_names.contains(name.as_str());
        if host == ANY_ADDRESS && is_implied {
            let fault = format!(
                "{name} is on {ANY_ADDRESS} in listeners, which Kafka 3.9.0 advertises and then \
                 rejects"
            );
            let fix = format!("for Kafka 3.9.0, write {name}://:{port} in listeners");
            let certainty = MistakeCertainty::SomeReleases;
            checker
                .report(certainty, Check::UnroutableListener, LISTENERS, fault, fix)
                .identified_by(name);
        }
    }
}

fn check_inter_broker(
    checker: &mut Checker<'_>,
    roles: Roles,
    listeners: &Listeners,
    controller_names: &[String],
) {
    let Some(name) = &listeners.inter_broker_name else { return };
    let is_named = checker.is_set(INTER_BROKER_NAME);

    if controller_names.contains(name) {
        if roles.is_broker || (roles.is_controller && is_named && checker.is_at_least(4, 0)) {
            let fault =
                format!("{name} is in {CONTROLLER_NAMES}, so it cannot be the {INTER_BROKER_NAME}");
            let fix = format!("set {INTER_BROKER_NAME} to a listener that controllers do not use");
            checker
                .refuse(Check::InterBrokerListener, INTER_BROKER_NAME, fault, fix)
                .identified_by(name);
        }
        return;
    }

    let Some(advertised) = &listeners.advertised else { return };
    if !roles.is_broker || names_of(advertised).contains(name.as_str()) {
        return;
    }
    let list = if checker.is_set(ADVERTISED) { ADVERTISED } else { LISTENERS };
    let fault = if is_named {
        format!("{INTER_BROKER_NAME} is {name}, which is not in {list}")
    } else {
        format!(
            "{INTER_BROKER_NAME} is not set, so {INTER_BROKER_PROTOCOL} selects {name}, which is \
             not in {list}"
        )
    };
    let fix = format!("set {INTER_BROKER_NAME} to a listener in {list}, or add {name} there");
    checker
        .refuse(Check::InterBrokerListener, INTER_BROKER_NAME, fault, fix)
        .identified_by((name, is_named, list));
}

/// Each listener that is named anywhere needs a security protocol.
fn check_protocols(checker: &mut Checker<'_>, roles: Roles, listeners: &Listeners) {
    let Some(protocols) = &listeners.protocols else { return };

    let mut keys_by_name = BTreeMap::new();
    for (key, endpoints) in [(LISTENERS, &listeners.bound), (ADVERTISED, &listeners.advertised)] {
        for endpoint in endpoints.iter().flatten() {
            keys_by_name.entry(endpoint.name.clone()).or_insert(key);
        }
    }
    if roles.are_known() {
        for name in listeners.controller_names.iter().flatten() {
            keys_by_name.entry(name.to_uppercase()).or_insert(CONTROLLER_NAMES);
        }
    }
    if let Some(name) = &listeners.inter_broker_name
        && checker.is_set(INTER_BROKER_NAME)
    {
        keys_by_name.entry(name.clone()).or_insert(INTER_BROKER_NAME);
    }

    for (name, key) in keys_by_name {
        if !protocols.contains_key(&name) {
            let fault = format!("{name} is in {key}, but not in {PROTOCOL_MAP}");
            let fix = format!(
                "add {name}:PROTOCOL to {PROTOCOL_MAP}, where PROTOCOL is the one that it uses, such as PLAINTEXT or SSL"
            );
            checker
                .refuse(Check::UnmappedListener, PROTOCOL_MAP, fault, fix)
                .identified_by((name, key));
        }
    }
}

// Checked with Kafka 3.9.2 and 4.4.0: KafkaConfig accepts this. KafkaRaftManager then looks the name
// up as it is written, takes it for a security protocol instead, and throws.
fn check_case_of_controller_name(checker: &mut Checker<'_>, listeners: &Listeners) {
    let Some(name) = listeners.controller_names.iter().flatten().next() else { return };
    let upper = name.to_uppercase();
    let is_mapped = listeners.protocols.as_ref().is_some_and(|it| it.contains_key(&upper));
    if *name == upper || !is_mapped || PROTOCOLS.contains(&upper.as_str()) {
        return;
    }
    let fault = format!("{name} in {CONTROLLER_NAMES} is not in upper case");
    let fix = format!("write {upper} in {CONTROLLER_NAMES}");
    checker.refuse(Check::ControllerNames, CONTROLLER_NAMES, fault, fix).identified_by(name);
}

/// Kafka reads `listener.name.NAME.KEY` only for the listeners that the node uses.
fn check_prefixed_settings(checker: &mut Checker<'_>, listeners: &Listeners) {
    let bound = listeners.bound.iter().flatten().map(|endpoint| endpoint.name.clone());
    let used: BTreeSet<String> =
        bound.chain(listeners.first_controller_name()).map(|name| name.to_lowercase()).collect();

    for key in checker.settings.values.clone().into_keys() {
        if let Some(rest) = key.strip_prefix("listener.name.")
            && let Some((name, bare_key)) = rest.split_once('.')
            && used.contains(name)
            && let Some(known) = exact_definition(Scope::Broker, bare_key)
        {
            values::check_value(checker, key, known);
        }
    }
}
