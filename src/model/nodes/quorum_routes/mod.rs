//! Which voters each node can reach.
//!
//! No name is resolved, so an address counts only if a file or the log shows whose it is. Any other
//! may be an alias or a load balancer, and is unknown.

mod address_book;
mod address_list;
mod loopback;
mod obstacles;
mod protocols;
pub(crate) mod voter_set;

pub(crate) use address_list::{AddressList, Destination, Reach, Route};
pub(crate) use loopback::Loopback;
pub(crate) use obstacles::{Obstacle, ObstacleKind};
pub(crate) use protocols::ProtocolConflict;

use crate::image::{Image, Voter};
use crate::kafka::configs::{BOOTSTRAP_SERVERS_KEY, CONTROLLER_NAMES_KEY, PROTOCOL_MAP_KEY};
use crate::kafka::hosts::is_loopback;
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_in_file};
use crate::log::{STATIC_VOTERS_KEY, ServerProperties};
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::effective_configs::keys::Key;
use address_book::AddressBook;
use itertools::Itertools as _;
use protocols::ControllerProtocols;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

type FilesByNode<'a> = BTreeMap<i32, &'a ServerProperties>;

/// Whether a node finds the next leader, whichever voter that is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Contact {
    Kept,
    /// Its file is missing, or has addresses of no known node.
    Unknown,
    /// It may not, because of the setting `key`.
    Lost {
        key: &'static str,
    },
}

/// Where the nodes of one cluster look for the quorum, and who answers there.
#[derive(Debug)]
pub(crate) struct QuorumRoutes<'a> {
    image: &'a Image,
    configs: EffectiveConfigs<'a>,
    files: FilesByNode<'a>,
    /// Empty if they are unknown.
    voters: BTreeSet<i32>,
    addresses: AddressBook<'a>,
    protocols: ControllerProtocols,
    has_several_hosts: OnceLock<bool>,
}

impl<'a> QuorumRoutes<'a> {
    /// `files` are those of any nodes. `image` is empty if there is no log.
    pub(crate) fn new(image: &'a Image, files: &'a [ServerProperties]) -> Self {
        Self::from_configs(EffectiveConfigs::from_files(image, files))
    }

    pub(crate) fn from_configs(configs: EffectiveConfigs<'a>) -> Self {
        let image = configs.image;
        let files = configs.files();
        let mut by_node = FilesByNode::new();
        for file in files {
            if let Some(id) = file.node_id() {
                by_node.insert(id, file);
            }
        }
        // Of several files with one ID, any may be a leftover.
        for id in files.iter().filter_map(ServerProperties::node_id).duplicates() {
            by_node.remove(&id);
        }

        let mut voters: BTreeSet<i32> = image.quorum().voter_ids().iter().map(|id| id.0).collect();
        if voters.is_empty()
            && let Some(file) = by_node.values().min_by_key(|file| !file.is_controller())
        {
            voters.extend(file.static_voters().unwrap_or_default());
        }

        Self {
            image,
            configs,
            addresses: AddressBook::new(image, &by_node),
            protocols: ControllerProtocols::new(image, &by_node, &voters),
            has_several_hosts: OnceLock::new(),
            files: by_node,
            voters,
        }
    }

    pub(crate) fn voters(&self) -> &BTreeSet<i32> {
        &self.voters
    }

    /// A voter needs no bootstrap servers, because the other voters contact it.
    pub(crate) fn is_voter(&self, file: &ServerProperties) -> bool {
        file.node_id().is_some_and(|id| self.voters.contains(&id))
    }

    /// Unless the log names the voters, any controller may be one.
    pub(crate) fn may_be_voter(&self, file: &ServerProperties) -> bool {
        self.is_voter(file) || (file.is_controller() && self.image.quorum().voter_ids().is_empty())
    }

    /// Whether the file of a node shows that it is no controller.
    pub(crate) fn is_only_broker(&self, node: i32) -> bool {
        self.files.get(&node).is_some_and(|file| file.is_only_broker())
    }

    /// Whether the file of a node shows that it is a controller.
    pub(crate) fn is_controller(&self, node: i32) -> bool {
        self.files.get(&node).is_some_and(|file| file.is_controller())
    }

