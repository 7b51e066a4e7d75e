//! Compares the addresses at which each node looks for the controllers with those of their
//! listeners.

use crate::base::error::Location;
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::base::text::join_with_noun;
use crate::diagnosis::{Cause, Scope};
use crate::evidence::{Cluster, NodeIndex};
use crate::image::Image;
use crate::kafka::configs::BOOTSTRAP_SERVERS_KEY;
use crate::kafka::hosts::leads_elsewhere;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use std::collections::BTreeSet;

/// A controller's id, and a host and port at which it can be reached.
type ControllerAddress = (i32, String, u16);

/// Finds nodes whose `server.properties` has the host of a controller with another port, or only
/// retired controllers. Other hosts prove nothing: they may be aliases or proxies. Files in which
/// `known` has found a mistake are skipped.
// Checked with Kafka 4.4.0: a broker with wrong ports for all voters never catches up. With one it
// can start.
pub(in crate::diagnosis) fn check_voter_addresses(
    cluster: &Cluster,
    known: &[Cause],
) -> Vec<Cause> {
    let is_reported = |node| {
        known.iter().any(|c| {
            c.problem.code == Code::SERVER_PROPERTIES
                && c.problem.severity == Severity::Error
                && c.nodes.contains(&node)
        })
    };
    let image = cluster.best_node().state().image();
    let files: Vec<_> = cluster.nodes.iter().filter_map(|node| node.config.as_ref()).collect();

    let mut causes = Vec::new();
    for node in cluster.one_copy_per_node() {
        if !is_reported(node)
            && let Some(file) = &cluster.nodes[node].config
            && let Some(problem) = check_addresses(image, &files, file)
        {
            causes.push(Cause::new(problem, Scope::Node, [node]));
        }
    }
    causes
}

/// Finds the nodes whose `server.properties` has no known address of any voter, or has a static
/// voter on a different machine. The files cannot tell an alias, a proxy or a move from a mistake.
// Checked with Kafka 4.4.0: a broker that lists only a removed voter cannot find a new leader.
pub(in crate::diagnosis) fn find_nodes_with_unknown_addresses(cluster: &Cluster) -> Vec<NodeIndex> {
    let image = cluster.best_node().state().image();
    let files: Vec<_> = cluster.nodes.iter().filter_map(|node| node.config.as_ref()).collect();
    let voters = cluster.voters().ids;
    let known = voter_addresses(image, &files, &voters);
    // Without the address of each voter, an unknown one is to be expected.
    let has_address = |voter: &NodeId| known.iter().any(|(id, ..)| *id == voter.0);
    if voters.is_empty() || !voters.iter().all(has_address) {
        return Vec::new();
    }

    let is_known = |(_, host, port): (Option<&str>, &str, u16)| {
        known.iter().any(|(_, name, number)| name.eq_ignore_ascii_case(host) && *number == port)
    };
    let mut nodes = Vec::new();
    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        let Some(file) = &node.config else { continue };
        let key = quorum_key(image, file);
        let lists_no_voter = file.get(key).is_some() && !file.addresses(key).any(is_known);
        // The leader contacts the other voters by itself.
        let is_voter = node.id().is_some_and(|id| voters.contains(&id));
        if (lists_no_voter && !is_voter) || misplaces_static_voter(image, &files, file) {
            nodes.push(index);
        }
    }
    nodes
}

/// Whether `file` lists a static voter on a machine that neither its registration nor its own
/// listeners name.
fn misplaces_static_voter(
    image: &Image,
    files: &[&ServerProperties],
    file: &ServerProperties,
) -> bool {
    if is_dynamic(image, file) {
        return false;
    }

    let endpoints = registered_endpoints(image).into_iter();
    let registered: Vec<_> = endpoints.map(|(id, host, _)| (id, host)).collect();
    for (voter, host, _) in file.addresses(STATIC_VOTERS_KEY) {
        let Some(voter) = voter.and_then(|id| id.parse().ok()) else { continue };
        // A voter never connects to itself.
        if file.node_id() == Some(voter) || !leads_elsewhere(&registered, voter, host) {
            continue;
        }
        let own_file = files.iter().find(|other| other.node_id() == Some(voter));
        if !own_file.is_some_and(|own| has_listener_on(own, host)) {
            return true;
        }
    }
    false
}

