//! Judges each copy of a node that is here twice, if nothing shows which one Kafka would start on.

use super::{Outcome, Scenario, outcome};
use crate::evidence::{Cluster, NodeIndex};

/// Each further copy takes one more simulation of the whole cluster. The smallest is always judged.
const MAX_ALTERNATIVES: usize = 8;

/// What a start does to the replicas of one node. Earlier fields count more.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Harm {
    unsafe_replicas: usize,
    lost_dirs: usize,
    incomplete_replicas: usize,
}

impl Harm {
    fn new(outcome: &Outcome, node: NodeIndex) -> Self {
        let lost_dirs = outcome.loss.replicas.iter().filter(|lost| lost.node == node).count();
        let mut harm = Self { lost_dirs, ..Self::default() };
        for (_, replica) in outcome.incomplete_replicas().filter(|(_, it)| it.node == node) {
            harm.incomplete_replicas += 1;
            harm.unsafe_replicas += usize::from(replica.makes_start_unsafe());
        }
        harm
    }
}

/// Makes the copy with the worst outcome the one that a start would run, for each node.
pub(crate) fn choose_worst_copies(cluster: &mut Cluster) {
    let mut undecided = Vec::new();
    for index in cluster.one_copy_per_node() {
        let others = cluster.copies_with_equal_claim(index);
        if !others.is_empty() {
            undecided.push((index, others));
        }
    }
    let Some(rounds) = undecided.iter().map(|(_, others)| others.len()).max() else { return };

    let first = outcome(cluster, &Scenario::default());
    let mut worst: Vec<(NodeIndex, Harm)> =
        undecided.iter().map(|(index, _)| (*index, Harm::new(&first, *index))).collect();
    for round in 0..rounds.min(MAX_ALTERNATIVES) {
        cluster.preferred_copies =
            undecided.iter().filter_map(|(_, others)| others.get(round)).copied().collect();
        let start = outcome(cluster, &Scenario::default());

        for ((_, others), worst) in undecided.iter().zip(&mut worst) {
            let Some(&index) = others.get(round) else { continue };
            let harm = Harm::new(&start, index);
            if harm > worst.1 {
                *worst = (index, harm);
            }
        }
    }
    cluster.preferred_copies = worst.into_iter().map(|(index, _)| index).collect();
}
