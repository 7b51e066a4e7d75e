//! What a stop costs a running cluster, according to the simulation behind `whatif`.

use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix};
use crate::base::text::{Thousands, counted};
use crate::diagnosis::{Diagnosis, Situation, backup_fix};
use crate::evidence::Cluster;
use crate::image::Image;
use crate::log::ServerProperties;
use crate::predict::outage::{
    AffectedPartition, Component, FailedComponents, Impact, Outage, Readiness, ServingCluster,
};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

/// Nodes that go down, and what has happened before that.
#[derive(Clone, Default)]
pub(in crate::plan) struct Interruption {
    pub(in crate::plan) nodes: BTreeSet<i32>,
    /// Whether each node is back in sync before the next one goes down.
    pub(in crate::plan) is_rolling: bool,
    /// Whether they may not return, so that it matters which messages only they have.
    pub(in crate::plan) may_last: bool,
    /// Whether their replicas have been moved away by then.
    pub(in crate::plan) is_drained: bool,
    /// The nodes that are down or behind now, and have caught up by then.
    pub(in crate::plan) caught_up: BTreeSet<i32>,
    /// The nodes that have been restarted by then, so that their addresses may be others than now.
    pub(in crate::plan) restarted: BTreeSet<i32>,
}

impl Interruption {
    /// These nodes are down together, for an unknown time.
    pub(in crate::plan) fn of(nodes: &[NodeId]) -> Self {
        Self { nodes: nodes.iter().map(|id| id.0).collect(), may_last: true, ..Self::default() }
    }
}

/// How much harm is done. An earlier field outweighs the later ones.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Harm {
    lossy_partitions: u64,
    lost_quorums: u64,
    offline_partitions: u64,
    /// Partitions that reject writes, and nodes that are cut off.
    others: u64,
}

impl Harm {
    fn add(&mut self, other: Self) {
        self.lossy_partitions += other.lossy_partitions;
        self.lost_quorums += other.lost_quorums;
        self.offline_partitions += other.offline_partitions;
        self.others += other.others;
    }
}

/// The price of an [`Interruption`].
#[derive(Default)]
pub(in crate::plan) struct Cost<'a> {
    pub(super) harm: Harm,
    /// The worst effect as a clause, such as `orders-0 would go offline`. `None` if there is none.
    pub(in crate::plan) effect: Option<String>,
    /// Whether it also loses messages if the controllers' unseen configs enable unclean elections.
    pub(super) is_lossy_if_unclean: bool,
    /// The nodes that are down when it happens.
    pub(super) culprits: Vec<i32>,
    /// The partitions that lose messages, by topic name and number.
    pub(super) lossy_partitions: BTreeSet<(&'a str, i32)>,
    /// Their present leaders, which have those messages.
    pub(super) lossy_leaders: BTreeSet<NodeId>,
    /// The voters that are down, and the replicas that are out of sync, where they are missed.
    pub(super) missed_nodes: BTreeSet<i32>,
}

impl Cost<'_> {
    /// The backup of the messages that would be lost, if there are any.
    pub(super) fn backup(&self) -> Option<Fix> {
        if self.lossy_partitions.is_empty() {
            return None;
        }
        let leaders = Vec::from_iter(self.lossy_leaders.iter().copied());
        let reason = ". No other replica has the latest messages";
        Some(backup_fix(&self.lossy_partitions, leaders, reason))
    }
}

type OutagesByNode<'a> = BTreeMap<i32, Outage<'a>>;

/// Predicts the effect of stopping nodes.
pub(in crate::plan) struct WhatIf<'a> {
    image: &'a Image,
    files: &'a [ServerProperties],
    readiness: Readiness,
    /// The topics for which the first steps disable unclean elections.
    protected_topics: BTreeSet<&'a str>,
    /// By the nodes that have caught up. One pass over the partitions does for all single nodes.
    single_outages: RefCell<BTreeMap<BTreeSet<i32>, Rc<OutagesByNode<'a>>>>,
}

