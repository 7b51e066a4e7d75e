//! The single pass over all partitions, which runs the partition rules and counts replicas per broker.

use super::by_id::ById;
use super::{Check, Context, Directory, RULES, Rule, Standing, Violations};
use crate::analysis::{Among, Candidates, ConfigSource};
use crate::image::{Partition, PartitionView, Topic};
use crate::kafka::levels;
use crate::model::Id;
use crate::text::Thousands;
use rayon::prelude::*;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The input of a partition rule.
#[derive(Debug)]
pub struct Case<'a> {
    /// Its per-broker counts are not filled in yet.
    pub context: &'a Context<'a>,
    pub topic: &'a Arc<Topic>,
    pub partition: &'a Partition,
    /// The replica lists.
    pub view: PartitionView<'a>,
    /// The leader's effective min.insync.replicas, and its source.
    pub min_isr: (i32, ConfigSource),
    /// A bit for each `Directory` that one of its replicas is in.
    directories: u8,
    lacks: OnceCell<Lacks>,
}

/// Why replicas of a partition are missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lacks {
    /// No replica is missing.
    Nothing,
    /// Their brokers are down, which is reported as the cause.
    Down,
    /// Their brokers are unreachable because they registered another broker's address.
    Address,
    /// Their brokers have just started.
    CatchingUp,
    /// Their brokers are up.
    Other,
}

impl<'a> Case<'a> {
    /// `of_topic` is the topic's min.insync.replicas override, if any.
    #[inline(always)]
    pub(super) fn of(
        context: &'a Context<'a>,
        topic: &'a Arc<Topic>,
        partition: &'a Partition,
        of_topic: Option<i32>,
    ) -> Self {
        let mut case = Self {
            context,
            topic,
            partition,
            min_isr: context.min_isr.resolve(of_topic, partition.leader().0),
            view: context.image().records().partition(partition),
            directories: 0,
            lacks: OnceCell::new(),
        };
        case.directories = context.brokers.directories(&case.view).fold(0, |all, (_, its)| all | 1 << its as u8);
        case
    }

    /// Why replicas or the leader are missing.
    #[inline]
    pub fn lacks(&self) -> Lacks {
        if !self.partition.is_offline() && !self.partition.is_under_replicated() {
            return Lacks::Nothing;
        }
        *self.lacks.get_or_init(|| {
            let brokers = &self.context.brokers;
            if self.partition.is_offline() {
                let Candidates { ready, awaited, unclean, last_known } = self.candidates();
                let loses = !unclean.is_empty() && self.context.unclean.of_topic(self.topic);
                let is_stuck = ready.is_empty() && !loses && self.eligible().is_none();
                let is_away = |id: i32| brokers.standing(id) != Standing::Active;
                let waits = match awaited.is_empty() {
                    // Kafka elects the last known leader when it returns.
                    true if last_known.is_some_and(is_away) => true,
                    true => unclean.is_empty() && self.view.replicas.iter().any(is_away),
                    false => awaited.into_iter().any(is_away),
                };
                let waits = is_stuck && waits;
                return if waits { Lacks::Down } else { Lacks::Other };
            }
            let mut lacks = Lacks::Down;
            // A broker in controlled shutdown is not a problem yet.
            let is_away = |id: i32| brokers.is_down(id) || brokers.standing(id) == Standing::ShuttingDown;
            for id in self.missing().filter(|id| !is_away(*id)) {
                match brokers.shares_address(id) {
                    true => lacks = Lacks::Address,
                    false if self.context.came_up_after(id, self.topic.record()) => {
                        if !self.missing().any(is_away) {
                            lacks = Lacks::CatchingUp;
                        }
                    }
                    false => return Lacks::Other,
                }
            }
            lacks
        })
    }

    /// The replicas that are not in sync, without those that a reassignment adds.
    pub fn missing(&self) -> impl Iterator<Item = i32> {
        let (in_sync, adding) = (Among::of(self.view.isr), Among::of(self.view.adding));
        self.view.replicas.iter().filter(move |id| !in_sync.has(*id) && !adding.has(*id))
    }

