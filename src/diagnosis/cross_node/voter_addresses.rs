//! Compares the ports at which each node looks for the controllers with those on which they listen.

use crate::base::error::Location;
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::diagnosis::{Cause, Scope};
use crate::evidence::Cluster;
use crate::image::Image;
use crate::kafka::configs::BOOTSTRAP_SERVERS_KEY;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};

/// A controller's id, and a host and port at which it can be reached.
type ControllerAddress = (i32, String, u16);

/// Finds nodes whose `server.properties` has the host of a controller with another port. Other
/// hosts prove nothing: they may be aliases or proxies. Files in which `known` has found a mistake
/// are skipped.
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
            && let Some(problem) = check_ports(image, &files, file)
        {
            causes.push(Cause::new(problem, Scope::Node, [node]));
        }
    }
    causes
}

/// Compares `file` with `files`, which are those of all nodes.
pub(in crate::diagnosis) fn check_ports(
    image: &Image,
    files: &[&ServerProperties],
    file: &ServerProperties,
) -> Option<Problem> {
    let is_dynamic = image.quorum().voters().is_some() || file.get(STATIC_VOTERS_KEY).is_none();
    let key = if is_dynamic && file.get(BOOTSTRAP_SERVERS_KEY).is_some() {
        BOOTSTRAP_SERVERS_KEY
    } else {
        STATIC_VOTERS_KEY
    };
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
    } else if is_dynamic {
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
    if checked_file.is_controller() {
        return endpoints;
    }

    for controller in image.cluster().controllers().values() {
        if endpoints.iter().all(|(id, ..)| *id != controller.id) {
            let registered = image.records().listener_addresses(controller.registration);
            endpoints
                .extend(registered.into_iter().map(|(host, port)| (controller.id, host, port)));
        }
    }
    endpoints
}
