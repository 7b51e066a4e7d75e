//! The static configs that are set on the nodes of one role, but read by those of the other.

use super::broker_configs::{definition, setting_keys};
use super::{BrokerConfigs, ConfigValue, synonyms_of};
use crate::kafka::configs::{self, BROKERS_DEFER_TO_CONTROLLER, ConfigReader};
use crate::log::ServerProperties;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// A key that no node of a role sets, although they read it and other nodes set it.
#[derive(Debug)]
pub(crate) struct MisplacedConfig {
    /// The nodes whose files change its default, ascending.
    pub set_on: Vec<i32>,
    /// The nodes that read it and use the default, ascending. They have one role.
    pub missing_on: Vec<i32>,
    /// Whether the files of all nodes with the other role have the same value.
    pub is_unanimous: bool,
}

impl<'a> BrokerConfigs<'a> {
    /// The keys that the file of any node sets.
    pub(crate) fn keys_in_files(&self) -> BTreeSet<&'a str> {
        self.keys_by_file().map(|(_, key)| key).collect()
    }

    /// Each key that a node's file sets, with that node.
    pub(crate) fn keys_by_file(&self) -> impl Iterator<Item = (i32, &'a str)> {
        self.nodes_with_files().flat_map(|(id, file)| setting_keys(file).map(move |key| (id, key)))
    }

    /// `None` unless the files show that a key has no effect where it is set, or only half of it.
    pub(crate) fn find_misplaced(&self, key: &str) -> Option<MisplacedConfig> {
        let reader = configs::reader_of(key);
        if reader == ConfigReader::EachNode {
            return None;
        }
        let on_brokers = reader == ConfigReader::Brokers;
        let with_role = |file: &ServerProperties| {
            if on_brokers { file.is_broker() } else { file.is_controller() }
        };

        let mut missing_on = Vec::new();
        for (id, file) in self.nodes_with_files().filter(|(_, file)| with_role(file)) {
            if !file.is_complete() || self.overrides_default(id, key) {
                return None;
            }
            if self.is_read(id, key) {
                missing_on.push(id);
            }
        }

        let reading_node = *missing_on.first()?;
        let default = self.static_value(reading_node, key);
        let mut set_on = Vec::new();
        for (id, file) in self.nodes_with_files() {
            if let Some(value) = file.get(key)
                && self.static_value(id, key) != default
                && !value.trim_ascii().is_empty()
                // Kafka hides this flag when it describes a node, and it may well be the default.
                && !(key == configs::ALLOW_EVERYONE_KEY && file.is_described())
                && !(on_brokers && configs::is_in_example_of_controller(key, value))
            {
                set_on.push(id);
            }
        }
        if set_on.is_empty() {
            return None;
        }

        let others = self.nodes_with_files().filter(|(_, file)| !with_role(file));
        let is_unanimous = others.map(|(id, _)| self.static_value(id, key)).all_equal();

        set_on.sort_unstable();
        missing_on.sort_unstable();
        Some(MisplacedConfig { set_on, missing_on, is_unanimous })
    }

    /// Whether a node's file says that it is a controller.
    pub(crate) fn is_controller(&self, node: i32) -> bool {
        self.file(node).is_some_and(ServerProperties::is_controller)
    }

    /// Whether a node's value of a key that controllers read has an effect, even as a default.
    pub(super) fn acts_on(&self, node: i32, key: &str) -> bool {
        if self.is_controller(node) {
            return true;
        }
        configs::reader_of(key) == ConfigReader::ControllersForNewTopics
            && self.releases(node).newest < BROKERS_DEFER_TO_CONTROLLER
            && self.static_value(node, "auto.create.topics.enable")
                == ConfigValue::Text("true".to_owned())
    }

    pub(super) fn sets_in_file(&self, node: i32, key: &str) -> bool {
        self.file(node).is_some_and(|file| file.get(key).is_some())
    }

    /// The dedicated controllers whose files were given, each with the keys that it acts on and
    /// that any file sets.
    pub(crate) fn keys_of_controllers(&self) -> Vec<(i32, &'a str)> {
        let mut keys = self.keys_in_files();
        keys.retain(|key| {
            let reader = configs::reader_of(key);
            matches!(reader, ConfigReader::Controllers | ConfigReader::ControllersForNewTopics)
                && definition(key).is_some()
        });

        let controllers = self.other_files.iter().filter(|(_, file)| !file.is_broker());
        controllers.flat_map(|(id, _)| keys.iter().map(|key| (*id, *key))).collect()
    }

    /// Whether a node's file or a dynamic config sets a key, under any of its names.
    fn overrides_default(&self, node: i32, key: &str) -> bool {
        let mut names = synonyms_of(key).iter().copied().chain([key]);
        names.any(|name| self.sets_in_file(node, name))
            || self.effective_link(node, key).is_some_and(|link| link.is_dynamic())
    }

    fn nodes_with_files(&self) -> impl Iterator<Item = (i32, &'a ServerProperties)> {
        let nodes = self.broker_ids().chain(self.other_files.keys().copied());
        nodes.filter_map(|id| Some((id, self.file(id)?)))
    }
}
