//! Whose an address is. A node's own file counts for more than the log, because the node registers
//! anew when it starts.

use super::{Destination, FilesByNode};
use crate::base::lazy::get_or_init_parallel;
use crate::image::{FieldSet, Image};
use crate::kafka::hosts::is_loopback;
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::model::nodes::NodeHistory;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::sync::OnceLock;

/// A real log has a few, but one record can list so many that comparing them would never end.
pub(super) const MAX_LOGGED_ADDRESSES: usize = 1000;

type NodesByAddress = BTreeMap<(String, u16), i32>;

/// What says that a controller has an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    /// Its `listeners` or `advertised.listeners`.
    Listener,
    /// Its own entry among its static voters, which may be the very mistake.
    VoterEntry,
    /// Its registration, or the voter set.
    Log,
}

#[derive(Debug)]
struct ControllerAddress {
    id: i32,
    host: String,
    port: u16,
    source: Source,
}

#[derive(Debug)]
pub(super) struct AddressBook<'a> {
    image: &'a Image,
    /// The voters come first, because one may have taken over the address of its predecessor.
    controllers: Vec<ControllerAddress>,
    brokers: NodesByAddress,
    former_controllers: OnceLock<NodesByAddress>,
}

/// A host as it is compared. Only the files have brackets around an IPv6 address.
pub(super) fn normalize(host: &str) -> String {
    host.trim_matches(['[', ']']).to_ascii_lowercase()
}

impl<'a> AddressBook<'a> {
    pub(super) fn new(image: &'a Image, files: &FilesByNode<'_>) -> Self {
        let mut controllers = Vec::new();
        for (&id, file) in files.iter().filter(|(_, file)| file.is_controller()) {
            controllers.extend(configured_addresses(id, file));
        }
        let mut logged = logged_addresses(image);
        logged.truncate(MAX_LOGGED_ADDRESSES);
        logged.retain(|address| !has_changed_port(address, &controllers));
        controllers.extend(logged);

        let voters = image.quorum().voter_ids().into_iter().map(|id| id.0).sorted().collect_vec();
        controllers.sort_by_key(|address| voters.binary_search(&address.id).is_err());

        let brokers = broker_addresses(image, files);
        Self { image, controllers, brokers, former_controllers: OnceLock::new() }
    }

    pub(super) fn knows(&self, controller: i32) -> bool {
        self.of(controller).next().is_some()
    }

    /// False if the address may be that of a load balancer.
    pub(super) fn is_one_process(&self, host: &str, port: u16) -> bool {
        let is_known = self.controllers.iter().any(|it| it.host == host && it.port == port);
        port != 0 && (is_loopback(host) || is_known)
    }

    /// The last controller that had this address, as far as the log goes back.
    pub(super) fn former_owner(&self, host: &str, port: u16) -> Option<i32> {
        let owners = get_or_init_parallel(&self.former_controllers, || {
            let addresses = NodeHistory::read(self.image).controller_addresses.into_iter();
            addresses.map(|((host, port), id)| ((normalize(&host), port), id)).collect()
        });
        owners.get(&(host.to_owned(), port)).copied()
    }

    /// Where an entry of `file` leads that is meant for `voter`, or else for any controller.
    pub(super) fn look_up(
        &self,
        file: &ServerProperties,
        voter: Option<i32>,
        host: &str,
        port: u16,
    ) -> Destination {
        let on_host = self.controllers.iter().filter(|address| address.host == host);
        let (meant, others): (Vec<_>, Vec<_>) =
            on_host.partition(|address| voter.is_none_or(|id| id == address.id));

        if let Some(address) = find_listener(&meant, port) {
            return Destination::Controller(address.id);
        }
        if let Some(&id) = self.brokers.get(&(host.to_owned(), port)) {
            return Destination::Broker(id);
        }

        // On loopback, a voter finds itself, whatever the others call their own machines.
        let is_itself = voter.is_some() && voter == file.node_id();
        if let Some(other) = find_listener(&others, port)
            && !(is_itself && is_loopback(host) && self.listens_on(file.node_id(), port))
        {
            if other.source == Source::Log {
                return Destination::OtherRegistration(other.id);
            }
            return Destination::OtherController(other.id);
        }
        if !is_itself && voter.is_some_and(|id| self.is_other_machine(id, host)) {
            return Destination::OtherMachine;
        }

        // A listener on all interfaces answers under each name of its host.
        if let Some(address) = meant.iter().find(|it| self.of(it.id).any(|it| it.port == port)) {
            return Destination::Controller(address.id);
        }
        match meant.iter().find(|address| self.rules_out_other_ports(address, file)) {
            Some(address) => Destination::WrongPort { controller: address.id, port: address.port },
            None => Destination::Unknown,
        }
    }

    fn of(&self, controller: i32) -> impl Iterator<Item = &ControllerAddress> {
        self.controllers.iter().filter(move |address| address.id == controller)
    }

    fn listens_on(&self, controller: Option<i32>, port: u16) -> bool {
        let Some(id) = controller else { return false };
        self.of(id).any(|address| address.source == Source::Listener && address.port == port)
    }

