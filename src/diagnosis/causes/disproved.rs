//! What became of the problems that a node has when it is judged alone.
//!
//! People check one node first, and then all of them. An alarm that is gone by then needs a reason.

use crate::base::problem::Code;
use crate::diagnosis::findings::Finding;
use crate::diagnosis::rules::directory_assignment::replaced_directory;
use crate::diagnosis::rules::find_rule;
use crate::diagnosis::rules::framework::Check;
use crate::diagnosis::{Cause, DiagnoseOptions, Diagnosis, Scope, diagnose};
use crate::evidence::{Cluster, NodeIndex};
use crate::image::Progress;
use serde::Serialize;
use std::sync::Arc;

/// A warning or error of one node that the other nodes clear up.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Disproved {
    /// The index of the node that has it alone.
    #[serde(rename = "copy")]
    pub node: NodeIndex,
    /// Its code.
    pub code: &'static str,
    /// What it said.
    pub summary: String,
    /// What speaks against it.
    pub by: Disproof,
}

/// What the other nodes show.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Disproof {
    /// It followed from metadata that is old, damaged or of another history.
    BetterMetadata {
        /// The index of the node with the copy to keep.
        #[serde(rename = "copy")]
        node: NodeIndex,
    },
    /// The other replicas show that this one lacks nothing, or that it has another fault.
    OtherReplicas {
        /// The code of that fault.
        code: Option<&'static str>,
    },
}

impl Disproved {
    /// A clause about the problem, and one about what disproves it.
    pub(crate) fn describe(&self, cluster: &Cluster) -> String {
        let reason = match self.by {
            Disproof::BetterMetadata { node } => {
                format!("the more complete metadata on {}", cluster.node_name(node))
            }
            Disproof::OtherReplicas { code: None } => "the other replicas".to_owned(),
            Disproof::OtherReplicas { code: Some(code) } => {
                format!("the other replicas, which show {code} instead")
            }
        };
        let node = cluster.node_name(self.node);
        format!(
            "On its own, {node} reports {} ({}). That is ruled out by {reason}",
            self.code, self.summary
        )
    }
}

/// Diagnoses each node once more, by itself. Returns `None` if `progress` cancels.
pub(crate) fn find_disproved(
    cluster: &Cluster,
    together: &Diagnosis,
    options: &DiagnoseOptions,
    progress: &dyn Progress,
) -> Option<Vec<Disproved>> {
    let mut all = Vec::new();
    for node in cluster.one_copy_per_node() {
        let alone = Cluster::new(vec![Arc::clone(&cluster.nodes[node])]);
        for cause in diagnose(&alone, options, progress)?.actionable_causes() {
            let problem = &cause.problem;
            if !is_reported(problem.code, node, together)
                && let Some(by) = find_disproof(cause, node, cluster, together)
            {
                let summary = problem.summary.clone();
                all.push(Disproved { node, code: problem.code.as_str(), summary, by });
            }
        }
    }
    Some(all)
}

fn is_reported(code: Code, node: NodeIndex, together: &Diagnosis) -> bool {
    let causes = together.causes.iter();
    let of_node = causes.filter(|cause| cause.nodes.is_empty() || cause.nodes.contains(&node));
    of_node.flat_map(Cause::problems).any(|problem| problem.code == code)
}

fn find_disproof(
    cause: &Cause,
    index: NodeIndex,
    cluster: &Cluster,
    together: &Diagnosis,
) -> Option<Disproof> {
    if is_about_replicas(cause) {
        let mut others = together.causes.iter().filter(|other| is_about_replicas(other));
        let instead = others.find(|other| other.nodes.contains(&index));
        return Some(Disproof::OtherReplicas { code: instead.map(|it| it.problem.code.as_str()) });
    }

    // No other copy disproves damage to a node's own metadata files.
    let node = &cluster.nodes[index];
    let is_outdated = node.log_end() < cluster.best_node().log_end();
    let has_worse_copy = (is_outdated && !is_about_the_past(cause.problem.code))
        || cluster.is_damaged(index)
        || !cluster.agrees_with_best(index);
    let is_disproved =
        cause.scope != Scope::Files && has_worse_copy && index != cluster.best_node_index;
    is_disproved.then_some(Disproof::BetterMetadata { node: cluster.best_node_index })
}

/// Whether it reports an event. A newer copy that lacks the event may just have less history.
fn is_about_the_past(code: Code) -> bool {
    code == replaced_directory::RULE.code()
        || find_rule(code).is_some_and(|rule| matches!(rule.check, Check::Log { .. }))
}

/// Whether it comes from the disks of all brokers together.
fn is_about_replicas(cause: &Cause) -> bool {
    matches!(cause.finding(), Some(Finding::IncompleteReplicas(_) | Finding::NoSegments(_)))
}
