//! What a host name shows without being resolved.

use std::net::IpAddr;

/// Whether a listener with this host accepts connections on all interfaces, under any name.
pub(crate) fn is_wildcard(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.is_empty() || address.is_ok_and(|ip| ip.is_unspecified())
}

/// Whether a host leads each node to itself. An IPv6 address may be in brackets.
pub(crate) fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|ip| ip.is_loopback())
}

/// Whether two hosts, in lowercase and without brackets, may well be one: a name and its short
/// form, or a name and an IP address.
pub(crate) fn may_be_same_host(one: &str, other: &str) -> bool {
    if one.parse::<IpAddr>().is_ok() != other.parse::<IpAddr>().is_ok() {
        return true;
    }
    one.split('.').zip(other.split('.')).all(|(label, other_label)| label == other_label)
}
