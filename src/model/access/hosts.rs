//! The client addresses that an ACL matches.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// A set of client addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hosts {
    /// Every address: `*`.
    Any,
    /// The first address of a CIDR range, and the length of its prefix in bits. A single address
    /// has the full length.
    Range(IpAddr, u8),
    /// The host of the ACL can never match.
    Nobody,
}

impl Hosts {
    /// The address of one client.
    // Java: InetAddress turns an IPv4-mapped address into an IPv4 address.
    pub fn from_address(address: IpAddr) -> Self {
        let address = address.to_canonical();
        Self::Range(address, address_bits(address))
    }

    /// Reads the host of an ACL. The error says why it matches no client.
    // Kafka: StandardAuthorizerData.findResult compares texts, and then asks CidrUtils.isInRange.
    pub(crate) fn parse(host: &str, supports_ranges: bool) -> Result<Self, String> {
        if host == "*" {
            return Ok(Self::Any);
        }

        if let Some((address, bits)) = host.split_once('/') {
            let range = parse_range(address, bits).ok_or("that is not a CIDR range")?;
            if !supports_ranges {
                return Err("brokers before Kafka 4.4 do not support CIDR ranges".to_owned());
            }
            return Ok(range);
        }

        let address: IpAddr = host.parse().map_err(|_| "that is not an address")?;
        let written = java_host_address(address);
        if written != host {
            return Err(format!("Java writes that address {written}"));
        }
        Ok(Self::from_address(address))
    }

    /// The range with a prefix of `bits` that contains this one, if there is one.
    pub(super) fn widened_to(self, bits: u8) -> Option<Self> {
        let Self::Range(address, current_bits) = self else { return None };
        if bits > current_bits {
            return None;
        }

        let free_bits = u32::from(address_bits(address).saturating_sub(bits));
        let first = match address {
            IpAddr::V4(address) => {
                let mask = u32::MAX.checked_shl(free_bits).unwrap_or(0);
                IpAddr::V4(address & Ipv4Addr::from(mask))
            }
            IpAddr::V6(address) => {
                let mask = u128::MAX.checked_shl(free_bits).unwrap_or(0);
                IpAddr::V6(address & Ipv6Addr::from(mask))
            }
        };
        Some(Self::Range(first, bits))
    }

    pub(super) fn covers(&self, other: &Self) -> bool {
        match self {
            Self::Any => *other != Self::Nobody,
            Self::Range(_, bits) => other.widened_to(*bits) == Some(*self),
            Self::Nobody => false,
        }
    }
}

/// `*`, `10.0.0.7` or `10.0.0.0/8`.
impl fmt::Display for Hosts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Any => f.write_str("*"),
            Self::Range(address, bits) if bits == address_bits(address) => address.fmt(f),
            Self::Range(address, bits) => write!(f, "{address}/{bits}"),
            Self::Nobody => f.write_str("none"),
        }
    }
}

fn address_bits(address: IpAddr) -> u8 {
    if address.is_ipv4() { 32 } else { 128 }
}

// Java: InetAddress.getHostAddress never shortens an address.
fn java_host_address(address: IpAddr) -> String {
    match address.to_canonical() {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => address.segments().map(|part| format!("{part:x}")).join(":"),
    }
}

// Kafka: CidrUtils leaves this to SubnetUtils and SubnetUtils6 of Commons Net. They accept leading
// zeros and brackets, which Rust does not.
fn parse_range(address: &str, bits: &str) -> Option<Hosts> {
    if address.contains(':') {
        let in_brackets = address.strip_circumfix('[', ']');
        let address: Ipv6Addr = in_brackets.unwrap_or(address).parse().ok()?;
        if address.to_ipv4_mapped().is_some() {
            return None;
        }
        return Hosts::from_address(address.into()).widened_to(bits.parse().ok()?);
    }

    let octets: Option<Vec<u8>> = address.split('.').map(|part| parse_digits(part, 3)).collect();
    let octets: [u8; 4] = octets?.try_into().ok()?;
    Hosts::from_address(octets.into()).widened_to(parse_digits(bits, 2)?)
}

fn parse_digits(text: &str, max_digits: usize) -> Option<u8> {
    if text.len() > max_digits || text.starts_with('+') {
        return None;
    }
    text.parse().ok()
}
