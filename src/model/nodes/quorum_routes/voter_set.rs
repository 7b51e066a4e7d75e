//! Whether the voters of a dynamic quorum find each other. They use the addresses in the log,
//! whatever their files say.

use crate::image::{Endpoint, Image, Voter};
use crate::kafka::configs::BOOTSTRAP_SERVERS_KEY;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use std::collections::BTreeMap;

/// A voter with the address of another.
pub(crate) struct SharedAddress {
    pub voter: i32,
    /// The first voter that has it.
    pub other: i32,
    /// `host:port`.
    pub address: String,
}

/// Empty in a static quorum, and for a single voter, which needs nobody else.
fn connected_voters(image: &Image) -> &[Voter] {
    match image.quorum().voters() {
        Some(set) if set.voters.len() > 1 => &set.voters,
        _ => &[],
    }
}

/// At most one for each voter.
pub(crate) fn find_shared_addresses(image: &Image) -> Vec<SharedAddress> {
    let mut owners = BTreeMap::new();
    let mut shared = Vec::new();
    for voter in connected_voters(image) {
        for endpoint in voter.endpoints.iter().filter(|it| !it.host.is_empty() && it.port != 0) {
            let address = format!("{}:{}", endpoint.host, endpoint.port);
            let other = *owners.entry(address.to_lowercase()).or_insert(voter.id.0);
            if other != voter.id.0 {
                shared.push(SharedAddress { voter: voter.id.0, other, address });
            }
        }
    }
    shared.dedup_by_key(|it| it.voter);
    shared
}

/// Where the other voters look for a node, if its file has no such listener.
pub(crate) fn find_unserved_endpoint<'a>(
    image: &'a Image,
    file: &ServerProperties,
) -> Option<&'a Endpoint> {
    let node = file.node_id()?;
    let voter = connected_voters(image).iter().find(|voter| voter.id.0 == node)?;
    file.get("listeners")?;

    let listeners = file.addresses("listeners").chain(file.addresses("advertised.listeners"));
    for (name, _, port) in listeners {
        let Some(name) = name else { continue };
        if voter.endpoints.iter().any(|it| it.port == port && it.name.eq_ignore_ascii_case(name)) {
            return None;
        }
    }
    voter.endpoints.first()
}

/// The hosts of all voters, if a controller's file mentions none of them.
pub(crate) fn find_renamed_hosts<'a>(
    image: &'a Image,
    file: &ServerProperties,
) -> Option<Vec<&'a str>> {
    // Brokers may bootstrap through any name, and no name can resolve to several controllers.
    if (file.has_roles() && !file.is_controller()) || !find_shared_addresses(image).is_empty() {
        return None;
    }

    let keys = [BOOTSTRAP_SERVERS_KEY, STATIC_VOTERS_KEY, "advertised.listeners"];
    let mut values = Vec::from_iter(keys.into_iter().filter_map(|key| file.get(key)));
    let endpoints = connected_voters(image).iter().flat_map(|voter| &voter.endpoints);
    let hosts = Vec::from_iter(endpoints.map(|endpoint| &*endpoint.host));
    if values.is_empty() || hosts.is_empty() {
        return None;
    }

    values.extend(file.get("listeners"));
    let text = values.join(",").to_lowercase();
    if hosts.iter().any(|host| text.contains(&host.to_lowercase())) { None } else { Some(hosts) }
}
