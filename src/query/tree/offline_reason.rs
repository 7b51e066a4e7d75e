//! Why a partition is offline.

use super::{Node, Tree};
use crate::base::text::join_and;
use crate::kafka::features::ELR_VERSION;
use crate::model::availability::LeaderCandidates;

impl Tree<'_> {
    /// Why a partition has no leader, and who could lead it.
    pub(crate) fn offline_reason(&self, node: &Node) -> Option<String> {
        let object = self.object(node)?;
        let image = self.state().image();
        let view = object
            .partition()
            .filter(|partition| partition.is_offline())
            .and(object.partition_view())?;
        let brokers = image.cluster().brokers();
        let is_active = |id| {
            brokers.get(&id).is_some_and(|broker| !broker.fenced && !broker.in_controlled_shutdown)
        };
        let candidates =
            LeaderCandidates::new(view, image.features().level(ELR_VERSION) > 0, is_active);
        let LeaderCandidates { electable, electable_once_active, last_known_leader, .. } =
            candidates;
        Some(match (electable.as_slice(), electable_once_active.as_slice(), last_known_leader) {
            ([first, ..], ..) => {
                format!("broker {first} can lead, but no controller has elected it")
            }
            (_, [], Some(last)) => {
                format!("no replica is known to have all records; broker {last} led last")
            }
            (_, [], None) => "no replica is known to have all records".to_owned(),
            (_, down, _) => {
                format!("the replicas that may lead are down: broker {}", join_and(down))
            }
        })
    }
}