impl<'a> WhatIf<'a> {
    /// Returns `None` if there is no quorum to keep. Without a leader, only the repair brings one
    /// back. After a split brain, each minute adds to the loss.
    pub(in crate::plan) fn with_quorum_to_keep(
        cluster: &Cluster,
        diagnosis: &'a Diagnosis,
        files: &'a [ServerProperties],
    ) -> Option<Self> {
        if matches!(diagnosis.situation, Situation::NoLeader { .. })
            || diagnosis.has_code(Code::SplitBrain)
            || diagnosis.has_code(Code::ReformattedVoter)
        {
            return None;
        }

        let fixes = diagnosis.actionable_causes().flat_map(|cause| &cause.problem.fixes);
        let mut whatif = Self {
            image: diagnosis.audited_state.image(),
            files,
            readiness: Readiness::before_any_start(cluster, &diagnosis.outcome, &[]),
            protected_topics: fixes.flat_map(Fix::protected_topics).map(String::as_str).collect(),
            single_outages: RefCell::default(),
        };
        // If nothing runs without the killed nodes, every stop comes after their start.
        if !whatif.may_have_majority() {
            whatif.readiness = Readiness::new(cluster, &diagnosis.outcome);
        }
        whatif.may_have_majority().then_some(whatif)
    }

    fn may_have_majority(&self) -> bool {
        self.serving(&BTreeSet::new()).has_majority() != Some(false)
    }

    /// Whether the voters are known to keep a leader while these nodes are down together.
    pub(super) fn keeps_quorum_without(&self, nodes: &BTreeSet<i32>) -> bool {
        let quorum = Outage::simulate(&self.serving(&BTreeSet::new()), self.resolve(nodes)).quorum;
        quorum.has_majority == Some(true) && !quorum.is_at_risk()
    }

    pub(in crate::plan) fn cost_of_stopping(&self, interruption: &Interruption) -> Cost<'a> {
        let Interruption { nodes, is_rolling, caught_up, .. } = interruption;
        if !is_rolling && nodes.len() > 1 {
            let outage = Outage::simulate(&self.serving(caught_up), self.resolve(nodes));
            return self.price(&outage, interruption);
        }

