//! Settings that Kafka accepts in each file, but with which the nodes cannot work together.

use crate::image::Image;
use crate::kafka::configs::{CONTROLLER_NAMES_KEY, PROTOCOL_MAP_KEY};
use crate::kafka::hosts::{is_loopback, is_wildcard};
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_in_file};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::model::effective_configs::configured_listeners;
use crate::model::effective_configs::keys::Key;
use crate::model::nodes::quorum_routes::{Destination, QuorumRoutes, Route};
use itertools::Itertools as _;
use std::collections::BTreeMap;

const ADVERTISED: &str = "advertised.listeners";

/// A node's id, and its whole `server.properties`.
type NodeFile<'a> = (i32, &'a ServerProperties);

/// The setting to change, with clauses that say why and how.
pub(in crate::diagnosis) struct Conflict {
    pub node: i32,
    pub key: &'static str,
    pub summary: String,
    pub effect: &'static str,
    pub fix: &'static str,
}

/// The first conflict of each kind on each node.
pub(in crate::diagnosis) fn find_conflicts(
    image: &Image,
    routes: &QuorumRoutes<'_>,
    files: &[NodeFile<'_>],
) -> Vec<Conflict> {
    let mut conflicts = Vec::new();
    for file in files {
        conflicts.extend(check_controller_protocol(routes, *file));
    }
    if files.len() < 2 {
        return conflicts;
    }

    for check in [check_heartbeat, check_default_log_dir] {
        for file in files {
            conflicts.extend(files.iter().find_map(|other| check(*file, *other)));
        }
    }
    conflicts.extend(check_voter_hosts(routes, files));
    conflicts.extend(check_controller_listeners(files));

    let addresses: Vec<_> = files.iter().filter_map(|file| inter_broker_address(*file)).collect();
    for (index, address) in addresses.iter().enumerate() {
        let shared = check_shared_address(image, &addresses[..index], address);
        conflicts.extend(shared.or_else(|| check_loopback(address, &addresses)));
    }
    conflicts.extend(check_client_listeners(image, files));
    conflicts
}

/// Whether a value is unknown, or must not be quoted.
fn is_hidden(file: &ServerProperties, key: &str) -> bool {
    file.get(key).is_some_and(|value| {
        is_masked_or_from_provider(Some(value)) || is_secret_in_file(file, key)
    })
}

fn check_controller_protocol(
    routes: &QuorumRoutes<'_>,
    (id, file): NodeFile<'_>,
) -> Option<Conflict> {
    let conflict = routes.protocol_conflict(file)?;
    Some(Conflict {
        node: id,
        key: PROTOCOL_MAP_KEY,
        summary: format!("node {id} {}", conflict.describe()),
        effect: "they would not be able to connect to each other",
        fix: "use the same security protocol for the controller listener on every node",
    })
}

// Kafka: KafkaConfig only logs this, since the timeout that counts is that of the controller.
fn check_heartbeat(
    (broker, broker_file): NodeFile<'_>,
    (controller, controller_file): NodeFile<'_>,
) -> Option<Conflict> {
    const KEY: &str = "broker.heartbeat.interval.ms";
    const TIMEOUT: Key<i32> = Key::of_node("broker.session.timeout.ms");
    let interval = Key::<i32>::of_node(KEY).parse(broker_file.get(KEY).unwrap_or("2000"))?;
    let timeout = TIMEOUT.parse(controller_file.get(TIMEOUT.name).unwrap_or("9000"))?;
    if interval < timeout || !broker_file.is_broker() || !controller_file.is_controller() {
        return None;
    }
    Some(Conflict {
        node: broker,
        key: KEY,
        summary: format!(
            "broker {broker} sends a heartbeat every {interval} ms, but controller {controller} \
             waits only {timeout} ms"
        ),
        effect: "the broker would be fenced repeatedly",
        fix: "set broker.heartbeat.interval.ms to at most half of the controllers' \
              broker.session.timeout.ms",
    })
}

/// If no node of a role sets it, a volume is at the default path, or `--override` supplies it.
fn check_default_log_dir(
    (id, file): NodeFile<'_>,
    (other, other_file): NodeFile<'_>,
) -> Option<Conflict> {
    if file.log_dirs().is_some()
        || (!file.is_broker() && file.get("metadata.log.dir").is_some())
        || file.is_broker() != other_file.is_broker()
        || other_file.log_dirs()? == ["/tmp/kafka-logs"]
    {
        return None;
    }
    Some(Conflict {
        node: id,
        key: "log.dirs",
        summary: format!("node {id} does not set log.dirs, although node {other} does"),
        effect: "Kafka would look for the node's data in /tmp/kafka-logs",
        fix: "set log.dirs to the directories that hold the node's data, and do not format \
              anything",
    })
}

/// A host may have several names. One is suspect only if the voter itself and other brokers agree
/// on another.
fn check_voter_hosts(routes: &QuorumRoutes<'_>, files: &[NodeFile<'_>]) -> Vec<Conflict> {
    let mut brokers_by_voter: BTreeMap<i32, Vec<_>> = BTreeMap::new();
    for &(broker, file) in files.iter().filter(|(_, file)| !file.is_controller()) {
        for route in routes.static_list(file).into_iter().flat_map(|list| list.routes) {
            let Some(voter) = route.voter else { continue };
            brokers_by_voter.entry(voter).or_default().push((broker, route));
        }
    }

    let mut conflicts = BTreeMap::new();
    for (voter, brokers) in brokers_by_voter {
        let known = brokers.iter().find(|(_, it)| it.destination == Destination::Controller(voter));
        let Some((_, Route { host: right, .. })) = known else { continue };
        for (broker, route) in &brokers {
            let wrong = &route.host;
            if !route.is_unknown() || wrong == right {
                continue;
            }
            conflicts.entry(*broker).or_insert_with(|| Conflict {
                node: *broker,
                key: STATIC_VOTERS_KEY,
                summary: format!(
                    "broker {broker} looks for voter {voter} at {wrong}, not at {right}"
                ),
                effect: "unless that is an alias, the broker is cut off whenever this voter leads",
                fix: "give all brokers the voters' current hosts in controller.quorum.voters",
            });
        }
    }
    conflicts.into_values().collect()
}