    pub(crate) fn has_files(&self) -> bool {
        !self.files.is_empty()
    }

    /// Whether the addresses of a node were taken from this file.
    pub(crate) fn has_file(&self, file: &ServerProperties) -> bool {
        let known = file.node_id().and_then(|id| self.files.get(&id));
        known.is_some_and(|known| known.path == file.path)
    }

    /// The node's static voters. `None` if it has none, or the quorum is dynamic.
    pub(crate) fn static_list(&self, file: &ServerProperties) -> Option<AddressList> {
        if self.image.quorum().voters().is_some() || !is_set(file, STATIC_VOTERS_KEY) {
            return None;
        }
        Some(self.read_list(file, STATIC_VOTERS_KEY))
    }

    /// The addresses at which the node asks who the leader is. If it depends on an unknown one,
    /// the log is read once more, for the addresses that controllers used to have.
    pub(crate) fn bootstrap_list(&self, file: &ServerProperties) -> AddressList {
        let mut list = self.read_list(file, bootstrap_key(file));
        let has_every_voter = self.voters.is_subset(&list.controllers());
        if list.is_static || has_every_voter || self.is_voter(file) {
            return list;
        }

        for route in &mut list.routes {
            // A voter may still answer to its old name.
            if route.destination == Destination::Unknown
                && let Some(id) = self.addresses.former_owner(&route.host, route.port)
                && !self.voters.contains(&id)
            {
                route.destination = Destination::Controller(id);
            }
        }
        list
    }

    /// The voters that a list leads to.
    pub(crate) fn reach(&self, list: &AddressList) -> Reach {
        if list.has_unknown_entry() {
            return Reach::Unknown;
        }

        let mut reached = list.controllers();
        if !self.voters.is_empty() {
            reached.retain(|id| self.voters.contains(id));
        }
        if reached.is_empty() { Reach::None } else { Reach::Voters(reached) }
    }

    /// The first controller that does not offer the protocol with which the node connects.
    pub(crate) fn protocol_conflict(&self, file: &ServerProperties) -> Option<ProtocolConflict> {
        self.protocols.conflicts(file).into_iter().next()
    }

    /// The other voters of a dynamic quorum that lack the listener by which a node connects. It
    /// fails as soon as one of them leads.
    // Kafka: FollowerState.leaderNode looks for the first of controller.listener.names.
    pub(crate) fn voters_without_listener(&self, file: &ServerProperties) -> BTreeSet<i32> {
        let mut lacking = BTreeSet::new();
        let Some(names) = controller_listener_names(file) else { return lacking };
        let Some(set) = self.image.quorum().voters() else { return lacking };
        let is_used = |name: &str| name.eq_ignore_ascii_case(names[0]);

        for voter in set.voters.iter().filter(|voter| Some(voter.id.0) != file.node_id()) {
            // A voter updates its endpoints when it starts with a new file.
            let has_listener = match self.files.get(&voter.id.0) {
                Some(own_file) if own_file.get(CONTROLLER_NAMES_KEY).is_some() => {
                    controller_listener_names(own_file).is_none_or(|it| it.into_iter().any(is_used))
                }
                _ => may_have_endpoint(voter, names[0]),
            };
            if !has_listener {
                lacking.insert(voter.id.0);
            }
        }
        lacking
    }

    /// The other voters whose endpoints in the log lack the listener by which a voter connects.
    /// Their files do not help it, because only a leader updates the endpoints.
    // Kafka: VoterSet.voterNodes throws. This has not been checked with a running quorum.
    pub(crate) fn voters_without_endpoint(&self, file: &ServerProperties) -> BTreeSet<i32> {
        let mut lacking = BTreeSet::new();
        let Some(names) = controller_listener_names(file) else { return lacking };
        let Some(set) = self.image.quorum().voters() else { return lacking };
        if !self.is_voter(file) {
            return lacking;
        }

        for voter in set.voters.iter().filter(|voter| Some(voter.id.0) != file.node_id()) {
            if !may_have_endpoint(voter, names[0]) {
                lacking.insert(voter.id.0);
            }
        }
        lacking
    }

