//! Compares the listeners of a node, be they in its configs or in its registration.
//!
//! Each listener needs a successor that its clients can use as they are: one with the same port,
//! protocol and SASL mechanisms. Another host may be an alias, so it is no risk by itself.

use super::config_view::ConfigView;
use super::values::ValueChange;
use super::{RiskAssessor, RiskCode as R, RiskList};
use crate::kafka::codes::SecurityProtocol;
use crate::kafka::configs::{PROTOCOL_MAP_KEY, parse_protocol_map};
use crate::kafka::hosts::is_loopback;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::model::Id;
use crate::model::effective_configs::keys::ConfigType as _;
use crate::model::known::{Known, KnownImage};
use std::collections::{BTreeSet, HashMap};

/// The configs that say which listeners a node has.
pub(super) const LISTENER_KEYS: [&str; 5] = [
    "listeners",
    "advertised.listeners",
    PROTOCOL_MAP_KEY,
    "inter.broker.listener.name",
    "security.inter.broker.protocol",
];
pub(super) const MECHANISMS_KEY: &str = "sasl.enabled.mechanisms";

/// Any other word in a list of mechanisms may be a stray secret, and is not quoted.
const KNOWN_MECHANISMS: [&str; 5] =
    ["GSSAPI", "OAUTHBEARER", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];

/// The brokers that advertise each host and port, or will when they start.
pub(super) type BrokersByAddress = HashMap<(String, u16), Vec<i32>>;

#[derive(Debug)]
struct Listener {
    name: String,
    /// As it is advertised, in lowercase.
    host: String,
    /// As it is advertised.
    port: u16,
    /// A registration does not show it, and has the advertised port here.
    bound_port: u16,
    /// A registration does not show this either.
    is_bound_to_loopback: bool,
    is_advertised: bool,
    protocol: SecurityProtocol,
}

impl Listener {
    fn is_local(&self) -> bool {
        is_loopback(&self.host)
    }

    /// `None` if it is not advertised, or if it stands for each node's own host.
    fn address(&self) -> Option<(String, u16)> {
        let is_placeholder =
            matches!(&*self.host, "" | "0.0.0.0") || is_masked_or_from_provider(Some(&self.host));
        if is_placeholder || self.is_local() || !self.is_advertised {
            return None;
        }
        Some((self.host.clone(), self.port))
    }

    fn uses_sasl(&self) -> bool {
        matches!(self.protocol, SecurityProtocol::SASL_PLAINTEXT | SecurityProtocol::SASL_SSL)
    }

    /// Empty without SASL.
    fn mechanisms(&self, configs: &ConfigView<'_>, node: i32) -> Known<BTreeSet<String>> {
        if !self.uses_sasl() {
            return Ok(BTreeSet::new());
        }
        let list = configs.text_of_node(node, &self.mechanisms_key())?;
        Ok(parse_list(&list).into_iter().collect())
    }

    fn mechanisms_key(&self) -> String {
        format!("listener.name.{}.{MECHANISMS_KEY}", self.name.to_ascii_lowercase())
    }
}

/// The listeners of one node in one state. Empty if they are unknown.
#[derive(Debug)]
struct Listeners {
    all: Vec<Listener>,
    between_brokers: Option<SecurityProtocol>,
}

