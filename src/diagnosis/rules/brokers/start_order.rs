//! The order in which to start brokers that are down. If a topic allows unclean elections, its
//! offline partitions take whichever replica is back first.
// Kafka: ReplicationControlManager.handleBrokerUnfenced.

use crate::diagnosis::rules::framework::*;

/// The brokers that must not be the first to return.
pub(super) struct StartOrder<'a> {
    /// Each lacks messages of an offline partition that it could be elected for.
    late: BTreeSet<i32>,
    /// The topics of those partitions.
    topics: BTreeSet<&'a str>,
    /// Whether each of those partitions has a complete replica on one of the other brokers.
    is_enough: bool,
}

impl<'a> StartOrder<'a> {
    /// `None` if the `stopped` brokers can start in any order.
    pub(super) fn find(context: &'a Context<'a>, stopped: &[i32]) -> Option<Self> {
        let mut late = BTreeSet::new();
        let mut topics = BTreeSet::new();
        let mut complete_sets = BTreeSet::new();
        for of_topic in context.degraded_partitions.chunk_by(|a, b| Arc::ptr_eq(a.0, b.0)) {
            let (topic, _) = of_topic[0];
            if !context.unclean_elections.is_enabled(topic) {
                continue;
            }

            let partitions = PartitionContext::of_each(context, of_topic);
            for partition in partitions.filter(|it| it.state.is_offline()) {
                let complete = partition.awaited_brokers();
                let mut behind: Vec<i32> = partition.view.replicas.iter().collect();
                behind.retain(|id| stopped.contains(id) && !complete.contains(id));
                if !behind.is_empty() {
                    late.extend(behind);
                    topics.insert(&**topic.name());
                    complete_sets.insert(complete);
                }
            }
        }
        if late.is_empty() {
            return None;
        }

        let is_enough = complete_sets.iter().all(|ids| ids.iter().any(|id| !late.contains(id)));
        Some(Self { late, topics, is_enough })
    }

    /// The instruction to start the `stopped` brokers.
    pub(super) fn describe(&self, stopped: &[i32]) -> String {
        let topics = Vec::from_iter(self.topics.iter().copied());
        if !self.is_enough {
            return format!(
                "set unclean.leader.election.enable=false for {}, or a replica that is behind \
                 could be elected. Then {}",
                join_with_noun("topic", &topics),
                describe_start(stopped)
            );
        }

        let (late, first): (Vec<i32>, Vec<i32>) =
            stopped.iter().partition(|id| self.late.contains(id));
        let wait = describe_wait_for_leaders(&topics);
        let rest = format!("{wait}. Only then {}", describe_start(&late));
        if first.is_empty() { rest } else { format!("{}, and {rest}", describe_start(&first)) }
    }
}

pub(super) fn describe_start(ids: &[i32]) -> String {
    let data = if ids.len() == 1 { "its existing data" } else { "their existing data" };
    format!("start {} with {data}", join_all_with_noun("broker", ids))
}

/// The instruction that comes before the start of a broker whose replicas are behind.
pub(crate) fn describe_wait_for_leaders(topics: &[&str]) -> String {
    format!(
        "wait until the partitions of {} have leaders. Until then, an unclean election could \
         choose a replica that is behind",
        join_all_with_noun("topic", topics)
    )
}