fn has_listener_on(file: &ServerProperties, host: &str) -> bool {
    let mut listeners = file.addresses("listeners").chain(file.addresses("advertised.listeners"));
    listeners.any(|(_, name, _)| name == host)
}

/// Every address that the log or a voter's own file has for one of `voters`.
fn voter_addresses(
    image: &Image,
    files: &[&ServerProperties],
    voters: &[NodeId],
) -> Vec<ControllerAddress> {
    let mut addresses = configured_endpoints(files);
    addresses.extend(registered_endpoints(image));
    for voter in image.quorum().voters().into_iter().flat_map(|set| &set.voters) {
        for endpoint in &voter.endpoints {
            addresses.push((voter.id.0, endpoint.host.to_string(), endpoint.port));
        }
    }
    addresses.retain(|(id, ..)| voters.contains(&NodeId(*id)));
    addresses
}

fn is_dynamic(image: &Image, file: &ServerProperties) -> bool {
    image.quorum().voters().is_some() || file.get(STATIC_VOTERS_KEY).is_none()
}

/// The key with the addresses at which a node looks for the quorum.
fn quorum_key(image: &Image, file: &ServerProperties) -> &'static str {
    if is_dynamic(image, file) && file.get(BOOTSTRAP_SERVERS_KEY).is_some() {
        BOOTSTRAP_SERVERS_KEY
    } else {
        STATIC_VOTERS_KEY
    }
}

/// Compares `file` with `files`, which are those of all nodes.
pub(in crate::diagnosis) fn check_addresses(
    image: &Image,
    files: &[&ServerProperties],
    file: &ServerProperties,
) -> Option<Problem> {
    check_ports(image, files, file).or_else(|| check_lists_a_voter(image, files, file))
}

/// The controllers that a broker of a dynamic quorum lists, if none of them is a voter. The address
/// that such a controller has registered is no alias of a voter.
pub(in crate::diagnosis) fn only_listed_non_voters(
    image: &Image,
    files: &[&ServerProperties],
    file: &ServerProperties,
) -> Option<Vec<i32>> {
    let voters = image.quorum().voter_ids();
    let is_voter = file.node_id().is_some_and(|id| voters.contains(&NodeId(id)));
    let is_past_state = image.log().cutoff_offset().is_some();
    if image.quorum().voters().is_none() || !file.is_broker() || is_voter || is_past_state {
        return None;
    }

    // The voters come first, because one may have taken over the address of its predecessor.
    let mut known = voter_addresses(image, files, &voters);
    known.extend(registered_endpoints(image));
    let key = quorum_key(image, file);
    let mut listed = BTreeSet::new();
    for (_, host, port) in file.addresses(key) {
        let (id, ..) = known
            .iter()
            .find(|(_, name, number)| name.eq_ignore_ascii_case(host) && *number == port)?;
        listed.insert(*id);
    }
    if listed.is_empty() || voters.iter().any(|voter| listed.contains(&voter.0)) {
        return None;
    }
    Some(Vec::from_iter(listed))
}

// Checked with Kafka 4.4.0: the broker is fenced at the next election.
fn check_lists_a_voter(
    image: &Image,
    files: &[&ServerProperties],
    file: &ServerProperties,
) -> Option<Problem> {
    let listed = only_listed_non_voters(image, files, file)?;
    let key = quorum_key(image, file);
    let voters = image.quorum().voter_ids();

    let summary =
        format!("{key} lists no voter, but only {}", join_with_noun("controller", &listed));
    let fix = format!("list the addresses of {} in {key}", join_with_noun("voter", &voters));
    let problem = Problem::new(Code::SERVER_PROPERTIES, Location::file(&*file.path), summary)
        .identified_by((key, &listed))
        .about_setting(key)
        .severity(Severity::Warning)
        .kafka_behavior(
            "After an election or a restart, the broker could fail to find the leader.",
        );
    Some(problem.fix(Fix::new(format!("{fix}, and restart the broker"))))
}

