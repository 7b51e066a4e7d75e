//! The single pass over all partitions, which runs the partition rules and counts replicas per broker.

use super::broker_map::BrokerMap;
use super::{BrokerState, Check, Context, DirectoryStatus, RULES, Rule, Violations};
use crate::base::text::Thousands;
use crate::image::{Partition, PartitionView, Topic};
use crate::kafka::levels;
use crate::model::Id;
use crate::model::analysis::{ConfigSource, LeaderCandidates, ReplicaSet};
use rayon::prelude::*;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The input of a partition rule.
#[derive(Debug)]
pub struct PartitionContext<'a> {
    /// Its per-broker counts are not filled in yet.
    pub context: &'a Context<'a>,
    pub topic: &'a Arc<Topic>,
    pub state: &'a Partition,
    /// The replica lists.
    pub view: PartitionView<'a>,
    /// The leader's effective min.insync.replicas, and its source.
    pub min_isr: (i32, ConfigSource),
    /// A bit for each `DirectoryStatus` that one of its replicas is in.
    directories: u8,
    missing_cause: OnceCell<MissingReplicaCause>,
}

/// Why replicas of a partition are missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MissingReplicaCause {
    /// No replica is missing.
    Nothing,
    /// Their brokers are down, which is reported as the cause.
    BrokerDown,
    /// Their brokers are unreachable because they registered another broker's address.
    SharedAddress,
    /// Their brokers have just started.
    CatchingUp,
    /// Their brokers are up.
    Other,
}

impl<'a> PartitionContext<'a> {
    /// `of_topic` is the topic's min.insync.replicas override, if any.
    #[inline(always)]
    pub(crate) fn new(
        context: &'a Context<'a>,
        topic: &'a Arc<Topic>,
        partition: &'a Partition,
        topic_min_isr: Option<i32>,
    ) -> Self {
        let mut checked = Self {
            context,
            topic,
            state: partition,
            min_isr: context.min_isr.resolve(topic_min_isr, partition.leader().0),
            view: context.image().records().partition(partition),
            directories: 0,
            missing_cause: OnceCell::new(),
        };
        checked.directories =
            context.brokers.replica_dirs(&checked.view).fold(0, |all, (_, status)| all | 1 << status as u8);
        checked
    }

    /// Why replicas or the leader are missing.
    #[inline]
    pub(crate) fn missing_cause(&self) -> MissingReplicaCause {
        if !self.state.is_offline() && !self.state.is_under_replicated() {
            return MissingReplicaCause::Nothing;
        }
        *self.missing_cause.get_or_init(|| {
            let brokers = &self.context.brokers;
            if self.state.is_offline() {
                let LeaderCandidates { ready, inactive: awaited, unclean, last_known } = self.candidates();
                let is_lossy = !unclean.is_empty() && self.context.unclean_elections.is_enabled(self.topic);
                let is_stuck = ready.is_empty() && !is_lossy && self.eligible_leader().is_none();
                let is_away = |id: i32| brokers.state(id) != BrokerState::Active;
                let waits = match awaited.is_empty() {
                    // Kafka elects the last known leader when it returns.
                    true if last_known.is_some_and(is_away) => true,
                    true => unclean.is_empty() && self.view.replicas.iter().any(is_away),
                    false => awaited.into_iter().any(is_away),
                };
                let waits = is_stuck && waits;
                return if waits { MissingReplicaCause::BrokerDown } else { MissingReplicaCause::Other };
            }
            let mut lacks = MissingReplicaCause::BrokerDown;
            // A broker in controlled shutdown is not a problem yet.
            let is_away = |id: i32| brokers.is_down(id) || brokers.state(id) == BrokerState::ShuttingDown;
            for id in self.out_of_sync().filter(|id| !is_away(*id)) {
                match brokers.shares_address(id) {
                    true => lacks = MissingReplicaCause::SharedAddress,
                    false if self.context.was_unfenced_after(id, self.topic.record()) => {
                        if !self.out_of_sync().any(is_away) {
                            lacks = MissingReplicaCause::CatchingUp;
                        }
                    }
                    false => return MissingReplicaCause::Other,
                }
            }
            lacks
        })
    }

