//! The topics whose replicas have to start in order, because they allow unclean elections or the
//! files do not show whether they do. An unknown setting is not taken for the default.

use super::offsets_after_start;
use crate::base::ids::NodeId;
use crate::evidence::Cluster;
use crate::evidence::inventory::Inventory;
use crate::image::{Image, Partition, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::kafka::secrets::is_masked_or_from_provider;
use crate::model::availability::{Standings, UNCLEAN_ELECTION_KEY, UncleanElectionPolicy};
use crate::predict::take_inventory;
use rayon::prelude::*;
use std::collections::BTreeSet;

/// A topic for which an unclean election could choose a replica that is behind, if that is the
/// first to return.
// Kafka: ReplicationControlManager.handleBrokerUnfenced.
pub(crate) struct ExposedTopic<'a> {
    pub(crate) name: &'a str,
    /// False if the files do not show whether it allows unclean elections.
    pub(crate) is_setting_known: bool,
    /// The stopped brokers with such a replica. Never empty.
    pub(crate) behind: BTreeSet<NodeId>,
    /// For each partition that has to get a leader before those start, the brokers that may be it.
    pub(crate) complete_sets: BTreeSet<Vec<NodeId>>,
}

/// Looks at the partitions without a leader, or at all if there is a state `before_shutdown`. The
/// result is sorted by name.
pub(crate) fn find_exposed_topics<'a>(
    cluster: &'a Cluster,
    before_shutdown: Option<&Image>,
) -> Vec<ExposedTopic<'a>> {
    let image = cluster.best_node().state().image();
    if before_shutdown.is_none() && image.topics().partition_counts().offline == 0 {
        return Vec::new();
    }

    // Any voter can become the active controller, so the file of each one counts.
    let files = cluster.server_properties(&[]);
    let of_controllers = Vec::from_iter(files.iter().filter(|file| file.is_controller()));
    let is_hidden =
        of_controllers.iter().any(|it| is_masked_or_from_provider(it.get(UNCLEAN_ELECTION_KEY)));
    let has_all_files =
        !of_controllers.is_empty() && cluster.voters_without_config().is_empty() && !is_hidden;
    let policy = UncleanElectionPolicy::from_files(image, &files);
    let without_files = UncleanElectionPolicy::from_files(image, []);

    let mut topics = Vec::from_iter(image.topics().iter());
    topics.retain(|topic| {
        policy.is_enabled(topic) || !(has_all_files || without_files.is_setting_known(topic))
    });
    if topics.is_empty() {
        return Vec::new();
    }

    let search = Search::new(cluster, before_shutdown);
    let exposed = topics.into_par_iter().map(|it| search.check_topic(it, policy.is_enabled(it)));
    let mut exposed: Vec<_> = exposed.filter(|topic| !topic.behind.is_empty()).collect();
    exposed.sort_unstable_by_key(|topic| topic.name);
    exposed
}

struct Search<'a> {
    inventory: Inventory<'a>,
    /// The brokers whose files say anything about their replicas.
    shown: BTreeSet<i32>,
    before_shutdown: Option<&'a Image>,
    is_elr_enabled: bool,
}

impl<'a> Search<'a> {
    fn new(cluster: &'a Cluster, before_shutdown: Option<&'a Image>) -> Self {
        let inventory = take_inventory(cluster);
        let brokers = inventory.brokers.values().filter(|broker| broker.shows_replicas());
        let shown = brokers.map(|broker| broker.id).collect();
        let is_elr_enabled = inventory.image.features().level(ELR_VERSION) > 0;
        Self { inventory, shown, before_shutdown, is_elr_enabled }
    }

    fn check_topic<'t>(&self, topic: &'t Topic, is_setting_known: bool) -> ExposedTopic<'t> {
        let image = self.inventory.image;
        let mut behind = BTreeSet::new();
        let mut complete_sets = BTreeSet::new();
        for partition in topic.partitions() {
            if !partition.is_offline() && self.before_shutdown.is_none() {
                continue;
            }

            let lacking = self.find_behind(topic, partition);
            behind.extend(lacking.iter().copied().filter(|&id| self.is_stopped(id)).map(NodeId));
            if !lacking.is_empty() || is_setting_known {
                let replicas = image.partition_view(partition).replicas.iter();
                let complete = replicas.filter(|id| !lacking.contains(id));
                complete_sets.insert(complete.map(NodeId).collect());
            }
        }
        ExposedTopic { name: topic.name(), is_setting_known, behind, complete_sets }
    }

    /// The last brokers of a shutdown cannot record it.
    fn is_stopped(&self, id: i32) -> bool {
        let registration = self.inventory.image.cluster().brokers().get(&id);
        self.before_shutdown.is_some() || registration.is_none_or(|broker| broker.fenced)
    }

    /// The simulation of a start covers the replicas that can lead without an unclean election.
    fn find_behind(&self, topic: &Topic, partition: &Partition) -> BTreeSet<i32> {
        let image = self.inventory.image;
        let mut brokers = self.unelectable_replicas(image, partition);
        if brokers.is_empty() {
            return brokers;
        }

        let mut lacking = BTreeSet::new();
        let mut has_unread = true;
        if image.partition_view(partition).replicas.iter().any(|id| self.shown.contains(&id)) {
            let assessment = self.inventory.assess(topic.name(), topic.id(), partition.id());
            let existing = assessment.existing();
            has_unread = assessment.replicas.iter().any(|replica| replica.is_unknown());
            for replica in assessment.replicas.iter().filter(|replica| !replica.is_unknown()) {
                let held = replica.copy.as_ref().map(offsets_after_start).unwrap_or_default();
                if !existing.without(&held).is_empty() {
                    lacking.insert(replica.broker);
                }
            }
        }

        // Without all the files, only the ISR shows who is behind. A shutdown empties it.
        if has_unread {
            let earlier = self.before_shutdown.unwrap_or(image);
            let topic = earlier.topics().by_id(topic.id());
            if let Some(partition) = topic.and_then(|topic| topic.partition(partition.id())) {
                lacking.extend(self.unelectable_replicas(earlier, partition));
            }
        }
        brokers.retain(|id| lacking.contains(id));
        brokers
    }

    /// Empty if no replica is electable, since none is then known to be ahead of the others.
    fn unelectable_replicas(&self, image: &Image, partition: &Partition) -> BTreeSet<i32> {
        let view = image.partition_view(partition);
        let standings = Standings::new(&view, self.is_elr_enabled);
        let is_electable = |id: i32| standings.of(id).is_electable(false);
        if !view.replicas.iter().any(is_electable) {
            return BTreeSet::new();
        }
        view.replicas.iter().filter(|&id| !is_electable(id)).collect()
    }
}
