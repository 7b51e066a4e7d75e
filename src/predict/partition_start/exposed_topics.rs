//! The topics whose replicas have to start in order, because they allow unclean elections or the
//! files do not show whether they do. An unknown setting is not taken for the default.

use super::election::was_stopped_cleanly;
use super::offsets_after_start;
use super::unclean_setting::unclean_policy_on_start;
use crate::base::ids::NodeId;
use crate::evidence::inventory::Inventory;
use crate::evidence::{Cluster, RunState};
use crate::image::{Image, Partition, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::model::availability::Standings;
use crate::predict::take_inventory;
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// A topic for which an unclean election could choose a replica that is behind, if that is the
/// first to return.
// Kafka: ReplicationControlManager.handleBrokerUnfenced.
pub(crate) struct ExposedTopic<'a> {
    pub(crate) name: &'a str,
    /// False if the files do not show whether it allows unclean elections.
    pub(crate) is_setting_known: bool,
    /// Set if this is about the partitions that this broker leads in the metadata. A power cut
    /// leaves no record, so it may be down.
    pub(crate) leader: Option<NodeId>,
    /// The stopped brokers with such a replica. Empty only if a partition is `contested`.
    pub(crate) behind: BTreeSet<NodeId>,
    /// The offline partitions with such a replica on a running broker, each with the stopped brokers
    /// that have more. The active controller has not elected it, but the next one may.
    pub(crate) contested: Vec<(i32, Vec<NodeId>)>,
    /// For each partition that has to get a leader before those start, the brokers that may be it.
    pub(crate) complete_sets: BTreeSet<Vec<NodeId>>,
}

/// Looks at every partition whose leader is not known to run. The result is sorted by name, and
/// has a topic once for each of its leaders.
pub(crate) fn find_exposed_topics<'a>(
    cluster: &'a Cluster,
    before_shutdown: Option<&Image>,
) -> Vec<ExposedTopic<'a>> {
    let image = cluster.best_node().state().image();
    let counts = image.topics().partition_counts();
    if before_shutdown.is_none() && counts.offline == 0 && counts.under_replicated == 0 {
        return Vec::new();
    }

    let policy = unclean_policy_on_start(cluster, image);
    let mut topics = Vec::from_iter(image.topics().iter().map(|it| (it, policy.of_topic(it))));
    topics.retain(|(_, setting)| *setting != Some(false));
    if topics.is_empty() {
        return Vec::new();
    }

    let search = Search::new(cluster, before_shutdown);
    let exposed = topics
        .into_par_iter()
        .flat_map_iter(|(topic, setting)| search.check_topic(topic, setting.is_some()));
    let mut exposed: Vec<_> =
        exposed.filter(|topic| !topic.behind.is_empty() || !topic.contested.is_empty()).collect();
    exposed.sort_unstable_by_key(|topic| (topic.name, topic.leader));
    exposed
}

struct Search<'a> {
    inventory: Inventory<'a>,
    /// The brokers whose files say anything about their replicas.
    shown: BTreeSet<i32>,
    before_shutdown: Option<&'a Image>,
    is_elr_enabled: bool,
    /// Whether the metadata is that of a running node, and so has fenced any leader that is down.
    is_metadata_live: bool,
    has_several_voters: bool,
}

impl<'a> Search<'a> {
    fn new(cluster: &'a Cluster, before_shutdown: Option<&'a Image>) -> Self {
        let inventory = take_inventory(cluster);
        let brokers = inventory.brokers.values().filter(|broker| broker.shows_replicas());
        let shown = brokers.map(|broker| broker.id).collect();
        let is_elr_enabled = inventory.image.features().level(ELR_VERSION) > 0;
        let is_metadata_live = cluster.best_node().is_running();
        let has_several_voters = cluster.voters().ids.len() > 1;
        Self {
            inventory,
            shown,
            before_shutdown,
            is_elr_enabled,
            is_metadata_live,
            has_several_voters,
        }
    }

    fn check_topic<'t>(&self, topic: &'t Topic, is_setting_known: bool) -> Vec<ExposedTopic<'t>> {
        let image = self.inventory.image;
        let mut by_leader = BTreeMap::new();
        for partition in topic.partitions() {
            let mut leader = None;
            if !partition.is_offline() && self.before_shutdown.is_none() {
                // The simulation and the proof of a single start cover a setting that is known.
                let is_in_sync = partition.isr_count() == partition.replica_count();
                if is_setting_known || is_in_sync || self.is_known_to_run(partition.leader().0) {
                    continue;
                }
                leader = Some(partition.leader());
            }

            let exposed = by_leader.entry(leader).or_insert_with(|| ExposedTopic {
                name: topic.name(),
                is_setting_known,
                leader,
                behind: BTreeSet::new(),
                contested: Vec::new(),
                complete_sets: BTreeSet::new(),
            });
            let lacking = self.find_behind(topic, partition);
            let stopped = lacking.iter().filter(|&&id| leader.is_some() || self.is_stopped(id));
            exposed.behind.extend(stopped.copied().map(NodeId));
            if !is_setting_known {
                exposed.contested.extend(self.find_contested(partition, &lacking));
            }
            if !lacking.is_empty() || is_setting_known {
                let replicas = image.partition_view(partition).replicas.iter();
                let complete = replicas.filter(|id| !lacking.contains(id));
                exposed.complete_sets.insert(complete.map(NodeId).collect());
            }
        }
        by_leader.into_values().collect()
    }

    /// Without the files of these brokers, their start gets a check in any case.
    fn find_contested(
        &self,
        partition: &Partition,
        lacking: &BTreeSet<i32>,
    ) -> Option<(i32, Vec<NodeId>)> {
        let is_candidate = |id: &i32| self.shown.contains(id) && !self.is_stopped(*id);
        if !self.has_several_voters || !partition.is_offline() || !lacking.iter().any(is_candidate)
        {
            return None;
        }

        let replicas = self.inventory.image.partition_view(partition).replicas.iter();
        let holders = replicas.filter(|id| !lacking.contains(id) && self.is_stopped(*id));
        Some((partition.id(), holders.map(NodeId).collect()))
    }

    fn is_known_to_run(&self, id: i32) -> bool {
        let files = self.inventory.brokers.get(&id);
        self.is_metadata_live || files.is_some_and(|it| it.run_state == RunState::Running)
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
        // A broker that has crashed leaves the ELR when it starts.
        let eligible = image.partition_view(partition).elr.iter();
        brokers
            .extend(eligible.filter(|&id| was_stopped_cleanly(&self.inventory, id) == Some(false)));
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
