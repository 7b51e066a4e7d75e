//! Broker lookups for partition rules: the status of each broker and of each log directory.

use crate::base::broker_map::BrokerMap;
use crate::base::ids::Uuid;
use crate::image::{Broker, BrokerState, Directories, Image, PartitionView};
use itertools::Itertools as _;
use std::collections::HashMap;

/// The status of a replica's log directory, according to the metadata.
// Kafka: DirectoryId, and BrokerRegistration.hasOnlineDir.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DirectoryStatus {
    /// Registered by the broker, or impossible to check: MIGRATING and UNASSIGNED name no
    /// directory.
    Online,

    /// LOST: it was in a directory that failed.
    Lost,
    /// Not among the directories of a broker that has reported a failure since it registered.
    Failed,
    /// Not among the directories that the broker registered with.
    Removed,
    /// Belongs to another broker.
    OnOtherBroker,
}

#[derive(Debug, Default)]
struct BrokerInfo {
    state: BrokerState,
    directories: Vec<Uuid>,
    has_reported_failure: bool,
    /// Whether its clients may reach another broker instead.
    shares_address: bool,
}

/// The registered brokers.
#[derive(Debug)]
pub struct BrokerIndex {
    by_id: BrokerMap<BrokerInfo>,
    directory_owners: foldhash::HashMap<Uuid, i32>,
}

impl BrokerIndex {
    pub(crate) fn from_image(image: &Image) -> Self {
        let mut all = Self { by_id: BrokerMap::default(), directory_owners: HashMap::default() };
        let mut addresses: HashMap<(String, u16), i32> = HashMap::new();
        for broker in image.cluster().brokers().values() {
            let view = image.broker_view(broker);
            let registration = view.as_ref().map(|view| view.registration);

            let mut shares_address = false;
            if !broker.fenced
                && let Some(record) = &registration
            {
                for endpoint in record.end_points.iter() {
                    let address = (endpoint.host.to_str().to_lowercase(), endpoint.port);
                    let first = *addresses.entry(address).or_insert(broker.id);
                    if first != broker.id {
                        all.by_id.entry(first).shares_address = true;
                        shares_address = true;
                    }
                }
            }

            let directories: Vec<Uuid> =
                view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect());
            all.directory_owners.extend(directories.iter().map(|id| (*id, broker.id)));
            *all.by_id.entry(broker.id) = BrokerInfo {
                state: broker.state(),
                directories,
                has_reported_failure: has_reported_failure(broker),
                shares_address,
            };
        }
        // Lookups are faster in a table that is mostly empty.
        all.directory_owners.reserve(all.directory_owners.len());
        all
    }

    pub(crate) fn state(&self, id: i32) -> BrokerState {
        self.by_id.get(id).map_or(BrokerState::Unregistered, |b| b.state)
    }

    /// Whether the broker is fenced or not registered.
    pub(crate) fn is_down(&self, id: i32) -> bool {
        matches!(self.state(id), BrokerState::Fenced | BrokerState::Unregistered)
    }

    /// Whether the broker is up and shares an address with another broker that is up.
    pub(crate) fn shares_address(&self, id: i32) -> bool {
        self.by_id.get(id).is_some_and(|broker| broker.shares_address)
    }

    /// Formats broker ids, with the status of the inactive ones: `1, 2 (fenced)`.
    pub(crate) fn describe_ids(&self, ids: impl IntoIterator<Item = i32>) -> String {
        let mut labels = ids.into_iter().map(|id| match self.state(id) {
            BrokerState::Active => id.to_string(),
            state => format!("{id} ({state})"),
        });
        let text = labels.join(", ");
        if text.is_empty() { "nobody".to_owned() } else { text }
    }

    /// Each replica of a partition, with the status of its directory.
    #[inline(always)]
    pub(crate) fn dir_statuses(
        &self,
        view: &PartitionView<'_>,
    ) -> impl Iterator<Item = (i32, DirectoryStatus)> {
        let replicas = view.replicas.iter().zip(view.directories.iter());
        replicas.map(
            #[inline(always)]
            |(broker, id)| (broker, self.directory_status(broker, id)),
        )
    }

    /// A bit for each status but `Online` that the directory of a replica has.
    #[inline(always)]
    pub(crate) fn faulty_dir_bits(&self, view: &PartitionView<'_>) -> u8 {
        let Directories::Listed(ids) = view.directories else { return 0 };
        let mut ids = ids.iter();
        let mut bits = 0;
        for broker in view.replicas {
            let Some(id) = ids.next() else { break };
            bits |= 1 << self.directory_status(broker, id) as u8;
        }
        bits & !(1 << DirectoryStatus::Online as u8)
    }

    #[inline(always)]
    fn directory_status(&self, broker: i32, id: Uuid) -> DirectoryStatus {
        match id {
            _ if !id.is_reserved() => {}
            Uuid::ZERO | Uuid::UNASSIGNED => return DirectoryStatus::Online,
            Uuid::LOST => return DirectoryStatus::Lost,
            _ => {}
        }
        let owner = self.directory_owners.get(&id);
        if owner == Some(&broker) {
            return DirectoryStatus::Online;
        }

        // Kafka: if a broker registers no directories, any directory counts as online.
        let Some(info) = self.by_id.get(broker) else { return DirectoryStatus::Online };
        if info.directories.is_empty() {
            return DirectoryStatus::Online;
        }

        match owner {
            Some(_) if info.directories.contains(&id) => DirectoryStatus::Online,
            Some(_) => DirectoryStatus::OnOtherBroker,
            None if info.has_reported_failure => DirectoryStatus::Failed,
            None => DirectoryStatus::Removed,
        }
    }
}

/// Whether a log directory has failed since the broker registered.
// Kafka: ReplicationControlManager.handleDirectoriesOffline is the only writer of a change to the
// directories of a registration.
pub(crate) fn has_reported_failure(broker: &Broker) -> bool {
    broker.log_dirs_record != broker.registration
}