    /// The replicas that are not in sync, without those that a reassignment adds.
    pub(crate) fn out_of_sync(&self) -> impl Iterator<Item = i32> {
        let (in_sync, adding) = (ReplicaSet::new(self.view.isr), ReplicaSet::new(self.view.adding));
        self.view.replicas.iter().filter(move |id| !in_sync.contains(*id) && !adding.contains(*id))
    }

    /// Whether the leader rejects producers with acks=all.
    pub(crate) fn is_read_only(&self) -> bool {
        !self.state.is_offline() && self.isr_count() < self.required_isr()
    }

    /// How many in-sync replicas the leader requires.
    // Kafka: Partition.effectiveMinIsr, which since 3.7 caps the minimum at the replica count.
    pub(crate) fn required_isr(&self) -> i32 {
        let clamps = self.context.brokers.max_metadata_version(self.state.leader().0) >= levels::CONTROLLERS_REGISTER;
        let replica_count = i32::try_from(self.state.replica_count()).unwrap_or(i32::MAX);
        if clamps { self.min_isr.0.min(replica_count) } else { self.min_isr.0 }
    }

    /// Whether any replica is in such a directory.
    pub(crate) fn has_replica_in(&self, directory: DirectoryStatus) -> bool {
        self.directories & 1 << directory as u8 != 0
    }

    /// The brokers whose replica is in such a directory.
    pub(crate) fn replicas_in(&self, directory: DirectoryStatus) -> impl Iterator<Item = i32> {
        self.context
            .brokers
            .replica_dirs(&self.view)
            .filter(move |(_, status)| *status == directory)
            .map(|(broker, _)| broker)
    }

    /// Describes min.insync.replicas and its source: `2 wanted by the topic`. The controller uses its own config, which
    /// may differ from the leader's.
    // Kafka: ReplicationControlManager.getTopicEffectiveMinIsr.
    pub(crate) fn describe_min_isr(&self) -> String {
        let (min, source) = self.min_isr;
        let text = format!("{min} wanted by {}", source.describe());
        let topic_min_isr = (source == ConfigSource::Topic).then_some(min);
        match self.context.min_isr.resolve(topic_min_isr, -1) {
            (other, source) if other != min => {
                format!("{text}; the controller uses {other}, from {}", source.describe())
            }
            _ => text,
        }
    }

    /// The replicas that could become leader.
    // Kafka: ReplicationControlManager's LeaderAcceptor also checks the directory.
    pub(crate) fn candidates(&self) -> LeaderCandidates {
        let gone = [DirectoryStatus::Lost, DirectoryStatus::Removed, DirectoryStatus::Foreign]
            .into_iter()
            .filter(|gone| self.has_replica_in(*gone));
        let without_disk: BTreeSet<i32> = gone.flat_map(|gone| self.replicas_in(gone)).collect();
        let active = |id| self.context.brokers.state(id) == BrokerState::Active && !without_disk.contains(&id);
        LeaderCandidates::new(&self.view, self.context.elr_enabled, active)
    }

    /// The replica that an unclean election would choose, if it is in the ELR and so has all committed records. Kafka
    /// consults the ELR only when the ISR is empty.
    pub(crate) fn eligible_leader(&self) -> Option<i32> {
        let first = self.candidates().unclean.first().copied();
        first.filter(|id| self.context.elr_enabled && ReplicaSet::new(self.view.elr).contains(*id))
    }

    /// How many replicas are in sync.
    pub(crate) fn isr_count(&self) -> i32 {
        i32::try_from(self.state.isr_count()).unwrap_or(i32::MAX)
    }
}