    /// The log does not if that controller's file leaves the host open, since a port may be
    /// forwarded. Nor does it for the `file` of a controller: all ports may be about to change.
    fn rules_out_other_ports(&self, address: &ControllerAddress, file: &ServerProperties) -> bool {
        address.source != Source::Log
            || (!file.is_controller() && self.of(address.id).all(|it| it.source == Source::Log))
    }

    /// Only loopback and the host of another controller show that. Any other name may be an alias.
    fn is_other_machine(&self, voter: i32, host: &str) -> bool {
        let registered = self.controllers.iter().filter(|address| address.source == Source::Log);
        let mut hosts = registered.map(|address| &address.host);
        let is_one_machine = hosts.clone().all_equal();
        let is_registered = self.of(voter).any(|address| address.source == Source::Log);
        let is_its_host =
            self.of(voter).any(|it| it.source != Source::VoterEntry && it.host == host);
        if is_one_machine || !is_registered || is_its_host {
            return false;
        }
        is_loopback(host) || hosts.any(|name| name == host)
    }
}

/// The first of these addresses at which a controller is known to listen on `port`.
fn find_listener<'a>(
    addresses: &[&'a ControllerAddress],
    port: u16,
) -> Option<&'a ControllerAddress> {
    addresses.iter().copied().find(|it| it.port == port && it.source != Source::VoterEntry)
}

/// The host and the port of each bound or advertised listener.
#[derive(Default)]
pub(super) struct Listeners<'a> {
    pub of_controller: Vec<(&'a str, u16)>,
    pub of_broker: Vec<(&'a str, u16)>,
}

impl<'a> Listeners<'a> {
    pub(super) fn read(file: &'a ServerProperties) -> Self {
        let controller_names = file.get_list("controller.listener.names").unwrap_or_default();
        let all = file.addresses("listeners").chain(file.addresses("advertised.listeners"));

        let mut listeners = Self::default();
        for (name, host, port) in all {
            let Some(name) = name else { continue };
            if controller_names.iter().any(|it| it.eq_ignore_ascii_case(name)) {
                listeners.of_controller.push((host, port));
            } else {
                listeners.of_broker.push((host, port));
            }
        }
        listeners
    }

    /// Without any listener, the file is an excerpt or hides them.
    fn may_serve_clients_on(&self, port: u16) -> bool {
        if self.of_controller.iter().any(|(_, number)| *number == port) {
            return false;
        }
        self.of_broker.is_empty() || self.of_broker.iter().any(|(_, number)| *number == port)
    }
}

fn configured_addresses(id: i32, file: &ServerProperties) -> Vec<ControllerAddress> {
    let mut all = Vec::new();
    for (host, port) in Listeners::read(file).of_controller {
        all.push(ControllerAddress { id, host: normalize(host), port, source: Source::Listener });
    }

    // Under another host name, the port may be forwarded.
    let label = id.to_string();
    for (voter, host, port) in file.addresses(STATIC_VOTERS_KEY) {
        let host = normalize(host);
        if voter == Some(label.as_str()) && all.iter().all(|known| known.host != host) {
            all.push(ControllerAddress { id, host, port, source: Source::VoterEntry });
        }
    }
    all
}

fn logged_addresses(image: &Image) -> Vec<ControllerAddress> {
    let source = Source::Log;
    let mut all = Vec::new();
    for (&id, controller) in image.cluster().controllers() {
        for (host, port) in image.records().listener_addresses(controller.registration) {
            all.push(ControllerAddress { id, host: normalize(&host), port, source });
        }
    }
    for voter in image.quorum().voters().into_iter().flat_map(|set| &set.voters) {
        for endpoint in &voter.endpoints {
            let host = normalize(&endpoint.host);
            all.push(ControllerAddress { id: voter.id.0, host, port: endpoint.port, source });
        }
    }
    all
}

/// Whether a controller's file has the host of a `logged` address, but no longer its port.
fn has_changed_port(logged: &ControllerAddress, configured: &[ControllerAddress]) -> bool {
    let mut in_file = configured.iter().filter(|address| address.id == logged.id);
    in_file.clone().any(|it| it.host == logged.host) && in_file.all(|it| it.port != logged.port)
}

/// The addresses that the brokers have registered, and would keep after a restart.
fn broker_addresses(image: &Image, files: &FilesByNode<'_>) -> NodesByAddress {
    let mut owners = NodesByAddress::new();
    for broker in image.cluster().brokers().values() {
        if image
            .unknowns()
            .is_some_and(|it| it.of_broker(broker.id).has_any(FieldSet::REGISTRATION))
        {
            continue;
        }
        let listeners = files.get(&broker.id).map(|file| Listeners::read(file)).unwrap_or_default();
        for (host, port) in image.records().listener_addresses(broker.registration) {
            if listeners.may_serve_clients_on(port) {
                owners.entry((normalize(&host), port)).or_insert(broker.id);
            }
        }
    }
    owners
}
