//! The addresses at which Kafka's admin tools can reach a cluster.

use crate::base::ids::NodeId;
use crate::image::Image;
use crate::kafka::admin_commands::Endpoints;
use crate::kafka::codes::SecurityProtocol;
use crate::kafka::hosts::is_loopback;
use crate::source::RecordRef;

/// A listener of a broker, preferably one that is up, and the first of each voter.
pub(crate) fn admin_endpoints(image: &Image) -> Endpoints {
    admin_endpoints_without(image, &[])
}

/// Like [`admin_endpoints`], for a command that is run after these brokers have been stopped.
pub(crate) fn admin_endpoints_without(image: &Image, stopped: &[i32]) -> Endpoints {
    let brokers = image.cluster().brokers().values().filter(|it| !stopped.contains(&it.id));
    let active = brokers.clone().filter(|broker| !broker.fenced && !broker.in_controlled_shutdown);
    let broker = active.chain(brokers).find_map(|it| client_address(image, it.registration));
    let controllers =
        image.quorum().voter_ids().into_iter().filter_map(|id| voter_address(image, id)).collect();
    Endpoints { broker, controllers }
}

/// The `host:port` of a voter's first listener.
pub(crate) fn voter_address(image: &Image, id: NodeId) -> Option<String> {
    let voter =
        image.quorum().voters().and_then(|set| set.voters.iter().find(|voter| voter.id == id));
    if let Some(endpoint) = voter.and_then(|voter| voter.endpoints.first()) {
        return address_if_valid_host(&endpoint.host, endpoint.port);
    }
    registered_address(image, image.cluster().controllers().get(&id.0)?.registration)
}

/// The `host:port` of a broker that has a single listener. With several, the metadata does not show
/// which one the other brokers use.
pub(crate) fn only_broker_address(image: &Image, id: i32) -> Option<String> {
    let registration = image.cluster().brokers().get(&id)?.registration;
    if image.records().listener_addresses(registration).len() != 1 {
        return None;
    }
    registered_address(image, registration)
}

/// A printed command has no credentials, so it prefers a listener that needs none, unless only
/// the broker's own host can reach that.
fn client_address(image: &Image, registration: RecordRef) -> Option<String> {
    let endpoints = image.records().broker_record(registration)?.end_points;
    let best = endpoints.iter().min_by_key(|it| {
        (is_loopback(&it.host.to_str()), it.security_protocol != SecurityProtocol::PLAINTEXT.0)
    })?;
    address_if_valid_host(&best.host.to_str(), best.port)
}

fn registered_address(image: &Image, registration: RecordRef) -> Option<String> {
    image
        .records()
        .listener_addresses(registration)
        .first()
        .and_then(|(host, port)| address_if_valid_host(host, *port))
}

/// `None` if the host has characters that no host name has.
fn address_if_valid_host(host: &str, port: u16) -> Option<String> {
    host.chars()
        .all(|c| c.is_alphanumeric() || ".-_:%[]".contains(c))
        .then(|| format!("{host}:{port}"))
}