/// Counts of the partitions that reference a broker.
#[derive(Clone, Copy, Debug, Default)]
pub struct Placement<'a> {
    /// Partitions with a replica on it.
    pub replicas: u64,
    /// Partitions that have it in the ISR.
    pub in_sync: u64,
    /// Partitions that it leads.
    pub leads: u64,
    /// Partitions that have it in the ELR or last known ELR.
    pub eligible: u64,
    /// Partitions whose reassignment adds or removes it.
    pub moving: u64,
    /// The first partition that references it, by topic and number.
    pub first: Option<(&'a Topic, i32)>,
    /// Offline partitions that are waiting for it.
    pub offline: u64,
    /// The first of them.
    pub first_offline: Option<(&'a Topic, i32)>,
    /// Online partitions on which it is out of sync.
    pub out_of_sync: u64,
    /// Partitions that had an unclean election while it was down. It truncates them when it starts.
    pub truncated: u64,
    /// The first of them.
    pub first_truncated: Option<(&'a Topic, i32)>,
}

/// Partitions affected by brokers that are down or unreachable. Each counts once, however many brokers it lacks.
#[derive(Clone, Copy, Debug, Default)]
pub struct PartitionImpact {
    /// Partitions without a leader.
    pub offline: u64,
    /// Partitions that refuse producers with acks=all.
    pub read_only: u64,
    /// Online partitions with out-of-sync replicas, including `read_only`.
    pub out_of_sync: u64,
}

impl PartitionImpact {
    fn merge(&mut self, next: Self) {
        self.offline = self.offline.saturating_add(next.offline);
        self.read_only = self.read_only.saturating_add(next.read_only);
        self.out_of_sync = self.out_of_sync.saturating_add(next.out_of_sync);
    }

    fn add(&mut self, checked: &PartitionContext<'_>) {
        let counts = [
            (checked.state.is_offline(), &mut self.offline),
            (checked.is_read_only(), &mut self.read_only),
            (!checked.state.is_offline(), &mut self.out_of_sync),
        ];
        for (holds, count) in counts {
            *count = count.saturating_add(u64::from(holds));
        }
    }
}

impl<'a> Placement<'a> {
    /// Merges the counts from later partitions.
    fn merge(&mut self, next: Placement<'a>) {
        for (count, more) in [
            (&mut self.replicas, next.replicas),
            (&mut self.in_sync, next.in_sync),
            (&mut self.leads, next.leads),
            (&mut self.eligible, next.eligible),
            (&mut self.moving, next.moving),
            (&mut self.offline, next.offline),
            (&mut self.out_of_sync, next.out_of_sync),
            (&mut self.truncated, next.truncated),
        ] {
            *count = count.saturating_add(more);
        }
        self.first = self.first.or(next.first);
        self.first_offline = self.first_offline.or(next.first_offline);
        self.first_truncated = self.first_truncated.or(next.first_truncated);
    }

    /// Whether a partition may need this broker as its leader, or for records that other replicas lack.
    pub(crate) fn is_needed(&self) -> bool {
        self.in_sync > 0 || self.leads > 0 || self.eligible > 0
    }

    /// Formats the counts.
    pub(crate) fn describe(&self) -> String {
        let Some((topic, id)) = self.first else {
            return "it has no replicas".to_owned();
        };
        let count = |count: u64, detail: &str| (count > 0).then(|| format!("{} {detail}", Thousands(count)));
        let replicas = match self.replicas {
            1 => "replica",
            _ => "replicas",
        };
        let parts = [
            count(self.replicas, replicas),
            count(self.in_sync, "in sync"),
            count(self.leads, "leading"),
            count(self.eligible, "eligible to lead"),
            count(self.moving, "being moved"),
        ];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        format!("{}; the first of {}-{id}", parts.join(", "), topic.name())
    }
}

/// Counts for every broker that a partition references, registered or not.
pub(crate) type Placements<'a> = BTreeMap<i32, Placement<'a>>;

/// The result of the partition pass.
pub(crate) struct PartitionScan<'a> {
    pub(crate) placements: Placements<'a>,
    pub(crate) down_impact: PartitionImpact,
    pub(crate) shared_address_impact: PartitionImpact,
    pub(crate) offline: Vec<(&'a Arc<Topic>, &'a Partition)>,
    pub(crate) violations: Vec<Violations<'a>>,
}

/// Checks all partitions in parallel chunks of topics. Results are ordered by topic name.
pub(crate) fn scan<'a>(context: &Context<'a>, selected_rules: &[&'static Rule]) -> PartitionScan<'a> {
    /// Chunks per thread. Each chunk lists its own first violations of every rule.
    const CHUNKS_PER_THREAD: usize = 8;
    let image = context.image();
    let topics: Vec<&'a Arc<Topic>> = image.topics().sorted_by_name().collect();
    let parts = rayon::current_num_threads().saturating_mul(CHUNKS_PER_THREAD);
    let parts = topics
        .par_chunks(topics.len().div_ceil(parts).max(1))
        .map(|topics| scan_topics(context, selected_rules, topics));
    let parts: Vec<_> = parts.collect();
    let mut all =
        parts.into_iter().reduce(PartitionScan::merge).unwrap_or_else(|| scan_topics(context, selected_rules, &[]));
    for violations in &mut all.violations {
        violations.set_total(image.topics().partition_count() as u64);
    }
    all
}

fn scan_topics<'a>(
    context: &Context<'a>,
    selected_rules: &[&'static Rule],
    topics: &[&'a Arc<Topic>],
) -> PartitionScan<'a> {
    let mut violations = PARTITION_RULES
        .map(|(rule, _)| selected_rules.iter().any(|w| w.code == rule.code).then(|| context.new_violations(rule)));
    let mut counter = PlacementCounter::default();
    let (mut down, mut address) = (PartitionImpact::default(), PartitionImpact::default());
    let mut offline = Vec::new();
    let prefetch = |some: &&[&Arc<Topic>]| context.image().records().prefetch_partitions(some.iter().map(|t| &***t));
    for &topic in topics.chunks(16).inspect(prefetch).flatten() {
        let topic_min_isr = context.min_isr.topic_override(topic);
        for partition in topic.partitions() {
            let checked = &PartitionContext::new(context, topic, partition, topic_min_isr);
            for ((rule, is_violated), violations) in PARTITION_RULES.iter().zip(&mut violations) {
                if is_violated(checked) {
                    report(rule, checked, violations);
                }
            }
            counter.count(topic, &checked.view);
            let is_awaited = partition.is_offline()
                && !checked.candidates().inactive.is_empty()
                && checked.eligible_leader().is_none();
            match checked.missing_cause() {
                MissingReplicaCause::BrokerDown => down.add(checked),
                MissingReplicaCause::SharedAddress => address.add(checked),
                MissingReplicaCause::Other if partition.is_offline() => {
                    offline.push((topic, partition));
                    down.offline = down.offline.saturating_add(u64::from(is_awaited));
                }
                MissingReplicaCause::Nothing | MissingReplicaCause::CatchingUp | MissingReplicaCause::Other => {}
            }
            if checked.missing_cause() == MissingReplicaCause::BrokerDown || is_awaited {
                counter.count_missing(topic, checked);
            }
            if partition.is_recovering() {
                for broker in checked.out_of_sync().filter(|id| context.brokers.is_down(*id)) {
                    let placement = counter.0.entry(broker);
                    placement.truncated = placement.truncated.saturating_add(1);
                    placement.first_truncated.get_or_insert((topic, partition.id()));
                }
            }
        }
    }
    let violations = violations.into_iter().flatten().collect();
    PartitionScan {
        placements: counter.0.into_iter().collect(),
        down_impact: down,
        shared_address_impact: address,
        offline,
        violations,
    }
}

impl PartitionScan<'_> {
    /// Merges the result of the next chunk of topics.
    fn merge(mut self, next: Self) -> Self {
        for (broker, placement) in next.placements {
            self.placements.entry(broker).or_default().merge(placement);
        }
        self.down_impact.merge(next.down_impact);
        self.shared_address_impact.merge(next.shared_address_impact);
        self.offline.extend(next.offline);
        for (violations, more) in self.violations.iter_mut().zip(next.violations) {
            violations.merge(more);
        }
        self
    }
}

type Predicate = fn(&PartitionContext<'_>) -> bool;

/// The partition rules. Since this is a constant, their tests are compiled into the pass instead of being called.
const PARTITION_RULES: [(&Rule, Predicate); partition_rules::<0>().1] = partition_rules().0;

/// The first `N` partition rules, and how many there are.
#[allow(clippy::indexing_slicing, clippy::arithmetic_side_effects, reason = "evaluated by the compiler")]
const fn partition_rules<const N: usize>() -> ([(&'static Rule, Predicate); N], usize) {
    let (mut found, mut count, mut rest) = ([(RULES[0], (|_| false) as Predicate); N], 0, RULES);
    while let [rule, others @ ..] = rest {
        if let Check::Partitions { is_violated, .. } = rule.check {
            if count < N {
                found[count] = (rule, is_violated);
            }
            count += 1;
        }
        rest = others;
    }
    (found, count)
}

/// Adds a violation, if the rule is wanted.
#[inline(never)]
fn report(rule: &Rule, checked: &PartitionContext<'_>, violations: &mut Option<Violations<'_>>) {
    let (Check::Partitions { describe, categories: parts, .. }, Some(violations)) = (rule.check, violations) else {
        return;
    };
    let is_new = violations.add_lazy(|| {
        let (record, detail) = describe(checked);
        (Id::Partition(checked.topic.id(), checked.state.id()), Some(record), detail)
    });
    for (kind, _) in parts.iter().filter(|(_, holds)| is_new && holds(checked)) {
        violations.count_consequence(*kind);
    }
}

#[derive(Default)]
struct PlacementCounter<'a>(BrokerMap<Placement<'a>>);

impl<'a> PlacementCounter<'a> {
    /// Counts a partition against each broker that it is waiting for.
    fn count_missing(&mut self, topic: &'a Topic, checked: &PartitionContext<'_>) {
        let partition = (topic, checked.state.id());
        if checked.state.is_offline() {
            let awaited = checked.candidates().inactive;
            let awaited = if awaited.is_empty() { checked.view.replicas.iter().collect() } else { awaited };
            for broker in awaited {
                let placement = self.0.entry(broker);
                placement.offline = placement.offline.saturating_add(1);
                placement.first_offline.get_or_insert(partition);
            }
            return;
        }
        for broker in checked.out_of_sync() {
            let placement = self.0.entry(broker);
            placement.out_of_sync = placement.out_of_sync.saturating_add(1);
        }
    }

    fn count(&mut self, topic: &'a Topic, view: &PartitionView<'_>) {
        let id = view.partition.id();
        let mut add = |broker: i32, field: for<'p> fn(&'p mut Placement<'a>) -> &'p mut u64| {
            let placement = self.0.entry(broker);
            placement.first.get_or_insert((topic, id));
            let count = field(placement);
            *count = count.saturating_add(1);
        };
        for broker in view.replicas.iter() {
            add(broker, |p| &mut p.replicas);
        }
        for broker in view.isr.iter() {
            add(broker, |p| &mut p.in_sync);
        }
        for broker in view.adding.iter().chain(view.removing.iter()) {
            add(broker, |p| &mut p.moving);
        }
        let eligible = ReplicaSet::new(view.elr);
        let last = view.last_known_elr.iter();
        let last = last.filter(|id| !eligible.contains(*id));
        for broker in view.elr.iter().chain(last) {
            add(broker, |p| &mut p.eligible);
        }
        if !view.partition.is_offline() {
            add(view.partition.leader().0, |p| &mut p.leads);
        }
    }
}