impl Listeners {
    // Kafka: KafkaConfig.effectiveAdvertisedBrokerListeners and
    // effectiveAdvertisedControllerListeners.
    fn configured(configs: &ConfigView<'_>, node: i32) -> Known<Self> {
        let value = |key| configs.text_of_node(node, key);
        let [bound, advertised, map, inter_broker_name, inter_broker_protocol] =
            LISTENER_KEYS.map(value);
        let advertised = advertised?;
        let inter_broker_name = inter_broker_name?;
        let protocols = parse_protocol_map(&map?);
        let protocol_of = |name: &str| {
            SecurityProtocol::from_name(protocols.get(&name.trim_ascii().to_ascii_uppercase())?)
        };
        let between_brokers = if inter_broker_name.is_empty() {
            SecurityProtocol::from_name(inter_broker_protocol?.trim_ascii())
        } else {
            protocol_of(&inter_broker_name)
        };

        let mut all = Vec::new();
        if !configs.knows(node, "listeners")? {
            return Ok(Self { all, between_brokers });
        }
        let controller_names = parse_list(&value("controller.listener.names")?);
        let is_for_controllers =
            |name| controller_names.iter().any(|it| it.eq_ignore_ascii_case(name));

        for entry @ (name, bound_host, bound_port) in parse_addresses(&bound?) {
            let Some(protocol) = protocol_of(name) else { continue };
            let public = parse_addresses(&advertised).find(|it| it.0.eq_ignore_ascii_case(name));
            let (_, host, port) = public.unwrap_or(entry);
            all.push(Listener {
                name: name.to_ascii_uppercase(),
                host: host.to_ascii_lowercase(),
                port,
                bound_port,
                is_bound_to_loopback: is_loopback(&bound_host.to_ascii_lowercase()),
                is_advertised: may_advertise(&advertised, name) || is_for_controllers(name),
                protocol,
            });
        }
        Ok(Self { all, between_brokers })
    }

    /// `id` is a broker or a controller.
    fn registered(image: KnownImage<'_>, id: &Id) -> Known<Self> {
        let endpoints = image.endpoints(id)?;
        let all = endpoints.into_iter().map(|(name, host, port, protocol)| Listener {
            name: name.to_str().into_owned(),
            host: host.to_str().to_ascii_lowercase(),
            port,
            bound_port: port,
            is_bound_to_loopback: false,
            is_advertised: true,
            protocol: SecurityProtocol(protocol),
        });
        Ok(Self { all: all.collect(), between_brokers: None })
    }

    /// The listeners that may take over the clients of a former one.
    fn candidates_for(&self, old: &Listener) -> Vec<&Listener> {
        self.all.iter().filter(|new| new.name == old.name || new.port == old.port).collect()
    }

    fn assess_security(&self, before: &Self, found: &mut RiskList) {
        if let (Some(old), Some(new)) = (before.between_brokers, self.between_brokers)
            && new.is_weaker_than(old)
        {
            let reason = format!("the brokers connect to each other with {new} instead of {old}");
            found.add_with_reason(R::ListenerWeakened, reason);
        }
        for old in &before.all {
            for new in self.candidates_for(old) {
                found.add_if(new.protocol.is_weaker_than(old.protocol), R::ListenerWeakened);
            }
        }

        let is_plaintext = |it: &Listener| it.protocol == SecurityProtocol::PLAINTEXT;
        let was_secure = !before.all.is_empty() && !before.all.iter().any(is_plaintext);
        if was_secure && self.all.iter().any(is_plaintext) {
            let reason = "the node now accepts connections without encryption or authentication";
            found.add_with_reason(R::ListenerWeakened, reason);
        }
    }
}

/// The listeners of a node in both states.
struct ListenerChange {
    node: i32,
    before: Listeners,
    after: Listeners,
}

impl ListenerChange {
    fn assess_shared_addresses(
        &self,
        brokers: &Known<BrokersByAddress>,
        found: &mut RiskList,
    ) -> Known<()> {
        let former = BTreeSet::from_iter(self.before.all.iter().filter_map(Listener::address));
        for address in self.after.all.iter().filter_map(Listener::address) {
            if !former.contains(&address)
                && let Some(ids) = brokers.as_ref().map_err(Clone::clone)?.get(&address)
                && let Some(other) = ids.iter().find(|id| **id != self.node)
            {
                let reason = format!("broker {other} advertises the same host and port");
                found.add_with_reason(R::ClientsCutOff, reason);
            }
        }
        Ok(())
    }
}

