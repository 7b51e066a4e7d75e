//! The rack of each broker, for lookups on every partition.

use crate::base::broker_map::BrokerMap;
use crate::image::{Image, PartitionView};
use std::collections::BTreeMap;

/// The racks of the registered brokers.
#[derive(Debug, Default)]
pub struct RackIndex {
    /// Sorted.
    names: Vec<String>,
    /// Indexes into `names`. A rack is left out unless a broker in another rack is up.
    by_broker: BrokerMap<usize>,
}

impl RackIndex {
    pub(crate) fn from_image(image: &Image) -> Self {
        let mut racks: BTreeMap<String, Vec<_>> = BTreeMap::new();
        let mut up_count = 0;
        for broker in image.cluster().brokers().values() {
            let rack = image.broker_view(broker).and_then(|view| view.registration.rack);
            if let Some(rack) = rack.filter(|rack| !rack.bytes().is_empty()) {
                racks.entry(rack.to_str().into_owned()).or_default().push(broker);
                up_count += usize::from(!broker.fenced);
            }
        }

        let mut index = Self::default();
        for (name, brokers) in racks {
            if brokers.iter().filter(|broker| !broker.fenced).count() < up_count {
                for broker in brokers {
                    *index.by_broker.entry(broker.id) = index.names.len();
                }
            }
            index.names.push(name);
        }
        index
    }

    pub(crate) fn names(&self) -> &[String] {
        &self.names
    }

    /// The rack that has all of a partition's two or more replicas, if another could take one.
    #[inline(always)]
    pub(crate) fn only_rack(&self, partition: &PartitionView<'_>) -> Option<&str> {
        if self.names.len() < 2 {
            return None;
        }

        let mut replicas = partition.replicas.iter();
        let rack = self.by_broker.get(replicas.next()?)?;
        let is_shared = self.by_broker.get(replicas.next()?) == Some(rack)
            && replicas.all(|broker| self.by_broker.get(broker) == Some(rack));
        is_shared.then(|| self.names[*rack].as_str())
    }
}
