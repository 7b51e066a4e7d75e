//! Values derived from a whole state, computed once on first use.

use super::{Id, Kind, Object, Part};
use crate::analysis::{Agreement, BrokerConfigs, ControllerLife, MinIsr, NodeHistory};
use crate::image::State;
use crate::log::ServerProperties;
use std::collections::{HashMap, HashSet};
use std::sync::OnceLock;

/// A state, with caches for its derived fields.
#[derive(Debug)]
pub struct Derived<'a> {
    state: &'a State,
    min_isr: OnceLock<MinIsr<'a>>,
    live: OnceLock<HashSet<i32, foldhash::fast::RandomState>>,
    load: OnceLock<HashMap<i32, Load>>,
    files: &'a [ServerProperties],
    configs: OnceLock<BrokerConfigs<'a>>,
    history: OnceLock<NodeHistory>,
    controllers: OnceLock<HashMap<i32, ControllerLife>>,
}

/// A broker's leader and replica counts.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Load {
    pub(super) leads: u64,
    pub(super) replicas: u64,
}

impl<'a> Derived<'a> {
    pub fn of(state: &'a State) -> Self {
        Self::with_files(state, &[])
    }

    /// `files` supply the static configs that brokers did not report.
    pub fn with_files(state: &'a State, files: &'a [ServerProperties]) -> Self {
        Self {
            state,
            min_isr: OnceLock::new(),
            live: OnceLock::new(),
            load: OnceLock::new(),
            files,
            configs: OnceLock::new(),
            history: OnceLock::new(),
            controllers: OnceLock::new(),
        }
    }

    /// The ids of all objects of a kind, in order.
    pub fn ids(&self, kind: Kind) -> Vec<Id> {
        match kind {
            Kind::EffectiveConfig => {
                let brokers = self.state.image().cluster().brokers().keys().copied();
                let ids = |id| self.configs().keys(id).into_iter().map(move |key| Id::EffectiveConfig(id, key));
                brokers.flat_map(ids).collect()
            }
            Kind::ConfigDifference => {
                let all = self.configs().compare_all().into_iter();
                all.filter(|key| key.agreement <= Agreement::Overridden)
                    .map(|key| Id::ConfigDifference(key.key))
                    .collect()
            }
            _ => super::ids(self.state, kind),
        }
    }

    pub fn state(&self) -> &'a State {
        self.state
    }

    /// Looks up an object. For an effective config, also finds the record that sets it.
    pub fn object(&self, id: Id) -> Option<Object<'a>> {
        let set_by = match &id {
            Id::EffectiveConfig(broker, key) => {
                self.configs().in_force(*broker, key).and_then(|setting| setting.record)
            }
            _ => None,
        };
        match set_by {
            Some(at) => Some(Object::new(self.state.image().log(), id, Part::Record(at))),
            None => Object::of(self.state, id),
        }
    }

    pub(super) fn min_isr(&self) -> &MinIsr<'a> {
        self.min_isr.get_or_init(|| MinIsr::of(self.state.image()))
    }

    /// Whether a broker is registered and not fenced.
    pub(super) fn is_live(&self, broker: i32) -> bool {
        let live = self.live.get_or_init(|| {
            let brokers = self.state.image().cluster().brokers().values();
            brokers.filter(|b| !b.fenced).map(|b| b.id).collect()
        });
        live.contains(&broker)
    }

    /// A broker's load. The first call computes all loads in one pass over the partitions.
    pub(super) fn load(&self, broker: i32) -> Load {
        let all = self.load.get_or_init(|| {
            let image = self.state.image();
            let mut all: HashMap<i32, Load> = HashMap::new();
            for partition in image.topics().iter().flat_map(|topic| topic.partitions()) {
                let led = all.entry(partition.leader().0).or_default();
                led.leads = led.leads.saturating_add(1);
                for replica in image.partition(partition).replicas.iter() {
                    let held = all.entry(replica).or_default();
                    held.replicas = held.replicas.saturating_add(1);
                }
            }
            all
        });
        all.get(&broker).copied().unwrap_or_default()
    }

    pub fn configs(&self) -> &BrokerConfigs<'a> {
        self.configs.get_or_init(|| BrokerConfigs::new(self.state.image(), self.files))
    }

    /// The first call reads the log again.
    pub fn node_history(&self) -> &NodeHistory {
        self.history.get_or_init(|| NodeHistory::read(self.state.image()))
    }

    pub(super) fn controller(&self, id: i32) -> Option<&ControllerLife> {
        let all = || ControllerLife::all(self.state.image(), self.node_history());
        self.controllers.get_or_init(|| all().into_iter().map(|life| (life.id, life)).collect()).get(&id)
    }
}
