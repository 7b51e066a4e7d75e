use crate::base::problem::{ConsequenceKind, Fix, RuleCode, Severity};
use crate::base::text::join_and;
use crate::diagnosis::audit::{BrokerState, Check, Context, PartitionContext, Rule, Summary};
use crate::model::analysis::ReplicaSet;

pub(crate) const RULE: Rule = Rule {
    code: RuleCode { id: "reassigned-partition", severity: Severity::Info },
    title: "Partitions that are being reassigned",
    summary: Summary::Named("partition", ["is being reassigned", "are being reassigned"]),
    meaning: "A reassignment completes when all added replicas are in sync. It stalls as long as one of their brokers \
              is down.",
    advice: "Start the brokers that are down, or cancel it with kafka-reassign-partitions.sh while one of the \
             old replicas is in sync. Its option --verify also removes throttles that were set for it.",
    kafka: "PartitionReassignmentReplicas.maybeCompleteReassignment",
    messages: &[],
    check: Check::Partitions {
        is_violated: |partition| partition.state.is_reassigning(),
        describe: |partition| {
            let describe = |name, ids: Vec<i32>| match ids.is_empty() {
                true => None,
                false => Some(format!("{name} {}", partition.context.brokers.describe_ids(ids))),
            };
            let parts = [
                describe("adds", partition.view.adding.iter().collect()),
                describe("removes", partition.view.removing.iter().collect()),
                describe("waits for", pending_replicas(partition).collect()),
            ];
            let parts: Vec<String> = parts.into_iter().flatten().collect();
            (partition.state.last(), parts.join(", "))
        },
        categories: &[(ConsequenceKind::Group("a broker is down"), |partition| {
            let state = |id| partition.context.brokers.state(id);
            pending_replicas(partition).any(|id| state(id) != BrokerState::Active)
        })],
        fixes: None,
    },
};

/// The adding replicas that are not in sync yet.
fn pending_replicas(partition: &PartitionContext<'_>) -> impl Iterator<Item = i32> {
    let in_sync = ReplicaSet::new(partition.view.isr);
    let adding = partition.view.adding.iter();
    adding.filter(move |id| !in_sync.contains(*id))
}

/// A reassignment that adds a replica on a fenced broker.
pub(crate) struct StalledReassignment {
    /// The partition: `orders-0`.
    pub(crate) name: String,
    /// Whether one of the old replicas is in sync.
    // Kafka: ReplicationControlManager.cancelPartitionReassignment refuses what needs an unclean election.
    pub(crate) can_cancel: bool,
    in_sync: Vec<i32>,
}

impl StalledReassignment {
    /// What to do if the broker does not come back.
    pub(crate) fn fix(&self) -> Fix {
        let action = if self.can_cancel {
            format!("cancel the move of {} with kafka-reassign-partitions.sh", self.name)
        } else {
            let (name, in_sync) = (&self.name, join_and(&self.in_sync));
            format!("move {name} to a new target that keeps broker {in_sync}: no old replica is in sync to go back to")
        };
        Fix::new(action).when("if it stays down")
    }
}

/// The stalled reassignments of partitions that have a leader, by topic name.
pub(crate) fn find_stalled_reassignments(context: &Context<'_>) -> Vec<StalledReassignment> {
    let mut stalled = Vec::new();
    for topic in context.image().topics().sorted_by_name() {
        for partition in
            topic.partitions().iter().filter(|partition| partition.is_reassigning() && !partition.is_offline())
        {
            let view = context.image().partition(partition);
            let (in_sync, adding) = (ReplicaSet::new(view.isr), ReplicaSet::new(view.adding));
            if view.adding.iter().any(|id| !in_sync.contains(id) && context.brokers.state(id) == BrokerState::Fenced) {
                stalled.push(StalledReassignment {
                    name: format!("{}-{}", topic.name(), partition.id()),
                    can_cancel: view.isr.iter().any(|id| !adding.contains(id)),
                    in_sync: view.isr.iter().collect(),
                });
            }
        }
    }
    stalled
}
