//! What the loss of some parts costs a cluster: the difference between what it serves with them and
//! without them.
//!
//! Both sides begin with the [`Outcome`](super::Outcome) of a start, so a node that does not come
//! up takes nothing over, and a replica that lacks messages is no good leader.

mod assumptions;
mod component;
mod possible_harm;
mod quorum;
mod readiness;
mod service;

pub use assumptions::OutageAssumptions;
pub(crate) use assumptions::PossibleHarm;
pub use component::{Component, FailedComponents};
pub use quorum::RemainingVoters;
pub use readiness::Readiness;
pub use service::ServingCluster;

use crate::base::broker_map::BrokerMap;
use crate::base::caveat::FILES_ARE_IN_USE;
use crate::base::text::{join_and, join_with_noun};
use crate::image::{BrokerList, Partition, Topic};
use crate::model::availability::{LeaderCandidates, workable_min_isrs};
use crate::model::effective_configs::{Config, ConfigSource};
use crate::model::nodes::quorum_routes::Contact;
use foldhash::HashMap;
use itertools::Itertools as _;
use rayon::prelude::*;
use serde::Serialize;
use service::{LedIsr, Placement, Service};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A real quorum has a handful, but a record can list so many that trying each would never end.
const MAX_VOTERS: usize = 32;

/// How a partition is affected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Impact {
    /// A replica leads that is out of sync, or whose disk lacks messages. Records that only the
    /// others had are lost.
    #[serde(rename = "loss")]
    UncleanElection,
    /// No replica can lead, so it can be neither written nor read.
    NoLeader,
    /// It is already offline, and loses all the complete replicas that it is waiting for.
    #[serde(rename = "last-copy")]
    LosesLastReplica,
    /// It loses a stopped replica that may have messages which its leader lacks.
    PossibleLoss,
    /// It has a leader, but fewer in-sync replicas than min.insync.replicas: producers with
    /// acks=all are rejected.
    UnderMinIsr,
    /// Its min.insync.replicas was not seen, and may be more than the in-sync replicas that it is
    /// left with. Listed only if the outage does no other harm, and not counted among the impacts.
    PossiblyUnderMinIsr,
}

/// An affected partition.
#[derive(Clone, Copy, Debug)]
pub struct AffectedPartition<'a> {
    /// Its topic.
    pub topic: &'a Arc<Topic>,
    /// Its state before the failure.
    pub partition: &'a Partition,
    /// The worst effect.
    pub impact: Impact,
    /// The leader after the failure.
    pub leader_after: Option<i32>,
    /// The effective min.insync.replicas, and its source.
    pub min_isr: (i32, ConfigSource),
}

/// The outcome of a partition's leader election after the failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionOutcome {
    /// The leader after the failure.
    pub leader: Option<i32>,
    /// Whether that leader lacks records.
    pub is_unclean: bool,
    /// The ISR after the failure, in replica order.
    pub isr: Vec<i32>,
    /// The replicas that could lead.
    pub candidates: LeaderCandidates,
    /// The replicas that are down and lack records, if an unclean election would take the first
    /// that is back.
    pub unclean_on_return: Vec<i32>,
}

