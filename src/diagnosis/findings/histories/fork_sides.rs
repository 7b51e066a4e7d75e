//! What the findings about two histories have in common.

use crate::base::text::to_sentence;
use crate::diagnosis::findings::framework::*;
use crate::diagnosis::list_objects;
use crate::evidence::{Fork, ForkKind};
use crate::predict::{AdminObject, admin_changes_since};

/// Two groups of nodes with different records at the same offsets.
#[derive(Clone, Debug, PartialEq)]
pub struct ForkSides {
    /// The first offset at which their records differ.
    pub offset: Offset,
    /// The last offset that they have in common, if any.
    pub last_common: Option<Offset>,
    /// The nodes with the log to keep, the newest first.
    pub kept: Vec<NodeIndex>,
    /// The nodes with the other log.
    pub other: Vec<NodeIndex>,
    /// The objects that only `kept` has changed.
    pub kept_changes: Vec<AdminObject>,
    /// The objects that only `other` has changed.
    pub other_changes: Vec<AdminObject>,
    reasons: Vec<String>,
}

impl ForkSides {
    /// The forks that `is_wanted` selects, unless a damaged header explains them.
    pub(super) fn find(cluster: &Cluster, is_wanted: impl Fn(&Fork) -> bool) -> Vec<Self> {
        let forks = cluster.forks.iter().filter(|fork| is_wanted(fork));
        forks.filter_map(|fork| Self::new(cluster, fork)).collect()
    }

    fn new(cluster: &Cluster, fork: &Fork) -> Option<Self> {
        // The nodes that have records of their side.
        let [mut kept, mut other] = fork.newest_per_side.map(|newest| {
            let mut nodes = cluster.lineage_of(newest).nodes.clone();
            nodes.retain(|&node| cluster.nodes[node].log_end().1 > fork.offset);
            nodes
        });
        if cluster.agrees_with_best(fork.newest_per_side[1]) {
            std::mem::swap(&mut kept, &mut other);
        }
        let is_damaged =
            |side: &[NodeIndex]| side.iter().all(|node| cluster.damaged_headers.contains_key(node));
        if is_damaged(&kept) || is_damaged(&other) {
            return None;
        }

        let changes = |node: NodeIndex, rival: NodeIndex| {
            if fork.kind == ForkKind::UncommittedTail {
                return Vec::new();
            }
            let rival = cluster.nodes[rival].state();
            Vec::from_iter(admin_changes_since(&cluster.nodes[node], fork.offset, Some(rival)))
        };
        Some(Self {
            offset: fork.offset,
            last_common: fork.last_common,
            kept_changes: changes(kept[0], other[0]),
            other_changes: changes(other[0], kept[0]),
            kept,
            other,
            reasons: fork.reasons.clone(),
        })
    }

    /// A problem of the other side, with the evidence and the changes of each side.
    pub(super) fn problem(&self, code: Code, cluster: &Cluster, summary: String) -> Problem {
        let topics = self.other_changes.iter().filter_map(AdminObject::as_topic);
        let topics = topics.map(str::to_owned).collect();
        let mut problem =
            problem_of_nodes(code, cluster, &self.other, summary).about_topics(&topics);
        for reason in &self.reasons {
            problem = problem.note(to_sentence(reason));
        }
        for (side, changes) in
            [(&self.kept, &self.kept_changes), (&self.other, &self.other_changes)]
        {
            if !changes.is_empty() {
                let names = cluster.node_names(side);
                let objects = list_objects(changes);
                let note = format!("The log of {names} has changes to {}.", objects.full());
                problem = problem.note(note);
                problem.short_forms.push(objects);
            }
        }
        problem
    }
}
