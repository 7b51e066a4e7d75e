//! Compares the listeners of a node, be they in its configs or in its registration.

use super::config_view::ConfigView;
use super::{RiskCode as R, RiskList};
use crate::image::Image;
use crate::kafka::codes::SecurityProtocol;
use crate::kafka::configs::{PROTOCOL_MAP_KEY, parse_protocol_map};
use crate::model::{Id, Object, find_data_in_image};
use std::net::IpAddr;

#[derive(Debug)]
struct Listener {
    name: String,
    /// As it is advertised.
    host: String,
    port: u16,
    protocol: SecurityProtocol,
}

impl Listener {
    /// Whether the clients of the other now get this one.
    fn takes_over(&self, other: &Self) -> bool {
        self.name == other.name || self.port == other.port
    }

    fn is_local(&self) -> bool {
        let address = self.host.trim_matches(['[', ']']).parse::<IpAddr>();
        self.host == "localhost" || address.is_ok_and(|ip| ip.is_loopback())
    }
}

/// The listeners of one node in one state. Empty if they are unknown.
#[derive(Debug, Default)]
pub(super) struct Listeners {
    all: Vec<Listener>,
    between_brokers: Option<SecurityProtocol>,
}

impl Listeners {
    /// The configs that [`Self::configured`] reads.
    pub(super) const KEYS: [&'static str; 5] = [
        "listeners",
        "advertised.listeners",
        PROTOCOL_MAP_KEY,
        "inter.broker.listener.name",
        "security.inter.broker.protocol",
    ];

    pub(super) fn configured(configs: &ConfigView<'_>, node: i32) -> Self {
        let [bound, advertised, map, inter_broker_name, inter_broker_protocol] =
            Self::KEYS.map(|key| configs.of_node(node, key).value.unwrap_or_default());
        let protocols = parse_protocol_map(&map);
        let protocol_of = |name: &str| {
            SecurityProtocol::from_name(protocols.get(&name.trim().to_ascii_uppercase())?)
        };

        let mut all = Vec::new();
        for (name, host, port) in parse_addresses(&bound) {
            let Some(protocol) = protocol_of(name) else { continue };
            let public = parse_addresses(&advertised).find(|it| it.0.eq_ignore_ascii_case(name));
            let host = public.map_or(host, |(_, host, _)| host).to_owned();
            all.push(Listener { name: name.to_ascii_uppercase(), host, port, protocol });
        }
        let between_brokers = if inter_broker_name.is_empty() {
            SecurityProtocol::from_name(inter_broker_protocol.trim())
        } else {
            protocol_of(&inter_broker_name)
        };
        Self { all, between_brokers }
    }

    /// `id` is a broker or a controller.
    pub(super) fn registered(image: &Image, id: &Id) -> Self {
        let Some(data) = find_data_in_image(image, id) else { return Self::default() };
        let endpoints = Object::new(image.log(), id.clone(), data).endpoints();
        let all = endpoints.into_iter().map(|(name, host, port, protocol)| Listener {
            name: name.to_str().into_owned(),
            host: host.to_str().into_owned(),
            port,
            protocol: SecurityProtocol(protocol),
        });
        Self { all: all.collect(), between_brokers: None }
    }

    /// Whether it has one of the other listeners, with the same name and port.
    pub(super) fn serves_any_of(&self, others: &Self) -> bool {
        self.all.iter().any(|listener| {
            others.all.iter().any(|it| it.name == listener.name && it.port == listener.port)
        })
    }

    pub(super) fn assess_against(&self, before: &Self, found: &mut RiskList) {
        if self.all.is_empty() || before.all.is_empty() {
            return;
        }
        if let (Some(old), Some(new)) = (before.between_brokers, self.between_brokers) {
            found.add_if(new.is_weaker_than(old), R::ListenerWeakened);
        }

        let is_plaintext = |it: &Listener| it.protocol == SecurityProtocol::PLAINTEXT;
        if self.all.iter().any(is_plaintext) && !before.all.iter().any(is_plaintext) {
            found.add(R::ListenerWeakened);
        }
        for old in &before.all {
            self.assess_successors(old, found);
        }
    }

    fn assess_successors(&self, old: &Listener, found: &mut RiskList) {
        let successors = Vec::from_iter(self.all.iter().filter(|new| new.takes_over(old)));
        // Removing the weaker listener is the last step of securing a cluster.
        let is_superseded = self.all.iter().any(|new| {
            old.protocol.is_weaker_than(new.protocol) && !new.protocol.is_weaker_than(old.protocol)
        });
        if successors.is_empty() && !(is_superseded && old.protocol != SecurityProtocol::SSL) {
            found.add_with_effect(R::ClientsCutOff, Some("a listener is gone".to_owned()));
        }

        for new in successors {
            found.add_if(new.protocol.is_weaker_than(old.protocol), R::ListenerWeakened);
            if new.is_local() && !old.is_local() {
                let effect = "other hosts cannot reach a loopback address";
                found.add_with_effect(R::ClientsCutOff, Some(effect.to_owned()));
            }
        }
    }
}

/// The name, host and port of each `NAME://HOST:PORT` in a list.
fn parse_addresses(list: &str) -> impl Iterator<Item = (&str, &str, u16)> {
    list.split(',').filter_map(|entry| {
        let (name, address) = entry.trim().split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        Some((name, host, port.parse().ok()?))
    })
}
