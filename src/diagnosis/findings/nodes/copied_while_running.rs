use crate::diagnosis::findings::framework::*;
use crate::evidence::state_changing_records;

/// Changes that only some copies have, where the order of copying explains that.
#[derive(Clone, Debug, PartialEq)]
pub struct CopiedWhileRunning {
    /// The node that was copied last.
    pub node: NodeIndex,
    /// How many more records it has than the one that was copied first.
    pub record_count: i64,
}

impl CopiedWhileRunning {
    pub(in crate::diagnosis) fn find(cluster: &Cluster) -> Option<Self> {
        if cluster.nodes.len() == 1 || cluster.has_running_node() {
            return None;
        }
        let current = cluster.one_copy_per_node().into_iter();
        let first = current.min_by_key(|&node| cluster.nodes[node].log_end())?;
        if !cluster.is_keeping_up(first) {
            return None;
        }

        let (_, shortest) = cluster.nodes[first].log_end();
        let newest = cluster.best_node();
        state_changing_records(&newest.log, shortest).next()?;

        let (_, end) = newest.log_end();
        Some(Self { node: cluster.best_node_index, record_count: end.0.saturating_sub(shortest.0) })
    }
}

impl Report for CopiedWhileRunning {
    const SCOPE: Scope = Scope::Quorum;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::CopiedWhileRunning,
        help(
            "A follower has records that are missing from the leader's copy, so the leader \
             was copied first. The only other explanation is a power failure.",
            "Kafka most likely committed these records a moment later.",
            "No action is needed. `kraftlens bundle` records whether a node was running.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let name = cluster.node_name(self.node);
        let records = counted(self.record_count, "more record", "more records");
        let summary = format!("{name} was copied last, and has up to {records}");
        let fix = Fix::new(format!("include {name} among the first voters that you start"));
        problem_of_nodes(Code::CopiedWhileRunning, cluster, &[self.node], summary)
            .fix(fix.when("if the nodes are down"))
    }
}