    /// Whether a node finds the leader once the `stopped` controllers are gone.
    // Checked with Kafka 3.9 to 4.4: a broker that has lost its leader asks only its bootstrap
    // servers, although its log has the addresses of all voters.
    pub(crate) fn contact_without(&self, node: i32, stopped: &BTreeSet<i32>) -> Contact {
        let reported = self.reported_bootstrap_servers(node);
        let own = self.files.get(&node).copied();
        let with_list = own.filter(|file| is_set(file, bootstrap_key(file)));
        let Some(file) = with_list.or(reported.as_ref()).or(own) else {
            return Contact::Unknown;
        };
        let remaining = &self.voters - stopped;
        if remaining.is_empty() {
            return Contact::Unknown;
        }

        // In a static quorum, heartbeats go to the address that the node lists for the leader.
        let mut contact = Contact::Kept;
        if let Some(list) = self.static_list(file) {
            if remaining.iter().any(|voter| *voter != node && !list.may_lead_to(*voter)) {
                return Contact::Lost { key: list.key };
            }
            if !remaining.is_subset(&list.controllers()) {
                contact = Contact::Unknown;
            }
        }

        let list = self.bootstrap_list(file);
        if !remaining.contains(&node) && remaining.is_disjoint(&list.controllers()) {
            if !list.has_unknown_entry() {
                return Contact::Lost { key: list.key };
            }
            contact = Contact::Unknown;
        }

        if self.protocols.conflicts(file).iter().any(|it| remaining.contains(&it.controller)) {
            return Contact::Lost { key: PROTOCOL_MAP_KEY };
        }
        if !remaining.is_disjoint(&self.voters_without_listener(file))
            || !remaining.is_disjoint(&self.voters_without_endpoint(file))
        {
            return Contact::Lost { key: CONTROLLER_NAMES_KEY };
        }
        contact
    }

    /// Whether a node's list was not seen, and may have any of the voters. Only in a static quorum
    /// must it have them all.
    pub(crate) fn may_bootstrap_from_any(&self, node: i32) -> bool {
        let has_list = self.files.get(&node).is_some_and(|file| is_set(file, bootstrap_key(file)));
        self.image.quorum().voters().is_some()
            && !has_list
            && self.reported_bootstrap_servers(node).is_none()
    }

    /// The list that a broker of a dynamic quorum has registered (KIP-1326) or is assumed to have,
    /// as an excerpt.
    fn reported_bootstrap_servers(&self, node: i32) -> Option<ServerProperties> {
        const LIST: Key<String> = Key::of_node(BOOTSTRAP_SERVERS_KEY);
        self.image.quorum().voters()?;
        self.image.cluster().brokers().get(&node)?;
        let list = self.configs.with_file(None).get(LIST, node);

        let mut excerpt = ServerProperties::excerpt(node);
        excerpt.edit(BOOTSTRAP_SERVERS_KEY, Some(list.known()?));
        is_set(&excerpt, BOOTSTRAP_SERVERS_KEY).then_some(excerpt)
    }

    /// Whether a node lists one of these controllers, and that may still tell it who the leader is.
    pub(crate) fn bootstraps_from(&self, node: i32, controllers: &BTreeSet<i32>) -> bool {
        let Some(file) = self.files.get(&node) else { return false };
        let mut listed = self.bootstrap_list(file).controllers();
        listed.retain(|id| self.files.get(id).is_none_or(|file| file.is_controller()));
        !listed.is_disjoint(controllers)
    }

    /// Whether a file has no known address of any voter, or has a static voter on a different
    /// machine. The files cannot tell an alias, a proxy or a move from a mistake.
    pub(crate) fn is_in_doubt(&self, file: &ServerProperties) -> bool {
        if voter_set::mentions_no_voter(self.image, file) {
            // With a new name of its own, a voter has a warning instead.
            return voter_set::find_renamed_hosts(self.image, file).is_none();
        }

        if self.has_unconfirmed_own_entry(file) {
            return true;
        }

        // Without the address of each voter, an unknown one is to be expected.
        if self.voters.is_empty() || !self.voters.iter().all(|id| self.addresses.knows(*id)) {
            return false;
        }

        let list =
            self.static_list(file).unwrap_or_else(|| self.read_list(file, bootstrap_key(file)));
        // That is a certain mistake.
        if list.routes.iter().any(|route| route.destination == Destination::Shared) {
            return false;
        }

        let lists_no_voter = is_set(file, list.key) && self.voters.is_disjoint(&list.controllers());
        (lists_no_voter && !self.is_voter(file))
            || list.routes.iter().any(|route| route.destination == Destination::OtherMachine)
    }