/// Finds the controllers that bind the address of another, as when a file was copied.
// Checked with Kafka 4.3.1: on its own host, the second one cannot bind that address, and exits.
fn check_controller_listeners(files: &[NodeFile<'_>]) -> Vec<Conflict> {
    const KEY: &str = "listeners";
    let mut owners = BTreeMap::new();
    let mut conflicts = Vec::new();
    for &(id, file) in files.iter().filter(|(_, it)| it.is_controller() && !is_hidden(it, KEY)) {
        let names = file.get_list(CONTROLLER_NAMES_KEY).unwrap_or_default();
        let mut listeners = file.addresses(KEY);
        let listener = listeners.find(|(name, ..)| name.is_some_and(|it| names.contains(&it)));
        let Some((_, host, port)) = listener else { continue };
        // Every machine has these.
        if is_wildcard(host) || is_loopback(host) || port == 0 {
            continue;
        }

        let owner = *owners.entry((host.to_lowercase(), port)).or_insert(id);
        if owner != id {
            conflicts.push(Conflict {
                node: id,
                key: KEY,
                summary: format!("controllers {owner} and {id} both listen on {host}:{port}"),
                effect: "only one of them could bind that address",
                fix: "give each controller its own address in listeners",
            });
        }
    }
    conflicts
}

/// Finds the brokers that lack a listener which most brokers advertise. One that only a few have
/// may serve a local tool.
// Kafka: KRaftMetadataCache reports no leader to a client whose listener the leader lacks.
fn check_client_listeners(image: &Image, files: &[NodeFile<'_>]) -> Vec<Conflict> {
    let mut brokers = Vec::new();
    for &(broker, file) in files {
        brokers.extend(configured_listeners(image, file).map(|names| (broker, names)));
    }
    let mut counts = brokers.iter().flat_map(|(_, names)| names).counts();
    counts.retain(|_, count| *count > brokers.len() / 2);
    // The listeners between the nodes have their own checks.
    counts.retain(|name, _| !files.iter().any(|(_, file)| is_between_nodes(file, name)));

    let mut conflicts = Vec::new();
    for (broker, names) in &brokers {
        let missing = counts.keys().filter(|name| !names.contains(**name));
        let Some(name) = missing.min() else { continue };
        conflicts.push(Conflict {
            node: *broker,
            key: ADVERTISED,
            summary: format!("broker {broker} does not advertise {name}, although most brokers do"),
            effect: "clients of that listener could not use the partitions that it leads",
            fix: "give all brokers the same listener names in listeners and advertised.listeners",
        });
    }
    conflicts
}

/// The key with the addresses that a broker advertises. `None` if its value is hidden.
fn advertising_key(file: &ServerProperties) -> Option<&'static str> {
    let key = if file.get(ADVERTISED).is_some() { ADVERTISED } else { "listeners" };
    (file.is_broker() && !is_hidden(file, key)).then_some(key)
}

fn is_between_nodes(file: &ServerProperties, listener: &str) -> bool {
    let mut names = file.get_list(CONTROLLER_NAMES_KEY).unwrap_or_default();
    if file.is_broker() {
        names.push(file.inter_broker_listener());
    }
    names.iter().any(|name| name.eq_ignore_ascii_case(listener))
}

struct BrokerAddress {
    broker: i32,
    host: String,
    port: u16,
}

impl BrokerAddress {
    fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }

    fn is_registered(&self, image: &Image) -> bool {
        let Some(broker) = image.cluster().brokers().get(&self.broker) else { return false };
        let addresses = image.records().listener_addresses(broker.registration);
        addresses
            .iter()
            .any(|(host, port)| host.eq_ignore_ascii_case(&self.host) && *port == self.port)
    }
}

