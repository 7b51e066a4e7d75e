use crate::diagnosis::findings::framework::*;

/// Log directories without a metadata log, of a node that has run or with nothing but
/// `meta.properties`. A new data disk looks like the latter, but as a backup this is worthless.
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
        (are_all_bare || facts.node.lacks_metadata_log()).then_some(Self { node: facts.index })
    }
}

impl Report for EmptyLog {
    const SCOPE: Scope = Scope::Node;

    fn nodes(&self) -> Vec<NodeIndex> {
        vec![self.node]
    }

    fn describe(&self, cluster: &Cluster) -> Problem {
        let has_run = cluster.nodes[self.node].lacks_metadata_log();
        let mut fix = Fix::new("look for __cluster_metadata-0 in its other log directories");
        let mut summary = "this node has run, but its metadata log is not here";
        if !has_run {
            summary = "there is no metadata log here";
            fix = fix.when("unless the node is new");
        }
        problem_of_nodes(Code::EmptyLog, cluster, &[self.node], summary.to_owned())
            .identified_by(has_run)
            .severity(Severity::Warning)
            .fix(fix)
    }
}
