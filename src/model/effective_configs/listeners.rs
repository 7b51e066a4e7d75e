//! The listeners that a broker's file advertises, and those that it has registered.

use super::BrokerConfigs;
use crate::image::{Broker, ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::{is_masked_or_from_provider, is_secret_in_file};
use crate::log::ServerProperties;
use std::collections::{BTreeMap, BTreeSet};

/// The first of these that is set says what a broker advertises.
const LISTENER_KEYS: [&str; 2] = ["advertised.listeners", "listeners"];

/// A listener that running brokers have in their files, but did not register with.
#[derive(Debug)]
pub(crate) struct PendingListener {
    /// In uppercase.
    pub name: String,
    /// Ascending.
    pub brokers: Vec<i32>,
    /// Whether another running broker has it, so that clients can already connect through it.
    pub is_in_use: bool,
}

impl BrokerConfigs<'_> {
    /// Every release registers its listeners, so these are known even without KIP-1326.
    pub(crate) fn pending_listeners(&self) -> Vec<PendingListener> {
        let mut in_use = BTreeSet::new();
        let mut brokers_by_name: BTreeMap<String, Vec<i32>> = BTreeMap::new();
        for broker in self.image.cluster().brokers().values() {
            // Such a broker is about to read its file anyway.
            if broker.fenced || broker.in_controlled_shutdown {
                continue;
            }
            let Some(registered) = registered_listeners(self.image, broker) else { continue };

            if let Some(file) = self.file(broker.id)
                && let Some(configured) = configured_listeners(self.image, file)
            {
                for name in configured.difference(&registered) {
                    brokers_by_name.entry(name.clone()).or_default().push(broker.id);
                }
            }
            in_use.extend(registered);
        }

        let mut pending = Vec::new();
        for (name, brokers) in brokers_by_name {
            pending.push(PendingListener { is_in_use: in_use.contains(&name), name, brokers });
        }
        pending
    }
}

/// The listeners that a broker would advertise if it started on this file, in uppercase. `None` if
/// the file does not show them all, or a dynamic config overrides it.
// Kafka: KafkaConfig.effectiveAdvertisedBrokerListeners.
pub(crate) fn configured_listeners(
    image: &Image,
    file: &ServerProperties,
) -> Option<BTreeSet<String>> {
    if !file.is_broker() || !file.is_complete() || has_dynamic_listeners(image, file.node_id()?) {
        return None;
    }
    let key = LISTENER_KEYS.into_iter().find(|key| file.get(key).is_some())?;

    let mut names = BTreeSet::new();
    for entry in visible_list(file, key)? {
        let (name, _) = entry.split_once("://")?;
        names.insert(name.to_uppercase());
    }
    for name in visible_list(file, "controller.listener.names")? {
        names.remove(&name.to_uppercase());
    }
    Some(names)
}

/// `None` if the value is unknown, or must not be quoted.
fn visible_list<'a>(file: &'a ServerProperties, key: &str) -> Option<Vec<&'a str>> {
    let value = file.get(key)?;
    if is_masked_or_from_provider(Some(value)) || is_secret_in_file(file, key) {
        return None;
    }
    file.get_list(key)
}

fn has_dynamic_listeners(image: &Image, broker: i32) -> bool {
    let kind = ConfigResourceType::BROKER.0;
    let resource = ConfigResource { kind, name: broker.to_string().into() };
    let Some(configs) = image.configs().get(&resource) else { return false };
    LISTENER_KEYS.into_iter().any(|key| configs.contains_key(key))
}

fn registered_listeners(image: &Image, broker: &Broker) -> Option<BTreeSet<String>> {
    let registration = image.records().broker_record(broker.registration)?;
    let endpoints = registration.end_points.iter();
    Some(endpoints.map(|endpoint| endpoint.name.to_str().to_uppercase()).collect())
}
