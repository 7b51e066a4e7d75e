use crate::diagnosis::Cause;
use crate::diagnosis::findings::framework::*;
use crate::predict::Outcome;

/// Nodes whose own files were left open by a process that has ended.
#[derive(Clone, Debug, PartialEq)]
pub struct KilledNode {
    /// Never empty.
    pub nodes: Vec<NodeIndex>,
    /// Those that would come up, and that no other problem starts or stops.
    pub to_start: Vec<NodeIndex>,
}

impl KilledNode {
    pub(in crate::diagnosis) fn find(
        cluster: &Cluster,
        outcome: &Outcome,
        causes: &[Cause],
    ) -> Option<Self> {
        let mut nodes = cluster.one_copy_per_node();
        nodes.retain(|&index| cluster.nodes[index].was_killed(&[]));
        if nodes.is_empty() {
            return None;
        }

        let mut to_start = nodes.clone();
        to_start.retain(|&index| {
            let id = cluster.nodes[index].id();
            outcome.nodes[index].comes_up() && id.is_some_and(|id| !is_decided(id, causes))
        });
        Some(Self { nodes, to_start })
    }
}

/// Whether another problem says how to start a node, or to keep it down.
fn is_decided(id: NodeId, causes: &[Cause]) -> bool {
    let actionable = causes.iter().filter(|cause| cause.needs_action());
    actionable.flat_map(|cause| &cause.problem.fixes).any(|fix| match &fix.action {
        FixAction::Stop { nodes, .. } => nodes.contains(&id),
        _ => fix.nodes_to_start().contains(&id),
    })
}

impl Report for KilledNode {
    // `verify` is asked before a start, when no node is expected to run.
    const SCOPE: Scope = Scope::State;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::KilledNode,
        help(
            "The process was killed or has crashed, or its machine was restarted. These files are \
             where log.dirs says, nothing holds their lock, and the log is not growing.",
            "On startup, Kafka checks the segments that were not flushed, which takes longer than \
             usual.",
            "Find out why the process ended. `kraftlens audit` shows how to start it safely.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn names_nodes(&self, _: &Cluster) -> bool {
        true
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = format!(
            "{} {} not running, and did not shut down cleanly",
            cluster.node_names(&self.nodes),
            singular_or_plural(&self.nodes, "is", "are")
        );
        let problem = problem_of_nodes(Code::KilledNode, cluster, &self.nodes, summary).fix(
            Fix::inspect("look in the server log and the system log for why the process ended"),
        );
        if self.to_start.is_empty() {
            return problem;
        }
        let start = format!("start {}", cluster.all_node_names(&self.to_start));
        problem.fix(Fix::start(cluster.node_ids(&self.to_start), start))
    }
}