/// A cluster without some of its parts.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Outage<'a> {
    #[serde(skip)]
    pub(crate) cluster: Arc<ServingCluster<'a>>,
    /// What fails.
    pub failed: FailedComponents,
    /// The nodes among them that may not start again, because of a problem that `audit` shows.
    pub cannot_restart: Vec<i32>,
    /// The brokers among them whose restart would move groups or transactional IDs to partitions
    /// that lack their state, because an internal topic was expanded.
    pub would_move_coordinators: Vec<i32>,
    /// The other nodes that could lose contact with the quorum, going by their server.properties.
    /// Such a broker is fenced, which the counts of partitions leave out.
    pub could_be_cut_off: Vec<i32>,
    /// The settings that are to blame for that.
    #[serde(skip)]
    pub(crate) cut_off_by: BTreeSet<&'static str>,
    /// How many partitions lose a replica.
    #[serde(rename = "touched")]
    pub partitions_losing_replica: u64,
    /// How many of these were already offline.
    pub already_offline: u64,
    /// How many partitions are affected in each way. An impact without partitions is left out.
    #[serde(rename = "impacts")]
    pub counts_by_impact: BTreeMap<Impact, u64>,
    /// How many partitions each broker takes over. Empty if the quorum is lost.
    #[cfg_attr(test, schemars(with = "BTreeMap<String, u64>"))]
    pub new_leaders_by_broker: BTreeMap<i32, u64>,
    /// Affected partitions, worst first, then by topic and number. A leader change alone does not
    /// count.
    #[serde(skip)]
    pub affected_partitions: Vec<AffectedPartition<'a>>,
    /// What becomes of the quorum.
    #[serde(rename = "voters")]
    pub quorum: RemainingVoters,
    /// What the files do not show, and what could make the outage worse.
    #[serde(rename = "assumes")]
    pub assumptions: OutageAssumptions,
    /// The partitions for which an unseen min.insync.replicas decides whether writes go on.
    #[serde(skip)]
    possibly_under_min_isr: Vec<AffectedPartition<'a>>,
    /// Whether each small ISR that it leaves rejects writes. Millions of partitions share a few.
    #[serde(skip)]
    refusals: HashMap<LedIsr, Config<bool>>,
    /// How many partitions without a leader are harmed if unclean elections are enabled after all.
    #[serde(skip)]
    harmed_if_unclean: u64,
    /// Whether it would do harm if a failed log directory had its broker's metadata log.
    #[serde(skip)]
    is_harmful_if_halted: bool,
}

impl<'a> Outage<'a> {
    /// Simulates the loss of `failed`.
    pub fn simulate(cluster: &Arc<ServingCluster<'a>>, failed: FailedComponents) -> Self {
        let if_halted = failed.with_halted_brokers(cluster.image);
        let mut outage = Self::simulate_each(cluster, &[failed]).remove(0);
        if let Some(failed) = if_halted {
            let halted = Self::simulate(cluster, failed);
            outage.is_harmful_if_halted = halted.is_harmful() || !halted.possible_harm().is_empty();
        }
        outage
    }

    /// Simulates each of several losses separately, in a single pass over the partitions.
    pub fn simulate_each(cluster: &Arc<ServingCluster<'a>>, all: &[FailedComponents]) -> Vec<Self> {
        Self::simulate_for_topics(cluster, all, cluster.image.topics().iter().collect())
    }

    /// Like [`Self::simulate_each`], for those who ask only what is certain to be harmed. Healthy
    /// topics may be missing from the other counts and from the assumptions.
    pub fn find_harm_of_each(
        cluster: &Arc<ServingCluster<'a>>,
        all: &[FailedComponents],
    ) -> Vec<Self> {
        let mut topics: Vec<_> = cluster.image.topics().iter().collect();
        if all.iter().all(|failed| failed.brokers.union(&failed.disk_owners).count() <= 1) {
            let fragile = topics.into_par_iter().filter(|it| !cluster.can_lose_any_broker(it));
            topics = fragile.collect();
        }
        Self::simulate_for_topics(cluster, all, topics)
    }

    fn simulate_for_topics(
        cluster: &Arc<ServingCluster<'a>>,
        all: &[FailedComponents],
        mut topics: Vec<&'a Arc<Topic>>,
    ) -> Vec<Self> {
        let unharmed: Vec<Self> = all.iter().map(|failed| Self::new(cluster, failed)).collect();
        topics.sort_by(|a, b| a.name().cmp(b.name()));

        let chunk_size = topics.len().div_ceil(rayon::current_num_threads()).max(1);
        let chunks = topics.par_chunks(chunk_size);
        let parts: Vec<_> =
            chunks.map(|topics| compare_topics(cluster, topics, unharmed.clone())).collect();

        let mut outages = unharmed;
        for part in parts {
            for (outage, more) in outages.iter_mut().zip(part) {
                outage.merge(more);
            }
        }
        for outage in outages.iter_mut().filter(|outage| outage.counts_by_impact.len() > 1) {
            outage.affected_partitions.sort_by_key(|affected| affected.impact);
        }
        outages
    }

