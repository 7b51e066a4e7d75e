//! What a host name shows without being resolved.

use itertools::Itertools as _;
use std::net::IpAddr;

/// Whether a host leads each node to itself. An IPv6 address may be in brackets.
pub(crate) fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|ip| ip.is_loopback())
}

/// Whether `host` leads to a different machine than the one on which `voter` has registered.
/// `registered` has the ID and the host of each controller's listeners.
///
/// Only loopback and the host of another controller show that. Any other name may be an alias.
pub(crate) fn leads_elsewhere(registered: &[(i32, String)], voter: i32, host: &str) -> bool {
    let is_one_machine = registered.iter().map(|(_, name)| name).all_equal();
    let is_registered = registered.iter().any(|(id, _)| *id == voter);
    let is_own_host = registered.iter().any(|(id, name)| *id == voter && name == host);
    if is_one_machine || !is_registered || is_own_host {
        return false;
    }
    is_loopback(host) || registered.iter().any(|(_, name)| name == host)
}