    /// Whether a static voter lists itself under a host that neither it nor another node uses. Its
    /// broker reaches its controller through that entry, so a misspelled host cuts it off.
    fn has_unconfirmed_own_entry(&self, file: &ServerProperties) -> bool {
        let (Some(id), Some(list)) = (file.node_id(), self.static_list(file)) else { return false };
        let Some(entry) = list.routes.iter().find(|route| route.voter == Some(id)) else {
            return false;
        };
        if is_loopback(&entry.host) || self.voters.iter().any(|it| !self.files.contains_key(it)) {
            return false;
        }

        let is_same = |host: &str| address_book::normalize(host) == entry.host;
        let has_host = |file: &ServerProperties, keys: [&str; 2]| {
            keys.iter().flat_map(|key| file.addresses(key)).any(|(_, host, _)| is_same(host))
        };
        let cluster = self.image.cluster();
        let broker = cluster.brokers().get(&id).map(|it| it.registration);
        let controller = cluster.controllers().get(&id).map(|it| it.registration);
        let records = broker.into_iter().chain(controller);
        let mut registered = records.flat_map(|it| self.image.records().listener_addresses(it));
        let mut others = self.files.iter().filter(|(other, _)| **other != id);

        let is_confirmed = has_host(file, ["listeners", "advertised.listeners"])
            || registered.any(|(host, _)| is_same(&host))
            || others.any(|(_, it)| has_host(it, [STATIC_VOTERS_KEY, BOOTSTRAP_SERVERS_KEY]));
        !is_confirmed
    }

    fn read_list(&self, file: &ServerProperties, key: &'static str) -> AddressList {
        let is_static = key == STATIC_VOTERS_KEY && self.image.quorum().voters().is_none();
        let mut list = AddressList { key, is_static, routes: Vec::new(), is_complete: false };
        let Some(text) = file.get(key) else { return list };
        if is_masked_or_from_provider(Some(text)) || is_secret_in_file(file, key) {
            return list;
        }

        let mut first_voters = BTreeMap::new();
        for (label, host, port) in file.addresses(key) {
            let host = address_book::normalize(host);
            // Kafka ignores an ID in a list that it only bootstraps from.
            let voter = if is_static { label.and_then(|id| id.parse().ok()) } else { None };
            if is_static && voter.is_none() {
                continue;
            }

            let first_voter = *first_voters.entry((host.clone(), port)).or_insert(voter);
            let destination = if first_voter != voter && self.addresses.is_one_process(&host, port)
            {
                Destination::Shared
            } else {
                self.addresses.look_up(file, voter, &host, port)
            };
            list.routes.push(Route { voter, host, port, destination });
        }

        let count = file.get_list(key).unwrap_or_default().len();
        list.is_complete = count > 0 && count == list.routes.len();
        list
    }
}

/// Never empty. `None` if they are missing or hidden.
fn controller_listener_names(file: &ServerProperties) -> Option<Vec<&str>> {
    let text = file.get(CONTROLLER_NAMES_KEY)?;
    if is_masked_or_from_provider(Some(text)) || is_secret_in_file(file, CONTROLLER_NAMES_KEY) {
        return None;
    }
    file.get_list(CONTROLLER_NAMES_KEY).filter(|names| !names.is_empty())
}

fn may_have_endpoint(voter: &Voter, listener: &str) -> bool {
    voter.endpoints.is_empty()
        || voter.endpoints.iter().any(|it| it.name.eq_ignore_ascii_case(listener))
}

fn is_set(file: &ServerProperties, key: &str) -> bool {
    file.get(key).is_some_and(|value| !value.trim_ascii().is_empty())
}

// Kafka: KafkaRaftClient.initialize falls back on the static voters.
fn bootstrap_key(file: &ServerProperties) -> &'static str {
    if is_set(file, BOOTSTRAP_SERVERS_KEY) { BOOTSTRAP_SERVERS_KEY } else { STATIC_VOTERS_KEY }
}
