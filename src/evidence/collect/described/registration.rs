//! Compares a node's described configs with its registration. The output has no time and no cluster
//! ID, so nothing else can show that it is outdated or foreign. Its dynamic configs cannot: they
//! change all the time, and say nothing about the static ones.

use crate::base::ids::NodeId;
use crate::evidence::NodeProfile;
use crate::image::{ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::hosts::is_wildcard;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::log::ServerProperties;
use crate::model::effective_configs::RACK_KEY;

const LISTENER_KEYS: [&str; 2] = ["advertised.listeners", "listeners"];
pub(super) const NO_SUCH_NODE: &str = "the metadata has no such node";
const OTHER_LISTENERS: &str = "the metadata has other listeners";

/// Why a section cannot be that of the node with its ID, as a clause.
pub(super) fn why_not_of_cluster(
    section: &ServerProperties,
    image: &Image,
) -> Option<&'static str> {
    let id = section.node_id()?;
    let broker = image.cluster().brokers().get(&id).filter(|_| section.may_be_of_broker());
    let may_be_controller = section.is_controller() || !section.has_roles();
    let is_controller =
        may_be_controller && NodeProfile::from_metadata(image, NodeId(id)).is_controller;

    let Some(broker) = broker else {
        if !is_controller {
            return Some(NO_SUCH_NODE);
        }
        let registration = image.cluster().controllers().get(&id)?.registration;
        let addresses = image.records().listener_addresses(registration);
        return has_other_listeners(section, &addresses).then_some(OTHER_LISTENERS);
    };

    let addresses = image.records().listener_addresses(broker.registration);
    if !has_dynamic_listeners(image, id) && has_other_listeners(section, &addresses) {
        return Some(OTHER_LISTENERS);
    }
    let rack = image.broker_view(broker)?.registration.rack.map(|rack| rack.to_str());
    has_other_rack(section, rack.as_deref()).then_some("the metadata has another rack")
}

fn has_dynamic_listeners(image: &Image, id: i32) -> bool {
    let resource =
        ConfigResource { kind: ConfigResourceType::BROKER.0, name: id.to_string().as_str().into() };
    let configs = image.configs().get(&resource);
    configs.is_some_and(|it| LISTENER_KEYS.into_iter().any(|key| it.get(key).is_some()))
}

/// Whether the node has registered an address that the section cannot give it.
fn has_other_listeners(section: &ServerProperties, registered: &[(String, u16)]) -> bool {
    let [advertised, bound] = LISTENER_KEYS.map(|key| section.get(key));
    let is_shown = bound.is_some() && (advertised.is_some() || section.is_complete());
    if !is_shown || is_masked_or_from_provider(advertised) || is_masked_or_from_provider(bound) {
        return false;
    }

    // A broker registers what it advertises. A controller does so only since Kafka 3.9.
    let mut addresses = Vec::from_iter(section.addresses("advertised.listeners"));
    if addresses.is_empty() || !section.is_only_broker() {
        addresses.extend(section.addresses("listeners"));
    }
    // Kafka fills in the machine's name for a missing host, and a free port for 0.
    !registered.iter().all(|(known_host, known_port)| {
        addresses.iter().any(|(_, host, port)| {
            (is_wildcard(host) || host.trim_matches(['[', ']']).eq_ignore_ascii_case(known_host))
                && (*port == 0 || port == known_port)
        })
    })
}

fn has_other_rack(section: &ServerProperties, registered: Option<&str>) -> bool {
    let rack = section.get(RACK_KEY);
    let is_shown = !is_masked_or_from_provider(rack) && (rack.is_some() || section.is_complete());
    is_shown && rack.unwrap_or_default() != registered.unwrap_or_default()
}
