//! Why a partition has no leader.

use super::{LeaderCandidates, is_directory_online};
use crate::base::ids::Uuid;
use crate::base::text::join_and;
use crate::image::{Image, Partition};
use crate::kafka::features::ELR_VERSION;
use crate::model::nodes::BrokerPhase;
use std::collections::BTreeMap;
use std::fmt;

/// What keeps a partition offline. That depends on who has all its records, not on who led it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum OfflineCause {
    /// This broker could lead.
    NotElected(i32),
    /// The brokers with all records by id, each with why it cannot lead: `is down`.
    ReplicasAway(BTreeMap<i32, &'static str>),
    NoCompleteReplica {
        last_known_leader: Option<i32>,
    },
}

impl OfflineCause {
    /// `None` if the partition has a leader.
    // Kafka: ReplicationControlManager's LeaderAcceptor.
    pub(crate) fn find(partition: &Partition, image: &Image) -> Option<Self> {
        if !partition.is_offline() {
            return None;
        }

        let view = image.partition_view(partition);
        let mut away = BTreeMap::new();
        for (id, directory) in view.replicas.iter().zip(view.directories.iter()) {
            if let Some(absence) = describe_absence(id, image) {
                away.insert(id, absence);
            } else if has_lost_directory(id, directory, image) {
                away.insert(id, "has lost the log directory");
            }
        }

        let is_elr_enabled = image.features().level(ELR_VERSION) > 0;
        let candidates = LeaderCandidates::new(&view, is_elr_enabled, |id| !away.contains_key(&id));
        if let Some(first) = candidates.electable.first() {
            return Some(Self::NotElected(*first));
        }
        if candidates.electable_once_active.is_empty() {
            return Some(Self::NoCompleteReplica {
                last_known_leader: candidates.last_known_leader,
            });
        }

        let awaited =
            candidates.electable_once_active.iter().filter_map(|id| away.remove_entry(id));
        Some(Self::ReplicasAway(awaited.collect()))
    }
}

/// Why a broker cannot lead anything, as the rest of a sentence. `None` if it can.
pub(crate) fn describe_absence(broker: i32, image: &Image) -> Option<&'static str> {
    let Some(broker) = image.cluster().brokers().get(&broker) else {
        return Some("is no longer registered");
    };
    match BrokerPhase::if_known(broker, image)? {
        BrokerPhase::Up => None,
        BrokerPhase::ShuttingDown => Some("is shutting down"),
        BrokerPhase::StoppedCleanly => Some("has shut down"),
        BrokerPhase::Down => Some("is down"),
        BrokerPhase::Starting => Some("is starting"),
    }
}

pub(crate) fn has_lost_directory(broker: i32, directory: Uuid, image: &Image) -> bool {
    let view = image.cluster().brokers().get(&broker).and_then(|it| image.broker_view(it));
    !is_directory_online(directory, view.iter().flat_map(|view| view.log_dirs.iter()))
}

/// What follows "offline, because": `broker 3 is down`.
impl fmt::Display for OfflineCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotElected(id) => {
                write!(f, "no controller has elected broker {id}, which can lead")
            }
            Self::ReplicasAway(brokers) => {
                f.write_str(&join_and(brokers.iter().map(|(id, why)| format!("broker {id} {why}"))))
            }
            Self::NoCompleteReplica { last_known_leader } => {
                f.write_str("no replica is known to have all records")?;
                last_known_leader.map_or(Ok(()), |id| write!(f, "; broker {id} led last"))
            }
        }
    }
}
