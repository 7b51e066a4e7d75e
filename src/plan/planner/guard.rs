//! The guard on every step that stops a node or changes its files.
//!
//! An incomplete copy of a healthy node looks exactly like a damaged node, and so do copies that
//! were taken one by one. The guard follows from the action and the files alone, so no rule and no
//! pass over the plan can forget it.

use crate::base::problem::{Fix, FixAction};
use crate::evidence::{Cluster, NodeIndex};
use crate::plan::{Action, Assessment, Condition, Step};

impl Step {
    /// Whether it may only be taken under [`Condition::NotCopies`], besides its own condition: it
    /// stops or changes a node whose files are not in place, and which was not seen to run.
    pub fn needs_original_files(&self, cluster: &Cluster) -> bool {
        self.action.affected_nodes().is_some_and(|nodes| may_be_copies(cluster, nodes))
    }

    /// Its own condition, or else [`Condition::NotCopies`] if it needs that. `None` exactly if the
    /// step is always taken.
    pub fn condition(&self, cluster: &Cluster) -> Option<Condition> {
        if self.only_if.is_none() && self.needs_original_files(cluster) {
            return Some(Condition::NotCopies);
        }
        self.only_if.clone()
    }
}

impl Action {
    /// The nodes that it stops, or whose files it changes. Empty if that may be any node, and `None`
    /// if it does neither.
    fn affected_nodes(&self) -> Option<&[NodeIndex]> {
        match self {
            Self::Stop { nodes } => Some(nodes),
            Self::Edit { node, .. } | Self::ReplaceVoter { source: node, .. } => {
                Some(std::slice::from_ref(node))
            }
            Self::Recover { .. } => Some(&[]),
            Self::Fix { fix, nodes, .. } if stops_or_changes_nodes(&fix.action) => Some(nodes),
            Self::Fix { .. }
            | Self::Backup { .. }
            | Self::AuditWithVoters { .. }
            | Self::AuditWithBrokers { .. }
            | Self::VerifyDeep
            | Self::FindCopy
            | Self::UseOriginal { .. }
            | Self::Start { .. }
            | Self::WaitForLeader { .. } => None,
        }
    }
}

fn stops_or_changes_nodes(action: &FixAction) -> bool {
    match action {
        FixAction::EditFiles(_)
        | FixAction::ChangeStaticVoters(_)
        | FixAction::Format { .. }
        | FixAction::Recover(_) => true,
        // That is for a broker whose data is lost, whatever files were passed.
        FixAction::RestoreOnlyReplica { .. } => false,
        FixAction::Manual(_)
        | FixAction::Run { .. }
        | FixAction::Retire { .. }
        | FixAction::Start { .. }
        | FixAction::Mount(_) => false,
    }
}

/// No `nodes` stand for all that are here.
fn may_be_copies(cluster: &Cluster, nodes: &[NodeIndex]) -> bool {
    let mut nodes = nodes.to_vec();
    if nodes.is_empty() {
        nodes = cluster.one_copy_per_node();
    }
    nodes.is_empty() || nodes.iter().any(|&node| !cluster.nodes[node].has_original_files())
}

impl Assessment {
    /// Whether any step needs the original files.
    pub(crate) fn has_guarded_step(&self) -> bool {
        self.plan.steps.iter().any(|step| step.needs_original_files(&self.cluster))
    }

    /// Whether one of [`Self::fixes_for_cause`] does. The advice of a note is no step, but counts.
    pub(crate) fn is_guarded_fix(&self, cause_index: usize, fix: &Fix) -> bool {
        let Some(cause) = self.diagnosis.causes.get(cause_index) else { return false };
        stops_or_changes_nodes(&fix.action) && may_be_copies(&self.cluster, &cause.nodes)
    }
}
