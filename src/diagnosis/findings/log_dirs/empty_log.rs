use crate::diagnosis::findings::framework::*;

/// Disks with nothing but `meta.properties`. A new data disk looks the same, but as a backup this
/// is worthless.
#[derive(Clone, Debug, PartialEq)]
pub struct EmptyLog {
    /// The node that has them.
    pub node: NodeIndex,
}

impl EmptyLog {
    pub(in crate::diagnosis) fn find(facts: &NodeFacts<'_>) -> Option<Self> {
        facts.node.meta_properties()?;
        let mut logs = facts.cluster.nodes.iter().map(|node| &node.log);
        let are_all_bare = logs.all(|log| log.dir().is_none() && log.files().is_empty());
        are_all_bare.then_some(Self { node: facts.index })
    }
}

impl Report for EmptyLog {
    const SCOPE: Scope = Scope::Node;

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let summary = "there is no metadata log here".to_owned();
        problem_of_nodes(Code::EmptyLog, cluster, &[self.node], summary)
            .identified_by(())
            .severity(Severity::Warning)
            .fix(
                Fix::new("look for __cluster_metadata-0 in its other log directories")
                    .when("unless the node is new"),
            )
    }
}
