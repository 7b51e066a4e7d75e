//! The entries of `controller.quorum.voters` or `controller.quorum.bootstrap.servers`, and where
//! each of them leads.

use crate::base::text::join_with_noun;
use std::collections::BTreeSet;

/// The voters that a node can reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    /// These, and no others. Never empty.
    Voters(BTreeSet<i32>),
    None,
    /// An entry is hidden, or belongs to no known node.
    Unknown,
}

/// Who answers at a listed address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Destination {
    /// The controller that is meant. It need not be a voter, or still exist.
    Controller(i32),
    /// No known node.
    Unknown,
    /// Loopback or the host of another controller, where the static voter has not registered. The
    /// port may be forwarded.
    OtherMachine,
    /// A different controller than the static voter that is meant, according to its own file.
    OtherController(i32),
    /// A listener for clients.
    Broker(i32),
    /// An earlier entry gives the address to another static voter.
    Shared,
    /// Nobody, because the controller on that host listens on `port`.
    WrongPort { controller: i32, port: u16 },
    /// A different controller according to the log alone. It may have moved since, because a
    /// static quorum ignores registrations.
    OtherRegistration(i32),
}

/// One entry of a list.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Route {
    /// `None` for a bootstrap server.
    pub voter: Option<i32>,
    /// In lowercase, and without brackets.
    pub host: String,
    pub port: u16,
    pub destination: Destination,
}

impl Route {
    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self.destination, Destination::Unknown | Destination::OtherMachine)
    }

    /// Whether a file or the log says that it does not lead to the controller that is meant.
    pub(crate) fn is_wrong(&self) -> bool {
        !self.is_unknown() && !matches!(self.destination, Destination::Controller(_))
    }

    /// The node that has this address, or whose port it misses.
    pub(super) fn node(&self) -> Option<i32> {
        match self.destination {
            Destination::Controller(id)
            | Destination::OtherController(id)
            | Destination::OtherRegistration(id)
            | Destination::Broker(id)
            | Destination::WrongPort { controller: id, .. } => Some(id),
            Destination::Unknown | Destination::OtherMachine | Destination::Shared => None,
        }
    }

    fn address(&self) -> String {
        let Self { host, port, .. } = self;
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }
}

/// One setting of one node.
#[derive(Clone, Debug)]
pub(crate) struct AddressList {
    pub key: &'static str,
    /// Whether each entry has to lead to one particular voter. Otherwise any voter will do.
    pub is_static: bool,
    pub routes: Vec<Route>,
    /// Whether the key is set, and every entry could be read.
    pub(super) is_complete: bool,
}

impl AddressList {
    /// The controllers that it is known to lead to.
    pub(crate) fn controllers(&self) -> BTreeSet<i32> {
        let mut ids = BTreeSet::new();
        for route in &self.routes {
            if let Destination::Controller(id) = route.destination {
                ids.insert(id);
            }
        }
        ids
    }

    pub(super) fn has_unknown_entry(&self) -> bool {
        !self.is_complete || self.routes.iter().any(Route::is_unknown)
    }

    /// False if a static voter is not listed, or its address is wrong.
    pub(super) fn may_lead_to(&self, voter: i32) -> bool {
        !self.is_complete || self.routes.iter().any(|it| it.voter == Some(voter) && !it.is_wrong())
    }

    /// What is wrong with one of its entries, as a clause. `None` if nothing is known to be.
    pub(crate) fn describe_fault(&self, route: &Route) -> Option<String> {
        let key = self.key;
        let address = route.address();
        let fault = match route.destination {
            Destination::Controller(_) | Destination::Unknown => return None,
            // Unlike an unknown host, this one is no alias of the voter's machine.
            Destination::OtherMachine => "that voter is registered on another host".to_owned(),
            Destination::Shared => {
                let sharing = self.routes.iter().filter(|other| other.address() == address);
                let ids = Vec::from_iter(sharing.filter_map(|other| other.voter));
                let voters = join_with_noun("voter", &ids);
                return Some(format!("{key} gives {voters} the same address, {address}"));
            }
            Destination::OtherController(id) => format!("controller {id} has that address"),
            Destination::OtherRegistration(id) => {
                format!("controller {id} registered that address, and is assumed not to have moved")
            }
            Destination::Broker(id) => format!("broker {id} is registered at that address"),
            Destination::WrongPort { controller, port } => {
                format!("controller {controller} listens on port {port}")
            }
        };
        let label = route.voter.map(|id| format!("{id}@")).unwrap_or_default();
        Some(format!("{key} has {label}{address}, but {fault}"))
    }
}