    /// Whether the leader rejects producers with acks=all.
    pub fn is_read_only(&self) -> bool {
        !self.partition.is_offline() && self.isr() < self.needed()
    }

    /// How many in-sync replicas the leader requires.
    // Kafka: Partition.effectiveMinIsr, which since 3.7 caps the minimum at the replica count.
    pub fn needed(&self) -> i32 {
        let clamps = self.context.brokers.level(self.partition.leader().0) >= levels::CONTROLLERS_REGISTER;
        let most = i32::try_from(self.partition.replica_count()).unwrap_or(i32::MAX);
        if clamps { self.min_isr.0.min(most) } else { self.min_isr.0 }
    }

    /// Whether any replica is in such a directory.
    pub fn has(&self, directory: Directory) -> bool {
        self.directories & 1 << directory as u8 != 0
    }

    /// The brokers whose replica is in such a directory.
    pub fn replicas_in(&self, directory: Directory) -> impl Iterator<Item = i32> {
        self.context.brokers.directories(&self.view).filter(move |(_, its)| *its == directory).map(|(broker, _)| broker)
    }

    /// Describes min.insync.replicas and its source: `2 wanted by the topic`. The controller uses its own config, which
    /// may differ from the leader's.
    // Kafka: ReplicationControlManager.getTopicEffectiveMinIsr.
    pub fn wanted(&self) -> String {
        let (min, source) = self.min_isr;
        let words = format!("{min} wanted by {}", source.words());
        let of_topic = (source == ConfigSource::Topic).then_some(min);
        match self.context.min_isr.resolve(of_topic, -1) {
            (other, source) if other != min => {
                format!("{words}; the controller uses {other}, from {}", source.words())
            }
            _ => words,
        }
    }

    /// The replicas that could become leader.
    // Kafka: ReplicationControlManager's LeaderAcceptor also checks the directory.
    pub fn candidates(&self) -> Candidates {
        let gone = [Directory::Lost, Directory::Removed, Directory::Foreign].into_iter().filter(|gone| self.has(*gone));
        let without_disk: BTreeSet<i32> = gone.flat_map(|gone| self.replicas_in(gone)).collect();
        let active = |id| self.context.brokers.standing(id) == Standing::Active && !without_disk.contains(&id);
        Candidates::of(&self.view, self.context.elr, active)
    }

    /// The replica that an unclean election would choose, if it is in the ELR and so has all committed records. Kafka
    /// consults the ELR only when the ISR is empty.
    pub fn eligible(&self) -> Option<i32> {
        let first = self.candidates().unclean.first().copied();
        first.filter(|id| self.context.elr && Among::of(self.view.elr).has(*id))
    }

    /// How many replicas are in sync.
    pub fn isr(&self) -> i32 {
        i32::try_from(self.partition.isr_count()).unwrap_or(i32::MAX)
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
    pub overtaken: u64,
    /// The first of them.
    pub first_overtaken: Option<(&'a Topic, i32)>,
}

/// Partitions affected by brokers that are down or unreachable. Each counts once, however many brokers it lacks.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shortage {
    /// Partitions without a leader.
    pub offline: u64,
    /// Partitions that refuse producers with acks=all.
    pub read_only: u64,
    /// Online partitions with out-of-sync replicas, including `read_only`.
    pub out_of_sync: u64,
}

impl Shortage {
    fn join(&mut self, next: Self) {
        self.offline = self.offline.saturating_add(next.offline);
        self.read_only = self.read_only.saturating_add(next.read_only);
        self.out_of_sync = self.out_of_sync.saturating_add(next.out_of_sync);
    }