impl RiskAssessor<'_> {
    /// For a broker or controller that has registered with new endpoints.
    pub(super) fn assess_registered_listeners(&self, id: &Id, found: &mut RiskList) -> Known<()> {
        let (Id::Broker(node) | Id::Controller(node)) = *id else { return Ok(()) };
        let before = Listeners::registered(self.before, id)?;
        let change = ListenerChange { node, before, after: Listeners::registered(self.after, id)? };
        self.assess_successors(&change, found)?;

        let brokers = self
            .registered_addresses
            .get_or_init(|| self.index_addresses(|broker| self.listeners_in_use(broker)));
        change.assess_shared_addresses(brokers, found)
    }

    /// For a change to one of [`LISTENER_KEYS`].
    pub(super) fn assess_configured_listeners(&self, node: i32, found: &mut RiskList) -> Known<()> {
        let change = self.configured_change(node)?;
        self.assess_successors(&change, found)?;

        let brokers = self.configured_addresses.get_or_init(|| {
            self.index_addresses(|broker| match self.configs_after.file_of(broker) {
                Some(_) => Ok(Listeners::configured(&self.configs_after, broker)?.all),
                None => self.listeners_in_use(broker),
            })
        });
        change.assess_shared_addresses(brokers, found)
    }

    /// For a change to the SASL mechanisms of one listener, or of all.
    pub(super) fn assess_mechanisms(
        &self,
        node: i32,
        key: &str,
        values: &ValueChange<'_>,
        found: &mut RiskList,
    ) -> Known<()> {
        let mut change = self.configured_change(node)?;
        if change.before.all.is_empty() || change.after.all.is_empty() {
            change.before = Listeners::registered(self.before, &Id::Broker(node))?;
            change.after = Listeners::registered(self.after, &Id::Broker(node))?;
        }

        let removed = &values.old_items() - &values.new_items();
        for old in &change.before.all {
            let Some(new) = change.after.all.iter().find(|it| it.name == old.name) else {
                continue;
            };
            let lost = if self.overrides_unseen_mechanisms(node, key, old)? {
                // `values` has a candidate for the static list.
                let before = values.old_items().into_iter().map(str::to_owned).collect();
                subtract_mechanisms(&before, &new.mechanisms(&self.configs_after, node)?)
            } else {
                self.lost_mechanisms(node, old, new)?
            };
            if let Some(mechanism) = lost.iter().find(|it| removed.contains(it.as_str())) {
                found.add_with_reason(R::ClientsCutOff, describe_lost_mechanism(old, mechanism));
            }
        }
        Ok(())
    }

    /// Whether a dynamic config with this key replaces a listener's mechanisms, which no input shows.
    fn overrides_unseen_mechanisms(&self, node: i32, key: &str, old: &Listener) -> Known<bool> {
        let own_key = old.mechanisms_key();
        let applies = key == MECHANISMS_KEY || key.eq_ignore_ascii_case(&own_key);
        Ok(applies
            && old.uses_sasl()
            && !self.configs_before.knows(self.former_node(node), &own_key)?
            && self.configs_after.of_node(node, &own_key)?.is_dynamic())
    }

    /// The SASL mechanisms that some broker is known to accept in the second state.
    pub(super) fn enabled_mechanisms(&self) -> Known<BTreeSet<String>> {
        let mut enabled = BTreeSet::new();
        for broker in self.broker_ids() {
            for listener in Listeners::configured(&self.configs_after, broker)?.all {
                enabled.extend(listener.mechanisms(&self.configs_after, broker)?);
            }
        }
        Ok(enabled)
    }

    fn configured_change(&self, node: i32) -> Known<ListenerChange> {
        let before = Listeners::configured(&self.configs_before, self.former_node(node))?;
        let after = Listeners::configured(&self.configs_after, node)?;
        Ok(ListenerChange { node, before, after })
    }

    fn assess_successors(&self, change: &ListenerChange, found: &mut RiskList) -> Known<()> {
        change.after.assess_security(&change.before, found);
        if change.after.all.is_empty() {
            return Ok(());
        }

        for old in change.before.all.iter().filter(|old| old.is_advertised) {
            let candidates = change.after.candidates_for(old).into_iter();
            let obstacles = candidates.map(|new| self.find_obstacle(change.node, old, new));
            // One candidate without an obstacle is enough.
            let Some(mut obstacles) = obstacles.collect::<Known<Option<Vec<_>>>>()? else {
                continue;
            };
            let reason = obstacles
                .pop()
                .unwrap_or_else(|| format!("the clients of {} have lost their listener", old.name));
            found.add_with_reason(R::ClientsCutOff, reason);
        }
        Ok(())
    }

    /// Why the clients of one listener cannot use another. `None` if they can.
    fn find_obstacle(&self, node: i32, old: &Listener, new: &Listener) -> Known<Option<String>> {
        let name = &old.name;
        if !new.is_advertised {
            return Ok(Some(format!("listener {name} is no longer advertised")));
        }
        if new.protocol != old.protocol {
            return Ok(Some(format!("the clients of {name} can no longer use {}", old.protocol)));
        }
        // Two clusters have different addresses anyway.
        if !self.is_cross_cluster {
            if new.port != old.port || new.bound_port != old.bound_port {
                let port = if new.port == old.port { old.bound_port } else { old.port };
                return Ok(Some(format!("the clients of {name} can no longer use port {port}")));
            }
            let is_newly_bound = new.is_bound_to_loopback && !old.is_bound_to_loopback;
            if (new.is_local() || is_newly_bound) && !old.is_local() {
                return Ok(Some("other hosts cannot reach a loopback address".to_owned()));
            }
        }

        // Under the same name, the change to the list of mechanisms has this risk.
        if new.name == old.name {
            return Ok(None);
        }
        let lost = self.lost_mechanisms(node, old, new)?;
        Ok(lost.first().map(|mechanism| describe_lost_mechanism(old, mechanism)))
    }

    fn lost_mechanisms(
        &self,
        node: i32,
        old: &Listener,
        new: &Listener,
    ) -> Known<BTreeSet<String>> {
        let former_node = self.former_node(node);
        let before = old.mechanisms(&self.configs_before, former_node)?;
        let after = new.mechanisms(&self.configs_after, node)?;
        if !self.configs_before.knows(former_node, &old.mechanisms_key())? {
            return Ok(BTreeSet::new());
        }
        Ok(subtract_mechanisms(&before, &after))
    }

    /// Clients are not told about a fenced broker, so its replacement may take its address.
    fn listeners_in_use(&self, broker: i32) -> Known<Vec<Listener>> {
        if !self.after.is_unfenced(broker)? {
            return Ok(Vec::new());
        }
        Ok(Listeners::registered(self.after, &Id::Broker(broker))?.all)
    }

    fn index_addresses(
        &self,
        listeners_of: impl Fn(i32) -> Known<Vec<Listener>>,
    ) -> Known<BrokersByAddress> {
        let mut brokers = BrokersByAddress::new();
        for broker in self.after.possible_broker_ids() {
            for address in listeners_of(broker)?.iter().filter_map(Listener::address) {
                brokers.entry(address).or_default().push(broker);
            }
        }
        Ok(brokers)
    }
}

