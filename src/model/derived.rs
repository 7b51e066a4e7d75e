//! Values derived from a whole state, computed once on first use.

use super::{Id, Object, Part};
use crate::analysis::{EffectiveConfigs, MinIsr, Setting};
use crate::image::State;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, OnceLock};

/// A state, with caches for its derived fields.
#[derive(Debug)]
pub struct Derived<'a> {
    state: &'a State,
    min_isr: OnceLock<MinIsr<'a>>,
    live: OnceLock<HashSet<i32, foldhash::fast::RandomState>>,
    load: OnceLock<HashMap<i32, Load>>,
    configs: OnceLock<BTreeMap<i32, BTreeMap<Arc<str>, Setting>>>,
}

/// A broker's leader and replica counts.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Load {
    pub(super) leads: u64,
    pub(super) replicas: u64,
}

impl<'a> Derived<'a> {
    pub fn of(state: &'a State) -> Self {
        Self { state, min_isr: OnceLock::new(), live: OnceLock::new(), load: OnceLock::new(), configs: OnceLock::new() }
    }

    pub fn state(&self) -> &'a State {
        self.state
    }

    /// Looks up an object. For an effective config, also finds the record that sets it.
    pub fn object(&self, id: Id) -> Option<Object<'a>> {
        let set_by = match &id {
            Id::EffectiveConfig(broker, key) => self.setting(*broker, key).and_then(|setting| setting.record),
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

    /// The effective value of a config on a broker.
    pub(super) fn setting(&self, broker: i32, key: &str) -> Option<&Setting> {
        let all = self.configs.get_or_init(|| {
            let image = self.state.image();
            let configs = EffectiveConfigs::of(image, None);
            image.cluster().brokers().keys().map(|&id| (id, configs.set_for_broker(id))).collect()
        });
        all.get(&broker)?.get(key)
    }
}