    /// The initial value, before any partition is checked.
    fn new(cluster: &Arc<ServingCluster<'a>>, failed: &FailedComponents) -> Self {
        let failed = &failed.with_controllers_in_racks(cluster.configs);
        let nodes = failed.brokers.union(&failed.controllers).copied();
        let quorum = RemainingVoters::predict(cluster, failed);
        let assumptions = OutageAssumptions {
            highest_min_isr: None,
            healthy_voters: quorum.unconfirmed_voters_in_majority(),
            metadata_elsewhere: failed.brokers_that_may_halt.clone(),
            reach_other_voters: BTreeSet::new(),
        };
        let outdated = &cluster.readiness.with_old_coordinator_count;
        let mut outage = Self {
            cluster: Arc::clone(cluster),
            failed: failed.clone(),
            cannot_restart: nodes.filter(|id| cluster.readiness.may_not_restart(*id)).collect(),
            would_move_coordinators: outdated.intersection(&failed.brokers).copied().collect(),
            could_be_cut_off: Vec::new(),
            cut_off_by: BTreeSet::new(),
            partitions_losing_replica: 0,
            already_offline: 0,
            counts_by_impact: BTreeMap::new(),
            new_leaders_by_broker: BTreeMap::new(),
            affected_partitions: Vec::new(),
            quorum,
            assumptions,
            possibly_under_min_isr: Vec::new(),
            refusals: HashMap::default(),
            harmed_if_unclean: 0,
            is_harmful_if_halted: false,
        };
        outage.find_cut_off_nodes();
        outage
    }

    /// Any voter counts, because it may be the leader by the time it stops. Another controller
    /// counts only for the nodes that ask it who the leader is.
    fn find_cut_off_nodes(&mut self) {
        if self.failed.controllers.is_empty() || self.loses_quorum() {
            return;
        }
        let mut stopped = &self.failed.controllers | &self.failed.brokers;
        stopped.extend(&self.quorum.broken);

        let brokers = self.cluster.image.cluster().brokers().values();
        let mut nodes: BTreeSet<i32> = brokers.filter(|it| !it.fenced).map(|it| it.id).collect();
        nodes.extend(&self.quorum.remaining);
        let loses_voter = self.quorum.loses_voter();
        if !loses_voter {
            nodes.retain(|id| self.cluster.routes.bootstraps_from(*id, &self.failed.controllers));
        }

        for &node in nodes.difference(&stopped) {
            match self.cluster.routes.contact_without(node, &stopped) {
                Contact::Lost { key } => {
                    self.could_be_cut_off.push(node);
                    self.cut_off_by.insert(key);
                }
                Contact::Unknown
                    if loses_voter && !self.cluster.routes.voters().contains(&node) =>
                {
                    self.assumptions.reach_other_voters.insert(node);
                }
                Contact::Unknown | Contact::Kept => {}
            }
        }
    }

    /// What the loss of each voter means for the other nodes. Partitions are left out.
    pub(crate) fn of_each_voter(cluster: &Arc<ServingCluster<'a>>) -> BTreeMap<i32, Self> {
        let mut outages = BTreeMap::new();
        for voter in component::voter_ids(cluster.image).into_iter().take(MAX_VOTERS) {
            let failed = FailedComponents { controllers: [voter].into(), ..Default::default() };
            outages.insert(voter, Self::new(cluster, &failed));
        }
        outages
    }

    /// `broker 4 could be cut off from the quorum`, if any node could.
    pub(crate) fn describe_cut_off(&self) -> Option<String> {
        let ids = &self.could_be_cut_off;
        if ids.is_empty() {
            return None;
        }
        let has_voter = ids.iter().any(|id| self.quorum.all.contains(id));
        let nodes = join_with_noun(if has_voter { "node" } else { "broker" }, ids);
        Some(format!("{nodes} could be cut off from the quorum"))
    }

