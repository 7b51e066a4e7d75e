use crate::diagnosis::findings::framework::*;

/// A node whose files `apply` has only partly moved.
#[derive(Clone, Debug, PartialEq)]
pub struct InterruptedApply {
    /// That node.
    pub node: NodeIndex,
    /// The directory that `apply` left behind.
    pub path: PathBuf,
}

impl InterruptedApply {
    pub(in crate::diagnosis) fn find(cluster: &Cluster) -> Vec<Self> {
        let interrupted = cluster.node_indexes().filter_map(|node| {
            Some(Self { node, path: cluster.nodes[node].interrupted_apply_dir()?.into() })
        });
        interrupted.collect()
    }
}

impl Report for InterruptedApply {
    const SCOPE: Scope = Scope::Node;
    const MAY_EXPLAIN_ANYTHING: bool = true;

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, _: &Cluster) -> Problem {
        let summary = "`kraftlens apply` was interrupted";
        Problem::new(Code::PartlyAppliedPlan, Location::file(&*self.path), summary).fix(Fix::new(
            "run `kraftlens apply` again, with or without --undo. Do not change any files manually",
        ))
    }
}