        let outages = self.single_outages(caught_up);
        let mut total = Cost::default();
        let mut worst = Harm::default();
        for outage in nodes.iter().filter_map(|id| outages.get(id)) {
            let cost = self.price(outage, interruption);
            if cost.harm > worst {
                worst = cost.harm;
                total.effect = cost.effect;
                total.culprits = cost.culprits;
            }
            total.harm.add(cost.harm);
            total.is_lossy_if_unclean |= cost.is_lossy_if_unclean;
            total.lossy_partitions.extend(cost.lossy_partitions);
            total.lossy_leaders.extend(cost.lossy_leaders);
            total.missed_nodes.extend(cost.missed_nodes);
        }
        total
    }

    fn serving(&self, caught_up: &BTreeSet<i32>) -> Arc<ServingCluster<'a>> {
        let readiness = self.readiness.after_catching_up(caught_up);
        ServingCluster::with_protected_topics(
            self.image,
            self.files,
            readiness,
            &self.protected_topics,
        )
    }

    /// The cluster does not miss a node that never joined it, so such a node is left out.
    fn resolve(&self, nodes: &BTreeSet<i32>) -> FailedComponents {
        let resolve = |parts: &[Component]| FailedComponents::resolve(self.image, &[], parts);
        let mut parts: Vec<Component> = nodes.iter().copied().map(Component::Node).collect();
        parts.retain(|part| resolve(std::slice::from_ref(part)).is_ok());
        resolve(&parts).unwrap_or_default()
    }

    fn single_outages(&self, caught_up: &BTreeSet<i32>) -> Rc<OutagesByNode<'a>> {
        let mut known = self.single_outages.borrow_mut();
        let outages = known.entry(caught_up.clone()).or_insert_with(|| {
            let cluster = self.image.cluster();
            let mut ids = BTreeSet::from_iter(cluster.brokers().keys().copied());
            ids.extend(cluster.controllers().keys().copied());
            ids.extend(self.image.quorum().voter_ids().iter().map(|id| id.0));

            let failures = Vec::from_iter(ids.iter().map(|&id| self.resolve(&[id].into())));
            let outages = Outage::find_harm_of_each(&self.serving(caught_up), &failures);
            Rc::new(ids.into_iter().zip(outages).collect())
        });
        Rc::clone(outages)
    }

    fn price(&self, outage: &Outage<'a>, interruption: &Interruption) -> Cost<'a> {
        let down = &outage.failed.brokers | &outage.failed.controllers;
        let mut cost = Cost { culprits: Vec::from_iter(down.iter().copied()), ..Cost::default() };
        if down.is_empty() {
            return cost;
        }

        // It does no harm for a while if a replica is away that serves no client now.
        let mut affected = Vec::from_iter(&outage.affected_partitions);
        affected.retain(|it| {
            interruption.may_last
                || !matches!(it.impact, Impact::LosesLastReplica | Impact::PossibleLoss)
        });
        if interruption.is_drained {
            affected.clear();
        }
        for partition in &affected {
            self.add_partition(&mut cost, partition);
        }
        cost.effect = describe_partitions(&affected);
        cost.is_lossy_if_unclean =
            affected.iter().any(|it| !it.partition.is_offline() && outage.may_elect_uncleanly(it));

        let is_at_risk = outage.quorum.is_at_risk() && interruption.restarted.is_empty();
        let mut cut_off = outage.could_be_cut_off.iter();
        if outage.loses_quorum() || is_at_risk {
            cost.harm.lost_quorums = 1;
            cost.effect = Some("the cluster would lose its quorum".to_owned());
            cost.missed_nodes.extend(&outage.quorum.broken);
        } else if cut_off
            .any(|id| !interruption.restarted.contains(id) && !interruption.nodes.contains(id))
        {
            cost.harm.others += 1;
            cost.effect = cost.effect.or_else(|| outage.describe_cut_off());
        }

        cost.missed_nodes.retain(|id| !down.contains(id));
        cost
    }

    fn add_partition(&self, cost: &mut Cost<'a>, affected: &AffectedPartition<'a>) {
        let AffectedPartition { topic, partition, impact, .. } = *affected;
        match impact {
            Impact::UncleanElection => cost.harm.lossy_partitions += 1,
            Impact::NoLeader | Impact::LosesLastReplica | Impact::PossibleLoss => {
                cost.harm.offline_partitions += 1
            }
            Impact::UnderMinIsr | Impact::PossiblyUnderMinIsr => cost.harm.others += 1,
        }
        // No replica catches up without a leader.
        if partition.is_offline() {
            return;
        }

        if impact == Impact::UncleanElection {
            cost.lossy_partitions.insert((topic.name(), partition.id()));
            cost.lossy_leaders.insert(partition.leader());
        }
        let view = self.image.partition_view(partition);
        for id in view.replicas.iter() {
            if !view.isr.contains(&id) || self.readiness.is_down(id) {
                cost.missed_nodes.insert(id);
            }
        }
    }

    /// Whether a node's files show that it does not run, although the metadata may have it up.
    pub(super) fn is_down(&self, id: i32) -> bool {
        self.readiness.is_down(id)
    }
}

/// What happens to the worst affected of these partitions, which come first.
fn describe_partitions(affected: &[&AffectedPartition<'_>]) -> Option<String> {
    let worst = affected.first()?;
    let mut names = format!("{}-{}", worst.topic.name(), worst.partition.id());
    let others = affected.iter().filter(|it| it.impact == worst.impact).count() as u64 - 1;
    if others > 0 {
        let others = counted(Thousands(others), "other partition", "other partitions");
        names += &format!(" and {others}");
    }

    let mut alike = affected.iter().filter(|it| it.impact == worst.impact);
    let are_offline = alike.all(|it| it.partition.is_offline());
    let its = if others > 0 { "their" } else { "its" };
    Some(match worst.impact {
        Impact::UncleanElection => format!("{names} would lose messages"),
        Impact::NoLeader if are_offline => format!("{names} would stay offline"),
        Impact::NoLeader => format!("{names} would go offline"),
        Impact::LosesLastReplica => format!("{names} would lose {its} last complete replica"),
        Impact::PossibleLoss => format!("{names} could lose messages"),
        Impact::UnderMinIsr => format!("{names} would reject writes with acks=all"),
        Impact::PossiblyUnderMinIsr => format!("{names} could reject writes with acks=all"),
    })
}
