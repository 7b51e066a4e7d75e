//! How a rule reads static configs. Each of these records what it could not see in the rule's
//! [`Violations`], so that a check for that rule does not pass without it.

use super::{Context, Violations};
use crate::log::ServerProperties;
use crate::model::effective_configs::keys::{ConfigType, Key};
use crate::model::effective_configs::{BrokerConfigs, ConfigChain, EffectiveConfigs};

/// The nodes on which a rule could find something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeSet {
    Brokers,
    Voters,
    All,
}

impl<'a> Context<'a> {
    /// The static and dynamic configs of the brokers, side by side.
    pub(crate) fn open_broker_configs(
        &self,
        violations: &mut Violations<'_>,
    ) -> &BrokerConfigs<'a> {
        for id in self.ids_of(NodeSet::Brokers) {
            if self.broker_configs.may_set_other_keys(id) {
                self.current_configs().with_own_file(id).open_file(id, &mut violations.unseen);
            }
        }
        &self.broker_configs
    }

    /// The whole static config of each node, from its file or as it has described it. What a broker
    /// has reported is not enough.
    pub(crate) fn open_configs(
        &self,
        nodes: NodeSet,
        violations: &mut Violations<'_>,
    ) -> Vec<(i32, &'a ServerProperties)> {
        for id in self.ids_of(nodes) {
            self.current_configs().with_own_file(id).open_file(id, &mut violations.unseen);
        }
        self.configs_by_node().collect()
    }

    /// The files themselves, for a rule about how they are written or about the next start.
    pub(crate) fn open_files(
        &self,
        nodes: NodeSet,
        violations: &mut Violations<'_>,
    ) -> &'a [ServerProperties] {
        for id in self.ids_of(nodes) {
            self.current_configs().with_own_file(id).open_file_text(id, &mut violations.unseen);
        }
        self.node_configs
    }

    /// The files, each with what its node has described. The brokers can always describe theirs.
    pub(crate) fn open_files_with_sections(
        &self,
        violations: &mut Violations<'_>,
    ) -> &'a [ServerProperties] {
        self.open_files(NodeSet::Brokers, violations);
        for id in self.ids_of(NodeSet::Brokers) {
            self.current_configs().with_own_file(id).open_section(id, &mut violations.unseen);
        }
        if self.overrides.is_past_state { &[] } else { self.static_configs }
    }

    /// The static value of one config on a broker. `None` if it is unknown.
    pub(crate) fn open_static_config<T: ConfigType>(
        &self,
        key: Key<T>,
        broker: i32,
        violations: &mut Violations<'_>,
    ) -> Option<T> {
        if self.may_have_configs(broker) {
            let current =
                self.current_configs().get_from(key, broker, ConfigChain::without_dynamic);
            current.open(&mut violations.unseen);
        }
        self.configs.get_from(key, broker, ConfigChain::without_dynamic).known().cloned()
    }

    /// The static configs that name a node and its roles, each with the node ID. This is for the
    /// details of what a rule has opened.
    pub(crate) fn configs_by_node(&self) -> impl Iterator<Item = (i32, &'a ServerProperties)> {
        let with_roles =
            self.static_configs.iter().filter(|file| file.is_broker() || file.is_controller());
        with_roles.filter_map(|file| Some((file.node_id()?, file)))
    }

    /// Today's files do not show what a node ran with at an earlier time.
    fn current_configs(&self) -> EffectiveConfigs<'a> {
        if self.overrides.is_past_state { self.configs.with_file(None) } else { self.configs }
    }

    /// A broker that is gone for good has none, unless all are down.
    fn may_have_configs(&self, id: i32) -> bool {
        let broker = self.image().cluster().brokers().get(&id);
        broker.is_some_and(|it| !it.fenced) || self.registered_brokers().all(|it| it.fenced)
    }

    fn ids_of(&self, nodes: NodeSet) -> Vec<i32> {
        let mut ids = Vec::new();
        if nodes != NodeSet::Voters {
            let are_all_down = self.registered_brokers().all(|broker| broker.fenced);
            let brokers = self.registered_brokers().filter(|it| !it.fenced || are_all_down);
            ids.extend(brokers.map(|broker| broker.id));
        }
        if nodes != NodeSet::Brokers {
            ids.extend(self.image().quorum().voter_ids().iter().map(|id| id.0));
        }
        ids
    }
}