    /// What these outages of one cluster take for granted where they say that a controller can
    /// stop, as a clause. `None` if none of them says so.
    pub(crate) fn describe_quorum_assumptions<'o>(
        outages: impl IntoIterator<Item = &'o Self>,
    ) -> Option<String>
    where
        'a: 'o,
    {
        let mut harmless = Vec::from_iter(outages);
        harmless.retain(|it| {
            !it.failed.controllers.is_empty()
                && !it.loses_quorum()
                && it.could_be_cut_off.is_empty()
        });
        let has_files = harmless.first()?.cluster.routes.has_files();

        let mut clauses = Vec::new();
        if has_files {
            clauses.push(FILES_ARE_IN_USE.to_owned());
        }
        clauses.push("the other voters are healthy".to_owned());

        let unknown = harmless.iter().flat_map(|it| &it.assumptions.reach_other_voters);
        let unknown = Vec::from_iter(BTreeSet::from_iter(unknown));
        if !unknown.is_empty() {
            clauses.push(format!("{} can reach them", join_with_noun("broker", &unknown)));
        }
        Some(join_and(clauses))
    }

    /// Whether anything is taken for granted about how the nodes reach the remaining voters.
    pub(crate) fn rests_on_routes(&self) -> bool {
        self.cluster.routes.has_files() || !self.assumptions.reach_other_voters.is_empty()
    }

    /// Adds the partitions of later topics.
    fn merge(&mut self, other: Self) {
        self.partitions_losing_replica += other.partitions_losing_replica;
        self.already_offline += other.already_offline;
        self.harmed_if_unclean += other.harmed_if_unclean;
        for (impact, count) in other.counts_by_impact {
            *self.counts_by_impact.entry(impact).or_default() += count;
        }
        for (broker, count) in other.new_leaders_by_broker {
            *self.new_leaders_by_broker.entry(broker).or_default() += count;
        }
        self.affected_partitions.extend(other.affected_partitions);
        self.assumptions.merge(&other.assumptions);
        self.possibly_under_min_isr.extend(other.possibly_under_min_isr);
        self.refusals.extend(other.refusals);
    }

    /// Counts a partition that loses a replica. Returns the broker that takes it over, if any.
    fn add_difference(
        &mut self,
        topic: &'a Arc<Topic>,
        partition: &'a Partition,
        before: Service,
        after: Service,
    ) -> Option<i32> {
        self.partitions_losing_replica += 1;
        if partition.is_offline() {
            self.already_offline += 1;
        }

        // Without a quorum, who leads depends on how the nodes stop. A single controlled shutdown
        // hands its partitions over in time, but a crash does not.
        if self.loses_quorum() && after.leader.is_some() {
            return None;
        }

        let with_impact = |impact| AffectedPartition {
            topic,
            partition,
            impact,
            leader_after: after.leader,
            min_isr: after.min_isr,
        };
        if let Some(impact) = after.impact_since(before, partition) {
            *self.counts_by_impact.entry(impact).or_default() += 1;
            self.affected_partitions.push(with_impact(impact));
        } else if let Some(size) = after.min_isr_assumed_since(before) {
            self.assumptions.limit_min_isr(size);
            if self.may_refuse_writes(partition, after.leader, size) {
                self.possibly_under_min_isr.push(with_impact(Impact::PossiblyUnderMinIsr));
            }
        }

        if partition.is_offline() || after.leader == before.leader { None } else { after.leader }
    }

    /// Whether an unseen min.insync.replicas may be more than an ISR of this size.
    fn may_refuse_writes(
        &mut self,
        partition: &Partition,
        leader: Option<i32>,
        size: usize,
    ) -> bool {
        let Some(leader) = leader else { return false };
        let highest_min_isr = *workable_min_isrs(partition, self.cluster.image).end();
        if size >= highest_min_isr as usize {
            return false;
        }

        let isr = LedIsr { leader, size, highest_min_isr };
        let refuses = self.refusals.entry(isr).or_insert_with(|| self.cluster.refuses_writes(isr));
        refuses.known().is_none()
    }

    /// Whether the controllers are known to be left without a majority.
    pub(crate) fn loses_quorum(&self) -> bool {
        self.quorum.has_majority == Some(false)
    }

    /// The leader election of a partition, with all its candidates.
    pub fn predict_election(&self, topic: &Topic, partition: &'a Partition) -> ElectionOutcome {
        let image = self.cluster.image;
        let mut placement = Placement::for_topic(&self.cluster, topic);
        placement.load(partition);
        let mut lost_positions: Vec<usize> = (0..placement.replicas.len()).collect();
        lost_positions.retain(|position| placement.is_on(*position, &self.failed));
        placement.take_away(&lost_positions);
        let Service { leader, lacks_messages, .. } = placement.service();

        let left: BTreeSet<i32> = placement.remaining().map(|it| it.broker).collect();
        let active: BTreeSet<i32> = placement.acceptable_leaders().map(|it| it.broker).collect();
        let candidates = LeaderCandidates::with_failed_brokers(
            &image.partition_view(partition),
            self.cluster.is_elr_enabled,
            |id| active.contains(&id),
            |id| !left.contains(&id),
        );

        let mut isr: Vec<i32> = placement.in_sync().map(|it| it.broker).collect();
        // A leader elected from outside the ISR becomes its only member.
        if let Some(elected) = leader.filter(|id| !isr.contains(id)) {
            isr = vec![elected];
        }

        let mut unclean_on_return = Vec::new();
        if leader.is_none() && self.cluster.unclean_policy.is_enabled(topic) {
            unclean_on_return.extend(image.partition_view(partition).replicas.iter());
            unclean_on_return.retain(|id| !candidates.electable_once_active.contains(id));
        }
        ElectionOutcome { leader, is_unclean: lacks_messages, isr, candidates, unclean_on_return }
    }

    /// Whether a partition that loses its leader would get one that lacks messages, if the
    /// controllers' unseen configs enable unclean elections.
    pub(crate) fn may_elect_uncleanly(&self, affected: &AffectedPartition<'a>) -> bool {
        let AffectedPartition { topic, partition, impact, .. } = *affected;
        impact == Impact::NoLeader
            && self.cluster.unclean_policy.of_topic(topic).is_none()
            && !self.predict_election(topic, partition).candidates.out_of_sync_active.is_empty()
    }

    /// How many of the complete replicas that failed together are electable when they return.
    /// Brokers are fenced one at a time, and one that leaves while enough others are in sync no
    /// longer counts as complete.
    pub(crate) fn count_electable_on_return(
        &self,
        affected: &AffectedPartition<'_>,
        failed_complete_replicas: usize,
    ) -> usize {
        let wanted = usize::try_from(affected.min_isr.0).unwrap_or(1).max(1);
        failed_complete_replicas.min(if self.cluster.is_elr_enabled { wanted } else { 1 })
    }

    /// Whether partitions are harmed, the quorum is lost, or a node may be cut off or not return
    /// unharmed.
    pub fn is_harmful(&self) -> bool {
        !self.affected_partitions.is_empty()
            || !self.cannot_restart.is_empty()
            || !self.would_move_coordinators.is_empty()
            || !self.could_be_cut_off.is_empty()
            || self.loses_quorum()
            || self.quorum.is_at_risk()
    }

    /// The partitions that the answer is about: those that are harmed, or else those that may be.
    pub(crate) fn partitions_to_list(&self) -> &[AffectedPartition<'a>] {
        if self.is_harmful() { &self.affected_partitions } else { &self.possibly_under_min_isr }
    }

    /// Whether a failed broker is fenced already.
    pub(crate) fn includes_fenced_broker(&self) -> bool {
        self.failed.brokers.iter().any(|id| {
            self.cluster.image.cluster().brokers().get(id).is_some_and(|broker| broker.fenced)
        })
    }

    /// Whether brokers fail, and all of them are fenced already.
    pub(crate) fn has_only_fenced_brokers(&self) -> bool {
        let registered = self.cluster.image.cluster().brokers();
        let mut failed = self.failed.brokers.iter();
        !self.failed.brokers.is_empty()
            && failed.all(|id| registered.get(id).is_some_and(|broker| broker.fenced))
    }

    /// Whether the failed brokers run, and no harm is known from switching them off.
    pub(crate) fn may_be_safe_to_stop(&self) -> bool {
        !self.is_harmful() && !self.includes_fenced_broker()
    }
}

