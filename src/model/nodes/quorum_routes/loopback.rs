//! Loopback addresses between the nodes, which work only within one host.

use super::address_book::{Listeners, MAX_LOGGED_ADDRESSES, normalize};
use super::{QuorumRoutes, bootstrap_key, controller_listener_names, is_set};
use crate::kafka::configs::BOOTSTRAP_SERVERS_KEY;
use crate::kafka::hosts::{is_loopback, is_wildcard, may_be_same_host};
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_in_file};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// A setting that keeps a node apart from those on other hosts, unless a sidecar forwards the
/// connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Loopback {
    /// A voter binds its controller listener to loopback.
    Bound,
    /// A voter of a dynamic quorum advertises it as loopback.
    Advertised,
    /// Another node has only loopback addresses in this key.
    Bootstrap(&'static str),
    /// A broker binds its inter-broker listener to loopback, and advertises another address.
    InterBroker,
}

impl Loopback {
    pub(crate) fn key(self) -> &'static str {
        match self {
            Self::Bound | Self::InterBroker => "listeners",
            Self::Advertised => "advertised.listeners",
            Self::Bootstrap(key) => key,
        }
    }

    /// A clause.
    pub(crate) fn describe(self) -> String {
        let fault = match self {
            Self::Bound => "the controller listener is bound to a loopback address".to_owned(),
            Self::Advertised => "the controller advertises a loopback address".to_owned(),
            Self::Bootstrap(key) => format!("{key} has only loopback addresses"),
            Self::InterBroker => {
                "the inter-broker listener is bound to a loopback address".to_owned()
            }
        };
        format!("{fault}, but the nodes are on several hosts")
    }
}