    fn add(&mut self, case: &Case<'_>) {
        let counts = [
            (case.partition.is_offline(), &mut self.offline),
            (case.is_read_only(), &mut self.read_only),
            (!case.partition.is_offline(), &mut self.out_of_sync),
        ];
        for (holds, count) in counts {
            *count = count.saturating_add(u64::from(holds));
        }
    }
}

impl<'a> Placement<'a> {
    /// Merges the counts from later partitions.
    fn join(&mut self, next: Placement<'a>) {
        for (count, more) in [
            (&mut self.replicas, next.replicas),
            (&mut self.in_sync, next.in_sync),
            (&mut self.leads, next.leads),
            (&mut self.eligible, next.eligible),
            (&mut self.moving, next.moving),
            (&mut self.offline, next.offline),
            (&mut self.out_of_sync, next.out_of_sync),
            (&mut self.overtaken, next.overtaken),
        ] {
            *count = count.saturating_add(more);
        }
        self.first = self.first.or(next.first);
        self.first_offline = self.first_offline.or(next.first_offline);
        self.first_overtaken = self.first_overtaken.or(next.first_overtaken);
    }

    /// Whether a partition may need this broker as its leader, or for records that other replicas lack.
    pub fn is_needed(&self) -> bool {
        self.in_sync > 0 || self.leads > 0 || self.eligible > 0
    }

    /// Formats the counts.
    pub fn words(&self) -> String {
        let Some((topic, id)) = self.first else {
            return "it has no replicas".to_owned();
        };
        let count = |count: u64, what: &str| (count > 0).then(|| format!("{} {what}", Thousands(count)));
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
pub type Placements<'a> = BTreeMap<i32, Placement<'a>>;

/// The result of the partition pass.
pub(super) struct Passed<'a> {
    pub(super) placements: Placements<'a>,
    pub(super) down: Shortage,
    pub(super) address: Shortage,
    pub(super) offline: Vec<(&'a Arc<Topic>, &'a Partition)>,
    pub(super) hits: Vec<Violations<'a>>,
}

/// Checks all partitions in parallel chunks of topics. Results are ordered by topic name.
pub(super) fn pass<'a>(context: &Context<'a>, wanted: &[&'static Rule]) -> Passed<'a> {
    /// Chunks per thread. Each chunk lists its own first violations of every rule.
    const PARTS: usize = 8;
    let image = context.image();
    let topics: Vec<&'a Arc<Topic>> = image.topics().by_order().collect();
    let parts = rayon::current_num_threads().saturating_mul(PARTS);
    let parts = topics.par_chunks(topics.len().div_ceil(parts).max(1)).map(|topics| pass_some(context, wanted, topics));
    let parts: Vec<_> = parts.collect();
    let mut all = parts.into_iter().reduce(Passed::join).unwrap_or_else(|| pass_some(context, wanted, &[]));
    for hits in &mut all.hits {
        hits.of(image.topics().partition_count() as u64);
    }
    all
}

fn pass_some<'a>(context: &Context<'a>, wanted: &[&'static Rule], topics: &[&'a Arc<Topic>]) -> Passed<'a> {
    let mut hits =
        OF_PARTITIONS.map(|(rule, _)| wanted.iter().any(|w| w.code == rule.code).then(|| context.hits(rule)));
    let mut placed = Placed::default();
    let (mut down, mut address) = (Shortage::default(), Shortage::default());
    let mut offline = Vec::new();
    let prefetch = |some: &&[&Arc<Topic>]| context.image().records().prefetch_partitions(some.iter().map(|t| &***t));
    for &topic in topics.chunks(16).inspect(prefetch).flatten() {
        let of_topic = context.min_isr.of_topic(topic);
        for partition in topic.partitions() {
            let case = &Case::of(context, topic, partition, of_topic);
            for ((rule, breaks), hits) in OF_PARTITIONS.iter().zip(&mut hits) {
                if breaks(case) {
                    report(rule, case, hits);
                }
            }
            placed.count(topic, &case.view);
            let is_awaited =
                partition.is_offline() && !case.candidates().awaited.is_empty() && case.eligible().is_none();
            match case.lacks() {
                Lacks::Down => down.add(case),
                Lacks::Address => address.add(case),
                Lacks::Other if partition.is_offline() => {
                    offline.push((topic, partition));
                    down.offline = down.offline.saturating_add(u64::from(is_awaited));
                }
                Lacks::Nothing | Lacks::CatchingUp | Lacks::Other => {}
            }
            if case.lacks() == Lacks::Down || is_awaited {
                placed.wait(topic, case);
            }
            if partition.is_recovering() {
                for broker in case.missing().filter(|id| context.brokers.is_down(*id)) {
                    let placement = placed.0.entry(broker);
                    placement.overtaken = placement.overtaken.saturating_add(1);
                    placement.first_overtaken.get_or_insert((topic, partition.id()));
                }
            }
        }
    }
    let hits = hits.into_iter().flatten().collect();
    Passed { placements: placed.0.into_iter().collect(), down, address, offline, hits }
}

impl Passed<'_> {
    /// Merges the result of the next chunk of topics.
    fn join(mut self, next: Self) -> Self {
        for (broker, placement) in next.placements {
            self.placements.entry(broker).or_default().join(placement);
        }
        self.down.join(next.down);
        self.address.join(next.address);
        self.offline.extend(next.offline);
        for (hits, more) in self.hits.iter_mut().zip(next.hits) {
            hits.join(more);
        }
        self
    }
}