/// Where the other brokers look for a broker. Its other listeners may well be local or shared.
fn inter_broker_address((broker, file): NodeFile<'_>) -> Option<BrokerAddress> {
    let key = advertising_key(file)?;
    let listener = file.inter_broker_listener();
    let (_, host, port) = file
        .addresses(key)
        .find(|(name, ..)| name.is_some_and(|name| name.eq_ignore_ascii_case(listener)))?;

    // Kafka fills these in when it starts, or refuses them.
    if matches!(host, "" | "0.0.0.0") || port == 0 {
        return None;
    }
    Some(BrokerAddress { broker, host: host.to_lowercase(), port })
}

fn check_shared_address(
    image: &Image,
    earlier: &[BrokerAddress],
    other: &BrokerAddress,
) -> Option<Conflict> {
    // Once both have registered it, shared-endpoint reports it.
    let one = earlier.iter().find(|one| {
        one.broker != other.broker
            && one.host == other.host
            && one.port == other.port
            && !(one.is_registered(image) && other.is_registered(image))
    })?;
    Some(Conflict {
        node: other.broker,
        key: ADVERTISED,
        summary: format!(
            "brokers {} and {} both advertise {}:{}",
            one.broker, other.broker, one.host, one.port
        ),
        effect: "followers and clients would reach only one of them",
        fix: "give each broker its own address in advertised.listeners",
    })
}

/// One other host name may be that of the same machine.
fn check_loopback(local: &BrokerAddress, addresses: &[BrokerAddress]) -> Option<Conflict> {
    let remote = addresses.iter().filter(|address| !address.is_loopback());
    if !local.is_loopback() || remote.map(|address| &address.host).all_equal() {
        return None;
    }
    Some(Conflict {
        node: local.broker,
        key: ADVERTISED,
        summary: format!(
            "broker {} advertises {} to brokers on other hosts",
            local.broker, local.host
        ),
        effect: "the other brokers would not be able to replicate from it",
        fix: "set advertised.listeners to an address that the other brokers can reach",
    })
}