impl QuorumRoutes<'_> {
    /// What keeps a node from the quorum. `None` if the file has no such setting, or if all nodes
    /// may be on one host.
    pub(crate) fn loopback(&self, file: &ServerProperties) -> Option<Loopback> {
        let found = self.find_loopback(file)?;
        self.has_several_hosts().then_some(found)
    }

    /// The same for what keeps the other brokers from a broker. One that advertises loopback too
    /// is compared with the other brokers' files instead.
    // Checked with Kafka 4.4.0: the broker registers and leads, and its followers leave the ISR.
    pub(crate) fn inter_broker_loopback(&self, file: &ServerProperties) -> Option<Loopback> {
        let name = file.inter_broker_listener();
        let is_hidden_behind_name = file.is_broker()
            && is_on_loopback(file, "listeners", name) == Some(true)
            && is_on_loopback(file, "advertised.listeners", name) == Some(false);
        (is_hidden_behind_name && self.has_several_hosts()).then_some(Loopback::InterBroker)
    }

    fn has_several_hosts(&self) -> bool {
        *self.has_several_hosts.get_or_init(|| self.shows_several_hosts())
    }

    // Checked with Kafka 4.3.1: voters that are bound to loopback elect no leader. Those that
    // advertise it write it into the voter set, and brokers then fail to start.
    fn find_loopback(&self, file: &ServerProperties) -> Option<Loopback> {
        if !self.may_be_voter(file) {
            let list = self.read_list(file, bootstrap_key(file));
            let is_local = list.is_complete && list.routes.iter().all(|it| is_loopback(&it.host));
            return is_local.then_some(Loopback::Bootstrap(list.key));
        }

        if has_loopback_listener(file, Loopback::Bound.key()) {
            return Some(Loopback::Bound);
        }

        // The nodes of a static quorum do not use the address that a voter advertises.
        let quorum = self.image.quorum();
        let is_dynamic = quorum.voters().is_some()
            || (quorum.voter_ids().is_empty() && !is_set(file, STATIC_VOTERS_KEY));
        if is_dynamic && has_loopback_listener(file, Loopback::Advertised.key()) {
            return Some(Loopback::Advertised);
        }
        None
    }

    fn shows_several_hosts(&self) -> bool {
        // Bootstrap servers do not say whose they are, so they are compared only with each other.
        for file in self.files.values() {
            let routes = self.read_list(file, BOOTSTRAP_SERVERS_KEY).routes;
            if are_apart(routes.into_iter().map(|route| route.host).enumerate()) {
                return true;
            }
        }
        are_apart(self.hosts_of_nodes())
    }

    /// Each host that a file or the log gives a node.
    fn hosts_of_nodes(&self) -> Vec<(i32, String)> {
        let mut hosts = Vec::new();
        for voter in self.image.quorum().voters().into_iter().flat_map(|set| &set.voters) {
            hosts.extend(voter.endpoints.iter().map(|it| (voter.id.0, normalize(&it.host))));
        }
        for list in self.files.values().filter_map(|file| self.static_list(file)) {
            hosts.extend(list.routes.into_iter().filter_map(|it| Some((it.voter?, it.host))));
        }

        let cluster = self.image.cluster();
        let registered = cluster.brokers().keys().chain(cluster.controllers().keys());
        for &id in self.files.keys().chain(registered).unique() {
            hosts.extend(self.listener_hosts(id).into_iter().map(|host| (id, host)));
        }
        hosts
    }

    /// A node's file counts for more than its registration, because the node may have moved.
    fn listener_hosts(&self, id: i32) -> Vec<String> {
        let listeners = self.files.get(&id).map(|file| Listeners::read(file)).unwrap_or_default();
        let [mut of_controller, mut of_broker] = [listeners.of_controller, listeners.of_broker]
            .map(|all| {
                let hosts = all.into_iter().map(|(host, _)| normalize(host));
                Vec::from_iter(hosts.filter(|host| !is_wildcard(host)))
            });

        if of_controller.is_empty() && of_broker.is_empty() {
            let cluster = self.image.cluster();
            let registered_hosts = |record| {
                let addresses = self.image.records().listener_addresses(record);
                addresses.into_iter().map(|(host, _)| normalize(&host))
            };
            if let Some(controller) = cluster.controllers().get(&id) {
                of_controller.extend(registered_hosts(controller.registration));
            }
            if let Some(broker) = cluster.brokers().get(&id) {
                of_broker.extend(registered_hosts(broker.registration));
            }
        }

        // Brokers that share a host may reach each other on loopback, and have a public name each.
        if !of_broker.iter().any(|host| is_loopback(host)) {
            of_controller.append(&mut of_broker);
        }
        of_controller
    }
}

/// Whether `key` has loopback for the listener on which the other nodes reach a controller.
fn has_loopback_listener(file: &ServerProperties, key: &str) -> bool {
    let Some(names) = controller_listener_names(file) else { return false };
    is_on_loopback(file, key, names[0]) == Some(true)
}

/// Whether `key` has loopback for a listener. `None` if it lacks that listener, or is secret.
fn is_on_loopback(file: &ServerProperties, key: &str, listener: &str) -> Option<bool> {
    if is_secret_in_file(file, key) {
        return None;
    }

    let mut addresses = file.addresses(key);
    let (_, host, _) =
        addresses.find(|(name, ..)| name.is_some_and(|it| it.eq_ignore_ascii_case(listener)))?;
    Some(is_loopback(&normalize(host)))
}

/// Whether two owners have no host in common. Loopback and wildcards name no host.
fn are_apart<Owner: Ord>(hosts: impl IntoIterator<Item = (Owner, String)>) -> bool {
    let mut named = BTreeSet::from_iter(hosts);
    named.retain(|(_, host)| {
        !is_loopback(host) && !is_wildcard(host) && !is_masked_or_from_provider(Some(host))
    });

    let mut by_owner: BTreeMap<Owner, Vec<String>> = BTreeMap::new();
    for (owner, host) in named.into_iter().take(MAX_LOGGED_ADDRESSES) {
        by_owner.entry(owner).or_default().push(host);
    }
    by_owner.values().array_combinations().any(|[some, others]| {
        !some.iter().cartesian_product(others).any(|(one, other)| may_be_same_host(one, other))
    })
}