type Breaks = fn(&Case<'_>) -> bool;

/// The partition rules. Since this is a constant, their tests are compiled into the pass instead of being called.
const OF_PARTITIONS: [(&Rule, Breaks); partition_rules::<0>().1] = partition_rules().0;

/// The first `N` partition rules, and how many there are.
#[allow(clippy::indexing_slicing, clippy::arithmetic_side_effects, reason = "evaluated by the compiler")]
const fn partition_rules<const N: usize>() -> ([(&'static Rule, Breaks); N], usize) {
    let (mut found, mut count, mut rest) = ([(RULES[0], (|_| false) as Breaks); N], 0, RULES);
    while let [rule, others @ ..] = rest {
        if let Check::Partitions { breaks, .. } = rule.check {
            if count < N {
                found[count] = (rule, breaks);
            }
            count += 1;
        }
        rest = others;
    }
    (found, count)
}

/// Adds a violation, if the rule is wanted.
#[inline(never)]
fn report(rule: &Rule, case: &Case<'_>, hits: &mut Option<Violations<'_>>) {
    let (Check::Partitions { tell, parts, .. }, Some(hits)) = (rule.check, hits) else { return };
    let is_new = hits.add_if_room(|| {
        let (record, what) = tell(case);
        (Id::Partition(case.topic.id(), case.partition.id()), Some(record), what)
    });
    for (kind, _) in parts.iter().filter(|(_, holds)| is_new && holds(case)) {
        hits.count_part(*kind);
    }
}

#[derive(Default)]
struct Placed<'a>(ById<Placement<'a>>);

impl<'a> Placed<'a> {
    /// Counts a partition against each broker that it is waiting for.
    fn wait(&mut self, topic: &'a Topic, case: &Case<'_>) {
        let partition = (topic, case.partition.id());
        if case.partition.is_offline() {
            let awaited = case.candidates().awaited;
            let awaited = if awaited.is_empty() { case.view.replicas.iter().collect() } else { awaited };
            for broker in awaited {
                let placement = self.0.entry(broker);
                placement.offline = placement.offline.saturating_add(1);
                placement.first_offline.get_or_insert(partition);
            }
            return;
        }
        for broker in case.missing() {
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
        let eligible = Among::of(view.elr);
        let last = view.last_known_elr.iter();
        let last = last.filter(|id| !eligible.has(*id));
        for broker in view.elr.iter().chain(last) {
            add(broker, |p| &mut p.eligible);
        }
        if !view.partition.is_offline() {
            add(view.partition.leader().0, |p| &mut p.leads);
        }
    }
}