fn check_ports(
    image: &Image,
    files: &[&ServerProperties],
    file: &ServerProperties,
) -> Option<Problem> {
    let key = quorum_key(image, file);
    let endpoints = controller_endpoints(image, files, file);
    let entries: Vec<_> = file.addresses(key).collect();
    let mut wrong = entries.iter().filter_map(|&(voter, host, port)| {
        let is_meant = |(id, known_host, _): &&ControllerAddress| {
            known_host == host && voter.is_none_or(|voter| voter == id.to_string())
        };
        let (id, _, actual) = endpoints.iter().find(is_meant)?;
        let is_served = |(id, ..): &ControllerAddress| {
            endpoints.iter().any(|(other, _, known_port)| other == id && *known_port == port)
        };
        if endpoints.iter().filter(is_meant).any(is_served) {
            return None;
        }
        Some((host, port, id, actual))
    });
    let (host, port, id, actual) = wrong.next()?;
    let summary = format!("{key} has {host}:{port}, but controller {id} listens on port {actual}");
    let (severity, kafka) = if wrong.count() + 1 == entries.len() {
        (Severity::Error, "This node would never reach the quorum, and would eventually shut down.")
    } else if is_dynamic(image, file) {
        // Any one address leads to the others.
        return None;
    } else {
        (
            Severity::Warning,
            "This node would lose contact with the quorum whenever that controller is the \
                 leader.",
        )
    };
    let problem = Problem::new(Code::SERVER_PROPERTIES, Location::file(&*file.path), summary)
        .identified_by((key, host, port, id, actual));
    let fix = Fix::new(format!("correct the ports in {key}, or in that controller's listeners"));
    Some(problem.about_setting(key).severity(severity).kafka_behavior(kafka).fix(fix))
}

/// Where the controllers listen: by their own files, or else by their registrations. Those may be
/// out of date if `checked_file` is the file of a controller, because the ports of all may be about
/// to change.
fn controller_endpoints(
    image: &Image,
    files: &[&ServerProperties],
    checked_file: &ServerProperties,
) -> Vec<ControllerAddress> {
    let mut endpoints = configured_endpoints(files);
    if checked_file.is_controller() {
        return endpoints;
    }

    let mut registered = registered_endpoints(image);
    registered.retain(|(id, ..)| endpoints.iter().all(|(configured, ..)| configured != id));
    endpoints.extend(registered);
    endpoints
}

fn configured_endpoints(files: &[&ServerProperties]) -> Vec<ControllerAddress> {
    let files = files.iter().copied().filter(|file| file.is_controller());
    let mut endpoints: Vec<ControllerAddress> = Vec::new();
    for (file, id) in files.filter_map(|file| Some((file, file.node_id()?))) {
        let names = file.get_list("controller.listener.names").unwrap_or_default();
        let listeners =
            ["listeners", "advertised.listeners"].into_iter().flat_map(|key| file.addresses(key));
        let listeners: Vec<_> =
            listeners.filter(|(name, ..)| name.is_some_and(|name| names.contains(&name))).collect();
        // Under another host name, the port may be forwarded.
        let own_entry = file.addresses(STATIC_VOTERS_KEY).filter(|(voter, host, _)| {
            *voter == Some(&*id.to_string())
                && listeners.iter().all(|(_, listener_host, _)| listener_host != host)
        });
        endpoints.extend(
            listeners
                .iter()
                .copied()
                .chain(own_entry)
                .map(|(_, host, port)| (id, host.to_owned(), port)),
        );
    }
    endpoints
}

fn registered_endpoints(image: &Image) -> Vec<ControllerAddress> {
    let mut endpoints = Vec::new();
    for controller in image.cluster().controllers().values() {
        for (host, port) in image.records().listener_addresses(controller.registration) {
            endpoints.push((controller.id, host, port));
        }
    }
    endpoints
}
