use crate::analysis::Among;
use crate::audit::{Case, Check, Context, Rule, Standing, Summary};
use crate::problem::{ConsequenceKind, Fix, RuleCode, Severity};
use crate::text::listed;

pub(super) const RULE: Rule = Rule {
    code: RuleCode { id: "reassigned-partition", severity: Severity::Info },
    title: "Partitions that are being reassigned",
    says: Summary::Named("partition", ["is being reassigned", "are being reassigned"]),
    meaning: "A reassignment completes when all added replicas are in sync. It stalls as long as one of their brokers \
              is down.",
    advice: "Start the brokers that are down, or cancel it with kafka-reassign-partitions.sh while one of the \
             old replicas is in sync. Its option --verify also removes throttles that were set for it.",
    kafka: "PartitionReassignmentReplicas.maybeCompleteReassignment",
    messages: &[],
    check: Check::Partitions {
        breaks: |case| case.partition.is_reassigning(),
        tell: |case| {
            let words = |name, ids: Vec<i32>| match ids.is_empty() {
                true => None,
                false => Some(format!("{name} {}", case.context.brokers.words(ids))),
            };
            let parts = [
                words("adds", case.view.adding.iter().collect()),
                words("removes", case.view.removing.iter().collect()),
                words("waits for", awaited(case).collect()),
            ];
            let parts: Vec<String> = parts.into_iter().flatten().collect();
            (case.partition.last(), parts.join(", "))
        },
        parts: &[(ConsequenceKind::Group("a broker is down"), |case| {
            let standing = |id| case.context.brokers.standing(id);
            awaited(case).any(|id| standing(id) != Standing::Active)
        })],
        fixes: None,
    },
};

/// The adding replicas that are not in sync yet.
fn awaited(case: &Case<'_>) -> impl Iterator<Item = i32> {
    let in_sync = Among::of(case.view.isr);
    let adding = case.view.adding.iter();
    adding.filter(move |id| !in_sync.has(*id))
}

/// A reassignment that adds a replica on a fenced broker.
pub(super) struct StalledMove {
    /// The partition: `orders-0`.
    pub(super) name: String,
    /// Whether one of the old replicas is in sync.
    // Kafka: ReplicationControlManager.cancelPartitionReassignment refuses what needs an unclean election.
    pub(super) can_cancel: bool,
    in_sync: Vec<i32>,
}

impl StalledMove {
    /// What to do if the broker does not come back.
    pub(super) fn way_out(&self) -> Fix {
        let action = if self.can_cancel {
            format!("cancel the move of {} with kafka-reassign-partitions.sh", self.name)
        } else {
            let (name, in_sync) = (&self.name, listed(&self.in_sync));
            format!("move {name} to a new target that keeps broker {in_sync}: no old replica is in sync to go back to")
        };
        Fix::new(action).when("if it stays down")
    }
}

/// The stalled reassignments of partitions that have a leader, by topic name.
pub(super) fn stalled_moves(context: &Context<'_>) -> Vec<StalledMove> {
    let mut stalled = Vec::new();
    for topic in context.image().topics().by_order() {
        for partition in
            topic.partitions().iter().filter(|partition| partition.is_reassigning() && !partition.is_offline())
        {
            let view = context.image().partition(partition);
            let (in_sync, adding) = (Among::of(view.isr), Among::of(view.adding));
            if view.adding.iter().any(|id| !in_sync.has(id) && context.brokers.standing(id) == Standing::Fenced) {
                stalled.push(StalledMove {
                    name: format!("{}-{}", topic.name(), partition.id()),
                    can_cancel: view.isr.iter().any(|id| !adding.has(id)),
                    in_sync: view.isr.iter().collect(),
                });
            }
        }
    }
    stalled
}