pub(super) fn parse_list(text: &str) -> Vec<String> {
    Vec::from_text(text).unwrap_or_default()
}

/// An empty `advertised.listeners` means all listeners, and a config provider may supply any.
fn may_advertise(list: &str, name: &str) -> bool {
    list.trim_ascii().is_empty()
        || list.split(',').any(|entry| match entry.split_once("://") {
            Some((advertised, _)) => advertised.trim_ascii().eq_ignore_ascii_case(name),
            None => is_masked_or_from_provider(Some(entry)),
        })
}

/// Empty if an entry of either list is hidden, since that could be any mechanism.
fn subtract_mechanisms(before: &BTreeSet<String>, after: &BTreeSet<String>) -> BTreeSet<String> {
    let is_hidden = before.union(after).any(|it| is_masked_or_from_provider(Some(it)));
    if is_hidden { BTreeSet::new() } else { before - after }
}

fn describe_lost_mechanism(listener: &Listener, mechanism: &str) -> String {
    let shown = if KNOWN_MECHANISMS.contains(&mechanism) { mechanism } else { "their mechanism" };
    format!("the clients of {} can no longer log in with {shown}", listener.name)
}

/// The name, host and port of each `NAME://HOST:PORT` in a list.
fn parse_addresses(list: &str) -> impl Iterator<Item = (&str, &str, u16)> {
    list.split(',').map(str::trim_ascii).filter_map(crate::log::address::split_listener)
}
