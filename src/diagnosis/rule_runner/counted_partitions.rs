//! The partitions behind each count of a problem. An audit only counts them, since they may be
//! millions, and they are listed when somebody opens a count.

use super::{AuditOptions, find_rule};
use crate::base::problem::{Code, Problem};
use crate::diagnosis::rules::directory_assignment::replaced_directory::awaits_empty_leader;
use crate::diagnosis::rules::framework::*;
use crate::diagnosis::rules::partitions::offline_partition::predicted_consequence;

pub(super) fn list(problem: &mut Problem, context: &Context<'_>, options: &AuditOptions) {
    let Some(rule) = find_rule(problem.code) else { return };
    // `Violations::count_partitions` lists what it counts.
    for consequence in problem.consequences.iter_mut().filter(|it| it.partitions.is_none()) {
        let mut counted = options.new_violations(rule, context.image());
        for topic in context.image().topics().sorted_by_name() {
            let min_isr = context.min_isr.topic_override(topic);
            for state in topic.partitions() {
                let partition = PartitionContext::new(context, topic, state, min_isr);
                if is_counted(rule, consequence.kind, &partition) {
                    let id = Id::Partition(topic.id(), state.id());
                    counted.add_lazy(|| (id, None, partition.describe_isr()));
                }
            }
        }
        consequence.partitions = counted.into_problem().map(|problem| problem.subjects);
    }
}

fn is_counted(rule: &Rule, kind: ConsequenceKind, partition: &PartitionContext<'_>) -> bool {
    if let Check::Partitions { is_violated, consequences, .. } = rule.check {
        let has_kind = consequences.iter().any(|(other, holds)| *other == kind && holds(partition));
        return has_kind && is_violated(partition);
    }

    let is_offline = partition.state.is_offline();
    let is_unexplained = partition.degradation_cause() == DegradationCause::Unexplained;
    if rule.code() == Code::OFFLINE_PARTITION {
        return is_offline
            && is_unexplained
            && !awaits_empty_leader(partition)
            && predicted_consequence(partition) == kind;
    }

    if kind == ConsequenceKind::LeaderDown {
        return !is_offline && has_absent_leader(rule, partition);
    }
    // Only the stalled reassignments are left.
    let context = partition.context;
    !context.operations.find_blockers(context, partition.state).is_empty()
}

fn has_absent_leader(rule: &Rule, partition: &PartitionContext<'_>) -> bool {
    let context = partition.context;
    match context.image().cluster().brokers().get(&partition.state.leader().0) {
        None => rule.code() == Code::UNREGISTERED_BROKER,
        Some(broker) => {
            rule.code() == Code::BROKER_DOWN && context.operations.is_starting(broker.id)
        }
    }
}

#[cfg(test)]
#[test]
fn each_list_has_as_many_partitions_as_were_counted() {
    use crate::log::{Log, LogOptions, discover};
    let options = AuditOptions { lists_counted_partitions: true, ..AuditOptions::default() };

    let mut kinds = BTreeSet::new();
    for cases in ["tests/data/cases/brokers", "tests/data/cases/partitions"] {
        let found = discover(&crate::source::Storage::Disk, cases.as_ref()).unwrap();
        for dir in found.metadata_dirs {
            let Ok(log) = Log::open(&dir, &LogOptions::default()) else { continue };
            for problem in super::audit(&Arc::new(log), &options).rule_problems {
                for consequence in problem.consequences {
                    let listed = consequence.partitions.unwrap_or_default().count;
                    let kind = consequence.kind.label();
                    assert_eq!(listed, consequence.partition_count, "{kind} in {dir:?}");
                    kinds.insert(kind);
                }
            }
        }
    }
    assert!(
        kinds.contains("offline") && kinds.contains("with a stalled reassignment"),
        "{kinds:?}"
    );
}
