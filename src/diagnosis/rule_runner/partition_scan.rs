//! The single pass over all partitions, which runs the partition rules and counts replicas per
//! broker.

use crate::base::broker_map::BrokerMap;
use crate::diagnosis::rule_runner::AuditOptions;
use crate::diagnosis::rules::RULES;
use crate::diagnosis::rules::framework::*;
use rayon::prelude::*;

/// The result of the partition pass.
#[derive(Default)]
pub(super) struct PartitionScan<'a> {
    pub(super) partition_counts_by_broker: BTreeMap<i32, BrokerPartitionCounts<'a>>,
    pub(super) counts: AvailabilityCounts,
    pub(super) degraded_partitions: Vec<(&'a Arc<Topic>, &'a Partition)>,
    pub(super) unexplained_offline: Vec<(&'a Arc<Topic>, &'a Partition)>,
    pub(super) violations: Vec<Violations<'a>>,
}

/// Checks all partitions in parallel chunks of topics. Results are ordered by topic name.
pub(super) fn scan<'a>(context: &Context<'a>, options: &'a AuditOptions) -> PartitionScan<'a> {
    /// Each chunk lists its own first violations of every rule.
    const CHUNKS_PER_THREAD: usize = 8;
    const MIN_CHUNK_PARTITIONS: usize = 64;

    if options.skips_partitions {
        return PartitionScan::default();
    }

    let topics: Vec<&'a Arc<Topic>> = context.image().topics().sorted_by_name().collect();
    let max_chunks = context.image().topics().partition_count() / MIN_CHUNK_PARTITIONS + 1;
    let chunk_size = topics
        .len()
        .div_ceil(max_chunks.min(rayon::current_num_threads() * CHUNKS_PER_THREAD))
        .max(1);
    let chunks: Vec<_> =
        topics.par_chunks(chunk_size).map(|topics| scan_topics(context, options, topics)).collect();
    chunks.into_iter().reduce(PartitionScan::merge).unwrap_or_default()
}

fn scan_topics<'a>(
    context: &Context<'a>,
    options: &'a AuditOptions,
    topics: &[&'a Arc<Topic>],
) -> PartitionScan<'a> {
    let image = context.image();
    let mut violations = PARTITION_RULES.map(|(rule, _)| options.new_violations(rule, image));
    let mut scan = PartitionScan::default();
    let mut counter = BrokerPartitionCounter::default();
    let prefetch =
        |some: &&[&Arc<Topic>]| image.records().prefetch_partitions(some.iter().map(|t| &***t));
    for &topic in topics.chunks(16).inspect(prefetch).flatten() {
        let topic_min_isr = context.min_isr.topic_override(topic);
        for state in topic.partitions() {
            let partition = &PartitionContext::new(context, topic, state, topic_min_isr);
            let name = PartitionName(topic, state.id());
            for ((_, is_violated), violations) in PARTITION_RULES.iter().zip(&mut violations) {
                if is_violated(partition) {
                    report_violation(partition, violations);
                }
            }
            counter.count_broker_roles(name, partition);
            scan.counts.add(topic, state, partition.min_isr, image);
            let cause = partition.degradation_cause();
            if cause != DegradationCause::NotDegraded {
                scan.degraded_partitions.push((topic, state));
            }
            if cause == DegradationCause::Unexplained && state.is_offline() {
                scan.unexplained_offline.push((topic, state));
            }
            if partition.is_offline_until_start() {
                counter.count_awaited_brokers(name, partition);
            }
        }
    }
    PartitionScan {
        partition_counts_by_broker: counter.0.into_iter().collect(),
        violations: violations.into(),
        ..scan
    }
}

impl PartitionScan<'_> {
    /// Merges the result of the next chunk of topics.
    fn merge(mut self, next: Self) -> Self {
        for (broker, placement) in next.partition_counts_by_broker {
            self.partition_counts_by_broker.entry(broker).or_default().merge(placement);
        }
        self.counts = self.counts.merge(next.counts);
        self.degraded_partitions.extend(next.degraded_partitions);
        self.unexplained_offline.extend(next.unexplained_offline);
        for (violations, more) in self.violations.iter_mut().zip(next.violations) {
            violations.merge(more);
        }
        self
    }
}

type Predicate = fn(&PartitionContext<'_>) -> bool;

/// The partition rules. Since this is a constant, their tests are compiled into the pass instead of
/// being called.
const PARTITION_RULES: [(&Rule, Predicate); partition_rules_and_total::<0>().1] =
    partition_rules_and_total().0;

/// The first `N` partition rules, and how many there are.
const fn partition_rules_and_total<const N: usize>() -> ([(&'static Rule, Predicate); N], usize) {
    let mut found = [(RULES[0], (|_| false) as Predicate); N];
    let mut count = 0;
    let mut rest = RULES;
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

#[inline(never)]
fn report_violation(partition: &PartitionContext<'_>, violations: &mut Violations<'_>) {
    let Check::Partitions { describe, consequences, .. } = violations.rule.check else { return };
    let is_new = violations.add_lazy(|| {
        let (record, detail) = describe(partition);
        (Id::Partition(partition.topic.id(), partition.state.id()), Some(record), detail)
    });
    for (kind, _) in consequences.iter().filter(|(_, holds)| is_new && holds(partition)) {
        violations.increment_consequence(*kind, 1);
    }
}

#[derive(Default)]
struct BrokerPartitionCounter<'a>(BrokerMap<BrokerPartitionCounts<'a>>);

impl<'a> BrokerPartitionCounter<'a> {
    /// Counts an offline partition against each broker that it is waiting for.
    fn count_awaited_brokers(&mut self, name: PartitionName<'a>, partition: &PartitionContext<'_>) {
        for broker in partition.awaited_brokers() {
            let placement = self.0.entry(broker);
            placement.offline_until_start += 1;
            placement.first_offline_until_start.get_or_insert(name);
        }
    }

    fn count_broker_roles(
        &mut self,
        name: PartitionName<'a>,
        PartitionContext { view, state, .. }: &PartitionContext<'_>,
    ) {
        let are_all_in_sync = view.isr == view.replicas;
        for broker in view.replicas.iter() {
            let counts = self.entry(broker, name);
            counts.replicas += 1;
            if are_all_in_sync {
                counts.in_sync += 1;
            }
        }
        if !are_all_in_sync {
            view.isr.iter().for_each(|broker| self.entry(broker, name).in_sync += 1);
        }
        if !state.is_offline() {
            self.entry(state.leader().0, name).leaderships += 1;
        }
        if !state.is_reassigning() && !state.has_elr_or_last_known() {
            return;
        }

        for broker in view.adding.iter().chain(view.removing.iter()) {
            self.entry(broker, name).reassigning += 1;
        }
        let eligible = ReplicaSet::new(view.elr);
        let replicas = ReplicaSet::new(view.replicas);
        for broker in
            view.elr.iter().chain(view.last_known_elr.iter().filter(|id| !eligible.contains(*id)))
        {
            if replicas.contains(broker) {
                self.entry(broker, name).in_elr_or_last_known += 1;
            }
        }
    }

    #[inline]
    fn entry(&mut self, broker: i32, name: PartitionName<'a>) -> &mut BrokerPartitionCounts<'a> {
        let placement = self.0.entry(broker);
        placement.first_partition.get_or_insert(name);
        placement
    }
}