/// An outage that can take replicas from a broker.
struct BrokerOutage {
    /// Its position among the outages.
    index: usize,
    /// Whether the broker stops, rather than one of its log directories.
    is_whole_broker: bool,
}

/// Of a thousand brokers, only a few matter to a partition.
fn outages_by_broker(outages: &[Outage<'_>]) -> BrokerMap<Vec<BrokerOutage>> {
    let mut by_broker: BrokerMap<Vec<_>> = BrokerMap::default();
    for (index, Outage { failed, .. }) in outages.iter().enumerate() {
        for broker in failed.brokers.union(&failed.disk_owners) {
            let is_whole_broker = failed.brokers.contains(broker);
            by_broker.entry(*broker).push(BrokerOutage { index, is_whole_broker });
        }
    }
    by_broker
}

/// The one broker that these outages take replicas from, if there is no other.
fn find_only_broker(outages: &[Outage<'_>]) -> Option<i32> {
    let brokers = outages.iter().flat_map(|it| it.failed.brokers.union(&it.failed.disk_owners));
    brokers.copied().dedup().exactly_one().ok()
}

/// Adds to each outage how these topics fare without its parts.
fn compare_topics<'a>(
    cluster: &ServingCluster<'a>,
    topics: &[&'a Arc<Topic>],
    mut outages: Vec<Outage<'a>>,
) -> Vec<Outage<'a>> {
    let by_broker = outages_by_broker(&outages);
    // By outage and broker. Searching the sorted map of an outage for each partition is slow.
    let mut takeovers: HashMap<(usize, i32), u64> = HashMap::default();

    // For the current partition: the outages that take replicas away, and which ones each takes.
    let mut concerned: Vec<usize> = Vec::new();
    let mut lost_positions: Vec<Vec<usize>> = vec![Vec::new(); outages.len()];

    // Most partitions show without being decoded that they are not on one particular broker.
    let records = cluster.image.records();
    let only_broker = find_only_broker(&outages);
    let may_lose_replica = |partition: &&Partition| {
        only_broker.is_none_or(|id| records.is_broker_in_list(partition, BrokerList::Replicas, id))
    };

    for &topic in topics {
        if only_broker.is_none() {
            records.prefetch_partitions([topic.as_ref()]);
        }
        let mut placement = Placement::for_topic(cluster, topic);
        for partition in topic.partitions().iter().filter(may_lose_replica) {
            placement.load(partition);
            for (position, replica) in placement.replicas.iter().enumerate() {
                for &BrokerOutage { index, is_whole_broker } in
                    by_broker.get(replica.broker).into_iter().flatten()
                {
                    let failed = &outages[index].failed;
                    if !is_whole_broker && !placement.is_in_failed_directory(position, failed) {
                        continue;
                    }
                    if lost_positions[index].is_empty() {
                        concerned.push(index);
                    }
                    lost_positions[index].push(position);
                }
            }

            let before = placement.service();
            // The loss of a leader is harmful under either setting.
            let before_if_unclean =
                if before.leader.is_none() { placement.service_if_unclean() } else { None };
            for index in concerned.drain(..) {
                placement.take_away(&lost_positions[index]);
                lost_positions[index].clear();

                if let Some(before) = before_if_unclean
                    && let Some(after) = placement.service_if_unclean()
                    && after.impact_since(before, partition).is_some()
                {
                    outages[index].harmed_if_unclean += 1;
                }

                let after = placement.service();
                if let Some(broker) = outages[index].add_difference(topic, partition, before, after)
                {
                    *takeovers.entry((index, broker)).or_default() += 1;
                }
            }
        }
    }

    for ((index, broker), count) in takeovers {
        outages[index].new_leaders_by_broker.insert(broker, count);
    }
    outages
}
