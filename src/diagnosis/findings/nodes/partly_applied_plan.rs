use crate::diagnosis::findings::framework::*;

/// Nodes that lack a recovery plan which the others have.
#[derive(Clone, Debug, PartialEq)]
pub struct PartlyAppliedPlan {
    /// The ID of the plan.
    pub plan: String,
    /// The nodes without it.
    pub nodes: Vec<NodeIndex>,
}

impl QuorumCheck for PartlyAppliedPlan {
    fn find(facts: &ClusterFacts<'_>) -> Vec<Self> {
        let found = facts.cluster.partly_applied_recovery();
        Vec::from_iter(found.map(|(plan, nodes)| Self { plan: plan.to_owned(), nodes }))
    }
}

impl Report for PartlyAppliedPlan {
    const SCOPE: Scope = Scope::Quorum;
    const MAY_EXPLAIN_ANYTHING: bool = true;
    const HELP: &'static [(Code, CodeHelp)] = &[(
        Code::PartlyAppliedPlan,
        help(
            "`kraftlens apply` was interrupted, has not run on every node, or was undone on \
             some.",
            "A node without the plan starts with its old metadata, and can truncate its \
             partitions or rename them to *-stray.",
            "Do not start any node. Run `kraftlens apply` wherever it has not finished, or \
             undo it everywhere.",
        ),
    )];

    fn nodes(&self) -> Vec<NodeIndex> {
        self.nodes.clone()
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let names = cluster.node_names(&self.nodes);
        let summary = format!("recovery plan {} has not been applied on {names}", self.plan);
        problem_of_nodes(Code::PartlyAppliedPlan, cluster, &self.nodes, summary)
    }
}
